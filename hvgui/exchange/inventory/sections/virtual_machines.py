"""Reads the VMs of an inventory, with their disks, network adapters, checkpoints and settings.

Begin with `InventoryVms.build`. The parts after that class are: disks and adapters, checkpoints, and single settings.
"""

import re
import uuid
from collections import Counter

from msgspec.structs import replace

from hvgui.cluster.labels import label
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.protection import CHECKPOINT_FILES
from hvgui.cluster.records.snapshots import HeldSettings, Snapshot, TakenOf
from hvgui.cluster.records.sources import NO_DISKS, Input, Origin, Source
from hvgui.cluster.records.storage import Controller, DiskKind, VirtualDisk
from hvgui.cluster.records.vm_settings import (
    AS_USUAL,
    AutomaticActions,
    Guest,
    GuestMemory,
    IntegrationService,
    MemorySettings,
    NetworkAdapter,
    Scheduling,
    StartAction,
    StopAction,
)
from hvgui.cluster.records.vms import Priority, ReadFault, UnreadMemory, VirtualMachine, VmState
from hvgui.cluster.releases.profiles import Profile
from hvgui.cluster.rules.knowledge.noted_doubts import with_coded_doubt
from hvgui.cluster.rules.knowledge.stand_ins import StandIns
from hvgui.cluster.rules.vms.dynamic_memory import target_bytes
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId
from hvgui.cluster.values.units import MIB, format_bytes
from hvgui.cluster.values.windows_paths import file_name_of
from hvgui.exchange.building.cluster_builder import Platform
from hvgui.exchange.building.workloads import KnownGuest, assumed_clients
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.enumerations import (
    CHECKPOINT_PURPOSES,
    CONTROLLERS,
    DISK_KINDS,
    IS_REPLICA,
    LOST_HEARTBEAT,
    NO_HEARTBEAT,
    PASSING_STATES,
    PAUSES,
    SILENT_SERVICE,
    START_ACTIONS,
    STOP_ACTIONS,
    VM_STATES,
)
from hvgui.exchange.inventory.format.powershell_json import (
    InventoryError,
    PsObject,
    Value,
    as_number,
    as_scalar,
)
from hvgui.exchange.inventory.sections.checkpoint_files import CheckpointFiles, based_on
from hvgui.exchange.inventory.sections.host_needs import with_host_needs
from hvgui.exchange.inventory.sections.networks_and_switches import HIGHEST_VLAN, InventoryNetworks, InventorySwitches
from hvgui.exchange.inventory.sections.nodes_and_hosts import InventoryNodes, devices_of
from hvgui.exchange.inventory.sections.roles_and_rules import InventoryRoles, Role, checkpoints_of, guid_in, version_of
from hvgui.exchange.inventory.sections.shared_volumes_and_disks import FileLocation, InventoryStorage
from hvgui.requests.failover.resiliency import LONGEST_PAUSE_SECONDS
from hvgui.requests.vms.settings import LONGEST_DELAY_SECONDS, START_IN_POWERSHELL, STOP_IN_POWERSHELL

MAX_VMS = 100_000
_DEFAULT_WEIGHT = 5_000
_WEIGHT_PER_PRIORITY = 100
"""PowerShell's Priority goes from 0 to 100, and the weight to 10,000."""
_DEFAULT_BUFFER_PERCENT = 20
_MIN_BUFFER_PERCENT = 5
_UNSPECIFIED = Origin(Source.ASSUMED, "the inventory doesn't specify it")
_NAMESPACE = uuid.UUID("6f0d6e2e-9d0b-4f0e-8f6e-2f5f0c9d7b11")
"""VMs without an ID get one derived from this namespace and their position in the file."""


