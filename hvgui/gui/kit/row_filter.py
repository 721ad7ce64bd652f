"""The filter above a long list with check boxes."""

from __future__ import annotations

from PySide6.QtCore import QModelIndex, Qt
from PySide6.QtGui import QKeyEvent
from PySide6.QtWidgets import QLineEdit, QTreeWidget, QTreeWidgetItem

from hvgui.gui.look.translate import tr

_TO_THE_LIST = (Qt.Key.Key_Return, Qt.Key.Key_Enter, Qt.Key.Key_Down)


class RowFilter(QLineEdit):
    """Hides the rows that don't contain all the words. Hidden rows keep their check marks."""

    def __init__(self, tree: QTreeWidget, spoken: str) -> None:
        """`spoken`: what the list contains, for screen readers."""
        super().__init__()
        self._tree = tree
        self._texts: list[str] = []
        self.setObjectName(f"{tree.objectName()} filter")
        self.setPlaceholderText(tr("Filter"))
        self.setAccessibleName(tr("Filter: {what}", what=spoken))
        self.setClearButtonEnabled(True)
        self.textChanged.connect(self._filter)

    def _rows(self) -> list[QTreeWidgetItem]:
        items = (self._tree.topLevelItem(row) for row in range(self._tree.topLevelItemCount()))
        return [item for item in items if item is not None]

    def _filter(self, text: str) -> None:
        rows, words = self._rows(), text.casefold().split()
        if not self._texts:
            columns = range(self._tree.columnCount())
            self._texts = [" ".join(item.text(column) for column in columns).casefold() for item in rows]
        for item, has in zip(rows, self._texts, strict=True):
            is_out = any(word not in has for word in words)
            if item.isHidden() is not is_out:
                item.setHidden(is_out)
        current = self._tree.currentItem()
        if current is not None and current.isHidden():
            # Otherwise Space would toggle the check box of a hidden row.
            self._tree.setCurrentIndex(QModelIndex())

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Go to the first row that was found. Enter would press the dialog's main button otherwise."""
        if event.key() not in _TO_THE_LIST:
            super().keyPressEvent(event)
            return
        found = next((item for item in self._rows() if not item.isHidden()), None)
        if found is not None:
            self._tree.setCurrentItem(found)
            self._tree.setFocus(Qt.FocusReason.ShortcutFocusReason)
