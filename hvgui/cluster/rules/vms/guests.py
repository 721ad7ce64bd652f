"""Guest operating systems: their integration services, and the disks that their Disk Management shows.

With integration components, a guest talks to its host over VMBus. Without them, every device is emulated, which costs
host processor time for each operation and limits the throughput. The costs are our own estimates, in the range that
measurements of that period report. The emulated (legacy) network adapter is the DEC 21140, 100 Mbit/s.

A disk that hasn't been changed in hvgui has no recorded contents. This module then says what a guest would show: the
first disk is the boot disk, and every other disk has one NTFS volume with the next letter. D: is the DVD drive.
"""

from collections.abc import Iterable, Sequence
from functools import lru_cache

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.storage import (
    LETTERS,
    NEW_DISK,
    Controller,
    DiskContents,
    DiskKind,
    Partition,
    PartitionStyle,
    Slot,
    VirtualDisk,
    with_one_volume,
)
from hvgui.cluster.records.vm_settings import AS_INSTALLED, Guest, Load
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import Profile, capabilities
from hvgui.cluster.values.units import GIB, MIB

EXTRA_SECONDS_AN_OPERATION = 70e-6
"""The extra host processor time for an emulated disk operation, compared with one over VMBus."""
EXTRA_SECONDS_A_BYTE = 25e-9
"""The extra host processor time per byte through an emulated network adapter.

That is about a third of a core at 100 Mbit/s.
"""
MAX_EMULATED_IOPS = 1_500.0
MAX_EMULATED_NETWORK_BYTES_PER_SECOND = 12_500_000.0

_WITHOUT_UEFI = (
    *(f"Windows Server {release}" for release in ("2003", "2008")),
    *(f"Windows {name}" for name in ("2000", "NT", "XP", "Vista", "7")),
)

_DISTRIBUTIONS = ("linux", "debian", "ubuntu", "suse", "sles", "red hat", "centos", "fedora", "rocky", "alma")

TAKEN_AWAY = (
    "shutdown",
    "dynamic memory",
    "adding disks while running",
    "Disk Management in the guest",
    "heartbeat",
)
"""A description of what a guest without integration components can't do."""

SYSTEM_DISK_BYTES = 80 * GIB
SYSTEM_DISK_FILL_SHARE = 0.45
"""The size of a made-up server's system disk, and how full it is on average. Both are estimates."""

DVD_LETTER = "D"
SYSTEM_RESERVED_BYTES = 100 * MIB
"""The partition that Windows Server 2008 R2 starts from, in front of C:."""


class GuestSystem(msgspec.Struct, frozen=True):
    """A guest operating system, or a family of them."""

    name: str
    """The prefix of a guest's `system` that identifies it."""
    components: str
    """Where the drivers come from: `built in`, `to install`, or `none`."""
    is_desktop: bool = False


GUEST_SYSTEMS: tuple[GuestSystem, ...] = (
    GuestSystem("Windows Server 2008 R2", "built in"),
    GuestSystem("Windows Server 2008", "to install"),
    GuestSystem("Windows Server 2003", "to install"),
    GuestSystem("Windows Server 20", "built in"),
    GuestSystem("Windows 2000", "to install"),
    GuestSystem("Windows NT", "none"),
    GuestSystem("Windows 7", "built in", is_desktop=True),
    GuestSystem("Windows Vista", "to install", is_desktop=True),
    GuestSystem("Windows XP", "to install", is_desktop=True),
    GuestSystem("Windows 8", "built in", is_desktop=True),
    GuestSystem("Windows 1", "built in", is_desktop=True),
    GuestSystem("Linux", "to install"),
    GuestSystem("FreeBSD", "none"),
    GuestSystem("Solaris", "none"),
    GuestSystem("NetWare", "none"),
)
"""A guest gets the first entry whose name is a prefix of its system. Linux is recognized anywhere in the text."""
_UNKNOWN = GuestSystem("", "none")

_LINUX = next(system for system in GUEST_SYSTEMS if system.name == "Linux")


