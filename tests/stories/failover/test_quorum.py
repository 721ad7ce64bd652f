"""A cluster fails and is recovered in the window: votes, quorum models, partitions, forced quorum,
drains and services.
"""

from collections.abc import Callable

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QPoint, Qt
from PySide6.QtWidgets import QMenu, QSpinBox
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState, ServiceState
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.storage import Lun, LunUse
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import LunId, NodeId, SanId, VmId
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.gui.features.health.votes_panel import VotesPanel
from hvgui.gui.model.labels.failover import heartbeat_rows
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.opening import WhatToOpen
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.window.failure_dialog import forecast_text, open_failure, simulate_failure
from tests.harness.window.user_actions import (
    answer_text,
    cluster_of,
    label_text,
    main_button,
    press,
    run_command,
    select_object,
    send_job,
    trigger,
    visible_page,
    visible_widget,
)

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]


def _record(nodes: int = 3) -> ClusterRecord:
    record = small_record(vms=tuple(small_vm(number, owner=number % nodes) for number in range(nodes)), nodes=nodes)
    return replace(record, luns=(*record.luns, Lun(LunId(1), "Spare", SanId(0), GIB, LunUse.AVAILABLE, NodeId(0))))


def _play(app: Application) -> None:
    """Run at maximum speed."""
    app.session.set_speed(AS_FAST_AS_POSSIBLE)
    assert app.bridge is not None
    app.bridge.session.play()


def _pause(qtbot: QtBot, app: Application) -> None:
    trigger(app.window.registry.actions["time.play"])
    qtbot.waitUntil(lambda: app.bridge is not None and not app.bridge.pace.playing)


def _quorum_tab(app: Application) -> VotesPanel:
    run_command(app, "cluster.health#votes")
    return visible_widget(app, VotesPanel)


def _crash(qtbot: QtBot, app: Application, node: int) -> None:
    select_object(app, node_ref(node))
    simulate_failure(app)
    qtbot.waitUntil(lambda: cluster_of(app).nodes[NodeId(node)].state is NodeState.DOWN)


