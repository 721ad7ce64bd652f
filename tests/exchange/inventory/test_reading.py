"""Pitfalls of real inventories, one per test: how each appears in the file, and how it is read."""

import json
from pathlib import Path
from typing import Any

import pytest

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage import Controller, DiskKind, LunUse, VolumeState
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.inventory.format import powershell_json
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.inventory.imported import ImportedInventory
from hvgui.exchange.inventory.reading import read_inventory
from tests.harness.files.large_files import resize

DATA = Path(__file__).parents[1] / "data"


def imported(name: str) -> ImportedInventory:
    return read_inventory(DATA / name)


def read(value: Any, folder: Path, encoding: str = "utf-8") -> ImportedInventory:
    path = folder / "inventory.json"
    path.write_bytes(json.dumps(value).encode(encoding))
    return read_inventory(path)


def refusal(content: bytes, folder: Path) -> str:
    path = folder / "inventory.json"
    path.write_bytes(content)
    with pytest.raises(InventoryError) as refused:
        read_inventory(path)
    return str(refused.value)


def named(result: ImportedInventory, name: str) -> VirtualMachine:
    return next(vm for vm in result.record.vms if vm.name == name)


def has_finding(result: ImportedInventory, text: str) -> bool:
    return any(text in str(finding) for finding in result.findings)


def vm_on(node: str, name: str = "VM1", number: int = 1, **more: Any) -> dict[str, Any]:
    guid = f"a1b2c3d4-0001-4000-8000-{number:012d}"
    base = {"ComputerName": node, "Name": name, "Id": guid, "State": 2, "ProcessorCount": 1, "MemoryStartup": GIB}
    return {**base, "MemoryAssigned": GIB, "IsClustered": True, **more}


def cluster_of(*vms: Any, **sections: Any) -> dict[str, Any]:
    base = {"format": "hvgui-inventory", "version": 1, "cluster": {"Name": "C"}, "nodes": [{"Name": "N1", "State": 0}]}
    return {**base, "vms": list(vms), **sections}


# A cluster of Windows Server 2012 R2, enums as numbers


def test_2012_r2_is_detected_by_windows_version_and_numeric_enums_are_read() -> None:
    result = imported("synthetic-2012r2.json")
    record = result.record
    assert (record.name, record.domain, record.profile.name) == ("OFFICE", "office.example", "2012 R2")
    assert [node.state for node in record.nodes] == [NodeState.UP, NodeState.PAUSED]
    assert record.nodes[0].processor.logical == 32
    assert record.nodes[0].processor.vendor == "Intel"
    assert "avx" in record.nodes[0].processor.features
    assert record.nodes[0].live_migrations == 2
    assert [(one.name, one.role, one.has_gateway) for one in record.networks] == [
        ("LAN", NetworkRole.CLUSTER_AND_CLIENT, True),
        ("Heartbeat", NetworkRole.CLUSTER_ONLY, False),
        ("Backup", NetworkRole.NONE, False),
    ]
    assert result.collected is not None
    assert result.collected.year == 2016


def test_single_shared_volume_is_read_without_a_list() -> None:
    (volume,) = imported("synthetic-2012r2.json").record.volumes
    assert (volume.name, volume.coordinator, volume.state) == ("Volume1", 1, VolumeState.REDIRECTED)
    assert volume.size_bytes - volume.used_bytes == 512 * GIB


def test_disks_are_found_on_the_volume_by_folder_and_by_volume_path_and_on_cluster_disks_by_drive_letter() -> None:
    record = imported("synthetic-2012r2.json").record
    file_server, database = record.vms[0], record.vms[1]
    assert [disk.volume for disk in file_server.disks] == [0, 0]
    assert [disk.kind for disk in file_server.disks] == [DiskKind.DYNAMIC, DiskKind.FIXED]
    own = database.disks[1].lun
    assert own is not None
    assert (record.luns[own].name, record.luns[own].use) == ("Cluster Disk 3", LunUse.VM)
    assert database.disks[2].local_node == 1
    assert [lun.name for lun in record.luns if lun.use is LunUse.WITNESS] == ["Cluster Disk 1"]


