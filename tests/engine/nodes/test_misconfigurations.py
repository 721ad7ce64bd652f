"""Misconfigured nodes: the effects on the cluster, what validation finds, and recovery once they are fixed."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.nodes import NODE_BOOT_SECONDS, NodeState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.misconfigurations import Misconfiguration, is_misconfigured
from hvgui.cluster.values.ids import NodeId
from hvgui.engine.cluster_service.joining import REJOIN_SECONDS
from hvgui.engine.run import advance_to
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Recorder
from hvgui.requests.core.problems import blockers
from hvgui.requests.nodes.failures import CrashNode, MisconfigureNode, PowerOnNode, SetNodeRight
from hvgui.requests.nodes.membership import StartClusterService
from hvgui.requests.vms.lifecycle import StartVm
from tests.harness.engine.engine_world import NODE1, NODE2, Lab, guest
from tests.harness.engine.failover_labs import failover_lab, node_states, vm_locations

UP, DOWN, ISOLATED = NodeState.UP, NodeState.DOWN, NodeState.ISOLATED
LAST = NodeId(2)


def _in_a_domain(lab: Lab) -> Lab:
    for node in list(lab.world.cluster.nodes.values()):
        lab.world.cluster.put(replace(node, domain="lab.example"))
    return lab


def test_a_firewall_that_blocks_cluster_traffic_cuts_a_node_off() -> None:
    lab = failover_lab(guest(0), guest(1, owner=1))
    asked = MisconfigureNode(NODE1, Misconfiguration.FIREWALL)
    assert [one.code for one in asked.check(lab.world.cluster)] == ["cut-off"]
    lab.ask(asked)
    assert lab.sink.events[-1].message.startswith("The firewall of NODE1 blocks cluster traffic")
    assert lab.world.cluster.nodes[NODE1].silent_since_ns == 0
    twin = restore(snapshot(lab.world))
    lab.until(60.0)
    assert node_states(lab) == [ISOLATED, UP, UP]
    assert vm_locations(lab)[0][1] is VmState.RUNNING, "it runs elsewhere"
    assert vm_locations(lab)[0][0] != NODE1
    advance_to(twin, lab.world.now_ns, Recorder())
    assert snapshot(twin) == snapshot(lab.world)
    lab.ask(SetNodeRight(NODE1, Misconfiguration.FIREWALL))
    lab.until(60.0 + REJOIN_SECONDS + 1.0)
    assert node_states(lab) == [UP] * 3


def test_node_removed_from_its_domain_keeps_running_but_cannot_rejoin() -> None:
    lab = _in_a_domain(failover_lab())
    lab.ask(MisconfigureNode(NODE1, Misconfiguration.DOMAIN))
    lab.until(30.0)
    assert node_states(lab) == [UP] * 3, "who is in stays in"
    lab.ask(CrashNode(NODE1))
    lab.until(40.0)
    lab.ask(PowerOnNode(NODE1))
    lab.until(40.0 + NODE_BOOT_SECONDS + 60.0)
    assert node_states(lab)[0] is ISOLATED
    told = [event.message for event in lab.sink.events if event.code == "node-waits"]
    why = "it isn't joined to the cluster's domain. Join it to the domain."
    assert told == [f"NODE1 has started and is waiting to join the cluster because {why}"]
    lab.ask(SetNodeRight(NODE1, Misconfiguration.DOMAIN))
    lab.until(lab.seconds + REJOIN_SECONDS + 1.0)
    assert node_states(lab)[0] is UP
    assert lab.world.cluster.nodes[NODE1].domain == "lab.example"


def test_firmware_change_applies_at_the_next_start() -> None:
    lab = failover_lab(guest(0, state=VmState.OFF))
    lab.ask(MisconfigureNode(NODE1, Misconfiguration.VIRTUALISATION))
    assert "after its next start" in lab.sink.events[-1].message
    assert blockers(StartVm(lab.vm.id).check(lab.world.cluster)) == ()
    lab.ask(CrashNode(NODE1))
    lab.ask(PowerOnNode(NODE1))
    lab.until(NODE_BOOT_SECONDS + 1.0)
    lab.world.cluster.put(replace(lab.vm, owner=NODE1))
    assert [one.code for one in blockers(StartVm(lab.vm.id).check(lab.world.cluster))] == ["no-virtualisation"]
    lab.ask(CrashNode(NODE1))
    lab.ask(SetNodeRight(NODE1, Misconfiguration.VIRTUALISATION))
    assert lab.world.cluster.nodes[NODE1].hardware_virtualisation, "a node that is off is set at once"


def test_manual_cluster_service_stays_stopped_after_a_restart() -> None:
    lab = failover_lab()
    lab.ask(MisconfigureNode(NODE2, Misconfiguration.CLUSTER_SERVICE))
    lab.ask(CrashNode(NODE2))
    lab.until(20.0)
    lab.ask(PowerOnNode(NODE2))
    lab.until(20.0 + NODE_BOOT_SECONDS + 60.0)
    assert node_states(lab)[1] is DOWN
    assert lab.world.cluster.nodes[NODE2].has_power
    assert "service doesn't start automatically" in lab.sink.events[-1].message
    lab.ask(StartClusterService(NODE2))
    lab.until(lab.seconds + REJOIN_SECONDS + 1.0)
    assert node_states(lab)[1] is UP


@pytest.mark.parametrize("wrong", list(Misconfiguration), ids=lambda one: one.value)
def test_each_misconfiguration_is_applied_once_and_fixed_once(wrong: Misconfiguration) -> None:
    lab = _in_a_domain(failover_lab(profile=PROFILES["2012 R2"]))
    before = lab.world.cluster.nodes[LAST]
    assert blockers(SetNodeRight(LAST, wrong).check(lab.world.cluster))
    lab.ask(MisconfigureNode(LAST, wrong))
    assert is_misconfigured(lab.world.cluster, lab.world.cluster.nodes[LAST], wrong)
    assert lab.world.cluster.nodes[LAST].set_up_wrongly == (wrong.value,)
    assert blockers(MisconfigureNode(LAST, wrong).check(lab.world.cluster))
    lab.ask(SetNodeRight(LAST, wrong))
    assert lab.world.cluster.nodes[LAST] == before


def test_leaving_the_domain_is_refused_without_a_domain() -> None:
    lab = failover_lab()
    for node in list(lab.world.cluster.nodes.values()):
        lab.world.cluster.put(replace(node, domain=""))
    assert [one.code for one in MisconfigureNode(NODE1, Misconfiguration.DOMAIN).check(lab.world.cluster)] == [
        "no-domain"
    ]
