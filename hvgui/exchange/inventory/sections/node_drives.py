"""The space of the nodes' own drives and of SMB shares, as an inventory has it and as a lab writes it."""

from collections.abc import Iterator
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import FileSystem, NodeDrive
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.node_drives import as_root, drives_of, system_drive_of
from hvgui.cluster.values.windows_paths import plain_path, share_of
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.powershell_json import PsObject, Value
from hvgui.exchange.inventory.sections.nodes_and_hosts import InventoryNodes, short_name

_LONGEST_PATH = 1_000
_FAT_NAMES = {"fat": "FAT", "fat32": "FAT32", "exfat": "exFAT"}


class ReadSpace(NamedTuple):
    """What was read of a drive or share. None: that value wasn't."""

    size_bytes: int | None = None
    free_bytes: int | None = None
    file_system: FileSystem | None = None


def file_system_named(name: str) -> FileSystem | None:
    """Return the file system in a name such as `CSVFS_ReFS`. None: it doesn't tell, as `CSVFS` alone doesn't."""
    return next((known for known in FileSystem if known.value.lower() in name.lower()), None)


def space_of(entry: PsObject, findings: Findings) -> ReadSpace:
    """Return what was read of a drive, a share or a cluster disk, without values that can't be true."""
    # Windows reports 0 of 0 for a volume that is locked or not formatted.
    size_bytes = entry.size("Size")
    free_bytes = entry.size("FreeSpace")
    if size_bytes == 0:
        size_bytes = free_bytes = None
    if size_bytes is not None and free_bytes is not None and free_bytes > size_bytes:
        findings.note(entry.where, "Its free space is larger than its size, and was ignored.")
        free_bytes = None
    return ReadSpace(size_bytes, free_bytes, file_system_named(entry.text("FileSystem")))


def shares_of(root: PsObject, findings: Findings) -> dict[str, ReadSpace]:
    r"""Return what was read of each share, by its `\\server\share` in lowercase."""
    shares: dict[str, ReadSpace] = {}
    for entry in root.objects("shares"):
        path = plain_path(entry.text("Path", longest=_LONGEST_PATH)).rstrip("\\").lower()
        if path and share_of(path) == path:
            shares.setdefault(path, space_of(entry, findings))
        else:
            findings.note(entry.where, "Its path isn't that of a share. It was left out.")
    return shares


def node_drives_of(nodes: InventoryNodes, findings: Findings) -> tuple[NodeDrive, ...]:
    """Return the drives of all nodes that answered."""
    drives: list[NodeDrive] = []
    for node in nodes.records:
        host = nodes.hosts.get(short_name(node.name))
        if host is not None:
            drives += sorted(_drives_of_host(node, host, findings), key=lambda drive: drive.key)
    return tuple(drives)


def _drives_of_host(node: Node, host: PsObject, findings: Findings) -> Iterator[NodeDrive]:
    by_root: dict[str, NodeDrive] = {}
    for entry in host.objects("Drives"):
        root = as_root(entry.text("Path", longest=_LONGEST_PATH))
        if root:
            fat_name = _FAT_NAMES.get(entry.text("FileSystem").lower(), "")
            by_root.setdefault(root.lower(), NodeDrive(node.id, root, *space_of(entry, findings), fat_name=fat_name))
        else:
            findings.note(entry.where, "Its path isn't on a local drive. It was left out.")
    # This stands in if the list of drives is missing.
    system_root = as_root(node.system_drive)
    system_free_bytes = host.child("SystemVolume").size("FreeSpace")
    if system_root and system_free_bytes is not None:
        system = by_root.get(system_root.lower(), NodeDrive(node.id, system_root))
        fits = system.size_bytes is None or system_free_bytes <= system.size_bytes
        if system.free_bytes is None and fits:
            by_root[system_root.lower()] = replace(system, free_bytes=system_free_bytes)
    yield from by_root.values()


def drives_table(cluster: Cluster, node: Node) -> dict[str, Value]:
    """Return the properties of a host for its drives."""
    table: dict[str, Value] = {}
    drives = drives_of(cluster, node.id)
    system = system_drive_of(cluster, node.id)
    if system is not None and system.free_bytes is not None:
        table["SystemVolume"] = {"FreeSpace": system.free_bytes}
        if drives == [NodeDrive(node.id, system.path, free_bytes=system.free_bytes)]:
            return table  # A list would claim that the node has no other drive.
    if drives:
        table["Drives"] = [
            _entry(drive.path, drive.size_bytes, drive.free_bytes, drive.file_system_name) for drive in drives
        ]
    return table


def shares_section(cluster: Cluster) -> dict[str, Value]:
    """Return the section `shares`, without sizes that are only assumed."""
    entries: list[Value] = []
    for volume in cluster.volumes.values():
        if volume.share and source_of(cluster, Input.VOLUME_SIZE, volume).is_known:
            free_bytes = (
                volume.size_bytes - volume.used_bytes
                if not source_of(cluster, RecordFact.USED_SPACE, volume).is_stand_in
                else None
            )
            file_system = "" if volume.file_system is None else volume.file_system.value
            entries.append(_entry(volume.share, volume.size_bytes, free_bytes, file_system))
    return {"shares": entries} if entries else {}


def _entry(path: str, size_bytes: int | None, free_bytes: int | None, file_system: str) -> Value:
    return {
        "Path": path,
        "Size": size_bytes,
        "FreeSpace": free_bytes,
        "FileSystem": file_system or None,
    }
