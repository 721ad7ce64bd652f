"""A new user fixes things on the practice cluster: from the menu, Settings, the dialogs of jobs, and Health."""

import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import QLabel, QPushButton

from hvgui.cluster.records.vm_settings import CheckpointType
from hvgui.cluster.records.vms import Priority, VmState
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.harm_answer import WRITES_TO_PARENT
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.step_records import RealStepKind, RealStepState
from hvgui.gui.details.current_status import status_of
from hvgui.gui.details.status import DISMISS_FAILURE
from hvgui.gui.details.vm.hardware_parts import hardware_parts
from hvgui.gui.features.health.page import HealthPage
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.settings.vm_pages.boot_pages import DeviceOrder
from hvgui.gui.settings.window import SettingsWindow
from hvgui.gui.shell.following.allow_changes import AllowChanges
from hvgui.gui.shell.following.confirm_step import ConfirmStep
from hvgui.gui.widgets.step_list import StepState
from hvgui.real_cluster.practice.definition import practice_record
from hvgui.real_cluster.steps.senders import PracticeSender
from hvgui.real_cluster.steps.step_process import ScriptEnd, ScriptResult
from hvgui.requests.core.problems import warning
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm
from hvgui.requests.vms.memory_and_processors import SetProcessors, processors_of
from hvgui.requests.vms.restart_steps import Restart
from hvgui.requests.vms.settings import SetDvdDrive
from tests.harness.real_cluster.carried_cluster import record_with_base_image_vm
from tests.harness.window.user_actions import main_button, run_command, visible_widget
from tests.stories.following.test_carrying_out import Administrator

pytestmark = pytest.mark.slow


@pytest.fixture
def admin(qtbot, follow):
    administrator = Administrator(qtbot, follow, practice_record(), None, is_practice=True)
    administrator.allow()
    return administrator


def test_a_step_that_loses_something_needs_the_second_box(admin):
    followed = admin.followed
    vm = vm_ref(followed.vm("WEB01"))
    admin.right_click(vm, "vm.reset")
    confirmation = admin.confirmation()
    assert confirmation.buttons.main.text() == "Allow changes..."
    assert confirmation.answer.brief.sentence == confirmation.proposal.loss
    confirmation.buttons.main.click()
    page = visible_widget(admin.app, AllowChanges)
    assert not page.may_lose.value
    page.name.control.setText(followed.bridge.name)
    assert not main_button(page).isEnabled()
    assert "data loss" not in followed.controls.band.text
    page.may_lose.control.click()
    main_button(page).click()
    assert "data loss" in followed.controls.band.text
    assert admin.confirmation().buttons.cancel.isDefault()
    admin.finish(RealStepKind.RESET)
    for command, kind in (
        ("vm.snapshot", RealStepKind.CHECKPOINT),
        ("vm.merge-snapshots", RealStepKind.DELETE_CHECKPOINT),
    ):
        dialog = admin.open_dialog(vm, command)
        admin.press_real(dialog)
        admin.finish(kind)
        dialog.close()


def test_a_start_that_ruins_another_vm_asks_for_the_second_box(qtbot, follow):
    record, gold, kid = record_with_base_image_vm()
    admin = Administrator(qtbot, follow, record, None, is_practice=True)
    admin.allow()
    admin.right_click(vm_ref(admin.followed.vm(gold.name)), "vm.start")
    confirmation = admin.confirmation()
    assert confirmation.buttons.main.text() == "Allow changes..."
    assert confirmation.answer.brief.rating is Rating.BAD
    assert kid.name in confirmation.answer.brief.sentence
    confirmation.reject()


