"""Compares two states of a simulation. The last digits may differ between versions of numpy.

With the same numpy version, a lab gives bit-identical results on every system. With another version, sums may differ in
their last digits. Times then agree to the microsecond, and values to one part in a billion.

States are compared by meaning, not by their encoding. A checkpoint may or may not omit default values, and one that was
saved before a field existed doesn't contain it.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator
from typing import Any

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.events import Event
from hvgui.engine.saving import checkpoint

MOST_NS = 1_000
"""Times from two numpy versions agree to the microsecond."""
_SHARE = 1e-9
"""The relative difference that is allowed between two numpy versions."""
_LEAST = 1e-3
"""The engine's values are bytes and seconds, so differences below a thousandth don't matter."""

_NO_FIGURE = 1e-100

Alike = Callable[[Any, Any], bool]


def same_event(one: Event | None, other: Event | None, *, to_the_bit: bool) -> bool:
    """Return whether a saved event and a replayed one are the same."""
    if one == other or to_the_bit or one is None or other is None:
        return one == other
    moved = msgspec.structs.replace(other, time_ns=one.time_ns)
    return abs(one.time_ns - other.time_ns) <= MOST_NS and one == moved


def state_difference(kept: bytes, replayed: bytes, *, to_the_bit: bool = True) -> str | None:
    """Return the first difference between two saved states in words. None: there is none. Raises ValueError."""
    if kept == replayed:
        return None
    # Go through a World, which calculates the values that the saved state omits.
    known = checkpoint.snapshot(checkpoint.restore(kept))
    return first_difference(checkpoint.record_of(known), checkpoint.record_of(replayed), to_the_bit=to_the_bit)


def first_difference(kept: object, replayed: object, *, to_the_bit: bool = True) -> str | None:
    """Return the first difference between two records in words. None: there is none."""
    alike = _same if to_the_bit else _as_good_as_same
    return next(_differences(kept, replayed, "state", alike), None)


def _differences(one: Any, other: Any, where: str, alike: Alike) -> Iterator[str]:
    if isinstance(one, msgspec.Struct) and type(one) is type(other):
        for name in one.__struct_fields__:
            yield from _differences(getattr(one, name), getattr(other, name), f"{where}.{name}", alike)
    elif isinstance(one, dict) and isinstance(other, dict):
        for key in {**one, **other}:
            yield from _differences(one.get(key), other.get(key), f"{where}.{key}", alike)
        if one.keys() == other.keys() and list(one) != list(other):
            yield f"{where} has another order than in the replay."
    elif isinstance(one, list | tuple) and isinstance(other, list | tuple) and len(one) == len(other):
        for place, (left, right) in enumerate(zip(one, other, strict=True)):
            yield from _differences(left, right, f"{where}[{place}]", alike)
    elif isinstance(one, bytes) and isinstance(other, bytes):
        if not alike(one, other):
            yield f"{where} has other values than in the replay."
    elif type(one) is not type(other) or not alike(one, other):
        yield f"{where} is {_short(one)}, but {_short(other)} in the replay."


def _same(one: Any, other: Any) -> bool:
    return bool(one == other)


def _as_good_as_same(one: Any, other: Any) -> bool:
    if isinstance(one, bool | str):
        return bool(one == other)
    if isinstance(one, int):
        return bool(abs(one - other) <= MOST_NS) if abs(one) > MOST_NS else bool(one == other)
    if isinstance(one, float):
        return math.isclose(one, other, rel_tol=_SHARE, abs_tol=_LEAST)
    if isinstance(one, bytes) and one != other:
        return _columns_alike(one, other)
    return bool(one == other)


def _columns_alike(one: bytes, other: bytes) -> bool:
    """Compare columns, which are encoded as eight bytes per cell and contain either values or times."""
    if len(one) != len(other) or len(one) % 8:
        return False
    kept, replayed = np.frombuffer(one, "<f8"), np.frombuffer(other, "<f8")
    if _are_figures(kept) and _are_figures(replayed):
        return bool(np.allclose(kept, replayed, rtol=_SHARE, atol=_LEAST))
    moments, again = np.frombuffer(one, "<i8"), np.frombuffer(other, "<i8")
    return bool((np.abs(moments - again) <= MOST_NS).all())


def _are_figures(cells: NDArray[np.float64]) -> bool:
    """Tell values from times, which are almost zero when read as floats: 10**18 ns is about 1e-242."""
    sizes = np.abs(cells)
    return not bool(((sizes > 0.0) & (sizes < _NO_FIGURE)).any())


def _short(value: object) -> str:
    text = repr(value)
    return text if len(text) <= 60 else f"{text[:57]}..."
