"""What a SAN that answers slowly does to starts, saves and copies. All figures are estimates.

A client with a limited number of outstanding operations completes that many per latency period (Little's law). Up to
`USUAL_LATENCY_SECONDS`, the platform's durations and the SAN's bandwidth already include the latency.
"""

from __future__ import annotations

from collections.abc import Iterable
from math import inf

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.storage import San, VirtualDisk
from hvgui.cluster.units import MIB

USUAL_LATENCY_SECONDS = 0.02
OUTSTANDING = 32
"""Operations that a guest or a copy has in progress at a time."""
COPIED_BYTES = MIB
"""The size of one operation of a copy or a save."""
HANDOVER_OPERATIONS = 4
"""The sequential operations with which a live migration flushes, closes and opens the disks during its blackout."""


def slow_san(cluster: Cluster, disks: Iterable[VirtualDisk]) -> San | None:
    """Return the slowest SAN with one of these disks, if it's slower than usual."""
    if all(san.latency_seconds <= USUAL_LATENCY_SECONDS for san in cluster.sans.values()):
        return None
    luns = (cluster.volumes[disk.volume].lun if disk.volume in cluster.volumes else disk.lun for disk in disks)
    sans = (cluster.sans[cluster.luns[lun].san] for lun in luns if lun in cluster.luns)
    slow = (san for san in sans if san.latency_seconds > USUAL_LATENCY_SECONDS)
    return max(slow, key=lambda san: san.latency_seconds, default=None)


def _extra_seconds(cluster: Cluster, disks: Iterable[VirtualDisk]) -> float:
    san = slow_san(cluster, disks)
    return 0.0 if san is None else san.latency_seconds - USUAL_LATENCY_SECONDS


def most_bytes_per_second(cluster: Cluster, disks: Iterable[VirtualDisk]) -> float:
    """Return how fast one file can be read or written where these disks are, whatever the bandwidth."""
    san = slow_san(cluster, disks)
    return inf if san is None else OUTSTANDING * COPIED_BYTES / san.latency_seconds


def guest_slowdown(cluster: Cluster, disks: Iterable[VirtualDisk]) -> float:
    """Return how many times longer a guest with these disks takes to start or to shut down."""
    return 1.0 + cluster.profile.failures.boot_iops * _extra_seconds(cluster, disks) / OUTSTANDING


def handover_delay_seconds(cluster: Cluster, disks: Iterable[VirtualDisk]) -> float:
    """Return how much longer the blackout of a live migration lasts."""
    return HANDOVER_OPERATIONS * _extra_seconds(cluster, disks)
