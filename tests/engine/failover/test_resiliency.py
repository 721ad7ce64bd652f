"""Compute and storage resiliency of 2016 and later: isolated and quarantined nodes, and what happens to their VMs."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.failover import ResiliencyLevel, ResiliencySettings
from hvgui.cluster.records.nodes import NodeState, ServiceState
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.storage import LunUse
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.values.ids import LunId, NodeId, SanId
from hvgui.engine.cluster_service.joining import REJOIN_SECONDS
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.lab.what_if.trial import run_trial
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.failover.fault_domains import SetFaultDomain, SetPreferredSite
from hvgui.requests.failover.quorum import FailWitnessShare, RestoreWitnessShare, SetQuorum
from hvgui.requests.failover.resiliency import ClearQuarantine, SetResiliency, SetVmResiliency
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.network.cluster_networks import CutLink, HealNetwork, PartitionNetwork
from hvgui.requests.nodes.failures import CrashClusterService, CrashNode, PowerOnNode
from hvgui.requests.nodes.membership import EvictNode, StartClusterService, StopClusterService
from hvgui.requests.nodes.pause_and_drain import PauseNode, ResumeNode
from hvgui.requests.storage.sans import FailSan, RestoreSan
from hvgui.requests.storage.shared_volumes import AddFileShare, MoveCoordinator, RemoveSharedVolume
from tests.harness.engine.chaos_labs import violations
from tests.harness.engine.engine_world import CLIENTS, NODE1, NODE2, NODE3, VM, Lab, guest, lab_record
from tests.harness.engine.failover_labs import PATIENT, failover_lab, machine, node_states, vm_locations

TODAY = PROFILES["2022"]
ISOLATION = 247.5
"""ResiliencyDefaultPeriod and the regroup."""


def lab_2022(*vms_owners: int) -> Lab:
    """Three Windows Server 2022 nodes with a threshold of five heartbeats, and a VM on each listed node."""
    vms = (replace(guest(row, owner), failover=PATIENT) for row, owner in enumerate(vms_owners or (0,)))
    return failover_lab(*vms, profile=TODAY)


def cut_off(lab: Lab, node: NodeId) -> None:
    lab.ask(PartitionNetwork(groups=((node,),)))
    lab.until_event("node-isolated", 10.0)


@pytest.mark.parametrize("year", ["2012 R2", "2022"])
def test_vms_of_a_crashed_node_start_elsewhere_four_minutes_later_from_2016_on(year: str) -> None:
    lab = failover_lab(replace(guest(), failover=PATIENT), profile=PROFILES[year])
    lab.ask(CrashNode(NODE1))
    began = lab.until_event("failover-began", 600.0).time_ns / 1e9
    expected = 5.0 + (ISOLATION if year == "2022" else 0.0)
    assert expected <= began <= expected + 1.0
    lab.until_quiet()
    assert machine(lab).state is VmState.RUNNING


def test_node_that_returns_in_time_keeps_its_vms() -> None:
    """On a Cluster Shared Volume they pause immediately, because an isolated node isn't a member of the cluster."""
    lab = lab_2022(2, 0)
    cut_off(lab, NODE3)
    assert lab.world.cluster.nodes[NODE3].state is NodeState.ISOLATED
    assert vm_locations(lab) == [(2, VmState.PAUSED_CRITICAL), (0, VmState.RUNNING)]
    assert machine(lab).assigned_bytes > 0
    assert violations(lab.world) == []
    lab.until(60.0)
    lab.ask(HealNetwork())
    lab.until_event("runs-on", 20.0)
    assert vm_locations(lab) == [(2, VmState.RUNNING), (0, VmState.RUNNING)]
    assert "isolation-ended" in lab.codes
    assert "vm-lost" not in lab.codes
    assert lab.world.cluster.nodes[NODE3].isolated_since_ns is None


def test_vms_fail_over_when_their_node_does_not_return_in_time() -> None:
    lab = lab_2022(2)
    cut_off(lab, NODE3)
    isolated = lab.seconds
    lab.world = restore(snapshot(lab.world))
    began = lab.until_event("failover-began", 300.0).time_ns / 1e9
    assert began == pytest.approx(isolated + ISOLATION)
    assert violations(lab.world) == []
    lab.until_quiet()
    owner, state = vm_locations(lab)[0]
    assert (owner in (0, 1), state) == (True, VmState.RUNNING)


