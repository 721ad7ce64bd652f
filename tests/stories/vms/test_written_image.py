"""Undo takes back the start that has written to a base image."""

import pytest

from hvgui.gui.model.objects import vm_ref
from hvgui.gui.widgets.question import QuestionDialog
from tests.harness.clusters.spread_files import CHILD_ON_IMAGE, lab_of
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.user_actions import run_command, select_object

pytestmark = pytest.mark.slow

_GOLD = 0
_CHILD = 1


def test_child_starts_again_after_the_start_of_its_template_is_undone(qtbot, furnished):
    user = Newcomer(qtbot, furnished(lab_of(CHILD_ON_IMAGE).world.cluster.record()))
    user.holds_clock()
    select_object(user.app, vm_ref(_GOLD))
    run_command(user.app, "vm.start")
    user.sees(QuestionDialog).buttons.main.click()
    user.skips_until(lambda: user.cluster.vms[_CHILD].disks[0].has_changed_parent)

    run_command(user.app, "edit.undo")
    user.until(lambda: not user.cluster.vms[_CHILD].disks[0].has_changed_parent)
    select_object(user.app, vm_ref(_CHILD))
    run_command(user.app, "vm.start")
    user.skips_until(lambda: user.cluster.vms[_CHILD].is_running)
