"""Long tables give the same VMs as short ones, and those beyond the limits are refused without being read."""

import csv
import re
import zipfile
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.releases.profiles import PROFILES
from hvgui.exchange.files.csv_files import CsvTable, read_csv
from hvgui.exchange.tables import opening, table
from hvgui.exchange.tables.opening import open_table
from hvgui.exchange.tables.table import ListedInventory, TableError, VmLimit
from tests.harness.files.workbook_writing import Cell, write_workbook

MAX_VMS = 100
PROFILE = replace(PROFILES["2022"], limits=replace(PROFILES["2022"].limits, vms=MAX_VMS))
RVTOOLS = ("VM", "Powerstate", "Template", "Memory", "Cluster")
OWN = ("Name", "State", "Is Template", "Memory MB", "Cluster")
SHEET = "xl/worksheets/sheet1.xml"
every_kind = pytest.mark.parametrize(
    ("headings", "kind"), [(RVTOOLS, "xlsx"), (RVTOOLS, "utf-8"), (OWN, "xlsx"), (OWN, "utf-16")]
)


@pytest.fixture(autouse=True)
def work(monkeypatch: pytest.MonkeyPatch) -> Counter[str]:
    """Scales the limits down, and counts the cells that are parsed."""
    monkeypatch.setattr(opening, "_LONG_BYTES", 0)
    monkeypatch.setattr(table, "_SAMPLE_ROWS", 40)
    monkeypatch.setattr(table, "MAX_VMS", 1_000)
    monkeypatch.setattr(table, "MAX_ROWS", 1_000)
    counted, filled_rows = Counter[str](), vars(opening)["_filled_rows"]

    def of_sheet(*values: Any) -> Iterator[list[object]]:
        rows = list(filled_rows(*values))
        counted["cells"] += sum(cell != "" for row in rows for cell in row)
        return iter(rows)

    def of_text(text: str) -> CsvTable:
        found = read_csv(text)
        counted["cells"] += sum(cell != "" for row in found.rows for cell in row.cells)
        return found

    monkeypatch.setattr(opening, "_filled_rows", of_sheet)
    monkeypatch.setattr(opening, "read_csv", of_text)
    return counted


def written(folder: Path, headings: Sequence[str], kind: str, vms: int) -> Path:
    """Write a table of 10 columns from column C on, with a title, 100 VMs per cluster, and every other VM off."""
    rows: list[list[Cell]] = [[None, None, "Our VMs"], [None, None, *headings, *(f"Note {one}" for one in range(5))]]
    for vm in range(vms):
        values: list[Cell] = [f"vm{vm}", "poweredOff" if vm % 2 else "poweredOn", "False", 1024, f"C{vm // 100}"]
        rows.append([None, None, *values, 'two\n"lines" 上', 1, 2, 3, 4])
    if kind == "xlsx":
        return write_workbook(folder / "vms.xlsx", {"vInfo" if headings == RVTOOLS else "VMs": rows}, empty_rows=1_000)
    with (folder / "vms.csv").open("w", encoding=kind, newline="") as file:
        csv.writer(file).writerows([*rows, *[[""] * 12] * 1_000])
    return folder / "vms.csv"


def read(path: Path, limit: VmLimit | None = None) -> ListedInventory:
    opened = open_table(path, limit=limit)
    return opened.read(opened.columns)


def rewrite_sheet(path: Path, change: Callable[[str], str]) -> None:
    with zipfile.ZipFile(path) as file:
        members = {name: file.read(name).decode() for name in file.namelist()}
    with zipfile.ZipFile(path, "w") as file:
        for name, text in members.items():
            file.writestr(name, change(text) if name == SHEET else text)


@every_kind
def test_too_many_vms_are_refused_from_the_first_rows(
    tmp_path: Path, work: Counter[str], headings: Sequence[str], kind: str
) -> None:
    with pytest.raises(TableError, match="up to 100 VMs, and the table has more"):
        read(written(tmp_path, headings, kind, 1_000), VmLimit(PROFILE, None, with_off=False))
    assert 0 < work["cells"] < (3_000 if kind == "xlsx" else 4_500), "the table has 10,000"


