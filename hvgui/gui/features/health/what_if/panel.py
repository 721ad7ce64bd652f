"""The panel of What if: a choice of what fails, one sentence, and one picture."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import TYPE_CHECKING

from msgspec.structs import replace
from PySide6.QtCore import Qt, Signal
from PySide6.QtGui import QHideEvent, QKeyEvent, QShowEvent
from PySide6.QtWidgets import QSpinBox, QWidget

from hvgui.cluster.results.brief import Detail, Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import VerdictValue
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind, WhatIfOutcome
from hvgui.cluster.rules.fault_domains import FaultDomain
from hvgui.cluster.rules.knowledge.figures import (
    stand_in_note,
)
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.health.what_if.answer import badness_of, case_brief, report_details, value_of
from hvgui.gui.features.health.what_if.case_box import CaseBox
from hvgui.gui.features.health.what_if.cases import (
    CaseKind,
    cases_of_kind,
    failing_objects,
    kind_choices,
    why_not,
)
from hvgui.gui.features.health.what_if.export import StudyExport
from hvgui.gui.features.health.what_if.picture import CasePicture
from hvgui.gui.features.health.what_if.run import StudyRun
from hvgui.gui.model.bridge import WantedRehearsal
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.model.scheduling import Slices
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.controls import (
    ElidedLabel,
    ScrollArea,
    enable_unless,
    hbox,
    link_button,
    progress_bar,
    push_button,
    vbox,
    with_name,
)
from hvgui.gui.widgets.forms.choices import ChoiceBox
from hvgui.lab.what_if.trial import requests_of
from hvgui.requests.verdicts.failures import place_failure

if TYPE_CHECKING:
    from hvgui.gui.model.cluster_view import ClusterView

_LOAD_PERCENTS = (1, 900)
_USUAL_LOAD_PERCENT = 10
_NARROWEST_BOX = 110
_MARKED_AT_ONCE = 200
_MIN_ESTIMATE_SECONDS = 10.0
"""A shorter wait isn't worth an estimate."""


