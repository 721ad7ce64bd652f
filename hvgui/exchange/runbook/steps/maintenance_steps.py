"""Turns rolling maintenance into runbook steps, batch by batch."""

import math
from collections.abc import Collection, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.records.settings import MaintenancePlan, NodeTurn, PlanStep, RepairWait
from hvgui.cluster.releases.profiles import capabilities
from hvgui.cluster.rules.vms.partners import Stop
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.exchange.inventory.sections.nodes_and_hosts import first_build
from hvgui.exchange.runbook.core.guard import lines_of
from hvgui.exchange.runbook.core.plan import (
    IF_GIVEN,
    WORK,
    RunbookStep,
    StepCode,
    unattended_commands,
    with_roles_by_id,
)
from hvgui.exchange.runbook.core.step_parts import role_ids, with_hosts
from hvgui.exchange.runbook.guards import common_guards
from hvgui.exchange.runbook.guards.partner_guards import with_partners_of_lab
from hvgui.exchange.runbook.guards.restart_guards import restart_guards
from hvgui.exchange.runbook.steps.node_steps import (
    batch_drain_step,
    end_of_storage_mode,
    if_paused,
    node_list,
    node_names,
    node_title,
    nodes_are,
)
from hvgui.requests.checks.nodes.drain_checks import bound_vms
from hvgui.requests.core.powershell import (
    get,
    is_2012,
    quoted,
    quoted_list,
    role_name,
    steps,
    stop_if,
)
from hvgui.requests.core.problems import vm_names
from hvgui.requests.core.request import node_name
from hvgui.requests.nodes.maintenance import (
    PatchNodes,
    UpgradeNodes,
    installation_of,
    name_of_next,
)
from hvgui.requests.nodes.pause_and_drain import (
    ResumeNode,
    resume_with_failback,
)
from hvgui.requests.vms.lifecycle import (
    SaveVm,
    ShutDownVm,
)

WAIT = "wait"
DRAIN = "drain"
INSTALL = "install"
RESTART = "restart"
REPAIR = "repair"
RETURN = "return"
TIMED_PARTS = {
    WAIT: PlanStep.WAITING,
    DRAIN: PlanStep.DRAINING,
    INSTALL: PlanStep.INSTALLING,
    RESTART: PlanStep.RESTARTING,
    REPAIR: PlanStep.REPAIRING,
    RETURN: PlanStep.RETURNING,
}
"""The parts of a node's maintenance that take time, with their steps in the lab's record."""


def maintenance_steps(
    request: PatchNodes,
    cluster: Cluster,
    stopped: Collection[VmId] = (),
    plan: MaintenancePlan | None = None,
    saved: Collection[VmId] = (),
) -> Iterator[tuple[NodeId, str, RunbookStep]]:
    """Yield the steps of rolling maintenance, each after the first node of its batch and its key in `TIMED_PARTS`.

    `plan` is the lab's record of the run, which has the VMs that can't move. Those in `saved` were saved instead of
    shut down.
    """
    ids = role_ids(cluster, cluster.vms)
    for nodes, stop in zip(request.batches(cluster), request.planned_stops(cluster), strict=True):
        unclustered = Stop([vm for vm in stop.vms if not cluster.vms[vm].highly_available])
        turns = [(plan or MaintenancePlan()).turn_of(node) for node in nodes]
        for part, phase, step in _Batch(request, cluster, turns, stopped, saved).steps():
            names = node_names(cluster, nodes) if phase else ()
            guarded = step
            if part == DRAIN or step.takes_down:
                guarded = with_partners_of_lab(step, cluster, [stop if part == DRAIN else unclustered])
            yield nodes[0], part, with_roles_by_id(replace(guarded, phase=phase, nodes=names), ids)


