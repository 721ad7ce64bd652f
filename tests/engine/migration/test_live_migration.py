"""Live migration: its duration, checked against hand calculations, and what can stop it at each step."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.records.storage import Lun, LunUse, VirtualDisk, VolumeState
from hvgui.cluster.records.tasks import MigrationResult, Phase, TaskState
from hvgui.cluster.records.vm_settings import Clients, Load, LoadCurve, MemoryRegion, VideoStream, WritePattern
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import DEFAULT_PROFILE, PROFILES
from hvgui.cluster.values.ids import LunId, NodeId, VmId
from hvgui.cluster.values.units import GIB, MIB, NANOSECONDS, TIB
from hvgui.engine import run
from hvgui.engine.metrics import migration_progress
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder
from hvgui.exchange.building.samples import sample
from hvgui.requests.migration.live_migration import CancelMigration, LiveMigrate
from hvgui.requests.network.cluster_networks import CutLink, RestoreLink, SetLinkSpeed
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode, ResumeNode
from hvgui.requests.vms.memory_and_processors import SetLoad
from tests.harness.engine.engine_world import CLIENTS, LINK, MIGRATION, NODE1, NODE2, NODE3, VM, Lab, guest, lab_record

TIMINGS = DEFAULT_PROFILE.timings
FIRST_PASS_SECONDS = (2 * GIB / 4096 * 4104 - TIMINGS.in_flight_bytes) / LINK
PATH_SECONDS = 2 * 0.0001
"""The latency over both nodes' links, a tenth of a millisecond each."""
BLACKOUT_SECONDS = (
    TIMINGS.stop_seconds
    + 3 * PATH_SECONDS
    + (TIMINGS.in_flight_bytes + TIMINGS.device_state_bytes) / LINK
    + TIMINGS.storage_handover_seconds
    + TIMINGS.resume_seconds
    + TIMINGS.arp_seconds
)
STEPS = {"setup": 1.0, "copying": 10.0, "sending": 3.0 + FIRST_PASS_SECONDS + 0.01}
STEPS["handover"] = 3.0 + FIRST_PASS_SECONDS + BLACKOUT_SECONDS - 0.03
STEPS["arp"] = 3.0 + FIRST_PASS_SECONDS + BLACKOUT_SECONDS - 0.005


def started(at: float, clients: Clients | None = None) -> Lab:
    """A lab at a later moment, in which a VM that writes nothing started to migrate at time 0."""
    lab = Lab(lab_record(guest(clients=clients)))
    lab.ask(LiveMigrate(VM, NODE2))
    lab.until(at)
    return lab


def result(lab: Lab) -> MigrationResult:
    found = lab.ended().result
    assert found is not None
    return found


def assert_runs_at(lab: Lab, node: NodeId) -> None:
    assert (lab.vm.owner, lab.vm.state, lab.vm.task) == (node, VmState.RUNNING, None)
    other = NODE2 if node == NODE1 else NODE1
    assert lab.world.cluster.assigned_bytes_on(node) == 2 * GIB
    assert lab.world.cluster.assigned_bytes_on(other) == 0
    for one in (NODE1, NODE2):
        held = lab.world.cluster.nodes[one].memory_for_vms_bytes - lab.world.cluster.free_bytes_on(one)
        assert held == lab.world.cluster.assigned_bytes_on(one), "memory is still reserved"
    assert not lab.world.flows.owners
    assert not lab.world.halted and not lab.world.unreachable


def test_idle_guest_needs_setup_one_pass_and_a_short_blackout() -> None:
    lab = started(0.0)
    lab.until_quiet()
    done = result(lab)
    assert lab.ended().state is TaskState.SUCCEEDED
    assert done.duration_seconds == pytest.approx(
        TIMINGS.setup_seconds + FIRST_PASS_SECONDS + BLACKOUT_SECONDS, abs=1e-6
    )
    assert done.blackout_seconds == pytest.approx(BLACKOUT_SECONDS, abs=1e-6)
    assert done.sent_bytes == 2 * GIB // 4096 * 4104 + TIMINGS.device_state_bytes
    assert (done.passes, done.converged) == (1, True)
    assert_runs_at(lab, NODE2)


