"""`hvgui whatif`: simulates failures, drains and higher load on copies of a cluster."""

import argparse
import textwrap
from collections.abc import Iterator
from pathlib import Path

import msgspec

from hvgui.cli.caveat import caveat_lines, stand_in_lines
from hvgui.cli.files import check_outputs, write_report
from hvgui.cli.json_keys import SHARED_KEYS
from hvgui.cli.loading import load_lab
from hvgui.cli.terminal import (
    EXIT_CODES,
    FAILURE,
    SUCCESS,
    BadInputError,
    format_table,
    print_json,
    print_line,
    print_lines,
    progress,
)
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.assessment import statement_for_programs
from hvgui.cluster.results.what_if import VmFate, WhatIfKind, WhatIfOutcome, WhatIfReport
from hvgui.cluster.rules.knowledge.clients import counts_clients, reported_connections
from hvgui.cluster.rules.storage.pool_health import pool_volume_name
from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.reports.what_if_report import case_title, fate_sentences, pair_matrix, pool_sentences, what_if_html
from hvgui.lab.health.lab_caveat import lab_caveat
from hvgui.lab.messages.errors import LabError
from hvgui.simulation import Lab
from hvgui.simulation.answers import WHAT_IF_HEADS, what_if_row

_MAX_LISTED_VMS = 12
"""Maximum VMs listed per case. --json lists all."""


