"""Sends the window's alerts to the saved addresses, with a file and a thread of its own."""

import queue
import threading
from collections.abc import Sequence
from pathlib import Path

from hvgui.exchange.delivery.addresses import AddressError
from hvgui.exchange.delivery.message import Message
from hvgui.real_cluster.alerts.outbox import AlertOutbox
lazy from hvgui.exchange.delivery.recipients import recipients_of


class WindowOutbox:
    """No call waits for a server or for Apprise's import. The window is the only writer of its recording."""

    def __init__(self, addresses: Path, recording: Path, cluster: str) -> None:
        self.troubles: queue.SimpleQueue[str] = queue.SimpleQueue()
        self._addresses = addresses
        self._path = Path(f"{recording}-alerted-by-window")
        self._cluster = cluster
        self._outbox: AlertOutbox | None = None
        self._posted: queue.SimpleQueue[Sequence[Message] | None] = queue.SimpleQueue()
        """None ends the thread."""
        self._must_read = threading.Event()
        self._thread = threading.Thread(target=self._run, name="hvgui-window-alerts", daemon=True)
        self._thread.start()
        self.read_addresses()

    def read_addresses(self) -> None:
        """Go on with the addresses that are saved now."""
        self._must_read.set()
        self._posted.put(())

    def post(self, messages: Sequence[Message]) -> None:
        """Have messages sent."""
        self._posted.put(messages)

    def close(self) -> None:
        """Try once more to deliver what waits, without waiting for that. The rest stays in the file."""
        self._posted.put(None)

    def _run(self) -> None:
        while (messages := self._posted.get()) is not None:
            if self._must_read.is_set() or self._outbox is None:
                self._must_read.clear()
                self._open()
            if self._outbox is not None and messages:
                self._outbox.post(messages)
        if self._outbox is not None:
            self._outbox.close()

    def _open(self) -> None:
        if self._outbox is not None:
            self._outbox.close()
            self._outbox = None
        try:
            recipients = recipients_of(self._addresses)
        except AddressError as error:
            self.troubles.put(f"The window can't send its alerts. {error}")
            return
        self._outbox = AlertOutbox(self._path, recipients, self.troubles.put)
        self._outbox.cluster = self._cluster
        self._outbox.start()
