"""The failures by which Import rates the nodes. They are kept from one plan to the next, for as long as a forecast."""

from typing import NamedTuple

from PySide6.QtCore import QObject

from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.forecast_basis import ForecastBasis
from hvgui.lab.messages.frames import Frame
from hvgui.requests.balancing.failures_with_vm import FailuresWithVm


class _Kept(NamedTuple):
    failures: FailuresWithVm
    revision: int
    basis: ForecastBasis


class KeptFailures(QObject):
    """The form plans again after each edit, and every few seconds while the clock runs."""

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._kept: _Kept | None = None
        bridge.frame_arrived.connect(self._on_frame)

    def current(self) -> FailuresWithVm:
        """Return the last ones, unless the cluster has done more than drift a little."""
        bridge = self._bridge
        kept = self._kept
        if kept is None or not (kept.revision == bridge.revision or kept.basis.holds):
            kept = self._kept = _Kept(FailuresWithVm(bridge.cluster.fork()), bridge.revision, ForecastBasis(bridge))
        return kept.failures

    def _on_frame(self, frame: Frame) -> None:
        if self._kept is not None:
            self._kept.basis.note_frame(frame)
