"""Divides the space of a volume into the parts that the space bar shows. It needs no widget."""

import enum
import heapq
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, replace
from operator import attrgetter

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.knowledge.assumed_figures import (
    is_file_size_assumed,
    rests_on_stand_in,
    vms_with_stand_in,
)
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.volume_space import PlaceSize, SpaceUse, StoragePlace, VmSpace
from hvgui.cluster.rules.vms.vm_lookup import vm_label
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.style.translate import counted, tr

_MIN_NAMED_VMS, _MAX_NAMED_VMS = 4, 8
_NOTICEABLE_SHARE = 0.002
"""Less than this isn't worth a look: the file system and the VMs' configurations take some space too."""


class SpacePartKind(enum.Enum):
    """What takes a part of the space."""

    VM = enum.auto()
    FOCUS = enum.auto()
    """The VMs that a job is about."""
    GATHERED = enum.auto()
    CHECKPOINT = enum.auto()
    IMAGE = enum.auto()
    NO_VM = enum.auto()
    NEW = enum.auto()
    LEAVING = enum.auto()
    FREE = enum.auto()
    GAINED = enum.auto()
    """The free space that an extension adds."""


@dataclass(frozen=True)
class SpacePart:
    """One box of the bar."""

    kind: SpacePartKind
    label: str
    size_bytes: int
    note: str = ""
    vm: VmId | None = None
    is_minimum: bool = False
    """Whether the part has files whose size wasn't read."""

    @property
    def size_text(self) -> str:
        """The part's size, as far as it is known."""
        if not self.is_minimum:
            return format_bytes(self.size_bytes)
        if not self.size_bytes:
            return tr("Not read")
        return f"≥ {format_bytes(self.size_bytes)}"

    @property
    def tooltip(self) -> str:
        """The part's label, its size and what else is worth knowing."""
        return f"{self.label}: {self.size_text}. {self.note}".rstrip()


@dataclass(frozen=True)
class SpaceChange:
    """What a job does to the space."""

    added_bytes: int = 0
    max_bytes: int = 0
    """The size that the new files can grow to."""
    label: str = "New"
    done_share: float = 0.0
    is_booked: bool = False
    """Whether the volume's used space includes the new files already."""
    is_leaving: bool = False
    """Whether the VMs in focus move elsewhere."""
    staying_bytes: int = 0
    """The part of their files that doesn't."""
    late_bytes: int = 0
    """The part of booked files that only takes its space at the end, as the memory file of a moved VM does."""
    is_minimum: bool = False
    """Whether the size of a file that is copied wasn't read."""
    gained_bytes: int = 0
    """The part of the volume's size that the job adds."""
    free_label: str = "Free"
    caption: str = ""
    """What stands below the bar, instead of what it has to say itself."""


NO_CHANGE = SpaceChange()


@dataclass(frozen=True)
class SpacePicture:
    """The parts from left to right."""

    parts: tuple[SpacePart, ...] = ()
    size: PlaceSize | None = None
    """None: it isn't known, so the bar has no end."""
    taken_bytes: int = 0
    """What is in use once the job has added its files."""
    growth_bytes: int = 0
    """How much more the dynamic disks can take."""
    excess_bytes: int = 0
    """By how much the calculated memory files make the parts larger than the used space."""
    left_out_bytes: int = 0
    """The excess of the calculated memory files, if it would overfill the place. The parts don't have them then."""


