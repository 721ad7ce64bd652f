"""The rolling upgrade: which nodes get the next release, and its last step."""

from __future__ import annotations

from hvgui.cluster.profiles import capabilities
from hvgui.cluster.releases import next_release
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.fields import decimal
from hvgui.gui.kit.owner_list import node_ticks
from hvgui.gui.kit.request_page import RequestPage
from hvgui.gui.look.translate import tr
from hvgui.gui.model.objects import Kind
from hvgui.requests.upgrade import INSTALLATION_SECONDS, UpdateFunctionalLevel, UpgradeNodes

_MINUTE = 60.0


def upgrade_nodes(context: CommandContext) -> RequestPage:
    """Return the page that upgrades nodes one at a time while the others carry the load."""
    cluster = context.cluster
    after = next_release(capabilities(cluster.profile))
    chosen = tuple(ref.node for ref in context.refs if ref.kind is Kind.NODE)
    nodes = node_ticks(
        "upgraded nodes", tr("Nodes, in this order"), cluster, chosen or UpgradeNodes().meant(cluster), ordered=True
    )
    takes = decimal(
        "installation time",
        tr("&Installation time per node"),
        INSTALLATION_SECONDS,
        (1.0, 7 * 24 * 60.0),
        factor=_MINUTE,
        unit=tr("min"),
    )

    def requests() -> tuple[UpgradeNodes, ...]:
        if not nodes.value:
            raise ValueError(tr("select at least one node"))
        return (UpgradeNodes(nodes.value, offline_seconds=takes.value),)

    return RequestPage(
        context,
        tr("Upgrade nodes"),
        (nodes, takes),
        requests,
        name="upgrade nodes",
        verb=tr("&Upgrade"),
        about=tr(
            "Drains each node, installs {release}, and adds the node to the cluster again.",
            release=tr("the next release") if after is None else f"Windows Server {after.name}",
        ),
        foretells=True,
    )


def update_level(context: CommandContext) -> RequestPage:
    """Return the page that updates the functional level. It warns that a real cluster can't undo this."""
    return RequestPage(
        context,
        tr("Update cluster functional level"),
        (),
        lambda: (UpdateFunctionalLevel(),),
        name="functional level",
        verb=tr("&Update"),
        about=tr("The cluster can then use all features of the new release."),
        shows_commands=True,
    )
