"""Checks the connection to a simulation, without PowerShell."""

import json
from collections.abc import Callable
from itertools import count
from typing import Any

from hvgui.real_cluster.checking.real_check import check_connection
from hvgui.real_cluster.checking.report import ConnectionReport, OnProgress
from hvgui.real_cluster.powershell.protocol import ScriptQuestion
from hvgui.real_cluster.powershell.script_process import OnOutput
from hvgui.real_cluster.practice.practice import SimulatedCluster
from tests.harness.real_cluster.scripted_cluster import ImitatedScript, small_record
from tests.harness.real_cluster.simulated_wmi import SimulatedWmi


class CheckedCluster:
    """Spoil `wmi`, `inventory` or `garble`, and then call `check`."""

    def __init__(self) -> None:
        simulated = SimulatedCluster(small_record())
        self.wmi = SimulatedWmi(simulated)
        simulated.advance(2)
        self.wmi.refresh()
        self.inventory: Any = json.loads(simulated.full_reading().inventory)
        for host in self.inventory["hosts"]:
            rows = self.wmi.table(host["ComputerName"], "Win32_PerfRawData_LogicalProcessor")
            host["VMHost"]["LogicalProcessorCount"] = len(rows) - 1
        self.collector_error: Exception | None = None
        self.garble: Callable[[ScriptQuestion, bytes], bytes | int] = lambda _, line: line
        """Returns another line, or an exit code."""
        self.asked: list[ScriptQuestion] = []
        self.is_running = False

    def check(self, name: str = "PRACTICE", on_progress: OnProgress = lambda *_: None) -> ConnectionReport:
        """Each look at the clock takes 100 seconds, so that nothing waits."""
        clock = count(0, 100).__next__
        return check_connection(
            name, on_progress, start_script=self._start, collector=self._collect, clock_seconds=clock
        )

    def send(self, question: ScriptQuestion) -> None:
        """See RunningScript.send."""
        self.asked.append(question)
        (line,) = ImitatedScript().answers([question], self.wmi.table)
        self._output(self.garble(question, line))

    def close(self) -> None:
        """See RunningScript.close."""
        self.is_running = False

    def _start(self, output: OnOutput) -> CheckedCluster:
        self._output, self.is_running = output, True
        return self

    def _collect(self, *_: object) -> bytes:
        if self.collector_error is not None:
            raise self.collector_error
        return json.dumps(self.inventory).encode()
