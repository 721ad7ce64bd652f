"""Runs the PowerShell collector on a real cluster, with progress, cancellation and error messages."""

import contextlib
import enum
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import IO, NamedTuple

import msgspec

from hvgui.cluster.records.gaps import AccessBarrier
from hvgui.cluster.rules.knowledge.access_barriers import CURES, WORKGROUP_CURE, ReadTarget, cure_of
from hvgui.cluster.values.error_rows import FailureCause
from hvgui.cluster.values.error_table import RPC_UNAVAILABLE
from hvgui.cluster.values.windows_errors import code_text, codes_with_cause
from hvgui.cluster.values.windows_paths import is_on_share
from hvgui.exchange.files.atomic_write import write_files_atomically
from hvgui.exchange.files.dll_folder import without_own_dlls
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.inventory import own_rights
from hvgui.exchange.inventory.access_errors import account_sentence, target_named
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.inventory.powershell_setup import (
    COLLECT_ELSEWHERE_CURE,
    UNBLOCK_CURE,
    PowerShellSetup,
    SetupObstacle,
    SetupPart,
    describe_obstacles,
    parse_setup,
    setup_command,
)
from hvgui.shipped import shipped_file, shipped_folder

SCRIPT_NAME = "Collect-HvguiInventory.ps1"
USUAL_SAMPLE_SECONDS = 10
LONGEST_SAMPLE_SECONDS = 3_600
"""The limit, which the script has too. A sample is one average, so a longer one would hide the busy hours."""
WITHOUT_WINDOWS_POWERSHELL = "HVGUI_WITHOUT_WINDOWS_POWERSHELL"
"""While this environment variable is set, hvgui can't reach a real Hyper-V. Tests and the smoke test set it."""
_SILENT_MINUTES = 3
_SETUP_SECONDS = 20
_STARTED_SCRIPTS = ("collector/*.ps1", "self_test/*.ps1")
"""The shipped files that PowerShell runs where they are. hvgui only copies the text of the others."""
_FILE_NAME = "inventory.json"
_PART = re.compile(r"Part (?P<number>\d{1,6}): (?P<kind>cluster|node|configuration)")
_POLL_SECONDS = 0.1
_MOST_QUIET_POLLS = round(3_600 / _POLL_SECONDS)
"""The cluster's own cmdlets have no time limit. Polls are counted, so that this computer's sleep doesn't count."""
_LONGEST_NAME = 255
_COMPUTER = re.compile(r"[^\W_][\w.-]*|[0-9a-fA-F:]+", re.UNICODE)
_PROGRESS = re.compile(r"\s*[^\s(][^(]* \((?P<done>\d{1,6}) of (?P<whole>\d{1,6})( [a-z]+)?\)")
"""`HV1 (1 of 3): 12 VMs`, or `Measuring the load (4 of 10 seconds)`."""
_WINDOWS_WORDS = re.compile(r"Windows reported: [^\r\n\x1b]{1,700}")
"""Matches the line in which the collector quotes the Windows error that has stopped it."""
_INSTALL = "Install-WindowsFeature RSAT-Clustering-PowerShell, Hyper-V-PowerShell"


class ReadingObstacle(enum.Enum):
    """A known cause why a script can't read a cluster."""

    NO_POWERSHELL = enum.auto()
    SCRIPTS_BLOCKED = enum.auto()
    CONSTRAINED = enum.auto()
    NO_TOOLS = enum.auto()
    DENIED = enum.auto()
    NOT_FOUND = enum.auto()
    NO_HYPER_V = enum.auto()
    NO_HYPER_V_RIGHTS = enum.auto()

    @property
    def is_refusal(self) -> bool:
        """Return whether the account was refused, so that nothing may try again unasked."""
        return self in (ReadingObstacle.DENIED, ReadingObstacle.NO_HYPER_V_RIGHTS)


class ScriptError(InventoryError):
    """Raised if a script can't read a cluster. The message has the cause and the remedy."""

    def __init__(self, message: str, obstacle: ReadingObstacle | None = None, windows_words: str = "") -> None:
        super().__init__(f"{message} {windows_words}".rstrip())
        self.windows_words = windows_words
        self.obstacle = obstacle


class _ObstacleInfo(NamedTuple):
    """How to recognize an obstacle, and the message for it."""

    obstacle: ReadingObstacle
    exit_code: int
    """The collector's exit code for it, or 0 if it has none."""
    error_ids: str
    """A pattern for PowerShell's output without its spaces, because PowerShell wraps its lines anywhere.

    Empty: only the exit code tells it.
    """
    cause: str
    remedy: str


