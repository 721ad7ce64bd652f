"""The VMs that an import found, and the checks of their values."""

import enum
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

import msgspec

from hvgui.cluster.labels import label
from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.storage import LETTERS, Controller, DiskContents, DiskKind, VirtualDisk
from hvgui.cluster.records.vm_settings import GuestMemory, NetworkAdapter
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.consistency import MAX_FIGURE, is_valid_region, out_of_range
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import MIB, TIB, format_bytes, one_line
from hvgui.requests.core.console import as_one_line
from hvgui.requests.core.problems import Problem, blockers, warning

MAX_VCPUS = 2_048
MIN_MEMORY = 1 * MIB
MAX_MEMORY = 240 * TIB
MAX_DISK_BYTES = 64 * TIB
MAX_CONNECTIONS = 10_000_000
MAX_FAILURES = 10_000
MAX_DELAY_SECONDS = 30 * 86_400
MAX_DISKS = 260
MAX_ADAPTERS = 68
MAX_SNAPSHOTS = 500
LONGEST_NAME = 100
LONGEST_NOTES = 10_000
LONGEST_PATH = 1_000
_MAX_FLOAT = 2.0**62
_MAX_ITEMS = 1_000_000


class ImportRefusedError(Exception):
    """Raised if nothing can be imported. The message says what is wrong and what to do."""

    def __init__(self, message: str, powershell: tuple[str, ...] = ()) -> None:
        super().__init__(f"{message} {as_one_line(powershell)}" if powershell else message)
        self.message = message
        self.powershell = powershell
        """PowerShell lines that convert the file, if only Hyper-V can read it. The error message ends with them."""


class SourceFormat(enum.Enum):
    """The type of file that a VM was read from."""

    OWN = "an export of hvgui's"
    HYPER_V = "an export of Hyper-V's"
    CONFIGURATION = "a configuration of Hyper-V's"
    OVF = "an OVF file"
    LIBVIRT = "a domain of libvirt's"
    PROXMOX = "a list of Proxmox VE's"


class FoundDisk(msgspec.Struct, frozen=True):
    """A disk file as it was found."""

    key: str
    """Identifies the disk within its VM: see `file_key`."""
    name: str
    """The name of the disk's file."""
    file: str = ""
    """The file's path, or empty if it is missing or wasn't read."""
    kind: DiskKind | None = None
    """None: its file is missing, or can't be read."""
    size_bytes: int = 0
    """The size that the guest sees."""
    file_bytes: int = 0
    parents: tuple[str, ...] = ()
    """Names of the disk's parent files, nearest first."""
    home: str = ""
    """Name of the volume, LUN or node that it was stored on, if known."""
    is_unread: bool = False
    """Whether the disk's file isn't missing, although it wasn't read: it's in an archive, or has another format."""


class FoundVm(msgspec.Struct, frozen=True):
    """One VM as it was found. Its record has no ids of other records; `plan` gives it those of a cluster."""

    machine: VirtualMachine
    source: SourceFormat
    file: str
    """The file that describes it."""
    disks: tuple[FoundDisk, ...] = ()
    """Every file, those of snapshots included."""
    networks: tuple[str, ...] = ()
    """The name of each adapter's switch or network; empty: none."""
    held_networks: tuple[tuple[str, ...], ...] = ()
    """For each snapshot, the name of each adapter's switch or network."""
    owner: str = ""
    preferred_owners: tuple[str, ...] = ()
    possible_owners: tuple[str, ...] | None = None
    migration_networks: tuple[str, ...] = ()
    problems: tuple[Problem, ...] = ()
    """Blockers and warnings about anything missing, damaged or doubtful."""
    assumed: tuple[str, ...] = ()
    """One sentence for each value that the file lacks, saying what was assumed."""

    @property
    def is_importable(self) -> bool:
        """Return whether the VM can be imported."""
        return not blockers(self.problems)

    @property
    def switches(self) -> tuple[str, ...]:
        """Return the name of each adapter's switch; empty: none."""
        return switches_of(self.machine.adapters, self.networks)


def switches_of(adapters: Sequence[NetworkAdapter], networks: Sequence[str]) -> tuple[str, ...]:
    """Return the names of the switches. An export of hvgui has that of a network, unless its adapter has another."""
    padded = (*networks, *[""] * len(adapters))
    return tuple(adapter.switch or network for adapter, network in zip(adapters, padded, strict=False))


class ScanResult(msgspec.Struct, frozen=True):
    """Everything that was found in a folder or file."""

    path: str
    machines: tuple[FoundVm, ...]
    problems: tuple[Problem, ...] = ()
    """Problems that concern no single VM, such as one unreadable file among readable ones."""

    @property
    def all_problems(self) -> tuple[Problem, ...]:
        """Return all problems, those of the VMs included."""
        return (*self.problems, *(problem for machine in self.machines for problem in machine.problems))


