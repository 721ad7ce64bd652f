"""Help > Test this computer: says what will be done, and fills in each step's result once the user has started it."""

from collections.abc import Callable
from functools import partial
from pathlib import Path

from PySide6.QtCore import QSize, Qt
from PySide6.QtGui import QColor
from PySide6.QtWidgets import QHeaderView, QLineEdit, QTreeWidgetItem, QWidget

from hvgui.cluster.results.brief import Brief, Figure
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.units import format_seconds
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.inventory.collector import find_powershell
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.shell import elevation
from hvgui.gui.shell.menus.window_access import services_of
from hvgui.gui.shell.start_page import has_hyper_v
from hvgui.gui.style.icons import icon
from hvgui.gui.style.screen_fit import shrink_to_screen
from hvgui.gui.style.theme import colors, text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.controls import (
    WrappedLabel,
    enable_unless,
    hbox,
    heading_for,
    push_button,
    selectable,
    vbox,
    with_name,
)
from hvgui.gui.widgets.dialogs import BottomRow, SecondaryWindow
from hvgui.gui.widgets.file_dialogs import ask_folder, ask_new_file, save_at, writing_text
from hvgui.gui.widgets.forms.lists import listing
from hvgui.gui.widgets.worker_thread import BackgroundWork, Channel, error_sentence
from hvgui.real_cluster.steps.self_test.answer import summarize_report
from hvgui.real_cluster.steps.self_test.own_vms import OwnVms, SelfTestError
from hvgui.real_cluster.steps.self_test.past_results import withhold_failed_steps
from hvgui.real_cluster.steps.self_test.planned_steps import COURSE, SelfTestStep
from hvgui.real_cluster.steps.self_test.precautions import (
    NO_HYPER_V,
    NO_RIGHTS,
    inspect_computer,
    resolved_folder,
    usual_folder,
    why_not_in_folder,
)
from hvgui.real_cluster.steps.self_test.report import SelfTestReport, StepOutcome, StepResult, count_steps
from hvgui.real_cluster.steps.self_test.run import SelfTest, SelfTestProgress

_SIZE = QSize(980, 648)
_COLUMN_WIDTHS = (180, 200, 200, 80)
_STRETCHED_COLUMNS = (1, 2)
_WHOLE_TEXT_ROLE = Qt.ItemDataRole.UserRole
_SIGNS = {
    StepOutcome.AS_REHEARSED: ("circle-check", Rating.GOOD, "As rehearsed"),
    StepOutcome.DIFFERENT: ("alert-triangle", Rating.WARNING, "Went differently"),
    StepOutcome.NOT_TRIED: ("help", Rating.UNKNOWN, "Not tried"),
}
_ABOUT_REPORT = "The report has no names. hvgui sends it nowhere."
_STILL_RUNNING = "The test is still running."


def open_self_test(context: CommandContext) -> None:
    """Open the dialog. Nothing runs until its button is pressed."""

    def apply_results() -> None:
        bridge = context.bridge
        if bridge is not None and bridge.gate is not None and bridge.following is not None:
            withhold_failed_steps(bridge.gate, bridge.following)
            bridge.steps_changed.emit()

    SelfTestDialog(context.parent, apply_results, services_of(context).restart_as_administrator).open()


