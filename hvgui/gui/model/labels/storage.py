"""Describes the state of volumes and LUNs, and how nodes access them."""

from collections import Counter

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Lun, LunUse, NodeDrive, San, VirtualDisk, Volume
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.last_known import is_volume_state_unread
from hvgui.cluster.rules.storage.new_files import has_placeholder, lun_root
from hvgui.cluster.rules.storage.storage_access import (
    Access,
    disk_access,
    is_working,
    luns_outside_pool,
    path_bytes_per_second,
    path_is_up,
)
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_bytes, format_link_speed
from hvgui.cluster.values.windows_paths import path_parts
from hvgui.gui.model.labels.following import unless_unread
from hvgui.gui.model.labels.pool_states import node_drives_text
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.translate import counted, tr

ACCESS_TEXTS = {
    Access.DIRECT: ("Direct", Rating.GOOD),
    Access.REDIRECTED: ("Redirected", Rating.WARNING),
    Access.WAITING: ("Waiting", Rating.WARNING),
    Access.NONE: ("None", Rating.BAD),
}


def coordinator_text(cluster: Cluster, volume: Volume) -> str:
    """Return the coordinator of a volume in words, or the server of a file share."""
    if volume.share:
        return volume.share[2:].partition("\\")[0]
    return node_name(cluster, volume.coordinator)


def access_text(access: Access) -> tuple[str, Rating]:
    """Return a kind of access as text, with its tone."""
    word, tone = ACCESS_TEXTS[access]
    return tr(word), tone


def path_text(cluster: Cluster, node: NodeId, san: San) -> str:
    """Describe a node's path to a SAN: its speed, or why it is down. For the pool, describe the node's drives."""
    if cluster.nodes[node].unanswered_since_ns is not None:
        return tr("Unknown")
    if cluster.pool.is_san(san.id):
        return node_drives_text(cluster, node)[0]
    if not is_working(cluster, node):
        return tr("Node is down")
    if not san.up:
        return tr("SAN has failed")
    if not path_is_up(cluster, node, san.id):
        return tr("Path has failed")
    return _path_speed_text(cluster, node, san)


def _path_speed_text(cluster: Cluster, node: NodeId, san: San) -> str:
    bytes_per_second = path_bytes_per_second(cluster, node, san.id)
    speed = format_link_speed(bytes_per_second)
    # A path whose speed wasn't entered is as fast as its SAN.
    if bytes_per_second == san.bytes_per_second and source_of(cluster, Input.STORAGE_SPEED, san).is_guess:
        return marked(speed)
    return speed


def mpio_rows(cluster: Cluster, node: Node) -> tuple[tuple[str, str], ...]:
    """Return the row with the number of a node's paths to its LUNs, if the cluster was read and has a SAN."""
    if not cluster.gaps.is_recorded or not luns_outside_pool(cluster):
        return ()
    groups = (
        tr(
            "{paths} to {luns}",
            paths=counted(paths, "{count} path", "{count} paths"),
            luns=counted(luns, "{count} LUN", "{count} LUNs"),
        )
        for paths, luns in Counter(node.paths_per_lun).items()
    )
    return ((tr("MPIO paths"), ", ".join(groups) or tr("Not read")),)


def lun_path(cluster: Cluster, lun: Lun) -> str:
    """Return a LUN's path: a drive on its owner (a folder once drive letters run out), or a shared volume."""
    carried = next((volume for volume in cluster.volumes.values() if volume.lun == lun.id), None)
    if carried is not None:
        return carried.path
    paths = (disk.path for vm in cluster.vms_on_lun(lun.id) for disk in cluster.vms[vm].disks if disk.lun == lun.id)
    path = next((path for path in paths if path and not has_placeholder(path)), "")
    if not path:
        if lun.use is LunUse.WITNESS or is_imported(cluster):
            return ""
        return lun_root(lun.id)
    drive, *folders = path_parts(path)
    return drive if drive != "C:" else "\\".join((drive, *folders[:2]))


def san_network_text(cluster: Cluster, san: San) -> str:
    """Return the network that iSCSI uses."""
    if san.network is None:
        return tr("A dedicated network")
    return tr("{network}, shared with the cluster", network=cluster.networks[san.network].name)


def place_text(cluster: Cluster, disk: VirtualDisk) -> str:
    """Return where a disk's file is stored: the volume, the LUN, or the node."""
    if disk.volume is not None and disk.volume in cluster.volumes:
        return cluster.volumes[disk.volume].name
    if disk.lun is not None and disk.lun in cluster.luns:
        return cluster.luns[disk.lun].name
    if disk.local_node is not None:
        return tr("{node}, local disk", node=node_name(cluster, disk.local_node))
    return tr("Local disk")


def disk_text(cluster: Cluster, owner: NodeId, disk: VirtualDisk) -> tuple[str, Rating]:
    """Return how a VM on this node accesses the disk, with its tone."""
    if disk.away:
        return tr("Detached"), Rating.BAD
    is_unread = cluster.nodes[owner].unanswered_since_ns is not None
    if disk.volume is not None and is_volume_state_unread(cluster, disk.volume):
        is_unread = True
    access = disk_access(cluster, owner, disk)
    is_assumed = (
        disk.volume is not None
        and not source_of(cluster, RecordFact.DIRECT_ACCESS, cluster.volumes[disk.volume]).is_known
    )
    if access is Access.DIRECT and is_assumed and not is_unread:
        return tr("Not read"), Rating.UNKNOWN
    return unless_unread(access_text(access), is_unread=is_unread)


def disk_size_text(cluster: Cluster, disk: VirtualDisk) -> str:
    """Return the virtual size of a disk, unless it's only assumed."""
    return tr("size unknown") if source_of(cluster, Input.DISK_SIZES, disk).is_guess else format_bytes(disk.size_bytes)


def use_text(lun: Lun) -> str:
    """Return what a LUN is used for, as in Failover Cluster Manager."""
    return tr(_USES[lun.use])


_USES = {
    LunUse.AVAILABLE: "Available storage",
    LunUse.VM: "Virtual machine storage",
    LunUse.SHARED_VOLUME: "Cluster Shared Volume",
    LunUse.WITNESS: "Disk witness in quorum",
}


def free_space_text(drive: NodeDrive) -> str:
    """Return the free space of a node's drive, or that it wasn't read."""
    if drive.free_bytes is None:
        return tr("Not read")
    return tr("{size} free", size=format_bytes(drive.free_bytes))
