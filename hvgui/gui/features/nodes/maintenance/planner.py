"""Has the night simulated in the background, and knows whether its forecast still applies."""

from concurrent.futures import Future
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.results.maintenance_plan import MaintenanceChoices, MaintenanceForecast
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.worker_thread import error_sentence
from hvgui.lab.messages.errors import LabError

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.maintenance.background import PlanInProgress

_DEBOUNCE_MS = 450
_POLL_MS = 50
_POLLS_BEFORE_GROWING = 20
"""A first run that takes longer than this is drawn node by node. A quick one would only flicker."""


class NightPlanner(QObject):
    """Asks the lab for the forecast of a maintenance plan, and holds its stages as they arrive.

    A forecast stays valid while time passes, because it has simulated that time too. A request, another moment of the
    lab, or the clock passing the start of the window makes it out of date.
    """

    changed = Signal()
    """Emitted when the forecast, or the reason why there is none, has changed."""
    progressed = Signal()
    lab_changed = Signal()
    """Emitted when the lab is no longer what was planned for. Call `plan` or `refuse` then."""

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self.choices: MaintenanceChoices | None = None
        """The last valid choices of the form."""
        self.planning: PlanInProgress | None = None
        """The background work for the present choices and the present lab, also after it has ended."""
        self.forecast: MaintenanceForecast | None = None
        """The result of `planning` so far."""
        self.unfinished: MaintenanceForecast | None = None
        """What the chart shows until there is a forecast: an estimate, or the nodes that were simulated so far."""
        self.is_canceled = False
        self.obstacle = ""
        """Why there is no forecast, and none is coming."""
        self.late_error = ""
        """Why later stages of the forecast are missing."""
        self.is_busy = False
        """Whether more of the forecast is coming."""
        self._polls = 0
        self._query = LiveQuery("plan the night", bridge, self, self._begin, debounce_ms=_DEBOUNCE_MS)
        self._query.outdated.connect(self.lab_changed)
        self._query.answered.connect(self._poll)
        self._query.failed.connect(self._poll)
        self._poll_timer = timer("maintenance plan progress", self, self._poll, _POLL_MS, repeats=True)
        bridge.frame_arrived.connect(self._on_frame)

    def plan(self, choices: MaintenanceChoices, *, at_once: bool = False) -> None:
        """Start over with these choices."""
        self.stop()
        self.choices = choices
        self.is_busy = True
        self._query.ask_once(at_once=at_once)
        self.changed.emit()

    def refuse(self, obstacle: str, *, is_canceled: bool = False) -> None:
        """Give up the forecast, and say why there is none."""
        self.stop()
        self.obstacle = obstacle
        self.is_canceled = is_canceled
        self.changed.emit()

    def hurry(self) -> None:
        """Don't wait for further changes."""
        self._query.hurry()

    def cancel(self) -> None:
        """End the work. The stages that are complete stay."""
        if self.planning is None:
            self.refuse(tr("Planning was canceled."), is_canceled=True)
        else:
            self.planning.cancel()

    def stop(self) -> None:
        """End the work, and forget its results."""
        if self.planning is not None:
            self.planning.cancel()
        self._query.cancel()
        self._poll_timer.stop()
        self.planning = None
        self.forecast = None
        self.unfinished = None
        self.is_canceled = False
        self.obstacle = ""
        self.late_error = ""
        self.is_busy = False
        self._polls = 0

    def _begin(self) -> Future[MaintenanceForecast]:
        self.planning = self._bridge.session.plan_maintenance(self.choices or MaintenanceChoices())
        self._poll_timer.start()
        return self.planning.answer

    def _poll(self) -> None:
        planning = self.planning
        if planning is None or not self.is_busy:
            return
        if planning.answer.done():
            self._finish(planning)
            return
        self._polls += 1
        forecast = planning.forecast
        unfinished = None
        if forecast is None and (planning.estimate is not None or self._polls >= _POLLS_BEFORE_GROWING):
            unfinished = planning.unfinished()
        if forecast is not self.forecast or unfinished != self.unfinished:
            self.forecast = forecast
            self.unfinished = unfinished
            self.changed.emit()
        self.progressed.emit()

    def _finish(self, planning: PlanInProgress) -> None:
        self._poll_timer.stop()
        self.is_busy = False
        self.unfinished = None
        error = LabError(tr("The lab was closed.")) if planning.answer.cancelled() else planning.answer.exception()
        if error is None:
            self.forecast = planning.answer.result()
        else:
            self.forecast = planning.forecast
            sentence = str(error) if isinstance(error, LabError) else error_sentence(error)
            if self.forecast is not None:
                self.late_error = sentence
            elif planning.is_called_off:
                self.is_canceled = True
                self.obstacle = tr("Planning was canceled.")
            else:
                self.obstacle = sentence
        self.changed.emit()

    def _on_frame(self) -> None:
        """Say so when the clock passes the start. Planning again each time could be endless at a high speed."""
        if self.planning is None or self.choices is None:
            return
        start_ns = self.choices.start_ns or 0
        if self._bridge.time_ns > start_ns:
            moment = self._bridge.cluster.calendar.date_and_time(start_ns)
            self.refuse(tr("The lab's clock has passed {moment}. Plan again for the next window.", moment=moment))
