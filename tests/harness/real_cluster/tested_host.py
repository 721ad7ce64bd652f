"""The mock of a host for Test this computer, in one PowerShell process and with a clock that only its waits move.

The test's own script and those of the steps really run. The polls and the inventories are made from the mock's state.
"""

import contextlib
import json
import subprocess
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vms import VmState
from hvgui.exchange.recording.live_readings import FullReading, LightReading, MeasuredLoads, NodeReading, VmReading
from hvgui.exchange.recording.source import ReadingOrigin
from hvgui.exchange.recording.step_records import RealStepKind
from hvgui.real_cluster.practice.simulated_cluster import DEFAULT_START_MS
from hvgui.real_cluster.steps.self_test import own_vms, planned_steps, report, run
from hvgui.real_cluster.steps.self_test.followed_host import FollowedHost
from hvgui.real_cluster.steps.step_process import script_result
from tests.harness.powershell.changing_host import ChangingHost
from tests.harness.real_cluster.carried_cluster import calculate_here

_END = "end of the script"
_SERVER = f"""\
function global:Start-Sleep {{
    if ($global:CachedBases.Count) {{ $global:CachedBases.Clear() }} else {{ $global:sleptMinutes += 60 }}
}}
function global:Get-Date {{ (Microsoft.PowerShell.Utility\\Get-Date @args).AddMinutes([int] $global:sleptMinutes) }}
while ($line = [Console]::In.ReadLine()) {{
    $call = ConvertFrom-Json $line
    $env:HOST_NOW_MS = $call.now
    $global:CachedBases = @{{}}
    $named = @{{}}
    for ($row = 0; $row -lt $call.words.Count; $row += 2) {{
        $named[$call.words[$row].Trim('-')] = $call.words[$row + 1]
    }}
    try {{ & $call.script @named *>&1 | ForEach-Object {{ [Console]::WriteLine("$_") }} }}
    catch {{ [Console]::WriteLine("$_") }}
    [Console]::WriteLine('{_END}')
}}
"""
_POLL_MS = 5_000


class ServedHost(ChangingHost):
    """The `ReadingSource` and the `StepSender` of the test, and the PowerShell of its own script."""

    def __init__(
        self, folder: Path, inventory: dict[str, Any], monkeypatch: pytest.MonkeyPatch, **options: str
    ) -> None:
        super().__init__(folder, inventory, **options)
        self.origin = ReadingOrigin(inventory["hosts"][0]["ComputerName"])
        self.before_step: Callable[[RealStepKind], object] = lambda _: None
        self._now_ms = DEFAULT_START_MS
        self._wants_full = True
        self._deliver = None
        server = folder / "server.ps1"
        server.write_text(_SERVER, encoding="utf-8-sig")
        command = [*self.command, "-File", str(server)]
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd=folder)
        monkeypatch.setattr(own_vms, "run_script", lambda script, words: (self._call(script, words), b""))
        monkeypatch.setattr(run, "FollowedHost", lambda *arguments: _SteppedHost(self, *arguments))

    def end(self) -> None:
        """End the PowerShell."""
        self._process.communicate(timeout=120)

    def _call(self, script: Path, words: Sequence[str]) -> bytes:
        call = {"script": str(script), "words": list(words), "now": self._now_ms}
        self._process.stdin.write(f"{json.dumps(call)}\n".encode())
        self._process.stdin.flush()
        lines = []
        for line in self._process.stdout:
            if line.strip() == _END.encode():
                break
            lines.append(line)
        return b"".join(lines)

    # As a sender

    def send(self, proposal, _record, on_result) -> None:
        self.before_step(proposal.goal.kind)
        script = self.folder / f"{proposal.id}.ps1"
        script.write_text(proposal.script, encoding="utf-8-sig")
        on_result(script_result(self._call(script, ("-SendBy", str(2**60))).decode(), 0))

    def find(self, _step_id, _on_result) -> None:
        raise AssertionError("The test's recording has no earlier steps.")

    # As a source

    def now_ms(self) -> int:
        return self._now_ms

    def start(self, deliver) -> None:
        self._deliver = deliver
        self._wants_full = True

    def read_fully(self, *, is_urgent: bool = False) -> None:
        self._wants_full = True

    def close(self) -> None:
        self._deliver = None

    def poll(self) -> None:
        """Let five seconds pass, and deliver the readings."""
        self._now_ms += _POLL_MS
        state = self.state
        if self._wants_full:
            self._wants_full = False
            del state["files"], state["planned"]
            self._deliver(FullReading(self._now_ms, json.dumps(state).encode()))
        name = self.origin.cluster
        vms = tuple(
            VmReading(vm["Id"], vm["Name"], name, VmState(vm["State"].lower()), started_ms=vm.get("StartedMs"))
            for vm in state["vms"]
        )
        loads = MeasuredLoads.unknown(1, len(vms))
        self._deliver(LightReading(self._now_ms, (NodeReading(name, NodeState.UP),), vms, loads))


class _SteppedHost(FollowedHost):
    """It works on the caller's thread, and forecasts there too."""

    def __init__(self, served: ServedHost, *arguments: Any) -> None:
        super().__init__(*arguments, served, served)
        self._served = served
        self.session.calculate_on_present = partial(calculate_here, self.session)

    def start_session(self) -> None:
        self.session.work()

    def pause(self) -> None:
        self.session.work()
        self._served.poll()
        self.session.work()


@contextlib.contextmanager
def served_host(
    folder: Path, inventory: dict[str, Any], monkeypatch: pytest.MonkeyPatch, **options: str
) -> Iterator[ServedHost]:
    """Let the test of this computer reach a mock. `options` are those of `ChangingHost`."""
    host = ServedHost(folder / "host", inventory, monkeypatch, **options)
    try:
        yield host
    finally:
        host.end()


def shorten_course(monkeypatch: pytest.MonkeyPatch, kinds: Sequence[RealStepKind], *more_users: object) -> None:
    """Leave only the first reading and the first row of each of these kinds in the test."""
    firsts = {step.kind: step for step in reversed(planned_steps.COURSE)}
    steps = tuple(step for step in planned_steps.COURSE if step.kind in (None, *kinds) and step is firsts[step.kind])
    for module in (run, report, *more_users):
        monkeypatch.setattr(module, "COURSE", steps)
