"""A lab's events give the account of every incident, and it agrees with the states that the VMs went through."""

from collections import Counter
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.gaps import FactGap, FactGaps, GapCause, Topic
from hvgui.cluster.records.vm_settings import StopAction
from hvgui.cluster.records.vms import NetworkAdapter, Priority
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.evidence_text import quiet_rating
from hvgui.cluster.results.incident import IncidentAccount, IncidentCause, SpanState, VmRecovery, WorkEnding
from hvgui.cluster.results.incident_text import effect_line, effect_text, incident_rating, incident_title, tally_text
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.recovery import NO_RECOVERY_FORECAST
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.exchange.reports.incident_rows import incident_rows
from hvgui.lab.file import reading
from hvgui.lab.importing.ongoing_failure import with_running_timers
from hvgui.lab.incidents.as_of import as_of
from hvgui.lab.incidents.from_events import account_of_log
from hvgui.lab.incidents.incident_log import IncidentLog
from hvgui.requests.core.request import Request
from hvgui.requests.failover.repairs import repair_of
from hvgui.requests.network.cluster_networks import CutLink, HealNetwork, PartitionNetwork, RestoreLink
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.settings import RenameVm
from tests.harness.clusters.small_cluster import CLIENTS, MIGRATION, small_record, small_vm
from tests.harness.engine.engine_world import guest, lab_record


@pytest.fixture
def lab() -> Lab:
    return Lab.new(nodes=4, vms=12)


def _only_outage(lab: Lab) -> IncidentAccount:
    (outage,) = lab.what_happened().outages
    return outage


def _seconds_down(lab: Lab, seconds: int) -> Counter[str]:
    """Run the lab, and count the seconds in which each VM doesn't run."""
    down: Counter[str] = Counter()
    for _ in range(seconds):
        down.update(vm.name for vm in lab.world.cluster.vms.values() if not vm.is_running)
        lab.run(seconds=1)
    return down


def test_crash_has_the_vms_that_did_not_run_also_one_that_was_migrating(lab: Lab) -> None:
    lab.live_migrate(lab.vms_on("NODE1")[0], to="NODE2")
    lab.run(seconds=1)
    lab.crash("NODE1")
    assert len(_only_outage(lab).vms) == 3
    down = _seconds_down(lab, 400)
    outage = _only_outage(lab)
    assert {vm.name: vm.down_seconds for vm in outage.vms} == pytest.approx(dict(down), abs=1)
    assert all((vm.ran_on, vm.came_back_on) == ("NODE1", lab.node_of(vm.name).name) for vm in outage.vms)
    assert [span.state.value for span in outage.parts[0].spans] == ["down", "isolated", "down"]
    assert [span.state.value for span in outage.vms[0].spans] == ["down", "starting"]


def test_vm_that_stops_twice_is_not_down_in_between(lab: Lab) -> None:
    for seconds in (4, 3):
        lab.fail_san("SAN1")
        lab.run(seconds=seconds)
        lab.restore_san("SAN1")
        lab.run(seconds=5)
    outage = _only_outage(lab)
    assert {(vm.recovery, vm.down_seconds, len(vm.spans)) for vm in outage.vms} == {(VmRecovery.RESUMED, 7, 2)}
    assert [part.spans[0].ended_ns for part in outage.parts] == [4 * NANOSECONDS, 12 * NANOSECONDS]


def test_vm_on_a_cut_off_node_is_only_down_once_it_stops() -> None:
    lab = Lab(lab_record(guest(0, 0, 4), nodes=3, profile=PROFILES["2022"]))
    for volume in list(lab.world.cluster.volumes.values()):
        lab.world.cluster.put(replace(volume, share=r"\\files\vms"))
    lab.ask(PartitionNetwork(groups=((0,),)))
    lab.run(seconds=100)
    outage = _only_outage(lab)
    assert (outage.vms, outage.ended_ns, outage.parts[1].cause) == ((), None, IncidentCause.CUT_OFF)
    healed = lab.fork()
    healed.ask(HealNetwork())
    healed.run(minutes=5)
    assert effect_text(_only_outage(healed)).startswith("VM00 had no network for")
    assert not _only_outage(healed).vms
    down = _seconds_down(lab, 300)
    assert [vm.down_seconds for vm in _only_outage(lab).vms] == pytest.approx([down.total()], abs=1)


