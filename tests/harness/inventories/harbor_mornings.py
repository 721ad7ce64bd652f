"""harbor.json and wharf.json, and harbor.json on other mornings: sick, half read, or both."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

Json = dict[str, Any]
_FOLDER = Path(__file__).parents[2] / "data" / "inventories"


def _row(inventory: Json, section: str, name: str, key: str = "Name") -> Json:
    return next(row for row in inventory[section] if row.get(key) == name)


def _dead_switches(inventory: Json) -> None:
    for host in inventory["hosts"][1:]:
        for adapter in host["NetAdapters"][:2]:
            adapter["MediaConnectState"] = 2


def _name_cannot_sign_in(inventory: Json) -> None:
    inventory["networkNames"][0]["StatusKerberos"] = 1326


def _lost_paths(inventory: Json) -> None:
    inventory["hosts"][2]["MpioDisks"][1]["NumberPaths"] = 1


def _never_migrated(inventory: Json) -> None:
    """The speed is a guess, and SQL1's blackout is long only at its slow end."""
    inventory["migrationEvents"] = []


def _slow_links(inventory: Json) -> None:
    _never_migrated(inventory)
    for host in inventory["hosts"]:
        for adapter in host["Adapters"]:
            adapter["Speed"] = 10**9


def _local_iso(inventory: Json) -> None:
    drive = {"ControllerType": "SCSI", "ControllerNumber": 0, "ControllerLocation": 5}
    _row(inventory, "vms", "PRINT")["DvdDrives"] = [drive | {"Path": r"C:\ISO\print.iso", "Exists": True}]


def _missing_iso(inventory: Json) -> None:
    _local_iso(inventory)
    _row(inventory, "vms", "PRINT")["DvdDrives"][0] |= {"Path": r"C:\ClusterStorage\Volume1\gone.iso", "Exists": False}


def _not_clustered(inventory: Json) -> None:
    _row(inventory, "vms", "PRINT")["IsClustered"] = False
    inventory["groups"].remove(_row(inventory, "groups", "PRINT"))
    inventory["resources"].remove(_row(inventory, "resources", "PRINT", "OwnerGroup"))


def _unread_node(inventory: Json) -> None:
    for section in ("hosts", "vms", "samples", "incidentLogs", "errorLogs"):
        inventory[section] = [row for row in inventory[section] if row["ComputerName"] != "HV4"]
    problem = {"where": "HV4: node", "message": "The RPC server is unavailable.", "cause": "unreachable"}
    inventory["problems"].append(problem)


def _unread_memory(inventory: Json) -> None:
    vm = _row(inventory, "vms", "SQL1")
    for key in [key for key in vm if key.startswith("Memory")]:
        del vm[key]


_CHANGES: dict[str, tuple[Callable[[Json], None], ...]] = {
    "harbor": (),
    "lost paths": (_lost_paths,),
    "name can't sign in": (_name_cannot_sign_in,),
    "never migrated": (_never_migrated,),
    "slow links": (_slow_links,),
    "local ISO": (_local_iso,),
    "missing ISO": (_missing_iso,),
    "not clustered": (_not_clustered,),
    "unread node": (_unread_node,),
    "dead switches": (_dead_switches,),
    "unread memory": (_unread_memory,),
    "unread node and local ISO": (_unread_node, _local_iso),
    "unread node and not clustered": (_unread_node, _not_clustered),
}
MORNINGS = ("wharf", *_CHANGES)


def inventory_file(morning: str, folder: Path) -> Path:
    if morning == "wharf":
        return _FOLDER / "wharf.json"
    inventory = json.loads((_FOLDER / "harbor.json").read_text(encoding="utf-8"))
    for change in _CHANGES[morning]:
        change(inventory)
    path = folder / "harbor.json"
    path.write_text(json.dumps(inventory), encoding="utf-8")
    return path
