"""What the Migrate dialog shows instead of its graphs if a VM can't migrate: that it stays, and the lab's fixes."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QFrame, QLabel, QPushButton, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.tones import Ink
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.migration import MigrationChoices, PlannedMigration, request_for
from hvgui.gui.model.objects import Kind
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel, push_button, spring, vbox
from hvgui.gui.widgets.fix_question import fix_question
from hvgui.lab.health.findings.bound_vms import migration_fixes
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.problems import blockers
from hvgui.requests.health.report import HealthFix

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_MAX_FIXES = 3
_SIGN_SIZE = 48


class RefusalView(QFrame):
    """A card that says on which node the VM stays, with buttons for fixes. The answer above it gives the reason."""

    def __init__(self, bridge: Bridge, parent: QWidget) -> None:
        super().__init__(parent)
        self.setProperty("role", "card")
        self._bridge = bridge
        self._shown: tuple[PlannedMigration, Fix | None] | None = None
        self._fixes: list[HealthFix] = []
        self._sign = QLabel(self)
        self.heading = WrappedLabel(parent=self, role="strong", name="refusal")
        self._note = WrappedLabel(parent=self, tone=Ink.MUTED, name="refusal note")
        self._advice: list[WrappedLabel] = []
        self.buttons: list[QPushButton] = []
        column = vbox(spring(), self._sign, self.heading, margins=16, spacing=10)
        for number in range(_MAX_FIXES):
            self._advice.append(WrappedLabel(parent=self, name="fix advice"))
            self.buttons.append(push_button("", f"migration fix {number + 1}", partial(self._ask, number), self))
            column.addWidget(self._advice[-1])
            column.addWidget(self.buttons[-1], 0, Qt.AlignmentFlag.AlignHCenter)
        column.addWidget(self._note)
        column.addStretch(1)
        self.buttons[0].setProperty("role", "main")
        for label in (self._sign, self.heading, self._note, *self._advice):
            label.setAlignment(Qt.AlignmentFlag.AlignCenter)
        self.setLayout(column)

    def show_refusal(self, choices: MigrationChoices, planned: PlannedMigration, beside_answer: Fix | None) -> None:
        """Show a blocked plan of a VM that is in the cluster. The remedy `beside_answer` gets no second button."""
        if (planned, beside_answer) == self._shown:
            return
        self._shown = (planned, beside_answer)
        cluster = self._bridge.cluster
        vm = cluster.vms[planned.vm]
        self._fixes = _fixes_of(cluster, choices, planned)[:_MAX_FIXES]
        self._sign.setPixmap(pixmap(Kind.NODE.icon, Ink.MUTED, _SIGN_SIZE))
        self.heading.setText(tr("{vm} stays on {node}", vm=vm.name, node=node_name(cluster, vm.owner)))
        for widget in (*self._advice, *self.buttons):
            widget.hide()
        for fix, advice, button in zip(self._fixes, self._advice, self.buttons, strict=False):
            if not _does_the_same(fix, beside_answer):
                _show_fix(fix, advice, button)
        if any(not button.isHidden() for button in self.buttons):
            self._note.setText(tr("This changes only the lab, and you can undo it."))
        else:
            self._note.setText(tr("The forecast appears as soon as it can migrate."))
        self._note.setVisible(not planned.is_there)

    def _ask(self, number: int) -> None:
        fix = self._fixes[number]
        if not fix.question:
            self._make(fix)
            return
        dialog = fix_question(fix, self)
        dialog.accepted.connect(partial(self._make, fix))
        dialog.open()

    def _make(self, fix: HealthFix) -> None:
        self._bridge.submit_all(fix.requests, starts_clock=True)


def _does_the_same(fix: HealthFix, other: Fix | None) -> bool:
    if other is None or not other.first:
        return False
    return set(map(type, fix.requests)) == set(map(type, other.first))


def _show_fix(fix: HealthFix, advice: QLabel, button: QPushButton) -> None:
    label = fix.label
    if fix.question:
        label += "..."
    advice.setText(fix.advice)
    advice.setVisible(bool(fix.advice))
    button.setText(escape_mnemonic(label))
    button.setVisible(bool(fix.requests))


def _fixes_of(cluster: Cluster, choices: MigrationChoices, planned: PlannedMigration) -> list[HealthFix]:
    """Return the fixes for the target or, if there is none, for the node with the fewest obstacles."""
    vm = cluster.vms[planned.vm]
    if planned.is_there:
        return []
    if planned.request is not None:
        return migration_fixes(cluster, vm, planned.request.to, planned.problems)
    others = (node for node in cluster.nodes if node != vm.owner)
    obstacles = {node: blockers(request_for(choices, vm.id, node).check(cluster)) for node in others}
    if not obstacles:
        return []
    nearest = min(obstacles, key=lambda node: len(obstacles[node]))
    return migration_fixes(cluster, vm, nearest, obstacles[nearest])
