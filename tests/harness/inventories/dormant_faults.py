"""A sound inventory with every fact that Health checks, and a change for each dormant fault."""

from collections.abc import Callable
from typing import Any

from tests.harness.inventories.collected_inventories import GIB, Json, collected_by

Change = Callable[[Json], object]
KESSEL = "b7e1c0de-0001-4000-8000-000000000001"
FAULT = "Microsoft.Health.FaultType."


def sound(*, has_pool: bool = False) -> Json:
    """Return three nodes with every fact that the health checks need. The first VM, Kessel, runs on HV1."""
    inventory = collected_by("0.4")
    if not has_pool:
        for section in ("storagePool", "physicalDisks", "virtualDisks", "storageJobs"):
            del inventory[section]
        inventory["cluster"]["S2DEnabled"] = 0
    inventory["quorum"]["State"] = "Online"
    inventory.update(history=[], samples=[], migrationEvents=[], healthFaults=[], errorLogs=[], volumeStates=[])
    inventory["networkNames"] = [{"Name": "PLANT", "StatusKerberos": 0, "StatusDNS": 0}]
    for number, entry in enumerate(inventory["hosts"]):
        name = entry["ComputerName"]
        entry.update(
            ClockOffsetSeconds=0,
            Restart={"RebootPending": False, "RebootRequired": False},
            Services=[{"Name": service, "Started": True, "StartMode": "Auto"} for service in ("vmms", "MSiSCSI")],
            SystemVolume={"FreeSpace": 80 * GIB},
            Bios={"SMBIOSBIOSVersion": "2.19.1"},
            MpioDisks=[{"SerialNumber": "600A0B80", "NumberPaths": 4}],
            IscsiSessions=[{"IsPersistent": True, "NumberOfConnections": 1} for _ in range(2)],
            NetAdapters=[
                {"Name": port, "MediaConnectState": 1, "MtuSize": 1500} for port in ("Port 1", "Port 2", "LAN")
            ],
            MigrationPorts=[{"LocalPort": 6600}],
        )
        entry["VMHost"]["VirtualMachineMigrationEnabled"] = True
        entry["VMHost"]["MacAddressMinimum"] = f"00155D0A0{number}00"
        inventory["errorLogs"].append({"ComputerName": name, "Events": []})
        inventory["volumeStates"].append({"Name": "Cluster Disk 2", "Node": name, "StateInfo": "Direct"})
    for vm in inventory["vms"]:
        vm["OperationalStatus"] = ["Ok"]
    return inventory


def setting(path: str, **values: object) -> Change:
    """Return a change of the objects at a path such as `hosts.0.Restart`, in which * stands for all."""

    def change(inventory: Json) -> None:
        entries: list[Any] = [inventory]
        for step in filter(None, path.split(".")):
            if step == "*":
                entries = [inner for entry in entries for inner in entry]
            else:
                entries = [entry[int(step) if step.isdigit() else step] for entry in entries]
        for entry in entries:
            entry.update(values)

    return change


def both(*changes: Change) -> Change:
    return lambda inventory: [change(inventory) for change in changes]


def logged(number: int, times: int = 1, node: int = 0, **values: str) -> Change:
    return setting(
        f"errorLogs.{node}", Events=[{"Id": number, "TimeCreated": "2026-03-10T08:00:00Z", **values}] * times
    )


def in_last_hour(log: str, provider: str, number: int, *fields: str, level: int = 2) -> Change:
    """Return a change that adds a complete log of HV1 with one event, from shortly before the reading."""

    def change(inventory: Json) -> None:
        excerpts = inventory.setdefault("incidentLogs", [])
        event = {"RecordId": len(excerpts) + 1, "TimeCreated": "2026-12-27T10:00:00Z", "Level": level}
        event |= {"ProviderName": f"Microsoft-Windows-{provider}", "Id": number, "Properties": list(fields)}
        times = {"CompleteFrom": "2026-12-20T10:34:56Z", "CompleteUntil": inventory["collected"]}
        excerpts.append({"ComputerName": "HV1", "LogName": log, **times, "Events": [event]})

    return change


