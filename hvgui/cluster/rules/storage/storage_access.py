"""How each node can access each LUN, Cluster Shared Volume and shared disk, and what a slow SAN costs.

=================================  =============================================================================
Condition                          What follows for a node that is up
=================================  =============================================================================
its path to the SAN is up          direct, unless redirected access is turned on
it is ReFS on a SAN                redirected, except for the coordinator
its path is down, the              redirected: all it reads and writes goes over the cluster network to the
coordinator's is up                coordinator, and from there to the SAN; offline where no network joins the two
no running node has a path         offline
SAN or LUN has failed              offline
maintenance mode is on             maintenance: it can't be read or written
it is an SMB 3 share               direct, also for a node that is isolated or outside the cluster
the node with the share is off     offline
=================================  =============================================================================

A LUN that isn't a Cluster Shared Volume can only be accessed by its owner, over the owner's path.

A disk that several VMs share is only open on the coordinator of its volume, so other nodes are redirected for it.

From 2016 on, a VM isn't paused when it loses a disk that it shares with other VMs: the disk is detached from it, so
that the cluster inside can use the VM that still has it.

A slow SAN delays starts, saves and copies (all figures are estimates). A client with a limited number of outstanding
operations completes that many per latency period (Little's law). Up to `USUAL_LATENCY_SECONDS`, the platform's
durations and the SAN's bandwidth already include the latency.
"""

import enum
from collections.abc import Collection, Iterable, Iterator
from itertools import islice
from math import inf

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster, LinkKey, remembered, remembered_until
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage import DiskKey, FileSystem, Lun, LunUse, San, VirtualDisk, Volume, VolumeState
from hvgui.cluster.records.vm_settings import VmFolder
from hvgui.cluster.records.vms import VirtualMachine, VmState, needed_folders
from hvgui.cluster.rules.network.connectivity import are_joined
from hvgui.cluster.rules.storage.base_images import disks_and_images, needed_files, vms_needing_volume
from hvgui.cluster.rules.storage.self_hosted_shares import is_server_down, node_with_share, shares_on
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, SanId, VmId
from hvgui.cluster.values.units import MIB

USUAL_LATENCY_SECONDS = 0.02
"""Above this latency, jobs and guests are slowed. An estimate."""
OUTSTANDING = 32
"""Operations that a guest or a copy has in progress at a time. An estimate."""
COPIED_BYTES = MIB
"""The size of one operation of a copy or a save."""
HANDOVER_OPERATIONS = 4
"""The sequential operations with which a live migration flushes, closes and opens the disks during its blackout.

An estimate.
"""


class Access(enum.Enum):
    """How a node can access a volume or LUN."""

    DIRECT = "direct"
    REDIRECTED = "redirected"
    WAITING = "waiting"
    """The storage's owner or coordinator is changing, and reads and writes wait until that is done."""
    NONE = "none"

    @property
    def is_there(self) -> bool:
        """Return whether data can be read and written, at once or after a short delay."""
        return self is not Access.NONE


# Paths to SANs, and the networks of a pool
def luns_outside_pool(cluster: Cluster) -> set[LunId]:
    """Return the LUNs that are on a SAN, and neither in a pool nor a file share."""
    pools = {san.id for san in cluster.sans.values() if san.is_pool or cluster.pool.is_san(san.id)}
    shares = {volume.lun for volume in cluster.volumes.values() if volume.share}
    return {lun.id for lun in cluster.luns.values() if lun.san not in pools} - shares


def path_is_up(cluster: Cluster, node: NodeId, san: SanId) -> bool:
    """Return whether the SAN and the node's path to it are up."""
    path = cluster.paths.get((node, san))
    record = cluster.sans[san]
    if record.network is not None:
        link = cluster.links.get((node, record.network))
        if link is None or not link.up:
            return False
    return record.up and (path is None or path.up)


def path_bytes_per_second(cluster: Cluster, node: NodeId, san: SanId) -> float:
    """Return the speed of a node's path to a SAN. 0 while it's down."""
    path = cluster.paths.get((node, san))
    record = cluster.sans[san]
    rate = record.bytes_per_second
    if path is not None:
        rate = path.bytes_per_second if path.up else 0.0
    if cluster.pool.is_san(san):
        return min(rate, storage_link_bytes_per_second(cluster, node) or rate)
    if record.network is None:
        return rate
    link = cluster.links.get((node, record.network))
    return 0.0 if link is None else min(rate, link.goodput_bytes_per_second)


