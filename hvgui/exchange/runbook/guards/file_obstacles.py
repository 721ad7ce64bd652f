"""What the search of file-users.ps1 would meet in a cluster: other users of a file, and what it can't read."""

from collections.abc import Iterator, Sequence

from hvgui.cluster.cluster import Cluster, remembered_until
from hvgui.cluster.records.gaps import RecordFact, Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gaps import open_gaps_on
from hvgui.cluster.rules.storage.file_users import disk_files, other_users, real_path
from hvgui.cluster.rules.storage.storage_access import is_out_of_service
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.windows_paths import file_name_of, is_on_share
from hvgui.exchange.runbook.core.guard import Obstacle, WayPast
from hvgui.requests.checks.disks.needed_files import FILE_NEEDED, user_names

KEEPING_VERBS = ("move", "change")
"""What keeps the data of a file. Nothing valid builds on one that a running VM writes to."""
SILENT_NODE = "silent-node"
_ROLE_IS_STOPPED = "its role is stopped, so no node lists it"
_UNSEEN_TOPICS = (Topic.DISK_SIZES, Topic.DISK_CHAINS)


def search_obstacles(
    cluster: Cluster, vm: VirtualMachine, files: Sequence[VirtualDisk], verb: str
) -> tuple[Obstacle, ...]:
    """Return the obstacles of `Assert-Unused` for files of a VM. `verb` is the one that it gets."""
    files = [file for file in files if file.kind is not DiskKind.PHYSICAL and not file.shared]
    if not files:
        return ()
    obstacles = [*_users(cluster, vm, files, verb)]
    is_only_written = vm.state is VmState.RUNNING and not vm.has_checkpoint_file and not vm.snapshots
    if verb in KEEPING_VERBS and is_only_written:
        return tuple(obstacles)
    is_local = all(file.local_node is not None or file.lun is not None for file in files)
    nodes = [vm.owner] if is_local else [node.id for node in cluster.member_nodes]
    silent = [node for node in nodes if _is_silent(cluster, node)]
    obstacles += (_silent_node(cluster, node, vm) for node in silent)
    way_past = WayPast.NOT_NEEDED if verb == "move" else WayPast.CHECK_BOX
    for other, why in _unreadable_vms(cluster).items():
        owner = cluster.vms[other].owner
        if other != vm.id and owner in nodes and owner not in silent:
            obstacles.append(_unreadable_vm(cluster, cluster.vms[other], why, vm, way_past))
    return tuple(obstacles)


def stopped_role_obstacles(cluster: Cluster, needed: str) -> tuple[Obstacle, ...]:
    """Return the obstacles of a search that can lose the data of any VM that needs something, such as a volume."""
    return tuple(
        Obstacle(
            "unreadable-vm",
            f"It isn't known whether {vm.name} needs {needed}, because {_ROLE_IS_STOPPED}.",
            _remedy("Start its role", WayPast.CHECK_BOX),
            vm.name,
            way_past=WayPast.CHECK_BOX,
            object_id=vm.guid,
            acceptance=f"Go on without checking {vm.name}, although it could lose its disk",
            runbook_warning=_stops_for_role(vm),
        )
        for vm in cluster.vms.values()
        if vm.is_unlisted
    )


def own_chain_obstacles(vm: VirtualMachine, disks: Sequence[VirtualDisk]) -> tuple[Obstacle, ...]:
    """Return the obstacle of `Get-Chain`, which stops at the first file of these disks that it can't open."""
    slots = {disk.slot for disk in disks}
    paths = [file.path for file in vm.protection.unopened_files if file.slot in slots and file.is_broken]
    paths += [chain.missing_path for chain in vm.protection.chains if chain.slot in slots and chain.missing_path]
    if not paths:
        return ()
    text = f"{vm.name} needs {paths[0]}, which can't be opened."
    warning = f"The script stops unless {file_name_of(paths[0])} can be opened."
    return (Obstacle("chain-broken", text, "Follow Health's advice for it first.", vm.name, runbook_warning=warning),)


