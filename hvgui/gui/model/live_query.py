"""The window's one way to ask a slow question in the background, and to keep its answer up to date."""

from collections.abc import Callable
from concurrent.futures import Future
from typing import TYPE_CHECKING, Any

from PySide6.QtCore import QObject, QTimer, Signal

from hvgui.gui.model.scheduling.precedence import RankedWork, clear_the_way, is_user_waiting
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

DEBOUNCE_MS = 150
"""The usual wait for the user to stop typing."""
_RETRY_MS = 500
_MAX_RETRIES = 3
_POLL_MS = 15
_GIVE_WAY_MS = 100
MAX_TIMES_GIVING_WAY = 100
"""After about ten seconds, a background question is sent anyway, so that a long answer doesn't leave others stale."""

Send = Callable[[], Future[Any]]
"""Starts calculating an answer."""


def user_changes(bridge: Bridge | None) -> object:
    """Return a value that differs after each request, undo and redo, and in another branch or moment."""
    if bridge is None or bridge.timeline is None:
        return None
    timeline = bridge.timeline
    return timeline.commands[-1:], timeline.undo_title, timeline.redo_title, timeline.branch, timeline.looking_at_ns


class LiveQuery(RankedWork):
    """A question that is asked again after each change by the user, for as long as its answer is wanted.

    There is one rule for stale answers: an answer to an earlier question, or to the lab as it was before a change, is
    discarded. What time alone changes is left to the owner, which calls `look_for_change` or `refresh_in`.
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
        bridge: Bridge | None,
        parent: QObject,
        send: Send | None = None,
        *,
        debounce_ms: int = DEBOUNCE_MS,
        depends_on: Callable[[], object] = tuple,
        is_background: bool = False,
    ) -> None:
        """`bridge`: None for a question that isn't about an open lab.

        `send` can also be given to `ask`. `debounce_ms`: the wait for further changes, or 0 for none. `depends_on`:
        returns what `look_for_change` compares.
        """
        super().__init__(parent)
        self.is_current = False
        """Whether there is an answer, and no change has been noticed since it was asked for."""
        self.has_changed = False
        """Whether a change has been noticed since the question was last sent."""
        self.asked_ns = 0
        """The simulated time at which it was last sent."""
        self.debounce_ms = debounce_ms
        self.is_background = is_background
        """Whether the window asks by itself. The question then gives way to those that the user is waiting for."""
        self._times_given_way = 0
        self._bridge = bridge
        self._send = send
        self._depends_on = depends_on
        self._is_wanted = False
        self._is_due = True
        self._ends_with_answer = False
        self._pending: Future[Any] | None = None
        self._user_changes = user_changes(bridge)
        self._asked_about: object = None
        self._retries = 0
        self._timer = QTimer(self, singleShot=True)
        self._timer.setObjectName(name)
        self._timer.timeout.connect(self._send_if_due)
        self._poll_timer = QTimer(self, singleShot=True, interval=_POLL_MS)
        self._poll_timer.setObjectName(f"{name} poll")
        self._poll_timer.timeout.connect(self._poll)
        if bridge is not None:
            bridge.timeline_changed.connect(self._on_timeline_changed)
            bridge.world_replaced.connect(self.outdate)

    @property
    def is_sent(self) -> bool:
        """Whether the lab is calculating the answer."""
        return self._pending is not None

    @property
    def is_busy(self) -> bool:
        """Whether an answer is on its way. A refresh that isn't due yet doesn't count."""
        return self.is_sent or (self._timer.isActive() and not self.is_current)

    @property
    def is_awaited(self) -> bool:
        """Whether the user has asked, and has no answer yet."""
        return not self.is_background and not self.is_current and self.is_busy

    def give_way(self) -> None:
        """Take back a background question that is being calculated, and send it again later."""
        if self.is_sent and self._may_wait:
            self._drop()
            self._wait_for_user()

    @property
    def _may_wait(self) -> bool:
        return self.is_background and self._times_given_way < MAX_TIMES_GIVING_WAY

    def _wait_for_user(self) -> None:
        self._times_given_way += 1
        self._is_due = True
        self._timer.start(_GIVE_WAY_MS)

    def watch(self, *, is_wanted: bool) -> None:
        """Say whether the answer is on screen. What isn't shown isn't calculated."""
        if is_wanted != self._is_wanted:
            self._is_wanted = is_wanted
            self._is_due |= self.is_sent
            self._drop()
            self._send_after_debounce()

    def ask(self, send: Send | None = None, *, at_once: bool = False) -> None:
        """Start over, because the question is a different one now. `at_once`: don't wait for further changes."""
        self._send = send or self._send
        self._drop()
        self.is_current = False
        self._is_due = True
        self._retries = 0
        if at_once:
            self._send_if_due()
        else:
            self._send_after_debounce()

    def ask_once(self, send: Send | None = None, *, at_once: bool = False) -> None:
        """Start over, and rest after the answer. Only a change before it arrives makes the question be sent again."""
        self._is_wanted = True
        self._ends_with_answer = True
        self.ask(send, at_once=at_once)

    def outdate(self, _cause: object = None) -> None:
        """Note that the lab has changed, and start over."""
        self._user_changes = user_changes(self._bridge)
        self.is_current = False
        self.has_changed = True
        self._drop()
        self._is_due = True
        self._retries = 0
        self.outdated.emit()
        self._send_after_debounce()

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
        """Stop calculating until something changes, or after `ask_once`, until it is called again."""
        self._drop()
        self._is_due = False
        self._stop_if_asked_once()

    def _stop_if_asked_once(self) -> None:
        if self._ends_with_answer:
            self._is_wanted = False

    def _drop(self) -> None:
        self._timer.stop()
        self._poll_timer.stop()
        pending, self._pending = self._pending, None
        if pending is not None:
            pending.cancel()

    def _on_timeline_changed(self) -> None:
        if user_changes(self._bridge) != self._user_changes:
            self.outdate()

    def _send_after_debounce(self) -> None:
        if not self.debounce_ms:
            self._send_if_due()
        elif self._is_wanted and self._is_due:
            self._timer.start(self.debounce_ms)

    def _send_if_due(self) -> None:
        if not (self._is_wanted and self._is_due) or self.is_sent or self._send is None:
            return
        if self._may_wait and is_user_waiting():
            self._wait_for_user()
            return
        if not (self.is_background or self.is_current):
            clear_the_way()
        self._timer.stop()
        self._is_due = self.has_changed = False
        self._asked_about = (self._depends_on(),)
        if self._bridge is not None:
            self.asked_ns = self._bridge.time_ns
        try:
            self._pending = self._send()
        except RuntimeError as error:  # The lab is being closed.
            self._fail(str(error))
            return
        if self._bridge is None:
            self._poll_timer.start()
        else:
            self._bridge.follow(self._pending, self._receive)
            self._pending.add_done_callback(self._bridge.hurry)
        self.began.emit()

    def _poll(self) -> None:
        # Without a lab, there is no bridge that brings the answer to the main thread.
        if self._pending is None:
            return
        if self._pending.done():
            self._receive(self._pending)
        else:
            self._poll_timer.start()

    def _receive(self, answer: Future[Any]) -> None:
        if answer is not self._pending:
            return
        self._pending = None
        self._times_given_way = 0
        if answer.cancelled() and self._retries < _MAX_RETRIES:
            # A question of another window has replaced this one.
            self._retries += 1
            self.refresh_in(_RETRY_MS)
            return
        if self._is_due and not self._timer.isActive():
            self._timer.start(self.debounce_ms)
        if answer.cancelled():
            self._fail(tr("the lab is busy or was closed"))
        elif (error := answer.exception()) is not None:
            self._fail(str(error) or type(error).__name__)
        else:
            self.is_current = not self.has_changed
            self._retries = 0
            self._stop_if_asked_once()
            self.answered.emit(answer.result())

    def _fail(self, why: str) -> None:
        self.is_current = False
        self._stop_if_asked_once()
        self.failed.emit(why.rstrip("."))


def no_answer(why: str) -> str:
    """Return the clause of `LiveQuery.failed` as a sentence."""
    return tr("No answer: {why}.", why=why)
