"""In a lab, a stop only asks first if it takes the last partner, and each dialog then says so in its headline."""

import pytest

from hvgui.cluster.records.vm_settings import Guest
from hvgui.cluster.records.vms import Priority, VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.vms.lifecycle import ShutDownVm
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.clusters.changed_clusters import cluster_of, vm_on
from tests.harness.engine.engine_world import Lab
from tests.harness.window.user_actions import run_command, select_object, visible_widget

pytestmark = pytest.mark.slow

DC01 = VmId(0)
DC02 = VmId(1)
HEADLINE = "DC01 is the last domain controller that is up."


def controllers(second_state: VmState):
    """A drain saves DC01, which has a checkpoint."""
    guest = Guest(is_domain_controller=True)
    first = vm_on(0, DC01, name="DC01", guest=guest, priority=Priority.LOW)
    lab = Lab(cluster_of(first, vm_on(1, DC02, name="DC02", guest=guest, state=second_state)).record())
    lab.ask(TakeSnapshot(DC01))
    lab.until_quiet()
    return lab.world.cluster.record()


def test_only_the_stop_of_the_last_partner_asks_first(qtbot, furnished):
    app = furnished(controllers(VmState.RUNNING))
    both = (vm_ref(DC01), vm_ref(DC02))
    app.window.services.run_command("vm.save", refs=both)
    question = visible_widget(app, QuestionDialog)
    assert question.answer.brief.sentence.startswith("DC01 and DC02 are the last domain controllers that are up.")
    question.close()

    select_object(app, vm_ref(DC02))
    run_command(app, "vm.pause")
    qtbot.waitUntil(lambda: app.bridge.cluster.vms[DC02].state is VmState.PAUSED)
    select_object(app, vm_ref(DC01))
    run_command(app, "vm.shut-down")
    question = visible_widget(app, QuestionDialog)
    assert question.answer.brief.headline_and_quiet_line == (HEADLINE, "DC02 is paused.")
    question.buttons.main.click()
    qtbot.waitUntil(lambda: not app.bridge.cluster.vms[DC01].is_running)


def test_partners_restart_in_turn_without_a_question(qtbot, furnished):
    app = furnished(controllers(VmState.RUNNING))
    app.window.services.run_command("vm.restart", refs=(vm_ref(DC01), vm_ref(DC02)))
    qtbot.waitUntil(lambda: len(app.bridge.cluster.tasks) == 2)
    assert [vm.state for vm in app.bridge.cluster.vms.values()] == [VmState.STOPPING, VmState.RUNNING]


@pytest.mark.parametrize(
    ("ref", "command"),
    [(vm_ref(DC01), "vm.quick-migrate"), (vm_ref(DC01), "vm.revert"), (node_ref(NodeId(0)), "node.drain")],
    ids=["quick migration", "revert", "drain"],
)
def test_dialog_of_a_job_has_the_last_partner_in_its_headline(qtbot, furnished, ref, command):
    app = furnished(controllers(VmState.OFF))
    select_object(app, ref)
    run_command(app, command)
    dialog = visible_widget(app, JobDialog)
    qtbot.waitUntil(lambda: dialog.job.harm() is not None)
    assert dialog.brief().headline_and_quiet_line == (HEADLINE, "DC02 is off.")
    assert dialog.brief().text.count("the last") == 1


def test_remedy_that_shuts_the_last_partner_down_asks_first(qtbot, furnished):
    app = furnished(controllers(VmState.OFF))
    select_object(app, vm_ref(DC01))
    run_command(app, "vm.quick-migrate")
    visible_widget(app, JobDialog).apply_fix(Fix("Shut down DC01", first=(ShutDownVm(DC01),)))
    question = visible_widget(app, QuestionDialog)
    assert question.sentence.text() == "Shut down DC01?"
    assert question.answer.brief.headline_and_quiet_line == (HEADLINE, "DC02 is off.")
    question.buttons.main.click()
    qtbot.waitUntil(lambda: not app.bridge.cluster.vms[DC01].is_running)
