"""The Overview tab of the cluster and of a node."""

from PySide6.QtCore import QPoint, Signal
from PySide6.QtGui import QContextMenuEvent, QHideEvent, QResizeEvent, QShowEvent
from PySide6.QtWidgets import QWidget

from hvgui.gui.cards.layout import GAP, CardsLayout
from hvgui.gui.cards.panels import PageBackground
from hvgui.gui.cards.shading import TileColoring
from hvgui.gui.cards.tile_troubles import TileTroubles
from hvgui.gui.features.overview.color_chooser import ColorChooser
from hvgui.gui.features.overview.lab_cards import LabCards
from hvgui.gui.features.overview.node.graphs import NodeGraphs
from hvgui.gui.features.overview.node.hardware import NodeHardware
from hvgui.gui.features.overview.small_graphs import SmallGraphs, Total
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.folders import SearchFilter
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.model.scheduling.deferred_call import DeferredCall
from hvgui.gui.model.scheduling.pacing import Pacing
from hvgui.gui.style.seen import is_seen
from hvgui.gui.style.settings import remember, remembered_text
from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.tables.node_columns import node_cpu
from hvgui.gui.widgets.controls import ScrollArea, hbox, vbox
lazy from hvgui.gui.features.overview.large_graph import open_large_graph

_MANY_VMS = 2_000
_COLOR_SETTING = "overview/color"
_EDGE = 16
_CAPTION_MIN_WIDTH = 900
"""Minimum width for the caption of the colors."""
_NODE_SCALE_MIN_WIDTH = 780
"""Minimum width for the scale of the colors beside the tabs of a node, which has more of them than the cluster."""
_GAP = 8
_PLOT_HEIGHT = 60
_ROW_PADDING = 14
_ROOMY_LINES = 32
"""With less height than this for the cards, in lines of text, the graphs are one row from the start."""
_ROOMY_NODE_LINES = 18
"""The height, in lines of text, below which the graphs on a node's page begin as one row."""


