"""Builds the `EventDetails` of events: the volumes, LUNs, networks and other objects that an event is about.

An event about a volume is always about its LUN too, and the other way around.
"""

from collections.abc import Sequence
from functools import cache
from typing import Any

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import NO_DETAILS, EventDetails, EventReason
from hvgui.cluster.records.gaps import Question, Topic
from hvgui.cluster.records.storage import VirtualDisk, Volume
from hvgui.cluster.records.storage_pool import Drive, Health
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.fault_domains import FaultDomain, places
from hvgui.cluster.rules.knowledge.gaps import doubts
from hvgui.cluster.rules.storage.base_images import disks_and_images
from hvgui.cluster.rules.storage.pool_health import health
from hvgui.cluster.rules.storage.storage_access import disk_access
from hvgui.cluster.rules.storage.volume_space import StoragePlace, has_less_room
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, SanId, VolumeId
from hvgui.requests.core.request import Request

_VM_NETWORK_TOPICS = (
    Topic.NODE,
    Topic.VMS,
    Topic.VM_STATES,
    Topic.VM_ADAPTERS,
    Topic.SWITCHES,
    Topic.NETWORKS,
    Topic.NETWORK_STATES,
)
"""With a gap on one of these, more VMs may use a network than the lab knows of."""


def about_volumes(*volumes: Volume, sans: tuple[SanId, ...] = ()) -> EventDetails:
    """Return the details of an event about volumes."""
    return EventDetails(tuple(volume.id for volume in volumes), tuple(volume.lun for volume in volumes), sans)


def about_luns(cluster: Cluster, *luns: LunId, sans: tuple[SanId, ...] = ()) -> EventDetails:
    """Return the details of an event about LUNs."""
    return EventDetails(tuple(volume.id for volume in cluster.volumes.values() if volume.lun in luns), luns, sans)


def about_pool(cluster: Cluster, *luns: LunId) -> EventDetails:
    """Return the details of an event about the pool, or about some of its volumes."""
    return about_luns(cluster, *luns, sans=(cluster.pool.san,))


def about_unhealthy_volumes(cluster: Cluster) -> EventDetails:
    """Return the details of an event about the volumes of the pool that aren't healthy."""
    return about_pool(cluster, *(lun for lun, state in health(cluster).items() if state is not Health.HEALTHY))


def about_drives(cluster: Cluster, *drives: Drive) -> EventDetails:
    """Return the details of an event about drives of the pool."""
    return EventDetails(sans=(cluster.pool.san,), drives=tuple(drive.key for drive in drives))


def about_san(san: SanId) -> EventDetails:
    """Return the details of an event about a storage system."""
    return EventDetails(sans=(san,))


@cache
def about_networks(*networks: NetworkId | None) -> EventDetails:
    """Return the details of an event about networks, or about a node's links to them."""
    return EventDetails(networks=tuple(network for network in networks if network is not None))


def about_network_failure(cluster: Cluster, details: EventDetails) -> EventDetails:
    """Return the details of a failed link or a partition, with whether it's known which VMs use the network."""
    if any(gap.topic in _VM_NETWORK_TOPICS for gap in doubts(cluster, Question.FAILOVER)):
        return details
    return replace(details, reason=EventReason.NETWORK_USE_KNOWN)


def about_switches(network: NetworkId | None, *names: str) -> EventDetails:
    """Return the details of an event about virtual switches, and the network that they are connected to."""
    return replace(about_networks(network), switches=tuple(dict.fromkeys(filter(None, names))))


def about_places(cluster: Cluster, *named: FaultDomain) -> EventDetails:
    """Return the details of an event about fault domains. A rack or chassis may be given without its site."""
    meant = (place for place in places(cluster) if any(_is_meant(place, wanted) for wanted in named))
    return EventDetails(places=tuple((place.site, place.rack, place.chassis) for place in meant))


def _is_meant(place: FaultDomain, wanted: FaultDomain) -> bool:
    is_named = (place.kind, place.name) == (wanted.kind, wanted.name)
    return is_named and wanted.site in ("", place.site) and wanted.rack in ("", place.rack)


