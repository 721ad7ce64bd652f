"""Storage Spaces Direct in an inventory: reads the pool with its drives, volumes and repairs, and writes it.

What is missing or contradictory is replaced with the less favorable choice, becomes a finding, and marks the pool as
assumed, so that verdicts say it too. The exception is an inventory without any drives or virtual disks, as older
collectors write it: it gets the usual drives and resiliency, and is marked as well.

Windows doesn't say for which node a repair copies data. It's the node or drive that is missing, if there is one.
"""

import math
import re
from collections import Counter
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage import Lun, LunUse, San, VolumeState
from hvgui.cluster.records.storage_pool import (
    USUAL_MIRROR_SHARE,
    Drive,
    DriveState,
    Health,
    Media,
    PoolVolume,
    Repair,
    RepairSpeed,
    Resiliency,
    StoragePool,
    lun_name_of,
)
from hvgui.cluster.rules.knowledge.stand_ins import StandIns
from hvgui.cluster.rules.storage import pool_capacity
from hvgui.cluster.rules.storage.pool_health import health, pool_volume_name, present_outage, why_offline
from hvgui.cluster.values.ids import LunId, NodeId, SanId
from hvgui.cluster.values.units import GIB, format_bytes, format_compared_bytes
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format import enumerations
from hvgui.exchange.inventory.format.powershell_json import InventoryError, PsObject, Value
from hvgui.exchange.inventory.sections.nodes_and_hosts import InventoryNodes

MAX_POOL_OBJECTS = 2_000
"""Of drives, virtual disks and jobs, each."""
REPAIR_JOB = re.compile(r"(?:(.*)-)?(Repair|Regeneration)", re.IGNORECASE)
"""The name of a job that restores copies, which may begin with its virtual disk. Other jobs only move data."""

_POOL = SanId(0)
_MIN_DRIVE_BYTES = GIB
_MAX_BYTES = 10**15
_TOLERANCE = 0.9
"""Sizes that should agree may differ by metadata and rounding."""
_MIRRORS = {2: Resiliency.TWO_WAY, 3: Resiliency.THREE_WAY, 4: Resiliency.FOUR_COPIES}
_MIN_COPIES = {
    Resiliency.TWO_WAY: 2.0,
    Resiliency.THREE_WAY: 3.0,
    Resiliency.DUAL_PARITY: 1.25,
    Resiliency.MIRROR_PARITY: 1.25,
    Resiliency.NESTED_MIRROR: 4.0,
    Resiliency.NESTED_PARITY: 2.0,
    Resiliency.FOUR_COPIES: 4.0,
}
"""The smallest footprint for each byte of a volume."""
_TIERED = {
    frozenset((Resiliency.THREE_WAY, Resiliency.DUAL_PARITY)): Resiliency.MIRROR_PARITY,
    frozenset((Resiliency.NESTED_MIRROR, Resiliency.NESTED_PARITY)): Resiliency.NESTED_PARITY,
}
_PARITIES = (Resiliency.DUAL_PARITY, Resiliency.NESTED_PARITY)
_WARNINGS = {"predictivefailure": "Predictive Failure", "abnormallatency": "Abnormal Latency"}
_RACK = ("5", "storagerack")
_TWO_WAY_ASSUMED = "A two-way mirror was assumed."


class _UnknownResiliencyError(Exception):
    """Raised with sentences that say why a virtual disk's resiliency isn't one that hvgui simulates."""


class _UnprotectedError(_UnknownResiliencyError):
    """Raised if a virtual disk has no copies on other nodes."""


class _Job(NamedTuple):
    """A repair that hasn't finished."""

    disk: str
    """The name of the repair's virtual disk in lower case, if it's known."""
    is_running: bool
    total_bytes: float
    left_bytes: float
    repair: Repair | None
    """The node and drive, if hvgui has written the inventory."""


def with_inventory_pool(
    record: ClusterRecord, root: PsObject, nodes: InventoryNodes, findings: Findings
) -> ClusterRecord:
    """Return the cluster with its pool, if it has one. Raises InventoryError if that is too large to read."""
    if has_pool(root):
        return _PoolReader(record, root, nodes, findings).record()
    return record


def has_pool(root: PsObject) -> bool:
    """Return whether an inventory is that of a cluster with Storage Spaces Direct."""
    return bool(root.child("cluster").flag("S2DEnabled") or root.raw("physicalDisks") or root.raw("virtualDisks"))


