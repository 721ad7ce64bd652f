"""The parts of the what-if window: scenarios, grades, the picture's layout, tables that fill in, and changes."""

from __future__ import annotations

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from PySide6.QtCore import QPointF, QRectF, Qt
from PySide6.QtGui import QColor, QImage, QPainter
from PySide6.QtTest import QAbstractItemModelTester
from PySide6.QtWidgets import QWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import Changes
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.results.verdict import FailureVerdict, Reason, ReasonCode
from hvgui.cluster.results.what_if import VmFate, WhatIfCase, WhatIfKind, WhatIfOutcome, WhatIfReport
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.new_world import new_world
from hvgui.gui.features.analysis.what_if.form import FailureChoice, expected_seconds, rough_duration
from hvgui.gui.features.analysis.what_if.matrix_painting import _MARKS, MIN_CELL, ground, lay_out
from hvgui.gui.features.analysis.what_if.matrix_view import MatrixView
from hvgui.gui.features.analysis.what_if.outcomes import (
    CASE_TABLE,
    LOOKS,
    Grade,
    case_row,
    case_text,
    fate_rows,
    grade_of,
    outcome_text,
    tried_row,
)
from hvgui.gui.features.analysis.what_if.results import verdict_of
from hvgui.gui.features.analysis.what_if.run import ClusterChanges
from hvgui.gui.features.analysis.what_if.summary import analysis_brief
from hvgui.gui.style.theme import CONTRAST, DARK, LIGHT, Colors
from hvgui.gui.tables.table_model import TableModel
from hvgui.lab.what_if.analysis import cases_of, run_study
from small_cluster import small_record, small_vm

N1, N2, N3 = (NodeId(number) for number in range(3))
CRASH, DRAIN, LOAD = WhatIfKind.CRASH, WhatIfKind.DRAIN, WhatIfKind.LOAD


def cluster_of(nodes: int = 3) -> Cluster:
    return Cluster(small_record(tuple(small_vm(number, number) for number in range(nodes)), nodes))


def down(cluster: Cluster, node: NodeId) -> Cluster:
    cluster.put(replace(cluster.nodes[node], state=NodeState.DOWN))
    return cluster


# Scenarios


@pytest.mark.parametrize(("nodes", "count"), [(1, 1 + 1 + 1), (3, 3 + 3 + 3 + 1), (16, 16 + 120 + 16 + 1)])
def test_default_choice_includes_every_trial(nodes: int, count: int) -> None:
    assert len(FailureChoice().cases(cluster_of(nodes))) == count


def test_unchecked_cases_and_down_nodes_are_skipped() -> None:
    cluster = down(cluster_of(), N2)
    assert FailureChoice(drains=False, load_percent=None).cases(cluster) == (
        WhatIfCase(CRASH, (N1,)),
        WhatIfCase(CRASH, (N3,)),
        WhatIfCase(CRASH, (N1, N3)),
    )
    (load,) = FailureChoice(crashes=False, pairs=False, drains=False, load_percent=25).cases(cluster)
    assert load.load_factor == pytest.approx(1.25)


def test_single_node_gets_only_trials_that_involve_it() -> None:
    cases = FailureChoice(load_percent=None, node=N2).cases(cluster_of())
    assert cases == (
        WhatIfCase(CRASH, (N2,)),
        WhatIfCase(CRASH, (N1, N2)),
        WhatIfCase(CRASH, (N2, N3)),
        WhatIfCase(DRAIN, (N2,)),
    )


def test_more_trials_take_longer_and_estimates_are_round() -> None:
    cluster = cluster_of(16)
    few, many = FailureChoice(pairs=False).cases(cluster), FailureChoice().cases(cluster)
    slow = dict.fromkeys(WhatIfKind, 2.0)
    expected = [expected_seconds(few, cluster, {}), *(expected_seconds(many, cluster, pace) for pace in ({}, slow))]
    assert expected == sorted(set(expected))
    assert [rough_duration(seconds) for seconds in (2.0, 23.0, 130.0)] == [
        "a few seconds",
        "about 25 s",
        "about 2 min",
    ]


# Grades


def crashed(*fates: VmFate, has_quorum: bool = True) -> WhatIfOutcome:
    return WhatIfOutcome(WhatIfCase(CRASH, (N1,)), fates, has_quorum=has_quorum)


BACK = VmFate(VmId(0), 52.0, N2)
NOTICED = VmFate(VmId(1), 53.0, N2, connections_lost=10)
LOST = VmFate(VmId(2), None, None, "VM02 finds no room.")
LEFT = VmFate(VmId(0), 0.0, N1, "VM00 stays on NODE1.")


