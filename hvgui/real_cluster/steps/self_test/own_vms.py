"""The test's folder and VMs. It runs own_vms.ps1, which asks Hyper-V directly and not through hvgui's readings."""

import re
import secrets
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path, PureWindowsPath

import msgspec

from hvgui.exchange.inventory.collector import (
    ScriptError,
    console_text,
    end_process,
    powershell_command,
    script_error,
    start_process,
    with_all_obstacles,
)
from hvgui.exchange.recording.step_records import RealStepKind, StepGoal
from hvgui.real_cluster.steps.self_test.empty_disc import empty_disc
from hvgui.shipped import shipped_file

THIS_COMPUTER = "localhost"
SHIPPED_SCRIPT = "self_test/own_vms.ps1"
TEST_NOTES = "A test of hvgui.\nIt's removed afterward."
_LONGEST_SECONDS = 900
_ID_OF_CMDLET_ERROR = re.compile(r"(HRESULT )?[A-Za-z0-9.]+,[A-Za-z0-9.-]+|[A-Za-z]+Exception", re.ASCII)


class SelfTestError(Exception):
    """The test can't go on. The message may contain names, so the report only gets the `code` and the `error_id`."""

    def __init__(self, code: str, message: str, error_id: str = "") -> None:
        super().__init__(message)
        self.code = code
        self.error_id = error_id


def nameless_error_id(error_id: str) -> str:
    """Return PowerShell's ID of an error, or an empty text for that of a `throw`, which is its message."""
    return error_id if _ID_OF_CMDLET_ERROR.fullmatch(error_id) else ""


class Computer(msgspec.Struct, frozen=True):
    """What decides whether the test can run here, and the versions for its report."""

    has_cluster_service: bool
    has_hyper_v: bool
    has_rights: bool
    has_parent_folder: bool
    windows: str
    free_memory_bytes: int
    free_space_bytes: int
    is_system_drive: bool
    is_server: bool = False
    powershell: str = ""
    hyper_v_module: str = ""
    language: str = ""


class DiskFacts(msgspec.Struct, frozen=True):
    """What Hyper-V says about a disk."""

    path: str
    slot: str
    size_bytes: int


class VmFacts(msgspec.Struct, frozen=True):
    """What Hyper-V's cmdlets say about one of the test's VMs."""

    id: str
    name: str
    state: str
    uptime_ms: int
    generation: int
    processors: int
    is_dynamic: bool
    startup_bytes: int
    minimum_bytes: int
    maximum_bytes: int
    start_action: str
    start_delay_seconds: int
    vlans: tuple[int, ...]
    """One for each network adapter."""
    connected_adapters: int
    discs: int
    checkpoints: int
    """Without the automatic ones."""
    automatic_checkpoints: int
    disks: tuple[DiskFacts, ...]
    has_automatic_setting: bool = True
    """Whether this release of Windows has automatic checkpoints at all."""
    notes: str = ""
    configuration_folder: str = ""
    checkpoint_type: str = ""
    boot_entries: tuple[str, ...] = ()
    """The kind of each entry of its firmware."""


class _Answer(msgspec.Struct, frozen=True):
    id: str = ""
    vms: tuple[VmFacts, ...] = ()
    left: tuple[str, ...] = ()
    error: str = ""
    error_id: str = ""


