"""Readings of a made-up cluster with noisy loads, for the tests and the benchmark of recordings."""

from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path

import msgspec
import numpy as np
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.exchange.building.lab_plan import LARGER, typical_vm_mix
from hvgui.exchange.building.new_lab import build_lab_cluster
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.exchange.recording.events import JobOutcome
from hvgui.exchange.recording.live_readings import (
    CopyCounters,
    FullReading,
    JobReading,
    LightReading,
    LoggedMigration,
    MeasuredLoads,
    NoAnswerCause,
    NodeReading,
    VmReading,
    VolumeReading,
)
from hvgui.exchange.recording.recorder import Recorded, RecordingWriter
from hvgui.exchange.recording.source import ReadingOrigin

HOUR_MS, DAY_MS = 3_600_000, 86_400_000
START_MS = 20_833 * DAY_MS
MIGRATION_MS, LINGER_MS = 20_000, 300_000


def cluster_record(nodes: int = 3, vms: int = 8) -> ClusterRecord:
    return build_lab_cluster(replace(LARGER, nodes=nodes, machines=typical_vm_mix(vms), memory_bytes=512 * 2**30))


class MadeUpReadings:
    """Every load changes in every reading, and VMs migrate. Tests can change `nodes`, `vms` and `cpu` in between."""

    def __init__(self, record: ClusterRecord | None = None, migrate_every_ms: int = 600_000) -> None:
        self.record = record = record or cluster_record()
        self.origin = ReadingOrigin(record.name)
        self.time_ms = START_MS
        self.nodes = tuple(NodeReading(node.name, NodeState.UP, has_vote=True) for node in record.nodes)
        self.vms = tuple(
            VmReading(vm.guid.lower(), vm.name, record.nodes[vm.owner].name, vm.state) for vm in record.vms
        )
        self.free_bytes = [volume.size_bytes - volume.used_bytes for volume in record.volumes]
        self._chance = np.random.default_rng(1)
        self.cpu = self._chance.uniform(0.02, 0.4, len(self.vms)).astype(np.float32)
        self.assigned = np.array([vm.memory_bytes for vm in record.vms], np.float32)
        self._iops = self._chance.lognormal(3.0, 1.5, len(self.vms)).astype(np.float32)
        self._migrate_every_ms, self._next_migration_ms = migrate_every_ms, START_MS + migrate_every_ms
        self._jobs: tuple[JobReading, ...] = ()
        self._inventory = inventory_of(record, datetime.fromtimestamp(START_MS / 1000, UTC))

    def silence(self, row: int) -> None:
        silent = replace(self.nodes[row], silence=NoAnswerCause.NO_ANSWER, answered_ms=self.time_ms)
        self.nodes = (*self.nodes[:row], silent, *self.nodes[row + 1 :])

    def full(self) -> FullReading:
        """Return an inventory in which all values have changed that do so by themselves."""
        inventory, owners = self._inventory, {vm.id: vm.node for vm in self.vms}
        inventory["collected"] = datetime.fromtimestamp(self.time_ms / 1000, UTC).isoformat()
        for vm in inventory["vms"]:
            numbers = self._chance.integers(2**20, size=4).tolist()
            vm["ComputerName"] = owners.get(vm["Id"].lower(), vm["ComputerName"])
            vm["Uptime"] = f"{numbers[0] % 99}.{numbers[0] % 24:02}:{numbers[1] % 60:02}:00.{numbers[2]:07}"
            vm["MemoryDemand"] = (500 + numbers[3] % 400) * 2**20
        hosts = {vm["Name"]: vm["ComputerName"] for vm in inventory["vms"]}
        for group in inventory["groups"]:
            group["OwnerNode"] = hosts[group["Name"]]
        for volume, entry in zip(self.record.volumes, inventory["sharedVolumes"], strict=True):
            entry["SharedVolumeInfo"][0]["Partition"]["Size"] = volume.size_bytes
        inventory["vms"].sort(key=lambda vm: vm["ComputerName"])
        return FullReading(self.time_ms, msgspec.json.encode(inventory))

    def light(self) -> LightReading:
        def noise(spread: float, count: int = len(self.vms)) -> np.ndarray:
            return np.exp(spread * self._chance.standard_normal(count, np.float32))

        count, iops = len(self.nodes), self._iops * noise(0.8)
        cpu = np.minimum(self.cpu * noise(0.3), 1.0)
        of_nodes = (level * noise(spread, count) for level, spread in ((0.03, 0.2), (2e11, 0.01), (5e7, 1), (5e7, 1)))
        demand = 0.3 * self.assigned * noise(0.02)
        loads = MeasuredLoads(*of_nodes, cpu, self.assigned.copy(), demand, iops * 16_384 * noise(0.5), iops)
        if silent := {node.name for node in self.nodes if node.silence}:
            for name, column in zip(loads.__struct_fields__, msgspec.structs.astuple(loads), strict=True):
                hosts = [vm.node for vm in self.vms] if name.startswith("vm") else [node.name for node in self.nodes]
                column[[host in silent for host in hosts]] = np.nan
        jitter = self._chance.integers(2**16, size=len(self.free_bytes)).tolist()
        volumes = tuple(
            VolumeReading(volume.name, volume.state, self.nodes[0].name, free - 4096 * blocks)
            for volume, free, blocks in zip(self.record.volumes, self.free_bytes, jitter, strict=True)
        )
        return LightReading(self.time_ms, self.nodes, self.vms, loads, True, volumes, True, self._jobs)

    def during(self, span_ms: int, step_ms: int = 5_000, full_every_ms: int = HOUR_MS) -> Iterator[Recorded]:
        """Yield all that a follower would record."""
        for self.time_ms in range(self.time_ms, self.time_ms + span_ms, step_ms):  # noqa: B020
            if (self.time_ms - START_MS) % full_every_ms < step_ms:
                yield self.full()
            outcomes = list(self._work())
            logged = tuple(LoggedMigration(job.vm, job.time_ms, 0.25) for job in outcomes)
            yield replace(self.light(), logged=logged)
            yield from outcomes
        self.time_ms += step_ms

    def _work(self) -> Iterator[JobOutcome]:
        now_ms, jobs = self.time_ms, []
        for job in self._jobs:
            elapsed_ms = min(now_ms - job.started_ms, MIGRATION_MS)
            if job.state is TaskState.RUNNING and elapsed_ms < MIGRATION_MS:
                counters = CopyCounters(1, 2**32, 200_003 * elapsed_ms, 120_007 * elapsed_ms)
                jobs.append(
                    replace(job, elapsed_ms=elapsed_ms, done_share=elapsed_ms / MIGRATION_MS, counters=counters)
                )
            elif job.state is TaskState.RUNNING:
                moved = next(vm for vm in self.vms if vm.id == job.vm)
                self.vms = tuple(replace(vm, node=job.target) if vm is moved else vm for vm in self.vms)
                jobs.append(replace(job, state=TaskState.SUCCEEDED, elapsed_ms=elapsed_ms, counters=None))
                times = (job.started_ms, TaskState.SUCCEEDED)
                end_ms = job.started_ms + MIGRATION_MS
                yield JobOutcome(end_ms, job.kind, job.vm, moved.name, job.node, job.target, *times, memory_bytes=2**32)
            elif now_ms - job.started_ms < LINGER_MS:
                jobs.append(job)
        if now_ms >= self._next_migration_ms:
            self._next_migration_ms = now_ms + self._migrate_every_ms
            vm, names = self.vms[self._chance.integers(len(self.vms))], [node.name for node in self.nodes]
            kind, target = TaskKind.LIVE_MIGRATION, names[names.index(vm.node) - 1]
            jobs.append(JobReading(f"{vm.node}/{now_ms}", kind, vm.id, vm.node, TaskState.RUNNING, now_ms, 0, target))
        self._jobs = tuple(jobs)


def record(path: Path, cluster: MadeUpReadings, *span: int) -> list[Recorded]:
    """Record `cluster.during(*span)`, and return what was recorded."""
    recorded = list(cluster.during(*span))
    with RecordingWriter.open(path, cluster.origin) as recorder:
        recorder.add_all(recorded)
        assert recorder.why_not_recording == ""
    return recorded


def states(reading: LightReading) -> tuple[object, ...]:
    """Return all of a reading that a recording keeps exactly."""
    return msgspec.structs.astuple(replace(reading, loads=None, disks=()))
