"""Steps on a followed cluster, from the right click to the reading that confirms them.

Those of `admin` run in PowerShell on mocks. On a computer without it, they go straight to the simulation.
"""

import contextlib
import csv
import re
from pathlib import Path

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QApplication, QPushButton

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.tasks import MigrationResult
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.step_records import RealStepKind, RealStepState, ScriptEnd
from hvgui.exchange.runbook.core.plan import code_of
from hvgui.gui.details.current_status import status_of
from hvgui.gui.details.status_line_jobs import StatusLineJobs
from hvgui.gui.features.vms.checkpoints.tab import SnapshotsTab
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.dialogs.request_dialog import RequestDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.shell.following.allow_changes import AllowChanges
from hvgui.gui.shell.following.confirm_step import ConfirmStep
from hvgui.gui.shell.following.controls import FollowingControls
from hvgui.gui.shell.following.steps_window import StepsWindow
from hvgui.gui.widgets.following_band import FollowingBand
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.real_cluster.practice.practice import SimulatedCluster, practice_record
from hvgui.real_cluster.steps.confirmation.permission import NOT_ALLOWED
from hvgui.real_cluster.steps.senders import PracticeSender
from hvgui.real_cluster.steps.step_process import ScriptResult
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from tests.harness.powershell.mock_cluster import PWSH, MockCluster
from tests.harness.real_cluster.scripted_steps import RealStepScript, ScriptedSender
from tests.harness.real_cluster.stepped_source import SteppedSource
from tests.harness.strictness.surroundings import OWN_FIXED_FAMILY
from tests.harness.window.fonts import fixed_font
from tests.harness.window.user_actions import (
    is_accepted,
    main_button,
    press_main,
    select_object,
    trigger,
    visible_widget,
)

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def record():
    return practice_record()


@pytest.fixture(scope="module")
def mocks(tmp_path_factory):
    with (
        contextlib.closing(MockCluster(tmp_path_factory.mktemp("steps")))
        if PWSH
        else contextlib.nullcontext() as started
    ):
        yield started


class Administrator:
    def __init__(self, qtbot, follow, record, mocks, *, is_practice=False):
        source = SteppedSource(SimulatedCluster(record), is_practice=is_practice)
        self.sender = mocks and ScriptedSender(source, RealStepScript(mocks))
        self.followed = follow(source, sender=self.sender)
        self.qtbot, self.app = qtbot, self.followed.app
        self.grown = []
        """The questions of the confirmations that grew when their forecast arrived, which moves their buttons."""

    @property
    def applied(self):
        """The requests that have reached the simulation."""
        return (self.sender or self.followed).applied

    def allow(self):
        self.followed.controls.allow_button.click()
        page = visible_widget(self.app, AllowChanges)
        page.name.control.setText(self.followed.bridge.name.lower())
        main_button(page).click()

    def menu(self, ref):
        """Return the commands that a right click offers."""
        select_object(self.app, ref)
        menu = self.followed.window.registry.context_menu(self.followed.window)
        menus = (menu, *menu.findChildren(type(menu).__mro__[1]))
        return {action.objectName(): action for each in menus for action in each.actions()}

    def right_click(self, ref, command):
        trigger(self.menu(ref)[command])

    def open_dialog(self, ref, command):
        self.right_click(ref, command)
        dialog = visible_widget(self.app, JobDialog)
        self.qtbot.waitUntil(lambda: not dialog.job.draft.is_checking or bool(dialog.job.parts))
        return dialog

    def press_real(self, dialog):
        self.qtbot.waitUntil(lambda: dialog.buttons.real_step.isEnabled() and not dialog.job.draft.is_checking)
        dialog.buttons.real_step.click()

    def confirmation(self):
        dialog = visible_widget(self.app, ConfirmStep)
        size = dialog.size()
        self.qtbot.waitUntil(lambda: not dialog._typing.isActive())
        self.followed.read(1)

        def is_answered():
            assert dialog.buttons.main.isEnabled(), dialog.answer.text

        self.qtbot.waitUntil(is_answered)
        QApplication.processEvents()
        if dialog.size() != size:
            self.grown.append(dialog.sentence.text())
        return dialog

    def send(self, dialog=None):
        dialog, count = dialog or self.confirmation(), len(self.followed.bridge.steps)
        assert dialog.proposal is not None, dialog.answer.text
        commands = set(re.findall(r"\w+-\w+", code_of(dialog.proposal.commands)))
        for own in commands & set(re.findall(r"^function ([\w-]+)", dialog.proposal.script, re.MULTILINE)):
            assert own in dialog.own_functions.text() and dialog.own_functions.isVisible() is dialog.code.isVisible()
        press_main(dialog)
        self.qtbot.waitUntil(lambda: len(self.followed.bridge.steps) > count)

    def settle(self):
        """Read until no step is open, and return the last one."""
        for _ in range(60):
            if any(step.is_open for step in self.followed.bridge.steps):
                self.followed.read(10)
        return self.followed.bridge.steps[-1]

    def finish(self, kind):
        self.send()
        step = self.settle()
        assert (step.sent.goal.kind, step.state) == (kind, RealStepState.DONE), step.result
        if kind is RealStepKind.DRAIN:
            self.sees_answer_in_notice(visible_widget(self.app, JobDialog))
        else:
            assert self.followed.window.notice.text.startswith(f"Done: {step.sent.title}.")

    def sees_answer_in_notice(self, dialog):
        notice = self.followed.window.notice
        answer = dialog.brief()
        assert notice.text.startswith(answer.summary)
        assert notice.property("tone") == answer.rating.value


