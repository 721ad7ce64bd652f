"""What the items of the row Afterward show when they are opened: the sums behind their answers, with and without a job.

A picture never shows more than is known. Where a curve would be a guess, it's a `MissingPicture`, which says why.
"""

import enum

import msgspec

from hvgui.cluster.results.rating import Rating

Point = tuple[float, float]
"""Days from now, and the bytes that are used then."""


class Resource(enum.Enum):
    """What a picture is about."""

    PROCESSORS = "processors"
    MEMORY = "memory"
    STORAGE_LOAD = "storage load"
    SPACE = "space"
    FAILOVER = "failover"


class WeekPicture(msgspec.Struct, frozen=True, gc=False):
    """What the guests want of one node or SAN in a usual week. It begins with the lab's week, at the time 0.

    Memory is in bytes. Processors and storage load are shares of what there is, and can be more than 1.
    """

    resource: Resource
    subject: str
    """The name of the node or the SAN."""
    step_seconds: float
    with_job: tuple[float, ...]
    without_job: tuple[float, ...]
    """Empty: the job creates the subject, or its load without the job isn't known."""
    limit: float
    """For memory, what the node has for VMs."""
    now_seconds: float = 0.0
    """The present moment within the week."""
    with_buffers: tuple[float, ...] = ()
    """For memory: `with_job` and the guests' buffers. A guest can be short because others hold those."""
    is_assumed: bool = False
    """Whether the guests' loads are known, but how they are divided among their disks isn't."""


class SpacePicture(msgspec.Struct, frozen=True, gc=False):
    """How one volume, LUN or drive fills. The curves are straight between their points."""

    subject: str
    full_bytes: float
    """The use at which it's critically full. For a thin volume, its pool may decide that."""
    past: tuple[Point, ...]
    """The readings of its use up to now, the oldest first. Empty: it has no history."""
    with_job: tuple[Point, ...]
    """From the end of the job, which is day 0, until that use or the end of the foreseeable time."""
    without_job: tuple[Point, ...]
    """Empty: the job creates the place."""
    full_days: float | None
    """When the place is critically full with the job. None: not in the foreseeable time."""
    knows_all_growth: bool = True
    """False for a real place without a history. Its curves only have what is known, and may be just one point."""

    @property
    def has_curve(self) -> bool:
        """Whether the picture is more than the present use."""
        return len(self.with_job) > 1 or len(self.past) > 1

    @property
    def resource(self) -> Resource:
        """What the picture is about."""
        return Resource.SPACE


class FailureOutcome(msgspec.Struct, frozen=True, gc=False):
    """What one failure does, in a few words: `4 VMs stay offline`."""

    rating: Rating
    text: str
    explanation: str = ""
    """The whole sentence, for a tooltip."""


class FailureRow(msgspec.Struct, frozen=True, gc=False):
    """The failure of one node or site."""

    subject: str
    """`NODE1`, or `Site North`."""
    without_job: FailureOutcome | None
    """None: the job adds it."""
    with_job: FailureOutcome


class FailoverPicture(msgspec.Struct, frozen=True, gc=False):
    """A row for each node that is up, and then for each site, rack and chassis."""

    rows: tuple[FailureRow, ...]

    @property
    def resource(self) -> Resource:
        """What the picture is about."""
        return Resource.FAILOVER


class MissingPicture(msgspec.Struct, frozen=True, gc=False):
    """Stands in for a picture that would be a guess."""

    resource: Resource
    subject: str
    reason: str
    """One or two sentences: what isn't known, and what settles it."""


MarginPicture = WeekPicture | SpacePicture | FailoverPicture | MissingPicture
