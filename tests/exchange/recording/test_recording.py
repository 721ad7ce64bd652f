"""What is recorded comes back: states exactly, and loads as closely as `differences.py` says."""

import json
import random

import numpy as np
import pytest
from msgspec.structs import astuple, fields, replace

from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.exchange.files.sqlite_files import is_recording
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.events import Change, DrainOutcome, FixedForecast, JobOutcome, SeenChange
from hvgui.exchange.recording.live_readings import FullReading, LightReading, MeasuredLoads, VmReading
from hvgui.exchange.recording.recorder import RecordingWriter
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.rows import RowKind
from hvgui.exchange.recording.source import ReadingOrigin
from tests.harness.real_cluster.recorded_clusters import HOUR_MS, START_MS, MadeUpReadings, record, states

MINUTE_MS = 60_000
ERRORS = MeasuredLoads(0.004, 0.004, 0.004, 0.004, 0.016, 0.002, 0.002, 0.032, 0.032)


@pytest.fixture
def path(tmp_path):
    return tmp_path / "office.hvrec"


def lights(recorded):
    return [each for each in recorded if isinstance(each, LightReading)]


def restless_readings(count):
    """VMs come, go, move and change places, and every other field changes too."""
    chance, cluster = random.Random(3), MadeUpReadings(migrate_every_ms=MINUTE_MS)
    for reading in lights(cluster.during(count * 15_000, 15_000)):
        rows = chance.sample(range(len(reading.vms)), chance.randint(0, 8)) if chance.random() < 0.3 else range(8)
        vms = [reading.vms[row] for row in rows]
        vms = [
            replace(vm, state=chance.choice([None, *VmState]), name="Ü😀") if chance.random() < 0.1 else vm
            for vm in vms
        ]
        columns = astuple(reading.loads)
        node = replace(reading.nodes[0], state=chance.choice(list(NodeState)), drain=chance.choice(list(DrainState)))
        yield replace(
            reading,
            nodes=(node, *reading.nodes[1:]),
            vms=tuple(vms),
            loads=MeasuredLoads(*columns[:4], *(column[list(rows)] for column in columns[4:])),
            cluster_answers=chance.random() < 0.9,
            volumes=tuple(replace(volume, free_bytes=None) for volume in reading.volumes[: chance.randint(0, 2)])
            + reading.volumes[2:],
            witness_is_online=chance.choice([None, True, False]),
        )


@pytest.mark.slow
def test_every_reading_comes_back_with_the_same_states(path):
    readings = list(restless_readings(260))
    with RecordingWriter.open(path, ReadingOrigin("C")) as recorder:
        recorder.add_all(readings)
    with Recording.open(path) as recording:
        assert list(map(states, recording.readings(0, 2**70))) == list(map(states, readings))
        for reading in readings[::37]:
            assert states(recording.reading_at(reading.time_ms + 14_999)) == states(reading)
        assert list(map(states, recording.readings(readings[130].time_ms, readings[131].time_ms))) == [
            states(reading) for reading in readings[130:132]
        ]
        assert recording.reading_at(START_MS - 1) is None
        assert (recording.first_ms, recording.last_ms, recording.notice) == (START_MS, readings[-1].time_ms, "")


def test_no_field_of_a_reading_is_forgotten():
    """A new field has to be stored in `ReadingDifference`, and compared by `states`."""
    assert [field.name for field in fields(LightReading)] == [
        *("time_ms", "nodes", "vms", "loads", "cluster_answers", "volumes", "witness_is_online", "jobs", "logged"),
        *("disks", "unanswered", "vm_latency_seconds", "file_jobs"),  # These aren't stored with the reading.
    ]


@pytest.mark.slow
def test_loads_stay_with_their_vm_and_within_the_stated_error(path):
    readings = list(restless_readings(130))
    with RecordingWriter.open(path, ReadingOrigin("C")) as recorder:
        recorder.add_all(readings)
    with Recording.open(path) as recording:
        replayed = list(recording.readings(0, recording.last_ms))
    for number, (given, got) in enumerate(zip(readings, replayed, strict=True)):
        is_due = given.time_ms // 20_000 != readings[number - 1].time_ms // 20_000
        for kind, error in enumerate(astuple(ERRORS)):
            if kind < 4 or is_due:
                np.testing.assert_allclose(astuple(got.loads)[kind], astuple(given.loads)[kind], rtol=error)
        # Memory is steady, so even a repeated value shows whether it has stayed with its VM.
        np.testing.assert_array_equal(got.loads.vm_assigned_bytes, given.loads.vm_assigned_bytes)


