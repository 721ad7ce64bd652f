"""VM lists from Get-VM, Virtual Machine Manager or a spreadsheet: columns are detected or selected by hand."""

from pathlib import Path

import pytest

from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.tables.headings import ColumnMeaning, guess_columns
from hvgui.exchange.tables.opening import open_table
from hvgui.exchange.tables.table import ListedInventory, TableError, unit_of
from tests.harness.files.workbook_writing import write_workbook


def read(folder: Path, text: str, columns: dict[ColumnMeaning, str] | None = None) -> ListedInventory:
    path = folder / "list.csv"
    path.write_bytes(text.encode("cp1252"))
    opened = open_table(path)
    assert opened.machines is None
    return opened.read({**opened.columns, **(columns or {})})


@pytest.mark.parametrize(
    "text",
    [
        "Name,State,ProcessorCount,MemoryStartup,ComputerName\nB\u00dcRO,Running,4,8589934592,HV01\nX,Off,1,536870912,HV01\n",
        "Name;VirtualMachineState;CPUCount;Memory;VMHost\nB\u00dcRO;Running;4;8192;HV01\nX;PowerOff;1;512;HV01\n",
        "Server\tvCPU\tRAM (GB)\tHost\tPower state\nB\u00dcRO\t4\t8,0\tHV01\ton\nX\t1\t0,5\tHV01\toff\n",
        "All our servers; 2024\n\nVM-NAME;# CPUs;memory_mb;host;status\nB\u00dcRO;4;8.192;HV01;an\nX;1;512;HV01;aus\n",
        "name,cores,ram,node,power\nB\u00dcRO,4,8 GB,HV01,On\nX,1,512 MB,HV01,Off\n",
    ],
)
def test_columns_and_units_are_detected_in_any_table(tmp_path: Path, text: str) -> None:
    if "8.192" in text:  # more than eight thousand, or little more than eight?
        with pytest.raises(TableError, match=r"column 'memory_mb': '8\.192' can mean 8192 or 8\.192\. Write"):
            read(tmp_path, text)
        text = text.replace("8.192", "8192")
    listed = read(tmp_path, text)
    found = [(vm.name, vm.vcpus, vm.memory_bytes, vm.host) for vm in listed.vms]
    assert found == [("B\u00dcRO", 4, 8 * GIB, "HV01"), ("X", 1, 512 * MIB, "HV01")]


def test_custom_workbook_is_read_with_manually_chosen_columns(tmp_path: Path) -> None:
    rows = [("Inventory of the plant",), (), ("Maschine", "Kerne", "Speicher GB"), ("A", 2, 4.5), ("B", 4, 16)]
    opened = open_table(write_workbook(tmp_path / "own.xlsx", {"Notes": [("see below",)], "Servers": rows}))
    assert opened.table is not None
    assert opened.table.headings == ("Maschine", "Kerne", "Speicher GB")
    listed = opened.read(
        {ColumnMeaning.NAME: "Maschine", ColumnMeaning.VCPUS: "Kerne", ColumnMeaning.MEMORY: "Speicher GB"}
    )
    assert [(vm.name, vm.vcpus, vm.memory_bytes) for vm in listed.vms] == [("A", 2, 4.5 * GIB), ("B", 4, 16 * GIB)]


