"""Features that a lab doesn't simulate are reported, and localized names are still recognized."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

import hvgui
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import LunUse
from hvgui.cluster.records.vm_settings import IntegrationService
from hvgui.cluster.records.vms import VmState
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.imported import ImportedInventory
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.gui.features.overview.status_items import assess
from hvgui.gui.model.labels.vms import vm_state
from hvgui.lab.health.check import validate
from hvgui.lab.validation.running import ValidationPlan
from hvgui.lab.what_if.analysis import report_of
from hvgui.requests.migration.quick_migration import MoveVm
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.vms.lifecycle import StartVm
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot
from tests.harness.engine.engine_world import NODE1, NODE2, Lab
from tests.harness.runbooks.runbook_labs import ALONE_OFF, OFF, record_of

FOLDER = "C:\\ClusterStorage\\Volume1\\VM1"


def imported(folder: Path, change: Callable[[Any], object]) -> ImportedInventory:
    """The import of an inventory after a change to its JSON."""
    inventory = inventory_of(record_of())
    change(inventory)
    (folder / "office.json").write_text(json.dumps(inventory), encoding="utf-8")
    return read_inventory(folder / "office.json")


def anonymized_import(folder: Path) -> ImportedInventory:
    """The import of that inventory once it has been anonymized."""
    (folder / "shared.json").write_bytes(anonymize_inventory(folder / "office.json")[0])
    return read_inventory(folder / "shared.json")


@pytest.mark.parametrize("has_pool", [True, False])
def test_import_and_every_verdict_say_that_a_pool_is_assumed(has_pool: bool, tmp_path: Path) -> None:
    found = imported(tmp_path, lambda one: one["cluster"].update(S2DEnabled=int(has_pool)))
    cluster = Cluster(found.record)
    requests = (DrainNode(NODE1), PatchNodes(), StopClusterService(NODE1), CrashNode(NODE1), CrashNode(NODE2))
    said = (
        found.findings,
        anonymized_import(tmp_path).findings,
        report_of(cluster, 0, (), 0, None).conclusion,
        assess(cluster, None)[0],
        validate(cluster, ValidationPlan()),
        *(one.check(cluster) for one in requests),
    )
    assert ["6 working SSDs of 3.84 TB per node were assumed" in str(one) for one in said] == [has_pool] * len(said)
    assert ("One SAN" in str(found.findings)) != has_pool


def test_replica_is_marked_and_stays_off(tmp_path: Path) -> None:
    def change(inventory: Any) -> None:
        for vm in inventory["vms"]:
            vm.update(ReplicationMode="Replica", AutomaticStartAction="Start")

    found = imported(tmp_path, change)
    assert [vm_state(vm) for vm in found.record.vms] == ["Running", "Replica", "Running", "Replica"]
    assert [vm.is_replica for vm in anonymized_import(tmp_path).record.vms] == [False, True, False, True]
    lab = Lab(found.record)
    for request in (StartVm(OFF), MoveVm(OFF, NODE1, then_start=True)):
        with pytest.raises(hvgui.RefusedError, match="is a replica"):
            lab.ask(request)
    node = lab.world.cluster.vms[ALONE_OFF].owner
    for restart in (CrashNode(node), PowerOnNode(node)):
        lab.ask(restart)
        lab.until(lab.seconds + 400.0)
    assert lab.world.cluster.nodes[node].is_up
    assert lab.world.cluster.vms[ALONE_OFF].state is VmState.OFF


@pytest.mark.parametrize(
    ("service", "is_known"),
    [
        ({"Name": "Zeitsynchronisierung"}, True),
        ({"Name": "?", "Id": "Microsoft:1\\2497f4de-e9fa-4204-80e4-4b75c46419c0"}, True),
        ({"Name": "Synchronisation date/heure"}, False),
    ],
)
def test_disabled_service_is_known_in_other_languages_or_reported(
    service: dict[str, str], is_known: bool, tmp_path: Path
) -> None:
    found = imported(tmp_path, lambda one: one["vms"][0].update(IntegrationServices=[service | {"Enabled": False}]))
    assert found.record.vms[0].services_off == (IntegrationService.TIME,) * is_known
    assert ("integration service" in str(found.findings)) != is_known


@pytest.mark.parametrize("sign", [{"GroupType": "AvailableStorage"}, {"GroupType": 2}, {"IsCoreGroup": True}])
def test_available_storage_is_known_by_its_type(sign: dict[str, Any], tmp_path: Path) -> None:
    def change(inventory: Any) -> None:
        inventory["groups"].append({"Name": "Verfügbarer Speicher", "GroupType": "Unknown"} | sign)
        inventory["disks"] = [{"Name": "Disk 9", "OwnerGroup": "Verfügbarer Speicher", "OwnerNode": "NODE1"}]

    assert imported(tmp_path, change).record.luns[-1].use is LunUse.AVAILABLE


def _checkpoint(number: int, parent: int, file: str) -> dict[str, Any]:
    drive = {"Path": f"{FOLDER}\\{file}", "ControllerType": "IDE", "ControllerNumber": 0, "ControllerLocation": 0}
    ids = [f"c0000000-0000-0000-0000-{one:012d}" if one else None for one in (number, parent)]
    return {"Name": f"Day {number}", "Id": ids[0], "ParentSnapshotId": ids[1], "HardDrives": [drive | {"Size": 10**9}]}


@pytest.mark.slow
def test_imported_checkpoints_can_be_applied_and_merged(tmp_path: Path) -> None:
    def change(inventory: Any) -> None:
        now = _checkpoint(3, 2, "system_B.avhdx")
        listed = [_checkpoint(2, 1, "system_A.avhdx"), _checkpoint(1, 0, "system.vhdx"), _checkpoint(7, 7, "x.avhdx")]
        inventory["vms"][OFF].update(Checkpoints=listed, HardDrives=now["HardDrives"])
        inventory["vms"][OFF].update(ParentSnapshotId=now["ParentSnapshotId"])

    found = imported(tmp_path, change)
    assert "don't form a tree" in str(found.findings)
    hidden = anonymized_import(tmp_path).record.vms[OFF]
    assert ([one.parent for one in hidden.snapshots], "Day" in str(hidden)) == ([0, 1], False)
    lab = Lab(found.record)
    for request in (ApplySnapshot(OFF, 1), DeleteSnapshot(OFF, 1, subtree=True)):
        lab.ask(request)
        lab.until_quiet()
    vm = lab.world.cluster.vms[OFF]
    assert (vm.snapshots, [disk.path for disk in vm.disks]) == ((), [f"{FOLDER}\\system.vhdx"])
