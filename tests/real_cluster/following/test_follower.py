"""The follower on readings that are written by hand, so that each test has exactly one thing go wrong."""

import random
from datetime import date, timedelta

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.rules.knowledge.gaps import gap_clause, open_gaps
from hvgui.cluster.rules.knowledge.sources import origin_of
from hvgui.cluster.values.units import GIB
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.recording.clock_history import ClockHistory
from hvgui.exchange.recording.events import Change
from hvgui.exchange.recording.live_readings import (
    JobReading,
    LightReading,
    LoggedMigration,
    MeasuredLoads,
    NoAnswerCause,
    NodeReading,
    VmReading,
    VolumeReading,
)
from hvgui.real_cluster.following.clock import WindowClock, with_first_day
from hvgui.real_cluster.following.follower import Follower
from hvgui.real_cluster.following.jobs import LOG_WAIT_MS
from hvgui.real_cluster.following.last_known_values import state_text, without_answers
from hvgui.real_cluster.following.measured_samples import measured_sample
from hvgui.real_cluster.following.record_changes import changes_between
from hvgui.real_cluster.following.stable_ids import StableIds
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.inventories import measured_inventories as measured
from tests.harness.inventories.imperfect_inventories import write_readings

START_MS = 1_800_000_000_000


class Watched:
    """A follower with the rows of its next reading, and a copy of the cluster that only gets the changes."""

    def __init__(self, record=None):
        record = record or small_record(tuple(small_vm(number, number) for number in range(3)), nodes=3)
        self.follower = Follower(WindowClock(START_MS, ClockHistory.constant(60)), StableIds())
        self.follower.on_full_reading(record, START_MS)
        names = {node.id: node.name for node in record.nodes}
        self.nodes = [NodeReading(node.name, node.state) for node in record.nodes]
        self.vms = [VmReading(vm.guid.lower(), vm.name, names[vm.owner], vm.state) for vm in record.vms]
        self.volumes = tuple(VolumeReading(volume.name, volume.state) for volume in record.volumes)
        self.time_ms, self.mirror = START_MS, None

    def node(self, row, **fields):
        self.nodes[row] = replace(self.nodes[row], **fields)

    def vm(self, row, **fields):
        self.vms[row] = replace(self.vms[row], **fields)

    def read(self, seconds=5, **fields):
        self.time_ms += 1000 * seconds
        loads, silent = MeasuredLoads.unknown(len(self.nodes), len(self.vms)), {n.name for n in self.nodes if n.silence}
        answers = np.array([vm.node not in silent for vm in self.vms], dtype=bool)
        loads.vm_assigned_bytes[answers], loads.vm_cpu_share[answers] = 3 * GIB, 0.25
        fields = {"volumes": self.volumes, "witness_is_online": True} | fields
        return self.take(LightReading(self.time_ms, tuple(self.nodes), tuple(self.vms), loads, **fields))

    def take(self, reading):
        before = self.follower.last
        update = self.follower.on_light_reading(reading)
        if before is None:
            self.mirror = Cluster(update.record)
        else:
            self.mirror.apply(changes_between(before.record, update.record))
        assert self.mirror.vms == {vm.id: vm for vm in update.record.vms}
        assert self.mirror.nodes == {node.id: node for node in update.record.nodes}
        assert self.mirror.tasks == {task.id: task for task in update.record.tasks}
        assert (self.mirror.gaps, self.mirror.operations) == (update.record.gaps, update.record.operations)
        return update

    def unknowns(self):
        return [gap_clause(self.mirror, gap) for gap in open_gaps(self.mirror)]

    def move(self, state=TaskState.RUNNING, key="job"):
        vm = self.vms[0]
        nodes = [node.name for node in self.nodes]
        return JobReading(key, TaskKind.LIVE_MIGRATION, vm.id, nodes[0], state, START_MS + 6_000, 20_000, nodes[1])


@pytest.fixture
def watched():
    started = Watched()
    started.read()
    assert started.unknowns() == []
    return started


def changes(update):
    return [happening.change for happening in update.happenings]


