"""The part of Health that runs the tests of Failover Cluster Manager: trouble first, and the rest folded away."""

from pathlib import Path

from PySide6.QtGui import QHideEvent, QShowEvent
from PySide6.QtWidgets import QTreeWidgetItem, QWidget

from hvgui.cluster.labels import label
from hvgui.cluster.results.brief import Brief, Figure
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.results.validation import ValidationResult, Verdict
from hvgui.gui.cards.panels import Panel
from hvgui.gui.features.health.validation_answer import outdated_brief, validation_brief
from hvgui.gui.features.health.validation_lists import ValidationResults, ValidationSelection
from hvgui.gui.features.health.validation_map import ValidationMap
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.labels.validation import view_report
from hvgui.gui.model.live_query import user_changes
from hvgui.gui.model.terms import clock_text
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import (
    ElidedLabel,
    ScrollArea,
    Spacer,
    WrappedLabel,
    enable_unless,
    hbox,
    link_button,
    push_button,
    selectable,
    spring,
    vbox,
    with_name,
)
from hvgui.gui.widgets.file_dialogs import ask_new_file
from hvgui.gui.widgets.message_banner import MessageBanner
from hvgui.gui.widgets.validation_work import FinishedValidation, ValidationWork
from hvgui.lab.validation.definitions import ValidationTest
from hvgui.lab.validation.running import ALL_TESTS, ValidationPlan, write_report

_CHOOSE = "Select tests"
_ABOUT = {test.id: test.about for test in ALL_TESTS}


