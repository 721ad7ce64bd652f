"""The drives of a node as rows of its properties, each with a mark that leads to the dialog for its space."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.records.storage import NodeDrive
from hvgui.cluster.rules.storage.node_drives import drive_root, drives_of
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.model.labels.sources import SourcedText, SourceMark, explanation_of
from hvgui.gui.model.objects import node_ref
from hvgui.gui.style.translate import tr


def drive_rows(cluster: Cluster, node: NodeId) -> tuple[tuple[str, str], ...]:
    """Return a row for each drive that was read, or that has a disk of one of the node's VMs."""
    drives = {drive.key: drive for drive in drives_of(cluster, node)}
    if is_imported(cluster):
        disks = (disk for vm in cluster.vms_on(node) for disk in cluster.vms[vm].disks)
        roots = {drive_root(cluster, node, disk.path) for disk in disks if disk.local_node == node}
        for root in filter(None, roots):
            drives.setdefault((node, root.lower()), NodeDrive(node, root))
    return tuple(
        (drive.name, SourcedText.of(space_text(drive), (_mark(drive),))) for _, drive in sorted(drives.items())
    )


def space_text(drive: NodeDrive) -> str:
    """Return what is known of a drive's size, free space and file system."""
    size = tr("an unread size") if drive.size_bytes is None else format_bytes(drive.size_bytes)
    if drive.free_bytes is not None:
        text = tr("{free} free of {size}", free=format_bytes(drive.free_bytes), size=size)
    elif drive.size_bytes is not None:
        text = tr("{size}, of which the free space isn't known", size=size)
    else:
        text = tr("Space unknown")
    return f"{text} ({drive.file_system_name})" if drive.file_system_name else text


def _mark(drive: NodeDrive) -> SourceMark:
    refs = (node_ref(drive.node),)
    if drive.free_bytes is None:
        explanation = tr("Its free space wasn't read.")
        return SourceMark(Input.VOLUME_SIZE, Source.ASSUMED, refs, tr("not read"), explanation, drive.path)
    source = Source.ENTERED if drive.is_entered else Source.READ
    return SourceMark(Input.VOLUME_SIZE, source, refs, tr(source.value), explanation_of(source), drive.path)