class _Batch:
    """The steps for nodes that are maintained together."""

    def __init__(
        self,
        request: PatchNodes,
        cluster: Cluster,
        turns: Sequence[NodeTurn],
        stopped: Collection[VmId],
        saved: Collection[VmId],
    ) -> None:
        self._request = request
        self._cluster = cluster
        self._turns = turns
        self._stopped = stopped
        self._nodes = nodes = [turn.node for turn in turns]
        self._names = node_names(cluster, nodes)
        self._node_argument = node_list(cluster, nodes)
        self._node_title = node_title(cluster, nodes)
        self._is_upgrade = isinstance(request, UpgradeNodes)
        self._takes_down = request.restarts or self._is_upgrade
        self._restart_minutes = math.ceil(request.restart_limit_seconds / 60.0)
        # Windows itself stops and starts the VMs that aren't clustered.
        self._node_by_stopped_vm = {
            vm: turn.node
            for turn in turns
            for vm in turn.stopped
            if vm in cluster.vms and cluster.vms[vm].highly_available
        }
        self._stops = {vm: SaveVm(vm) if vm in saved else ShutDownVm(vm) for vm in self._node_by_stopped_vm}
        # A VM that can't leave its node is off while the node restarts.
        bound = (vm for node in nodes for vm in bound_vms(cluster, node))
        self._offline_vms = tuple(dict.fromkeys((*stopped, *self._node_by_stopped_vm, *bound)))
        self._nodes_with_drives = [node for node in nodes if node in cluster.pool.nodes]
        self._awaits_repair = cluster.pool.exists and request.repair_wait is not RepairWait.BEFORE_NEXT_DRAIN
        self._repairs_first = self._awaits_repair and request.repair_wait is RepairWait.BEFORE_FAILBACK
        self._moves_back_itself = request.failback and (self._repairs_first or len(nodes) > 1)
        """Whether the script moves VMs back. Failback only works on resuming, and not after a second drain."""

    def steps(self) -> Iterator[tuple[str, NightStep | None, RunbookStep]]:
        """Yield each step after its key in `TIMED_PARTS`, or "" if it takes no time, and its bar in the chart."""
        cluster = self._cluster
        nodes = self._nodes
        if self._awaits_repair and any(recorded.step is PlanStep.WAITING for recorded in self._turns[0].steps):
            yield WAIT, NightStep.REPAIR, self._repair_step("before")
        drain = batch_drain_step(
            cluster,
            nodes,
            self._stopped,
            self._stops,
            notes_vms=self._request.failback,
            with_drives=self._nodes_with_drives,
        )
        if self._takes_down:
            first = (*self._script_is_elsewhere(), *self._restart_can_be_sent())
            drain = replace(drain, before=(*first, *drain.before, *self._no_unclustered_vms(nodes)))
        yield DRAIN, NightStep.DRAIN, drain
        if self._is_upgrade:
            yield from self._upgrade_steps()
        else:
            yield from self._update_steps()
        yield from self._return_steps()

    def _script_is_elsewhere(self) -> tuple[str, ...]:
        return tuple(common_guards.script_runs_elsewhere(self._cluster, node) for node in self._nodes)

    def _restart_can_be_sent(self) -> tuple[str, ...]:
        return () if self._is_upgrade else (common_guards.answers_over_dcom(self._cluster, self._nodes),)

    def _no_unclustered_vms(self, nodes: Sequence[NodeId]) -> tuple[str, ...]:
        return tuple(guard for node in nodes for guard in common_guards.has_no_unclustered_vms(self._cluster, node))

    def _spare_node_guards(self, nodes: Sequence[NodeId]) -> tuple[str, ...]:
        """Check that the cluster can do without drained nodes."""
        guards = restart_guards(self._cluster, nodes, self._offline_vms)
        if not self._takes_down:
            guards = guards._replace(unclustered_vms=())
        return lines_of(guards.in_order)

    def _update_steps(self) -> Iterator[tuple[str, NightStep | None, RunbookStep]]:
        request = self._request
        if request.restarts and request.install_seconds:
            yield INSTALL, NightStep.INSTALL, self._work_step(f"Install updates on {self._node_title}")
        if request.restarts:
            yield RESTART, NightStep.RESTART, self._restart_step()
        else:
            yield INSTALL, NightStep.INSTALL, self._work_step(f"Maintain {self._node_title}")

    def _work_step(self, title: str) -> RunbookStep:
        run = (f"{WORK} {self._node_argument}",)
        after = (nodes_are(self._cluster, self._nodes, "Paused"),)
        return RunbookStep(
            title, run, self._spare_node_guards(self._nodes), after, self._restart_minutes, hosts=self._names
        )

    def _restart_step(self) -> RunbookStep:
        cluster = self._cluster
        names = self._names
        boot_times = {name: f"(Get-BootTime {quoted(name)}) -Of {quoted(name)}" for name in names}
        work = () if self._request.install_seconds else (f"{WORK} {self._node_argument} {IF_GIVEN}",)
        wait = ""
        if is_2012(cluster):
            wait = f" -Wait -For PowerShell -Timeout {60 * self._restart_minutes} -ErrorAction Stop"
        return RunbookStep(
            f"Restart {self._node_title} for {'its' if len(names) == 1 else 'their'} updates",
            (
                *work,
                *(f"Save-Value {value}" for value in boot_times.values()),
                f"Restart-Computer -ComputerName {self._node_argument} -Force{wait}",
            ),
            (*self._spare_node_guards(self._nodes), *self._script_is_elsewhere()),
            (
                *(f"Assert-Changed {quoted(f'the boot time of {name}')} {value}" for name, value in boot_times.items()),
                nodes_are(cluster, self._nodes, "Paused"),
            ),
            self._restart_minutes,
            hosts=names,
            # On 2008 R2 the script runs on a node, so it has to be continued on another one in that node's turn.
            takes_down=names if is_2012(cluster) else (),
            takes_node_out=True,
        )

    def _upgrade_steps(self) -> Iterator[tuple[str, NightStep | None, RunbookStep]]:
        """Evict the drained nodes, and add them again once the operator has installed the next release.

        If a step is repeated after an eviction, it continues from there.
        """
        cluster = self._cluster
        old_build = first_build(capabilities(self._cluster.profile))
        before: list[str] = []
        evictions: list[str] = []
        instructions: list[str] = []
        additions: list[str] = []
        eviction_guards: list[str] = []
        release_guards: list[str] = []
        for node, name in zip(self._nodes, self._names, strict=True):
            evict_command, instruction, add_command = installation_of(cluster, node)
            is_member = f"Test-Member {quoted(name)}"
            before.append(f"if ({is_member}) {{ {'; '.join(self._spare_node_guards((node,)))} }}")
            evictions += (f"if ({is_member}) {{ {evict_command} }}", stop_if(is_member, f"{name} wasn't evicted."))
            instructions.append(instruction)
            additions.append(f"if (-not ({is_member})) {{ {add_command} }}")
            if node in self._nodes_with_drives:
                additions += end_of_storage_mode(quoted(name))
            eviction_guards.append(common_guards.value_is(f"The membership of {name}", f"({is_member})", False))
            build = f"([int] ({get('Get-ClusterNode', name)}).BuildNumber -gt {old_build})"
            release_guards.append(common_guards.value_is(f"A later release on {name}", build, True))
        install = RunbookStep(
            f"Install {name_of_next(cluster)} on {self._node_title}",
            unattended_commands(steps(*evictions, *instructions)),
            (*before, *self._script_is_elsewhere()),
            outside=self._names,
            takes_down=self._names,
            takes_node_out=True,
            code=StepCode.UPGRADE,
        )
        rejoin_guards = (
            nodes_are(cluster, self._nodes, "Up"),
            *release_guards,
            *self._drives_are_back(),
            *common_guards.has_storage(cluster),
        )
        run = (*unattended_commands(steps(*additions)), *self._start_commands())
        title = f"Add {self._node_title} to the cluster again"
        join = RunbookStep(
            title, run, (), (*rejoin_guards, *self._start_guards()), self._restart_minutes, outside=self._names
        )
        if self._request.install_seconds:
            yield INSTALL, NightStep.INSTALL, replace(install, after=tuple(eviction_guards))
            yield RESTART, NightStep.RESTART, join
        elif self._nodes_with_drives or self._node_by_stopped_vm:
            # More follows after the nodes are added. If that is repeated, they mustn't be evicted again.
            yield RESTART, NightStep.INSTALL, replace(install, after=tuple(eviction_guards))
            yield "", NightStep.RESTART, join
        else:
            combined = replace(
                install, run=(*install.run, *run), after=join.after, patience_minutes=self._restart_minutes
            )
            yield RESTART, NightStep.INSTALL, combined

    def _drives_are_back(self) -> Iterator[str]:
        return (common_guards.storage_maintenance_is(self._cluster, node, "Off") for node in self._nodes_with_drives)

    def _start_commands(self) -> Iterator[str]:
        cluster = self._cluster
        for vm, node in self._node_by_stopped_vm.items():
            yield f"Start-Role {quoted(role_name(cluster, vm))} -On {quoted(node_name(cluster, node))}"

    def _start_guards(self) -> Iterator[str]:
        return (common_guards.vm_is(self._cluster, vm, "Online") for vm in self._node_by_stopped_vm)

    def _return_steps(self) -> Iterator[tuple[str, NightStep | None, RunbookStep]]:
        """Resume the nodes, and wait for the repair and for their VMs in the order of the plan."""
        later: list[tuple[str, NightStep, RunbookStep]] = []
        if self._moves_back_itself:
            later.append((RETURN, NightStep.MOVE_BACK, self._move_back_step()))
        if self._awaits_repair:
            position = 0 if self._repairs_first else len(later)
            later.insert(position, (REPAIR, NightStep.REPAIR, self._repair_step("after")))
        if self._is_upgrade:
            pass  # Nodes that were added again aren't paused.
        elif self._moves_back_itself or self._repairs_first:
            yield "", later[0][1], self._resume_step(failback=False)
        elif self._request.failback or self._node_by_stopped_vm:
            yield RETURN, NightStep.MOVE_BACK, self._resume_step(failback=self._request.failback)
        else:
            phase = NightStep.RESTART if self._takes_down else None
            yield RETURN, phase, self._resume_step(failback=False)
        yield from later

    def _resume_step(self, *, failback: bool) -> RunbookStep:
        """Resume the nodes, start the VMs that were stopped, and wait until roles that fail back are online again."""
        cluster = self._cluster
        nodes = self._nodes
        offline_vms = self._offline_vms
        texts = [ResumeNode(node).statements(cluster) for node in nodes]
        title = f"Resume {self._node_title}"
        if failback:
            (node,) = nodes
            texts = [resume_with_failback(cluster, node, (vm for vm in cluster.vms_on(node) if vm not in offline_vms))]
            title = ResumeNode(node, failback=True).title(cluster)
        if self._node_by_stopped_vm:
            conjunction = ", then" if failback else " and"
            title += f"{conjunction} start {vm_names(cluster, list(self._node_by_stopped_vm))}"
        with_drives = node_names(cluster, self._nodes_with_drives)
        # The step can fail after a node has been resumed, and is then repeated.
        resumes = (if_paused(cluster, node, text) for node, text in zip(nodes, texts, strict=True))
        run = (
            *(f"Stop-StorageMaintenance {quoted(name)} -IfOwn" for name in with_drives),
            *unattended_commands(steps(*resumes)),
            *(f"Clear-StorageMaintenance {quoted(name)}" for name in with_drives),
            *self._start_commands(),
        )
        after = (
            nodes_are(cluster, nodes, "Up"),
            *self._drives_are_back(),
            *common_guards.has_storage(cluster),
            *self._start_guards(),
        )
        if failback:
            run += (f"Move-Home {self._move_home_arguments()} -AfterFailback",)
            after += (
                f"Assert-Home {self._move_home_arguments()} -AfterFailback",
                common_guards.are_still_online(cluster, offline_vms),
            )
        before = (nodes_are(cluster, nodes, "'Paused', 'Up'"),)
        patience_minutes = 60 if failback else 15
        return with_hosts(RunbookStep(title, run, before, after, patience_minutes), cluster)

    def _repair_step(self, when: str) -> RunbookStep:
        return RunbookStep(
            f"Wait for the storage repair {when} {self._node_title}", common_guards.pool_is_repaired(self._cluster)
        )

    def _move_home_arguments(self) -> str:
        """Return the arguments for the VMs that the real nodes had, except those that stay away in the lab."""
        cluster = self._cluster
        away = (vm for turn in self._turns for vm in turn.moved if vm not in turn.returned and vm in cluster.vms)
        left = quoted_list(role_name(cluster, vm) for vm in away)
        return f"{self._node_argument} -Except {left}" if left else self._node_argument

    def _move_back_step(self) -> RunbookStep:
        cluster = self._cluster
        arguments = self._move_home_arguments()
        after = (f"Assert-Home {arguments}", common_guards.are_still_online(cluster, self._offline_vms))
        before = (nodes_are(cluster, self._nodes, "Up"),)
        title = f"Move VMs back to {self._node_title}"
        return RunbookStep(title, (f"Move-Home {arguments}",), before, after, 60, hosts=self._names)
