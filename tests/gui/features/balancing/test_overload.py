"""Simulated overload: load balancing measures the load that the dialog calculates."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import WatchedResource
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import StoragePath
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId, SanId
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.new_world import new_world
from hvgui.engine.procedures.balancing.node_loads import balancing_metrics
from hvgui.engine.run import advance_to, apply
from hvgui.engine.state.world import Recorder
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.balancing.overload import RAISED, guests_of, max_share, raised
from tests.harness.clusters.small_cluster import small_record, small_vm

NODE = NodeId(0)


def _measured_load(record: ClusterRecord, resource: WatchedResource, share: float) -> float:
    """Return the node's load as load balancing measures it after the loads are set."""
    world, told = new_world(record, 1), Recorder()
    for request in raised(world.cluster, NODE, resource, share):
        assert apply(world, request, told).accepted
    advance_to(world, nanoseconds(2.0), told)
    return balancing_metrics(world).share(resource, NODE)


@pytest.mark.parametrize("resource", RAISED)
def test_load_balancing_sees_the_requested_share(resource: WatchedResource) -> None:
    record = sample("small-business")
    share = min(0.97, max_share(Cluster(record), NODE, resource))
    assert share > 0.5
    assert _measured_load(record, resource, share) == pytest.approx(share, rel=1e-6)


def test_dedicated_and_cut_paths_count_as_in_load_balancing() -> None:
    record = replace(small_record(), paths=(StoragePath(NODE, SanId(0), 50e6),))
    assert _measured_load(record, WatchedResource.DISK, 0.9) == pytest.approx(0.9)
    cut = replace(record, paths=(StoragePath(NODE, SanId(0), 50e6, up=False),))
    assert max_share(Cluster(cut), NODE, WatchedResource.DISK) == 0.0


@settings(max_examples=15, deadline=None)
@given(st.lists(st.booleans(), min_size=1, max_size=6), st.floats(0.1, 1.2), st.sampled_from(RAISED))
def test_demand_of_guests_without_drivers_is_limited_by_their_devices(
    drivers: list[bool], share: float, resource: WatchedResource
) -> None:
    vms = tuple(
        replace(vm := small_vm(number, gigabytes=1), guest=replace(vm.guest, integration_components=has))
        for number, has in enumerate(drivers)
    )
    record = small_record(vms=vms)
    most = max_share(Cluster(record), NODE, resource)
    assert _measured_load(record, resource, share) == pytest.approx(min(share, most), rel=1e-6)


def test_stopped_vm_is_left_alone() -> None:
    vms = (small_vm(0), small_vm(1, state=VmState.OFF), small_vm(2, state=VmState.SAVED), small_vm(3, owner=1))
    cluster = Cluster(small_record(vms=vms))
    assert [vm.name for vm in guests_of(cluster, NODE)] == ["VM00"]
    assert [request.vm for request in raised(cluster, NODE, WatchedResource.NETWORK, 0.9)] == [vms[0].id]
