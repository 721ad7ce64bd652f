"""Compares two readings of a cluster, and carries a lab's own settings over to a newer inventory.

VMs are matched by ID, drives by serial number, and everything else by name.
"""

from __future__ import annotations

import enum
from collections.abc import Iterator, Sequence
from math import inf

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.failover import AffinityRules, GroupSets
from hvgui.cluster.records.readings import ClusterFacts, Fact, ObjectFacts, Reading, Readings
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.assessment import UNREPORTED_MEMORY_NOTE
from hvgui.cluster.values.ids import NetworkId, NodeId, SanId
from hvgui.cluster.values.units import GIB
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.comparing.change_words import change_words
from hvgui.exchange.inventory.comparing.entered_values import with_entered_values
from hvgui.exchange.inventory.comparing.facts import Gaps, facts_of
from hvgui.exchange.inventory.sections.failover import without_dependency_cycles
from hvgui.requests.vms.settings import LONGEST_NOTES

_TELLING_BYTES = 100 * GIB
_TELLING_SHARE, _TELLING_SHARE_OF_FREE = 0.01, 0.1
"""The use of a volume always changes a little. It's told from any of these amounts on, but not below 1 GB."""
_SUPERSEDED_BY = {"warning": "drive state", "switches": "adapters"}
"""Facts that only repeat another one if that has changed too."""


class ChangeKind(enum.Enum):
    """The type of change."""

    ADDED = "added"
    REMOVED = "removed"
    MOVED = "moved"
    CHANGED = "changed"


class InventoryChange(msgspec.Struct, frozen=True):
    """One difference between two readings."""

    kind: ChangeKind
    what: str
    name: str
    before: str = ""
    now: str = ""
    sentence: str = ""

    @property
    def subject(self) -> str:
        """Return its object as a sentence begins with it: `Node HV01`."""
        return f"{self.what[0].upper()}{self.what[1:]} {self.name}"

    def __str__(self) -> str:
        return self.sentence or f"{self.subject} {_usual_words(self)}."


def _usual_words(change: InventoryChange) -> str:
    if change.kind in (ChangeKind.ADDED, ChangeKind.REMOVED):
        return f"was {change.kind.value}"
    if change.kind is ChangeKind.MOVED:
        return f"was moved from {change.before} to {change.now}"
    if change.now == change.name:
        return f"was renamed from {change.before}"
    return f"has {change.now} instead of {change.before}"


def changes_between(lab: ClusterRecord, newer: ClusterRecord) -> tuple[InventoryChange, ...]:
    """Return everything that was added, removed, moved or changed between two clusters, VMs last.

    A lab's own record includes what was rehearsed in it. `changes_since` compares what was read.
    """
    # A lab keeps its GPUs if the cluster has none.
    gaps = None if any(node.gpu_count for node in newer.nodes) else Gaps((), {("node", "*"): frozenset(("gpus",))})
    return _changes(facts_of(Cluster(lab)), facts_of(Cluster(newer), gaps))


def changes_since(before: Reading, now: Reading) -> tuple[InventoryChange, ...]:
    """Return what differs between two readings, VMs last. Raises ValueError if one of them is damaged."""
    return _changes(before.details().facts, now.details().facts)


class ReadingComparison(msgspec.Struct, frozen=True):
    """What reading a lab's cluster again has found."""

    since: Reading
    changes: tuple[InventoryChange, ...]
    caveat: str = ""
    """A sentence on why the file isn't simply the lab's next reading."""
    is_new: bool = False
    """Whether the lab can add the file to its readings."""
    is_since_origin: bool = True
    """Whether `since` is the reading that the lab was created from."""


