"""How quick the overview is with 8,000 VMs and 100 live migrations, by hand: `python tests/bench/overview_speed.py`.

Aims: a frame takes less than 16 ms, no event holds the main thread for 100 ms, and a paused lab uses no processor
time. The last is measured for the whole process, the others for the main thread, as processor time, so other load on
the machine matters little. The exit code is 1 if an aim is missed.
"""

import sys
import time
from collections.abc import Callable
from itertools import pairwise

from PySide6.QtCore import QEventLoop, Qt, QTimer
from PySide6.QtGui import QPaintEvent
from shiboken6 import isValid

from hvgui.gui.cards.canvas import CardsCanvas
from hvgui.gui.cards.shading import TileColoring
from hvgui.gui.model.objects import node_ref
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.storage.sans import FailSan
from tests.bench.measuring import IS_TINY, say, sized
from tests.bench.window_speed import Opened

_MIGRATIONS = sized(100, 2)
_FRAME_MS, _HELD_MS = 16.0, 100.0
_IDLE_SHARE = 0.0005
"""The measurement itself has to wake up once."""
_SECONDS = sized(8.0, 0.1)
_frames: list[float] = []


def _time_frames() -> None:
    paint = CardsCanvas.paintEvent

    def timed(canvas: CardsCanvas, event: QPaintEvent) -> None:
        began = time.thread_time()
        paint(canvas, event)
        _frames.append(1000 * (time.thread_time() - began))

    CardsCanvas.paintEvent = timed  # type: ignore[method-assign,assignment]


def _longest_hold(seconds: float) -> float:
    """The most processor time between two turns of the event loop."""
    loop = QEventLoop()
    timer = QTimer()
    marks = [time.thread_time()]
    timer.setTimerType(Qt.TimerType.PreciseTimer)
    timer.timeout.connect(lambda: marks.append(time.thread_time()))
    timer.start(1)
    QTimer.singleShot(round(1000 * seconds), loop.quit)
    loop.exec()
    timer.stop()
    return 1000 * max((later - earlier for earlier, later in pairwise(marks)), default=0.0)


def _migrate(app: Opened) -> None:
    """Starts migrations from all nodes, as many as each may take part in."""
    cluster = app.bridge.cluster
    nodes = list(cluster.nodes)
    app.bridge.submit(SetMigrationSettings(simultaneous=8))
    for number in range(_MIGRATIONS):
        source = nodes[number % len(nodes)]
        target = nodes[(number * 5 + 7) % len(nodes)]
        vms = [cluster.vms[vm] for vm in cluster.vms_on(source)]
        largest = sorted((vm for vm in vms if vm.is_running), key=lambda vm: -vm.memory_bytes)
        app.bridge.submit(LiveMigrate(largest[number // len(nodes)].id, target, queue=True))


def _once(label: str, app: Opened, act: Callable[[], object]) -> float:
    began = time.thread_time()
    act()
    app.application.processEvents()
    took = 1000 * (time.thread_time() - began)
    say(f"{label}, with the next frame: {took:.0f} ms")
    app.wait(0.5)
    return took


def _pause(app: Opened) -> bool:
    """Returns whether the paused lab uses no processor time, once its background work has ended."""
    app.bridge.session.pause()
    timers = (*app.app.findChildren(QTimer), *app.window.findChildren(QTimer))
    for _ in range(30):
        app.wait(2.0)
        if not any(isValid(timer) and timer.isActive() for timer in timers):
            break
    _frames.clear()
    began = time.process_time()
    app.wait(_SECONDS)
    share = (time.process_time() - began) / _SECONDS
    say(f"paused: {len(_frames)} frames, all threads together use {share:.3%} of a core")
    return not _frames and share < _IDLE_SHARE


def main() -> int:
    """See the top of the file."""
    _time_frames()
    with Opened(sized("todays-maximum", "todays-business")) as app:
        app.window.resize(1280, 800)
        panes = app.window.panes
        session = app.bridge.session
        tab = panes.details.overview
        cards = tab.cards
        app.wait(3.0)
        _migrate(app)
        app.wait(4.0)
        _frames.clear()
        lines = len(cards.routes)
        held = _longest_hold(_SECONDS)
        if not _frames:
            cards.grab()
        lines = min(lines, len(cards.routes))
        frames = sorted(_frames)
        say(f"{len(app.bridge.cluster.vms):,} VMs, {lines} migrations, {len(frames)} frames")
        median = frames[len(frames) // 2]
        p99 = frames[len(frames) * 99 // 100]
        say(f"a frame: median {median:.1f}, p99 {p99:.1f}, max {frames[-1]:.1f} ms")
        say(f"main thread held, whole window: max {held:.0f} ms")
        is_idle = _pause(app)
        first = next(iter(app.bridge.cluster.vms))
        # The tree has searched the VMs before the overview gets the filter.
        for vm in app.bridge.cluster.vms:
            panes.cluster_view.haystack(vm)
        acts = (
            _once("filter", app, lambda: tab.show_filter("17")),
            _once("filter emptied", app, lambda: tab.show_filter("")),
            _once("color by volume", app, lambda: tab.color_chooser.chosen.emit(TileColoring.VOLUME)),
            _once("a drag begins", app, lambda: cards.drops.begin((first,), [*map(node_ref, cards.placed.cards)])),
            _once("another size", app, lambda: cards.resize(cards.width() - 40, cards.height())),
        )
        for san in app.bridge.cluster.sans:
            app.bridge.submit(FailSan(san))
        session.set_speed(10.0)
        session.play()
        held_down = _longest_hold(2 * _SECONDS)
        down = len(panes.cluster_view.incidents.unavailable)
        say(f"{down:,} VMs unavailable, with the band: main thread held for max {held_down:.0f} ms")
        is_idle = _pause(app) and is_idle
    is_met = lines >= _MIGRATIONS and p99 < _FRAME_MS and max(held, held_down, *acts) < _HELD_MS
    return 0 if IS_TINY or (is_met and is_idle) else 1


if __name__ == "__main__":
    sys.exit(main())