@pytest.mark.parametrize(
    ("outcome", "grade", "words"),
    [
        (crashed(), Grade.ALL_UP, "No virtual machines are running there."),
        (crashed(BACK), Grade.BACK, "1 virtual machine restarts within 52 s."),
        (
            crashed(BACK, NOTICED),
            Grade.NOTICED,
            "All virtual machines are running again after a downtime of up to 53 s. "
            "Clients of 1 virtual machine are affected.",
        ),
        (crashed(BACK, NOTICED, LOST), Grade.DOWN, "1 virtual machine stays offline. 2 others have restarted."),
        (
            crashed(LOST, has_quorum=False),
            Grade.NO_QUORUM,
            "The cluster loses quorum. 1 virtual machine stays offline.",
        ),
        (WhatIfOutcome(WhatIfCase(DRAIN, (N1,)), (LEFT,)), Grade.FALLS_SHORT, "1 virtual machine stays on the node."),
        (
            WhatIfOutcome(WhatIfCase(DRAIN, (N1,)), (VmFate(VmId(0), 0.1, N2),)),
            Grade.ALL_UP,
            "1 virtual machine is moved, with an interruption of up to 100 ms.",
        ),
        (
            WhatIfOutcome(WhatIfCase(LOAD, load_factor=1.1), (LEFT,), overloaded=(N1, N2)),
            Grade.FALLS_SHORT,
            "1 virtual machine doesn't get enough processor time. Overloaded nodes: NODE1, NODE2.",
        ),
        (WhatIfOutcome(WhatIfCase(DRAIN, (N1,)), refused="NODE1 is down."), Grade.REFUSED, "NODE1 is down."),
    ],
)
def test_grade_is_the_worst_that_applies(outcome: WhatIfOutcome, grade: Grade, words: str) -> None:
    assert grade_of(outcome) is grade
    assert outcome_text(outcome, cluster_of()) == words


@pytest.mark.parametrize("scheme", [LIGHT, DARK, CONTRAST], ids=lambda scheme: scheme.name)
def test_no_two_grades_look_the_same(scheme: Colors) -> None:
    assert len(set(_MARKS.values())) == len(Grade) + 1, "marks alone tell them apart"
    assert len({ground(grade, scheme).name(ground(grade, scheme).NameFormat.HexArgb) for grade in Grade}) == len(Grade)
    assert {grade: look.title for grade, look in LOOKS.items()}.keys() == set(Grade)


def _luminance(colour: QColor) -> float:
    """Relative luminance of WCAG 2.1."""
    parts = [colour.redF(), colour.greenF(), colour.blueF()]
    linear = [part / 12.92 if part <= 0.03928 else ((part + 0.055) / 1.055) ** 2.4 for part in parts]
    return 0.2126 * linear[0] + 0.7152 * linear[1] + 0.0722 * linear[2]


@pytest.mark.parametrize("scheme", [LIGHT, DARK, CONTRAST], ids=lambda scheme: scheme.name)
@pytest.mark.parametrize("grade", Grade, ids=lambda grade: grade.name)
def test_marks_and_values_have_enough_contrast(scheme: Colors, grade: Grade) -> None:
    """WCAG requires 4.5 to 1, and 7 to 1 in high contrast."""
    picture = QImage(4, 4, QImage.Format.Format_RGB32)
    picture.fill(QColor(scheme.window))
    painter = QPainter(picture)
    painter.fillRect(picture.rect(), ground(grade, scheme))
    painter.end()
    ink = QColor(scheme.base if grade is Grade.NO_QUORUM else scheme.text)
    low, high = sorted((_luminance(ink), _luminance(picture.pixelColor(1, 1))))
    assert (high + 0.05) / (low + 0.05) >= (7.0 if scheme is CONTRAST else 4.5)


def test_answer_names_the_smallest_failure_that_ends_badly_and_lists_the_others() -> None:
    world = new_world(small_record(tuple(small_vm(n, n % 3, gigabytes=8) for n in range(9)), 3), 1)
    cases = cases_of(world.cluster, 2, drains=False, load=False)
    brief = analysis_brief(run_study(world, cases), world.cluster, len(cases))
    assert brief.sentence.startswith("No N-1 capacity: if NODE1 fails, VM")
    assert [remark.text.partition(",")[0] for remark in brief.remarks[:2]] == ["If NODE2 fails", "If NODE3 fails"]
    assert "loses quorum. 2 similar scenarios also end badly." in brief.text


