"""A VM that no node would host gets the same reasons from what is remembered as from a search, with less work."""

from collections.abc import Callable
from random import Random
from unittest.mock import Mock

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.vm_settings import DvdImage, MemorySettings, NetworkAdapter
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.vms.dynamic_memory import reclaimable_bytes
from hvgui.cluster.values.ids import LunId, NodeId, VmId, VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.requests.failover_rules import refusals
from hvgui.requests.failover_rules.placement import place
from hvgui.requests.failover_rules.reasons import RefusalCode
from hvgui.requests.failover_rules.rooms import PlainRooms, Rooms
from tests.harness.clusters.small_cluster import small_record, small_vm

HOME, FAILED_VM = NodeId(0), VmId(0)
OTHERS = (NodeId(1), NodeId(2))
TIES = {
    "dvd": (None, DvdImage(r"C:\setup.iso", HOME)),
    "possible_owners": (None, (HOME,), (HOME, OTHERS[0])),
    "adapters": ((), (), (NetworkAdapter("Adapter", "", None, switch="Missing"),)),
}


def _after_failure(**ties: object) -> Cluster:
    """Return a failed VM of 8 GB. The other nodes have 2 GB free, and their two VMs can release 2 GB each."""
    vms = [replace(small_vm(FAILED_VM, HOME, VmState.CRITICAL, gigabytes=8), **ties)]
    settings = MemorySettings(14 * GIB, minimum_bytes=12 * GIB, maximum_bytes=15 * GIB, dynamic=True)
    for node in 2 * OTHERS:
        vm = small_vm(len(vms), node, gigabytes=14)
        vms.append(replace(vm, memory=replace(vm.memory, settings=settings)))
    cluster = Cluster(small_record(tuple(vms), nodes=3, profile=PROFILES["2022"]))
    cluster.put(replace(cluster.nodes[HOME], state=NodeState.DOWN))
    cluster.put(replace(cluster.volumes[VolumeId(0)], coordinator=OTHERS[0]))
    return cluster


def _stop_or_start_guest(cluster: Cluster, random: Random) -> None:
    vm = cluster.vms[VmId(random.randint(1, 4))]
    assigned_bytes = random.choice((0, 12, 14)) * GIB
    cluster.put(replace(vm, assigned_bytes=assigned_bytes, state=VmState.RUNNING if assigned_bytes else VmState.OFF))


def _change_tie(cluster: Cluster, random: Random) -> None:
    name = random.choice(list(TIES))
    cluster.put(replace(cluster.vms[FAILED_VM], **{name: random.choice(TIES[name])}))


def _change_node(cluster: Cluster, random: Random) -> None:
    node = cluster.nodes[random.choice((HOME, *OTHERS))]
    cluster.put(replace(node, state=random.choice((NodeState.UP, NodeState.PAUSED, NodeState.DOWN))))


def _change_paths(cluster: Cluster, random: Random) -> None:
    cluster.put(replace(cluster.luns[LunId(0)], paths=random.choice((None, None, OTHERS[:1]))))


def _change_volume(cluster: Cluster, random: Random) -> None:
    cluster.put(replace(cluster.volumes[VolumeId(0)], going=random.choice((None, None, VolumeState.OFFLINE))))


CHANGES: tuple[Callable[[Cluster, Random], None], ...] = (
    *(4 * [_stop_or_start_guest]),
    *(_change_tie, _change_node, _change_paths, _change_volume),
)


@pytest.mark.parametrize("seed", range(5))
def test_placements_are_those_of_a_search_whatever_changes_between_rounds(seed: int) -> None:
    random = Random(seed)
    cluster = _after_failure(dvd=TIES["dvd"][1])
    remembered_rounds = 0
    for _ in range(300):
        random.choice(CHANGES)(cluster, random)
        group = (cluster.vms[FAILED_VM],)
        absent = random.choice(((), (), OTHERS[:1]))
        remembered_rounds += Rooms(cluster).barriers(group) is not None
        assert place(cluster, group, absent, Rooms(cluster)) == place(cluster, group, absent, PlainRooms(cluster))
    assert remembered_rounds


def test_a_later_round_only_checks_the_capacity(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = _after_failure(dvd=TIES["dvd"][1])
    vm = cluster.vms[FAILED_VM]
    first = place(cluster, (vm,))
    assert first.reason.refusals.codes == {RefusalCode.NODE_STATE, RefusalCode.MEMORY}

    checks = Mock(wraps=refusals.rule_problems)
    monkeypatch.setattr(refusals, "rule_problems", checks)
    cluster.remove_vm(VmId(1))
    later = place(cluster, (replace(vm, pending=first.why),))
    assert later.reason.refusals.codes == {RefusalCode.NODE_STATE, RefusalCode.MEMORY, RefusalCode.LOCAL_FILE}
    assert not checks.called


def test_a_count_of_reclaimable_memory_that_stopped_early_does_not_answer_for_more() -> None:
    cluster = _after_failure()
    rooms = Rooms(cluster)
    assert reclaimable_bytes(cluster, OTHERS[0]) == 4 * GIB
    counts = [rooms.reclaimable_bytes(OTHERS[0], gigabytes * GIB) // GIB for gigabytes in (1, 3, 2, 9, 1)]
    assert counts == [1, 3, 2, 4, 1]
