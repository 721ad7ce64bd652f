"""Divides the window among the tree, the object's page, and tasks and events."""

from PySide6.QtCore import QByteArray, QEvent, QObject, QSize, Qt
from PySide6.QtGui import QShowEvent
from PySide6.QtWidgets import QSplitter, QWidget

from hvgui.gui.shell.panes.activity_pane import ActivityPane
from hvgui.gui.shell.panes.object_pane import ObjectPage
from hvgui.gui.shell.panes.tree_pane import TreePane
from hvgui.gui.style.settings import remember, remembered_bytes, remembered_flag, remembered_number
from hvgui.gui.style.theme import text_scale
from hvgui.gui.widgets.controls import vbox, with_name

_MIN_TREE_WIDTH = 240
_MAX_TREE_WIDTH = 480
_WIDTH_FOR_BOTH = 1300
"""From this width on, even the widest pages fit beside the tree."""
_ACTIVITY_HEIGHT = 122
"""Height of three tasks and the heading."""
_WIDTHS_SETTING = "layout/across"
_HEIGHT_SETTING = "layout/below"
_TREE_SETTING = "layout/tree"


class WorkArea(QWidget):
    """The splitters that hold the panes. Their sizes are remembered. At first, the tree is as wide as its longest name.

    The panes are created inside `across` and `down`, and then passed to `hold`, because reparenting a widget makes Qt
    reapply the style sheet to all its children.
    """

    _inventory: TreePane
    _activity: ActivityPane

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("work area")
        self.across = with_name(QSplitter(Qt.Orientation.Horizontal, self), "tree and page")
        self.down = with_name(QSplitter(Qt.Orientation.Vertical, self.across), "page and activity")

    def hold(self, inventory: TreePane, page: ObjectPage, activity: ActivityPane) -> None:
        """Arrange the panes."""
        self._inventory = inventory
        self._activity = activity
        for splitter, first, second in ((self.down, page, activity), (self.across, inventory, self.down)):
            splitter.setChildrenCollapsible(False)
            splitter.setHandleWidth(1)
            splitter.insertWidget(0, first)
            splitter.insertWidget(1, second)
        self.down.setStretchFactor(0, 1)
        self.across.setStretchFactor(1, 1)
        self.setLayout(vbox(self.across, margins=0))
        self._is_laid_out = False
        self._is_fitted = True
        """Whether the user hasn't changed the width of the tree."""
        self.across.splitterMoved.connect(self._note_width)
        self._open_height = round(remembered_number(_HEIGHT_SETTING, _ACTIVITY_HEIGHT))
        activity.closed.connect(self._share_height)
        inventory.setVisible(remembered_flag(_TREE_SETTING, True))
        # Double-clicking the edge of the tree fits it to its names again.
        self.across.handle(1).installEventFilter(self)

    def keep_settings(self) -> None:
        """Save the sizes."""
        if self._is_laid_out:
            remember(_WIDTHS_SETTING, QByteArray() if self._is_fitted else self.across.saveState())
            remember(_HEIGHT_SETTING, self._open_height if self._activity.is_folded else self.down.sizes()[1])

    def reset(self) -> None:
        """Restore the default layout."""
        self.show_tree()
        if self._activity.is_folded:
            self._activity.toggle()
        self._open_height = _ACTIVITY_HEIGHT
        self._first_sizes()

    def toggle_tree(self) -> None:
        """Show or hide the tree."""
        self.show_tree(self._inventory.isHidden())

    def show_tree(self, is_visible: bool = True) -> None:
        """Show or hide the tree."""
        self._inventory.setVisible(is_visible)
        remember(_TREE_SETTING, is_visible)

    def set_tree_aside(self, *, is_aside: bool) -> None:
        """Hide the tree for a while if the page is short of room, or show it as the user has chosen."""
        is_in_the_way = is_aside and self.width() < _WIDTH_FOR_BOTH * text_scale(self)
        self._inventory.setVisible(remembered_flag(_TREE_SETTING, True) and not is_in_the_way)

    def fit_tree(self) -> None:
        """Fit the tree to its longest name, within limits."""
        width = min(_MAX_TREE_WIDTH, max(round(_MIN_TREE_WIDTH * text_scale(self)), self._inventory.wanted_width()))
        self.across.setSizes([width, max(1, self.across.width() - width)])
        self._is_fitted = True

    def follow_text_size(self) -> None:
        """Fit the tree again, unless the user has set its width."""
        if self._is_laid_out and self._is_fitted:
            self.fit_tree()

    def showEvent(self, event: QShowEvent) -> None:
        """Apply the sizes when the window is first shown."""
        super().showEvent(event)
        if self._is_laid_out:
            return
        self._is_laid_out = True
        self._first_sizes()
        self._is_fitted = not self.across.restoreState(remembered_bytes(_WIDTHS_SETTING))

    def minimumSizeHint(self) -> QSize:
        """Return the size that the panes need."""
        return self.across.minimumSizeHint()

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        if event.type() is QEvent.Type.MouseButtonDblClick:
            self.fit_tree()
            return True
        return super().eventFilter(watched, event)

    def _share_height(self, is_folded: bool) -> None:
        """Give the page the space that collapsing the task pane frees, or take it back.

        The splitter would leave it empty.
        """
        below = self.down.sizes()[1]
        if is_folded:
            self._open_height = max(below, self._activity.minimumSizeHint().height())
        below = self._activity.maximumHeight() if is_folded else max(below, self._open_height)
        self.down.setSizes([max(1, self.down.height() - below), below])

    def _note_width(self) -> None:
        self._is_fitted = False

    def _first_sizes(self) -> None:
        self.fit_tree()
        below = self._activity.maximumHeight() if self._activity.is_folded else self._open_height
        self.down.setSizes([max(1, self.down.height() - below), below])
