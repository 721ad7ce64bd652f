"""The work of an import and of Health grows no faster than the number of VMs, also on a full or sick cluster."""

import sys
from collections import Counter
from collections.abc import Callable
from copy import deepcopy
from types import FrameType

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_readings import Readings
from hvgui.cluster.records.vm_settings import Scheduling
from hvgui.lab.health.check import findings_of
from hvgui.lab.health.evidence import HealthEvidence
from tests.harness.inventories.collected_inventories import GIB, Json
from tests.harness.inventories.dormant_faults import KESSEL, setting, sound
from tests.harness.inventories.fault_product import imported

pytestmark = pytest.mark.slow

FEW_VMS = 42
TIMES = 4
_LISTS_OF_NODES = (Cluster.vms_on.__code__, Cluster.tasks_on.__code__, Cluster.vms_on_volume.__code__)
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


def some_fault(vm: Json, number: int) -> None:
    FAULTS[number % len(FAULTS)](vm, number)


def no_fault(_vm: Json, _number: int) -> None:
    """Leave the VM as it is."""


def _lower_limits(cluster: Cluster, **limits: int) -> None:
    cluster.put(replace(cluster.profile, limits=replace(cluster.profile.limits, **limits)))


# A real node is full at thousands of processors. Each of these leaves room for half of a failed node's VMs.


def few_vcpus_left(cluster: Cluster) -> None:
    _lower_limits(cluster, vcpus_per_node=sum(vm.vcpus for vm in cluster.vms.values()) * 5 // 12)


def few_places_left(cluster: Cluster) -> None:
    _lower_limits(cluster, running_vms_per_node=len(cluster.vms) * 5 // 12)


def few_reserves_left(cluster: Cluster) -> None:
    count = len(cluster.vms)
    for node in list(cluster.nodes.values()):
        cluster.put(replace(node, processor=replace(node.processor, sockets=count // FEW_VMS)))
    percent = 100 * cluster.logical_processors_of(node.id) * 12 // (5 * count)
    for vm in list(cluster.vms.values()):
        cluster.put(replace(vm, vcpus=1, scheduling=Scheduling(reserve_percent=percent)))


def apart_in_pairs(cluster: Cluster) -> None:
    for vm in list(cluster.vms.values()):
        cluster.put(replace(vm, anti_affinity=(f"Pair {vm.id // 2}",)))


def work_by_function(action: Callable[[], object]) -> Counter[str]:
    """Return how many lines each function runs, so that a loop counts even if it calls nothing.

    A function that gets a list of VMs or tasks from the cluster is charged its length.
    """
    work: Counter[object] = Counter()

    def count(frame: FrameType, event: str, result: object) -> Callable[..., object]:
        work[frame.f_code] += 1
        if event == "return" and frame.f_code in _LISTS_OF_NODES:
            work[frame.f_back.f_code] += len(result)
        return count

    before = sys.gettrace()
    sys.settrace(count)
    try:
        action()
    finally:
        sys.settrace(before)
    return Counter({f"{code.co_qualname} ({code.co_filename}:{code.co_firstlineno})": work[code] for code in work})


def work_of_health(count: int, ailment: Ailment, tighten: Callable[[Cluster], None] | None) -> Counter[str]:
    inventory = inventory_with(count, ailment)

    def import_and_check() -> None:
        cluster = imported(inventory)
        cluster.put(Readings())
        if tighten is not None:
            tighten(cluster)
        evidence = HealthEvidence(cluster, is_complete=True)
        assert "volume-full" in {finding.kind for finding in findings_of(evidence)}
        if tighten in (few_vcpus_left, few_places_left, few_reserves_left):
            assert all(loss.offline and loss.restarts for loss in evidence.losses.values())

    return work_by_function(import_and_check)


@pytest.mark.parametrize(
    ("ailment", "tighten"),
    [
        (old_checkpoint, None),
        (some_fault, apart_in_pairs),
        (no_fault, few_vcpus_left),
        (no_fault, few_places_left),
        (no_fault, few_reserves_left),
    ],
)
def test_no_function_works_for_each_pair_of_vms(ailment: Ailment, tighten: Callable[[Cluster], None] | None) -> None:
    few = work_of_health(FEW_VMS, ailment, tighten)
    many = work_of_health(TIMES * FEW_VMS, ailment, tighten)
    # Quadratic work grows 16 times. Single functions show that long before the sum does.
    busy = {function: (few[function], work) for function, work in many.items() if work > 20 * TIMES * FEW_VMS}
    assert {function: work for function, work in busy.items() if work[1] > 2 * TIMES * work[0]} == {}
