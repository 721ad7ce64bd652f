"""The right side of the window: the selected object's name, state and commands, and what is happening to it."""

import msgspec
import pytest
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QApplication, QLabel, QMenu, QPushButton, QWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, TaskId
from hvgui.gui.details.object_tabs import PAGES
from hvgui.gui.details.status_details import StepMeter
from hvgui.gui.details.tiles import TileWidget
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.shell.main_window import MainWindow
from hvgui.gui.shell.panes.header_buttons import BUTTONS
from hvgui.gui.shell.panes.object_pane import CommandButton, ObjectPage
from tests.harness.window.cut_text import cut_texts
from tests.harness.window.every_dialog import every_object
from tests.harness.window.mock_session import MockSession

pytestmark = pytest.mark.slow


@pytest.fixture
def page(window: MainWindow) -> ObjectPage:
    assert window.panes is not None
    return window.panes.page


def _of_state(bridge: Bridge, state: VmState) -> VirtualMachine:
    return next(vm for vm in bridge.cluster.vms.values() if vm.state is state)


def _reveal(window: MainWindow, ref: Ref) -> None:
    assert window.panes is not None
    window.panes.reveal(ref)
    window.panes.page._update_commands()


def _button(page: ObjectPage, name: str) -> CommandButton:
    return next(one for one in page.header.commands.buttons if one.objectName() == f"header {name}")


def _text(page: ObjectPage, name: str) -> str:
    label = page.findChild(QLabel, name)
    assert label is not None
    return label.text()


def _migration(vm: VirtualMachine, phase: Phase = Phase.COPYING) -> Task:
    target = NodeId((vm.owner + 1) % 3)
    return Task(TaskId(0), TaskKind.LIVE_MIGRATION, vm.id, vm.owner, target, TaskState.RUNNING, phase, 0, 0)


def test_header_names_what_is_selected_in_the_tree(window: MainWindow, page: ObjectPage, office_bridge: Bridge) -> None:
    vm = _of_state(office_bridge, VmState.RUNNING)
    _reveal(window, vm_ref(vm.id))
    assert _text(page, "header name") == vm.name
    assert _text(page, "header line").startswith("Running on HV0")
    _reveal(window, node_ref(0))
    assert _text(page, "header name") == "HV01"


def test_every_kind_of_object_has_a_header(window: MainWindow, page: ObjectPage) -> None:
    for kind in Kind:
        ref = Ref(kind, 0)
        if window.panes is None or not window.panes.model.index_of_ref(ref).isValid():
            continue
        _reveal(window, ref)
        assert _text(page, "header name")
        assert _text(page, "header line")
        # This LUN is in use, so it can't be added to Cluster Shared Volumes.
        left_out = 1 if kind is Kind.LUN else 0
        assert len(page.header.commands.buttons) == len(BUTTONS.get(kind, ())) - left_out


@pytest.mark.parametrize(("state", "title"), [(VmState.RUNNING, "Shut down"), (VmState.OFF, "Start")])
def test_button_shows_the_one_of_two_opposites_that_applies(
    window: MainWindow, page: ObjectPage, office_bridge: Bridge, state: VmState, title: str
) -> None:
    _reveal(window, vm_ref(_of_state(office_bridge, state).id))
    button = _button(page, "vm.shut-down")
    assert button.accessibleName() == title
    assert button.isEnabled()


def test_gray_button_gives_its_reason(window: MainWindow, page: ObjectPage, office_bridge: Bridge) -> None:
    _reveal(window, vm_ref(_of_state(office_bridge, VmState.OFF).id))
    button = _button(page, "vm.live-migrate-ask")
    assert not button.isEnabled()
    assert "is off" in button.toolTip()


def test_header_commands_act_on_its_object_even_when_a_table_has_the_selection(
    qtbot: QtBot, window: MainWindow, page: ObjectPage, office_bridge: Bridge, mock_session: MockSession
) -> None:
    assert window.panes is not None
    _reveal(window, node_ref(0))
    window.panes.details.open_tab("table vms")
    window.panes.details.tables["vms"].selectAll()
    assert {ref.kind for ref in window.context.refs} == {Kind.VM}
    qtbot.mouseClick(_button(page, "node.drain"), Qt.MouseButton.LeftButton)
    assert window.context.refs == (node_ref(0),)


