"""Moves and copies count the base images of a VM, and what isn't known about them is said."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.rules.storage.base_images import images_of
from hvgui.cluster.rules.storage.file_users import other_users
from hvgui.cluster.values.units import GIB
from hvgui.requests.migration.volume_evacuation import stored_bytes
from hvgui.simulation import RefusedError
from tests.harness.inventories.on_images import (
    BASE,
    BASE_BYTES,
    CHILD_BYTES,
    PATCHED,
    PATCHED_BYTES,
    lab_on_images,
    put_on_image,
    with_images_volume,
)
from tests.harness.inventories.realistic_inventory import vm_entry

MEMORY_BYTES = 8 * GIB


def used_bytes(lab: Lab) -> dict[str, int]:
    return {volume.name: volume.used_bytes for volume in lab.world.cluster.volumes.values()}


def warnings_of(lab: Lab, request: str, **keys: object) -> dict[str, str]:
    return {problem.code: f"{problem.message} {problem.remedy}" for problem in lab.forecast(request, **keys).problems}


def test_move_copies_the_image_and_keeps_the_original(tmp_path: Path) -> None:
    lab = lab_on_images(tmp_path)
    text = warnings_of(lab, "move-storage", vm="SPARE", volume="Volume2")["image-may-be-copied"]
    assert "may copy the base image Base.vhdx (60 GB)" in text
    assert "Other VMs need the original" in text
    for name in ("SQL", "MAIL", "FILES"):  # Their disks on Volume2 would grow meanwhile.
        lab.turn_off(name)
    before = used_bytes(lab)
    lab.ask("move-storage", vm="SPARE", volume="Volume2")
    lab.run_until_idle()
    after = used_bytes(lab)
    assert after["Images"] == before["Images"]
    assert after["Volume2"] - before["Volume2"] == CHILD_BYTES + BASE_BYTES
    cluster = lab.world.cluster
    spare = cluster.vms[lab.vms["SPARE"].id]
    assert [image.volume for image in images_of(cluster, spare)] == [lab.volumes["Volume2"].id]
    assert {vm.name for vm in other_users(cluster, (None, BASE), None)} == {"ERP", "WEB", "WIKI"}
    assert not inconsistencies(cluster.record())


@pytest.mark.slow
def test_move_to_the_volume_of_its_own_disk_frees_a_vm_from_that_of_its_image(tmp_path: Path) -> None:
    content = with_images_volume()
    put_on_image(content, "ERP")
    lab = lab_on_images(tmp_path, content)
    lab.ask("move-storage", vm="ERP", volume="Volume1")
    lab.run_until_idle()
    lab.ask("remove-csv", volume="Images")
    with pytest.raises(RefusedError, match="already on Volume1"):
        lab.ask("move-storage", vm="ERP", volume="Volume1")


def test_move_is_refused_without_room_for_all_images(tmp_path: Path) -> None:
    content = with_images_volume()
    put_on_image(content, "ERP", (PATCHED, BASE))
    # That's enough for ERP's disk, its memory and the base, but not for the 7 GB between them.
    content["sharedVolumes"][2]["SharedVolumeInfo"][0]["Partition"].update(UsedSpace=425 * GIB, FreeSpace=75 * GIB)
    lab = lab_on_images(tmp_path, content)
    erp = lab.world.cluster.vms[lab.vms["ERP"].id]
    assert stored_bytes(lab.world.cluster, erp) == CHILD_BYTES + PATCHED_BYTES + BASE_BYTES + MEMORY_BYTES
    with pytest.raises(RefusedError, match="need 78 GB"):
        lab.ask("move-storage", vm="ERP", volume="Images")


def test_move_fails_without_its_image_and_leaves_no_copy(tmp_path: Path) -> None:
    lab = lab_on_images(tmp_path)
    images = set(lab.world.cluster.detached_disks)
    lab.ask("move-storage", vm="SPARE", volume="Volume2")
    task = lab.world.cluster.vms[lab.vms["SPARE"].id].task
    lab.run(seconds=10)
    lab.ask("fail-lun", lun="Cluster Disk Images")
    lab.run(seconds=1)
    assert lab.task_record(task).state.value == "failed"
    assert set(lab.world.cluster.detached_disks) == images


@pytest.mark.slow
def test_copy_has_the_data_of_all_images(tmp_path: Path) -> None:
    lab = lab_on_images(tmp_path)
    assert "files-not-read" not in warnings_of(lab, "clone-vm", vm="WIKI", name="COPY")
    lab.ask("clone-vm", vm="WIKI", name="COPY")
    lab.run_until_idle()
    (disk,) = lab.world.cluster.vms[lab.vms["COPY"].id].disks
    assert disk.parent == ""
    assert disk.file_bytes == pytest.approx(CHILD_BYTES + PATCHED_BYTES + BASE_BYTES, abs=GIB // 10)


@pytest.mark.slow
def test_image_of_unread_size_makes_moves_and_copies_say_so(tmp_path: Path) -> None:
    content = with_images_volume()
    del put_on_image(content, "ERP")["ParentFileSizes"]
    lab = lab_on_images(tmp_path, content)
    assert "wasn't read" in warnings_of(lab, "move-storage", vm="ERP", volume="Volume2")["image-may-be-copied"]
    assert "parent disk whose size" in warnings_of(lab, "clone-vm", vm="ERP", name="COPY")["files-not-read"]


@pytest.mark.slow
def test_child_of_unread_size_is_not_taken_for_empty(tmp_path: Path) -> None:
    content = with_images_volume()
    del put_on_image(content, "ERP")["FileSize"]
    lab = lab_on_images(tmp_path, content)
    assert "files-not-read" in warnings_of(lab, "move-storage", vm="ERP", volume="Volume2")


@pytest.mark.slow
@pytest.mark.parametrize("request_name", ["take-volume-offline", "remove-csv"])
def test_volume_is_not_called_unused_if_a_parent_was_not_read(tmp_path: Path, request_name: str) -> None:
    content = with_images_volume()
    assert "not-read" not in warnings_of(lab_on_images(tmp_path, content), request_name, volume="Images")
    vm_entry(content, "ERP")["HardDrives"][0]["VhdType"] = "Differencing"
    lab = lab_on_images(tmp_path, content)
    assert "whether ERP needs Images" in warnings_of(lab, request_name, volume="Images")["not-read"]
    assert "image-may-be-copied" in warnings_of(lab, "move-storage", vm="ERP", volume="Volume2")


@pytest.mark.slow
def test_afterward_counts_the_copy_of_an_image(tmp_path: Path) -> None:
    content = with_images_volume()
    put_on_image(content, "ERP")
    lab = lab_on_images(tmp_path, content)
    cluster = lab.world.cluster
    erp = cluster.vms[lab.vms["ERP"].id]
    growth = LoadCurve(level=GIB / 86_400)
    cluster.put(replace(erp, load=replace(erp.load, disk_growth_bytes_per_second=growth)))
    images = cluster.volumes[lab.volumes["Images"].id]
    cluster.put(replace(images, used_bytes=images.size_bytes - 101 * GIB))
    answers = lab.forecast("move-storage", vm="ERP", volume="Images").harm.afterward
    (space,) = (answer for answer in answers if answer.place is not None)
    # The move takes 3 + 60 + 8 GB, which leaves 15 GB before the last 3 %. Without the image, it would be 75.
    assert space.after == pytest.approx(15, abs=0.1)
    assert space.warns


@pytest.mark.slow
def test_afterward_has_the_volume_that_only_gets_an_image(tmp_path: Path) -> None:
    content = with_images_volume()
    put_on_image(content, "ERP")
    lab = lab_on_images(tmp_path, content)
    cluster = lab.world.cluster
    home = cluster.volumes[cluster.vms[lab.vms["ERP"].id].disks[0].volume]
    answers = lab.forecast("move-storage", vm="ERP", volume=home.name).harm.afterward
    assert [answer.place[0] for answer in answers if answer.place is not None] == [home.id]
