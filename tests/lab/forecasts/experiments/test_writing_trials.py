"""A job on storage at an invented speed goes as it does in a lab that was built with that speed."""

import pytest

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.results.devices import Device, DeviceKind
from hvgui.cluster.results.slow_disks import DiskEffect
from hvgui.cluster.values.ids import SanId
from hvgui.cluster.values.units import GIB
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import World
from hvgui.exchange.building.samples import sample
from hvgui.lab.forecasts.experiments.writing_experiment import (
    WritingConditions,
    WritingRoute,
    has_speed_setting,
    speed_of,
)
from hvgui.lab.forecasts.experiments.writing_trials import forecast_writing, try_speeds
from hvgui.lab.forecasts.judge import judge
from hvgui.lab.forecasts.preview import BytesLeft, PreviewQuestion, SanTraffic, TaskTraffic, preview
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.storage.disks import AddDisks, NewDisk
from tests.harness.engine.tight_lab import tight_record

pytestmark = pytest.mark.slow

SAN = Device(DeviceKind.SAN)


def _world_and_route(san_speed: str = "400MB/s", device: Device = SAN) -> tuple[World, WritingRoute]:
    world = new_world(tight_record(san_speed=san_speed), 1)
    vm = next(vm for vm in world.cluster.vms.values() if vm.name == "FILE0001")
    disk = NewDisk(name="more", size_bytes=40 * GIB, kind=DiskKind.FIXED, volume=vm.disks[0].volume)
    metrics = (BytesLeft(), TaskTraffic(), SanTraffic(SanId(0)))
    question = PreviewQuestion((AddDisks(vm.id, (disk,)),), metrics, (vm.id,))
    device = device._replace(node=vm.owner) if device.kind is DeviceKind.PATH else device
    return world, WritingRoute(question, device, WritingConditions(speed_of(world.cluster, device)), has_tracks=True)


def test_mean_latency_above_slow_warns_although_the_low_estimate_is_below() -> None:
    world, route = _world_and_route()

    tried = forecast_writing(world, route, route.real, is_sketch=True).preview

    # Eight operations of 1 MiB wait for the 389 MB/s that the guests leave: about 22 ms.
    assert tried.slow_disks.range_seconds[0] < 0.02 < tried.storage_loads[0].latency_seconds.max()
    assert tried.slow_disks.effect is DiskEffect.SLOW
    assert tried.slow_disks.vm_count == tried.storage_loads[0].worst.slowed_vm_bits.bit_count() == 26


@pytest.mark.parametrize("megabytes", [60, 300, 500, 2000])
def test_forecast_and_track_are_those_of_a_lab_with_that_speed(megabytes: int) -> None:
    world, route = _world_and_route()
    built, _ = _world_and_route(f"{megabytes}MB/s")
    conditions = WritingConditions(megabytes * 1e6)

    tried = forecast_writing(world, route, conditions, is_sketch=False)
    real = preview(built, route.question)

    assert tried.preview.duration_seconds == pytest.approx(real.duration_seconds, rel=1e-3)
    assert judge(tried.preview.harm).rating is judge(real.harm).rating
    assert tried.preview.slow_disks.remarks() == real.slow_disks.remarks()
    assert try_speeds(world, route, [conditions]) == (tried.trial,)


def test_san_takes_over_the_limit_from_a_path_that_gets_faster() -> None:
    world, route = _world_and_route(device=Device(DeviceKind.PATH))

    slow, fast = (forecast_writing(world, route, WritingConditions(speed), is_sketch=True) for speed in (1e8, 1e9))

    assert slow.preview.routes.typical.limit.device == route.device
    assert fast.preview.routes.typical.limit.device == SAN


def test_pool_is_tried_although_no_request_sets_its_speed() -> None:
    world = new_world(sample("hyperconverged"), 1)
    vm = next(vm for vm in world.cluster.vms.values() if vm.is_running)
    other = next(volume for volume in world.cluster.volumes if volume != vm.disks[0].volume)
    question = PreviewQuestion((MoveStorage(vm.id, other),), (BytesLeft(),), (vm.id,))
    route = WritingRoute(question, SAN, WritingConditions(speed_of(world.cluster, SAN)), True, can_be_kept=False)

    slow, fast = (forecast_writing(world, route, WritingConditions(speed), is_sketch=True) for speed in (5e8, 1e9))

    assert not has_speed_setting(world.cluster, SAN)
    assert slow.preview.duration_seconds > 1.8 * fast.preview.duration_seconds
