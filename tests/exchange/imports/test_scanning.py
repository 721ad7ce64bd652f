"""Scanning folders and files reports their VMs and their problems, and never crashes."""

import os
import shutil
from pathlib import Path

import pytest

from hvgui.cluster.records.storage import Controller, DiskKind
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.export.configuration import without_cluster_references
from hvgui.exchange.export.writing import draft_folder
from hvgui.exchange.imports.found_vms import FoundVm, ImportRefusedError, ScanResult, SourceFormat
from hvgui.exchange.imports.scanning import scan_for_vms
from hvgui.exchange.vhd.vhd_format import VhdType
from hvgui.exchange.vhd.writing import create_disk
from hvgui.requests.core.problems import Severity, blockers
from tests.harness.files.import_folders import (
    VM,
    exp_export,
    exported,
    hyper_v_export,
    hyper_v_xml,
    ovf_text,
    tar_of,
    world_with_snapshots,
)
from tests.harness.files.large_files import resize


def only_vm(found: ScanResult) -> FoundVm:
    """The only VM that was found."""
    (machine,) = found.machines
    return machine


def only_blocker(found: ScanResult) -> str:
    """The only blocker."""
    (problem,) = blockers(found.all_problems)
    assert problem.remedy
    return str(problem)


def warnings_of(found: ScanResult) -> list[str]:
    return [str(problem) for problem in found.all_problems if problem.severity is Severity.WARNING]


# hvgui's own


def test_own_export_is_read_completely(tmp_path: Path) -> None:
    lab = world_with_snapshots()
    folder = exported(lab.world.cluster, tmp_path)
    for path in (folder, tmp_path, next((folder / "Virtual Machines").glob("*.xml"))):
        machine = only_vm(scan_for_vms(path))
        assert machine.machine == without_cluster_references(lab.world.cluster.vms[VM])
        assert not machine.problems
        assert machine.source is SourceFormat.OWN
        assert (machine.owner, machine.networks) == ("NODE1", ("Clients",))
        assert all(disk.file and disk.home == "Volume1" for disk in machine.disks)
        assert len(machine.disks) == 6
        assert machine.disks[2].parents == ("system0.vhd",)


def test_several_exports_in_one_folder_and_vms_already_in_the_cluster(tmp_path: Path) -> None:
    lab = world_with_snapshots()
    for name in ("a", "b"):
        exported(lab.world.cluster, tmp_path).rename(tmp_path / name)
    found = scan_for_vms(tmp_path, lab.world.cluster)
    assert len(found.machines) == 2
    assert [text for text in warnings_of(found) if "has the same unique ID as VM00 in this cluster" in text]


def test_configuration_only_export_keeps_disk_sizes(tmp_path: Path) -> None:
    lab = world_with_snapshots()
    found = scan_for_vms(exported(lab.world.cluster, tmp_path, configuration_only=True))
    machine = only_vm(found)
    assert machine.is_importable
    assert machine.machine.disks == without_cluster_references(lab.world.cluster.vms[VM]).disks
    assert machine.machine.state is VmState.OFF
    assert any("as if it had lost power" in text for text in warnings_of(found))
    assert any(
        "only the configuration was exported, so its disks are imported with their previous sizes" in text
        for text in machine.assumed
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("harm", "sentence"),
    [
        (lambda path: path.unlink(), "data.vhd of VM00 is missing. Copy its file back"),
        (lambda path: path.write_bytes(b"x" * 2048), "Can't use data.vhd of VM00"),
        (
            lambda path: (path.unlink(), create_disk(path, VhdType.FIXED, 3 * MIB)),
            "has 3,145,728 bytes, but it had 67,108,864 bytes when it was exported",
        ),
        pytest.param(
            lambda path: (path.unlink(), path.symlink_to(path.parents[2] / "outside")),
            "link to a location outside the folder",
            marks=pytest.mark.skipif(os.name == "nt", reason="links need a right of their own on Windows"),
        ),
        (lambda path: (path.unlink(), path.mkdir()), "data.vhd of VM00 is missing"),
    ],
)
def test_damaged_disk_blocks_the_import(tmp_path: Path, harm: object, sentence: str) -> None:
    folder = exported(world_with_snapshots().world.cluster, tmp_path)
    (tmp_path / "outside").write_bytes(b"secret")
    assert callable(harm)
    harm(folder / "Virtual Hard Disks" / "data.vhd")
    found = scan_for_vms(folder)
    assert any(sentence in str(problem) for problem in blockers(found.all_problems))
    assert not only_vm(found).is_importable


