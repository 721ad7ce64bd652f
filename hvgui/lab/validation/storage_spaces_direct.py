"""Tests of Storage Spaces Direct: its drives, volumes and reserve, its networks, and the witness.

The limits are from Microsoft's "Hardware requirements", "Plan volumes" and "Understanding cluster and pool quorum".
"""

from collections import Counter
from collections.abc import Iterator

from hvgui.cluster.labels import label
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.network import GIGABIT, Network
from hvgui.cluster.records.storage_pool import Drive, DriveState, Health
from hvgui.cluster.results.validation import Listing, ValidationFinding
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.network.spare_networks import WITHOUT_SPARE_STORAGE_NETWORK, nodes_by_only_storage_network
from hvgui.cluster.rules.quorum import model_of
from hvgui.cluster.rules.storage.pool_capacity import capacity
from hvgui.cluster.rules.storage.pool_health import (
    health,
    pool_volume_name,
    why_offline,
    why_unhealthy,
)
from hvgui.cluster.rules.storage.storage_access import storage_networks
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import format_bytes, format_link_speed
from hvgui.lab.validation.definitions import (
    ValidatedCluster,
    failure_finding,
    names_text,
    needs_pool,
    validation_test,
    warning_finding,
)
from hvgui.lab.validation.shared_findings import from_finding, from_statement
from hvgui.requests.findings.drives import failed_drives, weak_drive, weak_drives
from hvgui.requests.verdicts.pool_statements import MORE_RESERVE, pool_reserve_statements, pool_space_statements

SMALL_POOL_NODES = 3
SMALL_POOL_BYTES_PER_SECOND = 10 * GIGABIT
LARGE_POOL_BYTES_PER_SECOND = 25 * GIGABIT
"""The recommended speed of a storage network with up to `SMALL_POOL_NODES` nodes, and with more."""


def _list_drives(subject: ValidatedCluster) -> Listing:
    is_assumed = source_of(subject.cluster, RecordFact.POOL_DRIVES).is_guess
    rows = tuple(
        (
            subject.name(drive.node),
            marked(str(drive.number), is_assumed),
            drive.media.value,
            marked(format_bytes(drive.size_bytes), is_assumed),
            "cache" if drive.is_cache else "capacity",
            label(drive.state),
        )
        for drive in subject.each(subject.cluster.pool.drives)
    )
    return Listing(("Node", "Drive", "Type", "Size", "Use", "State"), rows)


def _drives_text(drives: tuple[Drive, ...]) -> str:
    """Return the drives of a node in words that are the same for equal nodes."""
    kinds = Counter((drive.is_cache, drive.media.value, drive.size_bytes) for drive in drives)
    parts = []
    for (is_cache, media, size_bytes), count in sorted(kinds.items()):
        use = " as cache" if is_cache else ""
        parts.append(f"{count} × {format_bytes(size_bytes)} {media}{use}")
    return " and ".join(parts) or "no drives"