_OBSTACLES = (
    _ObstacleInfo(
        ReadingObstacle.SCRIPTS_BLOCKED,
        0,
        r"about_Execution_Policies|PSSecurityException"
        r"|ParentContainsErrorRecordException\+FullyQualifiedErrorId:UnauthorizedAccess(?!Exception)",
        "Can't read {cluster} because a group policy on this computer blocks PowerShell scripts.",
        f"It may only block downloaded ones. {UNBLOCK_CURE} If that doesn't help, run the collector on a computer "
        "where scripts are allowed, and open its file here.",
    ),
    _ObstacleInfo(
        ReadingObstacle.CONSTRAINED,
        7,
        r"ConstrainedLanguage|DotSourceNotSupported",
        "Can't read {cluster} because application control restricts PowerShell on this computer to constrained "
        "language, as Azure Local does by default.",
        COLLECT_ELSEWHERE_CURE,
    ),
    _ObstacleInfo(
        ReadingObstacle.NO_TOOLS,
        3,
        r"Modules_ModuleNotFound",
        "Can't read {cluster} because the management tools for failover clusters aren't installed on this computer.",
        f"To install them, run {_INSTALL} on a server. On a desktop, add the optional feature "
        "Rsat.FailoverCluster.Management.Tools and the Windows feature Microsoft-Hyper-V-Management-PowerShell.",
    ),
    _ObstacleInfo(
        ReadingObstacle.DENIED,
        5,
        "|".join(("ClusterAccessDenied", "PermissionDenied", *map(code_text, codes_with_cause(FailureCause.DENIED)))),
        "Can't read {cluster} because access was denied.",
        f"{CURES[AccessBarrier.DENIED]} For a host without a cluster, you can also run hvgui on that host as a member "
        f"of Hyper-V Administrators. {WORKGROUP_CURE}",
    ),
    _ObstacleInfo(
        ReadingObstacle.NOT_FOUND,
        4,
        f"ClusterRpcConnection|{code_text(RPC_UNAVAILABLE)}",
        "Can't read {cluster} because no cluster or host with that name is responding.",
        "Check the name, or enter the name of one of its nodes. Allow RPC through the firewall: TCP port 135 and the "
        "dynamic ports.",
    ),
    _ObstacleInfo(
        ReadingObstacle.NO_HYPER_V,
        8,
        "",
        "Can't read {cluster} because Hyper-V isn't installed there.",
        "Turn on the Windows feature or server role Hyper-V, or enter the name of another host or of a cluster.",
    ),
    _ObstacleInfo(
        ReadingObstacle.NO_HYPER_V_RIGHTS,
        9,
        "",
        "Can't read {cluster} because your account has no rights to Hyper-V there.",
        "Add it to the group Hyper-V Administrators on that computer and sign in again, or start hvgui with Run as "
        "administrator.",
    ),
)
_BARRIERS = {ReadingObstacle.DENIED: AccessBarrier.DENIED, ReadingObstacle.NOT_FOUND: AccessBarrier.NO_RPC}
"""The obstacles whose remedy depends on what is read."""
_OBSTACLE_OF_PART = {
    SetupPart.POLICY: ReadingObstacle.SCRIPTS_BLOCKED,
    SetupPart.DOWNLOAD_MARK: ReadingObstacle.SCRIPTS_BLOCKED,
    SetupPart.LANGUAGE: ReadingObstacle.CONSTRAINED,
    SetupPart.ELEVATION: ReadingObstacle.NO_HYPER_V_RIGHTS,
    SetupPart.CLUSTER_TOOLS: ReadingObstacle.NO_TOOLS,
}


class CollectorOptions(msgspec.Struct, frozen=True):
    """What the collector measures in addition to the configuration."""

    sample_seconds: int = USUAL_SAMPLE_SECONDS
    """How long the collector measures the load. With 0, it doesn't."""
    reads_history: bool = True
    """Whether the collector reads the performance history, and the event logs."""
    in_parts: bool = False
    """Whether the cluster and each node come as soon as they are read, and a silent node is given up sooner."""
    only_node: str = ""
    only_vms: tuple[str, ...] = ()
    """The IDs of VMs on `only_node`, if nothing else is to be read."""

    def arguments(self) -> list[str]:
        """Return the script's arguments for the options that aren't its defaults. Raises InventoryError."""
        if self.only_vms:
            return ["-OnlyNode", checked_name(self.only_node), "-OnlyVms", ",".join(map(checked_name, self.only_vms))]
        arguments = []
        if self.sample_seconds != USUAL_SAMPLE_SECONDS:
            arguments += ["-SampleSeconds", str(self.sample_seconds)]
        if not self.reads_history:
            arguments.append("-WithoutHistory")
        if self.in_parts:
            arguments += ["-InParts", "-NodeMinutes", str(_SILENT_MINUTES)]
        return arguments


