"""Shares the width of a list among its columns."""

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
    widths = _for_whole_texts(claims, room)
    lacking = [max(0, claim.wanted - width) for claim, width in zip(claims, widths, strict=True)]
    widths = _widened(widths, lacking, min(sum(lacking), room - sum(widths)))
    return _widened(widths, [claim.weight for claim in claims], room - sum(widths))


def _for_whole_texts(claims: Sequence[WidthClaim], room: int) -> list[int]:
    """Share the room equally among the columns that lack some, so that one long text doesn't shorten the others."""
    widths = [claim.least for claim in claims]
    lacking = [max(0, claim.whole - claim.least) for claim in claims]
    spare = max(0, room - sum(widths))
    for served_count, number in enumerate(sorted(range(len(claims)), key=lacking.__getitem__)):
        more = min(lacking[number], spare // (len(claims) - served_count))
        widths[number] += more
        spare -= more
    return widths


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
