"""Storage Spaces Direct in the window: drives fail and are replaced, volumes are created, and nodes are maintained."""

import re
from collections.abc import Callable

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QPoint, Qt
from PySide6.QtGui import QContextMenuEvent
from PySide6.QtWidgets import QApplication, QLabel, QMenu, QRadioButton
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.settings import PlanStep
from hvgui.cluster.records.storage_pool import DriveState, RepairSpeed, Resiliency
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.pool_capacity import capacity
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import GIB
from hvgui.gui.commands.availability import availability_of
from hvgui.gui.features.nodes.drain.dialog import DrainDialog
from hvgui.gui.features.overview.status_items import assess
from hvgui.gui.features.storage.pool.capacity_bar import capacity_parts, room_text
from hvgui.gui.features.storage.pool.outlook_table import outlook_rows
from hvgui.gui.features.storage.pool.tab import PoolTab
from hvgui.gui.model.labels.pool_states import node_drives_text
from hvgui.gui.model.objects import Kind, Ref, drive_ref, node_ref
from hvgui.gui.model.tree_text import state_text
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.help.context_help import topic_of_dialog, topic_of_page
from hvgui.gui.shell.menus.all_commands import BY_ID
from hvgui.gui.shell.panes.lab_panes import LabPanes
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.storage.pool import FailDrive, ReplaceDrive
from tests.harness.engine.pool_labs import pool_record
from tests.harness.window.failure_dialog import open_failure, simulate_failure
from tests.harness.window.user_actions import (
    cluster_of,
    label_text,
    main_button,
    open_settings,
    press,
    run_command,
    select_object,
    visible_page,
    visible_widget,
)

Furnish = Callable[[ClusterRecord], Application]
POOL, VOLUME, CLUSTER = Ref(Kind.POOL, 0), Ref(Kind.VOLUME, 0), Ref(Kind.CLUSTER)
ONLINE, AT_RISK = "Stays online", "Can go offline"


def _panes(app: Application) -> LabPanes:
    assert app.window.panes is not None
    return app.window.panes


def _tab(app: Application) -> PoolTab:
    select_object(app, POOL)
    return visible_widget(app, PoolTab)


def _band_says(qtbot: QtBot, app: Application, pattern: str) -> None:
    def check() -> None:
        assert re.search(pattern, _panes(app).page.status_line.text)

    qtbot.waitUntil(check)


def _fates(tab: PoolTab) -> list[str]:
    return [fate.text for fate in tab.outlook.rows[0].fates]


def _entries(menu: QMenu | None) -> dict[str, bool]:
    """Return the commands of a menu and its submenus with whether they are enabled, and close it."""
    assert menu is not None
    menus = (menu, *menu.findChildren(QMenu))
    found = {action.text(): action.isEnabled() for one in menus for action in one.actions() if action.text()}
    menu.close()
    return found


def _confirm(qtbot: QtBot, app: Application) -> None:
    """Confirm the open question, and pause the clock that this starts."""
    assert app.bridge is not None
    bridge = app.bridge
    press(qtbot, visible_widget(app, QuestionDialog), "confirm go")
    qtbot.waitUntil(lambda: bridge.timeline is not None and bool(bridge.timeline.commands))
    bridge.session.pause()


def _skip_until_healthy(qtbot: QtBot, app: Application) -> None:
    band = _panes(app).page.status_line

    def skip() -> bool:
        band.skip()
        return not any(volume.repairs for volume in cluster_of(app).pool.volumes)

    qtbot.waitUntil(skip)


