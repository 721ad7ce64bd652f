"""Recovers the readable part of a damaged lab into a new file, and reports what was lost."""

from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from PySide6.QtCore import QElapsedTimer, Signal
from PySide6.QtGui import QGuiApplication
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.values.names import unique_name
from hvgui.cluster.values.units import format_clock, format_seconds
from hvgui.exchange.files.csv_files import escape_lines
from hvgui.exchange.vhd.errors import StoppedError
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import (
    Explanation,
    WrappedLabel,
    progress_bar,
    spring,
    vbox,
)
from hvgui.gui.widgets.file_page import FileCard, WrittenFile
from hvgui.gui.widgets.form_dialog import SMALL_SIZE, AnswerPage, FormDialog
from hvgui.gui.widgets.forms.lists import text_listing
from hvgui.gui.widgets.worker_thread import BackgroundWork, Channel
lazy from hvgui.lab.messages.errors import RestoreCanceledError
lazy from hvgui.lab.running.session import Session

if TYPE_CHECKING:
    from hvgui.lab.messages.frames import Salvage


def recovered_path(damaged: Path) -> Path:
    """Return a free file name beside the damaged file."""
    first = f"{damaged.stem} recovered"
    stem = unique_name(lambda number: f"{first} {number}", lambda stem: damaged.with_stem(stem).exists(), first=first)
    return damaged.with_stem(stem)


class RecoverDialog(FormDialog):
    """Explains the problem, recovers the data, shows the report, and opens the new lab."""

    wanted = Signal(str)
    """Emitted with the path of the new lab to open it."""

    def __init__(self, damaged: Path, why: str, parent: QWidget) -> None:
        picture = QWidget()
        page = AnswerPage(tr("Recover damaged lab"), "recover", (), picture)
        page.next_text = tr("Recover")
        page.opening_size = SMALL_SIZE
        super().__init__(page, parent)
        self.damaged = damaged
        self.to = recovered_path(damaged)
        self._elapsed = QElapsedTimer()
        self._bar = progress_bar(self)
        self._bar.setRange(0, 1000)
        self._bar.hide()
        self._lost = text_listing("recover report", tr("Lost data"), self, wraps=True)
        self._lost.hide()
        self._work = BackgroundWork(self, "recover", max_news=1)
        self._work.progressed.connect(self._show_progress)
        self._work.ticked.connect(self._show_time)
        self._work.succeeded.connect(self._on_recovered)
        self._work.raised.connect(self._show_error)
        self._lay_out(picture, why)

    def accept(self) -> None:
        """Start recovering."""
        self._work.begin_work(partial(_recover, self.damaged, self.to))
        self._elapsed.start()
        self.buttons.main.setEnabled(False)
        self._bar.setValue(0)
        self._bar.show()
        self.buttons.cancel.setText(tr("Cancel"))
        self.answer.show_sentence(tr("Reading {file}...", file=self.damaged.name))

    def open_it(self) -> None:
        """Open the new lab."""
        self.wanted.emit(str(self.to))
        self.done(self.DialogCode.Accepted)

    def copy(self) -> None:
        """Copy the report to the clipboard."""
        rows = [self._lost.item(row).text() for row in range(self._lost.count())]
        QGuiApplication.clipboard().setText(escape_lines("\n".join([self.answer.text, *rows])))

    def done(self, result: int) -> None:
        """Close the dialog. Recovery in progress is canceled without leaving a partial file."""
        if self._work.is_busy:
            self._work.stop()
        else:
            super().done(result)

    def _show_progress(self, fraction: float) -> None:
        self._bar.setValue(round(1000 * fraction))

    def _show_time(self) -> None:
        if seconds := self._elapsed.elapsed() // 1000:
            self.answer.show_sentence(f"{tr('Reading {file}...', file=self.damaged.name)} {format_seconds(seconds)}")

    def _show_ended(self) -> None:
        self._bar.hide()
        self.buttons.cancel.setText(tr("Close"))

    def _show_error(self, error: BaseException) -> None:
        self._show_ended()
        is_canceled = isinstance(error, RestoreCanceledError)
        self.answer.show_sentence(str(error) or type(error).__name__, NEUTRAL if is_canceled else Rating.BAD)
        self.buttons.main.setEnabled(is_canceled)

    def _on_recovered(self, salvage: Salvage) -> None:
        self._show_ended()
        rating = Rating.WARNING if salvage.sentences else Rating.GOOD
        self.answer.show_sentence(_summary(salvage), rating)
        self._card.show_file(self._new_lab, is_saved=True)
        self._lost.addItems(salvage.sentences)
        self._lost.setVisible(bool(salvage.sentences))
        self.buttons.main.hide()
        # First, because the row measures a button when it appears, and the text of the default one is bold.
        self.open_button.setDefault(True)
        self.open_button.show()
        self.copy_button.show()
        self.open_button.setFocus()

    def _lay_out(self, picture: QWidget, why: str) -> None:
        offer = tr(
            "hvgui can copy the readable part of {file} to a new lab, {new}. The damaged file isn't changed.",
            file=self.damaged.name,
            new=self.to.name,
        )
        self.answer.show_sentence(offer, Rating.IN_PROGRESS)
        damage = Explanation(why, role="", name="damage")
        self.page.add_rows((WrappedLabel(self.damaged.name, role="strong"), damage))
        self._new_lab = WrittenFile(self.to, tr("A lab with all that can be read"))
        self._card = FileCard(picture)
        self._card.show_file(self._new_lab, is_saved=False)
        picture.setLayout(vbox(self._bar, self._card, (self._lost, 1), spring(0), margins=0, spacing=10))
        self.open_button = self.buttons.add(tr("Open recovered lab"), "open recovered", self.open_it)
        self.copy_button = self.buttons.add(tr("Copy report"), "copy report", self.copy, left=True)
        self.open_button.hide()
        self.copy_button.hide()


def _recover(damaged: Path, to: Path, channel: Channel) -> Salvage:
    """Copy what can be read. This runs on the worker thread."""

    def on_progress(fraction: float) -> None:
        try:
            channel.report(fraction)
        except StoppedError:
            raise RestoreCanceledError(tr("Recovery was canceled. No file was created.")) from None

    return Session.salvage(damaged, to, on_progress)


def _summary(salvage: Salvage) -> str:
    commands = counted(salvage.commands_read, "{count} command", "{count} commands")
    events = counted(salvage.events_read, "{count} event", "{count} events")
    recovered = tr(
        "{commands} and {events} up to {moment} were recovered to {new}.",
        new=salvage.to.name,
        commands=commands,
        events=events,
        moment=format_clock(salvage.reached_ns),
    )
    if not salvage.sentences:
        return f"{recovered} {tr('Everything could be read.')}"
    losses = {
        counted(salvage.commands_lost, "{count} command", "{count} commands"): salvage.commands_lost,
        counted(salvage.events_lost, "{count} event", "{count} events"): salvage.events_lost,
        counted(salvage.checkpoints_lost, "{count} saved moment", "{count} saved moments"): salvage.checkpoints_lost,
    }
    lost = ", ".join(text for text, count in losses.items() if count)
    if not lost:
        return f"{recovered} {tr('The list says what was lost.')}"
    return f"{recovered} {tr('The losses include at least {lost}.', lost=lost)}"