def space_picture(
    cluster: Cluster,
    use: SpaceUse,
    change: SpaceChange = NO_CHANGE,
    focus: Collection[VmId] | None = None,
    min_share: float = 0.05,
    *,
    adds_up: bool = False,
) -> SpacePicture:
    """Return the parts. With a `focus`, all other VMs are gathered, and otherwise those below `min_share`.

    `adds_up`: the VMs outside the focus get the rest of the used space, even if that lacks calculated memory files.
    """
    if use.size is None:
        used_bytes = whole_bytes = _file_bytes(use) + sum(size_bytes for _, size_bytes in use.arriving)
    else:
        used_bytes, whole_bytes = use.size.used_bytes, use.size.size_bytes
    booked_bytes = change.added_bytes - change.late_bytes
    use = _with_arriving_files(use, used_bytes, focus or (), booked_bytes if change.is_booked else 0)
    memory_bytes = sum(map(attrgetter("memory_bytes"), use.vms))
    growth_bytes = sum(map(attrgetter("growth_bytes"), use.vms))
    unexplained_bytes = used_bytes - _file_bytes(use)

    # Booked files belong to no VM while they are written, and to their VM afterward. They must be drawn only once.
    attached_bytes = 0
    used_bytes += change.late_bytes
    is_counted_for_vms = not focus and any(space.arriving_bytes for space in use.vms)
    could_be_unattached = unexplained_bytes != 0 and unexplained_bytes + memory_bytes >= booked_bytes
    if not change.is_booked:
        used_bytes += change.added_bytes
    elif change.done_share < 1.0 and could_be_unattached and not is_counted_for_vms:
        unexplained_bytes -= booked_bytes
    else:
        attached_bytes = booked_bytes
    if not attached_bytes or is_counted_for_vms:
        growth_bytes += max(0, change.max_bytes - change.added_bytes)

    # Memory files are only calculated. Even if the used space doesn't include them, each VM has its whole size,
    # as long as they all fit the place.
    excess_bytes = max(0, min(-unexplained_bytes, memory_bytes))
    left_out_bytes = 0
    if excess_bytes and _file_bytes(use) > whole_bytes - change.gained_bytes:
        use = _with_smaller_memory_files(use, 1.0 - excess_bytes / memory_bytes)
        left_out_bytes, excess_bytes = excess_bytes, 0
    without_vm = list(_parts_without_vm(cluster, use, unexplained_bytes, whole_bytes))
    if focus is None:
        parts = [*_largest_vms(cluster, use.vms, min_share * whole_bytes), *without_vm]
    else:
        others, own = _others_and_focus(cluster, use.vms, frozenset(focus), attached_bytes, change)
        if adds_up:
            lacking_bytes = min(excess_bytes, max(0, others.size_bytes))
            others = replace(others, size_bytes=others.size_bytes - lacking_bytes)
            excess_bytes -= lacking_bytes
        parts = [others, *without_vm, *_staying_and_leaving(own, change)]
    parts = [part for part in parts if part.size_bytes > 0 or (part.is_minimum and part.vm is not None)]
    if change.added_bytes or change.max_bytes:
        note = _growth_note(change)
        parts.append(SpacePart(SpacePartKind.NEW, change.label, change.added_bytes, note, is_minimum=change.is_minimum))
    if use.size is not None:
        parts += _free_parts(use.size, used_bytes, change)
    return SpacePicture(tuple(parts), use.size, used_bytes, growth_bytes, excess_bytes, left_out_bytes)


def without_stand_ins(cluster: Cluster, place: StoragePlace, use: SpaceUse) -> SpaceUse:
    """Leave out the sizes that are made up. What remains of their VMs is a minimum."""
    assumed = vms_with_stand_in(cluster, Input.DISK_SIZES, Input.VM_MEMORY)
    if not assumed:
        return use
    spaces = [_read_space(cluster, place, space) if space.vm in assumed else space for space in use.vms]
    disks = (disk for space in use.vms if space.vm in assumed for disk in cluster.vms[space.vm].disks)
    if any(place.holds(cluster, disk) and rests_on_stand_in(cluster, disk, Input.DISK_SIZES) for disk in disks):
        # The growth of the others alone would pass for all of it.
        spaces = [space._replace(growth_bytes=0) for space in spaces]
    return use._replace(vms=spaces)


def _read_space(cluster: Cluster, place: StoragePlace, space: VmSpace) -> VmSpace:
    vm = cluster.vms[space.vm]
    frozen = vm.checkpoint_disks
    files = (disk for disk in (*vm.disks, *frozen) if place.holds(cluster, disk))
    made_up_bytes = sum(disk.file_bytes for disk in files if is_file_size_assumed(cluster, disk))
    if made_up_bytes:
        space = space._replace(disk_bytes=max(0, space.disk_bytes - made_up_bytes), is_minimum=True)
    if space.memory_bytes and rests_on_stand_in(cluster, vm, Input.VM_MEMORY):
        space = space._replace(memory_bytes=0, is_minimum=True)
    return space


def _file_bytes(use: SpaceUse) -> int:
    return sum(space.total_bytes for space in use.vms) + use.detached_bytes


