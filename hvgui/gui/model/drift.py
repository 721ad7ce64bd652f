"""The rule by which an untouched window rests.

A *change* is answered at once. *Drift*, which is load, memory in use and used space, is followed every few seconds, and
not at all while a window is minimized (see `is_seen`). Only graphs follow each measurement. `ClusterView` applies the
rule to all views. A dialog's forecast costs more, and rests for longer: see `forecast_basis.py`.
"""

from msgspec.structs import replace

from hvgui.cluster.records.storage import NodeDrive, Volume
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.units import in_seconds
from hvgui.lab.messages.frames import Frame, Pace

DRIFT_SECONDS = 3
"""With the time for a check or a forecast, drift reaches a dialog's verdict within five seconds."""
DRIFT_MS = 1000 * DRIFT_SECONDS


def has_only_new_usage(before: VirtualMachine, vm: VirtualMachine) -> bool:
    """Return whether only the memory or disk usage of a VM has changed."""
    if before.state is not vm.state or len(before.disks) != len(vm.disks):
        return False
    sizes = zip(before.disks, vm.disks, strict=True)
    if before.disks != vm.disks and any(replace(old, file_bytes=new.file_bytes) != new for old, new in sizes):
        return False
    with_new_usage = replace(
        before,
        disks=vm.disks,
        assigned_bytes=vm.assigned_bytes,
        surplus=vm.surplus,
        reported=replace(before.reported, peak_demand_bytes=vm.reported.peak_demand_bytes),
    )
    return before != vm and with_new_usage == vm


def has_only_new_space(before: Volume | NodeDrive, place: Volume | NodeDrive) -> bool:
    """Return whether a volume or a node's drive differs in nothing but its used space."""
    if isinstance(place, Volume):
        return isinstance(before, Volume) and replace(before, used_bytes=place.used_bytes) == place
    if not isinstance(before, NodeDrive) or before.free_bytes is None:
        return False
    return replace(before, free_bytes=place.free_bytes) == place


def is_drift_due(pace: Pace, since_ns: int, seconds: float = DRIFT_SECONDS) -> bool:
    """Return whether so many real seconds have passed in `since_ns` of the lab's time. A paused lab never waits."""
    return not pace.playing or abs(in_seconds(since_ns)) >= seconds * pace.effective_speed


def is_only_time(frame: Frame) -> bool:
    """Return whether a frame only moves a running clock."""
    has_news = frame.changes or frame.events or frame.ended_tasks or frame.samples or frame.migrations
    return frame.pace.playing and not has_news and frame.opening is None and frame.timeline is None
