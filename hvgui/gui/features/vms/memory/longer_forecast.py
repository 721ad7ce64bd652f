"""The forecast of the VM in the graphs, continued for as long as its memory is on the way to a lasting target.

Simulating those minutes would delay each answer. With a steady demand and a node with room, they are straight lines.
"""

from typing import NamedTuple

import numpy as np

from hvgui.cluster.records.vms import MemorySurplus, VirtualMachine
from hvgui.cluster.rules.vms.dynamic_memory import takes_part
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.features.vms.memory.final_memory import NOTICEABLE_SHARE, BalloonWait, continue_to_target, is_steady_from
from hvgui.gui.features.vms.memory.outlook import ASSIGNED, BALLOON, DEMAND, MemoryOutlook
from hvgui.gui.measurements.ring_buffers import Line


class ForecastLines(NamedTuple):
    """The dashed lines of one VM."""

    assigned: Line
    demand: Line
    balloon: Line


def find_balloon_wait(outlook: MemoryOutlook) -> BalloonWait | None:
    """Return the wait of the shown VM's balloon, if it holds back a noticeable amount."""
    vm = outlook.shown_vm
    preview = outlook.forecast.preview
    times, assigned = outlook.ahead(ASSIGNED, vm.id)
    if preview is None or not len(times) or not takes_part(outlook.cluster, vm):
        return None
    surplus = _find_surplus(outlook, vm, float(times[-1]))
    if surplus is None or surplus.target_bytes > (1.0 - NOTICEABLE_SHARE) * assigned.max():
        return None
    end_seconds = float(surplus.due_second)
    if outlook.is_hypothetical:
        end_seconds += outlook.forecast.start_seconds - in_seconds(preview.asked_ns)
    is_cut_short = (np.diff(assigned[times < end_seconds - 1.0]) < 0.0).any()
    if is_cut_short or end_seconds <= outlook.now_seconds:
        return None
    return BalloonWait(None if outlook.is_measured else end_seconds)


def _find_surplus(outlook: MemoryOutlook, vm: VirtualMachine, end_seconds: float) -> MemorySurplus | None:
    """Only the forecast knows the surplus of a draft, or of a demand that has just fallen."""
    later = outlook.at_end_of_forecast(vm)
    if later is not None and later.surplus is not None and is_steady_from(later.load.memory, end_seconds):
        return later.surplus
    return None if outlook.trial or outlook.restarts(vm) else vm.surplus


def forecast_lines(outlook: MemoryOutlook, wait: BalloonWait | None) -> ForecastLines:
    """Return the lines of the shown VM. They reach beyond a minute only if something is known to happen there."""
    vm = outlook.shown_vm
    lines = ForecastLines(
        outlook.ahead(ASSIGNED, vm.id),
        outlook.ahead(DEMAND, vm.id),
        outlook.ahead(BALLOON, vm.id),
    )
    later = outlook.at_end_of_forecast(vm)
    if later is None or any(len(times) <= 1 for times, _ in lines):
        return lines
    times, assigned = lines.assigned
    final_bytes = outlook.find_final_bytes(vm)
    if final_bytes is None or not is_steady_from(later.load.memory, float(times[-1])):
        return lines
    if wait is not None and wait.end_seconds is not None:
        return _continue_lines(lines, final_bytes, wait.end_seconds)
    gap_bytes = final_bytes - assigned[-1]
    is_on_its_way = gap_bytes * (assigned[-1] - assigned[-2]) > 0.0
    if is_on_its_way and abs(gap_bytes) > NOTICEABLE_SHARE * final_bytes:
        return _continue_lines(lines, final_bytes)
    return lines


def _continue_lines(lines: ForecastLines, final_bytes: float, wait_end_seconds: float = 0.0) -> ForecastLines:
    times, assigned = continue_to_target(lines.assigned, final_bytes, wait_end_seconds)
    known = len(lines.assigned[0])
    gain_bytes = assigned[known:] - assigned[known - 1]

    def continued(line: Line, share_of_gain: float) -> Line:
        _, sizes = line
        later_sizes = np.maximum(sizes[-1] + share_of_gain * gain_bytes, 0.0)
        return times, np.append(sizes, later_sizes)

    return ForecastLines((times, assigned), continued(lines.demand, 0.0), continued(lines.balloon, -1.0))
