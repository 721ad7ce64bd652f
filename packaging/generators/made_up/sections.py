"""The sections of an inventory that describe how a cluster is set up."""

import re
from datetime import UTC, datetime, timedelta

from hvgui.cluster.rules.storage.new_files import MADE_UP_ROOT
from made_up.cluster import MIB, Disk, Host, Json, MadeUpCluster, Vm, Volume, guid_of
from made_up.loads import host_share, vm_load

SWITCH = "VM Network"
_NETWORKS = (
    ("Management", "ClusterAndClient", 70_240),
    ("Cluster A", "Cluster", 30_240),
    ("Cluster B", "Cluster", 30_241),
)
_WITNESS_DISK = "Cluster Disk Witness"
_HEALTH = {"OK": "Healthy", "Predictive Failure": "Warning", "Lost Communication": "Warning"}


def utc_text(moment: datetime) -> str:
    """Return a moment as the collector writes it."""
    precision = "milliseconds" if moment.microsecond else "seconds"
    return moment.astimezone(UTC).isoformat(timespec=precision).replace("+00:00", "Z")


def inventory(cluster: MadeUpCluster) -> Json:
    """Return the inventory without measurements. A node that is down reports neither itself nor its VMs."""
    silent = [host for host in cluster.hosts if host.state == "Down"]
    roles = [vm for vm in cluster.vms if vm.is_clustered]
    numbered = list(enumerate(cluster.hosts, start=11))
    return {
        "format": "hvgui-inventory",
        "version": 1,
        "collected": utc_text(cluster.collected),
        "utcOffsetMinutes": (cluster.collected.utcoffset() or timedelta()) // timedelta(minutes=1),
        "problems": [{"where": host.name, "message": "The node doesn't respond."} for host in silent],
        "cluster": _cluster(cluster),
        "quorum": _quorum(cluster),
        "nodes": [_node(host) for host in cluster.hosts],
        "hosts": [_host(cluster, host, number) for number, host in numbered if host not in silent],
        "networks": [
            {
                "Name": name,
                "Id": guid_of(name),
                "Role": role,
                "Address": _address(row, 0),
                "Metric": metric,
                "State": "Up",
            }
            for row, (name, role, metric) in enumerate(_NETWORKS)
        ],
        "networkInterfaces": [
            {
                "Node": host.name,
                "Network": name,
                "Adapter": _adapter(row),
                "Address": _address(row, number),
                "State": "Unavailable" if host in silent else "Up",
            }
            for number, host in numbered
            for row, (name, _, _) in enumerate(_NETWORKS)
        ],
        "sharedVolumes": [_shared_volume(cluster, volume, row) for row, volume in enumerate(cluster.volumes)],
        "disks": [_witness_disk(cluster)] if cluster.witness == "disk" else [],
        **(_pool(cluster) if cluster.drive_bytes else {}),
        "groups": [_group(vm) for vm in roles],
        "resources": [
            {
                "OwnerGroup": vm.role.get("Name", vm.name),
                "OwnerNode": vm.host.name,
                "State": _online(vm),
                "VmId": vm.guid,
            }
            for vm in roles
        ],
        "vms": [_vm(cluster, vm) for vm in cluster.vms if vm.host not in silent],
    }


def _address(network: int, host: int) -> str:
    return f"10.40.{network + 1}.{host}"


def _adapter(network: int) -> str:
    return f"SLOT 2 Port {network}" if network else f"vEthernet ({SWITCH})"


def _cluster(cluster: MadeUpCluster) -> Json:
    level = cluster.release.functional_level
    about: Json = {"Name": cluster.name, "Domain": cluster.domain, "SameSubnetDelay": 1000}
    about["SameSubnetThreshold"] = 5
    if level:
        about["SameSubnetThreshold"] = 20 if level >= 10 else 10
        about["DynamicQuorum"] = 1
    if level >= 9:
        about |= {"ClusterFunctionalLevel": level, "S2DEnabled": int(bool(cluster.drive_bytes))}
        about |= {"ResiliencyDefaultPeriod": 240, "AutoBalancerMode": 0, "AutoBalancerLevel": 1}
    return about


