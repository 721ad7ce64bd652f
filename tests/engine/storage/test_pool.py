"""Storage Spaces Direct over time: failures, repairs and maintenance."""

from random import Random
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.settings import PlanState
from hvgui.cluster.records.storage_pool import Health, Media, RepairSpeed, Resiliency
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.rules.storage.pool_capacity import SPEEDS, usable_bytes
from hvgui.cluster.rules.storage.pool_health import health, repair_progress
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.run import advance_to
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Recorder, Silent
from hvgui.engine.storage.io import io_metrics
from hvgui.exchange.building.samples import sample
from hvgui.requests.network.cluster_networks import SetLinkSpeed
from hvgui.requests.nodes.servers import NewServer
from hvgui.requests.storage.pool import CreateVolume, FailDrive, ReplaceDrive, SetRepairSpeed
from hvgui.simulation.errors import RefusedError
from tests.harness.engine import chaos_run
from tests.harness.engine.engine_world import without_metrics
from tests.harness.engine.pool_labs import pool_record


def lab_of(nodes: int = 4, resiliency: Resiliency | None = None, vms: int = 8, **plan: Any) -> Lab:
    return without_metrics(Lab(pool_record(nodes, resiliency, vms, **plan)))


def states(lab: Lab) -> set[Health]:
    return set(health(lab.world.cluster).values())


def vm_states(lab: Lab) -> set[str]:
    return {vm.state.value for vm in lab.world.cluster.vms.values()}


def told(lab: Lab, code: str) -> list[str]:
    return [event.message for event in lab.events if event.code == code]


def until_repairing(lab: Lab) -> None:
    for _ in range(1_000):
        if lab.pool.is_repairing:
            return
        lab.step()
    raise AssertionError("No repair began.")


def rebuilding(nodes: int = 4, **plan: Any) -> Lab:
    """A lab that has just begun to rebuild a drive of NODE2."""
    lab = lab_of(nodes, volume_bytes=4096 * GIB, **plan)
    lab.ask("fail-drive", node="NODE2", drive=1)
    lab.run(minutes=15)
    return lab


def test_returning_node_catches_up_on_missed_writes() -> None:
    missed = []
    for minutes in (5, 60):
        lab = lab_of()
        lab.ask("crash-node", node="NODE2")
        lab.run(minutes=minutes)
        assert states(lab) == {Health.DEGRADED}
        lab.ask("power-on-node", node="NODE2")
        until_repairing(lab)
        missed.append(repair_progress(lab.pool).total_bytes)
        lab.run_until_idle()
        assert (states(lab), vm_states(lab)) == ({Health.HEALTHY}, {"running"})
        ended = [one for one in lab.world.cluster.operations.ended if one.request == "repair-volume"]
        assert sorted((one.subject, one.state) for one in ended) == [
            (f"Volume{n}", TaskState.SUCCEEDED) for n in (1, 2)
        ]
    assert 2 * missed[0] < missed[1] < sum(one.footprint_bytes for one in lab.pool.volumes) / 4


def missed_in_a_restart(record: ClusterRecord) -> Lab:
    """A lab whose second node is back after 8 minutes."""
    lab = Lab(record)
    lab.ask("enable-storage-maintenance", node=record.nodes[1].name)
    lab.run(minutes=8)
    lab.ask("disable-storage-maintenance", node=record.nodes[1].name)
    return lab


def test_resync_comes_near_what_microsoft_has_published() -> None:
    old, new = (
        repair_progress(missed_in_a_restart(replace(sample("hyperconverged"), profile=PROFILES[name])).pool)
        for name in ("2019", "2022")
    )
    # "Understand and monitor storage resync" has 214 GB for one server with 2019, at a load that it doesn't name.
    assert 214 * GIB / 1.5 < old.total_bytes < 214 * GIB * 1.5
    # "What's new in Windows Server 2022": twice as fast.
    assert old.seconds_left / new.seconds_left == pytest.approx(2, rel=0.1)
    # "Taking a Storage Spaces Direct server offline for maintenance" has these three jobs.
    published = 11_477_975_040 / 383 + 15_987_900_416 / 400 + 20_104_802_841 / 412
    slow = missed_in_a_restart(pool_record(4, None, 8, drive_media=Media.HDD, cache_drives=2))
    assert repair_progress(slow.pool).bytes_per_second == pytest.approx(published, rel=0.05)