def test_commands_are_one_click_away_and_stay_open(admin):
    for is_open in (False, True):
        admin.right_click(vm_ref(admin.followed.vm("WEB01")), "vm.shut-down")
        confirmation = admin.confirmation()
        assert confirmation.table.lines == ["State. Now: Running. Afterward: Off; its clients are disconnected."]
        assert confirmation.code.isVisible() is is_open
        height = confirmation.height()
        confirmation.commands_link.click()
        assert confirmation.code.isVisible() is not is_open
        assert not is_open or confirmation.height() < height - confirmation.code.minimumHeight()
        assert confirmation.table.isVisible() and confirmation.runs_as.isVisible()
        confirmation.reject()
    assert not admin.grown


def test_confirmation_has_the_color_of_the_dialog_that_it_comes_from(admin, monkeypatch):
    dialog = admin.open_dialog(vm_ref(admin.followed.vm("SQL01")), "vm.expand-disk")
    monkeypatch.setattr(dialog, "brief", lambda: Brief("Only the job knows this.", Rating.BAD))
    admin.press_real(dialog)
    confirmation = admin.confirmation()
    assert confirmation.answer.brief.rating is Rating.BAD
    confirmation.reject()


@pytest.mark.parametrize("is_interrupted", [False, True])
def test_shut_down_and_change_is_one_confirmation(admin, qtbot, is_interrupted):
    followed = admin.followed
    vm = vm_ref(followed.vm("WEB01"))
    admin.right_click(vm, "vm.settings")
    settings = visible_widget(admin.app, SettingsWindow)
    page = settings.show_page("processor")
    page.findChild(QPushButton, "shut down and change").click()
    page.vcpus.field.control.setValue(4)
    button = settings.review.real_step
    qtbot.waitUntil(lambda: button.isVisible() and button.isEnabled())
    assert admin.applied == []
    assert button.isDefault() and not settings.buttons.main.isDefault()
    button.click()
    admin.send()
    if is_interrupted:
        followed.controls.allow_button.click()
    titles = []
    for _ in range(200):
        if followed.bridge.unended_steps():
            status = status_of(followed.window.context.cluster_view, vm)
            assert "vm.start" not in [action.command for action in status.actions]
            titles.append(status.title.partition(":")[0])
            followed.read(5)
    assert is_interrupted or {"Step 1 of 3", "Step 2 of 3", "Step 3 of 3"} <= set(titles)
    changed = followed.cluster.vms[vm.vm]
    assert [step.state for step in followed.bridge.steps] == [RealStepState.DONE] * (1 if is_interrupted else 3)
    assert (changed.vcpus, changed.state) == ((2, VmState.OFF) if is_interrupted else (4, VmState.RUNNING))
    assert followed.controls.failures.isVisible() is is_interrupted


def test_a_vm_that_was_left_off_stays_in_view_until_that_is_dismissed(admin, qtbot):
    followed = admin.followed
    vm = followed.cluster.vms[followed.vm("WEB01")]
    first, *others = Restart(vm.id, [replace(processors_of(vm), vcpus=4)]).steps
    followed.bridge.want_step(first, companions=tuple(others))
    admin.send()
    followed.controls.allow_button.click()
    followed.read(5)
    assert "WEB01 will be left off" in followed.controls.sequences.rows[0].sentences.whole_text()
    admin.settle()
    assert not followed.window.notice.text and not followed.controls.sequences.isVisible()
    admin.allow()
    admin.right_click(vm_ref(followed.vm("APP01")), "vm.pause")
    admin.finish(RealStepKind.PAUSE)
    (row,) = followed.controls.failures.rows
    assert row.sentences.whole_text().startswith("WEB01 was left off.")
    assert row.start_button.isVisible()

    def list_commands():
        status = status_of(followed.window.context.cluster_view, vm_ref(vm.id))
        return [] if status is None else [action.command for action in status.actions]

    assert list_commands() == ["vm.start", DISMISS_FAILURE]
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(
            StartVm, "further_problems", lambda *_: (warning(WRITES_TO_PARENT, "It would do damage.", subject="VM00"),)
        )
        assert list_commands() == [DISMISS_FAILURE]
    row.dismiss_button.click()
    qtbot.waitUntil(lambda: not row.isVisible())
    assert DISMISS_FAILURE not in list_commands()