def test_migration_events_are_complete_and_in_order() -> None:
    lab = started(0.0)
    lab.until_quiet()
    assert lab.codes == ["live-migrate-began", "pass-began", "blackout-began", "resumed", "live-migrate-succeeded"]
    assert [event.serial for event in lab.sink.events] == [1, 2, 3, 4, 5]
    assert "VM00" in lab.sink.events[1].message and "NODE2" in lab.sink.events[1].message


def test_a_random_writer_converges_and_every_pass_is_smaller() -> None:
    lab = Lab(lab_record(guest(regions=(MemoryRegion("hot", 512 * MIB, 30e6),))))
    lab.ask(LiveMigrate(VM, NODE2))
    lab.until_quiet()
    sizes = [one.sent_bytes for one in result(lab).memory_passes]
    assert len(sizes) >= 2 and sizes == sorted(sizes, reverse=True)
    assert result(lab).converged
    assert result(lab).sent_bytes == pytest.approx(sum(sizes), rel=0.02)


def test_working_set_that_outruns_the_link_is_forced_to_stop_and_still_moves() -> None:
    lab = Lab(lab_record(guest(regions=(MemoryRegion("hot", 1024 * MIB, 4e9),))))
    lab.ask(LiveMigrate(VM, NODE2))
    lab.until_quiet()
    assert lab.ended().state is TaskState.SUCCEEDED
    assert not result(lab).converged
    assert result(lab).blackout_seconds == pytest.approx(1024 * MIB / 4096 * 4104 / LINK, rel=0.05)
    assert_runs_at(lab, NODE2)


def test_cpu_starved_guest_dirties_fewer_pages() -> None:
    """With a demand of 64 processors on 16, the guest gets about a quarter of its usual work done."""
    hot = (MemoryRegion("hot", 1024 * MIB, 60e6),)
    alone = Lab(lab_record(guest(regions=hot, cpu=LoadCurve(level=1.0))))
    crowd = [guest(number, gigabytes=1, cpu=LoadCurve(level=1.0)) for number in range(1, 28)]
    crowded = Lab(lab_record(guest(regions=hot, cpu=LoadCurve(level=1.0)), *crowd))
    for lab in (alone, crowded):
        lab.ask(LiveMigrate(VM, NODE2))
        lab.until_quiet()
    assert result(crowded).memory_passes[0].rest_bytes < 0.5 * result(alone).memory_passes[0].rest_bytes


def test_idle_guest_meets_a_zero_blackout_target() -> None:
    rule = replace(DEFAULT_PROFILE.pass_rule, blackout_target_seconds=0.0)
    lab = Lab(lab_record(guest(), profile=replace(DEFAULT_PROFILE, pass_rule=rule)))
    lab.ask(LiveMigrate(VM, NODE2))
    lab.until_quiet()
    assert (result(lab).passes, result(lab).converged) == (1, True)


def test_high_latency_slows_the_sender_and_lengthens_the_blackout() -> None:
    """50 ms to the switch and 50 ms from it: 3.3 MB at a time, five times a second, and three one-way trips in the
    blackout.
    """
    record = lab_record(guest())
    links = tuple(replace(link, latency_seconds=0.05) for link in record.links)
    lab = Lab(replace(record, links=links))
    lab.ask(LiveMigrate(VM, NODE2))
    lab.until_quiet()
    window = TIMINGS.in_flight_bytes / 0.2
    assert window < LINK
    blackout = BLACKOUT_SECONDS + 3 * (0.1 - PATH_SECONDS)
    blackout += (TIMINGS.in_flight_bytes + TIMINGS.device_state_bytes) * (1 / window - 1 / LINK)
    assert result(lab).blackout_seconds == pytest.approx(blackout, abs=1e-6)
    first_pass = FIRST_PASS_SECONDS * LINK / window
    assert result(lab).duration_seconds == pytest.approx(TIMINGS.setup_seconds + first_pass + blackout, abs=1e-6)


def test_busier_guest_writes_more() -> None:
    """Twice the processor time from second 5 on means twice the writes, and changes the guest's mean load."""
    hot = (MemoryRegion("hot", 1024 * MIB, 20e6, WritePattern.CYCLIC),)
    rest = {}
    for level in (0.2, 0.4):
        lab = Lab(lab_record(guest(regions=hot, cpu=LoadCurve(level=0.2))))
        lab.ask(LiveMigrate(VM, NODE2))
        lab.until(5.0)
        lab.ask(SetLoad(VM, Load(cpu=LoadCurve(level=level))))
        lab.until_quiet()
        rest[level] = result(lab).memory_passes[0].rest_bytes
    # Writes count from the start of the pass, at 3 s. The load is sampled at whole seconds, first at 6 s.
    ends = 3.0 + FIRST_PASS_SECONDS
    assert rest[0.2] == pytest.approx(20e6 * (ends - 3.0), rel=0.01)
    assert rest[0.4] == pytest.approx(20e6 * (6.0 - 3.0) + 40e6 * (ends - 6.0), rel=0.01)


