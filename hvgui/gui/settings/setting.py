"""One setting of one or several objects, as a field that tracks changes and can be left blank."""

from collections.abc import Callable, Sequence
from itertools import repeat
from operator import ne
from typing import Any, cast

from PySide6.QtWidgets import (
    QAbstractSpinBox,
    QCheckBox,
    QComboBox,
    QRadioButton,
    QWidget,
)

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel
from hvgui.gui.widgets.forms.blank_fields import drop_blank_value, is_blank, make_blank
from hvgui.gui.widgets.forms.fields import Field
from hvgui.gui.widgets.forms.lists import CheckList

_PADDING = 16

DIFFERENT_VALUES = "Different values"
NOT_READ = "Not read"


class Setting[T]:
    """A field that shows a value of the records, and follows the cluster until the user changes it.

    If several objects differ, or the value wasn't read, the field is blank, and the objects keep their values.
    """

    def __init__(
        self,
        field: Field[T],
        change_name: str,
        read: Callable[[Any], T],
        *,
        note: str | Callable[[], str] = "",
        write: Callable[[T], str] | None = None,
        heading: str = "",
    ) -> None:
        """Wrap a field.

        `change_name`: how the list of changes names it. `read`: reads the value from a record. `note`: the explanation
        beside the field. `write`: formats a value for "Previously ...". `heading`: the caption of a check box.
        """
        self.field = field
        self.change_name = change_name
        self.read = read
        self.heading = heading
        self.has_note = bool(note or write)
        self.is_unread: Callable[[], bool] = bool
        """Returns whether the records only have an assumed value."""
        self.key = ""
        """The setting's key in `ENTERABLE`, if it has one."""
        self._is_assumed: Callable[[], bool] = bool
        self.label: QWidget | None = None
        self.note = WrappedLabel(tone=Ink.MUTED, name=f"{field.control.objectName()} note")
        self._note = note
        self._write = write
        self._previous: T | None = None
        self._why_blank = ""
        self._is_same_for_all = False
        self._is_filled = False
        self._is_touched = False
        self._is_filling = False
        if isinstance(field.control, QAbstractSpinBox):
            _make_plain(field.control)
        if isinstance(field.control, QCheckBox):
            field.control.checkStateChanged.connect(self._on_check_state)
        field.changed.connect(self._on_changed)

    @classmethod
    def as_built(cls, field: Field[T]) -> Setting[T]:
        """Return the setting of a field that already shows its value, on a page that is rebuilt when that changes."""
        value = field.value
        caption = without_mnemonic(field.caption) or field.control.accessibleName() or field.control.objectName()
        setting = cls(field, caption[:1].lower() + caption[1:], lambda _: value)
        setting._is_same_for_all = True
        setting._previous = value
        setting._is_filled = True
        return setting

    def allow_confirming(self, key: str, is_assumed: Callable[[], bool]) -> None:
        """Count the value that is shown as a change too, if it's only assumed and the user enters it."""
        self.key = key
        self._is_assumed = is_assumed
        # A field doesn't report that it was given the value that it has.
        for box in self.field.findChildren(QComboBox):
            box.activated.connect(self.field.changed)
        for button in self.field.findChildren(QRadioButton):
            button.clicked.connect(self.field.changed)

    def _on_check_state(self) -> None:
        """Notice a change from "different values" to selected, which Qt doesn't report."""
        if self._why_blank and not self._is_filling:
            self.field.changed.emit()

    def _on_changed(self) -> None:
        if self._is_filling:
            return
        self._is_touched = True
        if self._why_blank:
            drop_blank_value(self.field)
            self._update_value_while_blank()

    def _update_value_while_blank(self) -> None:
        self.field.value_while_blank = None
        if self._why_blank and is_blank(self.field):
            self.field.value_while_blank = (cast("T", self._previous),)

    @property
    def is_changed(self) -> bool:
        """Whether the user has entered another value, or confirmed an assumed one."""
        if not self._is_touched:
            return False
        if self._why_blank:
            return not is_blank(self.field)
        try:
            return self.field.value != self._previous or self._is_assumed()
        except ValueError:
            # Half-typed text in a field that has since been disabled can't be corrected, so it is ignored.
            return bool(self.field.why_unread())

    def of(self, record: Any) -> T:
        """Return the value for one of the objects. Raises ValueError with a sentence if the entry can't be read."""
        if self.is_changed:
            return self.field.value
        return self.read(record)

    def changes(self, record: Any) -> bool:
        """Return whether the user has entered a value that this object doesn't have, or isn't known to have."""
        if not self.is_changed:
            return False
        return self.is_unread() or self.field.value != self.read(record) or self._is_assumed()

    def follow(self, records: Sequence[Any]) -> None:
        """Update from the new state of the cluster, unless the user has changed the value."""
        first = self.read(records[0])
        why_blank = ""
        if self.is_unread():
            why_blank = tr(NOT_READ)
        elif not self._is_same_for_all and any(map(ne, map(self.read, records), repeat(first))):
            why_blank = tr(DIFFERENT_VALUES)
        if self._is_filled and (first, why_blank) == (self._previous, self._why_blank):
            return
        is_changed = self.is_changed
        self._previous = first
        self._why_blank = why_blank
        self._is_filled = True
        if not is_changed:
            self._fill(first)

    def _fill(self, value: T) -> None:
        self._is_filling = True
        self._is_touched = False
        try:
            self.field.value = value
            drop_blank_value(self.field)
            if self._why_blank:
                make_blank(self.field, self._why_blank)
            if self.is_unread() and isinstance(self.field.control, CheckList):
                self.field.control.show_ticks(())
            self._update_value_while_blank()
        finally:
            self._is_filling = False

    def forget(self) -> None:
        """Discard the change, so that `follow` shows the object's value."""
        self._is_filled = False
        self._is_touched = False

    def refresh(self, problem: str = "") -> None:
        """Show the error, the previous value or the explanation beside the field."""
        if self.is_changed and not problem:
            problem = self.field.why_unread()
        # A field shows its question itself.
        self.note.setText("" if self.field.is_asking else problem or self._explanation())
        set_tone(self.note, Rating.BAD if problem else Ink.MUTED)
        self.field.mark(is_wrong=bool(problem))
        # A field in a row of several has no place for a caption or a note.
        if self.note.parent() is None:
            return
        is_shown = self.field.details.get("shown", lambda: True)()
        self.note.setVisible(is_shown and bool(self.note.text()))
        if self.label is not None:
            self.label.setVisible(is_shown)

    def _explanation(self) -> str:
        note = self._note if isinstance(self._note, str) else self._note()
        if self._why_blank and not self.is_changed:
            return f"{self._why_blank}. {note}".strip()
        if self.is_changed and self._is_assumed():
            return note  # What it was before isn't known.
        if self.is_changed and not self._why_blank and self._write is not None and self._previous is not None:
            before = tr("Previously {value}.", value=self._write(self._previous))
            return f"{before} {note}".strip()
        return note


def _make_plain(control: QAbstractSpinBox) -> None:
    """Hide the arrows of a number field. The arrow keys still work."""
    control.setProperty("role", "plain")
    control.setFixedHeight(control.fontMetrics().height() + _PADDING)