def ask_for_more_processors(admin, qtbot, *names):
    followed = admin.followed
    followed.window.services.open_settings(tuple(vm_ref(followed.vm(name)) for name in names), "processor")
    settings = visible_widget(admin.app, SettingsWindow)
    page = settings.show_page("processor")
    page.findChild(QPushButton, "shut down and change").click()
    page.vcpus.field.control.setValue(6)
    qtbot.waitUntil(lambda: settings.review.real_step.isVisible() and settings.review.real_step.isEnabled())
    settings.review.real_step.click()


def test_the_second_try_begins_with_the_vm_that_was_left_off_and_can_stop_after_it(admin, qtbot):
    followed = admin.followed
    ask_for_more_processors(admin, qtbot, "WEB01", "WEB02")
    admin.send()
    (row,) = followed.controls.sequences.rows
    assert row.sentences.whole_text().startswith("Step 1 of 6: Shut down WEB01.")
    followed.window.context.refs = (vm_ref(followed.vm("WEB01")),)
    followed.window.registry.refresh()
    assert "Stop waiting" in followed.window.registry.actions["vm.turn-off"].toolTip()
    followed.controls.allow_button.click()
    admin.settle()
    admin.allow()

    ask_for_more_processors(admin, qtbot, "WEB01", "WEB02")
    admin.send()
    assert row.sentences.whole_text().startswith("Step 1 of 5: Change the processors of WEB01.")
    row.stop_button.click()
    assert not row.stop_button.isEnabled()
    for _ in range(40):
        if followed.bridge.unended_steps():
            followed.read(10)
    assert [type(request) for request in admin.applied] == [ShutDownVm, SetProcessors, StartVm]
    assert not followed.controls.sequences.isVisible() and not followed.controls.failures.isVisible()


def test_the_band_waits_for_the_last_vm_and_keeps_the_failure_if_it_never_comes_up(admin, qtbot, monkeypatch):
    followed = admin.followed
    ask_for_more_processors(admin, qtbot, "WEB01")
    confirmation = admin.confirmation()
    assert "WEB01 will be running" in confirmation.answer.text
    admin.send(confirmation)
    read = followed.simulated.light_reading
    monkeypatch.setattr(
        followed.simulated,
        "light_reading",
        lambda: replace(read(), vms=tuple(replace(vm, heartbeat=None) for vm in read().vms)),
    )
    (row,) = followed.controls.sequences.rows
    for _ in range(20):
        if "heartbeat" not in row.sentences.whole_text():
            followed.read(20, every=20)
    assert row.sentences.whole_text().startswith("Step 3 of 3: Start WEB01. hvgui waits until WEB01 is up.")
    followed.read(900, every=450)
    (failure,) = followed.controls.failures.rows
    assert "WEB01 wasn't up within 15 minutes" in failure.sentences.whole_text()
    assert not followed.controls.sequences.isVisible()


def test_a_dialog_does_not_expand_another_disk_that_has_taken_the_place_of_its_own(admin, qtbot):
    followed = admin.followed
    dialog = admin.open_dialog(vm_ref(followed.vm("SQL01")), "vm.expand-disk")
    real = followed.simulated.world.cluster
    vm = next(vm for vm in real.vms.values() if vm.name == "SQL01")
    real.put(replace(vm, disks=tuple(replace(disk, path=disk.path.replace(".vhdx", " 2.vhdx")) for disk in vm.disks)))
    followed.source.read_fully()
    followed.read(5)
    admin.press_real(dialog)
    confirmation = admin.confirmation()
    assert confirmation.proposal is None and "removed or moved meanwhile" in confirmation.answer.text
    confirmation.reject()
    dialog.close()
    admin.press_real(admin.open_dialog(vm_ref(followed.vm("SQL01")), "vm.expand-disk"))
    confirmation = admin.confirmation()
    assert confirmation.proposal is not None
    confirmation.reject()