def test_dedicated_lun_changes_owner_during_the_blackout() -> None:
    disk = VirtualDisk("data", 40 * GIB, lun=LunId(1))
    record = lab_record(replace(guest(), disks=(disk,)))
    record = replace(record, luns=(*record.luns, Lun(LunId(1), "LUN2", record.sans[0].id, TIB, LunUse.VM, NODE1)))
    lab = Lab(record)
    lab.ask(LiveMigrate(VM, NODE2))
    lab.until_quiet()
    assert result(lab).blackout_seconds == pytest.approx(BLACKOUT_SECONDS + TIMINGS.lun_move_seconds, abs=1e-6)
    assert lab.world.cluster.luns[LunId(1)].owner == NODE2


def test_migration_fails_when_the_target_cannot_open_the_disks() -> None:
    lab = started(STEPS["handover"])
    volume = next(iter(lab.world.cluster.volumes.values()))
    lab.world.cluster.put(replace(volume, state=VolumeState.OFFLINE))
    lab.until_quiet()
    assert lab.ended().state is TaskState.FAILED
    assert "offline" in lab.ended().message
    # No node can access an offline volume, so the VM is back on its source node and is paused there.
    assert (lab.vm.owner, lab.vm.state, lab.vm.task) == (NODE1, VmState.PAUSED_CRITICAL, None)


def test_link_slowdown_mid_copy_only_delays_the_migration() -> None:
    lab = started(3.0 + FIRST_PASS_SECONDS / 2)
    lab.ask(SetLinkSpeed(NODE1, MIGRATION, 12.5e6))
    lab.until_quiet()
    assert lab.ended().state is TaskState.SUCCEEDED
    assert result(lab).duration_seconds > 3.0 + FIRST_PASS_SECONDS * 5


@pytest.mark.parametrize("step", ["setup", "copying"])
def test_cancel_before_the_blackout_keeps_the_vm_on_the_source(step: str) -> None:
    lab = started(STEPS[step])
    task = lab.vm.task
    assert task is not None
    lab.ask(CancelMigration(task))
    assert lab.ended().state is TaskState.CANCELLED
    assert_runs_at(lab, NODE1)
    lab.until(100.0)
    assert len(lab.sink.tasks) == 1


@pytest.mark.parametrize("step", ["sending", "handover", "arp"])
def test_cancel_is_refused_during_the_blackout(step: str) -> None:
    lab = started(STEPS[step])
    assert lab.vm.task is not None
    assert CancelMigration(lab.vm.task).check(lab.world.cluster)


@pytest.mark.parametrize("end", [NODE1, NODE2])
@pytest.mark.parametrize("step", ["setup", "copying", "sending"])
def test_link_failure_during_the_copy_leaves_the_vm_on_the_source(step: str, end: NodeId) -> None:
    lab = started(STEPS[step])
    lab.ask(CutLink(end, MIGRATION))
    lab.until_quiet()
    assert lab.ended().state is TaskState.FAILED
    assert "lost its link to Migration" in lab.ended().message
    assert_runs_at(lab, NODE1)
    assert result(lab).blackout_seconds == pytest.approx(0.01 if step == "sending" else 0.0, abs=1e-6)


@pytest.mark.parametrize("step", ["handover", "arp"])
def test_link_failure_after_the_copy_has_no_effect(step: str) -> None:
    lab = started(STEPS[step])
    lab.ask(CutLink(NODE1, MIGRATION))
    lab.until_quiet()
    assert lab.ended().state is TaskState.SUCCEEDED
    assert_runs_at(lab, NODE2)


def test_cut_on_another_network_has_no_effect() -> None:
    lab = started(STEPS["copying"])
    lab.ask(CutLink(NODE1, CLIENTS))
    lab.until_quiet()
    assert lab.ended().state is TaskState.SUCCEEDED


