"""A small inventory with a week of history and past migrations, read on Wednesday, 25 November 2026, at 23:10."""

import json
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any

from hvgui import Lab
from hvgui.exchange.inventory.writing import inventory_of

READ = datetime.fromisoformat("2026-11-25T22:10:00+00:00")
"""The cluster's own clocks are an hour ahead."""
QUIET_SHARE, BUSY_SHARE = 0.1, 0.8
"""Of each VM's processors. They are busy from Saturday 21:00 to Sunday 05:00."""
_BUSY_HOURS = range(3 * 24 + 21, 4 * 24 + 5)


def measured_inventory(migrations: int = 0, *, with_history: bool = True) -> dict[str, Any]:
    """Return the inventory of 3 nodes and 6 VMs. It lacks the hosts' reserve, as that of an old collector does."""
    record = Lab.new(nodes=3, vms=6, memory="128 GB").world.cluster.record()
    inventory: dict[str, Any] = json.loads(json.dumps(inventory_of(record, READ)))
    inventory |= {"utcOffsetMinutes": 60, "history": [], "migrationEvents": []}
    for host in inventory["hosts"]:
        host.pop("HostReserve", None)
    for listed, vm in zip(inventory["vms"], record.vms, strict=True):
        listed.pop("CpuPercent", None)
        listed["CPUUsage"] = 0
        whole_percent = 100 * vm.vcpus / record.nodes[vm.owner].processor.logical
        week = (whole_percent * (BUSY_SHARE if hour in _BUSY_HOURS else QUIET_SHARE) for hour in range(168))
        for series, values in (("VM.Cpu.Usage", week), ("VHD.IOPS.Total", range(100, 268))) if with_history else ():
            steps = {"Start": "2026-11-18T00:00:00+01:00", "StepSeconds": 3600, "Values": ",".join(map(str, values))}
            inventory["history"].append({"Series": series, "Id": vm.guid, **steps})
    for number in range(migrations):
        vm, began = record.vms[number % len(record.vms)], READ - timedelta(hours=number + 1)
        seconds = (6 + vm.memory_bytes / 2e8) * (1 + (number * 7 % 11 - 5) / 50)
        for event, time in ((20413, began), (20418, began + timedelta(seconds=seconds))):
            where = {"MachineName": record.nodes[vm.owner].name, "Properties": [vm.name, vm.guid]}
            inventory["migrationEvents"].append({"Id": event, "TimeCreated": time.isoformat(), **where})
    return inventory


def saved(inventory: dict[str, Any], folder: Path, name: str = "measured.json") -> Path:
    """Write an inventory, and return its path."""
    (folder / name).write_text(json.dumps(inventory), encoding="utf-8")
    return folder / name
