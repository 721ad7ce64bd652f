"""What the forecast of a draft rests on, so that a dialog that is left open only asks again when that has changed.

In a running lab, something drifts in every second. A forecast stands while nothing happens, and the drift is small
against the room that is left: the fuller a node or a volume is, the less it takes.
"""

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, NamedTuple

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.records.changes import Record
from hvgui.cluster.records.storage import NodeDrive, Volume
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.model.drift import has_only_new_space, has_only_new_usage

if TYPE_CHECKING:
    from hvgui.cluster.results.metrics import Column, MetricsSample
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import Frame

MAX_AGE_SECONDS = 15
"""Of the lab's time. A forecast looks ahead, so a load or a failure can come into view before any state shows it."""
_ROOM_SHARE = 0.01
"""By how much of itself the free memory of a node or the free space of a volume may drift."""


class _Noise(NamedTuple):
    """How far a steady load scatters from one second to the next: by a share of itself, and by an amount."""

    share: float
    amount: float = 0.0

    def covers(self, before: Column, now: Column) -> bool:
        return before.shape == now.shape and bool(np.all(np.abs(now - before) <= self.share * before + self.amount))


_SHARED_LOADS = {
    "node_cpu_share": _Noise(0.0, 0.05),
    "node_sent_bytes_per_second": _Noise(0.2, 1e6),
    "lun_iops": _Noise(0.2, 50.0),
    "lun_bytes_per_second": _Noise(0.2, 1e6),
}
_LOADS_OF_OWN_VMS = {
    "vm_cpu_wanted_share": _Noise(0.2, 0.05),
    "vm_memory_demand_bytes": _Noise(0.1),
    "vm_iops_wanted": _Noise(0.3, 10.0),
}


class ForecastBasis:
    """The state of a lab at the moment of a question. Its owner passes it every frame from then on."""

    def __init__(self, bridge: Bridge, own_vms: Iterable[VmId] = ()) -> None:
        """`own_vms`: the VMs that the draft changes."""
        cluster = bridge.cluster
        self._bridge = bridge
        self._own_vms = frozenset(own_vms)
        self._time_ns = bridge.time_ns
        self._sample = bridge.latest
        self._vms = dict(cluster.vms)
        self._volumes = dict(cluster.volumes)
        self._drives = dict(cluster.node_drives)
        self._free_memory_bytes = dict(cluster.free_bytes())
        # Work advances without changing a record, and a reading of a real cluster can change anything.
        self._has_changed = bool(cluster.tasks or cluster.operations.running) or bridge.following is not None

    @property
    def holds(self) -> bool:
        """Whether asking again would only bring other noise. A paused lab is always answered as it is."""
        age_seconds = in_seconds(self._bridge.time_ns - self._time_ns)
        return not self._has_changed and self._bridge.pace.playing and 0 <= age_seconds < MAX_AGE_SECONDS

    def note_frame(self, frame: Frame) -> None:
        """Note whether a frame, which the bridge has applied, brings more than a little drift."""
        self._has_changed = self._has_changed or any(self._signs_of_change(frame))

    def _signs_of_change(self, frame: Frame) -> Iterator[bool]:
        yield bool(frame.events or frame.ended_tasks) or frame.opening is not None
        if frame.changes:
            yield bool(replace(frame.changes, records=()))
            yield not all(map(self._has_drifted_little, frame.changes.records))
            free_bytes = self._bridge.cluster.free_bytes()
            yield not all(_is_same_room(before, free_bytes[node]) for node, before in self._free_memory_bytes.items())
        yield not all(map(self._has_same_loads, frame.samples[-1:]))

    def _has_drifted_little(self, record: Record) -> bool:
        if isinstance(record, VirtualMachine) and record.id in self._vms:
            vm = self._vms[record.id]
            has_other_memory = record.id in self._own_vms and record.assigned_bytes != vm.assigned_bytes
            return record == vm or (has_only_new_usage(vm, record) and not has_other_memory)
        if isinstance(record, Volume) and record.id in self._volumes:
            volume = self._volumes[record.id]
            is_same_room = _is_same_room(volume.size_bytes - volume.used_bytes, record.size_bytes - record.used_bytes)
            return has_only_new_space(volume, record) and is_same_room
        if isinstance(record, NodeDrive) and record.key in self._drives:
            drive = self._drives[record.key]
            return has_only_new_space(drive, record) and _is_same_room(drive.free_bytes or 0, record.free_bytes or 0)
        return False

    def _has_same_loads(self, sample: MetricsSample) -> bool:
        before = self._sample
        if before is None:
            return False
        for name, noise in _SHARED_LOADS.items():
            if not noise.covers(getattr(before, name), getattr(sample, name)):
                return False
        return all(
            noise.covers(self._own_rows(getattr(before, name)), self._own_rows(getattr(sample, name)))
            for name, noise in _LOADS_OF_OWN_VMS.items()
        )

    def _own_rows(self, column: Column) -> Column:
        return column[[vm for vm in self._own_vms if vm < len(column)]]


def _is_same_room(before_bytes: int, now_bytes: int) -> bool:
    return abs(now_bytes - before_bytes) <= _ROOM_SHARE * abs(before_bytes)
