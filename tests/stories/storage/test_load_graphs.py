"""What the jobs on storage show: a disk that arrives, the VMs that wait, and the traffic."""

import numpy as np
import pytest
from msgspec.structs import replace
from PySide6.QtGui import QColor

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.results.metrics import disk_latency_seconds
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB, format_bytes, in_seconds, nanoseconds
from hvgui.exchange.building.samples import sample
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.style.theme import colors
from hvgui.gui.widgets.graph_dialog import SIZE
from hvgui.gui.widgets.step_list import ListedStep, StepList, StepState
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.request_cases.disk_cases import Grove
from tests.harness.window.cut_text import cut_painted_texts
from tests.harness.window.live_dialogs import chart_of, pause
from tests.harness.window.screens import LAPTOP, assert_on_screen, use_screen
from tests.harness.window.user_actions import cluster_of, press, run_command, select_object, visible_widget

pytestmark = pytest.mark.usefixtures("forecasts_in_this_process")


def vm_named(app, name="APP02"):
    return next(vm for vm in cluster_of(app).vms.values() if vm.name == name)


def skip_to(qtbot, app, seconds):
    app.bridge.skip_to(nanoseconds(seconds))
    qtbot.waitUntil(lambda: app.bridge.time_ns >= nanoseconds(seconds))
    qtbot.waitUntil(lambda: app.bridge.latest.time_ns >= nanoseconds(seconds - 1))


def opened(qtbot, app, command, name="APP02"):
    select_object(app, vm_ref(vm_named(app, name).id))
    run_command(app, command)
    dialog = visible_widget(app, JobDialog)
    dialog.resize(SIZE)
    await_forecast(qtbot, dialog)
    return dialog


def await_forecast(qtbot, dialog):
    qtbot.waitUntil(lambda: bool(dialog.job.draft.requests) and dialog.job.forecast.is_current)
    dialog.redraw()


def send(qtbot, dialog):
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.RUNNING)
    pause(qtbot, dialog)


def seen_by_guest(dialog):
    dialog.redraw()
    return [row.parts[0].lines[0] for row in dialog.form.guest.bars.rows]


def slowed_vms(app, before):
    """Return the running VMs whose latency has doubled since a sample."""
    slowed = set()
    for vm in cluster_of(app).vms.values():
        usual_seconds = disk_latency_seconds(before, vm.id)
        if vm.is_running and usual_seconds and disk_latency_seconds(app.bridge.latest, vm.id) > 2 * usual_seconds:
            slowed.add(vm.id)
    return slowed


@pytest.mark.slow
def test_disk_arrives_in_the_guest_while_all_vms_of_the_san_wait(qtbot, furnished):
    app = furnished(sample("todays-business"))
    skip_to(qtbot, app, 12)
    before = app.bridge.latest
    dialog = opened(qtbot, app, "vm.add-disk")
    graph = dialog.graphs.graph
    assert (graph.chart.accessibleName(), graph.lower_chart.isVisible()) == ("What APP02 reads and writes", False)
    dialog.form["disk kind"].value = DiskKind.FIXED
    await_forecast(qtbot, dialog)
    assert (graph.chart.accessibleName(), graph.lower_chart.isVisible()) == ("Written to Volume4", True)
    assert graph.lower_chart.curves[0].measured[1][-1] > 0, "it's live before the job"
    promise = dialog.answer.brief.outcome
    end_seconds = 12 + dialog.job.forecast.preview.duration_seconds

    send(qtbot, dialog)
    skip_to(qtbot, app, 25)
    assert seen_by_guest(dialog) == ["C: 24 of 60 GB", "E: 60 of 100 GB", "F: appears here"]
    assert 0.2 < dialog.graphs.slots.cards[-1].done_share < 0.8
    count = len(slowed_vms(app, before) - {dialog.job.vm.id})
    assert count > len(dialog.job.place.vms_in(cluster_of(app)))
    assert chart_of(dialog, "traffic").curve("New disk").measured[1][-1] > 1e9
    chart_of(dialog, "progress")
    assert graph.lower_chart.accessibleName() == f"Disk latency of {count} other VMs"
    wait, band = graph.lower_chart.curves
    assert (band.is_band, " to " in band.figure, "." in wait.figure) == (True, True, False)
    assert max(edge.max() for _, edge in wait.edges) < 0.020
    assert promise == "Other VMs shouldn't notice."
    assert promise in [remark.text for remark in dialog.answer.brief.remarks]
    usual_seconds, busy_seconds = wait.measured[1][[0, -1]]
    added_seconds = [edge.max() - usual_seconds for _, edge in wait.edges]
    assert added_seconds == pytest.approx((busy_seconds - usual_seconds) * np.array([0.25, 4]), rel=0.05)
    assert cut_painted_texts(dialog) == []

    skip_to(qtbot, app, end_seconds - 3)
    assert seen_by_guest(dialog)[-1] == "Formatting 100 GB"
    assert "wait" not in dialog.answer.brief.outcome
    skip_to(qtbot, app, end_seconds + 5)
    assert seen_by_guest(dialog)[-1] == "F: 64 MB of 100 GB"
    assert dialog.form.guest.state.text().endswith("No restart.")


