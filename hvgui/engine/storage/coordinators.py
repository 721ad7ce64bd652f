"""Moves the coordinators of Cluster Shared Volumes and the owners of LUNs, and logs lost access to volumes.

The coordinator of a volume is the node that owns its LUN. It moves:

- when a user asks for that;
- when it fails or loses its path. A failed node is noticed once `membership` has removed it, a lost path at once;
- to follow VMs that an affinity rule keeps together with the volume;
- from 2012 R2 on, to spread the volumes evenly after a node has joined or was resumed.

If the new coordinator fails or loses its path during the move, another node takes over. If none can, the volume is
unavailable until one can. A LUN whose new owner fails or loses its path stays where it was.

A volume only goes offline or into maintenance once its VMs are saved. If one can't be, an event names it.
"""

from collections.abc import Collection, Sequence
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.storage import Lun, Volume, VolumeState
from hvgui.cluster.rules.storage.storage_access import Access, is_working, reaches_lun, volume_access
from hvgui.cluster.rules.versions import spreads_coordinators
from hvgui.cluster.values.ids import LunId, NodeId, SanId, VolumeId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.state.agenda import AgendaEntry, Class, handles
from hvgui.engine.state.event_details import about_luns, about_volumes
from hvgui.requests.checks.migration.host_rules import coordinator_conflict
from hvgui.requests.storage.shared_volumes import users_of

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

COORDINATOR_MOVE_SECONDS = 1.0
"""How long a volume's I/O is paused while its coordinator changes.

This is an estimate, based on the observed duration of event 5120 ("paused state").
"""


class VolumeDue(AgendaEntry, frozen=True, gc=False, tag="volume"):
    """Timer for the end of a coordinator move. Only the latest move applies."""

    volume: VolumeId
    asked_ns: int

    def counts(self, world: World) -> bool:
        return world.volume_moves.get(self.volume) == self.asked_ns


class LunDue(AgendaEntry, frozen=True, gc=False, tag="lun"):
    """Timer for the end of a LUN move. Only the latest move applies."""

    lun: LunId
    asked_ns: int

    def counts(self, world: World) -> bool:
        return world.lun_moves.get(self.lun) == self.asked_ns


def change_coordinator(world: World, volume: Volume, to: NodeId, seconds: float) -> None:
    """Begin to move the coordinator of a volume."""
    world.cluster.put(replace(volume, moving_to=to))
    world.volume_moves[volume.id] = world.now_ns
    world.pending.storage_changed(volume.lun)
    world.agenda.add(world.now_ns + nanoseconds(seconds), Class.NODE, VolumeDue(volume.id, world.now_ns))


@handles(VolumeDue)
def volume_due(world: World, entry: VolumeDue) -> None:
    """Finish moving a coordinator, if the new node is still eligible."""
    del world.volume_moves[entry.volume]
    volume = world.cluster.volumes.get(entry.volume)
    if volume is None or volume.moving_to is None:
        return
    world.pending.storage_changed(volume.lun)
    to = volume.moving_to
    if not can_coordinate(world.cluster, to, volume):
        world.cluster.put(replace(volume, moving_to=None))
        return
    world.cluster.put(replace(volume, coordinator=to, moving_to=None))
    world.cluster.put(replace(world.cluster.luns[volume.lun], owner=to))
    if not reaches_lun(world.cluster, volume.coordinator, world.cluster.luns[volume.lun]):
        log_redirected_volumes(world, volume.coordinator, (world.cluster.volumes[volume.id],))
    name = world.cluster.nodes[to].name
    world.log_event(
        "coordinator-changed", f"{name} is the new coordinator of {volume.name}", node=to, details=about_volumes(volume)
    )


def replace_lost_coordinator(world: World, lun: LunId) -> None:
    """Assign a new coordinator to a volume that has lost its coordinator."""
    cluster = world.cluster
    volume = next((volume for volume in cluster.volumes.values() if volume.lun == lun), None)
    if volume is None or volume.share or volume.state is VolumeState.OFFLINE:
        return
    moving_to = volume.moving_to
    if moving_to is not None and can_coordinate(cluster, moving_to, volume):
        return
    if moving_to is not None:
        volume = replace(volume, moving_to=None)
        cluster.put(volume)
        world.volume_moves.pop(volume.id, None)
    if can_coordinate(cluster, volume.coordinator, volume):
        _follow_affinity_rules(world, volume)
        return
    former = cluster.nodes[volume.coordinator]
    if former.is_unnoticed:
        return
    able = [node for node in cluster.nodes if can_coordinate(cluster, node, volume)]
    if not able:
        return
    to = best_coordinator(cluster, volume, able)
    cause = "has lost its path to the storage" if is_working(cluster, former.id) else f"has {former.fate}"
    text = (
        f"{former.name}, the coordinator of {volume.name}, {cause}. {cluster.nodes[to].name} takes over as coordinator"
    )
    if cluster.profile.failures.isolates:
        text = f"Cluster Shared Volume {volume.name} has entered a paused state. {text}"
        world.log_event("volume-paused", text, Level.WARNING, node=former.id, details=about_volumes(volume))
    else:
        world.log_event("coordinator-lost", text, Level.WARNING, node=former.id, details=about_volumes(volume))
    change_coordinator(world, volume, to, COORDINATOR_MOVE_SECONDS)


