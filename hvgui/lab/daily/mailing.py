"""Sends each recipient the report with its own news, and keeps what it was told as soon as it has it."""

from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.exchange.delivery.backlog import Addressee, BadLine, predecessors
from hvgui.exchange.delivery.failures import Undelivered
from hvgui.exchange.delivery.message import report_message
from hvgui.exchange.delivery.outbox import Outbox, with_notes
from hvgui.exchange.delivery.queues import deliver_to_all
from hvgui.exchange.reports.daily_report import DailyReport
from hvgui.lab.attention.told import Told
from hvgui.lab.daily.morning import Morning, UnreadMorning
from hvgui.lab.daily.news import Telling, telling_of
from hvgui.lab.daily.told import TERMINAL, Reported, load_reported, save_reported
lazy from hvgui.exchange.delivery.keys_of_0_16 import heirs_of_0_16


class Mailed(NamedTuple):
    """The outcome of a morning."""

    report: DailyReport
    """That of the recipient who knew least."""
    failures: list[str]
    why_unsaved: str


class Mailing:
    """One morning's reports. The caller keeps other reports away from the file."""

    def __init__(self, recipients: Sequence[Addressee], path: Path | None, now_ms: int, *, is_recorded: bool) -> None:
        """`path` keeps what is known between two runs. Without a recording, that's only which recipients fail."""
        self._recipients = recipients
        self._path = path
        self._now_ms = now_ms
        self._is_recorded = is_recorded
        self._kept = load_reported(path) if path else Reported(readers={})
        self._needs_file = is_recorded or bool(self._kept.listed)
        if recipients:
            self._take_over()
        self._set_aside: list[str] = []
        self._outbox = Outbox(self._kept, recipients, self._write, lambda: now_ms, self._set_aside.append)
        self._unsent: dict[str, Telling] = {}
        """The reports that are due, by the keys of their recipients."""

    def tell(self, morning: Morning | UnreadMorning, *, only_news: bool, retry_seconds: Sequence[float] = ()) -> Mailed:
        """Send the reports. A new recipient begins where the terminal stands."""
        readers = self._kept.readers
        outbox = self._outbox
        on_terminal = readers.get(TERMINAL, Told())
        known = {one.key: readers.get(one.key, on_terminal) for one in self._recipients}
        least = min(known.values(), key=lambda told: told.until_ms or 0, default=on_terminal)
        printed = telling_of(morning, least, self._now_ms).report
        for key, told in known.items():
            telling = telling_of(morning, told, self._now_ms)
            if only_news and not telling.report.has_news:
                readers[key] = telling.if_delivered
            else:
                readers[key] = telling.if_undelivered
                self._unsent[key] = telling
        without_report = [one for one in self._recipients if one.key not in self._unsent]
        if self._recipients:
            outbox.save()  # A full disk shows now, while the reports can still tell of it.
        failures = deliver_to_all(self._recipients, self._send_report, retry_seconds)
        # Only now is it known who still fails.
        send_notes = partial(outbox.send_notes, cluster=printed.cluster, note=outbox.why_unsaved)
        failures += deliver_to_all(without_report, send_notes)
        readers[TERMINAL] = telling_of(morning, on_terminal, self._now_ms).if_delivered
        outbox.save()
        return Mailed(printed, list(dict.fromkeys((*failures, *self._set_aside))), outbox.why_unsaved)

    def _take_over(self) -> None:
        kept = self._kept
        failures = kept.failures
        # Another task may send the same recording's reports to other addresses, so nobody is forgotten.
        known = [*kept.readers, *kept.listed]
        behind = sorted(filter(failures.get, kept.listed), key=lambda key: failures[key].since_ms)
        heirs = predecessors(self._recipients, known, behind)
        if known and not kept.listed:
            heirs |= heirs_of_0_16(self._recipients, known)
        kept.hand_over(heirs)
        kept.readers |= {heir: kept.readers[key] for heir, key in heirs.items() if key in kept.readers}
        listed = tuple(recipient.key for recipient in self._recipients)
        # The next mistake in the file has the same key as one that was corrected, and is another one.
        corrected = {BadLine(number, "").key for number in range(1, len(kept.listed) + 1)}.difference(listed)
        for key in corrected.union(heirs.values()):
            for by_key in (kept.readers, kept.waiting, failures):
                by_key.pop(key, None)
        kept.listed = listed

    def _send_report(self, recipient: Addressee) -> Undelivered | None:
        """Send all that is due. After a failure, another call goes on from there."""
        outbox = self._outbox
        key = recipient.key
        failed = outbox.send_waiting(recipient)
        if failed or key not in self._unsent:
            return failed

        def count_as_told() -> None:
            self._kept.readers[key] = self._unsent.pop(key).if_delivered

        message = with_notes(report_message(self._unsent[key].report), list(filter(None, [outbox.why_unsaved])))
        return outbox.send(recipient, message, count_as_told) or outbox.send_waiting(recipient)

    def _write(self) -> str:
        self._needs_file |= bool(self._kept.failures)
        if self._path is None or not self._needs_file:
            return ""
        return save_reported(self._path, self._kept if self._is_recorded else replace(self._kept, readers={}))
