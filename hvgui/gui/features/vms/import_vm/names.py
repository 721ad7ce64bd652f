"""Names for several copies: from a pattern such as `WEB##`, or the next free ones after a name."""

import re
from collections.abc import Set as AbstractSet

_PLACEHOLDER = re.compile("#+")
_LAST_DIGITS = re.compile(r"[0-9]{1,9}$")
_LONGEST_STEM = 90


def names_of(pattern: str, count: int, first: int = 1, taken: AbstractSet[str] = frozenset()) -> tuple[str, ...]:
    """Return the names in order. Each `#` is a digit. Without one, the next free names follow the pattern itself."""
    pattern = pattern.strip()
    placeholder = _PLACEHOLDER.search(pattern)
    if placeholder is None:
        return (pattern, *free_names(pattern, count - 1, taken))
    head = pattern[: placeholder.start()]
    tail = pattern[placeholder.end() :]
    digits = len(placeholder[0])
    return tuple(f"{head}{number:0{digits}d}{tail}" for number in range(first, first + count))


def first_free(pattern: str, count: int, taken: AbstractSet[str]) -> int:
    """Return the lowest first number for which all names are free. `taken` is in lowercase."""
    first = 1
    while "#" in pattern:
        numbered = enumerate(names_of(pattern, count, first), start=first)
        taken_numbers = [number for number, name in numbered if name.casefold() in taken]
        if not taken_numbers:
            break
        first = taken_numbers[-1] + 1
    return first


def free_names(name: str, count: int, taken: AbstractSet[str]) -> tuple[str, ...]:
    """Return the next free names after a name: WEB02 follows WEB01, and WEB-2 follows WEB. `taken` is in lowercase."""
    stem, digits = f"{name}-", "1"
    if ending := _LAST_DIGITS.search(name):
        stem, digits = name[: ending.start()], ending[0]
    names: list[str] = []
    number = int(digits)
    while len(names) < count:
        number += 1
        candidate = f"{stem[:_LONGEST_STEM]}{number:0{len(digits)}d}"
        if candidate.casefold() not in taken:
            names.append(candidate)
    return tuple(names)
