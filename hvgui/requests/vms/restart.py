"""The request that shuts a guest down and starts it again. Unlike a reset, that loses nothing."""

from collections.abc import Iterable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.effects import Effect, shutting_down, starting
from hvgui.cluster.rules.vms.partners import Stop
from hvgui.requests.cancel import CancelRequest
from hvgui.requests.core.azure_arc import ArcLimit
from hvgui.requests.core.needs import Needs
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import vm_name
from hvgui.requests.core.traits import VmStop
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm, VmRequest
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.resize import ResizeVm
lazy from hvgui.requests.vms.restart_steps import Restart, after_shutdown, turned_off


class RestartVm(VmRequest, frozen=True, tag="restart"):
    """Shut down the guest of a VM, and start it again. It waits until the VMs of earlier restarts are back."""

    on_azure_local = ArcLimit.THROUGH_AZURE
    verb = "Restart"
    vm_stop = VmStop.RESTART
    leads_to = VmState.RUNNING
    allowed = (VmState.RUNNING,)
    from_states = (VmState.OFF, VmState.SAVED, VmState.CRITICAL, VmState.PAUSED)

    def further_problems(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        """Check both halves, so that a VM isn't shut down if it couldn't start again."""
        of_shutdown = ShutDownVm(vm.id).further_problems(cluster, vm)
        if blockers(of_shutdown):
            return of_shutdown
        start = StartVm(vm.id)
        # Copying a large cluster takes time. What passes while the VM still holds its memory also passes without that.
        if not start.further_problems(cluster, turned_off(vm)):
            return of_shutdown
        stopped = after_shutdown(cluster, vm.id)
        of_start = start.further_problems(stopped, stopped.vms[vm.id])
        return tuple(dict.fromkeys((*of_shutdown, *of_start)))

    def planned_stops(self, cluster: Cluster) -> Iterable[Stop]:
        return [self.restart(cluster).stop]

    def effects(self, cluster: Cluster) -> Iterable[Effect]:
        vm = cluster.vms[self.vm]
        return (*shutting_down((vm,)), starting(vm, vm.owner))

    def needs(self, cluster: Cluster) -> Iterable[Needs]:
        yield from super().needs(cluster)
        for step in self.restart(cluster).steps:
            yield from step.needs(cluster)

    def statements(self, cluster: Cluster) -> str:
        return self.restart(cluster).statements(cluster)

    def restart(self, cluster: Cluster) -> Restart:
        """Return the restart that this stands for."""
        del cluster
        return Restart(self.vm)


RESTARTS = (RestartVm, RestartWithMemory, ResizeVm)
"""The requests that have a `Restart`."""


class CancelRestart(CancelRequest, frozen=True, tag="cancel-restart"):
    """Cancel a restart that still waits for its turn."""

    cmdlet = "# Leave out the step that restarts the VM."

    cancels = frozenset({TaskKind.RESTART, TaskKind.RESIZE})
    over = "No restart is waiting for its turn."

    def title(self, cluster: Cluster) -> str:
        task = cluster.tasks.get(self.task)
        if task is None:
            return "Cancel the restart"
        return f"Cancel the restart of {vm_name(cluster, task.vm)}"

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        task = cluster.tasks.get(self.task)
        if task is not None and not task.can_cancel:
            return (Problem("no-such-task", self.over),)
        return super().check(cluster)
