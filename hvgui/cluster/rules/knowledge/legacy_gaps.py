"""The gaps of a lab that a version before 0.5 imported, as far as its reading and its sources show them.

Version 0.4 kept them only as sentences, and 0.5 still kept some in the notes of VMs. Those sentences can't change
anymore, and this is the only place that reads them.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.gaps import MAX_NOTES, BadState, FactGap, FactGaps, GapCause, ReportedFault, Topic
from hvgui.cluster.records.past_readings import Reading
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import UnreadMemory, VirtualMachine
from hvgui.cluster.results.assessment import OPEN_QUESTION_NOTE, UNKNOWN_MEMORY_NOTE, UNREPORTED_MEMORY_NOTE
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
_MEMORY_NOTES = {UNKNOWN_MEMORY_NOTE: UnreadMemory.TABLE, UNREPORTED_MEMORY_NOTE: UnreadMemory.INVENTORY}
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


def earlier_gaps(cluster: Cluster) -> FactGaps:
    """Return the record that a lab without one would have. It is empty if the cluster wasn't imported."""
    reading = cluster.readings.own
    parsed = _ParsedNotes() if reading is None else _parse_notes(reading)
    faults = tuple(ReportedFault(BadState.GUEST_SILENT, vm=vm) for vm in _vms_named(cluster, parsed.silent))
    return FactGaps(tuple(_gaps(cluster, parsed)), faults)


def with_coded_doubt(vm: VirtualMachine) -> VirtualMachine:
    """Return the VM with `unread_memory` in place of the sentence in its notes, if it has one."""
    for note, unread_memory in _MEMORY_NOTES.items():
        if note in vm.notes:
            return replace(vm, notes=vm.notes.replace(note, "").strip(), unread_memory=unread_memory)
    return vm


def has_noted_question(vm: VirtualMachine) -> bool:
    """Return whether the VM's notes have the open question about an imported table."""
    return OPEN_QUESTION_NOTE in vm.notes


def without_noted_question(vm: VirtualMachine) -> VirtualMachine:
    """Return the VM with notes that no longer call that question open."""
    return replace(vm, notes=vm.notes.replace(OPEN_QUESTION_NOTE, "").strip())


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
    if cluster.collected or cluster.sources.origins:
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


@lru_cache(maxsize=4)
def _parse_notes(reading: Reading) -> _ParsedNotes:
    """Return what a reading's warnings say. It's cached, because unpacking takes long and every verdict asks."""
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
