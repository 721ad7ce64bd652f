"""Nodes: the physical servers of a cluster, and their Windows installations."""

import enum

import msgspec

from hvgui.cluster.releases.processors import Processor
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId, WordedState
from hvgui.cluster.values.units import GIB

MIN_NODE_BYTES = 2 * GIB
"""The minimum memory of a cluster server."""

NODE_BOOT_SECONDS = 180.0
"""From the power button to a node that has joined its cluster: a server of 2009 checks its memory first."""


class NodeState(WordedState):
    """The state of a node, as Failover Cluster Manager shows it."""

    UP = "up"
    DOWN = "down"
    PAUSED = "paused"
    JOINING = "joining"
    ISOLATED = "isolated"


STATE_WORDS: dict[enum.Enum, str] = {
    NodeState.UP: "up",
    NodeState.DOWN: "down",
    NodeState.PAUSED: "paused",
    NodeState.JOINING: "joining the cluster",
    NodeState.ISOLATED: "isolated",
}
"""Each state inside a sentence; see also `labels.label`."""


class ServiceState(enum.Enum):
    """The state of a node's Cluster service, which can stop while the server keeps running."""

    RUNNING = "running"
    """For a node that is down, this means that the service starts automatically with the node."""
    HUNG = "hung"
    """The service isn't responding. Heartbeats come from the kernel and continue until the kernel notices."""
    STOPPED = "stopped"
    """A user has stopped it. Together with `NodeState.DOWN`, this means that the node itself has power."""
    CRASHED = "crashed"
    """The service has ended unexpectedly. Windows starts it again a minute later; until then its node is ISOLATED."""


class DrainState(enum.Enum):
    """The state of a node's drain."""

    NONE = "none"
    IN_PROGRESS = "in progress"
    COMPLETED = "completed"
    FAILED = "failed"


class InstallationOption(enum.Enum):
    """Whether Windows was installed in full or as Server Core. All nodes of a cluster need the same option."""

    FULL = "full"
    CORE = "core"


