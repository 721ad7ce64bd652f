"""A guessed blackout has the same range in a forecast, in the answer on many migrations, and in their rows."""

from pathlib import Path
from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import LONG_BLACKOUT_SECONDS
from hvgui.cluster.rules.blackout import harm_of_moves
from hvgui.cluster.rules.measurements.time_ranges import MIGRATION_FACTOR
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.new_world import new_world
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.labels.nodes import what_was_interrupted
from hvgui.gui.moves.move import MoveCourse, VmMove
from hvgui.gui.moves.rows import row_of
from hvgui.gui.moves.sentences import with_moves
from hvgui.lab.forecasts.forecast import forecast
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.verdicts.vm_statements import lost_clients
from tests.harness.inventories.barely_read import barely_read_record
from tests.harness.request_cases.disk_cases import Grove


@pytest.mark.slow
def test_a_guessed_blackout_is_told_up_to_its_slow_end(tmp_path):
    grove = Grove(tmp_path)
    cluster = grove.cluster
    vm = grove.vm("ERP")
    task = next(task for task in forecast(grove.lab.world, DrainNode(vm.owner)).tasks if task.vm == vm.id)

    def answers(blackout_seconds):
        result = replace(task.result, blackout_seconds=blackout_seconds, connections_lost=0, streams_stalled=0)
        slow = replace(task, result=result)
        move = VmMove(vm.id, vm.name, vm.memory_bytes, task.target, MoveCourse.of_task(slow))
        job = SimpleNamespace(cluster=cluster, phase=JobPhase.DRAFTING, backend=SimpleNamespace(is_simulated=True))
        job.harm = lambda: harm_of_moves(cluster, [slow])
        brief = with_moves(Brief("It can be drained", Rating.GOOD), [move], job)
        texts = [brief.summary] if brief.rating is Rating.WARNING else []
        return texts + [statement.forecast for statement in lost_clients(cluster, [slow])]

    in_dialog, in_forecast = answers(11.9)
    assert in_dialog == in_forecast.replace(": the", ". The")
    assert int(in_dialog.split()[-2]) >= 11.9 * MIGRATION_FACTOR
    assert "may notice" in answers(0.9 * LONG_BLACKOUT_SECONDS)[0]
    assert not answers(0.1)


@pytest.mark.slow
@pytest.mark.parametrize(("timeouts", "words"), [(1.1, "connections may be lost"), (3.0, "connections lost")])
def test_row_only_says_that_connections_are_lost_if_the_fast_end_loses_them(tmp_path, timeouts, words):
    grove = Grove(tmp_path)
    cluster = grove.cluster
    vm = grove.vm("ERP")
    task = next(task for task in forecast(grove.lab.world, DrainNode(vm.owner)).tasks if task.vm == vm.id)
    result = replace(task.result, blackout_seconds=timeouts * cluster.profile.tcp_timeout_seconds, connections_lost=5)
    course = MoveCourse.of_task(replace(task, result=result))
    move = VmMove(vm.id, vm.name, vm.memory_bytes, task.target, course)
    job = SimpleNamespace(cluster=cluster, backend=SimpleNamespace(is_simulated=True), phase=JobPhase.DRAFTING)
    assert row_of(move, job, now_ns=0).tip.endswith(words)


def test_result_of_a_night_names_whose_clients_noticed_and_for_how_long(tmp_path: Path) -> None:
    world = new_world(barely_read_record(tmp_path))
    tasks = forecast(world, LiveMigrate(VmId(1), NodeId(2)), runs=1).tasks
    assert list(what_was_interrupted(world.cluster, tasks)) == ["Clients of SQL01 noticed a blackout of up to 12 s."]
