"""A form whose main button starts work on files. The work runs in the background and the form shows its progress."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from PySide6.QtWidgets import QProgressBar, QWidget

from hvgui.exchange.vhd.errors import VhdError
from hvgui.gui.kit.boxes import called
from hvgui.gui.kit.file_work import DiskWork, Work, sentence_of
from hvgui.gui.kit.form_page import FormPage
from hvgui.gui.kit.wrapped_label import WrappedLabel
from hvgui.gui.look.tone import set_tone
from hvgui.gui.look.translate import tr


class WorkPage(FormPage):
    """`meant` returns the job for the current values, or raises an error with a message for the user."""

    def __init__(self, title: str, rows: Sequence[QWidget], meant: Callable[[], Work], *, name: str, verb: str) -> None:
        self._meant, self._reason = meant, ""
        super().__init__(title, "", name, rows)
        self.next_text = verb
        self.work = DiskWork(self)
        self.told = WrappedLabel(parent=self, name="told")
        self.bar = called(QProgressBar(self), "progress", tr("Progress"))
        self.bar.setRange(0, 1000)
        self.bar.hide()
        self.column.addWidget(self.told)
        self.column.addWidget(self.bar)
        self.column.addStretch(1)
        self.work.progressed.connect(lambda share: self.bar.setValue(round(1000 * share)))
        self.work.ended.connect(self._ended)
        self.recheck()

    def recheck(self) -> None:
        """Update whether the work can start."""
        self.refresh()
        if not self.work.is_busy:
            self._reason = self.find_reason()
        self.cancel_text = tr("Cancel") if self.work.is_busy else tr("Close")
        self.changed.emit()

    def find_reason(self) -> str:
        """Return why the work can't start, or an empty string."""
        try:
            self._meant()
        except (VhdError, ValueError, OSError) as error:
            return sentence_of(error)
        return ""

    def pressed(self) -> bool:
        work = self._meant()
        self.told.setText("")
        self.bar.setValue(0)
        self.bar.show()
        self.work.begin(work)
        self.recheck()
        return False

    def _ended(self, sentence: str, went_well: bool) -> None:
        self.bar.hide()
        set_tone(self.told, "" if went_well else "bad")
        self.told.setText(sentence)
        self.recheck()

    # Page overrides

    def why_not(self) -> str:
        return tr("The operation is in progress.") if self.work.is_busy else self._reason

    @property
    def is_waiting(self) -> bool:
        return self.work.is_busy

    def left(self) -> bool:
        """Cancel any work in progress before closing."""
        is_busy = self.work.is_busy
        self.work.stop()
        return not is_busy

    def rest(self) -> None:
        self.work.close()
