"""What is told of a followed cluster and of its recording."""

import shutil
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.results.incident import (
    BlindSpotKind,
    EvidenceSource,
    IncidentCause,
    IncidentKind,
    SpanState,
    VmRecovery,
    WorkEnding,
)
from hvgui.cluster.results.incident_text import incident_sentence
from hvgui.exchange.recording.anonymizing import anonymize_recording
from hvgui.exchange.recording.events import Change, JobOutcome
from hvgui.exchange.recording.recording import Recording
from hvgui.lab.batch.dated_incidents import recorded_incidents
from hvgui.lab.incidents.from_readings.account import ReadingsAccount, listed_changes
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.requests.network.cluster_networks import PartitionNetwork
from hvgui.requests.nodes.failures import CrashClusterService, CrashNode, PowerOnNode
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.nodes.shutdown import ShutDownNode
from hvgui.requests.vms.lifecycle import TurnOffVm
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.answers.jumbled_logs import jumbled_excerpts
from tests.harness.answers.recorded_nights import recorded_night, recording_mistakes
from tests.harness.answers.seeded_nights import KINDS
from tests.harness.answers.written_logs import MIDNIGHT_MS
from tests.harness.real_cluster.followed_night import READING_SECONDS, VICTIM, FollowedNight

OF_VERSION_1 = Path(__file__).parents[2] / "data" / "recordings" / "0.5"
DEAD = (IncidentCause.CRASH, IncidentCause.UNCLEAN_END)
THINNED = "DELETE FROM READING WHERE key < (SELECT max(key) FROM READING)"


@pytest.fixture
def night(tmp_path):
    followed = FollowedNight(tmp_path / "night.hvrec", has_logs=False)
    yield followed
    followed.session.close()


@pytest.fixture
def logged_night(tmp_path):
    followed = FollowedNight(tmp_path / "night.hvrec", has_logs=True)
    yield followed
    followed.session.close()


@pytest.fixture(scope="module")
def crash(tmp_path_factory):
    followed = FollowedNight(tmp_path_factory.mktemp("crash") / "night.hvrec", has_logs=False)
    followed.simulated.apply(CrashNode(VICTIM))
    followed.read(400)
    followed.simulated.advance(1800)  # The next reading needs none before it.
    followed.read(READING_SECONDS)
    followed.session.close()
    return followed


def edited(recording, folder, *statements):
    copy = Path(shutil.copy(recording, folder))
    with closing(sqlite3.connect(copy, isolation_level=None)) as connection:
        for statement in statements:
            connection.execute(statement)
    return recorded_incidents(copy).happened


@pytest.mark.slow
def test_one_account_grows_from_unmonitored_to_the_cause(logged_night):
    night = logged_night
    night.simulated.apply(CrashNode(VICTIM))
    night.read(60)
    key = night.outage.key
    assert [vm.name for vm in night.outage.vms] == night.victim_vms
    assert {span.state for vm in night.outage.vms for span in vm.spans} == {SpanState.UNKNOWN}
    assert (night.outage.ended_ns, night.outage.cause) == (None, IncidentCause.UNKNOWN)
    night.read(340)
    assert all(vm.is_estimate and vm.down_seconds > 240 for vm in night.outage.vms)
    night.simulated.apply(PowerOnNode(VICTIM))
    night.read(400)
    outage = night.outage
    assert (outage.key, outage.nodes) == (key, (night.victim,))
    assert outage.cause in DEAD
    assert {(vm.spans[0].state, vm.is_estimate) for vm in outage.vms} == {(SpanState.DOWN, False)}
    assert {line.source for line in outage.evidence} == {EvidenceSource.READING, EvidenceSource.WINDOWS_EVENT}
    night.session.close()
    assert recorded_incidents(night.path).happened.outages == (outage,)


@pytest.mark.slow
def test_opened_recording_tells_what_was_told_live(crash):
    opened = FollowedSession(None, crash.path)
    opened.work()
    opened.close()
    assert opened.following.what_happened == crash.happened


@pytest.mark.parametrize(
    "statement",
    [
        THINNED,
        "DROP TABLE STATE_CHANGES",
        "DELETE FROM STATE_CHANGES WHERE key = (SELECT key FROM STATE_CHANGES LIMIT 1 OFFSET 2)",
    ],
    ids=["thinned", "version 1", "a row is lost"],
)
def test_account_stays_the_same(crash, tmp_path, statement):
    assert edited(crash.path, tmp_path, statement) == crash.happened


def test_thinned_recording_of_version_1_is_told_from_its_events(crash, tmp_path):
    (outage,) = edited(crash.path, tmp_path, THINNED, "DROP TABLE STATE_CHANGES").outages
    expected = {vm.name: vm.down_seconds for vm in crash.outage.vms}
    assert {vm.name: vm.down_seconds for vm in outage.vms} == pytest.approx(expected, abs=READING_SECONDS)


