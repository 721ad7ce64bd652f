"""Compares two clusters: two readings of a real one, or two branches of a lab.

VMs are matched by ID, drives by serial number, and everything else by name.
"""

import enum
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from math import inf

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.past_readings import ClusterFacts, Fact, ObjectFacts, Reading, Readings
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.units import GIB
from hvgui.exchange.inventory.comparing.change_words import change_words
from hvgui.exchange.inventory.comparing.facts import Gaps, facts_of
from hvgui.exchange.inventory.comparing.record_fields import FieldComparer, FieldDifference, LabObject, lab_objects

_NOTABLE_BYTES = 100 * GIB
_NOTABLE_SHARE = 0.01
_NOTABLE_SHARE_OF_FREE = 0.1
"""A volume's used space always changes a little. A change is reported from the least of these on, and from 1 GB."""
_KNOWN_BY_NAME = ("VM", "node", "volume")
"""The kinds of objects whose names say what they are."""
_SUPERSEDED_BY = {"warning": "drive state", "switches": "adapters"}
"""Facts that only repeat another one if that has changed too."""
_FIELDS_OF_FACTS = {
    "name": "name",
    "node": "owner",
    "vm state": "state",
    "node state": "state",
    "volume state": "state",
    "drive state": "state",
    "clustered": "highly_available",
    "processors": "vcpus",
    "memory": "memory_bytes startup_bytes regions load.memory",
    "dynamic memory": "dynamic minimum_bytes maximum_bytes",
    "disks": "disks",
    "stored on": "disks",
    "adapters": "adapters",
    "switches": "network switch vlan",
    "iso": "dvd",
    "checkpoints": "snapshots current_snapshot disks",
    "compatibility": "processor_compatibility",
    "scsi controllers": "scsi_controllers",
    "dvd drives": "dvd_slots",
    "nesting": "allows_nesting",
    "automatic checkpoints": "automatic_checkpoints",
    "boot order": "start_order",
    "guest system": "guest.system",
    "processor weight": "scheduling.weight",
    "processor reserve": "reserve_percent",
    "processor limit": "limit_percent",
    "memory buffer": "buffer_percent",
    "memory weight": "settings.weight",
    "checkpoint type": "checkpoints",
    "start action": "automatic.start",
    "start delay": "automatic.delay_seconds",
    "stop action": "automatic.stop",
    "failover threshold": "most_failures",
    "failover period": "period_hours",
    "failback": "failback from_hour to_hour",
    "anti-affinity": "anti_affinity",
    "logical processors": "sockets cores_per_socket threads_per_core single_thread_cores",
    "processor model": "processor.model features",
    "vote": "may_vote",
    "place": "site rack chassis",
    "gpus": "gpu_count gpu_partitions",
    "size": "size_bytes",
    "used": "used_bytes",
    "speed": "bytes_per_second",
    "members": "vms",
    "release": "profile",
    "witness": "quorum.model witness_share cloud_account",
    "heartbeats": "same_subnet_threshold same_subnet_delay_ms",
    "balancer": "auto_balancer.mode",
    "balancer level": "auto_balancer.level",
    "parallel migrations": "simultaneous",
    "storage migrations": "storage_simultaneous",
    "smb limit": "smb_limit_share",
    "move threshold": "move_type_threshold",
    "migration networks": "migration.networks",
    "no migration network": "excludes_all_networks",
    "resiliency level": "resiliency.level",
    "resiliency period": "default_period_seconds",
    "quarantine duration": "quarantine_seconds",
    "enforced anti-affinity": "enforces_classes",
    "vm preferred site": "preferred_site",
    "vm resiliency period": "resiliency_seconds",
    "storage pause": "storage_pause_seconds",
    "domain controller": "is_domain_controller",
}
"""For each fact, the record fields that would only repeat its change, unless they are named like the fact."""
_MoreChanges = Callable[[ObjectFacts, ObjectFacts, Sequence["InventoryChange"]], Iterable["InventoryChange"]]
"""Called with an object's old and new facts and their changes. It returns further changes."""


class ChangeKind(enum.Enum):
    """The type of change."""

    ADDED = "added"
    REMOVED = "removed"
    MOVED = "moved"
    CHANGED = "changed"


class InventoryChange(msgspec.Struct, frozen=True):
    """One difference between two clusters."""

    kind: ChangeKind
    what: str
    """The kind of object, such as `VM` or `node`."""
    name: str
    before: str = ""
    now: str = ""
    sentence: str = ""
    fact: str = ""
    """What has changed, such as `memory`. Empty: the object was added or removed."""
    summary: str = ""
    """A few words without a full stop, for a list of many."""

    @property
    def subject(self) -> str:
        """Return the changed object as a sentence begins with it: `Node HV01`."""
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


