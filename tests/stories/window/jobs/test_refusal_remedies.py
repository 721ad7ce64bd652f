"""A refusal has a picture, and a cure that leads back to its dialog."""

import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import QDialog

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.releases.processors import PROCESSOR_MODELS
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, TIB
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.refusals.feature_rows import Support
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.settings.window import SettingsWindow
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import PauseNode
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.window.user_actions import (
    is_accepted,
    press_main,
    run_command,
    select_object,
    visible_widget,
    wait_for_color,
)

pytestmark = pytest.mark.slow

VM = VmId(0)
MIGRATE = "vm.live-migrate-ask"
_2019 = PROFILES["2019"]


def _with_processors(*models):
    vm = replace(small_vm(), seen_features=PROCESSOR_MODELS[models[0]].features)
    record = small_record((vm,), profile=_2019)
    processors = (PROCESSOR_MODELS[model].processor() for model in models)
    return replace(record, nodes=tuple(replace(node, processor=next(processors)) for node in record.nodes))


def _open(app, command):
    select_object(app, vm_ref(VM))
    run_command(app, command)
    return visible_widget(app, JobDialog)


def _bars(dialog):
    return [(bar.name, bar.free_bytes, bar.excess_bytes) for bar in dialog.refusal.room.bars]


def _wait_for(qtbot, dialog, words):
    def has_them():
        assert words in dialog.answer.brief.sentence

    qtbot.waitUntil(has_them)


def _run(qtbot, dialog):
    qtbot.waitUntil(lambda: is_accepted(dialog))
    dialog.bridge.session.set_speed(200.0)
    press_main(dialog)
    qtbot.waitUntil(lambda: dialog.job.phase.is_over)
    assert dialog.job.phase is JobPhase.DONE


def _follow_cure(qtbot, app, dialog, link, label):
    """Run the other job as it's proposed, and return to a dialog that is no longer refused."""
    assert link.isVisible()
    assert link.text() == label
    link.click()
    cure = visible_widget(app, JobDialog)
    assert cure is not dialog
    _run(qtbot, cure)
    assert cure.buttons.main.text() == f"&Back to {dialog.windowTitle()}"
    press_main(cure)
    assert visible_widget(app, JobDialog) is dialog
    qtbot.waitUntil(lambda: is_accepted(dialog) and dialog.refusal.refused is None)
    assert dialog.refusal.isHidden()
    assert dialog.graphs.isVisible()


def test_older_processor_is_refused_cured_and_migrated(qtbot, furnished):
    app = furnished(_with_processors("xeon-x5650", "xeon-e5540"))
    dialog = _open(app, MIGRATE)
    _wait_for(qtbot, dialog, "NODE2's processor is too old for VM00")
    assert dialog.answer.brief.figures_text == "2 features missing"
    assert not dialog.graphs.isVisible()
    rows = dialog.refusal.features.comparison.rows
    assert [row.names[0] for row in rows] == ["AES", "PCLMULQDQ", "SSSE3", "The basic set"]
    assert [row.is_obstacle for row in rows] == [True, True, False, False]
    assert rows[0].cells == (Support.PRESENT, Support.PRESENT, Support.MISSING, Support.HIDDEN)
    _follow_cure(qtbot, app, dialog, dialog.banner.remedy_button, "Turn it on and restart VM00...")
    _run(qtbot, dialog)
    assert dialog.job.kind is TaskKind.LIVE_MIGRATION
    assert app.bridge.cluster.vms[VM].owner == 1


def test_other_manufacturer_has_one_row_and_moves_with_a_restart(qtbot, furnished):
    app = furnished(_with_processors("xeon-x5650", "opteron-2435"))
    dialog = _open(app, MIGRATE)
    _wait_for(qtbot, dialog, "can't keep running on AMD")
    (row,) = dialog.refusal.features.comparison.rows
    assert row.cells == ("Intel", "Intel", "AMD", "still Intel")
    dialog.banner.remedy_button.click()
    _run(qtbot, dialog)
    assert app.bridge.cluster.vms[VM].booted_vendor == "AMD"


