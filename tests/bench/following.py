"""What following a cluster costs: `python tests/bench/following.py [--nodes 16] [--vms 500] [--minutes 10] [--days 7]`.

The targets are a fixed number of queries per node, under 5 % of a core, a window that stays responsive, and
memory that stays level over a week. Neither the time of the simulation that answers nor PowerShell's is counted.

First, a source reads the imitated lines of the script, with a migration every five minutes and a second full reading.
The window then shows and records these readings in real time, off screen, on Linux. The week has only one reading in
five minutes, so that it takes a minute, and its growth is also given per reading. It runs without the window, and
then with it. 0 minutes or days skip that part.
"""

import argparse
import gc
import mmap
import multiprocessing
import os
import sys
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Callable
from itertools import pairwise
from pathlib import Path
from random import Random

os.environ["QT_QPA_PLATFORM"] = "offscreen"

from contextlib import ExitStack

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.units import MIB
from hvgui.exchange.building.generated import generate_cluster
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.exchange.recording.source import ReadingOrigin, SourceMessage
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.powershell.protocol import Part
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from tests.bench.measuring import say, sized
from tests.harness.real_cluster.stepped_source import SteppedSource

QUIET_SECONDS = sized(60, 10)
MIGRATION_EVERY_SECONDS = 300
READING_SECONDS, WEEK_STEP_SECONDS = 5, 300
TEN_GIGABIT = 1.25e9
_BEAT_MS = 50
_SPEED = sized(1, 100)


class PlayedSource:
    """A ReadingSource that delivers earlier messages again, each at its moment."""

    def __init__(self, origin: ReadingOrigin, messages: list[tuple[int, SourceMessage]]) -> None:
        self.origin, self._messages = origin, messages
        self._first_ms = next(time_ms for time_ms, message in messages if isinstance(message, LightReading))
        self._began: float | None = None
        self._closed = threading.Event()
        self._thread = threading.Thread(target=self._deliver_the_rest)

    def now_ms(self) -> int:
        if self._began is None:
            return self._first_ms
        return self._first_ms + round(1000 * _SPEED * (time.monotonic() - self._began))

    def start(self, deliver: Callable[[SourceMessage], None]) -> None:
        self._deliver = deliver
        for time_ms, message in self._messages:
            if time_ms <= self._first_ms:
                deliver(message)

    def play(self) -> None:
        """Start the clock, which has stood at the first light reading."""
        self._began = time.monotonic()
        self._thread.start()

    def read_fully(self, *, is_urgent: bool = False) -> None:
        """The messages have their full readings already."""

    def close(self) -> None:
        self._closed.set()

    def _deliver_the_rest(self) -> None:
        for time_ms, message in self._messages:
            if time_ms > self._first_ms and not self._closed.wait((time_ms - self.now_ms()) / 1000 / _SPEED):
                self._deliver(message)


def migrate(simulated: SimulatedCluster, chance: Random) -> None:
    """Let somebody move a VM."""
    cluster = simulated.world.cluster
    vm = chance.choice(list(cluster.vms.values()))
    simulated.apply(LiveMigrate(vm.id, chance.choice([node for node in cluster.nodes if node != vm.owner])))


