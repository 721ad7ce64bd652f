"""The tab with the map of the networks, scrolled where it is larger than its room."""

from __future__ import annotations

from PySide6.QtCore import Qt, Signal
from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QFrame, QScrollArea, QTreeWidgetItem, QWidget

from hvgui.cluster.switch_table import SwitchRow, switch_table
from hvgui.gui.kit.boxes import hbox, vbox
from hvgui.gui.kit.listing import listing
from hvgui.gui.kit.wrapped_label import Label
from hvgui.gui.look.translate import tr
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.wording import node_name
from hvgui.gui.network.map_view import NetworkMap

_TABLE_WIDTH = 270


class NetworkMapTab(QWidget):
    """The map, with a line that describes the selection."""

    chosen = Signal(object)
    """Forwarded from NetworkMap, like the next two signals."""
    opened = Signal(object)
    menu_wanted = Signal(object)

    def __init__(self, cluster_view: ClusterView, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("map")
        self.setAccessibleName(tr("Network map"))
        self._scroll = QScrollArea(self)
        self._scroll.setWidgetResizable(True)
        self._scroll.setFrameShape(QFrame.Shape.NoFrame)
        self.map = NetworkMap(cluster_view, self._scroll)
        self._scroll.setWidget(self.map)
        self.words = Label(parent=self, role="muted", name="map words")
        self.words.setContentsMargins(12, 4, 12, 6)
        self._cluster_view = cluster_view
        self.table_title = Label(parent=self, role="section", name="switch title")
        self.table_title.setContentsMargins(12, 4, 12, 4)
        titles = (tr("MAC address"), tr("VM"), tr("Port"))
        self.table = listing("switch table", tr("MAC address table"), titles, self)
        self.table.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.aside = QWidget(self)
        self.aside.setFixedWidth(_TABLE_WIDTH)
        self.aside.setLayout(vbox(self.table_title, (self.table, 1), margins=0, spacing=0))
        self._shown: tuple[SwitchRow, ...] | None = None
        self._of: Ref | None = None
        picture = vbox((self._scroll, 1), self.words, margins=0, spacing=0)
        self.setLayout(hbox((picture, 1), self.aside, spacing=0))
        self.map.chosen.connect(self._choose)
        self.map.opened.connect(self.opened)
        self.map.menu_wanted.connect(self.menu_wanted)

    def show_ref(self, ref: Ref) -> None:
        """Update the map. If the object is a network, select it."""
        if ref.kind is Kind.NETWORK and ref != self._of:
            self.map.show_chosen(ref)
        self._of = ref
        self.refresh()

    def refresh(self) -> None:
        """Update after new measurements or a change in the cluster."""
        self.map.refresh()
        self._say()
        self._show_switch()

    def _show_switch(self) -> None:
        """Show what the physical switch has learned, or nothing if the lab has none."""
        cluster = self._cluster_view.cluster
        switch, rows = cluster.surroundings.switch, switch_table(cluster)
        self.aside.setVisible(bool(switch))
        if rows == self._shown:
            return
        before, self._shown = {(row.mac, row.port) for row in self._shown or rows}, rows
        self.table_title.setText(tr("{switch}: addresses and ports", switch=switch))
        self.table.clear()
        for row in rows:
            item = QTreeWidgetItem(self.table, [row.mac, cluster.vms[row.vm].name, str(row.port)])
            item.setToolTip(2, tr("Port {port}: {node}", port=row.port, node=node_name(cluster, row.node)))
            if (row.mac, row.port) not in before:
                # The switch has just learned this entry. The row stays marked until the next change.
                self.table.setCurrentItem(item)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Resize the map to the available space."""
        super().resizeEvent(event)
        self.map.refresh()

    def _choose(self, refs: tuple[Ref, ...]) -> None:
        self._say()
        self.chosen.emit(refs)

    def _say(self) -> None:
        hint = tr("Select a link, a node or a network. Right-click to change it.")
        words = self.map.words_of(self.map.current) if self.map.current is not None else ""
        self.words.setText(" · ".join(words.splitlines()) or hint)
