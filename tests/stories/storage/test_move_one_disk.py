"""Move storage moves what is selected in its list."""

import pytest

from hvgui.cluster.records.storage import Controller
from hvgui.cluster.records.vm_settings import FileUse
from hvgui.cluster.values.units import GIB
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import Kind, Ref, disk_ref, vm_ref
from tests.harness.clusters.spread_files import add_vm, do, four_volumes
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.user_actions import press_main, run_command, select_object, visible_widget

pytestmark = pytest.mark.slow

_SYSTEM = (Controller.SCSI, 0, 0)
_DATA = (Controller.SCSI, 0, 1)


def _user(qtbot, furnished, lab):
    user = Newcomer(qtbot, furnished(lab.world.cluster.record()))
    user.holds_clock()
    return user


def _until_said(qtbot, dialog, words):
    def is_shown():
        dialog.redraw()
        return words in dialog.answer.brief.text

    qtbot.waitUntil(is_shown)


def test_right_click_on_a_disk_moves_only_that_and_undo_takes_it_back(qtbot, furnished):
    lab = four_volumes()
    add_vm(lab, "SQL")
    user = _user(qtbot, furnished, lab)
    user.app.window.controls.run_on("vm.move-storage", (disk_ref(0, _DATA),))
    dialog = visible_widget(user.app, JobDialog)
    assert dialog.form["storage parts"].value == (_DATA,)
    _until_said(qtbot, dialog, "SQL-data.vhdx moves to Volume")
    assert "SQL will then need both Volume2 and Volume" in dialog.answer.brief.text
    assert dialog.job.moved.leaving.total() == lab.vms["SQL"].disks[1].file_bytes

    volumes = dict(user.cluster.volumes)
    press_main(dialog)
    user.skips_to_end_of(dialog)
    assert [disk.volume == 1 for disk in user.cluster.vms[0].disks] == [True, False]
    run_command(user.app, "edit.undo")
    user.until(lambda: [disk.volume for disk in user.cluster.vms[0].disks] == [1, 1] and not user.cluster.tasks)
    assert user.cluster.volumes == volumes


def test_everything_is_selected_at_first_and_something_has_to_stay_selected(qtbot, furnished):
    lab = four_volumes()
    add_vm(lab, "SQL")
    user = _user(qtbot, furnished, lab)
    select_object(user.app, vm_ref(0))
    run_command(user.app, "vm.move-storage")
    dialog = visible_widget(user.app, JobDialog)
    parts = dialog.form["storage parts"]
    assert parts.value == (FileUse.CONFIGURATION, _SYSTEM, _DATA)
    _until_said(qtbot, dialog, "Files move to")
    assert dialog.form.draft.requests[0].only == ()
    parts.value = ()
    _until_said(qtbot, dialog, "Select at least one file to move")
    parts.value = (FileUse.CONFIGURATION,)
    _until_said(qtbot, dialog, "The configuration moves to")
    assert dialog.job.moved.leaving.total() == 4 * GIB


def test_move_vms_off_warns_of_what_stays(qtbot, furnished):
    lab = four_volumes()
    add_vm(lab, "SQL")
    do(lab, "move-storage", vm="SQL", volume="Volume1", only=["configuration"])
    user = _user(qtbot, furnished, lab)
    select_object(user.app, Ref(Kind.VOLUME, 0))
    run_command(user.app, "volume.move-off")
    dialog = visible_widget(user.app, JobDialog)
    _until_said(qtbot, dialog, "Volume1 keeps the detached disk Gold.vhdx")
    assert dialog.form.draft.requests[0].only == (FileUse.CONFIGURATION,)
