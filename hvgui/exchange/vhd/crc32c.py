"""The checksum of a VHDX's structures: CRC-32C (Castagnoli)."""

from __future__ import annotations

from functools import cache

import numpy as np
from numpy.typing import NDArray

_POLYNOMIAL = 0x82F6_3B78
_LANE_BYTES = 64
"""Chunks of this size are computed in parallel and then combined."""
_Words = NDArray[np.uint32]


def crc32c(data: bytes) -> int:
    """The checksum of a structure. Its length must be a multiple of 64 bytes."""
    lanes = np.frombuffer(data, dtype=np.uint8).reshape(-1, _LANE_BYTES)
    table = _table()
    states = np.zeros(len(lanes), dtype=np.uint32)
    for column in np.ascontiguousarray(lanes.T):
        states = table[(states ^ column) & 0xFF] ^ (states >> np.uint32(8))
    low, second, third, high = _past_a_lane()
    whole = 0xFFFF_FFFF
    for state in states.tolist():
        moved = low[whole & 0xFF] ^ second[whole >> 8 & 0xFF] ^ third[whole >> 16 & 0xFF] ^ high[whole >> 24]
        whole = moved ^ state
    return whole ^ 0xFFFF_FFFF


@cache
def _table() -> _Words:
    made = np.arange(256, dtype=np.uint32)
    for _ in range(8):
        made = (made >> np.uint32(1)) ^ np.where(made & 1, np.uint32(_POLYNOMIAL), np.uint32(0)).astype(np.uint32)
    return made


@cache
def _past_a_lane() -> tuple[list[int], ...]:
    """Return how each byte of the CRC state changes after a lane of zeros."""
    table, found = _table(), []
    for shift in (0, 8, 16, 24):
        states = np.arange(256, dtype=np.uint32) << np.uint32(shift)
        for _ in range(_LANE_BYTES):
            states = table[states & 0xFF] ^ (states >> np.uint32(8))
        found.append(states.tolist())
    return tuple(found)
