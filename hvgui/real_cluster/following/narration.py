"""Turns jobs and recorded events into the tasks, progress and events that the window shows for a lab too."""

from msgspec.structs import replace

from hvgui.cluster.records.events import Event, EventDetails, Level
from hvgui.cluster.records.tasks import MemoryPass, MigrationResult, Operation, Phase, Task, TaskKind, TaskState
from hvgui.cluster.results.metrics import MigrationProgress
from hvgui.cluster.values.ids import TaskId
from hvgui.cluster.values.units import format_percent, format_seconds, nanoseconds, one_line
from hvgui.exchange.recording.events import (
    Change,
    DrainOutcome,
    FixedForecast,
    JobOutcome,
    RecordedEvent,
    SeenChange,
)
from hvgui.lab.messages.measured_work import MeasuredJob
from hvgui.real_cluster.following.clock import WindowClock
from hvgui.real_cluster.following.jobs import FollowedDrain, FollowedJob
from hvgui.real_cluster.following.migration_progress import expected_seconds, memory_left
from hvgui.real_cluster.following.stable_ids import StableIds

_INFO, _WARNING, _ERROR = Level
_OBSERVED = EventDetails(is_observed=True)
CHANGE_EVENTS = {
    Change.NODE_DOWN: ("node-removed", _ERROR, "{node} is down."),
    Change.NODE_UP: ("node-up", _INFO, "{node} has joined the cluster."),
    Change.NODE_ISOLATED: ("node-isolated", _WARNING, "{node} is isolated."),
    Change.NODE_QUARANTINED: ("node-quarantined", _ERROR, "{node} is quarantined."),
    Change.NODE_PAUSED: ("node-paused", _INFO, "{node} was paused."),
    Change.NODE_RESUMED: ("node-resumed", _INFO, "{node} was resumed."),
    Change.NODE_SILENT: ("node-silent", _WARNING, "{node} doesn't answer. The cluster says that it's up."),
    Change.NODE_ANSWERS: ("node-answers", _INFO, "{node} answers again."),
    Change.DRAIN_BEGAN: ("drain-began", _INFO, "{node} is being drained."),
    Change.VM_FAILED: ("vm-lost", _ERROR, "{vm} has failed on {node}."),
    Change.VM_FAILED_OVER: ("failover-succeeded", _INFO, "{vm} runs again on {node}."),
    Change.VM_PAUSED_CRITICAL: ("paused-critical", _ERROR, "{vm} was paused because its disks can't be written."),
    Change.VM_STARTED: ("start-succeeded", _INFO, "{vm} is running on {node}."),
    Change.VM_STOPPED: ("vm-stopped", _INFO, "{vm} is off."),
    Change.VM_SAVED: ("save-succeeded", _INFO, "{vm} was saved."),
    Change.VM_PAUSED: ("paused", _INFO, "{vm} was paused."),
    Change.VM_MOVED: ("move-succeeded", _INFO, "{vm} has moved to {node}."),
    Change.VM_ADDED: ("vm-appeared", _INFO, "{vm} is new on {node}."),
    Change.VM_REMOVED: ("vm-gone", _INFO, "{vm} is no longer on any node."),
    Change.VOLUME_OFFLINE: ("volume-state", _ERROR, "{volume} isn't online."),
    Change.VOLUME_REDIRECTED: ("redirected-access", _WARNING, "{volume} is in redirected access."),
    Change.VOLUME_DIRECT: ("volume-state", _INFO, "{volume} is online, and redirected access is off."),
    Change.WITNESS_FAILED: ("witness-offline", _ERROR, "The witness isn't online."),
    Change.WITNESS_ONLINE: ("witness-online", _INFO, "The witness is online again."),
    Change.CONNECTION_LOST: ("connection-lost", _WARNING, "The cluster doesn't answer."),
    Change.CONNECTION_BACK: ("connection-back", _INFO, "The cluster answers again."),
    Change.QUARANTINE_ENDED: ("quarantine-ended", _INFO, "{node} is no longer quarantined."),
    Change.VOLUME_MOVED: ("coordinator-changed", _INFO, "{node} is the new coordinator of {volume}."),
    Change.CONFIGURATION: ("configuration-changed", _INFO, "The configuration of {subject} has changed."),
    Change.QUERY_FAILED: ("query-failed", _WARNING, "The query of {query} failed on {subject}."),
}
_TEXTS_OF_HOST = {
    Change.NODE_SILENT: "{node} doesn't list its VMs.",
    Change.VM_REMOVED: "{vm} is no longer on the host.",
    Change.CONNECTION_LOST: "The host doesn't answer.",
    Change.CONNECTION_BACK: "The host answers again.",
}
UNKNOWN_END = "end-unknown"

