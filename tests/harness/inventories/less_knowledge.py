"""Copies of an inventory that know less: a query of the collector has failed, or an essential part is left out.

What each failure leaves out is taken from the collector's script, not from the import's table of properties.
"""

import json
from collections.abc import Callable, Iterator
from typing import Any

Json = dict[str, Any]
Failure = Callable[[Json], list[str]]
"""Removes what a query would have read, and returns the `where` of its problems. Empty: it isn't asked here."""

_OF_IMAGES = (
    "VhdFormat",
    "VhdType",
    "Size",
    "FileSize",
    "ParentPath",
    "ParentPaths",
    "ParentFileSizes",
    "MissingParent",
)
_OF_WMI = {"ComputerSystem": {}, "OperatingSystem": {}, "Updates": [], "Processors": [], "Adapters": []}


def with_less_knowledge(inventory: Json) -> Iterator[tuple[str, Json]]:
    """Yield named copies of an inventory: first those with a failed query, and then those without a part.

    A query for each node or VM fails for all of them, because any one could hide what is wrong with the cluster.
    """
    text = json.dumps(inventory)
    for name, fail in FAILURES.items():
        copy = json.loads(text)
        if places := fail(copy):
            problems = ({"where": where, "message": "Access is denied."} for where in places)
            copy["problems"] = [*_entries(copy, "problems"), *problems]
            yield name, copy
    for name, leave_out in OMISSIONS.items():
        copy = json.loads(text)
        leave_out(copy)
        if copy != json.loads(text):
            yield name, copy


def _entries(owner: Json, *path: str) -> list[Json]:
    """Return the objects at a path. PowerShell may write a list of one as that one, and wrap other lists."""
    value = owner.get(path[0])
    if isinstance(value, dict) and isinstance(value.get("value"), list):
        value = value["value"]
    entries = [entry for entry in (value if isinstance(value, list) else [value]) if isinstance(entry, dict)]
    return [inner for entry in entries for inner in _entries(entry, *path[1:])] if path[1:] else entries


def _keep(inventory: Json, section: str, is_kept: Callable[[Json], bool]) -> None:
    if section in inventory:
        inventory[section] = [entry for entry in _entries(inventory, section) if is_kept(entry)]


def _drop(entries: list[Json], *names: str) -> None:
    for entry in entries:
        for name in names:
            entry.pop(name, None)


def _is_on(entry: Json, node: str, name: str = "ComputerName") -> bool:
    return str(entry.get(name)).partition(".")[0].lower() == node.partition(".")[0].lower()


def _hosts(inventory: Json) -> list[str]:
    return [host["ComputerName"] for host in _entries(inventory, "hosts") if host.get("ComputerName")]


def _level(inventory: Json) -> float:
    return float(inventory.get("cluster", {}).get("ClusterFunctionalLevel") or 0)


def _has_pool(inventory: Json) -> bool:
    return bool(inventory.get("physicalDisks"))


def _emptying(where: str, *sections: str, asked: Callable[[Json], object] = lambda _: True) -> Failure:
    """A query for the whole cluster, whose failure leaves these lists empty."""

    def fail(inventory: Json) -> list[str]:
        if not asked(inventory):
            return []
        inventory.update({section: [] for section in sections})
        return [where]

    return fail


def _leaving_out(where: str, section: str) -> Failure:
    """A query for the whole cluster, whose section is only written if it succeeds."""

    def fail(inventory: Json) -> list[str]:
        inventory.pop(section, None)
        return [where]

    return fail


def _of_each(where: str, path: str, *dropped: str, **emptied: object) -> Failure:
    """A query for each object at a path. `where` can name the object's properties."""

    def fail(inventory: Json) -> list[str]:
        places = []
        for entry in _entries(inventory, *path.split(".")):
            places.append(where.format_map({"Name": "", "ComputerName": "", "FriendlyName": "", "Node": "", **entry}))
            _drop([entry], *dropped)
            entry.update(json.loads(json.dumps(emptied)))
        return list(dict.fromkeys(places))

    return fail


def _of_hosts(query: str, *dropped: str, **emptied: object) -> Failure:
    return _of_each(f"{{ComputerName}}: {query}", "hosts", *dropped, **emptied)


