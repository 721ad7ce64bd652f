"""A `powershell` whose host can be followed and changed: see mock_changing_host.ps1. It has no real cmdlets."""

import json
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from tests.harness.inventories.collector_runs import QUIET, module
from tests.harness.powershell.host_mocks import host_variables
from tests.harness.powershell.program import command_with, quotable

_MOCKS = quotable(Path(__file__).with_name("mock_changing_host.ps1"))
_BUILT_IN = (
    "Get-WmiObject, Get-WinEvent, Invoke-Command, New-PSSessionOption, "
    "Test-Path, Get-ChildItem, New-Item, Copy-Item, Remove-Item"
)
_LAUNCHER = """\
import json, subprocess, sys
command, start = json.loads(sys.argv[1])
script, *rest = sys.argv[sys.argv.index("-File") + 1:]
words = " ".join(word if word.startswith("-") else f"'{word}'" for word in (script, *rest))
sys.exit(subprocess.call([*command, "-InputFormat", "None", "-Command", f"{start}; & {words}; exit $LASTEXITCODE"]))
"""
"""Replaces `-File`, so that the mocks come before the cmdlets that are built in."""
_WITHOUT_SLEEPING = """\
function global:Start-Sleep([int] $Seconds) { $global:SleptMs += 1000 * $Seconds }
function global:Get-Date([string] $Format) {
    $now = [datetime]::Now.AddMilliseconds($global:SleptMs)
    if ($Format) { $now.ToString($Format) } else { $now }
}
& "$PSScriptRoot/script.ps1"
exit $LASTEXITCODE
"""
_USERS = (
    "hvgui.exchange.inventory.collector",
    "hvgui.real_cluster.powershell.source",
    "hvgui.real_cluster.steps.senders",
    "hvgui.real_cluster.steps.self_test.own_vms",
    "hvgui.real_cluster.checking.real_check",
)


class ChangingHost:
    """`fails` and `ignores` name commands. `at` is the computer that runs the scripts, if it's another."""

    def __init__(
        self,
        folder: Path,
        inventory: dict[str, Any],
        *,
        condition: str = "",
        at: str = "",
        fails: str = "",
        ignores: str = "",
    ) -> None:
        self.folder = folder
        variables = QUIET | host_variables(folder, {"files": [], "planned": []} | inventory, condition, at)
        variables |= {"HOST_FAILS": fails, "HOST_IGNORES": ignores, "PSModulePath": str(folder / "modules")}
        module(folder / "modules" / "Hyper-V", f"*-VM*, *-VHD, {_BUILT_IN}", mocks=_MOCKS)
        module(folder / "modules" / "CimCmdlets", f"*-Cim*, {_BUILT_IN}", mocks=_MOCKS)
        start = "Import-Module CimCmdlets -DisableNameChecking; $PSVersionTable.PSVersion = [version] '5.1'"
        self.command = [sys.executable, "-S", "-c", _LAUNCHER, json.dumps([command_with(variables), start])]

    def replace_powershell(self, monkeypatch: pytest.MonkeyPatch, *more_users: str) -> None:
        """Make this the PowerShell of everything in hvgui that starts one."""
        for user in (*_USERS, *more_users):
            monkeypatch.setattr(f"{user}.powershell_command", lambda *_: self.command)

    def run(self, script: str) -> subprocess.CompletedProcess[str]:
        """Run the text of a script. Its pauses only move the host's clock, because a guard waits for minutes."""
        (self.folder / "script.ps1").write_text(script, encoding="utf-8-sig")
        path = self.folder / "without_sleeping.ps1"
        path.write_text(_WITHOUT_SLEEPING, encoding="utf-8-sig")
        arguments = [*self.command, "-File", str(path)]
        return subprocess.run(
            arguments, cwd=self.folder, capture_output=True, errors="replace", timeout=600, check=False
        )

    @property
    def state(self) -> dict[str, Any]:
        """Return the inventory as the commands have left it."""
        return json.loads((self.folder / "state.json").read_text(encoding="utf-8"))

    def calls(self, kind: str) -> list[tuple[str, ...]]:
        """Return the command and the target of each `Change`, or the computer and the subject of each `WinRM`."""
        lines = (self.folder / "calls.txt").read_text(encoding="utf-8").splitlines()
        return [tuple(line.split(" ", 2)[1:]) for line in lines if line.startswith(kind)]