class _PoolReader:
    """Reads the pool of one inventory, and collects what it had to assume. Call `record` once."""

    def __init__(self, record: ClusterRecord, root: PsObject, nodes: InventoryNodes, findings: Findings) -> None:
        self._record = record
        self._root = root
        self._nodes = nodes
        self._findings = findings
        self._pool_section = root.child("storagePool")
        self._members = [node.id for node in record.nodes if node.is_member] or [node.id for node in record.nodes]
        self._names = {node.id: node.name for node in record.nodes}
        self._away = {node.id for node in record.nodes if not (node.is_member and node.is_up)}
        self._luns = {lun.id: lun for lun in record.luns}
        self._assumptions: list[str] = []
        self._in_maintenance: set[NodeId] = set()
        self._with_active_drives: set[NodeId] = set()

    def record(self) -> ClusterRecord:
        """Return the cluster with the pool as its first storage system."""
        disks = self._virtual_disks()
        drives = self._drives()
        pool = StoragePool(_POOL, drives or self._usual_drives(StandIns.pool_drive_bytes))
        volumes = [self._volume(pool, lun, disk) for lun, disk in disks.items()]
        volumes += self._assumed_volumes(pool, disks)
        pool = replace(
            pool, volumes=tuple(sorted(volumes, key=lambda volume: volume.lun)), repair_speed=self._repair_speed()
        )
        if not drives:
            pool = self._with_assumed_drives(pool, is_described=bool(disks))
        partly = tuple(sorted(self._in_maintenance & self._with_active_drives))
        pool = replace(pool, in_maintenance=tuple(sorted(self._in_maintenance)), partly_in_maintenance=partly)
        pool = self._with_repairs(pool, disks)
        if self._record.profile.drained_drives.are_out:
            for node in self._record.nodes:
                if node.id in self._in_maintenance and node.state is NodeState.PAUSED:
                    pool = pool.with_drained(node.id)
        record = self._with_luns_in_pool(pool)
        cluster = Cluster(replace(record, vms=()))
        self._report_contradictions(cluster, disks, has_drives=bool(drives))
        sans = (pool_capacity.as_san(cluster), *record.sans[1:])
        return replace(record, sans=sans, pool=replace(pool, assumed=self._summary_of_assumptions()))

    def _summary_of_assumptions(self) -> str:
        if len(self._assumptions) <= 2:
            return " ".join(self._assumptions)
        first, *others = self._assumptions
        return f"{first} {len(others):,} more findings of the import concern it."

    def _note_assumption(self, sentence: str, *, is_first: bool = False) -> None:
        """Report what was assumed, and keep it for the verdicts."""
        if sentence not in self._assumptions:
            self._findings.missing("pool", sentence)
            self._assumptions.insert(0 if is_first else len(self._assumptions), sentence)

    def _listed(self, section: str) -> list[PsObject]:
        entries = list(self._root.objects(section))
        if len(entries) > MAX_POOL_OBJECTS:
            raise InventoryError(f"it wasn't read because {section} has more than {MAX_POOL_OBJECTS:,} entries.")
        return entries

    def _with_luns_in_pool(self, pool: StoragePool) -> ClusterRecord:
        """Move the pool's LUNs to it. Of the other storage systems, those remain that still have LUNs."""
        inside = {volume.lun for volume in pool.volumes}
        used = sorted({lun.san for lun in self._luns.values() if lun.id not in inside})
        rows = {san: SanId(row) for row, san in enumerate(used, start=1)}
        pool_san = San(_POOL, self._pool_section.text("FriendlyName") or "Storage Spaces Direct", 1.0e9, is_pool=True)
        others = [replace(self._record.sans[san], id=row) for san, row in rows.items()]
        if others:
            self._findings.note(
                "storage",
                "Inventories don't include the speed of storage outside the pool. "
                f"{others[0].bytes_per_second / 1e6:,.0f} MB/s was assumed.",
            )
        luns = (replace(lun, san=_POOL if lun.id in inside else rows[lun.san]) for lun in self._luns.values())
        return replace(self._record, sans=(pool_san, *others), luns=tuple(luns), pool=pool)

    def _repair_speed(self) -> RepairSpeed:
        speeds: dict[int | str, RepairSpeed] = {speed.queue_depth: speed for speed in RepairSpeed}
        return self._pool_section.one_of(speeds, "VirtualDiskRepairQueueDepth") or RepairSpeed.MEDIUM

    # Drives

    def _drives(self) -> tuple[Drive, ...]:
        """Return the listed drives, numbered by their slots. Empty: none of them has capacity."""
        by_id: dict[str, PsObject] = {}
        for entry in self._listed("physicalDisks"):
            if by_id.setdefault(entry.text("UniqueId").lower() or entry.where, entry) is not entry:
                self._note_assumption(f"The drive {entry.where} is listed twice. It was counted once.")
        owned = [(self._nodes.find(listed.text("Node")), listed) for listed in by_id.values()]
        owned.sort(key=lambda pair: (pair[0] is None, pair[1].count("SlotNumber") or 0))
        counts = Counter[NodeId]()
        drives = list[Drive]()
        for owner, entry in owned:
            node = min(self._members, key=counts.__getitem__) if owner is None else owner
            if owner is None:
                self._note_assumption(
                    f"The node of the drive {entry.where} isn't known. {self._names[node]} was assumed."
                )
            counts[node] += 1
            drives.append(self._drive(entry, node, counts[node]))
        drives = _with_retired_caches(drives)
        if all(drive.is_cache for drive in drives):
            self._in_maintenance.clear()
            return ()
        return tuple(sorted(drives, key=lambda drive: drive.key))

    def _drive(self, entry: PsObject, node: NodeId, number: int) -> Drive:
        name = f"drive {number} of {self._names[node]}"
        size = entry.size("Size") or 0
        if not _MIN_DRIVE_BYTES <= size <= _MAX_BYTES:
            self._note_assumption(f"The size of {name} is missing or implausible. It was assumed to add no room.")
            size = _MIN_DRIVE_BYTES
        media = entry.one_of(enumerations.DRIVE_MEDIA, "MediaType")
        if entry.text("BusType").lower() in ("nvme", "17"):
            media = Media.NVME
        elif media is None:
            self._findings.assumed("The type of this drive isn't specified. HDD was assumed.", name)
        usage = entry.one_of(enumerations.DRIVE_USAGE, "Usage")
        if usage is None:
            self._note_assumption("The usage of some drives isn't known. They were assumed to add capacity.")
        state = DriveState.RETIRED if usage == "retired" else self._state(entry, node, name)
        if "maintenance" in map(enumerations.DRIVE_STATUS.get, _status_words(entry)):
            self._in_maintenance.add(node)
        # Starting and Stopping Maintenance Mode aren't the mode itself.
        if state is not DriveState.RETIRED and "inmaintenancemode" not in _status_words(entry):
            self._with_active_drives.add(node)
        model = entry.text("Model", "FriendlyName")
        serial = entry.text("SerialNumber")
        warning = ", ".join(dict.fromkeys(_WARNINGS[word] for word in _status_words(entry) if word in _WARNINGS))
        if warning:
            self._findings.fault("pool", f"The state of {name} is '{warning}'.")
        drive = Drive(node, number, media or Media.HDD, size, usage == "cache", state)
        is_intact = state is DriveState.RETIRED and _works(entry)
        return replace(drive, model=model, serial=serial, warning=warning, is_intact=is_intact)

    def _state(self, entry: PsObject, node: NodeId, name: str) -> DriveState:
        """Return whether a drive works. The drives of a node that is down are expected to return with it."""
        states = {enumerations.DRIVE_STATUS.get(word, "failed") for word in _status_words(entry)}
        is_healthy = entry.one_of(enumerations.STORAGE_IS_HEALTHY, "HealthStatus")
        if not states and is_healthy is None:
            self._note_assumption("The state of some drives isn't known. They were assumed to work.")
            return DriveState.OK
        if "failed" in states or ("lost" in states and node not in self._away):
            return DriveState.FAILED
        # Another state, such as maintenance mode, would explain why it isn't healthy.
        if states <= {"works"} and is_healthy is False:
            return DriveState.FAILED
        return DriveState.OK

    def _usual_drives(self, size_bytes: int) -> tuple[Drive, ...]:
        count = StandIns.pool_drives_per_node
        return tuple(drive for node in self._members for drive in pool_capacity.node_drives(node, count, size_bytes))

    def _with_assumed_drives(self, pool: StoragePool, *, is_described: bool) -> StoragePool:
        """Return the pool with drives that hold its volumes and its reserve."""
        nodes = len(self._members)
        footprint = sum(volume.footprint_bytes for volume in pool.volumes)
        reserve_drives = min(nodes, pool_capacity.MAX_RESERVE_DRIVES)
        count = StandIns.pool_drives_per_node
        usable_drives = count * nodes * (1.0 - pool_capacity.METADATA_SHARE) - reserve_drives
        multiple = max(1, math.ceil(footprint / usable_drives / StandIns.pool_drive_bytes))
        size = min(_MAX_BYTES, StandIns.pool_drive_bytes * multiple)
        volumes = ""
        if not is_described:
            volumes = f", with each volume as a {pool_capacity.usual_resiliency(nodes).value}"
        self._note_assumption(
            f"The inventory doesn't list its drives. {count} working SSDs of {size / 1e12:g} TB per node were "
            f"assumed{volumes}. Run the current collector to read the real pool.",
            is_first=True,
        )
        return replace(pool, drives=self._usual_drives(size))

    # Volumes

    def _virtual_disks(self) -> dict[LunId, PsObject]:
        """Return the virtual disks by their LUNs. One that the cluster doesn't list gets a LUN, since it takes room."""
        by_name = {lun.name.lower(): lun.id for lun in reversed(self._luns.values())}
        by_folder = {volume.name.lower(): volume.lun for volume in self._record.volumes if not volume.share}
        by_lun: dict[LunId, PsObject] = {}
        for entry in self._listed("virtualDisks"):
            name = entry.text("FriendlyName") or entry.where
            known = (by_name.get(entry.text("ClusterDisk").lower()), by_name.get(lun_name_of(name).lower()))
            lun = next((lun for lun in (*known, by_folder.get(name.lower())) if lun is not None), None)
            if lun in by_lun:
                self._note_assumption(f"Two virtual disks claim to be {self._luns[lun].name}. The first one was used.")
            if lun is None or lun in by_lun:
                lun = LunId(len(self._luns))
                size = min(entry.size("Size") or GIB, _MAX_BYTES)
                self._luns[lun] = Lun(lun, entry.text("ClusterDisk") or lun_name_of(name), _POOL, size)
            by_lun[lun] = entry
        return by_lun

    def _assumed_volumes(self, pool: StoragePool, disks: dict[LunId, PsObject]) -> Iterator[PoolVolume]:
        """Return volumes for the cluster's disks that are neither virtual disks nor known to be stored elsewhere."""
        elsewhere = {
            name.lower() for system in self._root.objects("storageSystems") for name in system.names("ClusterDisks")
        }
        shares = {volume.lun for volume in self._record.volumes if volume.share}
        usual = pool_capacity.usual_resiliency(len(pool.nodes))
        for lun in self._luns.values():
            if lun.id in disks or lun.id in shares or lun.use is LunUse.WITNESS:
                continue
            if self._root.has("physicalDisks") and lun.name.lower() in elsewhere:
                continue
            resiliency = usual
            if disks or self._root.raw("physicalDisks"):
                resiliency = Resiliency.TWO_WAY
                self._note_assumption(f"No virtual disk is listed for {lun.name}. {_TWO_WAY_ASSUMED}")
            yield PoolVolume(lun.id, resiliency, _footprint(pool, resiliency, lun.size_bytes))

    def _volume(self, pool: StoragePool, lun: LunId, disk: PsObject) -> PoolVolume:
        name = disk.text("FriendlyName") or disk.where
        size = self._luns[lun].size_bytes
        footprint = min(disk.size("FootprintOnPool") or 0, _MAX_BYTES)
        is_thin = disk.one_of(enumerations.PROVISIONING_IS_THIN, "ProvisioningType")
        try:
            resiliency, share = self._resiliency(pool, disk)
            if footprint and not is_thin and footprint < _TOLERANCE * _MIN_COPIES[resiliency] * size:
                taken = format_bytes(footprint)
                footprint = 0
                raise _UnknownResiliencyError(f"takes {taken} of the pool, too little for a {resiliency.value}.")
        except _UnprotectedError as why:
            effect = "In the lab it's listed as a two-way mirror, but goes offline with any node or drive."
            self._note_assumption(f"The virtual disk {name} {why} {effect}", is_first=True)
            volume = PoolVolume(lun, Resiliency.TWO_WAY, footprint or min(size, _MAX_BYTES), is_unprotected=True)
            return self._thin(volume, 1.0, footprint) if is_thin else volume
        except _UnknownResiliencyError as why:
            self._note_assumption(f"The virtual disk {name} {why} {_TWO_WAY_ASSUMED}", is_first=True)
            resiliency = Resiliency.TWO_WAY
            share = USUAL_MIRROR_SHARE
        volume = PoolVolume(lun, resiliency, footprint or _footprint(pool, resiliency, size, share), share)
        parts = (disk, *disk.objects("Tiers"))
        volume = replace(
            volume, spans_racks=any(entry.text("FaultDomainAwareness").lower() in _RACK for entry in parts)
        )
        if is_thin:
            return self._thin(volume, 1.0 / pool_capacity.efficiency(pool, resiliency, share), footprint)
        return volume

    def _thin(self, volume: PoolVolume, factor: float, footprint_bytes: int) -> PoolVolume:
        used_bytes = next((other.used_bytes for other in self._record.volumes if other.lun == volume.lun), 0)
        return volume.made_thin(factor, used_bytes, footprint_bytes)

    def _resiliency(self, pool: StoragePool, disk: PsObject) -> tuple[Resiliency, float]:
        """Return a virtual disk's resiliency and the share of its mirror. Raises _UnknownResiliencyError."""
        sizes: dict[Resiliency, int] = {}
        for part in [tier for tier in disk.objects("Tiers") if tier.size("Size") != 0] or [disk]:
            kind = _resiliency_of(part, len(pool.nodes))
            sizes[kind] = sizes.get(kind, 0) + (part.size("Size") or 1)
        resiliency = next(iter(sizes)) if len(sizes) == 1 else _TIERED.get(frozenset(sizes))
        if resiliency is None:
            raise _UnknownResiliencyError("has a combination of tiers that hvgui doesn't simulate.")
        racks = [(node.site, node.rack) for node in self._record.nodes if node.id in pool.nodes]
        if why := pool_capacity.why_not_on(self._record.profile, racks, resiliency):
            raise _UnknownResiliencyError(f"contradicts the cluster. {why}")
        if not resiliency.has_mirror_share:
            return resiliency, USUAL_MIRROR_SHARE
        mirror_bytes = sum(size for kind, size in sizes.items() if kind not in _PARITIES)
        return resiliency, round(mirror_bytes / sum(sizes.values()), 4)

    # Repairs

    def _jobs(self) -> Iterator[_Job]:
        for entry in self._listed("storageJobs"):
            named = REPAIR_JOB.fullmatch(entry.text("Name"))
            state = entry.one_of(enumerations.JOB_STATES, "JobState")
            if named is None or state == "ended":
                continue
            total = min(entry.size("BytesTotal") or 0, _MAX_BYTES)
            done = entry.size("BytesProcessed") or 0
            node = self._nodes.find(entry.text("Node"))
            repair = None
            if node is not None:
                repair = Repair(node, entry.count("Drive") or 0, bool(entry.flag("IsRebuild")))
            disk = (entry.text("VirtualDisk") or named[1] or "").lower()
            left = total - done if done <= total else total
            yield _Job(disk, state != "waits", total, left, repair)

    def _with_repairs(self, pool: StoragePool, disks: dict[LunId, PsObject]) -> StoragePool:
        names = {lun: disk.text("FriendlyName").lower() for lun, disk in disks.items()}
        healthy = {lun: disk.one_of(enumerations.STORAGE_IS_HEALTHY, "HealthStatus") for lun, disk in disks.items()}
        if None in healthy.values():
            self._note_assumption("The health of some virtual disks isn't known. They were assumed to be healthy.")
        unhealthy = {lun for lun, is_healthy in healthy.items() if is_healthy is False}
        # An administrator who takes a volume offline makes its health unknown, without any loss of copies.
        unhealthy -= {volume.lun for volume in self._record.volumes if volume.state is VolumeState.OFFLINE}
        jobs_by_lun: dict[LunId, list[_Job]] = {volume.lun: [] for volume in pool.volumes}
        for job in self._jobs():
            # A job that doesn't name its virtual disk is spread over those that may need it.
            luns = [lun for lun, name in names.items() if name and name == job.disk] or sorted(unhealthy or jobs_by_lun)
            for lun in luns:
                part = job._replace(total_bytes=job.total_bytes / len(luns), left_bytes=job.left_bytes / len(luns))
                jobs_by_lun[lun].append(part)
        volumes = list(pool.volumes)
        for index, volume in enumerate(volumes):
            jobs = jobs_by_lun[volume.lun]
            if jobs or volume.lun in unhealthy:
                volumes[index] = replace(volume, repairs=self._repairs(pool, volume, jobs))
        return replace(pool, volumes=tuple(volumes))

    def _repairs(self, pool: StoragePool, volume: PoolVolume, jobs: list[_Job]) -> tuple[Repair, ...]:
        """Return the repairs that a volume needs, given that it's unhealthy or has repair jobs."""
        keys = {*((node, 0) for node in pool.nodes), *(drive.key for drive in pool.drives)}
        written_repairs = {
            (job.repair.node, job.repair.drive): _sized(job.repair, job.total_bytes, job.left_bytes)
            for job in jobs
            if job.repair is not None and (job.repair.node, job.repair.drive) in keys
        }
        if jobs and len(written_repairs) == len(jobs):
            return tuple(written_repairs.values())
        return _with_sizes(pool, volume, self._inferred_repairs(pool, volume, jobs), jobs)

    def _inferred_repairs(self, pool: StoragePool, volume: PoolVolume, jobs: list[_Job]) -> list[Repair]:
        """Return a repair, without a size, for each node or drive that is missing. If none is, a node is assumed."""
        away = [node for node in pool.nodes if node in self._away or node in self._in_maintenance]
        lost = [drive for drive in pool.drives if drive.state is not DriveState.OK]
        repairs = [Repair(node) for node in away]
        repairs += (Repair(drive.node, drive.number, drive.state is DriveState.RETIRED) for drive in lost)
        present = [node for node in pool.nodes if node not in away]
        is_copying = any(job.is_running for job in jobs) and not any(repair.is_rebuild for repair in repairs)
        if present and (is_copying or not repairs):
            repairs.append(Repair(present[0], is_assumed=True))
            text = f"This volume is being repaired, but Windows doesn't say for which node. {self._names[present[0]]}"
            self._findings.fault(self._luns[volume.lun].name, f"{text} was assumed.")
        return repairs

    # Contradictions

    def _report_contradictions(self, cluster: Cluster, disks: dict[LunId, PsObject], *, has_drives: bool) -> None:
        pool = cluster.pool
        if self._pool_section.flag("IsAssumed"):
            self._note_assumption("The inventory was written from a lab in which parts of it were assumed.")
        if not self._root.child("cluster").flag("S2DEnabled"):
            self._note_assumption("The inventory lists a pool, although S2DEnabled isn't set. The pool was used.")
        if why := pool_capacity.why_no_pool(cluster.profile, len(pool.nodes)):
            self._note_assumption(f"{why} The pool was simulated anyway.")
        if not has_drives:
            return
        for node in (node for node in self._members if node not in pool.nodes):
            self._note_assumption(f"No drives are listed for {self._names[node]}. It was assumed to have none.")
        size = self._pool_section.size("Size") or 0
        listed = sum(drive.size_bytes for drive in pool.drives)
        if size - listed >= _TOLERANCE * min(drive.size_bytes for drive in pool.drives):
            pool_text, listed_text = format_compared_bytes(size, listed)
            self._note_assumption(f"The pool has {pool_text}, but the listed drives only {listed_text}.")
        footprint = sum(volume.footprint_bytes for volume in pool.volumes)
        if footprint > listed:
            footprint_text, listed_text = format_compared_bytes(footprint, listed)
            self._note_assumption(f"The volumes take {footprint_text}, but the drives have only {listed_text}.")
        states = health(cluster)
        for lun, disk in disks.items():
            name = pool_volume_name(cluster, lun)
            is_offline = states[lun] is Health.OFFLINE
            is_lost = disk.text("HealthStatus").lower() in ("unhealthy", "2")
            if is_lost and not is_offline:
                self._note_assumption(
                    f"Windows reports {name} as unhealthy, which its drives don't explain.", is_first=True
                )
            elif is_offline and disk.text("HealthStatus").lower() in ("healthy", "warning", "0", "1"):
                self._note_assumption(
                    f"Windows reports {name} as online. In the lab it isn't, because {why_offline(cluster, lun)}."
                )


