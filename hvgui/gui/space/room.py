"""What fits where: a bar for each node or volume, with a block for each VM or disk of a job.

A job only says what its rows claim. All else on a bar is the figure by which the checks decide, so it has no ledger:

>>> arriving = Claim("row", "APP01", NodeId(0), 4, ClaimState.COMING)
>>> bar = RoomBar(NodeId(0), "NODE1", capacity_bytes=32, other_bytes=30, claims=(arriving,))
>>> bar.free_bytes, bar.excess_bytes
(-2, 2)
"""

import enum
from collections.abc import Collection, Hashable, Iterable, Sequence
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.rules.knowledge.gaps import doubt_on_free_memory
from hvgui.cluster.rules.storage.volume_space import StoragePlace, known_room, place_size, reserved_bytes
from hvgui.cluster.rules.vms.memory_surplus import surplus_bytes_on
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import name_key
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.style.translate import counted, tr

type RoomPlace = NodeId | StoragePlace
"""A node stands for its memory."""


class ClaimState(enum.Enum):
    """What a job does with a block. A bar has them in this order."""

    STAYS = enum.auto()
    COMING = enum.auto()
    LEFT_OUT = enum.auto()
    """The row finds no room, and this is where it comes closest."""
    LEAVING = enum.auto()


class Claim(NamedTuple):
    """What one row of a job takes in one place."""

    key: Hashable
    """The key of its row."""
    name: str
    place: RoomPlace
    size_bytes: int
    state: ClaimState
    booked_bytes: int = 0
    """The part that the place already counts as used."""
    done_share: float = 0.0
    """How much of what is coming has arrived, 0..1."""
    growth_bytes: int = 0
    """How much more a new disk can take."""
    is_size_known: bool = True
    vm: VmId | None = None
    usual_bytes: int = 0
    """If its size keeps changing, the size for which the scale is chosen. Otherwise its block would never move."""
    made_up_bytes: int = 0
    """The part of an unread size that is a stand-in. The real files can be so much smaller."""

    @classmethod
    def present(cls, key: Hashable, name: str, place: RoomPlace, size_bytes: int, vm: VmId) -> Claim:
        """Return the claim of what is there, and stays."""
        return cls(key, name, place, size_bytes, ClaimState.STAYS, booked_bytes=size_bytes, vm=vm)

    @property
    def whole_bytes(self) -> int:
        """The length of its block."""
        return self.size_bytes + self.growth_bytes

    @property
    def filled_bytes(self) -> float:
        """The part of its block that is there."""
        if self.state in (ClaimState.STAYS, ClaimState.LEAVING):
            return self.size_bytes
        return self.size_bytes * self.done_share


class RoomBar(NamedTuple):
    """One node or place for files."""

    place: RoomPlace
    name: str
    capacity_bytes: int | None
    """What VMs can have there. None: it isn't known how much is free."""
    other_bytes: int = 0
    """What is used by all that isn't the job's."""
    other_count: int = 0
    claims: Sequence[Claim] = ()
    is_warned_of: bool = False
    """Whether the job's answer warns of its room."""
    why_unusable: str = ""

    @property
    def is_node(self) -> bool:
        """Whether the bar shows memory, and not space."""
        return not isinstance(self.place, StoragePlace)

    @property
    def free_bytes(self) -> int | None:
        """What is free after the job. Below 0, the job needs more than there is."""
        if self.capacity_bytes is None:
            return None
        kept = (claim for claim in self.claims if claim.state in (ClaimState.STAYS, ClaimState.COMING))
        return self.capacity_bytes - self.other_bytes - sum(claim.size_bytes for claim in kept)

    @property
    def excess_bytes(self) -> int:
        """How far the blocks reach beyond the end, with those that are left out, and with all disks fully grown."""
        if self.capacity_bytes is None:
            return 0
        wanted_bytes = sum(claim.whole_bytes for claim in self.claims if claim.state is not ClaimState.LEAVING)
        return min(wanted_bytes, max(0, self.other_bytes + wanted_bytes - self.capacity_bytes))

    @property
    def has_trouble(self) -> bool:
        """Whether the job lacks room here, or leaves too little."""
        is_left_out = any(claim.state is ClaimState.LEFT_OUT for claim in self.claims)
        return is_left_out or self.is_warned_of or self.excess_bytes > 0

    def with_free(self, free_bytes: int) -> RoomBar:
        """Return the bar with the free room that a refusal names."""
        if self.capacity_bytes is None:
            return self._replace(capacity_bytes=max(0, free_bytes), other_bytes=0)
        return self._replace(other_bytes=max(0, self.capacity_bytes - free_bytes))


def room_bars(
    cluster: Cluster, claims: Iterable[Claim], others: Iterable[RoomPlace] = (), warned: Collection[RoomPlace] = ()
) -> list[RoomBar]:
    """Return a bar for each place that has a claim, and for the `others`: first volumes, then nodes, each by name."""
    by_place: dict[RoomPlace, list[Claim]] = {place: [] for place in others}
    for claim in sorted(claims, key=lambda claim: claim.state.value):
        by_place.setdefault(claim.place, []).append(claim)
    bars = []
    for place, own in by_place.items():
        if isinstance(place, StoragePlace):
            if place.exists_in(cluster):
                bars.append(_bar_of_storage(cluster, place, own))
        elif place in cluster.nodes:
            bars.append(_bar_of_node(cluster, place, own))
    bars.sort(key=lambda bar: (bar.is_node, name_key(bar.name)))
    return [bar._replace(is_warned_of=bar.place in warned) for bar in bars]


