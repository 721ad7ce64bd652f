"""Write the example inventories, of which two are a sample: `python packaging/generators/write_inherited_cluster.py`.

The cluster is made up, and the same seed always gives the same files. It has grown for years under several
administrators: its four nodes were bought at three times, and it has the problems that `add_problems` lists.
"""

import json
import random
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import NamedTuple

from made_up.cluster import (
    GIB,
    RELEASES,
    TIB,
    Checkpoint,
    Cpu,
    Disk,
    Host,
    Json,
    MadeUpCluster,
    Rhythm,
    Vm,
    Volume,
    guid_of,
)
from made_up.incident_night import incident_logs
from made_up.measurements import history, samples
from made_up.nights import NightLog, event_logs, patch, resync_history
from made_up.one_host import server
from made_up.sections import inventory

FOLDER = Path(__file__).resolve().parents[2] / "resources" / "samples"
_SEED = 7
_ZONE = timezone(timedelta(hours=2))
_SEPTEMBER = datetime(2026, 9, 22, 10, 20, tzinfo=_ZONE)
_OCTOBER = datetime(2026, 10, 20, 10, 35, tzinfo=_ZONE)
_FIRST_NIGHT, _LAST_NIGHT = (datetime(2026, month, day, 22, 5, tzinfo=_ZONE) for month, day in ((9, 10), (10, 15)))
_MORNING_AFTER = datetime(2026, 10, 22, 7, 40, tzinfo=_ZONE)
_LOGS_BEGIN = datetime(2026, 8, 24, 3, 12, tzinfo=_ZONE)
_UPDATES = ("KB5900412", "KB5901877", "KB5903051")
"""Made-up numbers. The last one came in October."""
_TRAFFIC = ("VHD.", "VMNetworkAdapter.")
_LOW = 1000
_MEDIUM = 2000
_HIGH = 3000


class Family(NamedTuple):
    """VMs with the same job."""

    name: str
    number: int
    vcpus: int
    memory_gib: int
    data_gib: int
    """What each VM stores besides its system disk."""
    rhythm: Rhythm
    cpu_share: float
    iops: int
    priority: int = _MEDIUM
    is_dynamic: bool = False


_FAMILIES = (
    Family("ERP-DB", 1, 24, 256, 1900, Rhythm.SATURDAY_NIGHT, 0.8, 9000, _HIGH),
    Family("DWH", 1, 16, 96, 1400, Rhythm.NIGHTLY, 0.75, 6000),
    Family("SQL", 3, 8, 48, 450, Rhythm.OFFICE, 0.45, 2200, _HIGH),
    Family("MAIL", 2, 8, 32, 700, Rhythm.OFFICE, 0.35, 900, _HIGH),
    Family("ERP-APP", 3, 8, 24, 0, Rhythm.OFFICE, 0.45, 200, _HIGH),
    Family("BILLING", 3, 8, 16, 120, Rhythm.SATURDAY_NIGHT, 0.85, 1500),
    Family("RDS", 7, 8, 32, 0, Rhythm.OFFICE, 0.55, 350, is_dynamic=True),
    Family("BACKUP", 1, 8, 16, 300, Rhythm.NIGHTLY, 0.7, 3500),
    Family("FILES", 2, 4, 12, 1500, Rhythm.OFFICE, 0.2, 600),
    Family("SCANS", 1, 4, 8, 2100, Rhythm.OFFICE, 0.3, 400),
    Family("DC", 2, 2, 4, 0, Rhythm.STEADY, 0.08, 25, _HIGH),
    Family("SHOP", 4, 4, 8, 0, Rhythm.STEADY, 0.25, 80, is_dynamic=True),
    Family("APP", 9, 4, 8, 60, Rhythm.OFFICE, 0.25, 120),
    Family("EDI", 2, 2, 6, 0, Rhythm.NIGHTLY, 0.5, 150),
    Family("BUILD", 3, 8, 16, 150, Rhythm.NIGHTLY, 0.8, 900, _LOW, is_dynamic=True),
    Family("TEST", 10, 2, 12, 0, Rhythm.OFFICE, 0.15, 40, _LOW, is_dynamic=True),
    Family("MONITOR", 1, 4, 8, 200, Rhythm.STEADY, 0.35, 500),
    Family("PRINT", 1, 2, 4, 0, Rhythm.OFFICE, 0.15, 20),
    Family("CAD-LICENSE", 1, 2, 4, 0, Rhythm.STEADY, 0.03, 5),
    Family("PAYROLL", 1, 4, 8, 80, Rhythm.OFFICE, 0.2, 90),
    Family("INTRANET-OLD", 1, 2, 4, 0, Rhythm.STEADY, 0.0, 0, _LOW),
    Family("DEPOT-FILES", 1, 2, 8, 400, Rhythm.STEADY, 0.0, 0, _LOW),
)


