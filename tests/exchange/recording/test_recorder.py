"""A recorder loses nothing when it's killed or the disk is full, and keeps its file bounded."""

import contextlib
import os
import random
import sqlite3
import subprocess
import sys
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.exchange.recording import condensing
from hvgui.exchange.recording import recorder as recorder_module
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.live_readings import FullReading, LightReading
from hvgui.exchange.recording.recorder import RecordingWriter
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.row_reader import RecordedRows
from hvgui.exchange.recording.rows import RowKind, unsealed
from hvgui.exchange.recording.source import ReadingOrigin
from tests.harness.real_cluster.recorded_clusters import DAY_MS, HOUR_MS, START_MS, MadeUpReadings, record, states

WRITER = """
import os, sys
from pathlib import Path
from hvgui.exchange.recording.live_readings import LightReading, MeasuredLoads, VmReading
from hvgui.exchange.recording.recorder import RecordingWriter
from hvgui.exchange.recording.source import ReadingOrigin

recorder = RecordingWriter.open(Path(sys.argv[1]), ReadingOrigin("C"))
def reading(number):
    vm = VmReading("id", os.urandom(9_000).hex(), "N")
    return LightReading(5_000 * number, (), (vm,), MeasuredLoads.unknown(0, 1))
for number in range(1, 6):
    recorder.add(reading(number))
# With so small a cache, the next commit changes the file long before it's complete.
recorder._connection.execute("PRAGMA cache_size = 2")
def wait_to_be_killed(statement):
    if statement == "COMMIT":
        print("committing", flush=True)
        sys.stdin.read()
recorder._connection.set_trace_callback(wait_to_be_killed)
recorder.add_all(map(reading, range(6, 60)))
"""


@pytest.fixture
def path(tmp_path):
    return tmp_path / "office.hvrec"


def all_states(path):
    with Recording.open(path) as recording:
        assert recording.notice == ""
        return list(map(states, recording.readings(0, 2**60)))


def states_in(recorded):
    return [states(each) for each in recorded if isinstance(each, LightReading)]


def limit_pages(recorder, more):
    pages = recorder._connection.execute("PRAGMA page_count").fetchone()[0]
    recorder._connection.execute(f"PRAGMA max_page_count = {pages + more}")


@pytest.mark.slow
def test_kill_in_the_middle_of_a_commit_loses_nothing_that_was_added(path):
    environment = os.environ | {"PYTHONPATH": str(Path(recorder_module.__file__).parents[3])}
    command = [sys.executable, "-c", WRITER, str(path)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=environment) as writer:
        try:
            assert writer.stdout.readline().strip() == b"committing"
            with pytest.raises(RecordingError, match="another hvgui is recording to it"):
                RecordingWriter.open(path, ReadingOrigin("C"))
        finally:
            writer.kill()
    assert path.stat().st_size > 400_000 and path.with_name(f"{path.name}-journal").exists()
    assert [time_ms for time_ms, *_ in all_states(path)] == [5_000, 10_000, 15_000, 20_000, 25_000]
    recorded = record(path, _named(MadeUpReadings(), "C"), 10_000)
    assert all_states(path)[-2:] == states_in(recorded)


def _named(cluster, name):
    cluster.origin = ReadingOrigin(name)
    return cluster


@pytest.mark.slow
def test_full_disk_loses_nothing_and_recording_resumes(path):
    cluster = MadeUpReadings()
    recorded = list(cluster.during(600_000))
    with RecordingWriter.open(path, cluster.origin) as recorder:
        recorder.add_all(recorded[:20])
        limit_pages(recorder, 0)
        for start in range(20, 100, 20):
            recorder.add_all(recorded[start : start + 20])
        assert recorder.why_not_recording == (
            "Can't record to office.hvrec because the disk is full. Free some space on it."
        )
        so_far = all_states(path)
        assert 19 <= len(so_far) < 99 and so_far == states_in(recorded)[: len(so_far)]
        limit_pages(recorder, 1_000)
        recorder.add_all(recorded[100:])
        assert recorder.why_not_recording == ""
    assert all_states(path) == states_in(recorded)


def test_disk_that_stays_full_leaves_a_gap_instead_of_filling_the_memory(path, monkeypatch):
    monkeypatch.setattr(recorder_module, "MAX_WAITING_BYTES", 12_000)
    cluster = MadeUpReadings()
    with RecordingWriter.open(path, cluster.origin) as recorder:
        limit_pages(recorder, 0)
        early = list(cluster.during(900_000))
        recorder.add_all(early)
        limit_pages(recorder, 1_000)
        late = list(cluster.during(10_000))
        recorder.add_all(late)
    kept = all_states(path)
    assert 2 < len(kept) < 100 and kept == states_in(early)[: len(kept) - 2] + states_in(late)
    with Recording.open(path) as recording:
        assert recording.gaps(0, 2**60) == [(kept[-3][0], kept[-2][0])]


def test_busy_file_only_delays_recording(path, monkeypatch):
    monkeypatch.setattr(recorder_module, "_BUSY_SECONDS", 0.0)
    cluster = MadeUpReadings()
    recorded = list(cluster.during(10_000))
    with RecordingWriter.open(path, cluster.origin) as recorder:
        other = sqlite3.connect(path, isolation_level=None)
        other.execute("BEGIN")
        other.execute("SELECT * FROM ORIGIN").fetchall()
        recorder.add_all(recorded)
        assert "another program is using it" in recorder.why_not_recording
        other.close()
    assert all_states(path) == states_in(recorded)


