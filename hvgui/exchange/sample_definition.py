"""The TOML of a sample cluster, as types; `sample_building` turns it into records.

Sizes, rates and times are written with units (`4 GB`, `1 Gbit/s`). References are names. A sample either lists its
nodes and VMs, or has a `[generate]` table and is generated.
"""

from __future__ import annotations

import msgspec

from hvgui.cluster.load import LoadCurve
from hvgui.cluster.load_watch import WatchMode
from hvgui.cluster.machines import VmState
from hvgui.cluster.memory import WritePattern
from hvgui.cluster.surroundings import MachineRole


class GenerateTable(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A sample that is generated: see hvgui.exchange.generated."""

    nodes: int
    vms: int
    link: str = "1 Gbit/s"


class NodeTable(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A node. `processor` is a name from hvgui.exchange.hardware."""

    name: str
    address: str
    """Its address on the first network. Its other addresses have the same last two octets."""
    memory: str
    processor: str
    root_reserve: str = "2 GB"
    manufacturer: str = ""
    model: str = ""
    domain: str | None = None
    """Its domain, if that differs from the cluster's. Empty: it isn't joined to a domain."""
    system_drive: str = "C:"
    hardware_virtualisation: bool = True
    site: str = ""
    rack: str = ""


class NetworkTable(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A network. Every node is connected to it at the same speed."""

    name: str
    address: str
    role: str = "cluster and client"
    gateway: bool = False
    metric: int = 1000
    speed: str = "1 Gbit/s"


class SanTable(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A SAN. The first one holds all LUNs that name no other."""

    name: str
    rate: str
    iops: float = 20_000.0
    latency: str = "0.5 ms"
    network: str = ""
    """The network that iSCSI shares with the cluster. Empty: a dedicated network."""
    site: str = ""
    """The site that it fails with. Empty: it survives the loss of any site."""


class VolumeTable(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A Cluster Shared Volume and the LUN under it."""

    name: str
    size: str
    coordinator: str
    san: str = ""
    """Empty: the first one."""


class LunTable(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """An unused LUN."""

    name: str
    size: str


class MachineTable(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A computer outside the cluster, on one of its networks."""

    name: str
    role: MachineRole
    network: str
    address: str = ""


class WatchTable(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Load balancing, as it is set when the sample is opened."""

    mode: WatchMode
    aggressiveness: int = 3
    window: str = "5 min"
    processors_limit: float = 0.85


class RegionTable(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """An explicit memory region that replaces the regions of the VM's kind."""

    name: str
    size: str
    write: str = "0"
    pattern: WritePattern = WritePattern.RANDOM
    zero_share: float = 0.0


class VideoTable(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A player that streams a video from the VM."""

    rate: str
    buffer: str = "2 s"


class VmTable(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A VM. Omitted values come from its kind."""

    name: str
    kind: str
    owner: str
    memory: str
    vcpus: int
    volume: str = ""
    """Empty: on the owner's own disk, unless the VM has a LUN."""
    own_lun: bool = False
    """Whether its disks are on a dedicated LUN."""
    system_disk: str = "60 GB"
    data_disk: str = ""
    guest: str = ""
    state: VmState = VmState.RUNNING
    dynamic_maximum: str = ""
    regions: tuple[RegionTable, ...] | None = None
    cold_zero_share: float | None = None
    cpu_factor: float = 1.0
    cpu: LoadCurve | None = None
    """An explicit load that replaces the load of the VM's kind."""
    memory_demand: LoadCurve | None = None
    """An explicit memory demand, as a share of its startup memory."""
    is_steady: bool = False
    """Whether its load is constant all day, so that the sample behaves the same at any hour."""
    integration_components: bool = True
    processor_compatibility: bool = False
    connections: int | None = None
    guest_cluster: bool = False
    video: VideoTable | None = None
    clustered: bool = True
    possible_owners: tuple[str, ...] | None = None
    preferred_owners: tuple[str, ...] = ()
    anti_affinity: tuple[str, ...] = ()
    priority: str = ""
    notes: str = ""
    tags: tuple[str, ...] = ()


class SampleDefinition(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One file of `resources/samples`."""

    title: str
    description: str
    order: int
    """Its position in the welcome menu."""
    cluster: str
    domain: str
    profile: str
    generate: GenerateTable | None = None
    node: tuple[NodeTable, ...] = ()
    network: tuple[NetworkTable, ...] = ()
    san: SanTable | tuple[SanTable, ...] | None = None
    volume: tuple[VolumeTable, ...] = ()
    lun: tuple[LunTable, ...] = ()
    switch: str = ""
    """The physical switch that connects all computers, if the sample shows it."""
    machine: tuple[MachineTable, ...] = ()
    load_watch: WatchTable | None = None
    witness: bool = False
    vm: tuple[VmTable, ...] = ()
