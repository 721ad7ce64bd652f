"""Inventories as they really come, drawn from a seed: uneven, incomplete, oddly named, and partly broken.

They are written from the description of the format (`packaging/generators/made_up`), never with hvgui's own writer.
"""

import copy
import json
import random
from collections.abc import Iterator
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any

from made_up.cluster import (
    GIB,
    MIB,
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
from made_up.hardware import LINUX, WINDOWS, numa_nodes, vm_hardware
from made_up.measurements import history, migration_events, samples
from made_up.sections import inventory

_CPUS = (
    Cpu("Intel(R) Xeon(R) Gold 6226R CPU @ 2.90GHz", "GenuineIntel", 16),
    Cpu("INTEL(R) XEON(R) SILVER 4514Y", "GenuineIntel", 16),
    Cpu("Intel(R) Xeon(R) CPU           E5620  @ 2.40GHz", "GenuineIntel", 4),
    Cpu("Intel(R) Xeon(R) CPU E5-2603 v3 @ 1.60GHz", "GenuineIntel", 6, 1),
    Cpu("Intel(R) Xeon(R) D-2146NT CPU @ 2.30GHz", "GenuineIntel", 8),
    Cpu("13th Gen Intel(R) Core(TM) i5-13500", "GenuineIntel", 14, 1),
    Cpu("AMD EPYC 7313P 16-Core Processor               ", "AuthenticAMD", 16),
    Cpu("AMD EPYC 9754 128-Core Processor", "AuthenticAMD", 128),
    Cpu("Hygon C86 7285 32-core Processor", "HygonGenuine", 32),
    Cpu("", "", 2, 1),
)
_USUAL_NAMES = ("DC", "SQL", "APP", "WEB", "FILE", "RDS", "EXCH", "TEST")
_ODD_NAMES = (
    "Buchhaltung (alt) - NICHT LÖSCHEN",
    "文件服务器",
    "R&D <b>build</b>",
    "O'Brien's \"test\" VM",
    "$(vm) `x; {name} %s [1]*",
    "=1+1",
    "web.shop.example.",
    "007",
    "New Virtual Machine",
    "New Virtual Machine",
    "a/b\\c:d",
    "שרת 🙂",
    "A very long name " + "that goes on " * 6,
)
_NODE_NAMES = ("HV{:02}", "hyperv-node-{}", "S{}", "SRV-RZ1-HV-00{}")
_MEASUREMENTS = ("samples", "history", "migrationEvents")
_NUMBERS = {
    "nodes": ("State", {"Up": 0, "Down": 1, "Paused": 2}),
    "vms": ("State", {"Running": 2, "Off": 3, "Saved": 6, "Paused": 9}),
    "groups": ("State", {"Online": 0, "Offline": 1}),
    "networks": ("Role", {"Cluster": 1, "ClusterAndClient": 3}),
}
"""Enums as Windows PowerShell's ConvertTo-Json writes them."""


def write_readings(seed: int, folder: Path) -> tuple[Path, Path]:
    """Write two inventories of one cluster, a month apart, and return their paths."""
    paths = folder / f"cluster {seed}.json", folder / f"cluster {seed} later.json"
    for path, content in zip(paths, imperfect_readings(seed), strict=True):
        encoding = ("utf-8", "utf-8-sig", "utf-16")[seed % 3]
        path.write_text(json.dumps(content, ensure_ascii=False), encoding=encoding)
    return paths


def imperfect_readings(seed: int) -> tuple[Json, Json]:
    """Return two inventories of one cluster, a month apart. Each has its own gaps."""
    chance = random.Random(seed)
    cluster = _cluster(chance)
    first = _as_collected(cluster, chance)
    _live_for_a_month(cluster, chance)
    return first, _as_collected(cluster, chance)


# The cluster


def _cluster(chance: random.Random) -> MadeUpCluster:
    hosts = _hosts(chance)
    level = min(host.release.functional_level for host in hosts)
    has_pool = level >= 9 and len(hosts) > 1 and chance.random() < 0.6
    names = chance.choice((("Volume1", "Volume2", "Volume3"), ("CSV 1", "Données & Logs", "SSD_[fast]")))
    volumes = [Volume(name, 0, growth_bytes_per_day=chance.uniform(-1, 6) * GIB) for name in names]
    zone = timezone(timedelta(minutes=chance.choice((0, 60, -480, 330, 780))))
    cluster = MadeUpCluster(
        name=chance.choice(("HVCL01", "prod-cluster", "KÖLN-CL", "C")),
        domain=chance.choice(("corp.example", "ad.branch.example", "")),
        collected=datetime(2026, 1, 1, tzinfo=zone) + timedelta(minutes=chance.randrange(400_000)),
        hosts=hosts,
        volumes=volumes[: chance.choice((1, 2, 3, 3) if has_pool else (0, *[1, 2, 3, 3] * 3))],
        vms=[],
        witness=chance.choice(("", "share", "cloud" if level >= 9 else "", "share" if has_pool else "disk")),
        migration_bits_per_second=chance.choice((1, 10, 10, 25)) * 10**9,
    )
    for _ in range(chance.choice((0, 1, *range(4, 26)))):
        _add_vm(cluster, chance)
    for volume in cluster.volumes:
        volume.other_bytes = chance.choice((0, 40 * GIB))
        fullness = chance.choice((0.1, 0.3, 0.5, 0.6, 0.8, 0.97, 1.0))
        volume.size_bytes = max(10 * GIB, int(cluster.used_bytes(volume) / fullness))
    if has_pool:
        _add_pool(cluster, chance)
    return cluster


def _hosts(chance: random.Random) -> list[Host]:
    releases = list(RELEASES.values())
    oldest = chance.choice((0, 1, 2, 3, 3, 4, 4, 4, 5, 5, 6))
    is_mixed, pattern, usual_cpu = chance.random() < 0.25, chance.choice(_NODE_NAMES), chance.choice(_CPUS)
    hosts = [
        Host(
            pattern.format(number),
            usual_cpu if chance.random() < 0.8 else chance.choice(_CPUS),
            chance.choice((32, 96, 128, 256, 384, 1536)) * GIB - chance.choice((0, 371 * MIB + 4096)),
            releases[min(len(releases) - 1, oldest + (is_mixed and chance.random() < 0.5))],
            sockets=chance.choice((1, 2, 2, 2, 4)),
            updates=("KB5000001", "KB5000002")[: chance.choice((0, 1, 2, 2, 2))],
        )
        for number in range(1, 1 + chance.choice((1, 2, 2, 2, 3, 3, 3, 3, 4, 4, 4, 4, 5, 5, 7)))
    ]
    for host in hosts:
        host.state = chance.choices(("Up", "Paused", "Down"), (22, 2, 0 if host is hosts[-1] else 2))[0]
    return hosts


def _add_pool(cluster: MadeUpCluster, chance: random.Random) -> None:
    troubles = ("OK", "Predictive Failure", "Lost Communication", "IO Error")
    for host in cluster.hosts:
        host.drives = chance.choices(troubles, (60, 2, 1, 1), k=chance.choice((4, 4, 6)))
        if host.state == "Down":
            host.drives = ["Lost Communication"] * len(host.drives)
    footprint = cluster.copies * sum(volume.size_bytes for volume in cluster.volumes)
    cluster.drive_bytes = int(footprint / (4 * len(cluster.hosts)) * chance.choice((1.01, 1.5, 3)))


def _add_vm(cluster: MadeUpCluster, chance: random.Random) -> None:
    number, host = len(cluster.vms) + 1, chance.choice(cluster.hosts)
    name = chance.choice(_ODD_NAMES) if chance.random() < 0.25 else f"{chance.choice(_USUAL_NAMES)}{number:02}"
    is_clustered = bool(cluster.volumes) and chance.random() < 0.88
    sizes = [chance.choice((20 * GIB, 60 * GIB, 127 * GIB, TIB)) for _ in range(chance.choice((0, *[1] * 9, 2, 2, 5)))]
    places = [chance.choice(cluster.volumes) if is_clustered and chance.random() < 0.96 else None for _ in sizes]
    vm = Vm(
        name,
        guid_of(chance.random()),
        host,
        vcpus=chance.choice((1, 2, 2, 4, 4, 8, 24)),
        memory_bytes=chance.choice((512 * MIB, 2 * GIB, 4 * GIB, 4 * GIB, 6000 * MIB, 16 * GIB, 24 * GIB, 200 * GIB)),
        disks=[Disk(place, size, int(size * chance.random() ** 3)) for place, size in zip(places, sizes, strict=True)],
        rhythm=chance.choice(list(Rhythm)),
        cpu_share=chance.choice((0.0, 0.02, 0.1, 0.3, 0.6, 1.0)),
        iops=chance.choice((0, 20, 200, 5_000)),
        network_bytes_per_second=chance.choice((0, 1e4, 1e6, 5e7)),
        is_dynamic=chance.random() < 0.35,
        state=chance.choices(("Running", "Off", "Saved", "Paused"), (20, 3, 1, 1))[0],
        priority=chance.choice((0, 1000, 2000, 2000, 2000, 3000)),
        is_clustered=is_clustered,
    )
    held = sum(other.memory_bytes for other in cluster.vms if other.host is host and other.state != "Off")
    if host.state == "Down" or held + vm.memory_bytes > host.memory_bytes:
        vm.state = "Off"
    _add_oddities(cluster, vm, chance)
    cluster.vms.append(vm)


def _add_oddities(cluster: MadeUpCluster, vm: Vm, chance: random.Random) -> None:
    if chance.random() < 0.2:
        ages = sorted((chance.randrange(1, 2_000) for _ in range(chance.choice((1, 1, 2, 6)))), reverse=True)
        name = chance.choice(("Before update", "Backup <recovery> & more", f"{vm.name} - (3/1/2021 - 9:15:02 PM)"))
        vm.checkpoints = [Checkpoint(name, cluster.collected - timedelta(days=age), age / 5_000) for age in ages]
    if chance.random() < 0.08:
        vm.state, vm.properties["ReplicationMode"] = "Off", "Replica"
    nodes = [host.name for host in cluster.hosts]
    properties: tuple[Json, ...] = (
        {"ReplicationMode": "Primary"},
        {"DvdDrives": [{"Path": chance.choice((r"C:\Install\setup.iso", r"\\nas\iso\a.iso", None))}]},
        {"NetworkAdapters": []},
        {"NetworkAdapters": [{"Name": "Old", "SwitchName": chance.choice(("Gone", None)), "IsLegacy": True}]},
        {"Generation": 1, "Version": "5.0"},
        {"Heartbeat": "NoContact"},
        {"Notes": "Ask <Anna> & Co.\r\nDon't touch"},
        {"Processor": {"CompatibilityForMigrationEnabled": True, "Reserve": 10, "Maximum": 50, "RelativeWeight": 200}},
        {"HardDrives": [{"DiskNumber": 4, "ControllerType": "SCSI", "Path": "Disk 4 500.00 GB Bus 0 Lun 4 Target 0"}]},
        {"HardDrives": [{"Path": rf"\\sofs\vms\{vm.guid}.vhdx", "VhdType": "Fixed", "Size": 50 * GIB}]},
        {chance.choice(("AssignableDevices", "GpuPartitions")): 1},
        {"State": chance.choice(("PausedCritical", "OffCritical", "Starting"))},
    )
    roles: tuple[Json, ...] = (
        {"Name": f"SCVMM {vm.name} Resources"},
        {"AntiAffinityClassNames": ["Apart"]},
        {"PreferredOwners": [chance.choice(nodes), "EVICTED"], "AutoFailbackType": 1},
        {"State": "Failed"},
    )
    for table, choices in ((vm.properties, properties), (vm.role, roles)):
        for oddity in choices:
            if chance.random() < 0.04:
                table.update(oddity)


def _live_for_a_month(cluster: MadeUpCluster, chance: random.Random) -> None:
    cluster.collected += timedelta(days=30)
    cluster.vms = [vm for vm in cluster.vms if chance.random() < 0.9]
    for vm in cluster.vms:
        if chance.random() < 0.1:
            vm.name += " (renamed)"
        if chance.random() < 0.1:
            vm.vcpus += 1
    for host in cluster.hosts:
        host.updates += ("KB5000003",) * (chance.random() < 0.7)
        host.state = "Up" if chance.random() < 0.7 else host.state
    if chance.random() < 0.2:
        last = cluster.hosts[-1]
        drives = ["OK"] * len(last.drives)
        cluster.hosts.append(Host("NEW-NODE", chance.choice(_CPUS), 512 * GIB, last.release, drives=drives))
    for _ in range(chance.randint(1, 3)):
        _add_vm(cluster, chance)
    for volume in cluster.volumes:
        volume.size_bytes = max(volume.size_bytes, cluster.used_bytes(volume))


# What the collector gets of it


def _as_collected(cluster: MadeUpCluster, chance: random.Random) -> Json:
    content = copy.deepcopy(inventory(cluster))
    _add_rarer_sections(content, cluster, chance)
    _add_faults(content, chance)
    if chance.random() < 0.7:
        content["samples"] = samples(cluster)
    if chance.random() < 0.6:
        content["history"] = history(cluster)
    if chance.random() < 0.6:
        nights = [cluster.collected - timedelta(days=28 * month) for month in range(chance.choice((1, 4, 8)), 0, -1)]
        content["migrationEvents"] = migration_events(cluster, cluster.vms, nights, chance.choice((1, 8)))
    if chance.random() < 0.6:
        _tear_measurements(content, chance)
    if chance.random() < 0.3:
        for section, (key, numbers) in _NUMBERS.items():
            for entry in content[section]:
                entry[key] = numbers.get(entry[key], entry[key])
        content["collected"] = f"/Date({int(cluster.collected.timestamp() * 1000)})/"
    lose_parts(content, chance)
    _add_hardware(content, cluster)
    return content


def _add_hardware(content: Json, cluster: MadeUpCluster) -> None:
    """Each object draws from its own seed, so that it has the same hardware in both readings."""
    vms = {vm.guid: vm for vm in cluster.vms}
    for entry in content.get("vms", ()):
        vm = vms.get(entry.get("Id"))
        chance = random.Random(str(entry.get("Id")))
        if vm is None or chance.random() < 0.2:
            continue
        system = chance.choice((WINDOWS, WINDOWS, LINUX, "Appliance <b>OS</b> & Co"))
        hardware = vm_hardware(vm, entry.get("Generation") or 1, system, controllers=chance.choice((1, 1, 2, 4)))
        hardware["Processor"] = {"ExposeVirtualizationExtensions": chance.random() < 0.1}
        entry.update(hardware | entry)
    hosts = {host.name: host for host in cluster.hosts}
    for entry in content.get("hosts", ()):
        host = hosts.get(entry.get("ComputerName"))
        if host is not None and entry.get("VMHost"):
            chance = random.Random(f"{cluster.name} {host.name} {host.memory_bytes}")
            entry["NumaNodes"] = numa_nodes(host)
            entry["VMHost"]["NumaSpanningEnabled"] = chance.random() < 0.9


def _add_rarer_sections(content: Json, cluster: MadeUpCluster, chance: random.Random) -> None:
    level, roles = cluster.release.functional_level, [group["Name"] for group in content["groups"]]
    nodes = [host.name for host in cluster.hosts]
    if level >= 9 and chance.random() < 0.3:
        sites = ("Main & Co", "Zürich")
        content["faultDomains"] = [{"Name": site, "Type": "Site"} for site in sites] + [
            {"Name": node, "Type": "Node", "ParentName": chance.choice((*sites, *sites, ""))} for node in nodes
        ]
    if level >= 9 and chance.random() < 0.2:
        content["groupSets"] = [
            {"Name": "First", "GroupNames": roles[:2], "StartupDelayTrigger": "Delay", "StartupDelay": 20},
            {"Name": "Then", "GroupNames": [*roles[2:4], "Deleted"], "ProviderNames": ["First"]},
        ]
    if level >= 11 and chance.random() < 0.4:
        kind = chance.choice(("SameNode", "DifferentNode", "DifferentFaultDomain"))
        content["affinityRules"] = [{"Name": "Rule 1", "RuleType": kind, "Groups": roles[:3], "Enabled": 1}]
    if not cluster.drive_bytes and chance.random() < 0.3:
        spare = {"Name": "Cluster Disk 9", "OwnerGroup": "Available Storage", "OwnerNode": nodes[0], "Size": TIB}
        content["disks"].append(spare)
    content["groups"].append({"Name": "Cluster Group", "GroupType": "Cluster", "IsCoreGroup": True, "State": "Online"})
    for resource in content["resources"]:
        if chance.random() < 0.06:
            resource["PossibleOwners"] = chance.sample(nodes, chance.randint(1, len(nodes)))


def _add_faults(content: Json, chance: random.Random) -> None:
    for host in content["hosts"]:
        if chance.random() < 0.1:
            chance.choice(host["Adapters"])["Speed"] = chance.choice((0, 10**8, 2**63 - 1))
        if chance.random() < 0.05:
            host["Switches"][0]["Name"] = "vSwitch (typo)"
    for volume in content["sharedVolumes"]:
        if chance.random() < 0.1:
            volume["SharedVolumeInfo"][0][chance.choice(("RedirectedAccess", "MaintenanceMode"))] = True
        if chance.random() < 0.04:
            volume["State"] = "Offline"
    for interface in content["networkInterfaces"]:
        if chance.random() < 0.03:
            interface["State"] = "Failed"


def _tear_measurements(content: Json, chance: random.Random) -> None:
    """Leave entries out, and give the history gaps, late starts and objects that no longer exist."""
    for section in _MEASUREMENTS:
        if section in content:
            content[section] = [entry for entry in content[section] if chance.random() < 0.8]
    for sample in content.get("samples", ()):
        sample["VMs"] = [vm for vm in sample["VMs"] if chance.random() < 0.8] + [{"Id": guid_of("gone")}]
        if chance.random() < 0.3:
            sample["CpuPercent"] = chance.choice((0, 55.5, 100))
    for series in content.get("history", ()):
        values = series["Values"].split(",")
        first = chance.choice((0, 0, chance.randrange(len(values))))
        end = chance.choice((first, first + 1, first + 30, len(values)))
        values[first:end] = [""] * len(values[first:end])
        series["Values"] = ",".join(values[: chance.choice((1, 20, *[len(values)] * 8))])
        series["Series"] = chance.choice((str, str.lower))(series["Series"])
        if "Id" in series and chance.random() < 0.03:
            series["Id"] = guid_of("gone")
    for event in content.get("migrationEvents", ()):
        if event["Id"] == 20415:
            event["Id"] = chance.choice((20415, 20415, 20417, 20418))


def lose_parts(content: Json, chance: random.Random) -> None:
    """Fail whole queries and single properties, and write lists of one item as that item."""
    section_share, property_share = chance.choice(((0, 0), (0, 0), (0.1, 0), (0, 0.02), (0.1, 0.02), (0.3, 0.15)))
    for section in [key for key in content if key not in ("format", "version", "problems", "nodes")]:
        if chance.random() < (section_share / 4 if section == "vms" else section_share):
            del content[section]
            content["problems"].append({"where": section, "message": "Zugriff verweigert", "remedy": "Run as admin."})
    unwraps = chance.random() < 0.3
    for entry in list(_objects(list(content.values()))):
        for key, value in list(entry.items()):
            if chance.random() < property_share:
                entry[key] = None
                if chance.random() < 0.5:
                    del entry[key]
            elif unwraps and isinstance(value, list) and len(value) == 1:
                entry[key] = value[0]


def _objects(value: Any) -> Iterator[Json]:
    if isinstance(value, dict):
        yield value
    for inner in value.values() if isinstance(value, dict) else value if isinstance(value, list) else ():
        yield from _objects(inner)
