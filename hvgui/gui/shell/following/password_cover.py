"""Covers the passwords in the box of addresses, so that an onlooker or a shared screen doesn't get them."""

from PySide6.QtCore import QRegularExpression
from PySide6.QtGui import QColor, QSyntaxHighlighter, QTextCharFormat
from PySide6.QtWidgets import QApplication

_PASSWORD = QRegularExpression(r"://[^:/?]*:([^/?]+)@")
"""Qt's expressions count positions as its text does."""


class PasswordCover(QSyntaxHighlighter):
    """Draws each password as a gray bar. The text stays as it is, and selecting it shows it."""

    def highlightBlock(self, text: str) -> None:
        """Cover the password of one line."""
        found = _PASSWORD.match(text)
        if found.hasMatch():
            cover = QTextCharFormat()
            cover.setForeground(QColor("transparent"))
            cover.setBackground(QApplication.palette().placeholderText())
            self.setFormat(found.capturedStart(1), found.capturedLength(1), cover)
