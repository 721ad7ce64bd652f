"""Background analyses report results as they arrive, cancel quickly, and give the same results anywhere."""

import multiprocessing
import os
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ProcessPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.capacity import CapacityQuestion
from hvgui.cluster.results.what_if import WhatIfOutcome, WhatIfReport
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import World
from hvgui.exchange.building.generated import generate_cluster
from hvgui.lab.messages.errors import LabError
from hvgui.lab.running.session import Session
from hvgui.lab.what_if import background
from hvgui.lab.what_if.analysis import cases_of, run_study
from hvgui.lab.what_if.background import Study, StudyRunner
from hvgui.lab.workers import process_pool
from hvgui.requests.nodes.failures import CrashNode

PATIENCE_SECONDS = 60.0


@pytest.fixture
def record() -> ClusterRecord:
    return generate_cluster(4, 24, PROFILES["2022"])


@pytest.fixture
def session(record: ClusterRecord, tmp_path: Path) -> Iterator[Session]:
    made = Session.new(record, seed=3, path=tmp_path / "lab.hvlab")
    made.start()
    yield made
    made.close()


def until(is_so: Callable[[], Any]) -> None:
    give_up, pause = time.monotonic() + PATIENCE_SECONDS, threading.Event()
    while not is_so():
        assert time.monotonic() < give_up
        pause.wait(0.005)


def all_of(cluster: Cluster) -> Any:
    return cases_of(cluster, 2)


def seen(world: World) -> Future[World]:
    future: Future[World] = Future()
    future.set_result(world)
    return future


@pytest.fixture
def held(monkeypatch: pytest.MonkeyPatch) -> None:
    """A study takes three results and then waits until it's canceled, however quick its workers are."""
    take = Study.take

    def take_and_wait(study: Study, number: int, outcome: WhatIfOutcome) -> None:
        take(study, number, outcome)
        until(lambda: study.done < 3 or study.is_called_off)

    monkeypatch.setattr(Study, "take", take_and_wait)


@pytest.mark.slow
def test_session_study_matches_a_standalone_study(session: Session, record: ClusterRecord) -> None:
    cases = all_of(Cluster(record))
    running = session.study(cases)
    report = running.answer.result(PATIENCE_SECONDS)
    assert report == run_study(new_world(record, 3), cases)
    assert report.is_complete
    news = running.news()
    assert len(news) == running.done == len(cases)
    assert sorted(news, key=lambda one: cases.index(one.case)) == list(report.outcomes)
    assert running.news() == ()


@pytest.mark.slow
@pytest.mark.parametrize(("lent_runs", "own_pools"), [(100, 0), (2, 1)])
def test_first_trials_wait_for_no_process_to_start(
    session: Session, record: ClusterRecord, monkeypatch: pytest.MonkeyPatch, lent_runs: int, own_pools: int
) -> None:
    done_before_start: list[int] = []
    run_trials = background._run_trials

    def start_processes(world: World, data: bytes, study: Study, workers: int) -> None:
        done_before_start.append(study.done)
        run_trials(world, data, study, workers)

    monkeypatch.setattr(background, "_run_trials", start_processes)
    monkeypatch.setattr("hvgui.lab.forecasts.forecast_pool._MAX_LENT_VMS", lent_runs * len(record.vms))
    session.room_left().result(PATIENCE_SECONDS)
    cases = cases_of(Cluster(record))
    assert session.study(cases).answer.result(PATIENCE_SECONDS) == run_study(new_world(record, 3), cases)
    assert done_before_start == [lent_runs] * own_pools


@pytest.mark.slow
def test_lab_keeps_running_and_the_study_reports_its_moment(session: Session, record: ClusterRecord) -> None:
    session.set_speed(500.0)
    session.play()
    clock: list[int] = []

    def goes_on() -> bool:
        clock.extend(frame.time_ns for frame in session.drain())
        return bool(clock) and clock[-1] > 60 * 10**9

    until(goes_on)
    running = session.study(all_of(Cluster(record)))
    report = running.answer.result(PATIENCE_SECONDS)
    assert running.time_ns == report.time_ns > 60 * 10**9
    asked_at, clock[:] = clock[-1], []
    until(lambda: goes_on() and clock[-1] > asked_at + 10**9)
    assert report.is_complete


@pytest.mark.slow
@pytest.mark.usefixtures("held")
@pytest.mark.parametrize("has_forecast_process", [False, True])
def test_cancel_returns_partial_results(session: Session, record: ClusterRecord, has_forecast_process: bool) -> None:
    if has_forecast_process:
        session.room_left().result(PATIENCE_SECONDS)
    cases = cases_of(Cluster(record), 2)
    running = session.study(cases)
    until(lambda: running.done >= 3)
    running.cancel()
    report = running.answer.result(PATIENCE_SECONDS)
    assert 3 == len(report.outcomes) < len(cases)
    assert not report.is_complete
    assert report.survives == 0
    expected = {
        one.case: one for one in run_study(new_world(record, 3), [one.case for one in report.outcomes]).outcomes
    }
    assert all(expected[one.case] == one for one in report.outcomes)
    session.close()
    assert not [child for child in multiprocessing.active_children() if child.is_alive()]


