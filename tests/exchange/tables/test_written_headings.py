"""Headings behind a comment sign, and units in the brackets of East Asian keyboards."""

import pytest

from hvgui.exchange.tables.headings import ColumnMeaning, guess_columns
from hvgui.exchange.tables.table import unit_of


@pytest.mark.parametrize("first", ["# name", "#Name", "## VM", "// name", "; Server"])
def test_first_heading_may_follow_a_comment_sign(first: str) -> None:
    assert guess_columns([first, "cpus", "memory_mb"])[ColumnMeaning.NAME] == first


def test_number_of_vms_is_not_their_name() -> None:
    assert ColumnMeaning.NAME not in guess_columns(["# VMs", "cpus", "memory_mb"])


@pytest.mark.parametrize("unit", ["\uff08GB\uff09", "\u3000\uff3bGB\uff3d", "\u3010GB\u3011", "(\uff27\uff22)"])
def test_unit_may_have_full_width(unit: str) -> None:
    assert unit_of(f"RAM{unit}") == ("RAM", 2**30)
    assert guess_columns(["Server", f"RAM{unit}"])[ColumnMeaning.MEMORY] == f"RAM{unit}"
