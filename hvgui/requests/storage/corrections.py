"""Requests that correct what the lab knows about storage. They change nothing on a real cluster."""

from __future__ import annotations

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import FileSystem, NodeDrive, San, StorageJob, StorageRoute, TimedJob, Volume
from hvgui.cluster.rules.storage.node_drives import as_root, drive_title
from hvgui.cluster.rules.storage.offloading import why_no_odx, why_no_refs
from hvgui.cluster.values.ids import NodeId, SanId
from hvgui.cluster.values.units import GIB, TIB, format_bytes, format_rate, one_line
from hvgui.requests.bases import JoinedRequest
from hvgui.requests.core.problems import Problem, san_name, warning
from hvgui.requests.core.request import Request, node_name
from hvgui.requests.storage.sans import SanRequest
from hvgui.requests.storage.shared_volumes import VolumeRequest

_MAX_VOLUME_BYTES = 8_192 * TIB
_LONGEST_PATH = 260


class CorrectSanSpeed(SanRequest, frozen=True, tag="correct-san-speed"):
    """Correct the bandwidth and the maximum IOPS of a storage system."""

    title_text = "Correct the speed of {san}"
    cmdlet = "# This only corrects what the lab knows about {san}."

    bytes_per_second: float
    iops: float = 0.0
    """0: as it is."""

    def san_problems(self, cluster: Cluster, san: San) -> tuple[Problem, ...]:
        del cluster
        if not 1e6 <= self.bytes_per_second <= 1e12:
            return (Problem("speed", f"The bandwidth of {san.name} must be between 1 MB/s and 1,000 GB/s."),)
        if self.iops and not 10 <= self.iops <= 1e9:
            return (Problem("iops", f"The IOPS of {san.name} must be between 10 and 1,000,000,000."),)
        return ()


class CorrectVolumeSize(VolumeRequest, frozen=True, tag="correct-volume-size"):
    """Correct the capacity of a volume or a share, and its free space."""

    title_text = "Correct the capacity of {volume}"
    cmdlet = "# This only corrects what the lab knows about {volume}."
    needs_csv = False

    size_bytes: int
    free_bytes: int | None = None
    """None: as much is used as before, which stays unknown if it wasn't read."""

    def statements(self, cluster: Cluster) -> str:
        return Request.statements(self, cluster)

    def volume_problems(self, cluster: Cluster, volume: Volume) -> tuple[Problem, ...]:
        if cluster.pool.volume(volume.lun) is not None:
            text = f"Can't correct the capacity of {volume.name} because its footprint in the pool depends on it."
            return (Problem("in-pool", text, "Read the cluster again."),)
        if self.free_bytes is not None:
            return _space_problems(volume.name, self.size_bytes, self.free_bytes)
        least = max(GIB, volume.used_bytes)
        if not least <= self.size_bytes <= _MAX_VOLUME_BYTES:
            span = f"{format_bytes(least)} and {format_bytes(_MAX_VOLUME_BYTES)}"
            uses = f", because it uses {format_bytes(volume.used_bytes)}" if self.size_bytes < volume.used_bytes else ""
            return (Problem("size", f"The capacity of {volume.name} must be between {span}{uses}."),)
        return ()


class CorrectDriveSpace(JoinedRequest, frozen=True, tag="correct-drive-space"):
    """Correct the free space of a node's own drive, and its capacity."""

    cmdlet = "# This only corrects what the lab knows about {node}."

    node: NodeId
    drive: str
    """Its letter, such as `D:`, or the folder in which it's mounted."""
    free_bytes: int
    size_bytes: int | None = None
    """None: as it is, which may be unknown."""

    def title(self, cluster: Cluster) -> str:
        return f"Correct the space of {one_line(self.drive)[:100]} on {node_name(cluster, self.node)}"

    def outcome(self, cluster: Cluster) -> NodeDrive:
        """Return the drive as it will be."""
        root = as_root(self.drive)
        before = cluster.node_drives.get((self.node, root.lower()), NodeDrive(self.node, root))
        size_bytes = before.size_bytes if self.size_bytes is None else self.size_bytes
        return replace(before, size_bytes=size_bytes, free_bytes=self.free_bytes, is_entered=True)

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        if self.node not in cluster.nodes:
            return (Problem("no-such-node", f"{node_name(cluster, self.node)} wasn't found in this cluster."),)
        if len(self.drive) > _LONGEST_PATH or not as_root(self.drive):
            text = f"'{one_line(self.drive)[:100]}' isn't a drive of {node_name(cluster, self.node)}."
            return (Problem("drive", text, "Enter a letter such as D:, or the folder in which the drive is mounted."),)
        drive = self.outcome(cluster)
        return _space_problems(drive_title(cluster, drive), drive.size_bytes, self.free_bytes)


def _space_problems(name: str, size_bytes: int | None, free_bytes: int) -> tuple[Problem, ...]:
    if size_bytes is not None and not GIB <= size_bytes <= _MAX_VOLUME_BYTES:
        return (Problem("size", f"The capacity of {name} must be between 1 GB and {format_bytes(_MAX_VOLUME_BYTES)}."),)
    max_free_bytes = size_bytes or _MAX_VOLUME_BYTES
    if not 0 <= free_bytes <= max_free_bytes:
        return (Problem("free", f"The free space of {name} must be between 0 and {format_bytes(max_free_bytes)}."),)
    return ()


