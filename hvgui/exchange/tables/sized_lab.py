"""A sized plan as a cluster: a lab in which its crashes can be tried."""

from __future__ import annotations

import heapq
import re
import uuid

import msgspec

from hvgui.cluster.consistency import beyond_limits
from hvgui.cluster.events import Level
from hvgui.cluster.guest_systems import system_of
from hvgui.cluster.ids import LunId, NodeId, SanId, VmId, VolumeId
from hvgui.cluster.load import Load
from hvgui.cluster.machines import Guest, NetworkAdapter, VirtualMachine, VmState
from hvgui.cluster.memory import GuestMemory, MemorySettings
from hvgui.cluster.networks import GIGABIT
from hvgui.cluster.profiles import profile_named
from hvgui.cluster.quorum import QuorumSettings
from hvgui.cluster.records import ClusterRecord
from hvgui.cluster.storage import Controller, DiskKind, Lun, LunUse, San, VirtualDisk, Volume
from hvgui.cluster.units import GIB
from hvgui.exchange.findings import Finding, Findings
from hvgui.exchange.generated import (
    CLIENT_NETWORK,
    VMS_PER_VOLUME,
    Platform,
    node_address,
    usual_links,
    usual_networks,
    usual_quorum,
)
from hvgui.exchange.guest_defaults import (
    KnownGuest,
    assumed_clients,
    assumed_cold_zero_share,
    assumed_load,
    assumed_regions,
)
from hvgui.exchange.mac_addresses import MacPools
from hvgui.exchange.tables.machine_list import ListedVm, MachineList
from hvgui.exchange.tables.sizing import Sizing, SizingPlan, node_records, sized

_LINK = 10 * GIGABIT
_PLACES_PER_CONTROLLER = 64
_MOST_LIMITS_NAMED = 20
_NAMESPACE = uuid.UUID("2f9f1b0a-64c1-4d67-9a35-5a5e0d2a3c10")
"""VMs without an ID get one derived from this namespace, their position and their name."""
_NO_FILE_NAME = re.compile(r'[<>:"/\\|?*\x00-\x1f]+')
_WINDOWS = re.compile(r"Windows (?:Server )?(?:20\d\d(?: R2)?|NT|XP|Vista|7|8(?:\.1)?|10|11)(?!\d)")
_BITS = re.compile(r"\s*\((?:32|64)[- ]?bit\)|^Microsoft ", re.IGNORECASE)


class SizedLab(msgspec.Struct, frozen=True):
    """The cluster, and what was assumed or didn't fit."""

    record: ClusterRecord
    findings: tuple[Finding, ...]


def sized_lab(listed: MachineList, plan: SizingPlan, sizing: Sizing | None = None) -> SizedLab:
    """Return the plan as a cluster. VMs that don't fit are off. Raises ValueError."""
    findings = Findings()
    record = _PlannedCluster(plan, sizing or sized(listed, plan), findings).record()
    excesses = beyond_limits(record)
    for sentence in excesses[:_MOST_LIMITS_NAMED]:
        findings.note("limits", sentence)
    if len(excesses) > _MOST_LIMITS_NAMED:
        findings.note("limits", f"{len(excesses) - _MOST_LIMITS_NAMED:,} more platform limits are exceeded.")
    found = (*findings.gathered(), *listed.findings)
    return SizedLab(record, tuple(sorted(found, key=lambda one: -one.severity)))


