"""The span-based model, compared with a twin that tracks every page."""

import math
import statistics
from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from hvgui.cluster.records.vm_settings import GuestMemory, MemoryRegion, MemorySettings, WritePattern
from hvgui.cluster.releases.profiles import MigrationTimings, PassRule, StopRule
from hvgui.cluster.values.units import PAGE_BYTES
from hvgui.engine.physics import precopy
from hvgui.engine.physics.precopy import LOOK_SECONDS, StepKind
from tests.harness.engine.bitmap_model import PAGE_WIRE_BYTES, BitmapModel, BitmapOutcome, PageWriter, migrate_bitmap
from tests.harness.engine.single_migration import Outcome, migrate_alone

BARE = MigrationTimings(
    setup_seconds=0.0,
    sync_seconds=0.0,
    stop_seconds=0.0,
    device_state_bytes=0,
    in_flight_bytes=0,
    storage_handover_seconds=0.0,
    resume_seconds=0.0,
    arp_seconds=0.0,
)
"""Memory only, because the twin models nothing else."""


@dataclass(frozen=True)
class RegionWrites:
    """A region's share of the memory, and its write rate as a multiple of the link's rate."""

    share: float
    load: float
    pattern: WritePattern


def guest_of(pages: int, rate: float, habits: Sequence[RegionWrites]) -> GuestMemory:
    regions = tuple(
        MemoryRegion("region", max(1, int(habit.share * pages)) * PAGE_BYTES, habit.load * rate, habit.pattern)
        for habit in habits
    )
    return GuestMemory(MemorySettings(pages * PAGE_BYTES), regions)


