"""The window's one way to keep an answer of the lab up to date: notice a change, and ask again."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import Future
from typing import TYPE_CHECKING, Any

from PySide6.QtCore import QObject, QTimer, Signal

from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_RETRY_MS, _MAX_RETRIES = 500, 3


def user_changes(bridge: Bridge) -> object:
    """Return a value that differs after each request, undo and redo, and in another branch or moment."""
    line = bridge.timeline
    return line and (line.commands[-1:], line.undo_title, line.redo_title, line.branch, line.looking_at_ns)


class StandingQuestion(QObject):
    """A question that is asked again after each change by the user, for as long as its answer is wanted.

    An answer to the lab as it was before a change is discarded. What time alone changes is left to the owner, which
    calls `look_for_change` or `refresh_in`.
    """

    outdated = Signal()
    """Emitted when the last answer has stopped being valid, before the question is asked again."""
    began = Signal()
    answered = Signal(object)
    failed = Signal(str)
    """Emitted with a clause on why there is no answer."""

    def __init__(
        self,
        name: str,
        bridge: Bridge,
        parent: QObject,
        send: Callable[[], Future[Any]],
        *,
        rest_ms: int,
        depends_on: Callable[[], object] = tuple,
    ) -> None:
        """`rest_ms`: the wait for further changes, or 0 for none. `depends_on`: returns what `look_for_change`
        compares."""
        super().__init__(parent)
        self.is_current = False
        """Whether there is an answer, and no change has been noticed since it was asked for."""
        self.has_changed = False
        """Whether a change has been noticed since the question was last sent."""
        self.asked_ns = 0
        """The simulated time at which it was last sent."""
        self._bridge, self._send, self._rest_ms, self._depends_on = bridge, send, rest_ms, depends_on
        self._is_wanted, self._is_due = False, True
        self._pending: Future[Any] | None = None
        self._user_changes = user_changes(bridge)
        self._asked_about: object = None
        self._retries = 0
        self._timer = QTimer(self, singleShot=True)
        self._timer.setObjectName(name)
        self._timer.timeout.connect(self._send_if_due)
        bridge.timeline_changed.connect(self._look_at_timeline)
        bridge.world_replaced.connect(self.outdate)

    @property
    def is_sent(self) -> bool:
        """Whether the lab is calculating the answer."""
        return self._pending is not None

    @property
    def is_busy(self) -> bool:
        """Whether an answer is on its way. A refresh that isn't due yet doesn't count."""
        return self.is_sent or (self._timer.isActive() and not self.is_current)

    def watch(self, *, is_wanted: bool) -> None:
        """Say whether the answer is on screen. What isn't shown isn't calculated."""
        if is_wanted != self._is_wanted:
            self._is_wanted = is_wanted
            self._is_due |= self.is_sent
            self._drop()
            self._send_after_rest()

    def ask(self) -> None:
        """Start over, because the question is a different one now."""
        self._drop()
        self.is_current, self._is_due, self._retries = False, True, 0
        self._send_after_rest()

    def outdate(self, _cause: object = None) -> None:
        """Note that the lab has changed, and start over."""
        self._user_changes = user_changes(self._bridge)
        self.is_current, self.has_changed = False, True
        self._drop()
        self._is_due, self._retries = True, 0
        self.outdated.emit()
        self._send_after_rest()

    def look_for_change(self) -> None:
        """Start over if what the answer depends on isn't what it was when the question was sent."""
        if not self.has_changed and self._asked_about not in (None, (self._depends_on(),)):
            self.outdate()

    def refresh_in(self, wait_ms: float) -> None:
        """Ask again later, because time has passed. The last answer stays current, and one on its way arrives first."""
        self._is_due = True
        if self._is_wanted and (not self._timer.isActive() or self._timer.remainingTime() > 2 * wait_ms):
            self._timer.start(round(wait_ms))

    def hurry(self) -> None:
        """Don't let a question wait that is going to be sent."""
        if self._timer.isActive():
            self._timer.start(0)

    def cancel(self) -> None:
        """Stop calculating until something changes."""
        self._drop()
        self._is_due = False

    def _drop(self) -> None:
        self._timer.stop()
        pending, self._pending = self._pending, None
        if pending is not None:
            pending.cancel()

    def _look_at_timeline(self) -> None:
        if user_changes(self._bridge) != self._user_changes:
            self.outdate()

    def _send_after_rest(self) -> None:
        if not self._rest_ms:
            self._send_if_due()
        elif self._is_wanted and self._is_due:
            self._timer.start(self._rest_ms)

    def _send_if_due(self) -> None:
        if not (self._is_wanted and self._is_due) or self.is_sent:
            return
        self._timer.stop()
        self._is_due = self.has_changed = False
        self._asked_about, self.asked_ns = (self._depends_on(),), self._bridge.time_ns
        try:
            self._pending = self._send()
        except RuntimeError as error:  # The lab is being closed.
            self._fail(str(error))
            return
        self._bridge.follow(self._pending, self._receive)
        self.began.emit()

    def _receive(self, answer: Future[Any]) -> None:
        if answer is not self._pending:
            return
        self._pending = None
        if answer.cancelled() and self._retries < _MAX_RETRIES:
            # A question of another window has replaced this one.
            self._retries += 1
            self.refresh_in(_RETRY_MS)
            return
        if self._is_due and not self._timer.isActive():
            self._timer.start(self._rest_ms)
        if answer.cancelled():
            self._fail(tr("the lab is busy or was closed"))
        elif (error := answer.exception()) is not None:
            self._fail(str(error) or type(error).__name__)
        else:
            self.is_current, self._retries = not self.has_changed, 0
            self.answered.emit(answer.result())

    def _fail(self, why: str) -> None:
        self.is_current = False
        self.failed.emit(why.rstrip("."))
