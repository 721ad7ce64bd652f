"""A list draws its figures, keeps their numbers, and remembers what the user has chosen."""

import string
from functools import partial

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace
from PySide6.QtCore import QPoint, Qt
from PySide6.QtGui import QImage, QPainter, QStandardItemModel
from PySide6.QtWidgets import QHeaderView

from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.storage.volume_space import StoragePlace, growth_ahead
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.gui.details.list_counts import counts_text
from hvgui.gui.details.object_tabs import PAGES
from hvgui.gui.measurements.history import history_of
from hvgui.gui.measurements.metric_history import FEW_OBJECTS, MetricHistory
from hvgui.gui.model import vm_counts
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.style.settings import remember
from hvgui.gui.tables import disk_growth, list_cells
from hvgui.gui.tables.cells import Gauge, TextPainter
from hvgui.gui.tables.column_widths import WidthClaim, shared_widths
from hvgui.gui.tables.node_columns import NODE_TABLE
from hvgui.gui.tables.object_list import ObjectList
from hvgui.gui.tables.record_table import RecordTable
from hvgui.gui.tables.trends import Trends
from hvgui.gui.tables.vm_columns import VM_TABLE
from tests.harness.window.scripted_session import sample

VMS = Ref(Kind.SERVICES)
COLUMNS = [column.id for column in VM_TABLE.columns]


@pytest.fixture
def new_list(qtbot, office_facts):
    def build():
        model = RecordTable(VM_TABLE, office_facts)
        model.show_scope(partial(PAGES[Kind.SERVICES].tables[0][1], VMS))
        model.set_shown(True)
        view = ObjectList(model)
        qtbot.addWidget(view)
        view.resize(1100, 200)
        view.show()
        return view

    return build


@pytest.fixture
def change(mock_session, office_bridge, office_facts):
    def put(*records):
        mock_session.put(*records)
        office_bridge.tick()
        office_facts.flush()

    return put


@pytest.fixture
def measure(mock_session, office_bridge):
    history_of(office_bridge)

    def add(seconds, cpu_share=lambda _second: 0.25):
        samples = [sample(second * NANOSECONDS, vms=25) for second in seconds]
        shares = [np.full(25, cpu_share(second)) for second in seconds]
        samples = tuple(replace(one, vm_cpu_share=share) for one, share in zip(samples, shares, strict=True))
        mock_session.time_ns = samples[-1].time_ns
        mock_session.say(samples=samples)
        office_bridge.tick()

    return add


def _running(view):
    return next(vm for vm in view.cluster.vms.values() if vm.is_running)


def _cell(view, column, vm):
    return VM_TABLE.column(column).cell(view, view.cluster.vms[vm.id])


def _count_calls(monkeypatch, module, name):
    calls = []
    function = getattr(module, name)

    def counted(*arguments):
        calls.append(arguments)
        return function(*arguments)

    monkeypatch.setattr(module, name, counted)
    return calls


def _visible_ids(view):
    numbers = sorted(range(len(COLUMNS)), key=view.header().visualIndex)
    return [COLUMNS[number] for number in numbers if not view.isColumnHidden(number)]


def test_bar_stands_in_until_there_is_history_and_only_visible_rows_get_a_graph(new_list, measure, monkeypatch):
    graphs = _count_calls(monkeypatch, list_cells, "paint_graph")
    bars = _count_calls(monkeypatch, list_cells, "paint_bar")
    view = new_list()
    measure([1])
    view.grab()
    bar_count = len(bars)
    assert not graphs
    bars.clear()
    measure(range(2, 30))
    view.grab()
    assert 0 < len(graphs) <= view.viewport().height() // view.rowHeight(view.model().index(0, 0)) + 1 < 10
    assert len(bars) == bar_count - len(graphs)


def test_a_title_moves_over_its_gauges_with_the_first_loads(new_list, measure):
    view = new_list()
    cpu = COLUMNS.index("cpu")
    assert not view.header().has_gauges[cpu]
    measure([1])
    view.model().notify_all()
    assert view.header().has_gauges[cpu]


