"""The failures that a form keeps between edits are those that it would work out again."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import Priority, VirtualMachine
from hvgui.cluster.values.units import GIB
from hvgui.exchange.building.samples import sample
from hvgui.requests.balancing.failures_with_vm import FailuresWithVm
from hvgui.requests.balancing.host_rating import HostRatings
from hvgui.requests.checks.vms.new_vm_checks import next_id
from hvgui.requests.verdicts.one_more_vm import NMinus1Check


@pytest.fixture
def cluster() -> Cluster:
    return Cluster(sample("small-business"))


def _new_vm(cluster: Cluster, name: str, memory_bytes: int) -> VirtualMachine:
    original = cluster.vms[5]
    disks = tuple(replace(disk, path=disk.path.replace(original.name, name, 1)) for disk in original.disks)
    guest = replace(original.guest, identity="", computer_name="")
    copy = replace(original, id=next_id(cluster), name=name, disks=disks, guest=guest)
    return replace(copy, assigned_bytes=memory_bytes, priority=Priority.LOW)


def test_ratings_are_the_same_with_and_without_the_kept_failures(cluster: Cluster) -> None:
    kept = FailuresWithVm(cluster)
    most_bytes = max(cluster.free_bytes().values())
    sentences = []
    for memory_bytes, owners in ((GIB, None), (most_bytes - GIB, None), (GIB, (0,))):
        for name in ("AAA", "ZZZ"):
            machine = replace(_new_vm(cluster, name, memory_bytes), possible_owners=owners)
            targets = HostRatings(cluster, failures=kept).for_new(machine)
            assert targets == HostRatings(cluster).for_new(machine)
            sentences += (target.node_failure.sentence for target in targets if target.node_failure)

    assert any("ZZZ" in sentence for sentence in sentences), "no verdict names the VM, so an old name can't show"


def test_another_name_fails_no_node_again(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    kept = FailuresWithVm(cluster)
    HostRatings(cluster, failures=kept).for_new(_new_vm(cluster, "AAA", GIB))
    monkeypatch.delattr(NMinus1Check, "verdicts_with")

    targets = HostRatings(cluster, failures=kept).for_new(_new_vm(cluster, "ZZZ", GIB))

    assert all(target.node_failure is not None for target in targets)
