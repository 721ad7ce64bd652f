"""Runs both scripts, with their parallel sessions, on mocks that count remote operations."""

import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from unittest.mock import patch

from hvgui.exchange.inventory import collector
from hvgui.real_cluster.powershell.script_process import ScriptProcess
from hvgui.real_cluster.powershell.source import PowerShellSource
from tests.harness.inventories.collector_runs import COLLECTOR, QUIET
from tests.harness.powershell.program import command_with

FIRST_VM = "aaaaaaaa-0000-4000-8000-000000000001"
"""It runs on HV1."""


class CountedCluster:
    """LARGE, with the nodes HV1, HV2 and so on. Nothing contacts another computer."""

    def __init__(self, folder: Path, nodes: int, vms: int, *, operation_ms: int = 0, silent: str = "") -> None:
        self._folder = folder
        text = Path(__file__).with_suffix(".ps1").read_text(encoding="ascii")
        shared, *sections = re.split(r"(?m)^#module (.+)\n", text)
        for name, body in zip(sections[::2], sections[1::2], strict=True):
            (folder / name).mkdir(parents=True)
            (folder / name / f"{name}.psm1").write_text(shared + body, encoding="ascii")
            exported = ",".join(map(repr, re.findall(r"(?m)^(?:function|filter) (\w+-\w+)", body)))
            manifest = f"@{{ ModuleVersion = '2.0'; RootModule = '{name}.psm1'; FunctionsToExport = {exported} }}"
            (folder / name / f"{name}.psd1").write_text(manifest, encoding="ascii")
        settings = {"FOLDER": folder, "NODES": nodes, "VMS": vms, "MS": operation_ms, "SILENT": silent}
        variables = {f"LARGE_{name}": str(value) for name, value in settings.items()}
        self._command = command_with(QUIET | variables | {"PSModulePath": str(folder)})

    @contextmanager
    def as_windows(self, collector_text: str = "") -> Iterator[None]:
        """Have hvgui run the collector, or another release's, on the mocks."""
        text = collector_text or COLLECTOR.read_text(encoding="ascii")
        # No module can replace these two in a parallel session, so the copy calls them by other names.
        text = text.replace("Invoke-Command ", "Invoke-Mock ").replace("Get-WmiObject", "Get-MockWmi")
        script = self._folder / COLLECTOR.name
        script.write_text(text, encoding="ascii")
        with (
            patch.object(collector, "powershell_command", lambda *_: self._command),
            patch.object(collector, "shipped_file", lambda _: script),
        ):
            yield

    def source(self) -> PowerShellSource:
        """Return a source to start within `as_windows`."""
        return PowerShellSource("LARGE", start_script=lambda on_output: ScriptProcess(self._command, on_output))

    def take_operations(self) -> list[list[str]]:
        """Return the operations of each session of the collector since the last call."""
        sessions = []
        for log in self._folder.glob("*.operations"):
            operations = log.read_text(encoding="ascii").split()
            if operations and "Get-CimInstance" not in operations:
                sessions.append(operations)
                log.unlink()
        return sessions
