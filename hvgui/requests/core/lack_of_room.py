"""The refusals for lack of memory or space. They keep the figures of their check, so that a picture can show those."""

from msgspec.structs import replace

from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_compared_bytes
from hvgui.requests.core.problems import Problem


class LackOfRoom(Problem, frozen=True, kw_only=True):
    """More is needed than is free."""

    needed_bytes: int
    free_bytes: int
    """Without what has to stay free. Below 0, even that is taken."""

    @property
    def missing_bytes(self) -> int:
        """How much has to become free."""
        return self.needed_bytes - self.free_bytes


class LackOfMemory(LackOfRoom, frozen=True, kw_only=True):
    """A node has too little memory."""

    node: NodeId


class LackOfSpace(LackOfRoom, frozen=True, kw_only=True):
    """A volume, a LUN or a drive has too little space."""

    place: StoragePlace

    def as_part_of(self, needed_bytes: int, free_bytes: int) -> LackOfSpace:
        """Return the refusal of a job that writes more than the request that was the first not to fit."""
        if needed_bytes - free_bytes <= 0:
            return self
        free, needed = format_compared_bytes(max(0, free_bytes), needed_bytes)
        text = f"It has {free} of free space, and the files need {needed}."
        return replace(self, message=text, needed_bytes=needed_bytes, free_bytes=free_bytes)
