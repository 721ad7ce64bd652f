"""Keeps a disk's old file when its content changes, because differencing disks anywhere may still need it."""

import glob
import subprocess
from pathlib import Path

from hvgui.cluster.values.names import unique_name
from hvgui.cluster.values.units import one_line
from hvgui.exchange.vhd.errors import VhdError

_MARK = ".before-"


def name_for_old_file(path: Path, edit: str) -> Path:
    """Return an unused name beside a disk, such as `base.before-merge.vhdx`. Raises OSError."""
    real = path.resolve()
    _remove_unfinished(real)
    stem = f"{real.stem}{_MARK}{edit}"
    taken = {file.name.casefold() for file in real.parent.iterdir()}
    name = unique_name(
        lambda number: f"{stem}-{number}{real.suffix}",
        lambda candidate: candidate.casefold() in taken,
        first=f"{stem}{real.suffix}",
    )
    return real.with_name(name)


def refuse_hard_links(path: Path) -> None:
    """Raise VhdError if a file has further names, which would keep its old content unnoticed. Raises OSError."""
    real = path.resolve()
    _remove_unfinished(real)
    if real.is_file() and real.stat().st_nlink > 1:
        raise VhdError(
            f"can't change {path.name} because it has further names (hard links), which would keep the old content. "
            "Edit a copy instead"
        )


def _remove_unfinished(disk: Path) -> None:
    """Remove the second name that a disk keeps if an edit is killed just before it replaces the disk."""
    for name in disk.parent.glob(f"{glob.escape(disk.stem)}{_MARK}*"):
        if not name.is_symlink() and disk.exists() and name.samefile(disk):
            name.unlink()


def about_old_file(kept: Path, disk: Path) -> str:
    """Return the sentences that say where a disk's old file is, what it's for, and when it can be deleted."""
    command = subprocess.list2cmdline(["hvgui", "vhd", "reconnect", "CHILD", "--parent", str(kept)])
    return (
        f"The old {one_line(disk.name)} was kept as {one_line(kept.name)}. Delete it when you're sure that no other "
        f"differencing disk is based on it. To reconnect such a disk, run `{one_line(command)}`."
    )