@pytest.fixture
def admin(qtbot, follow, record, mocks):
    return Administrator(qtbot, follow, record, mocks)


def test_changes_are_allowed_by_name_and_a_migration_is_confirmed_measured_and_listed(admin, qtbot, tmp_path: Path):
    followed, name = admin.followed, admin.followed.bridge.name
    vm = vm_ref(followed.vm("SQL01"))
    dialog = admin.open_dialog(vm, "vm.live-migrate-ask")
    assert not dialog.buttons.real_step.isVisible()
    qtbot.waitUntil(dialog.buttons.powershell.isEnabled)
    assert f"$Cluster = '{name}" in dialog.buttons.powershell.commands
    assert f"-VMId '{followed.cluster.vms[vm.vm].guid}'" in dialog.buttons.powershell.commands

    followed.controls.allow_button.click()
    page = visible_widget(admin.app, AllowChanges)
    page.name.control.setText("HV01")
    assert main_button(page).toolTip() == f"Type {name} to allow changes."
    qtbot.keyClick(page.name.control, Qt.Key.Key_Return)
    assert not followed.gate.is_allowed
    page.name.control.setText(name)
    qtbot.keyClick(page.name.control, Qt.Key.Key_Return)
    for band in (followed.controls.band, dialog.findChild(FollowingBand)):
        assert f"{name}, changes allowed." in band.text
    assert dialog.buttons.real_step.text() == f"&Migrate on {name}..."

    admin.press_real(dialog)
    confirmation = admin.confirmation()
    target = confirmation.proposal.goal.target
    assert confirmation.sentence.text() == f"Live migrate SQL01 to {target} on the real cluster?"
    assert confirmation.answer.text.startswith("The blackout should be short\nSQL01 moves to ")
    assert [figure.label for figure in confirmation.answer.brief.figures] == ["in all", "blackout"]
    assert confirmation.checked.line.text.startswith("Checked 0 s ago: SQL01 is running on ")
    assert confirmation.answer.brief.afterward[0].short_text == "Any one node can fail at this load"
    assert not confirmation.afterward.isVisible(), "The row says it already."
    unchecked = next(detail for detail in confirmation.answer.brief.details if detail.link.endswith("not checked"))
    assert "Whether a node can fail at the peak load, which wasn't measured." in unchecked.lines
    assert confirmation.way_back.isVisible() and not confirmation.code.isVisible()
    confirmation.commands_link.click()
    assert confirmation.code.isVisible()
    assert confirmation.own_functions.text().startswith("hvgui's own functions: Get-VMRole finds the VM's role")
    assert f"FailoverClusters\\Move-ClusterVirtualMachineRole -Node '{target}'" in confirmation.code.toPlainText()
    assert confirmation.way_back.line.text == "There is no Undo. You can migrate it back."
    assert followed.cluster.vms[vm.vm].guid in confirmation.code.toPlainText()
    assert not admin.grown, "No button may move when the forecast arrives."
    assert confirmation.focusWidget() is confirmation.buttons.cancel
    qtbot.keyClick(confirmation.code, Qt.Key.Key_Return)
    confirmation.buttons.cancel.click()
    followed.read(5)
    assert not admin.applied

    admin.press_real(dialog)
    admin.send()
    assert dialog.banner.words.text().startswith("Sent: Live migrate SQL01")
    assert not dialog.buttons.real_step.isEnabled()
    followed.read(5)
    qtbot.waitUntil(lambda: dialog.job.has_measurements)

    followed.window.close()
    question = followed.window.findChild(QuestionDialog, "leaving steps")
    assert f"Live migrate SQL01 to {target}" in question.answer.text
    assert question.focusWidget() is question.buttons.cancel
    question.buttons.cancel.click()
    assert followed.window.isVisible()

    assert admin.settle().state is RealStepState.DONE
    assert len(admin.applied) == 1
    qtbot.waitUntil(lambda: dialog.banner.words.text().startswith("SQL01 moved to "))
    admin.sees_answer_in_notice(dialog)
    assert followed.cluster.vms[vm.vm].owner == followed.node(target)

    followed.controls.steps_button.click()
    steps = visible_widget(admin.app, StepsWindow)
    assert [steps.list.topLevelItem(0).text(column) for column in (0, 2)] == ["Done", followed.gate.user]
    steps.export(tmp_path / "steps.csv")
    (row,) = csv.DictReader((tmp_path / "steps.csv").read_text(encoding="utf-8-sig").splitlines())
    assert (row["Cluster"], row["State"], row["User"]) == (name, "done", followed.gate.user)

    followed.controls.allow_button.click()
    assert f"{name}, read only." in followed.controls.band.text
    assert not followed.gate.is_allowed