@pytest.mark.slow
def test_copy_is_stacked_on_guests_and_other_jobs_up_to_the_limit(qtbot, furnished):
    app = furnished(sample("todays-business"))
    other = vm_named(app, "APP01")
    app.bridge.submit(AddDisks(other.id, (NewDisk(DiskKind.FIXED, "big", 200 * GIB, volume=other.disks[0].volume),)))
    skip_to(qtbot, app, 3)
    dialog = opened(qtbot, app, "file.import-vm")
    send(qtbot, dialog)
    skip_to(qtbot, app, 10)
    guests, other_jobs, reads, writes = (curve.measured[1][-1] for curve in chart_of(dialog, "traffic").curves)
    assert guests == pytest.approx(app.bridge.latest.lun_bytes_per_second.sum(), rel=0.05)
    assert reads == writes == pytest.approx(other_jobs), "both jobs write equally fast"
    (limit,) = dialog.graphs.graph.view.limits
    assert guests + other_jobs + reads + writes == pytest.approx(limit.value, rel=0.005)
    assert dialog.answer.brief.figures[0].label == "until copied"
    assert not dialog.graphs.graph.lower_chart.isVisible()


@pytest.mark.slow
def test_nobody_waits_in_a_lab_with_one_vm(qtbot, furnished):
    record = sample("todays-business")
    dialog = opened(qtbot, furnished(replace(record, vms=record.vms[:1])), "vm.move-storage", record.vms[0].name)
    assert dialog.graph.lower_chart.isHidden()
    assert dialog.graph.note.text().startswith("No other VM is reading or writing on ")
    assert "wait an" not in str(dialog.answer.brief)


@pytest.mark.slow
def test_letters_and_waiting_of_an_imported_cluster_are_left_out(qtbot, furnished, tmp_path):
    dialog = opened(qtbot, furnished(Grove(tmp_path).cluster.record()), "vm.add-disk", "ERP")
    dialog.form["disk kind"].value = DiskKind.FIXED
    await_forecast(qtbot, dialog)
    assert "wait an" not in str(dialog.answer.brief)
    send(qtbot, dialog)
    assert seen_by_guest(dialog)[-1] == "Appears here"
    assert ":" not in "".join(seen_by_guest(dialog))
    assert not dialog.graphs.graph.lower_chart.isVisible()


