"""Two made-up hosts without a cluster, as the collector reads them: an office's server, and a Windows 11 desktop."""

from datetime import datetime, timedelta, timezone
from typing import NamedTuple

from made_up.cluster import GIB, RELEASES, Cpu, Disk, Host, Json, MadeUpCluster, Vm, guid_of
from made_up.hardware import numa_nodes, vm_hardware
from made_up.measurements import samples
from made_up.sections import SWITCH, inventory

_COLLECTED = datetime(2026, 10, 20, 10, 35, tzinfo=timezone(timedelta(hours=2)))
_KEPT_SECTIONS = ("format", "version", "collected", "utcOffsetMinutes", "problems", "hosts", "vms")
_SERVICES = {
    "Heartbeat": "84EAAE65-2F2E-45F5-9BB5-0E857DC8EB47",
    "Shutdown": "9F8233AC-BE49-4C79-8EE3-E7E1985B2077",
    "Key-Value Pair Exchange": "2A34B1C2-FD73-4043-8A5B-DD2159BC743F",
    "Time Synchronization": "2497F4DE-E9FA-4204-80E4-4B75C46419C0",
    "VSS": "5CED1297-4598-4915-A5FC-AD21BB4D02A4",
}


class HostVm(NamedTuple):
    """A VM of a host."""

    name: str
    vcpus: int
    memory_gib: int
    """With Dynamic Memory, the maximum. It starts with half of that."""
    drive: str
    data_gib: int = 0
    """What the VM stores besides its system disk, on a disk of twice that size."""
    is_dynamic: bool = False
    state: str = "Running"
    start_action: str = "StartIfRunning"


def server() -> Json:
    """Return MILL-HV1: Windows Server 2022 with 128 GB and three drives. Five VMs run, and TEST1 and TEST2 are off."""
    cpu = Cpu("Intel(R) Xeon(R) Silver 4314 CPU @ 2.40GHz", "GenuineIntel", 16)
    host = Host("MILL-HV1", cpu, 128 * GIB, RELEASES["2022"], sockets=1, updates=("KB5903051",))
    vms = (
        HostVm("DC1", 2, 4, "D:", start_action="Start"),
        HostVm("SQL1", 8, 32, "D:", data_gib=200),
        HostVm("APP1", 4, 16, "D:", is_dynamic=True),
        HostVm("RDS1", 8, 32, "D:", is_dynamic=True),
        HostVm("FILES1", 4, 8, "E:", data_gib=900),
        HostVm("TEST1", 2, 8, "E:", is_dynamic=True, state="Off"),
        HostVm("TEST2", 4, 16, "E:", state="Off"),
    )
    content = _host_inventory(host, "millbrook.example", vms, {"C:": 240, "D:": 1800, "E:": 3600})
    content["hosts"][0]["OperatingSystem"] |= {"InstallationType": "Server", "OperatingSystemSKU": 8}
    return content


def desktop(build: int = 26100, vm_version: str = "12.0") -> Json:
    """Return DESK1: Windows 11 in a workgroup, with 10 of its 32 GB free. DEV1 and WEB1 run, and TEST1 is off."""
    cpu = Cpu("13th Gen Intel(R) Core(TM) i7-13700", "GenuineIntel", 8)
    host = Host("DESK1", cpu, 32 * GIB, RELEASES["2025"], sockets=1, updates=("KB5903051",))
    vms = (
        HostVm("DEV1", 4, 6, "C:"),
        HostVm("WEB1", 2, 4, "D:", is_dynamic=True),
        HostVm("TEST1", 2, 8, "D:", is_dynamic=True, state="Off"),
    )
    content = _host_inventory(host, "WORKGROUP", vms, {"C:": 500, "D:": 2000})
    entry = content["hosts"][0]
    entry["OperatingSystem"] |= {"Caption": "Microsoft Windows 11 Pro", "InstallationType": "Client"}
    entry["OperatingSystem"] |= {"Version": f"10.0.{build}", "OperatingSystemSKU": 48}
    entry["ComputerSystem"]["PartOfDomain"] = False
    entry["Switches"] = [{"Name": "Default Switch", "SwitchType": "Internal", "AllowManagementOS": True}]
    entry["Switches"][0]["NetAdapterNames"] = []
    entry["Adapters"][0]["NetConnectionID"] = "Ethernet"
    for vm in content["vms"]:
        vm["Version"] = vm_version
        vm["NetworkAdapters"][0]["SwitchName"] = "Default Switch"
    content["samples"][0]["AvailableMemory"] = 10 * GIB
    return content


def _host_inventory(host: Host, domain: str, listed: tuple[HostVm, ...], drives_gib: dict[str, int]) -> Json:
    vms = [_made_up_vm(host, vm) for vm in listed]
    cluster = MadeUpCluster(host.name, domain, _COLLECTED, [host], [], vms, migration_bits_per_second=10**9)
    whole = inventory(cluster)
    content = {section: whole[section] for section in _KEPT_SECTIONS}
    for entry, vm in zip(content["vms"], listed, strict=True):
        _complete_vm(entry, vm)
    _complete_host(content["hosts"][0], host)
    content["hosts"][0]["Drives"] = [_drive(letter, size, content["vms"]) for letter, size in drives_gib.items()]
    content["hosts"][0]["SystemVolume"] = [{"FreeSpace": content["hosts"][0]["Drives"][0]["FreeSpace"]}]
    return content | {
        "standalone": True,
        "nodes": [{"Name": host.name, "State": "Up"}],
        "samples": samples(cluster),
        "errorLogs": [{"ComputerName": host.name, "Events": []}],
    }


