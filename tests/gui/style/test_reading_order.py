"""Tab goes through a window as one reads it, in whatever order its widgets were created."""

import random
from pathlib import Path

import pytest
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QFormLayout, QLineEdit, QSpinBox, QSplitter, QWidget

import hvgui.gui
from hvgui.gui.widgets.controls import hbox, vbox
from hvgui.gui.widgets.dialogs import SecondaryWindow


@pytest.mark.parametrize("seed", range(3))
def test_tab_reads_each_column_to_its_end_and_skips_what_is_unusable(qtbot, seed: int) -> None:
    window = SecondaryWindow(None, "window")
    made = [(QSpinBox if number % 3 else QLineEdit)(window) for number in range(11)]
    random.Random(seed).shuffle(made)
    *stops, hidden, disabled = made
    form = QFormLayout()
    form.addRow("Last", stops[2])
    form.insertRow(0, "First", hbox(stops[0], disabled, stops[1]))
    splitter = QSplitter(Qt.Orientation.Vertical, window)
    splitter.addWidget(stops[6])
    upper = QWidget()
    upper.setLayout(hbox(stops[4], hidden, stops[5]))
    splitter.insertWidget(0, upper)
    window.setLayout(vbox(hbox(form, vbox(stops[3], splitter)), hbox(stops[7], stops[8])))
    hidden.hide()
    disabled.setEnabled(False)
    window.show()
    stops[0].setFocus()

    for stop in (*stops[1:], stops[0]):
        qtbot.keyClick(window.focusWidget(), Qt.Key.Key_Tab)
        assert window.focusWidget() is stop
    for stop in reversed(stops):
        qtbot.keyClick(window.focusWidget(), Qt.Key.Key_Backtab)
        assert window.focusWidget() is stop
    window.close()


def test_nothing_sets_a_tab_order_of_its_own() -> None:
    files = Path(hvgui.gui.__file__).parent.rglob("*.py")
    assert [file.name for file in files if b"setTabOrder" in file.read_bytes()] == []
