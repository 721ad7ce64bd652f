"""Shows notices above the time row, without moving other widgets or taking the focus."""

from __future__ import annotations

from PySide6.QtCore import QEvent, QObject, QSize, Qt, QTimer
from PySide6.QtWidgets import QFrame, QHBoxLayout, QLabel, QSizePolicy, QToolButton, QVBoxLayout, QWidget

from hvgui.gui.look.icons import icon, pixmap
from hvgui.gui.look.translate import counted, tr

_ICONS = {
    "warning": ("alert-triangle", "warning"),
    "bad": ("circle-x", "bad"),
    "info": ("info-circle", "accent"),
}
_MOST_LINES = 4
_INFO_MS = 6000
_WIDEST, _AIR = 720, 12


class NoticeBar(QFrame):
    """Shows the newest notices. Information disappears by itself; errors stay until they are closed."""

    def __init__(self, over: QWidget, above: QWidget) -> None:
        """`over`: the widget over whose lower right corner it floats; `above`: the widget that it must not cover."""
        super().__init__(over)
        self._over, self._above = over, above
        over.installEventFilter(self)
        self.setObjectName("notice")
        self.setProperty("role", "notice")
        self._lines: list[str] = []
        self._sign = QLabel(self)
        self._text = QLabel(self)
        self._text.setObjectName("notice text")
        self._text.setWordWrap(True)
        self._text.setTextFormat(Qt.TextFormat.PlainText)
        self._text.setTextInteractionFlags(Qt.TextInteractionFlag.TextSelectableByMouse)
        self._text.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        self._close = QToolButton(self)
        self._close.setObjectName("notice close")
        self._close.setToolTip(tr("Close"))
        self._close.setAccessibleName(tr("Close notice"))
        self._close.clicked.connect(self.dismiss)
        self._timer = QTimer(self)
        self._timer.setObjectName("notice")
        self._timer.setSingleShot(True)
        self._timer.setInterval(_INFO_MS)
        self._timer.timeout.connect(self.dismiss)
        row = QHBoxLayout(self)
        row.setContentsMargins(12, 8, 8, 8)
        row.setSpacing(10)
        row.addWidget(self._sign, 0, Qt.AlignmentFlag.AlignTop)
        row.addWidget(self._text, 1)
        side = QVBoxLayout()
        side.addWidget(self._close)
        side.addStretch()
        row.addLayout(side)
        self.hide()

    @property
    def text(self) -> str:
        """The text of the notice, or empty if it is closed."""
        return "" if self.isHidden() else self._text.text()

    def say(self, text: str, tone: str = "info") -> None:
        """Show a notice: `info`, `warning` or `bad`. Simultaneous notices are listed below each other."""
        if tone == "info" or not self.isVisible():
            self._lines = []
        if text not in self._lines:
            self._lines.append(text)
        shown = self._lines[:_MOST_LINES]
        more = len(self._lines) - len(shown)
        if more:
            shown = [*shown, counted(more, "and {count} similar message", "and {count} similar messages")]
        self._text.setText("\n".join(shown))
        self._dress(tone)
        self._place()
        self.show()
        self.raise_()
        if tone == "info":
            self._timer.start()
        else:
            self._timer.stop()

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Keep the notice in its corner."""
        if event.type() is QEvent.Type.Resize and not self.isHidden():
            self._place()
        return super().eventFilter(watched, event)

    def _place(self) -> None:
        room = self._over.size()
        width = min(_WIDEST, room.width() - 2 * _AIR)
        size = QSize(width, self.heightForWidth(width))
        below = room.height() if self._above.isHidden() else self._above.y()
        self.setGeometry(room.width() - width - _AIR, below - size.height() - _AIR, width, size.height())

    def dismiss(self) -> None:
        """Close the notice."""
        self._timer.stop()
        self._lines = []
        self.hide()

    def _dress(self, tone: str) -> None:
        self._sign.setPixmap(pixmap(*_ICONS[tone], 20))
        self._close.setIcon(icon("x", "muted"))
        self.setProperty("tone", tone)
        self.style().unpolish(self)
        self.style().polish(self)