def _of_vms(query: str, *dropped: str, **emptied: object) -> Failure:
    return _of_each(f"{{ComputerName}}: {{Name}}: {query}", "vms", *dropped, **emptied)


def _on_hosts(query: str, path: str, *dropped: str) -> Failure:
    """A query on each node, whose failure leaves out properties of objects in another section."""

    def fail(inventory: Json) -> list[str]:
        entries = _entries(inventory, *path.split("."))
        _drop(entries, *dropped)
        return [f"{node}: {query}" for node in _hosts(inventory)] if entries else []

    return fail


def _quorum(inventory: Json) -> list[str]:
    inventory["quorum"] = {}
    for disk in _entries(inventory, "disks"):
        disk["IsWitness"] = False
    return ["Get-ClusterQuorum"]


def _of_witness(where: str, name: str) -> Failure:
    def fail(inventory: Json) -> list[str]:
        if not inventory.get("quorum", {}).get(name):
            return []
        inventory["quorum"][name] = ""
        return [where]

    return fail


def _silence(inventory: Json, node: str, *sections: str) -> None:
    for section in sections:
        _keep(inventory, section, lambda entry: not _is_on(entry, node))


def _last_node(suffix: str) -> Failure:
    def fail(inventory: Json) -> list[str]:
        for node in _hosts(inventory)[-1:]:
            _silence(inventory, node, "hosts", "vms", "samples")
            return [node + suffix]
        return []

    return fail


def _vms_of_nodes(inventory: Json) -> list[str]:
    inventory["vms"] = []
    return [f"{node}: VMs" for node in _hosts(inventory)]


def _largest_vm(inventory: Json) -> Json:
    vms = _entries(inventory, "vms")
    return max(vms, key=lambda vm: size if isinstance(size := vm.get("MemoryAssigned"), int) else 0, default={})


def _one_vm(inventory: Json) -> list[str]:
    """WMI is asked for each VM."""
    vm = _largest_vm(inventory)
    _keep(inventory, "vms", lambda entry: entry is not vm)
    return [f"{vm.get('ComputerName')}: {vm.get('Name')}"] if vm else []


def _images(inventory: Json) -> list[str]:
    places = []
    for vm in _entries(inventory, "vms"):
        files = [drive for drive in _entries(vm, "HardDrives") if drive.get("Path") and drive.get("DiskNumber") is None]
        _drop(files, *_OF_IMAGES)
        places += [f"{vm.get('ComputerName')}: {drive['Path']}" for drive in files]
    return places


def _passed_disks(query: str, *, is_listed: bool) -> Failure:
    def fail(inventory: Json) -> list[str]:
        places = []
        for vm in _entries(inventory, "vms"):
            if passed := [drive for drive in _entries(vm, "HardDrives") if drive.get("DiskNumber") is not None]:
                _drop(passed, "Size")
                _keep(vm, "HardDrives", lambda drive: is_listed or drive.get("DiskNumber") is None)
                places.append(f"{vm.get('ComputerName')}: {query}")
        return places

    return fail


def _without_wmi(inventory: Json) -> list[str]:
    _of_hosts("", **_OF_WMI)(inventory)
    inventory.pop("samples", None)
    return ["WMI"]


def _without_module(inventory: Json) -> list[str]:
    _drop(_entries(inventory, "vms"), "Processor", "DvdDrives", "IntegrationServices", "IsClustered", "Heartbeat")
    _drop(_entries(inventory, "vms"), "AssignedDevices", "AssignableDevices", "GpuPartitions", "CPUUsage")
    _drop(_entries(inventory, "vms"), "TpmEnabled", "TpmGuardians", "FibreChannelSans")
    return _of_hosts("Hyper-V module", "VMHost", "MigrationNetworks", "Switches")(inventory)


def _pool(inventory: Json) -> list[str]:
    if not _has_pool(inventory):
        return []
    _drop([inventory], "storagePool", "physicalDisks", "virtualDisks", "storageJobs")
    return ["Get-StoragePool"]


def _history(where: str, series: str = "") -> Failure:
    def fail(inventory: Json) -> list[str]:
        before = len(_entries(inventory, "history"))
        _keep(inventory, "history", lambda entry: not str(entry.get("Series")).lower().startswith(series.lower()))
        nodes = _hosts(inventory) if len(_entries(inventory, "history")) < before else []
        return list(dict.fromkeys(where.format(node=node) for node in nodes))

    return fail


