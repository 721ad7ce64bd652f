"""Sends the window's alerts to the addresses of its daily report, if the user has asked for that."""

from collections.abc import Sequence
from pathlib import Path

import platformdirs
from msgspec.structs import replace
from PySide6.QtCore import QObject

from hvgui.exchange.delivery.message import Message
from hvgui.gui.style.settings import remember, remembered_flag
from hvgui.real_cluster.alerts.presence import are_alerts_announced
from hvgui.real_cluster.alerts.session_alerts import dated_time, name_in_subjects, named
from hvgui.real_cluster.alerts.window_outbox import WindowOutbox
from hvgui.real_cluster.following.session import FollowedSession


def addresses_path(recording: Path) -> Path:
    """Return the file in which the window keeps the addresses of a cluster."""
    return platformdirs.user_config_path("hvgui") / "addresses" / f"{recording.stem}.txt"


def sends_alerts(recording: Path) -> bool:
    """Return whether the user wants the window to send a cluster's alerts."""
    return remembered_flag(_setting(recording))


def remember_sending(recording: Path, is_wanted: bool) -> None:
    """Keep that choice. `SentAlerts.follow_settings` applies it."""
    remember(_setting(recording), is_wanted)


def _setting(recording: Path) -> str:
    return f"sent alerts/{recording.stem}"


class SentAlerts(QObject):
    """Lasts for as long as the window records a cluster."""

    def __init__(self, session: FollowedSession, recording: Path, parent: QObject) -> None:
        super().__init__(parent)
        self._session = session
        self._recording = recording
        self._outbox: WindowOutbox | None = None
        self.follow_settings()

    def follow_settings(self) -> None:
        """Begin or end sending, or read the addresses again."""
        if not sends_alerts(self._recording):
            self.close()
        elif self._outbox is not None:
            self._outbox.read_addresses()
        else:
            cluster = name_in_subjects(self._session.following)
            self._outbox = WindowOutbox(addresses_path(self._recording), self._recording, cluster)

    def send_alerts(self, messages: Sequence[Message], now_ns: int) -> None:
        """Send alerts, unless `hvgui follow` does that for this cluster."""
        if self._outbox is not None and messages and not are_alerts_announced(self._session.following):
            self.send(messages, now_ns)

    def send(self, messages: Sequence[Message], now_ns: int) -> None:
        """Send what only the window knows."""
        if self._outbox is None:
            return
        cluster = name_in_subjects(self._session.following)
        # The window's texts have no day, and a message may be delivered or read much later.
        dated = f"The window noticed this at {dated_time(self._session, now_ns)}."
        self._outbox.post([named(cluster, replace(message, lines=(*message.lines, dated))) for message in messages])

    def new_troubles(self) -> list[str]:
        """Return each sentence on a failed delivery once."""
        troubles = []
        while self._outbox is not None and not self._outbox.troubles.empty():
            troubles.append(self._outbox.troubles.get())
        return troubles

    def close(self) -> None:
        """End sending."""
        if self._outbox is not None:
            self._outbox.close()
            self._outbox = None