def _with_retired_caches(drives: list[Drive]) -> list[Drive]:
    """Mark retired drives as caches if the others of their type are. Their own usage is only `Retired`."""
    cache_media = {drive.media for drive in drives if drive.is_cache}
    cache_media -= {drive.media for drive in drives if not drive.is_cache and drive.state is not DriveState.RETIRED}
    return [replace(drive, is_cache=drive.is_cache or drive.media in cache_media) for drive in drives]


def _works(drive: PsObject) -> bool:
    """Return whether Windows says that a drive works. A warning or maintenance mode explains why it isn't healthy."""
    states = {enumerations.DRIVE_STATUS.get(word, "failed") for word in _status_words(drive)}
    if states <= {"works"}:
        return drive.one_of(enumerations.STORAGE_IS_HEALTHY, "HealthStatus") is True
    return states <= {"works", "weak", "maintenance"}


def _status_words(drive: PsObject) -> list[str]:
    """Return the parts of a drive's OperationalStatus, in lower case without blanks."""
    return [word.replace(" ", "").lower() for text in drive.names("OperationalStatus") for word in text.split(",")]


def _resiliency_of(part: PsObject, nodes: int) -> Resiliency:
    """Return the resiliency of a tier, or of a virtual disk without tiers. Raises _UnknownResiliencyError."""
    setting = part.one_of(enumerations.RESILIENCY_SETTINGS, "ResiliencySettingName")
    copies = part.count("NumberOfDataCopies")
    redundancy = part.count("PhysicalDiskRedundancy")
    is_on_one_node = part.one_of(enumerations.SPREAD_OVER_NODES, "FaultDomainAwareness") is False
    has_no_copy = setting == "simple" or redundancy == 0 or (setting == "mirror" and copies == 1)
    if has_no_copy or is_on_one_node:
        raise _UnprotectedError("doesn't survive the loss of a node.")
    if setting == "mirror":
        # Both properties give the number of copies, and they have to agree.
        by_redundancy = None if redundancy is None else redundancy + 1
        counts = {count for count in (copies, by_redundancy) if count is not None}
        if len(counts) == 1 and (kind := _MIRRORS.get(counts.pop())) is not None:
            if kind is Resiliency.FOUR_COPIES and nodes == 2:
                return Resiliency.NESTED_MIRROR
            return kind
    elif setting == "parity" and copies == 2:
        return Resiliency.NESTED_PARITY
    elif setting == "parity" and redundancy == 2:
        return Resiliency.DUAL_PARITY
    raise _UnknownResiliencyError("has a resiliency that is missing, contradictory or not simulated.")


