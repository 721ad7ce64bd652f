"""What follows a maintenance plan: its rehearsal, each node's result, the real night, and the functional level."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import TYPE_CHECKING

from msgspec.structs import replace
from PySide6.QtCore import QObject, QSize, Qt, Signal
from PySide6.QtGui import QFont, QFontMetrics, QPalette
from PySide6.QtWidgets import QApplication, QFrame, QTreeWidget, QTreeWidgetItem, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.settings import MaintenancePlan, NodeOutcome, NodeTurn, PlanState, PlanStep
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.results.brief import Brief, Remark, brief_of
from hvgui.cluster.results.maintenance_plan import (
    FindingKind,
    MaintenanceForecast,
    NightStep,
    NodeNight,
    Stage,
    format_minutes,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.exchange.runbook.transcript import NIGHT_COLUMNS, RealNight
from hvgui.gui.commands.command import CLUSTER_MENU, Command, CommandPlan
from hvgui.gui.features.nodes.maintenance_chart import MaintenanceChart
from hvgui.gui.model.labels.nodes import what_was_interrupted
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.application_style import fit_on_screen
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.controls import WrappedLabel, spring, vbox
from hvgui.gui.widgets.dialogs import BottomRow, SecondaryWindow
from hvgui.gui.widgets.forms.form_page import scrolled
from hvgui.gui.widgets.forms.lists import listing
from hvgui.gui.widgets.forms.request_page import RequestPage
from hvgui.gui.widgets.message_banner import MessageBanner
from hvgui.gui.widgets.question import confirmation
from hvgui.lab.maintenance.choices import node_nights
from hvgui.requests.core.problems import blockers, warning
from hvgui.requests.nodes.maintenance import CancelMaintenance, UpdateFunctionalLevel

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import Frame, Receipt

_PLAYING_SECONDS = 60.0
"""About how long a rehearsal takes to watch."""
_MAX_NAMES = 30
_STEPS = {
    PlanStep.WAITING: ("Waiting for repairs", "hourglass"),
    PlanStep.DRAINING: ("Draining", "stairs-down"),
    PlanStep.INSTALLING: ("Installing", "download"),
    PlanStep.RESTARTING: ("Restarting", "power"),
    PlanStep.REPAIRING: ("Repairing storage", "hourglass"),
    PlanStep.RETURNING: ("Moving VMs back", "undo"),
}
_OUTCOMES = {
    NodeOutcome.PENDING: ("Not done", "circle", "muted"),
    NodeOutcome.RUNNING: ("Waiting", "hourglass", "accent"),
    NodeOutcome.DONE: ("Done", "circle-check", "good"),
    NodeOutcome.FAILED: ("Failed", "circle-x", "bad"),
    NodeOutcome.NOT_BACK: ("Didn't come back", "circle-x", "bad"),
    NodeOutcome.CANCELLED: ("Interrupted", "alert-triangle", "warning"),
}
_AS_FORECAST = {
    FindingKind.VOLUME_OFFLINE: "Volumes went offline.",
    FindingKind.RULE: "A rule was broken.",
    FindingKind.OVERLOAD: "A node was low on memory or overloaded for a time.",
    FindingKind.LONG_BLACKOUT: "Clients noticed a blackout.",
}
_LEFT_IN = {
    PlanStep.WAITING: "{node} hasn't been drained, and stays as it is.",
    PlanStep.DRAINING: "{node} is draining. It's resumed without its updates, and its VMs don't move back.",
    PlanStep.INSTALLING: "{node} is installing. It's resumed half updated, without a restart, and can then get VMs.",
    PlanStep.RESTARTING: "{node} is restarting. It returns to service afterwards, and its VMs don't move back.",
    PlanStep.REPAIRING: "{node} has restarted. Its storage repair continues, and no more VMs move back to it.",
    PlanStep.RETURNING: "{node} has restarted. Some of its VMs may stay on other nodes.",
}
_REPAIR_COLUMN, _FORECAST_COLUMN = 2 + list(NightStep).index(NightStep.REPAIR), 3 + len(NightStep)
_MOVE_BACK_COLUMN = 2 + list(NightStep).index(NightStep.MOVE_BACK)


def playing_speed(forecast: MaintenanceForecast) -> float:
    """Return the speed at which a rehearsal of a night can be watched."""
    return max(1.0, float(f"{forecast.night.seconds / _PLAYING_SECONDS:.1g}"))


class PlanRehearsal(QObject):
    """Plays a plan that has just begun, and shows its result at the end. It keeps the forecast for that."""

    def __init__(self, context: CommandContext, bridge: Bridge, forecast: MaintenanceForecast, began: Receipt) -> None:
        super().__init__(bridge)
        self._context, self._bridge = context, bridge
        self.command = began.command
        """The number of its request in the lab's journal."""
        self.forecast = forecast
        self.drawn = replace(forecast, stages=tuple(Stage))
        """For the chart, which would otherwise promise what is no longer being calculated."""
        self.elsewhere: int | None = None
        """How many VMs weren't on the node of the forecast at the end. None: it hasn't ended."""
        self._speed = playing_speed(forecast)
        self._speed_before = bridge.pace.wanted_speed
        self._is_playing = False

    @staticmethod
    def of(bridge: Bridge) -> PlanRehearsal | None:
        """Return the rehearsal of the maintenance that the lab shows. None: that wasn't planned in this window."""
        plan, marks = bridge.cluster.maintenance, bridge.timeline.commands if bridge.timeline is not None else ()
        made = {mark.number for mark in marks if mark.on_line and not mark.undone}
        for one in reversed(bridge.findChildren(PlanRehearsal)):
            if one.command in made and one.forecast.start_ns == plan.began_ns and plan.state is not PlanState.NONE:
                return one
        return None

    def play(self) -> None:
        """Show the overview, and start the clock."""
        self._context.window.show_tab(Ref(Kind.CLUSTER), "overview")
        self._is_playing = True
        self._bridge.frame_arrived.connect(self._look)
        self._bridge.session.set_speed(self._speed)
        self._bridge.session.play()

    def _look(self, frame: Frame) -> None:
        bridge, plan = self._bridge, self._bridge.cluster.maintenance
        is_in_past = bridge.timeline is not None and bridge.timeline.looking_at_ns is not None
        is_ours = plan.state is not PlanState.NONE and plan.began_ns == self.forecast.start_ns
        # The receipt may be earlier than the frame that has the plan, so only another world means that it is gone.
        is_over = plan.state is not PlanState.RUNNING if is_ours else frame.opening is not None
        if not self._is_playing or is_in_past or not is_over:
            return
        self._is_playing = False
        if bridge.pace.wanted_speed == self._speed:
            bridge.session.set_speed(self._speed_before)
        if not is_ours:  # It was undone.
            return
        bridge.pause(tr("after the maintenance"))
        vms = bridge.cluster.vms
        self.elsewhere = sum(one.vm not in vms or vms[one.vm].owner != one.last_node for one in self.forecast.night.vms)
        if plan.state is not PlanState.CANCELLED and QApplication.activeModalWidget() is None:
            show_result(self._context)