def test_vm_can_have_its_own_resiliency_period() -> None:
    lab = lab_2022(2, 2)
    lab.ask(SetVmResiliency(VM, resiliency_seconds=30.0))
    cut_off(lab, NODE3)
    isolated = lab.seconds
    first, second = (lab.until_event("failover-began", 300.0) for _ in range(2))
    assert (first.vm, first.time_ns / 1e9) == (0, pytest.approx(isolated + 37.5))
    assert (second.vm, second.time_ns / 1e9) == (1, pytest.approx(isolated + ISOLATION))


def test_vms_without_a_resiliency_period_leave_an_isolated_node_immediately() -> None:
    """`ResiliencyDefaultPeriod` 0, and a VM whose group has its own `ResiliencyPeriod`."""
    lab = lab_2022(2, 2)
    lab.ask(SetResiliency(ResiliencySettings(default_period_seconds=0.0)))
    lab.ask(SetVmResiliency(VM, resiliency_seconds=60.0))
    said = lab.api.forecast("crash-node", node="NODE3").message
    assert "1 min while the node is isolated, 47 s to start" in said
    cut_off(lab, NODE3)
    isolated = lab.seconds
    lab.until(isolated + 100.0)
    began = [(event.vm, event.time_ns / 1e9) for event in lab.sink.events if event.code == "failover-began"]
    assert began == [(1, pytest.approx(isolated)), (0, pytest.approx(isolated + 67.5))]


def test_a_node_without_clustered_vms_is_down_and_not_isolated() -> None:
    """Only nodes that host VM roles are isolated when the others lose contact with them."""
    lab = lab_2022(0)
    for node in (NODE2, NODE3):
        lab.ask(PartitionNetwork(groups=((node,),)))
        lab.until_event("node-removed", 10.0)
        lab.ask(HealNetwork())
        lab.until_event("node-up", 20.0)
    assert "node-isolated" not in lab.codes


def test_isolation_ends_without_promising_failover_when_quorum_is_lost() -> None:
    lab = Lab(on_share(lab_2022(2, 0).world.cluster.record()))
    cut_off(lab, NODE3)
    lab.ask(CrashNode(NODE1))
    lab.ask(CrashNode(NODE2))
    said = lab.until_event("isolation-over", 300.0).message
    assert said.endswith("and its VMs can't start on other nodes because the cluster has no quorum")
    assert "unmonitored-moved" not in lab.codes
    assert machine(lab).state is VmState.CRITICAL


def test_shorter_period_applies_to_nodes_that_are_already_isolated() -> None:
    lab = lab_2022(2)
    cut_off(lab, NODE3)
    lab.until(60.0)
    lab.ask(SetResiliency(ResiliencySettings(default_period_seconds=10.0)))
    assert {event.time_ns for event in lab.sink.events if event.code == "failover-began"} == {60 * 10**9}


def test_a_migration_from_an_isolated_node_fails_and_its_vm_stays() -> None:
    lab = lab_2022(2)
    lab.ask(PartitionNetwork(groups=((NODE3,),)))
    lab.until(4.0)
    lab.ask(HealNetwork())
    lab.ask(LiveMigrate(VM, NODE1))
    lab.until(8.0)
    cut_off(lab, NODE3)
    assert machine(lab).task is None
    assert vm_locations(lab) == [(2, VmState.PAUSED_CRITICAL)]


def test_a_node_is_quarantined_when_it_is_isolated_for_the_third_time_within_an_hour() -> None:
    """Once it communicates again, its VMs are live migrated away, and it stays out for two hours."""
    lab = lab_2022(2, 0)
    for turn in range(3):
        lab.until(turn * 100.0)
        cut_off(lab, NODE3)
        lab.ask(HealNetwork())
        lab.until_event("isolation-ended", 60.0)
    assert {"node-quarantined", "quarantined-node-tried"} <= set(lab.codes)
    lab.until_event("live-migrate-succeeded", 200.0)
    lab.until(lab.seconds + 1.0)
    assert "service-stopped" in lab.codes
    node = lab.world.cluster.nodes[NODE3]
    assert (vm_locations(lab)[0][1], vm_locations(lab)[0][0] != 2) == (VmState.RUNNING, True)
    assert node.quarantined_until_ns is not None
    assert [one.code for one in blockers(StartClusterService(NODE3).check(lab.world.cluster))] == ["quarantined"]
    cleared = lab.fork()
    cleared.ask(ClearQuarantine(NODE3))
    cleared.until_event("node-up", 20.0)
    lab.until_event("node-up", 7_300.0)
    assert lab.world.now_ns >= node.quarantined_until_ns


