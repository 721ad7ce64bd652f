"""Requests that extend a volume or a LUN while it's in use, on a SAN or in a pool.

The steps for a pool are those of Microsoft's "Extending volumes in Storage Spaces Direct".
"""

import math
from collections.abc import Iterable, Iterator
from typing import ClassVar

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Lun, Volume, VolumeState
from hvgui.cluster.records.storage_pool import PoolVolume, StoragePool, lun_name_of
from hvgui.cluster.rules.effects import Effect, RequestAction
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.pool_capacity import capacity, unallocated_bytes
from hvgui.cluster.rules.storage.pool_health import present_outage
from hvgui.cluster.rules.storage.thin_volumes import promised_bytes
from hvgui.cluster.rules.storage.volume_space import StoragePlace, place_size, rating_of_share
from hvgui.cluster.values.ids import LunId
from hvgui.cluster.values.units import GIB, format_bytes, format_compared_bytes, format_percent
from hvgui.requests.core.needs import Facts
from hvgui.requests.core.powershell import cim_session, comment, get, is_2012, quoted, steps, whole_megabytes
from hvgui.requests.core.problems import (
    Problem,
    blockers,
    lun_name,
    san_name,
    volume_name,
    warning,
)
from hvgui.requests.core.request import node_names
from hvgui.requests.storage.pool import (
    MAX_ADVISED_BYTES,
    large_volume_warning,
    overcommitted_pool_warning,
    unknown_pool_space_warning,
    uses_reserve,
)
from hvgui.requests.storage.sans import LunRequest
from hvgui.requests.storage.shared_volumes import MAX_LUN_BYTES, VolumeRequest, upgrade_warnings

MIN_STEP_BYTES = GIB


