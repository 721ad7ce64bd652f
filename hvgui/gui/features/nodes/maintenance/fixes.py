"""Offers the fixes of Health as alternatives in a plan: freeing a VM is better than leaving out its node."""

from collections.abc import Sequence
from concurrent.futures import Future
from dataclasses import dataclass
from functools import partial

from PySide6.QtCore import QObject, Signal
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.maintenance_plan import (
    Alternative,
    MaintenanceChoices,
    MaintenanceForecast,
    NightFinding,
)
from hvgui.exchange.runbook.steps.request_steps import NO_STEPS
from hvgui.gui.model.bridge import Bridge, WantedRehearsal, why_refused
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.fix_question import fix_question
from hvgui.lab.health.plan_fixes import fixes_and_ways, may_have_fixes
from hvgui.lab.messages.frames import Receipt
from hvgui.requests.health.report import HealthFinding, HealthFix, HealthReport
from hvgui.requests.nodes.maintenance import PatchNodes, UpgradeNodes

_NIGHTS = frozenset(kind.__struct_config__.tag for kind in (PatchNodes, UpgradeNodes))


@dataclass(frozen=True)
class LabFix:
    """An alternative that changes the lab instead of the plan."""

    fix: HealthFix

    @property
    def label(self) -> str:
        """The text of the fix's button."""
        return tr("{fix}", fix=self.fix.label + "..." * bool(self.fix.question))

    @property
    def effect(self) -> str:
        """What the fix does."""
        return tr("{advice} This changes the lab, and the night is planned again.", advice=self.fix.advice)


class FixesInPlan(QObject):
    """Asks Health for its fixes, makes them, and knows which of them are in effect."""

    health_changed = Signal()
    """Emitted when `health` has changed."""
    refused = Signal(str)

    def __init__(self, bridge: Bridge, window: QWidget) -> None:
        super().__init__(window)
        self.health: tuple[HealthFinding, ...] = ()
        self._bridge = bridge
        self._window = window
        self._is_asked = False
        self._making: HealthFix | None = None
        self._fix_labels: dict[int, str] = {}
        """The label of each fix, by the number of its last request in the lab's journal."""
        self._health_query = LiveQuery("find fixes", bridge, self, bridge.session.first_look, debounce_ms=0)
        self._health_query.answered.connect(self._on_health)

    def look_for(self, forecast: MaintenanceForecast) -> None:
        """Ask once for each state of the lab, and only if VMs are held up."""
        if not self._is_asked and any(map(may_have_fixes, forecast.findings)):
            self._is_asked = True
            self._health_query.ask_once()

    def forget(self) -> None:
        """Drop the fixes for an earlier state of the lab."""
        self._health_query.cancel()
        self.health = ()
        self._is_asked = False

    def make(self, fix: HealthFix) -> None:
        """Make all requests of a fix as one step of undo, after its question if it has one."""
        if fix.question:
            dialog = fix_question(fix, self._window)
            dialog.accepted.connect(partial(self._send, fix))
            dialog.open()
        else:
            self._send(fix)

    @property
    def undoable(self) -> str:
        """The label of the fix that Undo would take back. Empty: the last command was something else."""
        last = max((mark.number for mark in self._bridge.commands_in_effect()), default=-1)
        return self._fix_labels.get(last, "")

    def undo(self) -> None:
        """Take back the last fix."""
        if self.undoable:
            self._bridge.session.undo()

    @property
    def reminder(self) -> str:
        """What to do in the real cluster before the night, since the plan's runbook only has the night."""
        commands = self._bridge.commands_in_effect()
        if self._bridge.cluster.collected:
            # Fixes from Health and all other changes count too. What belongs to a rehearsed night doesn't.
            nights = {mark.time_ns for mark in commands if mark.do in _NIGHTS}
            count = sum(mark.do not in NO_STEPS and mark.time_ns not in nights for mark in commands)
            singular = "The plan needs the lab's change. Make it in the real cluster first."
            plural = "The plan needs the lab's {count} changes. Make them in the real cluster first."
            return counted(count, singular, plural) if count else ""
        labels = dict.fromkeys(self._fix_labels[mark.number] for mark in commands if mark.number in self._fix_labels)
        if labels:
            return tr("Before the night, run the lab's own runbook for: {fixes}.", fixes=", ".join(labels))
        return ""

    def _on_health(self, report: HealthReport) -> None:
        self.health = report.findings
        self.health_changed.emit()

    def _send(self, fix: HealthFix) -> None:
        if self._making is None and not self._bridge.hand_to_lab(WantedRehearsal(fix.requests)):
            self._making = fix
            self._bridge.follow(self._bridge.session.rehearse(None, fix.requests), self._on_receipt)

    def _on_receipt(self, answer: Future[Receipt]) -> None:
        fix, self._making = self._making, None
        if reasons := why_refused(answer):
            self.refused.emit(reasons[0])
        elif fix is not None and (number := answer.result().command) is not None:
            self._fix_labels[number] = fix.label


def ways_with_fixes(
    finding: NightFinding, choices: MaintenanceChoices, health: Sequence[HealthFinding]
) -> tuple[LabFix | Alternative, ...]:
    """Return the fixes for the VMs of a finding before its own alternatives."""
    causes, ways = fixes_and_ways(finding, choices, health)
    alike: dict[tuple[str, str], list[HealthFix]] = {}
    for cause in causes:
        # Each fix that asks first, or that needs room on a volume, stays a step of its own.
        is_own_step = bool(cause.fix.question) or cause.kind != "missing-switch"
        label = tr(cause.fix.label.removesuffix("..."))
        alike.setdefault((label, cause.key if is_own_step else ""), []).append(cause.fix)
    # Of the steps with the same label, the next is offered once the first is done.
    first: dict[str, LabFix] = {}
    for (label, _), fixes in alike.items():
        first.setdefault(label, LabFix(_combined_fix(label, fixes)))
    return (*first.values(), *ways)


def _combined_fix(label: str, fixes: Sequence[HealthFix]) -> HealthFix:
    advice = " ".join(dict.fromkeys(fix.advice for fix in fixes))
    return HealthFix(advice, label, tuple(request for fix in fixes for request in fix.requests), fixes[0].question)
