"""A new user creates VMs on the practice cluster, starts them, and finishes one whose step has stopped halfway."""

import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import QPushButton

from hvgui.cluster.records.guest_report import GuestHeartbeat
from hvgui.cluster.records.vms import VmState
from hvgui.exchange.recording.step_records import RealStepKind, RealStepState
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.gui.settings.window import SettingsWindow
from hvgui.real_cluster.practice.definition import practice_record
from hvgui.real_cluster.steps.senders import PracticeSender
from hvgui.real_cluster.steps.step_process import ScriptEnd, ScriptResult
from tests.harness.window.user_actions import press_main, visible_widget
from tests.stories.following.test_carrying_out import Administrator

pytestmark = pytest.mark.slow
ISO = "C:\\ClusterStorage\\Volume1\\setup.iso"


@pytest.fixture
def admin(qtbot, follow):
    administrator = Administrator(qtbot, follow, practice_record(), None, is_practice=True)
    administrator.allow()
    return administrator


def fill_in(admin):
    dialog = admin.open_dialog(node_ref(next(iter(admin.followed.cluster.nodes))), "new-vm.create")
    form = dialog.form
    form.name.value, form.disc.value, form.vlan.value, form.compatibility.value = "NEW1", ISO, 12, True
    form.recheck()
    admin.qtbot.waitUntil(lambda: [request.vlan for request in dialog.job.draft.requests] == [12])
    return dialog


def read_until_steps_end(followed):
    for _ in range(200):
        if followed.bridge.unended_steps():
            followed.read(5)


def test_vm_arrives_off_and_its_result_offers_connect_and_start(admin):
    dialog = fill_in(admin)
    assert not dialog.form.then_start.control.isVisible() and not dialog.form.workload.control.isVisible()
    admin.press_real(dialog)
    confirmation = admin.confirmation()
    assert "VLAN 12" in confirmation.proposal.change
    assert "client" not in confirmation.answer.text
    admin.send(confirmation)
    assert admin.settle().state is RealStepState.DONE
    admin.qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE and dialog.connect_button.isVisible())

    vm = admin.followed.cluster.vms[admin.followed.vm("NEW1")]
    assert (vm.state, vm.adapters[0].vlan, vm.processor_compatibility) == (VmState.OFF, 12, True)
    assert "Connect to it before you start it" in dialog.brief().outcome
    assert "practice cluster has no consoles" in dialog.connect_button.toolTip()
    assert dialog.buttons.main.text() == "&Start..."
    press_main(dialog)
    admin.finish(RealStepKind.START)
    admin.followed.read(120)
    assert admin.followed.cluster.vms[vm.id].reported.heartbeat is GuestHeartbeat.NO_CONTACT


def test_adapter_with_a_vlan_is_added_to_a_vm_that_has_to_be_shut_down_for_it(admin, qtbot):
    followed = admin.followed
    vm = followed.vm("WEB01")
    admin.right_click(vm_ref(vm), "vm.settings")
    settings = visible_widget(admin.app, SettingsWindow)
    page = settings.show_page("adapters")
    page.findChild(QPushButton, "shut down and change").click()
    page.adds.field.control.click()
    page.new_switch.field.value = "Client"
    page.new_vlan.field.control.setValue(30)
    qtbot.waitUntil(lambda: settings.review.real_step.isVisible() and settings.review.real_step.isEnabled())
    settings.review.real_step.click()
    admin.send()
    read_until_steps_end(followed)
    assert [step.state for step in followed.bridge.steps] == [RealStepState.DONE] * 3, followed.bridge.steps[-1].result
    assert [adapter.vlan for adapter in followed.cluster.vms[vm].adapters] == [0, 30]


def test_new_adapter_gets_no_warning_on_unread_values_of_the_others(admin, qtbot):
    admin.right_click(vm_ref(admin.followed.vm("TEST05")), "vm.settings")
    settings = visible_widget(admin.app, SettingsWindow)
    page = settings.show_page("adapters")
    assert page.adapters[0].static_mac.is_unread()

    page.adds.field.control.click()
    qtbot.waitUntil(lambda: settings.review.real_step.isVisible() and settings.review.real_step.isEnabled())
    settings.review.real_step.click()

    assert not admin.confirmation().answer.brief.rating.is_trouble


