"""Bugs reported for other cluster tools, replayed here with the correct outcome."""

from pathlib import Path

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.engine.balancing.planner import plan
from hvgui.engine.balancing.score import usual_loads
from hvgui.lab.batch.rehearsal import Rehearsal, rehearse
from hvgui.lab.scenarios.scenario import read_scenario

DATA = Path(__file__).resolve().parents[2] / "data"


def played(name: str) -> Rehearsal:
    """Run a scenario from the test data."""
    return rehearse(read_scenario(DATA / f"{name}.toml"))


def machine(cluster: Cluster, name: str) -> VirtualMachine:
    return next(vm for vm in cluster.vms.values() if vm.name == name)


def where(cluster: Cluster, name: str) -> tuple[str, VmState]:
    """Return the VM's owner and state."""
    vm = machine(cluster, name)
    return cluster.nodes[vm.owner].name, vm.state


def test_target_failure_in_a_quick_migration_leaves_the_vm_running() -> None:
    course = played("quick_migration_interrupted")
    assert course.requests[0].result == "failed"
    assert "East failed. The cluster restores Mail from its saved state." in course.requests[0].message
    node, state = where(course.world.cluster, "Mail")
    assert state is VmState.RUNNING
    assert node in ("West", "South")


def test_important_vms_start_first_and_manual_start_vms_leave_the_failed_node() -> None:
    course = played("start_by_priority")
    began = [event.message for event in course.incidents if event.code == "failover-began"]
    assert began[:2] == ["Failover of Database to Small started", "Failover of Orders to Small started"]
    waits = next(event.message for event in course.incidents if event.code == "failover-pending")
    assert waits.endswith(": Large (down); Small (less than 10 GB of memory available).")
    assert [request.result for request in course.requests] == ["succeeded"] * 5
    cluster = course.world.cluster
    assert where(cluster, "Reports") == ("Small", VmState.RUNNING)
    assert where(cluster, "Sandbox") == ("Small", VmState.RUNNING), "started by hand, where the cluster had taken it"


def test_load_balancing_and_failback_do_not_undo_each_other() -> None:
    course = played("load_watch_and_failback")
    carried_out = [event.message for event in course.incidents if event.code == "tip-carried-out"]
    assert carried_out == ["Recommendation implemented: Batch is being moved from North to Far"]
    assert not [event for event in course.incidents if event.code.startswith("failback")]
    cluster = course.world.cluster
    assert [where(cluster, name)[0] for name in ("Web", "Batch", "Archive")] == ["North", "Far", "Far"]


def test_plan_respects_rules_and_skips_vms_that_fail_back() -> None:
    cluster = played("balance_within_rules").world.cluster
    found = plan(cluster, usual_loads(cluster))
    assert found.moves
    for move in found.moves:
        vm = cluster.vms[move.vm]
        assert not vm.name.startswith("Home")
        assert cluster.nodes[move.target].name != "Closed"
        assert vm.possible_owners is None or move.target in vm.possible_owners
        cluster.put(replace(vm, owner=move.target))
    controllers = [where(cluster, f"Domain{number}")[0] for number in (1, 2, 3)]
    assert len(set(controllers)) == 3
    assert plan(cluster, usual_loads(cluster)).moves == (), "a second plan finds nothing to do"
    assert all(balance.covered_before for balance in found.nodes), "in a failure they may run on any node"


def test_lower_priority_vms_are_preempted_after_a_crash() -> None:
    """From 2012 on, lower-priority VMs are taken offline when a higher-priority VM needs their memory."""
    cluster = played("preemption").world.cluster
    assert where(cluster, "SQL") == ("N2", VmState.RUNNING)
    others = sorted((where(cluster, name) for name in ("TEST1", "TEST2")), key=lambda one: one[1].value)
    assert others == [("N2", VmState.RUNNING), ("N2", VmState.SAVED)]


def test_unresponsive_node_keeps_its_vms_for_four_minutes() -> None:
    """On Windows Server 2022, the VMs of a powered-off node restart after five minutes.

    A node that is isolated for half a minute keeps its VMs.
    """
    course = played("compute_resiliency")
    events = {(event.code, event.vm): event.time_ns / 1e9 for event in course.incidents}
    cluster = course.world.cluster
    app, web = machine(cluster, "APP").id, machine(cluster, "WEB").id
    assert 240.0 < events["failover-began", app] - 60.0 < 300.0
    assert events["paused-critical", web] > 600.0
    assert ("vm-lost", web) not in events
    assert (where(cluster, "WEB"), where(cluster, "APP")) == (("N3", VmState.RUNNING), ("N2", VmState.RUNNING))
    assert [event.node for event in course.incidents if event.code == "node-isolated"] == [0, 2]
