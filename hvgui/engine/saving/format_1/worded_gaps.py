"""Records the gaps that hvgui up to 0.5 kept as sentences: in the warnings of its reading, and in the notes of VMs.

Those sentences can't change anymore, so the words below must not follow changes to the import's wording.
"""

import re
from collections.abc import Iterator
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.gaps import MAX_NOTES, BadState, FactGap, GapCause, ReportedFault, Topic
from hvgui.cluster.records.past_readings import Reading
from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.knowledge.noted_doubts import with_coded_doubt
from hvgui.cluster.rules.knowledge.sources import origin_of
from hvgui.cluster.values.ids import NodeId, VmId

_NO_CLUSTER_DISK = "has a pass-through disk, but its role has no cluster disk"
_GUEST_SILENT = "has stopped answering the heartbeat"
_UNREPORTED = re.compile(r"no node reported the VM\..* on (.+)\.$")
_NO_GAP = re.compile(
    r"^The state of drive |^The VM's role has failed|A new ID was generated|^This VM has no name"
    r"|isn't on a volume or disk of the cluster|^The inventory doesn't list its drives|couldn't read this node"
)
"""Warnings that change no answer, or whose subject has a finding of its own."""
_OPEN_QUESTION = "A question about the imported table is open."
"""One VM had this note for the whole cluster."""
_FAILED_QUERY = "The collector couldn't read this"
_CHANGES_NO_VERDICT = re.compile(
    r"(event logs?|patch nights|: updates|: names of adapters|: Get-VMIntegrationService|\.a?vhdx?)$"
    r"|^history$|^repair speed"
)
"""The places of failed queries that say nothing about failures and drains."""


class _ParsedNotes(NamedTuple):
    """What the warnings of an old reading say. Objects are given by name."""

    unread: frozenset[str] = frozenset()
    unreported: frozenset[str] = frozenset()
    with_unshared_disk: frozenset[str] = frozenset()
    silent: frozenset[str] = frozenset()
    others: tuple[str, ...] = ()
    failed_queries: tuple[str, ...] = ()


def record_worded_gaps(cluster: Cluster) -> None:
    """Turn the sentences of a cluster into gaps and faults."""
    if not cluster.gaps.is_recorded:
        _record_warnings(cluster)
    for vm in [vm for vm in cluster.vms.values() if vm.notes]:
        converted = with_coded_doubt(vm)
        if _OPEN_QUESTION in converted.notes:
            _record_question(cluster, converted.notes)
            converted = replace(converted, notes=converted.notes.replace(_OPEN_QUESTION, "").strip())
        if converted is not vm:
            cluster.put(converted)


def _record_warnings(cluster: Cluster) -> None:
    """Up to 0.4, an import recorded no gaps. Its reading and its sources still show them."""
    reading = cluster.readings.own
    parsed = _ParsedNotes() if reading is None else _parse_notes(reading)
    gaps = tuple(_gaps(cluster, parsed))
    faults = tuple(ReportedFault(BadState.GUEST_SILENT, vm=vm) for vm in _vms_named(cluster, parsed.silent))
    if gaps or faults:
        cluster.put(replace(cluster.gaps, gaps=(*gaps, *cluster.gaps.gaps), faults=faults))


def _record_question(cluster: Cluster, notes: str) -> None:
    gaps = cluster.gaps.gaps
    if not any(gap.topic is Topic.TABLE_QUESTION for gap in gaps):
        question = FactGap(Topic.TABLE_QUESTION, GapCause.MISSING, notes=(notes,))
        cluster.put(replace(cluster.gaps, gaps=(*gaps, question)))


def _gaps(cluster: Cluster, parsed: _ParsedNotes) -> Iterator[FactGap]:
    unread = _nodes_named(cluster, parsed.unread)
    if unread:
        yield FactGap(Topic.NODE, GapCause.MISSING, unread, _vms_named(cluster, parsed.unreported))
    if cluster.sources.origins:
        origins = {node.id: origin_of(cluster, Input.NODE_MEMORY, node) for node in cluster.nodes.values()}
        guessed = tuple(node for node, origin in origins.items() if origin and origin.source.is_guess)
        if nodes := tuple(node for node in guessed if node not in unread):
            yield FactGap(Topic.NODE_MEMORY, GapCause.MISSING, nodes)
    if vms := _vms_named(cluster, parsed.with_unshared_disk):
        yield FactGap(Topic.UNSHARED_DISKS, GapCause.MISSING, vms=vms)
    if cluster.collected or cluster.sources.is_recorded:
        yield FactGap(Topic.QUORUM, GapCause.MISSING)
    for topic, notes in ((Topic.UNKNOWN_QUERY, parsed.failed_queries), (Topic.OTHER, parsed.others)):
        if notes:
            yield FactGap(topic, GapCause.FAILED, notes=notes[:MAX_NOTES], more_notes=max(0, len(notes) - MAX_NOTES))


def _nodes_named(cluster: Cluster, folded_names: frozenset[str]) -> tuple[NodeId, ...]:
    if folded_names:
        return tuple(node.id for node in cluster.nodes.values() if node.name.casefold() in folded_names)
    return ()


def _vms_named(cluster: Cluster, names: frozenset[str]) -> tuple[VmId, ...]:
    if names:
        return tuple(vm.id for vm in cluster.vms.values() if vm.name in names)
    return ()


def _parse_notes(reading: Reading) -> _ParsedNotes:
    """Return what a reading's warnings say."""
    try:
        details = reading.details()
    except ValueError as error:
        return _ParsedNotes(others=(f"hvgui can't tell what the import had to assume, because {error}.",))
    unread = frozenset(part.removeprefix("node ") for part in details.facts.unread if part.startswith("node "))
    unreported = set[str]()
    others = list[str]()
    failed = list[str]()
    for level, where, sentence in details.findings:
        node = where.partition(": ")[0].casefold()
        if (match := _UNREPORTED.search(sentence)) and match[1].casefold() in unread:
            unreported.add(where)
        elif level >= Level.WARNING and not _NO_GAP.search(sentence) and node not in unread:
            note = f"{where}: {sentence}" if where else sentence
            if sentence.startswith(_FAILED_QUERY) and not _CHANGES_NO_VERDICT.search(where):
                failed.append(note)
            else:
                others.append(note)

    def places(phrase: str) -> frozenset[str]:
        return frozenset(where for _, where, sentence in details.findings if phrase in sentence)

    return _ParsedNotes(
        unread, frozenset(unreported), places(_NO_CLUSTER_DISK), places(_GUEST_SILENT), tuple(others), tuple(failed)
    )
