"""Creates buttons that Enter in a text field never presses."""

from __future__ import annotations

from collections.abc import Callable

from PySide6.QtCore import QSize, Qt
from PySide6.QtGui import QFont, QFontMetrics, QKeyEvent
from PySide6.QtWidgets import QPushButton, QToolButton, QWidget

from hvgui.gui.look.icons import icon


class Button(QPushButton):
    """Leaves room for bold text in case it becomes the main button. Qt measures only the normal font."""

    def sizeHint(self) -> QSize:
        size = super().sizeHint()
        if not self.isDefault():
            return size
        bold = QFont(self.font())
        bold.setWeight(QFont.Weight.DemiBold)
        words, flag = self.text(), Qt.TextFlag.TextShowMnemonic
        more = QFontMetrics(bold).size(flag, words).width() - self.fontMetrics().size(flag, words).width()
        return QSize(size.width() + max(0, more), size.height())

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Let Enter press the focused button. Qt only does this for the highlighted default button."""
        if event.key() in (Qt.Key.Key_Return, Qt.Key.Key_Enter):
            self.click()
        else:
            super().keyPressEvent(event)

    def minimumSizeHint(self) -> QSize:
        return self.sizeHint()


def push_button(
    words: str, name: str, run: Callable[[], object] | None = None, parent: QWidget | None = None
) -> QPushButton:
    """Return a button that calls `run` when clicked."""
    button = Button(words, parent)
    button.setObjectName(name)
    button.setAutoDefault(False)
    if run is not None:
        button.clicked.connect(lambda *_: run())
    return button


def tool_button(drawing: str, words: str, name: str, run: Callable[[], object]) -> QToolButton:
    """Return an icon button. `words` is its tooltip and the text for screen readers."""
    button = QToolButton()
    button.setObjectName(name)
    button.setIcon(icon(drawing))
    button.setToolTip(words)
    button.setAccessibleName(words)
    button.clicked.connect(lambda *_: run())
    return button