class _Entry(NamedTuple):
    """A problem of a VM whose name may not have been read yet."""

    code: str
    message: str
    remedy: str
    blocks: bool

    def as_problem(self, vm_name: str) -> Problem:
        if self.blocks:
            return Problem(self.code, self.message, self.remedy)
        return warning(self.code, self.message, self.remedy, subject=vm_name)


class ImportNotes:
    """Collects problems and assumptions about one VM."""

    MOST = 200
    """Further entries are only counted."""

    def __init__(self) -> None:
        self._entries: dict[tuple[str, str], _Entry] = {}
        self._assumed: dict[str, None] = {}
        self._dropped_count = 0

    def block(self, code: str, message: str, remedy: str) -> None:
        """Add a problem that prevents the import."""
        self._add(_Entry(code, message, remedy, blocks=True))

    def doubt(self, code: str, message: str, remedy: str) -> None:
        """Add a warning. `remedy` says what was done instead, or what to do."""
        self._add(_Entry(code, message, remedy, blocks=False))

    def assume(self, sentence: str) -> None:
        """Add an assumption about something that the file doesn't contain."""
        self._assumed[sentence] = None

    def leave_out(self, vm_name: str, parts: Iterable[str]) -> None:
        """Name the devices and media in the file that aren't imported."""
        if names := list(dict.fromkeys(one_line(part)[:60] for part in parts)):
            self.assume(f"{vm_name}: the VM works without what was left out: {list_names(names, 20)}.")

    def _add(self, entry: _Entry) -> None:
        sentences = (entry.message, entry.remedy)
        if sentences in self._entries or len(self._entries) < self.MOST or entry.blocks:
            self._entries.setdefault(sentences, entry)
        else:
            self._dropped_count += 1

    def problems_of(self, vm_name: str) -> tuple[Problem, ...]:
        """Return all problems, the most serious first."""
        entries = sorted(self._entries.values(), key=lambda entry: not entry.blocks)
        problems = [entry.as_problem(vm_name) for entry in entries]
        if self._dropped_count:
            text = f"There are {self._dropped_count:,} more warnings of this type."
            problems.append(warning("more", text, subject=vm_name))
        return tuple(problems[: 2 * self.MOST])

    @property
    def assumed(self) -> tuple[str, ...]:
        """Return all assumptions in the order in which they were added."""
        return tuple(self._assumed)


SOURCES = {
    SourceFormat.OWN: "hvgui export",
    SourceFormat.HYPER_V: "Hyper-V export",
    SourceFormat.CONFIGURATION: "Hyper-V configuration file",
    SourceFormat.OVF: "OVF file",
    SourceFormat.LIBVIRT: "libvirt domain",
    SourceFormat.PROXMOX: "Proxmox VE list",
}
"""The label of each kind of source in tables and reports."""


def invalid_values(vm: VirtualMachine) -> tuple[str, ...]:
    """Return what is invalid in a VM's record, as sentence fragments such as `has 0 processors`."""
    # The other checks would put such a value into their sentences.
    extreme = next(_extreme_values(vm), None)
    if extreme is not None:
        return (extreme,)
    return (
        *_basic_problems(vm),
        *_memory_problems(vm.memory),
        *_setting_problems(vm),
        *_disk_list_problems(vm),
        *_snapshot_tree_problems(vm),
    )


def _extreme_values(value: object) -> Iterator[str]:
    """Return invalid numbers and texts or lists that are too long, anywhere in the record."""
    pending = [value]
    while pending:
        part = pending.pop()
        if isinstance(part, bool) or part is None:
            continue
        if isinstance(part, int) and abs(part) >= 10**100:
            yield "contains an infinite value"
        elif isinstance(part, int) and abs(part) >= 2**62:
            yield f"contains a number with {len(str(abs(part)))} digits"
        elif isinstance(part, float) and not abs(part) < _MAX_FLOAT:
            yield "contains an invalid number"
        elif isinstance(part, str) and len(part) > LONGEST_NOTES:
            yield f"contains a string of {len(part):,} characters"
        elif isinstance(part, tuple):
            if len(part) > _MAX_ITEMS:
                yield f"contains a list of {len(part):,} entries"
            else:
                pending += part
        elif isinstance(part, msgspec.Struct):
            pending += msgspec.structs.astuple(part)