def test_a_silent_node_keeps_its_vms_without_loads_and_leaves_a_gap(watched):
    name, answered_ms = watched.nodes[0].name, watched.time_ms
    before = dict(watched.mirror.vms)
    watched.node(0, silence=NoAnswerCause.NO_ANSWER)
    watched.vms = [vm for vm in watched.vms if vm.node != name]
    assert changes(watched.read()) == [Change.NODE_SILENT]
    update = watched.read()
    assert (update.happenings, watched.mirror.vms) == ((), before)
    assert watched.unknowns() == [f"{name} doesn't answer"]
    assert watched.mirror.nodes[0].unanswered_since_ns == watched.follower.clock.in_ns(answered_ms)
    sample = measured_sample(update.record, update.reading, 0)
    is_there = [vm.owner == 0 for vm in update.record.vms]
    assert np.isnan(sample.vm_memory_bytes).tolist() == np.isnan(sample.vm_cpu_share).tolist() == is_there
    assert {state_text(update.reading, vm) for vm in update.reading.vms if vm.node == name} == {"unknown"}


def test_a_lost_connection_changes_nothing_but_makes_everything_unknown(watched):
    before = dict(watched.mirror.vms)
    update = watched.take(without_answers(watched.time_ms + 1))
    assert (changes(update), watched.mirror.vms) == ([Change.CONNECTION_LOST], before)
    assert watched.unknowns() == ["the cluster doesn't answer"]
    assert {state_text(update.reading, each) for each in (*update.reading.nodes, *update.reading.vms)} == {"unknown"}
    update = watched.read()
    assert (changes(update), watched.unknowns(), update.needs_full_reading) == ([Change.CONNECTION_BACK], [], True)


def test_a_volume_without_a_state_is_a_gap(watched):
    watched.read(volumes=())
    assert len(watched.unknowns()) == 1


@pytest.mark.parametrize("is_seen_failed", [True, False])
def test_a_crash_is_one_failure_of_each_vm_even_if_no_reading_sees_it_failed(watched, is_seen_failed):
    watched.node(0, state=NodeState.DOWN, silence=NoAnswerCause.NO_ANSWER)
    updates = []
    for state in (VmState.CRITICAL, VmState.STARTING, VmState.CRITICAL) if is_seen_failed else ():
        watched.vms = [replace(vm, state=state) if vm.id == watched.vms[0].id else vm for vm in watched.vms]
        updates.append(watched.read())
    watched.vm(0, state=VmState.RUNNING, node=watched.nodes[1].name)
    updates.append(watched.read())
    told = [change for update in updates for change in changes(update)]
    assert told == [Change.NODE_DOWN, Change.VM_FAILED, Change.VM_FAILED_OVER]
    assert watched.unknowns() == []


def test_a_migration_is_a_task_until_the_log_has_told_its_pause(watched):
    assert [event.code for event in watched.read(jobs=(watched.move(),)).events] == ["live-migrate-began"]
    (task,) = watched.mirror.tasks.values()
    assert (task.source, task.target, task.reserved_bytes) == (0, 1, 3 * GIB)
    watched.vm(0, node=watched.nodes[1].name)
    done = (watched.move(TaskState.SUCCEEDED),)
    assert watched.read(jobs=done).events == ()
    (ended,) = watched.read(jobs=done, logged=(LoggedMigration(watched.vms[0].id, watched.time_ms, 0.19),)).ended
    assert (ended.task.id, ended.task.result.duration_seconds, ended.task.result.blackout_seconds) == (
        task.id,
        20,
        0.19,
    )
    assert (watched.read(jobs=done).events, watched.mirror.tasks) == ((), {})


