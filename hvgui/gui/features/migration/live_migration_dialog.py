"""The Migrate dialog: live migration, quick migration or move of one VM or many, from forecast to result."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice
from typing import TYPE_CHECKING

from msgspec.structs import replace
from PySide6.QtCore import QSize, Qt
from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QCheckBox, QWidget

from hvgui.cluster.records.events import Event
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.results.brief import Brief, Detail, Remark, brief_of, rests_on
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.calibration import accuracy_line
from hvgui.cluster.rules.live_migration import transport_of
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_bytes, format_seconds, in_seconds, nanoseconds
from hvgui.gui.commands.opens import Steps, import_named
from hvgui.gui.features.migration import results, verdicts
from hvgui.gui.features.migration.draft_page import DraftPage
from hvgui.gui.features.migration.live_migration_form import MigrateForm
from hvgui.gui.features.migration.live_migration_graphs import MigrationGraphs, metrics_of
from hvgui.gui.features.migration.past_migrations_dialog import open_past_migrations
from hvgui.gui.features.migration.refusal_view import RefusalView
from hvgui.gui.features.migration.results import MigrationRun, MigrationRuns
from hvgui.gui.features.migration.vm_list import VmRowText
from hvgui.gui.graphs.history import history_of
from hvgui.gui.graphs.migration_scene import MigrationScene
from hvgui.gui.model.labels.remarks import remarks_of
from hvgui.gui.model.labels.sources import with_guesses
from hvgui.gui.model.labels.vms import is_last_known, node_name, vm_status
from hvgui.gui.model.measured import silence_text
from hvgui.gui.model.migration import SlowMotion, share_of, steps_in
from hvgui.gui.model.undo import reason_of
from hvgui.gui.style.application_style import fit_on_screen
from hvgui.gui.style.settings import remember, remembered_bytes
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.controls import link_button
from hvgui.gui.widgets.live_dialog import FORM_WIDTH, SIZE, LiveDialog
from hvgui.lab.forecasts.preview import Preview, PreviewQuestion
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request, vm_name
from hvgui.requests.migration.live_migration import CancelMigration

if TYPE_CHECKING:
    from hvgui.cluster.cluster import Cluster
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import Forecast

_GEOMETRY = "migrate/window"
_LARGEST_AT_FIRST, _SCREEN_SHARE = QSize(1_400, 940), 0.87
_WIDTH_WITH_LIST = 420
_SIDE_SHARE, _SIDE_MARGINS = 0.31, 48
_HINT_INDENT = 16
_MAX_FINDINGS = 50
_MAX_PREVIEWED = 256
"""More VMs than this aren't forecast together. Only the graphs of the selected one are drawn, for it alone."""
_MAX_AWAITED = 32
"""With more migrations left, the graphs of one don't wait for a new forecast of all."""
_NODES_PER_STEP = 6
_SECONDS_AFTER = 30.0


