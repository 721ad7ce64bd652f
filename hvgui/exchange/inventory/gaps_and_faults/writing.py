"""Writes the sections `gaps` and `faults` of an inventory.

An inventory that is exported from a lab, or anonymized, needs them: otherwise its assumed values would look as if they
had been read.
"""

from collections import Counter

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, ReportedFault, Topic
from hvgui.cluster.rules.knowledge.gaps import open_faults, open_gaps
from hvgui.cluster.rules.knowledge.unmodeled_faults import FAULT_TOPICS
from hvgui.cluster.rules.reported_faults import is_of_ended_boot
from hvgui.cluster.rules.storage.node_drives import system_drive_faults
from hvgui.exchange.inventory.format.powershell_json import Value

_DERIVED = (*FAULT_TOPICS, Topic.NUMA)
"""The topics that an import derives from other sections, so that they needn't be written."""


def gap_sections(cluster: Cluster) -> dict[str, Value]:
    """Return the sections `gaps` and `faults`, as far as the lab has any."""
    gaps = [_gap_entry(cluster, gap) for gap in open_gaps(cluster) if gap.topic not in _DERIVED]
    # A full system drive follows from the free space that is written for it.
    derived = set(system_drive_faults(cluster))
    lasting = (fault for fault in open_faults(cluster) if not is_of_ended_boot(cluster, fault))
    faults = [_fault_entry(cluster, fault) for fault in lasting if fault not in derived]
    return {name: entries for name, entries in (("gaps", gaps), ("faults", faults)) if entries}


def lost_gaps(original: Cluster, copy: Cluster) -> list[Value]:
    """Return entries of `gaps` for the gaps that the original has and its copy lacks. They use the copy's names."""
    gaps_of_copy = {(gap.topic, gap.cause, gap.nodes, gap.vms, gap.volumes) for gap in open_gaps(copy)}
    has_same_objects = (
        original.nodes.keys() == copy.nodes.keys()
        and original.vms.keys() == copy.vms.keys()
        and original.volumes.keys() == copy.volumes.keys()
    )
    entries = []
    for gap in open_gaps(original):
        if gap.topic in _DERIVED or (gap.topic, gap.cause, gap.nodes, gap.vms, gap.volumes) in gaps_of_copy:
            continue
        if has_same_objects:
            entries.append(_gap_entry(copy, gap))
        else:
            # The IDs don't match, so the gap is written for all objects.
            entries.append(_gap_entry(copy, replace(gap, nodes=(), vms=(), volumes=())))
    return entries


def lost_faults(original: Cluster, copy: Cluster) -> list[Value]:
    """Return entries of `faults`, in the names of the original, for the kinds of which the copy has fewer."""
    lost_kinds = Counter(fault.kind for fault in open_faults(original))
    lost_kinds -= Counter(fault.kind for fault in open_faults(copy))
    return [_fault_entry(original, fault) for fault in open_faults(original) if fault.kind in lost_kinds]


def _gap_entry(cluster: Cluster, gap: FactGap) -> Value:
    return {
        "Topic": gap.topic.value,
        "Cause": gap.cause.value,
        "Nodes": [cluster.nodes[node].name for node in gap.nodes],
        "VmIds": [cluster.vms[vm].guid for vm in gap.vms],
        "Volumes": [cluster.volumes[volume].name for volume in gap.volumes],
    }


def _fault_entry(cluster: Cluster, fault: ReportedFault) -> Value:
    entry: dict[str, Value] = {
        "Kind": fault.kind.value,
        "Name": fault.name,
        "VmId": None if fault.vm is None else cluster.vms[fault.vm].guid,
        "State": fault.state,
        "Part": fault.part,
        "Amount": fault.amount,
    }
    if fault.usual_amount:
        entry["UsualAmount"] = fault.usual_amount
    if fault.part_kind:
        entry["PartKind"] = fault.part_kind
    if fault.cause_key:
        entry["CauseKey"] = fault.cause_key
    if fault.event_id:
        entry["EventId"] = fault.event_id
    if fault.words:
        entry["Message"] = fault.words
    if fault.spared_jobs:
        entry["SparedJobs"] = [job.value for job in fault.spared_jobs]
    return entry
