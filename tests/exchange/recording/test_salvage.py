"""A damaged recording opens as far as it can be read, and never shows anything that wasn't recorded."""

import contextlib
import random
import sqlite3

import numpy as np
import pytest

from hvgui.exchange.recording.clock_history import ClockSetting
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.live_readings import FullReading, LightReading
from hvgui.exchange.recording.recorder import RecordingWriter
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.rows import PAGE_BYTES, VERSION, RowKind
from hvgui.exchange.recording.source import ReadingOrigin
from tests.harness.long_form import short_or_long
from tests.harness.real_cluster.recorded_clusters import (
    HOUR_MS,
    START_MS,
    MadeUpReadings,
    cluster_record,
    record,
    states,
)

ORIGIN = ReadingOrigin("CLUSTER1", is_practice=True)
DAMAGED = "damaged.hvrec is damaged or incomplete. The parts that can't be read were skipped."


@pytest.fixture(scope="module")
def original(tmp_path_factory):
    """Its full readings need overflow pages."""
    path, cluster = tmp_path_factory.mktemp("recording") / "whole.hvrec", MadeUpReadings(cluster_record(3, 120))
    cluster.origin = ORIGIN
    recorded = record(path, cluster, 3 * HOUR_MS // 2, 30_000)
    with RecordingWriter.open(path, ORIGIN) as recorder:
        recorder.add_all((ClockSetting(0, 120), ClockSetting(START_MS + HOUR_MS, 60)))
    by_time = {each.time_ms: states(each) for each in recorded if isinstance(each, LightReading)}
    return path.read_bytes(), by_time, [each for each in recorded if isinstance(each, FullReading)]


@pytest.fixture
def path(tmp_path):
    return tmp_path / "damaged.hvrec"


def readable_times(recording, original):
    readings = list(recording.readings(0, 2**60))
    assert [states(reading) for reading in readings] == [original[1][reading.time_ms] for reading in readings]
    assert set(recording.full_readings()) <= set(original[2]) and recording.origin == ORIGIN
    return [reading.time_ms for reading in readings]


@pytest.mark.slow(but=["0.8"])
@pytest.mark.parametrize("share", [0.5, 0.8, 0.999])
def test_cut_recording_opens_up_to_the_cut_and_is_continued(path, original, share):
    path.write_bytes(content := original[0][: round(share * len(original[0]))])
    with Recording.open(path) as recording:
        times = readable_times(recording, original)
        count = round((share - 0.4) * len(original[1])) + 1
        assert times[:count] == list(original[1])[:count]
        assert recording.full_reading_at(START_MS) == original[2][0]
        assert (recording.notice, recording.reading_at(2**60).time_ms) == (DAMAGED, times[-1])
    later = MadeUpReadings()
    later.time_ms += 3 * HOUR_MS
    with RecordingWriter.open(path, ORIGIN) as recorder:
        assert "The old file is kept as damaged.hvrec.damaged." in recorder.notice
        recorder.add(later.light())
    assert path.with_name("damaged.hvrec.damaged").read_bytes() == content
    with Recording.open(path) as recording:
        assert [reading.time_ms for reading in recording.readings(0, 2**60)] == [*times, later.time_ms]
    with RecordingWriter.open(path, ORIGIN) as recorder:
        assert recorder.notice == ""


def contents(path):
    """Return what each row gives, by its table and its moment."""
    with Recording.open(path) as recording:
        readings = list(recording.readings(0, 2**60))
        rows = {(RowKind.READING, reading.time_ms): states(reading) for reading in readings}
        rows |= {(RowKind.FULL_READING, full.time_ms): full for full in recording.full_readings()}
        rows |= {(RowKind.HAPPENING, event.time_ms): event for event in recording.happenings(0, 2**46)}
        for table in (RowKind.FIVE_MINUTES, RowKind.HOUR):
            for sample in recording.averages(table, 0, 2**60):
                rows[table, sample.time_ms] = (sample.vms, sample.vm_loads.tobytes())
        loads = {reading.time_ms: reading.loads.vm_iops for reading in readings}
        return rows, loads, (recording.origin, recording.clock_history(), recording.volume_sizes())


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(short_or_long(2, 60)))
def test_any_cut_keeps_what_was_recorded_until_the_file_had_that_size(path, seed):
    chance = random.Random(seed)
    cluster = MadeUpReadings(cluster_record(3, chance.choice((8, 40, 120))), migrate_every_ms=60_000)
    moments_by_size = {}
    with RecordingWriter.open(path, ORIGIN) as recorder:
        for _ in range(20):
            recorder.add_all(cluster.during(300_000, 30_000, 600_000))
            moments_by_size[path.stat().st_size] = cluster.time_ms
    content, whole = path.read_bytes(), contents(path)[0]
    for size_bytes in chance.sample(list(moments_by_size)[3:], 4):
        path.write_bytes(content[: size_bytes + chance.randrange(PAGE_BYTES)])
        kept = contents(path)[0]
        assert kept.items() <= whole.items()
        # An average is written at the end of its span.
        late_ms = {RowKind.HOUR: HOUR_MS + 30_000, RowKind.FIVE_MINUTES: 330_000, RowKind.HAPPENING: 30_000}
        written = {key for key in whole if key[1] + late_ms.get(key[0], 0) < moments_by_size[size_bytes]}
        assert written - kept.keys() == set()


