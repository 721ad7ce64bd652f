"""The collector script is checked statically, and is also run where PowerShell is installed."""

import json
import re
import subprocess
from pathlib import Path
from typing import Any

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import AffinityKind, AffinityRule, GroupSet, StartupSetting
from hvgui.cluster.records.gaps import BadState, UpdateRun
from hvgui.cluster.records.nodes import InstallationOption, NumaNode
from hvgui.cluster.records.protection import ReplicationState
from hvgui.cluster.records.snapshots import CheckpointPurpose
from hvgui.cluster.records.storage import Controller, FileSystem
from hvgui.cluster.records.storage_pool import DriveState, RepairSpeed, Resiliency
from hvgui.cluster.records.vm_settings import DeviceKind, HostDevice, IntegrationService
from hvgui.cluster.rules.reported_faults import vms_with
from hvgui.cluster.rules.storage.node_drives import system_drive_faults
from hvgui.cluster.values.ids import VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.reading import FORMAT_NAME, FORMAT_VERSION, read_inventory
from tests.harness.inventories.collected_inventories import without_a_row
from tests.harness.inventories.collector_runs import COLLECTOR, MOCKS, module, needs_powershell, run
from tests.harness.powershell.checker import check_powershell
from tests.harness.powershell.releases import WINDOWS

SCRIPT = COLLECTOR.read_text(encoding="ascii")
OTHERS = {
    "Get-ClusterPerformanceHistory": (
        "VM VMSeriesName ClusterNode ClusterNodeSeriesName Volume VolumeSeriesName ClusterSeriesName TimeFrame"
    ),
    "Get-Volume": "",
    "ConvertTo-HgsKeyProtector": "Bytes",
    "Get-HgsClientConfiguration": "",
    "Get-ChildItem": "Path LiteralPath",
    "Get-WinEvent": "ListLog LogName FilterXml FilterXPath MaxEvents Oldest",
    "Get-Module": "ListAvailable Name",
    "Get-WmiObject": "List Class Namespace ComputerName Filter",
    "Import-Module": "Name RequiredVersion",
    "Invoke-Command": "ComputerName SessionOption ScriptBlock ArgumentList",
    "New-Object": "TypeName ArgumentList ComObject Property",
    "Sort-Object": "Property Unique",
}
"""The built-in cmdlets that the collector uses in addition to those in generated scripts."""
TOKENS = re.compile(r"""<#.*?#>|#[^\n]*|'(?:[^']|'')*'|"(?:[^"`]|`.)*\"""", re.DOTALL)
CODE = TOKENS.sub(lambda token: "" if token[0][0] in "<#" else "''", SCRIPT)
"""The script without its comments and the contents of its strings."""


def test_collector_is_read_only() -> None:
    """It uses only cmdlets that read, or that work on its own objects."""
    cmdlets = set(re.findall(r"\b([A-Z][a-z]+-[A-Z]\w+)", CODE))
    own = set(re.findall(r"(?m)^ *function ([\w-]+)", CODE))
    harmless = {
        "New-Object",
        "Import-Module",
        "Invoke-Command",
        "Write-Host",
        "Write-Warning",
        "Where-Object",
        "ForEach-Object",
        "Test-Path",
        "ConvertTo-HgsKeyProtector",
        "Sort-Object",
        "Set-Alias",
    }
    asking = {cmdlet for cmdlet in cmdlets if cmdlet.startswith("Get-")}
    assert cmdlets - own - harmless - asking == set()


def test_collector_writes_only_the_requested_file() -> None:
    assert re.findall(r"\[System\.IO\.\w+\]::\w+\(\$\w+", CODE) == ["[System.IO.File]::WriteAllText($target"]
    assert "Out-File" not in CODE
    assert not re.search(r"(?m)\s>{1,2}\s", CODE)


@pytest.mark.parametrize(
    "later",
    [
        r"\[ordered\]",
        r"\[pscustomobject\]",
        r"ConvertTo-Json\b",
        r"\s-(?:not)?in\s",
        r"\$PSItem",
        r"::new\(",
        r"Get-Cim",
    ],
)
def test_collector_is_compatible_with_powershell_2(later: str) -> None:
    assert not re.search(later, CODE, re.IGNORECASE)


