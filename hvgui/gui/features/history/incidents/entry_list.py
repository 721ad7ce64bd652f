"""The list at the left of What happened. Texts are only built for the visible entries."""

import re
from collections.abc import Sequence

from PySide6.QtCore import QAbstractListModel, QModelIndex, QPersistentModelIndex, QPointF, QRectF, QSize, Qt, Signal
from PySide6.QtGui import QFont, QFontMetricsF, QPainter, QResizeEvent
from PySide6.QtWidgets import QListView, QStyle, QStyledItemDelegate, QStyleOptionViewItem, QWidget

from hvgui.cluster.results.incident_text import MomentText
from hvgui.gui.cards.card_style import box
from hvgui.gui.cards.painted_chart import write
from hvgui.gui.cards.panels import ICON_PIXELS, RADIUS
from hvgui.gui.features.history.incidents.entries import EntryTexts, IncidentEntry
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr

_Index = QModelIndex | QPersistentModelIndex
_ROOT = QModelIndex()
_MARGIN = 10
_TEXT_LEFT = 37
_LINE_GAP = 5
_SMALL_TEXT = 0.92
_UNBROKEN = re.compile(r"\d+ \S+(?: \d+ \S+)?|\S+")
"""A word, or numbers with their units: `1 min 40 s`."""
_MEASURED_ENTRIES = 12
"""The newest entries decide on the height of all, so that the texts of the others needn't be built."""


class IncidentListModel(QAbstractListModel):
    """The entries, with the texts of those that have been shown."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.entries: Sequence[IncidentEntry] = ()
        self._moment: MomentText = str
        self._texts: dict[int, EntryTexts] = {}

    def show_entries(self, entries: Sequence[IncidentEntry], moment: MomentText) -> None:
        """Replace the entries."""
        has_other_keys = [entry.key for entry in entries] != [entry.key for entry in self.entries]
        if has_other_keys:
            self.beginResetModel()
        self.entries = entries
        self._moment = moment
        self._texts.clear()
        if has_other_keys:
            self.endResetModel()
        else:
            self.dataChanged.emit(self.index(0), self.index(len(entries) - 1))

    def texts(self, row: int) -> EntryTexts:
        """Return how an entry is shown."""
        if row not in self._texts:
            self._texts[row] = self.entries[row].texts(self._moment)
        return self._texts[row]

    def rowCount(self, parent: _Index = _ROOT) -> int:
        if parent.isValid():
            return 0
        return len(self.entries)

    def data(self, index: _Index, role: int = Qt.ItemDataRole.DisplayRole) -> str | None:
        if not index.isValid():
            return None
        if role in (Qt.ItemDataRole.DisplayRole, Qt.ItemDataRole.ToolTipRole):
            texts = self.texts(index.row())
            return f"{texts.title}\n{texts.line}"
        if role == Qt.ItemDataRole.AccessibleDescriptionRole and self.entries[index.row()].is_new:
            return tr("New since you last looked")
        return None


class IncidentList(QListView):
    """The list of incidents, in which one entry is always selected. New ones are bold."""

    entry_chosen = Signal()

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("incident list")
        self.setAccessibleName(tr("Incidents"))
        self.setProperty("role", "cards")
        self.setUniformItemSizes(True)
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.setVerticalScrollMode(QListView.ScrollMode.ScrollPerPixel)
        self.has_third_line = False
        self.rows = IncidentListModel(self)
        self.setModel(self.rows)
        self.setItemDelegate(_HappenedDelegate(self))
        self.selectionModel().currentChanged.connect(self.entry_chosen)
        self.rows.modelReset.connect(self._fit_height)
        self.rows.dataChanged.connect(self._fit_height)

    @property
    def entry(self) -> IncidentEntry | None:
        """The selected entry."""
        if not self.currentIndex().isValid():
            return None
        return self.rows.entries[self.currentIndex().row()]

    def select(self, key: str) -> None:
        """Select the entry with this key, or else the first."""
        rows = (row for row, entry in enumerate(self.rows.entries) if entry.has_key(key))
        self.setCurrentIndex(self.rows.index(next(rows, 0)))

    def small_font(self) -> QFont:
        """Return the font of the lines below a title."""
        font = self.font()
        font.setPointSizeF(_SMALL_TEXT * self.fontInfo().pointSizeF())
        return font

    def lines_of(self, row: int) -> list[str]:
        """Return the text below an entry's title, in two lines if it's too long for one."""
        text = self.rows.texts(row).line
        metrics = QFontMetricsF(self.small_font())
        width = self.viewport().width() - _TEXT_LEFT - _LINE_GAP
        if metrics.horizontalAdvance(text) > width:
            for word in reversed(list(_UNBROKEN.finditer(text))):
                if metrics.horizontalAdvance(text[: word.end()]) <= width:
                    return [text[: word.end()], text[word.end() :].strip()]
        return [text]

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        self._fit_height()

    def _fit_height(self) -> None:
        measured = range(min(self.rows.rowCount(), _MEASURED_ENTRIES))
        needs_third_line = any(len(self.lines_of(row)) > 1 for row in measured)
        if needs_third_line != self.has_third_line:
            self.has_third_line = needs_third_line
            self.scheduleDelayedItemsLayout()


class _HappenedDelegate(QStyledItemDelegate):
    def __init__(self, view: IncidentList) -> None:
        super().__init__(view)
        self._view = view
        self._rows = view.rows

    def sizeHint(self, option: QStyleOptionViewItem, index: _Index) -> QSize:
        lines = 2 + self._view.has_third_line
        return QSize(_TEXT_LEFT, lines * option.fontMetrics.height() + 2 * _MARGIN + _LINE_GAP + 1)

    def paint(self, painter: QPainter, option: QStyleOptionViewItem, index: _Index) -> None:
        scheme = colors()
        texts = self._rows.texts(index.row())
        area = QRectF(option.rect).adjusted(0, 0, 0, -1)
        painter.save()
        painter.fillRect(QRectF(area.left(), area.bottom(), area.width(), 1), scheme.border)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        if option.state & QStyle.StateFlag.State_Selected:
            box(painter, area, RADIUS - 1, scheme.selected)
        if option.state & QStyle.StateFlag.State_HasFocus:
            box(painter, area, RADIUS - 1, None, scheme.accent)
        line = area.adjusted(_TEXT_LEFT, _MARGIN, -_LINE_GAP, 0)
        line.setHeight(option.fontMetrics.height())
        corner = QPointF(area.left() + _MARGIN, round(line.center().y() - ICON_PIXELS / 2))
        painter.drawPixmap(corner, pixmap(texts.icon, texts.tone, ICON_PIXELS))
        painter.setFont(option.font)
        write(painter, line, texts.title, scheme.text, bold=self._rows.entries[index.row()].is_new)
        painter.setFont(self._view.small_font())
        below = [texts.line]
        if self._view.has_third_line:
            below = self._view.lines_of(index.row())
        for number, text in enumerate(below, 1):
            write(painter, line.translated(0, number * line.height() + _LINE_GAP), text, scheme.muted)
        painter.restore()