@pytest.mark.slow
def test_anonymized_recording_has_the_same_times(crash, tmp_path):
    anonymize_recording(crash.path, tmp_path / "shared.hvrec")
    (outage,) = recorded_incidents(tmp_path / "shared.hvrec").happened.outages
    assert sorted(vm.down_seconds for vm in outage.vms) == sorted(vm.down_seconds for vm in crash.outage.vms)
    assert not any(name in repr(outage) for name in (crash.victim, *crash.victim_vms))


@pytest.mark.slow
def test_recording_of_0_5_has_its_gap_drain_and_outage():
    happened = recorded_incidents(OF_VERSION_1 / "1-two-visits.hvrec").happened
    assert {told.kind for told in happened.incidents} >= {IncidentKind.GAP, IncidentKind.DRAIN}
    assert [outage.nodes for outage in happened.outages] == [("HV03",)]


@pytest.mark.slow
def test_restart_of_a_drained_node_is_no_outage(night):
    night.simulated.apply(DrainNode(VICTIM))
    night.read(200)
    night.simulated.apply(ShutDownNode(VICTIM))
    night.read(120)
    drain, restart = night.happened.incidents
    assert (drain.kind, drain.moved_vms, drain.vms) == (IncidentKind.DRAIN, len(night.victim_vms), ())
    assert (restart.kind, restart.vms) == (IncidentKind.MAINTENANCE, ())


@pytest.mark.slow
def test_vm_that_was_turned_off_just_before_a_crash_isnt_part_of_it(night):
    off, *others = night.victim_vms
    night.simulated.apply(TurnOffVm(next(vm.id for vm in night.simulated.world.cluster.vms.values() if vm.name == off)))
    night.read(10)
    night.simulated.apply(CrashNode(VICTIM))
    night.read(60)
    assert [vm.name for vm in night.outage.vms] == others


@pytest.mark.slow
@pytest.mark.parametrize(("has_logs", "words"), [(False, "was stopped"), (True, "was turned off")])
def test_vm_that_somebody_turned_off_is_one_change_also_in_the_recording(tmp_path, has_logs, words):
    night = FollowedNight(tmp_path / "night.hvrec", has_logs=has_logs)
    vm = night.simulated.world.cluster.vms[0]
    night.simulated.apply(TurnOffVm(vm.id))
    night.read(180)
    night.session.close()
    for happened in (night.happened, recorded_incidents(night.path).happened):
        (change,) = happened.incidents
        assert change.kind is IncidentKind.CHANGES
        assert incident_sentence(change, str).startswith(f"{vm.name} {words} at")
        assert [event.number for event in happened.events] == [18502] * has_logs


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(12))
def test_no_logged_error_is_lost_when_the_logs_are_merged_with_readings(crash, seed):
    with Recording.open(crash.path) as recording:
        account = ReadingsAccount(MIDNIGHT_MS)
        account.add_recording(recording, recording.last_ms)
        first_ms, last_ms = recording.first_ms, recording.last_ms
    # The jumble begins with the recording, on the recording's nodes.
    ahead_ms = MIDNIGHT_MS - first_ms
    cluster = crash.simulated.world.cluster
    account.set_logs([replace(excerpt, clock_ahead_ms=ahead_ms) for excerpt in jumbled_excerpts(seed)], cluster)
    happened = account.what_happened(cluster, last_ms, last_ms)
    lines = [*happened.unplaced, *(line for incident in happened.incidents for line in incident.evidence)]
    errors = {event for event in happened.events if event.is_error_or_warning}
    assert errors
    assert errors <= {event for line in lines for event in line.events}
    assert all(incident_sentence(incident, str) for incident in happened.incidents)


@pytest.mark.slow
def test_silent_node_is_a_blind_spot_and_its_later_crash_isnt_dated_back(night):
    night.simulated.silence(night.victim)
    night.read(200)
    assert (night.happened.incidents, [spot.node for spot in night.happened.blind_spots]) == ((), [night.victim])
    crashed_ns = night.session.following.read_ns
    night.simulated.apply(CrashNode(VICTIM))
    night.read(40)
    assert night.outage.began_ns == pytest.approx(crashed_ns, abs=2e9 * READING_SECONDS)


@pytest.mark.slow
def test_unmonitored_vm_whose_uptime_goes_on_isnt_called_down(night):
    night.simulated.silence(night.victim)
    night.simulated.apply(CrashClusterService(VICTIM))
    night.read(150)
    assert {(vm.recovery, vm.down_seconds) for vm in night.outage.vms} == {(VmRecovery.UNKNOWN, None)}


@pytest.mark.slow
def test_failure_in_a_gap_has_no_time_without_logs(night):
    night.session.close()
    night.simulated.advance(3600)
    night.simulated.apply(CrashNode(VICTIM))
    night.simulated.advance(100)
    night.connect()
    night.read(300)
    assert {(vm.recovery, vm.down_seconds) for vm in night.outage.vms} == {(VmRecovery.RESTARTED, None)}
    assert "dropped out of the cluster before" in incident_sentence(night.outage, str)
    assert {spot.kind for spot in night.happened.blind_spots} == {
        BlindSpotKind.NOT_FOLLOWED,
        BlindSpotKind.LOG_NOT_READ,
    }


