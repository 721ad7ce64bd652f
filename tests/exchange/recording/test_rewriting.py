"""Recordings of hvgui 0.5 open whole, and are converted when they are continued."""

import contextlib
import json
import shutil
import sqlite3
from pathlib import Path

import msgspec
import numpy as np
import pytest
from msgspec.structs import replace

from hvgui.cluster.results.watched_night import NightPlan
from hvgui.exchange.recording.clock_history import ClockSetting, offset_changes
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.recorder import RecordingWriter
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.row_reader import RecordedRows
from hvgui.exchange.recording.rows import VERSION, Row, RowKind, insert
from hvgui.exchange.recording.source import ReadingOrigin
from hvgui.exchange.recording.step_records import RealStepKind, SentStep, StepGoal
from tests.harness.real_cluster.recorded_clusters import DAY_MS, MadeUpReadings

KEPT = Path(__file__).parents[2] / "data" / "recordings" / "0.5"
FACTS = json.loads((KEPT / "facts.json").read_bytes())
PRACTICE = ReadingOrigin("PRACTICE", is_practice=True)


def copied(folder, name="1-two-visits.hvrec"):
    return shutil.copyfile(KEPT / name, folder / name)


def assert_whole(path):
    span_ms = FACTS[path.name]["span_ms"]
    with Recording.open(path) as recording:
        readings = list(recording.readings(*span_ms))
        assert FACTS[path.name] == {
            "span_ms": [recording.first_ms, readings[-1].time_ms],
            "readings": len(readings),
            "full_readings_ms": [full.time_ms for full in recording.full_readings()],
            "gaps_ms": list(map(list, recording.gaps(*span_ms))),
            "sum_of_cpu_shares": round(sum(float(np.nansum(reading.loads.vm_cpu_share)) for reading in readings), 1),
            "nodes": {node.name: node.state.value for node in readings[-1].nodes},
            "happenings": len(recording.happenings(*span_ms)),
            "steps": len(recording.steps()),
        }
        assert recording.clock_history().settings == (ClockSetting(0, 60),)
        assert recording.notice == recording.about_old_loads == ""


@pytest.mark.slow(but=["2-steps.hvrec"])
@pytest.mark.parametrize("name", FACTS)
def test_old_recording_opens_unchanged_and_is_continued_after_a_backup(tmp_path, name):
    path = copied(tmp_path, name)
    assert_whole(path)
    assert path.read_bytes() == (KEPT / name).read_bytes()
    later = MadeUpReadings().light()
    with RecordingWriter.open(path, PRACTICE) as recorder:
        assert recorder.notice.endswith(f"The old file is kept as {name}.before-v{VERSION}.")
        recorder.add(later)
    RecordingWriter.open(path, PRACTICE).close()
    assert_whole(path)
    with Recording.open(path) as recording:
        assert recording.last_ms == later.time_ms
    (backup,) = set(tmp_path.iterdir()) - {path}
    assert backup.read_bytes() == (KEPT / name).read_bytes()
    assert int.from_bytes(path.read_bytes()[60:64]) == VERSION


def test_conversion_that_is_refused_or_fails_changes_nothing(tmp_path, monkeypatch):
    path, rename = copied(tmp_path), Path.replace

    def refuse(draft, target):
        if target == path:
            raise PermissionError("in use")
        return rename(draft, target)

    with pytest.raises(RecordingError, match="a recording of the practice cluster"):
        RecordingWriter.open(path, ReadingOrigin("OFFICE"))
    monkeypatch.setattr(Path, "replace", refuse)
    with pytest.raises(RecordingError, match="can't be replaced"):
        RecordingWriter.open(path, PRACTICE)
    assert list(tmp_path.iterdir()) == [path]
    assert path.read_bytes() == (KEPT / path.name).read_bytes()


def pass_for_real(path):
    with contextlib.closing(RecordedRows(path)) as rows:
        with_origin = [*rows.rows(RowKind.ORIGIN), *rows.rows(RowKind.READING)]
    key, yes, no = map(msgspec.msgpack.encode, ("is_practice", True, False))
    with contextlib.closing(sqlite3.connect(path)) as connection, connection:
        for row in with_origin:
            insert(connection, Row.of(row.table, row.key, row.payload.replace(key + yes, key + no), row.base))


