"""Finds what a newer import knows and a lab doesn't. That's no change of the cluster, but a reason for a new lab."""

from collections.abc import Iterator
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.facts import fact_name, source_of

_Record = Node | VirtualMachine | Volume


class ClosedGap(NamedTuple):
    """A fact that is now known, with the names of its objects."""

    fact: str
    names: tuple[str, ...]


def closed_gaps(lab: Cluster, newer: Cluster) -> tuple[ClosedGap, ...]:
    """Return the facts that the import of a lab has missed, and that a newer one has read."""
    records: tuple[_Record, ...] = (*newer.nodes.values(), *newer.vms.values(), *newer.volumes.values())
    by_name = {(type(record), record.name.casefold()): record for record in records}
    names: dict[Topic, set[str]] = {}
    for gap in lab.gaps.gaps:
        is_whole = not (gap.nodes or gap.vms or gap.volumes)
        if is_whole and source_of(newer, gap.topic).is_known:
            names.setdefault(gap.topic, set()).add(newer.name)
        for old in _records_of(lab, gap):
            new = by_name.get((type(old), old.name.casefold()))
            if new is not None and source_of(newer, gap.topic, new).is_known:
                names.setdefault(gap.topic, set()).add(new.name)
    return tuple(ClosedGap(fact_name(topic), tuple(sorted(found))) for topic, found in names.items())


def _records_of(lab: Cluster, gap: FactGap) -> Iterator[_Record]:
    """Yield the objects of a gap that the lab still has. Beside VMs or volumes, its nodes are only the reason."""
    yield from (lab.vms[vm] for vm in gap.vms if vm in lab.vms)
    yield from (lab.volumes[volume] for volume in gap.volumes if volume in lab.volumes)
    if gap.topic is Topic.NODE or not (gap.vms or gap.volumes):
        yield from (lab.nodes[node] for node in gap.nodes if node in lab.nodes)