class InventoryVms:
    """Creates the VMs of an inventory. `history/loads.py` adds their loads afterward."""

    def __init__(
        self,
        nodes: InventoryNodes,
        roles: InventoryRoles,
        devices: InventoryDevices,
        migration_order: tuple[NetworkId, ...],
        profile: Profile,
        findings: Findings,
        *,
        is_of_lab: bool = False,
    ) -> None:
        """`is_of_lab`: hvgui has written the inventory."""
        self._is_of_lab = is_of_lab
        self._nodes = nodes
        self._roles = roles
        self._devices = devices
        self._migration_order = migration_order
        self._system = Platform.of(profile).server
        self._profile = profile
        self._findings = findings
        self._names: set[str] = set()
        self.listed: dict[VmId, PsObject] = {}
        """What the inventory has for each VM that a node reported."""
        self.roles: dict[VmId, Role] = {}
        """The role of each VM that has one."""
        self.with_unshared_disk: list[VmId] = []
        """The clustered VMs with a pass-through disk that the other nodes may not have."""
        self.assumed_off: list[VmId] = []
        """The VMs that may be running, because the inventory has neither their state nor the memory that they hold."""

    def build(self, listed: list[PsObject]) -> list[VirtualMachine]:
        """Return every VM once, in the order of the file, then VMs that only the cluster lists."""
        if len(listed) > MAX_VMS:
            raise InventoryError(f"The inventory contains {len(listed):,} VMs, but the maximum is {MAX_VMS:,}.")
        chosen = self._without_duplicates(listed)
        vms = [self._vm(VmId(row), guid, entry) for row, (guid, entry) in enumerate(chosen.items())]
        self.listed = {vm.id: chosen[vm.guid] for vm in vms}
        guids = set(chosen)
        for role in self._roles.unmatched():
            vms.append(self._from_role(VmId(len(vms)), role, guids))
            guids.add(vms[-1].guid)
        return vms

    def _without_duplicates(self, listed: list[PsObject]) -> dict[str, PsObject]:
        """Return VMs by ID. If two have the same ID (during a migration), the one on the owner node is used."""
        chosen: dict[str, PsObject] = {}
        for entry in listed:
            guid = guid_in(entry.text("Id", "VMId"))
            if not guid:
                guid = str(uuid.uuid5(_NAMESPACE, entry.where + entry.text("Name", "VMName")))
                self._findings.note(
                    entry.text("Name") or entry.where, "Its ID is missing or invalid. A new ID was generated."
                )
            other = chosen.get(guid)
            if other is None:
                chosen[guid] = entry
                continue
            keep, drop = other, entry
            if self._is_better_entry(guid, entry, other):
                keep, drop = entry, other
            chosen[guid] = keep
            kept_on = keep.text("ComputerName") or "the other node"
            text = f"The VM {drop.text('Name')} ({guid}) is listed twice. The one on {kept_on} was used."
            if keep.text("Name") == drop.text("Name"):
                self._findings.note(drop.where, text)
            else:
                self._findings.unsure(Topic.VMS, drop.where, text, Level.ERROR)
        return chosen

    def _is_better_entry(self, guid: str, entry: PsObject, other: PsObject) -> bool:
        role = self._roles.peek(guid)
        owner = self._nodes.find(role.owner) if role is not None else None
        entry_node = self._nodes.find(entry.text("ComputerName", "PSComputerName"))
        other_node = self._nodes.find(other.text("ComputerName", "PSComputerName"))
        if owner is not None and (entry_node == owner) != (other_node == owner):
            return entry_node == owner
        return bool(entry.number("MemoryAssigned")) and not other.number("MemoryAssigned")

    def _vm(self, vm: VmId, guid: str, entry: PsObject) -> VirtualMachine:
        """Create a VM from its entry and its role. Whatever is missing is assumed, with a finding."""
        name = self._name(entry)
        role = self._roles.of(guid, name)
        machine = self._vm_of_entry(vm, guid, name, entry, role)
        if not guid_in(entry.text("Id", "VMId")):
            machine = replace(machine, is_id_assumed=True)
        if role is not None:
            machine = _with_policies(machine, role)
            self.roles[vm] = role
        if not machine.disks and entry.flag("HasNoHardDrives"):
            self._findings.came_from(Input.DISK_SIZES, vm, NO_DISKS)
        elif not machine.disks or any(disk.is_size_assumed for disk in machine.disks):
            self._findings.came_from(Input.DISK_SIZES, vm, _UNSPECIFIED)
        machine = with_host_needs(machine, entry, self._nodes.records[machine.owner], self._devices.storage)
        self._report_lab_differences(machine, entry)
        is_critical = machine.state is VmState.CRITICAL
        if role is not None and role.is_failed and machine.state in (VmState.OFF, VmState.CRITICAL):
            machine = self._left_failed(machine)
        if is_critical and self._nodes.records[machine.owner].is_up:
            machine = replace(machine, read_fault=ReadFault.CRITICAL)  # `with_causes` looks for a better explanation.
        return with_checkpoints(with_coded_doubt(machine), entry, self._devices, self._findings)

    def _vm_of_entry(self, vm: VmId, guid: str, name: str, entry: PsObject, role: Role | None) -> VirtualMachine:
        """Create a VM with its state, hardware and settings. Its policies and checkpoints are added afterward."""
        owner = self._owner(entry, name, role)
        clustered = self._is_clustered(entry, name, role)
        state = self._state(vm, entry, name, owner, role)
        settings = self._memory(vm, entry, name)
        assigned = 0
        if state.holds_memory:
            assigned = entry.memory("MemoryAssigned") or self._unread_assigned_bytes(vm, entry, name, settings)
        processor = self._nodes.records[owner].processor
        booted = state not in (VmState.OFF, VmState.CRITICAL)
        is_assumed_off = self.assumed_off[-1:] == [vm]  # `_state` has just added it in that case.
        may_be_running = state is VmState.RUNNING or is_assumed_off
        return VirtualMachine(
            id=vm,
            name=name,
            guid=guid,
            owner=owner,
            state=state,
            vcpus=self._vcpus(vm, entry, name),
            memory=GuestMemory(settings),
            assigned_bytes=assigned,
            saved_bytes=settings.startup_bytes if state is VmState.SAVED else 0,
            disks=self._devices.disks(entry, name, owner, clustered=clustered),
            adapters=self._devices.adapters(entry, name),
            guest=self._guest(entry, state),
            clients=assumed_clients(KnownGuest(settings.startup_bytes, running=may_be_running)),
            processor_compatibility=_has_processor_compatibility(entry),
            minimum_features=entry.child("Processor").text("CompatibilityForMigrationMode") == "MinimumFeatureSet",
            scheduling=_scheduling(entry.child("Processor")),
            seen_features=processor.features if booted else (),
            booted_vendor=processor.vendor if booted else "",
            preferred_owners=self._nodes.find_all(role.preferred_owners, name) if role else (),
            possible_owners=self._possible_owners(role, name),
            storage_pause_seconds=storage_pause_of(entry, self._profile),
            migration_networks=self._migration_order,
            highly_available=clustered,
            generation=self._generation(entry),
            notes=entry.lines("Notes"),
            unread_memory=None if _startup_bytes(entry) else UnreadMemory.INVENTORY,
            services_off=disabled_integration_services(entry, self._findings),
            automatic=automatic_actions_of(entry, clustered=clustered),
            version=version_of(entry, self._profile),
            checkpoints=checkpoints_of(entry, self._profile),
            automatic_checkpoints=entry.flag("AutomaticCheckpointsEnabled"),
            devices=devices_of(entry),
            is_replica=self._is_replica(entry, name, state),
        )

    def _generation(self, entry: PsObject) -> int:
        """Return a VM's generation. If it's missing, only SCSI disks mean 2, because generation 1 starts from IDE."""
        if entry.has("Generation") or not self._profile.functional_level:
            return 2 if entry.count("Generation") == 2 else 1
        drives = entry.quiet_objects("HardDrives")
        controllers = {drive.one_of(CONTROLLERS, "ControllerType") for drive in drives}
        return 2 if controllers == {Controller.SCSI} else 1

    def _report_lab_differences(self, vm: VirtualMachine, entry: PsObject) -> None:
        """Note where the VM works in the lab although it may not in the real cluster."""
        if vm.state is VmState.RUNNING and _heartbeat(entry) in LOST_HEARTBEAT:
            self._findings.note(vm.name, "The guest has stopped answering the heartbeat. In the lab, it works.")
        is_passed = vm.has_pass_through_disk
        if vm.highly_available and is_passed and not self._devices.has_cluster_disk(vm.role_name):
            self.with_unshared_disk.append(vm.id)
            text = "The VM has a pass-through disk, but its role has no cluster disk."
            self._findings.note(vm.name, f"{text} Every node was assumed to have the disk.")

    def _left_failed(self, vm: VirtualMachine) -> VirtualMachine:
        """Return the VM in the failed state of its role. Hyper-V just calls it off, which would hide the failure."""
        text = "The VM's role has failed. In the lab, it stays failed until its cause is mended, or you start it."
        self._findings.fault(vm.name, text)
        why = "Its role was in the failed state when the cluster was read."
        return replace(vm, state=VmState.CRITICAL, is_failed=True, failed_ns=0, pending=why)

    def _is_replica(self, entry: PsObject, name: str, state: VmState) -> bool:
        # A replica that isn't off has been failed over, and is what clients use.
        if not entry.has("ReplicationMode") or not entry.one_of(IS_REPLICA, "ReplicationMode"):
            return False
        if state is not VmState.OFF:
            return False
        self._findings.assumed("The VM is a replica. It stays off, because Hyper-V Replica isn't simulated.", name)
        return True

    def _guest(self, entry: PsObject, state: VmState) -> Guest:
        is_controller = entry.flag("GuestIsDomainController")
        system = entry.text("GuestSystem")
        return Guest(
            system or self._system,
            self._has_components(entry, state),
            is_domain_controller=bool(is_controller),
            is_no_controller=is_controller is False,
            is_system_assumed=not system,
        )

    def _from_role(self, vm: VmId, role: Role, taken: set[str]) -> VirtualMachine:
        """Create a VM that only the cluster lists, because its node didn't respond or its role is stopped."""
        owner = self._nodes.find(role.owner) or NodeId(0)
        running = role.online and self._nodes.records[owner].is_up
        state_word = "running" if running else "off"
        self.roles[vm] = role
        memory_bytes = StandIns.vm_memory_bytes
        vcpus = StandIns.vm_processors
        processors = "One processor" if vcpus == 1 else f"{vcpus} processors"
        self._findings.missing(
            role.name,
            f"The cluster has a role for this VM, but no node reported the VM. {processors}, "
            f"{format_bytes(memory_bytes)} of "
            f"memory and no disks were assumed, {state_word} on {self._nodes.records[owner].name}.",
        )
        guid = role.vm_guid if role.vm_guid and role.vm_guid not in taken else ""
        for guessed in (Input.VM_MEMORY, Input.VM_PROCESSORS, Input.DISK_SIZES):
            self._findings.came_from(guessed, vm, _UNSPECIFIED)
        processor = self._nodes.records[owner].processor
        return VirtualMachine(
            id=vm,
            name=role.vm_name or role.name,
            role=role.name if role.vm_name else "",
            guid=guid or str(uuid.uuid5(_NAMESPACE, role.where + role.name)),
            is_id_assumed=not guid,
            owner=owner,
            state=VmState.RUNNING if running else VmState.OFF,
            vcpus=vcpus,
            memory=GuestMemory(MemorySettings(memory_bytes)),
            assigned_bytes=memory_bytes if running else 0,
            guest=Guest(self._system, is_system_assumed=True),
            clients=assumed_clients(KnownGuest(memory_bytes, running=running)),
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
            unread_memory=UnreadMemory.INVENTORY if running else None,
        )

    def _name(self, entry: PsObject) -> str:
        name = entry.text("Name", "VMName")
        if not name:
            self._findings.note(entry.where, "This VM has no name. 'unnamed' was assumed.")
            name = "unnamed"
        if name.lower() in self._names:
            self._findings.note(name, "Several VMs have this name. Their IDs are different.")
        self._names.add(name.lower())
        return name

    def _owner(self, entry: PsObject, name: str, role: Role | None) -> NodeId:
        computer = entry.text("ComputerName", "PSComputerName")
        owner = self._nodes.find(computer)
        role_owner = self._nodes.find(role.owner) if role is not None else None
        if owner is not None:
            if role_owner is not None and role_owner != owner and role is not None:
                text = f"The VM is on {computer}, but according to the cluster its owner is {role.owner}."
                text += f" {computer} was assumed."
                if role.online and not entry.number("MemoryAssigned"):
                    self._findings.unsure(Topic.VM_STATES, name, text)
                else:
                    self._findings.note(name, text)  # It has moved while the cluster was read.
            return owner
        chosen = role_owner if role_owner is not None else NodeId(0)
        assumed = f"{self._nodes.records[chosen].name} was assumed."
        if computer:
            self._findings.unsure(Topic.NODES, name, f"Its host '{computer}' isn't a node of the cluster. {assumed}")
        elif role_owner is None and len(self._nodes.records) > 1:
            self._findings.unsure(Topic.VMS, name, f"Its host isn't specified. {assumed}")
        else:
            self._findings.note(name, f"Its host isn't specified. {assumed}")
        return chosen

    def _is_clustered(self, entry: PsObject, name: str, role: Role | None) -> bool:
        if self._nodes.is_standalone:
            return False
        is_marked = entry.flag("IsClustered")
        if role is not None:
            if is_marked is False:
                text = f"Hyper-V says that it isn't clustered, but the cluster has the role {role.name}."
                self._findings.unsure(Topic.ROLES, name, f"{text} It was imported as a clustered VM.")
            return True
        if is_marked is None:
            if self._roles.known:
                self._findings.assumed(
                    "The VM has no role in the cluster. It was imported as a VM that isn't clustered.", name
                )
            else:
                self._findings.assumed(
                    "The inventory doesn't say whether the VM is clustered. It was imported as a clustered VM.", name
                )
            return not self._roles.known
        if not is_marked:
            self._findings.assumed("The VM isn't clustered, so the cluster can't move it.", name)
        elif self._roles.known:
            self._findings.missing(
                name,
                "The VM is marked as clustered, but has no role in the cluster. It was imported as a clustered VM.",
            )
        return is_marked

    def _state(self, vm: VmId, entry: PsObject, name: str, owner: NodeId, role: Role | None) -> VmState:
        state = entry.one_of(VM_STATES, "State", "EnabledState")
        if state is None:
            runs = bool(entry.number("MemoryAssigned")) or (role is not None and role.online)
            state = VmState.RUNNING if runs else VmState.OFF
            text = f"Its state is unknown. It was assumed to be {label(state)}."
            if runs or entry.number("MemoryAssigned") is not None:
                self._findings.note(name, text)
            else:
                self._findings.missing(name, text)
                self.assumed_off.append(vm)
        elif _is_in_transition(entry):
            self._findings.note(name, f"Its state was changing. It was assumed to be {label(state)}.")
        if state is VmState.PAUSED_CRITICAL and not self._nodes.records[owner].is_up:
            return VmState.CRITICAL  # Its node is the cause, and the cluster starts it elsewhere.
        if state.holds_memory and self._nodes.records[owner].state is NodeState.DOWN:
            self._findings.fault(
                name, f"Its state is {label(state)}, but its node is down. It was assumed to be critical."
            )
            state = VmState.CRITICAL
        return state

    def _memory(self, vm: VmId, entry: PsObject, name: str) -> MemorySettings:
        table = entry.child("Memory")
        startup = _startup_bytes(entry)
        if not startup:
            startup = StandIns.vm_memory_bytes
            self._findings.assumed(f"The VM's memory isn't specified. {format_bytes(startup)} was assumed.", name)
            self._findings.came_from(Input.VM_MEMORY, vm, _UNSPECIFIED)
        dynamic = entry.flag("DynamicMemoryEnabled")
        if dynamic is None:
            dynamic = bool(table.flag("DynamicMemoryEnabled"))
        priority = table.count("Priority", most=100)
        weight = _DEFAULT_WEIGHT if priority is None else priority * _WEIGHT_PER_PRIORITY
        if not dynamic:
            return MemorySettings(startup, weight=weight)
        buffer = table.count("Buffer", most=2_000)
        # A maximum that wasn't read is at least what the VM has. With less, the lab would take memory away from it.
        maximum = entry.memory("MemoryMaximum") or table.memory("Maximum") or entry.memory("MemoryAssigned")
        return MemorySettings(
            startup,
            min(startup, entry.memory("MemoryMinimum") or table.memory("Minimum") or 0),
            max(startup, maximum or 0),
            dynamic=True,
            buffer_percent=_DEFAULT_BUFFER_PERCENT if buffer is None else max(_MIN_BUFFER_PERCENT, buffer),
            weight=weight,
        )

    def _unread_assigned_bytes(self, vm: VmId, entry: PsObject, name: str, settings: MemorySettings) -> int:
        """With Dynamic Memory, a guest only has its startup memory while it boots."""
        if not settings.dynamic:
            return settings.startup_bytes
        demand = entry.memory("MemoryDemand")
        assigned = round(target_bytes(demand, settings) / MIB) * MIB if demand else settings.startup_bytes
        self._findings.assumed(f"The VM's assigned memory isn't specified. {format_bytes(assigned)} was assumed.", name)
        self._findings.came_from(Input.VM_MEMORY, vm, Origin(Source.ASSUMED, "the inventory lacks what is assigned"))
        return assigned

    def _vcpus(self, vm: VmId, entry: PsObject, name: str) -> int:
        count = entry.count("ProcessorCount", most=10_000) or entry.child("Processor").count("Count", most=10_000)
        if not count:
            count = StandIns.vm_processors
            self._findings.assumed(f"The VM's number of processors isn't specified. {count} was assumed.", name)
            self._findings.came_from(Input.VM_PROCESSORS, vm, _UNSPECIFIED)
        return count

    def _has_components(self, entry: PsObject, state: VmState) -> bool:
        # Only a lab knows that a guest has no integration components. A real one may just not send a heartbeat.
        if not self._is_of_lab or state is not VmState.RUNNING:
            return True
        return bool(entry.text("IntegrationServicesVersion")) or not NO_HEARTBEAT.get(_heartbeat(entry), False)

    def _possible_owners(self, role: Role | None, name: str) -> tuple[NodeId, ...] | None:
        # Only the nodes count that both the VM's resource and that of its configuration allow.
        if role is None:
            return None
        name_lists = [names for names in (role.possible_owners, role.configuration_owners) if names]
        limits = [nodes for names in name_lists if (nodes := self._nodes.find_all(names, name))]
        if len(limits) < len(name_lists):
            text = "None of its possible owners is a node of the cluster. All nodes were assumed."
            self._findings.unsure(Topic.POSSIBLE_OWNERS, name, text)
        if not limits:
            return None
        allowed = tuple(node for node in limits[0] if node in limits[-1])
        if len(allowed) == len(self._nodes.records):
            return None
        return allowed or (self._nodes.find(role.owner) or NodeId(0),)


