"""The Validate a Configuration Wizard: select tests and disks, follow the progress, and review the results."""

from __future__ import annotations

from pathlib import Path

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QLabel, QPushButton, QTreeWidgetItem, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.results.validation import GRAVEST_FIRST, Category, ValidationReport, Verdict
from hvgui.cluster.values.ids import LunId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.labels.storage import use_text
from hvgui.gui.model.labels.validation import ICONS, TONES, VERDICTS, counted_verdicts, view_report
from hvgui.gui.style.icons import icon
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Explanation, Label, WrappedLabel, hbox, push_button, spring
from hvgui.gui.widgets.dialogs import Page
from hvgui.gui.widgets.file_dialogs import ask_new_file
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import options
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.forms.lists import ListedRow, row_checks, tree_listing
from hvgui.gui.widgets.validation_page import Prepared, ValidationProgressPage
from hvgui.gui.widgets.wizard import ConfirmationPage, Wizard, WizardSummary
from hvgui.lab.validation.definitions import ValidatedCluster, ValidationTest
from hvgui.lab.validation.running import ALL_TESTS, ValidationPlan, write_report

_TEST = Qt.ItemDataRole.UserRole
_CHECKED, _UNCHECKED = Qt.CheckState.Checked, Qt.CheckState.Unchecked

_FINDING_LINES = 3


class ValidationWizard(Wizard):
    """Opens beside the window, which can still be used. Closes with the lab."""

    def __init__(self, context: CommandContext) -> None:
        super().__init__(tr("Validate {cluster}", cluster=context.cluster.name), "validation wizard", context.parent)
        self._context = context
        self.options = OptionsPage()
        self.tests = TestsPage(self.options)
        self.disks = DisksPage(context.cluster, self.tests)
        self.confirmation = ConfirmationPage(
            (tr("Confirmation"), tr("The following tests will run."), tr("&Validate")),
            lambda: decided(context.cluster, self.tests.tests, len(self.disks.taken)),
        )
        self.running = ValidationProgressPage(self._prepared)
        self.summary = ValidationSummaryPage(self.running)
        self.resize(900, 600)
        self.begin((self.options, self.tests, self.disks, self.confirmation, self.running, self.summary))

    def _prepared(self) -> Prepared:
        """Return a copy of the current cluster."""
        bridge = self._context.bridge
        cluster = self._context.cluster.fork()
        time_ns = bridge.time_ns if bridge is not None else 0
        lab = bridge.session.path if bridge is not None else None
        return lambda: cluster, ValidationPlan(self.tests.tests, self.disks.taken, lab_time_ns=time_ns), lab


class OptionsPage(FormPage):
    """Selects all tests or some of them."""

    def __init__(self) -> None:
        ways = (
            Choice(True, tr("Run &all tests (recommended)")),
            Choice(False, tr("Run only tests I &select")),
        )
        self.runs_all = options("all tests", "", True, ways)
        count = f"{len(ALL_TESTS):,}"
        super().__init__(
            tr("Testing options"),
            tr(
                "Validation tests nodes, networks, storage and the cluster configuration, and reports problems. "
                "It doesn't change anything in the lab."
            ),
            "testing options",
            (
                self.runs_all,
                Explanation(tr("There are {count} tests in five categories. They take a few seconds.", count=count)),
            ),
        )
        self.column.addStretch()