def compare_with_lab(lab: Readings, newer: Readings, file: str) -> ReadingComparison:
    """Compare the reading of a file with those of a lab. Raises ValueError if the lab's are missing or damaged."""
    now = newer.by_date[0]
    refusal = why_no_reading(lab, newer, file)
    since = lab.own if refusal else lab.compared_with(now)
    if since is None:
        raise ValueError("the lab has no reading to compare with")
    is_older = now.order < since.order
    caveat = refusal or (f"{file} is older than the lab, so its changes lead back in time." if is_older else "")
    return ReadingComparison(
        since, changes_since(since, now), caveat, not refusal and not lab.has(now), since == lab.own
    )


def why_no_reading(lab: Readings, newer: Readings, file: str) -> str:
    """Return a sentence on why a file can't be one of a lab's readings. Empty: it can."""
    if not lab.is_of(newer.cluster, newer.domain):
        is_alike = lab.cluster.casefold() == newer.cluster.casefold()
        theirs, ours = (
            f"{readings.cluster}.{readings.domain}" if is_alike else readings.cluster for readings in (newer, lab)
        )
        return f"{file} can't be a reading of {ours} because it describes another cluster, {theirs}."
    if not newer.origin:
        return f"{file} can't be added to the readings because it doesn't say when it was collected."
    return ""


def _changes(before: ClusterFacts, now: ClusterFacts) -> tuple[InventoryChange, ...]:
    pairs = _pairs(before.objects, now.objects)
    # Drives and links come and go with their node, which is one change.
    alone = {f"{facts.what} {facts.key}" for old, new in pairs if not (old and new) for facts in (old, new) if facts}
    found: list[InventoryChange] = []
    for old, new in pairs:
        if old is not None and new is not None:
            found += _changed(old, new)
        elif described := old or new:
            unread = (before if old is None else now).unread
            is_explained = described.what != "VM" and not alone.isdisjoint(described.parts_of)
            if not is_explained and {described.what, *described.parts_of}.isdisjoint(unread):
                found.append(_told(ChangeKind.ADDED if old is None else ChangeKind.REMOVED, described))
    return tuple(found)


def _pairs(
    before: Sequence[ObjectFacts], now: Sequence[ObjectFacts]
) -> list[tuple[ObjectFacts | None, ObjectFacts | None]]:
    """Return each object with itself in the other reading, kind by kind. Those that were removed end their kind."""
    old = {(facts.what, facts.key): facts for facts in before}
    found = [(old.pop((facts.what, facts.key), None), facts) for facts in now]
    by_name = {(facts.what, facts.name): facts for facts in old.values()}
    pairs: list[tuple[ObjectFacts | None, ObjectFacts | None]] = []
    for was, new in found:
        alike = by_name.get((new.what, new.name)) if was is None else None
        if alike is not None and _is_same_by_name(alike, new):
            del by_name[new.what, new.name], old[alike.what, alike.key]
            pairs.append((alike, new))
        else:
            pairs.append((was, new))
    pairs += ((facts, None) for facts in old.values())
    kinds = {what: row for row, what in enumerate(dict.fromkeys(facts.what for facts in (*now, *before)))} | {"VM": inf}
    return sorted(pairs, key=lambda pair: next(kinds[facts.what] for facts in pair if facts))


def _is_same_by_name(old: ObjectFacts, new: ObjectFacts) -> bool:
    """A new drive in the place of one that is gone has replaced it. A VM that no node has listed may lack its ID."""
    return new.what == "drive" or (new.what == "VM" and not ("name" in old.facts and "name" in new.facts))


def _told(kind: ChangeKind, facts: ObjectFacts, before: str = "", now: str = "", words: str = "") -> InventoryChange:
    change = InventoryChange(kind, facts.what, facts.name, before, now)
    return replace(change, sentence=f"{change.subject} {words or _usual_words(change)}.")


def _changed(old: ObjectFacts, new: ObjectFacts) -> Iterator[InventoryChange]:
    differing = [fact for fact, value in new.facts.items() if fact in old.facts and _differs(fact, old, value)]
    for fact in ["serial"] if "serial" in differing else differing:
        if _SUPERSEDED_BY.get(fact) in differing or (fact == "used" and not _is_telling(old, new)):
            continue
        kind = ChangeKind.MOVED if fact in ("node", "stored on") else ChangeKind.CHANGED
        yield _told(kind, new, *change_words(fact, old.facts, new.facts))


