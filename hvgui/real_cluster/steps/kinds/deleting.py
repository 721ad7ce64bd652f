"""The step that deletes a VM and its role. It deletes no disk file, and never merges."""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.gaps import RecordFact, Topic
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.last_known import has_reading_missed
from hvgui.cluster.rules.storage.file_users import real_path
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import list_names
from hvgui.exchange.recording.step_records import RealStepKind, StepGoal
from hvgui.real_cluster.steps.kinds.kind import KindOfVmStep
from hvgui.real_cluster.steps.kinds.row_limits import (
    NO_FILE_IS_DELETED,
    backup_limits,
    replication_limits,
    role_limits,
    unmerged_limits,
)
from hvgui.real_cluster.steps.kinds.row_texts import describe_kept_disks, describe_kept_files
from hvgui.real_cluster.steps.readings.evidence import GoalInReading, StepEvidence
from hvgui.requests.core.entered_values import is_assumed
from hvgui.requests.core.problems import Problem
from hvgui.requests.vms.create_and_delete import DeleteVm

_ROLE_TOPICS = (Topic.PREFERRED_OWNERS, Topic.POSSIBLE_OWNERS, Topic.AFFINITY_RULES, Topic.GROUP_SETS)


class DeleteVmStep(KindOfVmStep[DeleteVm]):
    """Deletes a VM that is off. It's done when its node really answers, and neither the VM nor its role is listed."""

    recorded_as = RealStepKind.DELETE_VM
    request_type = DeleteVm
    verb = "Delete"
    changing_commands = "Remove-ClusterGroup Remove-VM -Force"
    usual_way_back = "Its settings can't be brought back, but a new VM can use its disks."
    loses_something = True
    script_checks_limits = True

    def limits(self, request: DeleteVm, cluster: Cluster) -> Iterator[Problem]:
        vm = self.known_vm(request, cluster)
        is_list_unread = has_reading_missed(cluster, (Topic.VM_DISKS,), vm.owner, vm.id)
        if request.delete_files:
            yield NO_FILE_IS_DELETED
        elif vm.state is not VmState.OFF:
            text = f"hvgui only deletes a VM that is off, and {vm.name} is {label(vm.state)}."
            yield Problem("wrong-state", text, "Start it and shut it down, or turn it off.")
        elif is_list_unread or source_of(cluster, RecordFact.DISK_LIST, vm).is_guess:
            text = f"The disks of {vm.name} weren't read, so hvgui can't name the files that stay."
            yield Problem("unread", text, "Read the settings again.")
        else:
            yield from unmerged_limits(cluster, vm)
            yield from backup_limits(cluster, vm)
            yield from replication_limits(cluster, vm)
            yield from role_limits(cluster, vm)

    def goal(self, request: DeleteVm, before: Cluster, after: Cluster) -> StepGoal:
        vm = self.known_vm(request, before)
        role = describe_role(before, vm) if vm.highly_available else ""
        paths = tuple(real_path(vm, disk) for disk in _kept_disks(vm))
        return replace(super().goal(request, before, after), paths=paths, removed_role=role)

    def loss(self, request: DeleteVm, cluster: Cluster) -> str:
        vm = self.known_vm(request, cluster)
        lost = "its settings and its role" if vm.highly_available else "its settings"
        return f"{vm.name} is deleted with {lost}. {describe_kept_disks(cluster, vm, _kept_disks(vm))}".rstrip()

    def result_in(self, seen: GoalInReading) -> StepEvidence:
        if seen.vm is not None:
            return StepEvidence.NOT_REACHED
        return StepEvidence.REACHED if _has_really_answered(seen) else StepEvidence.NO_ANSWER

    def is_spoiled_by_failure(self, goal: StepGoal) -> bool:
        return False

    def describe_remainder(self, goal: StepGoal) -> str:
        return describe_kept_files(goal.paths)

    def describe_leftovers(self, goal: StepGoal) -> str:
        if not goal.removed_role:
            return ""
        return f"If the VM has lost its role, Configure role gives it a new one. {goal.removed_role}"


def _has_really_answered(seen: GoalInReading) -> bool:
    """Without its management service, Hyper-V lists nothing, and gives no error. Only the roles are left then."""
    neighbors = [vm for vm in seen.reading.vms if seen.is_own_node(vm.node) and not vm.is_unlisted]
    if neighbors:
        return any(vm.name for vm in neighbors)
    cluster = seen.configured_cluster
    others = (vm for vm in cluster.vms.values() if vm.guid.lower() != seen.goal.vm and not vm.highly_available)
    return not any(seen.is_own_node(cluster.nodes[vm.owner].name) for vm in others)


def _kept_disks(vm: VirtualMachine) -> list[VirtualDisk]:
    return [disk for disk in vm.disks if disk.kind is not DiskKind.PHYSICAL]


def describe_role(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return a sentence on all that would have to be set again in a new role."""
    is_priority_read = not is_assumed(cluster, "priority", vm)
    facts = [f"the priority {label(vm.priority)}" if is_priority_read else "a priority that wasn't read"]
    rules = [rule.name for rule in cluster.affinity.rules if vm.id in rule.vms]
    sets = [group_set.name for group_set in cluster.group_sets.sets if vm.id in group_set.vms]
    lists = {
        "preferred owners": _node_names(cluster, vm.preferred_owners),
        "possible owners": _node_names(cluster, vm.possible_owners or ()),
        "affinity rules": rules,
        "anti-affinity classes": list(vm.anti_affinity),
        "group sets": sets,
    }
    facts += (f"the {subject} {list_names(names, len(names))}" for subject, names in lists.items() if names)
    sentence = f"Its role {vm.role_name} had {'; '.join(facts)}."
    if has_reading_missed(cluster, _ROLE_TOPICS, vm.owner, vm.id):
        return f"{sentence} Its owners and rules weren't all read."
    return sentence if any(lists.values()) else f"{sentence} It had no owners or rules of its own."


def _node_names(cluster: Cluster, nodes: tuple[NodeId, ...]) -> list[str]:
    return [cluster.nodes[node].name for node in nodes]
