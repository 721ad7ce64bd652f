"""The drop-down list of the cases, each with the color of its result."""

from collections.abc import Iterable, Sequence

from PySide6.QtCore import Qt
from PySide6.QtGui import QIcon

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfOutcome
from hvgui.exchange.reports.what_if_report import title_of
from hvgui.gui.style.icons import TONE_ICONS, icon
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import with_name
from hvgui.gui.widgets.forms.choices import Choice, ChoiceBox

_VISIBLE_ROWS = 16
_MIN_LETTERS, _MAX_LETTERS = 18, 40
_ACCESSIBLE_TEXTS = {Rating.GOOD: "OK", Rating.WARNING: "Warning", Rating.BAD: "Error", Rating.UNKNOWN: "Not known"}


class CaseBox(ChoiceBox[WhatIfCase | None]):
    """The drop-down list of the cases. One that hasn't been simulated yet has an hourglass."""

    def __init__(self) -> None:
        super().__init__((), None)
        with_name(self, "case", tr("Case"))
        self.setMaxVisibleItems(_VISIBLE_ROWS)
        self._rows: dict[WhatIfCase, int] = {}

    def show_cases(self, cases: Sequence[WhatIfCase], cluster: Cluster) -> None:
        """List cases without results."""
        self.offer(tuple(Choice(case, title_of(case, cluster)) for case in cases))
        if cases:
            longest = max(len(choice.title) for choice in self.choices)
            self.setMinimumContentsLength(min(_MAX_LETTERS, max(_MIN_LETTERS, longest)))
        self._rows = {case: row for row, case in enumerate(cases)}
        for row in self._rows.values():
            self._mark(row, icon("hourglass", Ink.MUTED), tr("Not simulated yet"))

    def row_of(self, case: WhatIfCase) -> int:
        """Return the place of a case in the list."""
        return self._rows[case]

    def show_outcomes(self, outcomes: Iterable[WhatIfOutcome]) -> None:
        """Give some cases the icon of their result."""
        for outcome in outcomes:
            tone = outcome.rating
            self._mark(self._rows[outcome.case], icon(TONE_ICONS[tone], tone), tr(_ACCESSIBLE_TEXTS[tone]))

    def _mark(self, row: int, drawing: QIcon, description: str) -> None:
        self.setItemIcon(row, drawing)
        self.setItemData(row, description, Qt.ItemDataRole.AccessibleDescriptionRole)