def test_two_disks_at_the_same_location_are_kept_apart() -> None:
    result = imported("synthetic-2012r2.json")
    places = [(disk.controller, disk.controller_location) for disk in named(result, "SQL01").disks]
    assert places == [(Controller.SCSI, 0), (Controller.SCSI, 1), (Controller.SCSI, 2)]
    assert has_finding(result, "Two disks are attached to SCSI 0:0")


def test_memory_given_in_megabytes_is_detected() -> None:
    result = imported("synthetic-2012r2.json")
    assert named(result, "SQL01").memory.settings.startup_bytes == 16 * GIB
    assert has_finding(result, "MemoryStartup is 16384, which is too small for bytes")


def test_a_vm_listed_on_two_nodes_is_taken_from_its_owner() -> None:
    result = imported("synthetic-2012r2.json")
    (database,) = [vm for vm in result.record.vms if vm.name == "SQL01"]
    assert (database.owner, database.state, database.possible_owners) == (1, VmState.RUNNING, (1,))
    assert has_finding(result, "SQL01 (a1b2c3d4-0001-4000-8000-000000000002) is listed twice")


def test_vms_with_unknown_host_or_only_a_cluster_role_are_kept_and_reported() -> None:
    result = imported("synthetic-2012r2.json")
    assert named(result, "LOST").owner == 0
    assert has_finding(result, "Its host 'HV9' isn't a node of the cluster. HV1 was assumed.")
    ghost = named(result, "GHOST")
    assert (ghost.owner, ghost.state, ghost.priority) == (1, VmState.OFF, Priority.LOW)
    assert has_finding(result, "GHOST: The cluster has a role for this VM, but no node reported the VM")


def test_failed_collector_queries_are_reported() -> None:
    assert has_finding(imported("synthetic-2012r2.json"), "HV2: Get-VMSwitch: The collector couldn't read this")


def test_localized_status_is_ignored_and_notes_keep_their_umlauts() -> None:
    file_server = named(imported("synthetic-2012r2.json"), "FS01")
    assert file_server.state is VmState.RUNNING
    assert file_server.notes == "Dateien für alle"
    assert file_server.processor_compatibility
    assert file_server.priority is Priority.HIGH
    assert file_server.preferred_owners == (0,)


def test_links_have_adapter_speeds_and_disconnected_ones_are_down() -> None:
    links = {link.key: link for link in imported("synthetic-2012r2.json").record.links}
    assert len(links) == 4
    assert links[(0, 0)].bytes_per_second == 1.25e9
    assert links[(0, 1)].bytes_per_second == 1.25e8
    assert not links[(1, 1)].up


# A cluster of Windows Server 2019, enums as names


def test_2019_is_detected_by_functional_level_and_named_enums_are_read() -> None:
    result = imported("synthetic-2019.json")
    record = result.record
    assert record.profile.name == "2019"
    assert [node.state for node in record.nodes] == [NodeState.UP, NodeState.UP, NodeState.DOWN]
    assert record.nodes[2].processor == record.nodes[0].processor
    assert record.nodes[0].processor.vendor == "AMD"
    assert [volume.state for volume in record.volumes[:2]] == [VolumeState.DIRECT, VolumeState.OFFLINE]
    web = named(result, "WEB01")
    settings = web.memory.settings
    assert (settings.dynamic, settings.minimum_bytes, settings.maximum_bytes) == (True, GIB, 8 * GIB)
    assert (settings.buffer_percent, settings.weight, web.assigned_bytes) == (35, 8_000, 3 * GIB)
    assert named(result, "APP01").state is VmState.RUNNING
    assert named(result, "OLD01").memory.settings.startup_bytes == GIB


