"""The remedy for a VM that can't leave its node."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.values.units import GIB
from hvgui.requests.checks.nodes.drain_checks import why_it_stays
from tests.harness.clusters.changed_clusters import NODE1, NODE2, NODE3, change_nodes, cluster_of, vm_on


def test_vm_with_a_local_disk_needs_its_storage_moved() -> None:
    vm = replace(vm_on(NODE1), disks=(VirtualDisk("data", GIB, local_node=NODE1),))
    assert why_it_stays(cluster_of(vm), vm).remedy == "Move the storage of VM00 to a shared volume."


@pytest.mark.parametrize("short_count", [1, 2])
def test_what_rules_out_every_node_comes_before_a_lack_of_memory(short_count: int) -> None:
    vm = replace(vm_on(NODE1), disks=(VirtualDisk("data", GIB, local_node=NODE1),))
    cluster = change_nodes(cluster_of(vm), *(NODE2, NODE3)[:short_count], memory_bytes=3 * GIB)
    assert why_it_stays(cluster, vm).obstacles == (("local-disk", (NODE2, NODE3)),)
