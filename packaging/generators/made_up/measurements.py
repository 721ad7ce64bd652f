"""The sections of an inventory that the collector measures: samples, history and past migrations."""

import random
from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta

from made_up.cluster import Host, Json, MadeUpCluster, Vm, Volume
from made_up.loads import assigned_bytes, host_cpu_share, host_own_bytes, host_share, scatter, vm_load
from made_up.sections import utc_text

_HOUR = timedelta(hours=1)
_DAY = timedelta(days=1)
_WEEK_HOURS, _YEAR_DAYS = 168, 365
_SAMPLE_SECONDS = 30
READ_SHARE = 0.7
_GROWTH_PER_DAY = 0.0005
"""Of the nodes' loads."""
_LINK_SHARE = 0.62
"""The share of its link that a migration gets. Like all figures here, it is made up."""


def samples(cluster: MadeUpCluster) -> list[Json]:
    """Return the section `samples`."""
    return [_sample(cluster, host) for host in cluster.hosts if host.state != "Down"]


def _sample(cluster: MadeUpCluster, host: Host) -> Json:
    now = cluster.collected
    assigned = assigned_bytes(cluster, host, now)
    loads = [(vm, vm_load(vm, now)) for vm in cluster.running_on(host)]
    return {
        "ComputerName": host.name,
        "Start": utc_text(now),
        "Seconds": _SAMPLE_SECONDS,
        "CpuPercent": round(100 * host_cpu_share(cluster, host, now), 1),
        "AvailableMemory": max(0, host.memory_bytes - host_own_bytes(cluster, host) - assigned),
        "AssignedMemory": assigned,
        "VMs": [
            {
                "Id": vm.guid,
                "CpuPercent": round(100 * load.cpu_share, 1),
                "MemoryDemand": load.demand_bytes,
                "ReadIops": round(load.iops * READ_SHARE),
                "WriteIops": round(load.iops * (1 - READ_SHARE)),
                "ReadBytesPerSecond": round(load.disk_bytes_per_second * READ_SHARE),
                "WriteBytesPerSecond": round(load.disk_bytes_per_second * (1 - READ_SHARE)),
                "NetworkBytesPerSecond": round(load.network_bytes_per_second),
            }
            for vm, load in loads
        ],
    }


def history(cluster: MadeUpCluster) -> list[Json]:
    """Return the section `history`: the last week by the hour, and the last year by the day."""
    this_hour = cluster.collected.replace(minute=0, second=0)
    hours = [this_hour - back * _HOUR for back in range(_WEEK_HOURS, 0, -1)]
    days = [this_hour.replace(hour=0) - back * _DAY for back in range(_YEAR_DAYS, 0, -1)]
    entries = [series for vm in cluster.vms if vm.is_running for series in _of_vm(vm, hours)]
    entries += [series for host in cluster.hosts for series in _of_host(cluster, host, hours, days)]
    entries += [series for volume in cluster.volumes for series in _of_volume(cluster, volume, days)]
    if cluster.drive_bytes:
        footprint = cluster.copies * sum(volume.size_bytes for volume in cluster.volumes)
        entries.append(series_of("PhysicalDisk.Capacity.Size.Total", {}, days, [cluster.pool_bytes] * len(days)))
        entries.append(series_of("PhysicalDisk.Capacity.Size.Used", {}, days, [footprint] * len(days)))
    return entries


