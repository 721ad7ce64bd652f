"""A simulation that can only be seen through readings, which tell what a real cluster would tell and no more."""

import uuid
from datetime import datetime, timedelta, timezone

import msgspec
import numpy as np
from msgspec.structs import replace
from numpy.typing import NDArray

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import UpdateRun
from hvgui.cluster.records.guest_report import GuestHeartbeat
from hvgui.cluster.records.nodes import Node, NodeState
from hvgui.cluster.records.snapshots import CheckpointPurpose, Snapshot
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine, VmState, with_listing
from hvgui.cluster.results.metrics import Column, DiskActivity, MetricsSample, disk_latency_seconds, disks_in_use
from hvgui.cluster.rules.quorum import has_lost_witness, model_of, quorum_status
from hvgui.cluster.rules.storage.storage_access import reaches_lun
from hvgui.cluster.rules.versions import checkpoint_type
from hvgui.cluster.rules.vms.roles import role_mates
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine import run
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import new_world
from hvgui.exchange.inventory.format.powershell_json import Value
from hvgui.exchange.inventory.sections.role_reports import IS_UNLISTED
from hvgui.exchange.inventory.writing import inventory_of, written_checkpoint_id
from hvgui.exchange.recording.live_readings import (
    DiskLoad,
    FullReading,
    LightReading,
    LoadColumn,
    LogReading,
    MeasuredLoads,
    NoAnswerCause,
    NodeReading,
    VmReading,
    VolumeReading,
)
from hvgui.lab.incidents.simulated_logs.node_logs import SimulatedNodeLogs
from hvgui.lab.incidents.simulated_logs.writer import WindowsLogWriter
from hvgui.real_cluster.practice.simulated_jobs import SimulatedJobs
from hvgui.requests.core.entered_values import is_assumed
from hvgui.requests.core.request import Request
from hvgui.requests.network.adapters import AddAdapter
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.create_and_delete import NewVm
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm
from hvgui.requests.vms.lifecycle import ResetVm
from hvgui.requests.vms.snapshots import TakeSnapshot

DEFAULT_START_MS = 1_793_610_000_000
"""Monday, November 2, 2026, at 09:00 UTC."""
_SAMPLE_SECONDS = 10
_FIRST_UPTIME_MS = 26 * 86_400_000


