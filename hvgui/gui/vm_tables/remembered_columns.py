"""Remembers what the columns of a table mean, for the next table with the same headings."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

import msgspec

from hvgui.exchange.csv_reading import heading_key
from hvgui.exchange.tables.any_table import ColumnMeaning
from hvgui.gui.look.settings import remember, remembered_text

_KEY = "tables/columns"
_MOST = 20
_Kept = dict[str, dict[str, str]]


def columns_for(headings: Sequence[str], guessed: Mapping[ColumnMeaning, str]) -> dict[ColumnMeaning, str]:
    """Return the columns last selected for these headings, or else the guessed ones."""
    kept = _kept().get(_mark(headings))
    if kept is None:
        return dict(guessed)
    # Meanings that weren't offered last time are guessed.
    chosen = {one: kept.get(one.value, guessed.get(one, "")) for one in ColumnMeaning}
    return {one: heading for one, heading in chosen.items() if heading and heading in headings}


def remember_columns(headings: Sequence[str], columns: Mapping[ColumnMeaning, str]) -> None:
    """Store the selected columns. The oldest choices are discarded."""
    kept = _kept()
    kept.pop(_mark(headings), None)
    kept[_mark(headings)] = {one.value: columns.get(one, "") for one in ColumnMeaning}
    newest = dict(list(kept.items())[-_MOST:])
    remember(_KEY, msgspec.json.encode(newest).decode())


def _mark(headings: Sequence[str]) -> str:
    return "|".join(heading_key(heading) for heading in headings)


def _kept() -> _Kept:
    try:
        return msgspec.json.decode(remembered_text(_KEY) or "{}", type=_Kept)
    except msgspec.MsgspecError:
        return {}
