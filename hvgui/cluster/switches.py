"""Virtual switches: what the network adapters of VMs are connected to."""

from __future__ import annotations

import enum

import msgspec

from hvgui.cluster.ids import NetworkId, NodeId


class SwitchKind(enum.Enum):
    """The type of a virtual switch, as Hyper-V Manager shows it."""

    EXTERNAL = "external"
    """VMs, the host and a physical network."""
    INTERNAL = "internal"
    """VMs of one host, and the host."""
    PRIVATE = "private"
    """VMs of one host."""


class VirtualSwitch(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The virtual switches of one name. A VM moves only to nodes that have a switch of that name.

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
