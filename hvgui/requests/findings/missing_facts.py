"""Finds the gaps of an imported cluster that concern what some checks need, each cut down to their objects."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.gap_index import open_gap_of, possible_gaps
from hvgui.cluster.rules.knowledge.gap_topics import TOPICS, GapScope
from hvgui.cluster.rules.knowledge.gaps import doubt_on_free_memory
from hvgui.cluster.rules.live_migration import LIVE_WORKGROUPS_FROM
from hvgui.cluster.rules.storage.base_images import needed_files
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.core.needs import Needs

_OF_ANY_FACT = (Topic.UNKNOWN_QUERY, Topic.SETUP)
"""Such a gap may hide whatever a check needs."""
_CLUSTER = -2
"""Stands for the cluster among the IDs of objects. A VM that is only planned has -1."""

_CHECKED_ANYWAY = (
    (Topic.PROCESSOR_MODELS, GapCause.UNCLEAR),  # The names were read, and `processor_problems` compares them.
    (Topic.NODES, GapCause.MISSING),  # The list lacks another node than those of the request.
)

_ONLY_FOR_VMS_WITH: dict[Topic, Callable[[VirtualMachine], object]] = {
    Topic.SWITCHES: lambda vm: vm.adapters,
    Topic.ADAPTER_STATES: lambda vm: vm.adapters,
    Topic.NODE_DEVICES: lambda vm: vm.devices,
    Topic.TPM_CERTIFICATES: lambda vm: vm.tpm_guardians,
    Topic.VIRTUAL_SANS: lambda vm: vm.virtual_sans,
    Topic.ISO_FILES: lambda vm: vm.discs,
    Topic.REPLICA_CERTIFICATES: lambda vm: vm.protection.replication,
    Topic.CHECKPOINT_EVENTS: lambda vm: vm.has_checkpoint_file,
    Topic.CLUSTER_DISKS: lambda vm: any(disk.volume is None for disk in vm.disks),
}
"""What was read of other VMs settles that these facts don't matter to them."""


GapFilter = Callable[[FactGap], bool]
_Key = tuple[Topic, GapCause]


class MissingFact(NamedTuple):
    """A gap, and the codes of the problems that can't be told because of it."""

    gap: FactGap
    codes: frozenset[str]


def is_deciding(gap: FactGap) -> bool:
    """Return whether a gap makes the answers that need it unknown. Otherwise, they only count it as not checked."""
    if gap.topic is Topic.SETUP:
        return False  # A table is never asked for more than its VMs.
    if gap.topic is Topic.SWITCHES and gap.cause is GapCause.MISSING:
        return False  # `assumed_switch_warnings` tells the VMs that depend on it.
    return gap.cause is not GapCause.NOT_ASKED


def missing_facts(cluster: Cluster, all_needs: Iterable[Needs], is_wanted: GapFilter) -> list[MissingFact]:
    """Return one entry for each topic and cause of the gaps that these checks meet. An unread node comes first."""
    search = _MissingFactSearch(cluster, is_wanted)
    for needs in all_needs:
        search.add(needs)
    found = list(search.found())
    of_nodes = [missing for missing in found if missing.gap.topic is Topic.NODE]
    if not of_nodes:
        return found
    # The VMs of an unread node also note that their memory is assumed, which has the same cause.
    unreported = {vm for gap in possible_gaps(cluster, Topic.NODE) for vm in gap.vms}
    others = (missing for missing in found if missing.gap.topic is not Topic.NODE)
    return of_nodes + [missing for missing in others if not _is_memory_of(missing.gap, unreported)]


def _is_memory_of(gap: FactGap, vms: set[VmId]) -> bool:
    return gap.topic is Topic.VM_MEMORY and vms.issuperset(gap.vms)


class _MissingFactSearch:
    """Collects the parts of gaps. Most objects are needed several times, and are only asked about once."""

    def __init__(self, cluster: Cluster, is_wanted: GapFilter) -> None:
        self._cluster = cluster
        self._is_wanted = is_wanted
        self._answers: dict[tuple[Topic, int], FactGap | None] = {}
        self._parts: dict[_Key, dict[int, FactGap]] = {}
        self._codes: dict[_Key, set[str]] = {}

    def add(self, needs: Needs) -> None:
        """Look for the gaps that some checks meet."""
        for topic in _OF_ANY_FACT:
            for gap in self._gaps_of(topic, needs):
                self._note(gap, (code for codes in needs.facts.values() for code in codes))
        for topic, codes in needs.facts.items():
            for gap in self._gaps_of(topic, needs):
                self._note(gap, codes)
        if Topic.NODE_MEMORY in needs.facts:
            for node in _nodes_of(needs):
                doubt = doubt_on_free_memory(self._cluster, node)
                if doubt is not None and self._is_wanted(doubt):
                    self._note(doubt, needs.facts[Topic.NODE_MEMORY])

    def found(self) -> Iterator[MissingFact]:
        """Yield the gaps, each with the objects that were asked about."""
        for key, by_identity in self._parts.items():
            parts = list(by_identity.values())
            gap = replace(
                parts[0],
                nodes=tuple(dict.fromkeys(node for part in parts for node in part.nodes)),
                vms=tuple(dict.fromkeys(vm for part in parts for vm in part.vms)),
                volumes=tuple(dict.fromkeys(volume for part in parts for volume in part.volumes)),
            )
            yield MissingFact(gap, frozenset(self._codes[key]))

    def _note(self, gap: FactGap, codes: Iterable[str]) -> None:
        key = (gap.topic, gap.cause)
        self._parts.setdefault(key, {})[id(gap)] = gap
        self._codes.setdefault(key, set()).update(codes)

    def _gaps_of(self, topic: Topic, needs: Needs) -> Iterator[FactGap]:
        cluster = self._cluster
        possible = possible_gaps(cluster, topic)
        candidates = [gap for gap in possible if self._counts(gap)]
        if not candidates or not _matters(cluster, topic, needs):
            return
        asked = Topic.NODE if _only_lacks_nodes(topic, possible) else topic
        for number, record in _records_for(cluster, topic, needs, candidates):
            if (asked, number) not in self._answers:
                self._answers[asked, number] = open_gap_of(cluster, topic, record)
            gap = self._answers[asked, number]
            if gap is None or not self._counts(gap) or _fits_either_way(gap, record, needs.vms):
                continue
            yield gap
            # There can be thousands of VMs, and another one would add nothing to such a gap.
            is_whole = not (gap.nodes or gap.vms or gap.volumes)
            if is_whole or (gap.topic is Topic.NODE and isinstance(record, VirtualMachine)):
                return

    def _counts(self, gap: FactGap) -> bool:
        return self._is_wanted(gap) and (gap.topic, gap.cause) not in _CHECKED_ANYWAY


