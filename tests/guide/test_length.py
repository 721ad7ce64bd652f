"""The guide stays short enough to be read. To add something, cut something."""

from __future__ import annotations

import re

from write_reference import GUIDE, MARKED

MAX_WORDS = 23_000


def _word_count(page: str) -> int:
    """Count text and examples, but not generated tables or the bars and dashes of Markdown."""
    return sum(bool(re.search(r"\w", word)) for word in MARKED.sub("", page).split())


WORDS = {path.name: _word_count(path.read_text(encoding="utf-8")) for path in GUIDE.glob("*/*.md")}


def test_whole_guide_is_short() -> None:
    assert MAX_WORDS / 2 < sum(WORDS.values()) <= MAX_WORDS