def test_migrating_vm_has_its_loads_in_every_reading(path):
    readings = lights(record(path, MadeUpReadings(migrate_every_ms=MINUTE_MS), 2 * MINUTE_MS))
    moving = [each for each in readings if any(job.state is TaskState.RUNNING for job in each.jobs)]
    assert len(moving) == 4
    with Recording.open(path) as recording:
        for given in moving:
            row = [vm.id for vm in given.vms].index(given.jobs[0].vm)
            got = recording.reading_at(given.time_ms)
            assert got.loads.vm_iops[row] == pytest.approx(given.loads.vm_iops[row], rel=ERRORS.vm_iops)


def test_silent_node_makes_its_loads_and_the_totals_unknown_at_once(path):
    cluster = MadeUpReadings()
    with RecordingWriter.open(path, cluster.origin) as recorder:
        recorder.add_all(cluster.during(5_000))
        cluster.silence(1)
        recorder.add_all(cluster.during(5_000))
    silent = cluster.nodes[1].name
    with Recording.open(path) as recording:
        loads, history = recording.reading_at(START_MS + 5_000).loads, recording.load_history(0, 2**60, 10)
    assert np.isnan(loads.vm_cpu_share).tolist() == [vm.node == silent for vm in cluster.vms]
    assert history.total_assigned_bytes[0] == cluster.assigned.sum()
    for column in (history.total_assigned_bytes, history.node_cpu_share[silent], history.node_assigned_bytes[silent]):
        assert np.isnan(column).tolist() == [False, True]


def test_numbers_of_numpy_and_impossible_loads_are_recorded(path):
    cluster = MadeUpReadings()
    reading = cluster.light()
    reading.loads.vm_iops[:4] = (0.0, -1.0, np.inf, np.nan)
    volumes = (replace(reading.volumes[0], free_bytes=np.float64(2**40)),)
    with RecordingWriter.open(path, cluster.origin) as recorder:
        recorder.add(replace(reading, volumes=volumes))
    with Recording.open(path) as recording:
        got = recording.reading_at(START_MS)
    np.testing.assert_array_equal(got.loads.vm_iops[:4], (0.0, np.nan, np.nan, np.nan))
    assert got.volumes[0].free_bytes == 2**40


def test_malformed_reading_is_reported_and_spoils_no_other(path, expect_log):
    cluster = MadeUpReadings()
    first, second, third = lights(cluster.during(15_000))
    with RecordingWriter.open(path, cluster.origin) as recorder:
        recorder.add(first)
        with expect_log("can't record a malformed LightReading"):
            recorder.add(replace(second, vms=(VmReading("x", "X", "N"),)))
        assert "a poll is malformed" in recorder.why_not_recording
        recorder.add(third)
        assert recorder.why_not_recording == ""
    with Recording.open(path) as recording:
        assert list(map(states, recording.readings(0, 2**60))) == [states(first), states(third)]


def test_full_readings_come_back_byte_for_byte_and_take_little_room(path):
    cluster = MadeUpReadings()
    fulls = [each for each in cluster.during(24 * HOUR_MS, HOUR_MS) if isinstance(each, FullReading)]
    with RecordingWriter.open(path, cluster.origin) as recorder:
        recorder.add_all(fulls)
    odd = [b"", b"\xff\xfe{\0}\0", b"not JSON", fulls[0].inventory[::-1]]
    fulls += [FullReading(fulls[-1].time_ms + number, content) for number, content in enumerate(odd, start=1)]
    with RecordingWriter.open(path, cluster.origin) as recorder:
        rows = list(recorder._inventories.rows(replace(fulls[23], time_ms=fulls[23].time_ms + 1)))
        assert len(rows[0].packed) < len(fulls[0].inventory) / 30
        recorder.add_all(fulls[24:])
    with Recording.open(path) as recording:
        assert list(recording.full_readings()) == fulls
        assert recording.full_reading_at(0) == fulls[0]
        assert recording.full_reading_at(START_MS + 2 * HOUR_MS - 1) == fulls[1]


def test_full_reading_without_history_gets_the_last_that_was_read(path):
    contents = ({"history": [1], "errorLogs": [1]}, {"migrationEvents": [2]}, {"vms": [3]})
    fulls = [FullReading(START_MS + n, json.dumps(content).encode()) for n, content in enumerate(contents)]
    with RecordingWriter.open(path, ReadingOrigin("C")) as recorder:
        recorder.add(fulls[0])
        with Recording.open(path) as recording:
            assert json.loads(recording.with_past(fulls[2]).inventory) == {"vms": [3], "history": [1]}
            assert recording.with_past(fulls[1]) == fulls[1]
            too_late = replace(fulls[2], time_ms=START_MS + 200 * HOUR_MS)
            assert recording.with_past(too_late) == too_late


