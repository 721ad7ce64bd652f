"""The work for storms of migrations, drains and site failures grows no faster than the cluster.

Counted are the lines of Python that run, so that a loop over all nodes or VMs shows even if it calls nothing.
"""

import sys
from collections import Counter
from collections.abc import Callable
from functools import cache
from random import Random
from types import FrameType
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.settings import MigrationSettings
from hvgui.cluster.releases.profiles import PROFILES, Transport
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to, apply, is_quiet
from hvgui.engine.state.world import Recorder
from hvgui.engine.storage import lost_access
from hvgui.exchange.building.generated import generate_cluster
from hvgui.requests.checks.migration.migration_networks import usual_networks
from hvgui.requests.core.request import Request
from hvgui.requests.failover.fault_domains import FailPlace
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode

pytestmark = pytest.mark.slow


class Run:
    """Makes requests, a tenth of a second apart, and counts the lines that run until all is done."""

    def __init__(self, record: ClusterRecord, requests: list[Request], *, is_counted: bool = True) -> None:
        world, self.sink, self.lines = new_world(record, 1), Recorder(), 0
        self._is_in_tick = False
        self.calls = Counter[str]()
        advance_to(world, NANOSECONDS, self.sink)
        before = sys.gettrace()
        sys.settrace(self._count if is_counted else before)
        try:
            for request in requests:
                assert apply(world, request, self.sink).accepted
                advance_to(world, world.now_ns + NANOSECONDS // 10, self.sink)
            while not is_quiet(world):
                advance_to(world, world.now_ns + 10 * NANOSECONDS, self.sink)
        finally:
            sys.settrace(before)
        self.codes = Counter(event.code for event in self.sink.events)

    def _count(self, frame: FrameType, event: str, _argument: object) -> Callable[..., Any] | None:
        # The work of passing seconds hardly depends on the size, and would hide the growth of the rest.
        if frame.f_code.co_name == "_tick":
            self._is_in_tick = event != "return"
        elif self._is_in_tick:
            return None
        else:
            self.lines += event == "line"
            if event == "call":
                self.calls[frame.f_code.co_name] += 1
        return self._count


def cluster(nodes: int, vms_per_node: int) -> ClusterRecord:
    return generate_cluster(nodes, nodes * vms_per_node, PROFILES["2022"], link_bytes_per_second=1.25e9)


@cache
def storm(
    nodes: int, vms_per_node: int, transport: Transport, smb_limit_share: float = 0.0, *, on_one_network: bool = False
) -> float:
    """Migrate all VMs at once to random nodes, and return the lines for each."""
    record, random = cluster(nodes, vms_per_node), Random(1)
    networks = (usual_networks(Cluster(record))[0].id,) if on_one_network else ()
    record = replace(
        record,
        nodes=tuple(replace(node, memory_bytes=8 * node.memory_bytes) for node in record.nodes),
        migration=MigrationSettings(
            transport=transport, simultaneous=64, smb_limit_share=smb_limit_share, networks=networks
        ),
    )
    run = Run(
        record, [LiveMigrate(vm.id, NodeId((vm.owner + random.randrange(1, nodes)) % nodes)) for vm in record.vms]
    )
    assert run.codes["live-migrate-succeeded"] == len(record.vms)
    return run.lines / len(record.vms)


@pytest.mark.parametrize(
    ("transport", "limit"),
    [(Transport.TCP_IP, 0.0), (Transport.COMPRESSION, 0.0), (Transport.SMB, 0.0), (Transport.SMB, 0.25)],
)
def test_work_per_migration_in_a_storm_is_independent_of_cluster_size(transport: Transport, limit: float) -> None:
    assert storm(48, 3, transport, limit) <= 1.1 * storm(12, 3, transport, limit)


def test_a_storm_over_smb_without_a_limit_takes_no_more_work_than_over_tcp() -> None:
    """On one network, because each one that SMB Multichannel adds has a flow of its own."""
    assert storm(6, 10, Transport.SMB, on_one_network=True) <= 1.1 * storm(6, 10, Transport.TCP_IP)


def drains(nodes: int) -> float:
    """Drain a quarter of the nodes at once, and return the lines for each VM that moves."""
    record = cluster(nodes, 8)
    record = replace(record, nodes=tuple(replace(node, memory_bytes=2 * node.memory_bytes) for node in record.nodes))
    run = Run(record, [DrainNode(node.id) for node in record.nodes[: nodes // 4]])
    assert run.codes["drain-completed"] == nodes // 4
    return run.lines / (run.codes["live-migrate-succeeded"] + run.codes["quick-migrate-succeeded"])


def test_draining_a_vm_takes_little_more_work_in_a_large_cluster() -> None:
    """Only the choice of a target grows, because it compares all nodes."""
    assert drains(32) <= 1.5 * drains(8)


@cache
def site_failure(nodes: int, *, is_counted: bool = True) -> Run:
    """Let half of the nodes fail. The others are too small for all VMs, so that some make room and some wait."""
    record = cluster(nodes, 30)
    size = record.nodes[0].root_reserve_bytes + round(1.3 * sum(vm.memory_bytes for vm in record.vms) / nodes)
    sites = ("North", "South")
    sited = tuple(replace(node, memory_bytes=size, site=sites[2 * node.id // nodes]) for node in record.nodes)
    run = Run(replace(record, nodes=sited), [FailPlace("South")], is_counted=is_counted)
    assert run.codes["preempted"] >= nodes
    assert run.codes["failover-pending"] > run.codes["preempted"]
    return run


def test_site_failure_work_grows_no_faster_than_the_cluster() -> None:
    assert site_failure(24).lines <= 1.1 * 4 * site_failure(6).lines


@pytest.mark.parametrize("nodes", [6, 24])
def test_site_failure_compares_all_nodes_only_when_the_answer_is_new(nodes: int) -> None:
    run = site_failure(nodes)
    assert run.calls["best_coordinator"] == run.codes["volume-paused"] > 0
    # VMs that find no node share one order of the nodes.
    assert 0 < run.calls["by_site_and_crowd"] <= 0.6 * run.calls["_sites_for"]


@pytest.mark.parametrize("nodes", [6, 24])
def test_site_failure_examines_the_disks_of_few_vms(nodes: int) -> None:
    """The large cluster has more VMs than fit into one step."""
    calls = site_failure(nodes).calls
    assert calls[lost_access._check_access.__name__] > 0
    assert calls[lost_access._lost_disk_reason.__name__] <= 0.15 * 30 * nodes


def test_a_waiting_vm_is_not_reported_again_for_the_same_reasons() -> None:
    told = [event for event in site_failure(24, is_counted=False).sink.events if event.code == "failover-pending"]
    most = Counter(event.vm for event in told if "no node can host it" in event.message).most_common(1)[0][1]
    assert most == 1
