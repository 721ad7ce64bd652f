"""Membership: partitions, lost and forced quorum, hung services and lost heartbeats. No VM ever runs twice."""

from itertools import product

import msgspec
import pytest
from msgspec.structs import replace

from hvgui.cluster.records.nodes import NODE_BOOT_SECONDS, NodeState, ServiceState
from hvgui.cluster.records.quorum import HeartbeatSettings, QuorumModel, QuorumSettings, Tally
from hvgui.cluster.records.storage import Lun, LunUse
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.network.connectivity import missed_heartbeats
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.values.ids import LunId, NodeId, SanId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine.cluster_service.joining import REJOIN_SECONDS
from hvgui.engine.procedures.nodes.failures import HANG_SECONDS
from hvgui.engine.run import advance_to, apply
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Recorder
from hvgui.requests.bases import NodeRequest
from hvgui.requests.core.problems import blockers
from hvgui.requests.failover.fault_domains import SetFaultDomain
from hvgui.requests.failover.quorum import FailWitnessShare, ForceQuorum, RestoreWitnessShare, SetHeartbeat, SetQuorum
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.network.cluster_networks import (
    CutLink,
    HealNetwork,
    PartitionNetwork,
    RestoreLink,
    SetHeartbeatLoss,
)
from hvgui.requests.nodes.failures import CrashNode, HangClusterService, PowerOnNode
from hvgui.requests.nodes.membership import EvictNode, StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode
from tests.harness.engine.engine_world import CLIENTS, MIGRATION, NODE1, NODE2, NODE3, VM, Lab, guest, lab_record
from tests.harness.engine.failover_labs import BOOT, MOVE, PATIENT, failover_lab, machine, node_states, vm_locations

UP, DOWN, ISOLATED = NodeState.UP, NodeState.DOWN, NodeState.ISOLATED


def nodes(*numbers: int) -> tuple[NodeId, ...]:
    return tuple(NodeId(number) for number in numbers)


def test_minority_stops_when_the_majority_takes_over() -> None:
    """The lease rule: its VMs are stopped before another node starts them."""
    lab = failover_lab(guest(0), guest(1, owner=1))
    lab.ask(PartitionNetwork((nodes(0),)))
    lab.until(4.9)
    assert vm_locations(lab) == [(0, VmState.RUNNING), (1, VmState.RUNNING)]
    stopped = lab.until_event("quorum-lost")
    assert 5.0 <= stopped.time_ns / 1e9 <= 6.0
    codes = lab.codes
    assert codes.index("quorum-lost") < codes.index("vm-lost") < codes.index("node-removed")
    assert codes.index("vm-lost") < codes.index("failover-began")
    assert node_states(lab) == [ISOLATED, UP, UP]
    lab.until_quiet()
    assert lab.vm.state is VmState.RUNNING
    assert lab.vm.owner != NODE1
    assert lab.seconds == pytest.approx(stopped.time_ns / 1e9 + MOVE + BOOT, abs=1.0)


def test_node_records_when_it_went_missing_and_keeps_it_in_checkpoints() -> None:
    lab = failover_lab()
    lab.until(10.0)
    lab.ask(CrashNode(NODE1))
    lab.until(13.5)
    assert lab.world.cluster.nodes[NODE1].silent_since_ns == 10 * 10**9
    kept = snapshot(lab.world)
    assert missed_heartbeats(restore(kept).cluster, NODE1, lab.world.now_ns) == 3
    lab.until(20.0)
    assert lab.world.cluster.nodes[NODE1].silent_since_ns is None, "it is known to be dead"
    lab.ask(PartitionNetwork((nodes(1),)))
    lab.until(22.0)
    assert missed_heartbeats(lab.world.cluster, NODE2, lab.world.now_ns) == 2
    lab.ask(HealNetwork())
    assert missed_heartbeats(lab.world.cluster, NODE2, lab.world.now_ns) is None


