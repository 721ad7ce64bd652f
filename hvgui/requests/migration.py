"""Requests that move a VM to another node by live migration, quick migration or offline, and cancel a migration."""

from __future__ import annotations

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NetworkId, NodeId, VmId
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.profiles import capabilities
from hvgui.cluster.tasks import Task, TaskKind
from hvgui.requests.affinity_checks import ignored_problems, without_affinity_rules
from hvgui.requests.cancelling import CancelRequest
from hvgui.requests.gpu_checks import other_gpu_problems
from hvgui.requests.host_rules import device_problems
from hvgui.requests.lifecycle import StartVm
from hvgui.requests.lun_groups import alone_problems, group_problems
from hvgui.requests.migration_checks import (
    apart_problems,
    concurrency_problems,
    memory_problems,
    mover_problems,
    network_problems,
    processor_problems,
    protected_network_problems,
    storage_problems,
    target_problems,
)
from hvgui.requests.powershell import comment, get_vm_resource, is_2012, on_role, quoted, steps, where_name_is
from hvgui.requests.problems import Problem
from hvgui.requests.request import Request, node_name, vm_name
from hvgui.requests.start_checks import start_problems
from hvgui.requests.storage_room import save_room_problems, slow_storage_problems

OF_THE_VM = frozenset({"no-such-vm", "busy", "not-clustered", "not-running", "in-between"})
"""Codes of problems that a VM has on every node, so a search for a node can stop at the first one."""

_SAVE, _SHUT_DOWN = 1, 2
"""Values of OfflineAction: what happens to a VM whose role is taken offline."""


class LiveMigrate(Request, frozen=True, tag="live-migrate"):
    """Live migrate a running VM to another node. It keeps running."""

    title_text = "Live migrate {vm} to {to}"

    vm: VmId
    to: NodeId
    network: NetworkId | None = None
    """None: the first of the cluster's order that connects both nodes."""
    queue: bool = False
    """Wait for a free slot instead of being refused while a node is busy (our extension before 2012)."""
    ignore_affinity_rules: bool = False
    """Break affinity rules with this one migration, and take no other VM along."""

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        found = mover_problems(cluster, self.vm, self.to)
        if found:
            return found
        vm = cluster.vms[self.vm]
        return (
            *_must_run(vm, "live migrate"),
            *_running_problems(cluster, vm, self.to, ignores=self.ignore_affinity_rules),
            *alone_problems(cluster, vm),
            *network_problems(cluster, vm, self.to, self.network),
            *protected_network_problems(cluster, vm, self.to, is_live=True),
            *concurrency_problems(cluster, vm, self.to, may_queue=self.queue),
        )

    def powershell(self, cluster: Cluster) -> str:
        """See Request.powershell. Windows can't select the network of one migration, only exclude networks for all VMs.
        So the earlier setting is restored afterwards."""
        node = _target(cluster, self.to, ignores=self.ignore_affinity_rules)
        more = f"{node} -MigrationType Live" if is_2012(cluster) else node
        move = on_role(cluster, self.vm, "Move-ClusterVirtualMachineRole", more)
        chosen = cluster.networks.get(self.network) if self.network is not None else None
        if chosen is None:
            return move
        others = "Get-ClusterNetwork | Where-Object { $_.Id -ne $network.Id } | ForEach-Object { $_.Id }"
        return steps(
            f"$network = Get-ClusterNetwork | {where_name_is(chosen.name)}",
            "$type = Get-ClusterResourceType -Name 'Virtual Machine'",
            "$before = ($type | Get-ClusterParameter -Name MigrationExcludeNetworks).Value",
            f"$others = @({others}) -join ';'",
            "$type | Set-ClusterParameter -Multiple @{ MigrationExcludeNetworks = $others }",
            f"try {{ {move} }}",
            "finally { $type | Set-ClusterParameter -Multiple @{ MigrationExcludeNetworks = $before } }",
        )


