"""File and folder dialogs, and saving files for other programs."""

import os
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

import platformdirs
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QFileDialog, QToolButton, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.exchange.files import atomic_write
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.files.replacing import any_file
from hvgui.gui.style.icons import icon
from hvgui.gui.style.screen_fit import keep_on_screen
from hvgui.gui.style.settings import remember, remembered_text
from hvgui.gui.style.translate import tr
lazy from hvgui.exchange.files.csv_files import write_csv
lazy from hvgui.gui.widgets.question import QuestionDialog

OnPath = Callable[[str], object]
"""Called with the path."""
_FOLDER = "folder"
_ARROWS = {"backButton": "arrow-left", "forwardButton": "arrow-right", "toParentButton": "chevron-up"}

Write = Callable[[Path], None]
"""Writes the file. Raises OSError."""
ShowMessage = Callable[[str, Tone], object]
"""Called with a sentence and its tone."""
Fields = Mapping[str, Callable[[Any, Any], str]]
"""Columns of a CSV file by heading. Each returns a text for a record."""


def ask_new_file(
    parent: QWidget, title: str, kinds: Sequence[str], on_path: OnPath, *, name: str = "save file", proposed: str = ""
) -> None:
    """Ask for a file to write.

    `kinds` is like `Table (*.csv)`. A name without an extension gets that of the selected kind.
    """
    dialog = _dialog(parent, title, name)
    dialog.setAcceptMode(QFileDialog.AcceptMode.AcceptSave)
    dialog.setNameFilters(list(kinds))
    _use_extension_of(dialog, kinds[0])
    dialog.filterSelected.connect(partial(_use_extension_of, dialog))
    if proposed:
        dialog.selectFile(proposed)
    on_name_accepted(dialog, partial(_remember_and_call, on_path))
    dialog.open()


def _use_extension_of(dialog: QFileDialog, kind: str) -> None:
    dialog.setDefaultSuffix(next(iter(_extensions([kind])), ""))


def ask_file(
    parent: QWidget, title: str, kinds: Sequence[str], on_path: OnPath, *, name: str = "open file", start: str = ""
) -> None:
    """Ask for an existing file."""
    dialog = _dialog(parent, title, name, start)
    dialog.setFileMode(QFileDialog.FileMode.ExistingFile)
    dialog.setNameFilters([*kinds, tr("All files (*)")])
    dialog.fileSelected.connect(partial(_remember_and_call, on_path))
    dialog.open()


def ask_files(parent: QWidget, title: str, kinds: Sequence[str], on_path: Callable[[list[str]], object]) -> None:
    """Ask for one or more existing files."""
    dialog = _dialog(parent, title, "open files")
    dialog.setFileMode(QFileDialog.FileMode.ExistingFiles)
    dialog.setNameFilters([*kinds, tr("All files (*)")])
    dialog.filesSelected.connect(lambda paths: remember_folder(Path(paths[0])))
    dialog.filesSelected.connect(on_path)
    dialog.open()


def ask_folder(parent: QWidget, title: str, on_path: OnPath, *, start: str = "") -> None:
    """Ask for a folder."""
    dialog = _dialog(parent, title, "choose folder", start)
    dialog.setFileMode(QFileDialog.FileMode.Directory)
    dialog.fileSelected.connect(on_path)
    dialog.open()


def _dialog(parent: QWidget, title: str, name: str, start: str = "") -> QFileDialog:
    dialog = QFileDialog(parent, title, start or remembered_text(_FOLDER))
    dialog.setObjectName(name)
    dialog.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
    keep_on_screen(dialog)
    _tint_arrows(dialog)
    return dialog


def _tint_arrows(dialog: QFileDialog) -> None:
    """Qt's own arrows are black in every theme. The dialog of Windows has none of these buttons."""
    for name, drawing in _ARROWS.items():
        if (button := dialog.findChild(QToolButton, name)) is not None:
            button.setIcon(icon(drawing))


def last_folder() -> Path:
    """Return the folder of the file that was last opened or saved. At first it's Documents."""
    folders = (remembered_text(_FOLDER), platformdirs.user_documents_dir())
    return next((Path(folder) for folder in folders if folder and os.path.isdir(folder)), Path.home())  # noqa: PTH112  never raises


def remember_folder(file: Path) -> None:
    """Let the next file dialog start in the folder of this file."""
    remember(_FOLDER, str(file.parent))


def _remember_and_call(on_path: OnPath, path: str) -> None:
    remember_folder(Path(path))
    on_path(path)


def on_name_accepted(dialog: QFileDialog, on_path: OnPath) -> None:
    """Call `on_path` with the path that the user enters in a save dialog.

    Qt adds the default extension only to names without a dot, and checks only the name as typed. This function adds the
    extension to `report 1.5` as well, and asks if that file exists.
    """
    dialog.fileSelected.connect(partial(_accept_name, dialog, on_path))


def with_extension(dialog: QFileDialog, typed: str) -> str:
    """Return the name with the extension of the selected file type, unless it has one of the dialog's."""
    endings = _extensions([dialog.selectedNameFilter(), *dialog.nameFilters()])
    if endings:
        return str(atomic_write.with_extension(Path(typed), *endings))
    return typed


def _accept_name(dialog: QFileDialog, on_path: OnPath, typed: str) -> None:
    path = with_extension(dialog, typed)
    if path == typed or not Path(path).exists():
        on_path(path)
        return
    sentence = tr("{file} already exists. Do you want to replace it?", file=Path(path).name)
    title = dialog.windowTitle()
    question = QuestionDialog(dialog.parentWidget(), sentence, name="replace file", verb=tr("Replace"), title=title)
    question.accepted.connect(partial(on_path, path))
    question.prefer_cancel()
    question.open()


def _extensions(filters: list[str]) -> list[str]:
    return [ending for name_filter in filters for ending in re.findall(r"\*(\.\w+)", name_filter)]


def save_at(path: Path | str, write: Write, show_message: ShowMessage) -> None:
    """Write a file and report the path or the error."""
    place = Path(path)
    try:
        write(place)
    except OSError as error:
        why = error.strerror or type(error).__name__
        show_message(tr("Can't write {path}: {why}.", path=place, why=why[:1].lower() + why[1:]), Rating.BAD)
    else:
        show_message(tr("The file was saved as {path}.", path=place), Ink.ACCENT)


def write_records(fields: Fields, world: Any, records: Iterable[Any], privacy: Privacy, path: Path) -> None:
    """Write a CSV file with one row per record, at a path that the user has confirmed. Raises OSError."""
    rows = ([field(world, record) for field in fields.values()] for record in records)
    write_csv(path, [tuple(fields), *rows], privacy, any_file)


def writing(fields: Fields, world: Any, records: Iterable[Any], privacy: Privacy) -> Write:
    """Return a function that writes the records to a path."""
    return partial(write_records, fields, world, records, privacy)


def writing_text(pieces: Iterable[str], privacy: Privacy) -> Write:
    """Return a function that writes a text to a path that the user has confirmed."""
    return partial(atomic_write.write_text_atomically, pieces, privacy=privacy, replaceable=any_file)