def september_cluster(chance: random.Random) -> MadeUpCluster:
    """Return the cluster as it was found."""
    silver = Cpu("Intel(R) Xeon(R) Silver 4216 CPU @ 2.10GHz", "GenuineIntel", 16)
    gold = Cpu("Intel(R) Xeon(R) Gold 5220R CPU @ 2.20GHz", "GenuineIntel", 24)
    hosts = [
        Host(f"LARK-HV{number}", cpu, memory_gib * GIB, RELEASES["2022"], updates=_UPDATES[:2], drives=["OK"] * 8)
        for number, (cpu, memory_gib) in enumerate(((silver, 384), (silver, 384), (silver, 512), (gold, 768)), start=1)
    ]
    volumes = [
        Volume("Databases", 9 * TIB, 60 * GIB, 2.5 * GIB),
        Volume("Servers", 8 * TIB, 180 * GIB, 1.5 * GIB),
        Volume("Files", 7 * TIB, 20 * GIB, 9 * GIB),
        Volume("Test", 3 * TIB, 240 * GIB, 0.4 * GIB),
    ]
    cluster = MadeUpCluster("LARK-CL1", "larkfield.example", _SEPTEMBER, hosts, volumes, [], 3_840_000_000_000)
    for family in _FAMILIES:
        for number in range(1, family.number + 1):
            add_vm(cluster, family, f"{family.name}{number}" if family.number > 1 else family.name, chance)
    add_problems(cluster)
    return cluster


