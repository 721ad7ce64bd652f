"""Virtual machines and hosts as a table lists them, before they are a cluster."""

from __future__ import annotations

import msgspec

from hvgui.cluster.events import Level
from hvgui.cluster.units import MIB, TIB
from hvgui.exchange.findings import Finding, Findings

PLAUSIBLE_MEMORY_BYTES = range(32 * MIB, 2 * TIB + 1)
PLAUSIBLE_DISK_BYTES = range(MIB * 128, 64 * TIB + 1)
"""The plausible range for a typical VM. Outside it, a wrong unit is more likely."""


class ListedDisk(msgspec.Struct, frozen=True, gc=False):
    """A disk. `used_bytes` is the space that it takes up on the storage."""

    size_bytes: int
    used_bytes: int
    is_thin: bool = True


class ListedVm(msgspec.Struct, frozen=True, gc=False):
    """A VM."""

    name: str
    vcpus: int
    memory_bytes: int
    disks: tuple[ListedDisk, ...] = ()
    cluster: str = ""
    """Where it runs today; empty: the table doesn't say."""
    host: str = ""
    system: str = ""
    """Its guest's operating system; empty: not given."""
    networks: tuple[str, ...] = ()
    guid: str = ""
    generation: int = 1
    """2: its firmware is UEFI."""
    is_on: bool = True
    is_template: bool = False
    busy_share: float | None = None
    """How much of its processors it uses (0..1)."""
    used_memory_bytes: int | None = None
    """The memory that its guest uses."""
    is_memory_known: bool = True
    """False: its memory is assumed or implausible, so it is unknown whether the VM fits."""

    @property
    def runs(self) -> bool:
        """Whether it's running."""
        return self.is_on and not self.is_template

    @property
    def disk_bytes(self) -> int:
        """Return the maximum total size of its disks."""
        return sum(disk.size_bytes for disk in self.disks)


class ListedHost(msgspec.Struct, frozen=True, gc=False):
    """A server that runs VMs today."""

    name: str
    cluster: str
    model: str
    sockets: int
    cores_per_socket: int
    threads_per_core: int
    memory_bytes: int
    manufacturer: str = ""
    server: str = ""


class ListedDatastore(msgspec.Struct, frozen=True, gc=False):
    """Storage of the existing hosts."""

    name: str
    capacity_bytes: int
    hosts: tuple[str, ...] = ()
    host_count: int = 0
    """How many hosts can access it. 0: not given."""


class ColumnUse(msgspec.Struct, frozen=True, gc=False):
    """A column of a table. Without a heading, it stands for a whole sheet that wasn't read."""

    sheet: str
    heading: str
    used_as: str = ""
    """Empty: it isn't used."""


class TableQuestion(msgspec.Struct, frozen=True):
    """Something in a table that can mean several things."""

    subject: str
    """What the question is about, such as a heading. Answers are keyed by it."""
    sentence: str
    options: tuple[str, ...]
    answer: str
    """What was answered or assumed. Empty: nothing can be assumed."""
    is_answered: bool = False


def note_implausible(vm: ListedVm, findings: Findings) -> ListedVm:
    """Return the VM, marked if its memory is too small to be true. Too much can't lead to a wrong "it fits"."""
    if vm.memory_bytes >= PLAUSIBLE_MEMORY_BYTES.start:
        return vm
    findings.assumed("The VM has less than 32 MB of memory, which is unlikely. Check the unit.", vm.name, Level.WARNING)
    return msgspec.structs.replace(vm, is_memory_known=False)


class MachineList(msgspec.Struct, frozen=True):
    """Everything that was read from a table."""

    source: str
    """The name of the file or folder."""
    vms: tuple[ListedVm, ...]
    hosts: tuple[ListedHost, ...] = ()
    storage_bytes: int = 0
    """Capacity of all datastores that several hosts can access; 0: not given."""
    findings: tuple[Finding, ...] = ()
    datastores: tuple[ListedDatastore, ...] = ()
    columns: tuple[ColumnUse, ...] = ()
    questions: tuple[TableQuestion, ...] = ()

    @property
    def clusters(self) -> tuple[str, ...]:
        """Return the names of its VMs' clusters, with an empty text for VMs outside any cluster."""
        return tuple(sorted({vm.cluster for vm in self.vms}, key=str.casefold))
