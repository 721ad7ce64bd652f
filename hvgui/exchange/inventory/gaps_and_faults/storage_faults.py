"""Finds the bad states of paths to the SAN and of shared volumes, and the faults of the Health Service."""

from collections import Counter
from collections.abc import Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.records.storage import FileSystem, VolumeState
from hvgui.cluster.records.storage_pool import DriveState, Health
from hvgui.cluster.rules.fault_domains import places
from hvgui.cluster.rules.storage.pool_capacity import has_room_for_repair
from hvgui.cluster.rules.storage.pool_health import health
from hvgui.cluster.rules.storage.storage_access import luns_outside_pool
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.inventory.gaps_and_faults.parts import ImportedParts
from hvgui.exchange.inventory.sections.san_paths import paths_by_lun, volume_accesses
from hvgui.exchange.inventory.sections.witness_health import WitnessState
from hvgui.requests.verdicts.storage_statements import fullness

_MAX_CONNECTIONS = 1_000
_MAX_LUNS = 20


def storage_faults(cluster: Cluster, parts: ImportedParts) -> list[ReportedFault]:
    """Return the faults of volumes and paths. Of several signs of a node's lost paths, only the surest counts."""
    faults = list(_volume_faults(cluster, parts))
    if luns_outside_pool(cluster):
        reported_nodes = {fault.name for fault in faults if fault.kind is BadState.VOLUME_NOT_CONNECTED}
        path_faults = (*_path_faults(cluster, parts), *_missing_luns(cluster, parts))
        faults += [fault for fault in path_faults if fault.name not in reported_nodes]
        lost_paths = (BadState.SAN_PATHS_LOST, BadState.SAN_LUN_MISSING)
        reported_nodes |= {fault.name for fault in faults if fault.kind in lost_paths}
        faults += _iscsi_faults(cluster, parts, reported_nodes)
    return faults


def _volume_faults(cluster: Cluster, parts: ImportedParts) -> Iterator[ReportedFault]:
    on_san = luns_outside_pool(cluster)
    listed = parts.storage.listed
    for volume_id in listed:
        volume = cluster.volumes[volume_id]
        if volume.lun in on_san and volume.file_system is FileSystem.REFS:
            yield ReportedFault(BadState.REFS_ON_SAN, part=volume.name)
    for access in volume_accesses(parts.root, parts.nodes, listed):
        volume = cluster.volumes[access.volume]
        node = cluster.nodes[access.node]
        if not node.is_up or volume.state not in (VolumeState.DIRECT, VolumeState.REDIRECTED):
            continue
        if access.is_refs and volume.lun in on_san:
            yield ReportedFault(BadState.REFS_ON_SAN, part=volume.name)
        if node.id not in (cluster.luns[volume.lun].paths or cluster.nodes):
            yield ReportedFault(BadState.VOLUME_NOT_CONNECTED, node.name, part=volume.name)
        if access.is_paused:
            yield ReportedFault(BadState.VOLUME_PAUSED, node.name, part=volume.name)
        if access.is_filtered:
            yield ReportedFault(BadState.VOLUME_FILTERED, node.name, part=volume.name)


def _path_faults(cluster: Cluster, parts: ImportedParts) -> Iterator[ReportedFault]:
    # A disk that only one of several nodes has is its own, such as the one that it starts from.
    paths_of_hosts = (
        (cluster.nodes[NodeId(node_id)].name, paths_by_lun(host)) for node_id, host in parts.quiet_hosts.items()
    )
    by_node = {name: paths for name, paths in paths_of_hosts if paths}
    seen_by = Counter(serial for paths in by_node.values() for serial in paths)
    shared = [serial for serial, nodes in seen_by.items() if nodes > 1 or len(by_node) == 1]
    max_paths = {serial: max(paths.get(serial, 0) for paths in by_node.values()) for serial in shared}
    for name, paths in by_node.items():
        degraded_luns = [serial for serial in shared if serial in paths and paths[serial] < max_paths[serial]]
        for serial in sorted(degraded_luns, key=paths.__getitem__)[:_MAX_LUNS]:
            yield ReportedFault(
                BadState.SAN_PATHS_LOST, name, part=serial.upper(), amount=paths[serial], usual_amount=max_paths[serial]
            )
        if any(max_paths[serial] == 1 for serial in shared if serial in paths):
            yield ReportedFault(BadState.SAN_SINGLE_PATH, name)