def test_guests_without_a_disk_load_still_leave_something_to_copy() -> None:
    record = sample("hyperconverged")
    idle = tuple(replace(vm, load=replace(vm.load, disk_iops=LoadCurve())) for vm in record.vms)
    usual, assumed = (repair_progress(missed_in_a_restart(one).pool) for one in (record, replace(record, vms=idle)))
    assert assumed.total_bytes == pytest.approx(usual.total_bytes, rel=0.4)


def test_three_nodes_do_not_survive_two_failures() -> None:
    lab = lab_of(3)
    lab.ask("shut-down-node", node="NODE1")
    lab.run_until_idle()
    lab.ask("shut-down-node", node="NODE2")
    assert "Volume1 and Volume2 will go offline because NODE1 is down." in " ".join(map(str, lab.warnings))
    lab.run(minutes=5)
    assert lab.nodes["NODE3"].is_up
    assert (states(lab), vm_states(lab)) == ({Health.OFFLINE}, {"paused-critical"})
    assert "6 of 18 drives left" in told(lab, "pool-quorum-lost")[0]
    lab.ask("power-on-node", node="NODE2")
    lab.run(minutes=10)
    assert (states(lab), vm_states(lab)) == ({Health.DEGRADED}, {"running"})


def test_node_with_stale_data_does_not_bring_a_volume_online() -> None:
    lab = lab_of(4, Resiliency.TWO_WAY)
    for node in ("NODE1", "NODE2"):
        lab.ask("crash-node", node=node)
        lab.run(minutes=1)
    lab.ask("power-on-node", node="NODE1")
    lab.run(minutes=10)
    assert states(lab) == {Health.OFFLINE}
    lab.ask("power-on-node", node="NODE2")
    lab.run(minutes=20)
    assert (states(lab), vm_states(lab)) == ({Health.HEALTHY}, {"running"})


def test_the_side_of_a_partition_that_has_quorum_keeps_the_pool() -> None:
    lab = lab_of()
    lab.ask("partition-network", groups=[["NODE3", "NODE4"]])
    lab.run(minutes=10)
    assert (states(lab), vm_states(lab)) == ({Health.DEGRADED}, {"running"})
    assert all(len(volume.repairs) == 2 for volume in lab.pool.volumes)


def test_four_copies_survive_the_loss_of_a_rack() -> None:
    lab = lab_of(4, Resiliency.FOUR_COPIES)
    lab.ask("fail-fault-domain", rack="Site1")
    lab.run(minutes=10)
    assert (states(lab), vm_states(lab)) == ({Health.DEGRADED}, {"running"})


def test_a_lost_drive_is_rebuilt_into_the_reserve_after_15_minutes() -> None:
    lab = lab_of(volume_bytes=4096 * GIB)
    lab.ask("fail-drive", node="NODE2", drive=1)
    lab.run(seconds=899)
    assert states(lab) == {Health.DEGRADED}
    lab.run(seconds=1)
    progress = repair_progress(lab.pool)
    assert progress.total_bytes == pytest.approx(2 * 4096 * GIB * 3 / 24)
    lab.run_until_idle()
    assert states(lab) == {Health.HEALTHY}
    assert lab.now_seconds == pytest.approx(900 + progress.seconds_left, abs=1.0)


def test_without_a_reserve_the_repair_waits_for_the_replacement() -> None:
    lab = lab_of()
    lab.ask(CreateVolume("Full", usable_bytes(lab.pool, Resiliency.THREE_WAY, with_reserve=True)))
    assert [one.code for one in lab.warnings] == ["uses-reserve"]
    lab.ask("fail-drive", node="NODE2", drive=1)
    lab.run(hours=1)
    assert (states(lab), len(told(lab, "repair-no-room"))) == ({Health.DEGRADED}, 1)
    with pytest.raises(RefusedError, match="Replace the failed drive"):
        lab.ask("patch-nodes")
    lab.ask("replace-drive", node="NODE2", drive=1)
    lab.run(seconds=1)
    assert repair_progress(lab.pool).bytes_per_second == pytest.approx(SPEEDS[Media.SSD].bytes_per_second)
    advance_to(lab.world, 4 * 3600 * NANOSECONDS, Silent())
    assert states(lab) == {Health.HEALTHY}


def test_the_last_copy_cannot_be_replaced() -> None:
    lab = lab_of(2)
    for node in ("NODE1", "NODE2"):
        lab.ask("fail-drive", node=node, drive=1)
    lab.run(minutes=20)
    assert states(lab) == {Health.OFFLINE}
    with pytest.raises(RefusedError, match="last current copy"):
        lab.ask("replace-drive", node="NODE2", drive=1)
    lab.ask("replace-drive", node="NODE1", drive=1)
    lab.ask("restore-drive", node="NODE2", drive=1)
    lab.run_until_idle()
    assert (states(lab), vm_states(lab)) == ({Health.HEALTHY}, {"running"})


