"""What a cluster could still lose agrees with the assessment, and is never more than the simulation survives."""

from itertools import combinations, pairwise
from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.records.storage_pool import Resiliency
from hvgui.cluster.records.vms import UnreadMemory
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.maintenance_plan import CanLose, MaintenanceChoices
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.cluster.values.ids import NodeId
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Silent, World
from hvgui.lab.maintenance.choices import filled_in
from hvgui.lab.maintenance.fault_tolerance import can_lose_of, tolerance
from hvgui.lab.maintenance.night import begin_night, run_night
from hvgui.lab.what_if.analysis import crashes_of, up_nodes
from hvgui.lab.what_if.trial import run_trial
from hvgui.requests.failover_rules.n_minus_1 import LossResult, SpareCapacity, surely_fit
from hvgui.requests.verdicts.assessment import assess
from tests.harness.clusters.random_clusters import random_cluster
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.engine.pool_labs import pool_record

QUICK = MaintenanceChoices(start_ns=0, end_ns=90 * MINUTE_NS, install_seconds=120.0, restart_seconds=420.0)


def evenly(nodes: int, each: int, gigabytes: int = 4, release: str = "2022") -> ClusterRecord:
    vms = tuple(small_vm(number, number % nodes, gigabytes=gigabytes) for number in range(nodes * each))
    return small_record(vms, nodes, PROFILES[release])


def cluster_of(record: ClusterRecord) -> Cluster:
    return new_world(record, 1).cluster


def band_of(world: World, choices: MaintenanceChoices) -> tuple[CanLose, ...]:
    return can_lose_of(world, lambda: None, choices=filled_in(world.cluster, 0, choices))


def test_pairs_of_nodes_with_room_are_not_examined_one_by_one(monkeypatch: pytest.MonkeyPatch) -> None:
    asked, without = [], SpareCapacity.without
    monkeypatch.setattr(
        SpareCapacity, "without", lambda spare, nodes, *_, **__: asked.append(nodes) or without(spare, nodes)
    )
    assert tolerance(cluster_of(evenly(12, 2))).nodes == 2
    assert len(asked) == 12


@pytest.mark.slow
def test_all_pairs_at_once_are_judged_like_each_one() -> None:
    counts = set()
    for random in map(Random, range(40)):
        vms = tuple(small_vm(number, number % 6, gigabytes=random.randint(1, 7)) for number in range(24))
        spare, expected = SpareCapacity(cluster_of(small_record(vms, 6, PROFILES["2022"]))), []
        for pair in combinations(spare.hosts, 2):
            needs, _ = spare.needs_of([vm for node in pair for vm in spare.failing_over_from(node)])
            if not surely_fit(needs, spare.room[[node not in pair for node in spare.hosts]]):
                expected.append(pair)
        assert spare.pairs_in_doubt(spare.hosts) == expected
        counts.add(len(expected))
    assert counts > {0, 15}


def at(band: tuple[CanLose, ...], time_ns: int) -> CanLose:
    return next(one for one in band if one.start_ns <= time_ns < one.end_ns)


@pytest.mark.slow
def test_tolerance_is_what_the_assessment_and_every_pair_say() -> None:
    seen = set()
    for seed in range(120):
        cluster = cluster_of(random_cluster(seed, most_nodes=8))
        found, spare = tolerance(cluster), SpareCapacity(cluster)
        assert assess(cluster).n_minus_1 == {None: "unknown", 0: "no"}.get(found.nodes, "yes"), seed
        if found.nodes:
            answers = {spare.without(pair).answer for pair in combinations(up_nodes(cluster), 2)}
            assert (found.nodes == 2) == (answers == {"yes"}), seed
        seen.add(found.nodes)
    assert seen >= {0, 1, 2}


@pytest.mark.parametrize(
    ("record", "nodes", "why"),
    [
        (evenly(3, 6), 0, "If NODE1 fails, the other nodes don't have enough memory."),
        (evenly(3, 1), 1, "Any one node can fail. If NODE1 and NODE2 fail, the cluster loses quorum."),
        (evenly(6, 5), 1, "Any one node can fail. If NODE1 and NODE2 fail, no other node can host VM24 and VM25."),
        (evenly(5, 4), 2, "Any two nodes can fail at once. More weren't checked."),
    ],
)
def test_tolerance_names_its_limit(record: ClusterRecord, nodes: int, why: str) -> None:
    found = tolerance(cluster_of(record))
    assert (found.nodes, found.why) == (nodes, why)


@pytest.mark.parametrize(("resiliency", "nodes"), [(Resiliency.TWO_WAY, 1), (Resiliency.THREE_WAY, 2)])
def test_pool_sets_the_limit_when_votes_and_memory_are_plenty(resiliency: Resiliency, nodes: int) -> None:
    assert tolerance(cluster_of(pool_record(8, resiliency))).nodes == nodes


