"""The panel of What if: one answer, one row of controls, and one picture."""

from collections import Counter
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, cast

from msgspec.structs import replace
from PySide6.QtGui import QHideEvent, QShowEvent
from PySide6.QtWidgets import QPushButton, QWidget

from hvgui.cluster.results.afterward import THE_CLUSTER
from hvgui.cluster.results.brief import Brief, Detail, Figure, Remark, as_sentence
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.verdict import VerdictValue
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind, WhatIfOutcome
from hvgui.cluster.rules.fault_domains import FaultDomain
from hvgui.cluster.rules.knowledge.assumed_figures import stand_in_note
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.health.what_if.answer import badness_of, case_brief, report_details
from hvgui.gui.features.health.what_if.cases import (
    CaseKind,
    cases_of_kind,
    failing_objects,
    kind_choices,
    why_not,
)
from hvgui.gui.features.health.what_if.controls import WhatIfControls
from hvgui.gui.features.health.what_if.export import StudyExport
from hvgui.gui.features.health.what_if.figures import progress_figure, tally_figure
from hvgui.gui.features.health.what_if.picture import CasePicture
from hvgui.gui.features.health.what_if.run import StudyRun
from hvgui.gui.model.bridge import WantedRehearsal
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.controls import ScrollArea, enable_unless
from hvgui.lab.what_if.trial import requests_of
from hvgui.requests.core.problems import capitalized
from hvgui.requests.verdicts.failures import place_failure

if TYPE_CHECKING:
    from hvgui.gui.model.cluster_view import ClusterView

_MARKED_AT_ONCE = 200
_REMARK_LINES = 6


class WhatIfPanel(ScrollArea):
    """Simulates all cases of the chosen kind, and shows the worst until the user selects another."""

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
        self.picture = CasePicture(self)
        self.answer = AnswerView(self, "what-if answer", self.picture, max_lines=_REMARK_LINES)
        self.answer.setAccessibleName(tr("What if"))
        self.answer.column.setSpacing(6)
        links = self.answer.details.row
        links.insertWidget(links.indexOf(self.answer.remarks.more) + 1, self.picture.switch)
        links.addWidget(self.picture.nodes.key, 1)
        # With the list of tasks open, a small window has too little height for the picture and the remarks.
        self.set_content(self.answer)
        self.banner = self.answer.banner
        self._offer(tr("Cancel the simulation"), self.run.cancel)
        self.controls = WhatIfControls(self._bridge.cluster, self.picture.nodes, self)
        self.kind = self.controls.kind
        self.case_box = self.controls.case_box
        self.percent = self.controls.percent
        menu = self.controls.menu
        self.try_it = menu.addAction(tr("&Simulate in the lab..."), self._try_in_lab)
        self.again = menu.addAction(tr("Run &again"), self.run.start)
        menu.addSeparator()
        self.export = StudyExport(self._context, self.run, self.answer, menu)
        keep_space(self.next_step, self.picture.switch)

    @property
    def next_step(self) -> QPushButton:
        """The link in the answer: Cancel, Run again or Simulate in the lab."""
        return cast("QPushButton", self.banner.remedy_button)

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
        self.picture.show_present(self._bridge.cluster)
        self.answer.show_sentence(tr("Simulating on a copy of the lab..."))
        self._show_controls()

    def _begin(self) -> None:
        self._first_node = self._node
        self.kind.offer(kind_choices(self._bridge.cluster))
        self.case_box.show_cases(self.run.cases, self._bridge.cluster)
        self.case_box.choose(self._selected)
        self._show_controls()

    def _add_outcomes(self, outcomes: tuple[WhatIfOutcome, ...]) -> None:
        for outcome in outcomes:
            # Of cases that are equally bad, the first is the one that the other places name.
            place = self.case_box.row_of(outcome.case)
            self._keys[outcome.case] = (self._node in outcome.case.nodes, *badness_of(outcome), -place)
            self._values[outcome.value] += 1
        self.case_box.show_outcomes(outcomes)
        self._show_case()

    def _end(self) -> None:
        if self.run.report is None:
            self._show_waiting()
            why = as_sentence(capitalized(self.run.error))
            self.answer.show_brief(Brief(tr("The simulation wasn't completed"), Rating.BAD, outcome=why))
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
            self.answer.show_brief(self._why_no_answer())
            if before is not None:
                self.picture.show_present(run.cluster)
        else:
            self._show_brief(self.shown)
            if self.shown is not before:
                self.picture.show_outcome(self.shown, run.cluster)
        self._show_controls()

    def _show_brief(self, outcome: WhatIfOutcome) -> None:
        brief = case_brief(outcome, self.run.cluster, self.run.report)
        # The line that counts what is fixed only in the lab is hidden with the findings.
        caveat = (
            (Remark(Rating.WARNING, self._health.caveat, "only-in-lab", THE_CLUSTER),) if self._health.caveat else ()
        )
        note = stand_in_note(self.run.cluster)
        notes = (Remark.note(note),) if note else ()
        remarks = (*caveat, *notes, *brief.remarks)
        figures = (*brief.figures, *self._figure_of_all_cases())
        brief = replace(brief, remarks=remarks, details=self._details, figures=figures)
        if brief != self.answer.brief:
            self.answer.show_brief(brief)

    def _figure_of_all_cases(self) -> tuple[Figure, ...]:
        run = self.run
        if len(run.cases) < 2:
            return ()
        if run.report is not None and run.report.is_complete:
            return (tally_figure(self._values),)
        seconds_left = run.seconds_left if run.is_busy else None
        return (progress_figure(len(run.outcomes), len(run.cases), seconds_left),)

    def _follow_health(self) -> None:
        """Start over if the lab has changed by itself, as Health's card does."""
        if self.isVisible():
            self.run.follow_time()
            if self.shown is not None:
                self._show_brief(self.shown)

    def _why_no_answer(self) -> Brief:
        if not self.run.cases:
            why = why_not(self.kind.chosen, self._bridge.cluster) or tr("The pool has no drive that can fail.")
            return Brief(tr("There is nothing to simulate"), Rating.IN_PROGRESS, outcome=why)
        figures = self._figure_of_all_cases()
        if self.run.is_busy:
            return Brief(tr("This case hasn't been simulated yet"), figures=figures)
        return Brief(tr("You canceled the simulation before it reached this case"), NEUTRAL, figures=figures)

    def _show_controls(self) -> None:
        run = self.run
        self._health.give_way(is_needed=run.is_busy and self.isVisible())
        self.controls.follow_kind()
        self.export.follow_run()
        why_not_try = self._context.past_reason
        if not why_not_try and not self.shown:
            why_not_try = tr("No case has been simulated yet.")
        explanation = tr("Lets this happen in the lab. You can undo it.")
        enable_unless(self.try_it, why_not_try, explanation)
        enable_unless(self.again, tr("The simulation is still running.") if run.is_busy else "")
        if run.is_busy:
            self._offer(tr("Cancel the simulation"), run.cancel)
        elif run.report is None or not run.report.is_complete:
            self._offer(tr("Run again"), run.start)
        elif why_not_try:
            self.banner.withdraw_remedy()
        else:
            self._offer(tr("Simulate in the lab..."), self._try_in_lab, explanation)

    def _offer(self, label: str, step: Callable[[], object], explanation: str = "") -> None:
        self.banner.offer_remedy(label, step)
        self.next_step.setToolTip(explanation)

    def _recolor_icons(self) -> None:
        self.case_box.show_outcomes(self.run.outcomes.values())

    # Qt functions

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
            self._health.give_way(is_needed=False)
            self.picture.list.keep_settings()
