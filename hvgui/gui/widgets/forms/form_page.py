"""A page that is a form, and the layout of its rows."""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from typing import Any, TypeGuard

from msgspec.structs import replace
from PySide6.QtCore import QSize, Qt
from PySide6.QtWidgets import (
    QCheckBox,
    QComboBox,
    QFormLayout,
    QLabel,
    QLineEdit,
    QScrollArea,
    QSizePolicy,
    QWidget,
)

from hvgui.gui.style.layout_items import add_layout
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.widgets.controls import Explanation, ScrollArea, grid_layout, hbox, spring, vbox
from hvgui.gui.widgets.dialogs import Page
from hvgui.gui.widgets.forms.choices import ChoiceButtons
from hvgui.gui.widgets.forms.fields import Field

_NARROWEST, _WIDEST = 96, 136
_MIN_LIST_LETTERS = 8
_ONE_LINE = 32
"""The height of a single-line field. Captions are centered beside such fields, and top-aligned for taller ones."""


class FormPage(Page):
    """A page with a form. Its rows are fields, several fields as `FieldRow`, an `Explanation`, or any widget.

    `changed` is emitted when the user changes a value, not when the form is filled. Fields with `sets` can be filled
    from a record and written back to it.
    """

    def __init__(self, title: str, name: str, rows: Sequence[QWidget] = ()) -> None:
        super().__init__(title, name)
        self._is_filling = False
        self.fields: tuple[Field[Any], ...] = ()
        self.begins_at: Field[Any] | None = None
        """The field that gets the focus, if it isn't the first."""
        self._explanations: tuple[Explanation, ...] = ()
        self.form = rows_layout()
        add_layout(self.column, self.form)
        self.add_rows(rows)

    def add_rows(self, rows: Sequence[QWidget]) -> None:
        """Add rows at the end."""
        for row in rows:
            add_row(self.form, row)
            self.watch(row)
        self.refresh()

    def watch(self, part: QWidget) -> None:
        """Treat the fields and explanations in a widget as the page's own, wherever it stands."""
        for field in _of_kind(part, Field):
            self.fields += (field,)
            field.changed.connect(self.emit_changed)
        self._explanations += _of_kind(part, Explanation)

    def replace_rows(self, rows: Sequence[QWidget]) -> None:
        """Replace all rows."""
        self.fields, self._explanations = (), ()
        while self.form.rowCount():
            self.form.removeRow(0)
        self.add_rows(rows)

    def narrow_lists(self) -> None:
        """Let the drop-down lists become as narrow as the left side of a job's dialog needs them."""
        for field in self.fields:
            if isinstance(field.control, QComboBox):
                field.control.setMinimumContentsLength(_MIN_LIST_LETTERS)

    def why_unreadable(self) -> str:
        """Return the caption and the error of the first field whose text isn't valid, or an empty string."""
        for field in self.fields:
            if reason := field.why_unread():
                return f"{without_mnemonic(field.caption)}: {reason}"
        return ""

    def mark_unreadable(self) -> None:
        """Show below each field why its text isn't valid, and clear the other messages."""
        for field in self.fields:
            field.show_message(field.why_unread())

    def __getitem__(self, name: str) -> Field[Any]:
        """Return a field by name. Raises KeyError if it doesn't exist."""
        for field in self.fields:
            if field.control.objectName() == name:
                return field
        raise KeyError(name)

    @contextmanager
    def filling(self) -> Iterator[None]:
        """Suppress `changed` while fields are being filled."""
        was_filling = self._is_filling
        self._is_filling = True
        try:
            yield
        finally:
            self._is_filling = was_filling

    def emit_changed(self, *_: object) -> None:
        """Report that the user has changed something. This is ignored while the form is being filled."""
        if not self._is_filling:
            self.recheck()

    def recheck(self) -> None:
        """Update everything that depends on the fields."""
        self.refresh()
        self.changed.emit()

    def refresh(self) -> None:
        """Update which fields are visible and available, and the texts between them."""
        for field in self.fields:
            field.refresh()
        for explanation in self._explanations:
            explanation.refresh()

    def show_record(self, record: Any) -> None:
        """Fill the fields from a record without emitting `changed`."""
        with self.filling():
            for field in self.fields:
                if "sets" in field.details:
                    field.value = getattr(record, field.details["sets"])
        self.refresh()

    def applied_to(self, record: Any) -> Any:
        """Return the record updated with the fields' values. Raises ValueError if a value can't be parsed."""
        values = {field.details["sets"]: field.value for field in self.fields if "sets" in field.details}
        return replace(record, **values)

    def first_field(self) -> QWidget | None:
        """Return the first field and select its text, so that typing replaces it."""
        for field in (*filter(None, (self.begins_at,)), *self.fields):
            if field.isEnabled() and field.isVisibleTo(self):
                if isinstance(field.control, QLineEdit):
                    field.control.selectAll()
                return field.control
        return None


