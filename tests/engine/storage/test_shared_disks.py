"""Disks that are attached to several VMs, as in a guest cluster."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import Controller, DiskKind
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.rules.storage.volume_space import StoragePlace, growth_ahead
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.requests.checks.disks.disk_plan import ExistingDisk, NewDisk
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.storage.disks import AddDisks, RemoveDisk
from hvgui.requests.storage.guest_disks import CreatePartition, InitialiseDisk
from hvgui.requests.storage.sans import FailLun, RestoreLun
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.lifecycle import PauseVm, ResetVm, ResumeVm, StartVm, TurnOffVm
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.engine.engine_world import NODE1, VM, Lab, guest
from tests.harness.engine.storage_labs import LUN1, LUN2, VOLUME2, busy_guest, storage_record

SECOND = VmId(1)
NEW = NewDisk(DiskKind.DYNAMIC, "Quorum", 10 * GIB, VOLUME2, shared=True)


def sharing(platform: str = "2022", growth: float = 0.0) -> Lab:
    """Two VMs on Volume1 that share a disk on Volume2."""
    lab = Lab(replace(storage_record(busy_guest(0, growth=growth), busy_guest(1, owner=1)), profile=PROFILES[platform]))
    lab.ask(AddDisks(VM, (NEW,)))
    lab.ask(AddDisks(SECOND, (ExistingDisk(lab.vm.disks[-1].key),)))
    return lab


def attached(lab: Lab) -> list[bool]:
    """Whether each VM has the shared disk."""
    return [not vm.disks[-1].away for vm in lab.world.cluster.vms.values()]


def states(lab: Lab) -> set[VmState]:
    return {vm.state for vm in lab.world.cluster.vms.values()}


def test_lost_shared_disk_is_detached_and_retried_every_10_minutes() -> None:
    """From 2016 on a VM that loses a shared VHDX isn't paused."""
    lab = sharing()
    first, second = lab.world.cluster.vms.values()
    assert first.disks[-1].key == second.disks[-1].key
    assert not inconsistencies(lab.world.cluster.record())
    warned = [one.code for one in FailLun(LUN2).check(lab.world.cluster)]
    assert "shared-disks-lost" in warned
    assert "vms-stop" not in warned
    start = lab.seconds
    lab.ask(FailLun(LUN2))
    assert (states(lab), attached(lab)) == ({VmState.RUNNING}, [False, False])
    assert lab.codes.count("shared-disk-lost") == 2
    lab.until(start + 700)
    lab.ask(RestoreLun(LUN2))
    lab.world = restore(snapshot(lab.world))
    lab.until(start + 1_195)
    assert attached(lab) == [False, False], "nobody looks in between"
    lab.until(start + 1_205)
    assert attached(lab) == [True, True]
    assert lab.codes.count("shared-disk-back") == 2


def test_before_2016_a_vm_pauses_without_its_shared_disk() -> None:
    lab = sharing("2012 R2")
    lab.ask(FailLun(LUN2))
    assert states(lab) == {VmState.PAUSED_CRITICAL}


def test_shared_disks_are_attached_when_a_vm_starts() -> None:
    lab = sharing()
    lab.ask(FailLun(LUN2))
    lab.ask(TurnOffVm(VM))
    assert "Quorum.vhdx" in str(blockers(StartVm(VM).check(lab.world.cluster))[0]), "it starts with all disks or not"
    lab.ask(RestoreLun(LUN2))
    lab.ask(StartVm(VM))
    lab.until_quiet()
    assert attached(lab) == [True, False]


def test_shared_file_exists_once_and_stays_until_the_last_vm_detaches_it() -> None:
    lab = sharing()
    lab.until(3 * 3600)
    first, second = (vm.disks[-1] for vm in lab.world.cluster.vms.values())
    assert first.file_bytes == second.file_bytes == lab.world.cluster.volumes[VOLUME2].used_bytes > 0
    assert growth_ahead(lab.world.cluster, StoragePlace(VOLUME2)) == 10 * GIB - first.file_bytes
    wish = RemoveDisk(VM, first.slot, delete_file=True)
    assert [one.code for one in blockers(wish.check(lab.world.cluster))] == ["shared-disk"]
    lab.ask(RemoveDisk(VM, first.slot))
    assert not lab.world.cluster.detached_disks
    lab.ask(TurnOffVm(SECOND))
    lab.ask(DeleteVm(SECOND))
    kept = lab.world.cluster.detached_disks[first.key].disk
    assert (kept.shared, kept.file_bytes) == (False, second.file_bytes)