@pytest.mark.slow
@pytest.mark.usefixtures("held")
def test_workers_abandon_their_current_trial(record: ClusterRecord, monkeypatch: pytest.MonkeyPatch) -> None:
    """Workers check a shared flag, which is set when the analysis is canceled."""
    workers: list[Any] = []

    class Watched(ProcessPoolExecutor):
        def __init__(self, *args: Any, initargs: tuple[Any, ...], **named: Any) -> None:
            workers.append(initargs[0])
            super().__init__(*args, initargs=initargs, **named)

    monkeypatch.setattr(process_pool, "ProcessPoolExecutor", Watched)
    world = new_world(record, 3)
    beside = StudyRunner()
    running = beside.begin(seen(world.fork()), cases_of(world.cluster, 2))
    until(lambda: running.done >= 1)
    assert not workers[0].stop.value
    running.cancel()
    beside.close()
    assert workers[0].stop.value
    monkeypatch.setattr(process_pool._current, "worker", workers[0])
    with pytest.raises(background.StudyCanceledError):
        background._timed_trial(cases_of(world.cluster)[0])


@pytest.mark.slow
def test_newer_study_cancels_the_previous_one(session: Session, record: ClusterRecord) -> None:
    cases = all_of(Cluster(record))
    first, second = session.study(cases), session.study(cases[:2])
    assert second.answer.result(PATIENCE_SECONDS).is_complete
    assert first.is_called_off
    assert len(first.answer.result(PATIENCE_SECONDS).outcomes) <= len(cases)


class NoProcesses(ProcessPoolExecutor):
    def __init__(self, *_: object, **__: object) -> None:
        raise OSError("no more processes")


@pytest.mark.slow
def test_thread_fallback_gives_the_same_result(record: ClusterRecord, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(process_pool, "ProcessPoolExecutor", NoProcesses)
    world, cases = new_world(record, 3), all_of(Cluster(record))
    beside = StudyRunner()
    report = beside.begin(seen(world.fork()), cases).answer.result(PATIENCE_SECONDS)
    assert report == run_study(world, cases)
    beside.close()


@pytest.mark.usefixtures("held")
def test_closing_cancels_a_study_in_a_thread(record: ClusterRecord, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(process_pool, "ProcessPoolExecutor", NoProcesses)
    world = new_world(record, 1)
    beside = StudyRunner()
    running = beside.begin(seen(world), all_of(world.cluster))
    until(lambda: running.done >= 1)
    beside.close()
    assert not running.answer.result(0).is_complete


@pytest.mark.slow
@pytest.mark.skipif(os.name != "posix", reason="a process is killed")
def test_killed_worker_loses_no_result(monkeypatch: pytest.MonkeyPatch) -> None:
    world = new_world(generate_cluster(6, 40, PROFILES["2022"]), 3)
    cases = cases_of(world.cluster, 2)
    taken: list[int] = []
    take = Study.take

    def kills(one: Study, number: int, outcome: WhatIfOutcome) -> None:
        take(one, number, outcome)
        taken.append(number)
        if len(taken) == 3:
            multiprocessing.active_children()[0].kill()

    monkeypatch.setattr(Study, "take", kills)
    beside = StudyRunner(workers=2)
    running = beside.begin(seen(world.fork()), cases)
    report = running.answer.result(PATIENCE_SECONDS)
    assert report == run_study(world, cases)
    assert sorted(taken) == list(range(len(cases)))
    beside.close()


@pytest.mark.slow
@pytest.mark.usefixtures("held")
def test_lab_is_closed_during_a_study(session: Session, record: ClusterRecord) -> None:
    running = session.study(cases_of(Cluster(record), 2))
    until(lambda: running.done >= 1)
    session.close()
    assert not running.answer.result(0).is_complete
    late = session.study(cases_of(Cluster(record)))
    with pytest.raises(LabError, match="closed"):
        late.answer.result(0)


@pytest.mark.slow
def test_study_of_a_past_moment(session: Session, record: ClusterRecord) -> None:
    """A past state and a read-only lab can be analyzed too."""
    cases = cases_of(Cluster(record))
    assert session.rehearse(30 * 10**9, [CrashNode(NodeId(0))]).result(PATIENCE_SECONDS).accepted
    now = session.study(cases).answer.result(PATIENCE_SECONDS)
    assert now.outcomes[0].refused
    reader = Session.open(session.path)
    reader.start()
    assert reader.is_read_only
    read: WhatIfReport = reader.study(cases, VmId(1)).answer.result(PATIENCE_SECONDS)
    assert read.outcomes[0].refused
    assert read.room is not None
    assert read.room.like == 1
    reader.close()
    session.look_at(0).result(PATIENCE_SECONDS)
    past = session.study(cases).answer.result(PATIENCE_SECONDS)
    assert past == run_study(new_world(record, 3), cases)


def test_remaining_capacity_can_be_requested_alone(session: Session, record: ClusterRecord) -> None:
    vm = next(iter(Cluster(record).vms))
    room = session.room_left(vm).result(PATIENCE_SECONDS)
    assert room == run_study(new_world(record, 3), (), like=vm).room
    assert room is not None
    assert room.why
    assert session.room_left(VmId(9999)).result(PATIENCE_SECONDS) is None
    assert session.capacity(CapacityQuestion(vm)).result(PATIENCE_SECONDS).room.vms == room.covered
