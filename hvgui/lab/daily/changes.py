"""The report's short list of what people have changed. A deleted VM is news, and other changes aren't."""

from collections.abc import Sequence
from pathlib import Path

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.names import list_names, plural
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.reports.daily_report import ReportLine
from hvgui.lab.attention.news import News
from hvgui.lab.daily.first_line import Headline
from hvgui.lab.health.recorded_changes import (
    ChangeTopic,
    RecordedChange,
    changes_in,
    replaced_text,
    replaced_vms,
    shortened,
)


def all_changes(path: Path) -> tuple[RecordedChange, ...]:
    """Return the changes of a recording, with their moments in Unix time. Raises InventoryError."""
    try:
        with Recording.open(path) as recording:
            changes = changes_in(recording, recording.first_ms, recording.last_ms)
            clocks = recording.clock_history()
    except RecordingError as error:
        raise InventoryError(str(error)) from None
    return tuple(change._replace(time_ms=clocks.computer_ms(change.time_ms)) for change in changes)


def deletion_events(changes: Sequence[RecordedChange]) -> dict[str, str]:
    """Return the names of the deleted VMs, by their keys in `Told.events`."""
    return {f"deleted {change.vm}": change.name for change in changes if change.topic is ChangeTopic.DELETED_VM}


def deletion_headlines(changes: Sequence[RecordedChange], news: News) -> list[Headline]:
    """Return what the first line may say of deleted VMs."""
    names = [name for key, name in deletion_events(changes).items() if key in news.events]
    replaced = replaced_vms(changes)
    if gone := [name for name in names if name not in replaced]:
        return [Headline(f"{list_names(gone)} {plural(len(gone), 'was', 'were')} deleted", Rating.WARNING)]
    return [Headline(replaced_text(names), Rating.WARNING)] if names else []


def change_lines(changes: Sequence[RecordedChange], news: News) -> tuple[ReportLine, ...]:
    """Return a few lines that cover all changes. They judge nothing, so they have no color."""
    has_news = not news.events.isdisjoint(deletion_events(changes))
    return tuple(
        ReportLine(sentence, Rating.UNKNOWN, is_new=has_news and topic is ChangeTopic.DELETED_VM)
        for topic, sentence in shortened(changes)
    )
