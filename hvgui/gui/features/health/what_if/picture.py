"""The picture of a case: the nodes before and after it, or instead the list of the VMs that it affects."""

from functools import partial
from math import inf
from operator import itemgetter

from msgspec.structs import replace
from PySide6.QtCore import Signal
from PySide6.QtWidgets import QStackedWidget, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing, Ink
from hvgui.cluster.results.what_if import VmFate, WhatIfKind, WhatIfOutcome
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.cards.before_after import BeforeAfter, ClusterChange
from hvgui.gui.cards.panels import Panel
from hvgui.gui.cards.picture import NodeCard, used_percent
from hvgui.gui.features.health.what_if.answer import only_low_on_memory
from hvgui.gui.model.labels.clients import connections_lost_text
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.tables.panel_list import PanelList
from hvgui.gui.tables.table_model import Column, Number, TableKind, TableModel
from hvgui.gui.widgets.controls import link_button, vbox
from hvgui.requests.core.request import node_name, vm_name

_MAX_TOOLTIPS = 1_000
"""Wording what becomes of more VMs would hold up the window. The list has them all."""
_MAX_VMS_WHILE_WAITING = 500
"""Drawing more would delay the answer."""
_MAX_NODES_WITH_WORDS = 32
"""More cards are too small to name a warning. Their frame shows it, and the remarks explain it."""
_TableContext = tuple[Cluster, WhatIfOutcome]
"""What the columns of the list need besides a row."""


class CasePicture(QStackedWidget):
    """The nodes before and after a case, or the list of its VMs. Its owner places the link `switch`."""

    vm_opened = Signal(object)
    """Emitted with the Ref of a VM that was double-clicked."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.nodes = BeforeAfter("what-if picture", self)
        self.table = TableModel(_fate_table(), parent=self)
        self._list_panel = Panel(self)
        self.list = PanelList(self.table, self._list_panel)
        self._list_panel.setLayout(vbox(self.list, margins=4))
        self.addWidget(self.nodes)
        self.addWidget(self._list_panel)
        self.switch = link_button("", "list of vms", self._switch)
        self._fates: tuple[VmFate, ...] = ()
        self.nodes.cards.opened.connect(self._open_tile)
        self.list.opened.connect(self._open_row)
        self.nodes.before.clicked.connect(self._show_nodes)
        self.nodes.after.clicked.connect(self._show_nodes)
        self._show_page()

    def show_present(self, cluster: Cluster) -> None:
        """Show the nodes as they are, while there is no case to show."""
        self._fates = ()
        is_quick = len(cluster.vms) <= _MAX_VMS_WHILE_WAITING
        self.nodes.show_change(ClusterChange(cluster.fork(), {}, _present_card) if is_quick else None)
        self._show_page()

    def show_outcome(self, outcome: WhatIfOutcome, cluster: Cluster) -> None:
        """Show a case that was simulated on this cluster."""
        self._fates = outcome.fates
        self.table.world = (cluster, outcome)
        self.table.show_rows(())
        self.nodes.show_change(change_of(cluster, outcome))
        for node in outcome.case.nodes[:1]:
            self.nodes.cards.scroll_to(node_ref(node))
        self._show_page()

    def _show_nodes(self) -> None:
        self.setCurrentWidget(self.nodes)
        self._show_page()

    def _switch(self) -> None:
        self.setCurrentWidget(self._list_panel if self.currentWidget() is self.nodes else self.nodes)
        self._show_page()

    def _show_page(self) -> None:
        is_list = self.currentWidget() is self._list_panel
        self.table.show_rows(sorted(self._fates, key=_worst_first) if is_list else ())
        of_list = counted(len(self._fates), "List the affected VM", "List the {count} affected VMs")
        self.switch.setText(tr("Show the nodes") if is_list else of_list)
        self.switch.setVisible(is_list or bool(self._fates))
        self.nodes.key.setVisible(not is_list)

    def _open_tile(self, ref: Ref) -> None:
        if ref.kind is Kind.VM:
            self.vm_opened.emit(ref)

    def _open_row(self, fate: VmFate) -> None:
        self.vm_opened.emit(vm_ref(fate.vm))


def change_of(cluster: Cluster, outcome: WhatIfOutcome) -> ClusterChange:
    """Return where the VMs end up. One that stays offline is drawn on its former node."""
    targets = {
        fate.vm: fate.node
        for fate in outcome.fates
        if fate.down_seconds is not None and fate.node is not None and fate.node != cluster.vms[fate.vm].owner
    }
    hindered = tr("Short of CPU") if outcome.case.kind is WhatIfKind.LOAD else tr("Not moved")
    troubles = {fate.vm: (hindered, Rating.WARNING) for fate in outcome.left_behind if fate.vm not in targets}
    troubles |= dict.fromkeys((fate.vm for fate in outcome.cut_off), (tr("No network"), Rating.BAD))
    troubles |= dict.fromkeys((fate.vm for fate in outcome.stays_down), (tr("Offline"), Rating.BAD))
    context = cluster, outcome
    tooltips = {
        vm_ref(fate.vm): f"{_result(context, fate)}\n{_clients(context, fate)}"
        for fate in outcome.fates[:_MAX_TOOLTIPS]
    }
    down = {fate.vm for fate in outcome.stays_down}
    dress = partial(_changed_card, cluster, outcome, targets, down)
    return ClusterChange(cluster, targets, dress, troubles, tooltips, down)


def _present_card(card: NodeCard, _is_after: bool) -> NodeCard:
    return replace(card, remark=tr("As it is now"))


def _changed_card(
    cluster: Cluster,
    outcome: WhatIfOutcome,
    targets: dict[VmId, NodeId],
    down: set[VmId],
    card: NodeCard,
    is_after: bool,
) -> NodeCard:
    """Return a node's card before or after. An outcome has no metrics, so it shows what happens to the VMs instead."""
    tiles = [tile for tile in card.tiles if not tile.is_outline]
    moving = sum(tile.vm in targets for tile in tiles)
    offline = sum(tile.vm in down for tile in tiles)
    without_network = {fate.vm for fate in outcome.cut_off} - down
    cut_off = sum(tile.vm in without_network for tile in tiles)
    if not is_after:
        return replace(card, remark=counted(moving, "{count} VM leaves", "{count} VMs leave") if moving else "")
    parts = (
        counted(moving, "{count} VM arrives", "{count} VMs arrive") if moving else "",
        counted(offline, "{count} stays offline", "{count} stay offline") if offline else "",
        counted(cut_off, "{count} has no network", "{count} have no network") if cut_off else "",
    )
    card = replace(card, remark=", ".join(filter(None, parts)))
    if card.node in outcome.case.nodes and outcome.case.kind.is_loss:
        return replace(card, icon=("server-off", Rating.BAD), state=tr("Down"), tone=Rating.BAD, memory_percent=None)
    if card.node in outcome.case.nodes and outcome.case.kind is WhatIfKind.DRAIN:
        return replace(card, icon=("stairs-down", Ink.ACCENT), state=tr("Paused"), tone=Ink.ACCENT)
    if not outcome.has_quorum:
        return replace(card, icon=("alert-triangle", Rating.BAD), state=tr("No quorum"), tone=Rating.BAD)
    card = _with_tried_memory(cluster, outcome, card)
    has_lost_drive = outcome.case.drive is not None and card.node == outcome.case.drive[0]
    if not has_lost_drive and card.node not in outcome.overloaded:
        return card
    if has_lost_drive:
        state = tr("Drive failed")
    elif card.node in only_low_on_memory(outcome):
        state = tr("Low on memory")
    else:
        state = tr("Overloaded")
    has_room = len(cluster.nodes) <= _MAX_NODES_WITH_WORDS
    return replace(card, icon=("alert-triangle", Rating.WARNING), state=state if has_room else "", tone=Rating.WARNING)


