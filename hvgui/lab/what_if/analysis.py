"""What-if analysis: chooses the cases, runs them in one or many processes, and summarizes the results.

Other processes get the world as a saved state, which continues exactly as the world itself does.
"""

from __future__ import annotations

import itertools
import math
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import Executor, Future, as_completed

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage_pool import Drive, DriveKey, DriveState
from hvgui.cluster.results.assessment import Aspect, Assessment
from hvgui.cluster.results.verdict import (
    OF_LOAD,
    Failure,
    FailureVerdict,
    ReasonCode,
    VerdictValue,
)
from hvgui.cluster.results.what_if import (
    RoomLeft,
    WhatIfCase,
    WhatIfKind,
    WhatIfOutcome,
    WhatIfReport,
)
from hvgui.cluster.rules.gaps import doubts
from hvgui.cluster.rules.pool_health import has_data, pool_quorum, present_outage
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names
from hvgui.engine.metrics import node_cpu_shares
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import World
from hvgui.exchange.reports.what_if_report import failed_names, repair_text, trial_warnings
from hvgui.lab.what_if.trial import remaining_capacity, run_trial, run_trials
from hvgui.lab.what_if.trial_verdicts import QUESTIONS_OF_KINDS, with_verdict
from hvgui.requests.core.problems import vm_names
from hvgui.requests.failover_rules.reason_text import reason_clause
from hvgui.requests.verdicts.assessment import FURTHER_LOW_MEMORY, assess, with_verdicts
from hvgui.requests.verdicts.failure_text import (
    failure_sentence,
)
from hvgui.requests.verdicts.failures import FailureVerdicts, place_failures, worst_of
from hvgui.requests.verdicts.node_statements import CpuShares

MORE_LOAD = 1.1
_PLACES = (
    (WhatIfKind.SITE, "site"),
    (WhatIfKind.RACK, "rack"),
    (WhatIfKind.CHASSIS, "chassis"),
)
_ASPECTS_OF_PRICES = {
    ReasonCode.OVERLOADED: Aspect.PROCESSORS,
    ReasonCode.PROCESSORS_SHORT: Aspect.PROCESSORS,
    ReasonCode.RULE_BROKEN: Aspect.RULES,
}
CHUNK = 4
"""Trials per batch: enough to make passing the world cheap, and few enough to spread the work evenly."""

Watcher = Callable[[int, int], bool]
"""Called with the numbers of finished and total trials. Returning False cancels the study."""


def cases_of(
    cluster: Cluster, most_nodes: int = 1, *, drains: bool = True, load: bool = True
) -> tuple[WhatIfCase, ...]:
    """Return the usual cases: each node fails, or is drained, or the load is 10% higher. `most_nodes`: how many fail
    together at most. Sites, racks, chassis and the drives of a pool are included."""
    up = up_nodes(cluster)
    cases = [case for count in range(1, most_nodes + 1) for case in crashes_of(up, count)]
    cases += (*fault_domain_cases(cluster), *drive_cases(cluster, with_nodes=most_nodes > 1))
    if drains:
        cases += [WhatIfCase(WhatIfKind.DRAIN, (node,)) for node in up]
    if load:
        cases.append(WhatIfCase(WhatIfKind.LOAD, load_factor=MORE_LOAD))
    return tuple(cases)


def up_nodes(cluster: Cluster) -> tuple[NodeId, ...]:
    """Return the IDs of the running nodes."""
    return tuple(sorted(node.id for node in cluster.nodes.values() if node.is_up))


def crashes_of(nodes: Sequence[NodeId], count: int) -> tuple[WhatIfCase, ...]:
    """Return the cases in which `count` of these nodes fail together."""
    return tuple(WhatIfCase(WhatIfKind.CRASH, together) for together in itertools.combinations(nodes, count))


def fault_domain_cases(cluster: Cluster) -> tuple[WhatIfCase, ...]:
    """Return the loss of each site, rack and chassis in which a node, a SAN or the witness is up."""
    return tuple(map(WhatIfCase.of, place_failures(cluster)))


