"""Single steps of balancing: each move is the best one, rounds are feasible, and N-1 capacity is right."""

import itertools

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import GuestMemory, MemoryRegion, MemorySettings, WritePattern
from hvgui.cluster.releases.profiles import DEFAULT_PROFILE, PROFILES
from hvgui.cluster.values.units import GIB, MIB
from hvgui.engine.balancing.population import Population
from hvgui.engine.balancing.rounds import in_rounds
from hvgui.engine.balancing.search import BalancingMove, ChangingOwners, Descent, PossibleMoves
from hvgui.engine.balancing.spare_guard import NMinus1Capacity
from hvgui.engine.physics import precopy
from hvgui.engine.physics.migration_time import guests_of, predicted
from hvgui.engine.physics.precopy import StepKind
from tests.harness.engine.hbal_text import hbal_cluster, population_of
from tests.harness.engine.writers import writers_of

SMALL = st.tuples(st.integers(2, 6), st.integers(1, 24), st.integers(0, 10_000))


def best_by_brute_force(place: ChangingOwners) -> float:
    """Return the lowest score after any single move, by trying them all."""
    found = [place.score()]
    nodes = range(place.of.nodes)
    for vm, target in itertools.product(range(len(place.owner)), nodes):
        source = int(place.owner[vm])
        if place.fits(np.array([vm]), np.array([target]))[0]:
            place.move(BalancingMove(vm, source, target))
            found.append(place.score())
            place.move(BalancingMove(vm, target, source))
    return min(found)


@pytest.mark.slow
@settings(max_examples=40, deadline=None)
@given(SMALL)
def test_each_move_is_the_best_available(drawing: tuple[int, int, int]) -> None:
    place = ChangingOwners(population_of(hbal_cluster(*drawing)))
    table = PossibleMoves(place, np.arange(place.of.nodes), None)
    for _ in range(6):
        before, best = place.score(), best_by_brute_force(place)
        assert table.score() == pytest.approx(before, abs=1e-8)
        found = table.best(before - 1e-12)
        if found is None:
            assert best == pytest.approx(before, abs=1e-8)
            return
        assert found[0] == pytest.approx(best, abs=1e-8)
        place.move(found[1])
        table.moved(found[1])
        assert place.score() == pytest.approx(best, abs=1e-8)


@pytest.mark.slow
def test_grouping_nodes_is_about_as_good_as_a_full_search(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = hbal_cluster(120, 700, 5)
    whole = ChangingOwners(population_of(cluster))
    Descent(whole).run()
    monkeypatch.setattr("hvgui.engine.balancing.search.MAX_PLACES", 1)
    dealt = ChangingOwners(population_of(cluster))
    Descent(dealt).run()
    start = ChangingOwners(population_of(cluster)).score()
    assert start - dealt.score() >= 0.9 * (start - whole.score())


@pytest.mark.slow
@settings(max_examples=60, deadline=None)
@given(SMALL, st.randoms(use_true_random=False))
def test_guard_allows_only_moves_that_keep_n_minus_1_capacity(drawing: tuple[int, int, int], dice: object) -> None:
    of = population_of(hbal_cluster(*drawing))
    # Memory is tight, so N-1 capacity is at risk.
    of = replace(of, free_bytes=np.minimum(of.free_bytes, 8.0 * GIB))
    place = ChangingOwners(of)
    guard = NMinus1Capacity(place)
    for vm, target in itertools.product(range(min(8, len(place.owner))), range(of.nodes)):
        step = BalancingMove(vm, int(place.owner[vm]), target)
        if not place.fits(np.array([vm]), np.array([target]))[0]:
            continue
        before = NMinus1Capacity(place).covered()
        keeps = guard.keeps(step)
        place.move(step)
        after = NMinus1Capacity(place).covered()
        assert keeps == bool((after | ~before).all())
        if not keeps:
            place.move(BalancingMove(vm, target, step.source))


def pair_of_full_nodes(third_gib: float) -> Population:
    """Two nodes with 1 GiB free and a VM of 4 GiB each, and a third node with spare memory."""
    of = population_of(hbal_cluster(3, 2, 1))
    return replace(
        of,
        owner=np.array([0, 1]),
        memory_bytes=np.array([4.0 * GIB, 4.0 * GIB]),
        free_bytes=np.array([1.0 * GIB, 1.0 * GIB, third_gib * GIB]),
    )


def test_two_vms_swap_places_through_a_third_node() -> None:
    order = in_rounds(pair_of_full_nodes(4.0), [BalancingMove(0, 0, 1), BalancingMove(1, 1, 0)], np.array([1.0, 1.0]))
    assert [(one.step, one.on_the_way) for one in order.timed] == [
        (BalancingMove(0, 0, 2), True),
        (BalancingMove(1, 1, 0), False),
        (BalancingMove(0, 2, 1), False),
    ]
    assert [one.round for one in order.timed] == [1, 2, 3]
    assert order.left_out == []


def test_swap_without_a_third_node_is_skipped_with_a_reason() -> None:
    order = in_rounds(pair_of_full_nodes(3.0), [BalancingMove(0, 0, 1), BalancingMove(1, 1, 0)], np.array([1.0, 1.0]))
    assert order.timed == []
    assert [step for step, _ in order.left_out] == [BalancingMove(0, 0, 1), BalancingMove(1, 1, 0)]
    assert all("doesn't have enough memory" in reason for _, reason in order.left_out)


@pytest.mark.parametrize("profile", ["2008 R2 SP1", "2022"])
@pytest.mark.parametrize("write_rate", [0.0, 2e6, 3e7, 9e7, 4e8])
@pytest.mark.parametrize("pattern", list(WritePattern))
def test_closed_form_matches_the_precopy_model(profile: str, write_rate: float, pattern: WritePattern) -> None:
    rule, timings, line = PROFILES[profile].pass_rule, DEFAULT_PROFILE.timings, 117e6
    memory = GuestMemory(MemorySettings(2 * GIB), (MemoryRegion("hot", 512 * MIB, write_rate, pattern),), 0.4)
    state = precopy.begin(
        memory,
        2 * GIB,
        rule,
        timings,
        phases=[0.3] * writers_of(memory, 2 * GIB),
        bandwidth_bytes_per_second=line,
        line_bytes_per_second=line,
    )
    seconds, passes = timings.setup_seconds, 0
    while True:
        span = state.flow_bytes / line
        seconds += span
        step = precopy.end_flow(precopy.advance(state, span), line)
        passes += step.kind is not StepKind.MORE
        if step.blackout is not None:
            break
        state = precopy.advance(step.state, timings.sync_seconds)
        seconds += timings.sync_seconds
    found = predicted(guests_of([memory], [2 * GIB], timings), rule, timings, np.array([line]))
    blackout = step.blackout.seconds_at(line)
    assert found.passes[0] == passes
    assert found.blackout_seconds[0] == pytest.approx(blackout, rel=0.01)
    assert found.seconds[0] == pytest.approx(seconds + blackout, rel=0.01)
