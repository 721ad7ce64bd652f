"""Assesses the state of a cluster: overload, broken rules, N-1 capacity, quorum, storage and lost clients.

Every verdict of hvgui comes from here. `assess` judges a state, and `worsened` says what a change makes worse.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.releases.profiles import DrainedDrives
from hvgui.cluster.results.assessment import (
    Answer,
    Aspect,
    Assessment,
    Rating,
    Statement,
    most_serious_first,
)
from hvgui.cluster.rules.quorum import (
    has_witness,
    has_witness_without_site,
    nodes_in,
    places,
    sans_in,
)
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import list_names
from hvgui.requests.core.problems import vm_names
from hvgui.requests.core.request import node_name
from hvgui.requests.failover_rules.n_minus_1 import LossResult, SpareCapacity, memory_doubt, under_load
from hvgui.requests.failover_rules.usual_peak import Overload, UsualPeak, has_real_loads, without_week
from hvgui.requests.verdicts.network_statements import network_statements, without_network
from hvgui.requests.verdicts.node_statements import CpuShares, node_statements, quorum_statement, usual_cpu_shares
from hvgui.requests.verdicts.pool_statements import pool_failures, pool_statements
from hvgui.requests.verdicts.storage_statements import storage_statements
from hvgui.requests.verdicts.vm_statements import broken_rules, unavailable_vms

FURTHER_OVERLOAD = "overload after a further failure"
FURTHER_LOW_MEMORY = "nodes that are low on memory after a further failure"
"""Only What if checks these."""
_PLACED_FOR_OVERLOAD = 300
"""VMs that are placed one by one to see which node they overload. The others count as spread evenly."""
_LACKING = {"processors": "too few processors", "memory": "too little memory"}
_NOTICEABLE = 0.01
"""An amount has to grow by this much to be worse."""
_TENSES = re.compile(r"\[([^|\]]*)\|([^\]]*)\]")
_TO_END_DOUBT = "Enter the memory in the VM's settings, and remove its note."
_NEVER_CHECKED = ("applications in the guests", "disk and network load")


def assess(cluster: Cluster, cpu_shares: CpuShares | None = None, *, failures: bool = True) -> Assessment:
    """Return the assessment of a cluster, which isn't changed. Without `cpu_shares`, the guests have their average
    load. `failures`: also check what the loss of a node or a site would do, which needs all VMs and more time."""
    shares = usual_cpu_shares(cluster) if cpu_shares is None else cpu_shares
    members = (node for node in cluster.nodes.values() if node.is_member)
    statements = [
        quorum_statement(cluster),
        *(statement for node in members for statement in node_statements(cluster, node, shares)),
        *unavailable_vms(cluster),
        *broken_rules(cluster),
        *network_statements(cluster),
        *storage_statements(cluster),
        *pool_statements(cluster),
    ]
    assumed = [
        "guests have their average load" if cpu_shares is None else "guests keep their current load",
        *_assumed(cluster),
    ]
    not_checked = list(_NEVER_CHECKED)
    n_minus_1: Answer = "unknown"
    if failures:
        n_minus_1, found = _of_failures(cluster)
        statements += (*found, *pool_failures(cluster))
        assumed.append("VMs that are off stay off")
        if any(vm.memory.settings.dynamic for vm in cluster.vms.values()):
            assumed.append("after a failure, VMs restart with their startup memory")
        if has_witness_without_site(cluster) and any(node.site for node in cluster.nodes.values()):
            assumed.append("the file share witness isn't in any of the sites")
        if not all(vm.highly_available or not vm.assigned_bytes for vm in cluster.vms.values()):
            not_checked.append("failover of VMs that aren't clustered")
        assumed += _assumed_peaks(cluster)
        not_checked.append(FURTHER_LOW_MEMORY if has_real_loads(cluster) else FURTHER_OVERLOAD)
    else:
        not_checked.append("N-1 capacity")
    if doubt := cluster.pool_doubt:
        title = "Storage pool is assumed" if cluster.pool.exists else "Storage pool isn't checked"
        statements.append(Statement(Aspect.POOL, Rating.WARNING, title, doubt, doubt))
    if cluster.has_pool and not cluster.pool.exists:
        not_checked.append("Storage Spaces Direct")
    return Assessment(most_serious_first(statements), n_minus_1, tuple(assumed), tuple(not_checked))


def _assumed(cluster: Cluster) -> Iterator[str]:
    """Return the assumptions made in place of facts that the lab doesn't have."""
    if doubt := memory_doubt(cluster):
        yield f"VMs need no more memory than they have in the lab, although {doubt}"
    if any(volume.is_use_estimated for volume in cluster.volumes.values()):
        yield "disks are half full if the imported table doesn't specify their used space"
    if any(volume.is_size_assumed for volume in cluster.volumes.values()):
        yield "the storage is as large as the disks need"
    if cluster.pool.exists:
        yield "every volume of the pool has data on all of its drives"
    if cluster.pool.drained and cluster.profile.drained_drives is DrainedDrives.ASSUMED_OUT:
        yield f"a drain takes the node's drives out of the pool in Windows Server {cluster.profile.title}"
    parted = [network for network in cluster.networks.values() if network.partition]
    used = {adapter.network for vm in cluster.vms.values() for adapter in vm.adapters} if parted else ()
    if names := [network.name for network in parted if network.id in used]:
        yield f"the clients on {list_names(names)} are on the side of the partition with the most nodes"


