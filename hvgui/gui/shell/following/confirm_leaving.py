"""Asks before something is opened in the window that follows a cluster, because that would end the recording."""

from collections.abc import Callable
from typing import TYPE_CHECKING

from PySide6.QtWidgets import QWidget

from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.question import QuestionDialog

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.gui.shell.opening import WhatToOpen

_NAME = "leaving cluster"


def ask_where_to_open(
    window: QWidget, bridge: Bridge, wanted: WhatToOpen, *, here: Callable[[], object], beside: Callable[[], object]
) -> None:
    """Ask whether to open something in a new window (`beside`), or in place of the followed cluster (`here`)."""
    if wanted.is_followed:
        ask_before_following(window, bridge, wanted, here)
        return
    sentence = tr("Open {what} in a new window?", what=wanted.title)
    question = _question(window, bridge, sentence, tr("Open in new window"), beside)
    question.buttons.main.setObjectName("open beside")
    question.add_alternative(tr("Disconnect and open here"), "open here", here)
    question.open()


def ask_before_following(window: QWidget, bridge: Bridge, wanted: WhatToOpen, follow: Callable[[], object]) -> None:
    """Ask whether to follow something else in place of the followed cluster."""
    sentence = tr("Disconnect from {cluster}, and follow {other}?", cluster=bridge.name, other=wanted.title)
    question = _question(window, bridge, sentence, tr("Disconnect and follow"), follow)
    question.buttons.main.setObjectName("open here")
    question.prefer_cancel()
    question.open()


def _question(
    window: QWidget, bridge: Bridge, sentence: str, verb: str, on_accept: Callable[[], object]
) -> QuestionDialog:
    """Return a question that says what disconnecting ends. It replaces an earlier one."""
    for earlier in window.findChildren(QuestionDialog, _NAME):
        earlier.close()
    if bridge.following is not None and bridge.following.recording:
        loss = "This window follows and records {cluster}. If you disconnect, its recording ends."
    else:
        loss = "This window follows {cluster}. If you disconnect, you won't see what happens there."
    note = tr(loss, cluster=bridge.name)
    title = tr("Keep following?")
    return QuestionDialog(window, sentence, name=_NAME, verb=verb, title=title, note=note, on_accept=on_accept)
