"""GPUs and other devices of nodes, as the collector finds them."""

import json
from pathlib import Path
from typing import Any

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import DeviceKind, HostDevice
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.imported import ImportedInventory
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.requests.checks.migration.host_rules import gpu_problems
from tests.harness.inventories.written_inventory import write_inventory

A2, DISK = "VEN_10DE&DEV_25B6", "VEN_144D&DEV_A820"


def device(model: str, place: int, code: str = "") -> dict[str, str]:
    found = {"InstanceID": f"PCIP\\{model}&SUBSYS_1\\4&{place}", "LocationPath": f"PCIROOT(0)#PCI({place:04})"}
    return found | ({"ClassCode": code} if code else {})


def partitioned(parts: int, name: str | None = "NVIDIA A2") -> dict[str, Any]:
    return {"Name": f"\\\\?\\PCI#{A2}#4&1#{{0}}", "PartitionCount": parts, "VideoController": name}


def cluster(tmp_path: Path, hosts: list[dict[str, Any]], vm: dict[str, Any], windows: str = "10.0.26100") -> Path:
    """A cluster with these hosts and a VM on the first one."""
    named = [
        {"ComputerName": f"N{row}", "OperatingSystem": {"Version": windows}, **host} for row, host in enumerate(hosts)
    ]
    value = {
        "format": "hvgui-inventory",
        "version": 1,
        "cluster": {"Name": "C"},
        "nodes": [{"Name": f"N{row}", "State": 0} for row in range(len(hosts))],
        "hosts": named,
        "vms": [{"ComputerName": "N0", "Name": "VM", "Id": "a1b2c3d4-0001-4000-8000-000000000001", "State": 3, **vm}],
    }
    path = tmp_path / "gpus.json"
    path.write_text(json.dumps(value), encoding="utf-8")
    return path


def gpus(imported: ImportedInventory) -> list[tuple[int, str, int]]:
    return [(node.gpu_count, node.gpu_name, node.gpu_partitions) for node in imported.record.nodes]


def assigned_gpus(*devices: dict[str, str], parts: int = 0) -> dict[str, Any]:
    return {"AssignedDevices": list(devices), "AssignableDevices": len(devices), "GpuPartitions": parts}


WHOLE = {"DismountedDevices": [device(A2, 1), device(A2, 2), device(DISK, 3)], "PartitionableGpus": []}
PARTED = {"DismountedDevices": [], "PartitionableGpus": [partitioned(4), partitioned(8)]}
BOTH = {"DismountedDevices": [device(A2, 1)], "PartitionableGpus": [partitioned(4)]}


@pytest.mark.parametrize(
    ("host", "vm", "windows", "expected"),
    [
        (WHOLE, assigned_gpus(), "10.0.26100", (2, "NVIDIA GPU", 0)),
        (WHOLE, assigned_gpus(device(A2, 2)), "10.0.17763", (2, "NVIDIA GPU", 0)),
        (WHOLE, assigned_gpus(device(A2, 4)), "10.0.17763", (3, "NVIDIA GPU", 0)),
        (
            {"DismountedDevices": device("VEN_8086&DEV_1", 1, "0380")},
            assigned_gpus(),
            "10.0.26100",
            (1, "Intel GPU", 0),
        ),
        (PARTED, assigned_gpus(), "10.0.26100", (2, "NVIDIA A2", 4)),
        # Up to 2022 clustered VMs get no partitions, so that it doesn't matter how many there could be.
        (PARTED, assigned_gpus(), "10.0.20348", (0, "", 0)),
        (PARTED, assigned_gpus(parts=1), "10.0.20348", (2, "NVIDIA A2", 4)),
        (BOTH, assigned_gpus(), "10.0.26100", (1, "NVIDIA GPU", 0)),
        (BOTH, assigned_gpus(parts=1), "10.0.26100", (1, "NVIDIA A2", 4)),
        ({"PartitionableGpus": [partitioned(0)]}, assigned_gpus(), "10.0.26100", (0, "", 0)),
        ({"PartitionableGpus": partitioned(2, None)}, assigned_gpus(), "10.0.26100", (1, "NVIDIA GPU", 2)),
    ],
)
def test_a_node_has_the_gpus_that_its_host_offers(
    host: dict[str, Any], vm: dict[str, Any], windows: str, expected: tuple[int, str, int], tmp_path: Path
) -> None:
    assert gpus(read_inventory(cluster(tmp_path, [host], vm, windows))) == [expected]


def test_unread_node_is_assumed_to_match_the_others(tmp_path: Path) -> None:
    imported = read_inventory(cluster(tmp_path, [WHOLE, {}, {"DismountedDevices": []}], {}))
    assert gpus(imported) == [(2, "NVIDIA GPU", 0), (2, "NVIDIA GPU", 0), (0, "", 0)]
    assert "N1: The node's GPUs couldn't be read. It was assumed to have the same GPUs as another node." in map(
        str, imported.findings
    )


def test_directly_assigned_disk_needs_no_gpu_and_survives_export(tmp_path: Path) -> None:
    path = cluster(tmp_path, [WHOLE, PARTED], assigned_gpus(device(DISK, 3, "0108"), device(A2, 1)))
    record = read_inventory(path).record
    gpu, disk = record.vms[0].devices
    assert (gpu, disk) == (
        HostDevice(DeviceKind.ASSIGNED, "GPU"),
        HostDevice(DeviceKind.ASSIGNED, "Storage controller", is_gpu=False),
    )
    first = Cluster(record)
    assert not list(gpu_problems(first, record.vms[0], NodeId(0)))
    assert [one.code for one in gpu_problems(first, record.vms[0], NodeId(1))] == ["no-gpu"]
    write_inventory(record, tmp_path / "again.json")
    again = read_inventory(tmp_path / "again.json")
    assert (gpus(again), again.record.vms[0].devices) == ([(2, "NVIDIA GPU", 0), (2, "NVIDIA A2", 4)], (gpu, disk))


def test_anonymized_inventory_omits_device_ids(tmp_path: Path) -> None:
    path = cluster(tmp_path, [WHOLE, PARTED], assigned_gpus(device(DISK, 3, "0108")))
    before = read_inventory(path).record
    content, _ = anonymize_inventory(path)
    assert b"SUBSYS" not in content
    path.write_bytes(content)
    after = read_inventory(path)
    assert gpus(after) == [(2, "NVIDIA GPU", 0), (2, "gpu001", 4)]
    assert after.record.vms[0].devices == before.vms[0].devices
