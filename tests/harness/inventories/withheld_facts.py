"""A sound inventory with every fact that an answer rests on, and the ways to spoil or withhold each of them."""

import json
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.quorum import with_assigned_votes
from hvgui.cluster.values.units import GIB, MIB, TIB
from hvgui.exchange.inventory.format.properties import Absence, properties
from tests.harness.inventories.kept_imports import read_once

Json = dict[str, Any]
NODES = ("PINE", "FIR")
SOURCE, TARGET = NODES
RUNNING_VM = "SHOP"
STOPPED_VM = "TRIAL"
BYSTANDER = "MAIL"
"""It runs on the target, and has the third volume to itself."""
ABSENT = object()

_RELEASES = {"2016": ("14393", 9, "8.0"), "2019": ("17763", 10, "9.0"), "2025": ("26100", 12, "12.0")}
_NETWORKS = ("Public", "Private")
_VOLUMES = ("Data1", "Data2", "Data3")


def sound_inventory(release: str = "2019") -> Json:
    """Return two nodes and three VMs. Nothing is wrong, and nothing is left out."""
    inventory: Json = json.loads(_sound_text(release))
    return inventory


@cache
def _sound_text(release: str) -> str:
    build, level, version = _RELEASES[release]
    vms = [
        _vm(1, RUNNING_VM, SOURCE, "Data1", version),
        _with_checkpoint(_vm(2, STOPPED_VM, SOURCE, "Data1", version)) | {"State": "Off", "MemoryAssigned": 0},
        _vm(3, BYSTANDER, TARGET, "Data3", version) | dict.fromkeys(("MemoryStartup", "MemoryAssigned"), 8 * GIB),
    ]
    witness = {"QuorumResource": "File Share Witness", "ResourceType": "File Share Witness", "State": "Online"}
    inventory = {
        "format": "hvgui-inventory",
        "version": 1,
        "collected": "2026-11-03T07:00:00Z",
        "problems": [],
        "cluster": {
            "Name": "WOOD",
            "Domain": "wood.example",
            "ClusterFunctionalLevel": level,
            "S2DEnabled": 0,
            "DynamicQuorum": 1,
            "DrainOnShutdown": 1,
            "ClusterEnforcedAntiAffinity": 0,
            "MoveTypeThreshold": 2000,
            "MigrationNetworkOrder": "",
            "MigrationExcludeNetworks": "",
        },
        "quorum": {"QuorumType": "Majority", "SharePath": r"\\files\wood", **witness},
        "nodes": [
            {"Name": node, "State": "Up", "StatusInformation": "Normal", "DrainStatus": "NotInitiated"}
            | {"NodeWeight": 1, "DynamicWeight": 1}
            for node in NODES
        ],
        "hosts": [_host(number, node, release, build) for number, node in enumerate(NODES, start=1)],
        "networks": [
            {"Name": name, "Id": _guid(100 + net), "Role": 1 if net else 3, "Address": f"10.7.{net}.0", "State": "Up"}
            for net, name in enumerate(_NETWORKS)
        ],
        "networkInterfaces": [
            {"Node": node, "Network": name, "Adapter": name, "Address": f"10.7.{net}.{number}", "State": "Up"}
            for net, name in enumerate(_NETWORKS)
            for number, node in enumerate(NODES, start=1)
        ],
        "sharedVolumes": [_volume(name) for name in _VOLUMES],
        "volumeStates": [{"Name": name, "Node": node, "StateInfo": "Direct"} for name in _VOLUMES for node in NODES],
        "vms": vms,
        "groups": [_group(vm) for vm in vms],
        "resources": [_resource(vm) for vm in vms],
        "networkNames": [{"Name": "WOOD", "StatusKerberos": 0, "StatusDNS": 0}],
        "errorLogs": [{"ComputerName": node, "Events": []} for node in NODES],
    }
    empty = ("disks", "groupSets", "affinityRules", "faultDomains", "checkpointEvents", "replicaCertificates")
    return json.dumps(inventory | {section: [] for section in empty})


