"""Cluster networks, the links of nodes, virtual switches, and the machines around the cluster.

The physical switch, the domain controller and the clients aren't simulated. They are shown on the network map, and a
lab that names its switch also reports how that switch learns where a VM is.
"""

import enum

import msgspec

from hvgui.cluster.values.ids import NetworkId, NodeId

GOODPUT_SHARE = 1448 / 1538
"""Share of an Ethernet link's bits that TCP's payload gets with 1,500 byte frames: 1,448 of 1,538 bytes on the wire
(preamble 8, header 14, IP 20, TCP 32 with time stamps, check sum 4, gap 12). 1 Gbit/s carries 117.7 MB/s."""

GIGABIT = 125_000_000.0
"""1 Gbit/s in bytes per second."""

SLOW_LINK = 0.9 * GIGABIT
"""A slower link causes a warning for live migration, because one gigabit is the recommended minimum."""


class NetworkRole(enum.IntEnum):
    """Which traffic a cluster network allows (`Role` of Get-ClusterNetwork)."""

    NONE = 0
    CLUSTER_ONLY = 1
    CLUSTER_AND_CLIENT = 3


class Network(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A cluster network."""

    id: NetworkId
    name: str
    role: NetworkRole = NetworkRole.CLUSTER_AND_CLIENT
    has_gateway: bool = False
    metric: int = 1000
    """The cluster prefers the lowest metric for its own (CSV) traffic. Live migration uses that network last."""
    address: str = ""
    partition: tuple[tuple[NodeId, ...], ...] = ()
    """Groups of nodes that a switch failure separates from each other. Nodes in no group form one more group."""
    heartbeat_loss: float = 0.0
    """Share (0..1) of the heartbeats on it that are lost or arrive damaged."""
    is_reported_partitioned: bool = False
    """An inventory says that it's partitioned. It doesn't say between which nodes, so that isn't simulated."""

    def separates(self, one: NodeId, other: NodeId) -> bool:
        """Return whether a partition of the network separates two nodes."""
        return bool(self.partition) and self.group_of(one) != self.group_of(other)

    def group_of(self, node: NodeId) -> int:
        """Return a node's group in a partition. -1: the group of all nodes that aren't named in any."""
        return next((number for number, group in enumerate(self.partition) if node in group), -1)


class Link(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The connection of a node to a network: adapter, cable and switch port, with the same speed in both directions."""

    node: NodeId
    network: NetworkId
    bytes_per_second: float = GIGABIT
    """Nominal speed, one way; payload gets `GOODPUT_SHARE` of it."""
    latency_seconds: float = 0.0001
    up: bool = True
    adapter: str = ""
    address: str = ""
    heartbeat_loss: float = 0.0
    """Share (0..1) of the heartbeats over it that are lost or arrive damaged, in either direction."""

    @property
    def key(self) -> tuple[NodeId, NetworkId]:
        """Return what identifies the link in a cluster."""
        return (self.node, self.network)

    @property
    def goodput_bytes_per_second(self) -> float:
        """Return how much data TCP transfers each way, without protocol overhead. 0 while the link is down."""
        return self.bytes_per_second * GOODPUT_SHARE if self.up else 0.0


class SwitchKind(enum.Enum):
    """The type of a virtual switch, as Hyper-V Manager shows it."""

    EXTERNAL = "external"
    """VMs, the host and a physical network."""
    INTERNAL = "internal"
    """VMs of one host, and the host."""
    PRIVATE = "private"
    """VMs of one host."""


class VirtualSwitch(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The virtual switches that share a name. A VM can only move to nodes that have a switch with that name.

    Each network starts with an external switch of the same name on every node. That switch only gets a record once it
    has been changed.
    """

    name: str
    kind: SwitchKind = SwitchKind.EXTERNAL
    network: NetworkId | None = None
    """The cluster network that an external switch is bound to."""
    nodes: tuple[NodeId, ...] | None = None
    """The nodes that have it. None: all. Empty: the switch was removed."""
    team: tuple[str, ...] = ()
    """Physical adapters that an external switch uses together; empty: the one of each node's link."""
    host_shares: bool = True
    """Whether the host uses the physical adapter as well."""
    host_vlan: int = 0
    """The VLAN of the host's own adapter on it; 0: untagged."""

    @property
    def key(self) -> str:
        """Return what identifies the switch in a cluster."""
        return self.name

    def is_on(self, node: NodeId) -> bool:
        """Return whether a node has this switch."""
        return self.nodes is None or node in self.nodes


class MachineRole(enum.Enum):
    """The purpose of a computer outside the cluster."""

    DOMAIN_CONTROLLER = "domain controller"
    CLIENT = "client"


class OutsideMachine(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A computer that is connected to one of the cluster's networks and isn't a member."""

    name: str
    role: MachineRole
    network: NetworkId
    address: str = ""


class LabSurroundings(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The physical switch and the computers outside the cluster. Empty if they are unknown."""

    switch: str = ""
    """The physical switch that connects everything. With a name, its table of addresses can be seen."""
    machines: tuple[OutsideMachine, ...] = ()