def measure_source(record: ClusterRecord, seconds: int) -> tuple[PlayedSource, float]:
    """Print the queries, and return the readings with the processor seconds for making them of the script's lines."""
    from tests.harness.real_cluster.scripted_cluster import QUERIES, ScriptedCluster  # noqa: PLC0415  worker processes import this file too

    cluster = ScriptedCluster(SimulatedCluster(record))
    chance = Random(1)
    messages: list[tuple[int, SourceMessage]] = []
    spent_seconds = 0.0

    def timed(function: Callable[..., object], sign: int) -> Callable[..., object]:
        def call(*arguments: object) -> object:
            nonlocal spent_seconds
            began = time.process_time()
            result = function(*arguments)
            spent_seconds += sign * (time.process_time() - began)
            return result

        return call

    cluster.source.start(lambda message: messages.append((cluster.simulated.now_ms, message)))
    cluster.read()
    cluster.asked.clear()
    # The source calls the simulation for a full reading.
    cluster.source.work = timed(cluster.source.work, 1)
    cluster.collect = timed(cluster.collect, -1)
    cluster.pass_seconds(QUIET_SECONDS)
    queries_by_node = Counter[str]()
    cluster_queries = 0
    for _, question in cluster.asked:
        if question.part in (Part.CLUSTER, Part.STORAGE):
            cluster_queries += len(QUERIES[question.part.value])
        else:
            queries_by_node[question.computer] += len(QUERIES[question.part.value])
    node_queries = max(queries_by_node.values())
    say(f"queries in {QUIET_SECONDS} quiet seconds: at most {node_queries} per node, and {cluster_queries} to one")
    for second in range(seconds - QUIET_SECONDS):
        if second % MIGRATION_EVERY_SECONDS == 0:
            migrate(cluster.simulated, chance)
        if second == (seconds - QUIET_SECONDS) // 3:
            cluster.source.read_fully()
        cluster.pass_seconds(1)
    if cluster.troubles:
        raise RuntimeError(cluster.troubles)
    say(f"{len(cluster.readings)} light readings and {len(cluster.collected)} full ones in {seconds} s")
    return PlayedSource(cluster.source.origin, messages), spent_seconds


def _new_application():
    """Return a program with its window. The style is set once: replacing it under an earlier window crashes PySide."""
    from PySide6.QtWidgets import QApplication  # noqa: PLC0415  worker processes import this file too

    from hvgui.gui.shell.application import Application, prepare  # noqa: PLC0415

    application = QApplication.instance()
    if application is None:
        application = QApplication(sys.argv[:1])
        prepare(application)
    return Application(application)


def measure_window(source: PlayedSource, seconds: int, source_seconds: float, folder: Path) -> None:
    """Print the share of a core, and how long the window doesn't respond."""
    from PySide6.QtCore import QEventLoop, QTimer  # noqa: PLC0415  worker processes import this file too

    from hvgui.gui.shell.opening import Opened  # noqa: PLC0415

    def let_pass(span_seconds: float) -> None:
        loop = QEventLoop()
        QTimer.singleShot(round(1000 * span_seconds / _SPEED), loop.quit)
        loop.exec()

    app = _new_application()
    session = FollowedSession(source, folder / "window.hvrec")
    try:
        session.start()
        session.connected.result()
        app.window.resize(1280, 800)
        app.window.show()
        app.show_opened(Opened(session))
        let_pass(15)  # The window goes on loading for a while.
        beats = [(time.perf_counter(), time.thread_time())]
        timer = QTimer()
        timer.timeout.connect(lambda: beats.append((time.perf_counter(), time.thread_time())))
        timer.start(_BEAT_MS)
        began = time.process_time()
        workers_began = _seconds_of_workers()
        source.play()
        let_pass(seconds)
        timer.stop()
        own = time.process_time() - began
        workers = _seconds_of_workers() - workers_began
        if session.following.trouble or session.following.why_not_recording:
            raise RuntimeError(session.following)
    finally:
        app.window.close()
        app.close()
        session.close()
    window = beats[-1][1] - beats[0][1]
    parts = {"decoding": source_seconds, "window": window, "other threads": own - window, "workers": workers}
    shares = ", ".join(f"{name} {100 * part / seconds:.2f} %" for name, part in parts.items())
    say(f"{100 * sum(parts.values()) / seconds:.2f} % of a core: {shares}")
    late_ms = sorted(max(0.0, 1000 * (after[0] - before[0]) - _BEAT_MS) for before, after in pairwise(beats))
    held_ms = 1000 * max(after[1] - before[1] for before, after in pairwise(beats))
    say(f"a timer of the window is late by {late_ms[len(late_ms) * 99 // 100]:.0f} ms (p99), at most {late_ms[-1]:.0f}")
    say(f"the main thread's own work between two of its beats is at most {held_ms:.0f} ms")


def _seconds_of_workers() -> float:
    """Return the processor time of the child processes, whether they have ended or not."""
    ticks = 0
    for child in multiprocessing.active_children():
        fields = Path(f"/proc/{child.pid}/stat").read_text().rpartition(")")[2].split()
        ticks += int(fields[11]) + int(fields[12])
    return ticks / os.sysconf("SC_CLK_TCK") + os.times().children_user + os.times().children_system


