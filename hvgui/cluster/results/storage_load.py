"""A storage system as one job sees it: who uses it, and who waits behind the job. Forecasts and samples share this."""

from collections.abc import Collection, Sequence
from functools import cached_property
from typing import NamedTuple

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.results.devices import Device, DeviceKind
from hvgui.cluster.results.metrics import BusyDevice, Column, DiskActivity
from hvgui.cluster.values.ids import SanId, VmId

_RANGE_FACTOR = 4.0
"""By how much the wait that jobs add may be off, either way. See `engine.physics.job_queues`."""


class StorageLoad(NamedTuple):
    """The load of a SAN or pool in one second."""

    guest_bytes_per_second: float
    job_bytes_per_second: float
    other_job_bytes_per_second: float
    usual_seconds: float
    """The mean latency without any job: of the slowed VMs, or else of all other VMs. NaN: there are none."""
    added_seconds: float
    """How long the same VMs wait behind jobs."""
    range_seconds: tuple[float, float]
    """The low estimate of the latency for the least affected of them, and the high one for the most affected."""
    has_other_vms: bool
    slowed_vm_bits: int
    """A bit for the ID of each VM that shares a busy device with the job. Sets would take far more memory."""
    read_bytes_per_second: float = 0.0
    """The part of the job's traffic with which it reads an original."""

    @property
    def slowed_vms(self) -> NDArray[np.intp]:
        """The IDs in `slowed_vm_bits`."""
        packed = self.slowed_vm_bits.to_bytes(self.slowed_vm_bits.bit_length() // 8 + 1, "little")
        return np.flatnonzero(np.unpackbits(np.frombuffer(packed, dtype=np.uint8), bitorder="little"))

    @property
    def bytes_per_second(self) -> float:
        """The traffic of guests and jobs together."""
        return self.guest_bytes_per_second + self.other_job_bytes_per_second + self.job_bytes_per_second


class LoadSeries(msgspec.Struct, frozen=True, eq=False, dict=True):
    """The load of a SAN or pool over time."""

    seconds: Column = msgspec.field(default_factory=lambda: np.zeros(0))
    loads: Sequence[StorageLoad] = ()

    @cached_property
    def traffic(self) -> Column:
        """The bytes per second in four rows: of guests, of other jobs, and what the job reads and writes."""
        guests = [load.guest_bytes_per_second for load in self.loads]
        other_jobs = [load.other_job_bytes_per_second for load in self.loads]
        reads = [load.read_bytes_per_second for load in self.loads]
        writes = [load.job_bytes_per_second - load.read_bytes_per_second for load in self.loads]
        return np.array([guests, other_jobs, reads, writes])

    @cached_property
    def max_bytes_per_second(self) -> float:
        """The peak of all traffic together."""
        return float(self.traffic.sum(axis=0).max(initial=0.0))

    @cached_property
    def latency_seconds(self) -> Column:
        """The mean latency, with the wait behind jobs."""
        return np.array([load.usual_seconds + load.added_seconds for load in self.loads])

    @cached_property
    def range_seconds(self) -> Column:
        """The low and the high estimate of the latency, in two rows."""
        return np.array([load.range_seconds for load in self.loads]).reshape(-1, 2).T

    @cached_property
    def worst(self) -> StorageLoad | None:
        """The moment at which the job costs other VMs the most, or else at which it's fastest."""
        return max(self.loads, key=rank_by_harm, default=None)


def rank_by_harm(load: StorageLoad) -> tuple[float, float]:
    """Return the key by which the worst moment of a job is found."""
    total_wait_seconds = 0.0
    if load.slowed_vm_bits:
        total_wait_seconds = load.slowed_vm_bits.bit_count() * load.added_seconds
    return total_wait_seconds, load.job_bytes_per_second


def read_storage_load(disks: DiskActivity, san: SanId, own_vms: Collection[VmId], *, is_running: bool) -> StorageLoad:
    """Return the load of a SAN for the job on these VMs. Unless it `is_running`, their tasks are other jobs."""
    task_vms = own_vms if is_running else ()
    job_rates = disks.job_bytes_per_second.get(san, {})
    devices = _kept_busy_by(disks, task_vms)
    tasks = (task for vm, task in disks.task_routes.items() if vm in task_vms)
    storage = Device(DeviceKind.SAN, number=san)

    is_there = (disks.lun_san == san)[disks.entry_lun]
    is_other = is_there & _is_of_other_vm(disks, own_vms)
    is_slowed = is_other & _is_behind(disks, devices)

    routes = disks.entry_route[is_slowed if is_slowed.any() else is_other]
    usual_seconds = disks.route_usual_seconds[routes]
    added_seconds = disks.route_added_seconds[routes]
    return StorageLoad(
        guest_bytes_per_second=float(disks.entry_bytes_per_second[is_there].sum()),
        job_bytes_per_second=sum(rate for vm, rate in job_rates.items() if vm in task_vms),
        other_job_bytes_per_second=sum(rate for vm, rate in job_rates.items() if vm not in task_vms),
        usual_seconds=_mean(usual_seconds),
        added_seconds=_mean(added_seconds),
        range_seconds=_estimate_range(usual_seconds, added_seconds),
        has_other_vms=bool(len(routes)),
        slowed_vm_bits=_pack_bits(disks.entry_vm[is_slowed]),
        read_bytes_per_second=sum(task.bytes_per_second for task in tasks if task.source == storage),
    )


class GuestWaits(NamedTuple):
    """The estimated latency of the VMs that wait behind a job. A VM has an entry for each of its LUNs."""

    vms: NDArray[np.int64]
    usual_seconds: Column
    low_seconds: Column
    high_seconds: Column


def read_guest_waits(
    disks: DiskActivity, sans: Collection[SanId], own_vms: Collection[VmId]
) -> tuple[GuestWaits, float]:
    """Return the waits behind the job of some VMs on these SANs, and the highest estimate for any other VM there."""
    is_other = np.isin(disks.lun_san, list(sans))[disks.entry_lun] & _is_of_other_vm(disks, own_vms)
    usual_seconds = disks.route_usual_seconds[disks.entry_route]
    added_seconds = disks.route_added_seconds[disks.entry_route]
    low_seconds = usual_seconds + added_seconds / _RANGE_FACTOR
    high_seconds = usual_seconds + added_seconds * _RANGE_FACTOR
    slowed = is_other & _is_behind(disks, _kept_busy_by(disks, own_vms))
    waits = GuestWaits(disks.entry_vm[slowed], usual_seconds[slowed], low_seconds[slowed], high_seconds[slowed])
    return waits, float(high_seconds[is_other].max(initial=0.0))


def _kept_busy_by(disks: DiskActivity, vms: Collection[VmId]) -> list[BusyDevice]:
    return [device for device in disks.busy_devices if not device.job_vms.isdisjoint(vms)]


def _is_of_other_vm(disks: DiskActivity, own_vms: Collection[VmId]) -> NDArray[np.bool_]:
    """Return by entry whether it's the traffic of a VM that isn't one of these."""
    is_own_vm = np.zeros(len(disks.local_bytes_per_second), dtype=np.bool_)
    is_own_vm[[vm for vm in own_vms if vm < len(is_own_vm)]] = True
    return (disks.entry_bytes_per_second > 0.0) & ~is_own_vm[disks.entry_vm]


def _is_behind(disks: DiskActivity, devices: Sequence[BusyDevice]) -> NDArray[np.bool_]:
    """Return by entry whether its route leads through one of these devices."""
    is_busy_route = np.zeros(len(disks.route_added_seconds), dtype=np.bool_)
    is_busy_route[[route for device in devices for route in device.routes]] = True
    return is_busy_route[disks.entry_route]


def _estimate_range(usual_seconds: Column, added_seconds: Column) -> tuple[float, float]:
    """A range around the mean would hide the few VMs behind a full path among the many on a busy SAN."""
    if not len(usual_seconds):
        return np.nan, np.nan
    low_seconds = usual_seconds + added_seconds / _RANGE_FACTOR
    high_seconds = usual_seconds + added_seconds * _RANGE_FACTOR
    return float(low_seconds.min()), float(high_seconds.max())


def _mean(values: Column) -> float:
    return float(values.sum()) / len(values) if len(values) else np.nan


def _pack_bits(vms: NDArray[np.int64]) -> int:
    is_listed = np.bincount(vms) > 0
    return int.from_bytes(np.packbits(is_listed, bitorder="little").tobytes(), "little")
