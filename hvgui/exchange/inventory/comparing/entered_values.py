"""Carries the values that were entered in a lab over to a new reading that can only guess them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import Link
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input, Origin, Source
from hvgui.cluster.records.storage import San, Volume
from hvgui.cluster.records.vm_settings import WEEK_HOURS, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.copy_speeds import with_copy_speeds
from hvgui.cluster.rules.corrections import memory_writes, with_memory_writes, with_node_memory, with_vm_size
from hvgui.cluster.rules.sources import (
    ENTERED,
    Subject,
    is_tried,
    origin_of,
    sources_with,
    subject_of,
    subjects_with,
)

_CURVES = {
    Input.CPU_LOAD: "cpu",
    Input.MEMORY_DEMAND: "memory",
    Input.DISK_LOAD: "disk_iops",
    Input.NETWORK_LOAD: "network_bytes_per_second",
}
_TABLES: dict[type, str] = {VirtualMachine: "vms", Node: "nodes", Link: "links", Volume: "volumes", San: "sans"}
_Taking = Callable[[Any, Any], Any]
"""Returns the new reading's object with one value of the lab's, or None if that no longer fits."""


def with_entered_values(newer: ClusterRecord, lab: ClusterRecord, inputs: Iterable[Input] = Input) -> ClusterRecord:
    """Return the newer cluster with what was entered in the lab, unless it has been read or measured since.

    `inputs`: only these.
    """
    entered: dict[tuple[Input, int], Origin] = {}
    # Nodes come first, because their size decides what fits.
    for what in sorted(inputs, key=lambda what: what not in (Input.NODE_MEMORY, Input.NODE_PROCESSORS)):
        taken = {subject_of(one): one for one in _taken(newer, lab, what)}
        if taken:
            newer = _with_subjects(newer, what, taken)
            entered |= {(what, number): ENTERED for number in taken}
    return replace(newer, sources=sources_with(newer, entered)) if entered else newer


def with_entered_storage(newer: ClusterRecord, lab: ClusterRecord) -> ClusterRecord:
    """Return the newer cluster with the lab's ODX, which no reading has, and its file systems where none was read."""
    odx_by_name = {san.name.casefold(): san.odx for san in lab.sans}
    file_systems = {volume.name.casefold(): volume.file_system for volume in lab.volumes}
    sans = [replace(san, odx=odx_by_name.get(san.name.casefold())) for san in newer.sans]
    volumes = [
        replace(volume, file_system=volume.file_system or file_systems.get(volume.name.casefold()))
        for volume in newer.volumes
    ]
    return replace(newer, sans=tuple(sans), volumes=tuple(volumes))


def with_earlier_jobs(newer: ClusterRecord, lab: ClusterRecord) -> ClusterRecord:
    """Return the newer cluster with the times of jobs that the lab knows, where it has measured none itself."""
    speeds_by_name = {san.name.casefold(): san.copy_speeds for san in lab.sans}
    for san in newer.sans:
        speeds = speeds_by_name.get(san.name.casefold())
        if speeds and not san.copy_speeds:
            newer = with_copy_speeds(newer, san.id, speeds)
    was_entered = _source(lab, Input.MIGRATION_SPEED, lab.profile) is Source.ENTERED
    is_assumed = _source(newer, Input.MIGRATION_SPEED, newer.profile) is Source.ASSUMED
    if was_entered and is_assumed and lab.profile.name == newer.profile.name:
        newer = replace(newer, profile=replace(newer.profile, timings=lab.profile.timings))
    return newer


def _taken(newer: ClusterRecord, lab: ClusterRecord, what: Input) -> Iterator[Subject]:
    """Return the objects of the newer cluster that get this input from the lab."""
    olds = {_key(lab, old): old for old in subjects_with(lab, what) if _was_entered(lab, what, old)}
    take = _Takings(newer, lab).of(what) if olds else None
    if take is None:
        return
    for new in subjects_with(newer, what):
        old, source = olds.get(_key(newer, new)), _source(newer, what, new)
        if old is not None and source not in (Source.READ, Source.MEASURED) and (made := take(new, old)):
            yield made


def _was_entered(lab: ClusterRecord, what: Input, subject: Subject) -> bool:
    return _source(lab, what, subject) is Source.ENTERED and not is_tried(lab, what, subject)


