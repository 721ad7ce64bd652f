"""The forecast of how an incident in progress continues if no further request is made."""

import msgspec

from hvgui.cluster.results.incident import StateSpan
from hvgui.cluster.values.ids import NodeId, VmId


class ForecastStates(msgspec.Struct, frozen=True):
    """The coming states of a VM or a node. If the last one ends, it's up afterward."""

    spans: tuple[StateSpan, ...]
    node: str = ""
    """Where a VM runs in the end. Empty: it stays down."""


class RecoveryForecast(msgspec.Struct, frozen=True):
    """How an incident continues. It omits VMs whose fate is open at its end, and nodes that stay up."""

    vms: dict[VmId, ForecastStates] = {}
    nodes: dict[NodeId, ForecastStates] = {}


NO_RECOVERY_FORECAST = RecoveryForecast()
