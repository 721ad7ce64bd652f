"""Keeps alerts in a file until each recipient has taken them, together with what was told so far."""

import threading
import time
from collections.abc import Callable, Sequence
from pathlib import Path

from hvgui.cluster.results.rating import Rating
from hvgui.exchange.delivery.backlog import (
    Addressee,
    Backlog,
    Failure,
    failure_notes,
    for_each_at_once,
    is_overdue,
    note_heard,
    notes_message,
    predecessors,
    with_notes,
)
from hvgui.exchange.delivery.message import Message
from hvgui.lab.daily.told import load_kept, save_kept
from hvgui.real_cluster.alerts.alerted_in_0_16 import EarlierAlerted
from hvgui.real_cluster.alerts.watch import Alerted

_LOOK_SECONDS = 60.0
"""How often a recipient without alerts looks whether it has to hear of another one's failure."""
_FIRST_PAUSE_SECONDS = 30.0
_LONGEST_PAUSE_SECONDS = 13 * 60.0
"""A try that stalls takes up to two minutes, so that two tries are at most 15 minutes apart."""
_MAX_WAITING = 500
_DROPPED = Message(
    "hvgui: Older alerts were dropped",
    (f"They couldn't be delivered for so long that only the last {_MAX_WAITING} were kept. See hvgui incidents.",),
    Rating.WARNING,
)


class _Kept(Backlog, omit_defaults=True):
    known: Alerted = Alerted()
    alerted: EarlierAlerted | None = None
    """What hvgui 0.16 has kept in place of `known`."""


def pause_seconds(failed_tries: int) -> float:
    """Return how long a recipient waits for its next try."""
    if not failed_tries:
        return _LOOK_SECONDS
    return min(_FIRST_PAUSE_SECONDS * 2.0 ** min(failed_tries - 1, 16), _LONGEST_PAUSE_SECONDS)


def _unix_ms() -> int:
    return time.time_ns() // 1_000_000


class AlertOutbox:
    """Each recipient has a thread of its own, so that it holds up no poll and no other. Any thread may call this."""

    def __init__(
        self,
        path: Path,
        recipients: Sequence[Addressee],
        on_trouble: Callable[[str], object],
        now_ms: Callable[[], int] = _unix_ms,
    ) -> None:
        self.cluster = "hvgui"
        """What the subjects of the outbox's own messages begin with."""
        self.why_unsaved = ""
        self._path = path
        self._recipients = recipients
        self._on_trouble = on_trouble
        self._now_ms = now_ms
        self._kept = _taken_over(load_kept(path, _Kept) or _Kept(), recipients)
        self._kept.note_bad_lines(recipients, now_ms())
        self._lock = threading.Lock()
        self._is_closing = False
        self._reported: dict[str, str] = {}
        """The failure of each recipient that `on_trouble` has last got."""
        self._wakes = {recipient.key: threading.Event() for recipient in recipients}
        self._threads = [
            threading.Thread(target=self._run, args=(recipient,), name="hvgui-alerts", daemon=True)
            for recipient in recipients
        ]

    def alerted(self) -> Alerted:
        """Return what was told so far."""
        with self._lock:
            return self._kept.known

    @property
    def has_waiting(self) -> bool:
        """Return whether an alert hasn't been delivered."""
        with self._lock:
            return any(self._kept.waiting.values())

    def post(self, messages: Sequence[Message], alerted: Alerted | None = None) -> None:
        """Store alerts together with what they tell, so that a kill can't lose one. They are sent afterward."""
        with self._lock:
            if not messages and alerted == self._kept.known:
                return
            self._kept.known = alerted or self._kept.known
            for waiting in self._kept.waiting.values():
                waiting.extend(messages)
                if len(waiting) > _MAX_WAITING + 2:
                    waiting[1:-_MAX_WAITING] = [_DROPPED]  # The first one may be on its way.
            self._save()
        if messages:
            self._wake_all()

    def start(self) -> None:
        """Begin to deliver at once, also what an earlier run has left."""
        for thread in self._threads:
            thread.start()

    def close(self) -> None:
        """Try once more to deliver what waits, and end the threads."""
        self._is_closing = True
        self._wake_all()
        for thread in self._threads:
            if thread.is_alive():
                thread.join()

    def deliver(self) -> None:
        """Try all recipients now, and wait for the outcome. This is for a caller that doesn't `start` the threads."""
        for_each_at_once(self._recipients, self._deliver_to)

    def _wake_all(self) -> None:
        for wake in self._wakes.values():
            wake.set()

    def _run(self, recipient: Addressee) -> None:
        wake = self._wakes[recipient.key]
        failed_tries = 0
        while True:
            wake.clear()
            is_last = self._is_closing
            failed_tries = 0 if self._deliver_to(recipient) else failed_tries + 1
            # A server that has just kept the end waiting isn't tried again.
            if is_last or (failed_tries and self._is_closing):
                return
            wake.wait(pause_seconds(failed_tries))

    def _deliver_to(self, recipient: Addressee) -> bool:
        """Send a recipient its alerts in order, up to the first that fails. Return whether none has."""
        key = recipient.key
        while (due := self._next_for(recipient)) is not None:
            message, told_failures = due
            why = recipient.deliver(message)
            with self._lock:
                if not why:
                    del self._kept.waiting[key][0]
                    note_heard(told_failures, key)
                self._kept.note_outcome(key, why, self._now_ms())
                self._save()
            if why and why != self._reported.get(key):
                self._on_trouble(f"{why} The alert is kept, and tried again.")
            self._reported[key] = why
            if why:
                return False
        return True

    def _next_for(self, recipient: Addressee) -> tuple[Message, list[Failure]] | None:
        """Return a recipient's first message in the size that it takes, and the others' failures that it tells."""
        key = recipient.key
        with self._lock:
            waiting = self._kept.waiting[key]
            unheard = self._kept.unheard_by(key, self._kept.waiting)
            if not waiting and is_overdue(unheard, self._now_ms()):
                waiting.append(notes_message(self.cluster, failure_notes(unheard)))
                note_heard(unheard, key)
                unheard = []
            if not waiting:
                return None
            waiting[:1] = recipient.parts_of(waiting[0])
            # The notes aren't kept with the alert, since they may be untrue by its next try.
            noted = with_notes(waiting[0], failure_notes(unheard))
            return (noted, unheard) if recipient.parts_of(noted) == [noted] else (waiting[0], [])

    def _save(self) -> None:
        why = save_kept(self._path, self._kept)
        if why and why != self.why_unsaved:
            self._on_trouble(why)
        self.why_unsaved = why


def _taken_over(kept: _Kept, recipients: Sequence[Addressee]) -> _Kept:
    """Return what an earlier run has left, for today's recipients."""
    behind = sorted(filter(kept.waiting.get, kept.waiting), key=lambda key: -len(kept.waiting[key]))
    kept.hand_over(predecessors(recipients, list(kept.waiting), behind))
    waiting = {recipient.key: kept.waiting.get(recipient.key, []) for recipient in recipients}
    failures = {key: failure for key, failure in kept.failures.items() if key in waiting}
    known = kept.known if kept.alerted is None else Alerted(kept.alerted.as_told())
    return _Kept(waiting, failures, known)
