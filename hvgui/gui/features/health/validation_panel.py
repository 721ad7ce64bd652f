"""The part of Health that runs the tests of Failover Cluster Manager: trouble first, and the rest folded away."""

from __future__ import annotations

from bisect import bisect_right
from pathlib import Path

from PySide6.QtCore import QModelIndex, QPersistentModelIndex, QRect, QSize, Qt
from PySide6.QtGui import QHideEvent, QShowEvent
from PySide6.QtWidgets import (
    QHeaderView,
    QStyledItemDelegate,
    QStyleOptionViewItem,
    QTreeWidget,
    QTreeWidgetItem,
    QWidget,
)

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.sources import Input
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.validation import GRAVEST_FIRST, Category, ValidationResult, Verdict
from hvgui.cluster.rules.knowledge.figures import (
    with_mark,
)
from hvgui.cluster.values.ids import LunId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.panels import Panel
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.labels.storage import use_text
from hvgui.gui.model.labels.validation import ICONS, TONES, VERDICTS, counted_verdicts, view_report
from hvgui.gui.model.live_query import user_changes
from hvgui.gui.model.terms import clock_text
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.icons import icon
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import (
    Label,
    WrappedLabel,
    enable_unless,
    hbox,
    progress_bar,
    push_button,
    selectable,
    spring,
    vbox,
)
from hvgui.gui.widgets.file_dialogs import ask_new_file
from hvgui.gui.widgets.forms.lists import tree_listing
from hvgui.gui.widgets.message_banner import MessageBanner
from hvgui.gui.widgets.validation_work import FinishedValidation, ValidationWork
from hvgui.lab.validation.definitions import ValidatedCluster, ValidationTest
from hvgui.lab.validation.running import ALL_TESTS, ValidationPlan, write_report

_CHECKED = Qt.CheckState.Checked
_UNCHECKED = Qt.CheckState.Unchecked
_SELECTION_WIDTH = 230
_FRAME = 8
_CHECK_ROW_HEIGHT = 26
_FINDING_LINES = 3
_GROUP_ORDER = (Verdict.CANCELLED, Verdict.NOT_CHECKED, Verdict.SUCCESS, Verdict.NOT_APPLICABLE)
_TEXT_MARGINS = 24
"""At least what the style keeps free at both sides of a row's text."""


