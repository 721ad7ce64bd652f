"""VM descriptions from other programs.

`tests/data/files` has a minimal input for each bug that public files exposed.
"""

import json
import shutil
from pathlib import Path

import pytest

from hvgui.cluster.records.snapshots import shown
from hvgui.cluster.records.storage import Controller, DiskKind, Slot
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.imports.assumptions import guest_system_named
from hvgui.exchange.imports.found_vms import FoundVm, ImportRefusedError, SourceFormat
from hvgui.exchange.imports.scanning import scan_for_vms
from hvgui.exchange.vhd.checking import check_disk
from hvgui.exchange.vhd.vhd_format import VhdType
from hvgui.exchange.vhd.writing import create_disk
from hvgui.requests.core.problems import blockers
from tests.harness.files.import_folders import tar_of

FILES = Path(__file__).parents[2] / "data" / "files"
IDE_00: Slot = (Controller.IDE, 0, 0)
SCSI_00: Slot = (Controller.SCSI, 0, 0)


def found_in(path: Path) -> FoundVm:
    """The only VM at a path. Asserts that it can be imported."""
    (one,) = scan_for_vms(path).machines
    assert not blockers(one.problems), one.problems
    return one


def hardware(vm: VirtualMachine) -> tuple[int, int, list[tuple[Slot, int]]]:
    """The number of processors, the memory in MB, and each disk's location and size in MB."""
    disks = [(disk.slot, disk.size_bytes // MIB) for disk in vm.disks]
    return vm.vcpus, vm.memory.settings.startup_bytes // MIB, disks


ASSUMED = 127 * 1024


@pytest.mark.parametrize(
    ("name", "expected", "networks"),
    [
        ("01-scsi-disks.xml", (1, 1024, [(IDE_00, ASSUMED), (SCSI_00, ASSUMED)]), ()),
        ("02-generation-2.xml", (1, 1024, [(SCSI_00, ASSUMED)]), ()),
        ("03-smb-path.xml", (1, 1024, [(IDE_00, ASSUMED)]), ()),
        ("04-windows-child", (1, 1024, [(IDE_00, 4)]), ()),
        ("05-ovf-2.ovf", (1, 1024, [(IDE_00, 1024)]), ("NAT",)),
        ("06-deployment-options.ovf", (8, 1024, [(IDE_00, 8192)]), ()),
        ("07-ovirt.ovf", (1, 1024, []), ()),
        ("08-capacity-property.ovf", (1, 1024, [(IDE_00, 20 * 1024)]), ()),
        ("13-vagrant-box.xml", (1, 1024, [(IDE_00, ASSUMED)]), ("LAN",)),
        ("15-declared-utf-16.xml", (1, 1024, [(IDE_00, ASSUMED)]), ()),
    ],
)
def test_hardware_is_read_correctly(
    name: str, expected: tuple[int, int, list[tuple[Slot, int]]], networks: tuple[str, ...]
) -> None:
    one = found_in(FILES / name)
    assert hardware(one.machine) == expected
    assert one.networks == networks
    assert one.machine.generation == (2 if name.startswith("02") else 1)


@pytest.mark.parametrize(
    ("name", "system", "has_drivers"),
    [("09-guest-by-id.ovf", "Linux", False), ("10-virtualbox-windows.ovf", "Windows 10", True)],
)
def test_guests_are_named_by_id_and_type(name: str, system: str, has_drivers: bool) -> None:
    guest = found_in(FILES / name).machine.guest
    assert (guest.system, guest.integration_components) == (system, has_drivers)


@pytest.mark.parametrize(
    ("text", "cim", "name"),
    [
        ("windows9Server64Guest", "", "Windows Server 2016"),
        ("windows2019srvNext_64Guest", "", "Windows Server 2022"),
        ("windows7Server64Guest", "", "Windows Server 2008 R2"),
        ("windows9_64Guest", "", "Windows 10"),
        ("Microsoft Windows Server 2012 R2 (64-bit)", "", "Windows Server 2012 R2"),
        ("http://microsoft.com/win/2k8r2", "", "Windows Server 2008 R2"),
        ("Windows81_64", "", "Windows 8.1"),
        ("CentOS 7 (64-bit)", "", "CentOS 7 (64-bit)"),
        ("Oracle Solaris 11 (64-bit)", "", "Solaris"),
        ("Research appliance", "", "Research appliance"),
        ("The installed guest type operating system", "115", "Windows Server 2012 R2"),
        ("Microsoft MS-DOS", "14", "MS-DOS"),
        ("", "", None),
    ],
)
def test_guest_names(text: str, cim: str, name: str | None) -> None:
    assert guest_system_named([text], cim) == name


def test_generation_2_vagrant_box(tmp_path: Path) -> None:
    text = (FILES / "13-vagrant-box.xml").read_text(encoding="utf-8").replace("<subtype>0", "<subtype>1")
    text = text.replace("<vm-controllers>", "<vm-controllers><scsi ChannelInstanceGuid='x'>")
    (tmp_path / "box.xml").write_text(text.replace("</vm-c", "</scsi></vm-c"), encoding="utf-8")
    one = found_in(tmp_path / "box.xml")
    assert (one.machine.generation, hardware(one.machine)[2]) == (2, [(SCSI_00, ASSUMED)])


def test_disk_on_a_share_is_found_next_to_the_configuration(tmp_path: Path) -> None:
    shutil.copy(FILES / "03-smb-path.xml", tmp_path)
    create_disk(tmp_path / "system.vhd", VhdType.DYNAMIC, 5 * GIB)
    assert hardware(found_in(tmp_path / "03-smb-path.xml").machine)[2] == [(IDE_00, 5 * 1024)]


def test_child_disk_with_absolute_windows_paths_finds_its_parent() -> None:
    """Windows writes a full path such as `D:\\VM\\base.vhd`, where other programs write only the name."""
    assert check_disk(FILES / "04-windows-child" / "Virtual Hard Disks" / "child.avhd") == ()


def test_2016_export_explains_how_to_convert_it_with_hyper_v(tmp_path: Path) -> None:
    """The suggested PowerShell commands write a file next to the configuration, which is read with the
    export's disks.
    """
    folder = shutil.copytree(FILES / "18-export-of-2016", tmp_path / "VM")
    with pytest.raises(ImportRefusedError, match=r"Windows Server 2016 or later \(.vmcx\).*Compare-VM.*ConvertTo-Json"):
        scan_for_vms(folder)
    (folder / "Virtual Hard Disks").mkdir()
    create_disk(folder / "Virtual Hard Disks" / "system.vhdx", VhdType.DYNAMIC, 40 * GIB)
    told = {
        "Name": "NEW1",
        "Id": "22222222-0000-4000-8000-000000000002",
        "Generation": 2,
        "ProcessorCount": 4,
        "MemoryStartup": 4 * GIB,
        "MemoryMinimum": 2 * GIB,
        "MemoryMaximum": 8 * GIB,
        "DynamicMemoryEnabled": True,
        "HardDrives": [
            {"Path": "D:\\VM\\system.vhdx", "ControllerType": 1, "ControllerNumber": 0, "ControllerLocation": 0}
        ],
        "NetworkAdapters": [{"Name": "LAN", "SwitchName": "Clients", "MacAddress": "00155D010203", "IsLegacy": False}],
    }
    configuration = next((folder / "Virtual Machines").glob("*.vmcx"))
    configuration.with_suffix(".json").write_text(json.dumps(told), encoding="utf-8-sig")
    one = found_in(folder)
    assert hardware(one.machine) == (4, 4096, [(SCSI_00, 40 * 1024)])
    assert (one.machine.name, one.machine.generation, one.networks) == ("NEW1", 2, ("Clients",))
    assert one.machine.guid == configuration.stem, "Compare-VM gives it another id"
    assert one.machine.memory.settings.most_bytes == 8 * GIB
    assert found_in(configuration) == one


# OVF files of others


def envelope(system: str, top: str = "", version: str = "1") -> str:
    """An OVF file with one system."""
    return (
        f'<ovf:Envelope xmlns:ovf="http://schemas.dmtf.org/ovf/envelope/{version}" xmlns:rasd="urn:rasd"'
        f' xmlns:vmw="urn:vmw" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">{top}{system}</ovf:Envelope>'
    )


def item(kind: int, **leaves: object) -> str:
    """An item of a virtual system."""
    inner = "".join(f"<rasd:{name}>{value}</rasd:{name}>" for name, value in leaves.items())
    return f"<ovf:Item><rasd:ResourceType>{kind}</rasd:ResourceType>{inner}</ovf:Item>"


def system_of(*items: str, name: str = "VM1") -> str:
    """A virtual system with items."""
    hardware_of_it = f"<ovf:VirtualHardwareSection>{''.join(items)}</ovf:VirtualHardwareSection>"
    return f'<ovf:VirtualSystem ovf:id="{name}">{hardware_of_it}</ovf:VirtualSystem>'


def disks(*attributes: str) -> str:
    """A section with disks."""
    return f"<ovf:DiskSection>{''.join(f'<ovf:Disk {one}/>' for one in attributes)}</ovf:DiskSection>"


def read(folder: Path, text: str) -> list[FoundVm]:
    """The VMs of an OVF file."""
    path = folder / "vm.ovf"
    path.write_text(text, encoding="utf-8")
    return list(scan_for_vms(path).machines)


@pytest.mark.parametrize(
    ("leaves", "megabytes"),
    [
        ({"VirtualQuantity": 2048}, 2048),
        ({"VirtualQuantity": 2048, "AllocationUnits": "MegaBytes"}, 2048),
        ({"VirtualQuantity": 2, "AllocationUnits": "byte * 2^30"}, 2048),
        ({"VirtualQuantity": 2097152, "AllocationUnits": "byte*2^10"}, 2048),
        ({"VirtualQuantity": 2147483648, "AllocationUnits": "bytes"}, 2048),
        ({"VirtualQuantity": 2147483648, "VirtualQuantityUnits": "byte"}, 2048),
        ({"VirtualQuantity": 2147483648}, 2048),
        ({"VirtualQuantity": "2048.0", "AllocationUnits": "byte * 1048576"}, 2048),
        ({"VirtualQuantity": 2048, "AllocationUnits": "parsecs"}, 2048),
    ],
)
def test_memory_in_every_unit(tmp_path: Path, leaves: dict[str, object], megabytes: int) -> None:
    (one,) = read(tmp_path, envelope(system_of(item(4, **leaves))))
    assert one.machine.memory.settings.startup_bytes == megabytes * MIB
    assert ("parsecs', which isn't a valid size" in str(one.problems)) == (leaves.get("AllocationUnits") == "parsecs")


@pytest.mark.parametrize(
    ("disk", "drive", "megabytes"),
    [
        ('ovf:diskId="a" ovf:capacity="5" ovf:capacityAllocationUnits="GigaBytes"', "ovf:/disk/a", 5120),
        ('ovf:diskId="a" ovf:capacity="5120" ovf:capacityAllocationUnits="byte * 2^20"', "disk/a", 5120),
        ('ovf:diskId="a" ovf:size="5" ovf:actual_size="1" ovf:fileRef="group/a"', "group/a", 5120),
        ('ovf:diskId="a"', "ovf:/disk/a", ASSUMED),
        ('ovf:diskId="a" ovf:capacity="${unknown}"', "ovf:/disk/a", ASSUMED),
    ],
)
def test_disks_in_every_form(tmp_path: Path, disk: str, drive: str, megabytes: int) -> None:
    (one,) = read(tmp_path, envelope(system_of(item(17, InstanceID=1, HostResource=drive)), disks(disk)))
    assert hardware(one.machine)[2] == [(IDE_00, megabytes)]
    assert ("isn't specified" in str(one.problems)) == (megabytes == ASSUMED), "what is assumed is said"


def test_xenserver_disk_is_matched_by_drive_id(tmp_path: Path) -> None:
    text = envelope(system_of(item(19, InstanceID="d1")), disks('ovf:diskId="d1" ovf:capacity="1073741824"'))
    (one,) = read(tmp_path, text)
    assert hardware(one.machine)[2] == [(IDE_00, 1024)]


def test_unreferenced_disks_are_attached_and_reported(tmp_path: Path) -> None:
    (one,) = read(tmp_path, envelope(system_of(), disks('ovf:diskId="d1" ovf:capacity="1073741824"')))
    assert hardware(one.machine)[2] == [(IDE_00, 1024)]
    assert "The file doesn't attach any of its disks to" in str(one.problems)


def test_an_empty_disk_has_the_size_that_its_drive_asks_for(tmp_path: Path) -> None:
    drive = item(17, InstanceID=1, AllocationUnits="byte*1024*1024", VirtualQuantity=10240)
    (one,) = read(tmp_path, envelope(system_of(drive, drive.replace("D>1<", "D>2<"))))
    assert [size for _, size in hardware(one.machine)[2]] == [10240, 10240]
    assert not one.problems


def test_skipped_items_are_reported(tmp_path: Path) -> None:
    """A base disk isn't a separate disk, and Hyper-V has no equivalent of a persistent memory module."""
    entries = [f'ovf:diskId="{key}" ovf:capacity="1048576"' for key in ("base", "top", "module", "lost")]
    entries[1] += ' ovf:parentRef="base"'
    drives = [item(17, InstanceID=1, HostResource="ovf:/disk/top")]
    drives.append(item(20, InstanceID=2, ElementName="NVDIMM 0", HostResource="ovf:/disk/module"))
    (one,) = read(tmp_path, envelope(system_of(*drives), disks(*entries)))
    assert hardware(one.machine)[2] == [(IDE_00, 1)]
    assert [str(problem) for problem in one.problems] == [
        "NVDIMM 0 of VM1 isn't a disk drive. Hyper-V doesn't support this device. The device was left out.",
        "The file has a disk that no VM uses: lost. The disk was left out.",
    ]


def _on_parents(folder: Path, parents: dict[str, str], *drives: str) -> FoundVm:
    """A VM whose disks have 1 GB of data each, and these parents."""
    entries = [
        f'ovf:diskId="{key}" ovf:capacity="{10 * GIB}" ovf:populatedSize="{GIB}" ovf:parentRef="{parent}"'
        for key, parent in parents.items()
    ]
    (one,) = read(folder, envelope(system_of(*drives), disks(*entries)))
    return one


@pytest.mark.parametrize("drives", [[item(17, InstanceID=1, HostResource="ovf:/disk/top")], []], ids=["drive", "none"])
def test_disk_has_the_data_of_its_parents(tmp_path: Path, drives: list[str]) -> None:
    one = _on_parents(tmp_path, {"base": "", "middle": "base", "top": "middle"}, *drives)
    assert [disk.file_bytes for disk in one.machine.disks] == [3 * GIB]
    assert "disk top builds on disk middle and disk base" in " ".join(one.assumed)


@pytest.mark.parametrize(("parent", "words"), [("gone", "which the file doesn't list"), ("top", "doesn't end")])
def test_parent_that_cannot_be_found_is_reported(tmp_path: Path, parent: str, words: str) -> None:
    one = _on_parents(tmp_path, {"middle": parent, "top": "middle"}, item(17, HostResource="ovf:/disk/top"))
    assert [disk.file_bytes for disk in one.machine.disks] == [2 * GIB]
    assert [words in problem.message for problem in one.problems] == [True]


def test_file_of_a_parent_is_read_or_reported_as_missing(tmp_path: Path) -> None:
    files = "".join(f'<ovf:File ovf:id="{key}" ovf:href="{key}.vhd"/>' for key in ("base", "top"))
    entries = ['ovf:diskId="b" ovf:fileRef="base"', 'ovf:diskId="t" ovf:fileRef="top" ovf:parentRef="b"']
    top = f"<ovf:References>{files}</ovf:References>{disks(*entries)}"
    text = envelope(system_of(item(17, HostResource="ovf:/disk/t")), top)
    create_disk(tmp_path / "top.vhd", VhdType.DYNAMIC, 8 * MIB)
    (alone,) = read(tmp_path, text)
    assert "base.vhd of VM1 is missing" in str(alone.problems)

    create_disk(tmp_path / "base.vhd", VhdType.FIXED, 8 * MIB)
    (whole,) = read(tmp_path, text)
    assert whole.machine.disks[0].file_bytes == sum(file.stat().st_size for file in tmp_path.glob("*.vhd"))


def test_a_collection_of_systems_that_share_a_disk(tmp_path: Path) -> None:
    drive = item(17, InstanceID=1, HostResource="ovf:/disk/d1")
    inner = system_of(drive, name="A") + system_of(drive, drive, name="B")
    text = envelope(
        f'<ovf:VirtualSystemCollection ovf:id="all">{inner}</ovf:VirtualSystemCollection>',
        disks('ovf:diskId="d1" ovf:capacity="1073741824" ovf:fileRef="file1"'),
    )
    first, second = read(tmp_path, text)
    assert [one.machine.name for one in (first, second)] == ["A", "B"]
    assert len(second.machine.disks) == 1
    told = str(second.problems)
    assert "A and B share the disk" in told
    assert "attached to B twice" in told


def test_ranges_are_ignored_and_option_items_override_general_ones(tmp_path: Path) -> None:
    ranged = [item(3, InstanceID=1, VirtualQuantity=count) for count in (1, 4, 64)]
    ranged[0] = ranged[0].replace("<ovf:Item>", '<ovf:Item ovf:bound="min">')
    ranged[2] = ranged[2].replace("<ovf:Item>", '<ovf:Item ovf:bound="max">')
    own = item(3, InstanceID=1, VirtualQuantity=16).replace("<ovf:Item>", '<ovf:Item ovf:configuration="a big">')
    (one,) = read(tmp_path, envelope(system_of(*ranged)))
    assert one.machine.vcpus == 4
    options = '<ovf:DeploymentOptionSection><ovf:Configuration ovf:id="big"/></ovf:DeploymentOptionSection>'
    (one,) = read(tmp_path, envelope(system_of(*ranged, own), options))
    assert one.machine.vcpus == 16


def test_efi_guest_is_generation_2(tmp_path: Path) -> None:
    config = '<vmw:Config ovf:required="false" vmw:key="firmware" vmw:value="efi"/>'
    drive = item(17, InstanceID=1, HostResource="ovf:/disk/d1")
    text = envelope(system_of(drive, config), disks('ovf:diskId="d1" ovf:capacity="1073741824"'))
    (one,) = read(tmp_path, text)
    assert (one.machine.generation, one.machine.disks[0].slot) == (2, SCSI_00)


def test_an_ova_is_read_without_unpacking_it(tmp_path: Path) -> None:
    (tmp_path / "vm.ova").write_bytes(tar_of("inner/vm.ovf", (FILES / "05-ovf-2.ovf").read_bytes()))
    for path in (tmp_path, tmp_path / "vm.ova"):
        assert hardware(found_in(path).machine)[2] == [(IDE_00, 1024)]
    raw = (tmp_path / "vm.ova").read_bytes()
    (tmp_path / "vm.ova").write_bytes(raw[:1_000])
    with pytest.raises(ImportRefusedError, match="is a damaged archive: it is truncated"):
        scan_for_vms(tmp_path / "vm.ova")


# Others

DOMAIN = """<domain type='kvm' id='3'>
  <name>web</name><uuid>fadd8c5d-c5e1-410e-b425-30da7598d0f6</uuid>
  <metadata><l:libosinfo xmlns:l="urn:l"><l:os id="http://microsoft.com/win/2k19"/></l:libosinfo></metadata>
  <memory unit='KiB'>4194304</memory><currentMemory unit='GiB'>2</currentMemory>
  <vcpu placement='static' current='2'>4</vcpu>
  <os><type machine='q35'>hvm</type></os>
  <devices>
    <disk type='file' device='disk'><source file='/var/lib/libvirt/images/web.qcow2'/><target dev='vda'/></disk>
    <disk type='block' device='disk'><source dev='/dev/vg/data'/><target dev='sdc' bus='scsi'/></disk>
    <disk type='file' device='cdrom'><source file='/iso/cd.iso'/><target dev='sda' bus='sata'/></disk>
    <interface type='bridge'><mac address='52:54:00:12:34:57'/><source bridge='br0'/></interface>
  </devices>
</domain>"""


def test_libvirt_domain(tmp_path: Path) -> None:
    (tmp_path / "web.xml").write_text(DOMAIN, encoding="utf-8")
    (tmp_path / "web.qcow2").write_bytes(b"QFI\xfb" + bytes(20) + (30 * GIB).to_bytes(8, "big"))
    one = found_in(tmp_path / "web.xml")
    vm = one.machine
    assert one.source is SourceFormat.LIBVIRT
    assert (vm.guid, vm.guest.system) == ("fadd8c5d-c5e1-410e-b425-30da7598d0f6", "Windows Server 2019")
    assert hardware(vm) == (2, 2048, [(IDE_00, 30 * 1024), ((Controller.SCSI, 0, 2), ASSUMED)])
    assert vm.memory.settings.most_bytes == 4 * GIB
    assert (one.networks, vm.adapters[0].mac) == (("br0",), "52-54-00-12-34-57")
    assert "The size of data of web isn't specified, and its image wasn't found in the same folder" in str(one.problems)


@pytest.mark.parametrize("wrapped", [False, True])
def test_proxmox_ve_list(tmp_path: Path, wrapped: bool) -> None:
    rows = [
        {"type": "node", "node": "pve1", "maxcpu": 16, "maxmem": 64 * GIB},
        {
            "type": "qemu",
            "vmid": 100,
            "name": "db",
            "node": "pve1",
            "maxcpu": 4,
            "maxmem": 8 * GIB,
            "maxdisk": 32 * GIB,
        },
        {"type": "qemu", "vmid": 900, "name": "golden", "node": "pve1", "maxcpu": 1, "maxmem": GIB, "template": 1},
        {"type": "lxc", "vmid": 101, "name": "box", "node": "pve1", "maxcpu": 1, "maxmem": GIB},
        {"type": "storage", "storage": "local", "node": "pve1"},
    ]
    path = tmp_path / "resources.json"
    path.write_text(json.dumps({"data": rows} if wrapped else rows), encoding="utf-8")
    found = scan_for_vms(path)
    (one,) = found.machines
    assert (one.machine.name, one.owner, one.source) == ("db", "pve1", SourceFormat.PROXMOX)
    assert hardware(one.machine) == (4, 8192, [(IDE_00, 32 * 1024)])
    assert [str(one) for one in found.problems] == ["1 container was left out.", "1 template was left out."]


def test_a_vhdx_chain_of_an_export_is_read(tmp_path: Path) -> None:
    """The parent isn't in the folder that the child names, as happens when an export is copied."""
    home, folder = tmp_path / "home", tmp_path / "VM"
    for path in (home / "a", home / "b", folder / "Virtual Hard Disks", folder / "Virtual Machines"):
        path.mkdir(parents=True)
    create_disk(home / "a" / "base.vhdx", VhdType.DYNAMIC, GIB)
    create_disk(home / "b" / "child.avhdx", VhdType.DIFFERENCING, parent=home / "a" / "base.vhdx")
    shutil.move(home / "a" / "base.vhdx", folder / "Virtual Hard Disks")
    shutil.move(home / "b" / "child.avhdx", folder / "Virtual Hard Disks")
    text = (FILES / "02-generation-2.xml").read_text(encoding="utf-8").replace("system.vhdx", "child.avhdx")
    (folder / "Virtual Machines" / "x.xml").write_text(text, encoding="utf-8")
    one = found_in(folder)
    assert (one.machine.disks[0].kind, one.disks[0].parents) == (DiskKind.DYNAMIC, ("base.vhdx",))
    assert not shown(one.machine.snapshots)
