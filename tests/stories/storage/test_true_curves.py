"""A curve is what its name says: its rate stays within its limit, and adds up to the bytes that crossed that device.

The expectations come from the numbers of each lab, and never from the engine's routes.
"""

from __future__ import annotations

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
from tests.harness.engine.engine_world import NODE1, NODE2
from tests.harness.engine.storage_labs import LUN2, SAN, VOLUME1, VOLUME2, busy_guest, storage_record
from tests.harness.inventories.places_with_space import inventory_with, lab_from
from tests.harness.window.cut_text import cut_painted_texts, cut_texts
from tests.harness.window.live_dialogs import pause
from tests.harness.window.migrate_dialog import open_migrate_dialog
from tests.harness.window.user_actions import press, run_command, select_object, visible_widget

pytestmark = pytest.mark.usefixtures("forecasts_in_this_process")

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
    dialog.pictures.show_live_graph()  # Add disk opens on the space.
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
    cards: list[str]
    limit: str
    layers: dict[str, list[str]]
    """By storage: the curves that each carry the whole file."""
    shown: str


CASES = {
    "new disk": Case({}, add_disk, ["Path of", "SAN (Volume1)"], "SAN", {"SAN": ["New disk"]}, "SAN"),
    "new disk behind a slow path": Case(
        {"has_slow_paths": True}, add_disk, ["Path of", "SAN (Volume1)"], "Path of", {"SAN": ["New disk"]}, "SAN"
    ),
    "new disk on a drive": Case({"is_local": True}, add_disk, ["Drive of"], "Drive", {"Drive": ["New disk"]}, "Drive"),
    "copy within a SAN": Case(
        {},
        copy_to(VOLUME1),
        ["Path of", "SAN (original and copy)"],
        "SAN",
        {"SAN": ["Copy reads", "Copy writes"]},
        "SAN",
    ),
    "copy from a slow SAN": Case(
        {},
        copy_to(VOLUME2),
        ["SAN (original)", "Path of", "FAST (copy)"],
        "SAN",
        {"SAN": ["Copy reads"], "FAST": ["Copy writes"]},
        "SAN",
    ),
    "copy to a slow SAN": Case(
        {"original_on": VOLUME2},
        copy_to(VOLUME1),
        ["FAST (original)", "Path of", "SAN (copy)"],
        "SAN",
        {"FAST": ["Copy reads"], "SAN": ["Copy writes"]},
        "SAN",
    ),
}


def area(line):
    times, rates = line
    return float(np.trapezoid(rates, times))


def check_graphs(graph, case, line_of, *, tolerance):
    for storage, names in case.layers.items():
        (card,) = (card for card in graph.route.cards if card.isVisible() and card.card.title.startswith(storage))
        card.click()
        assert card.isChecked()
        assert graph.chart.accessibleName().startswith(f"Traffic of {storage}")
        curves = graph.chart.curves
        assert [curve.name for curve in curves if curve.name != "VMs"] == names
        for name in names:
            assert area(line_of(graph.chart.curve(name))) == pytest.approx(FILE_BYTES, rel=tolerance)
        (limit,) = graph.view.limits
        assert sum(line_of(curve)[1] for curve in curves).max() <= 1.01 * limit.value
        if storage == "SAN":
            assert limit.value == SAN_RATE
            assert np.median(line_of(graph.chart.curve("VMs"))[1]) == pytest.approx(GUEST_RATE, rel=0.2)
        times, rates = line_of(graph.chart.curve(names[0]))
        start, end = graph.chart.shown_span
        assert np.ptp(times[rates > 0]) >= (end - start) / 2