_JOBS = {
    TaskKind.LIVE_MIGRATION: ("Live migration of {vm} to {target}", Phase.SETUP),
    TaskKind.QUICK_MIGRATION: ("Quick migration of {vm} to {target}", Phase.SAVING),
    TaskKind.STORAGE_MIGRATION: ("Moving the storage of {vm}", Phase.COPYING_FILES),
    TaskKind.START: ("Starting {vm}", Phase.STARTING),
    TaskKind.SHUT_DOWN: ("Shutting down {vm}", Phase.SHUTTING_DOWN),
    TaskKind.SAVE: ("Saving {vm}", Phase.SAVING),
    TaskKind.ADD_DISKS: ("Adding a disk to {vm}", Phase.CREATING_DISKS),
    TaskKind.SNAPSHOT: ("Creating a checkpoint of {vm}", Phase.SETUP),
    TaskKind.APPLY_SNAPSHOT: ("Applying a checkpoint of {vm}", Phase.SETUP),
    TaskKind.MERGE: ("Merging the checkpoints of {vm}", Phase.MERGING),
    TaskKind.IMPORT: ("Importing {vm}", Phase.COPYING_FILES),
    TaskKind.CLONE: ("Copying to {vm}", Phase.COPYING_FILES),
    TaskKind.EXPAND_DISK: ("Expanding a disk of {vm}", Phase.EXPANDING),
}
_OTHER_JOB = ("A job on {vm}", Phase.SETUP)
_DRAIN_CODES = {TaskState.SUCCEEDED: "drain-completed", TaskState.FAILED: "drain-failed"}
_LEVELS = {TaskState.FAILED: _ERROR, None: _WARNING}


