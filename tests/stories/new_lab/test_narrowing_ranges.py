"""A user of a real cluster gets a range for a time, sees it as a band, and narrows it with one link."""

import re

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind, FileSystem
from hvgui.cluster.records.tasks import Guess
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.rules.release_change import on_release
from hvgui.cluster.values.ids import SanId
from hvgui.cluster.values.units import GIB
from hvgui.gui.details.transcript_choice import TranscriptChoice
from hvgui.gui.features.migration.comparison import MigrationComparison
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.features.migration.storage_comparison import StorageComparison
from hvgui.gui.features.nodes.drain.dialog import DrainDialog
from hvgui.gui.features.nodes.maintenance.dialog import MaintenanceDialog
from hvgui.gui.features.storage.disks.add_disk.dialog import AddDiskDialog
from hvgui.gui.features.vms.import_vm.dialog import ImportDialog
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.gui.widgets.forms.quantity_field import QuantityField
from hvgui.gui.widgets.uncertainty_note import UncertaintyNote
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.request_cases.disk_cases import Grove
from tests.harness.window.live_dialogs import assert_in_view, chart_of, right_click
from tests.harness.window.user_actions import (
    cluster_of,
    is_accepted,
    label_text,
    press,
    press_main,
    run_command,
    select_object,
    visible_page,
    visible_widget,
)

pytestmark = pytest.mark.slow


@pytest.fixture
def real(furnished, tmp_path):
    return furnished(Grove(tmp_path).cluster.record())


def erp(app):
    return vm_ref(next(vm.id for vm in cluster_of(app).vms.values() if vm.name == "ERP"))


def enter(qtbot, app, page_name, *texts):
    """Type into the first fields of the dialog that the link has opened, and save."""
    page = visible_page(app, page_name)
    for field, text in zip(page.findChildren(QuantityField)[: len(texts)], texts, strict=True):
        qtbot.keyClicks(field, text)
    press(qtbot, page.window())


def test_import_shows_a_band_that_an_earlier_copy_narrows(qtbot, real):
    right_click(qtbot, real, erp(real), "Import with new ID...")
    dialog = visible_widget(real, ImportDialog)
    qtbot.waitUntil(lambda: dialog.job.time_range is not None and "Not known" in dialog.answer.text)
    wide = dialog.job.time_range
    assert wide.text not in dialog.answer.text
    assert dialog.guess.explanation.text() == f"The speed of SAN isn't known, so this may take {wide.text}."
    chart = chart_of(dialog)
    assert_in_view(qtbot, dialog, chart)
    assert chart.curves[0].edge_labels == ("fast storage", "slow storage")
    fast, slow = chart.curves[0].edges
    assert slow[0][-1] <= chart.drawing.end_seconds
    # The VM's start follows the copy, and takes the same time at both ends.
    assert slow[0][-1] - fast[0][-1] == pytest.approx(wide.high_seconds - wide.low_seconds, rel=0.02)
    press(qtbot, dialog, "narrow range")
    enter(qtbot, real, "san speed", "100 GB", "8 min")
    qtbot.waitUntil(lambda: "earlier copies" in dialog.guess.doubt.text())
    narrow = dialog.job.time_range
    assert wide.low_seconds < narrow.low_seconds < narrow.high_seconds < wide.high_seconds
    copying = narrow.without(cluster_of(real).profile.timings.boot_seconds)
    qtbot.waitUntil(lambda: copying.text in dialog.answer.text)
    press_main(dialog)
    qtbot.waitUntil(lambda: dialog.job.readings.bytes_left.has_readings)
    dialog.redraw()
    assert dialog.graphs.graph.view.name == "progress"
    assert chart.curves[0].measured[1][-1] > 0


def test_migration_has_one_time_after_an_earlier_one_was_entered(qtbot, real):
    select_object(real, erp(real))
    run_command(real, "vm.live-migrate-ask")
    dialog = visible_widget(real, MigrateDialog)
    qtbot.waitUntil(lambda: bool(dialog.graphs.memory.curves and dialog.graphs.memory.curves[0].edges))
    qtbot.waitUntil(lambda: dialog.job.time_range.text in dialog.answer.text)
    assert "≈ 1 s or less blackout" in dialog.answer.text
    assert_in_view(qtbot, dialog, dialog.graphs.memory, 40)
    press(qtbot, dialog, "narrow range")
    enter(qtbot, real, "migration time page", "90 s")
    qtbot.waitUntil(lambda: not dialog.guess.isVisible() and dialog.answer.brief.figures_text.startswith("1 min"))


