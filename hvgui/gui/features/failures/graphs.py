"""The cluster with what the failure will change, and below it each VM's outage: dashed before, and filling after."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace
from PySide6.QtCore import QSize, Qt
from PySide6.QtGui import QPainter, QRegion
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.failure_preview import FailurePreview
from hvgui.cluster.results.incident import (
    IncidentAccount,
    IncidentKind,
    IncidentPart,
    IncidentPartKind,
    SpanState,
    StateSpan,
)
from hvgui.cluster.results.incident_text import duration_text
from hvgui.cluster.results.recovery import NO_RECOVERY_FORECAST
from hvgui.cluster.values.calendar import Calendar
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import in_seconds, nanoseconds
from hvgui.exchange.reports.incident_clock import IncidentClock
from hvgui.exchange.reports.incident_rows import IncidentRow
from hvgui.gui.cards.job_picture import JobPicture, NodeMark, Outlook
from hvgui.gui.features.failures import faults
from hvgui.gui.features.failures.draft import SIDE_LETTERS, FailureDraft
from hvgui.gui.features.failures.job import FailureJob, merged_outages
from hvgui.gui.graphs.incident_chart import IncidentChartView
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import spring, vbox
from hvgui.gui.widgets.graph_dialog import PictureArea

_FADED_OPACITY = 0.25
_TRIAL_SHOWN_NS = nanoseconds(5.0)
"""How long after a failure its trial may stand in for the forecast of the recovery."""
_MARKS = {
    faults.POWER: ("Fails", "bad", "server-off"),
    faults.PLACE: ("Fails", "bad", "server-off"),
    faults.HANG: ("Hangs", "bad", "hand-stop"),
    faults.SERVICE: ("Crashes", "bad", "refresh"),
    faults.LINK: ("Loses a link", "warning", "plug-off"),
    faults.HEARTBEATS: ("Loses heartbeats", "warning", "heartbeat"),
    faults.PATH: ("Loses a path", "warning", "plug-off"),
    faults.DRIVE: ("Loses a drive", "warning", "disc"),
}
"""For the nodes that a fault's subject is or belongs to."""


class _ClockSinceFailure(IncidentClock):
    """A clock whose `local_ns` counts from the failure."""

    def exact(self, time_ns: int) -> str:
        seconds = round(in_seconds(self.local_ns(time_ns)))
        if seconds <= 0:
            return tr("the failure")
        return f"+{duration_text(seconds)}"

    def tick(self, time_ns: int, step_ns: int) -> str:
        del step_ns
        if self.local_ns(time_ns) <= 0:
            return "0"
        return self.exact(time_ns)


def _clock_since(failed_ns: int) -> IncidentClock:
    return _ClockSinceFailure(Calendar(), lambda time_ns: time_ns - failed_ns)


class _OutageChart(IncidentChartView):
    """The chart of the VMs' outages. It can also show the account of a trial, which lies ahead."""

    is_forecast = False
    _is_faded = False

    def set_faded(self, *, is_faded: bool) -> None:
        """Let rows that are out of date stay in their place, but hardly legible."""
        if is_faded != self._is_faded:
            self._is_faded = is_faded
            self.update()

    def paint(self, painter: QPainter, visible: QRegion) -> None:
        if self._is_faded:
            painter.setOpacity(_FADED_OPACITY)
        super().paint(painter, visible)

    def rows_of(self, account: IncidentAccount) -> list[IncidentRow]:
        rows = super().rows_of(account)
        if not account.vms and account.has_all_vms:
            rows.append(IncidentRow("all vms", tr("All VMs"), tr("No VM stops."), ending=tr("Keep running")))
        if self.is_forecast:
            return [row._replace(coming=row.spans, is_foreseen=True) for row in rows]
        return rows


