"""A sound inventory with every section, to spoil in tests, and the cluster that an inventory gives."""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from hvgui.cluster.cluster import Cluster
from hvgui.exchange.inventory.format.properties import properties
from hvgui.lab.incidents.imported_logs import with_logged_faults
from tests.harness.inventories.kept_imports import read_once

Json = dict[str, Any]
DATA = Path(__file__).parents[2] / "exchange" / "data"
GIB = 2**30


def collected_by(release: str) -> Json:
    """Return what the collector of a release wrote for a sound cluster of three nodes."""
    inventory: Json = json.loads((DATA / f"collected-by-{release}.json").read_bytes())
    return inventory


def sound_inventory() -> Json:
    """Return a cluster with a pool, a cluster disk, and an object of every kind. Its first VM runs on HV1."""
    inventory = collected_by("0.4")
    first = inventory["vms"][0]
    inventory["quorum"]["State"] = "Online"
    inventory["groups"].append({"Name": "Clustergruppe", "GroupType": "Cluster", "OwnerNode": "HV1", "State": "Online"})
    inventory["disks"] = [{"Name": "Raw", "State": "Online", "OwnerGroup": "Rolle 1", "OwnerNode": "HV1", "Size": GIB}]
    inventory["storageSystems"] = [{"Name": "SAN", "ClusterDisks": ["Raw", "Disk 4 of Kessel"]}]
    inventory["storageJobs"] = [{"Name": "Archive-Repair", "VirtualDisk": "Archive", "JobState": "Completed"}]
    inventory["affinityRules"] = []
    inventory["history"] = [
        {"Series": series, "Name": "Lager", "Start": "2026-12-20T00:00:00Z", "StepSeconds": 86_400, "Values": "2e12"}
        for series in ("Volume.Size.Total", "VM.Cpu.Usage")
    ]
    inventory["hosts"][0]["DismountedDevices"] = [{"InstanceID": "PCIP\\VEN_10DE&DEV_25B6", "ClassCode": "0302"}]
    first["HardDrives"].append({"DiskNumber": 4, "ControllerType": "SCSI", "ControllerLocation": 9, "Size": GIB})
    first.update(DynamicMemoryEnabled=True, MemoryMinimum=GIB, MemoryMaximum=first["MemoryStartup"])
    guardian = {"EncryptionCertificate": "E1" * 20, "SigningCertificate": "51" * 20}
    first.update(TpmEnabled=True, TpmGuardians=[guardian], FibreChannelSans=["Fabric A"])
    for host in inventory["hosts"]:
        host.update(TpmCertificates=list(guardian.values()), VirtualSans=["Fabric A"])
    inventory["vms"][-1].update(AssignableDevices=1)
    for sample in inventory["samples"]:
        sample.pop("CpuPercent")  # The VMs with the same name weren't sampled, so it doesn't add up.
    return inventory


def cluster_of(inventory: Json, folder: Path) -> Cluster:
    """Write an inventory into a folder, and return the cluster that is read from it."""
    path = folder / "inventory.json"
    path.write_text(json.dumps(inventory), encoding="utf-8")
    return Cluster(with_logged_faults(read_once(path).record))


def without_a_row(inventory: Json) -> set[str]:
    """Return the paths of the properties that the table doesn't know as the collector's."""
    return set(_paths_in(inventory)) - {path for path, row in properties().items() if not row.by_hand}


def _paths_in(value: Any, path: str = "") -> Iterator[str]:
    if isinstance(value, list):
        for entry in value:
            yield from _paths_in(entry, path)
    elif isinstance(value, dict):
        for name, inner in value.items():
            inner_path = f"{path}.{name}".lstrip(".")
            yield inner_path
            for devices in ("HardDrives", "NetworkAdapters"):
                inner_path = inner_path.replace(f"Checkpoints.{devices}", devices)
            yield from _paths_in(inner, inner_path)