@pytest.mark.slow(but=["False-headings0-xlsx"])
@every_kind
@pytest.mark.parametrize("has_limit", [False, True])
def test_too_many_rows_are_refused_with_only_the_headings_read(
    tmp_path: Path, work: Counter[str], headings: Sequence[str], kind: str, has_limit: bool
) -> None:
    limit = VmLimit(PROFILE, "C0".__eq__, with_off=False) if has_limit else None
    with pytest.raises(TableError, match=r"too many rows\. A table can list up to .* one cluster"):
        read(written(tmp_path, headings, kind, 1_001), limit)
    assert 0 < work["cells"] < 1_300


@pytest.mark.slow
@every_kind
def test_cluster_at_the_limit_is_chosen_from_a_table_at_the_limit(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, headings: Sequence[str], kind: str
) -> None:
    path = written(tmp_path, headings, kind, 1_000)
    listed = read(path, VmLimit(PROFILE, "C0".__eq__, with_off=True))
    assert [(vm.name, vm.cluster, vm.is_on) for vm in listed.vms[::999]] == [
        ("vm0", "C0", True),
        ("vm999", "C9", False),
    ]
    monkeypatch.setattr(opening, "_LONG_BYTES", 2**30)
    assert listed == read(path)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("change", "is_early"),
    [
        (lambda text: re.sub("<dimension[^>]*>", "", text), True),
        (lambda text: re.sub(r"<(/?)(?=\w)", r"<\1x:", text).replace("xmlns=", "xmlns:x="), True),
        (lambda text: text.replace("</c></row>", '</c><c r="Z1" s="1"/></row>'), True),
        (lambda text: re.sub(r'<c r="D\d+"', "<c", text), False),
    ],
    ids=["no dimension", "prefix", "formatted last cell", "states without a place"],
)
def test_vms_are_counted_right_however_the_sheet_is_written(
    tmp_path: Path, work: Counter[str], change: Callable[[str], str], is_early: bool
) -> None:
    rewrite_sheet(path := written(tmp_path, RVTOOLS, "xlsx", 1_000), change)
    with pytest.raises(TableError, match="the table has more"):
        read(path, VmLimit(PROFILE, None, with_off=False))
    assert (work["cells"] < 3_000) == is_early
    rewrite_sheet(path := written(tmp_path, RVTOOLS, "xlsx", 2 * MAX_VMS), change)
    assert sum(vm.is_on for vm in read(path, VmLimit(PROFILE, None, with_off=False)).vms) == MAX_VMS


@every_kind
def test_huge_file_is_refused_by_its_size(
    tmp_path: Path, work: Counter[str], monkeypatch: pytest.MonkeyPatch, headings: Sequence[str], kind: str
) -> None:
    name, size_bytes = ("MAX_UNPACKED_BYTES", 70_000) if kind == "xlsx" else ("MAX_BYTES", 10_000)
    monkeypatch.setattr(opening, name, size_bytes)
    with pytest.raises(TableError, match=r"larger than .* up to 8,000 VMs\. Export only the VMs of one cluster"):
        read(written(tmp_path, headings, kind, 100))
    assert not work


@pytest.mark.parametrize("name", ["VMList", "VMs", "vCPU", "vHost", "old_vInfo"])
def test_table_beside_an_export_is_read_as_itself(name: str, tmp_path: Path) -> None:
    (tmp_path / "RVTools_tabvInfo.csv").write_text("VM,Powerstate,Template,CPUs,Memory\nesx,poweredOn,False,2,8192\n")
    path = tmp_path / f"{name}.csv"
    path.write_text("Name,State,ProcessorCount,MemoryGB\nDC01,Running,2,4\n")
    opened = open_table(path)
    assert [(vm.name, vm.vcpus) for vm in opened.read(opened.columns).vms] == [("DC01", 2)]


def test_copy_of_another_vinfo_is_read_as_itself(tmp_path: Path) -> None:
    for name, vm in (("RVTools_tabvInfo", "esx"), ("VMList", "DC01")):
        (tmp_path / f"{name}.csv").write_text(f"VM,Powerstate,Template,CPUs,Memory\n{vm},poweredOn,False,2,8192\n")
    assert [vm.name for vm in open_table(tmp_path / "VMList.csv").read({}).vms] == ["DC01"]
