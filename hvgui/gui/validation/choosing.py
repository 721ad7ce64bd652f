"""The pages that select tests and disks."""

from __future__ import annotations

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QTreeWidget, QTreeWidgetItem, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import LunId
from hvgui.cluster.labels import label
from hvgui.cluster.units import format_bytes
from hvgui.cluster.validation import Category
from hvgui.gui.kit.boxes import called, hbox, spring
from hvgui.gui.kit.buttons import push_button
from hvgui.gui.kit.choices import Choice
from hvgui.gui.kit.confirmation_page import Decided
from hvgui.gui.kit.fields import options
from hvgui.gui.kit.form_page import FormPage
from hvgui.gui.kit.listing import ListedRow, row_ticks
from hvgui.gui.kit.page import Page
from hvgui.gui.kit.wrapped_label import Words, WrappedLabel
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.storage_labels import use_words
from hvgui.lab.validation.all_tests import ALL_TESTS
from hvgui.lab.validation.subject import Subject
from hvgui.lab.validation.table import ValidationTest

_TEST = Qt.ItemDataRole.UserRole
_CHECKED, _UNCHECKED = Qt.CheckState.Checked, Qt.CheckState.Unchecked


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
                Words(tr("There are {count} tests in five categories. They take a few seconds.", count=count)),
            ),
        )
        self.column.addStretch()


class TestsPage(Page):
    """A tree of categories and tests with check boxes."""

    __test__ = False

    def __init__(self, options: OptionsPage) -> None:
        super().__init__(tr("Test selection"), tr("Select the categories or tests to run."), "test selection")
        self._options = options
        self.tree = called(QTreeWidget(self), "tests tree", tr("Tests"))
        self.tree.setProperty("role", "ticks")
        self.tree.setHeaderHidden(True)
        self.tree.setUniformRowHeights(True)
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
        self._tests, luns = tests, [cluster.luns[lun] for lun in sorted(Subject(cluster).in_use)]
        self._in_use = tuple(lun.id for lun in luns)
        rows = {lun.id: ListedRow((lun.name, format_bytes(lun.size_bytes), use_words(lun))) for lun in luns}
        titles = (tr("Disk"), tr("Size"), tr("Used by"))
        self.ticked = row_ticks("disks in use", tr("Disks in use"), titles, rows)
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


def decided(cluster: Cluster, tests: tuple[ValidationTest, ...], taken: int) -> Decided:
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
    return Decided((summary, *(f"{label(test.category)}: {test.title}" for test in in_order)))
