"""A cluster from its first full reading on: takes each reading to the clock, the follower and the recording."""

from collections import deque
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path

from msgspec.structs import replace

from hvgui.cluster.records.accepted_risks import AcceptedRisks
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.gaps import ReportedFault
from hvgui.cluster.records.tasks import EndedTask
from hvgui.cluster.results.watched_night import WatchedNight
from hvgui.exchange.recording.clock_history import ClockHistory
from hvgui.exchange.recording.live_readings import FullReading, LightReading, LogReading
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.source import ClockSet, LogSource, ReadingSource, SourceMessage, VmSource
from hvgui.exchange.recording.step_records import StepRecord
from hvgui.lab.importing.recorded import import_full_reading
from hvgui.lab.messages.errors import LabError
from hvgui.lab.messages.frames import Opening, Pace
from hvgui.real_cluster.following.connection_timeout import LOST_AFTER_MS, ConnectionTimeout
from hvgui.real_cluster.following.followed_logs import FollowedLogs
from hvgui.real_cluster.following.follower import Follower, Update
from hvgui.real_cluster.following.forecasts import FixedForecasts
from hvgui.real_cluster.following.known_cluster import merged
from hvgui.real_cluster.following.last_known_values import without_answers
from hvgui.real_cluster.following.live_calibration import LiveCalibration
from hvgui.real_cluster.following.live_past import LivePast
from hvgui.real_cluster.following.measured_samples import measured_sample
from hvgui.real_cluster.following.night.watch import NightWatch
from hvgui.real_cluster.following.past import KEPT_EVENTS, Moment, RecordedPast
from hvgui.real_cluster.following.past_reader import PastReader
from hvgui.real_cluster.following.present import NOT_READ, Present, RecordedSoFar
from hvgui.real_cluster.following.recording_clock import RecordingClock
from hvgui.real_cluster.following.session_recorder import SessionRecorder
from hvgui.real_cluster.following.session_thread import SessionThread
from hvgui.real_cluster.following.status_board import StatusBoard

LENT = "A window is writing the recording. This command goes on, and takes it back when that has ended."


