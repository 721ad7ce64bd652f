"""A simulation as the raw rows of WMI, with the habits of a real cluster that readings have to see through.

A VM in a live migration is listed by both nodes, and its role is pending, then offline. Counters are running totals
that are about to wrap, and begin again on a VM's new node. Each node's clock is off by a different number of minutes.
"""

from collections import defaultdict
from collections.abc import Callable
from math import isnan
from typing import Any

from hvgui.cluster.records.guest_report import GuestHeartbeat
from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.records.windows_events import LogExcerpt, WindowsEvent, WindowsLog
from hvgui.cluster.values.units import MIB
from hvgui.exchange.inventory.history.incident_logs import excerpt_table
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.exchange.recording.live_readings import FileWork, JobReading, LightReading, VmReading
from hvgui.real_cluster.practice.practice import SimulatedCluster

Row = dict[str, Any]
Table = list[Row] | dict[str, str]
"""The rows of a class, or the error record of its query."""

UNREACHABLE = {"id": "HRESULT 0x80338126,GetCimInstanceCommand", "category": "ConnectionError", "message": "Zeitlimit."}
DENIED = {"id": "HRESULT 0x80041003,GetCimInstanceCommand", "category": "NotSpecified", "message": "Accès refusé"}
UNKNOWN_NAME = {"id": "HRESULT 0x80070035,GetCimInstanceCommand", "category": "NotSpecified", "message": "Unbekannt."}
RAW = "Win32_PerfRawData_"
DISK_LATENCY_MS = 2
_TICKS_PER_MS = 10_000
_NO_DYNAMIC_MEMORY = 2**31 - 1
_NODE_STATES = {NodeState.UP: 0, NodeState.DOWN: 1, NodeState.ISOLATED: 1, NodeState.PAUSED: 2, NodeState.JOINING: 3}
_DRAINS = {DrainState.NONE: 0, DrainState.IN_PROGRESS: 1, DrainState.COMPLETED: 2, DrainState.FAILED: 3}
_FAULTS = {VolumeState.DIRECT: 0, VolumeState.REDIRECTED: 1, VolumeState.OFFLINE: 2, VolumeState.MAINTENANCE: 4}
_ENABLED_STATES = {
    VmState.RUNNING: 2,
    VmState.OFF: 3,
    VmState.CRITICAL: 3,
    VmState.STOPPING: 4,
    VmState.SAVED: 6,
    VmState.PAUSED: 9,
    VmState.PAUSED_CRITICAL: 9,
    VmState.STARTING: 10,
    VmState.RESTORING: 10,
    VmState.SAVING: 1,
}
_JOB_TYPES = {TaskKind.START: 12, TaskKind.SAVE: 14, TaskKind.SHUT_DOWN: 16, TaskKind.MERGE: 50, TaskKind.SNAPSHOT: 70}
_JOB_STATES = {TaskState.RUNNING: 4, TaskState.SUCCEEDED: 7, TaskState.CANCELLED: 8, TaskState.FAILED: 10}


