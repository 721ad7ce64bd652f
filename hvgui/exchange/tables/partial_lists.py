"""Signs that a file has only some of the VMs: it is one page of several, or it states a larger number."""

import re
from collections.abc import Iterator, Sequence

from hvgui.exchange.inventory.format.powershell_json import Value, as_number
from hvgui.exchange.tables.headings import words_of
from hvgui.exchange.tables.table import SourceTable, cell_text

_THINGS = r"vms?|virtual ?machines|servers|instances|entities|items|objects|records|results|rows|entries|elements"
_TOTAL_KEY = re.compile(
    rf"(?=.*(?:total|count|num))(?:(?:grand|total|count|num|number|of|all|available|match(?:es|ing)|hits|filtered|"
    rf"result|record|item|row|entity|@?odata|x|{_THINGS}) ?)+"
)
_NEXT_KEY = re.compile(
    r"(?:@?odata )?next(?: page)?(?: (?:link|token|url|uri|href|cursor|marker|offset))?|continue|"
    r"(?:\$? ?skip|continuation) token|"
    r"(?:has |is )?(?:more|next|truncated|partial|incomplete)(?: (?:page|results|data))?"
)
_PAGES_KEY = re.compile(r"(?:total|num|number of) pages|page count|pages|last page")
_SKIPPED_KEY = re.compile(r"offset|skip")
_NUMBER = r"(\d{1,3}(?:[.,]\d{3})+|\d{1,9})"
_PAGE_OF = re.compile(r"\b(?:page|seite) \d+ ?(?:of|von|/) ?(\d{1,9})\b", re.IGNORECASE)
_STATED_COUNT = re.compile(
    rf"(?:\d ?(?:-|\u2013|to|bis) ?\d+|(?:showing|displaying|first|top) \d+)(?: \w+)? (?:of|von) {_NUMBER}|"
    rf"{_NUMBER} (?:{_THINGS})\b|\b(?:total|number of) (?:{_THINGS}):? {_NUMBER}",
    re.IGNORECASE,
)
_MAX_DEPTH = 8
_LAST_ROWS = 5


def why_json_is_partial(document: Value, listed: Sequence[Value]) -> str:
    """Return why the entries of a file's lists may not be all VMs, as a clause. Empty: nothing suggests it."""
    if texts := [entry for entry in listed if isinstance(entry, str) and entry.strip()]:
        return f"the entry '{cell_text(texts[0], 60)}' has no values"
    fields = list(_fields_around(document, {id(entry) for entry in listed}))
    totals = [(as_number(value) or 0, key) for key, value in fields if _TOTAL_KEY.fullmatch(words_of(key))]
    total, total_key = max(totals, default=(0, ""))
    if total > len(listed):
        return f"it has {len(listed):,}, but its '{total_key}' is {total:,.0f}"
    if total == len(listed) and "total" in total_key.casefold():
        return ""
    # If several pages were saved together, the first tells what was skipped, and the last what follows.
    first = dict(reversed(fields))
    last = dict(fields)
    for key, value in last.items():
        key_words = words_of(key)
        has_next = _NEXT_KEY.fullmatch(key_words) and value and str(value).casefold() != "false"
        links_to_next = key_words == "rel" and value == "next"
        has_skipped = _SKIPPED_KEY.fullmatch(key_words) and as_number(first[key])
        lacks_pages = False
        if _PAGES_KEY.fullmatch(key_words):
            saved_pages = sum(other_key == key for other_key, _ in fields)
            lacks_pages = (as_number(value) or 0) > saved_pages
        if has_next or links_to_next or has_skipped or lacks_pages:
            return f"its '{key}' shows that there are other pages"
    return ""


def _fields_around(value: Value, rows: set[int], depth: int = 0) -> Iterator[tuple[str, Value]]:
    """Return the fields outside the objects with these identities."""
    if id(value) in rows or depth > _MAX_DEPTH:
        return
    if isinstance(value, dict):
        for key, inner in value.items():
            yield key, inner
            yield from _fields_around(inner, rows, depth + 1)
    elif isinstance(value, list):
        for inner in value:
            yield from _fields_around(inner, rows, depth + 1)


def why_sheet_is_partial(sheet: SourceTable, vm_count: int) -> str:
    """Return why a loaded sheet may not have all VMs, going by lines such as `1-50 of 400` above and below its rows."""
    rows = list(sheet.rows)
    for row in (*sheet.titles, *rows[-_LAST_ROWS:]):
        texts = [text for text in map(cell_text, row) if text]
        # In a full row, such words are a name or a note.
        line = " ".join(texts) if len(texts) <= 2 else ""
        pages = max(map(int, _PAGE_OF.findall(line)), default=1)
        counts = (int(re.sub(r"\D", "", "".join(numbers))) for numbers in _STATED_COUNT.findall(line))
        if pages > 1 or max(counts, default=0) > vm_count:
            return f"it has {vm_count:,}, but says '{line[:60]}'"
    return sheet.why_partial
