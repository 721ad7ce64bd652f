"""No way of moving a VM lets the VMs of a node reserve more processors than it has."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import LunUse
from hvgui.cluster.records.vm_settings import Scheduling
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import LunId, NodeId, VmId
from hvgui.engine.balancing.planner import Wish, plan
from hvgui.engine.balancing.score import usual_loads
from hvgui.requests.checks.nodes.drain_checks import why_it_stays
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.vms.lifecycle import StartVm
from tests.harness.engine.engine_world import NODE1, NODE2, VM, Lab, guest, lab_record

NODE3 = NodeId(2)
LOGICAL = Cluster(lab_record()).logical_processors_of(NODE1)


def reserving(number: int, owner: int, percent: int, state: VmState = VmState.RUNNING) -> VirtualMachine:
    """Return a VM that reserves this share of a node."""
    return replace(guest(number, owner, state=state), vcpus=LOGICAL, scheduling=Scheduling(reserve_percent=percent))


def lab_of(*vms: VirtualMachine, nodes: int = 2) -> Lab:
    return Lab(lab_record(*vms, nodes=nodes, profile=PROFILES["2022"]))


def refusals(lab: Lab, request: Request) -> list[str]:
    return [problem.code for problem in blockers(request.check(lab.world.cluster))]


def owners(lab: Lab) -> list[int]:
    return [vm.owner for vm in lab.world.cluster.vms.values()]


@pytest.mark.parametrize("kind", [LiveMigrate, QuickMigrate, MoveVm])
@pytest.mark.parametrize(("percent", "codes"), [(40, []), (41, ["reserves"])])
def test_move_needs_processors_that_are_not_reserved(kind: type[MoveVm], percent: int, codes: list[str]) -> None:
    assert refusals(lab_of(reserving(0, 0, percent), reserving(1, 1, 60)), kind(VM, NODE2)) == codes


def test_vm_that_is_off_reserves_nothing() -> None:
    lab = lab_of(reserving(0, 0, 60, VmState.OFF), reserving(1, 1, 60))
    assert refusals(lab, MoveVm(VM, NODE2)) == refusals(lab, LiveMigrate(VmId(1), NODE1)) == []
    assert refusals(lab, MoveVm(VM, NODE2, then_start=True)) == ["reserves"]


def test_vm_on_its_way_holds_its_reserve() -> None:
    lab = lab_of(reserving(0, 0, 60), reserving(1, 2, 60), reserving(2, 1, 60, VmState.OFF), nodes=3)
    lab.ask(LiveMigrate(VM, NODE2))
    assert refusals(lab, QuickMigrate(VmId(1), NODE2)) == refusals(lab, StartVm(VmId(2))) == ["reserves"]


def test_vms_on_one_lun_need_their_reserves_together() -> None:
    vms = [reserving(number, 0, 30) for number in range(2)]
    vms = [replace(vm, disks=(replace(vm.disks[0], volume=None, lun=LunId(1)),)) for vm in vms]
    record = lab_record(*vms, reserving(2, 1, 60))
    own = replace(record.luns[0], id=LunId(1), name="LUN2", use=LunUse.VM, owner=NODE1)
    assert refusals(Lab(replace(record, luns=(*record.luns, own))), QuickMigrate(VM, NODE2)) == ["reserves"]


def test_drain_leaves_the_vm_that_no_node_can_reserve_for_and_says_why() -> None:
    lab = lab_of(*(reserving(number, 0, 30) for number in range(3)), reserving(3, 1, 60), reserving(4, 2, 60), nodes=3)
    lab.ask(DrainNode(NODE1))
    lab.until_quiet()
    assert owners(lab) == [NODE2, NODE3, NODE1, NODE2, NODE3]
    stay = why_it_stays(lab.world.cluster, lab.world.cluster.vms[VmId(2)])
    assert stay.problem_codes == {"reserves"}
    assert stay.reason == "other VMs have reserved the processors of NODE2 and NODE3"


def test_vm_does_not_fail_back_to_processors_that_were_reserved_meanwhile() -> None:
    lab = lab_of(reserving(0, 0, 60), replace(reserving(1, 0, 60, VmState.OFF), highly_available=False))
    for request in (DrainNode(NODE1), StartVm(VmId(1)), ResumeNode(NODE1, failback=True)):
        lab.ask(request)
        lab.until_quiet()
    assert owners(lab) == [NODE2, NODE1] and "failback-refused" in lab.codes


@pytest.mark.parametrize("wish", [Wish(), Wish(emptied=frozenset({NODE1}))])
def test_balancing_only_plans_moves_whose_reserves_fit(wish: Wish) -> None:
    small = replace(reserving(6, 1, 80), memory=guest(gigabytes=1).memory, assigned_bytes=2**30)
    lab = lab_of(*(reserving(number, 0, 15) for number in range(6)), replace(small, possible_owners=(NODE2,)))
    made = plan(lab.world.cluster, usual_loads(lab.world.cluster), wish)
    assert len(made.moves) == 1
    lab.ask(LiveMigrate(made.moves[0].vm, made.moves[0].target))
