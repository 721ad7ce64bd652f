"""Time slices, pauses, steps and requests during playback don't affect the simulation's results."""

import itertools
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import AbstractContextManager
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.tasks import Phase
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Recorder
from hvgui.lab.file.reading import read_lab, restore_world
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE, Receipt
from hvgui.lab.workers.pacing import QUIET_REST_SECONDS
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.network.cluster_networks import CutLink
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm, StartVm

if TYPE_CHECKING:
    from tests.lab.conftest import Bench

MIGRATE = LiveMigrate(VmId(0), NodeId(1))
ExpectLog = Callable[[str], AbstractContextManager[list[str]]]


def ask(bench: Bench, request: Request) -> Receipt:
    """Submit a request and run the iteration that answers it."""
    answer: Future[Receipt] = Future()
    bench.loop.post(partial(bench.loop.submit, request, answer))
    bench.turn()
    assert answer.done()
    return answer.result()


def flat_out(record: ClusterRecord, seconds: float, *requests: Request) -> list[Event]:
    """Return the result of running the engine without interruption."""
    world, told = new_world(record, seed=7), Recorder()
    for request in requests:
        assert run.apply(world, request, told).accepted
    run.advance_to(world, round(seconds * NANOSECONDS), told)
    return told.events


@pytest.mark.slow(but=["17.3"])
@pytest.mark.parametrize("speed", [1.0, 17.3, 1_000.0, AS_FAST_AS_POSSIBLE])
def test_results_are_the_same_at_any_speed(bench: Callable[..., Bench], record: ClusterRecord, speed: float) -> None:
    one = bench(reading=5e-4)
    ask(one, MIGRATE)
    one.loop.set_speed(speed)
    one.loop.play()
    one.go_on_until(40)
    until_ns = 40 * NANOSECONDS
    assert [event for event in one.events() if event.time_ns <= until_ns] == flat_out(record, 40, MIGRATE)


def test_real_time_speed_follows_the_wall_clock(bench: Callable[..., Bench]) -> None:
    one = bench()
    began = one.clock.now
    one.loop.play()
    one.go_on_until(3)
    one.loop.turn()  # The last turn has ended with a rest.
    assert one.clock.now - began == pytest.approx(one.loop.world.now_ns / NANOSECONDS, abs=0.05)
    assert one.frames[-1].pace.effective_speed == pytest.approx(1.0, abs=0.05)


def test_work_slices_are_short_and_rests_are_long(bench: Callable[..., Bench]) -> None:
    one = bench(reading=1e-3)
    one.loop.set_speed(AS_FAST_AS_POSSIBLE)
    one.loop.play()
    for _ in range(20):
        before = one.clock.now
        rest = one.loop.turn()
        assert rest is not None
        worked = one.clock.now - before
        assert worked < 0.015
        assert rest >= 0.010
        one.clock.now += rest


def test_idle_loop_sleeps(bench: Callable[..., Bench]) -> None:
    one = bench()
    assert one.loop.turn() is None
    one.loop.play()
    assert one.loop.turn() is not None
    one.loop.pause()
    assert one.loop.turn() is None


def test_progress_moves_smoothly_between_two_steps_of_a_migration(bench: Callable[..., Bench]) -> None:
    one = bench()
    ask(one, MIGRATE)
    one.loop.play()
    one.go_on_until(6)
    copying = [m for frame in one.frames for m in frame.migrations if m.phase is Phase.COPYING and m.pass_number == 1]
    sent = [progress.sent_bytes for progress in copying]
    assert len(sent) > 100
    assert sent == sorted(sent)
    # Gigabit carries less than 2 MB in a sixtieth of a second.
    assert max(after - before for before, after in itertools.pairwise(sent)) < 4_000_000


def test_step_stops_at_the_next_event(bench: Callable[..., Bench], record: ClusterRecord) -> None:
    one = bench()
    ask(one, MIGRATE)
    wanted = {event.time_ns for event in flat_out(record, 60, MIGRATE) if event.time_ns > 0}
    met = set()
    for _ in range(200):
        one.loop.step()
        while one.turn() is not None:
            pass
        assert not one.frames[-1].pace.playing
        met.add(one.loop.world.now_ns)
        if not one.loop.world.procedures:
            break
    assert wanted <= met


def test_clock_plays_on_when_a_rehearsal_cancels_stages(bench: Callable[..., Bench]) -> None:
    one = bench()
    one.loop.play()
    stages: Future[Receipt] = Future()
    one.loop.submit_stages(((MIGRATE,), (PauseVm(VmId(0)),)), stages)
    one.go_on_until(5)
    one.loop.rehearse(None, (PauseVm(VmId(1)),), Future())
    assert stages.result(0).problems[0].code == "rehearsal-canceled"
    canceled_ns = one.loop.world.now_ns
    for _ in range(5):
        one.turn()
    assert one.loop.world.now_ns > canceled_ns


def test_idle_step_is_one_second(bench: Callable[..., Bench], record: ClusterRecord) -> None:
    one = bench(ClusterRecord(nodes=record.nodes, networks=record.networks, links=record.links))
    one.loop.step()
    while one.turn() is not None:
        pass
    assert one.loop.world.now_ns == NANOSECONDS


