"""Gets the lab ready for a step of the tour: makes the requests that its needs ask for, and skips their waits."""

from collections import deque
from collections.abc import Iterable
from concurrent.futures import Future
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.shell.tour.prerequisites import MissingObjectError, Need, Obstacle
from hvgui.gui.shell.tour.remedies import Remedy
from hvgui.gui.style.translate import tr
from hvgui.lab.running.session import Session
from hvgui.requests.core.problems import blockers

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import Receipt

_SKIP_NS = 5 * NANOSECONDS
_MAX_WAIT_NS = 1800 * NANOSECONDS
"""A need that isn't met after half an hour won't be."""


class StepPreparation(QObject):
    """Works through the needs of one step, in order. It asks before it changes what the step's title doesn't name."""

    changed = Signal()
    """Emitted when `obstacle` or `is_working` has changed."""
    ready = Signal()
    """Emitted when all needs are met."""
    requested = Signal(object)
    """Emitted with the requests that it sends."""

    def __init__(
        self,
        bridge: Bridge,
        parent: QObject,
        *,
        needs: Iterable[Need] = (),
        does: Iterable[Need] = (),
        past_seconds: int = 0,
    ) -> None:
        """The preparation asks about `needs`, brings about `does`, and lets `past_seconds` pass."""
        super().__init__(parent)
        self._needs = tuple(needs)
        self._past_ns = past_seconds * NANOSECONDS
        self._bridge = bridge
        self.obstacle: Obstacle | None = None
        self.is_working = False
        self._has_begun = False
        """Whether the needs were met. What the step then does may undo them for a while."""
        self._to_do = deque(does)
        self._allowed_remedy: Remedy | None = None
        self._until_ns: int | None = None
        self._skipped_ns = 0
        self._undo_step = object()
        self._is_stopped = False
        bridge.frame_arrived.connect(self._on_frame)

    def stop(self) -> None:
        """Do nothing more. What was requested continues."""
        self._is_stopped = True
        self.deleteLater()

    def go_on(self) -> None:
        """Continue until all needs are met, or until the user has to decide."""
        obstacle = None
        if not self._has_begun:
            # All needs are checked each time, because the lab may lose an earlier one during a wait.
            obstacle = next(filter(None, map(self._obstacle_of, self._needs)), None)
            self._has_begun = obstacle is None
        while obstacle is None and self._to_do:
            obstacle = self._obstacle_of(self._to_do[0])
            if obstacle is None:
                self._to_do.popleft()
        if obstacle is not None:
            if obstacle.remedy and (self._has_begun or self._was_allowed(obstacle)):
                self._remedy(obstacle)
            else:
                self._show(obstacle, is_working=False)
            return
        if self._past_ns:
            self._show(None, is_working=True)
            self._skip_to(self._bridge.time_ns + self._past_ns)
            self._past_ns = 0
            return
        self._show(None, is_working=False)
        self.ready.emit()

    def allow(self) -> None:
        """Use the remedy that is offered."""
        if self.obstacle is not None and not self.is_working:
            self._allowed_remedy = self.obstacle.remedy
            self._skipped_ns = 0
            self.go_on()

    def _was_allowed(self, obstacle: Obstacle) -> bool:
        """Return whether this is the remedy that the user has accepted, or a wait that follows it."""
        if self._allowed_remedy is None:
            return False
        return obstacle.remedy == self._allowed_remedy or not obstacle.requests

    def _obstacle_of(self, need: Need) -> Obstacle | None:
        cluster = self._bridge.cluster
        try:
            obstacle = need(cluster)
        except MissingObjectError as missing:
            return Obstacle(str(missing))
        if obstacle is None:
            return None
        if self._skipped_ns > _MAX_WAIT_NS:
            return Obstacle(tr("{problem} That hasn't changed in half an hour.", problem=obstacle.sentence))
        refusals = [problem for request in obstacle.requests for problem in blockers(request.check(cluster))]
        if refusals and cluster.tasks:
            return Obstacle(obstacle.sentence, obstacle.remedy)  # Running tasks may be in the way, so they end first.
        if refusals:
            return Obstacle(f"{obstacle.sentence} {refusals[0]}")
        return obstacle

    def _show(self, obstacle: Obstacle | None, *, is_working: bool) -> None:
        self.obstacle = obstacle
        self.is_working = is_working
        self.changed.emit()

    def _remedy(self, obstacle: Obstacle) -> None:
        self._show(obstacle, is_working=True)
        self.requested.emit(obstacle.requests)
        answers = [self._bridge.ask(request, self._undo_step) for request in obstacle.requests]
        if answers:
            self._bridge.follow(answers[-1], self._skip)
        else:
            self._skip(None)

    def _skip(self, _answer: Future[Receipt] | None) -> None:
        """Let time pass. A later frame also has what the requests changed, and a refusal shows as an unmet need."""
        if not self._is_stopped:
            self._skipped_ns += _SKIP_NS
            self._skip_to(self._bridge.time_ns + _SKIP_NS)

    def _skip_to(self, time_ns: int) -> None:
        """A plain skip would leave the graphs with few samples."""
        self._until_ns = time_ns
        session = self._bridge.session
        if isinstance(session, Session):
            session.warm_up(time_ns)

    def _on_frame(self, _frame: object) -> None:
        if self._is_stopped or self._until_ns is None:
            return
        if self._bridge.time_ns < self._until_ns:
            self._skip_to(self._until_ns)  # A pause or a request of the user has ended the skip.
        else:
            self._until_ns = None
            self.go_on()
