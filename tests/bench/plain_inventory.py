"""An inventory of any size. It imports nothing of hvgui, so that earlier commits can be measured with it too."""

from typing import Any

Json = dict[str, Any]
_GIB = 2**30
_SILENT_EVERY = 8
"""In a half-read inventory, one in so many nodes hasn't answered."""


def plain_inventory(node_count: int, vm_count: int, *, is_half_read: bool = False) -> Json:
    """Return a cluster with one volume for each node. Half read, it lacks some nodes, and every VM's DVD drives."""
    nodes = [f"HV{number:02}" for number in range(node_count)]
    vms = [_vm(number, nodes[number % node_count]) for number in range(vm_count)]
    silent = nodes[1::_SILENT_EVERY] if is_half_read else []
    problems = [{"where": node, "message": "No answer."} for node in silent]
    if is_half_read:
        problems.append({"where": "property DvdDrives", "message": "Access is denied."})
        for vm in vms:
            vm["DvdDrives"] = None
    return {
        "format": "hvgui-inventory",
        "version": 1,
        "collected": "2026-10-20T10:00:00Z",
        "problems": problems,
        "cluster": {"Name": "LARGE", "Domain": "lab.example", "ClusterFunctionalLevel": 11},
        "quorum": {"QuorumType": "Majority", "ResourceType": "Cloud Witness", "State": "Online"},
        "nodes": [{"Name": node, "State": "Up", "NodeWeight": 1} for node in nodes],
        "hosts": [_host(node) for node in nodes if node not in silent],
        "networks": [{"Name": "Cluster", "Role": 3, "State": "Up"}],
        "networkInterfaces": [{"Node": node, "Network": "Cluster", "State": "Up"} for node in nodes],
        "sharedVolumes": [_volume(node) for node in nodes],
        "vms": [vm for vm in vms if vm["ComputerName"] not in silent],
        "groups": [_group(vm) for vm in vms],
        "resources": [_resource(vm) for vm in vms],
    }


def _host(name: str) -> Json:
    processor = {"Name": "Intel(R) Xeon(R) Gold 6338 CPU @ 2.00GHz", "Manufacturer": "GenuineIntel"}
    return {
        "ComputerName": name,
        "OperatingSystem": {"Version": "10.0.20348"},
        "Processors": [processor | {"NumberOfCores": 32, "NumberOfLogicalProcessors": 64}],
        "VMHost": {"MemoryCapacity": 1024 * _GIB, "VirtualMachineMigrationEnabled": True},
        "Switches": [{"Name": "Guests", "SwitchType": "External"}],
    }


def _volume(node: str) -> Json:
    partition = {"Size": 20_000 * _GIB, "FreeSpace": 10_000 * _GIB}
    info = {"FriendlyVolumeName": rf"C:\ClusterStorage\{node}", "Partition": partition}
    return {"Name": f"Disk of {node}", "State": "Online", "OwnerNode": node, "SharedVolumeInfo": [info]}


def _vm(number: int, node: str) -> Json:
    name = f"VM{number:04}"
    folder = rf"C:\ClusterStorage\{node}\{name}"
    slot = {"ControllerType": "SCSI", "ControllerNumber": 0, "ControllerLocation": 0}
    disk = {"Path": rf"{folder}\system.vhdx", "VhdType": "Dynamic", "Size": 80 * _GIB, "FileSize": 20 * _GIB}
    return {
        "ComputerName": node,
        "Name": name,
        "Id": f"00000000-0000-4000-8000-{number:012}",
        "State": "Running",
        "Generation": 2,
        "ProcessorCount": 2,
        "MemoryStartup": 4 * _GIB,
        "MemoryAssigned": 4 * _GIB,
        "ConfigurationLocation": folder,
        "HardDrives": [slot | disk],
        "NetworkAdapters": [{"SwitchName": "Guests"}],
        "DvdDrives": [],
    }


def _group(vm: Json) -> Json:
    return {"Name": vm["Name"], "GroupType": "VirtualMachine", "OwnerNode": vm["ComputerName"], "State": "Online"}


def _resource(vm: Json) -> Json:
    return {
        "Name": f"Virtual Machine {vm['Name']}",
        "ResourceType": "Virtual Machine",
        "OwnerGroup": vm["Name"],
        "VmId": vm["Id"],
        "State": "Online",
        "PossibleOwners": [],
    }
