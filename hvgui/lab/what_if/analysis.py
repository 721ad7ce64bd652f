"""What-if analysis: chooses the cases, runs them in one or many processes, and summarizes the results.

The world is always passed as a saved state, so that the results are the same wherever they are calculated.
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
from hvgui.cluster.results.what_if import (
    PLACE_KINDS,
    RoomLeft,
    VmFate,
    WhatIfCase,
    WhatIfKind,
    WhatIfOutcome,
    WhatIfReport,
)
from hvgui.cluster.rules.pool_health import has_data, pool_quorum, present_outage
from hvgui.cluster.rules.quorum import has_witness, nodes_in, places, sans_in
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import World
from hvgui.exchange.reports.what_if_report import failed_names, repair_text, trial_warnings
from hvgui.lab.forecasts.consequences import assess_world
from hvgui.lab.what_if.trial import remaining_capacity, run_trials
from hvgui.requests.core.problems import vm_names
from hvgui.requests.failover_rules.n_minus_1 import LossResult, memory_doubt, under_load, volumes_go_offline
from hvgui.requests.failover_rules.usual_peak import UsualPeak
from hvgui.requests.verdicts.assessment import (
    FURTHER_LOW_MEMORY,
    FURTHER_OVERLOAD,
    assess,
    n_minus_1_of,
    place_statements,
    with_statements,
)

MORE_LOAD = 1.1
_PLACES = (
    (WhatIfKind.SITE, "site"),
    (WhatIfKind.RACK, "rack"),
    (WhatIfKind.CHASSIS, "chassis"),
)
_KINDS = {what: kind for kind, what in _PLACES}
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
    up, cases = set(up_nodes(cluster)), []
    for place in places(cluster):
        nodes = tuple(node for node in nodes_in(cluster, place) if node in up)
        sans = tuple(san for san in sans_in(cluster, place) if cluster.sans[san].up)
        witness = has_witness(cluster, place) and cluster.quorum.share_up
        if nodes or sans or witness:
            cases.append(WhatIfCase(_KINDS[place.kind], nodes, place=place.name, sans=sans, witness=witness))
    return tuple(cases)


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
    data = saved_world.snapshot(world)
    told = watch or (lambda _done, _whole: True)
    chunks = [tuple(cases[first : first + CHUNK]) for first in range(0, len(cases), CHUNK)]
    if executor is None:
        outcomes = _inline(data, chunks, told, len(cases))
    else:
        outcomes = _mapped(data, chunks, executor, told, len(cases))
    return report_of(
        world.cluster, world.now_ns, outcomes, len(cases), remaining_capacity(world.cluster, like), assess_world(world)
    )


def _inline(data: bytes, chunks: Sequence[tuple[WhatIfCase, ...]], watch: Watcher, whole: int) -> list[WhatIfOutcome]:
    outcomes: list[WhatIfOutcome] = []
    for chunk in chunks:
        for case in chunk:
            outcomes += run_trials(data, (case,))
            if not watch(len(outcomes), whole):
                return outcomes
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
) -> WhatIfReport:
    """Return the report of several cases. `whole`: how many there should have been. `present`: the assessment
    of the cluster with its present load."""
    assessment = with_trials(cluster, assess(cluster) if present is None else present, outcomes)
    up, names = len(up_nodes(cluster)), {node.id: node.name for node in cluster.nodes.values()}
    doubt = memory_doubt(cluster)
    others = _of_places(cluster, outcomes, doubt) + _of_drives(cluster, outcomes, doubt)
    of_failures = _of_failures(cluster.name, names, up, outcomes, others)
    crashes = [one for one in outcomes if one.case.kind is WhatIfKind.CRASH]
    if not all(one.is_survived for one in _losses(crashes, 1)):
        doubt = ""  # With more memory it would fail as well.
    elif doubt and crashes:
        of_failures = _in_doubt(cluster, outcomes, doubt)
    survives, shortage = _at_usual_peak(cluster, tolerated_failures(outcomes, up))
    if shortage:
        of_failures = shortage + others
    return WhatIfReport(
        cluster=cluster.name,
        time_ns=time_ns,
        outcomes=tuple(outcomes),
        is_complete=len(outcomes) == whole,
        room=room,
        survives=0 if doubt else survives,
        assessment=assessment,
        warnings=(*present_warnings(assessment), *trial_warnings(cluster, outcomes)),
        conclusion=of_failures
        + _of_unclustered(cluster, outcomes)
        + _of_saving(cluster)
        + f" {cluster.pool_doubt}".rstrip(),
        doubt="" if shortage and not survives else doubt,
        is_short_at_peak=bool(shortage),
    )


def _at_usual_peak(cluster: Cluster, restarted: int) -> tuple[int, str]:
    """Return how many nodes can fail of those after which all VMs restart, and why, if the load allows fewer."""
    peak = UsualPeak(cluster)
    for count in range(1, restarted + 1):
        if found := peak.shortage_of_any(count):
            lost = " and ".join(cluster.nodes[node].name for node in found[0])
            can = f"can sustain the failure of any {_nodes(count - 1)}. It " if count > 1 else ""
            told = f"{cluster.name} {can}can't sustain the failure of {lost}: everything restarts, but {found[1].why}."
            return count - 1, told
    return restarted, ""


def _in_doubt(cluster: Cluster, outcomes: Sequence[WhatIfOutcome], doubt: str) -> str:
    """Return the conclusion if the failures of single nodes ended well, but with memory sizes that may be too small."""
    told = f"It isn't known whether {cluster.name} can sustain the failure of a node: {doubt}."
    bad = [one for one in outcomes if one.case.kind is WhatIfKind.CRASH and not one.is_survived]
    if bad:
        worst = max(bad, key=_badness)
        lost = " and ".join(cluster.nodes[node].name for node in worst.case.nodes)
        told += f" It can't sustain the simultaneous failure of {lost}, which {_damage(worst)}."
    return told + _of_places(cluster, outcomes, doubt) + _of_drives(cluster, outcomes, doubt)


def _of_failures(
    name: str, names: Mapping[NodeId, str], up: int, outcomes: Sequence[WhatIfOutcome], places: str
) -> str:
    """Return what failures of nodes, sites and racks mean. `places`: the sentences on sites, racks and drives."""
    if places and not any(one.case.kind is WhatIfKind.CRASH for one in outcomes):
        return f"{name}{places.removeprefix(' It')}"
    return f"{conclusion(name, names, up, outcomes)}{places}"


def _of_places(cluster: Cluster, outcomes: Sequence[WhatIfOutcome], doubt: str) -> str:
    """Describe whether the cluster survives the loss of each site, rack and chassis, and which VMs are stored there."""
    told, stored = "", dict[VmId, str]()
    for kind, what in _PLACES:
        tried = [one for one in outcomes if one.case.kind is kind]
        bad = [one.case.place for one in tried if not one.is_survived]
        if tried and not bad and doubt:
            told += f" It may not have enough memory for the loss of a {what}."
        elif tried and not bad:
            told += f" It can sustain the loss of any {what}."
        elif bad:
            # Each of them alone: "and" would read as if they failed together.
            names = " or ".join(filter(None, (", ".join(bad[:-1]), bad[-1])))
            told += f" It can't sustain the loss of the {what} {names}."
        for one in tried:
            for fate in one.fates:
                if fate.is_storage_lost:
                    stored.setdefault(fate.vm, one.case.place)
    for place in dict.fromkeys(stored.values()):
        vms = [vm for vm, where in stored.items() if where == place]
        told += f" {vm_names(cluster, vms)} {'is' if len(vms) == 1 else 'are'} stored in {place} only."
    return told


def _of_drives(cluster: Cluster, outcomes: Sequence[WhatIfOutcome], doubt: str) -> str:
    """Describe whether the cluster survives the failure of a drive, also together with a node, and its repair."""
    told = ""
    for kind, what in ((WhatIfKind.DRIVE, "drive"), (WhatIfKind.NODE_AND_DRIVE, "node together with a drive")):
        tried = [one for one in outcomes if one.case.kind is kind]
        if bad := [one for one in tried if not one.is_survived]:
            worst = max(bad, key=_badness)
            told += f" It can't sustain the failure of {failed_names(worst.case, cluster)}, which {_damage(worst)}."
        elif tried and (kind is WhatIfKind.DRIVE or not doubt):
            are_all = len(tried) == len(up_nodes(cluster))
            which = f"any {what}" if are_all else f"a {what} in the simulated scenarios"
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
    """Return the assessment with the simulated answers where its own are missing or different."""
    peak = UsualPeak(cluster)
    alone = {
        cluster.nodes[one.case.nodes[0]].name: under_load(_result(cluster, one), peak, one.case.nodes)
        for one in outcomes
        if one.case.kind is WhatIfKind.CRASH and len(one.case.nodes) == 1
    }
    are_all = len(alone) == sum(node.is_up for node in cluster.nodes.values())
    doubt = memory_doubt(cluster)
    if alone:
        answer, statement = n_minus_1_of(alone, doubt)
        if answer != present.n_minus_1 and (answer == "no" or are_all):
            present = replace(with_statements(present.without(Aspect.N_MINUS_1), (statement,)), n_minus_1=answer)
    for kind in PLACE_KINDS:
        what = kind.value.removesuffix(" fails")
        results = [(one.case.place, _result(cluster, one)) for one in outcomes if one.case.kind is kind]
        known = [one for one in present.about(Aspect.SITES) if one.subject == what]
        if results and not any(one.rating.is_trouble for one in known):
            others = tuple(one for one in present.statements if one not in known)
            present = with_statements(replace(present, statements=others), place_statements(what, results, doubt))
    if are_all:
        checked = (FURTHER_OVERLOAD, FURTHER_LOW_MEMORY)
        present = replace(present, not_checked=tuple(one for one in present.not_checked if one not in checked))
    return present


def _result(cluster: Cluster, outcome: WhatIfOutcome) -> LossResult:
    if outcome.refused:
        return LossResult("unknown", "it can't be simulated")
    if not outcome.has_quorum:
        return LossResult("no", "the cluster loses quorum")
    if outcome.offline_volumes:
        return LossResult("no", volumes_go_offline(cluster, outcome.offline_volumes))
    down = [fate.vm for fate in outcome.clustered_down]
    if down:
        return LossResult("no", f"no other node restarts {vm_names(cluster, down)}")
    cut_off = [fate.vm for fate in outcome.cut_off]
    if cut_off:
        return LossResult("no", f"clients can't reach {vm_names(cluster, cut_off)}")
    # A trial doesn't record for which VM the others were saved, and the verdict only counts them.
    return LossResult("yes", stopped={fate.vm: fate.vm for fate in stopped_to_make_room(cluster, outcome)})


def stopped_to_make_room(cluster: Cluster, outcome: WhatIfOutcome) -> tuple[VmFate, ...]:
    """Return the fates of the VMs that a failure only hits because they are saved for VMs of higher priority."""
    if not outcome.case.kind.is_loss or not outcome.has_quorum or outcome.offline_volumes or outcome.case.sans:
        return ()
    others = (fate for fate in outcome.fates if fate.is_clustered and fate.vm in cluster.vms)
    return tuple(
        fate
        for fate in others
        if cluster.vms[fate.vm].owner not in outcome.case.nodes and cluster.vms[fate.vm].is_running
    )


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
        if len(losses) < math.comb(up, count) or not all(one.is_survived for one in losses):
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
