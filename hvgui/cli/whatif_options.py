"""The options of `hvgui whatif`."""

from __future__ import annotations

import argparse
import textwrap
from collections.abc import Callable
from pathlib import Path

ParserOf = Callable[[str, str, str], argparse.ArgumentParser]
"""Creates a parser from a command's name, description and epilog."""


def whatif_parser(parser_of: ParserOf, exit_codes: str) -> argparse.ArgumentParser:
    """Return the parser for the options of `hvgui whatif`."""
    parser = parser_of(
        "hvgui whatif",
        "Simulates the failure of each node or pair of nodes and of each site and rack, draining each node, and 10 "
        "percent\nhigher load. The lab itself isn't changed.",
        textwrap.dedent(
            """\
            keys of the JSON:
              cluster, time_ns, survives (number of simultaneous node failures), conclusion, is_complete
              room: like, memory_bytes, in_all, covered (capacity for more VMs, in total and with N-1 capacity)
              outcomes: list of kind, nodes, load_factor, place, sans, has_quorum, overloaded, seconds, refused,
                fates (vm, node, down_seconds: null if it stays offline, why, connections_lost, streams_stalled,
                is_clustered: false if it waits for its own node, which doesn't affect N-1 capacity;
                is_storage_lost: true if it is stored on one of the sans that fail)

            """
        )
        + exit_codes,
    )
    parser.add_argument("named", metavar="LAB", help="a lab (.hvlab), an inventory (.json) or the name of a sample")
    parser.add_argument(
        "--nodes",
        type=int,
        choices=[1, 2],
        default=1,
        help="simulate the failure of each node (1), or also of each pair (2)",
    )
    parser.add_argument("--crashes-only", action="store_true", help="don't simulate drains and higher load")
    parser.add_argument(
        "--like", default="", metavar="VM", help="show the capacity for more virtual machines like this one"
    )
    parser.add_argument(
        "--workers", type=_workers, default=None, metavar="N", help="number of worker processes; 0 for none"
    )
    parser.add_argument(
        "--scheduler", default="", metavar="tcp://HOST:PORT", help="the Dask scheduler to use (requires hvgui[dask])"
    )
    parser.add_argument("--html", type=Path, metavar="OUT.html", help="save a report as this file")
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    parser.add_argument("--force", action="store_true", help="replace OUT.html if it exists")
    parser.add_argument(
        "--strict", action="store_true", help="exit with 1 unless the cluster can sustain the failure of any --nodes"
    )
    return parser


def _workers(text: str) -> int:
    if not text.isdecimal() or int(text[:4]) > 256:
        raise argparse.ArgumentTypeError(f"'{text[:20]}' isn't a valid number of processes (0 to 256)")
    return int(text)