def _of_logs(query: str, *sections: str) -> Failure:
    def fail(inventory: Json) -> list[str]:
        inventory.update({section: [] for section in sections})
        return [f"{node}: {query}" for node in _hosts(inventory)]

    return fail


def _file_systems(inventory: Json) -> list[str]:
    _drop(_entries(inventory, "sharedVolumes", "SharedVolumeInfo", "Partition"), "FileSystemType")
    return [f"{node}: file systems" for node in _hosts(inventory)]


_VM_SAMPLES = ("AssignedMemory", "VMs")
FAILURES: dict[str, Failure] = {
    # The collector then asks no node either, but the import refuses a file without nodes and VMs.
    "Get-ClusterNode": _emptying("Get-ClusterNode", "nodes"),
    "Get-ClusterQuorum": _quorum,
    "state of the witness": _of_witness("state of the witness", "State"),
    "path of the witness share": _of_witness("path of the witness share", "SharePath"),
    "account of the cloud witness": _of_witness("account of the cloud witness", "AccountName"),
    "networks for live migration": _of_each(
        "networks for live migration",
        "cluster",
        "MigrationNetworkOrder",
        "MigrationExcludeNetworks",
        "MoveTypeThreshold",
    ),
    "Get-ClusterResource": _emptying("Get-ClusterResource", "resources", "disks"),
    "resources": _emptying("resources", "resources"),
    "Get-ClusterGroup": _emptying("Get-ClusterGroup", "groups"),
    "groups": _emptying("groups", "groups"),
    "preferred owners of": _of_each("preferred owners of {Name}", "groups", PreferredOwners=[]),
    "possible owners of": _of_each("possible owners of Virtual Machine {Name}", "resources", PossibleOwners=[]),
    "configuration owners of": _of_each("configuration owners of {OwnerGroup}", "resources", "ConfigurationOwners"),
    "VmId of": _of_each("VmId of {Name}", "resources", VmId=""),
    "move types": _of_each("move types", "resources", "DefaultMoveType"),
    "property": _of_each("property Priority", "groups", Priority=None),
    "Get-ClusterSharedVolume": _emptying("Get-ClusterSharedVolume", "sharedVolumes"),
    "cluster disks": _emptying("cluster disks", "disks"),
    "disk: partitions": _of_each("disk {Name}: partitions", "disks", "Size", Paths=[]),
    "Get-StoragePool": _pool,
    "repair speed (Get-StorageSubSystem)": _of_each(
        "repair speed (Get-StorageSubSystem)", "storagePool", VirtualDiskRepairQueueDepth=None
    ),
    "Get-PhysicalDisk": _emptying("Get-PhysicalDisk", "physicalDisks", asked=_has_pool),
    "Get-StorageFaultDomain": _of_each("Get-StorageFaultDomain", "physicalDisks", Node=None),
    "drives of": _of_each("drives of {Node}", "physicalDisks", Node=None),
    "Get-VirtualDisk": _emptying("Get-VirtualDisk", "virtualDisks", asked=_has_pool),
    "virtual disks": _emptying("virtual disks", "virtualDisks", asked=_has_pool),
    "volumes of the pool": _of_each("volumes of the pool", "virtualDisks", ClusterDisk=None),
    "disk: virtual disk": _of_each("disk {FriendlyName}: virtual disk", "virtualDisks", ClusterDisk=None),
    "tiers of": _of_each("tiers of {FriendlyName}", "virtualDisks", Tiers=[]),
    "Get-StorageJob": _emptying("Get-StorageJob", "storageJobs", asked=_has_pool),
    "jobs of": _of_each("jobs of {Name}", "storageJobs", VirtualDisk=None),
    "Get-ClusterNetwork": _emptying("Get-ClusterNetwork", "networks"),
    "Get-ClusterNetworkInterface": _emptying("Get-ClusterNetworkInterface", "networkInterfaces"),
    "Get-ClusterFaultDomain": _emptying("Get-ClusterFaultDomain", "faultDomains", asked=lambda it: _level(it) >= 9),
    "start order (Get-ClusterGroupSet)": _emptying(
        "start order (Get-ClusterGroupSet)", "groupSets", asked=lambda it: _level(it) >= 9
    ),
    "affinity rules (Get-ClusterAffinityRule)": _emptying(
        "affinity rules (Get-ClusterAffinityRule)", "affinityRules", asked=lambda it: _level(it) >= 11
    ),
    "WMI": _without_wmi,
    "a node that is down": _last_node(""),
    ": node": _last_node(": node"),
    ": Windows": _of_hosts("Windows", OperatingSystem={}),
    ": computer": _of_hosts("computer", ComputerSystem={}),
    ": updates": _of_hosts("updates", Updates=[]),
    ": processors": _of_hosts("processors", Processors=[]),
    ": adapters": _of_hosts("adapters", Adapters=[]),
    ": clock": _of_hosts("clock", ClockOffsetSeconds=None),
    ": pending restart": _of_hosts("pending restart", "Restart"),
    ": services": _of_hosts("services", "Services", "IscsiSessions"),
    ": system drive": _of_hosts("system drive", "SystemVolume"),
    ": file systems": _file_systems,
    ": local drives": _of_hosts("local drives", "Drives"),
    ": default folders": _on_hosts("default folders", "hosts.VMHost", "VirtualHardDiskPath", "VirtualMachinePath"),
    "file shares": _emptying("file shares", "shares"),
    "share": _of_each("share {Path}", "shares", "Size", "FreeSpace", "FileSystem"),
    ": firmware": _of_hosts("firmware", "Bios"),
    ": SAN paths": _of_hosts("SAN paths", "MpioDisks"),
    ": iSCSI sessions": _of_hosts("iSCSI sessions", "IscsiSessions"),
    ": state of adapters": _of_hosts("state of adapters", "NetAdapters"),
    ": migration port": _of_hosts("migration port", "MigrationPorts"),
    ": recent errors": _of_logs("recent errors", "errorLogs"),
    "recent errors": _emptying("recent errors", "errorLogs"),
    "network names": _leaving_out("network names", "networkNames"),
    "Get-ClusterSharedVolumeState": _leaving_out("Get-ClusterSharedVolumeState", "volumeStates"),
    "Get-HealthFault": _leaving_out("Get-HealthFault", "healthFaults"),
    ": Hyper-V module": _without_module,
    ": Get-VMHost": _of_hosts("Get-VMHost", VMHost={}),
    ": Get-VMMigrationNetwork": _of_hosts("Get-VMMigrationNetwork", MigrationNetworks=[]),
    ": Get-VMSwitch": _of_hosts("Get-VMSwitch", Switches=[]),
    ": names of adapters": _on_hosts("names of adapters", "hosts.Switches", "NetAdapterNames"),
    ": Get-VMHostAssignableDevice": _of_hosts("Get-VMHostAssignableDevice", "DismountedDevices"),
    ": Get-VMHostPartitionableGpu": _of_hosts("Get-VMHostPartitionableGpu", "PartitionableGpus"),
    ": Get-VMPartitionableGpu": _of_hosts("Get-VMPartitionableGpu", "PartitionableGpus"),
    ": dismounted devices": _on_hosts("dismounted devices", "hosts.DismountedDevices", "ClassCode"),
    ": VMs": _vms_of_nodes,
    "a VM through WMI": _one_vm,
    ": virtual switches": _on_hosts("virtual switches", "vms.NetworkAdapters", "SwitchName"),
    ": disks": _passed_disks("disks", is_listed=True),
    ": physical disks": _passed_disks("physical disks", is_listed=False),
    "Get-VHD": _images,
    "Get-VMMemory": _of_vms("Get-VMMemory", Memory={}),
    "Get-VMProcessor": _of_vms("Get-VMProcessor", Processor={}),
    "Get-VMHardDiskDrive": _of_vms("Get-VMHardDiskDrive", HardDrives=[]),
    "Get-VMDvdDrive": _of_vms("Get-VMDvdDrive", DvdDrives=[]),
    "Get-VMBios": _of_vms("Get-VMBios", BootOrder=[]),
    "Get-VMFirmware": _of_vms("Get-VMFirmware", BootOrder=[]),
    "Get-VMScsiController": _of_vms("Get-VMScsiController", ScsiControllers=0),
    ": Get-VMHostNumaNode": _of_hosts("Get-VMHostNumaNode", NumaNodes=[]),
    ": guest addresses": _on_hosts("guest addresses", "vms", "IPAddresses"),
    ": guest systems": _on_hosts("guest systems", "vms", "GuestSystem"),
    ": ISO files": _on_hosts("ISO files", "vms.DvdDrives", "Exists"),
    "Get-VMSecurity": _of_vms("Get-VMSecurity", "TpmEnabled", "TpmGuardians"),
    "Get-VMKeyProtector": _of_vms("Get-VMKeyProtector", TpmGuardians=[]),
    ": certificates for virtual TPMs": _of_hosts("certificates for virtual TPMs", "TpmCertificates", "IsHostGuarded"),
    "Get-VMFibreChannelHba": _of_vms("Get-VMFibreChannelHba", FibreChannelSans=[]),
    ": Get-VMSan": _of_hosts("Get-VMSan", "VirtualSans"),
    "Get-VMIntegrationService": _of_vms("Get-VMIntegrationService", IntegrationServices=[]),
    "Get-VMNetworkAdapter": _of_vms("Get-VMNetworkAdapter", NetworkAdapters=[]),
    "Get-VMSnapshot": _of_vms("Get-VMSnapshot", Checkpoints=[]),
    "Get-VMReplication": _of_vms("Get-VMReplication", "Replication"),
    ": last backups": _on_hosts("last backups", "vms", "LastSuccessfulBackupTime"),
    ": parent disks": _of_vms("parent disks"),
    "checkpoint events": _emptying("checkpoint events", "checkpointEvents"),
    ": checkpoint events": _of_logs("checkpoint events", "checkpointEvents"),
    "replica certificates": _emptying("replica certificates", "replicaCertificates"),
    ": replica certificates": _of_logs("replica certificates", "replicaCertificates"),
    "Get-VMAssignableDevice": _of_vms("Get-VMAssignableDevice", AssignedDevices=[], AssignableDevices=0),
    "Get-VMGpuPartitionAdapter": _of_vms("Get-VMGpuPartitionAdapter", GpuPartitions=0),
    "a VM's disks through WMI": _of_vms("disks", HardDrives=[]),
    "a VM's adapters through WMI": _of_vms("adapters", NetworkAdapters=[]),
    ": checkpoints": _of_vms("checkpoints", Checkpoints=[]),
    "counters": _emptying("counters", "samples", asked=lambda it: it.get("samples")),
    ": counters": _on_hosts("counters", "samples", "CpuPercent", "AvailableMemory", *_VM_SAMPLES),
    "host counters": _on_hosts("host counters", "samples", "CpuPercent", "AvailableMemory"),
    "VM counters": _on_hosts("VM counters", "samples", *_VM_SAMPLES),
    "performance history": _history("performance history"),
    ": performance history": _history("{node}: performance history"),
    "performance history of VMs": _history("performance history of VM.Cpu.Usage", "VM.Cpu.Usage"),
    "performance history of volumes": _history("{node}: performance history of Volume.Size.Total", "Volume.Size.Total"),
    "event logs": _emptying("event logs", "migrationEvents"),
    ": event log": _of_logs("event log", "migrationEvents"),
    "incidents": _emptying("incidents", "incidentLogs"),
    ": incidents": _of_logs("incidents", "incidentLogs"),
    "patch nights": _emptying("patch nights", "maintenanceEvents", "eventLogs"),
    ": patch nights": _of_logs("patch nights", "maintenanceEvents", "eventLogs"),
}
"""Each query of the collector, named by the fixed part of its `where` if it has one of its own."""