def show_result(context: CommandContext) -> None:
    """Show the progress or the result of maintenance beside the window."""
    if context.bridge is not None:
        shown = (one for one in context.parent.findChildren(MaintenanceResult) if one.isVisible())
        dialog = next(shown, None) or MaintenanceResult(context, context.bridge)
        dialog.follow()
        dialog.show()
        dialog.raise_()
        dialog.activateWindow()


class MaintenanceResult(SecondaryWindow):
    """A modeless window with a row for each node. Closing it doesn't stop the maintenance."""

    def __init__(self, context: CommandContext, bridge: Bridge) -> None:
        super().__init__(context.parent, "maintenance result", can_maximize=True)
        self._context, self._bridge = context, bridge
        self._shown: object = None
        self.setWindowTitle(tr("Maintenance details: {cluster}", cluster=bridge.cluster.name))
        self.answer = AnswerView(self, "maintenance words")
        self.chart = MaintenanceChart()
        titles = (
            *(tr("Node"), tr("Status"), *(tr(step.title) for step in NightStep), tr("Total"), tr("Forecast")),
            *(tr("Moved"), tr("Stopped"), tr("Back")),
        )
        self.list = listing("maintenance nodes", tr("Nodes in maintenance"), titles, widths=None)
        tips = (
            "VMs that the drain moved",
            "VMs that were shut down or saved",
            "Moved VMs that were back at the end of its turn",
        )
        for column, tip in enumerate(tips, _FORECAST_COLUMN + 1):
            self.list.headerItem().setToolTip(column, tr(tip))
        self.list.header().setStretchLastSection(True)
        _align_headers(self.list)
        self._area = _on_base(self.chart)
        self.chart.laid_out.connect(self._fit_chart)
        buttons = BottomRow(self, only_close=True)
        buttons.setProperty("role", "bottom row")
        self.cancel = buttons.add(tr("Cancel maintenance..."), "cancel maintenance", self._cancel, left=True)
        page = QFrame(self)
        page.setAutoFillBackground(True)
        page.setBackgroundRole(QPalette.ColorRole.Base)
        parts = vbox(self.answer, self._area, self.list, margins=(20, 16, 20, 16), spacing=12)
        page.setLayout(parts)
        self.setLayout(vbox((page, 1), buttons, margins=0, spacing=0))
        if context.cluster_view is not None:
            context.cluster_view.refreshed.connect(self.follow)
        bridge.timeline_changed.connect(self.follow)
        context.window.theme.changed.connect(self._redraw)
        bridge.destroyed.connect(self.reject)
        self.follow()
        table = _row_height(self.list) * (self.list.topLevelItemCount() + 2)
        chart = 0 if self._area.isHidden() else self.chart.height()
        parts.setStretchFactor(self._area, chart)
        parts.setStretchFactor(self.list, table)
        self.resize(max(980, self.list.header().length() + 64), min(760, 240 + table + chart))
        fit_on_screen(self)

    def follow(self) -> None:
        """Show the lab's present or last maintenance."""
        bridge, cluster = self._bridge, self._bridge.cluster
        plan, rehearsal = cluster.maintenance, PlanRehearsal.of(bridge)
        hindered = self._context.past_reason or next(map(str, blockers(CancelMaintenance().check(cluster))), "")
        self.cancel.setEnabled(not hindered)
        self.cancel.setToolTip(hindered or tr("Resumes the current node as it is, and ends the plan."))
        now_ns = bridge.time_ns if plan.state is PlanState.RUNNING else None
        shown = (plan, now_ns, rehearsal, rehearsal and rehearsal.elsewhere)
        if shown == self._shown:
            return
        self._shown = shown
        self.answer.show_brief(maintenance_brief(cluster, bridge.time_ns, rehearsal, self._moves()))
        nights, forecast = node_nights(cluster, bridge.time_ns), rehearsal.drawn if rehearsal else None
        self._area.setVisible(forecast is not None)
        self.chart.show_forecast(forecast, nights)
        self.chart.show_now(now_ns)
        self.list.setColumnHidden(_FORECAST_COLUMN, forecast is None)
        self.list.setColumnHidden(_REPAIR_COLUMN, not cluster.pool.exists)
        for column in (_MOVE_BACK_COLUMN, self.list.columnCount() - 1):
            self.list.setColumnHidden(column, not plan.failback)
        self._show_rows(cluster, nights, forecast)

    def _moves(self) -> list[Task]:
        """Return its migrations, as far as the window has seen them."""
        view = self._context.cluster_view
        seen = None if view is None else view.incidents.log.maintenance
        return [] if seen is None else list(seen.moves.values())

    def _show_rows(self, cluster: Cluster, nights: tuple[NodeNight, ...], forecast: MaintenanceForecast | None) -> None:
        turns = turns_of(cluster.maintenance)
        actual = {one.node: one for one in nights}
        expected = {one.node: one for one in forecast.night.nodes} if forecast is not None else {}
        while self.list.topLevelItemCount() > len(turns):
            self.list.takeTopLevelItem(self.list.topLevelItemCount() - 1)
        grown: set[int] = set()
        for row, turn in enumerate(turns):
            item = self.list.topLevelItem(row) or _new_row(self.list)
            status, drawing, tint = node_status(cluster.maintenance, turn)
            item.setIcon(0, icon(drawing, tint))
            cells = [
                *((node_name(cluster, turn.node), ""), (status, turn.message)),
                *_times(actual.get(turn.node), expected.get(turn.node)),
                *(_vms(cluster, vms, turn) for vms in (turn.moved, turn.stopped, turn.returned)),
            ]
            for column, (text, tip) in enumerate(cells):
                if len(text) > len(item.text(column)):
                    grown.add(column)
                item.setText(column, text)
                item.setToolTip(column, tip)
        # Columns only grow, so that the table stays calm while it fills.
        for column in grown:
            least = self.list.columnWidth(column) if self.isVisible() else 0
            self.list.setColumnWidth(column, max(least, _fitting_width(self.list, column)))

    def _fit_chart(self) -> None:
        """Give the table the room that the chart doesn't need."""
        self._area.setMaximumHeight(self.chart.height())

    def _redraw(self) -> None:
        self._shown = None
        self.follow()

    def _cancel(self) -> None:
        ask_cancel(self._context, self)


