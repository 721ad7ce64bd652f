"""The question before a node or site fails or stops: what will happen, and a picture of where the VMs go."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from msgspec.structs import replace
from PySide6.QtGui import QColor
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.cards.layout import large_cards_width
from hvgui.gui.cards.picture import CardGroup, ClusterPicture, NodeCard, VmTile
from hvgui.gui.cards.view import CardsView
from hvgui.gui.commands.command import Command, CommandPlan
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.labels.nodes import grouped_nodes, node_look, short_node_state
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.answer_view import FittedArea
from hvgui.gui.widgets.controls import with_name
from hvgui.gui.widgets.forecast_panel import ForecastPanel
from hvgui.gui.widgets.question import RequestQuestion, confirmation
from hvgui.lab.messages.frames import Aftermath, Forecast
from hvgui.requests.core.request import NodeRequest, Request
from hvgui.requests.failover.fault_domains import FailPlace
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.shutdown import ShutDownNode

_MIN_WIDTH, _MARGINS = 760, 48
_ORDERLY = (ShutDownNode, StopClusterService)
_MAX_IN_A_ROW = 6
_FOR_STATE = 24
"""More pixels for each card than it just needs, so that `Overloaded` fits beside a name."""
_MIN_LINES, _MAX_LINES = 12, 25
"""The height of the picture in lines of text: one roomy row of cards, or two rows with their headings."""
_STAYS = 1
"""The shade of the VMs that aren't affected."""


def failure_confirmation(
    command: Command, plan: CommandPlan, context: CommandContext, parent: QWidget
) -> RequestQuestion:
    """Confirm one request, or several crashes. The nodes are shown at once; the forecast adds where the VMs go."""
    requests = tuple(request for request, _ in plan.going)
    cards = _FailureCards(parent)
    forecast = ForecastPanel(context, parent, FittedArea(cards, parent, _MAX_LINES))
    cards.show_picture(failure_picture(context.cluster, requests, None))

    def draw(answer: Forecast) -> None:
        cards.show_picture(failure_picture(context.cluster, requests, answer.aftermath))

    forecast.answered.connect(draw)
    question = confirmation(command, plan, context, parent, forecast)
    question.review.forecast = forecast
    question.show_plan(plan)
    nodes = sum(node.is_member for node in context.cluster.nodes.values())
    in_a_row = nodes if nodes <= _MAX_IN_A_ROW else min(_MAX_IN_A_ROW, (nodes + 1) // 2)
    width = max(_MIN_WIDTH, large_cards_width(in_a_row, cards.inks.line) + in_a_row * _FOR_STATE + _MARGINS)
    question.setMinimumWidth(min(width, question.screen().availableSize().width() - _MARGINS))
    return question


class _FailureCards(CardsView):
    """The cards on the background of the dialog."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        with_name(self, "failure picture", tr("Nodes afterward"))

    def ground(self) -> QColor:
        return QColor(self.inks.scheme.base)

    def laid_out(self) -> None:
        super().laid_out()
        self.setMinimumHeight(max(self.placed.min_height, _MIN_LINES * self.inks.line))


def failure_picture(cluster: Cluster, requests: Sequence[Request], aftermath: Aftermath | None) -> ClusterPicture:
    """Return the nodes with their VMs, and an outline for each VM on the node that it goes to."""
    request = requests[0]
    parts = request.parts(cluster) if isinstance(request, FailPlace) else requests
    leaving = {part.node for part in parts if isinstance(part, NodeRequest)}
    word = tr("Stops") if isinstance(request, _ORDERLY) else tr("Fails")
    tiles = _tiles(cluster, leaving, aftermath or Aftermath())

    def card(node: Node) -> NodeCard:
        found = _card(node, tiles.get(node.id, []), aftermath)
        if node.id not in leaving:
            return found
        return replace(found, icon=("server-off", "bad"), state=word, tone="bad", remark=found.count)

    groups = grouped_nodes([node for node in cluster.nodes.values() if node.is_member])
    return ClusterPicture(tuple(CardGroup(title, tuple(map(card, nodes))) for title, _, nodes in groups))


def _tiles(cluster: Cluster, leaving: Collection[NodeId], aftermath: Aftermath) -> dict[NodeId, list[VmTile]]:
    states = dict.fromkeys(aftermath.offline, (tr("Offline"), "bad"))
    states |= dict.fromkeys(aftermath.made_room, (tr("Stopped"), "bad"))
    tiles: dict[NodeId, list[VmTile]] = {}
    running = [vm for vm in cluster.vms.values() if vm.state.holds_memory]
    for vm in running:
        is_hit = vm.owner in leaving or vm.id in aftermath.targets
        state, tone = states.get(vm.id, ("", "warning" if is_hit else ""))
        tiles.setdefault(vm.owner, []).append(VmTile(vm.id, vm.name, vm.memory_bytes, state, tone))
    for vm in running:
        if aftermath.targets.get(vm.id, vm.owner) != vm.owner:
            arrival = VmTile(vm.id, vm.name, vm.memory_bytes, is_outline=True)
            tiles.setdefault(aftermath.targets[vm.id], []).append(arrival)
    return tiles


def _card(node: Node, tiles: list[VmTile], aftermath: Aftermath | None) -> NodeCard:
    arriving = sum(tile.is_outline for tile in tiles)
    count = counted(len(tiles), "{count} VM", "{count} VMs")
    if arriving:
        count = counted(arriving, "+{count} VM", "+{count} VMs")
    card = NodeCard(node.id, node.name, node.memory_for_vms_bytes, tuple(tiles), bytes([_STAYS] * len(tiles)))
    card = replace(card, count=count)
    then = aftermath.nodes.get(node.id) if aftermath is not None else None
    if not node.is_up and (then is None or not then.is_up):
        return replace(card, icon=(node_look(node)[0], "muted"), state=short_node_state(node), tone="muted", remark="")
    if aftermath is None or then is None:
        return card
    if not then.is_up:
        state = tr("Leaves") if aftermath.has_quorum else tr("No quorum")
        return replace(card, icon=("alert-triangle", "bad"), state=state, tone="bad", remark=count)
    card = replace(card, cpu_percent=round(100 * min(1.0, then.cpu_share)))
    if then.is_overloaded:
        return replace(card, icon=("alert-triangle", "warning"), state=tr("Overloaded"), tone="warning")
    return card
