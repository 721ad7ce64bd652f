"""The alerts of one run of `hvgui follow --notify`, including those on whatever stops it."""

import argparse
import os
import queue
import time
from pathlib import Path
from typing import Self

from hvgui.cli.sending import cause_of_stop, entered_name, kept_path, mistakes_among, read_recipients
from hvgui.cli.terminal import BAD_INPUT, FAILURE, SUCCESS, BadInputError, print_error
from hvgui.cluster.results.rating import Rating
from hvgui.exchange.delivery.message import Message
from hvgui.exchange.files.file_lock import FileLock
from hvgui.lab.daily.risks import LabRisks
from hvgui.lab.messages.frames import FollowingStatus
from hvgui.real_cluster.alerts.outbox import AlertOutbox
from hvgui.real_cluster.alerts.presence import announce_alerts
from hvgui.real_cluster.alerts.session_alerts import Alerts, named
from hvgui.real_cluster.alerts.told_causes import ToldCauses
from hvgui.real_cluster.following.session import FollowedSession


class Alerting:
    """Delivers while it's entered. An error that leaves it is sent as the cause of the stop."""

    def __init__(self, options: argparse.Namespace) -> None:
        """Raises BadInputError if no address can be read, or another instance is running."""
        recipients = read_recipients(options.notify)
        alerted = kept_path(options, "alerted")
        lock_path = Path(f"{alerted}-lock")
        self._lock = FileLock.taken(lock_path) or FileLock.taken(lock_path)
        if self._lock is None and os.path.isfile(lock_path):  # noqa: PTH113  it never raises
            raise BadInputError(f"Can't keep the alerts in {alerted}. Stop the other hvgui that sends them.")
        self._alerted = alerted
        self._mistakes = mistakes_among(recipients)
        self._troubles: queue.SimpleQueue[str] = queue.SimpleQueue()
        self._outbox = AlertOutbox(alerted, recipients, self._troubles.put)
        self._outbox.cluster = entered_name(options)
        self._causes = ToldCauses(alerted)
        self._session: FollowedSession | None = None
        self._presence: FileLock | None = None

    def __enter__(self) -> Self:
        for mistake in self._mistakes:
            print_error(mistake)
        self._outbox.start()
        return self

    def __exit__(self, _kind: object, error: BaseException | None, _traceback: object) -> None:
        try:
            cause = cause_of_stop(error) if isinstance(error, Exception) else ""
            if cause and self._causes.take_if_due(cause, time.time()):
                lines = (cause, "No alerts come until that is mended.")
                message = named(self._outbox.cluster, Message("It can't be followed", lines, Rating.BAD))
                alerted = self._outbox.alerted()
                self._outbox.post([message], alerted.after_failed_start() if self._has_not_connected() else alerted)
            self.deliver_the_rest()
        finally:
            for lock in filter(None, (self._presence, self._lock)):
                lock.release()

    def _has_not_connected(self) -> bool:
        """Only after that is it true and worth a message that the connection is back."""
        if self._session is None:
            return False
        connected = self._session.connected
        return connected.done() and not connected.cancelled() and connected.exception() is not None

    def watch(self, session: FollowedSession, risks: LabRisks | None) -> None:
        """Send the alerts of a session that hasn't started yet. Raises BadInputError."""
        if self._lock is None:
            try:
                Path(f"{self._alerted}-lock").touch()
            except OSError as error:
                reason = (error.strerror or str(error)).lower()
                raise BadInputError(f"Can't keep the alerts in {self._alerted}: {reason}.") from None
            raise BadInputError(f"Can't keep the alerts in {self._alerted}. Start the command again.")
        self._session = session
        Alerts(session, self._outbox, risks)

    def announce(self, status: FollowingStatus) -> None:
        """Show a window that it needn't send the alerts of a cluster that has been read."""
        self._presence = announce_alerts(status)

    def tell_troubles(self) -> None:
        """Print new failures of deliveries, and send why a file can't be written, although following goes on."""
        self._print_troubles()
        why_not_recording = self._session.following.why_not_recording if self._session else ""
        cause = why_not_recording or self._outbox.why_unsaved
        if cause and self._causes.take_if_due(cause, time.time()):
            subject = "It isn't being recorded" if why_not_recording else "Its alerts can't be kept"
            self._outbox.post([named(self._outbox.cluster, Message(subject, (cause,), Rating.WARNING))])

    def deliver_the_rest(self) -> None:
        """Try once more to deliver what waits."""
        self._outbox.close()
        self._print_troubles()

    def exit_code(self) -> int:
        """Return how the deliveries have gone."""
        if self._mistakes:
            return BAD_INPUT
        return FAILURE if self._outbox.has_undelivered else SUCCESS

    def _print_troubles(self) -> None:
        while not self._troubles.empty():
            print_error(self._troubles.get())