def twin_of(guest: GuestMemory, phases: Sequence[float], seed: int) -> BitmapModel:
    writers: list[PageWriter] = []
    first = 0
    for region, phase in zip(guest.regions, phases, strict=True):
        pages = region.size_bytes // PAGE_BYTES
        cyclic = region.pattern is WritePattern.CYCLIC
        writers.append(PageWriter(first, pages, region.write_bytes_per_second / PAGE_BYTES, cyclic, phase * pages))
        first += pages
    return BitmapModel(guest.settings.startup_bytes // PAGE_BYTES, writers, np.random.default_rng(seed))


def differences(
    guest: GuestMemory, phases: Sequence[float], rate: float, target_seconds: float, twin: BitmapModel
) -> list[tuple[float, float]]:
    """The difference in pages between model and twin after each pass, for unsent pages and for the rest.

    The model sets the length of each pass, so that both have the same passes even if a value is right at a threshold.
    """
    rule = PassRule(StopRule.THRESHOLD, max_passes=12, blackout_target_seconds=target_seconds)
    memory_bytes = guest.settings.startup_bytes
    state = precopy.begin(
        guest, memory_bytes, rule, BARE, phases=phases, bandwidth_bytes_per_second=rate, line_bytes_per_second=rate
    )
    found: list[tuple[float, float]] = []
    kind = StepKind.AGAIN
    while kind is not StepKind.STOP:
        seconds = state.flow_bytes / rate
        step = precopy.end_flow(precopy.advance(state, seconds), rate)
        state, kind = step.state, step.kind
        record = state.log[-1]
        twin.send(round(record.sent_bytes / PAGE_WIRE_BYTES))
        unsent = abs(record.unsent_bytes / PAGE_BYTES - twin.rest_pages())
        twin.gather(seconds)
        found.append((unsent, abs(record.rest_bytes / PAGE_BYTES - twin.rest_pages())))
    return found


def write_patterns(*patterns: WritePattern) -> st.SearchStrategy[list[RegionWrites]]:
    """One to three regions that together fit the memory."""
    habit = st.builds(
        RegionWrites, share=st.floats(0.05, 0.33), load=st.floats(0.02, 1.5), pattern=st.sampled_from(patterns)
    )
    alone = st.builds(
        RegionWrites, share=st.floats(0.3, 1.0), load=st.floats(0.05, 2.5), pattern=st.sampled_from(patterns)
    )
    return st.one_of(st.tuples(alone).map(list), st.lists(habit, min_size=2, max_size=3))


SHAPES = {
    "pages": st.integers(2_000, 12_000),
    "phases": st.tuples(*[st.floats(0.0, 0.999)] * 3),
    "passes_a_second": st.floats(0.2, 2.0),
    "target_seconds": st.floats(0.0, 0.5),
}


@pytest.mark.slow
def test_cyclic_writers_match_within_two_pages_per_pass() -> None:
    """Random guests.

    With sizes and rates in simple ratios, the sender meets a writer at exactly the same page. A fraction of a page then
    decides which comes first, and model and twin diverge like two twins that start a page apart.
    """
    random = np.random.default_rng(20_090_722)
    beyond = [pages for pages in (_beyond_a_page_or_two(random) for _ in range(600)) if pages > 0]
    assert not beyond


def _beyond_a_page_or_two(random: np.random.Generator) -> float:
    """The model's excess in pages, for some guest with one to three cyclic writers."""
    pages = int(random.integers(2_000, 12_000))
    rate = pages * PAGE_WIRE_BYTES * random.uniform(0.2, 2.0)
    if random.random() < 0.5:
        habits = [RegionWrites(random.uniform(0.3, 1.0), random.uniform(0.05, 2.5), WritePattern.CYCLIC)]
    else:
        habits = [
            RegionWrites(random.uniform(0.05, 0.33), random.uniform(0.02, 1.5), WritePattern.CYCLIC)
            for _ in range(random.integers(2, 4))
        ]
    guest, starts = guest_of(pages, rate, habits), random.uniform(0.0, 1.0, len(habits)).tolist()
    off = differences(guest, starts, rate, random.uniform(0.0, 0.5), twin_of(guest, starts, 0))
    return _largest_excess(off, len(habits))


def _largest_excess(off: Sequence[tuple[float, float]], writers: int) -> float:
    """The pages by which the differences exceed a page or two per pass and writer. 0 or less means that they don't."""
    return max(
        max(unsent - 2 * number * writers - 1, rest - 2 * number * writers - 2)
        for number, (unsent, rest) in enumerate(off, start=1)
    )


@pytest.mark.slow
@settings(max_examples=80, deadline=None)
@given(seed=st.integers(0, 2**32), habits=write_patterns(*WritePattern), **SHAPES)
def test_random_writers_match_on_average(
    seed: int,
    pages: int,
    habits: list[RegionWrites],
    phases: tuple[float, ...],
    passes_a_second: float,
    target_seconds: float,
) -> None:
    rate = pages * PAGE_WIRE_BYTES * passes_a_second
    guest = guest_of(pages, rate, habits)
    starts = phases[: len(habits)]
    off = differences(guest, starts, rate, target_seconds, twin_of(guest, starts, seed))
    spread = math.sqrt(pages)
    for number, (unsent, rest) in enumerate(off, start=1):
        # Each page is a coin toss: the deviation is at most half the square root of the page count, per pass.
        assert unsent <= 3 * spread * math.sqrt(number) + 2 * number
        assert rest <= 3 * spread * math.sqrt(number) + 2 * number


def at_sixteen_positions(load: float, share: float, pattern: WritePattern) -> tuple[list[Outcome], list[BitmapOutcome]]:
    """The same guest with the writer at sixteen positions, in the model and in the twin."""
    pages, rate, target = 16_384, 32e6, 0.3
    guest = guest_of(pages, rate, [RegionWrites(share, load, pattern)])
    rule = PassRule(StopRule.THRESHOLD, max_passes=0, blackout_target_seconds=target)
    phases = [(number + 0.5) / 16 for number in range(16)]
    by_model = [
        migrate_alone(
            guest, pages * PAGE_BYTES, rule, BARE, line_bytes_per_second=rate, phases=(phase,), limit_seconds=25.0
        )
        for phase in phases
    ]
    by_twin = [migrate_bitmap(twin_of(guest, (phase,), 7), rate, target, LOOK_SECONDS, 25.0) for phase in phases]
    return by_model, by_twin


@pytest.mark.slow(but=["0.2-0.5-WritePattern.CYCLIC"])
@pytest.mark.parametrize("pattern", [WritePattern.CYCLIC, WritePattern.RANDOM])
@pytest.mark.parametrize(("load", "share"), [(0.2, 0.5), (0.5, 0.1), (0.6, 0.75), (0.8, 0.5), (2.0, 0.05)])
def test_independent_twin_reaches_the_same_result(load: float, share: float, pattern: WritePattern) -> None:
    by_model, by_twin = at_sixteen_positions(load, share, pattern)
    assert all(outcome.completed for outcome in by_model)
    assert all(outcome.completed for outcome in by_twin)
    sent_by_model = statistics.median(outcome.sent_bytes for outcome in by_model)
    sent_by_twin = statistics.median(outcome.sent_bytes for outcome in by_twin)
    assert sent_by_model == pytest.approx(sent_by_twin, rel=0.03)


@pytest.mark.slow
@pytest.mark.parametrize("pattern", [WritePattern.CYCLIC, WritePattern.RANDOM])
def test_set_that_outruns_the_link_never_converges_in_model_or_twin(pattern: WritePattern) -> None:
    by_model, by_twin = at_sixteen_positions(2.0, 0.75, pattern)
    assert not any(outcome.completed for outcome in by_model)
    assert not any(outcome.completed for outcome in by_twin)
