"""Lists as people have them: a guess never leads to a silent "yes", and a plain list gets its "yes" without questions.

All are sized on two nodes with 64 GB, on which one VM of 40 GB fits with N-1 capacity and two don't.
"""

import json
from collections.abc import Mapping
from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.units import GIB
from hvgui.exchange.tables.opening import open_table
from hvgui.exchange.tables.sized_lab import build_sized_lab
from hvgui.exchange.tables.sizing import calculate_sizing
from hvgui.exchange.tables.sizing_plan import NewNodes, SizingPlan
from hvgui.exchange.tables.sizing_result import Sizing
from hvgui.exchange.tables.table import ListedInventory, TableError
from hvgui.requests.verdicts.assessment import assess
from tests.harness.files.rvtools_export import rvtools_sheets
from tests.harness.files.workbook_writing import Cell, write_workbook

PLAN = SizingPlan(new_nodes=NewNodes(2, memory_bytes=64 * GIB), storage_bytes=1_000 * GIB)
Content = str | Mapping[str, str]
"""CSV or JSON, or the sheets of a workbook with bars between their cells."""
HEAD = "Name,vCPU,Memory GB,Disk GB"
SHEET = "Name|vCPU|Memory GB|Disk GB\nash|2|4|50\n"
VINFO = "VM|Powerstate|Template|CPUs|Memory|Provisioned MiB|Num Monitors|Boot retry delay|Unshared MiB"
IN_VINFO = "ash|poweredOn|False|2|4096|51200|2|10000|40000"


def cell(text: str) -> Cell:
    return float(text) if text.replace(".", "", 1).isdecimal() else text


def read(folder: Path, content: Content, answer: str = "") -> ListedInventory:
    if isinstance(content, str):
        (path := folder / "list.txt").write_text(content, encoding="utf-8")
    else:
        sheets = {
            name: [list(map(cell, row.split("|"))) for row in text.splitlines()] for name, text in content.items()
        }
        path = write_workbook(folder / "list.xlsx", sheets)
    opened = open_table(path)
    return opened.read(opened.columns, dict([answer.split("=")]) if answer else {})


def sized(folder: Path, content: Content, answer: str = "") -> Sizing:
    return calculate_sizing(read(folder, content, answer), PLAN)


