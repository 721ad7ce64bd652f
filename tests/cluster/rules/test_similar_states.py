"""States that only differ in disk files share their answers, and each gets the same ones as it would alone."""

import pickle
from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage import DiskKind, Lun, LunUse, San, VirtualDisk, Volume
from hvgui.cluster.records.tasks import Operation, Operations
from hvgui.cluster.records.vm_settings import DvdImage, GuestMemory, Load, LoadCurve, MemorySettings, StopAction
from hvgui.cluster.records.vms import Priority, VirtualMachine
from hvgui.cluster.rules.similar_states import answers_of_similar_states
from hvgui.cluster.values.units import GIB, MIB, TIB
from hvgui.lab.findings import evidence as evidence_module
from hvgui.lab.findings.evidence import Evidence
from hvgui.lab.forecasts.observed.health_changes import quick_findings
from hvgui.requests.checks.nodes.drain_checks import bound_vms
from hvgui.requests.failover_rules import restarts
from hvgui.requests.failover_rules.reasons import OfflineCode
from hvgui.requests.failover_rules.restarts import restarts_after
from hvgui.requests.verdicts.failures import FailureVerdicts
from tests.harness.clusters.changed_clusters import NODE1, NODE2, change, change_nodes, cluster_of, vm_on
from tests.harness.clusters.tight_clusters import tight_cluster
from tests.harness.long_form import short_or_long

SHRUNK = vm_on(
    NODE1, 0, memory=GuestMemory(MemorySettings(8 * GIB, GIB, 8 * GIB, dynamic=True)), assigned_bytes=2 * GIB
)
"""Its memory file grows by 6 GB when it restarts."""


def with_second_volume(cluster: Cluster) -> Cluster:
    """Add a volume on another SAN, which is so slow that its guests delay each other's boots."""
    cluster.put(San(1, "Slow", 20e6, iops=100.0))
    cluster.put(Lun(1, "LUN2", 1, TIB, LunUse.SHARED_VOLUME, NODE1))
    cluster.put(Volume(1, "Volume2", 1, NODE1, TIB))
    return cluster


def with_free_bytes(cluster: Cluster, free_bytes: int, volume: int = 0) -> Cluster:
    return change(cluster.fork(), cluster.volumes[volume], used_bytes=TIB - free_bytes)


def with_disk(cluster: Cluster, vm: int, size_bytes: int, **changes) -> Cluster:
    """Return a copy in which a VM has another fixed disk on the first volume."""
    disk = replace(VirtualDisk("more", size_bytes, DiskKind.FIXED, size_bytes, volume=0), **changes)
    copy = change(cluster.fork(), cluster.vms[vm], disks=(*cluster.vms[vm].disks, disk))
    return change(copy, copy.volumes[0], used_bytes=copy.volumes[0].used_bytes + size_bytes)


def moved_to_second_volume(cluster: Cluster, vm: int) -> Cluster:
    disks = tuple(replace(disk, volume=1) for disk in cluster.vms[vm].disks)
    return change(cluster.fork(), cluster.vms[vm], disks=disks)


@pytest.fixture
def failovers(monkeypatch) -> list:
    """Gets the nodes of each failover that is worked out."""
    worked_out, work_out = [], restarts._work_out_restarts

    def note(cluster, failed, *arguments):
        worked_out.append(tuple(failed))
        return work_out(cluster, failed, *arguments)

    monkeypatch.setattr(restarts, "_work_out_restarts", note)
    return worked_out


def test_another_disk_size_repeats_no_failover_of_other_nodes(failovers) -> None:
    cluster = with_free_bytes(cluster_of(SHRUNK, vm_on(NODE2, 1)), 100 * GIB)

    for size_bytes in (10 * GIB, 20 * GIB, 30 * GIB):
        assert not restarts_after(with_disk(cluster, 1, size_bytes), (NODE1,)).offline

    assert failovers == [(NODE1,)]


@pytest.mark.parametrize("sizes_gb", [(10, 95), (95, 10), (93, 95), (95, 93)])
def test_disk_that_takes_the_room_of_a_memory_file_changes_the_failover(sizes_gb: tuple[int, int]) -> None:
    cluster = with_free_bytes(cluster_of(SHRUNK, vm_on(NODE2, 1)), 100 * GIB)

    for size_gb in sizes_gb:
        offline = restarts_after(with_disk(cluster, 1, size_gb * GIB), (NODE1,)).offline
        assert [why.code for why in offline.values()] == ([OfflineCode.VOLUME_FULL] if size_gb > 100 - 6 else [])


