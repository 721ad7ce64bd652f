"""Each limit on a VM's memory, tried from both sides. Every node has 30 GB for VMs."""

from collections.abc import Iterable
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState, NumaNode
from hvgui.cluster.records.vm_settings import DeviceKind, Guest, GuestMemory, HostDevice, LoadCurve, MemorySettings
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.units import GIB, MIB, TIB
from hvgui.requests.checks.memory.memory_checks import (
    resizes_while_running,
    rounded_settings,
    rounding_warnings,
    setting_problems,
    state_problems,
    takes_more_memory,
)
from hvgui.requests.checks.memory.memory_warnings import maximum_notes, memory_warnings, needs_wmi
from hvgui.requests.checks.migration.migration_checks import memory_problems
from hvgui.requests.checks.storage.storage_checks import CRITICAL_FREE_BYTES
from hvgui.requests.checks.vms.start_checks import start_problems
from hvgui.requests.core.problems import MAXIMUM_ABOVE_NODE, Problem
from tests.harness.clusters.small_cluster import small_vm
from tests.harness.engine.memory_labs import dynamic_guest, memory_record
from tests.harness.inventories.places_with_space import inventory_with, lab_from

STEP_BYTES = 2 * MIB
STATIC_VM = replace(small_vm(gigabytes=4), guest=Guest(system="Windows Server 2019"))
DYNAMIC_VM = dynamic_guest(startup_mib=1024, minimum_mib=512, maximum_mib=8192)
DYNAMIC = DYNAMIC_VM.memory.settings


def build_cluster(*vms: VirtualMachine, release: str = "2019") -> Cluster:
    return Cluster(replace(memory_record(vms, gigabytes=30), profile=PROFILES[release]))


def codes(problems: Iterable[Problem]) -> list[str]:
    return [problem.code for problem in problems]


def leave_room_for_memory_files(cluster: Cluster, room_bytes: int) -> None:
    (volume,) = cluster.volumes.values()
    cluster.put(replace(volume, used_bytes=volume.size_bytes - CRITICAL_FREE_BYTES - room_bytes))


# Settings


@pytest.mark.parametrize(
    ("field", "last_valid", "step"),
    [
        ("minimum_bytes", 32 * MIB, -STEP_BYTES),
        ("maximum_bytes", 12 * TIB, STEP_BYTES),
        ("buffer_percent", 5, -1),
        ("buffer_percent", 2000, 1),
        ("weight", 0, -1),
        ("weight", 10_000, 1),
    ],
)
def test_range_includes_its_ends(field: str, last_valid: int, step: int) -> None:
    vm = replace(DYNAMIC_VM, generation=2)
    cluster = build_cluster(vm)
    assert codes(setting_problems(cluster, vm, replace(DYNAMIC, **{field: last_valid}))) == []
    (refusal,) = setting_problems(cluster, vm, replace(DYNAMIC, **{field: last_valid + step}))
    assert refusal.code == "memory-range"
    assert "generation 1" not in refusal.message


@pytest.mark.parametrize(("version", "size_tib", "is_refused"), [(5.0, 1, False), (5.0, 12, True), (8.0, 12, False)])
def test_more_than_1_tb_needs_version_8(version: float, size_tib: int, is_refused: bool) -> None:
    vm = replace(STATIC_VM, generation=2, version=version)
    assert bool(codes(setting_problems(build_cluster(vm), vm, MemorySettings(size_tib * TIB)))) is is_refused


def test_assigned_device_rules_out_dynamic_memory() -> None:
    vm = replace(STATIC_VM, devices=(HostDevice(DeviceKind.ASSIGNED, "GPU 1"),))
    assert "assigned-device" in codes(setting_problems(build_cluster(vm), vm, DYNAMIC))


def test_only_changed_sizes_are_rounded_up() -> None:
    vm = dynamic_guest(minimum_mib=513)
    entered = replace(vm.memory.settings, maximum_bytes=4096 * MIB + 1)
    assert rounded_settings(vm, entered) == replace(entered, maximum_bytes=4098 * MIB)
    assert [warning.remedy for warning in rounding_warnings(vm, entered)] == ["Enter 4,098 MB."]


@pytest.mark.parametrize("field", ["startup_bytes", "minimum_bytes", "maximum_bytes", "buffer_percent"])
def test_only_a_raised_setting_takes_more_memory(field: str) -> None:
    raised = replace(DYNAMIC, **{field: 2 * getattr(DYNAMIC, field)})
    assert takes_more_memory(DYNAMIC, raised)
    assert not takes_more_memory(raised, DYNAMIC)


# Changes while the VM isn't off


@pytest.mark.parametrize(
    ("state", "change", "expected"),
    [
        (VmState.RUNNING, {"minimum_bytes": 256 * MIB}, []),
        (VmState.RUNNING, {"dynamic": False, "startup_bytes": 2 * GIB}, ["vm-not-off"]),
        (VmState.SAVED, {"minimum_bytes": 256 * MIB}, ["vm-not-off"]),
        (VmState.SAVED, {"weight": 100}, []),
    ],
)
def test_state_decides_which_settings_can_change(state: VmState, change: dict, expected: list[str]) -> None:
    vm = replace(dynamic_guest(state=state), guest=STATIC_VM.guest)
    problems = list(state_problems(build_cluster(vm), vm, replace(DYNAMIC, **change)))
    assert codes(problems) == expected
    assert all(("Saving" in problem.remedy) is (state is VmState.SAVED) for problem in problems)