def test_tolerance_is_unknown_when_memory_or_pool_are_assumed() -> None:
    record = evenly(5, 1)
    imported = replace(record, vms=(replace(record.vms[0], unread_memory=UnreadMemory.TABLE), *record.vms[1:]))
    found = tolerance(cluster_of(imported))
    assert found.nodes is None
    assert "doesn't specify the memory of VM00" in found.why
    pool = pool_record(4)
    assert tolerance(cluster_of(pool)).nodes == 2
    assert tolerance(cluster_of(replace(pool, pool=replace(pool.pool, assumed="So it is.")))).nodes is None


def test_large_cluster_with_room_is_not_evaluated_pair_by_pair(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster, asked, without = cluster_of(evenly(40, 3)), [], SpareCapacity.without

    def counted(spare: SpareCapacity, nodes: tuple[NodeId, ...], *_: object, **__: object) -> LossResult:
        asked.append(nodes)
        return without(spare, nodes)

    monkeypatch.setattr(SpareCapacity, "without", counted)
    assert tolerance(cluster).nodes == 2
    assert len(asked) == 40


@pytest.mark.slow
def test_pool_that_is_still_repairing_limits_the_band() -> None:
    world = new_world(pool_record(4, Resiliency.TWO_WAY, 4), 1)
    band, night = band_of(world, QUICK), run_night(world, filled_in(world.cluster, 0, QUICK)).night
    assert (band[0].start_ns, band[-1].end_ns) == (0, QUICK.end_ns)
    assert all(first.end_ns == second.start_ns for first, second in pairwise(band))
    for node in night.nodes:
        of_steps = {one.step: at(band, (one.start_ns + one.end_ns) // 2) for one in node.steps}
        assert {of_steps[step].label for step in (NightStep.INSTALL, NightStep.RESTART, NightStep.REPAIR)} == {
            "0 nodes"
        }
        assert of_steps[NightStep.REPAIR].why.endswith(f"go offline, because {node.name} hasn't caught up yet.")
    assert (band[-1].label, band[-1].rating) == ("1 node", Rating.GOOD) and band[-1].start_ns <= night.end_ns


def test_drain_counts_with_the_room_that_it_leaves() -> None:
    world = new_world(evenly(5, 5), 1)
    first = band_of(world, replace(QUICK, nodes=(NodeId(0),)))[0]
    assert tolerance(world.cluster).nodes == 1
    assert (first.start_ns, first.nodes) == (0, 0)
    assert first.why.startswith("By 00:0")


@pytest.mark.slow
def test_failure_just_before_a_drain_counts_with_that_drain() -> None:
    world = new_world(evenly(5, 5), 1)
    choices = filled_in(world.cluster, 0, replace(QUICK, nodes=(NodeId(0), NodeId(1))))
    drain_ns = run_night(world, choices).night.nodes[1].steps[0].start_ns
    part = at(band_of(world, choices), drain_ns - 1)
    assert part.nodes == 0
    assert part.why.startswith("The next step begins before the cluster has reacted to a failure.")
    begin_night(world, choices, Silent())
    run.advance_to(world, drain_ns - 1, Silent())
    assert tolerance(world.cluster).nodes == 1
    assert not run_trial(world, crashes_of((NodeId(4),), 1)[0]).is_survived


def _night(seed: int) -> tuple[ClusterRecord, MaintenanceChoices]:
    dice = Random(seed)
    if seed % 3 == 0:
        record = pool_record(dice.choice((4, 5)), dice.choice((Resiliency.TWO_WAY, Resiliency.THREE_WAY)), 5)
    else:
        record = random_cluster(seed)
        nodes = tuple(replace(node, state=NodeState.UP) for node in record.nodes)
        record = replace(record, nodes=nodes, vms=record.vms[:: dice.choice((1, 2, 3))])
    chosen = tuple(dice.sample([node.id for node in record.nodes], 2))
    return record, replace(QUICK, nodes=chosen, moves_back=dice.random() < 0.7, waits_for_repair=dice.random() < 0.5)


def promises_kept(seed: int) -> int:
    """Crash as many nodes as the band allows, at a moment in each of its parts. Returns the number of trials."""
    (record, choices), dice, trials = _night(seed), Random(seed), 0
    world = new_world(record, seed)
    band = band_of(world, choices)
    assert all(first.start_ns < first.end_ns == second.start_ns for first, second in pairwise(band))
    assert not any("waiting for a node" in one.why for one in band), seed
    begin_night(world, filled_in(world.cluster, 0, choices), Silent())
    for part in (one for one in band if one.nodes):
        assert part.nodes is not None
        run.advance_to(
            world, dice.choice((part.start_ns, dice.randrange(part.start_ns, part.end_ns), part.end_ns - 1)), Silent()
        )
        cases = crashes_of(up_nodes(world.cluster), part.nodes)
        for case in dice.sample(cases, min(2, len(cases))):
            assert run_trial(world, case).is_survived, (seed, world.now_ns, part, case)
            trials += 1
    return trials


@pytest.mark.slow
def test_band_never_promises_more_than_the_cluster_survives() -> None:
    assert sum(map(promises_kept, range(9))) > 40