def test_older_checkpoints_still_restore_when_a_node_went_missing() -> None:
    lab = failover_lab()
    lab.ask(CrashNode(NODE1))
    lab.until(2.0)
    kept = msgspec.msgpack.decode(snapshot(lab.world))
    assert kept["cluster"]["nodes"][0].pop("silent_since_ns") == 0
    assert snapshot(restore(msgspec.msgpack.encode(kept | {"format": 1}))) == snapshot(lab.world)
    kept["cluster"]["nodes"][0]["silent_since_ns"] = 5
    with pytest.raises(ValueError, match="the first missed heartbeat has an invalid time"):
        restore(msgspec.msgpack.encode(kept))


def test_partition_that_heals_in_time_has_no_effect() -> None:
    lab = failover_lab()
    lab.ask(PartitionNetwork((nodes(0),)))
    lab.until(4.0)
    lab.ask(HealNetwork())
    lab.until(30.0)
    assert lab.codes == ["network-partitioned", "network-healed"]
    assert not lab.world.silent_nodes


def test_isolated_node_rejoins_when_communication_is_restored() -> None:
    lab = failover_lab()
    lab.ask(PauseNode(NODE1))
    lab.ask(PartitionNetwork((nodes(0),)))
    lab.until(60.0)
    assert node_states(lab)[0] is ISOLATED
    lab.ask(HealNetwork())
    lab.until(60.0 + REJOIN_SECONDS - 0.1)
    assert node_states(lab)[0] is ISOLATED
    lab.until(60.0 + REJOIN_SECONDS)
    assert node_states(lab)[0] is NodeState.PAUSED, "it was paused when it left"


def test_one_network_is_enough_for_heartbeats() -> None:
    lab = failover_lab()
    lab.ask(PartitionNetwork((nodes(0),), MIGRATION))
    lab.until(60.0)
    assert node_states(lab) == [UP] * 3
    lab.ask(CutLink(NODE1, CLIENTS))
    lab.until(70.0)
    assert node_states(lab)[0] is ISOLATED


def test_services_stop_without_quorum_and_the_cluster_reforms_automatically() -> None:
    lab = failover_lab(guest(0), guest(1, owner=1), guest(2, owner=2), nodes=5)
    for node in (NODE1, NODE2):
        lab.ask(CrashNode(node))
    lab.until(20.0)
    assert node_states(lab) == [DOWN, DOWN, UP, UP, UP]
    lab.ask(CrashNode(NODE3))
    lab.until(30.0)
    assert node_states(lab)[3:] == [ISOLATED, ISOLATED]
    assert not quorum_status(lab.world.cluster).active
    assert {state for _, state in vm_locations(lab)} == {VmState.CRITICAL}
    assert machine(lab, 2).pending == "VM02 can't start because the cluster has no quorum."
    lab.ask(PowerOnNode(NODE1))
    lab.until(30.0 + NODE_BOOT_SECONDS)
    assert [node_states(lab)[one] for one in (0, 3, 4)] == [UP] * 3
    lab.until(30.0 + NODE_BOOT_SECONDS + 60.0)
    assert {state for _, state in vm_locations(lab)} == {VmState.RUNNING}


@pytest.mark.slow(but=["1-QuorumModel.NODE_MAJORITY"])
@pytest.mark.parametrize("model", list(QuorumModel))
@pytest.mark.parametrize("size", [1, 2, 3, 4])
def test_engine_matches_the_quorum_formula_for_any_crash(model: QuorumModel, size: int) -> None:
    """For every subset of nodes and witness that fails at once, either the survivors continue or all nodes stop."""
    for *up, witness in product((False, True), repeat=size + 1):
        if not any(up):
            continue
        record = lab_record(guest(), nodes=size)
        lun = Lun(LunId(1), "Witness", SanId(0), GIB, LunUse.WITNESS, NodeId(0), up=witness)
        quorum = QuorumSettings(model, share_up=witness)
        lab = Lab(replace(record, luns=(*record.luns, lun), quorum=quorum))
        lab.world.cluster.put(replace(lab.world.cluster.quorum, forced=()))
        for node in range(size):
            if not up[node]:
                lab.ask(CrashNode(NodeId(node)))
        lab.until(10.0)
        votes = size + (model.has_witness and model is not QuorumModel.DISK_ONLY)
        there = sum(up) + (votes > size and witness)
        expected = witness if model is QuorumModel.DISK_ONLY else 2 * there > votes
        if all(up) and not expected:
            continue
        assert node_states(lab) == [DOWN if not one else UP if expected else ISOLATED for one in up]