class Installation(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The Windows installation of one node."""

    system: str = ""
    """Name of the operating system; empty: that of the cluster's platform."""
    service_pack: str = ""
    option: InstallationOption = InstallationOption.FULL
    architecture: str = "x64"
    updates: tuple[str, ...] = ()
    """Software updates that are installed: `KB976902`."""
    unsigned_drivers: tuple[str, ...] = ()
    """Files of drivers that carry no signature: `oldnic.sys`."""
    stopped_services: tuple[str, ...] = ()
    """Services that a cluster node needs but that aren't running: `Remote Registry`."""
    cluster_service_automatic: bool = True
    """Whether the cluster service starts with Windows."""
    memory_dump: bool = True
    """Whether a memory dump is written when Windows stops with an error."""
    firewall_open: bool = True
    """Whether the firewall lets the cluster's own traffic through (UDP 3343 and the rules beside it)."""

    @property
    def release(self) -> str:
        """Return the operating system and service pack as one string, if known."""
        return " ".join(part for part in (self.system, self.service_pack) if part)


class NumaNode(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """One NUMA node of a server."""

    memory_bytes: int
    logical_processors: int = 0
    """0: that wasn't read."""


class Node(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A physical server, usually a member of the cluster."""

    id: NodeId
    name: str
    state: NodeState = NodeState.UP
    processor: Processor = Processor()
    memory_bytes: int = 32 * GIB
    root_reserve_bytes: int = 2 * GIB
    """What the parent partition keeps for itself."""
    live_migrations: int | None = None
    """Maximum simultaneous live migrations. None: the profile's default."""
    domain: str = ""
    system_drive: str = "C:"
    manufacturer: str = ""
    model: str = ""
    service: ServiceState = ServiceState.RUNNING
    is_unnoticed: bool = False
    """Whether the node has failed and the cluster doesn't know yet, because its heartbeats have only just stopped."""
    has_vote: bool = True
    """Dynamic quorum: False while its vote is withdrawn."""
    is_member: bool = True
    """False: a server that has been evicted, or never was added."""
    resumes_paused: bool = False
    """The node was paused when it left, and is paused when it comes back."""
    drain: DrainState = DrainState.NONE
    hardware_virtualisation: bool = True
    """Whether Intel VT or AMD-V is present and turned on in the firmware. Without it, Hyper-V can't start VMs."""
    installation: Installation = Installation()
    silent_since_ns: int | None = None
    """Since when the rest of the cluster has missed its heartbeats. None: they arrive, or the node was removed."""
    virtualisation_at_start: bool | None = None
    """A changed firmware setting, which takes effect at the node's next start. None: no change."""
    blocks_cluster_traffic: bool = False
    """The node's firewall lets no heartbeats through, in or out."""
    set_up_wrongly: tuple[str, ...] = ()
    """Deliberate misconfigurations: see `misconfigurations`."""
    saving_since_ns: int | None = None
    """Since when the node has been off to save power. None: it is on, or off for another reason."""
    isolated_since_ns: int | None = None
    """Since when the cluster has considered it isolated, so that its VMs stay on it (see `failover`).

    None: it isn't isolated. Its state is then ISOLATED, or DOWN if it has no power, which the other nodes can't tell
    apart. Negative: it began so long before the simulation that is made of this record.
    """
    isolations_ns: tuple[int, ...] = ()
    """The times at which the others lost communication with it, isolated or not, that still count for a quarantine."""
    quarantined_until_ns: int | None = None
    """Until when the node is excluded from the cluster, except to move its VMs away. None: it isn't quarantined.

    Negative, only in the record for a new simulation: the quarantine began so long before that.
    """
    site: str = ""
    """The site (fault domain) that it is in; empty: it has none."""
    rack: str = ""
    """The rack within its site."""
    chassis: str = ""
    """The enclosure of blades within its rack."""
    gpu_count: int = 0
    """Graphics processors that it has for VMs."""
    gpu_name: str = ""
    """The make and model of the node's graphics processors."""
    gpu_partitions: int = 0
    """Parts into which each of them is divided; 0: VMs get them whole."""
    migration_networks: tuple[NetworkId, ...] | None = None
    """Networks of the cluster over which the host accepts live migrations (`Get-VMMigrationNetwork`); None: any."""
    may_vote: bool = True
    """False: an administrator has removed its vote (`NodeWeight` 0), and dynamic quorum doesn't give it one either."""
    drained_vms: tuple[VmId, ...] = ()
    """The clustered VMs that it had when it was drained, until it's resumed: these can fail back. Some may have been
    deleted since."""
    paths_per_lun: tuple[int, ...] = ()
    """How many MPIO paths it had to each LUN when it was read, the fewest first. They are only shown."""
    tpm_certificates: tuple[str, ...] | None = None
    """The thumbprints of the certificates for virtual TPMs whose private keys it has. None: any TPM works here."""
    virtual_sans: tuple[str, ...] | None = None
    """The node's virtual Fibre Channel SANs that have a port. None: it has any that a VM needs."""
    unanswered_since_ns: int | None = None
    """A node of a followed cluster whose Hyper-V is silent: when it answered last. Its VMs are as they were then."""
    numa_nodes: tuple[NumaNode, ...] = ()
    """Empty: they weren't read. See `rules/numa.py`."""
    numa_spanning: bool | None = None
    """Whether a VM can use several NUMA nodes. None: that wasn't read, and it can in the lab."""
    is_in_workgroup: bool | None = None
    """None: that wasn't read."""
    was_paused_for_stop: bool = False
    """A script drains it before its Cluster service stops. So the real node joins paused, and has to be resumed."""
    default_disk_folder: str = ""
    """Hyper-V's default folder for virtual disks, which can also be on shared storage. Empty: it wasn't read."""
    default_vm_folder: str = ""
    """Hyper-V's default folder for the configurations of VMs. Empty: it wasn't read."""
    own_load_processors: float = 0.0
    """How many logical processors the host itself keeps busy on average: what was measured beyond its VMs' loads."""
    own_load_by_hour: tuple[float, ...] = ()
    """The host's own load in each hour of the lab's week. Empty: only the average is known."""

    @property
    def place(self) -> str:
        """Return the node's site, rack and chassis names, separated by commas."""
        return ", ".join(filter(None, (self.site, self.rack, self.chassis)))

    @property
    def is_up(self) -> bool:
        """Return whether the node is in the cluster and can run VMs. A paused one counts."""
        return self.state._value_ in ("up", "paused")  # by value, which is quicker: it's asked very often

    @property
    def has_power(self) -> bool:
        """Return whether the server is running, in the cluster or not. If so, it can run nonclustered VMs."""
        stopped = self.state is NodeState.DOWN and self.service is ServiceState.STOPPED
        return self.is_up or self.state is NodeState.ISOLATED or stopped

    @property
    def saves_power(self) -> bool:
        """Return whether power optimization has turned the node off. It's turned on again when it's needed."""
        return self.saving_since_ns is not None and self.state is NodeState.DOWN and not self.has_power

    @property
    def is_starting(self) -> bool:
        """Return whether the server is starting."""
        return self.state is NodeState.JOINING

    @property
    def state_text(self) -> str:
        """Return the node's state for sentences, such as `down`."""
        if self.saves_power:
            return "turned off by power optimization"
        return STATE_WORDS[self.state]

    @property
    def takes_vms(self) -> bool:
        """Return whether the cluster can move VMs to the node."""
        return self.state._value_ == "up" and self.service._value_ == "running"  # by value, which is quicker

    @property
    def is_losing_vms(self) -> bool:
        """Return whether the cluster is draining the node, or will fail its VMs over unless it answers again."""
        is_missed = self.is_unnoticed or self.silent_since_ns is not None or self.isolated_since_ns is not None
        return is_missed or self.drain is DrainState.IN_PROGRESS

    @property
    def fate(self) -> str:
        """Return what happened to the node, for sentences about VMs that failed with it."""
        return "left the cluster" if self.has_power else "failed"

    @property
    def own_load_share(self) -> float:
        """Return the share of its processors that the host itself uses on average."""
        return min(1.0, self.own_load_processors / self.processor.logical)

    @property
    def memory_for_vms_bytes(self) -> int:
        """Return the physical memory without the parent partition's reserve."""
        return max(0, self.memory_bytes - self.root_reserve_bytes)
