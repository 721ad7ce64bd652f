"""`hvgui balance`: plans live migrations that balance a cluster, and carries them out with `--apply`."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from hvgui.cli.arguments import Options
from hvgui.cli.terminal import FAILURE, SUCCESS, BadInputError, format_table, print_json, print_lines, progress
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label, result_label
from hvgui.cluster.records.balancing import Policy
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.results.balance_plan import BalancePlan, PlannedMove
from hvgui.cluster.rules.quorum import members
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_bytes, format_clock, format_seconds, one_line
from hvgui.engine.balancing.planner import Wish
from hvgui.exchange.inventory.powershell_json import InventoryError
from hvgui.lab.batch.cluster_source import LAB_SUFFIX, load_cluster
from hvgui.lab.batch.unattended import MoveOutcome, apply_balance_plan, open_unattended
from hvgui.lab.forecasts.balancing import LoadBasis, plan_balance, plan_balance_for_cluster
from hvgui.lab.messages.errors import LabError
from hvgui.simulation import Lab


def run_balance(options: Options) -> int:
    """Print the plan, and carry it out with `--apply`. Returns 1 unless all migrations succeeded. Raises
    BadInputError."""
    try:
        cluster, plan = _planned(options)
        outcomes = _made(options, plan) if options.apply else ()
    except (LabError, InventoryError) as error:
        raise BadInputError(str(error)) from None
    if options.json:
        print_json(_for_programs(cluster, plan, outcomes))
    else:
        print_lines(_for_people(cluster, plan, outcomes))
    went_well = all(outcome.result == TaskState.SUCCEEDED.value for outcome in outcomes)
    return SUCCESS if went_well else FAILURE


def _planned(options: Options) -> tuple[Cluster, BalancePlan]:
    path, loads = Path(options.named), LoadBasis(options.loads)
    if path.suffix.lower() == LAB_SUFFIX and path.is_file():
        world = Lab.open(path).world
        return world.cluster, plan_balance(world, _wish(options, world.cluster), loads)
    if options.apply:
        raise BadInputError(f"--apply requires a lab ({LAB_SUFFIX}). '{one_line(options.named)[:80]}' wasn't found.")
    if loads is LoadBasis.NOW:
        raise BadInputError("--loads now requires a lab, because an inventory or a sample has no current load.")
    cluster = load_cluster(options.named).cluster
    return cluster, plan_balance_for_cluster(cluster, _wish(options, cluster))


def _wish(options: Options, cluster: Cluster) -> Wish:
    emptied: set[NodeId] = set()
    for name in options.empty:
        found = [node.id for node in cluster.nodes.values() if node.name.casefold() == name.casefold()]
        if not found:
            there = ", ".join(node.name for node in list(cluster.nodes.values())[:8])
            raise BadInputError(f"the node '{one_line(name)[:60]}' to empty wasn't found; available: {there}.")
        emptied.update(found)
    return Wish(
        policy=Policy(options.policy) if options.policy else cluster.load_watch.placement,
        score_per_second=options.score_per_second,
        most_moves=options.most_moves,
        emptied=frozenset(emptied),
        least_nodes=_least_nodes(cluster),
    )


def _least_nodes(cluster: Cluster) -> int:
    """Return how many nodes power optimization keeps on, if it's enabled."""
    if not cluster.load_watch.saves_power:
        return Wish().least_nodes
    return max(Wish().least_nodes, cluster.load_watch.power.least_in_service(len(members(cluster))))


def _made(options: Options, plan: BalancePlan) -> tuple[MoveOutcome, ...]:
    with open_unattended(Path(options.named)) as lab, progress("Balancing") as shown:
        return apply_balance_plan(
            lab, plan, lambda ended, whole, now_ns: shown.reached(ended, whole, format_clock(now_ns))
        )


def _ends(cluster: Cluster, move: PlannedMove) -> dict[str, object]:
    return {
        "vm": cluster.vms[move.vm].name,
        "from": cluster.nodes[move.source].name,
        "to": cluster.nodes[move.target].name,
    }


