"""The cause of a long blackout is the one that the bars of the passes show."""

from itertools import pairwise

import pytest

from hvgui.cluster.records.tasks import MemoryPass, MigrationResult
from hvgui.cluster.releases.profiles import PassRule, StopRule
from hvgui.cluster.rules.last_pass import ForcedStop, forced_stop_of
from hvgui.cluster.values.units import NANOSECONDS

FIVE_PASSES = PassRule(max_passes=5)
FIVE_OF_QEMU = PassRule(StopRule.THRESHOLD, max_passes=5)


def result_of(sizes: tuple[int, ...], *, converged: bool = False) -> MigrationResult:
    """`sizes`: what each pass copies in a second, and then what the blackout does."""
    passes = tuple(
        MemoryPass(number, 0, NANOSECONDS, size, rest, size)
        for number, (size, rest) in enumerate(pairwise(sizes), start=1)
    )
    return MigrationResult(60.0, len(passes), 9.0, sum(sizes), converged, memory_passes=passes)


@pytest.mark.parametrize(
    ("sizes", "rule", "stop"),
    [
        ((640, 100, 70, 50, 40, 30), FIVE_PASSES, ForcedStop.PASS_LIMIT),
        ((640, 100, 70, 50, 40, 39), FIVE_PASSES, ForcedStop.PASS_LIMIT),
        ((640, 100, 97), FIVE_PASSES, ForcedStop.KEPT_PACE),
        ((640, 100, 100), FIVE_PASSES, ForcedStop.OUTRUN),
        ((640, 100, 70, 50, 40, 30), FIVE_OF_QEMU, ForcedStop.PASS_LIMIT),
        ((640, 100, 100, 100, 100, 100), FIVE_OF_QEMU, ForcedStop.OUTRUN),
    ],
)
def test_limit_is_only_the_cause_if_the_passes_shrink(sizes: tuple[int, ...], rule: PassRule, stop: ForcedStop) -> None:
    assert forced_stop_of(result_of(sizes), rule, 98) is stop


def test_passes_that_converge_in_the_last_one_were_not_forced() -> None:
    assert forced_stop_of(result_of((640, 100, 30, 10, 3, 1), converged=True), FIVE_PASSES, 30) is None


@pytest.mark.parametrize(
    ("write_rate", "sent_bytes", "stop"),
    [
        (400, 100, ForcedStop.OUTRUN),
        (101, 100, ForcedStop.OUTRUN),
        (85, 100, ForcedStop.KEPT_PACE),
        (50, 100, ForcedStop.STALLED),
        (98, 50, ForcedStop.STALLED),
    ],
)
def test_guest_only_keeps_pace_if_its_rate_is_close(write_rate: int, sent_bytes: int, stop: ForcedStop) -> None:
    """The last pass copies 100 bytes in a second, and leaves 97."""
    last = MemoryPass(2, 0, NANOSECONDS, sent_bytes, 97, 100)
    result = MigrationResult(60.0, 2, 9.0, 0, converged=False, memory_passes=(last,))
    assert forced_stop_of(result, FIVE_PASSES, write_rate) is stop
