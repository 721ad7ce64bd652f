"""What if's share of Health's row of controls: what happens, which side the picture shows, and the link More."""

from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QMenu, QSizePolicy, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.gui.cards.before_after import BeforeAfter
from hvgui.gui.features.health.what_if.case_box import CaseBox
from hvgui.gui.features.health.what_if.cases import CaseKind, kind_choices
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, link_button, spring, with_name
from hvgui.gui.widgets.forms.choices import ChoiceBox
from hvgui.gui.widgets.forms.spin_boxes import WholeSpinBox

_LOAD_PERCENTS = (1, 900)
_USUAL_LOAD_PERCENT = 10
_NARROWEST_BOX = 90
_GAP = 4
_GROUP_GAP = 10
_LEAST_SHARE_OF_QUESTION = 0.85
"""The lists have some room to spare."""


class WhatIfControls(QWidget):
    """The controls. Its owner follows them, and fills `menu`."""

    def __init__(self, cluster: Cluster, nodes: BeforeAfter, parent: QWidget) -> None:
        super().__init__(parent)
        choices = kind_choices(cluster)
        self.kind = with_name(ChoiceBox(choices, CaseKind.NODE), "case kind", tr("What if"))
        self.kind.setMinimumContentsLength(max(len(choice.title) for choice in choices) - 2)
        self.case_box = CaseBox()
        for box in (self.kind, self.case_box):
            box.setMinimumWidth(_NARROWEST_BOX)
        self.percent = with_name(WholeSpinBox(self), "percent", tr("Additional load"))
        self.percent.setRange(*_LOAD_PERCENTS)
        self.percent.setValue(_USUAL_LOAD_PERCENT)
        self.percent.setPrefix("+")
        self.percent.setSuffix(" %")
        self.percent.setToolTip(tr("How much the load of every VM rises."))
        self.more = link_button(tr("More..."), "more what-if", self._open_menu)
        self.menu = with_name(QMenu(self), "what-if menu")
        self.menu.setToolTipsVisible(True)
        keep_space(self.more)
        self._nodes = nodes
        self.before_entry = self.menu.addAction(tr("Show the nodes &before"), self._switch_side)
        self.before_entry.setCheckable(True)
        nodes.before.toggled.connect(self.before_entry.setChecked)
        self._question = (self.kind, self.case_box, self.percent)
        self._sides = _unshrinkable(self, nodes.before, nodes.after)
        parts = (*self._question, self._sides, _unshrinkable(self, self.more))
        self.setLayout(hbox(spring(), *parts, margins=0, spacing=_GAP))

    def follow_kind(self) -> None:
        """Show the controls that the chosen kind of case needs."""
        kind = self.kind.chosen
        self.case_box.setVisible(kind is not CaseKind.LOAD)
        self.percent.setVisible(kind in (CaseKind.LOAD, CaseKind.ANY))
        self._fit()

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        self._fit()

    def _fit(self) -> None:
        """In a narrow window, Before and After go into the menu, so that the question can still be read."""
        question_width = sum(part.sizeHint().width() for part in self._question if not part.isHidden())
        room = self.width() - self._sides.sizeHint().width() - self.more.sizeHint().width()
        has_room = room >= _LEAST_SHARE_OF_QUESTION * question_width
        self._sides.setVisible(has_room)
        self.before_entry.setVisible(not has_room)

    def _switch_side(self) -> None:
        side = self._nodes.after if self._nodes.before.isChecked() else self._nodes.before
        side.click()

    def _open_menu(self) -> None:
        corner = self.more.mapToGlobal(self.more.rect().bottomRight())
        corner.setX(corner.x() - self.menu.sizeHint().width())
        self.menu.popup(corner)


def _unshrinkable(parent: QWidget, *buttons: QWidget) -> QWidget:
    """Return a group that keeps its width. A layout would squeeze a link before it does a list."""
    group = QWidget(parent)
    group.setLayout(hbox(*buttons, margins=(_GROUP_GAP, 0, 0, 0), spacing=_GAP))
    group.setSizePolicy(QSizePolicy.Policy.Fixed, QSizePolicy.Policy.Preferred)
    return group