def _assumed_peaks(cluster: Cluster) -> Iterator[str]:
    """Return what the load after a failure rests on."""
    if not has_real_loads(cluster):
        return
    steady = without_week(cluster)
    if len(steady) < sum(bool(vm.assigned_bytes) for vm in cluster.vms.values()):
        yield "a failure comes in the busiest hour of a usual week"
        if any(vm.memory.settings.dynamic for vm in cluster.vms.values()):
            yield "guests with Dynamic Memory then give up their buffer, which they don't for a drain"
    if steady:
        yield f"the load of {vm_names(cluster, steady)} has no peak, because it wasn't measured for a day"


def worsened(
    before: Cluster, after: Cluster, cpu_shares: CpuShares | None = None, *, failures: bool = True
) -> Assessment:
    """Return the assessment of `after` with only the problems that are new or worse.

    `cpu_shares`: those of `after`. Processors only count where a node has a higher load, because loads also vary on
    their own.
    """
    now = assess(after, cpu_shares, failures=failures)
    if failures and now.n_minus_1 == "unknown":
        now = replace(now, not_checked=(*now.not_checked, "N-1 capacity, which is unknown"))
    found = [statement for statement in now.troubles if statement.forecast]
    if not found:
        return replace(now, statements=())
    needs_failures = any(
        statement.aspect in (Aspect.N_MINUS_1, Aspect.SITES, Aspect.POOL_FAILURES) for statement in found
    )
    # Adding up the loads of all VMs takes longer than all the rest, and only an overloaded node needs it.
    is_overloaded = any(statement.aspect is Aspect.PROCESSORS for statement in found)
    usual, usual_after = (usual_cpu_shares(before), usual_cpu_shares(after)) if is_overloaded else ({}, {})
    known = {
        (statement.aspect, statement.subject): statement
        for statement in assess(before, usual, failures=needs_failures).troubles
    }

    def is_worse(statement: Statement) -> bool:
        if statement.aspect is Aspect.PROCESSORS and statement.node is not None:
            return usual_after[statement.node] > usual.get(statement.node, 0.0) + 1e-9
        was = known.get((statement.aspect, statement.subject))
        if was is None or statement.aspect is Aspect.POOL or not was.forecast:
            return True
        return statement.rating.rank > was.rating.rank or statement.amount > was.amount + _NOTICEABLE

    worse = [statement for statement in found if is_worse(statement)]
    aspects = {statement.aspect for statement in worse}
    # Without a spare vote no node can fail, and if no node can fail, no site can either.
    implied = [Aspect.N_MINUS_1] * (Aspect.QUORUM in aspects)
    implied += [Aspect.SITES] * bool(aspects & {Aspect.QUORUM, Aspect.N_MINUS_1})
    return replace(now, statements=tuple(worse)).without(*implied)


def placement_troubles(cluster: Cluster, nodes: Iterable[NodeId], cpu_shares: CpuShares) -> tuple[Statement, ...]:
    """Return what is wrong with the VMs on some nodes: overload, broken rules and missing networks. Unlike `assess`,
    this is quick enough for every refresh of the window."""
    there = [cluster.nodes[node] for node in sorted(set(nodes)) if node in cluster.nodes]
    of_nodes = (statement for node in there for statement in node_statements(cluster, node, cpu_shares))
    rules = broken_rules(cluster)
    ids = {node.id for node in there}
    found = (
        *(statement for statement in of_nodes if statement.aspect is not Aspect.NODE_STATE),
        *(statement for statement in rules if any(cluster.vms[vm].owner in ids for vm in statement.vms)),
        *(statement for statement in without_network(cluster) if statement.node in ids),
    )
    return most_serious_first(found)


