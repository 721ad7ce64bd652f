"""Makes the fixes of findings in the lab, remembers them for Undo, and asks a copy of the lab what one would do."""

from concurrent.futures import Future
from dataclasses import dataclass

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.values.units import nanoseconds
from hvgui.exchange.runbook.steps.request_steps import NO_STEPS
from hvgui.gui.model.bridge import Bridge, why_refused
from hvgui.gui.model.futures import result_if_ready
from hvgui.gui.style.translate import tr
from hvgui.lab.messages.frames import CommandMark, Receipt
from hvgui.requests.health.report import FixTrial, HealthFinding


@dataclass
class MadeFix:
    """A fix that was sent to the lab."""

    finding: HealthFinding
    after: int
    """The number of the last command before it."""
    answer: Future[Receipt]
    trial: Future[FixTrial]
    first: CommandMark | None = None
    """The fix's first command, once that is on the timeline."""

    @property
    def needs_time(self) -> bool:
        """Whether the fix's effect only comes as the clock runs."""
        return (
            self.answer.done()
            and not why_refused(self.answer)
            and (self.answer.result().needs_time or self._trial_ns > 0)
        )

    @property
    def ends_ns(self) -> int | None:
        """When the fix ended on the copy of the lab. None: that isn't known."""
        if self.first is not None and self._trial_ns:
            return self.first.time_ns + self._trial_ns
        return None

    @property
    def _trial_ns(self) -> int:
        trial = result_if_ready(self.trial)
        return 0 if trial is None else nanoseconds(trial.seconds)


class LabFixes(QObject):
    """The fixes that were made since the lab was opened. The timeline says which of them were undone."""

    changed = Signal()
    ended = Signal()
    """Emitted when a fix that needed time has ended."""
    refused = Signal(str)
    """Emitted with the sentences on why a fix can't be made."""

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._fixes: list[MadeFix] = []
        self._trials: dict[str, tuple[object, Future[FixTrial]]] = {}
        """By the key of the finding, with what they were made for."""
        self.running: list[MadeFix] = []
        """The fixes that the lab is still working on."""
        bridge.timeline_changed.connect(self._follow_timeline)
        bridge.frame_arrived.connect(self._follow_clock)

    @property
    def in_effect(self) -> list[MadeFix]:
        """The fixes that weren't undone, the newest first."""
        marks = set(self._bridge.commands_in_effect()) if self._fixes else set()
        return [fix for fix in reversed(self._fixes) if fix.first is None or fix.first in marks]

    @property
    def runbook_steps(self) -> int:
        """How many of the lab's commands a runbook would contain."""
        return sum(mark.do not in NO_STEPS for mark in self._bridge.commands_in_effect())

    def can_undo(self, fix: MadeFix) -> bool:
        """Return whether Undo would take back this fix, and not a later command."""
        first = fix.first
        later = 0 if first is None else sum(mark.number >= first.number for mark in self._bridge.commands_in_effect())
        return 0 < later <= len(fix.finding.fix.requests)

    def is_running(self, fix: MadeFix) -> bool:
        """Return whether the lab is still working on a fix."""
        if fix.ends_ns is not None:
            return self._bridge.time_ns < fix.ends_ns
        return fix.needs_time and (not fix.trial.done() or bool(self._bridge.cluster.tasks))

    def trial(self, finding: HealthFinding) -> Future[FixTrial] | None:
        """Return the trial of a fix, which is begun if it's needed. None: it has to wait for another one."""
        about = (finding.fix, finding.consequence, self._bridge.commands_in_effect()[-1:])
        known_about, known = self._trials.get(finding.key, (None, None))
        if known is not None and known_about == about and not known.cancelled():
            return known
        # A new trial would cancel the one that says how far to skip ahead.
        is_awaited = any(fix.needs_time and not fix.trial.done() for fix in self.in_effect)
        return None if is_awaited else self._begin_trial(finding, about)

    def make(self, finding: HealthFinding) -> None:
        """Make all requests of a fix or none of them, as one step of undo."""
        trial = self.trial(finding) or self._begin_trial(finding, None)
        answer = self._bridge.session.rehearse(None, finding.fix.requests)
        last_command = max((mark.number for mark in self._bridge.commands_in_effect()), default=-1)
        self._fixes.append(MadeFix(finding, last_command, answer, trial))
        self._bridge.follow(answer, self._on_fix_answered)
        self.changed.emit()

    def skip_ahead(self) -> None:
        """Run the clock to the end of the fixes in progress, or to the next event if that isn't known."""
        ends_ns = [fix.ends_ns for fix in self.running if fix.ends_ns is not None]
        self._bridge.skip_to(max(ends_ns, default=None))

    def stop(self) -> None:
        """Cancel the trial that only the selected finding waits for."""
        for _, trial in self._trials.values():
            if not any(fix.trial is trial for fix in self._fixes):
                trial.cancel()

    def _begin_trial(self, finding: HealthFinding, about: object) -> Future[FixTrial]:
        trial = self._bridge.session.try_fix(finding)
        self._trials[finding.key] = (about, trial)
        self._bridge.follow(trial, self._on_trial_done)
        return trial

    def _on_trial_done(self, trial: Future[FixTrial]) -> None:
        if not trial.cancelled():
            self._follow_timeline()

    def _on_fix_answered(self, answer: Future[Receipt]) -> None:
        fix = next(fix for fix in self._fixes if fix.answer is answer)
        if why := why_refused(answer):
            self._fixes.remove(fix)
            self.refused.emit(tr("'{title}' wasn't fixed. {why}", title=fix.finding.title, why=" ".join(why)))
        elif fix.needs_time and not self._bridge.pace.playing:
            self._bridge.session.play()
        self._follow_timeline()

    def _follow_timeline(self) -> None:
        for fix in self._fixes:
            if fix.first is None:
                tag = type(fix.finding.fix.requests[0]).__struct_config__.tag
                taken = [other.first for other in self.in_effect]
                marks = (
                    mark for mark in self._bridge.commands_in_effect() if mark.number > fix.after and mark not in taken
                )
                fix.first = next((mark for mark in marks if mark.do == tag), None)
        self.running = [fix for fix in self.in_effect if self.is_running(fix)]
        self.changed.emit()

    def _follow_clock(self) -> None:
        if not all(map(self.is_running, self.running)):
            self.running = [fix for fix in self.running if self.is_running(fix)]
            self.ended.emit()
