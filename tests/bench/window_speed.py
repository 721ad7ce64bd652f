"""How quick the window is, by hand: `python tests/bench/window_speed.py [first-paint | gaps | tree] [SAMPLE]`.

first-paint  processor time until a bare Qt window, the start page and a sample lab are painted, measured in turns
gaps         how late a 10 ms timer of the main thread comes while the engine runs as fast as its duty allows
tree         opening, filtering, sorting and updating at the sample's size (todays-maximum: 64 nodes, 8,000 VMs)

`gaps` counts on a quiet machine only: load from elsewhere shows as lateness. Without a display it takes the offscreen
platform.
"""

import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from importlib import import_module
from itertools import pairwise
from pathlib import Path
from typing import Any, NamedTuple

if not any(os.environ.get(name) for name in ("DISPLAY", "WAYLAND_DISPLAY", "QT_QPA_PLATFORM")):
    os.environ["QT_QPA_PLATFORM"] = "offscreen"

from PySide6.QtCore import QEvent, QEventLoop, QObject, Qt, QTimer
from PySide6.QtWidgets import QApplication, QGraphicsView

from hvgui.gui.model.cluster_view import Refresh
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.shell.application import Application, prepare
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE
from tests.bench.measuring import say, sized

_RUNS = sized(7, 1)
_BEAT_MS = 10
_SPAN_SECONDS = 15.0
_PATIENCE_SECONDS = 60.0
_SOURCE = Path(__file__).resolve().parents[2]
_WATCH = """
import os, sys, time
from PySide6.QtCore import QEvent, QObject
from PySide6.QtWidgets import QApplication

class Watch(QObject):
    def eventFilter(self, window, event):
        # A posted event arrives when the whole window has been painted, and before any timer.
        if event.type() is QEvent.Type.Paint and (not sys.argv[1:] or window.panes is not None):
            QApplication.postEvent(self, QEvent(QEvent.Type.User), 100)
        return False
    def customEvent(self, event):
        print(time.process_time(), flush=True)
        for window in QApplication.topLevelWidgets():
            window.removeEventFilter(self)
        QApplication.quit()

def watched_exec(application, run=QApplication.exec):
    watch = Watch()
    next(one for one in application.topLevelWidgets() if one.isVisible()).installEventFilter(watch)
    return run()

QApplication.exec = watched_exec
"""
_BARE = """
from PySide6.QtWidgets import QLabel, QMainWindow
application, window = QApplication([]), QMainWindow()
window.setCentralWidget(QLabel("A bare window"))
window.resize(1240, 760)
window.show()
application.exec()
"""
_HVGUI = """
from hvgui.cli import main
main()
"""


class Start(NamedTuple):
    """Processor time of all threads from the start of the process until something has been painted."""

    bare_seconds: float
    """A Qt window of the same size with one label."""
    window_seconds: float
    """The start page, after `hvgui`."""
    lab_seconds: float
    """The first sample in the edition that the start page opens."""


def start_seconds(source: Path = _SOURCE, runs: int = _RUNS) -> Start:
    """Start the three in turns and return the best times, because other programs only ever add to them.

    `source` is the folder that contains the package `hvgui`.
    """
    starts = ((_BARE,), (_HVGUI,), (_HVGUI, "Medium business"))
    # The first round only writes the bytecode, which an installed program has.
    rounds = [[_painted_after(source, *start) for start in starts] for _ in range(sized(runs + 1, 1))][-runs:]
    return Start(*map(min, zip(*rounds, strict=True)))


def _painted_after(source: Path, code: str, *arguments: str) -> float:
    with tempfile.TemporaryDirectory() as home:
        variables = os.environ | {f"XDG_{name}_HOME": home for name in ("CONFIG", "DATA", "STATE")}
        variables |= {"PYTHONPATH": str(source), "PYTHONDONTWRITEBYTECODE": ""}
        command = [sys.executable, "-c", _WATCH + code, *arguments]
        child = subprocess.run(command, cwd=home, env=variables, capture_output=True, text=True, check=True)
    return float(child.stdout.split()[0])


def first_paint() -> None:
    """Print the times of `start_seconds`."""
    bare, window, lab = start_seconds()
    say(f"bare Qt window: {bare * 1000:.0f} ms")
    say(f"start page: {window * 1000:.0f} ms, {window / bare:.2f} times the bare window")
    say(f"sample lab: {lab * 1000:.0f} ms, {lab / bare:.2f} times the bare window")


