"""RVTools' exports of all versions, as a workbook and as a folder of CSV files, give the same VMs and hosts."""

import contextlib
import csv
import random
from collections.abc import Iterable, Sequence
from pathlib import Path

import pytest

from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.tables import opening
from hvgui.exchange.tables.opening import open_table
from hvgui.exchange.tables.table import ListedInventory, TableError
from tests.harness.files.rvtools_export import rvtools_sheets
from tests.harness.files.workbook_writing import Cell, write_workbook

HEADS = ("VM", "Powerstate", "CPUs", "Memory", "Provisioned MB", "In Use MB")


def read(path: Path) -> ListedInventory:
    listed = open_table(path).machines
    assert listed is not None
    return listed


def workbook_of(folder: Path, **sheets: Iterable[Sequence[Cell]]) -> ListedInventory:
    return read(write_workbook(folder / "export.xlsx", sheets))


@pytest.fixture(scope="module")
def export(tmp_path_factory: pytest.TempPathFactory) -> ListedInventory:
    return read(write_workbook(tmp_path_factory.mktemp("rvtools") / "all.xlsx", rvtools_sheets(101, 3)))


def test_every_sheet_is_read(export: ListedInventory) -> None:
    first, off, template = export.vms[0], export.vms[7], export.vms[50]
    assert (first.name, first.vcpus, first.memory_bytes) == ("vm00000", 2, 4 * GIB)
    assert [disk.size_bytes for disk in first.disks] == [80 * GIB, 50 * GIB]
    assert sum(disk.used_bytes for disk in first.disks) == pytest.approx(60 * GIB, abs=2)
    assert (first.cluster, first.host, first.networks) == ("Cluster1", "esx01.corp.example", ("VM Network",))
    assert first.busy_share == pytest.approx(0.05)
    assert first.used_memory_bytes == GIB
    assert (off.is_on, off.is_template, template.is_template) == (False, False, True)
    assert len(export.hosts) == 3
    host = export.hosts[0]
    assert (host.model, host.sockets, host.cores_per_socket, host.threads_per_core) == (
        "Intel Xeon Gold 6226R",
        2,
        16,
        2,
    )
    assert host.memory_bytes == 1536 * GIB
    assert export.storage_bytes == 40 * 32 * 1024 * GIB
    assert export.findings == ()


@pytest.mark.slow(but=[",-MB"])
@pytest.mark.parametrize("unit", ["MB", "MiB"])
@pytest.mark.parametrize("separator", [",", ";"])
def test_folder_of_csv_files_gives_the_same_result(
    tmp_path: Path, export: ListedInventory, unit: str, separator: str
) -> None:
    for name, rows in rvtools_sheets(101, 3, unit=unit).items():
        with (tmp_path / f"RVTools_tab{name}.csv").open("w", newline="", encoding="utf-16") as file:
            csv.writer(file, delimiter=separator).writerows(rows)
    listed = read(tmp_path)
    assert (listed.vms, listed.hosts, listed.storage_bytes) == (export.vms, export.hosts, export.storage_bytes)
    assert read(tmp_path / "RVTools_tabvDisk.csv").vms == export.vms


def test_vm_without_listed_disks_gets_its_size_from_vinfo(tmp_path: Path) -> None:
    listed = workbook_of(tmp_path, vInfo=[HEADS, ("A", "poweredOn", 4, 8192, 102_400, 51_200)])
    (vm,) = listed.vms
    assert [(disk.size_bytes, disk.used_bytes) for disk in vm.disks] == [(100 * GIB, 50 * GIB)]
    assert [str(one) for one in listed.findings] == [
        "A: The VM's disks aren't listed. One disk with the size in vInfo was assumed."
    ]


