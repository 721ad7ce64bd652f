"""A group of fields that sets a part of the plan, and the link that folds it away."""

from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from msgspec.structs import replace
from PySide6.QtCore import QEvent, Signal
from PySide6.QtWidgets import QLabel, QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.exchange.building.lab_plan import LabPlan
from hvgui.gui.features.new_lab.create_lab.proposals import FIRST_PLAN
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, link_button, spring, vbox
from hvgui.gui.widgets.forms.fields import Field
from hvgui.gui.widgets.forms.form_page import FormPage

_LONGEST_CAPTION = "Application servers"


class PlanSection(FormPage):
    """A section of the Create lab form. Its fields declare with `sets` which field of the plan they change."""

    plan = FIRST_PLAN
    """The whole plan, on which it depends what the section offers. It may have mistakes."""

    def __init__(self, title: str, name: str, rows: Sequence[QWidget]) -> None:
        super().__init__(title, name, rows)
        # The fields of all sections begin in one column.
        caption_width = self.fontMetrics().horizontalAdvance(tr(_LONGEST_CAPTION))
        for label in self.findChildren(QLabel):
            if label.buddy() is not None:
                label.setMinimumWidth(caption_width)

    def follow(self, plan: LabPlan) -> None:
        """Offer what suits a changed plan."""
        self.plan = plan
        self.refresh()

    def applied_to(self, record: LabPlan) -> LabPlan:
        """Return the plan with the values of this section. A field that can't be read leaves its value as it was."""
        values = {}
        for name, field in self.setting_fields().items():
            with suppress(ValueError):
                values[name] = field.value
        return replace(record, **values)

    def setting_fields(self) -> dict[str, Field[Any]]:
        """Return the fields by what they set."""
        return {field.details["sets"]: field for field in self.fields if "sets" in field.details}

    def problem_fields(self) -> dict[str, Field[Any]]:
        """Return the fields by the `PlanProblem.field` that they show."""
        return self.setting_fields()


class SectionToggle(QWidget):
    """A link that shows and hides a section."""

    opened = Signal(object)
    """Emitted with the fold when the user has opened it."""

    def __init__(self, section: PlanSection, parent: QWidget) -> None:
        super().__init__(parent)
        self.section = section
        self.link = link_button(section.title, f"fold {section.objectName()}", self._toggle)
        section.setContentsMargins(0, 6, 0, 10)
        self.setLayout(vbox(hbox(self.link, spring()), section, margins=0, spacing=0))
        self.set_open(False)

    def set_open(self, is_open: bool) -> None:
        """Show or hide the section."""
        self.section.setVisible(is_open)
        self._show_state()

    def _toggle(self) -> None:
        self.set_open(self.section.isHidden())
        if not self.section.isHidden():
            self.opened.emit(self)

    def _show_state(self) -> None:
        is_open = not self.section.isHidden()
        self.link.setIcon(icon("chevron-down" if is_open else "chevron-right", Ink.ACCENT))
        self.link.setAccessibleDescription(tr("Expanded" if is_open else "Collapsed"))

    def changeEvent(self, event: QEvent) -> None:
        """Redraw the arrow when the color scheme changes."""
        super().changeEvent(event)
        if event.type() is QEvent.Type.PaletteChange and self.layout() is not None:
            self._show_state()
