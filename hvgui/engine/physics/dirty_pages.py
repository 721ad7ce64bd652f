"""Dirty pages: how fast a guest changes its memory, and which pages a live migration still has to send.

Pages that are still to be sent are kept as spans. A span says: of the pages from `first_page` to `end_page`, this share
is dirty, evenly spread. For a writer that goes through a region page after page the share is 1 and the spans are exact;
for one that writes anywhere the share is the expected one. Four to ten spans do the work of a bitmap of a million
pages.

Sets are tuples of spans in address order that do not overlap. A *walk* is the same set in the order in which the
sender meets it: from its cursor to the end of memory, then from address 0 up to the cursor.

What a migration has to send again is not what the guest writes but the *distinct* pages that it writes. A writer that
goes through W bytes in turn at r bytes per second dirties min(W, r t) in t seconds; one that writes anywhere dirties W
(1 - exp(-r t / W)): the chance that a page stays untouched by n writes into N pages is (1 - 1/N)^n = exp(-n/N) for
large N. Of 78 measured migrations, the total time is within 5 % for 73 with this saturation, and for 25 without it.

Time here is always *work seconds*: the integral of delivered over usual processor time, so that a guest that is starved
of CPU time dirties fewer pages.
"""

from collections.abc import Iterable, Sequence

import msgspec

from hvgui.cluster.records.vm_settings import MemoryRegion, WritePattern
from hvgui.cluster.values.portable_math import expm1
from hvgui.cluster.values.units import PAGE_BYTES

SLIVER_PAGES = 1e-6
"""Positions closer than this count as equal.

A sender that has sent everything is exactly where the writer continues, and a rounding error must not put the first
page of the next pass at the end of its walk.
"""


