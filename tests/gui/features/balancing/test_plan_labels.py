"""The table of a plan's moves, and the total duration of its rounds."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import MigrationResult, Phase, Task, TaskKind, TaskState
from hvgui.cluster.results.balance_plan import PlannedMove
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.gui.features.balancing.optimize.plan_labels import MOVE_FIELDS, MOVE_TABLE, look, status, taken_seconds
from hvgui.gui.features.balancing.optimize.plan_run import MoveRun
from hvgui.lab.forecasts.balancing import request_for_move
from small_cluster import small_record, small_vm

CLUSTER = Cluster(small_record((small_vm(0), small_vm(1)), nodes=3))
VIEW = SimpleNamespace(cluster=CLUSTER)


def _run(number: int, vm: int, *, on_the_way: bool = False) -> MoveRun:
    move = PlannedMove(VmId(vm), NodeId(0), NodeId(1), number, 20.0, 0.25, 4 * GIB, on_the_way)
    return MoveRun(name=f"VM{vm:02d}", request=request_for_move(move), vm=move.vm, move=move)


def _task(asked: int, ended: int, state: TaskState = TaskState.SUCCEEDED, message: str = "") -> Task:
    result = MigrationResult(float(ended - asked), 1, 0.5, 4 * GIB, converged=True)
    task = Task(TaskId(1), TaskKind.LIVE_MIGRATION, VmId(0), NodeId(0), NodeId(1), state, Phase.ENDED, 0, 0)
    asked_ns, ended_ns = asked * NANOSECONDS, ended * NANOSECONDS
    return replace(task, message=message, result=result, asked_ns=asked_ns, ended_ns=ended_ns)


def test_time_between_rounds_is_not_counted() -> None:
    runs = [_run(1, 0), _run(1, 1), _run(2, 0)]
    assert taken_seconds(runs) is None
    for run, (asked, ended) in zip(runs, ((0, 20), (1, 25), (9_000, 9_010)), strict=True):
        run.last = _task(asked, ended)
    assert taken_seconds(runs) == pytest.approx(25 + 10)


def test_move_is_shown_from_planned_to_finished() -> None:
    run = _run(1, 0, on_the_way=True)
    text = {column.id: column.written(VIEW, run) for column in MOVE_TABLE.columns}
    assert text["to"] == "NODE2 (temporary)"
    assert (text["seconds"], text["blackout"], text["took"], text["status"]) == ("20 s", "250 ms", "", "Planned")
    run.task = TaskId(1)
    assert status(run) == "Requested"
    run.last = replace(_task(0, 24), state=TaskState.RUNNING, phase=Phase.COPYING, result=None)
    assert status(run) == "Copying memory"
    run.last = _task(0, 24)
    assert [column.written(VIEW, run) for column in MOVE_TABLE.columns[-3:]] == ["24 s", "500 ms", "Succeeded"]
    assert look(run) == ("circle-check", "good")
    run.last = _task(0, 24, TaskState.FAILED, "NODE2 is down.")
    assert status(run) == "Failed: NODE2 is down."
    assert look(run)[1] == "bad"


def test_exported_values_are_plain_numbers() -> None:
    run = _run(2, 1)
    told = {name: field(CLUSTER, run) for name, field in MOVE_FIELDS.items()}
    assert (told["vm"], told["from"], told["to"], told["on_the_way"]) == ("VM01", "NODE1", "NODE2", "no")
    assert (told["memory_bytes"], told["seconds"], told["took_seconds"]) == (str(4 * GIB), "20.000", "")