def test_shares_missing_volumes_pass_through_and_shared_disks_are_reported() -> None:
    result = imported("synthetic-2019.json")
    record = result.record
    web, app, old = named(result, "WEB01"), named(result, "APP01"), named(result, "OLD01")
    assert web.disks[0].kind is DiskKind.DIFFERENCING
    assert [record.volumes[disk.volume].name for disk in web.disks if disk.volume is not None] == [
        "FastTier",
        "sofs-vms",
    ]
    assert web.disks[2].kind is DiskKind.PHYSICAL
    assert (app.disks[1].path, old.disks[0].path) == ("C:\\ClusterStorage\\Gone\\APP01\\shared.vhdx", "")
    for text in (
        "file share \\\\sofs\\vms",
        "ClusterStorage\\Gone, which isn't listed",
        "Disk 5 of WEB01 is a pass-through disk",
    ):
        assert has_finding(result, text)
    assert has_finding(result, "It uses the file C:\\ClusterStorage\\Gone\\APP01\\shared.vhdx of APP01")


def test_duplicate_or_invalid_mac_address_is_dropped() -> None:
    result = imported("synthetic-2019.json")
    assert named(result, "WEB01").adapters[0].mac == "00-15-5D-00-01-01"
    assert named(result, "APP01").adapters[0].mac == ""
    assert named(result, "TEMP").adapters[0].mac == ""
    assert has_finding(result, "not a mac' isn't a valid MAC address and was left out")


def test_node_memory_is_raised_when_vms_use_more_than_is_installed() -> None:
    result = imported("synthetic-2019.json")
    assert result.record.nodes[1].memory_bytes == 32 * GIB
    assert has_finding(result, "N2: Its VMs use 16 GB of memory, but the node has 8 GB. 32 GB was assumed.")


def test_nonclustered_vm_and_starting_vm_are_imported() -> None:
    temporary = named(imported("synthetic-2019.json"), "TEMP")
    assert not temporary.highly_available
    assert temporary.state is VmState.RUNNING
    assert temporary.disks[0].local_node == 0


def test_other_cluster_roles_are_not_vms() -> None:
    assert "SOFS" not in [vm.name for vm in imported("synthetic-2019.json").record.vms]


def test_unknown_sections_and_entries_are_reported() -> None:
    result = imported("synthetic-2019.json")
    assert has_finding(result, "The section 'storagePools' is unknown and was ignored")
    assert has_finding(result, "vms[4]: This isn't an object. It was left out.")


def test_worst_findings_come_first_and_guest_assumption_is_reported_once() -> None:
    findings = imported("synthetic-2019.json").findings
    assert [finding.severity for finding in findings] == sorted((one.severity for one in findings), reverse=True)
    assert sum("how fast guests change their memory" in finding.sentence for finding in findings) == 1
    assert findings[0].severity is Level.ERROR


# A single VM, encodings


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32"])
def test_single_vm_piped_to_a_file_is_read_in_any_encoding(encoding: str, tmp_path: Path) -> None:
    path = tmp_path / "vm.json"
    path.write_bytes((DATA / "synthetic-single-vm.json").read_text(encoding="utf-8").encode(encoding))
    result = read_inventory(path)
    assert [(vm.name, vm.assigned_bytes) for vm in result.record.vms] == [("ALONE", 2 * GIB)]
    assert [node.name for node in result.record.nodes] == ["HOST7"]
    assert has_finding(result, "This is the output of Get-VM, not an inventory")


def test_ansi_file_is_read_with_a_warning(tmp_path: Path) -> None:
    path = tmp_path / "ansi.json"
    path.write_bytes('{"Name": "BÜRO", "State": "Running", "ComputerName": "HÄUSER"}'.encode("cp1252"))
    result = read_inventory(path)
    assert result.record.vms[0].name == "BÜRO"
    assert has_finding(result, "Windows-1252")


@pytest.mark.parametrize("wrap", [lambda vm: vm, lambda vm: [vm], lambda vm: {"value": [vm], "Count": 1}])
def test_single_vm_is_read_however_powershell_wraps_it(wrap: Any, tmp_path: Path) -> None:
    result = read(cluster_of(**{"vms": wrap(vm_on("N1"))}), tmp_path)
    assert [vm.name for vm in result.record.vms] == ["VM1"]


