"""`hvgui verify`: replays a lab and reports the first difference from what its file contains."""

import argparse
import textwrap
from pathlib import Path

from hvgui.cli.terminal import EXIT_CODES, FAILURE, SUCCESS, BadInputError, print_json, print_line, progress
from hvgui.cluster.values.names import count_of
from hvgui.cluster.values.units import format_clock
from hvgui.lab.batch.verification import BranchVerified, Verification
from hvgui.lab.batch.verification import verify as replay_and_compare
from hvgui.lab.messages.errors import LabError


def add_verify_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui verify`."""
    parser.description = "Replays all branches of a lab and compares the results with the saved states and events."
    parser.epilog = (
        textwrap.dedent(
            """\
            JSON keys:
              path, agrees, difference (the first one as a sentence, or null), other_numpy, other_engine (whether
                another version of hvgui has simulated a part, which can't be replayed)
              branches[]: id, name, commands, checkpoints, events, last_ns, older_commands, older_checkpoints,
                older_events
            The lab isn't changed. With another numpy version, states may differ in their last bits.

            """
        )
        + EXIT_CODES
    )
    parser.add_argument("file", type=Path, metavar="LAB.hvlab", help="the lab to verify")
    parser.add_argument("--json", action="store_true", help="print JSON instead of text")
    parser.set_defaults(run=run_verify)


def run_verify(options: argparse.Namespace) -> int:
    """Replay the lab. Returns 1 if there is a difference. Raises BadInputError if the lab can't be read."""
    try:
        with progress(f"Verifying {options.file}") as bar:
            verification = replay_and_compare(options.file, bar.reached)
    except LabError as error:
        raise BadInputError(str(error)) from None
    if options.json:
        print_json(verification)
    else:
        for line in _text_lines(verification):
            print_line(line)
    return SUCCESS if verification.agrees else FAILURE


def _text_lines(verification: Verification) -> list[str]:
    lines = [line for branch in verification.branches for line in _branch_lines(branch)]
    if verification.other_numpy is not None:
        lines.append(
            f"This lab was also used with another version of numpy ({verification.other_numpy}), so times are compared "
            "to the microsecond and values to one billionth."
        )
    if verification.other_engine:
        lines.append("Part of this lab was simulated by another version of hvgui, so it can't be replayed or compared.")
    if verification.difference is not None:
        return [*lines, verification.difference]
    if not any(branch.is_compared for branch in verification.branches):
        return [*lines, "Everything in the lab can be read."]
    return [*lines, "The lab is consistent."]


def _branch_lines(branch: BranchVerified) -> list[str]:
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
    return f"{count_of(commands, 'command')}, {count_of(states, 'state')} and {count_of(events, 'event')}"