def _made_up_vm(host: Host, listed: HostVm) -> Vm:
    disks = [Disk(None, 127 * GIB, 38 * GIB)]
    if listed.data_gib:
        disks.append(Disk(None, 2 * listed.data_gib * GIB, listed.data_gib * GIB))
    vm = Vm(listed.name, guid_of(host.name, listed.name), host, listed.vcpus, listed.memory_gib * GIB, disks)
    vm.is_dynamic = listed.is_dynamic
    vm.state = listed.state
    vm.is_clustered = False
    vm.properties = vm_hardware(vm, generation=2)
    return vm


def _complete_vm(entry: Json, vm: HostVm) -> None:
    folder = rf"{vm.drive}\VMs\{vm.name}"
    for row, drive in enumerate(entry["HardDrives"]):
        drive["Path"] = rf"{folder}\{vm.name}{f'-data{row}' if row else ''}.vhdx"
        drive |= {"VhdFormat": "VHDX", "ParentPath": "", "SupportPersistentReservations": False}
    entry["Processor"] |= {"Reserve": 0, "Maximum": 100, "RelativeWeight": 100}
    entry["Processor"]["CompatibilityForMigrationEnabled"] = False
    entry["NetworkAdapters"][0] |= {"Connected": True, "DynamicMacAddressEnabled": True, "VlanId": 0}
    entry.setdefault("Memory", {"Buffer": 20, "Priority": 50})
    entry.setdefault("MemoryMinimum", GIB // 2)
    entry.setdefault("MemoryMaximum", 1024 * GIB)
    status = "Ok" if vm.state == "Running" else None
    entry |= dict.fromkeys(("ConfigurationLocation", "SnapshotFileLocation", "SmartPagingFilePath"), folder)
    entry |= {
        "OperationalStatus": ["Ok"],
        "AutomaticStartAction": vm.start_action,
        "AutomaticStartDelay": 0,
        "AutomaticStopAction": "ShutDown",
        "AutomaticCriticalErrorAction": "Pause",
        "CheckpointType": "Production",
        "Checkpoints": [],
        "ParentSnapshotId": None,
        "ReplicationMode": "None",
        "LastSuccessfulBackupTime": None,
        "TpmEnabled": False,
        "FibreChannelSans": [],
        "AssignedDevices": [],
        "AssignableDevices": 0,
        "GpuPartitions": 0,
        "IntegrationServices": [
            {"Name": name, "Component": component, "Enabled": True, "PrimaryOperationalStatus": status}
            for name, component in _SERVICES.items()
        ],
    }


def _complete_host(entry: Json, host: Host) -> None:
    entry["OperatingSystem"]["OSArchitecture"] = "64-bit"
    entry["ComputerSystem"]["PartOfDomain"] = True
    entry["VMHost"] |= {
        "NumaSpanningEnabled": True,
        "VirtualMachineMigrationEnabled": False,
        "MacAddressMinimum": "00155D010200",
        "VirtualMachinePath": r"D:\VMs",
        "VirtualHardDiskPath": r"D:\VMs\Disks",
    }
    services = ("vmms", "LanmanServer", "LanmanWorkstation")
    entry |= {
        "Adapters": entry["Adapters"][:1],
        "NetAdapters": [{"Name": "Ethernet", "MediaConnectState": 1, "MtuSize": 1500}],
        "Switches": [
            {"Name": SWITCH, "SwitchType": "External", "AllowManagementOS": True, "NetAdapterNames": ["Ethernet"]}
        ],
        "NumaNodes": numa_nodes(host),
        "Services": [{"Name": name, "Started": True, "StartMode": "Auto"} for name in services],
        "Restart": [{"RebootPending": False, "RebootRequired": False, "AUOptions": None, "NoAutoUpdate": None}],
        "Bios": [{"SMBIOSBIOSVersion": "1.14.0"}],
        "ClockOffsetSeconds": 0,
    }
    for nothing in ("MigrationPorts", "MigrationNetworks", "IscsiSessions", "DismountedDevices", "PartitionableGpus"):
        entry[nothing] = []


def _drive(letter: str, size_gib: int, vms: list[Json]) -> Json:
    files = (drive for vm in vms for drive in vm["HardDrives"] if drive["Path"].startswith(letter))
    other_gib = 70 if letter == "C:" else 12
    used_bytes = other_gib * GIB + sum(drive["FileSize"] for drive in files)
    size_bytes = size_gib * GIB
    return {"Path": f"{letter}\\", "Size": size_bytes, "FreeSpace": size_bytes - used_bytes, "FileSystem": "NTFS"}