LOOK_SMALLER: dict[str, tuple[Content, str]] = {
    "target size": (f"{HEAD},Target RAM GB\nash,2,4,50,40\nelm,2,4,50,40\n", "Target RAM GB=memory"),
    "maximum only": (
        "Name,ProcessorCount,MemoryStartup,MemoryMaximum\nash,2,1073741824,42949672960\nelm,2,1073741824,42949672960\n",
        "MemoryMaximum=memory",
    ),
    "dynamic memory": (
        "Name,CPUs,Startup RAM,Memory Type\nash,2,1 GB,Dynamic\nelm,2,1 GB,Dynamic\n",
        "missing memory=64GB",
    ),
    "unknown language": (f"{HEAD},Muisti (tavoite)\nash,2,4,50,40\nelm,2,4,50,48\n", "Muisti (tavoite)=memory"),
    "no known size": ("Name;vCPU;Paměť\nash;2;40\nelm;2;40\n", "Paměť=memory"),
    "size of something": (f"{HEAD},Neu (GB)\nash,2,4,50,40\nelm,2,4,50,40\n", "Neu (GB)=memory"),
    "same heading twice": (f"{HEAD},Memory GB\nash,2,4,50,40\nelm,2,4,50,40\n", "Memory GB in column E=memory"),
    "no heading": ({"VMs": f"{SHEET.strip()}|40\nelm|2|4|50|40"}, "column E=memory"),
    "usage without a unit": (f"{HEAD},RAM usage\nash,2,4,50,40\nelm,2,4,50,40\n", "RAM usage=memory"),
    "additional memory": (f"{HEAD},Extra RAM GB\nash,2,20,50,20\nelm,2,20,50,20\n", "Extra RAM GB=more memory"),
    "no demand yet": (
        "Name,CPUs,MemoryStartup,MemoryMaximum,MemoryDemand\nash,2,1073741824,68719476736,0\n",
        "MemoryMaximum=memory",
    ),
    "unreadable demand": ("Name,CPUs,Memory GB,Memory Demand\nash,2,1,#####\n", "missing memory=64 GB"),
    "nodes of a guest cluster": (f"{HEAD},Nodes\nsql,2,40,50,2\n", "Nodes=count"),
    "host as the name": (
        "Server,Guest,vCPU,RAM GB,Disk GB,Volume\nhv,a,2,40,50,V1\nhv,b,2,40,50,V2\n",
        "same name=vms",
    ),
    "rounded IDs": (f"ID,{HEAD}\n1.23457E+17,web,2,40,50\n1.23457E+17,web,2,40,50\n", "same name=vms"),
    "question mark": (f"{HEAD}\nash,2,40,50\n?,2,40,50\n", "rows without a name=vms"),
    "sheet in German": ({"A": SHEET, "Storage servers": "Maschine|vCPU|RAM\nelm|2|64"}, "sheet Storage servers=vms"),
    "MB or GB": ("Name,vCPU,Memory\nash,2,256\nelm,2,512\n", "Memory=GB"),
    "KB or bytes": ("Name,vCPU,Memory\nash,2,134217728\nelm,2,268435456\n", "Memory=KB"),
    "GB among MB": ("Name,vCPU,RAM MB\nash,2,4096\nelm,2,2048\noak,2,64\n", "small values of RAM MB=GB"),
    "thousands or decimals": ("Name,vCPU,Memory GB\nash,2,1.024\n", "numbers=thousands"),
    "unquoted comma": (f"{HEAD}\nash,2,1,024,50\n", "long rows=no"),
    "range": (f"{HEAD}\nash,2,4-64,50\n", "missing memory=64 GB"),
    "no processors": ("Name,Memory GB\na,4\nb,4\nc,4\nd,4\ne,4\n", "missing processors=64"),
    "sockets": ("Name,Sockets,Cores,Memory GB\nash,4,40,4\nelm,1,2,4\noak,1,2,4\n", "Sockets=multiply"),
    "more cores": ("Name,CPU,Cores,Memory GB\nash,2,160,4\n", "Cores=processors"),
    "count in another language": (f"{HEAD},台数\nweb,2,4,10,30\n", "台数=count"),
    "range of names": (f"{HEAD}\nRDS01-RDS20,2,4,10\n", "names=several"),
    "short range of names": (f"{HEAD}\nrds01-20,2,4,10\n", "names=several"),
    "count in the name": (f"{HEAD}\nCitrix worker (x20),2,4,10\n", "names=several"),
    "count in brackets": (f"{HEAD},State\nRDS hosts (20),2,4,10,Running\n", "names=several"),
    "count before the name": (f"{HEAD}\n20 Terminalserver,2,4,10\n", "names=several"),
    "count with a word": (f"{HEAD}\nRDS (20 kpl),2,4,10\n", "names=several"),
    "count beside a state": (f"{HEAD},State,Prod\nweb,2,4,10,Running,20\n", "Prod=count"),
    "count for a site": (f"{HEAD},Site A\nweb,2,4,10,20\n", "Site A=count"),
    "one more beside a count": (f"{HEAD},Qty,DR\nweb,2,40,10,1,1\n", "DR=count"),
    "growth": (f"{HEAD},Growth %\nash,2,40,50,100\n", "Growth %=growth"),
    "growth as a workbook stores it": (f"{HEAD},RAM growth\nash,2,40,50,0.8\n", "RAM growth=growth"),
    "growth in another language": (f"{HEAD},Kasvu\nash,2,40,50,80%\n", "Kasvu=growth"),
    "custom memory in vInfo": ({"vInfo": f"{VINFO}|Target RAM GB\n{IN_VINFO}|128"}, "Target RAM GB=memory"),
    "custom count in vInfo": ({"vInfo": f"{VINFO}|Prod\n{IN_VINFO}|21"}, "Prod=count"),
    "annotation in vInfo": ({"vInfo": f"{VINFO}|Annotation\n{IN_VINFO}|to get 128GB RAM"}, "notes in Annotation=yes"),
    "partner without a row": (f"{HEAD},HA partner\nsql01,2,40,10,SQL02\n", "notes in HA partner=yes"),
    "two names": (f'{HEAD}\n"DC1, DC2",2,40,10\n', "names=several"),
    "same name": (f"{HEAD}\nweb,2,40,50\nweb,2,40,50\n", "same name=vms"),
    "merged names": (f"{HEAD}\nweb,2,40,50\n,2,40,50\ndb,2,4,60\n", "rows without a name=vms"),
    "same name on two sites": (
        {"North": "Name|vCPU|RAM GB\ndc|2|40", "South": "Name|vCPU|RAM GB\ndc|2|32"},
        "same name on several sheets=several",
    ),
    "sheet with other names": ({"A": SHEET, "B": "Maschine|vCPU|RAM GB\nelm|2|40\noak|2|40"}, "sheet B=vms"),
    "sheet like hosts": ({"A": SHEET, "B": "Name|CPU|RAM GB|CPU model\nelm|2|64|Xeon"}, "sheet B=vms"),
}