def test_resizing_needs_running_static_memory_and_a_recent_version() -> None:
    assert resizes_while_running(build_cluster(STATIC_VM), STATIC_VM)
    assert not resizes_while_running(build_cluster(STATIC_VM, release="2012 R2"), STATIC_VM)
    for change in ({"memory": DYNAMIC_VM.memory}, {"state": VmState.OFF}, {"version": 5.0}):
        vm = replace(STATIC_VM, **change)
        assert not resizes_while_running(build_cluster(vm), vm)


@pytest.mark.parametrize(
    ("file_room_gib", "last_valid_gib", "step_bytes", "code"),
    [(100, 30, STEP_BYTES, "memory"), (6, 4 + 6, STEP_BYTES, "no-room"), (100, 2, -STEP_BYTES, "memory-in-use")],
)
def test_resizing_ends_at_the_node_the_volume_and_the_guests_use(
    file_room_gib: int, last_valid_gib: int, step_bytes: int, code: str
) -> None:
    vm = replace(STATIC_VM, load=replace(STATIC_VM.load, memory=LoadCurve(level=0.5)))
    cluster = build_cluster(vm)
    leave_room_for_memory_files(cluster, file_room_gib * GIB)
    assert codes(state_problems(cluster, vm, MemorySettings(last_valid_gib * GIB))) == []
    assert codes(state_problems(cluster, vm, MemorySettings(last_valid_gib * GIB + step_bytes))) == [code]


# Warnings


def neighbor_on(node: int) -> VirtualMachine:
    """Return a VM that leaves 10 GB of its node free, and could release 5 GB more."""
    return dynamic_guest(1, startup_mib=20 * 1024, minimum_mib=15 * 1024, maximum_mib=20 * 1024, owner=node)


@pytest.mark.parametrize(("release", "room_gib"), [("2008 R2", 10), ("2008 R2 SP1", 15), ("2019", 15)])
def test_startup_memory_has_to_fit_another_node_that_is_up(release: str, room_gib: int) -> None:
    cluster = Cluster(replace(memory_record((STATIC_VM, neighbor_on(1)), nodes=3), profile=PROFILES[release]))
    cluster.put(replace(cluster.nodes[2], state=NodeState.DOWN))
    too_large = MemorySettings((room_gib + 1) * GIB)
    assert codes(memory_warnings(cluster, STATIC_VM, MemorySettings(room_gib * GIB))) == []
    assert codes(memory_warnings(cluster, STATIC_VM, too_large)) == ["vm-too-large"]
    for unconcerned in (replace(STATIC_VM, highly_available=False), small_vm(gigabytes=room_gib + 1)):
        assert codes(memory_warnings(cluster, unconcerned, too_large)) == []


@pytest.mark.parametrize(
    ("minimum_mib", "expected"), [(512, []), (600, ["linux-memory-step"]), (384, ["linux-memory-minimum"])]
)
def test_only_linux_warns_of_uneven_and_small_sizes(minimum_mib: int, expected: list[str]) -> None:
    linux = replace(DYNAMIC_VM, guest=replace(DYNAMIC_VM.guest, system="Ubuntu Linux 22.04"))
    settings = replace(DYNAMIC, minimum_bytes=minimum_mib * MIB)
    assert codes(memory_warnings(build_cluster(linux), linux, settings)) == expected
    assert codes(memory_warnings(build_cluster(DYNAMIC_VM), DYNAMIC_VM, settings)) == []


def numa_codes(vm: VirtualMachine, settings: MemorySettings, *, can_span: bool) -> list[str]:
    """Return the warnings on a server with two NUMA nodes, each of 16 GB and 32 processors."""
    cluster = build_cluster(vm)
    halves = (NumaNode(16 * GIB, 32),) * 2
    cluster.put(replace(cluster.nodes[0], memory_bytes=32 * GIB, numa_nodes=halves, numa_spanning=can_span))
    return codes(memory_warnings(cluster, vm, settings))


@pytest.mark.parametrize(
    ("can_span", "vcpus", "startup_gib", "maximum_gib", "expected"),
    [
        (False, 32, 16, 16, []),
        (False, 32, 16, 17, ["held-to-numa-node"]),
        (False, 32, 17, 17, ["held-to-numa-node"]),
        (True, 32, 16, 17, []),
        (True, 32, 17, 17, ["no-virtual-numa"]),
        (True, 33, 16, 16, ["no-virtual-numa"]),
    ],
)
def test_dynamic_memory_warns_beyond_one_numa_node(
    can_span: bool, vcpus: int, startup_gib: int, maximum_gib: int, expected: list[str]
) -> None:
    settings = replace(DYNAMIC, startup_bytes=startup_gib * GIB, maximum_bytes=maximum_gib * GIB)
    assert numa_codes(replace(DYNAMIC_VM, vcpus=vcpus), settings, can_span=can_span) == expected


