"""The work of an import and of Health grows no faster than the number of VMs, also on a full or sick cluster."""

from __future__ import annotations

import cProfile
import pstats
from collections import Counter
from collections.abc import Callable
from copy import deepcopy

import pytest

from hvgui.cluster.records.past_readings import Readings
from hvgui.lab.health.check import findings_of
from hvgui.lab.health.evidence import HealthEvidence
from tests.harness.inventories.collected_inventories import GIB, Json
from tests.harness.inventories.dormant_faults import KESSEL, setting, sound
from tests.harness.inventories.fault_product import imported

FEW_VMS = 28
TIMES = 4
_FOLDER = "C:\\ClusterStorage\\Lager\\"

Ailment = Callable[[Json, int], object]
"""Changes a VM, given its number."""


def old_checkpoint(vm: Json, number: int) -> None:
    disk = vm["HardDrives"][0]
    checkpoint = f"c0000000-0001-4000-8000-{number:012}"
    vm["ParentSnapshotId"] = checkpoint
    vm["Checkpoints"] = [
        {"Name": "Old", "Id": checkpoint, "CreationTime": "2026-01-01T10:00:00Z", "HardDrives": [disk]}
    ]
    changes = {"Path": f"{_FOLDER}{number}.avhdx", "VhdType": "Differencing", "FileSize": 20 * GIB}
    vm["HardDrives"] = [disk | changes | {"ParentPath": disk["Path"], "ParentPaths": [disk["Path"]]}]


FAULTS: tuple[Ailment, ...] = (
    lambda vm, _: vm.update(Heartbeat="LostCommunication"),
    lambda vm, _: vm["NetworkAdapters"][0].update(SwitchName="Gone"),
    lambda vm, _: vm["NetworkAdapters"][0].update(MacAddress="00155D000001"),
    lambda vm, number: vm["HardDrives"][0].update(Path=f"D:\\{number}.vhdx"),
    lambda vm, number: vm.update(DvdDrives=[{"Path": f"{_FOLDER}{number}.iso", "Exists": False}]),
    lambda vm, _: vm.update(State="PausedCritical"),
    lambda vm, _: vm.update(ReplicationMode="Primary", ReplicationState="Error"),
)


def inventory_with(count: int, ailment: Ailment) -> Json:
    """Return copies of the first VM on three nodes, on a volume that has 1 GB left and beside an empty one."""
    inventory = sound()
    model = inventory["vms"][0]
    assert model["Id"] == KESSEL
    inventory.update(vms=[], groups=[], resources=[])
    for number in range(count):
        node = f"HV{number % 3 + 1}"
        vm = deepcopy(model) | {
            "Name": f"V{number}",
            "Id": f"a0000000-0001-4000-8000-{number:012}",
            "ComputerName": node,
        }
        vm["HardDrives"] = [vm["HardDrives"][0] | {"Path": f"{_FOLDER}{number}.vhdx", "VhdType": "Dynamic"}]
        vm["HardDrives"][0].update(Size=100 * GIB, FileSize=30 * GIB)
        vm["NetworkAdapters"][0]["MacAddress"] = f"00155E{number:06X}"
        ailment(vm, number)
        inventory["vms"].append(vm)
        role = {"OwnerNode": node, "State": "Online"}
        inventory["groups"].append(role | {"Name": vm["Name"], "GroupType": "VirtualMachine"})
        inventory["resources"].append(role | {"OwnerGroup": vm["Name"], "VmId": vm["Id"]})
    setting("hosts.*.ComputerSystem", TotalPhysicalMemory=count * 32 * GIB)(inventory)
    setting("hosts.*.VMHost", MemoryCapacity=count * 32 * GIB)(inventory)
    setting("hosts.0.Switches.0", SwitchType="Internal")(inventory)
    size_bytes = count * 60 * GIB
    full = inventory["sharedVolumes"][0]
    empty = deepcopy(full) | {"Name": "Cluster Disk 9", "Id": "d0000000-0001-4000-8000-000000000009"}
    empty["SharedVolumeInfo"][0]["FriendlyVolumeName"] = "C:\\ClusterStorage\\Empty"
    for volume, used_bytes in ((full, size_bytes - GIB), (empty, GIB)):
        space = {"Size": size_bytes, "UsedSpace": used_bytes, "FreeSpace": size_bytes - used_bytes}
        volume["SharedVolumeInfo"][0]["Partition"] = space
    inventory["sharedVolumes"] = [full, empty]
    return inventory


def calls_by_function(inventory: Json) -> Counter[str]:
    profile = cProfile.Profile()
    with profile:
        cluster = imported(inventory)
        cluster.put(Readings())
        evidence = HealthEvidence(cluster, is_complete=True)
        evidence.may_simulate = False  # The engine has its own test of scaling.
        findings = findings_of(evidence)
    assert "volume-full" in {finding.kind for finding in findings}
    # By caller, because a built-in function has too many others for one loop to show.
    calls: Counter[str] = Counter()
    for (_, _, name), (*_, callers) in pstats.Stats(profile).stats.items():
        for caller, counts in callers.items():
            calls[f"{caller} calls {name}"] += counts[0]
    return calls


@pytest.mark.thorough
@pytest.mark.parametrize(
    "ailment", [old_checkpoint, lambda vm, number: FAULTS[number % len(FAULTS)](vm, number)], ids=["crowded", "sick"]
)
def test_no_function_is_called_for_each_pair_of_vms(ailment: Ailment) -> None:
    few = calls_by_function(inventory_with(FEW_VMS, ailment))
    many = calls_by_function(inventory_with(TIMES * FEW_VMS, ailment))
    # Quadratic work grows 16 times. Single functions show that long before the sum does.
    frequent = (function for function, calls in many.items() if calls > 5 * TIMES * FEW_VMS)
    assert [function for function in frequent if many[function] > 2 * TIMES * few[function]] == []