def test_recording_without_its_first_pages_is_still_known_as_simulated(path, original):
    path.write_bytes(bytes(2 * PAGE_BYTES) + original[0][2 * PAGE_BYTES :])
    with Recording.open(path) as recording:
        assert readable_times(recording, original) == list(original[1])
        assert recording.notice == DAMAGED


def damage(path, table, choose):
    """Flip a bit in the row whose key `choose` takes from all keys."""
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        connection.execute("PRAGMA secure_delete = ON")
        rows = dict(connection.execute(f"SELECT * FROM {table.name}"))  # noqa: S608
        key = choose(list(rows))
        damaged = rows[key][:-1] + bytes([rows[key][-1] ^ 1])
        connection.execute(f"UPDATE {table.name} SET value = ? WHERE key = ?", (damaged, key))  # noqa: S608


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(short_or_long(2, 40)))
@pytest.mark.parametrize(
    "table", ["ORIGIN", "READING", "FULL_READING", "HAPPENING", "FIVE_MINUTES", "VOLUME_SIZES", "CLOCK", "SPARE"]
)
def test_any_damaged_row_costs_only_itself(path, original, table, seed):
    path.write_bytes(original[0])
    whole, whole_loads, about = contents(path)
    # The first row of a table is one that others build on.
    damage(path, RowKind[table], random.Random(seed).choice if seed else min)
    kept, loads, kept_about = contents(path)
    assert kept.items() <= whole.items() and kept_about == about
    assert [lost.name for lost, _ in whole.keys() - kept.keys()] in ([], [table])
    assert all((column == whole_loads[time_ms]).all() for time_ms, column in loads.items())


def test_loads_that_only_a_damaged_row_had_are_unknown_and_not_the_older_ones(path):
    record(path, MadeUpReadings(), 60_000)
    damage(path, RowKind.READING, lambda _: START_MS + 20_000)
    unknown = [time_ms - START_MS for time_ms, column in contents(path)[1].items() if np.isnan(column).all()]
    assert unknown == [25_000, 30_000, 35_000]


def test_reader_that_has_met_damage_sees_what_is_recorded_afterward(path):
    cluster = MadeUpReadings(migrate_every_ms=300_000)
    record(path, cluster, 300_000, 30_000)
    with RecordingWriter.open(path, cluster.origin) as recorder, Recording.open(path) as recording:
        damage(path, RowKind.READING, lambda _: START_MS + 60_000)
        assert recording.reading_at(START_MS + 60_000).time_ms == START_MS + 30_000
        assert (recording.gaps(0, 2**60), recording.notice) == ([(START_MS + 30_000, START_MS + 90_000)], DAMAGED)
        recorder.add_all(cluster.during(60_000))
        assert recording.reading_at(2**60).time_ms == START_MS + 355_000
        assert len(recording.happenings(0, 2**46)) == 1


@pytest.mark.slow(but=["0"])
@pytest.mark.parametrize("seed", range(short_or_long(12, 1_500)))
def test_flipped_bytes_never_give_a_wrong_reading_or_a_silent_loss(path, original, seed):
    chance, content = random.Random(seed), bytearray(original[0])
    for _ in range(chance.randint(1, 4)):
        # The structure of the file is at the start of each page, and at the end of those that lead to others.
        within = chance.choice((chance.randrange(16), PAGE_BYTES - chance.randint(1, 60), chance.randrange(PAGE_BYTES)))
        content[chance.randrange(1, len(content) // PAGE_BYTES) * PAGE_BYTES + within] ^= 1 << chance.randrange(8)
    path.write_bytes(content)
    with Recording.open(path) as recording:
        times = readable_times(recording, original)
        recording.load_history(0, 2**60, 10)
        assert times == list(original[1]) or recording.notice == DAMAGED


def test_other_files_are_refused_and_left_alone(path, original):
    def refusal(content):
        path.write_bytes(content)
        with pytest.raises(RecordingError) as refused:
            Recording.open(path)
        if content:
            with pytest.raises(RecordingError, match=r"damaged\.hvrec"):
                RecordingWriter.open(path, ORIGIN)
        assert path.read_bytes() == content and list(path.parent.iterdir()) == [path]
        return str(refused.value)

    with contextlib.closing(sqlite3.connect(path)) as connection:
        connection.executescript("PRAGMA journal_mode = WAL; CREATE TABLE lab (key, value)")
    for content in (path.read_bytes(), b'{"vms": []}', random.Random(1).randbytes(50_000)):
        assert refusal(content) == "damaged.hvrec isn't a recording of hvgui. Select a file that hvgui has recorded."
    assert "is empty" in refusal(b"")
    assert "so damaged that nothing can be read" in refusal(original[0][:3_000])
    assert "newer version of hvgui" in refusal(original[0][:60] + (VERSION + 1).to_bytes(4) + original[0][64:])
    with pytest.raises(RecordingError, match="doesn't exist"):
        Recording.open(path.with_name("none.hvrec"))


def test_reading_leaves_a_recording_as_it_is(path, original):
    path.write_bytes(original[0])
    path.chmod(0o444)
    with Recording.open(path) as recording:
        assert readable_times(recording, original) == list(original[1])
    assert path.read_bytes() == original[0] and list(path.parent.iterdir()) == [path]
    path.chmod(0o644)