def drive_cases(cluster: Cluster, *, with_nodes: bool) -> tuple[WhatIfCase, ...]:
    """Return the failure of the most important drive of each node. `with_nodes`: also that of each node together with
    the most important drive of the others."""
    up, outage = up_nodes(cluster), present_outage(cluster)
    kinds = {
        (one.resiliency, one.is_unprotected, *((r.node, r.drive) for r in one.repairs)): one
        for one in cluster.pool.volumes
    }
    repaired = {(one.node, one.drive) for volume in cluster.pool.volumes for one in volume.repairs}
    working = [drive for drive in cluster.pool.drives if drive.state is DriveState.OK and drive.node in up]
    # Of the drives of a node that are alike, one stands for all, as it does of the volumes.
    alike = {(one.node, one.is_cache, one.size_bytes, one.key in repaired): one for one in reversed(working)}
    drives = sorted(alike.values(), key=lambda drive: drive.key)

    def worst(among: Sequence[Drive], nodes: tuple[NodeId, ...] = ()) -> DriveKey:
        def harm(one: Drive) -> tuple[int, bool, int]:
            then = outage.plus(nodes, (one.key,))
            has_quorum = pool_quorum(cluster, then).has_quorum
            offline = sum(not (has_quorum and has_data(cluster, volume, then)) for volume in kinds.values())
            return offline, not one.is_cache, one.size_bytes

        return max(among, key=harm).key

    own = {node: [drive for drive in drives if drive.node == node] for node in up}
    others = {node: [drive for drive in drives if drive.node != node] for node in up if with_nodes}
    return (
        *(WhatIfCase(WhatIfKind.DRIVE, (node,), drive=worst(some)) for node, some in own.items() if some),
        *(WhatIfCase(WhatIfKind.NODE_AND_DRIVE, (n,), drive=worst(some, (n,))) for n, some in others.items() if some),
    )


def run_study(
    world: World,
    cases: Sequence[WhatIfCase],
    executor: Executor | None = None,
    watch: Watcher | None = None,
    like: VmId | None = None,
) -> WhatIfReport:
    """Return the results of all cases, without changing the simulation. `like`: also find out how many more VMs like
    this one fit.

    If workers fail, the executor's exception is raised.
    """
    told = watch or (lambda _done, _whole: True)
    if executor is None:
        outcomes = _inline(world, cases, told)
    else:
        chunks = [tuple(cases[first : first + CHUNK]) for first in range(0, len(cases), CHUNK)]
        outcomes = _mapped(saved_world.snapshot(world), chunks, executor, told, len(cases))
    room = remaining_capacity(world.cluster, like)
    return report_of(world.cluster, world.now_ns, outcomes, len(cases), room, cpu_shares=node_cpu_shares(world))


def _inline(world: World, cases: Sequence[WhatIfCase], watch: Watcher) -> list[WhatIfOutcome]:
    outcomes: list[WhatIfOutcome] = []
    for case in cases:
        outcomes.append(run_trial(world, case))
        if not watch(len(outcomes), len(cases)):
            break
    return outcomes


def _mapped(
    data: bytes, chunks: Sequence[tuple[WhatIfCase, ...]], executor: Executor, watch: Watcher, whole: int
) -> list[WhatIfOutcome]:
    """Return the outcomes in the order of the cases, whichever finishes first."""
    futures: list[Future[tuple[WhatIfOutcome, ...]]] = [executor.submit(run_trials, data, chunk) for chunk in chunks]
    done = 0
    try:
        for future in as_completed(futures):
            done += len(future.result())
            if not watch(done, whole):
                break
    finally:
        for future in futures:
            future.cancel()
    ended = [future.result() for future in futures if future.done() and not future.cancelled()]
    return [outcome for outcomes in ended for outcome in outcomes]


def report_of(
    cluster: Cluster,
    time_ns: int,
    outcomes: Sequence[WhatIfOutcome],
    whole: int,
    room: RoomLeft | None,
    present: Assessment | None = None,
    *,
    cpu_shares: CpuShares | None = None,
) -> WhatIfReport:
    """Return the report of several cases. `whole`: how many there should have been. `present`: the assessment
    of the cluster, if the caller has one. Otherwise it's made with `cpu_shares`."""
    verdicts = FailureVerdicts(cluster)
    outcomes = [with_verdict(verdicts, outcome) for outcome in outcomes]
    if present is None:
        present = assess(cluster, cpu_shares, verdicts=verdicts, of_nodes=_of_simulated_nodes(verdicts, outcomes))
    assessment = with_trials(cluster, present, outcomes)
    survives = tolerated_failures(outcomes, len(verdicts.up))
    limit = _worst_failure(outcomes, survives + 1)
    reason = limit.reasons[0] if limit and limit.reasons else None
    is_unknown = reason is not None and reason.code.verdict is VerdictValue.UNKNOWN
    pool = [statement.sentence for statement in assessment.about(Aspect.POOL)]
    return WhatIfReport(
        cluster=cluster.name,
        time_ns=time_ns,
        outcomes=tuple(outcomes),
        is_complete=len(outcomes) == whole,
        room=room,
        survives=survives,
        assessment=assessment,
        warnings=(*present_warnings(assessment), *trial_warnings(cluster, _without_main_price(outcomes))),
        conclusion=" ".join(
            (
                _of_failures(cluster, outcomes, survives) + _of_unclustered(cluster, outcomes) + _of_saving(cluster),
                *pool,
            )
        ),
        doubt=reason_clause(cluster, reason) if reason and is_unknown and not survives else "",
        is_short_at_peak=reason is not None and reason.code.verdict is VerdictValue.NO and reason.code in OF_LOAD,
    )


