"""The cluster as a value: totals follow every change, forks are independent, and mirrors stay in sync."""

from itertools import product

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.records.vm_settings import Scheduling
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.cluster.values.units import GIB
from tests.harness.clusters.small_cluster import small_record, small_vm

VMS = tuple(small_vm(number, owner=number % 3) for number in range(5))

moves = st.lists(
    st.one_of(
        st.tuples(st.just("own"), st.integers(0, 4), st.integers(0, 2)),
        st.tuples(st.just("assign"), st.integers(0, 4), st.integers(0, 8)),
        st.tuples(st.just("task"), st.integers(0, 4), st.integers(0, 2)),
        st.tuples(st.just("second task"), st.integers(0, 4), st.integers(0, 2)),
        st.tuples(st.just("release"), st.integers(0, 4), st.just(0)),
        st.tuples(st.just("stop"), st.integers(0, 4), st.integers(0, 1)),
        st.tuples(st.just("configure"), st.integers(0, 4), st.integers(1, 3)),
        st.tuples(st.just("end"), st.integers(0, 4), st.just(0)),
        st.tuples(st.just("remove"), st.integers(0, 4), st.just(0)),
        st.tuples(st.just("drain"), st.just(0), st.just(0)),
    ),
    max_size=30,
)


def _task(vm: int, target: int) -> Task:
    return Task(
        id=TaskId(vm),
        kind=TaskKind.LIVE_MIGRATION,
        vm=VmId(vm),
        source=NodeId(0),
        target=NodeId(target),
        state=TaskState.RUNNING,
        phase=Phase.COPYING,
        asked_ns=0,
        reserved_bytes=4 * GIB,
    )


def _act(cluster: Cluster, action: tuple[str, int, int]) -> None:
    what, number, value = action
    vm = cluster.vms.get(VmId(number))
    if what == "own" and vm is not None:
        cluster.put(msgspec.structs.replace(vm, owner=NodeId(value)))
    elif what == "assign" and vm is not None:
        cluster.put(msgspec.structs.replace(vm, assigned_bytes=value * GIB))
    elif what == "stop" and vm is not None:
        cluster.put(msgspec.structs.replace(vm, state=VmState.OFF if value else VmState.STARTING))
    elif what == "configure" and vm is not None:
        scheduling = Scheduling(reserve_percent=10 * value)
        cluster.put(msgspec.structs.replace(vm, vcpus=value, scheduling=scheduling, anti_affinity=(str(value),)))
    elif what == "release" and TaskId(number) in cluster.tasks:
        cluster.put(msgspec.structs.replace(cluster.tasks[TaskId(number)], reserved_bytes=0))
    elif what == "second task":
        cluster.put(msgspec.structs.replace(_task(number, value), id=TaskId(len(VMS) + number)))
    elif what == "task":
        cluster.put(_task(number, value))
    elif what == "end" and TaskId(number) in cluster.tasks:
        cluster.end_task(TaskId(number))
    elif what == "remove" and vm is not None:
        cluster.remove_vm(VmId(number))


@pytest.mark.slow
@given(moves)
def test_totals_match_the_records(actions: list[tuple[str, int, int]]) -> None:
    cluster = Cluster(small_record(VMS, nodes=3))
    for action in actions:
        _act(cluster, action)
    for node in cluster.nodes:
        assert set(cluster.vms_on(node)) == {vm.id for vm in cluster.vms.values() if vm.owner == node}
        assigned = sum(vm.assigned_bytes for vm in cluster.vms.values() if vm.owner == node)
        reserved = sum(task.reserved_bytes for task in cluster.tasks.values() if task.target == node)
        assert cluster.assigned_bytes_on(node) == assigned
        assert cluster.free_bytes_on(node) == 30 * GIB - assigned - reserved
        touching = {task.id for task in cluster.tasks.values() if node in (task.source, task.target)}
        assert {task.id for task in cluster.tasks_on(node)} == touching


@pytest.mark.slow
@given(moves, moves)
def test_claims_and_classes_match_the_records(
    before: list[tuple[str, int, int]], in_fork: list[tuple[str, int, int]]
) -> None:
    origin = Cluster(small_record(VMS, nodes=3))
    for action in before:
        _act(origin, action)
    fork = origin.fork()
    for action in in_fork:
        _act(fork, action)
    for cluster, node in product((origin, fork), origin.nodes):
        vms = cluster.vms
        guests = [vm for vm in vms.values() if vm.owner == node and vm.state.holds_memory]
        arriving = [task for task in cluster.tasks.values() if task.target == node and task.vm in vms]
        claimants = guests + [vms[task.vm] for task in arriving if task.reserved_bytes]
        assert cluster.occupied_on(node) == (len(guests), sum(vm.vcpus for vm in guests))
        assert cluster.claimed_on(node) == (len(claimants), sum(vm.vcpus for vm in claimants))
        reserves = {vm.id: vm.vcpus * vm.scheduling.reserve_percent for vm in claimants}
        assert cluster.reserved_percent_on(node) == sum(reserves.values())
        near = {*cluster.vms_on(node), *(task.vm for task in arriving)}
        assert {vm for vm in vms if cluster.is_on_or_bound_for(vm, node)} == near
        assert cluster.vm_set_on(node) == {vm.id for vm in vms.values() if vm.owner == node}
        assert cluster.vms_with_class == sorted(vm.id for vm in vms.values() if vm.anti_affinity)
        for name in "123":
            assert cluster.vms_of_class(name) == {vm.id for vm in vms.values() if name in vm.anti_affinity}