def ask_cancel(context: CommandContext, parent: QWidget | None = None) -> None:
    """Ask before canceling a maintenance. The clock waits, so that the question stays true."""
    if context.bridge is None:
        return
    session, was_playing = context.bridge.session, context.bridge.pace.playing
    context.bridge.pause(tr("until you answer"))
    warnings = tuple(warning("half-done", sentence) for sentence in left_by_cancel(context.cluster))
    command = Command("cluster.maintenance-cancel", "Cancel maintenance", CLUSTER_MENU)
    dialog = confirmation(command, CommandPlan(((CancelMaintenance(), warnings),)), context, parent or context.parent)
    dialog.buttons.cancel.setText(tr("Continue maintenance"))
    if was_playing:
        dialog.finished.connect(lambda _result: session.play())
    dialog.open()


def left_by_cancel(cluster: Cluster) -> tuple[str, ...]:
    """Return sentences on the state in which canceling now would leave the nodes."""
    plan = cluster.maintenance
    words = _LEFT_IN[plan.step]
    if plan.release and plan.step is PlanStep.INSTALLING:
        words = "{node} is being reinstalled. It rejoins the cluster when that is done, without its VMs."
    waiting = [node_name(cluster, node) for node in plan.nodes if node not in plan.batch]
    rest = (tr("{names} won't be updated.", names=list_names(waiting)),) if waiting else ()
    return (*(tr(words, node=node_name(cluster, node)) for node in plan.batch), *rest)


