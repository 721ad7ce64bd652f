"""The parts of a VM: adapters, memory, devices, integration services, automatic actions, load and clients."""

import enum

import msgspec

from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, VolumeId
from hvgui.cluster.values.windows_paths import file_name_of


class NetworkAdapter(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A VM's network adapter. `network` is the cluster network that its virtual switch is connected to. None: none."""

    name: str
    mac: str
    network: NetworkId | None
    legacy: bool = False
    switch: str | None = ""
    """The name of the adapter's virtual switch. Empty: the switch named after its network. None: disconnected."""
    vlan: int = 0
    """The VLAN that the adapter is in; 0: untagged."""
    protected: bool = True
    """Protected network: from 2012 R2 on, the cluster moves the VM away from a node on which its network is down."""
    static_mac: bool = False
    """False: the address is dynamic, and the VM gets a new one when it next starts on another node."""
    real_id: str = ""
    """The adapter's `Id` in Hyper-V. Empty: it was added in the lab, or its ID wasn't read."""


class Guest(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The guest operating system, and whether its integration components are installed."""

    system: str = "Windows Server 2008 R2"
    integration_components: bool = True
    components_at_restart: bool = False
    """The integration components have been installed and work from the guest's next start on."""
    identity: str = ""
    """The id of the VM whose installation this is a copy of; empty: its own. See `vms`."""
    computer_name: str = ""
    """The guest's computer name. Empty: the same as the VM's name."""
    is_domain_controller: bool = False
    is_no_controller: bool = False
    """An inventory says that it isn't a domain controller, whatever its name suggests."""
    is_system_assumed: bool = False
    """The import didn't say which system it is, so the lab simulates that of the hosts."""


class Scheduling(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The VM's share of its node's processors: weight, reserve and limit, as in Hyper-V Manager."""

    weight: int = 100
    """Relative weight (1..10,000), which decides the shares when demand exceeds capacity."""
    reserve_percent: int = 0
    """The guaranteed share of its virtual processors (0..100)."""
    limit_percent: int = 100
    """The maximum share of its virtual processors (1..100)."""


class DvdImage(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """An ISO file in a VM's DVD drive."""

    path: str
    node: NodeId | None = None
    """The node on whose own disk the file is; None: every node can access it."""
    is_missing: bool = False
    """Whether the file was gone when the cluster was read."""

    @property
    def file_name(self) -> str:
        """Return the file name without folders."""
        return file_name_of(self.path)


class FileUse(enum.Enum):
    """What a VM keeps in a file or folder that isn't one of its disks."""

    CONFIGURATION = "configuration"
    PARENT_DISK = "parent disk"
    CHECKPOINTS = "checkpoint folder"
    SMART_PAGING = "Smart Paging folder"


FOLDER_PROPERTIES = {
    FileUse.CONFIGURATION: "ConfigurationLocation",
    FileUse.CHECKPOINTS: "SnapshotFileLocation",
    FileUse.SMART_PAGING: "SmartPagingFilePath",
}
"""The three folders of a VM, with their names in PowerShell and in an inventory."""
FOLDER_USES = tuple(FOLDER_PROPERTIES)


class VmFolder(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """One of the three folders of a VM, and the storage that it is on. See `rules/storage/vm_folders.py`."""

    use: FileUse
    path: str
    volume: VolumeId | None = None
    lun: LunId | None = None
    local_node: NodeId | None = None

    @property
    def is_removed(self) -> bool:
        """Return whether the folder was on a volume that the cluster no longer has."""
        return self.volume is None and self.lun is None and self.local_node is None

    @property
    def as_file(self) -> VirtualDisk:
        """Return an empty file in the folder, for the rules on access, routes and space."""
        name = f"the {self.use.value}"
        path = f"{self.path}\\{self.use.value}"
        return VirtualDisk(name, 0, path=path, volume=self.volume, lun=self.lun, local_node=self.local_node)


class LocalFile(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A file or folder of a VM, other than a disk, that is on a node's own disk."""

    use: FileUse
    path: str
    node: NodeId


class TpmGuardian(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The thumbprints of two certificates that together unlock a virtual TPM. hvgui never has their keys."""

    encryption: str
    signing: str


class StartDevice(enum.Enum):
    """The devices that a VM can start from."""

    DVD = "DVD drive"
    HARD_DISK = "hard disk"
    NETWORK = "network adapter"
    FLOPPY = "floppy disk"


def start_order_of(generation: int, order: tuple[StartDevice, ...]) -> tuple[StartDevice, ...]:
    """Return the start order of a VM, or the default if it has none."""
    if order:
        return order
    if generation == 2:
        return StartDevice.HARD_DISK, StartDevice.DVD, StartDevice.NETWORK
    return StartDevice.DVD, StartDevice.HARD_DISK, StartDevice.NETWORK, StartDevice.FLOPPY


class IntegrationService(enum.Enum):
    """The integration services, with their names in PowerShell."""

    SHUTDOWN = "Shutdown"
    TIME = "Time Synchronization"
    KEY_EXCHANGE = "Key-Value Pair Exchange"
    HEARTBEAT = "Heartbeat"
    BACKUP = "VSS"

    @property
    def guid(self) -> str:
        """Return the end of the service's `Id`. Unlike its name, it is the same in every language of Windows."""
        return _SERVICE_GUIDS[self]


_SERVICE_GUIDS = {
    IntegrationService.SHUTDOWN: "9F8233AC-BE49-4C79-8EE3-E7E1985B2077",
    IntegrationService.TIME: "2497F4DE-E9FA-4204-80E4-4B75C46419C0",
    IntegrationService.KEY_EXCHANGE: "2A34B1C2-FD73-4043-8A5B-DD2159BC743F",
    IntegrationService.HEARTBEAT: "84EAAE65-2F2E-45F5-9BB5-0E857DC8EB47",
    IntegrationService.BACKUP: "5CED1297-4598-4915-A5FC-AD21BB4D02A4",
}


class StartAction(enum.Enum):
    """What happens to a VM when its node starts."""

    NOTHING = "nothing"
    IF_RUNNING = "start if running"
    ALWAYS = "start"


class StopAction(enum.Enum):
    """What happens to a running VM when its node shuts down."""

    SAVE = "save"
    TURN_OFF = "turn off"
    SHUT_DOWN = "shut down"


class MoveType(enum.Enum):
    """How the cluster moves a VM automatically, as in a drain (`DefaultMoveType`)."""

    LIVE = "live"
    """By live migration, unless its priority is below the cluster's threshold."""
    QUICK = "quick"
    SHUT_DOWN = "shut down"
    FORCED_SHUTDOWN = "forced shutdown"
    TURN_OFF = "turn off"

    @property
    def stops_vm(self) -> bool:
        """Whether the guest stops, and boots again on the other node."""
        return self not in (MoveType.LIVE, MoveType.QUICK)


class AutomaticActions(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The automatic start and stop actions of a VM.

    For a clustered VM the cluster decides instead, and the stop action only says whether it has a memory file.
    """

    start: StartAction = StartAction.IF_RUNNING
    delay_seconds: float = 0.0
    """How long the node waits after its own start before it starts the VM."""
    stop: StopAction = StopAction.SAVE


AS_INSTALLED = Guest()
NO_CLAIMS = Scheduling()
AS_USUAL = AutomaticActions()
"""Defaults that VMs and their snapshots share. A file only omits them if they are the identical object."""


class CheckpointType(enum.Enum):
    """What a checkpoint of a running VM contains (`Set-VM -CheckpointType`)."""

    DISABLED = "disabled"
    PRODUCTION = "production"
    """Only the disks, which the guest has prepared. Falls back to a standard checkpoint if the guest can't do that."""
    PRODUCTION_ONLY = "production only"
    STANDARD = "standard"
    """Disks and memory, so that the VM continues where it was."""

    @property
    def is_production(self) -> bool:
        """Return whether the guest prepares its disks, so that no memory is needed."""
        return self in (CheckpointType.PRODUCTION, CheckpointType.PRODUCTION_ONLY)


class WritePattern(enum.Enum):
    """Whether a guest writes to the pages of a region in order or randomly."""

    CYCLIC = "cyclic"
    RANDOM = "random"


class MemoryRegion(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A part of a guest's memory with its own write rate, such as a small working set that changes all the time.

    Regions are laid out consecutively from address 0. The memory after them is never written.
    """

    name: str
    size_bytes: int
    write_bytes_per_second: float = 0.0
    """Bytes written per second while the guest gets all the processor time of its usual (mean) load."""
    pattern: WritePattern = WritePattern.RANDOM
    zero_share: float = 0.0
    """Share of the region's pages that hold only zeros until they are written (0..1): nearly free to send."""


class MemorySettings(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The memory settings of a VM. If `dynamic` is off, only `startup_bytes` counts."""

    startup_bytes: int
    minimum_bytes: int = 0
    """0: as startup (2008 R2 SP1 has no minimum of its own in its dialog)."""
    maximum_bytes: int = 0
    """0: as startup."""
    dynamic: bool = False
    buffer_percent: int = 20
    """The extra memory that the guest should have beyond its demand, as a percentage of the demand (5..2000)."""
    weight: int = 5000
    """The priority when the host is short of memory (0..10,000). VMs with lower weights release memory first."""

    @property
    def least_bytes(self) -> int:
        """Return the minimum memory that the VM has while it is running."""
        if self.dynamic:
            return self.minimum_bytes or self.startup_bytes
        return self.startup_bytes

    @property
    def most_bytes(self) -> int:
        """Return the maximum memory that the VM can have."""
        if self.dynamic:
            return self.maximum_bytes or self.startup_bytes
        return self.startup_bytes


class ReportedMemoryStatus(enum.Enum):
    """What Hyper-V says about the memory of a running VM with Dynamic Memory."""

    OK = "OK"
    LOW = "Low"
    WARNING = "Warning"
    OTHER = "Other"
    """The guest answers, but the word is unknown, as on a Windows in another language."""
    SILENT = "Silent"
    """There is neither a status nor a demand: the guest's memory driver doesn't answer."""
    STUCK = "Stuck"
    """The guest demands more than it has, although its maximum and its node allow more: adding memory fails in it."""


class GuestMemory(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The memory settings of a VM and its regions. Memory without a region doesn't change."""

    settings: MemorySettings
    regions: tuple[MemoryRegion, ...] = ()
    cold_zero_share: float = 0.0
    """Share of zero pages in the memory that no region covers: a freshly booted guest has 0.8 and more."""


class DeviceKind(enum.Enum):
    """Whether a VM has a whole device or a partition of a graphics processor."""

    ASSIGNED = "assigned device"
    """The VM has exclusive use of it, and can't be live migrated or saved."""
    PARTITION = "GPU partition"
    """From 2025 on the VM live-migrates with it."""


class HostDevice(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A device of its node that a VM uses."""

    kind: DeviceKind
    name: str
    """The device's display name: `NVIDIA A2`."""
    is_gpu: bool = True
    """Whether the device is a graphics processor, of which the VM needs one on every node."""


def first_level_of(kind: DeviceKind, *, is_clustered: bool) -> int:
    """Return the lowest functional level that supports such a device.

    That is 2016 for whole devices, and 2025 for clustered VMs and for partitions.
    """
    return 12 if is_clustered or kind is DeviceKind.PARTITION else 9


HOUR_SECONDS, WEEK_HOURS = 3_600.0, 168


class CurveKind(enum.Enum):
    """The patterns that a load can have."""

    CONSTANT = "constant"
    DAILY = "daily"
    BURSTY = "bursty"
    RAMP = "ramp"
    RECORDED = "recorded"


_SWINGING_KINDS = (CurveKind.DAILY, CurveKind.RAMP)


class LoadCurve(msgspec.Struct, frozen=True, omit_defaults=True, gc=False, cache_hash=True):
    """One kind of load over time, as a share of the virtual processors or memory, in IOPS or in bytes/s.

    CONSTANT is `level`. DAILY swings around `level` by `swing`, once in `period_seconds`, highest at `peak_seconds`.
    BURSTY is `level`, and `level + swing` in a random share `burst_share` of the spans of `period_seconds`.
    RAMP goes from `level` to `level + swing` between `peak_seconds` and `peak_seconds + period_seconds`.
    RECORDED repeats `recorded`, a value every `period_seconds`. `noise` adds a random part of the level, redrawn every
    second; the result is never below 0.
    """

    kind: CurveKind = CurveKind.CONSTANT
    level: float = 0.0
    swing: float = 0.0
    period_seconds: float = 86_400.0
    peak_seconds: float = 50_400.0
    burst_share: float = 0.1
    noise: float = 0.0
    recorded: tuple[float, ...] = ()
    read_level: float = 0.0
    """What a recorded load was when its cluster was read."""
    read_until_seconds: float = 0.0
    """Until then, a recorded load is `read_level`. A lab begins as it was read, although its clock shows midnight."""

    @property
    def usual(self) -> float:
        """Return the average load."""
        if self.recorded and self.kind is CurveKind.RECORDED:
            return sum(self.recorded) / len(self.recorded)
        if self.swing and self.kind is CurveKind.BURSTY:
            return self.level + self.swing * self.burst_share
        return self.level

    @property
    def busiest(self) -> float:
        """Return the load in the busiest hour. Bursts count with their average: guests don't all burst at once."""
        if self.recorded and self.kind is CurveKind.RECORDED:
            return max(self.recorded)
        if self.kind in _SWINGING_KINDS:
            return self.level + abs(self.swing)
        return self.usual

    @property
    def range_without_noise(self) -> tuple[float, float]:
        """Return the lowest and the highest level that the pattern reaches."""
        levels: tuple[float, ...] = (self.level,)
        if self.kind is CurveKind.RECORDED and self.recorded:
            levels = self.recorded
        elif self.kind is CurveKind.DAILY:
            levels = (self.level - self.swing, self.level + self.swing)
        elif self.kind is CurveKind.BURSTY and self.burst_share >= 1.0:
            levels = (self.level + self.swing,)
        elif self.kind is CurveKind.RAMP or (self.kind is CurveKind.BURSTY and self.burst_share > 0.0):
            levels = (self.level, self.level + self.swing)
        return max(0.0, min(levels)), max(0.0, *levels)

    @property
    def burst_excess(self) -> float:
        """Return how far a burst is above `busiest`. A peak of several guests counts the largest of these."""
        if self.kind is not CurveKind.BURSTY:
            return 0.0
        _, top = self.range_without_noise
        return max(0.0, top - self.usual)

    @property
    def lowest(self) -> float:
        """Return the lowest load of any second."""
        bottom, _ = self.range_without_noise
        return bottom * max(0.0, 1.0 - self.noise)

    @property
    def highest(self) -> float:
        """Return the highest load of any second, with bursts and noise."""
        _, top = self.range_without_noise
        return top * (1.0 + self.noise)

    def times(self, ratio: float) -> LoadCurve:
        """Return a copy of the curve with all its values multiplied."""
        recorded = tuple(value * ratio for value in self.recorded)
        return msgspec.structs.replace(
            self,
            level=self.level * ratio,
            swing=self.swing * ratio,
            recorded=recorded,
            read_level=self.read_level * ratio,
        )

    def without_reading(self) -> LoadCurve:
        """Return the curve so that it follows its pattern from the first second on."""
        return msgspec.structs.replace(self, read_level=0.0, read_until_seconds=0.0)


class Load(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The load that a guest puts on its node: processors, memory, disk and network."""

    cpu: LoadCurve = LoadCurve(level=0.1)
    """Share of the VM's virtual processors, 0..1."""
    memory: LoadCurve = LoadCurve(level=0.6)
    """Demand as a share of the VM's startup memory."""
    disk_iops: LoadCurve = LoadCurve()
    network_bytes_per_second: LoadCurve = LoadCurve()
    cpu_at_write_rates: float | None = None
    """The processor share at which the memory regions' write rates apply, if that isn't the mean of `cpu`.

    A busier guest writes more.
    """

    disk_bytes_per_io: float = 8_192.0
    disk_read_share: float = 0.7
    """The share of reads in the disk's operations."""
    disk_growth_bytes_per_second: LoadCurve = LoadCurve()
    """The rate at which new data is written. Dynamic and differencing disks grow by it."""

    @property
    def usual_cpu(self) -> float:
        """Return the usual processor load. The write rates of memory regions are given for it."""
        if self.cpu_at_write_rates is None:
            return self.cpu.usual
        return self.cpu_at_write_rates

    def in_place_of(self, before: Load) -> Load:
        """Return this load as a replacement for a guest's previous load.

        The write rates of its memory still refer to the previous usual load. A curve that replaces a measured week
        keeps its values without using them, so that the week can be selected again.
        """
        changes: dict[str, object] = {}
        for name in ("cpu", "memory", "disk_iops", "network_bytes_per_second"):
            week = getattr(before, name).recorded
            curve = getattr(self, name)
            if len(week) == WEEK_HOURS and not curve.recorded and curve.kind is not CurveKind.RECORDED:
                changes[name] = msgspec.structs.replace(curve, recorded=week)
        if self.cpu_at_write_rates is None and before.usual_cpu > 0.0:
            changes["cpu_at_write_rates"] = before.usual_cpu
        return msgspec.structs.replace(self, **changes) if changes else self


class UsualDemand(msgspec.Struct, frozen=True, gc=False):
    """A guest's own memory demand, which is put aside while another one is played."""

    curve: LoadCurve
    startup_bytes: int
    """The startup memory that the curve is a share of. The VM may have got another since."""


class VideoStream(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A video that a client plays from the VM. It stalls when its buffer is empty."""

    bytes_per_second: float = 750_000.0
    """What the player consumes (6 Mbit/s by default)."""
    buffer_seconds: float = 2.0
    """How much of the video the player buffers, in seconds."""


class Clients(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The TCP connections to a VM, and an optional video stream."""

    connections: int = 0
    guest_cluster: bool = False
    """Whether the VM is a member of a guest cluster, whose heartbeat times out long before TCP does."""
    video: VideoStream | None = None
