"""A disk that was just added and formatted holds nothing that its guest would read."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import NEW_DISK, DiskKind, VirtualDisk, with_one_volume
from hvgui.cluster.results.metrics import disks_in_use
from hvgui.cluster.values.ids import VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.engine import run
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import new_world
from hvgui.engine.state.record_updates import replay_as
from hvgui.engine.state.world import Recorder
from hvgui.exchange.building.samples import sample
from hvgui.requests.checks.disk_plan import NewDisk
from hvgui.requests.storage.disks import AddDisks

EMPTY = VirtualDisk("empty", GIB, contents=with_one_volume(GIB, "E"))
RAW = VirtualDisk("raw", GIB, contents=NEW_DISK)
UNKNOWN = VirtualDisk("imported", GIB)
ASSUMED = VirtualDisk("assumed", GIB, contents=replace(with_one_volume(GIB, "D"), is_assumed=True))


@pytest.mark.parametrize(
    ("disks", "used"),
    [
        ((UNKNOWN, EMPTY, RAW), [UNKNOWN]),
        ((UNKNOWN, ASSUMED), [UNKNOWN, ASSUMED]),
        ((RAW, EMPTY), [RAW]),
        ((EMPTY,), [EMPTY]),
    ],
)
def test_guest_uses_the_disks_with_its_data(disks: tuple[VirtualDisk, ...], used: list[VirtualDisk]) -> None:
    assert disks_in_use(disks) == used


def test_added_disk_only_takes_traffic_in_the_replay_of_an_earlier_engine() -> None:
    world = new_world(sample("small-business"), 1)
    vm = next(vm for vm in world.cluster.vms.values() if vm.is_running and len(vm.disks) == 1)
    other = next(volume for volume in world.cluster.volumes if volume != vm.disks[0].volume)
    request = AddDisks(vm.id, (NewDisk(DiskKind.DYNAMIC, "new", GIB, volume=VolumeId(other)),), format=True)
    assert run.apply(world, request, Recorder()).accepted
    while not run.is_quiet(world):
        run.step(world, Recorder())

    def used_luns() -> int:
        return len(metrics_sample(world).disks.latencies_of(vm.id))

    assert used_luns() == 1
    replay_as(world, 12)
    assert used_luns() == 2
