"""A followed cluster opens with its first light reading. Settings come node by node, or for one VM."""

from collections.abc import Callable, Iterator
from math import inf, isnan
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import QUESTIONS_OF_CLUSTER, Question
from hvgui.cluster.records.guest_report import GuestHeartbeat
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.knowledge.gaps import doubts
from hvgui.cluster.values.units import GIB
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.recording.anonymizing import anonymize_recording
from hvgui.lab.importing.recorded import read_recording
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.powershell.node_counters import NodeCounters
from hvgui.real_cluster.powershell.protocol import DiskCountersRow, Rows
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.requests.vms.create_and_delete import NewVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.harness.real_cluster.simulated_wmi import DENIED, DISK_LATENCY_MS
from tests.harness.real_cluster.slow_collector import SlowlyCollected

RECORD = small_record()
TEST = next(vm for vm in RECORD.vms if vm.name == "TEST")
MORE_MEMORY = SetMemory(TEST.id, replace(TEST.memory.settings, startup_bytes=6 * GIB))


class Followed:
    def __init__(self, real: SlowlyCollected, recording: Path) -> None:
        self.real = real
        self.updates: list[Update] = []
        self.session = FollowedSession(real.source, recording, listener=self.updates.append)
        self.session.work()

    def read(self, count: int = 1) -> Cluster:
        for _ in range(count):
            self.real.read()
            self.session.work()
        return Cluster(self.updates[-1].record)

    def startup_bytes_after(self, readings: int) -> int:
        return next(vm for vm in self.read(readings).vms.values() if vm.name == "TEST").memory.settings.startup_bytes


@pytest.fixture
def connect(tmp_path: Path) -> Iterator[Callable[..., Followed]]:
    made: list[Followed] = []

    def begin(simulated: SimulatedCluster | None = None, *, is_slow: bool = True) -> Followed:
        real = SlowlyCollected(simulated or SimulatedCluster(RECORD))
        real.is_slow = is_slow
        made.append(Followed(real, tmp_path / "practice.hvrec"))
        return made[-1]

    yield begin
    for followed in made:
        followed.session.close()


def states(cluster: Cluster) -> dict[str, tuple[str, VmState]]:
    return {vm.name: (cluster.nodes[vm.owner].name, vm.state) for vm in cluster.vms.values()}


def nodes_with_settings(cluster: Cluster) -> set[str]:
    return {cluster.nodes[vm.owner].name for vm in cluster.vms.values() if vm.disks}


@pytest.mark.slow
def test_states_come_first_and_no_verdict_before_the_last_node(connect) -> None:
    followed = connect()
    partial = [followed.read()]
    assert (partial[0].name, followed.session.connected.done()) == ("PRACTICE", True)
    followed.real.hand_over_cluster()
    for count, node in enumerate(("HV03", "HV01"), start=1):
        followed.real.hand_over_node(node)
        partial.append(followed.read())
        assert followed.session.following.progress_text == f"Reading the settings: {count} of 3 nodes"
    assert list(map(nodes_with_settings, partial)) == [set(), {"HV03"}, {"HV01", "HV03"}]
    assert [bool(followed.session.follower.read_vm_ms(node)) for node in ("HV01", "HV02")] == [True, False]
    for cluster in partial:
        assert states(cluster) == states(Cluster(RECORD))
        assert [node.memory_bytes for node in cluster.nodes.values()] == pytest.approx([256 * GIB] * 3, rel=0.05)
        assert all(doubts(cluster, question) for question in QUESTIONS_OF_CLUSTER)
    followed.real.hand_over_all()
    assert doubts(followed.read(), Question.FAILOVER) == ()
    assert not any(update.events or update.needs_full_reading for update in followed.updates)


@pytest.mark.slow
def test_light_readings_take_the_place_of_the_sample(connect) -> None:
    followed = connect()
    followed.read()
    followed.real.hand_over_all()
    cluster = followed.read(3)
    assert followed.real.collected[0][2].sample_seconds == 0
    assert [node.root_reserve_bytes for node in cluster.nodes.values()] == pytest.approx([8 * GIB] * 3, rel=0.1)
    assert all(vm.load.disk_iops.usual > 0 for vm in cluster.vms.values() if vm.is_running)


def test_silent_node_does_not_hold_up_the_tree(connect) -> None:
    followed = connect()
    followed.real.delay_ms = lambda question: inf if question.computer == "HV02" else 0
    began_ms = followed.real.simulated.now_ms
    assert {node for node, _ in states(followed.read()).values()} == {"HV01", "HV03"}
    assert followed.real.simulated.now_ms - began_ms < 10_000
    followed.real.hand_over_cluster()
    assert states(followed.read()).keys() == states(Cluster(RECORD)).keys()


def test_cluster_whose_nodes_list_no_vms_is_not_shown_empty(connect) -> None:
    followed = connect()
    followed.real.wmi.failures = {(node.name, "Msvm"): DENIED for node in RECORD.nodes}
    followed.real.pass_seconds(3)
    followed.session.work()
    assert not followed.session.connected.done()
    followed.real.hand_over_cluster()
    followed.read()
    assert {len(update.record.vms) for update in followed.updates} == {len(RECORD.vms)}


@pytest.mark.slow
def test_recorded_settings_are_shown_but_not_trusted_until_they_are_read_again(connect, tmp_path: Path) -> None:
    earlier = connect(is_slow=False)
    earlier.read()
    earlier.session.close()
    assert earlier.real.simulated.apply(MORE_MEMORY).accepted
    followed = connect(earlier.real.simulated)
    cluster = followed.read()
    assert len(nodes_with_settings(cluster)) == 3
    assert doubts(cluster, Question.FAILOVER)
    assert read_recording(tmp_path / "practice.hvrec").record.gaps.is_partial
    followed.real.hand_over_all()
    assert followed.startup_bytes_after(1) == 6 * GIB
    assert any("TEST" in event.message for event in followed.updates[-1].events)


