"""Quick migration and offline move: requests that save or shut down a VM and move it to another node."""

from collections.abc import Iterable

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.effects import (
    Effect,
    moving,
    saving,
    shutting_down,
    starting,
)
from hvgui.cluster.rules.vms.partners import Stop
from hvgui.cluster.rules.vms.roles import role_mates
from hvgui.cluster.rules.vms.vm_wording import vm_state_words
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.bases import JoinedRequest
from hvgui.requests.checks.memory.numa_checks import numa_problems
from hvgui.requests.checks.migration.host_rules import without_affinity_rules
from hvgui.requests.checks.migration.migration_checks import (
    apart_problems,
    group_problems,
    memory_problems,
    move_target_problems,
    mover_problems,
    neighbours,
    not_running_problems,
    protected_network_problems,
    running_move_problems,
    storage_problems,
    target_parameters,
)
from hvgui.requests.checks.migration.move_warnings import single_move_problems
from hvgui.requests.checks.migration.processor_checks import saved_memory_problems
from hvgui.requests.checks.read_faults import unknown_cause_warnings
from hvgui.requests.checks.storage.storage_checks import joint_save_problems, save_room_problems, slow_storage_problems
from hvgui.requests.checks.vms.role_checks import role_move_warnings, role_start_warnings
from hvgui.requests.checks.vms.start_checks import start_problems
from hvgui.requests.checks.vms.vm_feature_warnings import SHUTDOWN_FACTS, resume_warnings, shutdown_warnings
from hvgui.requests.core.needs import ROOM_FOR_VMS, Needs
from hvgui.requests.core.powershell import get_vm_resource, is_2012, on_role, steps
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import Request, node_name, vm_name
from hvgui.requests.vms.lifecycle import StartVm
lazy from hvgui.requests.checks.disks.needed_files import is_off, ruined_disk_warnings
lazy from hvgui.requests.checks.memory.memory_files import start_room_problems
lazy from hvgui.requests.checks.storage.space_checks import (
    unread_memory_file_warnings,
)
lazy from hvgui.requests.checks.vms.automatic_checkpoints import stop_merge_warnings

_SAVE = 1
_SHUT_DOWN = 2
"""Values of OfflineAction: what happens to a VM whose role is taken offline."""


class QuickMigrate(JoinedRequest, frozen=True, tag="quick-migrate"):
    """Quick migrate a VM: save its state, move it to another node, and restore it there."""

    needs_cluster = True
    title_text = "Quick migrate {vm} to {to}"

    vm: VmId
    to: NodeId
    ignore_affinity_rules: bool = False
    """See LiveMigrate."""

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        refusals = mover_problems(cluster, self.vm, self.to)
        if refusals:
            return refusals
        vm = cluster.vms[self.vm]
        return (
            *not_running_problems(vm, "quick migrate", cluster),
            *running_move_problems(cluster, vm, self.to, ignores=self.ignore_affinity_rules),
            *group_problems(cluster, vm, self.to),
            *save_room_problems(cluster, vm),
            *_companion_save_problems(cluster, vm, is_saved_too=True),
            *resume_warnings(cluster, (vm,)),
            *protected_network_problems(cluster, vm, self.to),
            *single_move_problems(cluster, vm, self.to),
            *role_move_warnings(cluster, vm),
        )

    def planned_stops(self, cluster: Cluster) -> Iterable[Stop]:
        return [_stop_for_move(cluster, self.vm)]

    def effects(self, cluster: Cluster) -> Iterable[Effect]:
        vm = cluster.vms[self.vm]
        yield from moving((vm,), (vm.owner,), (self.to,), is_live=False)
        yield from saving(cluster, vm)
        yield starting(vm, self.to)

    def needs(self, cluster: Cluster) -> Iterable[Needs]:
        yield Needs({Topic.PROCESSOR_MODELS: ("processor-features",)}, nodes=(cluster.vms[self.vm].owner, self.to))

    def statements(self, cluster: Cluster) -> str:
        node = target_parameters(cluster, self.to, ignores=self.ignore_affinity_rules)
        if is_2012(cluster):
            return on_role(cluster, self.vm, "Move-ClusterVirtualMachineRole", f"{node} -MigrationType Quick")
        return _offline_move_commands(cluster, self.vm, node, _SAVE)


