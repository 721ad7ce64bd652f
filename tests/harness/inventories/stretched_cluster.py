"""A real cluster with one node in each of three sites, and one SAN."""

import json
from pathlib import Path

from tests.harness.inventories.measured_inventories import inventory, vm

_SITES = {"N1": "East", "N2": "West", "N3": "Middle"}


def stretched_inventory(folder: Path, nodes: int = 3, **sections) -> Path:
    """Write the inventory, and return its path."""
    sites = dict(list(_SITES.items())[:nodes])
    domains = [{"Name": node, "Type": "Node", "ParentName": site} for node, site in sites.items()]
    domains += [{"Name": site, "Type": "Site", "ParentName": ""} for site in sites.values()]
    content = inventory(vm(0), vm(1, "N2"), nodes=nodes, faultDomains=domains, **sections)
    path = folder / "stretched.json"
    path.write_text(json.dumps(content), encoding="utf-8")
    return path
