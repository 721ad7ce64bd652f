"""The output of commands: tables for people, JSON for programs, and progress."""

from __future__ import annotations

import errno
import io
import json
import os
import sys
import time
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from typing import Protocol

from hvgui.cli.exits import OutputError
from hvgui.cluster.one_line import one_line

_QUIET_SECONDS = 2.0
"""Seconds between progress lines when there is no terminal."""


def say(text: str) -> None:
    """Print one line."""
    _write(f"{one_line(text)}\n")


def say_lines(lines: Iterable[str]) -> None:
    """Print several lines."""
    for line in lines:
        say(line)


def flush() -> None:
    """Send everything printed so far. Raises OutputError, or BrokenPipeError if the reader has closed the pipe."""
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
    try:
        yield
    except BrokenPipeError:
        raise
    except OSError as error:
        # That is how Windows reports a closed pipe.
        if sys.platform == "win32" and error.errno == errno.EINVAL:
            raise BrokenPipeError from None
        raise OutputError(error.strerror or str(error)) from None


def say_json(value: object) -> None:
    """Print a value as indented JSON. Characters that the output's encoding lacks are escaped."""
    import msgspec

    text = msgspec.json.format(msgspec.json.encode(value), indent=2).decode()
    _write(f"{_escaped(text, sys.stdout.encoding or 'utf-8')}\n")


def _escaped(text: str, encoding: str) -> str:
    """Return JSON with ASCII characters only."""
    try:
        text.encode(encoding)
    except UnicodeEncodeError:
        return "".join(one if one < "\x80" else json.dumps(one)[1:-1] for one in text)
    return text


def table(heads: Sequence[str], rows: Sequence[Sequence[str]]) -> list[str]:
    """Return a table as lines. Columns that begin with digits are aligned to the right."""
    lines = [tuple(heads), *(tuple(one_line(cell) for cell in row) for row in rows)]
    widths = [max(len(line[column]) for line in lines) for column in range(len(heads))]
    right = [_is_numeric([row[column] for row in rows]) for column in range(len(heads))]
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
def progress(what: str) -> Iterator[Progress]:
    """Show progress on standard error: a bar in a terminal, or else a line every few seconds."""
    if not sys.stderr.isatty():
        yield _Lines(what)
        return
    with _bar(what) as bar:
        yield bar


class _Lines:
    """Shows progress as lines, but only if the work takes long."""

    def __init__(self, what: str) -> None:
        self._what = what
        self._last = time.monotonic()

    def reached(self, done: float, total: float, text: str) -> None:
        """See Progress."""
        now = time.monotonic()
        if now - self._last >= _QUIET_SECONDS and total > 0:
            self._last = now
            sys.stderr.write(one_line(f"{self._what}: {100 * done / total:.0f} % ({text})") + "\n")


@contextmanager
def _bar(what: str) -> Iterator[Progress]:
    from rich.console import Console
    from rich.markup import escape
    from rich.progress import BarColumn, TextColumn, TimeRemainingColumn
    from rich.progress import Progress as RichProgress

    columns = (TextColumn("{task.description}"), BarColumn(), TimeRemainingColumn(), TextColumn("{task.fields[text]}"))
    with RichProgress(*columns, console=Console(stderr=True), transient=True) as bars:
        task = bars.add_task(escape(what), total=None, text="")

        class Bar:
            """Passes on to rich."""

            def reached(self, done: float, total: float, text: str) -> None:
                """See Progress."""
                bars.update(task, completed=done, total=total, text=escape(text))

        yield Bar()
