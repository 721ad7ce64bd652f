"""Which stretches of a job are sped up."""

import pytest

from hvgui.cluster.records.tasks import Phase
from hvgui.gui.jobs.backends.speed_up import choose_speed


@pytest.mark.parametrize("seconds", [20, 240, 3_600])
def test_wait_takes_seconds_and_its_beginning_and_end_are_watched(seconds: int) -> None:
    speeds = [choose_speed(frozenset(), lasted, seconds - lasted) for lasted in range(seconds)]
    assert speeds[:2] == speeds[-2:] == [1.0, 1.0]
    assert sum(1 / speed for speed in speeds) < min(30, seconds / 2)


def test_last_passes_and_blackout_are_watched() -> None:
    assert choose_speed(frozenset({Phase.SETUP}), 5, 12) == 2.0
    assert choose_speed(frozenset({Phase.COPYING}), 5, 12) == 1.0
    assert choose_speed(frozenset({Phase.BLACKOUT}), 5, 50) == 1.0
