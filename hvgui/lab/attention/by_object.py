"""Splits Health's findings into one entry for each object, and says for which objects a look can be trusted."""

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import cached_property

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import GapCause, Topic
from hvgui.cluster.records.nodes import Node, NodeState
from hvgui.cluster.records.storage import Volume, VolumeState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.records.watched_past import VM_OFF
from hvgui.cluster.rules.health.catalogue import RULE_OF_STATE, check_of
from hvgui.cluster.rules.knowledge.facts import gap_of
from hvgui.cluster.rules.knowledge.gaps import is_of_absent_nodes, open_gaps_on
from hvgui.cluster.rules.measurements.trend import MIN_DAYS
from hvgui.cluster.rules.vms.backups import last_backup
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.lab.attention.absent_nodes import KINDS_OF_RESERVE, is_present
from hvgui.lab.attention.news import Look, News
from hvgui.lab.attention.told import Past, ToldFinding
from hvgui.requests.core.problems import NOT_READ
from hvgui.requests.findings.parts import of_node, of_vm, of_volume
from hvgui.requests.health.report import HealthFinding, HealthObject
from hvgui.requests.health.risks import object_key
from hvgui.requests.verdicts.host_statements import DRIVE_CAN_FILL

_NUMBER_OF_NAMESAKE = re.compile(r" #[0-9]+$")
_MAX_NAMES = 12
_PART_OF_VM = "\t"
"""Stands between the ID of a VM and that of its checkpoint."""
_OF_VMS = ("vm", "checkpoint")
_LISTS = (Topic.NODE, Topic.NODES, Topic.VMS, Topic.ROLES, Topic.VOLUMES)
"""If one of these wasn't read, an object that is missing may still exist."""
_KINDS_OF_ONE_NODE = frozenset(("node", NOT_READ, *(state.finding_kind for state in RULE_OF_STATE)))
"""The findings that a node has by itself. All others compare it with the rest, or depend on the rest."""


def look_of(
    cluster: Cluster,
    findings: Collection[HealthFinding],
    *,
    logged_kinds: Collection[str] = (),
    explained_keys: Collection[str] = (),
) -> Look:
    """Return Health's findings on a cluster for `news_for`. `logged_kinds` only restate last week's incidents."""
    found = entries_of(cluster, (finding for finding in findings if not finding.is_accepted), logged_kinds)
    accepted = entries_of(cluster, (finding for finding in findings if finding.is_accepted))
    if cluster.accepted_risks.risks:
        accepted += (entry for entry in found if _is_accepted_alone(cluster, entry))
        found = [entry for entry in found if not _is_accepted_alone(cluster, entry)]
    checked = _Checked(cluster, has_full_place=any(finding.kind == "volume-full" for finding in findings))
    return Look(found, checked.covers, accepted, explained_keys, checked.recovery_text)


def _is_accepted_alone(cluster: Cluster, entry: ToldFinding) -> bool:
    """A finding that has spread is open again, but it's no news for the objects for which it was accepted."""
    risks = cluster.accepted_risks.sharing(entry.key, (entry.object_id,))
    return any(risk.reaches(entry.severity.value) for risk in risks)


def entries_of(
    cluster: Cluster, findings: Iterable[HealthFinding], logged_kinds: Collection[str] = ()
) -> list[ToldFinding]:
    """Return an entry for each object of each finding."""
    entries: list[ToldFinding] = []
    past = _known_past(cluster)
    for finding in findings:
        cause = _cause_of(finding)
        entries += (
            ToldFinding(
                finding.severity,
                finding.title,
                finding.key,
                cause,
                _lasting_id(cluster, thing),
                thing.name,
                finding.days_left,
                finding.kind in logged_kinds,
                began_ms=_began_ms(cluster, cause, cluster.vms.get(VmId(thing.id)) if thing.kind == "vm" else None),
                rests_on=frozenset() if finding.days_left is None else past,
            )
            for thing in _subjects_of(finding) or [HealthObject("cluster", cluster.name)]
        )
    return entries


