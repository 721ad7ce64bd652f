"""How findings are split by object, and for which objects a reading may call one gone."""

from collections.abc import Callable

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.accepted_risks import AcceptedRisk, AcceptedRisks
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import FactGap, FactGaps, GapCause, Topic
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.protection import VmProtection
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.records.watched_past import OpenStop, SpaceRise, WatchedPast
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.lab.attention.by_object import entries_of, look_of
from hvgui.lab.attention.told import ToldFinding
from hvgui.requests.findings.parts import of_cluster, of_node, of_vm, of_volume
from hvgui.requests.health.report import HealthFinding, HealthFix


@pytest.fixture(scope="module")
def record() -> ClusterRecord:
    made = Lab.new(nodes=2, vms=2).world.cluster.record()
    protection = replace(made.vms[0].protection, backup_age_seconds=3600)
    vms = (replace(vm, owner=vm.id, guid=f"guid-{vm.id}", protection=protection) for vm in made.vms)
    return replace(made, vms=tuple(vms), collected="2027-03-01T07:00+00:00")


def entries(record: ClusterRecord, key: str, kinds: str) -> list[ToldFinding]:
    """Return the entries of a finding on the first object of each kind. `{vm}` and the like in its key are names."""
    cluster = Cluster(record)
    things = {
        "vm": of_vm(record.vms[0]),
        "node": of_node(record.nodes[0]),
        "volume": of_volume(record.volumes[0]),
        "cluster": of_cluster(cluster),
    }
    key = key.format_map({kind: thing.name.casefold() for kind, thing in things.items()})
    objects = tuple(things[kind] for kind in kinds.split())
    return entries_of(cluster, [HealthFinding(key, HealthSeverity.WARNING, "", "", objects, HealthFix(""))])


@pytest.mark.parametrize(
    ("key", "kinds", "cause", "kept"),
    [
        ("old-backup:{vm}", "vm", "old-backup", "vm"),
        ("old-backup:{vm} #2", "vm", "old-backup", "vm"),
        ("old-backup", "vm", "old-backup", "vm"),
        ("vm-off:open critical group", "vm", "vm-off", "vm"),
        ("overload:memory", "node", "overload:memory", "node"),
        ("volume-full:{volume}", "volume vm", "volume-full", "volume"),
        ("local-iso:{vm}", "vm node", "local-iso", "vm"),
        ("together:web", "vm node", "together:web", "vm"),
        ("no-reserve", "node vm", "no-reserve", "node"),
        ("start-errors", "node vm", "start-errors", "node vm"),
    ],
)
def test_entry_has_the_cause_and_the_objects_that_a_finding_is_about(record, key, kinds, cause, kept) -> None:
    found = entries(record, key, kinds)
    assert {entry.cause for entry in found} == {cause}
    assert [entry.object_id.partition(" ")[0] for entry in found] == kept.split()


def with_vm(**fields) -> Callable[[ClusterRecord], ClusterRecord]:
    return lambda record: replace(record, vms=(replace(record.vms[0], **fields), *record.vms[1:]))


def with_node(number: int, **fields) -> Callable[[ClusterRecord], ClusterRecord]:
    def change(record: ClusterRecord) -> ClusterRecord:
        nodes = (replace(node, **fields) if node.id == number else node for node in record.nodes)
        return replace(record, nodes=tuple(nodes))

    return change


def with_gap(topic: Topic, cause: GapCause = GapCause.FAILED) -> Callable[[ClusterRecord], ClusterRecord]:
    return lambda record: replace(record, gaps=FactGaps((FactGap(topic, cause),), is_recorded=True))


backed_up = with_vm(protection=VmProtection(backup_age_seconds=60))


def with_past(record: ClusterRecord, **past) -> ClusterRecord:
    return replace(record, readings=replace(record.readings, watched=WatchedPast(0, **past)))


def without_vm(record: ClusterRecord) -> ClusterRecord:
    return replace(record, vms=record.vms[1:])


@pytest.mark.parametrize(("change", "is_same"), [(with_vm(name="RENAMED"), True), (with_vm(guid="restored"), False)])
def test_vm_is_known_by_its_id(record: ClusterRecord, change, is_same: bool) -> None:
    before, after = (entries(one, "old-backup:{vm}", "vm")[0].identity for one in (record, change(record)))
    assert (before == after) is is_same


