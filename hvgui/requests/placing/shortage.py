"""Says why a VM of several finds no room, with the free room that the targets have before the job."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import format_bytes, format_compared_bytes

_MAX_NAMES = 3


class TargetRoom(NamedTuple):
    """A node or a volume that only lacks room for a VM."""

    name: str
    needed_bytes: int
    free_bytes: int
    """Before the job, as the lists of the window show it."""
    taken_bytes: int = 0
    """What the job's other VMs take of that."""
    takers: Sequence[str] = ()

    @property
    def is_crowded(self) -> bool:
        """Whether the VM would fit without the others."""
        return bool(self.takers) and self.needed_bytes <= self.free_bytes


def closest_miss[Target](rooms: Mapping[Target, TargetRoom]) -> Target:
    """Return the target that explains a shortage best: one that the others have filled, or else the roomiest."""

    def closeness(target: Target) -> tuple[bool, int]:
        room = rooms[target]
        taken_bytes = room.taken_bytes if room.is_crowded else 0
        return room.is_crowded, room.free_bytes - taken_bytes - room.needed_bytes

    return max(rooms, key=closeness)


def shortage_text(room: TargetRoom, vm: str, *, among: str = "", is_growth: bool = False) -> str:
    """Return the sentences on a VM, which its row calls `It`. `among` names its targets if it had several: `node`."""
    free, needed = format_compared_bytes(max(0, room.free_bytes), room.needed_bytes)
    if is_growth:
        needed += " more"
    if room.is_crowded:
        takers = list_names(room.takers, _MAX_NAMES)
        verb = plural(len(room.takers), "takes", "take")
        taken = format_bytes(room.taken_bytes)
        return f"{vm} needs {needed}. {room.name} has {free} free, but {takers} {verb} {taken}."
    if among:
        return f"No {among} has {needed} free. The most is {free}, on {room.name}."
    return f"{vm} needs {needed}, and {room.name} has {free} free."
