"""The memory of a guest: its settings, and how fast its pages change."""

from __future__ import annotations

import enum

import msgspec


class WritePattern(enum.Enum):
    """Whether a guest writes to the pages of a region in order or randomly."""

    CYCLIC = "cyclic"
    RANDOM = "random"


class MemoryRegion(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A part of a guest's memory with its own write rate, such as a small working set that changes all the time.

    Regions are laid out consecutively from address 0. The memory after them is never written.
    """

    name: str
    size_bytes: int
    write_bytes_per_second: float = 0.0
    """Bytes written per second while the guest gets all the processor time of its usual (mean) load."""
    pattern: WritePattern = WritePattern.RANDOM
    zero_share: float = 0.0
    """Share of the region's pages that hold only zeros until they are written (0..1): nearly free to send."""


class MemorySettings(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The memory settings of a VM. If `dynamic` is off, only `startup_bytes` counts."""

    startup_bytes: int
    minimum_bytes: int = 0
    """0: as startup (2008 R2 SP1 has no minimum of its own in its dialog)."""
    maximum_bytes: int = 0
    """0: as startup."""
    dynamic: bool = False
    buffer_percent: int = 20
    """The extra memory that the guest should have beyond its demand, as a percentage of the demand (5..2000)."""
    weight: int = 5000
    """The priority when the host is short of memory (0..10,000). VMs with lower weights release memory first."""

    @property
    def least_bytes(self) -> int:
        """Return the least memory that the VM has while it is running."""
        return (self.minimum_bytes or self.startup_bytes) if self.dynamic else self.startup_bytes

    @property
    def most_bytes(self) -> int:
        """Return the most memory that the VM can have."""
        return (self.maximum_bytes or self.startup_bytes) if self.dynamic else self.startup_bytes


class GuestMemory(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The memory settings of a VM and its regions. Memory without a region doesn't change."""

    settings: MemorySettings
    regions: tuple[MemoryRegion, ...] = ()
    cold_zero_share: float = 0.0
    """Share of zero pages in the memory that no region covers: a freshly booted guest has 0.8 and more."""
