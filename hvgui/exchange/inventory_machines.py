"""An inventory's VMs: Get-VM on every node, matched with the cluster's roles."""

from __future__ import annotations

import uuid

from hvgui.cluster.ids import NetworkId, NodeId, VmId
from hvgui.cluster.labels import label
from hvgui.cluster.machines import FailoverPolicy, Guest, Priority, Scheduling, VirtualMachine, VmState
from hvgui.cluster.memory import GuestMemory, MemorySettings
from hvgui.cluster.nodes import NodeState
from hvgui.cluster.profiles import Profile
from hvgui.cluster.units import GIB
from hvgui.cluster.vm_settings import MoveType
from hvgui.exchange.enumerations import IS_REPLICA, NO_HEARTBEAT, PASSING_STATES, VM_STATES
from hvgui.exchange.findings import Findings
from hvgui.exchange.generated import Platform
from hvgui.exchange.guest_defaults import (
    KnownGuest,
    assumed_clients,
    assumed_cold_zero_share,
    assumed_load,
    assumed_regions,
)
from hvgui.exchange.inventory_checkpoints import with_checkpoints
from hvgui.exchange.inventory_disks import InventoryDevices
from hvgui.exchange.inventory_file import InventoryError
from hvgui.exchange.inventory_gpus import devices_of
from hvgui.exchange.inventory_nodes import InventoryNodes
from hvgui.exchange.inventory_roles import InventoryRoles, Role, guid_in
from hvgui.exchange.inventory_settings import checkpoints_of, version_of
from hvgui.exchange.inventory_vm_settings import automatic_of, dvd_of, services_off, storage_pause_of
from hvgui.exchange.powershell_json import LONGEST_NOTE, PsObject, as_number, scalar

MOST_VMS = 100_000
_ASSUMED_MEMORY = 2 * GIB
_NAMESPACE = uuid.UUID("6f0d6e2e-9d0b-4f0e-8f6e-2f5f0c9d7b11")
"""VMs without an ID get one derived from this namespace and their position in the file."""


