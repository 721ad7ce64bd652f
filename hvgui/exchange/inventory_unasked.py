"""Keeps what no cmdlet says and people have entered in a lab when its cluster is read again: sites of storage, GPUs."""

from __future__ import annotations

from msgspec.structs import replace

from hvgui.cluster.ids import SanId
from hvgui.cluster.records import ClusterRecord


def with_entered(newer: ClusterRecord, lab: ClusterRecord) -> ClusterRecord:
    """Return the newer cluster with the lab's storage system locations and node GPUs.

    Values in the inventory itself are kept.
    """
    return _with_gpus(_with_places(newer, lab), lab)


def _with_places(newer: ClusterRecord, lab: ClusterRecord) -> ClusterRecord:
    if not newer.sans or any(san.place for san in newer.sans) or not any(san.place for san in lab.sans):
        return newer
    own = newer.sans[0]
    named = {san.id: replace(own, name=san.name, site=san.site, rack=san.rack) for san in lab.sans}
    homes = {lun.name.casefold(): named[lun.san] for lun in lab.luns}
    unknown = own if len(named) > 1 else next(iter(named.values()))
    placed = [homes.get(lun.name.casefold(), unknown) for lun in newer.luns]
    rows = {san: SanId(row) for row, san in enumerate(dict.fromkeys(placed))}
    return replace(
        newer,
        sans=tuple(replace(san, id=row) for san, row in rows.items()),
        luns=tuple(replace(lun, san=rows[san]) for lun, san in zip(newer.luns, placed, strict=True)),
    )


def _with_gpus(newer: ClusterRecord, lab: ClusterRecord) -> ClusterRecord:
    if any(node.gpu_count for node in newer.nodes):
        return newer
    before = {node.name.casefold(): node for node in lab.nodes if node.gpu_count}
    nodes = tuple(
        node
        if (old := before.get(node.name.casefold())) is None
        else replace(node, gpu_count=old.gpu_count, gpu_name=old.gpu_name, gpu_partitions=old.gpu_partitions)
        for node in newer.nodes
    )
    return replace(newer, nodes=nodes)