def _quorum(cluster: MadeUpCluster) -> Json:
    older, witness = {
        "": ("NodeMajority", {}),
        "disk": ("NodeAndDiskMajority", {"QuorumResource": _WITNESS_DISK, "ResourceType": "Physical Disk"}),
        "share": (
            "NodeAndFileShareMajority",
            {
                "QuorumResource": "File Share Witness",
                "ResourceType": "File Share Witness",
                "SharePath": r"\\nas\witness",
            },
        ),
        "cloud": ("", {"QuorumResource": "Cloud Witness", "ResourceType": "Cloud Witness", "AccountName": "witness"}),
    }[cluster.witness]
    return {"QuorumType": "Majority" if cluster.release.functional_level >= 9 else older, **witness}


def _node(host: Host) -> Json:
    return {"Name": host.name, "State": host.state, "NodeWeight": 1, "DynamicWeight": int(host.state != "Down")}


def _host(cluster: MadeUpCluster, host: Host, number: int) -> Json:
    cpu = host.cpu
    socket = {"Name": cpu.name, "Manufacturer": cpu.manufacturer, "NumberOfCores": cpu.cores}
    system = {"Domain": cluster.domain, "TotalPhysicalMemory": host.memory_bytes}
    return {
        "ComputerName": host.name,
        "ComputerSystem": system | {"Manufacturer": host.manufacturer, "Model": host.model},
        "OperatingSystem": {
            "Version": host.release.version,
            "Caption": f"Microsoft Windows Server {host.release.name} Datacenter",
            "SystemDrive": "C:",
        },
        "Updates": [{"HotFixID": update} for update in host.updates],
        "Processors": [
            socket | {"NumberOfLogicalProcessors": cpu.cores * cpu.threads_per_core} for _ in range(host.sockets)
        ],
        "Adapters": [
            {
                "NetConnectionID": _adapter(row),
                "IPAddress": [_address(row, number)],
                "DefaultIPGateway": [] if row else [_address(row, 1)],
                "Speed": cluster.migration_bits_per_second,
            }
            for row in range(len(_NETWORKS))
        ],
        "VMHost": {
            "LogicalProcessorCount": host.logical_processors,
            "MemoryCapacity": host.memory_bytes,
            "MaximumVirtualMachineMigrations": 2,
            "MaximumStorageMigrations": 2,
            "VirtualMachineMigrationPerformanceOption": "SMB" if cluster.drive_bytes else "Compression",
        },
        "Switches": [
            {"Name": SWITCH, "SwitchType": "External", "AllowManagementOS": True, "NetAdapterNames": ["NIC1", "NIC2"]}
        ],
    }


def _owner(cluster: MadeUpCluster, row: int) -> str:
    up = [host for host in cluster.hosts if host.state == "Up"] or cluster.hosts
    return up[row % len(up)].name


def _cluster_disk(cluster: MadeUpCluster, volume: Volume) -> str:
    if cluster.drive_bytes:
        return f"Cluster Virtual Disk ({volume.name})"
    return f"Cluster Disk {volume.name}"


def _shared_volume(cluster: MadeUpCluster, volume: Volume, row: int) -> Json:
    used = cluster.used_bytes(volume)
    partition = {"Size": volume.size_bytes, "UsedSpace": used, "FreeSpace": volume.size_bytes - used}
    return {
        "Name": _cluster_disk(cluster, volume),
        "State": "Online",
        "OwnerNode": _owner(cluster, row),
        "SharedVolumeInfo": [{"FriendlyVolumeName": rf"C:\ClusterStorage\{volume.name}", "Partition": partition}],
    }


def _witness_disk(cluster: MadeUpCluster) -> Json:
    disk = {"Name": _WITNESS_DISK, "OwnerGroup": "Cluster Group", "OwnerNode": _owner(cluster, 0)}
    return disk | {"Size": 1024 * MIB, "IsWitness": True, "Paths": ["Q:"]}


def _pool(cluster: MadeUpCluster) -> Json:
    return {
        "storagePool": {"FriendlyName": f"S2D on {cluster.name}", "Size": cluster.pool_bytes},
        "physicalDisks": [
            {
                "Node": host.name,
                "UniqueId": guid_of(host.name, slot),
                "SlotNumber": slot,
                "SerialNumber": guid_of(host.name, slot)[-10:].upper(),
                "MediaType": "SSD",
                "BusType": "SAS",
                "Usage": "Auto-Select",
                "Size": cluster.drive_bytes,
                "HealthStatus": _HEALTH.get(status, "Unhealthy"),
                "OperationalStatus": [status],
            }
            for host in cluster.hosts
            for slot, status in enumerate(host.drives)
        ],
        "virtualDisks": [
            {
                "FriendlyName": volume.name,
                "ClusterDisk": _cluster_disk(cluster, volume),
                "Size": volume.size_bytes,
                "FootprintOnPool": volume.size_bytes * cluster.copies,
                "ProvisioningType": "Fixed",
                "HealthStatus": "Healthy",
                "ResiliencySettingName": "Mirror",
                "NumberOfDataCopies": cluster.copies,
                "PhysicalDiskRedundancy": cluster.copies - 1,
                "FaultDomainAwareness": "StorageScaleUnit",
            }
            for volume in cluster.volumes
        ],
        "storageJobs": [],
    }


