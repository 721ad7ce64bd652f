"""Arranges the rows of a form: captions, several fields in a row, and tabs."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from PySide6.QtCore import Qt
from PySide6.QtWidgets import (
    QCheckBox,
    QFormLayout,
    QGridLayout,
    QLabel,
    QScrollArea,
    QTabWidget,
    QWidget,
)

from hvgui.gui.kit.boxes import called, hbox, spring, vbox
from hvgui.gui.kit.choices import ChoiceButtons
from hvgui.gui.kit.fields import Field

_NARROWEST, _WIDEST = 96, 136
_ONE_LINE = 32
"""The height of a single-line field. Captions are centered beside such fields, and top-aligned for taller ones."""


class Together(QWidget):
    """Several fields in one row, as in "60 GB on Volume3". Their captions are the words between them."""

    def __init__(self, first: Field, *others: QWidget) -> None:  # type: ignore[type-arg]  # of any value
        """The first field's caption labels the whole row."""
        super().__init__()
        self.first = first
        row = hbox(first, margins=0, spacing=8)
        self.setLayout(row)
        for one in others:
            for widget in (*_caption(one), one):
                row.addWidget(widget)
        row.addStretch(1)
        self.setFocusProxy(first)


def rows_layout() -> QFormLayout:
    """Return an empty form layout."""
    form = QFormLayout()
    form.setContentsMargins(0, 0, 0, 0)
    form.setHorizontalSpacing(12)
    form.setVerticalSpacing(8)
    form.setFieldGrowthPolicy(QFormLayout.FieldGrowthPolicy.AllNonFixedFieldsGrow)
    return form


def add_row(form: QFormLayout, row: QWidget) -> None:
    """Add a field with its caption. Check boxes, buttons and widgets without caption take the full width."""
    first = row.first if isinstance(row, Together) else row
    if isinstance(row, Field):
        row.form = form
    captions = _caption(first)
    if not captions:
        form.addRow(row)
    for label in captions:
        width = label.sizeHint().width()
        label.setWordWrap(width > _WIDEST)
        label.setMinimumWidth(min(_WIDEST, max(_NARROWEST, width)))
        label.setMinimumHeight(min(first.sizeHint().height(), _ONE_LINE))
        if not label.wordWrap():
            # Otherwise the caption slides down when an error appears below the field.
            label.setMaximumHeight(max(label.minimumHeight(), label.sizeHint().height()))
        form.addRow(label, row)


def in_columns(rows: Iterable[Sequence[QWidget]]) -> QWidget:
    """Arrange several rows of fields so that their columns are aligned."""
    holder = QWidget()
    grid = QGridLayout(holder)
    grid.setContentsMargins(0, 0, 0, 0)
    grid.setHorizontalSpacing(8)
    grid.setVerticalSpacing(8)
    for row, parts in enumerate(rows):
        cells: list[QWidget] = []
        for one in parts:
            cells += (*_caption(one), one)
        for column, cell in enumerate(cells):
            grid.addWidget(cell, row, column)
    grid.setColumnStretch(grid.columnCount(), 1)
    grid.setRowStretch(grid.rowCount(), 1)
    return holder


def _caption(part: QWidget) -> tuple[QLabel, ...]:
    if not isinstance(part, Field) or not part.caption or isinstance(part.control, QCheckBox | ChoiceButtons):
        return ()
    label = QLabel(part.caption)
    label.setBuddy(part.control)
    return (label,)


def form_of(rows: Iterable[QWidget]) -> QWidget:
    """Return a widget with its own rows."""
    holder, form = QWidget(), rows_layout()
    for row in rows:
        add_row(form, row)
    holder.setLayout(vbox(form, spring(), margins=0))
    return holder


def scrolled(widget: QWidget) -> QScrollArea:
    """Return a scroll area for contents that may be taller than the page."""
    area = QScrollArea()
    area.setWidget(widget)
    area.setWidgetResizable(True)
    area.setFrameShape(QScrollArea.Shape.NoFrame)
    area.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
    area.setFocusPolicy(Qt.FocusPolicy.NoFocus)
    area.setMinimumWidth(widget.minimumSizeHint().width() + area.verticalScrollBar().sizeHint().width())
    return area


def on_tabs(name: str, pages: Mapping[str, Iterable[QWidget]]) -> QTabWidget:
    """Return tabs with groups of rows."""
    tabs = called(QTabWidget(), name)
    tabs.setDocumentMode(True)
    tabs.tabBar().setDrawBase(False)
    for title, rows in pages.items():
        page = form_of(rows)
        page.setContentsMargins(0, 12, 0, 0)
        tabs.addTab(page, title)
    return tabs
