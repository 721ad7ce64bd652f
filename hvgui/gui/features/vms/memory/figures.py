"""The large figures of the answer, and those that no decision needs, which are behind a link."""

from collections.abc import Iterator
from typing import NamedTuple

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vm_settings import CurveKind, MemorySettings
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import Detail, Figure, ScreenDetail
from hvgui.cluster.rules.knowledge.assumed_figures import (
    MEMORY_DEMAND,
    MEMORY_IN_USE,
    is_reserve_unknown,
    rests_on_stand_in,
    with_mark,
)
from hvgui.cluster.rules.knowledge.gaps import doubt_on_free_memory
from hvgui.cluster.rules.vms.dynamic_memory import SHORTAGE_RATING, is_dynamic, memory_status, pressure, target_bytes
from hvgui.cluster.rules.vms.memory_surplus import is_day_in_fast_motion
from hvgui.cluster.rules.vms.peak_demand import DemandBasis
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import MIB, format_bytes, format_compared_bytes
from hvgui.gui.features.vms.memory.balloon_inflation import rivals_of
from hvgui.gui.features.vms.memory.final_memory import NOTICEABLE_SHARE, find_lasting_demand
from hvgui.gui.features.vms.memory.outlook import ASSIGNED, DEMAND, MemoryOutlook, MemoryPath
from hvgui.gui.features.vms.memory.selection import figures_of_selection
from hvgui.gui.model.labels.states import MEMORY_STATES
from hvgui.gui.model.labels.vms import shows_unmonitored
from hvgui.gui.style.translate import tr
from hvgui.requests.checks.memory.memory_shortage import MemoryShortage, name_peak

_MAX_NAMED_VMS = 3
_IN_THE_END = ("{vm} will gain {size}.", "{vm} will lose {size}.")
_WITHIN_FORECAST = ("{vm} will gain {size} in the first minute.", "{vm} will lose {size} in the first minute.")
_MAX_NAME_IN_LABEL = 8
"""A longer name would take the room of the sentence beside the figures."""


class _Sizes(NamedTuple):
    assigned_bytes: float
    demand_bytes: float
    free_bytes: float
    label: str = "assigned"
    """Says when the VM has these sizes."""

    def with_assigned(self, assigned_bytes: float) -> _Sizes:
        gain_bytes = assigned_bytes - self.assigned_bytes
        return self._replace(assigned_bytes=assigned_bytes, free_bytes=self.free_bytes - gain_bytes)


def large_figures(outlook: MemoryOutlook) -> Iterator[Figure]:
    """Yield what the VMs have and demand, and what the node of a single one has left: now, or after a change."""
    if outlook.is_for_several:
        yield from figures_of_selection(outlook)
        return
    cluster = outlook.cluster
    vm = outlook.shown_vm
    node = cluster.nodes[vm.owner]
    if node.unanswered_since_ns is not None or shows_unmonitored(cluster, vm):
        return
    sizes: _Sizes | None = _Sizes(vm.assigned_bytes, outlook.present(DEMAND, vm), cluster.free_bytes_on(node.id))
    demand = tr("demand")
    node_name = node.name if len(node.name) <= _MAX_NAME_IN_LABEL else tr("its node")
    free = tr("free on {node}", node=node_name)
    if outlook.draft.changes and vm.assigned_bytes:
        sizes = _sizes_after_change(outlook)
        # The legend below has the present values under the usual names.
        demand = tr("needed")
        if sizes is not None and _is_falling_for_good(outlook, sizes):
            demand = tr("later demand")
        elif sizes is not None:
            sizes = sizes._replace(demand_bytes=_needed_bytes(outlook))
        free = tr("left on {node}", node=node_name)
    if sizes is None:
        return
    if sizes.assigned_bytes:
        yield Figure(with_mark(format_bytes(sizes.assigned_bytes), cluster, vm, Input.VM_MEMORY), tr(sizes.label))
    if sizes.demand_bytes:
        is_assumed = not outlook.is_measured and rests_on_stand_in(cluster, vm, *MEMORY_DEMAND)
        yield Figure(marked(format_bytes(sizes.demand_bytes), is_assumed), demand)
    if node.is_up and not is_reserve_unknown(cluster, node):
        is_assumed = rests_on_stand_in(cluster, node, *MEMORY_IN_USE) or bool(doubt_on_free_memory(cluster, node.id))
        yield Figure(marked(format_bytes(max(0, sizes.free_bytes)), is_assumed), free)


