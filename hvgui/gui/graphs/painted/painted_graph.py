"""The base of the graphs that paint themselves, such as passes and lanes. They have the menu of every graph."""

from PySide6.QtCore import QMetaMethod, Qt
from PySide6.QtGui import QContextMenuEvent, QKeyEvent, QKeySequence, QPainter, QPaintEvent
from PySide6.QtWidgets import QWidget

from hvgui.gui.cards.card_style import box
from hvgui.gui.cards.painted_chart import PaintedChart
from hvgui.gui.graphs.exporting.export import copy_picture
from hvgui.gui.graphs.graph import Graph
lazy from hvgui.gui.graphs.exporting.graph_menu import graph_menu


class PaintedGraph(Graph, PaintedChart):
    """A painted picture of values. A subclass implements `table` too.

    Where an item has a menu of its own, such as a VM in a bar, that one opens on the item, and this one beside it.
    """

    _is_for_picture = False

    def __init__(self, name: str, accessible_name: str, parent: QWidget | None = None) -> None:
        super().__init__(name, accessible_name, parent)
        if not self.takes_input:
            self.setFocusPolicy(Qt.FocusPolicy.TabFocus)  # The Menu key needs the focus.

    def paint_for_picture(self, *, is_for_picture: bool) -> None:
        self._is_for_picture = is_for_picture

    def hasFocus(self) -> bool:
        """Deny the focus to all painting code while a picture is taken."""
        return super().hasFocus() and not self._is_for_picture

    def contextMenuEvent(self, event: QContextMenuEvent) -> None:
        """Open the menu of the item, or else that of the graph."""
        has_item_menus = self.isSignalConnected(QMetaMethod.fromSignal(self.menu_wanted))
        if not has_item_menus or not self.open_item_menu(event):
            graph_menu(self).popup(event.globalPos())

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Copy the picture with Ctrl+C."""
        if event.matches(QKeySequence.StandardKey.Copy):
            copy_picture(self)
        elif self.takes_input:
            super().keyPressEvent(event)
        else:
            event.ignore()

    def paintEvent(self, event: QPaintEvent) -> None:
        """A graph without items shows the focus as a whole."""
        super().paintEvent(event)
        if not self.takes_input and self.hasFocus():
            with QPainter(self) as painter:
                box(painter, self.rect().toRectF(), 4, None, self.inks.accent, 2)
