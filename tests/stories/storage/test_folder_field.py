"""The dialogs that make files take a folder if those go to a node's own drive, and show the default."""

import pytest

from hvgui.cluster.values.ids import NodeId
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.gui.space.folder_field import FolderField
from hvgui.gui.space.volume_chooser import VolumeChooser
from tests.harness.inventories.read_in_full import imported
from tests.harness.inventories.scattered_files import DEFAULT_FOLDER, OWN_FOLDER, variant
from tests.harness.request_cases.import_labs import vm_named
from tests.harness.window.cut_text import cut_texts
from tests.harness.window.user_actions import (
    answer_text,
    cluster_of,
    run_command,
    select_object,
    send_job,
    visible_widget,
)

pytestmark = pytest.mark.slow

NOT_KNOWN = "Not known. Enter a folder."


def opened(app, command, ref):
    select_object(app, ref)
    run_command(app, command)
    dialog = visible_widget(app, JobDialog)
    return dialog, dialog.findChild(FolderField)


def select_place(dialog, *, is_local):
    chooser = dialog.findChild(VolumeChooser)
    # The entries for a node's other drives bring their own folder.
    with_default_folder = (option for option in chooser.options if not option.folder)
    chooser.choose(next(option.place for option in with_default_folder if option.place.is_local == is_local))
    dialog.form.recheck()


@pytest.mark.parametrize(
    ("command", "vm_name", "default", "path"),
    [
        ("vm.add-disk", "LOCAL", rf"{OWN_FOLDER}\LOCAL\Disks", r"C:\Mine\LOCAL-disk1.vhdx"),
        ("vm.add-disk", "IDLE", NOT_KNOWN, r"C:\Mine\IDLE-disk1.vhdx"),
        ("vm.move-storage", "LOCAL", OWN_FOLDER, r"C:\Mine\LOCAL\Virtual Hard Disks\local.vhdx"),
        ("file.import-vm", "LOCAL", OWN_FOLDER, r"C:\Mine\LOCAL-2\local.vhdx"),
        ("new-vm.create", "", DEFAULT_FOLDER, "C:\\Mine\\"),
    ],
)
def test_entered_folder_gets_the_files(qtbot, furnished, tmp_path, command, vm_name, default, path):
    app = furnished(imported(variant("default folders"), tmp_path).world.cluster.record())
    ref = vm_ref(vm_named(cluster_of(app), vm_name).id) if vm_name else node_ref(NodeId(0))
    dialog, field = opened(app, command, ref)
    qtbot.waitUntil(lambda: bool(dialog.findChild(VolumeChooser).options))
    if command == "file.import-vm":
        dialog.form.node.value = NodeId(1)
    select_place(dialog, is_local=False)
    qtbot.waitUntil(lambda: not field.isVisible())
    select_place(dialog, is_local=True)
    qtbot.waitUntil(lambda: field.isVisible() and field.control.placeholderText() == default)
    if default == NOT_KNOWN:
        qtbot.waitUntil(lambda: "No folder for VMs is known on ELM" in answer_text(dialog))
    qtbot.keyClicks(field.control, "Mine")
    qtbot.waitUntil(lambda: "isn't a full path" in answer_text(dialog))
    assert not dialog.buttons.main.isEnabled()
    assert cut_texts(dialog) == []
    field.value = r"C:\Mine"
    send_job(qtbot, app)
    app.session.set_speed(300.0)  # A move takes minutes.
    qtbot.waitUntil(lambda: any(disk.path.startswith(path) for vm in cluster_of(app).vms.values() for disk in vm.disks))