@pytest.mark.slow
def test_cpu_usage_that_was_recorded_as_a_share_of_the_host_is_unknown(tmp_path):
    path = copied(tmp_path)
    pass_for_real(path)
    end_ms = FACTS[path.name]["span_ms"][1]
    with RecordingWriter.open(path, replace(PRACTICE, is_practice=False)) as recorder:
        assert "The CPU usage of VMs is unknown for the time that hvgui 0.5 recorded" in recorder.notice
        recorder.add(MadeUpReadings().light())
    for file in tmp_path.iterdir():
        with Recording.open(file) as recording:
            loads = recording.reading_at(recording.first_ms).loads
            assert np.isnan(loads.vm_cpu_share).all() and np.isfinite(loads.node_cpu_share).all()
            for table in (RowKind.READING, RowKind.FIVE_MINUTES, RowKind.HOUR):
                samples = list(recording.samples(table, 0, end_ms))
                assert all(np.isnan([*sample.vm_loads[0], *sample.totals[0]]).all() for sample in samples)
                assert np.isfinite(samples[0].vm_loads[1]).all()
    with Recording.open(path) as recording:
        assert np.isfinite(recording.reading_at(2**60).loads.vm_cpu_share).all()


def test_both_changes_of_the_offset_in_a_year_are_found():
    def offset_at(time_ms):
        return 120 if 87 * DAY_MS <= time_ms < 297 * DAY_MS else 60

    changes = offset_changes(range(0, 365 * DAY_MS, DAY_MS), offset_at)
    assert list(changes) == [ClockSetting(87 * DAY_MS, 120), ClockSetting(297 * DAY_MS, 60)]


def test_recording_of_version_2_is_continued_after_a_backup_with_the_facts_of_its_steps(tmp_path):
    kept = KEPT.with_name("0.6") / "2-ends-in-an-outage.hvrec"
    path = shutil.copyfile(kept, tmp_path / kept.name)
    old_step = SentStep(1, "1", "Start", "user", StepGoal(RealStepKind.START, "HV01", "id"), "")
    with contextlib.closing(sqlite3.connect(path)) as connection, connection:
        assert connection.execute("PRAGMA user_version").fetchone() == (2,)
        insert(connection, Row.of(RowKind.STEP, 1, msgspec.msgpack.encode(old_step)))
    before = path.read_bytes()

    def contents():
        with Recording.open(path) as recording:
            times_ms = [reading.time_ms for reading in recording.readings(0, recording.last_ms)]
            return recording.origin, times_ms, recording.steps(), recording.notice

    origin, times_ms, steps, notice = contents()
    assert ([fact.new for fact in steps[0].goal.facts], notice, path.read_bytes()) == (["running"], "", before)
    RecordingWriter.open(path, origin).close()
    assert contents() == (origin, times_ms, steps, "")
    assert path.with_name(f"{path.name}.before-v{VERSION}").read_bytes() == before
    assert int.from_bytes(path.read_bytes()[60:64]) == VERSION


def test_recording_of_version_8_opens_whole_and_gets_a_table_for_nights(tmp_path):
    path = tmp_path / "cluster.hvrec"
    reading = MadeUpReadings().light()
    with RecordingWriter.open(path, PRACTICE) as recorder:
        recorder.add(reading)
    with contextlib.closing(sqlite3.connect(path)) as connection, connection:
        connection.execute("DROP TABLE NIGHT")
        connection.execute("PRAGMA user_version = 8")
    before = path.read_bytes()
    with Recording.open(path) as recording:
        assert (recording.nights(), recording.last_ms, recording.notice) == ([], reading.time_ms, "")
    plan = NightPlan(time_ms=reading.time_ms, user="ann", title="Patch", window_end_ms=reading.time_ms + 1, turns=())
    with RecordingWriter.open(path, PRACTICE) as recorder:
        recorder.add(plan)
    with Recording.open(path) as recording:
        assert [night.plan for night in recording.nights()] == [plan]
        assert recording.reading_at(reading.time_ms).vms == reading.vms
    assert path.with_name(f"{path.name}.before-v{VERSION}").read_bytes() == before


def test_recording_of_version_7_is_continued_with_its_steps_as_they_were(tmp_path):
    path = tmp_path / "cluster.hvrec"
    with RecordingWriter.open(path, PRACTICE) as recorder:
        recorder.add(MadeUpReadings().light())
    goal = {"kind": "drain", "node": "HV01"}
    sent = {"type": "sent", "time_ms": 1, "id": "1", "title": "Drain", "user": "", "goal": goal, "commands": ""}
    end = {"type": "end", "time_ms": 2, "id": "1", "cause": "error"}
    with contextlib.closing(sqlite3.connect(path)) as connection, connection:
        for key, record in enumerate((sent, end), start=1):
            insert(connection, Row.of(RowKind.STEP, key, msgspec.msgpack.encode(record)))
        connection.execute("PRAGMA user_version = 7")
    before = path.read_bytes()
    RecordingWriter.open(path, PRACTICE).close()
    with Recording.open(path) as recording:
        read_sent, read_end = recording.steps()
    assert (read_sent.goal.has_role, read_sent.frees, read_end.files) == (False, (), ())
    assert path.with_name(f"{path.name}.before-v{VERSION}").read_bytes() == before
    assert int.from_bytes(path.read_bytes()[60:64]) == VERSION
