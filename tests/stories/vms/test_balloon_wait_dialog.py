"""The Dynamic Memory dialog draws the balloon's wait and skips it, and its figures reach beyond its graph."""

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import CurveKind, Load, LoadCurve
from hvgui.cluster.results.brief import PENDING
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, MIB, NANOSECONDS
from hvgui.gui.features.vms.memory.dialog import DynamicMemoryDialog
from hvgui.gui.jobs.copying.copy_result import CopyResultButton
from hvgui.gui.model.objects import vm_ref
from hvgui.requests.migration.live_migration import LiveMigrate
from tests.harness.engine.engine_world import guest
from tests.harness.engine.memory_labs import dynamic_guest, memory_record
from tests.harness.window.live_dialogs import right_click
from tests.harness.window.user_actions import visible_widget

pytestmark = pytest.mark.slow
LARGE = replace(dynamic_guest(0, 20 * 1024, maximum_mib=60 * 1024), assigned_bytes=24 * GIB)


def opened(qtbot, furnished, vm=LARGE):
    app = furnished(memory_record([vm, guest(1, 1, 16)], gigabytes=100))
    app.bridge.skip_to(5 * NANOSECONDS)
    right_click(qtbot, app, vm_ref(vm.id), "Dynamic Memory...")
    dialog = visible_widget(app, DynamicMemoryDialog)
    qtbot.waitUntil(lambda: app.bridge.time_ns >= 5 * NANOSECONDS and dialog.job.forecast.is_current)
    app.bridge.session.set_speed(5)
    return dialog


def note_skips(dialog, monkeypatch) -> list[int]:
    skips, skip_to = [], dialog.bridge.skip_to
    monkeypatch.setattr(dialog.bridge, "skip_to", lambda time_ns: (skips.append(time_ns), skip_to(time_ns)))
    return skips


def test_fall_of_the_slider_draws_what_the_engine_does_after_the_skip(qtbot, furnished, monkeypatch):
    dialog = opened(qtbot, furnished)
    outlook, note, slider = dialog.job.outlook, dialog.graphs.wait_note, dialog.form.trial.slider
    skips = note_skips(dialog, monkeypatch)
    assert note.isHidden()
    slider.setSliderDown(True)
    slider.setValue(slider.value() // 4)
    qtbot.waitUntil(note.isVisible)
    assert not note.skip.isEnabled()
    slider.setSliderDown(False)
    qtbot.waitUntil(lambda: outlook.shown_vm.surplus_bytes == 18 * GIB and dialog.job.forecast.is_current)
    dialog.redraw()
    assert "take back 18\N{NO-BREAK SPACE}GB" in dialog.answer.brief.summary
    drawn = dialog.graphs.chart.curve("Assigned").forecast
    assert drawn[1][-1] == 6 * GIB
    assert not skips
    note.skip.click()
    assert len(skips) == 1
    qtbot.waitUntil(lambda: outlook.shown_vm.assigned_bytes < 23 * GIB and note.isHidden())
    assert np.interp(outlook.now_seconds, *drawn) == pytest.approx(outlook.shown_vm.assigned_bytes, abs=128 * MIB)


@pytest.mark.parametrize("is_busy", [False, True])
def test_inflate_balloon_skips_the_wait_unless_another_job_runs(qtbot, furnished, monkeypatch, is_busy):
    dialog = opened(qtbot, furnished)
    skips = note_skips(dialog, monkeypatch)
    if is_busy:
        dialog.bridge.submit(LiveMigrate(VmId(1), NodeId(0)))
    dialog.form.trial.squeeze.click()
    qtbot.waitUntil(lambda: "skipped" in dialog.form.trial.note.text().lower())
    assert len(skips) == (0 if is_busy else 1)
    assert ("Another job" in dialog.form.trial.note.text()) is is_busy
    if not is_busy:
        qtbot.waitUntil(lambda: dialog.job.outlook.shown_vm.assigned_bytes < 23 * GIB)
        dialog.redraw()
        times, demand = dialog.graphs.chart.curve("Demand").measured
        start_seconds, _ = dialog.graphs.chart.shown_span
        assert demand[times >= start_seconds].max() == pytest.approx(20 * GIB), "the fall is still in view"


def test_lower_maximum_lowers_the_axis_and_cannot_be_copied_before_its_forecast(qtbot, furnished):
    dialog = opened(qtbot, furnished)
    dialog.redraw()
    chart = dialog.graphs.chart
    qtbot.waitUntil(lambda: chart.pixel_of(60 * GIB) > 0)
    dialog.form.maximum.value = 32 * GIB
    qtbot.waitUntil(lambda: bool(dialog.job.draft.requests))
    dialog.redraw()
    assert chart.pixel_of(40 * GIB) < 0
    dialog.form.maximum.value = 16 * GIB
    dialog.redraw()
    button = dialog.findChild(CopyResultButton)
    assert (dialog.answer.brief.code, button.isEnabled()) == (PENDING, False)
    qtbot.waitUntil(button.isEnabled)
    assert dialog.answer.brief.rating.is_trouble


@pytest.mark.parametrize(("buffer_percent", "figure"), [(5, "21 GB then assigned"), (150, "50 GB then assigned")])
def test_figure_of_a_draft_is_its_target(qtbot, furnished, buffer_percent, figure):
    dialog = opened(qtbot, furnished)
    dialog.form.buffer.value = buffer_percent
    qtbot.waitUntil(lambda: dialog.answer.brief.figures_text.startswith(figure))


def test_day_in_fast_motion_is_called_so_and_its_peak_is_that_of_the_pattern(qtbot, furnished):
    day = LoadCurve(CurveKind.DAILY, level=3.0, swing=2.0, period_seconds=600.0, peak_seconds=200.0)
    dialog = opened(qtbot, furnished, replace(dynamic_guest(0), load=Load(memory=day), assigned_bytes=2400 * MIB))
    dialog.redraw()
    assert "needs up to 5\N{NO-BREAK SPACE}GB" in dialog.answer.brief.summary
    assert "fast motion" in str(dialog.answer.brief.details)
