"""The places that are offered for the files of new VMs."""

from collections.abc import Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import LunUse
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage.space_runway import stored_in
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.requests.checks.storage.volume_choice import VolumeOption, volume_options, with_storage_loads

LOCAL_DISK = StoragePlace()


def place_options(
    cluster: Cluster,
    needed_bytes: int,
    max_bytes: int,
    *,
    local: StoragePlace | None,
    started: Sequence[VirtualMachine] = (),
) -> list[VolumeOption]:
    """Return volumes first, and last what keeps VMs from migrating. The new disks can grow to `max_bytes`.

    `local`: the drive that a node would store them on. None: that isn't offered.
    `started`: the new VMs that will run, and whose disks then grow.
    """

    def planned_in(place: StoragePlace) -> list[VirtualMachine]:
        return [stored_in(vm, place) for vm in started]

    usable_luns = [lun for lun in cluster.luns.values() if lun.use in (LunUse.AVAILABLE, LunUse.VM)]
    # The smallest one that the disks can't outgrow leaves the large ones for Cluster Shared Volumes.
    usable_luns.sort(key=lambda lun: (lun.size_bytes < max_bytes, abs(lun.size_bytes - max_bytes)))
    others = [StoragePlace(lun=lun.id) for lun in usable_luns]
    if local is not None:
        others.append(LOCAL_DISK)
    # VMs that share a LUN can't be live migrated.
    others.sort(key=lambda place: bool(place.vms_in(cluster)))

    options = volume_options(cluster, needed_bytes, planned_in=planned_in)
    if started:
        options = with_storage_loads(cluster, options, planned_in)
    for place in others:
        options += volume_options(cluster, needed_bytes, places=(place,), local=local, planned_in=planned_in)
    return sorted(options, key=lambda option: bool(option.obstacle))