def test_each_other_kind_of_step_is_done_only_when_a_reading_shows_it(admin):
    followed = admin.followed
    admin.allow()
    vm, node = vm_ref(followed.vm("WEB03")), node_ref(followed.node("HV04"))

    followed.window.services.show_tab(vm, "snapshots")
    tab = visible_widget(admin.app, SnapshotsTab)
    tab.buttons["take"].click()
    taking = visible_widget(admin.app, RequestDialog)
    admin.press_real(taking)
    overtaken = visible_widget(admin.app, ConfirmStep)._preparing
    confirmation = admin.confirmation()
    admin.qtbot.keyClicks(confirmation.line.control, "Before 'it'")
    confirmation._on_proposal(overtaken)  # as if the answer for the old name came late
    assert confirmation.proposal is None
    admin.send()
    followed.read(1)
    assert "Its commands have run. It waits until the VM's settings" in followed.window.notice.text
    assert admin.settle().state is RealStepState.DONE
    assert [snapshot.name for snapshot in followed.cluster.vms[vm.vm].snapshots] == ["Before 'it'"]
    taking.redraw()
    assert taking.job.phase is JobPhase.DONE
    taking.close()
    assert tab.tree.topLevelItem(0).text(1) == "2026-11-02 09:00 UTC"
    assert tab.chain.files.topLevelItemCount() == len(followed.cluster.vms[vm.vm].disks)
    tab.tree.setCurrentItem(tab.tree.topLevelItem(0))
    tab.buttons["revert"].click()
    revert = visible_widget(followed.app, RequestDialog)
    admin.qtbot.waitUntil(lambda: revert.job.forecast.is_current)
    assert revert.buttons.main.text().replace("&", "").startswith("Rehearse in a lab")
    revert.reject()

    dialog = admin.open_dialog(vm, "vm.memory")
    maximum = followed.cluster.vms[vm.vm].memory.settings.most_bytes
    dialog.form.maximum.value = maximum - GIB
    admin.qtbot.waitUntil(lambda: "Its clients will be disconnected" in dialog.answer.brief.summary)
    assert dialog.buttons.real_step.isEnabled(), "It leads to Shut down and change."
    dialog.form.maximum.value = 2 * maximum
    admin.press_real(dialog)
    confirmation = admin.confirmation()
    assert confirmation.way_back.line.text.startswith("There is no way back while WEB03 runs")
    assert confirmation.table.isVisible() and confirmation.table.lines[0].startswith("Maximum memory. Now: ")
    admin.finish(RealStepKind.MEMORY)
    assert followed.cluster.vms[vm.vm].memory.settings.most_bytes == 2 * maximum
    assert dialog.brief().outcome.endswith(f"now, and can get up to {2 * maximum // GIB} GB.")
    dialog.close()

    other = vm_ref(followed.vm("WEB02"))
    dialog, count = admin.open_dialog(other, "vm.add-disk"), len(followed.cluster.vms[other.vm].disks)
    admin.press_real(dialog)
    admin.finish(RealStepKind.ADD_DISK)
    assert len(followed.cluster.vms[other.vm].disks) == count + 1
    assert dialog.banner.words.text().startswith("Done: Add a disk to WEB02.") and dialog.form.steps.isVisible()
    assert dialog.brief().outcome.startswith("WEB02 has 100 GB more, at SCSI")
    assert [figure.label for figure in dialog.brief().figures] == ["until confirmed"]
    dialog.buttons.again.click()
    dialog.redraw()
    assert not dialog.banner.words.text().startswith("Done") and dialog.form.volumes.isVisible()
    admin.qtbot.waitUntil(
        lambda: dialog.buttons.real_step.isEnabled() and not dialog.job.draft.is_checking
    )  # with the next free name
    dialog.close()

    for ref, command, kind, is_as_wanted in (
        (vm, "vm.shut-down", RealStepKind.SHUT_DOWN, lambda cluster: cluster.vms[vm.vm].state is VmState.OFF),
        (vm, "vm.start", RealStepKind.START, lambda cluster: cluster.vms[vm.vm].is_running),
        (node, "node.drain", RealStepKind.DRAIN, lambda cluster: not cluster.vms_on(node.node)),
        (node, "node.fail-back", RealStepKind.RESUME, lambda cluster: cluster.vms_on(node.node)),
    ):
        if ref is node:
            dialog = admin.open_dialog(ref, command)
            admin.press_real(dialog)
        else:
            admin.right_click(ref, command)
        if command == "node.fail-back":
            assert "leave, which will move back" in admin.confirmation().answer.text
        admin.finish(kind)
        assert is_as_wanted(followed.cluster)
        if ref is node:
            dialog.redraw()
            assert dialog.job.phase is JobPhase.DONE
            assert dialog.view.moves
            assert all(move.has_arrived for move in dialog.view.moves)
            dialog.close()
    assert not admin.grown


