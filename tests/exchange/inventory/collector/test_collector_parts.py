"""The collector for a followed cluster: its parts, single VMs, and how many remote operations they take."""

import json
from collections import Counter
from pathlib import Path

import pytest

from hvgui.exchange.inventory.collector import CollectorOptions, CollectorStep, PartKind
from hvgui.real_cluster.powershell.full_reading_plan import collected_inventory
from tests.harness.inventories.collected_inventories import without_a_row
from tests.harness.inventories.collector_runs import needs_powershell
from tests.harness.real_cluster.counted_cluster import FIRST_VM, CountedCluster

pytestmark = [pytest.mark.slow, needs_powershell]
IN_PARTS = CollectorOptions(0, in_parts=True)


def test_one_vm_of_8000_takes_few_operations(tmp_path: Path) -> None:
    cluster = CountedCluster(tmp_path, 64, 8_000)
    with cluster.as_windows():
        options = CollectorOptions(only_node="HV1", only_vms=(FIRST_VM,))
        read = json.loads(collected_inventory("LARGE", options, lambda _: None))
    assert sum(map(len, cluster.take_operations())) <= 40
    (vm,), (group,), (resource,) = read["vms"], read["groups"], read["resources"]
    assert (vm["Id"], resource["VmId"], group["Name"], read["problems"]) == (FIRST_VM, FIRST_VM, "VM1", [])
    assert (vm["Notes"], vm["IPAddresses"]) == ("File server\n", ["10.1.0.1", "fe80::1"])
    assert vm["NetworkAdapters"][0]["TrunkVlanIds"] == [5, 20, 21, 22]
    assert without_a_row(read) == set()


def test_roles_are_shared_among_sessions_and_nothing_is_asked_twice(tmp_path: Path) -> None:
    cluster, parts = CountedCluster(tmp_path, 2, 40), []
    with cluster.as_windows():
        whole = json.loads(collected_inventory("LARGE", IN_PARTS, lambda step: parts.extend(step.parts)))
    assert [kind for kind, _ in parts] == [PartKind.CLUSTER, PartKind.NODE, PartKind.NODE, PartKind.CONFIGURATION]
    assert (whole["problems"], len(whole["errorLogs"]), len(whole["groups"])) == ([], 2, 40)
    roles = {resource["OwnerGroup"]: resource["VmId"] for resource in whole["resources"]}
    assert roles == {vm["Name"]: vm["Id"] for vm in whole["vms"]}
    sessions = cluster.take_operations()
    assert max(session.count("Get-ClusterOwnerNode") for session in sessions) == 3 * 20
    counts = Counter(operation for session in sessions for operation in session)
    assert (counts["Get-ClusterParameter"], counts["Invoke-Command"]) == (40 + 1, 2 * 2)
    first_and_last = ["Get-VMMemory", "Get-VMSnapshot"]
    assert [name for name in max(sessions, key=len) if name in first_and_last] == first_and_last * 20


def test_node_that_hangs_holds_up_no_other_part(tmp_path: Path) -> None:
    parts = []

    def stop_after_two_parts(step: CollectorStep) -> None:
        parts.extend(json.loads(content) for _, content in step.parts)
        if len(parts) >= 2:
            raise InterruptedError

    with CountedCluster(tmp_path, 2, 2, silent="HV1").as_windows(), pytest.raises(InterruptedError):
        collected_inventory("LARGE", IN_PARTS, stop_after_two_parts)
    assert [([vm["Name"] for vm in part["vms"]], part["problems"]) for part in parts] == [([], []), (["VM2"], [])]