def storage_networks(cluster: Cluster, node: NodeId | None = None) -> tuple[NetworkId, ...]:
    """Return the networks that carry a pool's copies: those for cluster traffic only, or else those with clients too.

    With a node, only its links that are up count.
    """
    usable = cluster.used_networks
    if node is not None:
        usable = [
            network for network in usable if (link := cluster.links.get((node, network.id))) is not None and link.up
        ]
    internal = [network for network in usable if network.role is NetworkRole.CLUSTER_ONLY]
    return tuple(network.id for network in internal or usable)


@remembered
def storage_link_bytes_per_second(cluster: Cluster, node: NodeId) -> float:
    """Return the combined speed of a node's links to the storage networks."""
    return sum(cluster.links[(node, network)].goodput_bytes_per_second for network in storage_networks(cluster, node))


@remembered
def storage_links(cluster: Cluster) -> dict[LinkKey, float]:
    """Return the links of running nodes to the storage networks, each with its share of its node's traffic."""
    shares: dict[LinkKey, float] = {}
    for node in (node.id for node in cluster.up_nodes):
        together = storage_link_bytes_per_second(cluster, node)
        if together:
            for network in storage_networks(cluster, node):
                shares[(node, network)] = cluster.links[(node, network)].goodput_bytes_per_second / together
    return shares


def reaches_lun(cluster: Cluster, node: NodeId, lun: Lun) -> bool:
    """Return whether a node can access a LUN directly: it is up and presented to the node, and the path is up."""
    presented = lun.paths is None or node in lun.paths
    return presented and lun.up and path_is_up(cluster, node, lun.san)


def luns_lost_with(cluster: Cluster, nodes: Collection[NodeId]) -> list[LunId]:
    """Return what these nodes serve to others: their shares, and volumes whose last paths to the SAN are theirs."""
    is_any_left = any(node.is_up and node.id not in nodes for node in cluster.nodes.values())
    if is_any_left and _are_all_volumes_open(cluster):
        return []  # nearly always
    luns = [volume.lun for volume in shares_on(cluster, nodes)]
    for volume in cluster.volumes.values():
        if is_any_left and is_open_to_all(cluster, volume):
            continue
        if volume.share or any(node not in nodes for node in _connected_to(cluster, volume)):
            continue
        is_online = next(_connected_to(cluster, volume), None) is not None
        users = (cluster.vms[vm].owner for vm in vms_needing_volume(cluster, volume.id))
        if is_online and any(user not in nodes for user in users):
            luns.append(volume.lun)
    return luns


@remembered_until("access_changes")
def _are_all_volumes_open(cluster: Cluster) -> bool:
    return all(is_open_to_all(cluster, volume) for volume in cluster.volumes.values())


def may_lose_storage_with(cluster: Cluster, node_count: int) -> bool:
    """Return whether `luns_lost_with` can find anything for so many nodes."""
    for volume in cluster.volumes.values():
        if volume.share:
            if node_with_share(cluster, volume.share) is not None:
                return True
        elif 0 < len(list(islice(_connected_to(cluster, volume), node_count + 1))) <= node_count:
            return True
    return False


def _connected_to(cluster: Cluster, volume: Volume) -> Iterator[NodeId]:
    lun = cluster.luns[volume.lun]
    return (node.id for node in cluster.up_nodes if reaches_lun(cluster, node.id, lun))


# Access to volumes, LUNs and disks
def is_working(cluster: Cluster, node: NodeId) -> bool:
    """Return whether a node is up in the cluster."""
    record = cluster.nodes.get(node)
    return record is not None and record.is_up


def is_out_of_service(volume: Volume) -> bool:
    """Return whether a volume was taken offline or is in maintenance mode."""
    return volume.state is VolumeState.MAINTENANCE or volume.state is VolumeState.OFFLINE


def is_on_san(cluster: Cluster, volume: Volume) -> bool:
    """Return whether nodes have paths of their own to a volume. A share or a pool is behind the network anyway."""
    san = cluster.sans[cluster.luns[volume.lun].san]
    return not (volume.share or san.is_pool or cluster.pool.is_san(san.id))