def _for_programs(cluster: Cluster, plan: BalancePlan, outcomes: tuple[MoveOutcome, ...]) -> dict[str, object]:
    names = {node.id: node.name for node in cluster.nodes.values()}
    told: dict[str, object] = {
        "policy": plan.policy.value,
        "score_before": plan.score_before,
        "score_after": plan.score_after,
        "seconds": plan.seconds,
        "rounds": plan.rounds,
        "moves": [
            {
                "round": move.round,
                **_ends(cluster, move),
                "seconds": move.seconds,
                "blackout_seconds": move.blackout_seconds,
                "memory_bytes": move.memory_bytes,
                "on_the_way": move.on_the_way,
            }
            for move in plan.moves
        ],
        "left_out": [
            {
                "vm": cluster.vms[one.vm].name,
                "from": names[one.source],
                "to": names[one.target],
                "reason": one.reason,
            }
            for one in plan.left_out
        ],
        "nodes": [
            {field: getattr(one, field) for field in one.__struct_fields__} | {"node": names[one.node]}
            for one in plan.nodes
        ],
        "emptied": [names[node] for node in plan.emptied],
        "saving_power": _saving(cluster),
        "assessment": plan.assessment.for_programs(),
    }
    if outcomes:
        told["outcomes"] = [
            {
                **_ends(cluster, one.move),
                "result": one.result,
                "message": one.message,
                "seconds": one.seconds,
                "blackout_seconds": one.blackout_seconds,
            }
            for one in outcomes
        ]
    return told


def _saving(cluster: Cluster) -> list[str]:
    return [node.name for node in cluster.nodes.values() if node.saves_power]


def _for_people(cluster: Cluster, plan: BalancePlan, outcomes: tuple[MoveOutcome, ...]) -> Iterator[str]:
    names = {node.id: node.name for node in cluster.nodes.values()}
    scores = f"score {plan.score_before:.4f}, {plan.score_after:.4f} after the plan"
    yield f"{cluster.name}: {scores} ({label(plan.policy)})."
    yield ""
    heads = ("Node", "VMs", "after", "Memory", "after", "Processors", "after", "N-1", "after")
    yield from format_table(
        heads,
        [
            (
                names[one.node],
                str(one.vms_before),
                str(one.vms_after),
                f"{one.memory_before:.0%}",
                f"{one.memory_after:.0%}",
                f"{one.processor_before:.0%}",
                f"{one.processor_after:.0%}",
                _covered(one.covered_before),
                _covered(one.covered_after),
            )
            for one in plan.nodes
        ],
    )
    yield ""
    if not plan.moves:
        yield "No migration would improve the balance."
    else:
        yield from format_table(
            ("Round", "VM", "From", "To", "Memory", "Time", "Blackout"), [_row(cluster, move) for move in plan.moves]
        )
        whole = format_seconds(plan.seconds)
        moves = "1 migration" if len(plan.moves) == 1 else f"{len(plan.moves)} migrations"
        rounds = "1 round" if plan.rounds == 1 else f"{plan.rounds} rounds"
        yield f"{moves} in {rounds}, expected duration {whole}."
    yield from (one.forecast for one in plan.assessment.troubles)
    yield plan.assessment.basis
    for one in plan.left_out:
        way = "stays on" if one.target == one.source else "to"
        yield f"Not moved: {cluster.vms[one.vm].name} {way} {names[one.target]}: {one.reason}."
    if plan.emptied:
        yield f"Can be turned off: {', '.join(names[node] for node in plan.emptied)}."
    if _saving(cluster):
        yield f"Turned off by power optimization: {', '.join(_saving(cluster))}."
    for outcome in outcomes:
        if outcome.result != TaskState.SUCCEEDED.value:
            yield f"{cluster.vms[outcome.move.vm].name}: {result_label(outcome.result)}. {outcome.message}".rstrip()
    if outcomes:
        done = sum(outcome.result == TaskState.SUCCEEDED.value for outcome in outcomes)
        yield f"{done} of {len(outcomes)} migrations {'was' if done == 1 else 'were'} completed."


def _covered(covered: bool) -> str:
    return "covered" if covered else "no N-1 capacity"


def _row(cluster: Cluster, move: PlannedMove) -> tuple[str, ...]:
    ends = _ends(cluster, move)
    return (
        str(move.round),
        str(ends["vm"]),
        str(ends["from"]),
        f"{ends['to']} (temporary)" if move.on_the_way else str(ends["to"]),
        format_bytes(move.memory_bytes),
        format_seconds(move.seconds),
        format_seconds(move.blackout_seconds),
    )
