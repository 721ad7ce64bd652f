"""What a VM's record can't say, wherever it comes from: every figure is judged before anything reckons with it."""

from __future__ import annotations

from collections.abc import Iterator

import msgspec

from hvgui.cluster.guest_disks import LETTERS, DiskContents
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.memory import GuestMemory
from hvgui.cluster.one_line import one_line
from hvgui.cluster.snapshots import Snapshot
from hvgui.cluster.storage import Controller, DiskKind, VirtualDisk
from hvgui.cluster.units import MIB, TIB, format_bytes
from hvgui.cluster.vm_figures import MOST_FIGURE, is_sensible_region, out_of_range

MOST_VCPUS = 2_048
LEAST_MEMORY, MOST_MEMORY = 1 * MIB, 240 * TIB
MOST_DISK_BYTES = 64 * TIB
MOST_CONNECTIONS = 10_000_000
MOST_FAILURES = 10_000
MOST_DELAY_SECONDS = 30 * 86_400
MOST_DISKS, MOST_ADAPTERS, MOST_SNAPSHOTS = 260, 68, 500
LONGEST_NAME, LONGEST_NOTES, LONGEST_PATH = 100, 10_000, 1_000
_MOST_FLOAT = 2.0**62
_MOST_ITEMS = 1_000_000


def impossible(vm: VirtualMachine) -> tuple[str, ...]:
    """Return what is invalid in a VM's record, as sentence fragments such as `has 0 processors`."""
    wild = next(_wild(vm), None)
    if wild is not None:
        return (wild,)
    return tuple(
        text for texts in (_self(vm), _memory(vm.memory), _figures(vm), _disks(vm), _snapshots(vm)) for text in texts
    )


def _wild(value: object) -> Iterator[str]:
    """Return invalid numbers and texts or lists that are too long, anywhere in the record."""
    waiting = [value]
    while waiting:
        one = waiting.pop()
        if isinstance(one, bool) or one is None:
            continue
        if isinstance(one, int) and abs(one) >= 2**62:
            yield f"has a number with {len(str(abs(one)))} digits" if abs(one) < 10**100 else "has an infinite number"
        elif isinstance(one, float) and not abs(one) < _MOST_FLOAT:
            yield "has an invalid number"
        elif isinstance(one, str) and len(one) > LONGEST_NOTES:
            yield f"has a text with {len(one):,} characters"
        elif isinstance(one, tuple):
            if len(one) > _MOST_ITEMS:
                yield f"has a list with {len(one):,} entries"
            else:
                waiting += one
        elif isinstance(one, msgspec.Struct):
            waiting += msgspec.structs.astuple(one)


def _self(vm: VirtualMachine) -> Iterator[str]:
    yield from _name("its name", vm.name)
    if not 1 <= vm.vcpus <= MOST_VCPUS:
        yield f"has {vm.vcpus:,} processors, but a VM can have 1 to {MOST_VCPUS:,}"
    if vm.state not in (VmState.OFF, VmState.SAVED):
        yield f"is {label(vm.state)}, but only VMs that are off or saved can be imported"
    if vm.generation not in (1, 2):
        yield f"is of generation {vm.generation}, but only generations 1 and 2 exist"
    if not 0 <= vm.saved_bytes <= MOST_MEMORY or (vm.state is VmState.SAVED) != (vm.saved_bytes > 0):
        yield f"is {label(vm.state)} with {format_bytes(vm.saved_bytes)} of saved memory"
    if vm.assigned_bytes:
        yield "has memory assigned although it isn't running"
    if not 0 <= vm.scsi_controllers <= 4:
        yield f"has {vm.scsi_controllers} SCSI controllers, but a VM can have up to 4"
    if len(vm.adapters) > MOST_ADAPTERS:
        yield f"has {len(vm.adapters):,} network adapters"
    for one in vm.adapters[:MOST_ADAPTERS]:
        if len(one.name) > LONGEST_PATH or one.name != one_line(one.name) or len(one.mac) > 17:
            yield "has a network adapter with an invalid name or MAC address"
    if not 0 <= vm.clients.connections <= MOST_CONNECTIONS:
        yield f"has {vm.clients.connections:,} connections"


def _name(what: str, text: str) -> Iterator[str]:
    if not text.strip() or len(text) > LONGEST_NAME or text != one_line(text):
        yield f"has an invalid name: {what} is '{one_line(text)[:40]}', but names have 1 to {LONGEST_NAME} characters"


def _memory(memory: GuestMemory) -> Iterator[str]:
    settings = memory.settings
    for what, size in (("", settings.startup_bytes), ("least ", settings.least_bytes), ("most ", settings.most_bytes)):
        if not LEAST_MEMORY <= size <= MOST_MEMORY:
            yield f"has {format_bytes(max(0, size))} of {what}memory, but a VM can have 1 MB to 240 TB"
    if not settings.least_bytes <= settings.startup_bytes <= settings.most_bytes:
        yield "has startup memory that is less than its minimum or more than its maximum"
    if not (5 <= settings.buffer_percent <= 2_000 and 0 <= settings.weight <= 10_000):
        yield "has an invalid memory buffer or memory weight"
    if not 0 <= memory.cold_zero_share <= 1:
        yield "has an invalid share of zero pages"
    if sum(max(0, region.size_bytes) for region in memory.regions) > settings.startup_bytes:
        yield "has memory regions that are larger than its memory"
    for region in memory.regions:
        if not is_sensible_region(region):
            yield f"has an invalid value in the memory region '{one_line(region.name)[:40]}'"


