"""Requests that change the virtual processors of a VM and the physical ones of a node."""

from __future__ import annotations

from collections.abc import Iterator
from typing import ClassVar

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId
from hvgui.cluster.labels import label
from hvgui.cluster.machines import Scheduling, VirtualMachine, VmState
from hvgui.cluster.nodes import Processor
from hvgui.cluster.processor_models import PROCESSOR_MODELS
from hvgui.cluster.releases import LARGE_VM_VERSION, has_version
from hvgui.requests.free_vm import FreeVmRequest
from hvgui.requests.powershell import comment, on_vm, truth
from hvgui.requests.problems import Problem, warning
from hvgui.requests.request import Request, node_name
from hvgui.requests.start_checks import reserve_problems, small_node_problems
from hvgui.requests.storage_names import vm_names
from hvgui.requests.vm_versions import older_version

MOST_SOCKETS = 8
"""Maximum sockets of a server in the catalog."""
_AT_REST = (VmState.OFF, VmState.CRITICAL)


class SetProcessors(FreeVmRequest, frozen=True, tag="set-processors"):
    """Change the virtual processors of a VM: their number, weight, reserve and limit, and processor compatibility."""

    title_text = "Change the processors of {vm}"

    vcpus: int
    scheduling: Scheduling = Scheduling()
    compatibility: bool = False
    minimum_features: bool = False
    """With compatibility: use only the features of all the manufacturer's processors, instead of those that the nodes
    have in common. Before 2025, this is the only mode.
    """

    leaves_files: ClassVar[bool] = True

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        found = tuple(self._figures(cluster, vm))
        return found or (*self._state(cluster, vm), *self._node(cluster, vm))

    def _figures(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        limit = cluster.profile.limits.vcpus_of(vm.generation)
        asked = self.scheduling
        if not 1 <= self.vcpus <= limit:
            text = (
                f"{vm.name} can't have {self.vcpus} virtual processors. Windows Server {cluster.profile.title} "
                f"supports 1 to {limit}"
            )
            is_fewer = limit < cluster.profile.limits.vcpus_per_vm
            yield Problem("vcpus", f"{text} in generation 1." if is_fewer else f"{text}.")
        older = cluster.profile.limits.vcpus_of(1)
        if older < self.vcpus <= limit and not has_version(cluster, vm, LARGE_VM_VERSION):
            yield older_version(cluster, vm, f"more than {older} virtual processors", LARGE_VM_VERSION)
        if not 1 <= asked.weight <= 10_000:
            yield Problem(
                "weight", f"The relative weight of {vm.name} must be between 1 and 10,000, not {asked.weight:,}."
            )
        if not 0 <= asked.reserve_percent <= asked.limit_percent <= 100 or asked.limit_percent < 1:
            text = (
                f"{vm.name} can't have a reserve of {asked.reserve_percent} % and a limit of {asked.limit_percent} %."
            )
            yield Problem("reserve", text, "The limit must be between 1 % and 100 %, and the reserve can't exceed it.")

    def _state(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        """Return what can only be changed while the VM is off."""
        if vm.state in _AT_REST:
            return
        has_modes = self.compatibility and cluster.profile.features.rescales_dynamic_processors
        other_mode = has_modes and self.minimum_features != vm.minimum_features
        changes = (
            ("the number of virtual processors", self.vcpus != vm.vcpus),
            ("processor compatibility", self.compatibility != vm.processor_compatibility or other_mode),
        )
        fixed = [what for what, changed in changes if changed]
        if fixed:
            text = f"Can't change {' and '.join(fixed)} of {vm.name} because it is {label(vm.state)}."
            yield Problem("vm-not-off", text, "Shut it down first.")

    def _node(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        if self.vcpus != vm.vcpus:
            yield from small_node_problems(cluster, replace(vm, vcpus=self.vcpus))
        if vm.state.holds_memory and self.scheduling.reserve_percent > vm.scheduling.reserve_percent:
            yield from reserve_problems(cluster, vm, self.vcpus, self.scheduling)

    def powershell(self, cluster: Cluster) -> str:
        asked = self.scheduling
        command = (
            f"Set-VMProcessor -Count {self.vcpus} -RelativeWeight {asked.weight} -Reserve {asked.reserve_percent}"
            f" -Maximum {asked.limit_percent} -CompatibilityForMigrationEnabled {truth(self.compatibility)}"
        )
        if self.compatibility and cluster.profile.features.rescales_dynamic_processors:
            mode = "MinimumFeatureSet" if self.minimum_features else "CommonClusterFeatureSet"
            command = f"{command} -CompatibilityForMigrationMode {mode}"
        older = "Select" if self.compatibility else "Clear"
        by_hand = (
            f"In its settings under Processor, set {self.vcpus} logical processors, a reserve of"
            f" {asked.reserve_percent} %, a limit of {asked.limit_percent} % and a relative weight of {asked.weight}."
            f" {older} migration to a computer with a different processor version."
        )
        return on_vm(cluster, self.vm, command, by_hand)


class ReplaceProcessors(Request, frozen=True, tag="replace-processors"):
    """Replace the processors of a node: their model, the number of sockets, and whether SLAT is used."""

    node: NodeId
    model: str
    """Its key in the catalogue."""
    sockets: int
    uses_slat: bool = True
    """Whether SLAT is used if the model has it. Otherwise it is turned off in the firmware."""

    def processor(self) -> Processor:
        """Return the new processors. Raises KeyError if the model is unknown."""
        made = PROCESSOR_MODELS[self.model].processor(self.sockets)
        if self.uses_slat or not made.slat:
            return made
        return replace(made, slat=False)

    def title(self, cluster: Cluster) -> str:
        model = PROCESSOR_MODELS.get(self.model)
        name = self.model if model is None else model.name
        return f"Replace the processors of {node_name(cluster, self.node)} with {self.sockets} × {name}"

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        node = cluster.nodes.get(self.node)
        if node is None:
            return (Problem("no-such-node", f"{node_name(cluster, self.node)} wasn't found in this cluster."),)
        model = PROCESSOR_MODELS.get(self.model)
        if model is None:
            return (Problem("no-such-model", f"The processor '{self.model[:60]}' isn't in the list of models."),)
        if not 1 <= self.sockets <= MOST_SOCKETS:
            return (Problem("sockets", f"A node must have 1 to {MOST_SOCKETS} sockets, not {self.sockets}."),)
        if not model.virtualises:
            text = f"The {model.name} has no hardware virtualization, which Hyper-V requires."
            return (Problem("no-virtualisation", text, "Select a model from 2006 or later."),)
        return tuple(self._limits_and_vms(cluster))

    def _limits_and_vms(self, cluster: Cluster) -> Iterator[Problem]:
        name, limits = node_name(cluster, self.node), cluster.profile.limits
        most = limits.most_logical_processors
        processor = self.processor()
        if processor.logical > most:
            text = (
                f"{name} would have {processor.logical} logical processors, and Windows Server {cluster.profile.title} "
                f"supports up to {most}."
            )
            yield Problem("logical-processors", text, "Use fewer sockets or a smaller model.")
        there = [vm for vm in cluster.vms_on(self.node) if cluster.vms[vm].state.holds_memory]
        if there:
            text = (
                f"Can't replace the processors of {name} because {vm_names(cluster, there)} "
                f"{'is' if len(there) == 1 else 'are'} running there."
            )
            yield Problem("vms-run", text, "Migrate or shut down the virtual machines first.")
        if cluster.tasks_on(self.node):
            text = f"A task to or from {name} is in progress."
            yield Problem("tasks", text, "Wait until it has finished, or cancel it.")
        large = [vm.id for vm in cluster.vms.values() if vm.vcpus > processor.logical]
        if large:
            text = (
                f"{name} won't be able to run {vm_names(cluster, large)} with {processor.logical} logical processors."
            )
            yield warning("too-few-processors", text, "Use more sockets or a larger model.")
        if processor.vendor != cluster.nodes[self.node].processor.vendor:
            text = (
                f"Running virtual machines can't migrate between {name} and nodes with processors from another vendor."
            )
            yield warning("mixed-vendors", text)

    def powershell(self, cluster: Cluster) -> str:
        return comment(f"{self.title(cluster)} while it is shut down.")
