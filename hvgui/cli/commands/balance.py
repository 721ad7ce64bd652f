"""`hvgui balance`: plans live migrations that balance a cluster, and runs them with `--apply`."""

import argparse
import textwrap
from collections.abc import Iterator
from pathlib import Path

from hvgui.cli.caveat import stand_in_lines
from hvgui.cli.json_keys import SHARED_KEYS
from hvgui.cli.terminal import (
    EXIT_CODES,
    FAILURE,
    SUCCESS,
    BadInputError,
    format_table,
    print_json,
    print_lines,
    progress,
)
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label, result_label
from hvgui.cluster.records.balancing import Policy
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.results.balance_plan import BalancePlan, LoadBasis, PlannedMove
from hvgui.cluster.results.time_range import TimeRange, blackout_text
from hvgui.cluster.rules.measurements.time_ranges import range_of_moves
from hvgui.cluster.rules.quorum import members
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_bytes, format_clock, format_seconds, one_line
from hvgui.engine.balancing.planner import Wish
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.recognition import FileKind, kind_of
from hvgui.lab.batch.cluster_source import LAB_SUFFIX, load_cluster
from hvgui.lab.batch.unattended import MoveOutcome, apply_balance_plan, open_unattended
from hvgui.lab.forecasts.nodes.balancing import plan_balance, plan_balance_for_cluster
from hvgui.lab.messages.errors import LabError, require_cluster
from hvgui.simulation import Lab


