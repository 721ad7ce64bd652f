"""Turns a node's rows of jobs into readings, with times by our clock, pass counters, and blackouts from the log."""

from collections.abc import Iterable, Iterator, Mapping

from msgspec.structs import replace

from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.exchange.inventory.format.powershell_json import as_number, clean_text
from hvgui.exchange.inventory.sections.roles_and_rules import guid_in
from hvgui.exchange.recording.live_readings import CopyCounters, FileJobReading, FileWork, JobReading, LoggedMigration
from hvgui.real_cluster.powershell.known_names import instance_key
from hvgui.real_cluster.powershell.protocol import BlackoutRow, CopyRow, JobRow, ProgressRow
from hvgui.real_cluster.powershell.script_questions import TimedAnswer

JOB_KINDS = {
    12: TaskKind.START,
    14: TaskKind.SAVE,
    16: TaskKind.SHUT_DOWN,
    50: TaskKind.MERGE,
    70: TaskKind.SNAPSHOT,
    71: TaskKind.APPLY_SNAPSHOT,
    305: TaskKind.LIVE_MIGRATION,
    306: TaskKind.LIVE_MIGRATION,
    307: TaskKind.STORAGE_MIGRATION,
}
"""By JobType. 300 to 304 only prepare a migration."""
_DISK_WORK = {1: FileWork.CREATE_DISK}
"""By the JobType of Msvm_StorageJob, which has numbers of its own."""
_COPY_WORK = {62: FileWork.EXPORT}
_JOB_STATES = {
    2: TaskState.QUEUED,
    7: TaskState.SUCCEEDED,
    8: TaskState.CANCELLED,
    9: TaskState.CANCELLED,
    10: TaskState.FAILED,
    32768: TaskState.SUCCEEDED,  # Completed with warnings
}
PAGE_BYTES = 4096
_LOG_WAIT_MS = 20_000
"""How long after the end of a live migration the log is asked for its blackout."""
_KEPT_MS = 30_000
"""How long jobs are repeated while only their query fails. A missing job would count as lost."""