def with_statements(assessment: Assessment, more: Iterable[Statement]) -> Assessment:
    """Return an assessment with more statements."""
    return replace(assessment, statements=most_serious_first((*assessment.statements, *more)))


def _stated(aspect: Aspect, rating: Rating, title: str, template: str, **values: object) -> Statement:
    """Return a statement in both tenses. The template has `[is|will be]` where they differ."""
    present, future = (_TENSES.sub(tense, template).format(**values) for tense in (r"\1", r"\2"))
    return Statement(aspect, rating, title, present, future)


def _percent(share: float) -> str:
    return f"{100 * share:.0f} %"


# Failures


def _of_failures(cluster: Cluster) -> tuple[Answer, list[Statement]]:
    """Return whether the cluster has N-1 capacity, and the statements on the loss of nodes and places."""
    spare, up = SpareCapacity(cluster), [node for node in cluster.nodes.values() if node.is_up]
    if not up or spare.is_unsettled:
        why = "clustered VMs are waiting for a node, or are on one that has left the cluster" if up else "no node is up"
        return "unknown", [_unknown(f"N-1 capacity is unknown: {why}.")]
    doubt, peak = memory_doubt(cluster), UsualPeak(spare.cluster)
    alone = {node.name: under_load(spare.without((node.id,)), peak, (node.id,)) for node in up}
    answer, statement = n_minus_1_of(alone, doubt)
    if statement.rating is Rating.GOOD:
        statement = _overloaded_survivor(spare, peak, up) or _without_peak(cluster, statement)
    results: dict[str, list[tuple[str, LossResult]]] = {}
    for place in places(cluster):
        nodes = [node for node in nodes_in(cluster, place) if cluster.nodes[node].is_up]
        sans = [san for san in sans_in(cluster, place) if cluster.sans[san].up]
        witness = has_witness(cluster, place) and cluster.quorum.share_up
        if nodes or sans or witness:
            result = under_load(spare.without(nodes, sans, witness=witness), peak, nodes)
            results.setdefault(place.kind, []).append((place.name, result))
    of_places = (statement for kind, found in results.items() for statement in place_statements(kind, found, doubt))
    return answer, [statement, *of_places]


def _without_peak(cluster: Cluster, sustained: Statement) -> Statement:
    """Return the statement that any node can fail, with its condition if the peaks of most VMs aren't known."""
    if 2 * len(without_week(cluster)) <= sum(bool(vm.assigned_bytes) for vm in cluster.vms.values()):
        return sustained
    title, condition = f"{sustained.title} at this load", "The peak load wasn't measured, and may be too high."
    return replace(sustained, title=title, sentence=f"{sustained.sentence} {condition}")


def _overloaded_survivor(spare: SpareCapacity, peak: UsualPeak, up: Sequence[Node]) -> Statement | None:
    """Return a statement if all VMs restart after the failure of a node, but on one that is then above its limit."""
    limit, to_place = spare.cluster.load_watch.processors_limit, _PLACED_FOR_OVERLOAD
    overloads: dict[str, Overload] = {}
    at_most = {node.id: peak.overload_at_most(node.id) for node in up}
    for node in sorted((node for node in up if at_most[node.id] > limit), key=lambda node: -at_most[node.id]):
        to_place -= len(spare.failing_over_from(node.id))
        overload = peak.overload(node.id, spare.placement(node.id) if to_place >= 0 else None)
        if overload is not None and overload.share > limit:
            overloads[node.name] = overload
    if not overloads:
        return None
    failed, worst = max(overloads.items(), key=lambda item: item[1].share)
    found = _stated(
        Aspect.N_MINUS_1,
        Rating.WARNING,
        f"Overloaded if {failed} fails" if len(overloads) == 1 else "Overloaded if a node fails",
        "If {failed} fails, its VMs [|will ]restart, but {node} [needs|will need] {share} of its processors {when}, "
        "above the limit of {limit}.",
        failed=failed,
        node=node_name(spare.cluster, worst.node),
        share=_percent(worst.share),
        when=worst.when,
        limit=_percent(limit),
    )
    # Less than one node that can't fail at all, so that losing N-1 capacity counts as worse.
    return replace(found, amount=min(worst.share, 2.0) / 4.0)


