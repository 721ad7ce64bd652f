"""Several VMs of a followed cluster get their disks as a series."""

import pytest

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.values.units import GIB
from hvgui.gui.features.storage.disks.add_disk.several_dialog import SeveralDisksDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import vm_ref
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.harness.window.user_actions import visible_widget
from tests.stories.following.test_carrying_out import Administrator

pytestmark = pytest.mark.slow


def test_ticked_vms_get_their_disks_one_after_the_other(qtbot, follow):
    admin = Administrator(qtbot, follow, small_record(), None, is_practice=True)
    admin.allow()
    followed = admin.followed
    vms = [vm for vm in followed.bridge.cluster.vms.values() if vm.is_running and vm.scsi_controllers][-3:]
    followed.app.window.services.run_command("vm.add-disk", refs=tuple(vm_ref(vm.id) for vm in vms))
    dialog = visible_widget(followed.app, SeveralDisksDialog)
    dialog.form.steering.tick([vms[0].id], is_ticked=False)
    dialog.page["disk kind"].value = DiskKind.FIXED
    dialog.page["disk size"].value = 20 * GIB
    qtbot.waitUntil(lambda: dialog.job.forecast.is_current)
    first, second = dialog.job.forecast.preview.tasks
    assert first.ended_ns <= second.asked_ns

    admin.press_real(dialog)
    admin.send()
    followed.read(5)
    assert len(followed.bridge.steps) == 1
    dialog.redraw()
    rows = [row for row in dialog.table.rows() if not row.reason]
    assert [row.cells[1].text.startswith("SCSI") and bool(row.stretches) for row in rows] == [True, True]
    for _ in range(60):
        followed.read(10)
        if dialog.job.phase.is_over:
            break
    assert dialog.job.phase is JobPhase.DONE
    assert [len(followed.bridge.cluster.vms[vm.id].disks) - len(vm.disks) for vm in vms] == [0, 1, 1]