def sound_host() -> Json:
    """Return the first node alone, as a standalone host with its two VMs on a drive of its own."""
    inventory: Json = json.loads(_sound_text("2019").replace(r"C:\\ClusterStorage\\Data1", r"D:\\VMs"))
    host = inventory["hosts"][0]
    host["Services"] = host["Services"][1:]
    host["VMHost"] |= {"VirtualMachinePath": r"D:\VMs", "VirtualHardDiskPath": r"D:\VMs\Disks"}
    host["Drives"] = [{"Path": "D:\\", "Size": 6 * TIB, "FreeSpace": 5 * TIB, "FileSystem": "NTFS"}]
    vms = [vm | {"IsClustered": False, "AutomaticStartAction": "StartIfRunning"} for vm in inventory["vms"][:2]]
    kept = ("format", "version", "collected", "problems", "checkpointEvents", "replicaCertificates")
    sections = {"standalone": True, "hosts": [host], "vms": vms, "errorLogs": inventory["errorLogs"][:1]}
    return {section: inventory[section] for section in kept} | sections


def sound_one(*, is_host: bool) -> Json:
    """Return the sound cluster, or the sound host."""
    return sound_host() if is_host else sound_inventory()


def _guid(number: int) -> str:
    return f"77aa77aa-0000-4000-8000-{number:012}"


def _host(number: int, name: str, release: str, build: str) -> Json:
    processor = {"Name": "Intel(R) Xeon(R) Gold 6330 CPU @ 2.00GHz", "Manufacturer": "GenuineIntel"}
    services = ("ClusSvc", "vmms", "LanmanServer", "LanmanWorkstation")
    return {
        "ComputerName": name,
        "OperatingSystem": {
            "Version": f"10.0.{build}",
            "Caption": f"Microsoft Windows Server {release} Datacenter",
            "SystemDrive": "C:",
        },
        "ComputerSystem": {"Domain": "wood.example", "PartOfDomain": True},
        "Updates": [{"HotFixID": "KB7"}],
        "Processors": [processor | {"NumberOfCores": 28, "NumberOfLogicalProcessors": 56}],
        "VMHost": {
            "MemoryCapacity": 192 * GIB,
            "LogicalProcessorCount": 56,
            "NumaSpanningEnabled": True,
            "VirtualMachineMigrationEnabled": True,
            "UseAnyNetworkForMigration": True,
            "MaximumVirtualMachineMigrations": 2,
            "VirtualMachineMigrationPerformanceOption": "Compression",
            "MacAddressMinimum": f"00155D07{number:02}00",
        },
        "NumaNodes": [{"MemoryTotal": 192 * 1024, "LogicalProcessors": 56}],
        "Switches": [{"Name": "Guests", "SwitchType": "External", "NetAdapterNames": ["Public"]}],
        "Adapters": [
            {"NetConnectionID": card, "IPAddress": [f"10.7.{net}.{number}"], "Speed": 10**10}
            for net, card in enumerate(_NETWORKS)
        ],
        "NetAdapters": [{"Name": card, "MediaConnectState": 1, "MtuSize": 1500} for card in _NETWORKS],
        "Services": [{"Name": service, "Started": True, "StartMode": "Auto"} for service in services],
        "ClockOffsetSeconds": 0,
        "Restart": {"RebootPending": False, "RebootRequired": False},
        "SystemVolume": {"FreeSpace": 90 * GIB},
        "Bios": {"SMBIOSBIOSVersion": "1.4"},
        "MigrationPorts": [{"LocalPort": 6600}],
        **{name: [] for name in ("MigrationNetworks", "MpioDisks", "IscsiSessions", "TpmCertificates", "VirtualSans")},
        **{name: [] for name in ("DismountedDevices", "PartitionableGpus")},
    }


def _volume(name: str) -> Json:
    info = {
        "FriendlyVolumeName": rf"C:\ClusterStorage\{name}",
        "MaintenanceMode": False,
        "RedirectedAccess": False,
        "FaultState": "NoFaults",
        "Partition": {"FileSystem": "CSVFS", "Size": 6 * TIB, "FreeSpace": 5 * TIB},
    }
    return {"Name": name, "State": "Online", "OwnerNode": TARGET, "SharedVolumeInfo": [info]}