def _on_base(chart: QWidget) -> QWidget:
    sheet = QWidget()
    sheet.setBackgroundRole(QPalette.ColorRole.Base)
    sheet.setLayout(vbox(chart, spring(), margins=0, spacing=0))
    area = scrolled(sheet)
    area.viewport().setBackgroundRole(QPalette.ColorRole.Base)
    return area


def _align_headers(table: QTreeWidget) -> None:
    """Let the titles begin where the texts of their cells do."""
    table.header().setStyleSheet("QHeaderView::section { padding-left: 3px; }")


def _fitting_width(table: QTreeWidget, column: int) -> int:
    bold = QFont(table.font())
    bold.setWeight(QFont.Weight.DemiBold)
    title = QFontMetrics(bold).horizontalAdvance(table.headerItem().text(column))
    return max(table.sizeHintForColumn(column), title) + 20


def _new_row(table: QTreeWidget, texts: Sequence[str] = ()) -> QTreeWidgetItem:
    item = QTreeWidgetItem(table, list(texts))
    item.setData(1, Qt.ItemDataRole.SizeHintRole, QSize(0, _row_height(table)))
    return item


def _row_height(table: QTreeWidget) -> int:
    return table.fontMetrics().height() + 10


def turns_of(plan: MaintenancePlan) -> tuple[NodeTurn, ...]:
    """Return a turn for each node. Labs of earlier versions only know which nodes are done."""
    done = (NodeTurn(node, outcome=NodeOutcome.DONE) for node in plan.done)
    return plan.turns or (*done, *map(NodeTurn, plan.nodes))


