"""Builds the cluster of a sizing plan, so that it can be opened as a lab, and lists what was assumed for it."""

import heapq
import re
import uuid
from collections import Counter

import msgspec

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.gaps import FactGap, FactGaps, GapCause, Topic
from hvgui.cluster.records.sources import SAN_OF_TABLE, Input
from hvgui.cluster.records.storage import Controller, DiskKind, VirtualDisk
from hvgui.cluster.records.storage_pool import lun_name_of
from hvgui.cluster.records.vm_settings import CurveKind, Guest, GuestMemory, Load, LoadCurve, MemorySettings
from hvgui.cluster.records.vms import UnreadMemory, VirtualMachine, VmState, memory_file_volume
from hvgui.cluster.rules.consistency import beyond_limits
from hvgui.cluster.rules.knowledge.sources import with_origin
from hvgui.cluster.rules.vms.guests import system_of
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.units import GIB, format_link_speed, format_rate
from hvgui.exchange.building.cluster_builder import (
    ClusterBuilder,
    default_volume_count,
)
from hvgui.exchange.building.workloads import (
    KnownGuest,
    assumed_clients,
    assumed_cold_zero_share,
    assumed_load,
    assumed_regions,
)
from hvgui.exchange.findings import Finding, Findings
from hvgui.exchange.tables.questions import MISSING_MEMORY
from hvgui.exchange.tables.sizing import calculate_sizing, empty_cluster
from hvgui.exchange.tables.sizing_plan import PlannedPool, SizingPlan
from hvgui.exchange.tables.sizing_result import Sizing, storage_demand_bytes
from hvgui.exchange.tables.table import ListedInventory, ListedVm, MeasuredLoad

_PLACES_PER_CONTROLLER = 64
_MAX_LIMITS_NAMED = 20
_PEAK_SHARE = 0.05
_PEAK_SECONDS = 300.0
"""Estimates: for what share of the time a VM is at its measured peak, and for how long at a time."""
_NAMESPACE = uuid.UUID("2f9f1b0a-64c1-4d67-9a35-5a5e0d2a3c10")
"""VMs without an ID get one derived from this namespace, their position and their name."""
_NO_FILE_NAME = re.compile(r'[<>:"/\\|?*\x00-\x1f]+')
_WINDOWS = re.compile(r"Windows (?:Server )?(?:20\d\d(?: R2)?|NT|XP|Vista|7|8(?:\.1)?|10|11)(?!\d)")
_BITS = re.compile(r"\s*\((?:32|64)[- ]?bit\)|^Microsoft ", re.IGNORECASE)


class SizedLab(msgspec.Struct, frozen=True):
    """The cluster, and what was assumed or didn't fit."""

    record: ClusterRecord
    findings: tuple[Finding, ...]


def build_sized_lab(listed: ListedInventory, plan: SizingPlan, sizing: Sizing | None = None) -> SizedLab:
    """Return the plan as a cluster. VMs that don't fit are off. Raises ValueError."""
    findings = Findings()
    record = _PlannedCluster(plan, sizing or calculate_sizing(listed, plan), findings).record()
    excesses = beyond_limits(record)
    for sentence in excesses[:_MAX_LIMITS_NAMED]:
        findings.note("limits", sentence)
    if len(excesses) > _MAX_LIMITS_NAMED:
        findings.note("limits", f"{len(excesses) - _MAX_LIMITS_NAMED:,} more platform limits are exceeded.")
    all_findings = (*findings.gathered(), *listed.findings)
    return SizedLab(record, tuple(sorted(all_findings, key=lambda finding: -finding.severity)))


def _with_measured(load: Load, vm: ListedVm) -> Load:
    """Return a load with the curves that the table has measurements for."""
    measured = {"cpu": vm.cpu_load, "memory": vm.memory_load, "disk_iops": vm.iops_load}
    curves = {name: _curve(values) for name, values in measured.items() if values is not None}
    return msgspec.structs.replace(load, **curves) if curves else load


def _curve(load: MeasuredLoad) -> LoadCurve:
    """Return a curve with this average that sometimes reaches the peak. The table doesn't say when."""
    if load.peak <= load.average or not load.average:
        return LoadCurve(level=load.average)
    share = min(_PEAK_SHARE, load.average / load.peak / 2)
    level = (load.average - share * load.peak) / (1 - share)
    return LoadCurve(CurveKind.BURSTY, level, load.peak - level, period_seconds=_PEAK_SECONDS, burst_share=share)