def _missing_luns(cluster: Cluster, parts: ImportedParts) -> Iterator[ReportedFault]:
    # A LUN that most nodes have is meant for all. Sites can have their own, so there all other nodes must have it.
    by_node = {node_id: paths for node_id, host in parts.quiet_hosts.items() if (paths := paths_by_lun(host))}
    has_sites = sum(place.kind == "site" for place in places(cluster)) > 1
    fewest_nodes = max(2, len(by_node) - 1 if has_sites else len(by_node) // 2 + 1)
    seen_by = Counter(serial for paths in by_node.values() for serial in paths)
    for node_id, paths in by_node.items():
        if len(paths) < len(list(parts.quiet_hosts[node_id].quiet_objects("MpioDisks"))):
            continue  # The entry that couldn't be read may be that LUN.
        missing = [serial for serial, nodes in seen_by.items() if nodes >= fewest_nodes and serial not in paths]
        for serial in missing[:_MAX_LUNS]:
            yield ReportedFault(BadState.SAN_LUN_MISSING, cluster.nodes[NodeId(node_id)].name, part=serial.upper())


def _iscsi_faults(cluster: Cluster, parts: ImportedParts, reported_nodes: set[str]) -> Iterator[ReportedFault]:
    connections: dict[str, int] = {}
    for node_id, host in parts.quiet_hosts.items():
        name = cluster.nodes[NodeId(node_id)].name
        sessions = list(host.quiet_objects("IscsiSessions"))
        if any(session.flag("IsPersistent") is False for session in sessions):
            yield ReportedFault(BadState.ISCSI_NOT_PERSISTENT, name)
        # Without any session, a node has a stopped service, no connection to its volumes, or Fibre Channel.
        if sessions:
            counts = (session.count("NumberOfConnections", most=_MAX_CONNECTIONS) for session in sessions)
            connections[name] = sum(1 if count is None else count for count in counts)
    for name, count in connections.items():
        if count < max(connections.values()) and name not in reported_nodes:
            yield ReportedFault(BadState.ISCSI_CONNECTIONS_LOST, name, amount=count)


def health_service_faults(
    cluster: Cluster, parts: ImportedParts, others: Sequence[ReportedFault]
) -> Iterator[ReportedFault]:
    """Yield the faults of the Health Service whose cause neither the lab nor another fault shows."""
    entries = list(parts.root.quiet_objects("healthFaults"))
    if not entries:
        return
    covered_types = _covered_fault_types(cluster, parts, {fault.kind for fault in others})
    for entry in entries:
        kind = entry.text("FaultType")
        is_information = entry.text("PerceivedSeverity").lower() in ("information", "2")
        if not is_information and not any(covered in kind.lower() for covered in covered_types):
            short_name = kind.rpartition("FaultType.")[2] or "Unknown"
            yield ReportedFault(BadState.HEALTH_SERVICE, state=entry.text("Reason", longest=400), part=short_name)


def _covered_fault_types(cluster: Cluster, parts: ImportedParts, kinds: set[BadState]) -> list[str]:
    """Return parts of the names of fault types, in lower case, for which Health has a finding of its own."""
    pool = cluster.pool
    has_bad_drive = any(drive.state is not DriveState.OK or drive.warning for drive in pool.drives)
    is_degraded = pool.exists and any(state is not Health.HEALTHY for state in health(cluster).values())
    lacks_node = any(not node.is_up for node in cluster.nodes.values())
    lacks_link = BadState.ADAPTER_DOWN in kinds or any(not link.up for link in cluster.links.values())
    is_covered = {
        "physicaldisk.failedmedia": has_bad_drive,
        "physicaldisk.lostcommunication": has_bad_drive or lacks_node,
        "physicaldisk.predictivefailure": has_bad_drive,
        "physicaldisk.unresponsive": has_bad_drive,
        "virtualdisks.": is_degraded or BadState.VIRTUAL_DISK in kinds,
        "volume.capacity": any(fullness(volume).is_trouble for volume in cluster.volumes.values()),
        "insufficientreserve": pool.exists and not has_room_for_repair(pool, one_more=True),
        "server.down": lacks_node,
        "server.isolated": lacks_node,
        "server.quarantined": lacks_node,
        "networkadapter.disconnected": lacks_link,
        "witness": parts.witness is WitnessState.FAILED,
    }
    return [fault_type for fault_type in is_covered if is_covered[fault_type]]