def _without_memory(inventory: Json, hosts: slice) -> None:
    for host in _entries(inventory, "hosts")[hosts]:
        _drop(_entries(host, "VMHost"), "MemoryCapacity")
        _drop(_entries(host, "ComputerSystem"), "TotalPhysicalMemory")


def _without_last_node(inventory: Json) -> None:
    last = "".join(_hosts(inventory)[-1:])
    _keep(inventory, "nodes", lambda entry: not _is_on(entry, last, "Name"))


def _without_vms_of_a_node(inventory: Json) -> None:
    """Nothing would show that VMs without roles are missing."""
    _silence(inventory, str(_largest_role(inventory)[0].get("ComputerName")), "vms")


def _largest_role(inventory: Json) -> tuple[Json, str]:
    """Return the largest VM that has a role, and the role's name."""
    roles = {str(entry.get("VmId")).lower(): entry.get("OwnerGroup") for entry in _entries(inventory, "resources")}
    vm = _largest_vm({"vms": [vm for vm in _entries(inventory, "vms") if str(vm.get("Id")).lower() in roles]})
    return vm, str(roles.get(str(vm.get("Id")).lower()))


def _without_vm_of_a_role(inventory: Json) -> None:
    vm, _ = _largest_role(inventory)
    _keep(inventory, "vms", lambda entry: entry is not vm)


