"""Chips beside the clock for states of the whole lab: read-only, not saved, and random failures.

Unlike a notice, each stays as long as its state lasts. Unlike a row above the page, it moves nothing there.
"""

from PySide6.QtGui import QAction
from PySide6.QtWidgets import QFrame, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.theme import tone_property
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, hbox, link_button
from hvgui.gui.widgets.icon_widgets import ToneIcon


class BandRow(QFrame):
    """One state: an icon, a few words and command buttons. Its tooltip has the whole sentence."""

    def __init__(
        self, name: str, title: str, tone: Tone, drawing: str, buttons: dict[str, QAction], parent: QWidget
    ) -> None:
        super().__init__(parent)
        self.setObjectName(name)
        self.setProperty("role", "status line")
        self.setProperty("tone", tone_property(tone))
        self.buttons = tuple(
            link_button(label, f"band {action.objectName()}", action.trigger) for label, action in buttons.items()
        )
        keep_space(*self.buttons)
        sign = ToneIcon(self, drawing, tone, 16)
        title_label = Label(title, self, name=f"{name} text")
        self.setLayout(hbox(sign, title_label, *self.buttons, margins=(8, 1, 8, 1), spacing=8))
        self.hide()

    @property
    def text(self) -> str:
        """The text, or empty while hidden."""
        return "" if self.isHidden() else self.accessibleName()

    def show_message(self, text: str) -> None:
        """Show the row with this text, or hide it if the text is empty."""
        self.setAccessibleName(text)
        self.setToolTip(text)
        self.setVisible(bool(text))


class WindowBand(QWidget):
    """All chips side by side. Hidden if there are none."""

    def __init__(self, save_as: QAction, stop_failures: QAction, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("band")
        keeping = {tr("Save as..."): save_as}
        stopping = {tr("Stop"): stop_failures}
        self.reading = BandRow("reading band", tr("Read-only"), Ink.ACCENT, "lock", keeping, self)
        self.failure = BandRow("keeping band", tr("Not saved"), Rating.BAD, "alert-triangle", keeping, self)
        self.chaos = BandRow("chaos band", tr("Random failures"), Rating.WARNING, "dice-5", stopping, self)
        self._rows = (self.reading, self.failure, self.chaos)
        self.setLayout(hbox(*self._rows, margins=(0, 2, 0, 2), spacing=6))
        self.hide()

    def show_read_only(self, is_read_only: bool) -> None:
        """Show whether the lab is read-only."""
        sentence = tr(
            "This lab is read-only, because it is open in another window, or its disk is full or can't be written. "
            "Your changes won't be saved."
        )
        self.reading.show_message(sentence if is_read_only else "")
        self._show()

    def show_save_error(self, sentence: str) -> None:
        """Show why the lab can't be saved, or hide the row if it can."""
        self.failure.show_message(sentence)
        self._show()

    def show_random_failures(self, chaos: str) -> None:
        """Show which random failures are on, or hide the row."""
        if chaos != self.chaos.text:
            self.chaos.show_message(chaos)
            self._show()

    def clear_all(self) -> None:
        """Hide all rows."""
        for row in self._rows:
            row.show_message("")
        self._show()

    def _show(self) -> None:
        self.setVisible(any(not row.isHidden() for row in self._rows))