class MoveVm(JoinedRequest, frozen=True, tag="move"):
    """Move a VM to another node offline. A running VM is shut down first and started there."""

    needs_cluster = True
    needs_only_role = True

    vm: VmId
    to: NodeId
    then_start: bool = False
    """Whether to start a VM that is off after the move."""
    ignore_affinity_rules: bool = False
    """See LiveMigrate."""

    def title(self, cluster: Cluster) -> str:
        if self.then_start:
            return f"Start {vm_name(cluster, self.vm)} on {node_name(cluster, self.to)}"
        return f"Move {vm_name(cluster, self.vm)} to {node_name(cluster, self.to)}"

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        problems = mover_problems(cluster, self.vm, self.to)
        if problems:
            return problems
        vm = cluster.vms[self.vm]
        runs = vm.state in (VmState.RUNNING, VmState.CRITICAL)
        # It boots there, so it needs the memory that ballooning has taken from it again.
        booted = replace(vm, assigned_bytes=0, saved_bytes=0) if runs else vm
        problems = (
            *_state_problems(cluster, vm),
            *move_target_problems(cluster, vm, self.to, ignores=self.ignore_affinity_rules),
            *(memory_problems(cluster, booted, self.to) if runs else ()),
            *saved_memory_problems(cluster, vm, self.to),
            *_companion_save_problems(cluster, vm, is_saved_too=False),
            *storage_problems(cluster, vm, self.to),
            *(self._restart_problems(cluster, vm) if runs else ()),
            *group_problems(cluster, booted, self.to),
            *(self._start_problems(cluster, vm) if self.then_start else ()),
            *(ruin for started in self.started_from_off(cluster) for ruin in ruined_disk_warnings(cluster, started)),
            *apart_problems(cluster, vm, self.to),
            *protected_network_problems(cluster, vm, self.to),
            *(slow_storage_problems(cluster, vm) if runs else ()),
            *shutdown_warnings(cluster, (vm,)),
            *(stop_merge_warnings(cluster, (vm,)) if vm.is_running else ()),
            *single_move_problems(cluster, vm, self.to),
            *role_move_warnings(cluster, vm),
            *(role_start_warnings(cluster, vm) if self.then_start else ()),
        )
        # Moving it there and starting it there may be refused for the same reason.
        return tuple(dict.fromkeys(problems))

    def _restart_problems(self, cluster: Cluster, vm: VirtualMachine) -> Iterable[Problem]:
        yield from start_room_problems(cluster, vm)
        yield from unread_memory_file_warnings(cluster, vm)
        yield from unknown_cause_warnings(cluster, vm)

    def _start_problems(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        if vm.state is not VmState.OFF:
            text = f"Can't start {vm.name} on another node because it is {vm_state_words(cluster, vm)}."
            return (Problem("wrong-state", text, "Move it, or start it on its current node."),)
        # The rules for that node have already been checked.
        problems = without_affinity_rules(start_problems(cluster, replace(vm, owner=self.to)))
        return (*problems, *numa_problems(cluster, vm, self.to, starts=True), *unread_memory_file_warnings(cluster, vm))

    def started_from_off(self, cluster: Cluster) -> Iterable[VirtualMachine]:
        vm = self.vm_in(cluster)
        if vm is None or not self.then_start:
            return ()
        return filter(is_off, (vm, *role_mates(cluster, vm)))

    def needs(self, cluster: Cluster) -> Iterable[Needs]:
        if self.then_start:
            yield Needs(ROOM_FOR_VMS, (cluster.vms[self.vm],), (self.to,))
        if cluster.vms[self.vm].is_running:
            yield Needs(SHUTDOWN_FACTS, (cluster.vms[self.vm],))

    def planned_stops(self, cluster: Cluster) -> Iterable[Stop]:
        return [_stop_for_move(cluster, self.vm)]

    def effects(self, cluster: Cluster) -> Iterable[Effect]:
        vm = cluster.vms[self.vm]
        yield from shutting_down((vm,))
        yield from moving((vm,), (vm.owner,), (self.to,), is_live=False)
        if self.then_start or vm.state.holds_memory or vm.state is VmState.CRITICAL:
            yield starting(vm, self.to)

    def statements(self, cluster: Cluster) -> str:
        vm = cluster.vms.get(self.vm)
        node = target_parameters(cluster, self.to, ignores=self.ignore_affinity_rules)
        if vm is not None and not vm.state.holds_memory:
            move = on_role(cluster, self.vm, "Move-ClusterGroup", node)
        elif is_2012(cluster):
            move = on_role(cluster, self.vm, "Move-ClusterVirtualMachineRole", f"{node} -MigrationType Shutdown")
        else:
            move = _offline_move_commands(cluster, self.vm, node, _SHUT_DOWN)
        starts = self.then_start or (vm is not None and vm.state.holds_memory)
        return steps(move, on_role(cluster, self.vm, "Start-ClusterGroup") if starts else "")


def _stop_for_move(cluster: Cluster, vm: VmId) -> Stop:
    """The VMs on the same LUN are saved and move with it."""
    companions = neighbours(cluster, cluster.vms[vm])
    return Stop((vm, *(companion.id for companion in companions)))


def _companion_save_problems(cluster: Cluster, vm: VirtualMachine, *, is_saved_too: bool) -> tuple[Problem, ...]:
    """Check that there is room to save the running VMs that share a LUN with this one."""
    saved = [other for other in neighbours(cluster, vm) if other.is_running]
    if not saved:
        return ()
    return joint_save_problems(cluster, (vm, *saved) if is_saved_too else saved)


def _state_problems(cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
    if vm.state in (VmState.OFF, VmState.SAVED, VmState.RUNNING, VmState.CRITICAL):
        return ()
    return (
        Problem(
            "in-between",
            f"Can't move {vm.name} because it is {vm_state_words(cluster, vm)}.",
            "Wait until the operation has finished, or resume the virtual machine first.",
        ),
    )


def start_request(vm: VirtualMachine, node: NodeId) -> Request:
    """Return the request that starts a VM on a node, given its state."""
    if node == vm.owner:
        return StartVm(vm.id)
    return MoveVm(vm.id, node, then_start=True)


def _offline_move_commands(cluster: Cluster, vm: VmId, node: str, action: int) -> str:
    """Return the commands that move a VM of 2008 R2 with a temporary OfflineAction, which saves it or shuts it down."""
    return steps(
        f"$resource = {get_vm_resource(cluster, vm)}",
        "$before = ($resource | Get-ClusterParameter -Name OfflineAction).Value",
        f"$resource | Set-ClusterParameter -Multiple @{{ OfflineAction = {action} }}",
        f"try {{ {on_role(cluster, vm, 'Move-ClusterGroup', node)} }}",
        "finally { $resource | Set-ClusterParameter -Multiple @{ OfflineAction = $before } }",
    )
