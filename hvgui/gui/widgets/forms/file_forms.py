"""Forms that work on files in the background, and fields for the path of a file or folder."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from enum import Enum, auto
from pathlib import Path
from typing import Unpack

from PySide6.QtWidgets import QLineEdit, QProgressBar, QWidget

from hvgui.exchange.files.file_status import path_exists
from hvgui.exchange.vhd.errors import VhdError
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel, hbox, tool_button, with_name
from hvgui.gui.widgets.file_dialogs import ask_file, ask_folder, ask_new_file
from hvgui.gui.widgets.forms.fields import Field, FieldOptions
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.worker_thread import FileJob, FileWork, error_sentence


class WorkPage(FormPage):
    """`meant` returns the job for the current values, or raises an error with a message for the user."""

    def __init__(
        self, title: str, rows: Sequence[QWidget], meant: Callable[[], FileJob], *, name: str, verb: str
    ) -> None:
        self._meant, self._reason = meant, ""
        super().__init__(title, "", name, rows)
        self.next_text = verb
        self.work = FileWork(self)
        self.told = WrappedLabel(parent=self, name="told")
        self.bar = with_name(QProgressBar(self), "progress", tr("Progress"))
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
            return error_sentence(error)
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


class PathKind(Enum):
    """What the buttons ask for."""

    FILE = auto()
    NEW_FILE = auto()
    FOLDER = auto()
    EITHER = auto()
    """Buttons for both a file and a folder."""


def path_field(
    name: str,
    caption: str,
    value: str = "",
    *,
    asks: PathKind = PathKind.FILE,
    kinds: Sequence[str] = (),
    **details: Unpack[FieldOptions],
) -> Field[Path | None]:
    """Create a field whose value is the path as entered, or None if it's empty or can't be a path. It isn't checked
    whether the path exists."""
    title = without_mnemonic(caption)
    holder, line = QWidget(), QLineEdit(value)
    line.setObjectName(f"{name} line")
    line.setAccessibleName(title)

    def ask_a_file() -> None:
        if asks is PathKind.NEW_FILE:
            ask_new_file(holder, title, kinds, line.setText)
        else:
            ask_file(holder, title, kinds, line.setText, start=line.text())

    buttons = []
    if asks in (PathKind.FOLDER, PathKind.EITHER):
        run = lambda: ask_folder(holder, title, line.setText, start=line.text())  # noqa: E731
        buttons.append(tool_button("folder-open", tr("Select folder"), f"{name} folder", run))
    if asks is not PathKind.FOLDER:
        buttons.append(
            tool_button("file-import" if buttons else "folder-open", tr("Select file"), f"{name} file", ask_a_file)
        )
    holder.setLayout(hbox((line, 1), *buttons, margins=0))
    holder.setFocusProxy(line)

    def read() -> Path | None:
        return _typed_path(line.text().strip(), is_file=asks in (PathKind.FILE, PathKind.NEW_FILE))

    def show(path: Path | None) -> None:
        line.setText("" if path is None else str(path))

    return Field(name, caption, holder, (read, show), (line.textChanged,), **details)


def _typed_path(text: str, *, is_file: bool) -> Path | None:
    """Reject half-typed paths: `/` isn't a file name, and `~an` isn't a user."""
    try:
        path = Path(text).expanduser()
        path_exists(path)  # raises if the name is too long or a folder is inaccessible
    except (OSError, RuntimeError, ValueError):
        return None
    return None if not text or "\0" in text or (is_file and path.name in ("", "..")) else path
