"""Regression tests for tables and VM descriptions that were misread, with minimal files in tests/data/tables."""

import json
from pathlib import Path
from typing import Any

import pytest

from hvgui import cli
from hvgui.cli.files import record_of
from hvgui.cli.terminal import BAD_INPUT
from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.imports.scanning import scan_for_vms

TABLES = Path(__file__).parents[2] / "data" / "tables"
SMALL = "--nodes 2 --memory 32GB"
NO = {"fits": False, "n_minus_1": "no"}
NO_STORAGE = {"fits": False, "enough_storage": "no", "storage_bytes": 1_000 * GIB}


def file(number: str) -> Path:
    (found,) = TABLES.glob(f"{number}-*")
    return found


@pytest.mark.slow
@pytest.mark.parametrize(
    ("number", "options", "right"),
    [
        ("01", SMALL, {**NO, "memory": [24] * 3, "without_room": ["CEDAR"], "proposed_nodes": 4}),
        ("02", SMALL, {**NO, "memory": [24] * 3, "needed_storage_bytes": 4_500 * GIB}),
        ("03", "", {"disks": [100, 900], "nodes_assumed": True, "storage_assumed": True}),
        ("04", "", {"names": ["ALDER"]}),
        ("05", "", {"needed_storage_bytes": 40 * GIB + 8 * MIB}),
        ("06", "--cluster North", NO_STORAGE),
        ("06", "", NO_STORAGE),
        ("07", "", NO_STORAGE),
        ("08", "", {"vcpus": [2], "memory": [4], "disks": [100], "hosts": [(16, 64)] * 2}),
        ("09", "", {"vcpus": [16], "memory": [8], "hosts": [(16, 64)] * 2}),
        ("10", "", {"hosts": [(16, 64)] * 2, "n_minus_1": "no", "proposed_nodes": 3, "nodes_assumed": False}),
        ("11", "", {"vcpus": [8], "memory": [64], "disks": [100], "generation": 2}),
        ("12", "", {"names": ["ALDER"], "vcpus": [4], "memory": [8], "disks": [100]}),
        ("17", "", {"names": ["ALDER", "BIRCH"]}),
        ("18", "--include-off", {"names": ["ALDER"]}),
    ],
)
def test_table_is_read_correctly_and_text_and_json_agree(
    number: str, options: str, right: dict[str, Any], tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    command = ["inventory", str(file(number)), "-o", str(tmp_path / "plan.hvlab"), "--force", *options.split()]
    assert cli.main([*command, "--json"]) == 0
    plan, record = json.loads(capsys.readouterr().out)["plan"], record_of(tmp_path / "plan.hvlab")
    found = plan | {
        "names": [vm.name for vm in record.vms],
        "vcpus": [vm.vcpus for vm in record.vms],
        "memory": [vm.memory.settings.startup_bytes / GIB for vm in record.vms],
        "disks": [disk.size_bytes / GIB for disk in record.vms[0].disks],
        "generation": record.vms[0].generation,
        "hosts": [(one.processor.logical, one.memory_bytes / GIB) for one in record.nodes],
    }
    assert {key: found[key] for key in right} == right
    assert cli.main(command) == 0
    said = capsys.readouterr().out
    assert f"N-1 capacity: {plan['n_minus_1']}" in said
    assert f"Enough storage: {plan['enough_storage']}" in said
    assert plan["survives_one"] == (plan["n_minus_1"] == "yes")
    assert ("for the assumed nodes" in said) == (plan["nodes_assumed"] and plan["survives_one"])


@pytest.mark.slow
def test_unused_columns_and_questions_are_reported_and_answered(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "a.csv").write_text("Name,CPUs,Memory MB,Owner\nA,2,8,Ann\nB,2,16,Bo\n")
    command = ["inventory", str(tmp_path / "a.csv"), "-o", str(tmp_path / "plan.hvlab"), "--force", "--memory", "24GB"]
    assert cli.main(command) == 0
    said = capsys.readouterr().out
    assert "Columns not used: Owner." in said
    assert 'Assumed: MB. Use --answer "Memory MB=bytes|KB|MB|GB|TB".' in said
    assert "N-1 capacity: unknown." in said
    assert cli.main([*command, "--answer", "Memory MB=GB"]) == 0
    said = capsys.readouterr().out
    assert ("3 nodes, 2 VMs" in said, "N-1 capacity: yes." in said, "Question" in said) == (True, True, False)
    assert cli.main([*command, "--answer", "Owner=GB"]) == BAD_INPUT
    assert "there is no question about 'Owner'. Questions: Memory MB." in capsys.readouterr().err


def test_vm_descriptions_are_read_correctly() -> None:
    twice, vmdk, flash, arm = (
        scan_for_vms(path).machines[0] for path in (file("13"), file("14") / "alder.xml", file("15"), file("16"))
    )
    assert ([disk.size_bytes for disk in twice.machine.disks], twice.problems) == ([10 * GIB] * 2, ())
    assert (vmdk.machine.disks[0].size_bytes, Path(vmdk.disks[0].file).name) == (GIB, "alder.vmdk")
    assert flash.machine.generation == 2
    assert [one.code for one in arm.problems] == ["architecture"]


def test_configuration_with_a_changed_bit_is_refused(capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["import", str(file("19")), "--look"]) == BAD_INPUT
    assert "is damaged: the entry 'size' doesn't match its checksum" in capsys.readouterr().err