USUAL_OPTIONS = CollectorOptions()


class PartKind(enum.Enum):
    """The kinds of partial inventories that the collector writes while it runs, with `in_parts`."""

    CLUSTER = "cluster"
    NODE = "node"
    CONFIGURATION = "configuration"
    """Everything but the logs and the history."""


class CollectorStep(msgspec.Struct, frozen=True):
    """The collector's progress: how much of its current part is done, of how much, and its last line of output."""

    done: int
    whole: int
    text: str
    parts: tuple[tuple[PartKind, bytes], ...] = ()
    """The inventories that the collector has written since the step before."""


OnCollectorStep = Callable[[CollectorStep], None]
"""Called several times a second with the progress. An error that it raises stops the collector."""


def find_powershell(variables: Mapping[str, str] = os.environ, system: str = sys.platform) -> str | None:
    """Return the path of Windows PowerShell, or None on a computer without it.

    PowerShell 7 can't load the old modules.
    """
    if system != "win32":
        return shutil.which("powershell")
    if variables.get(WITHOUT_WINDOWS_POWERSHELL):
        return None
    # A search would begin in the current folder, where anyone may have put a powershell.exe.
    windows = Path(variables.get("SYSTEMROOT", "C:\\Windows"))
    program = windows / "System32" / "WindowsPowerShell" / "v1.0" / "powershell.exe"
    return str(program) if program.is_file() else None


def collector_command_line(cluster: str, options: CollectorOptions = USUAL_OPTIONS) -> str:
    """Return the command that runs the collector by hand in its own folder.

    Raises InventoryError for an invalid name.
    """
    about = ["-Cluster", checked_name(cluster)] if cluster else []
    return " ".join(["powershell -ExecutionPolicy Bypass -File", SCRIPT_NAME, *about, *options.arguments()])


def collect(cluster: str, path: Path, told: OnCollectorStep, options: CollectorOptions = USUAL_OPTIONS) -> None:
    """Collect the inventory of a cluster into a new file. `cluster` is its name, a node's, or a host's.

    Raises InventoryError with a one-sentence message on failure. No file is left then, or if `told` raises.
    """
    name = checked_name(cluster)
    command = powershell_command(name, options)
    with tempfile.TemporaryDirectory(prefix="hvgui-") as folder:
        written = Path(folder) / _FILE_NAME
        arguments = [*command, "-File", str(shipped_file(f"collector/{SCRIPT_NAME}"))]
        arguments += ["-Cluster", name, "-OutFile", str(written), "-Force", *options.arguments()]
        code, output = _run(arguments, Path(folder), told)
        if code or not written.is_file():
            remedy = "Run the collector on a node, or on the host."
            if target_named(name) is ReadTarget.THIS_COMPUTER:
                remedy = "Check whether security software on this computer ends PowerShell."
            unexplained = f"without writing an inventory. {remedy}"
            raise with_all_obstacles(name, script_error(name, code, output, unexplained))
        try:
            # A moved file would keep the rights of the temporary folder. After elevation, those shut out the user.
            write_files_atomically({path: written.read_bytes()}, Privacy.PRIVATE)
        except OSError as error:
            why = (error.strerror or str(error)).lower()
            raise InventoryError(f"The inventory can't be written to {path}: {why}. Select another folder.") from None


def powershell_command(cluster: str, options: CollectorOptions = USUAL_OPTIONS) -> list[str]:
    """Return the command that runs a script in Windows PowerShell, up to `-File`. Raises ScriptError without one."""
    program = find_powershell()
    if program is None:
        place = "a node of the cluster"
        if target_named(cluster) is ReadTarget.THIS_COMPUTER:
            place = "a Windows computer with Hyper-V"
        raise ScriptError(
            f"Can't read {cluster} because Windows PowerShell isn't available on this computer. On {place}, "
            f"run: {collector_command_line(cluster, options)}",
            ReadingObstacle.NO_POWERSHELL,
        )
    return [program, "-NoProfile", "-NonInteractive", "-ExecutionPolicy", "Bypass"]