@pytest.mark.parametrize("event", ["cancel", "crash", "close", "skip"])
def test_restart_for_compatibility_never_leaves_the_vm_off_unnoticed(qtbot, furnished, event):
    app = furnished(_with_processors("xeon-gold-6430", "xeon-e5540"))
    dialog = _open(app, "vm.live-migrate-ask#compatibility")
    job = dialog.job
    _wait_for(qtbot, dialog, "VM00 is unavailable while it restarts")
    commands = dialog.buttons.powershell.commands
    assert commands.index("Stop-VM") < commands.index("Set-VMProcessor") < commands.rindex("Start-")
    wait_for_color(dialog)
    dialog.accept()
    qtbot.waitUntil(lambda: job.phase is JobPhase.RUNNING)
    app.session.set_speed(0.01 if event == "skip" else 50.0)
    if event == "crash":
        app.bridge.submit(CrashNode(NodeId(0)))
    else:
        {"cancel": dialog.buttons.stop, "close": dialog.buttons.cancel, "skip": dialog.buttons.skip}[event].click()
    qtbot.waitUntil(lambda: job.phase.is_over)
    vm = app.bridge.cluster.vms[VM]
    assert vm.processor_compatibility == (event in ("close", "skip"))
    assert vm.is_running == (event != "crash")
    assert (job.answer().rating is Rating.BAD) == (event == "crash")
    if event == "skip":
        run_command(app, "edit.undo")
        qtbot.waitUntil(lambda: not app.bridge.cluster.vms[VM].processor_compatibility)
        assert app.bridge.cluster.vms[VM].is_running


def test_local_disk_is_moved_in_a_dialog_with_its_own_forecast(qtbot, furnished):
    vm = small_vm()
    disk = replace(vm.disks[0], volume=None, local_node=vm.owner, path="D:\\VMs\\VM00.vhd")
    app = furnished(small_record((replace(vm, disks=(disk,)),), profile=_2019))
    dialog = _open(app, MIGRATE)
    qtbot.waitUntil(dialog.banner.remedy_button.isVisible)
    _follow_cure(qtbot, app, dialog, dialog.banner.remedy_button, "Move storage first...")


def _crowded():
    """The nodes have 14, 6 and 10 GB free."""
    owners_and_sizes = ((0, 16), (1, 12), (1, 12), (2, 20))
    vms = tuple(small_vm(n, owner, gigabytes=size) for n, (owner, size) in enumerate(owners_and_sizes))
    return small_record(vms, nodes=3, profile=_2019)


def test_migration_without_memory_has_a_bar_for_each_node_and_makes_room(qtbot, furnished):
    app = furnished(_crowded())
    app.window.services.ask_migration((VM,), TaskKind.LIVE_MIGRATION, NodeId(1))
    dialog = visible_widget(app, JobDialog)
    _wait_for(qtbot, dialog, "NODE2 has too little memory")
    assert _bars(dialog) == [("NODE2", 6 * GIB, 10 * GIB), ("NODE3", 10 * GIB, 0)]
    _follow_cure(qtbot, app, dialog, dialog.banner.remedy_button, "Migrate VM01 to NODE1 first...")


@pytest.mark.parametrize("gigabytes", [12, 28])
def test_node_that_is_too_small_gets_enough_memory_and_leads_back(qtbot, furnished, gigabytes):
    record = small_record((small_vm(gigabytes=gigabytes),), profile=_2019)
    source, target = record.nodes
    app = furnished(replace(record, nodes=(source, replace(target, memory_bytes=8 * GIB))))
    dialog = _open(app, MIGRATE)
    _wait_for(qtbot, dialog, "NODE2 has too little memory")
    assert dialog.banner.remedy_button.text() == "Add memory to NODE2..."
    dialog.banner.remedy_button.click()

    save = visible_widget(app, SettingsWindow).buttons.main
    qtbot.waitUntil(save.isEnabled)
    assert save.text() == f"Save and return to {dialog.windowTitle()}"
    save.click()

    qtbot.waitUntil(lambda: dialog.refusal.refused is None)
    assert [window for window in app.window.findChildren(QDialog) if window.isVisible()] == [dialog]
    _run(qtbot, dialog)
    assert app.bridge.cluster.vms[VM].owner == 1


