"""Every command takes a file for the same thing, whatever its name is."""

import json
import shutil
from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cli import main
from hvgui.exchange.recognition import FileKind, kind_of
from hvgui.exchange.tables.headings import ColumnMeaning, guess_columns
from hvgui.exchange.tables.table import unit_of

DATA = Path(__file__).parents[1] / "data"
VMS = [{"vmname": "build", "cpu": 4, "ramGB": 16, "diskGB": 60}, {"vmname": "db", "cpu": 8, "ramGB": 64, "diskGB": 50}]
LISTS = {
    "vms": {"vms": VMS},
    "VMs of hosts": {"hosts": [{"name": "esx1", "vms": VMS}]},
    "after a version": {"version": 2, "format": "list", "VMs": VMS},
    "without processors": {"vms": [{"name": vm["vmname"], "MEMORYGB": vm["ramGB"]} for vm in VMS]},
}
OTHER_FILES = {
    "cluster log": (b"00000a10.00000b20::2026/10/20-03:15:01.100 INFO  [RCM] Online-->Offline.\n" * 3, "is a log"),
    "log in brackets": (b"[ 2026-10-20 03:15:01] The service has stopped.\n" * 3, "is a log"),
    "event log": (b"ElfFile\0" + b"\1" * 200, "is an event log of Windows"),
    "letter": (b"Dear colleagues\n", "is a text file that contains no table"),
    "list in JSON": (json.dumps(VMS).encode(), "is a table"),
}
READERS_OF_A_CLUSTER = ("health", "incidents", "validate", "whatif", "capacity", "balance", "maintenance")
READERS_OF_OTHER_FILES = ("verify", "runbook", "rehearse")