def _vm(number: int, name: str, node: str, volume: str, version: str) -> Json:
    folder = rf"C:\ClusterStorage\{volume}\{name}"
    slot = {"ControllerType": "SCSI", "ControllerNumber": 0, "ControllerLocation": 0}
    disk = {"Path": rf"{folder}\system.vhdx", "VhdType": "Dynamic", "Size": 80 * GIB, "FileSize": 20 * GIB}
    adapter = {"Name": "Adapter", "SwitchName": "Guests", "MacAddress": f"00155D0701{number:02}"}
    return {
        "ComputerName": node,
        "Name": name,
        "Id": _guid(number),
        "State": "Running",
        "OperationalStatus": ["Ok"],
        "Heartbeat": "OkApplicationsUnknown",
        "GuestSystem": "Windows Server 2019 Standard",
        "IsClustered": True,
        "Generation": 2,
        "Version": version,
        "CheckpointType": "Production",
        "AutomaticStopAction": "Save",
        "ReplicationMode": "None",
        "ProcessorCount": 4,
        "Processor": {
            "Count": 4,
            "Reserve": 0,
            "CompatibilityForMigrationEnabled": False,
            "ExposeVirtualizationExtensions": False,
        },
        "MemoryStartup": 6 * GIB,
        "MemoryAssigned": 6 * GIB,
        "DynamicMemoryEnabled": False,
        **dict.fromkeys(("ConfigurationLocation", "SnapshotFileLocation", "SmartPagingFilePath"), folder),
        "ScsiControllers": 1,
        "HardDrives": [slot | disk | {"SupportPersistentReservations": False}],
        "NetworkAdapters": [adapter | {"Connected": True, "ClusterMonitored": True, "DynamicMacAddressEnabled": True}],
        "IntegrationServices": [
            {"Name": service, "Enabled": True} for service in ("Shutdown", "Time Synchronization", "Heartbeat", "VSS")
        ],
        "TpmEnabled": False,
        "AssignableDevices": 0,
        "GpuPartitions": 0,
        **{name: [] for name in ("DvdDrives", "Checkpoints", "AssignedDevices", "FibreChannelSans")},
    }


def _with_checkpoint(vm: Json) -> Json:
    (disk,) = vm["HardDrives"]
    checkpoint = {"Name": "Before", "Id": _guid(50), "CreationTime": "2026-11-02T07:00:00Z", "HardDrives": [dict(disk)]}
    parent = disk["Path"]
    disk |= {"Path": parent.replace(".vhdx", "_1.avhdx"), "VhdType": "Differencing", "ParentPaths": [parent]}
    return vm | {"Checkpoints": [checkpoint], "ParentSnapshotId": checkpoint["Id"]}


def _group(vm: Json) -> Json:
    return {
        "Name": vm["Name"],
        "GroupType": "VirtualMachine",
        "OwnerNode": vm["ComputerName"],
        "State": "Online" if vm["MemoryAssigned"] else "Offline",
        "Priority": 2000,
        "PreferredOwners": [],
        "AntiAffinityClassNames": [],
    }


def _resource(vm: Json) -> Json:
    return {
        "Name": f"Virtual Machine {vm['Name']}",
        "ResourceType": "Virtual Machine",
        "OwnerGroup": vm["Name"],
        "OwnerNode": vm["ComputerName"],
        "VmId": vm["Id"],
        "State": "Online" if vm["MemoryAssigned"] else "Offline",
        "PossibleOwners": list(NODES),
        "ConfigurationOwners": list(NODES),
        "DefaultMoveType": 4_294_967_295,
    }


def with_failed_query(inventory: Json, vm_number: int, query: str, key: str) -> Json:
    """Return the inventory after a query for one VM has failed, which would have read `key`."""
    vm = inventory["vms"][vm_number]
    del vm[key]
    inventory["problems"].append({"where": f"{vm['ComputerName']}: {vm['Name']}: {query}", "message": "Denied."})
    return inventory


def cluster_of(inventory: Json) -> Cluster:
    """Return the cluster of an inventory, without a file."""
    record = read_once(Path("wood.json"), content=json.dumps(inventory).encode()).record
    return with_assigned_votes(Cluster(record))


# The facts

