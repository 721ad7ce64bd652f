"""Create a test lab: pages over one plan, with a picture of it that follows every change."""

from __future__ import annotations

from functools import reduce

from PySide6.QtCore import Signal
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.exchange.lab_layout import plan_problems
from hvgui.exchange.lab_plan import LabPlan, Part, PlanProblem
from hvgui.exchange.new_lab import lab_record
from hvgui.exchange.new_lab_command import new_lab_command
from hvgui.gui.kit.boxes import spring, vbox
from hvgui.gui.kit.confirmation_page import ConfirmationPage, Decided
from hvgui.gui.kit.fields import sentence
from hvgui.gui.kit.validation_page import Prepared
from hvgui.gui.kit.wizard_frame import Wizard
from hvgui.gui.kit.wrapped_label import WrappedLabel
from hvgui.gui.look.translate import tr
from hvgui.gui.new_lab.cluster_pages import FIRST_PLAN, DomainPage, LabKindPage, NodesPage
from hvgui.gui.new_lab.fabric_pages import LabNetworksPage, StoragePage
from hvgui.gui.new_lab.machines_page import MachinesPage
from hvgui.gui.new_lab.picture import LabPicture, said
from hvgui.gui.new_lab.plan_page import PlanPage
from hvgui.gui.new_lab.validation_page import LabValidationPage
from hvgui.lab.validation.running import Plan

_ASIDE_WIDTH = 290


class LabWizard(Wizard):
    """The wizard that plans a lab. Its caller creates the lab from the plan."""

    planned = Signal(object)
    """Emitted with the LabPlan to create and open."""

    def __init__(self, parent: QWidget | None) -> None:
        super().__init__(tr("Create test lab"), "lab wizard", parent)
        self.kind, self.domain, self.nodes = LabKindPage(), DomainPage(), NodesPage()
        self.networks, self.storage, self.machines = LabNetworksPage(), StoragePage(), MachinesPage()
        self.forms: tuple[PlanPage, ...] = (
            *(self.kind, self.domain, self.nodes),
            *(self.networks, self.storage, self.machines),
        )
        self.validation = LabValidationPage(self._prepared)
        self.create_page = ConfirmationPage(
            (tr("Create"), tr("The following lab will be created and opened."), tr("&Create")),
            lambda: Decided(tuple(said(self.plan)), commands=(new_lab_command(self.plan),)),
            caption=tr("Command &line"),
        )
        self.plan: LabPlan = FIRST_PLAN
        self._problems: tuple[PlanProblem, ...] = ()
        self.picture = LabPicture(self)
        self.preview = WrappedLabel(parent=self, role="muted", name="lab preview")
        self._build_aside()
        for page in self.forms:
            page.problems = self._known_problems
            page.changed.connect(self._follow)
        self.kind.preset_wanted.connect(self.show_plan)
        self._is_finishing = False
        self.finish = self.add_button(tr("&Finish"), "finish", self._finish)
        self.validation.changed.connect(self._finish_if_valid)
        self.accepted.connect(self._tell)
        self.resize(1080, 640)
        self.show_plan(FIRST_PLAN)
        self.begin((*self.forms, self.validation, self.create_page))

    def _build_aside(self) -> None:
        aside = QWidget(self)
        aside.setFixedWidth(_ASIDE_WIDTH)
        # Its height follows its width, which must be known before the wizard gets its first size.
        self.preview.setFixedWidth(_ASIDE_WIDTH)
        aside.setLayout(vbox(self.picture, self.preview, spring(0), margins=0))
        self.put_aside(aside)

    def show_plan(self, plan: LabPlan) -> None:
        """Show this plan on every page."""
        self.plan = plan
        for page in self.forms:
            page.show_record(plan)
        self._follow()
        if self.has_begun:
            self.recheck()

    def recheck(self) -> None:
        """Update the buttons. Finish is available on every form as long as the whole plan is valid."""
        super().recheck()
        is_form = self.page in self.forms
        self._is_finishing &= not is_form
        reason = next((one.sentence for one in self._problems), "")
        self.finish.setVisible(is_form)
        self.finish.setEnabled(not reason)
        self.finish.setToolTip(reason or tr("Validates and creates the lab as it is shown."))

    def _finish(self) -> None:
        self._is_finishing = True
        self.skip_to(self.validation)

    def _finish_if_valid(self) -> None:
        if self._is_finishing and self.validation.done is not None and not self.validation.why_not():
            self.accept()

    def _known_problems(self) -> tuple[PlanProblem, ...]:
        return self._problems

    def _follow(self) -> None:
        """Rebuild the plan from the pages. A value that can't be parsed is a problem of its page."""
        unread: list[PlanProblem] = []
        plan = reduce(lambda before, page: _applied(page, before, unread), self.forms, self.plan)
        self.plan = plan
        self._problems = (*unread, *plan_problems(plan))
        early = {Part.CLUSTER, Part.NODES, Part.NETWORKS}
        if not any(one.part in early for one in self._problems) and all(group.count >= 0 for group in plan.machines):
            self.picture.follow(plan)
            for page in self.forms:
                page.follow(plan)
            self.preview.setText("\n".join(said(plan)))

    def _prepared(self) -> Prepared:
        """Return the plan's servers before they form a cluster, with their disks unused."""
        plan = self.plan
        return lambda: Cluster(lab_record(plan)), Plan(is_formed=False), None

    def _tell(self) -> None:
        self.planned.emit(self.plan)


def _applied(page: PlanPage, plan: LabPlan, unread: list[PlanProblem]) -> LabPlan:
    """Return the plan with a page's values applied, or unchanged if they can't be parsed."""
    try:
        changed: LabPlan = page.applied_to(plan)
    except ValueError as error:
        unread.append(PlanProblem(page.part, sentence(error)))
        return plan
    return changed
