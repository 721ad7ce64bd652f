"""From 2012 on, VMs with dynamic memory release memory for VMs that fail over, but no more than is needed."""

from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.tasks import Phase, TaskKind
from hvgui.cluster.records.vm_settings import Guest
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, MIB
from hvgui.engine.run import advance_to
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state import record_updates
from hvgui.engine.state.world import Recorder
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import PauseNode
from hvgui.requests.vms.memory_and_processors import SetMemory
from tests.harness.engine.chaos_labs import settle, violations
from tests.harness.engine.failover_labs import PATIENT
from tests.harness.engine.memory_labs import MAKES_NO_ROOM, MemoryLab, assigned_mib, dynamic_guest, fits, memory_record
from tests.harness.long_form import short_or_long

NODE1, NODE2, NODE3 = NodeId(0), NodeId(1), NodeId(2)


def _lab(*vms: VirtualMachine, gigabytes: int = 4, nodes: int = 2) -> MemoryLab:
    patient = tuple(replace(vm, failover=PATIENT) for vm in vms)
    return MemoryLab(memory_record(patient, gigabytes, nodes))


def _full(lost_mib: int = 2048) -> MemoryLab:
    """NODE1 runs a VM that demands 3,600 of its 4,096 MB.

    NODE2 runs one that starts with 2,048 MB, and fails at 60 s.
    """
    lab = _lab(dynamic_guest(0, 3000), dynamic_guest(1, 100, startup_mib=lost_mib, owner=1))
    lab.run(60)
    assert assigned_mib(lab) == 3600
    lab.ask(CrashNode(NODE2))
    return lab


def _state(lab: MemoryLab, vm: int = 1) -> VmState:
    return lab.world.cluster.vms[VmId(vm)].state


def test_failed_vm_starts_after_others_release_memory() -> None:
    lab = _full()
    waits = lab.until_event("failover-waits")
    assert waits.message == "VM01 is waiting for 2 GB of memory from other virtual machines on NODE1"
    task = lab.world.cluster.tasks[lab.world.cluster.vms[VmId(1)].task]  # type: ignore[index]  # it has one
    assert (task.phase, task.reserved_bytes) == (Phase.WAITING_FOR_MEMORY, 0)
    began = lab.seconds
    while _state(lab) is not VmState.STARTING:
        lab.run(1)
        fits(lab)
        assert lab.seconds < began + 60
    # 1,552 MB at 128 MB a second, then the group moves.
    assert 12 <= lab.seconds - began <= 30
    assert assigned_mib(lab, 1) == 2048
    lab.until_quiet()
    assert _state(lab) is VmState.RUNNING
    assert lab.world.cluster.vms[VmId(1)].owner == NODE1
    assert violations(lab.world) == []


def test_node_with_free_memory_comes_first() -> None:
    lab = _lab(dynamic_guest(0, 3000), dynamic_guest(1, 100, startup_mib=2048, owner=1), nodes=3)
    lab.run(60)
    lab.ask(CrashNode(NODE2))
    lab.until_quiet()
    assert lab.world.cluster.vms[VmId(1)].owner == NODE3
    assert "failover-waits" not in lab.codes


def test_vm_waits_with_a_reason_when_even_minimums_leave_no_room() -> None:
    lab = _full(lost_mib=3840)
    lab.until_event("failover-pending")
    vm = lab.world.cluster.vms[VmId(1)]
    assert (vm.state, vm.task) == (VmState.CRITICAL, None)
    assert "NODE1 (less than 3.75 GB of memory available, even with memory from other VMs)" in vm.pending
    smaller = replace(lab.world.cluster.vms[VmId(0)].memory.settings, minimum_bytes=128 * MIB)
    lab.ask(SetMemory(VmId(0), smaller))
    lab.until_quiet()
    assert _state(lab) is VmState.RUNNING, "a lower minimum leaves room, and it starts by itself"


def test_platform_that_makes_no_room_does_not_reclaim_memory() -> None:
    lab = _full()
    lab.world.cluster.profile = MAKES_NO_ROOM
    lab.run(60)
    assert lab.world.cluster.vms[VmId(1)].pending.endswith("NODE1 (less than 2 GB of memory available).")


def test_two_waiting_vms_are_not_promised_the_same_memory() -> None:
    vms = (dynamic_guest(0, 3000), *(dynamic_guest(number, 100, startup_mib=2048, owner=1) for number in (1, 2)))
    lab = _lab(*vms)
    lab.run(20)
    lab.ask(CrashNode(NODE2))
    lab.until_event("failover-waits")
    tasks = [task for task in lab.world.cluster.tasks.values() if task.kind is TaskKind.FAILOVER]
    assert [task.vm for task in tasks] == [VmId(1)], "3,584 MB can be had, and each wants 2,048"
    lab.until_quiet()
    lab.run(60)
    assert [_state(lab, number) for number in (1, 2)] == [VmState.RUNNING] * 2, "the first gives way once it runs"
    assert violations(lab.world) == []