@pytest.mark.quick_cases("copy from a slow SAN")
@pytest.mark.parametrize("name", CASES)
def test_storage_job_shows_its_route_its_limit_and_its_bytes(qtbot, furnished, name):
    case = CASES[name]
    app = furnished(two_sans(**case.lab))
    dialog = case.open_dialog(qtbot, app)
    graph = forecast(qtbot, dialog)
    cards = graph.route.shown
    assert [card.title[: len(title)] for card, title in zip(cards, case.cards, strict=True)] == case.cards
    assert [card.title[: len(case.limit)] for card in cards if card.text == "Limits the speed"] == [case.limit]
    if not case.lab.get("has_slow_paths"):
        assert {card.text for card in cards if card.title.startswith("Path")} <= {"As fast as the storage"}
    assert graph.chart.accessibleName().startswith(f"Traffic of {case.shown}")
    assert "0 B/s" not in graph.chart.accessibleDescription()
    assert cut_painted_texts(dialog) == []
    check_graphs(graph, case, lambda curve: curve.forecast, tolerance=0.005)
    assert len(set(graph.chart.curves[-1].forecast[1])) <= 2, "a forecast has no noise"

    seconds = dialog.job.forecast.preview.duration_seconds
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.RUNNING)
    pause(qtbot, dialog)
    app.bridge.skip_to(nanoseconds(seconds + 5))
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE)
    qtbot.waitUntil(lambda: app.bridge.latest.time_ns >= nanoseconds(seconds + 3))
    dialog.redraw()
    assert [card.title for card in graph.route.shown] == [card.title for card in cards]
    check_graphs(graph, case, lambda curve: curve.measured, tolerance=0.03)


@pytest.mark.thorough
def test_dynamic_disk_has_no_cards_and_no_figure_before_it_exists(qtbot, furnished):
    dialog = opened(qtbot, furnished(storage_record(busy_guest(0, iops=500))), "vm.add-disk")
    graph = forecast(qtbot, dialog)
    assert (graph.route.isVisible(), graph.chart.accessibleName()) == (False, "What VM00 reads and writes")
    assert "0 B/s" not in graph.chart.accessibleDescription()
    assert sum(curve.forecast[1] for curve in graph.chart.curves) == pytest.approx(GUEST_RATE, rel=0.2)


@pytest.mark.quick_cases("add disk")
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


@pytest.mark.thorough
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


@pytest.mark.thorough
def test_buttons_keep_their_places_when_space_warns(qtbot, furnished):
    dialog = add_disk(qtbot, furnished(two_sans()), 4 * GIB)
    graph = forecast(qtbot, dialog)
    qtbot.waitUntil(lambda: graph.buttons["wait"].x() < graph.buttons["volume_free_bytes"].x())
    dialog.form["disk size"].value = 960 * GIB
    forecast(qtbot, dialog)
    qtbot.waitUntil(lambda: graph.view.name == "volume_free_bytes")
    assert graph.buttons["wait"].x() < graph.buttons["volume_free_bytes"].x()
    assert [card.isChecked() for card in graph.route.cards] == [False] * 3


@pytest.mark.thorough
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
    shown = [widget.card for widget in graph.route.cards if widget.isVisible()]
    assert [card.text for card in shown].count("Limits the speed") == 1
    assert "As fast as the storage" not in [card.text for card in shown]


@pytest.mark.thorough
def test_copied_text_has_the_new_ids_and_no_passed_checks(qtbot, furnished):
    dialog = copy_to(VOLUME2)(qtbot, furnished(two_sans()))
    forecast(qtbot, dialog)
    assert any("Passed" in detail.lines for detail in dialog.answer.brief.details)
    text = result_text(dialog.result_caption(), dialog.answer)
    (copy,) = dialog.job.draft.plan.copies
    assert f"New IDs of {copy.vm.name}: Unique ID {copy.vm.guid.lower()}" in text
    assert "Passed" not in text
    assert dialog.brief().outcome.startswith(("VM01 ", "Other VMs")), "the quiet line says who notices"


@pytest.mark.thorough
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


@pytest.mark.thorough
def test_forecast_of_a_dynamic_disk_clears_no_vms_for_a_fixed_one(qtbot, furnished):
    dialog = opened(qtbot, furnished(two_sans()), "vm.add-disk")
    graph = forecast(qtbot, dialog)
    dialog.form["disk kind"].value = DiskKind.FIXED
    dialog.redraw()
    assert not dialog.job.forecast.is_current
    assert graph.view.note == ""


@pytest.mark.thorough
def test_assumed_speed_gets_no_percentage_and_marks_the_time_of_the_result(qtbot, furnished, tmp_path):
    app = furnished(lab_from(inventory_with("drive", 800 * GIB), tmp_path).world.cluster.record())
    dialog = add_disk(qtbot, app)
    graph = forecast(qtbot, dialog)
    assert [(card.text, card.busy_share, card.is_limit) for card in graph.route.shown] == [
        ("Speed assumed", None, False)
    ]
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.RUNNING)
    app.bridge.skip_to(nanoseconds(200))
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE)
    assert dialog.brief().figures[0].label == "in all (assumed)"
