"""Stalls are located from the recorded frames at any playback speed."""

import msgspec
import pytest

from hvgui.cluster.records.tasks import Phase
from hvgui.cluster.results.metrics import MigrationProgress, StreamProgress
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import nanoseconds
from hvgui.gui.measurements.recordings import DIRTY, MigrationRecording, StreamHistory, StreamTrack


def moment(
    seconds: float, buffer: float, *, stalled: bool = False, stalls: int = 0, length: float = 0.0
) -> StreamProgress:
    return StreamProgress(VmId(0), nanoseconds(seconds), buffer, stalled, stalls, length)


def test_a_stall_that_was_watched_is_one_band() -> None:
    track = StreamTrack(64)
    track.add(moment(10, 2.0))
    track.add(moment(12, 0.0))
    for second in range(13, 17):
        track.add(moment(second, 0.0, stalled=True, stalls=1, length=second - 12))
    track.add(moment(17, 2.0, stalls=1, length=4.5))
    (stall,) = track.stalls()
    assert (stall.start_seconds, stall.end_seconds) == pytest.approx((12.0, 16.5))
    assert track.totals() == (1, 4.5)


def test_a_stall_between_two_frames_of_fast_playback_is_still_marked_with_its_length() -> None:
    track = StreamTrack(64)
    track.add(moment(10, 2.0))
    track.add(moment(60, 2.0, stalls=1, length=38.0))
    (stall,) = track.stalls()
    assert stall.end_seconds - stall.start_seconds == pytest.approx(38.0)
    assert stall.start_seconds >= 12.0
    assert stall.end_seconds <= 60.0


def test_unchanged_samples_are_not_kept() -> None:
    track = StreamTrack(64)
    for tick in range(100):
        track.add(moment(tick * 0.01, 2.0))
    assert len(track.buffer()[0]) <= 11


def test_line_drops_to_zero_during_an_unsampled_stall() -> None:
    track = StreamTrack(64)
    track.add(moment(10.0, 2.0))
    track.add(moment(40.0, 2.0, stalls=1, length=25.0))
    times, left = track.line()
    assert times.tolist() == [10.0, 12.0, 37.0, 40.0]
    assert left.tolist() == [2.0, 0.0, 0.0, 2.0]


def test_change_is_kept_however_soon_it_follows() -> None:
    track = StreamTrack(64)
    track.add(moment(1.0, 0.01))
    track.add(moment(1.01, 0.0, stalled=True, stalls=1, length=0.005))
    assert len(track.buffer()[0]) == 2


def test_rewind_drops_later_data() -> None:
    history = StreamHistory()
    for second in (1, 2, 3):
        history.add((moment(second, 2.0),))
    history.add((moment(1.5, 1.0),))
    track = history.track(VmId(0))
    assert track is not None
    assert track.buffer()[0].tolist() == [1.0, 1.5]


def recording_of(seconds: tuple[int, ...], bytes_per_second: int) -> MigrationRecording:
    blank = {field.name: 0 for field in msgspec.structs.fields(MigrationProgress)}
    recording = MigrationRecording()
    for second in seconds:
        values = {"time_ns": nanoseconds(second), "sent_bytes": second * bytes_per_second, "phase": Phase.COPYING}
        row = blank | values | {"dirty_bytes_per_second": second**2}
        recording.add(MigrationProgress(**row))  # type: ignore[arg-type]
    return recording


@pytest.mark.parametrize(("expected_rate", "seconds"), [(100, range(11)), (80, (0, 1, 5, 10))])
def test_gaps_are_only_filled_from_a_preview_that_came_true(expected_rate: int, seconds: tuple[int, ...]) -> None:
    recording = recording_of((0, 1, 5, 10), 100)
    for _ in range(2):
        recording.fill_gaps(recording_of(tuple(range(20)), expected_rate).rows())
        assert list(recording.rows()[:, DIRTY]) == [second**2 for second in seconds]