def _without_main_price(outcomes: Sequence[WhatIfOutcome]) -> list[WhatIfOutcome]:
    """Return the outcomes without the kind of trouble that the conclusion begins with."""
    worst = _worst_failure(outcomes, 1)
    told = _ASPECTS_OF_PRICES.get(worst.reasons[0].code) if worst and worst.reasons else None
    return [
        replace(outcome, troubles=tuple(trouble for trouble in outcome.troubles if trouble.aspect is not told))
        if outcome.case.kind is WhatIfKind.CRASH
        else outcome
        for outcome in outcomes
    ]


def _worst_failure(outcomes: Sequence[WhatIfOutcome], count: int) -> FailureVerdict | None:
    """Return the worst verdict on the failure of so many nodes. None: none was simulated."""
    verdicts = [outcome.verdict for outcome in _losses(outcomes, count) if outcome.verdict is not None]
    return worst_of(verdicts) if verdicts else None


def _of_failures(cluster: Cluster, outcomes: Sequence[WhatIfOutcome], survives: int) -> str:
    """Return what failures of nodes, sites, racks and drives mean."""
    others = _of_places(cluster, outcomes) + _of_drives(cluster, outcomes)
    if others and not any(outcome.case.kind is WhatIfKind.CRASH for outcome in outcomes):
        return f"{cluster.name}{others.removeprefix(' It')}"
    return _price(cluster, outcomes) + _of_nodes(cluster, outcomes, survives) + others


def _price(cluster: Cluster, outcomes: Sequence[WhatIfOutcome]) -> str:
    """Return the sentence that comes first if a node can only fail at a price. Unclustered VMs have their own."""
    worst = _worst_failure(outcomes, 1)
    if worst is None or worst.value is not VerdictValue.AT_A_PRICE or worst.reasons[0].code is ReasonCode.NOT_CLUSTERED:
        return ""
    return f"{failure_sentence(cluster, worst)} "


def _of_nodes(cluster: Cluster, outcomes: Sequence[WhatIfOutcome], survives: int) -> str:
    """Return how many nodes can fail, and why no more."""
    limit = _worst_failure(outcomes, survives + 1)
    reason = limit.reasons[0] if limit and limit.value.answer != "yes" else None
    if limit is None or reason is None or (limit.value is VerdictValue.NO and reason.code not in OF_LOAD):
        names = {node.id: node.name for node in cluster.nodes.values()}
        return conclusion(cluster.name, names, len(up_nodes(cluster)), outcomes)
    can = f"{cluster.name} can sustain the failure of any {_nodes(survives)}. " if survives else ""
    subject, why = "it" if survives else cluster.name, reason_clause(cluster, reason)
    if limit.value is VerdictValue.UNKNOWN:
        count = _nodes(survives + 1) if survives else "a node"
        return f"{can}It isn't known whether {subject} can sustain the failure of {count}: {why}."
    lost = " and ".join(cluster.nodes[node].name for node in limit.failure.nodes)
    return f"{can}{'It' if survives else subject} can't sustain the failure of {lost}: everything restarts, but {why}."


def _of_places(cluster: Cluster, outcomes: Sequence[WhatIfOutcome]) -> str:
    """Describe whether the cluster survives the loss of each site, rack and chassis, and which VMs are stored there."""
    told, stored = "", dict[VmId, str]()
    for kind, what in _PLACES:
        tried = [one for one in outcomes if one.case.kind is kind]
        values = {one.case.place: one.verdict.value for one in tried if one.verdict is not None}
        if bad := [place for place, value in values.items() if value is VerdictValue.NO]:
            # Each of them alone: "and" would read as if they failed together.
            told += f" It can't sustain the loss of the {what} {list_names(bad, len(bad), word='or')}."
        elif VerdictValue.UNKNOWN in values.values():
            told += f" It may not sustain the loss of a {what}."
        elif tried:
            told += f" It can sustain the loss of any {what}."
        for one in tried:
            for fate in one.fates:
                if fate.is_storage_lost:
                    stored.setdefault(fate.vm, one.case.place)
    for place in dict.fromkeys(stored.values()):
        vms = [vm for vm, where in stored.items() if where == place]
        told += f" {vm_names(cluster, vms)} {'is' if len(vms) == 1 else 'are'} stored in {place} only."
    return told


