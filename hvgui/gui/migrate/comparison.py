"""Two migrations of the same VM side by side on one scale of time: live against quick, on forks or as they happened."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QDialog, QHBoxLayout, QWidget

from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.tasks import Task, TaskKind
from hvgui.cluster.units import format_clock
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.graphs.history import last_migration
from hvgui.gui.kit.boxes import vbox
from hvgui.gui.kit.forecast_asker import ForecastAsker, OtherOwner
from hvgui.gui.kit.forecast_buttons import forecast_buttons
from hvgui.gui.kit.migration_draft import Draft, cpu_shares, request_for, targets_of
from hvgui.gui.kit.wrapped_label import Label, WrappedLabel
from hvgui.gui.look.screen_room import fit_on_screen
from hvgui.gui.look.translate import tr
from hvgui.gui.migrate.comparison_side import ROOM_BEHIND, Side
from hvgui.gui.model.wording import node_name
from hvgui.lab.messages.frames import Forecast, Frame, Opening
from hvgui.requests.problems import blockers
from hvgui.requests.request import Request, vm_name

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

KINDS = (TaskKind.LIVE_MIGRATION, TaskKind.QUICK_MIGRATION)


class ComparisonDialog(QDialog):
    """Requests both forecasts in turn. Each side can show a real migration instead."""

    def __init__(
        self, parent: QWidget | None, bridge: Bridge, vm: VmId, target: NodeId | None, ended: Task | None = None
    ) -> None:
        super().__init__(parent)
        self.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        self.setWindowFlag(Qt.WindowType.WindowMaximizeButtonHint)
        self._bridge, self._vm = bridge, vm
        self._target = target if ended is None else ended.target
        self._ended = ended
        """The finished migration to compare with one of the other kind, starting from the same source node."""
        name = vm_name(bridge.cluster, vm)
        self.setWindowTitle(tr("Live and quick migration of {vm}", vm=name))
        self.sides = tuple(Side(bridge, vm, kind, self) for kind in KINDS)
        self.asker = ForecastAsker(bridge, self)
        self._asked: list[Side] = []
        """The sides whose forecasts are pending."""
        self._build(name)
        self.asker.answered.connect(self._answered)
        self.asker.failed.connect(self._failed)
        bridge.frame_arrived.connect(self._frame_arrived)
        bridge.world_replaced.connect(self._world_replaced)
        bridge.destroyed.connect(self._lab_closed)
        for side in self.sides:
            if ended is not None and side.kind is ended.kind:
                side.choose(ended.id)
            side.source_chosen.connect(self.redraw)
        self.resize(1080, 680)
        fit_on_screen(self)
        self.ask()

    def _build(self, name: str) -> None:
        title = Label(tr("{vm}: live and quick migration", vm=name), self, role="title")
        self.subtitle = WrappedLabel(parent=self, role="muted")
        columns = QHBoxLayout()
        columns.setSpacing(12)
        for side in self.sides:
            columns.addWidget(side, 1)
        self.setLayout(
            vbox(
                title,
                self.subtitle,
                (columns, 1),
                forecast_buttons(self, self.ask),
                margins=(16, 14, 16, 14),
                spacing=10,
            )
        )

    def _best_target(self) -> NodeId | None:
        cluster = self._bridge.cluster
        if self._vm not in cluster.vms:
            return None
        draft = Draft(TaskKind.LIVE_MIGRATION, (self._vm,))
        rated = targets_of(draft, cluster, self._vm, cpu_shares(self._bridge.latest))
        return rated[0].node if rated else None

    def ask(self) -> None:
        """Request both forecasts again."""
        cluster = self._bridge.cluster
        vm = cluster.vms.get(self._vm)
        if self._ended is None and (self._target is None or (vm is not None and vm.owner == self._target)):
            # A migration may have moved the VM to the selected target.
            self._target = self._best_target()
        moment = format_clock(self._bridge.time_ns)
        target = node_name(cluster, self._target) if self._target is not None else "–"
        words = tr(
            "Forecast for a migration to {node}, as of {moment}. The VM isn't moved.", node=target, moment=moment
        )
        if self._ended is not None:
            words = tr(
                "From {source} to {node}. One migration was recorded, the other is a forecast.",
                source=node_name(cluster, self._ended.source),
                node=target,
            )
        self.subtitle.setText(words)
        self._asked, requests = [], []
        at = None if self._ended is None or vm is None or vm.owner == self._ended.source else self._ended.source
        for side in self.sides:
            side.forecast, request = None, self._request(side)
            side.spinner.turn(request is not None)
            if request is not None:
                side.say(tr("Computing..."))
                self._asked.append(side)
                requests.append(request if at is None else OtherOwner(request, at))
        self.asker.put(*requests)
        self.redraw()

    def _request(self, side: Side) -> Request | None:
        """Return the side's request, or show what blocks it."""
        cluster = self._bridge.cluster
        if self._vm not in cluster.vms:
            side.say(tr("This VM is no longer in the cluster."), "bad")
            return None
        if self._target is None:
            side.say(tr("This cluster has no other node."), "bad")
            return None
        request = request_for(Draft(side.kind, (self._vm,), queue=True), self._vm, self._target)
        if self._ended is not None and cluster.vms[self._vm].owner != self._ended.source:
            cluster = cluster.fork()
            cluster.put(replace(cluster.vms[self._vm], owner=self._ended.source))
        hindered = blockers(request.check(cluster))
        if hindered:
            side.say(str(hindered[0]), "bad")
            return None
        return request

    def _answered(self, _question: object, forecast: Forecast) -> None:
        side = self._asked.pop(0)
        side.forecast = forecast
        side.spinner.turn(False)
        if not forecast.tasks:
            side.say(forecast.message, "bad")
        self.redraw()

    def _failed(self, sentence: str) -> None:
        side = self._asked.pop(0)
        side.spinner.turn(False)
        side.say(sentence, "bad")

    def _frame_arrived(self, frame: Frame) -> None:
        if any(task.vm == self._vm for task in frame.ended_tasks):
            for side in self.sides:
                side.list_sources()

    def _world_replaced(self, _opening: Opening) -> None:
        """Discard the comparison and forecast both sides again, because another moment or branch is shown."""
        for side in self.sides:
            side.list_sources()
        self.ask()

    def _lab_closed(self) -> None:
        """Close with the lab, because nothing is left to compare."""
        self.reject()

    def redraw(self) -> None:
        """Draw both sides on the time scale of the longer one."""
        shown = [side.shown() for side in self.sides]
        ends = [max(one.course.end_seconds, *(stall.end_seconds for stall in one.stalls), 0.0) for one in shown if one]
        until = max(ends, default=10.0) * ROOM_BEHIND
        for side, one in zip(self.sides, shown, strict=True):
            side.draw(one, until)

    def done(self, result: int) -> None:
        """Cancel pending forecasts when the dialog closes."""
        self.asker.drop()
        super().done(result)


def open_comparison(
    parent: QWidget | None, bridge: Bridge, vm: VmId, target: NodeId | None = None, ended: Task | None = None
) -> QDialog:
    """Compare live and quick migration of a VM in a modeless dialog that deletes itself when closed.

    `ended`: a finished migration to show as one of the two.
    """
    dialog = ComparisonDialog(parent, bridge, vm, target, ended)
    dialog.show()
    return dialog


def compare_selected(context: CommandContext) -> None:
    """Show live and quick migration of the selected VM side by side."""
    if context.bridge is not None and context.one_vm is not None:
        open_comparison(context.parent, context.bridge, context.one_vm)


def compare_result_of_selected(context: CommandContext) -> None:
    """Show the selected VM's last migration beside one of the other kind."""
    bridge, vm = context.bridge, context.one_vm
    ended = last_migration(bridge, vm) if bridge is not None and vm is not None else None
    if bridge is not None and vm is not None:
        open_comparison(context.parent, bridge, vm, ended=ended)
