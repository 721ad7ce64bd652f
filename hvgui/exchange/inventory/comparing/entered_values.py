"""Copies the values that the user has entered in a lab to a newer reading, in place of that reading's guesses."""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import Link
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input, Origin, Source
from hvgui.cluster.records.storage import NodeDrive, San, Volume
from hvgui.cluster.records.vm_settings import WEEK_HOURS, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.corrected_records import (
    memory_writes,
    with_copy_speeds,
    with_memory_writes,
    with_node_memory,
    with_vm_size,
)
from hvgui.cluster.rules.knowledge.sources import (
    ENTERED,
    Subject,
    is_tried,
    origin_of,
    sources_with,
    subject_of,
    subjects_with,
)
from hvgui.cluster.rules.measurements.timed_jobs import with_timed_jobs
from hvgui.cluster.rules.storage.node_drives import drives_by_title
from hvgui.cluster.rules.vms.played_demand import demand_to_keep

_CURVES = {
    Input.CPU_LOAD: "cpu",
    Input.MEMORY_DEMAND: "memory",
    Input.DISK_LOAD: "disk_iops",
    Input.NETWORK_LOAD: "network_bytes_per_second",
}
_TABLES: dict[type, str] = {VirtualMachine: "vms", Node: "nodes", Link: "links", Volume: "volumes", San: "sans"}
_Transfer = Callable[[Any, Any], Any]
"""Takes a new and an old object, and returns the new one with the old value, or None if that no longer fits."""


def with_entered_values(newer: ClusterRecord, lab: ClusterRecord, inputs: Iterable[Input] = Input) -> ClusterRecord:
    """Return the newer cluster with what was entered in the lab, unless it has been read or measured since.

    `inputs`: only these.
    """
    entered: dict[tuple[Input, int], Origin] = {}
    # Nodes come first, because their size decides what fits.
    for kind in sorted(inputs, key=lambda kind: kind not in (Input.NODE_MEMORY, Input.NODE_PROCESSORS)):
        updated = {subject_of(subject): subject for subject in _with_lab_values(newer, lab, kind)}
        if updated:
            newer = _with_subjects(newer, kind, updated)
            entered |= {(kind, number): ENTERED for number in updated}
    if entered:
        return replace(newer, sources=sources_with(newer, entered))
    return newer


def with_entered_storage(newer: ClusterRecord, lab: ClusterRecord) -> ClusterRecord:
    """Return the newer cluster with the lab's ODX, which no reading has, and its file systems where none was read."""
    odx_by_name = {san.name.casefold(): san.odx for san in lab.sans}
    file_systems = {volume.name.casefold(): volume.file_system for volume in lab.volumes}
    sans = [replace(san, odx=odx_by_name.get(san.name.casefold())) for san in newer.sans]
    volumes = [
        replace(volume, file_system=volume.file_system or file_systems.get(volume.name.casefold()))
        for volume in newer.volumes
    ]
    return replace(newer, sans=tuple(sans), volumes=tuple(volumes), node_drives=_with_entered_drives(newer, lab))


def _with_entered_drives(newer: ClusterRecord, lab: ClusterRecord) -> tuple[NodeDrive, ...]:
    """Return the newer drives with the sizes that were entered and still aren't read. Old free space isn't kept."""
    lab_names = {node.id: node.name.casefold() for node in lab.nodes}
    new_ids = {node.name.casefold(): node.id for node in newer.nodes}
    drives = {drive.key: drive for drive in newer.node_drives}
    for old in lab.node_drives:
        node = new_ids.get(lab_names[old.node])
        if not old.is_entered or old.size_bytes is None or node is None:
            continue
        new = drives.get((node, old.path.lower()), NodeDrive(node, old.path))
        if new.size_bytes is None and (new.free_bytes or 0) <= old.size_bytes:
            drives[new.key] = replace(new, size_bytes=old.size_bytes, is_entered=True)
    return tuple(drives.values())