@pytest.mark.slow(but=["target size"])
@pytest.mark.parametrize("kind", LOOK_SMALLER)
def test_one_question_stands_between_a_guess_and_yes(tmp_path: Path, kind: str) -> None:
    content, answer = LOOK_SMALLER[kind]
    sizing = sized(tmp_path, content)
    assert [one.subject for one in sizing.questions if "n_minus_1" in one.decides] == [answer.partition("=")[0]]
    assert sizing.n_minus_1 == "unknown"
    assert sized(tmp_path, content, answer).n_minus_1 == ("unknown" if kind == "unquoted comma" else "no")


@pytest.mark.slow(but=["12 identical servers-12-2-8-100"])
@pytest.mark.parametrize(
    ("note", "count", "vcpus", "memory_gb", "disk_gb"),
    [
        ("12 identical servers", 12, 2, 8, 100),
        ("x 12 Stück", 12, 2, 8, 100),
        ("tarvitaan 12 samanlaista", 12, 2, 8, 100),
        ("共12台", 12, 2, 8, 100),
        ("Terminalserver 10-12 Stück", 12, 2, 8, 100),
        ("RAM auf 256 erhöhen", 1, 2, 256, 100),
        ("three of these", 3, 2, 8, 100),
        ("wird auf 256 GB RAM erweitert", 1, 2, 256, 100),
        ("passera à 64 Go", 1, 2, 64, 100),
        ("add 4 GB RAM; disk grows to 1.5 TB", 1, 2, 12, 1536),
        ("needs 16 vCPUs and 2x16GB memory", 1, 16, 32, 100),
    ],
)
def test_notes_count_once_confirmed(
    tmp_path: Path, note: str, count: int, vcpus: int, memory_gb: int, disk_gb: int
) -> None:
    text = f'{HEAD},State,Huom\nash,2,8,100,Running,"{note}"\nelm,2,8,100,Running,"{note}"\n'
    assert ([one.subject for one in sized(tmp_path, text).questions], sized(tmp_path, text).n_minus_1) == (
        ["notes in Huom"],
        "unknown",
    )
    assert sized(tmp_path, text, "notes in Huom=no").n_minus_1 == "yes"
    sizes = [(vm.vcpus, vm.memory_bytes, vm.disk_bytes) for vm in read(tmp_path, text, "notes in Huom=yes").vms]
    assert sizes == [(vcpus, memory_gb * GIB, disk_gb * GIB)] * 2 * count


def test_ordinary_notes_raise_no_question(tmp_path: Path) -> None:
    notes = (
        "Windows Server 2019 x64; RHEL 8 server; Ubuntu 22.04 LTS; Windows 11 client; SQL 2016 SP2; 64-bit; "
        "ticket 471 open; INC0012345; CHG-120 done; VLAN 120 only; 10.0.0.12 is its address; 10.0.0.0/24 net; "
        "built 2021-03-12 by Ann; 12.03.2021 migriert; until 12 March 2027; backup at 22:00 daily; keep 30 days; "
        "cost center 410 sales; 200 users; has 8 GB RAM; 2 vCPU; 80 GB disk; 10 GbE; node 2 of 3; Office 365 sync"
    )
    rows = "".join(f"vm{number}a,2,8,100,{note}\n" for number, note in enumerate(notes.split("; ")))
    assert read(tmp_path, f"{HEAD},Notes\n{rows}").questions == ()


def test_columns_with_numbers_of_vms_add_up(tmp_path: Path) -> None:
    (path := tmp_path / "list.csv").write_text(f"{HEAD},Prod,Test,DR\nweb,2,4,10,6,3,1\ndb,2,4,10,2,0,\n")
    opened = open_table(path)
    assert len(opened.read(opened.columns, dict.fromkeys(("Prod", "Test", "DR"), "count")).vms) == 12


