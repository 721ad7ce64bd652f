"""Tables can be sorted by any column and filtered, and follow the cluster while they are visible."""

import cProfile
from functools import partial

import msgspec
import numpy as np
import pytest
from PySide6.QtCore import SIGNAL, QItemSelection, QItemSelectionModel, QPersistentModelIndex, QPoint, Qt
from PySide6.QtTest import QAbstractItemModelTester
from PySide6.QtWidgets import QApplication, QStyle, QTreeView
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.storage import DetachedDisk, VirtualDisk
from hvgui.cluster.records.storage_pool import PoolVolume, Resiliency, StoragePool
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.rules.fault_domains import FaultDomain
from hvgui.cluster.rules.storage.pool_capacity import node_drives
from hvgui.cluster.values.ids import NodeId, SanId, VmId, VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.gui.details.object_tabs import PAGES
from hvgui.gui.details.properties import properties
from hvgui.gui.details.state_line import state_line
from hvgui.gui.details.tiles import tiles
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import OF_PEOPLE, Kind, Ref, link_ref, node_ref, place_ref, switch_ref, vm_ref
from hvgui.gui.style.theme import colors
from hvgui.gui.tables.cells import CellDelegate
from hvgui.gui.tables.node_columns import NODE_TABLE
from hvgui.gui.tables.record_table import RecordTable
from hvgui.gui.tables.stored_files import table_for
from hvgui.gui.tables.table_model import Column, TableKind, TableModel
from hvgui.gui.tables.table_view import TableView
from hvgui.gui.tables.vm_columns import VM_TABLE
from tests.harness.window.mock_session import MockSession

TABLES = [(kind, table, rows) for kind, page in PAGES.items() if kind not in OF_PEOPLE for table, rows in page.tables]
ONE_OF_EACH = [
    *(Ref(kind) for kind in Kind if kind <= Kind.EVENTS),
    vm_ref(0),
    node_ref(1),
    Ref(Kind.SAN, 0),
    Ref(Kind.LUN, 0),
    Ref(Kind.VOLUME, 0),
    Ref(Kind.NETWORK, 0),
    Ref(Kind.SWITCHES),
    switch_ref("Client"),
    link_ref(1, 0),
]


def _sample(time_ns: int, cpu: list[float], nodes: int = 3) -> MetricsSample:
    vms = np.array(cpu)
    node = np.full(nodes, 0.25)
    return MetricsSample(time_ns, node, node * 1e9, node * 1e6, node * 2e6, vms, vms, vms * 1e9, vms * 1e9)


def _vm_table(cluster_view: ClusterView) -> RecordTable:
    table = RecordTable(VM_TABLE, cluster_view)
    QAbstractItemModelTester(table, QAbstractItemModelTester.FailureReportingMode.Fatal, table)
    kind = Ref(Kind.SERVICES)
    table.show_scope(partial(PAGES[Kind.SERVICES].tables[0][1], kind))
    table.set_shown(True)
    return table


def _column(table: RecordTable, name: str) -> int:
    return [column.id for column in table.columns].index(name)


def _texts(table: RecordTable, name: str) -> list[str]:
    column = _column(table, name)
    return [str(table.index(row, column).data()) for row in range(table.rowCount())]


@pytest.mark.slow(but=["SERVICES-vms"])
@pytest.mark.parametrize(("kind", "table", "rows"), TABLES, ids=[f"{k.name}-{t.id}" for k, t, _ in TABLES])
def test_every_table_shows_and_sorts_every_column(office_facts, kind, table, rows) -> None:  # type: ignore[no-untyped-def]
    for number in range(3):
        path = f"C:\\ClusterStorage\\Volume1\\loose{number}.vhd"
        loose = VirtualDisk(f"loose{number}.vhd", 10 * GIB, file_bytes=GIB, path=path, volume=VolumeId(0))
        office_facts.cluster.put(DetachedDisk(loose, "SQL01"))
    cluster = office_facts.cluster
    for record in (cluster.nodes[NodeId(0)], cluster.sans[SanId(0)]):
        cluster.put(msgspec.structs.replace(record, site="North"))
    if kind is Kind.POOL:
        volumes = tuple(PoolVolume(lun, Resiliency.TWO_WAY, GIB) for lun in cluster.luns)
        cluster.put(StoragePool(drives=node_drives(NodeId(0), cache_count=2, cache_bytes=GIB), volumes=volumes))
    made = table_for(table, office_facts)
    QAbstractItemModelTester(made, QAbstractItemModelTester.FailureReportingMode.Fatal, made)
    refs = {Kind.SWITCH: switch_ref("Client"), Kind.PLACE: place_ref(FaultDomain("North"))}
    made.show_scope(partial(rows, refs.get(kind, Ref(kind))))
    made.set_shown(True)
    assert made.rowCount() > 0
    before = set(made.rows)
    for number in range(made.columnCount()):
        for order in Qt.SortOrder:
            made.sort(number, order)
            assert set(made.rows) == before
        assert all(made.index(row, number).data() is not None for row in range(made.rowCount()))


