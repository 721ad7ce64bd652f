"""Lists what a refused job needs, and what is free, in each place that it could use."""

from collections.abc import Iterator
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.knowledge.gaps import doubt_on_free_memory
from hvgui.cluster.rules.storage.volume_space import StoragePlace, known_room
from hvgui.gui.jobs.refusals.refusal import RefusedRequest
from hvgui.lab.drafts.draft import Draft
from hvgui.requests.core.lack_of_room import LackOfMemory, LackOfSpace
from hvgui.requests.core.request import Request
from hvgui.requests.placing.migration_bookings import Migration
from hvgui.requests.vms.memory_and_processors import SetMemory


class RoomCandidate(NamedTuple):
    """A node or a place for files."""

    name: str
    needed_bytes: int
    free_bytes: int

    @property
    def missing_bytes(self) -> int:
        """The part that doesn't fit. Below 0: what would be left."""
        return self.needed_bytes - self.free_bytes


def candidates_of(cluster: Cluster, refused: RefusedRequest, draft: Draft) -> list[RoomCandidate]:
    """Return the one that refuses, and then the others with the most room first. Room that wasn't read is left out."""
    request, lack = refused
    if isinstance(lack, LackOfMemory):
        name = cluster.nodes[lack.node].name
        is_resizing_several = isinstance(request, SetMemory) and len(draft.checks) > 1
        others = (
            _other_full_nodes(cluster, draft, lack) if is_resizing_several else _other_nodes(cluster, request, lack)
        )
    elif isinstance(lack, LackOfSpace):
        name = lack.place.name_in(cluster)
        others = _other_volumes(cluster, request, lack, draft)
    else:
        return []
    refusing = RoomCandidate(name, lack.needed_bytes, max(0, lack.free_bytes))
    return [refusing, *sorted(others, key=lambda other: other.missing_bytes)]


def _other_full_nodes(cluster: Cluster, draft: Draft, lack: LackOfMemory) -> Iterator[RoomCandidate]:
    """Room for one of several VMs on another node would promise too much."""
    by_node = {other.node: other for other in draft.problems if isinstance(other, LackOfMemory)}
    for other in map(draft.for_all_requests, by_node.values()):
        if isinstance(other, LackOfMemory) and other.node != lack.node and other.node in cluster.nodes:
            yield RoomCandidate(cluster.nodes[other.node].name, other.needed_bytes, max(0, other.free_bytes))


def _other_nodes(cluster: Cluster, request: Request, lack: LackOfMemory) -> Iterator[RoomCandidate]:
    left_out = {lack.node}
    needed_bytes = lack.needed_bytes
    if isinstance(request, Migration):
        left_out.add(cluster.vms[request.vm].owner)
    elif isinstance(request, SetMemory):
        needed_bytes = request.settings.startup_bytes  # Its own node only has to add the difference.
    for node in cluster.nodes.values():
        if node.is_up and node.id not in left_out and not doubt_on_free_memory(cluster, node.id):
            yield RoomCandidate(node.name, needed_bytes, max(0, cluster.free_bytes_on(node.id)))


def _other_volumes(cluster: Cluster, request: Request, lack: LackOfSpace, draft: Draft) -> Iterator[RoomCandidate]:
    if isinstance(request, Migration | SetMemory):
        return  # A VM's memory file stays with its other files.
    for place in map(StoragePlace, cluster.volumes):
        free_bytes = known_room(cluster, place)
        if place != lack.place and free_bytes is not None and draft.needed_bytes_in(place, lack):
            yield RoomCandidate(place.name_in(cluster), draft.needed_bytes_in(place, lack), free_bytes)
