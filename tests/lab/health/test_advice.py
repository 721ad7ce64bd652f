"""Findings and reports say what an administrator would: the important VM, the cause, and the cost."""

from datetime import date

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.vms import Priority
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.rules.storage.storage_access import storage_networks
from hvgui.cluster.rules.versions import releases_title
from hvgui.cluster.values.ids import LunId, NodeId, VmId, VolumeId
from hvgui.engine.new_world import new_world
from hvgui.exchange.reports.health_report import health_html
from hvgui.exchange.reports.maintenance_report import maintenance_report
from hvgui.lab.batch.runbook import replay_as_runbook
from hvgui.lab.health.check import first_look
from hvgui.requests.checks.migration.migration_networks import migration_network
from hvgui.requests.core.problems import vm_names
from hvgui.requests.failover.failover_policy import SetFailoverPolicy
from hvgui.requests.findings.parts import some_vms
from hvgui.requests.health.report import HealthFinding
from tests.harness.answers.made_up_night import made_up_night
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.engine.pool_labs import pool_record


def five_vms(priority_of_last: Priority = Priority.MEDIUM) -> Cluster:
    vms = [*(small_vm(number, number % 4) for number in range(4)), replace(small_vm(4), priority=priority_of_last)]
    return Cluster(small_record(tuple(vms), 4, PROFILES["2019"]))


def finding_of(cluster: Cluster, key: str) -> HealthFinding:
    (finding,) = (finding for finding in first_look(cluster).findings if finding.key.startswith(key))
    return finding


def test_list_that_is_cut_begins_with_the_highest_priority() -> None:
    cluster = five_vms(Priority.HIGH)
    assert vm_names(cluster, list(cluster.vms)) == "VM04, VM00, VM01 and 2 more"
    assert vm_names(cluster, [VmId(4), VmId(0)]) == "VM00 and VM04"
    assert some_vms(cluster, list(cluster.vms)) == "VM04 and 4 more VMs"
    assert some_vms(five_vms(), list(cluster.vms)) == "5 VMs"


def test_vm_that_may_restart_gets_a_priority_that_drains_live_migrate() -> None:
    fix = finding_of(five_vms(Priority.NO_AUTO_START), "no-restart").fix
    (request,) = fix.requests
    assert isinstance(request, SetFailoverPolicy) and request.priority is Priority.MEDIUM
    assert fix.advice == "Give it the priority Medium."


def test_redirected_access_points_to_the_paths_first() -> None:
    cluster = five_vms()
    cluster.put(replace(cluster.volumes[VolumeId(0)], state=VolumeState.REDIRECTED))
    fix = finding_of(cluster, "storage:volume1").fix
    assert fix.advice.startswith("Check each node's paths") and fix.label == "Turn off"
    cluster.put(replace(cluster.luns[LunId(0)], paths=(NodeId(0), NodeId(1), NodeId(3))))
    fix = finding_of(cluster, "storage:volume1").fix
    assert fix.advice.startswith("Restore the paths from NODE3 to LUN1.") and not fix.requests


def test_slow_link_names_its_node_and_its_cost() -> None:
    for is_for_migration in (True, False):
        cluster = five_vms()
        used = migration_network(cluster, cluster.vms[VmId(0)], NodeId(1))
        (network,) = (network for network in cluster.networks.values() if (network == used) is is_for_migration)
        for link in [link for link in cluster.links.values() if link.network == network.id]:
            cluster.put(replace(link, bytes_per_second=GIGABIT if link.node == 0 else 10 * GIGABIT))
        finding = finding_of(cluster, "validate:network.speed")
        assert finding.title == f"NODE1 is connected to {network.name} at only 1 Gbit/s"
        assert finding.objects[0].name == "NODE1"
        cost = "about 1 min for 8 GB of uncompressed memory, instead of about 7" if is_for_migration else "10 times"
        assert cost in finding.consequence
        assert finding.severity is (HealthSeverity.WARNING if is_for_migration else HealthSeverity.INFO)


def test_slow_link_of_a_pool_is_one_finding() -> None:
    cluster = Cluster(pool_record())
    for network in storage_networks(cluster, NodeId(1)):
        cluster.put(replace(cluster.links[NodeId(1), network], bytes_per_second=GIGABIT))
    (finding,) = (finding for finding in first_look(cluster).findings if finding.kind == "validate")
    assert finding.title.startswith(cluster.nodes[NodeId(1)].name) and "repairs are slower" in finding.consequence


def test_same_fault_comes_first_on_the_vm_of_higher_priority() -> None:
    cluster = five_vms(Priority.HIGH)
    for vm in list(cluster.vms.values()):
        cluster.put(replace(vm, possible_owners=(vm.owner,)))
    assert first_look(cluster).findings[0].key == "one-owner:vm04"


def test_runbook_and_reports_call_nodes_by_their_own_release() -> None:
    cluster = five_vms()
    for node in list(cluster.nodes.values()):
        system = "Microsoft Windows Server 2022 Datacenter"
        cluster.put(replace(node, installation=replace(node.installation, system=system)))
    platform = "2022 (functional level of 2019)"
    assert replay_as_runbook(new_world(cluster.record()), (), 0).platform == platform
    assert f"Windows Server {platform}" in "".join(health_html(first_look(cluster), cluster, created=date(2026, 1, 1)))
    assert f"Windows Server {platform}" in maintenance_report(made_up_night(), cluster)
    assert releases_title(cluster) == "2022"


def test_node_card_names_the_vm_of_the_highest_priority() -> None:
    cluster = five_vms()
    for vm in list(cluster.vms.values()):
        priority = Priority.MEDIUM if vm.name == "VM04" else Priority.LOW
        cluster.put(replace(vm, possible_owners=(vm.owner,), priority=priority))
    assert first_look(cluster).cards[0].answer.startswith("VM04 and 4 more VMs")