def test_sorting_by_cpu_puts_the_busiest_first(
    office_facts: ClusterView, office_bridge: Bridge, mock_session: MockSession
) -> None:
    table = _vm_table(office_facts)
    mock_session.say(samples=(_sample(1, [number / 100 for number in range(25)]),))
    office_bridge.tick()
    table.sort(_column(table, "cpu"), Qt.SortOrder.DescendingOrder)
    numbers = [int(text.rstrip(" %")) for text in _texts(table, "cpu") if text]
    assert numbers == sorted(numbers, reverse=True)
    assert numbers[0] >= 23  # the one with 24 % is off


def test_sort_keys_of_many_vms_are_the_values_of_their_cells(
    office_facts: ClusterView, office_bridge: Bridge, mock_session: MockSession
) -> None:
    cluster = mock_session.cluster
    mock_session.put(msgspec.structs.replace(cluster.nodes[NodeId(2)], unanswered_since_ns=0))
    waiting, full, starving = cluster.vms_on(NodeId(1))[1:4]
    mock_session.put(msgspec.structs.replace(cluster.vms[waiting], pending="Waiting"))
    mock_session.put(msgspec.structs.replace(cluster.vms[full], lacks_room=True))
    mock_session.say(samples=(_sample(1, [0.5, np.nan, 0.0, 0.25] * 5),))
    office_bridge.tick()
    office_facts.starving = {starving}
    vms = list(office_facts.cluster.vms.values())
    for column in map(VM_TABLE.column, ("state", "doing", "cpu", "memory")):
        values = [column.value(office_facts, vm) for vm in vms]
        if column.id == "memory":
            values = [memory and (memory.demand_bytes or memory.assigned_bytes) for memory in values]
        assert column.sort_keys(office_facts, iter(vms)) == values, column.id


def test_selection_survives_reordering(office_facts: ClusterView) -> None:
    table = _vm_table(office_facts)
    index = QPersistentModelIndex(table.index_of(vm_ref(7)))
    name = index.data()
    table.sort(0, Qt.SortOrder.DescendingOrder)
    assert index.data() == name
    table.set_filter("")
    assert table.nothing == "No virtual machines."
    table.set_filter(str(name).lower())
    assert index.data() == name
    table.set_filter("nothing has this name")
    assert table.nothing == "No items match the filter."
    assert not index.isValid()


def test_node_table_follows_its_vms(
    office_facts: ClusterView, office_bridge: Bridge, mock_session: MockSession
) -> None:
    table = RecordTable(VM_TABLE, office_facts)
    table.show_scope(partial(PAGES[Kind.NODE].tables[0][1], node_ref(0)))
    table.set_shown(True)
    vm = mock_session.cluster.vms[mock_session.cluster.vms_on(NodeId(1))[0]]
    mock_session.put(msgspec.structs.replace(vm, owner=NodeId(0)))
    office_bridge.tick()
    office_facts.flush()
    assert vm.name in _texts(table, "name")
    mock_session.remove(vm.id)
    office_bridge.tick()
    office_facts.flush()
    assert vm.name not in _texts(table, "name")


def test_states_have_text_and_an_icon(
    office_facts: ClusterView, office_bridge: Bridge, mock_session: MockSession
) -> None:
    table = _vm_table(office_facts)
    vm = mock_session.cluster.vms[VmId(0)]
    mock_session.put(msgspec.structs.replace(vm, state=VmState.CRITICAL))
    office_bridge.tick()
    office_facts.flush()
    row = table.index_of(vm_ref(0))
    assert row.siblingAtColumn(_column(table, "state")).data() == "Critical"
    assert not row.data(Qt.ItemDataRole.DecorationRole).isNull()
    assert office_facts.states[VmState.CRITICAL] == 1


