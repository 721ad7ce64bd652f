"""Runs the script of one step in a PowerShell of its own, and says how far it got. Only this changes a real cluster.

Its output is a file, so the step goes on undisturbed if hvgui ends meanwhile, and the next hvgui finds its result.
"""

import re
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import IO

import msgspec
from filelock import lock_descriptor

from hvgui.cluster.rules.knowledge.access_barriers import ReadTarget
from hvgui.cluster.values.windows_errors import normalize_code
from hvgui.exchange.inventory.collector import console_text, read_setup, start_process
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.inventory.powershell_setup import describe_obstacles
from hvgui.exchange.recording.step_records import ScriptEnd
from hvgui.exchange.runbook.script import MARK, SEND_WITHIN_MS

if sys.platform == "win32":

    def _lock_output(_output: IO[bytes]) -> None:
        """Do nothing, because an open file is already locked against renaming on Windows."""

    def _is_locked(path: Path) -> bool:
        try:
            path.rename(path)
        except PermissionError:
            return True
        return False

else:

    def _lock_output(output: IO[bytes]) -> None:
        # A process that inherits the file keeps this lock until it ends.
        lock_descriptor(output.fileno())

    def _is_locked(path: Path) -> bool:
        with path.open("rb") as output:
            return not lock_descriptor(output.fileno(), blocking=False)


_KEPT_CHARACTERS = 20_000
_POLL_SECONDS = 0.1
_MAX_REMOVALS = 50
_STAGES_AFTER_SENDING = ("error", "unverified", "finished")
_STAGE_LINE = re.compile(r"^hvgui-step (\w+)(?: (.*?))?\r?$", re.MULTILINE)
_CAUSE_LINE = re.compile(r"^hvgui-cause ([\d,]*) (.*?)\r?$", re.MULTILINE)
_CODES_LINE = re.compile(r"^hvgui-codes ([\d,]*) (\w*)\r?$", re.MULTILINE)
_ESCAPE = re.compile(r"\\u([0-9a-f]{4})")


class ScriptResult(msgspec.Struct, frozen=True):
    """How a step's script has ended, with its error and its output."""

    end: ScriptEnd
    error: str = ""
    output: str = ""
    error_id: str = ""
    """PowerShell's FullyQualifiedErrorId. For a guard's error, that is its message."""
    failed_lines: tuple[int, ...] = ()
    """The numbers of the script's lines that led to the error, the innermost first."""
    category: str = ""
    codes: tuple[int, ...] = ()
    """The numbers of the error's inner exceptions, which its message may lack."""


def script_result(output: str, exit_code: int | None) -> ScriptResult:
    """Return the result of a script that has ended."""
    stages = _STAGE_LINE.findall(output)
    line_numbers, error_id = (("", ""), *_CAUSE_LINE.findall(output))[-1]
    failed_lines = tuple(int(number) for number in line_numbers.split(",") if number)
    numbers, category = (("", ""), *_CODES_LINE.findall(output))[-1]
    codes = tuple(normalize_code(int(number)) for number in numbers.split(",") if number)
    for own_line in (_CODES_LINE, _CAUSE_LINE, _STAGE_LINE):
        output = own_line.sub("", output)
    printed = _unescaped(output).strip()[-_KEPT_CHARACTERS:]
    # A warning of Windows can contain a name that looks like such a line.
    has_sent = any(stage == "sending" for stage, _ in stages)
    final_stages = _STAGES_AFTER_SENDING if has_sent else ("refused",)
    if stages:
        last_stage, error = stages[-1]
        if last_stage in final_stages:
            return ScriptResult(
                ScriptEnd(last_stage), _unescaped(error), printed, error_id, failed_lines, category, codes
            )
    # PowerShell exits with 1 if it can't begin: a policy blocks scripts, or a module is missing. So does a process that
    # is killed on Windows, but that has no error to tell.
    if not stages and exit_code == 1 and printed:
        return ScriptResult(ScriptEnd.REFUSED, printed.splitlines()[0], printed)
    return ScriptResult(ScriptEnd.LOST, output=printed)


def _unescaped(text: str) -> str:
    halves = _ESCAPE.sub(lambda escape: chr(int(escape[1], 16)), text)
    return halves.encode("utf-16", "surrogatepass").decode("utf-16", "replace")


