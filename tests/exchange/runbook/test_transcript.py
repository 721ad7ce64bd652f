"""A transcript is compared with its own forecast, whatever wrote it and however the night went."""

import json
from pathlib import Path

import pytest

from hvgui.cli import main
from hvgui.exchange.runbook.transcript import TranscriptError, compare_transcript, read_night

OLD = """\
2026-03-28T22:00:00  Step 1 begins: Drain HV01 (forecast: 2 min 05 s, 4 VMs move, VMs interrupted for up to 3.5 s)
2026-03-28T22:03:00  Step 1 done after 180 s: Drain HV01
2026-03-28T22:03:00  Step 2 begins: Restart HV01 for its updates (forecast: 8 min)
2026-03-28T22:13:00  Step 2 done after 600 s: Restart HV01 for its updates
2026-03-28T22:13:00  Step 3 begins: Resume HV01 (forecast: under 1 s)
2026-03-28T22:13:02  Step 3 done after 2 s: Resume HV01
2026-03-28T22:13:02  Step 4 begins: Drain HV02 (forecast: 1 h 02 min)
"""
"""As the runbooks of hvgui 0.2 write it."""
FAILED = "2026-03-28T22:15:02  Step 4 failed: Der Knoten „HV02“ wurde nicht angehalten.\n"
REST = """\
2026-03-28T23:15:02  Step 4 begins: Drain HV02 (forecast: 1 h 02 min)
2026-03-29T00:15:02  Step 4 done after 3600 s: Drain HV02
2026-03-29T00:15:02  Step 5 begins: Check the final state (forecast: same as at the end of the rehearsal)
2026-03-29T00:15:03  Step 5 done after 1 s: Check the final state
2026-03-29T00:15:03  The runbook is done.
"""
NEW = """\
2026-10-25T01:50:00  The runbook starts on LAB.
2026-10-25T01:50:00  Forecast for step 1: 480.0 s | restart | HV01, HV02 | Restart HV01 and HV02 for their updates
2026-10-25T01:50:00  Forecast for step 2: 30.0 s | move-back | HV01, HV02 | Move VMs back to HV01 and HV02
2026-10-25T01:50:00  Forecast for step 3: 0 s |  |  | Check the final state
2026-10-25T01:50:00  Step 1 begins: Restart HV01 and HV02 for their updates (forecast: 8 min)
2026-10-25T01:05:00  Step 1 worked for 900 s.
2026-10-25T01:10:00  Step 1 done after 1200 s: Restart HV01 and HV02 for their updates
"""
"""The clocks go back during its first step, and it is aborted after that."""
WITH_CODES = """\
2026-11-07T22:00:00  The runbook starts on LAB.
2026-11-07T22:00:00  Forecast for step 1: 3000.0 s | install | HV01 | First
2026-11-07T22:00:00  Step 1 has the code upgrade.
2026-11-07T22:00:00  Forecast for step 2: 0 s |  |  | Last
2026-11-07T22:00:00  Step 2 has the code final.
2026-11-07T22:50:00  Step 1 done after 3000 s: First
2026-11-07T22:50:01  Step 2 done after 1 s: Last
"""


def written(folder: Path, text: str, encoding: str = "utf-8-sig", name: str = "transcript.txt") -> Path:
    (folder / name).write_bytes(text.replace("\n", "\r\n").encode(encoding))
    return folder / name


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-8", "utf-16", "utf-16-le", "utf-16-be"])
def test_old_transcript_has_its_forecast_in_words(encoding: str, tmp_path: Path) -> None:
    night = read_night(written(tmp_path, OLD + FAILED, encoding))
    assert night.rows() == [
        ("HV01", "Drain", "2 min 05 s", "3 min", "+55 s"),
        ("HV01", "Restart", "8 min", "10 min", "+2 min"),
        ("HV02", "Drain", "1 h 02 min", "failed", ""),
    ]
    assert (night.install_seconds, night.restart_seconds, night.is_complete) == (None, 600, False)
    assert night.summary == "The completed steps took 13 min; their forecast was 10 min."
    assert night.notes[0] == "Step 4 (Drain HV02) failed: Der Knoten „HV02“ wurde nicht angehalten."


