"""The dialog that saves a copy of a recording in which all names are replaced."""

from __future__ import annotations

from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from PySide6.QtWidgets import QDialog

from hvgui.exchange.files.atomic_write import with_extension
from hvgui.exchange.inventory.anonymizing import default_key_path
from hvgui.exchange.recording.anonymizing import anonymize_recording
from hvgui.exchange.recording.errors import RecordingError
from hvgui.gui.shell.opening import RECORDING_SUFFIX
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.dialogs import PageDialog
from hvgui.gui.widgets.file_dialogs import last_folder
from hvgui.gui.widgets.forms.file_forms import PathKind, WorkPage, path_field
from hvgui.gui.widgets.worker_thread import FileJob

if TYPE_CHECKING:
    from hvgui.exchange.vhd.writing import Watch
    from hvgui.gui.commands.context import CommandContext

_WIDTH, _STEPS = 600, 1_000


class AnonymizePage(WorkPage):
    """Recording goes on meanwhile."""

    def __init__(self, recording: Path) -> None:
        self._recording = recording
        about = tr(
            "The copy has other names and addresses, and the same loads and events. The key to the original names is "
            "saved next to it. Don't share the key."
        )
        proposed, kinds = last_folder() / f"anonymized{RECORDING_SUFFIX}", (tr("Recordings (*.hvrec)"),)
        self.file = path_field("anonymized file", tr("Save &as"), str(proposed), asks=PathKind.NEW_FILE, kinds=kinds)
        title, rows = tr("Save an anonymized recording"), (Explanation(about), self.file)
        super().__init__(title, rows, self._meant_work, name="anonymize", verb=tr("Save"))
        self.min_width = _WIDTH

    def _meant_work(self) -> FileJob:
        if self.file.value is None:
            raise ValueError(tr("enter a file name for the copy"))
        target = with_extension(self.file.value, RECORDING_SUFFIX)
        if target.exists():
            raise ValueError(tr("{file} already exists. Enter another name", file=target.name))
        if not target.parent.is_dir():
            raise ValueError(tr("the folder {folder} doesn't exist", folder=target.parent))
        return partial(_save, self._recording, target)


def _save(recording: Path, target: Path, watch: Watch) -> str:
    try:
        left_out = anonymize_recording(recording, target, lambda share: watch(round(_STEPS * share), _STEPS))
    except RecordingError as error:
        raise ValueError(str(error).rstrip(".")) from None
    words = tr("The copy was saved as {path}, and its key as {key}.", path=target, key=default_key_path(target).name)
    return f"{words} {left_out}".rstrip()


def anonymize_dialog(context: CommandContext) -> QDialog | None:
    """Return the dialog for the recording of the cluster that is shown."""
    status = None if context.bridge is None else context.bridge.following
    if status is None or status.recording is None:
        return None
    return PageDialog(AnonymizePage(status.recording), context.parent)