class SimulatedWmi:
    """Call `refresh` after the simulation has changed, then `table`."""

    def __init__(self, simulated: SimulatedCluster) -> None:
        self.simulated = simulated
        self.truth: LightReading = simulated.light_reading()
        """What the rows were made of, and what a reading of them should say."""
        self.name_owner = self.truth.nodes[0].name
        """The node that the cluster's name leads to."""
        self.failures: dict[tuple[str, str], dict[str, str]] = {}
        """Error records by node and the beginning of a class's name."""
        self.resolves: Callable[[str], bool] = lambda _name: True
        """Whether DNS knows a name."""
        self.events: defaultdict[tuple[str, WindowsLog], list[WindowsEvent]] = defaultdict(list)
        """What each node has logged."""
        self._witness: Any = inventory_of(simulated.world.cluster.record()).get("quorum", {})
        self._totals: defaultdict[tuple[str, str], float] = defaultdict(float)
        self._disks: dict[tuple[str, str], tuple[float, float]] = {}
        self._busy_seconds: dict[tuple[str, str], float] = {}
        self._count_processors()
        self._log: defaultdict[str, list[Row]] = defaultdict(list)

    def _count_processors(self) -> None:
        cluster = self.simulated.world.cluster
        self._logical = {node.name: node.processor.logical for node in cluster.nodes.values()}
        self._virtual = {vm.guid.lower(): vm.vcpus for vm in cluster.vms.values()}

    def refresh(self) -> None:
        """Take the simulation's present state, and let the counters grow."""
        before, self.truth = self.truth, self.simulated.light_reading()
        truth, loads, seconds = self.truth, self.truth.loads, (self.truth.time_ms - before.time_ms) / 1000
        for row, node in enumerate(truth.nodes):
            for name in ("cpu_share", "sent_bytes_per_second", "received_bytes_per_second"):
                rate = float(getattr(loads, f"node_{name}")[row])
                self._totals[node.name, name] += 0 if isnan(rate) else rate * seconds
        cluster = self.simulated.world.cluster
        nodes = {disk.path: cluster.nodes[vm.owner].name for vm in cluster.vms.values() for disk in vm.disks}
        disks = {}
        for disk in truth.disks:
            moved_bytes, operations = self._disks.get((nodes[disk.path], disk.path), (0, 2**32 - 15 * disk.iops - 1))
            grown = (moved_bytes + disk.bytes_per_second * seconds, operations + disk.iops * seconds)
            disks[nodes[disk.path], disk.path] = grown
        self._disks = disks
        self._count_processors()
        busy_before, self._busy_seconds = self._busy_seconds, {}
        for vm, share in zip(truth.vms, loads.vm_cpu_share.tolist(), strict=True):
            if vm.state is VmState.RUNNING and not isnan(share):
                self._busy_seconds[vm.node, vm.id] = busy_before.get((vm.node, vm.id), 0.0) + share * seconds
        for logged in truth.logged:
            node = [job.node for job in truth.jobs if job.vm == logged.vm and job.state is TaskState.SUCCEEDED][-1]
            event = {"VmId": logged.vm.upper(), "Seconds": f"{logged.blackout_seconds:.3f}".replace(".", ",")}
            self._log[node].append(event | {"TimeCreated": logged.time_ms + self._ahead_ms(node)})

    def table(self, computer: str, wmi_class: str) -> Table:
        """Return what a computer answers about a class. `Log` stands for blackouts, and `Events` for incidents."""
        nodes = {node.name: node for node in self.truth.nodes}
        if not self.resolves(computer):
            return UNKNOWN_NAME
        node = nodes.get(computer.partition(".")[0], nodes[self.name_owner])
        for (name, beginning), failure in self.failures.items():
            if name == node.name and wmi_class.startswith(beginning):
                return failure
        if wmi_class.startswith("MSCluster"):
            has_power = {each.name: each.has_power for each in self.simulated.world.cluster.nodes.values()}[node.name]
            is_active = has_power and node.state in (NodeState.UP, NodeState.PAUSED)
            return self._cluster_rows(wmi_class) if is_active else UNREACHABLE
        if node.silence is not None:
            return UNREACHABLE
        return self._counters(node.name, wmi_class) if RAW in wmi_class else self._node_rows(node.name, wmi_class)

    def _ahead_ms(self, node: str) -> int:
        return 60_000 * (2 * [each.name for each in self.truth.nodes].index(node) - 3)

    def _moves(self) -> dict[str, JobReading]:
        return {
            job.vm: job for job in self.truth.jobs if job.kind is TaskKind.LIVE_MIGRATION and not job.state.has_ended
        }

    def _cluster_rows(self, wmi_class: str) -> list[Row]:
        truth = self.truth
        if wmi_class == "MSCluster_Cluster":
            return [{"Name": self.simulated.world.cluster.name}]
        if wmi_class == "MSCluster_Node":
            return [
                {
                    "Name": node.name,
                    "State": _NODE_STATES[node.state or NodeState.DOWN],
                    "StatusInformation": 2 if node.is_quarantined else int(node.state is NodeState.ISOLATED),
                    "NodeDrainStatus": _DRAINS[node.drain],
                    "DynamicWeight": int(bool(node.has_vote)),
                    "MajorVersion": 10,
                }
                for node in truth.nodes
            ]
        if wmi_class == "MSCluster_ResourceGroup":
            roles = {vm.guid.lower(): vm.role_name or vm.name for vm in self._vms() if vm.highly_available}
            moves = self._moves()
            return [_role(vm, roles[vm.id], moves.get(vm.id)) for vm in truth.vms if vm.id in roles]
        cluster = self.simulated.world.cluster
        disks = {volume.name: cluster.luns[volume.lun].name for volume in cluster.volumes.values()}
        rows: list[Row] = []
        for volume in truth.volumes:
            path = f"\\\\?\\Volume{{{volume.name}}}"
            by_class = {
                "MSCluster_Resource": {"Name": disks[volume.name], "State": 2, "OwnerNode": volume.owner.lower()},
                "MSCluster_DiskPartition": {"Path": path, "FreeSpace": (volume.free_bytes or 0) // MIB},
                "MSCluster_ClusterSharedVolume": {
                    "Name": f"C:\\ClusterStorage\\{volume.name}",
                    "VolumeName": f"{path}\\",
                    "FaultState": _FAULTS[volume.state or VolumeState.DIRECT],
                },
            }
            rows.append(by_class[wmi_class])
        if wmi_class == "MSCluster_Resource" and truth.witness_is_online is not None:
            rows.append({"Name": self._witness["QuorumResource"], "State": 2 if truth.witness_is_online else 4})
        return rows

    def _vms(self) -> list[Any]:
        return list(self.simulated.world.cluster.vms.values())

    def _whole_log(self, node: str, log: WindowsLog) -> Row:
        now_ms = self.truth.time_ms + self._ahead_ms(node)
        events = tuple(self.events[node, log])
        return excerpt_table(LogExcerpt(node, log, now_ms - 86_400_000, now_ms, events, last_record_id=len(events)))

    def _node_rows(self, node: str, wmi_class: str) -> list[Row]:
        if wmi_class == "Events":
            return [self._whole_log(node, log) for log in WindowsLog]
        jobs = [job for job in self.truth.jobs if job.node == node]
        if wmi_class == "Msvm_SummaryInformation":
            moves = self._moves()
            rows = [
                self._summary(row, vm, jobs)
                for row, vm in enumerate(self.truth.vms)
                if vm.node == node and not vm.is_unlisted
            ]
            for row in rows:
                move = moves.get(row["Name"].lower())
                row["EnabledState"] = 9 if move and move.counters and move.counters.is_blackout else row["EnabledState"]
            arriving = [vm for vm in self.truth.vms if vm.id in moves and moves[vm.id].target == node != vm.node]
            return rows + [{"Name": vm.id.upper(), "ElementName": vm.name, "EnabledState": 3} for vm in arriving]
        if wmi_class == "Msvm_MigrationJob":
            return [
                self._job(job, 305)
                | {"VirtualSystemName": job.vm.upper(), "DestinationHost": f"{job.target.lower()}.example"}
                for job in jobs
                if job.kind is TaskKind.LIVE_MIGRATION
            ]
        if wmi_class == "Msvm_ConcreteJob":
            rows = [self._job(job, _JOB_TYPES[job.kind]) for job in jobs if job.kind in _JOB_TYPES]
            return rows + self._file_jobs(node, FileWork.EXPORT, 62)
        return {
            "Msvm_StorageJob": self._file_jobs(node, FileWork.CREATE_DISK, 1),
            "Win32_ComputerSystem": [{"Name": node, "Domain": "practice.example"}],
            "Win32_Service": [{"Name": name, "Started": True, "StartMode": "Auto"} for name in ("ClusSvc", "vmms")],
            "Msvm_VirtualSystemManagementService": [{"Name": "vmms"}],
            "Log": self._log[node],
            "Msvm_GuestNetworkAdapterConfiguration": [_guest_adapter(vm) for vm in self.truth.vms if vm.node == node],
            "Win32_OperatingSystem": [
                {
                    "LocalDateTime": self.truth.time_ms + self._ahead_ms(node),
                    "LastBootUpTime": self.simulated.booted_ms(node) + self._ahead_ms(node),
                    "CurrentTimeZone": self.simulated.utc_offset_minutes,
                }
            ],
        }[wmi_class]

    def _summary(self, row: int, vm: VmReading, jobs: list[JobReading]) -> Row:
        loads = self.truth.loads
        summary: Row = {
            "Name": vm.id.upper(),
            "ElementName": vm.name,
            "EnabledState": _ENABLED_STATES[vm.state or VmState.OFF],
            "OtherEnabledState": "Saving" if vm.state is VmState.SAVING else None,
            "HealthState": 25 if vm.state is VmState.PAUSED_CRITICAL else 5,
            "AsynchronousTasks": " ".join(job.key for job in jobs if job.vm == vm.id and not job.state.has_ended)
            or None,
        }
        if vm.started_ms is not None:
            summary["UpTime"] = self.truth.time_ms - vm.started_ms
            summary["Heartbeat"] = 2 if vm.heartbeat is GuestHeartbeat.OK else 12
        assigned, demand = float(loads.vm_assigned_bytes[row]), float(loads.vm_demand_bytes[row])
        if assigned > 0:
            available = _NO_DYNAMIC_MEMORY if isnan(demand) else round(100 - 100 * demand / assigned)
            summary |= {"MemoryUsage": round(assigned / MIB), "MemoryAvailable": available}
            host_share = float(loads.vm_cpu_share[row]) * self._virtual[vm.id] / self._logical[vm.node]
            summary |= {"ProcessorLoad": round(100 * host_share), "NumberOfProcessors": self._virtual[vm.id]}
        return summary

    def _job(self, job: JobReading, job_type: int) -> Row:
        return {
            "InstanceID": job.key,
            "JobType": job_type,
            "JobState": _JOB_STATES[job.state],
            "PercentComplete": round(100 * (job.done_share or 0)),
            "StartTime": job.started_ms + self._ahead_ms(job.node),
            "ElapsedTime": job.elapsed_ms,
            "ErrorDescription": job.error,
        }

    def _file_jobs(self, node: str, work: FileWork, job_type: int) -> list[Row]:
        return [
            {
                "InstanceID": job.key,
                "JobType": job_type,
                "JobState": _JOB_STATES[job.state],
                "PercentComplete": round(100 * (job.done_share or 0)),
                "StartTime": self.truth.time_ms - job.began_ago_ms + self._ahead_ms(node),
                "ElapsedTime": job.elapsed_ms,
            }
            for job in self.truth.file_jobs.get(node, ())
            if job.work is work
        ]

    def _virtual_processors(self, node: str, ticks: int) -> list[Row]:
        rows = []
        for vm in self.truth.vms:
            if (node, vm.id) in self._busy_seconds:
                run_time = round(self._busy_seconds[node, vm.id] * 1000 * _TICKS_PER_MS)
                for number in range(self._virtual[vm.id]):
                    name = f"{_instance(vm.name)}:Hv VP {number}"
                    rows.append({"Name": name, "PercentTotalRunTime": run_time, "PercentTotalRunTime_Base": ticks})
        return rows

    def _counters(self, node: str, wmi_class: str) -> list[Row]:
        truth = self.truth
        ticks = truth.time_ms % 10**10 * _TICKS_PER_MS
        clock = {"Timestamp_PerfTime": ticks, "Frequency_PerfTime": 1000 * _TICKS_PER_MS}
        if wmi_class.endswith("LogicalProcessor"):
            run_time = round(self._totals[node, "cpu_share"] * 1000 * _TICKS_PER_MS)
            times = {"Hv LP 0": run_time // 2, "Hv LP 1": 3 * run_time // 2, "_Total": 0}
            times |= {f"Hv LP {number}": run_time for number in range(2, self._logical[node])}
            return [
                {"Name": name, "PercentTotalRunTime": time, "PercentTotalRunTime_Base": ticks}
                for name, time in times.items()
            ]
        if wmi_class.endswith("VirtualProcessor"):
            return self._virtual_processors(node, ticks)
        if wmi_class.endswith("Balancer"):
            free_bytes = float(truth.loads.node_free_bytes[[each.name for each in truth.nodes].index(node)])
            return [{"Name": "System Balancer", "AvailableMemory": round(free_bytes / MIB)}]
        if wmi_class.endswith(("NetworkInterface", "RDMAActivity")):
            # Each of them counts half of the traffic, on two adapters.
            sent, received = (round(self._totals[node, f"{way}_bytes_per_second"] / 4) for way in ("sent", "received"))
            totals = {"BytesSentPersec": sent, "BytesReceivedPersec": received}
            totals |= {"RDMAOutboundBytesPersec": sent, "RDMAInboundBytesPersec": received}
            return [clock | totals | {"Name": name} for name in "AB"]
        if wmi_class.endswith("StorageDevice"):
            return [clock | _disk(path, *totals) for (host, path), totals in self._disks.items() if host == node]
        names = {vm.id: vm.name for vm in truth.vms}
        return [
            {
                "Name": f"{_instance(names[job.vm])}:VM Live Migration",
                "TransferPassNumber": job.counters.pass_number,
                "TransferpassDirtyPageCount": job.counters.pass_memory_bytes // 4096,
                "TransferPassIsblackout": int(job.counters.is_blackout),
                "MemoryWalkerBytesReadPersec": job.counters.read_bytes,
                "TCPTransportBytesSentPersec": job.counters.sent_bytes,
                "SMBTransportBytesSent": 0,
            }
            for job in self._moves().values()
            if job.node == node and job.counters is not None
        ]


def _role(vm: VmReading, name: str, move: JobReading | None) -> Row:
    if vm.is_left_failed:
        state = 2
    elif move is not None:
        state = 1 if move.counters and move.counters.is_blackout else 4
    else:
        state = {VmState.OFF: 1, VmState.SAVED: 1, VmState.CRITICAL: 4, VmState.STARTING: 4}.get(
            vm.state or VmState.RUNNING, 0
        )
    return {
        "Name": name,
        "OwnerNode": vm.node,
        "State": state,
        "StatusInformation": 4 * vm.is_queued + 256 * (vm.state is None),
        "PersistentState": vm.state not in (VmState.OFF, VmState.SAVED, VmState.STOPPING, VmState.SAVING),
    }


def _guest_adapter(vm: VmReading) -> Row:
    addresses = ["fe80::215:5dff:fe00:101", *(vm.addresses or ())]
    return {"InstanceID": f"Microsoft:GuestNetwork\\{vm.id.upper()}\\0", "IPAddresses": addresses}


def _disk(path: str, moved_bytes: float, operations: float) -> Row:
    return {
        "Name": _instance(path.replace("\\", "-")),
        "ReadBytesPersec": round(0.75 * moved_bytes),
        "WriteBytesPersec": round(0.25 * moved_bytes),
        "ReadOperationsPerSec": round(operations) % 2**32,
        "WriteOperationsPerSec": 7,
        "Latency": round(operations) * DISK_LATENCY_MS * _TICKS_PER_MS % 2**32,
        "Latency_Base": round(operations) % 2**32,
    }


def _instance(name: str) -> str:
    return name.translate(str.maketrans("()#/", "[]__"))
