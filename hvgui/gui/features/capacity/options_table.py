"""The table of Capacity's options. Each row has a link that tries it in the lab."""

from collections.abc import Sequence
from functools import partial

from PySide6.QtCore import QModelIndex, QPersistentModelIndex, QSize, Signal
from PySide6.QtGui import QColor, QPalette, QResizeEvent
from PySide6.QtWidgets import (
    QHeaderView,
    QPushButton,
    QStyledItemDelegate,
    QStyleOptionViewItem,
    QTreeWidget,
    QTreeWidgetItem,
    QWidget,
)

from hvgui.cluster.results.capacity import LimitedBy, VmRoom
from hvgui.cluster.values.assumed_marker import marked
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.painting import semibold
from hvgui.gui.style.theme import Colors, colors
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import enable_unless, link_button, with_name
from hvgui.requests.capacity_options import OPTION_HEADINGS, CapacityOption

_DATE_COLUMN = OPTION_HEADINGS.index("Lasts until")
_LIMIT_COLUMN = OPTION_HEADINGS.index("Limited by")
_ROOM_COLUMN = OPTION_HEADINGS.index("Room for VMs")
NIGHT_COLUMN = OPTION_HEADINGS.index("Patch night")
_LINK_COLUMN = len(OPTION_HEADINGS)
_ROW_PADDING = 6
_CELL_PADDING = 7
_MIN_TITLE_LETTERS = 24
_MIN_LIMIT_LETTERS = 14
_EXPLANATIONS = {
    "Lasts until": "When the first thing runs out with this option.",
    "Limited by": "What runs out first. VMs can be moved off a full volume, so the next limit is named too.",
    "Room for VMs": "How many more VMs fit today. The parentheses say what keeps more from fitting.",
    "Patch night": "How long it takes to patch all nodes, one after the other.",
    "Core licenses": "How many core licenses of Windows Server Datacenter the nodes need.",
}
_LIMITS = {
    LimitedBy.MEMORY: "memory",
    LimitedBy.CPU: "CPU",
    LimitedBy.VCPUS: "virtual processors",
    LimitedBy.STORAGE: "storage",
}
_SHEET = """
QTreeView, QHeaderView {{ background: transparent; }}
QHeaderView::section {{ background: transparent; color: {muted}; font-weight: 400; padding: 2px 10px; }}
QHeaderView::section:first {{ color: {text}; font-weight: 600; }}
QTreeView::item {{ padding: 0 {padding}px; border-bottom: 1px solid {border}; }}
QTreeView::item:selected {{ background: {blue_band}; }}
QTreeView::item:selected:active {{ background: {selected}; }}
"""


class _KeepsColors(QStyledItemDelegate):
    """Lets a red date stay red in the selected row."""

    def initStyleOption(self, option: QStyleOptionViewItem, index: QModelIndex | QPersistentModelIndex) -> None:
        super().initStyleOption(option, index)
        option.palette.setBrush(QPalette.ColorRole.HighlightedText, option.palette.text())


