"""Each forecast on a followed cluster begins with a new world, which draws the noise of every second since midnight."""

from __future__ import annotations

from functools import lru_cache

import numpy as np
from numpy.typing import NDArray

from hvgui.engine.physics.randomness import RandomStream, uniform_rows

_BLOCK_SECONDS = 1024
_MAX_VMS = 96
_MIN_SECONDS = 64
"""Fewer aren't worth drawing a block."""


def draw_kept_noise(
    seed: int, stream: RandomStream, first_tick: int, ticks: int, vm_count: int, every: int
) -> NDArray[np.float64]:
    """Return the same values as `uniform_rows`. Those of a VM don't depend on how many VMs there are."""
    if every != 1 or ticks < _MIN_SECONDS or vm_count > _MAX_VMS:
        return uniform_rows(seed, stream, first_tick, ticks, vm_count, every)
    end_tick = first_tick + ticks
    parts = []
    for block_tick in range(first_tick - first_tick % _BLOCK_SECONDS, end_tick, _BLOCK_SECONDS):
        rows = slice(max(0, first_tick - block_tick), end_tick - block_tick)
        parts.append(_draw_block(seed, stream, block_tick)[rows, :vm_count])
    return np.concatenate(parts)


@lru_cache(maxsize=64)
def _draw_block(seed: int, stream: RandomStream, first_tick: int) -> NDArray[np.float64]:
    return uniform_rows(seed, stream, first_tick, _BLOCK_SECONDS, _MAX_VMS)
