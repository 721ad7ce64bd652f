"""An administrator removes a disk, deletes a VM, gets a lost role back, and starts a role that was stopped."""

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QApplication

from hvgui.exchange.recording.step_records import RealStepKind, RealStepState, ScriptEnd
from hvgui.gui.commands.step_failures import list_step_failures
from hvgui.gui.model.labels.vms import vm_state
from hvgui.gui.model.objects import disk_ref, vm_ref
from hvgui.real_cluster.steps.senders import PracticeSender
from hvgui.real_cluster.steps.step_process import ScriptResult
from tests.harness.real_cluster.row_cases import vm_with
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.harness.real_cluster.stopped_roles import with_off, with_stopped_role
from tests.harness.window.user_actions import select_object, visible_question
from tests.stories.following.test_carrying_out import Administrator

pytestmark = pytest.mark.slow

RECORD = with_off(small_record(), 3)
TWO_DISKS = RECORD.vms[3]


@pytest.fixture
def admin_of(qtbot, follow):
    def begun(record=RECORD):
        admin = Administrator(qtbot, follow, record, None, is_practice=True)
        admin.allow()
        admin.followed.gate.allow(admin.followed.bridge.name, may_lose=True)
        return admin

    return begun


def test_disk_is_removed_and_its_vm_deleted(admin_of, qtbot):
    admin = admin_of()
    followed = admin.followed
    vm = vm_with(TWO_DISKS.guid, followed.cluster)
    admin.right_click(disk_ref(vm.id, vm.disks[1].slot), "disk.remove")
    button = visible_question(admin.app, "remove disk").review.real_step
    qtbot.waitUntil(lambda: button.isVisible() and button.isEnabled())
    button.click()
    assert vm.disks[1].path in admin.confirmation().answer.brief.outcome
    admin.finish(RealStepKind.REMOVE_DISK)
    admin.right_click(vm_ref(vm.id), "vm.delete")
    confirmation = admin.confirmation()
    assert confirmation.answer.brief.sentence == f"{vm.name} is deleted with its settings and its role."
    assert vm.disks[0].path in confirmation.answer.brief.outcome
    assert confirmation.buttons.cancel.isDefault()
    admin.finish(RealStepKind.DELETE_VM)
    assert vm.id not in followed.cluster.vms


def test_deletion_is_only_forecast_and_copied_without_the_permission_to_lose(qtbot, follow):
    admin = Administrator(qtbot, follow, RECORD, None, is_practice=True)
    admin.allow()
    followed = admin.followed
    vm = vm_with(TWO_DISKS.guid, followed.cluster)
    select_object(admin.app, vm_ref(vm.id))
    qtbot.keyClick(followed.panes.inventory.tree, Qt.Key.Key_Delete)
    confirmation = admin.confirmation()
    confirmation.copy_button.click()
    assert "Remove-VM" in QApplication.clipboard().text()
    assert confirmation.buttons.main.text() == "Allow changes..."
    confirmation.reject()
    followed.read(5)
    assert vm.id in followed.cluster.vms
    assert (followed.applied, followed.bridge.steps) == ([], ())


def test_failed_deletion_offers_the_role_back(admin_of, monkeypatch):
    admin = admin_of()
    followed = admin.followed

    def remove_only_the_role(_sender, _proposal, _record, on_result):
        cluster = followed.simulated.world.cluster
        cluster.put(replace(vm_with(TWO_DISKS.guid, cluster), highly_available=False))
        on_result(ScriptResult(ScriptEnd.ERROR, "Access is denied."))

    admin.right_click(vm_ref(vm_with(TWO_DISKS.guid, followed.cluster).id), "vm.delete")
    with monkeypatch.context() as patch:
        patch.setattr(PracticeSender, "send", remove_only_the_role)
        admin.send()
    assert admin.settle().state is RealStepState.FAILED
    followed.read(5)
    followed.read(5)
    (failure,) = list_step_failures(followed.bridge)
    assert "has lost its role" in failure.headline
    assert failure.explanation.count("had the priority") == 1
    failure.offer.ask(followed.bridge)
    assert "had the priority" in admin.confirmation().answer.text
    admin.finish(RealStepKind.CONFIGURE_ROLE)
    followed.read(5)
    assert list_step_failures(followed.bridge) == []


def test_stopped_role_is_called_so_and_started(admin_of):
    admin = admin_of(with_stopped_role(RECORD, TWO_DISKS.id))
    vm = vm_with(TWO_DISKS.guid, admin.followed.cluster)
    assert vm_state(vm) == "Stopped with its role"
    admin.right_click(vm_ref(vm.id), "vm.start")
    confirmation = admin.confirmation()
    assert confirmation.answer.brief.sentence.startswith("This starts the stopped role")
    assert confirmation.table.lines == ["State. Now: Stopped with its role. Afterward: Running."]
    assert "enough memory" not in confirmation.answer.text
    admin.finish(RealStepKind.START)
    admin.followed.read(5)
    assert len(admin.followed.cluster.vms[vm.id].disks) == 2
