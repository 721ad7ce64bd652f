"""Any task that stops, saves or moves a VM can be interrupted in every phase, twice in a row.

Once everything is repaired, every VM that was running and wasn't stopped by a user runs again.
"""

from itertools import pairwise
from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import LunUse, VirtualDisk
from hvgui.cluster.records.vms import Priority, VmState
from hvgui.cluster.values.ids import LunId, NodeId, SanId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to, apply, step
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Recorder
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetFailoverPolicy
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.network.cluster_networks import PartitionNetwork
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.storage.sans import FailLun, FailPath, FailSan
from hvgui.requests.vms.lifecycle import SaveVm, StartVm, TurnOffVm
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.engine.chaos_labs import settle, violations
from tests.harness.engine.chaos_run import HOUR, run
from tests.harness.engine.engine_world import NODE1, NODE2, NODE3, VM, Lab, guest
from tests.harness.engine.expected_running import ExpectedRunning
from tests.harness.engine.failover_labs import PATIENT, failover_lab, machine
from tests.harness.long_form import short_or_long

SAN, OWN = SanId(0), LunId(1)
BEGUN: dict[str, tuple[Request, ...]] = {
    "live migration": (LiveMigrate(VM, NODE2),),
    "quick migration": (QuickMigrate(VM, NODE2),),
    "quick migration of two on one LUN": (QuickMigrate(VmId(1), NODE2),),
    "move": (MoveVm(VM, NODE2),),
    "move of two on one LUN": (MoveVm(VmId(1), NODE2),),
    "start": (TurnOffVm(VM), StartVm(VM)),
    "restore": (SaveVm(VM), StartVm(VM)),
    "snapshot": (TakeSnapshot(VM),),
    "drain": (DrainNode(NODE1),),
    "service stopped": (StopClusterService(NODE1),),
    "patching": (PatchNodes((NODE1,), offline_seconds=30.0),),
    "failover": (CrashNode(NODE1),),
}
"""Lists of requests by name. Each request is made once no task is running."""
FAULTS: tuple[Request, ...] = (
    CrashNode(NODE1),
    CrashNode(NODE2),
    PartitionNetwork(((NODE1,),)),
    PartitionNetwork(((NODE2,),)),
    PartitionNetwork(((NODE1,), (NODE2,), (NODE3,))),
    FailSan(SAN),
    FailLun(OWN),
    FailPath(NODE1, SAN),
    FailPath(NODE2, SAN),
    StopClusterService(NODE2),
)
"""Nodes, storage, network and, with the third partition, quorum."""


def cluster() -> ClusterRecord:
    """Three nodes, a VM on the shared volume, and two VMs on one dedicated LUN.

    One of those never restarts automatically after its node fails.
    """
    record = failover_lab(nodes=3).world.cluster.record()
    own = replace(record.luns[0], id=OWN, name="OWN", use=LunUse.VM)
    disk = VirtualDisk("system", 40 * GIB, lun=OWN)
    vms = (guest(0), replace(guest(1), disks=(disk,)), replace(guest(2), disks=(disk,)))
    return replace(record, luns=(*record.luns, own), vms=tuple(replace(vm, failover=PATIENT) for vm in vms))


def start_procedure(name: str) -> tuple[Lab, ExpectedRunning]:
    """The last of the requests has just been made."""
    lab = Lab(cluster())
    who = ExpectedRunning(lab.world, lab.sink)
    *first, last = BEGUN[name]
    for request in first:
        lab.ask(request)
        lab.until_quiet()
    lab.ask(last)
    return lab, who


