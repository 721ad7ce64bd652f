"""A 100 GB disk with 1 GB of data is exported, scanned and imported using little space, and another reader agrees on
its contents.
"""

import os
import shutil
import subprocess
import time
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.imports.plan import ImportChoices, plan_import
from hvgui.exchange.imports.scanning import scan_for_vms
from hvgui.exchange.vhd.edits import convert
from hvgui.exchange.vhd.image import open_image
from hvgui.exchange.vhd.vhd_format import VhdType
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.engine.memory_labs import MemoryLab
from tests.harness.engine.storage_labs import OWN, VOLUME1, storage_record
from tests.harness.files.import_folders import VM, exported, stopped_vm
from tests.harness.files.large_files import resize

QEMU = shutil.which("qemu-img")


def large(kind: DiskKind = DiskKind.DYNAMIC, size: int = 100 * GIB, data: int = GIB) -> VirtualDisk:
    path = "C:\\ClusterStorage\\Volume1\\VM00\\large.vhd"
    return VirtualDisk("large.vhd", size, kind, data, path=path, volume=VOLUME1)


def allocated_bytes(folder: Path) -> int:
    """The space used, as `du` reports it: allocated blocks without holes."""
    return sum(path.stat().st_blocks * 512 for path in folder.rglob("*") if path.is_file())


def written_pages(path: Path) -> dict[int, bytes]:
    """The pages that aren't all zeros, by offset. Reading the holes too would take seconds."""
    pages, offset, size = {}, 0, path.stat().st_size
    with path.open("rb", buffering=0) as file:
        while offset < size:  # The file ends with its footer, so there is always more data.
            offset = file.seek(file.seek(offset, os.SEEK_DATA) // 4096 * 4096)
            if (page := file.read(4096)) != bytes(4096):
                pages[offset] = page
            offset += 4096
    return pages


@pytest.mark.slow
@pytest.mark.skipif(os.name == "nt", reason="NTFS fills holes that nobody asked for")
def test_mostly_empty_100_gb_disk(tmp_path: Path) -> None:
    lab = MemoryLab(storage_record(replace(stopped_vm(saved=False), disks=(large(),))))
    began = time.process_time()
    folder = exported(lab.world.cluster, tmp_path)
    (found,) = scan_for_vms(folder).machines
    plan = plan_import(
        found, ImportChoices(node=NodeId(0), guid="00000000-0000-4000-8000-00000000c0de"), lab.world.cluster
    )
    assert lab.ask(plan.request).task is not None
    lab.run(300)
    assert time.process_time() - began < 30
    assert [task.state for task in lab.sink.tasks] == [TaskState.SUCCEEDED]
    # 512 blocks of 2 MiB hold data, two pages in each; and the table of 51,200 entries.
    assert allocated_bytes(folder) < 512 * 3 * 4096 + MIB
    assert (folder / "Virtual Hard Disks" / "large.vhd").stat().st_size >= GIB
    assert lab.world.cluster.vms[VmId(1)].disks[0].file_bytes == GIB
    second = exported(lab.world.cluster, tmp_path / "second", VmId(1))
    assert allocated_bytes(second) == pytest.approx(allocated_bytes(folder), rel=0.05)
    names = [next(one.glob("Virtual Hard Disks/*")) for one in (folder, second)]
    assert written_pages(names[0]) == written_pages(names[1]) != {}
    assert names[0].stat().st_size == names[1].stat().st_size


def test_disk_is_copied_at_storage_speed(tmp_path: Path) -> None:
    lab = MemoryLab(storage_record(replace(stopped_vm(saved=False), disks=(large(),))))
    (found,) = scan_for_vms(exported(lab.world.cluster, tmp_path)).machines
    choices = ImportChoices(node=NodeId(0), guid="00000000-0000-4000-8000-00000000c0de", lun=OWN)
    lab.ask(plan_import(found, choices, lab.world.cluster).request)
    lab.run(GIB / 125e6 - 0.1)
    assert not lab.sink.tasks
    lab.run(1)
    assert lab.sink.tasks


@pytest.mark.slow
@pytest.mark.skipif(QEMU is None, reason="qemu-img isn't installed")
def test_independent_reader_sees_the_same_data(tmp_path: Path) -> None:
    assert QEMU is not None
    lab = MemoryLab(storage_record(replace(stopped_vm(saved=False), disks=(large(size=2 * GIB, data=64 * MIB),))))
    path = exported(lab.world.cluster, tmp_path) / "Virtual Hard Disks" / "large.vhd"
    convert(path, tmp_path / "fixed.vhd", VhdType.FIXED)
    resize(tmp_path / "fixed.vhd", 2 * GIB)
    compare = [QEMU, "compare", "-f", "vpc", "-F", "raw", str(path), str(tmp_path / "fixed.vhd")]
    compared = subprocess.run(compare, capture_output=True, text=True, check=False)
    assert (compared.returncode, compared.stdout) == (0, "Images are identical.\n"), compared.stderr


def test_differencing_disks_are_read_by_another_reader(tmp_path: Path) -> None:
    pyvhdi = pytest.importorskip("pyvhdi", reason="libvhdi-python isn't installed")
    lab = MemoryLab(storage_record(replace(stopped_vm(saved=False), disks=(large(size=GIB, data=32 * MIB),))))
    lab.ask(TakeSnapshot(VM, "one"))
    vm = lab.world.cluster.vms[VM]
    lab.world.cluster.put(replace(vm, disks=(replace(vm.disks[0], file_bytes=16 * MIB),)))
    folder = exported(lab.world.cluster, tmp_path)
    above, below = pyvhdi.file(), pyvhdi.file()
    above.open(str(folder / "Snapshots" / "large_0001.avhd"))
    below.open(str(folder / "Virtual Hard Disks" / "large.vhd"))
    above.set_parent(below)
    with open_image(folder / "Snapshots" / "large_0001.avhd", within=folder) as image:
        for offset, _ in image.data_ranges():
            assert above.read_buffer_at_offset(4096, offset) == image.read(offset, 4096)
    above.close()
    below.close()
