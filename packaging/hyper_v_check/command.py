"""The course of check_hyper_v.py: it looks, asks, creates, checks, removes, and writes the report."""

from __future__ import annotations

import argparse
import contextlib
import json
import re
import signal
import sys
import tempfile
from collections.abc import Callable, Iterator
from dataclasses import asdict, dataclass, field
from datetime import datetime
from pathlib import Path

from hvgui import __version__
from hvgui.cluster.rules.storage.node_drives import SYSTEM_DRIVE_RESERVE_BYTES
from hvgui.cluster.values.units import GIB, format_bytes
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.lab.messages.errors import LabError
from hyper_v_check.followed_host import FollowedHost
from hyper_v_check.own_vms import CheckError, Computer, OwnVms
from hyper_v_check.stages import differences, stages, values_of_hyper_v

NEEDED_MEMORY_BYTES = 2 * GIB
"""The VM takes at most 512 MB. The rest is for hvgui's PowerShell processes, and for the computer's own work."""
NEEDED_SPACE_BYTES = GIB
_PLAIN_FOLDER = re.compile(r"[A-Za-z]:\\[^\[\]*?`]*")
"""Hyper-V's cmdlets take some characters for wildcards."""
_NOT_TRIED = 2


@dataclass
class Report:
    """What is written at the end. It has numbers and codes, but no text from Windows, which could contain names."""

    hvgui: str
    windows: str
    is_ok: bool = False
    stages: list[dict[str, object]] = field(default_factory=list)
    stopped_by: str = ""
    failed_queries: list[str] = field(default_factory=list)
    is_all_removed: bool = False


def run_command(arguments: list[str], usage: str) -> int:
    """Run the check, and return the exit code."""
    options = _parser(usage).parse_args(arguments)
    own = OwnVms(options.folder)
    try:
        if not _PLAIN_FOLDER.fullmatch(own.folder) or not own.contains(own.folder):
            raise CheckError("folder", "This needs Windows, and a plain --folder on a drive, such as D:\\Temp.")
        computer = own.inspect()
        if reason := why_not_here(computer):
            raise CheckError("refused", reason)
        if not options.yes and not _is_confirmed(own):
            raise CheckError("not-confirmed", "The check wasn't confirmed.")
        # Opened now, so that it can't fail at the end. An existing file stays as it is.
        report_file = options.report.open("x", encoding="utf-8")
    except (CheckError, InventoryError, OSError) as error:
        print(f"Nothing was changed. {error}", file=sys.stderr)
        return _NOT_TRIED
    report = Report(__version__, computer.windows)
    with report_file, _deferred_signals() as raise_if_stopped:
        _check_and_remove(own, report, raise_if_stopped)
        json.dump(asdict(report), report_file, indent=2)
    print(f"The check has {'passed' if report.is_ok else 'failed'}. Its report is {options.report}.")
    return 0 if report.is_ok else 1


def _parser(usage: str) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=usage, formatter_class=argparse.RawDescriptionHelpFormatter)
    # Resolved, because Windows may give the temporary folder with short names, which Hyper-V would spell out.
    temporary = str(Path(tempfile.gettempdir()).resolve())
    report = Path(f"hyper-v-check-{datetime.now().astimezone():%Y-%m-%d-%H%M%S}.json")
    parser.add_argument("--folder", type=_resolved, default=temporary, help="where the new folder is created")
    parser.add_argument("--report", type=Path, default=report, metavar="FILE", help="a file that doesn't exist yet")
    parser.add_argument("--yes", action="store_true", help="don't ask")
    return parser


def _resolved(folder: str) -> str:
    path = Path(folder)
    return str(path.resolve()) if path.is_dir() else folder


