"""Reads further inventories of a lab's cluster, to add them to its readings."""

from collections.abc import Callable, Iterable
from pathlib import Path

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.past_readings import Readings
from hvgui.exchange.inventory.comparing.changes import why_no_reading
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.lab.importing.inventory import import_inventory
from hvgui.requests.add_readings import AddReadings


class FoundReadings(msgspec.Struct, frozen=True):
    """What some files add to a lab."""

    request: AddReadings | None
    """None: they add nothing."""
    added: int
    repeated: tuple[str, ...]
    """A sentence for each file whose reading the lab has already."""
    refused: tuple[str, ...]
    """A sentence for each file that can't be a reading."""


def read_more(
    lab: Readings, paths: Iterable[Path], on_file: Callable[[Path], object] = lambda _: None
) -> FoundReadings:
    """Read the files. `on_file` is called before each one, and may raise an error to cancel."""
    added = _without_readings(lab)
    repeated = []
    refused = []
    for path in paths:
        on_file(path)
        try:
            read = import_inventory(path).record.readings
        except InventoryError as error:
            refused.append(str(error))
            continue
        if why := why_no_reading(lab, read, path.name):
            refused.append(why)
        elif lab.has(read.by_date[0]) or added.has(read.by_date[0]):
            repeated.append(f"The lab already has the reading of {path.name} ({read.by_date[0].name}).")
        else:
            added = added.plus(read)
    request = request_to_add(lab, added) if added.by_date else None
    return FoundReadings(request, len(added.by_date), tuple(repeated), tuple(refused))


def readings_to_extend(cluster: Cluster | ClusterRecord) -> Readings:
    """Return a cluster's readings. If it has none, they still say which cluster further ones have to describe."""
    known = cluster.readings
    if known.by_date:
        return known
    return Readings((), cluster.collected, (), cluster.name, cluster.domain)


def request_to_add(lab: Readings, new: Readings) -> AddReadings:
    """Return the request that adds readings. It includes the lab's own one, which a sample hasn't stored yet."""
    own = (lab.own,) if lab.own else ()
    return AddReadings(replace(_without_readings(lab), by_date=own).plus(new))


def _without_readings(lab: Readings) -> Readings:
    return Readings(origin=lab.origin, cluster=lab.cluster, domain=lab.domain, about_nights=lab.about_nights)