def _footprint(pool: StoragePool, resiliency: Resiliency, size_bytes: int, share: float = USUAL_MIRROR_SHARE) -> int:
    return min(pool_capacity.footprint_bytes(pool, resiliency, size_bytes, share), _MAX_BYTES)


def _with_sizes(pool: StoragePool, volume: PoolVolume, repairs: list[Repair], jobs: list[_Job]) -> tuple[Repair, ...]:
    """Return the repairs with equal shares of the bytes that the jobs report."""
    # A repair and its regeneration are two jobs for the same bytes.
    job = max(jobs, key=lambda job: job.left_bytes, default=None)
    if job is not None and job.total_bytes:
        return tuple(
            _sized(repair, job.total_bytes / len(repairs), job.left_bytes / len(repairs)) for repair in repairs
        )
    # No job gives a size. So a rebuild, or a repair without a known cause, is assumed to copy all of its data.
    complete_repairs = []
    for repair in repairs:
        if repair.is_rebuild or repair.is_assumed:
            size = _bytes_on(pool, volume, repair)
            complete_repairs.append(_sized(repair, size, size))
    return tuple(complete_repairs)


def _sized(repair: Repair, total_bytes: float, left_bytes: float) -> Repair:
    return replace(repair, total_bytes=float(total_bytes), left_bytes=float(left_bytes))


