"""Requests that configure networks and storage: roles, addresses, latencies, and which nodes can access a LUN."""

from __future__ import annotations

import ipaddress

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NetworkId, NodeId
from hvgui.cluster.networks import NetworkRole
from hvgui.cluster.slow_storage import USUAL_LATENCY_SECONDS
from hvgui.cluster.storage import Lun, San
from hvgui.cluster.units import format_seconds
from hvgui.requests.faults import LinkRequest
from hvgui.requests.network_faults import network_name
from hvgui.requests.powershell import comment, get
from hvgui.requests.problems import Problem, warning
from hvgui.requests.request import Request, node_name, node_names
from hvgui.requests.storage_faults import LunRequest, SanRequest
from hvgui.requests.storage_losses import loss_warnings, vms_above, vms_on_san
from hvgui.requests.storage_names import lun_name, san_name

MOST_LATENCY_SECONDS = 10.0
"""Longer than any timeout."""
ROLES = {
    NetworkRole.NONE: "no cluster communication",
    NetworkRole.CLUSTER_ONLY: "cluster communication only",
    NetworkRole.CLUSTER_AND_CLIENT: "cluster communication and client access",
}
"""A description of the traffic that each network role allows."""


class SetNetworkRole(Request, frozen=True, tag="set-network-role"):
    """Set which traffic a cluster network allows."""

    network: NetworkId
    role: NetworkRole

    def title(self, cluster: Cluster) -> str:
        return f"Use {network_name(cluster, self.network)} for {ROLES[self.role]}"

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        network = cluster.networks.get(self.network)
        if network is None:
            return (Problem("no-such-network", f"{network_name(cluster, self.network)} wasn't found in this cluster."),)
        if network.role is self.role:
            return (Problem("so-already", f"{network.name} is already used for {ROLES[self.role]}."),)
        others = (one for one in cluster.networks.values() if one.id != self.network)
        if self.role is NetworkRole.NONE and all(one.role is NetworkRole.NONE for one in others):
            text = (
                f"No other network allows cluster communication. Without {network.name}, the nodes can't communicate."
            )
            return (warning("last-network", text),)
        return ()

    def powershell(self, cluster: Cluster) -> str:
        return f"({get('Get-ClusterNetwork', network_name(cluster, self.network))}).Role = {int(self.role)}"


class SetAddress(LinkRequest, frozen=True, tag="set-address"):
    """Set the address of a node on a network."""

    address: str

    def title(self, cluster: Cluster) -> str:
        return f"Set the address of {self.place(cluster)} to {self.address or 'none'}"

    def link_problems(self, cluster: Cluster, *, up: bool) -> tuple[Problem, ...]:
        del up
        if self.address and not _is_address(self.address):
            text = f"'{self.address[:40]}' isn't a valid IPv4 address."
            return (
                Problem("no-address", text, "Enter an address such as 10.0.0.21, or leave the field empty for none."),
            )
        if cluster.links[(self.node, self.network)].address == self.address:
            return (Problem("so-already", f"{node_name(cluster, self.node)} already has this address."),)
        same = [
            node_name(cluster, link.node)
            for link in cluster.links.values()
            if self.address and link.address == self.address and link.node != self.node
        ]
        return (warning("conflict", f"{same[0]} also has the address {self.address}."),) if same else ()

    def powershell(self, cluster: Cluster) -> str:
        text = f"On {node_name(cluster, self.node)}, give the adapter to {network_name(cluster, self.network)}"
        return comment(f"{text} the address {self.address}.")


def _is_address(text: str) -> bool:
    try:
        ipaddress.IPv4Address(text)
    except ValueError:
        return False
    return True


class SetLinkLatency(LinkRequest, frozen=True, tag="set-link-latency"):
    """Set how long packets take over the link between a node and a network."""

    cmdlet = "# No cmdlet changes the latency of {place}."

    latency_seconds: float
    """One way."""

    def title(self, cluster: Cluster) -> str:
        return f"Set the latency of {self.place(cluster)} to {format_seconds(self.latency_seconds)}"

    def link_problems(self, cluster: Cluster, *, up: bool) -> tuple[Problem, ...]:
        del up
        return _latency_problems(self.latency_seconds)


