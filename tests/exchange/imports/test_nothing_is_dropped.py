"""Each device and medium in a file is imported or named, and only a file that isn't there is called missing."""

import io
import json
import tarfile

import pytest

from hvgui.cli import main
from hvgui.exchange.export.configuration import IDE
from hvgui.exchange.imports.scanning import scan_for_vms
from tests.harness.files.import_folders import exp_text, ovf_text

_UNKNOWN = "_09bbc919-0000-4000-8000-000000000001_"


def _found(tmp_path, name, text):
    path = tmp_path / name
    path.write_text(text, encoding="utf-8")
    (found,) = scan_for_vms(path).machines
    return found


def _configuration(devices=""):
    return f"<configuration>{devices}<properties><name>OLD</name></properties></configuration>"


def _drive(device, path):
    return f"<{device}><controller0><drive0><pathname>{path}</pathname></drive0></controller0></{device}>"


def _item(kind, inner):
    return ovf_text(
        items=f"<Item><rasd:InstanceID>90</rasd:InstanceID><rasd:ResourceType>{kind}</rasd:ResourceType>{inner}</Item>"
    )


def _domain(device):
    return f"<domain><name>ALDER</name><devices>{device}</devices></domain>"


def _exp(**values):
    properties = "".join(f'<PROPERTY NAME="{name}"><VALUE>{value}</VALUE></PROPERTY>' for name, value in values.items())
    instance = f'<INSTANCE CLASSNAME="Msvm_ResourceAllocationSettingData">{properties}</INSTANCE>'
    return exp_text().replace("</INSTANCE>", f"</INSTANCE>{instance}", 1)


def _get_vm(**more):
    return json.dumps({"Name": "NEW", "ProcessorCount": 1, "HardDrives": [], **more})


_LEFT_OUT = [
    ("setup.iso", "vm.xml", _configuration(_drive(f"_{IDE}_", r"D:\setup.iso"))),
    ("boot.vfd", "vm.xml", _configuration(_drive(_UNKNOWN, r"D:\boot.vfd"))),
    ("logs.vhd", "vm.xml", _configuration(_drive(_UNKNOWN, r"D:\logs.vhd"))),
    ("Fabric A", "vm.xml", _configuration(f"<{_UNKNOWN}><FriendlyName>Fabric A</FriendlyName></{_UNKNOWN}>")),
    ("tools.iso", "vm.exp", _exp(ResourceSubType="Microsoft Virtual CD/DVD Disk", Connection=r"D:\tools.iso")),
    ("pass-through", "vm.exp", _exp(ResourceSubType="Microsoft Physical Disk Drive")),
    ("media.iso", "vm.json", _get_vm(DVDDrives=[{"Path": r"D:\media.iso"}])),
    ("Dongle", "vm.ovf", _item(23, "<rasd:ElementName>Dongle</rasd:ElementName>")),
    ("type 35", "vm.ovf", _item(35, "")),
    ("hostdev", "vm.xml", _domain("<hostdev/>")),
    ("seed.iso", "vm.xml", _domain("<disk device='cdrom'><source file='/srv/seed.iso'/></disk>")),
]


@pytest.mark.parametrize(("part", "name", "text"), _LEFT_OUT, ids=[case[0] for case in _LEFT_OUT])
def test_what_is_not_imported_is_named(tmp_path, part, name, text):
    found = _found(tmp_path, name, text)
    assert any(part in line and "left out" in line for line in (*found.assumed, *map(str, found.problems)))


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("vm.xml", _configuration(_drive(f"_{IDE}_", r"D:\system.vhd"))),
        ("vm.ovf", _item(15, "<rasd:ElementName>Empty drive</rasd:ElementName>")),
        ("vm.xml", _domain("<disk device='cdrom'/><video/>")),
    ],
    ids=["disk", "empty drive", "usual devices"],
)
def test_usual_devices_are_not_named(tmp_path, name, text):
    assert not [line for line in _found(tmp_path, name, text).assumed if "left out" in line]


@pytest.mark.parametrize("mac_tag", ["MacAddress", "mac_address"])
def test_legacy_adapters_of_an_old_export_are_imported(tmp_path, mac_tag):
    first = f"<{mac_tag}>00-15-5D-01-02-03</{mac_tag}><MacAddressIsStatic>True</MacAddressIsStatic>"
    first += "<Connection><AltSwitchName>LAN</AltSwitchName></Connection>"
    cards = f"<ethernet_card0>{first}</ethernet_card0>"
    cards += "<ethernet_card1><FriendlyName>PXE</FriendlyName></ethernet_card1><ethernet_card2/>"
    found = _found(tmp_path, "vm.xml", _configuration(f"<{_UNKNOWN}>{cards}</{_UNKNOWN}>"))
    adapters = [(adapter.mac, adapter.legacy, adapter.static_mac) for adapter in found.machine.adapters]
    assert adapters == [("00-15-5D-01-02-03", True, True), ("", True, False)]
    assert found.networks == ("LAN", "")
    assert not [line for line in found.assumed if "left out" in line]


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("vm.json", _get_vm(NetworkAdapters=[{"VlanSetting": {"AccessVlanId": 20}}])),
        ("vm.xml", _domain("<interface><vlan><tag id='20'/></vlan></interface>")),
    ],
    ids=["Get-VM", "libvirt"],
)
def test_adapter_keeps_its_vlan(tmp_path, name, text):
    assert [adapter.vlan for adapter in _found(tmp_path, name, text).machine.adapters] == [20]


@pytest.mark.parametrize("form", ["folder", "archive", "chunks"])
def test_only_the_disk_that_is_not_there_is_missing(tmp_path, capsys, form):
    there, absent = (disk.path for disk in _found(tmp_path, "vm.ovf", ovf_text()).machine.disks)
    path = tmp_path / "vm.ovf"
    if form == "folder":
        (tmp_path / there).write_bytes(b"KDMV")
    else:
        path = tmp_path / "vm.ova"
        member = f"{there}.000000000" if form == "chunks" else there
        with tarfile.open(path, "w") as archive:
            for name, content in (("vm.ovf", ovf_text().encode()), (member, b"KDMV")):
                entry = tarfile.TarInfo(name)
                entry.size = len(content)
                archive.addfile(entry, io.BytesIO(content))
    (found,) = scan_for_vms(path).machines
    assert [disk.is_unread for disk in found.disks] == [True, False]
    (missing,) = (problem for problem in found.problems if problem.code == "missing-disk")
    assert absent in missing.message
    main(["import", "--look", str(path)])
    disk_lines = [line for line in capsys.readouterr().out.splitlines() if line.startswith("  disk ")]
    assert ["missing" in line for line in disk_lines] == [False, True]