def gaps(sample: str) -> None:
    """Prints the lateness of a timer, on the cluster's page and on the table of all VMs."""

    class Beat(QObject):
        def __init__(self) -> None:
            super().__init__()
            self.late: list[float] = []
            self.before = time.perf_counter()
            self.timer = QTimer(self)
            self.timer.setTimerType(Qt.TimerType.PreciseTimer)
            self.timer.timeout.connect(self.beat)
            self.timer.start(_BEAT_MS)

        def beat(self) -> None:
            now = time.perf_counter()
            self.late.append(max(0.0, (now - self.before) * 1000 - _BEAT_MS))
            self.before = now

    with Opened(sample) as app:
        beat = Beat()
        app.bridge.session.set_speed(AS_FAST_AS_POSSIBLE)
        for words, ref, playing in (
            ("time stands", Ref(Kind.CLUSTER), False),
            ("flat out, cluster's page", Ref(Kind.CLUSTER), True),
            ("flat out, all VMs", Ref(Kind.SERVICES), True),
        ):
            app.window.panes.reveal(ref)
            (app.bridge.session.play if playing else app.bridge.session.pause)()
            app.wait(2.0)
            beat.late.clear()
            while not beat.late:
                app.wait(_SPAN_SECONDS)
            late = sorted(beat.late)
            speed = app.bridge.pace.effective_speed
            say(
                f"{words}: late by p50 {late[len(late) // 2]:.1f}, p99 {late[int(len(late) * 0.99)]:.1f}, "
                f"max {late[-1]:.1f} ms; {speed:,.0f} times real time"
            )
        beat.timer.stop()


class Skip(NamedTuple):
    """The seconds of one Skip ahead, until the window has its last frame."""

    elapsed: float
    processor: float
    latest_beat: float
    """How late a timer of the main thread came at most."""


def skip_seconds(sample: str, spans_hours: Sequence[float]) -> list[Skip]:
    """Skip ahead by each of the spans, with the cluster's page shown."""
    with Opened(sample) as app:
        _pause_and_settle(app)
        return [_skip(app, app.bridge.time_ns + round(hours * 3_600e9)) for hours in spans_hours]


def _pause_and_settle(app: Opened) -> None:
    app.bridge.session.pause()
    # The window goes on loading for a second or two.
    busy_until = -1.0
    while time.process_time() - busy_until > sized(0.02, 1.0):
        busy_until = time.process_time()
        app.wait(0.4)


def first_forecast_seconds(sample: str, commands: Sequence[str]) -> dict[str, float]:
    """Return the elapsed time from each command on a running VM until its dialog is shown and has a forecast."""
    with Opened(sample) as app:
        _make_room_for_a_vm(app)
        running = (vm for vm in app.bridge.cluster.vms.values() if vm.is_running)
        app.window.panes.reveal(Ref(Kind.VM, next(running).id))
        return {command: min(_first_forecast(app, command) for _ in range(sized(4, 1))) for command in commands}


def _make_room_for_a_vm(app: Opened) -> None:
    """A cluster at its limit of VMs refuses an import, which then has no forecast."""
    cluster = app.bridge.cluster
    if len(cluster.vms) < cluster.profile.limits.vms:
        return
    last = max(cluster.vms)
    app.bridge.submit(import_module("hvgui.requests.vms.lifecycle").TurnOffVm(last))
    app.bridge.submit(import_module("hvgui.requests.vms.create_and_delete").DeleteVm(last))


def _first_forecast(app: Opened, command: str) -> float:
    _pause_and_settle(app)
    loop, timer, answered = QEventLoop(), QTimer(), []

    def look() -> None:
        for dialog in QApplication.topLevelWidgets():
            # Up to 0.5, the dialog itself has the forecast.
            forecast = getattr(getattr(dialog, "job", dialog), "forecast", None)
            if dialog.isVisible() and forecast is not None and forecast.preview is not None:
                answered.append(dialog)
        if answered or time.perf_counter() > began + _PATIENCE_SECONDS:
            loop.quit()

    commands = import_module("hvgui.gui.shell.menus.all_commands").BY_ID
    if command == "file.import-vm" and "vm.clone" in commands:
        command = "vm.clone"  # Up to 0.5, copying the selected VM has a command of its own.
    timer.timeout.connect(look)
    timer.start(2)
    began = time.perf_counter()
    app.window.registry.give(commands[command])
    loop.exec()
    seconds = time.perf_counter() - began
    timer.stop()
    assert answered, f"{command} shows no forecast."
    answered[0].reject()
    return seconds


