"""A new VM starts from a differencing disk on an image, or takes a detached disk."""

from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import Controller, DetachedDisk, DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.rules.storage.volume_space import SpaceLedger, StoragePlace
from hvgui.cluster.values.units import GIB, MIB
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.quick_migration import MoveVm
from hvgui.requests.storage.disks import AddDisks, RemoveDisk
from hvgui.requests.storage.shared_volumes import TakeVolumeOffline
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm
from hvgui.requests.vms.lifecycle import StartVm
from tests.harness.engine.engine_world import NODE1, NODE2, Lab, guest
from tests.harness.engine.storage_labs import SPARE, VOLUME1, VOLUME2, storage_record

GOLD = VirtualDisk(
    "gold.vhdx", 40 * GIB, file_bytes=10 * GIB, path="C:\\ClusterStorage\\Volume1\\gold.vhdx", volume=VOLUME1
)
LOCAL = replace(GOLD, path="D:\\Images\\gold.vhdx", volume=None, local_node=NODE1)
ON_LUN = replace(GOLD, path="F:\\gold.vhdx", volume=None, lun=SPARE)
OLD_FORMAT = replace(GOLD, name="gold.vhd", path=GOLD.path.removesuffix("x"))
WISH = NewVm("LAB1", "00000000-0000-4000-8000-000000000001", NODE1)
CHILD = replace(WISH, image=GOLD.path, volume=VOLUME2)
SIBLING = replace(CHILD, name="LAB2", guid="00000000-0000-4000-8000-000000000002")
HEIR = replace(WISH, existing_disk=GOLD.path)


def lab_with(*files: VirtualDisk, free_bytes: int = 500 * GIB, profile: str = "2022") -> Lab:
    """A lab with these detached disks, and so much free space on the first volume."""
    record = storage_record(replace(guest(0, state=VmState.OFF), disks=()))
    first, *others = record.volumes
    volumes = (replace(first, used_bytes=first.size_bytes - free_bytes), *others)
    detached = tuple(map(DetachedDisk, files))
    return Lab(replace(record, profile=PROFILES[profile], volumes=volumes, detached_disks=detached))


def created(lab: Lab, request: NewVm) -> VirtualMachine:
    lab.ask(request)
    assert inconsistencies(lab.world.cluster.record()) == ()
    return next(vm for vm in lab.world.cluster.vms.values() if vm.name == request.name)


def used_bytes(lab: Lab) -> list[int]:
    return [volume.used_bytes for volume in lab.world.cluster.volumes.values()]


def codes(lab: Lab, request: NewVm) -> list[str]:
    return [problem.code for problem in request.check(lab.world.cluster)]


@pytest.mark.parametrize("name", [GOLD.path, GOLD.path.upper().replace("\\", "/"), "gold.vhdx", "Gold"])
def test_differencing_disk_has_the_size_of_its_image_and_takes_almost_no_space(name: str) -> None:
    lab = lab_with(GOLD)
    before = used_bytes(lab)
    assert codes(lab, replace(CHILD, image=name)) == []
    (disk,) = created(lab, replace(CHILD, image=name)).disks
    assert (disk.kind, disk.parent, disk.size_bytes) == (DiskKind.DIFFERENCING, GOLD.path, 40 * GIB)
    assert disk.file_bytes < MIB
    assert used_bytes(lab) == [before[0], before[1] + disk.file_bytes]


def test_image_outlives_its_vm() -> None:
    lab = lab_with(GOLD)
    before = used_bytes(lab)
    lab.ask(DeleteVm(created(lab, CHILD).id, delete_files=True))
    assert (list(lab.world.cluster.detached_disks), used_bytes(lab)) == ([GOLD.key], before)


