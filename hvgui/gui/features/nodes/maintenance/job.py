"""The job that rehearses a maintenance plan, which means carrying it out in the lab while the user watches.

When it's sent, the lab runs at full speed to the start of the maintenance window (phase `SENT`). There the maintenance
begins (`RUNNING`), at a speed that fits the night into about a minute. At its end, the lab pauses.
"""

from collections.abc import Iterable
from concurrent.futures import Future
from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING, NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.settings import PlanState
from hvgui.cluster.records.tasks import Operation
from hvgui.cluster.results.brief import Detail, Remark
from hvgui.cluster.results.harm import Harm
from hvgui.cluster.results.maintenance_plan import FindingKind, MaintenanceForecast
from hvgui.cluster.results.time_range import TimeRange
from hvgui.gui.jobs.backends.lab_backend import LabBackend
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.next_step import NextStep
from hvgui.gui.jobs.part import JobPart
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.bridge import WantedRehearsal
from hvgui.gui.model.labels.running_jobs import PLAN_REQUESTS
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.drafts.draft import Draft
from hvgui.lab.maintenance.night_harm import unread_facts
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import Request
from hvgui.requests.core.request_in_lab import Copyable, requests_in_lab
from hvgui.requests.findings.gaps import finding_kind_of
from hvgui.requests.nodes.maintenance import CancelMaintenance, UpdateFunctionalLevel

if TYPE_CHECKING:
    from hvgui.cluster.results.brief import Brief
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import Receipt

_PLAYING_SECONDS = 60.0
"""About how long a rehearsal takes to watch."""


class _SpeedChange(NamedTuple):
    """The speeds of the lab's clock before and during a rehearsal."""

    before: float
    during: float


@dataclass(frozen=True, kw_only=True, eq=False)
class MaintenanceDraft(Draft):
    """What the maintenance form asks for. Its one request is the maintenance itself."""

    forecast: MaintenanceForecast | None = None
    harm: Harm | None = None
    """What the judge needs of that forecast."""
    settings: tuple[Request, ...] = ()
    """Changes that the plan makes just before it."""

    def commands(self, cluster: Cluster) -> Copyable:
        if self.forecast is None or why_no_runbook(self.forecast):
            return ()
        return requests_in_lab((*self.settings, *self.requests), cluster)

    @cached_property
    def unknowns(self) -> tuple[Problem, ...]:
        if self.forecast is None:
            return ()
        # Reading again doesn't cure a fault.
        gaps = [finding for finding in self.forecast.findings if finding.gap and not finding_kind_of(finding.gap)]
        return tuple(unread_facts(gaps))

    def faults(self) -> tuple[Remark, ...]:
        risks = () if self.harm is None else self.harm.risks
        return tuple(risk for risk in risks if risk.code == FindingKind.NOTE.value)

    def not_checked(self, cluster: Cluster) -> tuple[str, ...]:
        del cluster
        return () if self.forecast is None else self.forecast.not_checked

    def what_was_checked(self, cluster: Cluster, judged: Harm | None = None) -> Detail:
        del cluster
        if self.forecast is None:
            return Detail("", ())
        singular = "The night was simulated once on a copy of the lab."
        plural = "The night was simulated {count} times on a copy of the lab."
        lines = (counted(self.forecast.runs, singular, plural), self.forecast.not_known)
        return Detail("What was checked", tuple(filter(None, lines)))


def why_no_runbook(forecast: MaintenanceForecast) -> str:
    """Return why a plan isn't fit for the real cluster, or an empty string."""
    if forecast.choices.has_failure:
        return tr("Can't save a runbook while the plan simulates a failure. Remove it at the left first.")
    if not forecast.night.is_completed:
        return tr("Can't save a runbook because this plan doesn't complete.")
    return ""


def playing_speed(forecast: MaintenanceForecast) -> float:
    """Return the speed at which a rehearsal of a night can be watched."""
    return max(1.0, float(f"{forecast.night.seconds / _PLAYING_SECONDS:.1g}"))


class _NightBackend(LabBackend):
    """Schedules the settings and the maintenance for the start of the window. The lab makes them one undo step."""

    def _submit(self, request: Request) -> Future[Receipt]:
        draft: MaintenanceDraft = self._job.draft
        start_ns = None if draft.forecast is None else draft.forecast.start_ns
        return self._bridge.session.rehearse(start_ns, (*draft.settings, request))

    def _start_clock(self) -> None:
        """The lab runs to the start of the window by itself."""