def test_graph_has_the_last_ten_minutes_and_no_line_where_nothing_was_measured(office_bridge, measure):
    trends = Trends(office_bridge)
    measure(range(1, 900, 2), lambda second: 0.9 if second < 290 else 0.2)
    known, unknown = (Gauge(0.0, 1.0, ("vm_cpu_share",), row) for row in (3, 25))
    ((run,),) = trends.lines([known])
    places, values = run.T
    assert (places[0], places[-1]) == (0, 1)
    assert values == pytest.approx([0.2] * len(values))
    measure(range(901, 1100, 2), lambda second: np.nan if second < 1000 else 0.6)
    (before, after), *others = trends.lines([known, unknown, None, Gauge(0.5)])
    assert after[0, 0] - before[-1, 0] == pytest.approx(0.2, abs=0.06)
    assert after[:, 1] == pytest.approx([0.6] * len(after))
    assert others == [[], [], []]


def test_each_row_is_painted_with_the_graph_of_its_own_vm(new_list, office_facts, measure, monkeypatch):
    shares = np.linspace(0.02, 0.8, 25)
    measure(range(1, 30), lambda _second: shares)
    view = new_list()
    view.sort_by(0)
    graphs = _count_calls(monkeypatch, list_cells, "paint_graph")
    view.grab()
    assert len(graphs) > 2
    for _, (left, top, _, _), (run,), *_ in graphs:
        vm = view.model().row_at(view.indexAt(QPoint(left, top))).vm
        assert run[:, 1] == pytest.approx(shares[vm])


def test_graph_fills_the_area_below_its_points(qtbot):
    picture = QImage(100, 108, QImage.Format.Format_ARGB32_Premultiplied)
    picture.fill(0)
    run = np.array([(0.0, 2.0), (0.4, 2.0), (0.6, 8.0), (1.0, 8.0)])
    with QPainter(picture) as painter:
        list_cells.paint_graph(painter, (0, 0, 100, 108), [run], 10.0, Ink.ACCENT)
    heights = [sum(picture.pixelColor(x, y).alpha() > 0 for y in range(108)) for x in (10, 30, 70, 90)]
    assert heights == pytest.approx([21, 21, 81, 81], abs=1)


@pytest.mark.slow
@given(st.text(string.ascii_letters + string.digits + " %/", min_size=1, max_size=20), st.integers(-4, 4))
def test_a_text_is_shortened_only_if_its_measured_width_lacks_room(qapp, text, spare_pixels):
    lettering = TextPainter()
    room = lettering.width(text) + spare_pixels
    _, shown = lettering._laid_out(text, room, is_name=False)
    assert shown == lettering.shortened(text, room, is_name=False)


def test_only_trouble_has_color(office_facts, measure, change):
    vm = _running(office_facts)
    measure([1])
    assert [_cell(office_facts, column, vm).tint for column in ("state", "cpu")] == [Ink.MUTED, None]
    measure([2], lambda _second: 0.95)
    assert _cell(office_facts, "cpu", vm).tint is Rating.WARNING
    change(replace(vm, state=VmState.CRITICAL, assigned_bytes=0))
    assert _cell(office_facts, "state", vm).tint is Rating.BAD
    assert [_cell(office_facts, column, vm).gauge for column in ("cpu", "memory")] == [None, None]