@pytest.mark.parametrize("unfollowed_seconds", [100, 3600])
@pytest.mark.slow
def test_logs_tell_a_failure_in_a_gap_once(logged_night, crash, unfollowed_seconds):
    night = logged_night
    night.session.close()
    night.simulated.advance(3600)
    night.simulated.apply(CrashNode(VICTIM))
    night.simulated.advance(unfollowed_seconds)
    night.connect()
    night.read(300)
    expected = {vm.name: vm.down_seconds for vm in crash.outage.vms}
    assert {vm.name: vm.down_seconds for vm in night.outage.vms} == pytest.approx(expected, abs=90)
    assert night.happened.incidents[0].logged_outages == 1


def test_neither_events_nor_account_say_that_vms_failed_which_moved_in_a_gap(night):
    night.simulated.apply(DrainNode(VICTIM))
    night.simulated.advance(1800)
    night.simulated.apply(ShutDownNode(VICTIM))
    night.simulated.advance(600)
    night.read(READING_SECONDS)
    assert "vm-lost" not in [event.code for event in night.session.follower.last.events]
    assert (night.outage.vms, night.outage.has_all_vms) == ((), False)


@pytest.mark.slow
def test_silence_of_all_nodes_becomes_an_outage_when_they_start_again(night):
    cluster = night.simulated.world.cluster
    for request in (CrashNode, PowerOnNode):
        for node in list(cluster.nodes):
            night.simulated.apply(request(node))
        night.read(300)
    assert night.happened.incidents == (night.outage,)
    assert [vm.is_estimate and vm.down_seconds > 300 for vm in night.outage.vms] == [True] * len(cluster.vms)


@pytest.mark.slow
def test_outage_keeps_its_key_when_the_logs_tell_it_first(logged_night):
    night = logged_night
    night.simulated.apply(PartitionNetwork(((VICTIM,),)))
    night.read(10)
    first = night.outage
    night.read(30)
    assert (first.vms, night.outage.key, night.outage.nodes) == ((), first.key, (night.victim,))


@pytest.mark.slow
def test_logs_tell_what_happened_before_following_and_readings_that_it_is_over(night):
    night.session.close()
    night.path.unlink()
    night.simulated.apply(CrashNode(VICTIM))
    night.simulated.advance(60)
    logs_without_the_end = night.simulated.log_reading()
    night.simulated.apply(PowerOnNode(VICTIM))
    night.simulated.advance(3600)
    night.connect()
    night.source.deliver(logs_without_the_end)
    night.read(10)
    assert night.outage.ended_ns == night.outage.parts[0].spans[-1].ended_ns == night.session.following.recorded_from_ns
    assert {(vm.recovery, vm.down_seconds) for vm in night.outage.vms} == {(VmRecovery.UNKNOWN, None)}


def test_lost_connection_is_a_gap_and_no_outage(night):
    night.simulated.is_connected = False
    night.read(100)
    (lasting,) = night.happened.incidents
    night.simulated.reconnect()
    night.read(10)
    (gap,) = night.happened.incidents
    assert (gap.kind, gap.key, lasting.ended_ns) == (IncidentKind.GAP, lasting.key, None)
    assert gap.ended_ns - gap.began_ns == 110e9


@pytest.mark.slow
def test_account_is_only_told_again_after_a_change(night):
    before = night.happened
    night.read(10)
    assert night.happened is before
    vm = night.simulated.world.cluster.vms[0]
    night.simulated.apply(TakeSnapshot(vm.id))
    night.source.read_fully()
    night.read(10)
    (changes,) = night.happened.incidents
    assert (changes.kind, changes.parts[0].name) == (IncidentKind.CHANGES, vm.name)


@pytest.mark.slow
@pytest.mark.parametrize("seed", [*range(len(KINDS)), 69, 5028, 5146, 5470])
def test_recording_of_a_seeded_night_has_the_true_vms_and_times(seed, tmp_path):
    assert recording_mistakes(seed, tmp_path) == []


@pytest.mark.slow
def test_drain_of_the_last_node_that_only_saved_its_vms_isnt_complete(tmp_path):
    _, happened, _ = recorded_night(5028, tmp_path)
    assert [told.ending for told in happened.incidents if told.kind is IncidentKind.DRAIN] == [WorkEnding.INTERRUPTED]


def test_outage_is_visited_at_a_reading_that_shows_it(crash):
    outage = crash.outage
    isolation = next(span for span in outage.parts[0].spans if span.state is SpanState.ISOLATED)
    assert outage.began_ns < outage.visible_ns == isolation.began_ns


def test_only_an_import_that_succeeded_has_added_a_vm():
    endings = {"NEW": TaskState.SUCCEEDED, "BROKEN": TaskState.FAILED}
    jobs = [JobOutcome(9, TaskKind.IMPORT, "id", name, "HV1", "", 1, state) for name, state in endings.items()]
    assert [(seen.change, seen.vm_name) for seen in listed_changes(jobs)] == [(Change.VM_ADDED, "NEW")]