def test_happenings_of_one_moment_keep_their_order(path):
    failures = [SeenChange(START_MS, Change.VM_FAILED, vm=str(number)) for number in range(300)]
    drain = DrainOutcome(START_MS + 1, "N1", START_MS, None, FixedForecast(9.0, 8.0, 12.0))
    with RecordingWriter.open(path, ReadingOrigin("C")) as recorder:
        recorder.add_all((drain, *failures[:-1]))
        recorder.add(failures[-1])
    with Recording.open(path) as recording:
        assert recording.happenings(0, 2**60) == [*failures, drain]
        assert recording.happenings(0, START_MS, newest=2) == failures[-2:]
        assert recording.happenings(START_MS + 1, START_MS + 1) == [drain]


def test_reader_sees_what_is_added_and_an_empty_recording_opens(path):
    cluster = MadeUpReadings()
    with RecordingWriter.open(path, cluster.origin) as recorder, Recording.open(path) as recording:
        assert (recording.origin, recording.last_ms, recording.reading_at(2**60)) == (cluster.origin, 0, None)
        assert len(recording.load_history(0, 2**60, 10).time_ms) == 0
        with pytest.raises(RecordingError, match="ends before the cluster was read"):
            recording.full_reading_at(0)
        for recorded in cluster.during(15_000):
            recorder.add(recorded)
            assert recording.last_ms == recorded.time_ms
    assert [file.name for file in path.parent.iterdir()] == [path.name]
    assert is_recording(path.rename(path.with_suffix(".bin")))


@pytest.mark.parametrize(("span_ms", "max_rows"), [(20 * MINUTE_MS, 1_000), (20 * MINUTE_MS, 30), (8 * HOUR_MS, 500)])
def test_gap_is_a_row_of_unknown_loads_in_every_resolution(path, span_ms, max_rows):
    cluster, step_ms = MadeUpReadings(), 40_000
    for _ in range(2):
        before_ms = cluster.time_ms - span_ms // 2 - step_ms
        record(path, cluster, min(span_ms // 4, 20 * MINUTE_MS), step_ms)
        cluster.time_ms += span_ms // 2
    after_ms = before_ms + span_ms // 2 + step_ms
    with Recording.open(path) as recording:
        assert recording.gaps(0, 2**60) == [(before_ms, after_ms)]
        assert recording.gaps(after_ms, 2**60) == recording.gaps(0, before_ms) == []
        history = recording.load_history(0, 2**60, max_rows)
        of_vm = recording.vm_load_history([cluster.vms[0].id, "gone"], 0, 2**60, max_rows)
    (unknown_ms,) = history.time_ms[np.isnan(history.total_iops)]
    assert before_ms < unknown_ms < after_ms
    assert len(history.time_ms) <= max_rows and (np.diff(history.time_ms) > 0).all()
    assert of_vm.time_ms[np.isnan(of_vm.vm_iops[cluster.vms[0].id])].tolist() == [unknown_ms]
    assert np.isnan(of_vm.vm_iops["gone"]).all() and set(of_vm.node["gone"]) == {""}


def test_history_of_a_vm_follows_it_to_its_new_node(path):
    recorded = record(path, MadeUpReadings(migrate_every_ms=MINUTE_MS), 90_000)
    (job,) = (each for each in recorded if isinstance(each, JobOutcome))
    with Recording.open(path) as recording:
        history = recording.vm_load_history([job.vm], job.time_ms - 5_000, job.time_ms, 100)
    assert history.node[job.vm] == (job.node, job.target)


@pytest.mark.slow
def test_hour_is_the_average_of_its_readings_even_if_recording_was_interrupted(path):
    cluster, readings = MadeUpReadings(), []
    for minutes in (12, 41, 30):
        readings += lights(record(path, cluster, minutes * MINUTE_MS, 30_000))
    hour = readings[:120]
    with Recording.open(path) as recording:
        history = recording.load_history(START_MS, START_MS + HOUR_MS - 1, 1)
        stored = next(recording.averages(RowKind.HOUR, 0, 2**60))
    node_cpu = np.mean([reading.loads.node_cpu_share for reading in hour], axis=0)
    np.testing.assert_allclose([column[0] for column in history.node_cpu_share.values()], node_cpu, rtol=0.005)
    np.testing.assert_allclose(stored.node_loads[0], node_cpu, rtol=0.005)
    assert stored.totals[-1, 0] == pytest.approx(np.mean([each.loads.vm_iops.sum() for each in hour]), rel=0.002)
