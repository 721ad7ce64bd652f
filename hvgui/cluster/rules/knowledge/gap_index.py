"""Finds the gap on one topic for one object, in a time that doesn't grow with the cluster. `facts.py` asks it."""

from collections.abc import Iterator
from typing import NamedTuple, TypeGuard

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.network import Link
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Source
from hvgui.cluster.records.storage import VirtualDisk, Volume
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.gap_topics import (
    CONDITIONS,
    DOUBTS_ABOUT_FAULTS,
    TOLD_BY_CLUSTER,
    TOLD_BY_TABLES,
    TOPICS,
    GapScope,
)
from hvgui.cluster.rules.knowledge.gaps import DERIVED_TOPICS, derived_gaps, open_part
from hvgui.cluster.rules.knowledge.sources import is_made_in_lab, origin_of
from hvgui.cluster.rules.storage.base_images import needed_files
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId

_SOURCE_OF_CAUSE = {
    GapCause.FAILED: Source.FAILED,
    GapCause.MISSING: Source.FAILED,
    GapCause.UNCLEAR: Source.FAILED,
    GapCause.PENDING: Source.FAILED,
    GapCause.UNANSWERED: Source.UNANSWERED,
    GapCause.NOT_ASKED: Source.NOT_ASKED,
}
_WORST_FIRST = (Source.FAILED, Source.UNANSWERED, Source.NOT_ASKED)
_WIDER = frozenset((Topic.SETUP, Topic.VOLUMES, Topic.NETWORKS, Topic.NODE, Topic.VM_DISKS))
"""The topics whose gaps can stand for others: see `_stands_for`."""
_NOT_COPIED_BY_CLONES = (
    *(Topic.VM_STATES, Topic.VM_CONDITIONS, Topic.VM_OPERATIONS, Topic.GUEST_HEARTBEATS, Topic.LOADS),
    *(Topic.ROLES, Topic.ROLE_STATES, Topic.VM_FOLDERS, Topic.CHECKPOINTS, Topic.BACKUPS, Topic.REPLICATION),
    Topic.ADAPTER_CONNECTIONS,
)


class _IndexedGap(NamedTuple):
    """A gap with its objects as sets."""

    gap: FactGap
    nodes: frozenset[NodeId]
    vms: frozenset[VmId]
    volumes: frozenset[VolumeId]

    @property
    def is_whole(self) -> bool:
        """Return whether the gap names no objects, and so concerns all."""
        return not (self.nodes or self.vms or self.volumes)


class _GapIndex:
    """The recorded gaps that can leave each topic unknown, the worst first."""

    def __init__(self, cluster: Cluster) -> None:
        self.sources = cluster.sources
        gaps = cluster.gaps.gaps
        self._entries = [_entry(gap) for gap in sorted(gaps, key=_rank)]
        self.has_failure = any(gap.cause is not GapCause.NOT_ASKED for gap in gaps)
        self._by_topic: dict[Topic, list[_IndexedGap]] = {}

    def entries(self, topic: Topic) -> list[_IndexedGap]:
        """Return the gaps of a topic, and the wider ones that stand for it."""
        if topic not in self._by_topic:
            related = (entry for entry in self._entries if entry.gap.topic is topic or entry.gap.topic in _WIDER)
            self._by_topic[topic] = [entry for entry in related if _stands_for(entry.gap, topic)]
        return self._by_topic[topic]


def topic_source(cluster: Cluster, topic: Topic, record: object) -> Source:
    """Return the source of a topic for an object."""
    gap = open_gap_of(cluster, topic, record)
    if gap is not None:
        return _SOURCE_OF_CAUSE[gap.cause]
    if not is_imported(cluster):
        return Source.ENTERED
    if _is_of_vm(record, topic) and (record.cloned_from is not None or is_made_in_lab(cluster, record)):
        return Source.ENTERED
    # A recorded gap that is no longer open was closed in the lab.
    was_open = any(_parts_for(cluster, entry, topic, record) for entry in _index(cluster).entries(topic))
    return Source.ENTERED if was_open else Source.READ


def open_gap_of(cluster: Cluster, topic: Topic, record: object) -> FactGap | None:
    """Return the worst open gap that leaves a topic unknown for an object."""
    gaps = list(_open_gaps_of(cluster, topic, record))
    return min(gaps, key=_rank) if gaps else None


def is_missed_on_its_own(cluster: Cluster, topic: Topic) -> bool:
    """Return whether a topic is unknown anywhere for another reason than that a node or a new VM wasn't read at all."""
    return any(gap.topic in (topic, Topic.SETUP) for gap in _open_gaps_of(cluster, topic, None))


def may_lack_facts(cluster: Cluster) -> bool:
    """Return whether a fact that should have been read may be unknown. If not, asking for each one can be skipped."""
    return _index(cluster).has_failure or any(derived_gaps(cluster, Topic.VM_MEMORY))


def possible_gaps(cluster: Cluster, topic: Topic) -> list[FactGap]:
    """Return the gaps from which `open_gap_of` selects, so that a caller with many objects needn't ask for each."""
    gaps = [entry.gap for entry in _index(cluster).entries(topic)]
    if topic in DERIVED_TOPICS:
        gaps += derived_gaps(cluster, topic)
    return gaps


