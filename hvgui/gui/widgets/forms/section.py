"""The part of a form that opens with More options."""

from collections.abc import Sequence

from PySide6.QtCore import QEvent, QTimer
from PySide6.QtWidgets import QApplication, QScrollArea, QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.gui.widgets.controls import vbox
from hvgui.gui.widgets.forms.form_page import form_of
from hvgui.gui.widgets.icon_widgets import IconButton


class Section(QWidget):
    """A collapsible group of rarely needed form rows."""

    def __init__(self, title: str, name: str, rows: Sequence[QWidget]) -> None:
        super().__init__()
        self.button = IconButton("chevron-down", name, self, text=title, tint=Ink.ACCENT)
        self.button.setProperty("role", "section")
        self.button.setCheckable(True)
        self.button.toggled.connect(self.set_open)
        self.button.clicked.connect(lambda: QTimer.singleShot(0, self, self._scroll_into_view))
        self._rows = form_of(rows, self)
        self.setLayout(vbox(self.button, self._rows, margins=0, spacing=8))
        self.set_open(False)

    @property
    def is_open(self) -> bool:
        """Whether the rows are shown."""
        return self.button.isChecked()

    def set_open(self, is_open: bool) -> None:
        """Show or hide the rows, for example because one of them has a problem."""
        self.button.setChecked(is_open)
        self.button.show_icon("chevron-up" if is_open else "chevron-down")
        self._rows.setVisible(is_open)

    def _scroll_into_view(self) -> None:
        """Rows expanded at the bottom of a full form would otherwise stay out of sight."""
        for area in self.window().findChildren(QScrollArea):
            if self.is_open and area.isAncestorOf(self):
                # The layout change reaches the scroll area one parent at a time.
                for _ in range(3):
                    QApplication.sendPostedEvents(None, QEvent.Type.LayoutRequest)
                area.ensureWidgetVisible(self, 0, 0)
