"""The count of how many more VMs fit, as 0.1 to 0.3 returned it. Today's count is that of `RoomCounter`."""

from __future__ import annotations

import enum
from typing import Any, NamedTuple

from hvgui.compatibility.old_calls import now

MEDIUM = int(now("cluster.records.vms:Priority").MEDIUM)


class Scarce(enum.Enum):
    """The resource that runs out first."""

    MEMORY = "memory"
    PROCESSORS = "virtual processors"
    PLACES = "the maximum number of running VMs"
    CLUSTER = "the maximum number of VMs in the cluster"
    CPU = "processor time"
    STORAGE = "storage"


_SCARCE = {"MEMORY": Scarce.MEMORY, "VCPUS": Scarce.PROCESSORS, "CPU": Scarce.CPU, "STORAGE": Scarce.STORAGE}
"""By the name of today's `LimitedBy`."""


class Headroom(NamedTuple):
    """How many more VMs fit, and what prevents another one."""

    in_all: int
    covered: int
    """How many fit while keeping N-1 capacity for every node. 0 if a node already lacks it."""
    ends: dict[Scarce, int]
    """Nodes by the resource that prevents one more VM (CLUSTER: all nodes).

    Empty if no node accepts VMs, or at MOST.
    """
    uncovered: int | None
    """The node that would lose N-1 capacity with one VM more than `covered`. None if that isn't the limiting factor."""
    is_covered_now: bool


def more_like(cluster: Any, vm: int) -> Headroom:
    """Return how many more VMs like this one fit."""
    counter = now("requests.verdicts.vm_room:RoomCounter")(cluster)
    spare = now("requests.failover_rules.n_minus_1:SpareCapacity")(cluster)
    room = counter.room_for(vm)
    up = (node.id for node in cluster.up_nodes)
    uncovered = next((node for node in up if not spare.has_room_without(node)), None)
    is_at_maximum = len(cluster.vms) + room.in_all >= cluster.profile.limits.vms
    other = Scarce.CLUSTER if is_at_maximum else Scarce.PLACES
    ends = {_SCARCE.get(room.limit_in_all.name, other): len(spare.hosts)} if spare.hosts else {}
    if uncovered is not None:
        return Headroom(room.in_all, 0, ends, uncovered, is_covered_now=False)
    first = counter.cases[0].nodes[0] if counter.cases and room.vms < room.in_all else None
    return Headroom(room.in_all, room.vms, ends, first, is_covered_now=True)