class OverviewTab(PageBackground):
    """Cards and graphs of the cluster, or one node's machine. While it's hidden, it only records the totals."""

    chosen = Signal(object)
    """Emitted with the selected objects."""
    opened = Signal(object)
    """Emitted with the object to show."""
    menu_wanted = Signal(object)
    """Emitted with the position on the screen."""
    command_wanted = Signal(str)
    """Emitted with a command, or `command#page`, to run on the node that is shown."""
    correction_wanted = Signal()
    """Emitted to enter that node's processors."""
    graphs_wanted = Signal()

    def __init__(self, cluster_view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("overview")
        self.setAccessibleName(tr("Overview"))
        self._view = cluster_view
        self._needs_room = False
        self.color_chooser = ColorChooser(self)
        """The tab's owner puts the chooser beside the titles of the tabs, where it takes no room from the cards."""
        self._troubles = TileTroubles()
        self._scroll = ScrollArea(self, scrolls_sideways=False)
        self.cards = LabCards(cluster_view, self._scroll)
        self._scroll.setWidget(self.cards)
        self.graphs = SmallGraphs(cluster_view, self)
        self.setFocusProxy(self.cards)
        self.hardware: NodeHardware | None = None
        self.node_graphs: NodeGraphs | None = None
        """Both are built when a node is first shown."""
        self._row = hbox((self._scroll, 1), spacing=GAP)
        self._column = vbox((self._row, 1), self.graphs, margins=(_EDGE, 0, _EDGE, _GAP), spacing=_GAP)
        self.setLayout(self._column)
        self.cards.lab.colouring = TileColoring.__members__.get(remembered_text(_COLOR_SETTING), TileColoring.CPU)
        self.color_chooser.show_colouring(self.cards.lab.colouring)
        # Deferred: with 8,000 VMs, updating the tree and the cards together would block the window for too long.
        self._catch_up_soon = DeferredCall("fill overview", self, self._refresh)
        self._node_soon = DeferredCall("fill node", self, self._refresh_node)
        self._soon = DeferredCall("refresh overview", self, self._refresh)
        self._connect()

    def _connect(self) -> None:
        self.cards.chosen.connect(self.chosen)
        self.cards.opened.connect(self._open)
        self.cards.menu_wanted.connect(self.menu_wanted)
        self.color_chooser.chosen.connect(self._color_by)
        self.graphs.enlarged.connect(self._enlarge)
        self._view.refreshed.connect(self._follow)
        self._view.measured.connect(self._refresh_graphs)
        self._view.bridge.pace_changed.connect(self._follow_pace)
        self._view.bridge.timeline_changed.connect(self._refresh_soon)

    def show_ref(self, ref: Ref) -> None:
        """Show the cluster or one node."""
        only = ref.node if ref.kind is Kind.NODE else None
        if only != self.cards.lab.only:
            self.cards.lab.only = only
            self.cards.clear_selection()
            if not self.isVisible():
                # Otherwise the previous picture would be laid out again while the tab is being shown.
                self.cards.show_picture(CardsLayout().picture)
            self._show_node_parts(is_wanted=only is not None)
            self._fit()
            self._column.activate()
            self._refresh()

    def _show_node_parts(self, *, is_wanted: bool) -> None:
        if is_wanted and self.hardware is None:
            self._build_node_parts()
        for part in (self.hardware, self.node_graphs):
            if part is not None:
                part.setVisible(is_wanted)

    def _build_node_parts(self) -> None:
        hardware = self.hardware = NodeHardware(self)
        hardware.command_wanted.connect(self.command_wanted)
        hardware.correction_wanted.connect(self.correction_wanted)
        hardware.storage.opened.connect(self.opened)
        hardware.storage.dropped_on_volume.connect(self.cards.dropped_on_volume)
        hardware.storage.menu_wanted.connect(self._open_storage_menu)
        self._row.addWidget(hardware, 1)
        graphs = self.node_graphs = NodeGraphs(self._view.bridge, self)
        graphs.clicked.connect(self.graphs_wanted)
        graphs.history.past_came.connect(self._refresh_soon)
        self._column.addWidget(graphs)

    def _open_storage_menu(self, place: QPoint, ref: Ref) -> None:
        self.cards.clear_selection()
        self.chosen.emit((ref,))
        self.menu_wanted.emit(place)

    def show_filter(self, text: str) -> None:
        """Dim the tiles that don't match the tree's filter."""
        self.cards.lab.filter = SearchFilter.read(text)
        self._refresh_soon()

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme, or with another size of text."""
        self._fit()
        self._refresh_soon()
        self.color_chooser.show_colouring(self.cards.lab.colouring)
        self.cards.redraw()

    def _follow(self, refresh: Refresh) -> None:
        self.cards.lab.follow(refresh)
        if refresh.replaced:
            self.cards.forget_landings()
        self._refresh_soon()

    def _refresh_soon(self) -> None:
        if is_seen(self):
            self._soon.start()

    def _refresh_graphs(self) -> None:
        if is_seen(self.graphs):
            self.graphs.refresh()
        node = self.cards.lab.only
        if node in self._view.cluster.nodes and self.node_graphs is not None and is_seen(self.node_graphs):
            self.node_graphs.show_node(self._view.cluster.nodes[node])

    def _follow_pace(self) -> None:
        if self._view.bridge.pace.playing != self.cards.placed.picture.is_moving:
            self._refresh()

    def _refresh(self) -> None:
        if self.isVisible():
            self.cards.refresh()
            self._fit_graphs()
            placed = self.cards.placed
            troubles = self._troubles.find(card.card for card in placed.cards.values())
            self.color_chooser.show_key(
                self.cards.lab.key, self.width() * 2 // 5, troubles, has_squares=placed.is_small
            )
            self._fit_scale()
            if self.graphs.isVisible():
                self.graphs.refresh()
            if self._is_paced and self.cards.lab.only is not None:
                self._node_soon.start()  # Hundreds of volumes take as long as the cards.
            else:
                self._refresh_node()

    @property
    def _is_paced(self) -> bool:
        return Pacing.is_on and len(self._view.cluster.vms) > _MANY_VMS

    def _refresh_node(self) -> None:
        cluster = self._view.cluster
        node = self.cards.lab.only
        if node in cluster.nodes and self.hardware is not None and self.node_graphs is not None:
            self.hardware.show_node(cluster, cluster.nodes[node], node_cpu(self._view, node_ref(node)))
            self.node_graphs.show_node(cluster.nodes[node])

    def _fit(self) -> None:
        self.color_chooser.caption.setVisible(self.width() >= _CAPTION_MIN_WIDTH * text_scale(self))
        self._needs_room = False
        self._fit_scale()
        self._fit_graphs()

    def _fit_scale(self) -> None:
        """Let the scale of the colors give way to a node's tabs. Categories stay, because nobody can guess them."""
        lab = self.cards.lab
        is_crowded = lab.only is not None and self.width() < _NODE_SCALE_MIN_WIDTH * text_scale(self)
        self.color_chooser.key.setVisible(bool(lab.key) or not is_crowded)

    def _fit_graphs(self) -> None:
        """Let the graphs give way to the cards: they become one row before a VM loses its name or a volume is cut."""
        line = self.cards.inks.line
        placed = self.cards.placed
        room = self.height() - 2 * _GAP
        tall_height = line + _PLOT_HEIGHT
        row_height = line + _ROW_PADDING
        if self.node_graphs is not None:
            is_roomy = room - tall_height >= _ROOMY_NODE_LINES * line
            self.node_graphs.setFixedHeight(max(tall_height, room // 6) if is_roomy else row_height)
        # They stay low until the window is resized, so that the cards don't grow and shrink with every job.
        self._needs_room |= room - tall_height < max(placed.named_height, _ROOMY_LINES * line)
        self.graphs.setFixedHeight(row_height if self._needs_room else tall_height)
        self.graphs.setVisible(self.cards.lab.only is None and room - row_height >= placed.min_height)

    def _color_by(self, colouring: TileColoring) -> None:
        remember(_COLOR_SETTING, colouring.name)
        self.cards.lab.colouring = colouring
        self.color_chooser.show_colouring(colouring)
        self._refresh()

    def _open(self, ref: Ref) -> None:
        """Open an object. A VM that is migrating opens its migration, as its arrow does."""
        cluster = self._view.cluster
        if ref.kind is Kind.VM and ref.vm in cluster.vms:
            task_id = cluster.vms[ref.vm].task
            if task_id is not None and task_id in cluster.tasks and cluster.tasks[task_id].kind.is_migration:
                ref = Ref(Kind.TASK, task_id)
        self.opened.emit(ref)

    def _enlarge(self, total: Total) -> None:
        open_large_graph(self._view.bridge, self.graphs.totals, total, self)

    # Qt functions

    def showEvent(self, event: QShowEvent) -> None:
        """Show what has changed while the tab was hidden."""
        super().showEvent(event)
        self.color_chooser.show()
        if self._is_paced:
            self._catch_up_soon.start()  # By then, the tab has its final size.
        else:
            self._refresh()

    def hideEvent(self, event: QHideEvent) -> None:
        super().hideEvent(event)
        if not event.spontaneous():
            self.color_chooser.hide()

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Leave out what doesn't fit."""
        super().resizeEvent(event)
        self._fit()
        if self.graphs.isVisible():
            self.graphs.refresh()

    def contextMenuEvent(self, event: QContextMenuEvent) -> None:
        """Ask for the menu of the cluster or node."""
        self.cards.select(())
        self.menu_wanted.emit(event.globalPos())