def is_refs_on_san(cluster: Cluster, volume: Volume) -> bool:
    """Return whether ReFS keeps a volume in redirected access."""
    return volume.file_system is FileSystem.REFS and is_on_san(cluster, volume)


def redirects_shared_disks(cluster: Cluster, node: NodeId, volume: Volume) -> bool:
    """Return whether a node goes through the coordinator for the shared disks on a volume, despite its own path."""
    if node == volume.coordinator or not is_on_san(cluster, volume):
        return False
    return redirection_network(cluster, node, volume.coordinator) is not None


def volume_access(cluster: Cluster, node: NodeId, volume: Volume) -> Access:
    """Return how a node can access a Cluster Shared Volume or an SMB 3 share. The table at the top has all cases."""
    if volume.share:
        record = cluster.nodes.get(node)
        reaches = record is not None and record.has_power and reaches_lun(cluster, node, cluster.luns[volume.lun])
        is_served = volume.state is VolumeState.DIRECT and not is_server_down(cluster, volume)
        return Access.DIRECT if reaches and is_served else Access.NONE
    if is_out_of_service(volume) or not is_working(cluster, node):
        return Access.NONE
    lun = cluster.luns[volume.lun]
    coordinator = volume.coordinator
    has_own_path = reaches_lun(cluster, node, lun)
    coordinator_has_path = is_working(cluster, coordinator) and reaches_lun(cluster, coordinator, lun)
    if volume.moving_to is not None or (has_own_path and not coordinator_has_path and node != coordinator):
        # Without a coordinator, no node maintains the file system's metadata. All wait until another node has taken
        # over.
        successor = volume.moving_to
        successor_has_path = (
            successor is not None and is_working(cluster, successor) and reaches_lun(cluster, successor, lun)
        )
        return Access.WAITING if has_own_path or coordinator_has_path or successor_has_path else Access.NONE
    if node == coordinator:
        return Access.DIRECT if has_own_path else Access.NONE
    if has_own_path and volume.state is VolumeState.DIRECT and not is_refs_on_san(cluster, volume):
        return Access.DIRECT
    can_redirect = coordinator_has_path and redirection_network(cluster, node, coordinator) is not None
    return Access.REDIRECTED if can_redirect else Access.NONE


def lun_access(cluster: Cluster, node: NodeId, lun: Lun) -> Access:
    """Return how a node can access a LUN without a Cluster Shared Volume. Only its owner can."""
    if lun.owner != node or not is_working(cluster, node) or not reaches_lun(cluster, node, lun):
        return Access.NONE
    return Access.WAITING if lun.moving_to is not None else Access.DIRECT


def disk_access(cluster: Cluster, node: NodeId, disk: VirtualDisk) -> Access:
    """Return how a VM on a node accesses one of its disks. A disk without a known location is on the node itself."""
    if disk.volume is not None:
        return volume_access(cluster, node, cluster.volumes[disk.volume])
    if disk.lun is not None:
        lun = cluster.luns[disk.lun]
        if lun.use is LunUse.SHARED_VOLUME:
            return Access.DIRECT if reaches_lun(cluster, node, lun) else Access.NONE
        return lun_access(cluster, node, lun)
    if disk.local_node is not None and disk.local_node != node:
        return Access.NONE
    return Access.DIRECT


def lost_folders(cluster: Cluster, vm: VirtualMachine) -> list[VmFolder]:
    """Return the folders that a VM needs, and that its node can't access."""
    return [folder for folder in needed_folders(vm) if not disk_access(cluster, vm.owner, folder.as_file).is_there]


