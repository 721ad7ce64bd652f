"""An inventory tells where a VM has its folders, and how large the files are that no checkpoint explains."""

from pathlib import Path

import pytest

from hvgui import Lab, RefusedError
from hvgui.cluster.records.vm_settings import FileUse
from hvgui.cluster.records.vms import memory_file_volume
from hvgui.cluster.values.units import GIB
from hvgui.requests.migration.volume_evacuation import leaving_parts
from tests.harness.inventories.collected_inventories import Json
from tests.harness.inventories.on_images import BASE, BASE_BYTES, lab_on_images, with_images_volume
from tests.harness.inventories.realistic_inventory import vm_entry
from tests.harness.inventories.written_inventory import write_inventory

_ON_IMAGES = "C:\\ClusterStorage\\Images\\ERP"


def _with_folders(**folders: str) -> Json:
    content = with_images_volume()
    vm_entry(content, "ERP").update(folders)
    return content


def _written_and_read(lab: Lab, folder: Path) -> Lab:
    write_inventory(lab.world.cluster.record(), folder / "again.json")
    return Lab.load(folder / "again.json")


@pytest.mark.slow
def test_configuration_on_another_volume_is_needed_there_with_the_memory_file(tmp_path: Path) -> None:
    lab = lab_on_images(tmp_path, _with_folders(ConfigurationLocation=_ON_IMAGES))
    for one in (lab, _written_and_read(lab, tmp_path)):
        assert memory_file_volume(one.vms["ERP"]) == one.volumes["Images"].id
        with pytest.raises(RefusedError, match="contains the configuration of ERP"):
            one.ask("remove-csv", volume="Images")
    assert any(
        "ERP will be saved" in one.message for one in lab.forecast("take-volume-offline", volume="Images").problems
    )


def test_folders_beside_the_disks_or_in_an_unlisted_place_get_no_record(tmp_path: Path) -> None:
    content = _with_folders(SmartPagingFilePath="\\\\files\\paging", SnapshotFileLocation="C:\\ClusterStorage\\Gone")
    lab = lab_on_images(tmp_path, content)
    assert not lab.vms["ERP"].folders
    assert len(lab.volumes) == len(content["sharedVolumes"])


def test_configuration_on_a_share_adds_that_share(tmp_path: Path) -> None:
    lab = lab_on_images(tmp_path, _with_folders(ConfigurationLocation="\\\\files\\vms"))
    (folder,) = lab.vms["ERP"].folders
    assert (folder.use, lab.world.cluster.volumes[folder.volume].share) == (FileUse.CONFIGURATION, "\\\\files\\vms")


def _on_left_file(sizes: list[object], images: tuple[str, ...] = ()) -> Json:
    """ERP runs on a file of 1 GB that a backup has left, above its own disk."""
    content = _with_folders(ConfigurationLocation=_ON_IMAGES)
    drive = vm_entry(content, "ERP")["HardDrives"][0]
    parents = [drive["Path"], *images]
    left = drive["Path"].replace(".vhdx", "_0A1B2C3D-0000-4000-8000-000000000000.avhdx")
    drive.update(Path=left, VhdType="Differencing", FileSize=GIB)
    drive.update(ParentPath=parents[0], ParentPaths=parents, ParentFileSizes=sizes)
    return content


def _unread_warnings(lab: Lab) -> list[str]:
    problems = lab.forecast("clone-vm", vm="ERP", name="COPY").problems
    return [problem.message for problem in problems if problem.code == "files-not-read"]


@pytest.mark.slow
@pytest.mark.parametrize("size", [30 * GIB, str(30 * GIB), float(30 * GIB), "30 GB"])
def test_size_of_a_hidden_disk_counts_however_it_is_written(size: object, tmp_path: Path) -> None:
    lab = lab_on_images(tmp_path, _on_left_file([size]))
    for one in (lab, _written_and_read(lab, tmp_path)):
        assert one.vms["ERP"].disks[0].file_bytes == 31 * GIB
        assert not _unread_warnings(one)


def test_hidden_disk_without_a_size_is_called_unread(tmp_path: Path) -> None:
    assert _unread_warnings(lab_on_images(tmp_path, _on_left_file([None])))


def test_disk_on_a_left_file_only_moves_with_its_vm(tmp_path: Path) -> None:
    lab = lab_on_images(tmp_path, _on_left_file([30 * GIB]))
    vm = lab.vms["ERP"]
    with pytest.raises(RefusedError, match="Move all files of the VM instead"):
        lab.ask("move-storage", vm="ERP", volume="Images", only=[vm.disks[0].name])
    assert leaving_parts(lab.world.cluster, vm, vm.disks[0].volume, empties=True) == ()


@pytest.mark.slow
def test_advice_to_merge_stops_above_the_base_image(tmp_path: Path) -> None:
    content = _on_left_file([30 * GIB, BASE_BYTES], (BASE,))
    own_name = vm_entry(content, "ERP")["HardDrives"][0]["ParentPath"].rpartition("\\")[2]
    lab = lab_on_images(tmp_path, content)
    (finding,) = (one for one in lab.health().findings if one.key == "leftover-files:erp")
    assert f"Stop at {own_name}, and never merge that into its base image Base.vhdx." in str(finding.fix)
    assert "The newest data takes 1 GB." in finding.consequence