class SetOdx(SanRequest, frozen=True, tag="set-odx"):
    """Set whether a storage system writes zeros and copies files itself (Offloaded Data Transfer)."""

    cmdlet = "# This only sets what the lab knows about {san}."

    supported: bool

    def title(self, cluster: Cluster) -> str:
        return f"Turn {'on' if self.supported else 'off'} ODX of {san_name(cluster, self.san)}"

    def san_problems(self, cluster: Cluster, san: San) -> tuple[Problem, ...]:
        if self.supported and (why := why_no_odx(cluster.profile)):
            return (Problem("not-in-release", why, "Use a cluster of Windows Server 2012 R2 or later."),)
        if san.odx is self.supported:
            return (Problem("so-already", f"ODX of {san.name} is already {'on' if self.supported else 'off'}."),)
        return ()


class SetFileSystem(VolumeRequest, frozen=True, tag="set-file-system"):
    """Set the file system of a volume in the lab. Its files stay, which formatting a real one wouldn't allow."""

    cmdlet = "# This only sets what the lab knows about {volume}."
    needs_csv = False

    file_system: FileSystem

    def title(self, cluster: Cluster) -> str:
        return f"Set the file system of {self.names(cluster)['volume']} to {self.file_system.value}"

    def statements(self, cluster: Cluster) -> str:
        return Request.statements(self, cluster)

    def volume_problems(self, cluster: Cluster, volume: Volume) -> tuple[Problem, ...]:
        if volume.file_system is self.file_system:
            return (Problem("so-already", f"{volume.name} already has {self.file_system.value}."),)
        if self.file_system is not FileSystem.REFS:
            return ()
        if why := why_no_refs(cluster.profile):
            return (Problem("not-in-release", why, "Use a cluster of Windows Server 2012 R2 or later."),)
        if volume.share or cluster.pool.volume(volume.lun) is not None:
            return ()
        text = f"On a SAN, ReFS keeps {volume.name} in redirected access, which the lab doesn't simulate."
        return (warning("refs-on-san", text, "Microsoft recommends NTFS there."),)


class EnterCopyTime(JoinedRequest, frozen=True, tag="enter-copy-time"):
    """Enter how long an earlier copy took on a storage system or a pool, which narrows the times of its jobs."""

    title_text = "Enter the time of a copy on {san}"
    cmdlet = "# This only corrects what the lab knows about {san}."

    san: SanId
    size_bytes: int
    took_seconds: float

    @property
    def bytes_per_second(self) -> float:
        """Return the speed of that copy."""
        return self.size_bytes / self.took_seconds

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        if self.san not in cluster.sans:
            return (Problem("no-such-san", f"{san_name(cluster, self.san)} wasn't found in this cluster."),)
        return _time_problems("copy", self.size_bytes, self.took_seconds, max_gigabytes_per_second=100)


class EnterJobTime(VolumeRequest, frozen=True, tag="enter-job-time"):
    """Enter how long a job took to write to a volume, which narrows the times of the same kind of job there."""

    title_text = "Enter the time of a job on {volume}"
    cmdlet = "# This only corrects what the lab knows about {volume}."
    needs_csv = False

    job: StorageJob
    size_bytes: int
    took_seconds: float
    source: str = ""
    """The volume that a clone or a move has read."""

    def statements(self, cluster: Cluster) -> str:
        return Request.statements(self, cluster)

    def timed_job(self, volume: Volume) -> TimedJob:
        """Return what the lab keeps of it."""
        return TimedJob(StorageRoute(self.job, volume.name, self.source), self.size_bytes, self.took_seconds)

    def volume_problems(self, cluster: Cluster, volume: Volume) -> tuple[Problem, ...]:
        if not cluster.sources.is_recorded:
            return (Problem("made-up", "This lab isn't of a real cluster, so its own hardware decides its times."),)
        if bool(self.source) != (self.job in (StorageJob.CLONE, StorageJob.MOVE)):
            return (
                Problem("source", "A clone or a move needs the volume that it has read, and other jobs have none."),
            )
        # ReFS and ODX skip the zeros of a terabyte in seconds.
        return _time_problems("job", self.size_bytes, self.took_seconds, max_gigabytes_per_second=2_000)


def _time_problems(noun: str, size_bytes: int, seconds: float, *, max_gigabytes_per_second: int) -> tuple[Problem, ...]:
    if not GIB <= size_bytes <= _MAX_VOLUME_BYTES:
        text = f"The size of the {noun} must be between 1 GB and {format_bytes(_MAX_VOLUME_BYTES)}."
        return (Problem("size", text, "A smaller one mostly measures a cache."),)
    if not seconds >= 1.0:
        return (Problem("time", f"The time of the {noun} must be at least 1 s."),)
    if not 1e6 <= size_bytes / seconds <= max_gigabytes_per_second * 1e9:
        span = f"1 MB/s to {max_gigabytes_per_second:,} GB/s"
        text = f"That is {format_rate(size_bytes / seconds)}, and a {noun} runs at {span}."
        return (Problem("time", text, "Check the size and the time."),)
    return ()
