"""What earlier copies say about the speed of a real storage system, or of a node's own drive.

They limit each job on it. A SAN's bandwidth isn't lowered, because one slow copy says little about what guests get.
"""

from collections.abc import Iterable, Sequence
from math import inf
from statistics import median

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import NodeDrive, San, VirtualDisk
from hvgui.cluster.rules.storage.node_drives import drive_of
from hvgui.cluster.rules.storage.offloading import ODX_COPY_GAIN

MAX_COPIES = 20
"""Only the newest count, so that a storage system that was replaced is forgotten."""
ASSUMED_DRIVE_BYTES_PER_SECOND = 100_000_000.0
"""The speed of a node's own drive, unless an earlier copy tells it. An estimate, for a SATA disk of 2009."""


def san_of(cluster: Cluster, file: VirtualDisk) -> San | None:
    """Return the storage system of a file. None: it's on a node's own disk."""
    lun = cluster.volumes[file.volume].lun if file.volume in cluster.volumes else file.lun
    if lun not in cluster.luns:
        return None
    return cluster.sans[cluster.luns[lun].san]


def storage_of(cluster: Cluster, file: VirtualDisk) -> San | NodeDrive | None:
    """Return the record that keeps the speeds of earlier work beside a file. None: its drive wasn't read."""
    return san_of(cluster, file) or drive_of(cluster, file)


def speeds_without_odx(san: San | NodeDrive) -> list[float]:
    """Return the speeds of the earlier copies as they would be if the node had sent every byte."""
    gain = ODX_COPY_GAIN if isinstance(san, San) and san.odx else 1.0
    return [speed / gain for speed in san.copy_speeds]


def drive_with_copies(drive: NodeDrive, speeds: Sequence[float]) -> NodeDrive:
    """Return a drive with the speeds of more earlier copies."""
    return replace(drive, copy_speeds=(*drive.copy_speeds, *speeds)[-MAX_COPIES:])


def copy_speed_on_drives(cluster: Cluster, files: Iterable[VirtualDisk]) -> float | None:
    """Return the bytes per second of the slowest drive with one of these files. None: no earlier copy tells."""
    drives = (drive_of(cluster, file) for file in files)
    return min((median(drive.copy_speeds) for drive in drives if drive is not None and drive.copy_speeds), default=None)


def drive_bytes_per_second(drive: NodeDrive | None) -> float:
    """Return what all jobs together get of a node's own drive. An earlier copy on it has both read and written."""
    if drive is None or not drive.copy_speeds:
        return ASSUMED_DRIVE_BYTES_PER_SECOND
    return 2.0 * median(drive.copy_speeds)


def job_bytes_per_second(cluster: Cluster, files: Iterable[VirtualDisk]) -> float:
    """Return how fast one job reads or writes these files at most. Infinite: no earlier copy says so."""
    if not any(san.copy_speeds for san in cluster.sans.values()):
        return inf
    sans = [san for file in files if (san := san_of(cluster, file)) is not None]
    return min((median(speeds_without_odx(san)) for san in sans if san.copy_speeds), default=inf)