def test_one_of_several_vms_that_fits_nowhere_has_its_bars_when_selected(qtbot, furnished):
    record = _crowded()
    # The other VM is on the same node, so it frees no memory that the first could use.
    app = furnished(replace(record, vms=(*record.vms, small_vm(4, gigabytes=2))))
    app.window.services.ask_migration((VM, VmId(4)), TaskKind.LIVE_MIGRATION, None)
    dialog = visible_widget(app, JobDialog)
    qtbot.waitUntil(dialog.several_vms.overview.isVisible)
    dialog.several_vms.table.opened.emit(VM)
    qtbot.waitUntil(dialog.refusal.isVisible)
    _wait_for(qtbot, dialog, "No node has 16 GB free")
    qtbot.waitUntil(lambda: dialog.refusal.refused is not None)
    assert len(_bars(dialog)) == 2
    dialog.several_vms.show_all.click()
    qtbot.waitUntil(lambda: dialog.several_vms.overview.isVisible() and dialog.refusal.isHidden())


def test_more_memory_than_the_node_has_moves_the_vm_or_takes_less(qtbot, furnished):
    app = furnished(small_record((small_vm(), small_vm(1, gigabytes=20)), profile=_2019))
    dialog = _open(app, "vm.memory")
    dialog.form.startup.value = 16 * GIB
    _wait_for(qtbot, dialog, "NODE1 has too little memory")
    assert [bar.excess_bytes for bar in dialog.refusal.room.bars] == [6 * GIB, 0]
    assert dialog.refusal.other_link.text() == "Or: Use 10 GB"
    _follow_cure(qtbot, app, dialog, dialog.banner.remedy_button, "Migrate VM00 to NODE2 first...")
    assert dialog.form.startup.value == 16 * GIB


def test_disk_that_does_not_fit_extends_its_volume_far_enough(qtbot, furnished):
    app = furnished(small_record(profile=_2019))
    dialog = _open(app, "vm.add-disk")
    dialog.form["disk kind"].value = DiskKind.FIXED
    dialog.form["disk size"].value = 5 * TIB
    _wait_for(qtbot, dialog, "Volume1 has too little space")
    _follow_cure(qtbot, app, dialog, dialog.refusal.other_link, "Or: Extend Volume1...")


def test_copy_that_does_not_fit_extends_its_volume(qtbot, furnished):
    vm = small_vm()
    disk = replace(vm.disks[0], size_bytes=700 * GIB, file_bytes=600 * GIB)
    record = small_record((replace(vm, disks=(disk,)),), profile=_2019)
    app = furnished(replace(record, volumes=(replace(record.volumes[0], used_bytes=604 * GIB),)))
    dialog = _open(app, "file.import-vm")
    dialog.form["copy count"].value = 3
    _wait_for(qtbot, dialog, "VM01 needs 604 GB")
    rows = {(row.reason, row.cure.label) for row in dialog.graphs.rows.table.rows()}
    assert rows == {("It needs 604 GB, and Volume1 has 420 GB free.", "Extend...")}
    dialog.form["copy count"].value = 1
    _wait_for(qtbot, dialog, "Volume1 has too little space")
    qtbot.waitUntil(lambda: _bars(dialog) == [("Volume1", 420 * GIB, 184 * GIB)])
    _follow_cure(qtbot, app, dialog, dialog.banner.remedy_button, "Extend Volume1...")


def test_other_refusal_dims_the_usual_picture_until_it_is_cured(qtbot, furnished):
    app = furnished(small_record())
    dialog = _open(app, MIGRATE)
    app.bridge.submit(PauseNode(NodeId(1)))
    _wait_for(qtbot, dialog, "paused")
    qtbot.waitUntil(lambda: dialog.refusal.refused is not None)  # The forecast may say so before the form does.
    assert dialog.refusal.veil.isVisible()
    assert dialog.graphs.route.isVisible()
    assert dialog.refusal.veil.size() == dialog.graphs.size()
    dialog.banner.remedy_button.click()
    qtbot.waitUntil(dialog.refusal.veil.isHidden)
