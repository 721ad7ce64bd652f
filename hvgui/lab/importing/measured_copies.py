"""Learns the speed of a followed cluster's storage from the storage migrations that were seen on it."""

from collections.abc import Iterable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.rules.knowledge.corrected_records import with_copy_speeds
from hvgui.cluster.rules.measurements.copy_speeds import san_of
from hvgui.cluster.rules.measurements.timed_jobs import MIN_TIMED_BYTES, MIN_TIMED_SECONDS
from hvgui.cluster.values.ids import SanId
from hvgui.exchange.recording.events import JobOutcome

_MAX_AT_ONCE = 1.1
"""A job that has shared the storage for a tenth of its time still counts as alone."""


def has_copied(job: JobOutcome) -> bool:
    """Return whether a job is a storage migration that ran alone, and was seen from start to end."""
    is_done = job.kind is TaskKind.STORAGE_MIGRATION and job.state is TaskState.SUCCEEDED
    return is_done and job.seconds >= MIN_TIMED_SECONDS and job.at_once <= _MAX_AT_ONCE


def with_measured_copies(record: ClusterRecord, jobs: Iterable[JobOutcome]) -> ClusterRecord:
    """Return the cluster with the speeds of the copies among these jobs that it lacks, or else itself."""
    copies = [job for job in jobs if has_copied(job)]
    if not copies:
        return record
    cluster = Cluster(record)
    vms = {vm.guid.lower(): vm for vm in record.vms}
    speeds: dict[SanId, list[float]] = {}
    for job in copies:
        if job.vm not in vms:
            continue
        files = [disk for disk in vms[job.vm].disks if disk.kind is not DiskKind.PHYSICAL]
        sans = {san_of(cluster, file) for file in files}
        san = sans.pop() if len(sans) == 1 else None
        # Hyper-V doesn't say which disks have moved. Usually it's all of them.
        size_bytes = sum(file.file_bytes for file in files)
        speed = float(round(size_bytes / job.seconds))
        if san is not None and size_bytes >= MIN_TIMED_BYTES and speed not in san.copy_speeds:
            speeds.setdefault(san.id, []).append(speed)
    for san_id, measured in speeds.items():
        record = with_copy_speeds(record, san_id, measured)
    return record