def _of_drives(cluster: Cluster, outcomes: Sequence[WhatIfOutcome]) -> str:
    """Describe whether the cluster survives the failure of a drive, also together with a node, and its repair."""
    told = ""
    for kind, what in ((WhatIfKind.DRIVE, "drive"), (WhatIfKind.NODE_AND_DRIVE, "node together with a drive")):
        tried = [one for one in outcomes if one.case.kind is kind]
        if bad := [one for one in tried if not one.is_survived]:
            worst = max(bad, key=_badness)
            told += f" It can't sustain the failure of {failed_names(worst.case, cluster)}, which {_damage(worst)}."
        elif tried and doubts(cluster, *QUESTIONS_OF_KINDS[kind]):
            told += f" It may not sustain the failure of a {what}."
        elif tried:
            are_all = len(tried) == len(up_nodes(cluster))
            which = f"any {what}" if are_all else f"a {what} in the simulated cases"
            told += f" It can sustain the failure of {which}."
            if kind is WhatIfKind.DRIVE:
                slowest = max(tried, key=lambda one: (not one.has_room_for_repair, one.repair_seconds or math.inf))
                told += f" {repair_text(slowest)}"
    return told


def _of_unclustered(cluster: Cluster, outcomes: Sequence[WhatIfOutcome]) -> str:
    """Describe the VMs that can't move to another node, regardless of capacity."""
    vms = sorted({fate.vm for one in outcomes for fate in one.stays_down if not fate.is_clustered})
    if not vms:
        return ""
    are = "isn't clustered and stays offline with its node" if len(vms) == 1 else "aren't clustered and stay offline"
    return f" {vm_names(cluster, vms)} {are}{'' if len(vms) == 1 else ' with their nodes'}."


def _of_saving(cluster: Cluster) -> str:
    """Describe the nodes that are off but would be turned on in such a case."""
    names = [node.name for node in cluster.nodes.values() if node.saves_power]
    if not names:
        return ""
    are = "was turned off" if len(names) == 1 else "were turned off"
    return f" {', '.join(names)} {are} by power optimization, and will be powered on if more capacity is needed."


def failure_matrix(report: WhatIfReport, nodes: Sequence[NodeId]) -> list[list[int | None]]:
    """Return for each pair of nodes how many VMs stay offline if both fail, and for each node if it fails alone. None:
    not tried."""
    found = {one.case.nodes: len(one.stays_down) for one in report.outcomes if one.case.kind is WhatIfKind.CRASH}
    return [
        [found.get((first,) if first == second else (min(first, second), max(first, second))) for second in nodes]
        for first in nodes
    ]


def with_trials(cluster: Cluster, present: Assessment, outcomes: Sequence[WhatIfOutcome]) -> Assessment:
    """Return the assessment with the verdicts on the simulated failures instead of its own."""
    verdicts = FailureVerdicts(cluster)
    judged = [with_verdict(verdicts, outcome) for outcome in outcomes]
    simulated = _by_failure(judged)
    if of_nodes := _of_simulated_nodes(verdicts, judged):
        present = replace(
            present, not_checked=tuple(text for text in present.not_checked if text != FURTHER_LOW_MEMORY)
        )
    else:
        of_nodes = [simulated.get(verdict.failure, verdict) for verdict in verdicts.of_each_node]
    kinds = {failure.place_kind for failure in simulated if failure.place}
    places = [simulated.get(lost) or verdicts.of(lost) for lost in place_failures(cluster) if lost.place_kind in kinds]
    by_kind = ([verdict for verdict in places if verdict.failure.place_kind == kind] for kind in sorted(kinds))
    return with_verdicts(cluster, present, of_nodes, filter(None, by_kind))


def _by_failure(outcomes: Sequence[WhatIfOutcome]) -> dict[Failure, FailureVerdict]:
    return {outcome.verdict.failure: outcome.verdict for outcome in outcomes if outcome.verdict is not None}


def _of_simulated_nodes(verdicts: FailureVerdicts, outcomes: Sequence[WhatIfOutcome]) -> list[FailureVerdict]:
    """Return the verdict on each node that is up. Empty: not all of their failures were simulated."""
    simulated, alone = _by_failure(outcomes), [Failure((node,)) for node in verdicts.up]
    return [simulated[failure] for failure in alone] if all(failure in simulated for failure in alone) else []


