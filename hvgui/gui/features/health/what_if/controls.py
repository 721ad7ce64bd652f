"""What if's share of Health's row of controls: what happens, which side the picture shows, and the link More."""

from __future__ import annotations

from PySide6.QtWidgets import QMenu, QSpinBox, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.gui.cards.before_after import BeforeAfter
from hvgui.gui.features.health.what_if.case_box import CaseBox
from hvgui.gui.features.health.what_if.cases import CaseKind, kind_choices
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Gap, hbox, link_button, spring, with_name
from hvgui.gui.widgets.forms.choices import ChoiceBox

_LOAD_PERCENTS = (1, 900)
_USUAL_LOAD_PERCENT = 10
_NARROWEST_BOX = 90
_GROUP_GAP = 10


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
        self.percent = with_name(QSpinBox(self), "percent", tr("Additional load"))
        self.percent.setRange(*_LOAD_PERCENTS)
        self.percent.setValue(_USUAL_LOAD_PERCENT)
        self.percent.setPrefix("+")
        self.percent.setSuffix(" %")
        self.percent.setToolTip(tr("How much the load of every VM rises."))
        self.more = link_button(tr("More..."), "more what-if", self._open_menu)
        self.menu = with_name(QMenu(self), "what-if menu")
        self.menu.setToolTipsVisible(True)
        keep_space(self.more)
        question = (self.kind, self.case_box, self.percent)
        sides = (nodes.before, nodes.after)
        self.tab_stops: tuple[QWidget, ...] = (*question, *sides, self.more)
        self.setLayout(
            hbox(spring(), *question, Gap(_GROUP_GAP), *sides, Gap(_GROUP_GAP), self.more, margins=0, spacing=4)
        )

    def follow_kind(self) -> None:
        """Show the controls that the chosen kind of case needs."""
        kind = self.kind.chosen
        self.case_box.setVisible(kind is not CaseKind.LOAD)
        self.percent.setVisible(kind in (CaseKind.LOAD, CaseKind.ANY))

    def _open_menu(self) -> None:
        corner = self.more.mapToGlobal(self.more.rect().bottomRight())
        corner.setX(corner.x() - self.menu.sizeHint().width())
        self.menu.popup(corner)
