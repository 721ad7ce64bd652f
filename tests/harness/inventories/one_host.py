"""Inventories and records of one host without a cluster: a server and a desktop, each sound or half read."""

import json
from pathlib import Path
from typing import Any

from made_up.one_host import desktop, server

from hvgui.cluster.records.changes import ClusterRecord
from tests.harness.inventories.kept_imports import read_once

__all__ = ["desktop", "half_read", "host_file", "host_record", "server"]

Json = dict[str, Any]


def half_read(inventory: Json) -> Json:
    """Make the queries of a host's drives, switches, load and errors fail, and those of its first VM's disk files."""
    host = inventory["hosts"][0]
    name = host["ComputerName"]
    failed = [f"{name}: {query}" for query in ("local drives", "Get-VMSwitch", "recent errors", "counters")]
    del host["Drives"], host["Switches"], inventory["samples"], inventory["errorLogs"]
    for drive in inventory["vms"][0]["HardDrives"]:
        del drive["Size"], drive["FileSize"], drive["VhdType"]
        failed.append(f"{name}: {drive['Path']}")
    inventory["problems"] += [{"where": where, "message": "The query timed out."} for where in failed]
    return inventory


def host_record(inventory: Json | None = None) -> ClusterRecord:
    """Return the record of an inventory, by default that of `server()`."""
    content = json.dumps(inventory or server()).encode()
    return read_once(Path("host.json"), content=content).record


def host_file(folder: Path, inventory: Json | None = None) -> Path:
    """Write an inventory into a folder, by default that of `server()`."""
    path = folder / "host.json"
    path.write_text(json.dumps(inventory or server()), encoding="utf-8")
    return path
