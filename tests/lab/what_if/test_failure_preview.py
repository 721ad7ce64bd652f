"""The forecast of any failure is what the lab then does, and it's never green on a guess."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.gaps import FactGap, FactGaps, GapCause, Topic
from hvgui.cluster.records.settings import FaultKind
from hvgui.cluster.records.vms import NetworkAdapter, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.incident import SpanState
from hvgui.cluster.results.incident_text import down_text
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import LunId, NodeId, SanId, VmId
from hvgui.cluster.values.units import GIB, nanoseconds
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Recorder, Silent
from hvgui.lab.failures.trial import outages_in
from hvgui.lab.forecasts.running.recovery import forecast_recovery
from hvgui.lab.what_if.failure_preview import preview_failure
from hvgui.requests.failover.quorum import FailWitnessShare, RestoreWitnessShare
from hvgui.requests.failover.repairs import RestoreLater, repair_of
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.network.cluster_networks import CutLink, PartitionNetwork
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.nodes.random_failures import StartChaos
from hvgui.requests.storage.pool import FailDrive
from hvgui.requests.storage.sans import FailLun, FailPath
from tests.harness.clusters.small_cluster import CLIENTS, MIGRATION, small_record, small_vm
from tests.harness.engine.engine_world import guest, lab_record
from tests.harness.engine.pool_labs import pool_record

NODE1, NODE2, NODE3 = map(NodeId, range(3))


def _world():
    vms = tuple(small_vm(number, owner=number) for number in range(3))
    return new_world(small_record(vms=vms, nodes=3, profile=PROFILES["2022"]))


def _preview(world, *requests):
    return preview_failure(world, requests, lambda: None)


def _vms(outages):
    return [vm for outage in outages for vm in outage.vms]


@pytest.mark.parametrize("back_after_seconds", [30.0, 600.0])
@pytest.mark.parametrize("failure", [CrashNode(NODE2), FailLun(LunId(0)), PartitionNetwork(((NODE3,),))], ids=repr)
def test_lab_does_what_was_forecast_even_if_it_is_saved_meanwhile(failure, back_after_seconds):
    world = _world()
    requests = (failure, RestoreLater(repair_of(failure), back_after_seconds))
    preview = _preview(world, *requests)
    recorder = Recorder()
    for request in requests:
        assert run.apply(world, request, recorder).accepted
    world = saved_world.restore(saved_world.snapshot(world))
    run.advance_to(world, nanoseconds(1_500.0), recorder)
    assert _vms(preview.outages) == _vms(outages_in(world, recorder)) != []
    assert not preview.offline
    assert not preview.lost_nodes
    assert preview.brief.rating is not Rating.BAD


def test_forecast_of_an_outage_in_progress_waits_for_the_planned_repair():
    world = _world()
    for request in (FailLun(LunId(0)), RestoreLater(repair_of(FailLun(LunId(0))), 30.0)):
        run.apply(world, request, Silent())
    assert forecast_recovery(world, [VmId(0)]).vms[VmId(0)].spans[-1].ended_ns == nanoseconds(30.0)


def test_repair_needs_its_object_and_a_time_but_no_failure_yet():
    cluster = _world().cluster
    assert not RestoreLater(PowerOnNode(NODE1), 30.0).check(cluster)
    assert RestoreLater(PowerOnNode(NodeId(9)), 30.0).refusals(cluster)
    assert RestoreLater(PowerOnNode(NODE1), 0.0).refusals(cluster)


def test_vm_that_is_migrating_anyway_is_not_shown_as_hit():
    world = _world()
    assert run.apply(world, LiveMigrate(VmId(0), NODE3), Silent()).accepted
    preview = _preview(world, CrashNode(NODE2))
    assert list(preview.targets) == [VmId(1)]
    assert [vm.vm for vm in _vms(preview.outages)] == [VmId(1)]


def test_partition_names_the_side_that_keeps_running():
    apart = ((NODE1, NODE2), (NODE3,))
    preview = _preview(_world(), PartitionNetwork(apart))
    assert preview.brief.sentence == "VM02 would be down"
    assert preview.brief.outcome.startswith("The cluster will keep running on NODE1 and NODE2")
    assert preview.lost_nodes == (NODE3,)
    assert not _preview(_world(), PartitionNetwork(apart, MIGRATION)).lost_nodes
    nobody = _preview(_world(), PartitionNetwork(((NODE1,), (NODE2,), (NODE3,))))
    assert (nobody.has_quorum, nobody.brief.rating) == (False, Rating.BAD)


@pytest.mark.parametrize("failure", [CrashNode(NODE3), PartitionNetwork(((NODE1, NODE2), (NODE3,)))], ids=repr)
def test_answer_has_the_downtime_of_the_chart(failure):
    preview = _preview(_world(), failure)
    assert preview.brief.figures_text == f"{down_text(_vms(preview.outages))} down (boot assumed)"
    assert preview.brief.rating is Rating.WARNING


def _world_with_clients(*, protected=True):
    adapter = NetworkAdapter("Network Adapter", "", CLIENTS, protected=protected)
    vms = tuple(replace(small_vm(number, owner=number), adapters=(adapter,)) for number in range(3))
    return new_world(small_record(vms=vms, nodes=3, profile=PROFILES["2022"]))


@pytest.mark.parametrize(
    ("failures", "names"),
    [
        ([CutLink(NODE2, CLIENTS)], "VM01"),
        ([CutLink(node, CLIENTS) for node in (NODE1, NODE2, NODE3)], "3 VMs"),
        ([PartitionNetwork(((NODE3,),), CLIENTS)], "VM02"),
    ],
)
def test_answer_leads_with_the_vms_that_lose_their_network(failures, names):
    lasting = _preview(_world_with_clients(protected=False), *failures).brief
    assert lasting.sentence.startswith(f"{names} would lose")
    assert lasting.rating is Rating.BAD
    repairs = [RestoreLater(repair_of(failure), 30.0) for failure in failures]
    passing = _preview(_world_with_clients(protected=False), *failures, *repairs)
    assert passing.brief.sentence.startswith(f"{names} would lose")
    assert passing.brief.rating is Rating.WARNING
    assert {loss.down_seconds for loss in passing.network_losses} == {30.0}


def test_random_link_failures_count_the_vms_that_get_their_network_back():
    chaos = StartChaos(30.0, (FaultKind.LINK,), chaos_seed=1, mended_after_seconds=10.0)
    losses = _preview(_world_with_clients(protected=False), chaos).network_losses
    assert any(loss.down_seconds for loss in losses)


def test_vm_that_will_restart_without_its_network_is_not_expected_back():
    world = _world_with_clients(protected=False)
    for failure in (CutLink(NODE1, CLIENTS), CutLink(NODE2, CLIENTS), CrashNode(NODE3)):
        run.apply(world, failure, Silent())
    course = forecast_recovery(world, [VmId(2)]).vms[VmId(2)]
    assert (course.spans[-1].state, course.spans[-1].ended_ns, course.node) == (SpanState.NO_NETWORK, None, "")


def test_vm_that_had_no_network_before_is_not_counted():
    world = _world_with_clients(protected=False)
    run.apply(world, CutLink(NODE2, CLIENTS), Silent())
    assert not _preview(world, CutLink(NODE2, MIGRATION)).network_losses


@pytest.mark.parametrize("is_read", [True, False])
def test_node_is_only_low_on_memory_if_its_memory_was_read(is_read):
    gigabytes = small_record().nodes[0].memory_for_vms_bytes // GIB
    vms = (small_vm(0, owner=0, gigabytes=gigabytes - 4), small_vm(1, owner=1, gigabytes=4))
    record = small_record(vms=vms, profile=PROFILES["2022"])
    if not is_read:
        record = replace(record, gaps=FactGaps((FactGap(Topic.NODE_MEMORY, GapCause.FAILED, nodes=(NODE1,)),)))
    preview = _preview(new_world(record), CrashNode(NODE2))
    assert preview.overloaded_nodes == ((NODE1,) if is_read else ())
    assert ("low on memory" in preview.brief.text) is is_read
    assert preview.brief.rating is not Rating.GOOD


def test_vms_without_their_lun_are_paused_until_the_timeout():
    text = _preview(_world(), FailLun(LunId(0))).brief.text
    assert "will pause at first. Without storage, a VM is turned off after 30 min" in text
    assert "node failure" not in text


def test_failure_that_stops_no_vm_tells_its_price():
    brief = _preview(_world(), FailPath(NODE2, SanId(0))).brief
    assert brief.rating is Rating.WARNING
    assert "redirected access" in brief.text


@pytest.mark.slow
def test_drive_failure_tells_the_rebuild():
    assert "rebuild the drive" in _preview(new_world(pool_record(4)), FailDrive(NODE1, 1)).brief.text


def test_failure_is_not_green_if_a_fact_was_not_read():
    world = _world()
    requests = (FailWitnessShare(), RestoreLater(RestoreWitnessShare(), 30.0))
    assert _preview(world, *requests).brief.rating is Rating.GOOD
    world.cluster.put(FactGaps((FactGap(Topic.QUORUM, GapCause.FAILED),)))
    assert _preview(world, *requests).brief.rating is Rating.UNKNOWN


def test_restarts_that_fill_a_node_are_not_green():
    record = small_record(nodes=3, profile=PROFILES["2022"])
    gigabytes = record.nodes[0].memory_for_vms_bytes // GIB
    vms = (small_vm(0, 0, gigabytes=2), small_vm(1, 1, gigabytes=gigabytes - 2), small_vm(2, 2), small_vm(3, 2))
    preview = _preview(new_world(small_record(vms, nodes=3, profile=PROFILES["2022"])), CrashNode(NODE1))
    assert preview.overloaded_nodes == (NODE2,)
    assert preview.brief.rating is Rating.WARNING
    assert preview.brief.sentence == "VM00 would be down"
    assert preview.brief.text.count("low on memory") == 1
    assert "its VMs will use" in preview.brief.remarks[0].text
    assert "Why these nodes?" in [detail.link for detail in preview.brief.details]


def test_partition_does_not_count_a_node_that_is_down_as_in_the_cluster():
    world = _world()
    run.apply(world, CrashNode(NODE3), Silent())
    run.advance_to(world, nanoseconds(600.0), Silent())
    preview = _preview(world, PartitionNetwork(((NODE3,),)))
    assert preview.brief.outcome == "No more nodes will leave the cluster. It still runs without NODE3."


@pytest.mark.slow
@pytest.mark.parametrize("collected", ["", "2026-11-02T09:00:00+00:00"])
def test_only_a_real_pool_rebuilds_at_an_assumed_speed(collected: str) -> None:
    world = new_world(replace(pool_record(4), collected=collected))
    text = _preview(world, FailDrive(NODE1, 1)).brief.text
    assert "healthy again after" in text
    assert ("only assumed" in text) is bool(collected)


@pytest.mark.parametrize("nodes", [2, 3])
def test_partition_of_an_empty_node_is_green_and_notes_the_lost_redundancy(nodes):
    vms = (guest(number, number, 20) for number in range(nodes - 1))
    world = new_world(lab_record(*vms, nodes=nodes, profile=PROFILES["2022"]))
    brief = _preview(world, PartitionNetwork(((NodeId(nodes - 1),),))).brief
    assert (brief.sentence, brief.rating) == ("No VM would be interrupted", Rating.GOOD)
    lost = {2: "has no vote to spare", 3: "can't sustain a node failure"}[nodes]
    assert brief.outcome.startswith(f"Afterward, the cluster {lost}")


def test_partition_is_gray_when_a_fact_was_not_read():
    record = small_record(vms=(small_vm(0),), nodes=4, profile=PROFILES["2022"])
    gaps = FactGaps((FactGap(Topic.VOTES, GapCause.FAILED),))
    brief = _preview(new_world(replace(record, gaps=gaps)), PartitionNetwork(((NODE3,),))).brief
    assert brief.sentence.startswith("This forecast isn't certain, because")
    assert brief.rating is Rating.UNKNOWN


def _world_with_paused_vm():
    vms = (replace(small_vm(0, owner=0), state=VmState.PAUSED_CRITICAL), small_vm(1, owner=1))
    return new_world(small_record(vms=vms, nodes=3, profile=PROFILES["2022"]))


@pytest.mark.parametrize(
    ("failure", "ending", "figure"),
    [
        (CrashNode(NODE3), ".", " down"),
        (CrashNode(NODE1), ", and would lose its node too.", " down (boot assumed)"),
        (FailLun(LunId(0)), ", and would lose its storage too.", "1 more stays offline"),
    ],
    ids=repr,
)
def test_vm_that_is_already_unavailable_is_named_beside_the_figures(failure, ending, figure):
    brief = _preview(_world_with_paused_vm(), failure).brief
    assert brief.outcome.endswith(f"VM00 is already unavailable{ending}")
    assert brief.figures_text.endswith(figure)


def test_downtime_says_whose_it_is_when_another_vm_stays_offline():
    vms = (replace(small_vm(0), highly_available=False), small_vm(1))
    brief = _preview(new_world(small_record(vms=vms, nodes=3, profile=PROFILES["2022"])), CrashNode(NODE1)).brief
    assert brief.sentence == "VM00 would stay offline"
    assert [figure.label for figure in brief.figures] == ["until VM01 is back (boot assumed)", "stays offline"]
