"""Enums of the Hyper-V and FailoverClusters modules by number and by name, as inventories hold them.

Names are in lower case without blanks. Numbers of VM states: Microsoft.HyperV.PowerShell.VMState, and the EnabledState
of the WMI provider of 2008 R2; the two do not contradict each other.
"""

from hvgui.cluster.records.balancing import BalancerLevel, BalancerMode
from hvgui.cluster.records.failover import AffinityKind, ResiliencyLevel, StartupSetting
from hvgui.cluster.records.network import NetworkRole, SwitchKind
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.protection import ReplicationHealth, ReplicationRole, ReplicationState
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.snapshots import CheckpointPurpose
from hvgui.cluster.records.storage import Controller, DiskKind, FileSystem, VolumeState
from hvgui.cluster.records.storage_pool import Media
from hvgui.cluster.records.vm_settings import CheckpointType, StartAction, StartDevice, StopAction
from hvgui.cluster.records.vms import Priority, VmState
from hvgui.cluster.releases.profiles import Transport


def _table[T](*rows: tuple[tuple[int | str, ...], T]) -> dict[int | str, T]:
    """Return a lookup from rows that each have the numbers and names of a value, and its meaning."""
    return {key: meaning for keys, meaning in rows for key in keys}


VM_STATES = _table(
    (
        (2, "running", "enabled", 4, "stopping", 32774, 10, "starting", 32770, 11, "reset", 32777, "resuming"),
        VmState.RUNNING,
    ),
    ((32776, "pausing", 9, 32768, "paused"), VmState.PAUSED),
    ((3, "off", "disabled", "poweredoff", "offcritical"), VmState.OFF),
    (
        (6, "saved", 32769, "suspended", 32773, "saving", 32779, "fastsaved", 32780, "fastsaving", "hibernated"),
        VmState.SAVED,
    ),
    (("savedcritical", "fastsavedcritical"), VmState.SAVED),
    (("pausedcritical",), VmState.PAUSED_CRITICAL),
    (
        (
            *range(32783, 32800),
            *("runningcritical", "stoppingcritical", "startingcritical", "resetcritical"),
            *("savingcritical", "pausingcritical", "resumingcritical", "fastsavingcritical"),
        ),
        VmState.CRITICAL,
    ),
)
"""A transitional state maps to its start or end state, because an import contains no unfinished operations.

The numbers of the critical states differ between releases (RunningCritical is 32783 on some and 32785 on others), so a
number only shows that the VM is in some critical state. The collector writes names.
"""

PASSING_STATES = _table(
    ((10, 32770, "starting"), "Starting"),
    ((4, 32774, "stopping"), "Stopping"),
    ((32773, "saving", 32780, "fastsaving"), "Saving"),
    ((11, "reset"), "Reset"),
    ((32776, "pausing"), "Pausing"),
    ((32777, "resuming"), "Resuming"),
)
"""The transitional states among those above, with their names in Hyper-V."""

NODE_STATES = _table(
    ((0, "up"), NodeState.UP),
    ((1, "down", -1, "unknown"), NodeState.DOWN),
    ((2, "paused"), NodeState.PAUSED),
    ((3, "joining"), NodeState.JOINING),
    (("isolated", "quarantined"), NodeState.ISOLATED),
)

NETWORK_ROLES = _table(
    ((0, "none"), NetworkRole.NONE),
    ((1, "cluster", "clusteronly", "internal"), NetworkRole.CLUSTER_ONLY),
    ((3, "clusterandclient", "both"), NetworkRole.CLUSTER_AND_CLIENT),
)

NETWORK_UP = _table(
    ((3, "up", 2, "partitioned"), True),
    ((0, "unavailable", 1, "down", -1, "unknown"), False),
)
"""Get-ClusterNetwork's State: whether any traffic gets through."""

INTERFACE_UP = _table(
    ((3, "up"), True),
    ((0, "unavailable", 1, "failed", 2, "unreachable", -1, "unknown"), False),
)
"""Get-ClusterNetworkInterface's State."""

RESOURCE_ONLINE = _table(
    ((2, "online", 129, "onlinepending", 128, "pending", 1, "initializing"), True),
    ((3, "offline", 4, "failed", 130, "offlinepending", 0, "inherited", -1, "unknown"), False),
)
"""State of a cluster resource, such as a Cluster Shared Volume."""