def keeps_storage(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM could access all its disks if its node were isolated.

    SMB 3 shares and local disks qualify.
    """
    disks = needed_disks(cluster, vm)
    on_volumes = all(disk.volume is None or bool(cluster.volumes[disk.volume].share) for disk in disks)
    return on_volumes and all(disk.lun is None for disk in disks)


def is_unmonitored(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a clustered VM is running on an isolated node, where the cluster can't monitor it."""
    node = cluster.nodes[vm.owner]
    if node.isolated_since_ns is None or node.state is not NodeState.ISOLATED or not vm.highly_available:
        return False
    needed = needed_disks(cluster, vm)
    return vm.state is VmState.RUNNING and all(disk_access(cluster, node.id, disk).is_there for disk in needed)


def is_on_offline_volume(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM needs a file on a volume that is offline for all nodes."""
    volumes = (cluster.volumes[disk.volume] for disk in needed_files(cluster, vm) if disk.volume is not None)
    return any(volume.state is VolumeState.OFFLINE for volume in volumes)


def offline_pool_luns(cluster: Cluster) -> list[LunId]:
    """Return the volumes of the pool that are offline now, for lack of copies or as Cluster Shared Volumes."""
    taken_offline = {volume.lun for volume in cluster.volumes.values() if volume.state is VolumeState.OFFLINE}
    luns = (volume.lun for volume in cluster.pool.volumes)
    return [lun for lun in luns if lun in taken_offline or not cluster.luns[lun].up]


def volume_state(cluster: Cluster, volume: Volume) -> VolumeState:
    """Return the state of a volume to show: the configured one, or the worst access that any node has."""
    if is_out_of_service(volume):
        return volume.state
    if _all_reach(cluster, volume):
        return VolumeState.DIRECT
    if has_failed(cluster, volume):
        return VolumeState.OFFLINE
    ways = [volume_access(cluster, node, volume) for node in cluster.nodes if is_working(cluster, node)]
    if not any(way.is_there for way in ways):
        return VolumeState.OFFLINE
    if all(way is Access.DIRECT for way in ways):
        return VolumeState.DIRECT
    return VolumeState.REDIRECTED


def is_only_redirected_by_design(cluster: Cluster) -> bool:
    """Return whether ReFS or shared disks make redirected access usual here, and no volume has any trouble."""
    is_usual = bool(cluster.vms_with_shared_disks) or _has_refs_on_san(cluster)
    return is_usual and _do_all_reach_all(cluster)


@remembered_until("access_changes")
def _has_refs_on_san(cluster: Cluster) -> bool:
    return any(is_refs_on_san(cluster, volume) for volume in cluster.volumes.values())


@remembered_until("access_changes")
def _do_all_reach_all(cluster: Cluster) -> bool:
    return all(volume.share or _all_reach(cluster, volume) for volume in cluster.volumes.values())


def has_failed(cluster: Cluster, volume: Volume) -> bool:
    """Return whether the LUN of a volume or its SAN is down, so that no node can access it."""
    lun = cluster.luns[volume.lun]
    return not (lun.up and cluster.sans[lun.san].up)


def _all_reach(cluster: Cluster, volume: Volume) -> bool:
    """Return whether all nodes have their own path to a volume. This is the usual case, and quicker to check."""
    if volume.share or volume.moving_to is not None or volume.state is not VolumeState.DIRECT:
        return False
    if not is_working(cluster, volume.coordinator):
        return False
    lun = cluster.luns[volume.lun]
    up = (node.id for node in cluster.up_nodes)
    return is_open_to_all(cluster, volume) or all(reaches_lun(cluster, node, lun) for node in up)


def is_open_to_all(cluster: Cluster, volume: Volume) -> bool:
    """Return whether every working node can access a volume, if need be after waiting for its coordinator."""
    lun = cluster.luns[volume.lun]
    if volume.share or volume.state is not VolumeState.DIRECT or lun.paths is not None or not lun.up:
        return False
    return not is_refs_on_san(cluster, volume) and _is_linked_to_all(cluster, lun.san)


@remembered
def _is_linked_to_all(cluster: Cluster, san: SanId) -> bool:
    """Return whether a SAN is up, and so is every node's path to it, and its link if the SAN uses a network."""
    if any(not path.up and path.san == san for path in cluster.paths.values()):
        return False
    network = cluster.sans[san].network
    links = () if network is None else (cluster.links.get((node, network)) for node in cluster.nodes)
    return cluster.sans[san].up and all(link is not None and link.up for link in links)


def lun_is_online(cluster: Cluster, lun: LunId) -> bool:
    """Return whether a node has access to the LUN. If it has an owner, that node counts."""
    record = cluster.luns[lun]
    if record.owner is not None and record.use is not LunUse.SHARED_VOLUME:
        return is_working(cluster, record.owner) and reaches_lun(cluster, record.owner, record)
    return any(is_working(cluster, node) and reaches_lun(cluster, node, record) for node in cluster.nodes)


def redirection_network(cluster: Cluster, node: NodeId, coordinator: NodeId) -> NetworkId | None:
    """Return the network for redirected access from a node to the coordinator. None: no network connects them."""
    for network in redirection_networks(cluster):
        if are_joined(cluster, network, node, coordinator):
            return network
    return None


def redirection_networks(cluster: Cluster) -> tuple[NetworkId, ...]:
    """Return the networks for redirected access, internal cluster networks with the lowest metric first."""
    usable = cluster.used_networks
    return tuple(network.id for network in sorted(usable, key=lambda network: (network.metric, network.id)))


# Disks that several VMs share
def others_with(cluster: Cluster, disk: VirtualDisk, vm: VmId | None) -> tuple[VirtualMachine, ...]:
    """Return the other VMs that have this shared disk attached."""
    if not disk.shared or disk.volume is None:
        return ()
    neighbors = (cluster.vms[other] for other in cluster.vms_on_volume(disk.volume) if other != vm)
    return tuple(other for other in neighbors if any(held.key == disk.key for held in other.disks))


def shared_disk(cluster: Cluster, key: DiskKey) -> VirtualDisk | None:
    """Return the disk with this file that one or several VMs share. None: no VM does."""
    disks = (disk for vm in cluster.vms.values() for disk in vm.disks)
    return next((disk for disk in disks if disk.shared and disk.key == key), None)


def needed_disks(cluster: Cluster, vm: VirtualMachine) -> tuple[VirtualDisk, ...]:
    """Return the disks and base images without which a running VM is paused."""
    files = disks_and_images(cluster, vm)
    if not cluster.profile.failures.isolates or not any(disk.shared for disk in files):
        return files
    return tuple(disk for disk in files if not disk.shared)


def attached_again(vm: VirtualMachine) -> VirtualMachine:
    """Return the VM after reattaching all disks that were detached when their storage was lost."""
    if not any(disk.away for disk in vm.disks):
        return vm
    return replace(vm, disks=tuple(replace(disk, away=False) for disk in vm.disks))


# Slow SANs
def slow_san(cluster: Cluster, disks: Iterable[VirtualDisk]) -> San | None:
    """Return the slowest SAN with one of these disks, if it's slower than usual."""
    if not _is_any_san_slow(cluster):
        return None
    luns = (cluster.volumes[disk.volume].lun if disk.volume in cluster.volumes else disk.lun for disk in disks)
    sans = (cluster.sans[cluster.luns[lun].san] for lun in luns if lun in cluster.luns)
    return max(filter(is_slow_to_answer, sans), key=lambda san: san.latency_seconds, default=None)


def is_slow_to_answer(san: San) -> bool:
    """Return whether a SAN's latency is so high that it slows guests and copies, regardless of bandwidth."""
    return san.latency_seconds > USUAL_LATENCY_SECONDS


@remembered
def _is_any_san_slow(cluster: Cluster) -> bool:
    return any(san.latency_seconds > USUAL_LATENCY_SECONDS for san in cluster.sans.values())


def _extra_seconds(cluster: Cluster, disks: Iterable[VirtualDisk]) -> float:
    san = slow_san(cluster, disks)
    return 0.0 if san is None else san.latency_seconds - USUAL_LATENCY_SECONDS


def max_bytes_per_second(cluster: Cluster, disks: Iterable[VirtualDisk]) -> float:
    """Return the maximum speed for reading or writing one file on these disks' storage, regardless of bandwidth."""
    san = slow_san(cluster, disks)
    if san is None:
        return inf
    return OUTSTANDING * COPIED_BYTES / san.latency_seconds


def guest_slowdown(cluster: Cluster, disks: Iterable[VirtualDisk]) -> float:
    """Return how many times longer a guest with these disks takes to start or to shut down."""
    return 1.0 + cluster.profile.failures.boot_iops * _extra_seconds(cluster, disks) / OUTSTANDING


def handover_delay_seconds(cluster: Cluster, disks: Iterable[VirtualDisk]) -> float:
    """Return how much longer the blackout of a live migration lasts."""
    return HANDOVER_OPERATIONS * _extra_seconds(cluster, disks)