def phases(name: str) -> list[float]:
    """Up to six moments, each midway between two events of an undisturbed run."""
    lab, _ = start_procedure(name)
    began, moments = lab.seconds, [0.0]
    while moments[-1] < 90.0:
        step(lab.world, lab.sink)
        moments.append(lab.seconds - began)
    found = [(one + other) / 2 for one, other in pairwise(moments) if other - one > 0.01]
    return found[:: max(1, -(-len(found) // 6))]


@pytest.mark.slow
@pytest.mark.parametrize("name", list(BEGUN))
def test_two_faults_in_any_phase_stop_no_vm_permanently(name: str) -> None:
    dice = Random(name)
    for after in phases(name):
        for fault in dice.sample(FAULTS, short_or_long(2, 3)):
            lab, who = start_procedure(name)
            lab.until(lab.seconds + after)
            apply(lab.world, fault, lab.sink)
            lab.until(lab.seconds + dice.choice([0.0, 0.4, 3.0, 8.0, 30.0, 70.0]))
            apply(lab.world, dice.choice(FAULTS), lab.sink)
            assert violations(lab.world) == []
            twin = restore(snapshot(lab.world))
            lab.until(lab.seconds + dice.choice([5.0, 90.0]))
            assert advance_to(twin, lab.world.now_ns, Recorder())
            assert snapshot(twin) == snapshot(lab.world)
            assert settle(lab.world, lab.sink, seconds=600) == []
            assert who.missed(lab.world) == []
            assert {vm.state for vm in lab.world.cluster.vms.values()} == {VmState.RUNNING}


@pytest.mark.slow(but=["9223"])
@pytest.mark.parametrize(
    "number", [15, 36, 50, 1165, 1857, 5914, 6479, 7129, 9217, 9223, *range(200, short_or_long(201, 204))]
)
def test_vms_run_again_after_an_hour_of_chaos_and_a_full_repair(number: int) -> None:
    """A few of the runs that `chaos_runs` does by the thousand.

    Without the cluster's help, the first two leave VMs saved.
    """
    outcome = run(number, HOUR)
    assert outcome.wrong == ()
    assert outcome.ran


def without_room() -> Lab:
    """A quick migration has lost its target, and meanwhile another VM has taken the memory at its source."""
    vms = (guest(0, gigabytes=4), guest(1, gigabytes=28, state=VmState.OFF), guest(2, owner=2, gigabytes=28))
    lab = failover_lab(*(replace(vm, failover=PATIENT) for vm in vms))
    lab.ask(QuickMigrate(VM, NODE2))
    while lab.vm.owner == NODE1:
        step(lab.world, lab.sink)
    lab.ask(StartVm(VmId(1)))
    lab.ask(CrashNode(NODE2))
    lab.until(lab.seconds + 100.0)
    assert lab.vm.state is VmState.SAVED
    assert lab.vm.pending.endswith("NODE2 (down); NODE1, NODE3 (less than 4 GB of memory available).")
    return lab


def test_vm_without_room_stays_saved_and_reports_why() -> None:
    lab = without_room()
    lab.ask(TurnOffVm(VmId(2)))
    lab.until_quiet()
    assert (lab.vm.state, lab.vm.owner, lab.vm.pending) == (VmState.RUNNING, NODE3, "")


def test_vm_stays_saved_when_auto_start_is_turned_off() -> None:
    lab = without_room()
    lab.ask(SetFailoverPolicy(VM, priority=Priority.NO_AUTO_START))
    lab.ask(TurnOffVm(VmId(2)))
    lab.until(lab.seconds + 300.0)
    assert (lab.vm.state, lab.vm.pending) == (VmState.SAVED, "")


def test_saved_vm_moves_to_a_node_with_a_compatible_processor() -> None:
    lab = failover_lab(replace(guest(0), failover=PATIENT), guest(1, owner=3), guest(2, owner=3), nodes=5)
    other = replace(lab.world.cluster.nodes[NODE3].processor, vendor="other")
    lab.world.cluster.put(replace(lab.world.cluster.nodes[NODE3], processor=other))
    lab.ask(QuickMigrate(VM, NODE2))
    while lab.vm.owner == NODE1:
        step(lab.world, lab.sink)
    lab.ask(CrashNode(NODE1))
    lab.ask(CrashNode(NODE2))
    lab.until(lab.seconds + 200.0)
    assert (lab.vm.state, lab.vm.owner) == (VmState.RUNNING, NodeId(4)), "NODE3 is of another make"


@pytest.mark.parametrize("request_", [QuickMigrate(VmId(1), NODE2), MoveVm(VmId(1), NODE2)])
def test_lab_that_begins_mid_migration_has_its_vms_running(request_: Request) -> None:
    """What-if analysis and balancing on the command line start this way."""
    lab = Lab(cluster())
    lab.ask(request_)
    states = set()
    while not lab.sink.tasks:
        states.add(machine(lab, 1).state)
        world = new_world(lab.world.cluster.record())
        twin = restore(snapshot(world))
        advance_to(world, 200 * 10**9, Recorder())
        advance_to(twin, 200 * 10**9, Recorder())
        assert snapshot(twin) == snapshot(world)
        assert {vm.state for vm in world.cluster.vms.values()} == {VmState.RUNNING}, machine(lab, 1).state
        step(lab.world, lab.sink)
    assert len(states) == 3
