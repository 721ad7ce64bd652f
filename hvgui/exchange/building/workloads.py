"""What is assumed about the memory, load and clients of unknown guests.

For the VMs of an inventory, the assumptions are based on what is known (size, memory demand, processor use, uptime).
The demand counts as memory in use, and a small part of it as the hot working set. Busier guests write faster. Memory
beyond the demand is cold, and a part of it is still zero.
"""

import msgspec

from hvgui.cluster.records.vm_settings import Clients, Load, LoadCurve, MemoryRegion, WritePattern
from hvgui.cluster.rules.knowledge.stand_ins import StandIns
from hvgui.cluster.values.units import PAGE_BYTES

CPU_NOISE = 0.15
_HOT_SHARE_OF_DEMAND = 0.05
_WARM_SHARE_OF_DEMAND = 0.45
_HOT_REWRITES_PER_SECOND = 0.15
_WARM_REWRITES_PER_SECOND = 0.003
"""How many times per second the whole region is rewritten in a guest with the following processor use."""
_CPU_OF_REWRITES = 0.1


class KnownGuest(msgspec.Struct, frozen=True):
    """What an inventory says about a guest. Unknown values are None."""

    memory_bytes: int
    demand_bytes: int | None = None
    cpu_share: float | None = None
    uptime_seconds: float | None = None
    running: bool = True

    @property
    def demand_share(self) -> float:
        """Return the demand as a share of the memory, or a typical value if it is unknown."""
        if not self.demand_bytes:
            return StandIns.demand_share
        return min(1.0, max(0.05, self.demand_bytes / self.memory_bytes))

    @property
    def usual_cpu(self) -> float:
        """Return the processor share assumed for the guest's load. Even idle guests get a small load."""
        if self.cpu_share is None:
            return StandIns.cpu_share
        return min(1.0, max(0.01, self.cpu_share))


def assumed_regions(guest: KnownGuest) -> tuple[MemoryRegion, ...]:
    """Return a hot working set and a warm heap, in whole pages. The remaining memory is cold."""
    demand = guest.memory_bytes * guest.demand_share
    write_factor = guest.usual_cpu / _CPU_OF_REWRITES
    return (
        _region("hot working set", demand * _HOT_SHARE_OF_DEMAND, _HOT_REWRITES_PER_SECOND * write_factor),
        _region("warm heap", demand * _WARM_SHARE_OF_DEMAND, _WARM_REWRITES_PER_SECOND * write_factor),
    )


def assumed_cold_zero_share(guest: KnownGuest) -> float:
    """Share of zero pages in the cold memory. A guest that has run for long has few."""
    still_zero = 0.5
    if guest.uptime_seconds is not None:
        # Uptime begins again with each live migration, so a short one doesn't prove a fresh guest.
        still_zero = 0.3
    used = guest.demand_share * (_HOT_SHARE_OF_DEMAND + _WARM_SHARE_OF_DEMAND)
    unused_share_of_cold = (1 - guest.demand_share) / (1 - used)
    return round(min(0.95, still_zero * unused_share_of_cold), 3)


def assumed_load(guest: KnownGuest) -> Load:
    """Return a constant load at the observed level, with some noise."""
    return Load(
        cpu=LoadCurve(level=guest.usual_cpu, noise=CPU_NOISE),
        memory=LoadCurve(level=guest.demand_share, noise=0.02),
    )


def assumed_clients(guest: KnownGuest) -> Clients:
    """Assume a few connections to each running guest, so that an overlong blackout is noticed."""
    return Clients(StandIns.client_connections if guest.running else 0)


def _region(name: str, size: float, rewrites_per_second: float) -> MemoryRegion:
    pages = max(0, int(size / PAGE_BYTES))
    return MemoryRegion(name, pages * PAGE_BYTES, pages * PAGE_BYTES * rewrites_per_second, WritePattern.RANDOM)
