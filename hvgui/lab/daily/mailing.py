"""Sends each recipient the report with its own news, and keeps what it was told as soon as it has it."""

import threading
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from hvgui.exchange.delivery.backlog import (
    Addressee,
    Backlog,
    BadLine,
    Failure,
    failure_notes,
    for_each_at_once,
    is_overdue,
    note_heard,
    notes_message,
    predecessors,
    with_notes,
)
from hvgui.exchange.delivery.message import Message, report_message
from hvgui.exchange.reports.daily_report import DailyReport
from hvgui.lab.attention.told import Told
from hvgui.lab.daily.morning import Morning, UnreadMorning
from hvgui.lab.daily.news import Telling, telling_of
from hvgui.lab.daily.told import TERMINAL, load_kept, load_readers, reported_path, save_kept


class _Undelivered(Backlog):
    """Only the later parts of a long report wait here. If its first part fails, the next report has its news."""

    listed: tuple[str, ...] = ()
    """The keys of the last run's recipients."""


class Mailed(NamedTuple):
    """The outcome of a morning."""

    report: DailyReport
    """That of the recipient who knew least."""
    failures: list[str]
    why_unsaved: str


class Mailing:
    """One morning's reports. The caller holds the `report_lock` of the recording."""

    def __init__(self, recipients: Sequence[Addressee], recording: Path | None, undelivered: Path | None) -> None:
        """`undelivered` is the file that keeps which recipients fail."""
        self._recipients = recipients
        self._recording = recording
        self._path = undelivered
        self._readers = load_readers(recording) if recording else {}
        self._backlog = (load_kept(undelivered, _Undelivered) if undelivered else None) or _Undelivered()
        self._needs_file = recording is not None or bool(self._backlog.listed)
        self._lock = threading.Lock()
        self._why_unsaved = ""
        self._addressed: set[str] = set()
        """The keys of those who were sent a report this morning, or have failed."""
        if recipients:
            self._take_over()

    def tell(self, morning: Morning | UnreadMorning, now_ms: int, *, only_news: bool) -> Mailed:
        """Send the reports. A new recipient begins where the terminal stands."""
        on_terminal = self._readers.get(TERMINAL, Told())
        known = {one.key: self._readers.get(one.key, on_terminal) for one in self._recipients}
        least = min(known.values(), key=lambda told: told.until_ms or 0, default=on_terminal)
        printed = telling_of(morning, least, now_ms).report
        tellings = {key: telling_of(morning, told, now_ms) for key, told in known.items()}
        self._readers |= {key: telling.if_undelivered for key, telling in tellings.items()}
        self._backlog.note_bad_lines(self._recipients, now_ms)
        if self._recipients:
            self._save()  # A full disk shows now, while the reports can still tell of it.

        def send_report(recipient: Addressee) -> str:
            return self._send_report(recipient, tellings[recipient.key], now_ms, only_news=only_news)

        def send_notes(recipient: Addressee) -> str:
            return self._send_notes(recipient, printed.cluster, now_ms)

        failures = for_each_at_once(self._recipients, send_report)
        # Only now is it known who still fails.
        unaddressed = [one for one in self._recipients if one.key not in self._addressed]
        failures += for_each_at_once(unaddressed, send_notes)
        self._readers[TERMINAL] = telling_of(morning, on_terminal, now_ms).if_delivered
        self._save()
        return Mailed(printed, list(filter(None, failures)), self._why_unsaved)

    def _take_over(self) -> None:
        backlog = self._backlog
        failures = backlog.failures
        # Another task may send the same recording's reports to other addresses, so nobody is forgotten.
        known = [*self._readers, *backlog.listed]
        behind = sorted(filter(failures.get, backlog.listed), key=lambda key: failures[key].since_ms)
        heirs = predecessors(self._recipients, known, behind)
        backlog.hand_over(heirs)
        self._readers |= {heir: self._readers[key] for heir, key in heirs.items() if key in self._readers}
        listed = tuple(recipient.key for recipient in self._recipients)
        # The next mistake in the file has the same key as one that was corrected, and is another one.
        corrected = {BadLine(number, "").key for number in range(1, len(backlog.listed) + 1)}.difference(listed)
        for key in corrected.union(heirs.values()):
            for kept in (self._readers, backlog.waiting, failures):
                kept.pop(key, None)
        backlog.listed = listed

    def _send_report(self, recipient: Addressee, telling: Telling, now_ms: int, *, only_news: bool) -> str:
        """Return why a recipient hasn't got all that is due."""
        if why := self._send_waiting(recipient, now_ms):
            self._addressed.add(recipient.key)
            return why
        if only_news and not telling.report.has_news:
            with self._lock:
                self._readers[recipient.key] = telling.if_delivered
            return ""
        self._addressed.add(recipient.key)
        unheard, notes = self._notes_for(recipient)
        message = with_notes(report_message(telling.report), notes)
        return self._send(recipient, message, telling.if_delivered, unheard, now_ms)

    def _send_notes(self, recipient: Addressee, cluster: str, now_ms: int) -> str:
        """Tell a recipient without news of the troubles that can't wait."""
        unheard, notes = self._notes_for(recipient)
        if not is_overdue(unheard, now_ms) and not self._why_unsaved:
            return ""
        return self._send(recipient, notes_message(cluster, notes), self._readers[recipient.key], unheard, now_ms)

    def _notes_for(self, recipient: Addressee) -> tuple[list[Failure], tuple[str, ...]]:
        with self._lock:
            unheard = self._backlog.unheard_by(recipient.key, self._backlog.listed)
            return unheard, (*failure_notes(unheard), *filter(None, [self._why_unsaved]))

    def _send(self, recipient: Addressee, message: Message, told: Told, heard: list[Failure], now_ms: int) -> str:
        """`told` and `heard` are what the recipient knows once it has the message."""
        key = recipient.key
        first, *later = recipient.parts_of(message)
        why = recipient.deliver(first)
        with self._lock:
            self._backlog.note_outcome(key, why, now_ms)
            if not why:
                self._readers[key] = told
                self._backlog.waiting[key] = later
                note_heard(heard, key)
            self._save()
        return why or self._send_waiting(recipient, now_ms)

    def _send_waiting(self, recipient: Addressee, now_ms: int) -> str:
        waiting = self._backlog.waiting.get(recipient.key)
        why = ""
        while waiting and not why:
            why = recipient.deliver(waiting[0])
            with self._lock:
                self._backlog.note_outcome(recipient.key, why, now_ms)
                if not why:
                    del waiting[0]
                self._save()
        return why

    def _save(self) -> None:
        """The parts that wait come first, so that a kill between the two files rather repeats news than loses any."""
        why = ""
        self._needs_file |= bool(self._backlog.failures)
        if self._path is not None and self._needs_file:
            why = save_kept(self._path, self._backlog)
        if self._recording is not None:
            why = save_kept(reported_path(self._recording), self._readers) or why
        self._why_unsaved = why
