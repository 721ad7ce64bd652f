"""Compute resiliency: how long VMs may stay with a node that has fallen silent, and when such a node is quarantined.

From 2016 on a node that loses communication with the others is first *isolated*. Its VMs start elsewhere only when
`default_period_seconds` have passed, after a power loss too, because the others can't tell the two apart. A node that
loses communication too often within an hour is quarantined: it can't join for a while. Names and defaults are those of
`Get-Cluster`.
"""

from __future__ import annotations

import enum
from typing import TYPE_CHECKING

import msgspec

from hvgui.cluster.profiles import Profile
from hvgui.cluster.units import nanoseconds

if TYPE_CHECKING:
    from hvgui.cluster.cluster import Cluster
    from hvgui.cluster.machines import VirtualMachine


class ResiliencyLevel(enum.Enum):
    """When a silent node is isolated rather than considered down."""

    SPECIAL_HEARTBEAT = "isolate on special heartbeat"
    """Only if the cause is known: its Cluster service has crashed, or some nodes still communicate with it.

    A node that none of the others can reach is considered down.
    """
    ALWAYS = "always isolate"


_LEVEL_NUMBERS = {ResiliencyLevel.SPECIAL_HEARTBEAT: 1, ResiliencyLevel.ALWAYS: 2}


class ResiliencySettings(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """`ResiliencyLevel`, `ResiliencyDefaultPeriod`, `QuarantineThreshold` and `QuarantineDuration` of the cluster."""

    level: ResiliencyLevel = ResiliencyLevel.ALWAYS
    default_period_seconds: float = 240.0
    """0: VMs start elsewhere as soon as the heartbeats have run out."""
    quarantine_threshold: int = 3
    """A node is quarantined once the others have lost it this many times within an hour, isolated or not."""
    quarantine_seconds: float = 7200.0

    @property
    def level_number(self) -> int:
        """Return the level as its number in PowerShell."""
        return _LEVEL_NUMBERS[self.level]


UNTIL_CLEARED_SECONDS = float(0xFFFF_FFFF)
"""A quarantine of this length doesn't end by itself."""


def ends_by_itself(quarantined_until_ns: int) -> bool:
    """Return whether a quarantine has an end, rather than lasting until it is cleared."""
    return quarantined_until_ns < nanoseconds(UNTIL_CLEARED_SECONDS)


HOUR_SECONDS = 3600.0
"""Within this time the failures of a node are counted."""


def isolation_seconds(
    profile: Profile, settings: ResiliencySettings, own_seconds: float = 0.0, *, cause_is_known: bool = False
) -> float:
    """Return how long a VM stays with a silent node before it starts elsewhere; 0: not at all.

    `own_seconds` is the VM's own period (`ResiliencyPeriod`); 0: the cluster's.
    """
    if not profile.failures.isolates or not (cause_is_known or settings.level is ResiliencyLevel.ALWAYS):
        return 0.0
    return own_seconds or settings.default_period_seconds


def isolation_end_ns(profile: Profile, since_ns: int, seconds: float) -> int:
    """Return when VMs restart elsewhere if they stay for `seconds` on a node that was isolated at `since_ns`."""
    return since_ns + (nanoseconds(seconds + profile.failures.regroup_seconds) if seconds else 0)


def stays_until_ns(cluster: Cluster, vm: VirtualMachine) -> int | None:
    """Return until when a VM stays with its isolated node; None: its node isn't isolated."""
    since_ns = cluster.nodes[vm.owner].isolated_since_ns
    if since_ns is None:
        return None
    # The level was already applied when the node was isolated.
    seconds = isolation_seconds(cluster.profile, cluster.resiliency, vm.resiliency_seconds, cause_is_known=True)
    return isolation_end_ns(cluster.profile, since_ns, seconds)
