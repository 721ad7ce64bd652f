"""A damaged recording opens as far as it can be read, and never shows anything that wasn't recorded."""

import contextlib
import random
import sqlite3

import numpy as np
import pytest

from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.readings import FullReading, LightReading
from hvgui.exchange.recording.recorder import RecordingWriter
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.rows import PAGE_BYTES, VERSION
from hvgui.exchange.recording.source import ReadingOrigin
from long_form import short_or_long
from recorded_clusters import HOUR_MS, START_MS, MadeUpReadings, cluster_record, record, states

ORIGIN = ReadingOrigin("CLUSTER1", is_practice=True)
DAMAGED = "damaged.hvrec is damaged or incomplete. The parts that can't be read were skipped."


@pytest.fixture(scope="module")
def original(tmp_path_factory):
    """Its full readings need overflow pages."""
    path, cluster = tmp_path_factory.mktemp("recording") / "whole.hvrec", MadeUpReadings(cluster_record(3, 120))
    cluster.origin = ORIGIN
    recorded = record(path, cluster, 3 * HOUR_MS // 2, 30_000)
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


@pytest.mark.parametrize("share", [0.5, 0.8, 0.999])
def test_cut_recording_opens_up_to_the_cut_and_isnt_continued(path, original, share):
    path.write_bytes(content := original[0][: round(share * len(original[0]))])
    with Recording.open(path) as recording:
        times = readable_times(recording, original)
        assert times == list(original[1])[: len(times)] and len(times) > (share - 0.4) * len(original[1])
        assert recording.full_reading_at(START_MS) == original[2][0]
        assert (recording.notice, recording.reading_at(2**60).time_ms) == (DAMAGED, times[-1])
    with pytest.raises(RecordingError, match=r"it's damaged\. What can be read of it still opens"):
        RecordingWriter.open(path, ORIGIN)
    assert path.read_bytes() == content


def test_recording_without_its_first_pages_is_still_known_as_simulated(path, original):
    path.write_bytes(bytes(2 * PAGE_BYTES) + original[0][2 * PAGE_BYTES :])
    with Recording.open(path) as recording:
        assert readable_times(recording, original) == list(original[1])
        assert recording.notice == DAMAGED


def test_damaged_reading_becomes_a_gap_until_the_next_half_hour(path, original):
    path.write_bytes(original[0])
    with contextlib.closing(sqlite3.connect(path)) as connection:
        (value,) = connection.execute("SELECT value FROM READING WHERE key = ?", (START_MS + 600_000,)).fetchone()
    path.write_bytes(original[0].replace(value, value[:-9] + bytes([value[-9] ^ 1]) + value[-8:]))
    before_ms, after_ms = START_MS + 570_000, START_MS + 1_800_000
    with Recording.open(path) as recording:
        assert recording.reading_at(after_ms - 1).time_ms == before_ms
        assert readable_times(recording, original) == [time for time in original[1] if not before_ms < time < after_ms]
        assert (recording.gaps(0, 2**60), recording.notice) == ([(before_ms, after_ms)], DAMAGED)
        assert np.isnan(recording.load_history(0, 2**60, 1_000).total_iops).sum() == 1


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
