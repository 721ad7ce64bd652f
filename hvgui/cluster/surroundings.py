"""What is around a cluster: the physical switch, the domain controller and clients.

They aren't simulated. They are shown on the network map, and a lab that names its switch also reports how that switch
learns where a VM is.
"""

from __future__ import annotations

import enum

import msgspec

from hvgui.cluster.ids import NetworkId


class MachineRole(enum.Enum):
    """The purpose of a computer outside the cluster."""

    DOMAIN_CONTROLLER = "domain controller"
    CLIENT = "client"


class OutsideMachine(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A computer that is connected to one of the cluster's networks and isn't a member."""

    name: str
    role: MachineRole
    network: NetworkId
    address: str = ""


class LabSurroundings(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The physical switch and the computers outside the cluster. Empty if they are unknown."""

    switch: str = ""
    """The physical switch that connects everything. With a name, its table of addresses can be seen."""
    machines: tuple[OutsideMachine, ...] = ()
