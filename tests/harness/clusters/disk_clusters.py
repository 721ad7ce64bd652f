"""A cluster for the rules of Add disk and Import, with every kind of place that a file can have."""

from typing import Any

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import NEW_DISK, DetachedDisk, Lun, LunUse, San, VirtualDisk, Volume
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import LunId, NodeId, SanId, VolumeId
from hvgui.cluster.values.units import GIB, TIB
from tests.harness.engine.storage_labs import VOLUME1, busy_guest, storage_record

VOLUME3, LUN3, SECOND_SAN = VolumeId(2), LunId(5), SanId(1)
BLANK = VirtualDisk(
    "blank.vhdx", 20 * GIB, path="C:\\ClusterStorage\\Volume1\\blank.vhdx", volume=VOLUME1, contents=NEW_DISK
)
"""A detached disk."""


def off(vm: VirtualMachine, **changes: Any) -> VirtualMachine:
    return replace(vm, state=VmState.OFF, assigned_bytes=0, **changes)


def disk_cluster(
    *vms: VirtualMachine, used_gb: tuple[int, int, int] = (100, 200, 300), release: str = "2022", **changes: Any
) -> Cluster:
    """Return `storage_record` with a third volume on a SAN of its own. Each has 1 TB, and VM00 is on the first."""
    record = storage_record(*vms or (busy_guest(),))
    volumes = (*record.volumes, Volume(VOLUME3, "Volume3", LUN3, NodeId(2), TIB))
    record = replace(
        record,
        profile=PROFILES[release],
        sans=(*record.sans, San(SECOND_SAN, "SAN2", 125e6)),
        luns=(*record.luns, Lun(LUN3, "LUN3", SECOND_SAN, TIB, LunUse.SHARED_VOLUME, NodeId(2))),
        volumes=tuple(replace(volume, used_bytes=gb * GIB) for volume, gb in zip(volumes, used_gb, strict=True)),
        detached_disks=(DetachedDisk(BLANK),),
    )
    return Cluster(replace(record, **changes))