def about_disks(cluster: Cluster, disks: Sequence[VirtualDisk], *, with_sans: bool = False) -> EventDetails:
    """Return the details of an event about virtual disks, with the volumes and LUNs that they are stored on."""
    volumes = tuple({disk.volume: None for disk in disks if disk.volume in cluster.volumes and disk.volume is not None})
    luns = {cluster.volumes[volume].lun: None for volume in volumes}
    luns.update({disk.lun: None for disk in disks if disk.lun is not None})
    sans = tuple({cluster.luns[lun].san: None for lun in luns}) if with_sans else ()
    return EventDetails(volumes, tuple(luns), sans, disks=tuple(disk.name for disk in disks))


def about_lost_disks(cluster: Cluster, vm: VirtualMachine, node: NodeId) -> EventDetails:
    """Return the details of an event about the disks of a VM that a node can't access."""
    lost = [disk for disk in disks_and_images(cluster, vm) if not disk_access(cluster, node, disk).is_there]
    return about_disks(cluster, lost, with_sans=True) if lost else NO_DETAILS


def about_paused_vm(cluster: Cluster, vm: VirtualMachine, least_free_bytes: int) -> EventDetails:
    """Return the details of an event about a VM whose disks are lost, or have too little room."""
    volumes = {disk.volume for disk in disks_and_images(cluster, vm)}
    if len(volumes) == 1 and (volume := volumes.pop()) is not None:
        lun = cluster.volumes[volume].lun
        return _about_volume(volume, lun, cluster.luns[lun].san)
    lost = about_lost_disks(cluster, vm, vm.owner)
    if lost is not NO_DETAILS:
        return lost
    crowded = [disk for disk in vm.disks if has_less_room(cluster, StoragePlace.of(cluster, disk), least_free_bytes)]
    return about_disks(cluster, crowded)


@cache
def _about_volume(volume: VolumeId, lun: LunId, san: SanId) -> EventDetails:
    # When a volume fails, thousands of events share these details.
    return EventDetails((volume,), (lun,), (san,))


def about_ended_task(cluster: Cluster, task: Task) -> EventDetails:
    """Return the details of the event with which a task ends. No other event tells what it has done to its VM."""
    details = _about_hardware_of(cluster, task)
    vm = cluster.vms.get(task.vm)
    if vm is None or task.kind is TaskKind.FAILOVER:
        return details
    result = task.result
    is_offline_move = task.kind.is_migration and task.kind is not TaskKind.LIVE_MIGRATION
    is_stranded = is_offline_move and task.state is TaskState.FAILED and not vm.state.holds_memory
    if vm.state is VmState.CRITICAL or (is_stranded and result is not None and result.blackout_seconds):
        return replace(details, reason=EventReason.VM_FAILED, nodes=(vm.owner,))
    if task.state is TaskState.SUCCEEDED and result is not None and (is_offline_move or result.connections_lost):
        reason = EventReason.VM_INTERRUPTED
        return replace(details, reason=reason, nodes=(task.source,), down_seconds=result.blackout_seconds)
    return details


def _about_hardware_of(cluster: Cluster, task: Task) -> EventDetails:
    """Return the network of a task, and the storage that it has moved files to, or that made it fail."""
    if task.kind is TaskKind.STORAGE_MIGRATION and task.state is TaskState.SUCCEEDED and task.network is None:
        return about_disks(cluster, cluster.vms[task.vm].disks)
    details = NO_DETAILS if task.network is None else about_networks(task.network)
    if task.state is not TaskState.FAILED or task.vm not in cluster.vms or task.target not in cluster.nodes:
        return details
    vm = cluster.vms[task.vm]
    lost = about_lost_disks(cluster, vm, task.target)
    if lost is NO_DETAILS:
        lost = about_lost_disks(cluster, vm, vm.owner)
    if lost is NO_DETAILS:
        return details
    return replace(lost, networks=details.networks)


def about_request(request: Request) -> EventDetails:
    """Return the details of an event about a request, from its fields. The objects need not exist."""
    return EventDetails(
        volumes=_field(request, "volume"),
        luns=_field(request, "lun"),
        sans=_field(request, "san"),
        networks=_field(request, "network"),
        switches=_field(request, "switch"),
    )


def _field(request: Request, name: str) -> tuple[Any, ...]:
    value = getattr(request, name, None) if name in request.__struct_fields__ else None
    return () if value in (None, "") else (value,)
