"""The dialog that drains nodes: how long it takes, where each VM goes, and which VMs can't move."""

from __future__ import annotations

from PySide6.QtWidgets import QTreeWidgetItem, QWidget

from hvgui.cluster.records.tasks import Task, TaskState
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import blackout_text
from hvgui.cluster.rules.time_ranges import time_range_of
from hvgui.cluster.rules.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.labels.states import TASK_KINDS
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Explanation, vbox
from hvgui.gui.widgets.forecast_panel import ForecastPanel
from hvgui.gui.widgets.forms.lists import listing
from hvgui.gui.widgets.forms.request_page import RequestPage
from hvgui.lab.messages.frames import Forecast
from hvgui.requests.core.problems import blockers
from hvgui.requests.nodes.pause_and_drain import DrainNode


def drain_nodes(nodes: tuple[NodeId, ...], context: CommandContext) -> RequestPage:
    """Return the page that drains one or more nodes. Nodes that can't be drained are left out."""
    cluster = context.cluster
    able = tuple(node for node in nodes if not blockers(DrainNode(node=node).check(cluster)))

    def no_node_left() -> tuple[str, str]:
        """Warn if draining all nodes would leave none to host the VMs."""
        is_left = any(one.takes_vms and one.id not in able for one in cluster.nodes.values())
        words = tr("No other node can host the VMs of the last nodes. They will stay where they are.")
        return ("" if is_left or len(able) < 2 else words, "warning")

    about = tr(
        "Pauses the node, and moves its clustered VMs to other nodes in order of priority. VMs that can't be "
        "live migrated are quick-migrated."
    )
    if not cluster.profile.features.drain:
        about += " " + tr(
            "Windows Server {profile} doesn't support draining. hvgui adds this feature.", profile=cluster.profile.title
        )
    return RequestPage(
        context,
        tr("Drain {node}", node=node_name(cluster, nodes[0])) if len(nodes) == 1 else tr("Drain nodes"),
        (DrainForecast(able, context), Explanation(no_node_left, name="nodes left")),
        lambda: tuple(DrainNode(node=node) for node in able or nodes),
        name="drain",
        verb=tr("Drain"),
        about=about,
        advises=not able,
    )


class DrainForecast(QWidget):
    """A row for each node, and below it one for each of its VMs."""

    def __init__(self, nodes: tuple[NodeId, ...], context: CommandContext) -> None:
        super().__init__()
        self._cluster, self._nodes = context.cluster, nodes
        titles = (tr("Node or VM"), tr("To"), tr("How"), tr("Duration"), tr("Interruption"))
        self.list = listing("drain forecast", tr("Forecast"), titles, self)
        self.list.setRootIsDecorated(True)
        self.list.setMinimumSize(680, 220)
        self.forecast = ForecastPanel(context, self, self.list)
        self.forecast.answered.connect(self._answered)
        self.setLayout(vbox(self.forecast, margins=0))
        if nodes:
            # Forecast them together, because a node that is also being drained can't host another node's VMs.
            drains = tuple(DrainNode(node=node) for node in nodes)
            advice = list(dict.fromkeys(str(problem) for drain in drains for problem in drain.check(context.cluster)))
            known = [Remark(Rating.WARNING, text) for text in advice]
            self.forecast.ask(drains if len(drains) > 1 else drains[0], known, advice)

    def _answered(self, forecast: Forecast) -> None:
        tone = self.forecast.brief.rating.value
        self.list.clear()
        for node in self._nodes:
            tasks = [task for task in forecast.tasks if task.source == node]
            moved = sum(task.state is TaskState.SUCCEEDED for task in tasks)
            span = forecast.duration_seconds
            takes = "" if span is None or len(self._nodes) > 1 else format_seconds(span.middle)
            if takes and forecast.time_range is not None:
                takes = forecast.time_range.text
            moves = counted(moved, "{count} VM will move", "{count} VMs will move")
            head = QTreeWidgetItem([node_name(self._cluster, node), "", moves, takes])
            head.setIcon(0, icon("stairs-down", tone))
            head.setToolTip(0, forecast.message)
            self.list.addTopLevelItem(head)
            head.addChildren([self._row(task) for task in tasks])
            head.setExpanded(len(self._nodes) == 1)

    def _row(self, task: Task) -> QTreeWidgetItem:
        vm = self._cluster.vms.get(task.vm)
        seconds = in_seconds((task.ended_ns or task.asked_ns) - (task.started_ns or task.asked_ns))
        target, how = node_name(self._cluster, task.target), tr(TASK_KINDS[task.kind])
        time_range = time_range_of(self._cluster, (task,), seconds)
        takes = format_seconds(seconds) if time_range is None else time_range.text
        pause = ""
        if task.result is not None:
            pause = blackout_text(task.result.blackout_seconds, time_range, is_real=is_imported(self._cluster))
        row = QTreeWidgetItem(["–" if vm is None else vm.name, target, how, takes, pause])
        has_moved = task.state is TaskState.SUCCEEDED
        row.setIcon(0, icon("transfer", "accent") if has_moved else icon("circle-x", "bad"))
        for column in range(self.list.columnCount()):
            row.setToolTip(column, task.message)
        return row