def _check_equal_drives(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    pool = subject.cluster.pool
    drives_by_node = {node.name: _drives_text(pool.drives_of(node.id)) for node in subject.members}
    if not drives_by_node:
        return
    usual_drives, _ = Counter(drives_by_node.values()).most_common(1)[0]
    usual_nodes = [name for name, drives in drives_by_node.items() if drives == usual_drives]
    verb = "has" if len(usual_nodes) == 1 else "have"
    for name, drives in drives_by_node.items():
        if drives != usual_drives:
            yield warning_finding(
                name,
                f"{name} has different drives than the other nodes.",
                "Use the same number, type and size of drives in all nodes.",
                code="uneven-drives",
                consequence="Some of the pool's capacity may be wasted.",
                detail=f"It has {drives}, but {names_text(usual_nodes)} {verb} {usual_drives}.",
                of=subject.named((name,)),
            )


def _check_drives(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    yield from _check_equal_drives(subject)
    for drive, finding in failed_drives(subject.cluster):
        yield from_finding(finding, "drive-failed", fails_test=drive.state is DriveState.FAILED)
    for drive in weak_drives(subject.cluster):
        yield from_finding(weak_drive(subject.cluster, drive), "drive-failing")


def _check_volumes(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    cluster = subject.cluster
    for lun, state in subject.each(health(cluster).items()):
        name = pool_volume_name(cluster, lun)
        remedy = "Restore the missing nodes and drives, and wait for the repair."
        if state is Health.OFFLINE:
            yield failure_finding(
                name, f"{name} is offline because {why_offline(cluster, lun)}.", remedy, code="pool-volume-offline"
            )
        elif state is not Health.HEALTHY:
            yield warning_finding(
                name, f"{name} is degraded because {why_unhealthy(cluster, lun)}.", remedy, code="pool-volume-degraded"
            )


def _check_reserve(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    cluster = subject.cluster
    name = cluster.sans[cluster.pool.san].name
    yield from (from_statement(statement, name) for statement in pool_space_statements(cluster))
    without_room = [from_statement(statement, name) for statement in pool_reserve_statements(cluster)]
    yield from without_room
    space = capacity(cluster.pool)
    if not without_room and space.reserve_left_bytes < space.reserve_bytes:
        left = format_bytes(space.reserve_left_bytes)
        reserve = format_bytes(space.reserve_bytes)
        yield warning_finding(
            name,
            "The pool has less than the recommended reserve.",
            MORE_RESERVE,
            code="pool-reserve",
            consequence="After drives fail, there may be no room to rebuild their data.",
            detail=f"It has {left} unallocated, and the recommended reserve is {reserve}.",
        )


def _check_networks(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    cluster = subject.cluster
    count = len(cluster.pool.nodes)
    advised_speed = SMALL_POOL_BYTES_PER_SECOND if count <= SMALL_POOL_NODES else LARGE_POOL_BYTES_PER_SECOND
    nodes_by_slow_network: dict[tuple[Network, float], list[str]] = {}
    for node in subject.nodes:
        networks = [cluster.networks[network] for network in storage_networks(cluster, node.id)]
        if not networks:
            yield failure_finding(
                node,
                f"{node.name} has no network for storage traffic.",
                "Restore its links.",
                code="no-storage-network",
                consequence="It can't access the drives of other nodes.",
            )
        for network in networks:
            link = cluster.links[node.id, network.id]
            if link.bytes_per_second < advised_speed and subject.knows_speed(link):
                nodes_by_slow_network.setdefault((network, link.bytes_per_second), []).append(node.name)
    for network, nodes in nodes_by_only_storage_network(cluster, subject.nodes).items():
        yield warning_finding(
            network,
            f"{network.name} is the only storage network of {names_text(nodes)}.",
            "Connect every node to two networks that only allow cluster communication.",
            code="single-storage-network",
            consequence=WITHOUT_SPARE_STORAGE_NETWORK,
        )
    for (network, speed), nodes in nodes_by_slow_network.items():
        text = f"{network.name} is slow for storage: it has {format_link_speed(speed)} on {names_text(nodes)}."
        rdma = " with RDMA" if count > SMALL_POOL_NODES else ""
        yield warning_finding(
            network,
            text,
            f"Use at least {format_link_speed(advised_speed)}{rdma} for {count} nodes.",
            code="slow-storage-network",
            consequence="That slows down writes and repairs.",
        )


def _check_witness(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    cluster = subject.cluster
    model = model_of(cluster)
    count = len(cluster.pool.nodes)
    remedy = "Configure a file share witness or a cloud witness."
    if model.needs_disk:
        yield failure_finding(
            cluster.name,
            "The cluster has a disk witness.",
            remedy,
            code="pool-disk-witness",
            consequence="Storage Spaces Direct doesn't support that.",
        )
    elif count in (2, 4) and subject.no_witness is not None:
        yield from_finding(subject.no_witness, "no-witness", fails_test=count == 2)


TESTS = (
    validation_test(
        "storage.pool-drives",
        "Validate Pool Drives",
        "Checks that all nodes have the same drives for Storage Spaces Direct, and that these work.",
        _check_drives,
        needs_pool,
        _list_drives,
    ),
    validation_test(
        "storage.pool-volumes",
        "Validate Pool Volumes",
        "Checks that all volumes of the pool are healthy.",
        _check_volumes,
        needs_pool,
    ),
    validation_test(
        "storage.pool-reserve",
        "Validate Pool Reserve",
        "Checks that the pool has room to rebuild a failed drive.",
        _check_reserve,
        needs_pool,
    ),
    validation_test(
        "storage.pool-networks",
        "Validate Pool Networks",
        "Checks that every node has two storage networks that are fast enough.",
        _check_networks,
        needs_pool,
    ),
    validation_test(
        "storage.pool-witness",
        "Validate Pool Witness",
        "Checks that the witness suits Storage Spaces Direct.",
        _check_witness,
        needs_pool,
    ),
)
"""In the order of the wizard."""