@pytest.mark.usefixtures("each_font")
def test_no_button_of_a_confirmation_moves_in_any_fixed_font(qtbot, follow, record):
    admin = Administrator(qtbot, follow, record, None)
    admin.allow()
    dialog = admin.open_dialog(vm_ref(admin.followed.vm("SQL01")), "vm.live-migrate-ask")
    for font in (contextlib.nullcontext(), fixed_font(OWN_FIXED_FAMILY, 24)):
        with font:
            admin.press_real(dialog)
            confirmation = admin.confirmation()
        confirmation.buttons.cancel.click()
    assert confirmation.code.font().pointSize() == 24
    assert not admin.grown


def test_example_is_only_imported_on_the_practice_cluster(qtbot, follow, record, mocks):
    for is_practice in (False, True):
        admin = Administrator(qtbot, follow, record, mocks if is_practice else None, is_practice=is_practice)
        admin.allow()
        dialog = admin.open_dialog(node_ref(admin.followed.node("HV01")), "file.import-vm")
        qtbot.waitUntil(lambda dialog=dialog: is_accepted(dialog))
        assert dialog.form.source.is_example is is_practice
        assert dialog.buttons.real_step.isEnabled(), dialog.buttons.reason.text()
    count = len(admin.followed.cluster.vms)
    name = dialog.form.name.value
    dialog.buttons.real_step.click()
    admin.finish(RealStepKind.IMPORT)
    dialog.form.plan_now()
    assert (len(admin.followed.cluster.vms), dialog.form.name.value) == (count + 1, name)
    qtbot.waitUntil(lambda: "SID" in dialog.answer.text)
    guid_row, *_, sid_row = dialog.graphs.cards.pair.rows
    assert guid_row.new == admin.followed.cluster.vms[admin.followed.vm(name)].guid.lower()
    assert (sid_row.old_text, sid_row.new_text) == ("Not read", "The same")
    assert not dialog.guest_screen.isVisible()
    dialog.buttons.again.click()
    qtbot.waitUntil(lambda: dialog.buttons.real_step.isEnabled() and not dialog.job.draft.is_checking)
    assert dialog.form.name.value != name and dialog.form.isVisible()


