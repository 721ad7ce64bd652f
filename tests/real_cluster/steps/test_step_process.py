"""The process of a step, with Python in the place of PowerShell, and what its output says."""

import contextlib
import queue
import shutil
import subprocess
import sys
import tempfile
import time
import uuid

import pytest

from hvgui.exchange.inventory.powershell_setup import PowerShellSetup
from hvgui.real_cluster.steps.step_process import ScriptEnd, ScriptResult, StepProcesses, script_result
from hvgui.shipped import shipped_file
from tests.harness.powershell.program import COMMAND, POWERSHELL, WHY_NOT

SENDING = "hvgui-step sending\r\n"
RUNS_THE_FILE = [sys.executable, "-I", "-S", "-c", "import sys; exec(open(sys.argv[2], encoding='utf-8-sig').read())"]


@pytest.mark.parametrize(
    ("output", "exit_code", "expected"),
    [
        (f"{SENDING} Waiting\r\nhvgui-step finished \r\n", 0, ScriptResult(ScriptEnd.FINISHED, "", "Waiting")),
        (
            f"{SENDING}hvgui-step error B\\u00fcro \\ud83d\\ude00\\ud83d",
            1,
            ScriptResult(ScriptEnd.ERROR, "Büro 😀\ufffd"),
        ),
        (f"{SENDING}hvgui-step unverified No.\n", 1, ScriptResult(ScriptEnd.UNVERIFIED, "No.")),
        ("hvgui-step refused No.\n", 1, ScriptResult(ScriptEnd.REFUSED, "No.")),
        ("No module.\nAt line 1", 1, ScriptResult(ScriptEnd.REFUSED, "No module.", "No module.\nAt line 1")),
        (f"{SENDING}Waiting", 1, ScriptResult(ScriptEnd.LOST, "", "Waiting")),
        (f"{SENDING}hvgui-step refused by a name\n", 1, ScriptResult(ScriptEnd.LOST)),
        ("hvgui-step finished \n", 0, ScriptResult(ScriptEnd.LOST)),
        ("", 1, ScriptResult(ScriptEnd.LOST)),
        ("x" * 20_000 + "y", None, ScriptResult(ScriptEnd.LOST, "", "x" * 19_999 + "y")),
    ],
    ids=range(10),
)
def test_only_a_script_that_says_so_has_sent_nothing(output, exit_code, expected):
    assert script_result(output, exit_code) == expected


@pytest.fixture
def folders(tmp_path, monkeypatch):
    (tmp_path / "temp").mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path / "temp"))
    return tmp_path / "temp"


def result_of(begin, command=RUNS_THE_FILE):
    results = queue.SimpleQueue()
    with contextlib.closing(StepProcesses(lambda: command)) as processes:
        begin(processes, results.put)
        return results.get(timeout=60)


def test_a_script_gets_a_deadline_and_leaves_nothing(folders):
    before_ms = time.time_ns() // 10**6
    script = "print(sys.argv[1], *sys.argv[3:], file=sys.stderr); sys.exit(1)  # \u6771"
    result = result_of(lambda processes, put: processes.run("1", script, put))
    *options, send_by_ms = result.error.split()
    assert (result.end, options, list(folders.iterdir())) == (ScriptEnd.REFUSED, ["-File", "-SendBy"], [])
    assert before_ms <= int(send_by_ms) - 120_000 <= time.time_ns() // 10**6


def test_a_folder_that_is_still_in_use_is_removed_when_it_is_free(folders, monkeypatch):
    def fail_once(*_arguments, **_options):
        monkeypatch.setattr(shutil, "rmtree", remove)

    remove = shutil.rmtree
    monkeypatch.setattr(shutil, "rmtree", fail_once)
    result_of(lambda processes, put: processes.run("1", "", put))
    assert list(folders.iterdir()) == []


def test_a_powershell_that_doesnt_start_has_sent_nothing(folders):
    result = result_of(lambda processes, put: processes.run("1", "", put), [str(folders / "powershell")])
    assert (result.end, "Can't start" in result.error, list(folders.iterdir())) == (ScriptEnd.REFUSED, True, [])


def test_a_script_outlives_hvgui_and_the_next_one_hears_how_it_ends(folders, tmp_path):
    go, results = tmp_path / "go", queue.SimpleQueue()
    wait = f"import os, time\nany(os.path.exists({str(go)!r}) or time.sleep(0.02) for _ in range(6_000))"
    script = f"print('hvgui-step sending', flush=True)\n{wait}\nprint('hvgui-step error Too late.')"
    try:
        for begin in (lambda it: it.run("1", script, results.put), lambda it: it.find("1", results.put)):
            with contextlib.closing(StepProcesses(lambda: RUNS_THE_FILE)) as processes:
                begin(processes)
        assert results.empty()
        assert result_of(lambda processes, put: processes.run("1", "print('again')", put)).output == ""
    finally:
        go.touch()
    assert result_of(lambda processes, put: processes.find("1", put)) == ScriptResult(ScriptEnd.ERROR, "Too late.")
    assert list(folders.iterdir()) == []


@pytest.mark.parametrize("step_id", ["2", "1/../other"])
def test_a_script_without_a_trace_is_lost(folders, step_id):
    for name in ("hvgui-step-1", "other"):
        (folders / name).mkdir()
    assert result_of(lambda processes, put: processes.find(step_id, put)) == ScriptResult(ScriptEnd.LOST)
    assert len(list(folders.iterdir())) == 2


def test_a_step_whose_script_cannot_start_names_the_policy(monkeypatch):
    monkeypatch.setattr("hvgui.real_cluster.steps.step_process.read_setup", lambda: PowerShellSetup("AllSigned", True))
    results = queue.SimpleQueue()
    with contextlib.closing(
        StepProcesses(lambda: [sys.executable, "-S", "-c", "raise SystemExit('Nein.')"])
    ) as processes:
        processes.run(uuid.uuid4().hex, "", results.put)
        result = results.get(timeout=60)
    assert result.end is ScriptEnd.REFUSED
    assert "AllSigned" in result.error and "Unblock" not in result.error


@pytest.mark.slow
@pytest.mark.skipif(not POWERSHELL, reason=WHY_NOT)
def test_the_failed_lines_are_found_in_any_language(tmp_path):
    frames = (
        "bei Top, ${PSCommandPath}: Zeile 12",
        "在 Top2、${PSCommandPath} 中: 第 34 行",
        "at Top, ${PSCommandPath}",
    )
    trace = "`n".join(frames)
    call = f'Write-Cause @{{ ScriptStackTrace = "{trace}"; FullyQualifiedErrorId = "X" }}; Stop-Step refused X'
    script = tmp_path / "step7.ps1"
    script.write_text(shipped_file("runbook/single.ps1").read_text(encoding="utf-8-sig") + call, encoding="utf-8-sig")
    ended = subprocess.run([*COMMAND, "-File", str(script)], capture_output=True, timeout=300, check=False)
    assert script_result(ended.stdout.decode(errors="replace"), ended.returncode).failed_lines == (12, 34)