class WhatIfPanel(ScrollArea):
    """Simulates all cases of the chosen kind, and shows the worst until the user selects another."""

    close_wanted = Signal()

    def __init__(self, context: CommandContext, cluster_view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("what-if")
        bridge = cluster_view.bridge
        self._context = context
        self._bridge = bridge
        self._health = cluster_view.health
        self.shown: WhatIfOutcome | None = None
        self._node: NodeId | None = None
        """The node that the user asked about. Its cases are shown rather than worse ones of other nodes."""
        self._first_node: NodeId | None = None
        """The node whose cases are simulated first."""
        self._selected: WhatIfCase | None = None
        self._keys: dict[WhatIfCase, tuple[float, ...]] = {}
        """For each simulated case, the key by which the one to show first is the greatest."""
        self._values = Counter[VerdictValue]()
        self._details: tuple[Detail, ...] = ()
        self._drawing = Slices("draw what-if", self, steps=1)
        self.run = StudyRun(bridge, self._cases, self)
        self._build()
        context.window.theme.changed.connect(self._recolor_icons)
        self.kind.activated.connect(self._choose_kind)
        self.percent.valueChanged.connect(self.run.start_soon)
        self.case_box.activated.connect(self._select)
        self.picture.vm_opened.connect(context.window.reveal)
        self.run.began.connect(self._begin)
        self.run.outcomes_arrived.connect(self._add_outcomes)
        self.run.ended.connect(self._end)
        self.run.outdated.connect(self._show_waiting)
        self._health.changed.connect(self._follow_health)
        bridge.timeline_changed.connect(self._show_controls)

    def _build(self) -> None:
        # With the list of tasks open, a small window has too little height for the picture and the remarks.
        body = QWidget(self)
        self.set_content(body)
        choices = kind_choices(self._bridge.cluster)
        self.kind = with_name(ChoiceBox(choices, CaseKind.NODE), "case kind", tr("What if"))
        self.case_box = CaseBox()
        self.kind.setMinimumContentsLength(max(len(choice.title) for choice in choices) - 2)
        for box in (self.kind, self.case_box):
            box.setMinimumWidth(_NARROWEST_BOX)
        self.percent = with_name(QSpinBox(body), "percent", tr("Additional load"))
        self.percent.setRange(*_LOAD_PERCENTS)
        self.percent.setValue(_USUAL_LOAD_PERCENT)
        self.percent.setPrefix("+")
        self.percent.setSuffix(" %")
        self.percent.setToolTip(tr("How much the load of every VM rises."))
        self.status = with_name(ElidedLabel(body), "what-if status")
        self.bar = progress_bar(body)
        self.bar.setFixedSize(70, 8)
        self.cancel = push_button(tr("Cancel"), "cancel", self._cancel, body)
        self.again = link_button(tr("Run again"), "run again", self.run.start)
        self.try_it = push_button(tr("Try in the lab..."), "try in the lab", self._try_in_lab, body)
        self.picture = CasePicture(body)
        self.answer = AnswerView(body, "what-if answer", self.picture, max_lines=6)
        self.answer.setAccessibleName(tr("What if"))
        self.answer.column.setSpacing(7)
        self.export = StudyExport(self._context, self.run, self.answer, body)
        self.answer.details.row.insertWidget(0, self.picture.switch)
        self.answer.details.row.insertWidget(0, self.again)
        buttons = self._buttons = (self.cancel, self.try_it, self.export.button)
        keep_space(*buttons, self.again, self.picture.switch)
        choice = (self.kind, self.case_box, self.percent)
        self.controls = QWidget(self)
        self.controls.setLayout(hbox(*choice, (self.status, 1), self.bar, *buttons, margins=0, spacing=8))
        body.setLayout(vbox((self.answer, 1), margins=0))

    @property
    def tab_stops(self) -> list[QWidget]:
        """Its controls in the order of the Tab key."""
        nodes = self.picture.nodes
        details = self.answer.details
        pictures = (nodes.before, nodes.after, nodes.cards, self.picture.list)
        links = (self.again, self.picture.switch, self.answer.findings.more, *details.links)
        return [self.kind, self.case_box, self.percent, *self._buttons, *pictures, *links]

    # What the user chooses

    def open(self, kind: CaseKind, node: NodeId | None = None, *, likely_worst: NodeId | None = None) -> None:
        """Show the worst case of a kind, or the worst with one node."""
        self._node = node
        self._first_node = likely_worst if node is None else node
        self.kind.choose(kind)
        self._choose_kind()
        self.kind.setFocus()

    def select_place(self, place: FaultDomain) -> None:
        """Show the failure of this site, rack or chassis instead of the worst."""
        failure = place_failure(self._bridge.cluster, place)
        self._selected = next((case for case in self._cases() if case.failure == failure), None)

    def _choose_kind(self) -> None:
        self._selected = None
        self.run.start()

    def _cases(self) -> list[WhatIfCase]:
        cases = cases_of_kind(self.kind.chosen, self._bridge.cluster, self.percent.value())
        return sorted(cases, key=lambda case: self._first_node not in case.nodes)

    def _select(self) -> None:
        self._selected = self.case_box.chosen
        self._show_case()

    def _cancel(self) -> None:
        self.cancel.setEnabled(False)
        self.run.cancel()

    def _try_in_lab(self) -> None:
        if self.shown is None:
            return
        case = self.shown.case
        cluster = self._bridge.cluster
        if failing := failing_objects(case, cluster):
            self._context.window.run_command("failure.simulate", refs=failing)
        elif case.kind is WhatIfKind.DRAIN:
            self._context.window.run_command("node.drain", refs=(node_ref(case.nodes[0]),))
        elif not self._bridge.hand_to_lab(WantedRehearsal(requests_of(case, cluster))):
            self._context.submit(requests_of(case, cluster), starts_clock=True)
            self._context.window.show_tab(Ref(Kind.CLUSTER), "overview")

    # Progress

    def _show_waiting(self) -> None:
        """Take back the answer, because it's about another question or an earlier state of the lab."""
        self._drawing.stop()
        self.shown = None
        self._details = ()
        self._keys = {}
        self._values = Counter()
        self.case_box.show_cases((), self._bridge.cluster)
        self.picture.clear()
        self.cancel.setEnabled(False)
        self.answer.show_sentence(tr("Simulating on a copy of the lab..."))
        self._show_controls()

    def _begin(self) -> None:
        self._first_node = self._node
        self.kind.offer(kind_choices(self._bridge.cluster))
        self.case_box.show_cases(self.run.cases, self._bridge.cluster)
        self.case_box.choose(self._selected)
        self.cancel.setEnabled(True)
        self._show_controls()

    def _add_outcomes(self, outcomes: tuple[WhatIfOutcome, ...]) -> None:
        for outcome in outcomes:
            # Of cases that are equally bad, the first is the one that the other places name.
            place = self.case_box.row_of(outcome.case)
            self._keys[outcome.case] = (self._node in outcome.case.nodes, *badness_of(outcome), -place)
            self._values[value_of(outcome)] += 1
        self.case_box.show_outcomes(outcomes)
        self._show_case()

    def _end(self) -> None:
        if self.run.report is None:
            self._show_waiting()
            self.answer.show_sentence(tr("The simulation wasn't completed: {why}.", why=self.run.error), Rating.BAD)
        else:
            self._drawing.begin(self._conclude(), at_once=False)

    def _conclude(self) -> Iterator[None]:
        run = self.run
        if run.report is not None:
            self._details = report_details(run.report, run.cluster)
            yield
            worst_first = sorted(run.cases, key=lambda case: self._keys.get(case, (0, -1))[1:], reverse=True)
            self.case_box.show_cases(worst_first, run.cluster)
            for first in range(0, len(run.report.outcomes), _MARKED_AT_ONCE):
                yield
                self.case_box.show_outcomes(run.report.outcomes[first : first + _MARKED_AT_ONCE])
            self._show_case()

    # What is shown

    def _show_case(self) -> None:
        run = self.run
        before = self.shown
        worst = max(self._keys, key=self._keys.__getitem__, default=None)
        case = self._selected if self._selected in run.cases else worst
        self.case_box.choose(case)
        self.shown = None if case is None else run.outcomes.get(case)
        if self.shown is None:
            self.picture.clear()
            self.answer.show_sentence(self._why_no_answer())
        else:
            self._show_brief(self.shown)
            if self.shown is not before:
                self.picture.show_outcome(self.shown, run.cluster)
        self._show_controls()

    def _show_brief(self, outcome: WhatIfOutcome) -> None:
        brief = case_brief(outcome, self.run.cluster, self.run.report)
        # The line that counts what is fixed only in the lab is hidden with the findings.
        caveat = (Remark(Rating.WARNING, self._health.caveat),) if self._health.caveat else ()
        note = stand_in_note(self.run.cluster)
        notes = (Remark(Rating.IN_PROGRESS, note),) if note else ()
        brief = replace(brief, remarks=(*caveat, *notes, *brief.remarks), details=self._details)
        if brief != self.answer.brief:
            self.answer.show_brief(brief)

    def _follow_health(self) -> None:
        """Start over if the lab has changed by itself, as Health's card does."""
        if self.isVisible():
            self.run.follow_time()
            if self.shown is not None:
                self._show_brief(self.shown)

    def _why_no_answer(self) -> str:
        if not self.run.cases:
            return why_not(self.kind.chosen, self._bridge.cluster) or tr("The pool has no drive that can fail.")
        if self.run.is_busy:
            return tr("This case hasn't been simulated yet.")
        return tr("You canceled the simulation before it reached this case.")

    def _show_controls(self) -> None:
        run = self.run
        kind = self.kind.chosen
        is_busy = run.is_busy
        is_complete = run.report is not None and run.report.is_complete
        self.case_box.setVisible(kind is not CaseKind.LOAD)
        self.percent.setVisible(kind in (CaseKind.LOAD, CaseKind.ANY))
        self.bar.setRange(0, max(1, len(run.cases)))
        self.bar.setValue(len(run.outcomes))
        for part in (self.bar, self.cancel):
            part.setVisible(is_busy)
        self.again.setVisible(not is_busy and not is_complete)
        self.export.button.setVisible(not is_busy and run.report is not None and bool(run.outcomes))
        why = self._context.past_reason
        if not why and not self.shown:
            why = tr("No case has been simulated yet.")
        self.try_it.setVisible(not is_busy)
        enable_unless(self.try_it, why, tr("Lets this happen in the lab. You can undo it."))
        self.status.show_message(self._status_text())

    def _status_text(self) -> str:
        run = self.run
        counts = {"done": f"{len(run.outcomes):,}", "whole": f"{len(run.cases):,}"}
        if len(run.cases) < 2 or run.error:
            return ""
        if run.report is not None and run.report.is_complete:
            harmless = self._values[VerdictValue.YES]
            unknown = self._values[VerdictValue.UNKNOWN]
            if unknown and not harmless:
                return tr("{unknown} of {whole} unknown", unknown=f"{unknown:,}", **counts)
            return tr("{harmless} of {whole} end well", harmless=f"{harmless:,}", **counts)
        seconds = run.seconds_left if run.is_busy else None
        if seconds is None or seconds < _MIN_ESTIMATE_SECONDS:
            return tr("{done} of {whole} simulated", **counts)
        step = 10 if seconds < 60 else 60
        return tr("{done} of {whole}, about {span} left", span=format_seconds(round(seconds / step) * step), **counts)

    def _recolor_icons(self) -> None:
        self.case_box.show_outcomes(self.run.outcomes.values())

    # Qt functions

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Let Esc go back to the findings."""
        if event.key() == Qt.Key.Key_Escape:
            self.close_wanted.emit()
        else:
            super().keyPressEvent(event)

    def showEvent(self, event: QShowEvent) -> None:
        """Catch up with the lab."""
        super().showEvent(event)
        self.run.follow_time()
        self.run.watch(is_wanted=True)
        self._show_controls()

    def hideEvent(self, event: QHideEvent) -> None:
        """Stop simulating, unless the window was only minimized."""
        super().hideEvent(event)
        if not event.spontaneous():
            self.run.watch(is_wanted=False)
            self.picture.list.keep_settings()
