"""Power optimization in the window, and host ratings with their reasons: by mouse, keyboard and drag and drop."""

from collections.abc import Callable

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QEvent, QPointF, Qt
from PySide6.QtGui import QDragLeaveEvent, QDragMoveEvent, QHelpEvent
from PySide6.QtWidgets import QApplication, QLabel
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.balancing import LoadWatch, Policy, PowerSaving, WatchMode
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.features.balancing.properties import power_rows
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.menus.all_commands import BY_ID
from hvgui.gui.shell.menus.command_menus import ChoiceMenu
from hvgui.gui.tables.tree_model import vms_as_mime
from hvgui.gui.widgets.host_rating import TargetList
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE
from hvgui.requests.balancing.load_balancing import SetLoadWatch
from tests.harness.engine.engine_world import guest, lab_record
from tests.harness.window.user_actions import (
    cluster_of,
    label_text,
    press,
    reveal,
    run_command,
    select_object,
    trigger,
    visible_page,
    visible_widget,
)

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]


def quiet_record(watch: LoadWatch = LoadWatch()) -> ClusterRecord:  # noqa: B008  a frozen record
    vms = (guest(number, number % 5, 2, cpu=LoadCurve(level=0.05)) for number in range(10))
    return replace(lab_record(*vms, nodes=5), load_watch=watch)


def _play_until(qtbot: QtBot, app: Application, done: Callable[[], bool]) -> None:
    app.session.set_speed(AS_FAST_AS_POSSIBLE)
    assert app.bridge is not None
    app.bridge.session.play()
    qtbot.waitUntil(done)
    trigger(app.window.registry.actions["time.play"])
    qtbot.waitUntil(lambda: app.bridge is not None and not app.bridge.pace.playing)


def _saving(app: Application) -> list[NodeId]:
    return [node.id for node in cluster_of(app).nodes.values() if node.saves_power]


def test_power_saving_turns_a_node_off_and_the_user_turns_it_on_again(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(quiet_record())
    select_object(app, Ref(Kind.CLUSTER))
    run_command(app, "cluster.settings#balancing")
    page = visible_page(app, "load watch")
    saves = page["power saving"]
    assert not saves.isEnabled(), "requires automatic mode"
    assert saves.toolTip() == "Requires the option Move VMs."
    page["mode"].value, page["window"].value = WatchMode.AUTOMATIC, 60.0
    assert saves.isEnabled()
    saves.value, page["power hours"].value = True, False
    assert not page["power from"].isEnabled()
    assert label_text(page, "power meaning") == (
        "Up to 1 of 5 nodes can be off at the same time, if the rest can still sustain a node failure."
    )
    page["node watts"].value = 250.0
    press(qtbot, page)
    cluster = cluster_of(app)
    qtbot.waitUntil(lambda: cluster.load_watch.saves_power)
    assert cluster.load_watch.power == PowerSaving(is_on=True, node_watts=250.0)
    _play_until(qtbot, app, lambda: bool(_saving(app)))
    (node,) = _saving(app)
    record = cluster.nodes[node]
    look = look_of(cluster, node_ref(record.id))
    assert (look.state, look.icon, look.trouble) == ("Turned off by power optimization", "leaf", None)
    panes = app.window.panes
    assert panes is not None
    assert "Turned off by power optimization" in str(
        panes.model.index_of_ref(node_ref(node)).data(Qt.ItemDataRole.ToolTipRole)
    )
    assert app.bridge is not None
    rows = dict(power_rows(cluster, app.bridge.time_ns))
    assert rows["Turned off by power optimization"] == record.name
    assert rows["Energy saved"].startswith("about 0.")
    assert rows["Assumption"] == "an idle node uses 250 W"
    select_object(app, Ref(Kind.CLUSTER))
    tabs = panes.details.tabs
    tabs.setCurrentIndex([tabs.tabText(number) for number in range(tabs.count())].index("Properties"))

    def shown() -> set[str]:
        return {label.text() for label in panes.details.findChildren(QLabel)}

    qtbot.waitUntil(lambda: record.name in shown())
    select_object(app, node_ref(node))
    run_command(app, "node.power-on")
    qtbot.waitUntil(lambda: not _saving(app))
    _play_until(qtbot, app, lambda: cluster.nodes[node].state is NodeState.UP)
    assert cluster.power.kept_on == (node,)


def test_untouched_settings_stay_exact_and_unchecked_ones_are_off(qtbot: QtBot, furnished: Furnish) -> None:
    exact = PowerSaving(True, 22.123, 5.987, 3, 1817, 123.4)
    watch = LoadWatch(WatchMode.AUTOMATIC, placement=Policy.PACK, power=exact)
    app = furnished(quiet_record(watch))
    select_object(app, Ref(Kind.CLUSTER))
    run_command(app, "cluster.settings#balancing")
    page = visible_page(app, "load watch")
    assert list(page.requests()) == []
    page["placement"].value = Policy.SPREAD
    assert tuple(page.requests()) == (SetLoadWatch(replace(watch, placement=Policy.SPREAD)),)
    page["power saving"].value = False
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster_of(app).load_watch.placement is Policy.SPREAD)
    assert not cluster_of(app).load_watch.saves_power


