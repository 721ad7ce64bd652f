"""Finds out which VMs would lose access to their disks if a part of the storage failed, by the same rules as the
simulation."""

from __future__ import annotations

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import LunId, NodeId, SanId, VmId
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.shared_disks import needed_disks
from hvgui.cluster.storage import Lun, San, StoragePath, VirtualDisk, Volume, VolumeState
from hvgui.cluster.storage_access import Access, disk_access, is_working, path_is_up, reaches_lun
from hvgui.cluster.units import format_seconds
from hvgui.requests.problems import Problem, warning
from hvgui.requests.storage_names import vm_names

DISK_TIMEOUT_SECONDS = 60.0
"""How long a guest waits for its disk before it gives up: Windows' TimeOutValue as clusters set it."""


def storage_pause_seconds(cluster: Cluster, vm: VirtualMachine) -> float:
    """Return how long a VM without access to its disks stays paused before it fails. From 2016 on its guest doesn't
    notice the pause. Before, or if the VM is set not to pause, its guest fails."""
    if not cluster.profile.failures.isolates:
        return cluster.profile.failures.storage_pause_seconds
    if vm.storage_pause_seconds is None:
        return cluster.profile.failures.storage_pause_seconds
    return vm.storage_pause_seconds or DISK_TIMEOUT_SECONDS


