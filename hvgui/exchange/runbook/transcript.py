"""The transcript that a runbook's script writes, read again: how long each step really took, beside its forecast."""

from __future__ import annotations

import re
from collections.abc import Sequence
from pathlib import Path

import msgspec

from hvgui.exchange.runbook.plan import FINAL_TITLE, Runbook

MOST_BYTES = 64 * 1024 * 1024
_ENTRY = re.compile(
    r"^\S+\s+Step (\d{1,6}) (?:(begins)|done after (\d{1,9}) s|(failed): (.*)|was (left out|done earlier))",
    re.MULTILINE,
)


class TranscriptError(Exception):
    """Raised if a file isn't a transcript of this runbook. The message is one sentence."""


class Compared(msgspec.Struct, frozen=True):
    """One step with its forecast and its actual result."""

    number: int
    title: str
    forecast_seconds: float
    seconds: float | None
    """None: it didn't finish."""
    result: str
    """`done`, `done earlier` (a repeated step found its result), `failed`, `left out`, `not finished` or `not run`."""
    message: str = ""


def read_transcript(path: Path) -> str:
    """Return the text of a transcript in any encoding that PowerShell uses. Raises TranscriptError."""
    try:
        if path.stat().st_size > MOST_BYTES:
            raise TranscriptError(f"{path} is too large for a transcript of a runbook.")
        raw = path.read_bytes()
    except OSError as error:
        raise TranscriptError(f"Can't read {path}: {(error.strerror or str(error)).lower()}.") from None
    encoding = "utf-16" if raw[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig"
    return raw.decode(encoding, errors="replace").replace("\r\n", "\n")


def compared(runbook: Runbook, transcript: str) -> tuple[Compared, ...]:
    """Return each step of a runbook with its result in the transcript. For a repeated step, the last run counts.

    Raises TranscriptError if the transcript mentions no step.
    """
    found: dict[int, tuple[str, float | None, str]] = {}
    for entry in _ENTRY.finditer(transcript):
        number, begins, seconds, failed, message, left_out = entry.groups()
        if begins:
            found[int(number)] = ("not finished", None, "")
        elif failed:
            found[int(number)] = ("failed", None, message.strip())
        elif left_out != "done earlier" or found.get(int(number), ("",))[0] != "done":
            found[int(number)] = (left_out or "done", None if left_out else float(seconds), "")
    if not found:
        raise TranscriptError(
            "That file has no entries of a runbook. Select the transcript that the script has written."
        )
    steps = [(step.number, step.title, step.forecast.seconds) for step in runbook.steps]
    return tuple(
        Compared(number, title, forecast_seconds, seconds, result, message)
        for number, title, forecast_seconds in (*steps, (runbook.last_number, FINAL_TITLE, 0.0))
        for result, seconds, message in [found.get(number, ("not run", None, ""))]
    )


def total(rows: Sequence[Compared]) -> tuple[float, float]:
    """Forecast and real seconds of all steps that were done."""
    done = [row for row in rows if row.seconds is not None]
    return sum(row.forecast_seconds for row in done), sum(row.seconds or 0.0 for row in done)
