"""Decides which tests run: the quick ones, all of them, or one of several parts.

A bare `pytest` runs what the README's test command does: every test without the mark `slow`. With `--all`, a path, `-k`
or `-m`, slow tests run too. `.ci/run` runs all tests.

`@pytest.mark.slow(but=["2025", "*-pool"])` leaves the mark off the cases whose IDs match one of these patterns. A test
that uses the fixture `real` starts PowerShell, and gets the mark by itself.
"""

import inspect
import re
import zlib
from collections.abc import Generator
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any, NamedTuple

import pytest

ONLY_QUICK = "not slow"
_SLOW_FILE = re.compile(r"^pytestmark = \[?\s*(.+,\s+)*pytest\.mark\.slow\b(?!\()", re.MULTILINE)
_POWERSHELL_FIXTURE = "real"


class Part(NamedTuple):
    """One of `count` parts of the suite. A file stays whole, because its tests share what they build."""

    number: int
    count: int

    def has(self, path: str) -> bool:
        """Only the file's own path decides, so that no commit moves the other files."""
        return zlib.crc32(path.encode()) % self.count + 1 == self.number


_PART = pytest.StashKey[Part]()


def parse_part(text: str) -> Part:
    """Read a part such as `3/8`."""
    found = re.fullmatch(r"([0-9]+)/([0-9]+)", text)
    if not found or not 1 <= int(found[1]) <= int(found[2]):
        raise pytest.UsageError(f"{text!r} isn't a part. Write 3/8 for the third of eight.")
    return Part(int(found[1]), int(found[2]))


def has_only_slow_tests(path: Path) -> bool:
    """Return whether a file has the mark at its top, without importing it."""
    return bool(_SLOW_FILE.search(path.read_text(encoding="utf-8")))


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the options that the test command passes on."""
    parser.addoption("--all", action="store_true", help="also run the slow tests")
    parser.addoption("--part", default="1/1", metavar="K/N", help="only run the files of part K of N")


def pytest_configure(config: pytest.Config) -> None:
    """Register the mark, and select the quick tests if the command line selects none."""
    config.addinivalue_line("markers", "slow(but=[ids]): a bare pytest and the test command leave it out")
    config.stash[_PART] = parse_part(config.option.part)
    has_paths = config.args_source is pytest.Config.ArgsSource.ARGS
    if not (has_paths or config.option.all or config.option.markexpr or config.option.keyword):
        config.option.markexpr = ONLY_QUICK


def pytest_sessionfinish(session: pytest.Session) -> None:
    """Let one of several parts be empty. That's no mistake of whoever has asked for it."""
    if session.exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and session.config.stash[_PART].count > 1:
        session.exitstatus = pytest.ExitCode.OK


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    """Say what the run has left out, and how to learn more about a failure."""
    if config.option.assertmode == "plain" and terminalreporter.stats.get("failed"):
        terminalreporter.write_line("To see the values that an assertion compared, add its file to the test command.")
    if config.option.markexpr == ONLY_QUICK:
        terminalreporter.write_line("The slow tests were left out. Add a path or --all to run them.")


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Don't even import a file of which no test will run."""
    if not collection_path.match("test_*.py"):
        return None
    if not config.stash[_PART].has(collection_path.relative_to(config.rootpath).as_posix()):
        return True
    if config.option.markexpr == ONLY_QUICK and has_only_slow_tests(collection_path):
        return True
    return None


@pytest.hookimpl(specname="pytest_pycollect_makeitem", tryfirst=True)
def pytest_leave_out_slow_test(collector: pytest.Collector, obj: object) -> list[pytest.Item] | None:
    """Don't create the cases of a slow test in a quick run. Each process would create thousands in vain."""
    if collector.config.option.markexpr != ONLY_QUICK or not inspect.isfunction(obj):
        return None
    marks = (*getattr(obj, "pytestmark", ()), *collector.iter_markers())
    return [] if any(mark.name == "slow" and not mark.kwargs for mark in marks) else None


@pytest.hookimpl(wrapper=True)
def pytest_pycollect_makeitem() -> Generator[None, Any, Any]:
    """Mark the cases of a test. Here they are complete, even if only one is to run."""
    cases = yield
    if cases and isinstance(cases, list):
        _unmark_quick_cases(cases)
        for case in cases:
            if _POWERSHELL_FIXTURE in getattr(case, "fixturenames", ()):
                case.add_marker("slow")
    return cases


def _unmark_quick_cases(cases: list[pytest.Function]) -> None:
    name = cases[0].nodeid.partition("[")[0]
    for owner, mark in list(cases[0].iter_markers_with_node("slow")):
        if not mark.kwargs:
            continue
        if owner is not cases[0]:
            pytest.fail(f"`but` names cases of one test, so put that mark on {name} itself.", pytrace=False)
        for pattern in mark.kwargs["but"]:
            found = [case for case in cases if hasattr(case, "callspec") and fnmatchcase(case.callspec.id, pattern)]
            if not found:
                pytest.fail(f"{name} has no case {pattern!r}.", pytrace=False)
            for case in found:
                case.own_markers[:] = [other for other in case.own_markers if other is not mark]