class OwnVms:
    """A folder that doesn't exist yet, the VM that the test puts into it, that VM's three copies, and a new VM."""

    def __init__(self, parent: str) -> None:
        self.name = f"hvgui-check-{secrets.token_hex(8)}"
        self.second_name = f"{self.name}-renamed"
        self.import_name = f"{self.name}-import"
        self.copy_name = f"{self.name}-copy"
        self.live_copy_name = f"{self.name}-live"
        self.new_name = f"{self.name}-new"
        self.folder = str(PureWindowsPath(parent, self.name))
        self.export_folder = f"{self.folder}\\export\\{self.name}"
        self.moved_folder = f"{self.folder}\\moved"
        self.disc = f"{self.folder}\\empty.iso"
        self.vm_id = ""
        """The ID that New-VM has returned, in lower case."""
        self.imported_id = ""
        """That of the imported VM, once Hyper-V has listed it in the folder. The test deletes no other VM by a step."""
        self._has_folder = False

    def contains(self, path: str) -> bool:
        """Return whether a path is in the folder."""
        given = PureWindowsPath(path)
        return ".." not in given.parts and given.is_relative_to(self.folder)

    def covers(self, goal: StepGoal) -> bool:
        """Return whether a step only changes the test's VM, or makes one of the others, and stays in its folder."""
        if not self.vm_id or not all(map(self.contains, goal.paths)):
            return False
        if goal.kind is RealStepKind.IMPORT:
            return goal.name == self.import_name and bool(goal.paths)
        if goal.kind is RealStepKind.DELETE_VM:
            return bool(self.imported_id) and goal.vm == self.imported_id
        if goal.kind is RealStepKind.NEW_VM:
            return goal.name == self.new_name and bool(goal.paths)
        if goal.kind is RealStepKind.COPY:
            has_own_name = goal.name in (self.copy_name, self.live_copy_name)
            return goal.original == self.vm_id and has_own_name and bool(goal.paths)
        return goal.vm == self.vm_id

    def inspect(self) -> Computer:
        """Look at this computer. Nothing is changed."""
        return self._run("inspect", Computer)

    def create(self) -> None:
        """Create the folder, an ISO file, the VM and its export."""
        self._run("reserve", _Answer)
        self._has_folder = True
        with tempfile.TemporaryDirectory(prefix="hvgui-", ignore_cleanup_errors=True) as folder:
            disc = Path(folder, "empty.iso")
            disc.write_bytes(empty_disc())
            self.vm_id = self._run("create", _Answer, "-Disc", str(disc)).id.lower()

    def read(self) -> VmFacts:
        """Return what Hyper-V says about the first VM."""
        for vm in self._run("read", _Answer).vms:
            if vm.id.lower() == self.vm_id:
                return vm
        raise SelfTestError("vm-not-found", f"Hyper-V no longer lists the test's VM in {self.folder}.")

    def read_copy(self, name: str) -> VmFacts | None:
        """Return what Hyper-V says about a copy, whose ID only Hyper-V knows. None: it doesn't exist."""
        return next((vm for vm in self._run("read", _Answer).vms if vm.name == name), None)

    def start(self) -> None:
        """Start the first VM, for a step that needs it running."""
        self._run("start", _Answer, "-Id", self.vm_id)

    def take_checkpoint(self) -> None:
        """Take a checkpoint of the first VM, for a step that needs one."""
        self._run("checkpoint", _Answer, "-Id", self.vm_id)

    def remove(self) -> tuple[str, ...]:
        """Remove the VMs and the folder, if it was created here. Returns a sentence on each thing that is left."""
        if not self._has_folder:
            return ()
        return self._run("remove", _Answer).left

    def _run[T](self, action: str, kind: type[T], *more: str) -> T:
        script = shipped_file(SHIPPED_SCRIPT)
        output, errors = run_script(script, ("-Action", action, "-Folder", self.folder, *more))
        lines = [line for line in output.splitlines() if line.startswith(b"{")]
        if lines:
            answer = msgspec.json.decode(lines[-1], type=_Answer)
        else:
            words = console_text(errors or output) or "It has ended without an answer."
            unstarted = ScriptError(words, script_error(THIS_COMPUTER, 1, words, "").obstacle)
            answer = _Answer(error=str(with_all_obstacles(THIS_COMPUTER, unstarted)))
        if answer.error or answer.error_id:
            message = f"PowerShell failed at '{action}': {' '.join(answer.error.split())}"
            raise SelfTestError(f"{action}-failed", message, nameless_error_id(answer.error_id))
        return msgspec.json.decode(lines[-1], type=kind)


def run_script(script: Path, arguments: Sequence[str]) -> tuple[bytes, bytes]:
    """Run a script on this computer, and return its output and its errors."""
    command = [*powershell_command(THIS_COMPUTER), "-File", str(script), *arguments]
    # Ctrl+C doesn't reach this process, so an action is never cut in half.
    process = start_process(command, subprocess.DEVNULL, subprocess.PIPE, subprocess.PIPE)
    with process:
        try:
            return process.communicate(timeout=_LONGEST_SECONDS)
        except subprocess.TimeoutExpired:
            end_process(process)
            raise SelfTestError("hyper-v-hangs", "Hyper-V hasn't answered in 15 minutes.") from None