@pytest.mark.parametrize("step", ["setup", "copying", "sending"])
def test_early_source_failure_fails_the_vm(step: str) -> None:
    lab = started(STEPS[step], Clients(connections=7))
    lab.ask(CrashNode(NODE1))
    assert lab.ended().state is TaskState.FAILED
    assert lab.vm.state is VmState.CRITICAL
    assert result(lab).connections_lost == 7
    assert lab.world.cluster.assigned_bytes_on(NODE1) == 0
    assert lab.world.cluster.free_bytes_on(NODE2) == lab.world.cluster.nodes[NODE2].memory_for_vms_bytes


@pytest.mark.parametrize("step", ["handover", "arp"])
def test_source_failure_after_the_last_byte_is_harmless(step: str) -> None:
    lab = started(STEPS[step])
    lab.ask(CrashNode(NODE1))
    lab.until_quiet()
    assert lab.ended().state is TaskState.SUCCEEDED
    assert_runs_at(lab, NODE2)


@pytest.mark.parametrize("step", ["setup", "copying", "sending", "handover"])
def test_target_failure_leaves_the_vm_running_on_the_source(step: str) -> None:
    lab = started(STEPS[step])
    lab.ask(CrashNode(NODE2))
    lab.until_quiet()
    assert lab.ended().state is TaskState.FAILED
    assert "NODE2 failed" in lab.ended().message
    assert_runs_at(lab, NODE1)
    if step == "copying":
        assert result(lab).blackout_seconds == pytest.approx(0.012)


def test_video_pauses_with_the_guest_when_the_target_fails_mid_copy() -> None:
    """A 10 ms buffer doesn't cover a 12 ms pause. Data that was sent earlier still counts."""
    lab = started(STEPS["copying"], Clients(connections=7, video=VideoStream(buffer_seconds=0.01)))
    lab.ask(CrashNode(NODE2))
    lab.until_quiet()
    done = result(lab)
    assert (done.streams_stalled, done.connections_lost) == (1, 0)
    assert done.stall_seconds == pytest.approx(0.002 + 0.0025 * 750_000 / LINK, abs=1e-4)
    seconds_sent = STEPS["copying"] - TIMINGS.setup_seconds
    assert done.sent_bytes == pytest.approx(TIMINGS.in_flight_bytes + seconds_sent * LINK, rel=1e-6)


def test_vm_fails_when_both_nodes_fail_during_handover() -> None:
    lab = started(STEPS["handover"], Clients(connections=7))
    lab.ask(CrashNode(NODE1))
    lab.ask(CrashNode(NODE2))
    assert lab.ended().state is TaskState.FAILED
    assert (lab.vm.state, lab.vm.assigned_bytes) == (VmState.CRITICAL, 0)
    assert result(lab).connections_lost == 7
    assert not lab.world.halted and not lab.world.unreachable


def test_target_failure_after_resume_fails_the_vm() -> None:
    lab = started(STEPS["arp"])
    lab.ask(CrashNode(NODE2))
    assert lab.ended().state is TaskState.SUCCEEDED, "success is the resume; what comes after is another matter"
    assert lab.vm.state is VmState.CRITICAL
    assert lab.world.cluster.nodes[NODE2].state is NodeState.DOWN


# Several at once


def test_second_migration_waits_for_the_first() -> None:
    lab = Lab(lab_record(guest(0), guest(1)))
    lab.ask(LiveMigrate(VM, NODE2))
    waiting = lab.ask(LiveMigrate(VmId(1), NODE2, queue=True)).task
    assert waiting is not None
    assert lab.world.cluster.tasks[waiting].phase is Phase.QUEUED
    lab.until_quiet()
    first, second = lab.sink.tasks
    assert second.state is TaskState.SUCCEEDED
    assert second.started_ns == first.ended_ns


def test_blocked_migration_does_not_hold_up_the_queue() -> None:
    """The oldest migration in the queue targets a paused node. The newer one doesn't have to wait for it."""
    lab = Lab(lab_record(guest(0), guest(1), guest(2), nodes=3))
    lab.ask(LiveMigrate(VM, NODE2))
    to_three = lab.ask(LiveMigrate(VmId(1), NODE3, queue=True)).task
    to_two = lab.ask(LiveMigrate(VmId(2), NODE2, queue=True)).task
    lab.ask(PauseNode(NODE3))
    lab.until(30.0)
    assert to_two is not None and to_three is not None
    assert lab.world.cluster.tasks[to_two].state is TaskState.RUNNING
    assert lab.world.cluster.tasks[to_three].state is TaskState.QUEUED
    lab.until(60.0)
    lab.ask(ResumeNode(NODE3))
    assert lab.world.cluster.tasks[to_three].state is TaskState.RUNNING


