"""An inventory in which everything was read, and little is as the import would assume it."""

import json
from pathlib import Path
from typing import Any

from hvgui import Lab
from hvgui.cluster.values.units import GIB, MIB
from tests.harness.inventories.kept_imports import import_once

Json = dict[str, Any]
NODES = ("OAK", "ELM", "YEW")
VOLUME = r"C:\ClusterStorage\Volume1"


def full_inventory() -> Json:
    """Return three nodes, of which the first is the smallest. BIG, WEB and IDLE are on ELM, and DYN is on OAK."""
    vms = [_vm(0, "BIG", "ELM", 200), _vm(1, "WEB", "ELM", 8), _vm(2, "DYN", "OAK", 2), _vm(3, "IDLE", "ELM", 4)]
    vms[0] |= {"ProcessorCount": 48, "Processor": vms[0]["Processor"] | {"Count": 48}}
    vms[2] |= {"DynamicMemoryEnabled": True, "MemoryMinimum": 512 * MIB, "MemoryMaximum": 8 * GIB}
    vms[2] |= {"MemoryStatus": "OK", "MemoryDemand": 1600 * MIB, "Memory": {"Buffer": 20, "Priority": 50}}
    vms[3] |= {"State": "Off", "MemoryAssigned": 0, "MemoryDemand": 0}
    partition = {"FileSystem": "CSVFS", "Size": 20_000 * GIB, "FreeSpace": 18_000 * GIB}
    witness = {"QuorumResource": "File Share Witness", "ResourceType": "File Share Witness", "State": "Online"}
    return {
        "format": "hvgui-inventory",
        "version": 1,
        "collected": "2026-12-01T09:00:00Z",
        "problems": [],
        "cluster": {"Name": "GROVE", "Domain": "corp.example", "ClusterFunctionalLevel": 11},
        "quorum": {"QuorumType": "Majority", "SharePath": r"\\files\witness", **witness},
        "nodes": [{"Name": node, "State": "Up"} for node in NODES],
        "hosts": [_host(1, "OAK", 64, 8), _host(2, "ELM", 512, 32), _host(3, "YEW", 512, 32)],
        "networks": [{"Name": "Net0", "Role": 3, "Address": "10.0.0.0", "State": "Up"}],
        "networkInterfaces": [
            {"Node": node, "Network": "Net0", "Adapter": "vEthernet (LAN)", "Address": f"10.0.0.{row}", "State": "Up"}
            for row, node in enumerate(NODES, start=1)
        ],
        "sharedVolumes": [
            {
                "Name": "Cluster Disk 1",
                "State": "Online",
                "OwnerNode": "OAK",
                "SharedVolumeInfo": [{"FriendlyVolumeName": VOLUME, "Partition": partition}],
            }
        ],
        "vms": vms,
        "groups": [_group(vm) for vm in vms],
        "resources": [_resource(vm) for vm in vms],
    }


def vm_in(inventory: Json, name: str) -> Json:
    entry: Json = next(vm for vm in inventory["vms"] if vm["Name"] == name)
    return entry


def disk_entry(path: str, location: int = 0, **more: object) -> Json:
    place = {"ControllerType": "SCSI", "ControllerNumber": 0, "ControllerLocation": location}
    return {"Path": path, **place, "VhdType": "Dynamic", "Size": 30 * GIB, "FileSize": 10 * GIB, **more}


def imported(inventory: Json, folder: Path) -> Lab:
    path = folder / "grove.json"
    path.write_text(json.dumps(inventory), encoding="utf-8")
    return Lab._built(import_once(path).record)


def _host(number: int, name: str, memory_gib: int, cores: int) -> Json:
    processor = {"Name": "Intel(R) Xeon(R) Gold 6330 CPU @ 2.00GHz", "Manufacturer": "GenuineIntel"}
    return {
        "ComputerName": name,
        "OperatingSystem": {"Version": "10.0.20348", "Caption": "Microsoft Windows Server 2022 Datacenter"},
        "ComputerSystem": {"Domain": "corp.example", "PartOfDomain": True},
        "Processors": [processor | {"NumberOfCores": cores, "NumberOfLogicalProcessors": 2 * cores}],
        "VMHost": {"MemoryCapacity": memory_gib * GIB, "NumaSpanningEnabled": True},
        "Switches": [{"Name": "LAN", "SwitchType": "External", "NetAdapterNames": ["NIC1"]}],
        "Adapters": [{"NetConnectionID": "vEthernet (LAN)", "IPAddress": [f"10.0.0.{number}"], "Speed": 10**10}],
    }


def _vm(number: int, name: str, node: str, memory_gib: int) -> Json:
    return {
        "ComputerName": node,
        "Name": name,
        "Id": f"5a5a5a5a-0000-4000-8000-{number:012}",
        "State": "Running",
        "Generation": 2,
        "Version": "10.0",
        "ProcessorCount": 2,
        "Processor": {"Count": 2, "CompatibilityForMigrationEnabled": False, "ExposeVirtualizationExtensions": False},
        "MemoryStartup": memory_gib * GIB,
        "MemoryAssigned": memory_gib * GIB,
        "MemoryDemand": memory_gib * GIB // 4,
        "DynamicMemoryEnabled": False,
        "IsClustered": True,
        "Uptime": 864_000,
        "Heartbeat": "OkApplicationsUnknown",
        "IntegrationServicesVersion": "0.0",
        "GuestSystem": "Windows Server 2022 Standard",
        "ScsiControllers": 2,
        "DvdDrives": [],
        "Checkpoints": [],
        "HardDrives": [disk_entry(rf"{VOLUME}\{name}\{name}.vhdx")],
        "NetworkAdapters": [{"Name": "Network Adapter", "SwitchName": "LAN", "Connected": True}],
    }


def _group(vm: Json) -> Json:
    state = "Online" if vm["State"] == "Running" else "Offline"
    return {"Name": vm["Name"], "GroupType": "VirtualMachine", "OwnerNode": vm["ComputerName"], "State": state}


def _resource(vm: Json) -> Json:
    return {
        "Name": f"Virtual Machine {vm['Name']}",
        "ResourceType": "Virtual Machine",
        "OwnerGroup": vm["Name"],
        "VmId": vm["Id"],
        "PossibleOwners": list(NODES),
    }