class LunExtension:
    """The extension of a LUN and its volume by some bytes: the new records, its problems and its PowerShell."""

    def __init__(self, cluster: Cluster, lun: LunId, more_bytes: int) -> None:
        self.cluster = cluster
        self.lun = cluster.luns[lun]
        self.more_bytes = more_bytes
        self.volume = next((volume for volume in cluster.volumes.values() if volume.lun == lun), None)
        self.in_pool = cluster.pool.volume(lun)
        extended = self.volume or self.lun
        self.name = extended.name
        self.old_bytes = extended.size_bytes

    @property
    def new_bytes(self) -> int:
        """Return the LUN's size afterward."""
        return self.old_bytes + self.more_bytes

    @property
    def is_old_size_assumed(self) -> bool:
        """Return whether any new size may be larger than the real one."""
        return self.volume is not None and not source_of(self.cluster, Input.VOLUME_SIZE, self.volume).is_known

    @property
    def is_pool_space_known(self) -> bool:
        """Return whether the LUN is in a pool, and what it takes and leaves of that rests on no guess."""
        return self.in_pool is not None and not self.cluster.pool.assumed and not self.is_old_size_assumed

    @property
    def footprint_bytes(self) -> int:
        """Return how much more of the pool it takes: at once, or as it fills if it's thin."""
        return round(max(0, self.more_bytes) * self._copies)

    @property
    def _copies(self) -> float:
        # A volume keeps the layout that it was created with, whatever a new one would get today.
        size_bytes = max(1, self.lun.size_bytes)
        if self.in_pool is None:
            return 1.0
        return max(1.0, self.in_pool.full_bytes(size_bytes) / size_bytes)

    def largest_bytes(self, *, with_reserve: bool = False) -> int:
        """Return the largest size that the pool has room for. `with_reserve`: it may use up the reserve."""
        pool = self.cluster.pool
        raw_bytes = unallocated_bytes(pool)
        if not with_reserve:
            raw_bytes = min(raw_bytes, capacity(pool).free_bytes)
        if self.in_pool is not None and self.in_pool.is_thin:
            raw_bytes -= promised_bytes(self.cluster)
        return self.old_bytes + math.floor(max(0, raw_bytes) / self._copies)

    def records(self) -> Iterator[Lun | Volume | StoragePool]:
        """Return the records that change."""
        yield replace(self.lun, size_bytes=self.lun.size_bytes + self.more_bytes)
        if self.volume is not None:
            yield replace(self.volume, size_bytes=self.new_bytes)
        if self.in_pool is not None and not self.in_pool.is_thin:
            footprint_bytes = self.in_pool.footprint_bytes + self.footprint_bytes
            yield self.cluster.pool.with_volume(replace(self.in_pool, footprint_bytes=footprint_bytes))

    @property
    def place(self) -> StoragePlace:
        """The volume that grows, or else the LUN."""
        if self.volume is None:
            return StoragePlace(None, self.lun.id)
        return StoragePlace(self.volume.id)

    def cluster_afterward(self) -> Cluster:
        """Return a copy of the cluster with the records that change."""
        after = self.cluster.fork()
        for record in self.records():
            after.put(record)
        return after

    def problems(self) -> tuple[Problem, ...]:
        """Return the first blocker, or else all warnings."""
        problems = tuple(self._problems())
        return blockers(problems)[:1] or (*problems, *self._fullness_warnings(), *upgrade_warnings(self.cluster))

    def _fullness_warnings(self) -> Iterator[Problem]:
        if self.volume is None:
            return
        size = place_size(self.cluster_afterward(), StoragePlace(self.volume.id))
        if size is not None and rating_of_share(size.used_share).is_trouble:
            yield warning(
                "still-full", f"{self.name} would still be {format_percent(size.used_share)} full.", subject=self.name
            )

    def _problems(self) -> Iterator[Problem]:
        san = self.cluster.sans[self.lun.san]
        if not (self.lun.up and san.up) or (self.volume is not None and self.volume.state is VolumeState.OFFLINE):
            yield Problem("offline", f"Can't extend {self.name} because it is offline.", "Bring it back first.")
        elif self.more_bytes < MIN_STEP_BYTES and not self.is_old_size_assumed:
            text = f"{self.name} already has {format_bytes(self.old_bytes)}."
            yield Problem("size", text, "Enter a size that is at least 1 GB larger.")
        elif self.new_bytes > MAX_LUN_BYTES:
            text = f"{self.name} can't be larger than {format_bytes(MAX_LUN_BYTES)}."
            yield Problem("size", text, "Enter a smaller size.")
        elif self.volume is not None and self.is_old_size_assumed:
            yield self._assumed_size_problem(self.volume)
            yield from self._missing_drives()
        elif self.in_pool is not None:
            yield from self._missing_drives()
            yield from self._pool_problems(self.in_pool)

    def _assumed_size_problem(self, volume: Volume) -> Problem:
        size = format_bytes(self.new_bytes)
        least_bytes = volume.used_bytes + MIN_STEP_BYTES
        if self.new_bytes < least_bytes:
            return Problem("size", f"{size} is too small for {self.name}.", "Enter a larger size.")
        text = f"The size of {self.name} wasn't read, so it isn't known whether {size} is larger."
        san = san_name(self.cluster, self.lun.san)
        remedy = f"Check that, and the free space of {san}, in its management tool."
        return warning("san-space-unknown", text, remedy, subject=self.name)

    def _missing_drives(self) -> Iterator[Problem]:
        if self.in_pool is not None and (outage := present_outage(self.cluster)):
            lacking = node_names(self.cluster, sorted(outage.nodes.union(node for node, _ in outage.drives)))
            text = f"Can't extend {self.name} while drives of {lacking} are missing."
            yield Problem("drives-missing", text, "Bring them back, or replace them.")

    def _pool_problems(self, volume: PoolVolume) -> Iterator[Problem]:
        most_bytes = self.largest_bytes(with_reserve=True)
        if not self.is_pool_space_known:
            yield unknown_pool_space_warning(self.name)
        elif volume.is_thin:
            if self.new_bytes > most_bytes:
                yield overcommitted_pool_warning(self.name)
            elif self.new_bytes > (usable_bytes := self.largest_bytes()):
                yield uses_reserve(self.name, usable_bytes if usable_bytes > self.old_bytes else 0)
        elif self.new_bytes > most_bytes:
            needs, has = format_compared_bytes(self.footprint_bytes, unallocated_bytes(self.cluster.pool))
            text = f"Can't extend {self.name}: its copies need another {needs}, and the pool has {has} left."
            remedy = "Add drives first."
            if most_bytes - self.old_bytes >= MIN_STEP_BYTES:
                remedy = f"Enter less than {format_bytes(most_bytes)}, or add drives."
            yield Problem("no-room", text, remedy)
        elif self.new_bytes > (usable_bytes := self.largest_bytes()):
            yield uses_reserve(self.name, usable_bytes if usable_bytes > self.old_bytes else 0)
        if self.new_bytes > MAX_ADVISED_BYTES:
            yield large_volume_warning(self.name)

    @property
    def virtual_disk(self) -> str:
        """Return the LUN's name in the pool, which the name of its cluster disk has in parentheses."""
        inner = self.lun.name.partition("(")[2].removesuffix(")")
        return inner if lun_name_of(inner) == self.lun.name else self.name

    def statements(self) -> str:
        """Return the commands. A SAN's own tools extend its LUNs."""
        cluster = self.cluster
        size_bytes = self.lun.size_bytes + self.more_bytes
        if self.in_pool is not None:
            return self._pool_powershell(size_bytes)
        instruction = f"On {san_name(cluster, self.lun.san)}, extend {self.lun.name} to {format_bytes(size_bytes)}."
        if self.is_old_size_assumed:
            instruction += " Its size wasn't read: never make it smaller."
        on_san = comment(instruction)
        if self.volume is None or self.volume.share or not is_2012(cluster):
            return steps(on_san, comment("Where the disk is online, rescan and extend its volume in Disk Management."))
        session = "-CimSession $owner"
        return steps(
            on_san,
            f"$volume = {get('Get-ClusterSharedVolume', self.lun.name)}",
            '$owner = "$($volume.OwnerNode)"',
            "$path = @($volume.SharedVolumeInfo)[0].Partition.Name",
            f"Update-HostStorageCache {session}",
            f"$partition = Get-Partition {session} | Where-Object {{ $_.AccessPaths -contains $path }}",
            _fill_disk(session),
        )

    def _pool_powershell(self, size_bytes: int) -> str:
        size_bytes = whole_megabytes(size_bytes)
        session = cim_session(self.cluster)
        tier = f"Resize-StorageTier {session} -InputObject $_ -Size ([math]::Ceiling($_.Size * $factor / 1MB) * 1MB)"
        partitions = f"$disk | Get-Disk {session} | Get-Partition {session}"
        return steps(
            f"$disk = Get-VirtualDisk {session} | Where-Object {{ $_.FriendlyName -eq {quoted(self.virtual_disk)} }}",
            f"$tiers = @($disk | Get-StorageTier {session})",
            # Resize-VirtualDisk would also shrink a disk that has grown since the lab was made.
            f"$factor = {size_bytes} / $disk.Size",
            f"if ($factor -gt 1) {{ $tiers | ForEach-Object {{ {tier} }} }}",
            f"if ($factor -gt 1 -and $tiers.Count -eq 0) {{ $disk | Resize-VirtualDisk {session} -Size {size_bytes} }}",
            f"$partition = {partitions} | Where-Object {{ $_.Type -eq 'Basic' }}",
            _fill_disk(session),
        )


