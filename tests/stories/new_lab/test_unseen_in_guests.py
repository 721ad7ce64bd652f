"""In the lab of a real host, the window says what it can't see or do in a guest."""

import pytest

from hvgui.gui.commands.command import Command
from hvgui.gui.commands.planning import CommandPlan
from hvgui.gui.features.storage.disks.expand_disk.dialog import ExpandDiskDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.widgets.question import confirmation
from hvgui.gui.widgets.step_list import StepState
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm
from tests.harness.inventories.one_host import host_record
from tests.harness.window.user_actions import (
    cluster_of,
    is_accepted,
    press_main,
    run_command,
    select_object,
    visible_widget,
)

pytestmark = pytest.mark.slow


def _select_running_vm(app):
    vm = next(vm for vm in cluster_of(app).vms.values() if vm.is_running and not vm.snapshots)
    select_object(app, vm_ref(vm.id))


@pytest.mark.parametrize(
    ("request_type", "is_running", "phrase"), [(ShutDownVm, True, "screen is locked"), (StartVm, False, "guest boots")]
)
def test_question_lists_what_was_not_checked(furnished, request_type, is_running, phrase):
    context = furnished(host_record()).window.context
    vm = next(vm for vm in context.cluster.vms.values() if vm.is_running is is_running)
    plan = CommandPlan(((request_type(vm.id), ()),))
    question = confirmation(Command("ask", "Ask", ""), plan, context, context.parent)
    (detail,) = question.answer.brief.details
    assert detail.link == f"{len(detail.lines)} not checked"
    assert any(phrase in line for line in detail.lines)
    question.reject()


def test_volume_of_a_real_guest_is_not_shown_as_extended(qtbot, furnished):
    app = furnished(host_record())
    _select_running_vm(app)
    run_command(app, "vm.expand-disk")
    dialog = visible_widget(app, ExpandDiskDialog)
    qtbot.waitUntil(lambda: is_accepted(dialog))
    press_main(dialog)
    qtbot.waitUntil(lambda: dialog.job.phase not in (JobPhase.DRAFTING, JobPhase.SENT))
    app.bridge.skip_to(app.bridge.time_ns + 60 * 10**9)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE)
    assert [step.state for step in dialog.job.steps()] == [StepState.DONE, StepState.PENDING]
