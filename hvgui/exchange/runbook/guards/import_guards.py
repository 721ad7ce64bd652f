"""The guards before a step imports or copies a VM, and the report of what it has left behind if it fails."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.network.switches import switch_name
from hvgui.cluster.values.windows_paths import is_below, is_on_share
from hvgui.exchange.runbook.core.guard import Guard, Unseen
from hvgui.exchange.runbook.core.guard_tables import LEFT_BEHIND, NEEDS
from hvgui.exchange.runbook.guards.common_guards import left_if
from hvgui.exchange.runbook.guards.file_obstacles import stopped_role_obstacles
from hvgui.requests.checks.vms.import_checks import is_by_hand
from hvgui.requests.checks.vms.incoming_vm import IncomingVm, folder_of
from hvgui.requests.core.powershell import quoted, quoted_list
from hvgui.requests.core.request import node_name
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm
from hvgui.requests.vms.import_script import export_ids, home_folder, temporary_export


def scripted_import(request: ImportVm | CloneVm, cluster: Cluster) -> IncomingVm | None:
    """Return the VM that the script imports, or None if the import is a manual step."""
    if isinstance(request, CloneVm) and not request.has_its_objects(cluster):
        return None
    incoming = request.incoming(cluster).on_real_cluster
    if is_by_hand(cluster, incoming):
        return None
    return incoming


def _own_folders(cluster: Cluster, incoming: IncomingVm) -> list[str]:
    """Return the folders that only this step writes to. A restored VM may return to a folder that others share."""
    if not incoming.is_copy:
        return []
    folders = [home_folder(cluster, incoming.vm), *map(folder_of, incoming.vm.disks)]
    if incoming.original is not None:
        folders.append(temporary_export(cluster, incoming.vm))
    return list(dict.fromkeys(filter(None, folders)))


@NEEDS.register(ImportVm)
def _export_is_the_right_one(request: ImportVm, cluster: Cluster) -> Iterator[Unseen]:
    incoming = scripted_import(request, cluster)
    if incoming is None:
        return
    node = quoted(node_name(cluster, incoming.vm.owner))
    guard = f"Assert-Export {node} $ExportFolder {quoted(incoming.export.name or incoming.vm.name)}"
    if incoming.export.guid:
        guard += f" -Id {export_ids(cluster, incoming)}"
    yield Unseen(guard)
    yield Unseen(f"Assert-NodeReaches {node} (Get-ExportedDisk {node} $ExportFolder)")


@NEEDS.register(ImportVm, CloneVm)
def _destination_is_ready(request: ImportVm | CloneVm, cluster: Cluster) -> Iterator[Guard]:
    if (incoming := scripted_import(request, cluster)) is not None:
        for guard in _destination_guards(request, cluster, incoming):
            yield guard._replace(is_early=True) if isinstance(guard, Guard) else Guard(guard, is_early=True)


def _disk_on_same_share(cluster: Cluster, folder: str) -> str:
    """Return a disk with which a node's access to the share of a folder can be tried. Empty: there is none."""
    if not is_on_share(folder):
        return ""
    volumes = (volume.id for volume in cluster.volumes.values() if volume.share and is_below(folder, volume.share))
    disks = (disk for volume in volumes for vm in cluster.vms_on_volume(volume) for disk in cluster.vms[vm].disks)
    return next((disk.path for disk in disks if is_on_share(disk.path)), "")


def _destination_guards(request: ImportVm | CloneVm, cluster: Cluster, incoming: IncomingVm) -> Iterator[Guard | str]:
    vm = incoming.vm
    node = quoted(node_name(cluster, vm.owner))
    yield f"Assert-NoPlannedVM {node} {quoted(vm.name)}"
    if vm.highly_available:
        yield f"Assert-NoRoleNamed {quoted(vm.name)}"
    folders = _own_folders(cluster, incoming)
    # One guard for all folders, because it asks every node.
    unused = [quoted(folder) for folder in folders]
    if isinstance(request, ImportVm):
        unused.insert(0, "$ExportFolder")
    if unused:
        in_place = "" if incoming.copies_files else " -InPlace"
        obstacles = stopped_role_obstacles(cluster, "the files of the export") if in_place else ()
        yield Guard(f"Assert-NoVMUses {node} {', '.join(unused)}{in_place}", obstacles)
    for folder in folders:
        yield f"Assert-EmptyFolder {node} {quoted(folder)}"
    if disk := _disk_on_same_share(cluster, home_folder(cluster, vm)):
        yield f"Assert-NodeReaches {node} {quoted(disk)}"
    switches = [switch_name(cluster, adapter) for adapter in vm.adapters]
    if any(switches):
        yield f"Assert-HasSwitch {node} {quoted_list(filter(None, switches))}"


@LEFT_BEHIND.register(ImportVm, CloneVm)
def _import_leftovers(request: ImportVm | CloneVm, cluster: Cluster) -> Iterator[str]:
    incoming = scripted_import(request, cluster)
    if incoming is None:
        return
    vm = incoming.vm
    node = node_name(cluster, vm.owner)
    unfinished = f"The VM {vm.name} on {node}, which may lack its role and its networks."
    if cluster.is_standalone:
        unfinished = f"The VM {vm.name} on {node}, which may lack its networks."
    if incoming.is_generalized:
        unfinished += " Don't connect it before it's generalized."
    yield left_if(f"Get-VMCount {quoted(vm.name)}", unfinished)
    # A planned VM has the original's name at first.
    for name in dict.fromkeys((vm.name, incoming.export.name or vm.name)):
        yield left_if(f"Get-PlannedVM {quoted(node)} {quoted(name)}", f"A planned VM named {name} on {node}.")
    if incoming.copies_files:
        for folder in _own_folders(cluster, incoming) or [home_folder(cluster, vm)]:
            yield left_if(f"Get-FolderFile {quoted(node)} {quoted(folder)}", f"Files of {vm.name} in {folder}.")
