"""Decides when the cluster is in a steady state, or at rest, after a failure.

It has noticed the failure by then, and won't stop, start or move more VMs.
"""

from collections.abc import Callable

from hvgui.cluster.records.events import Event
from hvgui.cluster.records.nodes import ServiceState
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.tasks import Phase, Task, TaskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage.storage_access import disk_access, needed_disks
from hvgui.cluster.values.ids import LunId, VolumeId
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine import run
from hvgui.engine.state.world import Silent, Sink, World
from hvgui.lab.failures.released_memory import ReleasedMemory

MAX_SECONDS = 4 * 3600.0
"""Simulated time after which a trial is abandoned, unless guests are still booting."""
_MAX_BOOTING_SECONDS = 7 * 86_400.0
"""How long a trial waits for boots. Their length is assumed, and mustn't turn a VM into one that stays offline."""

_PLACING_TASKS = (
    TaskKind.FAILOVER,
    TaskKind.SAVE,
    TaskKind.START,
    TaskKind.SHUT_DOWN,
    TaskKind.LIVE_MIGRATION,
    TaskKind.QUICK_MIGRATION,
    TaskKind.MOVE,
)
"""The tasks that decide which VMs run, and where. The others copy files, which can take hours."""
_RESTARTING_SERVICE = (ServiceState.HUNG, ServiceState.CRASHED)


def is_reacting(world: World) -> bool:
    """Return whether the cluster has yet to notice a failure, or may still stop, start or move VMs because of it."""
    return _awaits_event(world) or run.starts_in_order(world)


class SteadyStateWatch(Silent):
    """Finds out in each whole second whether a simulation has come to rest. It passes events on to another sink."""

    ignores_progress = True

    def __init__(self, world: World, sink: Sink, not_before_ns: int = 0) -> None:
        self.is_at_rest = False
        self._not_before_ns = not_before_ns
        self._world = world
        self._sink = sink
        self._released = ReleasedMemory(world)

    @property
    def every_seconds(self) -> int:
        """Return 0 while the cluster only waits for an event, so that the engine may skip those seconds."""
        if self._released.needs_every_second or not _awaits_event(self._world):
            return 1
        return 0

    def event(self, event: Event) -> None:
        """Pass an event on."""
        self._sink.event(event)

    def task_ended(self, task: Task) -> None:
        """Pass a finished task on."""
        self._sink.task_ended(task)

    def tick(self, world: World) -> None:
        """Update `is_at_rest` for this second."""
        self._released.look()
        if world.now_ns <= self._not_before_ns:
            return
        self.is_at_rest = not is_reacting(world) and not self._released.is_worth_waiting_for()


def run_to_rest(
    world: World,
    sink: Sink,
    should_stop: Callable[[], bool],
    max_seconds: float | None = None,
    min_seconds: float = 0.0,
) -> bool:
    """Let time pass until the cluster is at rest, and return whether it is. `should_stop` may end that early.

    Without `max_seconds`, the limit is `MAX_SECONDS`, and begins again whenever it finds guests booting.
    """
    watch = SteadyStateWatch(world, sink, world.now_ns + nanoseconds(min_seconds))

    def is_over() -> bool:
        return should_stop() or watch.is_at_rest

    if max_seconds is None:
        advance_past_boots(world, MAX_SECONDS, watch, is_over)
    else:
        run.advance_to(world, world.now_ns + nanoseconds(max_seconds), watch, is_over)
    return watch.is_at_rest


def advance_past_boots(world: World, seconds: float, sink: Sink, should_stop: Callable[[], bool]) -> None:
    """Let this time pass, and then again for as long as guests are booting at its end."""
    last_ns = world.now_ns + nanoseconds(_MAX_BOOTING_SECONDS)
    while run.advance_to(world, world.now_ns + nanoseconds(seconds), sink, should_stop):
        is_booting = any(task.phase is Phase.STARTING for task in world.cluster.tasks.values())
        if not is_booting or world.now_ns >= last_ns:
            return


def _awaits_event(world: World) -> bool:
    """Return whether a task or a timer is running whose end can change what becomes of a VM."""
    cluster = world.cluster
    if any(task.kind in _PLACING_TASKS for task in cluster.tasks.values()):
        return True
    if world.silent_nodes or world.booting_nodes or world.unplugged_nodes or world.shutdowns:
        return True
    if world.volume_moves or world.lun_moves:
        return True
    if any(cluster.nodes[node].service in _RESTARTING_SERVICE for node in world.hung_nodes):
        return True
    if any(node.isolated_since_ns is not None for node in cluster.nodes.values()):
        return True
    return bool(world.waiting_for_disk) and _disk_timeouts_matter(world)


def _disk_timeouts_matter(world: World) -> bool:
    """Return whether the trial has to wait until VMs without their disks time out, which can take half an hour.

    It has to if a timeout would stop a running VM, or let a VM start: on a node that reaches its disks, or in the
    memory that is freed. It needn't for VMs whose SAN has failed, because they only go from paused to failed.
    """
    cluster = world.cluster
    nodes = [node.id for node in cluster.up_nodes]
    is_reached: dict[tuple[VolumeId | None, LunId | None], bool] = {}

    def is_accessible(disk: VirtualDisk) -> bool:
        home = (disk.volume, disk.lun)
        if home not in is_reached:
            is_reached[home] = any(disk_access(cluster, node, disk).is_there for node in nodes)
        return is_reached[home]

    def may_change(vm: VirtualMachine) -> bool:
        if vm.is_running:
            return True  # It isn't paused, and fails within a minute.
        return vm.highly_available and all(map(is_accessible, needed_disks(cluster, vm)))

    waiting = (*world.waiting_for_disk, *world.without_host)
    return any(may_change(cluster.vms[vm]) for vm in waiting if vm in cluster.vms)