class QuickMigrate(Request, frozen=True, tag="quick-migrate"):
    """Quick migrate a VM: save its state, move it to another node, and restore it there."""

    title_text = "Quick migrate {vm} to {to}"

    vm: VmId
    to: NodeId
    ignore_affinity_rules: bool = False
    """See LiveMigrate."""

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        found = mover_problems(cluster, self.vm, self.to)
        if found:
            return found
        vm = cluster.vms[self.vm]
        found = _running_problems(cluster, vm, self.to, ignores=self.ignore_affinity_rules)
        return (
            *_must_run(vm, "quick migrate"),
            *found,
            *group_problems(cluster, vm, self.to),
            *save_room_problems(cluster, vm),
            *protected_network_problems(cluster, vm, self.to),
        )

    def powershell(self, cluster: Cluster) -> str:
        node = _target(cluster, self.to, ignores=self.ignore_affinity_rules)
        if is_2012(cluster):
            return on_role(cluster, self.vm, "Move-ClusterVirtualMachineRole", f"{node} -MigrationType Quick")
        return _moved_offline(cluster, self.vm, node, _SAVE)


class MoveVm(Request, frozen=True, tag="move"):
    """Move a VM to another node offline. A running VM is shut down first and started there."""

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

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        found = mover_problems(cluster, self.vm, self.to)
        if found:
            return found
        vm = cluster.vms[self.vm]
        runs = vm.state in (VmState.RUNNING, VmState.CRITICAL)
        # It boots there, so it needs the memory that ballooning has taken from it again.
        booted = replace(vm, assigned_bytes=0, saved_bytes=0) if runs else vm
        found = (
            *_must_stand_still_or_run(vm),
            *_target_problems(cluster, vm, self.to, ignores=self.ignore_affinity_rules),
            *(memory_problems(cluster, booted, self.to) if runs else ()),
            *storage_problems(cluster, vm, self.to),
            *group_problems(cluster, booted, self.to),
            *(self._start_problems(cluster, vm) if self.then_start else ()),
            *apart_problems(cluster, vm, self.to),
            *protected_network_problems(cluster, vm, self.to),
            *(slow_storage_problems(cluster, vm) if runs else ()),
        )
        # Moving it there and starting it there may be refused for the same reason.
        return tuple(dict.fromkeys(found))

    def _start_problems(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        if vm.state is not VmState.OFF:
            text = f"Can't start {vm.name} on another node because it is {label(vm.state)}."
            return (Problem("wrong-state", text, "Move it, or start it on its current node."),)
        # The rules for that node have already been checked.
        return without_affinity_rules(start_problems(cluster, replace(vm, owner=self.to)))

    def powershell(self, cluster: Cluster) -> str:
        vm, node = cluster.vms.get(self.vm), _target(cluster, self.to, ignores=self.ignore_affinity_rules)
        if vm is not None and not vm.state.holds_memory:
            move = on_role(cluster, self.vm, "Move-ClusterGroup", node)
        elif is_2012(cluster):
            move = on_role(cluster, self.vm, "Move-ClusterVirtualMachineRole", f"{node} -MigrationType Shutdown")
        else:
            move = _moved_offline(cluster, self.vm, node, _SHUT_DOWN)
        starts = self.then_start or (vm is not None and vm.state.holds_memory)
        return steps(move, on_role(cluster, self.vm, "Start-ClusterGroup") if starts else "")


class CancelMigration(CancelRequest, frozen=True, tag="cancel-migration"):
    """Cancel a migration that is waiting, being set up or copying. The VM keeps running on its node."""

    cancels = frozenset(kind for kind in TaskKind if kind.is_migration)

    def title(self, cluster: Cluster) -> str:
        task = cluster.tasks.get(self.task)
        return f"Cancel the migration of {vm_name(cluster, task.vm)}" if task else "Cancel a migration"

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        task = cluster.tasks.get(self.task)
        if task is None:
            return (Problem("no-such-task", "This migration is no longer in progress."),)
        name = vm_name(cluster, task.vm)
        if task.kind not in self.cancels:
            text = f"The current operation of {name} isn't a migration and can't be canceled."
            return (Problem("not-a-migration", text, "Wait until it has finished."),)
        return () if task.can_cancel else (_past_cancelling(name, task),)

    def powershell(self, cluster: Cluster) -> str:
        task = cluster.tasks.get(self.task)
        if task is None:
            return comment("This migration has already ended.")
        return on_role(cluster, task.vm, "Move-ClusterVirtualMachineRole", "-Cancel")


def _target(cluster: Cluster, to: NodeId, *, ignores: bool) -> str:
    """Return the cmdlet parameters for a role's target node and for ignoring affinity rules."""
    more = " -IgnoreAffinityRule" if ignores and capabilities(cluster.profile).features.affinity_rules else ""
    return f"-Node {quoted(node_name(cluster, to))}{more}"


def _target_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId, *, ignores: bool) -> tuple[Problem, ...]:
    found = target_problems(cluster, vm, to)
    return (*without_affinity_rules(found), *ignored_problems(cluster, vm, to)) if ignores and to != vm.owner else found