def test_replaced_disk_of_the_same_size_is_reported(tmp_path: Path) -> None:
    folder = exported(world_with_snapshots().world.cluster, tmp_path)
    place = folder / "Virtual Hard Disks" / "data.vhd"
    for above in (folder / "Snapshots").glob("data*"):
        above.unlink()
    place.unlink()
    create_disk(place, VhdType.FIXED, 64 * MIB)
    assert any(
        "data.vhd of VM00 isn't the file that was exported" in text for text in warnings_of(scan_for_vms(folder))
    )


def test_vm_is_off_when_its_saved_memory_is_missing(tmp_path: Path) -> None:
    folder = exported(world_with_snapshots().world.cluster, tmp_path)
    for memory in folder.rglob("*.vsv"):
        resize(memory, 1)
    found = scan_for_vms(folder)
    assert only_vm(found).machine.state is VmState.OFF
    assert [snapshot.memory_bytes for snapshot in only_vm(found).machine.snapshots] == [0, 0]
    assert len([text for text in warnings_of(found) if "incomplete" in text]) == 3


def test_manual_edits_to_the_file_take_precedence(tmp_path: Path) -> None:
    folder = exported(world_with_snapshots().world.cluster, tmp_path)
    path = next((folder / "Virtual Machines").glob("*.xml"))
    text = path.read_bytes().decode("utf-16")
    for before, after in ((">VM00<", ">Renamed<"), ('<count type="integer">2<', '<count type="integer">4<')):
        assert text.count(before) == 1
        text = text.replace(before, after)
    path.write_bytes(text.encode("utf-16"))
    found = scan_for_vms(folder)
    assert (only_vm(found).machine.name, only_vm(found).machine.vcpus) == ("Renamed", 4)
    assert len([sentence for sentence in warnings_of(found) if "changed after the export" in sentence]) == 2


def test_damaged_hvgui_section_falls_back_to_hyper_v_data(tmp_path: Path) -> None:
    lab = world_with_snapshots(saved=False)
    folder = exported(lab.world.cluster, tmp_path)
    path = next((folder / "Virtual Machines").glob("*.xml"))
    path.write_bytes(path.read_bytes().decode("utf-16").replace('"machine"', '"machin"').encode("utf-16"))
    found = scan_for_vms(folder)
    machine = only_vm(found)
    assert machine.source is SourceFormat.HYPER_V
    assert any("Can't read the hvgui section of" in text for text in warnings_of(found))
    vm, before = machine.machine, lab.world.cluster.vms[VM]
    assert [snapshot.name for snapshot in vm.snapshots] == ["one", "two"]
    assert [snapshot.parent for snapshot in vm.snapshots] == [0, 1]
    assert (vm.current_snapshot, vm.name, vm.guid) == (1, before.name, before.guid)
    assert [disk.slot for disk in vm.disks] == [disk.slot for disk in before.disks]


# Hyper-V's


def test_hyper_v_export(tmp_path: Path) -> None:
    found = scan_for_vms(hyper_v_export(tmp_path / "SQL01"))
    assert not found.all_problems
    machine = only_vm(found)
    vm = machine.machine
    assert (vm.name, vm.guid, vm.vcpus) == ("SQL01", "6f1c7a52-90d5-4a3e-8f70-1d2c3b4a5968", 2)
    asked = vm.memory.settings
    assert (asked.startup_bytes, asked.least_bytes, asked.most_bytes) == (4 * GIB, GIB, 8 * GIB)
    assert (asked.dynamic, asked.weight, asked.buffer_percent) == (True, 6000, 25)
    assert (vm.scheduling.weight, vm.scheduling.reserve_percent, vm.scheduling.limit_percent) == (200, 10, 50)
    assert vm.processor_compatibility
    assert [(adapter.mac, switch) for adapter, switch in zip(vm.adapters, machine.networks, strict=True)] == [
        ("00-15-5D-0A-0B-07", "Clients")
    ]
    system, data = vm.disks
    assert (system.kind, system.size_bytes, system.slot) == (DiskKind.DIFFERENCING, 20 * GIB, (Controller.IDE, 0, 0))
    assert (data.kind, data.size_bytes, data.slot) == (DiskKind.FIXED, 3 * MIB, (Controller.SCSI, 1, 5))
    (snapshot,) = vm.snapshots
    assert (snapshot.name, snapshot.memory.settings.startup_bytes, vm.current_snapshot) == (
        "before the patch",
        2 * GIB,
        1,
    )
    assert system.parent == snapshot.disks[0].path == "C:\\VMs\\SQL01\\system.vhd"
    assert any("configuration files don't describe the workload" in text for text in machine.assumed)


