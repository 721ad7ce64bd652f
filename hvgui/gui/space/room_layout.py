"""Where the parts of the bars of room are. All blocks of one kind of bar share one scale.

Where a block would be too short to read, the scale is larger than the bars allow. Their gray and their free parts are
then shortened, with a visible break. A block is never shortened, and an excess never cut off.
"""

from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import NamedTuple

from hvgui.gui.space.room import Claim, ClaimState, RoomBar

MIN_BLOCK_PIXELS = 6.0
_MIN_EXCESS_PIXELS = 4.0
_MAX_BLOCKS_SHARE = 0.62
"""With a break, the blocks of the busiest bar take at most this share of the width."""
_WORTH_A_BREAK = 1.25
"""A smaller gain in scale isn't."""
_AMPLE = 1.8
"""Once bars have a break anyway, their smallest block gets so many times the width that its name needs."""
_MIN_SHORTENED_SHARE = 0.3
"""Of the width that the blocks leave, the gray and the free part each keep this share if they can fill it."""
_MAX_LEFT_OUT_BLOCKS = 2
"""The names of more would hide their stripes."""
_NAMEABLE_SHARE = 0.7
"""A block with less than this share of the readable width joins its neighbors."""


class Block(NamedTuple):
    """One claim, or several that are too small to tell apart."""

    claims: Sequence[Claim]
    left: float
    width: float

    @property
    def right(self) -> float:
        """Where the block ends."""
        return self.left + self.width

    @property
    def state(self) -> ClaimState:
        """What the job does with the block."""
        return self.claims[0].state

    @property
    def filled_share(self) -> float:
        """How much of it is there, 0..1."""
        whole_bytes = sum(claim.whole_bytes for claim in self.claims)
        if not whole_bytes:
            return float(self.state in (ClaimState.STAYS, ClaimState.LEAVING))
        return sum(claim.filled_bytes for claim in self.claims) / whole_bytes


class BarLayout(NamedTuple):
    """A bar in pixels from its left end."""

    bar: RoomBar
    other_width: float
    blocks: Sequence[Block]
    end: float
    """Where the room ends."""
    breaks: Sequence[float] = ()
    is_shared: bool = False
    """Whether blocks arrive where others are still to leave. Each kind then has half the height."""

    @property
    def right(self) -> float:
        """Where the last part ends."""
        return max((self.end, *(block.right for block in self.blocks)))


def lay_out_bars(bars: Sequence[RoomBar], width: float, readable_width: float) -> list[BarLayout]:
    """Return bars of one kind on a common scale. `readable_width`: what a block needs for its name."""
    pixels_per_byte = _scale_of(bars, width, readable_width)
    return [_lay_out(bar, width, pixels_per_byte, readable_width) for bar in bars]


def _bytes_of(bar: RoomBar, *states: ClaimState) -> int:
    return sum(claim.whole_bytes for claim in bar.claims if claim.state in states)


def _is_shared(bar: RoomBar) -> bool:
    if bar.capacity_bytes is None or not _bytes_of(bar, ClaimState.COMING, ClaimState.LEFT_OUT):
        return False
    return _bytes_of(bar, ClaimState.LEAVING) > 0 and bar.other_bytes + _bytes_of(bar, *ClaimState) > bar.capacity_bytes


def _claimed_bytes(bar: RoomBar) -> int:
    """Return the length of a bar's blocks."""
    if not _is_shared(bar):
        return _bytes_of(bar, *ClaimState)
    arriving_bytes = _bytes_of(bar, ClaimState.COMING, ClaimState.LEFT_OUT)
    return _bytes_of(bar, ClaimState.STAYS) + max(arriving_bytes, _bytes_of(bar, ClaimState.LEAVING))