def changes_between(
    lab: ClusterRecord, newer: ClusterRecord, *, every_field: bool = False
) -> tuple[InventoryChange, ...]:
    """Return everything that was added, removed, moved or changed between two clusters, VMs last.

    A lab's record includes what was rehearsed in it, so use `changes_since` to compare only what was read.
    `every_field` is for two labs: it also compares the fields that no reading has, and values that fluctuate or were
    assumed.
    """
    if every_field:
        return _LabComparison(Cluster(lab), Cluster(newer)).changes()
    # A lab keeps its GPUs if the cluster has none.
    gaps = None
    if not any(node.gpu_count for node in newer.nodes):
        gaps = Gaps((), {("node", "*"): frozenset(("gpus",))})
    return changes_in_facts(facts_of(Cluster(lab)), facts_of(Cluster(newer), gaps))


def changes_since(before: Reading, now: Reading) -> tuple[InventoryChange, ...]:
    """Return what differs between two readings, VMs last. Raises ValueError if one of them is damaged."""
    return changes_in_facts(before.details().facts, now.details().facts)


class ReadingComparison(msgspec.Struct, frozen=True):
    """The differences between a new inventory of a lab's cluster and one of the lab's readings."""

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
    caveat = refusal
    if not refusal and now.order < since.order:
        caveat = f"{file} is older than the lab, so its changes lead back in time."
    is_new = not refusal and not lab.has(now)
    return ReadingComparison(since, changes_since(since, now), caveat, is_new, is_since_origin=since == lab.own)


def why_no_reading(lab: Readings, newer: Readings, file: str) -> str:
    """Return a sentence on why a file can't be one of a lab's readings. Empty: it can."""
    if not lab.is_of(newer.cluster, newer.domain):
        lab_cluster = lab.cluster
        file_cluster = newer.cluster
        if lab_cluster.casefold() == file_cluster.casefold():
            lab_cluster += f".{lab.domain}"
            file_cluster += f".{newer.domain}"
        return f"{file} can't be a reading of {lab_cluster} because it describes another cluster, {file_cluster}."
    if not newer.origin:
        return f"{file} can't be added to the readings because it doesn't say when it was collected."
    return ""


def changes_in_facts(
    before: ClusterFacts, now: ClusterFacts, more: _MoreChanges = lambda *_: ()
) -> tuple[InventoryChange, ...]:
    """Return what differs between the facts of two clusters."""
    pairs = _pairs(before.objects, now.objects)
    # Drives and links come and go with their node, which is one change.
    unpaired = [old or new for old, new in pairs if not (old and new)]
    unpaired_keys = {f"{facts.what} {facts.key}" for facts in unpaired if facts}
    changes: list[InventoryChange] = []
    for old, new in pairs:
        if old is not None and new is not None:
            fact_changes = list(_fact_changes(old, new))
            changes += (*fact_changes, *more(old, new, fact_changes))
        elif facts := old or new:
            unread = before.unread if old is None else now.unread
            is_explained = facts.what != "VM" and not unpaired_keys.isdisjoint(facts.parts_of)
            if not is_explained and {facts.what, *facts.parts_of}.isdisjoint(unread):
                kind = ChangeKind.ADDED if old is None else ChangeKind.REMOVED
                changes.append(_change_of(kind, facts))
    return tuple(changes)


def _pairs(
    before: Sequence[ObjectFacts], now: Sequence[ObjectFacts]
) -> list[tuple[ObjectFacts | None, ObjectFacts | None]]:
    """Return the old and new facts of each object, with None for a missing side, sorted by kind of object."""
    old = {(facts.what, facts.key): facts for facts in before}
    paired_by_key = [(old.pop((facts.what, facts.key), None), facts) for facts in now]
    by_name = {(facts.what, facts.name): facts for facts in old.values()}
    pairs: list[tuple[ObjectFacts | None, ObjectFacts | None]] = []
    for was, new in paired_by_key:
        alike = by_name.get((new.what, new.name)) if was is None else None
        if alike is not None and _is_same_by_name(alike, new):
            del by_name[new.what, new.name], old[alike.what, alike.key]
            pairs.append((alike, new))
        else:
            pairs.append((was, new))
    pairs += ((facts, None) for facts in old.values())
    kinds = dict.fromkeys(facts.what for facts in (*now, *before))
    rank_of_kind: dict[str, float] = {kind: rank for rank, kind in enumerate(kinds)}
    rank_of_kind["VM"] = inf
    return sorted(pairs, key=lambda pair: next(rank_of_kind[facts.what] for facts in pair if facts))


