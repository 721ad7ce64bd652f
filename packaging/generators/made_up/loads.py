"""How busy the VMs and nodes of a made-up cluster are at any moment."""

import zlib
from datetime import datetime
from typing import NamedTuple

from made_up.cluster import GIB, MIB, Host, MadeUpCluster, Rhythm, Vm

_SATURDAY, _SUNDAY = 5, 6
_OFFICE_HOURS = {
    6: 0.3,
    7: 0.55,
    8: 0.85,
    9: 1,
    10: 1,
    11: 0.95,
    12: 0.7,
    13: 0.85,
    14: 0.95,
    15: 0.9,
    16: 0.7,
    17: 0.4,
}
_NIGHT_HOURS = {22: 0.6, 23: 1, 0: 1, 1: 0.9, 2: 0.7, 3: 0.3}
_IDLE = 0.14
_BUFFER = 1.2
_HOST_OWN_CPU_SHARE = 0.02
_BYTES_PER_IO = 24_000


class VmLoad(NamedTuple):
    """What a running VM uses."""

    cpu_share: float
    """The share of the VM's own virtual processors that is in use."""
    demand_bytes: int
    assigned_bytes: int
    iops: float
    disk_bytes_per_second: float
    network_bytes_per_second: float


def scatter(spread: float, *key: object) -> float:
    """Return a factor within `spread` of 1 that depends only on the key, so that two readings agree on the past."""
    mixed = zlib.crc32(repr(key).encode()) * 2_654_435_761 % 2**32
    return 1 + spread * (mixed / 2**31 - 1)


def activity(rhythm: Rhythm, moment: datetime) -> float:
    """Return how busy a rhythm is at a local time, where 1 is its peak."""
    day = moment.weekday()
    hour = moment.hour
    if rhythm is Rhythm.OFFICE:
        return _OFFICE_HOURS.get(hour, _IDLE) if day < _SATURDAY else _IDLE
    if rhythm is Rhythm.NIGHTLY:
        return _NIGHT_HOURS.get(hour, _IDLE)
    if rhythm is Rhythm.SATURDAY_NIGHT:
        is_batch = (day == _SATURDAY and hour >= 20) or (day == _SUNDAY and hour < 4)
        if is_batch:
            return 1.0
        return max(_IDLE, 0.4 * activity(Rhythm.OFFICE, moment))
    return 0.9


def vm_load(vm: Vm, moment: datetime) -> VmLoad:
    """Return the load of a running VM in the hour of a local time."""
    busy = activity(vm.rhythm, moment) * scatter(0.12, vm.guid, moment.toordinal(), moment.hour)
    share = 0.3 + 0.4 * busy if vm.is_dynamic else 0.7 + 0.1 * busy
    demand = int(vm.memory_bytes * share) // MIB * MIB
    assigned = vm.memory_bytes
    if vm.is_dynamic:
        assigned = int(demand * _BUFFER) // (2 * MIB) * 2 * MIB
    iops = vm.iops * busy
    cpu_share = min(1.0, vm.cpu_share * busy)
    return VmLoad(cpu_share, demand, assigned, iops, iops * _BYTES_PER_IO, vm.network_bytes_per_second * busy)


def host_share(vm: Vm, cpu_share: float) -> float:
    """Return a share of a VM's own processors as a share of its host's."""
    return cpu_share * vm.vcpus / vm.host.logical_processors


def host_cpu_share(cluster: MadeUpCluster, host: Host, moment: datetime) -> float:
    """Return how busy a node's processors are with its guests and itself."""
    guests = sum(host_share(vm, vm_load(vm, moment).cpu_share) for vm in cluster.running_on(host))
    return min(1.0, guests + _HOST_OWN_CPU_SHARE)


def assigned_bytes(cluster: MadeUpCluster, host: Host, moment: datetime) -> int:
    """Return the memory of a node's running VMs."""
    return sum(vm_load(vm, moment).assigned_bytes for vm in cluster.running_on(host))


def host_own_bytes(cluster: MadeUpCluster, host: Host) -> int:
    """Return the memory that a node keeps for itself."""
    return int((8 if cluster.drive_bytes else 2) * GIB + host.memory_bytes * 0.025 * scatter(0.2, host.name))
