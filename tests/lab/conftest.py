"""A small cluster, a manually advanced clock, and the engine's loop without its thread."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.vm_settings import MemoryRegion, WritePattern
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import World
from hvgui.exchange.files.permissions import Privacy
from hvgui.lab.file.autosave import Autosave
from hvgui.lab.file.lab_file import LabFile
from hvgui.lab.file.locking import LabLock
from hvgui.lab.messages.frames import Frame
from hvgui.lab.running.engine_loop import EngineLoop
from hvgui.lab.running.outbox import Outbox
from tests.harness.clusters.first_lab import first_lab


class HandClock:
    """A fake clock that advances when told to, and slightly with each reading."""

    def __init__(self, seconds_a_reading: float = 20e-6) -> None:
        self.now = 1_000.0
        self.seconds_a_reading = seconds_a_reading

    def __call__(self) -> float:
        self.now += self.seconds_a_reading
        return self.now


@dataclass
class Bench:
    """An engine loop without a thread or a real clock."""

    loop: EngineLoop
    outbox: Outbox
    autosave: Autosave
    clock: HandClock
    frames: list[Frame] = field(default_factory=list)

    def turn(self) -> float | None:
        """Run one iteration and the pause that follows it."""
        rest = self.loop.turn()
        self.clock.now += rest or 0.0
        self.frames += self.outbox.drain()
        return rest

    def go_on_until(self, seconds: float) -> None:
        """Run the loop until this simulated time."""
        turns = 0
        while self.loop.world.now_ns < seconds * NANOSECONDS:
            assert self.turn() is not None, "time stands"
            turns += 1
            assert turns < 200_000, "no progress"

    def events(self) -> list[Event]:
        """Return the events received so far."""
        return [event for frame in self.frames for event in frame.events if event.serial > 0]


@pytest.fixture(scope="session")
def record() -> ClusterRecord:
    """The article's lab: two nodes, four VMs, a gigabit network."""
    return first_lab()


@pytest.fixture(scope="session")
def hard_record(record: ClusterRecord) -> ClusterRecord:
    """The same lab, but the file server rewrites one gigabyte cyclically at 300 MB/s."""
    hot = MemoryRegion("working set", 1024**3, 300e6, WritePattern.CYCLIC)
    first, *others = record.vms
    hard = replace(first, memory=replace(first.memory, regions=(hot,)))
    return replace(record, vms=(hard, *others))


@pytest.fixture
def bench(tmp_path: Path, record: ClusterRecord) -> Iterator[Callable[..., Bench]]:
    """Create test loops. With a path, they save their lab there."""
    made: list[Bench] = []

    def make(
        cluster: ClusterRecord = record, *, path: Path | None = None, world: World | None = None, reading: float = 20e-6
    ) -> Bench:
        clock = HandClock(reading)
        world = world if world is not None else new_world(cluster, seed=7)
        file = LabFile.create(path, name="Lab", seed=7, privacy=Privacy.USUAL) if path is not None else None
        autosave = Autosave(file, LabLock.taken(path) if path is not None else None, clock)
        if file is not None:
            assert autosave.save_state(world)
        outbox = Outbox()
        loop = EngineLoop(world, autosave, outbox, clock, reports=tmp_path)
        made.append(Bench(loop, outbox, autosave, clock))
        return made[-1]

    yield make
    for one in made:
        one.loop.close()
