"""Snapshots are a tree of frozen files that can be applied, deleted and merged.

Nothing is lost, and every byte is counted.
"""

import math

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui.cluster.records.snapshots import by_id, mergeable, shown, shown_parent
from hvgui.cluster.records.storage import DiskKind, PartitionStyle, VirtualDisk
from hvgui.cluster.records.tasks import Phase, TaskState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import Profile
from hvgui.cluster.values.ids import SanId
from hvgui.cluster.values.units import GIB
from hvgui.engine.saving import saved_world
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.storage.disks import AddDisks, RemoveDisk
from hvgui.requests.storage.guest_disks import InitialiseDisk
from hvgui.requests.storage.sans import FailSan, RestoreSan
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RenameSnapshot, RevertVm, TakeSnapshot
from tests.harness.engine.engine_world import STATE_BYTES
from tests.harness.engine.memory_labs import MemoryLab
from tests.harness.engine.snapshot_labs import (
    R2,
    TODAY,
    VM,
    every_byte_is_counted,
    machine,
    snapshot_lab,
    take_snapshot,
)
from tests.harness.engine.storage_labs import OWN, SCSI, VOLUME1, busy_guest, storage_record


def test_snapshot_of_a_stopped_vm_is_immediate() -> None:
    lab = snapshot_lab()
    before = machine(lab).disks[0]
    lab.ask(TakeSnapshot(VM, "clean"))
    now = machine(lab)
    assert (now.snapshots[0].name, now.snapshots[0].disks, now.snapshots[0].memory_bytes) == ("clean", (before,), 0)
    assert (now.disks[0].kind, now.disks[0].parent, now.disks[0].file_bytes) == (DiskKind.DIFFERENCING, before.path, 0)
    assert now.disks[0].path.endswith("system0_0001.avhd")
    every_byte_is_counted(lab)


def test_running_vm_keeps_running_while_its_memory_is_written() -> None:
    lab = snapshot_lab(state=VmState.RUNNING)
    outcome = lab.ask(TakeSnapshot(VM))
    assert outcome.task is not None
    assert lab.world.cluster.tasks[outcome.task].phase is Phase.SAVING
    assert machine(lab).state is VmState.RUNNING
    lab.until_quiet()
    assert lab.world.now_ns / 1e9 == pytest.approx(STATE_BYTES / 125e6, abs=1.1)
    one = machine(lab).snapshots[0]
    assert (one.memory_bytes, one.name) == (2 * GIB, "VM00 - 00:00:00.0")
    assert lab.ended().state is TaskState.SUCCEEDED
    every_byte_is_counted(lab)


