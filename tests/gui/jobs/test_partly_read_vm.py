"""The storage jobs of a VM whose second disk wasn't read, after a third was added on another volume."""

from hvgui import Lab
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import VolumeId
from hvgui.gui.features.storage.disks.slot_cards import CardKind, gathered, slot_cards
from hvgui.gui.features.vms.checkpoints.jobs import TakeCheckpointJob
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.labels.storage import disk_size_text
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.checks.storage.volume_choice import volume_options
from hvgui.requests.migration.moved_bytes import moved_bytes
from hvgui.requests.migration.storage_migration import MoveStorage, relocation
from hvgui.requests.migration.volume_evacuation import stored_bytes, stored_bytes_by_place
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.inventories.barely_read import GB, barely_read, barely_read_record
from tests.harness.window.scripted_session import ScriptedSession

FIRST = VolumeId(0)
SECOND = VolumeId(1)


def _lab(folder, *, is_disk_read=True, second_free_gb=1000):
    """Return the cluster and its only VM: 200 GB on Volume1, and a new disk of 100 GB on Volume2."""
    inventory = barely_read()
    for section in ("vms", "groups", "resources"):
        inventory[section] = inventory[section][2:3]
    if not is_disk_read:
        path = r"C:\ClusterStorage\Volume1\APP01\data.vhdx"
        inventory["vms"][0]["HardDrives"].append({"Path": path, "ControllerType": "SCSI", "ControllerLocation": 1})
    second = inventory["sharedVolumes"][1]["SharedVolumeInfo"][0]
    if second_free_gb is None:
        del second["Partition"]
    else:
        second["Partition"].update(Size=2 * second_free_gb * GB, FreeSpace=second_free_gb * GB)
    lab = Lab(barely_read_record(folder, inventory))
    vm = lab.vms["APP01"].id
    lab.ask(AddDisks(vm, (NewDisk(DiskKind.DYNAMIC, "new", 100 * GB, SECOND),)))
    return lab.world.cluster, lab.world.cluster.vms[vm]


def _messages(cluster, request):
    return " ".join(problem.message for problem in request.check(cluster))


def test_assumed_size_is_no_upper_bound_after_adding_a_disk(tmp_path):
    cluster, vm = _lab(tmp_path, is_disk_read=False)
    assert "can take more space and time." in _messages(cluster, MoveStorage(vm.id, FIRST))


def test_assumed_size_of_a_disk_is_in_no_figure(tmp_path):
    cluster, vm = _lab(tmp_path, is_disk_read=False)
    cards = [card for card in slot_cards(cluster, vm, {}) if card.kind is CardKind.DISK]
    assert [card.detail for card in cards] == ["200 GB", "Size unknown", "100 GB"]
    assert [card.detail for card in gathered(cards, 1)] == [""]
    cluster, vm = _lab(tmp_path, is_disk_read=False, second_free_gb=300)
    clone = CloneVm(vm.id, "COPY", "11111111-2222-3333-4444-555555555555", volume=SECOND)
    assert "may grow by more than will be free." in _messages(cluster, clone)


def test_growth_on_an_unread_volume_is_not_known_to_fit(tmp_path):
    cluster, vm = _lab(tmp_path, second_free_gb=None)
    for request in (TakeSnapshot(vm.id), ExpandDisk(vm.id, vm.disks[-1].slot, 9000 * GB)):
        assert [problem.code for problem in request.check(cluster)] == ["not-read"]
        assert "Volume2 wasn't read" in _messages(cluster, request)


def test_checkpoint_of_an_unread_disk_is_not_known_to_fit(tmp_path):
    cluster, vm = _lab(tmp_path, is_disk_read=False)
    assert "how large its checkpoint can grow" in _messages(cluster, TakeSnapshot(vm.id))


def _job(kind, cluster, vm):
    return kind(Bridge(ScriptedSession(cluster.record())), (vm.id,))


def test_checkpoint_counts_the_disks_on_every_volume(tmp_path, qapp):
    cluster, vm = _lab(tmp_path, second_free_gb=50)
    assert "It can grow to 300 GB." in _job(TakeCheckpointJob, cluster, vm).reasons()
    assert "can grow to 100 GB on Volume2" in _messages(cluster, TakeSnapshot(vm.id))


def test_picture_of_a_move_has_what_the_job_copies(tmp_path):
    cluster, vm = _lab(tmp_path)
    move = MoveStorage(vm.id, FIRST)
    moved = moved_bytes(cluster, [move])
    assert moved.arriving.total() == relocation(cluster, vm, move).size_bytes
    assert moved.replaced.total() == 100 * GB
    present_bytes = stored_bytes_by_place(cluster, vm)
    (option,) = volume_options(
        cluster, stored_bytes(cluster, vm), places=[StoragePlace(FIRST)], present_bytes=present_bytes
    )
    assert option.needed_bytes == vm.disks[-1].file_bytes


def test_only_the_assumed_size_is_worded_as_unknown(tmp_path):
    cluster, vm = _lab(tmp_path, is_disk_read=False)
    assert [disk_size_text(cluster, disk) for disk in vm.disks] == ["200 GB", "size unknown", "100 GB"]