def present_warnings(present: Assessment) -> Iterator[str]:
    """Return the cluster's current problems, except those that the conclusion of an analysis mentions."""
    troubles = present.without(Aspect.N_MINUS_1, Aspect.SITES, Aspect.POOL).troubles
    return (one.sentence for one in troubles)


def tolerated_failures(outcomes: Sequence[WhatIfOutcome], up: int) -> int:
    """Return how many nodes may fail at the same time, in any combination, as far as it was tried. `up`: the number of
    running nodes."""
    survives = 0
    for count in range(1, up + 1):
        losses = _losses(outcomes, count)
        if len(losses) < math.comb(up, count) or not all(one.is_sustained for one in losses):
            break
        survives = count
    return survives


def conclusion(cluster: str, names: Mapping[NodeId, str], up: int, outcomes: Sequence[WhatIfOutcome]) -> str:
    """Return the summary as a sentence."""
    crashes = [outcome for outcome in outcomes if outcome.case.kind is WhatIfKind.CRASH]
    if not crashes:
        return "No failures were simulated."
    survives = tolerated_failures(outcomes, up)
    every = (
        "all clustered virtual machines"
        if any(not fate.is_clustered for one in crashes for fate in one.stays_down)
        else "all virtual machines"
    )
    good = f"{cluster} can sustain the failure of any {_nodes(survives)}: {every} restart" if survives else ""
    bad = [one for one in crashes if not one.is_survived]
    if not bad:
        return _all_well(cluster, good, crashes, survives, up)
    fewest = min(len(one.case.nodes) for one in bad)
    worst = max((one for one in bad if len(one.case.nodes) == fewest), key=_badness)
    lost = " and ".join(names[node] for node in worst.case.nodes)
    begins = f"{good}. It can't sustain" if good else f"{cluster} can't sustain"
    if fewest > survives + 1:
        # Not every smaller loss was tried.
        return f"{begins} the simultaneous failure of {lost}, which {_damage(worst)}."
    failed, whole = _losses(bad, fewest), math.comb(up, fewest)
    if len(failed) == 1 or len(_losses(outcomes, fewest)) < whole:
        return f"{begins} the failure of {lost}, which {_damage(worst)}."
    if len(failed) == whole:
        which = f"the failure of any {_nodes(fewest)}"
    elif fewest == 1:
        which = f"the failure of {list_names([names[one.case.nodes[0]] for one in failed], word='or')}"
    else:
        which = f"{len(failed):,} of the {whole:,} possible failures of {_nodes(fewest)}"
    return f"{begins} {which}. For example, the failure of {lost} {_damage(worst)}."


def _losses(outcomes: Sequence[WhatIfOutcome], count: int) -> list[WhatIfOutcome]:
    return [one for one in outcomes if one.case.kind is WhatIfKind.CRASH and len(one.case.nodes) == count]


def _all_well(cluster: str, good: str, crashes: Sequence[WhatIfOutcome], survives: int, up: int) -> str:
    """Return the conclusion if no trial ended badly. Not every case may have been tried."""
    more = max(len(one.case.nodes) for one in crashes)
    if more <= survives:
        return f"{good}."
    tried = len([one for one in crashes if len(one.case.nodes) > survives])
    whole = math.comb(up, more)
    begins = good or f"{cluster} can sustain the failures that were simulated"
    were = "was" if tried == 1 else "were"
    return f"{begins}. Only {tried} of {whole} possible failures of {_nodes(more)} {were} simulated."


def _badness(one: WhatIfOutcome) -> tuple[bool, int, int, int]:
    return not one.has_quorum, len(one.clustered_down), len(one.offline_volumes), len(one.cut_off)


def _damage(one: WhatIfOutcome) -> str:
    if one.refused:
        return f"couldn't be simulated ({one.refused.rstrip('.')})"
    if one.has_quorum and (count := len(one.offline_volumes)):
        vms = f" and {_vms(len(one.clustered_down))}" if one.clustered_down else ""
        return f"leaves {'one volume' if count == 1 else f'{count} volumes'}{vms} offline"
    if one.has_quorum and not one.clustered_down:
        return f"leaves {_vms(len(one.cut_off))} without a network"
    return "costs the quorum" if not one.has_quorum else f"leaves {_vms(len(one.clustered_down))} offline"


def _nodes(count: int) -> str:
    return "one node" if count == 1 else f"{count} nodes"


def _vms(count: int) -> str:
    return "one virtual machine" if count == 1 else f"{count} virtual machines"