def test_vm_that_moves_to_a_full_volume_no_longer_restarts() -> None:
    cluster = with_free_bytes(with_second_volume(cluster_of(SHRUNK)), GIB, volume=1)

    assert not restarts_after(cluster, (NODE1,)).offline
    assert restarts_after(moved_to_second_volume(cluster, 0), (NODE1,)).offline


def test_vm_only_gives_way_while_its_volume_has_room_for_its_state() -> None:
    low = vm_on(NODE2, 1, 20, priority=Priority.LOW)
    low = replace(low, automatic=replace(low.automatic, stop=StopAction.SHUT_DOWN))  # It has no memory file yet.
    cluster = with_second_volume(cluster_of(vm_on(NODE1, 0, 20, priority=Priority.HIGH), low, nodes=2))
    cluster = with_free_bytes(cluster, GIB, volume=1)

    assert restarts_after(cluster, (NODE1,)).stopped == {1: 0}
    on_full_volume = moved_to_second_volume(cluster, 1)
    assert not restarts_after(on_full_volume, (NODE1,)).stopped
    assert restarts_after(with_free_bytes(on_full_volume, 100 * GIB, volume=1), (NODE1,)).stopped == {1: 0}


def test_load_that_moves_to_another_san_repeats_the_failover(failovers) -> None:
    busy = vm_on(NODE2, 1, load=Load(disk_iops=LoadCurve(level=500.0)))
    cluster = with_second_volume(cluster_of(SHRUNK, busy))

    restarts_after(cluster, (NODE1,))
    restarts_after(moved_to_second_volume(cluster, 1), (NODE1,))

    assert len(failovers) == 2


def test_failover_that_was_cut_short_is_not_shared() -> None:
    cluster = cluster_of(SHRUNK, vm_on(NODE1, 2), vm_on(NODE2, 1, resiliency_seconds=5))
    change(cluster, cluster.vms[2], resiliency_seconds=600)

    assert len(restarts_after(cluster, (NODE1,), max_effort=0).nodes) < 2
    assert len(restarts_after(with_disk(cluster, 1, GIB), (NODE1,)).nodes) == 2


@pytest.mark.parametrize(
    "changes", [{"shared": True}, {"parent": "base.vhdx"}, {"volume": None, "local_node": NODE2}], ids=str
)
def test_disk_that_can_tie_vms_together_makes_a_state_differ(changes: dict) -> None:
    cluster = cluster_of(SHRUNK, vm_on(NODE2, 1))
    answers = answers_of_similar_states(cluster)

    assert answers_of_similar_states(with_disk(cluster, 1, GIB)) is answers
    assert answers_of_similar_states(with_disk(cluster, 1, GIB, **changes)) is not answers


def test_any_other_change_makes_a_state_differ() -> None:
    cluster = cluster_of(SHRUNK, vm_on(NODE2, 1))
    others = (
        change_nodes(cluster.fork(), NODE2, memory_bytes=16 * GIB),
        change(cluster.fork(), cluster.volumes[0], coordinator=NODE2),
        change(cluster.fork(), cluster.vms[1], vcpus=8),
        change(cluster.fork(), cluster.vms[1], vcpus=8, disks=()),
        change(cluster.fork(), vm_on(NODE2, 2)),
    )

    for other in others:
        assert answers_of_similar_states(cluster) is not answers_of_similar_states(other)


def test_operation_only_makes_a_state_differ_while_it_runs() -> None:
    cluster = cluster_of(SHRUNK, vm_on(NODE2, 1))
    answers = answers_of_similar_states(cluster)
    expansion = Operation(1, "expand-disk", "VM1", 0, vm=1)

    assert answers_of_similar_states(change(cluster.fork(), Operations(ended=(expansion,)))) is answers
    assert answers_of_similar_states(change(cluster.fork(), Operations(running=(expansion,)))) is not answers


def test_stored_copy_takes_no_answers_along() -> None:
    cluster = cluster_of(SHRUNK)
    restarts_after(cluster, (NODE1,))

    assert pickle.loads(pickle.dumps(cluster)).similar_states == []  # noqa: S301


