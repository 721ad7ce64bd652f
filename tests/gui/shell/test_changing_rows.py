"""Random changes to the lab while rows are selected, expanded and pointed at. A wrong index would crash Qt."""

import os
from itertools import count
from random import Random

import pytest
import shiboken6
from msgspec.structs import replace
from PySide6.QtCore import QEvent, QItemSelection, QItemSelectionModel, QModelIndex, QPoint, Qt
from PySide6.QtGui import QAccessible, QHelpEvent
from PySide6.QtTest import QAbstractItemModelTester, QTest
from PySide6.QtWidgets import QApplication, QToolTip, QTreeView

from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.values.ids import VmId
from hvgui.gui.model.objects import Kind, Ref, ref_of, tree_key, vm_ref
from hvgui.gui.shell.main_window import MainWindow
from hvgui.gui.tables import cells
from hvgui.gui.tables.tree_model import TreeModel
from tests.harness.window.mock_session import MockSession

pytestmark = pytest.mark.slow

SEEDS = range(int(os.environ.get("HVGUI_ROW_SEEDS", "1")))
_ONLY = QItemSelectionModel.SelectionFlag.ClearAndSelect
_TOGGLE = QItemSelectionModel.SelectionFlag.Toggle | QItemSelectionModel.SelectionFlag.Rows


class Changes:
    """What may happen to the rows of one window."""

    def __init__(self, window: MainWindow, session: MockSession, seed: int) -> None:
        self.window, self.session, self.random, self.bridge = window, session, Random(seed), window.context.bridge
        self.numbers = count(1000)
        self.on_lab = (self.add, self.delete, self.move, self.move, self.rename, self.file, self.report, self.go_back)
        self.by_hand = (self.filter, self.expand, self.select, self.select_all, self.click, self.sort, self.point)
        self.take_panes()

    def take_panes(self) -> None:
        self.panes = self.window.panes
        self.panes.reveal(Ref(Kind.SERVICES))
        self.tree, self.table = self.panes.inventory.tree, self.panes.details.tables["vms"]

    def vms(self) -> list:
        return self.random.sample(list(self.session.cluster.vms.values()), self.random.choice((1, 1, 3, 10)))

    def view(self) -> QTreeView:
        return self.random.choice((self.tree, self.tree, self.table))

    def place(self, view: QTreeView) -> QPoint:
        return QPoint(self.random.randrange(150), self.random.randrange(view.viewport().height()))

    def add(self) -> None:
        self.session.put(*(replace(vm, id=VmId(n := next(self.numbers)), name=f"{n % 7}N{n}") for vm in self.vms()))

    def delete(self) -> None:
        for vm in self.vms() if len(self.session.cluster.vms) > 20 else ():
            self.session.remove(vm.id)

    def move(self) -> None:
        owner = self.random.choice(list(self.session.cluster.nodes))
        self.session.put(*(replace(vm, owner=owner) for vm in self.vms()))

    def rename(self) -> None:
        self.session.put(*(replace(vm, name=f"R{next(self.numbers)}") for vm in self.vms()))

    def file(self) -> None:
        folders = self.panes.cluster_view.folders
        if folders.folders and self.random.random() < 0.4:
            folders.remove(Ref(Kind.FOLDER, self.random.choice(list(folders.folders))))
        else:
            folder = folders.add_folder(f"F{next(self.numbers)}", self.random.choice([0, *folders.folders]))
            folders.put(self.vms(), folder.number)

    def report(self) -> None:
        self.session.say(events=(Event(next(self.numbers), 0, Level.ERROR, "test", "one"),))

    def go_back(self) -> None:
        self.bridge.world_replaced.emit(self.session.opening())

    def filter(self) -> None:
        self.panes.inventory.line.setText(self.random.choice(("", "", "", "1", "sql", "node:hv02", "no such name")))

    def expand(self) -> None:
        index = self.random.choice([one for one in _indexes(self.panes.model) if self.panes.model.hasChildren(one)])
        self.tree.setExpanded(index, self.random.random() < 0.8)

    def select(self) -> None:
        view = self.view()
        view.selectionModel().setCurrentIndex(view.indexAt(self.place(view)), _TOGGLE)

    def select_all(self) -> None:
        self.view().selectAll()

    def click(self) -> None:
        view = self.view()
        QTest.mouseClick(
            view.viewport(), Qt.MouseButton.LeftButton, Qt.KeyboardModifier.ShiftModifier, self.place(view)
        )

    def sort(self) -> None:
        self.table.sort_by(self.random.randrange(3))

    def point(self) -> None:
        view = self.view()
        place = self.place(view)
        QTest.mouseMove(view.viewport(), place)
        QApplication.sendEvent(view.viewport(), QHelpEvent(QEvent.Type.ToolTip, place, view.mapToGlobal(place)))
        QToolTip.hideText()


