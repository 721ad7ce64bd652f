"""What the rest of the window shows of a migration."""

from collections.abc import Callable

import numpy as np
import pytest
from PySide6.QtCore import QPoint
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import nanoseconds
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.history.task_list import TASK_TABLE, TaskView
from hvgui.gui.features.overview.small_graphs import ClusterTotals, Total
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.shell.application import Application
from hvgui.gui.style.theme import colors
from hvgui.lab.running.session import Session
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from tests.harness.clusters.first_lab import first_lab

Furnish = Callable[[ClusterRecord], Application]


def _migrate(qtbot: QtBot, bridge: Bridge, request: LiveMigrate | QuickMigrate, until_seconds: float) -> None:
    bridge.submit(request)
    qtbot.waitUntil(lambda: bool(bridge.cluster.tasks))
    bridge.session.skip_to(nanoseconds(until_seconds))
    qtbot.waitUntil(lambda: bridge.time_ns == nanoseconds(until_seconds))


def test_task_that_lost_connections_has_no_green_check_mark(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(first_lab())
    _migrate(qtbot, app.bridge, LiveMigrate(vm=0, to=1), 100.0)
    _migrate(qtbot, app.bridge, QuickMigrate(vm=0, to=0), 200.0)
    model, icon = app.window.panes.task_model, TASK_TABLE.columns[0].icon
    qtbot.waitUntil(lambda: [icon(None, model.record(row))[1] for row in model.rows] == [Rating.WARNING, Rating.GOOD])


@pytest.mark.slow
def test_only_the_link_of_a_task_is_underlined(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(first_lab())
    app.window.resize(1280, 772)
    _migrate(qtbot, app.bridge, LiveMigrate(vm=0, to=1), 5.0)
    app.window.services.run_command("view.tasks")
    view = app.window.findChild(TaskView)
    qtbot.waitUntil(lambda: view.isVisible() and view.model().index(0, 3).data() == "Cancel")
    picture, cell = app.window.grab().toImage(), view.visualRect(view.model().index(0, 3))
    cell.translate(view.viewport().mapTo(app.window, QPoint()))
    rows = (
        [picture.pixelColor(x, y).name() for x in range(cell.left(), cell.right())]
        for y in range(cell.top(), cell.bottom())
    )
    assert max(row.count(colors().accent) for row in rows) >= view.fontMetrics().horizontalAdvance("Cancel") - 1


@pytest.mark.slow
def test_overview_has_migrations_and_storage_after_the_lab_is_reopened(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(sample("article-lab"))
    before, path = app.bridge, app.session.path
    _migrate(qtbot, before, LiveMigrate(vm=0, to=1), 100.0)
    measured_iops = before.latest.vm_iops.sum()
    other = path.with_name("other.hvlab")
    Session.new(first_lab(), path=other).close()
    for lab, seconds in ((other, 0.0), (path, 100.0)):
        app.window.services.open_path(str(lab))
        qtbot.waitUntil(lambda at=seconds: app.bridge is not None and app.bridge.time_ns == nanoseconds(at))
    totals = ClusterTotals(app.bridge, app.window)
    qtbot.waitUntil(lambda: len(totals.series(Total.STORAGE, 0.0)[0]) > 2)
    assert np.interp(90.0, *totals.series(Total.STORAGE, 0.0)) == pytest.approx(measured_iops, rel=0.2)
    times, rates = totals.series(Total.MIGRATION, 0.0)
    assert np.interp([30.0, 90.0], times, rates) == pytest.approx([108e6, 0.0], rel=0.1)
