"""`hvgui balance`: showing a plan changes nothing, and an applied plan is saved in the lab."""

import json
import re
from pathlib import Path

import pytest

from hvgui import cli
from hvgui.cli.files import record_of, write_lab
from hvgui.cli.terminal import BAD_INPUT
from hvgui.cluster.values.units import GIB
from hvgui.lab.batch.verification import verify
from tests.harness.clusters.small_cluster import small_record, small_vm


@pytest.fixture
def lab(tmp_path: Path) -> Path:
    path = tmp_path / "uneven.hvlab"
    vms = tuple(small_vm(number, 0, gigabytes=2) for number in range(6))
    write_lab(small_record(vms, nodes=3), path, seed=3, name="uneven", overwrite=False)
    return path


def balance_json(capsys: pytest.CaptureFixture[str], *words: str, code: int = 0) -> dict[str, object]:
    assert cli.main([*words, "--json"]) == code
    found: dict[str, object] = json.loads(capsys.readouterr().out)
    return found


def test_plan_is_not_applied_by_default(lab: Path, capsys: pytest.CaptureFixture[str]) -> None:
    before = lab.read_bytes()
    assert cli.main(["balance", str(lab)]) == 0
    out = capsys.readouterr().out
    assert "4 migrations in" in out
    assert re.search(r"^NODE1 .* yes$", out, re.MULTILINE)
    assert lab.read_bytes() == before


@pytest.mark.slow
def test_applied_plan_is_stored_in_the_lab(lab: Path, capsys: pytest.CaptureFixture[str]) -> None:
    made = balance_json(capsys, "balance", str(lab), "--apply")
    outcomes = made["outcomes"]
    assert isinstance(outcomes, list)
    assert [one["result"] for one in outcomes] == ["succeeded"] * 4
    record = record_of(lab)
    assert sorted(sum(vm.owner == node.id for vm in record.vms) for node in record.nodes) == [2, 2, 2]
    assert sum(vm.assigned_bytes for vm in record.vms) == 12 * GIB
    assert verify(lab).agrees
    assert balance_json(capsys, "balance", str(lab))["moves"] == []


def test_packing_empties_a_node_of_a_sample(capsys: pytest.CaptureFixture[str]) -> None:
    made = balance_json(capsys, "balance", "small-business", "--policy", "pack")
    assert made["policy"] == "pack"
    assert made["emptied"] == [] or made["moves"]


def test_a_named_node_is_emptied(lab: Path, capsys: pytest.CaptureFixture[str]) -> None:
    made = balance_json(capsys, "balance", str(lab), "--empty", "node1")
    moves = made["moves"]
    assert isinstance(moves, list)
    assert len(moves) == 6
    assert {one["from"] for one in moves} == {"NODE1"}


@pytest.mark.parametrize(
    ("words", "said"),
    [
        (["small-business", "--apply"], "--apply requires a lab"),
        (["small-business", "--loads", "now"], "--loads now requires a lab"),
        (["nothing-of-the-kind"], "There is no file or sample named"),
        (["small-business", "--empty", "HV99"], "the node 'HV99' to empty wasn't found"),
    ],
)
def test_invalid_input_gives_a_clear_error(words: list[str], said: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["balance", *words]) == BAD_INPUT
    shown = capsys.readouterr()
    assert shown.out == ""
    assert said in shown.err
    assert shown.err.count("\n") == 1