def frame_seconds(sample: str, frames: int) -> dict[str, float]:
    """Return the main thread's processor time for this many frames of each running job."""
    with Opened(sample) as app:
        _make_room_for_a_vm(app)
        cluster = app.bridge.cluster
        vm = max((vm for vm in cluster.vms.values() if vm.is_running), key=lambda vm: vm.memory_bytes)
        one = (Ref(Kind.VM, vm.id),)
        many = tuple(Ref(Kind.VM, other) for other in cluster.vms_on(vm.owner))
        jobs = {
            "Migrate": ("vm.live-migrate-ask", one),
            "Add disk": ("vm.add-disk", one),
            "Import": ("file.import-vm", one),
            "Migrate for a node's VMs": ("vm.live-migrate-ask", many),
            "Drain": ("node.drain", (Ref(Kind.NODE, vm.owner),)),
        }
        seconds = {name: _frames_of_job(app, command, refs, frames) for name, (command, refs) in jobs.items()}
        return {**seconds, "Dynamic Memory": _frames_of_dynamic_memory(app, frames)}


def _open_dialog(app: Opened, command: str, refs: tuple[Ref, ...]) -> Any:
    app.window.panes.reveal(refs[0])
    _pause_and_settle(app)
    app.window.services.run_command(command, refs=refs)
    dialog = _awaited(app, lambda: next(filter(_has_forecast, QApplication.topLevelWidgets()), None))
    dialog.resize(1130, 648)
    return dialog


def _frames_of_dynamic_memory(app: Opened, frames: int) -> float:
    """This dialog's graphs move without a job."""
    vm = max(app.bridge.cluster.vms.values(), key=lambda vm: (vm.is_running, vm.memory.settings.dynamic))
    dialog = _open_dialog(app, "vm.memory", (Ref(Kind.VM, vm.id),))
    app.bridge.session.set_speed(1.0)
    app.bridge.session.play()
    seconds = _draw_frames(app, dialog, frames)
    dialog.reject()
    return seconds


def _frames_of_job(app: Opened, command: str, refs: tuple[Ref, ...], frames: int) -> float:
    dialog = _open_dialog(app, command, refs)
    if command == "vm.add-disk":
        kind = dialog.form["disk kind"]
        kind.value = type(kind.value).FIXED  # A dynamic disk is there at once.
        _awaited(app, lambda: _has_forecast(dialog))
    _awaited(app, lambda: not dialog.job.why_not_send())
    app.bridge.session.set_speed(1.0)
    dialog.job.send()
    _awaited(app, lambda: dialog.job.phase.name == "RUNNING")
    seconds = _draw_frames(app, dialog, frames)
    assert dialog.job.phase.is_active, f"{command} has ended before its last frame."
    dialog.cancel_job()
    app.bridge.session.set_speed(30.0)
    _awaited(app, lambda: not app.bridge.cluster.tasks)  # Otherwise the next job would find its VM busy.
    dialog.reject()
    return seconds


def _draw_frames(app: Opened, dialog: Any, frames: int) -> float:
    """A frame is an update with its painting. They are drawn here, in place of the dialog's own timer."""
    dialog._redraw_timer.blockSignals(True)
    seconds = 0.0
    for _ in range(frames):
        app.wait(0.05)
        scenes = [view.scene() for view in dialog.findChildren(QGraphicsView)]
        began = time.thread_time()
        # `redraw` would put off the answer of a slow frame, and a plot only asks for its painting in a queued call.
        dialog.draw()
        dialog._show_answer()
        for scene in scenes:
            QApplication.sendPostedEvents(scene, QEvent.Type.MetaCall)
        QApplication.sendPostedEvents(dialog, QEvent.Type.UpdateRequest)
        seconds += time.thread_time() - began
    return seconds