@pytest.mark.parametrize("name", ["web01/web02/web03", "web01/02/03", "web01-web03"])
def test_several_vms_get_their_own_names_and_keep_their_questions(tmp_path: Path, name: str) -> None:
    sizing = sized(tmp_path, f"{HEAD},Notes\n{name},2,4,10,soon 64 GB RAM\n", "names=several")
    assert ([vm.name for vm in sizing.vms], sizing.n_minus_1) == (["web01", "web02", "web03"], "unknown")


ARE_LARGER: dict[str, Content] = {
    "quantity": f"{HEAD},Qty\nweb,2,4,10,30\n",
    "quantity in German": "Server;vCPU;RAM (GB);Anzahl\nTerminalserver;2;8;ca. 12\n",
    "peak": f"{HEAD},Peak Memory (GB)\nash,2,4,50,40\nelm,2,4,50,40\n",
    "demand in MB": "Name,CPUs,Startup MB,MemoryStartupMB,MemoryDemandMB\nash,2,,512,40960\nelm,2,,512,40960\n",
    "virsh": "Name,CPU(s),Max memory,Used memory\nash,2,41943040 KiB,1048576 KiB\nelm,2,41943040 KiB,1048576 KiB\n",
    "scientific with a comma": "Name;CPUs;MemoryStartup\nash;2;4,29497E+10\nelm;2;4,295E+10\n",
    "French": "Nom;Processeurs;Mémoire (Go);État\nash;2;40,0;Allumé\nelm;2;40,0;En cours\n",
    "status of a backup": f"{HEAD},Status\nash,2,40,50,yes\nelm,2,40,50,no\n",
    "made from a template": f"{HEAD},State,Template\nash,2,40,50,Running,yes\nelm,2,40,50,Running,yes\n",
    "two states": f"{HEAD},State,Power\nash,2,40,50,Stored,on\nelm,2,40,50,up,on\n",
    "states of libvirt": f"{HEAD},State\nash,2,40,50,1\nelm,2,40,50,3\n",
    "VMs that are called nodes": {"A": SHEET, "Nodes": "Name|vCPU|RAM GB\nk1|2|40\nk2|2|40"},
    "other host": f"{HEAD},Host\nweb,2,40,50,A\nweb,2,40,50,B\n",
    "other system": f"{HEAD},OS\nweb,2,40,50,Linux\nweb,2,40,50,Windows\n",
    "units in a second row": "Name,vCPU,Memory,Disk\n,,(TB),(TB)\nash,2,1,1\n",
    "second list below": f"North\n{HEAD}\nash,2,4,50\n\nSouth\nName,RAM GB,vCPU\nelm,40,2\noak,40,2\n",
    "shorter list above": f"Name,vCPU,RAM GB\nelm,2,40\noak,2,40\n\n{HEAD}\nash,2,4,50\n",
    "lists side by side": "Name,vCPU,RAM GB,,Name,vCPU,RAM GB\nash,2,40,,elm,2,40\n",
    "many sheets": {f"Site {number}": SHEET.replace("ash", f"vm{number}") for number in range(25)},
    "sheets with other units": {"A": "Name|vCPU|RAM\nash|2|40960", "B": "Name|vCPU|RAM\nelm|2|40"},
    "memory on another sheet": {"CPU": "VM|vCPU\nash|2\nelm|2", "RAM": "VM|Memory GB\nash|40\nelm|40"},
    "running on a later sheet": {
        "May": "Name|State|vCPU|RAM GB\nash|Off|2|40\nelm|Running|2|40",
        "June": "Name|State|vCPU|RAM GB\nash|Running|2|40",
    },
    "vInfo for each site": {
        site: f"VM|Powerstate|Template|CPUs|Memory\n{site}1|poweredOn|False|2|40960" for site in ("North", "South")
    },
    "JSON by site": json.dumps({site: [{"name": site, "cpus": 2, "memory_mb": 40960}] for site in ("north", "south")}),
    "vSphere's API": json.dumps(
        {"value": [{"name": name, "cpu": {"count": 2}, "memory": {"size_MiB": 40960}} for name in ("ash", "elm")]}
    ),
}


@pytest.mark.slow(but=["quantity"])
@pytest.mark.parametrize("kind", ARE_LARGER)
def test_larger_reading_is_taken_where_the_table_is_clear(tmp_path: Path, kind: str) -> None:
    sizing = sized(tmp_path, ARE_LARGER[kind])
    assert (sizing.n_minus_1, sizing.unknown) == ("no", ())