def _latency_problems(seconds: float) -> tuple[Problem, ...]:
    if 0.0 <= seconds <= MOST_LATENCY_SECONDS:
        return ()
    return (Problem("latency", f"The latency must be between 0 and {MOST_LATENCY_SECONDS:g} seconds."),)


class SetSanLatency(SanRequest, frozen=True, tag="set-san-latency"):
    """Set how long a storage system takes to answer."""

    cmdlet = "# No cmdlet changes the latency of {san}."

    latency_seconds: float
    """The latency of one operation on an idle system."""

    def title(self, cluster: Cluster) -> str:
        return f"Set the latency of {san_name(cluster, self.san)} to {format_seconds(self.latency_seconds)}"

    def san_problems(self, cluster: Cluster, san: San) -> tuple[Problem, ...]:
        del cluster
        found = _latency_problems(self.latency_seconds)
        if found or self.latency_seconds <= USUAL_LATENCY_SECONDS:
            return found
        text = f"Virtual machines on {san.name} will start, save and migrate more slowly, and copies will take longer."
        return (warning("slow-storage", text),)


class SetSanNetwork(SanRequest, frozen=True, tag="set-san-network"):
    """Set the network over which the nodes access an iSCSI target: a cluster network, or a separate one."""

    cmdlet = "# on each node: connect the iSCSI initiator to {san} over the adapters of that network"

    network: NetworkId | None = None
    """None: a network that carries nothing else."""

    def title(self, cluster: Cluster) -> str:
        name = "a dedicated network" if self.network is None else network_name(cluster, self.network)
        return f"Connect {san_name(cluster, self.san)} over {name}"

    def san_problems(self, cluster: Cluster, san: San) -> tuple[Problem, ...]:
        if self.network is not None and self.network not in cluster.networks:
            return (Problem("no-such-network", f"{network_name(cluster, self.network)} wasn't found in this cluster."),)
        if san.network == self.network:
            return (Problem("so-already", f"The nodes already access {san.name} over this network."),)
        if self.network is None:
            return ()
        return loss_warnings(cluster, vms_on_san(cluster, san.id), replace(san, network=self.network))


class SetReservations(SanRequest, frozen=True, tag="set-reservations"):
    """Set whether a storage system supports SCSI-3 persistent reservations, which a cluster needs."""

    cmdlet = "# In the management of {san}, set SCSI-3 persistent reservations."

    supported: bool

    def title(self, cluster: Cluster) -> str:
        return f"Turn {'on' if self.supported else 'off'} persistent reservations of {san_name(cluster, self.san)}"

    def san_problems(self, cluster: Cluster, san: San) -> tuple[Problem, ...]:
        del cluster
        if san.persistent_reservations == self.supported:
            return (
                Problem(
                    "so-already",
                    f"Persistent reservations of {san.name} are already {'on' if self.supported else 'off'}.",
                ),
            )
        return ()


class PresentLun(LunRequest, frozen=True, tag="present-lun"):
    """Set the nodes to which a storage system presents a LUN (LUN masking)."""

    cmdlet = "# In the management of the SAN, present {lun} to the nodes. Then run Update-HostStorageCache on each."

    nodes: tuple[NodeId, ...] | None = None
    """None: all nodes, including future ones."""

    def title(self, cluster: Cluster) -> str:
        whom = "all nodes" if self.nodes is None else node_names(cluster, self.nodes) or "no node"
        return f"Present {lun_name(cluster, self.lun)} to {whom}"

    def lun_problems(self, cluster: Cluster, lun: Lun) -> tuple[Problem, ...]:
        unknown = [node for node in self.nodes or () if node not in cluster.nodes]
        if unknown:
            return (Problem("no-such-node", f"{node_name(cluster, unknown[0])} wasn't found in this cluster."),)
        wanted = None if self.nodes is None else tuple(sorted(set(self.nodes)))
        if wanted == lun.paths:
            return (Problem("so-already", f"{lun.name} is already presented to exactly these nodes."),)
        return loss_warnings(cluster, vms_above(cluster, lun.id), replace(lun, paths=wanted))
