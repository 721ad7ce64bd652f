"""Finds Windows' error codes in texts, and looks them up. Windows translates its words, so only codes decide."""

import re
from collections.abc import Iterable

from hvgui.cluster.values.error_rows import (
    FILE_OPERATIONS,
    CausePlace,
    ErrorRow,
    FailedOperation,
    FailureCause,
    FileTrouble,
    PathKind,
)
from hvgui.cluster.values.error_table import ERROR_TABLE, VAGUE_CODES

_WIN32_RESULTS = 0x8007_0000
"""A result of this facility has the Win32 error in its lower half."""
_WMI_RESULTS = range(0x8000, 0x1_0000)
"""The results of Hyper-V's WMI methods, which lie above all Win32 errors."""
_PRECISE_FACILITIES = (0xC03A, 0xC037)
"""Those of virtual disks and of saved states. Windows often adds a general code to theirs."""
# With re.ASCII, a code may touch the letters of a language that has no spaces.
_CODE_IN_TEXT = re.compile(r"\b0x([8c][0-9a-f]{7}|0000[0-9a-f]{4})\b|%%([0-9]{10})\b", re.IGNORECASE | re.ASCII)
_SHARE_PATH = re.compile(r"\\\\(?:\?\\UNC\\)?[^\s\\?.][^\s\\]*\\", re.IGNORECASE)
_LOCAL_PATH = re.compile(r"\b[a-z]:\\|\\\\\?\\Volume\{", re.IGNORECASE | re.ASCII)
_ROWS_BY_CODE = {
    code: [other for other in ERROR_TABLE if code in other.meanings] for row in ERROR_TABLE for code in row.meanings
}


def normalize_code(code: int) -> int:
    """Return 0x80070020 for 32 and for -2147024864, which are the same error."""
    if 0 < code < _WMI_RESULTS.start:
        return _WIN32_RESULTS | code
    return code & 0xFFFF_FFFF


def codes_in_text(text: str) -> list[int]:
    """Return all error codes in a text, the most telling first."""
    matches = _CODE_IN_TEXT.findall(text)
    return rank_codes(int(decimal) & 0xFFFF_FFFF if decimal else int(digits, 16) for digits, decimal in matches)


def code_in_text(text: str) -> int:
    """Return the most telling error code in a text, or 0."""
    if not _CODE_IN_TEXT.search(text):
        return 0  # Every field of every logged event is asked, and few have a code.
    return best_code(codes_in_text(text))


def best_code(codes: Iterable[int]) -> int:
    """Return the most telling of some error codes, or 0."""
    return next(iter(rank_codes(codes)), 0)


def rank_codes(codes: Iterable[int]) -> list[int]:
    """Return each error once, the most telling first."""
    first_spellings: dict[int, int] = {}
    for code in filter(None, codes):
        first_spellings.setdefault(normalize_code(code), code)
    return [first_spellings[code] for code in sorted(first_spellings, key=_vagueness)]


def _vagueness(code: int) -> tuple[bool, bool, bool]:
    return code in VAGUE_CODES, not is_precise_code(code), not error_meaning(code)


def is_precise_code(code: int) -> bool:
    """Return whether a code is one of virtual disks or saved states. The general codes beside it can mislead."""
    return code >> 16 in _PRECISE_FACILITIES


def _rows_with(code: int) -> list[ErrorRow]:
    return _ROWS_BY_CODE.get(normalize_code(code), [])


def error_meaning(code: int) -> str:
    """Return `a file is in use by another process` for 32 and for 0x80070020. Empty: hvgui doesn't know the code."""
    return next((row.meanings[normalize_code(code)] for row in _rows_with(code)), "")


def code_text(code: int) -> str:
    """Return an error code as people search for it: WMI's results are decimal, and all others hexadecimal."""
    return str(code) if code in _WMI_RESULTS else f"0x{code:X}"


def error_sentence(code: int) -> str:
    """Return `Error 0x20: a file is in use by another process.`"""
    if meaning := error_meaning(code):
        return f"Error {code_text(code)}: {meaning}."
    return f"Error {code_text(code)}."


def is_file_error(code: int) -> bool:
    """Return whether an error can strike every operation that opens the same files."""
    return any(row.operations == FILE_OPERATIONS for row in _rows_with(code))


def file_trouble(code: int) -> FileTrouble | None:
    """Return what an error says about the file that couldn't be opened, if anything."""
    return next((row.file for row in _rows_with(code) if row.file is not None), None)


def query_cause(code: int) -> FailureCause | None:
    """Return why a query has failed with this error, if the code tells."""
    return next((row.query for row in _rows_with(code) if row.query is not None), None)


def codes_with_cause(cause: FailureCause) -> list[int]:
    """Return the errors with which a query fails for this cause."""
    return [code for row in ERROR_TABLE if row.query is cause for code in row.meanings]


def path_kind_in(text: str) -> PathKind:
    """Return which kind of path a text has. A copy to or from a share names both kinds, and the share decides."""
    if _SHARE_PATH.search(text):
        return PathKind.SHARE
    return PathKind.LOCAL if _LOCAL_PATH.search(text) else PathKind.NONE


def find_cause(code: int, operation: FailedOperation | None, path: PathKind | None = None) -> ErrorRow | None:
    """Return the row with an error's likely cause. If the operation is unknown, only the rows of all files apply."""
    for row in _rows_with(code):
        if _covers(row, operation) and row.path in (None, path):
            return row
    return None


def find_cause_of_event(number: int, operation: FailedOperation | None) -> ErrorRow | None:
    """Return the row with the likely cause for one of Hyper-V's event numbers or message IDs."""
    return next((row for row in ERROR_TABLE if number in row.events and _covers(row, operation)), None)


def _covers(row: ErrorRow, operation: FailedOperation | None) -> bool:
    return row.operations == FILE_OPERATIONS if operation is None else operation in row.operations


def cause_place(code: int, operation: FailedOperation | None = None) -> CausePlace:
    """Return whether an error's likely cause lies in the VM, its node or its volume."""
    return next((row.place for row in _rows_with(code) if _covers(row, operation)), CausePlace.UNKNOWN)
