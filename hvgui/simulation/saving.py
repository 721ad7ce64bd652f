"""Saves a program's reports and runbooks. Without `force`, a method only replaces what it has written itself."""

import hashlib
from collections.abc import Mapping
from pathlib import Path

from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.files.replacing import KeptFileError, any_file
from hvgui.exchange.runbook.core.plan import Runbook
from hvgui.simulation.arguments import as_flag
from hvgui.simulation.errors import NotReplacedError
lazy from hvgui.exchange.files.atomic_write import write_files_atomically
lazy from hvgui.exchange.reports.runbook_report import runbook_files

NOT_WRITTEN_HERE = "it already exists. Use another name, or force=True to replace it"


class OwnFiles:
    """The files of one kind that this process has written, such as Health's reports."""

    def __init__(self) -> None:
        self._digests: dict[Path, bytes] = {}

    def save_files(self, files: Mapping[Path, bytes], privacy: Privacy, *, force: bool) -> None:
        """Write all of these files, or none. Raises OSError, which is a NotReplacedError if one has to stay."""
        try:
            write_files_atomically(files, privacy, any_file if as_flag("force", force) else self._why_kept)
        except KeptFileError as error:
            raise NotReplacedError(f"Can't write {error.filename} because {error.strerror}.") from None
        self._digests |= {path.resolve(): hashlib.sha256(content).digest() for path, content in files.items()}

    def _why_kept(self, path: Path) -> str:
        written = self._digests.get(path.resolve())
        if written is None:
            return NOT_WRITTEN_HERE
        if hashlib.sha256(path.read_bytes()).digest() != written:
            return "it has changed since it was saved. Use another name"
        return ""


_RUNBOOKS = OwnFiles()


def save_own_runbook(runbook: Runbook, path: Path, *, force: bool) -> tuple[Path, Path]:
    """Write the script (`.ps1`) and its list of steps (`.html`), and return both. Raises OSError."""
    files = runbook_files(runbook, path.with_suffix(".ps1"))
    _RUNBOOKS.save_files(files, runbook.privacy, force=force)
    script, steps = files
    return script, steps