class MigrateDialog(LiveDialog):
    """Shows the forecast, then draws the real migration over it, and finally compares the result with it."""

    page: DraftPage
    remembers_size = True

    def __init__(self, parent: QWidget | None, bridge: Bridge, vms: tuple[VmId, ...], page: DraftPage) -> None:
        graphs = MigrationGraphs(bridge)
        answer = AnswerView(None, "verdict", graphs)
        super().__init__(
            parent, bridge, page, form_width=FORM_WIDTH if len(vms) == 1 else _WIDTH_WITH_LIST, answer=answer
        )
        self.graphs, self.answer = graphs, answer
        self.refusal = RefusalView(bridge, answer)
        self.refusal.hide()
        answer.column.insertWidget(answer.column.indexOf(graphs), self.refusal, 1)
        self.figures: tuple[results.ForecastComparison, ...] = ()
        """The values of the forecast, beside those of the result."""
        self._brief = Brief("")
        self._vms, self._watched = vms, vms[0]
        self.runs: MigrationRuns | None = None
        self._run_of: dict[VmId, MigrationRun] = {}
        self._preview: Preview | None = None
        self._expected: dict[VmId, Task] = {}
        """How the migrations end in that preview."""
        self._end_of_all: tuple[int, int] | None = None
        """When the last migration was last forecast to end, and how many had dropped out by then."""
        self._phase_seconds: dict[VmId, dict[Phase, float]] = {}
        page.text_of = self._row_text_of
        self._speeds: dict[VmId, str] = {}
        """How fast each requested migration was last seen to copy."""
        self.pictures.setContentsMargins(20, 16, 20, 6)
        self.pictures.setSpacing(0)
        self.accuracy = link_button("", "accuracy", self._open_past_migrations)
        self.accuracy.setToolTip(tr("Compares the forecasts with the real times of past live migrations."))
        self.accuracy.hide()
        self.pictures.addWidget(self.accuracy, 0, Qt.AlignmentFlag.AlignLeft)
        self.slow = SlowMotion(bridge, vms[0], self)
        self._add_buttons()
        self._migrations = history_of(bridge).migrations
        self._migrations.watch(self._watched)
        self.resize((self.screen().availableSize() * _SCREEN_SHARE).boundedTo(_LARGEST_AT_FIRST).expandedTo(SIZE))
        self.restoreGeometry(remembered_bytes(_GEOMETRY))
        fit_on_screen(self)
        self._first_size = self.size()
        bridge.events_arrived.connect(self._look_for_crash)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Let the left side, and with it the video, grow with the window."""
        super().resizeEvent(event)
        self.redraw_soon()
        width = max(self.min_form_width, round(_SIDE_SHARE * self.width()))
        if event.oldSize().width() != event.size().width():
            self.form_area.setFixedWidth(width)
            self.page.fit_width(width - _SIDE_MARGINS)

    def _add_buttons(self) -> None:
        buttons = self.buttons
        self.migrate_button, self.close_button = buttons.main, buttons.cancel
        self.compare_button = buttons.add(tr("C&ompare..."), "compare", self.compare, left=True)
        self.compare_button.setToolTip(tr("Shows live and quick migration of this VM side by side."))
        self.cancel_button = buttons.add(tr("&Cancel migration"), "cancel migration", self.cancel_migration, left=True)
        self.cancel_all_button = buttons.add(tr("Cancel &all"), "cancel all", self.cancel_all, left=True)
        self.slow_tick = QCheckBox(tr("&Slow motion"), self)
        self.slow_tick.setObjectName("slow motion")
        self.slow_tick.setToolTip(
            tr("Slows down the simulation from shortly before the blackout until the VM runs on the other node.")
        )
        self.slow_tick.toggled.connect(self.slow.turn)
        buttons.put_left(self.slow_tick)
        buttons.reason.setIndent(_HINT_INDENT)  # Or else the hint reads like a part of the check box.

    @property
    def run(self) -> MigrationRun | None:
        """The requested migration of the VM that is shown."""
        return self._run_of.get(self.page.vm)

    @property
    def is_working(self) -> bool:
        return self.runs is not None and not self.runs.are_over

    def expected_span_ns(self) -> tuple[int, int] | None:
        """Return when the migrations began, and when the last one of the preview ends."""
        ends = [task.ended_ns for task in self._expected.values() if task.ended_ns is not None]
        end_ns = self._last_end_ns() or max(ends, default=None)
        return None if end_ns is None or self.began_seconds is None else (nanoseconds(self.began_seconds), end_ns)

    def _last_end_ns(self) -> int | None:
        """Return when the last of several migrations will end, unless events have overtaken that forecast."""
        if self._end_of_all is None:
            return None
        end_ns, dropouts = self._end_of_all
        return end_ns if end_ns > self.bridge.time_ns and dropouts == self._dropouts() else None

    def _dropouts(self) -> int:
        return sum(run.is_over and not run.went_well for run in self._run_of.values())

    def _note_end_of_all(self) -> None:
        """Keep the end of the preview if it covers all migrations that are left."""
        ends = [self._expected.get(vm) for vm, run in self._run_of.items() if not run.is_over]
        if len(self._vms) > 1 and ends and self._preview is not None and None not in ends:
            # The preview of requests was made a moment before they were sent.
            late_ns = self.bridge.time_ns - self._preview.asked_ns if self.began_seconds is None else 0
            self._end_of_all = max(task.ended_ns or 0 for task in ends if task) + late_ns, self._dropouts()

    # The buttons

    def accept(self) -> None:
        """Send the form's requests and start the clock. After the result, return to the form."""
        if self.runs is not None:
            if self.runs.are_over:
                self._begin_anew(self.runs)
            return
        planned = self.page.startable()
        if not planned:
            return
        self._take_preview()
        for run in planned:
            run.forecast = self._forecast_of(run.vm, run.forecast)
        self.runs, self._run_of = MigrationRuns(self.bridge, planned, self), {run.vm: run for run in planned}
        self._end_of_all = None
        self._note_end_of_all()
        self.close_button.setFocus()
        self.page.rest()
        self.runs.changed.connect(self.recheck)
        self.runs.submit()
        super().accept()
        self.redraw()

    def requests(self) -> tuple[Request, ...]:
        return tuple(run.request for run in self.page.startable() if run.request is not None)

    def _begin_anew(self, runs: MigrationRuns) -> None:
        runs.leave()
        runs.deleteLater()
        self.runs, self._run_of, self._phase_seconds, self._speeds, self.began_seconds = None, {}, {}, {}, None
        self.forecast.ask(None)
        self.page.wake()
        self.redraw()
        self.page.first_field().setFocus()

    def compare(self) -> None:
        """Compare live and quick migration of the VM to the selected target.

        A finished migration is compared with the other kind, starting from the same source node.
        """
        task = self.run.last if self.run is not None else None
        is_recorded = task is not None and task.state is TaskState.SUCCEEDED and task.kind is not TaskKind.MOVE
        window = import_named("shell.compare_window:compare_window")(self.parentWidget() or self, self.bridge)
        window.compare("migration", self._vms[0], None, self.page.form.draft.target, task if is_recorded else None)

    def cancel_migration(self) -> None:
        """Cancel the migration that is shown."""
        if self.runs is not None and self.run is not None:
            self.runs.cancel(self.run)

    def cancel_all(self) -> None:
        """Cancel every migration that is queued, setting up or copying."""
        for run in self._cancellable():
            if self.runs is not None:
                self.runs.cancel(run)

    def _cancellable(self) -> list[MigrationRun]:
        return [
            run for run in self._run_of.values() if not run.is_over and run.last is not None and run.last.can_cancel
        ]

    def recheck(self, *_: object) -> None:
        count, whole, is_stopped = self.page.startable_count, self.page.due_count, bool(self.page.crash)
        some = tr("&Migrate {count} of {whole}", count=count, whole=whole)
        self.page.next_text = tr("&Migrate") if count in (0, whole) else some
        super().recheck()
        is_running = self.is_working
        self.command.show_commands(self.page.commands)
        self.compare_button.setVisible(len(self._vms) == 1 and not is_running)
        self.compare_button.setEnabled(not is_stopped)
        self.slow_tick.setVisible(self.page.form.draft.kind is TaskKind.LIVE_MIGRATION)
        self.cancel_button.setVisible(is_running)
        self.cancel_all_button.setVisible(is_running and len(self._vms) > 1)
        if self.runs is None:
            return
        blocked = self.page.why_not() if is_stopped else reason_of(self.bridge.timeline)
        self.buttons.set_main_button(tr("N&ew migration"), blocked)
        task = self.run.last if self.run is not None and not self.run.is_over else None
        self.cancel_button.setEnabled(not blocked and task is not None and task.can_cancel)
        self.cancel_all_button.setEnabled(not blocked and bool(self._cancellable()))
        reason = blocked or self._why_not_cancel(task)
        self.cancel_button.setToolTip(reason)
        self.buttons.hint(reason or (tr("The clock is paused.") if is_running and not self.bridge.pace.playing else ""))

    def _why_not_cancel(self, task: Task | None) -> str:
        """Return why the cluster would refuse to cancel the task, or an empty string."""
        if task is None or task.can_cancel or task.id not in self.bridge.cluster.tasks:
            return ""
        return CancelMigration(task=task.id).check(self.bridge.cluster)[0].message

    # The forecast

    def _question(self) -> PreviewQuestion | None:
        """Before the click, all requests are tried together. Afterwards the lab is run ahead as it is, so that the
        dashed lines follow whatever happens meanwhile."""
        vm, run = self.bridge.cluster.vms.get(self.page.vm), self.run
        if vm is None or self.page.crash or reason_of(self.bridge.timeline):
            return None
        left = [one.last.id for one in self._run_of.values() if one.last is not None and not one.is_over]
        awaited = tuple(left) if len(self._vms) > 1 and len(left) <= _MAX_AWAITED else ()
        if self.runs is None and 0 < self.page.startable_count <= _MAX_PREVIEWED:
            requests = tuple(one.request for one in self.page.planned if one.request and not one.is_blocked)
            source = vm.owner
        elif run is not None and run.last is not None and not run.is_over:
            requests, source = (), run.last.source
        elif awaited:
            return PreviewQuestion((), (), min_seconds=0.0, seconds_after=0.0, awaited=awaited)
        else:
            return None
        return PreviewQuestion(
            requests,
            metrics_of(vm.id, source),
            min_seconds=0.0,
            seconds_after=_SECONDS_AFTER,
            migrating=vm.id,
            assesses=bool(requests),
            awaited=awaited,
        )

    def _take_preview(self) -> None:
        """Request the right preview, and keep using the last one as long as it is for the same migration."""
        run = self.run
        if run is not None and run.last is None and not run.refused:
            return  # The lab hasn't answered the request yet.
        self.forecast.ask(self._question())
        preview = self.forecast.preview if self.forecast.is_current else None
        if preview is None and run is not None and not run.is_over and self.page.vm == self._watched:
            return
        if preview is not self._preview:
            self._preview = preview
            self._expected = {} if preview is None else {one.vm: one for one in preview.tasks if one.kind.is_migration}
            self._note_end_of_all()
            task = self._expected.get(self.page.vm)
            if preview is not None and task is not None:
                began = {phase: in_seconds(time_ns - task.asked_ns) for phase, time_ns in preview.phases}
                self._phase_seconds[task.vm] = (self._phase_seconds.get(task.vm, {}) if run else {}) | began

    def _forecast_of(self, vm: VmId, alone: Forecast | None) -> Forecast | None:
        """Return a VM's forecast. Its ranges assume that the VM migrates alone."""
        task, record = self._expected.get(vm), self.bridge.cluster.vms.get(vm)
        alone = alone if len(self._vms) == 1 else None
        return alone if task is None or record is None else results.centered_on(alone, task, record.clients.connections)

    def _scene(self) -> MigrationScene | None:
        vm, run, planned = self.bridge.cluster.vms.get(self.page.vm), self.run, self.page.plan_of(self.page.vm)
        if vm is None:
            return None
        task = None if run is None or run.refused else run.last
        request = run.request if run is not None else planned.request if planned is not None else None
        expected = self._expected.get(vm.id)
        preview = None if expected is None else self._preview
        alone = run.forecast if run is not None else self.page.forecast if self.runs is None else None
        if expected is None and alone is not None:
            expected = next((one for one in alone.tasks if one.vm == vm.id and one.kind.is_migration), None)
        if (run is not None and run.is_over) or reason_of(self.bridge.timeline):
            expected = preview = None
        source, target = vm.owner if task is None else task.source, None if request is None else request.to
        phases = self._phase_seconds.get(vm.id, {})
        return MigrationScene(vm, self.page.form.draft.kind, source, target, task, expected, preview, phases)

    # What is shown

    def redraw(self) -> None:
        self._follow()
        self._take_preview()
        self._watch(self.page.vm)
        self._show_accuracy()
        scene = self._scene()
        self._name_it(scene)
        if scene is not None:
            self.graphs.show_scene(scene, self._why_no_passes())
        self._show_refusal(scene)
        speed = "" if scene is None else self._speed(scene)
        self.page.show_scene(scene, self.graphs.steps, speed, is_sent=self.runs is not None)
        self.figures = self._compare(scene)
        verdict = self._verdict(scene)
        brief = brief_of(verdict.sentence, verdict.rating, verdict.remarks, self._details(scene, speed))
        if brief != self._brief:
            self._brief = brief
            shown = with_guesses(brief, self.bridge.cluster) if self.runs is None else brief
            # "Calculating" is no verdict yet, so the findings below it don't color it.
            is_pending = brief.sentence == self._calculating_text()
            self.answer.show_brief(replace(shown, rating=Rating.UNKNOWN) if is_pending else shown)

    def _calculating_text(self) -> str:
        several = tr("Calculating the forecast for {whole} VMs...", whole=self.page.due_count)
        return several if len(self._vms) > 1 else tr("Calculating the forecast...")

    def _show_refusal(self, scene: MigrationScene | None) -> None:
        """Replace the graphs of a VM that can't migrate, because they would be empty."""
        planned = self.page.plan_of(self.page.vm)
        can_fix = self.runs is None and not self.page.crash and not reason_of(self.bridge.timeline)
        is_refused = can_fix and scene is not None and self.page.is_blocked
        if is_refused and planned is not None:
            self.refusal.show_refusal(self.page.form.draft, planned)
        elif self.focusWidget() in self.refusal.buttons:
            self.page.first_field().setFocus()
        self.refusal.setVisible(is_refused)
        self.graphs.setVisible(not is_refused)

    def _follow(self) -> None:
        """Of several VMs, show one that can migrate, and later one that is migrating."""
        if self.page.list is None:
            return
        if self.runs is None:
            due = [plan.vm for plan in self.page.planned if not plan.is_blocked] if self.page.is_blocked else []
        else:
            due = [vm for vm, run in self._run_of.items() if _is_moving(run)]
        if due and self.page.vm not in due:
            self.page.list.propose(due[0])

    def _why_no_passes(self) -> str:
        if self.page.is_blocked and self.page.list is not None:
            return tr("{vm} stays where it is.", vm=self._name_of(self.page.vm))
        if self.forecast.is_coming or self.page.is_waiting or self.is_working:
            return tr("Calculating the passes...")
        return tr("The passes appear here when the migration can start.") if self.runs is None else ""

    def _speed(self, scene: MigrationScene) -> str:
        """Return how fast the migration copies and why: now, or else in the middle of its forecast."""
        task = scene.task or scene.expected
        network = None if task is None or task.network is None else self.bridge.cluster.networks.get(task.network)
        if network is None:
            return ""
        recording = None if scene.task is None else self._migrations.of_task(scene.task.id)
        result = next((known.result for known in (scene.task, scene.expected) if known and known.result), None)
        if recording and (now := verdicts.speed_text(recording.latest, network.name, self._transport, result)):
            self._speeds[scene.vm.id] = now
        copying = [point for point in scene.preview.progress if point.limit] if scene.preview is not None else []
        middle = copying[len(copying) // 2] if copying else None
        return self._speeds.get(scene.vm.id, verdicts.speed_text(middle, network.name, self._transport, result))

    def _compare(self, scene: MigrationScene | None) -> tuple[results.ForecastComparison, ...]:
        if scene is None or self.page.list is not None:
            return ()
        forecast = self.run.forecast if self.run is not None else self._forecast_of(scene.vm.id, self.page.forecast)
        if (forecast is None or forecast.result != "succeeded") and not (self.run is not None and self.run.went_well):
            return ()
        has_video = scene.vm.clients.video is not None and scene.kind is not TaskKind.MOVE  # A move ends the stream.
        return results.compare(
            forecast, scene.task, scene.kind, has_video=has_video, knows_clients=not self.is_followed
        )

    def _details(self, scene: MigrationScene | None, speed: str) -> Iterator[Detail]:
        """Yield what the links below the charts show."""
        task = None if scene is None else scene.expected or scene.task
        if task is not None and task.state is TaskState.SUCCEEDED and self.page.list is None:
            lines = (*(step.text for step in self.graphs.steps), speed)
            link = tr("Why {duration}?", duration=format_seconds(results.whole_seconds(task)))
            yield Detail(link, tuple(filter(None, lines)))
        has_result = any(figure.happened for figure in self.figures)
        link = "Result and forecast" if has_result else "Range of the forecast"
        yield Detail(link, tuple(figure.text for figure in self.figures))
        yield rests_on(self._consequences())

    def _show_accuracy(self) -> None:
        words = accuracy_line(self.bridge.cluster, self._transport)
        self.accuracy.setText(words)
        self.accuracy.setVisible(bool(words) and self.page.form.draft.kind is TaskKind.LIVE_MIGRATION)

    @property
    def _transport(self) -> Transport:
        return transport_of(self.bridge.cluster, self.bridge.cluster.vms.get(self.page.vm))

    def _open_past_migrations(self) -> None:
        open_past_migrations(self, self.bridge.cluster, self._vms, self._transport, is_followed=self.is_followed)

    def _watch(self, vm: VmId) -> None:
        if vm != self._watched:
            self._migrations.unwatch(self._watched)
            self._migrations.watch(vm)
            self._watched = vm
            self.slow.watch(vm)

    def _name_it(self, scene: MigrationScene | None) -> None:
        """Put the VM's name in the title and its status in the first line."""
        title = tr("Migrate a virtual machine") if scene is None else tr("Migrate {vm}", vm=scene.vm.name)
        several = tr("Migrate {count} virtual machines", count=f"{len(self._vms):,}")
        self.setWindowTitle(title if len(self._vms) == 1 else several)
        if scene is not None and len(self._vms) > 1:
            self.graphs.passes.setAccessibleName(tr("{vm}: memory in each pass", vm=scene.vm.name))
        self.page.subject.setText("" if scene is None else _whereabouts(self.bridge.cluster, scene))

    def _verdict(self, scene: MigrationScene | None) -> Brief:
        if self.page.crash:
            return Brief(self.page.crash, Rating.BAD)
        if self.runs is None:
            past = reason_of(self.bridge.timeline)
            return Brief(past) if past else self._verdict_before(scene)
        if len(self._vms) > 1:
            end_ns = self._last_end_ns()
            left_ns = None if end_ns is None else end_ns - self.bridge.time_ns
            return verdicts.verdict_of_runs(self.runs.runs, self.page.due_count, left_ns)
        return self._verdict_of_run(self.runs.runs[0], scene)

    def _verdict_of_run(self, run: MigrationRun, scene: MigrationScene | None) -> Brief:
        if run.refused:
            return Brief(run.refused, Rating.BAD)
        if run.last is None:
            return Brief(tr("The migration of {vm} is being requested.", vm=run.name))
        node = node_name(self.bridge.cluster, run.last.target)
        if run.is_over:
            differs = any(figure.inside is False for figure in self.figures)
            note = (Remark(Rating.IN_PROGRESS, tr("The result is outside the range of the forecast.")),)
            return verdicts.extended(verdicts.verdict_after(run.last, run.name, node), note if differs else ())
        expected = None if scene is None else scene.expected
        forecast = None if expected is None else results.centered_on(None, expected, 0)
        end_ns = None if scene is None else scene.end_ns(self.bridge.time_ns)
        left_ns = None if end_ns is None else end_ns - self.bridge.time_ns
        return verdicts.verdict_during(run.last, forecast, left_ns, run.name, node)

    def _consequences(self) -> Assessment:
        """Return what the migrations would make worse. Only the preview knows all VMs, and so N-1 capacity."""
        if self.runs is not None:
            return Assessment()
        if self._preview is not None:
            return self._preview.consequences
        alone = self.page.forecast
        return alone.consequences if alone is not None and alone.result == "succeeded" else Assessment()

    def _verdict_before(self, scene: MigrationScene | None) -> Brief:
        """Return the forecast with all problems of the requests. It's only good once N-1 capacity has been checked."""
        plans = (plan for plan in self.page.planned if len(self._vms) == 1 or not plan.is_there)
        problems = list(islice((problem for plan in plans for problem in plan.problems), _MAX_FINDINGS))
        if len(self._vms) == 1 and (blocking := blockers(tuple(problems))):
            return brief_of(str(blocking[0]), Rating.BAD, remarks_of(blocking[1:], Assessment()))
        verdict = self._forecast_of_one(scene) if len(self._vms) == 1 else self._forecast_of_all()
        verdict = verdicts.extended(verdict, remarks_of(problems, self._consequences()))
        cluster, asked = self.bridge.cluster, [plan.request for plan in self.page.planned if plan.request]
        ends = (node for each in asked if each.vm in cluster.vms for node in (cluster.vms[each.vm].owner, each.to))
        if self.is_followed and (silence := silence_text(cluster, ends)):
            verdict = brief_of(verdict.sentence, verdict.rating, (Remark(Rating.UNKNOWN, silence), *verdict.remarks))
        if verdict.rating is not Rating.GOOD or (
            self._preview is not None and self._preview.duration_seconds is not None
        ):
            return verdict
        unchecked = () if self.forecast.is_coming else (Remark(Rating.UNKNOWN, tr("N-1 capacity wasn't checked.")),)
        return brief_of(verdict.sentence, Rating.UNKNOWN, (*verdict.remarks, *unchecked))

    def _forecast_of_one(self, scene: MigrationScene | None) -> Brief:
        forecast = self._forecast_of(self.page.vm, self.page.forecast)
        if scene is None or scene.target is None or forecast is None:
            return Brief(self.page.forecasts.failure or self._calculating_text())
        return verdicts.verdict_before(
            forecast,
            scene.kind,
            scene.vm.name,
            node_name(self.bridge.cluster, scene.target),
            knows_clients=not self.is_followed,
        )

    def _forecast_of_all(self) -> Brief:
        count, whole = self.page.startable_count, self.page.due_count
        if not whole:
            return Brief(tr("All of these VMs are already on that node. Select another one."), Rating.BAD)
        if self.page.is_waiting or self.forecast.is_coming:
            return Brief(self._calculating_text())
        if len(self._expected) >= count:
            return verdicts.verdict_of_several(
                tuple(self._expected.values()),
                whole,
                self._name_of,
                has_happened=False,
                knows_clients=not self.is_followed,
            )
        words = tr("{count} of {whole} VMs can start, but how long they take isn't known.", count=count, whole=whole)
        why = self.forecast.failure or tr("There are too many migrations to forecast them together.")
        if self._preview is not None and self._preview.refusals:
            return brief_of(words, Rating.BAD, remarks_of(blockers(self._preview.refusals), Assessment()))
        return brief_of(words, Rating.UNKNOWN, (Remark(Rating.UNKNOWN, why),))

    def _name_of(self, vm: VmId) -> str:
        return vm_name(self.bridge.cluster, vm)

    def _row_text_of(self, vm: VmId) -> VmRowText:
        """Return the texts of a VM's row in the list. The verdict spells out its problems."""
        planned, run, expected = self.page.plan_of(vm), self._run_of.get(vm), self._expected.get(vm)
        if planned is None:
            return VmRowText(status=tr("Checking..."))
        target = "–" if planned.request is None else node_name(self.bridge.cluster, planned.request.to)
        if run is not None:
            return self._progress_of(run, target)
        if planned.is_there:
            return VmRowText(target, tr("Already there"))
        if planned.is_blocked:
            return VmRowText(target, tr("Can't migrate"), "bad")
        tone = "warning" if planned.problems else ""
        if expected is None:
            return VmRowText(target, tr("Ready"), tone)
        coming = results.tone_of(expected)
        return VmRowText(target, results.task_in_short(expected), tone if coming == "good" else coming)

    def _progress_of(self, run: MigrationRun, target: str) -> VmRowText:
        if run.refused or run.last is None:
            return VmRowText(target, tr("Refused"), "bad") if run.refused else VmRowText(target, tr("Requested"))
        if run.is_over:
            return VmRowText(target, results.task_in_short(run.last), results.tone_of(run.last))
        recording = self._migrations.of_task(run.last.id)
        if run.last.state is TaskState.QUEUED:
            return VmRowText(target, results.phase_text(run.last), "muted")
        share = share_of(steps_in(run.last, None if recording is None else recording.latest))
        return VmRowText(target, results.phase_text(run.last), "", round(1000 * share))

    # Changes while the dialog is open

    def _look_for_crash(self, events: tuple[Event, ...]) -> None:
        for event in events:
            if event.code == "engine-crash":
                self.page.stop(event.message)

    def done(self, result: int) -> None:
        """Close the dialog. Running migrations continue."""
        if self.size() != self._first_size:  # Otherwise it keeps following the size of the screen.
            remember(_GEOMETRY, self.saveGeometry())
        self._migrations.unwatch(self._watched)
        self.slow.rest()
        if self.runs is not None:
            self.runs.leave()
        super().done(result)


def _is_moving(run: MigrationRun) -> bool:
    return not run.is_over and run.last is not None and run.last.state is TaskState.RUNNING


def _whereabouts(cluster: Cluster, scene: MigrationScene) -> str:
    """Return where the VM is, or where it is going."""
    vm, task = scene.vm, scene.task
    if task is not None and task.state in (TaskState.RUNNING, TaskState.SUCCEEDED):
        words = (
            "{vm} has moved from {source} to {target}"
            if task.state.has_ended
            else "{vm} is moving from {source} to {target}"
        )
        return tr(words, vm=vm.name, source=node_name(cluster, task.source), target=node_name(cluster, task.target))
    node = node_name(cluster, vm.owner)
    if vm.is_running and not is_last_known(cluster, vm):
        return tr("{vm} runs on {node} with {memory}", vm=vm.name, node=node, memory=format_bytes(vm.memory_bytes))
    return tr("{vm} is {state} on {node}", vm=vm.name, state=vm_status(cluster, vm).lower(), node=node)


def migrate_dialog(
    parent: QWidget | None, bridge: Bridge, vms: tuple[VmId, ...], kind: TaskKind, target: NodeId | None
) -> Steps:
    """Build the Migrate dialog for one or more VMs. If `target` is None, the best-rated node is used."""
    form = MigrateForm(bridge, vms, kind, target)
    yield form
    page = DraftPage(bridge, form)
    yield page
    if page.form.rates_in_steps:
        yield from islice(page.form.rating(), 0, None, _NODES_PER_STEP)
        yield None
    if bridge.session.following is not None:
        return import_named("features.migration.followed_dialog:FollowedMigrateDialog")(parent, bridge, vms, page)
    return MigrateDialog(parent, bridge, vms, page)