@pytest.mark.slow
def test_drive_fails_by_keyboard_and_is_rebuilt_and_replaced(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(pool_record(4, vms=4, cache_drives=2))
    panes, tab, drive = _panes(app), _tab(app), drive_ref((NodeId(0), 2))
    tabs = panes.details.tabs
    assert [tabs.tabText(one) for one in range(tabs.count())] == ["Overview", "Drives", "Volumes", "Graphs"]
    assert panes.page.status_line.text == ""
    assert _fates(tab) == [ONLINE] * 4
    for key in (Qt.Key.Key_Home, *[Qt.Key.Key_Right] * 4):
        qtbot.keyClick(tab.cards, key)
    qtbot.keyClick(tab.cards, Qt.Key.Key_Up)
    assert panes.refs == (drive_ref((NodeId(0), 7)),), "the cache above it"
    qtbot.keyClick(tab.cards, Qt.Key.Key_Down)
    assert panes.refs == (drive,)
    assert tab.cards.accessibleDescription().startswith("Drive 2 of NODE1. 3.49 TB SSD, OK")
    QApplication.sendEvent(tab.cards, QContextMenuEvent(QContextMenuEvent.Reason.Keyboard, QPoint(), QPoint()))
    assert _entries(visible_widget(app, QMenu)) == {
        "Simulate failure...": True,
        "Restore": False,
        "Replace drive...": False,
    }
    simulate_failure(app)
    _band_says(qtbot, app, "2 volumes are degraded because drive 2 of NODE1 has failed. The pool retires the drive")
    assert "and then starts to rebuild" in panes.page.status_line.text, "the time shown isn't that of the repair"
    qtbot.waitUntil(lambda: _fates(tab) == [ONLINE, ONLINE, AT_RISK, AT_RISK])
    assert tab.outlook.rows[0].fates[-1].tip == "For example, if NODE2 and NODE3 fail."
    assert tab.cards.cards[0].note == ("7 of 8 drives", Rating.BAD)
    assert [state_text(panes.cluster_view, ref) for ref in (POOL, VOLUME)] == ["Degraded"] * 2

    press(qtbot, panes.page.status_line, "status time.skip")
    _band_says(qtbot, app, r"Repairing 2 volumes after drive 2 of NODE1 failed\. The next node can be drained in about")
    assert state_text(panes.cluster_view, VOLUME) == "Repairing"
    qtbot.waitUntil(lambda: panes.task_model.under_way == 2)
    for name, task, status in panes.task_model.written():
        assert (name[:6], task) == ("Volume", "Repair")
        assert re.fullmatch(r".+ of [\d.]+ GB, [\d.]+ [MG]B/s, about .+ left", status)
    select_object(app, node_ref(1))
    assert "Wait for the repair" in availability_of(BY_ID["node.drain"], app.window.context).reason
    assert "The next node can be drained in about" in panes.page.status_line.text
    select_object(app, POOL)
    _skip_until_healthy(qtbot, app)
    _band_says(qtbot, app, "Drive 2 of NODE1 has failed. All volumes are healthy")
    assert state_text(panes.cluster_view, POOL) == "1 drive retired"

    place = tab.cards.places[drive].center().toPoint()
    QApplication.sendEvent(tab.cards, QContextMenuEvent(QContextMenuEvent.Reason.Mouse, place, place))
    assert _entries(visible_widget(app, QMenu)) == {
        "Simulate failure...": True,
        "Restore": True,
        "Replace drive...": True,
    }
    qtbot.mouseDClick(tab.cards, Qt.MouseButton.LeftButton, pos=place)
    assert panes.details.tables["drives"].chosen_rows() == (drive,)
    press(qtbot, panes.page.status_line, "status drive.replace")
    press(qtbot, visible_page(app, "replace drive"))
    qtbot.waitUntil(lambda: {one.state for one in cluster_of(app).pool.drives} == {DriveState.OK})


@pytest.mark.slow
def test_new_volume_shows_space_survival_and_reasons(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(pool_record(2))
    tab = _tab(app)
    assert topic_of_page(tab, Kind.POOL) == "storage-spaces-direct"
    run_command(app, "pool.new-volume")
    page = visible_page(app, "new volume")
    assert topic_of_dialog(page.window()) == "storage-spaces-direct"
    buttons = {one.text(): one for one in page.findChildren(QRadioButton)}
    assert [title for title, one in buttons.items() if one.isEnabled()] == [
        "Two-way mirror",
        "Nested two-way mirror",
        "Nested mirror-accelerated parity",
        "&Fixed",
        "&Thin",
    ]
    assert buttons["Three-way mirror"].accessibleDescription() == "Requires at least 3 nodes, and the pool has 2."
    assert label_text(page, "space").startswith("It takes 2 TB of the pool.")
    assert label_text(page, "survives") == (
        "It stays online after the failure of a drive or a node.\n"
        "It can go offline after the failure of a node and a drive, or two nodes."
    )
    page["resiliency"].value = Resiliency.NESTED_MIRROR
    assert label_text(page, "space").startswith("It takes 4 TB of the pool.")
    assert label_text(page, "survives").endswith("\nIt can go offline after the failure of two nodes.")
    page["volume size"].value = 500_000 * GIB
    assert "The pool has room for" in main_button(page).toolTip()
    press(qtbot, page, "largest volume")
    page["volume name"].value = "<b>Logs"
    assert not main_button(page).isEnabled()
    page["volume name"].value = "Logs"
    press(qtbot, page)
    qtbot.waitUntil(lambda: len(tab.outlook.rows) == 3)
    assert tab.outlook.rows[0][:2] == (("Logs",), "Nested two-way mirror")
    room = capacity(cluster_of(app).pool)
    assert room.free_bytes < 5 * GIB
    assert room.reserve_left_bytes == room.reserve_bytes

    run_command(app, "pool.settings")
    page = visible_page(app, "pool settings")
    assert not main_button(page).isEnabled()
    page["repair speed"].value = RepairSpeed.HIGH
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster_of(app).pool.repair_speed is RepairSpeed.HIGH)


@pytest.mark.slow
def test_thin_volume_may_be_larger_than_the_pool(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(pool_record(3))
    run_command(app, "pool.new-volume")
    page = visible_page(app, "new volume")
    page["volume size"].value = 60_000 * GIB
    assert not main_button(page).isEnabled()
    page["provisioning"].value = True
    assert label_text(page, "space").startswith("When full, it takes 176 TB of the pool.")
    press(qtbot, page)
    qtbot.waitUntil(lambda: len(cluster_of(app).pool.thin_volumes) == 1)


@pytest.mark.slow
def test_second_node_is_forecast_to_take_the_volumes_offline(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(pool_record(3, vms=3))
    panes = _panes(app)
    select_object(app, node_ref(0))
    run_command(app, "node.storage-maintenance-on")
    _confirm(qtbot, app)
    _band_says(qtbot, app, "The drives of NODE1 are suspended")
    select_object(app, VOLUME)
    panes.details.open_tab("summary")
    expected = {"Resiliency: Three-way mirror", "Health: Degraded because NODE1 has its drives suspended"}
    qtbot.waitUntil(lambda: expected <= {label.accessibleName() for label in panes.details.findChildren(QLabel)})
    select_object(app, node_ref(1))
    run_command(app, "node.shut-down")
    dialog = visible_widget(app, DrainDialog)
    forecast = dialog.answer
    qtbot.waitUntil(lambda: "Calculating" not in forecast.text)
    assert "Volume1 and Volume2 will be offline because the pool has lost quorum" in forecast.text
    dialog.reject()
    simulate_failure(app)
    tab = _tab(app)
    _band_says(qtbot, app, "2 volumes are offline because the pool has lost quorum")
    qtbot.waitUntil(lambda: _fates(tab) == ["Is offline"] * 4)
    assert [state_text(panes.cluster_view, ref) for ref in (POOL, VOLUME)] == ["Offline"] * 2
    assert [one.text() for one in panes.page.status_line.buttons] == ["Power on NODE2", "Resume drives"]
    press(qtbot, panes.page.status_line, "status node.storage-maintenance-off")
    _band_says(qtbot, app, "No node can be drained")


@pytest.mark.parametrize(("state", "note"), [(NodeState.DOWN, "Down"), (NodeState.JOINING, "Joining")])
def test_no_rebuild_is_promised_while_a_node_is_away(state: NodeState, note: str) -> None:
    record = pool_record(4)
    assert room_text(Cluster(record))[0].startswith("A failed drive can be rebuilt")
    cluster = Cluster(replace(record, nodes=(replace(record.nodes[0], state=state), *record.nodes[1:])))
    assert room_text(cluster)[0].startswith("When all nodes are back")
    assert node_drives_text(cluster, NodeId(0))[0] == note


@pytest.mark.slow
def test_rolling_maintenance_says_which_repair_it_waits_for(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(pool_record(4, vms=4))
    select_object(app, CLUSTER)
    app.window.context.submit((FailDrive(NodeId(3), 1), ReplaceDrive(NodeId(3), 1)))
    _band_says(qtbot, app, "Repairing 2 volumes after drive 1 of NODE4 was replaced")
    assert POOL in [one.ref for one in assess(cluster_of(app), None)], "a verdict of the overview leads to it"
    app.window.context.submit((PatchNodes(),))
    _band_says(qtbot, app, r"NODE1 waits for repairs\. Repair: .* of .*B/s, about .* left\.")
    waiting = ("Rolling maintenance", "Waiting for repairs")
    qtbot.waitUntil(lambda: waiting in [row[1:] for row in _panes(app).task_model.written()])
    _skip_until_healthy(qtbot, app)
    qtbot.waitUntil(lambda: cluster_of(app).maintenance.step is not PlanStep.WAITING)


@pytest.mark.slow
@pytest.mark.parametrize("has_pool", [True, False])
def test_menus_only_offer_what_the_storage_has(furnished: Furnish, has_pool: bool) -> None:
    app = furnished(pool_record(2, storage="direct" if has_pool else "san"))
    offered: dict[str, bool] = {}
    for ref in (node_ref(0), VOLUME, Ref(Kind.STORAGE), Ref(Kind.LUN, 0)):
        select_object(app, ref)
        offered |= _entries(app.window.registry.context_menu(app.window))
    of_pool = {"New volume...", "Suspend drives"}
    of_san = {"New LUN..."}
    assert offered.keys() & (of_pool | of_san) == (of_pool if has_pool else of_san)
    select_object(app, VOLUME)
    failure = open_failure(app, "drive" if has_pool else "lun")
    faults = {choice.value.id for choice in failure.form.how.control.choices}
    assert faults == ({"drive"} if has_pool else {"lun", "san", "path"})
    failure.reject()
    paths = open_settings(app, "paths", node_ref(0))
    assert paths.why_locked() == ("This cluster has no SAN." if has_pool else "")
    missing = availability_of(BY_ID["lun.create" if has_pool else "pool.new-volume"], app.window.context)
    assert ("has no SAN" if has_pool else "doesn't use Storage Spaces Direct") in missing.reason
    assert _panes(app).details.pool is None, "its page is built when it's first shown"


@pytest.mark.slow
def test_largest_pool_fits_its_page(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(pool_record(16, volumes=64, drives=10, cache_drives=2))
    app.window.resize(1280, 800)
    tab = _tab(app)
    qtbot.waitUntil(lambda: tab.cards.width() > 900 and not tab.verticalScrollBar().maximum())
    assert [len(row.names) for row in tab.outlook.rows] == [64]
    assert len(tab.cards.places) == 16 * 13
    assert all(
        tab.cards.item_at(area.center()) == ref for ref, area in tab.cards.places.items() if ref.kind is Kind.DRIVE
    )
    for name in ("table drives", "table pool volumes", "graphs"):
        _panes(app).details.open_tab(name)
        shown = _panes(app).details.tabs.currentWidget()
        assert shown.objectName() == name
        assert not shown.grab().isNull()
    assert _panes(app).details.tables["pool volumes"].model().rowCount() == 64


@pytest.mark.parametrize("resiliency", list(Resiliency))
def test_capacity_bar_adds_up_to_the_drives(resiliency: Resiliency) -> None:
    cluster = Cluster(pool_record(resiliency.min_nodes, resiliency))
    parts = capacity_parts(cluster)
    assert [part.kind for part in parts] == ["data", "copies", "free", "reserve"]
    assert sum(part.size_bytes for part in parts) == pytest.approx(0.99 * capacity(cluster.pool).raw_bytes)
    assert len(outlook_rows(cluster)[0].fates) == 4 + (resiliency is Resiliency.FOUR_COPIES)
