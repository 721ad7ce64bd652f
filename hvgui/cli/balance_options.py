"""The options of `hvgui balance`."""

from __future__ import annotations

import argparse
import textwrap
from collections.abc import Callable

ParserOf = Callable[[str, str, str], argparse.ArgumentParser]
"""Creates a parser from a command's name, description and epilog."""


def balance_parser(parser_of: ParserOf, exit_codes: str) -> argparse.ArgumentParser:
    """Return the parser for the options of `hvgui balance`."""
    parser = parser_of(
        "hvgui balance",
        "Plans live migrations that balance a cluster, in an order in which each of them is possible.",
        textwrap.dedent(
            """\
            keys of the JSON:
              policy, score_before, score_after (hbal's cluster score: 0 is a perfect balance), seconds, rounds
              moves: list of round, vm, from, to, seconds, blackout_seconds, memory_bytes, on_the_way
              left_out: list of vm, from, to (the same node if no other can take the VM), reason
              nodes: list of node, vms_before, vms_after, memory_before, memory_after, processor_before,
                processor_after (shares), covered_before, covered_after (N-1 capacity)
              emptied: names of nodes that can be turned off; saving_power: nodes turned off by power optimization
              outcomes: with --apply, list of vm, from, to, result, message, seconds, blackout_seconds
            With --apply, the migrations are run in the lab, round after round. Otherwise, nothing is changed.

            """
        )
        + exit_codes,
    )
    parser.add_argument("named", metavar="LAB", help="a lab (.hvlab); without --apply also an inventory or a sample")
    parser.add_argument("--apply", action="store_true", help="run the migrations in the lab and save it")
    parser.add_argument(
        "--policy",
        choices=["spread", "pack"],
        default=None,
        help="distribute the load evenly, or use as few nodes as possible (default: the cluster's own setting)",
    )
    parser.add_argument(
        "--loads",
        choices=["usual", "now"],
        default="usual",
        help="use the average load of the guests, or their current load",
    )
    parser.add_argument(
        "--score-per-second",
        type=_share,
        default=0.0,
        metavar="SCORE",
        help="how much a migration must improve the score for each second that it takes (default: 0)",
    )
    parser.add_argument("--most-moves", type=_count, default=None, metavar="N", help="maximum number of migrations")
    parser.add_argument("--empty", nargs="+", default=[], metavar="NODE", help="nodes to empty")
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    return parser


def _share(text: str) -> float:
    try:
        value = float(text)
    except ValueError:
        value = -1.0
    if not 0.0 <= value <= 1.0:
        raise argparse.ArgumentTypeError(f"'{text[:20]}' isn't a number from 0 to 1")
    return value


def _count(text: str) -> int:
    if not text.isdecimal() or not 0 < int(text[:9]) < 1_000_000:
        raise argparse.ArgumentTypeError(f"'{text[:20]}' isn't a positive number")
    return int(text)
