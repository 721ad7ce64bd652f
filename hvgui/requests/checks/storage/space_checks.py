"""Checks that what a request writes fits its place. Space that wasn't read neither passes nor refuses."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, GapCause, RecordFact, Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine, growth_at_start
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.unread_sizes import max_files_bytes
from hvgui.cluster.rules.storage.thin_volumes import room_bytes
from hvgui.cluster.rules.storage.volume_space import (
    StoragePlace,
    advised_free_bytes,
    is_space_unread,
    memory_file_place,
    places_of,
    reserved_bytes,
    room_limit,
)
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import format_bytes, format_compared_bytes
from hvgui.requests.core.lack_of_room import LackOfSpace
from hvgui.requests.core.needs import gap_of_vm, unread_warning
from hvgui.requests.core.problems import NOT_READ, Problem, space_warning

FILES_NOT_READ = "files-not-read"
SELECT_ANOTHER = "Look that up first, or select another location."


class Shortage(NamedTuple):
    """A write doesn't fit its place."""

    place: StoragePlace
    name: str
    needed_bytes: int
    free_bytes: int
    reserved_bytes: int
    """The part of the free space that has to stay free."""

    @property
    def missing_bytes(self) -> int:
        """How much less would fit."""
        return self.needed_bytes - max(0, self.free_bytes - self.reserved_bytes)

    @property
    def free(self) -> str:
        """The free space, with enough digits to differ from `needed`."""
        return format_compared_bytes(self.free_bytes, self.needed_bytes)[0]

    @property
    def needed(self) -> str:
        """The size of the write."""
        return format_compared_bytes(self.free_bytes, self.needed_bytes)[1]

    def with_reserve(self, text: str) -> str:
        """Return a sentence on it, and one on the reserve if the place has one."""
        if not self.reserved_bytes:
            return text
        return f"{text} A system drive has to keep {format_bytes(self.reserved_bytes)} free."

    def refusal(self, text: str, remedy: str) -> Problem:
        """Return the refusal with this sentence."""
        text = self.with_reserve(text)
        usable_bytes = self.free_bytes - self.reserved_bytes
        return LackOfSpace(
            "no-room", text, remedy, place=self.place, needed_bytes=self.needed_bytes, free_bytes=usable_bytes
        )


def shortage(cluster: Cluster, place: StoragePlace, needed_bytes: int, taken_bytes: int = 0) -> Shortage | None:
    """Return by how much a write is known not to fit. `taken_bytes`: what other writes take before it."""
    limit_bytes = room_limit(cluster, place)
    if limit_bytes is None:
        return None
    free_bytes = max(0, limit_bytes - taken_bytes)
    lack = Shortage(place, place.name_in(cluster), needed_bytes, free_bytes, reserved_bytes(cluster, place))
    return lack if lack.missing_bytes > 0 else None


def read_again(cluster: Cluster) -> str:
    """Return the remedy for a size that wasn't read."""
    return f"Look that up first, or read the {cluster.noun} again."


def unread_space_warnings(
    cluster: Cluster, place: StoragePlace, needed_bytes: int, question: str, remedy: str = SELECT_ANOTHER
) -> Iterator[Problem]:
    """Warn if a write only fits by a guess. `question` follows `it isn't known whether`."""
    name = place.name_in_sentence(cluster)
    volumes = () if place.volume is None else (place.volume,)
    gaps = [FactGap(Topic.VOLUME_SPACE, GapCause.MISSING, volumes=volumes)] if volumes else []
    if _outgrows_assumed_size(cluster, place, needed_bytes):
        text = f"The size of {name} wasn't read, so it isn't known whether {format_bytes(needed_bytes)} fit there."
        yield unread_warning(text, remedy, *gaps, doubted_code="no-room", subject=place.name_in(cluster))
    elif is_space_unread(cluster, place):
        text = f"The free space of {name} wasn't read, so it isn't known whether {question}."
        yield unread_warning(text, remedy, *gaps, doubted_code="no-room", subject=place.name_in(cluster))


