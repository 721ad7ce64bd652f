"""The Dynamic Memory dialog keeps its answer while the demands on a followed cluster change."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.gui.features.vms.memory.dialog import DynamicMemoryDialog
from hvgui.gui.model.objects import vm_ref
from hvgui.requests.vms.memory_and_processors import SetLoad
from tests.harness.engine.memory_labs import dynamic_guest, memory_record
from tests.harness.window.user_actions import run_command, select_object, visible_widget

pytestmark = pytest.mark.slow


def test_new_demand_of_a_neighbor_does_not_discard_the_forecast(qtbot, follow):
    neighbor = dynamic_guest(1)
    followed = follow(memory_record([dynamic_guest(0), neighbor]))
    followed.read(10)
    select_object(followed.app, vm_ref(followed.vm("VM00")))
    run_command(followed.app, "vm.memory")
    forecast = visible_widget(followed.app, DynamicMemoryDialog).job.forecast
    qtbot.waitUntil(lambda: forecast.is_current)
    was_current = []
    forecast.changed.connect(lambda: was_current.append(forecast.is_current))
    followed.simulated.apply(SetLoad(neighbor.id, replace(neighbor.load, memory=LoadCurve(level=3))))
    followed.read(5)
    qtbot.waitUntil(lambda: bool(was_current))
    assert all(was_current)
