"""Keeps the trial of a failure going while Dynamic Memory is being released that a waiting VM may get."""

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.state.world import World
from hvgui.requests.failover_rules.preemption import gains_from_released_memory

_PAUSE_NS = nanoseconds(3.0)
"""Guests count as releasing memory until none has for this long."""
_MAX_NS = nanoseconds(300.0)
"""The longest wait, because some guests never stop changing their demand."""


class ReleasedMemory:
    """Watches the memory of one simulation's guests, from the moment of its failure."""

    def __init__(self, world: World) -> None:
        self._world = world
        self._began_ns = world.now_ns
        self._assigned_bytes = 0
        self._released_ns = world.now_ns
        self._is_releasing = False

    @property
    def needs_every_second(self) -> bool:
        """Return whether memory has to be watched while the cluster is busy. Usually, a start just takes it."""
        features = self._world.cluster.profile.features
        return features.dynamic_memory and not features.makes_room and bool(self._world.failed_vms)

    def look(self) -> None:
        """Note whether guests have released memory while VMs wait. Call it in each second that is calculated."""
        world = self._world
        cluster = world.cluster
        features = cluster.profile.features
        waiting_vms = world.without_host if features.makes_room else world.failed_vms
        if not features.dynamic_memory or not waiting_vms:
            self._is_releasing = False
            return
        assigned_bytes = sum(map(cluster.assigned_bytes_on, cluster.nodes))
        is_restarting = any(task.kind is TaskKind.FAILOVER for task in cluster.tasks.values())
        if assigned_bytes < self._assigned_bytes or is_restarting:
            self._released_ns = world.now_ns
        self._assigned_bytes = assigned_bytes
        self._is_releasing = world.now_ns - self._released_ns <= _PAUSE_NS and world.now_ns - self._began_ns < _MAX_NS

    def is_worth_waiting_for(self) -> bool:
        """Return whether a VM may still start with the memory that was being released at the last look."""
        return self._is_releasing and gains_from_released_memory(self._world.cluster, self._world.without_host)
