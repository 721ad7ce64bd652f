"""Accepts the findings of a followed cluster as risks. They are kept beside its recording, and not in a lab."""

from concurrent.futures import Future

from PySide6.QtCore import QObject, Signal

from hvgui.gui.model.bridge import Bridge
from hvgui.gui.widgets.worker_thread import error_sentence
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.requests.health.risks import AcceptRisk


class RiskSender(QObject):
    """Hands acceptances to the session of a followed cluster."""

    saved = Signal()
    failed = Signal(str)
    """Emitted with the sentences on why the risk wasn't kept."""

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge

    def send(self, request: AcceptRisk) -> None:
        """Accept a finding, or reopen it."""
        session = self._bridge.session
        if isinstance(session, FollowedSession):
            self._bridge.follow(session.accept_risk(request), self._on_answer)

    def _on_answer(self, answer: Future[None]) -> None:
        if answer.cancelled():
            return
        if isinstance(error := answer.exception(), Exception):
            self.failed.emit(error_sentence(error))
        else:
            self.saved.emit()