def _without_role_of_a_vm(inventory: Json) -> None:
    _, role = _largest_role(inventory)
    _keep(inventory, "groups", lambda entry: entry.get("Name") != role)
    _keep(inventory, "resources", lambda entry: entry.get("OwnerGroup") != role)


def _without_vm_memory(inventory: Json) -> None:
    _drop([_largest_vm(inventory)], "MemoryStartup", "MemoryAssigned", "Memory")


def _without_vm_state(inventory: Json) -> None:
    """Its role and the memory that it holds would tell too."""
    vm = _largest_vm(inventory)
    resources = (one for one in _entries(inventory, "resources") if one.get("VmId") == vm.get("Id"))
    roles = {vm.get("Name"), *(resource.get("OwnerGroup") for resource in resources)}
    _drop([group for group in _entries(inventory, "groups") if group.get("Name") in roles], "State")
    _drop([vm], "State", "EnabledState", "MemoryAssigned")


def _without_used_volume(inventory: Json) -> None:
    """Nothing would show that a volume without files is missing."""
    paths = [str(drive.get("Path")).lower() for drive in _entries(inventory, "vms", "HardDrives")]
    for volume in _entries(inventory, "sharedVolumes"):
        folders = tuple(f"{part.get('FriendlyVolumeName')}\\".lower() for part in _entries(volume, "SharedVolumeInfo"))
        if any(path.startswith(folders) for path in paths):
            inventory["sharedVolumes"] = [
                other for other in _entries(inventory, "sharedVolumes") if other is not volume
            ]
            return