class SimulatedCluster:
    """A simulation that gives readings like those of a real cluster. Its time only passes in `advance`."""

    def __init__(
        self, record: ClusterRecord, seed: int = 0, start_ms: int = DEFAULT_START_MS, utc_offset_minutes: int = 0
    ) -> None:
        self.world = new_world(replace(record, vms=tuple(map(_with_adapter_ids, record.vms))), seed)
        unread = (vm.id for vm in record.vms if not vm.reported.is_boot_order_read)
        self._unread_boot_orders = frozenset(unread if is_imported(self.world.cluster) else ())
        """The VMs whose inventory lacked that. The order that they have in the simulation is only assumed."""
        self.backed_up_vms: set[VmId] = set()
        """The VMs that a backup is working on. Their first checkpoint is that of the backup."""
        self.pending_restarts: set[NodeId] = set()
        """The nodes whose updates wait for a restart."""
        self.utc_offset_minutes = utc_offset_minutes
        self.clock_ahead_ms = 0
        """How far the dates in its inventories are ahead of the clock of the readings."""
        self.is_connected = True
        self._jobs = SimulatedJobs(self.world, start_ms)
        self.logs = SimulatedNodeLogs(start_ms)
        self._log_writer = WindowsLogWriter(self.world.cluster, self.logs)
        self._silenced: set[str] = set()
        self._noticed: dict[NodeId, Node] = {}
        """Each node as the cluster knows it, which is a few heartbeats behind when it fails."""
        self._started_ms: dict[VmId, int | None] = {}
        """None: the VM was last seen stopped."""
        self._booting: set[VmId] = set()
        self._first_boot_ms = start_ms - _FIRST_UPTIME_MS
        self._booted_ms: dict[str, int] = {}
        self._off_nodes: set[NodeId] = set()
        self._vm_readings: dict[VmId, VmReading] = {}
        self._note_changes()

    @property
    def now_ms(self) -> int:
        """Return the present moment by the clock of the readings."""
        return self._jobs.in_ms(self.world.now_ns)

    # What happens

    def advance(self, seconds: float) -> None:
        """Let time pass."""
        until_ns = self.world.now_ns + nanoseconds(seconds)
        while True:
            self._run_to_next_instant(until_ns)
            if self.world.now_ns >= until_ns:
                break
            self._note_instant()
        self._note_changes()

    def _run_to_next_instant(self, until_ns: int) -> None:
        """Stop where something has happened, because Windows' logs have the time of each change."""
        world = self.world
        notable_ns = run.next_notable_ns(world)
        if notable_ns is not None:
            until_ns = min(until_ns, notable_ns)
        if not run.advance_to(world, until_ns, self._jobs, lambda: bool(self._jobs.new_events)):
            run.advance_to(world, world.now_ns, self._jobs)

    def set_clock(self, now_ms: int) -> None:
        """Give the present another time of day. No time passes in the simulation."""
        self._jobs.move_clock(now_ms - self.now_ms)
        self.logs.now_ms = now_ms

    def apply(self, request: Request) -> run.Outcome:
        """Make a request, as another administrator would. Its IDs are those of `world`."""
        outcome = run.apply(self.world, request, self._jobs)
        if outcome.accepted and outcome.task is None and isinstance(request, TakeSnapshot | AddDisks):
            kind = TaskKind.SNAPSHOT if isinstance(request, TakeSnapshot) else TaskKind.ADD_DISKS
            self._jobs.done_at_once(kind, self.world.cluster.vms[request.vm])
        if outcome.task is not None and isinstance(request, CloneVm):
            self._jobs.exporting_nodes[outcome.task] = self.world.cluster.vms[request.vm].owner
        if outcome.accepted and isinstance(request, CloneVm | ImportVm | NewVm):
            # Steps find an adapter by its ID, so that mustn't change with its MAC address.
            cluster = self.world.cluster
            cluster.put(_with_adapter_ids(cluster.vms[VmId(cluster.last_vm_id)]))
        if outcome.accepted and isinstance(request, NewVm) and not request.image:
            # Nothing in an empty VM answers the heartbeat.
            empty = self.world.cluster.vms[VmId(self.world.cluster.last_vm_id)]
            guest = replace(empty.guest, integration_components=False, is_system_assumed=True)
            self.world.cluster.put(replace(empty, guest=guest))
        if outcome.accepted and isinstance(request, AddAdapter):
            self.world.cluster.put(_with_adapter_ids(self.world.cluster.vms[request.vm]))
        if outcome.accepted and isinstance(request, ResetVm):
            self._started_ms[request.vm] = self.now_ms  # It has been off for no time at all, so no change shows that.
        self._note_changes()
        return outcome

    def stop_role(self, vm_id: VmId) -> None:
        """Stop the role of a VM that is off or saved, with its configuration. No node then lists the role's VMs."""
        cluster = self.world.cluster
        vm = cluster.vms[vm_id]
        vms = (vm, *role_mates(cluster, vm))
        if not vm.highly_available or any(stopped.state.holds_memory or stopped.task is not None for stopped in vms):
            raise ValueError(f"{vm.name} has no role, or one that is still running.")
        for stopped in vms:
            cluster.put(with_listing(stopped, is_unlisted=True))
        self._note_changes()

    def silence(self, node_name: str) -> None:
        """Let Hyper-V on a node stop answering. Its VMs keep running, and the cluster says that it's up."""
        if all(node.name != node_name for node in self.world.cluster.nodes.values()):
            raise ValueError(f"{node_name} wasn't found in this cluster.")
        self._silenced.add(node_name)

    def answer_again(self, node_name: str) -> None:
        """End the silence of a node."""
        self._silenced.discard(node_name)

    def reconnect(self) -> None:
        """Answer again, after `is_connected` was cleared."""
        self.is_connected = True

    def _note_instant(self) -> None:
        changes = self.world.cluster.drain_changes()
        self._log_writer.log_instant(self.now_ms, changes, self._jobs.new_events)
        self._jobs.new_events.clear()
        for changed in changes.records:
            if isinstance(changed, VirtualMachine):
                self._note_power(changed)
            elif isinstance(changed, Node):
                self._note_boot(changed)
        for vm in changes.removed_vms:
            self._vm_readings.pop(vm, None)

    def _note_boot(self, node: Node) -> None:
        if not node.has_power:
            self._off_nodes.add(node.id)
            self.pending_restarts.discard(node.id)
        elif node.id in self._off_nodes:
            self._off_nodes.remove(node.id)
            self._booted_ms[node.name] = self.now_ms

    def booted_ms(self, node_name: str) -> int:
        """Return when Windows last started on a node."""
        return self._booted_ms.get(node_name, self._first_boot_ms)

    def _note_power(self, vm: VirtualMachine) -> None:
        """Let the uptime begin at power-on, as Hyper-V's does, even if no reading sees the VM stopped."""
        if vm.state is VmState.STARTING and vm.id not in self._booting:
            self._started_ms[vm.id] = self.now_ms
        elif vm.state is VmState.CRITICAL:
            self._started_ms[vm.id] = None
        if vm.state is VmState.STARTING:
            self._booting.add(vm.id)
        else:
            self._booting.discard(vm.id)

    def _note_changes(self) -> None:
        self._note_instant()
        cluster = self.world.cluster
        members = cluster.member_nodes
        self._noticed = {node.id: self._as_noticed(node) for node in members}
        self._jobs.forget_old()

    def _as_noticed(self, node: Node) -> Node:
        if node.is_unnoticed and node.id in self._noticed:
            return self._noticed[node.id]
        if node.isolated_since_ns is not None:
            return replace(node, state=NodeState.ISOLATED)
        # The cluster can't see that a server is starting.
        return replace(node, state=NodeState.DOWN) if node.is_starting else node

    # Readings

    @property
    def cluster_answers(self) -> bool:
        """Return whether any node answers for the cluster. Without that, there is no full reading."""
        return self.is_connected and bool(quorum_status(self.world.cluster).active)

    def _answering(self) -> set[NodeId]:
        nodes = self.world.cluster.nodes.values() if self.is_connected else ()
        return {node.id for node in nodes if node.is_member and node.has_power and node.name not in self._silenced}

    def full_reading(self) -> FullReading:
        """Return the inventory. As in a real one, it lacks the hardware and the VMs of nodes that don't answer."""
        record = self.world.cluster.record()
        answering = self._answering()
        silent = {node.name for node in self._noticed.values() if node.id not in answering}
        nodes = tuple(self._noticed.get(node.id, node) for node in record.nodes)
        gaps = replace(record.gaps, update_run=record.gaps.update_run or UpdateRun.NONE)
        record = replace(record, gaps=gaps, nodes=nodes, vms=tuple(map(self._as_listed, record.vms)))
        inventory = inventory_of(record, self._moment(self.world.now_ns))
        for section in ("hosts", "vms"):
            inventory[section] = _without_nodes(inventory[section], silent)
        inventory["vms"] = _without_unlisted(inventory["vms"])
        inventory["hosts"] = self._with_pending_restarts(inventory["hosts"])
        if not record.is_standalone:
            inventory["volumeStates"] = self._volume_states()
        inventory["samples"] = [self._sample_table(node) for node in sorted(answering)]
        return FullReading(self.now_ms, msgspec.json.encode(inventory))

    def _with_pending_restarts(self, hosts: Value) -> Value:
        pending = {self.world.cluster.nodes[node].name for node in self.pending_restarts}
        tables = [host for host in hosts if isinstance(host, dict)] if isinstance(hosts, list) else []
        return [
            {**host, "Restart": {"RebootPending": host["ComputerName"] in pending, "RebootRequired": False}}
            for host in tables
        ]

    def _volume_states(self) -> Value:
        """Return how each node reaches each volume that is online."""
        cluster = self.world.cluster
        rows: list[Value] = []
        for volume in cluster.volumes.values():
            if volume.share or volume.state not in (VolumeState.DIRECT, VolumeState.REDIRECTED):
                continue
            lun = cluster.luns[volume.lun]
            for node in cluster.up_nodes:
                row: dict[str, Value] = {"Name": lun.name, "Node": node.name, "StateInfo": "Direct"}
                if not cluster.pool.is_san(lun.san) and not reaches_lun(cluster, node.id, lun):
                    row |= {"StateInfo": "BlockRedirected", "BlockRedirectedIOReason": "NoDiskConnectivity"}
                elif volume.state is VolumeState.REDIRECTED:
                    row["StateInfo"] = "FileSystemRedirected"
                rows.append(row)
        return rows

    def as_script_finds_it(self) -> Cluster:
        """Return the present cluster with what only Windows knows of it: backups, silences and IDs."""
        cluster = self.world.cluster.fork()
        cluster.collected = self._moment(self.world.now_ns).isoformat()
        for vm in map(self._as_listed, self.world.cluster.vms.values()):
            checkpoints = tuple(replace(taken, guid=written_checkpoint_id(vm, taken)) for taken in vm.snapshots)
            cluster.put(replace(vm, snapshots=checkpoints, reported=replace(vm.reported, are_vlans_read=True)))
        for node in self.world.cluster.nodes.values():
            if node.name in self._silenced:
                cluster.put(replace(node, unanswered_since_ns=self.world.now_ns))
        return cluster

    def _moment(self, time_ns: int) -> datetime:
        zone = timezone(timedelta(minutes=self.utc_offset_minutes))
        return datetime.fromtimestamp((self._jobs.in_ms(time_ns) + self.clock_ahead_ms) // 1000, zone)

    def _as_listed(self, vm: VirtualMachine) -> VirtualMachine:
        snapshots = tuple(self._listed_checkpoint(vm, snapshot) for snapshot in vm.snapshots)
        state = VmState.RUNNING if self._seems_online(vm) else vm.state
        if vm.id in self.backed_up_vms:
            vm = replace(vm, protection=replace(vm.protection, is_backing_up=True))
        cluster = self.world.cluster
        if cluster.profile.features.production_checkpoints and not is_assumed(cluster, "checkpoints", vm):
            vm = replace(vm, checkpoints=checkpoint_type(cluster, vm))  # Windows also lists the default.
        reported = replace(
            vm.reported, are_checkpoints_read=True, is_boot_order_read=vm.id not in self._unread_boot_orders
        )
        return replace(_with_adapter_ids(vm), reported=reported, state=state, snapshots=snapshots)

    def _listed_checkpoint(self, vm: VirtualMachine, checkpoint: Snapshot) -> Snapshot:
        purpose = checkpoint.purpose or CheckpointPurpose.STANDARD
        if vm.id in self.backed_up_vms and checkpoint is vm.snapshots[0]:
            purpose = CheckpointPurpose.BACKUP
        created = checkpoint.created or self._moment(checkpoint.taken_ns).isoformat()
        return replace(checkpoint, created=created, purpose=purpose)

    def _sample_table(self, node: NodeId) -> Value:
        cluster = self.world.cluster
        vms = (cluster.vms[vm] for vm in sorted(cluster.vms_on(node)))
        tables = [_sampled_vm(vm) for vm in vms if vm.is_running]
        return {"ComputerName": cluster.nodes[node].name, "Seconds": _SAMPLE_SECONDS, "VMs": tables}

    def log_reading(self) -> LogReading:
        """Return what the nodes that answer have logged since they were last asked."""
        names = [self.world.cluster.nodes[node].name for node in sorted(self._answering())]
        return LogReading(self.now_ms, tuple(excerpt for name in names for excerpt in self.logs.read_on(name)))

    def light_reading(self) -> LightReading:
        """Return the states, loads and jobs. It's not completed."""
        cluster = self.world.cluster
        answering = self._answering()
        has_roles = self.cluster_answers
        nodes = tuple(
            _node_reading(node, self.booted_ms(node.name) if node.id in answering else None, has_roles)
            for node in self._noticed.values()
        )
        members = (vm for vm in cluster.vms.values() if vm.owner in self._noticed)
        listed = {vm.id for vm in cluster.vms.values() if vm.owner in answering and not vm.is_unlisted}
        vms = [vm for vm in members if vm.id in listed or (has_roles and vm.highly_available)]
        queued = {task.vm for task in cluster.tasks.values() if task.state is TaskState.QUEUED and has_roles}
        sample = metrics_sample(self.world)
        running = [vm for vm in vms if vm.owner in answering and vm.is_running]
        latencies = {vm.guid.lower(): disk_latency_seconds(sample, vm.id) for vm in running}
        has_witness = has_roles and model_of(cluster).has_witness
        return LightReading(
            self.now_ms,
            nodes,
            tuple(self._vm_reading(vm, answers=vm.owner in answering, is_queued=vm.id in queued) for vm in vms),
            self._loads(sample, vms, answering),
            cluster_answers=has_roles,
            volumes=self._volumes() if has_roles else (),
            witness_is_online=not has_lost_witness(cluster) if has_witness else None,
            jobs=self._jobs.listed(answering),
            logged=self._jobs.pop_logged(answering),
            disks=_disk_loads(sample, running),
            vm_latency_seconds={vm: seconds for vm, seconds in latencies.items() if seconds is not None},
            file_jobs=self._jobs.list_file_jobs(answering),
        )

    def _seems_online(self, vm: VirtualMachine) -> bool:
        """Return whether a VM has failed with its node, and the cluster hasn't declared that node down yet."""
        if vm.state is not VmState.CRITICAL or vm.is_failed:
            return False
        node = self._noticed.get(vm.owner)
        return node is not None and node.state is not NodeState.DOWN and not self.world.cluster.nodes[node.id].has_power

    def _vm_reading(self, vm: VirtualMachine, *, answers: bool, is_queued: bool) -> VmReading:
        node = self._noticed[vm.owner]
        is_listed = answers and not vm.is_unlisted
        name = vm.name if is_listed else ""
        state = vm.state if is_listed else self._role_state(vm, node)
        reading = VmReading(vm.guid.lower(), name, node.name, state, is_queued, vm.is_failed)
        if answers and vm.is_unlisted:
            reading = replace(reading, is_unlisted=True)
        if answers and vm.is_running:
            reading = self._with_guest(reading, vm)
        elif answers and vm.state is VmState.STARTING:
            reading = replace(reading, started_ms=self._started_ms.get(vm.id))
        elif not vm.state.holds_memory:
            self._started_ms[vm.id] = None
        if reading != self._vm_readings.get(vm.id):
            self._vm_readings[vm.id] = reading
        return self._vm_readings[vm.id]

    def _with_guest(self, reading: VmReading, vm: VirtualMachine) -> VmReading:
        # The simulation has no addresses and no past, so they are made up.
        made_up_ms = self.now_ms - (3 + vm.id % 20) * 86_400_000
        self._started_ms[vm.id] = self._started_ms.get(vm.id, made_up_ms) or self.now_ms
        reading = replace(reading, started_ms=self._started_ms[vm.id])
        if vm.is_booting or not vm.guest.integration_components:
            return replace(reading, heartbeat=GuestHeartbeat.NO_CONTACT, addresses=())
        addresses = () if vm.without_adapters else (f"10.20.{vm.id // 200}.{10 + vm.id % 200}",)
        return replace(reading, heartbeat=GuestHeartbeat.OK, addresses=addresses)

    def _role_state(self, vm: VirtualMachine, node: Node) -> VmState | None:
        # A role is online, offline or failed. That of an isolated node is unmonitored.
        if node.state is NodeState.ISOLATED:
            return None
        if vm.state.holds_memory or self._seems_online(vm):
            return VmState.RUNNING
        return VmState.CRITICAL if vm.state is VmState.CRITICAL else VmState.OFF

    def _volumes(self) -> tuple[VolumeReading, ...]:
        cluster = self.world.cluster
        return tuple(
            VolumeReading(
                volume.name, volume.state, cluster.nodes[volume.coordinator].name, volume.size_bytes - volume.used_bytes
            )
            for volume in cluster.volumes.values()
            if not volume.share
        )

    def _loads(self, sample: MetricsSample, vms: list[VirtualMachine], answering: set[NodeId]) -> MeasuredLoads:
        node_rows = np.array(list(self._noticed), np.int64)
        vm_rows = np.array([vm.id for vm in vms], np.int64)
        answers = np.zeros(len(sample.node_cpu_share), np.bool_)
        answers[list(answering)] = True
        node_answers = answers[node_rows]
        vm_answers = answers[self.world.guests.owner[vm_rows]]
        installed_bytes = np.zeros(len(answers))
        installed_bytes[node_rows] = [node.memory_bytes for node in self._noticed.values()]
        # Hyper-V only knows the demand of a running guest with Dynamic Memory.
        has_demand = (self.world.memory.has_dynamic_memory & (sample.vm_memory_bytes > 0))[vm_rows]
        return MeasuredLoads(
            _measured_or_nan(sample.node_cpu_share, node_rows, node_answers),
            _measured_or_nan(installed_bytes - sample.node_memory_bytes, node_rows, node_answers),
            _measured_or_nan(sample.node_sent_bytes_per_second, node_rows, node_answers),
            _measured_or_nan(sample.node_received_bytes_per_second, node_rows, node_answers),
            _measured_or_nan(sample.vm_cpu_share, vm_rows, vm_answers),
            _measured_or_nan(sample.vm_memory_bytes, vm_rows, vm_answers),
            _measured_or_nan(sample.vm_memory_demand_bytes, vm_rows, vm_answers & has_demand),
            _measured_or_nan(_disk_bytes_per_second(sample), vm_rows, vm_answers),
            _measured_or_nan(sample.vm_iops, vm_rows, vm_answers),
        )


def _with_adapter_ids(vm: VirtualMachine) -> VirtualMachine:
    """Return a VM whose network adapters have IDs like Hyper-V's."""
    if all(adapter.real_id for adapter in vm.adapters):
        return vm
    adapters = []
    for place, adapter in enumerate(vm.adapters):
        guid = uuid.uuid5(uuid.NAMESPACE_OID, f"{vm.guid} {place} {adapter.mac}")
        adapters.append(replace(adapter, real_id=adapter.real_id or f"Microsoft:{vm.guid}\\{guid}"))
    return replace(vm, adapters=tuple(adapters))


def _measured_or_nan(column: Column, rows: NDArray[np.int64], is_measured: NDArray[np.bool_]) -> LoadColumn:
    return np.where(is_measured, column[rows], np.nan).astype(np.float32)


def _node_reading(node: Node, booted_ms: int | None, cluster_answers: bool) -> NodeReading:
    """Only a node that answers has a boot."""
    silence = NoAnswerCause.NO_ANSWER if booted_ms is None else None
    if not cluster_answers:
        return NodeReading(node.name, silence=silence, booted_ms=booted_ms)
    is_quarantined = node.quarantined_until_ns is not None
    return NodeReading(node.name, node.state, node.drain, is_quarantined, node.has_vote, silence, booted_ms=booted_ms)


def _disk_bytes_per_second(sample: MetricsSample) -> Column:
    """Return the traffic of each guest to all its disks."""
    activity = sample.disks
    vm_count = len(sample.vm_iops)
    if not isinstance(activity, DiskActivity):
        return np.zeros(vm_count)
    shared = np.bincount(activity.entry_vm, activity.entry_bytes_per_second, vm_count)
    return shared + activity.local_bytes_per_second


def _disk_loads(sample: MetricsSample, vms: list[VirtualMachine]) -> tuple[DiskLoad, ...]:
    """Spread the traffic of each guest evenly over the disks that it uses."""
    rates = _disk_bytes_per_second(sample).tolist()
    iops = sample.vm_iops.tolist()
    loads = []
    for vm in vms:
        used = disks_in_use(vm.disks)
        for disk in vm.disks:
            share = 1 / len(used) if disk in used else 0.0
            loads.append(DiskLoad(disk.path, share * rates[vm.id], share * iops[vm.id]))
    return tuple(loads)


def _without_nodes(entries: Value, names: set[str]) -> Value:
    if not isinstance(entries, list):
        return entries
    return [entry for entry in entries if not isinstance(entry, dict) or entry["ComputerName"] not in names]


def _without_unlisted(entries: Value) -> Value:
    if not isinstance(entries, list):
        return entries
    return [entry for entry in entries if not isinstance(entry, dict) or IS_UNLISTED not in entry]


def _sampled_vm(vm: VirtualMachine) -> Value:
    """Return a VM's part of the collector's sample, with the averages of its load."""
    load = vm.load
    reads = load.disk_iops.usual * load.disk_read_share
    writes = load.disk_iops.usual * (1 - load.disk_read_share)
    return {
        "Id": vm.guid,
        "ReadIops": round(reads, 1),
        "WriteIops": round(writes, 1),
        "ReadBytesPerSecond": round(reads * load.disk_bytes_per_io),
        "WriteBytesPerSecond": round(writes * load.disk_bytes_per_io),
        "NetworkBytesPerSecond": round(load.network_bytes_per_second.usual),
    }
