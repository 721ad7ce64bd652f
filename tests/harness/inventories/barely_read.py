"""A small cluster of which nearly nothing was read: no speeds, paths, rules, DVD drives or settings."""

import json
import uuid
from pathlib import Path
from typing import Any, NamedTuple

from hvgui.cluster.records.changes import ClusterRecord
from tests.harness.inventories.kept_imports import import_once

GB = 2**30
_NODES = ("HV1", "HV2", "HV3")
_NETWORKS = ("Mgmt", "LM")


class _Vm(NamedTuple):
    name: str
    node: str
    memory_gb: int
    volume: int
    file_gb: int


_VMS = (
    _Vm("DC01", "HV1", 4, 1, 40),
    _Vm("SQL01", "HV1", 48, 2, 500),
    _Vm("APP01", "HV1", 16, 1, 100),
    _Vm("FILE01", "HV1", 8, 2, 400),
    _Vm("ERP01", "HV2", 32, 1, 200),
    _Vm("WEB02", "HV3", 8, 1, 60),
)


def barely_read() -> dict[str, Any]:
    """Return the inventory. The disk of WEB02 has 120 GB, and the size of its file is missing too."""
    vms = [_vm(vm) for vm in _VMS]
    del vms[-1]["HardDrives"][0]["FileSize"]
    return {
        "format": "hvgui-inventory",
        "version": 1,
        "collected": "2026-03-02T10:00:00Z",
        "problems": [],
        "cluster": {"Name": "ACME", "Domain": "acme.test", "ClusterFunctionalLevel": 11, "S2DEnabled": 0},
        "nodes": [{"Name": node, "State": "Up", "NodeWeight": 1, "DynamicWeight": 1} for node in _NODES],
        "hosts": [_host(node) for node in _NODES],
        "networks": [
            {"Name": "Mgmt", "Role": 3, "Address": "10.0.0.0", "State": "Up"},
            {"Name": "LM", "Role": 1, "Address": "10.0.1.0", "State": "Up"},
        ],
        "networkInterfaces": [_interface(node, network) for node in _NODES for network in _NETWORKS],
        "sharedVolumes": [_volume(1, size_gb=1200, free_gb=600), _volume(2, size_gb=2000, free_gb=1000)],
        "groups": [
            {"Name": vm.name, "GroupType": "VirtualMachine", "OwnerNode": vm.node, "State": "Online"} for vm in _VMS
        ],
        "resources": [_resource(vm) for vm in _VMS],
        "vms": vms,
    }


def barely_read_record(folder: Path, inventory: dict[str, Any] | None = None) -> ClusterRecord:
    """Return the imported cluster, of `barely_read` or of a changed copy."""
    path = folder / "barely-read.json"
    path.write_text(json.dumps(inventory or barely_read()), encoding="utf-8")
    return import_once(path).record


def _id(vm: _Vm) -> str:
    return str(uuid.uuid5(uuid.NAMESPACE_DNS, vm.name))


def _host(node: str) -> dict[str, Any]:
    processor = {"Name": "Intel(R) Xeon(R) Gold 6230", "NumberOfCores": 20, "NumberOfLogicalProcessors": 40}
    return {
        "ComputerName": node,
        "Processors": [processor | {"Manufacturer": "GenuineIntel"}],
        "VMHost": {
            "MemoryCapacity": 128 * GB,
            "LogicalProcessorCount": 40,
            "VirtualMachineMigrationEnabled": True,
            "MaximumVirtualMachineMigrations": 2,
        },
        "Switches": [{"Name": "LAN", "SwitchType": "External"}],
    }


def _interface(node: str, network: str) -> dict[str, Any]:
    address = f"10.0.{_NETWORKS.index(network)}.{_NODES.index(node) + 1}"
    return {"Name": node + network, "Node": node, "Network": network, "Address": address, "State": "Up"}


def _volume(number: int, size_gb: int, free_gb: int) -> dict[str, Any]:
    partition = {"FileSystem": "NTFS", "Size": size_gb * GB, "FreeSpace": free_gb * GB}
    return {
        "Name": f"Cluster Disk {number}",
        "OwnerNode": _NODES[number - 1],
        "State": "Online",
        "SharedVolumeInfo": [{"FriendlyVolumeName": rf"C:\ClusterStorage\Volume{number}", "Partition": partition}],
    }


def _resource(vm: _Vm) -> dict[str, Any]:
    return {
        "Name": f"Virtual Machine {vm.name}",
        "ResourceType": "Virtual Machine",
        "OwnerGroup": vm.name,
        "State": "Online",
        "VmId": _id(vm),
        "PossibleOwners": list(_NODES),
    }


def _vm(vm: _Vm) -> dict[str, Any]:
    folder = rf"C:\ClusterStorage\Volume{vm.volume}\{vm.name}"
    disk = {
        "Path": rf"{folder}\{vm.name}.vhdx",
        "ControllerType": "SCSI",
        "ControllerNumber": 0,
        "ControllerLocation": 0,
        "VhdType": "Dynamic",
        "Size": 2 * vm.file_gb * GB,
        "FileSize": vm.file_gb * GB,
    }
    return {
        "ComputerName": vm.node,
        "Name": vm.name,
        "Id": _id(vm),
        "State": "Running",
        "Generation": 2,
        "ProcessorCount": 4,
        "CpuPercent": 25,
        "MemoryStartup": vm.memory_gb * GB,
        "MemoryAssigned": vm.memory_gb * GB,
        "DynamicMemoryEnabled": False,
        "IsClustered": True,
        "ConfigurationLocation": folder,
        "HardDrives": [disk],
        "NetworkAdapters": [{"Name": "NIC", "SwitchName": "LAN", "Connected": True}],
    }
