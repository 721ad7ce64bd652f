"""The real step that imports an export with a new ID, and what it shares with the other steps that bring a VM."""

from collections.abc import Iterable, Iterator, Mapping

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.network.switches import switch_name
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.windows_paths import is_below, is_on_share, parent_folder
from hvgui.exchange.recording.step_records import RealStepKind, ScriptEnd, StepGoal
from hvgui.exchange.runbook.core.plan import RunbookStep
from hvgui.real_cluster.steps.kinds.kind import KindOfStep, StepQuestion, only_as_runbook
from hvgui.real_cluster.steps.kinds.script_commands import losing_commands
from hvgui.real_cluster.steps.readings.evidence import ON_THE_WAY, GoalInReading, StepEvidence
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import Request
from hvgui.requests.vms.export_copies import DISCARDS_COPIES
from hvgui.requests.vms.import_and_clone import ImportVm
from hvgui.requests.vms.import_script import REMOVE_PLANNED_VM


class KindOfNewVmStep[R: Request](KindOfStep[R]):
    """A step that brings a new VM. It's done when that VM has all the settings that the commands give it."""

    usual_way_back = "Once it's off and has no checkpoints, Delete takes it back, but keeps its disk files."

    def goal_of_new_vm(self, cluster: Cluster, new: VirtualMachine, *, is_started: bool) -> StepGoal:
        """Return the goal that a reading has this VM."""
        return StepGoal(
            self.recorded_as,
            cluster.nodes[new.owner].name,
            name=new.name,
            paths=tuple(dict.fromkeys(parent_folder(disk.path) for disk in new.disks)),
            settings=self.settings_of(cluster, new, is_started=is_started),
        )

    def describe_long_work(self, goal: StepGoal) -> str:
        return "It's in progress until the files are copied."

    def settings_of(self, cluster: Cluster, vm: VirtualMachine, *, is_started: bool) -> str:
        """Return what a reading has to show of the new VM, as a text to compare."""
        return imported_settings(cluster, vm, is_started=is_started)

    def is_in_progress(self, seen: GoalInReading) -> bool:
        name = seen.goal.name.strip()
        is_starting = any(vm.name == name and vm.state in ON_THE_WAY for vm in seen.reading.vms)
        return is_starting or bool(seen.jobs_on_node(TaskKind.IMPORT))

    def result_in(self, seen: GoalInReading) -> StepEvidence:
        vm = find_new_vm(seen.goal, seen.configuration.vms)
        if seen.lacks(self.settings_topics, vm):
            return StepEvidence.NO_ANSWER
        if vm is None:
            return StepEvidence.NOT_REACHED
        settings = self.settings_of(Cluster(seen.configuration), vm, is_started=vm.state is VmState.RUNNING)
        if settings != seen.goal.settings:
            return StepEvidence.PARTLY_REACHED
        return StepEvidence.REACHED

    def trusts_script_failure(self, goal: StepGoal, end: ScriptEnd) -> bool:
        """Trust a failed check, because the script also checks the files, which no reading shows."""
        return end is ScriptEnd.UNVERIFIED


class ImportStep(KindOfNewVmStep[ImportVm]):
    """Imports an export as a copy."""

    recorded_as = RealStepKind.IMPORT
    request_type = ImportVm
    verb = "Import"
    changing_commands = (
        "Invoke-Command Compare-VM Import-VM Rename-VM Connect-VMNetworkAdapter Disconnect-VMNetworkAdapter "
        "Set-VMNetworkAdapter Move-VMStorage Add-ClusterVirtualMachineRole Set-ClusterOwnerNode Set-ClusterParameter "
        "Remove-VMSavedState Set-VMDvdDrive Set-VMProcessor Test-Path Start-VM New-Object New-Item Copy-Item"
    )
    leftovers = "The VM or some of its files may be left over."
    question = StepQuestion(
        "&Folder of the export, as the node reaches it",
        "C:\\ClusterStorage\\Volume1\\Exports\\WEB01",
        "Enter the folder of the export. The node reads it from there.",
    )
    settings_topics = (Topic.NODE, Topic.VMS, Topic.VM_DISKS)

    def nodes_of(self, request: ImportVm, cluster: Cluster) -> set[NodeId]:
        return {request.machine.owner}

    def limits(self, request: ImportVm, cluster: Cluster) -> Iterator[Problem]:
        if not request.copies or not request.incoming(cluster).is_twin:
            yield only_as_runbook("import a VM other than as an unchanged copy with a new ID")
        elif request.export.devices or request.export.virtual_sans:
            yield only_as_runbook("copy a VM with a GPU, an assigned device or Fibre Channel")

    def removes_own_creation(self, line: str, step: RunbookStep) -> bool:
        # The script only has its own new VM, whose memory came with the export.
        if line.strip() == REMOVE_PLANNED_VM or line.strip().startswith(DISCARDS_COPIES):
            return True
        return losing_commands([line]) == {"Remove-VMSavedState"}

    def describe_answers(self, request: ImportVm, cluster: Cluster, values: Mapping[str, str]) -> str:
        if not is_on_share(values["ExportFolder"]):
            return ""
        node = cluster.nodes[request.machine.owner].name
        return (
            f"{node} has to reach the share for your account, which takes constrained delegation. "
            "That is tried before any disk is copied."
        )

    def goal(self, request: ImportVm, before: Cluster, after: Cluster) -> StepGoal:
        new = request.incoming(before).on_real_cluster.vm
        return self.goal_of_new_vm(before, new, is_started=request.then_start)


def imported_settings(cluster: Cluster, vm: VirtualMachine, *, is_started: bool) -> str:
    """Return what the commands after Import-VM give a VM, as a text to compare."""
    switches = [switch_name(cluster, adapter) for adapter in vm.adapters]
    static_macs = [adapter.static_mac and bool(adapter.mac) for adapter in vm.adapters]
    owners = [[cluster.nodes[node].name for node in nodes] for nodes in (vm.preferred_owners, vm.possible_owners or ())]
    role = (vm.priority, vm.failover, vm.anti_affinity, vm.move_type, vm.resiliency_seconds, vm.preferred_site, owners)
    return msgspec.json.encode((switches, static_macs, vm.highly_available and role, is_started)).decode()


def find_new_vm(goal: StepGoal, vms: Iterable[VirtualMachine]) -> VirtualMachine | None:
    """Return the VM that a step has brought. Its ID isn't known in advance, and its name alone could be another's."""
    return next((vm for vm in vms if vm.name == goal.name.strip() and has_disks_in_folders(vm, goal.paths)), None)


def has_disks_in_folders(vm: VirtualMachine, folders: tuple[str, ...]) -> bool:
    """Return whether a VM has a disk in each of these folders."""
    return all(_has_disk_in(folder, vm) for folder in folders)


def _has_disk_in(folder: str, vm: VirtualMachine) -> bool:
    return any(is_below(disk.path, folder) for disk in vm.disks)