class FailureGraphs(QWidget):
    """The cluster's picture above the chart of outages. Each part scrolls by itself."""

    def __init__(self, job: FailureJob, view: ClusterView) -> None:
        super().__init__()
        self._job = job
        self._view = view
        self.picture = JobPicture(view, "failure picture")
        holder = QWidget()
        self.chart = _OutageChart(holder)
        holder.setLayout(vbox(self.chart, spring(), margins=0, spacing=0))
        chart_area = PictureArea(holder)
        chart_area.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.setLayout(vbox((self.picture, 5), (chart_area, 6), margins=0, spacing=8))
        self._trial_account: tuple[FailurePreview, IncidentAccount] | None = None

    def minimumSizeHint(self) -> QSize:
        """Allow any size. Otherwise opening the details would enlarge the dialog, and move its buttons."""
        return QSize(0, 0)

    def draw(self) -> None:
        """Show the job as it is now."""
        job = self._job
        if job.phase is JobPhase.DRAFTING:
            self._draw_draft()
            return
        began_ns = job.began_ns or 0
        self.picture.show_outlook(Outlook(arrivals=self._arrivals()))
        if job.trial is not None and self._is_trial_ahead(job.trial):
            self._show_trial(job.trial, job.bridge.time_ns - began_ns)
            return
        self.chart.is_forecast = False
        self.chart.set_faded(is_faded=False)
        account = job.account or _without_outage(job.draft, began_ns, is_restored=not job.repairs())
        self.chart.show_forecast(job.recovery.forecast)
        self.chart.show_incident(account, job.bridge.time_ns, _clock_since(min(began_ns, account.began_ns)))

    def _draw_draft(self) -> None:
        job = self._job
        trial = job.trial
        if not job.draft.requests or not job.trial_query.is_current:
            trial = None
        self.picture.show_outlook(self._outlook(job.draft, trial))
        if trial is not None:
            self._show_trial(trial, 0)
        elif not self.chart.rows:
            self._show_trial(FailurePreview(asked_ns=0, brief=Brief(""), is_complete=False), 0)
        # The rows of another draft must not be read as an answer.
        self.chart.set_faded(is_faded=trial is None)

    # The chart

    def _is_trial_ahead(self, trial: FailurePreview) -> bool:
        """Return whether the trial still tells more than the lab, which only lists a VM once it has stopped."""
        job = self._job
        if not job.phase.is_active or job.draft.is_lasting or job.bridge.is_in_past:
            return False
        if job.account is None or not job.account.vms:
            return any(outage.vms for outage in trial.outages)
        return not job.recovery.has_answer and job.bridge.time_ns - (job.began_ns or 0) < _TRIAL_SHOWN_NS

    def _show_trial(self, trial: FailurePreview, elapsed_ns: int) -> None:
        if self._trial_account is None or self._trial_account[0] is not trial:
            account = merged_outages(trial.outages) or _without_outage(
                self._job.draft, trial.asked_ns, is_restored=False
            )
            if not trial.is_complete:
                account = replace(account, has_all_vms=False)
            self._trial_account = (trial, account)
        self.chart.is_forecast = True
        self.chart.set_faded(is_faded=False)
        self.chart.show_forecast(NO_RECOVERY_FORECAST)
        self.chart.show_incident(self._trial_account[1], trial.asked_ns + elapsed_ns, _clock_since(trial.asked_ns))

    # The picture

    def _arrivals(self) -> dict[VmId, NodeId]:
        job = self._job
        if not job.phase.is_active:
            return {}
        if not job.recovery.forecast.vms and job.trial is not None:
            return job.trial.targets
        node_ids = {node.name: node.id for node in job.cluster.nodes.values()}
        return {
            vm: node_ids[course.node] for vm, course in job.recovery.forecast.vms.items() if course.node in node_ids
        }

    def _outlook(self, draft: FailureDraft, trial: FailurePreview | None) -> Outlook:
        marks = self._node_marks(draft, trial)
        if trial is None or draft.fault is faults.RANDOM:
            return Outlook(nodes=marks)
        interrupted = [vm.vm for outage in trial.outages for vm in outage.vms if vm.vm is not None]
        troubles = dict.fromkeys(interrupted, (tr("Interrupted"), "warning"))
        troubles.update(dict.fromkeys(trial.offline, (tr("Offline"), "bad")))
        return Outlook(arrivals=trial.targets, nodes=marks, troubles=troubles)

    def _node_marks(self, draft: FailureDraft, trial: FailurePreview | None) -> dict[NodeId, NodeMark]:
        marks: dict[NodeId, NodeMark] = {}
        lost_nodes: Sequence[NodeId] = ()
        if trial is not None:
            lost_nodes = trial.lost_nodes
            state = tr("Leaves") if trial.has_quorum else tr("No quorum")
            marks.update(dict.fromkeys(trial.overloaded_nodes, NodeMark(tr("Overloaded"), "warning", "alert-triangle")))
            marks.update(dict.fromkeys(lost_nodes, NodeMark(state, "bad", "alert-triangle")))
        if draft.fault in _MARKS and not draft.obstacle:
            state, tone, icon = _MARKS[draft.fault]
            for node in faults.nodes_of(self._view.cluster, draft.subject):
                if tone == "bad" or node not in lost_nodes:
                    marks[node] = NodeMark(tr(state), tone, icon)
        for letter, nodes in zip(SIDE_LETTERS, draft.sides, strict=False):
            for node in nodes:
                if node in lost_nodes:
                    marks[node] = NodeMark(tr("Side {side}, stops", side=letter), "bad", "arrows-split-2")
                else:
                    marks[node] = NodeMark(tr("Side {side}", side=letter), "accent", "arrows-split-2")
        return marks


def _without_outage(draft: FailureDraft, began_ns: int, *, is_restored: bool) -> IncidentAccount:
    """Return an account for a failure that the lab doesn't count as an outage, so that the chart isn't blank."""
    account = IncidentAccount(key="no outage", kind=IncidentKind.OUTAGE, began_ns=began_ns, ended_ns=None)
    if draft.fault is not faults.DRIVE or is_restored:
        return account
    ended_ns = None
    if draft.back_after_seconds is not None:
        ended_ns = began_ns + nanoseconds(draft.back_after_seconds)
    spans = (StateSpan(SpanState.DOWN, began_ns, ended_ns),)
    return replace(account, parts=(IncidentPart(kind=IncidentPartKind.STORAGE, name=draft.name, spans=spans),))