def test_narrow_header_moves_buttons_into_the_more_menu(
    window: MainWindow, page: ObjectPage, office_bridge: Bridge
) -> None:
    _reveal(window, vm_ref(_of_state(office_bridge, VmState.RUNNING).id))
    row = page.header.commands
    assert page.header.height() == 48
    row.fit(2_000)
    assert all(not button.isHidden() for button in row.buttons)
    row.fit(260)
    *others, settings = [button.isHidden() for button in row.buttons]
    assert others == sorted(others)
    assert others[-1]
    assert not settings, "it goes last"
    assert not row.more.isHidden()


def test_status_line_shows_a_migration_and_then_its_result_until_something_else_is_selected(
    window: MainWindow, page: ObjectPage, office_bridge: Bridge, mock_session: MockSession
) -> None:
    vm = _of_state(office_bridge, VmState.RUNNING)
    _reveal(window, vm_ref(vm.id))
    assert page.status_line.text == ""
    assert page.status_line.sentence.startswith(f"{vm.name} is running.")
    task = _migration(vm)
    mock_session.put(task, msgspec.structs.replace(vm, task=task.id))
    office_bridge.tick()
    page._cluster_view.flush()
    assert page.status_line.text.startswith("Copying ")
    assert [button.text() for button in page.status_line.buttons] == ["Skip ahead", "Show graph", "Cancel"]
    page.status_line.open_details()
    meter = page.status_line.findChild(StepMeter)
    assert meter is not None
    meter.resize(760, meter.height())
    widths, all_fit = meter.widths()
    assert all_fit
    assert widths[3] > meter.fontMetrics().horizontalAdvance("4  Switch over")
    page.status_line.details.hide()
    failed = msgspec.structs.replace(task, state=TaskState.FAILED, message="the target is down")
    mock_session.end(failed)
    mock_session.put(msgspec.structs.replace(vm, task=None))
    office_bridge.tick()
    page._cluster_view.flush()
    assert (page.status_line.status.tone, page.status_line.text) == (Rating.BAD, "the target is down.")
    _reveal(window, node_ref(0))
    _reveal(window, vm_ref(vm.id))
    assert page.status_line.text == ""


def test_status_line_of_a_paused_node_offers_to_resume_it(
    qtbot: QtBot, window: MainWindow, page: ObjectPage, office_bridge: Bridge, mock_session: MockSession
) -> None:
    node = office_bridge.cluster.nodes[NodeId(1)]
    mock_session.put(msgspec.structs.replace(node, state=NodeState.PAUSED))
    office_bridge.tick()
    _reveal(window, node_ref(0))
    _reveal(window, node_ref(1))
    assert "is paused" in page.status_line.text
    qtbot.mouseClick(page.status_line.buttons[0], Qt.MouseButton.LeftButton)
    assert [type(one).__struct_config__.tag for one in mock_session.submitted] == ["resume-node"]


def test_unseen_events_are_counted_on_their_tab(
    window: MainWindow, office_bridge: Bridge, mock_session: MockSession
) -> None:
    assert window.panes is not None
    activity = window.panes.activity
    activity.open_at("tasks")
    mock_session.say(events=(Event(1, 0, Level.WARNING, "test", "one"), Event(2, 0, Level.ERROR, "test", "two")))
    office_bridge.tick()
    assert activity._titles[1] == "Events (1 error)"
    activity.open_at("events")
    assert activity._titles[1] == "Events"
    mock_session.say(events=(Event(3, 0, Level.ERROR, "test", "three"),))
    office_bridge.tick()
    assert activity._titles[1] == "Events"


def test_filter_that_finds_nothing_offers_to_clear_it(qtbot: QtBot, window: MainWindow) -> None:
    assert window.panes is not None
    inventory = window.panes.inventory
    inventory.line.setText("no such name")
    clear = inventory.findChild(QPushButton, "clear filter")
    assert clear is not None
    qtbot.mouseClick(clear, Qt.MouseButton.LeftButton)
    assert inventory.line.text() == ""
    assert clear.isHidden()


