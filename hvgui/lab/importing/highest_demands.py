"""Remembers the highest memory demand that the readings of a real cluster have shown for each VM."""

from collections.abc import Iterable

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vm_settings import CurveKind
from hvgui.cluster.rules.knowledge.sources import origin_of
from hvgui.cluster.rules.vms.peak_demand import note_read_demand
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.exchange.recording.samples import VM_DEMAND, Sample


class HighestDemands:
    """The peaks so far. A load only has the newest reading or hourly means, which both forget them."""

    def __init__(self) -> None:
        self._bytes_by_id: dict[str, float] = {}

    def add_reading(self, reading: LightReading) -> None:
        """Add the demands of a poll."""
        self._add((vm.id for vm in reading.vms), reading.loads.vm_demand_bytes.tolist())

    def add_full_reading(self, record: ClusterRecord) -> None:
        """Add the demands that a full reading has for single moments. Polls lack those of static memory."""
        for vm in record.vms:
            demand_bytes = float(vm.reported.peak_demand_bytes or 0)
            curve = vm.load.memory
            if curve.kind is CurveKind.CONSTANT:
                origin = origin_of(record, Input.MEMORY_DEMAND, vm)
                if origin is not None and origin.source.is_known:
                    demand_bytes = max(demand_bytes, curve.level * vm.memory.settings.startup_bytes)
            self._add((vm.guid.lower(),), (demand_bytes,))

    def add_samples(self, samples: Iterable[Sample]) -> None:
        """Add the demands of recorded polls, or of their means."""
        vms: tuple[str, ...] = ()
        highest = np.zeros(0)
        for sample in samples:
            if sample.vms != vms:
                self._add(vms, highest.tolist())
                vms = sample.vms
                highest = np.zeros(len(vms))
            highest = np.fmax(highest, sample.vm_loads[VM_DEMAND])
        self._add(vms, highest.tolist())

    def note_in(self, record: ClusterRecord) -> ClusterRecord:
        """Return the cluster with the peaks in its VMs."""
        if not self._bytes_by_id:
            return record
        vms = (note_read_demand(vm, self._bytes_by_id.get(vm.guid.lower(), 0.0)) for vm in record.vms)
        return replace(record, vms=tuple(vms))

    def _add(self, ids: Iterable[str], demands_bytes: Iterable[float]) -> None:
        for vm_id, demand_bytes in zip(ids, demands_bytes, strict=True):
            # An unknown demand is NaN, which is never higher.
            if demand_bytes > self._bytes_by_id.get(vm_id, 0.0):
                self._bytes_by_id[vm_id] = demand_bytes


def note_recorded_peaks(record: ClusterRecord, samples: Iterable[Sample]) -> ClusterRecord:
    """Return the cluster with the highest demands in a part of a recording."""
    demands = HighestDemands()
    demands.add_samples(samples)
    return demands.note_in(record)
