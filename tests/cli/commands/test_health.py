"""`hvgui health`: its text, JSON, report and exit codes."""

import json
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest
from msgspec.structs import replace

from hvgui import Lab, cli
from hvgui.cli.terminal import BAD_INPUT, INTERRUPTED
from tests.harness.clusters.ailing_cluster import ISO_KEY, ailing_inventory, ailing_record
from tests.harness.inventories.written_inventory import write_inventory

Capture = pytest.CaptureFixture[str]


@pytest.fixture(autouse=True)
def _readings(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    ailing_inventory(Path("october.json"), 10, has_iso=False)
    ailing_inventory(Path("november.json"))


def _json(capsys: Capture, *arguments: str, code: int) -> Any:
    assert cli.main(["health", *arguments, "--json", "--strict"]) == code
    return json.loads(capsys.readouterr().out)


@pytest.mark.slow
def test_text_begins_with_the_answer_and_only_strict_fails(capsys: Capture) -> None:
    assert cli.main(["health", "november.json"]) == 0
    said = capsys.readouterr().out
    assert "has 1 critical finding" in said.splitlines()[0]
    assert "Critical: PINNED has an ISO from a local disk" in said
    assert "  Fix: Eject" in said
    assert cli.main(["health", "november.json", "--strict"]) == 1
    assert cli.main(["health", "october.json", "--strict"]) == 0


@pytest.mark.slow
def test_terminal_gets_first_findings_and_the_same_whole_answer(capsys: Capture, monkeypatch) -> None:
    assert cli.main(["health", "november.json", "--json", "--strict"]) == 1
    piped = capsys.readouterr()
    monkeypatch.setattr("hvgui.cli.commands.health.is_watched", lambda: True)
    assert cli.main(["health", "november.json", "--json", "--strict"]) == 1
    watched = capsys.readouterr()
    assert watched.out == piped.out
    assert "Found so far" not in piped.err
    assert "The whole answer follows:\n  Critical: PINNED has an ISO from a local disk" in watched.err


@pytest.mark.slow
def test_first_findings_come_before_the_complete_check_and_none_is_no_news(capsys: Capture, monkeypatch) -> None:
    monkeypatch.setattr("hvgui.cli.commands.health.is_watched", lambda: True)
    monkeypatch.setattr("hvgui.simulation.health.check_health", Mock(side_effect=KeyboardInterrupt))
    for named, has_findings in (("november.json", True), ("medium-business-6", False)):
        assert cli.main(["health", named]) == INTERRUPTED
        printed = capsys.readouterr()
        assert not printed.out
        assert printed.err.lstrip().startswith("Found so far" if has_findings else "hvgui: interrupted")


@pytest.mark.slow
def test_json_has_the_findings_and_the_report_is_written_too(capsys: Capture) -> None:
    told = _json(capsys, "november.json", "--html", "out.html", code=1)
    first = told["findings"][0]
    assert (first["severity"], first["objects"][0], first["key"]) == ("critical", "PINNED", ISO_KEY)
    assert (told["rating"], told["since"]) == ("bad", None)
    page = Path("out.html").read_text(encoding="utf-8")
    assert all(text and text in page for text in (first["title"], first["fix"], told["verdict"]))
    assert "The cluster was read on 25 November 2026 at 08:00." in page


@pytest.mark.slow
def test_since_names_the_findings_that_came_and_went(capsys: Capture) -> None:
    told = _json(capsys, "november.json", "--since", "october.json", code=1)
    (new,) = [finding["title"] for finding in told["findings"] if finding["is_new"]]
    assert (told["since"]["collected"][:10], told["since"]["new"], told["since"]["gone"]) == ("2026-10-25", [new], [])
    ailing_inventory(Path("december.json"), 12, has_iso=False)
    lab = Lab.inventory("october.json")
    lab.add_readings(["november.json", "december.json"])
    lab.save("office.hvlab")
    assert cli.main(["health", "december.json", "--since", "office.hvlab"]) == 0
    assert f"No longer found: {new}" in capsys.readouterr().out, "the lab's last reading before it counts"


@pytest.mark.slow
def test_risk_accepted_in_a_lab_counts_for_a_later_inventory(capsys: Capture) -> None:
    lab = Lab.inventory("november.json")
    lab.accept_risk(ISO_KEY, "Until the setup is done")
    lab.save("office.hvlab")
    before = Path("office.hvlab").read_bytes()
    ailing_inventory(Path("december.json"), 12)
    for arguments in (["office.hvlab"], ["december.json", "--since", "office.hvlab"]):
        last = _json(capsys, *arguments, code=0)["findings"][-1]
        assert (last["key"], last["accepted"], last["note"]) == (ISO_KEY, True, "Until the setup is done")
    assert Path("office.hvlab").read_bytes() == before


@pytest.mark.slow
def test_fix_tried_in_a_lab_does_not_hide_the_finding_of_the_real_cluster(capsys: Capture) -> None:
    lab = Lab.inventory("november.json")
    lab.fix(ISO_KEY)
    lab.save("office.hvlab")
    _json(capsys, "office.hvlab", "--html", "out.html", code=1)
    assert "with any changes tried there" in Path("out.html").read_text(encoding="utf-8")
    _json(capsys, "november.json", "--since", "office.hvlab", code=1)


@pytest.mark.slow(but=["november.json --since nothing.json-nothing.json"])
@pytest.mark.parametrize(
    ("arguments", "why"),
    [
        ("nothing.json", "no file or sample named 'nothing.json'"),
        ("november.json --since nothing.json", "nothing.json"),
        ("november.json --since nothing.hvlab", "nothing.hvlab"),
        ("october.json --since november.json", "that file is newer"),
        ("november.json --since other.json", "another cluster, OTHER"),
        ("small-business --since october.json", "wasn't read from a real cluster"),
        ("november.json --since october.json --html october.json --force", "because this command reads it"),
        ("november.json --html other.json", "already exists"),
    ],
)
def test_bad_input_gets_one_sentence_and_no_report(arguments: str, why: str, capsys: Capture) -> None:
    write_inventory(replace(ailing_record(), name="OTHER"), Path("other.json"))
    assert cli.main(["health", "--html", "out.html", *arguments.split()]) == BAD_INPUT
    said = capsys.readouterr()
    assert why in said.err
    assert (said.out, said.err.count("\n"), Path("out.html").exists()) == ("", 1, False)
