"""Devices of a node that a VM uses: a whole one (Discrete Device Assignment), or a partition of a graphics
processor."""

from __future__ import annotations

import enum

import msgspec


class DeviceKind(enum.Enum):
    """Whether a VM has a whole device or a partition of a graphics processor."""

    ASSIGNED = "assigned device"
    """The VM has exclusive use of it, and can't be live migrated or saved."""
    PARTITION = "GPU partition"
    """From 2025 on the VM live-migrates with it."""


class HostDevice(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A device of its node that a VM uses."""

    kind: DeviceKind
    name: str
    """Its display name: `NVIDIA A2`."""
    is_gpu: bool = True
    """Whether it's a graphics processor, of which the VM needs one on every node."""


def first_level_of(kind: DeviceKind, *, is_clustered: bool) -> int:
    """Return the functional level from which VMs can have such a device: whole ones from 2016 on, but clustered VMs and
    partitions from 2025 on."""
    return 12 if is_clustered or kind is DeviceKind.PARTITION else 9