@pytest.mark.slow
@pytest.mark.parametrize("profile", ["2016", "2025"])
def test_every_command_exists_in_the_release(profile: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """Features that older releases lack are queried only where they exist."""
    for cmdlet, parameters in OTHERS.items():
        monkeypatch.setitem(WINDOWS, cmdlet, parameters)
    check_powershell(SCRIPT.replace("\n. $Functions\n", "\n"), profile)


def test_collector_writes_the_format_that_the_import_reads() -> None:
    assert f"$FormatName = '{FORMAT_NAME}'" in SCRIPT
    assert f"$FormatVersion = {FORMAT_VERSION}" in SCRIPT
    sections = set(re.findall(r"(?m)^ *\$inventory\['(\w+)'\] =", SCRIPT))
    expected = "format version collector collected problems cluster nodes quorum groups resources sharedVolumes disks"
    assert sections == {
        *expected.split(),
        "standalone",
        "shares",
        "networks",
        "networkInterfaces",
        "faultDomains",
        "affinityRules",
        "groupSets",
        *("storagePool", "physicalDisks", "virtualDisks", "storageJobs"),
        *("utcOffsetMinutes", "samples", "history", "migrationEvents", "maintenanceEvents", "eventLogs"),
        *("replicaCertificates", "checkpointEvents", "errorLogs", "incidentLogs"),
        "hosts",
        "vms",
    }


@pytest.mark.slow
def test_every_function_is_defined_and_used() -> None:
    of_tasks = " ".join(re.findall(r"New-Task \S+ '([\w-]+)'", SCRIPT))
    for function in re.findall(r"(?m)^ *function ([\w-]+)", CODE):
        assert len(re.findall(rf"(?<![\w-]){function}(?![\w-])", f"{CODE} {of_tasks}")) >= 2, function
    used = set(re.findall(r"\b((?:Invoke|Add|ConvertTo)-\w+)", CODE)) - {"Invoke-Command", *OTHERS}
    assert used | set(of_tasks.split()) <= set(re.findall(r"(?m)^ *function ([\w-]+)", CODE))


def test_help_answers_a_cautious_administrators_questions() -> None:
    help_text = re.search(r"(?s)<#(.*?)#>", SCRIPT)
    assert help_text is not None
    for needed in (".SYNOPSIS", ".DESCRIPTION", ".PARAMETER Cluster", ".PARAMETER OutFile", ".EXAMPLE", "only reads"):
        assert needed in help_text[1]


# Running in PowerShell

QUICK = "-SampleSeconds 0 -WithoutHistory"
"""test_collector_measurements.py tests what these leave out."""


def collect(cluster: str, path: Path) -> subprocess.CompletedProcess[str]:
    """Run the collector against the mocks, without contacting another computer."""
    return run(f". '{MOCKS}'; & '{COLLECTOR}' -Cluster {cluster} -OutFile '{path}' {QUICK}; exit $LASTEXITCODE")


@pytest.fixture(scope="module")
def collected(tmp_path_factory: pytest.TempPathFactory) -> tuple[str, Path]:
    path = tmp_path_factory.mktemp("collected") / "office.json"
    ended = collect("OFFICE", path)
    assert (ended.returncode, ended.stderr) == (0, "")
    return ended.stdout, path


@pytest.mark.slow
@needs_powershell
def test_collector_reports_progress_by_node(collected: tuple[str, Path]) -> None:
    lines = collected[0].splitlines()
    assert lines[:4] == [
        "Collecting the inventory of OFFICE: 3 nodes",
        "  HV1 (1 of 3): 1 VMs",
        "  HV2 (2 of 3): 1 VMs",
        "  HV4 (3 of 3): 0 VMs",
    ]
    assert lines[4].endswith("(4 nodes, 2 VMs, 6 failed queries)")
    assert not {"samples", "history", "migrationEvents"} & set(json.loads(collected[1].read_bytes()))


@pytest.mark.slow
@needs_powershell
def test_collector_reads_slots_numa_nodes_and_only_the_system_of_a_guest(collected: tuple[str, Path]) -> None:
    record = read_inventory(collected[1]).record
    vm = record.vms[0]
    assert (vm.dvd_slots, vm.scsi_controllers) == (((Controller.SCSI, 1, 0),), 2)
    assert (vm.guest.system, vm.allows_nesting) == ("Ubuntu", True)
    assert record.nodes[0].numa_nodes == (NumaNode(32 * GIB, 20),) * 2
    assert json.loads(collected[1].read_bytes())["vms"][0]["MemoryStatus"] == ""
    assert b"inside.example" not in collected[1].read_bytes()


WITH_TPM = """
function Get-VMSecurity($VM) { New-Answer @{ TpmEnabled = $true } }
function Get-VMKeyProtector($VM) { [byte[]] (115, 101, 99, 114, 101, 116) }
function ConvertTo-HgsKeyProtector($Bytes) {
    $owner = @{ EncryptionCertificate = @{ Thumbprint = 'E1' }; SigningCertificate = @{ Thumbprint = '51' } }
    New-Answer @{ Owner = $owner; Guardians = @(); RawData = $Bytes }
}
function global:Test-Path($LiteralPath) { $LiteralPath -notlike '*gone.iso' -and $LiteralPath -notlike '*.json' }
function global:Get-ChildItem { 'E1', '51', 'PUBLIC' | % { @{ Thumbprint = $_; HasPrivateKey = $_ -ne 'PUBLIC' } } }
function Get-VMDvdDrive($VM) { 'D:\\gone.iso', 'D:\\there.iso', '\\\\a\\b\\c.iso' | % { New-Part $VM @{ Path = $_ } } }
function Get-VMFibreChannelHba($VM) { New-Part $VM @{ SanName = 'A' } }
function Get-VMSan { New-Answer @{ Name = 'A'; HBAs = @('port') }; New-Answer @{ Name = 'B'; HBAs = @() } }
$resources = ${function:Get-ClusterResource}
function Get-ClusterResource {
    & $resources
    New-Answer @{ Name = 'Settings'; ResourceType = 'Virtual Machine Configuration'; OwnerGroup = 'OLD01' }
}
"""


@pytest.mark.slow
@needs_powershell
def test_collector_reads_what_a_vm_needs_of_a_node_and_no_key(tmp_path: Path) -> None:
    path = tmp_path / "office.json"
    run(f". '{MOCKS}'; {WITH_TPM}; & '{COLLECTOR}' -Cluster OFFICE -OutFile '{path}' {QUICK}")
    inventory: Any = json.loads(path.read_bytes())
    vm, host = inventory["vms"][0], inventory["hosts"][0]
    assert vm["TpmGuardians"] == [{"EncryptionCertificate": "E1", "SigningCertificate": "51"}]
    assert (host["TpmCertificates"], host["VirtualSans"], vm["FibreChannelSans"]) == (["E1", "51"], ["A"], ["A"])
    assert [drive.get("Exists") for drive in vm["DvdDrives"]] == [False, True, None]
    assert [resource.get("ConfigurationOwners") for resource in inventory["resources"]] == [None, ["HV1", "HV2"]]
    assert without_a_row(inventory) == set()


@pytest.mark.slow
@needs_powershell
def test_collector_explains_missing_permissions(collected: tuple[str, Path]) -> None:
    found: Any = json.loads(collected[1].read_text(encoding="utf-8"))
    down, _space, share, missing, module, denied = found["problems"]
    assert down == {"where": "HV3", "message": "The node is down. Its hardware and VMs were not collected."}
    assert missing["message"] == "C:\\ClusterStorage\\Volume1\\gone.vhdx was not found."
    assert (share["where"], share["remedy"]) == (
        "HV1: \\\\secret\\vms\\web.vhdx",
        "Run the collector on a node, or let HV1 use your account for this file share (Enable-SmbDelegation).",
    )
    assert (module["where"], module["remedy"]) == ("HV4: Hyper-V module", denied["remedy"])
    assert (denied["where"], denied["remedy"]) == (
        "HV4: VMs",
        "Run the collector with an account that is a local administrator of HV4.",
    )
    findings = " ".join(str(finding) for finding in read_inventory(collected[1]).findings)
    assert "Access was denied on HV4, so 2 queries failed." in findings
    assert share["remedy"] in findings


@needs_powershell
def test_collector_writes_the_state_of_the_witness_and_nothing_without_a_row(collected: tuple[str, Path]) -> None:
    inventory = json.loads(collected[1].read_bytes())
    assert inventory["quorum"]["State"] == "Online"
    assert without_a_row(inventory) == set()


@needs_powershell
def test_own_drives_are_read_with_mount_points_and_without_the_clusters_disks(collected: tuple[str, Path]) -> None:
    new, old, _ = json.loads(collected[1].read_bytes())["hosts"]
    system = {"Path": "C:\\", "Size": 120 * GIB, "FreeSpace": 80 * GIB, "FileSystem": "NTFS"}
    assert old["Drives"] == [system]
    # A cluster disk on the other node is E: too.
    assert {drive["Path"]: drive["FreeSpace"] // GIB for drive in new["Drives"]} == {
        "C:\\": 80,
        "C:\\Mounts\\Fast\\": 300,
        "C:\\Mounts\\Large\\": 500,
        "E:\\": 500,
    }


@needs_powershell
def test_default_folders_are_read_with_and_without_the_module(collected: tuple[str, Path]) -> None:
    new, old, _ = json.loads(collected[1].read_bytes())["hosts"]
    assert new["VMHost"]["VirtualHardDiskPath"] == "C:\\Mounts\\Fast\\Disks"
    assert old["VMHost"] == {
        "VirtualHardDiskPath": "C:\\ProgramData\\Hyper-V\\Virtual Hard Disks",
        "VirtualMachinePath": "C:\\ProgramData\\Microsoft\\Windows\\Hyper-V",
    }


@needs_powershell
def test_each_share_is_read_once_and_one_that_refuses_stays_unread(collected: tuple[str, Path]) -> None:
    inventory = json.loads(collected[1].read_bytes())
    space = {"Size": 4096 * GIB, "FreeSpace": 1024 * GIB, "FileSystem": "NTFS"}
    assert inventory["shares"] == [
        {"Path": "\\\\secret\\vms"},
        {"Path": "\\\\SOFS\\Defaults", **space},
        {"Path": "\\\\sofs\\vms", **space},
    ]
    problem = inventory["problems"][1]
    assert (problem["where"], problem["errorId"]) == ("share \\\\secret\\vms", "0x80070005")


@pytest.mark.slow
@needs_powershell
def test_space_of_drives_and_shares_reaches_the_lab_also_without_names(collected: tuple[str, Path]) -> None:
    for content in (collected[1].read_bytes(), anonymize_inventory(collected[1])[0]):
        record = read_inventory(collected[1], content=content).record
        free_gib = sorted((drive.free_bytes or 0) // GIB for drive in record.node_drives if drive.node == 0)
        assert free_gib == [80, 300, 500, 500]
        share = record.volumes[record.vms[0].disks[3].volume]
        assert (share.size_bytes, share.used_bytes) == (4096 * GIB, 3072 * GIB)


@needs_powershell
def test_output_describes_the_cluster(collected: tuple[str, Path]) -> None:
    record = read_inventory(collected[1]).record
    web, old = record.vms
    assert (web.name, web.role_name, web.notes) == ("WEB01", "SCVMM WEB01 Resources", 'Anna\'s "shop"\nüber uns')
    assert (web.generation, web.vcpus, web.assigned_bytes, web.adapters[0].vlan) == (2, 4, 4 * GIB, 7)
    assert [disk.size_bytes // GIB for disk in web.disks] == [60, 60, 50, 60, 60]
    gpu, disk = web.devices
    assert (gpu, disk.name, disk.is_gpu) == (HostDevice(DeviceKind.ASSIGNED, "GPU"), "Storage controller", False)
    # Two are dismounted, and one of them is the VM's. HV2 is too old; HV3 wasn't read and is taken to be like HV1.
    assert [(node.gpu_count, node.gpu_name, node.gpu_partitions) for node in record.nodes[:3]] == [
        (2, "NVIDIA GPU", 0),
        (0, "", 0),
        (2, "NVIDIA GPU", 0),
    ]
    first = record.nodes[0]
    assert first.processor.slat
    assert first.installation.option is InstallationOption.CORE
    assert record.luns[record.volumes[0].lun].name == "Cluster Disk 2"
    # By WMI, as 2008 R2 has no Hyper-V module.
    assert (old.name, old.vcpus, old.memory.settings.startup_bytes) == ("OLD01", 2, GIB)
    assert [(disk.controller_location, disk.size_bytes // GIB) for disk in old.disks] == [(1, 40), (2, 70)]
    assert (old.adapters[0].network, old.notes) == (0, "old")
    assert record.affinity.rules == (AffinityRule("Near", AffinityKind.SAME_NODE, (web.id,), (VolumeId(0),)),)
    assert record.group_sets.sets == (
        GroupSet("Base", (old.id,)),
        GroupSet("Web", (web.id,), ("Base",), StartupSetting.ONLINE, 0, 60.0),
    )


@pytest.mark.slow
@needs_powershell
def test_checkpoints_replicas_and_teams_are_read_in_any_language_despite_a_broken_vm(tmp_path: Path) -> None:
    path = tmp_path / "more.json"
    ended = run(f". '{MOCKS}'; & '{COLLECTOR}' -Cluster OFFICE -OutFile '{path}' -SampleSeconds 0", OFFICE_MORE="yes")
    assert (ended.returncode, ended.stderr) == (0, "")
    found = read_inventory(path)
    web, broken, copy, old = found.record.vms
    assert [len(vm.disks) for vm in (web, broken, copy)] == [5, 0, 1]
    assert any(one.where == "HV1: BROKEN: Get-VMHardDiskDrive" for one in found.findings)
    assert web.services_off == (IntegrationService.TIME,)
    assert [vm.is_replica for vm in (web, broken, copy)] == [False, False, True]
    assert [(one.name, one.parent, bool(one.memory_bytes)) for one in copy.snapshots] == [
        ("First", 0, False),
        ("Second", 1, True),
    ]
    unread, read = copy.snapshots
    assert (unread.held, unread.is_memory_read) == (None, False)
    assert read.held is not None
    assert (read.held.adapters[0].vlan, read.memory.settings.startup_bytes) == (20, 3 * GIB)
    replication, chain = web.protection.replication, copy.protection.chains[0]
    assert replication is not None
    assert (replication.state, replication.partner, len(replication.unreplicated or ())) == (
        ReplicationState.FAILED,
        "dr.example",
        4,
    )
    assert [(held.node_name, held.is_present) for held in replication.certificates][:2] == [
        ("HV1", True),
        ("HV2", False),
    ]
    assert json.loads(path.read_bytes())["vms"][0]["LastSuccessfulBackupTime"] == "2026-03-14T08:30:00Z"
    assert without_a_row(json.loads(path.read_bytes())) == set()
    assert (chain.missing_path, copy.snapshots[0].purpose) == ("C:\\gone.vhdx", CheckpointPurpose.RECOVERY_POINT)
    assert [event["Id"] for event in json.loads(path.read_bytes())["checkpointEvents"]] == [3216]
    assert [vm.protection.failed_checkpoint_age_seconds is None for vm in (web, copy)] == [True, False]
    assert (copy.current_snapshot, copy.disks[0].parent) == (2, "C:\\ClusterStorage\\Volume1\\copy_A.avhdx")
    assert ([one.name for one in old.snapshots], old.current_snapshot) == (["Before SP1"], 1)
    assert (found.record.switches[0].team, found.record.links[0].adapter) == (("Port 1", "Port 2"), "LAN")


@pytest.mark.slow
@needs_powershell
def test_pool_is_read_with_its_drives_tiers_and_jobs(tmp_path: Path) -> None:
    path = tmp_path / "pool.json"
    ended = run(f". '{MOCKS}'; & '{COLLECTOR}' -Cluster OFFICE -OutFile '{path}' {QUICK}", OFFICE_POOL="yes")
    assert (ended.returncode, ended.stderr) == (0, "")
    assert ended.stdout.splitlines()[4].endswith("6 failed queries)")
    record = read_inventory(path).record
    pool = record.pool
    assert (record.sans[0].name, pool.repair_speed, len(pool.drives)) == ("S2D on OFFICE", RepairSpeed.HIGH, 16)
    assert [(one.is_cache, one.media.value) for one in pool.drives[:4]] == [(True, "NVMe"), *[(False, "HDD")] * 3]
    assert [(one.key, one.serial) for one in pool.drives if one.state is not DriveState.OK] == [((1, 4), "SN24")]
    volume = pool.volume(record.volumes[0].lun)
    assert volume is not None
    assert (volume.resiliency, volume.mirror_share) == (Resiliency.MIRROR_PARITY, 0.25)
    assert [(one.node, one.drive, one.is_rebuild) for one in volume.repairs] == [(2, 0, False), (1, 4, True)]
    assert sum(one.left_bytes for one in volume.repairs) == 60 * GIB
    assert ("StorageEnclosure.FanError", "A fan has failed.") in [(one.part, one.state) for one in record.gaps.faults]


@pytest.mark.slow
@needs_powershell
def test_values_of_recent_releases_are_collected(tmp_path: Path) -> None:
    path = tmp_path / "recent.json"
    command = f". '{MOCKS}'; & '{COLLECTOR}' -Cluster OFFICE -OutFile '{path}' -SampleSeconds 0 -WithoutHistory"
    assert run(command, OFFICE_RECENT="yes").stderr == ""
    inventory = json.loads(path.read_bytes())
    assert without_a_row(inventory) == set()
    assert inventory["sharedVolumes"][0]["SharedVolumeInfo"][0]["Partition"]["FileSystem"] == "CSVFS"
    record = read_inventory(path).record
    web = next(vm for vm in record.vms if vm.name == "WEB01")
    assert record.volumes[0].file_system is FileSystem.REFS
    assert record.nodes[0].migration_networks == (0,)
    assert [rule.is_soft for rule in record.affinity.rules] == [False, True]
    assert vms_with(Cluster(record), BadState.ROLE_LOCKED) == {web.id}
    assert web.reported.silent_services == (IntegrationService.BACKUP,)


@pytest.mark.slow
@needs_powershell
def test_boot_orders_are_collected_without_the_paths_of_loaders(tmp_path: Path) -> None:
    path = tmp_path / "boot.json"
    options = f"-Cluster OFFICE -OutFile '{path}' -SampleSeconds 0 -WithoutHistory"
    assert run(f". '{MOCKS}'; & '{COLLECTOR}' {options}").stderr == ""
    text = path.read_text(encoding="utf-8-sig")
    expected = {1: ["IDE", "CD", "LegacyNetworkAdapter", "Floppy"], 2: ["Network", "File", "DvdDrive", "HardDiskDrive"]}
    vms = [vm for vm in json.loads(text)["vms"] if vm["ComputerName"] != "HV2"]  # That lacks the Hyper-V module.
    assert [vm["BootOrder"] for vm in vms] == [expected[vm["Generation"]] for vm in vms] != []
    assert "secret.efi" not in text


@pytest.mark.slow
@needs_powershell
@pytest.mark.parametrize(
    ("answer", "state"),
    [
        ("'RunFailed', @{ RunId = 1 }", UpdateRun.FAILED),
        ("@{ RunId = 1 }", UpdateRun.RUNNING),
        ("throw 'No answer.'", None),
    ],
)
def test_followed_cluster_is_asked_for_its_update_run(tmp_path: Path, answer: str, state: UpdateRun | None) -> None:
    path = tmp_path / "updated.json"
    mock = f"function global:ClusterAwareUpdating\\Get-CauRun {{ {answer} }}"
    options = f"-Cluster OFFICE -OutFile '{path}' -SampleSeconds 0 -WithoutHistory -InParts"
    assert run(f". '{MOCKS}'; {mock}; & '{COLLECTOR}' {options}").stderr == ""
    assert read_inventory(path).record.gaps.update_run is state


@pytest.mark.slow
@needs_powershell
def test_dormant_faults_of_a_node_are_collected(tmp_path: Path) -> None:
    path = tmp_path / "neglected.json"
    command = f". '{MOCKS}'; & '{COLLECTOR}' -Cluster OFFICE -OutFile '{path}' -SampleSeconds 0"
    # Windows can't build the texts of its events either, which must not cost a log.
    assert run(command, OFFICE_NEGLECTED="yes", OFFICE_TEXTLESS="yes").stderr == ""
    inventory = json.loads(path.read_bytes())
    assert (without_a_row(inventory), len(inventory["problems"])) == (set(), 6)
    assert [host["ClockOffsetSeconds"] for host in inventory["hosts"]] == pytest.approx([420, 0, 0], abs=30)
    events = [(event["Id"], event.get("Code"), event.get("VmId")) for event in inventory["errorLogs"][0]["Events"]]
    assert events == [(5120, "c0130021", None), (21024, None, "A1B2C3D4-0001-4000-8000-000000000001")]
    record = read_inventory(path).record
    system, management = (excerpt for excerpt in record.readings.logs() if excerpt.events)
    logged = {event.number: (event.fields, event.message) for event in system.events}
    assert (system.node, logged) == ("HV1", {1135: (("HV3",), "HV3 was removed."), 5120: (("0xc0130021",), "")})
    assert [event.number for event in management.events] == [21024]
    assert (system.until_ms - system.from_ms, system.clock_ahead_ms) == pytest.approx(
        (7 * 86_400_000, 420_000), abs=30_000
    )
    assert [node.paths_per_lun for node in record.nodes] == [(1,), (), (), (4,)]
    faults = (*record.gaps.faults, *system_drive_faults(Cluster(record)))
    assert {(fault.kind.value, fault.name, fault.part) for fault in faults if fault.vm is None} == {
        *((kind, "HV1", "") for kind in ("restart pending", "clock", "system drive full", "iscsi not persistent")),
        ("service not automatic", "HV1", "MSiSCSI"),
        ("adapter down", "HV1", "Port 2"),
        ("volume not connected", "HV1", "Volume1"),
        ("name sign in", "", "OFFICE"),
    }


@pytest.mark.slow
@needs_powershell
def test_switch_omits_the_messages_of_events(tmp_path: Path) -> None:
    path = tmp_path / "without.json"
    command = f". '{MOCKS}'; & '{COLLECTOR}' -Cluster OFFICE -OutFile '{path}' -SampleSeconds 0 -WithoutMessages"
    assert run(command, OFFICE_NEGLECTED="yes").stderr == ""
    events = [event for log in json.loads(path.read_bytes())["incidentLogs"] for event in log["Events"]]
    assert [(event["Id"], "Message" in event) for event in events] == [(1135, False)]


@pytest.mark.slow
@needs_powershell
def test_2012_r2_nodes_are_queried_with_the_matching_module(tmp_path: Path) -> None:
    """With real modules on the path, each node is queried in a separate session."""
    module(tmp_path / "FailoverClusters", "Get-Cluster*")
    module(tmp_path / "Wmi" / "1.0", "Get-WmiObject", "1.0")
    # No mock answers for a share in another session, so nothing may be stored on one.
    lacks = "Remove-Item Function:Get-VM*Gpu, Function:Get-VM*Device; $env:OFFICE_WITHOUT_SHARES = 'yes'"
    module(tmp_path / "Hyper-V" / "1.1", "Get-V*", "1.1", lacks)
    refuses = "function Get-VM { throw 'This version of the module can not manage the server.' }"
    module(tmp_path / "Hyper-V" / "2.0.0.0", "Get-V*", "2.0.0.0", refuses)
    command = f"& '{COLLECTOR}' -Cluster OFFICE -OutFile '{tmp_path}/old.json' -AtOnce 2 {QUICK}; exit $LASTEXITCODE"
    ended = run(command, PSModulePath=str(tmp_path), OFFICE_WINDOWS="6.3.9600")
    assert (ended.returncode, ended.stderr) == (0, "")
    found: Any = json.loads((tmp_path / "old.json").read_text(encoding="utf-8"))
    assert [vm["Name"] for vm in found["vms"]] == ["WEB01", "OLD01"]
    assert [host["ComputerName"] for host in found["hosts"]] == ["HV1", "HV2", "HV4"]
    assert [problem["where"] for problem in found["problems"]][2:] == ["HV4: Hyper-V module", "HV4: VMs"]
    assert "DismountedDevices" not in found["hosts"][0]


@pytest.mark.slow
@needs_powershell
@pytest.mark.parametrize(
    ("cluster", "code", "sentence"),
    [
        ("NOWHERE", 4, "The cluster NOWHERE was not found. Check the name, or specify one of its nodes."),
        ("SECRET", 5, "The cluster SECRET denied access. Sign in with an account that is a local administrator"),
    ],
)
def test_collector_exits_with_a_clear_error_without_access(
    cluster: str, code: int, sentence: str, tmp_path: Path
) -> None:
    ended = collect(cluster, tmp_path / "nothing.json")
    assert ended.returncode == code
    assert sentence in ended.stderr
    assert not (tmp_path / "nothing.json").exists()


@pytest.mark.slow
@needs_powershell
def test_constrained_language_is_named_here_and_on_a_node(tmp_path: Path) -> None:
    refuses = "if ($ScriptBlock -match 'LanguageMode') { 'ConstrainedLanguage' } else { throw 'Nur Kerntypen.' }"
    ended = run(
        f". '{MOCKS}'; function Invoke-Command($ComputerName, $ScriptBlock, $ArgumentList) {{ {refuses} }}\n"
        f"& '{COLLECTOR}' -OutFile '{tmp_path}/office.json' -SampleSeconds 0\n"
        f"$ExecutionContext.SessionState.LanguageMode = 'ConstrainedLanguage'; & '{COLLECTOR}'; exit $LASTEXITCODE"
    )
    assert (ended.returncode, "Nothing was collected: application control" in ended.stdout) == (7, True), ended
    problems = {
        problem["where"]: problem for problem in json.loads((tmp_path / "office.json").read_bytes())["problems"]
    }
    assert "constrained language" in problems["HV1: event log"]["message"]
    assert problems["HV1: event log"]["remedy"].startswith("Have the policy of HV1 allow the collector")


@pytest.mark.slow
@needs_powershell
def test_properties_of_2022_are_not_asked_of_2019(tmp_path: Path) -> None:
    path = tmp_path / "older.json"
    newer_tools = (
        "function Add-Failing($Object, $Name) { "
        "$Object | Add-Member ScriptProperty $Name { throw 'Fehlt.' } -PassThru }; "
        "function Get-Cluster { "
        "Add-Failing (New-Answer @{ Name = 'OFFICE'; ClusterFunctionalLevel = 10 }) MaximumParallelMigrations }; "
        "function Get-VMProcessor($VM) { "
        "New-Part $VM @{ Count = 4 } | ForEach-Object { Add-Failing $_ CompatibilityForMigrationMode } }"
    )
    collecting = f"& '{COLLECTOR}' -Cluster OFFICE -OutFile '{path}' -SampleSeconds 0 -WithoutHistory"
    assert run(f". '{MOCKS}'; {newer_tools}; {collecting}").stderr == ""
    inventory = json.loads(path.read_bytes())
    assert [problem for problem in inventory["problems"] if problem["where"].startswith("property")] == []
    assert "MaximumParallelMigrations" not in inventory["cluster"]
    assert inventory["vms"][0]["Processor"] == {"Count": 4}