def _is_in_transition(entry: PsObject) -> bool:
    value = as_scalar(entry.raw("State", "EnabledState"))
    number = as_number(value)
    return (int(number) if number is not None else str(value).lower()) in PASSING_STATES


def _heartbeat(vm: PsObject) -> int | str:
    heartbeat = as_scalar(vm.raw("Heartbeat"))
    number = as_number(heartbeat)
    if number is not None:
        return int(number)
    return str(heartbeat).replace(" ", "").lower()


def _startup_bytes(entry: PsObject) -> int | None:
    return entry.memory("MemoryStartup") or entry.child("Memory").memory("Startup") or entry.memory("MemoryAssigned")


def _has_processor_compatibility(entry: PsObject) -> bool:
    name = "CompatibilityForMigrationEnabled"
    return bool(entry.child("Processor").flag(name) or entry.flag(name))


def _with_policies(vm: VirtualMachine, role: Role) -> VirtualMachine:
    """Return the VM with what its role says about failovers and moves."""
    return replace(
        vm,
        priority=Priority.MEDIUM if role.priority is None else role.priority,
        failover=role.failover,
        role="" if role.name == vm.name else role.name,
        anti_affinity=role.anti_affinity,
        resiliency_seconds=role.resiliency_seconds,
        preferred_site=role.preferred_site,
        move_type=role.move_type,
    )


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