VOLUME_FAULTS = _table(
    ((0, "nofaults"), VolumeState.DIRECT),
    ((1, "nodirectio"), VolumeState.REDIRECTED),
    (("inmaintenance",), VolumeState.MAINTENANCE),
    ((2, "noaccess", 8, "dismounted"), VolumeState.OFFLINE),
)
"""FaultState of a Cluster Shared Volume."""

VOLUME_ACCESSES = _table(
    ((0, "unavailable", 1, "paused"), False),
    ((2, "direct", 3, "filesystemredirected", 4, "blockredirected"), True),
)
"""StateInfo of Get-ClusterSharedVolumeState: whether the node can use the volume."""

GROUP_ONLINE = _table(
    ((0, "online", 3, "partialonline", 4, "pending"), True),
    ((1, "offline", 2, "failed", -1, "unknown"), False),
)
"""State of a cluster group."""

VM_GROUP = _table(((111, "virtualmachine"), True))
"""GroupType of a VM's group; every other type is another role."""

PRIORITIES = _table(
    ((0, "noautostart"), Priority.NO_AUTO_START),
    ((1000, "low"), Priority.LOW),
    ((2000, "medium"), Priority.MEDIUM),
    ((3000, "high"), Priority.HIGH),
)

QUORUM_TYPES = _table(
    ((1, "nodemajority"), QuorumModel.NODE_MAJORITY),
    ((2, "nodeanddiskmajority"), QuorumModel.NODE_AND_DISK),
    ((3, "nodeandfilesharemajority"), QuorumModel.NODE_AND_SHARE),
    (("cloudwitness", "nodeandcloudmajority", "nodeandcloudwitnessmajority"), QuorumModel.NODE_AND_CLOUD),
    ((4, "diskonly", "nomajoritydiskonly"), QuorumModel.DISK_ONLY),
)
"""Get-ClusterQuorum's QuorumType before 2016. Later releases report Majority, and the witness determines the model."""

QUORUM_TYPES_2016 = _table(((1, "majority"), False), ((2, "diskonly", "nomajoritydiskonly"), True))
"""QuorumType from 2016 on, where the numbers have other meanings: whether only the disk has a vote."""

FAILBACK_TYPES = _table(
    ((0, "prevent", "preventfailback", "false"), False), ((1, "allow", "allowfailback", "true"), True)
)
"""AutoFailbackType of a group."""

CONTROLLERS = _table(((0, "ide"), Controller.IDE), ((1, "scsi"), Controller.SCSI))

DISK_KINDS = _table(
    ((2, "fixed"), DiskKind.FIXED), ((3, "dynamic"), DiskKind.DYNAMIC), ((4, "differencing"), DiskKind.DIFFERENCING)
)

NO_HEARTBEAT = _table(
    ((1, "disabled", 2, 12, "nocontact", 3, "error"), True),
    (
        (0, "unknown", "ok", 5, "okapplicationsunknown", 6, "okapplicationshealthy", 7, "okapplicationscritical"),
        False,
    ),
    ((8, "paused"), False),
)
"""Whether a running guest's heartbeat is missing. In a lab's own inventory, it then has no integration components.
12 is WMI's number, the others are the module's.
"""
LOST_HEARTBEAT = (4, 13, "lostcommunication")
"""The guest had a heartbeat, so it has integration components, but it has stopped answering. 13 is WMI's number."""

RESILIENCY_LEVELS = _table(
    ((1, "isolateonspecialheartbeat"), ResiliencyLevel.SPECIAL_HEARTBEAT),
    ((2, "alwaysisolate"), ResiliencyLevel.ALWAYS),
)
BALANCER_MODES = _table(((0,), BalancerMode.OFF), ((1,), BalancerMode.ON_JOIN), ((2,), BalancerMode.ALWAYS))
BALANCER_LEVELS = _table(((1,), BalancerLevel.LOW), ((2,), BalancerLevel.MEDIUM), ((3,), BalancerLevel.HIGH))
TRANSPORTS = _table(
    ((0, "tcpip"), Transport.TCP_IP), ((1, "compression"), Transport.COMPRESSION), ((2, "smb"), Transport.SMB)
)
SMB_TRAFFIC = _table(
    ((2, "livemigration"), True), ((0, "default", 1, "virtualmachine", 3, "storagereplication"), False)
)
"""Category of MSFT_SmbBandwidthLimit: whether the limit is for live migrations."""
BOOT_ENTRIES = _table(
    (("cd", "dvddrive"), StartDevice.DVD),
    (("ide", "vhd", "harddiskdrive", "file", "unknown"), StartDevice.HARD_DISK),
    (("legacynetworkadapter", "networkadapter", "network"), StartDevice.NETWORK),
    (("floppy",), StartDevice.FLOPPY),
)
"""Get-VMBios's StartupOrder, and the collector's words for the entries of Get-VMFirmware's BootOrder."""
CHECKPOINT_TYPES = _table(
    ((2, "disabled"), CheckpointType.DISABLED),
    ((3, "production"), CheckpointType.PRODUCTION),
    ((4, "productiononly"), CheckpointType.PRODUCTION_ONLY),
    ((5, "standard"), CheckpointType.STANDARD),
)
"""Get-VM's CheckpointType, from 2016 on."""

