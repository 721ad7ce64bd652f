"""For how long virtual machines don't run while a simulation goes on."""

from __future__ import annotations

import numpy as np

from hvgui.cluster.ids import VmId
from hvgui.cluster.machines import VmState
from hvgui.cluster.metrics import Column
from hvgui.cluster.records import ClusterRecord
from hvgui.cluster.release_courses import Interruptions
from hvgui.cluster.units import in_seconds
from hvgui.engine.state.world import World


class InterruptionWatch:
    """Checks a world for interruptions once a second."""

    def __init__(self, record: ClusterRecord, now_ns: int = 0) -> None:
        ran = [int(vm.id) for vm in record.vms if vm.state is VmState.RUNNING]
        self._rows = np.array(ran, dtype=np.int64)
        self._seen_ns = now_ns
        self._down_seconds: Column = np.zeros(len(ran))
        self._longest_seconds: Column = np.zeros(len(ran))

    def look(self, world: World) -> None:
        """Check the world after some time has passed."""
        passed, self._seen_ns = in_seconds(world.now_ns - self._seen_ns), world.now_ns
        runs = world.guests.assignment()[1][self._rows] > 0.0
        # Its processors are active again while it boots, but its clients are still waiting.
        for place in np.flatnonzero((self._down_seconds > 0.0) & runs).tolist():
            runs[place] = self._is_running(world, int(self._rows[place]))
        self._down_seconds = np.where(runs, 0.0, self._down_seconds + passed)
        self._longest_seconds = np.maximum(self._longest_seconds, self._down_seconds)

    @staticmethod
    def _is_running(world: World, row: int) -> bool:
        vm = world.cluster.vms.get(VmId(row))
        return vm is not None and vm.state is VmState.RUNNING

    @property
    def all_run(self) -> bool:
        """Return whether all VMs that were running at the beginning were running at the last check."""
        return not self._down_seconds.any()

    def found(self, world: World) -> Interruptions:
        """Return the interruptions found so far."""
        # The blackout of a live migration may coincide with a check, although it is shorter than a second.
        interrupted = self._longest_seconds > 1.0
        down = (world.cluster.vms.get(VmId(row)) for row in self._rows[self._down_seconds > 0.0].tolist())
        return Interruptions(
            count=int(np.count_nonzero(interrupted)),
            longest_seconds=float(self._longest_seconds[interrupted].max(initial=0.0)),
            still_down=tuple(vm.name for vm in down if vm is not None and not vm.is_running),
        )