def test_snapshot_grows_with_overwritten_data() -> None:
    lab = snapshot_lab(busy_guest(iops=100.0), state=VmState.RUNNING)
    lab.run(300)
    assert machine(lab).disks[0].file_bytes == 10 * GIB
    take_snapshot(lab)
    lab.run(600)
    # 100 operations a second, 30 % of them writing, into the 1,024 blocks of the hot 20 % of 10 GB.
    minutes = (lab.world.now_ns // 10**9) // 60 - 5
    expected = 2 * GIB * (1 - math.exp(-100 * 0.3 * 60 * minutes / 1024))
    now = machine(lab).disks[0]
    assert now.file_bytes == pytest.approx(expected, rel=0.001)
    assert now.rewritten_bytes == now.file_bytes
    lab.run(3600)
    assert machine(lab).disks[0].file_bytes == pytest.approx(2 * GIB, rel=0.001), "by rewriting it never grows beyond"
    every_byte_is_counted(lab)


def test_applying_restores_the_vm() -> None:
    lab = snapshot_lab(state=VmState.RUNNING)
    first = take_snapshot(lab, "one")
    lab.ask(AddDisks(vm=VM, disks=(NewDisk(DiskKind.DYNAMIC, "data", 10 * GIB, volume=VOLUME1),)))
    lab.ask(InitialiseDisk(vm=VM, slot=(SCSI, 0, 0), style=PartitionStyle.MBR))
    second = take_snapshot(lab, "two")
    assert len(machine(lab).disks) == 2
    lab.ask(ApplySnapshot(VM, first))
    vm = machine(lab)
    assert (vm.state, vm.saved_bytes, len(vm.disks), vm.current_snapshot) == (VmState.SAVED, 2 * GIB, 1, first)
    every_byte_is_counted(lab)
    third = take_snapshot(lab, "three")
    tree = by_id(machine(lab).snapshots)
    assert (tree[second].parent, tree[third].parent) == (first, first), "it branches"
    lab.ask(ApplySnapshot(VM, second))
    contents = machine(lab).disks[1].contents
    assert contents is not None
    assert contents.style is PartitionStyle.MBR
    lab.ask(StartVm(VM))
    lab.until_quiet()
    assert machine(lab).state is VmState.RUNNING
    lab.ask(RevertVm(VM))
    assert machine(lab).current_snapshot == second
    every_byte_is_counted(lab)


def test_deleted_snapshot_is_merged_at_san_speed_once_the_vm_is_off() -> None:
    lab = snapshot_lab(busy_guest(growth=1e6), state=VmState.RUNNING)
    one = take_snapshot(lab)
    lab.run(600)
    grown = machine(lab).disks[0].file_bytes
    problems = DeleteSnapshot(VM, one).check(lab.world.cluster)
    assert [problem.code for problem in problems] == ["merge-pending"]
    lab.ask(DeleteSnapshot(VM, one))
    vm = machine(lab)
    assert not shown(vm.snapshots)
    assert mergeable(vm.snapshots, vm.current_snapshot) is not None
    lab.run(120)
    assert machine(lab).task is None
    lab.ask(ShutDownVm(VM))
    lab.until_quiet()
    vm = machine(lab)
    assert (vm.snapshots, vm.current_snapshot) == ((), 0)
    assert (vm.disks[0].kind, vm.disks[0].path.endswith("system0.vhd")) == (DiskKind.DYNAMIC, True)
    assert vm.disks[0].file_bytes >= 10 * GIB + grown
    merged = lab.ended()
    assert merged.ended_ns is not None
    assert (merged.ended_ns - merged.asked_ns) / 1e9 >= grown / 125e6
    every_byte_is_counted(lab)


def test_snapshot_is_merged_live_from_2012_on() -> None:
    lab = snapshot_lab(profile=TODAY, state=VmState.RUNNING)
    lab.ask(DeleteSnapshot(VM, take_snapshot(lab)))
    lab.until_quiet()
    assert machine(lab).snapshots == ()
    assert machine(lab).state is VmState.RUNNING
    every_byte_is_counted(lab)


def test_deleting_in_a_branch_removes_only_unneeded_files() -> None:
    lab = snapshot_lab()
    root = take_snapshot(lab, "root")
    left = take_snapshot(lab, "left")
    lab.ask(ApplySnapshot(VM, root))
    right = take_snapshot(lab, "right")
    lab.ask(DeleteSnapshot(VM, root))
    lab.until_quiet()
    vm = machine(lab)
    assert [one.id for one in shown(vm.snapshots)] == [left, right]
    assert [one.id for one in vm.snapshots if one.is_deleted] == [root], "both branches build on it"
    assert shown_parent(vm.snapshots, by_id(vm.snapshots)[left].parent) == 0
    every_byte_is_counted(lab)
    lab.ask(DeleteSnapshot(VM, left))
    lab.until_quiet()
    assert [one.id for one in machine(lab).snapshots] == [right], (
        "what was below two is merged with the one that is left"
    )
    every_byte_is_counted(lab)
    lab.ask(DeleteSnapshot(VM, right, subtree=True))
    lab.until_quiet()
    assert machine(lab).snapshots == ()
    every_byte_is_counted(lab)


def test_snapshot_names() -> None:
    lab = snapshot_lab()
    one = take_snapshot(lab, "one")
    lab.ask(RenameSnapshot(VM, one, " another "))
    assert machine(lab).snapshots[0].name == "another"
    for name in ("", "x" * 101, "two\nlines"):
        assert blockers(RenameSnapshot(VM, one, name).check(lab.world.cluster))


@pytest.mark.parametrize(
    ("vm", "request_", "sentence"),
    [
        (busy_guest(), ApplySnapshot(VM, 7), "Snapshot 7"),
        (busy_guest(), RevertVm(VM), "no snapshot to return to"),
        (replace(busy_guest(), disks=()), TakeSnapshot(VM), "because it has no disks"),
        (
            replace(busy_guest(), disks=(VirtualDisk("raw", GIB, DiskKind.PHYSICAL, lun=OWN),)),
            TakeSnapshot(VM),
            "is a pass-through disk",
        ),
    ],
)
def test_invalid_requests_are_refused(vm: VirtualMachine, request_: Request, sentence: str) -> None:
    lab = snapshot_lab(vm)
    assert sentence in " ".join(map(str, blockers(request_.check(lab.world.cluster))))


def test_snapshots_are_limited_to_50_and_their_disks_cannot_be_removed() -> None:
    lab = snapshot_lab()
    for _ in range(50):
        take_snapshot(lab)
    problem = blockers(TakeSnapshot(VM).check(lab.world.cluster))[0]
    assert "already has 50 snapshots, the maximum on Windows Server 2008 R2 SP1" in problem.message
    removal = RemoveDisk(vm=VM, slot=machine(lab).disks[0].slot)
    assert blockers(removal.check(lab.world.cluster))[0].code == "has-snapshots"
    every_byte_is_counted(lab)


def test_full_volume_stops_a_vm_with_a_snapshot() -> None:
    lab = snapshot_lab(busy_guest(growth=50e6), state=VmState.RUNNING)
    volume = lab.world.cluster.volumes[VOLUME1]
    lab.world.cluster.put(replace(volume, size_bytes=volume.used_bytes + 4 * GIB))
    assert [one.code for one in TakeSnapshot(VM).check(lab.world.cluster)] == ["can-fill"]
    take_snapshot(lab)
    lab.run(600)
    assert machine(lab).state is VmState.PAUSED_CRITICAL


@pytest.mark.parametrize("fault", [CrashNode(0), FailSan(SanId(0))])
def test_fault_while_taking_a_snapshot_freezes_nothing(fault: Request) -> None:
    lab = snapshot_lab(state=VmState.RUNNING)
    lab.ask(TakeSnapshot(VM))
    lab.run(3)
    lab.ask(fault)
    lab.run(5)
    vm = machine(lab)
    assert (vm.snapshots, vm.task, vm.disks[0].kind) == ((), None, DiskKind.DYNAMIC)
    assert lab.ended().state is TaskState.FAILED
    every_byte_is_counted(lab)


@pytest.mark.parametrize(
    ("fault", "mended"), [(CrashNode(0), PowerOnNode(0)), (FailSan(SanId(0)), RestoreSan(SanId(0)))]
)
def test_interrupted_merge_is_retried(fault: Request, mended: Request) -> None:
    lab = snapshot_lab(busy_guest(growth=20e6), state=VmState.RUNNING)
    one = take_snapshot(lab)
    lab.run(300)
    lab.ask(DeleteSnapshot(VM, one))
    lab.ask(TurnOffVm(VM))
    lab.run(5)
    assert machine(lab).task is not None
    lab.world = saved_world.restore(saved_world.snapshot(lab.world))
    lab.ask(fault)
    lab.run(5)
    assert machine(lab).task is None
    assert machine(lab).snapshots
    every_byte_is_counted(lab)
    lab.ask(mended)
    lab.run(600)
    lab.until_quiet()
    assert machine(lab).snapshots == ()
    every_byte_is_counted(lab)


DOINGS = st.lists(
    st.tuples(
        st.sampled_from(("take", "apply", "delete", "subtree", "revert", "start", "off", "wait")), st.integers(0, 9)
    ),
    max_size=22,
)


@pytest.mark.slow
@settings(max_examples=80, deadline=None)
@given(DOINGS, st.sampled_from([R2, TODAY]), st.booleans())
def test_space_is_accounted_for_and_mergeable_in_any_request_order(
    doings: list[tuple[str, int]], profile: Profile, on_lun: bool
) -> None:
    lab = snapshot_lab(busy_guest(growth=3e6, lun=OWN if on_lun else None), profile)
    for what, number in doings:
        ids = [one.id for one in shown(machine(lab).snapshots)] or [1]
        chosen = ids[number % len(ids)]
        match what:
            case "take":
                lab.try_to(TakeSnapshot(VM))
            case "apply":
                lab.try_to(ApplySnapshot(VM, chosen))
            case "delete" | "subtree":
                lab.try_to(DeleteSnapshot(VM, chosen, subtree=what == "subtree"))
            case "revert":
                lab.try_to(RevertVm(VM))
            case "start":
                lab.try_to(StartVm(VM))
            case "off":
                lab.try_to(TurnOffVm(VM))
            case _:
                lab.run(20 * (number + 1))
        every_byte_is_counted(lab)
    lab.until_quiet()
    lab.try_to(TurnOffVm(VM))
    lab.until_quiet()
    for one in shown(machine(lab).snapshots):
        lab.ask(DeleteSnapshot(VM, one.id))
        lab.until_quiet()
    vm = machine(lab)
    assert vm.snapshots == ()
    assert vm.disks[0].kind is DiskKind.DYNAMIC
    every_byte_is_counted(lab)


def test_only_one_of_two_snapshots_gets_the_last_free_space() -> None:
    """The other VMs' disks are paused then. A paused VM still needs as much space for its memory."""
    record = storage_record(busy_guest(0, iops=100.0), busy_guest(1, iops=100.0))
    used = sum(disk.file_bytes for vm in record.vms for disk in vm.disks)
    volumes = tuple(
        replace(one, used_bytes=used, size_bytes=used + 2 * GIB) if one.id == VOLUME1 else one for one in record.volumes
    )
    lab = MemoryLab(replace(record, volumes=volumes, profile=TODAY))
    for vm in lab.world.cluster.vms:
        lab.ask(TakeSnapshot(vm))
    lab.run(120.0)
    vms = lab.world.cluster.vms.values()
    assert sorted(len(vm.snapshots) for vm in vms) == [0, 1]
    volume = lab.world.cluster.volumes[VOLUME1]
    files = [disk for vm in vms for disk in (*vm.disks, *(disk for one in vm.snapshots for disk in one.disks))]
    memory = sum(one.memory_bytes for vm in vms for one in vm.snapshots)
    assert volume.used_bytes == sum(disk.file_bytes for disk in files) + memory
    assert "Volume1 has 0 B of free space" in lab.ended().message
