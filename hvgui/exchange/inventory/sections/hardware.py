"""Reads and writes hardware details: slots, controllers, nesting, memory status, NUMA nodes and workgroups.

What an inventory lacks stays None in the records. It is no gap of the cluster, because only some jobs depend on it.
"""

from collections.abc import Iterator, Mapping, Sequence
from itertools import zip_longest

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import Node, NumaNode
from hvgui.cluster.records.storage import Slot
from hvgui.cluster.records.vm_settings import ReportedMemoryStatus
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import MIB
from hvgui.exchange.inventory.format.enumerations import CONTROLLERS
from hvgui.exchange.inventory.format.powershell_json import LONGEST_NOTE, PsObject, Value
from hvgui.exchange.inventory.sections.boot_orders import with_boot_order
from hvgui.exchange.inventory.sections.guest_reports import BOOT_SECONDS, guest_report_of
from hvgui.requests.checks.storage.storage_checks import memory_file_room

_MAX_SCSI_CONTROLLERS = 4
_LAST_LOCATION = 63
_MAX_NUMA_MEGABYTES = 2**32
_MEMORY_STATUSES = {status.value.lower(): status for status in ReportedMemoryStatus}
_MAY_BE_SHORT = (ReportedMemoryStatus.WARNING, ReportedMemoryStatus.OTHER)
_MIN_SHORTAGE_SHARE = 0.05
"""A smaller shortage, as a share of the VM's memory, may just be a rise in the last seconds. It's an estimate."""


def with_host_hardware(node: Node, host: PsObject | None) -> Node:
    """Return the node with its NUMA settings, and with whether it is in a workgroup."""
    if host is None:
        return node
    is_in_domain = host.child("ComputerSystem").flag("PartOfDomain")
    if is_in_domain is not None:
        node = replace(node, is_in_workgroup=not is_in_domain)
    if node.is_in_workgroup:
        # Windows reports the workgroup's name as the domain.
        node = replace(node, domain="")
    return replace(node, numa_nodes=_numa_nodes(host), numa_spanning=host.child("VMHost").flag("NumaSpanningEnabled"))


def _numa_nodes(host: PsObject) -> tuple[NumaNode, ...]:
    numa_nodes = []
    for entry in host.objects("NumaNodes"):
        megabytes = entry.count("MemoryTotal", most=_MAX_NUMA_MEGABYTES)
        if megabytes is None:
            return ()  # The unread one may be the largest.
        numa_nodes.append(NumaNode(megabytes * MIB, entry.count("LogicalProcessors") or 0))
    return tuple(numa_nodes)


def with_vm_hardware(
    vms: Sequence[VirtualMachine], listed: Mapping[VmId, PsObject], root: PsObject
) -> Iterator[VirtualMachine]:
    """Yield the VMs, each with the details that its entry has."""
    failed = {problem.text("where", longest=LONGEST_NOTE).casefold() for problem in root.quiet_objects("problems")}
    for vm in vms:
        if vm.id in listed:
            yield _with_details(vm, listed[vm.id], failed)
        else:
            yield vm


def _with_details(vm: VirtualMachine, entry: PsObject, failed_queries: set[str]) -> VirtualMachine:
    def has_failed(cmdlet: str) -> bool:
        if not failed_queries:
            return False
        return f"{entry.text('ComputerName')}: {vm.name}: {cmdlet}".casefold() in failed_queries

    # After a failed query, the collector writes what looks like a VM without such parts.
    if entry.has("DvdDrives") and not has_failed("Get-VMDvdDrive"):
        vm = replace(vm, dvd_slots=_dvd_slots(entry))
    controllers = entry.count("ScsiControllers", most=_MAX_SCSI_CONTROLLERS)
    if controllers is not None and not has_failed("Get-VMScsiController"):
        vm = replace(vm, scsi_controllers=controllers, are_controllers_read=True)
    reported = guest_report_of(vm, entry)
    if has_failed("Get-VMNetworkAdapter") or has_failed("adapters"):
        reported = replace(reported, are_vlans_read=False)
    if has_failed("Get-VMSnapshot") or has_failed("checkpoints"):
        reported = replace(reported, are_checkpoints_read=False)
    allows_nesting = entry.child("Processor").flag("ExposeVirtualizationExtensions")
    vm = replace(vm, allows_nesting=allows_nesting, memory_status=_memory_status(vm, entry), reported=reported)
    return with_boot_order(vm, entry)