def with_earlier_jobs(newer: ClusterRecord, lab: ClusterRecord) -> ClusterRecord:
    """Return the newer cluster with the times of jobs that the lab knows, where it has measured none itself."""
    speeds_by_name = {san.name.casefold(): san.copy_speeds for san in lab.sans}
    for san in newer.sans:
        speeds = speeds_by_name.get(san.name.casefold())
        if speeds and not san.copy_speeds:
            newer = with_copy_speeds(newer, san.id, speeds)
    newer = _with_copies_on_drives(newer, lab)
    storages: tuple[San | NodeDrive, ...] = (*lab.sans, *lab.node_drives)
    newer = with_timed_jobs(newer, (job for storage in storages for job in storage.timed_jobs))
    was_entered = _source(lab, Input.MIGRATION_SPEED, lab.profile) is Source.ENTERED
    is_assumed = _source(newer, Input.MIGRATION_SPEED, newer.profile) is Source.ASSUMED
    if was_entered and is_assumed and lab.profile.name == newer.profile.name:
        newer = replace(newer, profile=replace(newer.profile, timings=lab.profile.timings))
    return newer


def _with_copies_on_drives(newer: ClusterRecord, lab: ClusterRecord) -> ClusterRecord:
    drives = drives_by_title(newer)
    for title, old in drives_by_title(lab).items():
        if title in drives and not drives[title].copy_speeds:
            drives[title] = replace(drives[title], copy_speeds=old.copy_speeds)
    return replace(newer, node_drives=tuple(drives.values()))


def _with_lab_values(newer: ClusterRecord, lab: ClusterRecord, kind: Input) -> Iterator[Subject]:
    """Yield the objects of the newer cluster that get this input from the lab, with its value."""
    lab_subjects = {_key(lab, old): old for old in subjects_with(lab, kind) if _was_entered(lab, kind, old)}
    if not lab_subjects:
        return
    transfer = _Transfers(newer, lab).of(kind)
    if transfer is None:
        return
    for new in subjects_with(newer, kind):
        old = lab_subjects.get(_key(newer, new))
        if old is None or _source(newer, kind, new) in (Source.READ, Source.MEASURED):
            continue
        if updated := transfer(new, old):
            yield updated


def _was_entered(lab: ClusterRecord, kind: Input, subject: Subject) -> bool:
    return _source(lab, kind, subject) is Source.ENTERED and not is_tried(lab, kind, subject)


def _source(record: ClusterRecord, kind: Input, subject: Subject) -> Source | None:
    origin = origin_of(record, kind, subject)
    return None if origin is None else origin.source


def _key(record: ClusterRecord, subject: Subject) -> tuple[str, ...]:
    """Return what identifies an object in another reading."""
    if isinstance(subject, Link):
        node = next(node.name for node in record.nodes if node.id == subject.node)
        network = next(network.name for network in record.networks if network.id == subject.network)
        return node.casefold(), network.casefold()
    if isinstance(subject, VirtualMachine):
        return (subject.guid.lower(),)
    return (subject.name.casefold(),)


def _with_subjects(record: ClusterRecord, kind: Input, updated: dict[int, Subject]) -> ClusterRecord:
    table: tuple[Any, ...] = tuple(updated.get(subject_of(subject), subject) for subject in subjects_with(record, kind))
    record = replace(record, **{_TABLES[type(table[0])]: table})
    if kind is not Input.VOLUME_SIZE:
        return record
    sizes = {volume.lun: volume.size_bytes for volume in table if volume.id in updated}
    luns = tuple(replace(lun, size_bytes=sizes.get(lun.id, lun.size_bytes)) for lun in record.luns)
    return replace(record, luns=luns)


