"""Plans that the window runs in a real session on random clusters: every step is possible."""

from __future__ import annotations

import tempfile
from pathlib import Path

import pytest
from hypothesis import HealthCheck, given, settings
from msgspec.structs import replace
from PySide6.QtCore import QObject

from hvgui.cluster.records.balancing import Policy
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.balance_plan import BalancePlan, PlannedMove
from hvgui.cluster.values.ids import NodeId, TaskId
from hvgui.engine.balancing.planner import Wish
from hvgui.engine.new_world import new_world
from hvgui.gui.features.balancing.optimize.plan_run import ExpectedCluster, MoveRun, PlanRun, PlanStatus, run_of
from hvgui.gui.model.bridge import Bridge
from hvgui.lab.forecasts.balancing import LoadBasis, plan_balance
from hvgui.lab.running.session import Session
from hvgui.requests.migration.live_migration import LiveMigrate
from random_clusters import SEEDS, random_cluster
from stand_in import StandInSession

_MAX_STEPS = 5_000
PATIENT = settings(max_examples=6, deadline=None, suppress_health_check=list(HealthCheck))


def _run_plan(record: ClusterRecord, wish: Wish, folder: Path) -> None:
    session = Session.new(record, seed=3, path=folder / "drawn.hvlab")
    bridge = Bridge(session)
    try:
        plan = plan_balance(new_world(record, 3), wish, LoadBasis.USUAL)
        run = PlanRun(bridge, plan, ExpectedCluster(bridge.cluster))
        run.run_all()
        for _ in range(_MAX_STEPS):
            while session.work():
                pass
            bridge.tick()
            if not run.is_under_way:
                break
            session.step()
        assert run.standing is PlanStatus.DONE, run.reason
        assert all(one.went_well for one in run.moves)
        for row in plan.nodes:
            assert len(bridge.cluster.vms_on(row.node)) == row.vms_after
        assert run.whats_changed() == ()
    finally:
        bridge.stop()
        session.close()
        bridge.deleteLater()


@pytest.mark.thorough
@PATIENT
@given(SEEDS)
def test_every_plan_step_is_possible_when_its_turn_comes(qapp: object, seed: int) -> None:
    policy = (Policy.SPREAD, Policy.PACK)[seed % 2]
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        _run_plan(random_cluster(seed), Wish(policy=policy), Path(folder))


class SignalRecorder(QObject):
    """Records the signals that a window would receive."""

    def __init__(self) -> None:
        super().__init__()
        self.heard: list[tuple[str, str]] = []

    def record_signal(self, words: str, tone: str) -> None:
        self.heard.append((words, tone))


def _started_run(bridge: Bridge, stand_in: StandInSession) -> PlanRun:
    """A plan of two rounds with one move in progress, in a lab without an engine."""
    running = [vm for vm in bridge.cluster.vms.values() if vm.state is VmState.RUNNING and vm.possible_owners is None]
    moves = tuple(
        PlannedMove(vm.id, vm.owner, NodeId((vm.owner + 1) % 3), number, 20.0, 0.1, vm.memory_bytes)
        for number, vm in enumerate(running[:2], start=1)
    )
    run = PlanRun(bridge, BalancePlan(Policy.SPREAD, moves, (), 1.0, 0.5, (), 40.0), ExpectedCluster(bridge.cluster))
    run.run_all()
    bridge.tick()
    assert [type(one) for one in stand_in.submitted] == [LiveMigrate]
    assert run.standing is PlanStatus.RUNNING
    return run


def _task_of(run: MoveRun) -> Task:
    """Supply the move's task, which the stand-in doesn't create."""
    move, run.task = run.move, TaskId(1)
    kind, state = TaskKind.LIVE_MIGRATION, TaskState.RUNNING
    return Task(TaskId(1), kind, move.vm, move.source, move.target, state, Phase.COPYING, 0)


def test_an_engine_that_stops_ends_the_plan(office_bridge: Bridge, stand_in: StandInSession) -> None:
    run, ear = _started_run(office_bridge, stand_in), SignalRecorder()
    run.rested.connect(ear.record_signal)
    stand_in.say(events=(Event(-1, 0, Level.ERROR, "engine-crash", "The engine has stopped."),))
    office_bridge.tick()
    assert (run.standing, run.reason) == (PlanStatus.FAILED, "The engine has stopped.")
    ((notice, tone),) = ear.heard
    assert notice.endswith("after 0 of 2 moves. The engine has stopped. Open Balance for a new plan.")
    assert tone == "warning"
    assert not run.can_go_on


