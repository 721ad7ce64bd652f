"""The real step that creates a VM, and what a VM lacks if that has stopped halfway."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.rules.network.switches import switch_name
from hvgui.cluster.rules.storage.volume_space import StoragePlace, place_size
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import count_of, list_names
from hvgui.cluster.values.units import format_bytes
from hvgui.cluster.values.windows_paths import is_on_share
from hvgui.exchange.recording.step_records import (
    NewVmPart,
    NewVmSettings,
    RealStepKind,
    ScriptEnd,
    SentStep,
    StepCause,
    StepGoal,
    memory_values,
)
from hvgui.exchange.runbook.core.plan import RunbookStep
from hvgui.real_cluster.steps.kinds.importing import KindOfNewVmStep, find_new_vm
from hvgui.real_cluster.steps.kinds.kind import StepTrial, only_as_runbook
from hvgui.real_cluster.steps.readings.evidence import GoalInReading, StepEvidence
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import Request
from hvgui.requests.failover.high_availability import MakeHighlyAvailable
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.vms.create_and_delete import CREATED_VM, NewVm, new_machine
from hvgui.requests.vms.memory_and_processors import SetMemory, processors_of
from hvgui.requests.vms.settings import SetDvdDrive

_NOTED_ID = "$script:createdId"


class NewVmStep(KindOfNewVmStep[NewVm]):
    """Creates a VM that is off, with a new disk. Its role comes last, so a reading of that proves all commands."""

    recorded_as = RealStepKind.NEW_VM
    request_type = NewVm
    verb = "Create"
    changing_commands = (
        "New-VHD New-VM Set-VMNetworkAdapterVlan Set-VMFirmware Add-VMDvdDrive Set-VMDvdDrive Set-VMProcessor "
        "Set-VMMemory Set-VM Set-VMBios Enable-VMIntegrationService Set-VMKeyProtector Enable-VMTPM "
        "Add-ClusterVirtualMachineRole"
    )
    settings_topics = (
        *(Topic.NODE, Topic.VMS, Topic.ROLES, Topic.VM_DISKS),
        *(Topic.VM_MEMORY, Topic.MEMORY_BUFFERS, Topic.VM_PROCESSORS, Topic.DVD_DRIVES, Topic.VM_ADAPTERS),
    )

    # Whether it may be sent

    def nodes_of(self, request: NewVm, cluster: Cluster) -> set[NodeId]:
        return {request.node}

    def limits(self, request: NewVm, cluster: Cluster) -> Iterator[Problem]:
        if request.existing_disk:
            yield only_as_runbook("create a VM with an existing disk")
        elif request.lun is not None:
            yield only_as_runbook("create a VM on a dedicated LUN")
        elif not request.located(cluster).size_bytes:
            yield only_as_runbook("create a VM without a disk")
        elif request.then_start:
            yield Problem("runbook-only", "hvgui leaves a new VM off on a real cluster.", "Start it afterward.")

    # What is sent

    def standalone_step(self, request: NewVm, trial: StepTrial) -> RunbookStep:
        """A runbook checks a new VM by its name, because it may be resumed later. This script still has the ID."""
        step = trial.step
        by_id = f"$vm = Get-VM -Id {_NOTED_ID} -ComputerName $script:createdOn | Confirm-One"
        noting = f"{_NOTED_ID}, $script:createdOn = {CREATED_VM}.Id, {CREATED_VM}.ComputerName"
        after = tuple(by_id if line.startswith("$vm = ") else line for line in step.after)
        return replace(step, run=(*step.run, noting), after=after)

    def goal(self, request: NewVm, before: Cluster, after: Cluster) -> StepGoal:
        new = new_machine(before, request)
        settings = NewVmSettings(
            new.disks[0].path,
            new.memory.settings,
            new.vcpus,
            new.processor_compatibility,
            request.vlan,
            request.iso,
            new.highly_available,
        )
        return replace(self.goal_of_new_vm(before, new, is_started=False), settings="", new_vm=settings)

    # What the confirmation says

    def outlook(self, request: NewVm, trial: StepTrial) -> Remark | None:
        node = trial.before.nodes[request.node].name
        return Remark.good_news(f"{request.name} will be created on {node}, and stays off.")

    def change(self, request: NewVm, trial: StepTrial) -> str:
        cluster = trial.before
        vm = new_machine(cluster, request)
        node = cluster.nodes[request.node].name
        disk = vm.disks[0]
        settings = vm.memory.settings
        memory = f"{format_bytes(settings.startup_bytes)} of memory"
        if settings.dynamic:
            memory += f" (dynamic, {format_bytes(settings.least_bytes)} to {format_bytes(settings.most_bytes)})"
        processors = count_of(vm.vcpus, "processor")
        if vm.processor_compatibility:
            processors += " in compatibility mode"
        kind = f"an empty disk of {format_bytes(disk.size_bytes)}"
        if disk.parent:
            kind = f"a differencing disk on {disk.parent}"
        sentences = (
            request.describe_firmware(cluster),
            f"It gets {list_names([memory, processors, kind])}, in the file {disk.path}.",
            _describe_network(cluster, vm),
            f"It boots first from {request.iso}." if request.iso else "",
            f"{node} needs its own access to that share, which isn't checked." if is_on_share(request.iso) else "",
            "It gets a role in the cluster." if vm.highly_available else "",
        )
        return " ".join(filter(None, sentences))

    def checked(self, request: NewVm, cluster: Cluster) -> str:
        is_free = f"No VM is named {request.name}"
        place = StoragePlace.of(cluster, new_machine(cluster, request).disks[0])
        size = place_size(cluster, place)
        if size is None:
            return f"{is_free}."
        return f"{is_free}, and {place.name_in_sentence(cluster)} has {format_bytes(size.room_bytes)} free."

    # How it has ended

    def describe_leftovers(self, goal: StepGoal) -> str:
        file = goal.new_vm.disk_path if goal.new_vm is not None else ""
        return f"hvgui deletes neither the VM nor {file}. If only that file is left, delete it or enter another name."

    def describe_long_work(self, goal: StepGoal) -> str:
        return ""

    def is_in_progress(self, seen: GoalInReading) -> bool:
        return bool(seen.jobs_on_node(TaskKind.CREATE))

    def result_in(self, seen: GoalInReading) -> StepEvidence:
        vm = find_new_vm(seen.goal, seen.configuration.vms)
        if seen.lacks(self.settings_topics, vm):
            return StepEvidence.NO_ANSWER
        if vm is None:
            return StepEvidence.NOT_REACHED
        if any(list_missing_parts(seen.goal, vm)):
            return StepEvidence.PARTLY_REACHED
        return StepEvidence.REACHED

    def cause_of_result(self, goal: StepGoal, end: ScriptEnd) -> StepCause:
        if end is ScriptEnd.LOST and not _is_proven_by_reading(goal):
            return StepCause.SETTINGS_UNREAD
        return StepCause.CONFIRMED

    def keeps_error(self, sent: SentStep) -> bool:
        return not _is_proven_by_reading(sent.goal)


def _is_proven_by_reading(goal: StepGoal) -> bool:
    """Return whether a reading that shows the goal proves the step, even if its script has said nothing."""
    return goal.new_vm is not None and goal.new_vm.has_role


def _describe_network(cluster: Cluster, vm: VirtualMachine) -> str:
    adapter = vm.adapters[0]
    switch = switch_name(cluster, adapter)
    if not switch:
        return "Its network adapter isn't connected."
    if adapter.vlan:
        return f"It's connected to {switch}, in VLAN {adapter.vlan}."
    return f"It's connected to {switch}, without a VLAN."


class MissingPart(NamedTuple):
    """Something that a new VM was to get, and the request that makes up for it."""

    part: NewVmPart
    name: str
    request: Request
    found: str
    """What the VM has instead. The text is only compared."""
    is_as_created: bool = True
    """False: New-VM doesn't leave that value, so a person has set it."""


