"""A curve is what its name says: its rate stays within its limit, and adds up to the bytes that crossed that device.

The expectations come from the numbers of each lab, and never from the engine's routes.
"""

import re
from typing import NamedTuple

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind, San, StoragePath
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.slow_disks import SLOW_DISKS
from hvgui.cluster.rules.measurements.copy_speeds import drive_bytes_per_second
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import SanId
from hvgui.cluster.values.units import GIB, nanoseconds
from hvgui.gui.jobs.copying.copy_result import result_text
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.graphs.graph import JobGraph
from hvgui.gui.jobs.listing.running import running_jobs
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.widgets.graph_dialog import SIZE
from hvgui.requests.storage.disks import AddDisks, NewDisk
from tests.harness.engine.engine_world import NODE1, NODE2
from tests.harness.engine.storage_labs import LUN2, SAN, VOLUME1, VOLUME2, busy_guest, storage_record
from tests.harness.inventories.places_with_space import inventory_with, lab_from
from tests.harness.window.cut_text import cut_painted_texts, cut_texts
from tests.harness.window.live_dialogs import pause
from tests.harness.window.migrate_dialog import open_migrate_dialog
from tests.harness.window.user_actions import press, run_command, select_object, visible_widget

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("forecasts_in_this_process")]

FILE_BYTES = 4 * GIB
FAST_SAN = SanId(1)
SAN_RATE, FAST_RATE, PATH_RATE = 125e6, 400e6, 60e6
GUEST_RATE = 500 * 8192


def two_sans(*, has_slow_paths=False, is_local=False, original_on=VOLUME1):
    """VM00 is the original. VM01 keeps SAN busy, which has Volume1. FAST has Volume2."""
    original = replace(busy_guest(0, volume=original_on), state=VmState.OFF)
    disk = replace(original.disks[0], file_bytes=FILE_BYTES)
    if is_local:
        disk = replace(disk, volume=None, local_node=NODE1, path="D:\\VMs\\system0.vhd")
    record = storage_record(replace(original, disks=(disk,)), busy_guest(1, iops=500), nodes=2)
    luns = tuple(replace(lun, san=FAST_SAN) if lun.id == LUN2 else lun for lun in record.luns)
    paths = tuple(StoragePath(node, SAN, PATH_RATE) for node in (NODE1, NODE2) if has_slow_paths)
    return replace(record, sans=(*record.sans, San(FAST_SAN, "FAST", FAST_RATE)), luns=luns, paths=paths)


def opened(qtbot, app, command):
    select_object(app, vm_ref(0))
    run_command(app, command)
    dialog = visible_widget(app, JobDialog)
    dialog.resize(SIZE)
    return dialog


def forecast(qtbot, dialog):
    qtbot.waitUntil(lambda: bool(dialog.job.draft.requests) and not dialog.job.draft.is_checking)
    qtbot.waitUntil(lambda: dialog.job.forecast.is_current)
    dialog.redraw()
    return dialog.findChild(JobGraph)


def add_disk(qtbot, app, size_bytes=FILE_BYTES):
    dialog = opened(qtbot, app, "vm.add-disk")
    dialog.form["disk kind"].value = DiskKind.FIXED
    dialog.form["disk size"].value = size_bytes
    return dialog


def copy_to(volume):
    def open_import(qtbot, app):
        dialog = opened(qtbot, app, "file.import-vm")
        dialog.form.place.value = StoragePlace(volume)
        dialog.form.plan_now()
        return dialog

    return open_import


class Case(NamedTuple):
    lab: dict
    open_dialog: object
    limit: str
    """What its text says before the speed."""
    bytes_per_second: float
    storage: str
    """The one whose traffic is shown."""
    layers: list[str]
    """The curves that each carry the whole file."""


