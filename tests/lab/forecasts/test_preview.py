"""A preview matches what then happens in the lab."""

import itertools

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import MemoryRegion, MemorySettings
from hvgui.cluster.results.assessment import Aspect, Assessment, Statement
from hvgui.cluster.results.harm import INTERRUPTS
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine import run
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder
from hvgui.lab.forecasts import further_runs
from hvgui.lab.forecasts.forecast import forecast
from hvgui.lab.forecasts.preview import PreviewQuestion, preview
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm
from hvgui.requests.vms.memory_and_processors import SetMemory, processors_of
from tests.harness.clusters.small_cluster import small_record
from tests.harness.engine.engine_world import NODE2, VM, guest, lab_record
from tests.harness.engine.memory_labs import TODAY, dynamic_guest

RECEIVED, NO_SUCH_VM = ("node_received_bytes_per_second", NODE2), ("vm_memory_bytes", 99)
MIGRATION = LiveMigrate(VM, NODE2)


def test_preview_matches_the_actual_values_and_duration():
    world = new_world(lab_record(guest(gigabytes=8)), 1)
    found = preview(world.fork(), PreviewQuestion((MIGRATION,), (RECEIVED, NO_SUCH_VM), (VM,)))
    told, values = Recorder(), []
    run.apply(world, MIGRATION, told)
    for second in found.seconds[1:]:
        run.advance_to(world, round(second * 1e9), told)
        values.append(metrics_sample(world).node_received_bytes_per_second[NODE2])
    assert max(values) > 1e8
    assert found.values[RECEIVED][1:].tolist() == values
    assert not found.values[NO_SUCH_VM].any()
    assert found.tasks == tuple(told.tasks)
    assert found.duration_seconds == pytest.approx(told.tasks[0].ended_ns / 1e9)
    assert [vm.owner for vm in found.vms] == [NODE2]


@pytest.mark.slow
def test_long_preview_keeps_few_points_from_beginning_to_end():
    found = preview(new_world(lab_record(guest()), 1), PreviewQuestion((), (RECEIVED,), min_seconds=1500))
    assert len(found.seconds) <= 600
    assert found.seconds[0] == 0
    assert found.seconds[-1] >= 1496
    assert np.diff(found.seconds).max() <= 4


def test_preview_has_no_duration_when_its_time_runs_out():
    question = PreviewQuestion((MIGRATION,), (RECEIVED,))
    found = preview(new_world(lab_record(guest()), 1), question, clock=itertools.count().__next__)
    assert found.duration_seconds is None


def test_preview_of_a_refused_request_says_why():
    found = preview(new_world(lab_record(guest()), 1), PreviewQuestion((LiveMigrate(VmId(7), NODE2),), (RECEIVED,)))
    assert found.refusals
    assert not len(found.values[RECEIVED])


def test_later_requests_are_made_when_the_first_ones_are_complete():
    world, memory = new_world(lab_record(guest(gigabytes=2)), 1), ("vm_memory_bytes", VM)
    change = SetMemory(VM, MemorySettings(3 * GIB))
    found = preview(world.fork(), PreviewQuestion((ShutDownVm(VM),), (memory,), then=(change, StartVm(VM))))
    timings = world.cluster.profile.timings
    assert found.duration_seconds == pytest.approx(timings.shutdown_seconds + timings.boot_seconds, abs=2)
    assert found.values[memory][[0, -1]].tolist() == [2 * GIB, 3 * GIB]
    assert preview(world, PreviewQuestion((), (memory,), then=(StartVm(VM),))).refusals


def test_preview_of_memory_has_the_values_of_whole_samples_without_taking_any(monkeypatch):
    world = new_world(small_record((dynamic_guest(0, 500, noise=0.03, owner=1),), 2, TODAY))
    of_vm = ("vm_memory_bytes", "vm_memory_demand_bytes", "vm_memory_balloon_bytes", "vm_owner_node")
    metrics = (("node_memory_bytes", 1), *((name, 0) for name in of_vm))
    monkeypatch.delattr("hvgui.lab.forecasts.preview.metrics_sample")
    found = preview(world.fork(), PreviewQuestion((), metrics, min_seconds=10))
    run.advance_to(world, round(found.seconds[-1] * 1e9), Recorder())
    sample = metrics_sample(world)
    for name, row in metrics:
        assert found.values[name, row][-1] == getattr(sample, name)[row] > 0, name


@pytest.mark.parametrize(("change", "rating"), [(True, Rating.WARNING), (False, Rating.GOOD)])
def test_restart_is_only_harm_as_the_price_of_a_change(change: bool, rating: Rating):
    world = new_world(lab_record(guest()), 1)
    compatible = replace(processors_of(world.cluster.vms[VM]), compatibility=True)
    then = (compatible, StartVm(VM)) if change else (StartVm(VM),)
    harm = preview(world, PreviewQuestion((ShutDownVm(VM),), (RECEIVED,), then=then)).harm
    assert harm.rating is rating
    assert [reason.code for reason in harm.interruptions] == [INTERRUPTS] * change


def test_single_migration_has_the_ranges_and_the_harm_of_its_forecast():
    world = new_world(lab_record(guest(regions=(MemoryRegion("heap", 2 * GIB, 1e9),))), 1)
    told = forecast(world, MIGRATION)
    found = preview(world.fork(), PreviewQuestion((MIGRATION,), (RECEIVED,)))
    assert told.harm.vms
    assert found.harm == told.harm
    assert found.forecast.blackout_seconds == told.blackout_seconds
    assert found.forecast.duration_seconds == told.duration_seconds


def test_loss_in_a_further_run_is_harm_in_the_dialog_and_in_python(monkeypatch: pytest.MonkeyPatch):
    run_to_end = further_runs._run_to_end

    def lose_connections(*arguments):
        task = run_to_end(*arguments)
        return replace(task, result=replace(task.result, connections_lost=3))

    monkeypatch.setattr(further_runs, "_run_to_end", lose_connections)
    world = new_world(lab_record(guest()), 1)
    found = preview(world.fork(), PreviewQuestion((MIGRATION,), (RECEIVED,)))
    assert found.tasks[0].result.connections_lost == 0
    assert [entry.loses_connections for entry in found.harm.vms] == [True]
    assert found.harm == forecast(world, MIGRATION).harm


def test_sketch_has_no_ranges_and_no_harm():
    found = preview(new_world(lab_record(guest()), 1), PreviewQuestion((MIGRATION,), (RECEIVED,), is_sketch=True))
    assert (found.is_sketch, found.forecast, found.harm) == (True, None, None)


def test_sketch_that_takes_over_a_judgment_has_what_gets_worse():
    world = new_world(lab_record(guest()), 1)
    whole = preview(world.fork(), PreviewQuestion((MIGRATION,), (RECEIVED,)))
    broken = Statement(Aspect.RULES, Rating.WARNING, "", "", "WEB and SQL will share a node.", "Apart")
    whole = replace(whole, consequences=Assessment((broken,)))
    sketch = preview(world.fork(), PreviewQuestion((MIGRATION,), (RECEIVED,), is_sketch=True))

    judged = sketch.with_judgment_of(whole)

    assert (judged.is_sketch, judged.harm, judged.forecast) == (False, whole.harm, whole.forecast)
    assert judged.consequences == Assessment((broken,))