def test_canceled_analysis_is_not_green() -> None:
    world = new_world(small_record((small_vm(0, 0),), 3), 1)
    cases = cases_of(world.cluster, 2, drains=False, load=False)
    brief = analysis_brief(run_study(world, cases, watch=lambda done, _: done < 3), world.cluster, len(cases))
    assert brief.sentence.startswith("N-1 capacity available")
    assert (brief.rating.value, brief.remarks[0].text.partition(".")[0]) == (
        "warning",
        "Canceled after 3 of 6 scenarios",
    )


def test_verdict_text_and_tones() -> None:
    def verdict(vms: int, nodes: int, most: int) -> tuple[str, str]:
        world = new_world(small_record(tuple(small_vm(n, n % nodes, gigabytes=8) for n in range(vms)), nodes), 1)
        return verdict_of(run_study(world, cases_of(world.cluster, most, drains=False, load=False)))

    assert verdict(3, 3, 1) == ("N-1 capacity available", "good")
    assert verdict(3, 3, 2) == ("N-1 capacity available, but not N-2", "good")
    assert verdict(5, 5, 2) == ("N-2 capacity available", "good")
    assert verdict(9, 3, 1) == ("No N-1 capacity", "bad")
    assert verdict(1, 1, 2) == ("No N-1 capacity", "bad")
    site = WhatIfOutcome(WhatIfCase(WhatIfKind.SITE, (N1,), place="North"))
    site = replace(site, verdict=FailureVerdict(site.case.failure))
    assert (
        verdict_of(WhatIfReport("C", 0, (site,), True, None, 0, ""))[0]
        == "Protected against the loss of any site or rack"
    )
    lost = replace(site, verdict=FailureVerdict(site.case.failure, (Reason(ReasonCode.NO_MEMORY),)))
    assert verdict_of(WhatIfReport("C", 0, (site, lost), True, None, 0, ""))[0].startswith(
        "Not protected against the loss"
    )
    assert verdict_of(WhatIfReport("C", 0, (), False, None, 0, "")) == ("N-1 capacity not determined", "muted")


# The picture's layout