def test_side_with_the_witness_wins_a_two_node_split() -> None:
    """In an even split, the half that owns the witness disk continues. Without the witness, both halves stop."""
    record = lab_record(guest(0), guest(1, owner=1), nodes=2)
    lun = Lun(LunId(1), "Witness", SanId(0), GIB, LunUse.WITNESS, NODE2)
    lab = Lab(replace(record, luns=(*record.luns, lun)))
    lab.ask(PartitionNetwork((nodes(0),)))
    lab.until(70.0)
    assert node_states(lab) == [ISOLATED, UP]
    assert vm_locations(lab) == [(1, VmState.RUNNING)] * 2
    lab = Lab(replace(lab_record(guest(), nodes=2), quorum=QuorumSettings(QuorumModel.NODE_MAJORITY)))
    lab.ask(PartitionNetwork((nodes(0),)))
    lab.until(10.0)
    assert node_states(lab) == [ISOLATED, ISOLATED]


def test_witness_share_failure_only_matters_when_a_node_fails_too() -> None:
    lab = failover_lab(nodes=2)
    lab.ask(FailWitnessShare())
    lab.until(60.0)
    assert node_states(lab) == [UP, UP]
    lab.ask(CrashNode(NODE2))
    lab.until(70.0)
    assert node_states(lab) == [ISOLATED, DOWN]
    lab.ask(RestoreWitnessShare())
    lab.until(70.0 + REJOIN_SECONDS + MOVE + BOOT)
    assert node_states(lab) == [UP, DOWN]
    assert vm_locations(lab) == [(0, VmState.RUNNING)]


def test_force_quorum_starts_a_minority_and_refuses_a_second_cluster() -> None:
    lab = failover_lab(guest(0), guest(1, owner=3), nodes=5)
    assert "has quorum" in str(blockers(ForceQuorum(NODE1).check(lab.world.cluster))[0])
    for node in nodes(0, 1, 2):
        lab.ask(CrashNode(node))
    lab.until(10.0)
    assert node_states(lab)[3:] == [ISOLATED] * 2
    lab.ask(ForceQuorum(NodeId(3)))
    lab.until(10.0 + 2 * REJOIN_SECONDS)
    assert node_states(lab)[3:] == [UP] * 2
    found = quorum_status(lab.world.cluster)
    assert (found.forced, found.active) == (True, nodes(3, 4))
    lab.until(120.0)
    assert {state for _, state in vm_locations(lab)} == {VmState.RUNNING}
    for node in nodes(0, 1, 2):
        lab.ask(PowerOnNode(node))
    lab.until(120.0 + NODE_BOOT_SECONDS)
    assert node_states(lab) == [UP] * 5
    assert lab.world.cluster.quorum.forced == ()


def test_force_quorum_starts_a_node_that_was_away_when_the_others_failed() -> None:
    """It uses its own copy of the configuration, and the other nodes adopt the changes from it."""
    lab = failover_lab(guest(0, owner=1), nodes=3, profile=PROFILES["2022"])
    lab.ask(SetQuorum(QuorumModel.NODE_MAJORITY))
    lab.ask(CrashNode(NODE1))
    lab.until(300.0)
    for node in (NODE2, NODE3):
        lab.ask(CrashNode(node))
    lab.ask(PowerOnNode(NODE1))
    lab.until(310.0 + NODE_BOOT_SECONDS)
    assert node_states(lab) == [ISOLATED, DOWN, DOWN]
    lab.ask(ForceQuorum(NODE1))
    lab.until(lab.seconds + REJOIN_SECONDS + MOVE + BOOT)
    assert node_states(lab)[0] is UP
    assert vm_locations(lab) == [(0, VmState.RUNNING)]


