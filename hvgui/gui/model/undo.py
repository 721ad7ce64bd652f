"""Undo and redo, views of the past, and branches: sends these commands to the session and reports errors."""

from collections.abc import Callable
from concurrent.futures import Future
from functools import partial
from typing import TYPE_CHECKING, Any

import msgspec
from PySide6.QtCore import QObject, QTimer, Signal

from hvgui.gui.model.terms import clock_seconds, clock_text
from hvgui.gui.style.translate import tr
from hvgui.lab.messages.errors import RestoreCanceledError
from hvgui.requests.core.problems import blockers

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import BranchMark, Receipt, Timeline

BUSY_AFTER_MS = 300
"""Operations that take longer than this are shown as in progress."""


class _PendingCommand(msgspec.Struct, frozen=True):
    future: Future[Any]
    what: str
    done: str = ""
    """The message to show on success."""


def reason_of(timeline: Timeline | None) -> str:
    """Return why nothing can be changed now, or an empty string while the present is shown."""
    if timeline is None or timeline.looking_at_ns is None:
        return ""
    return tr(
        "You are viewing {moment}, and the past can't be changed. Return to the present (Esc), or create a "
        "branch from here.",
        moment=clock_text(timeline.looking_at_ns),
    )


class UndoController(QObject):
    """Carries out undo, redo and moves on the timeline. It is owned by a bridge."""

    changed = Signal()
    """Emitted when the timeline has changed, or when a longer operation starts or ends."""
    failed = Signal(str)
    """Emitted with a sentence if a command failed."""
    announced = Signal(str)
    """Emitted with a sentence when a command was completed or canceled."""
    warned = Signal(str)
    """Emitted instead of `announced` if the command led to a moment that differs from the stored history."""

    def __init__(self, bridge: Bridge, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self.bridge = bridge
        self._asked: list[_PendingCommand] = []
        self._look: Future[None] | None = None
        self._wanted: tuple[int, int | None, int | None] | None = None
        self._loading_ns: int | None = None
        self._busy = ""
        self._busy_soon = QTimer(self)
        self._busy_soon.setObjectName("past is busy")
        self._busy_soon.setSingleShot(True)
        self._busy_soon.setInterval(BUSY_AFTER_MS)
        self._busy_soon.timeout.connect(self._update_busy)
        bridge.timeline_changed.connect(self._on_timeline_changed)

    # Current state

    @property
    def timeline(self) -> Timeline | None:
        """The lab's past, or None until the session has sent it."""
        return self.bridge.timeline

    @property
    def is_looking(self) -> bool:
        """Whether a moment of the past is shown."""
        return self.bridge.is_in_past

    @property
    def reason(self) -> str:
        """Why nothing can be changed now, or an empty string while the present is shown."""
        return reason_of(self.timeline)

    @property
    def present_ns(self) -> int:
        """The present time in ns."""
        return self.bridge.present_ns

    @property
    def shown_ns(self) -> int:
        """The moment that is shown or being loaded."""
        return self.bridge.time_ns if self._loading_ns is None else self._loading_ns

    @property
    def busy(self) -> str:
        """The longer operation in progress as text, or empty."""
        return self._busy

    @property
    def fraction(self) -> float | None:
        """The progress of the move on the timeline, 0..1, or None if unknown."""
        return self.bridge.session.journey_fraction if self._busy else None

    # Commands

    def cancel(self) -> None:
        """Cancel the operation in progress. Nothing changes."""
        self._wanted = None
        self.bridge.session.cancel_journey()

    def undo(self) -> None:
        """Undo the last command."""
        title = self.timeline.undo_title if self.timeline is not None else None
        done = tr("Undone: {what}.", what=title) if title else ""
        marks = self.timeline.commands if self.timeline is not None else ()
        last = next((mark for mark in reversed(marks) if mark.on_line and not mark.undone), None)
        if done and last is not None and last.time_ns < self.bridge.time_ns:
            moment = clock_seconds(last.time_ns)
            done = tr(
                "Undone: {what}, and everything after it. The clock was set back to {moment}.",
                what=title,
                moment=moment,
            )
        self.bridge.expect_pause(tr("by Undo"))
        self._ask(self.bridge.session.undo, tr("Undo {what}", what=title or "").strip(), done)

    def redo(self) -> None:
        """Redo what was undone."""
        title = self.timeline.redo_title if self.timeline is not None else None
        done = tr("Redone: {what}.", what=title) if title else ""
        self._ask(self.bridge.session.redo, tr("Redo {what}", what=title or "").strip(), done)

    def look_at(self, time_ns: int, branch: int | None = None, command: int | None = None) -> None:
        """Show a moment, or with `command` the one just after it. If another one is still loading, it is replaced."""
        self.bridge.expect_pause(tr("to view the past"))
        self._wanted = (max(0, time_ns), branch, command)
        self._loading_ns = max(0, time_ns)
        if self._busy:
            # The previous request is obsolete.
            self.bridge.session.cancel_journey()
        self._load_wanted_moment()
        self.changed.emit()

    def return_to_present(self) -> None:
        """Return to the present."""
        self._wanted = self._loading_ns = None
        if self.is_looking or self._look is not None:
            self._ask(self.bridge.session.return_to_present, tr("Return to the present"))

    def go_on(self, name: str) -> None:
        """Create a branch with this name from the moment that is shown, and continue there."""
        self._ask(partial(self.bridge.session.go_on_from_here, name), tr("Create branch from here"))

    def switch_to(self, branch: int) -> None:
        """Switch to another branch."""
        self._wanted = self._loading_ns = None
        self.bridge.expect_pause(tr("to switch branches"))
        self._ask(partial(self.bridge.session.switch_to, branch), tr("Switch to branch"))

    def rename(self, branch: int, name: str) -> None:
        """Rename a branch."""
        self._ask(partial(self.bridge.session.rename_branch, branch, name), tr("Rename branch"))

    def delete(self, branch: int) -> None:
        """Delete a branch permanently."""
        self._ask(partial(self.bridge.session.delete_branch, branch), tr("Delete branch"))

    # Answers

    def _ask(self, call: Callable[[], Future[Any]], what: str, done: str = "") -> None:
        future = call()
        self._asked.append(_PendingCommand(future, what, done))
        self.bridge.follow(future, self._on_answer)
        self._begin_busy()

    def _on_answer(self, future: Future[Any]) -> None:
        asked = next((command for command in self._asked if command.future is future), None)
        if asked is None:
            return
        self._asked.remove(asked)
        sentence = _why_not(future)
        self._end_busy()
        if sentence:
            signal = self.announced if _is_cancelled(future) else self.failed
            signal.emit(f"{asked.what}: {sentence}")
        elif warnings := _warnings(future):
            self.warned.emit(f"{asked.done} {warnings}".lstrip())
        elif asked.done and not future.cancelled():
            self.announced.emit(asked.done)

    def _load_wanted_moment(self) -> None:
        if self._look is not None or self._wanted is None:
            return
        time_ns, branch, command = self._wanted
        self._wanted = None
        self._look = self.bridge.session.look_at(time_ns, branch, command=command)
        self.bridge.follow(self._look, self._on_moment_loaded)
        self._begin_busy()

    def _on_moment_loaded(self, future: Future[None]) -> None:
        if future is not self._look:
            return
        self._look = None
        error = None if future.cancelled() else future.exception()
        if self._wanted is not None:
            self._load_wanted_moment()
            return
        self._loading_ns = None
        self._end_busy()
        if error is not None:
            signal = self.announced if isinstance(error, RestoreCanceledError) else self.failed
            signal.emit(str(error) or type(error).__name__)

    def _on_timeline_changed(self, _timeline: Timeline) -> None:
        self.changed.emit()

    # Longer operations

    def _begin_busy(self) -> None:
        if not self._busy and not self._busy_soon.isActive():
            self._busy_soon.start()

    def _update_busy(self) -> None:
        if self._loading_ns is not None:
            self._busy = tr("Loading {moment}...", moment=clock_text(self._loading_ns))
        elif self._asked:
            self._busy = tr("{what}...", what=self._asked[-1].what)
        self.changed.emit()

    def _end_busy(self) -> None:
        if self._asked or self._look is not None:
            return
        self._busy_soon.stop()
        self._busy = ""
        self.changed.emit()


def _is_cancelled(future: Future[Receipt | None]) -> bool:
    """Return whether the user canceled the operation."""
    if future.cancelled() or future.exception() is not None:
        return False
    receipt = future.result()
    return receipt is not None and any(problem.code == "cancelled" for problem in receipt.problems)


def _warnings(future: Future[Receipt | None]) -> str:
    """Return what the user should know about a command that succeeded."""
    receipt = None if future.cancelled() else future.result()
    if receipt is None:
        return ""
    return " ".join(str(problem) for problem in receipt.problems)


def _why_not(future: Future[Receipt | None]) -> str:
    """Return why a command failed, or an empty string if it succeeded."""
    if future.cancelled():
        return ""
    error = future.exception()
    if error is not None:
        return str(error) or type(error).__name__
    receipt = future.result()
    if receipt is None or receipt.accepted:
        return ""
    return " ".join(str(problem) for problem in blockers(receipt.problems)) or tr("The lab rejected the request.")


def branch_of(timeline: Timeline, branch: int | None) -> BranchMark | None:
    """Return the branch with this ID, or None if it doesn't exist."""
    return next((mark for mark in timeline.branches if mark.id == branch), None)


def shown_branch(timeline: Timeline) -> int:
    """Return the branch of the moment that is shown: the current branch unless another one is being viewed."""
    looked_at = timeline.looking_at_branch if timeline.looking_at_ns is not None else None
    return timeline.branch if looked_at is None else looked_at


def line_of(timeline: Timeline, branch: int) -> dict[int, int | None]:
    """Return the branch and its ancestors, each with the moment in ns at which the next branch was created from it
    (None for the branch itself)."""
    line: dict[int, int | None] = {}
    leaves: int | None = None
    mark = branch_of(timeline, branch)
    while mark is not None and mark.id not in line:
        line[mark.id] = leaves
        # A branch can't begin before its parent did.
        leaves = mark.parted_ns if leaves is None else min(leaves, mark.parted_ns)
        mark = branch_of(timeline, mark.parent)
    return line


def shared_until(timeline: Timeline, first: int, second: int) -> int | None:
    """Return the moment in ns up to which two branches have the same past, or None if they are the same branch. 0 if
    unknown."""
    if first == second:
        return None
    first_line = line_of(timeline, first)
    other = line_of(timeline, second)
    common = next((branch for branch in first_line if branch in other), None)
    if common is None:
        return 0
    moments = [moment for moment in (first_line[common], other[common]) if moment is not None]
    return min(moments) if moments else None


def holds_until(before: Timeline | None, after: Timeline | None, time_ns: int) -> tuple[int, bool]:
    """Return the time in ns up to which known data stays valid when another moment is shown, and whether later data is
    still ahead (it returns with the present) or was undone.
    """
    if after is None:
        return time_ns, False
    # Before the first timeline arrives, only the current branch has been shown.
    previous_branch = after.branch if before is None else shown_branch(before)
    parted = shared_until(after, previous_branch, shown_branch(after))
    until = time_ns if parted is None else min(time_ns, parted)
    return until, after.looking_at_ns is not None and (before is None or after.branch == before.branch)
