"""The changes that are worth trying for an outage. Only a run says whether one helps."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import ResiliencySettings
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.vms import Priority, VirtualMachine
from hvgui.cluster.rules.quorum import members, model_of
from hvgui.cluster.rules.vms.domain_controllers import may_be_controller
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import GIB, format_bytes
from hvgui.lab.findings.anti_affinity import anti_affinity_requests, groups_on_one_node, moves_apart
from hvgui.lab.findings.votes_and_witness import witness_fix
from hvgui.lab.replay.advice import Precaution, PrecautionKind
from hvgui.lab.replay.script import ReplayRun
from hvgui.lab.replay.wording import duration_text
from hvgui.requests.core.powershell import is_2012
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetFailoverPolicy
from hvgui.requests.failover.quorum import SetQuorum
from hvgui.requests.failover.resiliency import SetResiliency, SetVmResiliency
from hvgui.requests.nodes.servicing import AddNodeMemory

_SHORT_WAIT_SECONDS = 30.0
_SMALLEST_MEMORY_BYTES = 8 * GIB
_MAX_MEMORY_SIZES = 6
_MAX_ALTERNATIVES = 2
_WITNESSES = {
    QuorumModel.NODE_AND_DISK: ("A disk witness", "It needs a small shared disk."),
    QuorumModel.NODE_AND_CLOUD: ("A cloud witness", "It needs an Azure storage account that every node can access."),
    QuorumModel.NODE_AND_SHARE: ("A file share witness", "It needs a share on a server outside the cluster."),
}


def precautions_to_try(cluster: Cluster, unchanged: ReplayRun) -> list[Precaution]:
    """Return what applies to the cluster before an outage. Within a kind, the cheapest comes first."""
    names = unchanged.downtimes.interrupted
    interrupted = [vm for vm in cluster.vms.values() if vm.name in names and vm.highly_available]
    precautions = [*_priorities(cluster, interrupted, unchanged), *_separations(cluster, names)]
    if unchanged.was_node_isolated:
        precautions += _waits(cluster, interrupted)
    # A pool has a quorum of its own, in which the witness counts too.
    is_pool_without_witness = cluster.pool.exists and not model_of(cluster).has_witness
    if is_pool_without_witness or any(outage.lost_quorum for outage in unchanged.outages):
        precautions += _witnesses(cluster)
    if unchanged.was_memory_short:
        precautions += _memory_sizes(cluster, interrupted)
    return [precaution for precaution in precautions if _is_possible(cluster, precaution)]


def _is_possible(cluster: Cluster, precaution: Precaution) -> bool:
    return not any(request.refusals(cluster) for request in precaution.requests)


def _waits(cluster: Cluster, interrupted: Sequence[VirtualMachine]) -> Iterator[Precaution]:
    # A shorter wait helps after a crash. The usual one can help where a short one has restarted VMs in vain.
    present_seconds = cluster.resiliency.default_period_seconds
    usual_seconds = ResiliencySettings().default_period_seconds
    patient = [vm for vm in interrupted if vm.resiliency_seconds > _SHORT_WAIT_SECONDS]
    requests: list[Request] = [SetVmResiliency(vm.id, _SHORT_WAIT_SECONDS) for vm in patient]
    if present_seconds > _SHORT_WAIT_SECONDS:
        requests.append(SetResiliency(replace(cluster.resiliency, default_period_seconds=_SHORT_WAIT_SECONDS)))
    if requests:
        drawback = f"But a network fault of more than {duration_text(_SHORT_WAIT_SECONDS)} then restarts VMs."
        yield _wait(_SHORT_WAIT_SECONDS, requests, drawback)
    if present_seconds < usual_seconds:
        request = SetResiliency(replace(cluster.resiliency, default_period_seconds=usual_seconds))
        drawback = f"But after a crash, VMs then wait {duration_text(usual_seconds - present_seconds)} longer."
        yield _wait(usual_seconds, [request], drawback)


def _wait(seconds: float, requests: Sequence[Request], drawback: str) -> Precaution:
    title = f"Wait {duration_text(seconds)} for an isolated node"
    return Precaution(PrecautionKind.ISOLATION_WAIT, title, tuple(requests), drawback)


def _priorities(cluster: Cluster, interrupted: Sequence[VirtualMachine], unchanged: ReplayRun) -> Iterator[Precaution]:
    """Yield a high priority for those of the VMs that came back late which seem to matter most."""
    if not is_2012(cluster):
        return
    seconds = unchanged.downtimes.seconds
    fastest_seconds = min(seconds.values(), default=0.0)

    def is_late(vm: VirtualMachine) -> bool:
        if vm.name in unchanged.downtimes.resumed:
            return False
        return vm.name not in seconds or seconds[vm.name] > fastest_seconds + 1

    def importance(vm: VirtualMachine) -> tuple[bool, bool, int, float]:
        return vm.name not in seconds, may_be_controller(vm), vm.priority, seconds.get(vm.name, 0.0)

    late = [vm for vm in interrupted if vm.priority < Priority.HIGH and is_late(vm)]
    for vm in sorted(late, key=importance, reverse=True)[:_MAX_ALTERNATIVES]:
        request = SetFailoverPolicy(vm.id, vm.failover, vm.anti_affinity, vm.start_delay_seconds, Priority.HIGH)
        yield Precaution(PrecautionKind.PRIORITY, f"High priority for {vm.name}", (request,), "", favored_vm=vm.name)


def _separations(cluster: Cluster, interrupted: set[str]) -> Iterator[Precaution]:
    # Only for VMs that Health would keep apart. Any VM gains from not being on the node that fails.
    groups = [(name, vms) for name, vms in groups_on_one_node(cluster) if all(vm.name in interrupted for vm in vms)]
    for name, vms in groups[:_MAX_ALTERNATIVES]:
        moves = moves_apart(cluster, vms)
        if not moves:
            continue
        moved_bytes = sum(cluster.vms[move.vm].assigned_bytes for move in moves)
        targets = list_names([cluster.nodes[move.to].name for move in moves])
        drawback = f"It takes {format_bytes(moved_bytes)} of memory on {targets}."
        if not all(vm.guest.is_domain_controller for vm in vms):
            drawback += " Only their names suggest that they stand in for each other."
        yield Precaution(
            PrecautionKind.ANTI_AFFINITY,
            f"Anti-affinity for {list_names([vm.name for vm in vms])}",
            tuple(anti_affinity_requests(name, vms)),
            drawback,
            placements=tuple((move.vm, move.to) for move in moves),
        )


def _witnesses(cluster: Cluster) -> Iterator[Precaution]:
    for request in witness_fix(cluster).requests:
        if isinstance(request, SetQuorum) and request.quorum_model in _WITNESSES:
            title, drawback = _WITNESSES[request.quorum_model]
            yield Precaution(PrecautionKind.WITNESS, title, (request,), drawback)


def _memory_sizes(cluster: Cluster, interrupted: Sequence[VirtualMachine]) -> Iterator[Precaution]:
    """Yield more memory in doubling amounts. Every node gets it, because another one may fail next time."""
    nodes = [cluster.nodes[node] for node in members(cluster)]
    survivor_count = max(1, len(nodes) - len({vm.owner for vm in interrupted}))
    needs_bytes = [vm.memory_bytes for vm in interrupted]
    ample_bytes = sum(needs_bytes) // survivor_count + max(needs_bytes, default=0)
    sizes_bytes = [_SMALLEST_MEMORY_BYTES]
    while sizes_bytes[-1] < ample_bytes:
        sizes_bytes.append(2 * sizes_bytes[-1])
    for added_bytes in sizes_bytes[-_MAX_MEMORY_SIZES:]:
        yield Precaution(
            PrecautionKind.MEMORY,
            f"{format_bytes(added_bytes)} more memory per node",
            tuple(AddNodeMemory(node.id, node.memory_bytes + added_bytes) for node in nodes),
            f"You have to buy {format_bytes(added_bytes * len(nodes))}, and shut down each node to install it.",
        )
