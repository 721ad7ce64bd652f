"""Runbooks for Storage Spaces Direct, on the mock cluster: new volumes, repair speed and maintenance."""

from typing import Any

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage_pool import RepairSpeed, Resiliency
from hvgui.cluster.values.units import TIB
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.storage.pool import (
    CreateVolume,
    DisableStorageMaintenance,
    EnableStorageMaintenance,
    SetRepairSpeed,
)
from tests.harness.engine.engine_world import NODE1, NODE2
from tests.harness.engine.pool_labs import pool_record
from tests.harness.powershell.checker import check_powershell
from tests.harness.powershell.mock_cluster import MockCluster, Run
from tests.harness.runbooks.runbook_labs import Rehearsed, rehearsed

ONE_NODE = ["Suspend-ClusterNode", "Restart-Computer", "Resume-ClusterNode"]
NAME = "Anna's $data"


def start(real: MockCluster, found: Rehearsed, first: str = "", **quirks: Any) -> Run:
    """Run the script against a cluster with another name, which no command may bypass."""
    real.begin(found.before, found.script, found.profile, **quirks)
    real.do(f"$global:RunsOn = 'PC'; $Real.cluster.Name = 'TEST'; {first}")
    return real.run(Cluster="TEST")


def layout(disk: Any) -> list[tuple[Any, ...]]:
    keys = ("ResiliencySettingName", "NumberOfDataCopies", "PhysicalDiskRedundancy", "Size")
    return [tuple(part[key] for key in keys) for part in disk["tiers"] or [disk]]


@pytest.fixture(scope="module")
def night() -> Rehearsed:
    """Two nodes are restarted: steps 1 to 3 and 4 to 6."""
    return rehearsed(pool_record(3, vms=3), PatchNodes((NODE1, NODE2), offline_seconds=1.0))


@pytest.mark.slow
@pytest.mark.parametrize("resiliency", Resiliency)
def test_volume_is_created_as_in_the_lab(resiliency: Resiliency, real: MockCluster) -> None:
    record = pool_record(2 if resiliency.is_nested else 4, resiliency)
    request = CreateVolume(NAME, TIB, resiliency, 0.25)
    check_powershell(request.statements(Cluster(record)), "2025")
    found = rehearsed(record, request)
    run = start(real, found)
    assert (run.code, real.state()["harm"]) == (0, []), run.said
    made = real.state()["pool"]["virtualDisks"][-1]
    assert (made["FriendlyName"], layout(made)) == (NAME, layout(found.after["pool"]["virtualDisks"][-1]))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("first", "commands", "sentence"),
    [
        ("$Real.pool.virtualDisks[0].FriendlyName = 'New'", [], "virtual disks named New is '1', not '0'"),
        (
            "$Real.pool.templates += @{ FriendlyName = 'MirrorOnSSD'; ResiliencySettingName = 'Mirror'; "
            "NumberOfDataCopies = 2 }",
            ["New-StorageTier", "New-Volume"],
            "The resiliency of New is 'Mirror with 2 copies, Parity",
        ),
    ],
    ids=["name is taken", "template is weaker"],
)
def test_volume_that_would_differ_stops_the_script(
    first: str, commands: list[str], sentence: str, real: MockCluster
) -> None:
    run = start(real, rehearsed(pool_record(), CreateVolume("New", TIB, Resiliency.MIRROR_PARITY)), first)
    assert (run.code, run.commands) == (1, commands)
    assert sentence in run.said


@pytest.mark.slow
@pytest.mark.parametrize(
    ("request_", "given"),
    [
        (CreateVolume("New", TIB), ()),
        (SetRepairSpeed(RepairSpeed.HIGH), ()),
        (EnableStorageMaintenance(NODE1), ()),
        (DisableStorageMaintenance(NODE1), (EnableStorageMaintenance(NODE1),)),
    ],
    ids=lambda one: type(one).__name__,
)
def test_step_does_what_the_lab_did_and_notices_a_command_without_effect(
    request_: Request, given: tuple[Request, ...], real: MockCluster
) -> None:
    found = rehearsed(pool_record(), request_, given=given)
    run = start(real, found)
    assert (run.code, real.state()["harm"]) == (0, []), run.said
    pool = real.state()["pool"]
    for key in ("VirtualDiskRepairQueueDepth", "inMaintenance", "virtualDisks"):
        assert pool[key] == found.after["pool"][key]
    (command,) = run.commands
    assert start(real, found, ignores=command).code == 1


@pytest.mark.slow
def test_maintenance_waits_for_each_repair(night: Rehearsed, real: MockCluster) -> None:
    check_powershell(PatchNodes().statements(night.cluster), "2025")
    run = start(real, night, repairs=2)
    state = real.state()
    assert (run.code, run.commands, state["harm"]) == (0, ONE_NODE * 2, []), run.said
    assert run.said.count("Waiting: The storage job Repair is Running.") == 2
    assert (state["repairing"], state["pool"]["inMaintenance"]) == (0, [])


def test_failed_drive_keeps_the_first_node_in_the_cluster(night: Rehearsed, real: MockCluster) -> None:
    run = start(real, night, "$Real.pool.drives[-1].status = 'Lost Communication'")
    assert (run.code, run.commands) == (1, [])
    assert "Preflight failed (Pool): The drive 2/6 is 'Lost Communication'." in run.said


@pytest.mark.slow
def test_drive_that_fails_after_the_drain_prevents_the_restart(night: Rehearsed, real: MockCluster) -> None:
    assert start(real, night, fails="Restart-Computer").commands == ONE_NODE[:2]
    real.do("$Real.quirks.fails = ''; $Real.pool.drives[-1].status = 'Lost Communication'")
    run = real.run(Cluster="TEST", From=2)
    assert (run.code, run.commands) == (1, [])
    assert "the drive 2/6 of another node is 'Lost Communication'" in run.said
