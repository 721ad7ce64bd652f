"""Makes a simulation or a lab of one moment of a followed cluster. They continue its failures, but not its jobs."""

from collections.abc import Callable, Mapping

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.tasks import Operations
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.vms.memory_surplus import with_read_surplus
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import World
from hvgui.exchange.inventory.gaps_and_faults.stopped_vm_causes import with_causes
from hvgui.lab.health.check import with_health
from hvgui.lab.importing.ongoing_failure import NodeFate, with_ongoing_failure, with_running_timers, without_silence_of
from hvgui.lab.importing.post_import import with_read_memory
from hvgui.lab.importing.watched_past import with_past
from hvgui.lab.incidents.imported_logs import with_logged_faults
from hvgui.real_cluster.following.clock import with_first_day
from hvgui.real_cluster.following.left_out_jobs import with_jobs_as_busy_vms


class MomentSimulation:
    """Keeps the simulation of the last moment that was asked about. It belongs to the thread that answers questions."""

    def __init__(self) -> None:
        self._record: ClusterRecord | None = None
        self._world: World | None = None

    def answer[T](self, question: Callable[[World], T], record: ClusterRecord, time_ns: int) -> T:
        """Ask about the simulation of a moment. The question mustn't change it."""
        if self._world is None or self._record is not record:
            self._world = world_of_moment(record, time_ns // NANOSECONDS)
            self._record = record
        return question(self._world)


def world_of_moment(record: ClusterRecord, at_second: int) -> World:
    """Return the simulation on which forecasts and Health run. It has the window's clock."""
    # A real guest can take an hour to shut down. Until then it keeps its memory, and can be turned off.
    vms = (replace(vm, state=VmState.RUNNING) if vm.state is VmState.STOPPING else vm for vm in record.vms)
    record = with_causes(_without_work(replace(record, vms=tuple(vms))))
    if record.profile.delays_balloon:
        record = replace(record, vms=tuple(map(with_read_surplus, record.vms)))
    world = new_world(with_running_timers(record, at_second * NANOSECONDS), 1, at_second=at_second)
    world.memory.end_settling()
    return world


def record_for_lab(
    record: ClusterRecord, time_ns: int, fates: Mapping[NodeId, NodeFate] | None = None, local_ns: int | None = None
) -> ClusterRecord:
    """Return the cluster as if it had been imported at that moment. What wasn't known stays a gap.

    `local_ns` is the moment as clocks showed it, which gives the lab its date.
    """
    moment = record.calendar.moment(time_ns if local_ns is None else local_ns)
    if moment is not None:
        record = with_first_day(record, moment.date())
    record = with_causes(_without_work(with_jobs_as_busy_vms(with_past(record, None))))
    record = with_logged_faults(with_read_memory(record))
    record = with_ongoing_failure(with_running_timers(record, time_ns), fates or {})
    return with_health(without_silence_of(record, fates or ()))


def _without_work(record: ClusterRecord) -> ClusterRecord:
    nodes = (
        replace(node, drain=DrainState.NONE) if node.drain is DrainState.IN_PROGRESS else node for node in record.nodes
    )
    vms = (vm if vm.task is None else replace(vm, task=None) for vm in record.vms)
    return replace(record, nodes=tuple(nodes), vms=tuple(vms), tasks=(), operations=Operations())
