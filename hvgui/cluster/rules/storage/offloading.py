"""Offloaded file operations: ReFS only changes metadata, and an array with ODX zeroes and copies data by itself.

Codes such as P5 are rows of `resources/measurements/published_hyper_v.csv`. Each speed rests on one or two rows.
"""

from math import inf
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.storage import FileSystem, San, VirtualDisk, Volume
from hvgui.cluster.releases.profiles import Profile, capabilities
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.node_drives import drive_of, is_on_system_drive
from hvgui.cluster.values.units import GIB, TIB

_FAST_REFS_FROM = 9
"""The functional level from which ReFS skips zeros and remaps blocks: 2016 (Microsoft, ReFS overview)."""
_START_SECONDS = 1.0
"""Opening and closing the files, however small they are. An estimate."""
REFS_ALLOCATED_BYTES_PER_SECOND = float(TIB)
"""Fitted to P5: a fixed disk of 1 TB in 2 s."""
REFS_REMAPPED_BYTES_PER_SECOND = 8.0 * GIB
"""Fitted to G1: a merge of 30 GB in 4 to 5 s."""
ODX_ZEROED_BYTES_PER_SECOND = 100e9
"""Fitted to P4: a fixed disk of 1 TB in about 12 s."""
ODX_COPY_GAIN = 5.0
"""How many times as fast a copy is with ODX. Fitted to C1 and C2. M1 and M2 show 8, on the same make of array."""
_METADATA_BYTES_PER_SECOND = 1e6
"""The traffic of a job that only changes metadata. An estimate, small enough to disturb no guest."""


class Offload(NamedTuple):
    """How much a job on a file loads the storage. The default is a job that sends every byte."""

    gain: float = 1.0
    """The bytes of the file that are done for each byte of traffic."""
    max_bytes_per_second: float = inf
    """The maximum traffic."""
    is_inside_array: bool = False
    """Whether the traffic stays off the node's path and network."""

    @property
    def is_metadata_only(self) -> bool:
        """Return whether the job's time doesn't depend on the speed of the storage."""
        return self.max_bytes_per_second < inf

    def local_bytes_per_second(self, disk_bytes_per_second: float) -> float:
        """Return how fast the file gets done on a node's own disk of this speed."""
        if self.is_metadata_only:
            return self.gain * self.max_bytes_per_second
        return disk_bytes_per_second


NO_OFFLOAD = Offload()


def file_system_of(cluster: Cluster, volume: Volume) -> FileSystem:
    """Return a volume's file system. The usual one is ReFS in a pool and NTFS elsewhere, as Microsoft recommends."""
    if volume.file_system is not None:
        return volume.file_system
    if cluster.pool.volume(volume.lun) is not None:
        return FileSystem.REFS
    return FileSystem.NTFS


def may_be_on_unread_refs(cluster: Cluster, file: VirtualDisk) -> bool:
    """Return whether the volume or drive of a file may have ReFS, although the lab takes it for NTFS."""
    if file.volume is not None:
        return not source_of(cluster, RecordFact.FILE_SYSTEM, cluster.volumes[file.volume]).is_known
    # Windows doesn't start from ReFS.
    if file.local_node not in cluster.nodes or is_on_system_drive(cluster, file.local_node, file.path):
        return False
    drive = drive_of(cluster, file)
    return drive is None or not source_of(cluster, RecordFact.FILE_SYSTEM, drive).is_known


def why_no_refs(profile: Profile) -> str:
    """Return why a release can't have ReFS volumes. Empty: it can."""
    if capabilities(profile).functional_level:
        return ""
    return f"{profile.product} doesn't have ReFS."


def why_no_odx(profile: Profile) -> str:
    """Return why a release can't use ODX. Empty: it can."""
    if capabilities(profile).functional_level:
        return ""
    return f"{profile.product} can't use ODX."


def zeroing_offload(cluster: Cluster, file: VirtualDisk) -> Offload:
    """Return how the space of a fixed disk is filled with zeros, when it's created or expanded."""
    if _is_on_fast_refs(cluster, file):
        return _metadata_only(file.file_bytes, REFS_ALLOCATED_BYTES_PER_SECOND)
    if _odx_san(cluster, file) is not None:
        return _metadata_only(file.file_bytes, ODX_ZEROED_BYTES_PER_SECOND)
    return NO_OFFLOAD


def merging_offload(cluster: Cluster, file: VirtualDisk, size_bytes: int) -> Offload:
    """Return how the data of a checkpoint gets into its parent, which is beside it."""
    if _is_on_fast_refs(cluster, file):
        return _metadata_only(size_bytes, REFS_REMAPPED_BYTES_PER_SECOND)
    return copying_offload(cluster, file, file)


def copying_offload(cluster: Cluster, original: VirtualDisk, copy: VirtualDisk) -> Offload:
    """Return how a file is copied. ODX needs NTFS on both sides, on one array (Dell, SC Series best practices)."""
    san = _odx_san(cluster, original)
    if san is None or san != _odx_san(cluster, copy):
        return NO_OFFLOAD
    return Offload(ODX_COPY_GAIN, is_inside_array=True)


def metadata_seconds(size_bytes: int, bytes_per_second: float) -> float:
    """Return how long a job takes that sends none of a file's data."""
    return _START_SECONDS + size_bytes / bytes_per_second


def has_fast_refs(profile: Profile) -> bool:
    """Return whether a release's ReFS skips zeros and remaps blocks."""
    return capabilities(profile).functional_level >= _FAST_REFS_FROM


def _metadata_only(size_bytes: int, bytes_per_second: float) -> Offload:
    seconds = metadata_seconds(size_bytes, bytes_per_second)
    return Offload(max(1, size_bytes) / (seconds * _METADATA_BYTES_PER_SECOND), _METADATA_BYTES_PER_SECOND)


def _is_on_fast_refs(cluster: Cluster, file: VirtualDisk) -> bool:
    if not has_fast_refs(cluster.profile):
        return False
    if file.volume is None:
        drive = drive_of(cluster, file)
        return drive is not None and drive.file_system is FileSystem.REFS
    return file_system_of(cluster, cluster.volumes[file.volume]) is FileSystem.REFS


def _odx_san(cluster: Cluster, file: VirtualDisk) -> San | None:
    """Return the array that can work on a file by itself. None: there is none."""
    lun = file.lun
    if file.volume is not None:
        volume = cluster.volumes[file.volume]
        if file_system_of(cluster, volume) is FileSystem.REFS:
            return None
        lun = volume.lun
    if lun is None or why_no_odx(cluster.profile):
        return None
    san = cluster.sans[cluster.luns[lun].san]
    return san if san.odx else None
