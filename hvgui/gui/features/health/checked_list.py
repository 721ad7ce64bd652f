"""The list of checks that Fix first shows while no serious finding needs the room."""

from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.gui.cards.panels import TOP
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, hbox, vbox, with_name
from hvgui.gui.widgets.icon_widgets import ToneIcon
from hvgui.requests.core.problems import capitalized
from hvgui.requests.health.report import HealthReport

_FIRST_CHECKS = ("the failure of each node", "the settings of the cluster, its nodes and its VMs")
"""Shown until the first report names the checks."""
_ICON_PIXELS = 16


class _CheckLine(QWidget):
    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.icon = ToneIcon(self, pixels=_ICON_PIXELS)
        # The layout measures it, because a WrappedLabel needs a few turns of the event loop to find its height.
        self.phrase = Label("", self)
        self.phrase.setWordWrap(True)
        self.setLayout(hbox((self.icon, 0, TOP), (self.phrase, 1), margins=0, spacing=8))


class CheckedList(QWidget):
    """Lists what was checked, so that a good answer has its reasons, or what is being checked."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        with_name(self, "health checked")
        self.heading = Label("", self, role="heading")
        self._lines: list[_CheckLine] = []
        self._column = vbox(self.heading, margins=(11, 10, 9, 10), spacing=8)
        self.setLayout(self._column)

    def show_report(self, report: HealthReport | None, *, is_outdated: bool) -> None:
        """Show a line for each check. They only get their check marks from a complete and current report."""
        is_done = report is not None and report.is_complete and not is_outdated
        phrases = _FIRST_CHECKS if report is None else report.checked
        self.heading.setText(tr("What was checked") if is_done else tr("What is being checked"))
        while len(self._lines) < len(phrases):
            self._lines.append(_CheckLine(self))
            self._column.addWidget(self._lines[-1])
        for line, phrase in zip(self._lines, phrases, strict=False):
            line.phrase.setText(capitalized(phrase))
            line.icon.show_tone(Ink.MUTED, "circle-check" if is_done else "hourglass")
        for number, line in enumerate(self._lines):
            line.setVisible(number < len(phrases))
