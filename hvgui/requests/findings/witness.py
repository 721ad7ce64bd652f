"""Findings on a witness that has failed, or that depends on the cluster itself."""

from collections.abc import Collection, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.storage import Lun
from hvgui.cluster.results.severity import Urgency, critical_if
from hvgui.cluster.rules.effects import Effect, RequestAction
from hvgui.cluster.rules.quorum import has_lost_witness, model_of, witness_host, witness_lun, witness_vm
from hvgui.requests.findings.parts import WARNING, key_of, of_cluster, of_node, of_vm
from hvgui.requests.health.report import HealthFinding, HealthFix

MOVE_WITNESS = HealthFix("Move the witness to a server outside the cluster.")


def failed_witness_findings(cluster: Cluster, _effect: Effect) -> Iterator[HealthFinding]:
    """Yield the finding on a witness without a vote, which concerns every node."""
    finding = failed_witness(cluster)
    if finding is None and has_lost_witness(cluster):
        finding = _finding(cluster, "witness-failed", "The witness is unavailable", "Restore the access to it.")
    if finding is not None:
        yield finding


def failed_witness(cluster: Cluster) -> HealthFinding | None:
    """Return the finding on a witness that has failed. For a disk, its key is that of any other failed disk."""
    model = model_of(cluster)
    lun = witness_disk(cluster)
    if lun is not None and not lun.up:
        title = f"The disk witness {lun.name} has failed"
        return _finding(cluster, key_of("storage", lun.name), title, "Restore the disk, or configure another witness.")
    if model.has_witness and not model.needs_disk and not cluster.quorum.share_up:
        kind = "cloud" if model is QuorumModel.NODE_AND_CLOUD else "file share"
        advice = "Restore the witness, or configure another one."
        return _finding(cluster, "witness-failed", f"The {kind} witness has failed", advice)
    return None


def witness_disk(cluster: Cluster) -> Lun | None:
    """Return the disk that has a vote."""
    lun = witness_lun(cluster) if model_of(cluster).needs_disk else None
    return None if lun is None else cluster.luns[lun]


def _finding(cluster: Cluster, key: str, title: str, advice: str) -> HealthFinding:
    return HealthFinding(
        key,
        critical_if(model_of(cluster).needs_disk),
        title,
        "It has no vote, so the cluster stops sooner when nodes fail.",
        (of_cluster(cluster),),
        HealthFix(advice),
        Urgency.NOW,
        explains=("witness-down", "witness-inaccessible", "witness-disk-inaccessible"),
        endangers_instead=(RequestAction.TAKE_OUT,),
    )


def inner_witness_findings(cluster: Cluster, effect: Effect) -> Iterator[HealthFinding]:
    """Yield the finding on a witness share that one of an effect's nodes or VMs serves."""
    finding = witness_inside(cluster)
    if finding is None:
        return
    server = finding.objects[0]
    servers = effect.nodes if server.kind == "node" else [vm.id for vm in effect.vms]
    if server.id in servers:
        yield finding


def witness_inside(cluster: Cluster, essential_nodes: Collection[Node] = ()) -> HealthFinding | None:
    """Return the finding that the witness share is on one of the cluster's own nodes or VMs.

    `essential_nodes`: those whose failure stops the cluster.
    """
    if host := witness_host(cluster):
        server = of_node(host)
        action = RequestAction.RESTART_NODE
    elif vm := witness_vm(cluster):
        server = of_vm(vm)
        action = RequestAction.START
        host = cluster.nodes[vm.owner]
    else:
        return None
    stops_cluster = host in essential_nodes
    server_kind = "VM" if server.kind == "vm" else "node"
    consequence = f"If {host.name} fails, the witness is lost with it"
    if stops_cluster:
        consequence += ", and the cluster stops"
    return HealthFinding(
        "witness-inside",
        critical_if(stops_cluster),
        f"The witness share is on the cluster's own {server_kind} {server.name}",
        f"{consequence}.",
        (server, of_cluster(cluster)),
        MOVE_WITNESS,
        Urgency.ON_FAILURE,
        details=(f"The server in {cluster.quorum.witness_share} was recognized by its name or address.",),
        endangers_instead=(action,),
    )


def witness_on_any_node(cluster: Cluster) -> HealthFinding:
    """Return the finding on a witness share of the cluster itself, or of one of its roles."""
    return HealthFinding(
        "witness-inside",
        WARNING,
        "The cluster serves its own witness share",
        "If the node that serves it fails, the witness is lost with it.",
        (of_cluster(cluster),),
        MOVE_WITNESS,
        Urgency.ON_FAILURE,
        endangers_instead=(),
        details=(f"The server in {cluster.quorum.witness_share} is the cluster or one of its roles.",),
    )


def witness_in_dfs(cluster: Cluster) -> HealthFinding:
    """Return the finding on a witness share whose path begins with the domain."""
    return HealthFinding(
        "witness-in-dfs",
        WARNING,
        "The witness share seems to be in a DFS namespace",
        "If the cluster splits, each half can lock its own copy of the share, and both run the VMs.",
        (of_cluster(cluster),),
        HealthFix("Use a share that names one server, or a cloud witness."),
        Urgency.ON_FAILURE,
        details=(f"{cluster.quorum.witness_share} begins with the name of the domain.",),
    )
