"""`hvgui inventory` with the lists in tests/data/vm_lists, each of which was misread once."""

import json
from pathlib import Path
from typing import Any

import pytest

from hvgui import cli
from hvgui.cli.files import record_of
from hvgui.cli.terminal import BAD_INPUT
from hvgui.cluster.rules.host_reserve import default_host_reserve_bytes
from hvgui.cluster.values.units import GIB
from hvgui.exchange.tables import table

LISTS = Path(__file__).parents[2] / "data" / "vm_lists"
SMALL = "--nodes 2 --memory 64GB"
ONE_WITHOUT_ROOM = {"memory": [40] * 3, "homeless": 1, "n_minus_1": "no"}


def command(number: str, folder: Path, options: str = "") -> list[str]:
    (file,) = LISTS.glob(f"{number}-*")
    return ["inventory", str(file), "-o", str(folder / "plan.hvlab"), "--force", *options.split()]


@pytest.mark.slow(but=["01---nodes 2 --memory 64GB-right0"])
@pytest.mark.parametrize(
    ("number", "options", "right"),
    [
        ("01", SMALL, {**ONE_WITHOUT_ROOM, "needed_storage_bytes": 600 * GIB, "vcpus": [8] * 3}),
        ("01", "--storage 1TB", {"n_minus_1": "yes", "enough_storage": "unknown", "open_questions": ["boot disks"]}),
        ("02", SMALL, {**ONE_WITHOUT_ROOM, "open_questions": []}),
        ("02", f"{SMALL} --sheet north", {"memory": [40], "n_minus_1": "yes"}),
        ("02", f"{SMALL} --sheet S*", {"memory": [40] * 2, "n_minus_1": "no"}),
        ("03", SMALL, ONE_WITHOUT_ROOM),
        ("04", SMALL, {**ONE_WITHOUT_ROOM, "open_questions": []}),
        ("05", "--nodes 2 --memory 256GB", {**ONE_WITHOUT_ROOM, "memory": [160] * 3}),
        ("06", SMALL, {**ONE_WITHOUT_ROOM, "open_questions": []}),
        ("09", SMALL, ONE_WITHOUT_ROOM),
        ("10", SMALL, {**ONE_WITHOUT_ROOM, "left_out_off": ["elm"], "needed_storage_bytes": 1_247 * GIB}),
        ("11", "--storage 2TB", {"needed_storage_bytes": 1_500 * GIB, "enough_storage": "yes", "questions": []}),
        ("12", "", {"memory": [16], "n_minus_1": "yes", "questions": []}),
        ("12", SMALL, {"host_reserve_bytes": [default_host_reserve_bytes(64 * GIB)] * 2, "host_reserve_assumed": True}),
        ("12", f"{SMALL} --host-reserve 50GB", {"n_minus_1": "no", "host_reserve_assumed": False}),
        ("14", SMALL, ONE_WITHOUT_ROOM),
        ("15", f"{SMALL} --vcpus-per-core 1", {"n_minus_1": "unknown", "open_questions": ["Cores per vCPU"]}),
        ("16", SMALL, {"n_minus_1": "unknown", "open_questions": ["all listed"]}),
        ("18", SMALL, {"n_minus_1": "yes", "left_out_off": ["finch", "heron"], "questions": []}),
        ("19", SMALL, {**ONE_WITHOUT_ROOM, "vcpus": [2] * 3, "open_questions": []}),
    ],
)
def test_list_is_read_correctly(
    number: str, options: str, right: dict[str, Any], tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert cli.main([*command(number, tmp_path, options), "--json"]) == 0
    plan, vms = json.loads(capsys.readouterr().out)["plan"], record_of(tmp_path / "plan.hvlab").vms
    found = plan | {
        "memory": [vm.memory.settings.startup_bytes / GIB for vm in vms],
        "vcpus": [vm.vcpus for vm in vms],
        "homeless": len(plan["without_room"]),
    }
    assert {key: found[key] for key in right} == right


@pytest.mark.parametrize(
    ("number", "options", "words"),
    [
        ("07", "", "07-get-vmhost.csv is a list of hosts, not of VMs."),
        ("08", "", "08-cluster.log is a log, not an inventory or a list of VMs."),
        ("13", "", "line 1, column 48: this isn't valid JSON"),
        ("17", SMALL, "lists devices, checkpoints or cluster resources such as 'Network Adapter', not VMs."),
        ("02", "--sheet East", "The sheet 'East' wasn't found in 02-sheet-per-site.xlsx. Available: North, South."),
        ("12", f"{SMALL} --host-reserve 64GB", "Enter less memory for the host than a node has, which is 64 GB."),
    ],
)
def test_file_or_option_is_refused_with_the_reason(
    number: str, options: str, words: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert cli.main(command(number, tmp_path, options)) == BAD_INPUT
    assert words in capsys.readouterr().err
    assert not (tmp_path / "plan.hvlab").exists()


@pytest.mark.slow
def test_totals_come_first_and_the_question_that_decides_is_named(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert cli.main(command("10", tmp_path, "--memory 256GB")) == 0
    said = capsys.readouterr().out
    assert said.splitlines()[:2] == [
        "10-script-headings.csv lists 4 VMs (3 running) with 10 virtual processors, 160 GB of memory and 1.28 TB of "
        "disks. The largest:",
        "  alder: 4 processors, 40 GB of memory, 1.1 TB of disks",
    ]
    assert "N-1 capacity: unknown. It depends on the answer about 'same name'." in said
    assert 'Use --answer "same name=disks|vms".' in said
    assert "Each node is assumed to keep 7.88 GB for the host: 384 MB plus 30 MB per GB of memory." in said
    assert cli.main([*command("10", tmp_path, "--memory 256GB"), "--answer", "same name=disks"]) == 0
    assert "N-1 capacity: yes." in capsys.readouterr().out


def test_rows_of_disks_do_not_count_toward_the_limit_on_vms(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(table, "MAX_VMS", 100)
    monkeypatch.setattr(table, "MAX_ROWS", 200)
    rows = "".join(f"vm{row // 3},c{row // 30},2,4,50\n" for row in range(180))
    (tmp_path / "a.csv").write_text(f"Name,Cluster,vCPU,Memory GB,Disk GB\n{rows}")
    assert cli.main(["inventory", str(tmp_path / "a.csv"), "-o", str(tmp_path / "a.hvlab"), "--cluster", "c3"]) == 0
    assert [len(vm.disks) for vm in record_of(tmp_path / "a.hvlab").vms] == [3] * 10


def test_options_for_tables_are_not_ignored_silently(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    inventory = LISTS.parents[1] / "exchange" / "data" / "synthetic-2019.json"
    assert cli.main(["inventory", str(inventory), "-o", str(tmp_path / "a.hvlab"), *SMALL.split()]) == 0
    assert "the options for tables were ignored: --nodes, --memory." in capsys.readouterr().err
