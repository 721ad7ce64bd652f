"""Forecasts match what happens, whether they run in a process or in a thread."""

import multiprocessing
import threading
from collections.abc import Callable
from concurrent.futures import Executor, Future, ProcessPoolExecutor, ThreadPoolExecutor
from concurrent.futures.process import BrokenProcessPool
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import StopRule
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Recorder, Silent, World
from hvgui.exchange.building.samples import sample
from hvgui.lab.forecasts.forecast import forecast, forecast_of
from hvgui.lab.forecasts.forecast_pool import ForecastPool
from hvgui.lab.forecasts.reduced_world import reduced_state
from hvgui.lab.messages.errors import LabError
from hvgui.lab.messages.frames import Forecast
from hvgui.lab.running.session import Session
from hvgui.lab.workers.pacing import DutyCycle
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm, cloned
from hvgui.requests.vms.lifecycle import PauseVm, ShutDownVm, TurnOffVm
from tests.harness.answers.slow_questions import endless_forecast
from tests.harness.engine.driven_lab import DrivenLab
from tests.harness.engine.storage_labs import busy_guest, storage_record

MIGRATE = LiveMigrate(VmId(0), NodeId(1))
PATIENCE_SECONDS = 30.0


class Inline(Executor):
    """Runs everything immediately, in the caller's thread."""

    def submit(self, fn: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Future[Any]:
        future: Future[Any] = Future()
        try:
            future.set_result(fn(*args, **kwargs))
        except Exception as error:  # noqa: BLE001 - as every executor does
            future.set_exception(error)
        return future


class Later(Executor):
    """Does nothing until told to."""

    def __init__(self) -> None:
        self.work: list[tuple[Future[Any], Callable[..., Any], tuple[Any, ...]]] = []

    def submit(self, fn: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Future[Any]:
        assert not kwargs
        self.work.append((Future(), fn, args))
        return self.work[-1][0]

    def do_one(self) -> None:
        future, fn, args = self.work.pop(0)
        future.set_result(fn(*args))


def seen(world: World, request: Request) -> Future[bytes]:
    """Return the world as a session's engine thread would provide it."""
    future: Future[bytes] = Future()
    future.set_result(reduced_state(world, request))
    return future


def what_happens(world: World, request: Request) -> Task:
    """Run the request and return the finished task."""
    told = Recorder()
    assert run.apply(world, request, told).accepted
    run.advance_to(world, world.now_ns + 3_600 * NANOSECONDS, told, lambda: bool(told.tasks))
    return told.tasks[0]


def at(record: ClusterRecord, seconds: float, seed: int = 4) -> World:
    world = new_world(record, seed)
    run.advance_to(world, round(seconds * NANOSECONDS), Silent())
    return world


@pytest.mark.parametrize("request_", [MIGRATE, QuickMigrate(VmId(0), NodeId(1))])
@pytest.mark.parametrize("seconds", [0.0, 17.25])
def test_forecast_matches_the_outcome(record: ClusterRecord, request_: Request, seconds: float) -> None:
    world = at(record, seconds)
    foretold = forecast_of(reduced_state(world, request_), request_)
    task = what_happens(world, request_)
    assert foretold.result == "succeeded"
    result = task.result
    assert result is not None
    assert foretold.duration_seconds is not None
    assert foretold.blackout_seconds is not None
    assert foretold.sent_bytes is not None
    assert foretold.passes is not None
    assert foretold.duration_seconds.middle == result.duration_seconds
    assert foretold.blackout_seconds.low <= result.blackout_seconds <= foretold.blackout_seconds.high
    assert foretold.blackout_seconds.middle == result.blackout_seconds
    assert foretold.sent_bytes.middle == result.sent_bytes
    assert foretold.passes.middle == result.passes
    assert foretold.streams_stalled == result.streams_stalled
    assert foretold.connections_lost == result.connections_lost
    assert foretold.tasks[0] == task


@pytest.mark.parametrize("seed", range(6))
def test_other_random_outcomes_stay_within_the_range(record: ClusterRecord, seed: int) -> None:
    """A forecast uses five random seeds and a margin. The result of a sixth is within its range."""
    foretold = forecast(at(record, 5.0), MIGRATE)
    result = what_happens(at(record, 5.0, seed=100 + seed), MIGRATE).result
    assert result is not None
    figures = (result.duration_seconds, result.blackout_seconds, float(result.sent_bytes))
    spans = (foretold.duration_seconds, foretold.blackout_seconds, foretold.sent_bytes)
    for figure, span in zip(figures, spans, strict=True):
        assert span is not None
        assert span.low <= figure <= span.high


@pytest.mark.slow(but=["live"])
@pytest.mark.parametrize(
    "request_",
    [MIGRATE, ShutDownVm(VmId(0)), PauseVm(VmId(0))],
    ids=["live", "shut-down", "pause"],
)
def test_skipping_quiet_seconds_changes_no_forecast(
    record: ClusterRecord, request_: Request, monkeypatch: pytest.MonkeyPatch
) -> None:
    world = at(record, 3.0)
    steps: list[None] = []

    def forecast_and_steps() -> tuple[Forecast, int]:
        steps.clear()
        return forecast(world, request_, runs=1, pause=lambda: steps.append(None), clock=lambda: 0.0), len(steps)

    skipping, fewer_steps = forecast_and_steps()
    monkeypatch.setattr("hvgui.lab.forecasts.sizes.vms.affects_whole_cluster", lambda _: True)
    each_second, all_steps = forecast_and_steps()
    assert skipping == each_second
    assert fewer_steps < all_steps


def test_a_guest_that_outruns_the_link_will_not_converge(hard_record: ClusterRecord) -> None:
    world = at(hard_record, 3.0)
    foretold = forecast_of(reduced_state(world, MIGRATE), MIGRATE)
    assert not foretold.converges
    assert foretold.message.startswith("Won't converge: ")
    assert "then a blackout of about 9." in foretold.message
    assert foretold.streams_stalled == 1
    result = what_happens(world, MIGRATE).result
    assert result is not None
    assert not result.converged
    assert foretold.blackout_seconds is not None
    assert foretold.blackout_seconds.low <= result.blackout_seconds <= foretold.blackout_seconds.high
    # A gigabyte over a gigabit's 117.7 MB/s.
    assert result.blackout_seconds == pytest.approx(1024**3 / 117.7e6, rel=0.05)


def test_endless_pass_rule_is_forecast_as_unfinished(hard_record: ClusterRecord) -> None:
    profile = hard_record.profile
    endless = replace(profile.pass_rule, stop=StopRule.THRESHOLD, max_passes=0, blackout_target_seconds=0.3)
    world = at(replace(hard_record, profile=replace(profile, pass_rule=endless)), 1.0)
    foretold = forecast(world, MIGRATE, horizon_seconds=600.0)
    assert foretold.result == "unfinished"
    assert not foretold.converges
    assert "won't finish within" in foretold.message


def test_forecast_of_a_refusal_includes_the_reason(record: ClusterRecord) -> None:
    request = LiveMigrate(VmId(0), NodeId(0))
    foretold = forecast(at(record, 1.0), request)
    assert foretold.result == "refused"
    assert foretold.problems == request.check(new_world(record).cluster)
    assert str(foretold.problems[0]) in foretold.message


def test_instant_request_takes_effect_immediately(record: ClusterRecord) -> None:
    foretold = forecast(at(record, 1.0), PauseVm(VmId(1)))
    assert foretold.result == "succeeded"
    assert foretold.duration_seconds is None
    assert foretold.message == "Will take effect immediately."


def test_shutdown_takes_time(record: ClusterRecord) -> None:
    foretold = forecast(at(record, 1.0), ShutDownVm(VmId(1)))
    assert foretold.result == "succeeded"
    assert foretold.duration_seconds is not None
    assert foretold.duration_seconds.middle > 1.0
    assert foretold.message.startswith("Will take about")


def test_forecast_shows_the_result_of_turning_off_a_migrating_vm(record: ClusterRecord) -> None:
    world = at(record, 1.0)
    run.apply(world, MIGRATE, Silent())
    run.advance_to(world, 8 * NANOSECONDS, Silent())
    foretold = forecast(world, PauseVm(VmId(1)))
    assert foretold.result == "succeeded"
    assert [task.vm for task in foretold.tasks] == [VmId(0)]
    assert forecast(world, TurnOffVm(VmId(0))).result == "refused"


def test_forecast_does_not_modify_its_world(record: ClusterRecord) -> None:
    world = at(record, 9.5)
    before = saved_world.snapshot(world)
    forecast(world, MIGRATE)
    reduced_state(world, MIGRATE)
    assert saved_world.snapshot(world) == before


def test_reduced_world_gives_the_same_forecast() -> None:
    """Only the VMs of two of 16 nodes are copied, and they get the same random load."""
    record = sample("r2-maximum")
    world = at(record, 12.0)
    vm = next(vm for vm in record.vms if not LiveMigrate(vm.id, NodeId(3)).check(world.cluster))
    request = LiveMigrate(vm.id, NodeId(3))
    data = reduced_state(world, request)
    assert len(data) < len(saved_world.snapshot(world)) / 4
    foretold = forecast_of(data, request)
    assert foretold.tasks[0] == what_happens(world, request)


@pytest.mark.slow
def test_unrelated_migration_is_left_out() -> None:
    """Two nodes that share nothing with ours are left out, along with their activity."""
    big = sample("r2-maximum")
    world = at(big, 2.0)

    def between(source: int, target: int) -> LiveMigrate:
        candidates = (LiveMigrate(vm.id, NodeId(target)) for vm in big.vms if vm.owner == source)
        return next(request for request in candidates if not request.check(world.cluster))

    ours, theirs, chained = between(0, 1), between(2, 3), between(1, 4)
    alone = len(reduced_state(world, ours))
    assert run.apply(world, theirs, Silent()).accepted
    assert len(reduced_state(world, ours)) < 1.1 * alone
    assert run.apply(world, chained, Silent()).accepted
    assert len(reduced_state(world, ours)) > 1.3 * alone
    queued = replace(ours, queue=True)
    foretold = forecast_of(reduced_state(world, queued), queued)
    assert {task.vm for task in foretold.tasks} <= {ours.vm, chained.vm}
    assert foretold.tasks[-1].vm == ours.vm
    told = Recorder()
    task = run.apply(world, queued, told).task
    run.advance_to(world, world.now_ns + 600 * NANOSECONDS, told)
    assert [one for one in told.tasks if one.id == task] == [foretold.tasks[-1]]


def test_the_newest_forecast_wins(record: ClusterRecord) -> None:
    later = Later()
    pool = ForecastPool(later)
    world = at(record, 1.0)
    first = pool.forecast(seen(world, MIGRATE), MIGRATE)
    second = pool.forecast(seen(world, MIGRATE), MIGRATE)
    third = pool.forecast(seen(world, MIGRATE), MIGRATE)
    assert len(later.work) == 1, "one is worked on at a time"
    assert second.cancelled()
    later.do_one()
    assert first.done()
    later.do_one()
    assert third.result(0).result == "succeeded"
    assert later.work == []
    pool.close()


def test_any_executor_works(record: ClusterRecord) -> None:
    pool = ForecastPool(Inline())
    found = pool.forecast(seen(at(record, 1.0), MIGRATE), MIGRATE).result(0)
    assert replace(found, seconds_of_work=0.0) == replace(forecast(at(record, 1.0), MIGRATE), seconds_of_work=0.0)
    pool.close()


def test_without_a_process_forecasts_come_from_a_thread(record: ClusterRecord, monkeypatch: pytest.MonkeyPatch) -> None:
    def no_process(*_: object, **__: object) -> Executor:
        raise OSError("no more processes")

    monkeypatch.setattr("hvgui.lab.workers.process_pool.ProcessPoolExecutor", no_process)
    pool = ForecastPool()
    found = pool.forecast(seen(at(record, 1.0), MIGRATE), MIGRATE).result(PATIENCE_SECONDS)
    assert found.result == "succeeded"
    assert isinstance(pool._workers._executor, ThreadPoolExecutor)
    pool.close()


def test_forecast_in_a_thread_respects_the_duty_cycle() -> None:
    now, slept = [0.0], []

    def sleep(seconds: float) -> None:
        slept.append(seconds)
        now[0] += seconds

    duty = DutyCycle(lambda: now[0], sleep)
    for _ in range(1_000):
        now[0] += 0.001
        duty()
    assert 1.0 / (1.0 + sum(slept)) == pytest.approx(0.25, abs=0.02)


def test_failing_forecast_does_not_affect_others(record: ClusterRecord, monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(*_: object) -> Forecast:
        raise ZeroDivisionError("a bug")

    monkeypatch.setattr("hvgui.lab.forecasts.forecast_pool.forecast_of", fail)
    pool = ForecastPool(Inline())
    broken = pool.forecast(seen(at(record, 1.0), MIGRATE), MIGRATE)
    assert isinstance(broken.exception(0), ZeroDivisionError)
    monkeypatch.undo()
    assert pool.forecast(seen(at(record, 1.0), MIGRATE), MIGRATE).result(0).result == "succeeded"
    pool.close()


def test_a_session_forecasts_in_another_process_and_ends_it(record: ClusterRecord, tmp_path: Path) -> None:
    session = Session.new(record, seed=4, path=tmp_path / "lab.hvlab")
    session.start()
    found = session.forecast(MIGRATE).result(PATIENCE_SECONDS)
    assert session.forecasts_in_processes
    assert multiprocessing.active_children()
    receipt = session.submit(MIGRATE).result(PATIENCE_SECONDS)
    assert receipt.accepted
    assert found.tasks[0] == what_happens(new_world(record, 4), MIGRATE)
    session.close()
    assert multiprocessing.active_children() == []


def test_closing_does_not_wait_for_a_long_forecast(
    record: ClusterRecord, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("hvgui.lab.forecasts.forecast_pool.forecast_of", endless_forecast)
    session = Session.new(record, path=tmp_path / "lab.hvlab")
    answer = session.forecast(MIGRATE)
    while session.work():
        pass
    assert answer.running()
    session.close()
    assert isinstance(answer.exception(0), LabError)
    assert multiprocessing.active_children() == []


def test_a_process_that_dies_is_replaced_by_a_thread(record: ClusterRecord, tmp_path: Path) -> None:
    session = Session.new(record, path=tmp_path / "lab.hvlab")
    session.start()
    session.forecast(MIGRATE).result(PATIENCE_SECONDS)
    for worker in multiprocessing.active_children():
        worker.kill()
        worker.join()
    assert session.forecast(MIGRATE).result(PATIENCE_SECONDS).result == "succeeded"
    session.close()


class Awaited(Future[Any]):
    """Records when a callback has been added."""

    def __init__(self) -> None:
        super().__init__()
        self.is_awaited = threading.Event()

    def add_done_callback(self, fn: Callable[[Future[Any]], object]) -> None:
        super().add_done_callback(fn)
        self.is_awaited.set()


class Breaking(ProcessPoolExecutor):
    """A pool that crashes on its first task and, like Python's own, reports it while holding its lock."""

    def __init__(self, *_: object, **__: object) -> None:
        self.lock = threading.Lock()
        self.seen_at_shutdown: list[bool] = []

    def submit(self, fn: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Future[Any]:
        future = Awaited()
        threading.Thread(target=self._die, args=(future,), daemon=True).start()
        return future

    def _die(self, future: Awaited) -> None:
        future.is_awaited.wait(PATIENCE_SECONDS)
        with self.lock:
            future.set_exception(BrokenProcessPool("its process has died"))

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        got = self.lock.acquire(timeout=PATIENCE_SECONDS / 6)
        self.seen_at_shutdown.append(got)
        if got:
            self.lock.release()


def test_dead_pool_is_shut_down_from_another_thread(record: ClusterRecord, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("hvgui.lab.workers.process_pool.ProcessPoolExecutor", Breaking)
    pool = ForecastPool()
    first, second = pool._workers._ensure_executor()._workers
    found = pool.forecast(seen(at(record, 1.0), MIGRATE), MIGRATE).result(PATIENCE_SECONDS)
    assert found.result == "succeeded"
    pool.close()
    assert (first.seen_at_shutdown, second.seen_at_shutdown) == ([True], [True])


@pytest.mark.slow
def test_killed_forecast_process_loses_no_answer(
    hard_record: ClusterRecord, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Uses the real process pool of the Python version that runs the tests."""
    # In the thread that takes over; the process has the two seconds to be killed in.
    monkeypatch.setattr("hvgui.lab.forecasts.forecast.MAX_SECONDS", 0.05)
    endless = replace(hard_record.profile.pass_rule, stop=StopRule.THRESHOLD, max_passes=0)
    session = Session.new(
        replace(hard_record, profile=replace(hard_record.profile, pass_rule=endless)), path=tmp_path / "lab.hvlab"
    )
    lab = DrivenLab(session)
    first = session.forecast(PauseVm(VmId(1)))
    lab.rest()
    first.result(PATIENCE_SECONDS)
    answer = session.forecast(MIGRATE)
    lab.rest()
    for worker in multiprocessing.active_children():
        worker.kill()
    session.start()
    assert answer.result(PATIENCE_SECONDS).result == "unfinished"
    assert session.forecast(PauseVm(VmId(1))).result(PATIENCE_SECONDS).result == "succeeded"
    session.close()
    assert multiprocessing.active_children() == []


@pytest.mark.slow
def test_clone_and_import_match_their_forecasts() -> None:
    world = new_world(storage_record(replace(busy_guest(), state=VmState.OFF, assigned_bytes=0), busy_guest(1, 1)), 1)
    asked = CloneVm(vm=VmId(0), name="COPY", guid="00000000-0000-0000-0000-0000000000cc", to=NodeId(1))
    forecasts = [forecast_of(reduced_state(world, asked), asked)]
    machine = cloned(world.cluster, asked)
    brought = ImportVm(machine=machine)
    forecasts.append(forecast_of(reduced_state(world, brought), brought))
    for told, factor in zip(forecasts, (2.0, 1.0), strict=True):
        assert told.result == "succeeded"
        assert told.duration_seconds is not None
        assert told.duration_seconds.middle == pytest.approx(factor * 10 * GIB / 125e6, rel=0.02)
        assert told.message.startswith("Will take about")
    assert VmId(2) not in world.cluster.vms


def test_pool_without_shared_memory_says_so_at_the_first_question(monkeypatch: pytest.MonkeyPatch) -> None:
    def full(*_: object) -> None:
        raise OSError(28, "No space left on device")

    monkeypatch.setattr("hvgui.lab.workers.process_pool.RawValue", full)
    pool = ForecastPool()
    with pytest.raises(RuntimeError, match="no room for shared memory"):
        pool.beside(max, b"")
    pool.close()


def test_pool_that_is_closed_before_its_first_question_starts_no_process() -> None:
    pool = ForecastPool()
    pool.close()
    with pytest.raises(RuntimeError, match="closed"):
        pool.beside(max, b"")
    assert not pool.are_in_processes
