"""Times the timeline: `python tests/bench/timeline_speed.py [SAMPLE]`.

Prints how long painting the strip takes with 50,000 warnings and errors, with and without its cached background. It
also prints how long the window takes to show a past moment, and the main thread's part of that. The lab first runs for
a while.
"""

import os
import random
import sys
import tempfile
import time

if not any(os.environ.get(name) for name in ("DISPLAY", "WAYLAND_DISPLAY", "QT_QPA_PLATFORM")):
    os.environ["QT_QPA_PLATFORM"] = "offscreen"

from PySide6.QtCore import QEventLoop, QTimer
from PySide6.QtGui import QPixmap
from PySide6.QtWidgets import QApplication

from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.shell.application import Application, prepare
from tests.bench.measuring import say, sized

_PLAYED_SECONDS = sized(600, 5)
_LOOKS = sized(9, 1)
_EVENTS = sized(50_000, 50)
_PAINTS = sized(50, 1)


def wait(seconds: float) -> None:
    """Lets the event loop run."""
    loop = QEventLoop()
    QTimer.singleShot(sized(round(seconds * 1000), 20), loop.quit)
    loop.exec()


def middle(values: list[float]) -> float:
    """The median."""
    return sorted(values)[len(values) // 2]


def looks(app: Application) -> None:
    """Print how long it takes to show random moments, and to return to the present."""
    bridge, bar = app.bridge, app.window.time_row
    assert bridge is not None
    assert bar.strip is not None
    source = random.Random(1)
    walls, works = [], []
    for _ in range(_LOOKS):
        moment = source.randrange(bar.strip.past.present_ns)
        wall = time.perf_counter()
        work = time.thread_time()
        bar.strip.go_to(moment)
        while bridge.timeline is None or bridge.timeline.looking_at_ns != moment or bridge.time_ns != moment:
            QApplication.processEvents(QEventLoop.ProcessEventsFlag.WaitForMoreEvents)
        QApplication.processEvents()
        walls.append(time.perf_counter() - wall)
        works.append(time.thread_time() - work)
        wait(0.2)
    say(
        f"look at a moment: median {middle(walls):.2f} s, longest {max(walls):.2f} s; "
        f"of the main thread's own median {middle(works) * 1000:.0f} ms, most {max(works) * 1000:.0f} ms"
    )
    wall = time.perf_counter()
    bar.strip.past.return_to_present()
    while bridge.timeline is None or bridge.timeline.looking_at_ns is not None:
        QApplication.processEvents(QEventLoop.ProcessEventsFlag.WaitForMoreEvents)
    say(f"return to the present: {time.perf_counter() - wall:.2f} s")


def paints(app: Application) -> None:
    """Print how long painting takes from scratch, and when only the handles have moved."""
    strip = app.window.time_row.strip
    assert strip is not None
    end = strip.past.present_ns
    strip.marks.add_events(
        tuple(
            Event(number, end * number // _EVENTS, Level.ERROR if number % 5 else Level.WARNING, "bench", "bench")
            for number in range(_EVENTS)
        )
    )
    picture = QPixmap(strip.size())
    fresh, kept = [], []
    for _ in range(_PAINTS):
        strip._background = None
        began = time.perf_counter()
        strip.render(picture)
        fresh.append(time.perf_counter() - began)
        began = time.perf_counter()
        strip.render(picture)
        kept.append(time.perf_counter() - began)
    say(
        f"paint over {strip.width()} px with {strip.marks.event_count:,} events: "
        f"{middle(fresh) * 1000:.1f} ms anew, {middle(kept) * 1000:.2f} ms where only the handles moved"
    )


def main() -> None:
    """See the top of the file."""
    wanted = sys.argv[1] if len(sys.argv) > 1 else "todays-maximum"
    home = tempfile.TemporaryDirectory()
    for name in ("XDG_CONFIG_HOME", "XDG_DATA_HOME"):
        os.environ[name] = home.name
    application = QApplication(sys.argv[:1])
    prepare(application)
    app = Application(application)
    app.open_first(wanted)
    app.window.resize(1600, 900)
    app.window.show()
    while app.window.panes is None:
        wait(0.02)
    bridge = app.bridge
    assert bridge is not None
    app.window.panes.reveal(Ref(Kind.SERVICES))
    bridge.session.set_speed(sized(float("inf"), 100.0))
    bridge.session.play()
    while bridge.time_ns < _PLAYED_SECONDS * NANOSECONDS:
        wait(0.1)
    bridge.session.pause()
    wait(1.0)
    say(f"{wanted}: {len(bridge.cluster.vms):,} VMs, {bridge.time_ns / NANOSECONDS:,.0f} s played")
    looks(app)
    paints(app)
    app.window.close()
    home.cleanup()


if __name__ == "__main__":
    main()
