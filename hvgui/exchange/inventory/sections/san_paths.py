"""Reads how each node reaches the SAN: its multipath disks, and how it accesses each shared volume."""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import BadState, Topic
from hvgui.cluster.records.storage import Lun
from hvgui.cluster.values.ids import LunId, NodeId, SanId, VolumeId
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.powershell_json import PsObject, as_number
from hvgui.exchange.inventory.sections.nodes_and_hosts import InventoryNodes, short_name


class VolumeAccess(NamedTuple):
    """How one node reached one shared volume, as Get-ClusterSharedVolumeState reports it."""

    volume: VolumeId
    node: NodeId
    is_paused: bool
    lacks_connection: bool
    is_filtered: bool
    """Whether an incompatible driver forces redirection."""
    is_refs: bool


def paths_by_lun(host: PsObject) -> dict[str, int]:
    """Return the number of paths to each multipath disk of a node, by its serial number."""
    disks = ((disk.text("SerialNumber").lower(), disk.count("NumberPaths")) for disk in host.quiet_objects("MpioDisks"))
    return {serial: paths for serial, paths in disks if serial and paths is not None}


def volume_accesses(
    root: PsObject, nodes: InventoryNodes, listed: Mapping[VolumeId, PsObject]
) -> Iterator[VolumeAccess]:
    """Yield the rows of `volumeStates`. `listed`: the entry of each volume."""
    volumes: dict[str, list[VolumeId]] = {}
    for volume, entry in listed.items():
        volumes.setdefault(entry.text("Name").lower(), []).append(volume)
    for row in root.quiet_objects("volumeStates"):
        if (node := nodes.find(row.text("Node"))) is None:
            continue
        reasons = "FileSystemRedirectedIOReason"
        for volume in volumes.get(row.text("Name").lower(), ()):
            yield VolumeAccess(
                volume,
                node,
                row.text("StateInfo").lower() in ("unavailable", "0", "paused", "1"),
                _has_flag(row, "BlockRedirectedIOReason", "NoDiskConnectivity", 1),
                _has_flag(row, reasons, "IncompatibleFileSystemFilter", 2)
                or _has_flag(row, reasons, "IncompatibleVolumeFilter", 4),
                _has_flag(row, reasons, "FileSystemReFs", 32),
            )


def _has_flag(row: PsObject, name: str, flag: str, bit: int) -> bool:
    """Return whether a property has a flag. PowerShell writes flags as a number or as their names."""
    number = as_number(row.raw(name))
    if number is None:
        return flag.lower() in row.text(name).lower()
    return bool(int(number) & bit)


def with_san_paths(
    record: ClusterRecord,
    root: PsObject,
    nodes: InventoryNodes,
    listed: Mapping[VolumeId, PsObject],
    findings: Findings,
) -> ClusterRecord:
    """Return the cluster with each node's numbers of paths. A LUN isn't presented to nodes that can't connect to it."""
    counts = {name: tuple(sorted(paths_by_lun(host).values())) for name, host in nodes.hosts.items()}
    nodes_with_paths = tuple(
        replace(node, paths_per_lun=counts.get(short_name(node.name), ())) for node in record.nodes
    )
    lun_of = {volume.id: volume.lun for volume in record.volumes}
    cut_off: dict[LunId, set[NodeId]] = {}
    for access in volume_accesses(root, nodes, listed):
        if access.lacks_connection:
            cut_off.setdefault(lun_of[access.volume], set()).add(access.node)
    by_name = {volume.name: volume.lun for volume in record.volumes}
    for fault in root.quiet_objects("faults"):
        lun = by_name.get(fault.text("Part"))
        node = nodes.find(fault.text("Name"))
        if fault.text("Kind") == BadState.VOLUME_NOT_CONNECTED.value and lun is not None and node is not None:
            cut_off.setdefault(lun, set()).add(node)
    pools = {san.id for san in record.sans if san.is_pool or record.pool.is_san(san.id)}
    for volume in record.volumes:
        # Its owner must have the disk. Either that has just changed, or the volume is about to fail.
        if volume.coordinator in cut_off.get(volume.lun, ()) and record.luns[volume.lun].san not in pools:
            cut_off[volume.lun].discard(volume.coordinator)
            text = "Its owner node has no connection to its disk. A connection was assumed."
            findings.unsure(Topic.VOLUME_ACCESS, volume.name, text)
    return replace(record, nodes=nodes_with_paths, luns=tuple(_luns_with_paths(record, cut_off, pools)))


def _luns_with_paths(record: ClusterRecord, cut_off: Mapping[LunId, set[NodeId]], pools: set[SanId]) -> Iterator[Lun]:
    for lun in record.luns:
        if cut_off.get(lun.id) and lun.san not in pools:
            connected = tuple(node.id for node in record.nodes if node.id not in cut_off[lun.id])
            yield replace(lun, paths=connected)
        else:
            yield lun
