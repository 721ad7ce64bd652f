"""A list of conditions below its heading, each with a sign that says whether it's met."""

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, hbox, show_first, vbox
from hvgui.gui.widgets.icon_widgets import ToneIcon
from hvgui.real_cluster.following.night.checklist import ChecklistItem, ItemState
from hvgui.real_cluster.steps.night.night_guidance import Checklist

_SIGNS: dict[ItemState, tuple[Tone, str, str]] = {
    ItemState.MET: (Rating.GOOD, "circle-check", "Met"),
    ItemState.AWAITED: (Rating.IN_PROGRESS, "clock", "Waiting"),
    ItemState.FAULT: (Rating.BAD, "circle-x", "Not met"),
    ItemState.WARNING: (Rating.WARNING, "alert-triangle", "Warning"),
    ItemState.UNREAD: (Rating.WARNING, "help", "Not read"),
    ItemState.LATER: (Ink.MUTED, "circle", "Checked later"),
}
_MAX_ROWS = 8


class ChecklistRow(QWidget):
    """One condition."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._sign = ToneIcon(self, pixels=16)
        self._title = WrappedLabel(parent=self)
        self._detail = Label(parent=self, tone=Ink.MUTED)
        row = hbox(self._sign, (self._title, 1), self._detail, margins=0, spacing=8)
        for part in (self._sign, self._detail):
            row.setAlignment(part, Qt.AlignmentFlag.AlignTop)
        self.setLayout(row)

    def show_condition(self, condition: ChecklistItem) -> None:
        """Show another condition, or another state of it."""
        tone, drawing, spoken = _SIGNS[condition.state]
        self._sign.show_tone(tone, drawing)
        self._title.setText(condition.title)
        set_tone(self._title, Ink.MUTED if condition.state is ItemState.LATER else None)
        self._detail.setText(condition.detail)
        self.setToolTip(condition.why_not or tr(spoken))
        self.setAccessibleName(f"{tr(spoken)}: {condition.title} {condition.detail}".rstrip())


class ChecklistView(QWidget):
    """The conditions of one step. Without any, it's hidden."""

    def __init__(self, parent: QWidget, name: str) -> None:
        super().__init__(parent)
        self.setObjectName(name)
        self.shown: Checklist | None = None
        self._heading = WrappedLabel(parent=self, role="section")
        self._rows: list[ChecklistRow] = []
        self._column = vbox(self._heading, margins=0, spacing=10)
        self.setLayout(self._column)

    def show_list(self, listed: Checklist | None, *, folds_met: bool = False) -> None:
        """Show conditions. `folds_met`: those that are met share one row."""
        self.shown = listed
        self.setVisible(listed is not None)
        if listed is None:
            return
        conditions = _shortened(_folded(listed.conditions) if folds_met else listed.conditions)
        self._heading.setText(listed.heading)
        while len(self._rows) < len(conditions):
            self._rows.append(ChecklistRow(self))
            self._column.addWidget(self._rows[-1])
        for row, condition in zip(self._rows, conditions, strict=False):
            row.show_condition(condition)
        show_first(self._rows, len(conditions))


def _folded(conditions: list[ChecklistItem]) -> list[ChecklistItem]:
    met = [condition for condition in conditions if condition.is_met]
    if len(met) < 2:
        return conditions
    title = counted(len(met), "{count} more condition is met", "{count} more conditions are met")
    row = ChecklistItem(title, ItemState.MET, why_not="\n".join(condition.title for condition in met))
    return [*(condition for condition in conditions if not condition.is_met), row]


def _shortened(conditions: list[ChecklistItem]) -> list[ChecklistItem]:
    """A backup can hold up each of a hundred VMs."""
    if len(conditions) <= _MAX_ROWS + 1:
        return conditions
    rest = conditions[_MAX_ROWS:]
    unmet = [condition for condition in rest if not condition.is_met] or rest
    tip = "\n".join(condition.title for condition in rest[:_MAX_ROWS])
    return [*conditions[:_MAX_ROWS], ChecklistItem(tr("{count} more", count=len(rest)), unmet[0].state, why_not=tip)]
