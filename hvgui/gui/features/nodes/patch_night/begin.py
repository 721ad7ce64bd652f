"""The question before a patch night. It plans again from now, and lists what the plan leaves to the administrator."""

from concurrent.futures import Future
from typing import TYPE_CHECKING

from msgspec.structs import replace
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.maintenance_plan import MaintenanceChoices, MaintenanceForecast
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.calendar import MINUTE_NS, format_time_of_day
from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, progress_bar
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.gui.widgets.worker_thread import error_sentence
from hvgui.lab.maintenance.choices import window_of
from hvgui.lab.maintenance.night_harm import judge_plan
from hvgui.lab.maintenance.night_to_watch import choices_from_now, chores_of, plan_to_watch, why_only_as_runbook
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.steps.senders import signed_in_user

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_POLL_MS = 100
_PER_MILLE = 1000
_PROGRESS_PIXELS = 8
_LEAD_NS = MINUTE_NS
"""A plan can't start in the past, and polls go on while it's handed to its worker."""
_ABOUT = (
    "hvgui watches one node after the other, whoever drains it, and tells you what to do next. It sends nothing by "
    "itself: you confirm each drain and each resume."
)


def why_no_night(bridge: Bridge, choices: MaintenanceChoices | None) -> str:
    """Return why a night with these choices can't begin now, or an empty string."""
    status = bridge.following
    if status is None or choices is None:
        return tr("The plan isn't complete.")
    if status.night is not None and status.night.end is None:
        return tr("A patch night is in progress.")
    if bridge.is_in_past:
        return tr("Select Now first.")
    if bridge.is_cut_off:
        return tr("Wait until {cluster} answers again.", cluster=bridge.name)
    if bridge.cluster.gaps.is_partial:
        return tr("Wait until the settings of {cluster} have been read.", cluster=bridge.name)
    return why_only_as_runbook(choices)


class BeginNight(QuestionDialog):
    """Emits `accepted` when the night has begun."""

    def __init__(self, parent: QWidget, bridge: Bridge, session: FollowedSession, choices: MaintenanceChoices) -> None:
        sentence = tr("Begin the patch night on {cluster} now?", cluster=bridge.name)
        super().__init__(parent, sentence, name="begin night", verb=tr("Begin the night"), note=tr(_ABOUT))
        self._bridge = bridge
        self._session = session
        _, self._planned_end_ns = window_of(choices)
        self._shown: MaintenanceForecast | None = None
        self._is_beginning = False
        self._progress = progress_bar(self)
        self._progress.setRange(0, _PER_MILLE)
        self._progress.setFixedHeight(_PROGRESS_PIXELS)
        self._heading = Label(tr("What is left to you"), self, role="section")
        self.chores = WrappedLabel(parent=self, name="chores")
        for part in (self._progress, self._heading, self.chores):
            self.column.addWidget(part)
        self._planning = session.plan_maintenance(choices_from_now(choices, bridge.time_ns + _LEAD_NS))
        self._show_chores(choices, bridge.cluster)
        self.answer.show_sentence(tr("Planning again from now, with an immediate failback..."))
        self.buttons.set_main_button(tr("Begin the night"), tr("The plan is being calculated."), is_waiting=True)
        self._timer = timer("plan the night from now", self, self._poll, _POLL_MS, repeats=True)
        self._timer.start()
        bridge.destroyed.connect(self.reject)

    def _show_chores(self, choices: MaintenanceChoices, cluster: Cluster) -> None:
        self.chores.setText("\n".join(f"•  {chore}" for chore in chores_of(choices, cluster)))

    def _poll(self) -> None:
        planning = self._planning
        is_over = planning.answer.done()
        self._progress.setValue(round(_PER_MILLE * min(1.0, planning.activity()[1])))
        if is_over:
            self._timer.stop()
            self._progress.setValue(_PER_MILLE)  # Hiding it would move the buttons under the pointer.
        forecast = planning.forecast
        if forecast is not None and planning.cluster is not None:
            if forecast is not self._shown and not self._is_beginning:
                self._show_forecast(forecast, planning.cluster)
        elif is_over:
            self._show_refusal(planning.answer)

    def _show_forecast(self, forecast: MaintenanceForecast, cluster: Cluster) -> None:
        self._shown = forecast
        window = self._window_sentence(forecast, cluster)
        rating = judge_plan(forecast, cluster).rating
        self.answer.show_brief(replace(Brief(forecast.verdict, rating), outcome=window))
        self._show_chores(forecast.choices, cluster)
        self.buttons.hint(forecast.night.stopped)
        is_possible = forecast.night.is_completed
        why_not = forecast.night.stopped
        self.buttons.offer(
            tr("Begin the night"), is_enabled=is_possible, why_not=why_not, is_harmful=rating is Rating.BAD
        )

    def _window_sentence(self, forecast: MaintenanceForecast, cluster: Cluster) -> str:
        if forecast.end_ns == self._planned_end_ns:
            return tr("The window ends at {time}.", time=format_time_of_day(forecast.end_ns))
        end = cluster.calendar.weekday_and_time(forecast.end_ns)
        planned_end = cluster.calendar.weekday_and_time(self._planned_end_ns)
        return tr("The window moves to now, and ends on {end} instead of {planned}.", end=end, planned=planned_end)

    def _show_refusal(self, answer: Future[MaintenanceForecast] | Future[None]) -> None:
        error = LabError(tr("Planning was canceled.")) if answer.cancelled() else answer.exception()
        if error is not None:
            self.answer.show_sentence(str(error) if isinstance(error, LabError) else error_sentence(error), Rating.BAD)
            self.buttons.set_main_button(tr("Begin the night"), tr("The night hasn't begun."))

    def accept(self) -> None:
        """Begin the night. The question closes when its plan has been recorded."""
        forecast = self._shown
        cluster = self._planning.cluster
        if forecast is None or cluster is None or self._is_beginning:
            return
        self._is_beginning = True
        clock = self._session.present.window_clock
        now_ns = self._bridge.present_ns
        plan = plan_to_watch(
            forecast,
            cluster,
            user=signed_in_user(),
            now_ms=clock.in_ms(now_ns),
            window_end_ms=clock.in_ms(forecast.end_ns),
        )
        self._bridge.follow(self._session.change_night(lambda watch: watch.begin(plan)), self._on_begun)

    def _on_begun(self, answer: Future[None]) -> None:
        if answer.cancelled() or answer.exception() is not None:
            self._show_refusal(answer)
        else:
            super().accept()

    def done(self, result: int) -> None:
        """Stop planning."""
        self._timer.stop()
        self._planning.cancel()
        super().done(result)
