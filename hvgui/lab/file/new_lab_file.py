"""Creates lab files without opening them."""

from __future__ import annotations

from pathlib import Path

from hvgui.cluster.records import ClusterRecord
from hvgui.engine import run
from hvgui.engine.settling import new_world
from hvgui.engine.state.sink import Silent
from hvgui.engine.state.world import World
from hvgui.lab.file.keeper import begin_lab
from hvgui.lab.file.lab_drafts import lab_written_whole


def write_new_lab(record: ClusterRecord, path: Path, *, seed: int, name: str) -> None:
    """Create a lab file for a cluster. An existing one is replaced. Raises LabError without leaving a file."""
    write_lab_of(new_world(record, seed), path, name=name)


def write_lab_of(world: World, path: Path, *, name: str) -> None:
    """Create a lab file for a simulation. An existing one is replaced. Raises LabError without leaving a file."""
    # A replay finishes the instant before it compares a state, so a request that was just made has to be processed.
    world = world.fork()
    run.advance_to(world, world.now_ns, Silent())
    with lab_written_whole(path) as draft:
        begin_lab(draft, world, name=name, seed=world.seed).close()