def drain_seconds(sample: str, frames: int) -> dict[str, float]:
    """Return the main thread's processor time for frames of the window during a drain, and for clicks after them.

    No dialog is open, so the status line shows the job. Each frame is one simulated second, however long it takes.
    """
    with Opened(sample) as app:
        app.window.resize(1366, 728)
        cluster = app.bridge.cluster
        node = max(cluster.nodes, key=cluster.vm_count_on)
        refs = (Ref(Kind.CLUSTER), Ref(Kind.VM, max(cluster.vms_on(node))), Ref(Kind.NODE, node))
        _click_through(app, refs)  # Each page is built at its first click.
        _pause_and_settle(app)
        app.bridge.submit(import_module("hvgui.requests.nodes.pause_and_drain").DrainNode(node))
        _awaited(app, lambda: app.bridge.cluster.tasks)
        _show_next_second(app)
        _pause_and_settle(app)
        began = time.thread_time()
        for _ in range(frames):
            _show_next_second(app)
        frames_seconds = time.thread_time() - began
        assert app.bridge.cluster.tasks, "The drain has ended before its last frame."
        return {"value": frames_seconds, "clicks": min(_click_through(app, refs) for _ in range(sized(5, 1)))}


def _show_next_second(app: Opened) -> None:
    to_ns = app.bridge.time_ns + 10**9
    app.bridge.session.skip_to(to_ns)
    _awaited(app, lambda: app.bridge.time_ns >= to_ns)
    app.wait(0.3)


def _click_through(app: Opened, refs: Sequence[Ref]) -> float:
    began = time.thread_time()
    for ref in refs:
        app.window.panes.reveal(ref)
        app.wait(0.3)
    return time.thread_time() - began


def list_seconds(sample: str, frames: int) -> dict[str, float]:
    """Return the main thread's processor time for this many frames of the list of VMs, on a laptop's screen.

    `wheel` and `page` scroll by three rows and by a page. `update` has new measurements and a changed VM.
    """
    with Opened(sample) as app:
        app.window.resize(1366, 728)
        from hvgui.gui.model.cluster_view import Refresh  # noqa: PLC0415  early commits don't have it

        panes = app.window.panes
        panes.reveal(Ref(Kind.SERVICES))
        _pause_and_settle(app)
        app.bridge.session.set_speed(30.0)
        app.bridge.session.play()
        _awaited(app, lambda: app.bridge.time_ns >= min(frames, 45) * 10**9)  # Then a graph has nearly the most points.
        _pause_and_settle(app)
        table = panes.details.tables["vms"]
        bar = table.verticalScrollBar()
        vm = next(iter(app.bridge.cluster.vms))

        def scroll(rows: int) -> None:
            bar.setValue((bar.value() + rows) % (bar.maximum() + 1))

        def update() -> None:
            panes.cluster_view.refreshed.emit(Refresh(vms={vm}, metrics=True))

        acts = {"wheel": lambda: scroll(3), "page": lambda: scroll(bar.pageStep()), "update": update}
        return {name: _frames_of_list(app, act, frames) for name, act in acts.items()}


def sort_seconds(sample: str, column_ids: Sequence[str]) -> dict[str, float]:
    """Return the main thread's processor time to sort and repaint the list of VMs by each column, with all selected."""
    with Opened(sample) as app:
        app.window.resize(1366, 728)
        app.window.panes.reveal(Ref(Kind.SERVICES))
        _show_next_second(app)
        table = app.window.panes.details.tables["vms"]
        table.selectAll()
        _pause_and_settle(app)
        numbers = {column.id: number for number, column in enumerate(table.model().columns)}

        def measure_sort(column_id: str) -> float:
            table.sortByColumn(0, Qt.SortOrder.AscendingOrder)
            app.wait(0.1)
            return _frames_of_list(app, lambda: table.sortByColumn(numbers[column_id], Qt.SortOrder.DescendingOrder), 1)

        return {column_id: min(measure_sort(column_id) for _ in range(sized(5, 1))) for column_id in column_ids}


def _frames_of_list(app: Opened, act: Callable[[], None], frames: int) -> float:
    began = time.thread_time()
    for _ in range(frames):
        act()
        app.application.processEvents()
    return time.thread_time() - began


def _has_forecast(dialog: QObject) -> bool:
    return hasattr(dialog, "job") and dialog.isVisible() and dialog.job.forecast.is_current


def _awaited(app: Opened, look: Callable[[], Any]) -> Any:
    deadline = time.perf_counter() + _PATIENCE_SECONDS
    while not (found := look()):
        assert time.perf_counter() < deadline, "The dialog doesn't get there."
        app.wait(0.02)
    return found


