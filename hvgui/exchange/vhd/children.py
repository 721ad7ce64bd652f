"""Finds the differencing disks that a change of their parent would disconnect.

A parent doesn't record its children, so only those in its own folder can be found.
"""

import subprocess
import uuid
from collections.abc import Sequence
from pathlib import Path

from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import one_line
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.image import open_image, open_without_parents
from hvgui.exchange.vhd.vhd_format import VhdType, stored_file_name

_EXTENSIONS = (".vhd", ".avhd", ".vhdx", ".avhdx")


def children_beside(parent: Path, *, except_for: Path | None = None) -> list[Path]:
    """Return the differencing disks in a file's folder that need it, by name. Raises OSError."""
    if not parent.is_file():
        return []
    content_id = _content_id(parent)
    children = []
    # A link and its target may be in different folders.
    for folder in dict.fromkeys((parent.parent.resolve(), parent.resolve().parent)):
        disks = (path for path in sorted(folder.iterdir()) if path.suffix.lower() in _EXTENSIONS)
        children += [path for path in disks if _is_child(path, parent, content_id)]
    return [child for child in children if except_for is None or not child.samefile(except_for)]


def may_be_parent(path: Path) -> bool:
    """Return whether a file is a disk, or a damaged one that a disk beside it names. Raises OSError."""
    return _content_id(path) is not None or bool(children_beside(path))


def parent_of(child: Path) -> Path | None:
    """Return the file that merging a disk changes, or None if the disk has no parent. Raises VhdError."""
    with open_image(child) as image:
        return None if image.parent is None else image.parent.path


def disconnection_text(parent: Path, children: Sequence[Path]) -> str:
    """Return the sentence that says which disks a change of a parent would disconnect."""
    disks = plural(len(children), "disk", "disks")
    names = list_names([one_line(child.name) for child in children])
    return f"Changing {one_line(parent.name)} would disconnect its differencing {disks} {names}."


def why_merge_breaks(merged: Path) -> str:
    """Return the sentences on the disks that merging one into its parent would break, or nothing.

    Those beside it can be reconnected to the parent's old file, and those above it to the merged one.
    Raises VhdError and OSError.
    """
    parent = parent_of(merged)
    if parent is None:
        return ""
    siblings = children_beside(parent, except_for=merged)
    sentences = [disconnection_text(parent, siblings)] if siblings else []
    if children := children_beside(merged):
        names = list_names([one_line(disk.name) for disk in _with_all_above(children)])
        sentences.append(f"Merging {one_line(merged.name)} would break the chain of {names}.")
        sentences.append(reconnection_text(children, parent))
    return " ".join(sentences)


def reconnection_text(children: Sequence[Path], parent: Path) -> str:
    """Return the sentence with the commands that give the children of a merged disk its parent."""
    commands = (["hvgui", "vhd", "reconnect", str(child), "--parent", str(parent.resolve())] for child in children)
    lines = [one_line(subprocess.list2cmdline(command)) for command in commands]
    return f"After the merge, run `{'` and `'.join(lines)}`."


def _with_all_above(children: Sequence[Path]) -> list[Path]:
    disks = list(children)
    for disk in disks:  # The list grows during the loop.
        disks += [child for child in children_beside(disk) if child not in disks]
    return disks


def _content_id(path: Path) -> uuid.UUID | None:
    try:
        with open_without_parents(path) as image:
            return image.content_id
    except VhdError:
        return None


def _is_child(path: Path, parent: Path, content_id: uuid.UUID | None) -> bool:
    try:
        with open_without_parents(path) as image:
            if image.kind is not VhdType.DIFFERENCING:
                return False
            if content_id is None:
                # A damaged parent may still be repaired, unless it's replaced.
                return stored_file_name(image.parent_name).casefold() == parent.name.casefold()
            if content_id not in image.parent_ids:
                return False
    except VhdError:
        return False
    return not _uses_a_copy(path, parent)


def _uses_a_copy(child: Path, parent: Path) -> bool:
    """Return whether a child finds another file with its parent's ID. One that finds none can still be reconnected."""
    try:
        found = parent_of(child)
    except VhdError:
        return False
    return found is not None and not found.samefile(parent)
