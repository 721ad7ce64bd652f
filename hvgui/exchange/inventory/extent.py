"""How much of a cluster a reading has asked for."""

from __future__ import annotations

import msgspec


class ReadingExtent(msgspec.Struct, frozen=True):
    """The parts that a reading has asked for, if that isn't everything. It says nothing about any other."""

    cluster: bool = False
    """All that the cluster itself tells: nodes, roles, quorum, storage and networks."""
    nodes: tuple[str, ...] = ()
    """The hardware of these nodes, and all their VMs."""
    vms: tuple[str, ...] = ()
    """Single VMs by their IDs in lower case, each with its role if the reading has that."""
