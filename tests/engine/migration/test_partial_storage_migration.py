"""Move storage moves what it's told to, and every other file keeps its place."""

import pytest

from hvgui import Lab, RefusedError, WrongRequestError
from hvgui.cluster.records.vm_settings import FileUse
from hvgui.cluster.records.vms import memory_file_volume
from hvgui.cluster.rules.storage.vm_folders import folders_of
from hvgui.cluster.values.units import GIB
from tests.harness.clusters.spread_files import VOLUMES, add_vm, do, four_volumes


@pytest.fixture
def lab() -> Lab:
    """SQL has 10 GB and 20 GB of disks, and a memory file of 4 GB, on Volume2."""
    lab = four_volumes()
    add_vm(lab, "SQL")
    return lab


def _used_gb(lab: Lab) -> list[int]:
    return [round(lab.volumes[volume].used_bytes / GIB) for volume in VOLUMES[1:]]


def _refusal(lab: Lab, request: str, **keys: object) -> str:
    with pytest.raises(RefusedError) as refusal:
        lab.ask(request, **keys)
    return str(refusal.value)


@pytest.mark.parametrize(
    ("only", "used_gb"),
    [
        (["SQL-data.vhdx"], [14, 20, 0]),
        (["SCSI 0:0"], [24, 10, 0]),
        (["configuration"], [30, 4, 0]),
        (["configuration", "SCSI 0:0"], [20, 14, 0]),
        (["checkpoint folder"], [34, 0, 0]),
    ],
)
def test_only_the_named_files_take_their_space_along(lab: Lab, only: list[str], used_gb: list[int]) -> None:
    do(lab, "move-storage", vm="SQL", volume="Volume3", only=only)
    assert _used_gb(lab) == used_gb


def test_disk_takes_its_checkpoint_files_and_leaves_the_saved_memory(lab: Lab) -> None:
    do(lab, "take-snapshot", vm="SQL", name="before")
    do(lab, "move-storage", vm="SQL", volume="Volume3", only=["SQL.vhdx"])
    vm = lab.vms["SQL"]
    assert vm.disks[0].parent == vm.snapshots[0].disks[0].path == "C:\\ClusterStorage\\Volume3\\SQL\\SQL.vhdx"
    assert _used_gb(lab) == [20 + 4 + 4, 10, 0]
    do(lab, "delete-snapshot", vm="SQL", snapshot="before")
    assert _used_gb(lab) == [20 + 4, 10, 0]


def test_answer_has_the_time_of_the_disk_and_names_both_volumes(lab: Lab) -> None:
    lab.ask("set-load", vm="SQL", load={"disk_iops": 10})
    forecast = lab.forecast("move-storage", vm="SQL", volume="Volume3", only=["SQL.vhdx"])
    # The SAN reads and writes 10 GB, at 1 GB/s.
    assert forecast.duration_seconds.middle == pytest.approx(2 * 10 * GIB / 1e9, rel=0.1)
    assert "SQL will then need both Volume2 and Volume3." in forecast.brief.text
    assert "The load of a single disk is assumed" in forecast.brief.text
    assert "will then need" not in lab.forecast("move-storage", vm="SQL", volume="Volume3").brief.text


def test_canceled_move_leaves_everything_as_it_was(lab: Lab) -> None:
    before = lab.vms["SQL"]
    lab.ask("move-storage", vm="SQL", volume="Volume3", only=["configuration", "SQL.vhdx"])
    lab.run(seconds=5)
    assert _used_gb(lab) == [34, 10, 0]
    do(lab, "cancel-storage", vm="SQL")
    assert (_used_gb(lab), lab.vms["SQL"].disks, lab.vms["SQL"].folders) == ([34, 0, 0], before.disks, ())


def test_whole_move_gathers_the_folders_again(lab: Lab) -> None:
    do(lab, "move-storage", vm="SQL", volume="Volume3", only=["configuration"])
    do(lab, "move-storage", vm="SQL", volume="Volume2")
    assert (_used_gb(lab), lab.vms["SQL"].folders) == ([34, 0, 0], ())


def test_configuration_stays_when_the_disks_are_removed_and_can_still_move(lab: Lab) -> None:
    do(lab, "turn-off", vm="SQL")
    for slot in ("SCSI 0:0", "SCSI 0:1"):
        do(lab, "remove-disk", vm="SQL", slot=slot, delete_file=True)
    assert "contains the configuration of SQL" in _refusal(lab, "remove-csv", volume="Volume2")
    do(lab, "move-storage", vm="SQL", volume="Volume3")
    assert memory_file_volume(lab.vms["SQL"]) == lab.volumes["Volume3"].id
    do(lab, "remove-csv", volume="Volume2")


def test_base_image_stays_when_a_disk_moves_alone() -> None:
    lab = four_volumes()
    add_vm(lab, "PC", image="Gold")
    parent = lab.vms["PC"].disks[0].parent
    do(lab, "move-storage", vm="PC", volume="Volume3", only=["SCSI 0:0"])
    assert (lab.vms["PC"].disks[0].parent, _used_gb(lab)[1]) == (parent, 0)


def test_vm_without_its_configuration_keeps_running_and_cannot_be_managed(lab: Lab) -> None:
    do(lab, "move-storage", vm="SQL", volume="Volume3", only=["configuration"])
    forecast = lab.forecast("fail-lun", lun="LUN of Volume3")
    assert "SQL will lose access to its configuration, and may stop." in [one.message for one in forecast.problems]
    assert forecast.brief.rating.is_trouble
    lab.ask("fail-lun", lun="LUN of Volume3")
    lab.run(hours=1)
    assert lab.vms["SQL"].is_running
    for request, keys in (("save", {}), ("take-snapshot", {}), ("move-storage", {"volume": "Volume4"})):
        assert "can't access the configuration of SQL" in _refusal(lab, request, vm="SQL", **keys)


def test_empty_checkpoint_folder_only_counts_for_a_checkpoint(lab: Lab) -> None:
    do(lab, "move-storage", vm="SQL", volume="Volume3", only=["checkpoint folder"])
    assert not lab.forecast("turn-on-maintenance", volume="Volume3").problems
    do(lab, "remove-csv", volume="Volume3")
    assert "contains the checkpoint folder of SQL" in lab.warnings[0].message
    assert "is on a volume that was removed" in _refusal(lab, "take-snapshot", vm="SQL")
    do(lab, "move-storage", vm="SQL", volume="Volume2", only=["configuration"])
    assert {folder.use: folder.volume for folder in folders_of(lab.vms["SQL"])}[FileUse.CHECKPOINTS] == 1
    do(lab, "take-snapshot", vm="SQL")


@pytest.mark.parametrize(("only", "words"), [([], "at least one"), (["logs.vhdx"], "no disk named 'logs.vhdx'")])
def test_wrong_list_is_named(lab: Lab, only: list[str], words: str) -> None:
    with pytest.raises(WrongRequestError, match=words):
        lab.ask("move-storage", vm="SQL", volume="Volume3", only=only)


def test_parts_are_refused_if_they_are_missing_or_there_already(lab: Lab) -> None:
    assert "no disk at SCSI 0:7" in _refusal(lab, "move-storage", vm="SQL", volume="Volume3", only=["SCSI 0:7"])
    assert "already on Volume2" in _refusal(lab, "move-storage", vm="SQL", volume="Volume2", only=["SCSI 0:1"])
