"""The devices that the bytes of jobs cross, and how busy each is in one second."""

import enum
from typing import NamedTuple

from hvgui.cluster.values.ids import NodeId


class DeviceKind(enum.Enum):
    """What a device is."""

    SAN = enum.auto()
    """A SAN or a pool."""
    DRIVE = enum.auto()
    PATH = enum.auto()
    LINK = enum.auto()

    @property
    def is_storage(self) -> bool:
        """Whether files are kept there. The other kinds are on the way to them."""
        return self in (DeviceKind.SAN, DeviceKind.DRIVE)


class Device(NamedTuple):
    """A SAN, a node's own drive, a node's path to a SAN, or a node's link to a network."""

    kind: DeviceKind
    node: NodeId | None = None
    number: int = 0
    """The ID of the SAN or of the network."""
    root: str = ""
    """The root of a drive, in lowercase. Empty: one that wasn't read."""


class DeviceLoad(NamedTuple):
    """How busy a device is. Of a link, which sends and receives at once, the busier direction counts."""

    max_bytes_per_second: float
    """Infinite for a path without a speed of its own, which only has that of its SAN."""
    transfer_bytes_per_second: float
    """The traffic of all transfers, which is without the guests' direct access."""
    busy_share: float
    """With the guests, 0..1."""
    is_full: bool


class TaskRoute(NamedTuple):
    """The devices of a task that writes a file, in the order in which its bytes travel."""

    devices: tuple[Device, ...]
    bytes_per_second: float

    @property
    def source(self) -> Device | None:
        """The storage that is read. None: the task writes zeros or memory, or reads a file outside the cluster."""
        first = self.devices[0]
        return first if first.kind.is_storage and len(self.devices) > 1 else None

    @property
    def destination(self) -> Device:
        """The storage that is written."""
        return self.devices[-1]
