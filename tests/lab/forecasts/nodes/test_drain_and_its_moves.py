"""A drain is never green if the one move that it needs isn't."""

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import Failure
from hvgui.cluster.values.ids import NodeId
from hvgui.engine.new_world import new_world
from hvgui.lab.forecasts.forecast import forecast
from hvgui.requests.core.problems import NOT_READ
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.verdicts.failures import FailureVerdicts
from tests.harness.inventories.withheld_facts import ABSENT, RUNNING_VM, Fact, all_facts, cluster_of

SOURCE = NodeId(0)
TARGET = NodeId(1)


def find_running_vm(cluster: Cluster) -> VirtualMachine:
    return next(vm for vm in cluster.vms.values() if vm.name == RUNNING_VM)


@pytest.mark.parametrize("is_read", [False, True])
def test_empty_list_of_disks_leaves_every_kind_of_move_unknown_unless_it_was_read(is_read: bool) -> None:
    inventory = Fact("vms.HardDrives", (0,)).changed_to([])
    inventory["vms"][0]["HasNoHardDrives"] = is_read
    cluster = cluster_of(inventory)
    vm = find_running_vm(cluster).id
    for request in (LiveMigrate(vm, TARGET), QuickMigrate(vm, TARGET), MoveVm(vm, TARGET), DrainNode(SOURCE)):
        assert any(problem.code == NOT_READ for problem in request.check(cluster)) is not is_read
    rating = forecast(new_world(cluster.record()), DrainNode(SOURCE)).brief.rating
    assert rating is (Rating.GOOD if is_read else Rating.UNKNOWN)
    # A failover is a move too, but only the failure of the VM's own node causes one.
    verdicts = FailureVerdicts(cluster)
    assert bool(verdicts.doubts_on(Failure((SOURCE,)))) is not is_read
    assert not verdicts.doubts_on(Failure((TARGET,)))


@pytest.mark.slow
@pytest.mark.parametrize("fact", all_facts(), ids=str)
def test_drain_is_never_greener_than_its_move(fact: Fact) -> None:
    for value in (ABSENT, *fact.bad_values()):
        cluster = cluster_of(fact.changed_to(value))
        vm = find_running_vm(cluster)
        problems = LiveMigrate(vm.id, TARGET).check(cluster)
        if vm.is_running and problems and not DrainNode(SOURCE).check(cluster):
            # A refusal only shows when the drain is tried.
            brief = forecast(new_world(cluster.record()), DrainNode(SOURCE)).brief
            assert brief.rating is not Rating.GOOD, (value, problems)
