"""Rates how well a title matches what was typed into the command palette."""

import enum
import re
from collections.abc import Iterable

from hvgui.gui.style.translate import tr

_WORD = re.compile(r"\w+")
_SEPARATOR = re.compile("[->]")
_CMDLET = re.compile(r"\s*(?:[\w-]+\\)?(?P<name>[a-z]+-[a-z\d]*)(?:\s+-\w*)*\s*", re.IGNORECASE)
"""A cmdlet, perhaps with its module and switches. It has no values: `typed_orders.py` takes out a name."""
_RUN_BONUS = 4
_WORD_START_BONUS = 6
_TEXT_START_BONUS = 8
_FEW_LETTERS = 2


class MatchKind(enum.IntEnum):
    """Kinds of matches. Better ones come first, whatever their score."""

    SAME = 0
    BEGINS = 1
    """The name begins with the text."""
    WORDS = 2
    """Every word of the text begins a word of the title."""
    WITHIN = 3
    LETTERS = 4
    """The letters only occur in this order: `lm` for Live migrate."""


def closeness(wanted: str, name: str, title: str = "") -> MatchKind:
    """Return how closely a name matches the text. `title` is the name with its menu."""
    wanted, name, title = (" ".join(text.casefold().split()) for text in (wanted, name, title or name))
    if wanted == name:
        return MatchKind.SAME
    if name.startswith(wanted):
        return MatchKind.BEGINS
    words = _WORD.findall(title)
    if all(any(word.startswith(typed) for word in words) for typed in wanted.split()):
        return MatchKind.WORDS
    return MatchKind.WITHIN if wanted in title else MatchKind.LETTERS


def score(wanted: str, text: str) -> float | None:
    """Return a score, higher for better matches, or None if not all letters occur in this order.

    Spaces only separate words. Matching is tried from every occurrence of the first letter, and the best result counts.
    """
    letters = "".join(wanted.casefold().split())
    haystack = text.casefold()
    if not letters:
        return 0.0
    starts = [index for index, letter in enumerate(haystack) if letter == letters[0]]
    attempts = (_score_from(start, letters, haystack) for start in starts)
    scores = [attempt for attempt in attempts if attempt is not None]
    if not scores:
        return None
    return max(scores) - len(haystack) / 100


def is_plausible(wanted: str, rating: float) -> bool:
    """Return whether a scattered match is likely to be intended: only a few letters, or the initials of words.

    Long titles contain the letters of almost any word somewhere.
    """
    letters = len("".join(wanted.split()))
    return letters <= _FEW_LETTERS or rating >= (1 + _RUN_BONUS) * letters


def _score_from(start: int, letters: str, haystack: str) -> float | None:
    total = 0.0
    before = -2
    place = start
    for letter in letters:
        place = haystack.find(letter, max(place, before + 1))
        if place < 0:
            return None
        total += 1
        if place == before + 1:
            total += _RUN_BONUS
        if place == 0:
            total += _TEXT_START_BONUS
        elif not haystack[place - 1].isalnum():
            total += _WORD_START_BONUS
        before = place
    return total


def matching_synonym(wanted: str, synonyms: tuple[str, ...]) -> tuple[MatchKind, str] | None:
    """Return the synonym that best matches the text, or None if none starts with it."""
    wanted = _SEPARATOR.sub(" ", wanted)
    matches = ((closeness(wanted, _SEPARATOR.sub(" ", word)), word) for word in {*synonyms, *map(tr, synonyms)})
    return min(((close, word) for close, word in matches if close <= MatchKind.WORDS), default=None)


def matching_cmdlet(wanted: str, cmdlets: Iterable[str]) -> tuple[MatchKind, str] | None:
    """Return the cmdlet that best matches the text. That needs a hyphen, or `set` and `vm` would match dozens."""
    typed = _CMDLET.fullmatch(wanted)
    if typed is None:
        return None
    matches = ((closeness(typed["name"], cmdlet), cmdlet) for cmdlet in cmdlets)
    return min(((close, cmdlet) for close, cmdlet in matches if close <= MatchKind.BEGINS), default=None)