def _bytes_on(pool: StoragePool, volume: PoolVolume, repair: Repair) -> float:
    """Return how much of a volume is stored on the node or drive of a repair."""
    drives = [drive for drive in pool.drives if not drive.is_cache]
    affected = (drive for drive in drives if drive.node == repair.node and repair.drive in (0, drive.number))
    return (
        volume.footprint_bytes * sum(drive.size_bytes for drive in affected) / sum(drive.size_bytes for drive in drives)
    )


# Writing

_PARTS: dict[Resiliency, tuple[tuple[str, int, int], ...]] = {
    Resiliency.TWO_WAY: (("Mirror", 2, 1),),
    Resiliency.THREE_WAY: (("Mirror", 3, 2),),
    Resiliency.DUAL_PARITY: (("Parity", 1, 2),),
    Resiliency.MIRROR_PARITY: (("Mirror", 3, 2), ("Parity", 1, 2)),
    Resiliency.NESTED_MIRROR: (("Mirror", 4, 3),),
    Resiliency.NESTED_PARITY: (("Mirror", 4, 3), ("Parity", 2, 1)),
    Resiliency.FOUR_COPIES: (("Mirror", 4, 3),),
}
"""The setting, the copies and the redundancy of a volume, or of each of its tiers."""
_HEALTH = {
    Health.HEALTHY: ("Healthy", "OK"),
    Health.DEGRADED: ("Warning", "Incomplete"),
    Health.REPAIRING: ("Warning", "In Service"),
    Health.OFFLINE: ("Unknown", "Detached"),
}