@pytest.mark.parametrize(
    "settings",
    [
        ResiliencySettings(default_period_seconds=0.0, quarantine_threshold=2),
        ResiliencySettings(ResiliencyLevel.SPECIAL_HEARTBEAT, quarantine_threshold=2),
        ResiliencySettings(quarantine_threshold=2),
    ],
)
def test_a_quarantined_node_whose_vms_are_gone_does_not_join(settings: ResiliencySettings) -> None:
    """Each loss of a node counts, whether or not it was isolated. Event 1675: it can't join."""
    lab = lab_2022(2)
    lab.ask(SetResiliency(settings))
    for _ in range(2):
        lab.ask(CrashNode(NODE3))
        lab.until(lab.seconds + 10.0)
        lab.ask(PowerOnNode(NODE3))
        lab.until(lab.seconds + 400.0)
    assert lab.codes.count("node-up") == 1
    assert lab.codes.count("quarantined-node-tried") == 1
    said = lab.world.cluster.operations.ended[-1].message
    assert said == "NODE3 has started. It didn't join the cluster because it is quarantined."
    node = lab.world.cluster.nodes[NODE3]
    assert (node.state, node.service, node.isolated_since_ns) == (NodeState.DOWN, ServiceState.STOPPED, None)
    assert (machine(lab).state, vm_locations(lab)[0][0] != 2) == (VmState.RUNNING, True)
    assert violations(lab.world) == []


@pytest.mark.slow
def test_quarantine_can_last_until_it_is_cleared() -> None:
    """`QuarantineDuration` 0xFFFFFFFF."""
    lab = lab_2022(2)
    lab.ask(SetResiliency(ResiliencySettings(quarantine_threshold=1, quarantine_seconds=float(0xFFFF_FFFF))))
    lab.ask(CrashClusterService(NODE3))
    said = next(event.message for event in lab.sink.events if event.code == "node-quarantined")
    assert said.endswith("It can't join until its quarantine is cleared")
    lab.until(100_000.0)
    assert node_states(lab)[2] is NodeState.DOWN
    lab.ask(ClearQuarantine(NODE3))
    lab.until_event("node-up", 20.0)


CUT, HEAL = PartitionNetwork(((NODE1,),)), HealNetwork()


@pytest.mark.parametrize(
    ("before", "state"),
    [
        ((PauseNode(NODE1), CUT, HEAL), NodeState.PAUSED),
        ((StopClusterService(NODE1), CUT, HEAL), NodeState.UP),
        ((StopClusterService(NODE1), CrashClusterService(NODE1)), NodeState.UP),
        ((PauseNode(NODE1), StopClusterService(NODE1), ResumeNode(NODE1), CUT, HEAL), NodeState.UP),
        ((PauseNode(NODE1), *(CUT, HEAL) * 3), NodeState.PAUSED),
    ],
)
def test_returning_node_is_paused_only_if_paused_manually(before: tuple[Request, ...], state: NodeState) -> None:
    """Its VM takes two minutes to leave. The last node is isolated three times, and quarantined for two hours."""
    lab = failover_lab(guest(gigabytes=16), profile=TODAY)
    for number, request in enumerate(before):
        lab.until(30.0 * number)
        lab.ask(request)
    lab.until(8_000.0 if len(before) > 5 else 500.0)
    assert node_states(lab)[0] is state


def test_at_most_a_quarter_of_the_nodes_are_quarantined_at_a_time() -> None:
    """This is an estimate: one node in clusters of up to seven."""
    lab = lab_2022()
    lab.ask(SetResiliency(ResiliencySettings(quarantine_threshold=1)))
    for node in (NODE2, NODE3):
        lab.ask(CrashClusterService(node))
        lab.until(lab.seconds + 100.0)
    assert lab.codes.count("node-quarantined") == 1
    assert [one.quarantined_until_ns is not None for one in lab.world.cluster.nodes.values()] == [False, True, False]


