"""The real step that copies a VM: an export into a new folder, an import, and the removal of that folder."""

import re
from collections.abc import Iterator
from datetime import datetime

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.snapshots import shown
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import StartAction
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage.volume_space import StoragePlace, place_size
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.recording.step_records import RealStepKind, SentStep, StepGoal
from hvgui.exchange.runbook.core.plan import RunbookStep, code_of, literals_and_comments
from hvgui.exchange.runbook.guards.space_guards import peak_bytes_by_place
from hvgui.real_cluster.steps.kinds.importing import KindOfNewVmStep, imported_settings
from hvgui.real_cluster.steps.kinds.kind import StepTrial, only_as_runbook
from hvgui.real_cluster.steps.readings.evidence import GoalInReading
from hvgui.requests.checks.vms.import_checks import is_by_hand
from hvgui.requests.core.powershell import TIMED
from hvgui.requests.core.problems import Problem
from hvgui.requests.vms.import_and_clone import CloneVm, temporary_checkpoint_text
from hvgui.requests.vms.import_script import temporary_export

_CHECKPOINT_FILES = (".avhd", ".avhdx")

# These lines are spelled out here, and not taken from the script's generator, so that a change there is refused.
_GET_NEW = "Get-VM -Id $new.Id -ComputerName $new.ComputerName"
_REMOVALS_FROM_COPY = (
    "if (@($plannedVMs).Name -contains $planned.Id) { Remove-VM -VM $planned -Force }",
    "if ($planned.State -eq 'Saved') { $planned | Remove-VMSavedState }",
    f"if (({_GET_NEW}).State -eq 'Saved') {{ {_GET_NEW} | Confirm-One | Remove-VMSavedState }}",
    "Get-VMSnapshot -VM $planned | Where-Object { $_.VMId -eq $planned.Id -and $_.State -ne 'Off' } | "
    "ForEach-Object { Remove-VMSavedState -VMSnapshot $_ }",
    "Get-VMSnapshot -VM $new | Where-Object { -not $_.ParentSnapshotName } | "
    "ForEach-Object { Remove-VMSnapshot -VMSnapshot $_ -IncludeAllChildSnapshots }",
)
_SETS_THE_COPY = re.compile(r"\$(?:planned|new) *=", re.IGNORECASE)
_SOURCES_OF_THE_COPY = {"$planned = $report.VM", "$new = Import-VM -CompatibilityReport $report"}
_WITHOUT_MEMORY = " -CaptureLiveState CaptureCrashConsistentState"
_TEST = "Test-Path -LiteralPath $args[0]"
_REMOVE = f"if ({_TEST}) {{ Remove-Item -LiteralPath $args[0] -ErrorAction Stop -Recurse }}"
_WAYS_TO_A_FOLDER = ("Invoke-Command -ComputerName '' -ScriptBlock {{ {} }} -ArgumentList ''", "& {{ {} }} ''")
"""A command on a node's folder, and on that of a file share. Their texts are left out, as in `code_of`."""