def test_existing_disk_is_neither_written_nor_counted_again() -> None:
    fixed = replace(GOLD, kind=DiskKind.FIXED, file_bytes=GOLD.size_bytes, controller_location=1)
    lab = lab_with(fixed, free_bytes=30 * GIB)
    before = used_bytes(lab)
    vm = created(lab, replace(HEIR, generation=2))
    assert vm.disks == (replace(fixed, controller=Controller.SCSI, controller_location=0),)
    assert (vm.task, vm.highly_available) == (None, True)
    assert (lab.world.cluster.detached_disks, used_bytes(lab)) == ({}, before)


@pytest.mark.parametrize(("file", "is_clustered"), [(LOCAL, False), (ON_LUN, True)], ids=["local", "LUN"])
def test_vm_runs_where_its_existing_disk_is(file: VirtualDisk, is_clustered: bool) -> None:
    lab = lab_with(file)
    vm = created(lab, replace(HEIR, existing_disk=file.path, then_start=True))
    lab.until_quiet()
    assert (vm.highly_available, lab.world.cluster.vms[vm.id].state) == (is_clustered, VmState.RUNNING)


def test_image_with_a_child_can_only_get_another_child() -> None:
    lab = lab_with(GOLD)
    created(lab, CHILD)
    assert codes(lab, SIBLING) == []
    assert codes(lab, replace(SIBLING, image="", existing_disk=GOLD.path, volume=None)) == ["is-parent"]


def test_disk_that_a_vm_has_taken_is_no_image() -> None:
    lab = lab_with(GOLD)
    created(lab, HEIR)
    (problem,) = SIBLING.check(lab.world.cluster)
    assert problem.message == f"Can't start from {GOLD.path} because it's a disk of LAB1."


def test_other_generation_than_that_of_the_images_vms_is_a_warning() -> None:
    lab = lab_with(GOLD)
    assert codes(lab, replace(SIBLING, generation=2)) == []
    created(lab, CHILD)
    problems = replace(SIBLING, generation=2).check(lab.world.cluster)
    assert ([problem.code for problem in problems], blockers(problems)) == (["other-generation"], ())


def test_disk_that_a_deleted_vm_has_left_suits_the_generation_of_its_siblings() -> None:
    lab = lab_with(GOLD)
    created(lab, SIBLING)
    lab.ask(DeleteVm(created(lab, CHILD).id))
    assert codes(lab, replace(WISH, existing_disk="LAB1", generation=2)) == ["other-generation"]


@pytest.mark.parametrize("generation", [1, 2])
@pytest.mark.parametrize("is_deleted", [True, False])
def test_system_disk_remembers_the_generation_of_its_vm(generation: int, is_deleted: bool) -> None:
    lab = lab_with(GOLD)
    vm = created(lab, replace(CHILD, image="", generation=generation))
    lab.ask(DeleteVm(vm.id) if is_deleted else RemoveDisk(vm.id, vm.disks[0].slot))
    for use in ({"existing_disk": vm.disks[0].path}, {"image": vm.disks[0].path}):
        assert "other-generation" not in codes(lab, replace(WISH, generation=generation, **use))
        assert "other-generation" in codes(lab, replace(WISH, generation=3 - generation, **use))


def test_child_of_a_vhd_is_a_vhd() -> None:
    (disk,) = created(lab_with(OLD_FORMAT), replace(CHILD, image="gold")).disks
    assert disk.path == "C:\\ClusterStorage\\Volume2\\LAB1\\LAB1.vhd"


def test_local_image_ties_the_vm_to_its_node() -> None:
    lab = lab_with(LOCAL, replace(LOCAL, local_node=NODE2))
    request = replace(CHILD, image=LOCAL.path)
    assert codes(lab, request) == ["local-disk"]
    assert MoveVm(created(lab, request).id, NODE2).refusals(lab.world.cluster)


def test_vm_whose_volume_is_offline_is_told_to_bring_it_online() -> None:
    lab = lab_with(GOLD)
    vm = created(lab, replace(CHILD, then_start=False))
    lab.ask(TakeVolumeOffline(VOLUME1))
    lab.until_quiet()
    assert [problem.remedy for problem in StartVm(vm.id).refusals(lab.world.cluster)] == ["Bring Volume1 online."]


