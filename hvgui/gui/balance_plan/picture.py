"""Describes a plan for the drawing of nodes before and after, and exports that."""

from __future__ import annotations

from functools import partial
from pathlib import Path

from msgspec.structs import replace
from PySide6.QtGui import QPainter

from hvgui.cluster.balance_plan import BalancePlan, NodeBalance
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId
from hvgui.gui.balance_plan.labels import node_words, share_words
from hvgui.gui.cards.before_after import ChangeCards, ClusterChange
from hvgui.gui.cards.painting import paint_cards
from hvgui.gui.cards.picture import NodeCard
from hvgui.gui.graphs.pictures import save_painting
from hvgui.gui.kit.saving import Fields, write_records
from hvgui.gui.look.translate import tr
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.gui.model.wording import node_name


def change_of(cluster: Cluster, plan: BalancePlan) -> ClusterChange:
    """Return what a plan changes. It keeps the current records, so that "before" doesn't change while the plan runs."""
    last = {move.vm: move.target for move in plan.moves}
    targets = {vm: node for vm, node in last.items() if vm in cluster.vms and node in cluster.nodes}
    words = {node_ref(one.node): node_words(node_name(cluster, one.node), one) for one in plan.nodes}
    words |= {vm_ref(vm): tr("Moves to {node}", node=node_name(cluster, node)) for vm, node in targets.items()}
    dress = partial(_dress, {one.node: one for one in plan.nodes})
    return ClusterChange(dict(cluster.nodes), dict(cluster.vms), targets, dress, words=words)


def _dress(nodes: dict[NodeId, NodeBalance], card: NodeCard, is_after: bool) -> NodeCard:
    node = nodes.get(NodeId(card.node))
    if node is None:
        return card
    before, after = share_words(node.memory_before), share_words(node.memory_after)
    memory = f"{before} → {after}" if is_after and before != after else before
    card = replace(
        card,
        cpu_percent=round(100 * (node.processor_after if is_after else node.processor_before)),
        footer=tr("Memory {share}", share=memory),
    )
    if node.covered_after if is_after else node.covered_before:
        return card
    return replace(card, icon=("alert-triangle", "warning"), state=tr("No N-1 capacity"), tone="warning")


def _yes(is_so: bool) -> str:
    return "yes" if is_so else "no"


def save_nodes(cards: ChangeCards, plan: BalancePlan | None, path: Path) -> None:
    """Write the picture as PNG or SVG, or the nodes' values as CSV, depending on the extension. Raises OSError."""
    if path.suffix.lower() != ".csv":
        save_painting(cards.size(), partial(_paint, cards), cards.accessibleName(), path)
        return
    names = {card.node: card.name for card in cards.placed.picture.cards}
    emptied = () if plan is None else plan.emptied
    fields: Fields = {
        "node": lambda _, one: names.get(one.node, "–"),
        "vms_before": lambda _, one: str(one.vms_before),
        "vms_after": lambda _, one: str(one.vms_after),
        "memory_before": lambda _, one: f"{one.memory_before:.4f}",
        "memory_after": lambda _, one: f"{one.memory_after:.4f}",
        "processors_before": lambda _, one: f"{one.processor_before:.4f}",
        "processors_after": lambda _, one: f"{one.processor_after:.4f}",
        "covered_before": lambda _, one: _yes(one.covered_before),
        "covered_after": lambda _, one: _yes(one.covered_after),
        "emptied": lambda _, one: _yes(one.node in emptied),
    }
    write_records(fields, None, () if plan is None else plan.nodes, path)


def _paint(cards: ChangeCards, painter: QPainter) -> None:
    """Repaint the cards, so that an SVG file contains shapes and text instead of the widget's pixels."""
    painter.fillRect(cards.rect(), cards.inks.page)
    paint_cards(painter, cards.placed, cards.inks)
