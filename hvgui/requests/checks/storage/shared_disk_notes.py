"""The note that a shared disk is redirected. Whether a guest starves from that is up to the job's trial."""

from collections.abc import Iterable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import VirtualDisk, Volume
from hvgui.cluster.rules.storage.storage_access import is_refs_on_san, redirects_shared_disks
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import list_names
from hvgui.requests.core.problems import REDIRECTED_SHARED_DISK, Problem, warning


def shared_disk_notes(
    cluster: Cluster, disk: VirtualDisk, volume: Volume, nodes: Iterable[NodeId]
) -> tuple[Problem, ...]:
    """Return a note if some of the nodes reach a disk through the coordinator of its volume, because it's shared."""
    if not disk.shared or is_refs_on_san(cluster, volume):
        return ()
    names = [cluster.nodes[node].name for node in sorted(set(nodes)) if redirects_shared_disks(cluster, node, volume)]
    if not names:
        return ()
    coordinator = cluster.nodes[volume.coordinator].name
    text = f"{disk.name} is a shared disk, so its traffic from {list_names(names)} is redirected through {coordinator}."
    return (warning(REDIRECTED_SHARED_DISK, text, subject=disk.name),)


def notes_on_volume(cluster: Cluster, volume: Volume) -> tuple[Problem, ...]:
    """Return the notes on the shared disks that running VMs use on a volume, which may have a new coordinator."""
    users: dict[str, tuple[VirtualDisk, list[NodeId]]] = {}
    for vm in map(cluster.vms.__getitem__, sorted(cluster.vms_with_shared_disks)):
        for disk in vm.disks:
            if vm.is_running and disk.shared and disk.volume == volume.id:
                users.setdefault(disk.path.casefold(), (disk, []))[1].append(vm.owner)
    return tuple(note for disk, nodes in users.values() for note in shared_disk_notes(cluster, disk, volume, nodes))
