"""Asks before something is opened in the window that follows a cluster, because that would end the recording."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QMessageBox, QWidget

from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.gui.shell.opening import WhatToOpen

_NAME = "leaving cluster"


def ask_where_to_open(
    window: QWidget, bridge: Bridge, wanted: WhatToOpen, *, here: Callable[[], object], beside: Callable[[], object]
) -> None:
    """Ask whether to open something in a new window (`beside`), or in place of the followed cluster (`here`)."""
    for earlier in window.findChildren(QMessageBox, _NAME):
        earlier.close()
    box = QMessageBox(window)
    box.setObjectName(_NAME)
    box.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
    box.setIcon(QMessageBox.Icon.Question)
    box.setWindowTitle(tr("Keep following?"))
    box.setTextFormat(Qt.TextFormat.PlainText)
    if bridge.following is not None and bridge.following.recording:
        loss = "This window follows and records {cluster}. If you disconnect, its recording ends."
    else:
        loss = "This window follows {cluster}. If you disconnect, you won't see what happens there."
    box.setInformativeText(tr(loss, cluster=bridge.name))
    cancel = box.addButton(tr("Cancel"), QMessageBox.ButtonRole.RejectRole)
    if wanted.is_followed:
        box.setText(tr("Disconnect from {cluster}, and follow {other}?", cluster=bridge.name, other=wanted.title))
        disconnect = box.addButton(tr("Disconnect and follow"), QMessageBox.ButtonRole.DestructiveRole)
        box.setDefaultButton(cancel)
    else:
        box.setText(tr("Open {what} in a new window?", what=wanted.title))
        new_window = box.addButton(tr("Open in new window"), QMessageBox.ButtonRole.AcceptRole)
        new_window.setObjectName("open beside")
        new_window.clicked.connect(lambda: beside())  # noqa: PLW0108  without the signal's argument
        disconnect = box.addButton(tr("Disconnect and open here"), QMessageBox.ButtonRole.DestructiveRole)
        box.setDefaultButton(new_window)
    disconnect.setObjectName("open here")
    disconnect.clicked.connect(lambda: here())  # noqa: PLW0108
    box.open()
