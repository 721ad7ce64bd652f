"""Rolling maintenance: which nodes in which order, with or without a restart, and what it would take."""

from __future__ import annotations

from functools import partial

from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.fields import decimal, tick
from hvgui.gui.kit.owner_list import node_ticks
from hvgui.gui.kit.request_page import RequestPage
from hvgui.gui.look.translate import tr
from hvgui.gui.model.objects import Kind
from hvgui.requests.maintenance import PatchNodes

_MINUTE = 60.0


def maintenance_plan(context: CommandContext) -> RequestPage:
    """Return the page that plans rolling maintenance. Every change updates the forecast of the whole plan."""
    cluster = context.cluster
    chosen = tuple(ref.node for ref in context.refs if ref.kind is Kind.NODE)
    up = tuple(node.id for node in cluster.nodes.values() if node.is_up)
    nodes = node_ticks("maintained nodes", tr("Nodes, in this order"), cluster, chosen or up, ordered=True)
    restarts = tick("restarts", tr("&Restart each node after draining it"), True)
    offline = decimal(
        "offline",
        tr("Time for updates"),
        PatchNodes().offline_seconds,
        (0.0, 7 * 24 * 60.0),
        factor=_MINUTE,
        unit=tr("min"),
        gray=lambda: "" if restarts.value else tr("Updates require a restart."),
    )
    failback = tick("failback", tr("&Fail roles back to each node before the next one is drained"), True)

    def requests() -> tuple[PatchNodes, ...]:
        if not nodes.value:
            raise ValueError(tr("select at least one node"))
        return (
            PatchNodes(nodes.value, restarts=restarts.value, offline_seconds=offline.value, failback=failback.value),
        )

    ours = (
        ""
        if cluster.profile.features.drain
        else " " + tr("Windows Server 2012 and later include this feature. For earlier releases, hvgui adds it.")
    )
    about = tr(
        "Drains, restarts and resumes the nodes, one after the other. Maintenance stops if a node can't be drained."
    )
    return RequestPage(
        context,
        tr("Rolling maintenance"),
        (nodes, restarts, offline, failback),
        requests,
        name="maintenance",
        verb=tr("Start maintenance"),
        about=about + ours,
        foretells=True,
    )


def show_progress(context: CommandContext) -> None:
    """Show the plan's progress beside the window."""
    from hvgui.gui.nodes.maintenance_progress import MaintenanceProgress  # noqa: PLC0415  not before it is wanted

    open_already = context.parent.findChild(MaintenanceProgress)
    dialog = open_already if open_already is not None else MaintenanceProgress(context)
    dialog.show()
    dialog.raise_()
    dialog.activateWindow()


def open_maintenance(context: CommandContext) -> None:
    """Show the running plan, or ask for a new one and show its progress once it starts."""
    if context.cluster.maintenance.present is not None:
        show_progress(context)
    else:
        maintenance_plan(context).open().accepted.connect(partial(show_progress, context))