def test_resiliency_estimates_are_platform_settings() -> None:
    """No published source says how many nodes can be quarantined, or when a crashed Cluster service restarts."""
    rules = replace(TODAY.failures, quarantined_share=0.7, service_restart_seconds=10.0)
    lab = failover_lab(guest(), profile=replace(TODAY, failures=rules))
    lab.ask(SetResiliency(ResiliencySettings(quarantine_threshold=1)))
    for node in (NODE2, NODE3):
        lab.ask(CrashClusterService(node))
        assert lab.world.cluster.nodes[node].service is ServiceState.CRASHED
        lab.until(lab.seconds + 11.0)
        assert lab.world.cluster.nodes[node].service is not ServiceState.CRASHED
    assert lab.codes.count("node-quarantined") == 2


@pytest.mark.parametrize(
    ("year", "outage", "survives"), [("2012 R2", 90.0, False), ("2022", 90.0, True), ("2022", 1_801.0, False)]
)
def test_vms_without_storage_pause_for_half_an_hour_from_2016_on(year: str, outage: float, survives: bool) -> None:
    lab = failover_lab(replace(guest(), failover=PATIENT), profile=PROFILES[year])
    lab.ask(FailSan(SanId(0)))
    lab.until(1.0)
    assert machine(lab).state is VmState.PAUSED_CRITICAL
    lab.until(outage)
    lab.ask(RestoreSan(SanId(0)))
    assert ("vm-lost" not in lab.codes) is survives
    assert (machine(lab).state is VmState.RUNNING) is survives


def test_vm_set_not_to_pause_fails_without_its_disks() -> None:
    lab = lab_2022()
    lab.ask(SetVmResiliency(VM, storage_pause_seconds=0.0))
    back = lab.fork()
    lab.ask(FailSan(SanId(0)))
    assert machine(lab).state is VmState.RUNNING
    assert lab.until_event("vm-lost", 70.0).time_ns == 60 * 10**9
    back.ask(FailSan(SanId(0)))
    back.until(30.0)
    back.ask(RestoreSan(SanId(0)))
    back.until(100.0)
    assert (machine(back).state, "paused-critical" in back.codes) == (VmState.RUNNING, False)


def test_vm_running_without_its_disks_pauses_once_pausing_is_enabled() -> None:
    lab = Lab(lab_record(replace(guest(), storage_pause_seconds=0.0), profile=PROFILES["2022"]))
    lab.ask(FailSan(SanId(0)))
    assert lab.vm.state is VmState.RUNNING
    lab.ask(SetVmResiliency(VM, storage_pause_seconds=600.0))
    assert lab.vm.state is VmState.PAUSED_CRITICAL


def test_storage_timeout_can_be_extended_while_a_vm_is_paused() -> None:
    """Settings that the request omits are unchanged."""
    lab = lab_2022()
    lab.ask(SetVmResiliency(VM, resiliency_seconds=600.0, storage_pause_seconds=60.0))
    lab.ask(FailSan(SanId(0)))
    lab.until(30.0)
    lab.ask(SetVmResiliency(VM, storage_pause_seconds=120.0))
    assert lab.until_event("vm-lost", 200.0).time_ns == 120 * 10**9
    assert machine(lab).resiliency_seconds == 600.0


@pytest.mark.parametrize(
    ("seconds", "action"), [(1_800.0, "Pause -AutomaticCriticalErrorActionTimeout 30"), (0.0, "None")]
)
def test_pause_follows_the_critical_error_action(seconds: float, action: str) -> None:
    written = SetVmResiliency(VM, storage_pause_seconds=seconds).statements(lab_2022().world.cluster)
    assert written.endswith(f" | Set-VM -AutomaticCriticalErrorAction {action}")


@pytest.mark.parametrize("minutes", [0.5, 1_441.0])
def test_vms_stay_paused_without_storage_for_1_to_1440_minutes(minutes: float) -> None:
    problems = SetVmResiliency(VM, storage_pause_seconds=60.0 * minutes).check(lab_2022().world.cluster)
    assert [one.code for one in problems] == ["range"]


def on_share(lab_record: ClusterRecord) -> ClusterRecord:
    """The same cluster with its volume as an SMB 3 share of a Scale-Out File Server."""
    return replace(lab_record, volumes=tuple(replace(one, share="\\\\SOFS1\\VMs") for one in lab_record.volumes))