@pytest.mark.parametrize(
    "state", [2, "2", "Running", "running", {"value": 2, "Value": "Running"}, {"Value": "Running", "value": 2}, [2]]
)
def test_a_running_vm_runs_however_its_state_is_written(state: Any, tmp_path: Path) -> None:
    result = read(cluster_of(vm_on("N1", State=state, MemoryAssigned=0)), tmp_path)
    assert result.record.vms[0].state is VmState.RUNNING
    assert result.record.vms[0].assigned_bytes == GIB


@pytest.mark.parametrize(
    ("state", "meant"),
    [
        (3, VmState.OFF),
        (6, VmState.SAVED),
        (32769, VmState.SAVED),
        ("FastSaved", VmState.SAVED),
        (9, VmState.PAUSED),
        (32768, VmState.PAUSED),
        ("RunningCritical", VmState.CRITICAL),
        (32785, VmState.CRITICAL),
        ("Off Critical", VmState.OFF),
    ],
)
def test_module_and_wmi_states_are_read(state: Any, meant: VmState, tmp_path: Path) -> None:
    assert read(cluster_of(vm_on("N1", State=state)), tmp_path).record.vms[0].state is meant


@pytest.mark.parametrize(
    "uptime", ["00:20:00", "00:20:00.5000000", {"Ticks": 12_000_000_000}, {"TotalSeconds": 1200.5, "Ticks": 1}, 1200]
)
def test_short_uptime_does_not_make_a_guest_fresh(uptime: Any, tmp_path: Path) -> None:
    fresh = read(cluster_of(vm_on("N1", Uptime=uptime)), tmp_path).record.vms[0]
    old = read(cluster_of(vm_on("N1", Uptime="40.00:00:00")), tmp_path).record.vms[0]
    assert fresh.memory.cold_zero_share == old.memory.cold_zero_share


def test_busier_guests_write_faster_and_needier_ones_have_larger_working_sets(tmp_path: Path) -> None:
    calm = vm_on("N1", "CALM", 1, CPUUsage=1, MemoryDemand=256 * MIB)
    busy = vm_on("N1", "BUSY", 2, CPUUsage=6, MemoryDemand=900 * MIB)
    record = read(cluster_of(calm, busy), tmp_path).record
    first, second = (vm.memory.regions[0] for vm in record.vms)
    assert second.size_bytes > 3 * first.size_bytes
    assert second.write_bytes_per_second > 10 * first.write_bytes_per_second


def test_nodes_are_matched_with_and_without_their_domain(tmp_path: Path) -> None:
    result = read(cluster_of(vm_on("n1.corp.example")), tmp_path)
    assert result.record.vms[0].owner == 0
    assert not has_finding(result, "is no node")


def test_vms_with_the_same_name_are_kept_apart(tmp_path: Path) -> None:
    result = read(cluster_of(vm_on("N1", "TWIN", 1), vm_on("N1", "TWIN", 2)), tmp_path)
    assert [vm.name for vm in result.record.vms] == ["TWIN", "TWIN"]
    assert has_finding(result, "Several VMs have this name")


def test_release_is_inferred_from_files_without_a_windows_version(tmp_path: Path) -> None:
    old = vm_on("N1", HardDrives=[{"Path": "C:\\ClusterStorage\\Volume1\\a.vhd"}])
    assert read(cluster_of(old), tmp_path).record.profile.name == "2008 R2 SP1"
    new = vm_on("N1", HardDrives=[{"Path": "C:\\ClusterStorage\\Volume1\\a.vhdx"}])
    assert read(cluster_of(new), tmp_path).record.profile.name == "2012 R2"


def host_of_build(node: str, version: str) -> dict[str, Any]:
    return {"ComputerName": node, "OperatingSystem": {"Version": version}}