def test_a_failed_cache_drive_is_repaired_at_once() -> None:
    lab = lab_of(cache_drives=2)
    lab.ask("fail-drive", node="NODE1", drive=7)
    assert states(lab) == {Health.REPAIRING}


def test_a_drain_is_refused_and_says_how_long_to_wait() -> None:
    lab = rebuilding()
    with pytest.raises(RefusedError, match=r"drive 1 of NODE2 hasn't been rebuilt.* 1 TB left and takes about 33 min"):
        lab.drain("NODE1")
    lab.run(minutes=34)
    lab.drain("NODE1")


def test_a_repair_is_suspended_while_its_node_is_away() -> None:
    lab = rebuilding()
    lab.run(minutes=5)
    lab.ask("crash-node", node="NODE2")
    left = [one.repairs[0].left_bytes for one in lab.pool.volumes]
    lab.run(minutes=5)
    assert [one.repairs[0].left_bytes for one in lab.pool.volumes] == left
    assert {one.state for one in lab.world.cluster.operations.ended} == {TaskState.CANCELLED}


@pytest.mark.slow
def test_rolling_maintenance_waits_for_repairs_between_nodes() -> None:
    lab = lab_of(2)
    lab.ask("patch-nodes", failback=False, offline=1800)
    lab.run_until_idle()
    assert lab.world.cluster.maintenance.state is PlanState.COMPLETED
    assert len(told(lab, "maintenance-waits")) == 1
    assert not told(lab, "pool-volume-offline")
    assert (states(lab), vm_states(lab)) == ({Health.HEALTHY}, {"running"})


def test_storage_maintenance_mode_takes_the_drives_of_one_node_out() -> None:
    lab = lab_of()
    lab.ask("enable-storage-maintenance", node="NODE1")
    assert states(lab) == {Health.DEGRADED}
    with pytest.raises(RefusedError, match="NODE1 has its drives suspended"):
        lab.ask("enable-storage-maintenance", node="NODE2")
    with pytest.raises(RefusedError, match=r"NODE1 has its drives suspended\. Resume the drives"):
        lab.ask("drain-node", node="NODE1")
    lab.ask("disable-storage-maintenance", node="NODE1")
    assert states(lab) == {Health.REPAIRING}


def test_a_cluster_that_is_shut_down_comes_back_healthy() -> None:
    lab = lab_of()
    lab.ask("shut-down-cluster")
    lab.run(hours=1)
    assert states(lab) == {Health.OFFLINE}
    lab.ask("start-cluster")
    lab.run_until_idle()
    assert (states(lab), vm_states(lab)) == ({Health.HEALTHY}, {"running"})
    assert not told(lab, "pool-quorum-lost")


@pytest.mark.slow
def test_a_node_is_replaced_by_a_new_server() -> None:
    lab = lab_of(3)
    lab.drain("NODE3")
    lab.run_until_idle()
    lab.ask("evict-node", node="NODE3")
    lab.run(minutes=1)
    with pytest.raises(RefusedError, match="can't hold all copies"):
        lab.ask("remove-server", node="NODE3")
    lab.ask(NewServer("NODE4"))
    lab.run(minutes=10)
    lab.ask("add-node", node="NODE4")
    lab.run(minutes=1)
    lab.ask("remove-server", node="NODE3")
    assert (lab.pool.nodes, states(lab)) == ((0, 1, 3), {Health.REPAIRING})
    assert snapshot(restore(snapshot(lab.world))) == snapshot(lab.world)
    lab.run_until_idle()
    assert (states(lab), inconsistencies(lab.world.cluster.record())) == ({Health.HEALTHY}, ())


@pytest.mark.parametrize("request_", ["fail-san", "create-lun"])
def test_a_pool_is_not_treated_as_a_san(request_: str) -> None:
    more = {"name": "New", "size": GIB} if request_ == "create-lun" else {}
    with pytest.raises(RefusedError, match="the nodes' own drives"):
        lab_of(vms=0).ask(request_, san="Pool on CLUSTER1", **more)


