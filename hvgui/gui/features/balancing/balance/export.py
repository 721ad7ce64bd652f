"""Saves a plan: its picture, its migrations, and the loads of its nodes."""

from functools import partial
from pathlib import Path

from PySide6.QtGui import QPainter

from hvgui.cluster.results.balance_plan import BalancePlan, NodeBalance
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.files.csv_files import write_csv
from hvgui.exchange.files.replacing import any_file
from hvgui.gui.cards.painting import paint_cards
from hvgui.gui.cards.view import CardsView
from hvgui.gui.features.balancing.balance.job import BalanceJob
from hvgui.gui.features.balancing.balance.moves import moves_of
from hvgui.gui.graphs.exporting.export import save_painting
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.moves.rows import describe_state


def save_moves(job: BalanceJob, path: Path) -> None:
    """Write the migrations as CSV, with plain names, bytes and seconds. Raises OSError."""
    rows = []
    for planned, move in zip(job.draft.moves, moves_of(job), strict=True):
        result = None if move.task is None else move.task.result
        rows.append(
            {
                "round": str(planned.round),
                "vm": move.name,
                "from": node_name(job.cluster, planned.source),
                "to": node_name(job.cluster, planned.target),
                "on_the_way": _yes_or_no(planned.on_the_way),
                "memory_bytes": str(planned.memory_bytes),
                "seconds": f"{planned.seconds:.3f}",
                "blackout_seconds": f"{planned.blackout_seconds:.3f}",
                "status": describe_state(move) if job.parts else "Planned",
                "took_seconds": "" if result is None else f"{result.duration_seconds:.3f}",
                "blackout_was_seconds": "" if result is None else f"{result.blackout_seconds:.3f}",
            }
        )
    _write_rows(job, rows, path)


def save_nodes(job: BalanceJob, path: Path) -> None:
    """Write the loads of the nodes before and after the plan as CSV. Raises OSError."""
    plan = job.draft.plan
    _write_rows(job, [] if plan is None else [_node_row(job, plan, node) for node in plan.nodes], path)


def _node_row(job: BalanceJob, plan: BalancePlan, node: NodeBalance) -> dict[str, str]:
    return {
        "node": node_name(job.cluster, node.node),
        "vms_before": str(node.vms_before),
        "vms_after": str(node.vms_after),
        "memory_before": f"{node.memory_before:.4f}",
        "memory_after": f"{node.memory_after:.4f}",
        "processors_before": f"{node.processor_before:.4f}",
        "processors_after": f"{node.processor_after:.4f}",
        "covered_before": _yes_or_no(node.covered_before),
        "covered_after": _yes_or_no(node.covered_after),
        "emptied": _yes_or_no(node.node in plan.emptied),
    }


def save_cards(job: BalanceJob, cards: CardsView, path: Path) -> None:
    """Write the picture as PNG or SVG. It is painted anew, so that SVG gets shapes and text. Raises OSError."""
    save_painting(cards.size(), partial(_paint, cards), cards.accessibleName(), path, privacy_of_cluster(job.cluster))


def _paint(cards: CardsView, painter: QPainter) -> None:
    painter.fillRect(cards.rect(), cards.inks.page)
    paint_cards(painter, cards.placed, cards.inks)


def _write_rows(job: BalanceJob, rows: list[dict[str, str]], path: Path) -> None:
    table = [tuple(rows[0]), *(tuple(row.values()) for row in rows)] if rows else []
    write_csv(path, table, privacy_of_cluster(job.cluster), any_file)


def _yes_or_no(is_so: bool) -> str:
    return "yes" if is_so else "no"
