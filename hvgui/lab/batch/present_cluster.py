"""Finds the cluster that a person names: a lab at its end, an inventory, or a sample."""

from __future__ import annotations

from pathlib import Path

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.exchange.inventory import read_inventory
from hvgui.exchange.samples import sample, sample_names
from hvgui.lab.file.resumption import world_as_left
from hvgui.lab.messages.errors import LabError

LAB_SUFFIX = ".hvlab"


class Present(msgspec.Struct, frozen=True):
    """A cluster, and the time on its lab's clock."""

    cluster: Cluster
    time_ns: int = 0


def present_cluster(named: str) -> Present:
    """Return the cluster with this name or from this file. A lab isn't changed.

    Raises LabError or InventoryError.
    """
    path = Path(named)
    if named in sample_names() and not path.is_file():
        return Present(Cluster(sample(named)))
    if path.suffix.lower() == LAB_SUFFIX:
        world = world_as_left(path)
        return Present(world.cluster, world.now_ns)
    if not path.is_file():
        raise LabError(f"There is no file or sample named '{named}'. Available samples: {', '.join(sample_names())}.")
    return Present(Cluster(read_inventory(path).record))
