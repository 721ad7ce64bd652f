"""A forecast is what the lab does with the plan's requests, wherever it's calculated, and it changes nothing."""

import multiprocessing
import os
import re
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.records.settings import PlanState
from hvgui.cluster.releases.profiles import PROFILES, Transport
from hvgui.cluster.results.maintenance_plan import RUNS, MaintenanceChoices, MaintenanceForecast, Stage
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Silent, World
from hvgui.exchange.building.generated import generate_cluster
from hvgui.exchange.building.samples import sample
from hvgui.lab.maintenance.background import PlanInProgress, PlanRunner
from hvgui.lab.maintenance.choices import PlanError, node_nights, requests_of
from hvgui.lab.maintenance.night_harm import judge_plan
from hvgui.lab.maintenance.planning import PlanCanceledError, Planner, plan_maintenance
from hvgui.lab.messages.errors import LabError
from hvgui.lab.running.session import Session
from hvgui.lab.workers import process_pool
from tests.harness.clusters.small_cluster import small_record
from tests.harness.engine.engine_world import guest

PATIENCE_SECONDS = 120.0
SOON = MaintenanceChoices(start_ns=10 * MINUTE_NS)
TINY = small_record((guest(0, 0), guest(1, 1)), 3, PROFILES["2022"])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "seed", "values"),
    [
        ("article-lab", 1, {}),
        ("small-business", 2, {"moves_back": False, "start_ns": 611 * MINUTE_NS + 12_345}),
        ("todays-business", 3, {"transport": Transport.SMB, "simultaneous_migrations": 4, "live_migrates_all": True}),
        ("hyperconverged", 4, {"waits_for_repair": False, "nodes": (3, 0)}),
        ("generated", 5, {"nodes_at_once": 2}),
        ("generated", 6, {"is_upgrade": True}),
    ],
)
def test_lab_does_what_was_forecast(name: str, seed: int, values: dict[str, Any]) -> None:
    world = new_world(generate_cluster(6, 18, PROFILES["2022"]) if name == "generated" else sample(name), seed)
    before = saved_world.snapshot(world)
    forecast = plan_maintenance(world, MaintenanceChoices(**values), stages=())
    assert saved_world.snapshot(world) == before
    assert forecast.night.is_completed

    requests = requests_of(world.cluster, forecast.choices)
    run.advance_to(world, forecast.start_ns, Silent())
    for request in requests:
        assert run.apply(world, request, Silent()).accepted
        run.advance_to(world, world.now_ns, Silent())
    run.advance_to(world, forecast.night.end_ns - 1, Silent())
    assert world.cluster.maintenance.present is not None
    run.advance_to(world, forecast.night.end_ns, Silent())
    assert world.cluster.maintenance.state is PlanState.COMPLETED
    assert {one.vm: one.last_node for one in forecast.night.vms} == {k: vm.owner for k, vm in world.cluster.vms.items()}
    assert [one.steps for one in node_nights(world.cluster, 0)] == [one.steps for one in forecast.night.nodes]


@pytest.mark.slow
def test_hyperconverged_keeps_its_volumes_online_at_every_second() -> None:
    world = new_world(sample("hyperconverged"), 1)
    forecast = plan_maintenance(world, stages=())
    assert forecast.fits_window
    assert forecast.night.offline_volumes == ()
    assert {tuple(one.step for one in node.steps) for node in forecast.night.nodes} == {tuple(NightStep)}
    fullest: list[float] = []

    class Watch(Silent):
        def tick(self, world: World) -> None:
            cluster = world.cluster
            assert all(lun.up for lun in cluster.luns.values())
            fullest.append(max(cluster.assigned_bytes_on(k) / n.memory_for_vms_bytes for k, n in cluster.nodes.items()))

    run.advance_to(world, forecast.start_ns, Silent())
    run.apply(world, *requests_of(world.cluster, forecast.choices), Watch())
    run.advance_to(world, forecast.night.end_ns, Watch())
    assert len(fullest) == (forecast.night.end_ns - forecast.start_ns) // NANOSECONDS
    assert forecast.night.fullest_share == pytest.approx(max(fullest), abs=0.005)
    assert forecast.night.fullest_share > fullest[0] + 0.05


@pytest.mark.slow
def test_defaults_come_near_a_published_run() -> None:
    """Cluster-Aware Updating took 151 minutes for 6 nodes with 135 VMs, on hardware that isn't known."""
    record = generate_cluster(6, 135, PROFILES["2022"], link_bytes_per_second=1.25e9)
    night = plan_maintenance(new_world(record, 1), stages=()).night
    assert night.seconds / 60 == pytest.approx(151, rel=0.15)
    assert 15 <= night.seconds / 60 / 6 <= 30


@pytest.mark.slow
def test_seeds_give_a_range_and_only_then_a_yes() -> None:
    first = plan_maintenance(new_world(TINY, 7), SOON, stages=())
    assert (first.answer, first.end_range_ns) == ("unknown", None)
    assert judge_plan(first, new_world(TINY).cluster).rating is Rating.UNKNOWN
    assert "the range of the end" in first.not_known
    forecast = plan_maintenance(new_world(TINY, 7), SOON, stages=(Stage.RANGE,))
    assert forecast.night == first.night
    assert forecast.answer == "yes"
    assert len({forecast.night.end_ns, *(one.end_ns for one in forecast.other_runs)}) == RUNS
    time = r"\d\d:\d\d"
    words = rf"Done at {time}, 4 h \d+ min before the window ends \({time} to {time} over 20 runs\)\."
    assert re.fullmatch(words, forecast.verdict)