def test_clock_that_goes_back_is_reported_and_overwrites_nothing(path):
    cluster = MadeUpReadings()
    recorded = record(path, cluster, 20_000)
    with RecordingWriter.open(path, cluster.origin) as recorder:
        recorder.add(replace(cluster.light(), time_ms=START_MS + 5_000))
        assert "ends at a later time than the clock shows" in recorder.why_not_recording
        recorder.add(last := cluster.light())
        assert recorder.why_not_recording == ""
    assert all_states(path) == states_in([*recorded, last])


def test_only_the_same_cluster_continues_a_recording(path):
    RecordingWriter.open(path, ReadingOrigin("Office.corp.example")).close()
    with pytest.raises(
        RecordingError, match=r"Office\.other to office\.hvrec because that is a recording of Office\.c"
    ):
        RecordingWriter.open(path, ReadingOrigin("Office.other"))
    with pytest.raises(RecordingError, match="Can't record the practice cluster"):
        RecordingWriter.open(path, ReadingOrigin("Office.corp.example", is_practice=True))
    RecordingWriter.open(path, ReadingOrigin("OFFICE")).close()
    assert [file.name for file in path.parent.iterdir()] == [path.name]


def test_unusable_places_are_explained(tmp_path):
    with pytest.raises(RecordingError, match="it's a folder"):
        RecordingWriter.open(tmp_path, ReadingOrigin("C"))
    with pytest.raises(RecordingError, match="its folder doesn't exist"):
        RecordingWriter.open(tmp_path / "none" / "a.hvrec", ReadingOrigin("C"))


@pytest.mark.slow
def test_week_stays_in_detail_a_year_condensed_and_the_rest_is_dropped(path, monkeypatch):
    # So that a few readings make a recorded year.
    monkeypatch.setattr(recorder_module, "LONG_GAP_MS", 400 * DAY_MS)
    cluster, recorded = MadeUpReadings(migrate_every_ms=1), []
    with RecordingWriter.open(path, cluster.origin) as recorder:
        for day in (0, 1, 20, 380, 381, 382, 389):
            cluster.time_ms = START_MS + day * DAY_MS
            recorded += (today := list(cluster.during(DAY_MS, 4 * HOUR_MS, 4 * HOUR_MS)))
            recorder.add_all(today)
    fulls = [each for each in recorded if isinstance(each, FullReading)]
    with Recording.open(path) as recording:
        week_ms, old_ms = recording.last_ms - 7 * DAY_MS, START_MS + 380 * DAY_MS
        assert list(map(states, recording.readings(week_ms, 2**60))) == [
            state for state in states_in(recorded) if state[0] >= week_ms
        ]
        assert recording.detail_from_ms == week_ms
        # The last rows before the year stay, because they say how it began.
        assert recording.first_ms == START_MS + 20 * DAY_MS
        assert recording.reading_at(old_ms + DAY_MS - 1).time_ms == old_ms
        assert len(list(recording.averages(RowKind.HOUR, old_ms, old_ms + DAY_MS - 1))) == 6
        assert not list(recording.averages(RowKind.HOUR, 0, START_MS + 2 * DAY_MS))
        assert recording.happenings(old_ms, old_ms + DAY_MS) and not recording.happenings(0, old_ms - DAY_MS)
        kept = list(recording.full_readings())
        assert set(kept) <= set(fulls) and recording.full_reading_at(week_ms).time_ms == week_ms
        assert [full.time_ms for full in kept if old_ms <= full.time_ms < old_ms + 2 * DAY_MS] == [
            old_ms,
            old_ms + DAY_MS,
        ]
        assert recording.notice == ""
    with contextlib.closing(RecordedRows(path)) as rows:
        originals = [unsealed(spare.packed) for spare in rows.rows(RowKind.SPARE)]
        assert all(row.key >= rows.first(row.table).key for row in originals)


@pytest.mark.slow
@pytest.mark.parametrize("pause_days", [8, 400])
def test_only_recorded_time_makes_readings_old(path, monkeypatch, pause_days):
    monkeypatch.setattr(condensing, "DETAIL_MS", 10 * HOUR_MS)
    cluster, recorded = MadeUpReadings(), []
    for _ in range(2):
        recorded += record(path, cluster, 5 * HOUR_MS, HOUR_MS)
        cluster.time_ms += pause_days * DAY_MS
    assert all_states(path) == states_in(recorded)
    record(path, cluster, 5 * HOUR_MS, HOUR_MS)
    with Recording.open(path) as recording:
        assert recording.detail_from_ms == START_MS + 2 * HOUR_MS
        assert recording.happenings(0, START_MS + 2 * HOUR_MS)


@pytest.mark.slow
def test_limit_of_size_shortens_the_detail_first(path):
    cluster, chance, max_bytes = MadeUpReadings(), random.Random(1), 1_400_000
    with RecordingWriter.open(path, cluster.origin, max_bytes) as recorder:
        for _ in range(5):
            readings = [each for each in cluster.during(DAY_MS, HOUR_MS, 7 * DAY_MS) if isinstance(each, LightReading)]
            for number in range(0, len(readings), 6):
                vms = (replace(cluster.vms[0], name=chance.randbytes(6_000).hex()), *cluster.vms[1:])
                recorder.add_all(last := [replace(each, vms=vms) for each in readings[number : number + 6]])
                assert recorder.why_not_recording == "" and path.stat().st_size <= max_bytes
    with Recording.open(path) as recording:
        assert START_MS + DAY_MS < recording.detail_from_ms <= recording.last_ms - DAY_MS
        assert recording.first_ms == START_MS == recording.load_history(0, 2**60, 1_000).time_ms[0]
        assert states(recording.reading_at(2**60)) == states(last[-1])
        assert recording.notice == ""
