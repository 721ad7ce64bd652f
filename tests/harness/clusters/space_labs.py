"""Clusters whose two volumes of 1,024 GB are exactly as full as their files say."""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, memory_files
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import VolumeId
from hvgui.cluster.values.units import GIB, TIB
from tests.harness.engine.storage_labs import VOLUME1, busy_guest, storage_record


def guest_of(number: int, gigabytes: int, volume: VolumeId = VOLUME1, growth: float = 0.0) -> VirtualMachine:
    """A guest whose disk and memory file take so much together. Its disk can grow by 100 GB."""
    vm = busy_guest(number, number % 3, iops=100.0 * (number + 1), volume=volume, growth=growth)
    file_bytes = gigabytes * GIB - vm.memory_bytes
    return replace(vm, disks=(replace(vm.disks[0], file_bytes=file_bytes, size_bytes=file_bytes + 100 * GIB),))


def cluster_with(*vms: VirtualMachine, nodes: int = 3) -> Cluster:
    """A cluster of Windows Server 2022."""
    cluster = Cluster(replace(storage_record(*vms, nodes=nodes), profile=PROFILES["2022"]))
    used_bytes = memory_files(cluster.profile, vms)
    for disk in {disk.key: disk for vm in vms for disk in vm.disks}.values():
        used_bytes[disk.volume] += disk.file_bytes
    for volume in list(cluster.volumes.values()):
        cluster.put(replace(volume, size_bytes=TIB, used_bytes=used_bytes[volume.id]))
    return cluster


def add_foreign_files(cluster: Cluster, gigabytes: int) -> None:
    """Use space of the first volume for something that belongs to no VM."""
    volume = cluster.volumes[VOLUME1]
    cluster.put(replace(volume, used_bytes=volume.used_bytes + gigabytes * GIB))
