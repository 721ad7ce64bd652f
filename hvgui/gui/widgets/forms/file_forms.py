"""Fields for the path of a file or folder."""

from collections.abc import Sequence
from enum import Enum, auto
from pathlib import Path
from typing import Unpack

from PySide6.QtWidgets import QLineEdit, QWidget

from hvgui.exchange.files.file_status import path_exists
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox
from hvgui.gui.widgets.file_dialogs import ask_file, ask_folder, ask_new_file
from hvgui.gui.widgets.forms.fields import Field, FieldOptions
from hvgui.gui.widgets.icon_widgets import tool_button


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
    """Create a field whose value is the path as entered, or None if it's empty or can't be a path.

    It isn't checked whether the path exists.
    """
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
    except OSError, RuntimeError, ValueError:
        return None
    return None if not text or "\0" in text or (is_file and path.name in ("", "..")) else path