class InventoryMachines:
    """Creates the VMs of an inventory."""

    def __init__(
        self,
        nodes: InventoryNodes,
        roles: InventoryRoles,
        devices: InventoryDevices,
        migration_order: tuple[NetworkId, ...],
        profile: Profile,
        findings: Findings,
    ) -> None:
        self._nodes = nodes
        self._roles = roles
        self._devices = devices
        self._migration_order = migration_order
        self._system = Platform.of(profile).server
        self._profile = profile
        self._findings = findings
        self._names: set[str] = set()

    def build(self, listed: list[PsObject]) -> list[VirtualMachine]:
        """Return every VM once, in the order of the file, then VMs that only the cluster lists."""
        if len(listed) > MOST_VMS:
            raise InventoryError(f"The inventory contains {len(listed):,} VMs, but the maximum is {MOST_VMS:,}.")
        chosen = self._each_once(listed)
        vms = [self._vm(VmId(row), guid, one) for row, (guid, one) in enumerate(chosen.items())]
        guids = set(chosen)
        for role in self._roles.unmatched():
            vms.append(self._from_role(VmId(len(vms)), role, guids))
            guids.add(vms[-1].guid)
        if vms:
            self._findings.note(
                "guests",
                "Inventories don't contain memory activity, clients or disk and network traffic of VMs. They "
                "were assumed from the memory, memory demand and processor usage of each VM, with a few "
                "connections for each running VM.",
            )
        return vms

    def _each_once(self, listed: list[PsObject]) -> dict[str, PsObject]:
        """Return VMs by ID. If two have the same ID (during a migration), the one on the owner node is used."""
        chosen: dict[str, PsObject] = {}
        for one in listed:
            guid = guid_in(one.text("Id", "VMId"))
            if not guid:
                guid = str(uuid.uuid5(_NAMESPACE, one.where + one.text("Name", "VMName")))
                self._findings.doubt(
                    one.text("Name") or one.where, "Its ID is missing or invalid. A new ID was created."
                )
            other = chosen.get(guid)
            if other is None:
                chosen[guid] = one
                continue
            keep, drop = (one, other) if self._is_righter(guid, one, other) else (other, one)
            chosen[guid] = keep
            self._findings.loss(
                drop.where,
                f"The VM {drop.text('Name')} ({guid}) is listed twice. The one on "
                f"{keep.text('ComputerName') or 'the other node'} was used.",
            )
        return chosen

    def _is_righter(self, guid: str, one: PsObject, other: PsObject) -> bool:
        role = self._roles.peek(guid)
        owner = self._nodes.find(role.owner) if role is not None else None
        ours, theirs = (self._nodes.find(vm.text("ComputerName", "PSComputerName")) for vm in (one, other))
        if owner is not None and (ours == owner) != (theirs == owner):
            return ours == owner
        return bool(one.number("MemoryAssigned")) and not other.number("MemoryAssigned")

    def _vm(self, vm: VmId, guid: str, one: PsObject) -> VirtualMachine:
        name = self._name(one)
        role = self._roles.of(guid, name)
        owner = self._owner(one, name, role)
        clustered = self._is_clustered(one, name, role)
        state = self._state(one, name, owner, role)
        settings = self._memory(one, name)
        assigned = (one.memory("MemoryAssigned") or settings.startup_bytes) if state.holds_memory else 0
        guest = KnownGuest(
            assigned or settings.startup_bytes,
            one.memory("MemoryDemand"),
            _share(one.number("CPUUsage")),
            one.span_seconds("Uptime") if state is VmState.RUNNING else None,
            state is VmState.RUNNING,
        )
        processor = self._nodes.records[owner].processor
        booted = state not in (VmState.OFF, VmState.CRITICAL)
        made = VirtualMachine(
            id=vm,
            name=name,
            guid=guid,
            owner=owner,
            state=state,
            vcpus=self._vcpus(one, name),
            memory=GuestMemory(settings, assumed_regions(guest), assumed_cold_zero_share(guest)),
            assigned_bytes=assigned,
            load=assumed_load(guest),
            disks=self._devices.disks(one, name, owner, clustered=clustered),
            adapters=self._devices.adapters(one, name),
            guest=self._guest(one, state),
            clients=assumed_clients(guest),
            processor_compatibility=bool(
                one.child("Processor").flag("CompatibilityForMigrationEnabled")
                or one.flag("CompatibilityForMigrationEnabled")
            ),
            minimum_features=one.child("Processor").text("CompatibilityForMigrationMode") == "MinimumFeatureSet",
            scheduling=_scheduling(one.child("Processor")),
            seen_features=processor.features if booted else (),
            booted_vendor=processor.vendor if booted else "",
            preferred_owners=self._nodes.find_all(role.preferred_owners, name) if role else (),
            possible_owners=self._possible_owners(role, name),
            priority=role.priority if role and role.priority is not None else Priority.MEDIUM,
            failover=role.failover if role else FailoverPolicy(),
            role=role.name if role and role.name != name else "",
            anti_affinity=role.anti_affinity if role else (),
            resiliency_seconds=role.resiliency_seconds if role else 0.0,
            storage_pause_seconds=storage_pause_of(one, self._profile),
            preferred_site=role.preferred_site if role else "",
            move_type=role.move_type if role else MoveType.LIVE,
            migration_networks=self._migration_order,
            highly_available=clustered,
            generation=2 if one.count("Generation") == 2 else 1,
            notes=one.text("Notes", longest=LONGEST_NOTE),
            dvd=dvd_of(one, owner),
            services_off=services_off(one, self._findings),
            automatic=automatic_of(one, clustered=clustered),
            version=version_of(one, self._profile),
            checkpoints=checkpoints_of(one, self._profile),
            devices=devices_of(one),
            is_replica=self._is_replica(one, name, state),
        )
        return with_checkpoints(made, one, self._devices, self._findings)

    def _is_replica(self, one: PsObject, name: str, state: VmState) -> bool:
        """A replica that isn't off has been failed over, and is what clients use."""
        if not one.has("ReplicationMode") or not one.one_of(IS_REPLICA, "ReplicationMode") or state is not VmState.OFF:
            return False
        self._findings.assumed("The VM is a replica. It stays off, because Hyper-V Replica isn't simulated.", name)
        return True

    def _guest(self, one: PsObject, state: VmState) -> Guest:
        is_controller = bool(one.flag("GuestIsDomainController"))
        system = one.text("GuestSystem") or self._system
        return Guest(system, self._has_components(one, state), is_domain_controller=is_controller)

    def _from_role(self, vm: VmId, role: Role, taken: set[str]) -> VirtualMachine:
        """Create a VM that only the cluster lists, because its node didn't respond."""
        owner = self._nodes.find(role.owner) or NodeId(0)
        up = self._nodes.records[owner].is_up
        self._findings.doubt(
            role.name,
            "The cluster has a role for this VM, but no node has described the VM. One processor, 2 GB of "
            f"memory and no disks were assumed, {'running' if role.online and up else 'off'} on "
            f"{self._nodes.records[owner].name}.",
        )
        guid = role.vm_guid if role.vm_guid and role.vm_guid not in taken else ""
        running = role.online and up
        guest = KnownGuest(_ASSUMED_MEMORY, running=running)
        processor = self._nodes.records[owner].processor
        return VirtualMachine(
            id=vm,
            name=role.name,
            guid=guid or str(uuid.uuid5(_NAMESPACE, role.where + role.name)),
            owner=owner,
            state=VmState.RUNNING if running else VmState.OFF,
            vcpus=1,
            memory=GuestMemory(MemorySettings(_ASSUMED_MEMORY), assumed_regions(guest), assumed_cold_zero_share(guest)),
            assigned_bytes=_ASSUMED_MEMORY if running else 0,
            load=assumed_load(guest),
            guest=Guest(self._system),
            clients=assumed_clients(guest),
            seen_features=processor.features if running else (),
            booted_vendor=processor.vendor if running else "",
            preferred_owners=self._nodes.find_all(role.preferred_owners, role.name),
            possible_owners=self._possible_owners(role, role.name),
            priority=Priority.MEDIUM if role.priority is None else role.priority,
            failover=role.failover,
            anti_affinity=role.anti_affinity,
            resiliency_seconds=role.resiliency_seconds,
            preferred_site=role.preferred_site,
            move_type=role.move_type,
            migration_networks=self._migration_order,
        )

    def _name(self, one: PsObject) -> str:
        name = one.text("Name", "VMName")
        if not name:
            self._findings.doubt(one.where, "This VM has no name. 'unnamed' was assumed.")
            name = "unnamed"
        if name.lower() in self._names:
            self._findings.note(name, "Several VMs have this name. Their IDs are different.")
        self._names.add(name.lower())
        return name

    def _owner(self, one: PsObject, name: str, role: Role | None) -> NodeId:
        computer = one.text("ComputerName", "PSComputerName")
        owner = self._nodes.find(computer)
        cluster_says = self._nodes.find(role.owner) if role is not None else None
        if owner is not None:
            if cluster_says is not None and cluster_says != owner and role is not None:
                self._findings.doubt(
                    name,
                    f"The VM is on {computer}, but according to the cluster its owner is {role.owner}. "
                    f"{computer} was assumed.",
                )
            return owner
        chosen = cluster_says if cluster_says is not None else NodeId(0)
        said = f"Its host '{computer}' isn't a node of the cluster" if computer else "Its host isn't given"
        self._findings.doubt(name, f"{said}. {self._nodes.records[chosen].name} was assumed.")
        return chosen

    def _is_clustered(self, one: PsObject, name: str, role: Role | None) -> bool:
        said = one.flag("IsClustered")
        if role is not None:
            return True
        if said is None:
            if self._roles.known:
                self._findings.assumed(
                    "The VM has no role in the cluster. It was imported as a VM that isn't clustered.", name
                )
            else:
                self._findings.assumed(
                    "It isn't given whether the VM is clustered. It was imported as a clustered VM.", name
                )
            return not self._roles.known
        if not said:
            self._findings.assumed("The VM isn't clustered, so the cluster can't move it.", name)
        elif self._roles.known:
            self._findings.doubt(
                name,
                "The VM is marked as clustered, but has no role in the cluster. It was imported as a clustered VM.",
            )
        return said

    def _state(self, one: PsObject, name: str, owner: NodeId, role: Role | None) -> VmState:
        state = one.one_of(VM_STATES, "State", "EnabledState")
        if state is None:
            runs = bool(one.number("MemoryAssigned")) or (role is not None and role.online)
            state = VmState.RUNNING if runs else VmState.OFF
            self._findings.doubt(name, f"Its state is unknown. It was assumed to be {label(state)}.")
        elif _passing(one):
            self._findings.doubt(name, f"Its state was changing. It was assumed to be {label(state)}.")
        if state.holds_memory and self._nodes.records[owner].state is NodeState.DOWN:
            self._findings.doubt(
                name, f"Its state is {label(state)}, but its node is down. It was assumed to be critical."
            )
            state = VmState.CRITICAL
        return state

    def _memory(self, one: PsObject, name: str) -> MemorySettings:
        table = one.child("Memory")
        startup = one.memory("MemoryStartup") or table.memory("Startup") or one.memory("MemoryAssigned")
        if not startup:
            self._findings.assumed("The VM's memory isn't given. 2 GB was assumed.", name)
            startup = _ASSUMED_MEMORY
        dynamic = one.flag("DynamicMemoryEnabled")
        if dynamic is None:
            dynamic = bool(table.flag("DynamicMemoryEnabled"))
        if not dynamic:
            return MemorySettings(startup)
        buffer, priority = table.count("Buffer", most=2_000), table.count("Priority", most=100)
        return MemorySettings(
            startup,
            min(startup, one.memory("MemoryMinimum") or table.memory("Minimum") or 0),
            max(startup, one.memory("MemoryMaximum") or table.memory("Maximum") or 0),
            dynamic=True,
            buffer_percent=20 if buffer is None else max(5, buffer),
            weight=5_000 if priority is None else priority * 100,
        )

    def _vcpus(self, one: PsObject, name: str) -> int:
        count = one.count("ProcessorCount", most=10_000) or one.child("Processor").count("Count", most=10_000)
        if not count:
            self._findings.assumed("The VM's number of processors isn't given. 1 was assumed.", name)
        return count or 1

    def _has_components(self, one: PsObject, state: VmState) -> bool:
        """Assume that integration components are installed, unless a running guest shows no sign of them."""
        version = one.text("IntegrationServicesVersion")
        heartbeat = scalar(one.raw("Heartbeat"))
        number = as_number(heartbeat)
        key: int | str = int(number) if number is not None else str(heartbeat).replace(" ", "").lower()
        return not (state is VmState.RUNNING and version in ("", "0.0") and NO_HEARTBEAT.get(key, False))

    def _possible_owners(self, role: Role | None, name: str) -> tuple[NodeId, ...] | None:
        if role is None or not role.possible_owners:
            return None
        found = self._nodes.find_all(role.possible_owners, name)
        return None if len(found) in (0, len(self._nodes.records)) else found


def _passing(one: PsObject) -> bool:
    value = scalar(one.raw("State", "EnabledState"))
    number = as_number(value)
    return (int(number) if number is not None else str(value).lower()) in PASSING_STATES


def _share(percent: float | None) -> float | None:
    return None if percent is None or percent < 0 else min(1.0, percent / 100)


def _scheduling(table: PsObject) -> Scheduling:
    """Read the VM's resource controls from Get-VMProcessor. Missing or invalid values get their defaults."""
    usual = Scheduling()
    weight = table.count("RelativeWeight", most=10_000)
    limit = table.count("Maximum", most=100)
    reserve = table.count("Reserve", most=100)
    return Scheduling(
        weight or usual.weight,
        min(reserve or 0, limit or usual.limit_percent),
        limit or usual.limit_percent,
    )
