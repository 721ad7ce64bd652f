"""The dialog of a patch night. It shows what the session has found, and only leads to the confirmation of a step."""

from collections.abc import Callable
from concurrent.futures import Future
from dataclasses import replace
from functools import partial
from pathlib import Path

from PySide6.QtCore import QSize, Qt
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Tone
from hvgui.cluster.results.watched_night import Turn, WatchedNight
from hvgui.cluster.results.watched_night_times import late_after_seconds
from hvgui.exchange.export.plan import safe_file_name
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.reports.watched_night_chart import NS_PER_MS, watched_night_chart
from hvgui.exchange.reports.watched_night_report import watched_night_report
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.nodes.maintenance.chart import MaintenanceChart
from hvgui.gui.features.nodes.patch_night.answer import night_answer
from hvgui.gui.features.nodes.patch_night.page import NightPage
from hvgui.gui.model.labels.following import paused_nodes_text
from hvgui.gui.model.labels.validation import view_report
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import link_button, spring, vbox
from hvgui.gui.widgets.copy_powershell import CopyPowerShellButton
from hvgui.gui.widgets.dialogs import BottomRow
from hvgui.gui.widgets.file_dialogs import ask_new_file, last_folder, save_at, writing_text
from hvgui.gui.widgets.graph_dialog import GraphDialog, PictureArea
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.real_cluster.following.night.look import NightLook
from hvgui.real_cluster.following.night.watch import NightWatch
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.practice.practice import PracticeSource
from hvgui.real_cluster.steps.night.night_guidance import Guidance, OfferedStep, guidance_of
from hvgui.real_cluster.steps.senders import signed_in_user
from hvgui.requests.core.request_in_lab import requests_in_lab
from hvgui.requests.nodes.pause_and_drain import DrainNode

_SIZE = QSize(1100, 600)
_FORM_WIDTH = 330


def night_dialog(context: CommandContext) -> NightDialog | None:
    """Return the dialog of the present or last night: the one that is open, or else a new one."""
    session = context.required_bridge.session
    if not isinstance(session, FollowedSession) or session.following.night is None:
        return None
    opened = (dialog for dialog in context.parent.findChildren(NightDialog) if dialog.isVisible())
    return next(opened, None) or NightDialog(context, session, session.following.night)