def _users(cluster: Cluster, vm: VirtualMachine, files: Sequence[VirtualDisk], verb: str) -> Iterator[Obstacle]:
    for file in files:
        path = real_path(vm, file)
        if users := other_users(cluster, (file.local_node, path), vm.id):
            names = user_names(cluster, users, vm)
            text = f"This would {verb} {path}, which is needed by {names}."
            yield Obstacle(FILE_NEEDED, text, f"Remove the disk that uses it from {names} first.", names)
            return


def _is_silent(cluster: Cluster, node: NodeId) -> bool:
    return not cluster.nodes[node].is_up or cluster.nodes[node].unanswered_since_ns is not None


def _silent_node(cluster: Cluster, node: NodeId, vm: VirtualMachine) -> Obstacle:
    name = cluster.nodes[node].name
    return Obstacle(
        SILENT_NODE,
        f"{name} can't be asked whether one of its VMs needs a file of {vm.name}.",
        _remedy("Bring the node back", WayPast.CHECK_BOX),
        name,
        way_past=WayPast.CHECK_BOX,
        object_id=name,
        acceptance=f"Go on without asking {name}, although one of its VMs could lose its disk",
    )


def _unreadable_vm(
    cluster: Cluster, other: VirtualMachine, why: str, vm: VirtualMachine, way_past: WayPast
) -> Obstacle:
    name = user_names(cluster, [other], vm)
    warning = f"The script stops unless the disks of {name} can be opened, or -Ignore names that VM."
    if other.is_unlisted:
        warning = _stops_for_role(other)
    return Obstacle(
        "unreadable-vm",
        f"It isn't known whether {name} builds on a file of {vm.name}, because {why}.",
        _remedy("Start its role" if other.is_unlisted else "Repair that", way_past),
        other.name,
        way_past=way_past,
        object_id=other.guid,
        acceptance=f"Go on without checking {name}, although it could lose its disk",
        runbook_warning=warning if way_past is WayPast.CHECK_BOX else "",
    )


def _stops_for_role(vm: VirtualMachine) -> str:
    return f"The script stops unless the role {vm.role_name} is started, or -Ignore names that role."


def _remedy(repair: str, way_past: WayPast) -> str:
    if way_past is WayPast.CHECK_BOX:
        return f"{repair}, or accept the risk."
    return "Such a disk would have to be connected to its parent again."


def _unreadable_vms(cluster: Cluster) -> dict[VmId, str]:
    """Return the VMs of which a file may have an unknown parent, each with a clause that says why."""
    unreadable = dict(_vms_with_unopened_files(cluster))
    for volume in filter(is_out_of_service, cluster.volumes.values()):
        unreadable |= dict.fromkeys(cluster.vms_on_volume(volume.id), f"{volume.name} isn't online")
    return unreadable | {vm.id: _ROLE_IS_STOPPED for vm in cluster.vms.values() if vm.is_unlisted}


@remembered_until("doubt_changes")
def _vms_with_unopened_files(cluster: Cluster) -> dict[VmId, str]:
    doubted = {vm for gap in open_gaps_on(cluster, _UNSEEN_TOPICS) for vm in gap.vms}
    clauses = {}
    for vm in cluster.vms.values():
        is_in_doubt = vm.id in doubted or vm.protection.unopened_files or vm.protection.has_unread_chain
        if is_in_doubt and (why := _why_unreadable(cluster, vm)):
            clauses[vm.id] = why
    return clauses


def _why_unreadable(cluster: Cluster, vm: VirtualMachine) -> str:
    """A file that is certainly gone has no parent. A share may only hide it from this account."""
    for file in vm.protection.unopened_files:
        if file.exists is not False or is_on_share(file.path):
            return f"{file_name_of(file.path)} can't be opened"
    if vm.protection.unopened_files or source_of(cluster, RecordFact.DISK_LIST, vm).is_guess:
        return ""
    for disk in disk_files(vm):
        is_opened = disk.kind is not DiskKind.PHYSICAL and not disk.shared
        if is_opened and source_of(cluster, Input.DISK_SIZES, disk).has_failed:
            return f"{disk.name} couldn't be read"
    if source_of(cluster, Topic.DISK_CHAINS, vm).has_failed:
        return "the parents of its disks couldn't be read"
    return ""
