"""Finds the bad states of VMs: their addresses, switches and files, operations in progress, and lack of memory."""

import re
from collections.abc import Iterator
from datetime import timedelta

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState, ReportedFault, Topic
from hvgui.cluster.records.network import SwitchKind
from hvgui.cluster.records.vm_settings import ReportedMemoryStatus
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.storage.self_hosted_shares import is_share_inside
from hvgui.cluster.rules.vms.dynamic_memory import CLEARLY_SHORT_RATIO
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.windows_paths import server_of
from hvgui.exchange.inventory.format.enumerations import PASSING_STATES, SWITCH_KINDS
from hvgui.exchange.inventory.format.powershell_json import LONGEST_NOTE, PsObject, as_datetime
from hvgui.exchange.inventory.format.properties import failed_queries
from hvgui.exchange.inventory.gaps_and_faults.parts import ImportedParts
from hvgui.exchange.inventory.history.loads import weekly_demand
from hvgui.exchange.inventory.sections.replica_and_backup import checkpoint_failures
from hvgui.exchange.inventory.sections.virtual_machines import LONGEST_PATH

_OPERATIONS = {"backingupvirtualmachine", "32776", "mergingdisks", "32772", "creatingsnapshot"}
_MAC_DIGITS = 12
_WEEK = timedelta(days=7)


def vm_faults(cluster: Cluster, parts: ImportedParts) -> Iterator[ReportedFault]:
    """Yield the bad states of the listed VMs."""
    yield from _duplicate_macs(cluster, parts)
    yield from _unknown_switches(cluster, parts)
    yield from _disks_used_twice(cluster, parts)
    yield from _failed_checkpoints(cluster, parts)
    for vm_id, entry in parts.vms.listed.items():
        vm = cluster.vms[vm_id]
        for path in _paths_beside_disks(vm, entry):
            if is_share_inside(cluster, path):
                yield ReportedFault(BadState.SHARE_INSIDE, vm=vm.id, part=path)
        if not _OPERATIONS.isdisjoint(map(str.lower, entry.names("OperationalStatus"))):
            yield ReportedFault(BadState.VM_BUSY, vm=vm.id)
        passing_state = entry.quietly().one_of(PASSING_STATES, "State", "EnabledState")
        if passing_state and vm.state is not VmState.CRITICAL:
            yield ReportedFault(BadState.VM_IN_TRANSITION, vm=vm.id, part=passing_state)
        if not vm.is_running:
            continue
        demand_bytes = _demand_bytes(vm, parts)
        if vm.memory_status is ReportedMemoryStatus.STUCK:
            present_bytes = entry.quietly().memory("MemoryDemand") or 0
            yield ReportedFault(BadState.VM_SHORT_OF_MEMORY, vm=vm.id, amount=present_bytes)
        elif demand_bytes > CLEARLY_SHORT_RATIO * vm.memory.settings.most_bytes:
            yield ReportedFault(BadState.VM_SHORT_OF_MEMORY, vm=vm.id, amount=demand_bytes)


def _failed_checkpoints(cluster: Cluster, parts: ImportedParts) -> Iterator[ReportedFault]:
    """Yield the last week's failures that have left no files behind. Those that have get a finding of their own."""
    failures = checkpoint_failures(parts.root.quietly())
    collected = as_datetime(parts.root.raw("collected"))
    for vm_id, entry in parts.vms.listed.items():
        vm = cluster.vms[vm_id]
        failed = failures.get(vm.guid)
        if failed is None or collected is None or collected - failed > _WEEK:
            continue
        successes = [as_datetime(checkpoint.created) for checkpoint in vm.snapshots]
        successes.append(entry.quietly().moment("LastSuccessfulBackupTime"))
        is_over = any(moment and moment > failed for moment in successes)
        if not is_over and vm.protection.failed_checkpoint_age_seconds is None:
            line = "Hyper-V logged event 3216, or the error 0x80048102 or 0x800703EE."
            yield ReportedFault(BadState.CHECKPOINT_ERRORS, vm=vm.id, state=line, event_id=3216)


def _paths_beside_disks(vm: VirtualMachine, entry: PsObject) -> Iterator[str]:
    """Yield the paths on file servers that a VM needs to start, unless one of its disks is on the same server."""
    paths = [entry.text("ConfigurationLocation", longest=LONGEST_PATH)]
    if vm.snapshots:
        paths.append(entry.text("SnapshotFileLocation", longest=LONGEST_PATH))
    for drive in entry.quiet_objects("HardDrives"):
        paths += drive.names("ParentPaths", "ParentPath", longest=LONGEST_PATH)
    for path in paths:
        server = server_of(path)
        if server and all(server_of(disk.path) != server for disk in vm.disks):
            yield path