def _with_smaller_memory_files(use: SpaceUse, share: float) -> SpaceUse:
    return use._replace(vms=[space._replace(memory_bytes=int(share * space.memory_bytes)) for space in use.vms])


def _with_arriving_files(use: SpaceUse, used_bytes: int, focus: Collection[VmId], new_bytes: int) -> SpaceUse:
    """Count the files that are being written for their VMs, except the `new_bytes` of the focus that a job draws."""
    if not use.arriving:
        return use
    spaces = {space.vm: space for space in use.vms}
    known_bytes = use.detached_bytes + sum(space.total_bytes - space.memory_bytes for space in use.vms)
    unexplained_bytes = used_bytes - known_bytes
    for vm, reserved_bytes in use.arriving:
        size_bytes = min(reserved_bytes - (new_bytes if vm in focus else 0), unexplained_bytes)
        if size_bytes <= 0:
            continue
        unexplained_bytes -= size_bytes
        space = spaces.get(vm, VmSpace(vm, 0, 0, 0, 0))
        spaces[vm] = space._replace(disk_bytes=space.disk_bytes + size_bytes, arriving_bytes=size_bytes)
    return use._replace(vms=list(spaces.values()))


def _largest_vms(cluster: Cluster, vms: list[VmSpace], min_bytes: float) -> Iterator[SpacePart]:
    """Yield the VMs that are large enough for a label, each with its checkpoints, and then the rest together."""
    largest = heapq.nlargest(_MAX_NAMED_VMS, vms, key=attrgetter("total_bytes"))
    named = [space for space in largest if space.total_bytes >= min_bytes]
    if len(named) < _MIN_NAMED_VMS:
        # On a volume that is mostly free, the largest are still told apart. Their labels go below the bar.
        named = [space for space in largest[:_MIN_NAMED_VMS] if space.total_bytes >= min_bytes / 10]
    if len(named) == len(vms) - 1:
        named = largest
    for space in named:
        own_bytes = space.disk_bytes + space.memory_bytes
        name = vm_label(cluster, cluster.vms[space.vm])
        yield SpacePart(SpacePartKind.VM, name, own_bytes, _vm_note(space), space.vm, space.is_minimum)
        yield _checkpoint_part(cluster, [space])
    named_ids = {space.vm for space in named}
    rest = [space for space in vms if space.vm not in named_ids]
    if named:
        label = counted(len(rest), "{count} more VM", "{count} more VMs")
    else:
        label = counted(len(rest), "{count} VM", "{count} VMs")
    rest_bytes = sum(space.disk_bytes + space.memory_bytes for space in rest)
    yield SpacePart(SpacePartKind.GATHERED, label, rest_bytes, is_minimum=_has_unread_files(rest))
    yield _checkpoint_part(cluster, [space for space in rest if space.checkpoint_bytes])


def _checkpoint_part(cluster: Cluster, vms: list[VmSpace]) -> SpacePart:
    size_bytes = sum(space.checkpoint_bytes for space in vms)
    if len(vms) != 1:
        note = tr("What {count:,} VMs have written since their snapshots were taken.", count=len(vms))
        return SpacePart(SpacePartKind.CHECKPOINT, tr("Snapshots"), size_bytes, note)
    vm = cluster.vms[vms[0].vm]
    note = tr("What {vm} has written since its first snapshot was taken.", vm=vm.name)
    return SpacePart(
        SpacePartKind.CHECKPOINT, counted(len(vm.snapshots), "Snapshot", "Snapshots"), size_bytes, note, vm.id
    )


def _others_and_focus(
    cluster: Cluster, vms: list[VmSpace], focus: frozenset[VmId], attached_bytes: int, change: SpaceChange
) -> tuple[SpacePart, SpacePart]:
    own = [space for space in vms if space.vm in focus]
    own_bytes = sum(space.total_bytes for space in own)
    other_bytes = sum(map(attrgetter("total_bytes"), vms)) - max(own_bytes, attached_bytes)
    count = counted(len(vms) - len(own), "{count} virtual machine.", "{count} virtual machines.")
    is_minimum = _has_unread_files(space for space in vms if space.vm not in focus)
    others = SpacePart(SpacePartKind.GATHERED, tr("Other VMs"), other_bytes, count, is_minimum=is_minimum)
    kind = SpacePartKind.FOCUS
    if change.is_leaving:
        kind = SpacePartKind.LEAVING
    if len(own) != 1:
        label = tr("{count:,} VMs", count=len(own))
        return others, SpacePart(kind, label, own_bytes - attached_bytes, is_minimum=_has_unread_files(own))
    vm = cluster.vms[own[0].vm]
    return others, SpacePart(kind, vm.name, own_bytes - attached_bytes, _vm_note(own[0]), vm.id, own[0].is_minimum)


