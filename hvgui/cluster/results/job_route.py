"""The route of a job that writes files, and the device that limits it. Forecasts and samples share this."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import cached_property
from typing import NamedTuple

import msgspec
import numpy as np

from hvgui.cluster.results.devices import Device, DeviceLoad, TaskRoute
from hvgui.cluster.results.metrics import Column, DiskActivity
from hvgui.cluster.values.ids import VmId


class Stop(NamedTuple):
    """A device on a job's route, and what the job reads and writes there."""

    device: Device
    load: DeviceLoad
    read_bytes_per_second: float
    written_bytes_per_second: float


class JobRoute(NamedTuple):
    """The route of a job in one second. If several of its tasks run at once, the busiest devices stand for all."""

    stops: tuple[Stop, ...]
    vms_by_devices: Mapping[tuple[Device, ...], frozenset[VmId]]
    """The VMs whose bytes cross the same devices, in the order of `TaskRoute.devices`."""

    @property
    def source(self) -> Stop | None:
        """The storage that is read. None: there is none in the cluster."""
        return _busiest(stop for stop in self.stops if stop.read_bytes_per_second)

    @property
    def way(self) -> Stop | None:
        """The busiest path or link. None: the bytes stay within a node, or within a storage array."""
        return _busiest(stop for stop in self.stops if not stop.device.kind.is_storage)

    @property
    def destination(self) -> Stop | None:
        """The storage that is written."""
        return _busiest(stop for stop in self.stops if stop.written_bytes_per_second)

    @property
    def limit(self) -> Stop | None:
        """The device that is full. Of several, it's a storage. None: the job has a lower limit of its own."""
        stops = (self.destination, self.source, self.way)
        return next((stop for stop in stops if stop is not None and stop.load.is_full), None)

    def stop_at(self, device: Device) -> Stop | None:
        """Return the stop at a device. None: the route doesn't cross it."""
        return next((stop for stop in self.stops if stop.device == device), None)

    def count_vms_at(self, device: Device) -> int:
        """Return how many of the job's VMs cross a device."""
        return sum(len(vms) for devices, vms in self.vms_by_devices.items() if device in devices)

    def part_of(self, vm: VmId) -> JobRoute | None:
        """Return only the stops of one VM, whose rates remain those of all. None: it writes nothing in this second."""
        devices = next((devices for devices, vms in self.vms_by_devices.items() if vm in vms), None)
        if devices is None:
            return None
        own = TaskRoute(devices, 0.0)
        stops = (
            stop._replace(
                read_bytes_per_second=stop.read_bytes_per_second if stop.device == own.source else 0.0,
                written_bytes_per_second=stop.written_bytes_per_second if stop.device == own.destination else 0.0,
            )
            for stop in self.stops
            if stop.device in devices
        )
        return self._replace(stops=tuple(stops))


def _busiest(stops: Iterable[Stop]) -> Stop | None:
    return max(stops, key=lambda stop: (stop.load.is_full, stop.load.busy_share), default=None)


def read_job_route(disks: DiskActivity, own_vms: Collection[VmId]) -> JobRoute | None:
    """Return the route of the tasks on these VMs. None: they write nothing in this second."""
    tasks = {vm: route for vm, route in disks.task_routes.items() if vm in own_vms and route.bytes_per_second}
    if not tasks:
        return None
    read: dict[Device | None, float] = defaultdict(float)
    written: dict[Device, float] = defaultdict(float)
    vms_by_devices: dict[tuple[Device, ...], list[VmId]] = defaultdict(list)
    for vm, task in tasks.items():
        vms_by_devices[task.devices].append(vm)
        read[task.source] += task.bytes_per_second
        written[task.destination] += task.bytes_per_second
    devices = dict.fromkeys(device for crossed in vms_by_devices for device in crossed)
    stops = (Stop(device, disks.device_loads[device], read[device], written[device]) for device in devices)
    return JobRoute(tuple(stops), {crossed: frozenset(vms) for crossed, vms in vms_by_devices.items()})


class RouteSeries(msgspec.Struct, frozen=True, eq=False, dict=True):
    """The routes of a job over time."""

    seconds: Column = msgspec.field(default_factory=lambda: np.zeros(0))
    routes: Sequence[JobRoute | None] = ()

    @cached_property
    def typical(self) -> JobRoute | None:
        """The route in the middle of the time in which the job has its most common ends and limit."""
        by_shape: dict[object, list[JobRoute]] = defaultdict(list)
        for route in filter(None, self.routes):
            stops = (route.source, route.destination, route.limit)
            by_shape[tuple(stop and stop.device for stop in stops)].append(route)
        if not by_shape:
            return None
        common = max(by_shape.values(), key=len)
        return common[len(common) // 2]

    @cached_property
    def _typical_by_vm(self) -> dict[VmId, JobRoute | None]:
        return {}

    def typical_of(self, vm: VmId) -> JobRoute | None:
        """Return the typical one among a VM's parts of the routes."""
        if vm not in self._typical_by_vm:
            parts = [route.part_of(vm) for route in filter(None, self.routes)]
            self._typical_by_vm[vm] = RouteSeries(routes=parts).typical
        return self._typical_by_vm[vm]

    def traffic_of(self, device: Device) -> Column:
        """Return the bytes per second of a drive in three rows: of other jobs, and what the job reads and writes."""
        rates = np.zeros((3, len(self.routes)))
        for place, route in enumerate(self.routes):
            stop = None if route is None else route.stop_at(device)
            if stop is None:
                continue
            own = (stop.read_bytes_per_second, stop.written_bytes_per_second)
            others = stop.load.transfer_bytes_per_second - sum(own)
            # Less than a byte per second is a rounding error.
            rates[:, place] = (others if others >= 1.0 else 0.0, *own)
        return rates
