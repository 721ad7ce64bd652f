"""A standalone host is never sent to another node, and its own words leave the user's names alone."""

import re
from collections.abc import Iterator
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.nodes import NodeState, NumaNode, Processor
from hvgui.cluster.records.vm_settings import GuestMemory, MemorySettings
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.knowledge.gaps import gap_clause, gap_remedy
from hvgui.cluster.values.units import GIB
from hvgui.requests.conditions.checked import JOBS
from hvgui.requests.conditions.migration import MIGRATE
from hvgui.requests.core.problems import Problem
from hvgui.requests.vms.create_and_delete import NewVm
from hvgui.requests.vms.import_and_clone import ImportVm
from hvgui.requests.vms.lifecycle import StartVm
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.answers.rated_hosts import Purpose, rate_places
from tests.harness.inventories.one_host import half_read, host_record, server

ELSEWHERE = re.compile(r"(other|larger) node|move .* to another|read the cluster", re.IGNORECASE)
GUID = "00000000-0000-4000-8000-000000000001"

TROUBLES: dict[str, tuple[dict[str, Any], dict[str, Any]]] = {
    "node-down": ({"state": NodeState.DOWN}, {}),
    "no-virtualisation": ({"hardware_virtualisation": False}, {}),
    "no-slat": ({"processor": Processor(slat=False)}, {}),
    "too-few-processors": ({}, {"vcpus": 40}),
    "node-too-small": ({}, {"memory": GuestMemory(MemorySettings(160 * GIB))}),
    "numa": (
        {"numa_spanning": False, "numa_nodes": (NumaNode(16 * GIB, 4),) * 8},
        {"memory": GuestMemory(MemorySettings(20 * GIB))},
    ),
}
"""What is changed in the host and in its VM, by the code of a problem that this causes."""


def problems_of(host: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Yield the problems of all that puts a VM on the host, or works on it there."""
    copy = replace(vm, name="Copy", guid=GUID, disks=(), adapters=())
    requests = (
        StartVm(vm.id),
        TakeSnapshot(vm.id),
        ImportVm(copy, then_start=True),
        NewVm("New", GUID, vm.owner, vcpus=vm.vcpus, then_start=True),
    )
    for request in requests:
        yield from request.check(host)
    for target in rate_places(host, copy, Purpose.IMPORT):
        yield from target.problems


@pytest.mark.parametrize("is_half_read", [False, True])
@pytest.mark.parametrize("code", TROUBLES)
def test_no_remedy_sends_a_host_to_another_node(code: str, is_half_read: bool) -> None:
    host = Cluster(host_record(half_read(server()) if is_half_read else server()))
    of_node, of_vm = TROUBLES[code]
    (node,) = host.nodes.values()
    vm = replace(next(iter(host.vms.values())), state=VmState.OFF, assigned_bytes=0, **of_vm)
    host.put(replace(node, **of_node))
    host.put(vm)
    problems = list(problems_of(host, vm))
    assert code in {problem.code for problem in problems}
    assert [problem for problem in problems if ELSEWHERE.search(problem.remedy)] == []


def test_no_condition_that_a_host_lists_begins_with_a_node() -> None:
    conditions = [condition for job in JOBS if job is not MIGRATE for condition in job.conditions]
    texts = [condition.on_host or condition.holds for condition in conditions if not condition.needs_cluster]
    assert [text for text in texts if text.startswith("The node")] == []


@pytest.mark.parametrize(
    "name", ["The node A", "Backup of the nodes", "Read the cluster", "Cluster Events", "{cluster}"]
)
def test_name_of_a_vm_stays_as_it_is(name: str) -> None:
    host = Cluster(host_record())
    vm = next(iter(host.vms.values()))
    host.put(replace(vm, name=name))
    gap = FactGap(Topic.MISSING_PARENTS, GapCause.FAILED, vms=(vm.id,))
    assert name in gap_clause(host, gap)
    assert "cluster" not in gap_remedy(host, gap)
