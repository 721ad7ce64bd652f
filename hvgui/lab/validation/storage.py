"""Tests of disks and Cluster Shared Volumes: access from all nodes, failover, settings and free space.

As in the real wizard, tests that work on a disk itself skip those that are online and in use, unless the user has
chosen to take them offline. Nothing is really taken offline: the tests work on a copy of the cluster.
"""

from collections import defaultdict
from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import DiskKind, Lun, San, Volume, VolumeState
from hvgui.cluster.results.slow_disks import ADVISED_LATENCY_SECONDS
from hvgui.cluster.results.validation import Listing, ValidationFinding
from hvgui.cluster.rules.knowledge.assumed_figures import (
    with_mark,
)
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.misconfigurations import Misconfiguration
from hvgui.cluster.rules.network.connectivity import are_joined
from hvgui.cluster.rules.quorum import (
    is_witness_in_dfs,
    is_witness_on_any_node,
    model_of,
    reaches_witness,
    witness_lun,
)
from hvgui.cluster.rules.storage.storage_access import (
    is_working,
    lun_is_online,
    path_is_up,
    reaches_lun,
    redirection_networks,
)
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import GIB, MIB, format_bytes, format_rate, format_seconds
from hvgui.lab.validation.definitions import (
    NOT_KNOWN,
    Check,
    ValidatedCluster,
    ValidationTest,
    failure_finding,
    info_finding,
    names_text,
    needs_shared_volumes,
    needs_storage_system,
    needs_testable_disks,
    needs_witness,
    unreachable_node_findings,
    validation_test,
    warning_finding,
)
from hvgui.lab.validation.required_facts import SYSTEM_DRIVES
from hvgui.lab.validation.shared_findings import from_finding, from_statement
from hvgui.requests.findings.volumes import full_volume
from hvgui.requests.findings.witness import failed_witness, witness_in_dfs, witness_inside, witness_on_any_node
from hvgui.requests.verdicts.storage_statements import (
    lun_statement,
    path_statement,
    san_statement,
    volume_state_statement,
)

MAX_LATENCY_SECONDS = 1.0
MIN_WITNESS_BYTES = 512 * MIB
"""Microsoft's advice for a disk witness."""
MIN_DISK_BYTES = 64 * MIB
"""Our own limit. A smaller disk can't hold a useful file system."""

FULL_BYTES = GIB
"""With less free space than this, a volume's VMs are about to be paused."""


def _size_text(subject: ValidatedCluster, record: Lun | Volume) -> str:
    return with_mark(format_bytes(record.size_bytes), subject.cluster, record, Input.VOLUME_SIZE)


def _list_disks(subject: ValidatedCluster) -> Listing:
    cluster = subject.cluster
    rows = tuple(
        (
            lun.name,
            cluster.sans[lun.san].name,
            _size_text(subject, lun),
            label(lun.use),
            subject.name(lun.owner) if lun.owner is not None else "none",
            "online" if lun_is_online(cluster, lun.id) else "offline",
        )
        for lun in subject.luns
    )
    return Listing(("Disk", "Storage system", "Size", "Use", "Owner", "State"), rows)


def _list_potential_disks(subject: ValidatedCluster) -> Listing:
    rows = tuple((lun.name, _size_text(subject, lun), _availability_text(subject, lun)) for lun in subject.luns)
    return Listing(("Disk", "Size", "Available on"), rows)


def _availability_text(subject: ValidatedCluster, lun: Lun) -> str:
    if excluded_nodes := _nodes_not_presented_to(subject, lun):
        return f"all nodes except {names_text(excluded_nodes)}"
    return NOT_KNOWN if subject.is_imported else "all nodes"


def _nodes_not_presented_to(subject: ValidatedCluster, lun: Lun) -> list[str]:
    """Return the names of the nodes that the disk isn't presented to."""
    return [node.name for node in subject.nodes if lun.paths is not None and node.id not in lun.paths]


