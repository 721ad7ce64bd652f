"""A followed cluster or an opened recording, as the window and the command line use it.

Readings arrive on any thread and are queued. The session's thread passes them to the `Follower`, records them, and
sends the window frames like those of a lab. Questions, such as forecasts, are answered on a simulation that is made
from the moment that is shown. Slow work has threads of its own: reading the recording, forecasts, and incidents.

A *full reading* has the cluster's settings, and a *light reading* only its states and loads. Begin with `_on_message`,
which receives both. The class has these parts, in order: its life cycle, what real steps use, the session's thread,
connecting, readings, clocks, incidents, frames for the window, questions, and the past.
"""

from __future__ import annotations

import logging
import queue
import threading
from collections import deque
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import Executor, Future, ThreadPoolExecutor, wait
from functools import partial
from pathlib import Path
from typing import NamedTuple, TypeVar

from msgspec.structs import replace

from hvgui.cluster.records.changes import Changes, ClusterRecord
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.gaps import ReportedFault
from hvgui.cluster.records.joined_logs import excerpts_until
from hvgui.cluster.records.tasks import EndedTask
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.state.world import World
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.recording.clock_history import ClockHistory
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.happenings import Happening
from hvgui.exchange.recording.live_readings import FullReading, LightReading, LogReading
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.source import (
    AccessRefusal,
    ClockSet,
    Connecting,
    ConnectionTrouble,
    LogSource,
    ReadingOrigin,
    ReadingSource,
    SignInSource,
    SourceMessage,
    TroubleKind,
    VmSource,
)
from hvgui.exchange.recording.step_records import StepRecord
from hvgui.lab.forecasts.forecast_pool import Work
from hvgui.lab.importing.ongoing_failure import NodeFate
from hvgui.lab.importing.recorded import import_full_reading, with_recorded_logs
from hvgui.lab.incidents.log_faults.faults import with_faults
from hvgui.lab.messages.errors import LabError, fail_future, resolve_future
from hvgui.lab.messages.frames import (
    FigureHistory,
    FollowingStatus,
    MemoryByVm,
    Milestones,
    Opening,
    Pace,
    RecordedSpan,
    Timeline,
    VmFigures,
)
from hvgui.lab.replay.advice import ReplayQuestion
from hvgui.lab.replay.script import ReplaySource, UnknownMoment
from hvgui.lab.running.cluster_session import ClusterSession
from hvgui.lab.running.questions import LongQuestions
from hvgui.lab.workers.progress import NewestOnly
from hvgui.real_cluster.following import recorded_loads
from hvgui.real_cluster.following.before_outage import reading_before_outage
from hvgui.real_cluster.following.clock import WindowClock
from hvgui.real_cluster.following.completing import without_answers
from hvgui.real_cluster.following.followed_incidents import FollowedIncidents
from hvgui.real_cluster.following.followed_logs import FollowedLogs
from hvgui.real_cluster.following.follower import Follower, Update
from hvgui.real_cluster.following.forecasts import FixedForecasts
from hvgui.real_cluster.following.known import merged
from hvgui.real_cluster.following.learning import LiveCalibration
from hvgui.real_cluster.following.measured_samples import measured_sample
from hvgui.real_cluster.following.moment_lab import record_for_lab, world_of_moment
from hvgui.real_cluster.following.past import KEPT_EVENTS, Moment, RecordedPast
from hvgui.real_cluster.following.record_changes import changes_between
from hvgui.real_cluster.following.recording_clock import RecordingClock
from hvgui.real_cluster.following.session_recorder import RecordingPlace, SessionRecorder
from hvgui.real_cluster.following.stable_ids import StableIds

LOST_AFTER_MS = 30_000
"""After this long without a light reading, the connection counts as lost. A cluster that is slow gets more time."""
_LONGEST_PATIENCE_MS = 10 * LOST_AFTER_MS
_MISSED_READINGS = 3
"""A slow cluster counts as lost after this many times the interval between its last two readings."""
_TICK_SECONDS = 1.0
"""The session's thread wakes up this often without a message, to advance the window's clock."""
_REAL_TIME = Pace(playing=True, wanted_speed=1.0, effective_speed=1.0)
_ONLY_BRANCH = 0
_T = TypeVar("_T")
_log = logging.getLogger(__name__)


