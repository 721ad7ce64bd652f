"""A week in one recording: `python tests/bench/recording.py [--days 8] [--nodes 16] [--vms 500] [--step 5]`.

Every load is different in every reading, a VM migrates every ten minutes, and a full reading comes every hour. The last
hour is committed reading by reading, as when a cluster is followed. The others are committed by the hour, which gives
the same file without waiting for the disk. For a year's condensed part, use `--days 366 --step 3600 --full-hours 24`.
"""

import argparse
import contextlib
import random
import sqlite3
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from statistics import median

from hvgui.exchange.recording.clock_history import ClockHistory
from hvgui.exchange.recording.recorder import RecordingWriter
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.rows import RowKind
from hvgui.lab.batch.dated_incidents import recorded_incidents
from hvgui.real_cluster.following.clock import WindowClock
from hvgui.real_cluster.following.past import RecordedPast
from hvgui.real_cluster.following.stable_ids import StableIds
from tests.bench.measuring import say, sized
from tests.harness.real_cluster.recorded_clusters import DAY_MS, HOUR_MS, MadeUpReadings, cluster_record


def peak_megabytes() -> str:
    if sys.platform != "linux":
        return "?"
    import resource  # noqa: PLC0415  Windows doesn't have it

    return f"{resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024:.0f}"


def write(path: Path, cluster: MadeUpReadings, hours: int, steps_ms: tuple[int, int]) -> None:
    with RecordingWriter.open(path, cluster.origin) as recorder:
        for hour in range(1, hours + 1):
            if hour < hours:
                recorder.add_all(cluster.during(HOUR_MS, *steps_ms))
            else:
                last_hour = list(cluster.during(HOUR_MS, *steps_ms))
                began = time.process_time()
                began_waiting = time.perf_counter()
                for recorded in last_hour:
                    recorder.add(recorded)
                seconds = time.process_time() - began
                waited = time.perf_counter() - began_waiting
                say(f"recording takes {seconds / 36:.3f} % of a core; adding takes {waited / len(last_hour):.4f} s")
            assert not recorder.why_not_recording, recorder.why_not_recording
            if hour % max(24, hours // 240 * 24) == 0 or hour == hours:
                say(f"day {hour / 24:.1f}: {path.stat().st_size / 1e6:.1f} MB; peak of memory {peak_megabytes()} MB")
    with contextlib.closing(sqlite3.connect(path)) as connection:
        for table in RowKind:
            query = f"SELECT count(*), total(length(value)) FROM {table.name}"  # noqa: S608  our own names
            rows, size_bytes = connection.execute(query).fetchone()
            say(f"  {table.name}: {rows:,} rows, {size_bytes / 1e6:.1f} MB")


def seconds_of(path: Path, ask: Callable[[Recording], object]) -> float:
    """Return the processor time for opening the recording and asking it."""
    began = time.process_time()
    with Recording.open(path) as recording:
        ask(recording)
    return time.process_time() - began


def read(path: Path, vm: str) -> None:
    with Recording.open(path) as recording:
        first_ms = recording.first_ms
        last_ms = recording.last_ms
    for name, span_ms in (("an hour", HOUR_MS), ("6 hours", 6 * HOUR_MS), ("a week", 7 * DAY_MS), ("all", last_ms)):
        span = (last_ms - span_ms, last_ms, 2_000)
        of_nodes = seconds_of(path, lambda recording, span=span: recording.load_history(*span))
        of_vm = seconds_of(path, lambda recording, span=span: recording.vm_load_history([vm], *span))
        say(f"loads of {name}: {of_nodes:.2f} s for the nodes, {of_vm:.2f} s for a VM")
    say(f"all incidents: {seconds_of(path, lambda _: recorded_incidents(path)):.2f} s")
    chance = random.Random(1)
    moments = [last_ms, *(chance.randrange(first_ms, last_ms) for _ in range(sized(8, 1)))]
    shown_seconds = [min(seconds_to_show(path, first_ms, at_ms) for _ in range(sized(3, 1))) for at_ms in moments]
    say(f"any moment, best of three: median {median(shown_seconds):.2f} s, at most {max(shown_seconds):.2f} s")


def seconds_to_show(path: Path, first_ms: int, at_ms: int) -> float:
    """Return the processor time for opening the recording, and making all that a window gets of a moment."""
    began = time.process_time()
    clock = WindowClock(first_ms, ClockHistory.constant(0))
    with contextlib.closing(RecordedPast(path, clock, StableIds())) as past:
        past.moment(clock.in_ns(at_ms))
    return time.process_time() - began


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--days", type=float, default=8)
    parser.add_argument("--nodes", type=int, default=16)
    parser.add_argument("--vms", type=int, default=500)
    parser.add_argument("--step", type=int, default=5, help="seconds between light readings")
    parser.add_argument("--full-hours", type=int, default=1, help="hours between full readings")
    parser.add_argument("--keep", type=Path, help="record to this new file")
    options = parser.parse_args()
    cluster = MadeUpReadings(cluster_record(options.nodes, options.vms))
    with tempfile.TemporaryDirectory() as folder:
        path = options.keep or Path(folder) / "bench.hvrec"
        write(path, cluster, max(1, round(24 * options.days)), (1000 * options.step, options.full_hours * HOUR_MS))
        read(path, cluster.vms[0].id)


if __name__ == "__main__":
    main()