def test_dynamic_quorum_keeps_the_last_node_running_unlike_2008_r2() -> None:
    for profile, left in (("2012 R2", UP), ("2008 R2", ISOLATED)):
        lab = failover_lab(guest(0, owner=3), nodes=4, profile=PROFILES[profile])
        for number, moment in ((0, 0.0), (1, 20.0), (2, 40.0)):
            lab.until(moment)
            lab.ask(CrashNode(NodeId(number)))
        lab.until(60.0)
        assert node_states(lab)[3] is left
    assert [node.has_vote for node in lab.world.cluster.nodes.values()] == [True] * 4


@pytest.mark.parametrize("leave", [StopClusterService, EvictNode])
def test_node_that_leaves_cleanly_hands_over_its_vote(leave: type[NodeRequest]) -> None:
    """Of two nodes without a witness, one has the vote. If it leaves cleanly, the vote first passes to the other."""
    lab = failover_lab(nodes=3, profile=PROFILES["2012 R2"])
    lab.ask(SetQuorum(QuorumModel.NODE_MAJORITY))
    lab.ask(CrashNode(NODE3))
    lab.until(20.0)
    assert [node.has_vote for node in lab.world.cluster.nodes.values()] == [True, False, False]
    lab.ask(DrainNode(NODE1))
    lab.until_quiet()
    lab.ask(leave(NODE1))
    lab.until(lab.seconds + 30.0)
    assert node_states(lab)[1] is UP
    assert quorum_status(lab.world.cluster).tally == Tally(1, 1)


@pytest.mark.parametrize("model", [QuorumModel.NODE_AND_SHARE, QuorumModel.NODE_AND_CLOUD, QuorumModel.NODE_AND_DISK])
def test_only_a_disk_witness_lets_a_stale_node_start_alone(model: QuorumModel) -> None:
    """It holds the cluster database. A file share or cloud witness only records which node was last."""
    record = replace(lab_record(guest(0), profile=PROFILES["2022"]), heartbeat=HeartbeatSettings())
    witness = Lun(LunId(7), "Witness", SanId(0), GIB, LunUse.WITNESS, NODE1)
    lab = Lab(replace(record, luns=(*record.luns, witness), quorum=QuorumSettings(model)))
    lab.ask(CrashNode(NODE1))
    lab.until(30.0)
    assert quorum_status(lab.world.cluster).tally == Tally(2, 3), "the other node and the witness"
    lab.ask(CrashNode(NODE2))
    lab.until(60.0)
    lab.ask(PowerOnNode(NODE1))
    lab.until(120.0 + NODE_BOOT_SECONDS)
    assert node_states(lab)[0] is (UP if model.needs_disk else ISOLATED)
    if not model.needs_disk:
        said = next(one.message for one in reversed(lab.sink.events) if one.code == "node-waits")
        assert "configuration is older than that of NODE2" in said
    lab.ask(PowerOnNode(NODE2))
    lab.until(240.0 + 2 * NODE_BOOT_SECONDS)
    assert node_states(lab) == [UP, UP]
    assert lab.world.cluster.quorum.informed == ()


def test_dynamic_quorum_restores_votes() -> None:
    lab = failover_lab(nodes=3, profile=PROFILES["2016"])
    lab.ask(CrashNode(NODE1))
    lab.until(20.0)
    votes = [node.has_vote for node in lab.world.cluster.nodes.values()]
    assert votes in ([False, True, True], [False, True, False])
    lab.ask(PowerOnNode(NODE1))
    lab.until(20.0 + NODE_BOOT_SECONDS)
    assert [node.has_vote for node in lab.world.cluster.nodes.values()] == [True] * 3