class _ShownState(NamedTuple):
    """The cluster that the window shows, and its moment. As one value, other threads can read it without a lock."""

    record: ClusterRecord
    time_ns: int


class _Simulation(NamedTuple):
    """The world on which questions are answered, with the record that it was made from."""

    record: ClusterRecord
    world: World


class FollowedSession(ClusterSession):
    """The session of a followed cluster or a recording. Call `start`, and wait for `connected` before `opening`."""

    def __init__(
        self,
        source: ReadingSource | None,
        recording: Path | RecordingPlace | None = None,
        *,
        listener: Callable[[Update], object] | None = None,
    ) -> None:
        """Follow a source and record it. Without a source, the recording is only shown.

        Connecting fails if a `recording` that is given as a path can't be written. `listener` gets each update on the
        session's thread, instead of frames for a window.
        """
        name = source.origin.cluster if source is not None else ""
        path = recording if isinstance(recording, Path) else Path(name)
        super().__init__(path, name, is_read_only=True)
        self.connected: Future[None] = Future()
        """Done after the first light reading. It may hold a LabError with the cause and the remedy."""
        self.on_trouble: Callable[[str], object] = lambda _: None
        """Called on the session's thread with each new sentence on why readings don't come or aren't recorded."""
        self.on_update: Callable[[Update], object] = lambda _: None
        """Called on the session's thread after each light reading has been recorded."""
        self.on_end: Callable[[], object] = lambda: None
        self.logs = FollowedLogs()
        """What is known of Windows' logs. Only the session's thread may change it."""
        self._source = source
        self._listener = listener
        is_practice = source is not None and source.origin.is_practice
        self._status = FollowingStatus(name, is_practice=is_practice, is_replay=source is None)

        # Threads
        self._inbox: queue.SimpleQueue[Callable[[], None] | None] = queue.SimpleQueue()
        """The work for the session's thread. None only wakes it up."""
        self._thread: threading.Thread | None = None
        """None if the session is stepped with `work` instead."""
        self._past_thread = ThreadPoolExecutor(1, thread_name_prefix="hvgui-recording")
        self._forecast_thread = ThreadPoolExecutor(1, thread_name_prefix="hvgui-fixed-forecasts")
        self._has_begun = False
        self._is_closed = False

        # The parts. Most of them need the first full reading, and are None until then.
        self._ids = StableIds()
        self._recorder = SessionRecorder(recording)
        self._follower: Follower | None = None
        self._clock: RecordingClock | None = None
        self._past: RecordedPast | None = None
        self._incidents: FollowedIncidents | None = None
        self._calibration: LiveCalibration | None = None

        # What has arrived
        self._early_jump_ms = 0
        """By how much the computer's clock was set before the first full reading."""
        self._early_reading: LightReading | None = None
        """The newest light reading before the first full one."""
        self._last_reading_ms = 0
        self._reading_interval_ms = 0
        """The time between the last two light readings."""
        self._running_work: Sequence[Happening] = ()
        """The work in progress at the last reading, in one value for other threads."""
        self._events: deque[Event] = deque(maxlen=KEPT_EVENTS)
        self._ended_tasks: deque[EndedTask] = deque(maxlen=KEPT_EVENTS)

        # What the window shows
        self._opening = Opening(ClusterRecord(), 0, (), name)
        self._shown = _ShownState(self._opening.record, 0)
        self._is_in_past = False
        self._look_requests = NewestOnly()
        self._last_moment: Moment | None = None
        """The last moment of an opened recording."""
        self._simulation: _Simulation | None = None

    @property
    def following(self) -> FollowingStatus:
        """Return how following is going. A frame comes at least once a second."""
        return self._status

    @property
    def follower(self) -> Follower:
        """Return the follower, which holds the present state. Only for the session's thread, after `connected`."""
        if self._follower is None:
            raise LabError("The cluster hasn't been read yet.")
        return self._follower

    def opening(self) -> Opening:
        """Return the state after the first readings."""
        return self._opening

    def start(self) -> None:
        """Start the source and the session's thread."""
        if self._thread is None and not self._has_begun and not self._is_closed:
            self._thread = threading.Thread(target=self._run, name="hvgui-follow", daemon=True)
            self._thread.start()

    def work(self) -> bool:
        """Process the queued messages on the caller's thread, instead of `start`. Return whether there were any."""
        if self._thread is not None or self._is_closed:
            raise RuntimeError("can't step a session manually if it is closed or has its own thread")
        had_work = not self._has_begun or not self._inbox.empty()
        self._process_inbox(None)
        return had_work

    def read_fully(self, *, is_urgent: bool = False) -> None:
        """Ask for a full reading. `is_urgent`: a step waits for it."""
        if self._source is not None:
            self._source.read_fully(is_urgent=is_urgent)

    def try_again(self) -> None:
        """Ask once more where access was denied. Only the user may cause this."""
        if isinstance(self._source, SignInSource):
            self._source.try_again()

    def address_of(self, node: str) -> str:
        """Return the name under which this computer reaches a node."""
        if isinstance(self._source, VmSource):
            return self._source.address_of(node)
        return node

    def close(self, timeout_seconds: float = 5.0) -> None:
        """Stop following, and close the recording. A second call has no effect."""
        if self._is_closed:
            return
        self._is_closed = True
        self.connected.cancel()
        if self._thread is None:
            self._end()
        else:
            self._inbox.put(None)
            self._thread.join(timeout_seconds)
        if self._past is not None:
            self._past_thread.submit(self._past.close)
        self._past_thread.shutdown()
        self._forecast_thread.shutdown(cancel_futures=True)
        self._end_questions()

    # For the steps that are carried out on the cluster

    def post(self, work: Callable[[], None]) -> None:
        """Run a function on the session's thread. Only that thread may use the other members of this part."""
        self._inbox.put(work)

    @property
    def is_in_past(self) -> bool:
        """Return whether an earlier moment is shown."""
        return self._is_in_past

    def now_ms(self) -> int:
        """Return the present moment by the recording's clock, which never goes back."""
        if self._clock is None:
            return self.follower.clock.in_ms(self._present_ns())
        return self._clock.now_ms()

    @property
    def has_clock_just_jumped(self) -> bool:
        """Return whether the last reading may be older than it seems."""
        self.now_ms()  # Reading the clock is what detects a jump.
        return self._clock is not None and self._clock.has_just_jumped

    def read_vm(self, node: str, vm: str = "", name: str = "") -> None:
        """Ask for the settings of the VM with this ID, or else this name, because a step waits for them."""
        vm = vm or self.follower.vm_named(node, name)
        if vm and isinstance(self._source, VmSource):
            self._source.read_vm(node, vm)
        else:
            self.read_fully(is_urgent=True)

    def record_step(self, record: StepRecord) -> str:
        """Record a step, and return why that has failed, or an empty string."""
        if self._incidents is not None:
            self._incidents.on_step(record)
        if self._calibration is not None:
            self._calibration.on_step(record)
        if not self._recorder.is_open:
            return self._recorder.why_not_recording or f"{self.name} isn't being recorded."
        self._recorder.add(record)
        return self._recorder.why_not_recording

    def recorded_steps(self) -> list[StepRecord]:
        """Return the records of all steps. Raises LabError."""
        if self._past is None:
            return []
        return self._ask_past(lambda past: past.recording.steps()).result()

    def calculate_on_present(self, work: Work[_T]) -> Future[_T]:
        """Answer a question about the last reading in a worker, whatever is shown."""
        opening = self._present().opening
        fork = self._submit(self._reader, partial(self._answer, World.fork, opening.record, opening.time_ns))
        return LongQuestions[_T](self._pool, self._reader).ask(fork, work)

    # The session's thread

    def _run(self) -> None:
        message = None
        while not self._is_closed:
            self._process_inbox(message)
            try:
                message = self._inbox.get(timeout=_TICK_SECONDS)
            except queue.Empty:
                message = None
        self._end()

    def _end(self) -> None:
        self.on_end()
        if self._source is not None:
            self._source.close()
        self._record_logs(self.logs.pop_unrecorded())
        self._recorder.close()
        if self._incidents is not None:
            self._incidents.close()

    def _process_inbox(self, first: Callable[[], None] | None) -> None:
        if not self._has_begun:
            self._has_begun = True
            first = self._begin
        self._run_guarded(first)
        while not self._inbox.empty() and not self._is_closed:
            self._run_guarded(self._inbox.get())
        self._run_guarded(self._update_incidents)
        self._run_guarded(self._advance_clock)
        if self._outbox.has_news:
            self.on_news()

    def _run_guarded(self, step: Callable[[], None] | None) -> None:
        """Run a function so that an error only becomes a sentence in the status, and report each new sentence."""
        earlier_troubles = self._troubles()
        try:
            if step is not None:
                step()
        except (InventoryError, RecordingError, LabError) as error:
            self._fail(str(error))
        except Exception as error:  # noqa: BLE001 - one bad reading must not end the following
            _log.exception("a reading was left out")
            self._fail(f"A poll was left out after an internal error ({type(error).__name__}: {error}).")
        for sentence in self._troubles():
            if sentence and sentence not in earlier_troubles:
                self.on_trouble(sentence)

    def _troubles(self) -> tuple[str, ...]:
        status = self._status
        return (status.trouble, status.refusal, status.why_not_recording, status.about_clock, self.notice)

    def _fail(self, sentence: str) -> None:
        self._status = replace(self._status, trouble=sentence)
        if not self.connected.done():
            fail_future(self.connected, LabError(sentence))

    # Connecting

    def _begin(self) -> None:
        if self._source is None:
            self._open_recording()
        else:
            self._source.start(lambda message: self._inbox.put(partial(self._on_message, message)))

    def _open_recording(self) -> None:
        """Show the last moment of a recording."""
        with Recording.open(self.path) as recording:
            self._create_follower(recording.origin, recording.first_ms, recording.clock_history(), self.path)
            self._begin_incidents(recording.last_ms)
            about_loads = recording.about_old_loads
            self.logs = FollowedLogs(recording.recent_log_excerpts())
        moment = self._ask_past(lambda past: past.moment(past.end_ns)).result()
        about_damage = self._ask_past(lambda past: past.recording.notice).result()
        self.notice = f"{about_damage} {about_loads}".strip()
        self._last_moment = moment
        self._status = replace(self._status, read_ns=moment.opening.time_ns)
        self._open_with(moment)

    def _begin_following(self, full: FullReading) -> None:
        """Set up all that depends on the first full reading: the recording, the clock, and then the follower."""
        if self._source is None:
            return
        origin = self._source.origin
        path = self._recorder.open(origin, full)
        if path is None:
            self._publish_recorder_status()
        else:
            self.notice = self._recorder.notice
        clocks = ClockHistory.constant(origin.utc_offset_minutes)
        first_ms = 0
        end_ms = 0
        recorded_ms = 0
        if path is not None:
            with Recording.open(path) as recording:
                recorded_ms = recording.last_ms
                clocks = recording.clock_history()
                first_ms = recording.first_ms
                end_ms = recording.end_ms
                self.logs = FollowedLogs(recording.recent_log_excerpts())
        if isinstance(self._source, LogSource):
            self._source.read_logs_after(self.logs.excerpts())
        self._clock = RecordingClock(self._source.now_ms, clocks, full.time_ms, end_ms)
        time_ms = self._clock.convert_full(full).time_ms
        if self._early_jump_ms:
            self._clock.on_jump(self._early_jump_ms, time_ms)
        self._create_follower(origin, first_ms or time_ms, self._clock.history, path)
        self._begin_incidents(recorded_ms)

    def _create_follower(
        self, origin: ReadingOrigin, first_ms: int, clocks: ClockHistory, recording: Path | None
    ) -> None:
        clock = WindowClock(first_ms, clocks)
        forecaster = FixedForecasts(self._calculate, lambda: self._is_closed)
        self._follower = Follower(clock, self._ids, forecaster)
        self.name = origin.cluster
        self._follower.source_reads_new_vms = isinstance(self._source, VmSource)
        self._calibration = LiveCalibration(self._follower, self._calculate)
        self._status = replace(
            self._status, cluster=origin.cluster, is_practice=origin.is_practice, local_time=clock.local_time
        )
        if recording is not None:
            self.path = recording
            self._past = RecordedPast(recording, clock, self._ids)
            self._status = replace(self._status, recording=recording, recorded_from_ns=clock.in_ns(first_ms))

    def _calculate(self, work: Callable[[], _T]) -> Future[_T]:
        """Run a calculation on the forecast thread. A session that is stepped with `work` waits, to be repeatable."""
        result = self._submit(self._forecast_thread, work)
        if self._thread is None:
            wait((result,))
        return result

    # Readings

    def _on_message(self, message: SourceMessage) -> None:
        if self.connected.done() and self._opening.record.nodes == ():
            return  # Connecting has failed or was canceled.
        match message:
            case Connecting():
                self._status = replace(self._status, progress_text=message.text, progress_fraction=message.fraction)
            case ConnectionTrouble(is_final=True):
                self._fail(message.sentence)
            case ConnectionTrouble(kind=TroubleKind.FULL_READING):
                self._status = replace(self._status, trouble=message.sentence, why_settings_unread=message.sentence)
            case ConnectionTrouble():
                self._status = replace(self._status, trouble=message.sentence)
            case AccessRefusal():
                self._status = replace(self._status, refusal=message.sentence)
            case ClockSet():
                self._on_clock_jump(message.jump_ms)
            case FullReading():
                self._on_full_reading(message)
            case LogReading() if self._clock is not None:
                self._record_logs(self.logs.add(self._clock.convert_logs(message)))
            case LightReading() if self._follower is None:
                self._early_reading = message
            case LightReading():
                self._on_light_reading(message)

    def _on_full_reading(self, full: FullReading) -> None:
        """Apply a full reading. The first one also sets up the session, and takes over what was recorded earlier."""
        is_first = self._follower is None
        if is_first:
            self._begin_following(full)
        elif self._recorder.close_if_other_cluster(self.name, full):
            self._publish_recorder_status()
        if self._clock is not None:
            full = self._clock.convert_full(full)
            self._publish_clock_changes()
        continues_recording = is_first and self._past is not None
        if continues_recording:
            self.follower.continue_from(*self._ask_past(RecordedPast.last_known).result())
        self._apply_full_reading(full)
        if continues_recording:
            events, ended = self.follower.add_recorded(self._ask_past(RecordedPast.latest_happenings).result())
            self._events.extend(events)
            self._ended_tasks.extend(ended)
        if self._early_reading is not None:
            early, self._early_reading = self._early_reading, None
            self._on_light_reading(early)

    def _apply_full_reading(self, full: FullReading) -> None:
        """Merge a full reading into what is known, import and record the result, and pass it to the follower."""
        follower = self.follower
        known = merged(follower.known, full)
        configuration = known.configuration or full
        if self._past is None:
            record = import_full_reading(configuration).record
        else:
            record = self._past_thread.submit(self._past.imported, configuration).result()
        follower.known = known  # Not before the import, which may refuse the reading.
        follower.on_full_reading(record, full.time_ms, full.extent)
        if full.extent is None:
            self._status = replace(self._status, why_settings_unread="")
        if self._calibration is not None:
            self._calibration.after_full_reading()
        self._recorder.add(configuration)

    def _on_light_reading(self, reading: LightReading, *, is_real: bool = True) -> None:
        """Pass a light reading to the follower, the recording and the window.

        `is_real` is false for the empty reading that the session makes up when none has come for too long.
        """
        follower = self.follower
        if is_real and self._clock is not None:
            reading = self._clock.convert_light(reading)
            self._publish_clock_changes()
        if follower.last is not None:
            # Two readings can fall into one millisecond.
            reading = replace(reading, time_ms=max(reading.time_ms, follower.last.reading.time_ms + 1))
        elif not reading.cluster_answers:
            return
        update = follower.on_light_reading(reading)
        if is_real:
            self._reading_interval_ms = reading.time_ms - (self._last_reading_ms or reading.time_ms)
            self._last_reading_ms = reading.time_ms
            if self._incidents is not None:
                self._incidents.on_update(update)
        self._record(update, is_real=is_real)
        self._running_work = follower.work.running()
        self._events.extend(update.events)
        self._ended_tasks.extend(update.ended)
        status = replace(self._status, is_connected=reading.cluster_answers)
        if reading.cluster_answers:
            status = replace(status, read_ns=follower.clock.in_ns(reading.time_ms), trouble="")
        self._status = status
        if update.needs_full_reading:
            self.read_fully()
        self._publish_update(update, follower.clock.in_ns(reading.time_ms))
        if self._calibration is not None:
            self._calibration.after_light_reading()

    def _publish_update(self, update: Update, time_ns: int) -> None:
        """Pass an update to the window, unless that shows the past, or else to the listener."""
        if not self.connected.done():
            self._open_with(self._present())
        elif self._listener is None and not self._is_in_past:
            self._send(update)
        self.on_update(update)
        if self._listener is not None:
            self._shown = _ShownState(update.record, time_ns)
            self._listener(update)

    def _record(self, update: Update, *, is_real: bool) -> None:
        if is_real:
            self._recorder.add(update.reading)
        for happening in update.happenings:
            self._recorder.add(happening)
        self._publish_recorder_status()

    def _record_logs(self, reading: LogReading) -> None:
        if reading.excerpts:
            self._recorder.add(reading)

    def _publish_recorder_status(self) -> None:
        self._status = replace(self._status, why_not_recording=self._recorder.why_not_recording)

    # Clocks

    def _on_clock_jump(self, jump_ms: int) -> None:
        if self._clock is None:
            self._early_jump_ms += jump_ms
        else:
            self._clock.on_jump(jump_ms, (self._last_reading_ms or self.now_ms()) + 1)

    def _publish_clock_changes(self) -> None:
        """Record and show what has changed about the computer's clock and the cluster's offset."""
        if self._clock is None:
            return
        if settings := self._clock.pop_unrecorded():
            self.follower.clock.history = self._clock.history
            self._status = replace(self._status, local_time=self.follower.clock.local_time)
            self._recorder.add_all(settings)
        self._status = replace(self._status, about_clock=self._clock.remark)

    def _advance_clock(self) -> None:
        """Detect a lost connection, and keep the window's clock running between readings."""
        if self._source is None or self._follower is None or self._follower.last is None:
            return
        now_ms = self.now_ms()
        self._publish_clock_changes()
        patience_ms = max(LOST_AFTER_MS, _MISSED_READINGS * self._reading_interval_ms)
        patience_ms = min(patience_ms, _LONGEST_PATIENCE_MS)
        if self._status.is_connected and now_ms - self._last_reading_ms > patience_ms:
            self._on_light_reading(without_answers(now_ms), is_real=False)
        if self._listener is not None:
            return
        if self._is_in_past:
            self._outbox.timeline(self._timeline())
        else:
            self._outbox.publish(self._present_ns(), _REAL_TIME, Changes())

    # Incidents

    def _begin_incidents(self, recorded_ms: int) -> None:
        if self._listener is None:
            self._incidents = FollowedIncidents(self.follower.clock.midnight_ms, self._status.recording, recorded_ms)

    def _update_incidents(self) -> None:
        """Have the incidents found again if that is due, and show the result of the last search."""
        incidents = self._incidents
        if incidents is None or not self._opening.record.nodes:
            return
        record = self._opening.record
        lost_ms = None
        if self._source is not None:
            record = self.follower.configuration
            if not self._status.is_connected and self.now_ms() - self._last_reading_ms > LOST_AFTER_MS:
                lost_ms = self.now_ms()
        pending_update = incidents.update_if_due(record, self.logs, lost_ms)
        if self._thread is None:
            incidents.wait_for_update()
        elif pending_update is not None:
            pending_update.add_done_callback(lambda _: self._inbox.put(None))
        if (what_happened := incidents.pop_result()) is not None:
            self._status = replace(self._status, what_happened=what_happened)
            self._outbox.timeline(self._timeline())
            self.follower.logged_faults = incidents.faults
            self._add_faults_to_last_moment(incidents.faults)

    def _add_faults_to_last_moment(self, faults: Sequence[ReportedFault]) -> None:
        """Give an opened recording the faults in its logs, because no further reading will bring them."""
        if self._last_moment is None or not faults:
            return
        opening = self._last_moment.opening
        record = with_faults(opening.record, faults)
        self._last_moment = replace(self._last_moment, opening=replace(opening, record=record))
        if not self._is_in_past:
            self._shown = _ShownState(record, opening.time_ns)
            self._outbox.publish(opening.time_ns, Pace(), Changes((record.gaps,)))

    # Frames

    def _present_ns(self) -> int:
        last = self.follower.last
        if self._clock is None or last is None:
            return self._status.read_ns or 0
        return self.follower.clock.in_ns(max(self._clock.now_ms(), last.reading.time_ms))

    def _timeline(self) -> Timeline:
        if self._is_in_past:
            return Timeline(_ONLY_BRANCH, self.name, self._present_ns(), self._shown.time_ns, _ONLY_BRANCH)
        return Timeline(_ONLY_BRANCH, self.name, self._present_ns())

    def _present(self) -> Moment:
        """Return the moment of the last light reading, or the end of an opened recording."""
        last = self.follower.last
        if last is None:
            if self._last_moment is None:
                raise LabError("The cluster hasn't been read yet.")
            return self._last_moment
        time_ns = self.follower.clock.in_ns(last.reading.time_ms)
        opening = Opening(last.record, time_ns, tuple(self._events), self.name, tuple(self._ended_tasks))
        return Moment(opening, measured_sample(last.record, last.reading, time_ns), last.migrations, last.work)

    def _open_with(self, moment: Moment) -> None:
        """Complete connecting, with the first moment that the window shows."""
        self._opening = moment.opening
        self._shown = _ShownState(moment.opening.record, moment.opening.time_ns)
        self.measured_work = moment.work
        self._outbox.timeline(self._timeline())
        self._send_loads_and_pace(moment)
        resolve_future(self.connected, None)

    def _show(self, moment: Moment, *, is_past: bool) -> None:
        self._is_in_past = is_past
        self._shown = _ShownState(moment.opening.record, moment.opening.time_ns)
        self.measured_work = moment.work
        self._outbox.replace_world(moment.opening, self._timeline())
        self._send_loads_and_pace(moment)

    def _send_loads_and_pace(self, moment: Moment) -> None:
        is_live = self._source is not None and not self._is_in_past
        self._outbox.sample(moment.sample)
        self._outbox.progress(moment.migrations, ())
        pace = _REAL_TIME if is_live else Pace()
        self._outbox.publish(moment.opening.time_ns, pace, Changes())

    def _send(self, update: Update) -> None:
        """Send the window what has changed, or the whole cluster if `Changes` can't express that."""
        changes = changes_between(self._shown.record, update.record)
        if changes is None:
            self._show(self._present(), is_past=False)
            return
        time_ns = self.follower.clock.in_ns(update.reading.time_ms)
        self._shown = _ShownState(update.record, time_ns)
        self.measured_work = update.work
        sample = measured_sample(update.record, update.reading, time_ns)
        self._outbox.publish(self._present_ns(), _REAL_TIME, changes)
        for event in update.events:
            self._outbox.event(event)
        for ended in update.ended:
            self._outbox.task_ended(ended.task)
        self._outbox.sample(sample)
        self._outbox.progress(update.migrations, ())

    # Questions

    def _ask_world(self, question: Callable[[World], _T]) -> Future[_T]:
        return self._submit(self._reader, partial(self._answer, question, *self._shown))

    def _answer(self, question: Callable[[World], _T], record: ClusterRecord, time_ns: int) -> _T:
        if self._simulation is None or self._simulation.record is not record:
            self._simulation = _Simulation(record, world_of_moment(record, time_ns // NANOSECONDS))
        return question(self._simulation.world)

    def record_for_lab(self, fates: Mapping[NodeId, NodeFate] | None = None) -> Future[ClusterRecord]:
        """Return the cluster for a lab of the moment that is shown, with the fates that the user has chosen."""
        record, time_ns = self._shown
        local_ns = self._status.local_time.at(time_ns)
        clock = self.follower.clock

        def with_logs() -> ClusterRecord:
            excerpts = excerpts_until(self.logs.excerpts(), clock.in_ms(time_ns))
            return record_for_lab(with_recorded_logs(record, excerpts, clock.history), time_ns, fates, local_ns)

        return self._submit(self._reader, with_logs)

    def landings(self) -> Future[dict[VmId, NodeId]]:
        """Return nothing, because only readings say where a real cluster puts its VMs."""
        return self._submit(self._reader, dict)

    def milestones(self) -> Future[Milestones]:
        """Return nothing, because a simulation doesn't know how far a real drain or failover has got."""
        return self._submit(self._reader, lambda: Milestones({}, {}))

    def _submit(self, executor: Executor, work: Callable[[], _T]) -> Future[_T]:
        try:
            return executor.submit(work)
        except RuntimeError:  # The session has been closed.
            canceled: Future[_T] = Future()
            canceled.cancel()
            return canceled

    # The past

    def _ask_past(self, question: Callable[[RecordedPast], _T]) -> Future[_T]:
        def answer() -> _T:
            if self._past is None:
                raise LabError(f"The past of {self.name} isn't available because it isn't being recorded.")
            try:
                return question(self._past)
            except (RecordingError, InventoryError) as error:
                raise LabError(str(error)) from None

        return self._submit(self._past_thread, answer)

    def look_at(self, time_ns: int, branch: int | None = None, *, command: int | None = None) -> Future[None]:
        """Show the last reading before a moment. Readings go on meanwhile. The future may hold a LabError."""
        answer: Future[None] = Future()
        self._look_requests.offer(answer)
        lookup = self._ask_past(lambda past: None if answer.done() else past.moment(time_ns, self._running_work))
        lookup.add_done_callback(lambda _: self._inbox.put(partial(self._show_past_moment, lookup, answer)))
        self._waiting.add(answer)
        answer.add_done_callback(self._waiting.discard)
        return answer

    def _show_past_moment(self, lookup: Future[Moment | None], answer: Future[None]) -> None:
        if answer.done() or lookup.cancelled():
            answer.cancel()
        elif isinstance(error := lookup.exception(), Exception):
            fail_future(answer, error)
        elif (moment := lookup.result()) is not None:
            self._show(moment, is_past=True)
            resolve_future(answer, None)

    def return_to_present(self) -> Future[None]:
        """Show the newest reading again."""
        answer: Future[None] = Future()
        self._look_requests.offer(answer)

        def arrive() -> None:
            if self._is_in_past:
                self._show(self._present(), is_past=False)
            resolve_future(answer, None)

        self._inbox.put(arrive)
        return answer

    def _before_outage(self, question: ReplayQuestion) -> Future[ReplaySource]:
        if self._past is None:
            return self._submit(self._reader, lambda: UnknownMoment("it isn't being recorded"))
        return self._ask_past(lambda past: reading_before_outage(past, question.account))

    def recorded(self, from_ns: int, to_ns: int) -> Future[RecordedSpan]:
        """Return the gaps and events of the recording between two moments. The future may hold a LabError."""
        return self._ask_past(lambda past: past.span(from_ns, to_ns))

    def figures(self, from_ns: int, to_ns: int, branch: int | None = None) -> Future[FigureHistory]:
        """Return the recorded loads of the nodes and volumes."""
        record = self._shown.record
        until_ns = min(to_ns, self._shown.time_ns)
        return self._ask_past(lambda past: recorded_loads.cluster_figures(past, record, from_ns, until_ns))

    def vm_figures(self, vm: VmId, from_ns: int, to_ns: int, branch: int | None = None) -> Future[VmFigures]:
        """Return the recorded loads of a VM."""
        until_ns = min(to_ns, self._shown.time_ns)
        return self._ask_past(lambda past: recorded_loads.vm_figures(past, vm, from_ns, until_ns))

    def memory_by_vm(self, node: NodeId, from_ns: int, to_ns: int) -> Future[MemoryByVm]:
        """Return the recorded memory of the VMs that are on a node now."""
        record = self._shown.record
        until_ns = min(to_ns, self._shown.time_ns)
        return self._ask_past(lambda past: recorded_loads.memory_by_vm(past, record, node, from_ns, until_ns))