@pytest.mark.parametrize(
    ("version", "profile"),
    [("6.1.7600", "2008 R2"), ("6.1.7601", "2008 R2 SP1"), ("10.0.20348", "2022"), ("10.0.26100", "2025")],
)
def test_the_version_of_windows_decides_the_profile(version: str, profile: str, tmp_path: Path) -> None:
    assert read(cluster_of(vm_on("N1"), hosts=[host_of_build("N1", version)]), tmp_path).record.profile.name == profile


def test_older_of_two_releases_decides_the_profile(tmp_path: Path) -> None:
    hosts = [host_of_build("N1", "10.0.17763"), host_of_build("N2", "6.3.9600")]
    nodes = [{"Name": "N1", "State": 0}, {"Name": "N2", "State": 0}]
    result = read(cluster_of(vm_on("N1"), hosts=hosts, nodes=nodes), tmp_path)
    assert result.record.profile.name == "2012 R2"
    assert has_finding(result, "different releases of Windows")


def test_sections_named_after_cmdlets_are_read(tmp_path: Path) -> None:
    """Raw Get-VMHost output with nested VMs, and Get-ClusterNode and Get-ClusterSharedVolume under their own names."""
    vm = {key: value for key, value in vm_on("", "INSIDE").items() if key != "ComputerName"}
    result = read(
        {
            "ClusterNodes": {"value": [{"Name": "N1", "State": "Up"}, {"Name": "N2", "State": "Up"}], "Count": 2},
            "VMHosts": [{"Name": "N2", "LogicalProcessorCount": 48, "MemoryCapacity": 96 * GIB, "VMs": vm}],
            "ClusterSharedVolumes": {"Name": "CSV", "FriendlyVolumeName": "C:\\ClusterStorage\\Vol", "OwnerNode": "N2"},
        },
        tmp_path,
    )
    assert [(machine.name, machine.owner) for machine in result.record.vms] == [("INSIDE", 1)]
    assert result.record.nodes[1].processor.logical == 48
    assert [node.memory_bytes for node in result.record.nodes] == [96 * GIB, 96 * GIB]
    assert [volume.name for volume in result.record.volumes] == ["Vol"]
    assert has_finding(result, "The file doesn't specify its format. hvgui-inventory was assumed")


@pytest.mark.parametrize(
    ("settings", "order"),
    [
        ({}, ()),
        ({"MigrationNetworkOrder": "c;a", "MigrationExcludeNetworks": ""}, (2, 0)),
        ({"MigrationNetworkOrder": "c;b;a", "MigrationExcludeNetworks": "B"}, (2, 0)),
        ({"MigrationNetworkOrder": None, "MigrationExcludeNetworks": "a;gone"}, (1, 2)),
    ],
)
def test_chosen_live_migration_networks_are_imported(
    settings: dict[str, Any], order: tuple[int, ...], tmp_path: Path
) -> None:
    networks = [{"Name": name.upper(), "Id": name, "Role": 1 + 2 * (name == "a")} for name in "abc"]
    result = read(cluster_of(vm_on("N1"), cluster={"Name": "C", **settings}, networks=networks), tmp_path)
    assert result.record.vms[0].migration_networks == order
    assert has_finding(result, "Its live migration networks include gone, which isn't listed") == (
        "gone" in str(settings)
    )