OnResult = Callable[[ScriptResult], None]


class StepProcesses:
    """Starts scripts. `powershell` returns the command up to `-File`, or raises InventoryError."""

    def __init__(self, powershell: Callable[[], Sequence[str]]) -> None:
        self._powershell = powershell
        self._is_closed = threading.Event()
        self._threads: list[threading.Thread] = []

    def run(self, step_id: str, script: str, on_result: OnResult) -> None:
        """Start a script once. `on_result` is called once, on any thread, unless `close` comes first."""
        folder = None
        try:
            _folder_of(step_id).mkdir(0o700)
            folder = _folder_of(step_id)
            (folder / "step.ps1").write_text(MARK + script, encoding="utf-8")
            send_by_ms = time.time_ns() // 1_000_000 + SEND_WITHIN_MS
            arguments = [*self._powershell(), "-File", str(folder / "step.ps1"), "-SendBy", str(send_by_ms)]
            with (folder / "output").open("wb") as output:
                _lock_output(output)
                process = start_process(arguments, subprocess.DEVNULL, output, subprocess.STDOUT)
        except (OSError, UnicodeError, InventoryError) as error:
            if folder is not None:
                shutil.rmtree(folder, ignore_errors=True)
            on_result(ScriptResult(ScriptEnd.REFUSED, str(error)))
            return
        self._begin_watching(folder, process, on_result)

    def find(self, step_id: str, on_result: OnResult) -> None:
        """Wait for the script that an earlier run has started, and never start one. Without a trace, it's lost."""
        # The ID is from a file, and becomes part of a path that is deleted.
        if step_id.isalnum():
            self._begin_watching(_folder_of(step_id), None, on_result)
        else:
            on_result(ScriptResult(ScriptEnd.LOST))

    def close(self) -> None:
        """Stop watching. Scripts go on, because ending one could leave its step half done."""
        self._is_closed.set()
        for thread in self._threads:
            thread.join()

    def _begin_watching(self, folder: Path, process: subprocess.Popen[bytes] | None, on_result: OnResult) -> None:
        thread = threading.Thread(target=self._watch, args=(folder, process, on_result), name="hvgui-step", daemon=True)
        self._threads = [*(other for other in self._threads if other.is_alive()), thread]
        thread.start()

    def _watch(self, folder: Path, process: subprocess.Popen[bytes] | None, on_result: OnResult) -> None:
        while _is_running(folder, process):
            if self._is_closed.wait(_POLL_SECONDS):
                if process is not None:
                    process.returncode = 0  # Otherwise Python warns that it's still running, which is intended.
                return
        try:
            output = console_text((folder / "output").read_bytes())
        except OSError:
            output = ""
        self._remove(folder)
        result = script_result(output, None if process is None else process.returncode)
        if result.end is ScriptEnd.REFUSED and not _STAGE_LINE.search(output):
            result = _with_obstacles(result)
        on_result(result)

    def _remove(self, folder: Path) -> None:
        """Windows can't delete an open file, and the output may stay open for a moment after its process has ended."""
        for _ in range(_MAX_REMOVALS):
            shutil.rmtree(folder, ignore_errors=True)
            if not folder.exists() or self._is_closed.wait(_POLL_SECONDS):
                return


def _with_obstacles(unstarted: ScriptResult) -> ScriptResult:
    """Add what on this computer keeps a step's script from starting. hvgui writes it on a drive, without a mark."""
    setup = read_setup()
    if setup is None:
        return unstarted
    obstacles = list(msgspec.structs.replace(setup, is_marked=False, is_on_share=False).find_obstacles(ReadTarget.HOST))
    return msgspec.structs.replace(unstarted, error=f"{unstarted.error} {describe_obstacles(obstacles)}".rstrip())


def _folder_of(step_id: str) -> Path:
    return Path(tempfile.gettempdir()) / f"hvgui-step-{step_id}"


def _is_running(folder: Path, process: subprocess.Popen[bytes] | None) -> bool:
    """Return whether a script is still running. Without a process, it's one that an earlier run has started."""
    if process is None:
        return _is_being_written(folder / "output")
    return process.poll() is None


def _is_being_written(output: Path) -> bool:
    """Return whether the PowerShell that has this file as its output is still running."""
    try:
        return _is_locked(output)
    except OSError:
        return False
