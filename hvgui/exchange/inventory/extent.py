"""The extent of a partial reading: which parts of the cluster the collector was asked for."""

import msgspec


class ReadingExtent(msgspec.Struct, frozen=True):
    """The parts that a reading has asked for. What is missing outside of these wasn't removed, only not read."""

    cluster: bool = False
    """Whether the reading has asked for what the cluster itself reports: nodes, roles, quorum, storage and networks."""
    nodes: tuple[str, ...] = ()
    """The hardware of these nodes, and all their VMs."""
    vms: tuple[str, ...] = ()
    """Single VMs by their IDs in lower case, each with its role if the reading has that."""
