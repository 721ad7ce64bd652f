"""Asks the lab for the measurements of load balancing, one question at a time and only while they are visible."""

from __future__ import annotations

from typing import TYPE_CHECKING

from PySide6.QtCore import QObject, Signal

from hvgui.gui.kit.lab_questions import LabQuestions

if TYPE_CHECKING:
    from hvgui.cluster.watch_figures import WatchFigures
    from hvgui.gui.model.bridge import Bridge
    from hvgui.gui.model.cluster_view import Refresh


class FiguresAsker(LabQuestions[None]):
    """Keeps the newest answer."""

    arrived = Signal()
    """Emitted when `figures` has been updated."""

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(bridge, parent, lambda _: bridge.session.watch_figures(), "ask for loads", rest_ms=0)
        self.figures: WatchFigures | None = None
        self.answered.connect(self._keep)

    def ask(self) -> None:
        """Request the values, unless an answer is already pending."""
        if not self.is_busy:
            self.put(None)

    def follow(self, refresh: Refresh) -> None:
        """Request the values again if the loads have changed."""
        if refresh.metrics or refresh.things:
            self.ask()

    def forget(self) -> None:
        """Ignore pending answers, because another state of the lab is shown."""
        self.drop()
        self.figures = None

    def _keep(self, _question: None, figures: WatchFigures) -> None:
        self.figures = figures
        self.arrived.emit()