class _PlannedCluster:
    def __init__(self, plan: SizingPlan, sizing: Sizing, findings: Findings) -> None:
        self._plan, self._sizing, self._findings = plan, sizing, findings
        self._profile = profile_named(plan.profile)
        self._platform = Platform.of(self._profile)
        self._nodes = node_records(sizing.nodes)
        self._macs = MacPools(node_address(node.id) for node in self._nodes)
        self._guids: set[str] = set()
        self._memory: dict[tuple[int, float, float], tuple[GuestMemory, Load]] = {}
        self._systems: dict[str, Guest] = {}
        count = max(1, -(-len(sizing.vms) // VMS_PER_VOLUME), min(len(self._nodes), len(sizing.vms)))
        self._volumes = [[0, 0] for _ in range(count)]
        """For each volume: the maximum size of its disks, and the current size of their files."""
        self._emptiest = [(0, number) for number in range(count)]

    def record(self) -> ClusterRecord:
        """Assemble the whole cluster."""
        vms = tuple(self._vm(place, vm) for place, vm in enumerate(self._sizing.vms))
        luns, volumes = self._storage()
        nodes = len(self._nodes)
        if self._sizing.is_storage_assumed:
            self._findings.doubt(
                "storage", "Its capacity isn't given, so it wasn't checked. As much as the disks need was assumed."
            )
        self._findings.note(
            "guests",
            "Tables don't contain memory activity or clients of VMs. They were assumed from the memory and "
            "processor usage of each VM, with a few connections for each running VM.",
        )
        self._findings.note(
            "networks",
            "Three networks with 10 Gbit/s were assumed: client access, live migration and cluster communication.",
        )
        return ClusterRecord(
            name=self._plan.cluster,
            domain="corp.example",
            profile=self._profile,
            nodes=self._nodes,
            vms=vms,
            sans=(San(SanId(0), "SAN1", max(4, nodes) * GIGABIT * 4, max(50_000.0, len(vms) * 150.0)),),
            luns=luns,
            volumes=volumes,
            networks=usual_networks(),
            links=usual_links(nodes, _LINK),
            quorum=QuorumSettings(usual_quorum(nodes, self._profile)),
        )

    def _vm(self, place: int, vm: ListedVm) -> VirtualMachine:
        owner = self._sizing.owners[place]
        if owner is None:
            self._findings.assumed("No node has enough capacity for this VM. It is off.", vm.name, Level.ERROR)
        runs = vm.runs and owner is not None
        node = self._nodes[owner or 0]
        memory, load = self._guest(vm, runs=runs)
        generation = vm.generation if self._platform.modern else 1
        return VirtualMachine(
            id=VmId(place),
            name=vm.name,
            guid=self._guid(place, vm),
            owner=node.id,
            state=VmState.RUNNING if runs else VmState.OFF,
            vcpus=vm.vcpus,
            memory=memory,
            assigned_bytes=vm.memory_bytes if runs else 0,
            load=load,
            disks=self._disks(place, vm, generation),
            adapters=tuple(
                NetworkAdapter(name or "Network Adapter", self._macs.take(node.id), CLIENT_NETWORK)
                for name in vm.networks or ("",)
            ),
            guest=self._system(vm.system),
            clients=assumed_clients(KnownGuest(vm.memory_bytes, running=runs)),
            seen_features=node.processor.features if runs else (),
            booted_vendor=node.processor.vendor if runs else "",
            generation=generation,
            is_template=vm.is_template,
        )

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
        busy = round(vm.busy_share, 2) if vm.busy_share is not None and runs else -1.0
        used = round(vm.used_memory_bytes / vm.memory_bytes, 1) if vm.used_memory_bytes and runs else 0.0
        key = (vm.memory_bytes, busy, used)
        if key not in self._memory:
            known = KnownGuest(
                vm.memory_bytes, round(used * vm.memory_bytes) or None, busy if busy >= 0 else None, running=runs
            )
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
            guest = Guest(name or self._platform.server)
            self._systems[text] = msgspec.structs.replace(
                guest, integration_components=system_of(guest).components != "none"
            )
        return self._systems[text]

    def _disks(self, place: int, vm: ListedVm, generation: int) -> tuple[VirtualDisk, ...]:
        """Put all disks on the least used volume. A generation 1 VM boots from IDE."""
        size, number = self._emptiest[0]
        heapq.heapreplace(self._emptiest, (size + vm.disk_bytes, number))
        self._volumes[number][0] += vm.disk_bytes
        self._volumes[number][1] += sum(disk.used_bytes for disk in vm.disks)
        name = _NO_FILE_NAME.sub("_", vm.name).strip(" .") or "VM"
        folder = f"C:\\ClusterStorage\\Volume{number + 1}\\{name} {place + 1}"
        disks = []
        for row, disk in enumerate(vm.disks):
            file = f"{name}{'' if row == 0 else f'-{row + 1}'}.{self._platform.disk_extension}"
            on_ide = generation == 1 and row == 0
            scsi = row - (generation == 1)
            disks.append(
                VirtualDisk(
                    file,
                    disk.size_bytes,
                    DiskKind.DYNAMIC if disk.is_thin else DiskKind.FIXED,
                    disk.used_bytes,
                    f"{folder}\\{file}",
                    Controller.IDE if on_ide else Controller.SCSI,
                    0 if on_ide else scsi // _PLACES_PER_CONTROLLER,
                    0 if on_ide else scsi % _PLACES_PER_CONTROLLER,
                    volume=VolumeId(number),
                )
            )
        return tuple(disks)

    def _storage(self) -> tuple[tuple[Lun, ...], tuple[Volume, ...]]:
        """Split the capacity into equal volumes, none smaller than its contents."""
        each = self._sizing.storage_bytes // len(self._volumes)
        if not self._sizing.fits_storage:
            self._findings.doubt(
                "storage", "The disks can grow to more than the capacity of the storage. Volumes can become full."
            )
        luns, volumes = [], []
        for row, (whole, used) in enumerate(self._volumes):
            size = max(each, whole if self._sizing.fits_storage else used, 64 * GIB)
            coordinator = NodeId(row % len(self._nodes))
            luns.append(Lun(LunId(row), f"LUN{row + 1:03d}", SanId(0), size, LunUse.SHARED_VOLUME, coordinator))
            volumes.append(Volume(VolumeId(row), f"Volume{row + 1}", LunId(row), coordinator, size, used))
        if usual_quorum(len(self._nodes), self._profile).needs_disk:
            luns.append(Lun(LunId(len(luns)), "Witness", SanId(0), GIB, LunUse.WITNESS, NodeId(0)))
        return tuple(luns), tuple(volumes)
