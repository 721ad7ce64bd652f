"""Runs the collector in PowerShell on mocks for Windows, without contacting another computer."""

import os
import subprocess
from pathlib import Path

import pytest

from hvgui.shipped import shipped_file
from tests.harness.powershell.program import COMMAND, POWERSHELL, WHY_NOT, isolated, quotable

COLLECTOR = quotable(shipped_file("collector/Collect-HvguiInventory.ps1"))
MOCKS = quotable(Path(__file__).parents[2] / "exchange" / "data" / "cluster_mocks.ps1")
"""OFFICE, where much is old or broken."""
MEASURED_MOCKS = MOCKS.with_name("measured_mocks.ps1")
"""PLANT, which is healthy and whose load is known."""
QUIET = {
    "NO_COLOR": "1",
    "POWERSHELL_TELEMETRY_OPTOUT": "1",
    "POWERSHELL_UPDATECHECK": "Off",
    # A run is too short to gain from .NET optimizing its code, or compiling it a second time.
    "DOTNET_JITMinOpts": "1",
    "DOTNET_TieredPGO": "0",
    "DOTNET_TC_CallCountingDelayMs": "100000",
    # Both slow down the start, which is most of a run.
    "DOTNET_EnableWriteXorExecute": "0",
    "DOTNET_gcConcurrent": "0",
}
needs_powershell = pytest.mark.skipif(not POWERSHELL, reason=WHY_NOT)


def run(command: str, **environment: str) -> subprocess.CompletedProcess[str]:
    """Run a line of PowerShell."""
    return run_with(["-Command", command], **environment)


def run_with(options: list[str], **environment: str) -> subprocess.CompletedProcess[str]:
    """Run PowerShell with these options."""
    arguments = [*COMMAND, *options]
    variables = os.environ | isolated(QUIET | environment)
    return subprocess.run(arguments, capture_output=True, errors="replace", timeout=300, check=False, env=variables)


def module(folder: Path, functions: str, version: str = "", more: str = "", mocks: Path = MOCKS) -> None:
    """Write a module of mocks, with a manifest if it has a version."""
    folder.mkdir(parents=True)
    name = folder.parent.name if version else folder.name
    text = f". '{mocks}'\n{more}\nExport-ModuleMember -Function {functions}\n"
    (folder / f"{name}.psm1").write_text(text, encoding="utf-8")
    if version:
        exported = ", ".join(f"'{function}'" for function in functions.split(", "))
        manifest = f"@{{ ModuleVersion = '{version}'; RootModule = '{name}.psm1'; FunctionsToExport = {exported} }}"
        (folder / f"{name}.psd1").write_text(manifest, encoding="utf-8")
