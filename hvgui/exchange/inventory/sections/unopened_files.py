"""Finds the problems of an inventory that are answers: Hyper-V was reached, and said that it can't open a disk file."""

from collections.abc import Iterator, Mapping, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.protection import UnopenedFile
from hvgui.cluster.records.snapshots import checkpoints_below
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage.file_users import real_path
from hvgui.cluster.values.error_rows import FileTrouble, PathKind
from hvgui.cluster.values.error_table import RPC_UNAVAILABLE
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.windows_errors import best_code, file_trouble, path_kind_in, query_cause
from hvgui.exchange.inventory.format.enumerations import BACKING_UP, CHANGING_FILES
from hvgui.exchange.inventory.format.powershell_json import LONGEST_NOTE, PsObject, Value
from hvgui.exchange.inventory.format.problem_codes import (
    ANSWER_IDS,
    IN_USE_ID,
    UNSPECIFIED_ID,
    barrier_of,
    error_codes_of,
    error_id_of,
    is_denial,
)
from hvgui.exchange.inventory.format.properties import failed_queries
from hvgui.exchange.inventory.sections.nodes_and_hosts import short_name
from hvgui.exchange.inventory.sections.replica_and_backup import is_among
from hvgui.exchange.inventory.sections.virtual_machines import LONGEST_PATH

_FILE_QUERY = "{node}: {path}"
_PARENT_QUERY = "{node}: {vm}: parent disks"


class FileAnswers:
    """Matches Hyper-V's answers on disk files with the VMs that run on those files."""

    def __init__(self, root: PsObject) -> None:
        self._problems: dict[tuple[str, str], list[PsObject]] = {}
        """By the node, and by the path or the VM that their query names."""
        for problem in filter(_is_answer, root.quiet_objects("problems")):
            for query in failed_queries(problem.text("where", longest=LONGEST_NOTE)):
                if query.pattern in (_FILE_QUERY, _PARENT_QUERY):
                    subject = query.names.get("path") or query.names["vm"]
                    self._problems.setdefault((short_name(query.names["node"]), subject.casefold()), []).append(problem)

    def add_to(self, vms: Sequence[VirtualMachine], listed: Mapping[VmId, PsObject]) -> Iterator[VirtualMachine]:
        """Yield the VMs, each with the files that couldn't be opened."""
        for vm in vms:
            files = {file.path.casefold(): file for _, file in self._answers_on(vm, listed.get(vm.id))}
            if files:
                yield replace(vm, protection=replace(vm.protection, unopened_files=tuple(files.values())))
            else:
                yield vm

    def is_finding(self, problem: PsObject, vm: VirtualMachine, entry: PsObject | None) -> bool:
        """Return whether a problem has become one of a VM's unopened files."""
        return any(answer.where == problem.where for answer, _ in self._answers_on(vm, entry))

    def _answers_on(self, vm: VirtualMachine, entry: PsObject | None) -> Iterator[tuple[PsObject, UnopenedFile]]:
        if not self._problems or entry is None:
            return
        # Files come and go between two queries while a merge or a backup runs.
        if is_among(entry, "OperationalStatus", {**CHANGING_FILES, **BACKING_UP}):
            return
        for problem, disk, path in self._problems_of(vm, entry):
            code = best_code(error_codes_of(problem))
            words = " ".join(problem.text("message", longest=LONGEST_NOTE).split())
            file = UnopenedFile(disk.slot, path, code, problem.flag("exists"), words)
            is_open = vm.state.holds_memory or disk.shared
            if not (is_open and _is_usual_while_open(file, error_id_of(problem))):
                yield problem, file

    def _problems_of(self, vm: VirtualMachine, entry: PsObject) -> Iterator[tuple[PsObject, VirtualDisk, str]]:
        """Yield each problem with a file that a VM runs on, together with that file's disk and path."""
        node = short_name(entry.text("ComputerName"))
        disks_by_path = dict(_chain_files(vm, entry))
        for path, disk in disks_by_path.items():
            for problem in self._problems.get((node, path.casefold()), ()):
                yield problem, disk, path
        children = [disk for disk in vm.disks if disk.kind is DiskKind.DIFFERENCING]
        for problem in self._problems.get((node, vm.name.casefold()), ()):
            # If the inventory doesn't say which parent it was, Windows' message may.
            message = problem.text("message", longest=LONGEST_NOTE).casefold()
            named = (path for path in disks_by_path if path.casefold() in message)
            path = problem.text("path", longest=LONGEST_PATH) or next(named, "")
            if path and children:
                yield problem, disks_by_path.get(path, children[0]), path


def _is_answer(problem: PsObject) -> bool:
    codes = error_codes_of(problem)
    if barrier_of(problem) or RPC_UNAVAILABLE in codes or any(query_cause(code) or is_denial(code) for code in codes):
        return False
    return bool(codes) or error_id_of(problem) in ANSWER_IDS or problem.flag("exists") is False


def _is_usual_while_open(file: UnopenedFile, error_id: str) -> bool:
    """Return whether Get-VHD also fails in this way for a sound file that a VM is using."""
    trouble = file_trouble(file.code)
    if trouble is FileTrouble.IN_USE or error_id == IN_USE_ID:
        return True
    # It may not reach a share for the collector's account, and it takes brackets for a pattern.
    may_be_missed = path_kind_in(file.path) is PathKind.SHARE or "[" in file.path
    return may_be_missed and trouble in (None, FileTrouble.ABSENT)


def _chain_files(vm: VirtualMachine, entry: PsObject) -> Iterator[tuple[str, VirtualDisk]]:
    """Yield the known paths in the chain of each disk. The checkpoints of other branches aren't needed to run."""
    frozen = [file for checkpoint in checkpoints_below(vm.snapshots, vm.current_snapshot) for file in checkpoint.disks]
    for disk, drive in zip(vm.disks, entry.quiet_objects("HardDrives"), strict=False):
        paths = [real_path(vm, disk), *drive.names("ParentPaths", "ParentPath", longest=LONGEST_PATH)]
        paths += [file.path for file in frozen if file.slot == disk.slot]
        yield from ((path, disk) for path in paths if path)


def unopened_file_problems(cluster: Cluster) -> list[Value]:
    """Return the entries of `problems` from which an import finds a lab's unopened files again."""
    return [_problem_entry(cluster, vm, file) for vm in cluster.vms.values() for file in vm.protection.unopened_files]


def _problem_entry(cluster: Cluster, vm: VirtualMachine, file: UnopenedFile) -> Value:
    has_parents = any(disk.kind is DiskKind.DIFFERENCING for disk in vm.disks)
    query = _PARENT_QUERY if has_parents else _FILE_QUERY
    return {
        "where": query.format(node=cluster.nodes[vm.owner].name, vm=vm.name, path=file.path),
        "message": file.words,
        "errorId": f"0x{file.code:08X}" if file.code else UNSPECIFIED_ID,
        "path": file.path,
        "exists": file.exists,
    }