def same_mac(other: int, **values: object) -> Change:
    shared = {"MacAddress": "00155D7B3C10", "DynamicMacAddressEnabled": False}
    return both(
        setting("vms.0.NetworkAdapters.0", **shared), setting(f"vms.{other}.NetworkAdapters.0", **shared | values)
    )


def same_disk(inventory: Json) -> None:
    inventory["vms"][2]["HardDrives"][0]["Path"] = inventory["vms"][0]["HardDrives"][0]["Path"]


def file_system(name: str) -> Change:
    return setting("sharedVolumes.0.SharedVolumeInfo.0.Partition", FileSystem=name)


def pressure(percent: float) -> Change:
    week = {"Id": KESSEL, "Start": "2026-03-07T00:00:00Z", "StepSeconds": 3_600, "Values": f"{percent}," * 48}
    return setting("", history=[week | {"Series": "VM.Memory.Pressure"}])


def health_fault(kind: str, severity: object = "Minor") -> Change:
    return setting("", healthFaults=[{"FaultType": FAULT + kind, "PerceivedSeverity": severity}] * 2)


MIGRATED_LATER = setting(
    "",
    migrationEvents=[
        {"Id": number, "TimeCreated": f"2026-03-11T08:00:{second}Z", "MachineName": "HV2", "Properties": ["K", KESSEL]}
        for number, second in ((20413, 10), (20415, 30))
    ],
)
NO_CONNECTION = setting("volumeStates.0", StateInfo="BlockRedirected", BlockRedirectedIOReason="NoDiskConnectivity")
LOST_PATHS = setting("hosts.0.MpioDisks.0", NumberPaths=2)
LOST_SESSION = setting("hosts.0", IscsiSessions=[{"IsPersistent": True, "NumberOfConnections": 1}])
SECOND_LUN = [{"SerialNumber": serial, "NumberPaths": 4} for serial in ("600A0B80", "600A0B81")]
MISSING_LUN = both(setting("hosts.0", MpioDisks=SECOND_LUN), setting("hosts.1", MpioDisks=SECOND_LUN))
NO_ADAPTER = setting("hosts.1.NetAdapters.*", MediaConnectState="Disconnected")
VMMS_STOPPED = setting("hosts.0.Services.0", Started=False, StartMode="Disabled")
OTHER_TRANSPORT = both(
    setting("hosts.*.VMHost", VirtualMachineMigrationPerformanceOption="SMB"),
    setting("hosts.2.VMHost", VirtualMachineMigrationPerformanceOption="TCPIP"),
)
_VMMS_LOG = ("Microsoft-Windows-Hyper-V-VMMS-Admin", "Hyper-V-VMMS")
_CLUSTER_LOG = ("System", "FailoverClustering")
_REPLICATED = setting("vms.0", ReplicationMode="Primary", ReplicationState="Replicating", ReplicationHealth="Normal")
FAILED_START = both(
    setting("vms.0", State="Off"),
    in_last_hour(*_CLUSTER_LOG, 1069, "Virtual Machine Kessel", "Kessel", "Virtual Machine"),
)
FAILED_START_OF_HYPER_V = both(setting("vms.0", State="Off"), in_last_hour(*_VMMS_LOG, 15130, "Kessel", KESSEL))
WARNINGS: list[tuple[str, str, Change]] = [
    ("restart-pending", "HV1, HV2 and HV3 are", setting("hosts.*.Restart", RebootPending=True)),
    ("restart-pending", "HV2 is", setting("hosts.1.Restart", RebootRequired=True)),
    ("restart-scheduled", "HV1", setting("hosts.0.Restart", AUOptions=4)),
    ("service-stopped", "iSCSI Initiator", setting("hosts.0.Services.1", Started=False)),
    ("service-not-automatic", "iSCSI", setting("hosts.2.Services.1", StartMode="Manual")),
    ("clock", "on HV2 is off by 6 min", setting("hosts.1", ClockOffsetSeconds=-360)),
    ("clock", "on HV1 is", both(setting("hosts.*", ClockOffsetSeconds=900), setting("hosts.0", ClockOffsetSeconds=0))),
    ("system-drive-full", "HV1 has only 3 GB", setting("hosts.0.SystemVolume", FreeSpace=3 * GIB)),
    ("firmware", "HV1 has", setting("hosts.0.Bios", SMBIOSBIOSVersion="2.4")),
    ("vm-rights", "HV1", logged(21024, Code="80070569", VmId=KESSEL)),
    ("node-removed", "HV2 dropped out", in_last_hour(*_CLUSTER_LOG, 1135, "HV2")),
    ("node-removed", "dropped out", both(logged(1135), logged(1135, node=1))),
    ("name-sign-in", "PLANT", setting("networkNames.0", StatusKerberos=1326, StatusDNS=9005)),
    ("name-not-in-dns", "PLANT", setting("networkNames.0", StatusDNS=9005)),
    ("adapter-down", "HV2 has lost the link of Port 2", setting("hosts.1.NetAdapters.1", MediaConnectState=2)),
    ("packet-size", "HV3 has", setting("hosts.2.NetAdapters.2", MtuSize=9000)),
    ("no-migration-listener", "HV1", setting("hosts.0", MigrationPorts=[])),
    ("mac-range", "HV1 and HV2", setting("hosts.1.VMHost", MacAddressMinimum="00155D0A0000")),
    ("mac-duplicate", "Kessel and Keys", same_mac(4)),
    ("mac-duplicate", "Kessel and Keys", same_mac(4, MacAddress="00-15-5d-7b-3c-10", DynamicMacAddressEnabled=True)),
    ("mac-duplicate", "Kessel and Keys", same_mac(5)),
    ("migration-failed", "Kessel", logged(21024, VmId=KESSEL.upper())),
    ("san-paths-lost", "HV1", both(LOST_PATHS, LOST_SESSION, logged(153, 50))),
    ("san-lun-missing", "HV3 lacks a LUN", MISSING_LUN),
    ("san-single-path", "HV1, HV2 and HV3", setting("hosts.*.MpioDisks.0", NumberPaths=1)),
    ("iscsi-not-persistent", "HV2", setting("hosts.1.IscsiSessions.1", IsPersistent=False)),
    ("iscsi-connections-lost", "HV1", LOST_SESSION),
    ("volume-not-connected", "HV1 reaches Lager", both(NO_CONNECTION, LOST_PATHS, logged(5120))),
    ("volume-not-connected", "HV3 reaches Lager", setting("volumeStates.2", BlockRedirectedIOReason=3)),
    ("volume-paused", "HV1 can't access Lager", setting("volumeStates.0", StateInfo=1)),
    ("volume-filtered", "Lager", setting("volumeStates.*", FileSystemRedirectedIOReason=4 + 8)),
    (
        "volume-filtered",
        "Lager",
        setting("volumeStates.0", FileSystemRedirectedIOReason="IncompatibleFileSystemFilter"),
    ),
    ("refs-on-san", "Lager", file_system("ReFS")),
    ("refs-on-san", "Lager", file_system("CSVFS_ReFS")),
    ("refs-on-san", "Lager", setting("sharedVolumes.0.SharedVolumeInfo.0.Partition", FileSystemType=32769)),
    ("role-locked", "Kessel", setting("groups.0", LockedFromMoving=1)),
    ("refs-on-san", "Lager", setting("volumeStates.*", FileSystemRedirectedIOReason="UserRequest, FileSystemReFs")),
    ("storage-errors", "HV1", logged(5120)),
    ("storage-errors", "HV1", logged(5142)),
    ("storage-errors", "HV1", logged(129, 12)),
    ("file-system-errors", "HV1", logged(55)),
    ("health-service", "fault StorageEnclosure.FanError", health_fault("StorageEnclosure.FanError")),
    ("disk-used-twice", "Kessel", same_disk),
    ("share-inside", "Kessel", setting("vms.0", DvdDrives=[{"Path": "\\\\HV2\\ISO\\setup.iso"}])),
    ("witness-in-dfs", "DFS", setting("quorum", SharePath="\\\\WERK.example\\shares\\witness")),
    ("strict-heartbeats", "only 5 s", setting("cluster", SameSubnetThreshold=5)),
    ("start-failed", "Kessel failed", FAILED_START),
    ("start-errors", "Kessel failed to start", FAILED_START_OF_HYPER_V),
    ("vm-errors", "9999 for Kessel", in_last_hour(*_VMMS_LOG, 9999, "Kessel", KESSEL, "0x80070020")),
    ("replication-errors", "Kessel", both(_REPLICATED, in_last_hour(*_VMMS_LOG, 32022, "Kessel", KESSEL))),
    ("merge-failed", "Kessel", in_last_hour(*_VMMS_LOG, 19100, "Kessel", KESSEL)),
    ("checkpoint-errors", "Kessel", in_last_hour(*_VMMS_LOG, 18012, "Kessel", KESSEL)),
    ("failure-not-over", "may not be over", in_last_hour(*_CLUSTER_LOG, 5121, "Lager", "Cluster Disk 2")),
]
CRITICAL: list[tuple[str, str, Change]] = [
    ("switch-unknown", "Gone of Kessel", setting("vms.0.NetworkAdapters.0", SwitchName="Gone")),
    ("switch-not-external", "HV2", setting("hosts.1.Switches.0", SwitchType="Private")),
    ("share-on-node", "Kessel", setting("vms.0", ConfigurationLocation="\\\\HV2\\VMs\\Kessel")),
]
NOTES: list[tuple[str, str, Change]] = [
    ("logged-notes", "warnings", logged(5120, 3, Code="c0130021")),
    ("logged-notes", "warnings", logged(153, 3)),
    ("unplaced-errors", "1 error", in_last_hour(*_CLUSTER_LOG, 9999)),
    ("vm-remarks", "9998 for Kessel", in_last_hour(*_VMMS_LOG, 9998, "Kessel", KESSEL)),
    ("migration-options", "HV3", OTHER_TRANSPORT),
    ("vm-busy", "Kessel", setting("vms.0", OperationalStatus=["InService", "BackingUpVirtualMachine"])),
    ("vm-in-transition", "Kessel", setting("vms.0", State="Stopping")),
    ("vm-short-of-memory", "Kessel", pressure(160)),
    ("vm-short-of-memory", "Kessel", pressure(1.6)),
    ("vm-short-of-memory", "Kessel", setting("vms.0", MemoryDemand=24 * GIB)),
]
OF_POOL: list[tuple[str, str, Change]] = [
    ("storage-job", "Rebalance", setting("", storageJobs=[{"Name": "Pool-Rebalance", "JobState": "Running"}])),
]
HARMLESS: dict[str, Change] = {
    "only the collector's clock is off": setting("hosts.*", ClockOffsetSeconds=900),
    "a few seconds": setting("hosts.0", ClockOffsetSeconds=20),
    "a policy that is off": setting("hosts.*.Restart", AUOptions=4, NoAutoUpdate=1),
    "no iSCSI": both(setting("hosts.*", IscsiSessions=[]), setting("hosts.*.Services.1", Started=False)),
    "a boot LUN": lambda inventory: inventory["hosts"][0]["MpioDisks"].append({"SerialNumber": "B", "NumberPaths": 1}),
    "a LUN without its paths": both(
        MISSING_LUN, setting("hosts.2", MpioDisks=[SECOND_LUN[0], {"SerialNumber": "600A0B81"}])
    ),
    "a spare adapter": setting("hosts.0.NetAdapters.2", Name="Spare", MediaConnectState=2),
    "other hardware": both(setting("hosts.0.Bios", SMBIOSBIOSVersion="U30"), setting("nodes.0", Model="DL380")),
    "no domain": both(setting("cluster", AdministrativeAccessPoint="Dns"), setting("networkNames.0", StatusKerberos=1)),
    "another VLAN": same_mac(4, VlanId=7),
    "a dynamic address of a VM that is off": same_mac(5, DynamicMacAddressEnabled=True),
    "NTFS": file_system("CSVFS_NTFS"),
    "tiering and BitLocker": setting("volumeStates.*", FileSystemRedirectedIOReason=8 + 16),
    "a VM that has left": logged(21024, node=1, VmId=KESSEL),
    "a VM that has migrated since": both(logged(21024, VmId=KESSEL), MIGRATED_LATER),
    "relaxed heartbeats": setting("cluster", SameSubnetDelay=2000, SameSubnetThreshold=10),
    "a vote that keeps the count odd": setting("cluster", WitnessDynamicWeight=0),
    "a moment of demand": both(pressure(80), setting("vms.0", MemoryDemand=24 * GIB)),
    "information": health_fault("Cluster.Note", 2),
}
