"""The base of dialog and wizard pages. The frame around a page has the buttons."""

from __future__ import annotations

from PySide6.QtCore import Signal
from PySide6.QtGui import QPalette
from PySide6.QtWidgets import QFrame, QHBoxLayout, QVBoxLayout, QWidget

from hvgui.gui.kit.boxes import vbox
from hvgui.gui.look.translate import tr

_NARROWEST, _NARROWEST_WITH_ASIDE = 480, 760


class Page(QWidget):
    """Subclasses add widgets to `column`, emit `changed` when the user changes something, and report errors."""

    changed = Signal()
    """Emitted when the values or the availability of the main button have changed."""
    advanced = Signal()
    """Emitted when the page has completed its work, so that a wizard continues."""

    def __init__(self, title: str, about: str, name: str) -> None:
        super().__init__()
        self.setObjectName(name)
        self.title, self.about = title, about
        self.next_text = tr("&Next")
        """The text of the main button, or empty if there is none."""
        self.cancel_text = tr("Cancel")
        """The text of the button that closes the dialog."""
        self.may_go_back = True
        """Whether previous pages can still be changed."""
        self.least_width = _NARROWEST
        """The minimum initial width of a dialog that shows this page."""
        self.column = QVBoxLayout()
        self.column.setSpacing(10)
        self._sides = QHBoxLayout(self)
        self._sides.setContentsMargins(0, 0, 0, 0)
        self._sides.setSpacing(0)
        self._sides.addLayout(self.column, 1)

    def put_aside(self, widget: QWidget, percent: int = 50) -> None:
        """Place a widget, such as a forecast, in a column at the right with this share of the width."""
        aside = QFrame(self)
        aside.setAutoFillBackground(True)
        aside.setBackgroundRole(QPalette.ColorRole.Base)
        aside.setLayout(vbox(widget, margins=(20, 16, 20, 16)))
        self._sides.setStretchFactor(self.column, 100 - percent)
        self._sides.addWidget(aside, percent)
        self.least_width = _NARROWEST_WITH_ASIDE

    def why_not(self) -> str:
        """Return why the main button is unavailable, or an empty string."""
        return ""

    @property
    def is_waiting(self) -> bool:
        """Whether the main button is disabled because the page is busy, not because of invalid input."""
        return False

    def is_wanted(self) -> bool:
        """Whether a wizard shows this page, given the previous choices."""
        return True

    def entered(self) -> None:
        """Called when the page is opened. Updates what depends on previous pages."""

    def pressed(self) -> bool:
        """Called when a dialog's main button was pressed. Return False to keep the dialog open."""
        return True

    def left(self) -> bool:
        """Called when the user closes the frame. Return False to complete something first."""
        return True

    def rest(self) -> None:
        """Called when the frame was closed. Stop all work."""

    def first_field(self) -> QWidget | None:
        """Return the field to focus, or None for the main button."""
        return None
