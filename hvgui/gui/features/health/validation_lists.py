"""The two lists of Validate: the tests to run, and what they have found."""

from bisect import bisect_right
from collections.abc import Sequence

from PySide6.QtCore import QModelIndex, QPersistentModelIndex, QRect, QSize, Qt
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
from hvgui.cluster.results.validation import GRAVEST_FIRST, Category, ValidationFinding, ValidationResult, Verdict
from hvgui.cluster.rules.knowledge.assumed_figures import with_mark
from hvgui.cluster.values.ids import LunId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.features.health.shared_causes import SharedCause, own_findings, shared_causes
from hvgui.gui.model.labels.storage import use_text
from hvgui.gui.model.labels.validation import ICONS, VERDICTS
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.forms.lists import tree_listing
from hvgui.lab.validation.definitions import ValidatedCluster, ValidationTest
from hvgui.lab.validation.running import ALL_TESTS

_CHECKED = Qt.CheckState.Checked
_UNCHECKED = Qt.CheckState.Unchecked
_CHECK_ROW_HEIGHT = 26
_GROUP_ORDER = (Verdict.CANCELLED, Verdict.NOT_CHECKED, Verdict.SUCCESS, Verdict.NOT_APPLICABLE)
_TEXT_MARGINS = 24
"""At least what the style keeps free at both sides of a row's text."""


class ValidationSelection:
    """A tree with check boxes for the tests by category, and for the disks in use that tests may take offline."""

    def __init__(self, parent: QWidget) -> None:
        self.tree = tree_listing("tests tree", tr("Tests"), (tr("Tests to run"),), parent)
        self.tree.header().setSectionResizeMode(QHeaderView.ResizeMode.Stretch)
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
        room = QRect(0, 0, self._tree.viewport().width() - _depth(index) * self._tree.indentation() - _TEXT_MARGINS, 0)
        text = option.fontMetrics.boundingRect(room, Qt.TextFlag.TextWordWrap, index.data() or "")
        return QSize(size.width(), size.height() + max(0, text.height() - option.fontMetrics.height()))


def _depth(index: QModelIndex | QPersistentModelIndex) -> int:
    return 1 + _depth(index.parent()) if index.isValid() else 0


def _add_findings(branch: QTreeWidgetItem, findings: Sequence[ValidationFinding]) -> None:
    for finding in sorted(findings, key=lambda finding: GRAVEST_FIRST.index(finding.verdict)):
        leaf = QTreeWidgetItem(branch, [str(finding)])
        leaf.setToolTip(0, str(finding))
        leaf.setFirstColumnSpanned(True)


class ValidationResults:
    """A tree of tests with their findings. Trouble comes first, and the other tests are folded by their result."""

    def __init__(self, parent: QWidget) -> None:
        self.tree = tree_listing("findings", tr("Findings"), (tr("Test and finding"), tr("Result")), parent)
        header = self.tree.header()
        header.hide()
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
        self._rows: dict[str, QTreeWidgetItem] = {}
        self._rated_rows: list[tuple[QTreeWidgetItem, Verdict]] = []

    def clear(self) -> None:
        """Remove all results."""
        self._ranks.clear()
        self.groups.clear()
        self._rows.clear()
        self._rated_rows.clear()
        self.tree.clear()

    def add(self, result: ValidationResult, causes: Sequence[SharedCause] = ()) -> None:
        """Add a test, expanded if it has found problems or lacks a fact that should have been read."""
        branch = self._new_test_row(result)
        is_trouble = result.verdict in (Verdict.FAILED, Verdict.WARNING) or result.is_in_doubt
        if is_trouble:
            self._insert(branch, GRAVEST_FIRST.index(result.verdict))
        else:
            self._add_to_group(branch, result.verdict)
        _add_findings(branch, own_findings(result, causes))
        branch.setExpanded(is_trouble)

    def gather_shared_causes(self, results: Sequence[ValidationResult]) -> None:
        """List all results again if many tests have the same finding, which is then shown once."""
        causes = shared_causes(results)
        if not causes:
            return
        selected = self.selected_test if self.tree.selectedItems() else None
        self.clear()
        for cause in causes:
            self._add_cause(cause)
        for result in results:
            if result.id not in self._rows:
                self.add(result, causes)
        if selected is not None:
            self.select(selected)

    def _add_cause(self, cause: SharedCause) -> None:
        title = tr("{count} tests with the same cause", count=len(cause.results))
        branch = self._new_row(title, cause.verdict)
        self._insert(branch, GRAVEST_FIRST.index(cause.verdict))
        _add_findings(branch, cause.findings)
        tests = QTreeWidgetItem(branch, [tr("Affected tests")])
        for result in cause.results:
            row = self._new_test_row(result)
            tests.addChild(row)
            _add_findings(row, [finding for finding in result.findings if finding not in cause.findings])
        branch.setExpanded(True)

    def _new_row(self, title: str, verdict: Verdict) -> QTreeWidgetItem:
        row = QTreeWidgetItem([title, tr(VERDICTS[verdict])])
        row.setIcon(0, icon(*ICONS[verdict]))
        self._rated_rows.append((row, verdict))
        return row

    def _new_test_row(self, result: ValidationResult) -> QTreeWidgetItem:
        row = self._rows[result.id] = self._new_row(result.title, result.verdict)
        reasons = [str(finding) for finding in result.findings if finding.verdict is Verdict.NOT_CHECKED]
        row.setToolTip(0, " ".join((f"{label(result.category)}: {result.about}", *reasons[:1])))
        return row

    def _insert(self, row: QTreeWidgetItem, rank: int) -> None:
        place = bisect_right(self._ranks, rank)
        self._ranks.insert(place, rank)
        self.tree.insertTopLevelItem(place, row)

    def _add_to_group(self, branch: QTreeWidgetItem, verdict: Verdict) -> None:
        if verdict not in self.groups:
            self.groups[verdict] = self._new_row("", verdict)
            self._insert(self.groups[verdict], len(GRAVEST_FIRST) + _GROUP_ORDER.index(verdict))
        group = self.groups[verdict]
        group.addChild(branch)
        group.setText(0, counted(group.childCount(), "{count} test", "{count} tests"))

    def unfold_if_all_is_well(self) -> None:
        """Show the names of all tests if there is no trouble that they would bury."""
        if self.tree.topLevelItemCount() == len(self.groups):
            for group in self.groups.values():
                group.setExpanded(True)

    def recolor_icons(self) -> None:
        """Give all rows the icons of the present color scheme."""
        for row, verdict in self._rated_rows:
            row.setIcon(0, icon(*ICONS[verdict]))

    def select(self, test_id: str) -> None:
        """Select a test and show its findings, if it has a result."""
        if row := self._rows.get(test_id):
            row.setExpanded(True)
            self.tree.setCurrentItem(row)
            self.tree.scrollToItem(row, QTreeWidget.ScrollHint.PositionAtTop)

    @property
    def selected_test(self) -> str | None:
        """The ID of the test whose row or finding is selected."""
        current = self.tree.currentItem()
        rows = () if current is None else (current, current.parent())
        return next((test_id for test_id, row in self._rows.items() if any(row is other for other in rows)), None)

    def select_worst(self) -> None:
        """Select the first finding, unless the user has already selected a row."""
        first = self.tree.topLevelItem(0)
        if first is None or self.tree.selectedItems():
            return
        finding = first.child(0) if first.isExpanded() else None
        self.tree.setCurrentItem(finding or first)