def test_importing_a_file_twice_gives_the_same_content(tmp_path: Path) -> None:
    first = only_vm(scan_for_vms(hyper_v_export(tmp_path / "one"))).machine
    shutil.copytree(tmp_path / "one", tmp_path / "two")
    second = only_vm(scan_for_vms(tmp_path / "two")).machine
    assert first == second
    assert all(disk.origin.startswith("vhd ") for disk in first.disks)


def test_a_chain_without_snapshots_becomes_one_disk(tmp_path: Path) -> None:
    folder = hyper_v_export(tmp_path / "SQL01")
    for path in (folder / "Snapshots").glob("*.xml"):
        path.unlink()
    found = scan_for_vms(folder)
    assert only_vm(found).machine.disks[0].kind is DiskKind.DYNAMIC
    assert any("has the parent System.vhd, which no configuration" in text for text in warnings_of(found))


def test_a_missing_parent_and_a_missing_disk(tmp_path: Path) -> None:
    folder = hyper_v_export(tmp_path / "SQL01", snapshots=False)
    (folder / "Virtual Hard Disks" / "data.vhd").unlink()
    assert only_blocker(scan_for_vms(folder)).startswith("data.vhd of SQL01 is missing. Copy its file to")


def test_configuration_without_disk_files_gets_assumed_disks(tmp_path: Path) -> None:
    path = tmp_path / "SQL01.xml"
    path.write_bytes(hyper_v_xml(drives={("IDE", 0, 0): "C:\\VMs\\system.vhd"}))
    found = scan_for_vms(path)
    assert only_vm(found).is_importable
    assert only_vm(found).machine.disks[0].size_bytes == 127 * GIB
    assert warnings_of(found) == ["system.vhd of SQL01 is missing. An empty dynamic disk of 127 GB is used instead."]


def test_an_exp_file_of_2008_r2(tmp_path: Path) -> None:
    folder = exp_export(tmp_path / "OLD01")
    found = scan_for_vms(folder)
    assert not found.all_problems
    vm = only_vm(found).machine
    assert (vm.name, vm.guid, vm.vcpus) == ("OLD01", "11111111-2222-3333-4444-555555555555", 3)
    assert (vm.memory.settings.startup_bytes, vm.scheduling.weight, vm.processor_compatibility) == (GIB, 300, True)
    assert [disk.slot for disk in vm.disks] == [(Controller.IDE, 0, 0), (Controller.SCSI, 0, 7)]
    assert [(adapter.name, adapter.legacy) for adapter in vm.adapters] == [("Legacy", True)]
    place = next((folder / "Virtual Machines").glob("*.exp"))
    place.write_text("<DECLARATIONS><DECLGROUP/></DECLARATIONS>", encoding="utf-8")
    with pytest.raises(ImportRefusedError, match="begins with <declarations>"):
        scan_for_vms(folder)


def test_third_party_disk_is_reported_and_assumed(tmp_path: Path) -> None:
    folder = hyper_v_export(tmp_path / "SQL01", snapshots=False)
    (folder / "Virtual Hard Disks" / "data.vhd").write_bytes(b"QFI\xfb" + bytes(70_000))
    found = scan_for_vms(folder)
    assert only_vm(found).is_importable
    assert any("is a QCOW2 file, but only VHD and VHDX files are supported" in text for text in warnings_of(found))


# OVF


def test_an_ovf_file(tmp_path: Path) -> None:
    (tmp_path / "vm.ovf").write_text(ovf_text(), encoding="utf-8")
    (tmp_path / "disk1.vmdk").write_bytes(b"KDMV" + bytes(100))
    for path in (tmp_path / "vm.ovf", tmp_path):
        found = scan_for_vms(path)
        machine = only_vm(found)
        vm = machine.machine
        assert (vm.name, vm.vcpus, vm.memory.settings.startup_bytes) == ("Win_2008-R2", 2, 2 * GIB)
        assert vm.guest.system == "Windows Server 2008 R2"
        assert vm.guest.integration_components
        first, second = vm.disks
        assert (first.size_bytes, first.file_bytes, first.slot) == (40 * GIB, 7_684_882_432, (Controller.IDE, 0, 0))
        assert (second.size_bytes, second.file_bytes, second.slot) == (GIB, 68_096, (Controller.SCSI, 0, 1))
        assert machine.networks == ("bridged",)
        told = "The disk is imported with the size specified in the OVF file."
        assert sorted(warnings_of(found)) == [
            f"disk1.vmdk of Win_2008-R2 isn't a VHD file and wasn't read. {told}",
            f"disk2.vmdk of Win_2008-R2 is missing. {told}",
        ]


