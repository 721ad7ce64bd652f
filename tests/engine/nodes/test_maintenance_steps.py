"""The choices of a maintenance plan: its steps and their times, batches, VMs that can't move, and nodes that fail."""

from itertools import pairwise
from random import Random
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.cluster.records.settings import MaintenancePlan, NodeOutcome, PlanState, PlanStep, RepairWait, Unmovable
from hvgui.cluster.records.storage_pool import Health, RepairSpeed, Resiliency
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import MoveType
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.rules.storage.pool_health import health
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Silent
from hvgui.exchange.building.samples import sample
from hvgui.lab.forecasts.forecast import forecast
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.network.cluster_networks import CutLink
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.nodes.maintenance import CancelMaintenance, PatchNodes, UpgradeNodes
from hvgui.requests.nodes.pause_and_drain import ResumeNode
from hvgui.requests.storage.pool import SetRepairSpeed
from hvgui.requests.vms.lifecycle import StartVm
from tests.harness.engine.engine_world import NODE1, NODE2, NODE3, VM, Lab, guest, lab_record
from tests.harness.engine.failover_labs import failover_lab, node_states, vm_locations
from tests.harness.engine.pool_labs import pool_record

DRAINING, INSTALLING, RESTARTING = PlanStep.DRAINING, PlanStep.INSTALLING, PlanStep.RESTARTING
REPAIRING, RETURNING = PlanStep.REPAIRING, PlanStep.RETURNING
RUNNING = VmState.RUNNING


def patch(*nodes: NodeId, **choices: Any) -> PatchNodes:
    return PatchNodes(nodes, **{"install_seconds": 120.0, "restart_seconds": 240.0, **choices})


def lab_of(*vms: VirtualMachine, nodes: int = 3, seed: int = 1) -> Lab:
    """A lab on 2022. By default, each node has a small VM."""
    vms = vms or tuple(guest(number, owner=number, gigabytes=1) for number in range(nodes))
    record = lab_record(*vms, nodes=nodes, profile=PROFILES["2022"])
    return Lab(replace(record, quorum=QuorumSettings(QuorumModel.NODE_MAJORITY)), seed)


def plan_of(lab: Lab) -> MaintenancePlan:
    return lab.world.cluster.maintenance


def played(lab: Lab, request: PatchNodes) -> MaintenancePlan:
    lab.ask(request)
    lab.until_quiet(100_000.0)
    return plan_of(lab)


def until_step(lab: Lab, step: PlanStep) -> None:
    while plan_of(lab).step is not step:
        assert plan_of(lab).state is PlanState.RUNNING
        lab.api.step()


def steps_of(plan: MaintenancePlan, node: NodeId) -> list[PlanStep]:
    return [one.step for one in plan.turn_of(node).steps]


def bound(number: int = 0, owner: int = 0) -> VirtualMachine:
    return replace(guest(number, owner=owner, gigabytes=1), possible_owners=(NodeId(owner),))


@pytest.mark.parametrize("restart_seconds", [45.0, 480.0])
def test_the_record_has_each_step_with_the_time_that_was_entered(restart_seconds: float) -> None:
    plan = played(lab_of(), patch(restart_seconds=restart_seconds))
    for number, turn in enumerate(plan.turns):
        assert steps_of(plan, turn.node) == [DRAINING, INSTALLING, RESTARTING, RETURNING]
        assert (turn.seconds_of(INSTALLING), turn.seconds_of(RESTARTING)) == (120.0, restart_seconds)
        assert (turn.outcome, turn.moved, turn.returned, turn.stopped) == (NodeOutcome.DONE, (number,), (number,), ())
    steps = [step for turn in plan.turns for step in turn.steps]
    assert all(one.ended_ns == other.began_ns for one, other in pairwise(steps))
    assert (steps[0].began_ns, steps[-1].ended_ns) == (plan.began_ns, plan.ended_ns)


def test_a_scenario_has_a_key_for_each_choice() -> None:
    lab = lab_of()
    keys: dict[str, Any] = {"install": "12 min", "restart": "8 min", "spread": 0.25, "restart_timeout": "15 min"}
    lab.api.ask("patch-nodes", protected=["VM01"], unmovable="save", repair_wait="after-failback", **keys)
    plan = plan_of(lab)
    assert (plan.install_seconds, plan.restart_seconds, plan.restart_limit_seconds) == (720.0, 480.0, 900.0)
    assert (plan.protected, plan.unmovable, plan.repair_wait) == ((1,), Unmovable.SAVE, RepairWait.AFTER_FAILBACK)


def test_the_forecast_of_a_batch_judges_the_cluster_without_all_of_its_nodes() -> None:
    lab = lab_of(*(guest(number, owner=number, gigabytes=14) for number in range(5)), nodes=5)
    assert "While NODE1 and NODE2 are in maintenance" in str(forecast(lab.world, patch(NODE1, NODE2, at_once=2)))


