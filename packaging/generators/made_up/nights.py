"""Made-up patch nights, as the logs and the performance history of a cluster would have them.

Nothing here comes from hvgui's engine. An administrator works by hand, so there are pauses between the steps.
"""

import random
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import NamedTuple

from made_up.cluster import Host, Json, MadeUpCluster, Vm
from made_up.loads import vm_load
from made_up.measurements import READ_SHARE, migration, series_of
from made_up.sections import utc_text

_STEP = timedelta(minutes=15)
_STEPS = 7 * 96
_PROBES_PER_STEP = 90
_SECOND = timedelta(seconds=1)
_MINUTE = timedelta(minutes=1)
_MISSED_PER_WRITTEN = 5.6
_REPAIR_BYTES_PER_SECOND = 760e6


class Absence(NamedTuple):
    """A time in which a node's drives missed writes, and its repair."""

    host: Host
    left: datetime
    back: datetime
    repaired: datetime
    missed_bytes: float

    def bytes_at(self, moment: datetime) -> float:
        """Return what the node has to catch up. It grows more slowly the longer the node is away."""
        if self.left < moment <= self.back:
            return float(self.missed_bytes * ((moment - self.left) / (self.back - self.left)) ** 0.9)
        left_share = (self.repaired - moment) / (self.repaired - self.back)
        return self.missed_bytes * left_share if 0 < left_share <= 1 else 0.0


@dataclass
class NightLog:
    """What the nights so far have left behind."""

    migrations: list[Json] = field(default_factory=list)
    events: list[Json] = field(default_factory=list)
    absences: list[Absence] = field(default_factory=list)


def written_per_second(vms: Sequence[Vm], moment: datetime) -> float:
    """Return how fast guests write."""
    return sum(vm_load(vm, moment).disk_bytes_per_second for vm in vms if vm.is_running) * (1 - READ_SHARE)


def patch(
    cluster: MadeUpCluster, log: NightLog, hosts: Sequence[Host], vms: Sequence[Vm], start: datetime, minutes: float
) -> None:
    """Drain, update, restart and resume one node after the other. Only `vms` move; updates take about `minutes`."""
    chance = random.Random(f"{cluster.name} {start}")
    moment = start

    def add_event(host: Host, provider: str, number: int) -> None:
        offset = (start.utcoffset() or timedelta()) // _MINUTE
        where = {"UtcOffsetMinutes": offset, "MachineName": f"{host.name}.{cluster.domain}", "Properties": []}
        about = {"ProviderName": f"Microsoft-Windows-{provider}", "Id": number, "TimeCreated": utc_text(moment)}
        log.events.append(about | where)

    for host in hosts:
        drained_vms = [vm for vm in vms if vm.host is host and vm.is_running and vm.is_clustered]
        targets = [chance.choice([other for other in cluster.hosts if other is not host]) for _ in drained_vms]
        left = moment
        for vm, target in zip(drained_vms, targets, strict=True):
            moment = migration(cluster, log.migrations, vm, (host, target), moment)
        for provider, number, seconds in (
            ("WindowsUpdateClient", 43, chance.uniform(40, 150)),
            ("Kernel-General", 13, 60 * minutes * chance.uniform(0.85, 1.2)),
            ("Kernel-General", 12, chance.uniform(330, 450)),
            ("WindowsUpdateClient", 19, chance.uniform(100, 200)),
        ):
            moment += round(seconds) * _SECOND
            add_event(host, provider, number)
        if cluster.drive_bytes:
            written = written_per_second(cluster.vms, left + (moment - left) / 2) * (moment - left).total_seconds()
            missed = _MISSED_PER_WRITTEN * chance.uniform(0.8, 1.2) * written * cluster.copies / len(cluster.hosts)
            repaired = moment + round(missed / _REPAIR_BYTES_PER_SECOND) * _SECOND
            log.absences.append(Absence(host, left, moment, repaired, missed))
            moment = repaired
        moment += chance.randint(30, 150) * _SECOND
        for vm, target in zip(drained_vms, targets, strict=True):
            moment = migration(cluster, log.migrations, vm, (target, host), moment)
        moment += chance.randint(60, 240) * _SECOND


def event_logs(cluster: MadeUpCluster, oldest: datetime) -> list[Json]:
    """Return the section `eventLogs`."""
    names = (f"{host.name}.{cluster.domain}" for host in cluster.hosts)
    return [{"MachineName": name, "LogName": "System", "Oldest": utc_text(oldest)} for name in names]


def resync_history(cluster: MadeUpCluster, log: NightLog) -> list[Json]:
    """Return what each node had to catch up in the last week, as averages of a quarter of an hour."""
    last = cluster.collected.replace(minute=0, second=0)
    moments = [last - back * _STEP for back in range(_STEPS, 0, -1)]

    def average(host: Host, start: datetime) -> float:
        absences = [absence for absence in log.absences if absence.host is host]
        absences = [absence for absence in absences if absence.left < start + _STEP and start < absence.repaired]
        probes = [start + _STEP * (part + 0.5) / _PROBES_PER_STEP for part in range(_PROBES_PER_STEP)]
        return sum(absence.bytes_at(probe) for absence in absences for probe in probes) / _PROBES_PER_STEP

    return [
        series_of("ClusterNode.Storage.Degraded", {"Name": host.name}, moments, [average(host, at) for at in moments])
        for host in cluster.hosts
    ]