def test_static_memory_warns_when_it_is_raised_beyond_one_numa_node() -> None:
    assert numa_codes(STATIC_VM, MemorySettings(17 * GIB), can_span=False)
    assert not numa_codes(small_vm(gigabytes=17), MemorySettings(17 * GIB), can_span=False)


def test_server_with_one_numa_node_has_no_numa_warning() -> None:
    cluster = build_cluster(DYNAMIC_VM)
    node = cluster.nodes[0]
    cluster.put(replace(node, numa_nodes=(NumaNode(node.memory_bytes),), numa_spanning=False))
    assert codes(memory_warnings(cluster, DYNAMIC_VM, replace(DYNAMIC, maximum_bytes=TIB))) == [MAXIMUM_ABOVE_NODE]


@pytest.mark.parametrize(
    ("room_gib", "maximum_gib", "expected"), [(9, 10, []), (9, 11, ["memory-file-room"]), (1, 8, [])]
)
def test_raised_maximum_needs_room_for_its_memory_file(room_gib: int, maximum_gib: int, expected: list[str]) -> None:
    cluster = build_cluster(DYNAMIC_VM)
    leave_room_for_memory_files(cluster, room_gib * GIB)
    assert codes(memory_warnings(cluster, DYNAMIC_VM, replace(DYNAMIC, maximum_bytes=maximum_gib * GIB))) == expected


def test_maximum_gets_no_note_if_it_stays_or_fits_the_node() -> None:
    unlimited = dynamic_guest(maximum_mib=TIB // MIB)
    cluster = build_cluster(unlimited)
    assert codes(memory_warnings(cluster, unlimited, unlimited.memory.settings)) == []
    whole_node = replace(DYNAMIC, maximum_bytes=cluster.nodes[0].memory_bytes)
    assert codes(maximum_notes(cluster, unlimited, whole_node)) == []


def test_maximum_is_not_compared_with_memory_that_is_assumed(tmp_path: Path) -> None:
    content = inventory_with("volume", 500 * GIB)
    del content["hosts"]
    cluster = lab_from(content, tmp_path).world.cluster
    assert codes(maximum_notes(cluster, cluster.vms[0], replace(DYNAMIC, maximum_bytes=12 * TIB))) == []


def test_only_a_lower_minimum_on_2008_r2_needs_wmi() -> None:
    cluster = build_cluster(release="2008 R2 SP1")
    assert needs_wmi(cluster, DYNAMIC)
    assert not needs_wmi(cluster, replace(DYNAMIC, minimum_bytes=DYNAMIC.startup_bytes))
    assert not needs_wmi(build_cluster(), DYNAMIC)


def test_weight_that_powershell_can_set_has_no_warning(tmp_path: Path) -> None:
    cluster = lab_from(inventory_with("volume", 500 * GIB), tmp_path).world.cluster
    vm = cluster.vms[0]
    assert codes(memory_warnings(cluster, vm, replace(vm.memory.settings, weight=5100))) == []


# Starts


@pytest.mark.parametrize(
    ("release", "size_gib", "code", "reason"),
    [
        ("2019", 15, "gives-way", "will release"),
        ("2019", 16, "memory", "could release 5 GB"),
        ("2008 R2 SP1", 11, "gives-way", "will release"),
    ],
)
def test_start_counts_what_other_vms_can_release(release: str, size_gib: int, code: str, reason: str) -> None:
    vm = small_vm(state=VmState.OFF, gigabytes=size_gib)
    (problem,) = start_problems(build_cluster(vm, neighbor_on(0), release=release), vm)
    assert problem.code == code
    assert reason in problem.message


def test_start_without_memory_names_the_node_that_saves_power() -> None:
    vm = small_vm(state=VmState.OFF, gigabytes=31)
    cluster = build_cluster(vm)
    cluster.put(replace(cluster.nodes[1], state=NodeState.DOWN, saving_since_ns=0))
    (refusal,) = start_problems(cluster, vm)
    assert "Power on NODE2" in refusal.remedy


def test_host_reserve_that_is_a_guess_gives_way_by_what_is_missing(tmp_path: Path) -> None:
    cluster = lab_from(inventory_with("volume", 900 * GIB), tmp_path).world.cluster
    running = replace(cluster.vms[0], guest=STATIC_VM.guest)
    node = cluster.nodes[running.owner]
    size_bytes = cluster.free_bytes_on(node.id) + 100 * MIB
    stopped = replace(running, state=VmState.OFF, assigned_bytes=0, memory=GuestMemory(MemorySettings(size_bytes)))
    for problems in (
        start_problems(cluster, stopped),
        memory_problems(cluster, stopped, node.id),
        state_problems(cluster, running, MemorySettings(running.assigned_bytes + size_bytes)),
    ):
        (guess,) = (problem for problem in problems if problem.code == "memory")
        assert (node.root_reserve_bytes - guess.instead.reserve_bytes) // MIB == 100
