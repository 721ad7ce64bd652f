"""Console output, errors and progress for the setup and build scripts."""

import shlex
import subprocess
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


class SetupError(Exception):
    """Something is missing that this script cannot provide; the message says what to do."""


def print_status(line: str) -> None:
    """Print one line of progress."""
    print(line, flush=True)


def print_heading(title: str) -> None:
    """Print the heading of a section of the output."""
    print(f"\n== {title} ==", flush=True)


def is_interactive() -> bool:
    """Return whether the user can be prompted."""
    return sys.stdin is not None and sys.stdin.isatty() and sys.stdout.isatty()


def format_command(command: Sequence[object]) -> str:
    """Return the command, quoted for a shell."""
    return shlex.join(str(part) for part in command)


def run_with_progress(command: Sequence[str], stages: Mapping[str, str], log: Path, env: dict[str, str]) -> str | None:
    """Run a verbose command, write its output to `log`, and print one line for each of its stages.

    `stages` has that line by the beginning of the command's first line in the stage.
    Returns None on success, and otherwise its first error, since later ones usually follow from it.
    """
    log.parent.mkdir(parents=True, exist_ok=True)
    reason = None
    coming = dict(stages)
    with (
        log.open("w", encoding="utf-8") as log_file,
        subprocess.Popen(
            command,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            cwd=ROOT,
            env=env,
            text=True,
            encoding="utf-8",
            errors="replace",
        ) as process,
    ):
        assert process.stdout is not None  # noqa: S101  stdout is a pipe
        for line in process.stdout:
            log_file.write(line)
            for beginning in list(coming):
                if line.lstrip().startswith(beginning):
                    print_status("  " + coming.pop(beginning))
            if reason is None and line.lstrip().startswith(("ERROR:", "E:", "Err:")):
                reason = line.strip()
    return None if process.returncode == 0 else reason or "no error message"