@pytest.mark.slow
@given(moves)
def test_a_mirror_that_applies_every_change_equals_its_original(actions: list[tuple[str, int, int]]) -> None:
    original = Cluster(small_record(VMS, nodes=3))
    mirror = Cluster(small_record(VMS, nodes=3))
    for action in actions:
        _act(original, action)
        if action[0] == "drain":
            mirror.apply(original.drain_changes())
    mirror.apply(original.drain_changes())
    for kind in ("nodes", "vms", "tasks", "links", "volumes"):
        assert getattr(mirror, kind) == getattr(original, kind)
    for node in original.nodes:
        assert mirror.free_bytes_on(node) == original.free_bytes_on(node)
    assert not original.drain_changes()


@pytest.mark.slow
@given(moves, moves)
def test_fork_and_original_change_independently(
    before: list[tuple[str, int, int]], after: list[tuple[str, int, int]]
) -> None:
    origin = Cluster(small_record(VMS, nodes=3))
    for action in before:
        _act(origin, action)
    kept = origin.record()
    free = {node: origin.free_bytes_on(node) for node in origin.nodes}
    fork = origin.fork()
    assert fork.record() == kept
    for action in after:
        _act(fork, action)
    assert origin.record() == kept
    assert {node: origin.free_bytes_on(node) for node in origin.nodes} == free


def test_a_record_goes_through_messagepack_unchanged() -> None:
    record = small_record((small_vm(), small_vm(1, state=VmState.OFF)))
    data = msgspec.msgpack.encode(record)
    assert msgspec.msgpack.decode(data, type=type(record)) == record
    assert Cluster(record).record() == record


def test_repeated_updates_are_reported_once() -> None:
    cluster = Cluster(small_record())
    vm = cluster.vms[VmId(0)]
    for notes in ("a", "b", "c"):
        cluster.put(msgspec.structs.replace(vm, notes=notes))
    changes = cluster.drain_changes()
    assert [getattr(record, "notes", None) for record in changes.records] == ["c"]


def test_free_memory_of_all_nodes_matches_each_node() -> None:
    record = small_record((small_vm(0), small_vm(1, owner=1)), nodes=3)
    nodes = tuple(
        msgspec.structs.replace(node, processor=msgspec.structs.replace(node.processor, slat=node.id != 1))
        for node in record.nodes
    )
    cluster = Cluster(msgspec.structs.replace(record, nodes=nodes))
    assert cluster.free_bytes() == {node: cluster.free_bytes_on(node) for node in cluster.nodes}


def test_attached_files_follow_the_disks_in_each_copy() -> None:
    def with_files(number: int, *paths: str):
        vm = small_vm(number)
        return replace(vm, disks=tuple(replace(vm.disks[0], path=path) for path in paths))

    cluster = Cluster(small_record((with_files(0, "A", "Shared"), with_files(1, "Shared"))))
    assert {path for _, path in cluster.attached_files} == {"a", "shared"}
    copy = cluster.fork()

    copy.put(with_files(0, "B"))
    assert {path for _, path in copy.attached_files} == {"b", "shared"}
    copy.remove_vm(VmId(1))

    assert {path for _, path in copy.attached_files} == {"b"}
    assert {path for _, path in cluster.attached_files} == {"a", "shared"}


@pytest.mark.parametrize("assigned_bytes", [0, GIB, 9 * GIB])
def test_quick_change_of_memory_equals_a_whole_one(assigned_bytes: int) -> None:
    record = small_record(VMS, 3)
    # Without SLAT, each VM that holds memory costs its node a little more.
    nodes = tuple(replace(node, processor=replace(node.processor, slat=False)) for node in record.nodes)
    quick, whole = (Cluster(replace(record, nodes=nodes)) for _ in range(2))
    revision = quick.memory_changes

    quick.put_assigned(VmId(1), assigned_bytes)
    whole.put(replace(VMS[1], assigned_bytes=assigned_bytes))

    assert (quick.free_bytes(), quick.drain_changes()) == (whole.free_bytes(), whole.drain_changes())
    assert quick.memory_changes > revision
