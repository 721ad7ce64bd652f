"""Each curve of Dynamic Memory is what its name says: it's held against an engine that runs on its own."""

import numpy as np
import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import QLabel

from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB, MIB, NANOSECONDS
from hvgui.engine.dynamic_memory import demand_of
from hvgui.gui.features.vms.memory.dialog import DynamicMemoryDialog
from hvgui.gui.features.vms.memory.outlook import ASSIGNED
from hvgui.gui.model.objects import vm_ref
from tests.harness.engine.memory_labs import dynamic_guest, memory_lab, memory_record
from tests.harness.window.live_dialogs import right_click
from tests.harness.window.user_actions import visible_widget

VM = VmId(0)
NOW_SECONDS = 100
WAVES = LoadCurve(CurveKind.DAILY, level=3, swing=2.5, period_seconds=120, peak_seconds=40)


def build_guests(curve, **first):
    guests = (dynamic_guest(0, **first), dynamic_guest(1))
    return [replace(vm, load=replace(vm.load, memory=curve)) for vm in guests]


def opened(qtbot, furnished, guests, gigabytes):
    app = furnished(memory_record(guests, gigabytes))
    app.bridge.skip_to(NOW_SECONDS * NANOSECONDS)
    qtbot.waitUntil(lambda: app.bridge.time_ns == NOW_SECONDS * NANOSECONDS)
    right_click(qtbot, app, vm_ref(VM), "Dynamic Memory...")
    dialog = visible_widget(app, DynamicMemoryDialog)
    qtbot.waitUntil(lambda: dialog.job.forecast.is_current and dialog.graphs.chart.drawing is not None)
    dialog.redraw()
    return dialog


def simulate(guests, gigabytes, seconds):
    """Return what the engine has in each second, by the names of the curves."""
    lab = memory_lab(*guests, gigabytes=gigabytes)
    rows = []
    for second in range(seconds):
        lab.until(second)
        own, other = (vm.assigned_bytes for vm in lab.world.cluster.vms.values())
        rows.append((own, other, demand_of(lab.world)[VM]))
    own, other, demand = np.array(rows).T
    return {"Assigned": own, "VM00": own, "VM01": other, "Demand": demand, "Balloon": np.maximum.accumulate(own) - own}


def assert_is_true(line, truth):
    times, sizes = line
    assert len(times) > 1
    assert sizes == pytest.approx(truth[times.astype(int)], abs=MIB)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("gigabytes", "maximum_gb"), [(9, 8), (30, 8), (30, 4)], ids=["full node", "room", "low maximum"]
)
def test_curves_are_those_of_the_engine_and_stay_within_their_limits(qtbot, furnished, gigabytes, maximum_gb):
    guests = build_guests(WAVES, maximum_mib=maximum_gb * 1024)
    truth = simulate(guests, gigabytes, NOW_SECONDS + 361)
    graphs = opened(qtbot, furnished, guests, gigabytes).graphs
    for name in ("Assigned", "Demand", "Balloon"):
        assert_is_true(graphs.chart.curve(name).measured, truth[name])
        assert_is_true(graphs.chart.curve(name).forecast, truth[name])
    assigned = graphs.chart.curve("Assigned")
    for _, sizes in (assigned.measured, assigned.forecast):
        assert 512 * MIB <= sizes.min() <= sizes.max() <= maximum_gb * GIB

    if not graphs.views.demand.isChecked():
        graphs.views.demand.click()
    times, sizes = graphs.demand_chart.curve("Demand").measured
    assert times[0] == NOW_SECONDS, "the pattern says nothing about the past"
    assert_is_true((times[:-1], sizes[:-1]), truth["Demand"])


@pytest.mark.slow
def test_shared_peak_is_amber_and_promises_nothing(qtbot, furnished):
    dialog = opened(qtbot, furnished, build_guests(LoadCurve(CurveKind.DAILY, 4, 3)), 12)
    brief = dialog.answer.brief
    assert (brief.rating, brief.headline_and_quiet_line[0]) == (Rating.WARNING, "VM00 may be short around 14:00.")
    assert "what it needs" not in dialog.answer.text


@pytest.mark.slow
def test_node_with_plenty_has_its_bar_and_the_demand_can_be_hidden_again(qtbot, furnished):
    graphs = opened(qtbot, furnished, build_guests(WAVES), 200).graphs
    assert graphs.node_bar.isVisible()
    for is_shown in (True, False):
        graphs.views.demand.click()
        assert graphs.demand_chart.isVisible() is is_shown


@pytest.mark.slow
def test_form_says_when_a_change_applies_and_keeps_its_controls_in_place(qtbot, furnished):
    dialog = opened(qtbot, furnished, build_guests(WAVES), 30)
    note = dialog.findChild(QLabel, "needs the VM off")
    top = dialog.form.trial.y()
    assert dialog.graphs.chart.style_of_chart.title == "Memory of VM00"

    dialog.form.weight.value = 7000
    qtbot.waitUntil(lambda: note.text() == "This change applies at once, without a restart.")
    assert dialog.form.trial.y() == top

    dialog.form.startup.value = 2 * GIB
    qtbot.waitUntil(lambda: note.text().endswith("requires a restart."))


def test_restart_that_fills_the_node_says_so_and_keeps_its_figures(qtbot, furnished):
    """The guest demands 3 GB. With a buffer of 200 %, it wants more than the node has."""
    (guest, _) = build_guests(LoadCurve(level=3), maximum_mib=16 * 1024)
    dialog = opened(qtbot, furnished, [guest], 8)
    dialog.form.startup.value = 2 * GIB
    dialog.form.buffer.value = 200
    qtbot.waitUntil(lambda: dialog.answer.brief.sentence.startswith("VM00 will restart and fill "))
    assert len(dialog.banner.figure_row.figures) == 3
    start_seconds, end_seconds = dialog.job.outlook.restart_span(guest)
    times, demand = dialog.graphs.chart.curve("Demand").forecast
    assert set(demand[(times > start_seconds + 1) & (times < end_seconds - 1)]) == {0}
    assert demand[-1] > 0


def test_bar_of_the_node_looks_as_far_ahead_as_that_of_the_guest(qtbot, furnished):
    """The guest needs minutes to grow, which is longer than the forecast simulates."""
    (guest, _) = build_guests(LoadCurve(level=10), startup_mib=4 * 1024, maximum_mib=64 * 1024)
    dialog = opened(qtbot, furnished, [guest], 64)
    dialog.form.startup.value = 8 * GIB
    graphs = dialog.graphs
    qtbot.waitUntil(lambda: dialog.job.outlook.restart_span(guest) is not None and dialog.job.forecast.is_current)
    dialog.redraw()
    times, assigned = graphs.chart.curve("Assigned").forecast
    assert len(times) > len(dialog.job.outlook.ahead(ASSIGNED, guest.id)[0])
    (block,) = graphs.node_bar.bars[0].claims
    assert block.size_bytes == pytest.approx(assigned[-1], rel=0.01)