def _needed_bytes(outlook: MemoryOutlook) -> float:
    """Return the guest's peak. Where its demand is a guess, only the forecast has one."""
    vm = outlook.shown_vm
    peak = outlook.find_peak(vm)
    if peak is None or outlook.is_measured:
        forecast_bytes = float(outlook.path_of(vm).demand_bytes.max())
        return max(forecast_bytes, 0.0 if peak is None else peak.size_bytes)
    return peak.size_bytes


def _is_falling_for_good(outlook: MemoryOutlook, sizes: _Sizes) -> bool:
    """Beside the memory at the end of such a fall, the present peak would look like a shortage."""
    vm = outlook.shown_vm
    demand = vm.load.memory
    is_falling = demand.kind is CurveKind.RAMP and demand.swing < 0
    return (
        is_falling and not outlook.restarts(vm) and sizes.assigned_bytes < _needed_bytes(outlook) <= vm.assigned_bytes
    )


def _sizes_after_change(outlook: MemoryOutlook) -> _Sizes | None:
    """Return the sizes that the draft leads to. None: the forecast doesn't tell them."""
    vm = outlook.shown_vm
    if outlook.restart_seconds is None or outlook.why_unknown(vm):
        return None
    path = outlook.path_of(vm)
    if min(len(path.assigned_bytes), len(path.demand_bytes), len(path.node_free_bytes)) <= 1:
        return None
    last = _sizes_at(path, -1, "then assigned")
    peak = outlook.find_peak(vm)
    later = path.last_record or outlook.as_drafted(vm)
    settings = later.memory.settings
    if not settings.dynamic:
        return last
    lasting_bytes = find_lasting_demand(later)
    if lasting_bytes is not None and not outlook.restarts(vm):
        return _sizes_at_target(outlook, last._replace(demand_bytes=lasting_bytes), settings) or _held_back(path)
    # After a restart, it has its startup memory and may shrink later. The node has to have the peak.
    highest = _sizes_at(path, 1 + int(path.assigned_bytes[1:].argmax()), "peak assigned")
    if outlook.restarts(vm) and highest.assigned_bytes < settings.startup_bytes:
        highest = highest.with_assigned(settings.startup_bytes)  # The path begins after the balloon's first step.
    if peak is None or (outlook.restarts(vm) and target_bytes(peak.size_bytes, settings) <= highest.assigned_bytes):
        return highest
    highest = highest._replace(demand_bytes=peak.size_bytes)
    if is_day_in_fast_motion(peak.curve):
        # Such a peak is over before the memory has reached its target.
        highest = highest._replace(label="at later peaks")
    return _sizes_at_target(outlook, highest, settings) or _at_node_limit(outlook, highest) or _held_back(path)


def _sizes_at(path: MemoryPath, point: int, label: str) -> _Sizes:
    demand_bytes = max(0.0, float(path.demand_bytes[point]))
    return _Sizes(float(path.assigned_bytes[point]), demand_bytes, float(path.node_free_bytes[point]), label)


def _sizes_at_target(outlook: MemoryOutlook, sizes: _Sizes, settings: MemorySettings) -> _Sizes | None:
    """Return the sizes once the shown VM has the target of their demand. None: it may not get there."""
    wanted_bytes = target_bytes(sizes.demand_bytes, settings)
    if not outlook.can_get(outlook.shown_vm, wanted_bytes):
        return None
    return sizes.with_assigned(wanted_bytes)


def _at_node_limit(outlook: MemoryOutlook, sizes: _Sizes) -> _Sizes | None:
    """Return the sizes once the shown VM has filled its node. None: others may give way, or its file stops it."""
    vm = outlook.shown_vm
    limit_bytes = sizes.assigned_bytes + sizes.free_bytes
    if rivals_of(outlook.cluster, vm) or not outlook.can_get(vm, (1.0 - NOTICEABLE_SHARE) * limit_bytes):
        return None
    return sizes.with_assigned(limit_bytes)._replace(label="at most")


