"""The badge in the menu bar: how many tips there are; a click goes to them."""

from __future__ import annotations

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QToolButton, QWidget

from hvgui.gui.look.icons import icon
from hvgui.gui.look.translate import tr
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.load_watch_labels import OVERLOADED_ICON, badge_words, open_tips


class TipsBadge(QToolButton):
    """Hidden while there are no recommendations."""

    def __init__(self, cluster_view: ClusterView, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._cluster_view = cluster_view
        self.setObjectName("tips badge")
        self.setToolButtonStyle(Qt.ToolButtonStyle.ToolButtonTextBesideIcon)
        self.setAutoRaise(True)
        self.setFocusPolicy(Qt.FocusPolicy.TabFocus)
        cluster_view.refreshed.connect(self.follow)
        self.hide()
        self.redraw()

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme."""
        self.setIcon(icon(*OVERLOADED_ICON))

    def follow(self, refresh: Refresh) -> None:
        """Update the number of recommendations."""
        if not (refresh.things or refresh.replaced):
            return
        words = badge_words(self._cluster_view.cluster)
        if words != self.text():
            self.setText(words)
            self.setAccessibleName(tr("Load balancing: {words}", words=words))
        self.setVisible(bool(words))
        reasons = [f"{tip.reason}." for tip in open_tips(self._cluster_view.cluster)[:8]]
        self.setToolTip("\n".join([*reasons, tr("Click to show them.")]) if words else "")