@pytest.mark.parametrize(
    ("key", "kind", "changes", "was_checked"),
    [
        ("old-backup", "vm", [], False),
        ("old-backup", "vm", [backed_up], True),
        ("old-backup", "vm", [backed_up, with_node(0, unanswered_since_ns=0)], False),
        ("old-backup", "vm", [backed_up, with_node(1, unanswered_since_ns=0)], True),
        ("old-backup", "vm", [with_vm(state=VmState.OFF)], False),
        ("old-backup", "vm", [with_vm(protection=VmProtection())], False),
        ("old-backup", "vm", [backed_up, with_gap(Topic.BACKUPS)], False),
        ("old-backup", "vm", [backed_up, with_gap(Topic.CLOCKS)], True),
        ("old-backup", "vm", [without_vm], True),
        ("old-backup", "vm", [without_vm, with_gap(Topic.VMS)], False),
        ("vm-off", "vm", [], True),
        ("vm-off", "vm", [with_vm(state=VmState.CRITICAL)], False),
        ("clock", "node", [with_node(0, state=NodeState.DOWN)], False),
        ("clock", "node", [with_node(1, state=NodeState.DOWN)], True),
        ("no-reserve", "node", [], True),
        ("no-reserve", "node", [with_node(1, state=NodeState.PAUSED)], False),
        ("core-group", "cluster", [with_gap(Topic.ROLES)], False),
        ("volume-full", "volume", [], True),
        ("volume-full", "volume", [with_gap(Topic.VOLUME_SPACE)], False),
    ],
)
def test_reading_only_clears_what_it_could_have_shown(record, key, kind, changes, was_checked) -> None:
    (told,) = entries(record, key, kind)
    for change in changes:
        record = change(record)
    assert look_of(Cluster(record), []).was_checked(told) is was_checked


@pytest.mark.parametrize(
    ("key", "kind", "text"),
    [
        ("vm-off:{vm}", "vm", "{} runs again"),
        ("node:{node}", "node", "{} is back in service"),
        ("old-backup", "vm", "{} was backed up again"),
        ("local-iso", "vm", ""),
    ],
)
def test_end_is_put_plainly_if_the_object_is_back(record, key, kind, text) -> None:
    ended = entries(record, key, kind)
    assert look_of(Cluster(record), ()).recovery_text(ended) == text.format(ended[0].name)
    paused = tuple(replace(node, state=NodeState.PAUSED) for node in record.nodes)
    assert not look_of(Cluster(replace(record, nodes=paused, vms=())), ()).recovery_text(ended)


def test_only_a_later_stop_shows_that_a_stopped_vm_has_run(record) -> None:
    off = with_vm(state=VmState.OFF)(record)
    first, later = (with_past(off, stops={"guid-0": OpenStop(began_ms)}) for began_ms in (10**8, 10**9))
    (told,) = entries(first, "vm-off:{vm}", "vm")
    assert [look_of(Cluster(one), []).was_checked(told) for one in (off, first, later)] == [False, False, True]


def test_time_left_only_ends_in_a_look_that_has_the_past(record) -> None:
    rising, steady = (with_past(record, rises={"v": SpaceRise(pace, 2)}) for pace in (10**12, 0))
    objects = (of_volume(record.volumes[0]),)
    finding = HealthFinding("volume-full", HealthSeverity.CRITICAL, "", "", objects, HealthFix(""), days_left=1)
    (told,) = entries_of(Cluster(rising), [finding])
    looks = (record, with_past(record), steady)
    assert [look_of(Cluster(one), []).was_checked(told) for one in looks] == [False, False, True]


def test_drive_that_has_become_full_can_still_fill_up(record) -> None:
    (told,) = entries(record, "drive-can-fill", "vm")
    full = HealthFinding("volume-full:d", HealthSeverity.WARNING, "", "", (), HealthFix(""))
    assert [look_of(Cluster(record), findings).was_checked(told) for findings in ([], [full])] == [True, False]


def test_accepted_vm_stays_accepted_in_a_group_that_is_open(record) -> None:
    risks = AcceptedRisks((AcceptedRisk("old-backup:an old name", objects=("vm guid-0",)),))
    group = HealthFinding("old-backup", HealthSeverity.WARNING, "", "", tuple(map(of_vm, record.vms)), HealthFix(""))
    look = look_of(Cluster(replace(record, accepted_risks=risks)), [group])
    assert [entry.object_id for entry in look.found] == ["vm guid-1"]
    assert [entry.object_id for entry in look.accepted] == ["vm guid-0"]
