"""Compares two migrations of a VM side by side, such as live and quick, on the same scales."""

from collections.abc import Sequence
from concurrent.futures import Future
from typing import TYPE_CHECKING

from msgspec.structs import replace
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.results.brief import Brief, Figure
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.features.migration.comparison_side import ComparisonSide, ShownMigration, can_be_compared
from hvgui.gui.graphs.chart import share_time_axis
from hvgui.gui.model.labels.states import TASK_KINDS
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.migration import cpu_shares
from hvgui.gui.model.terms import clock_text
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel, hbox
from hvgui.gui.widgets.forecast_panel import no_forecast
from hvgui.gui.widgets.form_dialog import AnswerPage
from hvgui.lab.messages.frames import Forecast, Frame
from hvgui.requests.balancing.host_rating import HostRatings
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request, vm_name
from hvgui.requests.placing.migrations import MigrationChoices, request_for, suits

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

KINDS = (TaskKind.LIVE_MIGRATION, TaskKind.QUICK_MIGRATION)


class MigrationComparison(AnswerPage):
    """The page that compares a live with a quick migration. Each side shows a forecast, or a finished migration."""

    def __init__(self, bridge: Bridge, vm: VmId, target: NodeId | None = None, ended: Task | None = None) -> None:
        picture = QWidget()
        super().__init__("", "migration comparison", (), picture)
        self._bridge = bridge
        self._vm = vm
        self._target = target if ended is None else ended.target
        self._ended = ended if ended is not None and can_be_compared(ended) else None
        """The finished migration to compare with one of the other kind, starting from the same source node."""
        self.sides = tuple(ComparisonSide(bridge, vm, kind, self) for kind in KINDS)
        share_time_axis(*(chart for side in self.sides for chart in (side.memory, side.stream)))
        self.query = LiveQuery("compare migrations", bridge, self, self._send)
        self._pending: list[tuple[ComparisonSide, Request, NodeId | None]] = []
        """The sides whose forecasts are pending, each with its request and the node on which the VM is imagined."""
        self.subtitle = WrappedLabel(parent=self, tone=Ink.MUTED)
        self.add_rows((self.subtitle,))
        picture.setLayout(hbox(*((side, 1) for side in self.sides), margins=0, spacing=12))
        self.query.answered.connect(self._on_forecast)
        self.query.failed.connect(self._on_failure)
        bridge.frame_arrived.connect(self._on_frame)
        for side in self.sides:
            if ended is not None and side.kind is ended.kind:
                side.choose(ended.id)
            side.source_chosen.connect(self.redraw)

    def _best_target(self) -> NodeId | None:
        cluster = self._bridge.cluster
        if self._vm not in cluster.vms:
            return None
        draft = MigrationChoices(TaskKind.LIVE_MIGRATION, (self._vm,), queue=True)
        # The quick order, because rating every node of a large cluster would hold the window.
        nodes = HostRatings(cluster, cpu_shares(self._bridge.latest)).ranked(cluster.vms[self._vm])
        suitable = (node for node in nodes if all(suits(draft, cluster, node)))
        return next(suitable, next(iter(nodes), None))

    def ask(self) -> None:
        """Request both forecasts again."""
        cluster = self._bridge.cluster
        vm = cluster.vms.get(self._vm)
        if self._ended is None and (self._target is None or (vm is not None and vm.owner == self._target)):
            # A migration may have moved the VM to the selected target.
            self._target = self._best_target()
        moment = clock_text(self._bridge.time_ns)
        target = node_name(cluster, self._target) if self._target is not None else "–"
        subtitle = tr(
            "Forecast for a migration to {node}, as of {moment}. The VM isn't moved.", node=target, moment=moment
        )
        if self._ended is not None:
            subtitle = tr(
                "From {source} to {node}. One migration was recorded, the other is a forecast.",
                source=node_name(cluster, self._ended.source),
                node=target,
            )
        self.subtitle.setText(subtitle)
        self._pending = []
        imagined_owner = None
        if self._ended is not None and vm is not None and vm.owner != self._ended.source:
            imagined_owner = self._ended.source
        for side in self.sides:
            side.forecast = None
            request = self._request(side)
            side.busy_bar.setVisible(request is not None)
            if request is not None:
                side.show_message(tr("Computing..."))
                self._pending.append((side, request, imagined_owner))
        self._ask_next(at_once=False)

    def _ask_next(self, *, at_once: bool = True) -> None:
        if self._pending:
            self.query.ask_once(at_once=at_once)
        else:
            self.query.cancel()
        self.redraw()

    def _send(self) -> Future[Forecast]:
        _, request, owner = self._pending[0]
        return self._bridge.session.forecast(request, at=owner)

    def _request(self, side: ComparisonSide) -> Request | None:
        """Return the side's request, or show what blocks it."""
        cluster = self._bridge.cluster
        if self._vm not in cluster.vms:
            side.show_message(tr("This VM is no longer in the cluster."), Rating.BAD)
            return None
        if self._target is None:
            side.show_message(tr("This cluster has no other node."), Rating.BAD)
            return None
        request = request_for(MigrationChoices(side.kind, (self._vm,), queue=True), self._vm, self._target)
        if self._ended is not None and cluster.vms[self._vm].owner != self._ended.source:
            cluster = cluster.fork()
            cluster.put(replace(cluster.vms[self._vm], owner=self._ended.source))
        problems = blockers(request.check(cluster))
        if problems:
            side.show_message(str(problems[0]), Rating.BAD)
            return None
        return request

    def _on_forecast(self, forecast: Forecast) -> None:
        side, _, _ = self._pending.pop(0)
        side.forecast = forecast
        side.busy_bar.setVisible(False)
        if forecast.result != "succeeded":
            side.show_message(forecast.message, Rating.BAD)
        self._ask_next()

    def _on_failure(self, why: str) -> None:
        side, _, _ = self._pending.pop(0)
        side.busy_bar.setVisible(False)
        side.show_message(no_forecast(why), Rating.BAD)
        self._ask_next()

    def _on_frame(self, frame: Frame) -> None:
        if any(task.vm == self._vm for task in frame.ended_tasks):
            for side in self.sides:
                side.list_sources()

    def redraw(self) -> None:
        """Draw both sides on the same scales."""
        migrations = [side.selected_migration() for side in self.sides]
        known = [migration for migration in migrations if migration is not None]
        for side, migration in zip(self.sides, migrations, strict=True):
            side.draw(migration, known)
        finished = [migration for migration in known if migration.series.result]
        if len(finished) == len(self.sides):
            self.answer.show_brief(compared(vm_name(self._bridge.cluster, self._vm), finished))
        elif self._pending:
            self.answer.show_sentence(tr("Calculating the forecasts..."))
        else:
            self.answer.show_sentence(tr("The two kinds can't be compared for this VM."), Rating.WARNING)

    def stop_work(self) -> None:
        self.query.cancel()


