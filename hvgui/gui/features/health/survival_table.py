"""The table that compares the quorum models by the failures that they survive."""

from PySide6.QtCore import QSize, Qt
from PySide6.QtGui import QFont, QResizeEvent
from PySide6.QtWidgets import QAbstractItemView, QHeaderView, QTreeWidget, QTreeWidgetItem, QWidget

from hvgui.cluster.labels import label
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.results.tones import Ink
from hvgui.gui.model.votes import Survival
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.lists import set_up_listing

_MIN_REMARK_WIDTH = 100
_NODES_COLUMN = 2
_TABLE_GAP = 12
"""Between columns, so that their texts don't read as one sentence."""


class SurvivalTable(QTreeWidget):
    """The table of how many failures each quorum model survives."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        titles = (tr("Model"), tr("Votes"), tr("Nodes that can fail"), tr("Without its witness"), tr("Remark"))
        set_up_listing(self, "survival", tr("Failures that each quorum model can sustain"), titles, widths=None)
        self.setUniformRowHeights(False)
        self.setWordWrap(True)
        self.setSelectionMode(QAbstractItemView.SelectionMode.NoSelection)
        self.setVerticalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.header().setStretchLastSection(True)
        self.header().setSectionResizeMode(QHeaderView.ResizeMode.Fixed)
        self._shown: tuple[tuple[Survival, ...], QuorumModel] | None = None

    def show_rows(self, rows: tuple[Survival, ...], chosen: QuorumModel) -> None:
        """Show one row per model. The selected one is checked and bold."""
        if self._shown == (rows, chosen):
            return
        self._shown = (rows, chosen)
        self.clear()
        for row in rows:
            self.addTopLevelItem(_item(row, is_chosen=row.model is chosen))
        for column in range(self.columnCount() - 1):
            needed = max(self.sizeHintForColumn(column), self.header().sectionSizeHint(column))
            self.setColumnWidth(column, needed + _TABLE_GAP)
        self._fit_remarks()

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Wrap the remarks to the width that is left for them."""
        super().resizeEvent(event)
        if event.size().width() != event.oldSize().width():
            self._fit_remarks()

    def _fit_remarks(self) -> None:
        last = self.columnCount() - 1
        metrics = self.fontMetrics()
        height = self.header().sizeHint().height()
        items = list(filter(None, map(self.topLevelItem, range(self.topLevelItemCount()))))
        # In a narrow window, the nodes that can fail are wrapped too, so that a remark gets more than a word per line.
        shared = self.viewport().width() - self.columnViewportPosition(last) + self.columnWidth(_NODES_COLUMN)
        unwrapped = (
            max((metrics.horizontalAdvance(item.text(_NODES_COLUMN)) for item in items), default=0) + 3 * _TABLE_GAP
        )
        nodes_width = max(self.header().sectionSizeHint(_NODES_COLUMN), min(unwrapped, 2 * shared // 5))
        self.setColumnWidth(_NODES_COLUMN, nodes_width)
        widths = {_NODES_COLUMN: nodes_width, last: max(_MIN_REMARK_WIDTH, shared - nodes_width)}
        for item in items:
            texts = (
                metrics.boundingRect(0, 0, width - 2 * _TABLE_GAP, 0, Qt.TextFlag.TextWordWrap, item.text(column))
                for column, width in widths.items()
            )
            text_height = max(metrics.height(), *(text.height() for text in texts))
            item.setSizeHint(last, QSize(_MIN_REMARK_WIDTH, text_height + _TABLE_GAP))
            height += item.sizeHint(last).height()
        self.setFixedHeight(height + 2 * self.frameWidth() + 6)


def _item(row: Survival, *, is_chosen: bool) -> QTreeWidgetItem:
    remark = row.remark
    if row.is_recommended:
        remark = f"{tr('Recommended.')} {remark}".strip()
    item = QTreeWidgetItem([tr(label(row.model)), row.votes, row.with_witness, row.without_witness, remark])
    item.setIcon(0, icon("circle-check", Ink.ACCENT) if is_chosen else icon("circle", Ink.MUTED))
    font = QFont(item.font(0))
    font.setBold(is_chosen)
    item.setFont(0, font)
    for column in range(5):
        item.setToolTip(column, item.text(column))
    return item