class Narrator:
    """Makes the window's events, tasks and operations, with its clock and IDs. It numbers the events."""

    def __init__(self, clock: WindowClock, ids: StableIds, *, is_standalone: bool = False) -> None:
        self.is_standalone = is_standalone
        self._clock = clock
        self._ids = ids
        self._serial = 0

    def event(self, happening: RecordedEvent, task: TaskId | None = None) -> Event:
        """Return the window's event for a recorded one."""
        self._serial += 1
        time_ns = self._clock.in_ns(happening.time_ms)
        details = _OBSERVED
        if isinstance(happening, SeenChange):
            code, level, text = CHANGE_EVENTS[happening.change]
            whole = "the cluster"
            if happening.is_drained:
                level = _INFO
                text = "{node} went down after its drain."
            if self.is_standalone:
                whole = "the host"
                text = _TEXTS_OF_HOST.get(happening.change, text)
            subject = happening.vm_name or happening.node or happening.volume or whole
            names = {"node": happening.node, "vm": happening.vm_name or "A VM", "volume": happening.volume}
            names["query"] = f"{happening.wmi_class} (0x{happening.error_number:08X})"
            message = happening.sentence or text.format(subject=subject, **names)
            if happening.volume:
                details = replace(_OBSERVED, volumes=(self._ids.volume(happening.volume),))
        else:
            code = _end_code(happening)
            level = _LEVELS.get(happening.state, _INFO)
            message = _end_text(happening)
        guid = "" if isinstance(happening, DrainOutcome) else happening.vm
        vm = self._ids.vm(guid) if guid else None
        node = self._ids.node(happening.node) if happening.node else None
        return Event(self._serial, time_ns, level, code, message, vm, node, task, details)

    def beginning(self, job: FollowedJob) -> Event:
        """Return the event that a migration has begun."""
        self._serial += 1
        task = self.task(job)
        title = _title(job.last.kind, job.vm_name, job.last.target)
        code = f"{task.kind.value}-began"
        message = f"{title} has begun."
        return Event(self._serial, task.asked_ns, _INFO, code, message, task.vm, task.source, task.id, _OBSERVED)

    def task(self, job: FollowedJob) -> Task:
        """Return the task of a job in progress."""
        last = job.last
        started_ns = self._clock.in_ns(job.last.started_ms)
        phase = _JOBS.get(last.kind, _OTHER_JOB)[1]
        pass_number = 0
        progress = "" if last.done_share is None else f"Hyper-V reports {format_percent(last.done_share)}. "
        if job.end_seen_ms is not None:
            phase = Phase.ARP
            progress = "Done, and waiting for the event log to tell the pause. "
        elif job.counters:
            counters = job.counters[-1][1]
            pass_number = counters.pass_number
            if pass_number > 0:
                phase = Phase.BLACKOUT if counters.is_blackout else Phase.COPYING
                progress = f"Pass {pass_number}. "
        elif last.kind is TaskKind.LIVE_MIGRATION and last.done_share:
            phase = Phase.COPYING
        is_moving = last.kind.is_migration and job.end_seen_ms is None
        return Task(
            job.id,
            last.kind,
            self._ids.vm(last.vm),
            self._ids.node(last.node),
            self._ids.node(last.target or last.node),
            TaskState.RUNNING,
            phase,
            started_ns,
            started_ns,
            reserved_bytes=job.memory_bytes if is_moving and last.target else 0,
            pass_number=pass_number,
            message=f"{progress}Began at {self._clock.moment(last.started_ms):%H:%M:%S}.",
        )

    def ended_task(self, task: TaskId, outcome: JobOutcome) -> Task:
        """Return the task of a job that is over. It only has a result if the event log has reported the blackout."""
        started_ns = self._clock.in_ns(outcome.started_ms)
        ended_ns = self._clock.in_ns(outcome.time_ms)
        result = None
        if outcome.state is TaskState.SUCCEEDED and outcome.blackout_seconds is not None:
            passes = _memory_passes(outcome, started_ns)
            result = MigrationResult(
                _seconds(outcome),
                passes[-1].number if passes else 0,
                outcome.blackout_seconds,
                outcome.sent_bytes,
                True,
                memory_passes=passes,
            )
        return Task(
            task,
            outcome.kind,
            self._ids.vm(outcome.vm),
            self._ids.node(outcome.node),
            self._ids.node(outcome.target or outcome.node),
            outcome.state or TaskState.UNKNOWN,
            Phase.ENDED,
            started_ns,
            started_ns,
            ended_ns,
            message=_end_text(outcome) if result is None else _result_text(outcome, result),
            result=result,
        )

    def measured(self, job: FollowedJob) -> MeasuredJob:
        """Return a job in progress with its measurements."""
        title = _title(job.last.kind, job.vm_name, job.last.target)
        return MeasuredJob(self.task(job), title, job.so_far(), job.last.done_share, job.pending_forecast is not None)

    def measured_end(self, task: TaskId, outcome: JobOutcome) -> MeasuredJob:
        """Return a job that is over with its measurements."""
        return MeasuredJob(
            self.ended_task(task, outcome), _title(outcome.kind, outcome.vm_name, outcome.target), outcome
        )

    def operation(self, task: TaskId, drain: FollowedDrain | DrainOutcome) -> Operation:
        """Return the operation of a drain, in progress or over."""
        began_ns = self._clock.in_ns(drain.started_ms)
        running = Operation(task, "drain-node", drain.node, began_ns, self._ids.node(drain.node))
        if isinstance(drain, FollowedDrain):
            forecast = "" if drain.forecast is None else f"Forecast: {format_seconds(drain.forecast.seconds)}."
            return replace(running, message=forecast)
        state = drain.state or TaskState.UNKNOWN
        ended_ns = self._clock.in_ns(drain.time_ms)
        return replace(running, state=state, ended_ns=ended_ns, message=_end_text(drain))

    def progress(self, job: FollowedJob, time_ms: int) -> MigrationProgress:
        """Return the progress of a migration.

        The time that is left comes from the forecast, because Windows' percentage says nothing about it.
        """
        task = self.task(job)
        so_far = job.so_far()
        counters = job.counters
        sent_bytes = rest_bytes = pass_bytes = 0
        bytes_per_second = 0.0
        if counters:
            before_ms, before = counters[-2:][0]  # The only one, if there are no two.
            now_ms, now = counters[-1]
            sent_bytes = now.sent_bytes
            pass_bytes = now.pass_memory_bytes
            left = memory_left(job.points)
            if left and job.end_seen_ms is None:
                rest_bytes = min(pass_bytes, left[-1][1])
            if now_ms > before_ms and job.end_seen_ms is None:
                bytes_per_second = 1000 * max(0, now.sent_bytes - before.sent_bytes) / (now_ms - before_ms)
        total_seconds = expected_seconds(so_far) if job.end_seen_ms is None else None
        seconds_left = None
        if total_seconds is not None:
            seconds_left = max(0.0, total_seconds - (time_ms - so_far.started_ms) / 1000)
        return MigrationProgress(
            task.id,
            self._clock.in_ns(time_ms),
            task.phase,
            task.pass_number,
            pass_sent_bytes=pass_bytes - rest_bytes,
            rest_bytes=rest_bytes,
            sent_bytes=sent_bytes,
            dirty_bytes_per_second=0.0,
            link_bytes_per_second=bytes_per_second,
            seconds_left_low=seconds_left,
            seconds_left_high=seconds_left,
            remaining_memory_bytes=rest_bytes,
            pass_memory_bytes=pass_bytes,
            passes=_memory_passes(so_far, task.asked_ns)[:-1],
        )


