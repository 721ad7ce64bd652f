"""The report's lines on backups: Health's count of last night, and the VMs for which nothing can be said."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.vms.backups import backups_of_last_night, is_backup_current
from hvgui.cluster.values.names import list_names
from hvgui.exchange.reports.daily_report import ReportLine
from hvgui.lab.attention.news import News
from hvgui.requests.health.report import HealthReport

_UNREAD = "backups weren't read"
_UNTIMED = "backups have no time"


def backup_events(cluster: Cluster) -> set[str]:
    """Return the keys in `Told.events` of what is only said once."""
    events = {_UNTIMED}
    if backups_of_last_night(cluster).unread:
        events.add(_UNREAD)
    return events


def backup_rating(cluster: Cluster) -> Rating:
    """Return what the backups add to Health's rating, which only has the missed ones."""
    return Rating.UNKNOWN if backups_of_last_night(cluster).unread else Rating.GOOD


def backup_lines(cluster: Cluster, health: HealthReport, news: News) -> tuple[ReportLine, ...]:
    """Return the lines. A missed backup is news as a finding, and here only one that wasn't read is."""
    lines = [
        ReportLine(
            f"{card.answer}.", card.rating, detail=card.detail and f"{card.detail}.", is_new=_UNREAD in news.events
        )
        for card in health.cards
        if card.key == "backups"
    ]
    if health.collected and _UNTIMED in news.events and (names := _vms_without_backup_time(cluster)):
        text = f"The backups of {list_names(names)} aren't checked."
        lines.append(ReportLine(text, Rating.UNKNOWN, detail="Hyper-V knows of none, and some programs never tell it."))
    return tuple(lines)


def _vms_without_backup_time(cluster: Cluster) -> list[str]:
    in_use = (vm for vm in cluster.vms.values() if vm.state.holds_memory and is_backup_current(cluster, vm))
    return [vm.name for vm in in_use if vm.protection.backup_age_seconds is None]