SAN_ROOM = SAN_RATE - GUEST_RATE
CASES = {
    "new disk": Case({}, add_disk, "SAN", SAN_ROOM, "SAN", ["New disk"]),
    "new disk behind a slow path": Case(
        {"has_slow_paths": True}, add_disk, "Path of NODE1", PATH_RATE, "SAN", ["New disk"]
    ),
    "new disk on a drive": Case(
        {"is_local": True}, add_disk, "Drive of NODE1", drive_bytes_per_second(None), "Drive", ["New disk"]
    ),
    "copy within a SAN": Case({}, copy_to(VOLUME1), "SAN", SAN_ROOM / 2, "SAN", ["Copy reads", "Copy writes"]),
    "copy from a slow SAN": Case({}, copy_to(VOLUME2), "SAN", SAN_ROOM, "SAN", ["Copy reads"]),
    "copy to a slow SAN": Case({"original_on": VOLUME2}, copy_to(VOLUME1), "SAN", SAN_ROOM, "SAN", ["Copy writes"]),
}


def area(line):
    times, rates = line
    return float(np.trapezoid(rates, times))


def check_progress(graph, case, line_of):
    graph.buttons["progress"].click()
    device, megabytes = re.fullmatch(r"(.+) limit(?:s|ed) it to ([\d.]+)\sMB/s", graph.view.limit_text).groups()
    assert (device, float(megabytes) * 1e6) == (case.limit, pytest.approx(case.bytes_per_second, rel=0.08))
    band = graph.chart.drawing.bands[0]
    assert (graph.view.limit_text in band.label) != graph.limit.isVisible(), "it's said once"
    seconds = band.end_seconds - band.start_seconds
    assert seconds == pytest.approx(FILE_BYTES / case.bytes_per_second, rel=0.08)
    moments = band.start_seconds + seconds * np.array([0, 0.5, 1])
    written = np.interp(moments, *line_of(graph.chart.curve("Written")))
    assert written == pytest.approx([0, FILE_BYTES / 2, FILE_BYTES], rel=0.03)
    if graph.lower_chart.isVisible():
        assert graph.lower_chart.shown_span == graph.chart.shown_span


def check_traffic(graph, case, line_of, *, tolerance):
    graph.buttons["traffic"].click()
    assert graph.chart.accessibleName().startswith(f"Traffic of {case.storage}")
    assert graph.lower_chart.isHidden()
    curves = graph.chart.curves
    assert [curve.name for curve in curves if curve.name != "VMs"] == case.layers
    for name in case.layers:
        assert area(line_of(graph.chart.curve(name))) == pytest.approx(FILE_BYTES, rel=tolerance)
    (limit,) = graph.view.limits
    assert sum(line_of(curve)[1] for curve in curves).max() <= 1.01 * limit.value
    if case.storage == "SAN":
        assert limit.value == SAN_RATE
        assert np.median(line_of(graph.chart.curve("VMs"))[1]) == pytest.approx(GUEST_RATE, rel=0.2)
    times, rates = line_of(graph.chart.curve(case.layers[0]))
    start, end = graph.chart.shown_span
    assert np.ptp(times[rates > 0]) >= (end - start) / 2


def skip_to(qtbot, dialog, seconds):
    dialog.bridge.skip_to(nanoseconds(seconds))
    qtbot.waitUntil(lambda: dialog.bridge.latest.time_ns >= nanoseconds(seconds - 1))
    qtbot.waitUntil(lambda: dialog.bridge.time_ns >= nanoseconds(seconds))
    dialog.redraw()


def send(qtbot, dialog):
    """Start the job with the clock paused, and return how long it should take."""
    seconds = dialog.job.forecast.preview.duration_seconds
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.RUNNING)
    pause(qtbot, dialog)
    return seconds


@pytest.mark.parametrize("name", CASES)
def test_storage_job_shows_its_progress_its_limit_and_its_bytes(qtbot, furnished, name):
    case = CASES[name]
    dialog = case.open_dialog(qtbot, furnished(two_sans(**case.lab)))
    graph = forecast(qtbot, dialog)
    assert [button.text() for button in graph.buttons.values() if button.isVisible()] == ["Progress", "Traffic"]
    assert graph.buttons["progress"].isChecked()
    assert cut_painted_texts(dialog) == []
    check_progress(graph, case, lambda curve: curve.forecast)
    check_traffic(graph, case, lambda curve: curve.forecast, tolerance=0.005)
    assert "0 B/s" not in graph.chart.accessibleDescription()
    assert len(set(graph.chart.curves[-1].forecast[1])) <= 2, "a forecast has no noise"

    skip_to(qtbot, dialog, send(qtbot, dialog) + 5)
    assert dialog.job.phase is JobPhase.DONE
    check_progress(graph, case, lambda curve: curve.measured)
    check_traffic(graph, case, lambda curve: curve.measured, tolerance=0.03)


