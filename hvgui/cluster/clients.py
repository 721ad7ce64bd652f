"""The clients of a VM, which notice when it is unavailable."""

from __future__ import annotations

import msgspec


class VideoStream(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A video that a client plays from the VM. It stalls when its buffer is empty."""

    bytes_per_second: float = 750_000.0
    """What the player consumes (6 Mbit/s by default)."""
    buffer_seconds: float = 2.0
    """How much of the video the player buffers, in seconds."""


class Clients(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The TCP connections to a VM, and an optional video stream."""

    connections: int = 0
    guest_cluster: bool = False
    """Whether it is a member of a guest cluster, whose heartbeat times out long before TCP does."""
    video: VideoStream | None = None