def unread_growth_warnings(cluster: Cluster, disks: Iterable[VirtualDisk], needed_bytes: int = 0) -> Iterator[Problem]:
    """Warn of each place of these disks in which it isn't known how far files can grow."""
    for place in places_of(cluster, disks):
        yield from unread_space_warnings(cluster, place, needed_bytes, "files can grow there", read_again(cluster))


def unread_memory_file_warnings(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Warn if it isn't known whether a VM that starts has room for its memory file."""
    place = memory_file_place(cluster, vm)
    if place is not None and growth_at_start(cluster.profile, vm) > 0:
        yield from unread_space_warnings(cluster, place, 0, f"the memory file of {vm.name} fits", read_again(cluster))


def unread_file_size_warnings(cluster: Cluster, vm: VirtualMachine, work: str) -> Iterator[Problem]:
    """Warn if it isn't known how much there is to copy. `work`: `its copy` or `the move`."""
    if source_of(cluster, RecordFact.FILE_SIZES, vm).is_guess:
        max_bytes = max_files_bytes(cluster, vm)
        amount = "more space and time" if max_bytes is None else f"up to {format_bytes(max_bytes)}"
        text = f"The size of a disk file of {vm.name} wasn't read, so {work} can take {amount}."
        yield unread_warning(
            text, read_again(cluster), gap_of_vm(Topic.DISK_SIZES, vm), code=FILES_NOT_READ, subject=vm.name
        )


def unread_disks_warnings(
    cluster: Cluster, vms: Iterable[VirtualMachine], question: str, doubted_code: str, code: str = NOT_READ
) -> Iterator[Problem]:
    """Warn once of the VMs that were imported without any disk. `question` follows `it isn't known`."""
    unread = tuple(vm for vm in vms if source_of(cluster, RecordFact.DISK_LIST, vm).is_guess)
    if unread:
        names = list_names([vm.name for vm in unread])
        text = f"No disks of {names} were read, so it isn't known {question}."
        remedy = f"If {plural(len(unread), 'it has', 'they have')} any, read the {cluster.noun} again."
        gap = FactGap(Topic.VM_DISKS, GapCause.MISSING, vms=tuple(vm.id for vm in unread))
        yield unread_warning(text, remedy, gap, code=code, doubted_code=doubted_code, subject=names)


def reserve_warnings(cluster: Cluster, place: StoragePlace, needed_bytes: int) -> Iterator[Problem]:
    """Warn if a write fits, but takes from the reserve of a system drive."""
    if text := low_reserve_text(cluster, place, needed_bytes):
        yield space_warning(cluster, place, text, "Free some space there first.")


def low_reserve_text(cluster: Cluster, place: StoragePlace, needed_bytes: int) -> str:
    """Return the sentence that a write fits, but takes from the reserve of a system drive. Empty: it doesn't."""
    advised_bytes = advised_free_bytes(cluster, place)
    if not advised_bytes or needed_bytes <= 0:
        return ""
    free_bytes = room_limit(cluster, place)
    if free_bytes is None or not 0 <= free_bytes - needed_bytes < advised_bytes:
        return ""
    left_bytes = free_bytes - needed_bytes
    required_bytes = reserved_bytes(cluster, place)
    if left_bytes < required_bytes:
        left, required = format_compared_bytes(left_bytes, required_bytes)
        return f"{place.name_in(cluster)} would have {left} left, and a system drive has to keep {required} free."
    left, advised = format_compared_bytes(left_bytes, advised_bytes)
    return f"{place.name_in(cluster)} would have {left} left, and a system drive should keep {advised} free."


def _outgrows_assumed_size(cluster: Cluster, place: StoragePlace, needed_bytes: int) -> bool:
    if place.volume not in cluster.volumes:
        return False
    volume = cluster.volumes[place.volume]
    return needed_bytes > room_bytes(cluster, volume) and not source_of(cluster, Input.VOLUME_SIZE, volume).is_known
