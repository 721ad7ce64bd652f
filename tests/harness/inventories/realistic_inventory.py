"""A small, working cluster whose VMs have what real ones have, as the current collector reads it.

GROVE has the nodes OAK, ELM and ASH, with 256 GB in two NUMA nodes each, and Volume1 and Volume2 on a SAN. Unless
noted, a VM runs Windows with 8 GB of static memory, and has a disk at SCSI 0:0 and an empty DVD drive at SCSI 0:1.

    ERP     OAK  nothing special: every job should be quiet about it
    WEB     OAK  Dynamic Memory
    SQL     ELM  32 GB, three SCSI controllers, and a second disk at SCSI 1:0
    WIKI    ELM  Linux, with Dynamic Memory and a dynamic MAC address
    MAIL    ASH  replicated
    FILES   ASH  two checkpoints
    LEGACY  OAK  generation 1, without a SCSI controller
    NESTED  ELM  can run Hyper-V
    TEST    OAK and ASH: two VMs with one name
    SPARE   ASH  off, so that its system wasn't read
"""

import json
from datetime import UTC, datetime, timedelta
from pathlib import Path

from made_up.cluster import GIB, RELEASES, TIB, Checkpoint, Cpu, Disk, Host, Json, MadeUpCluster, Vm, Volume, guid_of
from made_up.hardware import LINUX, dvd_drive, numa_nodes, vm_hardware
from made_up.sections import inventory, utc_text

_COLLECTED = datetime(2026, 10, 20, 8, 35, tzinfo=UTC)
_CPU = Cpu("Intel(R) Xeon(R) Gold 6230 CPU @ 2.10GHz", "GenuineIntel", 20)


def realistic_inventory(release: str = "2022") -> Json:
    """Return the inventory, for a test to change as it likes."""
    cluster = _cluster(release)
    content = inventory(cluster)
    for host, entry in zip(cluster.hosts, content["hosts"], strict=True):
        _complete_host(host, entry)
    for vm, entry in zip(cluster.vms, content["vms"], strict=True):
        _complete_vm(vm, entry)
    _complete_cluster(content)
    _add_peculiarities(content)
    return content


def write_realistic_inventory(folder: Path, content: Json | None = None) -> Path:
    """Write the inventory, or a changed one, and return its path."""
    path = folder / "grove.json"
    path.write_text(json.dumps(content or realistic_inventory()), encoding="utf-8")
    return path


def vm_entry(content: Json, name: str) -> Json:
    """Return the entry of the first VM with a name."""
    return next(entry for entry in content["vms"] if entry["Name"] == name)


def host_entry(content: Json, name: str) -> Json:
    """Return what a node has said about itself."""
    return next(entry for entry in content["hosts"] if entry["ComputerName"] == name)


def _cluster(release: str) -> MadeUpCluster:
    hosts = [Host(name, _CPU, 256 * GIB, RELEASES[release], updates=("KB5000001",)) for name in ("OAK", "ELM", "ASH")]
    oak, elm, ash = hosts
    volumes = [Volume(name, 4 * TIB, other_bytes=200 * GIB) for name in ("Volume1", "Volume2")]
    on_first, on_second = (Disk(volume, 100 * GIB, 40 * GIB) for volume in volumes)
    checkpoints = [
        Checkpoint("Before update", _COLLECTED - timedelta(hours=20), 0.01),
        Checkpoint("After update", _COLLECTED - timedelta(hours=18), 0.01),
    ]
    vms = [
        Vm("ERP", guid_of("ERP"), oak, 4, 8 * GIB, [on_first]),
        Vm("WEB", guid_of("WEB"), oak, 2, 8 * GIB, [on_first], is_dynamic=True),
        Vm("SQL", guid_of("SQL"), elm, 8, 32 * GIB, [on_second, on_second]),
        Vm("WIKI", guid_of("WIKI"), elm, 2, 8 * GIB, [on_first], is_dynamic=True),
        Vm("MAIL", guid_of("MAIL"), ash, 4, 8 * GIB, [on_second]),
        Vm("FILES", guid_of("FILES"), ash, 2, 8 * GIB, [on_second], checkpoints=checkpoints),
        Vm("LEGACY", guid_of("LEGACY"), oak, 1, 8 * GIB, [on_first]),
        Vm("NESTED", guid_of("NESTED"), elm, 4, 8 * GIB, [on_first]),
        Vm("TEST", guid_of("TEST"), oak, 2, 8 * GIB, [on_first]),
        Vm("TEST", guid_of("TEST", 2), ash, 2, 8 * GIB, [on_second], role={"Name": "TEST (2)"}),
        Vm("SPARE", guid_of("SPARE"), ash, 2, 8 * GIB, [on_first], state="Off"),
    ]
    return MadeUpCluster("GROVE", "grove.example", _COLLECTED, hosts, volumes, vms, witness="share")