def test_a_slow_reading_of_the_settings_can_be_skipped_after_ten_seconds(admin, qtbot, monkeypatch):
    followed = admin.followed
    monkeypatch.setattr(followed.source, "read_fully", lambda **_: None)
    followed.read(5)
    admin.right_click(vm_ref(followed.vm("WEB01")), "vm.reset")
    confirmation = visible_widget(admin.app, ConfirmStep)
    followed.session.work()
    followed.source.read(5)
    qtbot.waitUntil(lambda: "WEB01" in confirmation.answer.text)
    assert not confirmation.go_on_button.isVisible()
    followed.source.read(6)
    qtbot.waitUntil(confirmation.go_on_button.isVisible)
    confirmation.go_on_button.click()
    qtbot.waitUntil(lambda: confirmation.proposal is not None)
    assert "weren't all read again" in confirmation.answer.text
    assert not confirmation.go_on_button.isVisible()
    confirmation.reject()


def test_several_vms_are_shut_down_or_started_with_one_confirmation(admin):
    followed = admin.followed
    web01, web02, running = (followed.vm(name) for name in ("WEB01", "WEB02", "APP01"))
    for command, vms in (("vm.shut-down", (web01, web02)), ("vm.start", (running, web01, web02))):
        followed.window.services.run_command(command, refs=tuple(map(vm_ref, vms)))
        confirmation = admin.confirmation()
        assert "2 VMs" in confirmation.sentence.text()
        admin.send(confirmation)
        for _ in range(20):
            if followed.bridge.unended_steps():
                followed.read(15, every=15)
    assert [type(request) for request in admin.applied] == [ShutDownVm, ShutDownVm, StartVm, StartVm]
    assert followed.cluster.vms[web01].is_running and followed.cluster.vms[web02].is_running


def test_partners_restart_in_turn_with_the_time_that_a_guest_needs(admin, qtbot):
    followed = admin.followed
    followed.window.services.run_command("vm.restart", refs=(vm_ref(followed.vm("DC01")), vm_ref(followed.vm("DC02"))))
    confirmation = admin.confirmation()
    assert confirmation.sentence.text() == "Restart 2 VMs on the practice cluster?"
    assert confirmation.focusWidget() is confirmation.buttons.cancel
    for wrong in ("soon", "5 h", "90"):
        confirmation.guest_time.control.setText(wrong)
        qtbot.waitUntil(lambda: confirmation.answer.brief.rating is Rating.BAD)
        assert confirmation.proposal is None and not confirmation.buttons.main.isEnabled()
    confirmation.guest_time.control.setText("2 min")
    assert admin.confirmation().proposal.guest_time.seconds == 120
    admin.send(confirmation)
    for _ in range(40):
        if followed.bridge.unended_steps():
            followed.read(15, every=15)
    assert [type(request) for request in admin.applied] == [ShutDownVm, StartVm] * 2
    assert not admin.grown and not followed.bridge.steps[-1].has_open_failure


def test_a_disk_is_expanded_and_a_fix_of_health_is_carried_out(admin, qtbot):
    followed = admin.followed
    vm = followed.vm("SQL01")
    dialog = admin.open_dialog(vm_ref(vm), "vm.expand-disk")
    admin.press_real(dialog)
    admin.finish(RealStepKind.EXPAND_DISK)
    dialog.close()

    followed.simulated.apply(SetDvdDrive(vm, "D:\\ISO\\setup.iso"))
    followed.source.read_fully()
    followed.read(5)
    run_command(followed.app, "cluster.health")
    page = visible_widget(admin.app, HealthPage)

    def ejecting():
        findings = () if page._monitor.report is None else page._monitor.report.findings
        return [finding for finding in findings if finding.fix.requests == (SetDvdDrive(vm),)]

    qtbot.waitUntil(lambda: bool(ejecting()))
    qtbot.waitUntil(lambda: ejecting()[0].key in page.list.rows)
    button = page.list.rows[ejecting()[0].key].button
    followed.controls.allow_button.click()
    qtbot.waitUntil(lambda: button.text() == "Rehearse: Eject")
    admin.allow()
    qtbot.waitUntil(lambda: button.text() == "Eject on PRACTICE...")
    button.click()
    admin.finish(RealStepKind.EJECT_ISO)

    followed.bridge.want_step(SetDvdDrive(vm, "D:\\ISO\\setup.iso"))
    confirmation = admin.confirmation()
    assert confirmation.answer.text.count("sustain a node failure") == 1
    assert not confirmation.afterward.isVisible()
    confirmation.reject()


