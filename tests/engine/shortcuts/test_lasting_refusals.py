"""A drain doesn't ask a node again that has refused a VM for good, and takes the same course as if it did."""

from collections import Counter
from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vm_settings import DvdImage
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.cluster_service import offline_vms
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to, apply
from hvgui.engine.saving.saved_world import snapshot
from hvgui.engine.state.world import Recorder, Silent, World
from hvgui.requests.failover.failover_policy import SetOwners
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.vms.settings import SetDvdDrive
from tests.harness.clusters.changed_clusters import NODE1, NODE2, NODE3, change_nodes, cluster_of, vm_on
from tests.harness.clusters.tight_clusters import tight_cluster

ISO = DvdImage("C:\\setup.iso", NODE1)


def drained(*first: VirtualMachine) -> World:
    """Return a world just after NODE1 was asked to drain these VMs, and four ordinary ones after them."""
    others = (vm_on(NODE1, number, 1) for number in range(len(first), len(first) + 4))
    world = new_world(cluster_of(*(replace(vm, priority=Priority.HIGH) for vm in first), *others).record())
    assert apply(world, DrainNode(NODE1), Silent()).accepted
    return world


def finish(world: World) -> tuple[int, ...]:
    """Return the VMs that stay."""
    advance_to(world, world.now_ns + 600 * NANOSECONDS, Silent())
    assert not world.drains
    return world.cluster.vms_on(NODE1)


def test_each_node_is_asked_once_about_a_vm_that_cannot_move(monkeypatch) -> None:
    asked, obstacles = Counter(), LiveMigrate.obstacles

    def count(request, cluster):
        asked[request.vm, request.to] += 1
        return obstacles(request, cluster)

    monkeypatch.setattr(LiveMigrate, "obstacles", count)

    assert finish(drained(vm_on(NODE1, 0, dvd=ISO), vm_on(NODE1, 1, possible_owners=(NODE1,)))) == (0, 1)
    assert [asked[vm, node] for vm in (0, 1) for node in (NODE2, NODE3)] == [1] * 4


def test_offline_vm_that_cannot_move_is_placed_once(monkeypatch) -> None:
    placed, place = [], offline_vms.place_resting
    monkeypatch.setattr(offline_vms, "place_resting", lambda *arguments: placed.append(0) or place(*arguments))

    assert finish(drained(vm_on(NODE1, 0, state=VmState.OFF, dvd=ISO))) == (0,)
    assert len(placed) == 1


@pytest.mark.parametrize("state", [VmState.RUNNING, VmState.OFF])
def test_vm_leaves_once_its_disc_is_ejected(state: VmState) -> None:
    world = drained(vm_on(NODE1, 0, state=state, dvd=ISO))
    untouched = world.fork()

    assert apply(world, SetDvdDrive(0), Silent()).accepted

    assert (finish(world), finish(untouched)) == ((), (0,))


def test_vm_leaves_once_a_node_has_what_it_lacked() -> None:
    others = (vm_on(NODE1, number, 1) for number in range(1, 5))
    cluster = cluster_of(vm_on(NODE1, 0, virtual_sans=("Fabric",), priority=Priority.HIGH), *others)
    world = new_world(change_nodes(cluster, NODE2, NODE3, virtual_sans=()).record())
    assert apply(world, DrainNode(NODE1), Silent()).accepted
    untouched = world.fork()

    change_nodes(world.cluster, NODE3, virtual_sans=("Fabric",))

    assert (finish(world), finish(untouched)) == ((), (0,))


def _with_bound_vms(dice: Random, record: ClusterRecord) -> ClusterRecord:
    def bind(vm: VirtualMachine) -> VirtualMachine:
        ties = ({"dvd": replace(ISO, node=vm.owner)}, {"possible_owners": (vm.owner,)}, {"booted_vendor": "Other"})
        return replace(vm, **dice.choice(ties)) if dice.random() < 0.3 else vm

    return replace(record, vms=tuple(map(bind, record.vms)))


@pytest.mark.slow(but=["1", "2"])
@pytest.mark.parametrize("seed", range(60))
def test_drains_and_cures_are_the_same_without_shortcuts(seed: int) -> None:
    courses = []
    for shortcuts in (True, False):
        dice, recorder = Random(seed), Recorder()
        record = _with_bound_vms(dice, tight_cluster(seed))
        world = new_world(record, seed, shortcuts=shortcuts)
        apply(world, DrainNode(NODE1), recorder)
        for _ in range(6):
            vm, node = dice.choice(record.vms).id, dice.choice(record.nodes).id
            apply(world, dice.choice((SetDvdDrive(vm), SetOwners(vm), DrainNode(node), ResumeNode(node))), recorder)
            advance_to(world, world.now_ns + dice.choice((1, 10, 40)) * NANOSECONDS, recorder)
        courses.append((snapshot(world), recorder.events))

    assert courses[0] == courses[1]
