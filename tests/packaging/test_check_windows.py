"""The check under Wine names tests that exist, continues after a failure, and ends with one summary."""

from pathlib import Path
from types import SimpleNamespace

import check_windows
import pytest
from dev_setup.console import ROOT, SetupError
from wine import ExitCodeError

REPORT = """<testsuites><testsuite>
<testcase classname="tests.a.TestB" name="good"/>
<testcase classname="tests.a.TestB" name="bad"><failure message="no"/></testcase>
<testcase classname="tests.a.TestB" name="bad"><error message="and a leak"/></testcase>
<testcase classname="b" name="one"><skipped message="needs links"/></testcase>
<testcase classname="b" name="two"><skipped message="needs PowerShell"/></testcase>
<testcase classname="c" name="three"><skipped message="needs PowerShell"/></testcase>
</testsuite></testsuites>"""


def test_listed_tests_exist() -> None:
    named = check_windows.DIALOG_STORIES
    assert [name for name in named if not (ROOT / name).is_file()] == []
    ignored = {option.removeprefix("--ignore=") for option in check_windows.other_stories_ignored()}
    assert ignored
    assert ignored.isdisjoint(named)


def test_summary_has_counts_failures_and_reasons(tmp_path: Path) -> None:
    (tmp_path / "report.xml").write_text(REPORT)
    assert check_windows.Report(tmp_path / "report.xml").summary().splitlines() == [
        "1 passed, 1 failed, 3 skipped",
        "failed: tests/a.py::TestB::bad",
        "2 skipped: needs PowerShell",
        "1 skipped: needs links",
    ]


def test_a_failed_part_does_not_stop_the_next(capsys: pytest.CaptureFixture[str]) -> None:
    def fail() -> None:
        raise SetupError("1 failed")

    done: list[str] = []
    parts: check_windows.Parts = {"Tests": fail, "Installer": lambda: done.append("installed")}
    assert not check_windows.run_parts(parts, lambda: done.append("cleaned"))
    assert done == ["cleaned", "installed", "cleaned"]
    said = capsys.readouterr().out
    for words in ("Tests: FAILED", "1 failed", "Installer: passed", "The Windows build FAILED"):
        assert words in said


@pytest.mark.parametrize(
    ("messages", "has_passed"),
    [(["TimeoutError", ""], True), (["TimeoutError", "TimeoutError"], False), (["assert 1 == 2"], False)],
)
def test_only_timeouts_are_retried(tmp_path: Path, messages: list[str], has_passed: bool) -> None:
    commands = []

    def run(*command: str, **_: object) -> None:
        message = messages[len(commands)]
        commands.append(command)
        name = next(word for word in command if word.startswith("--junitxml")).rpartition("\\")[2]
        failure = f'<failure message="{message}"/>' if message else ""
        (tmp_path / name).write_text(f'<testcase classname="tests.a" name="slow">{failure}</testcase>')
        if message:
            raise ExitCodeError("failed", 1)

    wine = SimpleNamespace(drive=tmp_path, project=tmp_path, run=run)
    assert check_windows.run_parts({"Tests": lambda: check_windows.run_tests(wine)}, lambda: None) is has_passed
    assert len(commands) == len(messages)
    assert all(command[-1] == "tests/a.py::slow" for command in commands[1:])
