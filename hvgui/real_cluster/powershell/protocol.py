"""The lines to and from Watch-HvguiCluster.ps1: questions, and answers with raw rows of WMI.

A row's fields are WMI's properties. The script leaves out nulls, and writes moments and spans as milliseconds.
"""

import enum
import json
import re
from collections.abc import Iterator
from typing import IO, Annotated, Any

import msgspec
from msgspec import field

from hvgui.cluster.values.error_rows import FailureCause
from hvgui.cluster.values.error_table import DENIED_BY_WMI
from hvgui.cluster.values.units import MIB
from hvgui.cluster.values.windows_errors import query_cause

MAX_LINE_BYTES = 16 * MIB
"""The longest answer, the roles of 8,000 VMs, has about 1 MB."""
_ASK = re.compile(rb'\{"ask":(\d{1,18}),')
_HRESULT = re.compile(r"0x([0-9a-f]{8})", re.IGNORECASE)
_DENIED_IDS = ("AccessDenied,", "LogonFailure,", "System.UnauthorizedAccessException,")
"""The beginnings of the error IDs with which a remote shell and an event log deny access."""

Milliseconds = Annotated[int, msgspec.Meta(ge=-(2**50), le=2**50)]
Megabytes = Annotated[int, msgspec.Meta(ge=0, le=2**40)]
OffsetMinutes = Annotated[int, msgspec.Meta(gt=-1_440, lt=1_440)]
Percent = Annotated[int, msgspec.Meta(ge=-(2**31), le=2**31)]


class Part(enum.Enum):
    """What one question asks for. The script has the queries of each."""

    CLUSTER = "cluster"
    STORAGE = "storage"
    STATES = "states"
    JOB_OWNERS = "jobOwners"
    FILE_JOBS = "fileJobs"
    CLOCK = "clock"
    LOADS = "loads"
    TRAFFIC = "traffic"
    DOMAIN = "domain"
    LOG = "log"
    GUESTS = "guests"
    EVENTS = "events"


class ScriptQuestion(msgspec.Struct, frozen=True, omit_defaults=True):
    """A line to the script."""

    ask: int
    """The question's number, which the answer repeats."""
    computer: str
    part: Part
    after: str = ""
    """For `Part.EVENTS`: the bookmarks after which the logs are to be read."""
    standalone: bool = False
    """Whether the computer is asked as a host without a cluster."""

    def line(self) -> bytes:
        """Return the question in ASCII, which is the same in every code page."""
        return json.dumps(msgspec.to_builtins(self)).encode() + b"\n"


class _WmiRow(msgspec.Struct, frozen=True, rename="pascal", gc=False):
    pass


class NodeRow(_WmiRow, frozen=True):
    """MSCluster_Node."""

    name: str
    state: int | None = None
    status_information: int = 0
    node_drain_status: int = 0
    dynamic_weight: int | None = None
    major_version: int = 0


class ServiceRow(_WmiRow, frozen=True):
    """Win32_Service."""

    name: str
    started: bool = False
    start_mode: str = ""


class ComputerRow(_WmiRow, frozen=True):
    """Win32_ComputerSystem, for a host's own name."""

    name: Annotated[str, msgspec.Meta(min_length=1)]
    domain: str = ""


class SystemRow(_WmiRow, frozen=True):
    """Win32_OperatingSystem, for a host's release."""

    version: str = ""
    caption: str = ""


class ManagerRow(_WmiRow, frozen=True):
    """Msvm_VirtualSystemManagementService."""

    name: str = ""


class DriveRow(_WmiRow, frozen=True):
    """Win32_Volume."""

    root: str = field(default="", name="Name")
    free_bytes: Annotated[int, msgspec.Meta(ge=0, le=2**60)] | None = field(default=None, name="FreeSpace")


class RoleRow(_WmiRow, frozen=True):
    """MSCluster_ResourceGroup."""

    name: str
    owner_node: str = ""
    state: int | None = None
    status_information: int = 0
    persistent_state: bool = False
    """Whether the role is meant to be online."""


class ResourceRow(_WmiRow, frozen=True):
    """MSCluster_Resource."""

    name: str
    state: int | None = None
    owner_node: str = ""


class VolumeRow(_WmiRow, frozen=True):
    """MSCluster_ClusterSharedVolume."""

    name: str
    volume_name: str = ""
    fault_state: int | None = None
    backup_state: int = 0


class PartitionRow(_WmiRow, frozen=True):
    """MSCluster_DiskPartition."""

    path: str = ""
    free_megabytes: Megabytes | None = field(default=None, name="FreeSpace")


