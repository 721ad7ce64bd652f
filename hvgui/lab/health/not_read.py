"""Findings on what the import couldn't read, as far as it could change an answer."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.values.names import list_names
from hvgui.exchange.findings import Finding
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.lab.health.parts import CRITICAL, WARNING, count_of, key_of, of_cluster, of_node, of_vm
from hvgui.requests.core.problems import capitalized
from hvgui.requests.failover_rules.n_minus_1 import memory_doubt
from hvgui.requests.health.report import HealthFinding, HealthFix, Urgency

_NO_GAP = re.compile(
    r"^The state of drive |^The VM's role has failed|A new ID was generated|^This VM has no name"
    r"|isn't on a volume or disk of the cluster|^The inventory doesn't list its drives"
)
"""Warnings of the import that change no answer, or whose subject has a finding of its own."""
_MAX_DETAILS = 50
_READ_AGAIN = "Read the cluster again as an administrator of all nodes, or correct the values in the lab."


def not_read_findings(evidence: HealthEvidence) -> Iterator[HealthFinding]:
    """Return the findings on nodes that didn't answer, on unknown memory and disks, and on all other gaps together."""
    cluster, whole, reading = evidence.cluster, (of_cluster(evidence.cluster),), evidence.reading
    notes = () if isinstance(reading, str) else reading.findings
    gaps = [Finding(*note) for note in notes if note[0] >= Level.WARNING and not _NO_GAP.search(note[2])]
    of_nodes = [gap for gap in gaps if _follows_from(gap, evidence.unread)]
    if evidence.unread:
        yield HealthFinding(
            "not-read:nodes",
            CRITICAL,
            f"{list_names([node.name for node in evidence.unread])} couldn't be read",
            "Hardware and VMs there are assumed, so hvgui can't confirm that any node can fail.",
            tuple(map(of_node, evidence.unread)),
            HealthFix("Read the cluster again as an administrator of all nodes."),
            Urgency.NOW,
            details=tuple(map(str, of_nodes[:_MAX_DETAILS])),
        )
    if doubt := memory_doubt(cluster, but_for={gap.where for gap in of_nodes}):
        yield HealthFinding(
            "not-read:memory",
            WARNING,
            "The memory of some VMs isn't known",
            "hvgui can't confirm that any node can fail.",
            whole,
            HealthFix("Enter the memory in the VM's settings, and remove its note."),
            details=(f"{capitalized(doubt)}.",),
        )
    for vm in evidence.with_unshared_disk:
        yield HealthFinding(
            key_of("pass-through", vm.name),
            WARNING,
            f"{vm.name} has a pass-through disk that isn't a cluster disk",
            "It isn't known whether it can fail over. The lab assumes that every node has the disk.",
            (of_vm(vm),),
            HealthFix("Add the disk to the cluster and to the VM's role, or copy it to a virtual hard disk."),
            Urgency.ON_FAILURE,
            1,
        )
    if isinstance(reading, str):
        consequence = "hvgui can't tell what the import had to assume."
        yield HealthFinding("not-read:rest", WARNING, capitalized(reading), consequence, whole, HealthFix(_READ_AGAIN))
    gaps = [gap for gap in gaps if not _follows_from(gap, evidence.unread)]
    if gaps:
        more = [f"File > Readings lists {len(gaps) - _MAX_DETAILS:,} more."] * (len(gaps) > _MAX_DETAILS)
        yield HealthFinding(
            "not-read:rest",
            WARNING,
            f"The inventory has {count_of(len(gaps), 'gap')}",
            "Answers can be wrong where the import had to assume something or leave it out.",
            whole,
            HealthFix(_READ_AGAIN),
            details=(*map(str, gaps[:_MAX_DETAILS]), *more),
        )


def _follows_from(gap: Finding, unread: Sequence[Node]) -> bool:
    """Return whether a gap is only there because one of these nodes didn't answer."""
    if unread and "couldn't read this node" in gap.sentence:
        return True
    is_unreported = "no node reported the VM" in gap.sentence
    return any(
        gap.where.casefold() == node.name.casefold() or (is_unreported and gap.sentence.endswith(f" on {node.name}."))
        for node in unread
    )