def test_vm_of_the_practice_cluster_is_copied(qtbot, follow, record):
    admin = Administrator(qtbot, follow, record, None, is_practice=True)
    followed = admin.followed
    admin.allow()
    dialog = admin.open_dialog(vm_ref(followed.vm("WEB03")), "file.import-vm")
    name = dialog.form.name.value
    admin.press_real(dialog)
    confirmation = admin.confirmation()
    assert "WEB03 gets a temporary checkpoint" in confirmation.proposal.change
    assert confirmation.proposal.request == dialog.job.draft.requests[0]
    admin.send(confirmation)
    assert admin.settle().state is RealStepState.DONE
    dialog.redraw()
    assert dialog.answer.text.startswith("Done")
    assert followed.cluster.vms[followed.vm(name)].state is VmState.OFF
    dialog.show_vm.click()
    assert followed.window.context.vms() == (followed.vm(name),)


def test_migration_of_somebody_else_is_canceled(admin, qtbot):
    followed = admin.followed
    vm = vm_ref(followed.vm("SQL01"))
    owner = followed.cluster.vms[vm.vm].owner
    dialog = admin.open_dialog(vm, "vm.live-migrate-ask")
    followed.simulated.apply(LiveMigrate(followed.vm("SQL01", simulated=True), followed.node("HV03", simulated=True)))
    followed.read(8)
    qtbot.waitUntil(lambda: dialog.job.has_measurements)
    admin.allow()
    followed.bridge.want_step(LiveMigrate(followed.vm("WEB03"), followed.node("HV02"), queue=True))
    beside = admin.confirmation()
    assert "the forecast doesn't include 1 other migration" in beside.answer.brief.sentence
    assert beside.answer.brief.rating is Rating.WARNING
    beside.close()

    qtbot.waitUntil(dialog.buttons.stop.isVisible)
    dialog.buttons.stop.click()
    assert visible_widget(admin.app, ConfirmStep).buttons.cancel.text() == "Let it continue"
    admin.finish(RealStepKind.CANCEL_MIGRATION)
    qtbot.waitUntil(lambda: f"SQL01 stayed on {followed.cluster.nodes[owner].name}." in dialog.answer.text)
    assert followed.cluster.vms[vm.vm].owner == owner


