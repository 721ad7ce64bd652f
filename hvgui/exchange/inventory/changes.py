"""Compares a lab with a newer inventory, and carries the lab's own settings over to it.

VMs are matched by ID; nodes, volumes and networks by name.
"""

from __future__ import annotations

import enum
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Protocol, TypeVar

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.failover import AffinityRules, GroupSets
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.pool import DriveState, StoragePool
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.assessment import UNREPORTED_MEMORY_NOTE
from hvgui.cluster.values.ids import NetworkId, NodeId, SanId
from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.failover import without_dependency_cycles
from hvgui.requests.vms.settings import LONGEST_NOTES


class ChangeKind(enum.Enum):
    """The type of change."""

    ADDED = "added"
    REMOVED = "removed"
    MOVED = "moved"
    CHANGED = "changed"


class InventoryChange(msgspec.Struct, frozen=True):
    """One difference between a lab and a newer inventory."""

    kind: ChangeKind
    what: str
    name: str
    before: str = ""
    now: str = ""

    def __str__(self) -> str:
        thing = f"{self.what[0].upper()}{self.what[1:]} {self.name}"
        if self.kind is ChangeKind.ADDED:
            return f"{thing} was added."
        if self.kind is ChangeKind.REMOVED:
            return f"{thing} was removed."
        if self.kind is ChangeKind.MOVED:
            return f"{thing} was moved from {self.before} to {self.now}."
        if self.now == self.name:
            return f"{thing} was renamed from {self.before}."
        return f"{thing} has {self.now} instead of {self.before}."


class _HasOwnName(Protocol):
    @property
    def name(self) -> str:
        """The name."""
        ...


N = TypeVar("N", bound=_HasOwnName)


def changes_between(lab: ClusterRecord, newer: ClusterRecord) -> tuple[InventoryChange, ...]:
    """Return everything that was added, removed, moved or changed since the lab was created, VMs last."""
    # A lab keeps its GPUs if the cluster has none.
    node_facts = _node_and_gpus if any(node.gpu_count for node in newer.nodes) else _node_facts
    return (
        *_of_kind("node", lab.nodes, newer.nodes, node_facts),
        *_of_kind("volume", lab.volumes, newer.volumes, _volume_facts),
        *_of_pool(lab, newer),
        *_of_kind("network", lab.networks, newer.networks, lambda _: {}),
        *_of_vms(lab, newer),
    )


def _of_kind(
    what: str, before: Sequence[N], now: Sequence[N], facts: Callable[[N], Mapping[str, str]]
) -> Iterator[InventoryChange]:
    old = {one.name.casefold(): one for one in before}
    for one in now:
        other = old.pop(one.name.casefold(), None)
        if other is None:
            yield InventoryChange(ChangeKind.ADDED, what, one.name)
        else:
            yield from _changed(what, one.name, facts(other), facts(one))
    yield from (InventoryChange(ChangeKind.REMOVED, what, one.name) for one in old.values())


def _changed(what: str, name: str, before: Mapping[str, str], now: Mapping[str, str]) -> Iterator[InventoryChange]:
    for fact, was in before.items():
        if now[fact] != was:
            yield InventoryChange(ChangeKind.CHANGED, what, name, was, now[fact])


def _node_facts(node: Node) -> Mapping[str, str]:
    return {
        "memory": f"{format_bytes(node.memory_bytes)} of memory",
        "processors": f"{node.processor.logical} logical processors",
    }


def _node_and_gpus(node: Node) -> Mapping[str, str]:
    parts = f" with {_counted(node.gpu_partitions, 'partition')} each" if node.gpu_partitions else ""
    return {**_node_facts(node), "gpus": f"{_counted(node.gpu_count, 'GPU')}{parts}"}


def _volume_facts(volume: Volume) -> Mapping[str, str]:
    return {"size": f"a size of {format_bytes(volume.size_bytes)}"}


def _of_pool(lab: ClusterRecord, newer: ClusterRecord) -> Iterator[InventoryChange]:
    if lab.pool.exists and newer.pool.exists:
        yield from _changed("pool", newer.sans[newer.pool.san].name, _pool_facts(lab.pool), _pool_facts(newer.pool))


def _pool_facts(pool: StoragePool) -> Mapping[str, str]:
    size = format_bytes(sum(drive.size_bytes for drive in pool.drives))
    return {
        "drives": f"{_counted(len(pool.drives), 'assumed drive' if pool.assumed else 'drive')} with {size}",
        "failed": _counted(sum(drive.state is not DriveState.OK for drive in pool.drives), "failed drive"),
    }


def _of_vms(lab: ClusterRecord, newer: ClusterRecord) -> Iterator[InventoryChange]:
    old = _by_guid(lab)
    owners = _node_names(lab), _node_names(newer)
    for vm in newer.vms:
        other = old.pop(vm.guid.lower(), None)
        if other is None:
            yield InventoryChange(ChangeKind.ADDED, "VM", vm.name)
            continue
        was, now = owners[0][other.owner], owners[1][vm.owner]
        if was.casefold() != now.casefold():
            yield InventoryChange(ChangeKind.MOVED, "VM", vm.name, was, now)
        yield from _changed("VM", vm.name, _vm_facts(other), _vm_facts(vm))
    yield from (InventoryChange(ChangeKind.REMOVED, "VM", vm.name) for vm in old.values())


def _vm_facts(vm: VirtualMachine) -> Mapping[str, str]:
    return {
        "name": vm.name,
        "processors": _counted(vm.vcpus, "processor"),
        "memory": f"{format_bytes(vm.memory.settings.startup_bytes)} of memory",
        "disks": f"{_counted(len(vm.disks), 'disk')}, {format_bytes(sum(disk.size_bytes for disk in vm.disks))}",
        "adapters": _counted(len(vm.adapters), "network adapter"),
    }