def compared(vm: str, migrations: Sequence[ShownMigration]) -> Brief:
    """Return the answer about two migrations that have succeeded."""
    if any(migration.is_assumed for migration in migrations):
        reason = tr("The memory of {vm} wasn't read.", vm=vm)
        return Brief(tr("The blackouts aren't known"), Rating.UNKNOWN, outcome=reason)
    figures = []
    for migration in migrations:
        kind = tr(TASK_KINDS[migration.series.kind]).lower()
        figures.append(Figure(migration.blackout_text.removeprefix("about "), kind))
    shorter, longer = sorted(migrations, key=lambda migration: migration.series.blackout_seconds)
    headline = tr("{kind} has the shorter blackout", kind=tr(TASK_KINDS[shorter.series.kind]))
    if shorter.blackout_text == longer.blackout_text:
        headline = tr("Both blackouts are equally long")
    elif shorter.blackout_ends_seconds[1] > longer.blackout_ends_seconds[0]:
        headline = tr("Either blackout may be the shorter one")
    elif shorter.series.kind is longer.series.kind:
        headline = tr("The left blackout is shorter" if shorter is migrations[0] else "The right blackout is shorter")
    meaning = tr("{vm} is unavailable for that time.", vm=vm)
    return Brief(headline, Rating.IN_PROGRESS, outcome=meaning, figures=tuple(figures))
