"""Keeps alerts in a file until each recipient has taken them, together with what was told so far."""

import threading
import time
from collections.abc import Callable, Sequence
from pathlib import Path

from hvgui.cluster.results.rating import Rating
from hvgui.exchange.delivery.backlog import Addressee, Backlog, predecessors
from hvgui.exchange.delivery.failures import FailureKind, Undelivered
from hvgui.exchange.delivery.message import Message
from hvgui.exchange.delivery.outbox import Outbox
from hvgui.exchange.delivery.queues import deliver_to_all, queues_of
from hvgui.lab.daily.told import load_kept, save_kept
from hvgui.real_cluster.alerts.alerted_in_0_16 import EarlierAlerted
from hvgui.real_cluster.alerts.watch import Alerted
lazy from hvgui.exchange.delivery.keys_of_0_16 import heirs_of_0_16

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
    """Return how long a server's queue waits for its next try."""
    if not failed_tries:
        return _LOOK_SECONDS
    return min(_FIRST_PAUSE_SECONDS * 2.0 ** min(failed_tries - 1, 16), _LONGEST_PAUSE_SECONDS)


def _unix_ms() -> int:
    return time.time_ns() // 1_000_000


class AlertOutbox:
    """Each server has a thread of its own, so that it holds up no poll and no other. Any thread may call this."""

    def __init__(
        self,
        path: Path,
        recipients: Sequence[Addressee],
        on_trouble: Callable[[str], object],
        now_ms: Callable[[], int] = _unix_ms,
    ) -> None:
        self.cluster = "hvgui"
        """What the subjects of the outbox's own messages begin with."""
        self._path = path
        self._recipients = recipients
        self._on_trouble = on_trouble
        self._kept = _taken_over(load_kept(path, _Kept) or _Kept(), recipients)
        self._outbox = Outbox(self._kept, recipients, self._write, now_ms, on_trouble)
        self._is_closing = False
        self._reported: dict[str, Undelivered | None] = {}
        """The failure of each recipient that `on_trouble` has last got."""
        queues = queues_of(recipients)
        self._wakes = [threading.Event() for _ in queues]
        self._threads = [
            threading.Thread(target=self._run, args=arguments, name="hvgui-alerts", daemon=True)
            for arguments in zip(queues, self._wakes, strict=True)
        ]

    def alerted(self) -> Alerted:
        """Return what was told so far."""
        return self._kept.known

    @property
    def why_unsaved(self) -> str:
        """Return why the file can't be written. Empty: it can."""
        return self._outbox.why_unsaved

    @property
    def has_undelivered(self) -> bool:
        """Return whether an alert still waits, or was set aside."""
        with self._outbox.lock:
            return any(self._kept.waiting.values()) or self._outbox.has_set_aside

    def post(self, messages: Sequence[Message], alerted: Alerted | None = None) -> None:
        """Store alerts together with what they tell, so that a kill can't lose one. They are sent afterward."""
        with self._outbox.lock:
            if not messages and alerted == self._kept.known:
                return
            self._kept.known = alerted or self._kept.known
            for waiting in self._kept.waiting.values():
                waiting.extend(messages)
                if len(waiting) > _MAX_WAITING + 2:
                    waiting[1:-_MAX_WAITING] = [_DROPPED]  # The first one may be on its way.
            self._outbox.save()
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
        deliver_to_all(self._recipients, self._deliver_to)

    def _wake_all(self) -> None:
        for wake in self._wakes:
            wake.set()

    def _run(self, queue: Sequence[Addressee], wake: threading.Event) -> None:
        failed_rounds = 0
        while True:
            wake.clear()
            is_last = self._is_closing
            has_failed = False
            # Those who have failed come last, because they may take long to fail again.
            for recipient in sorted(queue, key=lambda recipient: recipient.key in self._kept.failures):
                failed = self._deliver_to(recipient)
                has_failed |= failed is not None
                # A server that has just kept the end waiting isn't tried again.
                if self._is_closing and failed and failed.kind is FailureKind.PASSING:
                    return
            if is_last:
                return
            failed_rounds = failed_rounds + 1 if has_failed else 0
            wake.wait(pause_seconds(failed_rounds))

    def _deliver_to(self, recipient: Addressee) -> Undelivered | None:
        failed = self._outbox.send_waiting(recipient) or self._outbox.send_notes(recipient, self.cluster)
        if failed and failed != self._reported.get(recipient.key):
            self._on_trouble(f"{failed.why} The alert is kept, and tried again.")
        self._reported[recipient.key] = failed
        return failed

    def _write(self) -> str:
        why = save_kept(self._path, self._kept)
        if why and why != self.why_unsaved:
            self._on_trouble(why)
        return why


def _taken_over(kept: _Kept, recipients: Sequence[Addressee]) -> _Kept:
    """Return what an earlier run has left, for today's recipients."""
    behind = sorted(filter(kept.waiting.get, kept.waiting), key=lambda key: -len(kept.waiting[key]))
    heirs = predecessors(recipients, list(kept.waiting), behind)
    known = kept.known
    if kept.alerted is not None:
        known = Alerted(kept.alerted.as_told())
        heirs = heirs_of_0_16(recipients, kept.waiting) or heirs
    kept.hand_over(heirs)
    waiting = {recipient.key: kept.waiting.get(recipient.key, []) for recipient in recipients}
    failures = {key: failure for key, failure in kept.failures.items() if key in waiting}
    return _Kept(waiting, failures, known)