IS_REPLICA = _table(
    ((0, "none", 1, "primary", 3, "testreplica"), False),
    ((2, "replica", 4, "extendedreplica"), True),
)
"""Get-VM's ReplicationMode. A test replica is started like any VM."""
NO_REPLICATION = _table(((0, "none", "disabled", "notapplicable"), True))
"""ReplicationMode, ReplicationState and ReplicationHealth of a VM that isn't replicated."""
REPLICATION_ROLES = _table(
    ((1, "primary"), ReplicationRole.PRIMARY),
    ((2, "replica"), ReplicationRole.REPLICA),
    ((3, "testreplica"), ReplicationRole.TEST_REPLICA),
    ((4, "extendedreplica"), ReplicationRole.EXTENDED_REPLICA),
)
REPLICATION_HEALTH = _table(
    ((1, "normal"), ReplicationHealth.NORMAL),
    ((2, "warning"), ReplicationHealth.WARNING),
    ((3, "critical"), ReplicationHealth.CRITICAL),
)
REPLICATION_STATES = _table(
    ((1, "readyforinitialreplication", 3, "waitingforinitialreplication"), ReplicationState.NOT_STARTED),
    ((2, "initialreplicationinprogress"), ReplicationState.FIRST_COPY),
    ((4, "replicating", 21, "firedrillinprogress"), ReplicationState.REPLICATING),
    ((5, "preparedforfailover", 13, "recoveryinprogress"), ReplicationState.SWITCHING),
    ((14, "failbackinprogress", 15, "failbackcomplete"), ReplicationState.SWITCHING),
    ((16, "waitingforupdatecompletion", 18, "waitingforrepurposecompletion"), ReplicationState.SWITCHING),
    ((19, "preparedforsyncreplication", 20, "preparedforgroupreversereplication"), ReplicationState.SWITCHING),
    ((6, "failedoverwaitingcompletion", 7, "failedover"), ReplicationState.FAILED_OVER),
    ((8, "suspended", 12, "resynchronizesuspended"), ReplicationState.PAUSED),
    ((9, "error", 17, "updateerror"), ReplicationState.FAILED),
    ((10, "waitingforstartresynchronize"), ReplicationState.NEEDS_RESYNC),
    ((11, "resynchronizing"), ReplicationState.RESYNCING),
)
"""The numbers are those of the Hyper-V module. WMI has others."""
CHECKPOINT_PURPOSES = _table(
    ((0, "standard", 2, "planned", 5, "missing"), CheckpointPurpose.STANDARD),
    ((1, "recovery"), CheckpointPurpose.BACKUP),
    ((6, "replica", 7, "appconsistentreplica", 8, "syncedreplica"), CheckpointPurpose.RECOVERY_POINT),
)
BACKING_UP = _table(((32776, "backingupvirtualmachine"), True))
CHANGING_FILES = BACKING_UP | _table(((32772, "mergingdisks", "creatingsnapshot", "deletingsnapshot"), True))
"""A VM's OperationalStatus while its checkpoints and its files needn't match."""
MIGRATING = _table(((32774, "migratingvirtualmachine"), True))
"""A VM's OperationalStatus during a migration."""
REPLICA_BROKER = _table(((115, "vmreplicabroker"), True))
"""The GroupType of the Hyper-V Replica Broker."""

