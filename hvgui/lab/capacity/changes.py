"""Turns each option for more capacity, such as more memory or another node, into the requests that apply it."""

import math
import re
import uuid
from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import count as numbers
from itertools import cycle, islice
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node, NodeState
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.records.storage_pool import Drive
from hvgui.cluster.records.vms import LONGEST_COMPUTER_NAME, VirtualMachine, is_computer_name, with_discs
from hvgui.cluster.releases.processors import PROCESSOR_MODELS
from hvgui.cluster.results.capacity import OversizedVm, VmRoom
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import GIB, MIB, format_bytes
from hvgui.lab.capacity.right_sizing import freed_text, shrink_requests
from hvgui.lab.findings.extended_sizes import extended_bytes
from hvgui.requests.capacity_options import ReplacementOption
from hvgui.requests.checks.disks.disk_plan import MIN_BYTES
from hvgui.requests.core.request import Request
from hvgui.requests.failover.fault_domains import SetFaultDomain
from hvgui.requests.nodes.membership import AddNode, EvictNode
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode
from hvgui.requests.nodes.servers import NewServer, RemoveServer
from hvgui.requests.nodes.servicing import AddNodeMemory
from hvgui.requests.storage.extend_volume import ExtendVolume
from hvgui.requests.storage.pool import AddDrives
from hvgui.requests.storage.shared_volumes import MAX_LUN_BYTES
from hvgui.requests.vms.create_and_delete import NewVm
from hvgui.requests.vms.memory_and_processors import SetLoad

_NAMESPACE = uuid.UUID("7c1d2a54-5b0e-4f0b-9d57-3e6a1c8b4f21")


class CapacityChange(NamedTuple):
    """The requests of an option. Each stage waits for the one before."""

    title: str
    stages: tuple[tuple[Request, ...], ...]
    notes: tuple[str, ...] = ()


def shrink(cluster: Cluster, vms: Sequence[OversizedVm]) -> CapacityChange:
    """Give oversized VMs their advised size."""
    requests = tuple(request for vm in vms for request in shrink_requests(cluster, vm))
    restarts = [vm.name for vm in vms if vm.needs_restart]
    notes = (f"{list_names(restarts)} must be shut down for this.",) if restarts else ()
    noun = "VMs" if len(vms) > 1 else "VM"
    return CapacityChange(f"Shrink {len(vms):,} oversized {noun} by {freed_text(vms)}", (requests,), notes)


def more_memory(cluster: Cluster, memory_bytes: int) -> CapacityChange:
    """Bring the nodes that have less to this much memory."""
    members = cluster.member_nodes
    # Windows reports a little less than is installed.
    nodes = [node for node in members if node.memory_bytes < 0.98 * memory_bytes] or members
    where = "each node" if len(nodes) == len(members) else list_names([node.name for node in nodes])
    requests = tuple(AddNodeMemory(node.id, memory_bytes) for node in nodes)
    note = "Check that the servers have the slots for it."
    return CapacityChange(f"{format_bytes(memory_bytes)} of memory in {where}", (requests,), (note,))


def _free_names(cluster: Cluster, like: str) -> Iterator[str]:
    """Return names for servers that continue a numbered one."""
    stem, digits = re.split(r"(\d*)$", like, maxsplit=1)[:2]
    taken = {name.casefold() for name in (cluster.name, *(node.name for node in cluster.nodes.values()))}
    if not stem or len(stem) >= LONGEST_COMPUTER_NAME - 2 or not is_computer_name(f"{stem}0"):
        stem = "NODE"
    if len(stem + digits) >= LONGEST_COMPUTER_NAME:
        digits = ""
    names = (f"{stem}{number:0{len(digits)}d}" for number in numbers(int(digits or 0) + 1))
    return (name for name in names if name.casefold() not in taken)


def sites_of(cluster: Cluster) -> list[str]:
    """Return the sites of the nodes. A cluster without sites has one without a name."""
    return list(dict.fromkeys(node.site for node in cluster.member_nodes))


