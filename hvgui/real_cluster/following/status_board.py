"""Keeps the status of a followed session, and turns errors into sentences there."""

import logging
from collections.abc import Callable
from concurrent.futures import Future

from msgspec.structs import replace

from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.source import AccessRefusal, Connecting, ConnectionTrouble, TroubleKind
from hvgui.lab.messages.errors import LabError, NoLocalRightsError, fail_future
from hvgui.lab.messages.frames import FollowingStatus

StatusMessage = Connecting | ConnectionTrouble | AccessRefusal
_log = logging.getLogger(__name__)


class StatusBoard:
    """How following is going. Only the session's thread changes it, but any thread may read `status`."""

    def __init__(self, status: FollowingStatus, connected: Future[None]) -> None:
        """`connected` gets the error if something fails before it's done."""
        self.status = status
        self.notice = ""
        """What the user must know about the recording's file."""
        self.on_trouble: Callable[[str], object] = lambda _: None
        """Called on the session's thread with each new sentence on why readings don't come or aren't recorded."""
        self._connected = connected

    def change(self, **fields: object) -> None:
        """Replace fields of the status, all at once."""
        self.status = replace(self.status, **fields)

    def on_message(self, message: StatusMessage) -> None:
        """Show what the source says about its connection."""
        match message:
            case Connecting():
                self.change(progress_text=message.text, progress_fraction=message.fraction)
            case ConnectionTrouble(is_final=True, kind=TroubleKind.DENIED) if self.status.is_this_computer:
                self._fail(message.sentence, NoLocalRightsError)
            case ConnectionTrouble(is_final=True):
                self._fail(message.sentence)
            case ConnectionTrouble(kind=TroubleKind.FULL_READING):
                self.change(trouble=message.sentence, why_settings_unread=message.sentence)
            case ConnectionTrouble():
                self.change(trouble=message.sentence)
            case AccessRefusal():
                self.change(refusal=message.sentence)

    def run_guarded(self, action: Callable[[], None]) -> None:
        """Run a function so that an error only becomes a sentence in the status, and report each new sentence."""
        earlier_troubles = self._troubles()
        try:
            action()
        except (InventoryError, RecordingError, LabError) as error:
            self._fail(str(error))
        except Exception as error:  # noqa: BLE001 - one bad reading must not end the following
            _log.exception("a reading was left out")
            self._fail(f"A poll was left out after an internal error ({type(error).__name__}: {error}).")
        for sentence in self._troubles():
            if sentence and sentence not in earlier_troubles:
                self.on_trouble(sentence)

    def _troubles(self) -> tuple[str, ...]:
        status = self.status
        return (status.trouble, status.refusal, status.why_not_recording, status.about_clock, self.notice)

    def _fail(self, sentence: str, error_type: type[LabError] = LabError) -> None:
        self.change(trouble=sentence)
        if not self._connected.done():
            fail_future(self._connected, error_type(sentence))