class OptionsTable(QTreeWidget):
    """The options, a row each. A row is updated in place, so that a link keeps the focus when a night arrives."""

    try_wanted = Signal(int)
    """Emitted with the number of the row."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        with_name(self, "capacity options", tr("Options"))
        self.links: list[QPushButton] = []
        """The link of each row."""
        self._scheme: Colors | None = None
        self.setHeaderLabels([*map(tr, OPTION_HEADINGS), ""])
        for heading, explanation in _EXPLANATIONS.items():
            self.headerItem().setToolTip(OPTION_HEADINGS.index(heading), tr(explanation))
        self.setItemDelegate(_KeepsColors(self))
        self.setRootIsDecorated(False)
        self.setAllColumnsShowFocus(True)
        self.header().setStretchLastSection(False)
        self.header().setSectionsMovable(False)
        self.header().setSectionResizeMode(QHeaderView.ResizeMode.Fixed)

    @property
    def row_height(self) -> int:
        """The height of each row."""
        return self.fontMetrics().height() + _ROW_PADDING

    def show_options(self, options: Sequence[CapacityOption], title: str, pending_text: str) -> None:
        """Show the rows. `pending_text` stands for a patch night that hasn't been simulated yet."""
        if self._scheme != colors():
            self._scheme = colors()
            self.setStyleSheet(_SHEET.format(padding=_CELL_PADDING, **vars(colors())))
        self.headerItem().setText(0, title)
        if len(options) != self.topLevelItemCount():
            self._make_rows(len(options))
        if options:
            has_dates = any(option.nearest.is_known for option in options)
            self.setColumnHidden(_DATE_COLUMN, not has_dates)
            self.setColumnHidden(_LIMIT_COLUMN, not any(option.cells[_LIMIT_COLUMN] for option in options))
        for link in self.links:
            # A taller link would make its row taller than the panel expects.
            link.setFixedHeight(self.row_height)
        for number, option in enumerate(options):
            if (item := self.topLevelItem(number)) is not None:
                self._fill_row(item, option, pending_text)
        self._fit_columns()

    def offer_trials(self, options: Sequence[CapacityOption], why_unchangeable: str) -> None:
        """Enable the links of the options that can be tried."""
        for link, option in zip(self.links, options, strict=True):
            # The view shows each widget that it has, so the row without a change gets an empty one.
            link.setText("" if option.wish is None else tr("Simulate in the lab"))
            tip = tr("Applies this option to the lab. One Undo takes it back.")
            enable_unless(link, why_unchangeable or _why_not_tried(option), tip)
            link.setAccessibleName(tr("Simulate in the lab: {title}", title=option.title))
            link.setAccessibleDescription(link.toolTip())

    def _make_rows(self, count: int) -> None:
        self.clear()
        self.links = []
        for number in range(count):
            item = QTreeWidgetItem(self)
            link = link_button("", "try option", partial(self.try_wanted.emit, number))
            keep_space(link)
            self.setItemWidget(item, _LINK_COLUMN, link)
            self.links.append(link)

    def _fill_row(self, item: QTreeWidgetItem, option: CapacityOption, pending_text: str) -> None:
        scheme = colors()
        texts = list(option.cells)
        inks = [scheme.text] * len(texts)
        room = option.room
        item.setToolTip(_ROOM_COLUMN, "")
        item.setToolTip(_LIMIT_COLUMN, texts[_LIMIT_COLUMN])
        texts[_LIMIT_COLUMN] = _short_limit_text(option)
        if option.is_untried or option.refused:
            column = _ROOM_COLUMN if self.isColumnHidden(_DATE_COLUMN) else _DATE_COLUMN
            texts[column] = pending_text if option.is_untried else texts[_DATE_COLUMN]
            inks[column] = scheme.muted
        if room is not None and room.is_known and not option.refused:
            texts[_ROOM_COLUMN] = _room_text(room)
            item.setToolTip(_ROOM_COLUMN, "\n".join((*room.obstacles, room.why, *map(_doubt_text, room.doubts))))
        elif room is not None:
            inks[_ROOM_COLUMN] = scheme.muted
        if option.is_night_pending:
            texts[NIGHT_COLUMN] = pending_text
        if option.night_seconds is None:
            inks[NIGHT_COLUMN] = scheme.muted
        date_font = self.font()
        if option.rating.is_trouble:
            inks[_DATE_COLUMN] = scheme.of(option.rating)
            date_font = semibold(date_font)
        elif not option.nearest.is_known:
            inks[_DATE_COLUMN] = scheme.muted
        elif room is not None and room.obstacles:
            # The cluster can't sustain the failure today, and this option doesn't change that.
            texts[_DATE_COLUMN] = tr("{date} after a fix", date=texts[_DATE_COLUMN])
            inks[_DATE_COLUMN] = scheme.muted
        item.setToolTip(_DATE_COLUMN, option.refused or "\n".join(room.obstacles if room else ()))
        for column, (text, ink) in enumerate(zip(texts, inks, strict=True)):
            item.setText(column, text)
            item.setForeground(column, QColor(ink))
        item.setFont(_DATE_COLUMN, date_font)
        item.setToolTip(0, option.title)
        item.setSizeHint(0, QSize(0, self.row_height))

    def _fit_columns(self) -> None:
        """Give each column what it needs, and spread the rest. The limits give way first, and then the titles."""
        metrics = self.fontMetrics()
        header = self.header()
        widths = [max(self.sizeHintForColumn(column), header.sectionSizeHint(column)) for column in range(_LINK_COLUMN)]
        # The columns must not move when the nights arrive.
        longest_night = max(metrics.horizontalAdvance(text) for text in (tr("calculating..."), "10 h 00 min"))
        widths[NIGHT_COLUMN] = max(widths[NIGHT_COLUMN], longest_night + 3 * _CELL_PADDING)
        widths.append(metrics.horizontalAdvance(tr("Simulate in the lab")) + 3 * _CELL_PADDING)
        titles = (item.text(0) for row in range(self.topLevelItemCount()) if (item := self.topLevelItem(row)))
        longest_title = max(map(metrics.horizontalAdvance, titles), default=0)
        narrowest_title = metrics.horizontalAdvance("n" * _MIN_TITLE_LETTERS)
        widths[0] = max(widths[0], narrowest_title, longest_title + 3 * _CELL_PADDING)
        widths = [0 if self.isColumnHidden(column) else width for column, width in enumerate(widths)]
        spare = self.viewport().width() - sum(widths)
        if spare > 0:
            share = spare // _LINK_COLUMN
            widths[1:_LINK_COLUMN] = [width + share if width else 0 for width in widths[1:_LINK_COLUMN]]
        else:
            narrowest_limit = min(widths[_LIMIT_COLUMN], metrics.horizontalAdvance("n" * _MIN_LIMIT_LETTERS))
            widths[_LIMIT_COLUMN] = max(narrowest_limit, widths[_LIMIT_COLUMN] + spare)
        widths[0] = max(narrowest_title, self.viewport().width() - sum(widths[1:]))
        for column, width in enumerate(widths):
            if width:
                header.resizeSection(column, width)

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        self._fit_columns()

    def focusNextPrevChild(self, is_forward: bool) -> bool:
        """Let Tab go through the links and on, and not from cell to cell."""
        return QWidget.focusNextPrevChild(self, is_forward)