def _figures(vm: VirtualMachine) -> Iterator[str]:
    what = out_of_range(vm)
    if what:
        yield f"has invalid values: {one_line(what)[:200]}"
    load, asked = vm.load, vm.scheduling
    shares = 0 <= load.disk_read_share <= 1 and 0 <= (load.cpu_at_write_rates or 0.0) < MOST_FIGURE
    if not shares or load.disk_bytes_per_io <= 0 or not 1 <= asked.weight <= 10_000:
        yield "has an invalid load or processor weight"
    policy, hours = vm.failover, range(24)
    often = 0 <= (policy.most_failures or 0) <= MOST_FAILURES and 0 < policy.period_hours < MOST_FIGURE
    if not often or policy.from_hour not in hours or policy.to_hour not in hours:
        yield "has an invalid failover policy"
    if not 0 <= vm.start_delay_seconds < MOST_DELAY_SECONDS or len(vm.anti_affinity) > LONGEST_NAME:
        yield "has an invalid start delay or an invalid list of anti-affinity classes"


def _disks(vm: VirtualMachine) -> Iterator[str]:
    if len(vm.disks) > MOST_DISKS:
        yield f"has {len(vm.disks):,} disks, but a VM can have up to {MOST_DISKS}"
        return
    slots = [disk.slot for disk in vm.disks]
    if len(set(slots)) != len(slots):
        yield "has two disks at the same controller location"
    every = [*vm.disks, *(disk for one in vm.snapshots[:MOST_SNAPSHOTS] for disk in one.disks[:MOST_DISKS])]
    if len({(disk.path or disk.name).lower() for disk in every}) != len(every):
        yield "has two disks that use the same file"
    for disk in every:
        yield from _disk(disk)


def _disk(disk: VirtualDisk) -> Iterator[str]:
    name = one_line(disk.name)[:60]
    texts = (disk.name, disk.path, disk.parent, disk.origin)
    if not disk.name.strip() or any(len(text) > LONGEST_PATH or text != one_line(text) for text in texts):
        yield f"has a disk '{name}' with an invalid name or path"
    if not 512 <= disk.size_bytes <= MOST_DISK_BYTES:
        yield f"has a disk '{name}' with {disk.size_bytes:,} bytes, but disks have 512 bytes to 64 TB"
    if not 0 <= disk.rewritten_bytes <= disk.file_bytes <= 2 * MOST_DISK_BYTES:
        yield f"has a disk '{name}' with a file of {disk.file_bytes:,} bytes"
    controllers, places = (2, 2) if disk.controller is Controller.IDE else (4, 64)
    if not (0 <= disk.controller_number < controllers and 0 <= disk.controller_location < places):
        yield f"has a disk '{name}' at an invalid controller location"
    if disk.kind is DiskKind.PHYSICAL:
        yield f"has a pass-through disk '{name}', which is a LUN of another cluster"
    if disk.contents is not None:
        yield from _contents(disk.contents, disk.size_bytes, name)


def _contents(contents: DiskContents, size_bytes: int, name: str) -> Iterator[str]:
    sizes = [one.size_bytes for one in contents.partitions]
    if len(sizes) > 128 or any(size <= 0 for size in sizes) or sum(sizes) > size_bytes:
        yield f"has partitions on '{name}' that don't fit on the disk"
    for one in contents.partitions:
        if (
            one.letter and (len(one.letter) != 1 or one.letter not in LETTERS)
        ) or not 0 <= one.used_bytes <= size_bytes:
            yield f"has a partition with an invalid drive letter or size on '{name}'"


def _snapshots(vm: VirtualMachine) -> Iterator[str]:
    tree = vm.snapshots
    if len(tree) > MOST_SNAPSHOTS:
        yield f"has {len(tree):,} checkpoints (snapshots)"
        return
    known: set[int] = set()
    for one in tree:
        if one.id in known or not 1 <= one.id <= vm.last_snapshot or (one.parent and one.parent not in known):
            yield f"has a checkpoint (snapshot) '{one_line(one.name)[:40]}' with an invalid parent"
        known.add(one.id)
        yield from _snapshot(one)
    if (vm.current_snapshot and vm.current_snapshot not in known) or not 0 <= vm.last_snapshot < 2**31:
        yield "is based on a checkpoint (snapshot) that is missing"


def _snapshot(one: Snapshot) -> Iterator[str]:
    yield from _name("the name of a checkpoint (snapshot)", one.name)
    if not (1 <= one.vcpus <= MOST_VCPUS and 0 <= one.memory_bytes <= MOST_MEMORY and 0 <= one.taken_ns < 2**62):
        yield f"has a checkpoint (snapshot) '{one_line(one.name)[:40]}' with an invalid value"
    if len(one.disks) > MOST_DISKS:
        yield f"has a checkpoint (snapshot) with {len(one.disks):,} disks"
    yield from _memory(one.memory)
    held = one.held
    if held is not None:
        asked = held.scheduling
        claims = 1 <= asked.weight <= 10_000 and 0 <= asked.reserve_percent <= 100 and 1 <= asked.limit_percent <= 100
        if not claims or not 0 <= held.scsi_controllers <= 4 or len(held.adapters) > MOST_ADAPTERS:
            yield f"has a checkpoint (snapshot) '{one_line(one.name)[:40]}' with invalid settings"