def test_own_drain_can_be_stopped_and_is_named_by_the_next_window_while_it_is_open(qtbot, follow, record, monkeypatch):
    admin = Administrator(qtbot, follow, record, None)
    followed = admin.followed
    admin.allow()
    node = node_ref(followed.node("HV01"))
    dialog = admin.open_dialog(node, "node.drain")
    admin.press_real(dialog)
    admin.send()
    followed.read(10)
    status = status_of(followed.panes.cluster_view, node)
    assert (status.title, [action.title for action in status.actions]) == (
        dialog.brief().sentence,
        ["Show graph", "Cancel drain"],
    )
    followed.window.notice.dismiss()
    FollowingControls(followed.window, followed.panes, followed.window.context.past).dispose()
    admin.sees_answer_in_notice(dialog)
    with monkeypatch.context() as patch:
        patch.setattr(StatusLineJobs, "kept", lambda _: [])  # A new window has no job of it.
        FollowingControls(followed.window, followed.panes, followed.window.context.past).dispose()
    assert followed.window.notice.text.startswith("Sent: Drain HV01.")
    dialog.buttons.stop.click()
    assert admin.confirmation().sentence.text() == "Stop the drain of HV01 on the real cluster?"
    admin.send()
    assert (admin.settle().state, followed.bridge.steps[0].is_canceled) == (RealStepState.DONE, True)
    followed.read(120, every=20)
    assert dialog.job.phase is JobPhase.CANCELED
    press_main(dialog)
    admin.press_real(dialog)
    admin.send()
    admin.settle()
    assert "Fail roles back" in [action.title for action in status_of(followed.panes.cluster_view, node).actions]


def test_confirmation_sends_nothing_while_changes_arent_allowed(qtbot, follow, record):
    admin = Administrator(qtbot, follow, record, None)
    followed = admin.followed
    admin.right_click(vm_ref(followed.vm("WEB03")), "vm.shut-down")
    confirmation = admin.confirmation()
    assert confirmation.answer.text.startswith("WEB03 will be off")
    assert (confirmation.buttons.main.text(), confirmation.copy_button.isEnabled()) == ("Allow changes...", True)

    confirmation.buttons.main.setFocus()
    confirmation.buttons.main.click()
    assert confirmation.focusWidget() is confirmation.buttons.cancel, "A second press must not confirm it unseen."
    page = visible_widget(admin.app, AllowChanges)
    page.name.control.setText(followed.bridge.name)
    main_button(page).click()
    assert confirmation.proposal is None
    assert admin.confirmation().proposal is not None
    followed.gate.forbid()
    confirmation.buttons.main.click()
    confirmation.close()
    assert confirmation.isVisible(), "Closing would suggest that nothing is sent."
    followed.read(5)
    assert (confirmation.answer.text, admin.applied, followed.bridge.steps) == (NOT_ALLOWED, [], ())


def test_confirmation_warns_when_it_is_unknown_whether_a_node_can_fail_afterward(qtbot, follow, record):
    admin = Administrator(qtbot, follow, record, None)
    admin.allow()
    admin.followed.simulated.silence("HV04")
    admin.followed.read(30)
    admin.right_click(vm_ref(admin.followed.vm("TEST05")), "vm.start")
    confirmation = admin.confirmation()
    assert confirmation.proposal.afterward.rating is Rating.UNKNOWN
    assert confirmation.afterward.line.rating is confirmation.answer.brief.rating is Rating.WARNING


def test_confirmation_of_a_first_fixed_disk_leads_with_no_wide_range(qtbot, follow, record):
    admin = Administrator(qtbot, follow, record, None)
    admin.allow()
    dialog = admin.open_dialog(vm_ref(admin.followed.vm("WEB03")), "vm.add-disk")
    dialog.page["disk kind"].value = DiskKind.FIXED
    qtbot.waitUntil(lambda: dialog.job.time_range is not None)
    admin.press_real(dialog)
    confirmation = admin.confirmation()
    time_range = confirmation.proposal.forecast.time_range
    assert time_range.text not in confirmation.answer.brief.sentence
    assert time_range.explanation in confirmation.answer.text


