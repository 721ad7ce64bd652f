"""A world with all shortcuts. `new_world` and `restore` return one, unless they are told not to."""

from typing import Any, Self

from msgspec.structs import asdict

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.engine.shortcuts import lasting_refusals
from hvgui.engine.shortcuts.disk_growth import QuietGrowth
from hvgui.engine.shortcuts.lazy_processor_shares import FastGuests
from hvgui.engine.shortcuts.load_samples import SamplesAhead
from hvgui.engine.shortcuts.memory_forecast import FastMemory
from hvgui.engine.shortcuts.storage_layout import FastLayoutReader
from hvgui.engine.state.in_progress import RefusedMoves
from hvgui.engine.state.world import World
lazy from hvgui.requests.failover_rules.rooms import Rooms


class FastWorld(World, kw_only=True, eq=False):
    """A `World` whose tables keep caches. To the rules it's a world like any other."""

    guests: FastGuests
    memory: FastMemory
    layouts: FastLayoutReader
    samples_ahead: SamplesAhead | None = None
    growth_ahead: QuietGrowth | None = None

    def fork(self, seed: int | None = None) -> Self:
        # Otherwise each copy would drop the curves by itself, and they would share none.
        self.guests.demands.drop_if_stale(self.cluster)
        return super().fork(seed)

    def expect_many_copies(self) -> None:
        self.guests.demands.keep_for_copies(self.random_key)

    def new_rooms(self) -> Rooms:
        return Rooms(self.cluster)

    def refused_moves(self, vm: VirtualMachine, /) -> RefusedMoves:
        return lasting_refusals.refused_moves(self.cluster, vm)

    def drop_caches(self) -> None:
        self.guests.drop_caches()
        self.memory.forecast = self.samples_ahead = None


def with_shortcuts(world: World) -> FastWorld:
    """Return a fast world that takes the place of a plain one."""
    guests = FastGuests(world.guests)
    memory = FastMemory.taking_over(world.memory)
    parts: dict[str, Any] = asdict(world) | {"guests": guests, "memory": memory, "layouts": FastLayoutReader()}
    return FastWorld(**parts)
