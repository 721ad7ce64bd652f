"""Small inventories with measurements whose right results are known. They were read on Wednesday, 25 November 2026."""

import json
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from hvgui.cluster.values.units import GIB
from hvgui.exchange.inventory.imported import ImportedInventory
from tests.harness.inventories.kept_imports import import_once

READ_AT = datetime(2026, 11, 25, 8, tzinfo=UTC)
LOGICAL = 64
SATURDAY_22 = 3 * 24 + 22
"""The hour on the clock of such a lab."""


def guid(number: int) -> str:
    return f"a1b2c3d4-0001-4000-8000-{number:012d}"


def vm(number: int, node: str = "N1", vcpus: int = 8, gib: int = 8, **more: Any) -> dict[str, Any]:
    disk = {"Path": f"C:\\ClusterStorage\\Volume1\\{number}.vhdx", "Size": 100 * GIB, "FileSize": GIB}
    return {
        "ComputerName": node,
        "Name": f"VM{number}",
        "Id": guid(number),
        "State": "Running",
        "ProcessorCount": vcpus,
        "MemoryStartup": gib * GIB,
        "MemoryAssigned": gib * GIB,
        "IsClustered": True,
        "HardDrives": [disk],
        **more,
    }


def inventory(*vms: dict[str, Any], nodes: int = 2, transport: str = "TCPIP", **sections: Any) -> dict[str, Any]:
    """Return a cluster of 2022 whose nodes have 64 logical processors, 512 GB and one link of 10 Gbit/s."""
    addresses = {f"N{number}": f"10.0.0.{number}" for number in range(1, nodes + 1)}
    socket = {"Name": "Intel Xeon Gold 6326", "NumberOfCores": 16, "NumberOfLogicalProcessors": LOGICAL // 2}
    hosts = [
        {
            "ComputerName": name,
            "Processors": [socket, socket],
            "VMHost": {"MemoryCapacity": 512 * GIB, "VirtualMachineMigrationPerformanceOption": transport},
            "Adapters": [{"IPAddress": [address], "Speed": 10e9}],
        }
        for name, address in addresses.items()
    ]
    roles = [vm for vm in vms if vm.get("IsClustered")]
    partition = {"Size": 8000 * GIB, "UsedSpace": 1000 * GIB}
    volume = {"FriendlyVolumeName": "C:\\ClusterStorage\\Volume1", "Partition": partition}
    return {
        "format": "hvgui-inventory",
        "version": 1,
        "collected": READ_AT.isoformat(),
        "cluster": {"Name": "C", "ClusterFunctionalLevel": 11, "AutoBalancerMode": 0},
        "quorum": {"QuorumType": "Majority", "QuorumResource": "File Share Witness", "SharePath": "\\\\fs\\w"},
        "nodes": [{"Name": name, "State": "Up"} for name in addresses],
        "hosts": hosts,
        "networks": [{"Name": "Net", "Role": "ClusterAndClient", "Address": "10.0.0.0"}],
        "networkInterfaces": [{"Node": name, "Network": "Net", "Address": at} for name, at in addresses.items()],
        "sharedVolumes": [{"Name": "Disk 1", "OwnerNode": "N1", "SharedVolumeInfo": [volume]}],
        "vms": list(vms),
        "groups": [
            {"Name": vm["Name"], "GroupType": "VirtualMachine", "OwnerNode": vm["ComputerName"]} for vm in roles
        ],
        "resources": [{"OwnerGroup": vm["Name"], "VmId": vm["Id"]} for vm in roles],
        **sections,
    }


def week(series: str, subject: int | str, value: Callable[[datetime], float | None], hours: int = 168) -> Any:
    """Return an hourly series up to the reading, of a VM by its number or of a node by its name."""
    start = READ_AT - timedelta(hours=hours)
    values = (value(start + timedelta(hours=hour)) for hour in range(hours))
    return {
        "Series": series,
        **({"Id": guid(subject)} if isinstance(subject, int) else {"Name": subject}),
        "Start": start.isoformat(),
        "StepSeconds": 3600,
        "Values": ",".join("" if number is None else str(number) for number in values),
    }


def on_saturday_night(then: float, otherwise: float) -> Callable[[datetime], float]:
    return lambda moment: then if (moment.weekday(), moment.hour) == (5, 22) else otherwise


def migration(number: int, began: datetime, seconds: float, end: int = 20415, source: str = "N1") -> list[Any]:
    """Return the two events of a live migration."""
    about, ended = [f"VM{number}", guid(number).upper()], began + timedelta(seconds=seconds)
    return [
        {"Id": 20413, "TimeCreated": began.isoformat(), "MachineName": f"{source}.corp", "Properties": [*about, "N2"]},
        {"Id": end, "TimeCreated": ended.isoformat(), "MachineName": "N2.corp", "Properties": [*about, "0,5"]},
    ]


def imported(value: dict[str, Any], folder: Path) -> ImportedInventory:
    path = folder / "inventory.json"
    path.write_text(json.dumps(value), encoding="utf-8")
    return import_once(path)


def findings_with(result: ImportedInventory, text: str) -> list[str]:
    return [str(finding) for finding in result.findings if text in finding.sentence]