class TestsPage(Page):
    """A tree of categories and tests with check boxes."""

    __test__ = False

    def __init__(self, options: OptionsPage) -> None:
        super().__init__(tr("Test selection"), tr("Select the categories or tests to run."), "test selection")
        self._options = options
        self.tree = tree_listing("tests tree", tr("Tests"), (), self)
        self.explained = WrappedLabel(parent=self, role="muted")
        self.explained.setMinimumHeight(self.fontMetrics().height() * 2)
        self._leaves: list[QTreeWidgetItem] = []
        for category in Category:
            branch = QTreeWidgetItem(self.tree, [label(category)])
            branch.setFlags(branch.flags() | Qt.ItemFlag.ItemIsUserCheckable | Qt.ItemFlag.ItemIsAutoTristate)
            for test in (one for one in ALL_TESTS if one.category is category):
                leaf = QTreeWidgetItem(branch, [test.title])
                leaf.setData(0, _TEST, test.id)
                leaf.setFlags(leaf.flags() | Qt.ItemFlag.ItemIsUserCheckable)
                leaf.setCheckState(0, _CHECKED)
                leaf.setToolTip(0, test.about)
                self._leaves.append(leaf)
        self.tree.expandAll()
        self.column.addWidget(self.tree, 1)
        self.column.addWidget(self.explained)
        self.tree.itemChanged.connect(self.changed)
        self.tree.currentItemChanged.connect(self._explain)

    @property
    def tests(self) -> tuple[ValidationTest, ...]:
        """The selected tests."""
        if self._options.runs_all.value:
            return ALL_TESTS
        ticked = {str(leaf.data(0, _TEST)) for leaf in self._leaves if leaf.checkState(0) is _CHECKED}
        return tuple(test for test in ALL_TESTS if test.id in ticked)

    def tick(self, ids: set[str]) -> None:
        """Select these tests only."""
        for leaf in self._leaves:
            leaf.setCheckState(0, _CHECKED if leaf.data(0, _TEST) in ids else _UNCHECKED)

    def entered(self) -> None:
        self.tree.setCurrentItem(self._leaves[0])

    def _explain(self, item: QTreeWidgetItem | None) -> None:
        self.explained.setText(item.toolTip(0) if item is not None else "")

    def is_wanted(self) -> bool:
        return not self._options.runs_all.value

    def why_not(self) -> str:
        return "" if self.tests else tr("No tests are selected. Select at least one.")

    def first_field(self) -> QWidget:
        return self.tree


class DisksPage(FormPage):
    """Lists disks that are in use, and whether to take them offline for the tests."""

    def __init__(self, cluster: Cluster, tests: TestsPage) -> None:
        self._tests, luns = tests, [cluster.luns[lun] for lun in sorted(ValidatedCluster(cluster).in_use)]
        self._in_use = tuple(lun.id for lun in luns)
        rows = {lun.id: ListedRow((lun.name, format_bytes(lun.size_bytes), use_text(lun))) for lun in luns}
        titles = (tr("Disk"), tr("Size"), tr("Used by"))
        self.ticked = row_checks("disks in use", tr("Disks in use"), titles, rows)
        every = push_button(tr("Take a&ll offline"), "all disks", lambda: self._tick(self._in_use))
        none = push_button(tr("&Skip all"), "no disks", lambda: self._tick(()))
        buttons = QWidget()
        buttons.setLayout(hbox(every, none, spring(), margins=0))
        super().__init__(
            tr("Review storage status"),
            tr(
                "These disks are online and in use. On a real cluster, testing a disk takes it and its virtual "
                "machines offline, so these disks are skipped unless you select them. Here the tests use a copy "
                "of the cluster and don't interrupt anything."
            ),
            "storage status",
            (self.ticked, buttons),
        )

    def _tick(self, luns: tuple[LunId, ...]) -> None:
        self.ticked.value = luns

    @property
    def taken(self) -> frozenset[LunId]:
        """The disks that will be taken offline."""
        return frozenset(self.ticked.value) if self.is_wanted() else frozenset()

    def is_wanted(self) -> bool:
        return bool(self._in_use) and any(test.is_of_disks for test in self._tests.tests)


def decided(cluster: Cluster, tests: tuple[ValidationTest, ...], taken: int) -> WizardSummary:
    """Return a summary of the tests that will run."""
    disks = tr("No disks will be taken offline.")
    if taken:
        disks = counted(taken, "{count} disk will be taken offline.", "{count} disks will be taken offline.")
    summary = tr(
        "{tests} on {cluster} ({nodes}). {disks}",
        cluster=cluster.name,
        nodes=counted(len(cluster.nodes), "{count} node", "{count} nodes"),
        tests=counted(len(tests), "{count} test", "{count} tests"),
        disks=disks,
    )
    in_order = sorted(tests, key=lambda one: list(Category).index(one.category))
    return WizardSummary((summary, *(f"{label(test.category)}: {test.title}" for test in in_order)))


