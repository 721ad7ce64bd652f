"""Rolling maintenance in the window: progress and result node by node, canceling, and the forecast of a crash."""

from collections.abc import Callable

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QLabel
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.settings import PlanState, PlanStep
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.details.current_status import status_of
from hvgui.gui.details.page_jobs import job_result
from hvgui.gui.features.nodes.maintenance.dialog import MaintenanceDialog
from hvgui.gui.jobs.listing.running import running_jobs
from hvgui.gui.model.cluster_view import Refresh
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode, ResumeNode
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.window.user_actions import (
    cluster_of,
    press,
    reveal,
    run_command,
    send_job,
    trigger,
    visible_page,
    visible_widget,
)

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]


def _open_lab(furnished: Furnish) -> tuple[Application, Cluster]:
    app = furnished(small_record(vms=tuple(small_vm(number, owner=number) for number in range(3)), nodes=3))
    assert app.bridge is not None
    assert app.window.panes is not None
    reveal(app.window.panes, Ref(Kind.CLUSTER))
    return app, app.bridge.cluster


def _begin(qtbot: QtBot, app: Application, *, restarts: bool) -> MaintenanceDialog:
    """Start maintenance without a forecast, as a scenario does."""
    cluster = cluster_of(app)
    app.window.context.submit((PatchNodes(restarts=restarts, offline_seconds=60.0),))
    qtbot.waitUntil(lambda: cluster.maintenance.present is not None)
    run_command(app, "cluster.maintenance")
    return visible_widget(app, MaintenanceDialog)


def _play(app: Application) -> None:
    assert app.bridge is not None
    app.bridge.session.set_speed(AS_FAST_AS_POSSIBLE)
    app.bridge.session.play()


def _shown_text(progress: MaintenanceDialog, row: int) -> str:
    return progress.page.steps.steps[row].explanation


