"""An export has the base images of its VM, and an import gives the VM their data."""

from pathlib import Path

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DetachedDisk, DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.export.plan import plan_export
from hvgui.exchange.imports.scanning import scan_for_vms
from hvgui.exchange.vhd.image import open_image
from tests.harness.engine.engine_world import guest
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2, storage_record
from tests.harness.files.import_folders import VM, exported

BASE = VirtualDisk("base.vhd", GIB, file_bytes=40 * MIB, path="C:\\ClusterStorage\\Volume2\\base.vhd", volume=VOLUME2)


def above(parent: VirtualDisk, name: str, file_bytes: int) -> VirtualDisk:
    path = f"C:\\ClusterStorage\\Volume1\\{name}"
    return VirtualDisk(name, GIB, DiskKind.DIFFERENCING, file_bytes, path, volume=VOLUME1, parent=parent.path)


def cluster_on_two_images() -> Cluster:
    patched = above(BASE, "patched.vhd", 10 * MIB)
    vm = replace(guest(0, 0, state=VmState.OFF), disks=(above(patched, "own.vhd", 4 * MIB),))
    return Cluster(replace(storage_record(vm), detached_disks=(DetachedDisk(BASE), DetachedDisk(patched))))


def test_export_counts_the_images_unless_it_has_no_disks() -> None:
    cluster = cluster_on_two_images()
    assert plan_export(cluster, VM).shown_bytes == 54 * MIB
    assert not plan_export(cluster, VM, configuration_only=True).disks


def test_exported_disk_opens_with_its_images(tmp_path: Path) -> None:
    folder = exported(cluster_on_two_images(), tmp_path)
    (own,) = folder.rglob("own.vhd")
    with open_image(own) as image:
        assert image.parent.parent.path.name == "base.vhd"


def test_import_gets_one_disk_with_all_data(tmp_path: Path) -> None:
    (found,) = scan_for_vms(exported(cluster_on_two_images(), tmp_path)).machines
    (disk,) = found.machine.disks
    assert (disk.kind, disk.parent, disk.file_bytes) == (DiskKind.DYNAMIC, "", 54 * MIB)
    assert not found.problems


def test_export_without_its_image_is_refused(tmp_path: Path) -> None:
    folder = exported(cluster_on_two_images(), tmp_path)
    next(folder.rglob("base.vhd")).unlink()
    (found,) = scan_for_vms(folder).machines
    assert [problem.code for problem in found.problems] == ["damaged"]
