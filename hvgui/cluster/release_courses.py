"""One mishap on each release of Windows Server, and what the clients of virtual machines notice of it."""

from __future__ import annotations

import enum

import msgspec

from hvgui.cluster.ids import NodeId


class Mishap(enum.Enum):
    """What happens to a cluster."""

    NODE_FAILS = "node fails"
    NODE_CUT_OFF = "node is cut off"
    """The node is cut off from all cluster networks for a minute."""
    STORAGE_FAILS = "storage fails"
    """All storage fails for 90 seconds."""
    NODE_DRAINED = "node is drained"


class MishapQuestion(msgspec.Struct, frozen=True):
    """What happens, and to which node."""

    mishap: Mishap
    node: NodeId


class Interruptions(msgspec.Struct, frozen=True):
    """What happened to the VMs that were running at the start. Times are accurate to a second."""

    count: int
    """The number of VMs that were down for more than a second."""
    longest_seconds: float
    still_down: tuple[str, ...]
    """The names of the VMs that aren't running at the end."""


class ReleaseCourse(msgspec.Struct, frozen=True):
    """The result on one release."""

    release: str
    """The display name of the release."""
    interruptions: Interruptions
