"""Runs own_vms.ps1, which asks Hyper-V directly and not through hvgui."""

from __future__ import annotations

import secrets
import subprocess
from pathlib import Path, PureWindowsPath
from typing import TypeVar

import msgspec

from hvgui.exchange.inventory.collector import console_text, end_process, powershell_command, start_process

THIS_COMPUTER = "localhost"
_SCRIPT = Path(__file__).with_suffix(".ps1")
_LONGEST_SECONDS = 900
_T = TypeVar("_T")


class CheckError(Exception):
    """The check can't go on. The message may contain names, so the report only gets the `code`."""

    def __init__(self, code: str, message: str) -> None:
        super().__init__(message)
        self.code = code


class Computer(msgspec.Struct, frozen=True):
    """What decides whether the check can run here."""

    has_cluster_service: bool
    has_hyper_v: bool
    has_rights: bool
    has_parent_folder: bool
    windows: str
    free_memory_bytes: int
    free_space_bytes: int
    is_system_drive: bool


class DiskFacts(msgspec.Struct, frozen=True):
    """What Get-VHD says about a disk."""

    path: str
    size_bytes: int


class VmFacts(msgspec.Struct, frozen=True):
    """What Hyper-V's cmdlets say about one of the check's VMs."""

    id: str
    name: str
    state: str
    generation: int
    processors: int
    adapters: int
    is_dynamic: bool
    startup_bytes: int
    minimum_bytes: int
    maximum_bytes: int
    disks: tuple[DiskFacts, ...]


class _Answer(msgspec.Struct, frozen=True):
    vms: tuple[VmFacts, ...] = ()
    left: tuple[str, ...] = ()


class OwnVms:
    """A folder that doesn't exist yet, and the two VMs that the check puts into it."""

    def __init__(self, parent: str) -> None:
        self.name = f"hvgui-check-{secrets.token_hex(8)}"
        self.copy_name = f"{self.name}-copy"
        self.folder = str(PureWindowsPath(parent, self.name))
        self.export_folder = f"{self.folder}\\export\\{self.name}"
        self._has_folder = False

    def contains(self, path: str) -> bool:
        """Return whether a path is in the folder."""
        given = PureWindowsPath(path)
        return ".." not in given.parts and given.is_relative_to(self.folder)

    def inspect(self) -> Computer:
        """Look at this computer. Nothing is changed."""
        return self._run("inspect", Computer)

    def create(self) -> None:
        """Create the folder, the first VM and its export."""
        self._run("reserve", _Answer)
        self._has_folder = True
        self._run("create", _Answer)

    def read(self, name: str) -> VmFacts:
        """Return what Hyper-V says about one of the two VMs."""
        found = [vm for vm in self._run("read", _Answer).vms if vm.name == name]
        if len(found) != 1:
            raise CheckError("vm-not-found", f"Hyper-V lists {len(found)} VMs named {name} in {self.folder}.")
        return found[0]

    def remove(self) -> tuple[str, ...]:
        """Remove the VMs and the folder, if it was created here. Returns a sentence on each thing that is left."""
        if not self._has_folder:
            return ()
        return self._run("remove", _Answer).left

    def _run(self, action: str, kind: type[_T]) -> _T:
        arguments = [*powershell_command(THIS_COMPUTER), "-File", str(_SCRIPT)]
        arguments += ["-Action", action, "-Folder", self.folder]
        # Ctrl+C doesn't reach this process, so an action is never cut in half.
        process = start_process(arguments, subprocess.DEVNULL, subprocess.PIPE, subprocess.PIPE)
        with process:
            try:
                output, errors = process.communicate(timeout=_LONGEST_SECONDS)
            except subprocess.TimeoutExpired:
                end_process(process)
                raise CheckError(f"{action}-hangs", f"Hyper-V hasn't answered '{action}' in 15 minutes.") from None
        answers = [line for line in output.splitlines() if line.startswith(b"{")]
        if process.returncode or not answers:
            reason = " ".join(console_text(errors or output).split())
            raise CheckError(f"{action}-failed", f"PowerShell failed at '{action}': {reason}")
        return msgspec.json.decode(answers[-1], type=kind)