def _basic_problems(vm: VirtualMachine) -> Iterator[str]:
    yield from _name_problems("its name", vm.name)
    if not 1 <= vm.vcpus <= MAX_VCPUS:
        yield f"has {vm.vcpus:,} processors, but a VM can have 1 to {MAX_VCPUS:,}"
    if vm.state not in (VmState.OFF, VmState.SAVED):
        yield f"is {label(vm.state)}, but only VMs that are off or saved can be imported"
    if vm.generation not in (1, 2):
        yield f"is a generation {vm.generation} VM, but only generations 1 and 2 exist"
    if not 0 <= vm.saved_bytes <= MAX_MEMORY or (vm.state is VmState.SAVED) != (vm.saved_bytes > 0):
        yield f"is {label(vm.state)} with {format_bytes(vm.saved_bytes)} of saved memory"
    if vm.assigned_bytes:
        yield "has memory assigned although it isn't running"
    if not 0 <= vm.scsi_controllers <= 4:
        yield f"has {vm.scsi_controllers} SCSI controllers, but a VM can have up to 4"
    if len(vm.adapters) > MAX_ADAPTERS:
        yield f"has {len(vm.adapters):,} network adapters"
    for adapter in vm.adapters[:MAX_ADAPTERS]:
        if len(adapter.name) > LONGEST_PATH or adapter.name != one_line(adapter.name) or len(adapter.mac) > 17:
            yield "has a network adapter with an invalid name or MAC address"
    if not 0 <= vm.clients.connections <= MAX_CONNECTIONS:
        yield f"has {vm.clients.connections:,} connections"


def _name_problems(subject: str, text: str) -> Iterator[str]:
    if not text.strip() or len(text) > LONGEST_NAME or text != one_line(text):
        yield (
            f"has an invalid name: {subject} is '{one_line(text)[:40]}', but a name must have 1 to {LONGEST_NAME} "
            "characters"
        )


def _memory_problems(memory: GuestMemory) -> Iterator[str]:
    settings = memory.settings
    for qualifier, size in (
        ("", settings.startup_bytes),
        ("least ", settings.least_bytes),
        ("most ", settings.most_bytes),
    ):
        if not MIN_MEMORY <= size <= MAX_MEMORY:
            yield f"has {format_bytes(max(0, size))} of {qualifier}memory, but a VM can have 1 MB to 240 TB"
    if not settings.least_bytes <= settings.startup_bytes <= settings.most_bytes:
        yield "has startup memory that is less than its minimum or more than its maximum"
    if not (5 <= settings.buffer_percent <= 2_000 and 0 <= settings.weight <= 10_000):
        yield "has an invalid memory buffer or memory weight"
    if not 0 <= memory.cold_zero_share <= 1:
        yield "has an invalid percentage of zero pages"
    if sum(max(0, region.size_bytes) for region in memory.regions) > max(settings.startup_bytes, settings.most_bytes):
        yield "has memory regions that are larger than its memory"
    for region in memory.regions:
        if not is_valid_region(region):
            yield f"has an invalid value in the memory region '{one_line(region.name)[:40]}'"


def _setting_problems(vm: VirtualMachine) -> Iterator[str]:
    out_of_range_text = out_of_range(vm)
    if out_of_range_text:
        yield f"has invalid values: {one_line(out_of_range_text)[:200]}"
    load = vm.load
    has_valid_shares = 0 <= load.disk_read_share <= 1 and 0 <= (load.cpu_at_write_rates or 0.0) < MAX_FIGURE
    if not has_valid_shares or load.disk_bytes_per_io <= 0 or not 1 <= vm.scheduling.weight <= 10_000:
        yield "has an invalid load or processor weight"
    if vm.usual_demand is not None:
        yield "has a played memory demand, which no export contains"
    policy = vm.failover
    hours = range(24)
    has_valid_limit = 0 <= (policy.most_failures or 0) <= MAX_FAILURES and 0 < policy.period_hours < MAX_FIGURE
    if not has_valid_limit or policy.from_hour not in hours or policy.to_hour not in hours:
        yield "has an invalid failover policy"
    if not 0 <= vm.start_delay_seconds < MAX_DELAY_SECONDS or len(vm.anti_affinity) > LONGEST_NAME:
        yield "has an invalid start delay or an invalid list of anti-affinity classes"


def _disk_list_problems(vm: VirtualMachine) -> Iterator[str]:
    if len(vm.disks) > MAX_DISKS:
        yield f"has {len(vm.disks):,} disks, but a VM can have up to {MAX_DISKS}"
        return
    slots = [disk.slot for disk in vm.disks]
    if len(set(slots)) != len(slots):
        yield "has two disks at the same controller location"
    all_disks = [*vm.disks, *(disk for snapshot in vm.snapshots[:MAX_SNAPSHOTS] for disk in snapshot.disks[:MAX_DISKS])]
    if len({(disk.path or disk.name).lower() for disk in all_disks}) != len(all_disks):
        yield "has two disks that use the same file"
    for disk in all_disks:
        yield from _disk_problems(disk)


