"""What is known of a followed cluster. A reading updates what it has read, and nothing else."""

from __future__ import annotations

import msgspec
from msgspec.structs import replace

from hvgui.exchange.inventory.merging.merge import merged_inventory
from hvgui.exchange.recording.readings import FullReading, LightReading
from hvgui.real_cluster.following.completing import completed


class KnownCluster(msgspec.Struct, frozen=True, eq=False):
    """All readings so far as two that stand on their own. These are what is imported and recorded."""

    configuration: FullReading | None = None
    states: LightReading | None = None


def merged(known: KnownCluster, reading: FullReading | LightReading) -> KnownCluster:
    """Return what is known after a light reading, or one of a VM, a node or everything. Raises InventoryError."""
    if isinstance(reading, LightReading):
        return replace(known, states=completed(reading, known.states))
    inventory = reading.inventory
    if known.configuration is not None:
        existing_vms: set[str] = set()
        if known.states is not None:
            existing_vms = {vm.id for vm in known.states.vms}
        inventory = merged_inventory(known.configuration.inventory, inventory, reading.extent, existing_vms)
    return replace(known, configuration=replace(reading, inventory=inventory, extent=None))