def measure_memory(record: ClusterRecord, days: int, readings_a_day: int, recording: Path, *, has_window: bool) -> None:
    """Print the memory at the end of each day. A full reading comes twice a day.

    A VM moves every hour and a node is down for hours, except on the last day: the newest 1,000 jobs and events are
    kept, which would hide a leak per reading.
    With the window, the count swings with a cache that is emptied every few full readings, so compare several days.
    """
    simulated = SimulatedCluster(record)
    chance = Random(1)
    blocks = []
    source = SteppedSource(simulated)
    session = FollowedSession(source, recording)
    with ExitStack() as closing:
        closing.callback(session.close)
        session.work()
        take_frames = _open_window(session, closing) if has_window else session.drain
        for day in range(1, days + 1):
            for number in range(readings_a_day):
                if number % 12 == 0 and day < days:
                    migrate(simulated, chance)
                if number == 10 and day < days:
                    simulated.apply(CrashNode(day % len(record.nodes)))
                if number == 160:
                    simulated.apply(PowerOnNode(day % len(record.nodes)))
                if number % 144 == 0:
                    source.read_fully()
                simulated.set_clock(simulated.now_ms + 1000 * (WEEK_STEP_SECONDS - READING_SECONDS))
                source.read(READING_SECONDS)
                session.work()
                take_frames()
                if session.following.trouble or session.following.why_not_recording:
                    raise RuntimeError(session.following)
            gc.collect()
            blocks.append(sys.getallocatedblocks())
            say(f"day {day}: {_resident_bytes() / MIB:.0f} MB resident, {blocks[-1]:,} Python objects")
    say(f"{(blocks[-1] - blocks[-2]) / readings_a_day:+.2f} objects per reading on the last day")


def _open_window(session: FollowedSession, closing: ExitStack) -> Callable[[], object]:
    """Show a session that is stepped by hand, and return what lets the window take a reading."""
    from PySide6.QtCore import QEventLoop, QTimer  # noqa: PLC0415  worker processes import this file too

    from hvgui.gui.shell.opening import Opened  # noqa: PLC0415

    app = _new_application()
    loop = QEventLoop()
    closing.callback(app.close)
    closing.callback(app.window.close)
    app.window.resize(1280, 800)
    app.window.show()
    app.show_opened(Opened(session))
    timer = QTimer(singleShot=True)
    timer.timeout.connect(loop.quit)

    def take_frames() -> None:
        timer.start(_BEAT_MS)
        loop.exec()

    return take_frames


def _resident_bytes() -> int:
    statm = Path("/proc/self/statm")
    if statm.exists():
        return int(statm.read_text().split()[1]) * mmap.PAGESIZE
    return 0


def main() -> None:
    """Measure all."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, default=sized(16, 2))
    parser.add_argument("--vms", type=int, default=sized(500, 8))
    parser.add_argument("--minutes", type=int, default=sized(10, 1))
    parser.add_argument("--days", type=int, default=sized(7, 2))
    options = parser.parse_args()
    record = generate_cluster(options.nodes, options.vms, PROFILES["2022"], link_bytes_per_second=TEN_GIGABIT)
    say(f"{options.nodes} nodes, {options.vms:,} VMs")
    with tempfile.TemporaryDirectory() as folder:
        os.environ.update({f"XDG_{name}_HOME": folder for name in ("CONFIG", "DATA", "STATE")})
        if options.minutes:
            source, source_seconds = measure_source(record, 60 * options.minutes)
            gc.collect()
            measure_window(source, 60 * options.minutes, source_seconds, Path(folder))
        if options.days > 1:
            readings_a_day = sized(86_400 // WEEK_STEP_SECONDS, 2)
            for name in ("without", "with"):
                say(f"{name} the window")
                recording = Path(folder, f"{name}.hvrec")
                measure_memory(record, options.days, readings_a_day, recording, has_window=name == "with")


if __name__ == "__main__":
    main()