class DirtySpan(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """The pages from `first_page` up to but excluding `end_page`. `share` (0..1) of them have changed."""

    first_page: float
    end_page: float
    share: float
    page_bytes: float
    """Average bytes on the wire per dirty page of this span. Zero pages are nearly free."""


DirtySet = tuple[DirtySpan, ...]
"""Spans in address order without overlap."""


def page_count(spans: Iterable[DirtySpan]) -> float:
    """Return the number of changed pages."""
    total = 0.0
    for span in spans:
        total += (span.end_page - span.first_page) * span.share
    return total


def wire_bytes(spans: Iterable[DirtySpan]) -> float:
    """Return the number of bytes needed to send all changed pages."""
    total = 0.0
    for span in spans:
        total += (span.end_page - span.first_page) * span.share * span.page_bytes
    return total


def walk_from(spans: DirtySet, cursor_page: float) -> list[DirtySpan]:
    """Return the pages in sending order, starting at `cursor_page` and wrapping around once."""
    ahead: list[DirtySpan] = []
    behind: list[DirtySpan] = []
    for span in spans:
        if span.first_page >= cursor_page - SLIVER_PAGES:
            ahead.append(span)
        elif span.end_page <= cursor_page + SLIVER_PAGES:
            behind.append(span)
        else:
            behind.append(DirtySpan(span.first_page, cursor_page, span.share, span.page_bytes))
            ahead.append(DirtySpan(cursor_page, span.end_page, span.share, span.page_bytes))
    return ahead + behind


def last_pages(walk: Sequence[DirtySpan], pages: float) -> list[DirtySpan]:
    """Return the last ranges with this many changed pages, or all if there are fewer."""
    last_spans: list[DirtySpan] = []
    missing = pages
    for span in reversed(walk):
        if missing <= 0.0:
            break
        span_pages = (span.end_page - span.first_page) * span.share
        if span_pages <= missing:
            last_spans.append(span)
        else:
            last_spans.append(
                DirtySpan(span.end_page - missing / span.share, span.end_page, span.share, span.page_bytes)
            )
        missing -= span_pages
    last_spans.reverse()
    return last_spans


def after_bytes(walk: Sequence[DirtySpan], sent_bytes: float) -> list[DirtySpan]:
    """Return what is left after this much data has been sent."""
    left = sent_bytes
    for index, span in enumerate(walk):
        bytes_per_page = span.share * span.page_bytes
        span_bytes = (span.end_page - span.first_page) * bytes_per_page
        if span_bytes > left + SLIVER_PAGES * bytes_per_page:
            first = span.first_page + left / bytes_per_page
            return [DirtySpan(first, span.end_page, span.share, span.page_bytes), *walk[index + 1 :]]
        left = max(0.0, left - span_bytes)
    return []


def in_address_order(walk: Iterable[DirtySpan]) -> DirtySet:
    """Return the ranges sorted by address."""
    return tuple(sorted(walk, key=_first_page))


def union(older: DirtySet, newer: DirtySet) -> DirtySet:
    """Return the pages that have changed in either set.

    Where both have a share, these are independent: 1 - (1 - a)(1 - b).

    A page in both counts with the newer set's bytes: it has been written since, so it is no longer a zero page.
    """
    if not older or not newer:
        return older or newer
    if older[-1].end_page <= newer[0].first_page:
        return older + newer
    if newer[-1].end_page <= older[0].first_page:
        return newer + older
    return _union_of_overlapping(older, newer)


def _union_of_overlapping(older: DirtySet, newer: DirtySet) -> DirtySet:
    bounds = {edge for span in older + newer for edge in (span.first_page, span.end_page)}
    edges = sorted(bounds)
    united: list[DirtySpan] = []
    old_index = new_index = 0
    low = edges[0]
    for high in edges[1:]:
        while old_index < len(older) and older[old_index].end_page <= low:
            old_index += 1
        while new_index < len(newer) and newer[new_index].end_page <= low:
            new_index += 1
        old = new = None
        if old_index < len(older) and older[old_index].first_page <= low:
            old = older[old_index]
        if new_index < len(newer) and newer[new_index].first_page <= low:
            new = newer[new_index]
        _append(united, low, high, old, new)
        low = high
    return tuple(united)


def _append(spans: list[DirtySpan], low: float, high: float, old: DirtySpan | None, new: DirtySpan | None) -> None:
    """Append a range, or extend the last one if the two are contiguous."""
    if old is None:
        if new is None:
            return
        share, page_bytes = new.share, new.page_bytes
    elif new is None:
        share, page_bytes = old.share, old.page_bytes
    else:
        unwritten = old.share * (1.0 - new.share)
        share = new.share + unwritten
        page_bytes = (new.share * new.page_bytes + unwritten * old.page_bytes) / share
    if spans:
        last = spans[-1]
        if last.end_page == low and last.share == share and last.page_bytes == page_bytes:
            spans[-1] = DirtySpan(last.first_page, high, share, page_bytes)
            return
    spans.append(DirtySpan(low, high, share, page_bytes))


def _first_page(span: DirtySpan) -> float:
    return span.first_page


class WrittenRegion(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A memory region that the guest writes to, with its position, in pages."""

    first_page: float
    pages: float
    pages_per_second: float
    cyclic: bool


def unique_cyclic(size: float, writes_per_second: float, work_seconds: float) -> float:
    """Return how many distinct pages (or bytes) a sequential writer changes: min(W, r t)."""
    return min(size, writes_per_second * work_seconds)


def unique_random(size: float, writes_per_second: float, work_seconds: float) -> float:
    """Return the expected number of distinct pages (or bytes) that a random writer changes: W (1 - exp(-r t / W))."""
    if size <= 0.0:
        return 0.0
    return -size * expm1(-writes_per_second * work_seconds / size)


def place_writers(regions: Sequence[MemoryRegion], memory_pages: float) -> tuple[WrittenRegion, ...]:
    """Return the regions that are written to, placed one after the other from address 0.

    What doesn't fit into the memory is cut off. A truncated region keeps its write rate, so the guest writes the same
    amount to fewer pages.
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
    """Return the total number of distinct pages changed in all regions."""
    total = 0.0
    for writer in writers:
        unique = unique_cyclic if writer.cyclic else unique_random
        total += unique(writer.pages, writer.pages_per_second, work_seconds)
    return total


def unique_bytes_per_second(writers: Sequence[WrittenRegion], work_seconds: float) -> float:
    """Return the average number of distinct bytes changed per second. For a zero interval, this is the write rate."""
    if work_seconds <= 0.0:
        return PAGE_BYTES * sum(writer.pages_per_second for writer in writers)
    return PAGE_BYTES * unique_pages(writers, work_seconds) / work_seconds


def phases_after(writers: Sequence[WrittenRegion], phases: Sequence[float], work_seconds: float) -> tuple[float, ...]:
    """Return the guest's position in each region (0..1), for sequential writes."""
    after = []
    for number, writer in enumerate(writers):
        after.append((phases[number] + writer.pages_per_second * work_seconds / writer.pages) % 1.0)
    return tuple(after)


def written_pages(
    writers: Sequence[WrittenRegion], phases: Sequence[float], work_seconds: float, page_bytes: float
) -> DirtySet:
    """Return the pages that have changed, given where the guest was in each region (`phases`) at the beginning."""
    return write(writers, phases, work_seconds, page_bytes)[0]


def write(
    writers: Sequence[WrittenRegion], phases: Sequence[float], work_seconds: float, page_bytes: float
) -> tuple[DirtySet, float, tuple[float, ...]]:
    """Let the guest work, and return `written_pages`, `unique_pages` and `phases_after` together.

    `page_bytes` is what a written page costs on the wire. A cyclic writer leaves an arc behind it, in one piece or,
    where it has gone past the end of its region, in two.
    """
    spans: DirtySet = ()
    after: tuple[float, ...] = ()
    unique = 0.0
    for writer in writers:
        first = writer.first_page
        pages = writer.pages
        phase = phases[len(after)]
        end = first + pages
        written = writer.pages_per_second * work_seconds
        turns = written / pages
        after += ((phase + turns) % 1.0,)
        share = 1.0 if writer.cyclic else -expm1(-turns)
        unique += min(pages, written) if writer.cyclic else pages * share
        if written < SLIVER_PAGES:
            continue
        if not writer.cyclic or written >= pages:
            spans += (DirtySpan(first, end, share, page_bytes),)
            continue
        start = first + phase * pages
        stop = start + written
        if stop > end:
            spans += (DirtySpan(first, stop - pages, 1.0, page_bytes),)
            stop = end
        if stop > start:
            spans += (DirtySpan(start, stop, 1.0, page_bytes),)
    return spans, unique, after
