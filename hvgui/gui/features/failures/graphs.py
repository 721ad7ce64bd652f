"""The cluster with what the failure will change, and below it each VM's outage: dashed before, and filling after."""

from collections.abc import Sequence

from msgspec.structs import replace
from PySide6.QtCore import QSize, Qt, Signal
from PySide6.QtGui import QPainter, QRegion, QResizeEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.failure_preview import FailurePreview
from hvgui.cluster.results.harm import NO_HARM, Harm
from hvgui.cluster.results.incident import IncidentAccount, IncidentKind, SpanState, StateSpan, VmOutage
from hvgui.cluster.results.incident_text import duration_text
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.recovery import NO_RECOVERY_FORECAST, ForecastStates, RecoveryForecast
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.calendar import Calendar
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import in_seconds, nanoseconds
from hvgui.exchange.reports.incident_clock import IncidentClock
from hvgui.exchange.reports.incident_rows import IncidentRow
from hvgui.gui.cards.job_picture import JobPicture, NodeMark, Outlook
from hvgui.gui.features.failures import modes
from hvgui.gui.features.failures.draft import SIDE_LETTERS, FailureDraft
from hvgui.gui.features.failures.job import FailureJob, merged_outages
from hvgui.gui.features.failures.pool_repair import marked_drives, repair_view
from hvgui.gui.graphs.axes import duration_unit
from hvgui.gui.graphs.painted.incident_chart import IncidentChartView
from hvgui.gui.jobs.graphs.graph import JobGraph
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.space.drive_cards import DriveCards
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import spring, vbox
from hvgui.gui.widgets.graph_dialog import PictureArea

_FADED_OPACITY = 0.25
_MIN_PICTURE_SHARE = 0.55
_MAX_PICTURE_SHARE = 0.7
"""The shares of the height that the cards get, if the chart could use more."""
_TRIAL_SHOWN_NS = nanoseconds(5.0)
"""How long after a failure its trial may serve as the forecast of the recovery."""
_MARKS = {
    modes.POWER: ("Fails", Rating.BAD, "server-off"),
    modes.PLACE: ("Fails", Rating.BAD, "server-off"),
    modes.HANG: ("Hangs", Rating.BAD, "hand-stop"),
    modes.SERVICE: ("Crashes", Rating.BAD, "refresh"),
    modes.LINK: ("Loses a link", Rating.WARNING, "plug-off"),
    modes.HEARTBEATS: ("Loses heartbeats", Rating.WARNING, "heartbeat"),
    modes.PATH: ("Loses a path", Rating.WARNING, "plug-off"),
    modes.DRIVE: ("Loses a drive", Rating.WARNING, Kind.DRIVE.icon),
}
"""For the nodes that a mode's subject is or belongs to."""


class _ClockSinceFailure(IncidentClock):
    """A clock whose `local_ns` counts from the failure."""

    def exact(self, time_ns: int) -> str:
        seconds = round(in_seconds(self.local_ns(time_ns)))
        if seconds <= 0:
            return tr("the failure")
        return f"+{duration_text(seconds)}"

    def tick(self, time_ns: int, step_ns: int) -> str:
        seconds = round(in_seconds(self.local_ns(time_ns)))
        if seconds <= 0:
            return "0"
        size, unit = duration_unit(in_seconds(step_ns))
        return f"+{seconds // size} {unit}"


def _clock_since(failed_ns: int) -> IncidentClock:
    return _ClockSinceFailure(Calendar(), lambda time_ns: time_ns - failed_ns)


class _OutageChart(IncidentChartView):
    """The chart of the VMs' outages. It can also show the account of a trial, which lies ahead."""

    is_forecast = False
    coming_partition: StateSpan | None = None
    """The rest of a partition that the user has made. The forecast of the recovery only knows nodes and VMs."""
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
        if not account.vms and not account.without_network and account.has_all_vms:
            rows.append(IncidentRow("running vms", tr("Running VMs"), tr("No VM stops."), ending=tr("Keep running")))
        if self.is_forecast:
            return [row._replace(coming=row.spans, is_foreseen=True) for row in rows]
        for number, row in enumerate(rows):
            is_partitioned = row.is_part and row.down_label and row.spans[-1].ended_ns is None
            if is_partitioned and self.coming_partition is not None:
                rows[number] = row._replace(coming=(self.coming_partition,))
        return rows


