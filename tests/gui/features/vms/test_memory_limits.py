"""The title of a VM's memory graph names what would stop its growth first, but never a guess."""

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import GIB
from hvgui.gui.features.vms.memory.limit_lines import title_with_limit
from hvgui.gui.features.vms.memory.outlook import MemoryPath
from tests.harness.engine.memory_labs import dynamic_guest, memory_record
from tests.harness.inventories.collected_inventories import cluster_of, sound_inventory
from tests.harness.inventories.less_knowledge import OMISSIONS


def title_now(cluster, vm):
    sizes_bytes = (vm.assigned_bytes, 0, cluster.free_bytes_on(vm.owner))
    return title_with_limit(cluster, vm, MemoryPath(*(np.array([size], dtype=float) for size in sizes_bytes)))


@pytest.mark.parametrize(
    ("maximum_gb", "node_gb", "file_room_gb", "limit"),
    [
        (8, 30, 900, ""),
        (8, 8, 900, ""),
        (8, 7, 900, "until NODE1 is full"),
        (8, 30, 3, "until Volume1 is full"),
        (8, 2, 3, "until NODE1 is full"),
    ],
)
def test_tightest_limit_is_named(maximum_gb, node_gb, file_room_gb, limit):
    vm = dynamic_guest(maximum_mib=maximum_gb * 1024)
    cluster = Cluster(memory_record([vm], node_gb))
    volume = cluster.volumes[vm.disks[0].volume]
    cluster.put(replace(volume, size_bytes=volume.used_bytes + file_room_gb * GIB))

    # The maximum has its line in the graph.
    assert title_now(cluster, cluster.vms[vm.id]) == "Memory of VM00" + (f", which can grow {limit}" if limit else "")


def test_node_that_other_guests_will_fill_is_the_limit():
    vm = dynamic_guest()
    path = MemoryPath(*(np.array(sizes) * GIB for sizes in ((1, 1.2), (1, 1), (29, 0))))

    assert title_with_limit(Cluster(memory_record([vm])), vm, path).endswith("until NODE1 is full")


def test_vm_that_is_off_has_no_limit():
    vm = dynamic_guest(state=VmState.OFF)

    assert title_now(Cluster(memory_record([vm])), vm) == "Memory of VM00"


def without_maximum(vm):
    settings = replace(vm.memory.settings, maximum_bytes=1024 * GIB)
    return replace(vm, memory=replace(vm.memory, settings=settings))


@pytest.mark.parametrize("omission", ["without the memory of nodes", "without the memory of one VM"])
def test_limit_that_rests_on_a_guess_is_not_named(omission, tmp_path):
    inventory = sound_inventory()

    def count_named():
        cluster = cluster_of(inventory, tmp_path)
        return sum("grow" in title_now(cluster, without_maximum(vm)) for vm in cluster.vms.values())

    named_count = count_named()
    OMISSIONS[omission](inventory)

    assert count_named() < named_count