class SummaryRow(_WmiRow, frozen=True):
    """Msvm_SummaryInformation."""

    vm: str = field(name="Name")
    element_name: str = ""
    enabled_state: int = 0
    health_state: int = 0
    processor_load: Percent | None = None
    """In whole percents of the host."""
    memory_megabytes: Megabytes | None = field(default=None, name="MemoryUsage")
    memory_available_percent: Percent | None = field(default=None, name="MemoryAvailable")
    number_of_processors: int = 0
    heartbeat: int = 0
    uptime_ms: int | None = field(default=None, name="UpTime")
    other_enabled_state: str = ""


class ProgressRow(_WmiRow, frozen=True):
    """What all of Hyper-V's jobs have, also Msvm_StorageJob."""

    id: str = field(name="InstanceID")
    job_type: int = 0
    job_state: int = 0
    percent_complete: Percent | None = None
    start_ms: Milliseconds = field(default=0, name="StartTime")
    """By the node's clock."""
    elapsed_ms: Milliseconds = field(default=0, name="ElapsedTime")


class JobRow(ProgressRow, frozen=True):
    """Msvm_MigrationJob or Msvm_ConcreteJob."""

    error_description: str = ""
    vm: str = field(default="", name="VirtualSystemName")
    destination_host: str = ""


class JobOwnerRow(_WmiRow, frozen=True):
    """Msvm_SummaryInformation, for the IDs of a VM's running jobs, with spaces between them."""

    vm: str = field(name="Name")
    job_ids: str = field(default="", name="AsynchronousTasks")


class ClockRow(_WmiRow, frozen=True):
    """Win32_OperatingSystem."""

    time_ms: Milliseconds = field(name="LocalDateTime")
    utc_offset_minutes: OffsetMinutes | None = field(default=None, name="CurrentTimeZone")
    booted_ms: Milliseconds | None = field(default=None, name="LastBootUpTime")


class ClusterNameRow(_WmiRow, frozen=True):
    """MSCluster_Cluster."""

    name: str


class GuestAdapterRow(_WmiRow, frozen=True):
    """Msvm_GuestNetworkAdapterConfiguration."""

    id: str = field(name="InstanceID")
    """The adapter's ID, which has the VM's ID between two backslashes."""
    addresses: str = field(default="", name="IPAddresses")
    """With spaces between them. The guest can report any text."""


class ProcessorRow(_WmiRow, frozen=True):
    """The counters of a logical or virtual processor. Like all raw counters, they are running totals."""

    name: str = ""
    run_time: float | None = field(default=None, name="PercentTotalRunTime")
    all_time: float = field(default=0, name="PercentTotalRunTime_Base")


class BalancerRow(_WmiRow, frozen=True):
    """The counters of a Dynamic Memory balancer."""

    name: str = ""
    available_megabytes: Megabytes | None = field(default=None, name="AvailableMemory")


class DiskCountersRow(_WmiRow, frozen=True):
    """The counters of a virtual disk."""

    name: str = ""
    read_bytes: float | None = field(default=None, name="ReadBytesPersec")
    written_bytes: float | None = field(default=None, name="WriteBytesPersec")
    reads: float | None = field(default=None, name="ReadOperationsPerSec")
    writes: float | None = field(default=None, name="WriteOperationsPerSec")
    ticks: float = field(default=0, name="Timestamp_PerfTime")
    ticks_per_second: float = field(default=0, name="Frequency_PerfTime")
    latency_ticks: float | None = field(default=None, name="Latency")
    timed_operations: float | None = field(default=None, name="Latency_Base")
    queue: float = field(default=0, name="QueueLength")


class AdapterRow(_WmiRow, frozen=True):
    """The counters of a physical network adapter."""

    name: str = ""
    sent_bytes: float | None = field(default=None, name="BytesSentPersec")
    received_bytes: float | None = field(default=None, name="BytesReceivedPersec")
    ticks: float = field(default=0, name="Timestamp_PerfTime")
    ticks_per_second: float = field(default=0, name="Frequency_PerfTime")


class RdmaRow(AdapterRow, frozen=True):
    """The traffic of an adapter that bypasses TCP/IP, and its counters."""

    sent_bytes: float | None = field(default=None, name="RDMAOutboundBytesPersec")
    received_bytes: float | None = field(default=None, name="RDMAInboundBytesPersec")


class DomainRow(_WmiRow, frozen=True):
    """Win32_ComputerSystem."""

    domain: str = ""


class CopyRow(_WmiRow, frozen=True):
    """The counters of a live migration."""

    name: str = ""
    pass_number: int = field(default=0, name="TransferPassNumber")
    pass_pages: int = field(default=0, name="TransferpassDirtyPageCount")
    is_blackout: int = field(default=0, name="TransferPassIsblackout")
    read_bytes: int = field(default=0, name="MemoryWalkerBytesReadPersec")
    tcp_bytes: int = field(default=0, name="TCPTransportBytesSentPersec")
    smb_bytes: int = field(default=0, name="SMBTransportBytesSent")


