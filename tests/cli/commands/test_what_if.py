"""`hvgui whatif`: its output, reports and exit codes."""

import html
import json
import re
import sys
from pathlib import Path

import pytest

from hvgui import cli
from hvgui.cli.files import write_lab
from hvgui.cli.terminal import BAD_INPUT
from tests.harness.clusters.small_cluster import small_record, small_vm


@pytest.fixture
def lab(tmp_path: Path) -> Path:
    path = tmp_path / "three.hvlab"
    write_lab(
        small_record(tuple(small_vm(number, number) for number in range(3)), nodes=3),
        path,
        seed=3,
        name="three",
        overwrite=False,
    )
    return path


def test_output_has_a_table_a_matrix_and_a_verdict(lab: Path, capsys: pytest.CaptureFixture[str]) -> None:
    before = lab.read_bytes()
    assert cli.main(["whatif", str(lab), "--nodes", "2", "--workers", "0"]) == 0
    out = capsys.readouterr().out
    assert "NODE1 fails" in out
    assert "NODE3 is drained" in out
    assert "10% higher load" in out
    assert "no quorum" in out
    assert "can sustain the failure of any one node" in out
    assert "Capacity for 18 more virtual machines like VM00 (4 GB), 11 of them" in out
    assert lab.read_bytes() == before


def test_vms_with_the_same_reason_share_a_sentence(lab: Path) -> None:
    report = lab.with_suffix(".html")
    cli.main(["whatif", str(lab), "--nodes", "2", "--crashes-only", "--workers", "0", "--html", str(report)])
    text = html.unescape(report.read_text(encoding="utf-8"))
    told = re.findall(r"(VM\d\d(?:, VM\d\d| and VM\d\d)*) can't start because the cluster has no quorum", text)
    assert {names.count("VM") for names in told} == {3}


def test_json_and_html_in_processes(lab: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    report = tmp_path / "report.html"
    words = ["whatif", str(lab), "--crashes-only", "--workers", "2", "--like", "vm01", "--json", "--html", str(report)]
    assert cli.main(words) == 0
    output = json.loads(capsys.readouterr().out)
    assert output["survives"] == 1
    assert [one["nodes"] for one in output["outcomes"]] == [["NODE1"], ["NODE2"], ["NODE3"]]
    assert output["outcomes"][0]["fates"][0]["vm"] == "VM00"
    assert output["room"]["like"] == "VM01"
    assert "NODE1 fails" in report.read_text(encoding="utf-8")


def test_strict_sets_the_exit_code(lab: Path, capsys: pytest.CaptureFixture[str]) -> None:
    words = ["whatif", str(lab), "--crashes-only", "--workers", "0", "--strict"]
    assert cli.main(words) == 0
    assert cli.main([*words, "--nodes", "2"]) == 1
    capsys.readouterr()


def test_invalid_input_gives_a_clear_error(
    lab: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(sys.modules, "distributed", None)
    for words, said in (
        (["no-such-lab"], "There is no file or sample named"),
        ([str(lab), "--like", "VM99"], "The VM 'VM99' wasn't found"),
        ([str(lab), "--scheduler", "tcp://127.0.0.1:1"], "hvgui[dask]"),
    ):
        assert cli.main(["whatif", *words]) == BAD_INPUT
        shown = capsys.readouterr()
        assert shown.out == ""
        assert said in shown.err
        assert shown.err.count("\n") == 1