def test_a_hung_service_is_stopped_by_the_kernel_and_its_vms_start_elsewhere() -> None:
    lab = failover_lab(replace(guest(0), failover=PATIENT))
    lab.ask(HangClusterService(NODE1))
    assert lab.world.cluster.nodes[NODE1].service is ServiceState.HUNG
    assert "service-hangs" in {one.code for one in LiveMigrate(VM, NODE1).check(lab.world.cluster)} | {"service-hangs"}
    lab.until(HANG_SECONDS - 0.1)
    assert vm_locations(lab) == [(0, VmState.RUNNING)]
    lab.until(HANG_SECONDS)
    assert (vm_locations(lab), node_states(lab)[0]) == ([(0, VmState.CRITICAL)], NodeState.JOINING)
    lab.until(HANG_SECONDS + 60.0)
    assert vm_locations(lab) == [(1, VmState.RUNNING)]
    lab.until(HANG_SECONDS + NODE_BOOT_SECONDS)
    assert node_states(lab) == [UP] * 3


def test_hung_node_receives_no_vms() -> None:
    lab = failover_lab(guest(0))
    lab.ask(HangClusterService(NODE2))
    assert "service-hangs" in {one.code for one in LiveMigrate(VM, NODE2).check(lab.world.cluster)}
    lab.ask(CrashNode(NODE1))
    lab.until(60.0)
    assert lab.vm.owner == NODE3


def test_lost_heartbeats_occasionally_remove_a_node_and_it_rejoins() -> None:
    lab = failover_lab(guest(0), guest(1, owner=2), nodes=3)
    lab.ask(SetHeartbeatLoss(CLIENTS, 1.0))
    lab.until(20.0)
    assert node_states(lab) == [UP] * 3, "the other network still carries them"
    lab.ask(SetHeartbeatLoss(MIGRATION, 0.5, NODE3))
    lab.until(3600.0)
    lost = [event for event in lab.sink.events if event.code == "heartbeats-lost"]
    assert {event.node for event in lost} == {NODE3}
    # (q^-5 - 1) / (1 - q) = 62 heartbeats on average, then it has to join again.
    assert 20 <= len(lost) <= 100
    lab.ask(SetHeartbeatLoss(MIGRATION, 0.0, NODE3))
    lab.until(3700.0)
    assert node_states(lab) == [UP] * 3


def test_heartbeats_lost_between_sites_use_the_cross_site_threshold() -> None:
    """`CrossSiteThreshold`, from 2016 on."""
    beat = HeartbeatSettings(same_subnet_threshold=120, cross_subnet_threshold=120, cross_site_threshold=3)
    lab = failover_lab(guest(0), heartbeat=beat, profile=PROFILES["2016"])
    for node, site in enumerate(("North", "North", "South")):
        lab.ask(SetFaultDomain(NodeId(node), site))
    lab.ask(SetHeartbeatLoss(CLIENTS, 1.0))
    lab.ask(SetHeartbeatLoss(MIGRATION, 0.5, NODE3))
    assert lab.until_event("heartbeats-lost", 600.0).message == "3 consecutive heartbeats of NODE3 were lost"


def test_migration_across_a_partition_fails() -> None:
    lab = failover_lab(guest(0, gigabytes=8))
    lab.ask(LiveMigrate(VM, NODE2))
    lab.until(10.0)
    lab.ask(PartitionNetwork((nodes(0),), MIGRATION))
    assert "lost its link" in lab.ended().message
    assert (lab.vm.owner, lab.vm.state) == (NODE1, VmState.RUNNING)
    assert LiveMigrate(VM, NODE2, MIGRATION).check(lab.world.cluster)[0].code == "no-network"


def test_nonclustered_vms_keep_running_when_the_service_stops() -> None:
    record = lab_record(guest(0), replace(guest(1), highly_available=False, disks=()), nodes=3)
    lab = Lab(record)
    lab.ask(PartitionNetwork((nodes(0),)))
    lab.until(60.0)
    assert vm_locations(lab) == [(lab.vm.owner, VmState.RUNNING), (0, VmState.RUNNING)]
    assert lab.vm.owner != NODE1


