"""The report's lines on space: each volume of a cluster, or each drive of a host, with the days that it lasts."""

import math

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.space_runway import FORESEEABLE_DAYS, SpaceRunway, runway_text, space_runway
from hvgui.cluster.rules.storage.volume_space import StoragePlace, place_size, rating_of_space
from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.reports.daily_report import ReportLine


def volume_lines(cluster: Cluster) -> tuple[ReportLine, ...]:
    """Return a line for each place, the most urgent first."""
    places = [(volume.name, StoragePlace(volume.id)) for volume in cluster.volumes.values()]
    if cluster.is_standalone:
        places += [
            (drive.name.removesuffix(":"), StoragePlace.on_drive(drive)) for drive in cluster.node_drives.values()
        ]
    places.sort(key=lambda named: -_used_share(cluster, named[1]))
    lines = (_line(cluster, name, place) for name, place in places)
    return tuple(sorted(lines, key=lambda line: (-line.rating.rank, _days_or_never(line))))


def _used_share(cluster: Cluster, place: StoragePlace) -> float:
    size = place_size(cluster, place)
    return 0.0 if size is None else size.used_share


def _days_or_never(line: ReportLine) -> float:
    return math.inf if line.days_left is None else line.days_left


def _line(cluster: Cluster, name: str, place: StoragePlace) -> ReportLine:
    if place.volume is not None and cluster.volumes[place.volume].state is VolumeState.OFFLINE:
        return ReportLine("offline.", Rating.BAD, name, key=name)
    size = place_size(cluster, place)
    runway = space_runway(cluster, place)
    if size is None or runway is None:
        return ReportLine("its space wasn't read.", Rating.UNKNOWN, name, key=name)
    days = runway.days if runway.is_known and runway.days <= FORESEEABLE_DAYS else None
    text = f"{format_bytes(size.room_bytes)} free, {_runway_clause(runway, size.room_before_critical_bytes)}."
    if not size.room_before_critical_bytes:
        days = 0.0
    return ReportLine(text, rating_of_space(size.used_share, days), name, key=name, days_left=days)


def _runway_clause(runway: SpaceRunway, room_bytes: int) -> str:
    if not room_bytes:
        return "critically full"
    if not (runway.is_known and runway.has_date):
        return "growth unknown"
    if runway.days > FORESEEABLE_DAYS:
        return "lasts for years"
    return f"about {runway_text(runway.days)} left"