MAY_BE_HOSTS = {
    "Get-VMHost": "Name,LogicalProcessorCount,MemoryCapacity\na,8,17179869184\n",
    "PowerCLI": "Name,PowerState,NumCpu,CpuTotalMhz,MemoryTotalGB,Memory GB\na,PoweredOn,8,20000,16,16\n",
    "hardware": "Server,Cores,RAM GB,Service Tag\na,8,16,7XK\n",
    "names": "Name,Cores,RAM GB\nesx01.corp.example,8,16\nesx02.corp.example,8,16\n",
    "title": "Our Hyper-V hosts\nName,Cores,RAM GB\na,8,16\n",
    "type": "Name,Type,Cores,RAM GB\na,Physical,8,16\n",
    "model": "Computer Name,Model,Cores,RAM GB\na,PowerEdge R740,8,32\n",
    "clusters": "Name,Hosts,CPU Cores,Memory GB\nProd,1,8,32\n",
    "flavors": "Name,VCPUs,RAM,Is Public\nm1.small,1,2048,True\n",
    "checkpoints": "#TYPE HyperV.VMSnapshot\nVMName,ProcessorCount,MemoryStartup\na,2,4294967296\n",
}


@pytest.mark.slow(but=["Get-VMHost"])
@pytest.mark.parametrize("kind", MAY_BE_HOSTS)
def test_rows_that_may_not_be_vms_get_no_yes_until_confirmed(tmp_path: Path, kind: str) -> None:
    sizing = sized(tmp_path, MAY_BE_HOSTS[kind])
    assert (sizing.n_minus_1, [one.subject for one in sizing.questions]) == ("unknown", ["rows"])
    assert sized(tmp_path, MAY_BE_HOSTS[kind], "rows=vms").n_minus_1 == "yes"
    with pytest.raises(TableError, match="is a list of hosts, not of VMs"):
        read(tmp_path, MAY_BE_HOSTS[kind], "rows=hosts")


def test_rows_as_large_as_servers_may_be_hosts(tmp_path: Path) -> None:
    assert [one.subject for one in read(tmp_path, "Name,Cores,RAM GB\na,48,384\nb,48,384\n").questions] == ["rows"]
    assert not read(tmp_path, "Name,vCPU,RAM GB\na,48,384\nb,48,384\n").questions


MORE_DISKS: dict[str, tuple[Content, str]] = {
    "TB or GB": ("Name,vCPU,RAM GB,Disk\nash,2,4,2\nelm,2,4,4\n", "Disk=TB"),
    "TB among GB": ("Name,vCPU,RAM GB,Disk\nash,2,4,100\nelm,2,4,200\noak,2,4,2\n", "small values of Disk=TB"),
    "more is used": (f"{HEAD},Used GB\nash,2,4,50,2000\n", "Used GB=total"),
    "larger in the guest": (f"{HEAD},Guest Disk Capacity GB\nash,2,4,50,2000\n", "Guest Disk Capacity GB=total"),
    "without a unit": (f"{HEAD},Datenplatte\nash,2,4,50,2000\n", "Datenplatte=disk"),
    "beside a smaller sum": (f"{HEAD},Disk 1 GB\nash,2,4,50,2000\n", "Disk 1 GB=disk"),
    "sheet of disks": ({"VMs": SHEET, "Disks": "VM|Capacity GB\nash|50\nash|2000"}, "disks of Disks=yes"),
    "rows without a name": (f"{HEAD}\nash,2,4,50\n,,,2000\nelm,2,4,50\n", ""),
    "product": (f"{HEAD}\nash,2,4,100 + 2x500\n", ""),
    "scientific": ("Name,vCPU,RAM GB,Size\nash,2,4,2.19902E+12\n", ""),
    "nested JSON": (json.dumps([{"name": "a", "cpus": 2, "ram_gb": 4, "disks": [{"size_gb": 600}] * 2}]), ""),
}


@pytest.mark.slow(but=["TB or GB"])
@pytest.mark.parametrize("kind", MORE_DISKS)
def test_doubt_about_disks_concerns_only_the_storage(tmp_path: Path, kind: str) -> None:
    content, answer = MORE_DISKS[kind]
    sizing = sized(tmp_path, content)
    assert (sizing.n_minus_1, sizing.enough_storage) == ("yes", "unknown" if answer else "no")
    assert sized(tmp_path, content, answer).enough_storage == "no"


