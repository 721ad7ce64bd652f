"""Creates a lab file, or resumes one at its last saved moment, also if another version of hvgui made it."""

from collections.abc import Sequence
from contextlib import closing
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Event
from hvgui.cluster.values.units import format_clock
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.saving.saved_world import snapshot
from hvgui.engine.state.world import Recorder, World
from hvgui.exchange.files.replacing import Replaceable, no_file
from hvgui.lab.file import branches
from hvgui.lab.file.own_labs import digest_of
from hvgui.lab.file.reading import LoggedRequest, RestorePoint, read_lab, restore_world
from hvgui.lab.file.recalculation import world_at
from hvgui.lab.messages.errors import DamagedLabError
lazy from hvgui.lab.file.autosave import Autosave, create_lab_file
lazy from hvgui.lab.file.lab_file import LabFile
lazy from hvgui.lab.file.temporary_files import atomic_lab_write


def resume_world(kept: RestorePoint, path: Path) -> tuple[World, RestorePoint]:
    """Return the simulation at the last saved moment, or at the last saved state if this version can't replay the rest.

    The restore point is that of the result. Raises LabError.
    """
    try:
        world, mark = world_at(kept, path)
    except DamagedLabError:
        if kept.is_exact:
            raise
        state = kept.at_saved_state()
        return restore_world(state, path), state
    return world, replace(kept, calculated_anew=mark)


def last_saved_world(path: Path) -> World:
    """Return the simulation at the last saved moment, for reading only. Raises LabError."""
    world, _ = resume_world(read_lab(path), path)
    return world


def continue_with_this_version(autosave: Autosave, world: World, before: RestorePoint, kept: RestorePoint) -> str:
    """Continue the lab with this version, and return a notice for the user.

    `before` is the restore point in the file, and `kept` the one that `resume_world` has reached. Commands that can't
    be replayed stay on their branch.
    """
    if not kept.is_older:
        return ""
    sentences = [f"This lab was last used with another version of hvgui, up to {format_clock(world.now_ns)}."]
    if kept.calculated_anew:
        sentences.append(kept.calculated_anew)
    if (kept.commands, kept.reached_ns) != (before.commands, before.reached_ns):
        has_branched = autosave.record(lambda file: _branch_at_saved_state(file, kept))
        sentences.append(_moved_commands_text(len(before.commands)))
        if has_branched:
            autosave.begin_at(world)
    autosave.save_state(world)
    return " ".join(sentences)


def _moved_commands_text(count: int) -> str:
    if count == 1:
        return "The last command, which this version can't repeat, was moved to a separate branch."
    return f"The last {count} commands, which this version can't repeat, were moved to a separate branch."


def _branch_at_saved_state(file: LabFile, point: RestorePoint) -> None:
    """Create a branch that forks from the current one at the saved state."""
    line = branches.clip_path(
        branches.branch_path(file.connection, point.branch),
        last_command=point.checkpoint_command,
        until_ns=point.checkpoint_ns,
    )
    name = f"from {format_clock(point.checkpoint_ns)}"
    file.set_undone(0)
    file.add_branch(
        parent=line[0].branch, parent_command=point.checkpoint_command, start_ns=point.checkpoint_ns, name=name
    )


def write_new_lab(
    record: ClusterRecord, path: Path, replaceable: Replaceable = no_file, *, seed: int, name: str
) -> None:
    """Create a lab file for a cluster. Raises LabError without leaving a file."""
    write_lab_of(new_world(record, seed), path, replaceable, name=name)


class LabHistory(NamedTuple):
    """How a simulation got to where it is."""

    first: World
    """The state before the first request."""
    commands: Sequence[LoggedRequest]
    events: Sequence[Event]
    """The events since that state."""


def write_lab_of(
    world: World, path: Path, replaceable: Replaceable = no_file, *, name: str, history: LabHistory | None = None
) -> bytes:
    """Create a lab file for a simulation, and return its digest. Raises LabError without leaving a file."""
    first = history.first if history else _settled(world)[0]
    with (
        atomic_lab_write(path, replaceable) as draft,
        closing(create_lab_file(draft, first, name=name, seed=world.seed)) as file,
    ):
        if history is not None:
            append_history(file, world, history.commands, history.events)
            file.commit(into_file=True)
        return digest_of(file.connection)


def append_history(file: LabFile, world: World, commands: Sequence[LoggedRequest], events: Sequence[Event]) -> None:
    """Add what has led from the file's present to a simulation, which becomes the present. The caller commits."""
    world, last_events = _settled(world)
    for command in commands:
        file.add_command(command.time_ns, command.request, command.title)
    file.add_events((*events, *last_events))
    file.add_saved_state(world.now_ns, snapshot(world))
    file.reach(world.now_ns)


def _settled(world: World) -> tuple[World, list[Event]]:
    """Return a copy at the end of its instant, and the events up to there. A replay compares states only then."""
    world = world.fork()
    recorder = Recorder()
    run.advance_to(world, world.now_ns, recorder)
    return world, recorder.events