class _Transfers:
    """The functions that copy each kind of input from an object of the lab to that of the new reading."""

    def __init__(self, newer: ClusterRecord, lab: ClusterRecord) -> None:
        self._newer = newer
        self._nodes = {node.id: node for node in newer.nodes}
        self._assigned: Counter[int] = Counter()
        for vm in newer.vms:
            self._assigned[vm.owner] += vm.assigned_bytes
        before = lab.calendar.first_day
        after = newer.calendar.first_day
        self._later_hours = 0
        if before is not None and after is not None:
            self._later_hours = 24 * (after - before).days % WEEK_HOURS

    def of(self, kind: Input) -> _Transfer | None:
        """Return the function for an input. None: it can't be entered."""
        if kind in _CURVES:
            return lambda new, old: self._load(_CURVES[kind], new, old)
        transfers: dict[Input, _Transfer] = {
            Input.VM_MEMORY: self._vm_memory,
            Input.VM_PROCESSORS: self._vm_processors,
            Input.MEMORY_WRITES: lambda new, old: with_memory_writes(new, memory_writes(old)),
            Input.CLIENTS: lambda new, old: replace(new, clients=old.clients),
            Input.NODE_MEMORY: lambda new, old: self._if_it_fits(with_node_memory(new, old.memory_bytes)),
            Input.NODE_PROCESSORS: self._processors,
            Input.HOST_RESERVE: lambda new, old: self._if_it_fits(with_node_memory(new, 0, old.root_reserve_bytes)),
            Input.LINK_SPEED: lambda new, old: replace(new, bytes_per_second=old.bytes_per_second),
            Input.VOLUME_SIZE: self._volume_size,
            Input.STORAGE_SPEED: self._storage_speed,
        }
        return transfers.get(kind)

    def _load(self, name: str, new: VirtualMachine, old: VirtualMachine) -> VirtualMachine:
        curve: LoadCurve = getattr(old.load, name).without_reading()
        if len(curve.recorded) == WEEK_HOURS:
            # A week begins on the lab's first day, and Saturday has to stay Saturday.
            curve = replace(curve, recorded=curve.recorded[self._later_hours :] + curve.recorded[: self._later_hours])
        if name == "memory":
            curve = curve.times(old.memory.settings.startup_bytes / new.memory.settings.startup_bytes)
            new = replace(new, usual_demand=demand_to_keep(new, curve, is_played=old.usual_demand is not None))
        return replace(new, load=replace(new.load, **{name: curve}).in_place_of(new.load))

    def _vm_memory(self, new: VirtualMachine, old: VirtualMachine) -> VirtualMachine | None:
        vm = with_vm_size(new, old.memory.settings.startup_bytes)
        assigned = self._assigned[vm.owner] + vm.assigned_bytes - new.assigned_bytes
        if assigned > self._nodes[vm.owner].memory_for_vms_bytes:
            return None
        self._assigned[vm.owner] = assigned
        return vm

    def _vm_processors(self, new: VirtualMachine, old: VirtualMachine) -> VirtualMachine | None:
        if old.vcpus <= self._nodes[new.owner].processor.logical:
            return with_vm_size(new, vcpus=old.vcpus)
        return None

    def _if_it_fits(self, node: Node) -> Node | None:
        if self._assigned[node.id] <= node.memory_for_vms_bytes:
            return node
        return None

    def _processors(self, new: Node, old: Node) -> Node | None:
        """Copy only the number of processors, because the running VMs depend on the newly read features."""
        names = ("sockets", "cores_per_socket", "threads_per_core", "single_thread_cores")
        counts = {name: getattr(old.processor, name) for name in names}
        is_enough = all(vm.vcpus <= old.processor.logical for vm in self._newer.vms if vm.owner == new.id)
        if is_enough:
            return replace(new, processor=replace(new.processor, **counts))
        return None

    def _volume_size(self, new: Volume, old: Volume) -> Volume | None:
        fits = new.used_bytes <= old.size_bytes and self._newer.pool.volume(new.lun) is None
        return replace(new, size_bytes=old.size_bytes) if fits else None

    @staticmethod
    def _storage_speed(new: San, old: San) -> San | None:
        if new.is_pool or old.is_pool:
            return None
        return replace(new, bytes_per_second=old.bytes_per_second, iops=old.iops)
