"""The recent labs and clusters, with the names, sizes and ages that the start page and the File menu show."""

import re
import time
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from hvgui.gui.shell.opening import RECORDING_SUFFIX
from hvgui.gui.style.settings import recent_files, remember, remembered_list
from hvgui.gui.style.translate import counted, tr

_TIMESTAMP_SUFFIX = re.compile(r" \d{4}-\d\d-\d\d \d{6}( \d+)?$")
"""The suffix that hvgui adds to the file of an unnamed lab."""
_SIZES_SETTING = "recent sizes"
_CLUSTERS_SETTING = "recent clusters"
_MAX_CLUSTERS = 8
_SPANS = (
    (60.0, 3600.0, "{count} minute ago", "{count} minutes ago"),
    (3600.0, 86_400.0, "{count} hour ago", "{count} hours ago"),
    (86_400.0, 30 * 86_400.0, "{count} day ago", "{count} days ago"),
    (30 * 86_400.0, 365 * 86_400.0, "{count} month ago", "{count} months ago"),
    (365 * 86_400.0, float("inf"), "{count} year ago", "{count} years ago"),
)


class RecentLab(NamedTuple):
    """A recent file."""

    path: str
    name: str
    when: str
    """`2 hours ago`, or empty if the file no longer exists."""
    size: str = ""
    """`3 nodes, 25 VMs` when it was last open, or empty if that isn't known."""


def recent_labs() -> tuple[RecentLab, ...]:
    """Return the recent files, the newest first."""
    sizes = _sizes()
    paths = recent_files()
    labs = []
    for path in paths:
        size = size_text(*sizes[path]) if path in sizes else ""
        labs.append(RecentLab(path, distinct_name(path, paths), last_saved_text(path), size))
    return tuple(labs)


def recent_clusters() -> list[str]:
    """Return the names by which real clusters were followed, the newest first."""
    return remembered_list(_CLUSTERS_SETTING)


def remember_cluster(name: str) -> None:
    """Move a name to the top of the recent clusters."""
    others = (other for other in recent_clusters() if other.casefold() != name.casefold())
    remember(_CLUSTERS_SETTING, [name, *others][:_MAX_CLUSTERS])


def distinct_name(path: str, paths: Sequence[str]) -> str:
    """Return a file's name. If others have the same, add when the lab was created, or else its folder."""
    name = name_of(path)
    namesakes = [_distinguishing_marks(other) for other in paths if other != path and name_of(other) == name]
    if not namesakes:
        return name
    unique = (mark for mark in _distinguishing_marks(path) if not any(mark in marks for marks in namesakes))
    return f"{name} ({next(unique, path)})"


def _distinguishing_marks(path: str) -> tuple[str, ...]:
    """Return what may tell a file from others of its name, the shortest first."""
    file = Path(path)
    timestamp = _TIMESTAMP_SUFFIX.search(file.stem)
    if timestamp is None:
        return file.parent.name, file.name
    day, clock, *number = timestamp[0].split()
    minute = f"{clock[:2]}:{clock[2:4]}"
    second = f"{minute}:{clock[4:]}"
    return day, minute, second, " #".join((second, *(number or ["1"]))), file.parent.name


def remember_size(path: str, nodes: int, vms: int) -> None:
    """Keep the size of a recent lab, so that the start page doesn't have to open it."""
    sizes = {**_sizes(), path: (nodes, vms)}
    remember(_SIZES_SETTING, [f"{sizes[file][0]} {sizes[file][1]} {file}" for file in recent_files() if file in sizes])


def size_text(nodes: int, vms: int) -> str:
    """Return `3 nodes, 25 VMs`."""
    return f"{counted(nodes, '{count} node', '{count} nodes')}, {counted(vms, '{count} VM', '{count} VMs')}"


def _sizes() -> dict[str, tuple[int, int]]:
    matches = (re.fullmatch(r"(\d{1,9}) (\d{1,9}) (.+)", line) for line in remembered_list(_SIZES_SETTING))
    return {match[3]: (int(match[1]), int(match[2])) for match in matches if match}


def name_of(path: str) -> str:
    """Return the name of the file without the suffix that hvgui adds."""
    stem = Path(path).stem
    if Path(path).suffix.lower() == RECORDING_SUFFIX:
        return tr("{name} (recording)", name=stem)
    name = _TIMESTAMP_SUFFIX.sub("", stem)
    is_key_of_sample = name != stem and name.islower() and " " not in name
    if is_key_of_sample:
        return name.replace("-", " ").capitalize()
    return name


def last_saved_text(path: str) -> str:
    """Return `2 hours ago`, or an empty string if the file no longer exists."""
    try:
        changed = Path(path).stat().st_mtime
    except OSError, ValueError:
        return ""
    return ago(time.time() - changed)


def ago(seconds: float) -> str:
    """Describe how long ago something was in one or two words."""
    for unit, end, singular, plural in _SPANS:
        if unit <= seconds < end:
            return counted(int(seconds // unit), singular, plural)
    return tr("just now")