def _fill_disk(session: str) -> str:
    return f"$partition | Resize-Partition {session} -Size ($partition | Get-PartitionSupportedSize {session}).SizeMax"


class ExtendVolume(VolumeRequest, frozen=True, tag="extend-volume"):
    """Extend a volume and the LUN below it, on a SAN or in the pool."""

    facts: ClassVar[Facts] = {Topic.VOLUME_STATES: ()}
    needs_csv = False

    size_bytes: int
    """The volume's size afterward."""

    def title(self, cluster: Cluster) -> str:
        return f"Extend {volume_name(cluster, self.volume)} to {format_bytes(self.size_bytes)}"

    def extension(self, cluster: Cluster) -> LunExtension:
        """Return the extension of the volume's LUN. The volume must exist."""
        volume = cluster.volumes[self.volume]
        return LunExtension(cluster, volume.lun, self.size_bytes - volume.size_bytes)

    def volume_problems(self, cluster: Cluster, volume: Volume) -> tuple[Problem, ...]:
        del volume
        return self.extension(cluster).problems()

    def relieved_place(self, cluster: Cluster) -> StoragePlace | None:
        return self.extension(cluster).place if self.volume in cluster.volumes else None

    def effects(self, cluster: Cluster) -> Iterable[Effect]:
        if self.volume in cluster.volumes:
            yield Effect(RequestAction.EXTEND_LUN, luns=(cluster.volumes[self.volume].lun,))

    def statements(self, cluster: Cluster) -> str:
        if self.volume not in cluster.volumes:
            return comment(f"There is no {volume_name(cluster, self.volume)}.")
        return self.extension(cluster).statements()


class ExtendLun(LunRequest, frozen=True, tag="extend-lun"):
    """Extend a LUN and the volume on it. A guest sees more unallocated space on a pass-through disk."""

    needs_cluster = True

    size_bytes: int
    """The LUN's size afterward."""

    def title(self, cluster: Cluster) -> str:
        return f"Extend {lun_name(cluster, self.lun)} to {format_bytes(self.size_bytes)}"

    def extension(self, cluster: Cluster) -> LunExtension:
        """Return the extension of the LUN, which must exist."""
        return LunExtension(cluster, self.lun, self.size_bytes - cluster.luns[self.lun].size_bytes)

    def lun_problems(self, cluster: Cluster, lun: Lun) -> tuple[Problem, ...]:
        del lun
        return self.extension(cluster).problems()

    def relieved_place(self, cluster: Cluster) -> StoragePlace | None:
        return self.extension(cluster).place if self.lun in cluster.luns else None

    def effects(self, cluster: Cluster) -> Iterable[Effect]:
        if self.lun in cluster.luns:
            yield Effect(RequestAction.EXTEND_LUN, luns=(self.lun,))

    def statements(self, cluster: Cluster) -> str:
        if self.lun not in cluster.luns:
            return comment(f"There is no {lun_name(cluster, self.lun)}.")
        return self.extension(cluster).statements()
