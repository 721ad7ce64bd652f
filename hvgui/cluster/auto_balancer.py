"""The settings of VM load balancing, which a cluster of Windows Server 2016 or later does by itself."""

from __future__ import annotations

import enum

import msgspec

EVERY_SECONDS = 1800
"""How often the balancer runs, in addition to when a node joins."""


class BalancerMode(enum.Enum):
    """When the cluster balances by itself (`AutoBalancerMode`)."""

    OFF = "off"
    ON_JOIN = "when a node joins"
    ALWAYS = "always"


class BalancerLevel(enum.Enum):
    """How much load a node must have before VMs leave it (`AutoBalancerLevel`)."""

    LOW = "low"
    """Above 80 % of its memory or processors."""
    MEDIUM = "medium"
    """Above 70 %."""
    HIGH = "high"
    """More than 5 % above the average of all nodes."""


LIMITS = {BalancerLevel.LOW: 0.8, BalancerLevel.MEDIUM: 0.7}
ABOVE_AVERAGE = 0.05
"""The margin above the average at the highest level."""


class AutoBalancer(msgspec.Struct, frozen=True, omit_defaults=True):
    """The settings. They only have an effect on platforms with VM load balancing, and while hvgui's own load balancing
    is off."""

    mode: BalancerMode = BalancerMode.ALWAYS
    level: BalancerLevel = BalancerLevel.LOW
