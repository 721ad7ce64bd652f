"""Shares the width of a list among its columns."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple


class WidthClaim(NamedTuple):
    """What a column asks for, in pixels."""

    least: int
    """With less, a title or a number would be cut off."""
    whole: int
    """With this, none of its present texts is shortened."""
    wanted: int
    """With this, there is also room for longer texts to come, and for a gauge of the usual size."""
    weight: int
    """The column's part of the room that is left over."""


def shared_widths(claims: Sequence[WidthClaim], room: int) -> list[int]:
    """Return the width of each column. They fill the room, and only exceed it if their least widths do."""
    widths = [claim.least for claim in claims]
    for aims in ([claim.whole for claim in claims], [claim.wanted for claim in claims]):
        lacking = [max(0, aim - width) for aim, width in zip(aims, widths, strict=True)]
        widths = _widened(widths, lacking, min(sum(lacking), room - sum(widths)))
    return _widened(widths, [claim.weight for claim in claims], room - sum(widths))


def _widened(widths: list[int], weights: list[int], pixels: int) -> list[int]:
    """Add exactly this many pixels, in proportion to the weights."""
    weight_left = sum(weights)
    result = []
    for width, weight in zip(widths, weights, strict=True):
        more = pixels * weight // weight_left if weight and pixels > 0 else 0
        result.append(width + more)
        pixels -= more
        weight_left -= weight
    return result
