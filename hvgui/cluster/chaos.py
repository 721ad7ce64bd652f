"""Random failures: their kinds, how often they happen, and how long they last.

Each failure's kind and time depend only on the seed and the failure's number, so forks, replays and other labs with the
same seed get the same sequence.
"""

from __future__ import annotations

import enum

import msgspec


class FaultKind(enum.Enum):
    """The kinds of random failures."""

    CRASH = "crash"
    """A node fails, and is powered on later."""
    LINK = "link"
    """A node's link to a network fails."""
    PARTITION = "partition"
    """Every network is split in two."""
    HANG = "hang"
    """A Cluster service hangs until the kernel stops the node."""
    HEARTBEATS = "heartbeats"
    """A network loses half of its heartbeats or more."""
    SAN = "san"
    LUN = "lun"
    PATH = "path"
    """A node's path to a SAN breaks."""
    WITNESS = "witness"
    """The server of the file share witness goes down."""
    SERVICE = "service"
    """A cluster service crashes, and Windows starts it again."""


class Chaos(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The settings of random failures."""

    faults_per_hour: float = 0.0
    """On average. 0: no failures."""
    kinds: tuple[FaultKind, ...] = ()
    """The kinds that occur. Empty: all."""
    seed: int = 0
    mended_after_seconds: float = 300.0
    """On average."""
    last_fault: int = 0
    """The number of the most recent failure."""
    since_ns: int = 0
    """When it began."""

    @property
    def all_kinds(self) -> tuple[FaultKind, ...]:
        """Return the kinds of failures that can happen."""
        return self.kinds or tuple(FaultKind)