def _check_storage_systems(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    yield from unreachable_node_findings(subject)
    for san in subject.cluster.sans.values():
        if not san.up:
            yield from_statement(san_statement(san), san)
        if san.is_pool and subject.cluster.pool_doubt:
            yield warning_finding(
                san,
                subject.cluster.pool_doubt,
                "Run Test-Cluster on the real cluster.",
                code="pool-not-read",
            )


def _check_presented_to_all_nodes(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    for lun in subject.luns:
        if excluded_nodes := _nodes_not_presented_to(subject, lun):
            yield failure_finding(
                lun,
                f"{lun.name} isn't presented to {names_text(excluded_nodes)}.",
                "Present the LUN to all nodes.",
                code="lun-not-presented",
                consequence="The other nodes can't own it, and have no direct access.",
            )
    if not subject.cluster.luns:
        yield warning_finding(
            subject.cluster.name,
            "There are no disks that could be used as cluster disks.",
            "Create LUNs.",
            code="no-disks",
            consequence="The cluster has no shared disks.",
        )


def _check_paths(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    cluster = subject.cluster
    for san in cluster.sans.values():
        if not san.up:
            yield from_statement(san_statement(san), san)
            continue
        for node in subject.nodes:
            if not path_is_up(cluster, node.id, san.id):
                yield from_statement(
                    path_statement(node, san), f"{node.name} – {san.name}", (node, san), fails_test=True
                )
        yield from _check_path_speeds(subject, san)
    for lun in subject.luns:
        if not lun.up and not cluster.pool.is_san(lun.san):
            yield from_statement(lun_statement(cluster, lun), lun, fails_test=True)


def _check_path_speeds(subject: ValidatedCluster, san: San) -> Iterator[ValidationFinding]:
    paths = [path for (_, san_id), path in subject.cluster.paths.items() if san_id == san.id and path.up]
    speeds = {path.bytes_per_second for path in paths}
    if len(speeds) > 1:
        slowest = min(paths, key=lambda path: path.bytes_per_second)
        text = f"The paths to {san.name} have different speeds, and {subject.name(slowest.node)} has the slowest"
        yield warning_finding(
            san,
            f"{text} ({format_rate(slowest.bytes_per_second)}).",
            "Use the same speed for all nodes.",
            code="uneven-paths",
            consequence="Disks are slower on some nodes.",
        )


# Tests of the disks themselves


def _disk_test(test_id: str, title: str, about: str, check: Check) -> ValidationTest:
    """Return a test that skips the disks in use, and says so."""

    def check_with_notes(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
        for lun in subject.luns:
            if lun.id in subject.in_use and lun.id not in subject.take_offline:
                yield info_finding(lun.name, f"{lun.name} is online and in use ({label(lun.use)}), so it was skipped.")
        yield from check(subject)

    return validation_test(test_id, title, about, check_with_notes, needs_testable_disks)


def _check_latency(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    for san in subject.cluster.sans.values():
        if not any(lun.san == san.id for lun in subject.tested_disks):
            continue
        text = f"A disk operation on {san.name} takes {format_seconds(san.latency_seconds)}"
        if san.latency_seconds > MAX_LATENCY_SECONDS:
            yield failure_finding(
                san,
                f"{text}.",
                "Repair the storage system.",
                code="storage-too-slow",
                consequence="The cluster treats its disks as failed.",
            )
        elif san.latency_seconds > ADVISED_LATENCY_SECONDS:
            yield warning_finding(
                san,
                f"{text}.",
                "Use faster storage, or reduce the load.",
                code="storage-slow",
                consequence="That slows down the guests.",
            )


def _check_arbitration(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    """Check that each node can defend the disk and take it over."""
    for lun in subject.each(subject.tested_disks):
        cut_off_nodes = [node.name for node in subject.nodes if not reaches_lun(subject.cluster, node.id, lun)]
        if cut_off_nodes:
            names = names_text(cut_off_nodes)
            pronoun = "it" if len(cut_off_nodes) == 1 else "they"
            yield failure_finding(
                lun,
                f"{names} can't take ownership of {lun.name} because {pronoun} can't access the LUN.",
                "Restore the path, the LUN or the storage system, and present the LUN to all nodes.",
                code="lun-inaccessible",
            )


def _check_failover(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    """Check whether a disk can fail over from its owner, and to how many nodes."""
    for lun in subject.each(subject.tested_disks):
        possible_owners = [
            node.name for node in subject.nodes if node.id != lun.owner and reaches_lun(subject.cluster, node.id, lun)
        ]
        if not possible_owners:
            yield failure_finding(
                lun,
                f"{lun.name} can't fail over because no other node can access it.",
                "Present the LUN to a second node, and make sure that its path is up.",
                code="lun-inaccessible",
            )


def _check_simultaneous_failover(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    """Check that all disks of one owner can move to another node at once, as they do when the owner fails."""
    owned: defaultdict[NodeId, list[Lun]] = defaultdict(list)
    for lun in subject.tested_disks:
        if lun.owner is not None:
            owned[lun.owner].append(lun)
    for owner, luns in owned.items():
        others = [node for node in subject.nodes if node.id != owner]
        if any(all(reaches_lun(subject.cluster, node.id, lun) for lun in luns) for node in others):
            continue
        name = subject.name(owner)
        disks = names_text(lun.name for lun in luns)
        yield failure_finding(
            name,
            f"No other node can take ownership of {disks} from {name} at the same time.",
            "Present the same disks to all nodes.",
            code="lun-inaccessible",
            of=luns,
        )


def _check_reservations(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    for san in subject.cluster.sans.values():
        disks = [lun.name for lun in subject.tested_disks if lun.san == san.id]
        if disks and not san.persistent_reservations:
            yield failure_finding(
                san,
                f"{san.name} doesn't support SCSI-3 persistent reservations, which {names_text(disks)} need.",
                "Turn them on in the storage system, or use one that supports them.",
                code="no-reservations",
                consequence="The cluster can't decide which node owns a disk.",
            )


def _check_sizes(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    cluster = subject.cluster
    for lun in subject.luns:
        if lun.size_bytes < MIN_DISK_BYTES:
            yield failure_finding(
                lun,
                f"{lun.name} is too small to use ({format_bytes(lun.size_bytes)}).",
                "Extend the LUN.",
                code="lun-too-small",
                consequence="It can't hold a useful file system.",
            )
    for volume in subject.each(cluster.volumes.values()):
        lun = cluster.luns[volume.lun]
        if volume.size_bytes > lun.size_bytes:
            sizes = f"{format_bytes(volume.size_bytes)} on {lun.name} of {format_bytes(lun.size_bytes)}"
            yield failure_finding(
                volume,
                f"The size of {volume.name} is invalid: {sizes}.",
                "Extend the LUN, or create the volume again.",
                code="volume-too-large",
                consequence="Some of its free space doesn't exist.",
            )


def _check_witness(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    cluster = subject.cluster
    cut_off_nodes = [node.name for node in subject.nodes if not reaches_witness(cluster, node.id)]
    if not model_of(cluster).needs_disk:
        yield from _check_external_witness(subject, cut_off_nodes)
        yield from _check_witness_share_location(subject)
        return
    chosen = witness_lun(cluster)
    if chosen is None:
        yield failure_finding(
            cluster.name,
            "The disk witness is missing.",
            "Configure the quorum again.",
            code="witness-missing",
            consequence="The cluster lacks its vote.",
        )
        return
    lun = cluster.luns[chosen]
    if not lun.up:
        yield from_statement(lun_statement(cluster, lun), lun, fails_test=True)
    elif cut_off_nodes:
        yield failure_finding(
            lun,
            f"{names_text(cut_off_nodes)} can't access the disk witness {lun.name}.",
            "Present the LUN to all nodes, and restore its path and storage system.",
            code="witness-disk-inaccessible" if cluster.sans[lun.san].up else "lun-offline",
            consequence="They can't count on its vote.",
        )
    if lun.size_bytes < MIN_WITNESS_BYTES:
        yield warning_finding(
            lun,
            f"The disk witness {lun.name} has only {format_bytes(lun.size_bytes)}.",
            "Use a larger disk.",
            code="witness-small",
            consequence="At least 512 MB is recommended.",
        )


def _check_external_witness(subject: ValidatedCluster, cut_off_nodes: list[str]) -> Iterator[ValidationFinding]:
    """Check a witness outside the cluster's storage: a file share or a cloud blob."""
    settings = subject.cluster.quorum
    name = settings.witness_share or "the file share witness"
    if model_of(subject.cluster) is QuorumModel.NODE_AND_CLOUD:
        name = f"the cloud witness {settings.cloud_account}".strip()
    if finding := failed_witness(subject.cluster):
        yield from_finding(finding, "witness-down", name, fails_test=True)
    elif cut_off_nodes:
        yield failure_finding(
            name,
            f"{names_text(cut_off_nodes)} can't access {name}.",
            "Restore their links to the client network.",
            code="witness-inaccessible",
            consequence="They can't count on its vote.",
            of=subject.named(cut_off_nodes),
        )


def _check_witness_share_location(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    cluster = subject.cluster
    share = cluster.quorum.witness_share
    if finding := witness_inside(cluster, subject.essential_nodes):
        yield from_finding(finding, "witness-inside", share)
    elif is_witness_on_any_node(cluster):
        yield from_finding(witness_on_any_node(cluster), "witness-inside", share)
    elif is_witness_in_dfs(cluster):
        yield from_finding(witness_in_dfs(cluster), "witness-in-dfs", share)


DISK_TESTS = (
    validation_test(
        "storage.disks",
        "List All Disks",
        "Lists the LUNs of all storage systems.",
        _check_storage_systems,
        needs_storage_system,
        _list_disks,
    ),
    validation_test(
        "storage.potential",
        "List Potential Cluster Disks",
        "Lists the LUNs that all nodes can access, which is required for cluster disks.",
        _check_presented_to_all_nodes,
        needs_storage_system,
        _list_potential_disks,
    ),
    validation_test(
        "storage.paths",
        "Validate Storage Paths",
        "Checks that storage systems and LUNs are available, and that all nodes have a path to them.",
        _check_paths,
        needs_storage_system,
    ),
    _disk_test(
        "storage.latency", "Validate Disk Access Latency", "Checks that disks respond quickly enough.", _check_latency
    ),
    _disk_test(
        "storage.arbitration",
        "Validate Disk Arbitration",
        "Checks that all nodes can take ownership of each disk.",
        _check_arbitration,
    ),
    _disk_test(
        "storage.failover",
        "Validate Disk Failover",
        "Checks that each disk can fail over to another node.",
        _check_failover,
    ),
    _disk_test(
        "storage.simultaneous",
        "Validate Simultaneous Failover",
        "Checks that all disks of a node can fail over to another node at the same time.",
        _check_simultaneous_failover,
    ),
    _disk_test(
        "storage.reservation",
        "Validate SCSI-3 Persistent Reservation",
        "Checks that the storage systems support SCSI-3 persistent reservations.",
        _check_reservations,
    ),
    validation_test(
        "storage.sizes",
        "Validate Disk Sizes",
        "Checks that disks are large enough, and that volumes fit on their LUNs.",
        _check_sizes,
        needs_storage_system,
    ),
    validation_test(
        "storage.witness",
        "Validate Witness",
        "Checks that the witness is available to all nodes, and that a disk witness is large enough.",
        _check_witness,
        needs_witness,
    ),
)
"""In the order of the wizard; those on Cluster Shared Volumes follow in `SHARED_VOLUME_TESTS`."""


# Cluster Shared Volumes


def _list_volumes(subject: ValidatedCluster) -> Listing:
    cluster = subject.cluster
    rows = tuple(
        (
            volume.name,
            cluster.luns[volume.lun].name,
            subject.name(volume.coordinator),
            _size_text(subject, volume),
            format_bytes(volume.size_bytes - volume.used_bytes)
            if not source_of(cluster, RecordFact.USED_SPACE, volume).is_stand_in
            else NOT_KNOWN,
            label(volume.state),
        )
        for volume in subject.each(cluster.volumes.values())
    )
    return Listing(("Volume", "LUN", "Coordinator", "Size", "Free", "State"), rows)


def _cluster_shared_volumes(cluster: Cluster) -> list[Volume]:
    """Return the volumes that aren't file shares."""
    return [volume for volume in cluster.volumes.values() if not volume.share]


def _check_csv_settings(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    """Check the requirements of Cluster Shared Volumes for nodes and disks."""
    drives = {node.system_drive.upper() for node in subject.comparable(SYSTEM_DRIVES, Misconfiguration.SYSTEM_DRIVE)}
    if len(drives) > 1:
        yield failure_finding(
            subject.cluster.name,
            "The nodes have different system drive letters.",
            "Use the same system drive letter on all nodes.",
            code="uneven-system-drives",
            consequence="The path of ClusterStorage isn't the same on all of them.",
            detail=f"They have {names_text(sorted(drives))}.",
        )
    for volume in subject.each(_cluster_shared_volumes(subject.cluster)):
        yield from _check_volume_settings(subject, volume)


def _check_volume_settings(subject: ValidatedCluster, volume: Volume) -> Iterator[ValidationFinding]:
    cluster = subject.cluster
    lun = cluster.luns[volume.lun]
    if excluded_nodes := _nodes_not_presented_to(subject, lun):
        yield failure_finding(
            volume,
            f"{volume.name} is on {lun.name}, which isn't presented to {names_text(excluded_nodes)}.",
            "Present the LUN to all nodes.",
            code="lun-not-presented",
            consequence="The other nodes can't own it, and have no direct access.",
        )
    if not is_working(cluster, volume.coordinator):
        yield failure_finding(
            volume,
            f"The coordinator of {volume.name}, {subject.name(volume.coordinator)}, is down.",
            "Move the volume to another node, or bring the coordinator up.",
            code="node-not-up",
        )
    if volume.state is not VolumeState.DIRECT and (statement := volume_state_statement(cluster, volume)):
        yield from_statement(statement, volume, code="volume-not-direct")
    pass_through_vms = [
        cluster.vms[vm].name
        for vm in cluster.vms_on_lun(lun.id)
        if any(disk.lun == lun.id and disk.kind is DiskKind.PHYSICAL for disk in cluster.vms[vm].disks)
    ]
    if pass_through_vms:
        text = (
            f"{lun.name}, which contains {volume.name}, is also a pass-through disk of {names_text(pass_through_vms)}."
        )
        yield failure_finding(
            volume,
            text,
            "Use another LUN for the pass-through disk.",
            code="volume-passed-through",
            consequence="The volume and the guest use the same disk.",
        )


def _check_csv_networks(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    """Check that every node has a network to every coordinator, which redirected I/O needs."""
    cluster = subject.cluster
    networks = redirection_networks(cluster)
    if not networks:
        yield failure_finding(
            cluster.name,
            "No network that allows cluster communication can be used for redirected access.",
            "Allow cluster communication on a network.",
            code="no-redirection-network" if subject.networks else "no-cluster-network",
            consequence="A node that loses its storage path loses its volumes.",
        )
        return
    coordinators = dict.fromkeys(volume.coordinator for volume in _cluster_shared_volumes(cluster))
    nodes = {*coordinators, *(node.id for node in subject.nodes)}
    # The usual case: one intact network connects all nodes, so that no pair has to be checked.
    for network in networks:
        if not cluster.networks[network].partition and all(subject.link(node, network) for node in nodes):
            return
    for coordinator in subject.each(coordinators):
        cut_off_nodes = [
            node.name
            for node in subject.nodes
            if node.id != coordinator
            and not any(are_joined(cluster, network, node.id, coordinator) for network in networks)
        ]
        if cut_off_nodes:
            coordinator_name = subject.name(coordinator)
            names = names_text(cut_off_nodes)
            text = (
                f"{names} can't communicate with {coordinator_name}, which coordinates volumes, over any cluster "
                "network."
            )
            yield failure_finding(
                coordinator_name,
                text,
                "Restore their links.",
                code="coordinator-inaccessible",
                of=subject.named(cut_off_nodes),
            )


def _check_free_space(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    for volume in subject.each(subject.cluster.volumes.values()):
        if finding := full_volume(subject.cluster, volume):
            yield from_finding(finding, "volume-full", fails_test=volume.size_bytes - volume.used_bytes < FULL_BYTES)


SHARED_VOLUME_TESTS = (
    validation_test(
        "storage.csv-settings",
        "Validate CSV Settings",
        "Checks that nodes, disks and volumes are configured correctly for Cluster Shared Volumes.",
        _check_csv_settings,
        needs_shared_volumes,
        _list_volumes,
    ),
    validation_test(
        "storage.csv-networks",
        "Validate CSV Network Bindings",
        "Checks that all nodes can communicate with all coordinators over a cluster network.",
        _check_csv_networks,
        needs_shared_volumes,
    ),
    validation_test(
        "storage.csv-space",
        "Validate Volume Space",
        "Checks that volumes have enough free space.",
        _check_free_space,
        needs_shared_volumes,
    ),
)
"""In the order of the wizard."""
