"""Sets of VMs that the cluster starts one after the other (`ClusterGroupSet`)."""

from __future__ import annotations

import enum

import msgspec
from msgspec.structs import replace

from hvgui.cluster.ids import VmId


class StartupSetting(enum.Enum):
    """When the next sets can start."""

    DELAY = "delay"
    """Its VMs are starting."""
    ONLINE = "online"
    """They run."""


class GroupSet(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A set of VMs. Within it, VMs start by priority."""

    name: str
    vms: tuple[VmId, ...]
    after: tuple[str, ...] = ()
    """Sets that start before it."""
    startup: StartupSetting = StartupSetting.DELAY
    startup_count: int = 0
    """How many of its VMs have to reach that state. 0: all."""
    startup_delay_seconds: float = 20.0
    """How long the next sets wait after that."""
    is_global: bool = False
    """It starts before all sets that aren't global."""


class GroupSets(msgspec.Struct, frozen=True, omit_defaults=True):
    """All group sets of a cluster."""

    sets: tuple[GroupSet, ...] = ()

    def named(self, name: str) -> GroupSet | None:
        """Return the set of that name; None: there is none."""
        return next((one for one in self.sets if one.name.casefold() == name.casefold()), None)

    def without(self, vm: VmId) -> GroupSets:
        """Return the sets after a VM was deleted."""
        return GroupSets(tuple(replace(one, vms=tuple(other for other in one.vms if other != vm)) for one in self.sets))

    def before(self, vm: VmId) -> tuple[GroupSet, ...]:
        """Return the sets that start before a VM."""
        own = next((one for one in self.sets if vm in one.vms), None)
        return () if own is None else self.before_set(own)

    def before_set(self, own: GroupSet) -> tuple[GroupSet, ...]:
        """Return the sets that start before a set: those that it names, and the global ones."""
        named = {name.casefold() for name in own.after}
        return tuple(one for one in self.sets if one.name.casefold() in named or (one.is_global and not own.is_global))
