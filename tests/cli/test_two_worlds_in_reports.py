"""No command prints a stand-in as a fact, and no report has one: see `two_worlds`."""

import argparse
import re
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path
from unittest import mock

import pytest

from hvgui import cli
from hvgui.cli.arguments import COMMANDS
from hvgui.cli.terminal import BAD_INPUT
from hvgui.lab.workers.pacing import DutyCycle
from tests.harness.files.html_page import HtmlPage
from tests.harness.inventories.two_worlds import (
    IN_EVERY_IMPORT,
    PARTIAL_INVENTORIES,
    SWEPT_INVENTORIES,
    Shown,
    in_both_worlds,
    sentences,
    under_note,
    unmarked_differences,
)

_READING_COMMANDS = [
    name
    for name, entry in COMMANDS.items()
    if entry.synopsis.startswith(("LAB", "FILE [")) and entry.synopsis.split()[1].startswith("[") and name != "new"
]
"""Those that need nothing but a lab. `new` would overwrite it."""
_OF_THE_RUN = re.compile(r"[-\d :]+UTC|\(?([\d.]+ ms|\d\.\d s|0 s)\)?")
"""When a validation was run, and how long its tests took."""


def _has_report(command: str) -> bool:
    parser = argparse.ArgumentParser()
    COMMANDS[command].add_arguments(parser)
    return "--html" in parser.format_usage()


def _printed(capsys: pytest.CaptureFixture[str], *arguments: str) -> Iterator[Shown]:
    code = cli.main(arguments)
    out, error = capsys.readouterr()
    assert code != BAD_INPUT, error
    yield Shown(f"{arguments[0]} (exit code)", str(code), is_color=True)
    yield from under_note(sentences(arguments[0], out.replace("  ", "\n")))


def _in_report(path: Path) -> list[Shown]:
    texts = HtmlPage(path.read_text(encoding="utf-8")).words
    lines = (text for text in texts if not _OF_THE_RUN.fullmatch(text.strip()))
    return under_note(sentences(path.name, "\n".join(lines)))


def _faults(name: str, folder: Path, capsys: pytest.CaptureFixture[str]) -> list[str]:
    def look(inventory: Path) -> list[Shown]:
        lab = folder / "lab.hvlab"
        shown = list(_printed(capsys, "inventory", str(inventory), "-o", str(lab)))
        for command in _READING_COMMANDS:
            if _has_report(command):
                report = folder / f"{command}.html"
                shown += _printed(capsys, command, str(lab), "--html", str(report))
                shown += _in_report(report)
                report.unlink()
            else:
                shown += _printed(capsys, command, str(lab))
        lab.unlink()
        daily = folder / "daily.html"
        shown += _printed(capsys, "report", str(inventory), "--html", str(daily))
        shown += _in_report(daily)
        daily.unlink()
        return shown

    # Without processes, all work is done in this one, which has the other stand-ins.
    with (
        mock.patch.object(ProcessPoolExecutor, "__init__", side_effect=OSError("not in this test")),
        mock.patch.object(DutyCycle, "__call__", lambda _: None),
    ):
        worlds = in_both_worlds(PARTIAL_INVENTORIES[name](), folder, look, keeping=IN_EVERY_IMPORT)
    return unmarked_differences(*worlds)


def test_commands_with_reports_are_among_the_reading_commands() -> None:
    with_report = {name for name, entry in COMMANDS.items() if "--html" in entry.synopsis}
    assert with_report <= {*_READING_COMMANDS, "report"}


@pytest.mark.slow
@pytest.mark.parametrize("name", SWEPT_INVENTORIES)
def test_every_command_and_report_marks_what_rests_on_a_stand_in(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], name: str
) -> None:
    faults = _faults(name, tmp_path, capsys)
    assert not faults, "\n".join(faults)
