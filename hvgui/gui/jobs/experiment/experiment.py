"""Keeps the forecast and the trials of an experiment in step with its sliders. It has no widgets, and never waits.

One calculation runs at a time: first the forecast of the real conditions, then that of the wanted ones, and then the
trials for the tracks. While a slider is dragged, a forecast on its way may still arrive, so that the graphs move. The
values that the slider has passed meanwhile are left out. A large cluster gets sketches, and is judged once the slider
rests.
"""

from collections.abc import Sequence
from concurrent.futures import Future
from functools import partial
from typing import TYPE_CHECKING, Any

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.jobs.experiment.tracks import ConditionScale, Track
from hvgui.gui.model.job_forecast import SKETCH_FROM_VMS
from hvgui.gui.model.live_query import LiveQuery, no_answer
from hvgui.gui.model.scheduling.deferred_call import DeferredCall
from hvgui.lab.forecasts.experiments.conditions import Route, Trial, TriedForecast

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_PATIENCE_MS = 400
"""For so long, the answer may lag behind the sliders. After that, it says that it's being calculated."""
_VALID_NS = 300 * NANOSECONDS
_RENEW_MS = 30_000
_MAX_KEPT_FORECASTS = 100


class Experiment[R: Route, F: TriedForecast](QObject):
    """The forecasts of one job under the conditions that the user tries."""

    changed = Signal()

    def __init__(self, bridge: Bridge, route: R, scales: Sequence[ConditionScale], parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._scales = scales
        self.route = route
        self.wanted = route.real
        self.shown: F | None = None
        """The newest forecast. It may belong to conditions that the sliders have just left."""
        self.reference: F | None = None
        """The forecast of the real conditions, from the same moment."""
        self.is_overdue = False
        """Whether `shown` is too far behind the sliders, or behind the lab, to be the answer."""
        self.failure = ""
        """Why there is no forecast."""
        self.has_stopped_trying = False
        """Whether the trials have failed, so that the tracks stay incomplete."""
        self._start: bytes | None = None
        self._asked: Any = None
        self._forecasts: dict[Any, F] = {}
        self._trials: dict[Any, Trial] = {}
        self._patience = DeferredCall("experiment patience", self, self._lose_patience, _PATIENCE_MS)
        # This query comes first, so that a change of the lab stops the others before they would ask again.
        self._start_query = LiveQuery("experiment start", bridge, self, self._ask_for_start)
        self._forecast_query = LiveQuery("experiment forecast", bridge, self)
        self._trial_query = LiveQuery("experiment trials", bridge, self)
        self._verdict_query = LiveQuery("experiment verdict", bridge, self)
        self._verdict_query.answered.connect(self._take_forecast)
        self._verdict_query.failed.connect(self._fail)
        self._start_query.outdated.connect(self._forget)
        self._start_query.answered.connect(self._take_start)
        self._start_query.failed.connect(self._fail)
        self._forecast_query.answered.connect(self._take_forecast)
        self._forecast_query.failed.connect(self._fail)
        self._trial_query.answered.connect(self._take_trials)
        self._trial_query.failed.connect(self._stop_trying)
        bridge.frame_arrived.connect(self._renew_as_time_passes)
        self._start_query.watch(is_wanted=True)
        self._start_query.ask(at_once=True)

    # What the view does with it

    def set_conditions(self, conditions: Any) -> None:
        """Forecast these conditions."""
        if conditions == self.wanted:
            return
        self.wanted = conditions
        self._verdict_query.cancel()
        self.has_stopped_trying = False
        if self._start is None and self.failure:
            self._start_query.ask(at_once=True)
        self.failure = ""
        if not self._patience.isActive():
            self._patience.start()
        self._advance()

    def set_route(self, route: R) -> None:
        """Start over if the real job has changed. A slider that was on its real value stays on it."""
        if route == self.route:
            return
        for scale in self._scales:
            if scale.read(self.wanted) == scale.read(self.route.real):
                self.wanted = scale.change(self.wanted, scale.read(route.real))
        self.route = route
        self.shown = None
        self.reference = None
        self._start_query.outdate()

    def stop(self) -> None:
        """Cancel all calculations for good."""
        self._start_query.watch(is_wanted=False)
        self._discard_start()

    @property
    def is_current(self) -> bool:
        """Whether `shown` is the forecast of the wanted conditions in the present lab."""
        return self.shown is not None and self.shown is self._forecasts.get(self.wanted)

    @property
    def is_busy(self) -> bool:
        """Whether a forecast or a trial is on its way."""
        queries = (self._start_query, self._forecast_query, self._verdict_query, self._trial_query)
        return any(query.is_busy for query in queries)

    def track(self, scale: ConditionScale) -> Track:
        """Return what is known along one slider."""
        real = scale.read(self.route.real)
        value = scale.read(self.wanted)
        stops = scale.list_stops(real, value)
        results = tuple(self._trials.get(scale.change(self.wanted, stop)) for stop in stops)
        return Track(scale, real, value, stops, results)

    # Asking

    def _ask_for_start(self) -> Future[bytes]:
        return self._bridge.session.experiment_start(self.route)

    def _advance(self) -> None:
        """Show the wanted forecast if it's known, and ask for whatever is due next."""
        if self.wanted in self._forecasts:
            self._forecast_query.cancel()  # It's older than the forecast that is shown now.
            self._show(self._forecasts[self.wanted])
            if self._forecasts[self.wanted].is_sketch:
                self._ask_for_verdict()
            else:
                self._ask_for_trials()
        elif self._start is not None and not self._forecast_query.is_sent:
            self._trial_query.cancel()
            self._asked = self.wanted if self.route.real in self._forecasts else self.route.real
            is_large = len(self._bridge.cluster.vms) >= SKETCH_FROM_VMS
            send = partial(self._bridge.session.experiment_forecast, self._start, self.route, self._asked)
            self._forecast_query.ask_once(partial(send, is_sketch=is_large), at_once=True)
        self.changed.emit()

    def _ask_for_verdict(self) -> None:
        """The query's delay waits for the slider to rest."""
        if self._start is not None and not self._verdict_query.is_busy and not self.failure:
            self._asked = self.wanted
            send = partial(self._bridge.session.experiment_forecast, self._start, self.route, self.wanted)
            self._verdict_query.ask_once(partial(send, is_sketch=False))

    def _ask_for_trials(self) -> None:
        if self._start is None or self._trial_query.is_sent or self.has_stopped_trying:
            return
        distances: dict[Any, float] = {}
        for track in map(self.track, filter(self._is_tried, self._scales)):
            for stop, result in zip(track.stops, track.results, strict=True):
                if result is None:
                    distance = abs(track.share_of(stop) - track.share_of(track.value))
                    distances[track.scale.change(self.wanted, stop)] = distance
        if distances:
            nearest_first = sorted(distances, key=distances.__getitem__)
            send = partial(self._bridge.session.experiment_trials, self._start, self.route, nearest_first)
            self._trial_query.ask_once(send, at_once=True)

    def why_fixed(self, scale: ConditionScale) -> str:
        """Return why the lab doesn't let a slider move, or an empty string."""
        real = self.route.real
        other = scale.low if scale.read(real) == scale.high else scale.high
        return self.route.why_refused(self._bridge.cluster, scale.change(real, other))

    def _is_tried(self, scale: ConditionScale) -> bool:
        """A slider that is off mustn't fail the trials of another one."""
        return self.route.has_tracks and not self.why_fixed(scale)

    def _lose_patience(self) -> None:
        """A slow forecast of conditions that the sliders have left mustn't hold up the wanted one."""
        if self.is_current or self.failure:
            return
        self.is_overdue = True
        if self._asked not in (self.wanted, self.route.real):
            self._forecast_query.cancel()
        self._advance()

    def _renew_as_time_passes(self, _frame: object) -> None:
        has_aged = self._bridge.time_ns - self._start_query.asked_ns > _VALID_NS
        if has_aged and not self._start_query.is_busy:
            self._start_query.refresh_in(_RENEW_MS)

    # Taking answers

    def _take_start(self, start: bytes) -> None:
        self._discard_start()
        self._start = start
        self._patience.start()
        self._advance()

    def _take_forecast(self, forecast: F) -> None:
        conditions = forecast.trial.conditions
        if len(self._forecasts) >= _MAX_KEPT_FORECASTS:
            self._forecasts = {self.route.real: self._forecasts[self.route.real]}
        self._forecasts[conditions] = forecast
        self._trials[conditions] = forecast.trial
        # The real conditions were only asked for as the reference, unless they are wanted.
        if conditions != self.route.real:
            self._show(forecast)
        self._advance()

    def _show(self, forecast: F) -> None:
        self.shown = forecast
        self.reference = self._forecasts[self.route.real]
        if self.is_current:
            self.is_overdue = False
            self._patience.stop()
        else:
            self._patience.start()

    def _take_trials(self, results: tuple[Trial, ...]) -> None:
        self._trials.update((result.conditions, result) for result in results)
        self._advance()

    def _fail(self, why: str) -> None:
        if self._start is not None and self._asked not in (self.wanted, self.route.real):
            self._advance()  # Nobody wants that forecast any more.
            return
        self.failure = no_answer(why)
        self.has_stopped_trying = True
        self.changed.emit()

    def _stop_trying(self, _why: str) -> None:
        self.has_stopped_trying = True
        self.changed.emit()

    def _forget(self) -> None:
        self._discard_start()
        self.is_overdue = True
        self.changed.emit()

    def _discard_start(self) -> None:
        self._verdict_query.cancel()
        self._forecast_query.cancel()
        self._trial_query.cancel()
        self._patience.stop()
        self._start = None
        self._forecasts.clear()
        self._trials.clear()
        self.failure = ""
        self.has_stopped_trying = False