def read_setup() -> PowerShellSetup | None:
    """Ask Windows PowerShell how it's set up, with one command that needs no file. None: it doesn't tell."""
    paths = [str(path) for pattern in _STARTED_SCRIPTS for path in sorted(shipped_folder().glob(pattern))]
    try:
        arguments = [*powershell_command("localhost"), "-Command", setup_command(paths)]
        process = start_process(arguments, subprocess.DEVNULL, subprocess.PIPE, subprocess.DEVNULL)
    except ScriptError:
        return None
    with process:
        try:
            setup = parse_setup(console_text(process.communicate(timeout=_SETUP_SECONDS)[0]))
        except subprocess.TimeoutExpired:
            return None
        finally:
            end_process(process)
    if setup is None:
        return None
    return msgspec.structs.replace(
        setup,
        is_elevated=own_rights.is_elevated(),
        is_hyper_v_administrator=bool(own_rights.is_hyper_v_administrator()),
        is_on_share=is_on_share(str(shipped_folder())),
    )


def explains(obstacles: Sequence[SetupObstacle], error: ScriptError) -> bool:
    """Return whether the cause of a script's error is among the obstacles on this computer."""
    certain = [obstacle for obstacle in obstacles if obstacle.is_certain]
    if any(obstacle.blocks_script_files for obstacle in certain):
        return True
    return error.obstacle is not None and error.obstacle in (_OBSTACLE_OF_PART.get(one.part) for one in certain)


def find_obstacles_of(error: ScriptError, setup: PowerShellSetup, target: ReadTarget) -> list[SetupObstacle]:
    """Return the obstacles on this computer, without a possible cause that the script's error has already proven."""
    obstacles = setup.find_obstacles(target)
    if error.obstacle is ReadingObstacle.CONSTRAINED:
        return [obstacle for obstacle in obstacles if obstacle.part is not SetupPart.LANGUAGE]
    return list(obstacles)


def with_all_obstacles(cluster: str, error: ScriptError) -> ScriptError:
    """Return the error of a script that couldn't start, with every obstacle on this computer and its cure."""
    if error.obstacle not in (None, *_OBSTACLE_OF_PART.values()) or (setup := read_setup()) is None:
        return error
    obstacles = find_obstacles_of(error, setup, target_named(cluster))
    certain_count = sum(obstacle.is_certain for obstacle in obstacles)
    if explains(obstacles, error):
        count = "an obstacle" if certain_count == 1 else f"{certain_count} obstacles"
        message = f"Can't read {cluster} because of {count} on this computer. {describe_obstacles(obstacles)}"
        return ScriptError(message, error.obstacle or _OBSTACLE_OF_PART[obstacles[0].part], error.windows_words)
    if certain_count and error.obstacle is not None:
        return ScriptError(f"{error} There is more to cure: {describe_obstacles(obstacles)}", error.obstacle)
    if possible := [obstacle for obstacle in obstacles if not obstacle.is_certain]:
        return ScriptError(f"{error} {describe_obstacles(possible)}", error.obstacle, error.windows_words)
    return error


def checked_name(cluster: str) -> str:
    """Return the name of a cluster or node without surrounding spaces. Raises InventoryError for an invalid name."""
    name = cluster.strip()
    if not name:
        raise InventoryError("Enter the name of the cluster or of one of its nodes.")
    if len(name) > _LONGEST_NAME or not _COMPUTER.fullmatch(name):
        short_name = " ".join(name[:60].split())
        raise InventoryError(f"'{short_name}' isn't a valid cluster name. Use letters, digits, hyphens and periods.")
    return name


def _run(arguments: list[str], folder: Path, on_step: OnCollectorStep) -> tuple[int, str]:
    """Run a command, and return its exit code and error output. Output goes into files, so no pipe can fill up."""
    output = folder / "output"
    errors = folder / "errors"
    with output.open("wb") as to_output, errors.open("wb") as to_errors:
        process = start_process(arguments, subprocess.DEVNULL, to_output, to_errors)
        with process:
            try:
                _report_progress(process, output, on_step)
            finally:
                end_process(process)
    return process.returncode, f"{_read_console_text(errors)}\n{_read_console_text(output)}"


@without_own_dlls()
def start_process(
    arguments: Sequence[str], stdin: int, stdout: int | IO[bytes], stderr: int | IO[bytes]
) -> subprocess.Popen[bytes]:
    """Start PowerShell without a window. Raises ScriptError."""
    try:
        return subprocess.Popen(  # noqa: S603  names were checked, and no shell reads them
            arguments,
            stdin=stdin,
            stdout=stdout,
            stderr=stderr,
            # If hvgui was started from PowerShell 7, this points to its modules, which Windows PowerShell can't load.
            env={name: value for name, value in os.environ.items() if name.upper() != "PSMODULEPATH"},
            start_new_session=True,
            creationflags=getattr(subprocess, "CREATE_NO_WINDOW", 0),
        )
    except OSError as error:
        message = f"Can't start Windows PowerShell: {error.strerror or error}."
        raise ScriptError(message, ReadingObstacle.NO_POWERSHELL) from None