def _differs(fact: str, old: ObjectFacts, value: Fact) -> bool:
    """Windows doesn't always write the name of a node in the same case."""
    if fact in ("node", "preferred owners", "possible owners", "stored on"):
        return str(old.facts[fact]).casefold() != str(value).casefold()
    return old.facts[fact] != value


def _is_telling(old: ObjectFacts, new: ObjectFacts) -> bool:
    was, used, size = (int(str(value)) for value in (old.facts["used"], new.facts["used"], new.facts["size"]))
    least = min(_TELLING_BYTES, _TELLING_SHARE * size, _TELLING_SHARE_OF_FREE * (size - used))
    return abs(used - was) >= max(GIB, least)


def _by_guid(record: ClusterRecord) -> dict[str, VirtualMachine]:
    return {vm.guid.lower(): vm for vm in record.vms}


# Applying the lab's settings to the newer cluster


def with_lab_settings(newer: ClusterRecord, lab: ClusterRecord) -> ClusterRecord:
    """Return the newer cluster with the policies and notes that were set in the lab: those of VMs that exist in both,
    and the cluster's load balancing settings. It gets the lab's readings and accepted risks too, unless it's another
    cluster.
    """
    old = _by_guid(lab)
    kept = _Kept(lab, newer)
    vms = tuple(kept.vm(vm, old[vm.guid.lower()]) if vm.guid.lower() in old else vm for vm in newer.vms)
    newer = msgspec.structs.replace(
        newer, vms=vms, load_watch=lab.load_watch, affinity=kept.affinity(lab, newer), group_sets=kept.sets(lab, newer)
    )
    if lab.readings.is_of(newer.name, newer.domain):
        newer = replace(newer, readings=newer.readings.plus(lab.readings), accepted_risks=lab.accepted_risks)
    return with_entered_values(with_manual_entries(newer, lab), lab)


class _Kept:
    """Finds the lab's nodes and networks in the newer cluster."""

    def __init__(self, lab: ClusterRecord, newer: ClusterRecord) -> None:
        nodes = {node.name.casefold(): node.id for node in newer.nodes}
        networks = {network.name.casefold(): network.id for network in newer.networks}
        self._nodes: dict[NodeId, NodeId | None] = {node.id: nodes.get(node.name.casefold()) for node in lab.nodes}
        vms, volumes = _by_guid(newer), {volume.name.casefold(): volume.id for volume in newer.volumes}
        self._vms = {vm.id: vms[vm.guid.lower()].id for vm in lab.vms if vm.guid.lower() in vms}
        self._volumes = {
            volume.id: volumes[volume.name.casefold()] for volume in lab.volumes if volume.name.casefold() in volumes
        }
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
                network
                for lab_network in old.migration_networks
                if (network := self._networks[lab_network]) is not None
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
                volumes=tuple(self._volumes[volume] for volume in rule.volumes if volume in self._volumes),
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
            msgspec.structs.replace(group_set, vms=tuple(self._vms[vm] for vm in group_set.vms if vm in self._vms))
            for group_set in lab.group_sets.sets
        ]
        known, placed = (
            {group_set.name.casefold() for group_set in kept},
            {vm for group_set in kept for vm in group_set.vms},
        )
        added = (
            msgspec.structs.replace(group_set, vms=tuple(vm for vm in group_set.vms if vm not in placed))
            for group_set in newer.group_sets.sets
            if group_set.name.casefold() not in known
        )
        return without_dependency_cycles((*kept, *added), Findings())

    def _found_nodes(self, nodes: Sequence[NodeId]) -> tuple[NodeId, ...]:
        return tuple(node for lab_node in nodes if (node := self._nodes[lab_node]) is not None)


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