def _skip(app: Opened, to_ns: int) -> Skip:
    loop, timer, beats, began = QEventLoop(), QTimer(), [time.perf_counter()], time.process_time()

    def beat() -> None:
        beats.append(time.perf_counter())
        if app.bridge.time_ns >= to_ns:
            loop.quit()

    timer.timeout.connect(beat)
    timer.start(_BEAT_MS)
    app.bridge.session.skip_to(to_ns)
    loop.exec()
    timer.stop()
    longest = max(later - earlier for earlier, later in pairwise(beats))
    return Skip(beats[-1] - beats[0], time.process_time() - began, longest - _BEAT_MS / 1000)


def tree(sample: str) -> None:
    """Prints wall and processor time of what a person does to the tree."""
    with Opened(sample) as app:
        panes = app.window.panes
        app.bridge.session.play()
        app.wait(3.0)
        app.bridge.session.pause()
        app.wait(1.0)
        line, vms = panes.inventory.line, set(panes.cluster_view.cluster.vms)
        timed(app, "all VMs shown", lambda: panes.reveal(Ref(Kind.SERVICES)))
        timed(app, "sorted by CPU", lambda: panes.details.tables["vms"].sortByColumn(4, Qt.SortOrder.DescendingOrder))
        timed(app, "filter, one letter", lambda: line.setText("1"))
        timed(app, "filter, three letters", lambda: line.setText("175"))
        timed(app, "filter emptied", lambda: line.setText(""))
        timed(app, "every branch opened", panes.inventory.tree.expandAll)
        timed(app, "new figures for all", lambda: panes.cluster_view.refreshed.emit(Refresh(metrics=True)))
        timed(app, "every VM changed", lambda: panes.cluster_view.refreshed.emit(Refresh(vms=set(vms))))


class Opened:
    """The program on a sample, in a home of its own."""

    def __init__(self, sample: str) -> None:
        self._sample = sample
        self._home = tempfile.TemporaryDirectory()
        for name in ("XDG_CONFIG_HOME", "XDG_DATA_HOME", "XDG_STATE_HOME"):
            os.environ[name] = self._home.name

    def __enter__(self) -> Opened:
        with suppress(ImportError):  # The program does this at its start, but earlier versions don't.
            import_module("hvgui.gui.shell.import_hook").skip_pyside_import_hook()
        self.application = QApplication(sys.argv[:1])
        prepare(self.application)
        self.app = Application(self.application)
        began = time.perf_counter()
        self.app.open_first(self._sample)
        self.app.window.show()
        while self.app.window.panes is None:
            self.wait(0.01)
        say(f"{self._sample} open after {time.perf_counter() - began:.2f} s")
        return self

    def __exit__(self, *_exception: object) -> None:
        self.app.window.close()
        self._home.cleanup()

    @property
    def window(self):  # type: ignore[no-untyped-def]
        return self.app.window

    @property
    def bridge(self):  # type: ignore[no-untyped-def]
        return self.app.bridge

    def wait(self, seconds: float) -> None:
        """Lets the event loop run."""
        loop = QEventLoop()
        QTimer.singleShot(sized(round(seconds * 1000), 1), loop.quit)
        loop.exec()


def timed(opened: Opened, words: str, act: Callable[[], object]) -> None:
    """Once, the painting included."""
    wall, work = time.perf_counter(), time.thread_time()
    act()
    opened.application.processEvents()
    wall, work = time.perf_counter() - wall, time.thread_time() - work
    say(f"{words}: {wall * 1000:.0f} ms, of these {work * 1000:.0f} ms of the main thread's own")
    opened.wait(0.3)


def main() -> None:
    """See the top of the file."""
    wanted = sys.argv[1] if len(sys.argv) > 1 else "all"
    sample = sys.argv[2] if len(sys.argv) > 2 else "todays-maximum"
    if wanted == "all":
        # One process each: there is one QApplication a process.
        for one in ("first-paint", "gaps", "tree"):
            subprocess.run([sys.executable, __file__, one, sample], check=True)
    elif wanted == "first-paint":
        first_paint()
    elif wanted == "gaps":
        gaps(sample)
    else:
        tree(sample)


if __name__ == "__main__":
    main()
