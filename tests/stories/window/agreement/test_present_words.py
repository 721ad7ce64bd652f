"""Words come from the present state and have the cure beside them. A refusal leaves with its reason."""

import pytest

from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.labels.failover import vm_on_isolated_node
from hvgui.gui.model.objects import vm_ref
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.pause_and_drain import PauseNode, ResumeNode
from hvgui.requests.storage.extend_volume import ExtendVolume
from hvgui.requests.verdicts.vm_statements import unavailable_vms
from hvgui.requests.vms.lifecycle import ResumeVm, ShutDownVm
from tests.harness.clusters.space_labs import cluster_with, guest_of
from tests.harness.engine.storage_labs import VOLUME1
from tests.harness.window.live_dialogs import blue_buttons
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.user_actions import select_object

pytestmark = pytest.mark.slow


@pytest.fixture
def user(qtbot, furnished):
    """The volume runs full within minutes."""
    cluster = cluster_with(guest_of(0, 800, growth=1e6), guest_of(1, 214), guest_of(2, 10))
    user = Newcomer(qtbot, furnished(cluster.record()))
    user.holds_clock()
    user.skips_to(2 * NANOSECONDS)
    return user


def test_paused_vm_asks_for_space_only_until_it_has_some(user):
    window = user.app.window
    line = window.panes.page.status_line
    select_object(user.app, vm_ref(0))
    user.skips_until(lambda: user.cluster.vms[0].lacks_room, 60)
    user.reads(lambda: line.sentence, "is paused", "Volume1 has no room")
    assert line.buttons[0].text() == "Extend Volume1..."
    (statement,) = unavailable_vms(user.cluster)
    assert statement.forecast.endswith("will be unavailable for lack of space on Volume1.")
    user.bridge.submit(ResumeVm(0))
    user.reads(lambda: window.notice.text, "Can't resume")

    user.bridge.submit(ExtendVolume(VOLUME1, 2048 * GIB))
    user.reads(lambda: line.sentence, "it can resume")
    user.until(lambda: not window.notice.text)
    assert vm_on_isolated_node(user.cluster, user.cluster.vms[0]) == "Can be resumed"
    assert "enough space again" in str(ShutDownVm(0).refusals(user.cluster)[0])
    user.clicks("status vm.resume")
    user.reads(lambda: line.sentence, "VM00 resumed")


def test_cluster_offers_to_make_room_and_then_to_resume(user):
    line = user.app.window.panes.page.status_line
    user.skips_until(lambda: user.cluster.vms[0].lacks_room, 60)
    user.reads(lambda: line.sentence, "still no room on Volume1")
    assert line.buttons[0].text() == "Extend Volume1..."
    user.bridge.submit(ExtendVolume(VOLUME1, 2048 * GIB))
    user.reads(lambda: line.sentence, "There is room again.")
    user.clicks("status vm.resume")
    user.until(lambda: user.cluster.vms[0].is_running)


def test_extending_a_full_volume_ends_on_resume(user):
    select_object(user.app, vm_ref(0))
    user.skips_until(lambda: user.cluster.vms[0].lacks_room, 60)
    user.clicks("status volume.extend")
    dialog = user.sees(JobDialog)
    user.clicks("apply", dialog)
    user.until(lambda: blue_buttons(dialog) == ["Resume VM00"])
    user.clicks("apply", dialog)
    user.until(lambda: user.cluster.vms[0].is_running)


def test_refusal_stays_as_long_as_its_reason(user):
    notice = user.app.window.notice
    target = next(node for node in user.cluster.nodes if node != user.cluster.vms[2].owner)
    user.bridge.submit(PauseNode(target))
    user.bridge.submit(LiveMigrate(2, target))
    user.reads(lambda: notice.text, "paused")
    user.bridge.submit(ShutDownVm(1))
    user.skips_to(60 * NANOSECONDS)
    assert "paused" in notice.text
    user.bridge.submit(ResumeNode(target))
    user.until(lambda: not notice.text)


def test_reason_of_an_unavailable_command_leaves_when_it_is_available(user):
    window = user.app.window
    window.things_to_try.command_wanted.emit("vm.start", (vm_ref(2),))
    assert "it is running" in window.notice.text
    user.bridge.submit(ShutDownVm(2))
    user.skips_until(lambda: not user.cluster.vms[2].state.holds_memory)
    user.until(lambda: not window.notice.text)
