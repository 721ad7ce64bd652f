"""The remedy for a VM that can't leave its node."""

from __future__ import annotations

from msgspec.structs import replace

from changed_clusters import NODE1, cluster_of, vm_on
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.values.units import GIB
from hvgui.requests.checks.drain_checks import why_it_stays


def test_vm_with_a_local_disk_needs_its_storage_moved() -> None:
    vm = replace(vm_on(NODE1), disks=(VirtualDisk("data", GIB, local_node=NODE1),))
    assert why_it_stays(cluster_of(vm), vm).remedy == "Move the storage of VM00 to a shared volume."