def _short_limit_text(option: CapacityOption) -> str:
    """A long name of a volume would be in every row, and push out what differs between them."""
    text = option.cells[_LIMIT_COLUMN]
    name = "" if option.full_before is None else option.full_before.name
    if len(name) > _MIN_LIMIT_LETTERS and text != name:
        return text.replace(name, tr("A volume"), 1)
    return text


def _doubt_text(clause: str) -> str:
    return tr("It may be fewer, because {doubt}.", doubt=clause)


def _room_text(room: VmRoom) -> str:
    """Return the room with its limit, which explains why an option that adds something else gains no room."""
    count = room.number_text(room.vms).capitalize()
    if room.obstacles and room.vms_once_fixed:
        text = tr("0 ({count} after a fix)", count=room.number_text(room.vms_once_fixed))
    elif room.limited_by is LimitedBy.OTHER:
        text = count
    else:
        text = tr("{count} ({limit})", count=count, limit=tr(_LIMITS[room.limited_by]))
    return marked(text, room.is_assumed)


def _why_not_tried(option: CapacityOption) -> str:
    if option.wish is None:
        return tr("This is the cluster as it is.")
    if option.is_untried:
        return tr("This option hasn't been calculated yet.")
    if option.refused or option.stages:
        return option.refused
    return " ".join((tr("It can only be calculated."), *option.notes[:1]))
