"""The figures that no decision needs, behind a link: target, pressure, and what the node's other VMs do."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.results.brief import Detail
from hvgui.cluster.rules.dynamic_memory import is_dynamic, memory_status, pressure, target_bytes
from hvgui.cluster.values.units import MIB, format_bytes
from hvgui.gui.features.vms.memory.outlook import ASSIGNED, DEMAND, MemoryOutlook
from hvgui.gui.model.labels.states import MEMORY_STATES
from hvgui.gui.style.translate import tr

_MAX_NAMED_VMS = 3


def more_figures(outlook: MemoryOutlook) -> Detail:
    """Return the link for the VM in the graphs."""
    return Detail("More figures", (*_status(outlook), _maximums(outlook), *_movements(outlook)))


def _status(outlook: MemoryOutlook) -> Iterator[str]:
    """Yield what Hyper-V reports for a running VM with Dynamic Memory."""
    vm = outlook.shown_vm
    demand_bytes = outlook.present(DEMAND, vm)
    if not demand_bytes or not is_dynamic(outlook.cluster, vm):
        return
    settings = vm.memory.settings
    yield tr(
        "Target {target} (demand plus buffer, within the limits), pressure {pressure}, status {status}.",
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
            gains.append((assigned[-1] - vm.assigned_bytes, vm.name))
    gains.sort(key=lambda gain: -abs(gain[0]))
    for gain_bytes, name in gains[:_MAX_NAMED_VMS]:
        if gain_bytes >= MIB:
            yield tr("{vm} will gain {size}.", vm=name, size=format_bytes(gain_bytes))
        elif gain_bytes <= -MIB:
            yield tr("{vm} will lose {size}.", vm=name, size=format_bytes(-gain_bytes))
