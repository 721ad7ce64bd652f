"""Heartbeat settings: how often nodes send heartbeats, and how many may be missed.

Every `delay`, each node sends a heartbeat to every other node over each network that allows cluster traffic. A node is
considered down after `threshold` missed heartbeats in a row. Defaults and ranges are Microsoft's (technet dd197562):
1000 ms and 5; 250 to 2000 ms on the same subnet, 250 to 4000 ms across subnets; 3 to 10. Later releases allow more
(`ranges_of`) and wait longer (`usual_heartbeat`).
"""

from __future__ import annotations

import enum
from math import floor, inf

import msgspec

from hvgui.cluster.portable_math import log1p, power
from hvgui.cluster.profiles import Profile


class Distance(enum.Enum):
    """The distance between two nodes, which determines the heartbeat settings that apply."""

    SAME_SUBNET = "same subnet"
    CROSS_SUBNET = "across subnets"
    CROSS_SITE = "across sites"
    """From 2016 on, where the cluster knows which site its nodes are in."""


class HeartbeatSettings(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The six heartbeat properties of a cluster (`SameSubnetDelay` and so on)."""

    same_subnet_delay_ms: int = 1000
    same_subnet_threshold: int = 5
    cross_subnet_delay_ms: int = 1000
    cross_subnet_threshold: int = 5
    cross_site_delay_ms: int = 1000
    cross_site_threshold: int = 20

    def delay_seconds(self, distance: Distance = Distance.SAME_SUBNET, *, cross_subnet: bool = False) -> float:
        """Return the time between two heartbeats. `cross_subnet` means the distance across subnets."""
        delays = {
            Distance.SAME_SUBNET: self.same_subnet_delay_ms,
            Distance.CROSS_SUBNET: self.cross_subnet_delay_ms,
            Distance.CROSS_SITE: self.cross_site_delay_ms,
        }
        return delays[Distance.CROSS_SUBNET if cross_subnet else distance] / 1000.0

    def threshold(self, distance: Distance = Distance.SAME_SUBNET, *, cross_subnet: bool = False) -> int:
        """Return how many heartbeats must be missed in a row before a node is considered down."""
        thresholds = {
            Distance.SAME_SUBNET: self.same_subnet_threshold,
            Distance.CROSS_SUBNET: self.cross_subnet_threshold,
            Distance.CROSS_SITE: self.cross_site_threshold,
        }
        return thresholds[Distance.CROSS_SUBNET if cross_subnet else distance]

    def detection_seconds(self, distance: Distance = Distance.SAME_SUBNET, *, cross_subnet: bool = False) -> float:
        """Return the shortest time between the last heartbeat of a node and its removal. It can take one delay
        longer."""
        asked = Distance.CROSS_SUBNET if cross_subnet else distance
        return self.delay_seconds(asked) * self.threshold(asked)


BY_RELEASE = HeartbeatSettings(0, 0, 0, 0)
"""The placeholder for a new cluster. `ClusterRecord` replaces it with the release's own values."""


def usual_heartbeat(profile: Profile) -> HeartbeatSettings:
    """Return the settings with which a new cluster of a release begins."""
    rules = profile.failures
    return HeartbeatSettings(
        same_subnet_threshold=rules.same_subnet_threshold, cross_subnet_threshold=rules.cross_subnet_threshold
    )


class HeartbeatRanges(msgspec.Struct, frozen=True):
    """The minimum and maximum values that a platform accepts for the heartbeat settings."""

    delay_ms: tuple[int, int] = (250, 2000)
    cross_delay_ms: tuple[int, int] = (250, 4000)
    threshold: tuple[int, int] = (3, 10)


def ranges_of(profile: Profile) -> HeartbeatRanges:
    """Return the valid ranges of a platform. Thresholds go up to 120 from 2012 R2 on (technet dn265972)."""
    return HeartbeatRanges(threshold=(3, 120)) if profile.features.drain else HeartbeatRanges()


def waiting_heartbeats(miss_share: float, threshold: int, luck: float) -> float:
    """Return after how many heartbeats this many are lost in a row by chance, if each is lost with the same
    probability.

    Runs that break off before count as failed tries: their number is geometric with p = q^k, and one lasts on average
    (1 - q^k) / (1 - q) - k q^k over the tries that fail, plus the heartbeat that came (Feller, "An Introduction to
    Probability Theory", XIII.7). `luck` in [0, 1) chooses the quantile. Infinite where nothing is lost.
    """
    if miss_share <= 0.0:
        return inf
    run = power(miss_share, threshold)
    if run >= 1.0:
        return float(threshold)
    if run <= 0.0:
        return inf
    tries = _geometric(run, luck)
    partial = sum(power(miss_share, length) * (1.0 - miss_share) * (length + 1) for length in range(threshold))
    return threshold + tries * partial / (1.0 - run)


def _geometric(share: float, luck: float) -> float:
    """Return a random number of failures before the first success."""
    return float(floor(log1p(-luck) / log1p(-share)))
