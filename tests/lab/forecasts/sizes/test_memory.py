"""Memory forecasts correctly predict which VMs release or receive memory, and when."""

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import MIB
from hvgui.lab.forecasts.forecast import forecast_of
from hvgui.lab.forecasts.reduced_world import reduced_state
from hvgui.requests.vms.lifecycle import PauseVm
from hvgui.requests.vms.memory_and_processors import SetLoad, SetMemory
from tests.harness.engine.memory_labs import assigned_mib, dynamic_guest, memory_lab


def test_memory_forecast_correctly_predicts_which_vms_gain_and_lose() -> None:
    lab = memory_lab(dynamic_guest(0, 3000, weight=9000), dynamic_guest(1, 3000, weight=1000), gigabytes=5)
    lab.run(60)
    settings = lab.world.cluster.vms[VmId(1)].memory.settings
    request = SetMemory(VmId(1), replace(settings, weight=9500))
    told = forecast_of(reduced_state(lab.world, request), request)
    course = told.memory
    assert course is not None
    lab.ask(request)
    lab.run(60)
    for column, vm in enumerate(course.vms):
        assert course.assigned_bytes[-1, column] == assigned_mib(lab, vm) * MIB


def test_memory_forecast_includes_demand() -> None:
    lab = memory_lab(dynamic_guest(0, 1000))
    lab.run(30)
    load = lab.world.cluster.vms[VmId(0)].load
    request = SetLoad(VmId(0), replace(load, memory=replace(load.memory, level=2.0)))
    course = forecast_of(reduced_state(lab.world, request), request).memory
    assert course is not None
    assert np.allclose(course.demand_bytes[1:] / MIB, 2048)
    assert course.times_seconds[0] == 31


def test_other_requests_have_no_memory_forecast() -> None:
    lab = memory_lab(dynamic_guest(0, 1000))
    request = PauseVm(VmId(0))
    assert forecast_of(reduced_state(lab.world, request), request).memory is None