def series_of(name: str, subject: Json, moments: Sequence[datetime], values: Sequence[float]) -> Json:
    """Return an entry of the section `history`."""
    # A volume grows by so little of its size in a day that it needs more digits.
    digits = 3
    if ".Size." in name:
        digits = 7
    elif name.endswith(("Throughput.Total", "Bandwidth.Total")):
        digits = 2

    def rounded(value: float) -> str:
        return f"{value:.{digits}g}".replace("e+0", "e").replace("e+", "e")

    ordered = sorted(values)
    return {
        "Series": name,
        **subject,
        "Start": utc_text(moments[0]),
        "StepSeconds": int((moments[1] - moments[0]).total_seconds()),
        "Values": ",".join(map(rounded, values)),
        "Peak": float(rounded(ordered[-1])),
        "Percentile95": float(rounded(ordered[len(ordered) * 95 // 100])),
    }


def _of_vm(vm: Vm, hours: Sequence[datetime]) -> Iterator[Json]:
    loads = [vm_load(vm, hour) for hour in hours]
    subject = {"Id": vm.guid}
    yield series_of("VM.Cpu.Usage", subject, hours, [round(100 * host_share(vm, load.cpu_share), 2) for load in loads])
    yield series_of("VM.Memory.Assigned", subject, hours, [load.assigned_bytes for load in loads])
    if vm.is_dynamic:
        pressures = [round(100 * load.demand_bytes / load.assigned_bytes) for load in loads]
        yield series_of("VM.Memory.Pressure", subject, hours, pressures)
    yield series_of("VHD.IOPS.Total", subject, hours, [round(load.iops) for load in loads])
    yield series_of("VHD.Throughput.Total", subject, hours, [load.disk_bytes_per_second for load in loads])
    bits = [8 * load.network_bytes_per_second for load in loads]
    yield series_of("VMNetworkAdapter.Bandwidth.Total", subject, hours, bits)


def _of_host(cluster: MadeUpCluster, host: Host, hours: Sequence[datetime], days: Sequence[datetime]) -> Iterator[Json]:
    subject = {"Name": host.name}
    cpu = {hour: 100 * host_cpu_share(cluster, host, hour) for hour in hours}
    memory = {hour: float(assigned_bytes(cluster, host, hour)) for hour in hours}
    yield series_of("ClusterNode.Cpu.Usage", subject, hours, list(cpu.values()))

    def year_like(week: dict[datetime, float], spread: float) -> list[float]:
        means = [sum(value for hour, value in week.items() if hour.weekday() == day) / 24 for day in range(7)]
        return [
            means[day.weekday()]
            * (1 - _GROWTH_PER_DAY * (cluster.collected - day).days)
            * scatter(spread, host.name, day.toordinal())
            for day in days
        ]

    yield series_of("ClusterNode.Cpu.Usage", subject, days, year_like(cpu, 0.08))
    yield series_of("ClusterNode.Memory.Usage.Guest", subject, days, year_like(memory, 0.01))


def _of_volume(cluster: MadeUpCluster, volume: Volume, days: Sequence[datetime]) -> Iterator[Json]:
    subject = {"Name": volume.name}
    free = volume.size_bytes - cluster.used_bytes(volume)
    ago = [(cluster.collected - day) / _DAY + scatter(1.0, volume.name, day.toordinal()) - 1 for day in days]
    available = [min(volume.size_bytes, free + volume.growth_bytes_per_day * days_ago) for days_ago in ago]
    yield series_of("Volume.Size.Total", subject, days, [volume.size_bytes] * len(days))
    yield series_of("Volume.Size.Available", subject, days, available)


def migration_events(
    cluster: MadeUpCluster, vms: Sequence[Vm], nights: Sequence[datetime], per_night: int
) -> list[Json]:
    """Return the section `migrationEvents`: on each patch night, some of these VMs moved, one at a time."""
    if len(cluster.hosts) < 2:
        return []
    movable = [vm for vm in vms if vm.is_running and vm.is_clustered]
    events: list[Json] = []
    for night in nights:
        moment = night
        ordered = sorted(movable, key=lambda vm: scatter(1.0, vm.guid, night.toordinal()))
        for vm in sorted(ordered[:per_night], key=lambda vm: vm.host.name):
            chance = random.Random(f"{vm.guid} {night}")
            target = chance.choice([host for host in cluster.hosts if host is not vm.host])
            moment = migration(cluster, events, vm, (vm.host, target), moment, chance, night)
    return events


def migration(
    cluster: MadeUpCluster,
    events: list[Json],
    vm: Vm,
    way: tuple[Host, Host],
    moment: datetime,
    chance: random.Random | None = None,
    loaded_at: datetime | None = None,
) -> datetime:
    """Add the two events of a live migration from one host to another. Returns when the next one begins."""
    chance = chance or random.Random(f"{vm.guid} {moment}")
    memory_bytes = vm_load(vm, loaded_at or moment).assigned_bytes
    copying_seconds = 8 * memory_bytes / (_LINK_SHARE * cluster.migration_bits_per_second)
    # Most scatter a little, and a few are held up by something that no log shows.
    seconds = (3.0 + copying_seconds) * chance.lognormvariate(0.0, 0.1)
    if chance.random() < 0.04:
        seconds *= 1.8
    source = f"{way[0].name}.{cluster.domain}"
    blackout = f"{chance.uniform(0.2, 0.9):.1f}"
    for event, last_property, took in ((20413, way[1].name, 0.0), (20415, blackout, round(seconds, 3))):
        moment += timedelta(seconds=took)
        properties = [vm.name, vm.guid.upper(), last_property]
        events.append({"Id": event, "TimeCreated": utc_text(moment), "MachineName": source, "Properties": properties})
    return moment + timedelta(seconds=chance.randint(2, 9))
