"""What is known of a followed cluster during failures, and the labs of such moments."""

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cli import main
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.incident_text import tally_text
from hvgui.cluster.results.verdict import VerdictValue
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Recorder
from hvgui.exchange.recording.anonymizing import anonymize_recording
from hvgui.exchange.recording.events import JobOutcome
from hvgui.exchange.recording.recorder import RecordingWriter
from hvgui.lab.health.check import check_health
from hvgui.lab.importing.inventory import import_inventory
from hvgui.lab.importing.ongoing_failure import NodeFate, nodes_of_unknown_fate
from hvgui.requests.failover_rules import usual_peak
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.network.cluster_networks import HealNetwork, PartitionNetwork
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.nodes.pause_and_drain import PauseNode, ResumeNode
from hvgui.requests.storage.disks import RemoveDisk
from hvgui.requests.vms.lifecycle import TurnOffVm
from tests.harness.long_form import short_or_long
from tests.harness.real_cluster.followed_failures import (
    FailingCluster,
    FollowedSimulation,
    follow_failures,
    settings_of,
)


@pytest.fixture
def followed(tmp_path):
    started = FollowedSimulation(FailingCluster(), tmp_path / "cluster.hvrec")
    yield started
    started.session.close()


def lab_of(followed, fates=None):
    record = followed.session.record_for_lab(fates).result()
    assert not inconsistencies(record)
    return saved_world.restore(saved_world.snapshot(new_world(record)))


def run_until(world, second):
    run.advance_to(world, second * NANOSECONDS, Recorder())
    return world.cluster


def clustered_on(cluster, node):
    return [vm for vm in cluster.vms.values() if vm.owner == node and vm.highly_available]


@pytest.mark.slow
@pytest.mark.parametrize(
    "seed", [0, 1, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, short_or_long(5, 100)))]
)
def test_each_fact_is_true_or_marked_through_random_failures(seed, tmp_path):
    follow_failures(seed, 60, tmp_path)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fate", "state"), [(NodeFate.FAILED, VmState.CRITICAL), (NodeFate.CUT_OFF, VmState.PAUSED_CRITICAL)]
)
def test_a_lab_continues_the_chosen_failure_with_the_rest_of_its_period(followed, fate, state):
    followed.simulated.apply(CrashNode(2))
    followed.read(24)
    assert [node.id for node in nodes_of_unknown_fate(followed.updates[-1].record)] == [2]
    lab, true_seconds = lab_of(followed, {2: fate}), 0
    while followed.truth.nodes[2].isolated_since_ns is not None:
        followed.simulated.advance(1)
        true_seconds += 1
    assert {vm.state for vm in clustered_on(run_until(lab, true_seconds - 2), 2)} == {state}
    assert run_until(lab, true_seconds + 6).nodes[2].isolated_since_ns is None
    assert (clustered_on(run_until(lab, 600), 2), lab.cluster.nodes[2].is_up) == ([], False)


@pytest.mark.slow
def test_an_isolated_node_that_answers_is_cut_off_without_asking(followed):
    followed.simulated.apply(PartitionNetwork(((2,),)))
    followed.read(10)
    assert nodes_of_unknown_fate(followed.updates[-1].record) == []
    assert run_until(lab_of(followed), 100).nodes[2].state is NodeState.ISOLATED


@pytest.mark.slow
def test_a_lab_continues_a_quarantine(followed):
    for _ in range(3):
        for request in (PartitionNetwork(((2,),)), HealNetwork()):
            followed.simulated.apply(request)
            followed.read(10)
    followed.read(5, seconds=100)
    true_ns = followed.truth.nodes[2].quarantined_until_ns - followed.simulated.world.now_ns
    assert lab_of(followed).cluster.nodes[2].quarantined_until_ns == pytest.approx(true_ns, abs=6 * NANOSECONDS)


@pytest.mark.slow
def test_a_lab_of_a_cluster_without_quorum_has_none(followed):
    for node in (0, 1, 2):
        followed.simulated.apply(CrashNode(node))
    followed.read(10)
    assert not quorum_status(run_until(lab_of(followed), 300)).active


@pytest.mark.slow
def test_commands_and_programs_choose_the_fate_too(followed, tmp_path, capsys):
    followed.simulated.apply(CrashNode(2))
    followed.read(10)
    path = followed.session.path
    assert [Lab.inventory(path, cut_off=choice).nodes[2].has_power for choice in (False, True)] == [False, True]
    assert main(["inventory", str(path), "--cut-off", "-o", str(tmp_path / "lab.hvlab")]) == 0
    assert "In the lab, it's cut off." in " ".join(capsys.readouterr().out.split())
    assert Lab.open(tmp_path / "lab.hvlab").nodes[2].has_power


