"""Corrects typos in a search, for the command palette and the guide."""

import re
from collections.abc import Iterable
from difflib import get_close_matches

_WORD = re.compile(r"\w+")
_MIN_LETTERS = 4
"""Shorter words are similar to too many others."""
_MIN_SIMILARITY = 0.79
"""Enough for two swapped letters in a word of five."""


class Vocabulary:
    """The words that a search can find."""

    def __init__(self, texts: Iterable[str]) -> None:
        self._words = sorted(set(_WORD.findall(" ".join(texts).casefold())))
        self._text = f" {' '.join(self._words)} "

    def knows(self, word: str) -> bool:
        """Return whether a word or a part of one is spelled like this."""
        return word.casefold() in self._text

    def corrected(self, typed: str) -> str:
        """Return the text in lowercase, with each unknown word replaced by the most similar one, if there is one."""
        return _WORD.sub(lambda match: self._nearest(match[0]), typed.casefold())

    def _nearest(self, word: str) -> str:
        if len(word) < _MIN_LETTERS or self.knows(word):
            return word
        # The first letter is rarely mistyped, and this spares comparing with thousands of names.
        alike = [known for known in self._words if known[0] == word[0]]
        return next(iter(get_close_matches(word, alike, 1, _MIN_SIMILARITY)), word)
