"""The dots on the arrows of an access path."""

from itertools import pairwise

import pytest

from hvgui.gui.features.vms.access_path_dots import DOT_RADIUS, place_dots

_LENGTH = 120.0


def _offsets(phase: float, *, has_queue: bool) -> list[float]:
    return [dot.offset for dot in place_dots(_LENGTH, phase, has_queue=has_queue)]


@pytest.mark.parametrize("phase", [0.0, 0.3, 0.99])
def test_dots_stand_close_together_only_in_a_queue(phase: float) -> None:
    waiting = [dot.offset for dot in place_dots(_LENGTH, phase, has_queue=True) if dot.is_waiting]
    assert len(waiting) >= 5
    assert all(2 * DOT_RADIUS < ahead - behind < 3 * DOT_RADIUS for behind, ahead in pairwise(waiting))
    assert _LENGTH - 3 * DOT_RADIUS < waiting[-1] <= _LENGTH
    free = _offsets(phase, has_queue=False)
    assert min(ahead - behind for behind, ahead in pairwise(free)) > 8 * DOT_RADIUS


@pytest.mark.parametrize("has_queue", [False, True])
def test_each_dot_takes_the_place_of_the_next_without_a_jump(has_queue: bool) -> None:
    assert _offsets(0.9999, has_queue=has_queue) == pytest.approx(_offsets(0.0, has_queue=has_queue)[1:], abs=0.1)


def test_arrow_without_room_has_no_dots() -> None:
    assert place_dots(-4.0, 0.5, has_queue=True) == []