def _counted(number: int, what: str) -> str:
    return f"{number} {what}{'' if number == 1 else 's'}"


def _by_guid(record: ClusterRecord) -> dict[str, VirtualMachine]:
    return {vm.guid.lower(): vm for vm in record.vms}


def _node_names(record: ClusterRecord) -> dict[NodeId, str]:
    return {node.id: node.name for node in record.nodes}


# Applying the lab's settings to the newer cluster


def with_lab_settings(newer: ClusterRecord, lab: ClusterRecord) -> ClusterRecord:
    """Return the newer cluster with the policies and notes that were set in the lab: those of VMs that exist in both,
    and the cluster's load balancing settings.
    """
    old = _by_guid(lab)
    kept = _Kept(lab, newer)
    vms = tuple(kept.vm(vm, old[vm.guid.lower()]) if vm.guid.lower() in old else vm for vm in newer.vms)
    newer = msgspec.structs.replace(
        newer, vms=vms, load_watch=lab.load_watch, affinity=kept.affinity(lab, newer), group_sets=kept.sets(lab, newer)
    )
    return with_manual_entries(newer, lab)


class _Kept:
    """Finds the lab's nodes and networks in the newer cluster."""

    def __init__(self, lab: ClusterRecord, newer: ClusterRecord) -> None:
        nodes = {node.name.casefold(): node.id for node in newer.nodes}
        networks = {network.name.casefold(): network.id for network in newer.networks}
        self._nodes: dict[NodeId, NodeId | None] = {node.id: nodes.get(node.name.casefold()) for node in lab.nodes}
        vms, volumes = _by_guid(newer), {volume.name.casefold(): volume.id for volume in newer.volumes}
        self._vms = {vm.id: vms[vm.guid.lower()].id for vm in lab.vms if vm.guid.lower() in vms}
        self._volumes = {one.id: volumes[one.name.casefold()] for one in lab.volumes if one.name.casefold() in volumes}
        self._networks: dict[NetworkId, NetworkId | None] = {
            network.id: networks.get(network.name.casefold()) for network in lab.networks
        }

    def vm(self, vm: VirtualMachine, old: VirtualMachine) -> VirtualMachine:
        """Return the VM with the settings that it has in the lab."""
        possible = None if old.possible_owners is None else self._found_nodes(old.possible_owners)
        is_controller = vm.guest.is_domain_controller or old.guest.is_domain_controller
        return msgspec.structs.replace(
            vm,
            notes=_kept_notes(old.notes, vm.notes),
            guest=msgspec.structs.replace(vm.guest, is_domain_controller=is_controller),
            tags=old.tags,
            priority=old.priority,
            preferred_owners=self._found_nodes(old.preferred_owners),
            possible_owners=possible or None,
            anti_affinity=old.anti_affinity,
            failover=old.failover,
            start_delay_seconds=old.start_delay_seconds,
            migration_networks=tuple(
                network for one in old.migration_networks if (network := self._networks[one]) is not None
            ),
        )

    def affinity(self, lab: ClusterRecord, newer: ClusterRecord) -> AffinityRules:
        """Return the lab's affinity rules, plus imported rules with new names."""
        if lab.affinity == AffinityRules():
            return newer.affinity
        rules = tuple(
            msgspec.structs.replace(
                rule,
                vms=tuple(self._vms[vm] for vm in rule.vms if vm in self._vms),
                volumes=tuple(self._volumes[one] for one in rule.volumes if one in self._volumes),
            )
            for rule in lab.affinity.rules
        )
        known = {rule.name.casefold() for rule in rules}
        added = tuple(rule for rule in newer.affinity.rules if rule.name.casefold() not in known)
        return msgspec.structs.replace(lab.affinity, rules=(*rules, *added))

    def sets(self, lab: ClusterRecord, newer: ClusterRecord) -> GroupSets:
        """Return the lab's sets, plus imported sets with new names. A VM belongs to only one set."""
        if not lab.group_sets.sets:
            return newer.group_sets
        kept = [
            msgspec.structs.replace(one, vms=tuple(self._vms[vm] for vm in one.vms if vm in self._vms))
            for one in lab.group_sets.sets
        ]
        known, placed = {one.name.casefold() for one in kept}, {vm for one in kept for vm in one.vms}
        added = (
            msgspec.structs.replace(one, vms=tuple(vm for vm in one.vms if vm not in placed))
            for one in newer.group_sets.sets
            if one.name.casefold() not in known
        )
        return without_dependency_cycles((*kept, *added), Findings())

    def _found_nodes(self, nodes: Sequence[NodeId]) -> tuple[NodeId, ...]:
        return tuple(node for one in nodes if (node := self._nodes[one]) is not None)


def with_manual_entries(newer: ClusterRecord, lab: ClusterRecord) -> ClusterRecord:
    """Return the newer cluster with the lab's storage system locations and node GPUs.

    Values in the inventory itself are kept.
    """
    return _with_gpus(_with_places(newer, lab), lab)


def _with_places(newer: ClusterRecord, lab: ClusterRecord) -> ClusterRecord:
    if newer.pool.exists or lab.pool.exists:
        return newer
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


def _kept_notes(old: str, new: str) -> str:
    """Return the lab's notes of a VM if it has any. Only the newer inventory says whether its memory is known."""
    own = old.replace(UNREPORTED_MEMORY_NOTE, "").strip() if UNREPORTED_MEMORY_NOTE in old else old
    if own and UNREPORTED_MEMORY_NOTE in new:
        return f"{UNREPORTED_MEMORY_NOTE} {own}"[:LONGEST_NOTES]
    return own or new
