"""Allows changes to a followed cluster, and says what goes on when the window leaves it."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QLineEdit, QMessageBox, QWidget

from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, with_name
from hvgui.gui.widgets.dialogs import Page, PageDialog
from hvgui.gui.widgets.message_banner import MessageBanner
from hvgui.real_cluster.steps.gate import ChangeGate
from hvgui.real_cluster.steps.step_list import CarriedStep

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.model.bridge import Bridge

_WIDTH = 560


class AllowChangesPage(Page):
    """Asks for the cluster's name, so that nobody allows changes to the wrong one."""

    def __init__(self, bridge: Bridge, gate: ChangeGate) -> None:
        super().__init__(tr("Allow changes"), "", "allow changes")
        self._bridge, self._gate = bridge, gate
        self.next_text, self.min_width = tr("Allow changes"), _WIDTH
        banner = MessageBanner(self, "object band", "preview")
        if bridge.following is not None and bridge.following.is_practice:
            banner.show_message(tr("The practice cluster is a simulation, so nothing real is changed."), "accent")
        else:
            words = "This is a preview that hasn't run on real servers. Try it with a test VM first."
            banner.show_message(tr(words), "warning")
        about = (
            "You can then live migrate, start and shut down VMs, drain and resume nodes, change memory, take "
            "checkpoints, add disks and import VMs. You confirm each step, and it's recorded with your account.",
            "hvgui never deletes data, turns a VM off, or stops a node. Changes stay allowed until you disconnect.",
        )
        self.name = with_name(QLineEdit(self), "cluster name")
        self.name.textChanged.connect(self.changed)
        caption = Label(tr("&Name of the cluster"), self, role="section")
        caption.setBuddy(self.name)
        for part in (banner, *(WrappedLabel(tr(words), self) for words in about), caption, self.name):
            self.column.addWidget(part)
        self.column.addStretch(1)
        bridge.frame_arrived.connect(self.changed)

    def why_not(self) -> str:
        if self._bridge.is_cut_off:
            return tr("Wait until {cluster} answers again.", cluster=self._bridge.name)
        is_name = self.name.text().strip().casefold() == self._bridge.name.casefold()
        return "" if is_name else tr("Type {cluster} to allow changes.", cluster=self._bridge.name)

    def pressed(self) -> bool:
        is_allowed = self._gate.allow(self.name.text())
        self._bridge.look_at_steps()
        return is_allowed

    def first_field(self) -> QWidget:
        return self.name


def allow_or_forbid(context: CommandContext) -> None:
    """Ask before changes are allowed. Making the cluster read only again needs no question."""
    bridge = context.bridge
    if bridge is None or bridge.gate is None:
        return
    if bridge.takes_changes:
        bridge.gate.forbid()
        bridge.look_at_steps()
        return
    ask_to_allow(context.parent, bridge, bridge.gate)


def ask_to_allow(parent: QWidget | None, bridge: Bridge, gate: ChangeGate) -> None:
    """Open the dialog that asks for the cluster's name."""
    dialog = PageDialog(AllowChangesPage(bridge, gate), parent)
    dialog.resize(dialog.width(), dialog.heightForWidth(dialog.width()))
    bridge.destroyed.connect(dialog.reject)
    dialog.open()


def ask_before_leaving(
    window: QWidget, bridge: Bridge, steps: Sequence[CarriedStep], leave: Callable[[], object]
) -> None:
    """Name the steps that haven't ended, and call `leave` if the user still wants to."""
    box = QMessageBox(window)
    box.setObjectName("leaving steps")
    box.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
    box.setIcon(QMessageBox.Icon.Warning)
    box.setWindowTitle(tr("Steps in progress"))
    box.setTextFormat(Qt.TextFormat.PlainText)
    words = ("This step on {cluster} hasn't ended:", "These {count} steps on {cluster} haven't ended:")
    box.setText(
        "\n".join((counted(len(steps), *words, cluster=bridge.name), *(f"•  {step.sent.title}" for step in steps)))
    )
    if bridge.following is not None and bridge.following.is_practice:
        box.setInformativeText(tr("The simulation ends when you leave. On a real cluster, the steps would go on."))
    else:
        box.setInformativeText(
            tr(
                "Leaving cancels nothing. What was sent goes on as long as you stay signed in to this computer, and "
                "hvgui finds out how it has ended when you connect again."
            )
        )
    go = box.addButton(tr("Leave"), QMessageBox.ButtonRole.DestructiveRole)
    go.setObjectName("leave steps")
    go.clicked.connect(lambda: leave())  # noqa: PLW0108  without the signal's argument
    box.setDefaultButton(box.addButton(tr("Stay"), QMessageBox.ButtonRole.RejectRole))
    box.open()