def test_forecast_goes_on_from_the_written_line_when_another_job_slows_it(qtbot, furnished):
    app = furnished(two_sans())
    dialog = add_disk(qtbot, app)
    graph = forecast(qtbot, dialog)
    send(qtbot, dialog)
    app.bridge.submit(AddDisks(1, (NewDisk(DiskKind.FIXED, "other", 3 * FILE_BYTES, volume=VOLUME1),)))
    skip_to(qtbot, dialog, 30)

    def ends_at_half_the_speed():
        dialog.redraw()
        assert graph.chart.drawing.bands[0].end_seconds == pytest.approx(2 * FILE_BYTES / SAN_ROOM, rel=0.05)

    qtbot.waitUntil(ends_at_half_the_speed)
    curve = graph.chart.curve("Written")
    times, written = curve.forecast
    assert written[0] == curve.measured[1][-1] == pytest.approx(30 * SAN_ROOM / 2, rel=0.1)
    assert times[written == written[-1]][0] == pytest.approx(graph.chart.drawing.bands[0].end_seconds)


def test_canceled_job_keeps_what_it_wrote_and_attaches_nothing(qtbot, furnished):
    dialog = add_disk(qtbot, furnished(two_sans()))
    graph = forecast(qtbot, dialog)
    send(qtbot, dialog)
    skip_to(qtbot, dialog, 10)
    dialog.cancel_job()
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.CANCELED)
    skip_to(qtbot, dialog, 12)
    assert [band.label.partition(":")[0] for band in graph.chart.drawing.bands] == ["Not completed"]
    assert graph.chart.curve("Written").measured[1][-1] == pytest.approx(10 * SAN_ROOM, rel=0.1)


def test_several_copies_get_a_row_each_above_the_graph(qtbot, furnished):
    dialog = copy_to(VOLUME2)(qtbot, furnished(two_sans()))
    dialog.form.count.value = 3
    dialog.form.plan_now()
    forecast(qtbot, dialog)
    graph = dialog.graphs.graph
    names = [copy.vm.name for copy in dialog.job.draft.plan.copies]
    # All three read the original from one SAN.
    copy_seconds = pytest.approx(3 * FILE_BYTES / SAN_ROOM, rel=0.05)

    def copying(*, is_forecast):
        rows = dialog.graphs.rows.table.table().rows
        return {row[0]: row[4] for row in rows if row[2] == "Copy" and row[5] == is_forecast}

    assert [name for name, button in graph.buttons.items() if button.isVisible()][:3] == ["room", "progress", "latency"]
    assert copying(is_forecast=True) == dict.fromkeys(names, copy_seconds)
    assert graph.view.limit_text.startswith("SAN limits them to 12")

    seconds = send(qtbot, dialog)
    skip_to(qtbot, dialog, 40)
    assert copying(is_forecast=False) == dict.fromkeys(names, pytest.approx(40, abs=2))
    skip_to(qtbot, dialog, seconds + 5)
    assert (copying(is_forecast=False), copying(is_forecast=True)) == (dict.fromkeys(names, copy_seconds), {})


def test_graph_of_a_row_names_the_limit_of_that_vm(qtbot, furnished):
    """VM00 and VM01 get their disks on SAN, and VM02 on FAST."""
    record = two_sans()
    app = furnished(replace(record, vms=(*record.vms, busy_guest(2, iops=0, volume=VOLUME2))))
    app.window.services.run_command("vm.add-disk", refs=tuple(map(vm_ref, range(3))))
    dialog = visible_widget(app, JobDialog)
    dialog.page["disk kind"].value = DiskKind.FIXED
    dialog.page["disk size"].value = FILE_BYTES
    for vm, volume in enumerate((VOLUME1, VOLUME1, VOLUME2)):
        dialog.form.steering.pin(vm, StoragePlace(volume))
    qtbot.waitUntil(lambda: dialog.job.draft.choices.size_bytes == FILE_BYTES)
    forecast(qtbot, dialog)

    def limits():
        texts = []
        for vm in dialog.job.vms:
            dialog.table.select(vm)
            dialog.table.selected.emit(vm)
            texts.append(dialog.stage.graph.view.limit_text.partition(" to ")[0])
        return texts

    assert limits() == ["SAN limits them", "SAN limits them", "FAST limits it"]
    send(qtbot, dialog)
    skip_to(qtbot, dialog, 5)
    assert limits() == ["SAN limits them", "SAN limits them", "FAST limits it"]
    skip_to(qtbot, dialog, 30)
    assert limits() == ["SAN limits them", "SAN limits them", "FAST limited it"]


