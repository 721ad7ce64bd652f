"""The contents of a virtual disk as its guest has written them: partition table, partitions, drive letters and mount
folders.

The contents travel with the disk. If it is removed from a running VM and attached again, the guest finds its
partitions, restores their drive letters, and doesn't treat the disk as foreign.
"""

from __future__ import annotations

import enum

import msgspec

from hvgui.cluster.units import GIB, MIB, TIB

LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
"""The drive letters for volumes. A and B are only used on request, and Disk Management offers them last."""
MBR_MOST_BYTES = 2 * TIB
"""An MBR names sectors with 32 bits: 2^32 x 512 bytes."""
MBR_MOST_PARTITIONS = 4
GPT_MOST_PARTITIONS = 128
GPT_RESERVED_BYTES = 128 * MIB
"""The Microsoft Reserved partition that Windows makes on a GPT disk above 16 GiB (32 MiB on a smaller one)."""
METADATA_BYTES = 64 * MIB
"""Roughly what a quick NTFS format writes: its file table and log."""
LEAST_VOLUME_BYTES = 8 * MIB


class PartitionStyle(enum.Enum):
    """The type of a partition table."""

    MBR = "MBR"
    GPT = "GPT"


class Partition(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """One partition of a disk. A disk has them in the order of their positions."""

    size_bytes: int
    file_system: str = ""
    """`NTFS`, `FAT32` ...; empty: RAW, not formatted yet."""
    label: str = ""
    letter: str = ""
    """`E`, without the colon; empty: none."""
    mount_path: str = ""
    """An empty NTFS folder of another volume of the guest, such as `C:\\Data\\Logs`; empty: none."""
    used_bytes: int = 0
    boot: bool = False
    """Whether the guest runs from it. If so, it can't be deleted or lose its letter."""


class DiskContents(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The partition table and partitions of a disk. Without a style, the disk isn't initialized."""

    style: PartitionStyle | None = None
    partitions: tuple[Partition, ...] = ()
    online: bool = True
    """False: taken offline within the guest; its volumes are not there."""

    @property
    def is_usable(self) -> bool:
        """Return whether the guest can store files on the disk: it is online and has a formatted volume."""
        return self.online and any(part.file_system for part in self.partitions)

    def unallocated_bytes(self, size_bytes: int) -> int:
        """Return how much of the disk is free for another partition. 0 if it isn't initialized."""
        if self.style is None:
            return 0
        return max(0, self.most_bytes(size_bytes) - sum(one.size_bytes for one in self.partitions))

    def most_bytes(self, size_bytes: int) -> int:
        """Return how much partitions can use of a disk: all except the partition table. MBR disks are limited to 2
        TB."""
        if self.style is PartitionStyle.MBR:
            return min(size_bytes, MBR_MOST_BYTES) - MIB
        reserved = GPT_RESERVED_BYTES if size_bytes > 16 * GIB else 32 * MIB
        return max(0, size_bytes - reserved - MIB)


def metadata_bytes(volume_bytes: int) -> int:
    """Return what a quick format writes on a volume of this size."""
    return min(METADATA_BYTES, volume_bytes // 50)


def with_one_volume(size_bytes: int, letter: str) -> DiskContents:
    """Return a disk that is initialized and has one empty NTFS volume. It gets GPT if it is too large for MBR."""
    empty = DiskContents(PartitionStyle.MBR if size_bytes <= MBR_MOST_BYTES else PartitionStyle.GPT)
    room = empty.most_bytes(size_bytes)
    return DiskContents(empty.style, (Partition(room, "NTFS", "New Volume", letter, used_bytes=metadata_bytes(room)),))


NEW_DISK = DiskContents()
"""A brand-new disk that isn't initialized."""
