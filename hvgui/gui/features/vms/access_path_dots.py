"""Where the dots are on an arrow between two stages of an access path. Before a detour, they stand in a queue."""

from typing import NamedTuple

DOT_RADIUS = 5.0
_SPACING = 48.0
"""The pixels between two dots that travel freely."""
_QUEUE_SPACING = 2 * DOT_RADIUS + 1
_QUEUE_SHARE = 0.7
"""The part of its arrow that a queue fills."""


class PathDot(NamedTuple):
    """One access on its way."""

    offset: float
    """The pixels from the start of the arrow."""
    is_waiting: bool


def place_dots(length: float, phase: float, *, has_queue: bool) -> list[PathDot]:
    """Return the dots on an arrow, from its start on. As `phase` goes from 0 to 1, each takes the next one's place."""
    waiting_count = int(_QUEUE_SHARE * length / _QUEUE_SPACING) if has_queue else 0
    free_length = length - waiting_count * _QUEUE_SPACING
    dots = []
    distance = phase * _SPACING
    while distance < free_length:
        dots.append(PathDot(distance, is_waiting=False))
        distance += _SPACING
    # As many dots leave the queue as join it, so they are slower there by as much as they are closer.
    first_offset = free_length + (distance - free_length) * _QUEUE_SPACING / _SPACING
    dots += [PathDot(first_offset + place * _QUEUE_SPACING, is_waiting=True) for place in range(waiting_count)]
    return dots
