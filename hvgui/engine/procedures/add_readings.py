"""Adds readings of the real cluster (its use at earlier dates) to those that the lab has."""

from typing import TYPE_CHECKING

from hvgui.cluster.values.names import plural
from hvgui.engine.state.agenda import handles
from hvgui.requests.add_readings import AddReadings

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(AddReadings)
def add_readings(world: World, request: AddReadings) -> None:
    """Merge the readings with those of the lab. A lab without any gets its own from the request as well."""
    known = world.cluster.readings
    world.cluster.put(known.plus(request.readings) if known.by_date else request.readings)
    count = len(world.cluster.readings.by_date)
    world.log_event(
        "readings-added", f"The lab now has {count:,} {plural(count, 'reading', 'readings')} of its cluster"
    )
