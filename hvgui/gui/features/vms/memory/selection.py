"""What each of several VMs has and will get. The rows and the figures of the answer both take it from here."""

from collections.abc import Iterator

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import Figure
from hvgui.cluster.rules.knowledge.assumed_figures import MEMORY_DEMAND, rests_on_stand_in
from hvgui.cluster.rules.vms.dynamic_memory import target_bytes
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import MIB, format_bytes
from hvgui.gui.features.vms.memory.outlook import DEMAND, MemoryOutlook
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.labels.vms import shows_unmonitored
from hvgui.gui.style.translate import tr


def find_coming_bytes(outlook: MemoryOutlook, vm: VirtualMachine) -> float | None:
    """Return the memory that a running VM settles at with the draft. None: the forecast doesn't tell."""
    if vm.id not in outlook.draft.changes or not vm.assigned_bytes:
        return float(vm.assigned_bytes)
    settings = outlook.drafted_settings(vm)
    if not settings.dynamic:
        return float(settings.startup_bytes)
    if outlook.restart_seconds is None or outlook.why_unknown(vm):
        return None
    if (final_bytes := outlook.find_final_bytes(vm)) is not None:
        return final_bytes
    # The balloon only begins after the forecast's end.
    path = outlook.path_of(vm)
    wanted_bytes = target_bytes(float(path.demand_bytes[-1]), settings)
    return wanted_bytes if outlook.can_get(vm, wanted_bytes) else float(path.assigned_bytes[-1])


def figures_of_selection(outlook: MemoryOutlook) -> Iterator[Figure]:
    """Yield the sums of all VMs: what they have and demand, or what a draft takes and changes."""
    vms = outlook.judged_vms
    if len(vms) < len(outlook.vms) or any(shows_unmonitored(outlook.cluster, vm) for vm in vms):
        return
    is_assumed = any(rests_on_stand_in(outlook.cluster, vm, Input.VM_MEMORY) for vm in vms)
    assigned_bytes = sum(vm.assigned_bytes for vm in vms)
    if not outlook.draft.changes:
        yield from _present_figures(outlook, assigned_bytes, is_assumed=is_assumed)
        return
    if outlook.draft.restarted_vms and outlook.restart_seconds is not None:
        yield Figure(format_time_left(outlook.restart_seconds), marked(tr("in all")))
    sizes = [size_bytes for vm in vms if (size_bytes := find_coming_bytes(outlook, vm)) is not None]
    if len(sizes) < len(vms) or not assigned_bytes:
        return
    gain_bytes = sum(sizes) - assigned_bytes
    if abs(gain_bytes) < MIB:
        yield Figure(marked(format_bytes(assigned_bytes), is_assumed), tr("assigned"))
    else:
        label = "more in all" if gain_bytes > 0 else "given back"
        yield Figure(marked(format_bytes(abs(gain_bytes)), is_assumed), tr(label))


def _present_figures(outlook: MemoryOutlook, assigned_bytes: int, *, is_assumed: bool) -> Iterator[Figure]:
    if not assigned_bytes:
        return
    yield Figure(marked(format_bytes(assigned_bytes), is_assumed), tr("assigned in all"))
    running = [vm for vm in outlook.judged_vms if vm.assigned_bytes]
    demands = [outlook.present(DEMAND, vm) for vm in running]
    if all(demands):
        is_guess = not outlook.is_measured and any(
            rests_on_stand_in(outlook.cluster, vm, *MEMORY_DEMAND) for vm in running
        )
        yield Figure(marked(format_bytes(sum(demands)), is_guess), tr("demand"))
