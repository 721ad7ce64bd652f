"""Windows' events get from the nodes into the session and its recording, once each."""

from contextlib import closing, contextmanager
from math import inf

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState
from hvgui.cluster.records.windows_events import EventProvider, LogExcerpt, WindowsEvent, WindowsLog
from hvgui.exchange.recording.clock_history import ClockHistory
from hvgui.exchange.recording.live_readings import LogReading
from hvgui.exchange.recording.recorder import RecordingWriter
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.source import ReadingOrigin
from hvgui.lab.importing.inventory import import_inventory
from hvgui.lab.importing.recorded import read_recording
from hvgui.lab.incidents.imported_logs import logged_account
from hvgui.real_cluster.following.followed_logs import FollowedLogs
from hvgui.real_cluster.following.recording_clock import RecordingClock
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.powershell.protocol import Part
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from tests.harness.real_cluster.followed_night import VICTIM, FollowedNight
from tests.harness.real_cluster.recorded_clusters import HOUR_MS, START_MS, MadeUpReadings, cluster_record
from tests.harness.real_cluster.scripted_cluster import ScriptedCluster, small_record
from tests.harness.real_cluster.simulated_wmi import UNREACHABLE

SYSTEM = ("HV02", WindowsLog.SYSTEM)
LOST, LOST_AGAIN = (WindowsEvent(row, START_MS + row, EventProvider.CLUSTER, 1135, ("HV01",)) for row in (1, 2))


def minute(number: int, *events: WindowsEvent) -> LogReading:
    until_ms = START_MS + 60_000 * number
    return LogReading(until_ms, (LogExcerpt(*SYSTEM, until_ms - 60_000, until_ms, events),))


def delivered(cluster: ScriptedCluster) -> list[WindowsEvent]:
    readings = (message for message in cluster.messages if isinstance(message, LogReading))
    return [event for reading in readings for excerpt in reading.excerpts for event in excerpt.events]


@pytest.fixture
def cluster() -> ScriptedCluster:
    return ScriptedCluster(SimulatedCluster(small_record()))


@contextmanager
def followed(cluster, path):
    with closing(FollowedSession(cluster.source, path)) as session:
        for _ in range(4):
            session.work()
            cluster.read()
        yield session


@pytest.mark.slow
def test_second_visit_reads_on_where_the_recording_ends(cluster, tmp_path) -> None:
    path = tmp_path / "night.hvrec"
    cluster.wmi.events[SYSTEM] = [LOST]
    with followed(cluster, path):
        assert delivered(cluster) == [LOST]
    again = ScriptedCluster(cluster.simulated)
    again.wmi.events[SYSTEM] = [LOST, LOST_AGAIN]
    with followed(again, path) as session:
        known = set(session.present.logs.excerpts())
    assert delivered(again) == [LOST_AGAIN]
    (excerpt,) = (excerpt for excerpt in known if excerpt.events)
    assert (excerpt.events, excerpt.clock_ahead_ms, len(known)) == ((LOST, LOST_AGAIN), -60_000, 12)
    assert set(read_recording(path).record.readings.logs()) == known


@pytest.mark.slow
def test_followed_cluster_its_recording_and_its_lab_know_an_error_with_its_message(cluster, tmp_path) -> None:
    path = tmp_path / "night.hvrec"
    error = WindowsEvent(1, cluster.simulated.now_ms - 120_000, EventProvider.CLUSTER, 9999, level=2, message="Odd")
    cluster.wmi.events[SYSTEM] = [error]
    with followed(cluster, path) as session:
        for _ in range(2):
            session.work()
            cluster.read()
        records = [session.follower.last.record, session.record_for_lab().result()]
    with closing(FollowedSession(None, path)) as replay:
        replay.work()
        records.append(replay._ask_world(lambda world: world.cluster.record()).result())
    records.append(import_inventory(path).record)
    for record in records:
        (fault,) = (fault for fault in record.gaps.faults if fault.kind is BadState.UNPLACED_ERRORS)
        assert fault.state.endswith(": Odd")