# Operating systems and integration services
def usual_guest(profile: Profile) -> Guest:
    """Return the guest of a VM for which none is named: the server of the cluster's own release."""
    if capabilities(profile).functional_level:
        return Guest(f"Windows Server {profile.name}")
    return AS_INSTALLED


def system_of(guest: Guest) -> GuestSystem:
    """Return what is known about a guest's operating system. An unknown one is taken to lack integration services."""
    return _system_named(guest.system)


@lru_cache(maxsize=256)
def _system_named(name: str) -> GuestSystem:
    text = name.lower()
    if any(word in text for word in _DISTRIBUTIONS):
        return _LINUX
    return next((system for system in GUEST_SYSTEMS if text.startswith(system.name.lower())), _UNKNOWN)


def is_linux(guest: Guest) -> bool:
    """Return whether a guest runs Linux."""
    return system_of(guest) is _LINUX


def has_drivers_in_kernel(profile: Profile, guest: Guest) -> bool:
    """Return whether a guest is a Linux that brings Hyper-V's drivers, as those from the time of 2012 R2 on do."""
    return is_linux(guest) and bool(capabilities(profile).functional_level)


def installed_bytes(disk_bytes: int) -> int:
    """Return how much a made-up guest takes of its system disk."""
    return int(SYSTEM_DISK_FILL_SHARE * min(disk_bytes, SYSTEM_DISK_BYTES)) // MIB * MIB


def starts_with_uefi(guest: Guest) -> bool:
    """Return whether a guest starts in a VM of generation 2: Windows 8, Windows Server 2012 and later do, and Linux."""
    return not guest.system.startswith(_WITHOUT_UEFI)


def emulation_processors(guest: Guest, load: Load) -> float:
    """Return how many of the node's processors are needed to emulate the guest's devices at its usual load."""
    if guest.integration_components:
        return 0.0
    iops = min(load.disk_iops.usual, MAX_EMULATED_IOPS)
    network = min(load.network_bytes_per_second.usual, MAX_EMULATED_NETWORK_BYTES_PER_SECOND)
    return iops * EXTRA_SECONDS_AN_OPERATION + network * EXTRA_SECONDS_A_BYTE


# Disks and drive letters
class GuestDisk(msgspec.Struct, frozen=True):
    """A disk as Disk Management in the guest shows it."""

    number: int
    """`Disk 0` is the first in bus order: IDE before SCSI, then by controller and location."""
    disk: VirtualDisk
    contents: DiskContents


def guest_disks(vm: VirtualMachine) -> tuple[GuestDisk, ...]:
    """Return the attached disks as the guest sees them."""
    ordered = sorted(vm.disks, key=lambda disk: bus_order(disk.slot))
    used = set(letters_of(disk.contents for disk in ordered if disk.contents is not None)) | {DVD_LETTER}
    disks: list[GuestDisk] = []
    for number, disk in enumerate(ordered):
        contents = disk.contents
        if contents is None:
            contents = _assumed_contents(disk, number == 0, used)
            used.update(letters_of([contents]))
        disks.append(GuestDisk(number, disk, contents))
    return tuple(disks)


def bus_order(slot: Slot) -> tuple[bool, int, int]:
    """Return the order in which a guest finds its disks."""
    return (slot[0] is Controller.SCSI, slot[1], slot[2])


def disk_at(vm: VirtualMachine, slot: Slot) -> GuestDisk | None:
    """Return the guest's disk at a controller location. None: there is none."""
    return next((disk for disk in guest_disks(vm) if disk.disk.slot == slot), None)


def letters_of(contents: Iterable[DiskContents]) -> list[str]:
    """Return the drive letters of the partitions on these disks. Offline disks count: they get their letters back."""
    return [part.letter for disk in contents for part in disk.partitions if part.letter]


def used_letters(vm: VirtualMachine) -> frozenset[str]:
    """Return the drive letters in use in the guest, including that of the DVD drive."""
    return frozenset(letters_of(disk.contents for disk in guest_disks(vm))) | {DVD_LETTER}


def free_letters(vm: VirtualMachine) -> tuple[str, ...]:
    """Return the free drive letters as Disk Management offers them: C to Z, then A and B."""
    used = used_letters(vm)
    return tuple(letter for letter in _letters_in_order() if letter not in used)