def _is_same_by_name(old: ObjectFacts, new: ObjectFacts) -> bool:
    # A new drive in the place of one that is gone has replaced it. A VM that no node has listed may lack its ID.
    return new.what == "drive" or (new.what == "VM" and not ("name" in old.facts and "name" in new.facts))


def _change_of(
    kind: ChangeKind, facts: ObjectFacts, before: str = "", now: str = "", predicate: str = "", summary: str = ""
) -> InventoryChange:
    change = InventoryChange(kind, facts.what, facts.name, before, now)
    predicate = predicate or _usual_words(change)
    if summary:
        summary = summary.format(name=facts.name)
    elif facts.what in _KNOWN_BY_NAME:
        summary = f"{facts.name} {predicate}"
    else:
        summary = f"{change.subject} {predicate}"
    return replace(change, sentence=f"{change.subject} {predicate}.", summary=summary)


def _fact_changes(old: ObjectFacts, new: ObjectFacts) -> Iterator[InventoryChange]:
    differing = [fact for fact, value in new.facts.items() if fact in old.facts and _differs(fact, old, value)]
    # A new serial number means another drive, whose other differences say nothing.
    reported = ["serial"] if "serial" in differing else differing
    for fact in reported:
        if _SUPERSEDED_BY.get(fact) in differing or (fact == "used" and not _is_notable_use_change(old, new)):
            continue
        kind = ChangeKind.MOVED if fact in ("node", "stored on") else ChangeKind.CHANGED
        yield replace(_change_of(kind, new, *change_words(fact, old.facts, new.facts)), fact=fact)


def _differs(fact: str, old: ObjectFacts, value: Fact) -> bool:
    """Return whether a fact has changed. Names are compared without case, because Windows varies that."""
    if fact in ("node", "preferred owners", "possible owners", "stored on"):
        return str(old.facts[fact]).casefold() != str(value).casefold()
    return old.facts[fact] != value


def _is_notable_use_change(old: ObjectFacts, new: ObjectFacts) -> bool:
    was, used, size = (int(str(value)) for value in (old.facts["used"], new.facts["used"], new.facts["size"]))
    least = min(_NOTABLE_BYTES, _NOTABLE_SHARE * size, _NOTABLE_SHARE_OF_FREE * (size - used))
    return abs(used - was) >= max(GIB, least)


class _LabComparison:
    """Compares two labs: their facts in the words of readings, followed by the fields that those don't cover."""

    def __init__(self, before: Cluster, now: Cluster) -> None:
        self._before = before
        self._now = now
        self._fields = FieldComparer(before, now)
        self._old = {(part.what, part.key): part for part in lab_objects(before)}
        self._new = {(part.what, part.key): part for part in lab_objects(now)}

    def changes(self) -> tuple[InventoryChange, ...]:
        """Return all differences."""
        # Most VMs of a large cluster are the same, and their facts take long to make.
        for key in [key for key, part in self._old.items() if part.what == "VM" and self._new.get(key) == part]:
            del self._old[key], self._new[key]
        old_facts = _lab_facts(self._before, self._old)
        new_facts = _lab_facts(self._now, self._new)
        if changes := changes_in_facts(old_facts, new_facts, self._field_changes):
            return changes
        return changes_in_facts(old_facts, new_facts, partial(self._field_changes, with_bookkeeping=True))

    def _field_changes(
        self,
        old: ObjectFacts,
        new: ObjectFacts,
        fact_changes: Sequence[InventoryChange],
        *,
        with_bookkeeping: bool = False,
    ) -> Iterator[InventoryChange]:
        old_record = self._old[old.what, old.key].record
        new_record = self._new[new.what, new.key].record
        covered_names = []
        for change in fact_changes:
            covered_names += _FIELDS_OF_FACTS.get(change.fact, change.fact.replace(" ", "_")).split()
        for field in self._fields.differences(old_record, new_record):
            path = ".".join(field.path)
            is_covered = any(f".{name}." in f".{path}." for name in covered_names)
            if not is_covered and (with_bookkeeping or not field.is_bookkeeping):
                yield _field_change(new, field)


def _lab_facts(cluster: Cluster, objects: Mapping[tuple[str, str], LabObject]) -> ClusterFacts:
    vms = (part.record for part in objects.values() if isinstance(part.record, VirtualMachine))
    known = {(facts.what, facts.key): facts for facts in facts_of(cluster, vms=vms).objects}
    return ClusterFacts(
        tuple(known.get(key) or ObjectFacts(*key, part.name, {}, part.parts_of) for key, part in objects.items())
    )


def _field_change(facts: ObjectFacts, field: FieldDifference) -> InventoryChange:
    predicate = f"has {field.now} instead of {field.before} for '{field.words}'"
    return replace(_change_of(ChangeKind.CHANGED, facts, field.before, field.now, predicate), fact=field.words)
