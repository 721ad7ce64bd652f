"""What a job touches depends on the values of its VMs, and not on whether they share their parts with earlier ones."""

from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.afterward import MARGIN_QUESTIONS
from hvgui.cluster.values.ids import SanId
from hvgui.exchange.building.samples import sample
from hvgui.requests.verdicts.touched_margins import TouchedMargins


def _changed(dice: Random, cluster: Cluster, vm: VirtualMachine) -> VirtualMachine:
    moved = replace(vm, owner=dice.choice(list(cluster.nodes)))
    busier = replace(vm, load=replace(vm.load, disk_iops=LoadCurve(level=500.0)))
    larger = replace(vm, disks=tuple(replace(disk, size_bytes=2 * disk.size_bytes) for disk in vm.disks))
    return dice.choice((moved, moved, busier, larger))


@pytest.mark.parametrize("has_new_san", [False, True])
def test_copied_disks_and_loads_touch_the_same(has_new_san: bool) -> None:
    before = Cluster(sample("small-business-2"))
    dice = Random(1)
    for _ in range(20):
        after = before.fork()
        if has_new_san:
            san = replace(next(iter(before.sans.values())), id=SanId(9))
            after.put(san)
            for lun in before.luns.values():
                after.put(replace(lun, san=san.id))
        copied = after.fork()
        for vm in dice.sample(list(before.vms.values()), 2):
            changed = _changed(dice, before, vm)
            after.put(changed)
            copied.put(replace(changed, disks=tuple(map(replace, changed.disks)), load=replace(changed.load)))
        for question in MARGIN_QUESTIONS:
            assert TouchedMargins(before, after).of(question) == TouchedMargins(before, copied).of(question)
