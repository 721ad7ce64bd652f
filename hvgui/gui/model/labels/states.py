"""The names and icons of states, phases and tasks, and the formatting of single values."""

import math
from collections.abc import Sequence
from typing import TYPE_CHECKING

from hvgui.cluster.records.tasks import Phase, TaskKind, TaskState
from hvgui.cluster.records.vm_settings import WEEK_HOURS, CurveKind, LoadCurve
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.vms.dynamic_memory import MemoryStatus
from hvgui.cluster.values.units import format_bytes, format_rate, format_used_bytes
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.cluster.results.metrics import Column

VM_STATES = {
    VmState.OFF: "Off",
    VmState.STARTING: "Starting",
    VmState.RUNNING: "Running",
    VmState.PAUSED: "Paused",
    VmState.SAVING: "Saving",
    VmState.SAVED: "Saved",
    VmState.RESTORING: "Restoring",
    VmState.STOPPING: "Stopping",
    VmState.PAUSED_CRITICAL: "Paused-Critical",
    VmState.CRITICAL: "Critical",
}
TASK_KINDS = {
    TaskKind.LIVE_MIGRATION: "Live migration",
    TaskKind.QUICK_MIGRATION: "Quick migration",
    TaskKind.MOVE: "Move",
    TaskKind.START: "Start",
    TaskKind.SHUT_DOWN: "Shut down",
    TaskKind.RESTART: "Restart",
    TaskKind.RESIZE: "Resize",
    TaskKind.SAVE: "Save",
    TaskKind.ADD_DISKS: "Add disk",
    TaskKind.MEMORY_RESTART: "Dynamic Memory",
    TaskKind.EXPAND_DISK: "Expand disk",
    TaskKind.GUEST_WRITE: "Try a drive",
    TaskKind.SNAPSHOT: "Take snapshot",
    TaskKind.MERGE: "Merge snapshots",
    TaskKind.IMPORT: "Import",
    TaskKind.CLONE: "Import",
    TaskKind.STORAGE_MIGRATION: "Move storage",
    TaskKind.CREATE: "New virtual machine",
    TaskKind.FAILOVER: "Failover",
    TaskKind.APPLY_SNAPSHOT: "Take and apply snapshot",
}
PHASES = {
    Phase.QUEUED: "Queued",
    Phase.SETUP: "Setting up",
    Phase.COPYING: "Copying memory",
    Phase.BLACKOUT: "Blackout",
    Phase.ARP: "Updating network switches",
    Phase.SAVING: "Saving state",
    Phase.MOVING_OWNERSHIP: "Changing the owner",
    Phase.READING: "Reading saved state",
    Phase.SHUTTING_DOWN: "Shutting down",
    Phase.STARTING: "Starting",
    Phase.WAITING_FOR_TURN: "Waiting for earlier restarts",
    Phase.CREATING_DISKS: "Creating disks",
    Phase.FORMATTING: "Formatting disks",
    Phase.EXPANDING: "Expanding disk",
    Phase.WRITING: "Writing in the guest",
    Phase.WAITING_FOR_LUN: "Waiting for other VMs on its LUN",
    Phase.WAITING_FOR_MEMORY: "Waiting for memory from other VMs",
    Phase.WAITING_TO_START: "Waiting for other VMs to start",
    Phase.MERGING: "Merging snapshots",
    Phase.COPYING_FILES: "Copying files",
    Phase.ENDED: "Finished",
}
TASK_STATES = {
    TaskState.QUEUED: "Queued",
    TaskState.RUNNING: "Running",
    TaskState.SUCCEEDED: "Succeeded",
    TaskState.FAILED: "Failed",
    TaskState.CANCELLED: "Canceled",
    TaskState.UNKNOWN: "Unknown",
}
TEMPLATE = "Template"
UNMONITORED = "Unmonitored"

MEMORY_STATES = {MemoryStatus.OK: "OK", MemoryStatus.LOW: "Low", MemoryStatus.WARNING: "Warning"}
"""Names for how much of its memory buffer a VM has, as in Hyper-V Manager."""
LOAD_CURVES = {
    CurveKind.CONSTANT: "constant",
    CurveKind.DAILY: "daily pattern",
    CurveKind.BURSTY: "bursts",
    CurveKind.RAMP: "rising",
    CurveKind.RECORDED: "recorded",
}
"""Names of the patterns of a guest's load."""

_MAX_NAMED = 3


def pattern_name(curve: LoadCurve, kind: CurveKind) -> str:
    """Return the name of a pattern that a curve has, or can get."""
    is_week = kind is CurveKind.RECORDED and len(curve.recorded) == WEEK_HOURS
    return tr("recorded week" if is_week else LOAD_CURVES[kind])


def metric_value(column: Column | None, row: int) -> float:
    """Return one measurement of a sample, or -1 if there is none: before the clock runs, for a new VM, or unread."""
    value = float(column[row]) if column is not None and row < len(column) else -1.0
    return -1.0 if math.isnan(value) else value


def count_or_dash(count: float) -> str:
    """Format a number of operations per second, or a dash if unknown."""
    return "–" if count < 0 else f"{count:,.0f}"


def percent(share: float) -> str:
    """Format a share 0..1 as `12 %`, or a dash if unknown."""
    return "–" if share < 0 else f"{share * 100:.0f} %"


def size_or_dash(size_bytes: float) -> str:
    """Format a size, or a dash if unknown."""
    return "–" if size_bytes < 0 else format_bytes(size_bytes)


def part_of(part_bytes: float, whole_bytes: float) -> str:
    """Return `6.2 of 10 TB`, or `512 GB of 10 TB` if the units differ."""
    return _of_whole(format_bytes(part_bytes), whole_bytes)


def used_part_of(used_bytes: int, size_bytes: int) -> str:
    """Return `part_of` for a page that also shows the free space, so that the two add up."""
    return _of_whole(format_used_bytes(used_bytes, size_bytes), size_bytes)


def _of_whole(part: str, whole_bytes: float) -> str:
    total = format_bytes(whole_bytes)
    unit = total[total.index(" ") :]
    return tr("{part} of {whole}", part=part.removesuffix(unit), whole=total)


def rate_or_dash(bytes_per_second: float) -> str:
    """Format a rate, or a dash if unknown."""
    return "–" if bytes_per_second < 0 else format_rate(bytes_per_second)


def first_names(names: Sequence[str]) -> str:
    """Return the first few names, followed by an ellipsis if there are more."""
    return ", ".join(names[:_MAX_NAMED]) + ("…" if len(names) > _MAX_NAMED else "")