_NAMES = ("Name", "ComputerName", "Id", "VmId", "Node", "Network", "OwnerGroup", "FriendlyVolumeName", "OwnerNode")
_KINDS = ("ResourceType", "GroupType", "ControllerNumber", "ControllerLocation")
"""Without these and its names, an entry is that of another object, or of none."""
_ENTRIES = {
    "vms": ((0,), (1,)),
    "groups": ((0,), (1,)),
    "resources": ((0,), (1,)),
    "nodes": ((0,), (1,)),
    "hosts": ((0,), (1,)),
    "sharedVolumes": ((0, 1),),
    "volumeStates": ((0,), (1,)),
    "networkInterfaces": ((1, 3),),
}
"""The entries of a section that change together. Of the other sections, all do."""
_OTHER_BAD_VALUES: dict[str, tuple[object, ...]] = {
    "Path": (r"E:\Own\system.vhdx",),
    "ConfigurationLocation": (r"E:\Own",),
    "SnapshotFileLocation": (r"E:\Own",),
    "SwitchName": ("Gone",),
    "SwitchType": ("Private",),
    "Manufacturer": ("AuthenticAMD",),
    "Version": ("12.0", "10.0.14393"),
    "VhdType": ("Differencing",),
    "CheckpointType": ("Disabled",),
    "StartMode": ("Disabled",),
    "StateInfo": ("Unavailable",),
    "ReplicationMode": ("Replica",),
    "SMBIOSBIOSVersion": ("0.9",),
    "SystemDrive": ("E:",),
    "OperationalStatus": (["Ok", "BackingUpVirtualMachine"],),
    "PossibleOwners": ([SOURCE],),
    "ConfigurationOwners": ([SOURCE],),
    "FibreChannelSans": (["Blue"],),
    "DvdDrives": ([{"Path": r"E:\setup.iso"}],),
}
"""For words, names and lists, where the table of properties has none."""
_KEYWORDS = ("CheckpointType", "StartMode", "StateInfo", "ReplicationMode", "SwitchType", "VhdType")


class Fact(NamedTuple):
    """A row of the table of properties, in some entries of its section."""

    path: str
    entries: tuple[int, ...] = ()
    is_of_host: bool = False

    def __str__(self) -> str:
        name = f"{self.path} {','.join(map(str, self.entries))}".strip()
        return f"{name} of a host" if self.is_of_host else name

    def sound(self) -> Json:
        """Return the sound inventory that has it."""
        return sound_one(is_host=self.is_of_host)

    @property
    def name(self) -> str:
        return self.path.rpartition(".")[2]

    def holders(self, inventory: Json) -> list[Json]:
        """Return the objects that have it."""
        section, *inner = self.path.split(".")
        found = _as_entries(inventory.get(section))
        if self.entries:
            found = [found[number] for number in self.entries if number < len(found)]
        for name in inner[:-1]:
            found = [entry for outer in found for entry in _as_entries(outer.get(name))]
        return [entry for entry in found if self.name in entry]

    def changed_to(self, value: object) -> Json:
        """Return the sound inventory with another value of it, or without it."""
        inventory = self.sound()
        for holder in self.holders(inventory):
            if value is ABSENT:
                del holder[self.name]
            else:
                holder[self.name] = value
        return inventory

    def bad_values(self) -> Iterator[object]:
        """Yield values that may be bad."""
        sound = self.holders(self.sound())[0][self.name]
        if isinstance(sound, bool):
            yield not sound
        elif isinstance(sound, int):
            yield from (256 * MIB, 3 * TIB) if sound > GIB else {0, 1, 1000} - {sound}
        elif self.name in _OTHER_BAD_VALUES:
            yield from _OTHER_BAD_VALUES[self.name]
        elif isinstance(sound, list) and sound:
            yield []
        elif isinstance(sound, str):
            yield from list(properties()[self.path].bad_values)[:3]

    @property
    def is_settled(self) -> bool:
        """Whether the table of properties says that others give the same fact."""
        row = properties()[self.path]
        return bool(row.unless) or row.absent is Absence.SETTLED

    @property
    def is_keyword(self) -> bool:
        """Whether its values are words that Windows may add to."""
        is_text = isinstance(self.holders(self.sound())[0][self.name], str)
        return is_text and (bool(properties()[self.path].bad) or self.name in _KEYWORDS)


def _as_entries(value: object) -> list[Json]:
    return [entry for entry in (value if isinstance(value, list) else [value]) if isinstance(entry, dict)]


def all_facts(*, is_host: bool = False) -> list[Fact]:
    """Return each row of the table of properties that the sound inventory has, for each object of the requests."""
    inventory = sound_one(is_host=is_host)
    facts = []
    for path in properties():
        section, dot, _ = path.partition(".")
        candidates = (Fact(path, entries, is_host) for entries in _ENTRIES.get(section, ((),)))
        facts += (
            fact for fact in candidates if dot and fact.name not in (*_NAMES, *_KINDS) and fact.holders(inventory)
        )
    return facts
