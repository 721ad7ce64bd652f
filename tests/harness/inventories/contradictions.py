"""A change of a sound inventory for each thing that the import mends, sorted by what it must make of that."""

import copy

from hvgui.cluster.records.gaps import Topic
from tests.harness.inventories.collected_inventories import GIB, Json
from tests.harness.inventories.dormant_faults import OTHER_TRANSPORT, Change, both, same_disk, setting, sound


def complete(*, has_pool: bool = False) -> Json:
    """Return the sound cluster of three nodes, with an entry in each list that has bad values."""
    inventory = sound(has_pool=has_pool)
    inventory["disks"] = [_disk("Raw")]
    inventory["storageSystems"] = [{"Name": "SAN", "ClusterDisks": ["Raw"]}]
    if has_pool:
        inventory["storageJobs"] = [{"Name": "Archive-Repair", "VirtualDisk": "Archive", "JobState": "Completed"}]
    return inventory


def _disk(name: str, **values: object) -> Json:
    return {"Name": name, "State": "Online", "OwnerGroup": "Rolle 1", "OwnerNode": "HV1", "Size": GIB, **values}


def _twice(section: str, **values: object) -> Change:
    return lambda inventory: inventory[section].append(copy.deepcopy(inventory[section][0]) | values)


def _rules(*rules: Json) -> Change:
    usual = {"Name": "Apart", "RuleType": "DifferentNode", "Groups": ["Rolle 1"]}
    return both(
        setting("cluster", ClusterFunctionalLevel=11), setting("", affinityRules=[usual | rule for rule in rules])
    )


def _sample(**values: object) -> Change:
    return setting("", samples=[{"ComputerName": "HV1", "Start": "2026-03-14T08:00:00Z", "Seconds": 30, **values}])


def _unequal_sockets(inventory: Json) -> None:
    host = inventory["hosts"][1]
    host["VMHost"].pop("LogicalProcessorCount", None)
    host["Processors"].append(host["Processors"][0] | {"NumberOfCores": 1, "NumberOfLogicalProcessors": 1})


_UNBOUND = setting(
    "hosts.1.Switches.0", NetAdapterNames=[], NetAdapterInterfaceDescriptions=[], NetAdapterInterfaceDescription=None
)
_GUID = "b7e1c0de-0001-4000-8000-0000000000ff"
_NO_VOLUME = "C:\\ClusterStorage\\Gone"
_NO_LEVEL = setting("cluster", ClusterFunctionalLevel=None)
_MIXED_GPUS = both(
    setting("vms.0", GpuPartitions=1),
    setting("hosts.0", PartitionableGpus=[{"PartitionCount": 4}], DismountedDevices=[{"InstanceID": "VEN_10DE"}]),
)

