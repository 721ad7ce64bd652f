"""iSCSI over a cluster network: disk I/O and migrations slow each other down, and a failed link stops both."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.balancing import LoadWatch
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NetworkId, NodeId, SanId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Recorder, World
from hvgui.exchange.building.samples import sample
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.network.cluster_networks import CutLink, RestoreLink
from hvgui.requests.storage.sans import SetSanNetwork

CLUSTER, SAN, NODE1, NODE2, FS01 = NetworkId(1), SanId(0), NodeId(0), NodeId(1), VmId(0)


def lab(*, is_busy: bool = False) -> ClusterRecord:
    """The test lab without load balancing; busy guests read and write 40 MB/s on each node."""
    record = replace(sample("article-lab"), load_watch=LoadWatch())
    if not is_busy:
        return record
    busy = (replace(vm, load=replace(vm.load, disk_iops=LoadCurve(level=1_600.0))) for vm in record.vms)
    sans = tuple(replace(san, iops=50_000.0) for san in record.sans)
    return replace(record, vms=tuple(busy), sans=sans)


def after(world: World, seconds: float, *requests: Request) -> Recorder:
    told = Recorder()
    for request in requests:
        assert run.apply(world, request, told).accepted, request
    run.advance_to(world, world.now_ns + round(seconds * NANOSECONDS), told)
    return told


def migration_seconds(record: ClusterRecord, *requests: Request) -> float:
    """The time that FS01 takes to migrate to the other node after these requests."""
    world = new_world(record, seed=1)
    told = after(world, 400.0, *requests, LiveMigrate(FS01, NODE2))
    (task,) = (task for task in told.tasks if task.vm == FS01)
    assert task.result is not None
    return task.result.duration_seconds


def test_migration_is_faster_when_storage_has_a_dedicated_network() -> None:
    busy = lab(is_busy=True)
    assert migration_seconds(busy) > 1.1 * migration_seconds(busy, SetSanNetwork(SAN))


def test_saved_state_and_migration_share_the_link() -> None:
    app01 = QuickMigrate(VmId(4), NODE2)
    shared, dedicated = lab(), replace(lab(), sans=tuple(replace(san, network=None) for san in lab().sans))
    assert migration_seconds(shared, app01) > migration_seconds(dedicated, app01) + 5.0


def test_cut_link_makes_disks_unavailable_until_restored() -> None:
    world = new_world(lab(), seed=1)
    after(world, 5.0, CutLink(NODE1, CLUSTER))
    assert world.cluster.vms[FS01].state is VmState.PAUSED_CRITICAL
    after(world, 5.0, RestoreLink(NODE1, CLUSTER))
    assert world.cluster.vms[FS01].state is VmState.RUNNING


def test_disk_traffic_is_seen_on_the_shared_link() -> None:
    world = new_world(lab(is_busy=True), seed=1)
    after(world, 2.0)
    row = sorted(world.cluster.links).index((NODE1, CLUSTER))
    assert metrics_sample(world).link_received_bytes_per_second[row] > 10e6
    after(world, 2.0, SetSanNetwork(SAN))
    assert metrics_sample(world).link_received_bytes_per_second[row] == 0


def test_guests_keep_their_disks_while_memory_is_copied_over_the_same_network() -> None:
    world = new_world(lab(), seed=1)
    after(world, 10.0, LiveMigrate(FS01, NODE2))
    now = metrics_sample(world)
    assert now.vm_iops_wanted[FS01] > 100.0
    assert now.vm_iops[FS01] == pytest.approx(now.vm_iops_wanted[FS01], rel=0.1)


@pytest.mark.parametrize("seconds", [4.5, 12.0])
def test_checkpoint_mid_migration_continues_identically(seconds: float) -> None:
    world = new_world(lab(is_busy=True), seed=3)
    after(world, seconds, LiveMigrate(FS01, NODE2))
    restored = saved_world.restore(saved_world.snapshot(world))
    one, other = after(world, 60.0), after(restored, 60.0)
    assert [(event.time_ns, event.message) for event in one.events] == [
        (event.time_ns, event.message) for event in other.events
    ]
    assert saved_world.snapshot(world) == saved_world.snapshot(restored)