def pool_sections(cluster: Cluster) -> dict[str, Value]:
    """Return the sections of an inventory that describe the pool. Empty: the cluster has none."""
    pool = cluster.pool
    if not pool.exists:
        return {}
    states = health(cluster)
    away = present_outage(cluster).nodes
    return {
        "storagePool": {
            "FriendlyName": cluster.sans[pool.san].name,
            "Size": sum(drive.size_bytes for drive in pool.drives),
            "VirtualDiskRepairQueueDepth": pool.repair_speed.queue_depth,
            **({"IsAssumed": True} if pool.assumed else {}),
        },
        "physicalDisks": [_physical_disk(cluster, drive, is_away=drive.node in away) for drive in pool.drives],
        "virtualDisks": [_virtual_disk(cluster, volume, states[volume.lun]) for volume in pool.volumes],
        "storageJobs": [job for volume in pool.volumes for job in _storage_jobs(cluster, volume)],
    }


def _physical_disk(cluster: Cluster, drive: Drive, *, is_away: bool) -> dict[str, Value]:
    status: list[Value] = ["In Maintenance Mode"] if drive.node in cluster.pool.in_maintenance else []
    if drive.state is not DriveState.OK and not drive.is_intact:
        status.append("IO Error" if is_away else "Lost Communication")
    elif is_away and not status:
        status.append("Lost Communication")
    if drive.warning:
        status += drive.warning.split(", ")
    usage = "Journal" if drive.is_cache else "Auto-Select"
    if drive.state is DriveState.RETIRED:
        usage = "Retired"
    return {
        "Node": cluster.nodes[drive.node].name,
        "SlotNumber": drive.number,
        "Model": drive.model,
        "SerialNumber": drive.serial,
        "MediaType": "HDD" if drive.media is Media.HDD else "SSD",
        "BusType": "NVMe" if drive.media is Media.NVME else "SAS",
        "Usage": usage,
        "Size": drive.size_bytes,
        "HealthStatus": "Warning" if status else "Healthy",
        "OperationalStatus": status or ["OK"],
    }


