"""Tracks which VMs should be running: all that have run, unless a request or their own settings turned them off."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_clock
from hvgui.engine.state.world import Recorder, World
from hvgui.requests.core.request import Request
from hvgui.requests.failover_rules.placement import moving_group, place
from hvgui.requests.vms.lifecycle import DeleteSavedState, SaveVm, ShutDownVm, TurnOffVm

_STOPPING = (SaveVm, ShutDownVm, TurnOffVm, DeleteSavedState)


class ExpectedRunning:
    """Follows a world. `stopped` has the VMs that may be off, with the request that stopped each and its time."""

    def __init__(self, world: World, sink: Recorder) -> None:
        self._sink, self._told = sink, len(sink.events)
        resting = (vm for vm in world.cluster.vms.values() if vm.state is not VmState.RUNNING)
        self.stopped: dict[VmId, str] = {vm.id: "did not run at first" for vm in resting}

    def asked(self, world: World, request: Request) -> None:
        """Record an accepted request."""
        self.look(world)
        if isinstance(request, _STOPPING):
            self.stopped[request.vm] = f"{request.title(world.cluster)} at {format_clock(world.now_ns)}"

    def look(self, world: World) -> None:
        """Record that VMs that are running and have no task are expected to keep running."""
        for event in self._sink.events[self._told :]:
            if event.code == "not-started" and event.vm is not None:
                self.stopped[event.vm] = f"{event.message} at {format_clock(event.time_ns)}"
        self._told = len(self._sink.events)
        for vm in world.cluster.vms.values():
            if vm.state is VmState.RUNNING and vm.task is None:
                self.stopped.pop(vm.id, None)

    def missed(self, world: World) -> list[str]:
        """Return the VMs that should be running after a full repair but aren't, except those that report waiting for
        room."""
        self.look(world)
        vms = (vm for vm in world.cluster.vms.values() if vm.id not in self.stopped)
        return [
            f"{vm.name} wasn't stopped by a request, but is {vm.state.value} (pending: {vm.pending!r})"
            for vm in vms
            if vm.state is not VmState.RUNNING and not waits_for_room(world.cluster, vm)
        ]


def waits_for_room(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM is waiting to be restarted (by the cluster, or after maintenance), reports why, and really
    has no node that can host it."""
    is_awaited = vm.is_awaited or vm.id in cluster.maintenance.saved
    return is_awaited and bool(vm.pending) and place(cluster, moving_group(cluster, vm)).node is None
