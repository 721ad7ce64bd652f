"""Checks the folder of new files: one that was entered, and one that nobody knows."""

import re
from collections.abc import Iterable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.new_files import has_placeholder, is_on_own_drive, place_name, tidy_folder
from hvgui.cluster.rules.storage.node_drives import drives_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import is_device_name, list_names
from hvgui.cluster.values.units import one_line
from hvgui.requests.core.problems import Problem, warning

FOLDER_NOT_KNOWN = "folder-not-known"
BAD_FOLDER = "folder"
MAX_FOLDER_CHARACTERS = 150
"""Leaves room for the VM's own folder and its files within the 260 characters of a Windows path."""

_FULL_PATH = re.compile(r"[a-z]:[\\/]", re.IGNORECASE | re.ASCII)
_FORBIDDEN = re.compile(r'[<>:"|?*\[\]`]')
"""What Windows forbids in a name, and what PowerShell reads as a pattern."""
_Objection = tuple[str, str]
"""A reason, and the remedy."""


def entered_folder_problems(cluster: Cluster, place: StoragePlace, entered: str) -> Iterator[Problem]:
    """Yield why files can't go to an entered folder. Nothing is wrong with none."""
    if not entered:
        return
    if objection := _objection(cluster, place, entered.strip()):
        reason, remedy = objection
        yield Problem(BAD_FOLDER, f"Can't use the folder '{one_line(entered)[:60]}' because {reason}.", remedy)


def _objection(cluster: Cluster, place: StoragePlace, entered: str) -> _Objection | None:
    if not place.is_local or place.local_node is None:
        return "the files don't go to a node's own drive", "Leave out the folder, or select a node's own drive."
    node = place_name(cluster, place)
    if not _FULL_PATH.match(entered):
        return f"it isn't a full path on a drive of {node}", "Enter a path such as C:\\VMs."
    if _FORBIDDEN.search(entered[2:]) or not entered.isprintable():
        return "it contains a wildcard or a character that Windows forbids", 'Enter it without < > : " | ? * [ ] `.'
    return _objection_to_names(tidy_folder(entered)) or _objection_to_drive(cluster, place.local_node, entered)


def _objection_to_names(folder: str) -> _Objection | None:
    if len(folder) > MAX_FOLDER_CHARACTERS:
        return f"it has more than {MAX_FOLDER_CHARACTERS} characters", "Enter a shorter one."
    for name in folder.split("\\")[1:]:
        if not name or name.endswith((".", " ")) or is_device_name(name):
            return f"Windows has no folders named '{name}'", "Enter another one."
    return None


def _objection_to_drive(cluster: Cluster, node: NodeId, entered: str) -> _Objection | None:
    if node not in cluster.nodes or is_on_own_drive(cluster, node, tidy_folder(entered)):
        return None
    drives = [drive.name for drive in drives_of(cluster, node) if drive.size_bytes is not None]
    remedy = "Enter another one, or select the volume or LUN itself."
    name = cluster.nodes[node].name
    letter = entered[:2].upper()
    if drives and letter not in drives:
        return f"{name} has no drive {letter} of its own", f"Enter a folder on {list_names(drives, word='or')}."
    return f"it isn't on a drive that only {name} has", remedy


def unknown_folder_warnings(cluster: Cluster, new_disks: Iterable[VirtualDisk]) -> Iterator[Problem]:
    """Yield a warning for each place of new files whose folder wasn't read or entered."""
    paths_by_place = {StoragePlace.chosen_for(disk): disk.path for disk in new_disks if disk.path}
    for place, path in paths_by_place.items():
        if place.volume is not None and place.volume in cluster.volumes:
            volume = cluster.volumes[place.volume]
            if source_of(cluster, RecordFact.VOLUME_FOLDER, volume).is_guess:
                text = f"The real folder of {volume.name} isn't known, so you'll have to name it on the real cluster."
                yield warning(FOLDER_NOT_KNOWN, text, "Look it up in Failover Cluster Manager.", subject=volume.name)
        elif place.is_local and has_placeholder(path):
            node = place_name(cluster, place)
            text = f"No folder for VMs is known on {node}, so you'll have to name one on the real {cluster.noun}."
            yield warning(FOLDER_NOT_KNOWN, text, "Enter a folder.", subject=node)
        elif has_placeholder(path):
            text = f"No folder for VMs is known on {place_name(cluster, place)}."
            yield warning(
                FOLDER_NOT_KNOWN,
                text,
                "Select one when you do this on the real cluster.",
                subject=place_name(cluster, place),
            )
