"""Measures a lab file with a week in it: `python tests/bench/lab_size.py [--days 7] [--sample r2-maximum]`.

A cluster of 1,000 VMs runs at full speed, with `--an-hour` live migrations per hour, and is saved as a session would.
It prints the file's size by table, and the seconds to open it, to show past moments, and to read its metrics. Saved
states are spaced by the real clock, as in a session.

With `--figures 365`, it only measures the graphs: one simulated hour's samples are stored over and over for 365 days.
"""

import argparse
import contextlib
import random
import sqlite3
import tempfile
import time
from pathlib import Path

from msgspec.structs import replace

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Silent, World
from hvgui.exchange.building.samples import sample
from hvgui.exchange.files.permissions import Privacy
from hvgui.lab.file import metric_chunks
from hvgui.lab.file.autosave import Autosave
from hvgui.lab.file.lab_file import LabFile
from hvgui.lab.running.outbox import Outbox, OutboxSink
from hvgui.lab.running.session import Session
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.live_migration import LiveMigrate
from tests.bench.measuring import sized

LOOKS = sized(60, 1)
PIECE_SECONDS = 0.05


def simulate_days(path: Path, name: str, days: float, an_hour: int) -> None:
    """Simulate and save the days, an hour at a time, as the engine's loop does but without pauses."""
    dice = random.Random(5)
    world = new_world(sample(name), seed=1)
    autosave = Autosave(LabFile.create(path, name="A week", seed=1, privacy=Privacy.USUAL), None, time.monotonic)
    sink = OutboxSink(Outbox(), autosave, time.monotonic)
    autosave.save_state(world)
    for hour in range(round(days * 24)):
        for _ in range(an_hour):
            migrate_one(world, autosave, sink, dice)
        until_ns = (hour + 1) * 3_600 * NANOSECONDS
        while world.now_ns < until_ns:
            began = time.thread_time()
            run.advance_to(world, until_ns, sink, lambda began=began: time.thread_time() - began > PIECE_SECONDS)
            run.advance_to(world, world.now_ns, sink)
            autosave.worked(time.thread_time() - began)
            autosave.keep_up(world, is_idle=False)
    autosave.close(world)


class Hour(Silent):
    """A sink that keeps a sample of every minute."""

    def __init__(self) -> None:
        self.samples: list[MetricsSample] = []

    def tick(self, world: World) -> None:
        """See Sink.tick."""
        if metric_chunks.is_coarse(world.now_ns):
            self.samples.append(metrics_sample(world))


def store_samples(path: Path, name: str, days: int) -> None:
    """Store the samples of so many days, and print how the file grows."""
    world = new_world(sample(name), seed=1)
    hour = Hour()
    run.advance_to(world, 3_600 * NANOSECONDS, hour)
    file = LabFile.create(path, name="A year", seed=1, privacy=Privacy.USUAL)
    autosave = Autosave(file, None, lambda: 0.0)
    began = time.thread_time()
    for minute in range(1, days * 1_440 + 1):
        figures = hour.samples[minute % len(hour.samples)]
        autosave.sample(replace(figures, time_ns=minute * 60 * NANOSECONDS))
        autosave.keep_up(world, is_idle=False)
        if minute % 1_440 == 0:
            file.commit()
            day = minute // 1_440
            if day in (1, 7, 30, 90, 180) or day == days:
                spent = time.thread_time() - began
                print(f"day {day}: file {path.stat().st_size / 1e6:.1f} MB, {spent:.0f} s of work")  # noqa: T201
    for table, (rows, size) in sizes(path).items():
        print(f"  {table:10} {rows:8,} rows {size / 1e6:8.1f} MB")  # noqa: T201
    file.close()


def migrate_one(world: World, autosave: Autosave, sink: OutboxSink, dice: random.Random) -> None:
    """Start the live migration of a random VM that can be migrated now."""
    running = [vm for vm in world.cluster.vms.values() if vm.state is VmState.RUNNING]
    for _ in range(20):
        vm = dice.choice(running)
        request = LiveMigrate(vm.id, NodeId(dice.randrange(len(world.cluster.nodes))), queue=True)
        if blockers(request.check(world.cluster)):
            continue
        title = request.title(world.cluster)
        run.apply(world, request, sink)
        autosave.command(world.now_ns, request, title)
        run.advance_to(world, world.now_ns, sink)
        return


def sizes(path: Path) -> dict[str, tuple[int, int]]:
    """Return the rows and the bytes of each table's contents."""
    columns = {
        "checkpoint": "world",
        "sample": "columns",
        "vm_sample": "columns",
        "event": "message",
        "command": "request",
    }
    with contextlib.closing(sqlite3.connect(path)) as connection:
        return {
            table: connection.execute(f"SELECT count(*), coalesce(sum(length({column})), 0) FROM {table}").fetchone()  # noqa: S608 - our own words
            for table, column in columns.items()
        }


def main() -> None:
    """Simulate the days and print the results."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--days", type=float, default=7.0)
    parser.add_argument("--sample", default="r2-maximum")
    parser.add_argument("--an-hour", type=int, default=12, help="live migrations an hour")
    parser.add_argument("--figures", type=int, default=0, help="days of figures alone")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "week.hvlab"
        if options.figures:
            store_samples(path, options.sample, options.figures)
            return
        began = time.perf_counter()
        simulate_days(path, options.sample, options.days, options.an_hour)
        print(f"{options.days:g} days of {options.sample} simulated in {time.perf_counter() - began:.0f} s")  # noqa: T201
        print(f"file {path.stat().st_size / 1e6:.1f} MB")  # noqa: T201
        for table, (rows, size) in sizes(path).items():
            print(f"  {table:10} {rows:8,} rows {size / 1e6:8.1f} MB")  # noqa: T201
        began = time.perf_counter()
        session = Session.open(path)
        print(f"opened in {time.perf_counter() - began:.2f} s")  # noqa: T201
        session.start()
        session.look_at(0).result()
        look(session, round(options.days * 86_400 * NANOSECONDS))
        session.close()


def look(session: Session, end_ns: int) -> None:
    """Looks at moments of the past at random, and reads figures."""
    dice = random.Random(9)
    taken = []
    for _ in range(LOOKS):
        began = time.perf_counter()
        session.look_at(dice.randrange(end_ns)).result()
        taken.append(time.perf_counter() - began)
    taken.sort()
    print(f"a look at a moment: median {taken[LOOKS // 2]:.2f} s, slowest of {LOOKS} {taken[-1]:.2f} s")  # noqa: T201
    session.return_to_present().result()
    began = time.perf_counter()
    figures = session.figures(0, end_ns).result()
    seconds = time.perf_counter() - began
    print(f"figures: {len(figures.time_ns):,} rows read in {seconds:.2f} s")  # noqa: T201
    began = time.perf_counter()
    session.undo().result()
    print(f"undo {time.perf_counter() - began:.2f} s")  # noqa: T201


if __name__ == "__main__":
    main()
