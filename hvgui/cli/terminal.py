"""The output of commands: tables, JSON, progress, error messages and exit codes."""

import errno
import io
import os
import re
import sys
import time
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from typing import Protocol
lazy import ctypes
lazy import json

lazy import msgspec
lazy from rich.console import Console
lazy from rich.markup import escape
lazy from rich.progress import BarColumn, TextColumn, TimeRemainingColumn
lazy from rich.progress import Progress as RichProgress

from hvgui.cluster.values.units import one_line

_PROGRESS_INTERVAL_SECONDS = 2.0
"""Seconds between progress lines when there is no terminal."""
_CONTROLS_IN_JSON = r"[\x7f-\x9f\u2028-\u202e\u2066-\u2069]"
"""JSON allows these inside a string, but terminals obey them, and many programs split lines at some."""

SUCCESS = 0
FAILURE = 1
BAD_INPUT = 2
INTERRUPTED = 130
PIPE_CLOSED = 141

EXIT_CODES = """\
exit codes:
  0    success: the window was closed, no request failed, the lab was saved
  1    a negative result: a request failed or was refused; a validation test, an import or the smoke test failed; a lab
       that was verified doesn't match its replay; a disk that was checked is damaged; files to import have problems; a
       maintenance plan isn't known to work and to fit; 'follow' ended while the cluster wasn't answering or being
       recorded, or its --check failed; 'collect' or 'report' could read no node; a report or an alert wasn't
       delivered; or, with --strict, a request was canceled or is unfinished, data is missing, a measurement is outside
       its tolerance, or a critical finding isn't accepted
  2    invalid input: a file that can't be read or isn't valid, a wrong argument, or no display for the window;
       a sentence on standard error explains the problem, and no files are written, except that a bad line among the
       addresses doesn't stop a report
  130  interrupted with Ctrl+C
  141  the program that reads the output has closed the pipe"""


def print_line(text: str) -> None:
    """Print one line."""
    _write(f"{one_line(text)}\n")


def print_lines(lines: Iterable[str]) -> None:
    """Print several lines."""
    for line in lines:
        print_line(line)


def is_attended() -> bool:
    """Return whether somebody may be waiting at a terminal."""
    if sys.platform == "win32":
        # A scheduled task has a console too, but in session 0, which has no desktop.
        session = ctypes.c_ulong()
        if ctypes.windll.kernel32.ProcessIdToSessionId(os.getpid(), ctypes.byref(session)) and not session.value:
            return False
    return sys.stderr.isatty()


def print_error(text: str) -> None:
    """Print one line on standard error."""
    sys.stderr.write(f"hvgui: {one_line(text)}\n")


def is_watched() -> bool:
    """Return whether somebody sees the progress on a terminal."""
    return sys.stderr.isatty()


def print_meanwhile(lines: Iterable[str]) -> None:
    """Print a first answer as progress, which stays out of the result on standard output."""
    sys.stderr.write("".join(f"{one_line(line)}\n" for line in lines))


def flush() -> None:
    """Flush standard output. Raises OutputError, or BrokenPipeError if the reader has closed the pipe."""
    with _output():
        sys.stdout.flush()


def _write(text: str) -> None:
    stream = sys.stdout
    raw = getattr(stream, "buffer", None)
    with _output():
        if not isinstance(raw, io.RawIOBase):
            stream.write(text)
            return
        # Without a buffer (python -u), a write may take only a part, and Python drops the rest without an error.
        rest = memoryview(text.replace("\n", os.linesep).encode(stream.encoding, stream.errors or "strict"))
        while rest:
            rest = rest[raw.write(rest) or 0 :]


@contextmanager
def _output() -> Iterator[None]:
    """Convert an error while writing to standard output into BrokenPipeError or OutputError."""
    try:
        yield
    except BrokenPipeError:
        raise
    except OSError as error:
        # That is how Windows reports a closed pipe.
        if sys.platform == "win32" and error.errno == errno.EINVAL:
            raise BrokenPipeError from None
        raise OutputError(error.strerror or str(error)) from None


