"""Add disk on a selection of several VMs."""

import pytest

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.rules.storage.volume_space import StoragePlace, known_room
from hvgui.cluster.values.units import GIB
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.storage.disks.add_disk.several_dialog import SeveralDisksDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import vm_ref
from tests.harness.window.user_actions import cluster_of, press, visible_widget

pytestmark = pytest.mark.slow


def test_cure_changes_the_type_for_all_and_each_vm_gets_a_row_and_a_disk(qtbot, furnished):
    app = furnished(sample("small-business"))
    vms = [vm for vm in cluster_of(app).vms.values() if vm.is_running and vm.scsi_controllers][:3]
    app.window.services.run_command("vm.add-disk", refs=tuple(vm_ref(vm.id) for vm in vms))
    dialog = visible_widget(app, SeveralDisksDialog)
    dialog.page["disk kind"].value = DiskKind.FIXED
    fullest = min(cluster_of(app).volumes, key=lambda volume: known_room(cluster_of(app), StoragePlace(volume)))
    dialog.page["disk place"].value = StoragePlace(fullest)
    dialog.page["disk size"].value = 1990 * GIB
    qtbot.waitUntil(lambda: "too little space" in dialog.answer.text)

    dialog.apply_fix(dialog.remedy_for(dialog.brief()))
    dialog.page["disk size"].value = 10 * GIB

    qtbot.waitUntil(lambda: [row.name for row in dialog.table.rows() if row.takes] == [vm.name for vm in vms])
    assert dialog.page["disk kind"].value is DiskKind.DYNAMIC
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE)
    assert [len(cluster_of(app).vms[vm.id].disks) - len(vm.disks) for vm in vms] == [1, 1, 1]


def test_disks_that_can_outgrow_their_volume_get_one_note(qtbot, furnished):
    app = furnished(sample("small-business"))
    vms = [vm for vm in cluster_of(app).vms.values() if vm.is_running and vm.scsi_controllers][:4]
    app.window.services.run_command("vm.add-disk", refs=tuple(vm_ref(vm.id) for vm in vms))
    dialog = visible_widget(app, SeveralDisksDialog)
    dialog.page["disk place"].value = StoragePlace(min(cluster_of(app).volumes))
    dialog.page["disk size"].value = 1990 * GIB
    qtbot.waitUntil(lambda: dialog.job.draft.choices.size_bytes == 1990 * GIB and dialog.job.forecast.is_current)

    of_checks = [problem for problem in dialog.job.draft.problems if problem.code == "overcommitted"]
    brief = dialog.brief()
    (shown,) = (remark for remark in (brief.lead, *brief.remarks) if remark.code == "overcommitted")
    assert len(of_checks) > 1
    assert of_checks[-1].message in shown.text