def _unknown_switches(cluster: Cluster, parts: ImportedParts) -> Iterator[ReportedFault]:
    # The lab connects such an adapter to the client network. A replica names the switches of another cluster.
    by_node = {
        node: {switch.text("Name").lower() for switch in host.quiet_objects("Switches")}
        for node, host in parts.quiet_hosts.items()
    }
    known = {""}.union(*by_node.values())
    is_host_read = cluster.is_standalone and _has_read_switches(parts)
    for vm_id, entry in parts.vms.listed.items():
        vm = cluster.vms[vm_id]
        # A node that lists no switch is given those of the others. A host can really have none left.
        if not (by_node.get(vm.owner) or is_host_read) or not vm.can_run:
            continue
        for adapter in entry.quiet_objects("NetworkAdapters"):
            if adapter.text("SwitchName").lower() not in known:
                yield ReportedFault(BadState.SWITCH_UNKNOWN, vm=vm.id, part=adapter.text("SwitchName"))


def _has_read_switches(parts: ImportedParts) -> bool:
    """Return whether the list of switches is an answer. The collector also writes an empty one if its query fails."""
    places = (problem.text("where", longest=LONGEST_NOTE) for problem in parts.root.quiet_objects("problems"))
    has_failed = any(Topic.SWITCHES in query.topics for place in places for query in failed_queries(place))
    return not has_failed and any(host.has("Switches") for host in parts.quiet_hosts.values())


def _disks_used_twice(cluster: Cluster, parts: ImportedParts) -> Iterator[ReportedFault]:
    # The import gives a file's path only to the first VM that uses it, and leaves it empty in the others.
    first_users = {(disk.local_node, disk.path.lower()): vm.id for vm in cluster.vms.values() for disk in vm.disks}
    for vm_id, entry in parts.vms.listed.items():
        vm = cluster.vms[vm_id]
        if all(disk.path for disk in vm.disks):
            continue
        for disk, drive in zip(vm.disks, entry.quiet_objects("HardDrives"), strict=False):
            path = drive.text("Path", longest=LONGEST_PATH).lower()
            first_user = first_users.get((disk.local_node, path), vm.id)
            if path and not disk.path and first_user != vm.id and not path.endswith(".vhds"):
                users = (first_user, vm.id)
                # The VM that runs has the file, so the fault is that of the one that can't start.
                locked_out = [user for user in users if not cluster.vms[user].state.holds_memory]
                for user in locked_out or users:
                    yield ReportedFault(BadState.DISK_USED_TWICE, vm=user, part=disk.name)


def _demand_bytes(vm: VirtualMachine, parts: ImportedParts) -> int:
    # The imported load can't be used, because it may be a guess.
    if (week := weekly_demand(vm, parts.measured)) is not None:
        return round(float(week.values.mean()))
    return parts.vms.listed[vm.id].quietly().memory("MemoryDemand") or 0


def _duplicate_macs(cluster: Cluster, parts: ImportedParts) -> Iterator[ReportedFault]:
    # An address may repeat in another VLAN, or behind a switch that doesn't leave its node.
    inner_switches = {
        (node, switch.text("Name").lower())
        for node, host in parts.quiet_hosts.items()
        for switch in host.quiet_objects("Switches")
        if switch.one_of(SWITCH_KINDS, "SwitchType") in (SwitchKind.INTERNAL, SwitchKind.PRIVATE)
    }
    users: dict[tuple[str, int, object], set[VmId]] = {}
    for vm_id, entry in parts.vms.listed.items():
        vm = cluster.vms[vm_id]
        for adapter in entry.quiet_objects("NetworkAdapters"):
            digits = re.sub("[^0-9A-F]", "", adapter.text("MacAddress").upper())
            switch = adapter.text("SwitchName")
            # A VM that is off can get another dynamic address when it starts.
            keeps_address = vm.is_running or (adapter.flag("DynamicMacAddressEnabled") is False and not vm.is_replica)
            if len(digits) == _MAC_DIGITS and digits.strip("0") and switch and keeps_address:
                place = (vm.owner, switch.lower())
                segment = place if place in inner_switches else None
                users.setdefault((digits, adapter.count("VlanId") or 0, segment), set()).add(vm.id)
    for (digits, _, _), vms in users.items():
        if len(vms) > 1:
            mac = "-".join(re.findall("..", digits))
            yield from (ReportedFault(BadState.MAC_DUPLICATE, vm=vm, part=mac) for vm in sorted(vms))