def why_not_here(computer: Computer) -> str:
    """Return why the check doesn't run on a computer, or nothing."""
    if computer.has_cluster_service:
        return "This computer has the Cluster service, so it may be a node. Use a computer without a cluster."
    if not computer.has_hyper_v:
        return "Hyper-V isn't installed on this computer."
    if not computer.has_rights:
        return "Hyper-V's cmdlets don't answer. Join the group Hyper-V Administrators, or use Run as administrator."
    return _why_no_room(computer)


def _why_no_room(computer: Computer) -> str:
    needed_bytes = NEEDED_SPACE_BYTES
    if computer.is_system_drive:
        needed_bytes += SYSTEM_DRIVE_RESERVE_BYTES
    if not computer.has_parent_folder:
        return "That --folder doesn't exist. Enter one that does."
    if computer.free_memory_bytes < NEEDED_MEMORY_BYTES:
        return f"The check needs {format_bytes(NEEDED_MEMORY_BYTES)} of free memory. Close some programs."
    if computer.free_space_bytes < needed_bytes:
        return f"The check needs {format_bytes(needed_bytes)} of free space on that drive. Use another --folder."
    return ""


def _is_confirmed(own: OwnVms) -> bool:
    print(f"This creates the folder {own.folder} with two tiny VMs, starts one of them, and removes all of it again.")
    try:
        return input("Type yes to begin: ").strip().lower() == "yes"
    except (EOFError, KeyboardInterrupt):
        return False


@contextlib.contextmanager
def _deferred_signals() -> Iterator[Callable[[], None]]:
    """Let signals only end the waits, so that not even a second Ctrl+C can interrupt the cleanup."""
    received: list[int] = []

    def raise_if_stopped() -> None:
        if received:
            raise CheckError("interrupted", "The check was interrupted.")

    numbers = [getattr(signal, name) for name in ("SIGINT", "SIGTERM", "SIGBREAK") if hasattr(signal, name)]
    before = {number: signal.signal(number, lambda number, _: received.append(number)) for number in numbers}
    try:
        yield raise_if_stopped
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)


def _check_and_remove(own: OwnVms, report: Report, raise_if_stopped: Callable[[], None]) -> None:
    left: list[str] = []
    try:
        own.create()
        with tempfile.TemporaryDirectory(prefix="hvgui-", ignore_cleanup_errors=True) as folder:
            host = FollowedHost(own, Path(folder) / "check.hvrec", raise_if_stopped)
            try:
                _run_stages(own, host, report)
            finally:
                if not host.close():
                    left.append("A step's script is still running, and may create more.")
                report.failed_queries = sorted(host.failed_queries)
    except Exception as error:  # noqa: BLE001 - whatever it is, the report tells it
        report.stopped_by = error.code if isinstance(error, CheckError) else type(error).__name__
        is_expected = isinstance(error, CheckError | LabError | InventoryError)
        print(error if is_expected else repr(error), file=sys.stderr)
    finally:
        left += _remove(own)
    for sentence in left:
        print(f"Left behind: {sentence}", file=sys.stderr)
    report.is_all_removed = not left
    has_differences = any(stage["differences"] for stage in report.stages)
    report.is_ok = report.is_all_removed and not report.stopped_by and not has_differences


def _run_stages(own: OwnVms, host: FollowedHost, report: Report) -> None:
    vm_id = own.read(own.name).id
    host.connect()
    for stage in stages(own, host.read_vm):
        print(f"{stage.title}...", flush=True)
        if stage.request is not None:
            host.carry_out(stage.request, vm_id, {"ExportFolder": own.export_folder})
        shown = host.read_vm(stage.named)
        real = own.read(stage.named)
        found = differences(stage, real, shown)
        report.stages.append({"title": stage.title, "hyper_v": values_of_hyper_v(real), "differences": found})
        print(*(found or ["Hyper-V agrees."]), sep="\n")


def _remove(own: OwnVms) -> tuple[str, ...]:
    try:
        return own.remove()
    except (CheckError, InventoryError) as error:
        return (f"Remove the folder {own.folder} and the VMs named {own.name} by hand. {error}",)
