"""Where new files go, which folders can be entered, and what a script asks for if none is known."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab, RefusedError
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import DiskKind, NodeDrive
from hvgui.cluster.values.ids import NodeId, VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.exchange.runbook.steps.request_steps import step_of
from hvgui.real_cluster.steps.confirmation.allowed import objections
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.checks.storage.folder_checks import FOLDER_NOT_KNOWN
from hvgui.requests.core.request import Request
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.create_and_delete import NewVm, new_machine
from hvgui.requests.vms.import_and_clone import CloneVm, cloned
from hvgui.requests.vms.settings import SetNotes
from tests.harness.inventories.read_in_full import VOLUME, imported
from tests.harness.inventories.scattered_files import DEFAULT_FOLDER, LUN_FOLDER, OWN_FOLDER, variant
from tests.harness.request_cases.import_labs import NEW_ID, vm_named

OAK, ELM, YEW = map(NodeId, range(3))


@pytest.fixture(scope="module")
def records(tmp_path_factory: pytest.TempPathFactory) -> dict[str, ClusterRecord]:
    folder = tmp_path_factory.mktemp("inventories")
    names = ("early collector", "default folders")
    return {name: imported(variant(name), folder).world.cluster.record() for name in names}


@pytest.fixture
def early(records: dict[str, ClusterRecord]) -> Cluster:
    return Cluster(records["early collector"])


@pytest.fixture
def with_defaults(records: dict[str, ClusterRecord]) -> Cluster:
    return Cluster(records["default folders"])


def local_disk(cluster: Cluster, vm: str, folder: str = "") -> AddDisks:
    disk = NewDisk(DiskKind.DYNAMIC, "more", GIB, local_node=ELM, folder=folder)
    return AddDisks(vm_named(cluster, vm).id, (disk,))


def is_asked(request: Request, cluster: Cluster) -> bool:
    """Return whether the request warns, which it must do exactly if its step has a parameter."""
    warns = FOLDER_NOT_KNOWN in [problem.code for problem in request.check(cluster)]
    assert warns == bool(step_of(request, cluster).parameters)
    return warns


def test_new_disk_goes_beside_the_others(early: Cluster) -> None:
    request = local_disk(early, "LOCAL")
    assert request.plan(early).disks[0].path == rf"{OWN_FOLDER}\LOCAL\Disks\more.vhdx"
    assert not is_asked(request, early)
    vm = vm_named(early, "ONLUN")
    on_lun = AddDisks(vm.id, (NewDisk(DiskKind.DYNAMIC, "more", GIB, lun=vm.disks[0].lun),))
    assert on_lun.plan(early).disks[0].path == rf"{LUN_FOLDER}\ONLUN\more.vhdx"


@pytest.mark.parametrize("original", ["LOCAL", "LIVE"])
def test_copy_gets_a_folder_of_its_own_beside_the_original(original: str, early: Cluster) -> None:
    copy = cloned(early, CloneVm(vm_named(early, original).id, "Copy", NEW_ID))
    assert copy.disks[0].path == rf"{OWN_FOLDER}\Copy\{original.lower()}.vhdx"


def test_copy_without_room_beside_its_original_is_refused_only_if_all_drives_were_read(early: Cluster) -> None:
    request = CloneVm(vm_named(early, "LOCAL").id, "Copy", NEW_ID)
    early.put(NodeDrive(ELM, "C:\\", free_bytes=GIB))
    assert request.refusals(early) == ()
    assert is_asked(request, early)
    assert "isn't enough free space for Copy beside LOCAL" in " ".join(map(str, request.check(early)))
    assert replace(request, folder=OWN_FOLDER).refusals(early)
    early.put(NodeDrive(ELM, "C:\\", 100 * GIB, GIB))
    assert request.refusals(early)


def test_folder_on_one_node_says_nothing_of_another(early: Cluster) -> None:
    request = MoveStorage(vm_named(early, "LOCAL").id, to=YEW)
    assert is_asked(request, early)
    assert OWN_FOLDER not in request.statements(early)
    assert not is_asked(replace(request, folder=OWN_FOLDER), early)


def test_default_folder_is_used_only_if_it_is_on_the_nodes_own_drive(with_defaults: Cluster) -> None:
    on_oak = NewVm("New", NEW_ID, OAK)
    assert new_machine(with_defaults, on_oak).disks[0].path == rf"{DEFAULT_FOLDER}\New\New.vhdx"
    asked = [is_asked(replace(on_oak, node=node), with_defaults) for node in (OAK, ELM, YEW)]
    assert asked == [False, True, True]


def test_default_folders_survive_writing_an_inventory(with_defaults: Cluster) -> None:
    host = inventory_of(with_defaults.record())["hosts"][OAK]["VMHost"]
    assert host["VirtualHardDiskPath"] == host["VirtualMachinePath"] == f"{DEFAULT_FOLDER}\\"


def test_clustered_vm_never_goes_to_a_nodes_drive_by_default(early: Cluster) -> None:
    copy = cloned(early, CloneVm(vm_named(early, "TIED").id, "Copy", NEW_ID))
    assert copy.disks[0].path == rf"{VOLUME}\Copy\tied.vhdx"
    assert f"-NoVHD -Path '{VOLUME}'" in NewVm("New", NEW_ID, OAK, size_bytes=0).statements(early)


def test_made_up_lab_keeps_its_paths_unless_a_folder_is_entered() -> None:
    lab = Lab.sample("small-business")
    lab.new_vm("Usual", "HV01")
    lab.new_vm("Chosen", "HV01", folder=" e:/Guests/ ")
    lab.run_until_idle()
    paths = [vm_named(lab.world.cluster, name).disks[0].path for name in ("Usual", "Chosen")]
    assert paths == [r"D:\Hyper-V\Usual\Usual.vhd", r"e:\Guests\Chosen\Chosen.vhd"]
    with pytest.raises(RefusedError, match="isn't a full path"):
        lab.clone("Usual", "Copy", folder="Guests")


@pytest.mark.parametrize(
    ("folder", "reason"),
    [
        ("Guests", "isn't a full path on a drive of ELM"),
        ("C:Guests", "isn't a full path"),
        (" ", "isn't a full path"),
        (r"\\nas\guests", "isn't a full path"),
        (r"C:\Guests\*", "wildcard"),
        (r"C:\Guests[1]", "wildcard"),
        ("C:\\Guests\n\\More", "wildcard or a character"),
        (r"C:\Guests\..\ClusterStorage", "no folders named '..'"),
        (r"C:\Guests\NUL", "no folders named 'NUL'"),
        ("C:\\" + "x" * 200, "more than 150 characters"),
        (r"c:/clusterstorage/Volume1", "isn't on a drive that only ELM has"),
        (r"Q:\Mine", "isn't on a drive that only ELM has"),
    ],
)
def test_wrong_folder_is_refused_with_one_sentence(folder: str, reason: str, early: Cluster) -> None:
    vm = vm_named(early, "LOCAL").id
    requests = (
        local_disk(early, "LOCAL", folder),
        NewVm("New", NEW_ID, ELM, folder=folder),
        CloneVm(vm, "Copy", NEW_ID, folder=folder),
        MoveStorage(vm, to=ELM, folder=folder),
    )
    for request in requests:
        (refusal,) = request.refusals(early)
        assert reason in refusal.message, request


def test_folder_is_refused_for_shared_storage(early: Cluster) -> None:
    (refusal,) = NewVm("New", NEW_ID, ELM, volume=VolumeId(0), folder=OWN_FOLDER).refusals(early)
    assert "don't go to a node's own drive" in refusal.message


def test_folder_has_to_be_on_a_drive_that_was_read(early: Cluster) -> None:
    request = NewVm("New", NEW_ID, OAK, folder=r"X:\Guests")
    assert request.refusals(early) == ()
    for root in ("C:\\", "R:\\"):
        early.put(NodeDrive(OAK, root, 900 * GIB, 800 * GIB))
    (refusal,) = request.refusals(early)
    assert "OAK has no drive X: of its own" in refusal.message
    assert refusal.remedy == "Enter a folder on C: or R:."


def test_real_step_needs_a_known_folder(early: Cluster) -> None:
    assert FOLDER_NOT_KNOWN in [problem.code for problem in objections(local_disk(early, "IDLE"), early)]
    assert objections(local_disk(early, "IDLE", OWN_FOLDER), early) == ()


def test_text_that_looks_like_a_stand_in_stays_text(early: Cluster) -> None:
    step = step_of(SetNotes(vm_named(early, "IDLE").id, r"See <folder on Mars>\x and <unread file y>"), early)
    assert step.parameters == ()


def test_made_up_id_and_switch_never_reach_a_script(tmp_path: Path) -> None:
    inventory = variant("early collector")
    for entry in (*inventory["vms"], *inventory["resources"], *inventory["hosts"]):
        for key in ("Id", "VmId", "Switches"):
            entry.pop(key, None)
    cluster = imported(inventory, tmp_path).world.cluster
    original = vm_named(cluster, "IDLE")
    step = step_of(CloneVm(original.id, "Copy", NEW_ID, connect_anyway=True), cluster)
    text = "\n".join((*step.before, *step.run))
    assert original.guid not in text
    assert "'Net0'" not in text
    assert [parameter.name for parameter in step.parameters] == ["SwitchForNet0"]
