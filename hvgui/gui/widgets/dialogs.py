"""The base classes of dialogs and their pages, and the row of buttons."""

from collections.abc import Callable

from PySide6.QtCore import Qt, Signal
from PySide6.QtWidgets import QDialog, QFrame, QPushButton, QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.gui.style.accessibility import KeepsFocus
from hvgui.gui.style.screen_fit import STAYS_IN_VIEW
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel, enable_unless, hbox, push_button, vbox

_WIDTH, _HEIGHT = 80, 32

BAND_PROPERTY = "band for dialogs"
"""While the main window shows a followed cluster, it has a function here that gives a dialog the same band."""


def anyway(verb: str) -> str:
    """Return the text of a button that does harm."""
    if verb.endswith("..."):
        return tr("{verb} anyway...", verb=verb.removesuffix("..."))
    return tr("{verb} anyway", verb=verb)


class SecondaryWindow(KeepsFocus, QDialog):
    """The base class of all dialogs. It deletes itself when closed."""

    is_final = False
    """Whether the action can't be undone. If so, the dialog opens with the focus on Cancel."""
    is_about_cluster = True
    """Whether the window gets the band of a followed cluster."""
    remembers_size = False
    """Whether the window opens as large as it was closed. It then doesn't grow for that band, which would add up."""

    def __init__(self, parent: QWidget | None, name: str, *, can_maximize: bool = False) -> None:
        super().__init__(parent)
        self.setObjectName(name)
        self.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        self.setWindowFlag(Qt.WindowType.WindowMaximizeButtonHint, can_maximize)

    def setVisible(self, visible: bool) -> None:
        """Don't focus a button if there is nothing to fill in.

        Enter still presses the main button, but Space, which may be meant for the clock, does nothing.
        """
        if visible and self.is_about_cluster:
            self._add_band()
        super().setVisible(visible)
        focus = self.focusWidget()
        cancel = self.findChild(QPushButton, "cancel")
        has_main = cancel is not None and not cancel.isDefault()
        is_on_button = isinstance(focus, QPushButton) and (focus.isDefault() or focus is cancel)
        if not (visible and has_main and is_on_button):
            return
        if self.is_final and cancel is not None:
            cancel.setFocus()
        else:
            self.setFocus()

    def _add_band(self) -> None:
        top: QWidget = self
        while (parent := top.parentWidget()) is not None:
            top = parent
        if (add_band := top.property(BAND_PROPERTY)) is not None:
            add_band(self)


class BottomRow(QFrame):
    """A dialog's row of buttons: Cancel and the main button, or only Close.

    Enter presses the focused button, or else the main one.
    """

    def __init__(self, dialog: QDialog, *, only_close: bool = False) -> None:
        super().__init__(dialog)
        self.setProperty(STAYS_IN_VIEW, True)
        self.reason = WrappedLabel(name="problems")
        self._row = hbox((self.reason, 1), margins=(16, 12, 16, 12), spacing=8)
        self.setLayout(self._row)
        self.cancel = self.add(tr("Close") if only_close else tr("Cancel"), "cancel", dialog.reject)
        self.main = self.cancel if only_close else self.add("", "apply")
        self.main.setDefault(True)

    def add(self, text: str, name: str, run: Callable[[], object] | None = None, *, left: bool = False) -> QPushButton:
        """Add a button at the right end, or a command at the left."""
        button = push_button(text, name, run, self)
        if left:
            self.put_left(button)
        else:
            button.setMinimumSize(_WIDTH, _HEIGHT)
            self._row.addWidget(button)
        return button

    def put_left(self, widget: QWidget) -> None:
        """Add a widget of the page at the left, such as an option to start the VM afterwards."""
        if isinstance(widget, QPushButton):
            widget.setMinimumSize(_WIDTH, _HEIGHT)
        self._row.insertWidget(self._row.indexOf(self.reason), widget)

    def set_main_button(self, text: str, reason: str, *, is_waiting: bool = False) -> None:
        """Set the main button's text, and show beside it why it is disabled. An empty reason enables it."""
        self.main.setText(text)
        enable_unless(self.main, reason)
        self.reason.setText(reason)
        # Not red: an incomplete form isn't an error. Invalid values are marked at their fields.
        set_tone(self.reason, Ink.MUTED if is_waiting else None)

    def offer(
        self, verb: str, *, is_enabled: bool = True, why_not: str = "", is_harmful: bool = False, is_due: bool = True
    ) -> None:
        """Set the main button of a dialog whose answer gives the reasons.

        Enter doesn't press one that is harmful or isn't due yet, and such a one doesn't stand out.
        """
        is_harmful = is_harmful and is_enabled
        if is_harmful:
            verb = anyway(verb)
        stands_out = is_due and not is_harmful
        if stands_out != self.main.isDefault():
            self.main.setDefault(stands_out)
            self.main.setText("")  # Its font changes, but Qt only measures a button again for another text.
        self.main.setText(verb)
        self.main.setEnabled(is_enabled)
        self.main.setToolTip(why_not)

    def hint(self, sentence: str) -> None:
        """Show a hint instead of the reason while the main button is enabled."""
        self.reason.setText(sentence)
        set_tone(self.reason, Ink.MUTED)


class Page(QWidget):
    """The contents of a dialog, apart from its buttons and its answer.

    Subclasses add widgets to `column`, and emit `changed` when the user changes something. The dialog calls the
    methods below.
    """

    changed = Signal()
    """Emitted when the values or the availability of the main button have changed."""

    def __init__(self, title: str, name: str) -> None:
        super().__init__()
        self.setObjectName(name)
        self.title = title
        self.next_text = tr("&Next")
        """The text of the main button, or empty if there is none."""
        self.cancel_text = tr("Cancel")
        """The text of the button that closes the dialog."""
        self.column = vbox(spacing=10)
        self.setLayout(hbox((self.column, 1), margins=0, spacing=0))

    def why_not(self) -> str:
        """Return why the main button is unavailable, or an empty string."""
        return ""

    def entered(self) -> None:
        """Called when the page is opened."""

    def pressed(self) -> bool:
        """Called when a dialog's main button was pressed. Return False to keep the dialog open."""
        return True

    def left(self) -> bool:
        """Called when the user closes the dialog. Return False to complete something first."""
        return True

    def stop_work(self) -> None:
        """Called when the dialog was closed. Stop all work."""

    def first_field(self) -> QWidget | None:
        """Return the field to focus, or None for the main button."""
        return None