def add_balance_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui balance`."""
    parser.description = "Plans live migrations that balance a cluster, in an order in which each of them is possible."
    parser.epilog = (
        textwrap.dedent(
            """\
            JSON keys:
              policy, score_before (hbal's cluster score, where 0 is a perfect balance), score_after, seconds,
                range_seconds (the fast and the slow end, if a real cluster's speed is a guess), rounds, emptied (nodes
                that can be turned off), saving_power (nodes that are turned off by power optimization), assessment
              moves[]: round, vm, from, to, seconds, range_seconds, blackout_seconds, memory_bytes, on_the_way
              left_out[]: vm, from, to (the same node if no other can host the VM), reason
              nodes[]: node, vms_before, vms_after, memory_before (a share), memory_after, processor_before (a share),
                processor_after, covered_before (N-1 capacity), covered_after
              outcomes[] (with --apply): vm, from, to, result, message, seconds, blackout_seconds
            With --apply, the migrations are run in the lab, one round at a time. Otherwise, nothing is changed.

            """
        )
        + SHARED_KEYS
        + EXIT_CODES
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
        type=_parse_fraction,
        default=0.0,
        metavar="SCORE",
        help="how much a migration must improve the score for each second that it takes (default: 0)",
    )
    parser.add_argument(
        "--most-moves", type=_parse_count, default=None, metavar="N", help="maximum number of migrations"
    )
    parser.add_argument("--empty", nargs="+", default=[], metavar="NODE", help="nodes to empty")
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    parser.set_defaults(run=run_balance)


def _parse_fraction(text: str) -> float:
    try:
        value = float(text)
    except ValueError:
        value = -1.0
    if not 0.0 <= value <= 1.0:
        raise argparse.ArgumentTypeError(f"'{text[:20]}' isn't a number from 0 to 1")
    return value


def _parse_count(text: str) -> int:
    if not text.isdecimal() or not 0 < int(text[:9]) < 1_000_000:
        raise argparse.ArgumentTypeError(f"'{text[:20]}' isn't a positive number")
    return int(text)


def run_balance(options: argparse.Namespace) -> int:
    """Print the plan, and run it with `--apply`.

    Returns 1 unless all migrations succeeded. Raises BadInputError.
    """
    try:
        cluster, plan = _make_plan(options)
        outcomes = _apply_plan(options, plan) if options.apply else ()
    except (LabError, InventoryError) as error:
        raise BadInputError(str(error)) from None
    if options.json:
        print_json(_json_value(cluster, plan, outcomes))
    else:
        print_lines(_text_lines(cluster, plan, outcomes))
    succeeded = all(outcome.result == TaskState.SUCCEEDED.value for outcome in outcomes)
    return SUCCESS if succeeded else FAILURE


def _make_plan(options: argparse.Namespace) -> tuple[Cluster, BalancePlan]:
    path = Path(options.named)
    loads = LoadBasis(options.loads)
    if kind_of(path) is FileKind.LAB and path.is_file():
        world = Lab.open(path).world
        return world.cluster, plan_balance(world, _plan_settings(options, world.cluster), loads)
    if options.apply:
        raise BadInputError(f"--apply requires a lab ({LAB_SUFFIX}). '{one_line(options.named)[:80]}' wasn't found.")
    if loads is LoadBasis.NOW:
        raise BadInputError("--loads now requires a lab, because an inventory or a sample has no current load.")
    cluster = load_cluster(options.named).cluster
    return cluster, plan_balance_for_cluster(cluster, _plan_settings(options, cluster))


def _plan_settings(options: argparse.Namespace, cluster: Cluster) -> Wish:
    require_cluster(cluster, "Balancing")
    emptied: set[NodeId] = set()
    for name in options.empty:
        named_nodes = [node.id for node in cluster.nodes.values() if node.name.casefold() == name.casefold()]
        if not named_nodes:
            available = ", ".join(node.name for node in list(cluster.nodes.values())[:8])
            raise BadInputError(f"the node '{one_line(name)[:60]}' to empty wasn't found; available: {available}.")
        emptied.update(named_nodes)
    return Wish(
        policy=Policy(options.policy) if options.policy else cluster.load_watch.placement,
        score_per_second=options.score_per_second,
        most_moves=options.most_moves,
        emptied=frozenset(emptied),
        least_nodes=_min_nodes(cluster),
    )


def _min_nodes(cluster: Cluster) -> int:
    """Return how many nodes power optimization keeps on, if it's enabled."""
    if not cluster.load_watch.saves_power:
        return Wish().least_nodes
    return max(Wish().least_nodes, cluster.load_watch.power.least_in_service(len(members(cluster))))


def _apply_plan(options: argparse.Namespace, plan: BalancePlan) -> tuple[MoveOutcome, ...]:
    with open_unattended(Path(options.named)) as lab, progress("Balancing") as bar:
        return apply_balance_plan(
            lab, plan, lambda ended, total, now_ns: bar.reached(ended, total, format_clock(now_ns))
        )


def _move_names(cluster: Cluster, move: PlannedMove) -> dict[str, object]:
    return {
        "vm": cluster.vms[move.vm].name,
        "from": cluster.nodes[move.source].name,
        "to": cluster.nodes[move.target].name,
    }


def _json_value(cluster: Cluster, plan: BalancePlan, outcomes: tuple[MoveOutcome, ...]) -> dict[str, object]:
    names = cluster.node_names
    result: dict[str, object] = {
        "policy": plan.policy.value,
        "score_before": plan.score_before,
        "score_after": plan.score_after,
        "seconds": plan.seconds,
        "range_seconds": _ends_seconds(range_of_moves(cluster, plan.moves, plan.seconds)),
        "rounds": plan.rounds,
        "moves": [
            {
                "round": move.round,
                **_move_names(cluster, move),
                "seconds": move.seconds,
                "range_seconds": _ends_seconds(range_of_moves(cluster, (move,), move.seconds)),
                "blackout_seconds": move.blackout_seconds,
                "memory_bytes": move.memory_bytes,
                "on_the_way": move.on_the_way,
            }
            for move in plan.moves
        ],
        "left_out": [
            {
                "vm": cluster.vms[move.vm].name,
                "from": names[move.source],
                "to": names[move.target],
                "reason": move.reason,
            }
            for move in plan.left_out
        ],
        "nodes": [
            {field: getattr(load, field) for field in load.__struct_fields__} | {"node": names[load.node]}
            for load in plan.nodes
        ],
        "emptied": [names[node] for node in plan.emptied],
        "saving_power": _powered_off_nodes(cluster),
        "assessment": plan.assessment.for_programs(),
    }
    if outcomes:
        result["outcomes"] = [
            {
                **_move_names(cluster, outcome.move),
                "result": outcome.result,
                "message": outcome.message,
                "seconds": outcome.seconds,
                "blackout_seconds": outcome.blackout_seconds,
            }
            for outcome in outcomes
        ]
    return result


def _powered_off_nodes(cluster: Cluster) -> list[str]:
    return [node.name for node in cluster.nodes.values() if node.saves_power]


def _text_lines(cluster: Cluster, plan: BalancePlan, outcomes: tuple[MoveOutcome, ...]) -> Iterator[str]:
    names = cluster.node_names
    scores = f"score {plan.score_before:.4f}, {plan.score_after:.4f} after the plan"
    yield from stand_in_lines(cluster)
    yield f"{cluster.name}: {scores} ({label(plan.policy)})."
    yield ""
    headings = ("Node", "VMs", "after", "Memory", "after", "Processors", "after", "N-1", "after")
    node_rows = [
        (
            names[load.node],
            str(load.vms_before),
            str(load.vms_after),
            f"{load.memory_before:.0%}",
            f"{load.memory_after:.0%}",
            f"{load.processor_before:.0%}",
            f"{load.processor_after:.0%}",
            "unknown" if plan.doubt else _yes_or_no(load.covered_before),
            "unknown" if plan.doubt else _yes_or_no(load.covered_after),
        )
        for load in plan.nodes
    ]
    yield from format_table(headings, node_rows)
    yield ""
    if not plan.moves and plan.left_out:
        yield "The migrations that would help aren't possible."
    elif not plan.moves:
        yield "No migration would improve the balance."
    else:
        yield from format_table(
            ("Round", "VM", "From", "To", "Memory", "Time", "Blackout"), [_row(cluster, move) for move in plan.moves]
        )
        time_range = range_of_moves(cluster, plan.moves, plan.seconds)
        total = _time_text(plan.seconds, time_range)
        moves = "1 migration" if len(plan.moves) == 1 else f"{len(plan.moves)} migrations"
        rounds = "1 round" if plan.rounds == 1 else f"{plan.rounds} rounds"
        yield f"{moves} in {rounds}, expected duration {total}."
        if time_range is not None:
            yield time_range.doubt
    yield from (trouble.forecast for trouble in plan.assessment.troubles)
    yield from (unknown.forecast for unknown in plan.assessment.unread_facts)
    yield plan.assessment.basis
    for left_out in plan.left_out:
        way = "stays on" if left_out.target == left_out.source else "to"
        yield f"Not moved: {cluster.vms[left_out.vm].name} {way} {names[left_out.target]}: {left_out.reason}."
    if plan.emptied:
        yield f"Can be turned off: {', '.join(names[node] for node in plan.emptied)}."
    if _powered_off_nodes(cluster):
        yield f"Turned off by power optimization: {', '.join(_powered_off_nodes(cluster))}."
    for outcome in outcomes:
        if outcome.result != TaskState.SUCCEEDED.value:
            yield f"{cluster.vms[outcome.move.vm].name}: {result_label(outcome.result)}. {outcome.message}".rstrip()
    if outcomes:
        done = sum(outcome.result == TaskState.SUCCEEDED.value for outcome in outcomes)
        verb = "was" if done == 1 else "were"
        yield f"{done} of {len(outcomes)} migrations {verb} completed."


def _ends_seconds(time_range: TimeRange | None) -> tuple[float, float] | None:
    return None if time_range is None else time_range.ends_seconds


def _time_text(seconds: float, time_range: TimeRange | None) -> str:
    return format_seconds(seconds) if time_range is None else time_range.text


def _yes_or_no(covered: bool) -> str:
    return "yes" if covered else "no"


def _row(cluster: Cluster, move: PlannedMove) -> tuple[str, ...]:
    names = _move_names(cluster, move)
    time_range = range_of_moves(cluster, (move,), move.seconds)
    return (
        str(move.round),
        str(names["vm"]),
        str(names["from"]),
        f"{names['to']} (temporary)" if move.on_the_way else str(names["to"]),
        format_bytes(move.memory_bytes),
        _time_text(move.seconds, time_range),
        blackout_text(move.blackout_seconds, time_range, is_real=is_imported(cluster)),
    )