def test_canceled_plan_keeps_its_results() -> None:
    world = new_world(TINY, 1)
    forecast = plan_maintenance(world, SOON, watch=lambda stage, done, _: stage is not Stage.RANGE or done < 3)
    assert (forecast.runs, forecast.is_complete, forecast.answer) == (4, False, "unknown")
    with pytest.raises(PlanCanceledError):
        plan_maintenance(world, SOON, watch=lambda *_: False)


@pytest.mark.slow
def test_executor_gives_the_same_forecast() -> None:
    with ThreadPoolExecutor(1) as executor:
        mapped = plan_maintenance(new_world(TINY, 1), SOON, executor, runs=3)
    assert mapped == plan_maintenance(new_world(TINY, 1), SOON, runs=3)


# In the background


def seen(world: World) -> Future[World]:
    future: Future[World] = Future()
    future.set_result(world)
    return future


@pytest.fixture
def in_a_thread(monkeypatch: pytest.MonkeyPatch) -> Iterator[PlanRunner]:
    def no_processes(*_: object, **__: object) -> None:
        raise OSError("no more processes")

    refusing = type("NoProcesses", (), {"__init__": no_processes})
    monkeypatch.setattr(process_pool, "ProcessPoolExecutor", refusing)
    runner = PlanRunner(workers=2)
    yield runner
    runner.close()


@pytest.mark.slow
@pytest.mark.skipif(os.name != "posix", reason="a process is killed")
def test_session_plans_the_same_although_a_worker_is_killed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    expected, watch = plan_maintenance(new_world(TINY, 3), SOON), PlanInProgress._on_progress

    def kills(planning: PlanInProgress, stage: Stage, done: int, whole: int) -> bool:
        if (stage, done) == (Stage.RANGE, 5):
            for child in multiprocessing.active_children():
                child.kill()
        return watch(planning, stage, done, whole)

    monkeypatch.setattr(PlanInProgress, "_on_progress", kills)
    session = Session.new(TINY, seed=3, path=tmp_path / "lab.hvlab")
    try:
        session.start()
        session.room_left().result(PATIENCE_SECONDS)  # This starts the process that calculates the first result.
        planning = session.plan_maintenance(SOON)
        assert planning.answer.result(PATIENCE_SECONDS) == planning.forecast == expected
        assert planning.state == saved_world.snapshot(session._loop.world)
    finally:
        session.close()
    assert not multiprocessing.active_children()
    with pytest.raises(LabError, match="closed"):
        session.plan_maintenance(SOON).answer.result(0)


@pytest.mark.slow
def test_newer_plan_cancels_the_older_and_reuses_its_start(
    in_a_thread: PlanRunner, monkeypatch: pytest.MonkeyPatch
) -> None:
    starts: list[bytes] = []
    state_at_start, watch = Planner.state_at_start, PlanInProgress._on_progress
    newer: Future[PlanInProgress] = Future()
    other = MaintenanceChoices(start_ns=SOON.start_ns, install_seconds=60.0)

    def counts(planner: Planner, state: bytes) -> bytes:
        starts.append(state)
        return state_at_start(planner, state)

    def replaces(planning: PlanInProgress, stage: Stage, done: int, whole: int) -> bool:
        if (stage, done) == (Stage.RANGE, 2):
            if newer.done():
                planning.cancel()
            else:
                newer.set_result(in_a_thread.begin(seen(new_world(TINY, 1)), other))
        return watch(planning, stage, done, whole)

    monkeypatch.setattr(Planner, "state_at_start", counts)
    monkeypatch.setattr(PlanInProgress, "_on_progress", replaces)
    older = in_a_thread.begin(seen(new_world(TINY, 1)), SOON)
    first = older.answer.result(PATIENCE_SECONDS)
    second = newer.result(0).answer.result(PATIENCE_SECONDS)
    assert (older.is_called_off, first.runs, len(starts)) == (True, 3, 1)
    assert 0.0 < older.fraction < 1.0
    assert second.night.end_ns < first.night.end_ns
    in_a_thread.begin(seen(new_world(TINY, 2)), SOON).answer.result(PATIENCE_SECONDS)
    assert len(starts) == 2


@pytest.mark.slow
def test_first_run_tells_each_node_as_it_is_done(in_a_thread: PlanRunner, monkeypatch: pytest.MonkeyPatch) -> None:
    started: Future[PlanInProgress] = Future()
    told: list[tuple[str, float]] = []
    drawn: list[MaintenanceForecast] = []

    def looks(line: bytes) -> None:
        process_pool.share_news(line)
        planning = started.result(PATIENCE_SECONDS)
        # The thread that plans may not have noted this job yet.
        while not (planning._read_reports().endswith(line + b"\n") or planning.is_called_off):
            process_pool.between_steps()
        told.append(planning.activity())
        drawn.extend(filter(None, [planning.unfinished()]))

    monkeypatch.setattr("hvgui.lab.maintenance.planning.share_news", looks)
    started.set_result(in_a_thread.begin(seen(new_world(TINY, 1)), MaintenanceChoices()))
    night = started.result().answer.result(PATIENCE_SECONDS).night
    assert [words for words, _ in told[-3:]] == ["Simulating node 2 of 3", *["Simulating node 3 of 3"] * 2]
    assert told[0][0] == "Simulating the time until Sat 22:00"
    assert [share for _, share in told] == sorted({share for _, share in told})
    assert [[node.steps for node in one.night.nodes if node.steps] for one in drawn] == [
        [node.steps for node in night.nodes[:count]] for count in (1, 2, 3)
    ]
    assert not any(one.fits_window for one in drawn)


def test_mistake_reaches_the_caller(in_a_thread: PlanRunner) -> None:
    with pytest.raises(PlanError, match="Enter 1 to 3"):
        in_a_thread.begin(seen(new_world(TINY, 1)), MaintenanceChoices(nodes_at_once=9)).answer.result(PATIENCE_SECONDS)