def test_a_refusal_names_its_reason_and_leaves_no_trace(bench: Callable[..., Bench], tmp_path: Path) -> None:
    one = bench(path=tmp_path / "a.hvlab")
    before = saved_world.snapshot(one.loop.world)
    receipt = ask(one, LiveMigrate(VmId(0), NodeId(0)))
    assert not receipt.accepted
    assert receipt.problems
    assert saved_world.snapshot(one.loop.world) == before
    assert [event.code for frame in one.frames for event in frame.events] == ["request-refused"]
    one.loop.close()
    assert read_lab(tmp_path / "a.hvlab").commands == ()


@pytest.mark.slow
def test_requests_during_playback_replay_to_the_same_world(bench: Callable[..., Bench], tmp_path: Path) -> None:
    """Commands arrive at arbitrary points between slices. The journal records the times, which is enough to replay."""
    path = tmp_path / "busy.hvlab"
    one = bench(path=path, reading=3e-4)
    one.loop.set_speed(37.0)
    one.loop.play()
    script: list[tuple[float, Request]] = [
        (1.0, MIGRATE),
        (3.3, PauseVm(VmId(1))),
        (9.1, ResumeVm(VmId(1))),
        (30.0, QuickMigrate(VmId(1), NodeId(0))),
        (55.5, StartVm(VmId(2))),
        (70.0, CutLink(NodeId(0), NetworkId(1))),
    ]
    for seconds, request in script:
        one.go_on_until(seconds)
        assert ask(one, request).accepted, request
    one.go_on_until(130)
    one.loop.pause()
    one.turn()
    one.autosave.commit(one.loop.world.now_ns)
    kept = read_lab(path)
    assert len(kept.commands) == len(script)
    assert kept.checkpoint_ns < kept.reached_ns
    assert saved_world.snapshot(restore_world(kept, path)) == saved_world.snapshot(one.loop.world)


def test_many_requests_at_once_are_all_answered(bench: Callable[..., Bench], tmp_path: Path) -> None:
    one = bench(path=tmp_path / "many.hvlab")
    answers: list[Future[Receipt]] = []
    for number in range(60):
        answers.append(Future())
        request = (PauseVm if number % 2 == 0 else ResumeVm)(VmId(1))
        one.loop.post(partial(one.loop.submit, request, answers[-1]))
    while not all(answer.done() for answer in answers):
        one.turn()
    assert [answer.result().command for answer in answers] == list(range(1, 61))


@pytest.mark.slow
def test_flood_of_requests_is_handled_in_slices(bench: Callable[..., Bench]) -> None:
    """With a thousand requests at once, the thread still pauses in between."""
    one = bench(reading=1e-4)
    answers: list[Future[Receipt]] = []
    for number in range(1_000):
        answers.append(Future())
        one.loop.post(partial(one.loop.submit, (PauseVm if number % 2 == 0 else ResumeVm)(VmId(1)), answers[-1]))
    worked = rested = 0.0
    while not answers[-1].done():
        before = one.clock.now
        rest = one.loop.turn()
        worked += one.clock.now - before
        if not answers[-1].done():
            assert rest is not None
            assert rest >= 0.011
            assert one.clock.now - before < 0.010
            # A message that comes meanwhile wakes the loop, and changes nothing about its rest.
            waiting = sum(answer.done() for answer in answers)
            one.loop.turn()
            assert sum(answer.done() for answer in answers) == waiting
            one.clock.now += rest
            rested += rest
    assert all(answer.result().accepted for answer in answers)
    assert worked < 0.3 * (worked + rested)


def test_engine_failure_is_announced_and_reported(
    bench: Callable[..., Bench], tmp_path: Path, monkeypatch: pytest.MonkeyPatch, expect_log: ExpectLog
) -> None:
    path = tmp_path / "fails.hvlab"
    one = bench(path=path)
    ask(one, MIGRATE)

    def fail(*_: object) -> bool:
        raise ZeroDivisionError("a bug")

    one.loop.play()
    monkeypatch.setattr(run, "advance_to", fail)
    with expect_log("the engine has stopped"):
        one.turn()
    (event,) = (event for frame in one.frames for event in frame.events if event.code == "engine-crash")
    assert "ZeroDivisionError" in event.message
    (report,) = tmp_path.glob("hvgui-crash-*.txt")
    assert "a bug" in report.read_text(encoding="utf-8")
    assert one.turn() is None, "time stands"
    assert not ask(one, PauseVm(VmId(1))).accepted
    monkeypatch.undo()
    one.loop.close()
    assert [command.request for command in read_lab(path).commands] == [MIGRATE]


def test_request_that_crashes_the_engine_is_not_stored(
    bench: Callable[..., Bench], tmp_path: Path, monkeypatch: pytest.MonkeyPatch, expect_log: ExpectLog
) -> None:
    path = tmp_path / "fails.hvlab"
    one = bench(path=path)

    def fail(*_: object) -> bool:
        raise KeyError("a bug")

    monkeypatch.setattr(run, "apply", fail)
    answer: Future[Receipt] = Future()
    one.loop.post(partial(one.loop.submit, MIGRATE, answer))
    with expect_log("the engine has stopped"):
        one.turn()
    one.loop.close()
    assert read_lab(path).commands == ()
    assert answer.done()
    assert not answer.result().accepted


def test_quiet_lab_rests_long_and_keeps_time(bench: Callable[..., Bench]) -> None:
    one = bench()
    one.loop.play()
    began = one.clock.now
    rests = [one.turn() for _ in range(100)]
    assert rests.count(QUIET_REST_SECONDS) > 80
    assert one.loop.world.now_ns / NANOSECONDS == pytest.approx(one.clock.now - began, abs=0.15)
    one.loop.set_speed(2.0)
    assert one.turn() < QUIET_REST_SECONDS
