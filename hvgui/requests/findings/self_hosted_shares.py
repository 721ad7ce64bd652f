"""Findings on VMs with files on a share of the cluster's own nodes or VMs."""

from collections.abc import Iterable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.rules.effects import Effect
from hvgui.cluster.rules.knowledge.unmodeled_faults import SHARE_INSIDE, files_on_inner_shares
from hvgui.cluster.rules.storage.base_images import vms_needing_volume
from hvgui.cluster.rules.storage.self_hosted_shares import node_with_share, shares_on
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import plural
from hvgui.cluster.values.windows_paths import server_of
from hvgui.requests.findings.parts import CRITICAL, INFO, WARNING, key_of, of_node, of_vms, some_vms
from hvgui.requests.health.report import HealthFinding, HealthFix

_MAX_DETAILS = 20


def share_findings(cluster: Cluster, effect: Effect | None = None) -> Iterator[HealthFinding]:
    """Yield the findings on the shares that an effect's nodes serve, or else on those of each server."""
    yield from _disk_findings(cluster, effect.nodes if effect else cluster.nodes)
    paths = {vm: path for vm, path in files_on_inner_shares(cluster).items() if not _is_stored_there(cluster, vm, path)}
    if effect:
        paths = {vm: path for vm, path in paths.items() if node_with_share(cluster, path) in effect.nodes}
    yield from _other_file_findings(cluster, paths)


def _is_stored_there(cluster: Cluster, vm: VmId, path: str) -> bool:
    """Return whether the finding on a node's shares already names a VM for the server of this path."""
    node = node_with_share(cluster, path)
    return node is not None and vm in _vms_stored_on(cluster, node)


def _vms_stored_on(cluster: Cluster, node: NodeId) -> set[VmId]:
    return {vm for volume in shares_on(cluster, (node,)) for vm in vms_needing_volume(cluster, volume.id)}


def _disk_findings(cluster: Cluster, nodes: Iterable[NodeId]) -> Iterator[HealthFinding]:
    for node in (cluster.nodes[node] for node in nodes):
        shares = shares_on(cluster, (node.id,))
        vms = sorted(_vms_stored_on(cluster, node.id))
        if not vms:
            continue
        yield HealthFinding(
            key_of("share-on-node", node.name),
            CRITICAL if _should_fail_over(cluster, vms) else INFO,
            f"{some_vms(cluster, vms)} {plural(len(vms), 'is', 'are')} stored on a share of {node.name}",
            f"While {node.name} is down, as in a patch night, no node can run {plural(len(vms), 'it', 'them')}.",
            (*of_vms(cluster, vms), of_node(node)),
            HealthFix("Move the storage to a shared volume, or to a file server outside the cluster."),
            Urgency.ON_FAILURE,
            len(vms),
            details=tuple(f"{volume.share} has the name or an address of {node.name}." for volume in shares),
        )


def _other_file_findings(cluster: Cluster, paths: dict[VmId, str]) -> Iterator[HealthFinding]:
    by_server: dict[str, list[VmId]] = {}
    for vm, path in paths.items():
        by_server.setdefault(server_of(path), []).append(vm)
    for server, vms in by_server.items():
        yield HealthFinding(
            key_of(SHARE_INSIDE, server),
            WARNING if _should_fail_over(cluster, vms) else INFO,
            f"{some_vms(cluster, vms)} {plural(len(vms), 'needs', 'need')} a share inside the cluster",
            f"The share fails with {server.upper()}. A start then fails, also that after a failover.",
            of_vms(cluster, vms),
            HealthFix("Move the files to a shared volume, or eject the disc if it's an ISO file."),
            Urgency.ON_FAILURE,
            len(vms),
            details=tuple(f"{cluster.vms[vm].name}: {paths[vm]}" for vm in vms[:_MAX_DETAILS]),
        )


def _should_fail_over(cluster: Cluster, vms: list[VmId]) -> bool:
    records = (cluster.vms[vm] for vm in vms)
    return any(vm.highly_available and vm.should_run for vm in records)
