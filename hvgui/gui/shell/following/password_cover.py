"""Covers the secrets in the box of addresses, so that an onlooker or a shared screen doesn't get them."""

from PySide6.QtGui import QColor, QSyntaxHighlighter, QTextCharFormat
from PySide6.QtWidgets import QApplication

from hvgui.exchange.delivery.addresses import secret_spans


class PasswordCover(QSyntaxHighlighter):
    """Draws each password and token as a gray bar. The text stays as it is, and selecting it shows it."""

    def highlightBlock(self, text: str) -> None:
        """Cover the secrets of one line."""
        cover = QTextCharFormat()
        cover.setForeground(QColor("transparent"))
        cover.setBackground(QApplication.palette().placeholderText())
        for start, end in secret_spans(text):
            self.setFormat(_qt_length(text[:start]), _qt_length(text[start:end]), cover)


def _qt_length(text: str) -> int:
    """Qt counts some letters twice."""
    return len(text.encode("utf-16-le", "surrogatepass")) // 2