def test_vms_on_a_file_share_keep_running_unmonitored_while_their_node_is_isolated() -> None:
    lab = Lab(on_share(lab_2022(2, 0).world.cluster.record()))
    cut_off(lab, NODE3)
    assert "vms-unmonitored" in lab.codes
    assert vm_locations(lab) == [(2, VmState.RUNNING), (0, VmState.RUNNING)]
    assert violations(lab.world) == []
    assert [one.code for one in LiveMigrate(VM, NODE1).check(lab.world.cluster)] == ["isolated"]
    assert "Wait until its VMs have started" in str(EvictNode(NODE3).check(lab.world.cluster)[0])
    isolated = lab.seconds
    back = lab.fork()
    back.ask(HealNetwork())
    back.until_event("vms-monitored", 20.0)
    assert vm_locations(back)[0] == (2, VmState.RUNNING)
    began = lab.until_event("failover-began", 300.0).time_ns / 1e9
    assert began == pytest.approx(isolated + ISOLATION)
    lab.until_quiet()
    assert "unmonitored-moved" in lab.codes
    assert "vm-lost" in lab.codes, "turned off on the isolated node as it starts elsewhere"
    assert (vm_locations(lab)[0][0] != 2, vm_locations(lab)[0][1]) == (True, VmState.RUNNING)


def test_a_lun_becomes_a_file_share_and_has_no_coordinator_to_move() -> None:
    record = lab_record(profile=TODAY)
    luns = tuple(replace(lun, use=LunUse.AVAILABLE) for lun in record.luns)
    lab = Lab(replace(record, volumes=(), luns=luns))
    lab.ask(AddFileShare(LunId(0), "SOFS1", "VMs"))
    (volume,) = lab.world.cluster.volumes.values()
    assert (volume.name, volume.path) == ("VMs", "\\\\SOFS1\\VMs")
    problems = blockers(MoveCoordinator(volume.id, NODE2).check(lab.world.cluster))
    assert [one.code for one in problems] == ["is-share"]
    lab.ask(RemoveSharedVolume(volume.id))
    assert not lab.world.cluster.volumes


def test_vms_start_in_their_own_site_first() -> None:
    """The nodes in the other site have fewer VMs, and would otherwise be selected."""
    sites = ("North", "North", "South")
    vms = tuple(replace(guest(row, owner), failover=PATIENT) for row, owner in enumerate((0, 1, 1)))
    lab = failover_lab(*vms, profile=TODAY)
    for node, site in enumerate(sites):
        lab.ask(SetFaultDomain(NodeId(node), site))
    preferring = lab.fork()
    preferring.ask(SetPreferredSite("South", VM))
    for one, owner in ((lab, 1), (preferring, 2)):
        one.ask(CrashNode(NODE1))
        one.until_quiet()
        assert vm_locations(one)[0] == (owner, VmState.RUNNING)


def test_what_if_includes_the_isolation_period_of_a_failed_node() -> None:
    """Windows Server 2022, power off: five minutes were measured."""
    outcome = run_trial(lab_2022(0).world, WhatIfCase(WhatIfKind.CRASH, (NODE1,)))
    assert outcome.longest_down_seconds == pytest.approx(300.0, abs=3.0)


def test_no_vm_starts_without_quorum() -> None:
    """Isolation applies only if the rest of the cluster continues. Otherwise the cluster services stop as usual."""
    lab = lab_2022(2)
    lab.ask(PartitionNetwork(groups=((NODE1,), (NODE2,), (NODE3,))))
    lab.until_event("quorum-lost", 20.0)
    assert machine(lab).state is VmState.CRITICAL


def test_restored_witness_votes_again_within_15_minutes() -> None:
    """`WitnessRestartInterval`. Until then, the votes are shared among the remaining nodes."""
    lab = failover_lab(guest(), nodes=2, profile=TODAY)
    lab.ask(SetQuorum(QuorumModel.NODE_AND_SHARE, witness_share="\\\\files\\witness"))
    assert quorum_status(lab.world.cluster).tally.votes == 3
    lab.ask(FailWitnessShare())
    assert quorum_status(lab.world.cluster).tally.votes == 1
    lab.until(60.0)
    lab.ask(RestoreWitnessShare())
    assert lab.until_event("witness-online", 900.0).time_ns == 900 * 10**9
    assert quorum_status(lab.world.cluster).tally.votes == 3


def test_unreachable_file_share_witness_logs_event_1564() -> None:
    """The nodes still communicate over the other network."""
    lab = failover_lab(guest(), nodes=2, profile=TODAY)
    lab.ask(SetQuorum(QuorumModel.NODE_AND_SHARE, witness_share="\\\\files\\witness", share_network=CLIENTS))
    for node in (NODE1, NODE2):
        lab.ask(CutLink(node, CLIENTS))
    assert [event.number for event in lab.sink.events if event.code == "witness-failed"] == [1564]
    assert len(quorum_status(lab.world.cluster).active) == 2