def test_quiet_node_is_read_rarely_and_one_that_is_back_soon(cluster) -> None:
    cluster.source.read_logs_after(())
    cluster.start()
    cluster.pass_seconds(70)
    assert sum(question.part is Part.EVENTS for _, question in cluster.asked) == 3
    cluster.wmi.failures["HV02", ""] = UNREACHABLE
    cluster.pass_seconds(20)
    cluster.wmi.failures.clear()
    cluster.wmi.events[SYSTEM] = [LOST]
    cluster.pass_seconds(12)
    assert delivered(cluster) == [LOST]


@pytest.mark.slow
def test_log_that_hangs_holds_up_no_reading_and_no_other_node(cluster) -> None:
    cluster.delay_ms = lambda question: inf if (question.computer, question.part) == ("HV01", Part.EVENTS) else 0
    cluster.wmi.events[SYSTEM] = [LOST]
    cluster.source.read_logs_after(())
    began_ms = cluster.simulated.now_ms
    assert cluster.start().time_ms - began_ms <= 2_000
    cluster.pass_seconds(130)
    assert (delivered(cluster), cluster.troubles, len(cluster.started_ms)) == ([LOST], [], 1)


def test_quiet_readings_are_no_news_and_are_recorded_together() -> None:
    logs = FollowedLogs()
    recorded = [excerpt for number in range(1, 21) for excerpt in logs.add(minute(number)).excerpts]
    recorded += logs.pop_unrecorded().excerpts
    assert [(excerpt.until_ms - excerpt.from_ms) // 60_000 for excerpt in recorded] == [1, 15, 4]
    assert (logs.revision, len(logs.excerpts())) == (1, 1)
    assert (logs.add(minute(21, LOST)), logs.revision) == (minute(21, LOST), 2)


def test_clock_of_a_node_is_compared_with_that_of_the_recording() -> None:
    clock = RecordingClock(lambda: START_MS, ClockHistory.constant(0), START_MS, end_ms=START_MS + HOUR_MS)
    reading = clock.convert_logs(minute(0))
    (excerpt,) = reading.excerpts
    assert excerpt.until_ms - excerpt.clock_ahead_ms == reading.time_ms > START_MS + HOUR_MS


@pytest.mark.slow
def test_events_outlast_thinning_damage_and_repair(tmp_path) -> None:
    path, origin = tmp_path / "long.hvrec", ReadingOrigin("A")
    with RecordingWriter.open(path, origin) as recorder:
        recorder.add(minute(0, LOST))
        recorder.add_all(MadeUpReadings(cluster_record()).during(8 * 24 * HOUR_MS, HOUR_MS // 2))
    path.write_bytes(bytes(100) + path.read_bytes()[100:])
    with RecordingWriter.open(path, origin) as recorder:
        assert "was damaged" in recorder.notice
    with Recording.open(path) as recording:
        assert recording.detail_from_ms > START_MS + HOUR_MS
        assert recording.log_excerpts() == minute(0, LOST).excerpts


@pytest.mark.slow
def test_lab_of_a_moment_has_the_logs_up_to_that_moment(tmp_path) -> None:
    night = FollowedNight(tmp_path / "night.hvrec", has_logs=True)
    with closing(night.session) as session:
        night.read(20)
        before_ns = session.following.read_ns
        for request in (CrashNode(VICTIM), PowerOnNode(VICTIM)):
            night.simulated.apply(request)
            night.read(320)
        logged = logged_account(Cluster(session.record_for_lab().result()))
        assert ([outage.nodes for outage in logged.outages], logged.blind_spots) == ([(night.victim,)], ())
        assert logged.outages[0].began_ns == pytest.approx(night.outage.began_ns, abs=10e9)

        looking = session.look_at(before_ns)
        while not looking.done():
            session.work()
        logged = logged_account(Cluster(session.record_for_lab().result()))
        assert (logged.outages, logged.blind_spots, logged.ended_ns) == ((), (), before_ns)