class BlackoutRow(_WmiRow, frozen=True):
    """An event that ends a live migration."""

    time_ms: Milliseconds = field(name="TimeCreated")
    vm: str = field(default="", name="VmId")
    seconds: str = ""
    """With the node's decimal separator."""


class EventLogRow(_WmiRow, frozen=True):
    """The new events of a log, like an entry of an inventory's `incidentLogs`. `excerpt_in` checks the values."""

    log_name: Any = None
    complete_from: Any = None
    complete_until: Any = None
    last_record_id: Any = None
    is_cut: Any = None
    events: Any = None


class Rows(_WmiRow, frozen=True):
    """The results of queries. None: the query has failed, or belongs to another part."""

    nodes: tuple[NodeRow, ...] | None = None
    roles: tuple[RoleRow, ...] | None = None
    resources: tuple[ResourceRow, ...] | None = None
    volumes: tuple[VolumeRow, ...] | None = None
    clusters: tuple[ClusterNameRow, ...] | None = None
    addresses: tuple[GuestAdapterRow, ...] | None = None
    partitions: tuple[PartitionRow, ...] | None = None
    summaries: tuple[SummaryRow, ...] | None = None
    migrations: tuple[JobRow, ...] | None = None
    jobs: tuple[JobRow, ...] | None = None
    job_owners: tuple[JobOwnerRow, ...] | None = None
    disk_jobs: tuple[ProgressRow, ...] | None = None
    copy_jobs: tuple[ProgressRow, ...] | None = None
    clocks: tuple[ClockRow, ...] | None = None
    processors: tuple[ProcessorRow, ...] | None = None
    balancers: tuple[BalancerRow, ...] | None = None
    disks: tuple[DiskCountersRow, ...] | None = None
    adapters: tuple[AdapterRow, ...] | None = None
    copies: tuple[CopyRow, ...] | None = None
    blackouts: tuple[BlackoutRow, ...] | None = None
    virtual_processors: tuple[ProcessorRow, ...] | None = None
    rdma: tuple[RdmaRow, ...] | None = None
    domains: tuple[DomainRow, ...] | None = None
    logs: tuple[EventLogRow, ...] | None = None
    services: tuple[ServiceRow, ...] | None = None
    computers: tuple[ComputerRow, ...] | None = None
    systems: tuple[SystemRow, ...] | None = None
    managers: tuple[ManagerRow, ...] | None = None
    drives: tuple[DriveRow, ...] | None = None


class QueryFailure(msgspec.Struct, frozen=True):
    """PowerShell's error record. Only its message is translated."""

    id: str = ""
    category: str = ""
    message: str = ""

    @property
    def hresult(self) -> int:
        """Return the error's number, or 0."""
        match = _HRESULT.search(self.id)
        return int(match[1], 16) if match else 0

    @property
    def is_denied(self) -> bool:
        """Return whether the account lacks a right."""
        if query_cause(self.hresult) is FailureCause.DENIED:
            return True
        return self.category == "PermissionDenied" or self.id.startswith(_DENIED_IDS)

    @property
    def may_be_failed_sign_in(self) -> bool:
        """Return whether the password may be wrong. Windows often says no more than "access denied" then."""
        return self.is_denied and self.hresult not in DENIED_BY_WMI


class Answer(msgspec.Struct, frozen=True):
    """A line from the script."""

    ask: int
    rows: Rows = Rows()
    failures: dict[str, QueryFailure] = {}
    took_ms: dict[str, Milliseconds] = field(default_factory=dict, name="took")


class BadLine(msgspec.Struct, frozen=True):
    """A line that is skipped."""

    fault: str
    """What is wrong with it, such as "is cut off"."""
    ask: int | None
    """The question that the line was meant to answer, if its beginning tells."""


_DECODER = msgspec.json.Decoder(Answer)


def decoded(line: bytes) -> Answer | BadLine:
    """Return the answer in a line of `lines_of`."""
    if len(line) > MAX_LINE_BYTES:
        fault = f"is longer than {MAX_LINE_BYTES // MIB} MB"
    elif not line.endswith(b"\n"):
        fault = "is cut off"
    else:
        try:
            return _DECODER.decode(line)
        except msgspec.ValidationError as error:
            fault = f"has an unexpected value ({str(error)[:200]})"
        except msgspec.DecodeError, UnicodeDecodeError, RecursionError:
            fault = "isn't valid JSON"
    match = _ASK.match(line)
    return BadLine(fault, int(match[1]) if match else None)


def lines_of(stream: IO[bytes]) -> Iterator[bytes]:
    """Yield the lines that aren't blank, with their ends. Of an oversized line, only the beginning is kept."""
    while line := stream.readline(MAX_LINE_BYTES + 1):
        rest = line
        while rest and not rest.endswith(b"\n"):
            rest = stream.readline(MIB)
        if not line.isspace():
            yield line