def test_queued_migration_can_be_canceled_and_fails_with_its_nodes() -> None:
    lab = Lab(lab_record(guest(0), guest(1), guest(2), nodes=3))
    lab.ask(LiveMigrate(VM, NODE2))
    one = lab.ask(LiveMigrate(VmId(1), NODE2, queue=True)).task
    other = lab.ask(LiveMigrate(VmId(2), NODE3, queue=True)).task
    assert one is not None and other is not None
    lab.ask(CancelMigration(one))
    assert lab.ended().state is TaskState.CANCELLED
    lab.ask(CrashNode(NODE3))
    assert lab.ended().state is TaskState.FAILED
    assert lab.world.cluster.vms[VmId(2)].state is VmState.RUNNING


def test_wait_reason_is_logged_once_and_always_shown_in_the_task() -> None:
    """At first their target accepts no VMs. Then the first VM to move leaves no memory there for the other."""
    lab = Lab(lab_record(guest(0, gigabytes=20), guest(1, gigabytes=4), guest(2, owner=2, gigabytes=12), nodes=3))
    lab.ask(LiveMigrate(VmId(1), NODE2))
    waiting = lab.ask(LiveMigrate(VM, NODE2, queue=True)).task
    assert waiting is not None
    last = lab.ask(LiveMigrate(VmId(2), NODE2, queue=True)).task
    assert last is not None
    lab.ask(PauseNode(NODE2))
    lab.until(60.0)
    assert "because it is paused" in lab.world.cluster.tasks[waiting].message
    told = [event.message for event in lab.sink.events if event.code == "live-migrate-waits"]
    assert len(told) == 2 and "is still queued: NODE2 can't host virtual machines because it is paused" in told[0]
    lab.ask(ResumeNode(NODE2))
    assert lab.world.cluster.tasks[waiting].state is TaskState.RUNNING
    lab.until(600.0)
    assert lab.world.cluster.vms[VM].owner == NODE2
    assert "VM02 needs 12 GB of memory, and NODE2 has 6 GB available" in lab.world.cluster.tasks[last].message
    assert sum(event.code == "live-migrate-waits" for event in lab.sink.events) == 2


@pytest.mark.parametrize("profile", ["2012 R2", "2019", "2022"])
def test_native_queue_waits_only_for_a_free_slot(profile: str) -> None:
    """The first VMs use all of the target's memory. VMs that can't move there don't delay its drain."""
    vms = [guest(row, gigabytes=7) for row in range(4)]
    lab = Lab(lab_record(*vms, guest(4, owner=1, gigabytes=4), nodes=3, profile=PROFILES[profile]))
    tasks = [lab.ask(LiveMigrate(VmId(row), NODE2, queue=True)).task for row in range(4)]
    lab.until_quiet()
    states = {task.id: task.state for task in lab.sink.tasks}
    assert [states[task] for task in tasks if task is not None] == 3 * [TaskState.SUCCEEDED] + [TaskState.FAILED]
    why = "failed: VM03 needs 7 GB of memory, and NODE2 has 5 GB available"
    assert any(why in task.message for task in lab.sink.tasks)
    lab.ask(DrainNode(NODE2))
    lab.until_quiet()
    assert lab.world.cluster.nodes[NODE2].drain is DrainState.COMPLETED


def test_restored_link_resumes_the_queue() -> None:
    lab = Lab(lab_record(guest(0), guest(1)))
    lab.ask(LiveMigrate(VM, NODE2, MIGRATION))
    waiting = lab.ask(LiveMigrate(VmId(1), NODE2, MIGRATION, queue=True)).task
    assert waiting is not None
    lab.until(5.0)
    lab.ask(CutLink(NODE1, MIGRATION))
    assert lab.world.cluster.tasks[waiting].state is TaskState.QUEUED
    lab.until(8.0)
    lab.ask(RestoreLink(NODE1, MIGRATION))
    assert lab.world.cluster.tasks[waiting].state is TaskState.RUNNING