def test_result_names_the_overload_and_the_missing_capacity_that_remain(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(small_record(vms=(small_vm(0, 0, gigabytes=15), small_vm(1, 1, gigabytes=14)), nodes=2))
    assert app.bridge is not None
    assert app.window.panes is not None
    reveal(app.window.panes, Ref(Kind.CLUSTER))
    band = app.window.panes.page.status_line
    app.bridge.submit(PatchNodes(restarts=False, failback=False))
    _play(app)
    qtbot.waitUntil(lambda: band.text.startswith("NODE1 is low on memory. Maintenance is done."))
    status = status_of(app.window.panes.cluster_view, Ref(Kind.CLUSTER))
    assert status is not None
    assert status.tone is Rating.WARNING
    app.bridge.submit(PauseNode(NodeId(1)))
    view = app.window.panes.cluster_view
    qtbot.waitUntil(lambda: "Can't sustain a failure of NODE" in job_result(view, Ref(Kind.CLUSTER)).words)


@pytest.mark.parametrize("is_failure", [False, True])
def test_result_of_a_failback_or_a_failure_names_an_overload(
    qtbot: QtBot, furnished: Furnish, is_failure: bool
) -> None:
    app = furnished(small_record(vms=(small_vm(0, 0, gigabytes=1), small_vm(1, 1, gigabytes=28)), nodes=3))
    assert app.bridge is not None
    assert app.window.panes is not None
    reveal(app.window.panes, Ref(Kind.CLUSTER))
    band, cluster, node = app.window.panes.page.status_line, app.bridge.cluster, NodeId(0)
    app.bridge.submit(CrashNode(node) if is_failure else DrainNode(node))
    _play(app)
    qtbot.waitUntil(lambda: not cluster.vms_on(node) and not cluster.tasks)
    app.bridge.submit(PowerOnNode(node) if is_failure else ResumeNode(node, failback=True))
    qtbot.waitUntil(lambda: cluster.nodes[node].state is NodeState.UP)
    qtbot.waitUntil(lambda: "NODE2 is low on memory" in band.text and "drain" not in band.text)


def test_every_node_is_maintained_in_its_turn(qtbot: QtBot, furnished: Furnish) -> None:
    app, cluster = _open_lab(furnished)
    progress = _begin(qtbot, app, restarts=True)
    assert _shown_text(progress, 0) == "Draining"
    assert [_shown_text(progress, row) for row in (1, 2)] == ["Pending", "Pending"]
    assert app.window.panes is not None
    band = app.window.panes.page.status_line
    qtbot.waitUntil(lambda: band.text.startswith("Maintenance is in progress. NODE1 is draining."))
    assert "0 of 3 nodes done." in band.text
    _play(app)
    qtbot.waitUntil(lambda: cluster.maintenance.state is PlanState.COMPLETED)
    qtbot.waitUntil(lambda: progress.answer.text.startswith("Maintenance is done"))
    (detail,) = progress.answer.brief.details
    assert detail.lines[0].startswith("NODE1: Done. ")
    assert "Restart 4 min" in detail.lines[0]
    assert detail.lines[0].endswith("Moved: VM00. Back: VM00.")
    assert progress.progress.count.curves[0].measured[1][[0, -1]].tolist() == [3, 0]
    assert progress.buttons.stop.isHidden()
    qtbot.waitUntil(lambda: band.text.startswith("Maintenance is done."))
    assert "3 of 3 nodes done." in band.text
    qtbot.waitUntil(lambda: app.window.panes is not None and app.window.panes.task_model.under_way == 0)
    panes = app.window.panes
    assert panes is not None
    assert panes.activity._titles[0] == "Tasks"
    assert (cluster.name, "Rolling maintenance") in [row[:2] for row in panes.task_model.written()]
    # Maintenance may be the last to end: then only the record of operations changes.
    panes.activity.show_titles("Tasks (1)", panes.activity._titles[1])
    cluster.put(replace(cluster.operations))
    panes._count_tasks(Refresh(metrics=True))
    assert panes.activity._titles[0] == "Tasks"
    assert (cluster.name, "Rolling maintenance") in [row[:2] for row in panes.task_model.written()]
    assert all(node.state is NodeState.UP for node in cluster.nodes.values())
    progress.close()


def test_a_drained_node_gets_its_roles_back_and_the_cluster_stops_and_starts(qtbot: QtBot, furnished: Furnish) -> None:
    app, cluster = _open_lab(furnished)
    actions, first = app.window.registry.actions, NodeId(0)
    assert app.window.panes is not None
    reveal(app.window.panes, node_ref(first))
    app.window.context.submit((DrainNode(first),))
    _play(app)
    qtbot.waitUntil(lambda: not cluster.vms_on(first) and actions["node.fail-back"].isEnabled())
    trigger(actions["node.fail-back"])
    send_job(qtbot, app)
    qtbot.waitUntil(lambda: bool(cluster.vms_on(first)) and not cluster.operations.running)
    trigger(actions["cluster.shut-down"])
    page = visible_page(app, "shut down cluster")
    qtbot.waitUntil(lambda: "3 VMs stop" in page.window().answer.brief.figures_text)
    press(qtbot, page)
    qtbot.waitUntil(lambda: bool(cluster.tasks))
    assert len(running_jobs(app.window.context.cluster_view)) == 1, "saving the VMs is a part of it"
    _play(app)
    qtbot.waitUntil(lambda: not any(node.has_power for node in cluster.nodes.values()))
    qtbot.waitUntil(actions["cluster.start"].isEnabled)
    trigger(actions["cluster.start"])
    qtbot.waitUntil(lambda: all(vm.is_running for vm in cluster.vms.values()))


def test_a_plan_is_cancelled_and_its_node_resumed(qtbot: QtBot, furnished: Furnish) -> None:
    app, cluster = _open_lab(furnished)
    progress = _begin(qtbot, app, restarts=False)
    assert cluster.maintenance.step is PlanStep.DRAINING
    qtbot.mouseClick(progress.buttons.stop, Qt.MouseButton.LeftButton)
    visible_widget(app, QuestionDialog).reject()
    qtbot.mouseClick(progress.buttons.stop, Qt.MouseButton.LeftButton)
    question = visible_widget(app, QuestionDialog)
    assert any("is draining. It's resumed without its updates" in one.text() for one in question.findChildren(QLabel))
    assert cluster.maintenance.state is PlanState.RUNNING
    question.accept()
    qtbot.waitUntil(lambda: cluster.maintenance.state is PlanState.CANCELLED)
    qtbot.waitUntil(lambda: progress.answer.text.startswith("Maintenance was canceled"))
    assert cluster.nodes[NodeId(0)].state is NodeState.UP
    progress.close()