# Disks and network adapters

_Position = tuple[Controller, int, int]
"""A disk's type of controller, the number of that controller, and the location on it."""
MAX_DISKS_PER_VM = 1_024
LONGEST_PATH = 1_024
_LAST_LOCATION = 63
_MAC = re.compile(r"(?:[0-9A-F]{2}[-:. ]?){5}[0-9A-F]{2}", re.IGNORECASE)


class InventoryDevices:
    """Reads disks and adapters, and ensures that no file or MAC address belongs to two VMs."""

    def __init__(
        self,
        storage: InventoryStorage,
        networks: InventoryNetworks,
        findings: Findings,
        switches: InventorySwitches | None = None,
    ) -> None:
        self.storage = storage
        self._networks = networks
        self._switches = switches
        self._findings = findings
        self._files: dict[tuple[NodeId | None, str], str] = {}
        self._macs: dict[str, str] = {}
        self._without_path = Counter[str]()

    def disks(self, vm: PsObject, name: str, owner: NodeId, *, clustered: bool) -> tuple[VirtualDisk, ...]:
        """Return the VM's disks, each at a unique location."""
        drives = list(vm.objects("HardDrives", "HardDiskDrives"))
        if len(drives) > MAX_DISKS_PER_VM:
            raise InventoryError(f"The VM {name} has {len(drives):,} disks, but the maximum is {MAX_DISKS_PER_VM:,}.")
        if not drives and not vm.flag("HasNoHardDrives"):
            self._findings.assumed("The inventory lists no disks for this VM. It was imported without disks.", name)
        taken: set[_Position] = set()
        return tuple(self._disk(drive, name, owner, clustered, taken) for drive in drives)

    def adapters(self, vm: PsObject, name: str) -> tuple[NetworkAdapter, ...]:
        """Return the VM's network adapters."""
        return tuple(self._adapter(adapter, name) for adapter in vm.objects("NetworkAdapters"))

    def checkpoint_adapters(self, checkpoint: PsObject, vm: VirtualMachine) -> tuple[NetworkAdapter, ...] | None:
        """Return the network adapters that a checkpoint gives its VM. None: their connections weren't read."""
        entries = list(checkpoint.objects("NetworkAdapters"))
        are_complete = all(entry.names_property("SwitchName") and entry.has("VlanId") for entry in entries)
        if not checkpoint.has("NetworkAdapters") or not are_complete:
            return None
        present_ids = {_device_guid(adapter.real_id): adapter.real_id for adapter in vm.adapters}
        adapters = []
        for position, entry in enumerate(entries):
            real_id = present_ids.get(_device_guid(entry.text("Id")), "")
            if not entry.has("Id") and position < len(vm.adapters):
                real_id = vm.adapters[position].real_id
            adapters.append(replace(self._adapter_without_mac(entry, vm.name), real_id=real_id))
        return tuple(adapters)

    def _adapter(self, adapter: PsObject, vm: str) -> NetworkAdapter:
        return replace(self._adapter_without_mac(adapter, vm), mac=self._mac(adapter, vm))

    def _adapter_without_mac(self, adapter: PsObject, vm: str) -> NetworkAdapter:
        if self._switches is None:
            network = self._networks.of_switch(adapter.text("SwitchName"), vm)
            switch = ""
        else:
            network, switch = self._switches.connection(adapter, vm)
        name = adapter.text("Name") or "Network Adapter"
        vlan = adapter.count("VlanId", most=HIGHEST_VLAN) or 0
        protected = adapter.flag("ClusterMonitored") is not False
        static = adapter.flag("DynamicMacAddressEnabled") is False
        legacy = bool(adapter.flag("IsLegacy"))
        return NetworkAdapter(name, "", network, legacy, switch, vlan, protected, static, real_id=adapter.text("Id"))

    def has_cluster_disk(self, role: str) -> bool:
        """Return whether a role has a cluster disk, which fails over with it."""
        return role.lower() in self.storage.roles_with_disks

    def _disk(self, drive: PsObject, vm: str, owner: NodeId, clustered: bool, taken: set[_Position]) -> VirtualDisk:
        path = drive.text("Path", longest=LONGEST_PATH)
        controller, number, location = self._position(drive, vm, taken)
        size = drive.size("Size")
        is_passed_through = drive.has("DiskNumber") or path.lower().startswith("disk ")
        is_size_assumed = not size
        if not size:
            size = StandIns.disk_bytes
            self._findings.assumed(f"The size of a disk isn't specified. {format_bytes(size)} was assumed.", vm)
        if is_passed_through:
            name = f"{path[:40]} of {vm}"
            if drive.has("DiskNumber"):
                name = f"Disk {drive.text('DiskNumber')} of {vm}"
            self._findings.note(vm, f"{name} is a pass-through disk. A dedicated LUN was assumed.")
            lun = self.storage.own_lun(name, size, owner)
            if is_size_assumed:
                self.storage.note_assumed_size(lun)
            disk = VirtualDisk(name, size, DiskKind.PHYSICAL, 0, "", controller, number, location, lun=lun)
            return replace(disk, is_size_assumed=is_size_assumed)
        place = self.storage.place_of(path, owner, vm, clustered=clustered)
        if place.lun is not None:
            self.storage.in_use(place.lun)
        kind = drive.one_of(DISK_KINDS, "VhdType") or self._kind_of(path)
        file_bytes = drive.size("FileSize")
        name = file_name_of(path) or drive.text("Name") or self._name_without_path(vm)
        # A VHD Set is always shared, whatever the flag of its drive says.
        is_for_sharing = bool(drive.flag("SupportPersistentReservations")) or path.lower().endswith(".vhds")
        shared = is_for_sharing and place.volume is not None
        if file_bytes is None:
            file_bytes = size if kind is DiskKind.FIXED else 0
        return VirtualDisk(
            name=name,
            size_bytes=size,
            kind=kind,
            file_bytes=file_bytes,
            path=path if shared else self._claim_path(path, place, vm),
            controller=controller,
            controller_number=number,
            controller_location=location,
            volume=place.volume,
            lun=place.lun,
            local_node=place.local_node,
            shared=shared,
            is_size_assumed=is_size_assumed,
        )

    def _name_without_path(self, vm: str) -> str:
        """Number a VM's files whose paths are missing, because their names are all that tells them apart."""
        self._without_path[vm] += 1
        if self._without_path[vm] == 1:
            return "disk"
        return f"disk {self._without_path[vm]}"

    @staticmethod
    def _kind_of(path: str) -> DiskKind:
        if path.lower().endswith((".avhd", ".avhdx")):
            return DiskKind.DIFFERENCING
        return DiskKind.DYNAMIC

    def _claim_path(self, path: str, place: FileLocation, vm: str) -> str:
        """Return the path, or an empty one if another disk already uses that file."""
        if not path:
            return ""
        key = (place.local_node, path.lower())
        other = self._files.get(key)
        if other is None:
            self._files[key] = vm
            return path
        text = f"It uses the file {path} of {other}, which isn't a shared disk. It was given a separate disk."
        if other == vm:
            self._findings.note(vm, text)
        else:
            self._findings.fault(vm, text)
        return ""

    def _position(self, drive: PsObject, vm: str, taken: set[_Position]) -> _Position:
        controller = drive.one_of(CONTROLLERS, "ControllerType") or Controller.SCSI
        number = drive.count("ControllerNumber", most=_LAST_LOCATION)
        location = drive.count("ControllerLocation", most=_LAST_LOCATION)
        position = (controller, number or 0, location or 0)
        if number is None or location is None or position in taken:
            if position in taken and number is not None and location is not None:
                self._findings.note(
                    vm, f"Two disks are attached to {label(controller)} {number}:{location}. One of them was moved."
                )
            position = _free_position(controller, taken)
        taken.add(position)
        return position

    def _mac(self, adapter: PsObject, vm: str) -> str:
        text = adapter.text("MacAddress")
        digits = re.sub(r"[^0-9A-Fa-f]", "", text).upper()
        if not digits.strip("0"):
            return ""
        if not _MAC.fullmatch(text):
            self._findings.note(vm, f"'{text[:40]}' isn't a valid MAC address and was left out.")
            return ""
        mac = "-".join(digits[start : start + 2] for start in range(0, 12, 2))
        other = self._macs.setdefault(mac, adapter.where)
        if other != adapter.where:
            self._findings.note(vm, f"Its MAC address {mac} is already used by another adapter and was left out.")
            return ""
        return mac