def test_2008_r2_cluster_is_read_from_sparse_wmi_data(tmp_path: Path) -> None:
    """Neither IsClustered nor MemoryAssigned nor switches; EnabledState in place of State; GroupType unknown."""
    guid = "a1b2c3d4-0001-4000-8000-000000000001"
    drive = {"Path": "E:\\VM1\\vm1.vhd", "ControllerType": "IDE", "ControllerNumber": 0, "ControllerLocation": 0}
    adapter = {"Name": "Network Adapter", "MacAddress": "00155D000B00", "IsLegacy": False}
    vm = {
        **{"ComputerName": "N1", "Name": "VM1", "Id": guid.upper(), "EnabledState": 2, "Uptime": "3.00:00:00"},
        **{"ProcessorCount": 2, "CompatibilityForMigrationEnabled": True, "MemoryStartup": GIB},
        **{"DynamicMemoryEnabled": True, "MemoryMinimum": GIB, "MemoryMaximum": 4 * GIB},
        **{"Memory": {"Buffer": 20, "Priority": 50}, "HardDrives": [drive], "NetworkAdapters": [adapter]},
    }
    result = read(
        cluster_of(
            vm,
            hosts=[host_of_build("N1", "6.1.7601")],
            groups=[
                {"Name": "VM1", "OwnerNode": "N1", "State": 0},
                {"Name": "Printers", "OwnerNode": "N1", "State": 0},
            ],
            resources=[
                {"Name": "Virtual Machine VM1", "ResourceType": "Virtual Machine", "OwnerGroup": "VM1", "VmId": guid}
            ],
            disks=[
                {"Name": "Cluster Disk 1", "OwnerGroup": "VM1", "OwnerNode": "N1", "Size": 50 * GIB, "Paths": ["E:"]}
            ],
        ),
        tmp_path,
    )
    (machine,) = result.record.vms
    assert result.record.profile.name == "2008 R2 SP1"
    assert (machine.state, machine.assigned_bytes, machine.highly_available) == (VmState.RUNNING, GIB, True)
    assert machine.processor_compatibility
    assert machine.memory.settings.maximum_bytes == 4 * GIB
    assert machine.disks[0].lun == 0
    assert machine.adapters[0].network is None


# Refusals


def test_broken_json_is_refused_with_line_and_column(tmp_path: Path) -> None:
    sentence = refusal(b'{\n "vms": [\n  {"Name": oops}\n ]\n}', tmp_path)
    assert sentence.startswith("inventory.json, line 3, column 12: this isn't valid JSON (")


def test_truncated_file_is_refused_with_its_end_position(tmp_path: Path) -> None:
    assert "line 2, column 7: this isn't valid JSON (it ends" in refusal(b'{"vms":\n [1, 2', tmp_path)


@pytest.mark.parametrize(
    ("content", "why"),
    [
        (b"", "is empty"),
        (b"  \r\n", "is empty"),
        (b"[" * 100_000, "nested too deeply"),
        (b"[]", "not an inventory"),
        (b'"text"', "is a text file"),
        (b'{"rows": [1]}', "not an inventory"),
        (b'{"format": "something-else", "vms": []}', "has the format 'something-else', which isn't an inventory"),
        (b'{"format": "hvgui-inventory", "version": 1, "nodes": [], "vms": []}', "neither nodes nor VMs"),
        (b"\xff\xfea", "damaged near byte"),
        (b"MZ\x90\x00\x03", "is a program"),
    ],
)
def test_file_that_is_not_an_inventory_is_refused(content: bytes, why: str, tmp_path: Path) -> None:
    assert why in refusal(content, tmp_path)