def _dvd_slots(entry: PsObject) -> tuple[Slot, ...] | None:
    slots = []
    for drive in entry.quiet_objects("DvdDrives"):
        controller = drive.one_of(CONTROLLERS, "ControllerType")
        if controller is None:
            return None
        number = drive.count("ControllerNumber", most=_MAX_SCSI_CONTROLLERS - 1)
        location = drive.count("ControllerLocation", most=_LAST_LOCATION)
        if number is None or location is None:
            return None
        slots.append((controller, number, location))
    return tuple(dict.fromkeys(slots))


def _memory_status(vm: VirtualMachine, entry: PsObject) -> ReportedMemoryStatus | None:
    if not vm.is_running or not vm.memory.settings.dynamic or not entry.has("MemoryStatus"):
        return None
    word = entry.text("MemoryStatus").lower()
    if word:
        return _MEMORY_STATUSES.get(word, ReportedMemoryStatus.OTHER)
    if entry.quietly().memory("MemoryDemand"):
        return ReportedMemoryStatus.OTHER
    return ReportedMemoryStatus.SILENT


def with_stuck_memory(record: ClusterRecord, listed: Mapping[VmId, PsObject]) -> ClusterRecord:
    """Return the cluster with the guests marked that were read as starving, although they could have had memory.

    Hyper-V adds memory within seconds. The lab would do the same, and so promise what the real guest doesn't do.
    """
    short = [vm for vm in record.vms if vm.memory_status in _MAY_BE_SHORT and vm.id in listed]
    if not short:
        return record
    cluster = Cluster(record)
    stuck = {vm.id for vm in short if _is_stuck_short_of_memory(cluster, vm, listed[vm.id].quietly())}
    vms = (replace(vm, memory_status=ReportedMemoryStatus.STUCK) if vm.id in stuck else vm for vm in record.vms)
    return replace(record, vms=tuple(vms))


def _is_stuck_short_of_memory(cluster: Cluster, vm: VirtualMachine, entry: PsObject) -> bool:
    """Return whether a guest stays short of memory although its maximum and its node would allow more."""
    wanted_bytes = min(entry.memory("MemoryDemand") or 0, vm.memory.settings.most_bytes)
    lacking_bytes = wanted_bytes - vm.assigned_bytes
    if lacking_bytes < _MIN_SHORTAGE_SHARE * vm.assigned_bytes or lacking_bytes > cluster.free_bytes_on(vm.owner):
        return False
    file_room = memory_file_room(cluster, vm)
    if file_room is not None and file_room[1] < lacking_bytes:
        return False  # The lab simulates that, and it ends when there is space again.
    return vm.reported.uptime_seconds is None or vm.reported.uptime_seconds > BOOT_SECONDS


def if_read(name: str, value: Value) -> dict[str, Value]:
    """Return a property for an inventory, or nothing if its value isn't known."""
    if value is None:
        return {}
    return {name: value}


def membership_table(node: Node) -> dict[str, Value]:
    """Return whether a node is in a domain, in inventory format."""
    if node.is_in_workgroup is None:
        return {}
    return {"PartOfDomain": bool(node.domain) or not node.is_in_workgroup}


def numa_table(node: Node) -> dict[str, Value]:
    """Return a node's NUMA nodes in inventory format."""
    entries: list[Value] = [
        {"MemoryTotal": numa_node.memory_bytes // MIB, "LogicalProcessors": numa_node.logical_processors}
        for numa_node in node.numa_nodes
    ]
    return if_read("NumaNodes", entries or None)


def vm_hardware_table(vm: VirtualMachine) -> dict[str, Value]:
    """Return a VM's DVD drives, controllers and memory status in inventory format."""
    table: dict[str, Value] = {"DvdDrives": _dvd_drives(vm)}
    if vm.are_controllers_read:
        table["ScsiControllers"] = vm.scsi_controller_count
    if vm.memory_status is not None:
        table["MemoryStatus"] = vm.memory_status.value
    return table


def _dvd_drives(vm: VirtualMachine) -> list[Value]:
    # The lab doesn't know which disc is in which drive, so the first drives get them.
    if vm.dvd_slots is None and not vm.discs:
        return [{"Path": ""}]  # An empty list would say that it has no drive.
    drives: list[Value] = []
    for disc, slot in zip_longest(vm.discs, vm.dvd_slots or ()):
        drive: dict[str, Value] = {"Path": ""}
        if disc is not None:
            drive["Path"] = disc.path
            if disc.is_missing:
                drive["Exists"] = False
        if slot is not None:
            controller, number, location = slot
            drive |= {"ControllerType": controller.value, "ControllerNumber": number, "ControllerLocation": location}
        drives.append(drive)
    return drives
