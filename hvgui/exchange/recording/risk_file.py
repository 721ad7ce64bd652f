"""The accepted risks of a followed cluster, in a private file beside its recording.

A recording has one writer, so the window can't add to one that `hvgui follow` holds. Any program may replace this file.
"""

import os
import sys
from contextlib import suppress
from pathlib import Path

import msgspec

from hvgui.cluster.records.accepted_risks import AcceptedRisks
from hvgui.exchange.files.atomic_write import write_files_atomically
from hvgui.exchange.files.permissions import Privacy, copy_permissions
from hvgui.exchange.files.replacing import any_file
from hvgui.exchange.recording.errors import RecordingError


class _StoredRisks(msgspec.Struct, frozen=True):
    cluster: str
    """The file can outlive its recording, and another cluster's findings have the same keys."""
    accepted: AcceptedRisks


def risks_path(recording: Path) -> Path:
    """Return the file that has the accepted risks of a recording's cluster."""
    return recording.with_name(f"{recording.name}-risks")


def load_risks(recording: Path, cluster: str) -> AcceptedRisks:
    """Return the accepted risks. A file that can't be read has none, so that it hides no finding."""
    stored = _stored_risks(recording)
    if stored is None or stored.cluster.casefold() != cluster.casefold():
        return AcceptedRisks()
    return stored.accepted


def unread_risks_sentence(recording: Path) -> str:
    """Return why accepted findings are open again. Empty: the file can be read, or there is none."""
    path = risks_path(recording)
    if not os.path.lexists(path) or _stored_risks(recording) is not None:
        return ""
    return f"{path.name} can't be read, so its accepted risks are open again. Check the file, or accept them anew."


def _stored_risks(recording: Path) -> _StoredRisks | None:
    try:
        return msgspec.json.decode(risks_path(recording).read_bytes(), type=_StoredRisks)
    except OSError, ValueError, msgspec.DecodeError:
        return None


def save_risks(recording: Path, cluster: str, risks: AcceptedRisks) -> None:
    """Replace the accepted risks. Raises RecordingError."""
    path = risks_path(recording)
    content = msgspec.json.format(msgspec.json.encode(_StoredRisks(cluster, risks)))
    is_new = not os.path.lexists(path)
    try:
        write_files_atomically({path: content}, Privacy.PRIVATE, any_file)
    except OSError as error:
        reason = (error.strerror or str(error)).lower()
        raise RecordingError(f"Can't write {path}: {reason}. Check that you may write to its folder.") from None
    if is_new and sys.platform == "win32":
        # The daily task may have an account of its own, with access to the recording but not to all of its folder.
        with suppress(OSError):
            copy_permissions(recording, path)