class _PlannedCluster:
    def __init__(self, plan: SizingPlan, sizing: Sizing, findings: Findings) -> None:
        self._sizing = sizing
        self._findings = findings
        self._cluster = ClusterBuilder(empty_cluster(sizing, plan))
        self._platform = self._cluster.platform
        self._guids: set[str] = set()
        self._memory: dict[tuple[int, float, float], tuple[GuestMemory, Load]] = {}
        self._systems: dict[str, Guest] = {}
        self._emptiest = [(0, number) for number in range(default_volume_count(len(sizing.nodes), len(sizing.vms)))]
        """A heap of the volumes: the maximum size of their disks, and their number."""

    def record(self) -> ClusterRecord:
        """Assemble the whole cluster."""
        for place, vm in enumerate(self._sizing.vms):
            self._cluster.add_vm(self._vm(place, vm), vm.memory_bytes)
        self._add_storage()
        if self._sizing.is_storage_assumed:
            self._findings.doubt(
                "storage",
                "Its capacity isn't specified, so it wasn't checked. It was assumed to be large enough for the disks.",
            )
        if self._sizing.is_use_estimated:
            self._findings.note("disks", "Disks whose used space isn't specified were assumed to be half full.")
        if self._sizing.reserve_assumption:
            self._findings.note("nodes", self._sizing.reserve_assumption)
        if any(vm.cpu_load or vm.memory_load or vm.iops_load for vm in self._sizing.vms):
            text = "The VMs have the measured averages and peaks. The peaks were assumed to come at random times."
            self._findings.note("loads", text)
        self._findings.note(
            "guests",
            "Tables don't contain memory activity or clients of VMs. They were estimated from the memory and "
            "processor usage of each VM, with a few connections for each running VM.",
        )
        speed = format_link_speed(self._cluster.base.links[-1].bytes_per_second)
        self._findings.note(
            "networks",
            f"Three networks with {speed} were assumed: client access, live migration and cluster communication.",
        )
        record = self._cluster.record()
        replace = msgspec.structs.replace
        estimated = self._sizing.is_use_estimated
        assumed = self._sizing.is_storage_assumed
        volumes = (replace(volume, is_use_estimated=estimated, is_size_assumed=assumed) for volume in record.volumes)
        gaps = FactGaps(self._gaps(), is_recorded=True)
        sources = with_origin(record.sources, Input.STORAGE_SPEED, record.sans, SAN_OF_TABLE)
        return replace(record, volumes=tuple(volumes), gaps=gaps, sources=sources)

    def _vm(self, place: int, vm: ListedVm) -> VirtualMachine:
        owner = self._sizing.owners[place]
        if owner is None:
            self._findings.assumed("No node has enough capacity for this VM. It is off.", vm.name, Level.ERROR)
        runs = vm.runs and owner is not None
        node = NodeId(owner or 0)
        memory, load = self._guest(vm, runs=runs)
        generation = vm.generation if self._platform.modern else 1
        return VirtualMachine(
            id=VmId(place),
            name=vm.name,
            guid=self._guid(place, vm),
            owner=node,
            state=VmState.RUNNING if runs else VmState.OFF,
            vcpus=vm.vcpus,
            memory=memory,
            load=_with_measured(load, vm),
            disks=self._disks(place, vm, generation),
            adapters=tuple(self._cluster.new_adapter(node, name) for name in vm.networks or ("",)),
            guest=self._system(vm.system),
            clients=assumed_clients(KnownGuest(vm.memory_bytes, running=runs)),
            generation=generation,
            is_template=vm.is_template,
            unread_memory=None if vm.is_memory_known or vm.is_template else UnreadMemory.TABLE,
        )

    def _gaps(self) -> tuple[FactGap, ...]:
        """Return the gaps to record in the lab, so that its verdicts stay unknown where the plan's are."""
        setup = FactGap(Topic.SETUP, GapCause.NOT_ASKED)
        question = self._sizing.question_on("n_minus_1")
        if question is None or question.subject == MISSING_MEMORY:
            return (setup,)
        return setup, FactGap(Topic.TABLE_QUESTION, GapCause.MISSING, notes=(question.sentence,))

    def _guid(self, place: int, vm: ListedVm) -> str:
        """Return the VM's own ID if it has a unique one. Copies of VMs can share an ID."""
        try:
            guid = str(uuid.UUID(vm.guid))
        except ValueError:
            guid = ""
        if not guid or guid in self._guids:
            guid = str(uuid.uuid5(_NAMESPACE, f"{place} {vm.name}"))
        self._guids.add(guid)
        return guid

    def _guest(self, vm: ListedVm, *, runs: bool) -> tuple[GuestMemory, Load]:
        """Return the guest. Similar VMs share one memory description, which keeps a large cluster small."""
        if vm.guest_memory is not None:
            return vm.guest_memory, vm.load or assumed_load(KnownGuest(vm.memory_bytes, running=runs))
        busy = -1.0  # Unknown.
        if vm.cpu_load is not None:
            busy = round(vm.cpu_load.average, 2)
        elif runs and vm.busy_share is not None:
            busy = round(vm.busy_share, 2)
        used = 0.0
        if vm.memory_load is not None:
            used = round(vm.memory_load.average, 1)
        elif runs and vm.used_memory_bytes:
            used = round(vm.used_memory_bytes / vm.memory_bytes, 1)
        key = (vm.memory_bytes, busy, used)
        if key not in self._memory:
            demand_bytes = round(used * vm.memory_bytes) or None
            cpu_share = busy if busy >= 0 else None
            known = KnownGuest(vm.memory_bytes, demand_bytes, cpu_share, running=runs)
            settings = MemorySettings(vm.memory_bytes)
            memory = GuestMemory(settings, assumed_regions(known), assumed_cold_zero_share(known))
            self._memory[key] = memory, assumed_load(known)
        return self._memory[key]

    def _system(self, text: str) -> Guest:
        """Return the guest's system under Microsoft's name.

        Integration components are built in or assumed installed.
        """
        if text not in self._systems:
            windows = _WINDOWS.search(text)
            name = windows[0] if windows is not None else _BITS.sub("", text).strip()
            guest = Guest(name or self._platform.server, is_system_assumed=not name)
            self._systems[text] = msgspec.structs.replace(
                guest, integration_components=system_of(guest).components != "none"
            )
        return self._systems[text]

    def _disks(self, place: int, vm: ListedVm, generation: int) -> tuple[VirtualDisk, ...]:
        """Put all disks on the least used volume. A generation 1 VM boots from IDE."""
        size, number = self._emptiest[0]
        heapq.heapreplace(self._emptiest, (size + vm.disk_bytes, number))
        name = _NO_FILE_NAME.sub("_", vm.name).strip(" .") or "VM"
        folder = f"C:\\ClusterStorage\\Volume{number + 1}\\{name} {place + 1}"
        disks = []
        for row, disk in enumerate(vm.disks):
            stem = name if row == 0 else f"{name}-{row + 1}"
            file = f"{stem}.{self._platform.disk_extension}"
            if generation == 1 and row == 0:
                slot = (Controller.IDE, 0, 0)
            else:
                scsi_index = row - 1 if generation == 1 else row
                slot = (Controller.SCSI, *divmod(scsi_index, _PLACES_PER_CONTROLLER))
            disks.append(
                VirtualDisk(
                    file,
                    disk.size_bytes,
                    DiskKind.DYNAMIC if disk.is_thin else DiskKind.FIXED,
                    disk.used_bytes,
                    f"{folder}\\{file}",
                    *slot,
                    volume=VolumeId(number),
                )
            )
        return tuple(disks)

    def _add_storage(self) -> None:
        """Split the capacity into equal volumes, none smaller than its contents."""
        volume_bytes = self._sizing.storage_bytes // len(self._emptiest)
        if not self._sizing.fits_storage:
            text = "The VMs' files can grow to more than the capacity of the storage. Volumes may fill up."
            self._findings.doubt("storage", text)
        files = self._cluster.used_bytes()
        has_room = storage_demand_bytes(self._sizing.vms) <= self._sizing.storage_bytes
        contents = self._largest_contents() if has_room else files
        rows = range(len(self._emptiest))
        if self._sizing.pool is None:
            sizes = (max(volume_bytes, contents[row], 64 * GIB) for row in rows)
            self._cluster.add_default_storage(sizes)
            speed = format_rate(self._cluster.base.sans[0].bytes_per_second)
            self._findings.note("storage", f"A SAN with {speed} was assumed. The times of storage jobs are ranges.")
        else:
            self._add_pool(self._sizing.pool, [contents[row] for row in rows], [files[row] for row in rows])

    def _largest_contents(self) -> Counter[int]:
        """Return what each volume holds when all disks are full and all VMs run."""
        sizes, _ = self._cluster.disk_bytes()
        for vm in self._cluster.vms.values():
            volume = memory_file_volume(vm)
            if volume is not None and not vm.is_template:
                sizes[volume] += vm.memory.settings.startup_bytes
        return sizes

    def _add_pool(self, pool: PlannedPool, contents: list[int], files: list[int]) -> None:
        """Give each volume its contents and an equal share of the rest, so that together they keep the reserve."""
        rest = pool.usable_bytes - sum(contents)
        if rest < 0:
            text = "The pool can't even hold the disks as they are today. Its volumes are larger than the drives allow."
            self._findings.loss("storage", text)
        for row, (size, used) in enumerate(zip(contents, files, strict=True)):
            name = f"Volume{row + 1}"
            node = NodeId(row % len(self._sizing.nodes))
            size_bytes = max(GIB, size + max(0, rest // len(contents) - 1))
            self._cluster.add_volume(name, lun_name_of(name), size_bytes, node, used_bytes=used)
        self._cluster.add_pool(pool.record.drives, pool.resiliency)
        self._findings.note("storage", f"{pool.description} SSDs and a file share witness were assumed.")
