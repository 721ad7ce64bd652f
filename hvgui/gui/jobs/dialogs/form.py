"""The left side of a `RequestDialog`: fields that give requests, and the job's steps once they are sent."""

import dataclasses
from collections.abc import Iterator, Sequence

from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.cluster_view import Refresh
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel, spring, vbox
from hvgui.gui.widgets.forms.fields import sentence
from hvgui.gui.widgets.forms.form_page import FieldRow, FormPage, add_row, rows_layout
from hvgui.gui.widgets.step_list import ListedStep, StepList
from hvgui.lab.drafts.draft import CheckedRequest, Draft, solve_first
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import Request

_STEPS_GAP = 10


class JobForm(FormPage):
    """A job's form.

    It checks its requests whenever a field or the cluster changes, and emits `changed` when `draft` is new.
    """

    depends_on_vms = True
    """Whether a change of some VM can change its draft."""
    has_steps = True
    """If not, a table shows the progress, and the fields that were sent stay in view."""

    def __init__(self, context: CommandContext, title: str, name: str, rows: Sequence[QWidget] = ()) -> None:
        self.context = context
        self.draft = Draft(is_checking=True)
        self._is_drafting = False
        self._has_drafted = False
        """A form that is opened for a running job doesn't have its values."""
        self._stands_alone = False
        """Whether the heading is all that the form has to show."""
        super().__init__(title, name)
        self.replace_fields(rows)
        self._heading = WrappedLabel(parent=self, role="section")
        self._heading.hide()
        self.steps = StepList(self)
        self.steps.hide()
        self.column.addWidget(self._heading)
        self.column.addWidget(self.steps)
        self.column.addStretch(1)
        self._checking = Slices("check a draft", self)
        if context.cluster_view is not None:
            context.cluster_view.refreshed.connect(self._on_refresh)

    @property
    def cluster(self) -> Cluster:
        """The cluster at the moment that is shown."""
        return self.context.cluster

    # What each form adds

    def requests(self) -> Sequence[Request]:
        """Return what the fields ask for. Raise ValueError with the reason if they ask for nothing."""
        raise NotImplementedError

    def rate_choices(self) -> Iterator[None]:
        """Do slow work that `requests` needs, in steps between which the window responds."""
        yield from ()

    def problems_of(self, request: Request) -> tuple[Problem, ...]:
        """Return the result of checking one of the requests."""
        return request.check(self.cluster)

    def completed(self, draft: Draft) -> Draft:
        """Return the checked draft with what else the form knows."""
        return draft

    def fill_from(self, request: Request) -> None:
        """Set the fields to what the cure of another job's refusal proposes."""

    def propose_another(self) -> None:
        """Fill in other values, because those of the last job are taken."""

    def renew_choices(self) -> None:
        """Offer what the cluster has now, because a job or its undo has changed that."""

    def replace_fields(self, rows: Sequence[QWidget]) -> None:
        """Show other fields."""
        # The holder has its place first, because Qt styles everything in a widget again when it gets another parent.
        self._field_rows = QWidget(self)
        self._field_layout = rows_layout()
        self._field_rows.setLayout(vbox(self._field_layout, spring(), margins=0))
        self.replace_rows((self._field_rows,))
        self.add_fields(rows)

    def add_fields(self, rows: Sequence[QWidget]) -> None:
        """Add fields at the end. A long form does that in several steps."""
        for row in rows:
            add_row(self._field_layout, row)
            self.watch(row)
        self.narrow_lists()
        self.refresh()

    # Checking

    def show_fields(self, is_drafting: bool) -> None:
        """Show the fields, or the steps in their place."""
        self._has_drafted |= is_drafting
        shows_fields = is_drafting or (self._has_drafted and not self.has_steps)
        self._field_rows.setVisible(shows_fields)
        self._stands_alone = not shows_fields and not self.has_steps
        self._field_rows.setEnabled(is_drafting)
        self._heading.setText(tr("What happens") if is_drafting else self.title)
        self._heading.setContentsMargins(0, _STEPS_GAP * is_drafting, 0, 0)
        self._is_drafting = is_drafting
        self.stop_work()
        if self.isVisible():  # The first check is a step of its own while the dialog is built.
            self.recheck()

    def show_steps(self, steps: tuple[ListedStep, ...]) -> None:
        """Show the steps below the fields, or in their place."""
        self.steps.show_steps(steps)
        self.steps.setVisible(bool(steps))
        self._heading.setVisible(bool(steps) or self._stands_alone)

    def recheck(self) -> None:
        # A field completes its unit when it loses the focus, which it also does when the lab is closed.
        if not self._is_drafting or not self.context.has_lab:
            return
        self.refresh()
        self._checking.begin(self._check())
        if self._checking.is_busy:
            self._publish(dataclasses.replace(self.draft, is_checking=True))

    def _on_refresh(self, refresh: Refresh) -> None:
        """The main button stays enabled meanwhile, because in a large lab some VM changes every second."""
        has_changed = refresh.nodes or refresh.things or refresh.drift or (refresh.vms and self.depends_on_vms)
        if refresh.replaced:
            self.recheck()
        elif has_changed and self._is_drafting and not self._checking.is_busy:
            self._checking.begin(self._check(), at_once=False)

    def _check(self) -> Iterator[None]:
        """Check one request in each step."""
        try:
            if reason := self.why_unreadable():
                self.mark_unreadable()
                self._refuse_input(reason)
                return
            yield from self.rate_choices()
            requests = tuple(self.requests())
        except ValueError as error:
            self._refuse_input(sentence(error))
            return
        checks = []
        for request in requests:
            checks.append(CheckedRequest(request, self.problems_of(request)))
            if len(requests) > 1:
                yield
        draft = Draft(requests=requests, checks=tuple(checks))
        refusals = blockers(draft.problems)
        for field in self.fields:
            codes = field.details.get("codes", ())
            message = " ".join(str(problem) for problem in refusals if problem.code in codes)
            if isinstance(field.parentWidget(), FieldRow):
                field.mark(is_wrong=bool(message))
                message = ""  # The field is too narrow for a sentence, which the answer has too.
            field.show_message(message)
        if refusals:
            draft = Draft(checks=draft.checks, obstacle=solve_first())
        self._publish(self.completed(draft))

    def _refuse_input(self, reason: str) -> None:
        self._publish(self.completed(Draft(obstacle=solve_first(), input_error=reason)))

    def _publish(self, draft: Draft) -> None:
        if draft != self.draft:
            self.draft = draft
            self.changed.emit()

    def stop_work(self) -> None:
        self._checking.stop()