def test_continued_run_is_joined_with_the_first_in_any_order(tmp_path: Path) -> None:
    first, rest = written(tmp_path, OLD + FAILED), written(tmp_path, REST, name="rest.txt")
    night = read_night(rest, first)
    assert (night.is_complete, night.began) == (True, "2026-03-28 22:00")
    assert (
        night.summary == "The night took 2 h 15 min, 1 h 02 min of them for interruptions; the forecast was 1 h 12 min."
    )
    assert [one.start_seconds for one in night.phases] == [0, 180, 4502]
    alone = read_night(rest)
    assert not alone.is_complete and alone.notes[0].startswith("The transcript begins with step 4.")


@pytest.mark.parametrize(
    "earlier", ["", OLD + FAILED, OLD + REST], ids=["alone", "after a failed one", "after another"]
)
def test_aborted_night_has_the_forecast_of_steps_that_never_ran(earlier: str, tmp_path: Path) -> None:
    night = read_night(written(tmp_path, earlier + NEW))
    assert (night.cluster, night.install_seconds, night.restart_seconds) == ("LAB", 900, 300)
    assert night.rows()[3:] == [
        ("HV02", "Install", "", "15 min", ""),
        ("HV02", "Restart", "8 min", "5 min", "-3 min"),
        ("HV02", "Move back", "30 s", "not run", ""),
    ]
    assert night.notes == ("The transcript ends with step 1, before the end of the runbook.",)


def test_codes_tell_an_upgrade_and_the_final_step_whatever_their_titles(tmp_path: Path) -> None:
    night = read_night(written(tmp_path, WITH_CODES))
    assert (night.is_upgrade, night.is_complete) == (True, True)


@pytest.mark.parametrize(
    ("first_title", "last_title", "is_known"),
    [("Install Windows Server 2022 on HV01", "Check the final state", True), ("First", "Last", False)],
)
def test_titles_replace_missing_codes(first_title: str, last_title: str, is_known: bool, tmp_path: Path) -> None:
    without_codes = "".join(line for line in WITH_CODES.splitlines(keepends=True) if "has the code" not in line)
    night = read_night(written(tmp_path, without_codes.replace("First", first_title).replace("Last", last_title)))
    assert (night.is_upgrade, night.is_complete) == (is_known, is_known)


def test_programs_get_results_as_plain_text(tmp_path: Path) -> None:
    rows = (*compare_transcript(None, OLD), *read_night(written(tmp_path, OLD)).phases)
    assert {(type(row.result), row.result) for row in rows} == {(str, "done"), (str, "not finished")}


def test_repeated_step_supplies_no_time_for_the_next_plan(tmp_path: Path) -> None:
    again = "".join(OLD.splitlines(keepends=True)[2:4])
    assert read_night(written(tmp_path, OLD + again)).restart_seconds is None


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ("", "contains no runbook entries. Select the transcript"),
        ("\0\0\x01PK Step 1", "contains no runbook entries. Select the transcript"),
        ("x  Nothing was run: There is no step 9 or later.", "ran no step: There is no step 9 or later."),
        ("x  Step 1 done after 3 s: Start DC01", "a runbook that doesn't maintain any node."),
    ],
)
def test_wrong_file_gets_a_sentence(text: str, sentence: str, tmp_path: Path) -> None:
    with pytest.raises(TranscriptError, match=sentence):
        read_night(written(tmp_path, text))


def test_command_compares_without_a_lab(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    first, rest = str(written(tmp_path, OLD)), str(written(tmp_path, REST, name="rest.txt"))
    assert main(["runbook", "--compare", first]) == 1
    said = capsys.readouterr().out
    assert "The time to install is unknown" in said and "Times for the next plan: 10 min to restart." in said
    assert main(["runbook", "--compare", first, "--compare", rest, "--json"]) == 0
    found = json.loads(capsys.readouterr().out)
    assert [step["forecast_seconds"] for step in found["steps"]] == [125, 480, 0, 3720, 0]
    assert (found["night"]["install_seconds"], found["night"]["restart_seconds"]) == (None, 600)
    assert main(["runbook"]) == main(["runbook", "--compare", first, "-o", str(tmp_path / "a.ps1")]) == 2
