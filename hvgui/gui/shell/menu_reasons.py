"""Explains in menus why commands are unavailable.

A reason appears below its entry, or below adjacent entries that share it. A reason that disables entries throughout the
menu, such as viewing the past, appears once at the top.
"""

from __future__ import annotations

from collections import Counter
from itertools import groupby

from PySide6.QtCore import Qt
from PySide6.QtGui import QAction
from PySide6.QtWidgets import QHBoxLayout, QLabel, QMenu, QWidget, QWidgetAction

from hvgui.gui.look.icons import pixmap

_WIDEST = 340
_BELOW_TITLE = 30
"""Indentation of the command titles, after their icons."""
_SEVERAL = 3


class ReasonRow(QWidgetAction):
    """A non-interactive line of text between the commands."""

    def __init__(self, reason: str, menu: QMenu, *, is_common: bool = False) -> None:
        super().__init__(menu)
        self.reason = reason
        self.setEnabled(False)
        row = QWidget(menu)
        words = QLabel(reason, row)
        words.setObjectName("common reason" if is_common else "reason")
        words.setTextFormat(Qt.TextFormat.PlainText)
        words.setWordWrap(True)
        words.setProperty("role", "reason")
        words.ensurePolished()
        # A menu asks for a row's size only once and doesn't support wrapping.
        width = min(_WIDEST, words.fontMetrics().horizontalAdvance(reason) + 4)
        words.setFixedSize(width, words.heightForWidth(width))
        line = QHBoxLayout(row)
        line.setContentsMargins(10 if is_common else _BELOW_TITLE, 6 if is_common else 0, 12, 6)
        line.setSpacing(10)
        if is_common:
            sign = QLabel(row)
            sign.setPixmap(pixmap("info-circle", "accent", 16))
            line.addWidget(sign, 0, Qt.AlignmentFlag.AlignTop)
            row.setProperty("role", "common reason")
            row.setAttribute(Qt.WidgetAttribute.WA_StyledBackground)
        line.addWidget(words)
        line.addStretch(1)
        self.setDefaultWidget(row)


def add_reasons(menu: QMenu, reasons: dict[QAction, str]) -> None:
    """Insert the reasons for unavailable entries into a menu."""
    entries = menu.actions()
    runs = [reason for reason, _ in groupby(reasons.get(entry, "") for entry in entries) if reason]
    common, number = Counter(runs).most_common(1)[0] if runs else ("", 0)
    if number < _SEVERAL:
        common = ""
    for place, entry in enumerate(entries):
        reason = reasons.get(entry, "")
        following = entries[place + 1] if place + 1 < len(entries) else None
        if reason and reason != common and (following is None or reasons.get(following) != reason):
            row = ReasonRow(reason, menu)
            if following is None:
                menu.addAction(row)
            else:
                menu.insertAction(following, row)
    if common:
        menu.insertAction(entries[0], ReasonRow(common, menu, is_common=True))