def print_json(value: object) -> None:
    """Print a value as indented JSON. Characters that the output's encoding lacks are escaped."""
    text = msgspec.json.format(msgspec.json.encode(value), indent=2).decode()
    _write(f"{_escaped(text, sys.stdout.encoding or 'utf-8')}\n")


def print_json_line(value: object) -> None:
    """Print a value as one line of JSON."""
    text = msgspec.json.encode(value).decode()
    _write(f"{_escaped(text, sys.stdout.encoding or 'utf-8')}\n")


def _escaped(text: str, encoding: str) -> str:
    """Return JSON with control characters escaped. If the encoding lacks a character, all non-ASCII is escaped."""
    text = re.sub(_CONTROLS_IN_JSON, lambda control: f"\\u{ord(control[0]):04x}", text)
    try:
        text.encode(encoding)
    except UnicodeEncodeError:
        return "".join(character if character < "\x80" else json.dumps(character)[1:-1] for character in text)
    return text


def format_table(headings: Sequence[str], rows: Sequence[Sequence[str]]) -> list[str]:
    """Return a table as lines. Columns that begin with digits are aligned to the right."""
    lines = [tuple(headings), *(tuple(one_line(cell) for cell in row) for row in rows)]
    widths = [max(len(line[column]) for line in lines) for column in range(len(headings))]
    right = [_is_numeric([row[column] for row in rows]) for column in range(len(headings))]
    return [
        "  ".join(
            cell.rjust(width) if numeric else cell.ljust(width)
            for cell, width, numeric in zip(line, widths, right, strict=True)
        ).rstrip()
        for line in lines
    ]


def _is_numeric(cells: Sequence[str]) -> bool:
    return any(cells) and all(cell == "" or cell[0].isdigit() or cell[0] in "+-" for cell in cells)


class Progress(Protocol):
    """Receives the progress of a command."""

    def reached(self, done: float, total: float, text: str) -> None:
        """Report how much of the work is done. `text` says what is being done."""


@contextmanager
def progress(title: str) -> Iterator[Progress]:
    """Show progress on standard error: a bar in a terminal, or else a line every few seconds."""
    if not is_watched():
        yield _Lines(title)
        return
    with _bar(title) as bar:
        yield bar


class _Lines:
    """Shows progress as lines, but only if the work takes a while. No line is repeated."""

    def __init__(self, title: str) -> None:
        self._title = title
        self._last_line = ""
        self._last_time = time.monotonic()

    def reached(self, done: float, total: float, text: str) -> None:
        now = time.monotonic()
        if now - self._last_time >= _PROGRESS_INTERVAL_SECONDS and total > 0:
            line = one_line(f"{self._title}: {100 * done / total:.0f} % ({text})")
            if line != self._last_line:
                self._last_time = now
                self._last_line = line
                sys.stderr.write(line + "\n")


@contextmanager
def _bar(title: str) -> Iterator[Progress]:
    columns = (TextColumn("{task.description}"), BarColumn(), TimeRemainingColumn(), TextColumn("{task.fields[text]}"))
    with RichProgress(*columns, console=Console(stderr=True), transient=True) as bars:
        task = bars.add_task(escape(title), total=None, text="")

        class TerminalBar:
            """Forwards the progress to rich."""

            def reached(self, done: float, total: float, text: str) -> None:
                bars.update(task, completed=done, total=total, text=escape(text))

        yield TerminalBar()


class BadInputError(Exception):
    """The input can't be used. The message says in a sentence what is wrong, where, and what to do."""


class OutputError(Exception):
    """Writing to standard output failed for a reason other than a closed pipe."""


def discard_output() -> None:
    """Discard the rest of the output, so that Python doesn't report the closed pipe again when it exits."""
    null = os.open(os.devnull, os.O_WRONLY)
    os.dup2(null, sys.stdout.fileno())
    os.close(null)
