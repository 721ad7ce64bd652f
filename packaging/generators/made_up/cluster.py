"""What a made-up cluster consists of."""

import enum
import uuid
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, NamedTuple

MIB = 2**20
GIB = 2**30
TIB = 2**40
Json = dict[str, Any]


class Release(NamedTuple):
    """A release of Windows Server."""

    name: str
    version: str
    functional_level: int
    """0 before there were any."""
    vm_version: str


RELEASES = {
    release.name: release
    for release in (
        Release("2008 R2", "6.1.7601", 0, ""),
        Release("2012", "6.2.9200", 0, "4.0"),
        Release("2012 R2", "6.3.9600", 8, "5.0"),
        Release("2016", "10.0.14393", 9, "8.0"),
        Release("2019", "10.0.17763", 10, "9.0"),
        Release("2022", "10.0.20348", 11, "10.0"),
        Release("2025", "10.0.26100", 12, "12.0"),
    )
}


class Cpu(NamedTuple):
    """A processor as Windows names it."""

    name: str
    manufacturer: str
    cores: int
    threads_per_core: int = 2


class Rhythm(enum.Enum):
    """When a VM is busy."""

    STEADY = enum.auto()
    OFFICE = enum.auto()
    NIGHTLY = enum.auto()
    SATURDAY_NIGHT = enum.auto()


@dataclass
class Host:
    """A node."""

    name: str
    cpu: Cpu
    memory_bytes: int
    release: Release
    sockets: int = 2
    updates: tuple[str, ...] = ()
    state: str = "Up"
    manufacturer: str = ""
    model: str = ""
    drives: list[str] = field(default_factory=list)
    """The OperationalStatus of each of its drives in the pool."""

    @property
    def logical_processors(self) -> int:
        """The number of logical processors."""
        return self.sockets * self.cpu.cores * self.cpu.threads_per_core


@dataclass
class Volume:
    """A Cluster Shared Volume."""

    name: str
    size_bytes: int
    other_bytes: int = 0
    """What is used apart from the files of VMs."""
    growth_bytes_per_day: float = 0.0


class Disk(NamedTuple):
    """A virtual disk. Without a volume, it is on a local drive of the node."""

    volume: Volume | None
    size_bytes: int
    file_bytes: int


class Checkpoint(NamedTuple):
    """A checkpoint, and how much of each disk was written since."""

    name: str
    created: datetime
    written_share: float

    def file_bytes(self, disk: Disk) -> int:
        """Return the size of the file that holds what was written to a disk."""
        return int(disk.size_bytes * self.written_share) // MIB * MIB


@dataclass
class Vm:
    """A VM. Its loads are those of its busy hours."""

    name: str
    guid: str
    host: Host
    vcpus: int
    memory_bytes: int
    """With Dynamic Memory, the maximum."""
    disks: list[Disk]
    rhythm: Rhythm = Rhythm.OFFICE
    cpu_share: float = 0.2
    iops: float = 100.0
    network_bytes_per_second: float = 500_000.0
    is_dynamic: bool = False
    state: str = "Running"
    priority: int = 2000
    is_clustered: bool = True
    checkpoints: list[Checkpoint] = field(default_factory=list)
    properties: Json = field(default_factory=dict)
    """Further properties of Get-VM."""
    role: Json = field(default_factory=dict)
    """Further properties of Get-ClusterGroup."""

    @property
    def is_running(self) -> bool:
        """Whether the VM runs."""
        return self.state == "Running"


@dataclass
class MadeUpCluster:
    """A cluster at the moment when the collector runs, which is given in its local time."""

    name: str
    domain: str
    collected: datetime
    hosts: list[Host]
    volumes: list[Volume]
    vms: list[Vm]
    drive_bytes: int = 0
    """The size of each drive of the pool. 0: the volumes are on a SAN."""
    witness: str = ""
    """`disk`, `share`, `cloud`, or none."""
    migration_bits_per_second: int = 10**10

    @property
    def release(self) -> Release:
        """The oldest release of its nodes."""
        return min((host.release for host in self.hosts), key=list(RELEASES.values()).index)

    @property
    def copies(self) -> int:
        """How often the pool stores each byte."""
        return 3 if len(self.hosts) > 2 else 2

    @property
    def pool_bytes(self) -> int:
        """The size of all drives."""
        return self.drive_bytes * sum(len(host.drives) for host in self.hosts)

    def used_bytes(self, volume: Volume) -> int:
        """Return how much of a volume is used."""
        files = (
            disk.file_bytes + sum(checkpoint.file_bytes(disk) for checkpoint in vm.checkpoints)
            for vm in self.vms
            for disk in vm.disks
            if disk.volume is volume
        )
        return volume.other_bytes + sum(files)

    def running_on(self, host: Host) -> list[Vm]:
        """Return the VMs that run on a node."""
        return [vm for vm in self.vms if vm.host is host and vm.is_running]


def guid_of(*words: object) -> str:
    """Return an ID that depends only on the words."""
    return str(uuid.uuid5(uuid.NAMESPACE_OID, repr(words)))
