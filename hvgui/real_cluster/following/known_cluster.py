"""Merges the readings of a followed cluster. Each one replaces what it has read, and leaves the rest as it was."""

import msgspec
from msgspec.structs import replace

from hvgui.exchange.inventory.merging.merge import merged_inventory
from hvgui.exchange.recording.live_readings import FullReading, LightReading
from hvgui.real_cluster.following.last_known_values import completed


class KnownCluster(msgspec.Struct, frozen=True, eq=False):
    """All readings so far, merged into one full and one light reading. These two are imported and recorded."""

    configuration: FullReading | None = None
    states: LightReading | None = None
    vm_readings: tuple[FullReading, ...] = ()
    """The readings of single VMs that are newer than the last reading of the whole cluster."""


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
    newer = tuple(vm_reading for vm_reading in known.vm_readings if vm_reading.time_ms > reading.time_ms)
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
