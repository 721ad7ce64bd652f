"""Reads and writes the marks `IsLastKnown` and `LastRead`, which a merge puts on entries that it has kept."""

from collections.abc import Iterator, Mapping

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, FactGaps, GapCause, LastKnown, Topic
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.rules.knowledge.last_known import last_known_sentence
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.powershell_json import LONGEST_NOTE, PsObject, Value
from hvgui.exchange.inventory.format.properties import failed_queries
from hvgui.exchange.inventory.gaps_and_faults.parts import ImportedParts

LAST_READ = "LastRead"
IS_LAST_KNOWN = "IsLastKnown"
WHY_NOT_READ = "WhyNotRead"


def with_last_known(gaps: FactGaps, cluster: Cluster, parts: ImportedParts, findings: Findings) -> FactGaps:
    """Return `gaps` with a list of what was kept from an earlier inventory, and note each entry in `findings`.

    A kept node that isn't down may still be running, so it's also reported as unanswered, unless it has a gap already.
    """
    kept = (*_last_known_nodes(parts), *_last_known_vms(parts), *_last_known_queries(cluster, parts))
    for part in kept:
        findings.note("last known", last_known_sentence(cluster, part))
    unread_nodes = {node for part in kept if part.topic is Topic.NODE for node in part.nodes}
    unread_nodes.difference_update(node for gap in gaps.gaps if gap.topic is Topic.NODE for node in gap.nodes)
    silent_nodes = tuple(node for node in sorted(unread_nodes) if cluster.nodes[node].state is not NodeState.DOWN)
    if silent_nodes:
        reasons = (parts.quiet_hosts[node].text(WHY_NOT_READ) for node in silent_nodes)
        gap = FactGap(Topic.NODE, GapCause.UNANSWERED, silent_nodes, notes=tuple(filter(None, reasons)))
        gaps = replace(gaps, gaps=(gap, *gaps.gaps))
    return replace(gaps, last_known=kept)


def last_known_marks(gaps: FactGaps, topic: Topic) -> Mapping[int, dict[str, Value]]:
    """Return the properties that mark the last known nodes, or VMs, by their IDs."""
    kept = (part for part in gaps.last_known if part.topic is topic)
    return {
        object_id: {IS_LAST_KNOWN: True, LAST_READ: part.read_at}
        for part in kept
        for object_id in part.nodes or part.vms
    }


def _read_at(entry: PsObject, parts: ImportedParts) -> str:
    collected = parts.measured.collected
    moment = entry.moment(LAST_READ) or collected
    if moment is None or collected is None:
        return ""
    try:
        return moment.astimezone(collected.tzinfo).isoformat(timespec="seconds")
    except OverflowError:
        return ""


def _last_known_nodes(parts: ImportedParts) -> Iterator[LastKnown]:
    for node, host in parts.quiet_hosts.items():
        if host.flag(IS_LAST_KNOWN):
            yield LastKnown(Topic.NODE, _read_at(host, parts), nodes=(NodeId(node),))


def _last_known_vms(parts: ImportedParts) -> Iterator[LastKnown]:
    by_time: dict[str, list[VmId]] = {}
    for vm, entry in parts.vms.listed.items():
        if entry.flag(IS_LAST_KNOWN):
            by_time.setdefault(_read_at(entry, parts), []).append(vm)
    for read_at, vms in by_time.items():
        yield LastKnown(Topic.VMS, read_at, vms=tuple(vms))


def _last_known_queries(cluster: Cluster, parts: ImportedParts) -> Iterator[LastKnown]:
    """Yield the nodes and VMs that kept earlier values because a query failed, by topic and time of reading."""
    problems = [problem for problem in parts.root.quiet_objects("problems") if problem.has(LAST_READ)]
    if not problems:
        return
    vms_by_name: dict[str, list[VmId]] = {}
    for vm in cluster.vms.values():
        for name in (vm.name, vm.role_name, *(disk.path for disk in vm.disks)):
            vms_by_name.setdefault(name.casefold(), []).append(vm.id)
    ids_by_topic_and_time: dict[tuple[Topic, str], tuple[set[NodeId], set[VmId]]] = {}
    for problem in problems:
        queries = failed_queries(problem.text("where", longest=LONGEST_NOTE))
        query = next((query for query in queries if not query.is_only_names), None)
        if query is None:
            continue
        names = dict(query.names)
        node = parts.nodes.find(names.pop("node", ""))
        named_vms = [vm for name in names.values() for vm in vms_by_name.get(name.casefold(), ())]
        for topic in query.topics:
            nodes, vms = ids_by_topic_and_time.setdefault((topic, _read_at(problem, parts)), (set(), set()))
            vms.update(named_vms)
            if node is not None and not named_vms:
                nodes.add(node)
    for (topic, read_at), (nodes, vms) in ids_by_topic_and_time.items():
        yield LastKnown(topic, read_at, tuple(sorted(nodes)), tuple(sorted(vms)))