@pytest.mark.parametrize(
    "text", [f"{HEAD}\nash,2,4,50 + tbd\n", "Name,vCPU,RAM GB,Number of disks,Disk 1 size (In GB)\nash,2,4,3,50\n"]
)
def test_storage_is_unknown_when_a_disk_has_no_size(tmp_path: Path, text: str) -> None:
    assert sized(tmp_path, text).storage_doubt == "the table doesn't give the size of all disks of ash"


def test_tight_storage_is_unknown_while_memory_may_be_larger(tmp_path: Path) -> None:
    listed = read(tmp_path, f"{HEAD}\nash,2,4,50\nash,2,4,50\n")
    assert [question.decides for question in listed.questions] == [("n_minus_1",)]
    plan = SizingPlan(new_nodes=NewNodes(count=2, memory_bytes=72 * GIB), storage_bytes=105 * GIB)
    assert calculate_sizing(listed, plan).enough_storage == "unknown"


AZURE_MIGRATE = (
    "*Server name,IP addresses,*Cores,*Memory (In MB),*OS name,OS version,OS architecture,Server type,Hypervisor,"
    "CPU utilization percentage,Memory utilization percentage,Network adapters,Network In throughput,Boot type,"
    "Number of disks,Storage in use (In GB),Disk 1 size (In GB),Disk 1 read throughput (MB per second),"
    "Disk 1 read ops (operations per second),Disk 1 write ops (operations per second),Disk 2 size (In GB)\n"
    "ash,10.0.0.1,4,8192,Windows Server 2019,10,x64,Virtual,Vmware,35,60,2,120,UEFI,2,150,100,40,200,100,200\n"
)
LIVE_OPTICS = {
    "Details": "Project ID|4711\nProject name|Grove\nHosts|2",
    "ESX Hosts": "Host Name|Cluster|CPU Sockets|CPU Cores|Memory (KiB)\nesx1|North|2|16|268435456",
    "ESX Performance": "Host|Peak CPU %|Average CPU %|Peak Memory (MiB)\nesx1|80|35|200000",
    "Host Devices": "Server Name|Device Name|Capacity (GiB)|Used Capacity (GiB)|VM Count\nesx1.corp|ds1|4000|900|2",
    "VMs": "VM Name|MOB ID|Power State|Virtual CPU|Provisioned Memory (Bytes)|Provisioned Memory (MiB)|"
    "Used Memory (active) (MiB)|Consumed Memory (MiB)|Guest VM Disk Capacity (MiB)|Guest VM Disk Used (MiB)|"
    "Guest VM % Occupancy|Virtual Disk Size (MiB)|Virtual Disk Used (MiB)|Unshared (MiB)|Disks|NICs|Datastore|Host\n"
    "ash|vm-1001|poweredOn|4|8589934592|8192|900|8260|102000|40000|39|102400|110700|102400|2|1|ds1|esx1",
    "VM Performance": "VM Name|MOB ID|Peak vCPU %|Peak vCPU (GHz)|Average vCPU %|Peak Memory %|Peak Memory (MiB)|"
    "Avg Memory (MiB)|Peak IOPS|Average IOPS|Peak Read IOPS\nash|vm-1001|90|8.6|30|75|6144|2048|900|120|600",
    "VM Disks": "VM Name|MOB ID|Disk|Capacity (MiB)|Used (MiB)\nash|vm-1001|C:|52000|9\nash|vm-1001|D:|50000|9",
}
PLAIN: dict[str, Content] = {
    "with what offices note": (
        f"No.,{HEAD},Owner,Cost center,VLAN,Year,Tier,Wave,NICs,Uptime days,Backup,Monthly cost,Ticket,Licenses\n"
        "1,ash,2,4,50,Ann,4711,120,2019,2,3,2,200,yes,85,30412,4\n2,elm,4,8,80,Bo,4712,130,2021,1,2,1,64,no,120,30413,8\n"
    ),
    "usual values without units": "Name,CPU,Memory,Disk\nash,2,4096,100\nelm,2,8192,250\n",
    "small values without units": "Server;Cores;RAM;HDD\nash;2;4;100\nelm;2;16;250\n",
    "with a total": f"{HEAD}\nash,2,20,50\nelm,2,20,50\n,4,40,100\n",
    "names with numbers": f"{HEAD}\nSQL2016-2019,2,4,50\nWin10 x64,2,4,50\nk8s-node1-2,2,4,50\napp-01,2,4,50\n",
    "a row for each disk": f"{HEAD},Disk name\nash,2,40,50,Hard disk 1\nash,2,40,50,Hard disk 2\n",
    "disks by ID": f"VMId,{HEAD}\n101,ash,2,40,50\n101,ash,2,40,70\n",
    "doubt about a VM that is off": f"{HEAD},State\nash,2,4,50,Running\nold,,,,Off\n",
    "static memory": (
        "Name,State,CPUUsage,ProcessorCount,DynamicMemoryEnabled,MemoryStartup,MemoryMinimum,MemoryMaximum,Version,"
        "NumaNodesCount,NumaSocketCount,AutomaticStartDelay,SizeOfSystemFiles,LowMemoryMappedIoSpace,"
        "HighMemoryMappedIoSpace,AutomaticCriticalErrorActionTimeout,Size\n"
        "ash,Running,12,2,False,4294967296,536870912,1099511627776,9.0,1,1,120,70656,134217728,536870912,30,53687091200\n"
    ),
    "dynamic memory as assigned": (
        "Name,ProcessorCount,DynamicMemoryEnabled,MemoryStartup,MemoryAssigned,MemoryDemand,MemoryMaximum,Disk GB\n"
        "ash,2,True,1073741824,4294967296,3221225472,1099511627776,50\n"
    ),
    "PowerCLI": (
        "Name,PowerState,NumCpu,CoresPerSocket,MemoryMB,MemoryGB,VMHost,UsedSpaceGB,ProvisionedSpaceGB,Id,BootDelayMillisecond\n"
        "ash,PoweredOn,4,2,8192,8,esx1,41.20731,108.11204,VirtualMachine-vm-12,0\n"
    ),
    "Proxmox cluster": json.dumps(
        [
            {"type": "node", "node": "pve1", "maxcpu": 64, "maxmem": 512 * GIB},
            {"type": "qemu", "name": "ash", "vmid": 100, "node": "pve1", "status": "running", "uptime": 86400}
            | {"cpu": 0.1, "maxcpu": 2, "mem": GIB, "maxmem": 4 * GIB, "disk": 50 * GIB, "pid": 2048}
            | {"diskread": 900 * GIB, "diskwrite": 9_000 * GIB, "netin": 70 * GIB, "netout": 80 * GIB},
        ]
    ),
    "Virtual Machine Manager": (
        "Name,CPUCount,CPUMax,CPUReserve,RelativeWeight,ExpectedCPUUtilization,Memory,DynamicMemoryEnabled,"
        "DynamicMemoryMaximumMB,MemoryAssignedMB,DynamicMemoryDemandMB,MemoryWeight,TotalSize,QuotaPoint\n"
        "ash,2,100,0,100,20,1024,True,65536,4096,3000,5000,42949672960,1\n"
    ),
    "vInfo with attributes": {
        "vInfo": f"{VINFO}|Annotation|Cost center|Backup tier\n{IN_VINFO}|Appliance 8 for 2 sites|120|2"
    },
    "shares of other things": f"{HEAD},SLA %,Disk used %,Growth %\nash,2,4,50,99.9,40,0\n",
    "partners with rows": f"{HEAD},Partner\ndc01,2,4,50,dc02\ndc02,2,4,50,dc01\n",
    "units twice": f"{HEAD}\n,-,GB,GB\nash,2,4,50\n",
    "with a remark": f"{HEAD}\nash,2,4,50\nExported by Ann on Monday\n",
    "Azure Migrate": AZURE_MIGRATE,
    "Live Optics": LIVE_OPTICS,
    "with notes and prices": {
        "Notes": "Written by|Ann\nVersion|3",
        "Servers": SHEET,
        "Prices": "Item|Quantity|Price\nNode|2|9000",
        "Empty list": "Name|vCPU|Memory GB|Disk GB",
    },
    "copy of a sheet": {"All": f"{SHEET}elm|2|40|50", "North": "Name|vCPU|Memory GB|Disk GB\nelm|2|40|50"},
}