def _bar_of_node(cluster: Cluster, node_id: NodeId, claims: Sequence[Claim]) -> RoomBar:
    node = cluster.nodes[node_id]
    own_vms = {claim.vm for claim in claims}
    count = sum(vm not in own_vms and cluster.vms[vm].assigned_bytes > 0 for vm in cluster.vms_on(node_id))
    bar = RoomBar(node_id, node.name, None, other_count=count, claims=claims)
    if not node.is_up:
        return bar._replace(why_unusable=tr("Unavailable"))
    if node.unanswered_since_ns is not None or doubt_on_free_memory(cluster, node_id):
        return bar
    used_bytes = node.memory_for_vms_bytes - cluster.free_bytes_on(node_id)
    other_bytes = max(0, used_bytes - sum(claim.booked_bytes for claim in claims))
    bar = bar._replace(capacity_bytes=node.memory_for_vms_bytes, other_bytes=other_bytes)
    if not node.takes_vms:
        bar = bar._replace(why_unusable=tr("Paused"))
    if missing_bytes := max(0, -(bar.free_bytes or 0)):
        # The checks count on the memory that balloons give back for a job.
        given_bytes = min(missing_bytes, other_bytes, surplus_bytes_on(cluster, node_id))
        bar = bar._replace(other_bytes=other_bytes - given_bytes)
    return bar


def _bar_of_storage(cluster: Cluster, place: StoragePlace, claims: Sequence[Claim]) -> RoomBar:
    count = len(set(place.vms_in(cluster)).difference(claim.vm for claim in claims))
    bar = RoomBar(place, place.name_in(cluster), None, other_count=count, claims=claims)
    if place.volume is not None and cluster.volumes[place.volume].state is VolumeState.OFFLINE:
        bar = bar._replace(why_unusable=tr("Unavailable"))
    room_bytes = known_room(cluster, place)
    if room_bytes is None:
        return bar
    size = place_size(cluster, place)
    booked_bytes = sum(claim.booked_bytes for claim in claims)
    used_bytes = max(booked_bytes, 0 if size is None else size.used_bytes)
    capacity_bytes = used_bytes + max(0, room_bytes - reserved_bytes(cluster, place))
    return bar._replace(capacity_bytes=capacity_bytes, other_bytes=used_bytes - booked_bytes)


def describe_size_of_others(bar: RoomBar) -> str:
    """Return the size of the gray part. It's what remains beside the blocks, so it's no surer than they are."""
    size = format_bytes(bar.other_bytes)
    is_guess = any(claim.booked_bytes and not claim.is_size_known for claim in bar.claims)
    return tr("{size} (assumed)", size=size) if is_guess else size


def describe_others(bar: RoomBar) -> str:
    """Return the label of the gray part."""
    size = describe_size_of_others(bar)
    if not bar.other_count:
        return size
    return counted(bar.other_count, "{count} other VM, {size}", "{count} other VMs, {size}", size=size)


def describe_free(bar: RoomBar) -> str:
    """Return the figure at the end of a bar."""
    free_bytes = bar.free_bytes
    if bar.why_unusable:
        return bar.why_unusable
    if free_bytes is None:
        return tr("Not known")
    return _describe_bound(free_bytes, bar.claims)


def _describe_bound(free_bytes: int, claims: Sequence[Claim]) -> str:
    """Return the free room as far as it holds for any size that wasn't read."""
    unread = [claim for claim in claims if not claim.is_size_known]
    coming = [claim for claim in unread if claim.state is ClaimState.COMING]
    leaving = [claim for claim in unread if claim.state is ClaimState.LEAVING]
    if coming and leaving:
        return tr("Not known")  # Either can be the larger one, so there is no bound.
    free_bytes += sum(min(claim.made_up_bytes, claim.size_bytes) for claim in coming)
    if free_bytes < 0:
        return tr("Lacks {size}", size=format_bytes(-free_bytes))
    if coming:
        return f"≤ {format_bytes(free_bytes)}"
    if leaving:
        return f"≥ {format_bytes(max(0, free_bytes - sum(claim.booked_bytes for claim in leaving)))}"
    return format_bytes(free_bytes)


def describe_bar(bar: RoomBar) -> str:
    """Return all that a bar shows besides its blocks, for its tooltip and for screen readers."""
    if bar.capacity_bytes is None:
        return tr("{place}: {why}.", place=bar.name, why=bar.why_unusable or tr("it isn't known how much is free"))
    values = {"place": bar.name, "size": format_bytes(bar.capacity_bytes), "others": describe_others(bar)}
    text = tr("{place} has {size} for VMs. Used by others: {others}.", **values)
    text += " " + tr("Free afterward: {free}.", free=describe_free(bar))
    if bar.excess_bytes:
        text += " " + tr("{size} don't fit.", size=format_bytes(bar.excess_bytes))
    return text


_SENTENCES = {
    ClaimState.STAYS: "{name} has {size} on {place}.",
    ClaimState.COMING: "{name} gets {size} on {place}.",
    ClaimState.LEFT_OUT: "{name} needs {size}, and finds no room on {place}.",
    ClaimState.LEAVING: "{name} frees {size} on {place}.",
}


def describe_claim(claim: Claim, place_name: str) -> str:
    """Return what a block shows, for its tooltip and for screen readers."""
    size = format_bytes(claim.size_bytes) if claim.is_size_known else tr("a size that wasn't read")
    text = tr(_SENTENCES[claim.state], name=claim.name, size=size, place=place_name)
    if claim.growth_bytes:
        text += " " + tr("It can grow to {size}.", size=format_bytes(claim.whole_bytes))
    return text
