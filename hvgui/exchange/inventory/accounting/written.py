"""Writes a lab's gaps and faults into an inventory, whose assumed values would otherwise look as if they were read."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.rules.fault_doubts import FAULT_TOPICS
from hvgui.cluster.rules.gaps import open_faults, open_gaps
from hvgui.exchange.inventory.format.powershell_json import Value

_DERIVED = (*FAULT_TOPICS, Topic.NUMA)
"""These follow from other sections."""


def gap_sections(cluster: Cluster) -> dict[str, Value]:
    """Return the sections `gaps` and `faults`, as far as the lab has any."""
    gaps: list[Value] = [
        {
            "Topic": gap.topic.value,
            "Cause": gap.cause.value,
            "Nodes": [cluster.nodes[node].name for node in gap.nodes],
            "VmIds": [cluster.vms[vm].guid for vm in gap.vms],
            "Volumes": [cluster.volumes[volume].name for volume in gap.volumes],
        }
        for gap in open_gaps(cluster)
        if gap.topic not in _DERIVED
    ]
    faults: list[Value] = [
        {
            "Kind": fault.kind.value,
            "Name": fault.name,
            "VmId": None if fault.vm is None else cluster.vms[fault.vm].guid,
            "State": fault.state,
            "Part": fault.part,
            "Amount": fault.amount,
        }
        for fault in open_faults(cluster)
    ]
    return {name: entries for name, entries in (("gaps", gaps), ("faults", faults)) if entries}