def test_a_step_on_a_silent_node_names_it_and_does_not_look_failed(admin):
    followed = admin.followed
    vm = followed.cluster.vms[followed.vm("SQL01")]
    node = followed.cluster.nodes[vm.owner].name
    dialog = admin.open_dialog(vm_ref(vm.id), "vm.expand-disk")
    admin.press_real(dialog)
    admin.send()
    followed.simulated.silence(node)
    for _ in range(4):
        followed.read(10)
    (step,) = followed.bridge.steps
    assert f"no answer from {node}." in step.result
    assert [listed.state for listed in dialog.job.steps()] == [StepState.UNKNOWN]
    assert QLabel.text(dialog.banner.words).startswith("Unknown: Expand")
    followed.gate.stop_waiting(step.sent.id)
    followed.read(5)


def test_the_memory_dialog_restarts_a_vm_with_one_confirmation(admin):
    followed = admin.followed
    vm = followed.vm("WEB01")
    dialog = admin.open_dialog(vm_ref(vm), "vm.memory")
    dialog.form.startup.value = 8 * GIB
    admin.press_real(dialog)
    assert any("About 1 min (assumed)" in line for line in admin.confirmation().table.lines)
    admin.send()
    for _ in range(200):
        if followed.bridge.unended_steps():
            followed.read(10)
    assert [step.state for step in followed.bridge.steps] == [RealStepState.DONE] * 3
    assert (dialog.job.phase, followed.cluster.vms[vm].memory.settings.startup_bytes) == (JobPhase.DONE, 8 * GIB)
    dialog.graphs.redraw()
    assert sum(band.label.startswith("Restart, down for") for band in dialog.graphs.chart.drawing.bands) == 1


def test_a_failure_is_explained_in_full_and_recalled_by_the_next_confirmation(admin, monkeypatch):
    words = "<b>Fehler</b> bei der Migration: Der Zielcomputer hat die Verbindung verweigert (0x8007274D)."
    failure = ScriptResult(ScriptEnd.ERROR, words)
    monkeypatch.setattr(PracticeSender, "send", lambda _self, _proposal, _record, on_result: on_result(failure))
    followed = admin.followed
    vm = vm_ref(followed.vm("WEB01"))
    dialog = admin.open_dialog(vm, "vm.live-migrate-ask")
    admin.press_real(dialog)
    admin.send()
    admin.settle()
    followed.read(5)
    dialog.close()
    (row,) = followed.controls.failures.rows
    row.expand_button.click()
    assert row.explanation.isVisible()
    assert words in row.explanation.text() and "6600" in row.explanation.text()
    dialog = admin.open_dialog(vm, "vm.live-migrate-ask")
    admin.press_real(dialog)
    confirmation = admin.confirmation()
    for brief in (dialog.brief(), confirmation.answer.brief):
        assert brief.notice.count("The last attempt failed") == 1
    confirmation.reject()


