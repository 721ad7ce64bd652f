"""Menu entries that are selected by their first letter."""

from PySide6.QtTest import QTest
from PySide6.QtWidgets import QWidget
from pytestqt.qtbot import QtBot

from hvgui.gui.style.accessibility import CommandMenu


def test_letter_selects_the_next_available_entry_that_begins_with_it(qtbot: QtBot) -> None:
    window = QWidget()
    qtbot.addWidget(window)
    window.show()
    menu = CommandMenu("", window)
    for title in ("Pause", "&Save", "Settings", "Start", "R&&D"):
        menu.addAction(title)
    menu.actions()[2].setEnabled(False)
    menu.popup(window.pos())
    chosen = []
    for letter in "sssrx":
        QTest.keyClicks(menu, letter)
        chosen.append(menu.activeAction().text())
    menu.close()
    assert chosen == ["&Save", "Start", "&Save", "R&&D", "R&&D"]