def node_status(plan: MaintenancePlan, turn: NodeTurn) -> tuple[str, str, str]:
    """Return how far a node is, with the name and the tint of its icon."""
    step = turn.step if plan.turns else plan.step if turn.node == plan.present else None
    if step is not None:
        # An upgrade without a time of its own for the installation spends it in the restart.
        installs = bool(plan.release) and not plan.install_seconds and step is PlanStep.RESTARTING
        words, drawing = _STEPS[PlanStep.INSTALLING if installs else step]
        return tr(words), drawing, "accent"
    if turn.outcome is NodeOutcome.PENDING and plan.state is PlanState.RUNNING:
        return tr("Pending"), "clock", "muted"
    words, drawing, tint = _OUTCOMES[turn.outcome]
    return tr(words), drawing, tint


def _times(actual: NodeNight | None, expected: NodeNight | None) -> list[tuple[str, str]]:
    """Return the cells for the steps, the total and the forecast, each with its tooltip."""
    cells = []
    for step in NightStep:
        seconds, forecast_seconds = (0.0 if one is None else one.seconds_of(step) for one in (actual, expected))
        tip = tr("Forecast: {span}", span=format_seconds(forecast_seconds)) if forecast_seconds else ""
        cells.append((format_minutes(seconds) if seconds else "", tip))
    totals = (0.0 if one is None else one.seconds for one in (actual, expected))
    return [*cells, *((format_minutes(one), format_seconds(one)) if one else ("", "") for one in totals)]


def _vms(cluster: Cluster, vms: tuple[VmId, ...], turn: NodeTurn) -> tuple[str, str]:
    names = [cluster.vms[vm].name for vm in vms if vm in cluster.vms]
    return f"{len(vms):,}" if turn.steps else "", list_names(names, _MAX_NAMES) if names else ""


def maintenance_brief(cluster: Cluster, now_ns: int, rehearsal: PlanRehearsal | None, moves: Sequence[Task]) -> Brief:
    """Return how far maintenance is or how it has ended, against its forecast if there is one."""
    plan = cluster.maintenance
    if plan.state is PlanState.NONE:
        return Brief(tr("No maintenance has been started yet."))
    end_ns = now_ns if plan.state is PlanState.RUNNING else plan.ended_ns or plan.step_since_ns
    values = {
        "span": format_seconds(math.ceil(round(in_seconds(end_ns - plan.began_ns), 3))),  # rounded as in the band
        "end": cluster.calendar.night_time(end_ns, plan.began_ns),
        "done": len(plan.done),
        "all": len(plan.done) + len(plan.nodes),
    }
    words, tone = {
        PlanState.RUNNING: ("In progress for {span}. {done} of {all} nodes are done.", "accent"),
        PlanState.COMPLETED: ("Done at {end}, after {span}.", "good"),
        PlanState.CANCELLED: ("Canceled at {end}, after {span}. {done} of {all} nodes are done.", "warning"),
        PlanState.FAILED: ("Stopped at {end}, after {span}. {done} of {all} nodes are done.", "bad"),
    }[plan.state]
    sentences = [tr(words, **values)]
    stop = [Remark(Rating.BAD, plan.message)] if plan.state is PlanState.FAILED else []
    troubles = list(what_was_interrupted(cluster, moves))
    if rehearsal is not None:
        sentences += _against_forecast(plan, end_ns, rehearsal)
        if end_ns > rehearsal.forecast.end_ns:
            troubles.insert(
                0, tr("The window ended at {end}.", end=rehearsal.forecast.clock(rehearsal.forecast.end_ns))
            )
        # A night that ends in the same nanosecond as its forecast has gone the same way.
        if plan.state is PlanState.COMPLETED and end_ns == rehearsal.forecast.night.end_ns:
            kinds = {one.kind for one in rehearsal.forecast.findings if one.rating.is_trouble}
            troubles += (tr(words) for kind, words in _AS_FORECAST.items() if kind in kinds)
    remarks = [*stop, *(Remark(Rating.WARNING, text) for text in troubles)]
    if not remarks:
        return Brief(" ".join(sentences), Rating(tone))
    # That it went as forecast would be all that is read, so the worst part takes its place.
    as_forecast = [Remark(Rating.IN_PROGRESS, " ".join(sentences[1:]))] if sentences[1:] else []
    rating = max(Rating(tone), remarks[0].rating, key=lambda found: found.rank)
    return brief_of(f"{sentences[0]} {remarks[0].text}", rating, (*remarks[1:], *as_forecast))