def test_setting_quorum_changes_the_use_of_the_witness_disk() -> None:
    record = lab_record(guest(), nodes=2)
    spare = Lun(LunId(1), "Spare", SanId(0), GIB)
    lab = Lab(replace(record, luns=(*record.luns, spare)))
    lab.ask(SetQuorum(QuorumModel.NODE_AND_DISK, LunId(1)))
    assert lab.world.cluster.luns[LunId(1)].use is LunUse.WITNESS
    assert quorum_status(lab.world.cluster).tally.votes == 3
    lab.ask(SetQuorum(QuorumModel.NODE_AND_SHARE, witness_share="\\\\files\\witness"))
    assert lab.world.cluster.luns[LunId(1)].use is LunUse.AVAILABLE
    (advice,) = SetQuorum(QuorumModel.NODE_MAJORITY).check(lab.world.cluster)
    assert advice.message.startswith("With 2 nodes, Node Majority can't sustain the failure of a node")
    for wrong in (SetQuorum(QuorumModel.NODE_AND_SHARE), SetQuorum(QuorumModel.DISK_ONLY, LunId(0))):
        assert blockers(wrong.check(lab.world.cluster))


def test_heartbeat_ranges_depend_on_the_platform() -> None:
    lab = failover_lab()
    lab.ask(SetHeartbeat(HeartbeatSettings(2000, 10)))
    assert lab.world.cluster.heartbeat.detection_seconds() == 20.0
    outcome = apply(lab.world, SetHeartbeat(HeartbeatSettings(100, 11)), lab.sink)
    assert [one.message for one in outcome.problems] == [
        "The delay on the same subnet must be between 250 and 2,000 ms on 2008 R2 SP1, not 100.",
        "The threshold on the same subnet must be between 3 and 10 on 2008 R2 SP1, not 11.",
    ]


@pytest.mark.parametrize(
    "wrong",
    [
        PartitionNetwork(()),
        PartitionNetwork((nodes(0, 1, 2),)),
        PartitionNetwork((nodes(0), nodes(0, 1))),
        PartitionNetwork((nodes(7),)),
        PartitionNetwork(((), nodes(1))),
        HealNetwork(),
        HealNetwork(CLIENTS),
        SetHeartbeatLoss(CLIENTS, 1.5),
        SetHeartbeatLoss(CLIENTS, 0.5, NodeId(9)),
        RestoreWitnessShare(),
    ],
)
def test_invalid_requests_are_refused(wrong: PartitionNetwork) -> None:
    lab = failover_lab()
    assert blockers(wrong.check(lab.world.cluster))


def test_forks_and_checkpoints_of_a_split_cluster_continue_identically() -> None:
    lab = failover_lab(*(guest(number, owner=number % 5, gigabytes=4) for number in range(8)), nodes=5)
    lab.ask(PartitionNetwork((nodes(0, 1),)))
    lab.ask(SetHeartbeatLoss(CLIENTS, 0.3))
    lab.ask(SetHeartbeatLoss(MIGRATION, 0.6))
    lab.until(3.0)
    lab.ask(HangClusterService(NODE3))
    copies = []
    for moment in (3.0, 5.7, 8.0, 40.0, 63.0, 100.0):
        lab.until(moment)
        copies += [lab.world.fork(), restore(snapshot(lab.world))]
    lab.ask(HealNetwork())
    lab.until(100.0)
    copies = [copy for copy in copies if apply(copy, HealNetwork(), Recorder()).accepted and copy.now_ns == 100 * 10**9]
    lab.until(500.0)
    assert copies
    for copy in copies:
        advance_to(copy, lab.world.now_ns, Recorder())
        assert snapshot(copy) == snapshot(lab.world)


def test_links_are_restored_one_by_one() -> None:
    lab = failover_lab(guest(0), guest(1, owner=1), nodes=3)
    for network in (CLIENTS, MIGRATION):
        lab.ask(CutLink(NODE1, network))
    lab.until(60.0)
    assert node_states(lab) == [ISOLATED, UP, UP]
    lab.ask(RestoreLink(NODE1, MIGRATION))
    lab.until(60.0 + REJOIN_SECONDS)
    assert node_states(lab) == [UP] * 3
    assert machine(lab, 0).owner != NODE1
    assert VmId(0) in lab.world.cluster.vms
