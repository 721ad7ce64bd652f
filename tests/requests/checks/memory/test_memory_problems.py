"""Each memory setting that Hyper-V refuses, or that doesn't do what one expects, has its code and names its VM."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.nodes import NumaNode, Processor
from hvgui.cluster.records.vm_settings import (
    DeviceKind,
    Guest,
    GuestMemory,
    HostDevice,
    Load,
    LoadCurve,
    MemorySettings,
    ReportedMemoryStatus,
)
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.afterward import MarginKey, StandingQuestion
from hvgui.cluster.values.units import GIB, MIB, TIB
from hvgui.requests.checks.memory.numa_checks import numa_problems
from hvgui.requests.core.problems import blockers
from hvgui.requests.vms.memory_and_processors import SetMemory
from tests.harness.answers.told_problems import assert_told, refused, warned
from tests.harness.clusters.changed_clusters import change, change_nodes, cluster_of, vm_on

STATIC = vm_on(0, guest=Guest("Windows Server 2022"), load=Load(memory=LoadCurve(level=0.5)))
"""Its guest uses 2 of its 4 GB."""
DYNAMIC = replace(STATIC, memory=GuestMemory(MemorySettings(4 * GIB, GIB, 8 * GIB, dynamic=True)))
OFF = replace(DYNAMIC, state=VmState.OFF, assigned_bytes=0)
LINUX = replace(DYNAMIC, guest=Guest("Ubuntu 24.04"))
NO_SERVICES = Guest("Windows Server 2022", integration_components=False)
WIDER = {"maximum_bytes": 12 * GIB}
LARGER = {"startup_bytes": 6 * GIB}

CASES = {
    "minimum too high": (OFF, {"minimum_bytes": 5 * GIB}, refused("memory-order", "5 GB", "4 GB")),
    "maximum too low": (OFF, {"maximum_bytes": 3 * GIB}, refused("memory-order", "3 GB", "4 GB")),
    "tiny": (OFF, {"minimum_bytes": 2 * MIB}, refused("memory-range", "minimum", "2 MB", has_remedy=False)),
    "huge": (OFF, {"maximum_bytes": 2 * TIB}, refused("memory-range", "2 TB", "generation 1", has_remedy=False)),
    "buffer": (OFF, {"buffer_percent": 4}, refused("memory-range", "buffer", "5 and 2,000", has_remedy=False)),
    "weight": (OFF, {"weight": 10_001}, refused("memory-range", "weight", "10,001", has_remedy=False)),
    "odd size": (OFF, {"maximum_bytes": 9001 * MIB}, warned("memory-step", "maximum", "9,002 MB")),
    "device": (
        replace(OFF, devices=(HostDevice(DeviceKind.ASSIGNED, "Card"),)),
        WIDER,
        refused("assigned-device", "Card"),
    ),
    "GPU": (replace(OFF, devices=(HostDevice(DeviceKind.PARTITION, "A2"),)), WIDER, refused("gpu-minimum-memory")),
    "type while running": (DYNAMIC, {"dynamic": False}, refused("vm-not-off", "memory type", "running")),
    "startup while running": (DYNAMIC, LARGER, refused("vm-not-off", "startup memory", "running")),
    "narrower while running": (DYNAMIC, {"maximum_bytes": 6 * GIB}, refused("vm-not-off", "only increased")),
    "saved": (replace(OFF, state=VmState.SAVED), WIDER, refused("vm-not-off", "limits", "Saving isn't enough")),
    "old guest": (replace(STATIC, guest=Guest("Windows Server 2012")), LARGER, refused("vm-not-off", "Server 2012")),
    "old version": (replace(STATIC, version=5.0), LARGER, refused("vm-not-off", "version", "5.0")),
    "resize without services": (replace(STATIC, guest=NO_SERVICES), LARGER, refused("vm-not-off", "integration")),
    "nested resize": (replace(STATIC, allows_nesting=True), LARGER, warned("nested-resize")),
    "nested": (replace(DYNAMIC, allows_nesting=True), WIDER, warned("nested-memory")),
    "no services": (replace(DYNAMIC, guest=NO_SERVICES), WIDER, warned("no-integration-components")),
    "silent": (replace(DYNAMIC, memory_status=ReportedMemoryStatus.SILENT), WIDER, warned("silent-memory-driver")),
    "stuck": (replace(DYNAMIC, memory_status=ReportedMemoryStatus.STUCK), WIDER, warned("stuck-memory")),
    "paused": (replace(DYNAMIC, state=VmState.PAUSED), WIDER, warned("stands", "paused", has_remedy=False)),
    "Linux step": (LINUX, {"maximum_bytes": 9000 * MIB}, warned("linux-memory-step", "maximum")),
    "Linux minimum": (LINUX, {"minimum_bytes": 256 * MIB}, warned("linux-memory-minimum", "256 MB")),
    "above the node": (
        DYNAMIC,
        {"maximum_bytes": 33 * GIB},
        warned("maximum-above-node", "33 GB", "32 GB of NODE1", has_remedy=False),
    ),
}


def _check(cluster, changes):
    return SetMemory(0, replace(cluster.vms[0].memory.settings, **changes)).check(cluster)


@pytest.mark.parametrize(("vm", "changes", "told"), CASES.values(), ids=CASES)
def test_problem_of_the_vm_or_its_settings(vm, changes, told):
    problems = _check(cluster_of(vm), changes)
    assert_told(problems, told)
    assert "VM00" in problems[0].message


@pytest.mark.parametrize(
    ("vm", "changes"),
    [
        (DYNAMIC, {"maximum_bytes": 32 * GIB, "buffer_percent": 5, "weight": 10_000}),
        (OFF, {"minimum_bytes": 4 * GIB, "maximum_bytes": 4 * GIB}),
        (LINUX, {"minimum_bytes": 512 * MIB}),
        (STATIC, {"startup_bytes": 30 * GIB}),
    ],
)
def test_value_at_its_limit_is_quiet(vm, changes):
    assert_told(_check(cluster_of(vm), changes))


def test_running_vm_only_gives_back_or_gets_memory_that_is_free():
    cluster = cluster_of(STATIC)
    assert_told(blockers(_check(cluster, {"startup_bytes": 2 * GIB})))
    assert_told(blockers(_check(cluster, {"startup_bytes": GIB})), refused("memory-in-use", "VM00", "2 GB"))
    too_much = refused("memory", "VM00 27 GB more", "NODE1 has 26 GB")
    assert_told(blockers(_check(cluster, {"startup_bytes": 31 * GIB})), too_much)


def test_limit_below_the_demand_is_a_shortage_on_the_node_of_the_vm():
    hungry = replace(OFF, owner=1, load=Load(memory=LoadCurve(level=1.5)))
    problems = _check(cluster_of(hungry), {"maximum_bytes": 5 * GIB})
    assert_told(problems, warned("demand-above-limit", "VM00 will be short", "6 GB", "5 GB", "Raise the maximum"))
    assert problems[0].margin == MarginKey(StandingQuestion.MEMORY, 1)


def test_release_without_dynamic_memory_refuses_it():
    cluster = cluster_of(replace(OFF, memory=STATIC.memory), release="2008 R2")
    assert_told(_check(cluster, {"dynamic": True}), refused("no-dynamic-memory", "VM00", "2008 R2"))


def test_vm_that_no_other_node_could_take_is_warned_of():
    cluster = cluster_of(STATIC, vm_on(1, 1, 20), vm_on(2, 2, 25))
    assert_told(_check(cluster, {"startup_bytes": 10 * GIB}))
    assert_told(_check(cluster, {"startup_bytes": 11 * GIB}), warned("vm-too-large", "VM00", "11 GB", "10 GB"))


def test_maximum_is_held_by_the_room_for_the_memory_file():
    cluster = cluster_of(DYNAMIC, release="2012 R2")
    change(cluster, cluster.volumes[0], used_bytes=TIB - 10 * GIB)
    assert_told(_check(cluster, {"maximum_bytes": 20 * GIB}), warned("memory-file-room", "VM00", "20 GB", "Volume1"))


@pytest.mark.parametrize(
    ("vm", "starts", "told"),
    [
        (replace(STATIC, vcpus=Processor().logical), True, refused("numa", "VM00 can't run", "processors on NODE2")),
        (DYNAMIC, True, refused("numa", "VM00 can't run with 4 GB on NODE2", "has 3 GB")),
        (DYNAMIC, False, warned("numa", "VM00 may not run with 4 GB on NODE2", "has 3 GB")),
        (STATIC, True, warned("numa", "VM00 may not run with 4 GB on NODE2", "has 3 GB")),
    ],
)
def test_vm_larger_than_a_numa_node_is_only_refused_where_that_is_documented(vm, starts, told):
    halves = (NumaNode(3 * GIB, Processor().logical // 2),) * 2
    cluster = change_nodes(cluster_of(vm, release="2025"), 1, 2, memory_bytes=6 * GIB, numa_nodes=halves)
    change_nodes(cluster, 1, numa_spanning=False)
    assert_told(numa_problems(cluster, vm, 1, starts=starts), told)
    assert_told(numa_problems(cluster, vm, 2, starts=starts))
