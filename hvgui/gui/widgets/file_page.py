"""A form that reads or writes files in the background. Its answer has the progress, the files and the result."""

import os
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QFormLayout, QWidget

from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.tones import Ink
from hvgui.exchange.files.replacing import any_file, check_replaceable
from hvgui.exchange.vhd.errors import StoppedError, VhdError
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import ElidedLabel, WrappedLabel, hbox, progress_bar, show_first, spring, vbox
from hvgui.gui.widgets.form_dialog import SMALL_SIZE, AnswerPage
from hvgui.gui.widgets.icon_widgets import ToneIcon
from hvgui.gui.widgets.worker_thread import FileJob, FileWork, error_sentence

_BAR_STEPS = 1000
_BAR_HEIGHT = 8
_ICON_PIXELS = 28
_MAX_FILES = 2


class IncompleteError(ValueError):
    """Something has yet to be entered. Unlike a wrong value, that isn't shown in red."""


class WrittenFile(NamedTuple):
    """A file that the work creates, and what it will contain."""

    path: Path
    contents: str


class FileCard(QWidget):
    """Shows the name, the contents and the folder of a file."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._icon = ToneIcon(self, pixels=_ICON_PIXELS)
        self._name = WrappedLabel(parent=self, role="strong", name="file name")
        self._contents = WrappedLabel(parent=self)
        self._folder = ElidedLabel(self)
        texts = vbox(self._name, self._contents, self._folder, spacing=2)
        self.setLayout(hbox((self._icon, 0, Qt.AlignmentFlag.AlignTop), (texts, 1), margins=(10, 4, 0, 4), spacing=12))

    def show_file(self, file: WrittenFile, *, is_saved: bool) -> None:
        """Show a file before or after it's written."""
        if is_saved:
            self._icon.show_tone(Rating.GOOD)
        else:
            self._icon.show_tone(Ink.ACCENT, "file-plus")
        self._name.setText(file.path.name)
        self._contents.setText(file.contents)
        self._folder.show_message(tr("In {folder}", folder=file.path.absolute().parent))


class FilePage(AnswerPage):
    """A page whose main button runs work on files in a thread, and shows its progress and the files that it writes.

    A subclass defines `planned_work`, and calls `recheck` at the end of its constructor.
    """

    form_width = 400
    opening_size = SMALL_SIZE
    fits_contents = True

    def __init__(
        self, title: str, name: str, rows: Sequence[QWidget], *, verb: str, about: str, picture: QWidget | None = None
    ) -> None:
        """`about`: the answer while nothing is wrong. `picture` stands above the files."""
        result = QWidget()
        super().__init__(title, name, rows, result)
        # Paths need the whole width.
        self.form.setRowWrapPolicy(QFormLayout.RowWrapPolicy.WrapAllRows)
        self.next_text = verb
        self.about = about
        self._reason = ""
        self.bar = progress_bar(result)
        self.bar.setRange(0, _BAR_STEPS)
        self.bar.setFixedHeight(_BAR_HEIGHT)
        self.bar.hide()
        self._cards = [FileCard(result) for _ in range(_MAX_FILES)]
        if picture is None:
            result.setLayout(vbox(self.bar, *self._cards, spring(), margins=0, spacing=10))
        else:
            result.setLayout(vbox(self.bar, (picture, 1), *self._cards, margins=0, spacing=10))
        self.work = FileWork(self)
        self.work.progressed.connect(self.on_progress)
        self.work.succeeded.connect(self._on_result)
        self.work.raised.connect(self._on_error)

    # For subclasses

    def planned_work(self) -> FileJob:
        """Return the work for the current values. Raises ValueError, VhdError or OSError with a clause on why not."""
        raise NotImplementedError

    def written_files(self) -> Sequence[WrittenFile]:
        """Return the files that the work writes for the current values."""
        return ()

    def warning(self) -> str:
        """Return what the user should know before the work begins, or an empty string."""
        for file in self.written_files():
            if os.path.isfile(file.path):  # noqa: PTH113  it never raises
                return tr("{file} will be replaced.", file=file.path.name)
        return ""

    def on_progress(self, done_share: float) -> None:
        """Show how far the work has come."""
        self.bar.setValue(round(_BAR_STEPS * done_share))

    def on_success(self, sentence: str) -> None:
        """Show the result."""
        self._show_files(is_saved=True)
        self.answer.show_sentence(sentence, Rating.GOOD)

    # Working

    def recheck(self) -> None:
        """Say whether the work can begin."""
        self.refresh()
        if not self.work.is_busy:
            self._check()
            self._show_files(is_saved=False)
        self.changed.emit()

    def _check(self) -> None:
        try:
            self.planned_work()
            for file in self.written_files():
                check_replaceable(file.path, any_file)
        except (VhdError, ValueError, OSError) as error:
            self._reason = error_sentence(error)
            is_incomplete = isinstance(error, IncompleteError)
            self.answer.show_sentence(self._reason, Rating.IN_PROGRESS if is_incomplete else Rating.BAD)
            return
        self._reason = ""
        if warning := self.warning():
            self.answer.show_sentence(warning, Rating.WARNING)
        else:
            self.answer.show_sentence(self.about, Rating.IN_PROGRESS)

    def _show_files(self, *, is_saved: bool) -> None:
        files = self.written_files()
        show_first(self._cards, len(files))
        for card, file in zip(self._cards, files, strict=False):
            card.show_file(file, is_saved=is_saved)

    def begin(self, job: FileJob, sentence: str) -> None:
        """Run a job in the background, and say what it does."""
        self.work.begin(job)
        self.answer.show_sentence(sentence)
        self.bar.setValue(0)
        self._set_busy(is_busy=True)

    def _set_busy(self, *, is_busy: bool) -> None:
        self.bar.setVisible(is_busy)
        self.cancel_text = tr("Cancel") if is_busy else tr("Close")
        self.recheck()

    def _on_result(self, sentence: str) -> None:
        self._set_busy(is_busy=False)
        self.on_success(sentence)

    def _on_error(self, error: BaseException) -> None:
        self._set_busy(is_busy=False)
        is_canceled = isinstance(error, StoppedError)
        self.answer.show_sentence(error_sentence(error), NEUTRAL if is_canceled else Rating.BAD)

    # Page overrides

    def pressed(self) -> bool:
        # A file may have come or gone since the last check.
        self.recheck()
        if not self.why_not():
            self.begin(self.planned_work(), tr("The operation is in progress."))
        return False

    def why_not(self) -> str:
        if self.work.is_busy:
            return tr("The operation is in progress.")
        return self._reason

    def left(self) -> bool:
        """Cancel any work in progress before closing."""
        is_busy = self.work.is_busy
        self.work.stop()
        return not is_busy

    def stop_work(self) -> None:
        self.work.close()
