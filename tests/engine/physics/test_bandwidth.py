"""Sharing links: the rates are feasible, every flow has a bottleneck, and the result matches progressive filling."""

from math import inf

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from hvgui.engine.physics.bandwidth import Sharing, progressive_filling

Flows = dict[int, tuple[tuple[int, ...], float]]
RELATIVE = 1e-9


def textbook(capacities: list[float], flows: Flows) -> dict[int, float]:
    """Progressive filling according to Bertsekas and Gallager: raise all rates together, and freeze each flow at its
    limit.
    """
    rates = dict.fromkeys(flows, 0.0)
    rising = set(flows)
    while rising:
        room = min(cap - rates[flow] for flow, (_, cap) in flows.items() if flow in rising)
        for link, capacity in enumerate(capacities):
            mine = [flow for flow, (links, _) in flows.items() for crossed in links if crossed == link]
            up = sum(flow in rising for flow in mine)
            if up:
                room = min(room, (capacity - sum(rates[flow] for flow in mine)) / up)
        for flow in rising:
            rates[flow] += max(room, 0.0)
        full = {
            link
            for link, capacity in enumerate(capacities)
            if sum(rates[flow] * links.count(link) for flow, (links, _) in flows.items()) >= capacity * (1 - 1e-12)
        }
        rising = {
            flow
            for flow in rising
            if rates[flow] < flows[flow][1] * (1 - 1e-12) and not full.intersection(flows[flow][0])
        }
    return rates


def assert_fair(sharing: Sharing, flows: Flows) -> None:
    """No link is overloaded, and every unsatisfied flow has a full link on which no other flow gets more."""
    used = [0.0] * len(sharing.capacities)
    for flow, (links, cap) in flows.items():
        assert sharing.rates[flow] <= cap * (1 + RELATIVE)
        for link in links:
            used[link] += sharing.rates[flow]
    for link, capacity in enumerate(sharing.capacities):
        assert used[link] <= capacity * (1 + RELATIVE)
    for flow, (links, cap) in flows.items():
        rate = sharing.rates[flow]
        bottleneck = rate >= cap * (1 - RELATIVE) or any(
            used[link] >= sharing.capacities[link] * (1 - RELATIVE)
            and all(sharing.rates[other] <= rate * (1 + 1e-6) for other in sharing.members[link])
            for link in links
        )
        assert bottleneck, f"flow {flow} at {rate} could have more"


@st.composite
def networks(draw: st.DrawFn) -> tuple[list[float], Flows]:
    links = draw(st.integers(1, 6))
    capacities = draw(st.lists(st.sampled_from([1.0, 2.5, 10.0, 117.7, 0.3]), min_size=links, max_size=links))
    flows: Flows = {}
    for number in range(draw(st.integers(0, 14))):
        # Migrations have two links, and share them with jobs whose routes are longer.
        short_route = st.lists(st.integers(0, links - 1), min_size=1, max_size=2, unique=True)
        route = draw(st.one_of(short_route, short_route, st.lists(st.integers(0, links - 1), min_size=2, max_size=6)))
        cap = draw(st.one_of(st.just(inf), st.floats(0.01, 50.0)))
        flows[number] = (tuple(route), cap)
    return capacities, flows


@pytest.mark.slow
@settings(deadline=None)
@given(networks())
def test_allocation_matches_the_textbook_algorithm(network: tuple[list[float], Flows]) -> None:
    capacities, flows = network
    sharing = Sharing(capacities.copy())
    for flow, (links, cap) in flows.items():
        sharing.open(flow, links, cap)
    sharing.settle()
    assert_fair(sharing, flows)
    expected = textbook(capacities, flows)
    assert sharing.rates == pytest.approx(expected, rel=1e-6)


@pytest.mark.slow
@settings(deadline=None)
@given(networks())
def test_solving_from_scratch_gives_the_same_result(network: tuple[list[float], Flows]) -> None:
    capacities, flows = network
    routes = [(*links, *[len(capacities)] * 6)[:6] for links, _ in flows.values()]
    ends = np.array(routes, dtype=np.int64).reshape(-1, 6)
    caps = np.array([cap for _, cap in flows.values()])
    levels = progressive_filling(np.array([*capacities, inf]), ends, caps)
    rates = np.minimum(levels[ends].min(axis=1), caps)
    assert dict(zip(flows, rates.tolist(), strict=True)) == pytest.approx(textbook(capacities, flows), rel=1e-6)


@pytest.mark.slow
@settings(deadline=None)
@given(networks(), st.data())
def test_allocation_stays_fair_after_any_change(network: tuple[list[float], Flows], data: st.DataObject) -> None:
    capacities, flows = network
    sharing = Sharing(capacities.copy())
    open_now: Flows = {}
    for _ in range(data.draw(st.integers(1, 25))):
        change = data.draw(st.sampled_from(["open", "close", "cap", "capacity", "cut"]))
        closed = sorted(set(flows) - set(open_now))
        if change == "open" and closed:
            flow = data.draw(st.sampled_from(closed))
            open_now[flow] = flows[flow]
            sharing.open(flow, *flows[flow])
        elif change == "close" and open_now:
            flow = data.draw(st.sampled_from(sorted(open_now)))
            del open_now[flow]
            sharing.close(flow)
        elif change == "cap" and open_now:
            flow = data.draw(st.sampled_from(sorted(open_now)))
            cap = data.draw(st.floats(0.01, 50.0))
            open_now[flow] = (open_now[flow][0], cap)
            sharing.set_cap(flow, cap)
        elif change in ("capacity", "cut"):
            link = data.draw(st.integers(0, len(capacities) - 1))
            sharing.set_capacity(link, 0.0 if change == "cut" else data.draw(st.floats(0.1, 200.0)))
        if data.draw(st.booleans()):
            changed = sharing.settle()
            assert sharing.is_settled
            assert all(sharing.rates[flow] == rate for flow, rate in changed.items())
            assert_fair(sharing, open_now)
            assert sharing.rates == pytest.approx(textbook(sharing.capacities, open_now), rel=1e-6, abs=1e-9)


def test_batched_and_sequential_changes_agree() -> None:
    """Two hundred flows over sixty links, opened all at once (solved from scratch) or one by one (updated
    incrementally).
    """
    generator = np.random.Generator(np.random.Philox(7))
    capacities = [100.0] * 60
    at_once, one_by_one = Sharing(capacities.copy()), Sharing(capacities.copy())
    flows: Flows = {}
    for number in range(200):
        first, second = (int(one) for one in generator.choice(60, 2, replace=False))
        flows[number] = ((first, second), inf if number % 3 else float(generator.uniform(1, 40)))
        at_once.open(number, *flows[number])
        one_by_one.open(number, *flows[number])
        one_by_one.settle()
    at_once.settle()
    assert_fair(at_once, flows)
    assert_fair(one_by_one, flows)
    assert at_once.rates == pytest.approx(one_by_one.rates, rel=1e-9)


def test_change_touches_only_affected_flows() -> None:
    sharing = Sharing([10.0] * 40)
    for number in range(20):
        sharing.open(number, (2 * number, 2 * number + 1))
    sharing.settle()
    sharing.open(99, (0, 1))
    assert sharing.settle() == {0: 5.0, 99: 5.0}


def test_fork_shares_no_mutable_state() -> None:
    sharing = Sharing([10.0, 10.0])
    sharing.open(0, (0, 1))
    sharing.settle()
    copy = sharing.fork()
    copy.open(1, (0, 1))
    copy.settle()
    assert sharing.rates == {0: 10.0}
    assert copy.rates == {0: 5.0, 1: 5.0}
