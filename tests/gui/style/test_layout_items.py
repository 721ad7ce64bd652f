"""No wrapper of an item is left that could outlive it and crash the program when a window closes."""

import re
from pathlib import Path

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QGridLayout, QLabel, QVBoxLayout, QWidget

import hvgui.gui
from hvgui.gui.style.layout_items import add_layout, add_layout_to_grid, last_widget
from hvgui.gui.widgets.controls import hbox, spring, vbox
from hvgui.gui.widgets.forms.choices import Choice, ChoiceBox
from tests.harness.strictness.wrappers import wrapped_items


def test_pyside_wraps_an_item_that_is_looked_at(qtbot):
    """When this fails, PySide has changed, and `layout_items` may no longer be needed."""
    qtbot.addWidget(window := QWidget())
    column = QVBoxLayout(window)
    column.addWidget(QLabel())
    column.itemAt(0)
    assert len(wrapped_items()) == 1


def test_nesting_keeps_the_order_and_leaves_no_wrappers(qtbot):
    qtbot.addWidget(window := QWidget())
    first, second, third, last = (QLabel(text) for text in "1234")
    column, grid = QVBoxLayout(window), QGridLayout()
    add_layout(column, vbox(hbox(second, spring())))
    add_layout(column, hbox(first), index=0)
    add_layout(column, grid, 1)
    add_layout_to_grid(grid, hbox(third), 0, 0, columns=2)
    assert last_widget(column) is None
    column.addWidget(last)
    assert last_widget(column) is last
    window.show()
    assert first.y() < second.y() < third.y() < last.y()
    assert (column.stretch(2), grid.columnCount()) == (1, 2)
    assert wrapped_items() == []


def test_a_disabled_choice_leaves_no_wrapper(qtbot):
    qtbot.addWidget(box := ChoiceBox((Choice(1, "One"), Choice(2, "Two", reason="it is down")), 1))
    assert not box.model().index(1, 0).flags() & Qt.ItemFlag.ItemIsEnabled
    assert wrapped_items() == []


def test_only_one_module_lets_pyside_wrap_items():
    wrapping = re.compile(r"\.(addLayout|insertLayout|takeAt|itemAtPosition|itemAt(?!\(event))\b")
    files = Path(hvgui.gui.__file__).parent.rglob("*.py")
    assert {file.name for file in files if wrapping.search(file.read_text(encoding="utf-8"))} == {
        "layout_items.py",
        "controls.py",
    }
