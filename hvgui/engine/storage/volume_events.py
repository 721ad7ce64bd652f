"""What a cluster logs when nodes lose a Cluster Shared Volume: it pauses for all, or one of them goes a longer way."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.events import Level
from hvgui.cluster.ids import NodeId, SanId
from hvgui.cluster.storage import Volume, VolumeState
from hvgui.cluster.storage_access import Access, volume_access

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

_MOST_NAMED = 3


def tell_paused(world: World, volumes: Sequence[Volume], why: str) -> None:
    """Report the volumes that no node can access, so that reads and writes wait. Windows logs this from 2016 on."""
    shared = [one for one in volumes if not one.share and one.state in (VolumeState.DIRECT, VolumeState.REDIRECTED)]
    if not shared or not world.cluster.profile.failures.isolates:
        return
    text = f"Cluster Shared Volume {_names(shared)} has entered a paused state because {why}"
    if len(shared) > 1:
        text = f"Cluster Shared Volumes {_names(shared)} have entered a paused state because {why}"
    world.tell("volume-paused", text, Level.ERROR)


def volumes_on(cluster: Cluster, san: SanId) -> list[Volume]:
    """Return the volumes whose LUNs are on a SAN."""
    return [one for one in cluster.volumes.values() if cluster.luns[one.lun].san == san]


def tell_redirected(world: World, node: NodeId, volumes: Sequence[Volume]) -> None:
    """Report that a node has lost its storage path, and now accesses volumes through their coordinators."""
    cluster = world.cluster
    longer = [one for one in volumes if one.state is VolumeState.DIRECT]
    longer = [one for one in longer if volume_access(cluster, node, one) is Access.REDIRECTED]
    if not longer:
        return
    name = cluster.nodes[node].name
    text = f"Cluster Shared Volume {_names(longer)} is no longer directly accessible from {name}"
    if len(longer) > 1:
        text = f"Cluster Shared Volumes {_names(longer)} are no longer directly accessible from {name}"
    world.tell(
        "volume-redirected", f"{text}. It uses redirected access through the coordinator", Level.WARNING, node=node
    )


def _names(volumes: Sequence[Volume]) -> str:
    names = [one.name for one in volumes]
    if len(names) > _MOST_NAMED:
        return f"{', '.join(names[:_MOST_NAMED])} and {len(names) - _MOST_NAMED} more"
    return names[0] if len(names) == 1 else f"{', '.join(names[:-1])} and {names[-1]}"