def test_several_rows_of_a_vm_are_its_disks(tmp_path: Path) -> None:
    listed = read(tmp_path, "VM,Disk GB,Used GB\nA,100,40\nA,200,50\nB,10,99\n")
    assert [[disk.size_bytes // GIB for disk in vm.disks] for vm in listed.vms] == [[100, 200], [10]]
    assert listed.vms[1].disks[0].used_bytes == 10 * GIB


def test_unit_guessed_from_values_is_reported(tmp_path: Path) -> None:
    told = " ".join(map(str, read(tmp_path, "VM,Memory\nA,4096\nB,8192\n").findings))
    assert "Memory: The column heading has no unit. MB was assumed" in told


@pytest.mark.parametrize(
    ("heading", "name", "unit"),
    [
        ("RAM (GB)", "RAM", GIB),
        ("MemoryMB", "Memory", MIB),
        ("disk_size_gb", "disk_size", GIB),
        ("Size in MiB", "Size", MIB),
        ("Memory [bytes]", "Memory", 1),
        ("Memory", "Memory", None),
        ("GB", "GB", None),
    ],
)
def test_unit_of_a_heading(heading: str, name: str, unit: int | None) -> None:
    assert unit_of(heading) == (name, unit)


def test_no_heading_is_used_twice() -> None:
    assert guess_columns(["Name", "Host Name", "Size"]) == {
        ColumnMeaning.NAME: "Name",
        ColumnMeaning.DISK: "Size",
        ColumnMeaning.HOST: "Host Name",
    }


def test_unknown_column_error_lists_available_columns(tmp_path: Path) -> None:
    with pytest.raises(TableError, match=r"has no column 'RAM'\. Its columns are: VM, CPU\."):
        read(tmp_path, "VM,CPU\nA,1\nB,2\n", {ColumnMeaning.MEMORY: "RAM"})


def test_total_row_is_not_a_vm(tmp_path: Path) -> None:
    listed = read(tmp_path, "VM,CPU,Memory GB\nA,1,4\nB,2,8\nTotal,3,12\n")
    assert [vm.name for vm in listed.vms] == ["A", "B"]
    assert any("This row is a total or a separator, not a VM" in str(one) for one in listed.findings)


@pytest.mark.parametrize(
    ("headings", "found"),
    [
        (
            "VM Name,Virtual CPU,Provisioned Memory (MiB),Virtual Disk Size (MiB),Virtual Disk Used (MiB),VM OS",
            6,
        ),
        ("*Server name,*Cores,*Memory (In MB),*OS name,Number of disks,Disk 1 size (In GB)", 5),
        ("Name,PowerState,NumCpu,MemoryMB,MemoryGB,VMHost,UsedSpaceGB,ProvisionedSpaceGB", 7),
        ("Name,StatusString,CPUCount,Memory,TotalSize,VMHost,OperatingSystem", 7),
    ],
)
def test_headings_of_common_tools_are_recognized(headings: str, found: int) -> None:
    assert len(guess_columns(headings.split(","))) == found


def test_export_csv_of_get_vm_with_its_type_line(tmp_path: Path) -> None:
    text = (
        "#TYPE Microsoft.HyperV.PowerShell.VirtualMachine\r\n"
        '"VMName","VMId","State","HardDrives","MemoryStartup","ProcessorCount","ComputerName"\r\n'
        '"\'=1+1","1","Running","Microsoft.HyperV.PowerShell.HardDiskDrive[]","2147483648","2","HV01"\r\n'
        '"B","2","Off","Microsoft.HyperV.PowerShell.HardDiskDrive[]","1073741824","1","HV01"\r\n'
    )
    listed = read(tmp_path, text)
    assert [(vm.name, vm.memory_bytes, vm.vcpus, vm.is_on) for vm in listed.vms] == [
        ("=1+1", 2 * GIB, 2, True),  # without the apostrophe that stops spreadsheets evaluating it
        ("B", GIB, 1, False),
    ]
    assert not any("has no unit" in str(one) for one in listed.findings)


@pytest.mark.parametrize("cell", ["1e400", "-5", "9" * 400, "9999 PB", "nan", "#REF!"])
def test_invalid_sizes_are_tolerated(tmp_path: Path, cell: str) -> None:
    (vm, _) = read(tmp_path, f"VM,CPU,Memory GB\nA,{cell},{cell}\nB,1,4\n").vms
    assert vm.vcpus == 1
    assert vm.memory_bytes in (2 * GIB, 1024**5)


@pytest.mark.parametrize(
    ("text", "memory_gib", "disks_gib"),
    [
        ('VM;Memory;Disk\nA;"24.576 MB";"1.200,50 GB"\n', 24, [1200.5]),
        ("VM;Memory;Disk\nA;24 576 MB;1,5 TB\n", 24, [1536]),
        ("VM,Memory,Disk\nA,8Gi,100G\n", 8, [100]),
        ("VM;RAM (Go);Disk (Go)\nA;8;100\n", 8, [100]),
        ('VM,RAM GB,Disk\nA,8,"100 GB, 1,500 GB"\n', 8, [100, 1500]),
        ("VM,RAM GB,Disk sizes GB\nA,8,100;900\n", 8, [100, 900]),
        ("VM,RAMGB,Disk1GB,Disk2GB,Disk3GB\nA,8,100,,50\n", 8, [100, 50]),
        ("VM,RAM GB,OS disk (GB),Data disk (TB)\nA,8,100,1\n", 8, [100, 1024]),
        ("VM,RAM GB,C: drive GB,D: drive GB\nA,8,100,200\n", 8, [100, 200]),
        ('VM,RAM GB,C: (GB),D: (GB),D: free (GB)\nA,8,120,"2,048 GB",5\n', 8, [120, 2048]),
        ("VM,RAM GB,C:\\,E (TB),F\nA,8,100,1,7\n", 8, [100, 1024]),
        ("VM,RAM GB,Disk GB,C: GB,D: GB\nA,8,300,100,200\n", 8, [300]),
        ("VM,RAM GB,Disk GB,Disk 2 GB\nA,8,100,200\n", 8, [100, 200]),
        ("VM,RAM GB,Disk 1 GB,Disk 2 GB,Total disk GB\nA,8,100,200,300\n", 8, [300]),
        ("VM,memory_kb,Disks,StorageGB\nA,8388608,2,300\n", 8, [300]),
        ("VM,Memory,MemoryAssignedMB,DynamicMemoryEnabled\nA,1024,24576,True\n", 24, []),
        ("Name,MemoryAssigned(M)\nA,4096\n", 4, []),
        ("VM,State,MemoryStartup,MemoryAssigned\nA,Off,4294967296,0\n", 4, []),
    ],
)
def test_sizes_are_read_however_they_are_written(
    tmp_path: Path, text: str, memory_gib: int, disks_gib: list[float]
) -> None:
    (vm,) = read(tmp_path, text).vms
    assert (vm.memory_bytes / GIB, [disk.size_bytes / GIB for disk in vm.disks]) == (memory_gib, disks_gib)
    assert vm.is_memory_known


@pytest.mark.parametrize(
    "text",
    [
        "VM,CPUs\nA,2\n",
        "VM,Memory MB\nA,8\n",
        "VM,Memory GB\nA,lots\n",
        "VM,MemoryStartup,DynamicMemoryEnabled\nA,1073741824,True\n",
    ],
)
def test_missing_or_implausible_memory_is_unknown(tmp_path: Path, text: str) -> None:
    listed = read(tmp_path, text)
    assert not listed.vms[0].is_memory_known
    assert any(one.where == "A" and "memory" in one.sentence for one in listed.findings)


@pytest.mark.parametrize(
    "name",
    ["Total:", "TOTAL (2 VMs)", "North Total", "Subtotal", "Gesamtergebnis", "Sum of all", "All VMs", "---", "VM"],
)
def test_totals_and_repeated_headings_are_not_vms(tmp_path: Path, name: str) -> None:
    listed = read(tmp_path, f"VM,State,RAM GB\nTOTAL-SRV01,,4\nTotal Commander,Running,4\n{name},,8\n")
    assert [vm.name for vm in listed.vms] == ["TOTAL-SRV01", "Total Commander"]


def test_unknown_states_and_possible_disks_are_asked_for(tmp_path: Path) -> None:
    path = tmp_path / "list.csv"
    path.write_text("VM,Status,RAM GB,Disk GB,Archive volume GB\nA,Parked,4,10,90\nB,Paused,4,10,\n")
    opened = open_table(path)
    listed = opened.read(opened.columns)
    assert [(one.subject, one.answer) for one in listed.questions] == [
        ("missing processors", "1"),
        ("Archive volume GB", "unused"),
        ("Parked", "running"),
    ]
    assert [(vm.is_on, vm.disk_bytes // GIB) for vm in listed.vms] == [(True, 10), (True, 10)]
    listed = opened.read(opened.columns, {"parked": "OFF", "Archive volume GB": "disk"})
    assert [(vm.is_on, vm.disk_bytes // GIB) for vm in listed.vms] == [(False, 100), (True, 10)]
    assert [one.where for one in listed.findings] == ["A, B"], "only that they lack processors"
    with pytest.raises(TableError, match=r"isn't a valid answer for 'Parked'\. Use one of: running, off"):
        opened.read(opened.columns, {"Parked": "maybe"})


def test_vms_of_the_same_name_stay_apart_when_they_differ(tmp_path: Path) -> None:
    listed = read(tmp_path, "VM,Cluster,RAM GB,Disk GB\nA,North,4,10\nA,South,4,10\nA,South,8,10\n")
    assert [vm.memory_bytes // GIB for vm in listed.vms] == [4, 4, 8]


@pytest.mark.slow
def test_a_million_rows_are_refused_before_they_are_read(tmp_path: Path) -> None:
    with pytest.raises(TableError, match=r"too many rows\. .* 8,000 VMs\. Export only the VMs of one cluster"):
        read(tmp_path, "VM,CPU\n" + "A,1\n" * 1_000_000 + '"not even CSV')
