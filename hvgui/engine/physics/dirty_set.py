"""The memory pages that a live migration still has to send, as ranges with the share of changed pages in each, in the
order in which it sends them.

A span says: of the pages from `first_page` to `end_page`, this share is dirty, evenly spread. For a writer that goes
through a region page after page the share is 1 and the spans are exact; for one that writes anywhere the share is the
expected one. Four to ten spans do the work of a bitmap of a million pages.

Sets are tuples of spans in address order that do not overlap. A *walk* is the same set in the order in which the
sender meets it: from its cursor to the end of memory, then from address 0 up to the cursor.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

import msgspec


class DirtySpan(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """The pages from `first_page` to before `end_page`. `share` (0..1) of them have changed."""

    first_page: float
    end_page: float
    share: float
    page_bytes: float
    """Average bytes on the wire per dirty page of this span. Zero pages are nearly free."""


DirtySet = tuple[DirtySpan, ...]
"""Spans in address order without overlap."""

EMPTY: DirtySet = ()

SLIVER_PAGES = 1e-6
"""Positions closer than this count as equal.

A sender that has sent everything is exactly where the writer continues, and a rounding error must not put the first
page of the next pass at the end of its walk.
"""


def page_count(spans: Iterable[DirtySpan]) -> float:
    """Return the number of changed pages."""
    total = 0.0
    for span in spans:
        total += (span.end_page - span.first_page) * span.share
    return total


def wire_bytes(spans: Iterable[DirtySpan]) -> float:
    """Return how much data sending all changed pages takes."""
    total = 0.0
    for span in spans:
        total += (span.end_page - span.first_page) * span.share * span.page_bytes
    return total


def walk_from(spans: DirtySet, cursor_page: float) -> list[DirtySpan]:
    """Return the pages in the order in which they're sent, beginning at `cursor_page` and going around once."""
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
    kept: list[DirtySpan] = []
    missing = pages
    for span in reversed(walk):
        if missing <= 0.0:
            break
        held = (span.end_page - span.first_page) * span.share
        if held <= missing:
            kept.append(span)
        else:
            kept.append(DirtySpan(span.end_page - missing / span.share, span.end_page, span.share, span.page_bytes))
        missing -= held
    kept.reverse()
    return kept


def after_bytes(walk: Sequence[DirtySpan], sent_bytes: float) -> list[DirtySpan]:
    """Return what is left after this much data has been sent."""
    left = sent_bytes
    for index, span in enumerate(walk):
        bytes_a_page = span.share * span.page_bytes
        held = (span.end_page - span.first_page) * bytes_a_page
        if held > left + SLIVER_PAGES * bytes_a_page:
            first = span.first_page + left / bytes_a_page
            return [DirtySpan(first, span.end_page, span.share, span.page_bytes), *walk[index + 1 :]]
        left = max(0.0, left - held)
    return []


def in_address_order(walk: Iterable[DirtySpan]) -> DirtySet:
    """Return the ranges sorted by address."""
    return tuple(sorted(walk, key=_first_page))


def union(older: DirtySet, newer: DirtySet) -> DirtySet:
    """Return the pages that have changed in either set. If both have a share, these are independent: 1 - (1 - a)(1 -
    b).

    A page in both counts with the newer set's bytes: it has been written since, so it is no longer a zero page.
    """
    if not older or not newer:
        return older or newer
    if older[-1].end_page <= newer[0].first_page:
        return older + newer
    if newer[-1].end_page <= older[0].first_page:
        return newer + older
    return _swept(older, newer)


def _swept(older: DirtySet, newer: DirtySet) -> DirtySet:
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
        old = older[old_index] if old_index < len(older) and older[old_index].first_page <= low else None
        new = newer[new_index] if new_index < len(newer) and newer[new_index].first_page <= low else None
        _append(united, low, high, old, new)
        low = high
    return tuple(united)


def _append(spans: list[DirtySpan], low: float, high: float, old: DirtySpan | None, new: DirtySpan | None) -> None:
    """Add a range, or extend the last one if it continues."""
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
