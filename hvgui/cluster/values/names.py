"""Formats lists of names for sentences, sorts names, and generates unique names and file names."""

import itertools
import re
from collections.abc import Callable, Sequence
from functools import lru_cache

NameKey = str

_PARTS = re.compile(r"(\d+)")
_NOT_IN_FILE_NAMES = re.compile(r'[<>:"/\\|?*]')
_DEVICE_NAME = re.compile(r"(con|prn|aux|nul|com\d|lpt\d)(\..*)?", re.IGNORECASE)


def list_names(names: Sequence[str], limit: int = 3, *, word: str = "and", commas_only: bool = False) -> str:
    """Return `A`, `A, B and C`, or `A, B, C and 5 more` with `limit` names. A single further one is named too.

    With `commas_only`, a complete list is `A, B, C`.
    """
    if len(names) > limit + 1:
        return f"{', '.join(names[:limit])} {word} {len(names) - limit:,} more"
    if commas_only or len(names) < 2:
        return ", ".join(names)
    return f"{', '.join(names[:-1])} {word} {names[-1]}"


def plural(count: int, for_one: str, for_many: str) -> str:
    """Return the words that agree with a number: `plural(2, "is", "are")` is `are`."""
    return for_one if count == 1 else for_many


def count_of(count: int, noun: str) -> str:
    """Return `1 VM` or `2,400 VMs`."""
    return f"{count:,} {noun}{plural(count, '', 's')}"


def as_file_name(name: str) -> str:
    """Return a name without the characters that Windows forbids in files. The VMs of real clusters may have any."""
    return _NOT_IN_FILE_NAMES.sub("_", name)


def is_device_name(file_name: str) -> bool:
    """Return whether Windows reserves a name for a device, which it also does if an extension follows."""
    return _DEVICE_NAME.fullmatch(file_name) is not None


def unique_name(
    numbered: Callable[[int], str], is_taken: Callable[[str], bool], *, first: str | None = None, start: int = 1
) -> str:
    """Return the first name that isn't taken, counting up from `start`.

    `first` is tried in place of the first number, as in `Disk`, `Disk (2)`, `Disk (3)`.
    """
    names = (first if number == start and first is not None else numbered(number) for number in itertools.count(start))
    return next(name for name in names if not is_taken(name))


@lru_cache(maxsize=65_536)
def name_key(name: str) -> NameKey:
    """Return a key that sorts names naturally: NODE2 before NODE10, ignoring case.

    It is one string, because tuples take five times as long to sort. Numbers come before words, and short ones first.
    """
    key = ""
    for part in _PARTS.split(name.casefold()):
        if part.isdecimal():
            digits = str(int(part))
            key += f"\1{chr(len(digits))}{digits}"
        elif part:
            key += f"\2{part}\0"
    return key