class LiveCluster(Present):
    """A cluster whose readings keep coming. It belongs to the session's thread, and knows nothing of the window."""

    pace = Pace(playing=True, wanted_speed=1.0, effective_speed=1.0)

    def __init__(
        self,
        source: ReadingSource,
        recorder: SessionRecorder,
        path: Path | None,
        board: StatusBoard,
        past: PastReader,
        thread: SessionThread,
        first: FullReading,
        jump_ms: int,
    ) -> None:
        """Set up the past, the clocks, and then the follower. Pass `first` to `on_first_reading` afterward.

        `path`: the recorder's file. `jump_ms`: by how much the computer's clock has been set since connecting began.
        """
        self.source = source
        self._recorder = recorder
        self._board = board
        self._past = past
        origin = source.origin
        if path is None:
            self._show_recorder_status()
            recorded = RecordedSoFar(ClockHistory.constant(origin.utc_offset_minutes), FollowedLogs())
            end_ms = 0
        else:
            board.notice = recorder.notice
            with Recording.open(path) as recording:
                recorded = RecordedSoFar.of(recording, path)
                end_ms = recording.end_ms
            if recorder.is_lent:  # The window keeps adding to it, which isn't a clock that was set back.
                end_ms = min(end_ms, first.time_ms - recorded.clocks.latest.ahead_ms)
        if isinstance(source, LogSource):
            source.read_logs_after(recorded.logs.excerpts())

        self.recording_clock = clock = RecordingClock(source.now_ms, recorded.clocks, first.time_ms, end_ms)
        time_ms = clock.convert_full(first).time_ms
        if jump_ms:
            clock.on_jump(jump_ms, time_ms)
        recorded = recorded._replace(clocks=clock.history, first_ms=recorded.first_ms or time_ms)
        super().__init__(origin, recorded, board, past)

        forecaster = FixedForecasts(thread.calculate, lambda: thread.is_closed)
        self.follower = Follower(self.window_clock, self._ids, forecaster)
        self.follower.source_reads_new_vms = isinstance(source, VmSource)
        self.follower.past = self._live_past = LivePast(self.window_clock.midnight_ms)
        self.calibration = LiveCalibration(self.follower, thread.calculate)
        self.night = self._watch_of(None if recorder.is_lent else recorded.last_night)
        self._known_step_count = 0
        """How many records of steps the recording had when it was last looked at."""
        self._contact = ConnectionTimeout()
        self._events: deque[Event] = deque(maxlen=KEPT_EVENTS)
        self._ended_tasks: deque[EndedTask] = deque(maxlen=KEPT_EVENTS)

    # Readings

    def on_first_reading(self, full: FullReading) -> None:
        """Apply the first full reading, on top of what was recorded earlier."""
        full = self.recording_clock.convert_full(full)
        self._record_clock_changes()
        if self._past.recorded is None:
            self._apply_full_reading(full)
            return
        self.follower.continue_from(*self._past.ask(RecordedPast.last_known).result())
        self._read_past(self._live_past.continue_from)
        if self._recorder.is_lent:
            self._begin_lending()
        self._apply_full_reading(full)
        events, ended = self.follower.add_recorded(self._past.ask(RecordedPast.latest_happenings).result())
        self._events.extend(events)
        self._ended_tasks.extend(ended)

    def on_message(self, message: SourceMessage) -> Update | None:
        """Apply and record a later reading, or a jump of the clock. Only a light reading can result in an update."""
        clock = self.recording_clock
        match message:
            case ClockSet():
                clock.on_jump(message.jump_ms, (self._contact.last_ms or clock.now_ms()) + 1)
            case FullReading():
                if self._recorder.close_if_other_cluster(self.name, message):
                    self._show_recorder_status()
                full = clock.convert_full(message)
                self._record_clock_changes()
                self._apply_full_reading(full)
            case LogReading():
                logs = clock.convert_logs(message)
                self._live_past.add_logs(logs.excerpts)
                self._recorder.add_logs(self.logs.add(logs))
            case LightReading():
                reading = clock.convert_light(message)
                if self._recorder.is_lent:
                    self._take_back(reading.time_ms)
                self._record_clock_changes()
                return self._apply_light_reading(reading, is_real=True)
        return None

    def check_contact(self) -> Update | None:
        """Return an update in which nothing answers, if no reading has come for too long."""
        now_ms = self.recording_clock.now_ms()
        self._record_clock_changes()
        if self._board.status.is_connected and self._contact.is_overdue(now_ms):
            return self._apply_light_reading(without_answers(now_ms), is_real=False)
        return None

    def _apply_full_reading(self, full: FullReading) -> None:
        """Merge a full reading into what is known, import and record the result, and pass it to the follower."""
        known = merged(self.follower.known, full)
        configuration = known.configuration or full
        if self._past.recorded is None:
            record = import_full_reading(configuration).record
        else:
            record = self._past.ask(lambda past: past.imported(configuration)).result()
        self.follower.known = known  # Not before the import, which may refuse the reading.
        self.follower.on_full_reading(record, full.time_ms, full.extent)
        if full.extent is None:
            self._board.change(why_settings_unread="")
        self.calibration.after_full_reading()
        self._recorder.add(configuration)
        # The reading of one VM has nothing new on the others, and a step waits for it.
        if full.extent is None or not full.extent.vms:
            self._read_past(self._live_past.read_inventories)

    def _read_past(self, read: Callable[[Recording], None]) -> None:
        """A report only adds its reading here, and then takes the past from the file itself."""
        if self._past.recorded is None or self._recorder.is_of_report:
            return
        # Following matters more than its past, and the recorder says what is wrong with the file.
        with suppress(LabError):
            self._past.ask(lambda past: read(past.recording)).result()

    def _apply_light_reading(self, reading: LightReading, *, is_real: bool) -> Update | None:
        """Pass a light reading to the follower, the incidents, the recording, the status and the night, in that order.

        `is_real` is false for the one that `check_contact` makes up. Only what follows from that is recorded.
        """
        follower = self.follower
        if follower.last is not None:
            # Two readings can fall into one millisecond.
            reading = replace(reading, time_ms=max(reading.time_ms, follower.last.reading.time_ms + 1))
        elif not reading.cluster_answers:
            return None
        follower.accepted_risks = self.risks.read()
        update = follower.on_light_reading(reading)
        if self._recorder.is_lent and update.happenings:
            self._read_steps_of_window()
        if is_real:
            self._contact.on_reading(reading.time_ms)
            if self.incidents is not None:
                self.incidents.on_update(update)
            self._recorder.add(update.reading)
        for happening in update.happenings:
            self._recorder.add(happening)
        self._show_recorder_status()
        self.running_work = follower.work.running()
        self._events.extend(update.events)
        self._ended_tasks.extend(update.ended)
        if reading.cluster_answers:
            self._board.change(is_connected=True, read_ns=self.window_clock.in_ns(reading.time_ms), trouble="")
        else:
            self._board.change(is_connected=False)
        self.night.on_update(update)
        if update.needs_full_reading:
            self.source.read_fully()
        return update

    def _show_recorder_status(self) -> None:
        self._board.change(why_not_recording=self._recorder.why_not_recording)

    def _record_clock_changes(self) -> None:
        """Record and show what has changed about the computer's clock and the cluster's offset."""
        if settings := self.recording_clock.pop_unrecorded():
            self.window_clock.history = self.recording_clock.history
            self._board.change(local_time=self.window_clock.local_time)
            self._recorder.add_all(settings)
        self._board.change(about_clock=self.recording_clock.remark)

    # While a window writes the recording, this goes on with its past and its risks

    def lend_if_claimed(self) -> None:
        """Leave the recording to a window that waits for it."""
        if self._recorder.has_to_lend:
            self._recorder.add_logs(self.logs.pop_unrecorded())
            self._begin_lending()
            self._recorder.lend()

    def _begin_lending(self) -> None:
        self._known_step_count = len(self._past.steps())
        self.night = self._watch_of(None)  # The window watches it, and sends its alarms.
        self._board.notice = LENT

    def _take_back(self, poll_ms: int) -> None:
        if not self._recorder.take_back(self.source.origin, poll_ms):
            return
        self._board.notice = self._recorder.notice
        self._past.ask(RecordedPast.close).result()  # The file may have been replaced meanwhile.
        self._read_steps_of_window()
        self.night = self._watch_of(next(reversed(self._past.ask(lambda past: past.recording.nights()).result()), None))
        # The recording has to get the changes since the window's last reading, and no others.
        _, recorded = self._past.ask(RecordedPast.last_known).result()
        self.follower.compare_settings_with(recorded)
        self.source.read_fully()

    def _read_steps_of_window(self) -> None:
        """A VM that a step has stopped isn't one that should run."""
        with suppress(LabError):
            steps = self._past.steps()
            for step in steps[self._known_step_count :]:
                self._note_step(step)
            self._known_step_count = len(steps)

    def _watch_of(self, night: WatchedNight | None) -> NightWatch:
        return NightWatch(night, self.follower, self.source, self._board, self._recorder.add_all)

    # The steps that are carried out on the cluster

    def read_vm(self, node: str, vm: str = "", name: str = "") -> None:
        """Ask for the settings of the VM with this ID, or else this name, because a step waits for them."""
        vm = vm or self.follower.vm_named(node, name)
        if vm and isinstance(self.source, VmSource):
            self.source.read_vm(node, vm)
        else:
            self.source.read_fully(is_urgent=True)

    def record_step(self, record: StepRecord) -> str:
        """Record a step, and return why that has failed, or an empty string."""
        self._note_step(record)
        if not self._recorder.is_open:
            return self._recorder.why_not_recording or f"{self.name} isn't being recorded."
        self._recorder.add(record)
        return self._recorder.why_not_recording

    def _note_step(self, record: StepRecord) -> None:
        if self.incidents is not None:
            self.incidents.on_step(record)
        self.calibration.on_step(record)
        self._live_past.add_step(record)

    # The present

    def now_ns(self) -> int:
        last = self.follower.last
        if last is None:
            return 0
        return self.window_clock.in_ns(max(self.recording_clock.now_ms(), last.reading.time_ms))

    def moment(self) -> Moment:
        last = self.follower.last
        if last is None:
            raise LabError(NOT_READ)
        time_ns = self.window_clock.in_ns(last.reading.time_ms)
        opening = Opening(last.record, time_ns, tuple(self._events), self.name, tuple(self._ended_tasks))
        return Moment(opening, measured_sample(last.record, last.reading, time_ns), last.migrations, last.work)

    def configuration(self) -> ClusterRecord:
        return self.follower.configuration

    def lost_ms(self) -> int | None:
        if self._board.status.is_connected:
            return None
        now_ms = self.recording_clock.now_ms()
        return now_ms if now_ms - self._contact.last_ms > LOST_AFTER_MS else None

    def use_risks(self, risks: AcceptedRisks) -> None:
        if (last := self.follower.last) is not None:
            self.follower.last = replace(last, record=replace(last.record, accepted_risks=risks))

    def use_faults(self, faults: Sequence[ReportedFault]) -> bool:
        self.follower.logged_faults = faults  # They count from the next reading on.
        return False
