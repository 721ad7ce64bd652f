"""Measures floods of Windows' events: `python tests/bench/event_floods.py`.

The goals: 25,000 crashes of one guest are told within 3 s, in a report under 1 MB. All events scrolls through 100,000
events with frames under 16 ms, and no filter holds the window for 100 ms. Times are processor time.
"""

import contextlib
import io
import sys
import tempfile
import time
from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path

from hvgui import cli
from hvgui.gui.model.objects import Kind, Ref
from tests.bench.measuring import IS_TINY, say, sized
from tests.bench.window_speed import Opened
from tests.harness.answers.jumbled_logs import RECORD
from tests.harness.answers.written_logs import WrittenLogs
from tests.harness.inventories.written_inventory import write_inventory

_WEEK_SECONDS = 7 * 86_400
_COLLECTED = datetime(2026, 11, 9, tzinfo=UTC)
_REPORT_SECONDS = 3.0
_REPORT_BYTES = 1_000_000
_FRAME_MS = 16.0
_HELD_MS = 100.0


def write_crash_loop(path: Path, crashes: int) -> None:
    """Write an inventory with two events for each crash, and the loss of one node."""
    logs = WrittenLogs("NODE1 NODE2 NODE3", _WEEK_SECONDS)
    logs.add(_WEEK_SECONDS / 2, "NODE1 NODE2", 1135, "NODE3")
    vm = RECORD.vms[0]
    for crash in range(crashes):
        seconds = crash * _WEEK_SECONDS / crashes
        # The parameters of a stop error are addresses, which differ each time.
        logs.add(seconds, "NODE1", 18590, vm.name, vm.guid, "0x7e", hex(4096 * crash), "0", "0", "0", "")
        logs.add(seconds + 5, "NODE1", 18514, vm.name, vm.guid)
    write_inventory(RECORD, path, _COLLECTED, logs.excerpts())


def measure_report(folder: Path) -> bool:
    """Return whether `hvgui incidents` meets its goals, from the inventory to the text and the report."""
    crashes = sized(25_000, 50)
    write_crash_loop(folder / "loop.json", crashes)
    text = io.StringIO()
    began = time.process_time()
    with contextlib.redirect_stdout(text):
        cli.main(["incidents", str(folder / "loop.json"), "--html", str(folder / "loop.html")])
    seconds = time.process_time() - began
    assert f"crashed {crashes:,} times" in text.getvalue()
    size_bytes = (folder / "loop.html").stat().st_size
    lines = text.getvalue().count("\n")
    say(f"{crashes:,} crashes are told in {seconds:.2f} s: {lines} lines, and a report of {size_bytes // 1000} kB")
    return seconds < _REPORT_SECONDS and size_bytes < _REPORT_BYTES


def _took_ms(app: Opened, act: Callable[[], object]) -> float:
    began = time.thread_time()
    act()
    app.application.processEvents()
    return 1000 * (time.thread_time() - began)


def _wait_until_idle(app: Opened) -> None:
    """After a lab has opened, the window loads its other pages in the background."""
    for _ in range(60):
        if _took_ms(app, lambda: app.wait(1.0)) < _FRAME_MS:
            return


def measure_window(folder: Path) -> bool:
    """Return whether All events meets its goals."""
    write_crash_loop(folder / "flood.json", sized(50_000, 50))
    with contextlib.redirect_stdout(io.StringIO()):
        cli.main(["inventory", str(folder / "flood.json"), "-o", str(folder / "flood.hvlab")])
    with Opened(str(folder / "flood.hvlab")) as app:
        app.window.resize(1366, 768)
        app.wait(1.0)
        panes = app.window.panes
        say(f"What happened opens in {_took_ms(app, lambda: panes.reveal(Ref(Kind.EVENTS))):.0f} ms")
        say(f"All events opens in {_took_ms(app, lambda: panes.details.open_tab('events')):.0f} ms")
        events = panes.details.shown_tab.windows_events
        while not events.model.rowCount():
            app.wait(0.1)
        _wait_until_idle(app)
        rows = events.model.rowCount()
        bar = events.table.verticalScrollBar()
        steps = range(0, bar.maximum(), max(1, bar.maximum() // 500))
        # Each frame is a jump to rows that were never shown, as when the thumb is dragged.
        frames_ms = sorted(_took_ms(app, lambda value=value: bar.setValue(value)) for value in steps)
        median = frames_ms[len(frames_ms) // 2]
        p99 = frames_ms[len(frames_ms) * 99 // 100]
        say(f"{rows:,} events, a frame: median {median:.1f}, p99 {p99:.1f}, max {frames_ms[-1]:.1f} ms")
        held_ms = [_took_ms(app, lambda: events.tools.search.setText("fatal"))]
        while events.model.rowCount() == rows:
            held_ms.append(_took_ms(app, lambda: None))
        say(f"the filter holds the window for max {max(held_ms):.0f} ms")
    return p99 < _FRAME_MS and max(held_ms) < _HELD_MS


def main() -> int:
    """Return 1 if a goal is missed."""
    with tempfile.TemporaryDirectory() as folder:
        are_met = [measure_report(Path(folder)), measure_window(Path(folder))]
    return int(not IS_TINY and not all(are_met))


if __name__ == "__main__":
    sys.exit(main())
