"""What is known of a followed cluster. A reading updates what it has read, and nothing else."""

from __future__ import annotations

import msgspec
from msgspec.structs import replace

from hvgui.exchange.inventory.merging.merge import merged_inventory
from hvgui.exchange.recording.live_readings import FullReading, LightReading
from hvgui.real_cluster.following.completing import completed


class KnownCluster(msgspec.Struct, frozen=True, eq=False):
    """All readings so far as two that stand on their own. These are what is imported and recorded."""

    configuration: FullReading | None = None
    states: LightReading | None = None
    vm_readings: tuple[FullReading, ...] = ()
    """Those of single VMs that are newer than the last reading of everything."""


def merged(known: KnownCluster, reading: FullReading | LightReading) -> KnownCluster:
    """Return what is known after a light reading, or one of a VM, a node or everything. Raises InventoryError."""
    if isinstance(reading, LightReading):
        return replace(known, states=completed(reading, known.states))
    if known.configuration is None:
        return replace(known, configuration=replace(reading, extent=None))
    existing_vms: set[str] = set()
    if known.states is not None:
        existing_vms = {vm.id for vm in known.states.vms}
    # A long reading may have passed a VM before a step changed it.
    newer = tuple(of_vms for of_vms in known.vm_readings if of_vms.time_ms > reading.time_ms)
    inventory = known.configuration.inventory
    for part in (reading, *newer):
        inventory = merged_inventory(inventory, part.inventory, part.extent, existing_vms)
    vm_readings = known.vm_readings
    if reading.extent is None:
        vm_readings = newer
    elif reading.extent.vms:
        vm_readings += (reading,)
    # The parts of a reading share its beginning, and a recording needs each result after the one before.
    time_ms = max(reading.time_ms, known.configuration.time_ms + 1)
    configuration = replace(reading, time_ms=time_ms, inventory=inventory, extent=None)
    return replace(known, configuration=configuration, vm_readings=vm_readings)