@pytest.mark.parametrize(("column", "first_order"), [("disks", "DescendingOrder"), ("owner", "AscendingOrder")])
def test_the_first_click_puts_large_numbers_and_early_names_first(qtbot, new_list, column, first_order):
    view = new_list()
    header = view.header()
    number = COLUMNS.index(column)
    title = QPoint(header.sectionViewportPosition(number) + header.sectionSize(number) // 2, header.height() // 2)
    qtbot.mouseClick(header.viewport(), Qt.MouseButton.LeftButton, pos=title)
    assert (header.sortIndicatorSection(), header.sortIndicatorOrder().name) == (number, first_order)
    view.sort_by(number)
    assert header.sortIndicatorOrder().name != first_order
    view.sort_by(0)
    view.sort_by(number)
    assert header.sortIndicatorOrder().name == first_order


def test_export_sorting_and_screen_readers_keep_the_numbers(new_list, office_facts, measure, change):
    vm = _running(office_facts)
    change(replace(vm, assigned_bytes=8 * GIB, disks=(replace(vm.disks[0], size_bytes=9000 * GIB),)))
    measure([0])
    view = new_list()
    view.sortByColumn(COLUMNS.index("disks"), Qt.SortOrder.DescendingOrder)
    titles, first, *_ = view.written()
    row = dict(zip(titles, first, strict=True))
    assert (row["Name"], row["CPU usage"], row["Memory in use"]) == (vm.name, "25 %", "2.6 of 8 GB")
    assert view.model().index(0, COLUMNS.index("memory")).data() == "2.6 of 8 GB"
    assert _cell(office_facts, "memory", vm).gauge[:2] == pytest.approx((2.6 * GIB, 8 * GIB))


def test_sorting_shows_the_top_unless_one_row_is_selected(new_list):
    view = new_list()
    view.scrollToBottom()
    assert view.verticalScrollBar().value() > 0
    view.sort_by(COLUMNS.index("name"))
    assert view.verticalScrollBar().value() == 0
    first = view.model().rows[0]
    view.choose([first])
    view.sort_by(COLUMNS.index("name"))
    assert view.model().rows[-1] == first
    assert view.viewport().rect().contains(view.visualRect(view.model().index_of(first)))


def test_title_stands_above_the_figures_if_most_rows_have_no_bar(new_list, measure):
    memory = COLUMNS.index("memory")
    assert not new_list().header().has_gauges[memory]
    measure([0])
    assert new_list().header().has_gauges[memory]


@pytest.mark.slow
def test_moving_vm_shows_its_target_and_its_progress(new_list, office_facts, change):
    vm = _running(office_facts)
    target = next(node for node in office_facts.cluster.nodes.values() if node.id != vm.owner)
    task = Task(
        id=1,
        kind=TaskKind.LIVE_MIGRATION,
        vm=vm.id,
        source=vm.owner,
        target=target.id,
        asked_ns=0,
        state=TaskState.RUNNING,
        phase=Phase.COPYING,
        pass_number=2,
    )
    change(task, replace(vm, task=task.id))
    cell = _cell(office_facts, "state", vm)
    assert (cell.text, cell.tint) == (f"To {target.name}", Rating.IN_PROGRESS)
    assert 0 < cell.per_mille < 1000
    index = new_list().model().index_of(vm_ref(vm.id)).siblingAtColumn(COLUMNS.index("state"))
    assert index.data(Qt.ItemDataRole.AccessibleDescriptionRole) == f"Running. To {target.name}: pass 2"
    assert "1 moving" in counts_text(office_facts, VMS)


def test_subtitle_follows_changes_and_only_looks_at_those(office_facts, mock_session, change, monkeypatch):
    running = office_facts.states[VmState.RUNNING]
    assert counts_text(office_facts, VMS).startswith(f"{running} running, ")
    asked = _count_calls(monkeypatch, vm_counts, "vm_status")
    vm = _running(office_facts)
    change(replace(vm, state=VmState.CRITICAL))
    assert {f"{running - 1} running", "1 critical"} <= set(counts_text(office_facts, VMS).split(", "))
    assert len(asked) == 1
    mock_session.remove(vm.id)
    change()
    assert "critical" not in counts_text(office_facts, VMS)
    assert counts_text(office_facts, Ref(Kind.NODES)) == "3 nodes up"


def test_subtitle_counts_networks_whose_state_begins_with_a_number(office_facts, change):
    change(replace(next(iter(office_facts.cluster.links.values())), up=False))
    assert counts_text(office_facts, Ref(Kind.NETWORKS)).endswith(" up, 1 with a problem")


def test_state_of_a_failed_node_gets_room(qtbot, office_facts, change):
    model = RecordTable(NODE_TABLE, office_facts)
    model.show_scope(partial(PAGES[Kind.NODES].tables[0][1], Ref(Kind.NODES)))
    model.set_shown(True)
    view = ObjectList(model)
    qtbot.addWidget(view)
    view.resize(1000, 200)
    view.show()
    usual_width = view.columnWidth(1)
    change(replace(office_facts.cluster.nodes[0], state=NodeState.DOWN, is_unnoticed=True))
    text_width = view.fontMetrics().horizontalAdvance(model.index(0, 1).data())
    assert usual_width < text_width + 2 * list_cells.MARGIN < view.columnWidth(1)


def test_graph_of_a_large_cluster_joins_averages_and_the_latest_samples():
    history = MetricHistory(1, FEW_OBJECTS + 1)
    for second in range(405):
        history.add(second, [np.full(FEW_OBJECTS + 1, float(second))])
    times, expected = history.series(7, (0,), 0)
    assert (times[0], times[-1]) == (5, 404)
    assert history.table(np.array([7]), 0, 0)[:, 0].tolist() == expected.tolist()


def test_growth_of_a_volume_follows_its_disks_without_counting_for_each_paint(office_facts, change, monkeypatch):
    cluster = office_facts.cluster
    vm = _running(office_facts)
    place = StoragePlace(vm.disks[0].volume)
    counts = _count_calls(monkeypatch, disk_growth, "growth_ahead")

    def shown():
        return disk_growth.disk_growth_bytes(office_facts, cluster.volumes[place.volume])

    assert shown() == shown() == growth_ahead(cluster, place)
    assert len(counts) == 1
    disk = replace(vm.disks[0], kind=DiskKind.DYNAMIC, size_bytes=900 * GIB, file_bytes=GIB)
    change(replace(vm, disks=(disk,)))
    before = shown()
    assert before == growth_ahead(cluster, place) >= 899 * GIB
    volume = cluster.volumes[place.volume]
    grown = replace(vm, disks=(replace(disk, file_bytes=11 * GIB),))
    change(grown, replace(volume, used_bytes=volume.used_bytes + 10 * GIB))
    assert shown() == before - 10 * GIB


def test_chosen_columns_their_order_and_a_dragged_width_are_remembered(new_list):
    view = new_list()
    view.toggle_column(COLUMNS.index("disks"))
    view.toggle_column(COLUMNS.index("vlan"))
    assert view.header().length() == view.viewport().width()
    view.header().moveSection(COLUMNS.index("owner"), 1)
    view.setColumnWidth(1, 90)
    view.sortByColumn(COLUMNS.index("cpu"), Qt.SortOrder.DescendingOrder)
    view.keep_settings()
    again = new_list()
    assert _visible_ids(again) == ["name", "owner", "state", "cpu", "memory", "vlan", "storage"]
    assert again.columnWidth(1) == 90
    assert again.header().sortIndicatorSection() == COLUMNS.index("cpu")
    assert again.header().sortIndicatorOrder() is Qt.SortOrder.DescendingOrder


def test_choices_of_the_last_release_survive_but_its_defaults_do_not(new_list):
    model = QStandardItemModel(0, 28)
    header = QHeaderView(Qt.Orientation.Horizontal)
    header.setModel(model)
    header.moveSection(4, 1)
    header.setSortIndicator(5, Qt.SortOrder.DescendingOrder)
    remember("tables/vms/header", header.saveState())
    untouched = {"doing": True, "uptime": True, "storage": False}
    for column, is_visible in (untouched | {"owner": False, "vlan": True}).items():
        remember(f"tables/vms/columns/{column}", is_visible)
    for _start in range(2):
        view = new_list()
        assert _visible_ids(view) == ["name", "cpu", "memory", "state", "vlan", "disks", "storage"]
        assert view.header().sortIndicatorSection() == COLUMNS.index("assigned")
        view.keep_settings()


_CLAIMS = st.builds(WidthClaim, st.integers(1, 99), st.integers(1, 300), st.integers(1, 300), st.integers(1, 30))


@pytest.mark.slow
@given(st.lists(_CLAIMS, min_size=1, max_size=9), st.integers(0, 2000))
def test_columns_fill_the_room_and_none_gets_less_than_it_needs(claims, room):
    widths = shared_widths(claims, room)
    assert sum(widths) == max(room, sum(claim.least for claim in claims))
    assert all(width >= claim.least for width, claim in zip(widths, claims, strict=True))
    if room >= sum(max(claim.least, claim.whole) for claim in claims):
        assert all(width >= claim.whole for width, claim in zip(widths, claims, strict=True))
