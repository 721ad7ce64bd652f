"""Finds the drive of a node that holds a path, and says how much of it has to stay free."""

import re
from collections.abc import Iterable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import NodeDrive, VirtualDisk
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import GIB
from hvgui.cluster.values.windows_paths import path_parts, plain_path

SYSTEM_DRIVE_RESERVE_BYTES = 10 * GIB
"""What a write should leave free on a system drive. Our own margin for Windows itself. On a server, it has to."""
DESKTOP_RESERVE_BYTES = 2 * GIB
"""What a write has to leave free on Windows 10 and 11, whose only drive is often nearly full.

desktop.ps1 has the same figure.
"""

_MIN_FREE_BYTES_OF_AZURE_LOCAL = 30 * GIB
"""The free space that Azure Local requires for its updates."""
_ROOT = re.compile(r'[A-Za-z]:(\\[^\\:*?"<>|\x00-\x1f]+)*')


def drive_at(cluster: Cluster, node: NodeId, path: str) -> NodeDrive | None:
    """Return the drive that holds a file or folder of a node. None: no such drive was read or entered.

    The longest root wins, because a drive can be mounted in a folder of another one.
    """
    if not cluster.node_drives:
        return None
    parts = path_parts(path.lower())
    for length in range(len(parts), 0, -1):
        drive = cluster.node_drives.get((node, "\\".join((*parts[:length], ""))))
        if drive is not None:
            return drive
    return None


def drive_of(cluster: Cluster, disk: VirtualDisk) -> NodeDrive | None:
    """Return the drive that holds the file of a disk. None: it's on shared storage, or the drive wasn't read."""
    if disk.local_node is None:
        return None
    return drive_at(cluster, disk.local_node, disk.path)


def drive_title(cluster: Cluster, drive: NodeDrive) -> str:
    """Return a name that tells a drive from those of other nodes, such as `D: on HV1`."""
    return _title_on(cluster.nodes[drive.node], drive)


def drives_by_title(record: ClusterRecord) -> dict[str, NodeDrive]:
    """Return the drives of all nodes by `drive_title`, which finds a drive again in another reading."""
    nodes = {node.id: node for node in record.nodes}
    return {_title_on(nodes[drive.node], drive): drive for drive in record.node_drives}


def _title_on(node: Node, drive: NodeDrive) -> str:
    return f"{drive.name} on {node.name}"


def drive_root(cluster: Cluster, node: NodeId, path: str) -> str:
    """Return the root of the drive that holds a path, whether or not it was read. Empty: the path has no letter."""
    drive = drive_at(cluster, node, path)
    if drive is not None:
        return drive.path
    path = plain_path(path)
    has_letter = path[:1].isalpha() and path[1:2] == ":"
    return f"{path[0].upper()}:\\" if has_letter else ""


def is_on_system_drive(cluster: Cluster, node: NodeId, path: str) -> bool:
    """Return whether a path is on the drive that the node's Windows runs from."""
    system_root = f"{cluster.nodes[node].system_drive}\\"
    return drive_root(cluster, node, path).lower() == system_root.lower()


def system_drive_of(cluster: Cluster, node: NodeId) -> NodeDrive | None:
    """Return the drive that a node's Windows runs from. None: it wasn't read."""
    return cluster.node_drives.get((node, f"{cluster.nodes[node].system_drive.lower()}\\"))


def with_present_drives(cluster: Cluster, recorded: Iterable[ReportedFault]) -> list[ReportedFault]:
    """Return recorded faults, together with those of the system drives as they are in the lab now."""
    # A stored lab has a full system drive as a recorded fault, which counts until the drive has a record.
    with_record = {node.name for node in cluster.nodes.values() if system_drive_of(cluster, node.id)}
    kept = (
        fault for fault in recorded if fault.kind is not BadState.SYSTEM_DRIVE_FULL or fault.name not in with_record
    )
    return [*kept, *system_drive_faults(cluster)]


def system_drive_faults(cluster: Cluster) -> Iterator[ReportedFault]:
    """Yield a fault for each system drive with too little free space, as it is in the lab now."""
    for node in cluster.nodes.values():
        drive = system_drive_of(cluster, node.id)
        if drive is None or drive.free_bytes is None or not node.is_member:
            continue
        is_azure_local = "azure" in node.installation.system.lower()
        min_free_bytes = _MIN_FREE_BYTES_OF_AZURE_LOCAL if is_azure_local else SYSTEM_DRIVE_RESERVE_BYTES
        if drive.free_bytes < min_free_bytes:
            yield ReportedFault(BadState.SYSTEM_DRIVE_FULL, node.name, amount=drive.free_bytes)


def as_root(path: str) -> str:
    r"""Return a letter or a mount point as the root of a drive, such as `D:\`. Empty: a node's drive can't be there."""
    folder = plain_path(path.strip()).rstrip("\\")
    if not _ROOT.fullmatch(folder) or folder[2:].lower().split("\\")[1:2] == ["clusterstorage"]:
        return ""
    return f"{folder[0].upper()}{folder[1:]}\\"


def drives_of(cluster: Cluster, node: NodeId) -> list[NodeDrive]:
    """Return the drives of a node that were read or entered, by root."""
    drives = (drive for drive in cluster.node_drives.values() if drive.node == node)
    return sorted(drives, key=lambda drive: drive.key)