def test_missing_values_come_from_other_sheets_or_are_assumed_and_reported(tmp_path: Path) -> None:
    listed = workbook_of(
        tmp_path,
        vInfo=[("VM", "SRM Placeholder"), ("A", "False"), ("B", "False"), ("C", "True")],
        vCPU=[("VM", "CPUs"), ("A", 6)],
        vMemory=[("VM", "Size MB"), ("A", "3,072")],
    )
    assert [(vm.name, vm.vcpus, vm.memory_bytes) for vm in listed.vms] == [("A", 6, 3 * GIB), ("B", 1, 2 * GIB)]
    told = " ".join(map(str, listed.findings))
    assert "B: The VM's number of processors isn't specified" in told
    assert "C: The VM is a Site Recovery Manager placeholder" in told


def test_vms_of_the_same_name_are_told_apart_by_their_ids(tmp_path: Path) -> None:
    listed = workbook_of(
        tmp_path,
        vInfo=[("VM", "VM ID", "CPUs", "Memory"), ("A", "vm-1", 1, 1024), ("A", "vm-2", 1, 1024)],
        vDisk=[("VM", "VM ID", "Capacity MB"), ("A", "vm-2", 1024), ("A", "vm-1", 2048), ("A", "vm-2", 4096)],
    )
    assert [[disk.size_bytes // GIB for disk in vm.disks] for vm in listed.vms] == [[2], [1, 4]]


def test_without_vhost_the_hosts_come_from_vcluster(tmp_path: Path) -> None:
    cluster = [("Name", "NumHosts", "NumCpuCores", "TotalMemory"), ("PROD", 3, 48, 3 * 65_536)]
    listed = workbook_of(tmp_path, vInfo=[HEADS, ("A", "poweredOn", 1, 1024, 1, 1)], vCluster=cluster)
    assert [(host.name, host.cores_per_socket, host.memory_bytes) for host in listed.hosts] == [
        (f"PROD-0{number}", 16, 64 * GIB) for number in (1, 2, 3)
    ]


def test_rows_with_only_formatting_are_not_vms(tmp_path: Path) -> None:
    rows = {"vInfo": [HEADS, ("A", "poweredOn", 1, 1024, 1, 1)]}
    assert len(read(write_workbook(tmp_path / "a.xlsx", rows, empty_rows=2_000)).vms) == 1


def test_stray_cell_in_the_last_row_is_refused_before_it_fills_the_memory(tmp_path: Path) -> None:
    rows = {"vInfo": [HEADS, ("A", "poweredOn", 1, 1024, 1, 1)]}
    path = write_workbook(tmp_path / "a.xlsx", rows, last_cell="CL1048576")
    with pytest.raises(TableError, match=r"the sheet vInfo has cells down to row 1,048,576, .* Delete"):
        open_table(path)


def test_zip_bomb_sheet_is_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(opening, "MAX_UNPACKED_BYTES", MIB)
    path = write_workbook(tmp_path / "a.xlsx", {"vInfo": [HEADS]}, empty_rows=30_000)
    with pytest.raises(TableError, match="wasn't read because its contents are larger than 1 MB"):
        open_table(path)


@pytest.mark.parametrize(
    ("sheets", "words"),
    [({"vInfo": [("Host",), ("a",)]}, "no column 'VM'"), ({"vInfo": [HEADS]}, "vInfo contains no VMs")],
)
def test_export_without_vms_is_refused(tmp_path: Path, sheets: dict[str, list[Sequence[Cell]]], words: str) -> None:
    with pytest.raises(TableError, match=words):
        workbook_of(tmp_path, **sheets)


@pytest.mark.slow
def test_corrupted_bytes_never_cause_a_traceback(tmp_path: Path) -> None:
    path = write_workbook(tmp_path / "a.xlsx", rvtools_sheets(3, 1))
    whole = path.read_bytes()
    for seed in range(80):
        dice = random.Random(seed)
        content = bytearray(whole)
        for _ in range(dice.randrange(1, 6)):
            content[dice.randrange(len(content))] = dice.randrange(256)
        path.write_bytes(content)
        with contextlib.suppress(TableError):
            assert open_table(path).title == "a.xlsx"


def test_damaged_workbook_gives_a_clear_error(tmp_path: Path) -> None:
    path = write_workbook(tmp_path / "a.xlsx", rvtools_sheets(5, 1))
    whole = path.read_bytes()
    for content in (whole[:3000], whole[:400] + b"\xff" * 300 + whole[700:], b"\xd0\xcf\x11\xe0" + b"\1" * 2000):
        path.write_bytes(content)
        with pytest.raises(TableError) as refused:
            open_table(path)
        assert "\n" not in str(refused.value)


def test_vinfo_alone_is_recognized_by_its_columns(tmp_path: Path) -> None:
    (tmp_path / "other.csv").write_text("Name,CPU,RAM\nX,1,2\nY,1,2\n")
    path = tmp_path / "customer 7.csv"
    path.write_text(
        'VM,Powerstate,Template,CPUs,Memory,Provisioned MB\nA,poweredOn,False,2,"4,096","102,400"\nT,,True,1,1,1\n'
    )
    vms = read(path).vms
    assert [(vm.name, vm.memory_bytes, vm.disk_bytes, vm.is_template) for vm in vms[:1]] == [
        ("A", 4 * GIB, 100 * GIB, False)
    ]
    assert vms[1].is_template
    path.rename(tmp_path / "customer-vinfo.csv")
    assert read(tmp_path / "customer-vinfo.csv").vms == vms


def test_ids_of_several_vcenters_do_not_mix(tmp_path: Path) -> None:
    heads = ("VM", "VM ID", "VI SDK Server", "Capacity MB")
    listed = workbook_of(
        tmp_path,
        vInfo=[heads, ("A", "vm-1", "vc1", ""), ("A", "vm-1", "vc2", "")],
        vDisk=[heads, ("A", "vm-1", "vc2", 1024), ("A", "vm-1", "vc1", 2048)],
    )
    assert [[disk.size_bytes // GIB for disk in vm.disks] for vm in listed.vms] == [[2], [1]]


def test_total_row_is_skipped_and_heading_unit_is_used(tmp_path: Path) -> None:
    rows = [
        ("VM", "Powerstate", "Memory (GB)", "Provisioned GB"),
        ("A", "poweredOn", 8, 100.5),
        ("Total", "", 8, 100.5),
    ]
    (vm,) = workbook_of(tmp_path, vInfo=rows).vms
    assert (vm.name, vm.memory_bytes, vm.disk_bytes) == ("A", 8 * GIB, 100.5 * GIB)


def test_exports_in_one_folder_keep_their_sheets_apart_and_count_a_vm_once(tmp_path: Path) -> None:
    for site, names, memory in (("north", "AB", 1024), ("south", "BC", 2048)):
        (tmp_path / f"{site}_tabvInfo.csv").write_text("VM,CPUs\n" + "".join(f"{name},1\n" for name in names))
        (tmp_path / f"{site}_tabvMemory.csv").write_text(
            "VM,Size MB\n" + "".join(f"{name},{memory}\n" for name in names)
        )
    assert [(vm.name, vm.memory_bytes // GIB) for vm in read(tmp_path).vms] == [("A", 1), ("B", 2), ("C", 2)]
    south = read(tmp_path / "south_tabvMemory.csv")
    assert [(vm.name, vm.memory_bytes // GIB) for vm in south.vms] == [("B", 2), ("C", 2)]
    assert "north_tabvInfo: This is another export. To read it too, open the folder." in map(str, south.findings)


def test_sheet_with_too_many_rows_is_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(opening, "MAX_ROWS", 10)
    with pytest.raises(TableError, match="has too many rows"):
        workbook_of(tmp_path, vInfo=[HEADS, *[("A", "poweredOn", 1, 1024, 1, 1)] * 10])
