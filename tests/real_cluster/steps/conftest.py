"""Each forecast of a step begins with a new world, which draws the same noise for every second since midnight."""

from __future__ import annotations

from functools import lru_cache

import pytest

from hvgui.engine.physics import guest_load
from hvgui.engine.physics.randomness import uniform_rows

_MAX_VMS = 32
"""The noise of a larger cluster would take too much memory."""
_kept_noise = lru_cache(maxsize=2048)(uniform_rows)


@pytest.fixture(autouse=True)
def _with_kept_noise(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(guest_load, "uniform_rows", _draw_noise)


def _draw_noise(seed, stream, first_tick, ticks, vm_count, every):
    """Return the same values as `uniform_rows`."""
    draw = _kept_noise if vm_count <= _MAX_VMS else uniform_rows
    return draw(seed, stream, first_tick, ticks, vm_count, every).copy()