def test_nothing_is_sent_after_a_change_for_several_objects_or_with_a_silent_node(admin, qtbot):
    followed = admin.followed
    admin.allow()
    vm = vm_ref(followed.vm("WEB03"))
    admin.right_click(vm, "vm.shut-down")
    confirmation = admin.confirmation()
    assert "its clients will be disconnected" in confirmation.answer.text
    (unseen,) = (detail for detail in confirmation.answer.brief.details if detail.link.endswith("not checked"))
    assert "shut" in unseen.lines[0]
    assert list(confirmation.answer.details.sections) == ["Details", unseen.link]
    followed.simulated.apply(CrashNode(followed.node("HV04", simulated=True)))
    followed.read(30)
    confirmation.buttons.main.click()
    qtbot.waitUntil(lambda: confirmation.buttons.main.text() == "Check again")
    assert confirmation.answer.text.startswith("Nothing was sent, because the state of HV04 has changed")
    assert confirmation.table.isVisible() and not confirmation.checked.isVisible()
    assert confirmation.focusWidget() is confirmation.buttons.cancel
    confirmation.close()

    shut_down = followed.window.registry.actions["vm.shut-down"]
    followed.window.context.refs = (vm, vm_ref(followed.vm("SQL01")))
    followed.window.registry.refresh()
    assert "one step at a time" in followed.window.registry.actions["vm.turn-off"].toolTip()

    followed.simulated.silence(followed.cluster.nodes[followed.cluster.vms[vm.vm].owner].name)
    followed.read(30)
    select_object(admin.app, vm)
    followed.window.registry.refresh()
    assert not shut_down.isEnabled()
    assert not admin.applied and not followed.bridge.steps
    assert not followed.window.findChild(QPushButton, "file.steps").isVisible()


def test_step_that_the_cluster_refuses_keeps_its_form_and_says_why(qtbot, follow, record, monkeypatch):
    admin = Administrator(qtbot, follow, record, None)
    refusal = ScriptResult(ScriptEnd.REFUSED, "Volume1 has only 3 GB free.")
    monkeypatch.setattr(PracticeSender, "send", lambda _sender, _step, _record, on_result: on_result(refusal))
    admin.allow()
    dialog = admin.open_dialog(vm_ref(admin.followed.vm("SQL01")), "vm.add-disk")
    dialog.form["disk size"].value = 7 * GIB
    admin.press_real(dialog)
    admin.send()
    admin.followed.read(5)
    qtbot.waitUntil(lambda: "Volume1 has only 3 GB free." in dialog.answer.text)
    assert (dialog.job.phase, dialog.form["disk size"].value) == (JobPhase.DRAFTING, 7 * GIB)
    dialog.form["disk size"].value = 2 * GIB
    qtbot.waitUntil(lambda: dialog.answer.text.startswith("The last attempt failed"))
    assert dialog.answer.brief.rating is Rating.WARNING


def test_checkpoint_is_taken_from_its_job_and_other_jobs_have_no_real_step(qtbot, follow, record):
    admin = Administrator(qtbot, follow, record, None)
    admin.allow()
    vm = vm_ref(admin.followed.vm("WEB02"))
    dialog = admin.open_dialog(Ref(Kind.VOLUME, 0), "volume.extend")
    assert not dialog.buttons.real_step.isVisible()
    dialog.close()
    dialog = admin.open_dialog(vm, "vm.snapshot")
    dialog.form["snapshot name"].value = "Before the patch"
    admin.press_real(dialog)
    admin.finish(RealStepKind.CHECKPOINT)
    assert [checkpoint.name for checkpoint in admin.followed.cluster.vms[vm.vm].snapshots] == ["Before the patch"]
    dialog.redraw()
    assert dialog.job.phase is JobPhase.DONE
    assert dialog.banner.words.text().startswith("Done: ")


