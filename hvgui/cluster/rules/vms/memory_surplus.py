"""The surplus of a guest: memory above its target, which a node with memory to spare leaves to it for some minutes.

In a lab, a job that needs this memory ends the wait. On a real cluster, only the memory that was read as free counts.
"""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Phase, Task, TaskKind
from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.records.vms import UNKNOWN_SECOND, MemorySurplus, VirtualMachine
from hvgui.cluster.rules.vms.dynamic_memory import QUANTUM_BYTES, takes_part, target_bytes
from hvgui.cluster.values.ids import NodeId

BALLOON_WAIT_SECONDS = 240
"""How long a guest keeps its surplus. Fitted to the published readings of one Linux guest (`published_memory.csv`)."""
SURPLUS_TAKEN = "surplus-taken"
"""The event of a job for which the lab has ended that wait."""
_DAY_SECONDS = 86_400.0
_SHORTEST_WAIT_SECONDS = 5
"""A shorter wait couldn't be seen, and would only turn a smooth curve into stairs."""


def is_day_in_fast_motion(demand: LoadCurve) -> bool:
    """Return whether a demand is a daily curve that is played in less than a day."""
    return demand.period_seconds < _DAY_SECONDS and demand.kind is CurveKind.DAILY


def balloon_wait_seconds(demand: LoadCurve) -> int:
    """Return how long a guest with this demand keeps a surplus. In a day in fast motion, the wait shrinks alike."""
    if not is_day_in_fast_motion(demand):
        return BALLOON_WAIT_SECONDS
    seconds = round(BALLOON_WAIT_SECONDS * demand.period_seconds / _DAY_SECONDS)
    return seconds if seconds >= _SHORTEST_WAIT_SECONDS else 0


def with_read_surplus(vm: VirtualMachine) -> VirtualMachine:
    """Return a real VM so that it keeps its memory in a forecast, unless a start, a failover or a shortage needs it."""
    settings, demand = vm.memory.settings, vm.load.memory
    if not settings.dynamic:
        return vm
    lowest_share = min(demand.recorded, default=demand.level)
    lowest_bytes = round(target_bytes(lowest_share * settings.startup_bytes, settings))
    if vm.assigned_bytes - lowest_bytes <= QUANTUM_BYTES:
        return vm
    # No later fall is larger than all its memory, so none begins a new wait.
    return replace(vm, surplus=MemorySurplus(lowest_bytes, UNKNOWN_SECOND, first_bytes=vm.assigned_bytes))


def with_lasting_surplus(vm: VirtualMachine) -> VirtualMachine:
    """Return an imported VM so that it keeps its memory, if no hour of its demand explains that much."""
    settings, demand = vm.memory.settings, vm.load.memory
    highest_share = max(demand.highest, demand.read_level)
    if vm.assigned_bytes - target_bytes(highest_share * settings.startup_bytes, settings) <= QUANTUM_BYTES:
        return vm
    return with_read_surplus(vm)


def surplus_holders(cluster: Cluster, node: NodeId) -> list[VirtualMachine]:
    """Return the VMs whose surplus a node could take back now: its own, and arriving ones that aren't copied yet."""
    vms = (cluster.vms[vm] for vm in cluster.vms_with_surplus_on(node))
    holders = [vm for vm in vms if takes_part(cluster, vm)]
    holders += [cluster.vms[task.vm] for task in _arrivals_with_surplus(cluster, node) if task.phase is Phase.SETUP]
    return sorted(holders, key=lambda vm: vm.id)


def _arrivals_with_surplus(cluster: Cluster, node: NodeId) -> list[Task]:
    arrivals = (task for task in cluster.tasks_on(node) if task.target == node and task.kind is TaskKind.LIVE_MIGRATION)
    return [task for task in arrivals if task.phase is not Phase.QUEUED and cluster.vms[task.vm].surplus_bytes]


def has_surplus_arriving(cluster: Cluster, node: NodeId) -> bool:
    """Return whether a live migration is bringing a surplus, which the node can take back afterward."""
    return cluster.has_memory_surplus and bool(_arrivals_with_surplus(cluster, node))


def surplus_bytes_on(cluster: Cluster, node: NodeId) -> int:
    """Return how much memory a node gets back if its balloons stop waiting."""
    if not cluster.has_memory_surplus:
        return 0
    return sum(vm.surplus_bytes for vm in surplus_holders(cluster, node))


def room_bytes_on(cluster: Cluster, node: NodeId) -> int:
    """Return the free memory of a node once its balloons have stopped waiting."""
    return cluster.free_bytes_on(node) + surplus_bytes_on(cluster, node)


def fits_without_surplus(cluster: Cluster, vm: VirtualMachine, node: NodeId) -> bool:
    """Return whether a VM fits into a node if neither it nor the VMs there keep a surplus."""
    return vm.needed_bytes <= room_bytes_on(cluster, node)