def _source(record: ClusterRecord, what: Input, subject: Subject) -> Source | None:
    origin = origin_of(record, what, subject)
    return None if origin is None else origin.source


def _key(record: ClusterRecord, subject: Subject) -> tuple[str, ...]:
    """Return what identifies an object in another reading."""
    if isinstance(subject, Link):
        node = next(node.name for node in record.nodes if node.id == subject.node)
        return node.casefold(), next(one.name for one in record.networks if one.id == subject.network).casefold()
    return (subject.guid.lower(),) if isinstance(subject, VirtualMachine) else (subject.name.casefold(),)


def _with_subjects(record: ClusterRecord, what: Input, taken: dict[int, Subject]) -> ClusterRecord:
    every: tuple[Any, ...] = tuple(taken.get(subject_of(one), one) for one in subjects_with(record, what))
    record = replace(record, **{_TABLES[type(every[0])]: every})
    if what is not Input.VOLUME_SIZE:
        return record
    sizes = {volume.lun: volume.size_bytes for volume in every if volume.id in taken}
    return replace(
        record, luns=tuple(replace(lun, size_bytes=sizes.get(lun.id, lun.size_bytes)) for lun in record.luns)
    )


class _Takings:
    """How each input is taken over."""

    def __init__(self, newer: ClusterRecord, lab: ClusterRecord) -> None:
        self._newer = newer
        self._nodes = {node.id: node for node in newer.nodes}
        self._assigned: Counter[int] = Counter()
        for vm in newer.vms:
            self._assigned[vm.owner] += vm.assigned_bytes
        before, after = lab.calendar.first_day, newer.calendar.first_day
        self._later_hours = 0 if before is None or after is None else 24 * (after - before).days % WEEK_HOURS

    def of(self, what: Input) -> _Taking | None:
        """Return the function for an input. None: it can't be entered."""
        if what in _CURVES:
            return lambda new, old: self._load(_CURVES[what], new, old)
        takings: dict[Input, _Taking] = {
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
        return takings.get(what)

    def _load(self, name: str, new: VirtualMachine, old: VirtualMachine) -> VirtualMachine:
        curve: LoadCurve = getattr(old.load, name)
        if len(curve.recorded) == WEEK_HOURS:
            # A week begins on the lab's first day, and Saturday has to stay Saturday.
            curve = replace(curve, recorded=curve.recorded[self._later_hours :] + curve.recorded[: self._later_hours])
        if name == "memory":
            curve = curve.times(old.memory.settings.startup_bytes / new.memory.settings.startup_bytes)
        return replace(new, load=replace(new.load, **{name: curve}).in_place_of(new.load))

    def _vm_memory(self, new: VirtualMachine, old: VirtualMachine) -> VirtualMachine | None:
        vm = with_vm_size(new, old.memory.settings.startup_bytes)
        assigned = self._assigned[vm.owner] + vm.assigned_bytes - new.assigned_bytes
        if assigned > self._nodes[vm.owner].memory_for_vms_bytes:
            return None
        self._assigned[vm.owner] = assigned
        return vm

    def _vm_processors(self, new: VirtualMachine, old: VirtualMachine) -> VirtualMachine | None:
        return with_vm_size(new, vcpus=old.vcpus) if old.vcpus <= self._nodes[new.owner].processor.logical else None

    def _if_it_fits(self, node: Node) -> Node | None:
        return node if self._assigned[node.id] <= node.memory_for_vms_bytes else None

    def _processors(self, new: Node, old: Node) -> Node | None:
        """Take only their number, because the running VMs have the features of the new reading."""
        counts = {name: getattr(old.processor, name) for name in ("sockets", "cores_per_socket", "threads_per_core")}
        is_enough = all(vm.vcpus <= old.processor.logical for vm in self._newer.vms if vm.owner == new.id)
        return replace(new, processor=replace(new.processor, **counts)) if is_enough else None

    def _volume_size(self, new: Volume, old: Volume) -> Volume | None:
        fits = new.used_bytes <= old.size_bytes and self._newer.pool.volume(new.lun) is None
        return replace(new, size_bytes=old.size_bytes) if fits else None

    @staticmethod
    def _storage_speed(new: San, old: San) -> San | None:
        return (
            None if new.is_pool or old.is_pool else replace(new, bytes_per_second=old.bytes_per_second, iops=old.iops)
        )
