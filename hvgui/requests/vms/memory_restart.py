"""The request for memory settings that a running VM only gets between a shutdown and a start."""

from collections.abc import Iterable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import IntegrationService, MemorySettings
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.effects import (
    Effect,
    restarting_with_memory,
)
from hvgui.cluster.rules.knowledge.corrected_records import resized
from hvgui.cluster.rules.vms.partners import Stop
from hvgui.requests.bases import FreeVmRequest
from hvgui.requests.cancel import CancelRequest
from hvgui.requests.checks.vms.vm_feature_warnings import silence_warnings
from hvgui.requests.core.azure_arc import ArcLimit
from hvgui.requests.core.needs import Needs
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import vm_name
from hvgui.requests.core.traits import VmStop
from hvgui.requests.findings.request_warnings import with_findings
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm
from hvgui.requests.vms.memory_and_processors import SetMemory
lazy from hvgui.requests.checks.memory.memory_checks import rounded_settings
lazy from hvgui.requests.checks.vms.automatic_checkpoints import stop_merge_warnings
lazy from hvgui.requests.core.guesses import obstacles, unless_guessed
lazy from hvgui.requests.vms.restart_steps import Restart, after_shutdown, put_with_file, turned_off


class RestartWithMemory(FreeVmRequest, frozen=True, tag="restart-with-memory"):
    """Shut down a VM, change its memory settings, and start it again. It takes turns with other restarts."""

    on_azure_local = ArcLimit.THROUGH_AZURE
    title_text = "Restart {vm} with new memory settings"
    vm_stop = VmStop.FOR_CHANGE
    leads_to = VmState.RUNNING

    settings: MemorySettings
    entered: tuple[str, ...] = ()
    """The keys of the values that were given: see `core/entered_values.py`."""

    @property
    def change(self) -> SetMemory:
        """What is done while the VM is off."""
        return SetMemory(self.vm, self.settings, self.entered)

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        if refusals := obstacles(ShutDownVm(vm.id).check(cluster)):
            return refusals
        # Copying a large cluster takes time. What passes while the VM still holds its memory also passes without that.
        if not self._problems_while_off(cluster, turned_off(vm)):
            return ()
        return self._try_on(cluster.fork())

    def try_on(self, scratch: Cluster) -> tuple[Problem, ...]:
        """Check all three steps, so that a VM isn't shut down if it couldn't start again. `scratch` is changed."""
        running = scratch.vms[self.vm]
        problems = self._try_on(scratch)
        if not blockers(problems):
            return problems
        put_with_file(scratch, running)
        return unless_guessed(scratch, problems, self.try_on)

    def _try_on(self, scratch: Cluster) -> tuple[Problem, ...]:
        if refusals := obstacles(ShutDownVm(self.vm).check(scratch)):
            return refusals
        # The advice of a finding is that for the VM as it is now, while it runs.
        warnings = with_findings(self, scratch, ())
        off = turned_off(scratch.vms[self.vm])
        put_with_file(scratch, off)
        problems = self._problems_while_off(scratch, off)
        if blockers(problems):
            return problems
        return (*warnings, *problems)

    def _problems_while_off(self, cluster: Cluster, off: VirtualMachine) -> tuple[Problem, ...]:
        problems = self.change.problems_of(cluster, off)
        if blockers(problems):
            return problems
        problems += StartVm(self.vm).further_problems(cluster, resized(off, rounded_settings(off, self.settings)))
        return tuple(dict.fromkeys(problems))

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        problems = super().own_problems(cluster)
        if not blockers(problems):
            vm = cluster.vms[self.vm]
            problems += tuple(silence_warnings(vm, IntegrationService.SHUTDOWN, "it doesn't shut down"))
            problems += tuple(stop_merge_warnings(cluster, (vm,)))
        return problems

    def doubts(self, cluster: Cluster) -> Iterable[Problem]:
        return self.change.doubts(cluster)

    def planned_stops(self, cluster: Cluster) -> Iterable[Stop]:
        return [self.restart(cluster).stop]

    def effects(self, cluster: Cluster) -> Iterable[Effect]:
        return restarting_with_memory(cluster.vms[self.vm], self.settings)

    def needs(self, cluster: Cluster) -> Iterable[Needs]:
        for step in self.restart(cluster).steps:
            yield from step.needs(cluster)

    def statements(self, cluster: Cluster) -> str:
        return self.restart(cluster).statements(cluster)

    def restart(self, cluster: Cluster) -> Restart:
        """Return the restart that this stands for."""
        del cluster
        return Restart(self.vm, (self.change,))

    def refusals_at_turn(self, cluster: Cluster) -> tuple[Problem, ...]:
        """Return what has come up against the restart while its own task has held the VM."""
        if refusals := blockers(ShutDownVm(self.vm).further_problems(cluster, cluster.vms[self.vm])):
            return refusals
        stopped = after_shutdown(cluster, self.vm)
        return obstacles(self._problems_while_off(stopped, stopped.vms[self.vm]))


class CancelMemoryChange(CancelRequest, frozen=True, tag="cancel-memory-change"):
    """Let a VM keep its old memory settings. If it is already shutting down, it starts again with them."""

    cmdlet = "# A shutdown can't be stopped. Start the VM again without running Set-VMMemory."

    cancels = frozenset({TaskKind.MEMORY_RESTART})
    over = "No memory changes are pending."

    def title(self, cluster: Cluster) -> str:
        task = cluster.tasks.get(self.task)
        if task is None:
            return "Cancel changing the memory"
        return f"Cancel changing the memory of {vm_name(cluster, task.vm)}"

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        task = cluster.tasks.get(self.task)
        if task is not None and not task.can_cancel:
            return (Problem("no-such-task", self.over),)
        return super().check(cluster)