def _follow_affinity_rules(world: World, volume: Volume) -> None:
    """Move a volume's coordinator if it breaks an affinity rule with VMs and another node would keep the rules."""
    cluster = world.cluster
    conflict = coordinator_conflict(cluster, volume.id, volume.coordinator)
    if conflict is None or volume.going is not None:
        return
    able = [node.id for node in cluster.open_nodes if node.id not in world.silent_nodes]
    able = [node for node in able if can_coordinate(cluster, node, volume)]
    to = best_coordinator(cluster, volume, able) if able else volume.coordinator
    if coordinator_conflict(cluster, volume.id, to) is None:
        text = (
            f"The coordinator of {volume.name} is being moved to {cluster.nodes[to].name} because of the affinity rule"
        )
        world.log_event("coordinator-moves", f"{text} {conflict.rule.name}", node=to, details=about_volumes(volume))
        change_coordinator(world, volume, to, COORDINATOR_MOVE_SECONDS)


# Spreading the coordinators


class SpreadDue(AgendaEntry, frozen=True, gc=False, tag="spread"):
    """Time to spread the coordinators, because a node has joined or was resumed."""


def spread_soon(world: World) -> None:
    """Spread the coordinators evenly at the end of this moment, where the release does that."""
    if spreads_coordinators(world.cluster.profile) and len(world.cluster.volumes) > 1:
        world.agenda.add(world.now_ns, Class.SETTLED, SpreadDue())


@handles(SpreadDue)
def spread(world: World, _entry: SpreadDue) -> None:
    """Move coordinators until no node has two more than another eligible node.

    They stay in the site of their storage and respect affinity rules.
    """
    cluster = world.cluster
    volume_counts = {node.id: 0 for node in cluster.open_nodes if node.id not in world.silent_nodes}
    movable: list[Volume] = []
    for volume in cluster.volumes.values():
        node = _coming_coordinator(volume)
        if node in volume_counts and not volume.share and volume.state is not VolumeState.OFFLINE:
            volume_counts[node] += 1
            if volume.moving_to is None and volume.going is None and volume.state is not VolumeState.MAINTENANCE:
                movable.append(volume)
    while movable and max(volume_counts.values()) - min(volume_counts.values()) > 1:
        volume = max(movable, key=lambda volume: (volume_counts[volume.coordinator], volume.id))
        movable.remove(volume)
        site = cluster.sans[cluster.luns[volume.lun].san].site
        is_in_storage_site = bool(site) and cluster.nodes[volume.coordinator].site == site
        emptier = sorted(
            (node for node in volume_counts if volume_counts[node] + 1 < volume_counts[volume.coordinator]),
            key=volume_counts.__getitem__,
        )
        able = (node for node in emptier if not is_in_storage_site or cluster.nodes[node].site == site)
        able = (node for node in able if can_coordinate(cluster, node, volume))
        to = next((node for node in able if coordinator_conflict(cluster, volume.id, node) is None), None)
        if to is not None:
            volume_counts[volume.coordinator] -= 1
            volume_counts[to] += 1
            text = f"The coordinator of {volume.name} is being moved to {cluster.nodes[to].name} to spread the volumes"
            world.log_event("coordinator-moves", f"{text} evenly", node=to, details=about_volumes(volume))
            change_coordinator(world, volume, to, COORDINATOR_MOVE_SECONDS)


def best_coordinator(cluster: Cluster, volume: Volume, able: Collection[NodeId]) -> NodeId:
    """Return the node that breaks no affinity rule as the volume's coordinator and coordinates the fewest others."""
    coordinators = [_coming_coordinator(other) for other in cluster.volumes.values()]
    broken = {node: coordinator_conflict(cluster, volume.id, node) is not None for node in able}
    return min(able, key=lambda node: (broken[node], coordinators.count(node), node))


def _coming_coordinator(volume: Volume) -> NodeId:
    """Return the coordinator that a volume has once a move in progress has ended."""
    return volume.coordinator if volume.moving_to is None else volume.moving_to


def can_coordinate(cluster: Cluster, node: NodeId, volume: Volume) -> bool:
    """Return whether a node is up and can access the volume's LUN directly."""
    return is_working(cluster, node) and reaches_lun(cluster, node, cluster.luns[volume.lun])