def _report_progress(process: subprocess.Popen[bytes], output: Path, on_step: OnCollectorStep) -> None:
    """Report the progress until the collector has ended. Raises InventoryError if it says nothing for an hour."""
    step = CollectorStep(0, 0, "")
    is_over = False
    reported_part_count = 0
    line_count = 0
    quiet_poll_count = 0
    while not is_over:
        is_over = process.poll() is not None
        lines = _read_console_text(output).splitlines()
        quiet_poll_count = quiet_poll_count + 1 if len(lines) == line_count else 0
        line_count = len(lines)
        if quiet_poll_count > _MOST_QUIET_POLLS and not is_over:
            raise InventoryError("The collector was stopped after an hour without progress. Check the Cluster service.")
        step = _latest_step(lines, step)
        parts = []
        for announced in list(filter(None, map(_PART.fullmatch, lines)))[reported_part_count:]:
            content = output.with_name(f"{_FILE_NAME}.{announced['number']}").read_bytes()
            parts.append((PartKind(announced["kind"]), content))
        reported_part_count += len(parts)
        on_step(msgspec.structs.replace(step, parts=tuple(parts)))
        if not is_over:
            time.sleep(_POLL_SECONDS)


def _latest_step(lines: list[str], step: CollectorStep) -> CollectorStep:
    for line in lines:
        match = _PROGRESS.match(line)
        if match is not None:
            step = CollectorStep(int(match["done"]), int(match["whole"]), line.strip())
        elif line.strip():
            step = CollectorStep(step.done, step.whole, line.strip())
    return step


def end_process(process: subprocess.Popen[bytes]) -> None:
    """Stop PowerShell and all processes that it has started."""
    if process.poll() is not None:
        return
    if sys.platform == "win32":
        process.kill()
    else:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
    process.wait()


def _read_console_text(path: Path) -> str:
    return console_text(path.read_bytes())


def console_text(data: bytes) -> str:
    """Return the text that PowerShell wrote, which usually is in the console's code page."""
    try:
        return data.decode("utf-8")
    except UnicodeDecodeError:
        return data.decode("oem" if sys.platform == "win32" else "cp1252", "replace")


def obstacle_error(cluster: str, obstacle: ReadingObstacle, windows_words: str = "") -> ScriptError:
    """Return the error for an obstacle that a running PowerShell has met."""
    cause, remedy = cause_and_remedy(cluster, obstacle, target_named(cluster))
    account = account_sentence() if obstacle.is_refusal else ""
    return ScriptError(" ".join(filter(None, (cause, account, remedy))), obstacle, windows_words)


def cause_and_remedy(cluster: str, obstacle: ReadingObstacle, target: ReadTarget) -> tuple[str, str]:
    """Return the two parts of an obstacle's message."""
    reason = next(reason for reason in _OBSTACLES if reason.obstacle is obstacle)
    cause = reason.cause.format(cluster=cluster)
    if target is ReadTarget.CLUSTER or obstacle not in _BARRIERS:
        return cause, reason.remedy
    if obstacle is ReadingObstacle.NOT_FOUND:
        cause = f"Can't read {cluster} because its WMI doesn't answer."
    return cause, cure_of(_BARRIERS[obstacle], target)


def script_error(cluster: str, code: int, output: str, unexplained: str) -> ScriptError:
    """Return why a script has ended, from its exit code and output. `unexplained` ends the message if neither tells."""
    squeezed = re.sub(r"\s+", "", output)
    by_code = (reason.obstacle for reason in _OBSTACLES if reason.exit_code and reason.exit_code == code)
    with_signs = (reason for reason in _OBSTACLES if reason.error_ids)
    by_signs = (reason.obstacle for reason in with_signs if re.search(reason.error_ids, squeezed, re.IGNORECASE))
    obstacle = next(by_code, None) or next(by_signs, None)
    if obstacle is not None:
        return obstacle_error(cluster, obstacle, " ".join(_WINDOWS_WORDS.findall(output)))
    line = next(_lines_for_people(output), "")
    if not line:
        return ScriptError(f"Can't read {cluster}: PowerShell exited with code {code} {unexplained}")
    return ScriptError(f"Can't read {cluster}: {line.rstrip('.')}.")


def _lines_for_people(output: str) -> Iterator[str]:
    """Yield the lines of PowerShell's output that aren't progress or the position of an error."""
    for line in output.splitlines():
        text = line.strip()
        is_technical = text.startswith(("At ", "+ ", "#<", "<Objs", "Collecting ", "Part "))
        if text and not is_technical and not _PROGRESS.match(line):
            yield text[:300]