class ValidationSummaryPage(Page):
    """Lists tests with their findings, the most serious first."""

    def __init__(self, running: ValidationProgressPage) -> None:
        super().__init__(tr("Summary"), "", "summary")
        self._running, self.next_text = running, tr("&Finish")
        self.conclusion, self.counts, self.said = QLabel(self), QLabel(self), QLabel(self)
        for line, name in (
            (self.conclusion, "conclusion"),
            (self.counts, "verdict counts"),
            (self.said, "report said"),
        ):
            line.setObjectName(name)
            line.setWordWrap(True)
        self.tree = tree_listing(
            "findings", tr("Findings"), (tr("Test and finding"), tr("Result")), self, widths=(440,)
        )
        # Always as tall as a long finding, so that the list doesn't move while the user goes through it.
        self.told = Label(parent=self, name="finding told")
        self.told.setWordWrap(True)
        self.told.setFixedHeight(self.fontMetrics().lineSpacing() * _FINDING_LINES)
        self.told.setTextInteractionFlags(Qt.TextInteractionFlag.TextSelectableByMouse)
        self.told.setAlignment(Qt.AlignmentFlag.AlignTop)
        self.tree.currentItemChanged.connect(self._show_finding)
        self.view = QPushButton(tr("View &report..."), self)
        self.view.setObjectName("view report")
        self.save = QPushButton(tr("&Save report as..."), self)
        self.save.setObjectName("save report")
        row = hbox()
        for button in (self.view, self.save):
            button.setAutoDefault(False)
            row.addWidget(button)
        row.addWidget(self.said, 1)
        for widget in (self.conclusion, self.counts):
            self.column.addWidget(widget)
        self.column.addWidget(self.tree, 1)
        self.column.addWidget(self.told)
        self.column.addLayout(row)
        self.view.clicked.connect(self._view)
        self.save.clicked.connect(self._ask_save)

    @property
    def report(self) -> ValidationReport | None:
        """The results of the tests."""
        return self._running.done.report if self._running.done is not None else None

    def entered(self) -> None:
        done = self._running.done
        if done is None:
            return
        report = done.report
        self.conclusion.setText(f"{tr(VERDICTS[report.verdict])}. {tr(report.conclusion)}")
        set_tone(self.conclusion, TONES.get(report.verdict, ""))
        count = counted(len(report.results), "{count} test", "{count} tests")
        self.counts.setText(tr("{count}: {shown}.", count=count, shown=counted_verdicts(report.counts)))
        self.view.setEnabled(done.path is not None)
        self.view.setToolTip("" if done.path is not None else self._not_kept())
        self._show_message(self._not_kept() if done.path is None else "", "bad")
        self._fill(report)

    def _not_kept(self) -> str:
        why = self._running.done.not_kept if self._running.done is not None else ""
        return tr("The report couldn't be saved in the data folder ({why}). Save it in another folder.", why=why)

    def _fill(self, report: ValidationReport) -> None:
        """List the tests, and expand those with findings."""
        self.tree.clear()
        for result in sorted(report.results, key=lambda one: GRAVEST_FIRST.index(one.verdict)):
            branch = QTreeWidgetItem(
                self.tree, [f"{label(result.category)}: {result.title}", tr(VERDICTS[result.verdict])]
            )
            branch.setIcon(0, icon(*ICONS[result.verdict]))
            branch.setToolTip(0, result.about)
            for finding in result.findings:
                leaf = QTreeWidgetItem(branch, [str(finding), tr(VERDICTS[finding.verdict])])
                leaf.setToolTip(0, str(finding))
                leaf.setFirstColumnSpanned(True)
            branch.setExpanded(result.verdict in (Verdict.FAILED, Verdict.WARNING))
        first = self.tree.topLevelItem(0)
        if first is not None:
            self.tree.setCurrentItem(first.child(0) or first)

    def _show_finding(self, item: QTreeWidgetItem | None) -> None:
        """Show the full text of the selected row."""
        words = item.toolTip(0) if item is not None else ""
        self.told.setText(words)
        self.told.setToolTip(words)

    def _view(self) -> None:
        done = self._running.done
        if done is not None and done.path is not None:
            self._show_message(view_report(done.path), "bad")

    def _ask_save(self) -> None:
        kinds = (tr("Web pages (*.html)"),)
        ask_new_file(self, tr("Save report"), kinds, self.save_to, name="save report file")

    def save_to(self, path: str) -> None:
        """Save the report and confirm it."""
        if self.report is None:
            return
        try:
            write_report(self.report, Path(path))
        except OSError as error:
            self._show_message(tr("Can't save the report: {why}.", why=(error.strerror or str(error)).lower()), "bad")
            return
        self._show_message(tr("The report was saved as {path}.", path=path), "")

    def _show_message(self, text: str, tone: str) -> None:
        set_tone(self.said, tone)
        self.said.setText(text)
