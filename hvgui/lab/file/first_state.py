"""Takes from a lab's first state what its cluster lacks: a reading, and the cluster as it was read."""

from pathlib import Path

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_readings import ClusterAsRead, Readings
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import World
from hvgui.exchange.inventory.comparing.summary import readings_of_first_state
from hvgui.lab.file.reading import open_for_reading
from hvgui.lab.file.schema import compress_state, decompress_state
from hvgui.lab.messages.errors import LabError


def readings_of_lab(stored: Readings, path: Path) -> Readings:
    """Return the readings of the lab in a file, given those that its cluster has. Raises LabError."""
    if stored.own is not None:
        return stored
    return readings_of_first_state(_first_state(path).cluster.record()).plus(stored)


def migrate_import(cluster: Cluster, path: Path) -> None:
    """Give an imported cluster its reading, which hvgui stores since 0.4, and itself as it was read, since 0.5."""
    readings = cluster.readings
    is_imported = cluster.collected or (readings.own and cluster.sources.is_recorded)
    if not is_imported or readings.as_read.packed:
        return
    try:
        first = _first_state(path)
    except LabError:
        return  # The lab works without them, and the findings that were stored with a reading still count.
    if readings.own is None:
        readings = readings_of_first_state(first.cluster.record()).plus(readings)
    # A program can save a lab at any moment, which is then its first state.
    if first.now_ns == 0:
        as_read = ClusterAsRead(compress_state(saved_world.snapshot(first)), is_first_state=True)
        readings = replace(readings, as_read=as_read)
    cluster.put(readings)


def _first_state(path: Path) -> World:
    with open_for_reading(path) as connection:
        row = connection.execute("SELECT size_bytes, world FROM checkpoint ORDER BY number LIMIT 1").fetchone()
        if row is None:
            raise LabError("it doesn't contain a saved cluster state.")
        size_bytes, packed = row
        return saved_world.restore(decompress_state(packed, int(size_bytes)))
