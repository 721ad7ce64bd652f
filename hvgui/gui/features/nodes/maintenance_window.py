"""The Plan maintenance window: choices at the left, the forecast of the night at the right, and what to do with it."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import Future
from contextlib import suppress
from functools import partial
from itertools import pairwise
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec.structs import asdict, replace
from PySide6.QtCore import QSize, Qt, QTimer
from PySide6.QtGui import QKeyEvent, QPalette
from PySide6.QtWidgets import QFrame, QProgressBar, QPushButton, QWidget

from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.results.brief import RESTS_ON, Detail, sentences_of
from hvgui.cluster.results.maintenance_plan import (
    MaintenanceChoices,
    MaintenanceForecast,
    WayOut,
    format_minutes,
)
from hvgui.cluster.results.night_comparison import NightComparison
from hvgui.cluster.rules.calibration import accuracy_line
from hvgui.cluster.rules.patch_times import MIN_RESTART_SECONDS
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.export.plan import safe_file_name
from hvgui.exchange.files.atomic_write import write_text_atomically
from hvgui.exchange.reports.maintenance_report import maintenance_report
from hvgui.exchange.runbook.transcript import RealNight, TranscriptError, read_night
from hvgui.gui.features.nodes.maintenance_chart import MaintenanceChart
from hvgui.gui.features.nodes.maintenance_dialogs import PlanRehearsal, TranscriptDialog, playing_speed
from hvgui.gui.features.nodes.maintenance_findings import finding_lines, shortcut_lines
from hvgui.gui.features.nodes.maintenance_fixes import FixesInPlan, LabFix
from hvgui.gui.features.nodes.maintenance_form import MaintenanceForm, remember_choices, remembered_choices
from hvgui.gui.model.bridge import WantedRehearsal, why_refused
from hvgui.gui.model.labels.validation import view_report
from hvgui.gui.model.undo import reason_of
from hvgui.gui.style.application_style import fit_on_screen
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.settings import remember, remembered_bytes
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.answer_view import DetailLinks
from hvgui.gui.widgets.controls import ElidedLabel, hbox, link_button, spring, vbox, with_name
from hvgui.gui.widgets.dialogs import BottomRow, PageDialog, SecondaryWindow
from hvgui.gui.widgets.file_dialogs import ask_files, ask_new_file, last_folder, save_at
from hvgui.gui.widgets.finding_list import FindingList
from hvgui.gui.widgets.forms.form_page import scrolled
from hvgui.gui.widgets.guess_line import GuessLine
from hvgui.gui.widgets.message_banner import MessageBanner
from hvgui.gui.widgets.runbook_dialog import RunbookPage
from hvgui.gui.widgets.worker_thread import BackgroundWork, error_sentence
from hvgui.lab.batch.runbook import runbook_of_plan
from hvgui.lab.health.lab_caveat import lab_caveat
from hvgui.lab.maintenance.choices import plan_title, requests_of
from hvgui.lab.maintenance.last_night import without_night
from hvgui.lab.messages.errors import LabError

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.maintenance.background import PlanInProgress
    from hvgui.lab.messages.frames import Receipt

_GEOMETRY = "maintenance/geometry"
_SIZE, _MIN_SIZE = QSize(1180, 780), QSize(860, 480)
_FORM_WIDTH, _MARGIN = 304, 20
_REST_MS, _POLL_MS = 450, 50
"""The pause after a change before planning starts, and the interval for looking at its progress."""
_PER_MILLE = 1000
_POLLS_BEFORE_GROWING = 20
"""A first run that takes longer than this is drawn node by node. A quick one would only flicker."""
_MAX_NODES_ABOVE_FINDINGS = 8
"""A taller chart pushes the findings out of sight."""


class MaintenanceWindow(SecondaryWindow):
    """Not modal. It closes with its lab, and when a rehearsal begins. Call `build` first.

    A forecast stays valid while time passes, because it has simulated that time too. A request, another moment of the
    lab, or the clock passing the start of the window makes it out of date.
    """

    remembers_size = True

    def __init__(self, context: CommandContext, bridge: Bridge) -> None:
        super().__init__(context.parent, "plan maintenance", can_maximize=True)
        self._context, self._bridge = context, bridge
        self.forecast: MaintenanceForecast | None = None
        """The forecast that is shown. It may be out of date."""
        self._planning: PlanInProgress | None = None
        """The work for the present choices and the present lab, also after it has ended."""
        self._is_current = self._has_ended = self._is_built = False
        self._polls = 0
        self._unfinished: MaintenanceForecast | None = None
        """What the chart shows of a first run that hasn't ended."""
        self._obstacle = ""
        """Why there is no forecast, and none is coming."""
        self._last_request: object = None
        self._has_other_lab = False
        """Whether the lab has changed since the form was filled."""
        self._selected: tuple[NodeId, ...] = ()
        self._ways_taken: list[tuple[str, dict[str, object]]] = []
        """The label of each way out that was taken, and the values that it replaced."""
        self._choices: MaintenanceChoices | None = None
        self._going: tuple[int, Future[Receipt]] | None = None
        """While the lab runs to the start of a rehearsal: where it set out, and the answer."""
        self._real_night: RealNight | None = None
        self._report: Path | None = None
        self._for_report: tuple[str, Future[NightComparison]] | None = None
        """The file of a report that waits for the last patch night, and that night."""
        self._closes_with: int | None = None
        self._rest, self._poll = QTimer(self), QTimer(self)
        self.fixes = FixesInPlan(bridge, self)
        self._reading = BackgroundWork(self, "read transcript")
        bridge.destroyed.connect(self._lab_closed)

    # Layout

    def build(self, nodes: tuple[NodeId, ...]) -> Iterator[None]:
        """Create the contents in steps, and start planning for these nodes, or else for the usual ones."""
        cluster = self._bridge.cluster
        self.setWindowTitle(tr("Plan maintenance: {cluster}", cluster=cluster.name))
        self.form = MaintenanceForm(cluster, partial(getattr, self._bridge, "time_ns"))
        self.form.setParent(self)
        yield from self.form.build()
        self.form.show_cluster(self._bridge.cluster)
        yield
        choices, self._selected = remembered_choices(self._bridge.cluster), nodes
        self.form.show_choices(replace(choices, nodes=nodes) if nodes else choices)
        yield
        left = scrolled(self.form)
        left.setFixedWidth(max(_FORM_WIDTH, left.minimumWidth()))
        yield
        right = self._results()
        yield
        self._make_buttons()
        self.setLayout(vbox((hbox(left, (right, 1), spacing=0), 1), self.buttons, margins=0, spacing=0))
        yield
        for part in (left, right, self.buttons):
            part.ensurePolished()
            yield
        self._connect()
        self.setMinimumSize(_MIN_SIZE)
        self.resize(_SIZE)
        self.restoreGeometry(remembered_bytes(_GEOMETRY))
        fit_on_screen(self)
        self._is_built = True
        self._last_request = self._lab_requests()
        self.plan()
        self.form.mode.control.setFocus()
        yield

    def _results(self) -> QWidget:
        right = QFrame(self)
        right.setProperty("role", "aside")
        self.verdict = MessageBanner(right, "object band", "plan verdict")
        # Two lines, so that nothing moves when the range is added.
        self.verdict.setMinimumHeight(2 * self.fontMetrics().lineSpacing() + 18)
        self.activity = with_name(ElidedLabel(right), "plan activity")
        self.bar = with_name(QProgressBar(right), "progress", tr("Progress"))
        self.bar.setRange(0, _PER_MILLE)
        self.bar.setTextVisible(False)
        self.bar.setFixedSize(140, 8)
        self.stop = link_button(tr("Cancel"), "cancel planning", self._stop)
        self.again = link_button(tr("Plan &again"), "plan again", self.plan)
        self.back = link_button("", "take back", self._take_back)
        status = QWidget(right)
        status.setFixedHeight(self.fontMetrics().height() + 12)
        self.to_findings = link_button(tr("What to know ↓"), "to findings", lambda: self._scroll_to(self.findings))
        self.to_shortcuts = link_button("", "to shortcuts", lambda: self._scroll_to(self.shortcuts))
        links = (self.to_findings, self.to_shortcuts, self.back)
        status.setLayout(hbox(*links, (self.activity, 1), self.bar, self.stop, self.again, margins=0, spacing=12))
        self.activity.setAlignment(Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter)
        self.chart = MaintenanceChart()
        self.findings = FindingList(tr("What to know"), "findings")
        self.shortcuts = FindingList(tr("Make it shorter"), "shortcuts")
        self.accuracy = link_button("", "accuracy", self._open_past_migrations)
        self.accuracy.hide()
        self.details = DetailLinks()
        self.details.row.insertWidget(0, self.findings.more)
        sheet = QWidget()
        sheet.setBackgroundRole(QPalette.ColorRole.Base)
        sheet.setLayout(
            vbox(
                self.chart,
                vbox(self.findings, self.details, spacing=4),
                self.shortcuts,
                hbox(self.accuracy, spring()),
                spring(),
                margins=(20, 0, 0, 12),
                spacing=14,
            )
        )
        self._sheet = sheet
        self._area = scrolled(sheet)
        self._area.setMinimumWidth(0)
        self._area.verticalScrollBar().rangeChanged.connect(self._keep_width)
        self._area.viewport().setBackgroundRole(QPalette.ColorRole.Base)
        self.guess = GuessLine(self._context, right)
        head = vbox(self.verdict, self.guess, status, margins=(20, 16, 20, 0), spacing=2)
        right.setLayout(vbox(head, (self._area, 1), margins=(1, 0, 0, 0), spacing=0))
        self._keep_width()
        for part in (self.findings, self.details, self.shortcuts):
            part.hide()
        return right

    def _keep_width(self) -> None:
        """Take the room for the scroll bar from the margin, so that nothing moves when it appears."""
        bar = self._area.verticalScrollBar()
        self._sheet.setContentsMargins(0, 0, _MARGIN - (bar.sizeHint().width() if bar.maximum() else 0), 0)

    def _scroll_to(self, part: FindingList) -> None:
        self._area.verticalScrollBar().setValue(part.y())
        if first := next((button for row in part.rows for button in row.buttons), None):
            first.setFocus()

    def _make_buttons(self) -> None:
        row = self.buttons = BottomRow(self, only_close=True)
        row.setProperty("role", "bottom row")
        row.cancel.setDefault(False)
        self.save_runbook = row.add(tr("Save run&book..."), "save runbook", self._save_runbook, left=True)
        self.save_report = row.add(tr("Save &report..."), "save report", self._ask_report, left=True)
        self.compare = row.add(tr("&Compare with transcript..."), "compare", self._ask_transcript, left=True)
        self.view = link_button(tr("View report"), "view report", self._view_report)
        row.put_left(self.view)
        self.view.setMinimumSize(0, 0)
        self.view.hide()
        self.rehearse = row.add(tr("Re&hearse"), "rehearse", self._rehearse)
        # It isn't the default button, because Enter in a field must not change the lab.
        self.rehearse.setProperty("role", "main")
        self.rehearse.setMinimumWidth(self.rehearse.sizeHint().width() + 12)

    def _connect(self) -> None:
        self._rest.setObjectName("plan after a change")
        self._rest.setSingleShot(True)
        self._rest.setInterval(_REST_MS)
        self._rest.timeout.connect(self.plan)
        self._poll.setObjectName("maintenance plan progress")
        self._poll.setInterval(_POLL_MS)
        self._poll.timeout.connect(self._look)
        self.form.changed.connect(self._plan_soon)
        self.form.last_night_asked.connect(self._open_last_night)
        self.fixes.found.connect(self._offer_fixes)
        self.fixes.refused.connect(partial(self._say, tone="bad"))
        for part in (self.findings, self.shortcuts):
            part.way_chosen.connect(self.take_way)
            part.rearranged.connect(self._set_tab_order)
        self._context.window.theme.changed.connect(self.form.redraw)
        self._reading.succeeded.connect(self._show_transcript)
        self._reading.raised.connect(self._refuse_transcript)
        self._bridge.timeline_changed.connect(self._take_timeline)
        self._bridge.world_replaced.connect(self._take_lab)
        self._bridge.frame_arrived.connect(self._take_time)

    def _set_tab_order(self) -> None:
        stops: list[QWidget] = [self.to_findings, self.to_shortcuts, self.back, self.stop, self.again, self.chart]
        for part in (self.findings, self.shortcuts):
            stops += [*(button for row in part.rows for button in row.buttons), part.more]
            stops += self.details.links if part is self.findings else ()
        stops += [self.save_runbook, self.save_report, self.compare, self.view, self.buttons.cancel, self.rehearse]
        for before, after in pairwise(stops):
            QWidget.setTabOrder(before, after)

    # Planning

    def select_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        """Plan for other nodes, when the command is used again."""
        if nodes and self._going is None and nodes != self.form.nodes.value:
            self.form.nodes.value = self._selected = nodes
            self.plan()

    def plan(self) -> None:
        """Plan with the choices in the form, unless they are invalid or the lab can't be planned for now."""
        self._outdate()
        cluster = self._bridge.cluster
        if self._has_other_lab:
            self._has_other_lab = False
            self.form.show_cluster(cluster)
        try:
            choices = self.form.read()
        except ValueError as error:
            self._obstacle = str(error)
        else:
            self._forget_ways(choices)
            self.form.title.setText(plan_title(cluster, choices))
            self._obstacle = reason_of(self._bridge.timeline)
            if not self._obstacle:
                self._planning = self._bridge.session.plan_maintenance(choices)
                self._poll.start()
        self._show_state()

    def _plan_soon(self) -> None:
        self._outdate()
        self._rest.start()
        self._show_state()

    def _outdate(self) -> None:
        """Stop all work. What is shown can't be saved or rehearsed anymore."""
        if self._planning is not None:
            self._planning.cancel()
        self._rest.stop()
        self._poll.stop()
        self._planning = self._real_night = None
        self._is_current = self._has_ended = False
        self._obstacle, self._polls = "", 0
        if self._unfinished is not None:
            self._unfinished = None
            self.chart.show_forecast(None)
        self._say("")

    def _look(self) -> None:
        planning = self._planning
        if self._going is not None or planning is None:
            self._show_state()
            return
        self._has_ended = planning.answer.done()
        forecast = planning.forecast
        if self._has_ended:
            self._poll.stop()
            error = LabError(tr("The lab was closed.")) if planning.answer.cancelled() else planning.answer.exception()
            if error is None:
                forecast = planning.answer.result()
            elif planning.is_called_off and forecast is None:
                self._obstacle = tr("Planning was canceled.")
            elif forecast is None:
                self._obstacle = str(error) if isinstance(error, LabError) else error_sentence(error)
            else:
                self._say(str(error) if isinstance(error, LabError) else error_sentence(error), "bad")
        if forecast is not None and (forecast is not self.forecast or self._has_ended):
            self._show_forecast(forecast)
        self._polls += 1
        if forecast is None and (planning.estimate is not None or self._polls >= _POLLS_BEFORE_GROWING):
            self._show_unfinished(planning.unfinished())
        self._show_state()

    def _show_unfinished(self, unfinished: MaintenanceForecast | None) -> None:
        """Replace the results of earlier choices by an estimate, or by the nodes that have been simulated so far."""
        if unfinished is not None and unfinished != self._unfinished:
            self.forecast, self._unfinished = None, unfinished
            self.chart.show_forecast(unfinished)
            for part in (self.findings, self.details, self.shortcuts):
                part.hide()

    def _show_forecast(self, forecast: MaintenanceForecast) -> None:
        is_new, self._is_current, self.forecast = not self._is_current, True, forecast
        self._unfinished = None
        self.chart.show_forecast(forecast)
        is_busy = not self._has_ended
        if is_new:
            self.fixes.look_for(forecast)
        self.details.show_details((Detail(RESTS_ON, sentences_of(forecast.basis)),) if forecast.basis else ())
        self.findings.show_lines(finding_lines(forecast, self.fixes.health, is_busy=is_busy), is_new=is_new)
        self.shortcuts.show_lines(shortcut_lines(forecast, is_busy=is_busy), is_new=is_new)
        for part in (self.findings, self.details, self.shortcuts):
            part.show()

    def _offer_fixes(self) -> None:
        if self._is_current and self.forecast is not None:
            self._show_forecast(self.forecast)

    def _stop(self) -> None:
        if self._going is not None:
            self._bridge.pause(tr("by Cancel"))
        elif self._planning is not None:
            self._planning.cancel()
        else:
            self._outdate()
            self._obstacle = tr("Planning was canceled.")
            self._show_state()

    # Ways out

    def take_way(self, way: WayOut | LabFix) -> None:
        """Plan with other choices, or fix the lab. Both can be taken back."""
        if isinstance(way, LabFix):
            self.fixes.make(way.fix)
            return
        before, after = asdict(self._choices or way.choices), asdict(way.choices)
        replaced = {name: value for name, value in before.items() if value != after[name]}
        self.form.show_choices(way.choices)
        self._choices = None
        is_failure = way.choices.has_failure and not replaced.keys().isdisjoint(("stays_down", "also_fails"))
        self._ways_taken.append((tr("Simulate the failure") if is_failure else way.label, replaced))
        self.plan()
        self.back.setFocus()

    def _take_back(self) -> None:
        if not self._ways_taken:
            self.fixes.undo()
        elif self._choices is not None:
            self.form.show_choices(replace(self._choices, **self._ways_taken.pop()[1]))
            self._choices = None
            self.plan()

    def _forget_ways(self, choices: MaintenanceChoices) -> None:
        """Don't offer to take back a way out after the user has changed one of its values."""
        before, self._choices = self._choices or choices, choices
        edited = {name for name, value in asdict(choices).items() if value != getattr(before, name)}
        self._ways_taken = [way for way in self._ways_taken if not edited & way[1].keys()]

    # Changes in the lab

    def _lab_requests(self) -> object:
        """Return something that differs after each request."""
        timeline = self._bridge.timeline
        return None if timeline is None else timeline.commands[-1:] or None

    def _take_timeline(self) -> None:
        if self._lab_requests() != self._last_request:
            self._take_lab()

    def _take_lab(self) -> None:
        # A request or an undo also ends the way to a rehearsal, and `_take_receipt` plans again then.
        self._last_request, self._has_other_lab = self._lab_requests(), True
        self.fixes.forget()
        if self._going is None:
            self._plan_soon()

    def _take_time(self) -> None:
        """Say so when the clock passes the start. Planning again each time could be endless at a high speed."""
        start_ns = None if self._choices is None else self._choices.start_ns
        if self._going is None and self._planning is not None and self._bridge.time_ns > (start_ns or 0):
            self._outdate()
            moment = self._bridge.cluster.calendar.date_and_time(start_ns or 0)
            self._obstacle = tr("The lab's clock has passed {moment}. Plan again for the next window.", moment=moment)
            self._show_state()

    # State

    @property
    def is_busy(self) -> bool:
        """Whether more of the forecast is coming."""
        return self._rest.isActive() or (self._planning is not None and not self._has_ended)

    def _show_state(self) -> None:
        forecast = self.forecast if self._is_current else None
        if forecast is not None:
            self.verdict.show_message(forecast.verdict, forecast.rating.value, forecast.basis)
        elif self._obstacle:
            self.verdict.show_message(self._obstacle, "warning")
        else:
            self.verdict.show_message(self._words_before_verdict(), "muted")
        if forecast is not None or self._obstacle:
            self.guess.show_range(forecast.night.move_range if forecast and forecast.depends_on_speed else None)
        self.chart.set_stale(forecast is None and (self._unfinished is None or bool(self._obstacle)))
        is_going = self._going is not None
        self.form.setEnabled(not is_going)
        for part in (self.findings, self.shortcuts):
            part.setEnabled(forecast is not None and not is_going)
            part.setToolTip("" if forecast is not None else tr("This belongs to an earlier plan."))
        self._show_progress(forecast)
        self._show_links(forecast if not is_going else None)
        self._enable_buttons(forecast)

    def _words_before_verdict(self) -> str:
        unfinished = self._unfinished
        if unfinished is None:
            return tr("Simulating the night on a copy of the lab...")
        if self._planning is None or self._planning.estimate is None:
            return tr("The chart is unfinished. The verdict follows when the whole night has been simulated.")
        return tr(
            "With the present loads, it would end at about {end}. Whether it works that night is still being checked.",
            end=unfinished.clock(unfinished.night.end_ns),
        )

    def _show_links(self, forecast: MaintenanceForecast | None) -> None:
        """Point to the lists that are usually out of sight."""
        words = tr("Make it shorter ↓")
        if forecast is not None and forecast.shortcuts:
            words = tr("Make it shorter by up to {span} ↓", span=format_minutes(forecast.shortcuts[0].saved_seconds))
        self.to_shortcuts.setText(words)
        self._set_visible(self.to_shortcuts, forecast is not None and forecast.night.is_completed)
        is_tall = forecast is not None and len(forecast.night.nodes) > _MAX_NODES_ABOVE_FINDINGS
        self._set_visible(self.to_findings, is_tall)
        self.accuracy.setText(accuracy_line(self._bridge.cluster, self._transport))
        self._set_visible(self.accuracy, forecast is not None and bool(self.accuracy.text()))

    @property
    def _transport(self) -> Transport | None:
        return None if self._choices is None else self._choices.transport

    def _open_past_migrations(self) -> None:
        self._context.window.show_past_migrations(self, self._transport)

    def _open_last_night(self) -> None:
        self._context.window.run_command("cluster.compare", "patch-night")

    def _show_progress(self, forecast: MaintenanceForecast | None) -> None:
        share, words = 0.0, ""
        if self._going is not None and forecast is not None:
            share = (self._bridge.time_ns - self._going[0]) / max(1, forecast.start_ns - self._going[0])
            words = tr("Running the lab to {moment}...", moment=forecast.calendar.date_and_time(forecast.start_ns))
        elif self.is_busy and self._planning is not None:
            activity, share = self._planning.activity()
            words = f"{activity}..."
        elif forecast is not None:
            words = forecast.not_known
        elif self.forecast is not None:
            words = tr("The results below are out of date.")
        self.activity.show_message(words)
        self.bar.setValue(round(_PER_MILLE * min(1.0, share)))
        is_working = self.is_busy or self._going is not None
        self.bar.setVisible(is_working)
        self._set_visible(self.stop, is_working)
        self._set_visible(self.again, not is_working and (forecast is None or not forecast.is_complete))
        taken = self._ways_taken[-1][0] if self._ways_taken else self.fixes.undoable
        if taken:
            label = self.fontMetrics().elidedText(taken, Qt.TextElideMode.ElideRight, 220)
            self.back.setText(tr("Take back: {way}", way=escape_mnemonic(label)))
        self._set_visible(self.back, bool(taken) and self._going is None)

    def _set_visible(self, button: QPushButton, is_visible: bool) -> None:
        """Don't let the focus pass from a button that disappears to one that Space would then press."""
        if button.hasFocus() and not is_visible:
            self.setFocus()
        button.setVisible(is_visible)

    def _enable_buttons(self, forecast: MaintenanceForecast | None) -> None:
        starting = tr("The rehearsal is starting.") if self._going is not None else ""
        no_plan = no_runbook = no_rehearsal = starting
        if forecast is None:
            no_plan = no_runbook = no_rehearsal = self._obstacle or tr("The plan is being calculated.")
        elif not starting:
            no_runbook, no_rehearsal = _no_runbook(forecast), self._no_rehearsal(forecast)
        no_comparing = starting or (tr("The transcript is being read.") if self._reading.is_busy else "")
        for button, reason, tip in (
            (self.save_runbook, no_runbook, tr("Saves this plan as a PowerShell script for the real cluster.")),
            (
                self.save_report,
                no_plan,
                tr("Saves this plan as one HTML file, to print or attach to a change request."),
            ),
            (self.compare, no_comparing, tr("Sets the real night against its forecast, from a runbook's transcript.")),
            (self.rehearse, no_rehearsal, tr("Runs the lab to the window, and plays the plan. Undo takes it back.")),
        ):
            button.setEnabled(not reason)
            button.setToolTip(reason or tip)

    def _no_rehearsal(self, forecast: MaintenanceForecast) -> str:
        if self._bridge.session.is_read_only and self._bridge.following is None:
            return tr("Can't rehearse because the lab is read-only. Save it under another name first.")
        night = forecast.night
        return night.stopped if night.end_ns == night.start_ns else ""

    def _say(self, sentence: str, tone: str = "muted") -> None:
        """Show the result of an action between the buttons."""
        self.buttons.reason.setText(sentence or self.fixes.reminder or tr("Only a fix or a rehearsal changes the lab."))
        set_tone(self.buttons.reason, "bad" if tone == "bad" else "muted")
        self.view.hide()

    def _current(self) -> tuple[MaintenanceForecast, PlanInProgress] | None:
        """Return the forecast and its work if they still apply, also after what the lab has just done."""
        self._bridge.tick()
        if not self._is_current or self.forecast is None or self._planning is None:
            return None
        return self.forecast, self._planning

    # Rehearsing

    def _rehearse(self) -> None:
        current = self._current()
        if current is None or current[1].cluster is None:
            return
        forecast, requests = current[0], requests_of(current[1].cluster, current[0].choices)
        if self._bridge.hand_to_lab(WantedRehearsal(requests, forecast.start_ns, speed=playing_speed(forecast))):
            return
        current[1].cancel()
        self._going = self._bridge.time_ns, self._bridge.session.rehearse(forecast.start_ns, requests)
        self._bridge.follow(self._going[1], self._take_receipt)
        self._poll.start()
        self._say("")
        self._show_state()
        self.stop.setFocus()

    def _take_receipt(self, answer: Future[Receipt]) -> None:
        self._going, refused = None, why_refused(answer)
        if not refused and self.forecast is not None:
            PlanRehearsal(self._context, self._bridge, self.forecast, answer.result()).play()
            self.accept()
            return
        if self._has_other_lab:
            self._plan_soon()
        self._take_time()
        self._show_state()
        self._say(refused[0], "bad")

    # Files

    def _save_runbook(self) -> None:
        current = self._current()
        if current is None:
            return
        forecast, planning = current
        if planning.state is None or planning.cluster is None:
            return
        bridge, requests = self._bridge, requests_of(planning.cluster, forecast.choices)
        read = partial(
            runbook_of_plan,
            planning.state,
            forecast.start_ns,
            requests,
            title=bridge.name,
            lab=bridge.session.path.name,
            end_ns=forecast.end_ns,
        )
        about = tr("Saves this plan as a script for the real cluster, with a printable list of its steps.")
        about = f"{about} {self.fixes.reminder}".rstrip()
        PageDialog(RunbookPage(bridge.session.path, forecast.cluster, read, about, last_folder()), self).open()

    def _ask_report(self) -> None:
        current = self._current()
        if current is not None and current[1].cluster is not None:
            name = safe_file_name(tr("Maintenance plan {cluster}", cluster=current[0].cluster))
            kinds = (tr("Web page (*.html)"),)
            ask_new_file(
                self, tr("Save report"), kinds, self.write_report, proposed=str(last_folder() / f"{name}.html")
            )

    def write_report(self, path: str) -> None:
        """Save the report of the present plan. It includes the last patch night, which is rehearsed first."""
        if (nothing := without_night(self._bridge.cluster)) is not None:
            self._write_report(path, nothing)
            return
        self._say(tr("Rehearsing the last patch night for the report..."))
        self._for_report = path, self._bridge.session.compare_last_night()
        self._bridge.follow(self._for_report[1], self._take_last_night)

    def _take_last_night(self, answer: Future[NightComparison]) -> None:
        if self._for_report is not None and answer is self._for_report[1]:
            path, self._for_report = self._for_report[0], None
            self._write_report(path, None if answer.cancelled() or answer.exception() else answer.result())
            if self._closes_with is not None:
                self.done(self._closes_with)

    def _write_report(self, path: str, last_night: NightComparison | None) -> None:
        current = self._current()
        if current is None or current[1].cluster is None:
            self._say(tr("The report wasn't saved because the plan has changed."), "bad")
            return
        cluster = current[1].cluster
        page = maintenance_report(
            current[0],
            cluster,
            lab_name=self._bridge.name,
            night=self._real_night,
            last_night=last_night,
            caveat=lab_caveat(cluster),
        )
        self._report = Path(path)
        save_at(path, partial(write_text_atomically, (page,)), self._take_saved)

    def _take_saved(self, sentence: str, tone: str) -> None:
        is_saved = tone != "bad" and self._report is not None
        self._say(tr("Saved as {file}.", file=self._report.name) if is_saved and self._report else sentence, tone)
        self.view.setVisible(is_saved)

    def _view_report(self) -> None:
        if self._report is not None and (wrong := view_report(self._report)):
            self._say(wrong, "bad")

    def _ask_transcript(self) -> None:
        kinds = (tr("Transcript of a runbook (*.txt)"),)
        ask_files(self, tr("Compare with transcript"), kinds, self.read_transcript)

    def read_transcript(self, paths: list[str]) -> None:
        """Read the transcripts of one night in the background, and show it against its forecast."""
        self._say("")
        self._reading.begin_work(lambda _: read_night(*map(Path, paths)))
        self._show_state()

    def _refuse_transcript(self, error: BaseException) -> None:
        self._show_state()
        self._say(str(error) if isinstance(error, TranscriptError) else error_sentence(error), "bad")

    def _show_transcript(self, night: RealNight) -> None:
        self._show_state()
        name = self._bridge.cluster.name
        is_ours = night.cluster.casefold() in ("", name.casefold())
        self._real_night = night if is_ours else None
        dialog = TranscriptDialog(night, "" if is_ours else name, self, is_upgrade=self.form.mode.value)
        dialog.times_chosen.connect(self._use_times)
        dialog.open()

    def _use_times(self, night: RealNight) -> None:
        if self._choices is not None:
            restart = None if night.restart_seconds is None else max(MIN_RESTART_SECONDS, night.restart_seconds)
            times = {"install_seconds": night.install_seconds, "restart_seconds": restart}
            known = {name: seconds for name, seconds in times.items() if seconds is not None}
            self.take_way(WayOut(tr("Use measured times"), replace(self._choices, **known)))

    # Qt functions

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Plan at once when Enter is pressed in a field."""
        if event.key() not in (Qt.Key.Key_Return, Qt.Key.Key_Enter):
            super().keyPressEvent(event)
        elif self._rest.isActive():
            self.plan()

    def _lab_closed(self) -> None:
        self._going = self._for_report = None
        self.reject()

    def done(self, result: int) -> None:
        """Stop all work, and remember the choices."""
        if self._for_report is not None:
            # The user has asked for a report, so the window stays until it's saved.
            self._closes_with = result
            return
        if self._is_built:
            self._is_built = False
            if self._going is not None:
                self._bridge.pause(tr("by Cancel"))
            with suppress(ValueError):
                self.form.read()
            self._outdate()
            self._reading.close()
            self._bridge.session.end_planning()
            remember_choices(self._bridge.cluster, self.form.for_next_time(self._selected))
            remember(_GEOMETRY, self.saveGeometry())
        super().done(result)


def open_window(context: CommandContext, nodes: tuple[NodeId, ...]) -> Iterator[None]:
    """Open the window in steps, or bring the open one to the front."""
    if context.bridge is None:
        return
    window = next((one for one in context.parent.findChildren(MaintenanceWindow) if one.isVisible()), None)
    if window is None:
        window = MaintenanceWindow(context, context.bridge)
        yield from window.build(nodes)
    else:
        window.select_nodes(nodes)
    window.show()
    window.raise_()
    window.activateWindow()


def _no_runbook(forecast: MaintenanceForecast) -> str:
    if forecast.choices.has_failure:
        return tr("Can't save a runbook while the plan simulates a failure. Remove it at the left first.")
    return "" if forecast.night.is_completed else tr("Can't save a runbook because this plan doesn't complete.")
