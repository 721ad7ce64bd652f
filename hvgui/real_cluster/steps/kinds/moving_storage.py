"""The real steps that move the files of a VM, cancel that, and let its role know where they are."""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.rules.storage.base_images import all_images_of
from hvgui.cluster.rules.storage.volume_space import place_size
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.recording.live_readings import JobReading
from hvgui.exchange.recording.step_records import (
    FilePlace,
    FreedSpace,
    RealStepKind,
    ScriptEnd,
    StepCause,
    StepGoal,
)
from hvgui.exchange.runbook.core.plan import RunbookStep
from hvgui.exchange.runbook.steps.role_refresh import REFRESH
from hvgui.real_cluster.following.last_known_values import is_up
from hvgui.real_cluster.steps.kinds.kind import KindOfVmStep, StepTrial, only_as_runbook
from hvgui.real_cluster.steps.kinds.row_limits import backup_limits
from hvgui.real_cluster.steps.readings.evidence import GoalInReading, StepEvidence, reached_if
from hvgui.real_cluster.steps.readings.file_places import find_places, intended_places
from hvgui.requests.checks.vms.incoming_vm import USUAL_DISK_FOLDER
from hvgui.requests.core.powershell import quoted, stop_if
from hvgui.requests.core.problems import Problem
from hvgui.requests.failover.high_availability import RefreshRole
from hvgui.requests.migration.storage_migration import CancelStorageMigration, MoveStorage, relocation
from hvgui.requests.migration.volume_evacuation import stored_bytes, stored_bytes_by_place


class MoveStorageStep(KindOfVmStep[MoveStorage]):
    """Moves files of a VM. It's done when a reading shows each in its new place, and its script has seen the role."""

    recorded_as = RealStepKind.MOVE_STORAGE
    request_type = MoveStorage
    verb = "Move"
    changing_commands = f"Move-VMStorage {REFRESH}"
    usual_way_back = "You can cancel it, or move the files back."
    title_of_several = "Move the files of {count} VMs"
    settings_topics = (Topic.NODE, Topic.VMS, Topic.VM_DISKS, Topic.VM_FOLDERS, Topic.CHECKPOINTS)
    is_sent_in_turn = True

    # Whether it may be sent

    def limits(self, request: MoveStorage, cluster: Cluster) -> Iterator[Problem]:
        vm = self.known_vm(request, cluster)
        if request.takes_vm(vm) or request.lun is not None:
            yield only_as_runbook("move files to another node or to a dedicated LUN")
            return
        yield from backup_limits(cluster, vm)
        if vm.protection.is_fragile:
            text = f"hvgui doesn't move the files of {vm.name}, because its disks may be damaged."
            yield Problem("fragile", text, "Follow Health's advice for it first.")
        if not request.only and all_images_of(cluster, vm):
            text = (
                f"hvgui doesn't move all of {vm.name} on a real cluster, because Hyper-V may take its base image away."
            )
            yield Problem("runbook-only", text, "Select its disks and folders, which leaves the image in place.")

    def waits_for(self, goal: StepGoal, vm_name: str, earlier: StepGoal) -> bool:
        # The guards of two moves would both count on the same free space.
        return earlier.kind is goal.kind or super().waits_for(goal, vm_name, earlier)

    # What is sent

    def goal(self, request: MoveStorage, before: Cluster, after: Cluster) -> StepGoal:
        vm = self.known_vm(request, before)
        facts = tuple(intended_places(request, before, vm))
        folders = _new_folders(request, before, vm)
        return replace(super().goal(request, before, after), facts=facts, paths=folders, has_role=vm.highly_available)

    def is_provable(self, goal: StepGoal) -> bool:
        return bool(goal.facts)

    def freed_space(self, request: MoveStorage, cluster: Cluster) -> tuple[FreedSpace, ...]:
        moved = request.moved_part(cluster, self.known_vm(request, cluster))
        target = request.target_place(cluster)
        sizes = stored_bytes_by_place(cluster, moved).items()
        return tuple(FreedSpace(place.name_in_sentence(cluster), size) for place, size in sizes if place != target)

    # What the confirmation says

    def change(self, request: MoveStorage, trial: StepTrial) -> str:
        vm = self.known_vm(request, trial.before)
        where = f"The files go to {list_names(_new_folders(request, trial.before, vm))}"
        if not request.moves_parts(vm):
            where += f", the disks to its subfolder {USUAL_DISK_FOLDER}"
        return f"{where}. Hyper-V only deletes the old ones once it has switched over. The next backup may take longer."

    def checked(self, request: MoveStorage, cluster: Cluster) -> str:
        vm = self.known_vm(request, cluster)
        where = super().checked(request, cluster).removesuffix(".")
        place = request.target_place(cluster)
        size = place_size(cluster, place)
        if size is None:
            return f"{where}. The free space wasn't read, so the step measures it before it copies."
        needed = format_bytes(stored_bytes(cluster, vm, request.only))
        return f"{where}, and {place.name_in_sentence(cluster)} has {format_bytes(size.room_bytes)} free for {needed}."

    # How it has ended

    def describe_long_work(self, goal: StepGoal) -> str:
        return "It's in progress until a reading shows every file in its new place."

    def is_in_progress(self, seen: GoalInReading) -> bool:
        # The job goes on after a lost script, and only the list of jobs tells its end.
        return _may_hide_move(seen) or super().is_in_progress(seen)

    def result_in(self, seen: GoalInReading) -> StepEvidence:
        if seen.lacks(self.settings_topics, seen.configured_vm):
            return StepEvidence.NO_ANSWER
        places = self.file_places(seen)
        return reached_if(bool(places) and all(place.is_moved for place in places))

    def file_places(self, seen: GoalInReading) -> tuple[FilePlace, ...]:
        return () if seen.configured_vm is None else find_places(seen.goal, seen.configured_vm)

    def cause_of_result(self, goal: StepGoal, end: ScriptEnd) -> StepCause:
        # Hyper-V's job goes on without the script, but only the script refreshes the role.
        if goal.has_role and end is not ScriptEnd.FINISHED:
            return StepCause.ROLE_UNCHECKED
        return StepCause.CONFIRMED

    def trusts_script_failure(self, goal: StepGoal, end: ScriptEnd) -> bool:
        """The script's checks follow each disk to its last file, which a reading may not."""
        return end is ScriptEnd.UNVERIFIED


