"""Comparisons of the same minute under two conditions: a node with and without SLAT, or a guest with and without
integration services."""

from __future__ import annotations

import enum

import msgspec

from hvgui.cluster.ids import NodeId, VmId


class SideSubject(enum.Enum):
    """What is compared."""

    SLAT = "second level address translation"
    DRIVERS = "drivers for VMBus"


class SideQuestion(msgspec.Struct, frozen=True):
    """A comparison to make, with the load for it."""

    subject: SideSubject
    node: NodeId
    vm: VmId | None = None
    """The guest whose drivers are compared."""
    is_busy: bool = True
    """Whether the guests get enough load to show the difference. False: they keep their current load."""


class SideFigures(msgspec.Struct, frozen=True):
    """Average values of one side of the comparison."""

    host_share: float
    """Busy part of the node's processors, 0..1."""
    overhead_share: float
    """Part of them that translating addresses and emulating devices takes."""
    guest_share: float
    """The share of their processor demand that the node's guests get."""
    shadow_bytes: float
    """Memory of the node that shadow page tables take."""
    vm_iops: float = 0.0
    vm_network_bytes_per_second: float = 0.0


class SideBySide(msgspec.Struct, frozen=True):
    """The result for both sides."""

    has: SideFigures
    lacks: SideFigures