def _disk_problems(disk: VirtualDisk) -> Iterator[str]:
    name = one_line(disk.name)[:60]
    texts = (disk.name, disk.path, disk.parent, disk.origin)
    if not disk.name.strip() or any(len(text) > LONGEST_PATH or text != one_line(text) for text in texts):
        yield f"has a disk '{name}' with an invalid name or path"
    if not 512 <= disk.size_bytes <= MAX_DISK_BYTES:
        yield f"has a disk '{name}' with {disk.size_bytes:,} bytes, but a disk must be 512 bytes to 64 TB"
    if not 0 <= disk.rewritten_bytes <= disk.file_bytes <= 2 * MAX_DISK_BYTES:
        yield f"has a disk '{name}' with a file of {disk.file_bytes:,} bytes"
    controllers, places = (2, 2) if disk.controller is Controller.IDE else (4, 64)
    if not (0 <= disk.controller_number < controllers and 0 <= disk.controller_location < places):
        yield f"has a disk '{name}' at an invalid controller location"
    if disk.kind is DiskKind.PHYSICAL:
        yield f"has a pass-through disk '{name}', which is a LUN of another cluster"
    if disk.contents is not None:
        yield from _partition_problems(disk.contents, disk.size_bytes, name)


def _partition_problems(contents: DiskContents, size_bytes: int, name: str) -> Iterator[str]:
    sizes = [partition.size_bytes for partition in contents.partitions]
    if len(sizes) > 128 or any(size <= 0 for size in sizes) or sum(sizes) > size_bytes:
        yield f"has partitions on '{name}' that don't fit on the disk"
    for partition in contents.partitions:
        letter = partition.letter
        has_valid_letter = not letter or (len(letter) == 1 and letter in LETTERS)
        if not has_valid_letter or not 0 <= partition.used_bytes <= size_bytes:
            yield f"has a partition with an invalid drive letter or size on '{name}'"


def _snapshot_tree_problems(vm: VirtualMachine) -> Iterator[str]:
    tree = vm.snapshots
    if len(tree) > MAX_SNAPSHOTS:
        yield f"has {len(tree):,} checkpoints (snapshots)"
        return
    known: set[int] = set()
    for snapshot in tree:
        has_valid_id = snapshot.id not in known and 1 <= snapshot.id <= vm.last_snapshot
        has_valid_parent = not snapshot.parent or (snapshot.parent in known and snapshot.parent < snapshot.id)
        if not has_valid_id or not has_valid_parent:
            yield f"has a checkpoint (snapshot) '{one_line(snapshot.name)[:40]}' with an invalid parent"
        known.add(snapshot.id)
        yield from _snapshot_problems(snapshot)
    if (vm.current_snapshot and vm.current_snapshot not in known) or not 0 <= vm.last_snapshot < 2**31:
        yield "is based on a checkpoint (snapshot) that is missing"


def _snapshot_problems(snapshot: Snapshot) -> Iterator[str]:
    yield from _name_problems("the name of a checkpoint (snapshot)", snapshot.name)
    has_valid_size = 1 <= snapshot.vcpus <= MAX_VCPUS and 0 <= snapshot.memory_bytes <= MAX_MEMORY
    if not has_valid_size or not 0 <= snapshot.taken_ns < 2**62:
        yield f"has a checkpoint (snapshot) '{one_line(snapshot.name)[:40]}' with an invalid value"
    if len(snapshot.disks) > MAX_DISKS:
        yield f"has a checkpoint (snapshot) with {len(snapshot.disks):,} disks"
    yield from _memory_problems(snapshot.memory)
    held = snapshot.held
    if held is not None:
        scheduling = held.scheduling
        has_valid_shares = 0 <= scheduling.reserve_percent <= 100 and 1 <= scheduling.limit_percent <= 100
        has_valid_scheduling = has_valid_shares and 1 <= scheduling.weight <= 10_000
        has_valid_devices = 0 <= held.scsi_controllers <= 4 and len(held.adapters) <= MAX_ADAPTERS
        if not has_valid_scheduling or not has_valid_devices:
            yield f"has a checkpoint (snapshot) '{one_line(snapshot.name)[:40]}' with invalid settings"


def with_value_blockers(vm: VirtualMachine, notes: ImportNotes, file: str) -> None:
    """Add a problem for every invalid value of the VM."""
    for text in invalid_values(vm):
        notes.block("impossible", f"{vm.name[:100]} {text}.", f"Correct it in {file}, or export the VM again.")