def test_vm_that_makes_room_is_down_until_it_is_restored() -> None:
    vms = (replace(guest(0, 0, 16), priority=Priority.HIGH), replace(guest(1, 1, 20), priority=Priority.LOW))
    lab = Lab(lab_record(*vms, profile=PROFILES["2012 R2"]))
    lab.crash("NODE1")
    lab.run(minutes=15)
    assert [vm.recovery for vm in _only_outage(lab).vms] == [VmRecovery.RESTARTED, VmRecovery.WAITING]
    lab.power_on("NODE1")
    lab.run(minutes=15)
    assert _only_outage(lab).vms[1].recovery is VmRecovery.RESUMED


def test_failure_that_a_lab_begins_in_has_no_known_downtime(lab: Lab) -> None:
    lab.crash("NODE1")
    lab.run(seconds=60)
    continued = Lab(with_running_timers(lab.world.cluster.record(), lab.world.now_ns))
    before = _only_outage(continued)
    continued.run(minutes=10)
    after = _only_outage(continued)
    assert (after.key, after.began_earlier, len(before.vms)) == (before.key, True, 3)
    assert [(vm.recovery, vm.down_seconds) for vm in after.vms] == [(VmRecovery.RESTARTED, None)] * 3


def test_full_volume_is_one_outage_of_its_vms(lab: Lab) -> None:
    volume = next(iter(lab.world.cluster.volumes.values()))
    lab.world.cluster.put(replace(volume, used_bytes=lab.world.cluster.luns[volume.lun].size_bytes))
    lab.world.pending.storage_changed(volume.lun)
    lab.run(minutes=2)
    outage = _only_outage(lab)
    assert (incident_title(outage), len(outage.parts)) == (f"{volume.name} ran out of space", 1)
    assert {vm.name for vm in outage.vms} == {vm.name for vm in lab.vms if not vm.is_running}


def _eventful_night(lab: Lab) -> None:
    renamed, deleted, _ = lab.vms_on("NODE1")
    lab.crash("NODE1")
    lab.run(minutes=10)
    lab.ask(RenameVm(renamed.id, "NEW"))
    lab.turn_off(deleted)
    lab.ask(DeleteVm(deleted.id))
    lab.fail_san("SAN1")
    lab.run(seconds=9)
    lab.restore_san("SAN1")
    lab.power_on("NODE1")
    lab.run(minutes=5)
    for _ in range(2):
        lab.drain("NODE2")
        lab.run_until_idle()
        lab.resume_node("NODE2")
        lab.run(minutes=1)


def test_all_incidents_are_kept_with_the_names_of_their_time(lab: Lab) -> None:
    names = {vm.name for vm in lab.vms_on("NODE1")}
    _eventful_night(lab)
    incidents = lab.what_happened().incidents
    assert tally_text(incidents) == "2 outages, 2 drains, 1 change"
    crash, _, storage, drain, _ = incidents
    assert {vm.name for vm in crash.vms} == names
    assert "NEW" in {vm.name for vm in storage.vms}
    assert crash.parts[0].spans[-1].ended_ns is not None, "The node came back after the next outage had begun."
    quick = [task for task in lab.recorder.tasks if task.kind.value == "quick-migrate"]
    assert quick
    assert [vm.down_seconds for vm in drain.vms] == pytest.approx([task.result.blackout_seconds for task in quick])