def test_target_fails_or_becomes_unavailable_while_the_vm_waits() -> None:
    for fault in (CrashNode(NODE1), PauseNode(NODE1)):
        lab = _lab(
            dynamic_guest(0, 3000),
            dynamic_guest(1, 100, startup_mib=2048, owner=1),
            dynamic_guest(2, 3000, owner=2),
            nodes=3,
        )
        lab.run(60)
        lab.ask(CrashNode(NODE2))
        lab.until_event("failover-waits")
        target = next(task.target for task in lab.world.cluster.tasks.values())
        assert target == NODE1
        lab.ask(fault)
        lab.run(120)
        assert settle(lab.world, lab.sink) == []
        assert _state(lab) is VmState.RUNNING


def test_vm_is_placed_again_when_the_vm_releasing_memory_leaves() -> None:
    lab = _full()
    lab.until_event("failover-waits")
    record_updates.keep_vm(
        lab.world, replace(lab.world.cluster.vms[VmId(0)], guest=Guest(integration_components=False))
    )
    failed = lab.until_event("failover-failed")
    assert failed.message.endswith("it needs 2 GB of memory, and other virtual machines on NODE1 can't release more")
    lab.run(1)
    assert lab.world.cluster.vms[VmId(1)].pending.endswith("NODE1 (less than 2 GB of memory available).")
    assert not lab.world.waiting_for_memory


def test_waiting_state_survives_fork_and_checkpoint() -> None:
    lab = _full()
    lab.until_event("failover-waits")
    copies = [lab.world.fork(), restore(snapshot(lab.world))]
    lab.until_quiet()
    for copy in copies:
        advance_to(copy, lab.world.now_ns, Recorder())
        assert snapshot(copy) == snapshot(lab.world)


@pytest.mark.slow
@settings(max_examples=short_or_long(6, 12), deadline=None)
@given(
    st.lists(st.tuples(st.integers(50, 6000), st.integers(1, 6), st.integers(0, 2)), min_size=2, max_size=9),
    st.integers(6, 14),
    st.integers(0, 2),
)
def test_memory_is_never_assigned_twice_and_runnable_vms_run(
    asked: list[tuple[int, int, int]], gigabytes: int, dead: int
) -> None:
    free = [gigabytes] * 3
    vms = []
    for number, (wants, startup, owner) in enumerate(asked):
        fits_there = startup <= free[owner]
        free[owner] -= startup if fits_there else 0
        state = VmState.RUNNING if fits_there else VmState.OFF
        vms.append(dynamic_guest(number, wants, startup_mib=startup * 1024, owner=owner, state=state))
    lab = _lab(*vms, gigabytes=gigabytes, nodes=3)
    lab.run(40)
    lab.ask(CrashNode(NodeId(dead)))
    for _ in range(90):
        lab.run(1)
        assert violations(lab.world) == []
    assert all(vm.assigned_bytes <= gigabytes * GIB for vm in lab.world.cluster.vms.values())
    assert settle(lab.world, lab.sink) == []


@pytest.mark.parametrize("memory", [3, 4])
def test_booted_vm_releases_memory_for_the_next(memory: int) -> None:
    """Three VMs on one node start with 2 GB and need a quarter of it, so each makes room for the next."""
    vms = [
        dynamic_guest(number, 200, startup_mib=2048, minimum_mib=256, owner=1 if number else 0) for number in range(3)
    ]
    lab = _lab(*vms, gigabytes=memory)
    lab.run(30)
    lab.ask(CrashNode(NODE2))
    lab.until_quiet()
    lab.run(200)
    assert [_state(lab, number) for number in range(3)] == [VmState.RUNNING] * 3


@pytest.mark.slow
@pytest.mark.parametrize(("makes_room", "offline_count"), [("", 0), ("makes_room = false", 2)])
def test_2008_r2_sp1_restarts_all_vms_whose_startup_memory_fits(
    makes_room: str, offline_count: int, tmp_path: Path
) -> None:
    """Each guest grows from 4 GB to 12.6 GB, so a node of 128 GB only has room for 6 more unless they shrink."""
    memory = 'memory = { startup = "4 GB", maximum = "16 GB", dynamic = true, buffer_percent = 5 }'
    nodes = [f'[[node]]\nname = "N{number}"\nmemory = "128 GB"' for number in range(2)]
    vms = [f'[[vm]]\nname = "DB{n}"\nnode = "N{n % 2}"\nload = {{ memory = 3 }}\n{memory}' for n in range(16)]
    file = tmp_path / "grown.toml"
    file.write_text("\n".join(('[profile]\nbase = "2008 R2 SP1"', makes_room, *nodes, *vms)), encoding="utf-8")
    lab = Lab.load(file)
    lab.run(minutes=10)
    assert ("won't be able to start" in str(lab.forecast("crash-node", node="N0"))) == bool(offline_count)
    lab.crash("N0")
    lab.run(minutes=15)
    assert sum(not vm.is_running for vm in lab.vms) == offline_count
