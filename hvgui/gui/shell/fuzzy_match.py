"""Rates how well a title matches the text that was typed into the command palette."""

from __future__ import annotations

import enum
import re


class Closeness(enum.IntEnum):
    """Kinds of matches. Better ones come first, whatever their score."""

    SAME = 0
    BEGINS = 1
    """The name begins with the text."""
    WORDS = 2
    """Every word of the text begins a word of the title."""
    WITHIN = 3
    LETTERS = 4
    """The letters only occur in this order: `lm` for Live migrate."""


_WORD = re.compile(r"\w+")


def closeness(wanted: str, name: str, title: str = "") -> Closeness:
    """Return how closely a name matches the text. `title` is the name with its menu."""
    wanted, name, title = (" ".join(text.casefold().split()) for text in (wanted, name, title or name))
    if wanted == name:
        return Closeness.SAME
    if name.startswith(wanted):
        return Closeness.BEGINS
    words = _WORD.findall(title)
    if all(any(word.startswith(one) for word in words) for one in wanted.split()):
        return Closeness.WORDS
    return Closeness.WITHIN if wanted in title else Closeness.LETTERS


_RUN = 4
_WORD_START = 6
_TEXT_START = 8
_FEW_LETTERS = 2


def score(wanted: str, text: str) -> float | None:
    """Return a score, higher for better matches, or None if not all letters occur in this order.

    Spaces only separate words. Matching is tried from every occurrence of the first letter, and the best result counts.
    """
    letters = "".join(wanted.casefold().split())
    hay = text.casefold()
    if not letters:
        return 0.0
    starts = [place for place, letter in enumerate(hay) if letter == letters[0]]
    found = [one for one in (_from(start, letters, hay) for start in starts) if one is not None]
    return max(found) - len(hay) / 100 if found else None


def is_plausible(wanted: str, rating: float) -> bool:
    """Return whether a scattered match is likely to be intended: only a few letters, or the initials of words.

    Long titles contain the letters of almost any word somewhere.
    """
    letters = len("".join(wanted.split()))
    return letters <= _FEW_LETTERS or rating >= (1 + _RUN) * letters


def _from(start: int, letters: str, hay: str) -> float | None:
    total, before, place = 0.0, -2, start
    for letter in letters:
        place = hay.find(letter, max(place, before + 1))
        if place < 0:
            return None
        total += 1
        if place == before + 1:
            total += _RUN
        if place == 0:
            total += _TEXT_START
        elif not hay[place - 1].isalnum():
            total += _WORD_START
        before = place
    return total