def add_vm(cluster: MadeUpCluster, family: Family, name: str, chance: random.Random) -> None:
    """Add a VM to the node with the lowest share of its memory in use."""
    databases, servers, files, test = cluster.volumes
    volume = test if family.priority == _LOW else servers
    if family.name in ("FILES", "SCANS"):
        volume = files
    elif family.memory_gib >= 48:
        volume = databases
    disks = [Disk(volume, 127 * GIB, chance.randint(24, 70) * GIB)]
    if family.data_gib:
        size_gib = 50 * (family.data_gib * 3 // 2 // 50 + 1)
        disks.append(Disk(volume, size_gib * GIB, round(family.data_gib * chance.uniform(0.9, 1.1)) * GIB))

    def fullness(host: Host) -> tuple[float, int]:
        return sum(vm.memory_bytes for vm in cluster.running_on(host)) / host.memory_bytes, -host.memory_bytes

    scale = chance.uniform(0.75, 1.15)
    cluster.vms.append(
        Vm(
            name,
            guid_of(cluster.name, name),
            min(cluster.hosts, key=fullness),
            family.vcpus,
            family.memory_gib * GIB,
            disks,
            family.rhythm,
            family.cpu_share * scale,
            family.iops * scale,
            family.iops * scale * 4_000,
            is_dynamic=family.is_dynamic,
            priority=family.priority,
        )
    )


def add_problems(cluster: MadeUpCluster) -> None:
    """Add what nobody has tidied up. Besides, there is no witness, and ERP-DB only fits on the largest node."""
    vms = {vm.name: vm for vm in cluster.vms}
    files = cluster.volumes[2]
    taken = datetime(2025, 7, 4, 17, 42, tzinfo=_ZONE)
    vms["FILES1"].checkpoints = [Checkpoint("Before the share cleanup", taken, 0.24)]
    files.size_bytes = round(cluster.used_bytes(files) / 0.92 / (64 * GIB)) * 64 * GIB
    vms["PAYROLL"].properties["DvdDrives"] = [{"Path": r"C:\Install\payroll-2024.iso"}]
    vms["DC2"].host = vms["DC1"].host
    license_server = vms["CAD-LICENSE"]
    license_server.is_clustered = False
    license_server.disks = [Disk(None, 60 * GIB, 31 * GIB)]
    license_server.properties["Notes"] = "The license is tied to this server. Ask before you move it."
    vms["DEPOT-FILES"].properties["ReplicationMode"] = "Replica"
    for name in ("DEPOT-FILES", "INTRANET-OLD", "TEST4", "TEST9"):
        vms[name].state = "Off"


def live_until_october(cluster: MadeUpCluster, chance: random.Random) -> None:
    """Change the cluster as four weeks did: VMs came, went and grew, a drive wore out, and a node missed an update."""
    vms = {vm.name: vm for vm in cluster.vms}
    days = (_OCTOBER - _SEPTEMBER).days
    used_bytes = [cluster.used_bytes(volume) + int(days * volume.growth_bytes_per_day) for volume in cluster.volumes]
    cluster.collected = _OCTOBER
    cluster.vms.remove(vms["TEST9"])
    families = {family.name: family for family in _FAMILIES}
    for family, name in (("RDS", "RDS8"), ("APP", "APP10"), ("TEST", "TEST11")):
        add_vm(cluster, families[family], name, chance)
    vms["SQL2"].memory_bytes = 64 * GIB
    checkpoint = vms["FILES1"].checkpoints[0]
    scans = vms["SCANS"].disks[1]
    vms["FILES1"].checkpoints = [checkpoint._replace(written_share=0.25)]
    vms["SCANS"].disks[1] = scans._replace(file_bytes=scans.file_bytes + 200 * GIB)
    for volume, used in zip(cluster.volumes, used_bytes, strict=True):
        volume.other_bytes += used - cluster.used_bytes(volume)
    cluster.hosts[2].drives[5] = "Predictive Failure"
    for host in cluster.hosts:
        host.updates = host.updates if host is cluster.hosts[1] else _UPDATES


def as_collected(cluster: MadeUpCluster, log: NightLog) -> Json:
    """Return all that the collector finds."""
    content = inventory(cluster) | {"samples": samples(cluster), "history": history(cluster)}
    content["vms"].sort(key=lambda vm: (vm["ComputerName"], vm["Name"]))
    content["history"] += resync_history(cluster, log)
    events = {"migrationEvents": list(log.migrations), "maintenanceEvents": list(log.events)}
    return content | events | {"eventLogs": event_logs(cluster, _LOGS_BEGIN)}


def movable(cluster: MadeUpCluster) -> list[Vm]:
    """Return the VMs that a drain moves. The others are shut down for their node's turn."""
    return [vm for vm in cluster.vms if vm.name not in ("ERP-DB", "PAYROLL")]


def as_text(content: Json) -> str:
    """Return an inventory with a line for each object."""

    def written(value: object) -> str:
        if isinstance(value, list) and value:
            return "[\n" + ",\n".join(map(written, value)) + "\n]"
        return json.dumps(value, separators=(",", ":"))

    return "{\n" + ",\n".join(f'"{key}":{written(value)}' for key, value in content.items()) + "\n}\n"


def files() -> dict[str, str]:
    """Return the text of each file by its name."""
    chance = random.Random(_SEED)
    cluster = september_cluster(chance)
    log = NightLog()
    patch(cluster, log, cluster.hosts, movable(cluster), _FIRST_NIGHT, minutes=14)
    september = as_collected(cluster, log)
    # As on a first try. It also keeps the files small.
    september["history"] = [series for series in september["history"] if not series["Series"].startswith(_TRAFFIC)]
    september["problems"] = [
        {"where": "history", "message": "The query of the VMs' disk and network traffic timed out."}
    ]
    live_until_october(cluster, chance)
    patched = [host for host in cluster.hosts if host.updates == _UPDATES]
    patch(cluster, log, patched, movable(cluster), _LAST_NIGHT, minutes=18)
    october = as_collected(cluster, log)
    # A quick reading without measurements, to find out what has happened.
    cluster.collected = _MORNING_AFTER
    logs = incident_logs(cluster)
    morning = inventory(cluster) | {"incidentLogs": logs}
    return {
        "inherited-september.json": as_text(september),
        "inherited-october.json": as_text(october),
        "inherited-bad-night.json": as_text(morning),
        "one-host.json": as_text(server()),
    }


if __name__ == "__main__":
    for file_name, text in files().items():
        (FOLDER / file_name).write_text(text, encoding="utf-8", newline="\n")