def _that_needs_space(dice: Random, vm: VirtualMachine) -> VirtualMachine:
    """Return a VM that may need room to restart or to be saved, and whose disk may be busy."""
    if vm.assigned_bytes and dice.random() < 0.4:
        startup_bytes = vm.assigned_bytes + dice.choice((1, 2)) * GIB
        vm = replace(vm, memory=GuestMemory(MemorySettings(startup_bytes, GIB, 32 * GIB, dynamic=True)))
    elif dice.random() < 0.5:
        vm = replace(vm, automatic=replace(vm.automatic, stop=StopAction.SHUT_DOWN))
    dvd = DvdImage("C:\\setup.iso", vm.owner) if dice.random() < 0.05 else None
    return replace(vm, dvd=dvd, load=replace(vm.load, disk_iops=LoadCurve(level=dice.choice((0.0, 0.0, 80.0)))))


def _answers(cluster: Cluster) -> list:
    by_node = [(restarts_after(cluster, (node,)), bound_vms(cluster, node)) for node in cluster.nodes]
    return [by_node, FailureVerdicts(cluster).of_each_node, quick_findings(cluster, 0)]


@pytest.mark.slow(but=["1", "2"])
@pytest.mark.parametrize("seed", range(short_or_long(20, 60)))
def test_answers_after_edits_of_disks_are_those_of_a_new_cluster(seed: int) -> None:
    dice, record = Random(seed), tight_cluster(seed)
    cluster = with_second_volume(Cluster(replace(record, vms=tuple(_that_needs_space(dice, vm) for vm in record.vms))))
    for _ in range(6):
        vm = dice.choice(list(cluster.vms))
        cluster = moved_to_second_volume(cluster, vm) if dice.random() < 0.4 else with_disk(cluster, vm, MIB)
        cluster = with_free_bytes(cluster, dice.choice((0, 1, 3, 8, 20, 500, 600)) * GIB, dice.randrange(2))

        assert _answers(cluster) == _answers(Cluster(cluster.record()))


def _tied_vms(cluster: Cluster) -> list:
    evidence = Evidence(cluster)
    evidence.may_place = False
    return [vm.id for vm in cluster.vms.values() if evidence.stays_offline(vm)]


def _after_any_change(dice: Random, cluster: Cluster) -> Cluster:
    vm = dice.choice(list(cluster.vms.values()))
    node = dice.choice(list(cluster.nodes.values()))
    records = (
        replace(vm, owner=node.id),
        replace(vm, possible_owners=dice.choice((None, (vm.owner,), tuple({vm.owner, node.id})))),
        replace(vm, dvd=dice.choice((None, DvdImage("C:\\setup.iso", vm.owner)))),
        replace(node, state=dice.choice((NodeState.UP, NodeState.PAUSED))),
    )
    return change(cluster.fork(), dice.choice(records))


@pytest.mark.slow(but=["1", "2"])
@pytest.mark.parametrize("seed", range(30))
def test_ties_and_findings_after_any_changes_are_those_of_a_new_cluster(seed: int) -> None:
    dice, cluster = Random(seed), Cluster(tight_cluster(seed))
    for _ in range(12):
        cluster = _after_any_change(dice, cluster)
        new = Cluster(cluster.record())

        assert (_tied_vms(cluster), quick_findings(cluster, 0)) == (_tied_vms(new), quick_findings(new, 0))


def test_tie_is_only_looked_at_again_when_its_cause_may_have_gone(monkeypatch) -> None:
    cluster = cluster_of(vm_on(NODE1, 0, possible_owners=(NODE1, NODE2)), vm_on(NODE1, 1))
    cluster = change_nodes(cluster, NODE2, state=NodeState.PAUSED)
    assert _tied_vms(cluster) == [0]
    asked, refusal_of = [], evidence_module.refusal_of
    monkeypatch.setattr(
        evidence_module, "refusal_of", lambda *given, **more: asked.append(given[1][0].id) or refusal_of(*given, **more)
    )

    assert _tied_vms(change(cluster.fork(), cluster.vms[1], vcpus=1, owner=NODE2)) == [0]
    assert 0 not in asked
    assert _tied_vms(change_nodes(cluster.fork(), NODE2, state=NodeState.UP)) == []


def test_vm_that_lacks_room_elsewhere_is_not_tied_once_there_is_room() -> None:
    cluster = cluster_of(vm_on(NODE1, 0), vm_on(NODE2, 1), nodes=2)
    limits = replace(cluster.profile.limits, running_vms_per_node=1)
    cluster = change(cluster, replace(cluster.profile, limits=limits))
    assert 0 in _tied_vms(cluster)

    cluster.remove_vm(1)

    assert _tied_vms(cluster) == []
