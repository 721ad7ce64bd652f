"""Reads scenarios for `hvgui rehearse`: TOML files with a cluster and timed requests.

The guide describes the format, under "Write a scenario". This module reads the top-level keys. `cluster` reads
the tables that describe the cluster and its platform, and `requests` the requests.
"""

import enum
from pathlib import Path

import msgspec

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.releases.profiles import Profile
from hvgui.cluster.values.units import nanoseconds
from hvgui.exchange.building.sample_catalog import advice_on_unknown_sample, sample_named
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.lab.importing.inventory import import_inventory
from hvgui.lab.importing.samples import load_sample
from hvgui.lab.scenarios.cluster import read_cluster
from hvgui.lab.scenarios.requests import TimedRequest, read_requests
from hvgui.lab.scenarios.toml_tables import Table, read_toml

WHEN_IDLE = "when idle"
_DAY_SECONDS = 86_400.0


class End(enum.Enum):
    """When a rehearsal ends."""

    REQUESTS = "when every request has ended"
    IDLE = WHEN_IDLE
    TIME = "at a moment"


class Scenario(msgspec.Struct, frozen=True):
    """A scenario that has been checked: everything that it names exists in its cluster."""

    title: str
    seed: int
    record: ClusterRecord
    requests: tuple[TimedRequest, ...]
    """Sorted by time."""
    end: End
    end_ns: int
    """The end time or, with REQUESTS and IDLE, the latest time to wait until."""
    notes: tuple[str, ...] = ()
    """What the cluster has otherwise than the file says."""


def read_scenario(path: Path, platform: Profile | None = None) -> Scenario:
    """Read a scenario. Raises ScenarioError with file, line and table if anything is wrong.

    `platform` overrides the platform that the scenario names.
    """
    root = read_toml(path)
    seed = root.whole("seed", 0, 2**63 - 1)
    if seed is None:
        seed = 1
    record = read_cluster(root, _read_base_cluster(root, seed), seed, platform)
    requests = read_requests(root, record)
    end, end_ns = _read_end(root)
    scenario = Scenario(root.text("title") or path.stem, seed, record, requests, end, end_ns, tuple(root.notes))
    root.close()
    if requests and requests[-1].at_ns > end_ns:
        raise root.error("a request is later than the end of the scenario. See 'end' and 'at_most'.", "end")
    return scenario


def _read_base_cluster(root: Table, seed: int) -> ClusterRecord | None:
    name = root.text("sample")
    inventory = root.text("inventory")
    if name is not None and inventory is not None:
        raise root.error("'sample' and 'inventory' can't be used together. Remove one of them.", "inventory")
    if inventory is not None:
        return _read_inventory(root, inventory)
    if name is None:
        return None
    if sample_named(name) is None:
        raise root.error(f"there is no sample '{name}'. {advice_on_unknown_sample(name)}", "sample")
    return load_sample(name, seed).record


def _read_inventory(root: Table, inventory: str) -> ClusterRecord:
    """Read the cluster from an inventory next to the scenario. `hvgui inventory` reports its findings."""
    try:
        return import_inventory(root.path.parent / inventory).record
    except (InventoryError, ValueError) as error:
        raise root.error(f"can't use the inventory: {error}", "inventory") from None


def _read_end(root: Table) -> tuple[End, int]:
    at_most = root.duration("at_most")
    latest_ns = nanoseconds(_DAY_SECONDS if at_most is None else at_most)
    if not root.has("end"):
        return End.REQUESTS, latest_ns
    if root.is_text("end", WHEN_IDLE):
        return End.IDLE, latest_ns
    return End.TIME, nanoseconds(root.needed("end", root.duration("end")))
