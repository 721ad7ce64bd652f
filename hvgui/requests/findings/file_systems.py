"""The finding on a drive whose file system isn't suited to virtual disks."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import NodeDrive
from hvgui.cluster.rules.effects import Effect
from hvgui.cluster.rules.storage.node_drives import drive_title
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.requests.findings.parts import WARNING, key_of, of_node
from hvgui.requests.findings.volumes import drives_written_by
from hvgui.requests.health.report import HealthFinding, HealthFix


def fat_drive_findings(cluster: Cluster, effect: Effect | None = None) -> Iterator[HealthFinding]:
    """Yield the findings on the FAT drives that an effect writes to, or else on all that have disks of VMs."""
    drives = cluster.node_drives.values() if effect is None else drives_written_by(cluster, effect)
    for drive in drives:
        if not drive.fat_name:
            continue
        if effect is not None or StoragePlace.on_drive(drive).vms_in(cluster):
            yield _describe_drive(cluster, drive)


def _describe_drive(cluster: Cluster, drive: NodeDrive) -> HealthFinding:
    name = drive_title(cluster, drive)
    consequence = "No file can grow beyond 4 GB there, and Hyper-V can fail to create virtual disks."
    if drive.fat_name == "exFAT":
        consequence = "Hyper-V can fail to create virtual disks there."
    return HealthFinding(
        key_of("fat-drive", name),
        WARNING,
        f"{name} is formatted with {drive.fat_name}",
        consequence,
        (of_node(cluster.nodes[drive.node]),),
        HealthFix("Store VMs on a drive with NTFS or ReFS."),
    )