AFFINITY_KINDS = _table(
    ((1, "samefaultdomain"), AffinityKind.SAME_FAULT_DOMAIN),
    ((2, "samenode"), AffinityKind.SAME_NODE),
    ((3, "differentfaultdomain"), AffinityKind.DIFFERENT_FAULT_DOMAIN),
    ((4, "differentnode"), AffinityKind.DIFFERENT_NODE),
)
"""RuleType of Get-ClusterAffinityRule."""
FAULT_DOMAINS = _table(
    ((1000, "site"), "site"),
    ((2000, "rack"), "rack"),
    ((3000, "chassis"), "chassis"),
    ((0, "unknown", 4000, "node", 5000, "storagenode"), "node"),
)
"""Type of Get-ClusterFaultDomain."""
STARTUP_SETTINGS = _table(((1, "delay"), StartupSetting.DELAY), ((2, "online"), StartupSetting.ONLINE))
"""StartupDelayTrigger of Get-ClusterGroupSet."""

SWITCH_KINDS = _table(
    ((0, "private"), SwitchKind.PRIVATE),
    ((1, "internal"), SwitchKind.INTERNAL),
    ((2, "external"), SwitchKind.EXTERNAL),
)

START_ACTIONS = _table(
    ((2, "nothing"), StartAction.NOTHING),
    ((3, "startifrunning"), StartAction.IF_RUNNING),
    ((4, "start"), StartAction.ALWAYS),
)
STOP_ACTIONS = _table(
    ((2, "turnoff"), StopAction.TURN_OFF),
    ((3, "save"), StopAction.SAVE),
    ((4, "shutdown"), StopAction.SHUT_DOWN),
)
"""Get-VM's AutomaticStartAction and AutomaticStopAction."""
PAUSES = _table(((0, "none"), False), ((1, "pause"), True))
"""Get-VM's AutomaticCriticalErrorAction."""

# The Storage module

DRIVE_MEDIA = _table(((3, "hdd"), Media.HDD), ((4, "ssd"), Media.SSD), ((5, "scm"), Media.NVME))
"""Persistent memory counts as the fastest type that hvgui has."""
DRIVE_USAGE = _table(
    ((1, "auto-select", "autoselect", 2, "manual-select", "manualselect", 3, "hotspare"), "capacity"),
    ((4, "retired"), "retired"),
    ((5, "journal"), "cache"),
)
DRIVE_STATUS = _table(
    (("2", "ok", "inservice"), "works"),
    (("predictivefailure", "abnormallatency"), "weak"),
    (("13", "lostcommunication"), "lost"),
    (("inmaintenancemode", "startingmaintenancemode", "stoppingmaintenancemode"), "maintenance"),
    (("ioerror", "transienterror", "failedmedia", "devicehardwarefailure", "notusable", "split"), "failed"),
    (("stalemetadata", "unrecognizedmetadata", "removingfrompool", "updatingfirmware", "starting"), "failed"),
)
"""A drive in any other state counts as failed too."""
STORAGE_IS_HEALTHY = _table(((0, "healthy"), True), ((1, "warning", 2, "unhealthy", 5, "unknown"), False))
RESILIENCY_SETTINGS = _table((("simple",), "simple"), (("mirror",), "mirror"), (("parity",), "parity"))
PROVISIONING_IS_THIN = _table(((1, "thin"), True), ((2, "fixed"), False))
SPREAD_OVER_NODES = _table(
    ((1, "physicaldisk", 2, "storageenclosure"), False),
    ((3, "storagescaleunit", 4, "storagechassis", 5, "storagerack", "storagesite"), True),
)
"""Whether a `FaultDomainAwareness` keeps copies on different nodes."""
JOB_STATES = _table(
    ((2, "new", 3, "starting", 4, "running", 6, "shuttingdown", 11, "service", 12, "querypending"), "runs"),
    ((5, "suspended"), "waits"),
    ((7, "completed", 8, "terminated", 9, "killed", 10, "exception"), "ended"),
)

FILE_SYSTEM_TYPES = _table(
    ((32768, "csvfs_ntfs", 14, "ntfs"), FileSystem.NTFS),
    ((32769, "csvfs_refs", 15, "refs"), FileSystem.REFS),
)
"""FileSystemType of MSFT_Volume and Get-Volume."""

SILENT_SERVICE = _table(((6, "error", 7, "nonrecoverableerror", 12, "nocontact", 13, "lostcommunication"), True))
"""The values of PrimaryOperationalStatus with which an integration service does nothing for its guest."""