def test_a_node_is_paused_while_it_installs_and_off_while_it_is_upgraded() -> None:
    for kind, state in ((PatchNodes, NodeState.PAUSED), (UpgradeNodes, NodeState.DOWN)):
        lab = lab_of()
        lab.ask(kind((NODE1,), install_seconds=600.0, restart_seconds=200.0))
        lab.until(500.0)
        assert (plan_of(lab).step, node_states(lab)[0]) == (INSTALLING, state)
        lab.until_quiet()
        assert [plan_of(lab).turns[0].seconds_of(step) for step in (INSTALLING, RESTARTING)] == [600.0, 200.0]
    assert lab.world.cluster.nodes[NODE1].installation.system == "Windows Server 2025"


def test_the_spread_depends_on_seed_and_node_and_stays_in_its_range() -> None:
    def times(seed: int) -> list[float]:
        turns = played(lab_of(seed=seed), patch(spread=0.25, restart_seconds=120.0)).turns
        return [turn.seconds_of(step) for turn in turns for step in (INSTALLING, RESTARTING)]

    first, second = times(1), times(2)
    assert first == times(1)
    assert len({*first, *second}) == 12
    assert 90.0 <= min(*first, *second) < 120.0 < max(*first, *second) <= 150.0


def test_a_batch_takes_each_step_together_and_no_vm_moves_within_it() -> None:
    lab = lab_of(nodes=5)
    plan = played(lab, patch(at_once=2, spread=0.5))
    assert (plan.state, len(plan.done)) == (PlanState.COMPLETED, 5)
    for one, other in (plan.turns[:2], plan.turns[2:4]):
        assert [step.began_ns for step in one.steps] == [step.began_ns for step in other.steps]
        assert one.steps[2].began_ns == max(one.steps[1].ended_ns or 0, other.steps[1].ended_ns or 0)
    assert not [task for task in lab.sink.tasks if task.source // 2 == task.target // 2]
    assert vm_locations(lab) == [(number, RUNNING) for number in range(5)]
    assert "quorum-lost" not in lab.codes


@pytest.mark.parametrize(
    ("lab", "at_once", "code", "words"),
    [
        (lambda: lab_of(nodes=4), 2, "batch-quorum", "would lose quorum"),
        (lambda: lab_of(nodes=2), 2, "batch-no-other", "no other node"),
        (lambda: lab_of(*(guest(n, n, 25 if n < 2 else 15) for n in range(5)), nodes=5), 2, "batch-no-room", "50 GB"),
        (lambda: Lab(pool_record(5, Resiliency.TWO_WAY)), 2, "batch-pool", "would go offline"),
        (lambda: Lab(pool_record(5)), 2, "batch-pool", "while all of its volumes are healthy"),
        (lab_of, 0, "at-once", "0 nodes"),
    ],
)
def test_a_batch_is_refused_with_the_limit_that_forbids_it(lab: Any, at_once: int, code: str, words: str) -> None:
    first = blockers(patch(at_once=at_once).check(lab().world.cluster))[0]
    assert first.code == code
    assert words in first.message


@pytest.mark.parametrize(
    ("choices", "code"),
    [
        ({"install_seconds": float("nan")}, "install"),
        ({"restart_seconds": 0.0}, "restart"),
        ({"restart_timeout_seconds": float("inf")}, "restart-timeout"),
        ({"spread": 1.0}, "spread"),
        ({"protected": (VmId(9),)}, "no-such-vm"),
        ({"stays_down": (NodeId(9),)}, "no-such-node"),
        ({"also_fails": (NODE1, NODE1)}, "also-fails"),
    ],
)
def test_invalid_choices_are_refused(choices: dict[str, Any], code: str) -> None:
    assert [one.code for one in patch(**choices).check(failover_lab().world.cluster)] == [code]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("wait", "last"),
    [(RepairWait.BEFORE_FAILBACK, [REPAIRING, RETURNING]), (RepairWait.AFTER_FAILBACK, [RETURNING, REPAIRING])],
)
def test_each_node_has_its_storage_repair_and_the_plan_ends_healthy(wait: RepairWait, last: list[PlanStep]) -> None:
    lab = Lab(pool_record(3, vms=6))
    before = vm_locations(lab)
    lab.ask(SetRepairSpeed(RepairSpeed.VERY_LOW))
    lab.ask(patch(repair_wait=wait, restart_seconds=14_400.0))
    while plan_of(lab).present is not None:
        lab.api.step()
    plan = plan_of(lab)
    assert [steps_of(plan, node) for node in plan.done] == [[DRAINING, INSTALLING, RESTARTING, *last]] * 3
    assert set(health(lab.world.cluster).values()) == {Health.HEALTHY}
    assert vm_locations(lab) == before