def _held_back(path: MemoryPath) -> _Sizes:
    """Only the forecast knows the share of a VM on a full node, so the label says if that is still changing."""
    is_at_rest = path.assigned_bytes[-1] == path.assigned_bytes[-2]
    return _sizes_at(path, -1, "then assigned" if is_at_rest else "after a minute")


def shortage_figures(shortage: MemoryShortage) -> tuple[Figure, Figure]:
    """Return the peak, and the limit that is below it."""
    peak, limit = format_compared_bytes(shortage.peak.size_bytes, shortage.settings.most_bytes)
    label = "at its peak" if shortage.peak.basis is DemandBasis.PATTERN else name_peak(shortage.peak)
    if shortage.is_put_aside and shortage.peak.basis is DemandBasis.PATTERN:
        label = "usual peak"
    return Figure(peak, tr(label), SHORTAGE_RATING), Figure(limit, tr(shortage.limit_name))


def more_figures(outlook: MemoryOutlook) -> Detail:
    """Return the link for the VM in the graphs."""
    return ScreenDetail("More figures", (*_status(outlook), _maximums(outlook), *_movements(outlook)))


def _status(outlook: MemoryOutlook) -> Iterator[str]:
    """Yield what Hyper-V reports for a running VM with Dynamic Memory."""
    vm = outlook.shown_vm
    demand_bytes = outlook.present(DEMAND, vm)
    if not demand_bytes or not is_dynamic(outlook.cluster, vm):
        return
    settings = vm.memory.settings
    yield tr(
        "It should get {target}: demand plus buffer, between minimum and maximum. "
        "Its demand is {pressure} % of its assigned memory, and its memory status is {status}.",
        target=format_bytes(target_bytes(demand_bytes, settings)),
        pressure=f"{pressure(demand_bytes, vm.assigned_bytes):.0f}",
        status=tr(MEMORY_STATES[memory_status(demand_bytes, vm.assigned_bytes, settings.buffer_percent)]),
    )


def _maximums(outlook: MemoryOutlook) -> str:
    node = outlook.cluster.nodes[outlook.shown_vm.owner]
    total_bytes = sum(vm.memory.settings.most_bytes for vm in outlook.vms_on_node if vm.assigned_bytes)
    return tr(
        "The maximums of the running VMs on {node} add up to {size}.", node=node.name, size=format_bytes(total_bytes)
    )


def _find_final_bytes(outlook: MemoryOutlook, vm: VirtualMachine, last_bytes: float) -> float | None:
    """Return what a VM ends up with, if that is known. `last_bytes` is the end of its forecast."""
    if not outlook.drafted_settings(vm).dynamic:
        return last_bytes
    final_bytes = outlook.find_final_bytes(vm)
    if final_bytes is not None and abs(final_bytes - last_bytes) <= NOTICEABLE_SHARE * final_bytes:
        return last_bytes  # A demand with noise never has exactly its target.
    return final_bytes


def _movements(outlook: MemoryOutlook) -> Iterator[str]:
    """Yield which VMs leave the node before the end of the forecast, and which gain or lose the most memory."""
    if not outlook.forecast.is_current or outlook.is_measured:
        return
    gains = []
    for vm in outlook.vms_on_node:
        _, target = outlook.departure_of(vm)
        _, assigned = outlook.ahead(ASSIGNED, vm.id)
        if target:
            yield tr("{vm} will migrate to {node}.", vm=vm.name, node=target)
        elif len(assigned):
            final_bytes = _find_final_bytes(outlook, vm, float(assigned[-1]))
            if final_bytes is None:
                gains.append((assigned[-1] - vm.assigned_bytes, vm.name, _WITHIN_FORECAST))
            else:
                gains.append((final_bytes - vm.assigned_bytes, vm.name, _IN_THE_END))
    gains.sort(key=lambda gain: -abs(gain[0]))
    for gain_bytes, name, (gains_text, loses_text) in gains[:_MAX_NAMED_VMS]:
        if abs(gain_bytes) >= MIB:
            yield tr(gains_text if gain_bytes > 0 else loses_text, vm=name, size=format_bytes(abs(gain_bytes)))
