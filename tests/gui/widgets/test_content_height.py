"""A dialog is as tall as what it holds."""

from PySide6.QtCore import QSize
from PySide6.QtWidgets import QComboBox, QDialog, QListWidget
from pytestqt.qtbot import QtBot

from hvgui.gui.style.theme import text_scale
from hvgui.gui.widgets.content_height import MIN_HEIGHT, ContentHeight
from hvgui.gui.widgets.controls import vbox
from tests.harness.window.blank_room import blank_height

_FULL_SIZE = QSize(500, 700)


def _dialog_with_list(qtbot: QtBot) -> tuple[QDialog, QListWidget]:
    dialog = QDialog()
    qtbot.addWidget(dialog)
    rows = QListWidget()
    choices = QComboBox()
    choices.addItems([f"Choice {number}" for number in range(100)])
    dialog.setLayout(vbox(choices, (rows, 1)))
    height = ContentHeight(dialog, lambda: _FULL_SIZE)
    dialog.show()
    height.follow()
    return dialog, rows


def test_dialog_that_grows_as_it_opens_keeps_its_middle(qtbot: QtBot) -> None:
    dialog = QDialog()
    qtbot.addWidget(dialog)
    height = ContentHeight(dialog, lambda: _FULL_SIZE)
    dialog.winId()
    dialog.move(100, 200)
    middle = dialog.geometry().center().y()
    height.use_full_size()
    assert dialog.size() == _FULL_SIZE
    assert abs(dialog.geometry().center().y() - middle) <= 1


def test_dialog_grows_with_its_list_up_to_its_full_size(qtbot: QtBot) -> None:
    dialog, rows = _dialog_with_list(qtbot)
    low = round(MIN_HEIGHT * text_scale(dialog))
    assert dialog.height() == low
    assert blank_height(dialog) > low / 2

    rows.addItem("First")
    rows.addItems([f"Row {number}" for number in range(low // rows.sizeHintForRow(0))])
    qtbot.waitUntil(lambda: dialog.height() > low and not rows.verticalScrollBar().maximum())
    assert dialog.height() < _FULL_SIZE.height()
    assert blank_height(dialog) < low / 4

    rows.addItems([f"Another row {number}" for number in range(100)])
    qtbot.waitUntil(lambda: dialog.size() == _FULL_SIZE)
