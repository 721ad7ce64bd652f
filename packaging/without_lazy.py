"""Turns the `lazy` imports of a source text into ordinary ones, for a Python that doesn't know the keyword."""

import re

_KEYWORD = re.compile(r"^([ \t]*)lazy[ \t]+(?=import[ \t]|from[ \t]+[\w.]+[ \t]+import\b)", re.MULTILINE)


def without_lazy(source: str) -> str:
    """Return the source without the keyword. Each line keeps its number."""
    return _KEYWORD.sub(r"\1", source)
