"""Continues a lab that another version of hvgui has made, and explains what that means."""

from __future__ import annotations

from pathlib import Path

from hvgui.cluster.units import format_clock
from hvgui.engine.state.world import World
from hvgui.lab.file import lines
from hvgui.lab.file.keeper import Keeper
from hvgui.lab.file.lab_file import LabFile
from hvgui.lab.file.lab_reading import Kept, read_lab
from hvgui.lab.file.replay import world_of
from hvgui.lab.messages.errors import DamagedLabError


def taken_up(kept: Kept, path: Path) -> tuple[World, Kept]:
    """Return the simulation at the last saved moment, or at the last saved state if this version can't replay the rest.
    Raises LabError."""
    try:
        return world_of(kept, path), kept
    except DamagedLabError:
        if kept.is_exact:
            raise
        state = kept.at_checkpoint()
        return world_of(state, path), state


def world_as_left(path: Path) -> World:
    """Return the simulation at the last saved moment, for reading only. Raises LabError."""
    return taken_up(read_lab(path), path)[0]


def go_on(keeper: Keeper, world: World, before: Kept, kept: Kept) -> str:
    """Continue the lab with this version, and return a notice for the user.

    What can't be replayed stays on its branch.
    """
    if not kept.is_older:
        return ""
    words = (
        f"This lab was last used with another version of hvgui, up to {format_clock(world.now_ns)}. It continues "
        "from there. Earlier moments can be shown if their state was saved, but earlier commands can't be undone."
    )
    if kept != before:
        parted = keeper.record(lambda file: _part(file, kept))
        number = len(before.commands)
        asked = "The last command, which" if number == 1 else f"The last {number} commands, which"
        words += f" {asked} this version can't repeat, "
        words += f"{'was' if number == 1 else 'were'} moved to a separate branch."
        if parted:
            keeper.begin_at(world)
    keeper.checkpoint(world)
    return words


def _part(file: LabFile, kept: Kept) -> None:
    """Create a branch that forks from the current one at the saved state."""
    line = lines.clipped(
        lines.line_of(file.connection, kept.branch), last_command=kept.checkpoint_command, until_ns=kept.checkpoint_ns
    )
    name = f"from {format_clock(kept.checkpoint_ns)}"
    file.set_undone(0)
    file.add_branch(
        parent=line[0].branch, parent_command=kept.checkpoint_command, start_ns=kept.checkpoint_ns, name=name
    )
