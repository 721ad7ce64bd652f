"""After any sequence of changes to switches and adapters, VMs run only on nodes that have their switches."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import NetworkRole, SwitchKind
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.rules.network.switches import every_switch, lacking_switches, switch_name, switch_named
from hvgui.cluster.values.ids import VmId
from hvgui.engine.run import apply
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm
from hvgui.requests.network.adapters import AddAdapter, RemoveAdapter, SetAdapter
from hvgui.requests.network.switches import AddSwitch, RemoveSwitch, SetSwitch
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.vms.lifecycle import StartVm, TurnOffVm
from tests.harness.engine.engine_world import CLIENTS, MIGRATION, NODE1, NODE2, NODE3, Lab, guest, lab_record
from tests.harness.long_form import short_or_long

pytestmark = pytest.mark.slow

NAMES = st.sampled_from(("Clients", "Migration", "Lab", "VMs"))
KINDS = st.sampled_from(SwitchKind)
NETWORKS = st.sampled_from((None, CLIENTS, MIGRATION))
NODES = st.sampled_from((NODE1, NODE2, NODE3))
SOME_NODES = st.lists(NODES, max_size=2, unique=True).map(tuple)
VMS = st.sampled_from((VmId(0), VmId(1), VmId(2)))
REQUESTS: st.SearchStrategy[Request] = st.one_of(
    st.builds(AddSwitch, NAMES, KINDS, NETWORKS, SOME_NODES),
    st.builds(SetSwitch, NAMES, st.none() | NAMES, st.none() | KINDS, NETWORKS),
    st.builds(RemoveSwitch, NAMES, SOME_NODES),
    st.builds(SetAdapter, VMS, st.integers(0, 1), st.none() | st.just("") | NAMES, st.none() | st.integers(0, 9)),
    st.builds(AddAdapter, VMS, NAMES),
    st.builds(RemoveAdapter, VMS),
    st.builds(LiveMigrate, VMS, NODES),
    st.builds(MoveVm, VMS, NODES),
    st.builds(TurnOffVm, VMS),
    st.builds(StartVm, VMS),
    st.builds(CrashNode, NODES),
    st.builds(PowerOnNode, NODES),
)


@settings(max_examples=short_or_long(30, 60))
@given(st.lists(st.tuples(REQUESTS, st.sampled_from((0.0, 1.0, 90.0))), min_size=4, max_size=25), st.booleans())
def test_vms_run_only_where_their_switches_are(steps: list[tuple[Request, float]], is_for_clients: bool) -> None:
    lab = Lab(lab_record(guest(), guest(1, 1), guest(2, 2, state=VmState.OFF), nodes=3))
    if not is_for_clients:
        lab.world.cluster.put(replace(lab.world.cluster.networks[MIGRATION], role=NetworkRole.CLUSTER_ONLY))
    for request, seconds in steps:
        apply(lab.world, request, lab.sink)
        lab.until(lab.seconds + seconds)
        cluster = lab.world.cluster
        record = cluster.record()
        assert inconsistencies(record) == ()
        assert Cluster(record).record() == record
        _adapters_follow_their_switches(cluster)
        _adapters_of_nodes_belong_to_one_switch(cluster)


def _adapters_follow_their_switches(cluster: Cluster) -> None:
    for vm in cluster.vms.values():
        if vm.state.holds_memory:
            assert lacking_switches(cluster, vm, vm.owner) == (), vm.name
        for adapter in vm.adapters:
            switch = switch_named(cluster, switch_name(cluster, adapter))
            assert adapter.network == (None if switch is None else switch.network)


def _adapters_of_nodes_belong_to_one_switch(cluster: Cluster) -> None:
    bound = [
        (node, switch.network)
        for switch in every_switch(cluster)
        for node in cluster.nodes
        if switch.network is not None and switch.is_on(node)
    ]
    assert len(bound) == len(set(bound))
