"""Each bar and block of room equals the lab, before, during and after a job. No picture clips an excess."""

from collections import Counter
from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.rules.storage.volume_space import arriving_files, known_room, vm_space
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.space.room import ClaimState, RoomBar
from hvgui.gui.space.room_layout import BarLayout
from tests.harness.window.drawings.pairs import Pair, is_settled, tasks_of, visible

_PIXEL = 1.0


def drawn_pairs(dialog: JobDialog) -> Iterator[Pair]:
    pictures = [(picture, picture.layouts) for picture in visible(dialog, "RoomPicture")]
    pictures += [(picture, [picture.volume_layout]) for picture in visible(dialog, "DiskOnVolume")]
    for picture, layouts in pictures:
        for layout in layouts:
            yield from _of_layout(layout, picture.width())
        bars = [layout.bar for layout in layouts]
        if is_imported(dialog.job.cluster):
            continue
        if dialog.refusal.isAncestorOf(picture):
            yield from _beside_refusal(dialog, bars[1:])
            continue
        for bar in bars:
            if bar.capacity_bytes is not None:
                yield from _of_node(dialog, bar) if bar.is_node else _of_volume(dialog, bar)
        yield from _of_forecast(dialog, bars)


def _of_layout(layout: BarLayout, width: int) -> Iterator[Pair]:
    bar = layout.bar
    yield Pair("whether a bar is whole", layout.right <= width + _PIXEL, True)
    yield Pair("the claims in blocks", sum(len(block.claims) for block in layout.blocks), len(bar.claims))
    wanted = [block for block in layout.blocks if block.state is not ClaimState.LEAVING]
    if wanted and bar.capacity_bytes is not None:
        wanted_bytes = sum(claim.whole_bytes for block in wanted for claim in block.claims)
        is_too_much = wanted_bytes > 0 and bar.other_bytes + wanted_bytes > bar.capacity_bytes
        yield Pair("whether a block overhangs", wanted[-1].right > layout.end + _PIXEL, is_too_much)


def _free_bytes(cluster: Cluster, bar: RoomBar) -> int | None:
    return cluster.free_bytes_on(bar.place) if bar.is_node else known_room(cluster, bar.place)


def _beside_refusal(dialog: JobDialog, bars: list[RoomBar]) -> Iterator[Pair]:
    for bar in bars if dialog._refusal_basis[0] == dialog.bridge.revision else ():
        if bar.capacity_bytes is not None:
            yield Pair("the room beside a refusal", bar.free_bytes, _free_bytes(dialog.job.cluster, bar))


def _of_node(dialog: JobDialog, bar: RoomBar) -> Iterator[Pair]:
    cluster = dialog.job.cluster
    yield Pair("the memory of a bar", bar.capacity_bytes, cluster.nodes[bar.place].memory_for_vms_bytes)
    there = Counter()
    for claim in bar.claims:
        if claim.state in (ClaimState.STAYS, ClaimState.LEAVING):
            there[claim.vm] += claim.size_bytes
    for vm, size_bytes in there.items():
        record = cluster.vms[vm]
        yield Pair("a VM's block", [bar.place, size_bytes], [record.owner, record.assigned_bytes])
    if cluster.has_memory_surplus:
        return
    own = {claim.vm for claim in bar.claims}
    other_bytes = sum(vm.assigned_bytes for vm in cluster.vms.values() if vm.owner == bar.place and vm.id not in own)
    arriving = (task for task in cluster.tasks.values() if task.target == bar.place and task.vm not in own)
    other_bytes += sum(task.reserved_bytes for task in arriving) + cluster.shadow_bytes_on(bar.place)
    yield Pair("the gray part of a node", bar.other_bytes, other_bytes)


def _of_volume(dialog: JobDialog, bar: RoomBar) -> Iterator[Pair]:
    job = dialog.job
    cluster = job.cluster
    if bar.place.volume is None:
        return
    own = {claim.vm for claim in bar.claims} - {None}
    own_bytes = sum(size_bytes for vm, size_bytes in arriving_files(cluster, bar.place.volume) if vm in own)
    if type(job).__name__ == "AddDiskJob":
        paths = {disk.path for disk in job.added.created} if job.parts else set()
        disks = (disk for vm in own & cluster.vms.keys() for disk in cluster.vms[vm].disks if disk.path in paths)
        own_bytes += sum(disk.file_bytes for disk in disks if disk.volume == bar.place.volume)
    elif any(row.only for row in getattr(job.draft, "rows", {}).values()):
        return  # The other files of such a VM are gray.
    else:
        own_bytes += sum(vm_space(cluster, cluster.vms[vm], bar.place).total_bytes for vm in own)
    used_bytes = cluster.volumes[bar.place.volume].used_bytes
    if job.parts or not cluster.tasks:
        yield Pair("the gray part of a volume", bar.other_bytes, max(0, used_bytes - own_bytes))
    if job.phase.is_over:
        yield Pair("the space after a job", bar.free_bytes, known_room(cluster, bar.place))


def _of_forecast(dialog: JobDialog, bars: list[RoomBar]) -> Iterator[Pair]:
    """A draft's dashed blocks are where its forecast puts the VMs and their disks."""
    job = dialog.job
    if job.phase is not JobPhase.DRAFTING or not is_settled(dialog):
        return
    coming = [claim for bar in bars for claim in bar.claims if claim.state is ClaimState.COMING]
    tasks = [task for task in tasks_of(dialog) if task.state is TaskState.SUCCEEDED]
    if type(job).__name__ == "MigrateJob":
        targets = {claim.vm: claim.place for claim in coming}
        for task in tasks:
            if task.kind.is_migration and task.vm in job.vms:
                yield Pair("the bar of a VM that moves", targets.get(task.vm), task.target)
    elif type(job).__name__ == "AddDiskJob" and job.is_for_several:
        shown = {claim.vm: [claim.place.volume, claim.whole_bytes] for claim in coming}
        for task in tasks:
            for disk in task.added_disks.created:
                yield Pair(
                    "the block of a disk", shown.get(task.vm), [disk.volume, max(disk.size_bytes, disk.file_bytes)]
                )