def _of_kind[W: QWidget](row: QWidget, kind: type[W]) -> tuple[W, ...]:
    """Return the row itself, or the fields in it."""
    return (row,) if isinstance(row, kind) else tuple(row.findChildren(kind))


class FieldRow(QWidget):
    """Several fields in one row, as in "60 GB on Volume3". Their captions are the words between them."""

    def __init__(self, first: Field, *others: QWidget) -> None:  # type: ignore[type-arg]  # of any value
        """The first field's caption labels the whole row."""
        super().__init__()
        self.first = first
        row = hbox(first, margins=0, spacing=8)
        if first.question is None:
            self.setLayout(row)
        else:
            # The field is too narrow for its question.
            self.setLayout(vbox(row, first.question, margins=0, spacing=3))
        for part in others:
            for widget in (*_caption(part), part):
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
    first = row.first if isinstance(row, FieldRow) else row
    if isinstance(row, Field):
        row.form = form
    if _has_caption(first):
        form.addRow(_RowCaption(first), row)
    else:
        form.addRow(row)


class _RowCaption(QLabel):
    """The caption of a row, which measures its field only when the form is laid out.

    Measuring makes Qt style the field, which it would do again after each change of a parent.
    """

    def __init__(self, field: Field[Any]) -> None:
        super().__init__(field.caption)
        self.setBuddy(field.control)
        self._field, self._height = field, 0
        width = self.fontMetrics().size(Qt.TextFlag.TextShowMnemonic, field.caption).width()
        self.setWordWrap(width > _WIDEST)
        self.setMinimumWidth(min(_WIDEST, max(_NARROWEST, width)))
        if not self.wordWrap():
            # Otherwise the caption slides down when an error appears below the field.
            self.setSizePolicy(QSizePolicy.Policy.Preferred, QSizePolicy.Policy.Fixed)

    def minimumSizeHint(self) -> QSize:
        self._height = self._height or min(self._field.control.sizeHint().height(), _ONE_LINE)
        return super().minimumSizeHint().expandedTo(QSize(0, self._height))


def in_columns(rows: Iterable[Sequence[QWidget]]) -> QWidget:
    """Arrange several rows of fields so that their columns are aligned."""
    holder = QWidget()
    grid = grid_layout(holder, across=8, down=8)
    for row, parts in enumerate(rows):
        cells: list[QWidget] = []
        for part in parts:
            cells += (*_caption(part), part)
        for column, cell in enumerate(cells):
            grid.addWidget(cell, row, column)
    grid.setColumnStretch(grid.columnCount(), 1)
    grid.setRowStretch(grid.rowCount(), 1)
    return holder


def _has_caption(part: QWidget) -> TypeGuard[Field[Any]]:
    return isinstance(part, Field) and bool(part.caption) and not isinstance(part.control, QCheckBox | ChoiceButtons)


def _caption(part: QWidget) -> tuple[QLabel, ...]:
    if not _has_caption(part):
        return ()
    label = QLabel(part.caption)
    label.setBuddy(part.control)
    return (label,)


def form_of(rows: Iterable[QWidget], parent: QWidget | None = None) -> QWidget:
    """Return a widget with its own rows. For the `parent`, see `scrolled`."""
    holder = QWidget(parent)
    form = rows_layout()
    for row in rows:
        add_row(form, row)
    holder.setLayout(vbox(form, spring(), margins=0))
    return holder


def scrolled(widget: QWidget | None, parent: QWidget | None = None) -> QScrollArea:
    """Return a scroll area for contents that may be taller than the page.

    Give the final `parent` if you can: whenever a widget gets another one, Qt styles everything in it again.
    """
    area = ScrollArea(parent, scrolls_sideways=False)
    if widget is not None:
        area.setWidget(widget)
    fit_scrolled(area)
    return area


def fit_scrolled(area: QScrollArea) -> None:
    """Make a scroll area at least as wide as its contents."""
    if (widget := area.widget()) is not None:
        area.setMinimumWidth(widget.minimumSizeHint().width() + area.verticalScrollBar().sizeHint().width())