def _open_gaps_of(cluster: Cluster, topic: Topic, record: object) -> Iterator[FactGap]:
    if topic in DERIVED_TOPICS:
        for entry in _derived_entries(cluster, topic):
            yield from _parts_for(cluster, entry, topic, record)
    entries = _index(cluster).entries(topic)
    if entries and _is_of_vm(record, topic):
        if record.cloned_from is not None and topic not in _NOT_COPIED_BY_CLONES:
            record = replace(record, id=record.cloned_from)
        elif record.cloned_from is not None or is_made_in_lab(cluster, record):
            return
    for entry in entries:
        for part in _parts_for(cluster, entry, topic, record):
            if _is_open(cluster, part, topic):
                yield entry.gap if entry.is_whole else part
                break


def _index(cluster: Cluster) -> _GapIndex:
    index: _GapIndex | None = cluster.remembered.get(_index)
    if index is None or index.sources is not cluster.sources:
        index = cluster.remembered[_index] = _GapIndex(cluster)
    return index


def _derived_entries(cluster: Cluster, topic: Topic) -> Iterator[_IndexedGap]:
    """Yield the gaps that follow from the cluster as it is. Their sets are kept for as long as the gaps are."""
    for number, gap in enumerate(derived_gaps(cluster, topic)):
        key = (_derived_entries, topic, number)
        entry: _IndexedGap | None = cluster.remembered.get(key)
        if entry is None or entry.gap is not gap:
            entry = cluster.remembered[key] = _entry(gap)
        yield entry


def _entry(gap: FactGap) -> _IndexedGap:
    return _IndexedGap(gap, frozenset(gap.nodes), frozenset(gap.vms), frozenset(gap.volumes))


def _rank(gap: FactGap) -> int:
    return _WORST_FIRST.index(_SOURCE_OF_CAUSE[gap.cause])


def _is_of_vm(record: object, topic: Topic) -> TypeGuard[VirtualMachine]:
    """Return whether the question is about a VM itself, and not about its node or its volumes."""
    return isinstance(record, VirtualMachine) and (topic is Topic.NODE or TOPICS[topic].about is GapScope.VMS)


def _stands_for(gap: FactGap, topic: Topic) -> bool:
    """Return whether a gap is of this topic, or of a wider one that includes it."""
    if gap.topic is topic or topic in DOUBTS_ABOUT_FAULTS:
        return gap.topic is topic
    about = TOPICS[topic].about
    if gap.topic is Topic.SETUP:
        return topic not in TOLD_BY_TABLES and (about is GapScope.VMS or topic in CONDITIONS)
    if gap.topic is Topic.VOLUMES:
        return about is GapScope.VOLUMES
    if gap.topic is Topic.NETWORKS or topic in TOLD_BY_CLUSTER:
        return topic is Topic.NETWORK_STATES
    if gap.topic is Topic.NODE:
        return about is GapScope.NODES or (about is GapScope.VMS and bool(gap.vms))
    # A poll has found these VMs, and no full reading has got to them yet.
    is_of_new_vms = gap.topic is Topic.VM_DISKS and gap.cause is GapCause.UNANSWERED
    return is_of_new_vms and about is GapScope.VMS


def _parts_for(cluster: Cluster, entry: _IndexedGap, topic: Topic, record: object) -> list[FactGap]:
    """Return the gap as far as it concerns an object, whether it's still open or not."""
    gap = entry.gap
    about = TOPICS[topic].about
    if _is_of_vm(record, topic) and (about is GapScope.VMS or entry.vms):
        # If such a gap has nodes, they are the reason why the VM wasn't read.
        is_concerned = entry.is_whole or record.id in entry.vms
        return [replace(gap, vms=(record.id,))] if is_concerned else []
    if isinstance(record, Node) and about is GapScope.VMS and not entry.is_whole:
        return [replace(gap, vms=(vm,)) for vm in cluster.vms_on(record.id) if vm in entry.vms]
    volumes = _volumes_of(cluster, record)
    if volumes is not None and (about is GapScope.VOLUMES or entry.volumes):
        concerned = (volume for volume in volumes if not entry.volumes or volume in entry.volumes)
        return [replace(gap, volumes=(volume,)) for volume in concerned]
    node = _node_of(record)
    if node is not None and (about is GapScope.NODES or entry.nodes):
        is_concerned = entry.is_whole or node in entry.nodes
        return [replace(gap, nodes=(node,), vms=())] if is_concerned else []
    return [gap]


def _volumes_of(cluster: Cluster, record: object) -> list[VolumeId] | None:
    """Return the volumes that an object is or uses. None: it's of another kind."""
    if isinstance(record, Volume):
        return [record.id]
    if isinstance(record, VirtualDisk):
        return [] if record.volume is None else [record.volume]
    if isinstance(record, VirtualMachine):
        return [disk.volume for disk in needed_files(cluster, record) if disk.volume is not None]
    return None


def _node_of(record: object) -> NodeId | None:
    if isinstance(record, Node):
        return record.id
    if isinstance(record, VirtualMachine):
        return record.owner
    if isinstance(record, Link):
        return record.node
    return None


def _is_open(cluster: Cluster, part: FactGap, topic: Topic) -> bool:
    """Return whether a gap still leaves a topic unknown. One fact of a wider gap may have been read or entered."""
    if part.topic is topic:
        return open_part(cluster, part) is not None
    about = TOPICS[topic].about
    if about is GapScope.VMS and part.vms:
        part = replace(part, nodes=())
    what = TOPICS[topic].entered_as
    if about is GapScope.NODES and what is not None and part.cause is not GapCause.UNANSWERED:
        origins = (origin_of(cluster, what, cluster.nodes[node]) for node in part.nodes if node in cluster.nodes)
        if part.nodes and all(origin is not None and origin.source is Source.READ for origin in origins):
            return False
    return open_part(cluster, replace(part, topic=topic)) is not None