DOUBTS: dict[str, tuple[Topic, Change]] = {
    "a newer format": (Topic.DETAILS, setting("", version=2)),
    "memory that may be gigabytes": (Topic.VM_MEMORY, setting("vms.0", MemoryStartup=64, MemoryAssigned=64)),
    "a disk that is only a text": (Topic.VM_DISKS, setting("vms.0", HardDrives=["HardDiskDrive"])),
    "a role of a VM that isn't clustered": (Topic.ROLES, setting("vms.0", IsClustered=False)),
    "nodes that are up without votes": (
        Topic.VOTES,
        both(setting("nodes.1", DynamicWeight=0), setting("nodes.2", DynamicWeight=0)),
    ),
    "a standalone host with several nodes": (Topic.NODES, setting("", standalone=True)),
    "a role twice": (Topic.ROLES, _twice("groups")),
    "a resource without a role": (Topic.ROLES, _twice("resources", OwnerGroup="Gone", VmId="")),
    "impossible heartbeats": (Topic.HEARTBEATS, setting("cluster", SameSubnetThreshold=1)),
    "a rule without a name": (Topic.AFFINITY_RULES, _rules({"Name": ""})),
    "a rule twice": (Topic.AFFINITY_RULES, _rules({}, {})),
    "a rule of an unknown type": (Topic.AFFINITY_RULES, _rules({"RuleType": "Near"})),
    "a rule with another role": (Topic.AFFINITY_RULES, _rules({"Groups": ["Rolle 1", "Shares"]})),
    "a set that waits for itself": (Topic.GROUP_SETS, setting("", groupSets=[{"Name": "A", "ProviderNames": ["A"]}])),
    "a network twice": (Topic.NETWORKS, _twice("networks")),
    "a second interface that is down": (
        Topic.NETWORK_STATES,
        both(setting("networkInterfaces.0", State="Up"), _twice("networkInterfaces", State="Failed")),
    ),
    "an interface of no network": (Topic.NETWORKS, _twice("networkInterfaces", Network="Gone")),
    "a node without switches": (Topic.SWITCHES, setting("hosts.1", Switches=[])),
    "a switch without a name": (Topic.SWITCHES, setting("hosts.1.Switches.0", Name="")),
    "a switch without a type": (Topic.SWITCHES, both(_UNBOUND, setting("hosts.1.Switches.0", SwitchType=None))),
    "an external switch without adapters": (Topic.SWITCHES, _UNBOUND),
    "a space after a switch's name": (Topic.SWITCHES, setting("hosts.1.Switches.0", Name="LAN ")),
    "fewer processors than the sockets have": (
        Topic.NODE_PROCESSORS,
        setting("hosts.1.VMHost", LogicalProcessorCount=2),
    ),
    "an unknown processor beside others": (Topic.PROCESSOR_MODELS, setting("hosts.1.Processors.0", Name="Xeon W-3375")),
    "a smaller second socket": (Topic.NODE_PROCESSORS, _unequal_sockets),
    "a configuration on no volume": (Topic.VM_FOLDERS, setting("vms.0", ConfigurationLocation=_NO_VOLUME)),
    "a parent on no volume": (
        Topic.DISK_CHAINS,
        setting("vms.0.HardDrives.0", VhdType="Differencing", ParentPaths=[f"{_NO_VOLUME}\\base.vhdx"]),
    ),
    "a disc on no volume": (Topic.DVD_DRIVES, setting("vms.0", DvdDrives=[{"Path": f"{_NO_VOLUME}\\setup.iso"}])),
    "a host that is no node": (Topic.NODES, _twice("hosts", ComputerName="HV9")),
    "a node without a name": (Topic.NODES, _twice("nodes", Name="")),
    "a node twice": (Topic.NODES, _twice("nodes", State="Down")),
    "more memory left than installed": (Topic.HOST_RESERVE, _sample(AvailableMemory=9_000 * GIB, AssignedMemory=GIB)),
    "VMs that exceed their node": (Topic.NODE_MEMORY, setting("vms.0", MemoryAssigned=900 * GIB)),
    "mixed releases": (Topic.NODE_WINDOWS, both(_NO_LEVEL, setting("hosts.0.OperatingSystem", Version="10.0.14393"))),
    "storage in no site": (Topic.FAULT_DOMAINS, setting("storageSystems.0", Site="Moon")),
    "storage with an unknown disk": (
        Topic.FAULT_DOMAINS,
        setting("storageSystems.0", Site="Moon", ClusterDisks=["Gone"]),
    ),
    "GPUs of both kinds": (Topic.NODE_DEVICES, _MIXED_GPUS),
    "an unknown witness": (
        Topic.WITNESS_STATE,
        setting("quorum", QuorumType="Majority", QuorumResource="W", ResourceType="Tape", SharePath=""),
    ),
    "an owner without its disk": (Topic.VOLUME_ACCESS, setting("volumeStates.1", BlockRedirectedIOReason=1)),
    "a path on two disks": (
        Topic.CLUSTER_DISKS,
        both(
            setting("", disks=[_disk("Raw", Paths=["X:"]), _disk("More", Paths=["X:"])]),
            setting("vms.0.HardDrives.0", Path="X:\\Kessel.vhdx"),
        ),
    ),
    "a volume of no node": (Topic.NODES, setting("sharedVolumes.0", OwnerNode="HV9")),
    "a volume twice": (Topic.VOLUME_STATES, _twice("sharedVolumes", State="Failed")),
    "more free space than size": (
        Topic.VOLUME_SPACE,
        setting("sharedVolumes.0.SharedVolumeInfo.0.Partition", UsedSpace=None, FreeSpace=2**55),
    ),
    "two VMs with one ID": (Topic.VMS, _twice("vms", Name="Other")),
    "off here and online there": (
        Topic.VM_STATES,
        both(setting("vms.0", ComputerName="HV2", State="Off", MemoryAssigned=0), setting("groups.0", State="Online")),
    ),
    "a VM of no node": (Topic.NODES, setting("vms.0", ComputerName="HV9")),
    "a VM without a host": (Topic.VMS, both(setting("vms.0", ComputerName=""), setting("groups.0", OwnerNode=""))),
    "only unknown owners": (Topic.POSSIBLE_OWNERS, setting("resources.0", PossibleOwners=["HV9"])),
    "checkpoint files without a base": (
        Topic.CHECKPOINTS,
        both(
            setting("vms.0", Checkpoints=[{"Id": _GUID}], ParentSnapshotId=None),
            setting("vms.0.HardDrives.0", Path="C:\\ClusterStorage\\Volume1\\a.avhdx", VhdType="Differencing"),
        ),
    ),
    "checkpoints in a circle": (
        Topic.CHECKPOINTS,
        setting("vms.0", Checkpoints=[{"Id": _GUID, "ParentSnapshotId": _GUID}]),
    ),
}
"""Each leaves the questions of this topic unknown."""