def _complete_host(host: Host, entry: Json) -> None:
    entry["ComputerSystem"].update(PartOfDomain=True, Manufacturer="Contoso", Model="R2")
    entry["VMHost"].update(NumaSpanningEnabled=True, VirtualMachineMigrationEnabled=True)
    entry.update(
        NumaNodes=numa_nodes(host),
        Bios={"SMBIOSBIOSVersion": "2.19.1"},
        ClockOffsetSeconds=0,
        MigrationPorts=[{"LocalPort": 6600}],
        TpmCertificates=[],
        VirtualSans=[],
    )


def _complete_vm(vm: Vm, entry: Json) -> None:
    folder = entry["HardDrives"][0]["Path"].rpartition("\\")[0]
    entry.update(
        vm_hardware(vm, generation=2),
        ConfigurationLocation=folder,
        SnapshotFileLocation=folder,
        AssignedDevices=[],
        AssignableDevices=0,
        GpuPartitions=0,
        OperationalStatus=["Ok"],
        ReplicationMode="None",
        AutomaticStopAction="Save",
        TpmEnabled=False,
        FibreChannelSans=[],
        IntegrationServices=[{"Name": "Time Synchronization", "Enabled": True}],
    )
    entry["NetworkAdapters"][0].update(DynamicMacAddressEnabled=True, ClusterMonitored=True)
    checkpoints = entry.setdefault("Checkpoints", [])
    if checkpoints:
        parents = [checkpoint["HardDrives"][0]["Path"] for checkpoint in reversed(checkpoints)]
        entry["HardDrives"][0]["ParentPaths"] = parents


def _complete_cluster(content: Json) -> None:
    nodes = [node["Name"] for node in content["nodes"]]
    for group in content["groups"]:
        group.update(PreferredOwners=[], AntiAffinityClassNames=[])
    for resource in content["resources"]:
        resource.update(Name=f"Virtual Machine {resource['OwnerGroup']}", ResourceType="Virtual Machine")
        resource.update(PossibleOwners=list(nodes), ConfigurationOwners=list(nodes))
    content["quorum"]["State"] = "Online"
    content.update(
        collector="Collect-HvguiInventory.ps1 3.2",
        groupSets=[],
        affinityRules=[],
        faultDomains=[],
        checkpointEvents=[],
        networkNames=[{"Name": "GROVE", "StatusKerberos": 0, "StatusDNS": 0}],
        volumeStates=[
            {"Name": volume["Name"], "Node": node, "StateInfo": "Direct"}
            for volume in content["sharedVolumes"]
            for node in nodes
        ],
        errorLogs=[{"ComputerName": node, "Events": []} for node in nodes],
    )


def _add_peculiarities(content: Json) -> None:
    sql = vm_entry(content, "SQL")
    sql.update(ScsiControllers=3, DvdDrives=[dvd_drive("SCSI", 0, 1)])
    sql["HardDrives"][1].update(ControllerNumber=1, ControllerLocation=0)
    legacy = vm_entry(content, "LEGACY")
    legacy.update(Generation=1, ScsiControllers=0, DvdDrives=[dvd_drive("IDE", 1, 0)])
    legacy["HardDrives"][0]["ControllerType"] = "IDE"
    vm_entry(content, "WIKI")["GuestSystem"] = LINUX
    vm_entry(content, "NESTED")["Processor"]["ExposeVirtualizationExtensions"] = True
    vm_entry(content, "MAIL").update(
        ReplicationMode="Primary",
        ReplicationState="Replicating",
        ReplicationHealth="Normal",
        Replication={
            "LastReplicationTime": utc_text(_COLLECTED - timedelta(minutes=2)),
            "ReplicationFrequencySec": 300,
            "ReplicaServerName": "dr.grove.example",
            "ReplicatedDisks": [{"ControllerType": "SCSI", "ControllerNumber": 0, "ControllerLocation": 0}],
        },
    )
