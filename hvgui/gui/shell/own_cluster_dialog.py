"""The start page's ways to a real cluster: read it once, follow it, or practice first."""

from PySide6.QtWidgets import QWidget

from hvgui.gui.shell.opening import WhatToOpen
from hvgui.gui.shell.window_services import WindowServices
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import options
from hvgui.gui.widgets.question import QuestionDialog

_WAYS = (
    ("read-cluster", "&Read a cluster", "Copies it into a lab, with PowerShell or from a file. Nothing is changed."),
    ("connect", "&Connect to a cluster (Preview)", "Follows it as it runs. It's read only until you allow changes."),
    ("practice", "&Practice cluster", "Follows a simulated one, which needs neither Windows nor PowerShell."),
)


class OwnClusterDialog(QuestionDialog):
    """Asks which of the three ways to take, and opens its dialog."""

    def __init__(self, services: WindowServices, parent: QWidget) -> None:
        choices = [Choice(way, tr(title), tr(explanation)) for way, title, explanation in _WAYS]
        self.way = options("own cluster way", "", "read-cluster", choices)
        sentence = tr("How do you want to begin?")
        title = tr("Your own cluster")
        note = tr("One computer with Hyper-V will do in place of a cluster.")
        verb = tr("Continue")
        super().__init__(parent, sentence, name="own cluster", verb=verb, title=title, note=note, field=self.way)
        self._services = services
        self.accepted.connect(self._go_on)

    def _go_on(self) -> None:
        if self.way.value == "practice":
            self._services.open_requested.emit(WhatToOpen(is_practice=True))
        else:
            self._services.run_command(f"file.{self.way.value}")
