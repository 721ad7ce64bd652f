"""Exports from 2016 and later are read with their checkpoints and configuration version."""

import contextlib
from pathlib import Path
from xml.etree.ElementTree import tostring

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.storage import Controller
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.export.configuration import SCSI
from hvgui.exchange.files.sparse_files import make_sparse, set_length
from hvgui.exchange.imports.found_vms import FoundVm, ImportRefusedError
from hvgui.exchange.imports.hyper_v_formats import read_vmcx
from hvgui.exchange.imports.plan import ImportChoices, plan_import
from hvgui.exchange.imports.scanning import scan_for_vms
from hvgui.exchange.vhd.vhd_format import VhdType
from hvgui.exchange.vhd.writing import create_disk
from hvgui.requests.core.problems import blockers
from tests.harness.clusters.small_cluster import small_record
from tests.harness.files.large_files import resize
from tests.harness.files.vmcx_files import Tree, write_vmcx

GUID, CHECKPOINT = "22222222-0000-4000-8000-000000000002", "33333333-0000-4000-8000-000000000003"


def configuration(name: str, disk: str, version: int = 0x900, notes: str = "") -> Tree:
    """The configuration that Hyper-V writes for a generation 2 VM with one disk."""
    instance = "44444444-0000-4000-8000-000000000004"
    return {
        "configuration": {
            "properties": {"name": name, "global_id": GUID, "subtype": 1, "version": version, "notes": notes},
            "settings": {
                "memory": {"bank": {"size": 4096, "dynamic_memory_enabled": False}},
                "processors": {"count": 4},
            },
            "manifest": {"vdev001": {"device": SCSI, "instance": instance}},
            f"_{instance}_": {"controller0": {"drive0": {"pathname": f"D:\\VM\\{disk}", "type": "VHD"}}},
        }
    }


def export(folder: Path, version: int = 0x900) -> Path:
    """An export of a VM with one checkpoint."""
    disks = folder / "Virtual Hard Disks"
    disks.mkdir(parents=True)
    create_disk(disks / "system.vhdx", VhdType.DYNAMIC, 40 * GIB)
    create_disk(disks / "system_1.avhdx", VhdType.DIFFERENCING, parent=disks / "system.vhdx")
    machines = folder / "Virtual Machines"
    write_vmcx(machines / f"{GUID}.vmcx", configuration("APP01", "system_1.avhdx", version, "long " * 500))
    write_vmcx(folder / "Snapshots" / f"{CHECKPOINT}.vmcx", configuration("Before the update", "system.vhdx", version))
    (machines / f"{GUID}.vmrs").write_bytes(bytes(60_000))
    return folder


def found_in(path: Path) -> FoundVm:
    (one,) = scan_for_vms(path).machines
    return one


def test_an_export_of_2019_is_read_with_its_checkpoint(tmp_path: Path) -> None:
    vm = found_in(export(tmp_path / "APP01")).machine
    assert (vm.name, vm.guid, vm.generation, vm.version, vm.vcpus) == ("APP01", GUID, 2, 9.0, 4)
    assert vm.memory.settings.startup_bytes == 4 * GIB
    assert [(disk.slot, disk.size_bytes) for disk in vm.disks] == [((Controller.SCSI, 0, 0), 40 * GIB)]
    (checkpoint,) = vm.snapshots
    assert isinstance(checkpoint, Snapshot)
    assert (checkpoint.name, checkpoint.memory_bytes, vm.current_snapshot) == ("Before the update", 0, checkpoint.id)
    assert vm.disks[0].parent == checkpoint.disks[0].path
    assert vm.notes == ("long " * 500).strip()


def test_a_saved_vm_of_2016_has_its_memory_in_its_vmrs_file(tmp_path: Path) -> None:
    folder = export(tmp_path / "APP01")
    with (folder / "Virtual Machines" / f"{GUID}.vmrs").open("r+b") as file:
        make_sparse(file)
        set_length(file, 300 * MIB)
    assert found_in(folder).machine.saved_bytes == 300 * MIB


@pytest.mark.slow(but=["2019-2304---0.0"])
@pytest.mark.parametrize(
    ("profile", "version", "refused", "changed", "kept"),
    [
        ("2019", 0x900, "", "", 0.0),
        ("2022", 0x900, "", "", 9.0),
        ("2019", 0xA00, "configuration version 10.0. Windows Server 2019 supports 5.0 to 9.0", "", 10.0),
        ("2022", 0x500, "", "It is imported with version 10.0", 0.0),
        ("2008 R2", 0x900, "", "", 0.0),
    ],
)
def test_import_respects_the_configuration_version(
    tmp_path: Path, profile: str, version: int, refused: str, changed: str, kept: float
) -> None:
    cluster = Cluster(small_record((), profile=PROFILES[profile]))
    plan = plan_import(found_in(export(tmp_path / "APP01", version)), ImportChoices(node=NodeId(0)), cluster)
    why = " ".join(one.message for one in blockers(plan.request.check(cluster)) if one.code == "vm-version")
    assert (refused in why, bool(why)) == (True, bool(refused))
    assert changed in " ".join(plan.changed)
    assert plan.request.machine.version == kept


def test_unclosed_or_unknown_file_explains_how_to_read_it_with_hyper_v(tmp_path: Path) -> None:
    path = tmp_path / "one.vmcx"
    write_vmcx(path, {"other": {"tree": 1}})
    other = path.read_bytes()
    write_vmcx(path, configuration("APP01", "system.vhdx"), changes=2)
    for content in (path.read_bytes(), other, b"\x14\x20\x28\x01"):
        path.write_bytes(content)
        with pytest.raises(ImportRefusedError, match=r"hvgui can't read it\. Hyper-V can read it unless it is damaged"):
            scan_for_vms(path)


def test_object_tables_are_followed_along_their_chain(tmp_path: Path) -> None:
    write_vmcx(tmp_path / "one.vmcx", configuration("APP01", "system.vhdx"), chained=True)
    assert found_in(tmp_path / "one.vmcx").machine.name == "APP01"


@pytest.mark.slow
def test_flipped_bit_never_changes_the_settings(tmp_path: Path) -> None:
    """The file is rejected unless the bit doesn't matter, because the other header is valid or the bit is in unused
    space.
    """
    path = tmp_path / "one.vmcx"
    write_vmcx(path, configuration("APP01", "system.vhdx"), chained=True)
    whole, right = path.read_bytes(), tostring(read_vmcx(path))
    read = []
    for at in (*range(46), *range(0x2000, 0x2030), *range(0x2800, 0x2840), *range(0x4000, 0x4300)):
        path.write_bytes(whole[:at] + bytes([whole[at] ^ 0x10]) + whole[at + 1 :])
        with contextlib.suppress(ImportRefusedError):
            assert tostring(read_vmcx(path)) == right, at
            read.append(at)
    assert read[:46] == list(range(46))
    path.write_bytes(whole[:0x4010])
    with pytest.raises(ImportRefusedError, match="is damaged: the file is truncated"):
        scan_for_vms(path)


def test_oversized_file_is_reported(tmp_path: Path) -> None:
    resize((tmp_path / "one.vmcx"), 33 * MIB)
    with pytest.raises(ImportRefusedError, match="larger than 32 MB"):
        scan_for_vms(tmp_path / "one.vmcx")
