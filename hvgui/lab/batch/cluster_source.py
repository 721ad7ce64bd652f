"""Finds the cluster that a person names: a lab at its end, an inventory, or a sample."""

from pathlib import Path

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.engine.state.world import World
from hvgui.exchange.building.sample_catalog import advice_on_unknown_sample, sample_named
from hvgui.exchange.files.file_status import path_exists
from hvgui.exchange.recognition import FileKind, kind_of
from hvgui.lab.file.opening import last_saved_world
from hvgui.lab.importing.inventory import import_inventory
from hvgui.lab.importing.samples import load_sample
from hvgui.lab.messages.errors import LabError

LAB_SUFFIX = ".hvlab"


class LoadedCluster(msgspec.Struct, frozen=True):
    """A cluster, and the time on its lab's clock."""

    cluster: Cluster
    time_ns: int = 0
    world: World | None = None
    """The simulation, if it comes from a lab."""


def load_cluster(named: str) -> LoadedCluster:
    """Return the cluster with this name or from this file. A lab isn't changed.

    Raises LabError or InventoryError.
    """
    path = Path(named)
    if sample_named(named) and not path.is_file():
        return LoadedCluster(Cluster(load_sample(named).record))
    if kind_of(path) is FileKind.LAB:
        world = last_saved_world(path)
        return LoadedCluster(world.cluster, world.now_ns, world)
    if not path_exists(path) or not path.is_file():
        raise LabError(f"There is no file or sample named '{named}'. {advice_on_unknown_sample(named)}")
    return LoadedCluster(Cluster(import_inventory(path).record))
