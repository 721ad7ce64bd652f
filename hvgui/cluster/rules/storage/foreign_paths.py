"""Tells whether the paths in an error of Windows can be those of a VM's own files."""

import re
from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.file_users import needed_paths
from hvgui.cluster.values.error_rows import CausePlace, PathKind
from hvgui.cluster.values.error_table import ACCESS_DENIED
from hvgui.cluster.values.windows_errors import cause_place, path_kind_in
from hvgui.cluster.values.windows_paths import comparable_path, parent_folder

_PATH_START = re.compile(r"\\\\\?\\(?:unc\\|[a-z]:\\)?|(?<!\\)\\\\(?=\w)|\b[a-z]:\\", re.ASCII)
_DISK_FOLDER = "\\virtual hard disks"
_CONFIGURATION = re.compile(r"\\(?:virtual machines|snapshots)\b|\.(?:vmcx|vmrs|vmgs|vsv|bin|xml)\b")
_OTHER_SPELLINGS = re.compile(r"\\\\\?\\|\\\\[^\\]+\\(?:[a-z]|clusterstorage)\$\\|[^']*~\d")
"""A volume's ID, an administrative share and a short name can each stand for any file."""


def find_path_kind_of(vm: VirtualMachine) -> PathKind | None:
    """Return the kind of path that all disks of a VM have. None: they differ, or there are none."""
    kinds = {path_kind_in(path) for path in needed_paths(vm)} - {PathKind.NONE}
    return kinds.pop() if len(kinds) == 1 else None


def has_only_foreign_paths(cluster: Cluster, vm: VirtualMachine, text: str, code: int, *, is_export: bool) -> bool:
    """Return whether an error names paths, and each is known not to be the VM's.

    The folder of its configuration isn't kept, so only an export's configuration files are known to be others.
    """
    paths = list(_split_at_paths(text.lower()))
    if not paths or not _are_files_known(cluster, vm):
        return False
    own_starts = tuple(_list_own_starts(vm))
    foreign = [path for path in paths if not path.startswith(own_starts) and not _OTHER_SPELLINGS.match(path)]
    if not is_export:
        return foreign == paths and not any(map(_CONFIGURATION.search, paths))
    # An export names its source too. Reading that takes no space, and a denial is put down to the share.
    if cause_place(code) is CausePlace.VOLUME:
        return bool(foreign)
    if code == ACCESS_DENIED and any(path.startswith("\\\\") for path in foreign):
        return True
    return foreign == paths


def _split_at_paths(text: str) -> Iterator[str]:
    """Yield each path with the words after it. Paths have spaces, and translations change the quotes around them."""
    starts = [match.start() for match in _PATH_START.finditer(text)]
    for start, end in zip(starts, [*starts[1:], len(text)], strict=False):
        yield text[start:end]


def _are_files_known(cluster: Cluster, vm: VirtualMachine) -> bool:
    if vm.protection.has_unread_chain or vm.protection.unopened_files or not needed_paths(vm):
        return False
    return source_of(cluster, RecordFact.DISK_LIST, vm).is_known


def _list_own_starts(vm: VirtualMachine) -> Iterator[str]:
    """Yield how the VM's paths begin. Hyper-V creates files beside its disks, so their whole folders count."""
    for path in needed_paths(vm):
        yield parent_folder(path).removesuffix(_DISK_FOLDER)
    other_paths = [disc.path for disc in vm.discs] + [file.path for file in vm.local_files]
    yield from (comparable_path(path) for path in other_paths if path)