@pytest.mark.slow(but=["vms"])
@pytest.mark.parametrize("form", LISTS)
def test_list_of_vms_keeps_its_sizes_under_any_key(
    form: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    path = tmp_path / "list.json"
    path.write_text(json.dumps(LISTS[form]), encoding="utf-8")
    assert main(["inventory", str(path), "-o", str(tmp_path / "plan.hvlab")]) == 0
    assert "80 GB of memory" in capsys.readouterr().out


STATED = [vm | {"name": vm["vmname"], "state": "Running"} for vm in VMS]


@pytest.mark.slow(but=["under vms-health"])
@pytest.mark.parametrize("command", ["health", "validate", "capacity"])
@pytest.mark.parametrize("content", [LISTS["vms"], STATED], ids=["under vms", "with states"])
def test_list_in_the_shape_of_an_inventory_is_still_read_as_one(
    content: object, command: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    path = tmp_path / "list.json"
    path.write_text(json.dumps(content), encoding="utf-8")
    assert kind_of(path) is FileKind.TABLE
    assert main([command, str(path)]) == 0
    assert ("Plan a cluster from it" in capsys.readouterr().err) is (command == "health")


ODD_ROWS = [{"Kennung": name, "Groesse": "8 GB"} for name in ("build", "db")]
ODD_LISTS = {
    "alone": ODD_ROWS,
    "wrapped": {"result": {"items": ODD_ROWS}},
    "under vms": {"vms": ODD_ROWS},
    "with states": [row | {"name": row["Kennung"], "state": "Running"} for row in ODD_ROWS],
}


@pytest.mark.slow(but=["wrapped"])
@pytest.mark.parametrize("form", ODD_LISTS)
def test_columns_of_a_list_with_unknown_keys_can_be_selected(
    form: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    path = tmp_path / "list.json"
    path.write_text(json.dumps(ODD_LISTS[form]), encoding="utf-8")
    columns = ["--column", "name=Kennung", "--column", "memory=Groesse"]
    assert main(["inventory", str(path), "-o", str(tmp_path / "plan.hvlab"), *columns]) == 0
    said = capsys.readouterr()
    assert "16 GB of memory" in said.out
    assert "is an inventory" not in said.err


@pytest.mark.parametrize("options", [[], ["--nodes", "2"]])
@pytest.mark.parametrize("form", ["alone", "wrapped"])
def test_list_with_unknown_keys_gets_the_advice_of_a_csv_file(
    form: str, options: list[str], tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "list.json").write_text(json.dumps(ODD_LISTS[form]), encoding="utf-8")
    (tmp_path / "list.csv").write_text("Kennung,Groesse\nbuild,8 GB\ndb,8 GB\n", encoding="utf-8")
    errors = []
    for name in ("list.json", "list.csv"):
        assert main(["inventory", str(tmp_path / name), "-o", str(tmp_path / "plan.hvlab"), *options]) == 2
        errors.append(capsys.readouterr().err.replace(name, "list"))
    assert errors[0] == errors[1]
    assert "--column name=HEADING" in errors[0]


def test_output_of_get_vm_under_the_key_vms_is_still_an_inventory(tmp_path: Path) -> None:
    path = tmp_path / "list.json"
    path.write_text(json.dumps({"vms": [{"Name": "DB", "MemoryStartup": 2**30, "Memory": 1}]}), encoding="utf-8")
    assert kind_of(path) is FileKind.INVENTORY


@pytest.mark.parametrize("spelled", [str, str.upper, str.lower])
@pytest.mark.parametrize(
    ("heading", "meaning", "unit_bytes"),
    [
        ("MemoryGB", ColumnMeaning.MEMORY, 2**30),
        ("MemoryStartupBytes", ColumnMeaning.MEMORY, 1),
        ("RamMiB", ColumnMeaning.MEMORY, 2**20),
        ("MemoryInMB", ColumnMeaning.MEMORY, 2**20),
        ("DiskGB", ColumnMeaning.DISK, 2**30),
        ("StorageTB", ColumnMeaning.DISK, 2**40),
        ("ProvisionedSpaceGB", ColumnMeaning.DISK, 2**30),
        ("UsedSpaceGB", ColumnMeaning.USED, 2**30),
    ],
)
def test_heading_means_the_same_in_any_case(heading, meaning, unit_bytes, spelled) -> None:
    assert guess_columns(["VM", spelled(heading)])[meaning] == spelled(heading)
    assert unit_of(spelled(heading))[1] == unit_bytes


def test_word_that_ends_like_a_unit_has_none() -> None:
    assert unit_of("THUMB") == ("THUMB", None)


@pytest.mark.parametrize("kind", OTHER_FILES)
@pytest.mark.parametrize("command", [*READERS_OF_A_CLUSTER, *READERS_OF_OTHER_FILES])
def test_every_command_says_what_a_wrong_file_is(
    command: str, kind: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    content, words = OTHER_FILES[kind]
    path = tmp_path / "given.dat"
    path.write_bytes(content)
    assert main([command, str(path)]) == 2
    error = capsys.readouterr().err
    assert f"given.dat {words}" in error
    assert "valid JSON" not in error


@pytest.mark.slow
@pytest.mark.parametrize("name", ["lab.hvlab.before-v8", "lab.json", "lab.hvrec", "lab.toml"])
@pytest.mark.parametrize("command", ["incidents", "validate", "balance", "verify"])
def test_lab_is_a_lab_under_any_name(command: str, name: str, tmp_path: Path) -> None:
    Lab.new(nodes=2, vms=2).save(tmp_path / "lab.hvlab")
    path = (tmp_path / "lab.hvlab").rename(tmp_path / name)
    assert main([command, str(path)]) == 0


@pytest.mark.slow
@pytest.mark.parametrize("name", ["file", "file.hvlab", "file.hvrec", "file.txt"])
@pytest.mark.parametrize(
    "original", ["inventories/sound.json", "preemption.toml", "recordings/0.6/2-ends-in-an-outage.hvrec"]
)
def test_program_loads_a_file_under_any_name(original: str, name: str, tmp_path: Path) -> None:
    rightly_named = Path(shutil.copyfile(DATA / original, tmp_path / Path(original).name))
    renamed = Path(shutil.copyfile(DATA / original, tmp_path / name))
    assert [vm.name for vm in Lab.load(renamed).vms] == [vm.name for vm in Lab.load(rightly_named).vms]