# Moving LUNs


def move_lun(world: World, lun: Lun, to: NodeId) -> None:
    """Begin to move a LUN to another owner."""
    world.cluster.put(replace(lun, moving_to=to))
    world.lun_moves[lun.id] = world.now_ns
    seconds = world.cluster.profile.timings.lun_move_seconds
    world.agenda.add(world.now_ns + nanoseconds(seconds), Class.NODE, LunDue(lun.id, world.now_ns))
    world.log_event(
        "lun-moves",
        f"The ownership of {lun.name} is being moved to {world.cluster.nodes[to].name}",
        node=to,
        details=about_luns(world.cluster, lun.id),
    )


@handles(LunDue)
def lun_due(world: World, entry: LunDue) -> None:
    """Finish moving a LUN, if the new owner still can access it."""
    del world.lun_moves[entry.lun]
    lun = world.cluster.luns[entry.lun]
    to = lun.moving_to
    world.pending.storage_changed(entry.lun)
    if to is None or not (is_working(world.cluster, to) and reaches_lun(world.cluster, to, lun)):
        world.cluster.put(replace(lun, moving_to=None))
        world.log_event(
            "lun-stays",
            f"The ownership of {lun.name} wasn't moved because the new owner can't access it",
            Level.ERROR,
            node=to,
            details=about_luns(world.cluster, lun.id),
        )
        return
    world.cluster.put(replace(lun, moving_to=None, owner=to))
    world.log_event(
        "lun-moved",
        f"{world.cluster.nodes[to].name} is the new owner of {lun.name}",
        node=to,
        details=about_luns(world.cluster, lun.id),
    )


# Volumes that become unavailable


def finish_leaving(world: World) -> None:
    """Turn on maintenance mode or take volumes offline as soon as their VMs are saved.

    If one can't be saved, the volume stays online.
    """
    for volume in [other for other in world.cluster.volumes.values() if other.going is not None]:
        users = [world.cluster.vms[vm] for vm in users_of(world.cluster, volume.id)]
        if any(vm.task is not None for vm in users):
            continue
        world.pending.storage_changed(volume.lun)
        if users or volume.going is None:
            world.cluster.put(replace(volume, going=None))
            text = f"{volume.name} wasn't changed because {users[0].name} couldn't be saved"
            world.log_event("volume-stays", text, Level.ERROR, vm=users[0].id, details=about_volumes(volume))
            continue
        world.cluster.put(replace(volume, state=volume.going, going=None))
        state_text = "in maintenance mode" if volume.going is VolumeState.MAINTENANCE else "offline"
        world.log_event("volume-state", f"{volume.name} is {state_text}", details=about_volumes(volume))


def log_paused_volumes(world: World, volumes: Sequence[Volume], why: str) -> None:
    """Report the volumes that no node can access, so that reads and writes wait. Windows logs this from 2016 on."""
    shared = [
        volume
        for volume in volumes
        if not volume.share and volume.state in (VolumeState.DIRECT, VolumeState.REDIRECTED)
    ]
    if not shared or not world.cluster.profile.failures.isolates:
        return
    sans = dict.fromkeys(world.cluster.luns[volume.lun].san for volume in shared)
    failed_sans = tuple(san for san in sans if not world.cluster.sans[san].up)
    text = f"Cluster Shared Volume {_names(shared)} has entered a paused state because {why}"
    if len(shared) > 1:
        text = f"Cluster Shared Volumes {_names(shared)} have entered a paused state because {why}"
    world.log_event("volume-paused", text, Level.ERROR, details=about_volumes(*shared, sans=failed_sans))


def volumes_on(cluster: Cluster, san: SanId) -> list[Volume]:
    """Return the volumes whose LUNs are on a SAN."""
    return [volume for volume in cluster.volumes.values() if cluster.luns[volume.lun].san == san]


def log_redirected_volumes(world: World, node: NodeId, volumes: Sequence[Volume]) -> None:
    """Report that a node has lost its storage path, and now accesses volumes through their coordinators."""
    cluster = world.cluster
    redirected = [volume for volume in volumes if volume.state is VolumeState.DIRECT]
    redirected = [volume for volume in redirected if volume_access(cluster, node, volume) is Access.REDIRECTED]
    if not redirected:
        return
    name = cluster.nodes[node].name
    text = f"Cluster Shared Volume {_names(redirected)} is no longer directly accessible from {name}"
    if len(redirected) > 1:
        text = f"Cluster Shared Volumes {_names(redirected)} are no longer directly accessible from {name}"
    world.log_event(
        "volume-redirected",
        f"{text}. It uses redirected access through the coordinator",
        Level.WARNING,
        node=node,
        details=about_volumes(*redirected),
    )


def _names(volumes: Sequence[Volume]) -> str:
    return list_names([volume.name for volume in volumes])
