"""The line below a zoomed chart: it says so, and has the link that shows all again."""

from collections.abc import Callable

from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, hbox, link_button, spring

_GAP = 8


class ZoomNote(QWidget):
    """The sentence is shortened in a narrow chart, which it never widens."""

    def __init__(self, show_all: Callable[[], object], parent: QWidget, *, has_clock: bool) -> None:
        """`has_clock`: whether the chart would move on with the clock."""
        super().__init__(parent)
        self._has_clock = has_clock
        self.words = Label(tr("Zoomed in."), self, tone=Ink.MUTED, name="zoom note")
        self.link = link_button(tr("Show all"), "show all", show_all)
        keep_space(self.link)
        self.setLayout(hbox(self.words, self.link, spring(), margins=(2, 0, 0, 0), spacing=_GAP))
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        whole = tr("Zoomed in, and not following the clock.")
        room = self.width() - self.link.sizeHint().width() - 2 * _GAP
        fits = self.fontMetrics().horizontalAdvance(whole) <= room
        self.words.setText(whole if self._has_clock and fits else tr("Zoomed in."))
