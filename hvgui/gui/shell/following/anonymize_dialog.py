"""The dialog that saves a copy of a recording in which all names are replaced."""

from collections.abc import Sequence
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
from hvgui.gui.widgets.file_dialogs import last_folder
from hvgui.gui.widgets.file_page import FilePage, IncompleteError, WrittenFile
from hvgui.gui.widgets.form_dialog import FormDialog
from hvgui.gui.widgets.forms.file_forms import PathKind, path_field
from hvgui.gui.widgets.worker_thread import FileJob

if TYPE_CHECKING:
    from hvgui.exchange.vhd.writing import Watch
    from hvgui.gui.commands.context import CommandContext

_STEPS = 1_000


class AnonymizePage(FilePage):
    """The form for the anonymized copy. Recording goes on while it's saved."""

    def __init__(self, recording: Path) -> None:
        self._recording = recording
        about = tr(
            "The copy has other names and addresses, and the same loads and events. The key to the original names is "
            "saved next to it. Don't share the key."
        )
        proposed = last_folder() / f"anonymized{RECORDING_SUFFIX}"
        kinds = (tr("Recordings (*.hvrec)"),)
        self.file = path_field("anonymized file", tr("Save &as"), str(proposed), asks=PathKind.NEW_FILE, kinds=kinds)
        super().__init__(tr("Save an anonymized recording"), "anonymize", (self.file,), verb=tr("Save"), about=about)
        self.recheck()

    def written_files(self) -> Sequence[WrittenFile]:
        if self.file.value is None:
            return ()
        target = with_extension(self.file.value, RECORDING_SUFFIX)
        return (
            WrittenFile(target, tr("The recording with other names. You can share it.")),
            WrittenFile(default_key_path(target), tr("The key to the original names. Keep it to yourself.")),
        )

    def warning(self) -> str:
        """Return no warning, because nothing is replaced: a key that exists is extended."""
        return ""

    def planned_work(self) -> FileJob:
        if self.file.value is None:
            raise IncompleteError(tr("enter a file name for the copy"))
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
    sentence = tr("The copy was saved as {path}, and its key as {key}.", path=target, key=default_key_path(target).name)
    return f"{sentence} {left_out}".rstrip()


def anonymize_dialog(context: CommandContext) -> QDialog | None:
    """Return the dialog for the recording of the cluster that is shown."""
    status = None if context.bridge is None else context.bridge.following
    if status is None or status.recording is None:
        return None
    return FormDialog(AnonymizePage(status.recording), context.parent)