def pauses_without_storage(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether the VM is paused when it loses its disks. From 2016 on that can be turned off."""
    return not cluster.profile.failures.isolates or vm.storage_pause_seconds != 0.0


def vms_on_san(cluster: Cluster, san: SanId) -> tuple[VmId, ...]:
    """Return the VMs with disks on any LUN of a SAN, by ID."""
    return tuple(sorted({vm for lun in cluster.luns.values() if lun.san == san for vm in vms_above(cluster, lun.id)}))


def vms_above(cluster: Cluster, lun: LunId) -> tuple[VmId, ...]:
    """Return the VMs with disks on a LUN, or on its Cluster Shared Volume, by ID."""
    found = set(cluster.vms_on_lun(lun))
    for volume in cluster.volumes.values():
        if volume.lun == lun:
            found.update(cluster.vms_on_volume(volume.id))
    return tuple(sorted(found))


def worst_access(cluster: Cluster, vm: VirtualMachine) -> Access:
    """Return how the VM's owner accesses the disks that the VM can't do without. The worst one counts."""
    order = (Access.DIRECT, Access.REDIRECTED, Access.WAITING, Access.NONE)
    ways = (disk_access(cluster, vm.owner, disk) for disk in needed_disks(cluster, vm))
    return max(ways, key=order.index, default=Access.DIRECT)


def lost_disk(cluster: Cluster, node: NodeId, disk: VirtualDisk) -> str:
    """Return why a node can't access a disk, as a sentence fragment. Empty: it can."""
    if disk_access(cluster, node, disk).is_there:
        return ""
    if disk.volume is not None:
        volume = cluster.volumes[disk.volume]
        if volume.state in (VolumeState.OFFLINE, VolumeState.MAINTENANCE):
            return f"{volume.name} is {'offline' if volume.state is VolumeState.OFFLINE else 'in maintenance mode'}"
        return _lost_lun(cluster, node, volume.lun, volume.name)
    if disk.lun is not None:
        return _lost_lun(cluster, node, disk.lun, cluster.luns[disk.lun].name)
    return f"{disk.name} is on a local disk of another node"


def _lost_lun(cluster: Cluster, node: NodeId, lun_id: LunId, name: str) -> str:
    lun, where = cluster.luns[lun_id], cluster.nodes[node].name
    if cluster.nodes[node].isolated_since_ns is not None:
        return f"{where} is isolated and can't access {name}"
    if not cluster.sans[lun.san].up:
        return f"{cluster.sans[lun.san].name}, which contains {name}, has failed"
    if not lun.up:
        return f"{lun.name} has failed" if name == lun.name else f"{lun.name}, which contains {name}, has failed"
    if not path_is_up(cluster, node, lun.san):
        return f"{where} has lost its path to {cluster.sans[lun.san].name}, which contains {name}"
    return f"{where} can't access {name}"


def changed_access(
    cluster: Cluster, vms: tuple[VmId, ...], *records: San | Lun | StoragePath | Volume
) -> dict[Access, tuple[VmId, ...]]:
    """Return the VMs in memory whose access to storage would change if the cluster's records were changed like this."""
    then = _changed(cluster, records)
    found: dict[Access, list[VmId]] = {}
    # Thousands of VMs share a few nodes and volumes, so each path is checked only once.
    known: dict[object, tuple[Access, Access]] = {}
    for vm in vms:
        machine = cluster.vms[vm]
        if not machine.state.holds_memory:
            continue
        way = (machine.owner, *((disk.volume, disk.lun, disk.local_node) for disk in needed_disks(cluster, machine)))
        if way not in known:
            known[way] = worst_access(cluster, machine), worst_access(then, machine)
        before, after = known[way]
        if after is not before:
            found.setdefault(after, []).append(vm)
    return {access: tuple(names) for access, names in found.items()}


def _changed(cluster: Cluster, records: tuple[San | Lun | StoragePath | Volume, ...]) -> Cluster:
    then = cluster.fork()
    for record in records:
        then.put(record)
    _let_others_coordinate(then)
    return then


def _losing_shared_disks(cluster: Cluster, then: Cluster, vms: tuple[VmId, ...]) -> tuple[VmId, ...]:
    """Return the running VMs from which a shared disk is detached."""
    if not cluster.profile.failures.isolates:
        return ()
    return tuple(
        vm.id
        for vm in (cluster.vms[one] for one in vms)
        if vm.is_running
        and any(
            disk.shared
            and disk_access(cluster, vm.owner, disk).is_there
            and not disk_access(then, vm.owner, disk).is_there
            for disk in vm.disks
        )
    )


def _let_others_coordinate(then: Cluster) -> None:
    """Give volumes whose coordinator has lost access another one, as the cluster would do a moment later."""
    for volume in list(then.volumes.values()):
        lun = then.luns[volume.lun]
        # The coordinator first: hundreds of volumes with dozens of nodes are checked at each click on one of them.
        able = (
            node
            for node in (volume.coordinator, *then.nodes)
            if is_working(then, node) and reaches_lun(then, node, lun)
        )
        coordinator = next(able, volume.coordinator)
        if coordinator != volume.coordinator:
            then.put(replace(volume, coordinator=coordinator, moving_to=None))


def loss_warnings(
    cluster: Cluster, vms: tuple[VmId, ...], *records: San | Lun | StoragePath | Volume
) -> tuple[Problem, ...]:
    """Warn before a failure of storage: which VMs would pause, and which would use redirected access."""
    changed, found = changed_access(cluster, vms, *records), []
    if lost := changed.get(Access.NONE):
        text = f"{vm_names(cluster, lost)} will lose access to {'its' if len(lost) == 1 else 'their'} disks."
        longest = _in_words(min(storage_pause_seconds(cluster, cluster.vms[vm]) for vm in lost))
        after = (
            "Virtual machines that lose access to a disk pause immediately, and fail if access isn't restored within "
            f"{longest}."
        )
        found.append(warning("vms-stop", text, after))
    sharing = _losing_shared_disks(cluster, _changed(cluster, records), vms)
    if sharing := tuple(vm for vm in sharing if vm not in changed.get(Access.NONE, ())):
        text = f"A shared disk will be detached from {vm_names(cluster, sharing)}."
        after = "Virtual machines run on without a shared disk, and Hyper-V looks for it every 10 minutes."
        found.append(warning("shared-disks-lost", text, after))
    if slower := changed.get(Access.REDIRECTED):
        text = f"{vm_names(cluster, slower)} will use redirected access through the coordinator, which is slower."
        found.append(warning("redirected", text))
    return tuple(found)


def _in_words(seconds: float) -> str:
    return f"{seconds:.0f} seconds" if seconds <= DISK_TIMEOUT_SECONDS else format_seconds(seconds)