class CopyStep(KindOfNewVmStep[CloneVm]):
    """Copies a VM of the cluster. The copy is off and disconnected, and its node doesn't start it."""

    recorded_as = RealStepKind.COPY
    request_type = CloneVm
    verb = "Import"
    changing_commands = (
        "Invoke-Command Test-Path Export-VM Compare-VM Import-VM Rename-VM Disconnect-VMNetworkAdapter "
        "Set-VMNetworkAdapter Set-VMDvdDrive Set-VMProcessor Set-VM Move-VMStorage Add-ClusterVirtualMachineRole "
        "Set-ClusterOwnerNode Set-ClusterParameter Start-Sleep New-Object"
    )
    leftovers = "The copy, some of its files, or the export may be left over."
    settings_topics = (Topic.NODE, Topic.VMS, Topic.VM_DISKS, Topic.CHECKPOINTS)

    # Whether it may be sent

    def vm_of(self, request: CloneVm, cluster: Cluster) -> VirtualMachine | None:
        return cluster.vms.get(request.vm)

    def nodes_of(self, request: CloneVm, cluster: Cluster) -> set[NodeId]:
        source = cluster.vms[request.vm].owner
        return {source, source if request.to is None else request.to}

    def limits(self, request: CloneVm, cluster: Cluster) -> Iterator[Problem]:
        original = cluster.vms[request.vm]
        incoming = request.incoming(cluster).on_real_cluster
        if request.generalised or request.then_start or request.connect_anyway:
            yield only_as_runbook("start, connect or generalize the copy of a VM")
        elif request.start_action not in (None, StartAction.NOTHING):
            yield only_as_runbook("make a copy that starts with its node")
        elif not original.disks:
            yield only_as_runbook("copy a VM without disks")
        elif original.devices or original.virtual_sans or any(disk.shared for disk in original.disks):
            yield only_as_runbook("copy a VM with a GPU, an assigned device, Fibre Channel or a shared disk")
        elif is_by_hand(cluster, incoming):
            yield only_as_runbook("copy a VM to a dedicated LUN, or to the local drive of another node")

    def waits_for(self, goal: StepGoal, vm_name: str, earlier: StepGoal) -> bool:
        return super().waits_for(goal, goal.name, earlier)

    def removes_own_creation(self, line: str, step: RunbookStep) -> bool:
        if line not in step.run:
            return False
        if line.strip() in _REMOVALS_FROM_COPY:
            return _variables_hold_the_copy(step)
        return _removes_own_export(line, step)

    # What is sent

    def completed(self, request: CloneVm, cluster: Cluster, now: datetime) -> CloneVm:
        return replace(request, connect_anyway=False, start_action=StartAction.NOTHING)

    def goal(self, request: CloneVm, before: Cluster, after: Cluster) -> StepGoal:
        original = before.vms[request.vm]
        goal = self.goal_of_new_vm(before, request.incoming(before).on_real_cluster.vm, is_started=False)
        return replace(goal, original=original.guid.lower(), target=before.nodes[original.owner].name)

    def settings_of(self, cluster: Cluster, vm: VirtualMachine, *, is_started: bool) -> str:
        # The cluster starts a VM that has a role, whatever its start action is.
        is_left_off = vm.highly_available or vm.automatic.start is StartAction.NOTHING
        is_merged = not shown(vm.snapshots) and not any(
            disk.path.casefold().endswith(_CHECKPOINT_FILES) for disk in vm.disks
        )
        arrival = imported_settings(cluster, vm, is_started=is_started)
        return msgspec.json.encode((arrival, is_left_off, is_merged)).decode()

    # What the confirmation says

    def change(self, request: CloneVm, trial: StepTrial) -> str:
        cluster = trial.before
        incoming = request.incoming(cluster)
        sentences = (
            temporary_checkpoint_text(cluster.vms[request.vm]),
            f"The export goes into the new folder {temporary_export(cluster, incoming.vm)}, which is removed again.",
            f"{incoming.vm.name} stays off and disconnected, and its automatic start action is Nothing.",
        )
        return " ".join(filter(None, sentences))

    def checked(self, request: CloneVm, cluster: Cluster) -> str:
        original = cluster.vms[request.vm]
        incoming = request.incoming(cluster)
        where = f"{original.name} is {original.state.value} on {cluster.nodes[original.owner].name}"
        place = StoragePlace.of(cluster, incoming.vm.disks[0])
        size = place_size(cluster, place)
        if size is None:
            return f"{where}. The free space wasn't read, so the step measures it before it exports."
        needed = format_bytes(peak_bytes_by_place(cluster, incoming)[place])
        free = f"{place.name_in_sentence(cluster)} has {format_bytes(size.room_bytes)} free"
        return f"{where}, and {free} for about {needed} of export and copy."

    # How it has ended

    def keeps_error(self, sent: SentStep) -> bool:
        """No reading shows whether the export was removed."""
        return True

    def is_in_progress(self, seen: GoalInReading) -> bool:
        return bool(seen.jobs_on_node(TaskKind.CLONE)) or super().is_in_progress(seen)


def _variables_hold_the_copy(step: RunbookStep) -> bool:
    """Return whether `$planned` and `$new` can only be the VM that the step's own import creates."""
    lines = [code_of(line.removesuffix(TIMED)).strip() for line in step.run]
    has_new_id = any(line.startswith("$report = Compare-VM ") and " -GenerateNewId" in line for line in lines)
    return has_new_id and set(filter(_SETS_THE_COPY.search, lines)) == _SOURCES_OF_THE_COPY


def _removes_own_export(line: str, step: RunbookStep) -> bool:
    """Return whether a line removes a folder that didn't exist until the step exported into it, and nothing else."""
    texts = literals_and_comments((line,))
    earlier = [other.removesuffix(TIMED).strip() for other in step.run[: step.run.index(line)]]
    for way in _WAYS_TO_A_FOLDER:
        if code_of(line).strip() != f"finally {{ {way.format(_REMOVE)} }}":
            continue
        # The test is on the same node and folder, so it's the same line with another command.
        test = line.strip().removeprefix("finally { ").removesuffix(" }").replace(_REMOVE, _TEST, 1)
        stops_if_there = any(other.startswith(f"if ({test}) {{ throw ") for other in earlier)
        folder = next(text for text in texts if test.endswith(f" {text}"))
        export = f"$vm | Export-VM -Path {folder}"
        return stops_if_there and any(other.removesuffix(_WITHOUT_MEMORY) == export for other in earlier)
    return False