def _memory_passes(outcome: JobOutcome, started_ns: int) -> tuple[MemoryPass, ...]:
    timed = []
    passes = outcome.passes
    started_ns += nanoseconds(outcome.setup_seconds or 0.0)
    for number, copied in enumerate(passes, start=1):
        ended_ns = started_ns + nanoseconds(copied.seconds)
        rest_bytes = passes[number].memory_bytes if number < len(passes) else 0
        timed.append(
            MemoryPass(copied.number, started_ns, ended_ns, copied.sent_bytes, rest_bytes, copied.memory_bytes)
        )
        started_ns = ended_ns
    return tuple(timed)


def _title(kind: TaskKind, vm_name: str, target: str) -> str:
    return _JOBS.get(kind, _OTHER_JOB)[0].format(vm=vm_name or "a VM", target=target or "another node")


def _seconds(outcome: JobOutcome | DrainOutcome) -> float:
    return max(0, outcome.time_ms - outcome.started_ms) / 1000


def _end_code(outcome: JobOutcome | DrainOutcome) -> str:
    if outcome.state is None:
        return UNKNOWN_END
    if isinstance(outcome, DrainOutcome):
        return _DRAIN_CODES.get(outcome.state, "node-resumed")
    return f"{outcome.kind.value}-{outcome.state.value}"


def _end_text(outcome: JobOutcome | DrainOutcome) -> str:
    if isinstance(outcome, JobOutcome):
        title = _title(outcome.kind, outcome.vm_name, outcome.target)
        error = one_line(outcome.error)
        pause_seconds = outcome.blackout_seconds
    else:
        title = f"Draining {outcome.node}"
        error = ""
        pause_seconds = None
    if outcome.state is None:
        return f"{title} is over, but no poll has told how it ended."
    took = format_seconds(_seconds(outcome))
    if outcome.state is TaskState.CANCELLED:
        return f"{title} was canceled after {took}."
    if outcome.state is TaskState.FAILED:
        return f"{title} failed after {took}. {error}".rstrip()
    pause = "" if pause_seconds is None else f", with a blackout of {format_seconds(pause_seconds)}"
    return f"{title} took {took}{pause}.{_forecast_text(outcome.forecast)}"


def _result_text(outcome: JobOutcome, result: MigrationResult) -> str:
    """Return a result without the job's title, which the task's row already has."""
    took = format_seconds(result.duration_seconds)
    pause = format_seconds(result.blackout_seconds)
    return f"Took {took}, blackout {pause}.{_forecast_text(outcome.forecast)}"


def _forecast_text(forecast: FixedForecast | None) -> str:
    if forecast is None:
        return ""
    pause = "" if forecast.blackout_seconds is None else f" and {format_seconds(forecast.blackout_seconds)}"
    return f" Forecast: {format_seconds(forecast.seconds)}{pause}."