def _known_past(cluster: Cluster) -> frozenset[Past]:
    readings = cluster.readings
    known = set()
    if readings.watched is not None and readings.watched.rises:
        known.add(Past.PACE)
    if any(series.last_ordinal - series.first_ordinal >= MIN_DAYS for series in readings.history):
        known.add(Past.HISTORY)
    return frozenset(known)


def _began_ms(cluster: Cluster, cause: str, vm: VirtualMachine | None) -> int | None:
    """Return the `ToldFinding.began_ms` that a VM has now."""
    if vm is None:
        return None
    if cause == VM_OFF:
        past = cluster.readings.watched
        stop = None if past is None else past.stops.get(vm.guid.lower())
        return None if stop is None else stop.began_ms
    ended = last_backup(cluster, vm) if _is_of_backups(cause) else None
    return None if ended is None else round(1000 * ended.timestamp())


def _is_of_backups(cause: str) -> bool:
    check = check_of(cause)
    return check is not None and Topic.BACKUPS in check.needs


def joined_sentence(finding: HealthFinding, news: News) -> str:
    """Return which objects of a finding are news. Empty: all are, and the finding names them."""
    names = news.findings[finding.key]
    if len(names) >= len(set(_subjects_of(finding))):
        return subjects_sentence(finding, finding.sentence)
    return f"This is new for {list_names(names, _MAX_NAMES)}."


def subjects_sentence(finding: HealthFinding, told_text: str) -> str:
    """Return the objects that a finding is about. Empty: a text about it names them, or it has only one."""
    names = list(dict.fromkeys(thing.name for thing in _subjects_of(finding) if thing.kind != "checkpoint"))
    if len(names) <= 1 or all(name in told_text for name in names):
        return ""
    return f"That applies to {list_names(names, _MAX_NAMES)}."


def _name_in_key(finding: HealthFinding) -> str:
    return _NUMBER_OF_NAMESAKE.sub("", finding.key).partition(":")[2]


def _cause_of(finding: HealthFinding) -> str:
    """A key has the name of an object until Health groups it, or else what tells two causes of one kind apart."""
    name = _name_in_key(finding)
    if not name or finding.kind == VM_OFF or any(thing.name.casefold() == name for thing in finding.objects):
        return finding.kind
    return f"{finding.kind}:{name}"


def _subjects_of(finding: HealthFinding) -> list[HealthObject]:
    """Leave out the objects that only explain a finding. They change with the load and with each migration."""
    objects = finding.objects
    if not objects:
        return []
    if objects[0].kind in _OF_VMS:
        return [thing for thing in objects if thing.kind in _OF_VMS]
    if objects[0].name.casefold() == _name_in_key(finding) or finding.kind in KINDS_OF_RESERVE:
        return [thing for thing in objects if thing.kind not in _OF_VMS]
    return list(objects)


def _lasting_id(cluster: Cluster, thing: HealthObject) -> str:
    """Checkpoints of different VMs often have the same name."""
    vm = cluster.vms.get(VmId(thing.id)) if thing.kind == "checkpoint" else None
    if vm is None:
        return object_key(cluster, thing)
    guids = (checkpoint.guid for checkpoint in vm.snapshots if checkpoint.id == thing.part)
    return f"{object_key(cluster, of_vm(vm))}{_PART_OF_VM}{next(guids, '') or thing.name}"