def test_enter_in_the_tree_moves_focus_to_the_page(qtbot: QtBot, window: MainWindow, office_bridge: Bridge) -> None:
    assert window.panes is not None
    panes = window.panes
    _reveal(window, node_ref(0))
    panes.details.open_tab("table vms")
    window.activateWindow()
    panes.inventory.tree.setFocus()
    qtbot.keyClick(panes.inventory.tree, Qt.Key.Key_Return)
    assert window.focusWidget() is panes.details.tables["vms"]


def test_f6_goes_through_every_pane_and_back(qtbot: QtBot, window: MainWindow, office_bridge: Bridge) -> None:
    _reveal(window, vm_ref(_of_state(office_bridge, VmState.RUNNING).id))
    assert window.panes is not None
    window.activateWindow()
    qtbot.waitUntil(window.isActiveWindow)
    window.panes.inventory.line.setFocus()
    there: list[QWidget | None] = [window.focusWidget()]
    for _ in range(20):
        window.controls.next_pane()
        if window.focusWidget() is there[0]:
            break
        there.append(window.focusWidget())
    assert window.focusWidget() is there[0]
    assert there[1] is window.panes.inventory.tree
    assert there[-1] is window.time_row.strip
    assert len(set(there)) == len(there) >= 6
    window.controls.next_pane(-1)
    assert window.focusWidget() is there[-1]


def test_task_that_has_ended_has_the_menu_of_its_vm(
    window: MainWindow, page: ObjectPage, office_bridge: Bridge, mock_session: MockSession
) -> None:
    assert window.panes is not None
    _reveal(window, node_ref(0))
    vm = _of_state(office_bridge, VmState.RUNNING)
    mock_session.put(_migration(vm))
    office_bridge.tick()
    mock_session.end(msgspec.structs.replace(_migration(vm), state=TaskState.SUCCEEDED))
    office_bridge.tick()
    page._cluster_view.flush()
    window.panes.tasks.selectAll()
    assert window.context.refs == (vm_ref(vm.id),)


def test_filter_of_the_tree_leaves_the_page_of_a_vm_alone(window: MainWindow, office_bridge: Bridge) -> None:
    assert window.panes is not None
    panes, vm = window.panes, _of_state(office_bridge, VmState.RUNNING)
    _reveal(window, vm_ref(vm.id))
    panes.details.open_tab("table disks")
    disks = panes.details.tables["disks"].model()
    assert disks.rowCount() == len(vm.disks) > 0
    panes.inventory.line.setText("no such name")
    QApplication.processEvents()
    assert disks.rowCount() == len(vm.disks)
    assert panes.page.refs == (vm_ref(vm.id),)
    panes.inventory.line.clear()
    assert panes.inventory.tree.refs() == (vm_ref(vm.id),)


def test_filter_of_the_tree_leaves_the_tables_alone(window: MainWindow, office_bridge: Bridge) -> None:
    assert window.panes is not None
    panes = window.panes
    _reveal(window, Ref(Kind.SERVICES))
    panes.inventory.line.setText("sql")
    QApplication.processEvents()
    assert panes.model.vms_shown < len(office_bridge.cluster.vms)
    assert panes.details.tables["vms"].model().rowCount() == len(office_bridge.cluster.vms)


@pytest.mark.parametrize(("width", "height"), [(1280, 772), (960, 640)])
def test_no_text_is_cut_off_whatever_is_selected(
    qtbot: QtBot, window: MainWindow, office_bridge: Bridge, width: int, height: int
) -> None:
    assert window.panes is not None
    window.resize(width, height)
    running, off = (vm_ref(_of_state(office_bridge, state).id) for state in (VmState.RUNNING, VmState.OFF))
    for ref in (Ref(Kind.CLUSTER), Ref(Kind.SERVICES), node_ref(0), running, off, Ref(Kind.VOLUME, 1)):
        _reveal(window, ref)
        window.panes.details.open_tab("summary")
        qtbot.wait(0)
        QApplication.processEvents()  # The tab bar grows with its bold title.
        assert cut_texts(window) == []


