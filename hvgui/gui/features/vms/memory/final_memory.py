"""Where the memory of a VM ends up, and when its balloon begins. Both may be minutes beyond the simulated forecast."""

from dataclasses import dataclass

import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.dynamic_memory import (
    BALLOON_BYTES_PER_SECOND,
    HOT_ADD_BYTES_PER_SECOND,
    QUANTUM_BYTES,
    takes_part,
    target_bytes,
)
from hvgui.gui.measurements.ring_buffers import Line
from hvgui.requests.checks.storage.storage_checks import memory_file_room

NOTICEABLE_SHARE = 0.06
"""Changes of memory below this share are fluctuations."""
_REST_SECONDS = 45.0
"""How long a line goes on after it has reached its target, so that the result can be seen."""


@dataclass(frozen=True)
class BalloonWait:
    """The time for which a node with memory to spare leaves a guest its surplus."""

    end_seconds: float | None
    """On the lab's clock. None: only the real Hyper-V knows."""


def rough_time(seconds: float) -> str:
    """Format an estimated time of the balloon in steps of five seconds, or in whole minutes."""
    if seconds < 55:
        return f"{5 * max(1, round(seconds / 5))}\N{NO-BREAK SPACE}s"
    return f"{round(seconds / 60)}\N{NO-BREAK SPACE}min"


def find_lasting_demand(vm: VirtualMachine) -> float | None:
    """Return the bytes that a guest demands in the end. None: its demand keeps rising and falling."""
    demand, startup_bytes = vm.load.memory, vm.memory.settings.startup_bytes
    if demand.kind is CurveKind.CONSTANT:
        return demand.level * startup_bytes
    if demand.kind is CurveKind.RAMP:
        return max(0.0, demand.level + demand.swing) * startup_bytes
    return None


def find_lasting_target(vm: VirtualMachine) -> float | None:
    """Return the bytes that a guest should have for its lasting demand, if it has one."""
    demand_bytes = find_lasting_demand(vm)
    return None if demand_bytes is None else target_bytes(demand_bytes, vm.memory.settings)


def is_steady_from(demand: LoadCurve, moment_seconds: float) -> bool:
    """Return whether only noise changes a demand after a moment."""
    if demand.kind is CurveKind.RAMP:
        return moment_seconds >= demand.peak_seconds + demand.period_seconds
    return demand.kind is CurveKind.CONSTANT


def can_reach(cluster: Cluster, vm: VirtualMachine, size_bytes: float, *, has_bytes: float, free_bytes: float) -> bool:
    """Return whether a VM that `has_bytes` on a node with `free_bytes` gets to a size, whatever the weights."""
    file_room = memory_file_room(cluster, vm)
    if file_room is not None and size_bytes > vm.assigned_bytes + file_room[1]:
        return False
    # Each VM's share of a full node is rounded down, which leaves a little free.
    spare_bytes = free_bytes - cluster.vm_count_on(vm.owner) * QUANTUM_BYTES
    return takes_part(cluster, vm) and size_bytes - has_bytes <= spare_bytes


def continue_to_target(assigned: Line, final_bytes: float, wait_end_seconds: float = 0.0) -> Line:
    """Return a forecast that goes on, at the rates of Dynamic Memory, until the VM has its target."""
    times, sizes = assigned
    gap_bytes = final_bytes - sizes[-1]
    rate = HOT_ADD_BYTES_PER_SECOND if gap_bytes > 0 else BALLOON_BYTES_PER_SECOND
    # The balloon's first step is complete in the second in which its wait ends.
    begin_seconds = max(times[-1], wait_end_seconds - 1.0)
    end_seconds = begin_seconds + abs(gap_bytes) / rate
    later_times = np.arange(times[-1] + 1.0, end_seconds + _REST_SECONDS)
    later_sizes = np.interp(later_times, (begin_seconds, end_seconds), (sizes[-1], final_bytes))
    return np.append(times, later_times), np.append(sizes, later_sizes)
