"""The bars for one VM that lacks room: the place that refuses it, and the others that it could use."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.gui.jobs.refusals.refusal import RefusedRequest
from hvgui.gui.space.room import Claim, ClaimState, RoomBar, RoomPlace, room_bars
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.core.lack_of_room import LackOfMemory, LackOfSpace
from hvgui.requests.core.request import Request
from hvgui.requests.placing.migration_bookings import Migration
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.memory_and_processors import SetMemory


def shortage_bars(cluster: Cluster, refused: RefusedRequest) -> list[RoomBar]:
    """Return the bar that refuses, and then the others with the most room first. Empty: room isn't the reason."""
    request, lack = refused
    place: RoomPlace
    others: list[RoomPlace]
    if isinstance(lack, LackOfMemory):
        place = lack.node
        source = cluster.vms[request.vm].owner if isinstance(request, Migration) else None
        others = [node.id for node in cluster.nodes.values() if node.is_up and node.id != source]
    elif isinstance(lack, LackOfSpace):
        place = lack.place
        # A VM's memory file stays with its other files.
        others = [] if isinstance(request, Migration | SetMemory) else list(map(StoragePlace, cluster.volumes))
    else:
        return []
    claim = Claim(request.named_vm, _name_of(cluster, request), place, lack.needed_bytes, ClaimState.LEFT_OUT)
    bars = room_bars(cluster, [claim], others)
    bars.sort(key=lambda bar: (not bar.claims, -(bar.free_bytes or 0)))
    return [bar.with_free(lack.free_bytes) if bar.claims else bar for bar in bars]


def _name_of(cluster: Cluster, request: Request) -> str:
    if isinstance(request, AddDisks):
        return counted(len(request.disks), "New disk", "{count} new disks")
    if isinstance(request, CloneVm):
        return request.name
    if isinstance(request, SetMemory):
        return tr("For {vm}", vm=request.object_name(cluster))
    return request.object_name(cluster)
