"""The picture of a plan: layout for few and many nodes, keyboard navigation, tooltips and export."""

from __future__ import annotations

import csv
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtGui import QImage
from PySide6.QtWidgets import QApplication
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import Policy
from hvgui.cluster.records.vm_settings import GuestMemory, MemorySettings
from hvgui.cluster.results.balance_plan import BalancePlan, NodeBalance, PlannedMove
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.gui.cards.before_after import BeforeAfter
from hvgui.gui.features.balancing.optimize.plan_sheet import change_of, save_nodes
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.gui.style.icons import forget_icons
from hvgui.gui.style.theme import Theme
from hvgui.gui.widgets.file_dialogs import save_at
from small_cluster import small_record, small_vm


def planned(nodes: int) -> BalancePlan:
    """All load starts on the first node and ends evenly spread. The second node has no N-1 capacity."""
    rows = tuple(
        NodeBalance(
            node=NodeId(number),
            vms_before=9 if number == 0 else 0,
            vms_after=3,
            memory_before=0.9 if number == 0 else 0.1,
            memory_after=0.4,
            processor_before=1.4 if number == 0 else 0.0,
            processor_after=0.3,
            covered_before=number != 0,
            covered_after=number != 1,
        )
        for number in range(nodes)
    )
    moves = (PlannedMove(VmId(0), NodeId(0), NodeId(1), 1, 20.0, 0.2, 4 * GIB),)
    return BalancePlan(Policy.SPREAD, moves, (), 2.0, 0.5, rows, 20.0)


@pytest.fixture
def shown(qtbot: QtBot, qapp: QApplication) -> Iterator[BeforeAfter]:
    Theme(qapp).apply("light")
    area = BeforeAfter("plan picture")
    qtbot.addWidget(area)
    area.resize(900, 400)
    area.show()
    yield area
    area.hide()
    forget_icons()


def show(area: BeforeAfter, nodes: int) -> Cluster:
    cluster = Cluster(small_record((small_vm(0, 0), small_vm(1, 0)), nodes))
    area.show_change(change_of(cluster, planned(nodes)))
    QApplication.processEvents()
    return cluster


def drawn(area: BeforeAfter) -> list[tuple[list[int], int | None, str]]:
    cards = area.cards.placed.picture.cards
    return [([tile.vm for tile in card.tiles if not tile.is_outline], card.cpu_percent, card.state) for card in cards]


def test_before_and_after_show_the_vms_and_values_of_the_plan(shown: BeforeAfter) -> None:
    show(shown, 3)
    assert drawn(shown) == [([1], 30, ""), ([0], 30, "No N-1 capacity"), ([], 30, "")]
    shown.before.click()
    assert drawn(shown) == [([0, 1], 140, "No N-1 capacity"), ([], 0, ""), ([], 0, "")]
    moves, stays = shown.cards.placed.cards[0].card.shades
    assert moves > stays


def test_equal_loads_fill_their_cards_equally_whatever_the_sizes_of_the_vms(shown: BeforeAfter) -> None:
    large = replace(small_vm(0, 0), memory=GuestMemory(MemorySettings(4 * GIB)), assigned_bytes=4 * GIB)
    memory = GuestMemory(MemorySettings(GIB // 16))
    small = [replace(small_vm(number, 1), memory=memory, assigned_bytes=GIB // 16) for number in range(1, 65)]
    shown.before.click()
    shown.show_change(change_of(Cluster(small_record((large, *small), 2)), planned(2)))
    areas = [sum(rect.width() * rect.height() for rect in card.rects) for card in shown.cards.placed.cards.values()]
    assert areas[0] == pytest.approx(areas[1])


def test_a_vm_that_stays_returns_to_its_place(shown: BeforeAfter) -> None:
    show(shown, 3)
    places = []
    for button in (shown.before, shown.after) * 2:
        button.click()
        places.append(shown.cards.placed.rect_of(vm_ref(1)))
    assert places[:2] == places[2:]


def test_nodes_and_vms_are_explained_in_words(shown: BeforeAfter) -> None:
    show(shown, 3)
    assert shown.cards.describe(node_ref(0))[:3] == (
        "NODE1",
        "Virtual machines: 9 before, 3 after",
        "Memory in use: 90 % before, 40 % after",
    )
    assert "but not after the plan" in shown.cards.describe(node_ref(1))[-1]
    assert shown.cards.describe(vm_ref(0))[-1] == "Moves to NODE2"


def test_the_keyboard_scrolls_to_the_last_of_many_nodes(qtbot: QtBot, shown: BeforeAfter) -> None:
    show(shown, 400)
    qtbot.keyClick(shown.cards, Qt.Key.Key_End)
    assert shown.cards.current == node_ref(399)
    assert shown.area.verticalScrollBar().value() > 0


def test_selected_move_is_drawn_as_a_line_in_the_before_view(shown: BeforeAfter) -> None:
    show(shown, 3)
    shown.cards.mark((VmId(0),))
    assert (shown.cards.selected, shown.cards.routes) == ((vm_ref(0),), ())
    shown.before.click()
    assert [(one.migration.source, one.migration.target) for one in shown.cards.routes] == [(0, 1)]
    shown.cards.mark(())
    assert not shown.cards.routes


@pytest.mark.parametrize("ending", ["png", "svg", "csv"])
def test_whole_picture_is_exported(shown: BeforeAfter, tmp_path: Path, ending: str) -> None:
    show(shown, 64)
    path = tmp_path / f"plan.{ending}"
    save_nodes(shown.cards, planned(64), path)
    if ending == "png":
        assert QImage(str(path)).height() >= shown.cards.height()
    elif ending == "svg":
        assert "NODE64" in path.read_text(encoding="utf-8")
    else:
        rows = list(csv.DictReader(path.read_text(encoding="utf-8-sig").splitlines()))
        assert len(rows) == 64
        assert rows[1] | {"node": "NODE2", "memory_after": "0.4000", "covered_after": "no"} == rows[1]


def test_write_failure_gives_a_clear_error(shown: BeforeAfter, tmp_path: Path) -> None:
    show(shown, 3)
    said: list[tuple[str, str]] = []
    for ending in ("png", "svg", "csv"):
        path = tmp_path / "nowhere" / f"plan.{ending}"
        save_at(path, partial(save_nodes, shown.cards, planned(3)), lambda *words: said.append(words))
        assert said[-1][0].startswith(f"Can't write {path}: ")
        assert said[-1][1] == "bad"
