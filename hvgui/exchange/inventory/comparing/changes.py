"""Compares two clusters: two readings of a real one, or two branches of a lab.

VMs are matched by ID, drives by serial number, and everything else by name.
"""

from __future__ import annotations

import enum
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from math import inf

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.readings import ClusterFacts, Fact, ObjectFacts, Reading, Readings
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.units import GIB
from hvgui.exchange.inventory.comparing.change_words import change_words
from hvgui.exchange.inventory.comparing.facts import Gaps, facts_of
from hvgui.exchange.inventory.comparing.record_fields import FieldComparer, FieldDifference, LabObject, lab_objects

_TELLING_BYTES = 100 * GIB
_TELLING_SHARE, _TELLING_SHARE_OF_FREE = 0.01, 0.1
"""The use of a volume always changes a little. It's told from any of these amounts on, but not below 1 GB."""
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
    "logical processors": "sockets cores_per_socket threads_per_core",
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
"""The fields that would only repeat a fact that was told, if they aren't named like it."""
_MoreChanges = Callable[[ObjectFacts, ObjectFacts, Sequence["InventoryChange"]], Iterable["InventoryChange"]]
"""Gets an object before and now, with the changes of its facts, and returns further ones."""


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


def changes_between(
    lab: ClusterRecord, newer: ClusterRecord, *, every_field: bool = False
) -> tuple[InventoryChange, ...]:
    """Return everything that was added, removed, moved or changed between two clusters, VMs last.

    A lab's own record includes what was rehearsed in it. `changes_since` compares what was read. `every_field`: both
    are labs, so whatever no reading has counts too, and so do values that fluctuate or were assumed.
    """
    if every_field:
        return _Labs(Cluster(lab), Cluster(newer)).changes()
    # A lab keeps its GPUs if the cluster has none.
    gaps = None if any(node.gpu_count for node in newer.nodes) else Gaps((), {("node", "*"): frozenset(("gpus",))})
    return changes_in_facts(facts_of(Cluster(lab)), facts_of(Cluster(newer), gaps))


def changes_since(before: Reading, now: Reading) -> tuple[InventoryChange, ...]:
    """Return what differs between two readings, VMs last. Raises ValueError if one of them is damaged."""
    return changes_in_facts(before.details().facts, now.details().facts)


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


def changes_in_facts(
    before: ClusterFacts, now: ClusterFacts, more: _MoreChanges = lambda *_: ()
) -> tuple[InventoryChange, ...]:
    """Return what differs between the facts of two clusters."""
    pairs = _pairs(before.objects, now.objects)
    # Drives and links come and go with their node, which is one change.
    alone = {f"{facts.what} {facts.key}" for old, new in pairs if not (old and new) for facts in (old, new) if facts}
    found: list[InventoryChange] = []
    for old, new in pairs:
        if old is not None and new is not None:
            of_facts = list(_changed(old, new))
            found += (*of_facts, *more(old, new, of_facts))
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


def _told(
    kind: ChangeKind, facts: ObjectFacts, before: str = "", now: str = "", words: str = "", summary: str = ""
) -> InventoryChange:
    change = InventoryChange(kind, facts.what, facts.name, before, now)
    predicate = words or _usual_words(change)
    if summary:
        summary = summary.format(name=facts.name)
    elif facts.what in _KNOWN_BY_NAME:
        summary = f"{facts.name} {predicate}"
    else:
        summary = f"{change.subject} {predicate}"
    return replace(change, sentence=f"{change.subject} {predicate}.", summary=summary)


def _changed(old: ObjectFacts, new: ObjectFacts) -> Iterator[InventoryChange]:
    differing = [fact for fact, value in new.facts.items() if fact in old.facts and _differs(fact, old, value)]
    for fact in ["serial"] if "serial" in differing else differing:
        if _SUPERSEDED_BY.get(fact) in differing or (fact == "used" and not _is_telling(old, new)):
            continue
        kind = ChangeKind.MOVED if fact in ("node", "stored on") else ChangeKind.CHANGED
        yield replace(_told(kind, new, *change_words(fact, old.facts, new.facts)), fact=fact)


def _differs(fact: str, old: ObjectFacts, value: Fact) -> bool:
    """Windows doesn't always write the name of a node in the same case."""
    if fact in ("node", "preferred owners", "possible owners", "stored on"):
        return str(old.facts[fact]).casefold() != str(value).casefold()
    return old.facts[fact] != value


def _is_telling(old: ObjectFacts, new: ObjectFacts) -> bool:
    was, used, size = (int(str(value)) for value in (old.facts["used"], new.facts["used"], new.facts["size"]))
    least = min(_TELLING_BYTES, _TELLING_SHARE * size, _TELLING_SHARE_OF_FREE * (size - used))
    return abs(used - was) >= max(GIB, least)


class _Labs:
    """Two labs. Their facts are told in the words of readings, followed by the fields that those don't cover."""

    def __init__(self, before: Cluster, now: Cluster) -> None:
        self._before, self._now, self._fields = before, now, FieldComparer(before, now)
        self._old, self._new = ({(part.what, part.key): part for part in lab_objects(lab)} for lab in (before, now))

    def changes(self) -> tuple[InventoryChange, ...]:
        """Return all differences."""
        # Most VMs of a large cluster are the same, and their facts take long to make.
        for key in [key for key, part in self._old.items() if part.what == "VM" and self._new.get(key) == part]:
            del self._old[key], self._new[key]
        facts = _lab_facts(self._before, self._old), _lab_facts(self._now, self._new)
        return changes_in_facts(*facts, self._of_fields) or changes_in_facts(
            *facts, partial(self._of_fields, with_bookkeeping=True)
        )

    def _of_fields(
        self, old: ObjectFacts, new: ObjectFacts, told: Sequence[InventoryChange], *, with_bookkeeping: bool = False
    ) -> Iterator[InventoryChange]:
        records = self._old[old.what, old.key].record, self._new[new.what, new.key].record
        names = (_FIELDS_OF_FACTS.get(change.fact, change.fact.replace(" ", "_")) for change in told)
        covered = [f".{name}." for of_fact in names for name in of_fact.split()]
        for field in self._fields.differences(*records):
            is_told = any(name in f".{'.'.join(field.path)}." for name in covered)
            if not is_told and (with_bookkeeping or not field.is_bookkeeping):
                yield _field_change(new, field)


def _lab_facts(cluster: Cluster, objects: Mapping[tuple[str, str], LabObject]) -> ClusterFacts:
    vms = (part.record for part in objects.values() if isinstance(part.record, VirtualMachine))
    known = {(facts.what, facts.key): facts for facts in facts_of(cluster, vms=vms).objects}
    return ClusterFacts(
        tuple(known.get(key) or ObjectFacts(*key, part.name, {}, part.parts_of) for key, part in objects.items())
    )


def _field_change(facts: ObjectFacts, field: FieldDifference) -> InventoryChange:
    words = f"has {field.now} instead of {field.before} for '{field.words}'"
    return replace(_told(ChangeKind.CHANGED, facts, field.before, field.now, words), fact=field.words)
