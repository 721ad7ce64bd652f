"""The list of pages at the left of Settings and Compare, each with an icon and a line below its title."""

from PySide6.QtCore import QModelIndex, QPersistentModelIndex, QSize, Qt, Signal
from PySide6.QtGui import QColor, QFontMetrics, QPainter
from PySide6.QtWidgets import (
    QListWidget,
    QListWidgetItem,
    QStyle,
    QStyledItemDelegate,
    QStyleOptionViewItem,
    QWidget,
)

from hvgui.cluster.results.tones import Ink
from hvgui.gui.style.icons import icon
from hvgui.gui.style.painting import semibold
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import with_name

_LINE, _DRAWING, _CHANGED, _ID = (Qt.ItemDataRole.UserRole + number for number in range(4))
_LEFT = int(Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignVCenter | Qt.TextFlag.TextSingleLine)
_WIDTH = 256
_ICON = 16
_MARGIN = 12
_DOT = 7
_EDGE = 8
_AROUND_TITLE = 2 * _EDGE + _MARGIN + _ICON + 20


class RowList(QListWidget):
    """The list of pages, in groups with headings. The arrow keys move between pages."""

    chosen = Signal(str)
    """Emitted with the ID of a page."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        with_name(self, "settings pages", tr("Settings"))
        self.setFixedWidth(_WIDTH)
        self.setItemDelegate(_RowDelegate(self))
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.setVerticalScrollMode(QListWidget.ScrollMode.ScrollPerPixel)
        self.setStyleSheet("QListView { border: none; border-radius: 0; padding: 4px 0; }")
        self._rows: dict[str, QListWidgetItem] = {}
        self.currentItemChanged.connect(self._emit_page)

    def add_group(self, title: str) -> None:
        """Add a heading."""
        item = QListWidgetItem(title, self)
        item.setFlags(Qt.ItemFlag.NoItemFlags)

    def add_page(self, name: str, title: str, drawing: str) -> None:
        """Add a page below the last heading."""
        item = self._rows[name] = QListWidgetItem(title, self)
        item.setData(_ID, name)
        item.setData(_DRAWING, drawing)
        # The title is bold while it's selected.
        title_width = QFontMetrics(semibold(self.font())).horizontalAdvance(title)
        self.setFixedWidth(max(self.width(), title_width + _AROUND_TITLE))

    def show_message(self, name: str, line: str, *, is_changed: bool) -> None:
        """Show the current values of a page, and whether it has changes."""
        item = self._rows[name]
        if (item.data(_LINE), item.data(_CHANGED)) == (line, is_changed):
            return
        item.setData(_LINE, line)
        item.setData(_CHANGED, is_changed)
        item.setToolTip(line)
        spoken = tr("{title}: {line}, changed") if is_changed else "{title}: {line}"
        item.setData(Qt.ItemDataRole.AccessibleTextRole, spoken.format(title=item.text(), line=line))

    def line(self, name: str) -> str:
        """Return the line below a page's title."""
        return str(self._rows[name].data(_LINE) or "")

    def is_marked(self, name: str) -> bool:
        """Return whether a page has a dot."""
        return bool(self._rows[name].data(_CHANGED))

    def choose(self, name: str) -> None:
        """Open a page."""
        self.setCurrentItem(self._rows[name])

    def _emit_page(self, item: QListWidgetItem | None) -> None:
        if item is not None and item.data(_ID):
            self.chosen.emit(item.data(_ID))


class _RowDelegate(QStyledItemDelegate):
    """Paints headings, and rows of two lines."""

    def sizeHint(self, option: QStyleOptionViewItem, index: QModelIndex | QPersistentModelIndex) -> QSize:
        """Return the height, which grows with the font."""
        line = option.fontMetrics.height()
        return QSize(_WIDTH, 2 * line + 8 if index.data(_ID) else line + 10)

    def paint(
        self, painter: QPainter, option: QStyleOptionViewItem, index: QModelIndex | QPersistentModelIndex
    ) -> None:
        """Paint one row."""
        scheme = colors()
        area = option.rect.adjusted(_EDGE, 0, -_EDGE, 0)
        bold = semibold(option.font)
        painter.save()
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        if not index.data(_ID):
            painter.setFont(bold)
            painter.setPen(scheme.muted)
            painter.drawText(area.adjusted(_EDGE, 0, 0, 0), _LEFT, index.data())
            painter.restore()
            return
        chosen = bool(option.state & QStyle.StateFlag.State_Selected)
        painter.setPen(Qt.PenStyle.NoPen)
        if chosen:
            painter.setBrush(QColor(scheme.selected))
            painter.drawRoundedRect(area, 5, 5)
            painter.fillRect(area.left(), area.top() + 8, 3, area.height() - 16, scheme.accent)
        half = area.height() // 2
        right = area.right()
        if index.data(_CHANGED):
            right -= _DOT + _EDGE
            painter.setBrush(QColor(scheme.accent))
            painter.drawEllipse(right, area.top() + half // 2, _DOT, _DOT)
        left = area.left() + _MARGIN
        icon(index.data(_DRAWING), Ink.MUTED).paint(painter, left, area.center().y() - _ICON // 2, _ICON, _ICON)
        left += _ICON + 10
        width = right - left - 4
        for text, top, font, color in (
            (index.data(), area.top() + 2, bold if chosen else option.font, scheme.text),
            (index.data(_LINE) or "", area.top() + half - 1, option.font, scheme.muted),
        ):
            painter.setFont(font)
            painter.setPen(scheme.on_selected if chosen else color)
            elided = painter.fontMetrics().elidedText(text, Qt.TextElideMode.ElideRight, width)
            painter.drawText(left, top, width, half, _LEFT, elided)
        painter.restore()
