"""A followed cluster or an opened recording, as the window and the command line use it.

A *full reading* has the cluster's settings, and a *light reading* only its states and loads. The session joins its
parts, and gives them the interface of a lab's session. Begin with `_on_message`, which receives both kinds.

    source -> SessionThread -> LiveCluster -> WindowFeed -> window
                                   |              ^
                                   v              |
                               recording ---> PastReader

Each piece of state has one thread that changes it. The session's thread has the stage, the `StatusBoard`, the
`WindowFeed` and the recorder. `PastReader` has its own, and so do incidents and fixed forecasts. Questions about the
moment that is shown run on the thread that every `ClusterSession` has for them, which has the `MomentSimulation`.
"""

from collections.abc import Callable, Mapping
from concurrent.futures import Future
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.joined_logs import excerpts_until
from hvgui.cluster.rules.health.error_keys import find_earlier_risks
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.state.world import World
from hvgui.exchange.inventory.access_errors import is_surely_this_computer
from hvgui.exchange.recording.live_readings import FullReading, LightReading
from hvgui.exchange.recording.locks import HeldByReportError
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.source import ClockSet, Connecting, ReadingSource, SourceMessage
from hvgui.lab.forecasts.forecast_pool import Work
from hvgui.lab.health.recorded_changes import RecordedChange, changes_in
from hvgui.lab.importing.ongoing_failure import NodeFate
from hvgui.lab.importing.recorded import with_recorded_logs
from hvgui.lab.messages.errors import LabError, fail_future, resolve_future
from hvgui.lab.messages.frames import FigureHistory, FollowingStatus, MemoryByVm, Milestones, Opening, VmFigures
from hvgui.lab.messages.measured_work import MeasuredWork
from hvgui.lab.replay.advice import ReplayQuestion
from hvgui.lab.replay.script import ReplaySource, UnknownMoment
from hvgui.lab.running.cluster_session import ClusterSession
from hvgui.lab.running.questions import LongQuestions
from hvgui.lab.workers.progress import NewestOnly
from hvgui.real_cluster.following import recorded_loads
from hvgui.real_cluster.following.before_outage import reading_before_outage
from hvgui.real_cluster.following.follower import Follower, Update
from hvgui.real_cluster.following.live_cluster import LiveCluster
from hvgui.real_cluster.following.moment_lab import MomentSimulation, record_for_lab
from hvgui.real_cluster.following.night.watch import NightWatch
from hvgui.real_cluster.following.past_reader import PastReader
from hvgui.real_cluster.following.present import NOT_READ, OpenedRecording, Present
from hvgui.real_cluster.following.session_recorder import RecordingPlace, SessionRecorder
from hvgui.real_cluster.following.session_thread import SessionThread, submit_or_cancel
from hvgui.real_cluster.following.status_board import StatusBoard, StatusMessage
from hvgui.real_cluster.following.window_feed import ShownState, WindowFeed
from hvgui.requests.health.risks import AcceptRisk

WAITING_FOR_REPORT = "Waiting for a report that is using the recording"
_CLOCKS_APART_MS = 10_000
"""Each program has a steady clock of its own, and these drift."""


@dataclass
class _Unread:
    """The stage before the first full reading, with what has to wait for that."""

    jump_ms: int = 0
    """By how much the computer's clock has been set."""
    newest_reading: LightReading | None = None
    full_readings: list[FullReading] = field(default_factory=list)
    progress: Connecting | None = None
    """The source's own progress, while the status says that the session waits for a report."""