def _only_lacks_nodes(topic: Topic, gaps: Sequence[FactGap]) -> bool:
    """Return whether a fact is missing for just the nodes that weren't read. Dozens of facts then share one answer."""
    rules = TOPICS[topic]
    return rules.about is GapScope.NODES and not rules.entry and all(gap.topic is Topic.NODE for gap in gaps)


def _fits_either_way(gap: FactGap, record: object, vms: Sequence[VirtualMachine]) -> bool:
    """Return whether a node reports two numbers of processors, and one socket's cores are enough for these VMs."""
    if gap.topic is not Topic.NODE_PROCESSORS or gap.cause is not GapCause.UNCLEAR or not isinstance(record, Node):
        return False
    return all(vm.vcpus <= record.processor.cores_per_socket for vm in vms)


def _matters(cluster: Cluster, topic: Topic, needs: Needs) -> bool:
    if topic is Topic.CLUSTER_DISKS and not needs.vms:
        return False
    if topic in _ONLY_FOR_VMS_WITH and needs.vms:
        return any(map(_ONLY_FOR_VMS_WITH[topic], needs.vms))
    if topic is Topic.WITNESS_STATE and "witness-failed" not in needs.facts[topic]:
        # The other checks only ask which server has the share.
        return cluster.quorum.model is QuorumModel.NODE_AND_SHARE and not cluster.quorum.witness_share
    if topic is Topic.WORKGROUPS:
        return cluster.profile.functional_level < LIVE_WORKGROUPS_FROM
    if topic is Topic.VOLUME_ACCESS:
        return any(not volume.share for volume in _volumes_of(cluster, needs))
    return True


def _records_for(
    cluster: Cluster, topic: Topic, needs: Needs, candidates: Sequence[FactGap]
) -> Iterator[tuple[int, object]]:
    """Yield the objects to ask about a topic, each with its ID. None stands for the cluster."""
    about = TOPICS[topic].about
    if about is GapScope.VMS:
        yield from ((vm.id, vm) for vm in _vms_in(candidates, needs.vms))
    elif about is GapScope.NODES:
        nodes = (cluster.nodes[node] for node in _nodes_in(candidates, _nodes_of(needs)))
        # Among several nodes, one that is down and empty takes no part.
        present = (node for node in nodes if len(needs.nodes) < 2 or node.is_up or cluster.vms_on(node.id))
        yield from ((node.id, node) for node in present)
    elif about is GapScope.VOLUMES or any(gap.volumes for gap in candidates):
        yield from _volumes_for(cluster, topic, needs, candidates)
    elif any(gap.nodes for gap in candidates):
        yield from ((node, cluster.nodes[node]) for node in _nodes_of(needs))
    else:
        yield _CLUSTER, None


def _nodes_in(gaps: Sequence[FactGap], nodes: Iterable[NodeId]) -> Iterable[NodeId]:
    if not all(gap.nodes for gap in gaps):
        return nodes
    listed = {node for gap in gaps for node in gap.nodes}
    return (node for node in nodes if node in listed)


def _vms_in(gaps: Sequence[FactGap], vms: Sequence[VirtualMachine]) -> Iterable[VirtualMachine]:
    if len(vms) < 2 or not all(gap.vms for gap in gaps):
        return vms
    listed = {vm for gap in gaps for vm in gap.vms}
    return (vm for vm in vms if vm.id in listed or vm.cloned_from in listed)


def _volumes_for(
    cluster: Cluster, topic: Topic, needs: Needs, candidates: Sequence[FactGap]
) -> Iterator[tuple[int, object]]:
    listed = {volume for gap in candidates for volume in gap.volumes}
    for volume in _volumes_of(cluster, needs):
        # A failed query for all volumes says nothing about shares, which have their own.
        if volume.id in listed or not volume.share:
            yield volume.id, volume
    # What looks like a local path may be on a volume that wasn't listed.
    if topic is Topic.VOLUMES and not listed and any(disk.volume is None for vm in needs.vms for disk in vm.disks):
        yield _CLUSTER, None


def _nodes_of(needs: Needs) -> Iterable[NodeId]:
    return needs.nodes or dict.fromkeys(vm.owner for vm in needs.vms)


def _volumes_of(cluster: Cluster, needs: Needs) -> list[Volume]:
    of_disks = (disk.volume for vm in needs.vms for disk in needed_files(cluster, vm))
    numbers = dict.fromkeys((*needs.volumes, *of_disks))
    return [cluster.volumes[number] for number in numbers if number is not None and number in cluster.volumes]