def test_without_the_log_a_migration_has_no_pause_instead_of_a_short_one(watched):
    done = (watched.move(TaskState.SUCCEEDED),)
    watched.read(jobs=done)
    (ended,) = watched.read(LOG_WAIT_MS // 1000, jobs=done).ended
    assert (ended.task.state, ended.task.result) == (TaskState.SUCCEEDED, None)
    assert "pause" not in ended.task.message


def test_jobs_that_had_ended_before_the_first_reading_are_not_told():
    watched = Watched()
    done = (watched.move(TaskState.SUCCEEDED),)
    assert [watched.read(30, jobs=done).events for _ in range(3)] == [(), (), ()]


def test_a_job_waits_for_its_silent_node_and_is_unknown_if_it_is_gone_then(watched):
    watched.read(jobs=(watched.move(),))
    watched.node(0, silence=NoAnswerCause.NO_ANSWER)
    assert (watched.read(600).ended, len(watched.mirror.tasks)) == ((), 1)
    watched.node(0, silence=None)
    assert [ended.task.state for ended in watched.read().ended] == [TaskState.UNKNOWN]


@pytest.mark.parametrize(
    ("fields", "state"),
    [
        ({"drain": DrainState.COMPLETED}, TaskState.SUCCEEDED),
        ({"drain": DrainState.FAILED}, TaskState.FAILED),
        ({"drain": DrainState.NONE, "state": NodeState.UP}, TaskState.CANCELLED),
        ({"state": NodeState.DOWN}, TaskState.UNKNOWN),
    ],
)
def test_a_drain_ends_once_as_the_cluster_says(watched, fields, state):
    watched.node(2, state=NodeState.PAUSED, drain=DrainState.IN_PROGRESS)
    assert changes(watched.read()) == [Change.DRAIN_BEGAN]
    watched.node(2, **fields)
    watched.read()
    watched.read()
    assert [operation.state for operation in watched.mirror.operations.ended] == [state]
    assert watched.mirror.operations.running == ()


def test_a_new_vm_is_shown_at_once_and_asks_for_one_full_reading(watched):
    watched.vms.append(VmReading("new-id", "新しい", watched.nodes[2].name, VmState.RUNNING))
    assert [watched.read().needs_full_reading for _ in range(3)] == [True, False, False]
    assert watched.unknowns() == ["hvgui hasn't read the disks of 新しい yet"]
    watched.vms.pop(0)
    assert changes(watched.read()) == [Change.VM_REMOVED]
    assert sorted(watched.mirror.vms) == [1, 2, 3]


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(4))
def test_objects_keep_their_ids_and_all_that_refers_to_them(seed, tmp_path):
    record = read_inventory(write_readings(seed, tmp_path)[0]).record
    ids, chance = StableIds(), random.Random(seed)
    for give, keys in (
        (ids.node, [node.name for node in record.nodes]),
        (ids.vm, [vm.guid for vm in record.vms]),
        (ids.volume, [volume.share or volume.name for volume in record.volumes]),
    ):
        for key in ("removed", *chance.sample(keys, len(keys))):
            give(key)
    renumbered = ids.renumbered(record)
    assert [vm.id for vm in renumbered.vms] == [ids.vm(vm.guid) for vm in renumbered.vms]
    assert inconsistencies(renumbered) == inconsistencies(record)

    def by_names(of):
        cluster = Cluster(of)
        vms = {
            vm.guid: (
                cluster.nodes[vm.owner].name,
                [cluster.nodes[node].name for node in (*vm.preferred_owners, *(vm.possible_owners or ()))],
                [cluster.volumes[disk.volume].name for disk in vm.disks if disk.volume is not None],
                origin_of(cluster, Input.CPU_LOAD, vm),
            )
            for vm in of.vms
        }
        links = {(cluster.nodes[link.node].name, origin_of(cluster, Input.LINK_SPEED, link)) for link in of.links}
        return vms, links, [gap_clause(cluster, gap) for gap in open_gaps(cluster)]

    assert by_names(renumbered) == by_names(record)


@pytest.mark.parametrize("days_earlier", [0, 1, 6, 9])
def test_a_measured_week_stays_on_its_weekdays(days_earlier):
    record, read_on = small_record(), date(2026, 12, 27)
    week = LoadCurve(CurveKind.RECORDED, period_seconds=3600.0, recorded=tuple(map(float, range(168))))
    vm = replace(record.vms[0], load=replace(record.vms[0].load, cpu=week))
    record = replace(record, vms=(vm,), first_day=read_on.isoformat())
    shifted = with_first_day(record, read_on - timedelta(days_earlier)).vms[0].load.cpu
    assert shifted.recorded[(24 * days_earlier + 5) % 168] == 5


@pytest.mark.parametrize("is_automatic", [True, False, None])
def test_start_and_stop_ask_for_a_full_reading_if_they_may_change_an_automatic_checkpoint(is_automatic):
    watched = Watched(small_record((replace(small_vm(0, 0), automatic_checkpoints=is_automatic),), nodes=3))
    watched.read()
    asked = []
    for state in (VmState.PAUSED, VmState.OFF, VmState.RUNNING):
        watched.vm(0, state=state)
        asked.append(watched.read().needs_full_reading)
    assert asked == [False, bool(is_automatic), bool(is_automatic)]


def test_highest_demand_of_static_memory_outlasts_its_full_reading(tmp_path):
    def read(demand_bytes):
        vms = (measured.vm(1, MemoryDemand=demand_bytes), measured.vm(2))
        return measured.imported(measured.inventory(*vms), tmp_path).record

    watched = Watched(read(7 * GIB))
    watched.follower.on_full_reading(read(GIB), START_MS + 1)
    assert [vm.reported.peak_demand_bytes for vm in watched.read().record.vms] == [7 * GIB, None]
