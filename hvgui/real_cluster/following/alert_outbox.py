"""Keeps the alerts of `hvgui follow` in a file until each address has taken them, with what was told so far."""

import threading
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

import msgspec

from hvgui.exchange.delivery.message import Message
from hvgui.lab.daily.told import load_kept, save_kept
from hvgui.real_cluster.following.alert_watch import Alerted
from hvgui.real_cluster.following.alerted_in_0_16 import EarlierAlerted

if TYPE_CHECKING:
    from hvgui.exchange.delivery.recipients import Recipient

_RETRY_SECONDS = 60.0
_MAX_WAITING = 50
"""An address that is down for weeks gets only so many of the newest alerts."""


class _Kept(msgspec.Struct, omit_defaults=True):
    known: Alerted = Alerted()
    waiting: dict[str, list[Message]] = {}
    """By the key of each address."""
    alerted: EarlierAlerted | None = None
    """What hvgui 0.16 has kept in place of `known`."""


class AlertOutbox:
    """Delivers on a thread of its own, so that a slow server holds up no poll. Any thread may call it."""

    def __init__(self, path: Path, recipients: Sequence[Recipient], on_trouble: Callable[[str], object]) -> None:
        self._path = path
        self._recipients = recipients
        self._on_trouble = on_trouble
        kept = load_kept(path, _Kept) or _Kept()
        known = kept.known if kept.alerted is None else Alerted(kept.alerted.as_told())
        self._kept = _Kept(known, {one.key: kept.waiting.get(one.key, []) for one in recipients})
        self._lock = threading.Lock()
        self._wake = threading.Event()
        self._is_closing = False
        self._failures: dict[str, str] = {}
        self._thread = threading.Thread(target=self._run, name="hvgui-alerts", daemon=True)

    def alerted(self) -> Alerted:
        """Return what was told so far."""
        with self._lock:
            return self._kept.known

    @property
    def has_waiting(self) -> bool:
        """Return whether an alert hasn't been delivered."""
        return any(self._kept.waiting.values())

    def post(self, messages: Sequence[Message], alerted: Alerted) -> None:
        """Store alerts together with what they tell, so that a kill can't lose one. They are sent afterward."""
        with self._lock:
            if not messages and alerted == self._kept.known:
                return
            self._kept.known = alerted
            for waiting in self._kept.waiting.values():
                waiting.extend(messages)
                del waiting[:-_MAX_WAITING]
            self._save()
        if messages:
            self._wake.set()

    def start(self) -> None:
        """Begin to deliver, also what an earlier run has left."""
        self._thread.start()

    def close(self) -> None:
        """Try once more to deliver what waits, and end the thread."""
        self._is_closing = True
        self._wake.set()
        if self._thread.is_alive():
            self._thread.join()

    def deliver(self) -> None:
        """Send each address its alerts in order, up to the first that fails."""
        for recipient in self._recipients:
            waiting = self._kept.waiting[recipient.key]
            why = ""
            while waiting and not why:
                message = waiting[0]
                why = recipient.deliver(message)
                with self._lock:
                    if not why and waiting[0] is message:
                        del waiting[0]
                        self._save()
            if why and why != self._failures.get(recipient.key):
                self._on_trouble(f"{why} The alert is kept, and tried again every minute.")
            self._failures[recipient.key] = why

    def _run(self) -> None:
        while True:
            self._wake.clear()
            is_last = self._is_closing
            self.deliver()
            if is_last:
                return
            self._wake.wait(_RETRY_SECONDS)

    def _save(self) -> None:
        if why := save_kept(self._path, self._kept):
            self._on_trouble(why)