@pytest.mark.slow(but=["CLUSTER"])
@pytest.mark.parametrize("ref", ONE_OF_EACH, ids=[ref.kind.name for ref in ONE_OF_EACH])
def test_every_kind_of_object_has_a_header_and_properties(office_facts: ClusterView, ref: Ref) -> None:
    shown = tiles(office_facts, ref)
    assert len(shown) <= 5
    assert all(tile.caption and tile.figure for tile in shown)
    assert state_line(office_facts, ref).rest
    for heading, rows in properties(office_facts, ref):
        assert heading
        assert all(caption and value for caption, value in rows)


def test_columns_and_sort_are_remembered(qtbot: QtBot, office_facts: ClusterView) -> None:
    view = TableView(RecordTable(NODE_TABLE, office_facts))
    qtbot.addWidget(view)
    view.setColumnHidden(1, True)
    view.setColumnHidden(9, False)
    view.sortByColumn(2, Qt.SortOrder.DescendingOrder)
    view.setColumnWidth(0, 222)
    view.keep_settings()
    again = TableView(RecordTable(NODE_TABLE, office_facts))
    qtbot.addWidget(again)
    assert again.isColumnHidden(1)
    assert not again.isColumnHidden(9)
    assert again.columnWidth(0) == 222
    assert again.header().sortIndicatorSection() == 2


def _set_points(view: TableView, points: int) -> None:
    font = view.font()
    font.setPointSize(points)
    view.setFont(font)


