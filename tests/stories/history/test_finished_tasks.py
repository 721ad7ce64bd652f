"""The rows and graphs of finished tasks survive undo, redo, viewing the past, and closing the lab."""

import shutil
from collections.abc import Callable, Iterator
from pathlib import Path

import numpy as np
import pytest
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QApplication, QTreeWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.graphs.migration_drawing import series_of
from hvgui.gui.measurements.migration_series import MigrationSeries
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.opening import WhatToOpen
from hvgui.gui.widgets.controls import WrappedLabel
from hvgui.gui.widgets.form_dialog import FormDialog
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import CancelMigration, LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.vms.lifecycle import PauseVm, ShutDownVm
from tests.harness.window.user_actions import press, reveal, visible_widget

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("first_sample")]

FS, WEB = VmId(0), VmId(1)


class Story:
    """The window on the article's lab, with methods to read what it shows."""

    def __init__(self, qtbot: QtBot, app: Application) -> None:
        self.qtbot, self.app = qtbot, app

    @property
    def bridge(self) -> Bridge:
        assert self.app.bridge is not None
        return self.app.bridge

    def until(self, condition: Callable[[], bool]) -> None:
        self.qtbot.waitUntil(condition)

    def rows(self) -> list[tuple[str, ...]]:
        """The text of the task list: all columns, newest task first."""
        assert self.app.window.panes is not None
        model = self.app.window.panes.task_model
        return [
            tuple(str(model.index(row, column).data() or "") for column in range(model.columnCount()))
            for row in range(model.rowCount())
        ]

    def ask(self, request: Request) -> None:
        """Make a request, and run the clock until it has finished."""
        asked = self.bridge.ask(request)
        self.until(asked.done)
        assert asked.result().accepted, asked.result().problems
        if asked.result().task is not None and not isinstance(request, CancelMigration):
            self.bridge.session.play()

    def ask_and_wait(self, request: Request) -> None:
        before = len(self.rows())
        self.ask(request)
        self.until(lambda: len(self.rows()) > before and not self.bridge.cluster.tasks)
        self.bridge.session.pause()
        self.until(lambda: not self.bridge.pace.playing and bool(self.rows()[0][8]))

    def series(self, vm: VmId) -> MigrationSeries | None:
        """The graph of the last migration of a VM."""
        task = self.bridge.task_log.latest(vm, [kind for kind in TaskKind if kind.is_migration])
        return None if task is None else series_of(self.bridge, task)


@pytest.fixture
def context(qtbot: QtBot, styled_application: QApplication) -> Iterator[Story]:
    app = Application(styled_application)
    qtbot.addWidget(app.window)
    app.open_first("article-lab")
    app.window.show()
    qtbot.waitUntil(lambda: app.window.panes is not None)
    context = Story(qtbot, app)
    context.bridge.session.pause()
    context.bridge.session.set_speed(AS_FAST_AS_POSSIBLE)
    context.until(lambda: context.bridge.timeline is not None and not context.bridge.pace.playing)
    yield context
    app.window.close()
    app.close()
    app.deleteLater()


def same_graph(one: MigrationSeries | None, other: MigrationSeries | None) -> bool:
    assert one is not None
    assert other is not None
    drawn = zip((*one.rest, *one.sent), (*other.rest, *other.sent), strict=True)
    return (one.passes, one.blackout, one.result) == (other.passes, other.blackout, other.result) and all(
        np.array_equal(*pair) for pair in drawn
    )


def test_finished_migrations_keep_their_rows_and_graphs(context: Story, tmp_path: Path) -> None:
    context.ask_and_wait(LiveMigrate(WEB, NodeId(0)))
    first, first_end_ns = context.rows(), context.bridge.time_ns
    context.ask_and_wait(QuickMigrate(FS, NodeId(1)))
    rows, graphs = context.rows(), (context.series(WEB), context.series(FS))
    assert [(row[0], row[1]) for row in rows] == [
        ("FS01", "Quick migration to NODE2"),
        ("WEB01", "Live migration to NODE1"),
    ]
    assert graphs[0] is not None
    assert len(graphs[0].passes) >= 1
    assert graphs[1] is not None
    assert len(graphs[1].sent[0]) == 3

    def all_is_there() -> None:
        context.until(lambda: context.rows() == rows)
        assert same_graph(context.series(WEB), graphs[0])
        assert same_graph(context.series(FS), graphs[1])

    context.ask(PauseVm(WEB))
    for step in (context.bridge.session.undo, context.bridge.session.undo, context.bridge.session.redo):
        done = step()
        context.until(done.done)
        assert done.result().accepted
    all_is_there()

    look = context.bridge.session.look_at(first_end_ns - 1)
    context.until(look.done)
    context.until(lambda: context.rows() == first)
    assert same_graph(context.series(WEB), graphs[0])
    assert context.series(FS) is None, "it has not happened yet"
    back = context.bridge.session.return_to_present()
    context.until(back.done)
    all_is_there()

    path = tmp_path / "kept.hvlab"
    context.app._save_as(path)
    context.until(lambda: context.bridge.session.path == path)
    before = context.bridge
    context.app.window.services.open_sample("small-business")
    context.until(lambda: context.app.bridge is not None and context.app.bridge is not before)
    assert context.rows() == []
    context.app.open(WhatToOpen(path=path))
    context.until(lambda: context.app.session is not None and context.app.session.path == path)
    all_is_there()


def test_details_of_a_task_without_a_job_follow_it_to_its_end(context: Story) -> None:
    context.ask(ShutDownVm(WEB))
    context.until(lambda: bool(context.rows()))
    panes = context.app.window.panes
    assert panes is not None
    reveal(panes, vm_ref(FS))
    panes.tasks.setCurrentIndex(panes.task_model.index(0, 0))
    context.qtbot.keyClick(panes.tasks, Qt.Key.Key_Return)
    (dialog,) = (one for one in context.app.window.findChildren(FormDialog) if one.isVisible())
    told = {label.accessibleName(): label for label in dialog.findChildren(WrappedLabel)}
    log = dialog.findChild(QTreeWidget, "task events")
    events_at_first = log.topLevelItemCount()
    assert not told["Finished"].isVisible()
    context.until(lambda: told["State"].text() == "Succeeded")
    assert told["Finished"].isVisible()
    assert log.topLevelItemCount() > events_at_first
    press(context.qtbot, dialog, "show object")
    assert panes.details.ref == vm_ref(WEB)
    assert not dialog.isVisible()


def test_released_lab_lists_tasks_from_its_events(context: Story, tmp_path: Path) -> None:
    released = Path(__file__).resolve().parents[2] / "data" / "labs" / "1-r2-article.hvlab"
    path = Path(shutil.copyfile(released, tmp_path / "released.hvlab"))
    context.app.open(WhatToOpen(path=path))
    context.until(lambda: context.app.session is not None and context.app.session.path == path)
    context.until(lambda: len(context.rows()) == 4)
    newest = context.rows()[0]
    assert newest[:2] == ("FS01", "Live migration")
    assert newest[2] == "Live migration of FS01 to NODE2 succeeded in 21 s: 2 passes, blackout 192 ms"
    context.app.window.services.open_latest_job(FS)
    assert visible_widget(context.app, MigrateDialog).answer.text == f"{newest[2]}."