def test_copies_that_outlast_the_forecast_say_so_and_draw_what_it_has(qtbot, furnished, monkeypatch):
    def is_late(trial):
        return trial._fork.now_ns - trial.asked_ns >= nanoseconds(20)

    monkeypatch.setattr("hvgui.lab.forecasts.preview._RecordedTrial._is_late", is_late)
    dialog = copy_to(VOLUME2)(qtbot, furnished(two_sans()))
    dialog.form.count.value = 3
    dialog.form.plan_now()
    forecast(qtbot, dialog)
    rows = list(dialog.graphs.rows.table.rows())
    assert [(row.takes, list(row.stretches)) for row in rows] == [("Not forecast", [])] * 3
    assert rows[0].tip.startswith(f"The forecast period ends before {rows[0].name} is done.")
    view = dialog.graphs.graph.view
    (curve,) = view.curves()
    times, written_bytes = curve.forecast
    assert view.goal == FILE_BYTES
    assert written_bytes[-1] == pytest.approx((times[-1] - times[0]) * SAN_ROOM / 3, rel=0.1)
    assert 0 < written_bytes[-1] < FILE_BYTES


def test_dynamic_disk_shows_the_guest_carry_on_through_its_phases(qtbot, furnished):
    dialog = opened(qtbot, furnished(storage_record(busy_guest(0, iops=500))), "vm.add-disk")
    graph = forecast(qtbot, dialog)
    assert (graph.chart.isVisible(), graph.chart.accessibleName()) == (True, "What VM00 reads and writes")
    assert "Attach" in [band.label for band in graph.chart.drawing.bands]
    assert "0 B/s" not in graph.chart.accessibleDescription()
    assert sum(curve.forecast[1] for curve in graph.chart.curves) == pytest.approx(GUEST_RATE, rel=0.2)


def test_dynamic_disk_of_a_vm_that_is_off_shows_its_phases(qtbot, furnished):
    dialog = opened(qtbot, furnished(two_sans()), "vm.add-disk")
    graph = forecast(qtbot, dialog)
    assert (graph.chart.isVisible(), graph.rows.isVisible()) == (False, True)
    assert graph.rows.summary() == "Create At once, Attach At once"


@pytest.mark.parametrize("job", ["add disk", "import"])
def test_slow_vms_get_a_cure_whose_forecast_is_better(qtbot, furnished, job):
    record = two_sans(original_on=VOLUME1 if job == "add disk" else VOLUME2)
    large_disk = replace(record.vms[0].disks[0], file_bytes=12 * GIB)
    slow_san = replace(record.sans[0], bytes_per_second=80e6)
    vms = (replace(record.vms[0], disks=(large_disk,)), record.vms[1])
    app = furnished(replace(record, vms=vms, sans=(slow_san, record.sans[1])))
    dialog = add_disk(qtbot, app, 12 * GIB) if job == "add disk" else copy_to(VOLUME1)(qtbot, app)
    forecast(qtbot, dialog)
    assert (dialog.brief().rating, dialog.brief().code) == (Rating.WARNING, SLOW_DISKS)
    qtbot.waitUntil(lambda: dialog.banner.remedy_button is not None and dialog.banner.remedy_button.isVisible())
    assert dialog.banner.remedy_button.text() == (
        "Use a dynamically expanding disk" if job == "add disk" else "Use Volume2"
    )
    requests = dialog.job.draft.requests
    dialog.banner.remedy_button.click()
    qtbot.waitUntil(lambda: dialog.job.draft.requests not in (requests, ()))
    forecast(qtbot, dialog)
    assert dialog.brief().rating is Rating.GOOD


