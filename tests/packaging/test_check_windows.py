"""The check under Wine names tests that exist, goes on after a failure, and ends with one summary."""

from __future__ import annotations

from pathlib import Path

import check_windows
import pytest
from groundwork.telling import TOP, SetupError

REPORT = """<testsuites><testsuite>
<testcase classname="a" name="good"/>
<testcase classname="a" name="bad"><failure message="no"/></testcase>
<testcase classname="a" name="bad"><error message="and a leak"/></testcase>
<testcase classname="b" name="one"><skipped message="needs links"/></testcase>
<testcase classname="b" name="two"><skipped message="needs PowerShell"/></testcase>
<testcase classname="c" name="three"><skipped message="needs PowerShell"/></testcase>
</testsuite></testsuites>"""


def test_the_tests_that_it_names_exist() -> None:
    named = (*check_windows.SHORT_TESTS, *check_windows.DIALOG_STORIES)
    assert [name for name in named if not (TOP / name).is_file()] == []
    ignored = {option.removeprefix("--ignore=") for option in check_windows.other_stories_ignored()}
    assert ignored
    assert ignored.isdisjoint(named)


def test_summary_has_counts_failures_and_reasons(tmp_path: Path) -> None:
    (tmp_path / "report.xml").write_text(REPORT)
    assert check_windows.summary_of(tmp_path / "report.xml").splitlines() == [
        "1 passed, 1 failed, 3 skipped",
        "failed: a::bad",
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
