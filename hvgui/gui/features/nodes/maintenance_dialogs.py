"""Dialogs that plan and follow rolling maintenance and rolling upgrades."""

from __future__ import annotations

from functools import partial

from PySide6.QtWidgets import QProgressBar, QTreeWidgetItem

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.settings import MaintenancePlan, PlanState, PlanStep
from hvgui.cluster.releases.profiles import capabilities
from hvgui.cluster.rules.versions import next_release
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.objects import Kind
from hvgui.gui.style.icons import icon
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel, vbox
from hvgui.gui.widgets.dialogs import BottomRow, SecondaryWindow
from hvgui.gui.widgets.forms.fields import check_box, decimal
from hvgui.gui.widgets.forms.lists import listing, node_check_list
from hvgui.gui.widgets.forms.request_page import RequestPage
from hvgui.requests.core.problems import blockers
from hvgui.requests.nodes.maintenance import (
    INSTALLATION_SECONDS,
    CancelMaintenance,
    PatchNodes,
    UpdateFunctionalLevel,
    UpgradeNodes,
)

_MINUTE = 60.0

_STEPS = {
    PlanStep.WAITING: "Waiting for repairs for {span}",
    PlanStep.DRAINING: "Draining for {span}",
    PlanStep.INSTALLING: "Installing for {span}",
    PlanStep.REPAIRING: "Repairing storage for {span}",
    PlanStep.RESTARTING: "Restarting for {span}",
    PlanStep.RETURNING: "Failing roles back for {span}",
}
_ICONS = {
    PlanStep.WAITING: "hourglass",
    PlanStep.DRAINING: "stairs-down",
    PlanStep.INSTALLING: "hourglass",
    PlanStep.REPAIRING: "hourglass",
    PlanStep.RESTARTING: "power",
    PlanStep.RETURNING: "undo",
}


def maintenance_plan(context: CommandContext) -> RequestPage:
    """Return the page that plans rolling maintenance. Every change updates the forecast of the whole plan."""
    cluster = context.cluster
    chosen = tuple(ref.node for ref in context.refs if ref.kind is Kind.NODE)
    up = tuple(node.id for node in cluster.nodes.values() if node.is_up)
    nodes = node_check_list("maintained nodes", tr("Nodes, in this order"), cluster, chosen or up, ordered=True)
    restarts = check_box("restarts", tr("&Restart each node after draining it"), True)
    offline = decimal(
        "offline",
        tr("Time for updates"),
        PatchNodes().offline_seconds,
        (0.0, 7 * 24 * 60.0),
        factor=_MINUTE,
        unit=tr("min"),
        disabled_reason=lambda: "" if restarts.value else tr("Updates require a restart."),
    )
    failback = check_box("failback", tr("&Fail roles back to each node before the next one is drained"), True)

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


class MaintenanceProgress(SecondaryWindow):
    """A modeless window that follows the plan. Closing it doesn't stop the plan."""

    def __init__(self, context: CommandContext) -> None:
        super().__init__(context.parent, "maintenance progress")
        self._context = context
        self.setWindowTitle(tr("Rolling maintenance"))
        self.setMinimumSize(460, 300)
        self.words = WrappedLabel(parent=self, name="plan words")
        self.bar = QProgressBar(self)
        self.bar.setAccessibleName(tr("Completed nodes"))
        self.list = listing("plan nodes", tr("Nodes in maintenance"), (tr("Node"), tr("Status")), self)
        buttons = BottomRow(self, only_close=True)
        self.cancel = buttons.add(tr("Cancel maintenance"), "cancel maintenance", self._cancel, left=True)
        column = vbox(self.words, self.bar, (self.list, 1), margins=(20, 16, 20, 4), spacing=12)
        self.setLayout(vbox((column, 1), buttons, margins=0, spacing=0))
        if context.cluster_view is not None:
            context.cluster_view.refreshed.connect(self.follow)
        self.follow()

    def follow(self) -> None:
        """Update everything, or close if there is no lab."""
        if not self._context.has_lab or self._context.cluster_view is None:
            self.close()
            return
        cluster, now_ns = self._context.cluster, self._context.cluster_view.time_ns
        words, tone = maintenance_heading(cluster, now_ns)
        self.words.setText(words)
        set_tone(self.words, tone)
        plan = cluster.maintenance
        self.bar.setRange(0, max(1, len(plan.done) + len(plan.nodes)))
        self.bar.setValue(len(plan.done))
        found = maintenance_rows(cluster, now_ns)
        while self.list.topLevelItemCount() > len(found):
            self.list.takeTopLevelItem(self.list.topLevelItemCount() - 1)
        for number, (node, said, drawing, tint) in enumerate(found):
            item = self.list.topLevelItem(number)
            if item is None:
                item = QTreeWidgetItem()
                self.list.addTopLevelItem(item)
            item.setText(0, node_name(cluster, node))
            item.setText(1, said)
            item.setIcon(0, icon(drawing, tint))
        hindered = blockers(CancelMaintenance().check(cluster))
        self.cancel.setEnabled(not hindered)
        self.cancel.setToolTip(str(hindered[0]) if hindered else "")

    def _cancel(self) -> None:
        self._context.submit((CancelMaintenance(),))


def maintenance_heading(cluster: Cluster, now_ns: int) -> tuple[str, str]:
    """Describe the plan's overall status, and return its tone."""
    plan = cluster.maintenance
    took = format_seconds(max(0.0, in_seconds(now_ns - plan.began_ns)))
    match plan.state:
        case PlanState.RUNNING:
            return tr("In progress for {span}.", span=took), ""
        case PlanState.COMPLETED:
            return tr("All nodes are done."), "good"
        case PlanState.CANCELLED:
            return tr("Canceled. The remaining nodes weren't changed."), "warning"
        case PlanState.FAILED:
            return tr("Failed: {why}", why=plan.message), "bad"
        case _:
            return tr("No maintenance has been started yet."), ""


def maintenance_rows(cluster: Cluster, now_ns: int) -> tuple[tuple[NodeId, str, str, str], ...]:
    """Return each node of the plan in order, with its progress as text and the name and tint of its icon."""
    plan = cluster.maintenance
    done = [(node, tr("Done"), "circle-check", "good") for node in plan.done]
    coming = [(node, *_of_coming(plan, node, now_ns)) for node in plan.nodes]
    return (*done, *coming)


def _of_coming(plan: MaintenancePlan, node: NodeId, now_ns: int) -> tuple[str, str, str]:
    if node == plan.present:
        span = format_seconds(max(0.0, in_seconds(now_ns - plan.step_since_ns)))
        icon = _ICONS[plan.step]
        is_installed = bool(plan.release) and plan.step is PlanStep.RESTARTING
        return tr("Installing for {span}" if is_installed else _STEPS[plan.step], span=span), icon, "accent"
    if plan.state is PlanState.FAILED and node == plan.nodes[0]:
        return tr("Failed"), "circle-x", "bad"
    return (tr("Pending"), "clock", "muted") if plan.state is PlanState.RUNNING else (tr("Not done"), "circle", "muted")


def upgrade_nodes(context: CommandContext) -> RequestPage:
    """Return the page that upgrades nodes one at a time while the others carry the load."""
    cluster = context.cluster
    after = next_release(capabilities(cluster.profile))
    chosen = tuple(ref.node for ref in context.refs if ref.kind is Kind.NODE)
    nodes = node_check_list(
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