def test_ovf_file_with_a_vhd(tmp_path: Path) -> None:
    create_disk(tmp_path / "real.vhd", VhdType.DYNAMIC, 5 * GIB)
    text = ovf_text().replace("disk1.vmdk", "real.vhd")
    (tmp_path / "vm.ovf").write_text(text, encoding="utf-8")
    disk = only_vm(scan_for_vms(tmp_path)).machine.disks[0]
    assert disk.size_bytes == 5 * GIB
    assert disk.origin.startswith("vhd ")


def test_disk_of_unknown_size(tmp_path: Path) -> None:
    text = ovf_text().replace('ovf:capacity="40"', "")
    (tmp_path / "vm.ovf").write_text(text, encoding="utf-8")
    found = scan_for_vms(tmp_path)
    assert any("The size of disk1.vmdk of Win_2008-R2 isn't specified" in text for text in warnings_of(found))
    assert only_vm(found).machine.disks[0].size_bytes == 127 * GIB


# Refused


XEE = '<?xml version="1.0"?><!DOCTYPE x [<!ENTITY e SYSTEM "{secret}">]><configuration><properties><name>&e;</name>'
LAUGHS = '<?xml version="1.0"?><!DOCTYPE x [<!ENTITY a "ha"><!ENTITY b "&a;&a;&a;">]><configuration>&b;'


@pytest.mark.slow(but=["x.xml-content0-declares a document type or entities"])
@pytest.mark.parametrize(
    ("name", "content", "sentence"),
    [
        ("x.xml", XEE.encode(), "declares a document type or entities"),
        ("x.xml", LAUGHS.encode(), "declares a document type or entities"),
        ("x.ovf", XEE.encode("utf-16"), "declares a document type or entities"),
        ("x.xml", b"", "isn't valid XML"),
        ("x.xml", b"\xff\xfe\x00", "isn't valid XML"),
        ("x.xml", b'<?xml version="1.0" encoding="klingon"?><a/>', "isn't valid XML"),
        ("x.xml", b"<a>" * 100_000 + b"</a>" * 100_000, "nested too deeply"),
        ("x.xml", b"<a>" + b"<b/>" * 300_000 + b"</a>", "more than 200,000 elements"),
        ("x.xml", b"<domain/>", "begins with <domain>"),
        ("x.ova", b"", "is a damaged archive"),
        ("x.ova", tar_of("readme.txt", b"x"), "without an OVF file"),
        ("x.box", b"\x1f\x8b\x08", "a compressed archive. Extract it"),
        (
            "x.vmx",
            b'.encoding = "UTF-8"\nvirtualHW.version = "13"\n',
            "is a virtual machine file from VMware. Use that product to export the VM as an OVF file, and "
            "import that file.",
        ),
        ("x.vbox", b'<?xml version="1.0"?><VirtualBox xmlns="urn:x"/>', "is a virtual machine file from VirtualBox"),
        ("x.json", b"[1, 2]", "is a JSON file without virtual machines to import"),
        ("x.vmcx", b"", "exported from Windows Server 2016 or later"),
        ("x.vhd", b"", "is a disk, not a virtual machine"),
        ("x.ovf", b"<Envelope/>", "doesn't contain a virtual machine"),
    ],
)
def test_file_that_is_not_a_vm_gives_a_clear_error(tmp_path: Path, name: str, content: bytes, sentence: str) -> None:
    assert_refused(tmp_path, name, content, sentence)


@pytest.mark.slow
def test_huge_configuration_gives_a_clear_error(tmp_path: Path) -> None:
    sentence = "wasn't read because it is larger than 32 MB, the maximum for a VM configuration"
    assert_refused(tmp_path, "x.xml", b"<a>" + b" " * (33 * MIB) + b"</a>", sentence)


def assert_refused(tmp_path: Path, name: str, content: bytes, sentence: str) -> None:
    path = tmp_path / name
    path.write_bytes(content)
    with pytest.raises(ImportRefusedError, match=sentence) as refused:
        scan_for_vms(path)
    assert "\n" not in str(refused.value)
    assert list(tmp_path.iterdir()) == [path]