def test_account_is_the_same_event_by_event_and_after_reopening(
    lab: Lab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    _eventful_night(lab)
    lab.save(tmp_path / "night.hvlab")
    monkeypatch.setattr(reading, "OPENING_EVENTS", 3)
    monkeypatch.setattr(reading.last_events, "__defaults__", (3, 2**63 - 1))
    assert Lab.open(tmp_path / "night.hvlab").what_happened() == lab.what_happened()

    log = IncidentLog()
    for event in lab.recorder.events:
        log.take(lab.world.cluster, [event], ())
        growing = account_of_log(log, lab.world.cluster, event.time_ns)
    for grown, whole in zip(growing.incidents, lab.what_happened().incidents, strict=True):
        assert (grown.key, grown.ended_ns, grown.evidence) == (whole.key, whole.ended_ns, whole.evidence)
        assert [vm.spans for vm in grown.vms] == [vm.spans for vm in whole.vms]

    monkeypatch.setattr(reading, "_MAX_EARLIER_EVENTS", 4)
    cut = Lab.open(tmp_path / "night.hvlab").what_happened()
    assert (cut.outages, quiet_rating(cut)) == ((), Rating.UNKNOWN)


def test_account_cut_at_a_moment_is_the_account_of_that_moment(lab: Lab) -> None:
    lab.crash("NODE1")
    lab.run(seconds=290)
    then = _only_outage(lab)
    assert {vm.spans[-1].state for vm in then.vms} == {SpanState.STARTING}
    lab.run(minutes=5)
    lab.crash("NODE2")
    assert as_of(lab.what_happened(), 290 * NANOSECONDS).incidents == (then,)


@pytest.mark.slow
def test_rolling_maintenance_is_one_incident_and_no_outage(lab: Lab) -> None:
    lab.ask("patch-nodes")
    lab.run_until_idle()
    (night,) = lab.what_happened().incidents
    assert incident_title(night) == "4 nodes were maintained"
    assert all([span.state.value for span in part.spans] == ["moving", "down"] for part in night.parts)


@pytest.mark.slow
@pytest.mark.parametrize("platform", ["2008 R2", "2012 R2", "2022"])
@pytest.mark.parametrize("seed", range(3))
def test_random_failures_leave_exactly_the_failed_vms_waiting(platform: str, seed: int) -> None:
    lab = Lab.new(nodes=4, vms=16, platform=platform, seed=seed)
    lab.ask("start-chaos", faults_per_hour=20)
    for _ in range(40):
        lab.run(seconds=131)
        outages = lab.what_happened().outages
        told = {vm.vm for outage in outages for vm in outage.vms if vm.spans[-1].ended_ns is None}
        vms = lab.world.cluster.vms.values()
        assert told >= {vm.id for vm in vms if vm.state.value in ("critical", "paused-critical")}
        assert told <= {vm.id for vm in vms if not vm.is_running}
    assert any(outage.vms for outage in outages)


@pytest.mark.parametrize("action", StopAction)
@pytest.mark.parametrize("first", ["pause-node", "drain-node"])
def test_shutdown_of_a_node_names_the_vm_that_is_not_clustered(action: StopAction, first: str) -> None:
    local = replace(guest(0), highly_available=False, disks=(), automatic=replace(guest(0).automatic, stop=action))
    lab = Lab(lab_record(local, guest(1), nodes=3))
    lab.ask(first, node="NODE1")
    lab.run(minutes=5)
    lab.ask("shut-down-node", node="NODE1")
    lab.run(minutes=10)
    lab.power_on("NODE1")
    lab.run(minutes=10)
    shutdown = lab.what_happened().incidents[-1]
    assert shutdown.vms[0].name == local.name
    assert shutdown.vms[0].down_seconds > 600
    assert shutdown.ending is WorkEnding.COMPLETED


def _lab_with_clients(*gaps: FactGap, nodes: int = 3, protected: bool = False) -> Lab:
    adapter = NetworkAdapter("Network Adapter", "", CLIENTS, protected=protected)
    vms = tuple(replace(small_vm(number, owner=number), adapters=(adapter,)) for number in range(nodes))
    return Lab(replace(small_record(vms=vms, nodes=nodes, profile=PROFILES["2022"]), gaps=FactGaps(gaps)))


def _after_network_failure(failure: Request, *gaps: FactGap) -> Lab:
    lab = _lab_with_clients(*gaps)
    repair = repair_of(failure)
    assert repair is not None
    lab.ask(failure)
    lab.run(seconds=20)
    lab.ask(repair)
    return lab


@pytest.mark.parametrize(
    ("failure", "effect"),
    [
        (CutLink(NodeId(1), CLIENTS), "VM01 had no network for 20 s"),
        (PartitionNetwork(((NodeId(2),),), CLIENTS), "VM02 had no network for 20 s"),
        (CutLink(NodeId(1), MIGRATION), "No VM was interrupted"),
    ],
)
def test_network_failure_names_the_vms_that_lost_their_network(failure: Request, effect: str) -> None:
    lab = _after_network_failure(failure)
    outage = _only_outage(lab)
    assert effect_line(outage) == effect
    assert effect_text(outage) == f"{effect}."
    (incident,) = lab.incidents()
    assert incident.has_all_vms is (effect == "No VM was interrupted")


@pytest.mark.parametrize("topic", [Topic.VM_ADAPTERS, Topic.SWITCHES, Topic.VMS])
def test_network_failure_gets_no_all_clear_when_the_use_of_networks_was_not_read(topic: Topic) -> None:
    lab = _after_network_failure(CutLink(NodeId(1), MIGRATION), FactGap(topic, GapCause.FAILED))
    assert effect_line(_only_outage(lab)) == "It isn't known whether VMs were interrupted"


def _incidents(lab: Lab) -> tuple[IncidentAccount, ...]:
    return lab.what_happened().incidents


def _states_in_rows(account: IncidentAccount) -> list[tuple[str, list[SpanState]]]:
    rows = incident_rows(account, {}, NO_RECOVERY_FORECAST)
    return [(row.title, [span.state for span in row.spans]) for row in rows if not row.is_part]


@pytest.mark.parametrize("was_connected", [True, False])
@pytest.mark.parametrize(
    ("cause", "stops"), [(CrashNode(NodeId(2)), [SpanState.DOWN, SpanState.STARTING]), (DrainNode(NodeId(2)), [])]
)
def test_vm_that_arrives_on_a_node_without_its_network_gets_no_all_clear(
    cause: Request, stops: list[SpanState], *, was_connected: bool
) -> None:
    lab = _lab_with_clients()
    cut = [NodeId(node) for node in range(2 if was_connected else 3)]
    for node in cut:
        lab.ask(CutLink(node, CLIENTS))
    lab.run(minutes=2)
    lab.ask(cause)
    lab.run(minutes=10)
    account = _incidents(lab)[-1]
    assert effect_line(account) == "VM02 has no network"
    assert effect_text(account).startswith("VM02 has no network.")
    assert incident_rating(account) is Rating.BAD
    assert _states_in_rows(account) == [("VM02", [*stops, SpanState.NO_NETWORK])]

    for node in cut:
        lab.ask(RestoreLink(node, CLIENTS))
    account = _incidents(lab)[-1]
    assert "VM02 had no network for" in effect_text(account)
    assert not any(loss.is_lasting for incident in _incidents(lab) for loss in incident.network_losses)


def test_loss_of_a_protected_network_ends_when_the_vm_has_moved(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    lab = _lab_with_clients(protected=True)
    lab.ask(CutLink(NodeId(1), CLIENTS))
    lab.run(minutes=5)
    lab.ask(RestoreLink(NodeId(1), CLIENTS))
    (loss,) = _only_outage(lab).network_losses
    assert loss.came_back_on not in ("", loss.ran_on)
    assert 60 < (loss.down_seconds or 0) < 200
    assert _states_in_rows(_only_outage(lab)) == [("VM01", [SpanState.NO_NETWORK])]

    lab.save(tmp_path / "night.hvlab")
    monkeypatch.setattr(reading, "OPENING_EVENTS", 1)
    monkeypatch.setattr(reading.last_events, "__defaults__", (1, 2**63 - 1))
    assert _only_outage(Lab.open(tmp_path / "night.hvlab")).network_losses == (loss,)
