"""The real steps that live migrate a VM, and cancel that."""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.recording.step_records import RealStepKind, StepGoal
from hvgui.real_cluster.following.last_known_values import is_up
from hvgui.real_cluster.steps.kinds.kind import KindOfVmStep, StepTrial, only_as_runbook
from hvgui.real_cluster.steps.readings.evidence import GoalInReading, StepEvidence, reached_if
from hvgui.requests.core.problems import Problem
from hvgui.requests.migration.live_migration import CancelMigration, LiveMigrate

_NOT_CLUSTERED = only_as_runbook("start or cancel the migration of a VM that isn't clustered")


class MigrateStep(KindOfVmStep[LiveMigrate]):
    """Live migrates a VM. It's done when the VM runs on the target, and no failover can have put it there."""

    recorded_as = RealStepKind.MIGRATE
    request_type = LiveMigrate
    verb = "Migrate"
    changing_commands = "Move-ClusterVirtualMachineRole"
    usual_way_back = "You can migrate it back."
    canceled_text = "It was canceled, and the VM stays where it was."
    title_of_several = "Live migrate {count} VMs"
    waits_for_migrations = True

    def nodes_of(self, request: LiveMigrate, cluster: Cluster) -> set[NodeId]:
        return {request.to, *super().nodes_of(request, cluster)}

    def limits(self, request: LiveMigrate, cluster: Cluster) -> Iterator[Problem]:
        if request.ignore_affinity_rules or request.network is not None:
            yield only_as_runbook("choose the network of a migration or break affinity rules")
        elif not self.known_vm(request, cluster).highly_available:
            yield _NOT_CLUSTERED

    def goal(self, request: LiveMigrate, before: Cluster, after: Cluster) -> StepGoal:
        return replace(super().goal(request, before, after), target=before.nodes[request.to].name)

    def memory_taken_from(self, request: LiveMigrate, vm: VirtualMachine) -> NodeId:
        return request.to

    def result_in(self, seen: GoalInReading) -> StepEvidence:
        if not seen.runs_on(seen.goal.target):
            return StepEvidence.NOT_REACHED
        if seen.node is None or not is_up(seen.node):
            return StepEvidence.SOURCE_IS_DOWN
        return StepEvidence.REACHED


class CancelMigrationStep(KindOfVmStep[CancelMigration]):
    """Cancels a live migration. It has no forecast, because a simulation doesn't have the real migration."""

    recorded_as = RealStepKind.CANCEL_MIGRATION
    request_type = CancelMigration
    verb = "Cancel the migration"
    changing_commands = "Move-ClusterVirtualMachineRole"
    usual_way_back = "You can begin the migration again."
    decline_text = "Let it continue"
    title_of_several = "Cancel {count} migrations"
    is_forecast = False

    def vm_of(self, request: CancelMigration, cluster: Cluster) -> VirtualMachine | None:
        task = cluster.tasks.get(request.task)
        if task is None:
            return None
        return cluster.vms.get(task.vm)

    def limits(self, request: CancelMigration, cluster: Cluster) -> Iterator[Problem]:
        if not self.known_vm(request, cluster).highly_available:
            yield _NOT_CLUSTERED
        elif cluster.tasks[request.task].kind is not TaskKind.LIVE_MIGRATION:
            yield only_as_runbook("cancel other moves than live migrations")

    def stops(self, goal: StepGoal, earlier: StepGoal) -> bool:
        return earlier.kind is RealStepKind.MIGRATE and earlier.vm == goal.vm

    def waits_for(self, goal: StepGoal, vm_name: str, earlier: StepGoal) -> bool:
        return earlier.kind is goal.kind and earlier.vm == goal.vm

    def goal(self, request: CancelMigration, before: Cluster, after: Cluster) -> StepGoal:
        nodes = before.nodes
        task = before.tasks[request.task]
        return replace(
            super().goal(request, before, after), node=nodes[task.source].name, target=nodes[task.target].name
        )

    def outlook(self, request: CancelMigration, trial: StepTrial) -> Remark:
        source = self.goal(request, trial.before, trial.after).node
        stays = f"{self.known_vm(request, trial.before).name} stays on {source}"
        return Remark.note(f"{stays}, unless it switches over before Windows gets this.")

    def result_in(self, seen: GoalInReading) -> StepEvidence:
        if seen.runs_on(seen.goal.target):
            return StepEvidence.MOVED_ANYWAY
        return reached_if(seen.runs_on(seen.goal.node))