@pytest.mark.slow
def test_missing_empty_and_incomplete_exports(tmp_path: Path) -> None:
    with pytest.raises(ImportRefusedError, match="longlong" if os.name == "nt" else "file name too long"):
        scan_for_vms(tmp_path / ("long" * 100))
    with pytest.raises(ImportRefusedError, match="doesn't exist"):
        scan_for_vms(tmp_path / "none")
    with pytest.raises(ImportRefusedError, match="doesn't contain a virtual machine"):
        scan_for_vms(tmp_path)
    lab = world_with_snapshots()
    inner = exported(lab.world.cluster, tmp_path / "exports")
    with draft_folder(tmp_path / "exports" / "half") as draft:
        shutil.copytree(inner, draft, dirs_exist_ok=True)
        with pytest.raises(ImportRefusedError, match="is incomplete because the export was interrupted"):
            scan_for_vms(draft)
        assert len(scan_for_vms(tmp_path / "exports").machines) == 1


@pytest.mark.parametrize(
    ("changes", "sentence"),
    [
        ({"memory": "999999999999"}, "of memory"),
        ({"memory": "-5"}, "of memory"),
        ({"count": "0"}, "has 0 processors"),
        ({"count": "123456789"}, "has 123,456,789 processors, but a VM can have 1 to"),
    ],
)
def test_absurd_values_block_the_import(tmp_path: Path, changes: dict[str, str], sentence: str) -> None:
    path = tmp_path / "x.xml"
    path.write_bytes(hyper_v_xml(**changes))  # type: ignore[arg-type]  # keywords by name
    assert any(sentence in str(problem) for problem in blockers(scan_for_vms(path).all_problems))


@pytest.mark.parametrize(
    "path",
    [
        "..\\..\\outside.vhd",
        "/etc/hostname",
        "C:\\..\\outside.vhd",
        "..",
        "\\\\server\\share\\outside.vhd",
        "link\\outside.vhd",
    ],
)
def test_no_path_leads_out_of_the_folder(tmp_path: Path, path: str) -> None:
    create_disk(tmp_path / "outside.vhd", VhdType.DYNAMIC, GIB)
    folder = hyper_v_export(tmp_path / "SQL01", snapshots=False)
    (folder / "link").symlink_to(tmp_path)
    configuration = next((folder / "Virtual Machines").glob("*.xml"))
    configuration.write_bytes(hyper_v_xml(drives={("IDE", 0, 0): path}))
    found = scan_for_vms(folder)
    (disk,) = only_vm(found).disks
    assert not disk.file
    text = only_blocker(found)
    assert "is missing" in text or "link to a location outside the folder" in text


def test_circular_parents_and_parents_outside_the_folder(tmp_path: Path) -> None:
    folder = hyper_v_export(tmp_path / "SQL01")
    disks = folder / "Virtual Hard Disks"
    outside = tmp_path / "outside.vhd"
    create_disk(outside, VhdType.DYNAMIC, 20 * GIB)
    (disks / "System.vhd").unlink()
    create_disk(disks / "System.vhd", VhdType.DIFFERENCING, parent=outside)
    found = scan_for_vms(folder)
    assert blockers(found.all_problems)
    assert any("outside" in str(problem) for problem in blockers(found.all_problems))
    shutil.copy(folder / "Snapshots" / "system_1234.avhd", disks / "System.vhd")
    assert blockers(scan_for_vms(folder).all_problems)


def test_subfolders_are_searched_for_exports_only(tmp_path: Path) -> None:
    (tmp_path / "code").mkdir()
    (tmp_path / "code" / "pom.xml").write_text("<project/>", encoding="utf-8")
    hyper_v_export(tmp_path / "SQL01")
    found = scan_for_vms(tmp_path)
    assert (only_vm(found).machine.name, found.problems) == ("SQL01", ())
    with pytest.raises(ImportRefusedError, match="begins with <project>"):
        scan_for_vms(tmp_path / "code")


def test_oversized_chains_are_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    folder = hyper_v_export(tmp_path / "SQL01")
    monkeypatch.setattr("hvgui.exchange.imports.source_files.MAX_TABLE_BYTES", 2 * 40_960)
    texts = [str(problem) for problem in blockers(scan_for_vms(folder).all_problems)]
    assert texts
    assert all("are too long to read" in text for text in texts)
    monkeypatch.setattr("hvgui.exchange.vhd.image.MAX_TABLE_BYTES", 40_960)
    texts = [str(problem) for problem in blockers(scan_for_vms(folder).all_problems)]
    assert any("block tables of its disk chain are too large" in text for text in texts)
