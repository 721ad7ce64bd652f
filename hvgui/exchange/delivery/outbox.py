"""Sends what a `Backlog` has, and keeps each outcome at once. Reports and alerts both go through here."""

import threading
from collections.abc import Callable, Sequence

from msgspec.structs import replace

from hvgui.cluster.results.rating import Rating
from hvgui.exchange.delivery.backlog import Addressee, Backlog
from hvgui.exchange.delivery.failures import FailureKind, Undelivered
from hvgui.exchange.delivery.message import Message

_OWN_MESSAGE_AFTER_MS = 3_600_000
"""A failure that has lasted so long is told to the others without waiting for other news."""
_SET_ASIDE_SUBJECT = "hvgui: A message for you was rejected"
_SEE_YOURSELF = "It won't be sent again. Run hvgui report and hvgui incidents to see what has happened."


class Outbox:
    """Any thread may call this, but only one at a time for each server."""

    def __init__(
        self,
        backlog: Backlog,
        recipients: Sequence[Addressee],
        write: Callable[[], str],
        now_ms: Callable[[], int],
        on_set_aside: Callable[[str], object],
    ) -> None:
        """`write` stores the backlog, and returns why that has failed. `on_set_aside` gets a sentence."""
        self.lock = threading.Lock()
        """Whoever changes the backlog, or what is stored with it, holds this."""
        self.why_unsaved = ""
        self.has_set_aside = False
        self._on_set_aside = on_set_aside
        self._backlog = backlog
        self._keys = {recipient.key for recipient in recipients}
        self._write = write
        self._now_ms = now_ms
        backlog.note_bad_lines(recipients, now_ms())

    def save(self) -> None:
        """Store the backlog. The caller holds the lock."""
        self.why_unsaved = self._write()

    def send_waiting(self, recipient: Addressee) -> Undelivered | None:
        """Send a recipient what waits, in order, up to the first message that fails."""
        waiting = self._backlog.waiting.get(recipient.key, [])
        while waiting:
            if failed := self.send(recipient, waiting[0], lambda: waiting.pop(0)):
                return failed
        return None

    def send_notes(self, recipient: Addressee, cluster: str, note: str = "") -> Undelivered | None:
        """Tell a recipient without news of the others' failures if these have lasted, or if there is another note."""
        with self.lock:
            unheard = self._backlog.unheard_by(recipient.key, self._keys)
        if not note and all(self._now_ms() - failure.since_ms < _OWN_MESSAGE_AFTER_MS for failure in unheard):
            return None
        message = Message(f"{cluster}: Messages may not arrive as they should", (note,) if note else (), Rating.WARNING)
        return self.send(recipient, message, lambda: None) or self.send_waiting(recipient)

    def send(self, recipient: Addressee, message: Message, on_taken: Callable[[], object]) -> Undelivered | None:
        """Send the first part of a message, and let the others wait. `on_taken` is stored together with that."""
        key = recipient.key
        with self.lock:
            unheard = self._backlog.unheard_by(key, self._keys)
        # The notes aren't kept with a message that waits, since they may be untrue by its next try.
        notes = [f"Not everybody has got the last messages. {failure.why}" for failure in unheard]
        first, *later = recipient.parts_of(with_notes(message, notes))
        failed = recipient.deliver(first)
        if failed and failed.kind is FailureKind.REJECTED and _takes_notice(recipient, first, failed):
            self.has_set_aside = True
            self._on_set_aside(f'{failed.why} The message "{first.subject}" was set aside.')
            failed = None
            unheard = []
        with self.lock:
            self._backlog.note_outcome(key, failed.why if failed else "", self._now_ms())
            if not failed:
                on_taken()
                self._backlog.waiting.setdefault(key, [])[:0] = later
                for failure in unheard:
                    failure.heard_by.add(key)
            self.save()
        return failed


def with_notes(message: Message, notes: Sequence[str]) -> Message:
    """Return a message that ends with some further lines."""
    if not notes:
        return message
    return replace(message, lines=(*message.lines, "", *notes) if message.lines else tuple(notes))


def _takes_notice(recipient: Addressee, rejected: Message, failed: Undelivered) -> bool:
    """Tell a recipient of a rejected message, without quoting it.

    If that is rejected too, the content wasn't the cause. The message then has to wait, as for a wrong address.
    """
    return recipient.deliver(Message(_SET_ASIDE_SUBJECT, (failed.why, _SEE_YOURSELF), rejected.rating)) is None