def _device_guid(adapter_id: str) -> str:
    """Return the end of an adapter's ID. Its beginning names the VM or the checkpoint that has the adapter."""
    return adapter_id.rpartition("\\")[2].casefold()


def _free_position(controller: Controller, taken: set[_Position]) -> _Position:
    return next(
        (controller, number, location)
        for number in range(MAX_DISKS_PER_VM)
        for location in range(_LAST_LOCATION + 1)
        if (controller, number, location) not in taken
    )


# Checkpoints

MAX_CHECKPOINTS = 200
"""Maximum per VM. Hyper-V supports 50."""


def with_checkpoints(
    vm: VirtualMachine, entry: PsObject, devices: InventoryDevices, findings: Findings
) -> VirtualMachine:
    """Return a VM with the checkpoints that the inventory lists for it."""
    listed = list(entry.objects("Checkpoints"))
    if not listed:
        if any(_is_of_checkpoint(disk) for disk in vm.disks):
            text = (
                "The VM has checkpoint disk files, but the inventory lists no checkpoints. It was imported "
                "without them."
            )
            findings.assumed(text, vm.name)
        return vm
    ordered = _parents_first(listed[:MAX_CHECKPOINTS])
    if len(ordered) < len(listed):
        findings.unsure(
            Topic.CHECKPOINTS,
            vm.name,
            "It has too many checkpoints, or they don't form a tree. Some were left out.",
            Level.ERROR,
        )
    snapshots: dict[str, Snapshot] = {}
    for guid, checkpoint in ordered.items():
        snapshots[guid] = _checkpoint(vm, checkpoint, snapshots, devices)
    findings.assumed(
        "Not all settings are read from checkpoints. The VM's current settings were used for the rest.", vm.name
    )
    base = snapshots.get(guid_in(entry.text("ParentSnapshotId")))
    tree = tuple(snapshots.values())
    vm = replace(
        vm,
        disks=based_on(vm.disks, base, tree),
        snapshots=tree,
        current_snapshot=base.id if base else 0,
        last_snapshot=len(tree),
    )
    files = CheckpointFiles(vm, entry)
    lacks_base = base is None and vm.has_checkpoint_file and not files.is_without_base()
    has_hole = lacks_base or any(_lacks_parent(snapshots[guid], ordered[guid]) for guid in ordered)
    if has_hole and len(ordered) == len(listed):
        text = "The checkpoint that it or one of its checkpoints is based on isn't known."
        findings.unsure(Topic.CHECKPOINTS, vm.name, text)
    if has_hole or len(ordered) < len(listed):
        return vm
    return files.with_deleted_checkpoints()


