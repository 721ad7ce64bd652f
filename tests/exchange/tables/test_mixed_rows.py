"""A list whose rows are of different kinds gives its VMs, or is refused."""

import json
from pathlib import Path

import pytest

from hvgui.cluster.values.units import GIB
from hvgui.exchange.tables.opening import open_table
from hvgui.exchange.tables.table import ListedInventory, TableError

VMS = [{"name": name, "memoryGB": 8, "cpuCount": 2} for name in ("wren", "finch")]


def read(content: object, folder: Path) -> ListedInventory:
    path = folder / ("list.csv" if isinstance(content, str) else "list.json")
    path.write_text(content if isinstance(content, str) else json.dumps(content))
    opened = open_table(path)
    return opened.read(opened.columns)


def of_kind(kind: str) -> list[dict[str, object]]:
    return [{"kind": kind, **vm} for vm in VMS]


@pytest.mark.parametrize(
    "content",
    [
        [*of_kind("guest"), {"kind": "disk", "name": "d0", "vmName": "HOST7", "sizeGB": 40}],
        [{"kind": "VMNetworkAdapter", "name": "a0", "vmName": "wren"}, *of_kind("VirtualMachine")],
        [*of_kind("vm"), {"kind": "sensor", "name": "fan"}],
        [*of_kind("server"), {"kind": "nic", "name": "a0"}],
        [*of_kind("vm"), {"kind": "host", "name": "big", "memoryGB": 512, "cpuCount": 64}],
        [*VMS, {"name": "Network Adapter"}, {"name": "wren.vhdx", "sizeGB": 40}],
        "Name,Host,Memory GB,vCPUs\nbig,,512,64\nwren,big,8,2\nfinch,big,8,2\n",
    ],
)
def test_other_rows_are_left_out_and_named(content: object, tmp_path: Path) -> None:
    listed = read(content, tmp_path)
    assert [(vm.name, vm.memory_bytes) for vm in listed.vms] == [("wren", 8 * GIB), ("finch", 8 * GIB)]
    assert any("isn't a VM" in finding.sentence for finding in listed.findings)


def test_disk_goes_to_the_vm_that_it_names(tmp_path: Path) -> None:
    content = "Type,Name,Parent,Memory GB,Disk GB\nDisk,d0,wren,,40\nVM,wren,,8,\nVM,finch,,8,\nDisk,,,,10\n"
    sizes = {vm.name: [disk.size_bytes for disk in vm.disks] for vm in read(content, tmp_path).vms}
    assert sizes == {"wren": [40 * GIB], "finch": [10 * GIB]}


def test_rows_that_do_not_say_their_kind_are_refused(tmp_path: Path) -> None:
    with pytest.raises(TableError, match="rows of different kinds: 'a0'"):
        read([*VMS, {"name": "a0", "macAddress": "00155D000001"}], tmp_path)


def test_purposes_and_missing_sizes_are_no_kinds(tmp_path: Path) -> None:
    content = "Name,Type,Memory GB,Notes\nwren,Storage,8,\nfinch,Network,,retired\nlark,Web,4,\n"
    assert [vm.name for vm in read(content, tmp_path).vms] == ["wren", "finch", "lark"]
