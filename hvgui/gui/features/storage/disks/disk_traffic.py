"""The traffic of a VM's disks in their dialogs. Each disk keeps its color and its past while others are added."""

import math
import re
from collections.abc import Sequence
from dataclasses import dataclass, replace
from string import ascii_lowercase

import numpy as np

from hvgui.cluster.records.storage import Slot, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.guests import GuestDisk, guest_disks, is_linux
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.measurements.history import GraphHistory
from hvgui.gui.measurements.ring_buffers import Line
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.preview import DiskMetric

_OLD_DISKS = (ColorRole.LIMIT, ColorRole.SECOND, ColorRole.THIRD)
"""If the VM has more disks, the last color stands for the rest."""
_NEW_DISKS = (ColorRole.MAIN, ColorRole.STALL, ColorRole.PAUSE)
"""One color for each click on the main button, in turn."""
_MAX_POINTS = 900
_EXTENSION = re.compile(r"\.vhd[xs]?$", re.IGNORECASE)


@dataclass(frozen=True)
class DiskGroup:
    """Disks that share a curve. The traffic at their locations is theirs only since a moment."""

    role: ColorRole
    slots: frozenset[Slot]
    since_seconds: float = -math.inf
    name: str = ""
    present: tuple[Slot, ...] = ()
    """The locations of those that the VM has, or will have."""

    def with_new_disks(self, disks: Sequence[GuestDisk]) -> DiskGroup:
        """Return the group named after its members among these disks."""
        members = [seen.disk for seen in disks if seen.disk.slot in self.slots]
        name = tr("{count} new disks", count=len(members))
        if len(members) == 1:
            name = new_disk_name(members[0])
        return replace(self, name=name, present=tuple(disk.slot for disk in members))


class DiskTraffic:
    """The measured traffic of a VM's disks. It keeps its own, because a large disk outlasts the window's history."""

    def __init__(self, *, is_simulated: bool, knows_letters: bool) -> None:
        self._knows_letters = knows_letters
        # A lab spreads a guest's load evenly, so the lines of its old disks would hide each other.
        self._old_roles = _OLD_DISKS[:1] if is_simulated else _OLD_DISKS
        self._points: list[tuple[float, dict[Slot, float]]] = []
        self._lines: dict[DiskGroup, Line] = {}
        """Kept until the next measurement."""
        self._earlier: list[DiskGroup] = []
        """What the dialog has added."""

    @property
    def _next_role(self) -> ColorRole:
        return _NEW_DISKS[len(self._earlier) % len(_NEW_DISKS)]

    def remember(self, slots: frozenset[Slot], since_seconds: float) -> None:
        """Keep the curve of the latest disks, because the form goes on to the next ones."""
        self._earlier.append(DiskGroup(self._next_role, slots, since_seconds))

    def return_to(self, now_seconds: float) -> None:
        """Forget what may not have happened, because another moment is shown."""
        self._points.clear()
        self._lines.clear()
        self._earlier = [group for group in self._earlier if group.since_seconds < now_seconds]

    def groups(self, vm: VirtualMachine, new: frozenset[Slot], began_seconds: float | None) -> list[DiskGroup]:
        """Return the curves in their order. `new` are the form's disks, which have no past before it is sent."""
        disks = guest_disks(vm)
        last = len(self._old_roles) - 1
        others = [disk for disk in disks if disk.disk.slot not in new]
        earlier = [group.with_new_disks(others) for group in self._earlier]
        added = {slot for group in earlier for slot in group.present}
        old = [disk for disk in others if disk.disk.slot not in added]
        parts = zip(self._old_roles, (*([disk] for disk in old[:last]), old[last:]), strict=False)
        first = [self._old_group(vm, role, members) for role, members in parts if members]
        latest = DiskGroup(self._next_role, new, math.inf if began_seconds is None else began_seconds)
        return [*first, *earlier, latest.with_new_disks(disks)]

    def _old_group(self, vm: VirtualMachine, role: ColorRole, disks: Sequence[GuestDisk]) -> DiskGroup:
        """A range of numbers would run into the rate that follows it in the legend."""
        name = tr("{count} disks", count=len(disks))
        if self._knows_letters and (letters := drive_letters(vm, disks)):
            name = letters
        elif len(disks) == 1:
            name = disk_name(vm, disks[0])
        slots = tuple(seen.disk.slot for seen in disks)
        return DiskGroup(role, frozenset(slots), name=name, present=slots)

    def collect(self, history: GraphHistory, vm: VmId) -> None:
        """Add the measurements since the last call."""
        since_seconds = self._points[-1][0] if self._points else -math.inf
        if new_points := history.disk_activity(vm, since_seconds):
            self._points += new_points
            self._lines.clear()
        if len(self._points) > _MAX_POINTS:
            older = _MAX_POINTS * 2 // 3
            self._points[:older] = self._points[:older:2]

    def line_of(self, group: DiskGroup) -> Line:
        """Return what the disks have read and written."""
        if group not in self._lines:
            self._lines[group] = self._summed(group)
        return self._lines[group]

    def _summed(self, group: DiskGroup) -> Line:
        points = []
        if math.isfinite(group.since_seconds):
            points.append((group.since_seconds, 0.0))
        for seconds, rate_by_slot in self._points:
            if group.since_seconds < seconds:
                points.append((seconds, sum(rate_by_slot.get(slot, 0.0) for slot in group.slots)))
        times, rates = np.array(points).reshape(-1, 2).T
        return times, rates


def disk_metrics(vm: VirtualMachine, groups: Sequence[DiskGroup]) -> tuple[DiskMetric, ...]:
    """Return what a preview has to record for these curves."""
    return tuple(DiskMetric(vm.id, group.present) for group in groups if group.present)


def new_disk_name(disk: VirtualDisk) -> str:
    """Return what the window calls a disk that is added: its name as in the form, without the file's extension."""
    return _EXTENSION.sub("", disk.name)


def disk_name(vm: VirtualMachine, disk: GuestDisk) -> str:
    """Return what the guest calls a disk: `Disk 2` or `sdc`."""
    if is_linux(vm.guest):
        return _device(disk.number)
    return tr("Disk {number}", number=disk.number)


def drive_letters(vm: VirtualMachine, disks: Sequence[GuestDisk]) -> str:
    """Return the drive letters on some disks: `F:`, `F: and G:` or `F: to Z:`. Empty if they have none, as in Linux."""
    if is_linux(vm.guest):
        return ""
    letters = sorted(f"{part.letter}:" for seen in disks for part in seen.contents.partitions if part.letter)
    if len(letters) <= 3:
        return list_names(letters, 3)
    return tr("{first} to {last}", first=letters[0], last=letters[-1])


def _device(number: int) -> str:
    """Return the name of a disk in Linux, where `sdaa` follows `sdz`."""
    rounds, letter = divmod(number, len(ascii_lowercase))
    return (_device(rounds - 1) if rounds else "sd") + ascii_lowercase[letter]
