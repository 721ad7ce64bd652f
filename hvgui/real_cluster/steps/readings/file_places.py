"""Where the files of a storage migration are: what its goal records, and what a reading shows of that.

A file counts as moved if it's anywhere below its new folder, because Hyper-V adds subfolders that a lab doesn't have.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.protection import CHECKPOINT_FILES
from hvgui.cluster.records.vm_settings import FileUse, VmFolder
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage.file_users import disk_files
from hvgui.cluster.rules.storage.vm_folders import folder_for
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import format_bytes
from hvgui.cluster.values.windows_paths import comparable_path, is_below
from hvgui.exchange.recording.step_records import FactSubject, FilePlace, FreedSpace, StepFact, StepGoal
from hvgui.requests.checks.disks.disk_slots import slot_text
from hvgui.requests.migration.moved_parts import chosen_folders
from hvgui.requests.migration.storage_migration import MoveStorage, relocation

_ALL_DISKS = ""
"""The part of a move of the whole VM. It also stands for a disk that has been added since the last reading."""
_MAX_NAMED_FILES = 12


def intended_places(request: MoveStorage, cluster: Cluster, vm: VirtualMachine) -> Iterator[StepFact]:
    """Yield a fact with the new folder for each part that a request moves."""
    if request.moves_parts(vm):
        going = relocation(cluster, vm, request)
        for slot, path in going.folder_by_slot.items():
            yield StepFact(FactSubject.DISK_PLACE, slot_text(slot), "", path)
        folders = list(going.folders or ())
    else:
        destination = request.destination(cluster, vm)
        yield StepFact(FactSubject.DISK_PLACE, _ALL_DISKS, "", destination)
        uses = (folder.use for folder in chosen_folders(vm, tuple(FileUse)))
        folders = [VmFolder(use, destination, request.volume) for use in uses]
    for folder in folders:
        # On shared storage, a reading only keeps which volume has a folder.
        path = folder.path if folder.volume is None else cluster.volumes[folder.volume].path
        yield StepFact(FactSubject.FOLDER_PLACE, folder.use.value, "", path)


def find_places(goal: StepGoal, vm: VirtualMachine) -> tuple[FilePlace, ...]:
    """Return where a VM has the files of a move. A part that it lacks is one place without a path."""
    places = []
    for fact in goal.facts:
        if fact.subject is FactSubject.DISK_PLACE:
            paths = list(_own_paths(vm, fact.part)) or [""]
            places += [FilePlace(path, is_below(path, fact.new)) for path in paths]
        elif fact.subject is FactSubject.FOLDER_PLACE:
            folder = folder_for(vm, FileUse(fact.part))
            path = "" if folder is None else folder.path
            is_there = comparable_path(path) == comparable_path(fact.new) or is_below(path, fact.new)
            places.append(FilePlace(path, is_there, fact.part))
    return tuple(dict.fromkeys(places))


def _own_paths(vm: VirtualMachine, part: str) -> Iterator[str]:
    """Yield the files of a disk and its checkpoints, without a base image."""
    for file in disk_files(vm):
        if part in (_ALL_DISKS, slot_text(file.slot)):
            yield file.path
            if file.parent and file.path.lower().endswith(CHECKPOINT_FILES):
                yield file.parent
    for chain in vm.protection.chains:
        if part in (_ALL_DISKS, slot_text(chain.slot)):
            yield from (path for path, _ in chain.hidden_sizes)


def describe_places(goal: StepGoal, places: Sequence[FilePlace], *, is_canceled: bool = False) -> Iterator[str]:
    """Yield sentences on where each file of an unfinished move is, and on what may be left over."""
    moved = [place for place in places if place.is_moved]
    stayed = [place for place in places if place.path and not place.is_moved]
    if moved:
        yield f"{plural(len(moved), 'This has', 'These have')} moved: {_names(moved)}."
    if stayed:
        yield f"{plural(len(stayed), 'This hasn', 'These haven')}'t moved: {_names(stayed)}."
    if not all(place.path for place in places):
        yield "A disk or folder that was to move wasn't found."
    if moved and not stayed:
        yield "Check whether their originals were deleted."
    elif is_canceled:
        yield f"Check whether Hyper-V has deleted its copies in {list_names(goal.paths)}."
    else:
        yield f"Unfinished copies may be left in {list_names(goal.paths)}."
    yield "hvgui deletes nothing, and doesn't try again."


def _names(places: Sequence[FilePlace]) -> str:
    names = [f"the {place.folder_use} in {place.path}" if place.folder_use else place.path for place in places]
    return list_names(names, _MAX_NAMED_FILES)


def add_freed(parts: Iterable[FreedSpace]) -> tuple[FreedSpace, ...]:
    """Return the sum for each place, the largest first."""
    sizes = Counter[str]()
    for part in parts:
        sizes[part.place] += part.size_bytes
    return tuple(FreedSpace(place, size_bytes) for place, size_bytes in sizes.most_common() if size_bytes)


def format_freed(parts: Iterable[FreedSpace]) -> str:
    """Return `40 GB on Volume1 and 2 GB on Volume3`."""
    return list_names([f"{format_bytes(part.size_bytes)} on {part.place}" for part in add_freed(parts)])