def _new_folders(request: MoveStorage, cluster: Cluster, vm: VirtualMachine) -> tuple[str, ...]:
    if not request.moves_parts(vm):
        return (request.destination(cluster, vm),)
    going = relocation(cluster, vm, request)
    return tuple(dict.fromkeys((*going.folder_by_slot.values(), *(folder.path for folder in going.folders or ()))))


class CancelStorageMoveStep(KindOfVmStep[CancelStorageMigration]):
    """Cancels Hyper-V's job. Ending the PowerShell that has begun the move would cancel nothing."""

    recorded_as = RealStepKind.CANCEL_STORAGE_MOVE
    request_type = CancelStorageMigration
    verb = "Cancel the move"
    changing_commands = "Invoke-CimMethod"
    usual_way_back = "You can begin the move again."
    decline_text = "Let it continue"
    is_forecast = False

    def vm_of(self, request: CancelStorageMigration, cluster: Cluster) -> VirtualMachine | None:
        task = cluster.tasks.get(request.task)
        return None if task is None else cluster.vms.get(task.vm)

    def stops(self, goal: StepGoal, earlier: StepGoal) -> bool:
        return earlier.kind is RealStepKind.MOVE_STORAGE and earlier.vm == goal.vm

    def waits_for(self, goal: StepGoal, vm_name: str, earlier: StepGoal) -> bool:
        return earlier.kind is goal.kind and earlier.vm == goal.vm

    def standalone_step(self, request: CancelStorageMigration, trial: StepTrial) -> RunbookStep:
        vm = self.known_vm(request, trial.before)
        node = trial.before.nodes[vm.owner].name
        return replace(trial.step, run=_cancel_commands(node, vm), hosts=(node,))

    def outlook(self, request: CancelStorageMigration, trial: StepTrial) -> Remark:
        stay = f"The files of {self.known_vm(request, trial.before).name} stay where they are"
        return Remark.note(f"{stay}, unless Hyper-V switches over before it gets this.")

    def is_in_progress(self, seen: GoalInReading) -> bool:
        job = _last_move(seen)
        return _may_hide_move(seen) if job is None else not job.state.has_ended

    def result_in(self, seen: GoalInReading) -> StepEvidence:
        job = _last_move(seen)
        if job is not None and job.state is TaskState.SUCCEEDED:
            return StepEvidence.MOVED_ANYWAY
        return reached_if(job is not None)


def _cancel_commands(node: str, vm: VirtualMachine) -> tuple[str, ...]:
    """Return the commands that cancel the job which moves the files of a VM."""
    is_its_job = f"$_.VirtualSystemName -eq {quoted(vm.guid)}"
    terminate = "-MethodName RequestStateChange -Arguments @{ RequestedState = [uint16] 4 }"
    return (
        f"$job = @(Get-StorageMove {quoted(node)} | Where-Object {{ {is_its_job} }})",
        stop_if("-not $job", f"The files of {vm.name} are no longer being moved."),
        f"$answer = $job[0] | Invoke-CimMethod {terminate}",
        # The second number means that the job has begun to end.
        stop_if("0, 4096 -notcontains $answer.ReturnValue", "Hyper-V has refused to cancel the move."),
    )


def _may_hide_move(seen: GoalInReading) -> bool:
    """Return whether the goal's node is up, but fails to list its migrations."""
    failed = (query for query in seen.reading.unanswered if query.wmi_class == "Msvm_MigrationJob")
    return seen.node is not None and is_up(seen.node) and any(seen.is_own_node(query.node) for query in failed)


def _last_move(seen: GoalInReading) -> JobReading | None:
    moves = (job for job in seen.reading.jobs if job.kind is TaskKind.STORAGE_MIGRATION and job.vm == seen.goal.vm)
    return max(moves, key=lambda job: job.started_ms, default=None)


class RefreshRoleStep(KindOfVmStep[RefreshRole]):
    """Refreshes a role after a move whose script hasn't. No reading has the role's paths, so its script checks them."""

    recorded_as = RealStepKind.REFRESH_ROLE
    request_type = RefreshRole
    verb = "Refresh"
    changing_commands = REFRESH
    usual_way_back = "It changes nothing of the VM."
    confirmed_text = "Its script has checked that the role knows the VM's files."
    is_forecast = False

    def outlook(self, request: RefreshRole, trial: StepTrial) -> Remark:
        name = self.known_vm(request, trial.before).name
        return Remark.note(f"The cluster reads again where {name} has its files, which a failover needs.")

    def result_in(self, seen: GoalInReading) -> StepEvidence:
        return StepEvidence.PARTLY_REACHED

    def is_spoiled_by_failure(self, goal: StepGoal) -> bool:
        return False
