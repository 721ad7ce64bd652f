"""Everyday jobs, one after the other in a 1280 x 800 window: nothing is cut off."""

from collections.abc import Callable

import pytest
from PySide6.QtWidgets import QApplication, QPushButton, QWidget
from pytestqt.qtbot import QtBot
from shiboken6 import isValid

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.building.samples import sample
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.widgets.graph_dialog import GraphDialog
from tests.harness.window.cut_text import cut_texts
from tests.harness.window.user_actions import cluster_of, run_command, select_object, wait_for_color

pytestmark = pytest.mark.slow


class Day:
    """The window and the user's actions."""

    def __init__(self, qtbot: QtBot, app: Application) -> None:
        self.qtbot, self.app = qtbot, app
        app.window.resize(1280, 772)
        assert app.bridge is not None
        app.bridge.session.set_speed(200.0)
        app.bridge.session.play()

    def vm(self, state: VmState) -> VirtualMachine:
        """The first VM in that state that no task is using."""
        return next(vm for vm in cluster_of(self.app).vms.values() if vm.state is state and vm.task is None)

    def look(self, job: str, *widgets: QWidget) -> None:
        """Nothing is cut off in the window and in these dialogs, once the layout has settled."""

        def check() -> None:
            assert [text for one in filter(isValid, (self.app.window, *widgets)) for text in cut_texts(one)] == [], job

        self.qtbot.waitUntil(check)

    def do(self, job: str, ref: Ref, command: str, *, until: Callable[[], bool] | None = None) -> None:
        """Run a command on an object, check what opens, accept or close it, and check again."""
        select_object(self.app, ref)
        self.qtbot.waitUntil(self.app.window.registry.actions[command].isEnabled)
        before = [one for one in QApplication.topLevelWidgets() if one.isVisible()]
        run_command(self.app, command)
        opened = [one for one in QApplication.topLevelWidgets() if one.isVisible() and one not in before]
        for window in opened:
            if isinstance(window, GraphDialog):
                window.resize(window.opening_size)  # The screen of the tests is narrower than the main window.
        self.look(job, *opened)
        for window in opened:
            main = window.findChild(QPushButton, "apply") or window.findChild(QPushButton, "confirm go")
            if until is not None and main is not None:
                self.qtbot.waitUntil(main.isEnabled)
                wait_for_color(window)
                self.look(job, window)
                main.click()
        if until is not None:
            self.qtbot.waitUntil(until)
        for window in filter(isValid, opened):
            window.close()
        self.look(job)


@pytest.fixture
def day(qtbot: QtBot, furnished: Callable[[ClusterRecord], Application]) -> Day:
    return Day(qtbot, furnished(sample("small-business")))


def test_an_ordinary_day_shows_no_text_cut_off(day: Day) -> None:
    cluster = cluster_of(day.app)
    running, off = day.vm(VmState.RUNNING), day.vm(VmState.OFF)

    def now(vm: VirtualMachine) -> VirtualMachine:
        return cluster.vms[vm.id]

    day.do("migrate", vm_ref(running.id), "vm.live-migrate-ask", until=lambda: now(running).owner != running.owner)
    day.do("add a disk", vm_ref(off.id), "vm.add-disk")
    day.do("change memory", vm_ref(off.id), "vm.memory")
    day.do("export", vm_ref(off.id), "vm.export")
    day.do("import", Ref(Kind.SERVICES), "file.import-vm")
    day.do("clone", vm_ref(off.id), "file.import-vm", until=lambda: len(cluster.vms) > 25)
    day.do("snapshot", vm_ref(off.id), "vm.snapshot", until=lambda: bool(now(off).snapshots))
    day.do("new disk on the SAN", Ref(Kind.STORAGE), "lun.create")
    day.do("what-if", Ref(Kind.CLUSTER), "cluster.what-if")
    day.do("drain", node_ref(0), "node.drain", until=lambda: not cluster.vms_on(NodeId(0)) or bool(cluster.tasks))
    day.do("crash", node_ref(2), "failure.simulate", until=lambda: not cluster.nodes[NodeId(2)].is_up)
    day.do("quorum loss", node_ref(1), "failure.simulate", until=lambda: not cluster.nodes[NodeId(1)].is_up)
    select_object(day.app, Ref(Kind.CLUSTER))
    panes = day.app.window.panes
    assert panes is not None
    day.qtbot.waitUntil(lambda: "lost quorum" in panes.page.status_line.text)
    for tab in ("summary", "health"):
        panes.details.open_tab(tab)
        day.look(f"quorum loss, {tab}")
    day.do("undo", Ref(Kind.CLUSTER), "edit.undo", until=lambda: cluster_of(day.app).nodes[NodeId(1)].is_up)
