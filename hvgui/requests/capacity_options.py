"""Ways to get more capacity: what a user can ask for, and each option with its requests and its result."""

from datetime import date
from typing import Literal

import msgspec

from hvgui.cluster.results.capacity import CapacityResource, CoreLicenses, LimitedBy, NewVmSize, Runway, VmRoom
from hvgui.cluster.results.maintenance_plan import format_minutes
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.core.request import Request

OPTION_HEADINGS = ("Option", "Lasts until", "Limited by", "Room for VMs", "Patch night", "Core licenses")


class ShrinkOption(msgspec.Struct, frozen=True):
    """Give oversized VMs the advised size."""

    vms: tuple[VmId, ...] | None = None
    """None: all of them."""


class MemoryOption(msgspec.Struct, frozen=True):
    """Bring all nodes that have less to this much memory."""

    memory_bytes: int = 0
    """0: the smallest common size that lasts long enough."""


class NodesOption(msgspec.Struct, frozen=True):
    """Add nodes like an existing one. A cluster with sites gets `count` in each site."""

    count: int = 0
    """0: the fewest with which the capacity lasts long enough."""
    like: NodeId | None = None
    """None: the one with the most memory."""


class DrivesOption(msgspec.Struct, frozen=True):
    """Add capacity drives to each node of the pool, like its largest ones."""

    per_node: int = 0
    """0: the fewest with which the capacity lasts long enough."""


class StorageOption(msgspec.Struct, frozen=True):
    """Extend the volumes on a SAN until each of them lasts."""


class ReplacementOption(msgspec.Struct, frozen=True):
    """Replace all nodes with another model."""

    processor: str
    """A key of `PROCESSOR_MODELS`."""
    memory_bytes: int
    sockets: int = 2
    count: int = 0
    """0: the fewest with which the capacity lasts long enough."""


class NewVmsOption(msgspec.Struct, frozen=True):
    """Leave the hardware as it is, and add VMs."""

    count: int
    like: VmId | NewVmSize | None = None
    """None: VMs of the size in which the report counts free room."""
    day: date | None = None
    """None: today."""


OptionWish = ShrinkOption | MemoryOption | NodesOption | DrivesOption | StorageOption | ReplacementOption | NewVmsOption
OptionKind = Literal["as-it-is", "shrink", "memory", "nodes", "drives", "storage", "replacement", "new-vms"]


class CapacityOption(msgspec.Struct, frozen=True):
    """A row of the options: a change, and the cluster after it."""

    kind: OptionKind
    title: str
    """`768 GB of memory in HV01, HV02 and HV03`."""
    wish: OptionWish | None
    """What was asked for. None: the cluster as it is."""
    runway: Runway
    rating: Rating = Rating.UNKNOWN
    """Of the nearest date."""
    limited_by: LimitedBy | None = None
    """What runs out first. None: nothing is known to."""
    room: VmRoom | None = None
    resources: tuple[CapacityResource, ...] = ()
    """The report's resources after the change, with the same kinds and names. The chart draws `line` and `limit`."""
    night_seconds: float | None = None
    """The length of a patch night. None: it stops, wasn't simulated, or facts weren't read. A note says which."""
    licenses: CoreLicenses | None = None
    stages: tuple[tuple[Request, ...], ...] = ()
    """The requests that apply it. A replacement and many new nodes have several stages, which wait for each other."""
    refused: str = ""
    """Why the option isn't possible. It then has no figures."""
    notes: tuple[str, ...] = ()
    full_before: CapacityResource | None = None
    """The volume that is full before `runway` ends, which assumes that VMs are moved between volumes."""
    is_night_assumed: bool = False
    """Whether `night_seconds` rests on a stand-in."""
    are_cores_assumed: bool = False
    """Whether `licenses` does."""
    is_night_pending: bool = False
    """Whether the option's patch night is still to be simulated."""
    is_untried: bool = False
    """Whether the option's size and all its figures are still to be found too."""
    night_scope: str = ""
    """`2 of 3 nodes`, if its patch night leaves some out, such as one that is down."""

    @property
    def nearest(self) -> Runway:
        """Return the first date on which anything runs out."""
        return self.runway if self.full_before is None else self.full_before.runway

    @property
    def _limit_text(self) -> str:
        """Return `Memory`, or `Volume1, then memory (May 2028)`."""
        limit, volume = self.limited_by, self.full_before
        if volume is None:
            return "" if limit is None else limit.title
        if limit is None or self.runway.until is None:
            return volume.label
        later = {LimitedBy.STORAGE: "all storage", LimitedBy.CPU: limit.title}.get(limit, limit.value)
        return f"{volume.label}, then {later} ({self.runway.text})"

    @property
    def _room_text(self) -> str:
        """Return how many more VMs fit, or `0` and the reason if only an obstacle keeps them out."""
        room = self.room
        if room is None:
            return ""
        if room.is_known and room.obstacles and room.vms_once_fixed:
            return marked(f"0 ({room.limit_text})", room.is_assumed)
        return room.count_text

    @property
    def cells(self) -> tuple[str, ...]:
        """Return the option's texts under `OPTION_HEADINGS`."""
        if self.refused:
            return (self.title, "Not possible", "", "", "", "")
        seconds = self.night_seconds
        night = "Unknown" if seconds is None else marked(format_minutes(seconds), self.is_night_assumed)
        if self.night_scope:
            night += f" for {self.night_scope}"
        return (
            self.title,
            self.nearest.text,
            self._limit_text,
            self._room_text,
            night,
            "" if self.licenses is None else marked(f"{self.licenses.datacenter:,}", self.are_cores_assumed),
        )

    @property
    def requests(self) -> tuple[Request, ...]:
        """Return the requests of all stages."""
        return tuple(request for stage in self.stages for request in stage)