@pytest.mark.slow
@pytest.mark.parametrize("was_read", [True, False])
def test_a_node_that_is_down_and_empty_leaves_the_verdict_known(followed, tmp_path, was_read):
    followed.simulated.apply(CrashNode(2))
    followed.read(20, seconds=20)
    path = followed.session.path
    if not was_read:
        path = tmp_path / "inventory.json"
        path.write_bytes(followed.simulated.full_reading().inventory)
    lab = new_world(import_inventory(path).record)
    health = check_health(lab.fork())
    assert health.node_failure.value is not VerdictValue.UNKNOWN
    assert not any("can't confirm" in finding.consequence for finding in health.findings)
    run.apply(lab, PowerOnNode(2), Recorder())
    run_until(lab, 300)
    assert (check_health(lab).node_failure.value is VerdictValue.UNKNOWN) != was_read


@pytest.mark.slow
def test_a_recording_with_unmerged_readings_keeps_the_hardware_too(followed, tmp_path):
    simulated, writer = followed.simulated, RecordingWriter.open(tmp_path / "old.hvrec", followed.source.origin)
    for _ in range(3):
        writer.add(simulated.full_reading())
        writer.add(simulated.light_reading())
        simulated.apply(CrashNode(2))
        simulated.advance(40)
    writer.close()
    record = import_inventory(tmp_path / "old.hvrec").record
    assert settings_of(record.nodes[2]) == settings_of(followed.truth.nodes[2])
    assert all(vm.disks for vm in record.vms)


@pytest.mark.slow
def test_what_has_changed_between_two_visits_leaves_events_and_nothing_is_forgotten(followed, tmp_path):
    followed.session.close()
    simulated, truth = followed.simulated, followed.truth
    vm = clustered_on(truth, 0)[0]
    for request in (TurnOffVm(vm.id), RemoveDisk(vm.id, vm.disks[-1].slot), CrashNode(2)):
        assert simulated.apply(request).accepted
    truth.put(replace(truth.vms[vm.id], vcpus=7))
    simulated.advance(900)
    again = FollowedSimulation(simulated, followed.session.path)
    again.session.close()
    assert {
        f"{vm.name} is off.",
        f"{truth.nodes[2].name} is down.",
        f"The disk {vm.disks[-1].name} was removed from {vm.name}.",
        f"VM {vm.name} has 7 processors instead of {vm.vcpus} processors.",
    } <= set(again.messages)
    anonymize_recording(followed.session.path, tmp_path / "shared.hvrec")
    for record in (again.updates[-1].record, import_inventory(tmp_path / "shared.hvrec").record):
        assert settings_of(record.nodes[2]) == settings_of(truth.nodes[2])
        assert record.gaps.last_known[0].read_at == "2026-11-02T09:00:00+00:00"


@pytest.mark.slow
@pytest.mark.parametrize(("away", "back"), [(PauseNode(2), ResumeNode(2)), (CrashNode(2), PowerOnNode(2))])
def test_a_migration_to_a_node_that_has_just_returned_has_its_forecast(followed, away, back):
    followed.simulated.apply(away)
    followed.read(20, seconds=20)
    followed.simulated.apply(back)
    while not followed.truth.nodes[2].takes_vms:
        followed.read(seconds=0.001)
        followed.simulated.advance(10)
    assert followed.simulated.apply(LiveMigrate(clustered_on(followed.truth, 0)[0].id, 2)).accepted
    followed.read(20)
    jobs = [each for update in followed.updates for each in update.happenings if isinstance(each, JobOutcome)]
    assert {job.forecast is not None for job in jobs if job.kind.is_migration} == {True}


@pytest.mark.slow
def test_the_recorded_past_has_no_demand_for_processors_and_disks(followed):
    followed.read(10)
    figures = followed.session.vm_figures(0, 0, 2**62).result()
    assert not np.isnan(figures.cpu_share).all()
    assert np.isnan((*figures.cpu_wanted_share, *figures.iops_wanted)).all()


def test_verdicts_do_not_keep_the_load_curves_of_all_earlier_readings(followed, monkeypatch):
    monkeypatch.setattr(usual_peak._CurveCache, "limit", 0)
    for reading in range(200):
        usual_peak.UsualPeak(followed.truth)
        usual_peak.hourly(LoadCurve(level=reading / 200))
    assert usual_peak.hourly.cache_info().currsize < 100


@pytest.mark.slow
@pytest.mark.parametrize("has_request", [False, pytest.param(True, marks=pytest.mark.slow)])
def test_continued_outage_is_told_apart_from_the_real_one_and_is_saved(followed, tmp_path, has_request):
    followed.simulated.apply(CrashNode(2))
    followed.read(8)
    followed.session.close()
    lab = Lab.load(tmp_path / "cluster.hvrec")
    lab.run(minutes=10)
    real, continued = lab.incidents()
    assert (real.is_simulated, continued.is_simulated) == (False, True)
    assert continued.summary.startswith(f"{real.nodes[0]} was out when the lab began. ")
    assert " down for at least 4 min" in continued.summary
    assert tally_text(lab.what_happened().incidents) == "the simulated rest of an outage"
    if has_request:
        lab.ask(PauseNode(0))
    lab.save(tmp_path / "continued.hvlab")
    assert [incident.summary for incident in Lab.open(tmp_path / "continued.hvlab").incidents()] == [continued.summary]
    assert main(["verify", str(tmp_path / "continued.hvlab")]) == 0
