"""What the dialogs say and offer in a lab whose inventory lacks the memory of a VM or of a node."""

import pytest
from PySide6.QtCore import Qt

from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.gaps import open_gaps
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import GIB
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.jobs.dialogs.request_dialog import RequestDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.widgets.host_rating import TargetList
from hvgui.gui.widgets.question import RequestQuestion
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.answers.every_place import drawn_inventory, lab_of
from tests.harness.inventories.less_knowledge import OMISSIONS
from tests.harness.window.lockstep import PATIENCE_SECONDS
from tests.harness.window.user_actions import (
    cluster_of,
    is_accepted,
    label_text,
    main_button,
    open_settings,
    press,
    press_main,
    run_command,
    select_object,
    visible_widget,
)

pytestmark = pytest.mark.slow


@pytest.fixture
def app_without(furnished, tmp_path):
    def open_lab(what):
        inventory = drawn_inventory(0, node_count=2, flaws=())
        OMISSIONS[f"without the memory of one {what}"](inventory)
        return furnished(lab_of(inventory, tmp_path).world.cluster.record())

    return open_lab


def _unread_vm(app):
    return next(vm for vm in cluster_of(app).vms.values() if vm.unread_memory)


def _run_to_the_end(qtbot, app, dialog):
    qtbot.waitUntil(lambda: is_accepted(dialog))
    press_main(dialog)
    qtbot.waitUntil(lambda: dialog.job.phase not in (JobPhase.DRAFTING, JobPhase.SENT))
    app.bridge.session.play()
    app.bridge.skip_to(app.bridge.time_ns + 400 * 10**9)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE)
    dialog.redraw()


@pytest.mark.parametrize("more_bytes", [0, GIB])
def test_settings_mark_assumed_memory_and_take_the_real_one(qtbot, app_without, more_bytes):
    app = app_without("VM")
    vm = _unread_vm(app)
    real_bytes = vm.memory.settings.startup_bytes + more_bytes
    page = open_settings(app, "memory", vm_ref(vm.id))
    assert "(assumed)" in label_text(page, "memory values")
    press(qtbot, page, "correct memory")
    question = visible_widget(app, RequestQuestion)
    if more_bytes:
        question.field.value = real_bytes
    qtbot.waitUntil(lambda: main_button(question).isEnabled())
    main_button(question).click()
    qtbot.waitUntil(lambda: "(assumed)" not in label_text(page, "memory values"))
    assert cluster_of(app).vms[vm.id].memory.settings.startup_bytes == real_bytes
    assert Topic.VM_MEMORY not in {gap.topic for gap in open_gaps(cluster_of(app))}


def test_migrate_gives_no_stars_for_assumed_memory(qtbot, app_without):
    app = app_without("VM")
    select_object(app, vm_ref(_unread_vm(app).id))
    run_command(app, "vm.live-migrate-ask")
    targets = visible_widget(app, MigrateDialog).findChild(TargetList)
    qtbot.waitUntil(lambda: bool(targets.rows))
    assert targets.rows[0].note == "May not be able to host it"
    assert "stars" not in targets.topLevelItem(0).data(0, Qt.ItemDataRole.AccessibleTextRole)


def test_added_node_leads_the_answer_if_capacity_is_unknown(qtbot, app_without):
    app = app_without("node")
    select_object(app, Ref(Kind.CLUSTER))
    run_command(app, "cluster.add-node")
    dialog = visible_widget(app, RequestDialog)
    qtbot.waitUntil(lambda: "The effect of a node failure is unknown" in dialog.brief().text)
    _run_to_the_end(qtbot, app, dialog)
    answer = dialog.brief()
    assert answer.sentence.endswith("has joined the cluster")
    assert answer.rating is Rating.GOOD
    assert "The effect of a node failure is unknown" in answer.text


def test_deleting_the_only_checkpoint_leaves_nothing_to_forecast_or_delete(qtbot, app_without):
    app = app_without("node")
    vm = min(cluster_of(app).vms_on(NodeId(0)))
    app.bridge.session.submit(TakeSnapshot(vm, "only")).result(PATIENCE_SECONDS)
    app.bridge.skip_to(app.bridge.time_ns + 120 * 10**9)
    qtbot.waitUntil(lambda: bool(cluster_of(app).vms[vm].snapshots) and cluster_of(app).vms[vm].task is None)
    select_object(app, vm_ref(vm))
    run_command(app, "vm.merge-snapshots")
    dialog = visible_widget(app, RequestDialog)
    qtbot.waitUntil(lambda: "Without deleting" in [view.title for view in dialog.job.views()])
    _run_to_the_end(qtbot, app, dialog)
    assert "Without deleting" not in [view.title for view in dialog.job.views()]
    assert dialog.buttons.again.isHidden()
