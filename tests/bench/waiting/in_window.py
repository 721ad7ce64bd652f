"""The rows of `waits.py` that use the window, in the process that is measured."""

# ruff: noqa: PLC0415

import os
import time
from contextlib import suppress
from itertools import pairwise
from pathlib import Path

from .inputs import GIB
from .rows import peak_mb, report

START = """
import os, sys, time
from PySide6.QtCore import QEvent, QObject
from PySide6.QtWidgets import QApplication
class Watch(QObject):
    def eventFilter(self, window, event):
        if event.type() is QEvent.Type.Paint and (not sys.argv[2:] or window.panes is not None):
            QApplication.postEvent(self, QEvent(QEvent.Type.User), 100)
        return False
    def customEvent(self, event):
        seconds, own = time.process_time(), sum(name.startswith("hvgui") for name in sys.modules)
        mb = int(open("/proc/self/status").read().split("VmHWM:")[1].split()[0]) // 1024
        print(f'ROW ["{sys.argv[1]}", {seconds}, {mb}, "", "{len(sys.modules)} modules, {own} of hvgui"]', flush=True)
        for window in QApplication.topLevelWidgets():
            window.removeEventFilter(self)
        QApplication.quit()
def watched(application, run=QApplication.exec):
    watch = Watch()
    next(one for one in application.topLevelWidgets() if one.isVisible()).installEventFilter(watch)
    return run()
QApplication.exec = watched
from hvgui.cli import main
main(sys.argv[2:])
"""
DIALOGS = {
    "migrate": "vm.live-migrate-ask",
    "add-disk": "vm.add-disk",
    "import-vm": "file.import-vm",
    "memory": "vm.memory",
    "move-storage": "vm.move-storage",
    "expand-disk": "vm.expand-disk",
}
EDITS = {
    "migrate": ("Target node", None),
    "add-disk": ("Size", "120 GB"),
    "import-vm": ("Name", "COPY"),
    "memory": ("Startup", "3 GB"),
    "move-storage": ("Move to, best first", None),
    "expand-disk": ("New size", "130 GB"),
}
"""The field, and what is typed into it. None: the next entry of a list is selected."""
PAGES = ("health", "capacity", "what-if", "validate", "balance", "maintenance")
_STAGES = ("", "-rest", "-verdict")
IDLE, BUSY = ([f"{job}{state}{rest}" for job in DIALOGS for rest in _STAGES] for state in ("", "-busy"))
"""Without an ending: the first graph. `-rest`: from there until all else is there. `-verdict`: to the color."""
EDITED = [f"{job}-edit" for job in DIALOGS]
"""From an edit in an open dialog to its color. Dynamic Memory asks nothing before an edit, so all its rows time one."""
STALL = "add-disks-stall"
"""The longest time for which Add disk for `_SEVERAL` VMs keeps the window from responding."""
_SEVERAL = 50
SHOWN = [f"{job}-shown" for job in DIALOGS]
"""From the command until the dialog is painted."""
PAUSES = [f"{job}-pause" for job in DIALOGS]
"""The longest time for which a dialog keeps the window from responding, from the command until all is quiet."""
UNTICK = "migrate-untick"
"""In Migrate for `_SEVERAL` VMs, from clearing one row's check box to the color."""
FIRST_LENGTH = "maintenance-first"
"""From the command until Plan maintenance tells when the night ends, by an estimate or else by the first night."""
WINDOW = ["settle", *SHOWN, *IDLE, *EDITED, UNTICK, *PAUSES, STALL, FIRST_LENGTH, *PAGES]
WINDOW += ["what-happened", "idle", "idle-migrate", *BUSY, "day"]
SAMPLE = ["click-to-migrate", "first-import", "migrate-left-open"]
"""In Medium business: from the click on its card to the color of Migrate, opened at once; the color of the first
Import, once all is quiet; and a minute with Migrate open and the clock running."""
_IDLE_SECONDS = 0.5
"""A program that uses less processor time in five seconds has nothing to do."""


class NothingComesError(Exception):
    """The lab gives a dialog nothing to forecast, as one with a single volume does to Move storage."""