FAULTS: dict[str, Change] = {
    "witness-failed": setting("quorum", State="Failed"),
    "migration-options": OTHER_TRANSPORT,
    "network": setting("networks.0", State="Partitioned"),
    "switch-not-external": setting("hosts.0.Switches.0", SwitchType="Internal"),
    "local-disk": setting("vms.0.HardDrives.0", Path="D:\\Kessel.vhdx"),
    "vms-unavailable": both(setting("groups.0", State="Failed"), setting("vms.0", State="Off")),
    "node": setting("nodes.0", State="Down"),
    "disk-used-twice": same_disk,
    "drive-failing": setting("physicalDisks.0", OperationalStatus=["Predictive Failure"]),
    "pool": setting("virtualDisks.0", HealthStatus="Warning"),
}
"""By the kind of their finding, in a cluster with a pool."""

HARMLESS: dict[str, Change] = {
    "no format": setting("", format=None),
    "a busy host": _sample(CpuPercent=45),
    "a VM on both ends of a migration": _twice("vms", ComputerName="HV2"),
    "a VM that has just moved": setting("groups.0", OwnerNode="HV2"),
    "a VM that is starting": setting("vms.0", State="Starting"),
    "a preferred owner that was evicted": setting("groups.0", PreferredOwners=["HV9"]),
    "an excluded network that is gone": setting("cluster", MigrationExcludeNetworks=_GUID),
    "a space after a switch's name on all nodes": setting("hosts.*.Switches.0", Name="LAN "),
    "a second interface": _twice("networkInterfaces"),
    "an invalid MAC address": setting("vms.0.NetworkAdapters.0", MacAddress="12-34"),
    "a period of 0 hours": setting("groups.0", FailoverPeriod=0),
    **{
        f"the only {kind}": setting(
            "",
            faultDomains=[
                {"Name": "Here", "Type": kind},
                *({"Name": f"HV{number}", "Type": "Node", "ParentName": "Here"} for number in (1, 2, 3)),
            ],
        )
        for kind in ("Site", "Rack", "Chassis")
    },
}