class ValidationPanel(QWidget):
    """Runs the selected tests when it's shown, unless its results are those of the lab as it is.

    Its page places `banner` and `controls`.
    """

    def __init__(self, bridge: Bridge, parent: QWidget) -> None:
        super().__init__(parent)
        with_name(self, "validation", tr("Validate"))
        self._bridge = bridge
        self._validated_state: object = None
        self._test_count = 0
        self.finished_run: FinishedValidation | None = None
        self.work = ValidationWork(self)
        self.banner = MessageBanner(self, "conclusion")
        self.controls = self._make_controls()
        self.setLayout(hbox((self._make_tests(), 2), (self._make_findings(), 3), margins=0, spacing=10))
        buttons = (self.choose, self.view, self.save, self.stop, self.again)
        keep_space(*buttons, self.map, self.selection.tree, self.results.tree)
        self._connect()

    def _make_controls(self) -> QWidget:
        row = QWidget(self)
        self.choose = link_button(tr(_CHOOSE), "select tests", self._toggle_selection)
        self.view = push_button(tr("View report"), "view report", self._view, row)
        self.save = push_button(tr("Save report as..."), "save report", self._ask_save, row)
        self.stop = push_button(tr("Cancel tests"), "cancel tests", self.work.stop, row)
        self.again = push_button(tr("Validate again"), "validate again", self.run_tests, row)
        # One takes the place of the other, and the rest of the row stays where it is.
        self.stop.setMinimumWidth(self.again.sizeHint().width())
        buttons = (self.view, self.save, self.stop, self.again)
        row.setLayout(hbox(spring(), self.choose, Spacer(8), *buttons, margins=0, spacing=8))
        return row

    def _make_tests(self) -> QWidget:
        card = Panel(self)
        # With the list of tasks open, a small window is too low for the picture.
        self._map_area = ScrollArea(card, scrolls_sideways=False)
        self.map = ValidationMap(self._map_area)
        self._map_area.set_content(self.map)
        self.selection = ValidationSelection(card)
        self.selection.tree.hide()
        self.counts = ElidedLabel(card, name="verdict counts")
        tests = ((self._map_area, 1), (self.selection.tree, 1))
        card.setLayout(vbox(*tests, self.counts, margins=(12, 8, 12, 8), spacing=4))
        return card

    def _make_findings(self) -> QWidget:
        card = Panel(self)
        self.results = ValidationResults(card)
        self.message = WrappedLabel(parent=card, name="validation message")
        self.message.hide()
        self.about = selectable(WrappedLabel(parent=card, tone=Ink.MUTED, name="about test"))
        card.setLayout(vbox((self.results.tree, 1), self.message, self.about, margins=(12, 8, 12, 8), spacing=4))
        return card

    def _connect(self) -> None:
        self._bridge.timeline_changed.connect(self._show_if_outdated)
        self.selection.tree.itemChanged.connect(self._update_buttons)
        self.selection.tree.currentItemChanged.connect(self._explain_choice)
        self.results.tree.currentItemChanged.connect(self._follow_result)
        self.map.chosen.connect(self._follow_tile)
        self.work.begun.connect(self._on_test_begun)
        self.work.resulted.connect(self._on_test_result)
        self.work.ended.connect(self._on_run_ended)
        self.work.broke.connect(self._on_run_failed)

    def run_tests(self) -> None:
        """Run the selected tests on a copy of the cluster as it is now."""
        if not self.selection.tests:
            return
        cluster = self._bridge.cluster.fork()
        lab = self._bridge.session.path
        self.selection.list_disks(cluster)
        plan = ValidationPlan(self.selection.tests, self.selection.disks, lab_time_ns=self._bridge.time_ns)
        self._validated_state = user_changes(self._bridge)
        self._show_message("", None)
        self.finished_run = None
        self.results.clear()
        self._test_count = len(plan.tests)
        self.map.begin(plan.tests)
        self.counts.show_message("")
        self._show_selection(is_shown=False)
        self.work.begin(lambda: cluster, plan, lab)
        self._show_progress(tr("Preparing the tests"))
        self._show_buttons()

    def _show_progress(self, step: str) -> None:
        done = Figure(tr("{done} of {all}", done=len(self.map.verdicts), all=self._test_count), tr("tests done"))
        self.banner.show_running(is_running=True)
        self.banner.show_brief(Brief(tr("Validating..."), Rating.IN_PROGRESS, outcome=step, figures=(done,)))

    def _on_test_begun(self, test: ValidationTest) -> None:
        self._show_progress(tr("{category}: {test}", category=label(test.category), test=test.title))

    def _on_test_result(self, result: ValidationResult) -> None:
        self.map.add(result.id, result.verdict)
        self.results.add(result)

    def _on_run_ended(self, finished: FinishedValidation) -> None:
        self.finished_run = finished
        report = finished.report
        for result in report.results:
            if result.verdict is Verdict.CANCELLED:  # These never ran, so they weren't announced.
                self._on_test_result(result)
        self.results.gather_shared_causes(report.results)
        self.results.unfold_if_all_is_well()
        self.results.select_worst()
        counts = tr(
            "{count} at lab time {time}",
            count=counted(len(report.results), "{count} test", "{count} tests"),
            time=clock_text(report.lab_time_ns),
        )
        self.counts.show_message(counts)
        self.banner.show_brief(validation_brief(report, lacks_real_findings=bool(finished.caveat)))
        self._show_if_outdated()
        self._show_buttons()
        if finished.path is None:
            self._show_message(self.view.toolTip(), Rating.BAD)

    def _on_run_failed(self, sentence: str) -> None:
        self.banner.show_brief(Brief(sentence, Rating.BAD))
        self._show_buttons()

    def _show_buttons(self) -> None:
        if self.stop.hasFocus() or self.again.hasFocus():
            self.results.tree.setFocus()
        self.stop.setVisible(self.work.is_busy)
        self.again.setVisible(not self.work.is_busy)
        self._update_buttons()

    def _update_buttons(self) -> None:
        running = tr("The tests are running.") if self.work.is_busy else ""
        no_tests = "" if self.selection.tests else tr("No tests are selected. Select at least one.")
        finished = self.finished_run
        no_report = "" if finished is not None else running or tr("There is no report.")
        not_kept = ""
        if finished is not None and finished.path is None:
            template = "The report couldn't be saved in the data folder ({why}). Save it in another folder."
            not_kept = tr(template, why=finished.not_kept)
        enable_unless(self.again, running or no_tests)
        enable_unless(self.view, no_report or not_kept)
        enable_unless(self.save, no_report)

    def recolor_icons(self) -> None:
        """Follow a change of the color scheme."""
        self.results.recolor_icons()

    def _toggle_selection(self) -> None:
        self._show_selection(is_shown=self.selection.tree.isHidden())

    def _show_selection(self, *, is_shown: bool) -> None:
        """Show the check boxes of the tests in place of their picture."""
        self._map_area.setVisible(not is_shown)
        self.selection.tree.setVisible(is_shown)
        self.choose.setText(tr("Show the results") if is_shown else tr(_CHOOSE))
        if is_shown:
            self.selection.tree.setFocus()

    def _explain_choice(self, row: QTreeWidgetItem | None) -> None:
        self.about.setText("" if row is None else row.toolTip(0))

    def _follow_result(self) -> None:
        test_id = self.results.selected_test
        self.map.show_chosen(test_id)
        self.about.setText("" if test_id is None else _ABOUT[test_id])

    def _follow_tile(self, test_ids: tuple[str, ...]) -> None:
        self.results.select(test_ids[0])

    def _view(self) -> None:
        if self.finished_run is not None and self.finished_run.path is not None:
            self._show_message(view_report(self.finished_run.path), Rating.BAD)

    def _ask_save(self) -> None:
        ask_new_file(self, tr("Save report"), (tr("Web pages (*.html)"),), self.save_to, name="save report file")

    def save_to(self, path: str) -> None:
        """Save the report and confirm it."""
        run = self.finished_run
        if run is None:
            return
        try:
            write_report(run.report, Path(path), run.privacy, caveat=run.caveat)
        except OSError as error:
            self._show_message(
                tr("Can't save the report: {why}.", why=(error.strerror or str(error)).lower()), Rating.BAD
            )
            return
        self._show_message(tr("The report was saved as {path}.", path=path), None)

    def _show_message(self, text: str, tone: Rating | None) -> None:
        set_tone(self.message, tone)
        self.message.setText(text)
        self.message.setVisible(bool(text))

    @property
    def _is_outdated(self) -> bool:
        return user_changes(self._bridge) != self._validated_state

    def _show_if_outdated(self) -> None:
        if self.finished_run is not None and self._is_outdated:
            self.banner.show_brief(outdated_brief(self.finished_run.report))
            self.map.show_outdated()

    def showEvent(self, event: QShowEvent) -> None:
        """Run the tests if they have no current results."""
        super().showEvent(event)
        if not self.work.is_busy and (self.finished_run is None or self._is_outdated):
            self.run_tests()

    def hideEvent(self, event: QHideEvent) -> None:
        """Stop the tests, unless the window was only minimized."""
        super().hideEvent(event)
        if not event.spontaneous():
            self.work.close()
