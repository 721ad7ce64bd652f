"""What keeps a VM from working is said first and once, and a passing or offline state isn't taken for a lasting one."""

from typing import Any

import pytest

from hvgui.cluster.records.gaps import BadState
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.windows_events import EventProvider
from hvgui.engine.new_world import new_world
from hvgui.lab.forecasts.forecast import forecast
from hvgui.lab.health.check import first_look
from hvgui.requests.vms.lifecycle import StartVm
from tests.lab.incidents.test_one_finding_per_error import IN_USE, Rowan


def set_role(rowan: Rowan, name: str, state: str) -> None:
    for row in (*rowan.inventory["groups"], *rowan.inventory["resources"]):
        if row["Name"] in (name, f"Virtual Machine {name}"):
            row["State"] = state


def stop(rowan: Rowan, name: str, role: str = "Offline", state: str = "Off") -> dict[str, Any]:
    rowan.vms[name].update(State=state, MemoryAssigned=0, MemoryDemand=0, Heartbeat=None)
    set_role(rowan, name, role)
    return rowan.vms[name]


def start_of(cluster: Any, name: str) -> StartVm:
    return StartVm(next(vm.id for vm in cluster.vms.values() if vm.name == name))


@pytest.mark.slow
def test_start_leads_with_its_missing_parent_and_has_no_echo() -> None:
    rowan = Rowan()
    gone = "C:\\ClusterStorage\\Volume3\\gone.vhdx"
    disk = stop(rowan, "WIFI")["HardDrives"][0]
    disk.update(VhdType="Differencing", ParentPath=gone, ParentPaths=[gone], MissingParent=gone)
    cluster = rowan.read()
    brief = forecast(new_world(cluster.record(), 1), start_of(cluster, "WIFI")).brief
    assert brief.code == "chain-broken"
    assert "node failure" not in brief.text


def test_start_of_a_failed_role_has_the_logged_cause_once() -> None:
    rowan = Rowan().log(1, "WIFI", 15130, IN_USE)
    stop(rowan, "WIFI", role="Failed")
    rowan.log(
        1,
        "WIFI",
        1069,
        "Virtual Machine WIFI",
        "WIFI",
        "Virtual Machine",
        names_vm=False,
        provider=EventProvider.CLUSTER,
    )
    cluster = rowan.read()
    (warning,) = start_of(cluster, "WIFI").check(cluster)
    assert warning.code == "start-failed"
    assert "has the file open" in warning.message


@pytest.mark.parametrize(
    ("status", "role", "is_fault"),
    [("MigratingVirtualMachine", "Offline", False), (32774, "Offline", False), ("Ok", "Offline", True)],
)
def test_role_is_offline_for_a_moment_of_each_migration(status: str | int, role: str, is_fault: bool) -> None:
    rowan = Rowan()
    rowan.vms["WIFI"]["OperationalStatus"] = ["Ok", status]
    set_role(rowan, "WIFI", role)
    assert any(fault.kind is BadState.ROLE for fault in rowan.read().gaps.faults) is is_fault


@pytest.mark.parametrize("numbers", [(3,), (1, 3), (1, 2, 3)])
def test_offline_volume_without_a_path_keeps_its_vms(numbers: tuple[int, ...]) -> None:
    rowan = Rowan()
    for number in numbers:
        volume = rowan.inventory["sharedVolumes"][number - 1]
        volume["State"] = "Offline"
        volume["SharedVolumeInfo"][0].update(FriendlyVolumeName="", Partition={})
        for name, vm in rowan.vms.items():
            if f"Volume{number}" in vm["ConfigurationLocation"]:
                stop(rowan, name, state="OffCritical")
    cluster = rowan.read()
    assert [volume.name for volume in cluster.volumes.values()] == ["Volume1", "Volume2", "Volume3"]
    assert tuple(one.id + 1 for one in cluster.volumes.values() if one.state is VolumeState.OFFLINE) == numbers
    assert all(fault.kind is not BadState.VM_WITHOUT_STORAGE for fault in cluster.gaps.faults)


@pytest.mark.parametrize("is_opened", [True, False])
def test_disk_that_cannot_be_opened_may_be_critical(is_opened: bool) -> None:
    rowan = Rowan()
    vm = stop(rowan, "WIFI")
    if not is_opened:
        where = f"{vm['ComputerName']}: {vm['HardDrives'][0]['Path']}"
        problem = {"where": where, "message": "Nein.", "errorId": "OperationFailed", "exists": True}
        rowan.inventory["problems"].append(problem)
    report = first_look(rowan.read())
    assert (report.is_critical, report.may_be_critical) == (False, not is_opened)
