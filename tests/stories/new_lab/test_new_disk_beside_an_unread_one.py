"""A user adds a disk to a VM of a half-read cluster, and then copies that VM."""

import pytest

from hvgui.cluster.results.rating import Rating
from hvgui.gui.features.vms.import_vm.contents import vm_summary
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import vm_ref
from tests.harness.inventories.barely_read import barely_read, barely_read_record
from tests.harness.window.user_actions import cluster_of, run_command, select_object, visible_widget, wait_for_color

pytestmark = pytest.mark.slow


def _web(app):
    return next(vm for vm in cluster_of(app).vms.values() if vm.name == "WEB02")


def _open(qtbot, app, command):
    select_object(app, vm_ref(_web(app).id))
    run_command(app, command)
    dialog = visible_widget(app, JobDialog)
    qtbot.waitUntil(lambda: bool(dialog.answer.brief.figures))
    return dialog


def test_result_leads_and_the_copy_has_no_upper_limit(qtbot, furnished, tmp_path):
    inventory = barely_read() | {"problems": [{"where": "quorum", "message": "Access is denied."}]}
    del inventory["vms"][-1]["HardDrives"][0]["Size"]
    app = furnished(barely_read_record(tmp_path, inventory))
    dialog = _open(qtbot, app, "vm.add-disk")
    assert "Access is denied" in dialog.banner.outcome.text()
    wait_for_color(dialog)
    dialog.accept()
    app.session.set_speed(60.0)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE)
    dialog.redraw()
    qtbot.waitUntil(lambda: "The disk was added" in dialog.answer.text)
    assert dialog.banner.words.text() == "The disk was added to WEB02"
    assert dialog.banner.outcome.text().startswith("It isn't known whether")
    assert dialog.answer.brief.rating is Rating.UNKNOWN
    dialog.reject()
    app.session.pause()

    assert vm_summary(_web(app), cluster_of(app)).endswith("2 disks, 1 of unknown size")
    dialog = _open(qtbot, app, "file.import-vm")
    assert dialog.job.time_range is not None
    # Only the empty new disk was timed, which gives no lower limit either.
    assert dialog.answer.brief.figures[0].rating is Rating.UNKNOWN