@pytest.mark.parametrize("kind", [RealStepKind.NOTES, RealStepKind.PRIORITY, RealStepKind.REMOVE_ADAPTER])
def test_small_settings_are_steps(admin, qtbot, kind):
    followed = admin.followed
    followed.gate.allow(followed.bridge.name, may_lose=True)
    name = "TEST05" if kind is RealStepKind.REMOVE_ADAPTER else "TEST01"  # Generation 1 has to be off for that.
    admin.right_click(vm_ref(followed.vm(name)), "vm.settings")
    settings = visible_widget(admin.app, SettingsWindow)
    if kind is RealStepKind.NOTES:
        settings.show_page("name").notes.field.value = "Ask Kim.\nNot before 18:00."
    elif kind is RealStepKind.PRIORITY:
        settings.show_page("failover").priority.field.value = Priority.HIGH
    else:
        settings.show_page("adapters").adapters[0].removes.field.value = True
    button = settings.review.real_step
    qtbot.waitUntil(lambda: button.isVisible() and button.isEnabled())
    button.click()
    confirmation = admin.confirmation()
    assert confirmation.answer.brief.rating.is_trouble is (kind is RealStepKind.REMOVE_ADAPTER)
    assert len(confirmation.table.lines) == 1
    loss = "no client reaches TEST05, because this is its last network adapter"
    assert (loss in confirmation.answer.text) is (kind is RealStepKind.REMOVE_ADAPTER)
    admin.finish(kind)


@pytest.mark.parametrize("name", ["TEST05", "TEST01"], ids=["off", "running"])
def test_checkpoint_type_and_boot_order_are_steps(admin, qtbot, name):
    followed = admin.followed
    followed.gate.allow(followed.bridge.name)
    admin.right_click(vm_ref(followed.vm(name)), "vm.settings")
    settings = visible_widget(admin.app, SettingsWindow)
    settings.show_page("snapshots").kind.field.value = CheckpointType.STANDARD
    page = settings.show_page("start")
    for unlock in filter(_offers_shutdown, page.findChildren(QPushButton)):
        unlock.click()
    page.findChild(DeviceOrder).down.click()
    button = settings.review.real_step
    qtbot.waitUntil(lambda: button.isVisible() and button.isEnabled())
    button.click()
    confirmation = admin.confirmation()
    kinds = {step.goal.kind for step in confirmation.proposal.every_step}
    assert kinds - {RealStepKind.SHUT_DOWN, RealStepKind.START} == {
        RealStepKind.BOOT_ORDER,
        RealStepKind.CHECKPOINT_TYPE,
    }
    assert (RealStepKind.START in kinds) is (name == "TEST01")


def _offers_shutdown(button):
    return button.isVisible() and button.text() == "Shut down and change"


def test_vm_without_its_last_adapter_has_no_network_and_no_address(admin, qtbot):
    followed = admin.followed
    followed.gate.allow(followed.bridge.name, may_lose=True)
    admin.right_click(vm_ref(followed.vm("APP01")), "vm.settings")
    settings = visible_widget(admin.app, SettingsWindow)
    page = settings.show_page("adapters")
    next(filter(_offers_shutdown, page.findChildren(QPushButton))).click()
    page.adapters[0].removes.field.value = True
    button = settings.review.real_step
    qtbot.waitUntil(lambda: button.isVisible() and button.isEnabled())
    button.click()
    admin.send()
    for _ in range(40):
        followed.read(5)
    vm = followed.cluster.vms[followed.vm("APP01")]
    assert (vm.is_running, vm.adapters, vm.reported.addresses) == (True, (), ())
    assert "No network adapter" in [
        part.title for part in hardware_parts(admin.app.window.controls.context.cluster_view, vm).values()
    ]


def test_confirmation_of_several_settings_names_their_vm(admin, qtbot):
    admin.right_click(vm_ref(admin.followed.vm("TEST01")), "vm.settings")
    settings = visible_widget(admin.app, SettingsWindow)
    settings.show_page("name").notes.field.value = "Ask Kim."
    settings.show_page("failover").priority.field.value = Priority.HIGH
    button = settings.review.real_step
    qtbot.waitUntil(lambda: button.isVisible() and button.isEnabled())
    button.click()
    confirmation = admin.confirmation()
    assert confirmation.sentence.text() == "Carry out 2 steps for TEST01 on the practice cluster?"
    confirmation.reject()
