"""The bars and pictures of space and memory, each with its record."""

from collections.abc import Iterator

from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.rules.storage.volume_space import known_room
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.space.space_parts import SpacePartKind
from tests.harness.window.drawings.pairs import Pair, is_settled, tasks_of, visible

_GROWTH_SHARE = 0.01
"""Files grow while a dialog is open, and its lists follow them in steps."""


def drawn_pairs(dialog: JobDialog) -> Iterator[Pair]:
    if is_imported(dialog.job.cluster):
        return
    yield from _of_space_bars(dialog)
    if type(dialog.job).__name__ == "MemoryJob":
        yield from _of_guest(dialog)


def listed_pairs(dialog: JobDialog) -> Iterator[Pair]:
    yield from _of_volumes(dialog)
    if type(dialog.job).__name__ == "AddDiskJob" and is_settled(dialog) and not is_imported(dialog.job.cluster):
        yield from _of_space_for_disks(dialog)


def _of_space_bars(dialog: JobDialog) -> Iterator[Pair]:
    for bar in visible(dialog, "SpaceBar"):
        volume = dialog.job.cluster.volumes.get(bar._ledger.place.volume)
        picture = bar.picture
        if volume is None or picture.size is None:
            continue
        yield Pair("the size of a space bar", picture.size.size_bytes, volume.size_bytes)
        if dialog.job.phase is JobPhase.DRAFTING:
            sizes = {
                kind: sum(part.size_bytes for part in picture.parts if part.kind is kind) for kind in SpacePartKind
            }
            free_bytes = max(0, volume.size_bytes - volume.used_bytes - sizes[SpacePartKind.NEW])
            yield Pair("the free part of a space bar", sizes[SpacePartKind.FREE], free_bytes, _GROWTH_SHARE)


def _of_volumes(dialog: JobDialog) -> Iterator[Pair]:
    cluster = dialog.job.cluster
    for chooser in visible(dialog, "VolumeChooser"):
        for row, option in enumerate(chooser.options):
            if option.size is None or option.place.volume not in cluster.volumes:
                continue
            volume = cluster.volumes[option.place.volume]
            yield Pair("the size of a volume", option.size.size_bytes, volume.size_bytes)
            yield Pair("the use of a volume", option.size.used_bytes, volume.used_bytes, _GROWTH_SHARE)
            after_bytes = option.share_after * volume.size_bytes
            yield Pair("the bar of a volume", after_bytes, volume.used_bytes + option.needed_bytes, _GROWTH_SHARE)
            if is_imported(cluster):
                continue
            yield Pair("the room of a volume", option.room_bytes, known_room(cluster, option.place), _GROWTH_SHARE)
            left_bytes = option.room_bytes - option.needed_bytes
            figure = f"Leaves {format_bytes(left_bytes)}" if left_bytes >= 0 else f"Lacks {format_bytes(-left_bytes)}"
            if option.no_access or volume.state is VolumeState.OFFLINE:
                figure = "Unavailable"
            name, shown, *_ = chooser.model().index(row, 0).data().split(". ")
            yield Pair("a volume's card", [name, shown], [volume.name, figure])


def _of_space_for_disks(dialog: JobDialog) -> Iterator[Pair]:
    cluster = dialog.job.cluster
    disks = [disk for task in tasks_of(dialog) if task.added_disks for disk in task.added_disks.created]
    for chooser in visible(dialog, "VolumeChooser"):
        if len(disks) == 1:
            yield Pair("the space for a disk", chooser.chosen_option.needed_bytes, disks[0].file_bytes, 0.001)
    for chart in visible(dialog, "SpaceChart"):
        for volume in cluster.volumes.values():
            if volume.name == chart.picture.subject:
                new_bytes = sum(disk.file_bytes for disk in disks if disk.volume == volume.id)
                with_job, without_job = (points[0][1] for _, points in chart._curves[1:3])
                yield Pair("the space without the job", without_job, volume.used_bytes, _GROWTH_SHARE)
                yield Pair("the space with the job", with_job, volume.used_bytes + new_bytes, _GROWTH_SHARE)


def _of_guest(dialog: JobDialog) -> Iterator[Pair]:
    """The column of the guest."""
    job = dialog.job
    graphs = dialog.graphs
    sample = dialog.bridge.latest
    vm = job.outlook.shown_vm
    is_idle = job.phase is JobPhase.DRAFTING and not job.outlook.trial and not job.cluster.tasks
    if not is_idle or sample is None or not vm.is_running or graphs.chart.axis.pointed_seconds is not None:
        return
    if graphs.gauge.isVisible() and vm.id < len(sample.vm_memory_bytes):
        shares = graphs.gauge.shares
        yield Pair("the guest's memory", shares.assigned_bytes, float(sample.vm_memory_bytes[vm.id]))
        yield Pair("the guest's balloon", shares.balloon_bytes, float(sample.vm_memory_balloon_bytes[vm.id]))
        yield Pair("the guest's demand", shares.demand_bytes, float(sample.vm_memory_demand_bytes[vm.id]))
