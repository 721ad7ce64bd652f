"""What the main window shows while it has no lab: the start page, or the progress of opening one."""

import time
from typing import TYPE_CHECKING

from PySide6.QtCore import (
    Qt,
    Signal,
)
from PySide6.QtGui import QShowEvent
from PySide6.QtWidgets import (
    QFrame,
    QWidget,
)

from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.shell.start_page import StartPage
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import (
    Label,
    WrappedLabel,
    progress_bar,
    push_button,
    spring,
    vbox,
)

if TYPE_CHECKING:
    from hvgui.exchange.recording.source import Connecting

_TICK_MS = 500
_WIDTH = 420
_MARGIN = 24


class OpeningPage(QWidget):
    """Shows the start page, or the progress of opening a lab."""

    cancelled = Signal()
    """Emitted when the user cancels."""
    start_page_created = Signal(object)
    """Emitted with `first`."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("opening page")
        self._began = 0.0
        self._step = ""
        card = QFrame(self)
        card.setProperty("role", "card")
        card.setFixedWidth(_WIDTH)
        self._title = WrappedLabel(parent=card, role="title")
        self._status = Label(parent=card, tone=Ink.MUTED)
        self._status.setWordWrap(True)
        self._bar = progress_bar(card)
        self._bar.setRange(0, 1)
        self._cancel = push_button(tr("Cancel"), "cancel opening", self.cancelled.emit, card)
        card.setLayout(
            vbox(
                self._title,
                self._status,
                self._bar,
                (self._cancel, 0, Qt.AlignmentFlag.AlignRight),
                margins=(_MARGIN, 20, _MARGIN, 20),
                spacing=12,
            )
        )
        self._first: StartPage | None = None
        self._waiting = QWidget(self)
        self._waiting.setLayout(vbox(spring(0), (card, 0, Qt.AlignmentFlag.AlignHCenter), spring(0)))
        self._waiting.hide()
        self._column = vbox(self._waiting, margins=0)
        self.setLayout(self._column)
        self._timer = timer("opening page", self, self._tick, _TICK_MS, repeats=True)

    @property
    def first(self) -> StartPage:
        """The start page. It isn't created as long as hvgui only shows the lab that it was started with."""
        if self._first is None:
            self._first = StartPage(self)
            self._first.hide()
            self._column.addWidget(self._first)
            self.start_page_created.emit(self._first)
        return self._first

    def showEvent(self, event: QShowEvent) -> None:
        """Show the start page unless something is being opened."""
        super().showEvent(event)
        if self._waiting.isHidden():
            self.first.show()

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme."""
        if self._first is not None:
            self._first.redraw()

    def begin(self, name: str, *, is_connection: bool = False) -> None:
        """Show that something is being opened."""
        self._began = time.monotonic()
        self._step = ""
        self._title.setText(tr("Connecting to {what}" if is_connection else "Opening {what}", what=name))
        if self._first is not None:
            self._first.stop_work()
            self._first.hide()
        self._waiting.show()
        # The busy bar is repainted many times a second, so it runs only while needed.
        self._bar.setRange(0, 0)
        self._tick()
        self._timer.start()

    def show_progress(self, progress: str | Connecting) -> None:
        """Show a step of connecting, or which part of a long file is being read, such as a sheet of a workbook."""
        fraction = None
        if isinstance(progress, str):
            self._step = tr("Reading {part}...", part=progress) if progress else ""
        else:
            self._step = progress.text
            fraction = progress.fraction
        self._bar.setRange(0, 0 if fraction is None else 100)
        self._bar.setValue(round(100 * (fraction or 0.0)))
        self._tick()

    def welcome(self) -> None:
        """Show the start page."""
        self._timer.stop()
        self._bar.setRange(0, 1)
        self._waiting.hide()
        self.first.show()

    def stop_work(self) -> None:
        """Stop the animation while hidden."""
        self._timer.stop()
        if self._first is not None:
            self._first.stop_work()
        self._bar.setRange(0, 1)

    def _tick(self) -> None:
        spent = time.monotonic() - self._began
        text = self._step or tr("Loading the cluster...")
        self._status.setText(f"{text} {format_seconds(round(spent))}" if spent >= 1 else text)
        # A wrapped label doesn't find its height in a card of fixed width.
        self._status.setFixedHeight(self._status.heightForWidth(_WIDTH - 2 * _MARGIN))