@pytest.mark.slow
@pytest.mark.parametrize("wait", RepairWait)
def test_no_volume_of_the_hyperconverged_sample_is_ever_offline(wait: RepairWait) -> None:
    lab = Lab(sample("hyperconverged"))
    assert blockers(patch(repair_wait=wait, at_once=2).check(lab.world.cluster))
    lab.ask(patch(NODE1, NODE2, repair_wait=wait, failback=wait is RepairWait.BEFORE_FAILBACK))
    while plan_of(lab).present is not None:
        run.step(lab.world, Silent())
        assert all(lun.up for lun in lab.world.cluster.luns.values())
    assert plan_of(lab).state is PlanState.COMPLETED


def test_a_node_is_not_restarted_if_another_has_failed_while_it_installed() -> None:
    lab = Lab(pool_record(3, vms=3))
    lab.ask(patch())
    until_step(lab, INSTALLING)
    lab.ask(CrashNode(NODE3))
    lab.until_quiet()
    assert plan_of(lab).message.startswith(f"Can't restart {lab.world.cluster.nodes[NODE1].name}. ")
    assert "node-restarts" not in lab.codes


@pytest.mark.parametrize(("choice", "state"), [(Unmovable.SHUT_DOWN, VmState.OFF), (Unmovable.SAVE, VmState.SAVED)])
@pytest.mark.parametrize("why", ["owners", "room"])
def test_a_vm_that_cannot_move_is_stopped_for_the_turn_of_its_node(choice: Unmovable, state: VmState, why: str) -> None:
    full = (guest(0, gigabytes=20), guest(1, owner=1, gigabytes=20), guest(2, owner=2, gigabytes=20))
    lab = lab_of(*((bound(),) if why == "owners" else full), guest(1 if why == "owners" else 3, gigabytes=1))
    before = vm_locations(lab)
    assert played(lab.fork(), patch(NODE1)).state is PlanState.FAILED
    lab.ask(patch(NODE1, unmovable=choice))
    until_step(lab, RESTARTING)
    assert lab.vm.state is state
    while plan_of(lab).present is not None:
        lab.api.step()
    plan = plan_of(lab)
    assert (plan.state, plan.turns[0].stopped, len(plan.turns[0].moved)) == (PlanState.COMPLETED, (VM,), 1)
    assert (vm_locations(lab), plan.resting) == (before, ())


@pytest.mark.parametrize(
    ("vm", "words"),
    [
        (bound(), "its only possible owner"),
        (replace(guest(), priority=Priority.LOW), "its priority is so low that a drain quick-migrates it"),
        (replace(guest(), move_type=MoveType.QUICK), "its move type"),
        (replace(guest(), highly_available=False), "it isn't clustered"),
        (guest(gigabytes=28), "of memory available"),
    ],
)
def test_the_plan_stops_rather_than_interrupt_a_protected_vm(vm: VirtualMachine, words: str) -> None:
    lab = lab_of(vm, guest(1, owner=1, gigabytes=4), guest(2, owner=2, gigabytes=4))
    plan = played(lab, patch(unmovable=Unmovable.SHUT_DOWN, protected=(VM,)))
    assert [turn.outcome for turn in plan.turns] == [NodeOutcome.FAILED, NodeOutcome.PENDING, NodeOutcome.PENDING]
    assert plan.message.startswith("VM00 must not be interrupted")
    assert words in plan.message
    assert (lab.sink.tasks, node_states(lab)) == ([], [NodeState.UP] * 3)


def test_a_protected_vm_is_not_quick_migrated_when_live_migration_is_impossible() -> None:
    lab = lab_of()
    first = next(iter(lab.world.cluster.networks))
    lab.ask(SetMigrationSettings(networks=(first,)))
    lab.ask(CutLink(NODE1, first))
    other = lab.fork()
    played(other, patch(NODE1, restarts=False))
    assert TaskKind.QUICK_MIGRATION in {task.kind for task in other.sink.tasks}
    assert played(lab, patch(NODE1, restarts=False, protected=(VM,))).state is PlanState.FAILED
    assert TaskKind.QUICK_MIGRATION not in {task.kind for task in lab.sink.tasks}


def test_a_protected_vm_of_low_priority_moves_live_with_another_threshold() -> None:
    lab = lab_of(replace(guest(), priority=Priority.LOW))
    assert "protected" in {one.code for one in patch(protected=(VM,)).check(lab.world.cluster)}
    lab.ask(SetMigrationSettings(move_type_threshold=0))
    assert played(lab, patch(NODE1, protected=(VM,))).state is PlanState.COMPLETED
    assert {task.kind for task in lab.sink.tasks} == {TaskKind.LIVE_MIGRATION}