class FollowedSession(ClusterSession):
    """The session of a followed cluster or a recording. Call `start`, and wait for `connected` before `opening`."""

    def __init__(
        self,
        source: ReadingSource | None,
        recording: Path | RecordingPlace | None = None,
        *,
        listener: Callable[[Update], object] | None = None,
        is_of_report: bool = False,
        lends: bool = False,
    ) -> None:
        """Follow a source and record it. Without a source, the recording is only shown.

        Connecting fails if a `recording` that is given as a path can't be written. `listener` gets each update on the
        session's thread, instead of frames for a window. `is_of_report`: the caller holds the `report_lock`.
        `lends`: a window may write the recording instead, whose place is a function.
        """
        name = source.origin.cluster if source is not None else ""
        path = recording if isinstance(recording, Path) else Path(name)
        super().__init__(path, name, is_read_only=True)
        self.connected: Future[None] = Future()
        """Done after the first light reading. It may hold a LabError with the cause and the remedy."""
        self.on_update: Callable[[Update], object] = lambda _: None
        """Called on the session's thread after each light reading has been recorded."""
        self.on_end: Callable[[], object] = lambda: None
        """Called at the end, while the source and the recording are still open."""
        self.on_tick: Callable[[], None] = lambda: None
        """Called on the session's thread after each batch of messages, and at least once a second."""
        self.finds_incidents = listener is None
        """Whether the status gets `what_happened`. Set it before `start`."""
        self.entered_name = name
        """The name under which this computer reaches the cluster."""
        self._listener = listener
        self._calculations: dict[Future[Any], LongQuestions[Any]] = {}
        self._waited_until_ms = 0

        is_practice = source is not None and source.origin.is_practice
        self.source = source
        # Until the first reading, a source has the name that the user has entered.
        is_local = source is not None and not is_practice and is_surely_this_computer(name)
        status = FollowingStatus(name, is_practice, is_replay=source is None, is_this_computer=is_local)
        self.board = StatusBoard(status, self.connected)
        self.thread = SessionThread(self.board.run_guarded, self._tick, self._end)
        self.window = WindowFeed(self._outbox, name)
        self.past = PastReader(self.board)
        self._recorder = SessionRecorder(recording, is_of_report=is_of_report, lends=lends)
        self._simulation = MomentSimulation()
        self._look_requests = NewestOnly()
        self._stage: _Unread | Present = _Unread()
        """What the session shows. It changes once, to a `LiveCluster` or an `OpenedRecording`."""
        self.thread.post(self._begin)

    @property
    def present(self) -> Present:
        """Return the live cluster or the opened recording. Raises LabError before it has been read."""
        if isinstance(self._stage, _Unread):
            raise LabError(NOT_READ)
        return self._stage

    @property
    def live(self) -> LiveCluster:
        """Return the cluster whose readings keep coming. Raises LabError if there is none."""
        if not isinstance(self._stage, LiveCluster):
            raise LabError(NOT_READ)
        return self._stage

    @property
    def follower(self) -> Follower:
        """Return the live cluster's follower, which holds its state. Only for the session's thread."""
        return self.live.follower

    # What happens on the session's thread

    def _begin(self) -> None:
        source = self.source
        if source is None:
            self._enter(OpenedRecording(self.path, self.board, self.past))
            self._finish_connecting()
        else:
            source.start(lambda message: self.thread.post(partial(self._on_message, source, message)))

    def _on_message(self, source: ReadingSource, message: SourceMessage) -> None:
        if self.connected.done() and not self.window.is_open:
            return  # Connecting has failed or was canceled.
        stage = self._stage
        if isinstance(message, LightReading) and message.time_ms < self._waited_until_ms:
            return  # Another program has recorded that time.
        if isinstance(message, Connecting) and isinstance(stage, _Unread) and stage.progress is not None:
            stage.progress = message
        elif isinstance(message, StatusMessage):
            self.board.on_message(message)
        elif not isinstance(stage, _Unread):
            self._publish(self.live.on_message(message))
        elif isinstance(message, ClockSet):
            stage.jump_ms += message.jump_ms
        else:
            if isinstance(message, LightReading):
                stage.newest_reading = message
            elif isinstance(message, FullReading):
                stage.full_readings.append(message)
            if stage.full_readings:
                self._go_live(source, stage)

    def _go_live(self, source: ReadingSource, stage: _Unread) -> None:
        """Open the recording and apply the readings so far. While a report uses it, each new reading tries again."""
        first, *later = stage.full_readings
        try:
            path = self._recorder.open(source.origin, first)
        except HeldByReportError:
            status = self.following
            stage.progress = stage.progress or Connecting(status.progress_text, status.progress_fraction)
            self.board.on_message(Connecting(WAITING_FOR_REPORT))
            return
        if stage.progress is not None:
            self.board.on_message(stage.progress)
        if path is not None and _was_written_since(path, first.time_ms, source):
            # The recording now ends after these readings, which would look like a clock that was set back.
            self._waited_until_ms = source.now_ms()
            first = replace(first, time_ms=self._waited_until_ms)
            if stage.newest_reading is not None and stage.newest_reading.time_ms < self._waited_until_ms:
                stage.newest_reading = None
        live = LiveCluster(source, self._recorder, path, self.board, self.past, self.thread, first, stage.jump_ms)
        self._enter(live)
        live.on_first_reading(first)
        for full in later:
            live.on_message(full)
        if stage.newest_reading is not None:
            self._publish(live.on_message(stage.newest_reading))

    def _enter(self, present: Present) -> None:
        if self.finds_incidents:
            present.watch_incidents()
        self._stage = present
        self.name = present.name
        self.path = self.following.recording or self.path
        self.notice = self.board.notice

    def _finish_connecting(self) -> None:
        self.window.open(self.present)
        resolve_future(self.connected, None)

    def _publish(self, update: Update | None) -> None:
        """Pass a recorded update to the window, `on_update`, the listener and the calibration, in that order."""
        if update is None:
            return
        live = self.live
        if not self.connected.done():
            self._finish_connecting()
        elif self._listener is None:
            self.window.send_update(live, update)
        self.on_update(update)
        if self._listener is not None:
            self.window.shown = ShownState(update.record, live.window_clock.in_ns(update.reading.time_ms))
            self._listener(update)
        live.calibration.after_light_reading()

    def _tick(self) -> None:
        if isinstance(self._stage, LiveCluster):
            self.board.run_guarded(self._stage.lend_if_claimed)
        self.board.run_guarded(self._update_incidents)
        self.board.run_guarded(self._advance_clock)
        self.board.run_guarded(self.on_tick)
        if self._outbox.has_news:
            self.on_news()

    def _update_incidents(self) -> None:
        """Have the incidents found again if that is due, and show the result of the last search."""
        present = self._stage
        if isinstance(present, _Unread) or present.incidents is None or not self.window.is_open:
            return
        incidents = present.incidents
        if search := incidents.update_if_due(present.configuration(), present.logs, present.lost_ms()):
            self.thread.wake_after(search)
        if (what_happened := incidents.pop_result()) is not None:
            self.board.change(what_happened=what_happened)
            if self._listener is None:
                self.window.send_timeline(present)
            if present.use_faults(incidents.faults):
                self.window.send_faults(present)

    def _advance_clock(self) -> None:
        live = self._stage
        if isinstance(live, LiveCluster) and live.follower.last is not None:
            self._publish(live.check_contact())
            if self._listener is None:
                self.window.send_time(live)

    def _end(self) -> None:
        self.on_end()
        if self.source is not None:
            self.source.close()
        stage = self._stage
        if isinstance(stage, Present):
            self._recorder.add_logs(stage.logs.pop_unrecorded())
        self._recorder.close()
        if isinstance(stage, Present) and stage.incidents is not None:
            stage.incidents.close()

    # What any thread may call. `ClusterSession` documents most of it.

    @property
    def following(self) -> FollowingStatus:
        """Return how following is going. A frame comes at least once a second."""
        return self.board.status

    @property
    def measured_work(self) -> MeasuredWork:
        return self.window.measured_work

    def opening(self) -> Opening:
        return self.window.opening

    def start(self) -> None:
        self.thread.start()

    def work(self) -> bool:
        return self.thread.step()

    def close(self, timeout_seconds: float = 5.0) -> None:
        if self.thread.is_closed:
            return
        self.connected.cancel()
        self.thread.close(timeout_seconds)
        self.past.close()
        self._end_questions()

    def change_night(self, change: Callable[[NightWatch], None]) -> Future[None]:
        """Tell the watch of patch nights what the user has decided. The future may hold a LabError."""
        return self._run_on_thread(lambda: change(self.live.night))

    def accept_risk(self, request: AcceptRisk) -> Future[None]:
        """Accept a finding or reopen it, for all that read the recording. The future may hold a LabError."""

        def accept() -> None:
            present = self.present
            # Another program may have changed the file since the last poll.
            cluster = Cluster(replace(present.moment().opening.record, accepted_risks=present.risks.read()))
            if refusals := [problem for problem in request.check(cluster) if problem.code != "nothing-to-do"]:
                raise LabError(refusals[0].message)
            risks = request.risks_after(cluster.accepted_risks, find_earlier_risks(cluster, request.finding))
            present.risks.write(risks)
            present.use_risks(risks)
            if self._listener is None:
                self.window.send_risks(present)

        return self._run_on_thread(accept)

    def _run_on_thread(self, work: Callable[[], None]) -> Future[None]:
        answer: Future[None] = Future()

        def run() -> None:
            try:
                work()
            except LabError as error:
                fail_future(answer, error)
            else:
                resolve_future(answer, None)

        self.thread.post(run)
        return self._track(answer)

    # Questions

    def _ask_world[T](self, question: Callable[[World], T]) -> Future[T]:
        return submit_or_cancel(self._reader, partial(self._simulation.answer, question, *self.window.shown))

    def calculate_on_present[T](self, work: Work[T]) -> Future[T]:
        """Answer a question about the last reading in a worker, whatever is shown. Only for the session's thread."""
        opening = self.present.moment().opening
        fork = partial(self._simulation.answer, World.fork, opening.record, opening.time_ns)
        questions = LongQuestions[T](self._pool, self._reader)
        calculation = questions.ask(submit_or_cancel(self._reader, fork), work)
        self._calculations[calculation] = questions
        calculation.add_done_callback(self._calculations.pop)
        return calculation

    def fraction_of(self, calculation: Future[Any]) -> float:
        """Return the progress of a running `calculate_on_present`, 0..1. Any thread may call it."""
        questions = self._calculations.get(calculation)
        return 0.0 if questions is None else questions.fraction or 0.0

    def record_for_lab(self, fates: Mapping[NodeId, NodeFate] | None = None) -> Future[ClusterRecord]:
        """Return the cluster for a lab of the moment that is shown, with the fates that the user has chosen."""
        record, time_ns = self.window.shown
        local_ns = self.following.local_time.at(time_ns)
        clock = self.present.window_clock

        def with_logs() -> ClusterRecord:
            excerpts = excerpts_until(self.present.logs.excerpts(), clock.in_ms(time_ns))
            return record_for_lab(with_recorded_logs(record, excerpts, clock.history), time_ns, fates, local_ns)

        return submit_or_cancel(self._reader, with_logs)

    def landings(self) -> Future[dict[VmId, NodeId]]:
        """Return nothing, because only readings say where a real cluster puts its VMs."""
        return submit_or_cancel(self._reader, dict)

    def milestones(self) -> Future[Milestones]:
        """Return nothing, because a simulation doesn't know how far a real drain or failover has got."""
        return submit_or_cancel(self._reader, lambda: Milestones({}, {}))

    # The past

    def look_at(self, time_ns: int, branch: int | None = None, *, command: int | None = None) -> Future[None]:
        """Show the last reading before a moment. Readings go on meanwhile. The future may hold a LabError."""
        answer: Future[None] = Future()
        self._look_requests.offer(answer)
        lookup = self.past.ask(lambda past: None if answer.done() else past.moment(time_ns, self.present.running_work))

        def arrive() -> None:
            if answer.done() or lookup.cancelled():
                answer.cancel()
            elif isinstance(error := lookup.exception(), Exception):
                fail_future(answer, error)
            else:
                self.window.show(self.present, lookup.result())
                resolve_future(answer, None)

        lookup.add_done_callback(lambda _: self.thread.post(arrive))
        return self._track(answer)

    def return_to_present(self) -> Future[None]:
        answer: Future[None] = Future()
        self._look_requests.offer(answer)

        def arrive() -> None:
            if self.window.is_in_past:
                self.window.show(self.present)
            resolve_future(answer, None)

        self.thread.post(arrive)
        return answer

    def _before_outage(self, question: ReplayQuestion) -> Future[ReplaySource]:
        if self.past.recorded is None:
            return submit_or_cancel(self._reader, lambda: UnknownMoment("it isn't being recorded"))
        return self.past.ask(lambda past: reading_before_outage(past, question.account))

    def changes_since(self, since_ns: int) -> Future[tuple[RecordedChange, ...]]:
        """Return what has changed from a moment up to the one that is shown. The future may hold a LabError."""
        until_ns = self.window.shown.time_ns
        return self.past.ask(
            lambda past: changes_in(past.recording, past.clock.in_ms(since_ns), past.clock.in_ms(until_ns))
        )

    def figures(self, from_ns: int, to_ns: int, branch: int | None = None) -> Future[FigureHistory]:
        record, shown_ns = self.window.shown
        return self.past.ask(lambda past: recorded_loads.cluster_figures(past, record, from_ns, min(to_ns, shown_ns)))

    def vm_figures(self, vm: VmId, from_ns: int, to_ns: int, branch: int | None = None) -> Future[VmFigures]:
        until_ns = min(to_ns, self.window.shown.time_ns)
        return self.past.ask(lambda past: recorded_loads.vm_figures(past, vm, from_ns, until_ns))

    def memory_by_vm(self, node: NodeId, from_ns: int, to_ns: int) -> Future[MemoryByVm]:
        record, shown_ns = self.window.shown
        until_ns = min(to_ns, shown_ns)
        return self.past.ask(lambda past: recorded_loads.memory_by_vm(past, record, node, from_ns, until_ns))


def _was_written_since(path: Path, began_ms: int, source: ReadingSource) -> bool:
    """Return whether another program has added to a recording while this one connected. Raises RecordingError."""
    with Recording.open(path) as recording:
        end_ms = recording.clock_history().computer_ms(recording.end_ms)
    return began_ms < end_ms <= source.now_ms() + _CLOCKS_APART_MS
