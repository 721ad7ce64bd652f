"""The contents of a guest's desktop after signing in: its load and its disks."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from hvgui.cluster.guest_identity import computer_name_of
from hvgui.cluster.guest_view import guest_disks
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.units import format_clock
from hvgui.gui.graphs.history import history_of
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.figures import figure

_SECONDS = 60.0


@dataclass(frozen=True)
class GuestDrive:
    """One volume."""

    name: str
    size_bytes: int
    used_bytes: int


@dataclass(frozen=True)
class Desktop:
    """The desktop at one moment."""

    computer: str
    system: str
    clock: str = ""
    cpu_share: float = 0.0
    memory_used_bytes: float = 0.0
    memory_bytes: int = 0
    drives: tuple[GuestDrive, ...] = ()
    cpu_course: Sequence[float] = field(default=(), compare=False)
    """Values of `cpu_share` over the last minute."""

    @property
    def is_windows(self) -> bool:
        """Whether the guest has a desktop. Others have a text console."""
        return self.system.startswith("Windows")


def desktop_of(cluster_view: ClusterView, vm: VirtualMachine) -> Desktop:
    """Return what the guest of a VM shows now."""
    sample = cluster_view.sample
    history = history_of(cluster_view.bridge)
    cpu = history.vm_series(vm.id, history.now_seconds - _SECONDS)[1]
    drives = tuple(
        GuestDrive(f"{part.label or 'Local Disk'} ({part.letter}:)", part.size_bytes, part.used_bytes)
        for disk in guest_disks(vm)
        if disk.contents.online
        for part in disk.contents.partitions
        if part.letter
    )
    return Desktop(
        computer_name_of(vm),
        vm.guest.system,
        format_clock(cluster_view.time_ns).rpartition(".")[0],
        max(0.0, figure(sample.vm_cpu_share, vm.id)) if sample is not None else 0.0,
        max(0.0, figure(sample.vm_memory_demand_bytes, vm.id)) if sample is not None else 0.0,
        vm.assigned_bytes,
        drives,
        [float(share) for share in cpu[-int(_SECONDS) :]],
    )
