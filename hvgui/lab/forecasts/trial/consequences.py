"""Assesses a simulation that has run ahead: what has become worse, and how long VMs were interrupted."""

from collections.abc import Iterable

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.assessment import Aspect, Assessment, Statement
from hvgui.cluster.results.metrics import Column
from hvgui.cluster.results.verdict import ReasonCode
from hvgui.cluster.results.what_if import Interruptions
from hvgui.cluster.rules.knowledge.last_known import with_vms_already_lost
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import in_seconds
from hvgui.engine.metrics import node_cpu_shares
from hvgui.engine.state.world import World
from hvgui.requests.checks.nodes.maintenance_checks import batch_names
from hvgui.requests.verdicts.assessment import assess, with_statements, worsened
from hvgui.requests.verdicts.failures import FailureVerdicts
from hvgui.requests.verdicts.vm_statements import lost_clients

_NOTHING_ELSE = "nothing else changes meanwhile"


def assess_world(world: World) -> Assessment:
    """Return the assessment of the cluster with its present load, as the overview shows it."""
    return assess(world.cluster, node_cpu_shares(world))


def consequences(
    before: Cluster,
    after: World,
    ended: Iterable[Task] = (),
    *,
    failures: bool = True,
    verdicts: FailureVerdicts | None = None,
    earlier_verdicts: FailureVerdicts | None = None,
) -> Assessment:
    """Return what is worse in a simulation that has run ahead.

    `ended`: the tasks whose lost clients are reported. `failures`: whether to check N-1 capacity, which needs a
    simulation with all VMs. `verdicts` and `earlier_verdicts`: those on the present state of `after` and on `before`,
    if the caller keeps them.
    """
    corrected = with_vms_already_lost(before, after.cluster)
    if corrected is not before:
        before = corrected
        earlier_verdicts = None
    worsening = worsened(
        before,
        after.cluster,
        node_cpu_shares(after),
        failures=failures,
        verdicts=verdicts,
        earlier_verdicts=earlier_verdicts,
    )
    if _only_echoes_a_start(worsening, before, after.cluster):
        worsening = replace(worsening, statements=worsening.without(Aspect.N_MINUS_1).statements)
    return replace(with_statements(worsening, lost_clients(before, ended)), assumed=(_NOTHING_ELSE, *worsening.assumed))


def _only_echoes_a_start(worsening: Assessment, before: Cluster, after: Cluster) -> bool:
    """Return whether a failover is only in doubt for the fault of a VM that the job starts, which warns by itself."""
    verdict = worsening.node_failure
    if verdict is None or [reason.code for reason in verdict.reasons] != [ReasonCode.KNOWN_FAULT.value]:
        return False
    were_stopped = (vm.id for vm in before.vms.values() if not vm.state.holds_memory)
    started_names = {after.vms[vm].name for vm in were_stopped if vm in after.vms and after.vms[vm].is_running}
    return not started_names.isdisjoint(verdict.reasons[0].objects)


