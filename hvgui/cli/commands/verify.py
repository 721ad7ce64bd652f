"""`hvgui verify`: replays a lab and reports the first difference from what its file contains."""

from __future__ import annotations

from hvgui.cli.arguments import Options
from hvgui.cli.terminal import FAILURE, SUCCESS, BadInputError, print_json, print_line, progress
from hvgui.cluster.values.units import format_clock
from hvgui.lab.batch.verification import BranchVerified, Verification
from hvgui.lab.batch.verification import verify as replay_and_compare
from hvgui.lab.messages.errors import LabError


def run_verify(options: Options) -> int:
    """Replay the lab. Returns 1 if there is a difference. Raises BadInputError if the lab can't be read."""
    try:
        with progress(f"Verifying {options.file}") as shown:
            found = replay_and_compare(options.file, shown.reached)
    except LabError as error:
        raise BadInputError(str(error)) from None
    if options.json:
        print_json(found)
    else:
        for line in _for_people(found):
            print_line(line)
    return SUCCESS if found.agrees else FAILURE


def _for_people(found: Verification) -> list[str]:
    lines = [line for branch in found.branches for line in _of_branch(branch)]
    if found.other_numpy is not None:
        lines.append(
            f"This lab was also used with another version of numpy ({found.other_numpy}), so moments are compared "
            "to the microsecond and values to one billionth."
        )
    if found.other_engine:
        lines.append(
            "A part of this lab was simulated by another version of hvgui, so it can't be replayed or compared."
        )
    if found.difference is not None:
        return [*lines, found.difference]
    if not any(branch.is_compared for branch in found.branches):
        return [*lines, "Everything in the lab can be read."]
    return [*lines, "The lab is consistent."]


def _of_branch(branch: BranchVerified) -> list[str]:
    lines = []
    if branch.older_commands or branch.older_checkpoints or branch.older_events:
        lines.append(
            f"{branch.name}: {_counts(branch.older_commands, branch.older_checkpoints, branch.older_events)} of "
            "another version of hvgui can be read."
        )
    if branch.is_compared:
        lines.append(
            f"{branch.name}: {_counts(branch.commands, branch.checkpoints, branch.events)} checked up to "
            f"{format_clock(branch.last_ns)}."
        )
    return lines


def _counts(commands: int, states: int, events: int) -> str:
    numbers = ((commands, "command"), (states, "state"), (events, "event"))
    first, second, third = (f"{count:,} {what}{'' if count == 1 else 's'}" for count, what in numbers)
    return f"{first}, {second} and {third}"