def test_unreachable_cloud_witness_logs_event_1658() -> None:
    lab = failover_lab(guest(), nodes=2, profile=TODAY)
    lab.ask(SetQuorum(QuorumModel.NODE_AND_CLOUD, cloud_account="witness"))
    lab.ask(FailWitnessShare())
    assert [event.number for event in lab.sink.events if event.level is Level.ERROR] == [1658]


def test_crash_forecast_breaks_down_the_downtime() -> None:
    lab = lab_2022(0)
    said = lab.api.forecast("crash-node", node="NODE1").message
    assert said.startswith("1 virtual machine will be restarted within 5 min")
    assert "until the heartbeats time out" in said
    assert "4 min while the node is isolated" in said
    before = failover_lab(replace(guest(), failover=PATIENT), profile=PROFILES["2012 R2"])
    said = before.api.forecast("crash-node", node="NODE1").message
    assert said.endswith("(5.0 s until the heartbeats time out, 47 s to start).")
    older = failover_lab(replace(guest(), failover=PATIENT), profile=PROFILES["2008 R2"])
    assert "isolated" not in older.api.forecast("crash-node", node="NODE1").message


@pytest.mark.parametrize("year", ["2012 R2", "2022"])
def test_cluster_service_crash_causes_only_a_short_pause_from_2016_on(year: str) -> None:
    """The other nodes notice immediately, and Windows restarts the service. Before that, the VMs start elsewhere."""
    lab = failover_lab(replace(guest(0, 2), failover=PATIENT), profile=PROFILES[year])
    lab.ask(CrashClusterService(NODE3))
    node = lab.world.cluster.nodes[NODE3]
    assert (node.state, node.service) == (NodeState.ISOLATED, ServiceState.CRASHED)
    if year == "2022":
        assert vm_locations(lab) == [(2, VmState.PAUSED_CRITICAL)]
        assert violations(lab.world) == []
        lab.world = restore(snapshot(lab.world))
    joined = lab.until_event("node-up", 200.0).time_ns / 1e9
    assert joined == 60.0 + REJOIN_SECONDS
    lab.until_quiet()
    assert ("failover-began" in lab.codes) is (year == "2012 R2")
    assert (machine(lab).state, vm_locations(lab)[0][0] == 2) == (VmState.RUNNING, year == "2022")


def test_vms_on_a_file_share_keep_running_while_the_cluster_service_restarts() -> None:
    lab = Lab(on_share(lab_2022(2).world.cluster.record()))
    lab.ask(CrashClusterService(NODE3))
    assert vm_locations(lab) == [(2, VmState.RUNNING)]
    lab.until_event("vms-monitored", 100.0)
    assert vm_locations(lab) == [(2, VmState.RUNNING)]
    assert not {"paused-critical", "vm-lost", "failover-began"} & set(lab.codes)


def test_level_1_isolates_nodes_only_with_a_known_cause() -> None:
    """`IsolateOnSpecialHeartbeat` applies to a crashed service or a partly reachable node, but not to a silent one."""
    lab = lab_2022(2)
    lab.ask(SetResiliency(ResiliencySettings(level=ResiliencyLevel.SPECIAL_HEARTBEAT)))
    crashed, silent = lab.fork(), lab.fork()
    crashed.ask(CrashClusterService(NODE3))
    assert crashed.world.cluster.nodes[NODE3].isolated_since_ns is not None
    crashed.until_event("runs-on", 100.0)
    assert vm_locations(crashed) == [(2, VmState.RUNNING)]
    silent.ask(PartitionNetwork(groups=((NODE3,),)))
    assert silent.until_event("failover-began", 10.0).time_ns / 1e9 == pytest.approx(5.0, abs=1.0)
    assert "node-isolated" not in silent.codes


def test_world_starts_with_the_isolated_nodes_from_its_record() -> None:
    """Their period restarts, and then expires."""
    lab = lab_2022(2)
    cut_off(lab, NODE3)
    anew = Lab(lab.world.cluster.record())
    assert violations(anew.world) == []
    assert anew.until_event("failover-began", 300.0).time_ns / 1e9 == pytest.approx(ISOLATION)