def _online(vm: Vm) -> str:
    return "Online" if vm.state in ("Running", "Paused") else "Offline"


def _group(vm: Vm) -> Json:
    group = {"Name": vm.name, "GroupType": "VirtualMachine", "OwnerNode": vm.host.name, "State": _online(vm)}
    return group | {"Priority": vm.priority} | vm.role


def _vm(cluster: MadeUpCluster, vm: Vm) -> Json:
    load = vm_load(vm, cluster.collected)
    is_modern = cluster.release.functional_level > 0
    holds_memory = vm.state in ("Running", "Paused")
    described: Json = {
        "ComputerName": vm.host.name,
        "Name": vm.name,
        "Id": vm.guid,
        "State": vm.state,
        "Generation": 2 if is_modern else 1,
        "Version": cluster.release.vm_version,
        "ProcessorCount": vm.vcpus,
        "CPUUsage": int(100 * host_share(vm, load.cpu_share)) if vm.is_running else 0,
        "MemoryStartup": vm.memory_bytes // 2 if vm.is_dynamic else vm.memory_bytes,
        "MemoryAssigned": load.assigned_bytes if holds_memory else 0,
        "DynamicMemoryEnabled": vm.is_dynamic,
        "IsClustered": vm.is_clustered,
        "HardDrives": _hard_drives(vm, len(vm.checkpoints), is_modern=is_modern),
        "NetworkAdapters": [
            {"Name": "Network Adapter", "SwitchName": SWITCH, "MacAddress": f"00155D{vm.guid[:6].upper()}"}
        ],
    }
    if vm.is_running:
        described["Heartbeat"] = "OkApplicationsUnknown"
    if vm.is_dynamic:
        described |= {"MemoryMinimum": vm.memory_bytes // 4, "MemoryMaximum": vm.memory_bytes}
        described |= {
            "MemoryDemand": load.demand_bytes if holds_memory else 0,
            "Memory": {"Buffer": 20, "Priority": 50},
        }
    if vm.checkpoints:
        described["ParentSnapshotId"] = guid_of(vm.guid, len(vm.checkpoints) - 1)
        described["Checkpoints"] = [
            {
                "Name": checkpoint.name,
                "Id": guid_of(vm.guid, depth),
                "ParentSnapshotId": guid_of(vm.guid, depth - 1) if depth else None,
                "CreationTime": utc_text(checkpoint.created),
                "State": "Off",
                "ProcessorCount": vm.vcpus,
                "HardDrives": _hard_drives(vm, depth, is_modern=is_modern),
            }
            for depth, checkpoint in enumerate(vm.checkpoints)
        ]
    return described | vm.properties


def _hard_drives(vm: Vm, depth: int, *, is_modern: bool) -> list[Json]:
    """Return the files that a VM wrote to after `depth` checkpoints."""
    return [
        {
            "Path": _path(vm, disk, row, depth) + ("x" if is_modern else ""),
            "ControllerType": "SCSI" if is_modern or row else "IDE",
            "ControllerNumber": 0,
            "ControllerLocation": row,
            "VhdType": "Differencing" if depth else "Dynamic",
            "Size": disk.size_bytes,
            "FileSize": vm.checkpoints[depth - 1].file_bytes(disk) if depth else disk.file_bytes,
        }
        for row, disk in enumerate(vm.disks)
    ]


def _path(vm: Vm, disk: Disk, row: int, depth: int) -> str:
    name = re.sub(r'[<>:"/\\|?*]', "_", vm.name)
    folder = MADE_UP_ROOT if disk.volume is None else rf"C:\ClusterStorage\{disk.volume.name}"
    stem = rf"{folder}\{name}\{name}" + (f"-data{row}" if row else "")
    if depth:
        return f"{stem}_{guid_of(vm.guid, row, depth).upper()}.avhd"
    return f"{stem}.vhd"