def stars_record(policy: Policy = Policy.SPREAD) -> ClusterRecord:
    """The first VM on the first node; the second full, the third half full, the fourth paused, the fifth empty."""
    full = replace(guest(1, 1, 29), highly_available=False)
    vms = (guest(0), full, guest(2, 2, 16), guest(3, 0, 2, state=VmState.OFF))
    record = lab_record(*vms, nodes=5)
    nodes = tuple(replace(one, state=NodeState.PAUSED) if one.id == 3 else one for one in record.nodes)
    return replace(record, nodes=nodes, load_watch=LoadWatch(placement=policy))


@pytest.mark.parametrize(("policy", "best"), [(Policy.SPREAD, 4), (Policy.PACK, 2)])
def test_the_dialog_says_why_on_hover_and_by_keyboard(
    qtbot: QtBot, furnished: Furnish, policy: Policy, best: int
) -> None:
    app = furnished(stars_record(policy))
    select_object(app, vm_ref(VmId(0)))
    run_command(app, "vm.live-migrate-ask")
    targets = visible_widget(app, MigrateDialog).findChildren(TargetList)[0]
    by_node = {row.node: row for row in targets.rows}
    assert targets.rows[0].node == best
    roomy = by_node[NodeId(2)]
    assert "Memory: 12 GB of 30 GB would be available (40%)" in roomy.spoken
    assert "<table" in roomy.why
    full, paused = by_node[NodeId(1)], by_node[NodeId(3)]
    assert (full.stars, paused.stars) == (0.0, 0.0)
    assert full.spoken.splitlines()[0] == "NODE2: not suitable"
    assert "NODE4 can't host virtual machines because it is paused. Resume the node." in paused.spoken
    row = targets.rows.index(roomy)
    item = targets.topLevelItem(row)
    assert item is not None
    assert all(item.toolTip(column) == roomy.spoken for column in range(targets.columnCount()))
    assert item.data(0, Qt.ItemDataRole.AccessibleDescriptionRole) == roomy.spoken
    targets.setCurrentItem(item)
    targets.setFocus()
    qtbot.keyClick(targets, Qt.Key.Key_F1, Qt.KeyboardModifier.ShiftModifier)
    assert targets.tip.isVisible()
    assert targets.tip.text() == roomy.why
    qtbot.keyClick(targets, Qt.Key.Key_Up)
    assert not targets.tip.isVisible()
    place = targets.visualItemRect(item).center()
    hover = QHelpEvent(QEvent.Type.ToolTip, place, targets.viewport().mapToGlobal(place))
    QApplication.sendEvent(targets.viewport(), hover)
    assert targets.tip.isVisible()
    QApplication.sendEvent(targets.viewport(), QEvent(QEvent.Type.Leave))
    assert not targets.tip.isVisible()


def test_start_on_rates_every_node_and_starts_the_vm_there(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(stars_record())
    select_object(app, vm_ref(VmId(0)))
    menu = ChoiceMenu(BY_ID["vm.start-on"], app.window.registry, app.window)
    assert not app.window.registry.checker.availability(menu.command).enabled, "it runs"
    select_object(app, vm_ref(VmId(3)))
    menu.fill()
    said = {action.text().split()[0]: action for action in menu.actions() if action.text()}
    assert menu.actions()[0].text().startswith("NODE5    ★★★★★")
    assert "(current node)" in said["NODE1"].text()
    assert not said["NODE2"].isEnabled()
    assert "VM03 needs 2 GB to start" in said["NODE2"].toolTip() or "NODE2" in said["NODE2"].toolTip()
    assert "would be available" in said["NODE5"].toolTip()
    trigger(said["NODE5"])
    cluster = cluster_of(app)
    _play_until(qtbot, app, lambda: cluster.vms[VmId(3)].state is VmState.RUNNING)
    assert cluster.vms[VmId(3)].owner == NodeId(4)


def test_dragging_a_vm_over_a_node_shows_its_rating(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(stars_record())
    panes = app.window.panes
    assert panes is not None
    tree, shown = panes.inventory.tree, []
    for node in (4, 3):
        reveal(panes, node_ref(NodeId(node)))
        place = tree.visualRect(panes.model.index_of_ref(node_ref(NodeId(node)))).center()
        data = vms_as_mime((VmId(0),))
        actions, buttons = Qt.DropAction.MoveAction, Qt.MouseButton.LeftButton
        tree.dragMoveEvent(QDragMoveEvent(QPointF(place), actions, data, buttons, Qt.KeyboardModifier.NoModifier))
        shown.append(tree.drop_tip.text())
    assert "5 of 5 stars" in shown[0]
    assert "because it is paused" in shown[1]
    assert tree.drop_tip.isVisible()
    tree.dragLeaveEvent(QDragLeaveEvent())
    assert not tree.drop_tip.isVisible()
