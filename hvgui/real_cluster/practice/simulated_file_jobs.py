"""The jobs that Hyper-V would list for a simulated task that writes files.

Each new disk has a job of its own. The first half of a copy is its export. An import has no job, as in Hyper-V.
"""

from collections.abc import Iterator
from itertools import accumulate

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.engine.metrics import migration_progress
from hvgui.engine.state.world import World
from hvgui.exchange.recording.live_readings import FileJobReading, FileWork

FILE_TASKS = (TaskKind.ADD_DISKS, TaskKind.CLONE, TaskKind.IMPORT)
_EXPORT_SHARE = 0.5
_NS_PER_MS = 1_000_000


def split_into_file_jobs(world: World, task: Task) -> Iterator[FileJobReading]:
    """Yield the jobs of a task that have begun. Their times are those of a task that writes at a steady speed."""
    work = FileWork.CREATE_DISK if task.kind is TaskKind.ADD_DISKS else FileWork.EXPORT
    started_ns = task.started_ns or 0
    age_ms = (world.now_ns - started_ns) // _NS_PER_MS
    written_share = _written_share(world, task)
    writing_ms = ((task.ended_ns or world.now_ns) - started_ns) // _NS_PER_MS
    whole_ms = writing_ms / written_share if written_share else 0.0
    from_share = 0.0
    for number, to_share in enumerate(_ends_of_jobs(task)):
        key = f"{task.id}/{number}"
        began_ms = round(from_share * whole_ms)
        if written_share < to_share:
            percent = int(100 * (written_share - from_share) / (to_share - from_share))
            yield FileJobReading(key, work, task.state, age_ms - began_ms, writing_ms - began_ms, percent / 100)
            return
        yield FileJobReading(
            key, work, TaskState.SUCCEEDED, age_ms - began_ms, round(to_share * whole_ms) - began_ms, 1.0
        )
        from_share = to_share


def _ends_of_jobs(task: Task) -> list[float]:
    """Return the share of a task's writing at which each of its jobs ends."""
    if task.kind is TaskKind.CLONE:
        return [_EXPORT_SHARE]
    if task.added_disks is None:
        return []
    sizes = [disk.file_bytes if disk.kind is DiskKind.FIXED else 0 for disk in task.added_disks.created]
    return [end_bytes / max(1, sum(sizes)) for end_bytes in accumulate(sizes)]


def _written_share(world: World, task: Task) -> float:
    if task.state is TaskState.SUCCEEDED or task.phase is Phase.FORMATTING:
        return 1.0
    for progress in migration_progress(world, task.id):
        return progress.sent_bytes / max(1, progress.sent_bytes + progress.rest_bytes)
    return 0.0
