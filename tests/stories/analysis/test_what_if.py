"""What-if analysis in the window: running all scenarios, canceling, selecting a cell, exporting, and remaining
capacity.
"""

from __future__ import annotations

import csv
import multiprocessing
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QObject, QPoint, Qt, QUrl, Slot
from PySide6.QtGui import QDesktopServices, QImage
from PySide6.QtWidgets import QFileDialog, QMenu
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage_pool import Resiliency
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.building.generated import generate_cluster
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.analysis.what_if.outcomes import Grade
from hvgui.gui.features.analysis.what_if.window import WhatIfWindow
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.style.theme import LIGHT
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.storage.pool import FailDrive
from pool_labs import pool_record
from small_cluster import small_record, small_vm
from user_actions import reveal, trigger

Furnish = Callable[[ClusterRecord], Application]


class Browser(QObject):
    """A stand-in for the browser that records the URLs it receives."""

    def __init__(self) -> None:
        super().__init__()
        self.opened: list[str] = []

    @Slot(QUrl)
    def open(self, url: QUrl) -> None:
        self.opened.append(url.toLocalFile())


@pytest.fixture
def browser(qapp: object) -> Iterator[Browser]:
    made = Browser()
    QDesktopServices.setUrlHandler("file", made, "open")
    yield made
    QDesktopServices.unsetUrlHandler("file")


def _right_click(app: Application, ref: Ref, command: str) -> WhatIfWindow:
    """Open the object's menu in the tree, and select an entry in it or in a submenu."""
    panes = app.window.panes
    assert panes is not None
    reveal(panes, ref)
    panes.inventory.tree.menu_wanted.emit(panes.inventory.tree.viewport().mapToGlobal(QPoint(20, 20)))
    menu = app.window.findChild(QMenu, "context menu")
    assert isinstance(menu, QMenu)
    menus = [menu, *(one for one in menu.findChildren(QMenu))]
    action = next(one for some in menus for one in some.actions() if one.objectName() == command)
    assert action.isEnabled(), action.toolTip()
    trigger(action)
    menu.close()
    window = app.window.findChild(WhatIfWindow)
    assert window is not None
    assert not window.isModal()
    return window


def _try(qtbot: QtBot, window: WhatIfWindow) -> None:
    """Wait for the analysis, which starts by itself when the window opens."""
    assert window.cancel.isEnabled()
    assert not window.start.isEnabled()
    assert window.start.toolTip() == "An analysis is running."
    qtbot.waitUntil(lambda: not window.run.is_busy)
    assert window.start.isEnabled()
    assert window.start.text() == "Run a&gain"
    assert not window.cancel.isEnabled()