class NightDialog(GraphDialog):
    """Closing it changes nothing: the session goes on watching."""

    page: NightPage

    def __init__(self, context: CommandContext, session: FollowedSession, night: WatchedNight) -> None:
        self._bridge = context.required_bridge
        self._session = session
        self._night = night
        self._look: NightLook | None = None
        self.guidance: Guidance | None = None
        """None: the night is over, or only its recording is shown."""
        self._message = ""
        self._played: Turn | None = None
        """The turn whose restart was played, as it was then. It changes when the node goes down."""
        self._report: Path | None = None
        self.chart = MaintenanceChart(tr("Patch night"))
        holder = QWidget()
        holder.setLayout(vbox(self.chart, spring(), margins=(0, 8, 0, 0)))
        area = PictureArea(holder)
        area.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        play = self._play_restart if isinstance(session.source, PracticeSource) else None
        page = NightPage(self._bridge.name, self._waive_restart, self._ask_for_starts, play)
        super().__init__(context.parent, page, area, _FORM_WIDTH)
        self._add_buttons()
        self.lay_out(self.buttons)
        self._bridge.frame_arrived.connect(self.redraw_soon)
        self._bridge.steps_changed.connect(self.redraw_soon)
        self._bridge.destroyed.connect(self.close_at_once)

    def _add_buttons(self) -> None:
        self.buttons = buttons = BottomRow(self)
        buttons.cancel.setText(tr("Close"))
        buttons.main.clicked.connect(self._ask_for_step)
        self.save_button = buttons.add(tr("Save &report..."), "save report", self._ask_for_report, left=True)
        self.view_button = link_button(tr("View report"), "view report", self._view_report)
        buttons.put_left(self.view_button)
        self.end_after_button = buttons.add("", "end after", self._end_after, left=True)
        self.end_button = buttons.add(tr("End n&ow..."), "end now", self._ask_to_end, left=True)
        self.copy_button = CopyPowerShellButton(self)
        buttons.put_left(self.copy_button)

    # Showing

    @property
    def opening_size(self) -> QSize:
        """The dialog stays open all night, so it doesn't grow with the screen."""
        return _SIZE * text_scale(self)

    @property
    def _now_ms(self) -> int:
        return self._session.present.window_clock.in_ms(self._bridge.present_ns)

    def redraw(self) -> None:
        status = self._session.following
        self._night = night = status.night or self._night
        look = None if status.is_replay else self._session.live.night.look
        if look is not self._look:
            self._look = look
            self._message = "" if self._report is None else self._message
            # The copy has caches of its own, because the session's thread goes on using the look.
            self.guidance = None if look is None else guidance_of(replace(look))
        now_ms = self._now_ms
        moment = self._session.present.window_clock.moment
        brief = night_answer(night, now_ms, moment, None if self.guidance is None else self.guidance.instruction)
        if brief != self.answer.brief:
            self.answer.show_brief(brief)
        self.page.show_night(night, self.guidance)
        self.chart.show_watched(partial(watched_night_chart, night, now_ms, moment))
        self.chart.show_now(now_ms * NS_PER_MS if night.end is None else None)
        self._show_buttons()

    def _show_buttons(self) -> None:
        guidance = self.guidance
        night = self._night
        step = None if guidance is None else guidance.step
        self.buttons.main.setVisible(step is not None)
        self.buttons.hint("")
        if step is not None:
            template = "&Drain {node}..." if isinstance(step.request, DrainNode) else "Re&sume {node}..."
            why_not = self._why_not(step)
            verb = tr(template, node=escape_mnemonic(step.node))
            self.buttons.offer(verb, is_enabled=not why_not, why_not=why_not, is_due=step.is_due)
            self.buttons.hint("" if guidance is None or why_not == guidance.instruction.reason else why_not)
        if self._played is not None and self._played == night.present:
            self.buttons.hint(tr("{node} installs its updates, and restarts in a moment.", node=self._played.node))
        if self._message:
            self.buttons.hint(self._message)
        self.view_button.setVisible(self._report is not None)
        last_node = night.last_node or (night.present.node if night.present is not None and night.coming else "")
        template = "&Go on after {node}" if night.last_node else "&End after {node}"
        self.end_after_button.setText(tr(template, node=escape_mnemonic(last_node)))
        self.end_after_button.setVisible(guidance is not None and bool(last_node))
        self.end_button.setVisible(guidance is not None and (bool(night.last_node) or not last_node))
        conditions = guidance.of_present.conditions if guidance is not None and guidance.of_present else ()
        commands = [condition.command for condition in conditions if condition.command is not None]
        self.copy_button.setVisible(bool(commands))
        if commands:
            self.copy_button.show_commands(requests_in_lab(commands, self._bridge.cluster))

    def _why_not(self, step: OfferedStep) -> str:
        if self._bridge.is_in_past:
            return tr("Nothing is sent while the past is shown. Select Now first.")
        if isinstance(step.request, DrainNode):
            # No poll may have shown it yet.
            for open_step in self._bridge.unended_steps():
                if open_step.sent.goal.is_of_node:
                    return step.why_not or tr("This step hasn't ended: {title}.", title=open_step.sent.title)
        return step.why_not

    # What the user does

    def _ask_for_step(self) -> None:
        step = None if self.guidance is None else self.guidance.step
        if step is not None and not self._why_not(step):
            self._bridge.want_step(step.request)

    def _ask_for_starts(self) -> None:
        if self.guidance is not None and (starts := self.guidance.offered_starts):
            self._bridge.want_step(starts[0], companions=starts[1:])

    def _change(self, change: Callable[[NightWatch], None]) -> None:
        self._bridge.follow(self._session.change_night(change), self._on_changed)

    def _on_changed(self, answer: Future[None]) -> None:
        self.redraw()
        if not answer.cancelled() and (error := answer.exception()) is not None:
            self._show_message(str(error))

    def _waive_restart(self) -> None:
        if (turn := self._night.present) is not None:
            self._change(lambda watch: watch.waive_restart(turn.node, signed_in_user()))

    def _end_after(self) -> None:
        turn = self._night.present
        node = "" if self._night.last_node or turn is None else turn.node
        self._change(lambda watch: watch.end_after(node, signed_in_user()))

    def _ask_to_end(self) -> None:
        note = tr("hvgui stops watching, and changes nothing on the cluster.")
        end = partial(self._change, lambda watch: watch.end_now(signed_in_user()))
        sentence = tr("End the patch night now?")
        question = QuestionDialog(self, sentence, name="end night", verb=tr("End the night"), note=note, on_accept=end)
        if paused := paused_nodes_text(self._night):
            question.answer.show_sentence(paused, Rating.WARNING)
        question.prefer_cancel()
        question.open()

    def _play_restart(self) -> None:
        source = self._session.source
        turn = self._night.present
        if isinstance(source, PracticeSource) and turn is not None:
            is_late = self.page.is_late.isChecked()
            off_seconds = late_after_seconds(self._night.plan, turn.node, NightStep.RESTART) if is_late else 0.0
            source.play_restart(turn.node, off_seconds)
            self.page.is_late.setChecked(False)
            self._played = turn
            self._show_buttons()

    # The report

    def _ask_for_report(self) -> None:
        name = safe_file_name(tr("Patch night {cluster}", cluster=self._bridge.name))
        proposed = str(last_folder() / f"{name}.html")
        ask_new_file(self, tr("Save report"), (tr("Web page (*.html)"),), self.save_report, proposed=proposed)

    def save_report(self, path: str) -> None:
        """Save the plan with what has happened so far."""
        moment = self._session.present.window_clock.moment
        page = watched_night_report(self._night, self._now_ms, moment, is_practice=self._session.following.is_practice)
        save_at(path, writing_text((page,), Privacy.PRIVATE), partial(self._on_saved, Path(path)))

    def _on_saved(self, path: Path, sentence: str, tone: Tone) -> None:
        self._report = None if tone is Rating.BAD else path
        self._show_message(sentence if self._report is None else tr("Saved as {file}.", file=path.name))

    def _view_report(self) -> None:
        if self._report is not None and (why_not := view_report(self._report)):
            self._show_message(why_not)

    def _show_message(self, sentence: str) -> None:
        self._message = sentence
        self._show_buttons()
