"""A table that needs more memory than there is gives a sentence, before the library for workbooks can abort."""

from pathlib import Path

import pytest

from hvgui.cluster.values.units import MIB
from hvgui.exchange.tables import out_of_memory
from hvgui.exchange.tables.opening import open_table
from hvgui.exchange.tables.out_of_memory import check_free_memory
from hvgui.exchange.tables.table import TableError
from tests.harness.files.workbook_writing import write_workbook


@pytest.mark.parametrize(("note", "last_cell"), [("x" * 32_000, ""), ("", "CV20000")], ids=["long text", "far cell"])
def test_small_workbook_that_needs_much_memory_is_refused(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, note: str, last_cell: str
) -> None:
    monkeypatch.setattr(out_of_memory, "_available_bytes", lambda: 40 * MIB)
    rows = [("Name", "vCPU", "Memory GB", "Notes"), *((f"vm{number}", 2, 4, "") for number in range(1_000))]
    assert open_table(write_workbook(tmp_path / "a.xlsx", {"VMs": rows})).table is not None
    rows[1:] = [(*row[:3], note) for row in rows[1:]]
    with pytest.raises(TableError, match=r"There isn't enough free memory for a\.xlsx\. Close other programs"):
        open_table(write_workbook(tmp_path / "a.xlsx", {"VMs": rows}, last_cell=last_cell))


def test_memory_that_the_system_refuses_is_noticed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(out_of_memory, "_available_bytes", lambda: 2**62)
    check_free_memory(MIB)
    with pytest.raises(MemoryError):
        check_free_memory(2**61)
