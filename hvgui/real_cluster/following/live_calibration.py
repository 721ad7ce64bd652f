"""Calibrates a followed cluster on the live migrations and the copies that were measured on it, as they end."""

from collections import deque
from collections.abc import Callable, Sequence
from concurrent.futures import Future
from functools import partial

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import TimedJob
from hvgui.cluster.rules.measurements.timed_jobs import with_timed_jobs
from hvgui.exchange.recording.clock_history import ClockHistory
from hvgui.exchange.recording.events import JobOutcome
from hvgui.exchange.recording.step_records import StepEnd, StepRecord
from hvgui.lab.importing.calibration import calibrated
from hvgui.lab.importing.measured_copies import has_copied, with_measured_copies
from hvgui.lab.importing.recorded import MAX_MEASURED_MIGRATIONS, has_migrated, with_measured_migrations
from hvgui.real_cluster.following.follower import Follower

_COOLDOWN_MS_PER_MIGRATION = 300
"""A fit takes longer with each known migration, and one more changes it less. So fits become rarer."""


class LiveCalibration:
    """Keeps a follower's configuration calibrated, and with it all forecasts, plans and labs of later moments."""

    def __init__(
        self, follower: Follower, submit: Callable[[Callable[[], ClusterRecord]], Future[ClusterRecord]]
    ) -> None:
        """`submit` calculates now or on another thread."""
        self._follower = follower
        self._submit = submit
        self._imported = follower.configuration
        self._measured: deque[JobOutcome] = deque(maxlen=MAX_MEASURED_MIGRATIONS)
        self._timed: list[TimedJob] = []
        self._future: Future[ClusterRecord] | None = None
        self._has_new_measurements = False
        self._due_ms = 0

    def after_full_reading(self) -> None:
        """Add what was measured to the new configuration, unless its import has found that in the recording."""
        self._imported = self._follower.configuration
        self._future = None
        self._has_new_measurements = False
        self._use(_recalibrated(self._imported, self._measured, self._follower.clock.history))

    def on_step(self, record: StepRecord) -> None:
        """Use the time of a step that has written disks from the next reading on."""
        if isinstance(record, StepEnd) and record.timed_job is not None:
            self._timed.append(record.timed_job)
            self._use(self._follower.configuration)

    def _use(self, configuration: ClusterRecord) -> None:
        self._follower.configuration = with_timed_jobs(configuration, self._timed)

    def after_light_reading(self) -> None:
        """Begin to calibrate if a migration has ended, and use a result from the next reading on."""
        last = self._follower.last
        happenings = last.happenings if last else ()
        jobs = [happening for happening in happenings if isinstance(happening, JobOutcome)]
        ended = [job for job in jobs if has_migrated(job) or has_copied(job)]
        self._measured.extend(ended)
        self._has_new_measurements |= bool(ended)
        self._apply_result()
        if (
            self._has_new_measurements
            and self._future is None
            and last is not None
            and last.reading.time_ms >= self._due_ms
        ):
            known_count = len(last.record.past_migrations.migrations)
            self._due_ms = last.reading.time_ms + _COOLDOWN_MS_PER_MIGRATION * known_count
            learn = partial(_recalibrated, self._imported, tuple(self._measured), self._follower.clock.history)
            self._future = self._submit(learn)
            self._has_new_measurements = False
            self._apply_result()

    def _apply_result(self) -> None:
        if self._future is not None and self._future.done():
            future, self._future = self._future, None
            if not future.cancelled():
                self._use(future.result())


def _recalibrated(imported: ClusterRecord, measured: Sequence[JobOutcome], clocks: ClockHistory) -> ClusterRecord:
    record = with_measured_migrations(imported, measured, clocks)
    if record is not imported:
        record = calibrated(record)
    return with_measured_copies(record, measured)
