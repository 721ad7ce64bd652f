"""Several forms in one dialog: their list at the left, one of them at the right, and Save for all changes."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from PySide6.QtWidgets import QFrame, QStackedWidget, QWidget

from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.boxes import hbox, vbox
from hvgui.gui.kit.form_page import FormPage
from hvgui.gui.kit.form_rows import scrolled
from hvgui.gui.kit.page import Page
from hvgui.gui.kit.page_dialog import PageDialog
from hvgui.gui.kit.request_page import RequestPage
from hvgui.gui.kit.row_list import RowList
from hvgui.gui.kit.wrapped_label import Label, WrappedLabel
from hvgui.gui.look.screen_room import fit_on_screen
from hvgui.gui.look.translate import tr

_SIZE = (960, 648)


@dataclass(frozen=True)
class ListedForm:
    """One form with its row in the list. Only a `RequestPage` has something to save."""

    title: str
    icon: str
    line: Callable[[], str]
    """Returns a short summary of the current settings."""
    page: FormPage


class PagedForm(Page):
    """Keeps the changes in all forms until Save, then sends them as a single undo step."""

    def __init__(
        self,
        context: CommandContext,
        title: str,
        name: str,
        forms: Sequence[ListedForm],
        heading: Callable[[], str] = str,
    ) -> None:
        """`heading`: returns a sentence that is shown above all forms."""
        super().__init__(title, "", name)
        self.next_text = tr("Save")
        self._context, self._heading = context, heading
        self.forms = {form.page.objectName(): form for form in forms}
        self._first = {key: _values(form.page) for key, form in self.forms.items()}
        self.rows, self._stack = RowList(self), QStackedWidget(self)
        self.heading = WrappedLabel(role="strong", name="heading")
        self.heading.setContentsMargins(24, 12, 24, 12)
        for key, form in self.forms.items():
            self.rows.add_page(key, form.title, form.icon)
            form.page.column.setContentsMargins(24, 16, 24, 16)
            form.page.column.insertWidget(0, Label(form.title, role="title"))
            self._stack.addWidget(scrolled(form.page))
            form.page.changed.connect(self._take_change)
        band = QFrame(self)
        band.setProperty("role", "common reason")
        band.setLayout(vbox(self.heading, margins=0))
        band.setVisible(bool(heading()))
        self.column.setSpacing(0)
        self.column.addWidget(band)
        self.column.addLayout(hbox(self.rows, (self._stack, 1), spacing=0), 1)
        self.rows.chosen.connect(self._show)
        self.rows.choose(next(iter(self.forms)))
        if context.cluster_view is not None:
            context.cluster_view.refreshed.connect(self._say)
        self._say()

    def open(self) -> PageDialog:
        """Open the forms in a dialog over the window. It closes with its lab."""
        dialog = PageDialog(self, self._context.parent)
        self.column.setContentsMargins(0, 0, 0, 0)
        if self._context.bridge is not None:
            self._context.bridge.destroyed.connect(dialog.reject)
        dialog.resize(*_SIZE)
        fit_on_screen(dialog)
        dialog.open()
        return dialog

    @property
    def has_changes(self) -> bool:
        """Whether a form has changes that aren't saved."""
        return bool(self._changed())

    def why_not(self) -> str:
        """Return why Save is unavailable. Having no changes needs no explanation."""
        changed = self._changed()
        for key, page in changed.items():
            if page.why_not().strip():
                return f"{self.forms[key].title}: {page.why_not()}"
        return "" if any(page.ready for page in changed.values()) else " "

    def pressed(self) -> bool:
        """Check all forms again before saving, because hidden ones haven't kept up with the cluster."""
        for page in self._changed().values():
            page.recheck()
        if self.why_not():
            return False
        requests = tuple(request for page in self._changed().values() for request in page.ready)
        self._context.submit(requests, starts_clock=True)
        return True

    def rest(self) -> None:
        for form in self.forms.values():
            form.page.rest()

    def first_field(self) -> QWidget:
        return self.rows

    def _changed(self) -> dict[str, RequestPage]:
        pages = ((key, form.page) for key, form in self.forms.items())
        return {key: page for key, page in pages if isinstance(page, RequestPage) and _values(page) != self._first[key]}

    def _show(self, key: str) -> None:
        self._stack.setCurrentIndex(list(self.forms).index(key))

    def _take_change(self) -> None:
        self._say()
        self.changed.emit()

    def _say(self, *_: object) -> None:
        changed = self._changed()
        self.heading.setText(self._heading())
        for key, form in self.forms.items():
            self.rows.say(key, form.line(), is_changed=key in changed)


def _values(page: FormPage) -> list[object]:
    """Return the value of each field, or why it can't be read."""
    found: list[object] = []
    for field in page.fields:
        try:
            found.append(field.value)
        except ValueError as error:
            found.append(str(error))
    return found