def test_fixed_disk_shows_its_band_first(qtbot, real):
    select_object(real, erp(real))
    run_command(real, "vm.add-disk")
    dialog = visible_widget(real, AddDiskDialog)
    dialog.page["disk kind"].value = DiskKind.FIXED
    qtbot.waitUntil(lambda: dialog.job.time_range is not None and bool(chart_of(dialog).curves[0].edges))
    assert_in_view(qtbot, dialog, chart_of(dialog))


@pytest.fixture
def on_ntfs(furnished, tmp_path):
    grove = Grove(tmp_path)
    grove.carry_out(TakeSnapshot(grove.vm("ERP").id, "before"))
    vm = grove.vm("ERP")
    grove.cluster.put(replace(vm, disks=tuple(replace(disk, file_bytes=10 * GIB) for disk in vm.disks)))
    record = grove.cluster.record()
    volumes = tuple(replace(volume, file_system=FileSystem.NTFS) for volume in record.volumes)
    return furnished(replace(record, volumes=volumes))


def fixed_disk_dialog(qtbot, app):
    select_object(app, erp(app))
    run_command(app, "vm.add-disk")
    dialog = visible_widget(app, AddDiskDialog)
    dialog.page["disk kind"].value = DiskKind.FIXED
    qtbot.waitUntil(dialog.guess.odx_question.isVisible)
    return dialog


def has_time_in_headline(dialog) -> bool:
    time_range = dialog.job.time_range
    return time_range is not None and time_range.text in dialog.answer.text


def test_fixed_disk_gets_its_time_from_both_answers_and_clears_no_other_vm(qtbot, on_ntfs):
    dialog = fixed_disk_dialog(qtbot, on_ntfs)
    press(qtbot, dialog, "narrow range")
    enter(qtbot, on_ntfs, "san speed", "100 GB", "40 min")
    qtbot.waitUntil(lambda: dialog.job.time_range is not None and dialog.job.time_range.guess is Guess.ODX)
    assert not has_time_in_headline(dialog)
    press(qtbot, dialog, "lacks odx")
    qtbot.waitUntil(lambda: has_time_in_headline(dialog))
    assert cluster_of(on_ntfs).sans[0].odx is False
    assert not dialog.guess.odx_question.isVisible()
    assert "It may slow down other VMs." in dialog.brief().text
    qtbot.waitUntil(lambda: is_accepted(dialog))
    press_main(dialog)
    on_ntfs.bridge.session.play()
    qtbot.waitUntil(lambda: dialog.job.readings.latest_route is not None)
    dialog.redraw()
    view = dialog.graphs.graph.view
    assert (view.limit_text, view.below) == ("", None)
    assert "It may slow down other VMs." in dialog.brief().text
    assert "speed" not in [figure.label for figure in dialog.brief().figures]


def test_fixed_disk_gets_its_time_from_a_transcript(qtbot, on_ntfs, tmp_path):
    dialog = fixed_disk_dialog(qtbot, on_ntfs)
    cluster = cluster_of(on_ntfs)
    volume = cluster.volumes[dialog.job.time_range.volume].name
    entries = (
        f"The runbook starts on {cluster.name}.",
        "Step 1 begins: Add a disk",
        f"Timed: 500000 ms | zeros | {dialog.job.time_range.size_bytes} bytes | to {volume}",
    )
    path = tmp_path / "runbook.txt"
    path.write_text("".join(f"2026-12-24T22:00:00  {entry}\n" for entry in entries), encoding="utf-8")
    press(qtbot, dialog, "narrow range")
    page = visible_page(on_ntfs, "san speed")
    choice = page.window().findChild(TranscriptChoice)
    choice.read([str(tmp_path / "missing.txt")])
    qtbot.waitUntil(lambda: "missing.txt" in choice.found.text())
    choice.read([str(path)])
    qtbot.waitUntil(lambda: bool(choice.requests))
    press(qtbot, page.window())
    qtbot.waitUntil(lambda: has_time_in_headline(dialog))
    assert dialog.job.time_range.seconds == pytest.approx(500, rel=0.05)


