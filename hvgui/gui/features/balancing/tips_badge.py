"""The badge that counts the recommendations of load balancing in the menu bar."""

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QToolButton

from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.labels.balancing import OVERLOADED_ICON, badge_text, open_tips
from hvgui.gui.style.icons import icon
from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import tr

_LARGE_TEXT_SCALE = 1.25


class TipsBadge(QToolButton):
    """A button with the number of recommendations. It's hidden while there are none."""

    def __init__(self, cluster_view: ClusterView) -> None:
        super().__init__()
        self._cluster_view = cluster_view
        self.setObjectName("tips badge")
        self.setAutoRaise(True)
        self.setFocusPolicy(Qt.FocusPolicy.TabFocus)
        cluster_view.refreshed.connect(self.follow)
        self.hide()
        self.redraw()

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme."""
        self.setIcon(icon(*OVERLOADED_ICON))
        # With large text, its words would push the last menus out of the menu bar.
        styles = Qt.ToolButtonStyle
        has_room = text_scale(self) < _LARGE_TEXT_SCALE
        self.setToolButtonStyle(styles.ToolButtonTextBesideIcon if has_room else styles.ToolButtonIconOnly)

    def follow(self, refresh: Refresh) -> None:
        """Update the number of recommendations."""
        if not (refresh.things or refresh.replaced):
            return
        text = badge_text(self._cluster_view.cluster)
        if text != self.text():
            self.setText(text)
            self.setAccessibleName(tr("Balance: {words}", words=text))
        self.setVisible(bool(text))
        reasons = [f"{tip.reason}." for tip in open_tips(self._cluster_view.cluster)[:8]]
        self.setToolTip("\n".join([*reasons, tr("Click to show them.")]) if text else "")
