"""Ranks commands by how many words of a sentence they have, for a search that nothing matches as a whole."""

import re
from collections.abc import Iterable, Sequence
from functools import cache

_WORD = re.compile(r"[^\W\d_]+")
_ENDINGS = ("ing", "es", "ed", "s", "e", "y")
_MIN_STEM_LETTERS = 3
_EMPTY_WORDS = frozenset(
    _WORD.findall(
        "a about after all am an and another any are at be before but by can could did do does extra few for from "
        "give has have how i in into is it its just less let make me more much must my need needs now of one our "
        "over please put right should so some take than that the their them then there this times to today tonight "
        "too us want was we when which why will with would you gb tb mb "
    )
)
"""Some command has each of them, but in a sentence they don't say which command is meant."""
_WEAK_WORDS = frozenset(
    {"get", "on", "off", "up", "down", "out", "back", "vm", "new", "cluster", "node", "host", "what", "if"}
)
"""Words that only decide between commands that match another word."""
_WEAK_WEIGHT = 0.4
_SCATTERED_SHARE = 0.5
"""What a word counts that a command only has in another of its names than the best one."""


def _stem(word: str) -> str:
    """Return one stem for `crash`, `crashes` and `crashing`."""
    for ending in _ENDINGS:
        if word.endswith(ending) and len(word) - len(ending) >= _MIN_STEM_LETTERS and not word.endswith("ss"):
            return word.removesuffix(ending)
    return word


_WEAK_STEMS = frozenset(map(_stem, _WEAK_WORDS))


@cache
def stems_of(text: str) -> frozenset[str]:
    """Return the words of a text that can tell commands apart, without their endings."""
    return frozenset(_stem(word) for word in _WORD.findall(text.casefold()) if word not in _EMPTY_WORDS)


def _weight_of(stems: Iterable[str]) -> float:
    return sum(_WEAK_WEIGHT if stem in _WEAK_STEMS else 1.0 for stem in stems)


def has_whole_name(typed: frozenset[str], names: Sequence[str]) -> bool:
    """Return whether the typed stems have all the words of one of these names, and one of those tells."""
    return any(stems <= typed and not stems <= _WEAK_STEMS for stems in map(stems_of, names))


def rate_names(typed: frozenset[str], names: Sequence[str]) -> float:
    """Return how well a command with these names suits the typed stems. 0: it has no word that tells.

    Each matching word counts, and a name counts more the less of it is missing: `snapshot` beats `delete snapshot`.
    """
    phrases = [stems for stems in map(stems_of, names) if stems & typed]
    matched = typed & frozenset[str]().union(*phrases)
    has_whole_phrase = any(len(stems) > 1 and stems <= typed for stems in phrases)
    if matched <= _WEAK_STEMS and not has_whole_phrase:
        return 0.0

    def rate(stems: frozenset[str]) -> float:
        found = _weight_of(stems & typed)
        return found * (1 + found / _weight_of(stems)) + _SCATTERED_SHARE * _weight_of(matched - stems)

    return max(map(rate, phrases))