@pytest.mark.parametrize("command", ["vm.export", "vm.move-storage", "vm.merge-snapshots"])
def test_other_jobs_ask_the_same_and_lead_with_no_wide_range(qtbot, on_ntfs, command):
    select_object(on_ntfs, erp(on_ntfs))
    run_command(on_ntfs, command)
    dialog = visible_widget(on_ntfs, JobDialog)
    qtbot.waitUntil(lambda: dialog.job.time_range is not None and dialog.guess.odx_question.isVisible())
    assert dialog.guess.link.isVisible()
    assert not has_time_in_headline(dialog)


def test_drain_is_forecast_again_when_its_range_was_narrowed(qtbot, real):
    select_object(real, node_ref(cluster_of(real).vms[erp(real).number].owner))
    run_command(real, "node.drain")
    dialog = visible_widget(real, DrainDialog)
    qtbot.waitUntil(dialog.guess.isVisible)
    before = dialog.guess.time_range.text
    assert before in dialog.answer.text
    dialog.view.chart_button.click()
    assert dialog.memory_chart.curves[0].edges, "the range is drawn as a band"
    press(qtbot, dialog, "narrow range")
    if dialog.guess.time_range.san is None:
        enter(qtbot, real, "migration time page", "90 s")
    else:
        enter(qtbot, real, "san speed", "100 GB", "8 min")
    qtbot.waitUntil(lambda: dialog.job.forecast.is_current and before not in dialog.answer.text)


def test_plan_gives_the_range_of_its_end(qtbot, real):
    run_command(real, "cluster.maintenance")
    qtbot.waitUntil(lambda: any(window.isVisible() for window in real.window.findChildren(MaintenanceDialog)))
    window = visible_widget(real, MaintenanceDialog)
    qtbot.waitUntil(window.guess.isVisible)
    assert "depending on the speed" in window.planner.forecast.verdict
    window.close()


def test_no_blackout_is_promised_to_the_millisecond(qtbot, real):
    select_object(real, erp(real))
    run_command(real, "vm.quick-migrate")
    dialog = visible_widget(real, MigrateDialog)
    qtbot.waitUntil(lambda: "the blackout would be" in dialog.answer.text)
    texts = [dialog.answer.text, *(step.duration for step in dialog.graphs.steps[:2])]
    dialog.close()
    run_command(real, "cluster.compare#migration")
    page = visible_widget(real, MigrationComparison)
    qtbot.waitUntil(lambda: "is unavailable for" in page.answer.text)
    texts += [page.answer.text, *(side.figures.text() for side in page.sides)]
    assert [text for text in texts if re.search(r"\d ms|\d\.\d s", text)] == []
    assert " to " in page.sides[1].figures.text().partition(",")[0]
    assert ["(assumed) sent" in side.figures.text() for side in page.sides] == [True, False]


def test_comparison_of_storage_is_rough_too_and_names_its_estimate(qtbot, furnished, tmp_path):
    real = furnished(on_release(Grove(tmp_path).cluster.record(), PROFILES["2008 R2 SP1"]))
    select_object(real, erp(real))
    run_command(real, "cluster.compare#csv")
    qtbot.waitUntil(lambda: any(page.isVisible() for page in real.window.findChildren(StorageComparison)))
    storage = visible_widget(real, StorageComparison)
    qtbot.waitUntil(lambda: bool(storage.answer.brief.figures))
    assert not re.search(r"\d ms|\d\.\d s", storage.answer.brief.figures_text + storage.quick.text())
    assert "a LUN takes 1.5 s" in label_text(storage, "handover basis")


def test_followed_cluster_says_how_a_range_gets_narrower(follow, tmp_path):
    window = follow(Grove(tmp_path).cluster.record()).app.window
    line = UncertaintyNote(window.context, window)
    measurable = (Guess.STORAGE_SPEED, Guess.EARLIER_COPIES, Guess.MIGRATION_SPEED, Guess.ODX)
    without_question = (Guess.FILE_SIZE, Guess.OWN_RECORD, Guess.TIMED_JOBS, Guess.TIMED_IMPORTS)
    for guess in Guess:
        line.show_range(TimeRange(60.0, 30.0, 120.0, guess, SanId(0), "SAN", depends_on_odx=guess is Guess.ODX))
        assert line.odx_question.isHidden()
        assert line.link.isHidden()
        assert ("Measured jobs" in line.explanation.text()) is (guess in measurable)
        assert ("in a rehearsal" in line.explanation.text()) is (guess not in without_question)