def _running_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId, *, ignores: bool) -> tuple[Problem, ...]:
    """Return what prevents a running guest and its memory from moving to another node."""
    return (
        *device_problems(cluster, vm),
        *other_gpu_problems(cluster, vm, to),
        *_target_problems(cluster, vm, to, ignores=ignores),
        *processor_problems(cluster, vm, to),
        *memory_problems(cluster, vm, to),
        *storage_problems(cluster, vm, to),
        *apart_problems(cluster, vm, to),
        *slow_storage_problems(cluster, vm),
    )


def _must_run(vm: VirtualMachine, verb: str) -> tuple[Problem, ...]:
    if vm.state is VmState.RUNNING:
        return ()
    remedy = "Resume it first." if vm.state is VmState.PAUSED else "Start it, or use Move."
    return (
        Problem(
            "not-running",
            f"Can't {verb} {vm.name} because it is {label(vm.state)}.",
            remedy,
        ),
    )


def _past_cancelling(name: str, task: Task) -> Problem:
    """Return why the migration can't be canceled. A live migration can be until its last pass, others can't at all,
    because their VM isn't running."""
    doing = label(task.phase)
    if task.kind is TaskKind.LIVE_MIGRATION:
        message = f"Can't cancel the migration of {name} because it is almost complete ({doing})."
        return Problem("past-cancelling", message, "Wait a moment, and then migrate the virtual machine back.")
    kind = "quick migration" if task.kind is TaskKind.QUICK_MIGRATION else "move"
    message = f"Can't cancel the {kind} of {name} because it has already started ({doing})."
    return Problem("past-cancelling", message, "Wait until it has finished, and then move the virtual machine back.")


def _must_stand_still_or_run(vm: VirtualMachine) -> tuple[Problem, ...]:
    if vm.state in (VmState.OFF, VmState.SAVED, VmState.RUNNING, VmState.CRITICAL):
        return ()
    return (
        Problem(
            "in-between",
            f"Can't move {vm.name} because it is {label(vm.state)}.",
            "Wait until the operation has finished, or resume the virtual machine first.",
        ),
    )


def start_request(vm: VirtualMachine, node: NodeId) -> Request:
    """Return the request that starts a VM on a node, given its state."""
    return StartVm(vm.id) if node == vm.owner else MoveVm(vm.id, node, then_start=True)


def _moved_offline(cluster: Cluster, vm: VmId, node: str, action: int) -> str:
    """Return the commands that move a VM of 2008 R2 that was saved or shut down, and restore its settings
    afterwards."""
    return steps(
        f"$resource = {get_vm_resource(cluster, vm)}",
        "$before = ($resource | Get-ClusterParameter -Name OfflineAction).Value",
        f"$resource | Set-ClusterParameter -Multiple @{{ OfflineAction = {action} }}",
        f"try {{ {on_role(cluster, vm, 'Move-ClusterGroup', node)} }}",
        "finally { $resource | Set-ClusterParameter -Multiple @{ OfflineAction = $before } }",
    )
