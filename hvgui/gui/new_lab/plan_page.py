"""What the wizard's pages over a plan share: each changes its part of it, and is told what is wrong with it."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from PySide6.QtWidgets import QWidget

from hvgui.exchange.lab_plan import LabPlan, Part, PlanProblem
from hvgui.gui.kit.form_page import FormPage

_ORDER = tuple(Part)


class PlanPage(FormPage):
    """A form whose fields declare which part of the plan they set."""

    def __init__(self, title: str, about: str, name: str, part: Part, rows: Sequence[QWidget] = ()) -> None:
        super().__init__(title, about, name, rows)
        self.column.addStretch()
        self.part = part
        self.problems: Callable[[], tuple[PlanProblem, ...]] = tuple
        """Returns the problems of the plan that all pages produce together."""

    def follow(self, plan: LabPlan) -> None:
        """Called with a new, valid plan. For pages that show its effects."""

    def why_not(self) -> str:
        """Return the first problem of this page or an earlier one."""
        reach = _ORDER.index(self.part)
        return next((one.sentence for one in self.problems() if _ORDER.index(one.part) <= reach), "")
