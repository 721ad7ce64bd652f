"""Clusters with Storage Spaces Direct."""

from __future__ import annotations

import functools
from typing import Any

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.pool import Resiliency
from hvgui.exchange.building.lab_plan import HYPERCONVERGED, typical_vm_mix
from hvgui.exchange.building.new_lab import build_lab_cluster


@functools.cache
def pool_record(nodes: int = 4, resiliency: Resiliency | None = None, vms: int = 0, **plan: Any) -> ClusterRecord:
    """A cluster on 2025 with two volumes. With four copies, its nodes are in two racks."""
    has_racks = resiliency is Resiliency.FOUR_COPIES
    given = {"volumes": 2, "sites": 1 + has_racks, "video": False, **plan}
    wanted = replace(HYPERCONVERGED, nodes=nodes, resiliency=resiliency, machines=typical_vm_mix(vms), **given)
    record = build_lab_cluster(wanted)
    if has_racks:
        record = replace(record, nodes=tuple(replace(node, site="", rack=node.site) for node in record.nodes))
    return record