def _new_nodes(
    cluster: Cluster, count: int, like: Node, model: ReplacementOption | None = None
) -> list[tuple[Request, ...]]:
    """Return the stages that add nodes. They vote while they join, so too many at once would cost the quorum."""
    hardware = (model.memory_bytes, model.processor, model.sockets) if model else (0, "", 0)  # Else as in `like`.
    places = zip(islice(_free_names(cluster, like.name), count), cycle(sites_of(cluster)))
    up_count = len(cluster.up_nodes)
    at_once = max(1, 2 * up_count - len(cluster.member_nodes) - 1)
    stages: list[tuple[Request, ...]] = [()] * math.ceil(count / at_once)
    for row, (name, site) in enumerate(places):
        node = NodeId(cluster.last_node_id + 1 + row)
        in_site = (SetFaultDomain(node, site),) if site else ()
        stages[row // at_once] += (NewServer(name, *hardware, like=like.id), AddNode(node), *in_site)
    return stages


def more_nodes(cluster: Cluster, count: int, like: Node) -> CapacityChange:
    """Add nodes like an existing one, as many in each site."""
    sites = len(sites_of(cluster))
    nodes = "One more node" if count == 1 else f"{count} more nodes"
    title = f"{nodes} like {like.name}"
    if sites > 1:
        title += " in each site"
    notes = ("Each new node brings drives like those of the others.",) if cluster.pool.exists else ()
    return CapacityChange(title, tuple(_new_nodes(cluster, count * sites, like)), notes)


def replacement(cluster: Cluster, model: ReplacementOption, count: int) -> CapacityChange:
    """Add the new nodes, and then drain and evict the old ones, one after the other."""
    old = cluster.member_nodes
    pauses: list[Request] = [PauseNode(node.id) for node in old if node.takes_vms]
    stages = [*_new_nodes(cluster, count, old[-1], model), tuple(pauses)]
    for node in old:
        if node.is_up:
            stages.append((DrainNode(node.id),))
        if cluster.pool.exists:
            stages.append((EvictNode(node.id), RemoveServer(node.id)))
        else:
            stages.append((EvictNode(node.id),))
    hardware = f"{model.sockets} × {PROCESSOR_MODELS[model.processor].name}, {format_bytes(model.memory_bytes)}"
    notes = ("A busy virtual processor counts as one logical processor, however fast the new ones are.",)
    return CapacityChange(f"{count} new nodes instead: {hardware}", tuple(filter(None, stages)), notes)


def without_old_nodes(cluster: Cluster, old: Collection[NodeId]) -> Cluster | None:
    """Return a copy in which the new nodes have taken over everything, even VMs that a drain can't move today.

    None: the new nodes don't have the memory for it.
    """
    after = cluster.fork()
    new = [node.id for node in cluster.member_nodes if node.id not in old]
    for vm in sorted(cluster.vms.values(), key=lambda vm: -vm.assigned_bytes):
        node = vm.owner if vm.owner in new else max(new, key=after.free_bytes_on)
        disks = tuple(disk for disk in vm.disks if disk.volume is not None)
        folders = tuple(folder for folder in vm.folders if folder.volume is not None)
        untied = replace(with_discs(vm, ()), devices=(), local_files=(), tpm_guardians=(), virtual_sans=())
        after.put(replace(untied, owner=node, disks=disks, folders=folders, possible_owners=None, preferred_owners=()))
    for volume in cluster.volumes.values():
        after.put(replace(volume, coordinator=new[0]))
    for server in cluster.nodes.values():
        if server.id in old:
            after.put(replace(server, is_member=False, has_vote=False, state=NodeState.DOWN))
    pool = cluster.pool
    volumes = tuple(replace(volume, repairs=()) for volume in pool.volumes)
    after.put(replace(pool, drives=tuple(drive for drive in pool.drives if drive.node in new), volumes=volumes))
    if all(after.free_bytes_on(node) >= 0 for node in new):
        return after
    return None


def new_drives(cluster: Cluster, per_node: int) -> tuple[Drive, ...]:
    """Return more drives for each node of the pool, like its largest capacity drive."""
    return tuple(drive for node in cluster.pool.nodes for drive in AddDrives(per_node).drives_of(cluster, node))


def more_drives(cluster: Cluster, per_node: int) -> CapacityChange:
    """Add drives to the pool."""
    drive = new_drives(cluster, per_node)[0]
    media = f"{drive.media.value}s" if per_node > 1 else drive.media.value
    title = f"{per_node} more {drive.size_bytes / 1e12:g} TB {media} in each node"
    notes = ("Check that the servers have the bays for them.", "New VMs can use the space once a volume is extended.")
    return CapacityChange(title, ((AddDrives(per_node),),), notes)


def volumes_on_san(cluster: Cluster) -> list[Volume]:
    """Return the volumes outside the pool that have a known size and can be extended now."""
    known = (volume for volume in cluster.volumes.values() if source_of(cluster, Input.VOLUME_SIZE, volume).is_known)
    outside = (volume for volume in known if not cluster.sans[cluster.luns[volume.lun].san].is_pool)
    return [volume for volume in outside if not ExtendVolume(volume.id, volume.size_bytes + GIB).refusals(cluster)]


def more_storage(cluster: Cluster, planned_bytes: Mapping[VolumeId, float]) -> CapacityChange:
    """Extend volumes on a SAN for a planned use."""
    requests = []
    more_bytes = 0
    for volume_id, use_bytes in planned_bytes.items():
        volume = cluster.volumes[volume_id]
        largest_bytes = volume.size_bytes + MAX_LUN_BYTES - cluster.luns[volume.lun].size_bytes
        size_bytes = min(max(extended_bytes(volume, use_bytes), volume.size_bytes + GIB), largest_bytes)
        requests.append(ExtendVolume(volume_id, size_bytes))
        more_bytes += size_bytes - volume.size_bytes
    names = list_names([cluster.volumes[volume_id].name for volume_id in planned_bytes])
    note = "hvgui doesn't know whether the SAN has that much free."
    title = f"{format_bytes(more_bytes)} more storage for {names}"
    if len(requests) == 1:
        title += f" ({format_bytes(requests[0].size_bytes)} in all)"
    return CapacityChange(title, (tuple(requests),), (note,))


def new_vms(cluster: Cluster, model: VirtualMachine, room: VmRoom, count: int) -> tuple[Request, ...]:
    """Return the requests that create and start VMs like `model` on the first places of a room."""
    taken = {name.casefold() for vm in cluster.vms.values() for name in (vm.name, vm.role_name)}
    names = (name for number in numbers(1) if (name := f"NEW{number:02d}").casefold() not in taken)
    if room.like is not None:
        generation = cluster.vms[room.like].generation
    elif room.size.vcpus > cluster.profile.limits.vcpus_of(1):
        generation = 2
    else:
        generation = 1
    adapter = next(iter(model.adapters), None)
    size_bytes = min(cluster.profile.limits.vhd_bytes, max(MIN_BYTES, room.size.disk_bytes // MIB * MIB))
    requests: list[Request] = []
    for number, (place, name) in enumerate(zip(room.places[:count], names, strict=False), cluster.vm_rows):
        new = NewVm(
            name,
            str(uuid.uuid5(_NAMESPACE, f"{number} {name}")),
            place.node,
            room.size.memory_bytes,
            room.size.vcpus,
            generation=generation,
            network=adapter.network if adapter else None,
            size_bytes=0 if place.volume is None else size_bytes,
            is_fixed=True,
            volume=place.volume,
            then_start=True,
            switch=(adapter and adapter.switch) or "",
        )
        requests += (new, SetLoad(VmId(number), model.load))
    return tuple(requests)
