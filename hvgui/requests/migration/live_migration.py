"""Live migration: the requests that move a running VM to another node, and cancel a migration."""

from collections.abc import Iterable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.rules.effects import (
    Effect,
    moving,
)
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId
from hvgui.requests.bases import JoinedRequest
from hvgui.requests.cancel import CancelRequest
from hvgui.requests.checks.migration.migration_checks import (
    alone_problems,
    concurrency_problems,
    inner_switch_problems,
    mover_problems,
    not_running_problems,
    protected_network_problems,
    target_parameters,
)
from hvgui.requests.checks.migration.move_warnings import live_move_problems, migration_problems
from hvgui.requests.checks.vms.role_checks import role_move_warnings
from hvgui.requests.core.powershell import comment, is_2012, on_role, steps, where_name_is
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import vm_name
lazy from hvgui.requests.core.guesses import obstacles, unless_guessed


class LiveMigrate(JoinedRequest, frozen=True, tag="live-migrate"):
    """Live migrate a running VM to another node. It keeps running."""

    needs_cluster = True
    title_text = "Live migrate {vm} to {to}"

    vm: VmId
    to: NodeId
    network: NetworkId | None = None
    """None: the first of the cluster's order that connects both nodes."""
    queue: bool = False
    """Wait for a free slot instead of being refused while a node is busy (our extension before 2012)."""
    ignore_affinity_rules: bool = False
    """Break affinity rules with this one migration, and take no other VM along."""

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        return mover_problems(cluster, self.vm, self.to) or self._move_problems(cluster)

    def obstacles(self, cluster: Cluster) -> tuple[Problem, ...]:
        # Drains and balancing try thousands of migrations, and findings and unknowns only ever warn.
        refusals = mover_problems(cluster, self.vm, self.to)
        if refusals:
            return obstacles(refusals)
        return obstacles(unless_guessed(cluster, self._move_problems(cluster), self.check))

    def _move_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        vm = cluster.vms[self.vm]
        return (
            *not_running_problems(vm, "live migrate", cluster),
            *migration_problems(cluster, vm, self.to, self.network, ignores=self.ignore_affinity_rules),
            *live_move_problems(cluster, vm, self.to),
            *alone_problems(cluster, vm),
            *inner_switch_problems(cluster, vm),
            *protected_network_problems(cluster, vm, self.to, is_live=True),
            *concurrency_problems(cluster, vm, self.to, may_queue=self.queue),
            *role_move_warnings(cluster, vm),
        )

    def effects(self, cluster: Cluster) -> Iterable[Effect]:
        vm = cluster.vms[self.vm]
        return moving((vm,), (vm.owner,), (self.to,), is_live=True, network=self.network)

    def statements(self, cluster: Cluster) -> str:
        """Return the command that migrates the VM.

        Windows can't select the network of one migration, only exclude networks for all VMs. So if a network was
        chosen, the others are excluded, and the earlier setting is restored afterward.
        """
        node = target_parameters(cluster, self.to, ignores=self.ignore_affinity_rules)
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


class CancelMigration(CancelRequest, frozen=True, tag="cancel-migration"):
    """Cancel a migration that is waiting, being set up or copying. The VM keeps running on its node."""

    cancels = frozenset(kind for kind in TaskKind if kind.is_migration)

    def title(self, cluster: Cluster) -> str:
        task = cluster.tasks.get(self.task)
        if task:
            return f"Cancel the migration of {vm_name(cluster, task.vm)}"
        return "Cancel a migration"

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        task = cluster.tasks.get(self.task)
        if task is None:
            return (Problem("no-such-task", "This migration is no longer in progress."),)
        name = vm_name(cluster, task.vm)
        if task.kind not in self.cancels:
            text = f"The current operation of {name} isn't a migration and can't be canceled."
            return (Problem("not-a-migration", text, "Wait until it has finished."),)
        return () if task.can_cancel else (_too_late_problem(name, task),)

    def statements(self, cluster: Cluster) -> str:
        task = cluster.tasks.get(self.task)
        if task is None:
            return comment("This migration has already ended.")
        return on_role(cluster, task.vm, "Move-ClusterVirtualMachineRole", "-Cancel")


def _too_late_problem(name: str, task: Task) -> Problem:
    """Return why a migration can't be canceled.

    A live migration can be canceled until its last pass. Others can't at all, because their VM isn't running.
    """
    if task.kind is TaskKind.LIVE_MIGRATION:
        message = f"Can't cancel the migration of {name} because it is almost complete."
        return Problem("past-cancelling", message, "Wait a moment, and then migrate the virtual machine back.")
    kind = "quick migration" if task.kind is TaskKind.QUICK_MIGRATION else "move"
    message = f"Can't cancel the {kind} of {name} because it has already started."
    return Problem("past-cancelling", message, "Wait until it has finished, and then move the virtual machine back.")
