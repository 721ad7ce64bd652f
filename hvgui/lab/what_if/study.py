"""Runs the cases of a what-if analysis, in one or many processes.

The world is always passed as checkpoint bytes, so that the results are the same wherever they are calculated.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import Executor, Future, as_completed

from hvgui.cluster.assessment import Assessment
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.fault_domains import has_witness, nodes_in, places, sans_in
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.storage import POOL_NOT_SIMULATED
from hvgui.cluster.what_if import RoomLeft, WhatIfCase, WhatIfKind, WhatIfOutcome, WhatIfReport
from hvgui.engine.saving import checkpoint
from hvgui.engine.state.world import World
from hvgui.exchange.what_if_report import trial_warnings
from hvgui.lab.forecasts.consequences import assess_world
from hvgui.lab.what_if.assessed import present_warnings, with_trials
from hvgui.lab.what_if.conclusion import conclusion, survived
from hvgui.lab.what_if.room import room_left
from hvgui.lab.what_if.trial import examine
from hvgui.requests.assessing import assess
from hvgui.requests.storage_names import vm_names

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
    together at most. Sites, racks and chassis are included."""
    up = up_nodes(cluster)
    cases = [case for count in range(1, most_nodes + 1) for case in crashes_of(up, count)]
    cases += places_of(cluster)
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


def places_of(cluster: Cluster) -> tuple[WhatIfCase, ...]:
    """Return the loss of each site, rack and chassis in which a node, a SAN or the witness is up."""
    up, cases = set(up_nodes(cluster)), []
    for place in places(cluster):
        nodes = tuple(node for node in nodes_in(cluster, place) if node in up)
        sans = tuple(san for san in sans_in(cluster, place) if cluster.sans[san].up)
        witness = has_witness(cluster, place) and cluster.quorum.share_up
        if nodes or sans or witness:
            cases.append(WhatIfCase(_KINDS[place.kind], nodes, place=place.name, sans=sans, witness=witness))
    return tuple(cases)


def study(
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
    data = checkpoint.snapshot(world)
    told = watch or (lambda _done, _whole: True)
    chunks = [tuple(cases[first : first + CHUNK]) for first in range(0, len(cases), CHUNK)]
    if executor is None:
        outcomes = _inline(data, chunks, told, len(cases))
    else:
        outcomes = _mapped(data, chunks, executor, told, len(cases))
    return report_of(
        world.cluster, world.now_ns, outcomes, len(cases), room_left(world.cluster, like), assess_world(world)
    )


def _inline(data: bytes, chunks: Sequence[tuple[WhatIfCase, ...]], watch: Watcher, whole: int) -> list[WhatIfOutcome]:
    outcomes: list[WhatIfOutcome] = []
    for chunk in chunks:
        for case in chunk:
            outcomes += examine(data, (case,))
            if not watch(len(outcomes), whole):
                return outcomes
    return outcomes


def _mapped(
    data: bytes, chunks: Sequence[tuple[WhatIfCase, ...]], executor: Executor, watch: Watcher, whole: int
) -> list[WhatIfOutcome]:
    """Return the outcomes in the order of the cases, whichever finishes first."""
    futures: list[Future[tuple[WhatIfOutcome, ...]]] = [executor.submit(examine, data, chunk) for chunk in chunks]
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
    return WhatIfReport(
        cluster=cluster.name,
        time_ns=time_ns,
        outcomes=tuple(outcomes),
        is_complete=len(outcomes) == whole,
        room=room,
        survives=survived(outcomes, up),
        assessment=assessment,
        warnings=(*present_warnings(assessment), *trial_warnings(cluster, outcomes)),
        conclusion=_of_failures(cluster.name, names, up, outcomes, _of_places(cluster, outcomes))
        + _of_unclustered(cluster, outcomes)
        + _of_saving(cluster)
        + (f" {POOL_NOT_SIMULATED}" if cluster.has_pool else ""),
    )


def _of_failures(
    name: str, names: Mapping[NodeId, str], up: int, outcomes: Sequence[WhatIfOutcome], places: str
) -> str:
    """Return what failures of nodes, sites and racks mean. `places`: the sentences on sites and racks."""
    if places and not any(one.case.kind is WhatIfKind.CRASH for one in outcomes):
        return f"{name}{places.removeprefix(' It')}"
    return f"{conclusion(name, names, up, outcomes)}{places}"


def _of_places(cluster: Cluster, outcomes: Sequence[WhatIfOutcome]) -> str:
    """Describe whether the cluster survives the loss of each site, rack and chassis, and which VMs are stored there."""
    told, stored = "", dict[VmId, str]()
    for kind, what in _PLACES:
        tried = [one for one in outcomes if one.case.kind is kind]
        bad = [one.case.place for one in tried if not one.is_survived]
        if tried and not bad:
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


def matrix(report: WhatIfReport, nodes: Sequence[NodeId]) -> list[list[int | None]]:
    """Return for each pair of nodes how many VMs stay offline if both fail, and for each node if it fails alone. None:
    not tried."""
    found = {one.case.nodes: len(one.stays_down) for one in report.outcomes if one.case.kind is WhatIfKind.CRASH}
    return [
        [found.get((first,) if first == second else (min(first, second), max(first, second))) for second in nodes]
        for first in nodes
    ]
