"""The report's lines on backups: Health's count of last night, and the VMs for which nothing can be said."""

from collections.abc import Collection

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.vms.backups import backups_of_last_night, is_backup_current
from hvgui.cluster.values.names import list_names, plural
from hvgui.exchange.reports.daily_report import ReportLine
from hvgui.lab.attention.news import News
from hvgui.lab.daily.first_line import Headline
from hvgui.requests.health.report import HealthReport

_UNREAD = "backups weren't read"
_UNTIMED = "backups have no time"


def backup_events(cluster: Cluster, told_events: Collection[str]) -> set[str]:
    """Return the keys in `Told.events` of what is only said once."""
    night = backups_of_last_night(cluster)
    events = {_UNTIMED, *(key for key in map(_untimed_event, cluster.vms.values()) if key in told_events)}
    # A later VM only stands out after a night in which others were backed up.
    if night.done or _UNTIMED not in told_events:
        events.update(map(_untimed_event, _vms_without_backup_time(cluster)))
    if night.unread:
        events.add(_UNREAD)
    return events


def backup_rating(cluster: Cluster) -> Rating:
    """Return what the backups add to Health's rating, which only has the missed ones."""
    return Rating.UNKNOWN if backups_of_last_night(cluster).unread else Rating.GOOD


def backup_lines(cluster: Cluster, health: HealthReport, news: News) -> tuple[ReportLine, ...]:
    """Return the lines. A missed backup is news as a finding, and here only one that is unknown is."""
    lines = [
        ReportLine(
            f"{card.answer}.", card.rating, detail=card.detail and f"{card.detail}.", is_new=_UNREAD in news.events
        )
        for card in health.cards
        if card.key == "backups"
    ]
    if health.collected and _UNTIMED in news.events and (vms := _vms_without_backup_time(cluster)):
        text = f"The backups of {list_names([vm.name for vm in vms])} aren't checked."
        lines.append(ReportLine(text, Rating.UNKNOWN, detail="Hyper-V knows of none, and some programs never tell it."))
    if text := _left_out_text(cluster, news):
        detail = "Other VMs were backed up last night. Check the jobs in your backup program. This is only said once."
        lines.append(ReportLine(f"{text}.", Rating.UNKNOWN, detail=detail, is_new=True))
    return tuple(lines)


def backup_headlines(cluster: Cluster, news: News) -> list[Headline]:
    """Return what the first line says of the lines that are news."""
    unread = "Not all backups could be read" if _UNREAD in news.events else ""
    return [Headline(text, Rating.UNKNOWN) for text in (unread, _left_out_text(cluster, news)) if text]


def _left_out_text(cluster: Cluster, news: News) -> str:
    """Name the VMs without a backup that have come since the first report."""
    names = [vm.name for vm in cluster.vms.values() if _untimed_event(vm) in news.events]
    if not names or _UNTIMED in news.events:
        return ""
    return f"{list_names(names)} {plural(len(names), 'has', 'have')} no backup that Hyper-V knows of"


def _untimed_event(vm: VirtualMachine) -> str:
    return f"no backup time {vm.guid.lower()}"


def _vms_without_backup_time(cluster: Cluster) -> list[VirtualMachine]:
    in_use = (vm for vm in cluster.vms.values() if vm.state.holds_memory and is_backup_current(cluster, vm))
    return [vm for vm in in_use if vm.protection.backup_age_seconds is None]