class MaintenanceWatch:
    """Collects the temporary problems during rolling maintenance, which are gone by its end."""

    def __init__(self, before: Cluster) -> None:
        self._before = before
        self._draining: tuple[NodeId, ...] = ()
        self._down: tuple[NodeId, ...] = ()
        self._worst: dict[Aspect, Statement] = {}

    def look(self, world: World) -> None:
        """Assess the cluster once when the nodes of a batch are drained, and once when they are down."""
        nodes = world.cluster.nodes
        batch = world.cluster.maintenance.batch
        if self._draining and all(nodes[node].drain is not DrainState.IN_PROGRESS for node in self._draining):
            self._assess(world, self._draining)
            self._draining = ()
        if any(nodes[node].drain is DrainState.IN_PROGRESS for node in batch):
            self._draining = batch
        elif batch != self._down and not all(nodes[node].is_up for node in batch):
            self._assess(world, batch)
            self._down = batch

    def _assess(self, world: World, batch: tuple[NodeId, ...]) -> None:
        # Without a restart, the node is resumed and the next one paused within the same step.
        cluster = world.cluster.fork()
        for task in world.cluster.tasks.values():
            if task.kind.is_migration:
                cluster.end_task(task.id)
        for node in world.cluster.nodes.values():
            if node.is_up and (node.id in batch or node.drain is DrainState.IN_PROGRESS):
                state = NodeState.PAUSED if node.id in batch else NodeState.UP
                cluster.put(replace(node, state=state, drain=DrainState.NONE))
        # Once it's known to be lost, N-1 capacity needn't be checked for every further node.
        worsening = worsened(
            self._before, cluster, node_cpu_shares(world), failures=Aspect.N_MINUS_1 not in self._worst
        )
        for trouble in worsening.without(Aspect.POOL).troubles:
            known = self._worst.get(trouble.aspect)
            if known is None or trouble.badness > known.badness:
                they_are = f"{batch_names(cluster, batch)} {'is' if len(batch) == 1 else 'are'}"
                self._worst[trouble.aspect] = _with_moment(f"While {they_are} in maintenance", trouble)

    def added_to(self, at_the_end: Assessment) -> Assessment:
        """Return the problems at the end, together with the worst one of each aspect along the way."""
        statements = []
        for statement in at_the_end.statements:
            if statement.aspect in (Aspect.POOL, Aspect.CLIENTS):
                statements.append(statement)
            else:
                statements.append(_with_moment("At the end", statement))
        return with_statements(replace(at_the_end, statements=tuple(statements)), self._worst.values())


def _with_moment(moment: str, statement: Statement) -> Statement:
    return replace(statement, forecast=f"{moment}: {statement.forecast}")


class InterruptionWatch:
    """Measures how long running VMs are interrupted. Call `look` once a second, or less often while it `is_idle`."""

    def __init__(self, record: ClusterRecord, now_ns: int = 0) -> None:
        running_vms = [int(vm.id) for vm in record.vms if vm.state is VmState.RUNNING]
        self._rows = np.array(running_vms, dtype=np.int64)
        self._seen_ns = now_ns
        self._down_seconds: Column = np.zeros(len(running_vms))
        self._longest_seconds: Column = np.zeros(len(running_vms))
        self.without_network: set[VmId] = set()
        """The VMs that have lacked a network at some time. They keep running, so `look` doesn't see them."""

    def note(self, event: Event) -> None:
        """Note the VMs that have lost their network with an event, as What happened does."""
        if event.details is not None:
            self.without_network.update(vm for vm, _ in event.details.disconnected)

    def look(self, world: World) -> None:
        """Check the world after some time has passed."""
        passed_seconds = min(1.0, in_seconds(world.now_ns - self._seen_ns))
        self._seen_ns = world.now_ns
        is_running = world.guests.running[self._rows] > 0.0
        # Its processors are active again while it boots, but its clients are still waiting.
        for index in np.flatnonzero((self._down_seconds > 0.0) & is_running).tolist():
            is_running[index] = self._is_running(world, int(self._rows[index]))
        self._down_seconds = np.where(is_running, 0.0, self._down_seconds + passed_seconds)
        self._longest_seconds = np.maximum(self._longest_seconds, self._down_seconds)

    @staticmethod
    def _is_running(world: World, row: int) -> bool:
        vm = world.cluster.vms.get(VmId(row))
        return vm is not None and vm.state is VmState.RUNNING

    @property
    def all_run(self) -> bool:
        """Return whether all VMs that were running at the beginning were running at the last check."""
        return not self._down_seconds.any()

    def is_idle(self, world: World) -> bool:
        """Return whether these VMs all ran at the last check, and still do."""
        return self.all_run and bool(world.guests.running[self._rows].all())

    def found(self, world: World) -> Interruptions:
        """Return the interruptions found so far."""
        # The blackout of a live migration may coincide with a check, although it is shorter than a second.
        interrupted = self._longest_seconds > 1.0
        down = (world.cluster.vms.get(VmId(row)) for row in self._rows[self._down_seconds > 0.0].tolist())
        return Interruptions(
            count=int(np.count_nonzero(interrupted)),
            longest_seconds=float(self._longest_seconds[interrupted].max(initial=0.0)),
            still_down=tuple(vm.name for vm in down if vm is not None and not vm.is_running),
        )