class SelfTestDialog(SecondaryWindow):
    """The test's window. It stays open until a canceled test has cleaned up."""

    is_about_cluster = False
    is_final = True

    def __init__(self, parent: QWidget, on_ended: Callable[[], object], restart: Callable[[], object]) -> None:
        super().__init__(parent, "test this computer", can_maximize=True)
        self.setWindowTitle(tr("Test this computer"))
        self.report: SelfTestReport | None = None
        self._on_ended = on_ended
        self._restart = restart
        self._is_canceling = False
        self._results: list[StepResult] = []
        self._work = BackgroundWork(self, "self-test")
        self._work.progressed.connect(self._show_news)
        self._work.succeeded.connect(self._show_report)
        self._work.raised.connect(self._show_refusal)
        self._add_parts()
        self.resize(_SIZE * text_scale(self))
        shrink_to_screen(self)
        self._list_plan()
        self._show_plan()

    def _add_parts(self) -> None:
        widths = [round(width * text_scale(self)) for width in _COLUMN_WIDTHS]
        self.list = listing("test steps", tr("Steps of the test"), ("",) * len(widths), self, widths=widths)
        self.list.header().setStretchLastSection(False)
        for column in _STRETCHED_COLUMNS:
            self.list.header().setSectionResizeMode(column, QHeaderView.ResizeMode.Stretch)
        self.list.currentItemChanged.connect(self._explain)
        self.answer = AnswerView(self, "test result", self.list, max_lines=4)
        self.answer.keep_steady()
        self.note = selectable(WrappedLabel("", self, tone=Ink.MUTED))
        self.folder = with_name(QLineEdit(usual_folder(), self), "test folder", tr("Folder"))
        self.folder.textChanged.connect(self._on_folder_changed)
        self.browse = push_button(tr("&Browse..."), "browse", self._ask_for_folder, self)
        self.buttons = BottomRow(self)
        self.buttons.main.clicked.connect(self._start)
        # Enter in the folder's field must not start anything on a real computer.
        self.buttons.main.setDefault(False)
        self.save_button = self.buttons.add(tr("&Save report..."), "save report", self._ask_for_file, left=True)
        folder_row = hbox(heading_for(self.folder, tr("&Folder")), (self.folder, 1), self.browse, spacing=8)
        contents = vbox((self.answer, 1), self.note, folder_row, margins=(16, 16, 16, 12), spacing=8)
        self.buttons.setProperty("role", "bottom row")
        self.setLayout(vbox((contents, 1), self.buttons, margins=0, spacing=0))

    # Before

    def _new_own_vms(self) -> OwnVms:
        return OwnVms(resolved_folder(self.folder.text().strip()))

    def _why_not(self) -> str:
        if not has_hyper_v():
            return tr(NO_HYPER_V)
        if find_powershell() is None:
            return tr("Windows PowerShell isn't available on this computer.")
        return why_not_in_folder(self._new_own_vms())

    def _list_plan(self) -> None:
        self.list.clear()
        self.list.setHeaderLabels([tr("Step"), tr("What the test does with its VM"), "", ""])
        for step in COURSE:
            texts = (tr("Nothing"), tr(step.plan)) if step.is_left_out else (tr(step.plan),)
            QTreeWidgetItem(self.list, [tr(step.title), *texts])

    def _show_plan(self) -> None:
        sentence = tr("hvgui tries its steps on a tiny VM of its own")
        promise = tr("No other VM is touched. The test takes several minutes, and then removes its VMs and folder.")
        preview = tr("This preview hasn't run on a real Hyper-V.")
        self.answer.show_brief(Brief(sentence, NEUTRAL, outcome=f"{promise} {preview}"))
        self._explain(None)
        self._update_buttons()

    def _on_folder_changed(self) -> None:
        if self.report is None:
            self._show_plan()
        self._update_buttons()

    def _ask_for_folder(self) -> None:
        def use(folder: str) -> None:
            self.folder.setText(str(Path(folder)))

        ask_folder(self, tr("Folder for the test"), use, start=self.folder.text())

    def _update_buttons(self) -> None:
        is_busy = self._work.is_busy
        still_running = tr(_STILL_RUNNING) if is_busy else ""
        verb = tr("&Start test" if self.report is None else "&Test again")
        self.buttons.set_main_button(verb, still_running or self._why_not(), is_waiting=is_busy)
        self.buttons.cancel.setText(tr("Cancel" if is_busy else "Close"))
        cleaning_up = tr("The test is cleaning up.") if self._is_canceling and is_busy else ""
        enable_unless(self.buttons.cancel, cleaning_up)
        enable_unless(self.folder, still_running, tr("The test creates a new folder in this one."))
        enable_unless(self.browse, still_running)
        no_report = tr("There is no report yet.") if self.report is None else ""
        enable_unless(self.save_button, no_report, tr(_ABOUT_REPORT))

    # While it runs

    def _start(self) -> None:
        if self._work.is_busy or self._why_not():
            return
        self.report = None
        self._results = []
        self._is_canceling = False
        self._list_plan()
        self.list.setFocus()
        self._work.begin_work(partial(_inspect_and_test, self._new_own_vms()))
        self._show_activity(tr("Looking at this computer"))
        self._update_buttons()

    def _row_of(self, step: SelfTestStep) -> QTreeWidgetItem:
        row = self.list.topLevelItem(COURSE.index(step))
        assert row is not None  # noqa: S101  each step has its row
        return row

    def _show_activity(self, activity: str, awaited: str = "") -> None:
        outcome = tr("Cancel stops the test, and removes its VMs and folder.")
        if awaited:
            outcome = tr("Waiting for {what}.", what=tr(awaited)) + f" {outcome}"
        if self._is_canceling:
            activity = tr("Canceling")
            outcome = tr("The test waits for the command in progress, and then removes its VMs and folder.")
        done_count = sum(not result.is_left_out for result in self._results)
        count = count_steps(self._results)
        figure = Figure(tr("{done} of {count}", done=done_count, count=count), tr("steps"))
        self.answer.show_brief(Brief(f"{activity}...", Rating.IN_PROGRESS, outcome=outcome, figures=(figure,)))

    def _show_news(self, news: SelfTestProgress | StepResult) -> None:
        if isinstance(news, StepResult):
            self._results.append(news)
            self._show_result(news)
        elif news.step is None:
            self._show_activity(tr(news.activity), news.awaited)
        else:
            self._show_activity(tr("Trying {step}", step=tr(news.activity)), news.awaited)
            row = self._row_of(news.step)
            row.setIcon(0, icon("hourglass", Rating.IN_PROGRESS))
            if not news.awaited:  # The user may have scrolled to an earlier result meanwhile.
                self.list.scrollToItem(row)

    def _show_result(self, result: StepResult) -> None:
        self.list.setHeaderLabels([tr("Step"), tr("The lab expected"), tr("Hyper-V did"), tr("Time")])
        row = self._row_of(result.step)
        drawing, rating, meaning = _SIGNS[result.outcome]
        row.setIcon(0, icon(drawing, rating))
        row.setData(0, Qt.ItemDataRole.AccessibleDescriptionRole, tr(meaning))
        did = result.did
        if result.outcome is StepOutcome.NOT_TRIED:
            did = tr("Not tried. {why}", why=did)
        row.setText(1, result.expected)
        row.setText(2, did)
        row.setText(3, "" if result.seconds is None else format_seconds(max(1, round(result.seconds))))
        if result.outcome is StepOutcome.DIFFERENT:
            font = self.list.font()
            font.setBold(True)
            row.setFont(0, font)
            for column in range(self.list.columnCount()):
                row.setBackground(column, QColor(colors().amber_band))
            did = tr("The lab expected: {expected}. Hyper-V did: {did}", expected=result.expected, did=did)
        elif result.outcome is StepOutcome.AS_REHEARSED:
            row.setForeground(2, QColor(colors().muted))
            did = tr("As rehearsed: {expected}", expected=result.expected)
        row.setData(0, _WHOLE_TEXT_ROLE, f"{did.removesuffix('.')}. {result.message}".rstrip())

    def _explain(self, row: QTreeWidgetItem | None) -> None:
        """Show the whole text of the selected row, which its columns may cut off."""
        usual = tr("The VM joins no switch, and never starts with this computer. It gets a new folder in this one:")
        if self.report is not None:
            usual = tr(_ABOUT_REPORT)
        self.note.setText((row is not None and row.data(0, _WHOLE_TEXT_ROLE)) or usual)

    # Afterward

    def _show_report(self, report: SelfTestReport) -> None:
        self.report = report
        for step in COURSE[len(report.results) :]:
            why = step.plan if step.is_left_out else tr("The test ended before it")
            self._show_result(StepResult(step, StepOutcome.NOT_TRIED, did=why))
        self.answer.show_brief(summarize_report(report))
        self._explain(None)
        troubles = (*report.with_outcome(StepOutcome.DIFFERENT), *report.with_outcome(StepOutcome.NOT_TRIED))
        self.list.scrollToItem(self._row_of(troubles[0].step if troubles else COURSE[0]))
        self._update_buttons()
        self._on_ended()

    def _show_refusal(self, error: BaseException) -> None:
        """Say why the test hasn't begun. Whatever goes wrong later is in its report."""
        reason = str(error) if isinstance(error, SelfTestError | InventoryError) else error_sentence(error)
        self.answer.show_brief(Brief(tr("The test can't run, and nothing was changed"), Rating.BAD, outcome=reason))
        self._update_buttons()
        if isinstance(error, SelfTestError) and error.code == NO_RIGHTS and elevation.can_elevate():
            elevation.offer_restart(self, reason, self._restart)

    def _ask_for_file(self) -> None:
        ask_new_file(self, tr("Save the report"), (tr("JSON (*.json)"),), self.save, proposed="hyper-v-check.json")

    def save(self, path: Path | str) -> None:
        """Write the report, which has no names."""
        if self.report is None:
            return
        content = self.report.as_json()
        save_at(path, writing_text((content,), Privacy.USUAL), lambda text, _: self.buttons.hint(text))

    # As a dialog

    def reject(self) -> None:
        """Cancel a running test, or else close."""
        if not self._work.is_busy:
            super().reject()
            return
        self._is_canceling = True
        self._work.stop()
        self._show_activity("")
        self._update_buttons()

    def done(self, result: int) -> None:
        """Wait for the cleanup, if hvgui ends during a test."""
        self._work.close()
        super().done(result)


def _inspect_and_test(own: OwnVms, channel: Channel) -> SelfTestReport:
    return SelfTest(own, inspect_computer(own), channel.news.append, lambda: channel.is_stopped).run()
