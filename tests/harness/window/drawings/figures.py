"""The time, the size to copy and the space left on the card of a draft, each with its record."""

from collections.abc import Iterator

from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vms import memory_file_volume, reserves_memory_file
from hvgui.cluster.rules.storage.volume_space import known_room
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from tests.harness.window.card_laws import amount_of
from tests.harness.window.drawings.pairs import Pair, is_settled, tasks_of

_RECENT_SECONDS = 30
_ROUNDED_SHARE = 0.02
"""A size has three digits, and files grow while they are copied."""
_ROUNDED_TIME_SHARE = 0.1


def drawn_pairs(dialog: JobDialog) -> Iterator[Pair]:
    job = dialog.job
    if job.phase is not JobPhase.DRAFTING or is_imported(job.cluster) or not is_settled(dialog):
        return
    if dialog._answer_soon.isActive() or any(task.state is not TaskState.SUCCEEDED for task in tasks_of(dialog)):
        return
    amounts = {figure.label: amount_of(figure) for figure in dialog.answer.brief.figures}
    amounts = {label: amount for label, amount in amounts.items() if amount is not None}
    kind = type(job).__name__
    if kind in ("MigrateJob", "AddDiskJob", "ImportJob"):
        yield from _of_times(dialog, amounts)
    if kind == "ImportJob":
        yield from _of_copies(dialog, amounts)
    if kind in ("AddDiskJob", "ImportJob") and "space left" in amounts:
        yield from _of_space_left(dialog, amounts["space left"])


def _of_times(dialog: JobDialog, amounts: dict[str, float]) -> Iterator[Pair]:
    """The start of a guest is no part of either time."""
    ends_ns = [task.ended_ns for task in tasks_of(dialog) if task.kind is not TaskKind.START]
    if not ends_ns:
        return
    seconds = max(1, round(in_seconds(max(ends_ns) - dialog.job.forecast.preview.asked_ns)))
    for label in amounts.keys() & {"in all", "copy time"}:
        yield Pair(f"the figure '{label}'", amounts[label], seconds, max(_ROUNDED_TIME_SHARE, 1 / seconds))


def _of_copies(dialog: JobDialog, amounts: dict[str, float]) -> Iterator[Pair]:
    # A growing file makes the figure change before the next forecast has come.
    is_recent = in_seconds(dialog.job.bridge.time_ns - dialog.job.forecast.preview.asked_ns) < _RECENT_SECONDS
    if "to copy" in amounts and is_recent:
        new_ids = {task.vm for task in tasks_of(dialog) if task.kind.creates_vm}
        copies = [vm for vm in dialog.job.forecast.preview.vms if vm.id in new_ids]
        file_bytes = sum(disk.file_bytes for vm in copies for disk in vm.disks)
        yield Pair("the figure 'to copy'", amounts["to copy"], file_bytes, _ROUNDED_SHARE)


def _of_space_left(dialog: JobDialog, shown_bytes: float) -> Iterator[Pair]:
    """The new files take their space, and so does the memory file of a copy that starts."""
    job = dialog.job
    volume = job.place.volume
    if volume not in job.cluster.volumes:
        return
    tasks = tasks_of(dialog)
    new_ids = {task.vm for task in tasks if task.kind.creates_vm}
    copies = [vm for vm in job.forecast.preview.vms if vm.id in new_ids]
    if any(vm.snapshots or vm.saved_bytes for vm in copies):
        return
    if any(event.code == "not-started" for event in job.forecast.preview.events):
        return  # The figure also counts the memory file of a copy that is to start and can't.
    disks = [disk for task in tasks if task.added_disks for disk in task.added_disks.created]
    disks += [disk for vm in copies for disk in vm.disks]
    new_bytes = sum(disk.file_bytes for disk in disks if disk.volume == volume)
    for vm in copies:
        if vm.is_running and reserves_memory_file(job.cluster.profile, vm) and memory_file_volume(vm) == volume:
            new_bytes += vm.memory.settings.startup_bytes
    left_bytes = max(0, known_room(job.cluster, job.place) - new_bytes)
    yield Pair("the figure 'space left'", shown_bytes, left_bytes, _ROUNDED_SHARE)