def create_halfway(admin, monkeypatch, **left_out):
    send = PracticeSender.send

    def stop_halfway(sender, proposal, record, on_result):
        half = replace(proposal, request=replace(proposal.request, **left_out))
        send(sender, half, record, lambda _: on_result(ScriptResult(ScriptEnd.ERROR, "Access is denied.")))

    dialog = fill_in(admin)
    admin.press_real(dialog)
    with monkeypatch.context() as patched:
        patched.setattr(PracticeSender, "send", stop_halfway)
        admin.send()
    assert admin.settle().state is RealStepState.FAILED
    return dialog


def test_band_says_what_a_half_made_vm_lacks_and_finishes_it(admin, monkeypatch):
    followed = admin.followed
    create_halfway(admin, monkeypatch, vcpus=1, processor_compatibility=False).close()
    (row,) = followed.controls.failures.rows
    assert row.sentences.text().startswith("NEW1 was created without its processor settings.")
    assert row.start_button.text() == "Finish NEW1..."

    row.start_button.click()
    admin.finish(RealStepKind.PROCESSORS)
    followed.read(5)
    assert not any(step.has_open_failure for step in followed.bridge.steps)


def test_dialog_offers_to_finish_a_half_made_vm_instead_of_making_a_second(admin, monkeypatch):
    dialog = create_halfway(admin, monkeypatch, vcpus=1, processor_compatibility=False)
    admin.qtbot.waitUntil(lambda: dialog.buttons.main.text() == "&Finish NEW1...")
    admin.qtbot.waitUntil(lambda: "NEW1 was created without its processor settings." in dialog.answer.text)
    assert "Access is denied." in dialog.answer.text

    press_main(dialog)

    confirmation = admin.confirmation()
    assert "boot order and Secure Boot" in confirmation.answer.text
    admin.send(confirmation)
    assert admin.settle().sent.goal.kind is RealStepKind.PROCESSORS


def test_finish_adds_every_part_when_several_are_missing(admin, monkeypatch):
    followed = admin.followed
    create_halfway(admin, monkeypatch, vlan=0, iso="").close()
    (row,) = followed.controls.failures.rows

    row.start_button.click()
    admin.send()
    read_until_steps_end(followed)
    assert [step.state for step in followed.bridge.steps[1:]] == [RealStepState.DONE] * 2
    vm = followed.cluster.vms[followed.vm("NEW1")]
    assert (vm.adapters[0].vlan, [disc.path for disc in vm.discs]) == (12, [ISO])


def test_configure_role_is_in_the_menu_of_a_vm_without_one(admin):
    admin.right_click(vm_ref(admin.followed.vm("TEST05")), "vm.configure-role")
    admin.finish(RealStepKind.CONFIGURE_ROLE)
    assert admin.followed.cluster.vms[admin.followed.vm("TEST05")].highly_available


@pytest.mark.parametrize(("system", "starts"), [("Windows 11", "only starts Windows"), ("Linux", "starts Linux")])
def test_guest_is_in_view_and_the_confirmation_says_what_decides_the_boot(admin, system, starts):
    dialog = fill_in(admin)
    form = dialog.form
    assert form.system.control.isVisible() and form.generation.control.isVisible() and not form.is_fixed.isVisible()
    form.system.value, form.disc.value = system, "\\\\files\\iso\\setup.iso"
    form.recheck()
    admin.qtbot.waitUntil(lambda: [request.iso for request in dialog.job.draft.requests] == [form.disc.value])
    admin.press_real(dialog)
    proposal = admin.confirmation().proposal
    assert f"generation 2, with a Secure Boot that {starts}" in proposal.change
    assert "needs its own access to that share" in proposal.change
    assert not [remark for remark in proposal.step.remarks if "share" in remark]
