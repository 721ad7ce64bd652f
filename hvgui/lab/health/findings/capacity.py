"""Findings on what the other nodes lack when one fails: memory for one large VM or for all, and processors."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import chain, islice
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.verdict import (
    OF_LOAD,
    OF_MEMORY_LOAD,
    OF_RULE_ALONE,
    Reason,
    ReasonCode,
    VerdictValue,
)
from hvgui.cluster.rules.switches import unbound_switches
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import GIB, format_bytes, format_compared_bytes, format_percent
from hvgui.lab.failures.crashes import harm_of
from hvgui.lab.health.evidence import COST_OF_HOMELESS, HealthEvidence
from hvgui.requests.failover_rules.n_minus_1 import LossResult, SpareCapacity, offline_then
from hvgui.requests.failover_rules.reason_text import reason_clause
from hvgui.requests.failover_rules.usual_peak import UsualPeak, has_real_loads
from hvgui.requests.findings.parts import CRITICAL, INFO, WARNING, key_of, of_node, of_vm, of_vms, offered, some_vms
from hvgui.requests.health.report import HealthFinding, HealthFix, HealthSeverity, Urgency
from hvgui.requests.nodes.servicing import AddNodeMemory
from hvgui.requests.verdicts.failures import MAX_PLACED_FOR_PRICE

_MAX_LARGE = 3
"""With more VMs of a node that fit nowhere, the cluster is simply too full."""
_STEPS_GIB = (8, 16, 32, 64, 128, 192, 256, 384, 512, 768, 1024, 1536, 2048, 3072, 4096)
_MORE_STEPS = 4
"""How many larger amounts are tried once the VMs restart. If none is comfortable, the smallest is advised."""
_MEMORY = 1
"""Its row in what `UsualPeak` returns."""
_MAX_TRIED = 20_000
"""VMs that are placed one by one in search of a fix."""
_MORE_MEMORY = "Add memory or a node, or give VMs less memory."
_OPTIMIZE = "Optimize the cluster after a failure, or add a node."
_MORE_PROCESSORS = "Add a node or processors, or move load to another cluster."


def capacity_findings(evidence: HealthEvidence, explained: Collection[VmId]) -> Iterator[HealthFinding]:
    """Return the findings on capacity. `explained`: the VMs that stay offline for a cause with its own finding."""
    cluster = evidence.cluster
    if evidence.absent or len(evidence.up) < 2:
        return
    stopping = {node.id for node in evidence.without_quorum}
    losses = {
        node: unexplained(result, explained)
        for node, result in evidence.losses.items()
        if node not in stopping and not offline_then(cluster, (node,))
    }
    short = {node: result for node, result in losses.items() if _is_short(result) and _is_known(evidence, node)}
    if unbound_switches(cluster):  # That has a finding of its own.
        short = {node: result for node, result in short.items() if not _only_lacks_network(result)}
    general = {}
    for node, result in short.items():
        evidence.pause()
        if large := _too_large(evidence, node, explained):
            yield _large_vms(evidence, large, result, explained)
        else:
            general[node] = result
    if general:
        yield _too_full(evidence, general, explained)
    verdicts = evidence.node_verdicts
    unknown = {node: result for node, result in losses.items() if verdicts[node].reason(*OF_RULE_ALONE)}
    if unknown and evidence.is_complete:
        yield _unknown(cluster, unknown)
    yield from _overload(evidence, has_memory=not short)
    yield from _broken_rules(evidence)


def unexplained(result: LossResult, explained: Collection[VmId]) -> LossResult:
    """Return the result of a loss without the VMs that stay offline for a cause of their own."""
    offline = {vm: why for vm, why in result.offline.items() if vm not in explained}
    is_explained = result.answer == "no" and bool(result.offline) and not offline
    reasons = {vm: why for vm, why in result.reasons.items() if vm in offline}
    return replace(result, offline=offline, reasons=reasons, answer="yes" if is_explained else result.answer)


def _is_known(evidence: HealthEvidence, node: NodeId) -> bool:
    """Return whether what the rule says of a node's failure holds whatever the facts that weren't read."""
    verdict = evidence.node_verdicts[node]
    return verdict.value is VerdictValue.NO or verdict.reason(ReasonCode.NOT_READ) is None


def _only_lacks_network(result: LossResult) -> bool:
    return result.reason is not None and result.reason.code is ReasonCode.NO_NETWORK and not result.stopped


def _is_short(result: LossResult) -> bool:
    return result.answer == "no" or bool(result.stopped)


def _if_it_fails(cluster: Cluster, node: NodeId, result: LossResult) -> str:
    start = f"If {cluster.nodes[node].name} fails,"
    offline, stopped = list(result.offline), list(result.stopped)
    stays = f"{some_vms(cluster, offline)} {plural(len(offline), 'stays', 'stay')} offline"
    if stopped:
        stops = f"{start} the cluster stops {some_vms(cluster, stopped)} to make room"
        same = [vm for vm in offline if vm in result.stopped]
        if len(same) == len(offline) > 2:
            stays = "they stay offline" if len(same) == len(stopped) else f"{len(same):,} of them stay offline"
        elif same and len(offline) > 2:
            stays += f", including {f'{len(same):,} VMs of those' if len(same) > 2 else some_vms(cluster, same)}"
        return f"{stops}, and {stays}." if offline else f"{stops}."
    return f"{start} {stays if offline else result.why}."


def _too_large(evidence: HealthEvidence, node: NodeId, explained: Collection[VmId]) -> list[VirtualMachine]:
    """Return the VMs of a node that fit on no other one, if the failure would be harmless without them."""
    spare, result = evidence.spare, evidence.losses[node]
    most_bytes = max((spare.cluster.free_bytes_on(host) for host in spare.hosts if host != node), default=0)
    vms = [vm for vm in spare.failing_over_from(node) if vm.id not in explained]
    large = [vm for vm in vms if vm.memory.settings.startup_bytes > most_bytes]
    if not 0 < len(large) <= _MAX_LARGE or 2 * len(large) > len(vms) + 1 or not (result.offline or result.stopped):
        return []
    rest = spare.cluster.fork()
    for vm in large:
        rest.put(replace(vm, state=VmState.OFF, assigned_bytes=0))
    return [] if _is_short(unexplained(SpareCapacity(rest).in_detail((node,)), explained)) else large


def _large_vms(
    evidence: HealthEvidence, large: Sequence[VirtualMachine], result: LossResult, explained: Collection[VmId]
) -> HealthFinding:
    cluster, largest = evidence.cluster, max(large, key=lambda vm: vm.memory.settings.startup_bytes)
    node, others = largest.owner, [host for host in evidence.spare.hosts if host != largest.owner]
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
        CRITICAL if result.offline else WARNING,
        f"{some_vms(cluster, [vm.id for vm in large])} {fits}",
        _if_it_fails(cluster, node, result),
        (*map(of_vm, large), of_node(cluster.nodes[node])),
        _add_memory(evidence, (node,), (roomiest[:1], others), explained),
        Urgency.ON_FAILURE,
        len({*result.offline, *result.stopped}),
        details=(f"{needs}, and {cluster.nodes[roomiest[0]].name} has the most free: {free}.",),
        explains=("uneven-memory", "uneven-processors"),
    )


def _too_full(
    evidence: HealthEvidence, short: Mapping[NodeId, LossResult], explained: Collection[VmId]
) -> HealthFinding:
    cluster = evidence.cluster
    worst = max(short, key=lambda node: harm_of(short[node]))
    result, nodes = short[worst], [cluster.nodes[node] for node in dict.fromkeys((worst, *short))]
    reasons = list(result.offline.values())[:1]
    is_memory = result.lacks_memory
    takers = [host for host in evidence.spare.hosts if list(short) != [host]]
    others = [f"The same goes for {list_names([node.name for node in nodes[1:]], 5)}."] if nodes[1:] else []
    return HealthFinding(
        "no-reserve",
        CRITICAL if result.answer == "no" else WARNING,
        "The nodes have too little spare memory" if is_memory else "The other nodes can't take over every VM",
        _if_it_fails(cluster, worst, result),
        (*map(of_node, nodes), *of_vms(cluster, result.offline)),
        _add_memory(evidence, short, (takers,), explained) if is_memory else HealthFix("See the reasons in What if."),
        Urgency.ON_FAILURE,
        len({*result.offline, *result.stopped}),
        details=(*reasons, *others),
        explains=("uneven-memory", "uneven-processors"),
    )


def _add_memory(
    evidence: HealthEvidence,
    failing: Collection[NodeId],
    choices: Sequence[Sequence[NodeId]],
    explained: Collection[VmId],
) -> HealthFix:
    """Return the least memory with which these nodes can fail, without the next finding being one on low memory.

    Each choice has nodes that all get the same amount.
    """
    cluster = evidence.spare.cluster
    sustaining = _sustaining_amounts(evidence, failing, choices if evidence.is_complete else (), explained)
    smallest = next(sustaining, None)
    if smallest is None:
        return HealthFix(_MORE_MEMORY)
    amounts = chain((smallest,), islice(sustaining, _MORE_STEPS))
    enough = (amount for amount in amounts if not any(_is_low_on_memory(amount, node) for node in failing))
    more_bytes, requests, _ = next(enough, smallest)
    names = list_names([cluster.nodes[request.node].name for request in requests])
    advice = f"Add {format_bytes(more_bytes)} of memory to {plural(len(requests), names, f'each of {names}')}."
    return offered(evidence.cluster, "Add memory", advice, requests)


class _MoreMemory(NamedTuple):
    """Some nodes with the same amount of memory added."""

    more_bytes: int
    requests: Sequence[AddNodeMemory]
    after: SpareCapacity


def _sustaining_amounts(
    evidence: HealthEvidence,
    failing: Collection[NodeId],
    choices: Sequence[Sequence[NodeId]],
    explained: Collection[VmId],
) -> Iterator[_MoreMemory]:
    """Yield the amounts with which all VMs restart, the smallest of the first choice first."""
    cluster, to_try = evidence.spare.cluster, _MAX_TRIED
    for nodes in choices:
        smallest_bytes = min(cluster.nodes[node].memory_bytes for node in nodes)
        for more_bytes in (gib * GIB for gib in _STEPS_GIB if 8 * gib * GIB >= smallest_bytes):
            requests = [AddNodeMemory(node, cluster.nodes[node].memory_bytes + more_bytes) for node in nodes]
            if to_try < 0 or any(request.refusals(cluster) for request in requests):
                break
            larger = cluster.fork()
            for request in requests:
                larger.put(request.changed(cluster.nodes[request.node]))
            spare = SpareCapacity(larger)
            for node in failing:
                evidence.pause()
                # Totals answer most tries at once. The details are only needed to leave out what has another cause.
                after = spare.without((node,))
                if after.answer == "unknown" or (explained and after.answer == "no" and not after.lacks_memory):
                    after = after if after.offline else spare.in_detail((node,))
                after = unexplained(after, explained)
                to_try -= len(after.restarts) + COST_OF_HOMELESS * len(after.offline)
                if not after.is_harmless:
                    break
            else:
                yield _MoreMemory(more_bytes, requests, spare)


def _is_low_on_memory(amount: _MoreMemory, failing: NodeId) -> bool:
    """Return whether a failure leaves the other nodes together, or one that got more, above the limit for memory."""
    cluster = amount.after.cluster
    limit = cluster.load_watch.memory_limit
    wanted, capacity = UsualPeak(cluster).pooled((failing,))
    if wanted[_MEMORY].max() > limit * capacity[_MEMORY]:
        return True
    if len(cluster.vms) > MAX_PLACED_FOR_PRICE:
        return False
    used_bytes = {request.node: cluster.assigned_bytes_on(request.node) for request in amount.requests}
    for vm, node in amount.after.in_detail((failing,)).restarts.items():
        if node in used_bytes:
            used_bytes[node] += max(cluster.vms[vm].assigned_bytes, cluster.vms[vm].memory.settings.startup_bytes)
    left = (node for node in used_bytes if node != failing)
    return any(used_bytes[node] > limit * cluster.nodes[node].memory_for_vms_bytes for node in left)


def _unknown(cluster: Cluster, unknown: Mapping[NodeId, LossResult]) -> HealthFinding:
    node, result = next(iter(unknown.items()))
    return HealthFinding(
        "n-1-unknown",
        WARNING,
        "It isn't known whether every node can fail",
        f"If {cluster.nodes[node].name} fails, {result.why}.",
        tuple(of_node(cluster.nodes[node]) for node in unknown),
        HealthFix("Simulate the failure with What if."),
        Urgency.ON_FAILURE,
    )


def _loads_after(evidence: HealthEvidence) -> dict[NodeId, Reason]:
    """Return what the other nodes lack at their usual peak, by the node that fails. The worst come first."""
    verdicts, loads = evidence.verdicts, {}
    for node, verdict in evidence.node_verdicts.items():
        load, restarts = verdict.reason(*OF_LOAD), evidence.losses[node].restarts
        if load is None and verdict.value is VerdictValue.NO:
            # Its verdict stops at the VMs that stay offline, but fixing those won't help with the load.
            shortage = verdicts.peak.shortage((node,)) if has_real_loads(evidence.cluster) else None
            load = shortage or verdicts.overload(verdict.failure, restarts)
        if load is not None:
            loads[node] = load
    return dict(sorted(loads.items(), key=lambda item: (item[1].code.order, -item[1].share)))


def _overload(evidence: HealthEvidence, *, has_memory: bool) -> Iterator[HealthFinding]:
    cluster, loads = evidence.cluster, _loads_after(evidence)
    lacking = {node: load for node, load in loads.items() if load.code in OF_MEMORY_LOAD}
    if busy := {node: load for node, load in loads.items() if node not in lacking}:
        load = next(iter(busy.values()))
        is_short = load.code is ReasonCode.PROCESSORS_SHORT
        key, title = "overload:processors", "A failure overloads the processors"
        severity, advice = (CRITICAL, _MORE_PROCESSORS) if is_short else (WARNING, _OPTIMIZE)
        yield _after_failure(cluster, key, severity, title, list(busy), reason_clause(cluster, load), advice)
    if not has_memory:
        return
    key, title = "overload:memory", "A failure leaves a node low on memory"
    if lacking:
        load = next(iter(lacking.values()))
        severity = CRITICAL if load.code.verdict is VerdictValue.NO else WARNING
        yield _after_failure(cluster, key, severity, title, list(lacking), reason_clause(cluster, load), _MORE_MEMORY)
        return
    # The failover fills a node before it turns to the next, so this is no price, and only a note.
    simulated = ((trouble, node) for node, crash in evidence.crashes.items() for trouble in crash.troubles)
    full = [pair for pair in simulated if pair[0].aspect is Aspect.MEMORY and pair[1] not in busy]
    if full := sorted(full, key=lambda pair: -pair[0].amount):
        clause = f"{full[0][0].subject} uses {format_percent(full[0][0].amount)} of its memory"
        nodes = list(dict.fromkeys(node for _, node in full))
        yield _after_failure(cluster, key, INFO, title, nodes, clause, _OPTIMIZE)


def _broken_rules(evidence: HealthEvidence) -> Iterator[HealthFinding]:
    reasons = {node: verdict.reason(ReasonCode.RULE_BROKEN) for node, verdict in evidence.node_verdicts.items()}
    if broken := {node: reason for node, reason in reasons.items() if reason is not None}:
        clause = reason_clause(evidence.cluster, next(iter(broken.values())))
        advice = "Keep more memory free on the other nodes, or optimize the cluster after a failure."
        key, title = "failure-breaks-rule", "A failure breaks a placement rule"
        yield _after_failure(evidence.cluster, key, WARNING, title, list(broken), clause, advice)


def _after_failure(
    cluster: Cluster, key: str, severity: HealthSeverity, title: str, nodes: Sequence[NodeId], clause: str, advice: str
) -> HealthFinding:
    """Return a finding on the failure of any of these nodes. `clause`: what that of the first one does."""
    consequence = f"If {cluster.nodes[nodes[0]].name} fails, {clause}."
    objects = tuple(of_node(cluster.nodes[node]) for node in nodes)
    return HealthFinding(key, severity, title, consequence, objects, HealthFix(advice), Urgency.ON_FAILURE)