def test_image_on_an_offline_volume_is_refused() -> None:
    lab = lab_with(GOLD)
    lab.ask(TakeVolumeOffline(VOLUME1))
    lab.until_quiet()
    assert "no-way" in [problem.code for problem in CHILD.refusals(lab.world.cluster)]


@pytest.mark.parametrize(
    ("files", "values", "words"),
    [
        ((), {"image": "gold"}, "The detached disk gold wasn't found"),
        ((GOLD, LOCAL), {"image": "gold"}, "2 detached disks are named gold"),
        ((GOLD,), {"image": "gold", "existing_disk": "gold"}, "not from both"),
        ((GOLD,), {"image": "gold", "is_fixed": True}, "a fixed size"),
        ((GOLD,), {"existing_disk": "gold", "volume": VOLUME2}, "stays where it is"),
        ((GOLD,), {"existing_disk": "gold", "folder": "D:\\VMs"}, "stays where it is"),
        ((OLD_FORMAT,), {"image": "gold", "generation": 2}, "isn't a VHDX file"),
        ((replace(GOLD, path="C:\\ClusterStorage\\Volume1\\gold.vhds"),), {"image": "gold"}, "a VHD Set"),
        ((LOCAL,), {"image": "gold", "node": NODE2}, "can't access gold.vhdx, which is on a local disk of"),
        ((LOCAL,), {"existing_disk": "gold", "node": NODE2}, "a local disk of a node other than"),
    ],
)
def test_mistake_gets_one_refusal(files: tuple[VirtualDisk, ...], values: dict[str, Any], words: str) -> None:
    cluster = lab_with(*files).world.cluster
    (problem,) = replace(WISH, **values).refusals(cluster)
    assert words in problem.message


def test_commands_create_only_the_differencing_disk() -> None:
    cluster = lab_with(GOLD).world.cluster
    child = "'C:\\ClusterStorage\\Volume2\\LAB1\\LAB1.vhdx'"
    assert f"New-VHD -Path {child} -Differencing -ParentPath '{GOLD.path}'" in CHILD.statements(cluster)
    assert f"-VHDPath {child}" in CHILD.statements(cluster)
    assert "New-VHD" not in HEIR.statements(cluster)
    assert f"-Path 'C:\\ClusterStorage\\Volume1' -VHDPath '{GOLD.path}'" in HEIR.statements(cluster)
    assert "New-VM" not in replace(CHILD, image="silver").statements(cluster)


def test_steps_for_2008_r2_name_the_file() -> None:
    cluster = lab_with(OLD_FORMAT, profile="2008 R2 SP1").world.cluster
    assert f"with the parent {OLD_FORMAT.path}." in replace(CHILD, image="gold").statements(cluster)
    assert f"the existing disk {OLD_FORMAT.path}." in replace(HEIR, existing_disk="gold").statements(cluster)


def test_further_disk_goes_into_the_folder_that_was_entered_for_the_first() -> None:
    lab = lab_with()
    vm = created(lab, replace(WISH, folder="C:\\Course", then_start=False))
    lab.until_quiet()
    lab.ask(AddDisks(vm.id, (NewDisk(DiskKind.DYNAMIC, "more", GIB, local_node=NODE1),), format=False))
    lab.until_quiet()
    folders = {disk.path.rpartition("\\")[0] for disk in lab.world.cluster.vms[vm.id].disks}
    assert folders == {"C:\\Course\\LAB1"}


def test_space_of_an_image_is_told_from_that_of_a_disk_that_nobody_needs() -> None:
    lab = lab_with(GOLD, OLD_FORMAT)
    created(lab, CHILD)
    use = SpaceLedger(StoragePlace(VOLUME1)).use_in(lab.world.cluster)
    assert (use.detached_bytes, use.image_bytes) == (20 * GIB, 10 * GIB)
