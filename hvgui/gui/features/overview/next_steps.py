"""The band on the overview of a lab without VMs, which says what to do next."""

from __future__ import annotations

from functools import partial

from PySide6.QtCore import Signal
from PySide6.QtWidgets import QFrame, QPushButton, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel, hbox, push_button, vbox


class NextSteps(QWidget):
    """Most labs never show it, so its parts are built when they are first needed."""

    command_wanted = Signal(str)
    """Emitted with the ID of a command."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("next steps")
        self.hide()

    def show_for(self, cluster: Cluster) -> None:
        """Appear while the lab has no VMs."""
        is_empty_lab = is_simulated() and not cluster.vms
        if is_empty_lab and self.layout() is None:
            self._build()
        self.setVisible(is_empty_lab)

    def _build(self) -> None:
        band = QFrame(self)
        band.setProperty("role", "band")
        band.setProperty("tone", "accent")
        advice = tr(
            "This lab has no virtual machines yet. Create or import one, and then right-click it to migrate it, "
            "add a disk or change its memory."
        )
        create = self._button(tr("New virtual machine..."), "new-vm.create")
        create.setProperty("role", "main")
        bring = self._button(tr("Import with new ID..."), "file.import-vm")
        band.setLayout(hbox((WrappedLabel(advice, band), 1), create, bring, margins=(12, 8, 8, 8), spacing=10))
        self.setLayout(vbox(band, margins=(0, 0, 0, 10)))

    def _button(self, title: str, command_id: str) -> QPushButton:
        return push_button(title, f"next step {command_id}", partial(self._ask_for, command_id), self)

    def _ask_for(self, command_id: str) -> None:
        self.command_wanted.emit(command_id)