class ValidationPanel(Panel):
    """Runs the selected tests when it's shown, unless its results are those of the lab as it is."""

    def __init__(self, bridge: Bridge, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("validation")
        self.setAccessibleName(tr("Validate"))
        self._bridge = bridge
        self._validated_state: object = None
        self.finished_run: FinishedValidation | None = None
        self.work = ValidationWork(self)
        self.selection = ValidationSelection(self)
        self.results = ValidationResults(self)
        self.banner = MessageBanner(self, "conclusion")
        self.conclusion = self.banner.words
        self.message = WrappedLabel(parent=self, name="validation message")
        self.bar = progress_bar(self)
        self.bar.setFixedHeight(8)
        self.stop = push_button(tr("Cancel tests"), "cancel tests", self.work.stop, self)
        self.again = push_button(tr("Validate again"), "validate again", self.run_tests, self)
        self.view = push_button(tr("View report"), "view report", self._view, self)
        self.save = push_button(tr("Save report as..."), "save report", self._ask_save, self)
        # Always as tall as a long finding, so that the list doesn't move while the user goes through it.
        self.full_text = selectable(Label(parent=self, name="finding told"))
        self.full_text.setWordWrap(True)
        self.full_text.setFixedHeight(self.fontMetrics().lineSpacing() * _FINDING_LINES)
        self.full_text.setAlignment(Qt.AlignmentFlag.AlignTop)
        self.tab_stops = (self.stop, self.again, self.selection.tree, self.results.tree, self.view, self.save)
        keep_space(*self.tab_stops)
        self.controls = QWidget(self)
        self.controls.setLayout(hbox(spring(), self.bar, self.stop, self.again, margins=0, spacing=8))
        lists = hbox(self.selection.tree, (self.results.tree, 1), spacing=12)
        bottom = hbox((self.full_text, 1), self.view, self.save, spacing=8)
        self.setLayout(vbox((lists, 1), self.message, bottom, margins=12, spacing=8))
        self.message.hide()
        self._connect()

    def _connect(self) -> None:
        self._bridge.timeline_changed.connect(self._show_if_outdated)
        self.selection.tree.itemChanged.connect(self._update_buttons)
        for tree in (self.selection.tree, self.results.tree):
            tree.currentItemChanged.connect(self._show_full_text)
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
        self.bar.setRange(0, len(plan.tests))
        self.bar.setValue(0)
        self.work.begin(lambda: cluster, plan, lab)
        self._show_answer(tr("Validating..."), None, tr("Preparing the tests"))

    def _on_test_begun(self, test: ValidationTest) -> None:
        below = tr("{category}: {test}", category=label(test.category), test=test.title)
        self.banner.show_brief(Brief(tr("Validating..."), outcome=below))

    def _on_test_result(self, result: ValidationResult) -> None:
        self.bar.setValue(self.bar.value() + 1)
        self.results.add(result)

    def _on_run_ended(self, finished: FinishedValidation) -> None:
        self.finished_run = finished
        report = finished.report
        for result in report.results:
            if result.verdict is Verdict.CANCELLED:  # These never ran, so they weren't announced.
                self.results.add(result)
        self.results.select_worst()
        counts = tr(
            "{count} at lab time {time}: {shown}.",
            count=counted(len(report.results), "{count} test", "{count} tests"),
            time=clock_text(report.lab_time_ns),
            shown=counted_verdicts(report.counts),
        )
        self._show_answer(tr(report.conclusion), TONES.get(report.verdict), counts)
        if finished.path is None:
            self._show_message(self.view.toolTip(), Rating.BAD)

    def _on_run_failed(self, sentence: str) -> None:
        self._show_answer(sentence, Rating.BAD, "")

    def _show_answer(self, sentence: str, tone: Rating | None, below: str) -> None:
        self.banner.show_brief(Brief(sentence, tone or Rating.UNKNOWN, outcome=below))
        if self.stop.hasFocus() or self.again.hasFocus():
            self.results.tree.setFocus()
        self.bar.setVisible(self.work.is_busy)
        self.stop.setVisible(self.work.is_busy)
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

    def _show_full_text(self, item: QTreeWidgetItem | None) -> None:
        text = item.toolTip(0) if item is not None else ""
        self.full_text.setText(text)
        self.full_text.setToolTip(text)

    def _view(self) -> None:
        if self.finished_run is not None and self.finished_run.path is not None:
            self._show_message(view_report(self.finished_run.path), Rating.BAD)

    def _ask_save(self) -> None:
        ask_new_file(self, tr("Save report"), (tr("Web pages (*.html)"),), self.save_to, name="save report file")

    def save_to(self, path: str) -> None:
        """Save the report and confirm it."""
        if self.finished_run is None:
            return
        try:
            write_report(self.finished_run.report, Path(path), caveat=self.finished_run.caveat)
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
            self._show_answer(tr("The lab has changed since these tests."), Rating.UNKNOWN, "")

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


class ValidationSelection:
    """A tree with check boxes for the tests by category, and for the disks in use that tests may take offline."""

    def __init__(self, parent: QWidget) -> None:
        self.tree = tree_listing("tests tree", tr("Tests"), (tr("Tests to run"),), parent)
        self.tree.setFixedWidth(_SELECTION_WIDTH)
        # The titles of tests are wider than the list, so it scrolls.
        self.tree.header().setStretchLastSection(False)
        self.tree.header().setMinimumSectionSize(_SELECTION_WIDTH - _FRAME)
        self.tree.header().setSectionResizeMode(QHeaderView.ResizeMode.ResizeToContents)
        self._tests: dict[str, QTreeWidgetItem] = {}
        self._disks: dict[LunId, QTreeWidgetItem] = {}
        for category in Category:
            branch = _check_row(self.tree, label(category), "", _CHECKED)
            for test in ALL_TESTS:
                if test.category is category:
                    self._tests[test.id] = _check_row(branch, test.title, f"{test.title}: {test.about}", _CHECKED)
        about = tr(
            "On a real cluster, testing a disk takes it and its virtual machines offline, so disks in use are skipped "
            "unless you select them. Here the tests use a copy of the cluster and don't interrupt anything."
        )
        self.disks_row = _check_row(self.tree, tr("Include disks in use"), about, _UNCHECKED)

    @property
    def tests(self) -> tuple[ValidationTest, ...]:
        """The selected tests."""
        return tuple(test for test in ALL_TESTS if self._tests[test.id].checkState(0) is _CHECKED)

    @property
    def disks(self) -> frozenset[LunId]:
        """The disks that may be taken offline."""
        return frozenset(lun for lun, row in self._disks.items() if row.checkState(0) is _CHECKED)

    def list_disks(self, cluster: Cluster) -> None:
        """List the disks that are in use now. Those that were selected stay selected."""
        selected = self.disks
        self._disks = {}
        self.disks_row.takeChildren()
        for lun_id in sorted(ValidatedCluster(cluster).in_use):
            lun = cluster.luns[lun_id]
            size = with_mark(format_bytes(lun.size_bytes), cluster, lun, Input.VOLUME_SIZE)
            about = f"{lun.name}: {size}, {use_text(lun)}"
            state = _CHECKED if lun.id in selected else _UNCHECKED
            self._disks[lun.id] = _check_row(self.disks_row, lun.name, about, state)
        self.disks_row.setHidden(not self._disks)


def _check_row(parent: QTreeWidget | QTreeWidgetItem, text: str, about: str, state: Qt.CheckState) -> QTreeWidgetItem:
    row = QTreeWidgetItem([text])
    row.setFlags(row.flags() | Qt.ItemFlag.ItemIsUserCheckable | Qt.ItemFlag.ItemIsAutoTristate)
    row.setCheckState(0, state)
    row.setToolTip(0, about)
    row.setSizeHint(0, QSize(0, _CHECK_ROW_HEIGHT))
    if isinstance(parent, QTreeWidget):
        parent.addTopLevelItem(row)
    else:
        parent.addChild(row)
    return row


class _WrappedFindings(QStyledItemDelegate):
    """Gives a finding the height of all its lines. Qt doesn't measure wrapped text that spans columns."""

    def __init__(self, tree: QTreeWidget) -> None:
        super().__init__(tree)
        self._tree = tree

    def sizeHint(self, option: QStyleOptionViewItem, index: QModelIndex | QPersistentModelIndex) -> QSize:
        size = super().sizeHint(option, index.sibling(index.row(), 1))
        if not self._tree.isFirstColumnSpanned(index.row(), index.parent()):
            return size.expandedTo(super().sizeHint(option, index))
        room = QRect(0, 0, self._tree.viewport().width() - 3 * self._tree.indentation() - _TEXT_MARGINS, 0)
        text = option.fontMetrics.boundingRect(room, Qt.TextFlag.TextWordWrap, index.data() or "")
        return QSize(size.width(), size.height() + max(0, text.height() - option.fontMetrics.height()))


class ValidationResults:
    """A tree of tests with their findings. Trouble comes first, and the other tests are folded by their result."""

    def __init__(self, parent: QWidget) -> None:
        self.tree = tree_listing("findings", tr("Findings"), (tr("Test and finding"), tr("Result")), parent)
        header = self.tree.header()
        header.setStretchLastSection(False)
        header.setSectionResizeMode(0, QHeaderView.ResizeMode.Stretch)
        header.resizeSection(1, 115)
        self.tree.setUniformRowHeights(False)
        self.tree.setWordWrap(True)
        self.tree.setVerticalScrollMode(QTreeWidget.ScrollMode.ScrollPerPixel)
        self.tree.setItemDelegate(_WrappedFindings(self.tree))
        header.sectionResized.connect(self.tree.scheduleDelayedItemsLayout)
        self._ranks: list[int] = []
        self.groups: dict[Verdict, QTreeWidgetItem] = {}

    def clear(self) -> None:
        """Remove all results."""
        self._ranks.clear()
        self.groups.clear()
        self.tree.clear()

    def add(self, result: ValidationResult) -> None:
        """Add a test, expanded if it has found problems or lacks a fact that should have been read."""
        branch = QTreeWidgetItem([result.title, tr(VERDICTS[result.verdict])])
        branch.setIcon(0, icon(*ICONS[result.verdict]))
        reasons = [str(finding) for finding in result.findings if finding.verdict is Verdict.NOT_CHECKED]
        branch.setToolTip(0, " ".join((f"{label(result.category)}: {result.about}", *reasons[:1])))
        is_trouble = result.verdict in (Verdict.FAILED, Verdict.WARNING) or result.is_in_doubt
        if is_trouble:
            self._insert(branch, GRAVEST_FIRST.index(result.verdict))
        else:
            self._add_to_group(branch, result.verdict)
        for finding in sorted(result.findings, key=lambda finding: GRAVEST_FIRST.index(finding.verdict)):
            leaf = QTreeWidgetItem(branch, [str(finding)])
            leaf.setToolTip(0, str(finding))
            leaf.setFirstColumnSpanned(True)
        branch.setExpanded(is_trouble)

    def _insert(self, row: QTreeWidgetItem, rank: int) -> None:
        place = bisect_right(self._ranks, rank)
        self._ranks.insert(place, rank)
        self.tree.insertTopLevelItem(place, row)

    def _add_to_group(self, branch: QTreeWidgetItem, verdict: Verdict) -> None:
        if verdict not in self.groups:
            self.groups[verdict] = QTreeWidgetItem(["", tr(VERDICTS[verdict])])
            self.groups[verdict].setIcon(0, icon(*ICONS[verdict]))
            self._insert(self.groups[verdict], len(GRAVEST_FIRST) + _GROUP_ORDER.index(verdict))
        group = self.groups[verdict]
        group.addChild(branch)
        group.setText(0, counted(group.childCount(), "{count} test", "{count} tests"))

    def select_worst(self) -> None:
        """Select the first finding, unless the user has already selected a row."""
        first = self.tree.topLevelItem(0)
        if first is None or self.tree.selectedItems():
            return
        finding = first.child(0) if first.isExpanded() else None
        self.tree.setCurrentItem(finding or first)