def _staying_and_leaving(own: SpacePart, change: SpaceChange) -> list[SpacePart]:
    """Return the part of the VMs in focus, as two if only some of their files leave."""
    if not change.staying_bytes:
        return [own]
    staying_bytes = min(change.staying_bytes, own.size_bytes)
    staying = SpacePart(SpacePartKind.FOCUS, tr("Stays"), staying_bytes, vm=own.vm)
    return [staying, SpacePart(own.kind, tr("Leaves"), own.size_bytes - staying_bytes, "", own.vm, own.is_minimum)]


def _has_unread_files(vms: Iterable[VmSpace]) -> bool:
    return any(map(attrgetter("is_minimum"), vms))


def _may_hold_unread_disks(cluster: Cluster) -> bool:
    """Return whether some VMs, or their disks, weren't read. Those can be on any volume."""
    return any(source_of(cluster, topic).has_failed for topic in (Topic.NODE, Topic.VMS, Topic.VM_DISKS))


def _parts_without_vm(cluster: Cluster, use: SpaceUse, unexplained_bytes: int, whole_bytes: int) -> Iterator[SpacePart]:
    yield SpacePart(SpacePartKind.IMAGE, tr("Base images"), use.image_bytes, tr("The disks of VMs build on them."))
    note = tr("Virtual disks that aren't attached to a VM. Other disks may build on them.")
    yield SpacePart(SpacePartKind.NO_VM, tr("Detached disks"), use.detached_bytes - use.image_bytes, note)
    if unexplained_bytes >= _NOTICEABLE_SHARE * whole_bytes:
        note = tr(
            "No known file of a VM explains this space. It may be needed: for ISO files, backups, "
            "a copy in progress, or disks that weren't read."
        )
        is_unread = _has_unread_files(use.vms) or _may_hold_unread_disks(cluster)
        label = tr("Unread files") if is_unread else tr("Other files")
        yield SpacePart(SpacePartKind.NO_VM, label, unexplained_bytes, note)


def _free_parts(size: PlaceSize, taken_bytes: int, change: SpaceChange) -> Iterator[SpacePart]:
    free_bytes = size.size_bytes - taken_bytes
    unbacked_bytes = min(free_bytes, size.size_bytes - size.used_bytes - size.room_bytes)
    gained_bytes = max(0, min(change.gained_bytes, free_bytes) - unbacked_bytes)
    if free_bytes > unbacked_bytes + gained_bytes:
        yield SpacePart(SpacePartKind.FREE, tr(change.free_label), free_bytes - unbacked_bytes - gained_bytes)
    if gained_bytes:
        yield SpacePart(SpacePartKind.GAINED, tr("New space"), gained_bytes)
    if unbacked_bytes > 0:
        note = tr("The volume is thin, and shows this space as free. Its pool runs full first.")
        yield SpacePart(SpacePartKind.FREE, tr("No room in the pool"), unbacked_bytes, note)


def _vm_note(space: VmSpace) -> str:
    sentences = []
    if space.arriving_bytes:
        sentences.append(tr("{size} of that is still being written.", size=format_bytes(space.arriving_bytes)))
    if space.memory_bytes:
        sentences.append(tr("That includes a memory file of {size}.", size=format_bytes(space.memory_bytes)))
    if space.growth_bytes and not space.is_minimum:
        sentences.append(tr("Its disks can grow by {size}.", size=format_bytes(space.growth_bytes)))
    return " ".join(sentences)


def _growth_note(change: SpaceChange) -> str:
    if change.max_bytes <= change.added_bytes:
        return ""
    return tr("It can grow to {size}.", size=format_bytes(change.max_bytes))
