"""Rounds loads and lays them out so that they compress well. Zero and NaN stay what they are."""

from collections.abc import Sequence

import numpy as np
from numpy.typing import NDArray

Matrix = NDArray[np.float32]
"""A row for each kind of load, and a column for each node or VM."""
Codes = NDArray[np.int32]

_MANTISSA_BITS = 23
_LARGEST = np.float32(1e30)


class Precision:
    """Rounds loads to integer codes by dropping the low bits of their floats.

    Each row of a matrix keeps its own number of binary digits after the first. With n, the error is up to 2^-(n+1).
    """

    def __init__(self, *digits: int) -> None:
        self.rows = len(digits)
        self._shifts = np.array([[_MANTISSA_BITS - count] for count in digits], np.int32)
        self._halves = (1 << self._shifts) >> 1

    def codes(self, loads: Matrix) -> Codes:
        """Return whole numbers that are close together if the loads are. Impossible loads become unknown."""
        possible = np.where((loads >= 0) & (loads < _LARGEST), np.abs(loads), np.float32(np.nan))
        codes: Codes = (possible.view(np.int32) + self._halves) >> self._shifts
        return codes

    def loads(self, codes: Codes) -> Matrix:
        """Return the rounded loads."""
        return (codes << self._shifts).view(np.float32)

    def pack(self, loads: Matrix) -> bytes:
        """Return the rounded loads as bytes."""
        return pack_codes(self.codes(loads))

    def unpack(self, packed: bytes, columns: int) -> Matrix:
        """Return the loads in such bytes. Raises ValueError."""
        return self.loads(unpack_codes(packed, self.rows, columns))


def pack_codes(codes: Codes) -> bytes:
    """Return codes as bytes that compress well: the lowest bytes of all numbers, then the next ones, and so on.

    The numbers are zigzag encoded, so that small negative ones have zeros in their high bytes too.
    """
    folded = np.ascontiguousarray((codes << 1) ^ (codes >> 31), "<i4")
    return folded.reshape(-1).view(np.uint8).reshape(-1, 4).T.tobytes()


def unpack_codes(packed: bytes, rows: int, columns: int) -> Codes:
    """Reverse `pack_codes`. Raises ValueError."""
    folded = np.frombuffer(packed, np.uint8).reshape(4, rows * columns).T.copy().view("<u4").reshape(rows, columns)
    codes: Codes = (folded >> 1).astype(np.int32) ^ -(folded & 1).astype(np.int32)
    return codes


def places(names: Sequence[str], among: Sequence[str]) -> NDArray[np.intp]:
    """Return the index of each name in `among`, or -1."""
    by_name = {name: place for place, name in enumerate(among)}
    return np.array([by_name.get(name, -1) for name in names], np.intp)
