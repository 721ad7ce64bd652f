"""Restoring a past state reports its progress and can be canceled."""

import contextlib
import sqlite3
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.lab.file.reading import RestorePoint
from hvgui.lab.file.recalculation import restored_moment
from hvgui.lab.forecasts.forecast_pool import ForecastPool
from hvgui.lab.messages.errors import LabError, RestoreCanceledError
from hvgui.lab.messages.frames import Receipt
from hvgui.lab.running.session import Session
from hvgui.lab.workers.progress import SharedProgress
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm

PATIENCE_SECONDS = 30.0
FOR_EVER_NS = 2**60


@pytest.fixture
def far(tmp_path: Path, record: ClusterRecord) -> Path:
    """A lab whose main branch runs for 36 years, so that restoring it never finishes."""
    path = tmp_path / "far.hvlab"
    session = Session.new(record, path=path)
    session.start()
    session.step()
    until(lambda: any(frame.time_ns for frame in session.drain()))
    assert session.submit(PauseVm(VmId(1))).result(PATIENCE_SECONDS).accepted
    session.look_at(0).result(PATIENCE_SECONDS)
    assert session.go_on_from_here("What if").result(PATIENCE_SECONDS).accepted
    session.close()
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        connection.execute("UPDATE branch SET reached_ns = ? WHERE number = 1", (FOR_EVER_NS,))
    return path


def until(condition: Callable[[], bool]) -> None:
    """Poll repeatedly, yielding to other threads in between."""
    turn, deadline = threading.Event(), time.monotonic() + PATIENCE_SECONDS
    while not condition():
        assert time.monotonic() < deadline, "it never came to that"
        turn.wait(0.01)


def test_slow_look_back_reports_progress_and_can_be_canceled(far: Path) -> None:
    session = Session.open(far)
    session.start()
    assert session.journey_fraction is None
    look = session.look_at(FOR_EVER_NS, branch=1)
    until(lambda: (session.journey_fraction or 0.0) > 0.0)
    first = session.journey_fraction
    until(lambda: (session.journey_fraction or 0.0) > (first or 1.0))
    session.cancel_journey()
    with pytest.raises(RestoreCanceledError, match="Nothing was changed"):
        look.result(PATIENCE_SECONDS)
    assert session.journey_fraction is None
    session.cancel_journey()
    session.look_at(0).result(PATIENCE_SECONDS)
    session.return_to_present().result(PATIENCE_SECONDS)
    assert session.submit(PauseVm(VmId(1))).result(PATIENCE_SECONDS).accepted
    session.close()


def test_canceled_branch_switch_keeps_the_current_branch(far: Path) -> None:
    session = Session.open(far)
    session.start()
    switch = session.switch_to(1)
    until(lambda: (session.journey_fraction or 0.0) > 0.0)
    session.cancel_journey()
    receipt = switch.result(PATIENCE_SECONDS)
    assert [problem.code for problem in receipt.problems] == ["cancelled"]
    session.close()
    again = Session.open(far)
    assert again.opening().record.vms[1].state is VmState.RUNNING, "still the branch on which nobody paused it"
    again.close()


def test_lab_can_be_closed_while_a_world_is_loading(far: Path) -> None:
    session = Session.open(far)
    session.start()
    look = session.look_at(FOR_EVER_NS, branch=1)
    until(lambda: (session.journey_fraction or 0.0) > 0.0)
    session.close()
    assert look.cancelled() or isinstance(look.exception(PATIENCE_SECONDS), LabError)


def test_thread_fallback_reports_progress_and_can_be_canceled(record: ClusterRecord) -> None:
    kept = RestorePoint(
        name="", branch=1, world=saved_world.snapshot(new_world(record)), checkpoint_ns=0, commands=(),
        reached_ns=FOR_EVER_NS, events=(),
    )  # fmt: skip
    workers = ForecastPool()
    try:
        workers._workers._fall_back(OSError("no more processes"))
        carried = workers.carry(restored_moment, kept, Path("lab.hvlab"))
        until(lambda: (carried.fraction() or 0.0) > 0.0)
        carried.cancel()
        assert isinstance(carried.future.exception(PATIENCE_SECONDS), RestoreCanceledError)
    finally:
        workers.close()


def test_external_executor_reports_no_progress(record: ClusterRecord) -> None:
    world = saved_world.snapshot(new_world(record))
    kept = RestorePoint(name="", branch=1, world=world, checkpoint_ns=0, commands=(), reached_ns=0, events=())
    with ThreadPoolExecutor(1) as executor:
        carried = ForecastPool(executor).carry(lambda kept, _: kept.world, kept, Path("lab.hvlab"))
        assert carried.future.result(PATIENCE_SECONDS) == world
        assert carried.fraction() is None
        carried.cancel()


def test_each_job_has_its_own_progress_slot() -> None:
    courses = SharedProgress()
    one, other = courses.begin(), courses.begin()
    courses.report(one, 0.25)
    courses.cancel(other)
    assert (courses.fraction(one), courses.fraction(other)) == (0.25, 0.0)
    courses.report(one, 0.5)
    with pytest.raises(RestoreCanceledError):
        courses.report(other, 0.1)


def test_new_world_and_its_timeline_arrive_in_one_frame(bench: Callable[..., Any], tmp_path: Path) -> None:
    one = bench(path=tmp_path / "lab.hvlab")
    loop = one.loop
    loop.play()
    one.go_on_until(5)
    loop.pause()
    for request in (PauseVm(VmId(1)), ResumeVm(VmId(1))):
        answer: Future[Receipt] = Future()
        loop.submit(request, answer)
    looks = [lambda answer, moment=moment: loop.past.look_at(moment, None, answer) for moment in (NANOSECONDS, 0)]
    for step in (*looks, loop.past.return_to_present, loop.past.undo, loop.past.redo):
        one.frames.clear()
        done: Future[Any] = Future()
        loop.past.ask(step, done)
        while not done.done() or not one.frames:
            one.turn()
        (first,) = [frame for frame in one.frames if frame.opening is not None]
        assert first.timeline is not None
        assert (first.timeline.looking_at_ns is None) == (step not in looks)