def test_name_of_200_characters_wraps_and_pushes_nothing_away(
    qtbot: QtBot, window: MainWindow, office_bridge: Bridge, mock_session: MockSession
) -> None:
    assert window.panes is not None
    window.resize(960, 640)
    vm = _of_state(office_bridge, VmState.RUNNING)
    name = "Accounting and payroll " * 9
    mock_session.put(msgspec.structs.replace(vm, name=name.strip()[:200]))
    office_bridge.tick()
    _reveal(window, node_ref(0))
    _reveal(window, vm_ref(vm.id))
    qtbot.wait(0)
    assert window.width() == 960
    assert cut_texts(window.panes.page.header) == []
    assert not window.panes.page.header.commands.more.visibleRegion().isEmpty()


def test_shift_f10_opens_the_menu_of_the_selected_object(window: MainWindow, office_bridge: Bridge) -> None:
    panes = window.panes
    assert panes is not None
    _reveal(window, vm_ref(_of_state(office_bridge, VmState.RUNNING).id))
    panes.inventory.tree.setFocus()
    window.registry.actions["view.menu"].trigger()
    menu = QApplication.activePopupWidget()
    assert isinstance(menu, QMenu)
    assert {"vm.add-disk", "vm.settings"} <= {action.objectName() for action in menu.actions()}
    menu.close()


def test_space_is_left_to_the_clock_after_a_click_and_after_the_page_has_changed(
    window: MainWindow, page: ObjectPage, office_bridge: Bridge
) -> None:
    page.details.overview.cards.setFocus()
    _reveal(window, vm_ref(_of_state(office_bridge, VmState.RUNNING).id))
    assert window.focusWidget() is page.details
    commands = page.header.commands
    assert not any(button.focusPolicy() & Qt.FocusPolicy.ClickFocus for button in (*commands.buttons, commands.more))


def test_summary_keeps_its_graphs_in_a_low_window(
    qtbot: QtBot, window: MainWindow, page: ObjectPage, office_bridge: Bridge
) -> None:
    window.resize(1280, 640)
    vm = max(office_bridge.cluster.vms.values(), key=lambda one: one.assigned_bytes)
    _reveal(window, vm_ref(vm.id))
    QApplication.processEvents()
    qtbot.waitUntil(lambda: page.details.vm_page.history is not None)
    assert all(chart.isVisible() for chart in page.details.vm_page.history.charts)
    page.details.summary.show_ref(window.context.required_view, node_ref(vm.owner))
    processor = page.details.summary.findChild(TileWidget)
    processor.show_trend((0.08, 0.08))
    assert processor.graph.top == 1.0, "8 % doesn't fill the graph"


def test_page_shows_tabs_only_if_it_has_several(window: MainWindow) -> None:
    details = window.panes.details
    one_of_each_kind = {ref.kind: ref for ref in every_object(window.context.cluster) if ref.kind in PAGES}
    counts = set()
    for ref in one_of_each_kind.values():
        _reveal(window, ref)
        counts.add(details.tabs.count())
        assert details.tabs.tabBar().isVisible() is (details.tabs.count() > 1), ref.kind
    assert {1, 2} <= counts


def test_networks_opens_on_its_map(window: MainWindow) -> None:
    _reveal(window, Ref(Kind.NETWORKS))
    assert window.panes.details.shown_tab.objectName() == "map"


def test_scale_of_colors_gives_way_to_the_tabs_of_a_node(qtbot: QtBot, window: MainWindow) -> None:
    assert window.panes is not None
    details = window.panes.details
    window.resize(960, 640)
    _reveal(window, node_ref(0))
    scale = details.overview.color_chooser.key
    qtbot.waitUntil(scale.isHidden)
    bar = details.tabs.tabBar()
    qtbot.waitUntil(lambda: bar.width() >= bar.sizeHint().width())
    _reveal(window, Ref(Kind.CLUSTER))
    qtbot.waitUntil(scale.isVisible)
