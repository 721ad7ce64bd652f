"""Chooses the likely cause of a failure from all that Windows has said about it, and words it."""

from collections.abc import Collection
from typing import NamedTuple

import msgspec

from hvgui.cluster.values.error_rows import ErrorRow, FailedOperation, PathKind
from hvgui.cluster.values.error_table import ERROR_TABLE, VAGUE_CODES
from hvgui.cluster.values.windows_errors import (
    best_code,
    find_cause,
    find_cause_of_event,
    is_precise_code,
    normalize_code,
    rank_codes,
)

UNKNOWN_CAUSE = "The cause is unknown to hvgui."
ROW_OF_KEY = {row.key: row for row in ERROR_TABLE if row.key}


class ErrorClues(msgspec.Struct, frozen=True, omit_defaults=True):
    """What Windows has said about a failure."""

    codes: tuple[int, ...] = ()
    events: tuple[int, ...] = ()
    """The numbers of Hyper-V's events, or Compare-VM's message IDs."""
    path: PathKind | None = None
    """None: the text that would have a path wasn't read."""
    words: str = ""
    """Windows' own text. It's only shown, because it's translated."""


class LikelyCause(NamedTuple):
    """The most telling code of a failure, or 0, and the row with its cause if there is one."""

    code: int
    row: ErrorRow | None


def choose_cause(clues: ErrorClues, operation: FailedOperation | None) -> LikelyCause:
    """Return the likely cause by the codes, then by the events, and only then by a code that follows from others."""
    telling_codes = [code for code in rank_codes(clues.codes) if normalize_code(code) not in VAGUE_CODES]
    for code in list(filter(is_precise_code, telling_codes)) or telling_codes:
        if row := find_cause(code, operation, clues.path):
            return LikelyCause(code, row)
    code = best_code(clues.codes)
    for number in clues.events:
        if row := find_cause_of_event(number, operation):
            return LikelyCause(code, row)
    return LikelyCause(code, find_cause(code, operation, clues.path))


def find_confirmed_cause(
    error_class: str, operation: FailedOperation | None, problem_codes: Collection[str]
) -> ErrorRow | None:
    """Return the row on which an error ID and a check agree. The ID alone is too coarse to name a cause."""
    rows = (row for row in ERROR_TABLE if error_class in row.error_classes and operation in row.operations)
    return next((row for row in rows if row.is_confirmed_by(problem_codes)), None)


def describe_cause(row: ErrorRow, *, is_confirmed: bool = False) -> str:
    """Return a row's cause. It's only likely, and has alternatives, until a fact confirms it."""
    if is_confirmed:
        return f"That confirms the cause: {row.cause}."
    return f"{describe_first_cause(row)} {row.other_causes}".rstrip()


def describe_first_cause(row: ErrorRow) -> str:
    """Return a row's likely cause without its alternatives, for which a job's answer has no room."""
    return f"The likely cause is that {row.cause}."