@pytest.mark.parametrize(
    ("choices", "seconds"),
    [({}, 2_700), ({"restart_timeout_seconds": 900.0}, 900), ({"restart_seconds": 3_600.0}, 4_500)],
)
def test_the_plan_and_its_powershell_wait_equally_long_for_a_node(choices: dict[str, Any], seconds: int) -> None:
    lab = lab_of(bound(0, owner=1), guest(1, owner=1))
    request = patch(stays_down=(NODE2,), unmovable=Unmovable.SHUT_DOWN, **choices)
    assert f"-Timeout {seconds} " in request.statements(lab.world.cluster)
    plan = played(lab, request)
    assert [turn.outcome for turn in plan.turns] == [NodeOutcome.DONE, NodeOutcome.NOT_BACK, NodeOutcome.PENDING]
    assert (plan.state, plan.turns[1].seconds_of(RESTARTING)) == (PlanState.FAILED, seconds)
    assert plan.message.startswith("NODE2 wasn't back ")
    assert [state for _, state in vm_locations(lab)] == [VmState.OFF, RUNNING]
    assert lab.vm.pending == "VM00 was stopped for maintenance, and starts when NODE2 is up"
    lab.ask(PowerOnNode(NODE2))
    lab.until(lab.seconds + 600.0)
    assert (vm_locations(lab)[0], node_states(lab)[1]) == ((1, RUNNING), NodeState.UP)


def test_the_plan_ends_if_another_node_of_the_pool_fails_during_a_restart() -> None:
    lab = Lab(pool_record(4, vms=4))
    plan = played(lab, patch(repair_wait=RepairWait.BEFORE_FAILBACK, also_fails=(NODE1, NODE3)))
    assert (plan.state, plan.done) == (PlanState.FAILED, ())
    assert node_states(lab)[:3] == [NodeState.UP, NodeState.UP, NodeState.DOWN]


def test_a_node_is_not_restarted_under_a_vm_that_was_started_on_it() -> None:
    lab = lab_of(replace(guest(state=VmState.OFF), possible_owners=(NODE1,)))
    lab.ask(patch())
    until_step(lab, INSTALLING)
    lab.ask(StartVm(VM))
    lab.until_quiet()
    assert plan_of(lab).message == "Can't restart NODE1 because VM00 was started on it after its drain."
    assert lab.vm.state is RUNNING


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(32))
def test_after_cancel_or_a_failure_in_any_step_the_plan_ends_and_everything_comes_back(seed: int) -> None:
    random, has_pool = Random(seed), seed % 4 == 0
    vms = (bound(), replace(guest(1, owner=1, gigabytes=1), highly_available=False))
    lab = Lab(pool_record(4, vms=4)) if has_pool else lab_of(*vms, *(guest(n, n % 5, 1) for n in range(2, 8)), nodes=5)
    request = random.choice([PatchNodes] if has_pool else [PatchNodes, UpgradeNodes])(
        (NODE1, NODE2, NODE3),
        install_seconds=random.choice([0.0, 60.0, 60.0]),
        restart_seconds=200.0,
        spread=0.5,
        at_once=1 if has_pool else 2,
        repair_wait=random.choice(list(RepairWait)),
        unmovable=random.choice([Unmovable.SAVE, Unmovable.SHUT_DOWN]),
        restart_timeout_seconds=600.0,
    )
    undisturbed = played(lab.fork(), request)
    assert undisturbed.state is PlanState.COMPLETED
    step = random.choice([step for turn in undisturbed.turns for step in turn.steps])
    lab.ask(request)
    run.advance_to(lab.world, random.randrange(step.began_ns, max(step.ended_ns or 0, step.began_ns + 1)), lab.sink)
    node = random.choice([*plan_of(lab).batch, NodeId(3)])
    fault = random.choice([CrashNode(node), CrashNode(node), ResumeNode(node), CancelMaintenance()])
    run.apply(lab.world, fault, lab.sink)
    copy = restore(snapshot(lab.world))
    lab.until(lab.seconds + 4_000.0)
    run.advance_to(copy, lab.world.now_ns, Silent())
    plan = plan_of(lab)
    assert plan == copy.cluster.maintenance
    assert plan.state is not PlanState.RUNNING
    assert all(turn.outcome is not NodeOutcome.RUNNING and turn.step is None for turn in plan.turns)
    assert tuple(turn.node for turn in plan.turns if turn.outcome is NodeOutcome.DONE) == plan.done
    run.apply(lab.world, PowerOnNode(node), lab.sink)
    run.advance_to(lab.world, lab.world.now_ns + 1_000 * NANOSECONDS, lab.sink)
    assert set(node_states(lab)) == {NodeState.UP}
    assert {state for _, state in vm_locations(lab)} == {RUNNING}
    assert not list(inconsistencies(lab.world.cluster.record()))
