"""The request for another size of a running VM, which it only gets between a shutdown and a start."""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.effects import (
    Effect,
    restarting_with_memory,
)
from hvgui.cluster.rules.knowledge.corrected_records import with_vm_size
from hvgui.cluster.rules.vms.partners import Stop
from hvgui.cluster.rules.vms.vm_wording import vm_state_words
from hvgui.cluster.values.units import format_bytes
from hvgui.requests.bases import FreeVmRequest
from hvgui.requests.checks.assumptions import with_assumed_memory, with_assumed_state
from hvgui.requests.checks.vms.start_checks import guests_on, ratio_problems, reserve_problems
from hvgui.requests.checks.vms.vm_feature_warnings import SHUTDOWN_FACTS, shutdown_warnings
from hvgui.requests.core.azure_arc import ArcLimit
from hvgui.requests.core.needs import Needs
from hvgui.requests.core.problems import Problem, blockers, warning
from hvgui.requests.core.traits import VmStop
from hvgui.requests.vms.lifecycle import StartVm
from hvgui.requests.vms.memory_and_processors import SetMemory, SetProcessors, processors_of
lazy from hvgui.requests.checks.memory.memory_checks import (
    rounded_up,
)
lazy from hvgui.requests.checks.memory.memory_files import start_room_problems
lazy from hvgui.requests.checks.vms.automatic_checkpoints import stop_merge_warnings
lazy from hvgui.requests.vms.restart_steps import Restart, after_shutdown, turned_off


class ResizeVm(FreeVmRequest, frozen=True, tag="resize-vm"):
    """Shut down a VM, change its startup memory or its virtual processors, and start it again. It takes turns with
    other restarts."""

    on_azure_local = ArcLimit.THROUGH_AZURE
    title_text = "Shut down, resize and start {vm}"
    vm_stop = VmStop.FOR_CHANGE
    leads_to = VmState.RUNNING

    memory_bytes: int = 0
    """0: as it is."""
    vcpus: int = 0
    """0: as it is."""
    skips_restart: bool = False
    """Whether the lab only shows the result, at once. Capacity compares sizes, and can't wait for each VM's turn."""

    @property
    def entered(self) -> tuple[str, ...]:
        """The keys of the values that were given."""
        sizes = {"memory.startup": self.memory_bytes, "vcpus": self.vcpus}
        return tuple(key for key, size in sizes.items() if size)

    def rounded_bytes(self, vm: VirtualMachine) -> int:
        """Return the startup memory that the VM gets. 0: as it is."""
        if self.memory_bytes == vm.memory.settings.startup_bytes:
            return self.memory_bytes
        return rounded_up(self.memory_bytes)

    def offline_requests(self, vm: VirtualMachine) -> tuple[SetMemory, SetProcessors]:
        """Return the requests that give the VM its size while it's off."""
        resized = with_vm_size(vm, self.memory_bytes, self.vcpus)
        memory = SetMemory(vm.id, resized.memory.settings, self.entered)
        return memory, replace(processors_of(resized), entered=self.entered)

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        if not vm.is_running:
            text = f"Can't restart {vm.name} with another size because it is {vm_state_words(cluster, vm)}."
            refusal = Problem("wrong-state", text, "Change its memory and processors in its settings.")
            yield with_assumed_state(cluster, vm, refusal)
            return
        off = turned_off(vm)
        problems = tuple(
            problem for change in self.offline_requests(vm) for problem in change.problems_of(cluster, off)
        )
        refusals = blockers(problems) or self._start_refusals(cluster, vm)
        more_bytes = with_vm_size(vm, self.rounded_bytes(vm)).assigned_bytes - vm.assigned_bytes
        if refusals:
            yield from refusals
        elif more_bytes > max(0, cluster.free_bytes_on(vm.owner)):
            text = f"Can't give {vm.name} {format_bytes(more_bytes)} more memory because its node has less free."
            refusal = Problem("memory", text, "Enter a smaller size.")
            yield with_assumed_memory(cluster, vm, vm.owner, more_bytes - cluster.free_bytes_on(vm.owner), refusal)
        elif not self.skips_restart and (refusals := self._refusals_after_shutdown(cluster, vm)):
            yield from refusals
        else:
            if self.skips_restart:
                text = f"{vm.name} would have to be shut down for this. The lab leaves that out."
                yield warning("restart", text, subject=vm.name)
            yield from shutdown_warnings(cluster, (vm,))
            yield from stop_merge_warnings(cluster, (vm,))
            yield from problems

    def _refusals_after_shutdown(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        """Check the start, so that a VM isn't shut down if it couldn't start again."""
        start = StartVm(vm.id)
        off = with_vm_size(turned_off(vm), self.rounded_bytes(vm), self.vcpus)
        # Copying a large cluster takes time. What passes while the VM still holds its memory also passes without that.
        if not blockers(start.further_problems(cluster, off)):
            return ()
        return blockers(start.further_problems(after_shutdown(cluster, vm.id), off))

    def _start_refusals(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        """Check the processors and the space with which the VM starts again. What it has now counts as free."""
        sized = with_vm_size(vm, self.rounded_bytes(vm), self.vcpus)
        problems = start_room_problems(cluster, replace(sized, assigned_bytes=vm.assigned_bytes))
        if sized.vcpus > vm.vcpus:
            others = [other for other in guests_on(cluster, vm.owner) if other.id != vm.id]
            problems += tuple(ratio_problems(cluster, cluster.nodes[vm.owner], (sized, *others)))
            problems += reserve_problems(cluster, vm, sized.vcpus, vm.scheduling)
        return blockers(problems)

    def planned_stops(self, cluster: Cluster) -> Iterable[Stop]:
        return [self.restart(cluster).stop]

    def effects(self, cluster: Cluster) -> Iterable[Effect]:
        vm = cluster.vms[self.vm]
        memory, _ = self.offline_requests(vm)
        return restarting_with_memory(vm, memory.settings)

    def needs(self, cluster: Cluster) -> Iterable[Needs]:
        yield Needs(SHUTDOWN_FACTS, (cluster.vms[self.vm],))
        for change in self.offline_requests(cluster.vms[self.vm]):
            yield from change.needs(cluster)

    def statements(self, cluster: Cluster) -> str:
        return self.restart(cluster).statements(cluster)

    def restart(self, cluster: Cluster) -> Restart:
        """Return the restart that this stands for."""
        vm = cluster.vms.get(self.vm)
        return Restart(self.vm, () if vm is None else self.offline_requests(vm))
