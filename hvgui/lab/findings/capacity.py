"""Findings on what the other nodes lack when one fails: memory for one large VM or for all, and processors."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import chain, islice
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.severity import HealthSeverity, Urgency, critical_if
from hvgui.cluster.results.verdict import (
    OF_LOAD,
    OF_MEMORY_LOAD,
    OF_RULE_ALONE,
    Reason,
    ReasonCode,
    VerdictValue,
)
from hvgui.cluster.rules.network.switches import unbound_switches
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import GIB, format_bytes, format_compared_bytes, format_percent
from hvgui.lab.failures.crashes import harm_of
from hvgui.lab.findings.evidence import COST_OF_UNPLACED_VM, Evidence
from hvgui.requests.failover_rules.n_minus_1 import LossResult, SpareCapacity, offline_then
from hvgui.requests.failover_rules.reason_text import reason_clause
from hvgui.requests.failover_rules.usual_peak import UsualPeak, has_real_loads
from hvgui.requests.findings.parts import (
    CRITICAL,
    INFO,
    WARNING,
    key_of,
    of_node,
    of_nodes,
    of_vm,
    of_vms,
    offered,
    some_vms,
)
from hvgui.requests.health.report import HealthFinding, HealthFix
from hvgui.requests.nodes.servicing import AddNodeMemory
from hvgui.requests.verdicts.failures import MAX_PLACED_FOR_PRICE

_MAX_LARGE_VMS = 3
"""With more VMs of a node that fit nowhere, the cluster is simply too full."""
_STEPS_GIB = (8, 16, 32, 64, 128, 192, 256, 384, 512, 768, 1024, 1536, 2048, 3072, 4096)
_MORE_STEPS = 4
"""How many larger amounts are tried once the VMs restart. If none is comfortable, the smallest is advised."""
_MEMORY_ROW = 1
"""The row of memory in the arrays that `UsualPeak` returns."""
_MAX_VMS_PLACED = 20_000
"""VMs that are placed one by one in search of a fix."""
_MORE_MEMORY_ADVICE = "Add memory or a node, or give VMs less memory."
_OPTIMIZE_ADVICE = "Optimize the cluster after a failure, or add a node."


def capacity_findings(evidence: Evidence, explained: Collection[VmId]) -> Iterator[HealthFinding]:
    """Return the findings on capacity. `explained`: the VMs that stay offline for a cause with its own finding."""
    cluster = evidence.cluster
    if evidence.absent or len(evidence.up) < 2:
        return
    quorum_breakers = {node.id for node in evidence.without_quorum}
    losses = {
        node: without_explained_vms(result, explained)
        for node, result in evidence.losses.items()
        if node not in quorum_breakers and not offline_then(cluster, (node,))
    }
    short_losses = {
        node: result
        for node, result in losses.items()
        if _lacks_capacity(result) and _is_verdict_certain(evidence, node)
    }
    if unbound_switches(cluster):  # That has a finding of its own.
        short_losses = {node: result for node, result in short_losses.items() if not _only_lacks_network(result)}
    # A shortage is either the fault of a few large VMs, or goes into one finding for the whole cluster.
    general_shortages = {}
    for node, result in short_losses.items():
        evidence.pause()
        if large := _too_large_vms(evidence, node, explained):
            yield _large_vms_finding(evidence, large, result, explained)
        else:
            general_shortages[node] = result
    if general_shortages:
        yield _no_reserve_finding(evidence, general_shortages, explained)
    unknown = [node for node in losses if evidence.node_verdicts[node].reason(*OF_RULE_ALONE)]
    if unknown and evidence.is_complete:
        title = "It isn't known whether every node can fail"
        advice = "Simulate the failure with What if."
        yield _node_failure_finding(cluster, "n-1-unknown", WARNING, title, unknown, losses[unknown[0]].why, advice)
    yield from _overload_findings(evidence, has_memory=not short_losses)
    yield from _broken_rule_findings(evidence)


def without_explained_vms(result: LossResult, explained: Collection[VmId]) -> LossResult:
    """Return the result of a loss without the VMs that stay offline for a cause of their own."""
    offline = {vm: why for vm, why in result.offline.items() if vm not in explained}
    is_explained = result.answer == "no" and bool(result.offline) and not offline
    reasons = {vm: why for vm, why in result.reasons.items() if vm in offline}
    answer = "yes" if is_explained else result.answer
    return replace(result, offline=offline, reasons=reasons, answer=answer)


def _is_verdict_certain(evidence: Evidence, node: NodeId) -> bool:
    """Return whether what the rule says of a node's failure holds whatever the facts that weren't read."""
    verdict = evidence.node_verdicts[node]
    return verdict.value is VerdictValue.NO or verdict.reason(ReasonCode.NOT_READ) is None


def _only_lacks_network(result: LossResult) -> bool:
    return result.reason is not None and result.reason.code is ReasonCode.NO_NETWORK and not result.stopped


def _lacks_capacity(result: LossResult) -> bool:
    return result.answer == "no" or bool(result.stopped)


def _failure_consequence(cluster: Cluster, node: NodeId, result: LossResult) -> str:
    if_clause = f"If {cluster.nodes[node].name} fails,"
    if result.stopped:
        stopping = f"{if_clause} the cluster stops {some_vms(cluster, list(result.stopped))} to make room"
        if result.offline:
            return f"{stopping}, and {_offline_clause(cluster, result)}."
        return f"{stopping}."
    if result.offline:
        return f"{if_clause} {_offline_clause(cluster, result)}."
    return f"{if_clause} {result.why}."


def _offline_clause(cluster: Cluster, result: LossResult) -> str:
    """Return which VMs stay offline. It refers to those that were stopped, which the sentence has named before."""
    offline = list(result.offline)
    also_stopped = [vm for vm in offline if vm in result.stopped]
    clause = f"{some_vms(cluster, offline)} {plural(len(offline), 'stays', 'stay')} offline"
    if not also_stopped or len(offline) <= 2:
        return clause
    if len(also_stopped) == len(offline):
        if len(also_stopped) == len(result.stopped):
            return "they stay offline"
        return f"{len(also_stopped):,} of them stay offline"
    if len(also_stopped) > 2:
        return f"{clause}, including {len(also_stopped):,} VMs of those"
    return f"{clause}, including {some_vms(cluster, also_stopped)}"


def _too_large_vms(evidence: Evidence, node: NodeId, explained: Collection[VmId]) -> list[VirtualMachine]:
    """Return the VMs of a node that fit on no other one, if the failure would be harmless without them."""
    spare = evidence.spare
    result = evidence.losses[node]
    most_bytes = max((spare.cluster.free_bytes_on(host) for host in spare.hosts if host != node), default=0)
    vms = [vm for vm in spare.failing_over_from(node) if vm.id not in explained]
    large = [vm for vm in vms if vm.memory.settings.startup_bytes > most_bytes]
    are_exceptions = 0 < len(large) <= _MAX_LARGE_VMS and 2 * len(large) <= len(vms) + 1
    if not are_exceptions or not (result.offline or result.stopped):
        return []
    rest = spare.cluster.fork()
    for vm in large:
        rest.put(replace(vm, state=VmState.OFF, assigned_bytes=0))
    if _lacks_capacity(without_explained_vms(SpareCapacity(rest).in_detail((node,)), explained)):
        return []
    return large


def _large_vms_finding(
    evidence: Evidence, large: Sequence[VirtualMachine], result: LossResult, explained: Collection[VmId]
) -> HealthFinding:
    cluster = evidence.cluster
    largest = max(large, key=lambda vm: vm.memory.settings.startup_bytes)
    node = largest.owner
    others = [host for host in evidence.spare.hosts if host != node]
    roomiest = sorted(others, key=lambda host: -cluster.free_bytes_on(host))
    free_bytes = max(0, cluster.free_bytes_on(roomiest[0]))
    needed, free = format_compared_bytes(largest.memory.settings.startup_bytes, free_bytes)
    needs = f"{largest.name} needs {needed}"
    if any(vm.id in result.offline for vm in large):
        fits = f"{plural(len(large), 'fits', 'fit')} on no other node"
    else:
        fits = f"only {plural(len(large), 'fails', 'fail')} over at the cost of other VMs"
    return HealthFinding(
        key_of("vm-too-large", largest.name),
        critical_if(bool(result.offline)),
        f"{some_vms(cluster, [vm.id for vm in large])} {fits}",
        _failure_consequence(cluster, node, result),
        (*map(of_vm, large), of_node(cluster.nodes[node])),
        _add_memory_fix(evidence, (node,), (roomiest[:1], others), explained),
        Urgency.ON_FAILURE,
        len({*result.offline, *result.stopped}),
        details=(f"{needs}, and {cluster.nodes[roomiest[0]].name} has the most free: {free}.",),
        explains=("uneven-memory", "uneven-processors"),
    )


def _no_reserve_finding(
    evidence: Evidence, short: Mapping[NodeId, LossResult], explained: Collection[VmId]
) -> HealthFinding:
    cluster = evidence.cluster
    worst = max(short, key=lambda node: harm_of(short[node]))
    result = short[worst]
    nodes = [cluster.nodes[node] for node in dict.fromkeys((worst, *short))]
    details = list(result.offline.values())[:1]
    if len(nodes) > 1:
        details.append(f"The same goes for {list_names([node.name for node in nodes[1:]], 5)}.")
    if result.lacks_memory:
        title = "The nodes have too little spare memory"
        receiving_nodes = [host for host in evidence.spare.hosts if list(short) != [host]]
        fix = _add_memory_fix(evidence, short, (receiving_nodes,), explained)
    elif problem := next((why.problem for why in result.reasons.values() if why.problem), None):
        title = "There is too little space to restart every VM"
        fix = HealthFix(problem.remedy)
    else:
        title = "The other nodes can't take over every VM"
        fix = HealthFix("See the reasons in What if.")
    return HealthFinding(
        "no-reserve",
        critical_if(result.answer == "no"),
        title,
        _failure_consequence(cluster, worst, result),
        (*map(of_node, nodes), *of_vms(cluster, result.offline)),
        fix,
        Urgency.ON_FAILURE,
        len({*result.offline, *result.stopped}),
        details=tuple(details),
        explains=("uneven-memory", "uneven-processors"),
    )


# Searching for the amount of memory to add


def _add_memory_fix(
    evidence: Evidence,
    failing: Collection[NodeId],
    choices: Sequence[Sequence[NodeId]],
    explained: Collection[VmId],
) -> HealthFix:
    """Return the least memory with which these nodes can fail, without the next finding being one on low memory.

    Each choice has nodes that all get the same amount.
    """
    sufficient = _sufficient_amounts(evidence, failing, choices, explained)
    smallest = next(sufficient, None) if evidence.is_complete else None
    if smallest is None:
        return HealthFix(_MORE_MEMORY_ADVICE)
    amounts = chain((smallest,), islice(sufficient, _MORE_STEPS))
    enough = (amount for amount in amounts if not any(_is_low_on_memory(amount, node) for node in failing))
    more_bytes, requests, _ = next(enough, smallest)
    names = list_names([evidence.cluster.nodes[request.node].name for request in requests])
    advice = f"Add {format_bytes(more_bytes)} of memory to {plural(len(requests), names, f'each of {names}')}."
    return offered(evidence.cluster, "Add memory", advice, requests)


class _MoreMemory(NamedTuple):
    """Some nodes with the same amount of memory added."""

    more_bytes: int
    requests: Sequence[AddNodeMemory]
    after: SpareCapacity


def _sufficient_amounts(
    evidence: Evidence,
    failing: Collection[NodeId],
    choices: Sequence[Sequence[NodeId]],
    explained: Collection[VmId],
) -> Iterator[_MoreMemory]:
    """Yield the amounts with which all VMs restart, the smallest of the first choice first."""
    cluster = evidence.spare.cluster
    placements_left = _MAX_VMS_PLACED
    for nodes in choices:
        smallest_bytes = min(cluster.nodes[node].memory_bytes for node in nodes)
        # Steps of less than an eighth of a node's memory aren't worth buying.
        for more_bytes in (gib * GIB for gib in _STEPS_GIB if 8 * gib * GIB >= smallest_bytes):
            requests = [AddNodeMemory(node, cluster.nodes[node].memory_bytes + more_bytes) for node in nodes]
            if placements_left < 0 or any(request.refusals(cluster) for request in requests):
                break
            larger = cluster.fork()
            for request in requests:
                larger.put(request.changed(cluster.nodes[request.node]))
            spare = SpareCapacity(larger)
            for node in failing:
                evidence.pause()
                after = _loss_without_explained(spare, node, explained)
                placements_left -= len(after.restarts) + COST_OF_UNPLACED_VM * len(after.offline)
                if not after.is_harmless:
                    break
            else:
                yield _MoreMemory(more_bytes, requests, spare)


def _loss_without_explained(spare: SpareCapacity, node: NodeId, explained: Collection[VmId]) -> LossResult:
    # Totals answer most tries at once. The details are only needed to leave out what has another cause.
    loss = spare.without((node,))
    may_have_other_cause = bool(explained) and loss.answer == "no" and not loss.lacks_memory
    if (loss.answer == "unknown" or may_have_other_cause) and not loss.offline:
        loss = spare.in_detail((node,))
    return without_explained_vms(loss, explained)


def _is_low_on_memory(amount: _MoreMemory, failing: NodeId) -> bool:
    """Return whether a failure leaves the other nodes together, or one that got more, above the limit for memory."""
    cluster = amount.after.cluster
    limit = cluster.load_watch.memory_limit
    wanted, capacity = UsualPeak(cluster).pooled((failing,))
    if wanted[_MEMORY_ROW].max() > limit * capacity[_MEMORY_ROW]:
        return True
    if len(cluster.vms) > MAX_PLACED_FOR_PRICE:
        return False
    used_bytes = {request.node: cluster.assigned_bytes_on(request.node) for request in amount.requests}
    for vm, node in amount.after.in_detail((failing,)).restarts.items():
        if node in used_bytes:
            used_bytes[node] += max(cluster.vms[vm].assigned_bytes, cluster.vms[vm].memory.settings.startup_bytes)
    left = (node for node in used_bytes if node != failing)
    return any(used_bytes[node] > limit * cluster.nodes[node].memory_for_vms_bytes for node in left)


# Overload and broken rules after a failure


def _overloads_by_failed_node(evidence: Evidence) -> dict[NodeId, Reason]:
    """Return what the other nodes lack at their usual peak, by the node that fails. The worst come first."""
    verdicts = evidence.verdicts
    loads = {}
    for node, verdict in evidence.node_verdicts.items():
        load = verdict.reason(*OF_LOAD)
        if load is None and verdict.value is VerdictValue.NO:
            # Its verdict stops at the VMs that stay offline, but fixing those won't help with the load.
            if has_real_loads(evidence.cluster):
                load = verdicts.peak.shortage((node,))
            load = load or verdicts.overloaded_node(verdict.failure, evidence.losses[node])
        if load is not None:
            loads[node] = load
    return dict(sorted(loads.items(), key=lambda item: (item[1].code.order, -item[1].share)))


def _overload_findings(evidence: Evidence, *, has_memory: bool) -> Iterator[HealthFinding]:
    cluster = evidence.cluster
    loads = _overloads_by_failed_node(evidence)
    lacking = {node: load for node, load in loads.items() if load.code in OF_MEMORY_LOAD}
    if busy := {node: load for node, load in loads.items() if node not in lacking}:
        load = next(iter(busy.values()))
        key = "overload:processors"
        title = "A failure overloads the processors"
        if load.code is ReasonCode.PROCESSORS_SHORT:
            severity = CRITICAL
            advice = "Add a node or processors, or move load to another cluster."
        else:
            severity = WARNING
            advice = _OPTIMIZE_ADVICE
        yield _node_failure_finding(cluster, key, severity, title, list(busy), reason_clause(cluster, load), advice)
    if not has_memory:
        return
    key = "overload:memory"
    title = "A failure leaves a node low on memory"
    if lacking:
        load = next(iter(lacking.values()))
        severity = critical_if(load.code.verdict is VerdictValue.NO)
        yield _node_failure_finding(
            cluster, key, severity, title, list(lacking), reason_clause(cluster, load), _MORE_MEMORY_ADVICE
        )
        return
    # A failover fills one node before it turns to the next, so a full node is no real shortage, and only a note.
    simulated = ((trouble, node) for node, crash in evidence.crashes.items() for trouble in crash.troubles)
    full = [(trouble, node) for trouble, node in simulated if trouble.aspect is Aspect.MEMORY and node not in busy]
    if full:
        full.sort(key=lambda pair: -pair[0].amount)
        fullest, _ = full[0]
        clause = f"{fullest.subject} uses {format_percent(fullest.amount)} of its memory"
        nodes = list(dict.fromkeys(node for _, node in full))
        yield _node_failure_finding(cluster, key, INFO, title, nodes, clause, _OPTIMIZE_ADVICE)


def _broken_rule_findings(evidence: Evidence) -> Iterator[HealthFinding]:
    reasons = {node: verdict.reason(ReasonCode.RULE_BROKEN) for node, verdict in evidence.node_verdicts.items()}
    if broken := {node: reason for node, reason in reasons.items() if reason is not None}:
        clause = reason_clause(evidence.cluster, next(iter(broken.values())))
        advice = "Keep more memory free on the other nodes, or optimize the cluster after a failure."
        key = "failure-breaks-rule"
        title = "A failure breaks a placement rule"
        yield _node_failure_finding(evidence.cluster, key, WARNING, title, list(broken), clause, advice)


def _node_failure_finding(
    cluster: Cluster, key: str, severity: HealthSeverity, title: str, nodes: Sequence[NodeId], clause: str, advice: str
) -> HealthFinding:
    """Return a finding on the failure of any of these nodes. `clause`: what that of the first one does."""
    consequence = f"If {cluster.nodes[nodes[0]].name} fails, {clause}."
    objects = of_nodes(cluster, nodes)
    return HealthFinding(key, severity, title, consequence, objects, HealthFix(advice), Urgency.ON_FAILURE)