def test_a_crash_is_seen_in_the_votes_and_its_vm_starts_elsewhere(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(_record())
    cluster, tab = cluster_of(app), _quorum_tab(app)
    assert tab.banner.words.text() == "The cluster can lose 1 vote"
    tab.diagram.setFocus()
    for _ in range(3):
        qtbot.keyClick(tab.diagram, Qt.Key.Key_Right)
    assert tab.diagram.current is not None
    assert tab.diagram.ballots[tab.diagram.current].name == "NODE3"
    assert app.window.context.refs == (node_ref(2),)
    dialog = open_failure(app)
    assert "Afterward, the cluster has no vote to spare." in forecast_text(qtbot, dialog)
    app.session.set_speed(0.01)  # The dialog starts the clock, and the crash is soon detected.
    press(qtbot, dialog)
    dialog.reject()
    qtbot.waitUntil(lambda: tab.banner.words.text() == "No vote to spare")
    qtbot.waitUntil(lambda: tab.diagram.ballots[2].state == "Down, not detected yet")
    _play(app)
    qtbot.waitUntil(lambda: cluster.vms[VmId(2)].state is VmState.RUNNING)
    assert cluster.vms[VmId(2)].owner != NodeId(2)
    qtbot.waitUntil(lambda: tab.diagram.ballots[2].state == "Down")


def test_quorum_is_lost_and_forced(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(_record())
    cluster, tab = cluster_of(app), _quorum_tab(app)
    select_object(app, node_ref(0))
    assert "has quorum" in app.window.registry.actions["node.force-quorum"].toolTip()
    _crash(qtbot, app, 2)
    _play(app)
    qtbot.waitUntil(lambda: not cluster.nodes[NodeId(2)].is_unnoticed)
    _crash(qtbot, app, 1)
    qtbot.waitUntil(lambda: cluster.nodes[NodeId(0)].state is NodeState.ISOLATED)
    assert cluster.vms[VmId(0)].state is VmState.CRITICAL
    tab = _quorum_tab(app)
    qtbot.waitUntil(lambda: tab.banner.words.text() == "TEST has stopped")
    qtbot.waitUntil(lambda: tab.banner.figure_row.figures[0].value == "1 of 3")
    run_command(app, "cluster.settings#quorum")
    page = visible_page(app, "quorum settings")
    assert "no quorum" in label_text(page, "reason")
    assert not page["quorum model"].isEnabled()
    page.window().close()
    select_object(app, node_ref(0))
    run_command(app, "node.force-quorum")
    press(qtbot, visible_widget(app, QuestionDialog), "confirm go")
    qtbot.waitUntil(lambda: cluster.vms[VmId(0)].state is VmState.RUNNING)
    tab = _quorum_tab(app)
    qtbot.waitUntil(lambda: tab.banner.words.text().startswith("Running without quorum"))


def test_quorum_model_choice_shows_what_it_survives(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(_record(nodes=2))
    cluster = cluster_of(app)
    select_object(app, Ref(Kind.CLUSTER))
    run_command(app, "cluster.settings#quorum")
    page = visible_page(app, "quorum settings")
    model, disk = page["quorum model"], page["disk witness"]
    button = model.control.buttons[QuorumModel.NODE_AND_DISK]  # type: ignore[attr-defined]  # ChoiceButtons
    assert button.text().endswith("(recommended)")
    model.value = QuorumModel.NODE_MAJORITY
    assert not disk.isEnabled()
    assert "doesn't use a disk witness" in disk.toolTip()
    assert "is recommended" in answer_text(page)
    model.value = QuorumModel.NODE_AND_SHARE
    assert not main_button(page).isEnabled(), "without a share"
    page["share witness"].value = "\\\\files\\witness"
    assert main_button(page).isEnabled()
    qtbot.mouseClick(button, Qt.MouseButton.LeftButton)
    assert disk.value == LunId(1), "the one that nobody uses stands first"
    assert label_text(page, "outcome") == "With these settings: 3 of 3 votes, and 1 more vote can be lost."
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster.quorum.model is QuorumModel.NODE_AND_DISK)
    assert cluster.quorum.witness_lun == LunId(1)


def test_heartbeats_are_set_and_the_node_page_shows_the_detection_time(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(_record())
    select_object(app, Ref(Kind.CLUSTER))
    run_command(app, "cluster.settings#heartbeats")
    page = visible_page(app, "heartbeat settings")
    delay = page["same delay"].control
    assert isinstance(delay, QSpinBox)
    assert (delay.minimum(), delay.maximum()) == (250, 2000)
    delay.setValue(250)
    page["same threshold"].value = 3
    assert label_text(page, "same noticed") == "A failed node is detected after 750 ms to 1.0 s."
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster_of(app).heartbeat.same_subnet_threshold == 3)


def _missed(app: Application, node: int) -> str:
    """The text about missed heartbeats on the node's page."""
    assert app.window.panes is not None
    cluster_view = app.window.panes.cluster_view
    return dict(heartbeat_rows(cluster_view, NodeId(node)))["Missed heartbeats"]


def test_missed_heartbeats_are_right_after_the_lab_is_opened_again(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(_record())
    assert app.bridge is not None
    assert app.session is not None
    path, before = app.session.path, app.bridge
    _crash(qtbot, app, 2)
    before.session.play()
    qtbot.waitUntil(lambda: before.time_ns >= 2 * NANOSECONDS)
    _pause(qtbot, app)
    said = _missed(app, 2)
    assert said in (
        "2 of 5 until the node counts as down",
        "3 of 5 until the node counts as down",
        "4 of 5 until the node counts as down",
    )
    app.open(WhatToOpen(path=path))
    qtbot.waitUntil(lambda: app.bridge is not None and app.bridge is not before)
    assert _missed(app, 2) == said
    assert _missed(app, 1) == "None"


def test_a_service_is_stopped_started_hung_and_a_node_evicted_and_added(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(_record())
    cluster, node = cluster_of(app), NodeId(2)
    select_object(app, node_ref(2))
    run_command(app, "node.stop-service")
    send_job(qtbot, app)
    _play(app)
    qtbot.waitUntil(lambda: cluster.nodes[node].service is ServiceState.STOPPED)
    select_object(app, node_ref(2))
    run_command(app, "node.evict")
    press(qtbot, visible_widget(app, QuestionDialog), "confirm go")
    qtbot.waitUntil(lambda: not cluster.nodes[node].is_member)
    select_object(app, Ref(Kind.CLUSTER))
    trigger(app.window.registry.actions["cluster.add-node"])
    send_job(qtbot, app)
    qtbot.waitUntil(lambda: cluster.nodes[node].state is NodeState.UP)
    _pause(qtbot, app)
    app.session.set_speed(0.01)  # The dialog starts the clock, and a service doesn't hang for long.
    select_object(app, node_ref(2))
    simulate_failure(app, "hang")
    qtbot.waitUntil(lambda: cluster.nodes[node].service is ServiceState.HUNG)
    panes = app.window.panes
    assert panes is not None
    index = panes.model.index_of_ref(node_ref(2)).siblingAtColumn(1)
    qtbot.waitUntil(lambda: index.data() == "Not responding")


def test_a_right_click_in_the_votes_opens_the_commands_of_the_node(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(_record())
    tab = _quorum_tab(app)
    box = tab.diagram.boxes.places[1].center().toPoint()
    qtbot.mouseClick(tab.diagram, Qt.MouseButton.LeftButton, pos=box)
    tab.diagram.menu_wanted.emit(tab.diagram.mapToGlobal(QPoint(box)), node_ref(1))
    menu = app.window.findChildren(QMenu, "context menu")[-1]
    assert "What if it fails" in [one.text() for one in menu.actions()]
    menu.close()
    qtbot.mouseDClick(tab.diagram, Qt.MouseButton.LeftButton, pos=box)
    panes = app.window.panes
    assert panes is not None
    assert panes.details.ref == node_ref(1)
