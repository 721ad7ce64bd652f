"""A shutdown is only forced by a choice that says what it can cost, and the settings show automatic checkpoints."""

import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import QLabel, QPushButton

from hvgui.cluster.records.vm_settings import IntegrationService, StopAction
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import VmId
from hvgui.gui.features.nodes.shutdown_dialog import ShutdownForm
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.widgets.question import QuestionDialog
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.window.user_actions import open_settings, reveal, run_command, visible_widget

pytestmark = pytest.mark.slow

VM = VmId(0)


def _record(**changes):
    return small_record(vms=(replace(small_vm(0, 0), **changes),), profile=PROFILES["2025"])


def test_forced_shutdown_asks_first_and_turns_off_a_guest_that_cannot_hear_it(qtbot, furnished):
    app = furnished(_record(services_off=(IntegrationService.SHUTDOWN,)))
    reveal(app.window.panes, vm_ref(VM))
    run_command(app, "vm.force-shut-down")
    question = visible_widget(app, QuestionDialog)
    assert any("may turn" in label.text() for label in question.findChildren(QLabel))
    assert app.bridge.cluster.vms[VM].is_running
    question.findChild(QPushButton, "confirm go").click()
    qtbot.waitUntil(lambda: app.bridge.cluster.vms[VM].state is VmState.OFF)


def test_cluster_only_forces_guests_that_it_shuts_down_and_only_if_that_is_selected(qtbot, furnished):
    app = furnished(_record())
    reveal(app.window.panes, Ref(Kind.CLUSTER))
    run_command(app, "cluster.shut-down")
    form = visible_widget(app, ShutdownForm)
    action, force, _ = form.fields
    forced = []
    for way, is_selected in ((StopAction.SHUT_DOWN, False), (StopAction.SAVE, True), (StopAction.SHUT_DOWN, True)):
        action.value = way
        force.value = is_selected
        forced += [request.force for request in form.requests()]
    assert forced == [False, False, True]


def test_settings_say_whether_a_start_takes_a_checkpoint(qtbot, furnished):
    app = furnished(_record(automatic_checkpoints=True))
    page = open_settings(app, "snapshots", vm_ref(VM))
    assert page.findChild(QLabel, "automatic checkpoints").text().startswith("On.")
