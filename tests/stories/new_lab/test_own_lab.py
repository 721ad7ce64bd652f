"""From the start page through Create lab and New VM to all four jobs, a full volume and its cure, with defaults."""

from typing import Any

import pytest

from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.dialogs.request_dialog import RequestDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import vm_ref
from tests.harness.window.full_volume import fills_volume, moves_vms_off
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.user_actions import is_accepted, run_command, select_object

pytestmark = pytest.mark.slow

OWN_VM = "VM01"


def _creates_vm(user: Newcomer) -> None:
    run_command(user.app, "new-vm.create")
    dialog = user.sees(RequestDialog)
    user.reads(lambda: dialog.answer.brief.sentence, f"{OWN_VM} will run on")
    count = len(user.cluster.vms)
    user.clicks("apply", dialog)
    user.until(lambda: len(user.cluster.vms) > count)
    dialog.close()
    user.skips_to_next(5)


def _opens_job(user: Newcomer, command: str) -> JobDialog[Any]:
    select_object(user.app, vm_ref(user.vm(OWN_VM).id))
    run_command(user.app, command)
    return user.sees(JobDialog)


def _completes(user: Newcomer, dialog: JobDialog[Any]) -> None:
    """Neither the forecast nor the result has anything to warn about."""
    user.until(lambda: is_accepted(dialog) and dialog.banner.property("tone") != "muted")
    assert dialog.banner.property("tone") == "good", dialog.brief().text
    user.clicks("apply", dialog)
    user.until(lambda: dialog.job.phase is JobPhase.RUNNING or dialog.job.phase.is_over)
    user.skips_until(lambda: dialog.job.phase.is_over)
    assert dialog.job.phase is JobPhase.DONE, dialog.brief().text
    assert not dialog.brief().rating.is_trouble, dialog.brief().text
    user.clicks("cancel", dialog)


def test_own_lab_and_own_vm_go_through_every_job_and_a_full_volume(newcomer: Newcomer) -> None:
    user = newcomer
    user.clicks("welcome create")
    user.opens("apply", "CLUSTER1")
    user.skips_to_next(5)
    _creates_vm(user)
    created = user.vm(OWN_VM)
    assert user.bridge.latest.vm_iops[created.id] > 0

    _completes(user, _opens_job(user, "vm.live-migrate-ask"))
    assert user.vm(OWN_VM).owner != created.owner

    _completes(user, _opens_job(user, "vm.add-disk"))
    assert len(user.vm(OWN_VM).disks) == len(created.disks) + 1

    count = len(user.cluster.vms)
    _completes(user, _opens_job(user, "file.import-vm"))
    assert len({vm.guid for vm in user.cluster.vms.values()}) == count + 1

    # The one entry of the story: this dialog opens with the present settings, so there is nothing to apply yet.
    memory = _opens_job(user, "vm.memory")
    memory.form.maximum.value *= 2
    _completes(user, memory)
    assert user.vm(OWN_VM).memory.settings.maximum_bytes == 2 * created.memory.settings.maximum_bytes

    volume = created.disks[0].volume
    fills_volume(user, volume)
    moves_vms_off(user, volume)
    assert all(vm.is_running for vm in user.cluster.vms.values())
    assert all(volume.used_bytes < 0.9 * volume.size_bytes for volume in user.cluster.volumes.values())