@settings(max_examples=25)
@example(64, True, True, True, 100, 100)
@given(st.integers(1, 64), st.booleans(), st.booleans(), st.booleans(), st.integers(100, 2000), st.integers(100, 1500))
def test_every_trial_has_a_cell_and_every_cell_is_found_again(
    nodes: int, pairs: bool, drains: bool, load: bool, width: int, height: int
) -> None:
    choice = FailureChoice(pairs=pairs, drains=drains, load_percent=10 if load else None)
    cases = choice.cases(Cluster(small_record((), nodes)))
    places = lay_out(cases, (float(width), float(height)), (50.0, 80.0))
    assert set(places.numbers.values()) == set(range(len(cases)))
    everything = set(places.cells_in(QRectF(0.0, 0.0, places.width, places.height)))
    assert everything == set(places.numbers)
    for (row, column), number in list(places.numbers.items())[:: 1 + len(places.numbers) // 50]:
        place = places.place(row, column)
        assert places.cell_at(place.center()) == (row, column)
        assert place.width() >= MIN_CELL - 1e-9
        assert place.right() <= places.width
        assert place.bottom() <= places.height
        case, kind = cases[number], places.rows[row].kind
        assert case.kind is kind
        if kind is not LOAD:
            assert places.nodes[column] in case.nodes
        touched = place.adjusted(1, 1, -1, -1)
        assert (row, column) in set(places.cells_in(touched))
        assert all(places.place(*one).intersects(place.adjusted(-1, -1, 1, 1)) for one in places.cells_in(touched))
        cell = places.cell_of(number)
        assert cell is not None
        assert places.numbers[cell] == number


def test_pair_selects_the_cell_below_the_diagonal() -> None:
    cases = FailureChoice().cases(cluster_of())
    places = lay_out(cases, (400.0, 300.0), (50.0, 80.0))
    number = cases.index(WhatIfCase(CRASH, (N1, N3)))
    assert sorted(cell for cell, one in places.numbers.items() if one == number) == [(0, 2), (2, 0)]
    assert places.cell_of(number) == (2, 0)
    assert places.cell_of(999) is None


def test_pairs_of_one_node_form_one_row() -> None:
    places = lay_out(FailureChoice(node=N2).cases(cluster_of()), (400.0, 300.0), (50.0, 80.0))
    assert [row.node for row in places.rows if row.kind is CRASH] == [N2]
    assert len([cell for cell in places.numbers if cell[0] == 0]) == 3


def test_no_cell_is_found_outside_the_grid() -> None:
    places = lay_out(FailureChoice().cases(cluster_of()), (400.0, 300.0), (50.0, 80.0))
    assert places.cell_at(QPointF(2.0, 2.0)) is None
    assert places.cell_at(QPointF(places.width + 5.0, places.head_top + 5.0)) is None
    gap = places.place(2, 0).bottom() + 3.0
    assert places.cell_at(QPointF(places.head_left + 3.0, gap)) is None


def test_picture_is_navigated_by_keyboard(qtbot: QtBot) -> None:
    cluster = cluster_of()
    rows = [case_row(number, case, cluster) for number, case in enumerate(FailureChoice().cases(cluster))]
    view = MatrixView()
    qtbot.addWidget(view)
    view.resize(500, 400)
    view.show()
    view.picture.show_rows(rows, cluster)
    told: list[int] = []
    view.picture.chosen.connect(told.append)
    seen = []
    for key in "RRDDDDL":
        qtbot.keyClick(view.picture, {"R": Qt.Key.Key_Right, "D": Qt.Key.Key_Down, "L": Qt.Key.Key_Left}[key])
        assert view.picture.number is not None
        seen.append(rows[view.picture.number].title)
    assert seen == [
        "NODE1 fails",
        "NODE1 and NODE2 fail",
        "NODE2 fails",
        "NODE2 and NODE3 fail",
        "NODE2 is drained",
        "10% higher load",
        "10% higher load",
    ]
    assert len(told) == 6
    assert view.picture.accessibleDescription() == "10% higher load: not simulated yet."
    qtbot.keyClick(view.picture, Qt.Key.Key_PageUp)
    qtbot.keyClick(view.picture, Qt.Key.Key_End)
    assert view.picture.current == (0, 2)
    width = view.picture.width()
    qtbot.keyClick(view.picture, Qt.Key.Key_Plus)
    assert view.picture.width() > width
    qtbot.keyClick(view.picture, Qt.Key.Key_0)
    assert view.picture.width() == width


# Tables


def test_the_table_fills_in_and_stays_in_order(qtbot: QtBot) -> None:
    cluster = cluster_of()
    parent = QWidget()
    qtbot.addWidget(parent)
    table = TableModel(CASE_TABLE, parent=parent)
    cases = FailureChoice().cases(cluster)
    table.show_rows(case_row(number, case, cluster) for number, case in enumerate(cases))
    tester = QAbstractItemModelTester(table, QAbstractItemModelTester.FailureReportingMode.Fatal)
    outcome = [column.id for column in CASE_TABLE.columns].index("outcome")
    table.sort(outcome, Qt.SortOrder.DescendingOrder)
    kept = table.index_of(2)
    table.put(tried_row(table.known[number], crashed(fate), cluster) for number, fate in ((4, LOST), (2, BACK)))
    assert [row.number for row in table.rows[:2]] == [4, 2]
    assert table.index_of(2).row() == 1
    assert table.data(table.index(0, outcome)) == "Not sustained"
    assert kept.isValid()
    table.sort(-1)
    assert tester.model() is table
    assert [row.number for row in table.rows] == list(range(len(cases)))


def test_vm_outcomes_are_listed_worst_first() -> None:
    cluster = cluster_of()
    rows = fate_rows(crashed(BACK, NOTICED, LOST), cluster)
    assert [row.vm for row in rows] == ["VM02", "VM01", "VM00"]
    assert rows[0].words == "VM02 finds no room."
    assert rows[1].clients == "10 connections lost"
    assert rows[2].words == "Restarts on NODE2"


def test_cases_as_text() -> None:
    cluster = cluster_of()
    assert case_text(WhatIfCase(CRASH, (N1, N2, N3)), cluster) == "NODE1, NODE2 and NODE3 fail"
    assert case_text(WhatIfCase(LOAD, load_factor=1.25), cluster) == "25% higher load"


# Changes since the analysis


def test_only_relevant_changes_are_reported_and_can_revert() -> None:
    before = cluster_of()
    changes, vm, node = ClusterChanges(before), before.vms[VmId(0)], before.nodes[N1]
    changes.take(Changes((replace(vm, assigned_bytes=vm.assigned_bytes // 2),)))
    assert changes.words == ""
    changes.take(Changes((replace(vm, owner=N2), replace(node, state=NodeState.PAUSED))))
    assert changes.words == "The lab has changed since this analysis: 1 node, 1 virtual machine."
    changes.take(Changes((vm, node)))
    assert changes.words == ""
    changes.take(Changes(removed_vms=(VmId(1), VmId(2))))
    assert changes.words == "The lab has changed since this analysis: 2 virtual machines."
    changes.another_world()
    assert changes.words == "The lab now shows a different point in time."