def test_the_next_round_waits_for_the_last_move_of_the_one_before(
    office_bridge: Bridge, stand_in: StandInSession
) -> None:
    run = _started_run(office_bridge, stand_in)
    move = run.moves[0].move
    run.moves[0].task = TaskId(1)  # the stand-in provides none
    task = Task(
        TaskId(1), TaskKind.LIVE_MIGRATION, move.vm, move.source, move.target, TaskState.RUNNING, Phase.COPYING, 0
    )
    vm = office_bridge.cluster.vms[move.vm]
    stand_in.put(task, replace(vm, task=task.id))
    office_bridge.tick()
    assert run.round == 1
    stand_in.cluster.put(replace(vm, owner=move.target))
    stand_in.end(replace(task, state=TaskState.SUCCEEDED, phase=Phase.ENDED, ended_ns=0))
    office_bridge.tick()
    assert run.round == 2
    assert [one.vm for one in stand_in.submitted if isinstance(one, LiveMigrate)] == [one.move.vm for one in run.moves]


@pytest.mark.parametrize(("is_planned", "is_balanced"), [(False, True), (True, True), (False, False)])
def test_only_load_balancing_may_move_a_vm_in_mid_plan(
    office_bridge: Bridge, stand_in: StandInSession, *, is_planned: bool, is_balanced: bool
) -> None:
    run, vms = _started_run(office_bridge, stand_in), office_bridge.cluster.vms
    first, second = run.moves
    others = (vm for vm in vms.values() if vm.is_running and vm.id not in (first.vm, second.vm))
    moved = vms[second.move.vm] if is_planned else next(vm for vm in others if not vm.anti_affinity)
    task = _task_of(first)
    stand_in.put(task, replace(moved, owner=NodeId((moved.owner + 2) % 3)))
    if is_balanced:
        stand_in.say(events=(Event(-1, 0, Level.INFORMATION, "vm-balanced", "It moves.", vm=moved.id),))
    office_bridge.tick()
    stand_in.cluster.put(replace(vms[first.move.vm], owner=first.move.target))
    stand_in.end(replace(task, state=TaskState.SUCCEEDED, phase=Phase.ENDED, ended_ns=0))
    office_bridge.tick()
    if not is_balanced:
        assert (run.standing, len(stand_in.submitted)) == (PlanStatus.CHANGED, 1)
    elif is_planned:
        assert (run.standing, len(stand_in.submitted)) == (PlanStatus.DONE, 1)
        assert second.refused == f"Skipped: Load balancing has moved {moved.name}."
        assert run.reason.startswith("1 of 2 migrations were completed")
    else:
        assert (run.standing, len(stand_in.submitted)) == (PlanStatus.RUNNING, 2)


def test_failed_move_ends_the_plan(office_bridge: Bridge, stand_in: StandInSession) -> None:
    run = _started_run(office_bridge, stand_in)
    move = run.moves[0].move
    run.moves[0].task = TaskId(1)
    task = Task(
        TaskId(1), TaskKind.LIVE_MIGRATION, move.vm, move.source, move.target, TaskState.RUNNING, Phase.COPYING, 0
    )
    stand_in.put(task)
    office_bridge.tick()
    stand_in.end(replace(task, state=TaskState.FAILED, phase=Phase.ENDED, ended_ns=0, message="The link is cut."))
    office_bridge.tick()
    assert run.standing is PlanStatus.FAILED
    assert run.reason == f"{run.moves[0].name} wasn't migrated. The link is cut."
    run.run_all()
    office_bridge.tick()
    assert len(stand_in.submitted) == 1


def test_abandoned_run_is_released(office_bridge: Bridge, stand_in: StandInSession) -> None:
    run = _started_run(office_bridge, stand_in)
    assert run_of(office_bridge) is run
    run.leave()
    assert run_of(office_bridge) is None
    stand_in.say(events=(Event(-1, 0, Level.ERROR, "engine-crash", "The engine has stopped."),))
    office_bridge.tick()
    assert run.standing is PlanStatus.RUNNING
