"""Sets of dirty pages: union, walks and cuts keep every page exactly once."""

import itertools

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from hvgui.engine.physics.dirty_pages import (
    SLIVER_PAGES,
    DirtySet,
    DirtySpan,
    after_bytes,
    in_address_order,
    last_pages,
    page_count,
    union,
    walk_from,
    wire_bytes,
)
from tests.harness.long_form import short_or_long

PAGE_WIRE_BYTES = 4104.0


@st.composite
def dirty_sets(draw: st.DrawFn) -> DirtySet:
    edges = sorted(draw(st.lists(st.integers(0, 1000), min_size=0, max_size=10, unique=True)))
    shares = st.sampled_from([0.1, 0.25, 0.5, 0.9, 1.0])
    pairs = zip(edges[::2], edges[1::2], strict=False)
    return tuple(DirtySpan(float(low), float(high), draw(shares), PAGE_WIRE_BYTES) for low, high in pairs)


def share_at(spans: DirtySet, page: float) -> float:
    return next((span.share for span in spans if span.first_page <= page < span.end_page), 0.0)


def shares(spans: DirtySet) -> list[float]:
    return [share_at(spans, page + 0.5) for page in range(0, 1000)]


@pytest.mark.slow
@settings(max_examples=short_or_long(40, 100))
@given(dirty_sets(), dirty_sets())
def test_union_treats_shares_as_independent_and_stays_sorted(one: DirtySet, other: DirtySet) -> None:
    both = union(one, other)
    assert all(first.end_page <= second.first_page for first, second in itertools.pairwise(both))
    expected = [1 - (1 - a) * (1 - b) for a, b in zip(shares(one), shares(other), strict=True)]
    assert shares(both) == pytest.approx(expected)


@pytest.mark.slow
@settings(max_examples=short_or_long(40, 100))
@given(dirty_sets(), dirty_sets(), dirty_sets())
def test_union_is_commutative_and_associative(one: DirtySet, two: DirtySet, three: DirtySet) -> None:
    assert shares(union(one, two)) == pytest.approx(shares(union(two, one)))
    assert shares(union(union(one, two), three)) == pytest.approx(shares(union(one, union(two, three))))
    assert union(one, ()) == union((), one) == one


@pytest.mark.slow
@given(dirty_sets(), dirty_sets())
def test_union_size_is_between_the_larger_set_and_the_sum(one: DirtySet, other: DirtySet) -> None:
    held = page_count(union(one, other))
    assert max(page_count(one), page_count(other)) <= held * (1 + 1e-12)
    assert held <= (page_count(one) + page_count(other)) * (1 + 1e-12)


def test_dirty_pages_stay_dirty_when_rewritten() -> None:
    certain: DirtySet = (DirtySpan(10.0, 90.0, 1.0, PAGE_WIRE_BYTES),)
    assert union(certain, certain) == certain


def test_written_zero_page_costs_a_whole_page() -> None:
    zeros: DirtySet = (DirtySpan(0.0, 100.0, 1.0, 9.0),)
    written: DirtySet = (DirtySpan(0.0, 100.0, 0.25, PAGE_WIRE_BYTES),)
    assert wire_bytes(union(zeros, written)) == pytest.approx(25 * PAGE_WIRE_BYTES + 75 * 9.0)


@pytest.mark.slow
@given(dirty_sets(), st.floats(0, 1000))
def test_walk_visits_every_page_once_starting_at_the_cursor(spans: DirtySet, cursor: float) -> None:
    walk = walk_from(spans, cursor)
    assert page_count(walk) == pytest.approx(page_count(spans))
    ahead = [span for span in walk if span.first_page >= cursor - SLIVER_PAGES]
    assert walk[: len(ahead)] == ahead
    assert shares(in_address_order(walk)) == shares(spans)


@pytest.mark.slow
@given(dirty_sets(), st.floats(0, 1000), st.floats(0, 1))
def test_sent_and_remaining_pages_add_up(spans: DirtySet, cursor: float, part: float) -> None:
    walk = walk_from(spans, cursor)
    whole = wire_bytes(walk)
    left = after_bytes(walk, part * whole)
    assert wire_bytes(left) == pytest.approx((1 - part) * whole, abs=0.1)
    by_pages = last_pages(walk, (1 - part) * page_count(walk))
    assert wire_bytes(by_pages) == pytest.approx(wire_bytes(left), abs=0.1)


def test_asking_for_more_than_there_is_leaves_everything() -> None:
    walk = walk_from((DirtySpan(0.0, 10.0, 0.5, PAGE_WIRE_BYTES),), 4.0)
    assert last_pages(walk, 1e9) == walk
    assert after_bytes(walk, 1e9) == []
