"""The table of several VMs, with made-up rows."""

import pytest
from PySide6.QtCore import QPoint, Qt
from PySide6.QtGui import QAccessible
from PySide6.QtTest import QAbstractItemModelTester, QTest
from PySide6.QtWidgets import QApplication

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.jobs.answers.unknowns import Offer
from hvgui.gui.jobs.lanes.stretches import LaneStage, Stretch
from hvgui.gui.jobs.vm_table.model import Content
from hvgui.gui.jobs.vm_table.rows import Cell, Column, TargetOption, VmRow
from hvgui.gui.jobs.vm_table.steering import Steering
from hvgui.gui.jobs.vm_table.table import VmTable
from tests.harness.window.played_lab import PlainJob

_Key = Qt.Key
_LEFT = Qt.MouseButton.LeftButton


def _moving(name: str, turn: int = 0, **changes) -> VmRow:
    copying = Stretch(LaneStage.COPY, 10 * turn * NANOSECONDS, 10 * (turn + 1) * NANOSECONDS, is_forecast=True)
    return VmRow(name, [Cell("4 GB")], "NODE2", [copying], "10 s")._replace(**changes)


class Shown:
    def __init__(self, qtbot, job, rows):
        self.steering = Steering()
        self.table = VmTable(job, [Column("Memory")], self.steering)
        self.table.list_targets = lambda _: [TargetOption(2, "NODE2"), TargetOption(3, "NODE3", "It's down.")]
        self.view = self.table.view
        self.worded = []
        qtbot.addWidget(self.table)
        self.show(rows)
        self.table.resize(800, 220)
        self.table.show()

    def show(self, rows):
        def row_of(number):
            self.worded.append(number)
            return rows[number]

        self.table.show_rows([row.name for row in rows], row_of)

    def click(self, place):
        QTest.mouseClick(self.view.viewport(), _LEFT, pos=place.toPoint())

    def click_box(self, number):
        self.click(self.view.places_of(number).whole.topLeft() + QPoint(14, 10))


@pytest.fixture
def shown(qtbot, lab):
    return Shown(qtbot, PlainJob(lab.bridge), [_moving(name, turn) for turn, name in enumerate("ABC")])


def test_the_model_keeps_the_rules_of_qt(shown) -> None:
    QAbstractItemModelTester(shown.table.model, QAbstractItemModelTester.FailureReportingMode.Warning, shown.table)
    shown.show([_moving("A")])
    shown.show([_moving("A"), _moving("B")])
    assert shown.table.model.rowCount() == 2


def test_a_click_and_the_space_bar_leave_a_vm_out(shown) -> None:
    shown.click_box(1)
    assert shown.steering.ticked("ABC") == ("A", "C")
    QTest.keyClick(shown.view, _Key.Key_Down)
    QTest.keyClick(shown.view, _Key.Key_Space)
    assert shown.steering.ticked("ABC") == ("A",)


def test_the_box_in_the_heading_selects_all_or_none(shown) -> None:
    for expected in ("", "ABC"):
        QTest.mouseClick(shown.view.header().viewport(), _LEFT, pos=QPoint(14, 10))
        assert shown.steering.ticked("ABC") == tuple(expected)
    QTest.keyClick(shown.view, _Key.Key_A, Qt.KeyboardModifier.ControlModifier)
    assert shown.steering.ticked("ABC") == ()


def test_a_vm_that_is_taken_along_is_only_left_out_with_its_leader(shown) -> None:
    shown.show([_moving("A", takes_along=["B"]), _moving("B", why_ticked="A takes it along.")])
    shown.click_box(1)
    assert not shown.steering.unticked
    assert "A takes it along." in shown.table.model.text_of(1)
    shown.click_box(0)
    assert shown.steering.unticked == {"A", "B"}


def test_f4_opens_the_targets_of_a_row(shown) -> None:
    shown.table.select("B")
    QTest.keyClick(shown.view, _Key.Key_F4)
    menu = QApplication.activePopupWidget()
    automatic, second, third = menu.actions()
    assert automatic.isChecked()
    assert (third.isEnabled(), third.toolTip()) == (False, "It's down.")
    second.trigger()
    assert shown.steering.pinned == {"B": 2}
    automatic.trigger()
    assert shown.steering.pinned == {}
    menu.close()


def test_a_cure_is_a_link_and_in_the_menu_of_its_row(shown) -> None:
    cured = []
    cure = Offer("Eject the DVD", lambda: cured.append("B"))
    row = VmRow("B", [Cell("4 GB")], rating=Rating.WARNING, reason="Its DVD is on NODE1. " * 20, cure=cure)
    shown.show([_moving("A"), row])
    places = shown.view.places_of(1)
    link = places.link(shown.view.inks, row)
    assert places.reason(shown.view.inks, row).right() < link.left()
    assert not shown.table.grab().isNull()

    shown.click(link.center())
    shown.table.menu_of(1).actions()[0].trigger()

    assert cured == ["B", "B"]


def test_a_sent_job_has_cancel_and_no_check_boxes(qtbot, lab) -> None:
    rows = [_moving("A", why_not_cancel=""), _moving("B", why_not_cancel="It's switching over.")]
    shown = Shown(qtbot, lab.running_job(), rows)
    canceled = []
    shown.table.cancel_wanted.connect(canceled.append)
    for number in (0, 1):
        shown.click_box(number)
        shown.click(shown.view.places_of(number).cell(Content.LINK).center())
        QTest.keyClick(shown.view, _Key.Key_Delete)
    assert canceled == ["A", "A"]
    assert not shown.steering.unticked


def test_a_screen_reader_gets_the_row_and_its_check_box(shown) -> None:
    shown.steering.tick("B", is_ticked=False)
    cells = QAccessible.queryAccessibleInterface(shown.view)
    names = [cells.child(number) for number in range(cells.childCount())]
    by_text = {cell.text(QAccessible.Text.Name): cell for cell in names}
    assert by_text["A\nMemory: 4 GB\nTo: NODE2\nTakes: 10 s"].state().checked
    assert not by_text["B\nMemory: 4 GB\nTo: NODE2\nTakes: 10 s"].state().checked


def test_only_the_user_emits_a_selection_and_it_stays_with_its_vm(shown) -> None:
    selected = []
    shown.table.selected.connect(selected.append)
    shown.table.select("A")
    QTest.keyClick(shown.view, _Key.Key_Down)
    shown.show([_moving("B"), _moving("C")])
    assert (selected, shown.table.current_key) == (["B"], "B")


def test_only_the_rows_in_view_are_worded(shown) -> None:
    rows = [_moving(f"VM{turn}", turn) for turn in range(256)]
    shown.show(rows)
    QApplication.processEvents()
    shown.worded.clear()
    shown.show(rows)
    shown.table.grab()
    assert 0 < len(shown.worded) < 12


def test_five_rows_never_scroll(shown) -> None:
    shown.show([_moving(name) for name in "ABCDE"])
    shown.table.resize(800, 0)
    QApplication.processEvents()
    assert shown.view.verticalScrollBar().maximum() == 0


def test_copied_rows_have_their_titles(shown) -> None:
    QTest.keyClick(shown.view, _Key.Key_C, Qt.KeyboardModifier.ControlModifier)
    lines = QApplication.clipboard().text().splitlines()
    QApplication.clipboard().clear()
    assert lines[:2] == ["VM\tMemory\tTo\t\tTakes", "A\t4 GB\tNODE2\tCopy\t10 s"]