@pytest.mark.slow
def test_both_graphs_of_a_move_end_with_it_although_the_clock_skips(qtbot, furnished):
    app = furnished(sample("todays-business"))
    dialog = opened(qtbot, app, "vm.move-storage")
    written_bytes = sum(disk.file_bytes for disk in vm_named(app).disks)
    times, rates = chart_of(dialog, "traffic").curves[-1].forecast
    assert np.diff(times) @ rates[1:] == pytest.approx(written_bytes, rel=0.1)
    send(qtbot, dialog)
    skip_to(qtbot, app, 100)
    dialog.redraw()
    times, rates = dialog.graph.chart.curves[-1].measured
    assert np.diff(times) @ rates[1:] == pytest.approx(written_bytes, rel=0.02)
    times, written = chart_of(dialog, "progress").curves[0].measured
    assert times[written == written[-1]][0] == in_seconds(dialog.job.times.ended_ns)
    times, latencies = dialog.graph.lower_chart.curves[0].measured
    assert times[latencies > 2 * latencies[-1]][-1] == in_seconds(dialog.job.times.ended_ns)


@pytest.mark.slow
def test_remarks_of_a_move_leave_room_for_both_lanes_on_a_laptop(qtbot, furnished, monkeypatch):
    use_screen(monkeypatch, LAPTOP)
    record = sample("todays-business")
    vm = next(vm for vm in record.vms if vm.name == "APP02")
    other = next(volume.id for volume in record.volumes if volume.id != vm.disks[0].volume)
    app = furnished(record)
    app.bridge.submit(AddDisks(vm.id, (NewDisk(DiskKind.DYNAMIC, "apart", GIB, volume=other),)))
    skip_to(qtbot, app, 120)
    select_object(app, vm_ref(vm.id))
    run_command(app, "vm.move-storage")
    dialog = visible_widget(app, JobDialog)
    await_forecast(qtbot, dialog)
    assert_on_screen(dialog, LAPTOP)
    assert dialog.answer.brief.remarks
    lane = dialog.graph.lower_chart
    assert lane.visibleRegion().boundingRect() == lane.rect()


@pytest.mark.slow
def test_revert_shows_which_files_are_discarded(qtbot, furnished):
    app = furnished(sample("todays-business"))
    vm = vm_named(app)
    app.bridge.submit(TakeSnapshot(vm.id, "before"))
    skip_to(qtbot, app, 130)
    changes = [f"{format_bytes(disk.file_bytes)}, discarded" for disk in vm_named(app).disks]
    app.bridge.submit(AddDisks(vm.id, (NewDisk(DiskKind.DYNAMIC, "later", GIB, volume=vm.disks[0].volume),)))
    qtbot.waitUntil(lambda: len(vm_named(app).disks) == 3)
    dialog = opened(qtbot, app, "vm.revert")
    kept, current = dialog.picture.chain.steps
    assert [file and file.title for file in kept.files] == [*(disk.name for disk in vm.disks), None]
    assert [file.note for file in current.files if file.tone is Rating.BAD] == changes
    assert current.files[-1].note.endswith("detached")
    assert cut_painted_texts(dialog) == []


@pytest.mark.slow
def test_words_of_a_new_checkpoint_are_whole(qtbot, furnished, each_font):
    dialog = opened(qtbot, furnished(sample("article-lab")), "vm.snapshot", "FS01")
    dialog.picture.setFixedWidth(480)
    assert cut_painted_texts(dialog.picture) == []
    dialog.picture.setFixedWidth(200)
    assert "Later changes" in cut_painted_texts(dialog.picture)


def test_bar_of_a_step_grows_with_its_progress(qtbot):
    steps = StepList()
    qtbot.addWidget(steps)
    steps.resize(300, 56)

    def bar_pixels(done_share):
        steps.show_steps((ListedStep("Copy", "", state=StepState.CURRENT, done_share=done_share),))
        image = steps.grab().toImage()
        accent = QColor(colors().accent)
        return max(sum(image.pixelColor(x, y) == accent for x in range(300)) for y in range(36, 56))

    assert bar_pixels(0.75) == pytest.approx(3 * bar_pixels(0.25), abs=8)
    assert bar_pixels(0.25) > 50