def test_migration_draws_its_own_traffic_beside_a_guest_that_sends_more(qtbot, furnished):
    vm = busy_guest(0)
    talker = busy_guest(1)
    talker = replace(talker, load=replace(talker.load, network_bytes_per_second=LoadCurve(level=90e6)))
    app = furnished(storage_record(vm, talker, nodes=2))
    link_rate = max(link.bytes_per_second for link in app.bridge.cluster.links.values())
    dialog = open_migrate_dialog(app.window, app.bridge, (vm.id,), TaskKind.LIVE_MIGRATION, NODE2)
    qtbot.waitUntil(lambda: dialog.job.forecast.is_current)
    dialog.graphs.buttons[dialog.graphs.network].click()
    dialog.redraw()
    qtbot.waitUntil(lambda: dialog.brief().outcome == "VM00 moves to NODE2. The network limits the speed.")
    foreseen = dialog.graphs.network.curve("Migration").forecast
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.RUNNING)
    dialog.job.skip_ahead()
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE)
    dialog.redraw()
    (task,) = dialog.job.parts.tasks
    for times, rates in (foreseen, dialog.graphs.network.curve("Migration").measured):
        assert rates.max() <= link_rate
        assert area((times, rates)) == pytest.approx(task.result.sent_bytes, rel=0.01)


@pytest.mark.parametrize("name", ["copy within a SAN", "copy from a slow SAN", "new disk behind a slow path"])
def test_narrow_dialog_keeps_its_buttons_and_its_limit(qtbot, furnished, name):
    dialog = CASES[name].open_dialog(qtbot, furnished(two_sans(**CASES[name].lab)))
    graph = forecast(qtbot, dialog)

    dialog.resize(790, SIZE.height())
    qtbot.waitUntil(lambda: graph.width() < 450)
    dialog.redraw()

    assert cut_texts(graph) == []
    buttons = [button for button in graph.buttons.values() if button.isVisible()]
    assert buttons
    assert all(button.width() >= button.sizeHint().width() for button in buttons)
    assert graph.limit.isVisible() or graph.view.limit_text in graph.chart.drawing.bands[0].label


def test_copied_text_has_the_new_ids_and_no_passed_checks(qtbot, furnished):
    dialog = copy_to(VOLUME2)(qtbot, furnished(two_sans()))
    forecast(qtbot, dialog)
    assert any("Passed" in detail.lines for detail in dialog.answer.brief.details)
    text = result_text(dialog.result_caption(), dialog.answer)
    (copy,) = dialog.job.draft.plan.copies
    assert f"New IDs of {copy.vm.name}: Unique ID {copy.vm.guid.lower()}" in text
    assert "Passed" not in text
    assert dialog.brief().outcome.startswith(("VM01 ", "Other VMs")), "the quiet line says who notices"


def test_parallel_copies_are_named_beside_tasks(qtbot, furnished):
    app = furnished(two_sans())
    dialog = copy_to(VOLUME2)(qtbot, app)
    dialog.form.count.value = 2
    dialog.form.plan_now()
    forecast(qtbot, dialog)
    names = [copy.vm.name for copy in dialog.job.draft.plan.copies]
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: len(dialog.job.running_tasks()) == 2)
    (chip,) = running_jobs(app.window.panes.cluster_view)
    assert chip.title.endswith(", ".join(names))


def test_forecast_of_a_dynamic_disk_clears_no_vms_for_a_fixed_one(qtbot, furnished):
    dialog = opened(qtbot, furnished(two_sans()), "vm.add-disk")
    graph = forecast(qtbot, dialog)
    dialog.form["disk kind"].value = DiskKind.FIXED
    dialog.redraw()
    assert not dialog.job.forecast.is_current
    assert graph.view.note == ""


def test_assumed_speed_names_no_limit_and_marks_the_time_of_the_result(qtbot, furnished, tmp_path):
    app = furnished(lab_from(inventory_with("drive", 800 * GIB), tmp_path).world.cluster.record())
    dialog = add_disk(qtbot, app)
    graph = forecast(qtbot, dialog)
    assert (graph.view.limit_text, graph.lower_chart.isVisible()) == ("", False)
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.RUNNING)
    app.bridge.skip_to(nanoseconds(200))
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE)
    assert dialog.brief().figures[0].label == "in all (assumed)"
