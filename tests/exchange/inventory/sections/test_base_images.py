"""An inventory's base images become one record each, and are written back."""

from pathlib import Path

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.rules.storage.base_images import images_of
from hvgui.cluster.values.units import GIB
from hvgui.exchange.inventory.reading import read_inventory
from tests.harness.inventories.broken_chains import give_checkpoints
from tests.harness.inventories.collected_inventories import Json
from tests.harness.inventories.on_images import (
    BASE,
    BASE_BYTES,
    PATCHED,
    PATCHED_BYTES,
    inventory_on_images,
    lab_on_images,
    put_on_image,
    with_images_volume,
)
from tests.harness.inventories.realistic_inventory import vm_entry, write_realistic_inventory
from tests.harness.inventories.written_inventory import write_inventory


def read(content: Json, folder: Path) -> Cluster:
    return Cluster(read_inventory(write_realistic_inventory(folder, content)).record)


def images_by_vm(cluster: Cluster) -> dict[str, list[tuple[str, int]]]:
    images = {vm.name: images_of(cluster, vm) for vm in cluster.vms.values()}
    return {name: [(image.path, image.file_bytes) for image in found] for name, found in images.items() if found}


def test_each_image_is_one_record_and_adds_no_used_space(tmp_path: Path) -> None:
    cluster = read(inventory_on_images(), tmp_path)
    images = {
        image.path: (image.kind, image.file_bytes, image.parent, cluster.volumes[image.volume].name)
        for image in (detached.disk for detached in cluster.detached_disks.values())
    }
    assert images == {
        BASE: (DiskKind.DYNAMIC, BASE_BYTES, "", "Images"),
        PATCHED: (DiskKind.DIFFERENCING, PATCHED_BYTES, BASE, "Volume2"),
    }
    assert [volume.used_bytes for volume in cluster.volumes.values() if volume.name == "Images"] == [100 * GIB]


@pytest.mark.parametrize(
    "spelling", [BASE.upper(), BASE.replace("\\", "/"), f"\\\\?\\{BASE}", BASE.replace("C:", "\\\\ELM\\C$")]
)
def test_other_spelling_is_the_same_image(spelling: str, tmp_path: Path) -> None:
    content = with_images_volume()
    put_on_image(content, "ERP", (spelling,))
    put_on_image(content, "WEB")
    cluster = read(content, tmp_path)
    (image,) = cluster.detached_disks.values()
    assert cluster.volumes[image.disk.volume].name == "Images"
    assert images_by_vm(cluster).keys() == {"ERP", "WEB"}


def test_what_was_read_for_one_vm_counts_for_another(tmp_path: Path) -> None:
    content = with_images_volume()
    drive = put_on_image(content, "ERP", (PATCHED,))
    del drive["ParentPaths"], drive["ParentFileSizes"]
    put_on_image(content, "WIKI", (PATCHED, BASE))
    assert images_by_vm(read(content, tmp_path))["ERP"] == [(PATCHED, PATCHED_BYTES), (BASE, BASE_BYTES)]


@pytest.mark.parametrize("are_listed", [True, False])
def test_files_of_checkpoints_are_no_images(are_listed: bool, tmp_path: Path) -> None:
    content = with_images_volume()
    put_on_image(content, "ERP")
    for name in ("ERP", "WEB"):
        entry = vm_entry(content, name)
        give_checkpoints(entry, 2)
        if not are_listed:
            entry.update(Checkpoints=[], ParentSnapshotId=None)
    cluster = read(content, tmp_path)
    assert [detached.disk.path for detached in cluster.detached_disks.values()] == [BASE]
    assert images_by_vm(cluster).keys() == {"ERP"}


def test_missing_parent_is_no_file(tmp_path: Path) -> None:
    content = with_images_volume()
    put_on_image(content, "ERP")["MissingParent"] = BASE
    assert not read(content, tmp_path).detached_disks


@pytest.mark.slow
def test_images_are_written_back(tmp_path: Path) -> None:
    lab = lab_on_images(tmp_path)
    lab.ask("take-snapshot", vm="WIKI", name="before")
    lab.ask("move-storage", vm="SPARE", volume="Volume2")
    lab.run_until_idle()
    path = tmp_path / "written.json"
    write_inventory(lab.world.cluster.record(), path)
    assert images_by_vm(Cluster(read_inventory(path).record)) == images_by_vm(lab.world.cluster)
