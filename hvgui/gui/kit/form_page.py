"""A page that is a form: labels at the left of their fields, texts, and other widgets."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any, TypeVar

from msgspec.structs import replace
from PySide6.QtWidgets import QLineEdit, QWidget

from hvgui.gui.kit.fields import Field
from hvgui.gui.kit.form_rows import add_row, rows_layout
from hvgui.gui.kit.page import Page
from hvgui.gui.kit.wrapped_label import Words
from hvgui.gui.look.translate import tr

W = TypeVar("W", bound=QWidget)


class FormPage(Page):
    """The rows are fields, several fields as `Together` or `on_tabs`, `Words`, or any widget.

    `changed` is emitted when the user changes a value, not when the form is filled. Fields with `sets` can be filled
    from a record and written back to it.
    """

    def __init__(self, title: str, about: str, name: str, rows: Sequence[QWidget] = ()) -> None:
        super().__init__(title, about, name)
        self._is_filling = False
        self.fields: tuple[Field[Any], ...] = ()
        self._words: tuple[Words, ...] = ()
        self.form = rows_layout()
        self.column.addLayout(self.form)
        self.add_rows(rows)

    def add_rows(self, rows: Sequence[QWidget]) -> None:
        """Add rows at the end."""
        for row in rows:
            add_row(self.form, row)
            for field in _of_kind(row, Field):
                self.fields += (field,)
                field.changed.connect(self._take_change)
            self._words += _of_kind(row, Words)
        self.refresh()

    def replace_rows(self, rows: Sequence[QWidget]) -> None:
        """Replace all rows."""
        self.fields, self._words = (), ()
        while self.form.rowCount():
            self.form.removeRow(0)
        self.add_rows(rows)

    def __getitem__(self, name: str) -> Field[Any]:
        """Return a field by name. Raises KeyError if it doesn't exist."""
        for field in self.fields:
            if field.control.objectName() == name:
                return field
        raise KeyError(name)

    @contextmanager
    def filling(self) -> Iterator[None]:
        """Suppress `changed` while fields are being filled."""
        was_filling, self._is_filling = self._is_filling, True
        try:
            yield
        finally:
            self._is_filling = was_filling

    def _take_change(self) -> None:
        if not self._is_filling:
            self.recheck()

    def tell(self, *_: object) -> None:
        """Emit `changed` for something other than a field."""
        self._take_change()

    def recheck(self) -> None:
        """Update everything that depends on the fields."""
        self.refresh()
        self.changed.emit()

    def refresh(self) -> None:
        """Update which fields are visible and available, and the texts between them."""
        for field in self.fields:
            field.refresh()
        for words in self._words:
            words.refresh()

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
        """Return the first field and select its text, so that typing replaces it. Fields on closed tabs don't count."""
        for field in self.fields:
            if field.isEnabled() and field.isVisibleTo(self):
                if isinstance(field.control, QLineEdit):
                    field.control.selectAll()
                return field.control
        return None


def _of_kind(row: QWidget, kind: type[W]) -> tuple[W, ...]:
    """Return the row itself, or the fields in it."""
    return (row,) if isinstance(row, kind) else tuple(row.findChildren(kind))


class ReadingPage(FormPage):
    """A read-only page. Its dialog has only a Close button."""

    def __init__(self, title: str, about: str, name: str, rows: Sequence[QWidget] = ()) -> None:
        super().__init__(title, about, name, rows)
        self.next_text, self.cancel_text = "", tr("Close")