def test_columns_follow_the_size_of_text_and_give_way_to_the_one_that_takes_the_rest(qtbot: QtBot) -> None:
    name = Column("name", "Name", lambda _, row: row, 30, min_width=10)
    kind = TableKind("lending", "Rows", (name, Column("status", "Status", lambda _, row: row, 30, takes_rest=True)))
    view = TableView(TableModel(kind))
    qtbot.addWidget(view)
    usual_width = view.columnWidth(0)
    view.resize(8 * usual_width, 100)
    view.show()
    _set_points(view, 20)
    large_width = view.columnWidth(0)
    assert large_width > 1.5 * usual_width
    view.resize(large_width * 3 // 2, 100)
    assert view.columnWidth(0) == view.viewport().width() - large_width
    view.keep_settings()
    view.resize(large_width, 100)
    assert view.columnWidth(0) == large_width // 3
    again = TableView(TableModel(kind))
    qtbot.addWidget(again)
    again.resize(8 * usual_width, 100)
    again.show()
    assert again.columnWidth(0) == usual_width


def test_overlapping_ranges_choose_each_row_once_and_in_order(qtbot: QtBot, office_facts: ClusterView) -> None:
    table = _vm_table(office_facts)
    view = TableView(table)
    qtbot.addWidget(view)
    ranges = QItemSelection()
    for first, last in ((9, 9), (2, 6), (3, 4), (6, 7)):
        ranges.select(table.index(first, 0), table.index(last, table.columnCount() - 1))
    view.selectionModel().select(ranges, QItemSelectionModel.SelectionFlag.Select)
    assert view.chosen_rows() == tuple(table.rows[number] for number in (2, 3, 4, 5, 6, 7, 9))


def test_qt_does_not_search_changed_cells_for_items(office_facts: ClusterView) -> None:
    assert not RecordTable(VM_TABLE, office_facts).receivers(SIGNAL("dataChanged(QModelIndex,QModelIndex,QList<int>)"))


def test_nothing_acts_on_rows_that_a_filter_hides(qtbot: QtBot, office_facts: ClusterView) -> None:
    table = _vm_table(office_facts)
    view = TableView(table)
    qtbot.addWidget(view)
    view.selectAll()
    assert len(view.chosen_rows()) == 25
    with qtbot.waitSignal(view.chosen) as told:
        table.set_filter(office_facts.cluster.vms[VmId(3)].name)
    assert told.args is not None
    assert vm_ref(3) in told.args[0]
    assert set(told.args[0]) == set(table.rows)


def test_selected_rows_are_copied_as_shown(qtbot: QtBot, office_facts: ClusterView) -> None:
    table = RecordTable(NODE_TABLE, office_facts)
    view = TableView(table)
    qtbot.addWidget(view)
    table.show_scope(partial(PAGES[Kind.NODES].tables[0][1], Ref(Kind.NODES)))
    table.set_shown(True)
    for number in range(2, table.columnCount()):
        view.setColumnHidden(number, True)
    view.header().moveSection(1, 0)
    view.choose((node_ref(1), node_ref(0)))
    view.copy()
    first, second = (office_facts.cluster.nodes[NodeId(number)].name for number in (0, 1))
    assert QApplication.clipboard().text() == f"Up\t{first}\nUp\t{second}"


def test_copied_name_is_not_pasted_as_a_formula(qtbot: QtBot) -> None:
    columns = (Column("name", "Name", lambda _, row: row[0]), Column("size", "Size", lambda _, row: row[1]))
    table = TableModel(TableKind("names", "Names", columns, key=lambda row: row[0]))
    view = TableView(table)
    qtbot.addWidget(view)
    table.show_rows([("=1+1", "-2")])
    view.selectAll()
    view.copy()
    assert QApplication.clipboard().text() == "'=1+1\t-2"


def test_empty_values_sort_first() -> None:
    column = Column("size", "Size", lambda _, row: row[1], text="{} MB".format, order=lambda size: -size)
    table = TableModel(TableKind("sizes", "Sizes", (column,), key=lambda row: row[0]))
    QAbstractItemModelTester(table, QAbstractItemModelTester.FailureReportingMode.Fatal, table)
    table.show_rows([("a", 1), ("b", None), ("c", 3)])
    assert [name for name, _ in table.rows] == ["b", "c", "a"]
    assert table.index_of("b").data() == ""
    kept = QPersistentModelIndex(table.index_of("a"))
    table.sort(0, Qt.SortOrder.DescendingOrder)
    assert [name for name, _ in table.rows] == ["a", "c", "b"]
    assert kept.row() == 0
    table.sort(-1)
    assert [name for name, _ in table.rows] == ["a", "b", "c"]


def _calls_to_show(qtbot: QtBot, rows: int) -> int:
    """Count the calls of Python functions while a view lays out and paints a table."""
    model = TableModel(TableKind("numbers", "Numbers", (Column("number", "Number", lambda _, row: row),)))
    view = TableView(model)
    qtbot.addWidget(view)
    view.grab()
    model.show_rows(range(1, rows + 1))
    with cProfile.Profile() as profile:
        view.doItemsLayout()
        view.grab()
    return sum(one.callcount for one in profile.getstats())


def test_laying_out_a_table_takes_no_calls_for_rows_out_of_sight(qtbot: QtBot) -> None:
    few = _calls_to_show(qtbot, 100)
    assert 0 < _calls_to_show(qtbot, 8_000) < few + 100


def test_vm_is_dragged_out_of_its_table_with_the_mouse(
    qtbot: QtBot, office_facts: ClusterView, monkeypatch: pytest.MonkeyPatch
) -> None:
    dragged: list[str] = []
    monkeypatch.setattr("hvgui.gui.tables.table_view.drag_many", lambda _view, _data, words: dragged.append(words))
    table = _vm_table(office_facts)
    view = TableView(table)
    qtbot.addWidget(view)
    view.show()
    place = view.visualRect(table.index(1, 0)).center()
    qtbot.mousePress(view.viewport(), Qt.MouseButton.LeftButton, pos=place)
    for pixels in (15, 30):
        qtbot.mouseMove(view.viewport(), place - QPoint(pixels, 0))
    qtbot.mouseRelease(view.viewport(), Qt.MouseButton.LeftButton, pos=place)
    assert dragged == ["1 virtual machine"]


class _PaintedByQt(TableView):
    def __init__(self, model: RecordTable) -> None:
        super().__init__(model)
        self.setItemDelegate(_SingleCells(model, self))

    def drawRow(self, painter, option, index) -> None:
        QTreeView.drawRow(self, painter, option, index)


class _SingleCells(CellDelegate):
    def paint(self, painter, option, index) -> None:
        chosen = bool(option.state & QStyle.StateFlag.State_Selected)
        self.lettering.use_font(option.font)
        if chosen:
            painter.fillRect(option.rect, colors().selected)
        self.paint_cell(painter, index, option.rect.getRect(), chosen=chosen)


def test_rows_painted_in_one_call_look_as_if_qt_had_painted_each_cell(qtbot: QtBot, office_facts: ClusterView) -> None:
    pictures = []
    for kind in (TableView, _PaintedByQt):
        view = kind(_vm_table(office_facts))
        qtbot.addWidget(view)
        view.resize(500, 400)
        view.show()
        view.header().moveSection(1, 3)
        view.choose((vm_ref(2), vm_ref(5)))
        view.horizontalScrollBar().setValue(40)
        view.clearFocus()
        pictures.append(view.grab().toImage())
    assert pictures[0] == pictures[1]