def _without_last_drive(inventory: Json) -> None:
    if _has_pool(inventory):
        inventory["physicalDisks"] = _entries(inventory, "physicalDisks")[:-1]


OMISSIONS: dict[str, Callable[[Json], object]] = {
    "without the quorum": lambda inventory: _drop([inventory], "quorum"),
    "without nodes": lambda inventory: _drop([inventory], "nodes"),
    "without one node": _without_last_node,
    "without hosts": lambda inventory: _drop([inventory], "hosts"),
    "without one host": lambda inventory: [_silence(inventory, node, "hosts") for node in _hosts(inventory)[-1:]],
    "without the memory of nodes": lambda inventory: _without_memory(inventory, slice(None)),
    "without the memory of one node": lambda inventory: _without_memory(inventory, slice(-1, None)),
    "without VMs": lambda inventory: _drop([inventory], "vms"),
    "without VMs and roles": lambda inventory: inventory.update(vms=[], groups=[], resources=[]),
    "without the VMs of one node": _without_vms_of_a_node,
    "without the VM of one role": _without_vm_of_a_role,
    "without the memory of one VM": _without_vm_memory,
    "without the state of one VM": _without_vm_state,
    "without roles": lambda inventory: _drop([inventory], "groups", "resources"),
    "without groups": lambda inventory: _drop([inventory], "groups"),
    "without resources": lambda inventory: _drop([inventory], "resources"),
    "without the role of one VM": _without_role_of_a_vm,
    "without volumes": lambda inventory: _drop([inventory], "sharedVolumes"),
    "without one volume": _without_used_volume,
    "without the pool's drives": lambda inventory: _drop([inventory], "physicalDisks"),
    "without one drive": _without_last_drive,
    "without virtual disks": lambda inventory: _drop([inventory], "virtualDisks"),
}
"""The essential parts, each left out without a problem that says so."""
