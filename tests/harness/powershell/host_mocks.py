"""Lets PowerShell play one host without a cluster, WinRM or the cluster module: see mock_host.ps1."""

import json
from pathlib import Path
from typing import Any

from tests.harness.inventories.collector_runs import module
from tests.harness.powershell.program import quotable

HOST_MOCKS = quotable(Path(__file__).with_name("mock_host.ps1"))
"""A script's session must dot-source it, and have the folder of `host_modules` as its PSModulePath."""


def host_modules(folder: Path) -> str:
    """Write the module Hyper-V into a folder, and return the search path for modules."""
    module(folder / "modules" / "Hyper-V", "Get-V*", mocks=HOST_MOCKS)
    return str(folder / "modules")


def host_variables(folder: Path, inventory: dict[str, Any], condition: str = "", at: str = "") -> dict[str, str]:
    """Return the environment in which the mocks play a host. `at` is the script's computer, if it's another."""
    folder.mkdir(exist_ok=True)
    (folder / "state.json").write_text(json.dumps(inventory), encoding="utf-8")
    (folder / "calls.txt").touch()
    return {
        "COMPUTERNAME": at or inventory["hosts"][0]["ComputerName"],
        "HOST_INVENTORY": str(folder / "state.json"),
        "HOST_CALLS": str(folder / "calls.txt"),
        "HOST_CONDITION": condition,
    }


def protocols_used(folder: Path) -> list[str]:
    """Return Local, RPC or WinRM for each query so far."""
    return [line.split()[0] for line in (folder / "calls.txt").read_text(encoding="utf-8").splitlines()]