class Window:
    """A paused lab. A dialog is timed until its first graph, and a page until the program has nothing left to do."""

    def __init__(self, name: str, limit: int) -> None:
        from hvgui.gui.shell.import_hook import skip_pyside_import_hook

        skip_pyside_import_hook()
        from PySide6.QtWidgets import QApplication

        from hvgui.gui.shell.application import Application, prepare

        self.limit, self.workers, self.own_work = limit, {}, 0.0
        self.qt = QApplication([])
        prepare(self.qt)
        self.app = Application(self.qt)
        self.main = self.app.window
        if name != "sample":
            Path("window.hvlab").write_bytes(Path(f"{name}.hvlab").read_bytes())
        self.app.open_first(None if name == "sample" else "window.hvlab")
        self.main.show()
        self.main.resize(1366, 728)
        if name == "sample":
            self.settle()
            return
        while self.main.panes is None:
            self.wait(0.02)
        self.app.bridge.session.pause()

    def wait(self, seconds: float) -> None:
        from PySide6.QtCore import QEventLoop, QTimer

        loop = QEventLoop()
        QTimer.singleShot(round(1000 * seconds), loop.quit)
        loop.exec()

    def used(self) -> float:
        """Return the processor time so far, and note whether another thread is waiting for a processor."""
        import multiprocessing

        began, self.is_working = time.thread_time(), False
        for pid in (os.getpid(), *(child.pid for child in multiprocessing.active_children())):
            for task in Path(f"/proc/{pid}/task").glob("*"):
                with suppress(OSError):
                    if task.name != str(os.getpid()):
                        self.is_working |= (task / "stat").read_text().rpartition(")")[2].split()[0] == "R"
                    if pid != os.getpid():
                        self.workers[task.name] = int((task / "schedstat").read_text().split()[0]) / 1e9
        self.own_work += time.thread_time() - began
        return time.process_time() - self.own_work + sum(self.workers.values())

    def until(self, is_done) -> None:
        began, turns = self.used(), 0
        before = began
        while not is_done():
            self.wait(0.02)
            turns += 1
            if turns % 50 == 0 and (self.used() - began > self.limit or turns > 1000 * self.limit):
                raise TimeoutError
            if turns % 250 == 0:
                now = self.used()
                if now - before < _IDLE_SECONDS and not self.is_working:
                    raise NothingComesError
                before = now

    def settle(self) -> None:
        began = before = self.used()
        quiet = 0
        while quiet < 3:
            self.wait(0.25)
            now = self.used()
            quiet = 0 if self.is_working or now - before > 0.004 else quiet + 1
            before = now
            if now - began > self.limit:
                raise TimeoutError

    def dialogs(self) -> list:
        return [one for one in self.qt.topLevelWidgets() if one.isVisible() and hasattr(one, "reject")]

    def select_vm(self) -> None:
        from hvgui.gui.model.objects import vm_ref

        cluster = self.app.bridge.cluster
        vms = (cluster.vms[vm] for vm in cluster.vms_on(min(cluster.nodes)))
        self.ref = vm_ref(
            min((vm for vm in vms if vm.memory_bytes >= 2 * GIB), key=lambda vm: (vm.memory_bytes, vm.id)).id
        )
        self.main.services.reveal(self.ref)

    def reset(self, feature: str) -> None:
        from hvgui.requests.nodes.pause_and_drain import DrainNode

        for dialog in self.dialogs():
            dialog.reject()
        bridge = self.app.bridge
        cluster = bridge.cluster
        self.select_vm()
        if feature.endswith("-busy") and not cluster.tasks:
            bridge.submit(DrainNode(max(cluster.nodes)))
            self.skip(3)
        self.settle()

    def skip(self, seconds: int) -> None:
        end = self.app.bridge.time_ns + seconds * 10**9
        self.app.bridge.session.skip_to(end)
        self.until(lambda: self.app.bridge.time_ns >= end)

    def open(self, job: str, *, needs_verdict: bool = False) -> None:
        self.main.services.run_command(DIALOGS[job], refs=(self.ref,))
        self.await_forecast(needs_verdict=needs_verdict)

    def await_forecast(self, *, needs_verdict: bool) -> None:
        def is_shown(forecast) -> bool:
            return forecast.is_current and not (needs_verdict and forecast.is_coming)

        self.until(lambda: any(hasattr(one, "job") and is_shown(one.job.forecast) for one in self.dialogs()))

    def edit(self, job: str, *, needs_verdict: bool) -> None:
        from PySide6.QtCore import Qt
        from PySide6.QtTest import QTest
        from PySide6.QtWidgets import QWidget

        (dialog,) = self.dialogs()
        label, text = EDITS[job]
        field = next(one for one in dialog.findChildren(QWidget) if one.isVisible() and one.accessibleName() == label)
        earlier = dialog.job.draft.requests
        if text is None:
            QTest.keyClick(field, Qt.Key.Key_Down)
        else:
            field.selectAll()
            self.qt.clipboard().setText(text)
            field.paste()
        self.until(lambda: dialog.job.draft.requests not in ((), earlier))
        self.await_forecast(needs_verdict=needs_verdict)

    def several_refs(self) -> tuple:
        from hvgui.gui.model.objects import vm_ref

        return tuple(map(vm_ref, sorted(self.app.bridge.cluster.vms)[:_SEVERAL]))

    def longest_stall(self, job: str, refs: tuple) -> float:
        def note_turn() -> None:
            turns.append(time.thread_time())

        turns = [time.thread_time()]
        self.qt.eventDispatcher().awake.connect(note_turn)
        self.main.services.run_command(DIALOGS[job], refs=refs)
        self.settle()
        self.qt.eventDispatcher().awake.disconnect(note_turn)
        return max(later - earlier for earlier, later in pairwise(turns))

    def seconds_until_painted(self, job: str) -> float:
        """Only the main thread counts, because the workers don't hold it up."""
        from PySide6.QtCore import QEvent, QObject

        class Watch(QObject):
            def eventFilter(self, watched, event) -> bool:
                if event.type() is QEvent.Type.Paint:
                    painted.append(time.thread_time())
                return False

        painted, watch = [], Watch()
        began = time.thread_time()
        self.main.services.run_command(DIALOGS[job], refs=(self.ref,))
        while not painted:
            for dialog in self.dialogs():
                dialog.installEventFilter(watch)
            self.qt.processEvents()
        return painted[0] - began

    def seconds_after_untick(self) -> float:
        refs = self.several_refs()
        self.main.services.run_command(DIALOGS["migrate"], refs=refs)
        self.await_forecast(needs_verdict=True)
        self.settle()
        (dialog,) = self.dialogs()
        earlier = dialog.job.draft.requests
        began = self.used()
        dialog.page.form.steering.tick([earlier[len(earlier) // 2].vm], False)
        self.until(lambda: dialog.job.draft.requests not in ((), earlier))
        self.await_forecast(needs_verdict=True)
        return self.used() - began

    def seconds_to_first_length(self) -> float:
        from hvgui.gui.model.objects import Kind, Ref

        def has_length(dialog) -> bool:
            planning = dialog.page.planner.planning
            return planning is not None and (planning.estimate is not None or planning.forecast is not None)

        began = self.used()
        self.main.services.run_command("cluster.maintenance", refs=(Ref(Kind.CLUSTER),))
        self.until(lambda: any(map(has_length, self.dialogs())))
        return self.used() - began

    def measure_opening(self, feature: str) -> float:
        """Measure a row that opens its own dialog."""
        self.reset(feature)
        job = feature.rpartition("-")[0]
        if feature in SHOWN:
            return self.seconds_until_painted(job)
        if feature in PAUSES:
            return self.longest_stall(job, (self.ref,))
        if feature == STALL:
            return self.longest_stall("add-disk", self.several_refs())
        return self.seconds_after_untick() if feature == UNTICK else self.seconds_to_first_length()

    def click_sample(self) -> None:
        from PySide6.QtWidgets import QAbstractButton

        self.main.findChild(QAbstractButton, "welcome todays-business").click()
        self.until(lambda: self.main.panes is not None)
        self.select_vm()

    def measure_in_sample(self, feature: str) -> float:
        began = self.used()
        if self.main.panes is None:
            self.click_sample()
        if feature == "click-to-migrate":
            self.open("migrate", needs_verdict=True)
            return self.used() - began
        self.wait(2)  # A worker starts after a second.
        self.app.bridge.session.pause()
        self.reset(feature)
        if feature == "first-import":
            began = self.used()
            self.open("import-vm", needs_verdict=True)
            return self.used() - began
        self.open("migrate", needs_verdict=True)
        self.settle()
        self.app.bridge.session.set_speed(1.0)
        self.app.bridge.session.play()
        began = self.used()
        self.wait(60)
        return self.used() - began

    def measure(self, feature: str) -> float:
        from hvgui.gui.model.objects import Kind, Ref

        if feature in (*SHOWN, *PAUSES, STALL, UNTICK, FIRST_LENGTH):
            return self.measure_opening(feature)
        is_edit = feature in EDITED
        needs_verdict = is_edit or feature.endswith("-verdict")
        feature = feature.removesuffix("-verdict").removesuffix("-edit")
        if feature.endswith("-rest"):
            feature = "settle"
        if feature != "settle":
            self.reset(feature)
        job = feature.removesuffix("-busy")
        if is_edit or job == "memory":
            self.open(job)
            self.settle()
            began = self.used()
            self.edit(job, needs_verdict=needs_verdict)
            return self.used() - began
        if feature.startswith("idle"):  # Five seconds of a running lab.
            if feature == "idle-migrate":
                self.open("migrate")
                self.settle()
            self.app.bridge.session.set_speed(1.0)
            self.app.bridge.session.play()
        began = self.used()
        if job in DIALOGS:
            self.open(job, needs_verdict=needs_verdict)
        elif feature.startswith("idle"):
            self.wait(5)
            self.app.bridge.session.pause()
        elif feature == "day":
            self.skip(86_400)
        else:
            if feature == "what-happened":
                self.main.services.reveal(Ref(Kind.EVENTS))
            elif feature != "settle":
                self.main.services.run_command(f"cluster.{feature}", refs=(Ref(Kind.CLUSTER),))
            self.settle()
        return self.used() - began


def measure_window(name: str, wanted: list[str], limit: int) -> None:
    import multiprocessing

    window = Window(name, limit)
    measure = window.measure_in_sample if name == "sample" else window.measure
    for feature in wanted:
        try:
            seconds, note = measure(feature), ""
        except TimeoutError:
            seconds, note = limit, "over the limit"
        except NothingComesError:
            seconds, note = None, "nothing to forecast"
        pids = (os.getpid(), *(child.pid for child in multiprocessing.active_children()))
        report(feature, seconds, sum(map(peak_mb, pids)), note=note or f"{len(pids)} processes")
        if folder := os.environ.get("WAITS_PICTURES"):
            (window.dialogs() or [window.main])[0].grab().save(f"{folder}/{name}-{feature}.png")
    window.app.close()
    os._exit(0)