def n_minus_1_of(results: Mapping[str, LossResult], doubt: str = "") -> tuple[Answer, Statement]:
    """Return the verdict on N-1 capacity, given what the failure of each node does. `doubt`: see `memory_doubt`."""
    failed = [name for name, result in results.items() if result.answer == "no"]
    if failed:
        # A VM that stays offline is worse than one that is slow.
        failed.sort(key=lambda name: bool(results[name].lacks))
        title = f"No N-1 capacity if {failed[0]} fails" if len(failed) == 1 else "No N-1 capacity"
        lacks = results[failed[0]].lacks
        found = _stated(
            Aspect.N_MINUS_1,
            Rating.WARNING,
            f"{title}: {_LACKING[lacks]}" if lacks else title,
            "The cluster [has|will have] no N-1 capacity: if {node} fails, {why}.",
            node=failed[0],
            why=results[failed[0]].why,
        )
        others = f" It can't sustain the failure of {list_names(failed[1:], word='or')} either." if failed[1:] else ""
        return "no", replace(found, sentence=found.sentence + others, amount=len(failed))
    if doubt:
        return "unknown", _unknown(f"N-1 capacity is unknown: {doubt}. {_TO_END_DOUBT}")
    for name, result in results.items():
        if result.answer == "unknown":
            return "unknown", _unknown(f"N-1 capacity is unknown: if {name} fails, {result.why}. What if simulates it.")
    if costly := {name: len(result.stopped) for name, result in results.items() if result.stopped}:
        return "yes", _makes_room(costly)
    sentence = "If any one node fails, the cluster keeps quorum and the other nodes can host its clustered VMs."
    return "yes", Statement(Aspect.N_MINUS_1, Rating.GOOD, "Any one node can fail", sentence)


def _makes_room(stopped_counts: Mapping[str, int]) -> Statement:
    """Return the statement that all VMs run again, but only after others were saved. The counts are by failed node."""
    failed, count = max(stopped_counts.items(), key=lambda item: item[1])
    found = _stated(
        Aspect.N_MINUS_1,
        Rating.WARNING,
        f"VMs are stopped if {failed if len(stopped_counts) == 1 else 'a node'} fails",
        "If {failed} fails, its VMs [|will ]restart, but {vms} of lower priority [{are}|will be] saved to make room, "
        "and [{resume}|will resume] on another node.",
        failed=failed,
        vms="1 VM" if count == 1 else f"{count:,} VMs",
        are="is" if count == 1 else "are",
        resume="resumes" if count == 1 else "resume",
    )
    # Worse than any overload, and less than one node that can't fail at all.
    return replace(found, amount=0.75)


def _unknown(why: str) -> Statement:
    return Statement(Aspect.N_MINUS_1, Rating.UNKNOWN, "N-1 capacity is unknown", why)


def place_statements(kind: str, results: Sequence[tuple[str, LossResult]], doubt: str = "") -> Iterator[Statement]:
    """Return the statement on sites, racks or chassis, unless each one can fail. `doubt`: see `memory_doubt`."""
    failed = [(name, result) for name, result in results if result.answer == "no"]
    unknown = [(name, result) for name, result in results if result.answer == "unknown"]
    if failed:
        found = _stated(
            Aspect.SITES,
            Rating.WARNING,
            f"Not protected against the loss of a {kind}",
            "The cluster [can't|won't be able to] sustain the loss of the {kind} {names}: without {first}, {why}.",
            kind=kind,
            names=list_names([name for name, _ in failed], word="or"),
            first=failed[0][0],
            why=failed[0][1].why,
        )
        yield replace(found, subject=kind, amount=len(failed))
    elif doubt:
        sentence = f"It isn't known whether the cluster can sustain the loss of a {kind}: {doubt}."
        yield Statement(Aspect.SITES, Rating.UNKNOWN, f"Loss of a {kind} is unknown", sentence, subject=kind)
    elif unknown:
        name, result = unknown[0]
        sentence = f"It isn't known what the loss of the {kind} {name} does: {result.why}. What if simulates it."
        yield Statement(Aspect.SITES, Rating.UNKNOWN, f"Loss of a {kind} is unknown", sentence, subject=kind)