class NodeJobs:
    """The jobs of one node."""

    def __init__(self, node: str) -> None:
        self._node = node
        self._ahead_ms: int | None = None
        """How far the node's clock is ahead of ours."""
        self._jobs: dict[str, JobReading] = {}
        self._rows: dict[str, JobRow] = {}
        self._listed_ms: dict[str, int] = {}
        self._logged: set[str] = set()
        self._copies: tuple[CopyRow, ...] = ()

    def on_clock(self, answer: TimedAnswer) -> None:
        """Note the offset of the node's clock: the smallest that fits a time read between question and answer."""
        for row in answer.rows.clocks or ():
            self._ahead_ms = max(0, row.time_ms - answer.answered_ms) + min(0, row.time_ms - answer.asked_ms)

    def on_states(self, answer: TimedAnswer) -> None:
        """Note the jobs that the node lists."""
        listed = {row.id: row for row in (*(answer.rows.migrations or ()), *(answer.rows.jobs or ()))}
        is_complete = answer.rows.migrations is not None and answer.rows.jobs is not None
        self._listed_ms |= dict.fromkeys(listed, answer.answered_ms)
        rows = listed if is_complete else self._recently_listed(answer.answered_ms) | listed
        self._rows = {job_id: row for job_id, row in rows.items() if row.job_type in JOB_KINDS}
        self._listed_ms = {job_id: self._listed_ms[job_id] for job_id in self._rows}
        self._jobs = {job_id: job for job_id, job in self._jobs.items() if job_id in self._rows}
        self._logged &= self._rows.keys()

    def on_owners(self, answer: TimedAnswer) -> None:
        """Note which VM each running job works on. Only migrations say so themselves."""
        owners = {job_id: row.vm for row in answer.rows.job_owners or () for job_id in row.job_ids.split()}
        for job_id in owners.keys() & self._jobs.keys():
            self._jobs[job_id] = replace(self._jobs[job_id], vm=guid_in(owners[job_id]))

    def on_copies(self, answer: TimedAnswer) -> None:
        """Note the counters of live migrations, for the next reading only."""
        self._copies = answer.rows.copies or ()

    def readings(self, nodes: Mapping[str, str], vm_names: Mapping[str, str]) -> list[JobReading]:
        """Return the jobs. `nodes` has the nodes by their case-folded names, and `vm_names` this node's VMs by ID."""
        for job_id, row in self._rows.items():
            self._jobs[job_id] = self._reading(row, nodes)
        # The destination of a move may have a job for it too.
        jobs = [job for job in self._jobs.values() if job.target != self._node]
        copies, self._copies = self._copies, ()
        if copies:
            return [_with_counters(job, copies, vm_names) for job in jobs]
        return jobs

    def list_file_jobs(self, answer: TimedAnswer, now_ms: int) -> Iterator[FileJobReading]:
        """Yield the jobs in an answer that create disks or export, for a reading of this moment."""
        read_ago_ms = now_ms - answer.answered_ms
        for rows, work_by_type in ((answer.rows.disk_jobs, _DISK_WORK), (answer.rows.copy_jobs, _COPY_WORK)):
            for row in rows or ():
                work = work_by_type.get(row.job_type)
                if work is None:
                    continue
                state = _JOB_STATES.get(row.job_state, TaskState.RUNNING)
                began_ago_ms = now_ms - self._started_ms(row, state, answer.answered_ms)
                yield FileJobReading(
                    row.id, work, state, began_ago_ms, max(0, row.elapsed_ms), _done_share(row), read_ago_ms
                )

    @property
    def lacks_owners(self) -> bool:
        """Return whether the VM of a running job is unknown."""
        return any(not job.vm and not job.state.has_ended for job in self._jobs.values())

    def awaiting_blackout(self, now_ms: int) -> dict[str, JobReading]:
        """Return the live migrations that have just succeeded and lack their blackout, by the ID of their job."""
        return {
            job_id: job
            for job_id, job in self._jobs.items()
            if job_id not in self._logged and self._has_just_migrated(job, now_ms)
        }

    def match_blackouts(
        self, events: Iterable[BlackoutRow], logging_node: NodeJobs, now_ms: int
    ) -> Iterator[LoggedMigration]:
        """Yield the blackouts of this node's recent migrations, each once.

        The events have times by the clock of `logging_node`, and may include earlier migrations of the same VM.
        """
        by_time = sorted(events, key=lambda event: event.time_ms)
        skew_ms = (logging_node._ahead_ms or 0) - (self._ahead_ms or 0)
        for job_id, job in self.awaiting_blackout(now_ms).items():
            start_ms = self._rows[job_id].start_ms + skew_ms
            events_of_move = (event for event in by_time if guid_in(event.vm) == job.vm and event.time_ms > start_ms)
            event = next(events_of_move, None)
            seconds = None if event is None else as_number(event.seconds.replace(",", "."))
            if seconds is not None and seconds >= 0:
                self._logged.add(job_id)
                yield LoggedMigration(job.vm, job.started_ms + job.elapsed_ms, seconds)

    def _recently_listed(self, now_ms: int) -> dict[str, JobRow]:
        return {job_id: row for job_id, row in self._rows.items() if now_ms - self._listed_ms[job_id] <= _KEPT_MS}

    def _has_just_migrated(self, job: JobReading, now_ms: int) -> bool:
        """Return whether a job has moved a running VM away from this node a short while ago."""
        if job.kind is not TaskKind.LIVE_MIGRATION or job.state is not TaskState.SUCCEEDED:
            return False
        return job.target != self._node and now_ms - job.started_ms - job.elapsed_ms <= _LOG_WAIT_MS

    def _reading(self, row: JobRow, nodes: Mapping[str, str]) -> JobReading:
        known = self._jobs.get(row.id)
        kind = JOB_KINDS[row.job_type]
        if known is not None and known.state.has_ended:
            return known
        state = _JOB_STATES.get(row.job_state, TaskState.RUNNING)
        host = clean_text(row.destination_host) if kind.is_migration else ""
        has_start = known is not None and known.state is not TaskState.QUEUED
        started_ms = known.started_ms if known and has_start else self._started_ms(row, state, self._listed_ms[row.id])
        vm = guid_in(row.vm) or (known.vm if known else "")
        target = nodes.get(host.partition(".")[0].casefold(), host)
        fraction = _done_share(row)
        error = clean_text(row.error_description, 1_000) if state is TaskState.FAILED else ""
        elapsed_ms = max(0, row.elapsed_ms)
        return JobReading(
            f"{self._node}/{row.id}", kind, vm, self._node, state, started_ms, elapsed_ms, target, fraction, error
        )

    def _started_ms(self, row: ProgressRow, state: TaskState, listed_ms: int) -> int:
        latest_ms = listed_ms - max(0, row.elapsed_ms)
        if row.start_ms <= 0 or (self._ahead_ms is None and not state.has_ended):
            return latest_ms
        return min(row.start_ms - (self._ahead_ms or 0), latest_ms)


def _done_share(row: ProgressRow) -> float | None:
    if row.percent_complete is None:
        return None
    return min(max(row.percent_complete / 100, 0.0), 1.0)


def _with_counters(job: JobReading, copies: tuple[CopyRow, ...], vm_names: Mapping[str, str]) -> JobReading:
    """Add the counters of a running live migration. They go by the VM's name, so VMs of one name get none."""
    if job.kind is not TaskKind.LIVE_MIGRATION or job.state.has_ended or job.vm not in vm_names:
        return job
    key = instance_key(vm_names[job.vm])
    rows = [row for row in copies if instance_key(row.name.rpartition(":")[0]) == key]
    if len(rows) != 1 or sum(instance_key(name) == key for name in vm_names.values()) != 1:
        return job
    row = rows[0]
    sent_bytes = row.tcp_bytes + row.smb_bytes
    counters = CopyCounters(
        row.pass_number, row.pass_pages * PAGE_BYTES, row.read_bytes, sent_bytes, row.is_blackout > 0
    )
    return replace(job, counters=counters)
