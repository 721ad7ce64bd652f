"""The guide's tables are what the program says of itself."""

from __future__ import annotations

import re

import pytest
from reference.requests import keys_of
from write_reference import GUIDE, TABLES, with_tables

from hvgui.requests.catalogue import REQUEST_TYPES

PAGES = sorted(GUIDE.glob("*.md"))


@pytest.mark.parametrize("path", PAGES, ids=lambda path: path.name)
def test_page_has_todays_tables(path):
    page = path.read_text(encoding="utf-8")
    assert with_tables(page) == page, "run packaging/write_reference.py"


def test_every_table_is_on_one_page():
    found = [name for path in PAGES for name in re.findall(r"<!-- end of (.+?) -->", path.read_text(encoding="utf-8"))]
    assert sorted(found) == sorted(TABLES)


def test_every_request_key_documents_its_format():
    for kind in REQUEST_TYPES.values():
        assert all(expected for expected, _ in keys_of(kind).values())


def test_required_keys_are_marked():
    keys = keys_of(REQUEST_TYPES["live-migrate"])
    assert keys["vm"] == ("a VM or a pattern", True)
    assert keys["to"] == ("a node", True)
    assert keys["queue"] == ("true or false", False)
