"""The space bars of storage migrations: where the files leave, and where they arrive."""

from dataclasses import replace
from typing import NamedTuple

from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.knowledge.assumed_figures import (
    is_file_size_assumed,
    rests_on_stand_in,
    vms_with_stand_in,
)
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace, is_space_unread, known_room, place_size
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes, format_percent
from hvgui.gui.features.storage.move_storage.job import MoveStorageJob
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.space.space_bar import SpaceBar
from hvgui.gui.space.space_parts import NO_CHANGE, SpaceChange
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, vbox
from hvgui.requests.core.request import vm_name
from hvgui.requests.migration.moved_bytes import moved_bytes

_MAX_BARS = 2


class _PlaceRow(NamedTuple):
    place: StoragePlace
    more_bytes: int
    change: SpaceChange
    focus: list[VmId]


class MovePicture(QWidget):
    """Two space bars: for the place that is relieved most, and for the one that gets most."""

    def __init__(self, job: MoveStorageJob) -> None:
        super().__init__()
        self._job = job
        self.headings = [WrappedLabel(parent=self, role="section") for _ in range(_MAX_BARS)]
        self.bars = [SpaceBar(self, bar_lines=2.2, adds_up=True) for _ in range(_MAX_BARS)]
        self.headings[-1].setContentsMargins(0, 8, 0, 0)  # The line above it belongs to the first bar.
        self._more = Label(parent=self, tone=Ink.MUTED)
        rows = (widget for row in zip(self.headings, self.bars, strict=True) for widget in row)
        self.setLayout(vbox(*rows, self._more, margins=0, spacing=0))

    def draw(self) -> None:
        """Show what the job will do, or how far it has got."""
        cluster = self._job.cluster
        rows = [row for row in (*self._source_rows(), *self._target_rows()) if row.place.exists_in(cluster)]
        for number, (heading, bar) in enumerate(zip(self.headings, self.bars, strict=True)):
            heading.setVisible(number < len(rows))
            bar.setVisible(number < len(rows))
            if number < len(rows):
                row = rows[number]
                more_bytes = 0 if self._has_unread_files(self._vms()) else row.more_bytes
                heading.setText(_heading(cluster, row.place, more_bytes))
                bar.show_place(cluster, row.place, row.change, row.focus)
        left_out = len(rows) - _MAX_BARS
        self._more.setText(counted(left_out, "The rest goes to another volume.", "The rest goes to {count} volumes."))
        self._more.setVisible(left_out > 0)

    def _source_rows(self) -> list[_PlaceRow]:
        job = self._job
        leaving_bytes = job.moved.leaving
        source = job.source or job.moved.most_relieved
        if source is None or (source.is_local and not source.drive):
            return []
        if job.phase.is_over:
            return [_PlaceRow(source, 0, NO_CHANGE, self._vms())]
        more_bytes = -leaving_bytes[source] if job.phase is JobPhase.DRAFTING else 0
        change = SpaceChange(is_leaving=True, staying_bytes=job.moved.staying[source], caption=self._memory_text())
        return [_PlaceRow(source, more_bytes, change, self._vms())]

    def _memory_text(self) -> str:
        """Return why the bars show more than there is to copy."""
        memory_bytes = self._job.moved.memory.total()
        if not memory_bytes or not vms_with_stand_in(self._job.cluster, Input.VM_MEMORY).isdisjoint(self._vms()):
            return ""
        return tr("Memory files add {size}, and aren't copied", size=format_bytes(memory_bytes))

    def _target_rows(self) -> list[_PlaceRow]:
        job = self._job
        # A drive that nobody has read has nothing to draw, and the answer says so.
        targets = [place for place in job.targets if not _is_unread_drive(job.cluster, place)]
        if job.phase.is_over or not job.moves:
            return [_PlaceRow(target, 0, NO_CHANGE, self._vms()) for target in targets]
        return [self._arrival(target) for target in targets]

    def _arrival(self, target: StoragePlace) -> _PlaceRow:
        job = self._job
        # Nothing tells the drive of a VM that is gone.
        vms = [move.vm for move in job.moves if move.target_place(job.cluster) == target] or self._vms()
        label = counted(len(vms), "{vm}", "{count} VMs", vm=vm_name(job.cluster, vms[0]))
        size_bytes = job.moved.arriving[target]
        lasting_bytes = size_bytes - job.moved.replaced[target]
        max_bytes = lasting_bytes + job.moved.growth[target]
        change = SpaceChange(size_bytes, max_bytes, label, is_minimum=self._has_unread_files(vms))
        focus = vms if len(vms) == 1 else []  # It may have files there already.
        unread_bytes = self._made_up_bytes(vms, target)
        if job.phase is not JobPhase.RUNNING and unread_bytes:
            read_part = SpaceChange(max(0, size_bytes - unread_bytes), label=label, is_minimum=True)
            return _PlaceRow(target, 0, read_part, focus)
        if job.phase is not JobPhase.RUNNING:
            room_bytes = known_room(job.cluster, target)
            # The bar shows what the answer says is left at the end, unless the copy doesn't fit on the way there.
            if room_bytes is None or size_bytes <= room_bytes:
                change = replace(change, added_bytes=lasting_bytes)
            return _PlaceRow(target, lasting_bytes, change, focus)
        # A volume reserves the space for a file from the start.
        done_share = job.parts.done_share
        # The bar already has the growth of the VMs that have arrived.
        growth_bytes = moved_bytes(job.cluster, [move for move in job.moves if move.vm in job.cluster.vms]).growth[
            target
        ]
        change = replace(change, max_bytes=lasting_bytes + growth_bytes, done_share=done_share)
        if target.is_booked:
            change = replace(change, is_booked=True, late_bytes=job.memory_bytes_bound_for(target))
        return _PlaceRow(target, 0, change, focus)

    def _made_up_bytes(self, vms: list[VmId], target: StoragePlace) -> int:
        """Return how much of what arrives is a stand-in."""
        cluster = self._job.cluster
        records = self._moved_parts(vms)
        size_bytes = sum(disk.file_bytes for vm in records for disk in vm.disks if is_file_size_assumed(cluster, disk))
        if any(rests_on_stand_in(cluster, vm, Input.VM_MEMORY) for vm in records):
            size_bytes += self._job.moved.memory[target]
        return size_bytes

    def _has_unread_files(self, vms: list[VmId]) -> bool:
        return any(source_of(self._job.cluster, RecordFact.FILE_SIZES, vm).is_guess for vm in self._moved_parts(vms))

    def _moved_parts(self, vms: list[VmId]) -> list[VirtualMachine]:
        cluster = self._job.cluster
        return [self._job.moved_parts.get(vm, cluster.vms[vm]) for vm in vms if vm in cluster.vms]

    def _vms(self) -> list[VmId]:
        return [move.vm for move in self._job.moves] or list(self._job.vms)


def _is_unread_drive(cluster: Cluster, place: StoragePlace) -> bool:
    return place.is_local and is_space_unread(cluster, place)


def _heading(cluster: Cluster, place: StoragePlace, more_bytes: int) -> str:
    name = place.name_in(cluster)
    size = place_size(cluster, place)
    if size is None:
        return name
    before = format_percent(size.used_share)
    if not more_bytes:
        return tr("{volume}: {share} used", volume=name, share=before)
    after = format_percent(size._replace(used_bytes=max(0, size.used_bytes + more_bytes)).used_share)
    if after == before:
        return tr("{volume}: still {share} used", volume=name, share=before)
    return tr("{volume}: from {before} to {after} used", volume=name, before=before, after=after)
