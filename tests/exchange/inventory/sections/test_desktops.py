"""Windows 10 and 11 aren't servers: their VM versions, their free memory, and their automatic checkpoints."""

import json
from pathlib import Path
from typing import Any

import pytest

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import BadState
from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.exchange.recording.live_readings import LightReading, MeasuredLoads, NodeReading
from hvgui.lab.health.check import first_look
from hvgui.lab.importing.polled_memory import with_polled_memory
from hvgui.requests.core.problems import NOT_READ
from hvgui.requests.vms.lifecycle import StartVm
from tests.harness.inventories.one_host import desktop, host_file, host_record, server

Json = dict[str, Any]


def codes_of_start(record: ClusterRecord) -> list[str]:
    (vm,) = [vm for vm in record.vms if vm.name == "TEST1"]
    return [problem.code for problem in StartVm(vm.id).check(Cluster(record))]


def copies_of(inventory: Json, folder: Path) -> list[ClusterRecord]:
    """Return its record, and those of its exported and its anonymized copy."""
    record = host_record(inventory)
    anonymous, _ = anonymize_inventory(host_file(folder, inventory))
    return [record, host_record(inventory_of(record)), host_record(json.loads(anonymous))]


@pytest.mark.parametrize(
    ("build", "product", "newest"),
    [(19045, "Windows 10", 9.2), (22000, "Windows 11", 10.0), (22631, "Windows 11", 11.0), (26200, "Windows 11", 12.0)],
)
def test_desktop_runs_the_versions_of_its_build(build: int, product: str, newest: float, tmp_path: Path) -> None:
    records = copies_of(desktop(build, str(newest)), tmp_path)
    assert {(record.profile.product, record.profile.vm_version) for record in records} == {(product, newest)}
    assert codes_of_start(records[0]) == []
    assert "vm-version" in codes_of_start(host_record(desktop(build, str(newest + 1))))


def test_desktop_of_an_unknown_build_runs_its_own_vms() -> None:
    assert codes_of_start(host_record(desktop(28000, "13.0"))) == []


def test_desktop_is_known_by_its_name_if_the_registry_was_not_read() -> None:
    inventory = desktop()
    inventory["hosts"][0]["OperatingSystem"]["InstallationType"] = None
    assert host_record(inventory).profile.is_desktop
    assert host_record(server()).profile.product == "Windows Server 2022"


def test_free_memory_of_a_desktop_is_unknown_until_it_is_measured() -> None:
    unmeasured = host_record(desktop() | {"samples": []})
    assert codes_of_start(unmeasured) == [NOT_READ]
    assert codes_of_start(host_record(inventory_of(unmeasured))) == [NOT_READ]
    # A poll measures it, even if it happens to find what the formula gives.
    loads = MeasuredLoads.unknown(1, 0)
    loads.node_free_bytes[0] = Cluster(unmeasured).free_bytes_on(unmeasured.nodes[0].id) - MIB
    reading = LightReading(0, (NodeReading("DESK1"),), (), loads)
    assert codes_of_start(with_polled_memory(unmeasured, reading)) == []
    assert codes_of_start(host_record(server() | {"samples": []})) == []


@pytest.mark.slow(but=["Off-*"])
@pytest.mark.parametrize(
    ("state", "is_automatic", "grown_gib", "is_finding"),
    [("Running", True, 2, False), ("Running", False, 2, True), ("Running", True, 110, True), ("Off", True, 2, True)],
)
def test_age_of_an_automatic_checkpoint_only_counts_if_no_shutdown_will_merge_it(
    state: str, is_automatic: bool, grown_gib: int, is_finding: bool, tmp_path: Path
) -> None:
    inventory = desktop()
    vm = inventory["vms"][1]
    (base,) = vm["HardDrives"]
    guid = "0e0e0e0e-1111-4222-8333-000000000001"
    checkpoint = {"Name": "Eins", "Id": guid, "CreationTime": "2026-06-01T08:00:00Z", "HardDrives": [base]}
    top = {"Path": base["Path"].replace(".vhdx", f"_{guid}.avhdx"), "ParentPath": base["Path"]}
    vm["Checkpoints"] = [checkpoint | {"IsAutomaticCheckpoint": is_automatic}]
    vm["HardDrives"] = [base | top | {"VhdType": "Differencing", "FileSize": grown_gib * GIB}]
    vm["ParentSnapshotId"] = guid
    vm["State"] = state
    for record in copies_of(inventory, tmp_path):
        kinds = [finding.kind for finding in first_look(Cluster(record)).findings]
        assert ("old-checkpoint" in kinds) is is_finding


@pytest.mark.parametrize("setting", [True, False, None])
def test_setting_of_automatic_checkpoints_is_kept_and_never_assumed(setting: bool | None, tmp_path: Path) -> None:
    inventory = desktop()
    if setting is not None:
        inventory["vms"][1]["AutomaticCheckpointsEnabled"] = setting
    assert [record.vms[1].automatic_checkpoints for record in copies_of(inventory, tmp_path)] == [setting] * 3


@pytest.mark.parametrize("unlisted_gib", [0, 8])
@pytest.mark.parametrize("inventory_of_host", [desktop, server])
def test_no_more_memory_is_free_than_windows_has_reported(inventory_of_host: Any, unlisted_gib: int) -> None:
    inventory = inventory_of_host()
    sample = inventory["samples"][0]
    sample["AvailableMemory"] = 10 * GIB
    sample["AssignedMemory"] = sum(vm["MemoryAssigned"] for vm in inventory["vms"]) + unlisted_gib * GIB
    record = host_record(inventory)
    for copy in (record, host_record(inventory_of(record))):
        assert Cluster(copy).free_bytes_on(copy.nodes[0].id) == 10 * GIB


@pytest.mark.parametrize(
    ("switches", "failed_query", "is_found"),
    [([], "", True), ([], "Get-VMSwitch", False), ([], "Hyper-V module", False), (None, "", False)],
)
def test_vm_without_its_switch_is_found_if_the_host_has_none_left(
    switches: list[Json] | None, failed_query: str, is_found: bool
) -> None:
    inventory = desktop()
    inventory["hosts"][0]["Switches"] = switches
    if failed_query:
        inventory["problems"].append({"where": f"DESK1: {failed_query}", "message": "It timed out."})
    record = host_record(inventory)
    cluster = Cluster(record)
    assert any(fault.kind is BadState.SWITCH_UNKNOWN for fault in record.gaps.faults) is is_found
    start = StartVm(next(vm.id for vm in record.vms if vm.name == "TEST1"))
    assert not start.refusals(cluster)
    assert any("Default Switch" in problem.message for problem in start.check(cluster)) is is_found


@pytest.mark.slow
def test_copy_on_a_host_is_not_said_to_join_a_cluster(tmp_path: Path) -> None:
    lab = Lab.inventory(host_file(tmp_path))
    lab.ask("clone-vm", vm="TEST1", name="COPY")
    lab.run_until_idle()
    assert any("COPY was added to the host" in event.message for event in lab.events)