@pytest.mark.parametrize("kind", PLAIN)
def test_plain_list_gets_its_yes_without_a_question(tmp_path: Path, kind: str) -> None:
    sizing = sized(tmp_path, PLAIN[kind])
    assert sizing.questions == ()
    assert (sizing.n_minus_1, sizing.enough_storage) == ("yes", "yes")


def test_open_question_outlasts_new_notes_until_the_table_is_confirmed(tmp_path: Path) -> None:
    record = build_sized_lab(read(tmp_path, LOOK_SMALLER["same name"][0], ""), PLAN).record
    lab = Lab(record)
    for vm in record.vms:
        lab.ask("set-notes", vm=vm.name, notes="Ask Anna")
    assert lab.assess().node_failure.value == "unknown"
    lab.fix("not-read:memory")
    assert lab.assess().node_failure.value == "yes"


def test_confirming_the_guess_gives_yes_and_until_then_the_lab_is_as_unsure_as_the_plan(tmp_path: Path) -> None:
    for answer, verdict in (("", "unknown"), ("same name=disks", "yes")):
        listed = read(tmp_path, LOOK_SMALLER["same name"][0], answer)
        assert calculate_sizing(listed, PLAN).n_minus_1 == verdict
        assert assess(Cluster(build_sized_lab(listed, PLAN).record)).n_minus_1 == verdict