def _lacks_parent(checkpoint: Snapshot, entry: PsObject) -> bool:
    """Return whether a checkpoint builds on the files of one that it names, but that isn't listed."""
    is_unlisted = not checkpoint.parent and bool(guid_in(entry.text("ParentSnapshotId")))
    return is_unlisted and any(map(_is_of_checkpoint, checkpoint.disks))


def _checkpoint(
    vm: VirtualMachine, entry: PsObject, earlier: dict[str, Snapshot], devices: InventoryDevices
) -> Snapshot:
    """Create one checkpoint. `earlier` has those before it by their IDs, among them its parent."""
    number = len(earlier) + 1
    parent = earlier.get(guid_in(entry.text("ParentSnapshotId")))
    disks: tuple[VirtualDisk, ...] = ()
    if entry.has("HardDrives") and (vm.disks or entry.raw("HardDrives")):
        disks = devices.disks(entry, vm.name, vm.owner, clustered=vm.highly_available)
    has_memory = entry.one_of(VM_STATES, "State") not in (None, VmState.OFF)
    name = entry.text("Name") or f"Checkpoint {number}"
    vcpus = entry.count("ProcessorCount", most=10_000)
    read_memory = _checkpoint_memory(vm, entry)
    memory = read_memory or vm.memory
    adapters = devices.checkpoint_adapters(entry, vm)
    created = entry.moment("CreationTime")
    return Snapshot(
        id=number,
        name=name,
        taken_ns=0,
        disks=based_on(disks, parent, tuple(earlier.values())),
        vcpus=vcpus or vm.vcpus,
        memory=memory,
        parent=parent.id if parent else 0,
        memory_bytes=memory.settings.startup_bytes if has_memory else 0,
        seen_features=vm.seen_features if has_memory else (),
        processor_compatibility=vm.processor_compatibility,
        taken_of=TakenOf.SAVED if has_memory else TakenOf.OFF,
        created=created.isoformat() if created else "",
        purpose=entry.one_of(CHECKPOINT_PURPOSES, "SnapshotType"),
        is_automatic=bool(entry.flag("IsAutomaticCheckpoint")),
        guid=guid_in(entry.text("Id")).lower(),
        held=None if adapters is None else HeldSettings(adapters, has_only_adapters=True),
        is_memory_read=read_memory is not None,
        are_vcpus_assumed=not vcpus,
    )


