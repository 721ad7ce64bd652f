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
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.lab.attention.absent_nodes import KINDS_OF_RESERVE, is_present
from hvgui.lab.attention.news import Look, News
from hvgui.lab.attention.told import ToldFinding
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
            )
            for thing in _subjects_of(finding) or [HealthObject("cluster", cluster.name)]
        )
    return entries


def joined_sentence(finding: HealthFinding, news: News) -> str:
    """Return which objects of a finding are news. Empty: all are, and the finding names them."""
    names = news.findings[finding.key]
    is_whole = len(names) >= len(set(_subjects_of(finding)))
    if is_whole and (len(names) == 1 or all(name in finding.sentence for name in names)):
        return ""
    return f"This is new for {list_names(names, _MAX_NAMES)}."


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

    def covers(self, told: ToldFinding) -> bool:
        """Return whether the object of an earlier entry was checked for its cause, or is known to be deleted."""
        check = check_of(told.cause)
        needs = check.needs if check else ()
        kind = told.cause.partition(":")[0]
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
        return self._can_show(record, kind, needs) and self._was_read(needs, record)

    def recovery_text(self, ended: Sequence[ToldFinding]) -> str:
        """Return that the VMs or nodes of an ended finding are back. Empty: it's of another kind, or they aren't."""
        records = [self._records.get(told.object_id) for told in ended]
        names = list_names([record.name for record in records if record is not None])
        if ended[0].cause == VM_OFF and all(isinstance(vm, VirtualMachine) and vm.is_running for vm in records):
            return f"{names} {plural(len(ended), 'runs', 'run')} again"
        if ended[0].cause == "node" and all(isinstance(node, Node) and node.state is NodeState.UP for node in records):
            return f"{names} {plural(len(ended), 'is', 'are')} back in service"
        return ""

    def _can_show(self, record: VirtualMachine | Node | Volume, kind: str, needs: Collection[Topic]) -> bool:
        if isinstance(record, Volume):
            return record.state is not VolumeState.OFFLINE
        if isinstance(record, Node):
            return self._answers(record) if kind in _KINDS_OF_ONE_NODE else self._has_all_nodes(in_service=False)
        if kind == VM_OFF and not record.is_running:
            return False  # It has failed to start, or is being moved.
        # Health only looks at the backups of the VMs whose data changes.
        if Topic.BACKUPS in needs and not (record.state.holds_memory and _has_backup_time(record)):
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


def _has_backup_time(vm: VirtualMachine) -> bool:
    return vm.protection.backup_age_seconds is not None