class MaintenanceJob(Job[MaintenanceDraft]):
    """A rehearsal of a maintenance plan. It also sets the speed of the lab's clock, and restores it afterward."""

    empty_draft = MaintenanceDraft(is_checking=True)
    send_text = "Re&hearse"
    cancel_text = "Cancel &maintenance..."
    again_text = "Plan an&other night"
    lab_backend_class = _NightBackend

    def __init__(self, bridge: Bridge) -> None:
        super().__init__(bridge)
        self.misplaced_vm_count: int | None = None
        """How many VMs have ended on another node than forecast. None until a rehearsal has ended."""
        self._is_canceled_before_start = False
        self._speed_change: _SpeedChange | None = None
        """None unless a rehearsal is playing."""
        self.phase_changed.connect(self._on_phase_changed)

    @property
    def operation(self) -> Operation | None:
        """The maintenance, once it has begun."""
        return self.parts[0].operation if self.parts else None

    @property
    def is_in_cluster(self) -> bool:
        """Whether `cluster.maintenance`, which only holds the running or latest maintenance, describes this job."""
        plan = self.cluster.maintenance
        operation = self.operation
        return operation is not None and plan.state is not PlanState.NONE and plan.began_ns == operation.asked_ns

    def question(self) -> None:
        """Ask for no preview, because the draft contains the forecast of the night."""

    def forecast_harm(self) -> Harm | None:
        harm = self.draft.harm
        # Its moments are those of the window, whenever it's sent.
        return None if harm is None else replace(harm, asked_ns=self.bridge.time_ns)

    def harm_since_sent(self) -> Harm | None:
        """A plan that can't work may still get to its end, such as one that exceeds its window."""
        harm = super().harm_since_sent()
        foreseen = self.draft.harm
        if harm is not None and foreseen is not None and foreseen.fails and self.phase is JobPhase.DONE:
            return replace(harm, fails=True)
        return harm

    @property
    def time_range(self) -> TimeRange | None:
        forecast = self.draft.forecast
        if self.phase is not JobPhase.DRAFTING or forecast is None or not forecast.depends_on_speed:
            return None
        return forecast.night.move_range

    def forecast_end_ns(self) -> int | None:
        return None if self.draft.forecast is None else self.draft.forecast.night.end_ns

    def next_step(self) -> NextStep | None:
        """An upgrade is only complete with the functional level."""
        if not self.is_in_cluster or not self.cluster.maintenance.release:
            return None
        if UpdateFunctionalLevel().refusals(self.cluster):
            return None
        return NextStep(tr("&Update functional level..."), "cluster.functional-level", (Ref(Kind.CLUSTER),))

    # Sending

    def why_not_send(self) -> str:
        if self.backend.is_simulated and self.bridge.session.is_read_only:
            return tr("Can't rehearse because the lab is read-only. Save it under another name first.")
        return super().why_not_send()

    def send(self) -> None:
        self.bridge.tick()  # What the lab has just done may have outdated the forecast.
        super().send()

    def rehearsal(self) -> WantedRehearsal:
        forecast = self.draft.forecast
        if forecast is None:
            return super().rehearsal()
        requests = (*self.draft.settings, *self.draft.requests)
        return WantedRehearsal(requests, forecast.start_ns, speed=playing_speed(forecast))

    def update(self) -> None:
        """Update the phase. A draft first adopts a maintenance that is already running, such as after a redo.

        Otherwise the dialog could only say that no second maintenance can begin.
        """
        if self.phase is JobPhase.DRAFTING and self.is_watched and self.backend.is_simulated:
            running = [work for work in self.cluster.operations.running if work.request in PLAN_REQUESTS]
            if running and not self.parts and not self.bridge.is_in_past:
                self.adopt(running[0])
                return
        super().update()

    # Playing

    def _on_phase_changed(self) -> None:
        forecast = self.draft.forecast
        if self.phase is JobPhase.RUNNING and forecast is not None and self.operation is not None:
            self.times.began_ns = self.operation.asked_ns
            self._start_playing(forecast)
        elif self.phase is JobPhase.DRAFTING:
            self._restore_speed()
            self.misplaced_vm_count = None
            self._is_canceled_before_start = False
        elif self.phase.is_over and self._speed_change is not None and forecast is not None:
            self._restore_speed()
            self.bridge.pause(tr("after the maintenance"))
            self.misplaced_vm_count = _count_misplaced_vms(self.cluster, forecast)

    def _start_playing(self, forecast: MaintenanceForecast) -> None:
        self._speed_change = _SpeedChange(before=self.bridge.user_speed, during=playing_speed(forecast))
        self.bridge.session.set_speed(self._speed_change.during)
        self.bridge.session.play()

    def _restore_speed(self) -> None:
        """Go back to the speed from before the rehearsal, unless the user has chosen another one meanwhile."""
        if self._speed_change is not None and self.bridge.pace.wanted_speed == self._speed_change.during:
            self.bridge.session.set_speed(self._speed_change.before)
        self._speed_change = None

    def skip_ahead(self) -> None:
        if self.phase is JobPhase.RUNNING:  # Before that, the lab already runs as fast as it can.
            super().skip_ahead()

    # Canceling

    def cancellations(self, parts: Iterable[JobPart]) -> Iterable[Request]:
        return [CancelMaintenance() for part in parts if part.phase is JobPhase.RUNNING]

    def why_not_cancel(self, parts: Iterable[JobPart]) -> str:
        return "" if self.phase is JobPhase.SENT else super().why_not_cancel(parts)

    def cancel_before_start(self) -> None:
        """Cancel a rehearsal whose window hasn't started yet, by pausing the lab."""
        self._is_canceled_before_start = True
        self.bridge.pause(tr("by Cancel"))

    def phase_of_parts(self) -> JobPhase:
        phase = super().phase_of_parts()
        if self._is_canceled_before_start and self.operation is None and phase.is_over:
            return JobPhase.CANCELED
        return phase

    def status(self) -> Brief | None:
        return None if self.phase is JobPhase.CANCELED else super().status()


def _count_misplaced_vms(cluster: Cluster, forecast: MaintenanceForecast) -> int:
    vms = cluster.vms
    return sum(planned.vm not in vms or vms[planned.vm].owner != planned.last_node for planned in forecast.night.vms)
