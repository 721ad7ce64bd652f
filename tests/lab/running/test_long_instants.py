"""The engine stays responsive when many events happen at once, as after a SAN failure."""

from collections.abc import Callable, Iterator
from concurrent.futures import Future
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.events import Event
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder
from hvgui.lab.file.reading import open_for_reading
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE, Receipt
from hvgui.requests.storage.sans import FailSan
from tests.harness.engine.mass_events import SAN, lab_of

if TYPE_CHECKING:
    from tests.lab.conftest import Bench

LOST_NS = 60 * NANOSECONDS
RECORD = replace(lab_of("SAN fails", 4, 60), profile=PROFILES["2012 R2"])
"""Later releases keep VMs without their storage for half an hour."""


@pytest.fixture
def amid(bench: Callable[..., Bench], tmp_path: Path) -> Iterator[Bench]:
    """Sixty guests lose their disks at the same instant."""
    # A look at the clock takes more than half a slice: so there is one after every thing or two that happen.
    one = bench(RECORD, path=tmp_path / "lab.hvlab", reading=2.5e-3)
    one.loop.set_speed(AS_FAST_AS_POSSIBLE)
    asked: Future[Receipt] = Future()
    one.loop.post(partial(one.loop.submit, FailSan(SAN), asked))
    one.loop.post(one.loop.play)
    while not (one.loop.present.is_mid_instant and one.loop.world.now_ns == LOST_NS):
        assert one.loop.world.now_ns <= LOST_NS
        one.turn()
    assert asked.result().accepted
    yield one


def answer_of(bench: Bench, step: Callable[[Future[Receipt]], None]) -> Receipt:
    """Return the answer that arrives within a few iterations."""
    answer: Future[Receipt] = Future()
    bench.loop.post(partial(bench.loop.past.ask, step, answer))
    for _ in range(3):
        bench.turn()
    assert answer.done(), "nobody was heard"
    return answer.result()


def lost(bench: Bench) -> int:
    """Return how many VMs have failed so far."""
    return len(bench.loop.world.failed_vms)


def test_undo_is_answered_in_the_middle_of_an_instant(amid: Bench) -> None:
    assert lost(amid) < len(RECORD.vms)
    assert answer_of(amid, amid.loop.past.undo).accepted
    assert (amid.loop.world.now_ns, lost(amid)) == (0, 0)


def test_pause_mid_instant_completes_the_instant_first(amid: Bench) -> None:
    amid.loop.post(amid.loop.pause)
    amid.turn()
    assert not amid.frames[-1].pace.playing
    while amid.turn() is not None:
        pass
    assert (amid.loop.world.now_ns, lost(amid)) == (LOST_NS, len(RECORD.vms))


@pytest.mark.slow
def test_interrupted_instant_replays_identically(amid: Bench, tmp_path: Path) -> None:
    assert answer_of(amid, amid.loop.past.undo).accepted
    assert answer_of(amid, amid.loop.past.redo).accepted
    assert amid.loop.world.now_ns == LOST_NS - 1
    amid.loop.play()
    amid.go_on_until(70)
    amid.loop.pause()
    amid.turn()
    with open_for_reading(tmp_path / "lab.hvlab") as connection:
        rows = connection.execute("SELECT serial, time_ns, code FROM event WHERE branch = 1 ORDER BY serial").fetchall()
    assert [tuple(row) for row in rows] == [(one.serial, one.time_ns, one.code) for one in flat_out(amid)]


def flat_out(bench: Bench) -> list[Event]:
    """The same run without deadlines."""
    world, told = new_world(RECORD, seed=7), Recorder()
    assert run.apply(world, FailSan(SAN), told).accepted
    run.advance_to(world, bench.loop.world.now_ns, told)
    return told.events
