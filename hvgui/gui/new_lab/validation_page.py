"""The planned servers are validated before they become a cluster."""

from __future__ import annotations

from collections.abc import Callable

from hvgui.cluster.validation import Verdict
from hvgui.gui.kit.validation_page import Prepared, ValidationProgressPage
from hvgui.gui.look.translate import tr


class LabValidationPage(ValidationProgressPage):
    """The cluster isn't created if a test fails."""

    def __init__(self, prepare: Callable[[], Prepared]) -> None:
        super().__init__(prepare, goes_on=False)
        # The plan of the lab leaves no room for the details: they are in the tooltips.
        self.tree.hideColumn(self.tree.columnCount() - 1)
        self.setObjectName("validate servers")
        self.title = tr("Validate")
        self.about = tr("The wizard validates the planned servers before it creates the cluster.")

    def why_not(self) -> str:
        reason = super().why_not()
        if reason or self.done is None:
            return reason
        if self.done.report.verdict is Verdict.CANCELLED:
            return tr("The tests were canceled. Go back, and run them again.")
        return tr("{finding} Go back, and fix this problem.", finding=str(self.failures[0])) if self.failures else ""
