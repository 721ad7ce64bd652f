"""No job is green after a deciding query has failed, and each offers a way to get the fact."""

import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import QApplication

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.features.new_lab.import_cluster import ReadClusterPage
from hvgui.gui.features.nodes.drain.job import DrainJob
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.moves.move import VmMove
from hvgui.gui.moves.rows import row_of
from hvgui.gui.settings.window import SettingsWindow
from tests.harness.inventories.withheld_facts import cluster_of, sound_inventory, with_failed_query
from tests.harness.window.user_actions import run_command, select_object, visible_widget, wait_for_color

pytestmark = pytest.mark.slow


def _open(qtbot, app, command):
    select_object(app, vm_ref(VmId(0)))
    run_command(app, command)
    dialog = visible_widget(app, JobDialog)
    qtbot.waitUntil(lambda: dialog.job.forecast.preview is not None)
    qtbot.waitUntil(lambda: _has_answer(dialog.answer.brief))
    return dialog


def _has_answer(brief):
    """The promise of a checkpoint leaves the quiet line to a warning, and its figures come with the forecast."""
    return bool(brief.outcome) or brief.rating is Rating.GOOD or bool(brief.code and brief.figures)


@pytest.mark.parametrize("command", ["vm.live-migrate-ask", "vm.add-disk", "vm.snapshot", "vm.move-storage"])
def test_answer_is_unknown_and_offers_to_read_again(qtbot, furnished, command):
    inventory = sound_inventory() | {"problems": [{"where": "Get-Something"}]}
    app = furnished(cluster_of(inventory).record())
    dialog = _open(qtbot, app, command)
    assert (dialog.answer.brief.rating, dialog.answer.brief.code) == (Rating.UNKNOWN, "not-read")
    assert dialog.banner.remedy_button.text() == "Read again..."
    dialog.banner.remedy_button.click()
    visible_widget(app, ReadClusterPage).window().close()


@pytest.mark.parametrize("command", ["vm.snapshot", "vm.move-storage"])
def test_job_on_disks_that_were_not_read_is_unknown_and_cannot_be_simulated(qtbot, furnished, command):
    inventory = with_failed_query(sound_inventory(), 0, "Get-VMHardDiskDrive", "HardDrives")
    app = furnished(cluster_of(inventory).record())
    select_object(app, vm_ref(VmId(0)))
    run_command(app, command)
    dialog = visible_widget(app, JobDialog)
    qtbot.waitUntil(lambda: dialog.answer.brief.code == "not-simulated")
    qtbot.waitUntil(lambda: dialog.banner.remedy_button is not None)
    assert dialog.answer.brief.rating is Rating.UNKNOWN
    assert dialog.banner.remedy_button.text() == "Read again..."
    assert dialog.job.why_not_send()


def test_drain_says_that_its_target_was_not_read(furnished):
    inventory = sound_inventory()
    del inventory["hosts"][1]["VMHost"]["MemoryCapacity"]
    app = furnished(cluster_of(inventory).record())
    vm = app.bridge.cluster.vms[VmId(0)]
    move = VmMove(vm.id, vm.name, vm.memory_bytes, target=NodeId(1))
    job = DrainJob(app.bridge)
    assert row_of(move, job, now_ns=0).target == "FIR (not read)"
    assert row_of(replace(move, target=NodeId(0)), job, now_ns=0).target == "PINE"


def test_one_figure_can_be_entered(qtbot, furnished):
    inventory = sound_inventory()
    del inventory["hosts"][1]["VMHost"]["MemoryCapacity"]
    dialog = _open(qtbot, furnished(cluster_of(inventory).record()), "vm.live-migrate-ask")
    assert dialog.banner.remedy_button.text() == "Enter it..."
    dialog.banner.remedy_button.click()
    qtbot.waitUntil(lambda: any(map(_is_correction, QApplication.topLevelWidgets())))


def _is_correction(window):
    return window.isVisible() and isinstance(window, SettingsWindow)


def test_green_answer_counts_what_was_not_checked(qtbot, furnished):
    dialog = _open(qtbot, furnished(cluster_of(sound_inventory()).record()), "vm.add-disk")
    assert dialog.answer.brief.rating is Rating.GOOD
    (counted,) = (detail for detail in dialog.answer.brief.details if detail.link == "3 not checked")
    assert "Files that belong to no VM." in counted.lines


def test_advice_to_read_again_comes_with_that_button(qtbot, furnished):
    inventory = sound_inventory()
    inventory["sharedVolumes"][0]["SharedVolumeInfo"][0]["Partition"] = {"FileSystem": "CSVFS"}
    dialog = _open(qtbot, furnished(cluster_of(inventory).record()), "vm.snapshot")
    assert "read the cluster again" in dialog.answer.brief.sentence
    assert dialog.banner.remedy_button.text() == "Read again..."


def test_unknown_maintenance_plan_offers_to_read_again(qtbot, furnished):
    app = furnished(cluster_of(sound_inventory() | {"problems": [{"where": "Get-Something"}]}).record())
    select_object(app, Ref(Kind.CLUSTER))
    run_command(app, "cluster.maintenance")
    dialog = visible_widget(app, JobDialog)
    qtbot.waitUntil(dialog.save_report.isEnabled)
    qtbot.waitUntil(lambda: dialog.banner.remedy_button is not None)
    assert dialog.answer.brief.rating is Rating.UNKNOWN
    assert dialog.banner.remedy_button.text() == "Read again..."


@pytest.mark.parametrize("command", ["vm.live-migrate-ask", "vm.add-disk", "vm.snapshot", "file.import-vm"])
def test_result_in_the_lab_stays_unknown(qtbot, furnished, command):
    app = furnished(cluster_of(sound_inventory() | {"problems": [{"where": "Get-Something"}]}).record())
    dialog = _open(qtbot, app, command)
    wait_for_color(dialog)
    dialog.accept()
    qtbot.waitUntil(lambda: dialog.job.phase not in (JobPhase.DRAFTING, JobPhase.SENT))
    app.bridge.session.skip_to(app.bridge.time_ns + 3600 * NANOSECONDS)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE)
    dialog.redraw()
    assert (dialog.answer.brief.rating, dialog.answer.brief.code) == (Rating.UNKNOWN, "not-read")
    assert "will" not in dialog.answer.brief.sentence