def test_simultaneous_migrations_share_the_link_and_take_twice_as_long() -> None:
    profile = replace(DEFAULT_PROFILE, live_migrations_per_node=2)
    lab = Lab(lab_record(guest(0), guest(1), profile=profile))
    lab.ask(LiveMigrate(VM, NODE2))
    lab.ask(LiveMigrate(VmId(1), NODE2))
    lab.until_quiet()
    for task in lab.sink.tasks:
        assert task.result is not None
        assert task.result.memory_passes[0].ended_ns / 1e9 == pytest.approx(3.0 + 2 * FIRST_PASS_SECONDS, abs=1e-3)


# What clients see


def test_viewer_does_not_notice_a_normal_live_migration() -> None:
    lab = started(0.0, Clients(connections=3, video=VideoStream()))
    lab.until_quiet()
    done = result(lab)
    assert (done.streams_stalled, done.stall_seconds, done.connections_lost) == (0, 0.0, 0)


def test_blackout_longer_than_the_buffer_stalls_the_video() -> None:
    hot = (MemoryRegion("hot", 1024 * MIB, 4e9),)
    lab = Lab(lab_record(guest(regions=hot, clients=Clients(connections=3, video=VideoStream(buffer_seconds=2.0)))))
    lab.ask(LiveMigrate(VM, NODE2))
    lab.until_quiet()
    done = result(lab)
    assert done.streams_stalled == 1
    # The buffer is empty after 2 s. Playback resumes when a quarter of it (375 kB) has arrived at 1 Gbit/s.
    assert done.stall_seconds == pytest.approx(done.blackout_seconds - 2.0 + 0.25 * 2.0 * 750_000 / LINK, abs=1e-6)
    assert done.connections_lost == 0
    stalled = next(event for event in lab.sink.events if event.code == "stream-stalled")
    plays = next(event for event in lab.sink.events if event.code == "stream-plays")
    assert (plays.time_ns - stalled.time_ns) / 1e9 == pytest.approx(done.stall_seconds, abs=1e-9)


def test_guest_cluster_loses_heartbeats_long_before_tcp_times_out() -> None:
    hot = (MemoryRegion("hot", 1024 * MIB, 4e9),)
    lost = {}
    for together in (False, True):
        lab = Lab(lab_record(guest(regions=hot, clients=Clients(connections=3, guest_cluster=together))))
        lab.ask(LiveMigrate(VM, NODE2))
        lab.until_quiet()
        lost[together] = result(lab).connections_lost
    assert lost == {False: 0, True: 3}


@pytest.mark.parametrize(
    ("name", "vm_name", "is_compressed"), [("article-lab", "FS01", False), ("todays-business", "APP02", True)]
)
def test_vm_is_paused_after_the_first_pass_that_ends_below_the_threshold(
    name: str, vm_name: str, is_compressed: bool
) -> None:
    world, told = new_world(sample(name), seed=1), Recorder()
    vm = next(one for one in world.cluster.vms.values() if one.name == vm_name)
    requests = (LiveMigrate(vm.id, node) for node in world.cluster.nodes)
    run.apply(world, next(one for one in requests if not one.refusals(world.cluster)), told)
    remaining = []
    while not told.tasks:
        remaining += [one.remaining_memory_bytes for one in migration_progress(world)]
        run.advance_to(world, world.now_ns + NANOSECONDS // 2, told)
    done = told.tasks[0].result
    assert done is not None
    first, *_, last = passes = done.memory_passes
    assert [one for one in passes if one.rest_bytes < one.threshold_bytes] == [last]
    assert first.memory_bytes == remaining[0] == vm.assigned_bytes
    assert [one.memory_bytes for one in passes[1:]] == [one.rest_bytes for one in passes[:-1]]
    assert remaining[-1] < first.rest_bytes
    assert done.compressed == is_compressed
    plain_bytes = first.memory_bytes - done.zero_bytes
    if is_compressed:
        assert plain_bytes / 4.1 < first.sent_bytes < plain_bytes / 1.9
    else:
        assert first.sent_bytes == pytest.approx(plain_bytes, rel=0.01)


def test_message_counts_the_passes() -> None:
    writing = (MemoryRegion("hot", 512 * MIB, 20e6),)
    for regions, is_one in (((), True), (writing, False)):
        lab = Lab(lab_record(guest(regions=regions)))
        lab.ask(LiveMigrate(VM, NODE2))
        lab.until_quiet()
        task = lab.ended()
        assert (task.result.passes == 1) is is_one
        assert f": {'1 pass' if is_one else f'{task.result.passes} passes'}, blackout" in task.message