def _checkpoint_memory(vm: VirtualMachine, entry: PsObject) -> GuestMemory | None:
    """Return a checkpoint's memory, with the buffer and the weight of its VM. None: its sizes weren't all read."""
    startup_bytes = entry.memory("MemoryStartup")
    is_dynamic = entry.flag("DynamicMemoryEnabled")
    if not startup_bytes or is_dynamic is None:
        return None
    if not is_dynamic:
        return GuestMemory(MemorySettings(startup_bytes, weight=vm.memory.settings.weight))
    minimum_bytes = entry.memory("MemoryMinimum")
    maximum_bytes = entry.memory("MemoryMaximum")
    if not minimum_bytes or not maximum_bytes:
        return None
    settings = replace(
        vm.memory.settings,
        startup_bytes=startup_bytes,
        minimum_bytes=min(startup_bytes, minimum_bytes),
        maximum_bytes=max(startup_bytes, maximum_bytes),
        dynamic=True,
    )
    return GuestMemory(settings)


def _is_of_checkpoint(disk: VirtualDisk) -> bool:
    return disk.path.lower().endswith(CHECKPOINT_FILES)


def _parents_first(listed: list[PsObject]) -> dict[str, PsObject]:
    """Return checkpoints by ID, oldest first, but never before their parent. Checkpoints in a cycle are left out."""
    by_age = sorted(listed, key=_creation_timestamp)
    waiting = {guid_in(checkpoint.text("Id")) or checkpoint.where: checkpoint for checkpoint in by_age}
    ordered: dict[str, PsObject] = {}
    while guid := _first_without_waiting_parent(waiting):
        ordered[guid] = waiting.pop(guid)
    return ordered