def test_drives_of_a_pool_fail_and_their_cells_show_the_repair(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(pool_record(3, Resiliency.TWO_WAY, 6))
    window = _right_click(app, Ref(Kind.CLUSTER), "cluster.what-if")
    _try(qtbot, window)
    assert "It can sustain the failure of any drive." in window.answer.brief.details[0].lines
    picture = window.matrix.picture
    qtbot.mouseClick(picture, Qt.MouseButton.LeftButton, pos=picture.places.place(3, 1).center().toPoint())
    assert window.page.title.text() == "Drive 1 of NODE2 fails: No effect"
    assert "is healthy again after an estimated" in window.page.words.whole_text()
    assert window.page.picture.cards.placed.cards[1].card.state == "Drive failed"
    qtbot.keyClick(picture, Qt.Key.Key_Down)
    assert window.page.title.text() == "NODE2 and drive 1 of NODE1 fail: Not sustained"
    assert "Volume1 and Volume2 go offline." in window.page.words.whole_text()
    window.answer.findings.more.click()
    window.answer.details.links[0].click()
    qtbot.waitUntil(window.answer.details.lines.isVisible)
    assert window.minimumSizeHint().height() < 740, "Save and Close stay on a screen that is 800 pixels high"
    app.bridge.submit(FailDrive(NodeId(0), 1))
    qtbot.waitUntil(lambda: "the pool" in window.moment.whole_text())
    window.reject()


def test_all_cases_are_tried_and_a_cell_leads_to_the_vm(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(sample("small-business"))
    window = _right_click(app, Ref(Kind.CLUSTER), "cluster.what-if")
    assert window.estimate.text() == "10 scenarios, a few seconds."
    assert "No scenarios have been simulated yet" in window.saving.view.toolTip()
    _try(qtbot, window)
    assert window.answer.text.startswith("N-1 capacity at a price: if HV01 fails, DC01 and DC02 run together")
    assert "If HV01 and HV02 fail, the cluster stops" in window.answer.text
    assert window.answer.banner.property("tone") == "warning"
    assert window.moment.whole_text().startswith("Based on the state at 00:00:0")
    assert window.bar.value() == window.table.rowCount() == 10
    assert "stays down" not in window.page.title.text()
    assert window.page.title.text() == "HV01 fails: Needs attention", "the failure that the sentence names is chosen"
    picture = window.matrix.picture
    at = picture.places.place(0, 0).center().toPoint()
    assert picture.text_of(picture.item_at(at.toPointF())).startswith("HV01 fails: Needs attention.")
    qtbot.mouseClick(picture, Qt.MouseButton.LeftButton, pos=at)
    assert window.view.currentIndex().row() == 0
    assert window.page.title.text() == "HV01 fails: Needs attention"
    fate = window.page.table.rows[0]
    assert fate.words.startswith("Restarts on HV0")
    assert window.page.view.currentIndex().isValid()
    cards = window.page.picture.cards
    drawn = {tile.vm: card.node for card in cards.placed.picture.cards for tile in card.tiles}
    assert all(drawn[row.fate.vm] == row.fate.node != 0 for row in window.page.table.rows)
    assert (cards.placed.cards[0].card.state, cards.selected) == ("Down", (vm_ref(fate.fate.vm),))
    qtbot.mouseClick(window.page.show_vm, Qt.MouseButton.LeftButton)
    assert app.window.panes is not None
    assert app.window.panes.refs == (vm_ref(fate.fate.vm),)
    qtbot.keyClick(picture, Qt.Key.Key_Right)
    assert window.page.title.text() == "HV01 and HV02 fail: Quorum lost"
    assert {tile.state for card in cards.placed.picture.cards for tile in card.tiles} == {"Offline"}
    qtbot.keyClick(picture, Qt.Key.Key_Return)
    assert window.page.view.hasFocus()
    qtbot.keyClick(window.view, Qt.Key.Key_Home)
    assert picture.number == 0, "the table leads in the picture, too"
    report = window.report
    qtbot.keyClick(window.view, Qt.Key.Key_Return)
    assert window.page.view.hasFocus()
    qtbot.keyClick(window.tabs, Qt.Key.Key_Return)
    assert window.report is report, "Enter starts nothing there"
    assert not window.run.is_busy
    window.form.crashes.take_keyboard()
    qtbot.keyClick(window.form.crashes.control, Qt.Key.Key_Return)
    assert window.run.is_busy
    window.reject()


def test_results_are_exported(qtbot: QtBot, furnished: Furnish, browser: Browser, tmp_path: Path) -> None:
    app = furnished(sample("small-business"))
    window = _right_click(app, Ref(Kind.CLUSTER), "cluster.what-if")
    _try(qtbot, window)
    for action, name, file in (
        (window.saving.picture, "save picture", "all.png"),
        (window.saving.picture, "save picture", "all.svg"),
        (window.saving.table, "save table", "all.csv"),
        (window.saving.report, "save report", "all.html"),
    ):
        trigger(action)
        dialog = window.findChild(QFileDialog, name)
        assert dialog is not None
        dialog.fileSelected.emit(str(tmp_path / file))
        dialog.setObjectName("answered")
        dialog.close()
        qtbot.waitUntil((tmp_path / file).is_file)
    drawn = QImage(str(tmp_path / "all.png"))
    assert drawn.width() > 2 * window.matrix.picture.places.width
    places = ((x, y) for x in range(0, drawn.width(), 3) for y in range(0, drawn.height(), 9))
    colours = {drawn.pixelColor(*place).name() for place in places}
    assert {LIGHT.window, LIGHT.bad} < colours, "it is painted"
    svg = (tmp_path / "all.svg").read_text(encoding="utf-8")
    assert "HV03" in svg
    assert "Quorum lost (3)" in svg
    with (tmp_path / "all.csv").open(encoding="utf-8-sig", newline="") as file:
        lines = list(csv.DictReader(file))
    assert [line["case"] for line in lines] == [row.title for row in window.table.rows]
    assert lines[3]["outcome"] == "Quorum lost"
    assert int(lines[3]["stay_down"]) == window.table.rows[3].down > 0
    qtbot.waitUntil(lambda: "all.html" in window.said.text())
    qtbot.mouseClick(window.saving.view, Qt.MouseButton.LeftButton)
    qtbot.waitUntil(lambda: bool(browser.opened))
    text = Path(browser.opened[0]).read_text(encoding="utf-8")
    assert text == (tmp_path / "all.html").read_text(encoding="utf-8")
    assert "HV01 and HV02 fail" in text
    window.saving.save_table(str(tmp_path / "no such folder" / "all.csv"))
    assert "Can't write" in window.said.text()
    window.reject()


def test_cancel_keeps_finished_trials(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(generate_cluster(16, 1000, PROFILES["2022"]))
    assert app.bridge is not None
    app.bridge.session.room_left().result()  # This starts the process for forecasts, which stays.
    pool = set(multiprocessing.active_children())
    window = _right_click(app, Ref(Kind.CLUSTER), "cluster.what-if")
    assert window.estimate.text().startswith("153 scenarios, about")
    assert not window.form.isEnabled()
    qtbot.waitUntil(lambda: window.bar.value() >= 4)
    assert "of 153 simulated" in window.answer.text
    tried = [row for row in window.table.rows if row.grade is not None]
    assert len(tried) >= 4, "the table fills in while it goes on"
    qtbot.mouseClick(window.cancel, Qt.MouseButton.LeftButton)
    qtbot.waitUntil(lambda: not window.run.is_busy)
    assert "Canceled after " in window.answer.text
    assert window.report is not None
    assert not window.report.is_complete
    done = sum(row.grade is not None for row in window.table.rows)
    assert len(tried) <= done == len(window.report.outcomes) < 153
    assert window.form.isEnabled()
    assert window.start.text() == "Run a&gain"
    window.reject()
    qtbot.waitUntil(lambda: pool >= set(multiprocessing.active_children()))


def test_node_is_analyzed_from_its_menu_and_crashes_later(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(sample("small-business"))
    window = _right_click(app, node_ref(1), "node.what-if")
    assert window.form.nodes.value == NodeId(1)
    _try(qtbot, window)
    assert [row.title for row in window.table.rows] == [
        "HV02 fails",
        "HV01 and HV02 fail",
        "HV02 and HV03 fail",
        "HV02 is drained",
    ]
    assert "not determined" not in window.answer.text
    assert "Of 3 losses" not in window.answer.text
    assert app.bridge is not None
    app.bridge.submit(CrashNode(NodeId(1)))
    qtbot.waitUntil(lambda: "has changed since" in window.moment.whole_text())
    qtbot.waitUntil(lambda: "Excluded because they aren't up: HV02." in window.estimate.text())
    assert window.form.nodes.value is None
    action = app.window.registry.actions["node.what-if"]
    app.window.registry.refresh()
    assert "HV02 isn't up" in action.toolTip()
    qtbot.mouseClick(window.start, Qt.MouseButton.LeftButton)
    _try(qtbot, window)
    assert window.moment.whole_text().endswith("on the lab's clock.")
    assert [row.title for row in window.table.rows] == [
        "HV01 fails",
        "HV03 fails",
        "HV01 and HV03 fail",
        "HV01 is drained",
        "HV03 is drained",
    ]
    window.reject()


def test_single_node_and_no_node_up(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(small_record((small_vm(),), nodes=1))
    window = _right_click(app, Ref(Kind.CLUSTER), "cluster.what-if")
    assert not window.form.pairs.isEnabled()
    assert "At least two nodes must be up" in window.form.pairs.toolTip()
    assert not window.form.drains.isEnabled()
    _try(qtbot, window)
    assert [row.grade for row in window.table.rows] == [Grade.NO_QUORUM, Grade.ALL_UP]
    assert window.answer.text.startswith("No N-1 capacity: if ")
    assert app.bridge is not None
    app.bridge.submit(CrashNode(NodeId(0)))
    qtbot.waitUntil(lambda: "No nodes are up" in window.estimate.text())
    assert not window.start.isEnabled()
    assert "No nodes are up" in window.start.toolTip()
    window.reject()


def test_analysis_of_the_past_says_so(qtbot: QtBot, furnished: Furnish) -> None:
    record = sample("small-business")
    app = furnished(replace(record, nodes=(replace(record.nodes[0], state=NodeState.UP), *record.nodes[1:])))
    session = app.session
    assert session is not None
    assert app.bridge is not None
    session.step()
    qtbot.waitUntil(lambda: app.bridge is not None and app.bridge.time_ns > 0)
    app.window.registry.refresh()
    assert app.window.context.past is not None
    app.window.context.past.look_at(0)
    qtbot.waitUntil(lambda: bool(app.window.context.past_reason))
    window = _right_click(app, Ref(Kind.CLUSTER), "cluster.what-if")
    _try(qtbot, window)
    assert "a moment in the past" in window.moment.whole_text()
    app.window.context.past.return_to_present()
    qtbot.waitUntil(lambda: "different point in time" in window.moment.whole_text())
    window.reject()


def test_lab_is_closed_during_the_analysis(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(generate_cluster(16, 1000, PROFILES["2022"]))
    window = _right_click(app, Ref(Kind.CLUSTER), "cluster.what-if")
    qtbot.waitUntil(lambda: window.bar.value() >= 1)
    app.window.services.open_sample("small-business")
    qtbot.waitUntil(lambda: app.window.findChild(WhatIfWindow) is None)
    qtbot.waitUntil(lambda: app.bridge is not None and app.bridge.name == "Small business")