def add_what_if_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui whatif`."""
    parser.description = (
        "Simulates the failure of each node or pair of nodes and of each site and rack, draining each node, and 10 "
        "percent\nhigher load. With Storage Spaces Direct, drives fail too. The lab itself isn't changed."
    )
    parser.epilog = (
        textwrap.dedent(
            """\
            JSON keys:
              cluster, time_ns, survives (how many nodes can fail together), conclusion, is_complete, warnings, doubt
                (why N-1 capacity is unknown although all VMs restarted; survives is then 0), is_short_at_peak (the
                usual peak limits survives), node_failure, assessment, caveat (says if a finding was fixed only in the
                lab)
              room (for more VMs): like, memory_bytes, in_all, covered (with N-1 capacity), why, why_covered, is_known,
                is_upper_limit
              outcomes[]: kind, nodes, load_factor, place, sans, verdict (yes, yes at a price, unknown or no; null
                unless nodes or a place fail), has_quorum, overloaded, troubles (like the statements of assessment),
                seconds, range_seconds (the fast and the slow end, if a real cluster's speed is a guess), refused,
                interrupted (whose clients will or may notice a drain), warnings, offline_volumes, has_room_for_repair,
                repair_seconds (an estimate)
              outcomes[].drive: node, number
              outcomes[].fates[]: vm, node, down_seconds (null if it stays offline), time_range (as range_seconds), why,
                streams_stalled, connections_lost (null if it isn't known), has_long_blackout, is_clustered (if not, it
                doesn't count for N-1 capacity), is_cut_off (it has lost a network on its new node), is_storage_lost

            """
        )
        + SHARED_KEYS
        + EXIT_CODES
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
    add_worker_arguments(parser)
    parser.add_argument("--html", type=Path, metavar="OUT.html", help="save a report as this file")
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    parser.add_argument("--force", action="store_true", help="replace OUT.html if it exists")
    parser.add_argument(
        "--strict", action="store_true", help="exit with 1 unless the cluster can sustain the failure of any --nodes"
    )
    parser.set_defaults(run=run_what_if)


def add_worker_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the arguments that say where an analysis is calculated."""
    parser.add_argument(
        "--workers", type=_parse_workers, default=None, metavar="N", help="number of worker processes; 0 for none"
    )
    parser.add_argument(
        "--scheduler", default="", metavar="tcp://HOST:PORT", help="the Dask scheduler to use (requires hvgui[dask])"
    )


def _parse_workers(text: str) -> int:
    if not text.isdecimal() or int(text[:4]) > 256:
        raise argparse.ArgumentTypeError(f"'{text[:20]}' isn't a valid number of processes (0 to 256)")
    return int(text)


def run_what_if(options: argparse.Namespace) -> int:
    """Run all cases. Returns 1 with `--strict` if the cluster can't sustain a failure. Raises BadInputError."""
    if options.html is not None:
        check_outputs([options.html], (Path(options.named),), overwrite=options.force)
    try:
        lab = load_lab(options.named)
        report = _analyze(options, lab)
    except (LabError, InventoryError) as error:
        raise BadInputError(str(error)) from None
    cluster = lab.world.cluster
    caveat = lab_caveat(cluster)
    if options.html is not None:
        privacy = privacy_of_cluster(cluster)
        write_report(options.html, what_if_html(report, cluster, caveat), privacy, overwrite=options.force)
    if options.json:
        print_json(_json_value(report, cluster) | {"caveat": caveat})
    else:
        print_lines([*stand_in_lines(cluster), *_text_lines(report, cluster), *caveat_lines(caveat)])
        if options.html is not None:
            print_line(f"The report was saved as {options.html}.")
    if options.strict and report.survives < options.nodes:
        return FAILURE
    return SUCCESS


def _analyze(options: argparse.Namespace, lab: Lab) -> WhatIfReport:
    with progress(f"Simulating {lab.world.cluster.name}") as bar:

        def watch(done: int, total: int) -> bool:
            bar.reached(done, total, f"{done} of {total} cases")
            return True

        return lab.what_if(
            options.nodes,
            crashes_only=options.crashes_only,
            like=options.like,
            processes=options.workers,
            scheduler=options.scheduler,
            watch=watch,
        )


def _json_value(report: WhatIfReport, cluster: Cluster) -> dict[str, object]:
    names = cluster.node_names
    result: dict[str, object] = {field: getattr(report, field) for field in WhatIfReport.__struct_fields__}
    result["assessment"] = report.assessment.for_programs()
    result["node_failure"] = report.node_failure and report.node_failure.for_programs()
    if report.room is not None:
        result["room"] = msgspec.structs.asdict(report.room) | {"like": cluster.vms[report.room.like].name}
    result["outcomes"] = [
        {
            "kind": outcome.case.kind.value,
            "nodes": [names[node] for node in outcome.case.nodes],
            "load_factor": outcome.case.load_factor,
            "place": outcome.case.place,
            "sans": [cluster.sans[san].name for san in outcome.case.sans],
            "drive": outcome.case.drive and {"node": names[outcome.case.drive[0]], "number": outcome.case.drive[1]},
            "verdict": outcome.verdict and outcome.verdict.value.value,
            "has_quorum": outcome.has_quorum,
            "offline_volumes": [pool_volume_name(cluster, lun) for lun in outcome.offline_volumes],
            "has_room_for_repair": outcome.has_room_for_repair,
            "repair_seconds": outcome.repair_seconds,
            "overloaded": [names[node] for node in outcome.overloaded],
            "troubles": [statement_for_programs(trouble) for trouble in outcome.troubles],
            "seconds": outcome.seconds,
            "range_seconds": outcome.time_range and outcome.time_range.ends_seconds,
            "refused": outcome.refused,
            "interrupted": [entry.name for entry in outcome.harm.vms],
            "warnings": [caveat.text for caveat in outcome.harm.caveats],
            "fates": [_fate_for_programs(cluster, fate) for fate in outcome.fates],
        }
        for outcome in report.outcomes
    ]
    return result


def _text_lines(report: WhatIfReport, cluster: Cluster) -> Iterator[str]:
    singles = [
        outcome
        for outcome in report.outcomes
        if outcome.case.kind is not WhatIfKind.CRASH or len(outcome.case.nodes) <= 1
    ]
    yield from format_table(WHAT_IF_HEADS, [what_if_row(cluster, outcome) for outcome in singles])
    yield ""
    if pairs := pair_matrix(report, cluster):
        yield from _pair_table(pairs, cluster)
    for outcome in singles:
        yield from _problem_lines(outcome, cluster)
    if report.room is not None:
        name = cluster.vms[report.room.like].name
        size = format_bytes(report.room.memory_bytes)
        room = report.room
        vms = f"more virtual machines like {name} ({size})"
        count = f"Capacity for {room.in_all} {vms}, {room.covered_text} of them with N-1 capacity."
        count = count if room.is_known else f"The capacity for {vms} isn't known."
        yield f"{count} {room.why} {room.why_covered}".rstrip()
    yield from report.warnings
    yield report.assessment.basis
    yield report.conclusion


def _pair_table(pairs: list[tuple[str, list[WhatIfOutcome | None]]], cluster: Cluster) -> Iterator[str]:
    """Return a table with the VMs that stay offline for each pair of failed nodes."""
    marks = "!: no quorum" + ("; *: volumes go offline" if cluster.pool.exists else "")
    yield f"VMs that stay offline if both nodes fail (diagonal: if only that node fails; {marks}):"
    rows = [(name, *map(_pair_cell, outcomes)) for name, outcomes in pairs]
    yield from format_table(("", *(name for name, _ in pairs)), rows)
    yield ""


def _pair_cell(outcome: WhatIfOutcome | None) -> str:
    """Return how many VMs stay offline, with ! for no quorum, or * for offline volumes."""
    if outcome is None:
        return ""
    count = len(outcome.offline)
    if not outcome.has_quorum:
        return f"{count}!"
    return f"{count}*" if outcome.offline_volumes else str(count)


def _problem_lines(outcome: WhatIfOutcome, cluster: Cluster) -> Iterator[str]:
    title = case_title(outcome, cluster)
    if outcome.refused:
        yield f"{title}: {outcome.refused}"
    if outcome.offline_volumes or not outcome.has_room_for_repair:
        yield from (f"{title}: {sentence}" for sentence in pool_sentences(outcome, cluster))
    sentences, unlisted_count = fate_sentences(outcome, cluster, _MAX_LISTED_VMS)
    yield from (f"{title}: {sentence}" for sentence in sentences)
    if unlisted_count:
        yield f"{title}: and {unlisted_count} more VMs. Use --json for all of them."


def _fate_for_programs(cluster: Cluster, fate: VmFate) -> dict[str, object]:
    is_counted = counts_clients(cluster, (fate.vm,))
    return msgspec.structs.asdict(fate) | {
        "vm": cluster.vms[fate.vm].name,
        "node": None if fate.node is None else cluster.nodes[fate.node].name,
        "connections_lost": reported_connections(fate.connections_lost, is_counted=is_counted),
    }
