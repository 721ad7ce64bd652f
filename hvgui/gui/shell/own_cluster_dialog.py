"""The start page's one way to a real cluster: read it once, follow it, or practice first."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QDialog, QWidget

from hvgui.gui.shell.opening import WhatToOpen
from hvgui.gui.shell.start_page import OfferCard
from hvgui.gui.shell.window_services import WindowServices
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, push_button, spring, vbox

_WIDTH_IN_LINES = 40


class OwnClusterDialog(QDialog):
    """Each card closes the dialog and goes on."""

    def __init__(self, services: WindowServices, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("own cluster")
        self.setWindowTitle(tr("Your own cluster"))
        self.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        self.setMinimumWidth(_WIDTH_IN_LINES * self.fontMetrics().height())
        read = self._card(
            tr("Read a cluster"),
            tr("Copies it into a lab, with PowerShell or from a file. Nothing is changed."),
            "read",
            "download",
            services.read_cluster,
        )
        connect = self._card(
            tr("Connect to a cluster (Preview)"),
            tr("Follows it as it runs. It's read only until you allow changes."),
            "connect",
            "plug-connected",
            services.connect_dialog,
        )
        practice = self._card(
            tr("Practice cluster"),
            tr("Follows a simulated one, which needs neither Windows nor PowerShell."),
            "practice",
            "activity",
            partial(services.open_requested.emit, WhatToOpen(is_practice=True)),
        )
        cancel = push_button(tr("Cancel"), "cancel", self.reject, self)
        self.setLayout(vbox(read, connect, practice, hbox(spring(), cancel), margins=16, spacing=10))

    def _card(self, title: str, about: str, name: str, drawing: str, go_on: Callable[[], object]) -> OfferCard:
        card = OfferCard(title, about, f"welcome {name}", drawing, self)
        card.clicked.connect(self.accept)
        card.clicked.connect(lambda _is_checked: go_on())
        return card
