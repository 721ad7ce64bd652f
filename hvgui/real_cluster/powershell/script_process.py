"""The process in which Watch-HvguiCluster.ps1 runs, and the threads that keep its pipes from blocking anything."""

import contextlib
import queue
import subprocess
import threading
from collections.abc import Callable, Sequence
from typing import IO, Protocol, cast

from hvgui.exchange.inventory.collector import end_process, start_process
from hvgui.real_cluster.powershell.protocol import ScriptQuestion, lines_of
from hvgui.shipped import shipped_file

SCRIPT_NAME = "Watch-HvguiCluster.ps1"

OnOutput = Callable[[bytes | int], None]
"""Gets each line of the script, and at last its exit code."""


class RunningScript(Protocol):
    """The script, as the source sees it."""

    def send(self, question: ScriptQuestion) -> None:
        """Pass a question on without waiting."""

    def close(self) -> None:
        """End the script."""


class ScriptProcess:
    """Runs the script. `powershell` is the command up to `-File`. Raises ScriptError if it can't be started."""

    def __init__(self, powershell: Sequence[str], on_output: OnOutput) -> None:
        # The script reads its input itself.
        arguments = [*powershell, "-InputFormat", "None", "-File", str(shipped_file(f"collector/{SCRIPT_NAME}"))]
        self._process = start_process(arguments, subprocess.PIPE, subprocess.PIPE, subprocess.STDOUT)
        self._questions: queue.SimpleQueue[ScriptQuestion | None] = queue.SimpleQueue()
        self._threads = (
            threading.Thread(target=self._write, name="hvgui-powershell-input", daemon=True),
            threading.Thread(target=self._read, args=(on_output,), name="hvgui-powershell-output", daemon=True),
        )
        for thread in self._threads:
            thread.start()

    def send(self, question: ScriptQuestion) -> None:
        """Pass a question on without waiting."""
        self._questions.put(question)

    def close(self) -> None:
        """End the process, which has nothing to finish, and its threads."""
        self._questions.put(None)
        end_process(self._process)
        for thread in self._threads:
            thread.join(timeout=2)

    def _write(self) -> None:
        # A broken pipe means that the process has ended, which the other thread reports.
        with contextlib.suppress(OSError), cast("IO[bytes]", self._process.stdin) as pipe:
            while (question := self._questions.get()) is not None:
                pipe.write(question.line())
                pipe.flush()

    def _read(self, on_output: OnOutput) -> None:
        with cast("IO[bytes]", self._process.stdout) as pipe:
            for line in lines_of(pipe):
                on_output(line)
        on_output(self._process.wait())