class _Checked:
    """Knows which findings a reading would have shown. A silent node looks like mended findings and deleted VMs."""

    def __init__(self, cluster: Cluster, *, has_full_place: bool) -> None:
        self._cluster = cluster
        self._has_full_place = has_full_place
        self._past = _known_past(cluster)

    def covers(self, told: ToldFinding) -> bool:
        """Return whether the object of an earlier entry was checked for its cause, or is known to be deleted."""
        check = check_of(told.cause)
        needs = check.needs if check else ()
        kind = told.cause.partition(":")[0]
        if not told.rests_on <= self._past:
            return False
        if told.object_id.partition(" ")[0] not in ("vm", "node", "volume"):
            is_of_reserve = kind in KINDS_OF_RESERVE
            return self._has_all_nodes(in_service=is_of_reserve) and self._was_read(needs, None)
        record = self._records.get(told.object_id.partition(_PART_OF_VM)[0])
        if record is None:
            return self._has_whole_lists
        if kind == DRIVE_CAN_FILL and self._has_full_place:
            return False  # Health doesn't say of a full drive that it can fill up.
        if kind in KINDS_OF_RESERVE and not self._has_all_nodes(in_service=True):
            return False
        return self._can_show(record, told) and self._was_read(needs, record)

    def recovery_text(self, ended: Sequence[ToldFinding]) -> str:
        """Return that the VMs or nodes of an ended finding are back. Empty: it's of another kind, or they aren't."""
        records = [self._records.get(told.object_id) for told in ended]
        names = list_names([record.name for record in records if record is not None])
        if ended[0].cause == VM_OFF and all(isinstance(vm, VirtualMachine) and vm.is_running for vm in records):
            return f"{names} {plural(len(ended), 'runs', 'run')} again"
        if ended[0].cause == VM_OFF and None not in records:
            return f"{names} {plural(len(ended), 'has', 'have')} run again"
        if _is_of_backups(ended[0].cause) and None not in records:
            return f"{names} {plural(len(ended), 'was', 'were')} backed up again"
        if ended[0].cause == "node" and all(isinstance(node, Node) and node.state is NodeState.UP for node in records):
            return f"{names} {plural(len(ended), 'is', 'are')} back in service"
        return ""

    def _can_show(self, record: VirtualMachine | Node | Volume, told: ToldFinding) -> bool:
        kind = told.cause.partition(":")[0]
        if isinstance(record, Volume):
            return record.state is not VolumeState.OFFLINE
        if isinstance(record, Node):
            return self._answers(record) if kind in _KINDS_OF_ONE_NODE else self._has_all_nodes(in_service=False)
        # A VM that doesn't run may have failed to start, or be moved. Only a later stop shows that it has run.
        # Likewise, only a later backup ends a missed one, whatever is known of its rhythm.
        if (kind == VM_OFF and not record.is_running) or _is_of_backups(kind):
            began_ms = _began_ms(self._cluster, kind, record)
            if began_ms is None or not told.is_over_by(began_ms):
                return False
        return self._answers(self._cluster.nodes[record.owner]) and record.id not in self._vms_as_last_read

    def _was_read(self, topics: Iterable[Topic], record: object) -> bool:
        gaps = (gap_of(self._cluster, topic, record) for topic in topics)
        return all(gap is None or gap.cause is GapCause.NOT_ASKED for gap in gaps)

    def _answers(self, node: Node) -> bool:
        return is_present(node) and self._was_read((Topic.NODE,), node)

    def _has_all_nodes(self, *, in_service: bool) -> bool:
        is_paused = any(node.state is NodeState.PAUSED for node in self._cluster.member_nodes)
        return self._all_answer and not (in_service and is_paused)

    @cached_property
    def _all_answer(self) -> bool:
        return all(map(self._answers, self._cluster.member_nodes))

    @cached_property
    def _has_whole_lists(self) -> bool:
        cluster = self._cluster
        gaps = (gap for gap in open_gaps_on(cluster, _LISTS) if gap.cause is not GapCause.NOT_ASKED)
        return all(gap.topic is Topic.NODE and is_of_absent_nodes(cluster, gap) for gap in gaps)

    @cached_property
    def _vms_as_last_read(self) -> set[VmId]:
        return {vm for known in self._cluster.gaps.last_known for vm in known.vms}

    @cached_property
    def _records(self) -> dict[str, VirtualMachine | Node | Volume]:
        return dict(self._list_records())

    def _list_records(self) -> Iterator[tuple[str, VirtualMachine | Node | Volume]]:
        cluster = self._cluster
        yield from ((object_key(cluster, of_vm(vm)), vm) for vm in cluster.vms.values())
        yield from ((object_key(cluster, of_node(node)), node) for node in cluster.member_nodes)
        yield from ((object_key(cluster, of_volume(volume)), volume) for volume in cluster.volumes.values())
