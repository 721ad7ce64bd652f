"""The storage dialogs show the space of a node's drive, and the node's properties let it be entered."""

import pytest

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, format_bytes
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.gui.shell.menus.all_commands import BY_ID
from hvgui.gui.space.folder_field import FolderField
from hvgui.gui.space.volume_chooser import VolumeChooser
from hvgui.gui.widgets.request_form import RequestForm
from hvgui.gui.widgets.source_tag import SourceTag
from hvgui.gui.widgets.uncertainty_note import UncertaintyNote
from tests.harness.inventories.places_with_space import inventory_with, lab_from
from tests.harness.window.live_dialogs import chart_of
from tests.harness.window.user_actions import (
    answer_text,
    cluster_of,
    is_accepted,
    main_button,
    press,
    run_command,
    select_object,
    send_job,
    visible_question,
    visible_widget,
)

pytestmark = pytest.mark.slow


def add_fixed_disk(app, size_bytes):
    BY_ID["vm.add-disk"].run(app.window.context.about((vm_ref(VmId(0)),)))
    dialog = visible_widget(app, JobDialog)
    dialog.form["disk kind"].value = DiskKind.FIXED
    dialog.form["disk size"].value = size_bytes
    return dialog


def offered(dialog):
    return dialog.findChild(VolumeChooser).model().stringList()


def test_add_disk_shows_what_a_drive_has_left(qtbot, furnished, tmp_path):
    app = furnished(lab_from(inventory_with("drive", 800 * GIB), tmp_path).world.cluster.record())
    dialog = add_fixed_disk(app, 100 * GIB)
    qtbot.waitUntil(lambda: "E: on N1. Leaves 700 GB. Used by APP" in offered(dialog))
    qtbot.waitUntil(lambda: dialog.job.forecast.is_current)
    assert chart_of(dialog).accessibleName() == "Written to E: on N1"
    assert dialog.brief().figures[-1].value == format_bytes(700 * GIB)
    dialog.close()


def test_unread_drive_has_no_figure_until_its_space_is_entered(qtbot, furnished, tmp_path):
    content = inventory_with("drive", None)
    del content["hosts"][0]["Drives"]
    app = furnished(lab_from(content, tmp_path).world.cluster.record())
    dialog = add_fixed_disk(app, 100 * GIB)
    qtbot.waitUntil(lambda: "wasn't read" in answer_text(dialog))
    assert "Local disk of N1. Space unknown. Used by APP" in offered(dialog)
    dialog.close()

    select_object(app, node_ref(NodeId(0)))
    details = app.window.panes.details
    details.open_tab("summary")
    qtbot.waitUntil(lambda: any(tag.text() == "not read" for tag in details.summary.findChildren(SourceTag)))
    next(tag for tag in details.summary.findChildren(SourceTag) if tag.text() == "not read").click()
    question = visible_question(app, "volume size")
    question.fields[1].value = 60 * GIB
    qtbot.waitUntil(main_button(question).isEnabled)
    press(qtbot, question)
    qtbot.waitUntil(lambda: bool(cluster_of(app).node_drives))

    dialog = add_fixed_disk(app, 100 * GIB)
    qtbot.waitUntil(lambda: "E: on N1. Lacks 40 GB. Used by APP" in offered(dialog))
    dialog.close()


def app_with_two_drives(furnished, folder):
    content = inventory_with("system drive", 25 * GIB)
    host = content["hosts"][0]
    host["Drives"].append({"Path": "D:\\", "Size": 1_000 * GIB, "FreeSpace": 800 * GIB, "FileSystem": "NTFS"})
    host.setdefault("VMHost", {})["VirtualHardDiskPath"] = "C:\\VMs"
    return furnished(lab_from(content, folder).world.cluster.record())


@pytest.mark.parametrize("command", ["vm.add-disk", "vm.move-storage", "file.import-vm", "new-vm.create"])
def test_each_drive_is_a_place_of_its_own(qtbot, furnished, tmp_path, command):
    app = app_with_two_drives(furnished, tmp_path)
    select_object(app, node_ref(NodeId(0)) if command == "new-vm.create" else vm_ref(VmId(0)))
    run_command(app, command)
    dialog = visible_widget(app, JobDialog)
    chooser = dialog.findChild(VolumeChooser)
    field = dialog.findChild(FolderField)
    if command == "file.import-vm":
        qtbot.waitUntil(lambda: bool(dialog.form.plan.copies))
        dialog.form.node.value = NodeId(0)
    qtbot.waitUntil(lambda: {"C: on N1", "D: on N1"} <= {option.name for option in chooser.options})

    def select(name):
        row = [option.name for option in chooser.options].index(name)
        chooser.setCurrentIndex(chooser.model().index(row))

    select("C: on N1")
    field.value = "d:/Mine"
    assert chooser.chosen_option.name == "D: on N1"
    field.value = "C:\\Mine"
    assert chooser.chosen_option.name == "C: on N1"
    select("D: on N1")
    qtbot.waitUntil(lambda: field.control.placeholderText() == "D:\\")
    assert field.value == ""
    if command == "vm.move-storage":  # Its files only get their paths at the end.
        qtbot.waitUntil(lambda: [move.folder for move in dialog.job.moves] == ["D:\\"])
        qtbot.waitUntil(lambda: is_accepted(dialog))
        dialog.form["storage node"].value = NodeId(1)
        qtbot.waitUntil(lambda: field.control.placeholderText() == "Not known. Enter a folder.")
        assert chooser.chosen_option.name == "Local disk of N2"
        dialog.close()
        return
    send_job(qtbot, app)
    qtbot.waitUntil(
        lambda: any(disk.path.startswith("D:\\") for vm in cluster_of(app).vms.values() for disk in vm.disks)
    )


@pytest.mark.parametrize(
    ("place", "free_bytes", "card", "answer"),
    [
        ("system drive", 25 * GIB, "C: on N1", "A system drive has to keep 10 GB free."),
        ("share", None, "files-vms", "wasn't read"),
        ("volume", 25 * GIB, "Volume1", ""),
    ],
)
def test_new_disk_only_leaves_a_shared_volume_by_itself(qtbot, furnished, tmp_path, place, free_bytes, card, answer):
    app = furnished(lab_from(inventory_with(place, free_bytes), tmp_path).world.cluster.record())
    dialog = add_fixed_disk(app, 50 * GIB)
    qtbot.waitUntil(lambda: answer in answer_text(dialog))
    assert dialog.findChild(VolumeChooser).chosen_option.name == card
    dialog.close()


def test_earlier_copy_on_a_drive_narrows_the_time_of_add_disk(qtbot, furnished, tmp_path):
    app = furnished(lab_from(inventory_with("drive", 800 * GIB), tmp_path).world.cluster.record())
    dialog = add_fixed_disk(app, 100 * GIB)
    line = dialog.findChild(UncertaintyNote)
    qtbot.waitUntil(lambda: line.time_range is not None and line.time_range.size_bytes >= 100 * GIB)
    assert line.time_range.is_too_wide
    assert line.link.isVisibleTo(line)
    line.link.click()
    form = visible_widget(app, RequestForm)
    form.page["copy size"].value = 100 * GIB
    form.page["copy time"].value = 200.0
    qtbot.waitUntil(main_button(form).isEnabled)
    press(qtbot, form)
    qtbot.waitUntil(lambda: line.time_range is not None and not line.time_range.is_too_wide)
    assert line.time_range.high_seconds < 300
    dialog.close()