def _against_forecast(plan: MaintenancePlan, end_ns: int, rehearsal: PlanRehearsal) -> list[str]:
    forecast, has_ended = rehearsal.forecast, plan.state in (PlanState.COMPLETED, PlanState.FAILED)
    sentences = [tr("The forecast ends at {end}.", end=forecast.clock(forecast.night.end_ns))]
    if has_ended and end_ns == forecast.night.end_ns:
        sentences = [tr("It took as long as its forecast.")]
    if has_ended and rehearsal.elsewhere is not None:
        one, many = "{count} VM ended on another node than planned.", "{count} VMs ended on other nodes than planned."
        count = rehearsal.elsewhere
        sentences.append(counted(count, one, many) if count else tr("Every VM ended where the plan said."))
    return sentences


class TranscriptDialog(SecondaryWindow):
    """Shows the real night against its forecast, and offers its times for the next plan."""

    times_chosen = Signal(object)
    """Emitted with the night."""

    def __init__(self, night: RealNight, other_cluster: str, parent: QWidget, *, is_upgrade: bool) -> None:
        """`other_cluster`: the name of the lab's cluster if the transcript isn't from it. `is_upgrade`: of the plan."""
        super().__init__(parent, "transcript")
        self._night = night
        self.setWindowTitle(tr("Forecast and reality: {began}", began=night.began))
        self.verdict = MessageBanner(self, "object band", "transcript summary")
        words = tr("This transcript is from {one}, not from {other}.", one=night.cluster, other=other_cluster)
        tone = "accent" if night.is_complete and not other_cluster else "warning"
        self.verdict.show_message(f"{words} {night.summary}" if other_cluster else night.summary, tone)
        self.list = listing("transcript steps", tr("Steps"), [tr(one) for one in NIGHT_COLUMNS], self, widths=None)
        _align_headers(self.list)
        for row in night.rows():
            _new_row(self.list, row)
        for column in range(len(NIGHT_COLUMNS)):
            self.list.setColumnWidth(column, max(110, _fitting_width(self.list, column)))
        notes = WrappedLabel(" ".join(night.notes), self, role="muted", name="transcript notes")
        notes.setTextInteractionFlags(Qt.TextInteractionFlag.TextSelectableByMouse)
        self.buttons = BottomRow(self)
        self.buttons.cancel.setText(tr("Close"))
        self.buttons.main.clicked.connect(self._use)
        times = (("Install: {span}.", night.install_seconds), ("Restart: {span}.", night.restart_seconds))
        known = [tr(words, span=format_seconds(seconds)) for words, seconds in times if seconds is not None]
        reason = "" if known else tr("This transcript has no installation or restart times.")
        if known and night.is_upgrade != is_upgrade:
            reason = tr("These times are from another kind of maintenance than the plan.")
        self.buttons.set_main_button(tr("&Use measured times"), reason)
        if not reason:
            self.buttons.hint(" ".join(known))
        page = vbox(self.verdict, (self.list, 1), notes, margins=(20, 16, 20, 4), spacing=12)
        self.setLayout(vbox((page, 1), self.buttons, margins=0, spacing=0))
        self.resize(720, min(640, 230 + _row_height(self.list) * self.list.topLevelItemCount()))
        fit_on_screen(self)

    def _use(self) -> None:
        self.accept()
        self.times_chosen.emit(self._night)


def update_level(context: CommandContext) -> RequestPage:
    """Return the page that updates the functional level. It warns that a real cluster can't undo this."""
    return RequestPage(
        context,
        tr("Update cluster functional level"),
        (),
        lambda: (UpdateFunctionalLevel(),),
        name="functional level",
        verb=tr("&Update"),
        about=tr("The cluster can then use all features of the new release."),
        shows_commands=True,
    )