def _virtual_disk(cluster: Cluster, volume: PoolVolume, state: Health) -> dict[str, Value]:
    lun = cluster.luns[volume.lun]
    parts: list[dict[str, Value]] = [
        {"ResiliencySettingName": setting, "NumberOfDataCopies": copies, "PhysicalDiskRedundancy": redundancy}
        for setting, copies, redundancy in _PARTS[volume.resiliency]
    ]
    mirror = round(lun.size_bytes * volume.mirror_share)
    tiers: list[Value] = [
        part | {"Size": size} for part, size in zip(parts, (mirror, lun.size_bytes - mirror), strict=False)
    ]
    health_status, operational_status = _HEALTH[state]
    is_thin = volume.is_thin or volume.footprint_bytes < _TOLERANCE * _MIN_COPIES[volume.resiliency] * lun.size_bytes
    return {
        "FriendlyName": pool_volume_name(cluster, lun.id),
        "ClusterDisk": lun.name,
        "Size": lun.size_bytes,
        "FootprintOnPool": volume.footprint_bytes,
        "ProvisioningType": "Thin" if is_thin else "Fixed",
        "HealthStatus": health_status,
        "OperationalStatus": [operational_status],
        **({"Tiers": tiers} if len(parts) > 1 else parts[0]),
        **({"FaultDomainAwareness": "StorageRack"} if volume.spans_racks else {}),
        **({"FaultDomainAwareness": "PhysicalDisk"} if volume.is_unprotected else {}),
    }


def _storage_jobs(cluster: Cluster, volume: PoolVolume) -> Iterable[Value]:
    name = pool_volume_name(cluster, volume.lun)
    for repair in volume.repairs:
        is_known = repair.node in cluster.nodes and not repair.is_assumed
        yield {
            "Name": f"{name}-Repair",
            "VirtualDisk": name,
            "JobState": "Running" if repair.bytes_per_second or repair.is_assumed else "Suspended",
            "BytesTotal": round(repair.total_bytes),
            "BytesProcessed": max(0, round(repair.total_bytes) - round(repair.left_bytes)),
            "Node": cluster.nodes[repair.node].name if is_known else None,
            "Drive": repair.drive,
            "IsRebuild": repair.is_rebuild,
        }
