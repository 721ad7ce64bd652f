"""A user finds an entry of Troubleshooting by searching for the message, so the page has to quote the program."""

import re

import pytest
from write_reference import GUIDE

pytestmark = pytest.mark.slow

TOP = GUIDE.parents[1]
_BREAK_IN_A_STRING = re.compile(r'"\n\s*f?"')


def test_every_quoted_message_is_in_the_program() -> None:
    page = (GUIDE / "1-get-started" / "8-troubleshooting.md").read_text(encoding="utf-8")
    quotes = re.findall(r'"([^"]+)"', " ".join(page.split()))
    files = [path for folder in ("hvgui", "packaging") for path in (TOP / folder).rglob("*.py")]
    source = _BREAK_IN_A_STRING.sub("", "".join(path.read_text(encoding="utf-8") for path in files))
    assert "access was denied" in quotes
    assert [quote for quote in quotes if quote not in source] == []