def mount_points(vm: VirtualMachine) -> frozenset[str]:
    """Return the folders, in lower case, in which the guest mounts volumes."""
    return frozenset(
        part.mount_path.lower() for disk in guest_disks(vm) for part in disk.contents.partitions if part.mount_path
    )


def with_known_disks(vm: VirtualMachine) -> VirtualMachine:
    """Return the VM with the contents of every disk on record, so that adding or removing a disk changes no letter."""
    if all(disk.contents is not None for disk in vm.disks):
        return vm
    contents_by_slot = {disk.disk.slot: disk.contents for disk in guest_disks(vm)}
    return replace(vm, disks=tuple(replace(disk, contents=contents_by_slot[disk.slot]) for disk in vm.disks))


def arrived_disk(vm: VirtualMachine, disk: VirtualDisk) -> VirtualDisk:
    """Return a disk as a guest shows it after it was attached.

    Volumes keep their letters and mount folders if these are free, or get other letters while any are available.
    """
    if disk.contents is None or not disk.contents.partitions:
        return disk
    taken = set(used_letters(vm))
    mounted = mount_points(vm)
    parts: list[Partition] = []
    for part in disk.contents.partitions:
        letter = part.letter
        if letter in taken:
            letter = next((candidate for candidate in _letters_in_order() if candidate not in taken), "")
        if letter:
            taken.add(letter)
        path = "" if part.mount_path.lower() in mounted else part.mount_path
        parts.append(replace(part, letter=letter, mount_path=path, boot=False))
    return replace(disk, contents=replace(disk.contents, partitions=tuple(parts)))


def is_blank(disk: VirtualDisk) -> bool:
    """Return whether a disk isn't initialized, so that formatting it can't destroy anything."""
    return disk.contents == NEW_DISK


def formatted(vm: VirtualMachine, disk: VirtualDisk) -> DiskContents:
    """Return what a blank disk holds once the guest has formatted it: one volume, with the next free letter if any."""
    letter = next((candidate for candidate in free_letters(vm) if candidate in LETTERS[2:]), "")
    return with_one_volume(disk.size_bytes, letter)


def with_added_disks(vm: VirtualMachine, disks: Sequence[VirtualDisk], *, formats: bool) -> VirtualMachine:
    """Return the VM with more disks and their drive letters. With `formats`, the blank ones have a volume."""
    vm = with_known_disks(vm)
    # Volumes that have letters keep them, so they come first.
    for disk in sorted(disks, key=is_blank):
        arrived = arrived_disk(vm, disk)
        if formats and is_blank(disk):
            arrived = replace(disk, contents=formatted(vm, disk))
        vm = replace(vm, disks=(*vm.disks, arrived))
    return vm


def _letters_in_order() -> str:
    return LETTERS[2:] + LETTERS[:2]


def _assumed_contents(disk: VirtualDisk, is_boot_disk: bool, used: set[str]) -> DiskContents:
    """Return the assumed contents of a disk without a record."""
    style = PartitionStyle.MBR if disk.size_bytes <= 2**41 else PartitionStyle.GPT
    empty = DiskContents(style, is_assumed=True)
    room = empty.most_bytes(disk.size_bytes)
    written = disk.file_bytes if disk.kind in (DiskKind.DYNAMIC, DiskKind.DIFFERENCING) else disk.size_bytes // 2
    if not is_boot_disk:
        letter = next((candidate for candidate in LETTERS[2:] if candidate not in used), "")
        part = Partition(room, "NTFS", "New Volume", letter, used_bytes=min(written, room))
        return replace(empty, partitions=(part,))
    reserved = Partition(min(SYSTEM_RESERVED_BYTES, room), "NTFS", "System Reserved", used_bytes=30 * MIB, boot=True)
    rest = room - reserved.size_bytes
    if rest <= 0:
        return replace(empty, partitions=(replace(reserved, used_bytes=0),))
    letter = next((candidate for candidate in LETTERS[2:] if candidate not in used), "")
    system = Partition(rest, "NTFS", "", letter, used_bytes=min(written, rest), boot=True)
    return replace(empty, partitions=(reserved, system))