def test_faster_repairs_leave_less_bandwidth_for_guests() -> None:
    lab, seen = rebuilding(), []
    for speed in (RepairSpeed.VERY_LOW, RepairSpeed.VERY_HIGH):
        fork = lab.fork()
        fork.ask(SetRepairSpeed(speed))
        fork.run(seconds=2)
        seen.append((repair_progress(fork.pool).bytes_per_second, io_metrics(fork.world).volume_latency_seconds[0]))
    assert seen[1][0] == pytest.approx(16 * seen[0][0])
    assert seen[1][1] > 1.2 * seen[0][1]


def test_repairs_and_migrations_share_the_storage_networks() -> None:
    lab = rebuilding()
    for node, network in lab.world.cluster.links:
        lab.ask(SetLinkSpeed(node, network, 125e6))
    lab.run(seconds=1)
    alone = repair_progress(lab.pool).bytes_per_second
    lab.ask("live-migrate", vm=lab.vms_on("NODE1")[0].name, to="NODE2")
    lab.run(seconds=5)
    assert 0.7 * alone < repair_progress(lab.pool).bytes_per_second < 0.8 * alone


def test_guest_writes_are_replicated_over_the_storage_networks() -> None:
    lab = lab_of()
    lab.run(seconds=1)
    by_link = dict(
        zip(sorted(lab.world.cluster.links), metrics_sample(lab.world).link_sent_bytes_per_second, strict=True)
    )
    assert all(sent > 0.0 for (_, network), sent in by_link.items() if network)


def test_saving_a_vm_to_the_pool_slows_a_migration_down() -> None:
    seconds = []
    for saves in (False, True):
        lab = lab_of()
        for node, network in lab.world.cluster.links:
            lab.ask(SetLinkSpeed(node, network, 125e6))
        moved, saved = lab.vms_on("NODE1")[0], lab.vms_on("NODE2")[0]
        if saves:
            lab.ask("save", vm=saved.name)
        lab.ask("live-migrate", vm=moved.name, to="NODE2")
        while lab.vms[moved.name].owner == moved.owner:
            lab.step()
        seconds.append(lab.now_seconds)
    assert seconds[1] > seconds[0]


@pytest.mark.slow(but=["0"])
@pytest.mark.parametrize("seed", range(8))
def test_repair_is_never_faster_than_links_and_drives_allow(seed: int) -> None:
    random = Random(seed)
    drives, link, media = random.randint(2, 6), random.choice([125e6, 1250e6, 12.5e9]), random.choice(list(Media))
    lab = lab_of(random.randint(2, 6), vms=4, drives=drives, drive_media=media, cache_drives=2 * (media is Media.HDD))
    for node, network in lab.world.cluster.links:
        lab.ask(SetLinkSpeed(node, network, link))
    lab.ask(SetRepairSpeed(random.choice([RepairSpeed.HIGH, RepairSpeed.VERY_HIGH])))
    lab.ask(FailDrive(NodeId(1), 1))
    lab.ask(ReplaceDrive(NodeId(1), 1))
    size = sum(volume.footprint_bytes for volume in lab.pool.volumes) / drives / len(lab.nodes)
    lab.run_until_idle()
    assert states(lab) == {Health.HEALTHY}
    assert lab.now_seconds >= size / min(2 * link, drives * SPEEDS[media].bytes_per_second)


@pytest.mark.slow
def test_a_repair_does_not_depend_on_saving_or_on_how_time_is_sliced() -> None:
    lab = rebuilding()
    lab.ask("crash-node", node="NODE3")
    lab.ask("live-migrate", vm=lab.vms_on("NODE1")[0].name, to="NODE2")
    whole, sliced, end_ns = lab.world.fork(), lab.world, lab.world.now_ns + 420 * NANOSECONDS
    advance_to(whole, end_ns, Silent())
    while sliced.now_ns < end_ns:
        sliced = restore(snapshot(sliced))
        for _ in range(40):
            advance_to(sliced, min(end_ns, sliced.now_ns + 700_000_000), Recorder())
    assert snapshot(sliced) == snapshot(whole)


@pytest.mark.slow
def test_a_new_simulation_continues_a_repair() -> None:
    lab = Lab(rebuilding().world.cluster.record())
    assert len(lab.world.cluster.operations.running) == 2
    lab.run_until_idle()
    assert states(lab) == {Health.HEALTHY}


@pytest.mark.slow
@pytest.mark.parametrize("number", range(4))
def test_volumes_follow_the_rules_during_chaos_and_recover_afterward(number: int) -> None:
    outcome = chaos_run.run(number, chaos_run.HOUR, has_pool=True)
    assert outcome.wrong == ()
    assert outcome.events["pool-volume-degraded"]