def test_several_vms_migrate_with_one_confirmation_and_one_is_no_longer_waited_for(qtbot, follow, record):
    admin = Administrator(qtbot, follow, record, None)
    followed = admin.followed
    admin.allow()
    followed.window.context.refs = tuple(vm_ref(followed.vm(name)) for name in ("WEB02", "WEB03", "SQL01"))
    followed.window.registry.refresh()
    trigger(followed.window.registry.actions["vm.live-migrate-ask"])
    dialog = visible_widget(admin.app, JobDialog)
    admin.press_real(dialog)
    confirmation = admin.confirmation()
    assert confirmation.sentence.text() == "Live migrate 3 VMs on the real cluster?"
    assert confirmation.code.toPlainText().count("Move-Cluster") == 3
    confirmation.code.selectAll()
    confirmation.code.copy()
    block = QApplication.clipboard().text()
    assert block == confirmation.copy_button.commands
    summary, code = block.split("& {\n")
    assert (summary.count("Move-Cluster"), code.count("Move-Cluster")) == (3, 3)
    assert confirmation.change.line.text.count("Live migrate ") == 3
    admin.send(confirmation)

    followed.controls.steps_button.click()
    steps = visible_widget(admin.app, StepsWindow)
    steps.stop_button.click()
    admin.settle()
    assert [steps.list.topLevelItem(row).text(0) for row in range(3)] == ["Unknown", "Done", "Done"]
    assert (len(admin.applied), steps.stop_button.isEnabled()) == (3, False)
    steps.powershell.copy()
    assert "$Cluster = " in QApplication.clipboard().text()
    qtbot.waitUntil(lambda: "2 of 3 VMs have moved." in dialog.answer.text)
    assert dialog.answer.brief.rating is Rating.WARNING
    assert "WEB02" not in dialog.graphs.passes.accessibleName()
    admin.sees_answer_in_notice(dialog)
    part = dialog.job.parts[0]
    part.task = replace(part.task, result=MigrationResult(60.0, 1, 30.0, GIB, True))
    assert f"{part.vm_name} had a long blackout." in dialog.brief().text


def _migrate_a_neighbor(admin, vm):
    followed = admin.followed
    truth = followed.simulated.world.cluster
    owner = truth.vms[followed.vm(vm, simulated=True)].owner
    largest = max(truth.vms_on(owner), key=lambda neighbor: truth.vms[neighbor].assigned_bytes)
    assert followed.simulated.apply(LiveMigrate(largest, (owner + 1) % 4)).accepted
    return "1 other migration"


def _silence_another_node(admin, _vm):
    admin.followed.simulated.silence("HV04")
    return "Afterward: "


def _abandon_a_step(admin, vm):
    followed = admin.followed
    followed.gate._sender.send = lambda *_: None
    admin.right_click(vm_ref(followed.vm(vm)), "vm.shut-down")
    admin.send()
    followed.gate.stop_waiting(followed.bridge.steps[0].sent.id)
    followed.read(130, every=10)
    return "An earlier step may still be running"


@pytest.mark.parametrize(
    ("command", "vm", "circumstance"),
    [
        ("vm.live-migrate-ask", "WEB03", _migrate_a_neighbor),
        ("vm.add-disk", "WEB03", _abandon_a_step),
        ("vm.add-disk", "WEB03", _silence_another_node),
        ("vm.memory", "WEB03", _silence_another_node),
        ("vm.memory", "TEST05", _silence_another_node),
    ],
)
def test_dialog_has_the_warning_and_the_color_of_its_confirmation(qtbot, follow, record, command, vm, circumstance):
    admin = Administrator(qtbot, follow, record, None)
    admin.allow()
    dialog = admin.open_dialog(vm_ref(admin.followed.vm(vm)), command)
    if vm == "TEST05":  # It's off, so the dialog needs no forecast of its own.
        dialog.form.startup.value = 6 * GIB
    elif command == "vm.memory":
        dialog.form.maximum.value = 14 * GIB
    qtbot.waitUntil(lambda: dialog.buttons.real_step.isEnabled() and dialog.job.forecast.is_current)
    dialog.redraw()
    assert not dialog.answer.brief.rating.is_trouble, dialog.answer.text

    warning = circumstance(admin, vm)
    admin.followed.read(2)
    dialog.job.forecast.renew()
    qtbot.waitUntil(lambda: warning in dialog.answer.brief.sentence)
    admin.press_real(dialog)
    confirmed = admin.confirmation().answer.brief
    assert confirmed.sentence == dialog.answer.brief.sentence
    assert confirmed.rating is dialog.answer.brief.rating is Rating.WARNING
