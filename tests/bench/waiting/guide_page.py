"""The table in the guide's page on speed. It names its rows itself, and `waits.py --write` fills in their times."""

import os
import platform
import re
from pathlib import Path

PAGE = Path(__file__).resolve().parents[3] / "resources" / "guide" / "8-reference" / "19-speed.md"
_TIME = re.compile(r"[^|\n]+(?=\| `(?P<row>[\w-]+/\w+/\w+)` \|$)", re.MULTILINE)
_HARDWARE = re.compile(r".+(?=\n\n<!-- end of speed -->)")


def hardware() -> str:
    """Return the processor, the system and the Python of this computer."""
    about = Path("/proc/cpuinfo")
    named = re.search(r"^model name\s*: (.+)", about.read_text(encoding="utf-8"), re.M) if about.exists() else None
    processor = named[1] if named else platform.processor() or platform.machine()
    return f"{processor} with {os.cpu_count()} cores, {platform.system()}, Python {platform.python_version()}"


def row_names() -> list[str]:
    """Return the rows that the page shows."""
    return _TIME.findall(PAGE.read_text(encoding="utf-8"))


def write_times(seconds: dict[str, float]) -> None:
    """Replace all times, so that the table is always that of one run."""
    if missing := [name for name in row_names() if name not in seconds]:
        raise SystemExit(f"Can't write {PAGE.name} without a time for {', '.join(missing)}.")
    text = _TIME.sub(lambda cell: f" {_format_time(seconds[cell['row']])} ", PAGE.read_text(encoding="utf-8"))
    text = _HARDWARE.sub(lambda _: f"Measured on {hardware()}.", text)
    PAGE.write_text(text, encoding="utf-8", newline="\n")


def _format_time(seconds: float) -> str:
    return f"{1000 * seconds:.0f} ms" if seconds < 1 else f"{seconds:.1f} s"