@pytest.mark.slow
def test_steps_vm_is_read_alone_and_an_older_full_reading_does_not_undo_it(connect) -> None:
    followed = connect()
    followed.read()
    followed.real.hand_over_cluster()
    followed.real.hand_over_node("HV03")
    assert followed.startup_bytes_after(1) == 4 * GIB
    assert followed.real.simulated.apply(MORE_MEMORY).accepted
    changed_ms = followed.session.live.recording_clock.now_ms()
    followed.session.live.read_vm("HV03", name="TEST")
    assert followed.startup_bytes_after(1) == 6 * GIB
    assert followed.real.collected[-1][2].only_vms == (TEST.guid.lower(),)
    followed.real.hand_over_all()
    assert followed.startup_bytes_after(1) == 6 * GIB
    follower = followed.session.follower
    assert follower.read_fully_ms < changed_ms < follower.read_vm_ms("HV03", TEST.guid.lower())


@pytest.mark.slow
def test_vm_that_its_node_no_longer_has_is_left_to_a_full_reading(connect) -> None:
    followed = connect(is_slow=False)
    followed.read()
    followed.session.live.read_vm("HV01", TEST.guid.lower())
    followed.read()
    follower = followed.session.follower
    assert follower.read_vm_ms("HV01", TEST.guid.lower()) == follower.read_fully_ms
    followed.read(8)
    assert [bool(options.only_vms) for _, _, options in followed.real.collected] == [False, True, False]


@pytest.mark.slow
def test_new_role_is_read_alone(connect) -> None:
    followed, guid = connect(is_slow=False), "12345678-0000-4000-8000-000000000001"
    followed.read()
    assert followed.real.simulated.apply(NewVm("NEW", guid, TEST.owner, vcpus=3, volume=RECORD.volumes[0].id)).accepted
    cluster = followed.read(14)
    assert [(vm.vcpus, vm.highly_available) for vm in cluster.vms.values() if vm.name == "NEW"] == [(3, True)]
    assert [options.only_vms for _, _, options in followed.real.collected] == [(), (guid,)]
    assert doubts(cluster, Question.FAILOVER) == ()


@pytest.mark.slow
def test_later_reading_that_stalls_delivers_the_nodes_that_have_answered(connect) -> None:
    followed = connect(is_slow=False)
    followed.read(7)
    assert followed.real.simulated.apply(MORE_MEMORY).accepted
    followed.real.is_slow = True
    followed.session.source.read_fully()
    followed.read()
    followed.real.hand_over_cluster()
    followed.real.hand_over_node("HV03")
    assert (followed.startup_bytes_after(1), followed.startup_bytes_after(4)) == (4 * GIB, 6 * GIB)


@pytest.mark.slow
def test_failure_of_the_collector_is_told_until_it_succeeds(connect, monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(*_: object) -> bytes:
        raise InventoryError("RPC is blocked.")

    followed = connect(is_slow=False)
    followed.read()
    with monkeypatch.context() as patched:
        patched.setattr(followed.real, "collect", fail)
        followed.session.source.read_fully()
        followed.read(10)
    assert followed.session.following.why_settings_unread == "RPC is blocked."
    followed.real.jump_clock(300_000)
    followed.read(2)
    assert followed.session.following.why_settings_unread == ""


@pytest.mark.slow
def test_guests_are_read_without_jitter_and_their_addresses_are_anonymized(connect, tmp_path: Path) -> None:
    followed = connect(is_slow=False)
    followed.real.garble = lambda ask, line: line.replace(b"fe80", b"<b>secret fe80")
    first = next(vm for vm in followed.read().vms.values() if vm.guid == RECORD.vms[0].guid)
    assert (first.reported.addresses, first.reported.heartbeat) == (("10.20.0.10",), GuestHeartbeat.OK)
    followed.real.garble = lambda ask, line: line.replace(b"000}", b"700}") if b"UpTime" in line else line
    later = followed.read(3).vms[first.id].reported
    assert later.peak_demand_bytes >= first.reported.peak_demand_bytes
    assert later == replace(first.reported, peak_demand_bytes=later.peak_demand_bytes)
    latencies = followed.updates[-1].reading.vm_latency_seconds
    assert latencies[first.guid.lower()] == pytest.approx(DISK_LATENCY_MS / 1000)
    followed.session.close()
    anonymize_recording(tmp_path / "practice.hvrec", tmp_path / "shared.hvrec")
    shared = read_recording(tmp_path / "shared.hvrec").record.vms
    assert {address[:7] for vm in shared for address in vm.reported.addresses or ()} == {"198.18."}


@pytest.mark.parametrize(("queue", "is_known"), [(2, True), (43, False), (10**8, True), (43 * 10**8, False)])
def test_latency_is_unknown_if_its_counter_may_have_gone_around(queue: int, is_known: bool) -> None:
    before = DiskCountersRow("a.vhdx", ticks_per_second=1e7, latency_ticks=2**32 - 5, timed_operations=0)
    after = replace(before, ticks=1e8, latency_ticks=5e6, timed_operations=100, queue=queue)
    counters = NodeCounters()
    for row in (before, after):
        counters.on_loads(Rows(disks=(row,)))
    assert isnan(counters.latency_seconds_of(["a"])) is not is_known