@pytest.mark.parametrize(
    ("content", "answer"),
    [
        (f"{HEAD}\nash,2,4,50\nTotal,80,400,5000\n", "total=yes"),
        (f"{HEAD}\nProduction,,,\nash,2,4,50\n", "rows with only a name=unused"),
        ({"A": SHEET, "DMZ": "Hostname|Role\nelm|web"}, "sheet DMZ=unused"),
    ],
)
def test_sign_of_further_vms_is_asked_about(tmp_path: Path, content: Content, answer: str) -> None:
    assert (sized(tmp_path, content).n_minus_1, sized(tmp_path, content, answer).n_minus_1) == ("unknown", "yes")


def test_cluster_in_a_merged_cell_applies_to_all_its_rows(tmp_path: Path) -> None:
    listed = read(tmp_path, f"Cluster,{HEAD}\nNorth,a,2,4,9\n,b,2,4,9\nSouth,c,2,4,9\n")
    assert [vm.cluster for vm in listed.vms] == ["North", "North", "South"]


def test_sheet_added_to_an_rvtools_export_is_read_too(tmp_path: Path) -> None:
    sheets = {**rvtools_sheets(3, 1), "New VMs": [["Name", "vCPU", "RAM GB"], ["new", 2, 40]]}
    opened = open_table(write_workbook(tmp_path / "export.xlsx", sheets))
    assert [(one.name, one.vms) for one in opened.read({}).sheets] == [("vInfo", 3), ("New VMs", 1)]
    assert len(opened.read({}, {"sheet New VMs": "unused"}).vms) == 3


@pytest.mark.slow
@pytest.mark.parametrize(
    ("content", "cpu", "memory", "iops"),
    [(LIVE_OPTICS, (0.3, 0.9), (0.25, 0.75), (120, 900)), (AZURE_MIGRATE, (0.35, 0.35), (0.6, 0.6), (300, 300))],
    ids=["Live Optics", "Azure Migrate"],
)
def test_vms_in_the_lab_have_the_measured_average_and_peak(
    tmp_path: Path, content: Content, cpu: tuple[float, ...], memory: tuple[float, ...], iops: tuple[float, ...]
) -> None:
    (vm,) = build_sized_lab(read(tmp_path, content), PLAN).record.vms
    for curve, right in ((vm.load.cpu, cpu), (vm.load.memory, memory), (vm.load.disk_iops, iops)):
        assert (curve.usual, curve.level + curve.swing) == pytest.approx(right)


@pytest.mark.parametrize(
    ("average", "peak", "verdict", "is_tight"),
    [("20", "40", "yes", False), ("20%", "90%", "yes", True), ("80", "90", "no", True), ("0.8", "0.9", "no", True)],
)
def test_processors_must_carry_the_measured_load_after_a_failure(
    tmp_path: Path, average: str, peak: str, verdict: str, is_tight: bool
) -> None:
    rows = "".join(f"vm{number},32,4,{average},{peak}\n" for number in range(8))  # twice what one node has
    sizing = sized(tmp_path, f"Name,vCPU,RAM GB,Average CPU %,Peak CPU %\n{rows}")
    assert (sizing.n_minus_1, sizing.may_be_too_busy) == (verdict, is_tight)
