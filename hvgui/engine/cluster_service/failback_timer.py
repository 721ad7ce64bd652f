"""The timer for failback. `automation.failback` handles it, because moving VMs belongs to a higher layer."""

from typing import TYPE_CHECKING

from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.state.agenda import AgendaEntry, Class

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


class FailbackDue(AgendaEntry, frozen=True, gc=False, tag="failback"):
    """Time to check for failback. Only the latest planned check counts."""

    asked_ns: int

    def counts(self, world: World) -> bool:
        return world.failback_ns == self.asked_ns


def check_failback_now(world: World) -> None:
    """Check for failback at the end of this moment."""
    check_failback_in(world, 0.0)


def check_failback_in(world: World, seconds: float) -> None:
    """Check for failback later. This replaces an earlier planned check."""
    world.failback_ns = world.now_ns
    world.agenda.add(world.now_ns + nanoseconds(seconds), Class.SETTLED, FailbackDue(world.now_ns))