@pytest.mark.parametrize(("before", "after"), [(PauseVm, ResumeVm), (None, ResetVm)])
def test_shared_disk_is_checked_when_a_vm_runs_again(
    before: type[PauseVm] | None, after: type[ResumeVm | ResetVm]
) -> None:
    """The storage was lost while the VM was paused, or before it was reset. It has its own disk, but not the shared
    one."""
    lab = sharing()
    if before is not None:
        lab.ask(before(VM))
    lab.ask(FailLun(LUN2))
    lab.ask(after(VM))
    assert (lab.vm.state, attached(lab)) == (VmState.RUNNING, [False, False])


def test_a_resumed_vm_pauses_if_its_disk_was_lost() -> None:
    lab = sharing()
    lab.ask(PauseVm(VM))
    lab.ask(FailLun(LUN1))
    lab.ask(ResumeVm(VM))
    assert lab.vm.state is VmState.PAUSED_CRITICAL


def test_new_lab_retries_detached_disks() -> None:
    """A record says that a disk is detached, but not when it is checked again."""
    lab = sharing()
    lab.ask(FailLun(LUN2))
    lost = Lab(lab.world.cluster.record())
    lost.until(1)
    assert attached(lost) == [False, False]
    lost.ask(RestoreLun(LUN2))
    assert attached(Lab(lost.world.cluster.record())) == [True, True]
    lost.until(605)
    assert attached(lost) == [True, True]


def test_a_detached_disk_does_not_grow() -> None:
    lab = sharing(growth=1e5)
    lab.ask(FailLun(LUN2))
    size = lab.vm.disks[-1].file_bytes
    lab.until(lab.seconds + 120)
    assert lab.vm.disks[-1].file_bytes == size
    assert lab.vm.disks[0].file_bytes > 10 * GIB


def test_both_guests_see_the_same_data_on_a_shared_disk() -> None:
    """Each has its own drive letters, and the file counts once."""
    lab = sharing()
    slot = lab.vm.disks[-1].slot
    lab.ask(AddDisks(SECOND, (NewDisk(DiskKind.DYNAMIC, "Other", GIB, VOLUME2),)))
    other = lab.world.cluster.vms[SECOND].disks[-1].slot
    for request in (InitialiseDisk(SECOND, other), CreatePartition(SECOND, other, letter="Q")):
        lab.ask(request)
    for request in (InitialiseDisk(VM, slot), CreatePartition(VM, slot, letter="Q", label="Quorum")):
        lab.ask(request)
    first, second = (vm.disks[1] for vm in lab.world.cluster.vms.values())
    assert first.contents is not None
    assert second.contents is not None
    assert [one.partitions[0].label for one in (first.contents, second.contents)] == ["Quorum", "Quorum"]
    assert [one.partitions[0].letter for one in (first.contents, second.contents)] == ["Q", "E"]
    assert first.file_bytes == second.file_bytes > GIB // 20
    lab.ask(RemoveDisk(SECOND, other, delete_file=True))
    lab.ask(RemoveDisk(VM, slot))
    lab.ask(RemoveDisk(SECOND, second.slot, delete_file=True))
    assert lab.world.cluster.volumes[VOLUME2].used_bytes == 0


def test_deleting_a_vm_with_its_files_keeps_those_of_others() -> None:
    """The PowerShell for a real cluster does the same."""
    lab = sharing()
    lab.ask(TurnOffVm(VM))
    wish = DeleteVm(VM, delete_files=True)
    kept = lab.vm.disks[-1].path
    assert f"$_.Path -notin @('{kept}')" in wish.statements(lab.world.cluster)
    lab.ask(RemoveDisk(SECOND, lab.world.cluster.vms[SECOND].disks[-1].slot))
    assert "-notin" not in wish.statements(lab.world.cluster)


def test_shared_disk_prevents_checkpoints_and_storage_migration() -> None:
    """Checkpoints and storage migration are refused, even before another VM attaches the disk."""
    lab = Lab(replace(storage_record(busy_guest(0)), profile=PROFILES["2022"]))
    lab.ask(AddDisks(VM, (NEW,)))
    for wish in (TakeSnapshot(VM, "before"), MoveStorage(VM, VOLUME2)):
        assert "shared-disk" in {one.code for one in blockers(wish.check(lab.world.cluster))}


@pytest.mark.parametrize(
    ("code", "platform", "disk"),
    [
        ("no-shared-disks", "2008 R2 SP1", NEW),
        ("shared-place", "2022", replace(NEW, volume=None, local_node=NODE1)),
        ("shared-bus", "2022", replace(NEW, slot=(Controller.IDE, 1, 1))),
    ],
)
def test_conditions_that_prevent_sharing(code: str, platform: str, disk: NewDisk) -> None:
    off = replace(guest(0), state=VmState.OFF, assigned_bytes=0)
    lab = Lab(replace(storage_record(off), profile=PROFILES[platform]))
    assert [one.code for one in blockers(AddDisks(VM, (disk,)).check(lab.world.cluster))] == [code]