def list_missing_parts(goal: StepGoal, vm: VirtualMachine) -> Iterable[MissingPart]:
    """Yield what readings show to be missing from the VM of a step. New-VM itself gives it its disk and its switch."""
    wanted = goal.new_vm
    if wanted is None:
        return
    if vm.adapters and (vlan := vm.adapters[0].vlan) != wanted.vlan:
        yield MissingPart(NewVmPart.VLAN, "its VLAN", SetAdapter(vm.id, vlan=wanted.vlan), str(vlan), not vlan)
    discs = [disc.path.casefold() for disc in vm.discs]
    if wanted.iso and wanted.iso.casefold() not in discs:
        yield MissingPart(NewVmPart.ISO, "its ISO file", SetDvdDrive(vm.id, wanted.iso), "|".join(discs), not discs)
    if (vm.vcpus, vm.processor_compatibility) != (wanted.vcpus, wanted.processor_compatibility):
        processors = replace(processors_of(vm), vcpus=wanted.vcpus, compatibility=wanted.processor_compatibility)
        found = f"{vm.vcpus} {vm.processor_compatibility}"
        yield MissingPart(NewVmPart.PROCESSORS, "its processor settings", processors, found)
    memory = memory_values(vm.memory.settings)
    if memory != memory_values(wanted.memory):
        has_first_size = vm.memory.settings.startup_bytes == wanted.memory.startup_bytes
        request = SetMemory(vm.id, wanted.memory)
        yield MissingPart(NewVmPart.MEMORY, "its memory settings", request, " ".join(memory.values()), has_first_size)
    if wanted.has_role and not vm.highly_available:
        yield MissingPart(NewVmPart.ROLE, "its role in the cluster", MakeHighlyAvailable(vm.id), "")