def _scale_of(bars: Sequence[RoomBar], width: float, readable_width: float) -> float:
    lengths = (max(bar.capacity_bytes or 0, bar.other_bytes + _claimed_bytes(bar)) for bar in bars)
    whole_scale = width / max((1, *lengths))
    sizes = [size for bar in bars for claim in bar.claims if (size := claim.usual_bytes or claim.whole_bytes)]
    if not any(map(_claimed_bytes, bars)):
        return whole_scale
    most_bytes = max(map(_claimed_bytes, bars))
    # The smallest block of each state is drawn wider than it is.
    whole_scale = min(whole_scale, (width - len(ClaimState) * MIN_BLOCK_PIXELS) / most_bytes)
    largest_scale = _MAX_BLOCKS_SHARE * width / most_bytes
    scale = min(readable_width / min(sizes), largest_scale)
    has_unknown_room = any(bar.capacity_bytes is None and bar.claims for bar in bars)
    if scale > _WORTH_A_BREAK * whole_scale or (has_unknown_room and whole_scale > largest_scale):
        return min(_AMPLE * scale, largest_scale)
    return whole_scale


def _gather(claims: Sequence[Claim], scale: float, readable_width: float) -> Iterator[Sequence[Claim]]:
    """Yield the claims of each block."""
    for state, group in groupby(claims, key=lambda claim: claim.state):
        of_state = list(group)
        if state is ClaimState.LEFT_OUT and len(of_state) > _MAX_LEFT_OUT_BLOCKS:
            yield of_state
            continue
        small = []
        for claim in of_state:
            if claim.whole_bytes * scale < _NAMEABLE_SHARE * readable_width:
                small.append(claim)
            else:
                yield (claim,)
        if small:
            yield small


def _place_blocks(bar: RoomBar, scale: float, readable_width: float) -> list[Block]:
    """Return the blocks as if the bar had no gray part."""
    is_shared = _is_shared(bar)
    blocks: list[Block] = []
    left = after_staying = 0.0
    for claims in _gather(bar.claims, scale, readable_width):
        state = claims[0].state
        if is_shared and state is ClaimState.LEAVING and blocks[-1].state is not ClaimState.LEAVING:
            left = after_staying
        width = max(MIN_BLOCK_PIXELS, scale * sum(claim.whole_bytes for claim in claims))
        blocks.append(Block(claims, left, width))
        left += width
        if state is ClaimState.STAYS:
            after_staying = left
    return blocks


def _lay_out(bar: RoomBar, width: float, scale: float, readable_width: float) -> BarLayout:
    blocks = _place_blocks(bar, scale, readable_width)
    blocks_width = max((block.right for block in blocks), default=0.0)
    if bar.capacity_bytes is None:
        return BarLayout(bar, 0.0, blocks, width)
    true_other = bar.other_bytes * scale
    true_free = max(0, bar.capacity_bytes - bar.other_bytes - _claimed_bytes(bar)) * scale
    other, free = _share_rest(true_other, true_free, max(0.0, width - blocks_width))
    blocks = [block._replace(left=other + block.left) for block in blocks]
    end = other + blocks_width + free
    if bar.excess_bytes:
        wanted_right = max(block.right for block in blocks if block.state is not ClaimState.LEAVING)
        end = max(other, wanted_right - max(_MIN_EXCESS_PIXELS, bar.excess_bytes * scale))
    breaks = []
    if other < true_other - 2 * MIN_BLOCK_PIXELS:
        breaks.append(other - min(2.5 * MIN_BLOCK_PIXELS, other / 2))
    if free < true_free - 2 * MIN_BLOCK_PIXELS:
        breaks.append(end - min(2.5 * MIN_BLOCK_PIXELS, free / 2))
    return BarLayout(bar, other, blocks, end, breaks, _is_shared(bar))


def _share_rest(other: float, free: float, rest: float) -> tuple[float, float]:
    """Return the widths of the gray and the free part. A short one stays whole, and long ones keep their proportion."""
    if other + free <= rest:
        return other, free
    least = _MIN_SHORTENED_SHARE * rest
    shown_free = max(min(free, least), rest * free / (other + free))
    shown_other = max(min(other, least), rest - shown_free)
    return shown_other, rest - shown_other
