"""The draft of a simulated failure: the contents of its form, as requests."""

from dataclasses import dataclass

from hvgui.cluster.records.storage_pool import DriveKey
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.features.failures.modes import DRIVE, HEARTBEATS, POWER, RANDOM, FailureMode, Subject
from hvgui.gui.model.objects import Kind
from hvgui.lab.drafts.draft import Draft
from hvgui.requests.core.request import Request

SIDE_LETTERS = "ABCD"


@dataclass(frozen=True, kw_only=True)
class FailureDraft(Draft):
    """What the failure form asks for: the failures, and then their planned repairs."""

    mode: FailureMode = POWER
    subject: Subject = ()
    name: str = ""
    """The name of the subject, such as `HOST1 and HOST2`."""
    failures: tuple[Request, ...] = ()
    sides: tuple[tuple[NodeId, ...], ...] = ()
    """For a partition: the nodes on each side. A side may be empty."""
    back_after_seconds: float | None = None
    meaning: str = ""
    """A sentence on the odds of a failure that strikes at random."""

    @property
    def drives(self) -> tuple[DriveKey, ...]:
        """The drives that fail, if nothing else does."""
        if self.mode is not DRIVE or any(ref.kind is not Kind.DRIVE for ref in self.subject):
            return ()
        return tuple(ref.drive for ref in self.subject)

    @property
    def is_lasting(self) -> bool:
        """Whether the failure can cause new outages for as long as it's on."""
        return self.mode in (HEARTBEATS, RANDOM)