def _creation_timestamp(checkpoint: PsObject) -> float:
    created = checkpoint.moment("CreationTime")
    return created.timestamp() if created else 0.0


def _first_without_waiting_parent(waiting: dict[str, PsObject]) -> str:
    for guid, checkpoint in waiting.items():
        if guid_in(checkpoint.text("ParentSnapshotId")) not in waiting:
            return guid
    return ""


# Automatic actions and integration services

_BY_GUID = {service.guid: service for service in IntegrationService}
_SERVICES: dict[str, IntegrationService | None] = {
    **{service.value.casefold(): service for service in IntegrationService},
    "herunterfahren": IntegrationService.SHUTDOWN,
    "zeitsynchronisierung": IntegrationService.TIME,
    "austausch von schlüsselwertepaaren".casefold(): IntegrationService.KEY_EXCHANGE,
    "takt": IntegrationService.HEARTBEAT,
    "guest service interface": None,
    "gastdienstschnittstelle": None,
}
"""The integration services by their English and German names, for inventories without IDs. None: it isn't simulated."""

_ACTION = "AutomaticCriticalErrorAction"
_TIMEOUT = "AutomaticCriticalErrorActionTimeout"


def automatic_actions_of(vm: PsObject, *, clustered: bool) -> AutomaticActions:
    """Return the VM's automatic actions.

    Clustering turns off a VM's automatic start, so that value is meaningless then. Its stop action still decides
    whether it has a memory file.
    """
    actions = AutomaticActions(stop=vm.one_of(STOP_ACTIONS, "AutomaticStopAction") or StopAction.SAVE)
    if not clustered:
        actions = replace(
            actions,
            start=vm.one_of(START_ACTIONS, "AutomaticStartAction") or StartAction.IF_RUNNING,
            delay_seconds=float(vm.count("AutomaticStartDelay", most=int(LONGEST_DELAY_SECONDS)) or 0),
        )
    return AS_USUAL if actions == AS_USUAL else actions


def storage_pause_of(vm: PsObject, profile: Profile) -> float | None:
    """Return how long a VM stays paused without its storage, or None for the platform's default."""
    pauses = vm.one_of(PAUSES, _ACTION) if vm.has(_ACTION) else None
    if pauses is None or not profile.failures.isolates:
        return None
    minutes = vm.count(_TIMEOUT, most=LONGEST_PAUSE_SECONDS // 60) if pauses else 0
    seconds = None if minutes is None else minutes * 60.0
    if seconds == profile.failures.storage_pause_seconds:
        return None
    return seconds


def storage_pause_table(vm: VirtualMachine) -> dict[str, Value]:
    """Return a VM's storage pause setting in inventory format. Empty for the platform's default."""
    seconds = vm.storage_pause_seconds
    if seconds is None:
        return {}
    if seconds:
        return {_ACTION: 1, _TIMEOUT: round(seconds / 60.0)}
    return {_ACTION: 0}


def service_of(entry: PsObject) -> IntegrationService | None:
    """Return the integration service of an entry, by its ID or else by its name. None: it isn't simulated."""
    guid = entry.text("Component", "Id").rpartition("\\")[2].upper()
    return _BY_GUID.get(guid) if guid else _SERVICES.get(entry.text("Name").casefold())


def silent_integration_services(vm: PsObject) -> tuple[IntegrationService, ...]:
    """Return the integration services that are turned on, but get no answer from the guest."""
    entries = vm.quiet_objects("IntegrationServices")
    silent = (entry for entry in entries if entry.one_of(SILENT_SERVICE, "PrimaryOperationalStatus"))
    services = (service_of(entry) for entry in silent if entry.flag("Enabled") is not False)
    return tuple(dict.fromkeys(filter(None, services)))


def disabled_integration_services(vm: PsObject, findings: Findings | None = None) -> tuple[IntegrationService, ...]:
    """Return the integration services that are turned off."""
    off = []
    for service in (entry for entry in vm.objects("IntegrationServices") if entry.flag("Enabled") is False):
        name = service.text("Name")
        off.append(service_of(service))
        if not service.text("Component", "Id") and name.casefold() not in _SERVICES and findings is not None:
            text = (
                f"The disabled integration service '{name[:60]}' is unknown and was ignored. Run the collector again."
            )
            findings.assumed(text, vm.text("Name") or vm.where)
    return tuple(dict.fromkeys(filter(None, off)))


def vm_settings_table(vm: VirtualMachine) -> dict[str, Value]:
    """Return a VM's settings in inventory format."""
    return {
        "AutomaticStartAction": START_IN_POWERSHELL[vm.automatic.start],
        "AutomaticStartDelay": round(vm.automatic.delay_seconds),
        "AutomaticStopAction": STOP_IN_POWERSHELL[vm.automatic.stop],
        "IntegrationServices": [_service_table(vm, service) for service in IntegrationService],
    }


def _service_table(vm: VirtualMachine, service: IntegrationService) -> Value:
    table: dict[str, Value] = {"Name": service.value, "Enabled": service not in vm.services_off}
    if service in vm.reported.silent_services:
        table["PrimaryOperationalStatus"] = "NoContact"
    return table
