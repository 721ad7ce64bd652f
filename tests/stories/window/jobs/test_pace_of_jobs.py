"""The clock speeds up through the waits of any job, unless the user wants something else."""

import pytest

from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.jobs.backends.speed_up import is_speed_up_wanted
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import vm_ref
from hvgui.requests.vms.lifecycle import ShutDownVm
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.user_actions import run_command, select_object

SAMPLE = "medium-business-6"
FAST = 10.0

pytestmark = pytest.mark.slow


def _begin_copy(user, speed=1.0):
    """Begin a job that takes many minutes."""
    select_object(user.app, vm_ref(user.vm("SQL01").id))
    run_command(user.app, "file.import-vm")
    dialog = user.sees(JobDialog)
    user.bridge.select_speed(speed)
    user.clicks("apply", dialog)
    user.until(dialog.job.running_tasks)
    return dialog


def _speed_after_seconds(user, seconds):
    until_ns = user.bridge.time_ns + seconds * NANOSECONDS
    user.until(lambda: user.bridge.time_ns >= until_ns)
    return user.bridge.pace.wanted_speed


def _waits_for_speed(user, speed):
    user.until(lambda: user.bridge.pace.wanted_speed == speed)


def test_job_from_the_menu_is_sped_up_while_it_is_watched_and_runs_alone(qtbot, app):
    user = Newcomer(qtbot, app)
    dialog = _begin_copy(user)
    user.reads(dialog.buttons.reason.text, "Sped up to 10×")

    other = next(vm for vm in user.cluster.vms.values() if vm.is_running and vm.task is None)
    user.bridge.submit(ShutDownVm(other.id))
    _waits_for_speed(user, 1.0)
    user.skips_until(lambda: not user.cluster.vms[other.id].state.holds_memory)
    user.until(lambda: user.bridge.pace.wanted_speed >= FAST)

    dialog.buttons.pace.menu_button.click()
    dialog.buttons.pace.speed_up.trigger()
    dialog.buttons.pace.menu.close()
    _waits_for_speed(user, 1.0)
    assert not is_speed_up_wanted()
    dialog.buttons.pace.menu_button.click()
    dialog.buttons.pace.speed_up.trigger()
    dialog.buttons.pace.menu.close()
    user.until(lambda: user.bridge.pace.wanted_speed >= FAST)

    dialog.close()
    _waits_for_speed(user, 1.0)
    assert dialog.job.phase.is_active


def test_speed_that_the_user_selects_wins(qtbot, app):
    user = Newcomer(qtbot, app)
    dialog = _begin_copy(user, speed=2.0)
    assert _speed_after_seconds(user, 4) == 2.0

    user.bridge.session.set_speed(1.0)
    _waits_for_speed(user, FAST)
    user.bridge.select_speed(FAST)  # The clock has it already, but would leave it again.
    dialog.close()
    assert _speed_after_seconds(user, 10) == FAST
