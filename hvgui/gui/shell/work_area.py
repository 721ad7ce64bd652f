"""Arranges the panes of a lab: the tree at the left, the selected object at the right, tasks and events below it."""

from __future__ import annotations

from typing import TYPE_CHECKING

from PySide6.QtCore import QByteArray, QEvent, QObject, QSize, Qt
from PySide6.QtGui import QShowEvent
from PySide6.QtWidgets import QSplitter, QVBoxLayout, QWidget

from hvgui.gui.look.settings import remember, remembered_bytes, remembered_flag, remembered_number

if TYPE_CHECKING:
    from hvgui.gui.shell.activity_pane import ActivityPane
    from hvgui.gui.shell.inventory_pane import InventoryPane
    from hvgui.gui.shell.object_page import ObjectPage

_LEAST_TREE, _MOST_TREE = 240, 480
_BELOW = 122
"""Height of three tasks and the heading."""
_ACROSS, _DOWN, _TREE = "layout/across", "layout/below", "layout/tree"


class WorkArea(QWidget):
    """Created for one lab. Sizes are remembered. At first, the tree is as wide as its longest name.

    The panes are created inside `across` and `down`, and then passed to `hold`, because reparenting a widget makes Qt
    reapply the style sheet to all its children.
    """

    _inventory: InventoryPane
    _activity: ActivityPane

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("work area")
        self.across = self._across = QSplitter(Qt.Orientation.Horizontal, self)
        self._across.setObjectName("tree and page")
        self.down = self._down = QSplitter(Qt.Orientation.Vertical, self._across)
        self._down.setObjectName("page and activity")

    def hold(self, inventory: InventoryPane, page: ObjectPage, activity: ActivityPane) -> None:
        """Arrange the panes."""
        self._inventory, self._activity = inventory, activity
        for splitter, first, second in ((self._down, page, activity), (self._across, inventory, self._down)):
            splitter.setChildrenCollapsible(False)
            splitter.setHandleWidth(1)
            splitter.insertWidget(0, first)
            splitter.insertWidget(1, second)
        self._down.setStretchFactor(0, 1)
        self._down.setStretchFactor(1, 0)
        self._across.setStretchFactor(0, 0)
        self._across.setStretchFactor(1, 1)
        column = QVBoxLayout(self)
        column.setContentsMargins(0, 0, 0, 0)
        column.addWidget(self._across)
        self._is_laid_out = False
        self._is_fitted = True
        """Whether the user hasn't changed the width of the tree."""
        self._across.splitterMoved.connect(self._note_width)
        self._open_height = round(remembered_number(_DOWN, _BELOW))
        activity.closed.connect(self._share_height)
        inventory.setVisible(remembered_flag(_TREE, True))
        # Double-clicking the edge of the tree fits it to its names again.
        self._across.handle(1).installEventFilter(self)

    def keep_settings(self) -> None:
        """Save the sizes."""
        if self._is_laid_out:
            remember(_ACROSS, QByteArray() if self._is_fitted else self._across.saveState())
            remember(_DOWN, self._open_height if self._activity.is_folded else self._down.sizes()[1])

    def reset(self) -> None:
        """Restore the default layout."""
        self.show_tree()
        if self._activity.is_folded:
            self._activity.toggle()
        self._open_height = _BELOW
        self._first_sizes()

    def toggle_tree(self) -> None:
        """Show or hide the tree."""
        self.show_tree(self._inventory.isHidden())

    def show_tree(self, shown: bool = True) -> None:
        """Show or hide the tree."""
        self._inventory.setVisible(shown)
        remember(_TREE, shown)

    def fit_tree(self) -> None:
        """Fit the tree to its longest name, within limits."""
        width = min(_MOST_TREE, max(_LEAST_TREE, self._inventory.wanted_width()))
        self._across.setSizes([width, max(1, self._across.width() - width)])
        self._is_fitted = True

    def showEvent(self, event: QShowEvent) -> None:
        """Apply the sizes when the window is first shown."""
        super().showEvent(event)
        if self._is_laid_out:
            return
        self._is_laid_out = True
        self._first_sizes()
        self._is_fitted = not self._across.restoreState(remembered_bytes(_ACROSS))

    def minimumSizeHint(self) -> QSize:
        """Return the size that the panes need."""
        return self._across.minimumSizeHint()

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        if event.type() is QEvent.Type.MouseButtonDblClick:
            self.fit_tree()
            return True
        return super().eventFilter(watched, event)

    def _share_height(self, is_folded: bool) -> None:
        """Give the page the space that collapsing the task pane frees, or take it back.

        The splitter would leave it empty.
        """
        below = self._down.sizes()[1]
        if is_folded:
            self._open_height = max(below, self._activity.minimumSizeHint().height())
        below = self._activity.maximumHeight() if is_folded else max(below, self._open_height)
        self._down.setSizes([max(1, self._down.height() - below), below])

    def _note_width(self) -> None:
        self._is_fitted = False

    def _first_sizes(self) -> None:
        self.fit_tree()
        below = self._activity.maximumHeight() if self._activity.is_folded else self._open_height
        self._down.setSizes([max(1, self._down.height() - below), below])
