"""Preemption, from 2012 on: after a failure, lower-priority VMs make room for a VM that doesn't fit anywhere."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import GuestMemory, Load, LoadCurve, MemorySettings
from hvgui.cluster.records.vms import FailoverPolicy, Priority, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.lab.what_if.trial import run_trial
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetGroupSet, SetOwners
from hvgui.requests.failover_rules.reasons import OfflineCode
from hvgui.requests.failover_rules.restarts import restarts_after
from hvgui.requests.failover_rules.rooms import Rooms
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.lifecycle import SaveVm, ShutDownVm, TurnOffVm
from tests.harness.engine.chaos_labs import violations
from tests.harness.engine.engine_world import NODE1, NODE2, VM, Lab, guest, lab_record
from tests.harness.engine.failover_labs import PATIENT, vm_locations

RUNNING, SAVED, CRITICAL = VmState.RUNNING, VmState.SAVED, VmState.CRITICAL


def full(year: str, lost: Priority, *others: Priority) -> Lab:
    """A node with a 16 GB VM fails. The other node has 30 GB, mostly used by 10 GB VMs."""
    vms = [guest(0, 0, 16), *(guest(row, 1, 10) for row in range(1, len(others) + 1))]
    ranked = (replace(vm, priority=one, failover=PATIENT) for vm, one in zip(vms, (lost, *others), strict=True))
    lab = Lab(lab_record(*ranked, profile=PROFILES[year]))
    lab.ask(CrashNode(NODE1))
    return lab


@pytest.mark.parametrize(
    ("year", "lost", "others", "states"),
    [
        ("2012 R2", Priority.HIGH, (Priority.MEDIUM, Priority.LOW), [RUNNING, RUNNING, SAVED]),
        ("2012 R2", Priority.MEDIUM, (Priority.MEDIUM, Priority.MEDIUM), [CRITICAL, RUNNING, RUNNING]),
        ("2012 R2", Priority.LOW, (Priority.HIGH, Priority.HIGH), [CRITICAL, RUNNING, RUNNING]),
        ("2008 R2", Priority.HIGH, (Priority.LOW, Priority.LOW), [CRITICAL, RUNNING, RUNNING]),
    ],
)
def test_only_lower_priority_vms_are_preempted(
    year: str, lost: Priority, others: tuple[Priority, ...], states: list[VmState]
) -> None:
    lab = full(year, lost, *others)
    lab.until(600.0)
    assert [state for _, state in vm_locations(lab)] == states
    assert violations(lab.world) == []


def test_freed_memory_is_reserved_for_the_waiting_vm() -> None:
    """10 GB is free and 8 GB is being saved for a 16 GB VM, so a less important 8 GB VM has to wait."""
    sizes = ((0, 16, Priority.HIGH), (0, 8, Priority.MEDIUM), (1, 12, Priority.HIGH), (1, 8, Priority.LOW))
    vms = (replace(guest(row, owner, size), priority=one) for row, (owner, size, one) in enumerate(sizes))
    lab = Lab(lab_record(*vms, profile=PROFILES["2012 R2"]))
    lab.ask(CrashNode(NODE1))
    lab.until(600.0)
    assert [state for _, state in vm_locations(lab)] == [RUNNING, CRITICAL, RUNNING, SAVED]


def test_vms_wait_for_the_memory_of_a_vm_that_is_being_saved() -> None:
    """16 GB will be free, and 4 GB of it is for the most important VM. Until then, no VM can start there."""
    sizes = ((0, 4, Priority.HIGH), (0, 5, Priority.MEDIUM), (1, 14, Priority.HIGH), (1, 16, Priority.LOW))
    vms = (replace(guest(row, owner, size), priority=one) for row, (owner, size, one) in enumerate(sizes))
    lab = Lab(lab_record(*vms, profile=PROFILES["2012 R2"]))
    lab.ask(CrashNode(NODE1))
    lab.until(600.0)
    assert [state for _, state in vm_locations(lab)] == [RUNNING, RUNNING, RUNNING, SAVED]
    assert "failover-failed" not in lab.codes


def test_no_more_vms_are_saved_than_the_others_need() -> None:
    """Two 2 GB VMs are saved before the 4 GB one, so the VM that waited for that one starts first.

    Its memory stays reserved.
    """
    sizes = [(0, 4, Priority.MEDIUM), (0, 4, Priority.MEDIUM), (1, 18, Priority.HIGH), (1, 4, Priority.LOW)]
    sizes += 4 * [(1, 2, Priority.LOW)]
    vms = (replace(guest(row, owner, size), priority=one) for row, (owner, size, one) in enumerate(sizes))
    lab = Lab(lab_record(*vms, profile=PROFILES["2012 R2"]))
    lab.ask(CrashNode(NODE1))
    lab.until(600.0)
    states = [state for _, state in vm_locations(lab)]
    assert states[:4] == [RUNNING, RUNNING, RUNNING, SAVED]
    assert sorted(state.value for state in states[4:]) == ["running", "running", "saved", "saved"]
    assert violations(lab.world) == []


def test_vms_in_earlier_sets_are_not_preempted_for_later_ones() -> None:
    """Otherwise they would be restarted and saved in an endless loop."""
    vms = (guest(0, 0, 16), guest(1, 1, 10), guest(2, 1, 10))
    ranked = (replace(vm, priority=Priority.LOW if vm.id else Priority.HIGH, failover=PATIENT) for vm in vms)
    lab = Lab(lab_record(*ranked, profile=PROFILES["2016"]))
    lab.ask(SetGroupSet("Base", (VmId(1), VmId(2))))
    lab.ask(SetGroupSet("Apps", (VM,), after=("Base",)))
    lab.ask(CrashNode(NODE1))
    lab.until(900.0)
    assert "preempted" not in lab.codes
    assert [state for _, state in vm_locations(lab)] == [CRITICAL, RUNNING, RUNNING]


def test_vm_is_deleted_while_another_is_being_preempted_for_it() -> None:
    lab = full("2012 R2", Priority.HIGH, Priority.MEDIUM, Priority.LOW)
    lab.until_event("preempted", 30.0)
    lab.ask(DeleteVm(VM))
    lab.world = restore(snapshot(lab.world))
    lab.until(600.0)
    assert [state for _, state in vm_locations(lab)] == [RUNNING, RUNNING]


def test_preempted_vm_restarts_where_there_is_room() -> None:
    """This also holds for a lab that was closed in the middle of it."""
    lab = full("2012 R2", Priority.HIGH, Priority.LOW, Priority.LOW)
    lab.until_event("preempted", 30.0)
    assert lab.world.preempted
    lab.world = restore(snapshot(lab.world))
    lab.until(600.0)
    assert sorted(state.value for _, state in vm_locations(lab)) == ["running", "running", "saved"]
    lab.ask(PowerOnNode(NODE1))
    lab.until(1_200.0)
    assert {state for _, state in vm_locations(lab)} == {RUNNING}
    assert not lab.world.preempted


def _with_a_swollen_vm() -> Lab:
    """The other node is full: 14 GB of a VM that stays, and 16 GB of one with Dynamic Memory and a low priority."""
    swollen = replace(guest(3, 1, 16), priority=Priority.LOW)
    settings = MemorySettings(16 * GIB, minimum_bytes=8 * GIB, maximum_bytes=16 * GIB, dynamic=True)
    swollen = replace(swollen, memory=GuestMemory(settings), load=replace(swollen.load, memory=LoadCurve(level=1.0)))
    sizes = ((0, 16, Priority.HIGH), (0, 4, Priority.MEDIUM), (1, 14, Priority.HIGH))
    vms = (replace(guest(row, owner, size), priority=one) for row, (owner, size, one) in enumerate(sizes))
    return Lab(lab_record(*vms, swollen, profile=PROFILES["2012 R2"]))


def test_memory_of_a_vm_that_is_being_saved_is_not_promised_twice() -> None:
    lab = _with_a_swollen_vm()
    assert set(restarts_after(lab.world.cluster, (NODE1,)).offline) == {1, 3}
    lab.ask(CrashNode(NODE1))
    lab.until(600.0)
    assert [state for _, state in vm_locations(lab)] == [RUNNING, CRITICAL, RUNNING, SAVED]


def test_failover_is_the_same_without_the_cache_of_a_round() -> None:
    events = []
    for shortcuts in (True, False):
        lab = _with_a_swollen_vm()
        lab.world = restore(snapshot(lab.world), shortcuts=shortcuts)
        assert isinstance(lab.world.new_rooms(), Rooms) == shortcuts
        lab.ask(CrashNode(NODE1))
        lab.until(60.0)
        events.append(lab.sink.events)
    assert events[0] == events[1] and "preempted" in lab.codes


def test_a_vm_gets_a_new_reason_if_the_saves_for_it_were_in_vain() -> None:
    lab = full("2012 R2", Priority.HIGH, Priority.HIGH, Priority.LOW)
    lab.until_event("preempted", 30.0)
    cluster = lab.world.cluster
    cluster.put(replace(cluster.nodes[NODE2], memory_bytes=cluster.nodes[NODE2].memory_bytes - 6 * GIB))
    lab.until(600.0)
    assert "NODE2 (less than 16 GB of memory available)" in lab.vm.pending


def ranked_lab(*sizes: tuple[int, int, Priority], nodes: int = 2, **first: object) -> Lab:
    """Return a lab with a VM for each owner, size and priority. `first`: more settings of the first VM."""
    vms = [replace(guest(row, owner, size), priority=priority) for row, (owner, size, priority) in enumerate(sizes)]
    return Lab(lab_record(replace(vms[0], **first), *vms[1:], nodes=nodes, profile=PROFILES["2012 R2"]))


def test_no_vm_is_saved_for_one_that_is_left_failed_until_its_retry_may_succeed() -> None:
    policy = FailoverPolicy(most_failures=1, period_hours=1.5)
    lab = ranked_lab((0, 16, Priority.HIGH), (1, 20, Priority.LOW), failover=policy, failed_over_ns=(0,))
    predicted = restarts_after(lab.world.cluster, (NODE1,))
    assert (predicted.stopped, predicted.offline[VM].code) == ({}, OfflineCode.FAILOVERS_USED_UP)
    lab.ask(CrashNode(NODE1))
    lab.until(7_000.0)
    assert (lab.codes.count("group-failed"), lab.codes.count("group-retried")) == (2, 1)
    assert "preempted" not in lab.codes
    lab.until(8_000.0)
    assert vm_locations(lab) == [(NODE2, RUNNING), (NODE2, SAVED)]


def test_vm_without_failovers_gets_room_on_its_own_node_although_another_becomes_free() -> None:
    sizes = ((0, 16, Priority.HIGH), (0, 20, Priority.LOW), (1, 20, Priority.LOW))
    lab = ranked_lab(*sizes, failover=FailoverPolicy(0), state=CRITICAL, assigned_bytes=0)
    lab.ask(SetOwners(VM, ()))
    lab.ask(TurnOffVm(VmId(2)))
    assert lab.world.preempted == {1: VM}
    lab.until_quiet()
    assert vm_locations(lab)[:2] == [(NODE1, RUNNING), (NODE2, RUNNING)]
    assert "group-failed" not in lab.codes


def test_no_vm_is_saved_for_one_that_lacks_more_than_memory() -> None:
    off = {"state": VmState.OFF, "assigned_bytes": 0, "starts_again": True}
    cluster = ranked_lab((0, 16, Priority.HIGH), (0, 20, Priority.LOW), (1, 20, Priority.LOW)).world.cluster
    cluster.put(replace(cluster.vms[VM], **off))
    cluster.put(replace(cluster.volumes[0], used_bytes=cluster.volumes[0].size_bytes - 8 * GIB))
    lab = Lab(cluster.record())
    lab.ask(SetOwners(VM, ()))
    lab.until(600.0)
    assert "free for its memory file" in lab.vm.pending and "preempted" not in lab.codes


@pytest.mark.parametrize("freeing", [TurnOffVm(VmId(1)), ShutDownVm(VmId(1)), SaveVm(VmId(1))])
def test_preemption_is_tried_again_when_memory_becomes_free(freeing: Request) -> None:
    lab = ranked_lab((0, 20, Priority.HIGH), (1, 14, Priority.HIGH), (1, 12, Priority.LOW))
    lab.ask(CrashNode(NODE1))
    lab.until(600.0)
    assert "preempted" not in lab.codes
    lab.ask(freeing)
    lab.until_quiet()
    assert (lab.vm.state, lab.world.cluster.vms[VmId(2)].state) == (RUNNING, SAVED)


def test_rule_and_failover_preempt_once_a_restarted_vm_has_released_memory() -> None:
    """Saving VM02 only helps VM01 when the guest of VM00 has shrunk from 14 to 5 GB."""
    memory = GuestMemory(MemorySettings(14 * GIB, 2 * GIB, 14 * GIB, dynamic=True))
    shrinking = replace(guest(0, 0, 14), memory=memory, load=Load(memory=LoadCurve(level=0.3)), priority=Priority.HIGH)
    large, low = replace(guest(1, 0, 16), priority=Priority.MEDIUM), replace(guest(2, 1, 13), priority=Priority.LOW)
    lab = Lab(
        lab_record(shrinking, large, low, replace(guest(3, 1, 2), priority=Priority.HIGH), profile=PROFILES["2012 R2"])
    )
    predicted = restarts_after(lab.world.cluster, (NODE1,))
    assert [fate.vm for fate in run_trial(lab.world, WhatIfCase(WhatIfKind.CRASH, (NODE1,))).clustered_down] == [2]
    lab.ask(CrashNode(NODE1))
    lab.until(1_200.0)
    assert [state for _, state in vm_locations(lab)] == [RUNNING, RUNNING, SAVED, RUNNING]
    assert (predicted.nodes, predicted.stopped) == ({0: NODE2, 1: NODE2}, {2: 1})