def test_a_two_gigabyte_file_is_refused_without_being_read(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = tmp_path / "huge.json"
    resize(path, 2 * GIB)

    def must_not_open(*_: object, **__: object) -> None:
        raise AssertionError("the file was opened")

    monkeypatch.setattr(Path, "open", must_not_open)
    with pytest.raises(
        InventoryError, match=r"huge\.json wasn't read because it has 2 GB\. The maximum for an inventory is 256 MB"
    ):
        read_inventory(path)


def test_json_that_would_fill_the_memory_is_refused_before_it_is_decoded(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(powershell_json, "MAX_VALUES", 1_000)
    assert "wasn't read because it contains more than 1,000 values, which is too many for an inventory" in refusal(
        b"[" + b"[]," * 1_000 + b"1]", tmp_path
    )


def test_values_of_the_history_have_their_own_limit(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(powershell_json, "MAX_VALUES", 100)
    monkeypatch.setattr(powershell_json, "MAX_HISTORY_VALUES", 1_000)
    vms = [{"Name": 'a \\" b \\', "State": 2}]
    (tmp_path / "week.json").write_text(json.dumps({"vms": vms, "history": [{"Values": "1," * 900}]}))
    assert len(read_inventory(tmp_path / "week.json").record.vms) == 1
    endless = json.dumps({"vms": vms, "history": [{"Values": "1," * 1_001}]})
    assert "more than 1,000 values" in refusal(endless.encode(), tmp_path)


def test_whole_numbers_with_decimals_and_inner_lists_change_nothing(tmp_path: Path) -> None:
    vm = {"Name": "a", "State": 3, "Generation": 2, "DynamicMemoryEnabled": 1, "MemoryStartup": 2**31}
    (tmp_path / "vms.json").write_text(json.dumps({"vms": [vm, vm | {"Name": "b"}]}))
    plain = read_inventory(tmp_path / "vms.json")
    vm = json.loads(json.dumps(vm), parse_int=float)
    (tmp_path / "vms.json").write_text(json.dumps({"vms": [[vm], {"value": [vm | {"Name": "b"}], "Count": 1}]}))
    written = read_inventory(tmp_path / "vms.json")
    assert (written.record.vms, written.findings) == (plain.record.vms, plain.findings)


@pytest.mark.parametrize(
    "listed",
    [
        {"Name": "Before update", "VMName": "a", "State": 3, "MemoryStartup": 2**31, "SnapshotType": 0},
        {"VMName": "a", "VMId": "1", "ControllerType": 1, "Path": "C:\\a.vhdx"},
        {"Name": "Cluster Disk 1", "State": "Online", "ResourceType": "Physical Disk"},
    ],
)
def test_other_objects_are_not_taken_for_vms(listed: dict[str, object], tmp_path: Path) -> None:
    assert "not VMs" in refusal(json.dumps([listed]).encode(), tmp_path)
    (tmp_path / "mixed.json").write_text(json.dumps([listed, {"Name": "b", "VMName": "b", "State": 2}]))
    assert [vm.name for vm in read_inventory(tmp_path / "mixed.json").record.vms] == ["b"]


def test_folder_and_missing_file_are_refused(tmp_path: Path) -> None:
    with pytest.raises(InventoryError, match="is a folder"):
        read_inventory(tmp_path)
    with pytest.raises(InventoryError, match="doesn't exist"):
        read_inventory(tmp_path / "nowhere.json")
    with pytest.raises(InventoryError, match=r"Can't read|doesn't exist"):
        read_inventory(Path("a\0b"))


def test_too_many_nodes_are_refused(tmp_path: Path) -> None:
    nodes = [{"Name": f"N{number}", "State": 0} for number in range(5_000)]
    sentence = refusal(json.dumps(cluster_of(nodes=nodes)).encode(), tmp_path)
    assert sentence == "inventory.json: The inventory contains 5,000 nodes, but the maximum is 4,096."


def test_file_from_a_newer_collector_is_read_as_far_as_possible(tmp_path: Path) -> None:
    result = read({**cluster_of(vm_on("N1")), "version": 7}, tmp_path)
    assert has_finding(result, "The file was written by a newer collector (version 7)")
    assert inconsistencies(result.record) == ()


def test_file_that_grows_after_its_size_was_seen_is_read_up_to_the_maximum(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = tmp_path / "growing.json"
    open_path = Path.open

    def grow_and_open(self, mode):
        with open_path(self, "ab") as file:
            file.write(b", 2, 3]")
        return open_path(self, mode)

    def read_while_it_grows():
        path.write_bytes(b"[1")
        with monkeypatch.context() as patch:
            patch.setattr(Path, "open", grow_and_open)
            return powershell_json._read_bytes(path)

    assert read_while_it_grows() == b"[1, 2, 3]"
    monkeypatch.setattr(powershell_json, "MAX_BYTES", 8)
    with pytest.raises(InventoryError, match="grew"):
        read_while_it_grows()