class FailureGraphs(QWidget):
    """The cluster's picture above the chart of outages. Each part scrolls by itself.

    The failure of drives shows the pool instead, and the graph of its repair unless VMs stop.
    """

    drive_clicked = Signal(object)

    def __init__(self, job: FailureJob, view: ClusterView) -> None:
        super().__init__()
        self._job = job
        self._view = view
        self.picture = JobPicture(view, "failure picture")
        holder = QWidget()
        self.chart = _OutageChart(holder)
        holder.setLayout(vbox(self.chart, spring(), margins=0, spacing=0))
        self._chart_area = PictureArea(holder)
        self._chart_area.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.drives = DriveCards()
        self.drives.chosen.connect(self._on_chosen_in_pool)
        self._drives_area = PictureArea(self.drives)
        self._drives_area.hide()
        self.repair_graph: JobGraph | None = None
        """The graph of the repair. It's made when it's first needed, because a graph takes long to build."""
        self._column = vbox((self.picture, 1), self._drives_area, (self._chart_area, 1), margins=0, spacing=8)
        self.setLayout(self._column)
        self._trial_account: tuple[FailurePreview, IncidentAccount] | None = None

    def minimumSizeHint(self) -> QSize:
        """Allow any size. Otherwise opening the details would enlarge the dialog, and move its buttons."""
        return QSize(0, 0)

    def draw(self) -> None:
        """Show the job as it is now."""
        if self._job.phase is JobPhase.DRAFTING:
            self._draw_draft()
        else:
            self._draw_outage()
        self._draw_pool()
        self._share_height()

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        self._share_height()

    def _share_height(self) -> None:
        """Give the chart what its rows need, as long as the cards stay whole and have room for names."""
        height = self.height()
        self._drives_area.setFixedHeight(min(self.drives.height(), height // 2))
        if self._job.draft.drives:
            self._chart_area.setMinimumHeight(0)
            self._chart_area.setMaximumHeight(height)
            return
        cards_height = max(self.picture.cards.minimumHeight(), _MIN_PICTURE_SHARE * height)
        room = height - round(min(cards_height, _MAX_PICTURE_SHARE * height)) - self._column.spacing()
        self._chart_area.setFixedHeight(max(0, min(self.chart.height(), room)))

    def _draw_outage(self) -> None:
        job = self._job
        began_ns = job.times.since_ns
        overloaded = [statement.node for statement in job.lasting_overloads() if statement.node is not None]
        marks = dict.fromkeys(overloaded, _overloaded_mark())
        harm = job.harm_since_sent()
        self.picture.show_harm(harm, is_over=job.phase.is_over)
        troubles = _network_troubles([loss for loss in job.network_losses if loss.is_lasting], harm)
        outlook = Outlook(arrivals=self._arrivals(), nodes=marks, troubles=troubles, headings=self._side_headings())
        self.picture.show_outlook(outlook)
        if job.trial is not None and self._is_trial_ahead(job.trial):
            self._show_trial(job.trial, job.bridge.time_ns - began_ns)
            return
        self.chart.is_forecast = False
        self.chart.set_faded(is_faded=False)
        account = job.account or _without_outage(began_ns)
        self.chart.coming_partition = self._coming_partition()
        self.chart.show_forecast(self._forecast())
        self.chart.show_incident(account, job.bridge.time_ns, _clock_since(min(began_ns, account.began_ns)))

    def _draw_draft(self) -> None:
        job = self._job
        trial = job.trial
        if not job.draft.requests or not job.trial_query.is_current:
            trial = None
        self.picture.show_harm(NO_HARM)
        self.picture.show_outlook(self._outlook(job.draft, trial))
        if trial is not None:
            self._show_trial(trial, 0)
        elif not self.chart.rows:
            self._show_trial(FailurePreview(asked_ns=0, brief=Brief(""), is_complete=False), 0)
        # The rows of another draft must not be read as an answer.
        self.chart.set_faded(is_faded=trial is None)

    # The pool

    def _draw_pool(self) -> None:
        job = self._job
        shows_pool = bool(job.draft.drives)
        accounts = [job.account] if job.account is not None else []
        if job.trial is not None:
            accounts += job.trial.outages
        stops_vms = any(account.vms or not account.has_all_vms for account in accounts)
        shows_repair = shows_pool and not stops_vms
        self.picture.setVisible(not shows_pool)
        self._drives_area.setVisible(shows_pool)
        self._chart_area.setVisible(not shows_repair)
        if shows_pool:
            self.drives.show_cards(marked_drives(job, self._view))
        if shows_repair and self.repair_graph is None:
            self.repair_graph = JobGraph(job, self)
            self._column.addWidget(self.repair_graph, 1)
        if self.repair_graph is not None:
            self.repair_graph.setVisible(shows_repair)
        if self.repair_graph is not None and shows_repair:
            self.repair_graph.show_views([repair_view(job)])

    def _on_chosen_in_pool(self, refs: tuple[Ref, ...]) -> None:
        if refs and refs[0].kind is Kind.DRIVE:
            self.drive_clicked.emit(refs[0])

    # The chart

    def _is_trial_ahead(self, trial: FailurePreview) -> bool:
        """Return whether the trial still tells more than the lab, which only lists a VM once it has stopped."""
        job = self._job
        if not job.phase.is_active or job.draft.is_lasting or job.bridge.is_in_past:
            return False
        if job.account is None or not job.account.vms:
            awaits_losses = bool(trial.network_losses) and not job.network_losses
            return awaits_losses or any(outage.vms for outage in trial.outages)
        return not job.recovery.has_answer and job.bridge.time_ns - job.times.since_ns < _TRIAL_SHOWN_NS

    def _forecast(self) -> RecoveryForecast:
        """Return the recovery, and when the trial has got each VM's network back, unless the lab is past that."""
        job = self._job
        forecast = job.recovery.forecast
        if job.trial is None or not job.phase.is_active or not job.network_losses:
            return forecast
        began_ns = job.times.since_ns
        lasting = {loss.vm for loss in job.network_losses if loss.is_lasting}
        courses = {}
        for loss in job.trial.network_losses:
            ended_ns = loss.spans[-1].ended_ns
            if ended_ns is not None:
                ended_ns += began_ns - job.trial.asked_ns
            if loss.vm is not None and loss.vm in lasting and (ended_ns is None or ended_ns > job.bridge.time_ns):
                span = StateSpan(SpanState.NO_NETWORK, began_ns, ended_ns)
                courses[loss.vm] = ForecastStates(spans=(span,), node=loss.came_back_on)
        return replace(forecast, vms={**courses, **forecast.vms})

    def _coming_partition(self) -> StateSpan | None:
        job = self._job
        if not job.draft.sides or job.times.began_ns is None:
            return None
        ended_ns = None
        if job.draft.back_after_seconds is not None:
            ended_ns = job.times.began_ns + nanoseconds(job.draft.back_after_seconds)
        return StateSpan(SpanState.DOWN, job.times.began_ns, ended_ns)

    def _show_trial(self, trial: FailurePreview, elapsed_ns: int) -> None:
        if self._trial_account is None or self._trial_account[0] is not trial:
            account = merged_outages(trial.outages) or _without_outage(trial.asked_ns)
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

    def _side_headings(self) -> dict[NodeId, str]:
        """Return the side of each node, for as long as a partition lasts."""
        headings: dict[NodeId, str] = {}
        if self._job.draft.sides and self._job.repairs():
            for letter, nodes in zip(SIDE_LETTERS, self._job.draft.sides, strict=False):
                headings.update(dict.fromkeys(nodes, tr("Side {side}", side=letter)))
        return headings

    def _outlook(self, draft: FailureDraft, trial: FailurePreview | None) -> Outlook:
        marks = self._node_marks(draft, trial)
        if trial is None or draft.mode is modes.RANDOM:
            return Outlook(nodes=marks)
        interrupted = [vm.vm for outage in trial.outages for vm in outage.vms if vm.vm is not None]
        troubles = dict.fromkeys(interrupted, (tr("Interrupted"), Rating.WARNING))
        troubles.update(_network_troubles(trial.network_losses, trial.harm))
        troubles.update(dict.fromkeys(trial.offline, (tr("Offline"), Rating.BAD)))
        return Outlook(arrivals=trial.targets, restarting=frozenset(interrupted), nodes=marks, troubles=troubles)

    def _node_marks(self, draft: FailureDraft, trial: FailurePreview | None) -> dict[NodeId, NodeMark]:
        marks: dict[NodeId, NodeMark] = {}
        lost_nodes: Sequence[NodeId] = ()
        if trial is not None:
            lost_nodes = trial.lost_nodes
            state = tr("Leaves") if trial.has_quorum else tr("No quorum")
            marks.update(dict.fromkeys(trial.overloaded_nodes, _overloaded_mark()))
            marks.update(dict.fromkeys(lost_nodes, NodeMark(state, Rating.BAD, "alert-triangle")))
        if draft.mode in _MARKS and not draft.obstacle:
            state, tone, icon = _MARKS[draft.mode]
            for node in modes.nodes_of(self._view.cluster, draft.subject):
                if tone is Rating.BAD or node not in lost_nodes:
                    marks[node] = NodeMark(tr(state), tone, icon)
        nodes_by_id = self._view.cluster.nodes
        for letter, nodes in zip(SIDE_LETTERS, draft.sides, strict=False):
            for node in nodes:
                if node in nodes_by_id and not nodes_by_id[node].is_up:
                    marks[node] = NodeMark(tr("Side {side}, down", side=letter), Rating.BAD, "server-off")
                elif node in lost_nodes:
                    marks[node] = NodeMark(tr("Side {side}, stops", side=letter), Rating.BAD, "arrows-split-2")
                else:
                    marks[node] = NodeMark(tr("Side {side}", side=letter), Ink.ACCENT, "arrows-split-2")
        return marks


def _network_troubles(losses: Sequence[VmOutage], harm: Harm) -> dict[VmId, tuple[str, Rating]]:
    if not losses:
        return {}
    ratings = {entry.vm: entry.rating for entry in harm.vms}
    state = tr("No network")
    return {loss.vm: (state, ratings.get(loss.vm, Rating.BAD)) for loss in losses if loss.vm is not None}


def _overloaded_mark() -> NodeMark:
    return NodeMark(tr("Overloaded"), Rating.WARNING, "alert-triangle")


def _without_outage(began_ns: int) -> IncidentAccount:
    """Return an account for a failure that the lab doesn't count as an outage, so that the chart isn't blank."""
    return IncidentAccount(key="no outage", kind=IncidentKind.OUTAGE, began_ns=began_ns, ended_ns=None)