def _with_tried_memory(cluster: Cluster, outcome: WhatIfOutcome, card: NodeCard) -> NodeCard:
    """Return a card whose bar agrees with the remark on its memory. A VM that restarts can take more than its tile."""
    troubles = (trouble for trouble in outcome.troubles_about(Aspect.MEMORY) if trouble.node == card.node)
    trouble = next(troubles, None)
    if trouble is None or card.memory_percent is None:
        return card
    node = cluster.nodes[NodeId(card.node)]
    free_bytes = round(node.memory_for_vms_bytes * (1 - trouble.amount))
    return replace(card, memory_percent=used_percent(node, free_bytes))


# The list


def _worst_first(fate: VmFate) -> tuple[float, bool, bool, int]:
    downtime = inf if fate.why else _downtime(fate)
    return -downtime, not fate.is_cut_off, not fate.clients_notice, fate.vm


def _downtime(fate: VmFate) -> float:
    return inf if fate.down_seconds is None else fate.down_seconds


def _icon(_context: _TableContext, fate: VmFate) -> Drawing:
    if fate.down_seconds is None or fate.is_cut_off:
        return "circle-x", Rating.BAD
    if fate.why or fate.clients_notice:
        return ("alert-triangle", Rating.WARNING)
    return ("circle-check", Rating.GOOD)


def _result(context: _TableContext, fate: VmFate) -> str:
    cluster, outcome = context
    if fate.why or fate.node is None:
        return fate.why
    node = node_name(cluster, fate.node)
    if fate.is_cut_off:
        return tr("Runs on {node} without its network", node=node)
    if outcome.case.kind.is_loss:
        return tr("Restarts on {node}", node=node)
    return tr("Moves to {node}", node=node)


def _clients(context: _TableContext, fate: VmFate) -> str:
    cluster, outcome = context
    parts = []
    if fate.connections_lost:
        is_counted = counts_clients(cluster, (fate.vm,))
        may_keep = any(harm.vm == fate.vm and harm.may_keep_connections for harm in outcome.harm.vms)
        parts.append(connections_lost_text(fate.connections_lost, is_counted=is_counted, is_certain=not may_keep))
    if fate.streams_stalled:
        parts.append(tr("video stream stalls"))
    return ", ".join(parts)


def _downtime_cell(context: _TableContext, fate: VmFate) -> tuple[float, str]:
    """Return the seconds by which the column is sorted, and the text of the cell."""
    _, outcome = context
    if fate.down_seconds is None:
        return inf, tr("Stays offline")
    return fate.down_seconds, outcome.format_downtime(fate) if fate.down_seconds else ""


def _fate_table() -> TableKind:
    return TableKind(
        id="vms of a case",
        rows="Affected virtual machines",
        columns=(
            Column("vm", "Virtual machine", lambda context, fate: vm_name(context[0], fate.vm), 18, icon=_icon),
            Column("result", "Result", _result, 44, takes_rest=True, tip=_result),
            Column("clients", "Clients", _clients, 22, tip=_clients),
            Number("down", "Downtime", _downtime_cell, 18, itemgetter(1), order=itemgetter(0)),
        ),
        sorted_by=None,
        empty="There are no virtual machines to list.",
        key=lambda fate: fate.vm,
        one_at_a_time=True,
    )
