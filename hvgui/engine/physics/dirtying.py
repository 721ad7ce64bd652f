"""How fast a guest changes its memory: how many different pages in a given time, and where they are.

What a migration has to send again is not what the guest writes but the *distinct* pages that it writes. A writer that
goes through W bytes in turn at r bytes per second dirties min(W, r t) in t seconds; one that writes anywhere dirties W
(1 - exp(-r t / W)): the chance that a page stays untouched by n writes into N pages is (1 - 1/N)^n = exp(-n/N) for
large N. Of 78 measured migrations, the total time is within 5 % for 73 with this saturation, and for 25 without it.

Time here is always *work seconds*: the integral of delivered over usual processor time, so that a guest that starves
for CPU dirties less.
"""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from hvgui.cluster.memory import MemoryRegion, WritePattern
from hvgui.cluster.portable_math import expm1
from hvgui.cluster.units import PAGE_BYTES
from hvgui.engine.physics.dirty_set import SLIVER_PAGES, DirtySet, DirtySpan


class WrittenRegion(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A memory region that the guest writes to, with its position, in pages."""

    first_page: float
    pages: float
    pages_per_second: float
    cyclic: bool


def unique_cyclic(size: float, writes_per_second: float, work_seconds: float) -> float:
    """Return how many different pages (or bytes) a guest changes that writes in order: min(W, r t)."""
    return min(size, writes_per_second * work_seconds)


def unique_random(size: float, writes_per_second: float, work_seconds: float) -> float:
    """Return how many different pages (or bytes) a guest is expected to change that writes randomly: W (1 - exp(-r t /
    W))."""
    if size <= 0.0:
        return 0.0
    return -size * expm1(-writes_per_second * work_seconds / size)


def place_writers(regions: Sequence[MemoryRegion], memory_pages: float) -> tuple[WrittenRegion, ...]:
    """Return the regions that are written to, one after the other from address 0. What doesn't fit into the memory is
    cut off.

    The write rate of a region that is cut off stays: the guest then writes the same amount into less.
    """
    writers: list[WrittenRegion] = []
    first = 0.0
    for region in regions:
        pages = min(region.size_bytes / PAGE_BYTES, memory_pages - first)
        if pages <= 0.0:
            break
        if region.write_bytes_per_second > 0.0:
            rate = region.write_bytes_per_second / PAGE_BYTES
            writers.append(WrittenRegion(first, pages, rate, region.pattern is WritePattern.CYCLIC))
        first += pages
    return tuple(writers)


def unique_pages(writers: Sequence[WrittenRegion], work_seconds: float) -> float:
    """Return how many different pages all regions together change."""
    total = 0.0
    for writer in writers:
        unique = unique_cyclic if writer.cyclic else unique_random
        total += unique(writer.pages, writer.pages_per_second, work_seconds)
    return total


def unique_bytes_per_second(writers: Sequence[WrittenRegion], work_seconds: float) -> float:
    """Return how many different bytes change per second on average. Over no time, it's the write rate."""
    if work_seconds <= 0.0:
        return PAGE_BYTES * sum(writer.pages_per_second for writer in writers)
    return PAGE_BYTES * unique_pages(writers, work_seconds) / work_seconds


def phases_after(writers: Sequence[WrittenRegion], phases: Sequence[float], work_seconds: float) -> tuple[float, ...]:
    """Return how far the guest has come in each region (0..1) when it writes in order."""
    return tuple(
        (phase + writer.pages_per_second * work_seconds / writer.pages) % 1.0
        for writer, phase in zip(writers, phases, strict=True)
    )


def written_pages(
    writers: Sequence[WrittenRegion], phases: Sequence[float], work_seconds: float, page_bytes: float
) -> DirtySet:
    """Return the pages that have changed, given where the guest was in each region (`phases`) at the beginning.

    `page_bytes` is what a written page costs on the wire. A cyclic writer leaves an arc behind it, in one piece or,
    where it has gone past the end of its region, in two.
    """
    spans: list[DirtySpan] = []
    for writer, phase in zip(writers, phases, strict=True):
        first, pages = writer.first_page, writer.pages
        end = first + pages
        written = writer.pages_per_second * work_seconds
        if written < SLIVER_PAGES:
            continue
        if not writer.cyclic:
            spans.append(DirtySpan(first, end, -expm1(-written / pages), page_bytes))
        elif written >= pages:
            spans.append(DirtySpan(first, end, 1.0, page_bytes))
        else:
            start = first + phase * pages
            stop = start + written
            if stop > end:
                spans.append(DirtySpan(first, stop - pages, 1.0, page_bytes))
                stop = end
            if stop > start:
                spans.append(DirtySpan(start, stop, 1.0, page_bytes))
    return tuple(spans)