def _indexes(model: TreeModel, parent: QModelIndex | None = None) -> list[QModelIndex]:
    parent = parent or QModelIndex()
    rows = [model.index(row, 0, parent) for row in range(model.rowCount(parent))]
    return [*rows, *(below for row in rows for below in _indexes(model, row))]


def _selected_keys(changes: Changes) -> set[int]:
    return set(map(changes.panes.model.key_at, changes.tree.selectionModel().selectedIndexes()))


def _read_aloud(view: QTreeView) -> None:
    """Ask for the cells as a screen reader does, which doesn't wait for the view's layout."""
    reader = QAccessible.queryAccessibleInterface(view)
    for number in range(min(12, reader.childCount())):
        if (cell := reader.child(number)) is not None:
            cell.text(QAccessible.Text.Name)


@pytest.mark.parametrize("seed", SEEDS)
def test_selection_expansion_and_old_indexes_survive_random_changes(
    window: MainWindow, mock_session: MockSession, seed: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(cells, "_MANY_CELLS", 40)
    changes, old = Changes(window, mock_session, seed), []
    for step in range(40):
        if step == 20:
            old.clear()
            window.show_lab(changes.bridge)
            QApplication.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)
            changes.take_panes()
        model, tree, table = changes.panes.model, changes.tree, changes.table
        if step == 38:  # It is slow, because it reads all rows after each signal.
            for one in (model, table.model(), changes.panes.events.model):
                QAbstractItemModelTester(one, QAbstractItemModelTester.FailureReportingMode.Fatal, one)
        for action in changes.random.sample(changes.by_hand, 2):
            action()
        old += changes.random.sample(_indexes(model), 2)
        selected, expanded, rows = _selected_keys(changes), set(tree.open_keys()), set(table.chosen_rows())
        page, hidden = changes.panes.details.ref, [table.isColumnHidden(n) for n in range(table.header().count())]

        changes.random.choice(changes.on_lab)()
        changes.bridge.tick()
        changes.panes.cluster_view.flush()

        _read_aloud(tree)
        for index in old:
            index.parent(), index.flags(), index.data(), model.rowCount(index)
        keys = set(map(model.key_at, _indexes(model)))
        assert _selected_keys(changes) == selected & keys
        assert all(tree.isExpanded(model.index_of(key)) for key in expanded & keys)
        assert all(model.key_at(model.index_of(key)) == key for key in keys)
        if not model.filter_text:
            assert {ref_of(key) for key in keys} >= set(map(vm_ref, mock_session.cluster.vms))
        if changes.panes.details.ref == page and selected <= keys:
            assert set(table.chosen_rows()) == rows.intersection(table.model().rows)
        assert table.model().rowCount() == len(table.model().rows)
        assert [table.isColumnHidden(n) for n in range(table.header().count())] == hidden
        assert tree.isColumnHidden(1)
        if changes.random.random() < 0.3:
            QApplication.processEvents()


@pytest.mark.parametrize("in_tree", [True, False])
def test_new_vm_does_not_join_a_selection_of_all(window: MainWindow, mock_session: MockSession, in_tree: bool) -> None:
    changes, first = Changes(window, mock_session, 0), mock_session.cluster.vms[VmId(0)]

    def add(*numbers: int) -> None:
        mock_session.put(*(replace(first, id=VmId(number), name=f"M{number}") for number in numbers))
        changes.bridge.tick()
        changes.panes.cluster_view.flush()

    add(*range(100, 1200, 2))
    model, services = changes.panes.model, changes.panes.model.index_of_ref(Ref(Kind.SERVICES))
    every = QItemSelection(model.index(0, 0, services), model.index(model.rowCount(services) - 1, 1, services))
    changes.tree.selectionModel().select(every, _ONLY) if in_tree else changes.table.selectAll()
    # Adds the range to the finished ones, as any later key press does.
    changes.tree.selectionModel().select(QItemSelection(), QItemSelectionModel.SelectionFlag.Select)
    before, kept = set(changes.panes.refs), []
    assert len(before) == len(mock_session.cluster.vms)
    for one in (model, changes.table.model()):
        one.layoutAboutToBeChanged.connect(lambda *_, one=one: kept.append(len(one.persistentIndexList())))
    add(501)
    assert set(changes.panes.refs) == before
    assert max(kept) < 100


def test_items_that_indexes_point_to_are_never_deleted_and_do_not_pile_up(window: MainWindow) -> None:
    model, line = window.panes.model, window.panes.inventory.line
    seen = {}
    for text in ("sql", "no such name", "") * 5:
        seen |= {id(item): item for item in model._items.values()}
        line.setText(text)
    assert all(map(shiboken6.isValid, seen.values()))
    assert len(seen) <= 2 * len(model._items)
    assert model.index_of(tree_key(Ref(Kind.NODES))).data() == "Nodes"
